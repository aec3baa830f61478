//! Rope tests: a rope behaves like a vector, stays balanced, and shares what does not change.

use std::collections::HashSet;

use proptest::prelude::*;
use proptest::sample::Index;

use super::*;
use crate::state::varint::write_string;

fn pack<T: AsRef<[u8]>>(items: impl IntoIterator<Item = T>) -> Vec<u8> {
    let mut packed = Vec::new();
    for item in items {
        write_string(&mut packed, item.as_ref());
    }
    packed
}

fn numbers(count: u32) -> Rope {
    let mut rope = Rope::default();
    rope.splice(0..0, &pack((0..count).map(u32::to_be_bytes)));
    rope
}

/// Checks the counts and limits of a node, and returns its height.
fn checked_height(node: &Node) -> usize {
    assert!(node.len > 0);
    match &node.content {
        Content::Leaf(packed) => {
            assert_eq!(
                (node.len, node.bytes),
                (unpack(packed).count(), packed.len())
            );
            assert!(node.len == 1 || node.bytes <= LEAF_BYTES_MAX);
            1
        }
        Content::Branch(children) => {
            assert!(children.len() <= CHILDREN_MAX);
            let heights: HashSet<_> = children.iter().map(checked_height).collect();
            assert_eq!(heights.len(), 1);
            heights.into_iter().sum::<usize>() + 1
        }
    }
}

/// The addresses of all allocations below a node, with their sizes.
fn allocations(node: &Node) -> Vec<(usize, usize)> {
    match &node.content {
        Content::Leaf(packed) => vec![(packed.as_ptr().addr(), packed.len())],
        Content::Branch(children) => {
            let own = (children.as_ptr().addr(), size_of_val(&**children));
            children.iter().flat_map(allocations).chain([own]).collect()
        }
    }
}

/// Bytes that `new` does not share with `old`.
fn copied_bytes(old: &Rope, new: &Rope) -> usize {
    let old: HashSet<_> = old.root.iter().flat_map(allocations).collect();
    let new = new.root.iter().flat_map(allocations);
    new.filter(|it| !old.contains(it))
        .map(|(_, bytes)| bytes)
        .sum()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 40,
        ..ProptestConfig::default()
    })]

    #[test]
    fn rope_behaves_like_a_vector(
        splices in prop::collection::vec(
            (
                any::<Index>(),
                prop_oneof![4 => 0..3usize, 1 => 0..900usize],
                prop_oneof![4 => 0..3usize, 1 => 0..900usize],
                prop::sample::select(vec![0, 1, 30, 300, 1_023, 1_500]),
            ),
            1..40,
        )
    ) {
        let mut rope = Rope::default();
        let mut model = Vec::<Vec<u8>>::new();
        for (round, (at, removed, count, length)) in splices.into_iter().enumerate() {
            let at = at.index(model.len() + 1);
            let items: Vec<_> = (0..count).map(|n| vec![(n + round) as u8; length]).collect();
            let (old_rope, old_model) = (rope.clone(), model.clone());
            rope.splice(at..at + removed, &pack(&items));
            model.splice(at..(at + removed).min(model.len()), items);
            prop_assert!(rope.root.iter().all(|root| checked_height(root) < 8));
            prop_assert_eq!((rope.len(), rope.bytes()), (model.len(), pack(&model).len()));
            prop_assert!(rope.iter_from(0).eq(&model));
            prop_assert!(rope.iter_from(at).eq(&model[at..]));
            prop_assert_eq!(rope.get(at), model.get(at).map(Vec::as_slice));
            prop_assert!(old_rope.iter_from(0).eq(&old_model));
        }
    }
}

#[test]
fn search_finds_each_rank_and_item() {
    let rope = numbers(20_000);
    for number in 0..20_100_u32 {
        let (rank, item) = rope.search(|item| item < number.to_be_bytes().as_slice());
        assert_eq!(rank, number.min(20_000) as usize);
        assert_eq!(item, rope.get(rank));
    }
}

#[test]
fn change_copies_one_path() {
    let old = numbers(500_000);
    for ranks in [0..0, 250_000..250_001, 500_000..500_000, 1_000..499_000] {
        let mut new = old.clone();
        new.splice(ranks, &pack(["new"]));
        assert!(copied_bytes(&old, &new) < 6_000);
    }
}

#[test]
fn unshared_branches_change_in_place() {
    let mut rope = numbers(500_000);
    let old: HashSet<_> = rope.root.iter().flat_map(allocations).collect();
    rope.splice(250_000..250_001, &pack(["new"]));
    let new = rope.root.iter().flat_map(allocations);
    assert_eq!(new.filter(|it| !old.contains(it)).count(), 1);
}

#[test]
fn long_item_is_not_copied_for_neighbours() {
    let mut old = Rope::default();
    old.splice(0..0, &pack([vec![0; 100_000]]));
    let mut new = old.clone();
    new.splice(0..0, &pack(["before"]));
    new.splice(2..2, &pack(["after"]));
    assert!(copied_bytes(&old, &new) < 1_000);
}

#[test]
fn thinned_rope_merges_its_nodes() {
    let mut rope = numbers(100_000);
    for kept in 1..=500 {
        rope.splice(kept..kept + 199, &[]);
    }
    let nodes = rope.root.iter().flat_map(allocations).count();
    assert!(rope.len() == 500 && nodes < 10, "{nodes} nodes");
}

#[test]
fn malformed_items_are_dropped() {
    let mut rope = Rope::default();
    rope.splice(5..9, &[1, b'a', 9, b'b']);
    rope.splice(1..1, &[1, b'c', 9, b'd']);
    assert_eq!(rope.bytes(), 4);
    assert!(rope.iter_from(0).eq([b"a", b"c"]));
    assert_eq!(rope.root.as_ref().map(checked_height), Some(1));
}
