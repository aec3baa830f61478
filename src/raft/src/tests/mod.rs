//! Tests of the log and the state of one node, without servers: acknowledged writes survive a
//! restart.

use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::Bytes;
use futures_util::future::join_all;
use sojourn_base::clock::ManualClock;
use sojourn_store::decide::{
    BeginSession, EditSession, EndUserSessions, Op, Outcome, RefundAttempts,
};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{
    AuthMethod, Entry, Key, NEVER, NewUser, Profile, SignedIn, State, UserChange, UserOutcome,
};
use tempfile::TempDir;

use super::{LogTuning, RaftLog, RaftSettings, RaftTimers};

mod backups;
mod clocks;
pub mod cluster;
mod deferred;
mod proposer;
mod snapshots;

const NOW: i64 = 1_800_000_000_000;

/// For tests that are not about timers.
fn slow_timers() -> LogTuning {
    LogTuning {
        timers: RaftTimers::SLOW,
        ..LogTuning::PRODUCTION
    }
}

/// For tests that write more than a slow machine does within the usual timeouts.
fn patient_writes() -> LogTuning {
    LogTuning {
        write_timeout_factor: 10,
        decision_time_factor: 20,
        ..slow_timers()
    }
}

struct RunningLog {
    log: Arc<RaftLog>,
    state: Arc<State>,
    clock: Arc<ManualClock>,
}

impl RunningLog {
    async fn create() -> (TempDir, Self) {
        let dir = tempfile::tempdir().expect("create a directory");
        let node = Self::open_at(NOW, dir.path()).await;
        (dir, node)
    }

    async fn restart_at(self, wall_ms: i64, dir: &TempDir) -> Self {
        self.log.shutdown().await;
        drop(self);
        Self::open_at(wall_ms, dir.path()).await
    }

    async fn open_at(wall_ms: i64, dir: &Path) -> Self {
        Self::open_with(RaftSettings::single_node(cluster::SECRET), wall_ms, dir).await
    }

    async fn open_with(settings: RaftSettings, wall_ms: i64, dir: &Path) -> Self {
        let state = Arc::new(State::open(dir).expect("open the state"));
        let clock = Arc::new(ManualClock::at(wall_ms));
        let log = RaftLog::open(dir, state.clone(), clock.clone(), settings)
            .await
            .expect("open the log");
        Self { log, state, clock }
    }

    async fn submit(&self, op: Op) -> Outcome {
        self.log.submit(op).await.expect("decide the Op")
    }

    async fn begin(&self, sid: &str, user: &str) -> Outcome {
        self.submit(begin(sid, user, self.state.epoch(user, self.log.now())))
            .await
    }

    fn is_live(&self, sid: &str) -> bool {
        self.state
            .live_entry(&Key::session("sess:", sid), self.log.now())
            .is_some()
    }
}

fn begin(sid: &str, user: &str, epoch: u64) -> Op {
    Op::BeginSession(Box::new(BeginSession {
        key: Key::session("sess:", sid),
        value: Bytes::from_static(b"{\"cookie\":{}}"),
        signed_in: Some(SignedIn {
            user: user.into(),
            epoch,
            auth_method: AuthMethod::Password,
            account_cookie_digest: [7; 16],
        }),
        idle_timeout_ms: 3_600_000,
        lifetime_ms: 86_400_000,
        remember: false,
        address: "127.0.0.1".into(),
        client_label: "test".into(),
        replaces: None,
        sessions_per_user_max: 3,
        attempt_budgets: Vec::new(),
        refund: RefundAttempts::default(),
    }))
}

pub fn user(id: &str, email: &str) -> NewUser {
    NewUser {
        id: id.into(),
        email: email.into(),
        profile: Profile::default(),
        password_hash: String::new(),
        created_at: NOW,
        admin: false,
        approved: true,
        verified: true,
    }
}

#[tokio::test]
async fn acknowledged_writes_survive_restart() {
    let (dir, node) = RunningLog::create().await;
    let add = Op::ChangeUser {
        change: UserChange::Add(user("u1", "a@example.com")),
        end: None,
    };
    assert_eq!(node.submit(add).await, Outcome::User(UserOutcome::Done));
    assert!(matches!(node.begin("one", "u1").await, Outcome::Session(_)));
    assert!(matches!(node.begin("two", "u1").await, Outcome::Session(_)));
    assert_eq!(
        node.submit(Op::EndSessions(vec![Key::session("sess:", "two")]))
            .await,
        Outcome::Ended(1)
    );
    let node = node.restart_at(NOW, &dir).await;
    assert!(node.is_live("one") && !node.is_live("two"));
    let row = node
        .state
        .generation()
        .users
        .by_id("u1")
        .expect("read the users")
        .expect("find the user");
    assert_eq!(row.user.email, "a@example.com");
}

