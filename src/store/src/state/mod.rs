//! State: the data that every node holds, built by applying the replicated log.
//!
//! Entries (sessions and all other keys, with their deadlines) are in memory; users are in SQLite.
//! Only committed log records change them. Applying a record reads no clock, draws no random number
//! and uses no network, so two nodes that apply the same records have the same state.
//!
//! # Writing
//!
//! 1. The leader turns an `Op` into a [`Change`] (module `decide`), and the log carries it in a
//!    [`Record`] (`record`).
//! 2. [`State::apply`] gives the user changes of a batch to [`sqlite`], in one transaction.
//! 3. It puts and removes entries (`entry`, `key`) in the moka [`cache`], and edits large collections.
//! 4. It passes notifications to the subscribers (`notification`).
//!
//! A change of very many keys is committed in one record, and takes effect in several (`deferred`).
//!
//! # Reading
//!
//! A reader takes the current [`Generation`] and looks up entries and users there. It compares each
//! deadline with cluster time itself. `sqlite` keeps recently used rows in memory, so that checking
//! a session or a token needs no database.
//!
//! # Decisions
//!
//! - **Effects are unconditional.** A record says "put this entry" or "remove this key", never
//!   "if". Nodes forget expired entries at different times, so a condition could have different
//!   answers on them. Only changes to users are checked when they are applied: SQLite gives the
//!   same answer on every node.
//! - **moka's expiry only frees memory.** It runs at least a minute late, by each node's own clock.
//!   It has no capacity limit, because that would sign people out. Near `memory_max`, the leader
//!   evicts the keys that a `cache_rule` names, and otherwise refuses writes.
//! - **SQLite does not fsync each write.** The log is its journal: the applied index is written in
//!   the same transaction, and the log is purged only after a checkpoint. A damaged database is
//!   rebuilt from the snapshot and the log.
//! - **Snapshots are fuzzy.** `snapshot` reads entries while writes go on, and the log is replayed
//!   from the index at which it began. That is correct because effects are unconditional. Edits of
//!   large collections cannot be repeated, so these are captured at that index.
//! - **New fields are only ever appended.** A frame (`codec`) of an older version lacks the newest
//!   fields, which then read as zeros. Rows in SQLite contain frames, too, and all other columns
//!   are derived from them (`sqlite::frame_rows`): a program rebuilds the tables that another version
//!   wrote. So a start after an upgrade can take seconds longer. `migrate` reads what does not
//!   follow this rule. The log says which format the cluster writes (`format`).
//! - **Entries and users are behind one pointer.** A snapshot is installed into a new cache and a
//!   new database file, which replace the old ones together. This needs memory for both until the
//!   last reader of the old generation is done.

pub mod app;
pub mod app_keys;
mod authentication;
pub mod cache;
mod cache_rule;
pub mod codec;
pub mod deferred;
mod dropped_sign_ins;
pub mod entry;
mod factor;
pub mod files;
pub mod finished_imports;
pub mod format;
pub mod key;
mod notification;
mod profile;
mod provider_account;
pub mod record;
pub mod session_meta;
mod session_reading;
pub mod session_rules;
mod session_tag;
mod sharded;
pub mod snapshot;
pub mod sqlite;
#[cfg(test)]
pub(crate) mod tests;
pub mod token;
pub mod user;
pub(crate) mod varint;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicI64, AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::ArcSwap;
use parking_lot::RwLock;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::fault_injection::{self, Fault};
use tokio::sync::Notify;
use tokio::time::timeout;

pub use app::{AppRecord, OauthClient};
pub use app_keys::{AppKeys, KeyPrefixes};
pub use authentication::{AuthMethods, Authentication};
pub use cache::Entries;
pub use cache::app_caches::{AppCache, WritePosition};
pub use cache::collection_edit::{CollectionEdit, EditBase};
pub use cache::database_index::{KeyTable, scan_position};
pub use cache::epochs::read_epoch;
pub use cache::large_collection::{LargeCollection, Order, Splice};
pub use cache::rope::Rope;
pub use cache::session_tally::EndlessSessions;
pub use cache::sessions::{SessionOwner, StoredSessions};
pub use cache::user_sessions::SessionPosition;
pub use cache_rule::CacheRule;
pub use deferred::DeferredChanges;
pub use dropped_sign_ins::DroppedSignIns;
pub use entry::{Entry, EntryKind, LATE_SAVE_MS, NEVER, Provenance, WAITER_GRACE_MS};
pub use factor::{Factor, FactorKind};
pub use format::ClusterFormat;
pub use key::{Database, Key};
pub use notification::{Notification, SessionEvent};
pub use profile::Profile;
pub use provider_account::ProviderAccount;
pub use record::{Change, Effect, LinkUse, NewUser, Record, UserChange, UserOutcome};
pub use session_meta::{AuthMethod, SessionMeta, SessionMetaRef, SignedIn, UserId};
pub use session_reading::SessionReading;
pub use session_rules::{AppSessionRules, SessionRules};
pub use session_tag::SessionTag;
pub use snapshot::Generation;
pub use sqlite::Users;
pub use sqlite::history::{ChangeKind, History, RecordedChange};
pub use sqlite::user_summaries::UserSummary;
pub use token::{GuestLink, PersonalAccessToken, Scopes, TokenKind};
pub use user::{
    AccountStatus, Attributes, Expiry, LanguageEdit, Role, User, UserEdit, UserExtension, UserRow,
};

