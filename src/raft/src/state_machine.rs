//! State machine: applies committed log entries to the state, and writes and installs snapshots,
//! when openraft asks.
//!
//! `state` defines what a record means; this module only passes records on, on a blocking thread if
//! they change users in SQLite or are large. After a restart the state is rebuilt from the last snapshot and the
//! log after it, so `applied_state` returns the snapshot's index, not SQLite's. openraft purges the
//! log after a snapshot, so a snapshot is reported only once it is on disk. A snapshot that cannot
//! be written does not stop the node.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use futures_util::{Stream, StreamExt as _};
use openraft::storage::{EntryResponder, RaftStateMachine};
use openraft::{EntryPayload, OptionalSend, RaftSnapshotBuilder};
use sojourn_base::fault_injection::{self, Fault};
use sojourn_store::state::{
    Effect, Entry, Generation, Record, State, UserOutcome, codec, files, snapshot,
};

use super::outage::file::ContactFile;
use super::snapshot::backup::{SnapshotAttempt, SnapshotControl};
use super::snapshot::paths::{
    newest_snapshot, remove_older_snapshots, remove_partial_files, snapshot_path,
};
use super::stable::Stable;
use crate::full_disk::FullDiskFlag;
use crate::propose::open_attempts::OpenAttempts;
use crate::redb_log::approx_entry_bytes;
use crate::rpc::body::TempFile;
use crate::types::{self, Applied, LogId, SnapshotMeta, StoredMembership, TypeConfig};

/// A snapshot with its metadata, as openraft passes it on.
pub type Snapshot = types::SnapshotOf<SnapshotFile>;

/// A snapshot on disk.
#[derive(Debug, Clone)]
pub struct SnapshotFile {
    /// Its path.
    pub path: PathBuf,
    /// Keeps the file of a received snapshot until the last copy of this value is dropped. An
    /// installation may still be queued when the leader has given up, and openraft would stop this
    /// node if the file were missing.
    _temp_file: Option<Arc<TempFile>>,
}

impl SnapshotFile {
    /// A snapshot in the node's own directory, which stays when this value is dropped.
    fn permanent(path: PathBuf) -> Self {
        Self {
            path,
            _temp_file: None,
        }
    }
}

impl From<TempFile> for SnapshotFile {
    fn from(file: TempFile) -> Self {
        Self {
            path: file.0.clone(),
            _temp_file: Some(Arc::new(file)),
        }
    }
}

/// The state machine that openraft drives.
pub struct StateMachine {
    state: Arc<State>,
    snapshots: Arc<SnapshotControl>,
    last_applied: Option<LogId>,
    membership: StoredMembership,
    full_disk: FullDiskFlag,
    contact_file: Option<Arc<ContactFile>>,
    open_attempts: Arc<OpenAttempts>,
}

impl StateMachine {
    /// Creates the state machine for `state`, and loads the newest snapshot in `dir` if there is
    /// one.
    ///
    /// # Errors
    /// If the snapshot is damaged or the disk fails; the message names the file.
    pub fn open(state: Arc<State>, dir: &Path) -> io::Result<Self> {
        files::create_directories(dir)?;
        remove_partial_files(dir)?;
        let mut machine = Self {
            state,
            snapshots: SnapshotControl::new(dir),
            last_applied: None,
            membership: StoredMembership::default(),
            full_disk: FullDiskFlag::default(),
            contact_file: None,
            open_attempts: Arc::new(OpenAttempts::new()),
        };
        if let Some(path) = newest_snapshot(dir)? {
            let head = machine.state.load(&path)?;
            Stable((machine.last_applied, machine.membership)) = codec::decode(&head.label)?;
            remove_older_snapshots(&path);
        }
        if fault_injection::is_injected(Fault::ForgetApplied) {
            machine.last_applied = None;
        }
        Ok(machine)
    }

    /// Makes it set this flag when it fails on a full disk.
    pub fn report_full_disk_to(&mut self, flag: FullDiskFlag) {
        self.full_disk = flag;
    }

    /// Makes it announce entries to this file before it applies them.
    pub fn announce_entries_to(&mut self, file: Arc<ContactFile>) {
        self.contact_file = Some(file);
    }

    /// The attempts whose callers it answers when it applies their receipts.
    pub fn open_attempts(&self) -> Arc<OpenAttempts> {
        self.open_attempts.clone()
    }

    /// The state that it changes.
    pub fn state(&self) -> Arc<State> {
        self.state.clone()
    }

    /// The last log entry in the snapshot that was loaded.
    pub fn last_applied(&self) -> Option<LogId> {
        self.last_applied
    }