#[tokio::test]
async fn restart_restores_snapshot_and_later_log_entries() {
    let (dir, node) = RunningLog::create().await;
    node.begin("before", "u1").await;
    node.log.take_snapshot().await.expect("write a snapshot");
    node.begin("after", "u1").await;
    let node = node.restart_at(NOW, &dir).await;
    assert!(node.is_live("before") && node.is_live("after"));
    node.log
        .take_snapshot()
        .await
        .expect("write another snapshot");
    assert_eq!(
        std::fs::read_dir(dir.path().join("snapshots"))
            .expect("list the snapshots")
            .count(),
        1
    );
    assert!(
        dir.path().join("users-1.db").exists(),
        "users that are up to date are not copied from the snapshot"
    );
}

#[tokio::test]
async fn ending_user_sessions_raises_epoch_and_leaves_tombstones() {
    let (_dir, node) = RunningLog::create().await;
    node.begin("mine", "u1").await;
    node.begin("other", "u1").await;
    let keep = Some(Key::session("sess:", "mine"));
    assert_eq!(
        node.submit(Op::EndUserSessions(EndUserSessions {
            user: "u1".into(),
            keep
        }))
        .await,
        Outcome::Ended(1)
    );
    assert!(node.is_live("mine") && !node.is_live("other"));
    assert_eq!(
        node.submit(begin("other", "u1", 1)).await,
        Outcome::Taken,
        "a tombstone blocks its key"
    );
    assert_eq!(
        node.submit(begin("late", "u1", 0)).await,
        Outcome::StaleEpoch
    );
    assert_eq!(node.state.epoch("u1", node.log.now()), 1);
}

#[tokio::test]
async fn oldest_session_ends_when_user_has_too_many() {
    let (_dir, node) = RunningLog::create().await;
    for sid in ["a", "b", "c", "d"] {
        node.begin(sid, "u1").await;
        node.clock.advance(1_000);
    }
    assert_eq!(
        ["a", "b", "c", "d"].map(|sid| node.is_live(sid)),
        [false, true, true, true]
    );
}

#[tokio::test]
async fn concurrent_writes_to_one_key_all_count() {
    let (_dir, node) = RunningLog::create().await;
    node.begin("counter", "u1").await;
    let increment = |_| {
        let key = Key::session("sess:", "counter");
        let increments = vec![("n".to_owned(), 1)];
        node.submit(Op::EditSession(EditSession {
            key,
            merge: "{}".into(),
            increments,
            value_bytes_max: 1_000,
        }))
    };
    let outcomes = join_all((0..200).map(increment)).await;
    assert!(
        outcomes
            .iter()
            .all(|outcome| matches!(outcome, Outcome::Session(_)))
    );
    let entry = node
        .state
        .live_entry(&Key::session("sess:", "counter"), node.log.now())
        .expect("find the session");
    assert_eq!(
        std::str::from_utf8(entry.value()).expect("read the value as text"),
        r#"{"cookie":{},"n":200}"#
    );
}

