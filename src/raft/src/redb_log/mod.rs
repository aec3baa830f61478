//! redb log: the Raft log on disk, in a redb file with a journal beside it.
//!
//! Everything that the node acknowledges as stored is here: votes, entries, and how far the log was
//! purged. One thread writes (`writer`), and combines concurrent requests into one fsync. Appends
//! first go to the `journal`, and from there to redb in batches. `recent_entries` keeps the newest
//! entries in memory, where they can be read as soon as they are appended. After the first failed
//! write the store refuses everything, and the node stops ([`LogStore::watch_failure`]): after a
//! failed fsync the content of the disk is unknown, so nothing is retried.

mod file;
mod journal;
mod read;
mod recent_entries;
mod rows;
mod terms;
mod write_mark;
mod writer;

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, Range, RangeBounds, RangeInclusive};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use openraft::storage::{LogState, RaftLogReader, RaftLogStorage};
use openraft::{LogIdOptionExt as _, OptionalSend};
use parking_lot::{Condvar, Mutex, RwLock};
use redb::{Database, ReadableDatabase};
use sojourn_store::state::files;
use tokio::sync::{mpsc, oneshot, watch};

pub use file::DAMAGE_HINT;
pub use read::EntryIter;
pub use recent_entries::{approx_change_bytes, approx_entry_bytes};
pub use rows::NodeIdentity;

use crate::full_disk::FullDiskFlag;
use crate::types::{AppendCallback, LogEntry, LogId, TypeConfig, Vote};
use read::LogView;
use recent_entries::RecentEntries;
use rows::from_redb_error;
use writer::{LogWriter, WriteCompletion, WriteRequest};

/// Most bytes of one bounded read, which becomes a message to a follower.
const READ_BYTES_MAX: usize = 1 << 20;

/// Counts the writes since the store was opened.
#[derive(Debug, Default)]
pub struct WriteCounters {
    writes: AtomicU64,
    entries: AtomicU64,
    bytes: AtomicU64,
}

impl WriteCounters {
    /// Writes to the journal and transactions of the log file. Each has one fsync.
    pub fn writes(&self) -> u64 {
        self.writes.load(Ordering::Relaxed)
    }

    /// Bytes of the written rows.
    pub fn bytes(&self) -> u64 {
        self.bytes.load(Ordering::Relaxed)
    }

    /// Appended entries that are on disk.
    pub fn entries(&self) -> u64 {
        self.entries.load(Ordering::Relaxed)
    }
}

/// The state that the store's handles and the writer thread share.
pub struct SharedLogState {
    /// The log file; `None` once it is closed.
    database: RwLock<Option<Arc<Database>>>,
    /// The bounds of the log and its newest entries.
    recent: Mutex<RecentEntries>,
    /// Notified when an append is complete, and when the writer has panicked.
    append_written: Condvar,
    /// The first error, once there is one.
    failure: watch::Sender<Option<Arc<str>>>,
    full_disk: FullDiskFlag,
    /// For metrics.
    counters: WriteCounters,
    /// When the write began that is under way.
    writing_since: Mutex<Option<Instant>>,
}

impl SharedLogState {
    /// Returns the first error if the store has failed.
    fn ensure_working(&self) -> io::Result<()> {
        match &*self.failure.borrow() {
            None => Ok(()),
            Some(why) => Err(io::Error::other(why.to_string())),
        }
    }

    fn note_written_append(&self) {
        let mut recent = self.recent.lock();
        recent.unwritten_appends -= 1;
        recent.written_appends += 1;
        self.append_written.notify_all();
        let _freed_after_the_lock = recent.evict();
        drop(recent);
    }

    /// Marks the store as failed. Only the first reason is kept.
    fn fail(&self, why: &str) {
        self.failure.send_if_modified(|failed| {
            let is_first = failed.is_none();
            failed.get_or_insert_with(|| why.into());
            is_first
        });
    }
}

/// Marks the store as failed if the writer thread panics.
struct FailOnPanic(Arc<SharedLogState>);

impl Drop for FailOnPanic {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.0.fail("the log's writer panicked");
            let _recent = self.0.recent.lock();
            self.0.append_written.notify_all();
        }
    }
}

/// The error of calls after the store was closed.
fn closed_error() -> io::Error {
    io::Error::other("the log is closed")
}

/// The path of the log of the node in `data_dir`.
pub fn log_path(data_dir: &Path) -> PathBuf {
    data_dir.join("log.redb")
}