    /// The membership in the snapshot that was loaded.
    pub fn membership(&self) -> &StoredMembership {
        &self.membership
    }

    /// Treats all committed entries as applied. This is a deliberate fault for tests.
    pub fn skip_replay(&mut self, committed: Option<LogId>) {
        self.last_applied = self.last_applied.max(committed);
    }

    /// What this state machine reports about snapshots.
    pub fn snapshots(&self) -> Arc<SnapshotControl> {
        self.snapshots.clone()
    }

    async fn apply_records(
        &self,
        batch: Vec<(u64, Arc<Record>)>,
    ) -> io::Result<Vec<Vec<Option<UserOutcome>>>> {
        let changes_users = batch
            .iter()
            .any(|(_, record)| record.changes.iter().any(|c| c.user_change.is_some()));
        let work: usize = batch.iter().map(|(_, record)| apply_work(record)).sum();
        let state = self.state.clone();
        let apply = move || {
            let records: Vec<(u64, &Record)> = batch
                .iter()
                .map(|(index, record)| (*index, &**record))
                .collect();
            state.apply(&records)
        };
        if changes_users || work > BRIEF_APPLY_WORK_MAX {
            tokio::task::spawn_blocking(apply)
                .await
                .map_err(io::Error::other)?
        } else {
            apply()
        }
    }
}

/// Most work of records that are applied on a thread that also serves requests: 2 or 3 ms.
const BRIEF_APPLY_WORK_MAX: usize = 1_500;

/// The work of applying a record, in units of a microsecond or two: a key that is written, a splice,
/// or a KiB that is copied.
fn apply_work(record: &Record) -> usize {
    let effects = record.changes.iter().flat_map(|change| &change.effects);
    let work = effects.map(|effect| match effect {
        // it may read all entries
        Effect::Put(key, _) | Effect::Remove(key) if key.is_cache_rules() => {
            BRIEF_APPLY_WORK_MAX + 1
        }
        Effect::Put(_, entry) => 1 + (entry.len() >> 10),
        Effect::Edit(_, edit) => 1 + edit.splices.len() + (edit.approx_bytes() >> 10),
        Effect::Remove(_) | Effect::Notify(_) => 1,
    });
    work.sum()
}

/// Most log entries that are applied in one batch.
const APPLY_BATCH_MAX: usize = 256;

