//! Collection scan: `HSCAN`, `SSCAN` and `ZSCAN`, with `key cursor [MATCH pattern] [COUNT n]`.
//!
//! As in Redis, one page holds all members of a small collection. The cursor in a large one is the
//! hash of the next member's name, so a scan returns every member that exists throughout it.

use bytes::Bytes;

use super::members::{encoded_members, member_count};
use super::number::parse_cursor;
use super::{CommandResult, Glob, Reply, Txn, errors, large, parse_int, work_limit};
use crate::state::cache::hashed_members::split_hashed;
use crate::state::varint::read_string;
use crate::state::{Entry, EntryKind, LargeCollection};

const COUNT_DEFAULT: usize = 10;
/// Most members of a page, and bytes after which it ends, whatever `COUNT` says.
const PAGE_MEMBERS_MAX: usize = 10_000;
const PAGE_BYTES: usize = 1 << 20;
/// Fewest members on a page of a collection that is large, but is stored packed until its next write.
/// Each of its pages sorts all members.
const SORTED_COUNT_MIN: usize = 1_000;

/// Runs a scan. `show` adds a member of the entry to the reply; it gets the name and the encoded value.
pub(super) fn scan_collection(
    txn: &Txn<'_, '_>,
    args: &[Bytes],
    kind: EntryKind,
    show: impl Fn(&mut Vec<Reply>, &[u8], &[u8]),
) -> CommandResult {
    let cursor = parse_cursor(&args[1])?;
    let Some(entry) = txn.collection(&args[0], kind)? else {
        return Ok(reply(0, Vec::new()));
    };
    let (pattern, count) = parse_options(&args[2..])?;
    let sorted;
    let (page, next_cursor) = match entry.large() {
        Some(members) => read_page(txn, members, cursor, count)?,
        None if large::is_large(kind, member_count(Some(&entry)), entry.value().len()) => {
            sorted = sort_packed(txn, &entry)?;
            read_page(txn, &sorted, cursor, count.max(SORTED_COUNT_MIN))?
        }
        None => (encoded_members(kind, entry.value()).collect(), 0),
    };
    if let Some(pattern) = &pattern {
        let bytes = page.iter().map(|member| member.len()).sum();
        txn.work.charge(pattern.steps(bytes) / 4)?;
    }
    let mut items = Vec::new();
    for mut member in page {
        let name = read_string(&mut member).unwrap_or_default();
        if pattern.as_ref().is_none_or(|pattern| pattern.matches(name)) {
            show(&mut items, name, member);
        }
    }
    Ok(reply(next_cursor, items))
}

fn reply(cursor: u32, items: Vec<Reply>) -> Reply {
    Reply::Array(vec![Reply::bulk(cursor.to_string()), Reply::Array(items)])
}

fn parse_options(options: &[Bytes]) -> Result<(Option<Glob>, usize), Reply> {
    let mut pattern = None;
    let mut count = COUNT_DEFAULT;
    for pair in options.chunks(2) {
        let [word, value] = pair else {
            return Err(errors::syntax());
        };
        if word.eq_ignore_ascii_case(b"COUNT") {
            let number = parse_int(value).ok_or_else(errors::not_an_integer)?;
            let positive = usize::try_from(number).ok().filter(|count| *count > 0);
            count = positive.ok_or_else(errors::syntax)?;
        } else if word.eq_ignore_ascii_case(b"MATCH") {
            pattern = Some(value);
        } else {
            return Err(errors::syntax());
        }
    }
    // only the last pattern counts, and compiling one is work
    let pattern = pattern.map(|pattern| Glob::new(pattern)).transpose()?;
    Ok((pattern, count.min(PAGE_MEMBERS_MAX)))
}

fn sort_packed(txn: &Txn<'_, '_>, entry: &Entry) -> Result<LargeCollection, Reply> {
    let encoded: Vec<_> = encoded_members(entry.kind(), entry.value()).collect();
    txn.work.charge(encoded.len() * work_limit::BUILD_STEPS)?;
    Ok(large::build(entry.kind(), &encoded))
}

/// About `count` encoded members from the cursor on, and the next cursor. Members with the same hash
/// are on the same page.
fn read_page<'a>(
    txn: &Txn<'_, '_>,
    members: &'a LargeCollection,
    cursor: u64,
    count: usize,
) -> Result<(Vec<&'a [u8]>, u32), Reply> {
    let is_before = |item: &[u8]| u64::from(split_hashed(item).0) < cursor;
    let items = members
        .hashed
        .iter_from(members.hashed.partition_point(is_before));
    let mut page = Vec::new();
    let mut bytes = 0;
    let mut last_hash = 0;
    for (hash, member) in items.map(split_hashed) {
        if (page.len() >= count || bytes >= PAGE_BYTES) && hash != last_hash {
            return Ok((page, hash));
        }
        txn.work
            .charge(work_limit::MEMBER_STEPS + member.len() / 64)?;
        page.push(member);
        bytes += member.len();
        last_hash = hash;
    }
    Ok((page, 0))
}
