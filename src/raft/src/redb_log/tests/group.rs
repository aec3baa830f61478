//! Tests of group commit, of the entries in memory, and of what readers see.

use futures_util::FutureExt;

use super::*;

#[tokio::test]
async fn concurrent_appends_share_writes() {
    let store = fault::store_on(&fault::FailingDisk::default());
    // simulates a slow disk: the writer waits in its first commit while further appends are queued
    let blocking_transaction = block_writer(&store);
    let mut waiting = Vec::new();
    for index in 0..256 {
        waiting.push(start_append(&store, vec![entry(1, index)]).await);
    }
    blocking_transaction.abort().unwrap();
    for answer in waiting {
        answer.await.unwrap().unwrap();
    }
    let counters = store.counters();
    assert_eq!(counters.entries(), 256);
    assert!(
        counters.writes() <= 2,
        "{} writes for 256 appends",
        counters.writes()
    );
}

#[tokio::test]
async fn entry_is_readable_before_it_is_on_disk() {
    let store = fault::store_on(&fault::FailingDisk::default());
    let blocking_transaction = block_writer(&store);
    let answer = start_append(&store, entries(1, 0..=2)).await;
    assert_eq!(read(&store, 1..).await, entries(1, 1..=2));
    assert_eq!(state(&store).await.1, Some(id(1, 2)));
    assert_eq!(store.counters().entries(), 0);
    blocking_transaction.abort().unwrap();
    answer.await.unwrap().unwrap();
    assert_eq!(store.counters().entries(), 3);
}

#[tokio::test]
async fn callbacks_follow_the_order_of_appends() {
    let store = fault::store_on(&fault::FailingDisk::default());
    let blocking_transaction = block_writer(&store);
    let first = start_append(&store, vec![entry(1, 0)]).await;
    let second = start_append(&store, vec![entry(1, 1)]).await;
    blocking_transaction.abort().unwrap();
    second.await.unwrap().unwrap();
    first.now_or_never().unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn append_with_a_gap_changes_nothing() {
    let (_dir, store) = log_with(entries(1, 0..=3)).await;
    for invalid in [
        vec![entry(1, 5)],
        vec![entry(1, 3)],
        vec![entry(1, 4), entry(1, 6)],
    ] {
        let refused = store
            .clone()
            .append(invalid, IOFlushed::noop())
            .await
            .unwrap_err();
        assert_eq!(refused.kind(), io::ErrorKind::InvalidInput);
    }
    append(&store, entries(1, 4..=4)).await;
    assert_eq!(read(&store, ..).await, entries(1, 0..=4));
}

#[tokio::test]
async fn evicted_entries_are_read_from_disk() {
    let (_dir, store) = new_log();
    let large = |index| entry_of_size(1, index, 1 << 20);
    for index in 0..40 {
        append(&store, vec![large(index)]).await;
    }
    let found = store.0.shared.recent.lock().lookup(0..40, usize::MAX);
    assert_eq!(found.on_disk.start, 0);
    assert!(
        found.entries.len() <= 16,
        "{} MiB in memory",
        found.entries.len()
    );
    assert_eq!(
        read(&store, ..).await,
        (0..40).map(large).collect::<Vec<_>>()
    );
    assert_eq!(read(&store, 2..=3).await, [large(2), large(3)]);
    assert_eq!(read(&store, 38..90).await, [large(38), large(39)]);
    assert_eq!(read(&store, 40..90).await, []);
}

#[tokio::test]
async fn bounded_read_returns_at_least_one_entry() {
    let (_dir, mut store) = new_log();
    for index in 0..40 {
        append(&store, vec![entry_of_size(1, index, 700 << 10)]).await;
    }
    for start in [0, 5, 30, 39] {
        let found = store.limited_get_log_entries(start, 40).await.unwrap();
        assert_eq!(found[0].log_id.index, start);
        assert!(found.len() <= 2, "{} entries from {start}", found.len());
    }
    assert_eq!(store.limited_get_log_entries(3, 3).await.unwrap(), []);
}

#[tokio::test]
async fn large_entry_stays_in_memory_until_the_next_one() {
    let (_dir, store) = new_log();
    let is_cached = || {
        store.wait_for_appends().unwrap();
        store.view(0..1, usize::MAX).unwrap().is_in_memory()
    };
    append(&store, vec![entry_of_size(1, 0, 17 << 20)]).await;
    assert!(is_cached());
    append(&store, vec![entry(1, 1)]).await;
    assert!(!is_cached());
}

#[tokio::test]
async fn view_ignores_later_changes() {
    let (dir, mut store) = log_with(entries(1, 0..=9)).await;
    drop(store.close().await);
    drop(store);
    store = open(&dir.path);
    append(&store, entries(1, 10..=19)).await;
    let view = store.view(3..18, usize::MAX).unwrap();
    assert!(!view.is_in_memory());
    store.truncate_after(Some(id(1, 5))).await.unwrap();
    store.purge(id(1, 4)).await.unwrap();
    append(&store, entries(2, 6..=6)).await;
    assert_eq!(view.entries().unwrap(), entries(1, 3..=17));
    assert_eq!(read(&store, ..).await, [entry(1, 5), entry(2, 6)]);
}

#[tokio::test]
async fn iterator_returns_entries_in_order_and_rejects_missing_ones() {
    let (_dir, mut store) = log_with(
        (0..3_000)
            .map(|index| entry_of_size(1, index, 1_000))
            .collect(),
    )
    .await;
    store.purge(id(1, 99)).await.unwrap();
    let all: Vec<u64> = store
        .iter_entries(100..=2_999)
        .map(|entry| entry.unwrap().log_id.index)
        .collect();
    assert_eq!(all, (100..=2_999).collect::<Vec<_>>());

    let mut purged = store.iter_entries(99..=200);
    let refused = purged.next().unwrap().unwrap_err();
    assert_eq!(refused.kind(), io::ErrorKind::NotFound);
    assert!(
        refused.to_string().contains("log entry 99 was purged"),
        "{refused}"
    );
    assert!(purged.next().is_none());
    let beyond: Vec<_> = store.iter_entries(2_999..=3_001).collect();
    assert!(beyond[0].is_ok() && beyond[1].is_err() && beyond.len() == 2);
}

#[tokio::test]
async fn full_journal_or_other_request_moves_appends_to_redb() {
    let (dir, mut store) = new_log();
    let mut last = 0;
    let mut moves = 0;
    for index in 0..600 {
        append(&store, vec![entry(1, index)]).await;
        let rows = disk::rows(&store).len() as u64;
        moves += u32::from(rows > last);
        assert!(
            rows == last || rows == index + 1,
            "{rows} rows after entry {index}"
        );
        last = rows;
    }
    assert_eq!(
        moves, 2,
        "the journal has 256 pages, and each write of one entry takes one"
    );
    assert_eq!(
        store.counters().writes(),
        600,
        "an append that finds the journal full still costs one fsync"
    );
    assert_eq!(read(&store, ..).await, entries(1, 0..=599));
    store.save_vote(&vote(2)).await.unwrap();
    assert_eq!(disk::rows(&store).len(), 600);
    append(&store, entries(1, 600..=600)).await;
    store.truncate_after(Some(id(1, 598))).await.unwrap();
    assert_eq!(disk::rows(&store).len(), 599);
    drop(store);
    assert_eq!(read(&open(&dir.path), ..).await, entries(1, 0..=598));
}
