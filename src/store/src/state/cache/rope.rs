//! Rope: an immutable sequence of byte strings, in which a change takes logarithmic time.
//!
//! It is a B-tree whose nodes count their items. A change copies the path from the root to a leaf and
//! shares all other nodes, so a reader or a snapshot keeps its version for the price of a clone.
//!
//! Leaves hold their items packed, each behind its length, so an item needs no allocation of its own.
//! The persistent collections on crates.io allocate each string, and their maps find no item by rank.

use std::ops::Range;
use std::sync::Arc;

use crate::state::varint::read_string;

/// Most bytes of a leaf, unless it has only one item.
const LEAF_BYTES_MAX: usize = 1_024;
const CHILDREN_MAX: usize = 16;

/// A sequence of byte strings. Cheap to clone.
#[derive(Clone, Default)]
pub struct Rope {
    /// `None` if there are no items. No node is empty.
    root: Option<Node>,
}

#[derive(Clone)]
struct Node {
    len: usize,
    bytes: usize,
    content: Content,
}

#[derive(Clone)]
enum Content {
    Leaf(Arc<[u8]>),
    /// Nodes of equal height.
    Branch(Arc<[Node]>),
}

impl Rope {
    pub fn len(&self) -> usize {
        self.root.as_ref().map_or(0, |root| root.len)
    }

    pub fn is_empty(&self) -> bool {
        self.root.is_none()
    }

    /// Bytes of the packed items.
    pub fn bytes(&self) -> usize {
        self.root.as_ref().map_or(0, |root| root.bytes)
    }

    pub fn get(&self, mut rank: usize) -> Option<&[u8]> {
        let mut node = self.root.as_ref()?;
        loop {
            match &node.content {
                Content::Leaf(packed) => return unpack(packed).nth(rank),
                Content::Branch(children) => {
                    let (at, within) = child_at(children, rank);
                    (node, rank) = (&children[at], within);
                }
            }
        }
    }

    /// The items from this rank on.
    pub fn iter_from(&self, rank: usize) -> Items<'_> {
        let mut items = Items::default();
        if let Some(root) = &self.root {
            items.descend(root, rank);
        }
        items
    }

    /// The number of items for which `is_before` holds. These must come before all others.
    pub fn partition_point(&self, is_before: impl Fn(&[u8]) -> bool) -> usize {
        self.search(is_before).0
    }

    /// The [`partition_point`](Self::partition_point), and the item with that rank.
    pub fn search(&self, is_before: impl Fn(&[u8]) -> bool) -> (usize, Option<&[u8]>) {
        let mut rank = 0;
        let mut next = self.root.as_ref();
        // the nearest node to the right of the path
        let mut following = None;
        while let Some(node) = next.take() {
            match &node.content {
                Content::Leaf(packed) => {
                    for item in unpack(packed) {
                        if !is_before(item) {
                            return (rank, Some(item));
                        }
                        rank += 1;
                    }
                }
                Content::Branch(children) => {
                    let at = children[1..].partition_point(|child| is_before(child.first()));
                    rank += children[..at].iter().map(|child| child.len).sum::<usize>();
                    next = children.get(at);
                    following = children.get(at + 1).or(following);
                }
            }
        }
        (rank, following.map(Node::first))
    }

    /// Replaces the items with these ranks by the `packed` ones. Ranks beyond the end stand for the end.
    pub fn splice(&mut self, ranks: Range<usize>, packed: &[u8]) {
        let end = ranks.end.min(self.len());
        let ranks = ranks.start.min(end)..end;
        if let Some(root) = &mut self.root
            && root.try_splice_leaf(ranks.clone(), packed)
        {
            return;
        }
        let mut level = match &self.root {
            Some(root) => root.spliced(ranks, packed),
            None => leaves(packed),
        };
        while level.len() > 1 {
            level = branches(level);
        }
        self.root = level.pop();
        while let Some(Content::Branch(children)) = self.root.as_ref().map(|root| &root.content)
            && let [only] = &**children
        {
            self.root = Some(only.clone());
        }
    }
}

