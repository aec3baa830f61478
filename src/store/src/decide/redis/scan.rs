//! Scan: `SCAN` and the other commands that list or count keys. They read only the databases that they ask about.
//!
//! A cursor is a position in the order of the keys, which is the same on every node. So any node can read the next page.
//! Apps with prefixes share their databases, and pass over each other's keys.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;

use super::glob::Glob;
use super::keys::type_name;
use super::number::{parse_cursor, parse_int};
use super::reply::{CommandResult, Reply, errors};
use super::rng::MemberRng;
use super::scope::DATABASES;
use super::sorted_keys::{KeyRow, SortedKeys};
use super::txn::Txn;
use super::work_limit::{KEY_STEPS, MEMBER_STEPS};
use crate::state::{Entry, KeyTable, NEVER, Provenance};

/// Bits of a cursor below its position. A node of the last release reads zeros there as a request for a new list
/// of keys. All 52 bits fit into the integers of a JavaScript `Number`.
const CURSOR_SHIFT: u32 = 20;
/// The bits that a cursor never shows of the position of a key that the app does not see. A session's key is a credential.
const HIDDEN_POSITION_BITS: u32 = 0xffff;
/// Steps that a page leaves unused, so that it can reach a position at which it may end.
const PAGE_RESERVE_STEPS: usize = 50_000;
/// Most keys with the same position that a scan returns. Among a hundred million keys, only a few
/// share one by chance, but an app can choose any number that do, and all of them would be on one
/// page.
const KEYS_PER_POSITION_MAX: usize = 16;
/// Bytes of key names that cost one step to hash or to copy.
const NAME_BYTES_PER_STEP: usize = 16;
/// `RANDOMKEY` chooses among this many keys after a random position. The first alone would favour keys behind wide gaps.
const RANDOM_CANDIDATES: usize = 16;

/// Names of keys, in no particular order, by the number of their database.
pub type KeysByDatabase = BTreeMap<u8, Vec<Vec<u8>>>;

/// The arguments of a `SCAN`.
struct ScanQuery {
    /// Position at which the page begins; `None` if that is behind all keys.
    position: Option<u32>,
    count: usize,
    pattern: Option<Glob>,
    type_name: Option<Vec<u8>>,
}

impl ScanQuery {
    /// Parses `cursor [MATCH pattern] [COUNT n] [TYPE t]`.
    fn parse(args: &[Bytes]) -> Result<Self, Reply> {
        let cursor = parse_cursor(&args[0])?;
        let mut scan = Self {
            position: u32::try_from(cursor >> CURSOR_SHIFT).ok(),
            count: 10,
            pattern: None,
            type_name: None,
        };
        let mut pattern = None;
        for pair in args[1..].chunks(2) {
            let [word, value] = pair else {
                return Err(errors::syntax());
            };
            match word.to_ascii_uppercase().as_slice() {
                b"MATCH" => pattern = Some(value),
                b"TYPE" => scan.type_name = Some(value.to_ascii_lowercase()),
                b"COUNT" => {
                    let count = parse_int(value).ok_or_else(errors::not_an_integer)?;
                    scan.count = usize::try_from(count)
                        .ok()
                        .filter(|n| *n > 0)
                        .ok_or_else(errors::syntax)?;
                }
                _ => return Err(errors::syntax()),
            }
        }
        // only the last pattern counts, and compiling one is work
        scan.pattern = pattern.map(|pattern| Glob::new(pattern)).transpose()?;
        Ok(scan)
    }

    /// The page at the cursor. It ends early when little work is left. Keys with the same
    /// position are always on the same page, so a cursor needs no more than the position.
    fn read_page(&self, txn: &Txn<'_, '_>, keys: &SortedKeys) -> CommandResult {
        let table = KeyTable::Keys(txn.database());
        let Some(from) = self.position else {
            return Ok(page_reply(0, Vec::new()));
        };
        let mut page = Vec::new();
        let mut last_position = None;
        let mut keys_seen = 0;
        let mut keys_at_position = 0;
        for row in keys.iter(txn.overlay.entries, table, from) {
            let name = live_name(txn, table, &row);
            let next_position = match name {
                Some(_) => row.position,
                None => row.position & !HIDDEN_POSITION_BITS,
            };
            let may_end = last_position.is_some_and(|last| last < next_position);
            let is_full = name.is_some() && keys_seen >= self.count;
            if may_end && (is_full || txn.work.remaining() < PAGE_RESERVE_STEPS) {
                return Ok(page_reply(next_position, page));
            }
            if last_position != Some(row.position) {
                keys_at_position = 0;
            }
            last_position = Some(row.position);
            charge(txn, KEY_STEPS + name_steps(name))?;
            if let Some(raw) = name {
                keys_seen += 1;
                keys_at_position += 1;
                if keys_at_position <= KEYS_PER_POSITION_MAX && self.matches(txn, raw) {
                    page.push(Reply::bulk(raw));
                }
            }
        }
        Ok(page_reply(0, page))
    }

