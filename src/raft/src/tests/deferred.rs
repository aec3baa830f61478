//! Tests of a change that is committed, and of which parts remain.

use sojourn_store::decide::{Call, Commands, CompareAndSet, Reply, Scope};
use sojourn_store::state::deferred::{PART_EFFECTS_MAX, defer_effects};
use sojourn_store::state::{AppKeys, Effect, scan_position, snapshot};

use super::*;
use crate::snapshot::restore::restore;
use crate::stable::Stable;
use crate::types::{LogId, StoredMembership};

/// So many that the last effect is in a part of its own.
const FILLERS: usize = 3 * PART_EFFECTS_MAX;

fn all_keys() -> AppKeys {
    Scope::of_admin().keys().clone()
}

/// The stored parts of a change of many keys that ends with `last`.
fn parts_ending_with(last: Effect) -> Vec<(Key, Entry)> {
    let position_of = |key: &Key| scan_position(key.as_bytes());
    let last_position = last.key().map(position_of);
    let keys = (0..).map(|n: u64| Key::new(n.to_string()));
    let earlier = keys.filter(|key| Some(position_of(key)) < last_position);
    let fillers = earlier.map(|key| Effect::Put(key, Entry::plain(b"v", NEVER, NOW)));
    let effects = fillers.take(FILLERS).chain([last]).collect();
    let parts = defer_effects(effects, &all_keys(), NOW).into_iter();
    let parts = parts.map(|effect| match effect {
        Effect::Put(key, entry) => (key, entry),
        other => panic!("{other:?} is no part"),
    });
    parts.collect()
}

fn put_last() -> Effect {
    Effect::Put(Key::new("last"), Entry::plain(b"v", NEVER, NOW))
}

/// Commits the change as a long step would, and does not wait for its parts.
async fn commit(node: &RunningLog, last: Effect) {
    let store = |(key, entry): (Key, Entry)| CompareAndSet {
        key,
        expected: None,
        value: Some(Bytes::copy_from_slice(entry.value())),
    };
    let parts = parts_ending_with(last).into_iter().map(store).collect();
    node.submit(Op::CompareAndSetAll(parts)).await;
}

async fn open_patient(dir: &TempDir) -> RunningLog {
    let mut settings = RaftSettings::single_node(cluster::SECRET);
    settings.tuning = patient_writes();
    RunningLog::open_with(settings, NOW, dir.path()).await
}

fn append_to_last(scope: Scope) -> Op {
    Op::RunCommands(Box::new(Commands {
        scope,
        calls: vec![Call::new(["APPEND", "last", "w"])],
        watched: Vec::new(),
        is_atomic: false,
    }))
}

#[tokio::test]
async fn only_those_who_could_see_a_part_wait() {
    let dir = tempfile::tempdir().expect("create a directory");
    let node = open_patient(&dir).await;
    commit(&node, put_last()).await;
    let (_, signed_in) = tokio::join!(
        node.submit(append_to_last(Scope::of_namespace("blog"))),
        node.begin("new", "u1")
    );
    assert!(matches!(signed_in, Outcome::Session(_)));
    assert!(node.state.has_deferred_change(&all_keys()));
    let keys = all_keys();
    let has_last = || node.state.live_entry(&Key::new("last"), NOW).is_some();
    let (read, written) = tokio::join!(
        node.state.read_keys(&keys, has_last),
        node.submit(append_to_last(Scope::of_admin()))
    );
    assert!(read.expect("read the keys"));
    assert_eq!(written, Outcome::Replies(vec![Reply::Int(2)]));
}

#[tokio::test]
async fn later_part_revives_no_revoked_session() {
    let dir = tempfile::tempdir().expect("create a directory");
    let node = open_patient(&dir).await;
    let Outcome::Session(session) = node.begin("one", "u1").await else {
        panic!("the session has not begun");
    };
    let key = Key::session("sess:", "one");
    commit(&node, Effect::Put(key.clone(), session)).await;
    let revoked = node.submit(Op::RevokeSessions(vec![key])).await;
    assert_eq!(revoked, Outcome::Ended(1));
    let keys = all_keys();
    let is_live = node.state.read_keys(&keys, || node.is_live("one")).await;
    assert!(!is_live.expect("read the keys"));
}

#[tokio::test]
async fn restarted_leader_applies_the_remaining_parts() {
    let dir = tempfile::tempdir().expect("create a directory");
    let node = open_patient(&dir).await;
    commit(&node, put_last()).await;
    node.log.op_queues.drain().await;
    assert!(node.state.has_deferred_change(&all_keys()));
    let node = node.restart_at(NOW, &dir).await;
    let keys = all_keys();
    let find_last = || node.state.live_entry(&Key::new("last"), NOW);
    let last = node.state.read_keys(&keys, find_last).await;
    assert!(last.expect("read the keys").is_some());
}

#[test]
fn restore_applies_the_remaining_parts() {
    let [source, restored] = [(); 2].map(|()| tempfile::tempdir().expect("create a directory"));
    let state = State::open(source.path()).expect("open the state");
    for (key, part) in parts_ending_with(put_last()) {
        state.generation().entries.put(&key, &part, 9);
    }
    let applied = Some(LogId::new_term_index(1, 9));
    let label = Stable((applied, StoredMembership::default()));
    let head = snapshot::SnapshotHead {
        index: 9,
        stamp: NOW,
        label: sojourn_store::state::codec::encode(&label),
    };
    let backup = source.path().join("backup");
    snapshot::write(&state.generation(), &head, &backup).expect("write the backup");
    let is_whole = |state: &State| {
        let has_last = state.live_entry(&Key::new("last"), NOW).is_some();
        Ok(has_last && !state.has_deferred_change(&all_keys()))
    };
    assert!(restore(&backup, restored.path(), is_whole).expect("restore the backup"));
}
