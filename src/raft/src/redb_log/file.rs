//! File: creates, opens and checks the log file.
//!
//! A new file is completed under a temporary name and then linked to its own, so that a file under
//! that name always has an identity. Directories are fsynced after each new name. Opening checks
//! the whole file, after a clean stop too (redb does so only after a crash): a damaged log must be
//! rejected, not read in part. The log is small enough for this to take milliseconds.
//!
//! Commits with entries have two phases: the file points to new pages only after an fsync of these
//! pages has succeeded. With one phase, it could point to pages that a failing disk never got and
//! cannot even read, and values of strangers could make a partial commit look complete. The journal
//! makes these commits rare. A vote has one phase if the journal is empty, so that elections on
//! slow disks wait for one fsync.

use std::fs::{self, OpenOptions};
use std::io;
use std::os::unix::fs::OpenOptionsExt;
use std::panic::catch_unwind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use openraft::LogIdOptionExt as _;
use redb::backends::FileBackend;
use redb::{
    Builder, CompactionMode, Database, DatabaseError, ReadableDatabase, ReadableTable,
    ReadableTableMetadata,
};
use sojourn_store::state::files::{create_directories, parent_of, sync_directory};

use super::journal::{self, Journal, JournalTag};
use super::recent_entries::RecentEntries;
use super::rows::{
    self, NodeIdentity, PURGE_ROWS_MAX, damage_error, from_redb_error, with_path_and_hint,
};
use super::write_mark::{self, WriteMark};
use crate::stable::Stable;
use crate::types::LogId;

/// redb's page cache, in bytes. New entries are cached elsewhere, so it mostly holds the upper
/// pages of the tree.
const CACHE_BYTES: usize = 8 << 20;
/// Smaller files are not compacted, in bytes.
pub const COMPACT_BYTES_MIN: u64 = 64 << 20;
/// A file is compacted if it is this many times larger than its contents.
const COMPACT_RATIO: u64 = 4;
/// How many of the newest rows are decoded when the log is opened.
const CHECKED_ROWS_MAX: usize = 64;

/// What to do about a log that has lost data.
pub const DAMAGE_HINT: &str = "if the cluster has other nodes, start this one with an empty data directory and a new \
                               join token; otherwise restore the last backup into an empty one";

/// An opened log.
pub struct OpenedLog {
    /// The log file.
    pub database: Database,
    /// The identity of this node.
    pub identity: NodeIdentity,
    /// The bounds of the log.
    pub recent: RecentEntries,
    /// The number of writes so far.
    pub writes: u64,
    /// The files beside the log file; `None` for a database in memory.
    pub side_files: Option<SideFiles>,
}

/// The files beside the log file.
pub struct SideFiles {
    /// The newest appends.
    pub journal: Journal,
    /// The number of writes, to detect lost ones.
    pub write_mark: WriteMark,
}

/// Opens the log at `path`. If there is none, creates it with the identity `fresh`.
///
/// # Errors
/// Names the file, the cause and what to do: the file is in use, damaged, or of another format, or
/// the disk has failed.
pub fn open(path: &Path, fresh: NodeIdentity) -> io::Result<OpenedLog> {
    let counted = write_mark::read(path).map_err(|e| with_hint(path, &e))?;
    if !path.try_exists()? {
        if counted > 0 || journal::is_used(path).map_err(|e| with_hint(path, &e))? {
            return Err(with_hint(
                path,
                &damage_error("the file is missing, but it existed before"),
            ));
        }
        create(path, fresh).map_err(|e| {
            with_path_and_hint(
                path,
                &e,
                "check the directory's owner, permissions and free space",
            )
        })?;
    }
    // redb may panic on damaged pages instead of returning an error
    let database = catch_unwind(|| open_database(path))
        .unwrap_or_else(|_| Err(damage_error("its pages are inconsistent")));
    let (database, was_closed) = database.map_err(|e| with_hint(path, &e))?;
    // left by a crash in `create`; no other process can be there now, because the log file exists
    let _ = fs::remove_file(draft_path(path));
    load_with_side_files(database, path, counted, was_closed).map_err(|e| with_hint(path, &e))
}