/// The log of this node. Cheap to clone. The file is closed when the last clone is dropped.
#[derive(Clone)]
pub struct LogStore(Arc<LogStoreInner>);

struct LogStoreInner {
    path: PathBuf,
    identity: NodeIdentity,
    shared: Arc<SharedLogState>,
    requests: Option<mpsc::Sender<WriteRequest>>,
    writer_thread: Option<JoinHandle<()>>,
    purge_plan: watch::Sender<PurgePlan>,
}

/// The last entries of the log.
pub struct LogTail {
    /// The term of this node.
    pub term: u64,
    pub last_index: u64,
    pub entries: Vec<Arc<LogEntry>>,
}

/// The first entry to keep after each of the last two snapshots.
#[derive(Default)]
struct PurgePlan {
    previous: u64,
    latest: u64,
}

impl LogStore {
    /// Opens the log at `path`. If there is none, creates it with a new identity, and its
    /// directories. Blocks, because it checks the whole file.
    ///
    /// # Errors
    /// Names the file, the cause and a hint. `ResourceBusy`: another process uses it.
    /// `InvalidData`: it is damaged. Errors of the disk keep their kind.
    pub fn open(path: impl AsRef<Path>) -> io::Result<Self> {
        Self::open_with_identity(path, NodeIdentity::generate())
    }

    /// Opens the log at `path`. If there is none, creates it with the identity `fresh`.
    ///
    /// # Errors
    /// Those of [`LogStore::open`].
    pub fn open_with_identity(path: impl AsRef<Path>, fresh: NodeIdentity) -> io::Result<Self> {
        let path = path.as_ref();
        let mut opened = file::open(path, fresh)?;
        if file::compact(&mut opened.database, path, file::COMPACT_BYTES_MIN)
            .map_err(|e| file::with_hint(path, &e))?
        {
            tracing::info!(file = %path.display(), "compacted the log file");
        }
        Self::start(opened, path)
    }

    fn start(opened: file::OpenedLog, path: &Path) -> io::Result<Self> {
        let mut recent = opened.recent;
        recent.secured_term = recent.vote.map_or(0, |vote| vote.leader_id.term);
        let shared = Arc::new(SharedLogState {
            database: RwLock::new(Some(Arc::new(opened.database))),
            recent: Mutex::new(recent),
            append_written: Condvar::new(),
            failure: watch::Sender::new(None),
            full_disk: FullDiskFlag::default(),
            counters: WriteCounters::default(),
            writing_since: Mutex::default(),
        });
        let (requests, receiver) = mpsc::channel(writer::QUEUE_MAX);
        let writer = LogWriter::new(shared.clone(), receiver, opened.writes, opened.side_files);
        let writer = std::thread::Builder::new()
            .name("log-writer".into())
            .spawn(move || writer.run())?;
        Ok(Self(Arc::new(LogStoreInner {
            path: path.to_owned(),
            identity: opened.identity,
            shared,
            requests: Some(requests),
            purge_plan: watch::Sender::default(),
            writer_thread: Some(writer),
        })))
    }

    /// How long the write that is under way has waited for the disk; zero if there is none.
    pub fn disk_wait(&self) -> Duration {
        let since = *self.0.shared.writing_since.lock();
        since.map(|since| since.elapsed()).unwrap_or_default()
    }

    /// The last purged entry, and the last entry.
    pub fn purged_and_last(&self) -> (Option<LogId>, Option<LogId>) {
        let recent = self.0.shared.recent.lock();
        (recent.purged, recent.last)
    }

    /// The end of the log at this moment. `None` if it has over `count_max` entries after `index`, or they are not
    /// all in memory.
    pub fn tail_after(&self, index: u64, count_max: usize) -> Option<LogTail> {
        let recent = self.0.shared.recent.lock();
        let last_index = recent.last?.index;
        let count = usize::try_from(last_index.checked_sub(index)?).ok();
        let count = count.filter(|count| *count <= count_max)?;
        let entries = recent.lookup(index + 1..last_index + 1, usize::MAX).entries;
        (entries.len() == count).then_some(LogTail {
            term: recent.vote?.leader_id.term,
            last_index,
            entries,
        })
    }

    /// Notes that a new snapshot lets openraft purge the entries before this one.
    pub(crate) fn plan_purge(&self, first_kept: u64) {
        self.0.purge_plan.send_modify(|plan| {
            if first_kept > plan.latest {
                plan.previous = plan.latest;
                plan.latest = first_kept;
            }
        });
    }

