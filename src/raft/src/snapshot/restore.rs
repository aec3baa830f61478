//! Restore: creates a new cluster with one node from a backup.
//!
//! The cluster and the node get new ids, so that nodes of the old cluster are rejected. The caller
//! decides what of the state stays valid.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;

use openraft::storage::RaftLogStorage as _;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::{DeferredChanges, Key, Record, State, codec, files, snapshot};

use super::paths;
use crate::io_error;
use crate::node_names::read_node_names;
use crate::redb_log::{LogStore, log_path};
use crate::secret::rotation;
use crate::stable::Stable;
use crate::types::{LogId, Member, Membership, StoredMembership, Vote};

/// Creates the files of a new node in the empty directory `dir` from the backup `file`. Blocks.
///
/// `revise` may change the state before it is written. Its result is returned.
///
/// # Errors
/// `BadRequest`, if the file is not a complete backup; `Internal`, if the disk fails.
pub fn restore<T>(
    file: &Path,
    dir: &Path,
    revise: impl FnOnce(&State) -> io::Result<T>,
) -> Result<T> {
    let unreadable = |e: std::io::Error| Error::BadRequest(e.to_string().into());
    let state = State::open(dir).map_err(io_error)?;
    let records = snapshot::read_records(file).map_err(unreadable)?;
    let head = state.install(file).map_err(unreadable)?;
    let records: Vec<(u64, &Record)> = records
        .iter()
        .map(|(index, record)| (*index, record))
        .collect();
    state.apply(&records).map_err(io_error)?;
    let generation = state.generation();
    // the users may be newer than the records: they would skip a new entry with an index that they
    // have already applied
    let last = records
        .last()
        .map_or(head.index, |(index, _)| *index)
        .max(generation.users.applied());
    let deferred = DeferredChanges::find(&generation.entries);
    deferred
        .complete(&generation.entries, last)
        .map_err(unreadable)?;
    let revised = revise(&state).map_err(io_error)?;

    // a rotation in the log belongs to the old cluster's secret
    generation.entries.remove(&rotation::rotation_key());
    // and so do its backups: the new cluster has none yet
    generation.entries.remove(&Key::backup_duty());
    // the alerts are about the old cluster's nodes
    generation.entries.remove(&Key::alerts());

    let Stable::<(Option<LogId>, StoredMembership)>((old, _)) =
        codec::decode(&head.label).map_err(unreadable)?;
    let term = old.map_or(0, |id| id.committed_leader_id().term) + 1;
    let store = LogStore::open(log_path(dir)).map_err(io_error)?;
    let id = store.identity().node;
    let applied = LogId::new_term_index(term, last);
    let members = BTreeMap::from([(id, Member::default())]);
    let membership = Membership::new(vec![BTreeSet::from([id])], members);
    let membership = membership.map_err(|e| Error::internal("cannot create the membership", e))?;
    let membership = StoredMembership::new(Some(applied), membership);
    let snapshots = paths::snapshots_dir(dir);
    files::create_directories(&snapshots).map_err(io_error)?;
    let head = snapshot::SnapshotHead {
        index: last,
        stamp: state.stamp(),
        label: codec::encode(&Stable((Some(applied), membership))),
    };
    snapshot::write(&generation, &head, &paths::snapshot_path(&snapshots, last))
        .map_err(io_error)?;
    let runtime = tokio::runtime::Builder::new_current_thread()
        .build()
        .map_err(io_error)?;
    runtime
        .block_on(initialize_log(store, applied, term, id))
        .map_err(io_error)?;
    Ok(revised)
}

/// The names of the permanent learners in the backup `file`, whose content is `state`. Blocks.
///
/// # Errors
/// If the file cannot be read.
pub fn list_learners(file: &Path, state: &State) -> io::Result<Vec<String>> {
    let Stable::<(Option<LogId>, StoredMembership)>((_, membership)) =
        codec::decode(&snapshot::read_head(file)?.label)?;
    let (_, mut names) = read_node_names(state);
    let learners = membership
        .nodes()
        .filter(|(_, member)| member.is_permanent_learner);
    Ok(learners
        .map(|(id, _)| names.remove(id).unwrap_or_else(|| id.to_string()))
        .collect())
}

/// Sets up an empty log that continues after `applied`, the last entry in the snapshot.
async fn initialize_log(
    mut store: LogStore,
    applied: LogId,
    term: u64,
    id: u64,
) -> std::io::Result<()> {
    store.save_vote(&Vote::new_committed(term, id)).await?;
    store.purge(applied).await?;
    store.save_committed(Some(applied)).await?;
    store.close().await
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use sojourn_store::state::{Change, UserChange};

    use super::*;
    use crate::recovery::recover;

    #[test]
    fn restored_node_starts_if_users_are_ahead_of_records() {
        let dir = tempfile::tempdir().expect("create a directory");
        let [source, new] = ["source", "new"].map(|name| dir.path().join(name));
        files::create_directories(&source)
            .and_then(|()| files::create_directories(&new))
            .expect("create directories");
        let source = State::open(&source).expect("open the state");
        let change = Change {
            effects: Vec::new(),
            user_change: Some(UserChange::Delete { user: "u1".into() }),
        };
        source
            .apply(&[(
                12,
                &Record {
                    stamp: 1,
                    changes: vec![change],
                },
            )])
            .expect("apply the record");
        let label = codec::encode(&Stable((
            Some(LogId::new_term_index(1, 9)),
            StoredMembership::default(),
        )));
        let backup = dir.path().join("backup");
        let head = snapshot::SnapshotHead {
            index: 9,
            stamp: 1,
            label,
        };
        snapshot::write(&source.generation(), &head, &backup).expect("write the backup");
        restore(&backup, &new, |_| Ok(())).expect("restore the backup");
        let state = Arc::new(State::open(&new).expect("open the state"));
        let (store, machine) = recover(&new, state).expect("recover the node");
        let last =
            [machine.last_applied(), store.purged_and_last().1].map(|id| id.map(|id| id.index));
        assert_eq!(last, [Some(12); 2], "the next entry is new to the users");
    }
}
