//! Lists: the commands for elements in the order that the app gives them.
//!
//! A command works on a rope, also if the list is stored packed. `blocking` has the commands that wait
//! for an element.

use std::ops::Range;

use bytes::Bytes;
use sojourn_base::limits::REDIS_VALUE_BYTES_MAX;

use super::collection_write::CollectionWrite;
use super::large::{self, Editor};
use super::listing::check_popped;
use super::members::{member_count, read_steps};
use super::number::index_range;
use super::set::parse_count;
use super::work_limit::SPLICE_STEPS;
use super::{CommandResult, Reply, Txn, errors, parse_int};
use crate::decide::notify::KeyspaceEvent;
use crate::state::varint::write_string;
use crate::state::{Entry, EntryKind, Order, Rope};

/// Elements that a search reads at a time.
const SEARCH_WINDOW: usize = 256;
/// Steps to decode an element and to encode it again.
const ELEMENT_STEPS: usize = 4;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ListEnd {
    Left,
    Right,
}

impl ListEnd {
    pub fn parse(word: &[u8]) -> Result<Self, Reply> {
        match word.to_ascii_uppercase().as_slice() {
            b"LEFT" => Ok(Self::Left),
            b"RIGHT" => Ok(Self::Right),
            _ => Err(errors::syntax()),
        }
    }

    /// The command that adds an element here, which is also the name of its event.
    pub fn push_name(self) -> &'static str {
        match self {
            Self::Left => "lpush",
            Self::Right => "rpush",
        }
    }

    fn pop_name(self) -> &'static str {
        match self {
            Self::Left => "lpop",
            Self::Right => "rpop",
        }
    }
}

/// The elements of a list, and the changes to them.
struct List {
    editor: Editor,
    /// Whether the key holds the list as a large collection.
    was_large: bool,
}

impl List {
    fn load(txn: &Txn<'_, '_>, entry: Option<&Entry>) -> Result<Self, Reply> {
        let large = entry.and_then(Entry::large);
        let mut editor = Editor::new(large.cloned().unwrap_or_default());
        if let Some(packed) = entry.filter(|_| large.is_none()) {
            txn.work.charge(read_steps(packed) * ELEMENT_STEPS)?;
            editor.members.ranked.splice(0..0, packed.value());
        }
        Ok(Self {
            editor,
            was_large: large.is_some(),
        })
    }

    fn elements(&self) -> &Rope {
        &self.editor.members.ranked
    }

    fn len(&self) -> usize {
        self.elements().len()
    }

    fn range(&self, positions: Range<usize>) -> impl Iterator<Item = &[u8]> {
        self.elements()
            .iter_from(positions.start)
            .take(positions.len())
    }

    /// The positions at these distances from an end.
    fn next_to(&self, end: ListEnd, distances: Range<usize>) -> Range<usize> {
        let [near, far] = [distances.start, distances.end].map(|distance| distance.min(self.len()));
        match end {
            ListEnd::Left => near..far,
            ListEnd::Right => self.len() - far..self.len() - near,
        }
    }

    /// The elements at these positions, as replies.
    ///
    /// # Errors
    /// If they exceed the work limit, or the size of a reply.
    fn replies(&self, txn: &Txn<'_, '_>, positions: Range<usize>) -> Result<Vec<Reply>, Reply> {
        txn.work.charge(positions.len())?;
        txn.charge_reply(self.range(positions.clone()).map(<[u8]>::len))?;
        Ok(self.range(positions).map(Reply::bulk).collect())
    }

    /// Replaces the elements at these positions.
    ///
    /// # Errors
    /// If an element is too large.
    fn replace<T: AsRef<[u8]>>(
        &mut self,
        positions: Range<usize>,
        elements: impl IntoIterator<Item = T>,
    ) -> Result<(), Reply> {
        let mut packed = Vec::new();
        for element in elements {
            let start = packed.len();
            write_string(&mut packed, element.as_ref());
            if packed.len() - start > REDIS_VALUE_BYTES_MAX {
                return Err(errors::collection_too_large());
            }
        }
        self.editor.splice(Order::Ranked, positions, packed);
        Ok(())
    }

    fn remove(&mut self, positions: Range<usize>) {
        self.editor.splice(Order::Ranked, positions, Vec::new());
    }

    /// Adds the elements at an end, one after another.
    fn push(&mut self, end: ListEnd, elements: &[Bytes]) -> Result<(), Reply> {
        match end {
            ListEnd::Left => self.replace(0..0, elements.iter().rev()),
            ListEnd::Right => self.replace(self.len()..self.len(), elements),
        }
    }