/// Loads the log with the files beside it.
fn load_with_side_files(
    database: Database,
    path: &Path,
    counted: u64,
    was_closed: bool,
) -> io::Result<OpenedLog> {
    let tag = replay_journal(&database, path, counted, was_closed)?;
    let opened = load(database).and_then(|opened| check_write_count(opened, counted))?;
    let write_mark = WriteMark::open(path, opened.writes)?;
    let side_files = SideFiles {
        write_mark,
        journal: Journal::open(path, tag)?,
    };
    Ok(OpenedLog {
        side_files: Some(side_files),
        ..opened
    })
}

/// Moves writes that only the journal has to the log file. Creates the journal if the file is
/// from before journals.
fn replay_journal(
    database: &Database,
    path: &Path,
    counted: u64,
    was_closed: bool,
) -> io::Result<JournalTag> {
    let read = database.begin_read().map_err(from_redb_error)?;
    let meta = read.open_table(rows::META_TABLE).map_err(from_redb_error)?;
    let format = read_format(&meta)?;
    let last_write = rows::read_meta(&meta, rows::WRITES)?.unwrap_or(0);
    let tag: Option<JournalTag> = rows::read_meta(&meta, rows::JOURNAL)?;
    let writes = match tag {
        None if format == rows::FORMAT => return Err(missing_row(rows::JOURNAL)),
        None if journal::is_used(path)? => {
            return Err(damage_error("log.journal belongs to a newer log file"));
        }
        None => Vec::new(),
        Some(tag) => match journal::read(path, tag, last_write)? {
            Some(writes) => writes,
            // after a clean stop the journal is empty; equal counters confirm that nothing is
            // missing
            None if was_closed && counted == last_write => Vec::new(),
            None => {
                return Err(damage_error(
                    "log.journal is missing, truncated, or belongs to another log",
                ));
            }
        },
    };
    drop((meta, read));
    let tag_in_use = tag.unwrap_or_else(sojourn_base::random::bytes);
    if tag.is_none() {
        Journal::open(path, tag_in_use)?;
    }
    if writes.is_empty() && tag.is_some() {
        return Ok(tag_in_use);
    }
    let mut write = database.begin_write().map_err(from_redb_error)?;
    write.set_two_phase_commit(true);
    for journaled in writes {
        rows::write_meta(&write, rows::WRITES, &journaled.number)?;
        if journaled.committed.is_some() {
            rows::write_meta(&write, rows::COMMITTED, &Stable(journaled.committed))?;
        }
        rows::insert_rows(&write, &journaled.rows)?;
    }
    rows::write_meta(&write, rows::FORMAT_NAME, &rows::FORMAT)?;
    rows::write_meta(&write, rows::JOURNAL, &tag_in_use)?;
    write.commit().map_err(from_redb_error)?;
    Ok(tag_in_use)
}

/// Rejects a log with fewer writes than were counted: it has lost acknowledged data, perhaps a
/// vote.
fn check_write_count(opened: OpenedLog, counted: u64) -> io::Result<OpenedLog> {
    match counted.saturating_sub(opened.writes) {
        0 => Ok(opened),
        lost => Err(damage_error(format!(
            "the last {lost} of {counted} writes to it and log.journal are lost"
        ))),
    }
}

/// Adds the file's path and a suitable hint to an error.
pub fn with_hint(path: &Path, error: &io::Error) -> io::Error {
    match error.kind() {
        io::ErrorKind::ResourceBusy => with_path_and_hint(
            path,
            error,
            "stop the other process, or give this one its own data directory",
        ),
        io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => {
            with_path_and_hint(path, error, DAMAGE_HINT)
        }
        _ => with_path_and_hint(
            path,
            error,
            "check the disk, the file's owner and its permissions",
        ),
    }
}