use crate::migrate::password_changes;
use files::users_path;

/// How long a read waits for the last part of a deferred change.
const DEFERRED_TIMEOUT: Duration = Duration::from_secs(10);

pub struct State {
    dir: PathBuf,
    current: ArcSwap<Generation>,
    stamp: AtomicI64,
    applied: AtomicU64,
    receivers: ArcSwap<Vec<Arc<dyn NotificationReceiver>>>,
    /// Held for writing while a record is applied.
    apply_lock: RwLock<()>,
    /// Wakes the tasks that wait for the end of a record.
    apply_unlocked: Notify,
}

/// Tells whether a scan of this node's state must be repeated. Read it before the scan.
///
/// It does not change when an entry expires.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateVersion {
    generation: u64,
    users_applied: u64,
    writes: u64,
}

/// Receives the notifications of applied records.
pub trait NotificationReceiver: Send + Sync + 'static {
    /// Called for each notification of the record at `index`, in log order. `stamp` is the time of
    /// the decision. Must not block.
    fn receive(&self, index: u64, stamp: Millis, notification: &Notification);

    /// Called when the effects of a record are in `entries`, in log order. Must not block.
    fn record_applied(&self, _record: &Record, _entries: &Entries) {}

    /// Called when the receiver has got all notifications of the records up to `index`. Must not block.
    fn received_up_to(&self, _index: u64) {}

    /// Called after a snapshot was loaded: notifications of records up to `index` were not
    /// delivered.
    fn missed_up_to(&self, _index: u64) {}
}

impl State {
    /// Opens the state in `dir`: users from their database, and no entries yet. These come from the
    /// snapshot and the log.
    ///
    /// # Errors
    /// When a file is damaged or cannot be read, or contains data of a newer version
    /// (`Unsupported`). The error names it.
    pub fn open(dir: &Path) -> io::Result<Self> {
        let number = files::current_generation(dir)?;
        files::remove_other_generations(dir, number)?;
        let generation = Generation {
            entries: Entries::new(),
            users: open_users(&users_path(dir, number))?,
            number,
        };
        files::sync_directory(dir)?;
        Ok(Self {
            dir: dir.to_owned(),
            current: ArcSwap::from_pointee(generation),
            stamp: AtomicI64::new(0),
            applied: AtomicU64::new(0),
            receivers: ArcSwap::default(),
            apply_lock: RwLock::default(),
            apply_unlocked: Notify::new(),
        })
    }

    /// Sends all further notifications to `receiver`, too.
    pub fn subscribe(&self, receiver: Arc<dyn NotificationReceiver>) {
        self.receivers.rcu(|receivers| {
            receivers
                .iter()
                .chain([&receiver])
                .cloned()
                .collect::<Vec<_>>()
        });
    }

    /// The live entries and users, not a frozen copy: records are applied to them while you hold
    /// this. Keep it only while you prepare one answer: it holds the memory of all entries.
    pub fn generation(&self) -> Arc<Generation> {
        self.current.load_full()
    }

