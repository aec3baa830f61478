//! Tests of the installation of a snapshot: while it is read, and when the node dies in the middle.

use std::fs;
use std::path::PathBuf;

use openraft::storage::RaftStateMachine as _;
use sojourn_store::state::{Change, Effect, Record, State, codec, files, snapshot};

use super::*;
use crate::rpc::body::TempFile;
use crate::snapshot::paths::{snapshot_path, snapshots_dir};
use crate::stable::Stable;
use crate::state_machine::{SnapshotFile, StateMachine};
use crate::types::{LogId, SnapshotMeta, StoredMembership};

/// The last entry of the installed snapshot.
const INDEX: u64 = 9;

/// A sign-up that also writes an entry.
fn sign_up(id: &str) -> Record {
    let effects = vec![Effect::Put(Key::new(id), Entry::plain(b"", NEVER, 1))];
    let user = user(id, &format!("{id}@example.com"));
    Record {
        stamp: 1,
        changes: vec![Change {
            effects,
            user_change: Some(UserChange::Add(user)),
        }],
    }
}

/// Whether the entry and the user exist that a sign-up has written.
fn find(generation: &snapshot::Generation, id: &str) -> (bool, bool) {
    let user = generation.users.by_id(id).expect("read the users");
    (
        generation.entries.get(&Key::new(id)).is_some(),
        user.is_some(),
    )
}

fn meta() -> SnapshotMeta {
    SnapshotMeta {
        last_log_id: Some(LogId::new_term_index(1, INDEX)),
        last_membership: StoredMembership::default(),
    }
}

/// A snapshot that contains Ada and Eve.
struct TestSnapshot {
    _dir: TempDir,
    path: PathBuf,
}

impl TestSnapshot {
    fn write() -> Self {
        let dir = tempfile::tempdir().expect("create a directory");
        let source = State::open(dir.path()).expect("open the state");
        source
            .apply(&[(1, &sign_up("ada")), (INDEX, &sign_up("eve"))])
            .expect("apply the sign-ups");
        let SnapshotMeta {
            last_log_id,
            last_membership,
        } = meta();
        let head = snapshot::SnapshotHead {
            index: INDEX,
            stamp: 1,
            label: codec::encode(&Stable((last_log_id, last_membership))),
        };
        let path = dir.path().join("sent.snapshot");
        snapshot::write(&source.generation(), &head, &path).expect("write the snapshot");
        Self { _dir: dir, path }
    }
}

#[test]
fn reader_keeps_its_state_during_an_installation() {
    let sent = TestSnapshot::write();
    let dir = tempfile::tempdir().expect("create a directory");
    let state = State::open(dir.path()).expect("open the state");
    state
        .apply(&[(1, &sign_up("ada"))])
        .expect("apply the sign-up");
    let reading = state.generation();
    state.install(&sent.path).expect("install the snapshot");
    assert_eq!(
        [find(&reading, "ada"), find(&reading, "eve")],
        [(true, true), (false, false)]
    );
    let next = state.generation();
    assert_eq!([find(&next, "ada"), find(&next, "eve")], [(true, true); 2]);
}

/// How far an installation got before the node died.
#[derive(Debug, Clone, Copy, PartialEq)]
enum InstalledPart {
    /// The snapshot has its final name.
    Renamed,
    /// A part of the new users' database is written, too.
    HalfOfUsers,
    /// The new database is in use, and the old one still exists.
    BothDatabases,
}

#[tokio::test]
async fn start_completes_an_interrupted_installation() {
    let sent = TestSnapshot::write();
    for part in [
        InstalledPart::Renamed,
        InstalledPart::HalfOfUsers,
        InstalledPart::BothDatabases,
    ] {
        let dir = tempfile::tempdir().expect("create a directory");
        let snapshots = snapshots_dir(dir.path());
        let state = Arc::new(State::open(dir.path()).expect("open the state"));
        state
            .apply(&[(1, &sign_up("ada"))])
            .expect("apply the sign-up");
        let mut machine = StateMachine::open(state, &snapshots).expect("open the state machine");
        if part == InstalledPart::BothDatabases {
            let received = snapshots.join("incoming.partial");
            fs::copy(&sent.path, &received).expect("receive the snapshot");
            let received = SnapshotFile::from(TempFile(received));
            machine
                .install_snapshot(&meta(), received)
                .await
                .expect("install the snapshot");
        }
        drop(machine);
        match part {
            InstalledPart::Renamed => {}
            InstalledPart::HalfOfUsers => {
                fs::write(files::users_path(dir.path(), 2), "half").expect("write a part")
            }
            InstalledPart::BothDatabases => {
                fs::write(files::users_path(dir.path(), 1), "old").expect("write a file")
            }
        }
        fs::copy(&sent.path, snapshot_path(&snapshots, INDEX)).expect("keep the snapshot");

        let state = Arc::new(State::open(dir.path()).expect("open the state again"));
        let machine =
            StateMachine::open(state.clone(), &snapshots).expect("open the state machine again");
        assert_eq!(machine.last_applied(), meta().last_log_id, "{part:?}");
        let generation = state.generation();
        assert_eq!(
            [find(&generation, "ada"), find(&generation, "eve")],
            [(true, true); 2],
            "{part:?}"
        );
        let databases = fs::read_dir(dir.path()).expect("list the directory");
        let names = databases.map(|item| {
            item.expect("read an entry")
                .file_name()
                .to_string_lossy()
                .into_owned()
        });
        let databases: Vec<String> = names.filter(|name| name.ends_with(".db")).collect();
        assert_eq!(databases, ["users-2.db"], "{part:?}");
    }
}