/// Completes a new file under a temporary name, then links it to its own. If another process was
/// faster, its file stays.
fn create(path: &Path, fresh: NodeIdentity) -> io::Result<()> {
    let parent = parent_of(path);
    create_directories(parent)?;
    let draft = draft_path(path);
    match fs::remove_file(&draft) {
        Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
        _ => {}
    }
    let file = OpenOptions::new()
        .read(true)
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(&draft)?;
    let database = Builder::new()
        .set_cache_size(CACHE_BYTES)
        .create_with_backend(FileBackend::new(file))
        .map_err(from_redb_error)?;
    let tag = write_first_rows(&database, fresh)?;
    drop(database);
    Journal::open(path, tag)?;
    match fs::hard_link(&draft, path) {
        Err(e) if e.kind() != io::ErrorKind::AlreadyExists => return Err(e),
        _ => {}
    }
    fs::remove_file(&draft)?;
    sync_directory(parent)
}

/// Writes the rows that every log file has from the start. Returns the tag of its journal.
pub fn write_first_rows(database: &Database, fresh: NodeIdentity) -> io::Result<JournalTag> {
    let tag = sojourn_base::random::bytes();
    let write = database.begin_write().map_err(from_redb_error)?;
    write.open_table(rows::LOG_TABLE).map_err(from_redb_error)?;
    rows::write_meta(&write, rows::FORMAT_NAME, &rows::FORMAT)?;
    rows::write_meta(&write, rows::NODE, &fresh.node)?;
    rows::write_meta(&write, rows::CLUSTER, &fresh.cluster)?;
    rows::write_meta(&write, rows::SEED, &fresh.seed)?;
    rows::write_meta(&write, rows::JOINS, &fresh.is_joiner)?;
    rows::write_meta(&write, rows::JOURNAL, &tag)?;
    write.commit().map_err(from_redb_error)?;
    Ok(tag)
}

/// Opens the file and checks all its pages. Also returns whether the file had been closed cleanly.
fn open_database(path: &Path) -> io::Result<(Database, bool)> {
    let was_repaired = Arc::new(AtomicBool::new(false));
    let repaired = was_repaired.clone();
    let mut builder = Builder::new();
    builder
        .set_cache_size(CACHE_BYTES)
        .set_repair_callback(move |_| repaired.store(true, Ordering::Relaxed));
    let mut database = builder.open(path).map_err(|e| match e {
        DatabaseError::DatabaseAlreadyOpen => {
            io::Error::new(io::ErrorKind::ResourceBusy, "it is used by another process")
        }
        DatabaseError::RepairAborted => damage_error("it cannot be repaired"),
        e => from_redb_error(e),
    })?;
    // A file that was closed cleanly is either intact or an error: redb closes it with a two-phase
    // commit, so it has no older commit to return to. Only the list of free pages can be repaired
    // here.
    let was_closed = !was_repaired.load(Ordering::Relaxed);
    if was_closed && !database.check_integrity().map_err(from_redb_error)? {
        tracing::warn!(file = %path.display(), "rebuilt the damaged list of free pages in the log file");
    }
    Ok((database, was_closed))
}

/// Reads and checks the meta data and the newest entries.
pub fn load(database: Database) -> io::Result<OpenedLog> {
    let read = database.begin_read().map_err(from_redb_error)?;
    let meta = read.open_table(rows::META_TABLE).map_err(from_redb_error)?;
    read_format(&meta)?;
    let node = rows::read_meta(&meta, rows::NODE)?.ok_or_else(|| missing_row(rows::NODE))?;
    let cluster =
        rows::read_meta(&meta, rows::CLUSTER)?.ok_or_else(|| missing_row(rows::CLUSTER))?;
    let seed = rows::read_meta(&meta, rows::SEED)?.ok_or_else(|| missing_row(rows::SEED))?;
    let is_joiner = rows::read_meta(&meta, rows::JOINS)?.ok_or_else(|| missing_row(rows::JOINS))?;
    let purged = rows::read_stable_meta(&meta, rows::PURGED)?.flatten();
    let writes = rows::read_meta(&meta, rows::WRITES)?.unwrap_or(0);
    let mut recent = RecentEntries::default();
    recent.vote = rows::read_stable_meta(&meta, rows::VOTE)?;
    recent.committed = rows::read_stable_meta(&meta, rows::COMMITTED)?.flatten();
    drop((meta, read));
    finish_purge(&database, purged)?;
    recent.set_bounds(purged, check_entries(&database, purged)?);
    if recent.committed > recent.last {
        let last = recent.last.next_index();
        let committed = recent.committed.next_index();
        return Err(damage_error(format!(
            "it ends before entry {last}, but entries before {committed} were committed"
        )));
    }
    Ok(OpenedLog {
        database,
        identity: NodeIdentity {
            node,
            cluster,
            seed,
            is_joiner,
        },
        recent,
        writes,
        side_files: None,
    })
}