impl RaftStateMachine<TypeConfig> for StateMachine {
    type SnapshotData = SnapshotFile;
    type SnapshotBuilder = SnapshotBuilder;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        Ok((self.last_applied, self.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<TypeConfig>, io::Error>> + Unpin + OptionalSend,
    {
        let mut chunks = entries.ready_chunks(APPLY_BATCH_MAX);
        while let Some(chunk) = chunks.next().await {
            if fault_injection::is_injected(Fault::EarlyLeadership)
                && chunk
                    .iter()
                    .flatten()
                    .all(|(_, responder)| responder.is_none())
            {
                // slows followers down, so that a new leader has entries that it has not applied
                tokio::time::sleep(std::time::Duration::from_millis(150)).await;
            }
            let mut records = Vec::with_capacity(chunk.len());
            let mut waiting = Vec::with_capacity(chunk.len());
            for entry in chunk {
                let (entry, responder) = entry?;
                self.last_applied = Some(entry.log_id);
                self.snapshots
                    .bytes_since_snapshot
                    .fetch_add(approx_entry_bytes(&entry) as u64, Ordering::Relaxed);
                let receipts = match entry.payload {
                    EntryPayload::Blank => None,
                    EntryPayload::Normal(proposal) => {
                        records.push((entry.log_id.index, proposal.record));
                        Some(proposal.receipts)
                    }
                    EntryPayload::Membership(membership) => {
                        self.membership = StoredMembership::new(Some(entry.log_id), membership);
                        None
                    }
                };
                waiting.push((entry.log_id.index, receipts, responder));
            }
            if let Some(file) = &self.contact_file {
                file.prepare_apply(self.last_applied).await?;
            }
            let applied = self.apply_records(records).await;
            let mut answers = applied
                .inspect_err(|e| self.full_disk.record(e))?
                .into_iter();
            let last = self.last_applied.map_or(0, |id| id.index);
            let generation = self.state.generation();
            generation.entries.advance_recent_writes(last);
            for (index, receipts, responder) in waiting {
                let mut applied = Applied {
                    index,
                    user_outcomes: Vec::new(),
                };
                if let Some(receipts) = receipts {
                    applied.user_outcomes = answers.next().unwrap_or_default();
                    self.open_attempts.answer_receipts(&receipts, &applied);
                }
                if let Some(responder) = responder {
                    responder.send(applied);
                }
            }
        }
        Ok(())
    }

    /// Captures the state between two entries. A snapshot that is installed later does not affect
    /// the builder.
    async fn get_snapshot_builder(&mut self) -> SnapshotBuilder {
        SnapshotBuilder {
            generation: self.state.generation(),
            large_collections: self.state.current().entries.large_collections().into(),
            snapshots: self.snapshots.clone(),
            stamp: self.state.stamp(),
            meta: SnapshotMeta {
                last_log_id: self.last_applied,
                last_membership: self.membership.clone(),
            },
            bytes_covered: self.snapshots.bytes_since_snapshot.load(Ordering::Relaxed),
        }
    }

    async fn install_snapshot(
        &mut self,
        meta: &SnapshotMeta,
        snapshot: SnapshotFile,
    ) -> Result<(), io::Error> {
        self.open_attempts.note_skipped_entries();
        let state = self.state.clone();
        let kept = path_for_meta(&self.snapshots.dir, meta);
        let install = move || {
            if snapshot.path != kept {
                files::rename_durably(&snapshot.path, &kept)?;
            }
            state.install(&kept)?;
            remove_older_snapshots(&kept);
            Ok::<_, io::Error>(())
        };
        tokio::task::spawn_blocking(install)
            .await
            .map_err(io::Error::other)?
            .inspect_err(|e| self.full_disk.record(e))?;
        self.last_applied = meta.last_log_id;
        self.membership = meta.last_membership.clone();
        self.snapshots
            .bytes_since_snapshot
            .store(0, Ordering::Relaxed);
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        let Some(path) = newest_snapshot(&self.snapshots.dir)? else {
            return Ok(None);
        };
        let Stable((last_log_id, last_membership)) =
            codec::decode(&snapshot::read_head(&path)?.label)?;
        Ok(Some(Snapshot {
            meta: SnapshotMeta {
                last_log_id,
                last_membership,
            },
            snapshot: SnapshotFile::permanent(path),
        }))
    }
}

/// Writes one snapshot while the state machine continues to apply entries.
pub struct SnapshotBuilder {
    generation: Arc<Generation>,
    /// As they were at the index of the snapshot.
    large_collections: Arc<[Entry]>,
    snapshots: Arc<SnapshotControl>,
    stamp: i64,
    meta: SnapshotMeta,
    /// How many of the bytes since the last snapshot this one contains.
    bytes_covered: u64,
}

impl SnapshotBuilder {
    fn index(&self) -> u64 {
        self.meta.last_log_id.map_or(0, |id| id.index)
    }

    async fn write(&self) -> io::Result<()> {
        let head = snapshot::SnapshotHead {
            index: self.index(),
            stamp: self.stamp,
            label: codec::encode(&Stable((
                self.meta.last_log_id,
                self.meta.last_membership.clone(),
            ))),
        };
        let generation = self.generation.clone();
        let large = self.large_collections.clone();
        let target = path_for_meta(&self.snapshots.dir, &self.meta);
        let build = move || {
            snapshot::write_while_applying(&generation, &head, &large, &target)?;
            remove_older_snapshots(&target);
            Ok(())
        };
        tokio::task::spawn_blocking(build)
            .await
            .map_err(io::Error::other)?
    }
}

impl RaftSnapshotBuilder<TypeConfig> for SnapshotBuilder {
    type SnapshotData = SnapshotFile;

    /// Never returns an error, because openraft would stop the node. After a failure it returns
    /// empty metadata: openraft then knows of no new snapshot, and purges nothing.
    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let index = self.index();
        let path = path_for_meta(&self.snapshots.dir, &self.meta);
        if let Err(e) = self.write().await {
            tracing::error!(error = %e, index, "cannot write a snapshot, the log grows; hint: check free disk space");
            self.snapshots
                .last_attempt
                .send_replace(SnapshotAttempt::ended(index, Some(&e)));
            return Ok(Snapshot {
                meta: SnapshotMeta::default(),
                snapshot: SnapshotFile::permanent(path),
            });
        }
        // saturating, because a snapshot that was installed meanwhile has reset the counter
        let remaining = |bytes: u64| Some(bytes.saturating_sub(self.bytes_covered));
        let _ = self.snapshots.bytes_since_snapshot.try_update(
            Ordering::Relaxed,
            Ordering::Relaxed,
            remaining,
        );
        self.snapshots
            .last_attempt
            .send_replace(SnapshotAttempt::ended(index, None));
        tracing::info!(index, "snapshot written");
        Ok(Snapshot {
            meta: self.meta.clone(),
            snapshot: SnapshotFile::permanent(path),
        })
    }
}

fn path_for_meta(dir: &Path, meta: &SnapshotMeta) -> PathBuf {
    snapshot_path(dir, meta.last_log_id.map_or(0, |id| id.index))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use sojourn_store::state::{Change, Key, NEVER};

    use super::*;

    fn put(machine: &mut StateMachine, index: u64, key: &str) {
        let effects = vec![Effect::Put(Key::new(key), Entry::plain(b"", NEVER, 1))];
        let record = Record {
            stamp: 1,
            changes: vec![Change {
                effects,
                user_change: None,
            }],
        };
        machine
            .state
            .apply(&[(index, &record)])
            .expect("apply the record");
        machine.last_applied = Some(LogId::new_term_index(1, index));
    }

    fn open(dir: &Path) -> StateMachine {
        let state = Arc::new(State::open(dir).expect("open the state"));
        StateMachine::open(state, &dir.join("snapshots")).expect("open the state machine")
    }

    fn temp_dirs() -> [tempfile::TempDir; 2] {
        [(); 2].map(|()| tempfile::tempdir().expect("create a directory"))
    }

    fn files_in(dir: &Path) -> Vec<PathBuf> {
        fs::read_dir(dir)
            .expect("list the directory")
            .map(|entry| entry.expect("read an entry").path())
            .collect()
    }

    #[tokio::test]
    async fn restart_removes_files_of_interrupted_snapshots() {
        let dir = tempfile::tempdir().expect("create a directory");
        let mut machine = open(dir.path());
        put(&mut machine, 9, "new");
        machine
            .get_snapshot_builder()
            .await
            .build_snapshot()
            .await
            .expect("write a snapshot");
        drop(machine);
        let snapshots = dir.path().join("snapshots");
        let newest = snapshot_path(&snapshots, 9);
        fs::copy(&newest, snapshot_path(&snapshots, 3)).expect("create an older snapshot");
        for name in [
            "00000000000000000012.partial",
            "00000000000000000012.users",
            "00000000000000000012.users-wal",
        ] {
            fs::write(snapshots.join(name), "half").expect("create an unfinished file");
        }
        let machine = open(dir.path());
        assert_eq!(machine.last_applied().map(|id| id.index), Some(9));
        assert_eq!(files_in(&snapshots), [newest]);
    }

    #[tokio::test]
    async fn installed_snapshot_survives_writing_an_older_one() {
        let dirs = temp_dirs();
        let mut machine = open(dirs[0].path());
        let mut ahead = open(dirs[1].path());
        put(&mut machine, 3, "old");
        put(&mut ahead, 9, "new");
        let newer = ahead
            .get_snapshot_builder()
            .await
            .build_snapshot()
            .await
            .expect("write the newer snapshot");

        let mut builder = machine.get_snapshot_builder().await;
        machine
            .install_snapshot(&newer.meta, newer.snapshot)
            .await
            .expect("install the newer snapshot");
        let older = builder
            .build_snapshot()
            .await
            .expect("write the older snapshot");

        let current = machine
            .get_current_snapshot()
            .await
            .expect("read the snapshots")
            .expect("find a snapshot");
        assert_eq!(
            current.meta.last_log_id.map(|id| id.index),
            Some(9),
            "the newer one stays"
        );
        let fresh = State::open(&dirs[1].path().join("snapshots")).expect("open a state");
        fresh
            .install(&older.snapshot.path)
            .expect("install the older snapshot");
        assert!(
            fresh.live_entry(&Key::new("old"), 1).is_some()
                && fresh.live_entry(&Key::new("new"), 1).is_none()
        );
    }

    #[tokio::test]
    async fn installed_snapshot_survives_sender_timeout() {
        let dirs = temp_dirs();
        let mut machine = open(dirs[0].path());
        let mut ahead = open(dirs[1].path());
        put(&mut ahead, 9, "new");
        let sent = ahead
            .get_snapshot_builder()
            .await
            .build_snapshot()
            .await
            .expect("write a snapshot");
        let receive = |name: &str| {
            let path = dirs[0].path().join("snapshots").join(name);
            fs::copy(&sent.snapshot.path, &path).expect("copy the snapshot");
            SnapshotFile::from(TempFile(path))
        };
        let accepted = receive("incoming-1.partial");
        let rejected = receive("incoming-2.partial");
        let queued = accepted.clone();
        drop((accepted, rejected));
        machine
            .install_snapshot(&sent.meta, queued)
            .await
            .expect("install the snapshot");
        assert!(machine.state.live_entry(&Key::new("new"), 1).is_some());
        let installed = path_for_meta(&machine.snapshots.dir, &sent.meta);
        assert_eq!(files_in(&dirs[0].path().join("snapshots")), [installed]);
    }
}