impl PartialEq for Rope {
    fn eq(&self, other: &Self) -> bool {
        self.iter_from(0).eq(other.iter_from(0))
    }
}

impl Eq for Rope {}

impl Node {
    fn leaf(packed: &[u8], len: usize) -> Self {
        Self {
            len,
            bytes: packed.len(),
            content: Content::Leaf(packed.into()),
        }
    }

    fn branch(children: Arc<[Self]>) -> Self {
        Self {
            len: children.iter().map(|child| child.len).sum(),
            bytes: children.iter().map(|child| child.bytes).sum(),
            content: Content::Branch(children),
        }
    }

    fn first(&self) -> &[u8] {
        match &self.content {
            Content::Leaf(packed) => unpack(packed).next().unwrap_or_default(),
            Content::Branch(children) => children[0].first(),
        }
    }

    /// Changes the items of one leaf, unless nodes would have to be split or merged. Branches that no
    /// other version shares change in place, so a command with many members copies each only once.
    fn try_splice_leaf(&mut self, ranks: Range<usize>, packed: &[u8]) -> bool {
        if ranks.end > self.len {
            return false;
        }
        match &mut self.content {
            Content::Leaf(old) => {
                let inserted = unpack(packed).count();
                let len = self.len - ranks.len() + inserted;
                let (before, after) = around(old, ranks);
                let bytes = before.len() + packed.len() + after.len();
                let bytes_min = old.len().min(LEAF_BYTES_MAX / 2);
                let is_well_formed = skip(packed, inserted).is_empty();
                if !is_well_formed || !(bytes_min..=LEAF_BYTES_MAX).contains(&bytes) {
                    return false;
                }
                *self = Self::leaf(&[before, packed, after].concat(), len);
            }
            Content::Branch(children) => {
                let (at, start) = child_at(children, ranks.start);
                let child = &mut Arc::make_mut(children)[at];
                let old_len = child.len;
                let old_bytes = child.bytes;
                if !child.try_splice_leaf(start..start + ranks.len(), packed) {
                    return false;
                }
                self.len = self.len - old_len + child.len;
                self.bytes = self.bytes - old_bytes + child.bytes;
            }
        }
        true
    }

    /// The nodes of this height that replace this one: none, one or many.
    fn spliced(&self, ranks: Range<usize>, packed: &[u8]) -> Vec<Self> {
        match &self.content {
            // a long item is not copied to give it a neighbour
            Content::Leaf(_) if self.bytes > LEAF_BYTES_MAX && ranks.is_empty() => {
                let mut nodes = leaves(packed);
                let at = if ranks.start == 0 { nodes.len() } else { 0 };
                nodes.insert(at, self.clone());
                nodes
            }
            Content::Leaf(old) => {
                let (before, after) = around(old, ranks);
                leaves(&[before, packed, after].concat())
            }
            Content::Branch(children) => {
                let (first, start) = child_at(children, ranks.start);
                let (last, end) = child_at(&children[first..], start + ranks.len());
                let mut changed = Vec::new();
                if last == 0 {
                    changed.extend(children[first].spliced(start..end, packed));
                } else {
                    changed.extend(children[first].spliced(start..children[first].len, packed));
                    changed.extend(children[first + last].spliced(0..end, &[]));
                }
                let before = children[..first].iter().cloned();
                let after = children[first + last + 1..].iter().cloned();
                branches(merge_small(before.chain(changed).chain(after)))
            }
        }
    }