    /// The position that an index names. A negative index counts from the end.
    fn position(&self, index: i64) -> Option<usize> {
        let distance = usize::try_from(index.unsigned_abs()).ok()?;
        if index < 0 {
            self.len().checked_sub(distance)
        } else {
            (distance < self.len()).then_some(distance)
        }
    }

    /// The positions of the first `count` elements that equal `wanted`, among the `searched` ones next to
    /// `end`. The nearest comes first.
    ///
    /// # Errors
    /// If the search exceeds the work limit.
    fn find(
        &self,
        txn: &Txn<'_, '_>,
        wanted: &[u8],
        end: ListEnd,
        searched: usize,
        count: usize,
    ) -> Result<Vec<usize>, Reply> {
        let searched = searched.min(self.len());
        let mut found = Vec::new();
        for distance in (0..searched).step_by(SEARCH_WINDOW) {
            let window = self.next_to(end, distance..searched.min(distance + SEARCH_WINDOW));
            let known = found.len();
            for (at, element) in window.clone().zip(self.range(window)) {
                txn.work.charge(2 + element.len().min(wanted.len()) / 64)?;
                if element == wanted {
                    found.push(at);
                }
            }
            if end == ListEnd::Right {
                found[known..].reverse();
            }
            if found.len() >= count {
                break;
            }
        }
        found.truncate(count);
        Ok(found)
    }

    /// Removes the elements at these positions.
    ///
    /// # Errors
    /// If that exceeds the work limit.
    fn remove_each(&mut self, txn: &Txn<'_, '_>, mut positions: Vec<usize>) -> Result<(), Reply> {
        positions.sort_unstable();
        let old = self.elements().clone();
        let edit_steps = positions.len() * SPLICE_STEPS;
        // a list needs no sorting, so an element is much less work than a member
        if txn.prefers_rewrite(edit_steps, old.len() / 16, old.bytes()) {
            txn.work.charge(old.len() * ELEMENT_STEPS)?;
            let mut removed = positions.into_iter().peekable();
            let kept = old
                .iter_from(0)
                .enumerate()
                .filter(|(at, _)| removed.next_if_eq(at).is_none());
            return self.replace(0..old.len(), kept.map(|(_, element)| element));
        }
        txn.work.charge(edit_steps)?;
        positions
            .into_iter()
            .rev()
            .for_each(|at| self.remove(at..at + 1));
        Ok(())
    }

    /// What must be written for the changes so far.
    ///
    /// # Errors
    /// If the list is too large.
    fn prepare(self) -> Result<CollectionWrite, Reply> {
        let members = &self.editor.members;
        if self.was_large && large::stays_large(EntryKind::List, members) {
            return CollectionWrite::edited(self.editor);
        }
        if large::is_large(EntryKind::List, members.len(), members.bytes()) {
            return Ok(CollectionWrite::Large(self.editor.members));
        }
        let mut packed = Vec::with_capacity(members.bytes());
        self.range(0..self.len())
            .for_each(|element| write_string(&mut packed, element));
        CollectionWrite::packed(packed)
    }

    /// Writes the elements to a key and keeps its deadline. An empty list removes the key.
    ///
    /// # Errors
    /// If the list is too large. Then nothing is written.
    fn store(self, txn: &mut Txn<'_, '_>, raw: &[u8], event: &str) -> Result<(), Reply> {
        let write = self.prepare()?;
        txn.store_collection(raw, EntryKind::List, write, list_event(event));
        Ok(())
    }
}

fn list_event(name: &str) -> KeyspaceEvent<'_> {
    KeyspaceEvent { class: b'l', name }
}

fn read_list(txn: &Txn<'_, '_>, raw: &[u8]) -> Result<Option<Entry>, Reply> {
    txn.collection(raw, EntryKind::List)
}

fn parse_integer(text: &[u8]) -> Result<i64, Reply> {
    parse_int(text).ok_or_else(errors::not_an_integer)
}

/// The end at which a search with this count or rank begins, and the number without its sign.
fn split_sign(number: i64) -> (ListEnd, usize) {
    let end = if number < 0 {
        ListEnd::Right
    } else {
        ListEnd::Left
    };
    let size = usize::try_from(number.unsigned_abs()).unwrap_or(usize::MAX);
    (end, size)
}