    fn matches(&self, txn: &Txn<'_, '_>, raw: &[u8]) -> bool {
        txn.work.count(MEMBER_STEPS);
        if let Some(pattern) = &self.pattern {
            txn.work.count(pattern.steps(raw.len()) / 4);
            if !pattern.matches(raw) {
                return false;
            }
        }
        // a script may have changed the key since its first page
        txn.work.count(KEY_STEPS);
        let Some(entry) = txn.live(raw) else {
            return false;
        };
        self.type_name
            .as_ref()
            .is_none_or(|kind| type_name(entry.kind()).as_bytes() == kind)
    }
}

fn page_reply(next_position: u32, names: Vec<Reply>) -> Reply {
    let cursor = u64::from(next_position) << CURSOR_SHIFT;
    Reply::Array(vec![Reply::bulk(cursor.to_string()), Reply::Array(names)])
}

fn charge(txn: &Txn<'_, '_>, steps: usize) -> Result<(), Reply> {
    txn.work.charge(steps).map_err(|_| errors::too_many_keys())
}

fn name_steps(name: Option<&[u8]>) -> usize {
    name.map_or(0, <[u8]>::len) / NAME_BYTES_PER_STEP
}

/// The app's name for the key of a row, if the app may access it and it is live. A record of an import always is.
fn live_name<'r>(txn: &Txn<'_, '_>, table: KeyTable<'_>, row: &'r KeyRow) -> Option<&'r [u8]> {
    let entry = row.entry.as_ref()?;
    let (found, raw) = KeyTable::split(entry.key())?;
    if found != table || !txn.scope.may_access(raw) {
        return None;
    }
    let is_live = match table {
        KeyTable::Keys(_) => {
            !entry.is_tombstone()
                && !txn.has_expired(raw, entry)
                && txn.overlay.has_current_epoch(entry)
        }
        KeyTable::ImportRecords(_) => true,
    };
    is_live.then_some(raw)
}

/// Calls `visit` with the name and the entry of each live key of the app in a table.
///
/// # Errors
/// If there are too many keys to read in one step; those of `visit`.
fn try_for_each_key(
    txn: &Txn<'_, '_>,
    table: KeyTable<'_>,
    mut visit: impl FnMut(&[u8], &Entry) -> Result<(), Reply>,
) -> Result<(), Reply> {
    let entries = txn.overlay.entries;
    let keys = SortedKeys::new(txn.overlay, table, txn.work);
    // in advance, so that a step does not hold its locks for a list that it cannot finish
    charge(txn, entries.count_table(table) * KEY_STEPS)?;
    for row in keys.iter(entries, table, 0) {
        let name = live_name(txn, table, &row);
        charge(txn, name_steps(name))?;
        if let Some((raw, entry)) = name.zip(row.entry.as_ref()) {
            visit(raw, entry)?;
        }
    }
    Ok(())
}

/// Like [`try_for_each_key`], for a `visit` that cannot fail.
fn for_each_key(
    txn: &Txn<'_, '_>,
    table: KeyTable<'_>,
    mut visit: impl FnMut(&[u8], &Entry),
) -> Result<(), Reply> {
    try_for_each_key(txn, table, |raw, entry| {
        visit(raw, entry);
        Ok(())
    })
}

/// Calls `visit` with each live entry of the app, and the number of its database.
fn for_each_entry(txn: &Txn<'_, '_>, mut visit: impl FnMut(u8, &Entry)) -> Result<(), Reply> {
    for db in 0..DATABASES {
        let table = KeyTable::Keys(txn.scope.database_at(db));
        for_each_key(txn, table, |_, entry| visit(db, entry))?;
    }
    Ok(())
}

fn add_names(
    txn: &Txn<'_, '_>,
    table: KeyTable<'_>,
    names: &mut KeysByDatabase,
) -> Result<(), Reply> {
    let (KeyTable::Keys(db) | KeyTable::ImportRecords(db)) = table;
    for_each_key(txn, table, |raw, _| {
        names.entry(db.number).or_default().push(raw.to_vec());
    })
}