/// Reads the version of the file's layout, and rejects unknown ones.
fn read_format(meta: &impl ReadableTable<&'static str, &'static [u8]>) -> io::Result<u32> {
    let format: Option<u32> = rows::read_meta(meta, rows::FORMAT_NAME)?;
    let found = format.map_or("none".to_owned(), |f| f.to_string());
    let known = format.filter(|format| (1..=rows::FORMAT).contains(format));
    known.ok_or_else(|| {
        damage_error(format!(
            "its format is {found}, this program reads {}",
            rows::FORMAT
        ))
    })
}

fn missing_row(name: &str) -> io::Error {
    damage_error(format!("row {name:?} is missing"))
}

/// Removes the rows that an interrupted purge has left.
fn finish_purge(database: &Database, purged: Option<LogId>) -> io::Result<()> {
    let end = purged.next_index();
    loop {
        let write = database.begin_write().map_err(from_redb_error)?;
        let mut log = write.open_table(rows::LOG_TABLE).map_err(from_redb_error)?;
        let Some(first) = log
            .first()
            .map_err(from_redb_error)?
            .map(|(key, _)| key.value())
            .filter(|first| *first < end)
        else {
            drop(log);
            return write.abort().map_err(from_redb_error);
        };
        log.retain_in(first..end.min(first + PURGE_ROWS_MAX), |_, _| false)
            .map_err(from_redb_error)?;
        drop(log);
        write.commit().map_err(from_redb_error)?;
    }
}

/// Returns the last entry, after checking the log for gaps and decoding its newest rows.
fn check_entries(database: &Database, purged: Option<LogId>) -> io::Result<Option<LogId>> {
    let read = database.begin_read().map_err(from_redb_error)?;
    let log = read.open_table(rows::LOG_TABLE).map_err(from_redb_error)?;
    let (Some((first, _)), Some((last, _))) = (
        log.first().map_err(from_redb_error)?,
        log.last().map_err(from_redb_error)?,
    ) else {
        return Ok(purged);
    };
    let first = first.value();
    let last = last.value();
    let count = log.len().map_err(from_redb_error)?;
    if first != purged.next_index() || last - first + 1 != count {
        let from = purged.next_index();
        return Err(damage_error(format!(
            "entries are missing: it has {count} rows for entries {from} to {last}"
        )));
    }
    let mut newest: Option<LogId> = None;
    let mut next: Option<LogId> = None;
    for row in log
        .iter()
        .map_err(from_redb_error)?
        .rev()
        .take(CHECKED_ROWS_MAX)
    {
        let (key, value) = row.map_err(from_redb_error)?;
        let id = rows::decode_entry(key.value(), value.value())?.log_id;
        if next.is_some_and(|next| next < id) {
            return Err(damage_error(format!(
                "entry {} has a later term than the entry after it",
                id.index
            )));
        }
        next = Some(id);
        newest = newest.or(next);
    }
    Ok(newest)
}

/// Compacts a file that is larger than `min` bytes and more than four times as large as its
/// contents. Returns whether it did.
///
/// # Errors
/// Errors of redb.
pub fn compact(database: &mut Database, path: &Path, min: u64) -> io::Result<bool> {
    let size = fs::metadata(path)?.len();
    if size <= min {
        return Ok(false);
    }
    let write = database.begin_write().map_err(from_redb_error)?;
    let stats = write.stats().map_err(from_redb_error)?;
    write.abort().map_err(from_redb_error)?;
    let live = stats.stored_bytes() + stats.metadata_bytes();
    if size / COMPACT_RATIO <= live {
        return Ok(false);
    }
    database
        .compact(CompactionMode::Balanced)
        .map_err(from_redb_error)
}

fn draft_path(path: &Path) -> PathBuf {
    path.with_extension("new")
}