/// For counts in which 0 means all.
fn all_if_zero(count: usize) -> usize {
    if count == 0 { usize::MAX } else { count }
}

/// `LPUSH` and `RPUSH`.
pub(super) fn push(txn: &mut Txn<'_, '_>, args: &[Bytes], end: ListEnd) -> CommandResult {
    let entry = read_list(txn, &args[0])?;
    let mut list = List::load(txn, entry.as_ref())?;
    list.push(end, &args[1..])?;
    let len = list.len();
    list.store(txn, &args[0], end.push_name())?;
    Ok(Reply::count(len))
}

/// `LPUSHX` and `RPUSHX`.
pub(super) fn push_if_exists(txn: &mut Txn<'_, '_>, args: &[Bytes], end: ListEnd) -> CommandResult {
    match txn.live(&args[0]) {
        Some(_) => push(txn, args, end),
        None => Ok(Reply::Int(0)),
    }
}

/// `LPOP key [count]` and `RPOP`. With a count, the reply is a list.
pub(super) fn pop(txn: &mut Txn<'_, '_>, args: &[Bytes], end: ListEnd) -> CommandResult {
    let count = match &args[1..] {
        [] => None,
        [count] => Some(parse_count(count)?),
        _ => return Err(errors::wrong_arity(end.pop_name())),
    };
    let Some(entry) = read_list(txn, &args[0])? else {
        return Ok(count.map_or(Reply::Null, |_| Reply::NullArray));
    };
    let mut list = List::load(txn, Some(&entry))?;
    let positions = list.next_to(end, 0..count.unwrap_or(1));
    txn.work.charge(positions.len())?;
    check_popped(list.range(positions.clone()).map(<[u8]>::len))?;
    let mut popped = list.replies(txn, positions.clone())?;
    if end == ListEnd::Right {
        popped.reverse();
    }
    if !popped.is_empty() {
        list.remove(positions);
        list.store(txn, &args[0], end.pop_name())?;
    }
    Ok(match count {
        Some(_) => Reply::Array(popped),
        None => popped.pop().unwrap_or(Reply::Null),
    })
}

pub(super) fn llen(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_list(txn, &args[0])?;
    Ok(Reply::count(member_count(entry.as_ref())))
}

pub(super) fn lindex(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let Some(entry) = read_list(txn, &args[0])? else {
        return Ok(Reply::Null);
    };
    let index = parse_integer(&args[1])?;
    let list = List::load(txn, Some(&entry))?;
    let element = list.position(index).and_then(|at| list.elements().get(at));
    Ok(element.map_or(Reply::Null, Reply::bulk))
}

pub(super) fn lrange(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let from = parse_integer(&args[1])?;
    let to = parse_integer(&args[2])?;
    let entry = read_list(txn, &args[0])?;
    let list = List::load(txn, entry.as_ref())?;
    list.replies(txn, index_range(list.len(), from, to))
        .map(Reply::Array)
}

pub(super) fn lset(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let entry = read_list(txn, &args[0])?.ok_or_else(errors::no_such_key)?;
    let index = parse_integer(&args[1])?;
    let mut list = List::load(txn, Some(&entry))?;
    let at = list.position(index);
    let at = at.ok_or_else(|| Reply::err("ERR index out of range"))?;
    list.replace(at..at + 1, [&args[2]])?;
    list.store(txn, &args[0], "lset")?;
    Ok(Reply::OK)
}

pub(super) fn ltrim(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let from = parse_integer(&args[1])?;
    let to = parse_integer(&args[2])?;
    let Some(entry) = read_list(txn, &args[0])? else {
        return Ok(Reply::OK);
    };
    let mut list = List::load(txn, Some(&entry))?;
    let kept = index_range(list.len(), from, to);
    if kept.len() == list.len() {
        // Redis publishes the event even then
        txn.notify_keyspace_event(list_event("ltrim"), &args[0]);
        return Ok(Reply::OK);
    }
    list.remove(kept.end..list.len());
    list.remove(0..kept.start);
    list.store(txn, &args[0], "ltrim")?;
    Ok(Reply::OK)
}

/// `LREM key count element`. A negative count removes from the end, and 0 removes all.
pub(super) fn lrem(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let (end, count) = split_sign(parse_integer(&args[1])?);
    let entry = read_list(txn, &args[0])?;
    let mut list = List::load(txn, entry.as_ref())?;
    let positions = list.find(txn, &args[2], end, usize::MAX, all_if_zero(count))?;
    let removed = positions.len();
    if removed > 0 {
        list.remove_each(txn, positions)?;
        list.store(txn, &args[0], "lrem")?;
    }
    Ok(Reply::count(removed))
}