    /// The generation, for a short read that does not wait for anything.
    pub fn current(&self) -> impl std::ops::Deref<Target = Arc<Generation>> + '_ {
        self.current.load()
    }

    /// Blocks the applying of records. For callers that read several entries that belong together.
    ///
    /// It blocks the thread while a record is applied. Async tasks use [`read_keys`](Self::read_keys).
    pub fn read_guard(&self) -> impl Drop + '_ {
        self.apply_lock.read()
    }

    /// Calls `read` while these keys have all of a change or nothing of it. It must not take long.
    ///
    /// # Errors
    /// `Unavailable` if no leader completes a deferred change of these keys.
    pub async fn read_keys<T>(&self, keys: &AppKeys, read: impl FnOnce() -> T) -> Result<T> {
        let is_whole = || !self.has_deferred_change(keys);
        let found = timeout(DEFERRED_TIMEOUT, self.read_between_records(is_whole, read)).await;
        found.map_err(|_| Error::Unavailable("bulk work of this app is still being applied".into()))
    }

    /// Whether a change of these keys is committed, and has not taken effect completely.
    pub fn has_deferred_change(&self, keys: &AppKeys) -> bool {
        DeferredChanges::find(&self.current.load().entries).overlaps(keys)
    }

    /// Calls `read` at a moment when no record is applied and `is_ready` holds.
    async fn read_between_records<T>(
        &self,
        is_ready: impl Fn() -> bool,
        read: impl FnOnce() -> T,
    ) -> T {
        loop {
            // created first, so that it cannot miss the end of a record
            let unlocked = self.apply_unlocked.notified();
            if let Some(_guard) = self.apply_lock.try_read()
                && is_ready()
            {
                return read();
            }
            unlocked.await;
        }
    }

    /// Waits until no record is applied. Returns a log index that covers all writes so far.
    ///
    /// A snapshot that was written before the call may have a part of that record.
    pub async fn last_written_index(&self) -> u64 {
        let read_index = || self.current.load().entries.recent_writes().index();
        self.read_between_records(|| true, read_index).await
    }

    /// The entry of a key, if it is live at `now`.
    pub fn live_entry(&self, key: &Key, now: Millis) -> Option<Entry> {
        self.current
            .load()
            .entries
            .get(key)
            .filter(|entry| entry.is_live(now))
    }

    pub fn epoch(&self, user: &str, now: Millis) -> u64 {
        read_epoch(self.live_entry(&Key::epoch(user), now))
    }

    /// The format that the cluster writes.
    pub fn format(&self) -> ClusterFormat {
        self.current.load().entries.format()
    }

    /// Changes whenever an app is added, changed or removed. Callers that cache apps compare it.
    pub fn apps_version(&self) -> u64 {
        let generation = self.current.load();
        generation.number << 40 | generation.entries.apps_version()
    }

    /// Changes with each write to an entry or to the users' database.
    ///
    /// Unlike [`applied`](Self::applied), it ignores the timestamps that an idle leader writes.
    pub fn version(&self) -> StateVersion {
        let generation = self.current.load();
        StateVersion {
            generation: generation.number,
            users_applied: generation.users.applied(),
            writes: generation.entries.writes.load(Ordering::Acquire),
        }
    }

    /// Like [`version`](Self::version), but ignores writes to sessions and to the keys of apps.
    pub fn internal_version(&self) -> StateVersion {
        let generation = self.current.load();
        StateVersion {
            generation: generation.number,
            users_applied: generation.users.applied(),
            writes: generation.entries.internal_writes.load(Ordering::Acquire),
        }
    }

    /// Cluster time of the last applied record; 0 before the first.
    pub fn stamp(&self) -> Millis {
        self.stamp.load(Ordering::Acquire)
    }

    /// Log index of the last applied record, or of the snapshot that contains it; 0 before the
    /// first.
    pub fn applied(&self) -> u64 {
        self.applied.load(Ordering::Acquire)
    }

    /// Applies committed records in log order. Returns, for each record, SQLite's answer to each of
    /// its changes.
    ///
    /// # Errors
    /// When the disk or the database fails. The node must stop then.
    pub fn apply(&self, records: &[(u64, &Record)]) -> io::Result<Vec<Vec<Option<UserOutcome>>>> {
        let generation = self.current.load_full();
        let mut user_changes: Vec<(u64, Millis, &UserChange)> = Vec::new();
        for (index, record) in records {
            let changes = record.changes.iter();
            let of_record = changes.filter_map(|change| change.user_change.as_ref());
            user_changes.extend(of_record.map(|change| (*index, record.stamp, change)));
        }
        let old_entries_end = if user_changes.is_empty() {
            0
        } else {
            password_changes::find_end(&generation.entries, records)
        };
        let mut outcomes = generation
            .users
            .apply(&user_changes, old_entries_end)?
            .into_iter();
        for (index, record) in records {
            self.stamp.fetch_max(record.stamp, Ordering::AcqRel);
            generation.entries.advance_log_time(record.stamp);
            // a record that only carries the time may have overtaken a decision
            if !record.changes.is_empty() {
                generation.entries.advance_settled_time(record.stamp);
            }
            let effects = || record.changes.iter().flat_map(|change| &change.effects);
            let write_guard = self.apply_lock.write();
            effects().for_each(|effect| generation.entries.apply(effect, *index));
            let databases = &generation.entries.databases;
            for change in &record.changes {
                databases.note_change(&change.effects, *index);
            }
            generation.entries.advance_recent_writes(*index);
            drop(write_guard);
            self.apply_unlocked.notify_waiters();
            generation.entries.remove_expired_collections(record.stamp);
            let receivers = self.receivers.load();
            for receiver in receivers.iter() {
                receiver.record_applied(record, &generation.entries);
            }
            for effect in effects() {
                if let Effect::Notify(notification) = effect {
                    for receiver in receivers.iter() {
                        receiver.receive(*index, record.stamp, notification);
                    }
                }
            }
        }
        if let Some((index, _)) = records.last() {
            for receiver in self.receivers.load().iter() {
                receiver.received_up_to(*index);
            }
        }
        // last: a receiver that reads this index has got all notifications up to it
        self.applied.fetch_max(
            records.last().map_or(0, |(index, _)| *index),
            Ordering::AcqRel,
        );
        let mut outcome_of =
            |change: &Change| change.user_change.as_ref().and_then(|_| outcomes.next());
        let outcomes_of =
            |(_, record): &(u64, &Record)| record.changes.iter().map(&mut outcome_of).collect();
        Ok(records.iter().map(outcomes_of).collect())
    }

    /// Loads the entries of a newly opened state from a snapshot file. If the users' database is
    /// missing or older than the snapshot, it is replaced, too.
    pub fn load(&self, path: &Path) -> io::Result<snapshot::SnapshotHead> {
        let head = snapshot::read_head(path)?;
        let behind = self.current.load().users.applied() < head.index;
        if behind {
            // it was lost, or an install was interrupted
            let snapshot = path.display();
            tracing::warn!(%snapshot, "the users' database is missing or outdated; rebuilding it from the snapshot");
            return self.install(path);
        }
        // before the entries: their expiry in the cache is counted from this time
        self.advance_to(&head);
        let generation = self.current.load_full();
        snapshot::read(path, &generation.entries, None)?;
        Ok(head)
    }

    /// Replaces the whole state with a snapshot. It is loaded into a new cache and a new, durable
    /// database, which then replace the old ones.
    ///
    /// # Errors
    /// When the file is damaged or the disk fails. The old state stays in use then.
    pub fn install(&self, path: &Path) -> io::Result<snapshot::SnapshotHead> {
        let old = self.current.load_full();
        if fault_injection::is_injected(Fault::MergeSnapshot) {
            let head = snapshot::read(path, &old.entries, None)?;
            self.advance_to(&head);
            return Ok(head);
        }
        let number = old.number + 1;
        let target = users_path(&self.dir, number);
        files::remove_users_database(&target)?;
        let entries = Entries::new();
        entries.advance_log_time(snapshot::read_head(path)?.stamp);
        let head = snapshot::read(path, &entries, Some(&target))?;
        let users = Users::open(&target)?;
        users.checkpoint()?;
        files::set_current_generation(&self.dir, number)?;
        self.current.store(Arc::new(Generation {
            entries,
            users,
            number,
        }));
        self.advance_to(&head);
        files::remove_users_database(&users_path(&self.dir, old.number))?;
        Ok(head)
    }

    /// Removes the entries whose deadlines are not after the last stamp, and returns how many. Must
    /// not run while records are applied.
    pub fn remove_expired(&self) -> u64 {
        self.current.load().entries.remove_expired(self.stamp())
    }

    /// Sets whether idle sessions stay in memory for their whole lifetime. A node that is cut off
    /// cannot renew them. Blocks.
    pub fn keep_idle_sessions(&self, keeps: bool) {
        self.generation()
            .entries
            .keep_idle_sessions(keeps, &self.apply_lock);
    }

    fn advance_to(&self, head: &snapshot::SnapshotHead) {
        self.stamp.fetch_max(head.stamp, Ordering::AcqRel);
        self.current.load().entries.advance_log_time(head.stamp);
        self.applied.fetch_max(head.index, Ordering::AcqRel);
        self.apply_unlocked.notify_waiters();
        for receiver in self.receivers.load().iter() {
            receiver.missed_up_to(head.index);
        }
    }
}

/// Opens the users' database. A damaged one is replaced by an empty one, because the snapshot and
/// the log contain all users.
fn open_users(path: &Path) -> io::Result<Users> {
    match Users::open(path) {
        Err(e) if e.kind() == io::ErrorKind::InvalidData => {
            tracing::warn!(error = %e, "the users' database is damaged; rebuilding it from the snapshot and the log");
            files::remove_users_database(path)?;
            Users::open(path)
        }
        opened => opened,
    }
}
