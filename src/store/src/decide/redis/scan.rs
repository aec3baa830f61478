//! Scan: `SCAN` and other commands that read all keys. Each page of a `SCAN` may be read on another
//! node.
//!
//! `sorted_keys` explains the cursor.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use bytes::Bytes;

use super::glob::Glob;
use super::keys::type_name;
use super::number::{parse_cursor, parse_int};
use super::reply::{CommandResult, Reply, errors};
use super::rng::MemberRng;
use super::sorted_keys::{ListVersion, SortedKeys, VERSION_BITS, VERSIONS};
use super::txn::Txn;
use super::work_limit;
use crate::state::{Entry, NEVER, Provenance, key};

/// Most keys with the same position that a scan returns. Among a hundred million keys, only a few
/// share one by chance, but an app can choose any number that do, and all of them would be on one
/// page.
const KEYS_PER_POSITION_MAX: usize = 16;
/// Bytes of key names that cost one step to copy into a list.
const NAME_BYTES_PER_STEP: usize = 16;

/// Names of keys, in no particular order, by the number of their database.
pub type KeysByDatabase = BTreeMap<u8, Vec<Vec<u8>>>;

/// The arguments of a `SCAN`.
pub struct ScanQuery {
    /// Position at which the page begins.
    position: u64,
    version: ListVersion,
    count: usize,
    pattern: Option<Glob>,
    type_name: Option<Vec<u8>>,
}