    /// Returns once this entry should have been purged after the snapshot before the latest.
    pub(crate) async fn purge_overdue(&self, index: u64) {
        let mut plans = self.0.purge_plan.subscribe();
        // cannot fail, because `self` holds the sender
        _ = plans.wait_for(|plan| index < plan.previous).await;
    }

    /// The last entry that this node knows to be committed.
    pub fn committed(&self) -> Option<LogId> {
        self.0.shared.recent.lock().committed
    }

    /// Notes that an entry of this log is committed. Call it before Raft starts, which then applies it.
    pub fn note_committed(&self, committed: Option<LogId>) {
        self.0.shared.recent.lock().committed = committed;
    }

    /// Blocks until the entries that were appended so far are on disk.
    ///
    /// # Errors
    /// If the store fails first.
    pub fn wait_for_appends(&self) -> io::Result<()> {
        let shared = &self.0.shared;
        let mut recent = shared.recent.lock();
        let target = recent.written_appends + recent.unwritten_appends as u64;
        while recent.written_appends < target {
            shared.ensure_working()?;
            shared.append_written.wait(&mut recent);
        }
        Ok(())
    }

    /// The node's data directory.
    pub fn directory(&self) -> &Path {
        files::parent_of(&self.0.path)
    }

    /// The last vote.
    pub fn vote(&self) -> Option<Vote> {
        self.0.shared.recent.lock().vote
    }

    /// The identity of this node.
    pub fn identity(&self) -> NodeIdentity {
        self.0.identity
    }

    /// Receives the first error of the store. The node must stop then, because nothing can be
    /// written after it.
    pub fn watch_failure(&self) -> watch::Receiver<Option<Arc<str>>> {
        self.0.shared.failure.subscribe()
    }

    /// Marks the store as failed for an external reason. It refuses all later calls.
    pub fn fail(&self, why: &str) {
        self.0.shared.fail(why);
    }

    /// Whether a full disk is the reason for the failure.
    pub fn full_disk(&self) -> &FullDiskFlag {
        &self.0.shared.full_disk
    }

    /// Counts of writes, for metrics.
    pub fn counters(&self) -> &WriteCounters {
        &self.0.shared.counters
    }

    /// Writes what is pending and closes the file. All later calls fail.
    ///
    /// # Errors
    /// If the last write fails.
    pub async fn close(&self) -> io::Result<()> {
        self.write(WriteRequest::Close, |_| Ok(())).await
    }

    /// Iterates over the entries of `range`, for backups. Blocks while it reads.
    ///
    /// If an entry was purged, does not exist or cannot be read, the iterator returns an error and
    /// ends.
    pub fn iter_entries(&self, range: RangeInclusive<u64>) -> EntryIter {
        EntryIter::new(self.clone(), range)
    }

    /// Queues a request as soon as the queue has a free place. `note` updates the recent entries in
    /// the same order.
    async fn enqueue(
        &self,
        request: WriteRequest,
        note: impl FnOnce(&mut RecentEntries) -> io::Result<()>,
    ) -> io::Result<()> {
        self.0.shared.ensure_working()?;
        let requests = self.0.requests.as_ref().ok_or_else(closed_error)?;
        let permit = requests.reserve().await.map_err(|_| closed_error())?;
        let mut recent = self.0.shared.recent.lock();
        note(&mut recent)?;
        permit.send(request);
        Ok(())
    }

    /// Queues a request and waits until it is on disk.
    async fn write(
        &self,
        request: impl FnOnce(WriteCompletion) -> WriteRequest,
        note: impl FnOnce(&mut RecentEntries) -> io::Result<()>,
    ) -> io::Result<()> {
        let (done, answer) = oneshot::channel();
        self.enqueue(request(done), note).await?;
        match answer.await {
            Ok(result) => result,
            Err(_) => Err(self
                .0
                .shared
                .ensure_working()
                .err()
                .unwrap_or_else(closed_error)),
        }
    }

    /// Reads the entries of `range`. With a limit of `bytes`, the result may end early.
    async fn read_entries(&self, range: Range<u64>, bytes: usize) -> io::Result<Vec<LogEntry>> {
        let view = self.view(range, bytes)?;
        if view.is_in_memory() {
            return view.entries();
        }
        tokio::task::spawn_blocking(move || view.entries())
            .await
            .map_err(io::Error::other)?
    }

