//! Watch: a missing key, and what the leader knows of its past.

use super::*;
use crate::decide::LongStep;
use crate::decide::redis::WatchedKey;
use crate::state::State;
use crate::state::snapshot::{self, SnapshotHead};

/// Watches the missing key `k` on a node with these entries, and then sets it.
fn set_if_unchanged(entries: &Entries) -> Op {
    let mut watched = WatchedKey {
        db: 0,
        raw: Bytes::from_static(b"k"),
        index: 0,
    };
    watched.detect_brief_existence(entries);
    Op::RunCommands(Box::new(Commands {
        scope: Scope::of_admin(),
        calls: vec![Call::new(["SET", "k", "1"])],
        watched: vec![watched],
        is_atomic: true,
    }))
}

#[test]
fn removal_in_the_same_record_aborts() {
    let entries = World::new().entries;
    for (name, aborts) in [("other", false), ("k", true)] {
        let mut view = Overlay::new(&entries, NOW);
        let touch = commands(Scope::of_admin(), &[&["SET", name, "0"], &["DEL", name]]);
        decide(&mut view, &touch);
        let (_, outcome) = decide(&mut view, &set_if_unchanged(&entries));
        assert_eq!(outcome == Outcome::Aborted, aborts, "{name}");
    }
}

#[test]
fn removal_during_a_long_step_aborts() {
    for (name, aborts) in [("other", false), ("k", true)] {
        let world = World::new();
        let view = || Overlay::new(&world.entries, NOW);
        let step = LongStep::run(view(), &set_if_unchanged(&world.entries));
        world.command(&["SET", name, "0"]);
        world.command(&["DEL", name]);
        let (change, outcome) = step.confirm(&view()).expect("confirm the step");
        assert_eq!(outcome == Outcome::Aborted, aborts, "{name}");
        assert_eq!(change.is_empty(), aborts, "{name}");
    }
}

#[test]
fn watch_from_before_the_snapshot_of_the_leader_aborts() {
    let dir = tempfile::tempdir().expect("create a directory");
    let leader = State::open(dir.path()).expect("open the state");
    store_session_rules(&leader.generation().entries);
    let path = dir.path().join("snapshot");
    let head = SnapshotHead {
        index: 9,
        stamp: NOW,
        label: Vec::new(),
    };
    snapshot::write(&leader.generation(), &head, &path).expect("write the snapshot");
    leader.install(&path).expect("install the snapshot");
    let generation = leader.generation();
    let follower = Entries::new();
    for (applied, aborts) in [(8, true), (9, false)] {
        follower.recent_writes().advance_to(applied);
        let mut view = Overlay::new(&generation.entries, NOW);
        let (_, outcome) = decide(&mut view, &set_if_unchanged(&follower));
        assert_eq!(outcome == Outcome::Aborted, aborts, "{applied}");
    }
}