impl ScanQuery {
    /// Parses `cursor [MATCH pattern] [COUNT n] [TYPE t]`.
    pub fn parse(args: &[Bytes]) -> Result<Self, Reply> {
        let cursor = parse_cursor(&args[0])?;
        let mut scan = Self {
            position: cursor >> VERSION_BITS,
            version: ListVersion(cursor & VERSIONS),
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

    pub fn is_first_page(&self) -> bool {
        self.position == 0
    }

    pub fn may_continue_in(&self, list: &SortedKeys) -> bool {
        list.version.is_as_new_as(self.version)
    }

    /// The page of `list` at the cursor. It ends early when no work is left. Keys with the same
    /// position are always on the same page, so a cursor needs no more than position and version.
    pub fn read_page(&self, txn: &Txn<'_, '_>, list: &SortedKeys) -> Reply {
        let from = list
            .names
            .partition_point(|(position, _)| *position < self.position);
        let mut page = Vec::new();
        let mut last_position = None;
        let mut next_cursor = 0;
        let mut keys_at_position = 0;
        // a scan keeps its first version, so that any list of at least that version will do on
        // other nodes
        let version = if self.may_continue_in(list) {
            self.version
        } else {
            list.version
        };
        for (index, (position, raw)) in list.names[from..].iter().enumerate() {
            let is_boundary = last_position.is_some_and(|last_position| last_position != *position);
            if is_boundary && (index >= self.count || txn.work.is_spent()) {
                next_cursor = position << VERSION_BITS | version.0;
                break;
            }
            keys_at_position = if last_position == Some(*position) {
                keys_at_position + 1
            } else {
                1
            };
            last_position = Some(*position);
            if keys_at_position <= KEYS_PER_POSITION_MAX && self.matches(txn, raw) {
                page.push(Reply::bulk(raw));
            }
        }
        Reply::Array(vec![
            Reply::bulk(next_cursor.to_string()),
            Reply::Array(page),
        ])
    }

    fn matches(&self, txn: &Txn<'_, '_>, raw: &[u8]) -> bool {
        txn.work.count(work_limit::MEMBER_STEPS);
        if let Some(pattern) = &self.pattern {
            txn.work.count(pattern.steps(raw.len()) / 4);
            if !pattern.matches(raw) {
                return false;
            }
        }
        txn.work.count(work_limit::KEY_STEPS);
        let Some(entry) = txn.live(raw) else {
            return false;
        };
        self.type_name
            .as_ref()
            .is_none_or(|kind| type_name(entry.kind()).as_bytes() == kind)
    }
}

impl Txn<'_, '_> {
    /// Applies `select` to the database, name and entry of each key that the app may access, in no
    /// particular order. Some of the entries are not live, and some only record that an import must
    /// not copy the key again.
    ///
    /// # Errors
    /// If there are too many entries to read in one step.
    fn filter_map_keys<T>(
        &self,
        select: impl Fn(u8, &[u8], &Entry) -> Option<T>,
    ) -> Result<Vec<T>, Reply> {
        self.work
            .charge(self.overlay.count() * work_limit::ENTRY_STEPS)
            .map_err(|_| errors::too_many_keys())?;
        Ok(self.overlay.filter_map(|entry| {
            let key = key::ended_import(entry.key()).unwrap_or(entry.key());
            let (db, raw) =
                key::split_database(key).filter(|(db, raw)| self.scope.keys().covers(*db, raw))?;
            select(db.number, raw, entry)
        }))
    }

    fn is_live(&self, entry: &Entry) -> bool {
        entry.is_live(self.now()) && self.overlay.has_current_epoch(entry)
    }

    /// The app's keys in the selected database.
    ///
    /// # Errors
    /// As `filter_map_keys`; also if the names are too long to copy.
    pub fn key_names(&self) -> Result<Vec<Vec<u8>>, Reply> {
        let names = self.filter_map_keys(|db, raw, entry| {
            let is_named = db == self.db && self.is_live(entry);
            is_named.then(|| self.copy_name(raw))?
        })?;
        self.work.charge(0).map_err(|_| errors::too_many_keys())?;
        Ok(names)
    }

    /// The keys that a flush of these databases removes. For an import, also those whose deletion is recorded.
    ///
    /// # Errors
    /// As `key_names`.
    pub fn flushed_names(&self, databases: Range<u8>) -> Result<KeysByDatabase, Reply> {
        let names = self.filter_map_keys(|db, raw, entry| {
            let is_record = || self.scope.is_import() && key::ended_import(entry.key()).is_some();
            let is_flushed = self.is_live(entry) || is_record();
            if !is_flushed || !databases.contains(&db) {
                return None;
            }
            Some((db, self.copy_name(raw)?))
        })?;
        self.work.charge(0).map_err(|_| errors::too_many_keys())?;
        Ok(group_by_database(names))
    }

    /// `None` if no work is left for it.
    fn copy_name(&self, raw: &[u8]) -> Option<Vec<u8>> {
        self.work.charge(raw.len() / NAME_BYTES_PER_STEP).ok()?;
        Some(raw.to_vec())
    }

    /// The keys whose deletion is recorded for imports.
    pub(super) fn recorded_deletions(&self) -> Result<KeysByDatabase, Reply> {
        let names = self.filter_map_keys(|db, raw, entry| {
            key::ended_import(entry.key()).map(|_| (db, raw.to_vec()))
        })?;
        Ok(group_by_database(names))
    }

    /// The live entries of all databases, each with the number of its database.
    pub(super) fn live_entries(&self) -> Result<Vec<(u8, Entry)>, Reply> {
        self.filter_map_keys(|db, _, entry| self.is_live(entry).then(|| (db, entry.clone())))
    }

    pub(super) fn imported_databases(&self) -> Result<BTreeSet<u8>, Reply> {
        let numbers = self.filter_map_keys(|db, _, entry| {
            (entry.provenance() == Provenance::Imported && self.is_live(entry)).then_some(db)
        })?;
        Ok(numbers.into_iter().collect())
    }

    /// The database of each key, and whether the key has a deadline.
    pub(super) fn key_expiries(&self) -> Result<Vec<(u8, bool)>, Reply> {
        self.filter_map_keys(|db, _, entry| {
            self.is_live(entry).then(|| (db, entry.deadline() != NEVER))
        })
    }

    /// A random key of `list`: the reply to `RANDOMKEY`.
    pub fn random_key(&self, list: &SortedKeys) -> Reply {
        let key = MemberRng::new(self.overlay).choose(&list.names);
        key.map_or(Reply::Null, |(_, raw)| Reply::bulk(raw))
    }

    /// The app's keys in the selected database, sorted for `SCAN`.
    fn sorted_keys(&self) -> Result<SortedKeys, Reply> {
        Ok(SortedKeys::new(self.key_names()?, ListVersion::NONE))
    }
}

fn group_by_database(names: Vec<(u8, Vec<u8>)>) -> KeysByDatabase {
    let mut by_database = KeysByDatabase::new();
    for (db, name) in names {
        by_database.entry(db).or_default().push(name);
    }
    by_database
}

// used only in transactions and scripts; separate commands use the lists of `keyspace::scan_cache`

pub(super) fn scan(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    let scan = ScanQuery::parse(args)?;
    // a script may request many pages
    let list = match txn
        .scan_list
        .take()
        .filter(|(db, _)| *db == txn.db && !scan.is_first_page())
    {
        Some((_, list)) => list,
        None => txn.sorted_keys()?,
    };
    let page = scan.read_page(txn, &list);
    txn.scan_list = Some((txn.db, list));
    Ok(page)
}

pub(super) fn keys(txn: &mut Txn<'_, '_>, args: &[Bytes]) -> CommandResult {
    txn.sorted_keys()?.match_keys(args, txn.work)
}

pub(super) fn dbsize(txn: &mut Txn<'_, '_>, _: &[Bytes]) -> CommandResult {
    Ok(Reply::count(txn.key_names()?.len()))
}

pub(super) fn randomkey(txn: &mut Txn<'_, '_>, _: &[Bytes]) -> CommandResult {
    Ok(txn.random_key(&txn.sorted_keys()?))
}