    /// Takes a view of `range` as it is at this moment.
    fn view(&self, range: Range<u64>, bytes: usize) -> io::Result<LogView> {
        let recent = self.0.shared.recent.lock();
        let found = recent.lookup(range, bytes);
        let mut disk = None;
        if !found.on_disk.is_empty() {
            let database = self
                .0
                .shared
                .database
                .read()
                .clone()
                .ok_or_else(closed_error)?;
            disk = Some((
                database.begin_read().map_err(from_redb_error)?,
                found.on_disk,
            ));
        }
        Ok(LogView {
            path: self.0.path.clone(),
            disk,
            recent: found.entries,
            bytes_max: bytes,
        })
    }
}

impl Drop for LogStoreInner {
    /// Ends the writer thread and waits for it, so that the file is closed on return.
    fn drop(&mut self) {
        self.requests = None;
        if let Some(writer) = self.writer_thread.take() {
            // a panic was already reported through `failure`
            let _ = writer.join();
        }
    }
}

impl RaftLogReader<TypeConfig> for LogStore {
    async fn try_get_log_entries<R>(&mut self, range: R) -> io::Result<Vec<LogEntry>>
    where
        R: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        self.read_entries(to_half_open(&range), usize::MAX).await
    }

    async fn read_vote(&mut self) -> io::Result<Option<Vote>> {
        Ok(self.0.shared.recent.lock().vote)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> io::Result<Vec<LogEntry>> {
        self.read_entries(start..end, READ_BYTES_MAX).await
    }
}

impl RaftLogStorage<TypeConfig> for LogStore {
    type LogReader = Self;

    async fn get_log_state(&mut self) -> io::Result<LogState<TypeConfig>> {
        let recent = self.0.shared.recent.lock();
        Ok(LogState {
            last_purged_log_id: recent.purged,
            last_log_id: recent.last,
        })
    }

    async fn get_log_reader(&mut self) -> Self {
        self.clone()
    }

    /// Does not wait if the disk already has the vote's term and all entries, because openraft does
    /// nothing else meanwhile.
    async fn save_vote(&mut self, vote: &Vote) -> io::Result<()> {
        self.0.shared.ensure_working()?;
        if self.0.shared.recent.lock().note_secured_vote(*vote) {
            return Ok(());
        }
        let note = |recent: &mut RecentEntries| {
            recent.note_vote(*vote);
            Ok(())
        };
        self.write(|done| WriteRequest::Vote(*vote, done), note)
            .await
    }

    /// Only remembers the index. It is written with the next write, or when the store is closed: a
    /// log may know less than what was committed.
    async fn save_committed(&mut self, committed: Option<LogId>) -> io::Result<()> {
        self.0.shared.ensure_working()?;
        self.0.shared.recent.lock().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> io::Result<Option<LogId>> {
        Ok(self.0.shared.recent.lock().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: AppendCallback) -> io::Result<()>
    where
        I: IntoIterator<Item = LogEntry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let entries: Vec<Arc<LogEntry>> = entries.into_iter().map(Arc::new).collect();
        let noted = entries.clone();
        self.enqueue(WriteRequest::Append(entries, callback), move |recent| {
            recent.append(&noted)
        })
        .await
    }

    /// Refuses to remove a committed entry, because the state would keep its effects.
    async fn truncate_after(&mut self, last: Option<LogId>) -> io::Result<()> {
        if last.next_index() < self.committed().next_index() {
            let why =
                format!("the leader lacks entries that this node has applied\nhint: {DAMAGE_HINT}");
            self.fail(&why);
            return Err(io::Error::other(why));
        }
        let note = |recent: &mut RecentEntries| {
            recent.truncate_after(last);
            Ok(())
        };
        self.write(|done| WriteRequest::Truncate(last, done), note)
            .await
    }

    async fn purge(&mut self, upto: LogId) -> io::Result<()> {
        let note = |recent: &mut RecentEntries| {
            recent.purge(upto);
            Ok(())
        };
        self.enqueue(WriteRequest::Purge(upto), note).await
    }
}

fn to_half_open(range: &impl RangeBounds<u64>) -> Range<u64> {
    let start = match range.start_bound() {
        Bound::Included(start) => *start,
        Bound::Excluded(start) => start.saturating_add(1),
        Bound::Unbounded => 0,
    };
    let end = match range.end_bound() {
        Bound::Included(end) => end.saturating_add(1),
        Bound::Excluded(end) => *end,
        Bound::Unbounded => u64::MAX,
    };
    start..end
}

#[cfg(test)]
mod tests;