/// Number of keys in a database.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct DatabaseStats {
    pub keys: u64,
    /// Keys with a deadline.
    pub expires: u64,
}

impl Txn<'_, '_> {
    /// The keys that a flush of these databases removes. For an import, also those whose deletion is recorded.
    ///
    /// # Errors
    /// If there are too many keys to read in one step.
    pub fn flushed_names(&self, databases: Range<u8>) -> Result<KeysByDatabase, Reply> {
        let mut names = KeysByDatabase::new();
        for db in databases.map(|db| self.scope.database_at(db)) {
            add_names(self, KeyTable::Keys(db), &mut names)?;
            if self.scope.is_import() {
                add_names(self, KeyTable::ImportRecords(db), &mut names)?;
            }
        }
        Ok(names)
    }

    /// The keys whose deletion is recorded for imports.
    pub(super) fn recorded_deletions(&self) -> Result<KeysByDatabase, Reply> {
        let mut names = KeysByDatabase::new();
        for db in (0..DATABASES).map(|db| self.scope.database_at(db)) {
            add_names(self, KeyTable::ImportRecords(db), &mut names)?;
        }
        Ok(names)
    }

    /// The live entries of all databases, each with the number of its database.
    pub(super) fn live_entries(&self) -> Result<Vec<(u8, Entry)>, Reply> {
        let mut entries = Vec::new();
        for_each_entry(self, |db, entry| entries.push((db, entry.clone())))?;
        Ok(entries)
    }

    pub(super) fn imported_databases(&self) -> Result<BTreeSet<u8>, Reply> {
        let mut numbers = BTreeSet::new();
        for_each_entry(self, |db, entry| {
            if entry.provenance() == Provenance::Imported {
                numbers.insert(db);
            }
        })?;
        Ok(numbers)
    }

    pub(super) fn database_stats(&self) -> Result<[DatabaseStats; DATABASES as usize], Reply> {
        let mut all = [DatabaseStats::default(); DATABASES as usize];
        for_each_entry(self, |db, entry| {
            let stats = &mut all[usize::from(db)];
            stats.keys += 1;
            stats.expires += u64::from(entry.deadline() != NEVER);
        })?;
        Ok(all)
    }
}

pub(super) fn scan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let scan = ScanQuery::parse(args)?;
    // a script may request many pages, and write between them
    let kept = txn.scan_list.take();
    let keys = match kept.filter(|(db, _)| *db == txn.db && scan.position != Some(0)) {
        Some((_, keys)) => keys,
        None => SortedKeys::new(txn.overlay, KeyTable::Keys(txn.database()), txn.work),
    };
    let page = scan.read_page(txn, &keys);
    txn.scan_list = Some((txn.db, keys));
    page
}

pub(super) fn keys(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let txn = &*txn;
    let glob = Glob::new(&args[0])?;
    let mut matching = Vec::new();
    try_for_each_key(txn, KeyTable::Keys(txn.database()), |raw, _| {
        charge(txn, MEMBER_STEPS + glob.steps(raw.len()) / 4)?;
        if glob.matches(raw) {
            matching.push(Reply::bulk(raw));
        }
        Ok(())
    })?;
    Ok(Reply::Array(matching))
}

pub(super) fn dbsize(txn: &mut Txn<'_, '_>, _: &[Bytes]) -> CommandResult {
    let mut count = 0;
    for_each_key(txn, KeyTable::Keys(txn.database()), |_, _| count += 1)?;
    Ok(Reply::count(count))
}

pub(super) fn randomkey(txn: &mut Txn<'_, '_>, _: &[Bytes]) -> CommandResult {
    let txn = &*txn;
    let table = KeyTable::Keys(txn.database());
    let keys = SortedKeys::new(txn.overlay, table, txn.work);
    let start = txn.overlay.next_random() as u32;
    let after = keys.iter(txn.overlay.entries, table, start);
    let all = keys.iter(txn.overlay.entries, table, 0);
    let mut candidates = Vec::new();
    for row in after.chain(all.take_while(|row| row.position < start)) {
        let name = live_name(txn, table, &row);
        charge(txn, KEY_STEPS + name_steps(name))?;
        candidates.extend(name.map(Reply::bulk));
        if candidates.len() == RANDOM_CANDIDATES {
            break;
        }
    }
    let chosen = MemberRng::new(txn.overlay).choose(&candidates);
    Ok(chosen.cloned().unwrap_or(Reply::Null))
}
