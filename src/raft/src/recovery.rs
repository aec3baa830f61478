//! Recovery: opens the log, the snapshot and the users' database, and checks that they fit
//! together.
//!
//! Each file detects its own damage, but not that another file is missing or comes from elsewhere.
//! A log that begins after the snapshot or ends before the state has lost acknowledged entries, and
//! the node must not start. One exception is harmless: in a cluster of several voters, a kill can
//! leave the users' database ahead of the log. See [`commits_without_others`].

use std::io;
use std::path::Path;
use std::sync::Arc;

use openraft::{EntryPayload, LogIdOptionExt as _};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::state::State;

use super::redb_log::{DAMAGE_HINT, LogStore, log_path};
use super::snapshot::paths::snapshots_dir;
use super::state_machine::StateMachine;

/// Opens the log in `dir` and the state machine that applies it to `state`. Blocks.
///
/// # Errors
/// Names the file that is damaged, missing or from another node, with a hint.
pub fn recover(dir: &Path, state: Arc<State>) -> io::Result<(LogStore, StateMachine)> {
    let file = log_path(dir);
    let snapshots = snapshots_dir(dir);
    let with_hint = |e: io::Error| match e.kind() {
        // a newer version wrote the file, which is not damaged
        io::ErrorKind::Unsupported => e,
        kind => io::Error::new(kind, format!("{e}\nhint: {DAMAGE_HINT}")),
    };
    let damaged = |message: String| with_hint(io::Error::new(io::ErrorKind::InvalidData, message));
    let users = state.generation().users.applied();
    let mut machine = StateMachine::open(state, &snapshots).map_err(with_hint)?;
    let snapshot = machine.last_applied().next_index();
    if !file.try_exists()? && (users > 0 || snapshot > 0) {
        return Err(damaged(format!(
            "{} is missing, but its data directory is not new",
            file.display()
        )));
    }
    let store = LogStore::open(&file)?;
    machine.report_full_disk_to(store.full_disk().clone());
    let (purged, last) = store.purged_and_last();
    if purged.next_index() > snapshot {
        return Err(damaged(format!(
            "{} begins with entry {}, but no snapshot in {} reaches up to it",
            file.display(),
            purged.next_index(),
            snapshots.display()
        )));
    }
    let end = last.next_index().max(snapshot);
    if users > 0 && users >= end {
        let message = format!(
            "{} ends before entry {end}, but the users' database contains entry {users}",
            file.display()
        );
        if commits_without_others(&store, &machine)? {
            return Err(damaged(message));
        }
        tracing::warn!("{message}; this node gets the missing entries from the leader");
    }
    if fault_injection::is_injected(Fault::SkipReplay) {
        machine.skip_replay(store.committed());
    }
    Ok((store, machine))
}

