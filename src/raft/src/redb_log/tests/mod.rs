//! Tests of the store: openraft's own suite, restarts, elections, damaged files and a failing disk.

mod damage;
mod disk;
mod fault;
mod group;
mod model;
mod reopen;
mod replaced;
mod suite;
mod terms;

use std::path::PathBuf;

use openraft::EntryPayload;
use openraft::storage::{IOFlushed, RaftLogReader, RaftLogStorage};
use openraft::type_config::TypeConfigExt;
use sojourn_store::state::{Change, Effect, Entry as Value, Key, Record};
use tempfile::TempDir;

use super::*;

type FlushReceiver = openraft::alias::OneshotReceiverOf<TypeConfig, io::Result<()>>;

const NODE: NodeIdentity = NodeIdentity {
    node: 7,
    cluster: [9; 16],
    seed: [5; 32],
    is_joiner: false,
};

struct TestLogDir {
    _dir: TempDir,
    path: PathBuf,
}

fn dir() -> TestLogDir {
    log_dir(tempfile::tempdir().unwrap())
}

fn log_dir(dir: TempDir) -> TestLogDir {
    let path = dir.path().join("log.redb");
    TestLogDir { _dir: dir, path }
}

fn open(path: &Path) -> LogStore {
    LogStore::open_with_identity(path, NODE).unwrap()
}

fn new_log() -> (TestLogDir, LogStore) {
    let dir = dir();
    let store = open(&dir.path);
    (dir, store)
}

async fn log_with(entries: Vec<LogEntry>) -> (TestLogDir, LogStore) {
    let (dir, store) = new_log();
    append(&store, entries).await;
    (dir, store)
}

async fn closed_log(entries: Vec<LogEntry>) -> TestLogDir {
    log_with(entries).await.0
}

/// Opens a log that must be rejected, and returns the error.
fn refusal(path: &Path) -> io::Error {
    match LogStore::open_with_identity(path, NODE) {
        Ok(_) => panic!("{} was opened", path.display()),
        Err(e) => e,
    }
}

/// Opens a log that must be rejected with this message.
fn assert_refused(path: &Path, expected: &str) {
    let message = refusal(path).to_string();
    assert!(message.contains(expected), "{message}");
}

/// Keeps the writer from committing until the transaction is aborted.
fn block_writer(store: &LogStore) -> redb::WriteTransaction {
    let database = store.0.shared.database.read().clone().unwrap();
    database.begin_write().unwrap()
}

fn id(term: u64, index: u64) -> LogId {
    LogId::new_term_index(term, index)
}

fn vote(term: u64) -> Vote {
    Vote::new(term, 7)
}

fn entry_of_size(term: u64, index: u64, size: usize) -> LogEntry {
    let value = Value::plain(&vec![index as u8; size], 9_000, 5_000);
    let change = Change {
        effects: vec![Effect::Put(Key::new(format!("k{index}")), value)],
        user_change: None,
    };
    let record = Record {
        stamp: 5_000,
        changes: vec![change],
    };
    LogEntry {
        log_id: id(term, index),
        payload: EntryPayload::Normal(record.into()),
    }
}

fn entry(term: u64, index: u64) -> LogEntry {
    entry_of_size(term, index, 100)
}

fn entries(term: u64, range: RangeInclusive<u64>) -> Vec<LogEntry> {
    range.map(|index| entry(term, index)).collect()
}

/// Appends entries without waiting for the disk.
async fn start_append(store: &LogStore, entries: Vec<LogEntry>) -> FlushReceiver {
    let (done, answer) = TypeConfig::oneshot();
    store
        .clone()
        .append(entries, IOFlushed::signal(done))
        .await
        .unwrap();
    answer
}

async fn append(store: &LogStore, entries: Vec<LogEntry>) {
    start_append(store, entries).await.await.unwrap().unwrap();
}

async fn read(
    store: &LogStore,
    range: impl RangeBounds<u64> + Clone + Debug + Send,
) -> Vec<LogEntry> {
    store.clone().try_get_log_entries(range).await.unwrap()
}

async fn state(store: &LogStore) -> (Option<LogId>, Option<LogId>) {
    let state = store.clone().get_log_state().await.unwrap();
    (state.last_purged_log_id, state.last_log_id)
}