#[tokio::test]
async fn cluster_time_is_logged_without_writes() {
    let (_dir, node) = RunningLog::create().await;
    node.clock.advance(super::stamp::STAMP_INTERVAL_MS * 90);
    let due = node.log.now();
    for _ in 0..200 {
        if node.state.stamp() >= due {
            return;
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("no stamp was written");
}

#[tokio::test]
async fn expired_session_stays_expired_when_clock_restarts_earlier() {
    let (dir, node) = RunningLog::create().await;
    node.begin("a", "ada").await;
    node.clock.advance(3_600_000 + 60_000);
    assert!(!node.is_live("a"));
    // the wall clock is back at the time of the first start, more than an hour earlier
    let node = node.restart_at(NOW, &dir).await;
    assert!(!node.is_live("a"));
}

#[tokio::test]
async fn replayed_log_bytes_count_towards_next_snapshot() {
    let (dir, node) = RunningLog::create().await;
    let log_bytes = |node: &RunningLog| {
        node.log
            .snapshots
            .bytes_since_snapshot
            .load(Ordering::Relaxed)
    };
    for n in 0..50 {
        node.begin(&format!("sid{n}"), &format!("user{n}")).await;
    }
    let before = log_bytes(&node);
    let node = node.restart_at(NOW, &dir).await;
    let after = log_bytes(&node);
    assert!(
        before > 50 * 64 && after >= before,
        "{before} before, {after} after"
    );
    node.log.take_snapshot().await.expect("write a snapshot");
    assert!(log_bytes(&node) < 64, "a snapshot covers all of it");
}

#[tokio::test]
async fn failed_snapshot_is_reported_and_stops_nothing() {
    let (dir, node) = RunningLog::create().await;
    node.begin("before", "u1").await;
    let snapshots = dir.path().join("snapshots");
    let away = dir.path().join("away");
    std::fs::rename(&snapshots, &away).expect("move the snapshots away");
    let failure = node
        .log
        .take_snapshot()
        .await
        .expect_err("write a snapshot without its folder")
        .to_string();
    assert!(failure.contains("No such file"), "{failure}");
    assert!(
        node.log
            .snapshots
            .last_attempt
            .borrow()
            .has_failed_recently()
    );
    assert!(
        matches!(node.begin("after", "u1").await, Outcome::Session(_)),
        "the node continues"
    );
    std::fs::rename(&away, &snapshots).expect("move the snapshots back");
    node.log.take_snapshot().await.expect("write a snapshot");
    assert!(
        !node
            .log
            .snapshots
            .last_attempt
            .borrow()
            .has_failed_recently()
    );
    let node = node.restart_at(NOW, &dir).await;
    assert!(node.is_live("before") && node.is_live("after"));
}

#[tokio::test]
async fn request_during_snapshot_gets_a_later_one() {
    let (dir, node) = RunningLog::create().await;
    // so many that the first snapshot takes a while
    for n in 0..30_000 {
        let entry = Entry::plain(&[0; 1_000], NEVER, NOW);
        node.state
            .generation()
            .entries
            .put(&Key::session("bulk:", &n.to_string()), &entry, 1);
    }
    let log = node.log.clone();
    let first = tokio::spawn(async move { log.take_snapshot().await.expect("write a snapshot") });
    let partial_file = dir
        .path()
        .join("snapshots")
        .join(format!("{:020}.partial", node.log.applied_index()));
    while !partial_file.exists() && !first.is_finished() {
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    assert!(
        !first.is_finished(),
        "the first snapshot was written too quickly"
    );
    node.begin("late", "u1").await;
    let written_at = node.log.applied_index();
    let late = tokio::time::timeout(Duration::from_secs(30), node.log.take_snapshot()).await;
    let path = late
        .expect("wait for the snapshot")
        .expect("write a snapshot");
    assert!(
        sojourn_store::state::snapshot::read_head(&path)
            .expect("read the snapshot's head")
            .index
            >= written_at
    );
    first.await.expect("join the task");
}

#[tokio::test]
async fn entries_expired_during_downtime_are_removed_at_start() {
    let stored_keys = |node: &RunningLog| {
        let mut keys: Vec<Key> = node
            .state
            .generation()
            .entries
            .iter()
            .map(|(key, _)| key)
            .collect();
        keys.retain(|key| !key.is_internal());
        keys
    };
    let (dir, node) = RunningLog::create().await;
    node.begin("in the snapshot", "u1").await;
    node.log.take_snapshot().await.expect("write a snapshot");
    node.begin("in the log", "u1").await;
    let node = node.restart_at(NOW + 1_000, &dir).await;
    assert_eq!(stored_keys(&node).len(), 2);
    let node = node.restart_at(NOW + 2 * 3_600_000, &dir).await;
    assert_eq!(stored_keys(&node), []);
    assert_eq!(
        node.state.stamp(),
        NOW + 2 * 3_600_000,
        "the time of the start is in the log"
    );
}

#[tokio::test]
async fn records_of_many_ops_are_bounded_in_size() {
    let dir = tempfile::tempdir().expect("create a directory");
    let settings = RaftSettings {
        tuning: patient_writes(),
        ..RaftSettings::single_node(cluster::SECRET)
    };
    let node = RunningLog::open_with(settings, NOW, dir.path()).await;
    let names: Vec<String> = (0..150).map(|n| format!("sid{n}")).collect();
    join_all(names.iter().map(|name| node.begin(name, name))).await;
    let merge = format!("{{\"x\":\"{}\"}}", "x".repeat(60_000));
    let edits = names.iter().map(|name| {
        let key = Key::session("sess:", name);
        let merge = merge.clone();
        node.submit(Op::EditSession(EditSession {
            key,
            merge,
            increments: Vec::new(),
            value_bytes_max: 65_536,
        }))
    });
    let outcomes = join_all(edits).await;
    assert!(
        outcomes
            .iter()
            .all(|outcome| matches!(outcome, Outcome::Session(_)))
    );
    node.clock.advance(30 * 60_000);
    let keys: Vec<Key> = names
        .iter()
        .map(|name| Key::session("sess:", name))
        .collect();
    assert_eq!(node.submit(Op::TouchSessions(keys)).await, Outcome::Done);
    let is_extended = |name: &String| {
        let entry = node
            .state
            .live_entry(&Key::session("sess:", name), node.log.now());
        entry.is_some_and(|entry| entry.deadline() > NOW + 3_600_000 + 60_000)
    };
    assert!(names.iter().all(is_extended), "every session was touched");
    let last = node.log.applied_index();
    let entries = node.log.store.iter_entries(last - 20..=last);
    let record_bytes =
        entries.map(|entry| super::redb_log::approx_entry_bytes(&entry.expect("read the entry")));
    let largest = record_bytes.max().unwrap_or_default();
    // on a busy machine, the time for one record ends before its bytes
    assert!(
        (256 << 10..(4 << 20) + (128 << 10)).contains(&largest),
        "{largest} bytes"
    );
}

#[tokio::test]
async fn stopped_log_refuses_writes_as_not_done() {
    let (_dir, node) = RunningLog::create().await;
    node.log.shutdown().await;
    let mut reason = String::new();
    for _ in 0..100 {
        match node.log.submit(begin("a", "ada", 0)).await {
            Err(sojourn_base::error::Error::Unavailable(message)) => reason = message,
            other => assert!(
                matches!(other, Err(sojourn_base::error::Error::OutcomeUnknown)),
                "{other:?}"
            ),
        }
        if reason == "the log has stopped" {
            return;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    panic!("the last refusal was {reason:?}");
}
