//! Backup: writes snapshots on request, creates backups from them, and purges the log after each
//! snapshot.
//!
//! A snapshot that cannot be written, for example because the disk is full, does not stop the node:
//! the log is complete and only grows until a later attempt succeeds. openraft would stop on an
//! error, so it does not learn of the failure; callers that wait for the snapshot do, through
//! [`SnapshotAttempt`].

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Weak};
use std::time::Duration;

use openraft::EntryPayload;
use openraft::async_runtime::WatchReceiver as _;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection;
use sojourn_store::state::{Change, Effect, Entry, Key, Record, files, snapshot};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};

use super::paths;
use crate::redb_log::LogStore;
use crate::{RaftLog, run_blocking};

/// How long a caller waits for a snapshot.
const SNAPSHOT_TIMEOUT: Duration = Duration::from_secs(120);
/// How often a snapshot is requested again. openraft ignores requests while it writes one.
const RETRY_INTERVAL: Duration = Duration::from_millis(250);
/// How long a node waits after a failed snapshot before it tries again by itself.
const FAILURE_BACKOFF: Duration = Duration::from_secs(60);
/// The log entries to keep before a snapshot, by number and by size. A follower that lags by less
/// receives entries, any other a snapshot. The number alone does not bound the disk space: a
/// command of 60 bytes may write an entry of 8 MiB.
const KEPT_LOG_ENTRIES: u64 = if fault_injection::FREQUENT_SNAPSHOTS {
    20
} else {
    1_000
};
pub(crate) const KEPT_LOG_BYTES: usize = 64 << 20;
/// The log gets this part of a small disk before a snapshot, and keeps as much after it. Its file can be
/// several times as large as its entries, and two snapshots must fit beside it.
const LOG_DISK_DIVISOR: u64 = 32;
/// How long openraft may take to register a new snapshot.
const SNAPSHOT_NOTED_TIMEOUT: Duration = Duration::from_secs(10);

/// The result of an attempt to write a snapshot.
#[derive(Debug, Clone)]
pub struct SnapshotAttempt {
    /// The last log index that the snapshot was to contain.
    index: u64,
    /// Why it failed, if it did.
    failure: Option<Arc<str>>,
    ended_at: Instant,
}

impl SnapshotAttempt {
    /// Creates the result of an attempt that ended just now.
    pub fn ended(index: u64, failure: Option<&std::io::Error>) -> Self {
        Self {
            index,
            failure: failure.map(|e| e.to_string().into()),
            ended_at: Instant::now(),
        }
    }

    /// Whether it failed so recently that another attempt would probably fail as well.
    pub fn has_failed_recently(&self) -> bool {
        self.failure.is_some() && self.ended_at.elapsed() < FAILURE_BACKOFF
    }
}

/// What the state machine reports about snapshots, and where they are.
pub struct SnapshotControl {
    /// The directory of the snapshots.
    pub dir: PathBuf,
    /// Approximately how many bytes of log entries were applied since the last snapshot: a restart
    /// has to replay them. What a restart replays counts as well, so that frequent restarts do not
    /// postpone the next snapshot forever.
    pub bytes_since_snapshot: AtomicU64,
    /// How many bytes of log entries suit the size of the disk.
    pub log_bytes_max: u64,
    /// The result of the last attempt to write a snapshot.
    pub last_attempt: watch::Sender<SnapshotAttempt>,
}

impl SnapshotControl {
    /// For a node that has just started, with its snapshots in `dir`.
    pub fn new(dir: &Path) -> Arc<Self> {
        let disk = rustix::fs::statvfs(files::parent_of(dir)).ok();
        let disk_bytes = disk.map(|disk| disk.f_blocks.saturating_mul(disk.f_frsize));
        // some file systems have no size
        let disk_bytes = disk_bytes.filter(|bytes| *bytes > 0).unwrap_or(u64::MAX);
        Arc::new(Self {
            dir: dir.to_owned(),
            log_bytes_max: disk_bytes / LOG_DISK_DIVISOR,
            bytes_since_snapshot: AtomicU64::new(0),
            last_attempt: watch::Sender::new(SnapshotAttempt::ended(0, None)),
        })
    }
}