    /// One node with the items of both, if they fit.
    fn merged_with(&self, next: &Self) -> Option<Self> {
        match (&self.content, &next.content) {
            (Content::Leaf(left), Content::Leaf(right)) => {
                let fits = left.len() + right.len() <= LEAF_BYTES_MAX;
                fits.then(|| Self::leaf(&[&**left, &**right].concat(), self.len + next.len))
            }
            (Content::Branch(left), Content::Branch(right)) => {
                let fits = left.len() + right.len() <= CHILDREN_MAX;
                fits.then(|| Self::branch(left.iter().chain(&**right).cloned().collect()))
            }
            _ => None,
        }
    }
}

/// The child that has the item with this rank, and the item's rank there. Beyond the end, that is
/// the last child.
fn child_at(children: &[Node], mut rank: usize) -> (usize, usize) {
    let mut at = 0;
    while at + 1 < children.len() && rank >= children[at].len {
        rank -= children[at].len;
        at += 1;
    }
    (at, rank)
}

/// Merges neighbours that fit into one node, so that nodes stay half full on average.
fn merge_small(nodes: impl Iterator<Item = Node>) -> Vec<Node> {
    let mut merged = Vec::<Node>::with_capacity(CHILDREN_MAX + 1);
    for node in nodes {
        if let Some(last) = merged.last_mut()
            && let Some(both) = last.merged_with(&node)
        {
            *last = both;
        } else {
            merged.push(node);
        }
    }
    merged
}

/// Distributes packed items evenly over as few leaves as possible.
fn leaves(mut packed: &[u8]) -> Vec<Node> {
    let target = packed.len() / packed.len().div_ceil(LEAF_BYTES_MAX).max(1);
    let mut nodes = Vec::new();
    loop {
        let mut rest = packed;
        let mut len = 0;
        let mut bytes = 0;
        while bytes < target && read_string(&mut rest).is_some() {
            let with_item = packed.len() - rest.len();
            if len > 0 && with_item > LEAF_BYTES_MAX {
                break;
            }
            (len, bytes) = (len + 1, with_item);
        }
        if len == 0 {
            return nodes;
        }
        nodes.push(Node::leaf(&packed[..bytes], len));
        packed = &packed[bytes..];
    }
}

/// Distributes nodes evenly over as few parents as possible.
fn branches(nodes: Vec<Node>) -> Vec<Node> {
    let count = nodes.len().div_ceil(CHILDREN_MAX);
    let mut nodes = nodes.into_iter();
    let parent = |parents_left| {
        let children = nodes.len() / parents_left;
        Node::branch(nodes.by_ref().take(children).collect())
    };
    (1..=count).rev().map(parent).collect()
}

fn unpack(mut packed: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || read_string(&mut packed))
}

/// The packed items before and after these ranks.
fn around(packed: &[u8], ranks: Range<usize>) -> (&[u8], &[u8]) {
    let rest = skip(packed, ranks.start);
    let before = &packed[..packed.len() - rest.len()];
    (before, skip(rest, ranks.len()))
}

/// The packed items after the first `count`.
fn skip(mut packed: &[u8], count: usize) -> &[u8] {
    for _ in 0..count {
        if read_string(&mut packed).is_none() {
            break;
        }
    }
    packed
}

/// The items of a rope, in order.
#[derive(Default)]
pub struct Items<'a> {
    /// The rest of the present leaf.
    packed: &'a [u8],
    /// For each branch above it, the children that are still to come.
    path: Vec<std::slice::Iter<'a, Node>>,
}

impl<'a> Items<'a> {
    fn descend(&mut self, node: &'a Node, rank: usize) {
        match &node.content {
            Content::Leaf(packed) => self.packed = skip(packed, rank),
            Content::Branch(children) => {
                let (at, within) = child_at(children, rank);
                self.path.push(children[at + 1..].iter());
                self.descend(&children[at], within);
            }
        }
    }
}

impl<'a> Iterator for Items<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        while self.packed.is_empty() {
            match self.path.last_mut()?.next() {
                Some(node) => self.descend(node, 0),
                None => drop(self.path.pop()),
            }
        }
        read_string(&mut self.packed)
    }
}

#[cfg(test)]
mod tests;