/// `LINSERT key BEFORE|AFTER pivot element`. The reply is -1 if the list lacks the pivot.
pub(super) fn linsert(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let offset = match args[1].to_ascii_uppercase().as_slice() {
        b"BEFORE" => 0,
        b"AFTER" => 1,
        _ => return Err(errors::syntax()),
    };
    let Some(entry) = read_list(txn, &args[0])? else {
        return Ok(Reply::Int(0));
    };
    let mut list = List::load(txn, Some(&entry))?;
    let Some(pivot) = list
        .find(txn, &args[2], ListEnd::Left, usize::MAX, 1)?
        .pop()
    else {
        return Ok(Reply::Int(-1));
    };
    list.replace(pivot + offset..pivot + offset, [&args[3]])?;
    let len = list.len();
    list.store(txn, &args[0], "linsert")?;
    Ok(Reply::count(len))
}

/// `LPOS key element [RANK rank] [COUNT count] [MAXLEN length]`. With a count, the reply is a list.
pub(super) fn lpos(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let mut rank = 1;
    let mut count = None;
    let mut searched = 0;
    for option in args[2..].chunks(2) {
        let [word, value] = option else {
            return Err(errors::syntax());
        };
        let parse_size = |error| parse_count(value).map_err(|_| Reply::err(error));
        match word.to_ascii_uppercase().as_slice() {
            b"RANK" => rank = parse_rank(value)?,
            b"COUNT" => count = Some(parse_size("ERR COUNT can't be negative")?),
            b"MAXLEN" => searched = parse_size("ERR MAXLEN can't be negative")?,
            _ => return Err(errors::syntax()),
        }
    }
    let (end, rank) = split_sign(rank);
    let entry = read_list(txn, &args[0])?;
    let list = List::load(txn, entry.as_ref())?;
    let wanted = all_if_zero(count.unwrap_or(1)).saturating_add(rank - 1);
    let found = list.find(txn, &args[1], end, all_if_zero(searched), wanted)?;
    txn.charge_reply(found.iter().skip(rank - 1).map(|_| 0))?;
    let mut found = found.into_iter().skip(rank - 1).map(Reply::count);
    Ok(match count {
        Some(_) => Reply::Array(found.collect()),
        None => found.next().unwrap_or(Reply::Null),
    })
}

fn parse_rank(text: &[u8]) -> Result<i64, Reply> {
    match parse_integer(text)? {
        0 => Err(Reply::err(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use negative to \
             start from the end of the list",
        )),
        rank => Ok(rank),
    }
}

/// `LMOVE source destination LEFT|RIGHT LEFT|RIGHT`.
pub(super) fn lmove(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let from = ListEnd::parse(&args[2])?;
    let to = ListEnd::parse(&args[3])?;
    move_element(txn, args, from, to)
}

pub(super) fn rpoplpush(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    move_element(txn, args, ListEnd::Right, ListEnd::Left)
}

/// Moves an element from the list at the first key to that at the second, which may be the same.
fn move_element(
    txn: &mut Txn<'_, '_>,
    keys: &[Bytes],
    from: ListEnd,
    to: ListEnd,
) -> CommandResult {
    let entry = read_list(txn, &keys[0])?;
    let mut source = List::load(txn, entry.as_ref())?;
    let position = source.next_to(from, 0..1);
    let Some(element) = source
        .range(position.clone())
        .next()
        .map(Bytes::copy_from_slice)
    else {
        return Ok(Reply::Null);
    };
    source.remove(position);
    if keys[0] == keys[1] {
        source.push(to, std::slice::from_ref(&element))?;
        source.store(txn, &keys[0], to.push_name())?;
        txn.notify_keyspace_event(list_event(from.pop_name()), &keys[0]);
        return Ok(Reply::Bulk(element));
    }
    let target_entry = read_list(txn, &keys[1])?;
    let mut target = List::load(txn, target_entry.as_ref())?;
    target.push(to, std::slice::from_ref(&element))?;
    let source_write = source.prepare()?;
    target.store(txn, &keys[1], to.push_name())?;
    txn.store_collection(
        &keys[0],
        EntryKind::List,
        source_write,
        list_event(from.pop_name()),
    );
    Ok(Reply::Bulk(element))
}