/// Whether every committed entry must have been fsynced to this log; users ahead of the log are
/// then damage.
///
/// That is so if this node is the only voter of a configuration in force at the end of the log, or
/// if it founded its cluster and the log has no members. One of the two configurations of a joint
/// change is enough: each needs its own majority until the change is committed, and that is an
/// entry after the end of this log.
///
/// With other voters, the users' database gets ahead of the log in two ordinary ways:
/// - The users in a snapshot are copied while writes go on, and may include entries after the
///   snapshot's index. A kill after the installation leaves them without these entries.
/// - An entry is applied as soon as the other voters have committed it, while this node's fsync is
///   still running. A kill leaves what SQLite wrote, without the entry.
///
/// Neither does harm. What SQLite has applied was committed, so every later leader has the same
/// entry at that index. The replay skips its user changes and does the rest. No majority relied on
/// this node's copy, because the node had not acknowledged the entry. The loss of entries that it
/// did acknowledge is detected by `redb_log::write_mark`.
fn commits_without_others(store: &LogStore, machine: &StateMachine) -> io::Result<bool> {
    let identity = store.identity();
    let mut membership = machine.membership().membership().clone();
    let from = machine.last_applied().next_index();
    let end = store.purged_and_last().1.next_index();
    // the range includes both ends
    for entry in (from < end)
        .then(|| store.iter_entries(from..=end - 1))
        .into_iter()
        .flatten()
    {
        if let EntryPayload::Membership(newer) = entry?.payload {
            membership = newer;
        }
    }
    let mut configurations = membership.get_joint_config().iter().peekable();
    if configurations.peek().is_none() {
        return Ok(!identity.is_joiner);
    }
    Ok(configurations.any(|voters| voters.iter().eq([&identity.node])))
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use openraft::storage::{RaftLogStorageExt as _, RaftStateMachine as _};
    use sojourn_store::state::{
        Change, Effect, Entry, Key, NEVER, Record, UserChange, codec, snapshot,
    };

    use super::*;
    use crate::redb_log::NodeIdentity;
    use crate::rpc::body::TempFile;
    use crate::stable::Stable;
    use crate::state_machine::SnapshotFile;
    use crate::tests::user;
    use crate::types::{LogEntry, LogId, Member, Membership, SnapshotMeta, StoredMembership};

    fn members(configurations: &[&[u64]]) -> Membership {
        let all = configurations
            .concat()
            .into_iter()
            .map(|id| (id, Member::default()));
        let voters = configurations
            .iter()
            .map(|ids| BTreeSet::from_iter(ids.iter().copied()));
        Membership::new(voters.collect(), BTreeMap::from_iter(all)).expect("members")
    }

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

    fn open(dir: &Path) -> io::Result<(Arc<State>, LogStore, StateMachine)> {
        let state = Arc::new(State::open(dir)?);
        recover(dir, state.clone()).map(|(store, machine)| (state, store, machine))
    }

    /// Installs a snapshot into `dir` whose users are ahead of its index.
    async fn install_snapshot(dir: &Path, configurations: impl Fn(u64) -> Membership) {
        let source_dir = tempfile::tempdir().expect("create a directory");
        let source = State::open(source_dir.path()).expect("open the state");
        source
            .apply(&[(9, &sign_up("ada")), (12, &sign_up("eve"))])
            .expect("apply the sign-ups");
        LogStore::open_with_identity(dir.join("log.redb"), NodeIdentity::generate_joiner([9; 16]))
            .expect("create the log");
        let (_, store, mut machine) = open(dir).expect("open a new directory");
        let last_log_id = Some(LogId::new_term_index(1, 9));
        let last_membership = StoredMembership::new(
            Some(LogId::new_term_index(1, 3)),
            configurations(store.identity().node),
        );
        let path = dir.join("incoming");
        snapshot::write(
            &source.generation(),
            &snapshot::SnapshotHead {
                index: 9,
                stamp: 1,
                label: codec::encode(&Stable((last_log_id, last_membership.clone()))),
            },
            &path,
        )
        .expect("write the snapshot");
        let meta = SnapshotMeta {
            last_log_id,
            last_membership,
        };
        machine
            .install_snapshot(&meta, SnapshotFile::from(TempFile(path)))
            .await
            .expect("install the snapshot");
    }

    #[tokio::test]
    async fn users_ahead_of_snapshot_stop_only_voter() {
        let only_voter = tempfile::tempdir().expect("create a directory");
        install_snapshot(only_voter.path(), |own| members(&[&[own]])).await;
        assert!(open(only_voter.path()).is_err());
        let dir = tempfile::tempdir().expect("create a directory");
        install_snapshot(dir.path(), |own| members(&[&[own, 1, 2]])).await;
        let (state, _store, machine) = open(dir.path()).expect("open the node");
        assert_eq!(machine.last_applied().map(|id| id.index), Some(9));
        assert_eq!(state.generation().users.applied(), 12);
        // the entries after the snapshot, as the leader sends them
        let applied = sign_up("eve");
        let new = sign_up("walt");
        state
            .apply(&[
                (
                    10,
                    &Record {
                        stamp: 1,
                        changes: vec![],
                    },
                ),
                (12, &applied),
                (13, &new),
            ])
            .expect("apply them");
        assert_eq!(
            state.generation().users.count().expect("count the users"),
            3
        );
        assert!(
            ["eve", "walt"]
                .iter()
                .all(|id| state.live_entry(&Key::new(id), 1).is_some()),
            "both are applied"
        );
    }

    /// Starts a node whose users are ahead of its log. The log contains these memberships, in which
    /// 0 is the node itself.
    async fn start(identity: NodeIdentity, memberships: &[&[&[u64]]]) -> Result<(), String> {
        let dir = tempfile::tempdir().expect("create a directory");
        let mut store = LogStore::open_with_identity(dir.path().join("log.redb"), identity)
            .expect("create the log");
        let own = |ids: &&[u64]| {
            ids.iter()
                .map(|id| if *id == 0 { identity.node } else { *id })
                .collect::<Vec<_>>()
        };
        let entries = memberships
            .iter()
            .enumerate()
            .map(|(index, configurations)| {
                let configurations: Vec<_> = configurations.iter().map(own).collect();
                let membership =
                    members(&configurations.iter().map(Vec::as_slice).collect::<Vec<_>>());
                LogEntry {
                    log_id: LogId::new_term_index(1, index as u64),
                    payload: EntryPayload::Membership(membership),
                }
            });
        store
            .blocking_append(entries.collect::<Vec<_>>())
            .await
            .expect("append the memberships");
        store.close().await.expect("close the log");
        let state = State::open(dir.path()).expect("open the state");
        state
            .apply(&[(memberships.len() as u64 + 1, &sign_up("ada"))])
            .expect("apply a sign-up");
        drop((store, state));
        open(dir.path()).map(|_| ()).map_err(|e| e.to_string())
    }

    #[tokio::test]
    async fn users_ahead_of_log_stop_only_voter() {
        let founder = NodeIdentity::generate();
        let joiner = NodeIdentity::generate_joiner([9; 16]);
        let with_other_voters: &[&[&[&[u64]]]] = &[
            &[&[&[0, 1, 2]]],
            &[&[&[0]], &[&[0], &[0, 1]], &[&[0, 1]]],
            &[&[&[1]]],
            &[&[&[0, 1, 2], &[0, 1]]],
        ];
        let as_only_voter: &[&[&[&[u64]]]] = &[
            &[&[&[0]]],
            &[&[&[0]], &[&[0], &[0, 1]]],
            &[&[&[0, 1]], &[&[0, 1], &[0]]],
        ];
        for identity in [founder, joiner] {
            for memberships in with_other_voters {
                start(identity, memberships)
                    .await
                    .unwrap_or_else(|e| panic!("{memberships:?}: {e}"));
            }
            for memberships in as_only_voter {
                let error = start(identity, memberships)
                    .await
                    .expect_err("start with a truncated log");
                let reason = format!("ends before entry {}", memberships.len());
                assert!(
                    error.contains(&reason) && error.contains("hint: "),
                    "{memberships:?}: {error}"
                );
            }
        }
        start(joiner, &[])
            .await
            .expect("start a node that joins: the leader has the entries");
        start(founder, &[])
            .await
            .expect_err("start a founder whose log is empty");
    }
}
