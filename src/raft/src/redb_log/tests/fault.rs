//! Tests with a disk that fails.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use redb::backends::InMemoryBackend;
use redb::{BackendError, StorageBackend};

use super::*;

/// A disk in memory whose fsyncs can be made to fail.
#[derive(Debug, Clone, Default)]
pub struct FailingDisk {
    pages: Arc<InMemoryBackend>,
    fails: Arc<AtomicBool>,
    is_full: Arc<AtomicBool>,
    syncs: Arc<AtomicU64>,
}

impl StorageBackend for FailingDisk {
    fn len(&self) -> Result<u64, BackendError> {
        self.pages.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.pages.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.pages.set_len(len)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        self.syncs.fetch_add(1, Ordering::SeqCst);
        if self.fails.load(Ordering::SeqCst) {
            return Err(io::Error::other("the disk is gone").into());
        }
        if self.is_full.load(Ordering::SeqCst) {
            return Err(io::Error::from(io::ErrorKind::StorageFull).into());
        }
        self.pages.sync_data()
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.pages.write(offset, data)
    }
}

pub fn store_on(disk: &FailingDisk) -> LogStore {
    let database = redb::Builder::new()
        .create_with_backend(disk.clone())
        .unwrap();
    file::write_first_rows(&database, NODE).unwrap();
    LogStore::start(file::load(database).unwrap(), Path::new("memory")).unwrap()
}

#[tokio::test]
async fn only_entries_are_committed_in_two_phases() {
    let disk = FailingDisk::default();
    let mut store = store_on(&disk);
    let count = |store: &LogStore| (store.counters().writes(), disk.syncs.load(Ordering::SeqCst));
    let (writes, syncs) = count(&store);
    for index in 0..10 {
        append(&store, vec![entry(1, index)]).await;
    }
    assert_eq!(
        count(&store),
        (writes + 10, syncs + 20),
        "the file must not point to pages that the disk never got"
    );
    let (writes, syncs) = count(&store);
    for term in 2..12 {
        store.save_vote(&vote(term)).await.unwrap();
    }
    assert_eq!(
        count(&store),
        (writes + 10, syncs + 10),
        "an election waits for each of them"
    );
}

#[tokio::test]
async fn store_remembers_that_the_disk_was_full() {
    let disk = FailingDisk::default();
    let store = store_on(&disk);
    disk.is_full.store(true, Ordering::SeqCst);
    let answer = start_append(&store, entries(1, 0..=0)).await;
    assert!(answer.await.unwrap().is_err());
    assert!(store.full_disk().is_set());
}

#[tokio::test]
async fn store_stays_failed_after_a_failed_fsync() {
    let disk = FailingDisk::default();
    let mut store = store_on(&disk);
    let mut failed = store.watch_failure();
    append(&store, entries(1, 0..=3)).await;
    assert!(failed.borrow().is_none());

    disk.fails.store(true, Ordering::SeqCst);
    let answer = start_append(&store, entries(1, 4..=4)).await;
    let error = answer.await.unwrap().unwrap_err().to_string();
    assert!(error.contains("the disk is gone"), "{error}");
    let why = failed
        .wait_for(Option::is_some)
        .await
        .unwrap()
        .clone()
        .unwrap();
    assert!(why.starts_with("the log cannot be written: "), "{why}");
    assert!(!store.full_disk().is_set());

    // the disk works again, but the store must not use it
    disk.fails.store(false, Ordering::SeqCst);
    let syncs = disk.syncs.load(Ordering::SeqCst);
    assert!(
        store
            .append(entries(1, 5..=5), IOFlushed::noop())
            .await
            .is_err()
    );
    assert!(store.save_vote(&vote(9)).await.is_err());
    assert!(store.truncate_after(None).await.is_err());
    assert!(store.purge(id(1, 2)).await.is_err());
    assert!(store.save_committed(Some(id(1, 3))).await.is_err());
    assert!(store.close().await.is_err());
    assert_eq!(disk.syncs.load(Ordering::SeqCst), syncs);
    assert_eq!(store.counters().entries(), 4);
    assert_eq!(store.read_vote().await.unwrap(), None);
}

#[tokio::test]
async fn failed_fsync_fails_all_waiting_appends() {
    let disk = FailingDisk::default();
    let store = store_on(&disk);
    let blocking_transaction = block_writer(&store);
    let mut waiting = Vec::new();
    for index in 0..20 {
        waiting.push(start_append(&store, vec![entry(1, index)]).await);
    }
    disk.fails.store(true, Ordering::SeqCst);
    blocking_transaction.abort().unwrap();
    for answer in waiting {
        assert!(answer.await.unwrap().is_err());
    }
    assert_eq!(store.counters().entries(), 0);
}

#[tokio::test]
async fn truncation_of_committed_entry_fails_the_store() {
    let (_dir, mut store) = log_with(entries(1, 0..=5)).await;
    store.save_committed(Some(id(1, 3))).await.unwrap();
    store.truncate_after(Some(id(1, 3))).await.unwrap();
    store.truncate_after(Some(id(1, 2))).await.unwrap_err();
    assert_eq!(state(&store).await.1, Some(id(1, 3)));
    assert!(store.watch_failure().borrow().is_some());
}