impl RaftLog {
    /// Writes everything that this node has applied to `out`: a snapshot, the records after it, and
    /// the data key, which the log contains only encrypted. Writes go on meanwhile.
    ///
    /// The node's `last_start` is stored as an entry that has expired, so a version that does not know it drops it.
    ///
    /// # Errors
    /// `Internal`, if the disk fails.
    pub async fn backup(&self, out: &Path, last_start: Option<&[u8]>) -> Result<()> {
        const TRIES: usize = 3;
        let mut last = Error::Internal("cannot write a snapshot".into());
        for _ in 0..TRIES {
            let path = self.take_snapshot().await?;
            // the snapshot may have a part of the record that is being applied
            let last_written = self.context.state.last_written_index().await;
            let applied = self.applied_index().max(last_written);
            // read after the index: if there is no data key yet, no record up to the index contains
            // one
            let data_key = self.data_key_for_backup();
            let stamp = self.context.state.stamp();
            let last_start = last_start.map(|value| Record {
                stamp,
                changes: vec![Change {
                    effects: vec![Effect::Put(
                        Key::last_start(),
                        Entry::plain(value, stamp, stamp),
                    )],
                    user_change: None,
                }],
            });
            let store = self.store.clone();
            let out = out.to_owned();
            // a concurrent snapshot may remove the file or purge the records; then try again
            let copied = run_blocking(move || {
                let from = snapshot::read_head(&path)?.index + 1;
                let added = last_start.into_iter().chain(data_key);
                let added = added.map(|record| Ok((applied.max(from - 1), record)));
                snapshot::write_backup(
                    &path,
                    read_log_records(&store, from..=applied).chain(added),
                    &out,
                )
            });
            match copied.await {
                Ok(()) => return Ok(()),
                Err(e) => last = e,
            }
        }
        Err(last)
    }

    /// Writes a snapshot of everything that is applied, and returns its path.
    ///
    /// # Errors
    /// `Internal`, if the disk fails or takes too long.
    pub async fn take_snapshot(&self) -> Result<PathBuf> {
        let index = self.applied_index();
        let late = |_| Error::Internal("writing a snapshot took too long".into());
        timeout(SNAPSHOT_TIMEOUT, self.wait_for_snapshot(index))
            .await
            .map_err(late)??;
        let snapshots = self.snapshots.clone();
        run_blocking(move || paths::newest_snapshot(&snapshots.dir))
            .await?
            .ok_or_else(|| Error::Internal("the new snapshot is missing".into()))
    }

    /// Waits until a snapshot contains all entries up to `index`.
    async fn wait_for_snapshot(&self, index: u64) -> Result<()> {
        let mut attempts = self.snapshots.last_attempt.subscribe();
        while self
            .context
            .raft
            .metrics()
            .borrow_watched()
            .snapshot
            .is_none_or(|id| id.index < index)
        {
            self.context
                .raft
                .trigger()
                .snapshot()
                .await
                .map_err(|e| Error::internal("cannot write a snapshot", e))?;
            if !timeout(RETRY_INTERVAL, attempts.changed())
                .await
                .is_ok_and(|seen| seen.is_ok())
            {
                continue;
            }
            let attempt = attempts.borrow_and_update().clone();
            // an attempt for a lower index was started before this request
            match attempt.failure {
                _ if attempt.index < index => {}
                Some(why) => return Err(Error::internal("cannot write a snapshot", why)),
                None => return Ok(()),
            }
        }
        Ok(())
    }

    /// Purges the entries that the snapshot up to this index contains, except for the newest ones.
    async fn purge_log(&self, snapshot: u64) -> Result<()> {
        let store = self.store.clone();
        let bytes = self.snapshots.log_bytes_max.min(KEPT_LOG_BYTES as u64) as usize;
        let kept =
            run_blocking(move || store.first_of_newest(snapshot, KEPT_LOG_ENTRIES, bytes)).await?;
        let failed =
            |e: &dyn std::fmt::Display| Error::internal("cannot purge the log after a snapshot", e);
        // openraft purges only entries that it knows to be in a snapshot
        let noted = self.context.raft.wait(Some(SNAPSHOT_NOTED_TIMEOUT));
        let is_noted = noted
            .metrics(
                |m| m.snapshot.is_some_and(|id| id.index >= snapshot),
                "snapshot",
            )
            .await;
        is_noted.map_err(|e| failed(&e))?;
        if let Some(last) = kept.checked_sub(1) {
            let triggered = self.context.raft.trigger().purge_log(last).await;
            triggered.map_err(|e| failed(&e))?;
        }
        self.store.plan_purge(kept);
        Ok(())
    }
}

/// Purges the log after each new snapshot, until the log is dropped.
pub async fn purge_after_snapshots(
    mut attempts: watch::Receiver<SnapshotAttempt>,
    log: Weak<RaftLog>,
) {
    while attempts.changed().await.is_ok() {
        let attempt = attempts.borrow_and_update().clone();
        let Some(log) = log.upgrade() else { return };
        if attempt.failure.is_none()
            && let Err(error) = log.purge_log(attempt.index).await
        {
            tracing::debug!(%error, "the log is purged after the next snapshot instead");
        }
    }
}

/// The records among these log entries.
fn read_log_records(
    store: &LogStore,
    range: RangeInclusive<u64>,
) -> impl Iterator<Item = std::io::Result<(u64, Record)>> {
    store.iter_entries(range).filter_map(|entry| match entry {
        Ok(entry) => match entry.payload {
            EntryPayload::Normal(proposal) => Some(Ok((
                entry.log_id.index,
                Arc::unwrap_or_clone(proposal.record),
            ))),
            _ => None,
        },
        Err(e) => Some(Err(e)),
    })
}
