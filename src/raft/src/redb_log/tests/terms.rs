//! Tests of votes that need no fsync, because their term is on disk.

use std::pin::pin;
use std::time::{Duration, Instant};

use futures_util::{FutureExt as _, poll};

use super::fault::{FailingDisk, store_on};
use super::*;
use crate::redb_log::terms::ELECTION_TIME_MAX;

/// A vote for another node than this one.
fn vote_for_other(term: u64) -> Vote {
    Vote::new(term, 8)
}

/// The vote that a node finds when it starts after a kill.
fn vote_on_disk(store: &LogStore) -> Option<Vote> {
    let database = store.0.shared.database.read().clone().unwrap();
    let meta = database
        .begin_read()
        .unwrap()
        .open_table(rows::META_TABLE)
        .unwrap();
    rows::read_stable_meta(&meta, rows::VOTE).unwrap()
}

#[tokio::test]
async fn vote_in_expected_term_does_not_wait() {
    let disk = FailingDisk::default();
    let mut store = store_on(&disk);
    store.expect_term(3).await.unwrap();
    let blocking_transaction = block_writer(&store);
    store.expect_term(3).await.unwrap();
    store.save_vote(&vote_for_other(3)).await.unwrap();
    store.save_vote(&Vote::new_committed(3, 8)).await.unwrap();
    assert_eq!(
        store.read_vote().await.unwrap(),
        Some(Vote::new_committed(3, 8))
    );
    let later = store.clone();
    let later = tokio::spawn(async move { later.clone().save_vote(&vote(4)).await });
    tokio::time::sleep(Duration::from_millis(50)).await;
    assert!(!later.is_finished(), "the term of this vote is not on disk");
    blocking_transaction.abort().unwrap();
    later.await.unwrap().unwrap();
}

/// openraft answers the leader of an append as soon as a later vote is saved.
#[tokio::test]
async fn vote_waits_for_earlier_appends() {
    let mut store = store_on(&FailingDisk::default());
    store.save_vote(&Vote::new_committed(2, 8)).await.unwrap();
    store.expect_term(3).await.unwrap();
    let blocking_transaction = block_writer(&store);
    let flushed = start_append(&store, entries(2, 0..=0)).await;
    let other = store.clone();
    assert!(
        other.expect_term(2).now_or_never().is_some(),
        "the leader's next append does not wait"
    );
    let mut expected = pin!(other.expect_term(3));
    assert!(poll!(&mut expected).is_pending(), "a pre-vote waits");
    let vote = vote_for_other(3);
    let mut saved = pin!(store.save_vote(&vote));
    assert!(poll!(&mut saved).is_pending(), "the entry is not on disk");
    blocking_transaction.abort().unwrap();
    saved.await.unwrap();
    flushed.now_or_never().unwrap().unwrap().unwrap();
    expected.await.unwrap();
}

#[tokio::test]
async fn killed_node_gives_no_second_vote() {
    let (_dir, mut store) = new_log();
    store.save_vote(&vote_for_other(2)).await.unwrap();
    store.expect_term(3).await.unwrap();
    assert_eq!(
        vote_on_disk(&store),
        Some(vote(3)),
        "it may have voted in this term"
    );
    store.save_vote(&vote_for_other(3)).await.unwrap();
    assert_eq!(vote_on_disk(&store), Some(vote(3)));
    append(&store, entries(3, 0..=0)).await;
    wait_for_vote_on_disk(&store, vote_for_other(3)).await;
}

#[tokio::test]
async fn term_without_election_is_taken_back() {
    let (dir, mut store) = new_log();
    let leader = Vote::new_committed(2, 8);
    store.save_vote(&leader).await.unwrap();
    for _ in 0..2 {
        store.expect_term(3).await.unwrap();
        assert_eq!(vote_on_disk(&store), Some(vote(3)));
        let next = state(&store).await.1.map_or(0, |last| last.index + 1);
        append(&store, entries(2, next..=next)).await;
        wait_for_vote_on_disk(&store, leader).await;
    }
    store.expect_term(3).await.unwrap();
    drop(store);
    assert_eq!(
        open(&dir.path).read_vote().await.unwrap(),
        Some(leader),
        "a clean stop needs no caution"
    );
}

#[tokio::test]
async fn heartbeats_take_overdue_term_back() {
    let (_dir, mut store) = new_log();
    let leader = Vote::new_committed(2, 8);
    store.save_vote(&leader).await.unwrap();
    store.expect_term(3).await.unwrap();
    store.note_heartbeat(&leader);
    assert_eq!(
        store.0.shared.recent.lock().expected_term,
        Some(3),
        "the leader may be handing over"
    );
    store.0.shared.recent.lock().expected_at = Instant::now().checked_sub(ELECTION_TIME_MAX);
    store.note_heartbeat(&Vote::new_committed(1, 9));
    assert_eq!(
        vote_on_disk(&store),
        Some(vote(3)),
        "this node no longer follows that leader"
    );
    store.note_heartbeat(&leader);
    wait_for_vote_on_disk(&store, leader).await;
}

async fn wait_for_vote_on_disk(store: &LogStore, expected: Vote) {
    for _ in 0..500 {
        if vote_on_disk(store) == Some(expected) {
            return;
        }
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    panic!("the file does not contain {expected}");
}
