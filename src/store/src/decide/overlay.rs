//! Overlay: the entries as the leader sees them while it decides.
//!
//! It shows the applied entries, with the changes of earlier Ops of the same record on top. It also
//! checks the memory limits.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;

use foldhash::quality::RandomState;
use sojourn_base::clock::Millis;
use sojourn_base::limits::{
    APPS_RESERVE_PERCENT, ATTEMPTS_RESERVE_PERCENT, CLIENT_SHARE_PERCENT, LONG_STEP_READS_MAX,
    REDIS_REQUEST_BYTES_MAX, SCRIPT_RESERVE_PERCENT, SIGN_IN_RESERVE_PERCENT,
};

use super::RunMode;
use super::redis::ReceiverCounter;
use super::run_mode::UndeclaredKeys;
use crate::state::cache::memory_usage::MemoryOwner;
use crate::state::{
    AppKeys, Database, Effect, Entries, Entry, Key, LATE_SAVE_MS, NEVER, SessionMeta, SessionOwner,
    SessionPosition, SessionRules, StoredSessions, Users, read_epoch,
};

/// A lookup itself takes a microsecond. One that takes longer than this has done other work.
const LOOKUP_TIME_MAX: Duration = Duration::from_millis(1);

/// Returns how much CPU time the current decision has taken so far.
pub type Stopwatch = Arc<dyn Fn() -> Duration + Send + Sync>;

/// Who needs more memory. Each class has its own limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MemoryClass {
    /// A visitor who is not signed in, or whose account is not approved.
    Stranger,
    Account,
    /// An app, for its own keys.
    App,
    /// An app, for a session that Sojourn created.
    AppInSession,
    /// An app's script that has written already, for the app's own keys.
    WritingScript,
    /// A new attempt counter, for example of wrong passwords.
    Attempt,
    /// A new attempt counter of a browser that signed in to the account before.
    AttemptFromKnownBrowser,
    /// The record that a token or a code was used. Only clients that got one from this cluster can
    /// cause it.
    UsedToken,
}

impl MemoryClass {
    pub fn of(session: &Entry) -> Self {
        if session
            .session_meta_ref()
            .is_some_and(|meta| meta.is_approved())
        {
            Self::Account
        } else {
            Self::Stranger
        }
    }
}

/// The applied entries, and on top of them the changes of earlier Ops of the same record.
pub struct Overlay<'a> {
    pub(super) entries: &'a Entries,
    /// Only revocations of apps' sessions read accounts. Without this, there are none.
    users: Option<&'a Users>,
    pending: HashMap<Key, Option<Entry>, RandomState>,
    /// The keys that earlier commands of this record have removed. `pending` does not tell: it also
    /// has the keys of undone commands.
    removed: HashSet<Key, RandomState>,
    /// The applied entry that was read last. An `Op` usually reads an entry and then changes it.
    last_read: RefCell<Option<Entry>>,
    /// By how many bytes the pending changes will increase the memory in use.
    grown: i64,
    /// By how many bytes they will increase the memory of each owner.
    grown_by_owner: HashMap<MemoryOwner, i64, RandomState>,
    /// By how many the pending changes will increase the number of mails that wait.
    added_mails: isize,
    /// By how many the pending changes will increase the number of grants.
    added_grants: isize,
    /// The cluster's memory limit in bytes, read once.
    memory_max: OnceCell<u64>,
    /// The stored sessions, with their rules as they were first read.
    sessions: OnceCell<StoredSessions<'a>>,
    /// Cluster time of the decision.
    pub(crate) now: Millis,
    /// [`Entries::settled_time`] before any entry was read.
    pub(super) settled_time: Millis,
    /// The earliest deadline that a long step has extended.
    pub(super) first_renewed_deadline: Millis,
    /// The time for `TIME`, in microseconds.
    now_us: i64,
    /// The beginning of 1970 in cluster time, from which dates in Redis commands count.
    pub(crate) unix_epoch: Millis,
    /// Whether the decision may write what the last release cannot read.
    pub(super) is_upgraded: bool,
    /// The session that requests the `Op`, if it is refused without it
    /// ([`Op::IfSessionLive`](super::Op::IfSessionLive)).
    pub(super) requester: Option<Key>,
    /// Limits the time of scripts and transactions, if set.
    stopwatch: Option<Stopwatch>,
    /// Counts the receivers of messages that scripts publish. Without it, there are none.
    pub(super) receiver_counter: Option<Arc<dyn ReceiverCounter>>,
    pub(super) run_mode: RunMode,
    pub(super) undeclared_keys: UndeclaredKeys,
    /// Whether this is a brief attempt (`brief`).
    pub(super) is_brief: bool,
    /// Set if the last `Op` was dropped, and must be decided again in this mode.
    pub(super) next_run_mode: Option<RunMode>,
    /// See [`Self::take_upkeep_time`].
    upkeep_time: Cell<Duration>,
    /// In a long step, each applied entry as it was first read.
    reads: RefCell<HashMap<Key, Option<Entry>, RandomState>>,
}

impl<'a> Overlay<'a> {
    /// Shows the applied entries at cluster time `now`.
    pub fn new(entries: &'a Entries, now: Millis) -> Self {
        Self {
            entries,
            users: None,
            pending: HashMap::default(),
            removed: HashSet::default(),
            last_read: RefCell::default(),
            grown: 0,
            grown_by_owner: HashMap::default(),
            added_mails: 0,
            added_grants: 0,
            memory_max: OnceCell::new(),
            sessions: OnceCell::new(),
            now,
            settled_time: entries.settled_time(),
            first_renewed_deadline: NEVER,
            now_us: now.saturating_mul(1_000),
            unix_epoch: 0,
            is_upgraded: true,
            requester: None,
            stopwatch: None,
            receiver_counter: None,
            run_mode: RunMode::Once,
            undeclared_keys: UndeclaredKeys::Forbidden,
            is_brief: false,
            next_run_mode: None,
            upkeep_time: Cell::default(),
            reads: RefCell::default(),
        }
    }

    pub fn with_users(self, users: &'a Users) -> Self {
        let users = Some(users);
        Self { users, ..self }
    }

    /// Sets where the wall clock's 1970 begins (`ReplicatedLog::unix_epoch`).
    pub fn with_unix_epoch(self, unix_epoch: Millis) -> Self {
        Self { unix_epoch, ..self }
    }

    /// Sets a more exact time for `TIME`. Nodes would otherwise give the same replies within a millisecond.
    pub fn with_now_us(self, now_us: i64) -> Self {
        Self { now_us, ..self }
    }

    /// Adds `bytes` that other records will use: they are decided, but not applied yet.
    pub fn with_in_flight(self, bytes: u64) -> Self {
        Self {
            grown: self.grown.saturating_add_unsigned(bytes),
            ..self
        }
    }

    /// Until the upgrade is complete, it decides as the last release does.
    pub fn with_upgrade(self, is_upgraded: bool) -> Self {
        Self {
            is_upgraded,
            ..self
        }
    }

    pub fn with_stopwatch(self, stopwatch: Stopwatch) -> Self {
        Self {
            stopwatch: Some(stopwatch),
            ..self
        }
    }

    /// The CPU time since the last call that lookups have spent on the upkeep of the cache. moka has
    /// whoever comes next remove expired entries and rebuild its table.
    pub fn take_upkeep_time(&self) -> Duration {
        self.upkeep_time.take()
    }

    pub fn with_receiver_counter(self, receiver_counter: Option<Arc<dyn ReceiverCounter>>) -> Self {
        Self {
            receiver_counter,
            ..self
        }
    }

    /// Sets how the next Ops are decided.
    pub fn set_run_mode(&mut self, run_mode: RunMode) {
        self.run_mode = run_mode;
    }

    /// Sets whether the next scripts may name any key in [`RunMode::Shared`]. No key may be locked then.
    pub fn allow_undeclared_keys(&mut self, is_allowed: bool) {
        self.undeclared_keys = if is_allowed {
            UndeclaredKeys::Allowed
        } else {
            UndeclaredKeys::Forbidden
        };
    }

    /// Whether a script has made use of that since. Its record must then lock all keys.
    pub fn has_used_undeclared_keys(&self) -> bool {
        self.undeclared_keys == UndeclaredKeys::Used
    }

    /// The mode in which the last `Op` must be decided again, if any. It has changed nothing then,
    /// and its outcome is not for its caller.
    pub fn take_next_run_mode(&mut self) -> Option<RunMode> {
        self.next_run_mode.take()
    }

    /// Whether a long step has read more keys than the leader compares afterwards.
    pub(super) fn has_read_too_much(&self) -> bool {
        self.reads.borrow().len() > LONG_STEP_READS_MAX
    }

    /// The entries on which the decision of a long step depends. One that has read too much is
    /// refused, whatever they are.
    pub(super) fn into_reads(self) -> Vec<(Key, Option<Entry>)> {
        if self.has_read_too_much() {
            return Vec::new();
        }
        self.reads.into_inner().into_iter().collect()
    }

    pub(crate) fn stopwatch(&self) -> Option<Stopwatch> {
        self.stopwatch.clone()
    }

    pub(crate) fn unexpired(&self, key: &Key) -> Option<Entry> {
        self.get(key).filter(|entry| self.now < entry.deadline())
    }

    /// Fixes the current entry of a key, and the epoch of its user: this overlay does not see later
    /// changes to them.
    pub(crate) fn pin(&mut self, key: Key) {
        let entry = self.entries.get(&key);
        if let Some(user) = entry
            .as_ref()
            .and_then(Entry::session_meta_ref)
            .and_then(|meta| meta.user())
        {
            let epoch_key = Key::epoch(&user);
            let epoch = self.entries.get(&epoch_key);
            self.pending.insert(epoch_key, epoch);
        }
        self.pending.insert(key, entry);
    }

    /// The entry of an app's key, even if it has expired or is a tombstone.
    pub(crate) fn entry_of_app(&self, db: Database<'_>, raw: &[u8]) -> Option<Entry> {
        if !db.stores_unchanged(raw) {
            return self.get(&Key::in_database(db, raw));
        }
        self.pending
            .get(raw)
            .cloned()
            .unwrap_or_else(|| self.applied(raw))
    }

    /// Whether a key that is missing now has certainly been missing since this log index.
    pub(super) fn is_missing_since(&self, key: &Key, index: u64) -> bool {
        let pending = self.pending.get(key).and_then(Option::as_ref);
        let is_written = self.removed.contains(key) || pending.is_some_and(|it| it.index() == 0);
        !is_written && self.entries.unchanged_since(key) <= index
    }

    /// Whether an app's key has certainly not been written by the record with this log index, or since. That is
    /// much faster than a lookup.
    pub(super) fn is_unwritten_from(&self, key: &Key, index: u64) -> bool {
        !key.is_internal()
            && !self.pending.contains_key(key)
            && self.entries.unchanged_since(key) < index
    }

    /// Call with the effects of commands that will not be undone.
    pub(super) fn record_removals(&mut self, effects: &[Effect]) {
        // no `Op` follows it in this overlay
        if self.run_mode == RunMode::Long {
            return;
        }
        let removed = effects.iter().filter_map(|effect| match effect {
            Effect::Remove(key) => Some(key),
            _ => None,
        });
        self.removed.extend(removed.cloned());
    }

    /// Call when a command of a long step extends this deadline of a key.
    pub(super) fn record_renewal(&mut self, key: &Key, deadline: Millis) {
        // others never see a deadline that the step itself has set
        let read = self.read_and_record(key.as_bytes());
        if read.is_some_and(|entry| entry.deadline() == deadline) {
            self.first_renewed_deadline = self.first_renewed_deadline.min(deadline);
        }
    }

    /// Whether the entry is valid under its user's session epoch. Entries without a user always
    /// are.
    pub(crate) fn has_current_epoch(&self, entry: &Entry) -> bool {
        let signed_in = entry
            .session_meta_ref()
            .and_then(|meta| meta.user().zip(meta.epoch()));
        signed_in.is_none_or(|(user, epoch)| self.epoch(&user) == epoch)
            || self.sessions().is_misjudged(entry)
    }

    pub(crate) fn sessions(&self) -> &StoredSessions<'a> {
        self.sessions.get_or_init(|| {
            if self.run_mode == RunMode::Long {
                // so the step is decided again if the rules change meanwhile
                self.get(&Key::session_rules());
            }
            self.entries.sessions()
        })
    }

    /// `None` until a new cluster has stored its first rules.
    pub(crate) fn session_rules(&self) -> Option<&SessionRules> {
        self.sessions().rules.as_deref()
    }

    /// The sessions of an app's user, each once. Some may have expired or been revoked.
    pub(crate) fn sessions_in_app<'s>(
        &'s self,
        keys: &'s AppKeys,
        user: &'s str,
    ) -> impl Iterator<Item = (Key, Entry)> {
        let is_theirs = move |key: &Key, entry: &Entry| {
            let position = || SessionPosition::of(&entry.with_key(key, 0));
            entry.has_user(user) && position().is_some_and(|position| position.is_of_app(keys))
        };
        let pending = self.pending.iter().filter_map(move |(key, entry)| {
            let entry = entry.as_ref().filter(|entry| is_theirs(key, entry))?;
            Some((key.clone(), entry.clone()))
        });
        let found = self.sessions().find(
            SessionOwner::App(keys),
            Some(user),
            SessionPosition::default(),
        );
        let applied = found
            .map(|(_, entry)| Key::new(entry.key()))
            .filter_map(move |key| {
                // through the overlay, so that a long step records the read
                let entry = self
                    .get(&key)
                    .filter(|_| !self.pending.contains_key(&key))?;
                Some((key, entry))
            });
        pending.chain(applied)
    }

    pub(crate) fn setting(&self, name: &str) -> Option<Entry> {
        self.live(&Key::setting(name))
    }

    /// The keys with pending changes, each with its new entry, in no particular order.
    pub(super) fn pending_changes(&self) -> impl Iterator<Item = (&Key, Option<&Entry>)> {
        let pending = self.pending.iter();
        pending.map(|(key, entry)| (key, entry.as_ref()))
    }

    /// Number of mails that wait to be sent.
    pub(crate) fn mail_count(&self) -> usize {
        self.entries
            .mail_count()
            .saturating_add_signed(self.added_mails)
    }

    pub(crate) fn grant_count(&self) -> usize {
        self.entries
            .grant_count()
            .saturating_add_signed(self.added_grants)
    }

    pub(crate) fn next_random(&self) -> u64 {
        self.entries.next_random()
    }

    /// Cluster time in microseconds, later than at the last call for this app.
    pub(super) fn next_time_us(&self, app: &str) -> i64 {
        self.entries.time_replies.next(app, self.now_us)
    }

    /// Whether an app's entries use up its share (in percent) of the memory limit, even without its cache.
    pub(crate) fn is_app_full(&self, keys: &AppKeys, share: u64) -> bool {
        // pending changes are not counted, because they may be another app's
        let used = self.entries.bytes_used_by_app(keys);
        let limit = self.memory_percent(share);
        used >= limit && used.saturating_sub(self.entries.cached_bytes_of(keys)) >= limit
    }

    pub(crate) fn get(&self, key: &Key) -> Option<Entry> {
        match self.pending.get(key) {
            Some(pending) => pending.clone(),
            None => self.applied(key.as_bytes()),
        }
    }

    fn applied(&self, key: &[u8]) -> Option<Entry> {
        if self.run_mode == RunMode::Long {
            return self.read_and_record(key);
        }
        let mut last_read = self.last_read.borrow_mut();
        if last_read.as_ref().is_none_or(|entry| entry.key() != key) {
            *last_read = self.look_up(key);
        }
        last_read.clone()
    }

    fn look_up(&self, key: &[u8]) -> Option<Entry> {
        let Some(stopwatch) = &self.stopwatch else {
            return self.entries.get_raw(key);
        };
        let before = stopwatch();
        let entry = self.entries.get_raw(key);
        let took = stopwatch().saturating_sub(before);
        if took > LOOKUP_TIME_MAX {
            self.upkeep_time.update(|time| time + took);
        }
        entry
    }

    fn read_and_record(&self, key: &[u8]) -> Option<Entry> {
        let mut reads = self.reads.borrow_mut();
        if let Some(read) = reads.get(key) {
            return read.clone();
        }
        let entry = self.entries.get_raw(key);
        if reads.len() <= LONG_STEP_READS_MAX {
            reads.insert(Key::new(key), entry.clone());
        }
        entry
    }

    pub(crate) fn live(&self, key: &Key) -> Option<Entry> {
        self.unexpired(key).filter(|entry| !entry.is_tombstone())
    }

    /// A live session: it has not expired or ended, and belongs to the user's current epoch.
    ///
    /// It is never a hash, because callers store it again as a string.
    pub(crate) fn session(&self, key: &Key) -> Option<(Entry, SessionMeta)> {
        self.current_session(self.live(key).filter(Entry::is_string)?)
    }

    /// The entry with its metadata, if it is a session and belongs to the user's current epoch.
    fn current_session(&self, entry: Entry) -> Option<(Entry, SessionMeta)> {
        let meta = entry.session_meta()?;
        let is_current = meta
            .signed_in
            .as_ref()
            .is_none_or(|signed| signed.epoch == self.epoch(&signed.user));
        is_current.then_some((entry, meta))
    }

    /// Like [`session`](Self::session), but also finds an app's session without metadata: any JSON
    /// object.
    pub(crate) fn session_or_foreign(&self, key: &Key) -> Option<(Entry, Option<SessionMeta>)> {
        let entry = self.live(key).filter(Entry::is_string)?;
        if entry.may_be_foreign_session() {
            return Some((entry, None));
        }
        self.current_session(entry)
            .map(|(entry, meta)| (entry, Some(meta)))
    }

    pub(crate) fn epoch(&self, user: &str) -> u64 {
        if self.pending.is_empty() {
            return self.entries.epoch(user);
        }
        let pending = self.pending.get(&Key::epoch(user)).cloned();
        pending.map_or_else(|| self.entries.epoch(user), read_epoch)
    }

    /// Whether an account has this ID or email address. If the accounts cannot be read, one may.
    pub(super) fn may_be_account(&self, user: &str) -> bool {
        self.users.is_some_and(|users| {
            !matches!(users.peek(user), Ok(None)) || !matches!(users.by_email(user), Ok(None))
        })
    }

    /// The ID of the account with this email address.
    pub(super) fn account_by_email(&self, email: &str) -> Option<String> {
        let users = self.users.filter(|_| email.contains('@'))?;
        Some(users.by_email(email).ok()??.user.id.clone())
    }

    /// The keys of an account's sessions that its epoch does not reach, also if they have just expired.
    ///
    /// They [name it by its email address](Entry::names_email), or only in an ID token.
    pub(super) fn keys_beyond_epoch_of(&self, user: &str) -> Vec<Key> {
        let email = self.users.and_then(|users| users.email_of(user).ok()?);
        let email = email.filter(|email| email != user);
        let is_theirs = |key: &Key, entry: &Entry| {
            let is_by_email = email
                .as_ref()
                .is_some_and(|email| entry.names_email(key, email));
            is_by_email || entry.token_subject() == Some(user)
        };
        let by_email = email.iter().flat_map(|email| {
            self.entries
                .sessions_of_user(email, self.now - LATE_SAVE_MS)
        });
        let mut keys: Vec<Key> = by_email
            .chain(self.sessions().find_by_token_subject(user))
            .map(|(key, _)| key)
            .chain(self.pending.keys().cloned())
            .collect();
        keys.retain(|key| self.get(key).is_some_and(|entry| is_theirs(key, &entry)));
        keys.sort();
        keys.dedup();
        keys
    }

    /// The sessions of a user without the pending changes. Some may have an older epoch.
    pub(super) fn applied_sessions_of(&self, user: &str) -> Vec<(Key, Entry)> {
        self.entries.sessions_of_user(user, self.now)
    }

    /// The live sessions of a user, including those that apps created.
    pub(crate) fn sessions_of(&self, user: &str) -> Vec<(Key, Entry)> {
        let mut keys: Vec<Key> = self
            .applied_sessions_of(user)
            .into_iter()
            .map(|(key, _)| key)
            .collect();
        let pending_session = |(key, entry): (&Key, &Option<Entry>)| {
            entry
                .as_ref()
                .is_some_and(|e| e.is_of_user(user))
                .then(|| key.clone())
        };
        keys.extend(self.pending.iter().filter_map(pending_session));
        keys.sort();
        keys.dedup();
        keys.into_iter()
            .filter_map(|key| {
                let (entry, _) = self.current_session(self.live(&key)?)?;
                Some((key, entry))
            })
            .collect()
    }

    /// Whether this class may use more memory. What is reserved for other classes stays free.
    ///
    /// The memory of caches is as good as free, because the next record evicts them (`eviction`).
    pub(crate) fn has_room(&self, class: MemoryClass) -> bool {
        let cached = self.entries.cached_bytes();
        let used = self.entries.used_bytes().saturating_add_signed(self.grown);
        let used = used.saturating_sub(cached);
        let used_by_apps = self.bytes_used_by(MemoryOwner::Apps).saturating_sub(cached);
        let strangers_max =
            self.memory_percent(100 - APPS_RESERVE_PERCENT - SIGN_IN_RESERVE_PERCENT);
        match class {
            MemoryClass::Stranger => used < strangers_max,
            MemoryClass::Account => {
                let reserved_for_apps = self
                    .memory_percent(APPS_RESERVE_PERCENT)
                    .saturating_sub(used_by_apps);
                used.saturating_add(reserved_for_apps) < self.memory_percent(100)
            }
            MemoryClass::App if used_by_apps < self.memory_percent(APPS_RESERVE_PERCENT) => true,
            MemoryClass::App | MemoryClass::AppInSession => {
                used < self.memory_percent(100 - SIGN_IN_RESERVE_PERCENT)
            }
            MemoryClass::WritingScript => {
                used < self.memory_percent(100 - SIGN_IN_RESERVE_PERCENT + SCRIPT_RESERVE_PERCENT)
                    || used_by_apps
                        < self.memory_percent(APPS_RESERVE_PERCENT + SCRIPT_RESERVE_PERCENT)
            }
            // anyone can cause new counters: beyond the strangers' limit, only a reserve is left
            // for them
            MemoryClass::Attempt => {
                used < strangers_max
                    || self.bytes_used_by(MemoryOwner::System)
                        < self.memory_percent(ATTEMPTS_RESERVE_PERCENT)
            }
            MemoryClass::AttemptFromKnownBrowser | MemoryClass::UsedToken => {
                used < self.memory_percent(100 + ATTEMPTS_RESERVE_PERCENT)
            }
        }
    }

    /// The memory that the pending changes need, if that is more than for an ordinary request.
    pub(super) fn bulk_growth(&self) -> Option<u64> {
        let grown = u64::try_from(self.grown).ok()?;
        (grown > REDIS_REQUEST_BYTES_MAX as u64).then_some(grown)
    }

    /// Whether apps may use these bytes in addition to the applied entries.
    pub(super) fn has_room_for_bulk(&self, bytes: u64) -> bool {
        let cached = self.entries.cached_bytes();
        let used = self.entries.used_bytes().saturating_sub(cached);
        let used_by_apps = self.entries.bytes_used_by_apps().saturating_sub(cached);
        used + bytes <= self.memory_percent(100 - SIGN_IN_RESERVE_PERCENT)
            || used_by_apps + bytes <= self.memory_percent(APPS_RESERVE_PERCENT)
    }

    /// How many bytes a client must free before it may use one more. 0 for apps, which have their
    /// own limits.
    pub(crate) fn excess_bytes_of(&self, owner: MemoryOwner) -> u64 {
        match owner {
            MemoryOwner::Client(_) => self
                .bytes_used_by(owner)
                .saturating_add(1)
                .saturating_sub(self.memory_percent(CLIENT_SHARE_PERCENT)),
            MemoryOwner::Apps
            | MemoryOwner::System
            | MemoryOwner::Grants
            | MemoryOwner::Lanes(_)
            | MemoryOwner::Scripts
            | MemoryOwner::Deferred => 0,
        }
    }

    pub(super) fn bytes_used_by(&self, owner: MemoryOwner) -> u64 {
        let grown = self.grown_by_owner.get(&owner).copied().unwrap_or(0);
        self.entries
            .bytes_used_by(owner)
            .saturating_add_signed(grown)
    }

    /// A part of the cluster's memory limit, in bytes.
    pub(super) fn memory_percent(&self, percent: u64) -> u64 {
        let memory_max = *self.memory_max.get_or_init(|| self.entries.memory_max());
        let bytes = u128::from(memory_max) * u128::from(percent) / 100;
        u64::try_from(bytes).unwrap_or(u64::MAX)
    }

    #[cfg(test)]
    pub fn grown(&self) -> i64 {
        self.grown
    }

    /// Adds a decided effect, so that later Ops of the batch see it.
    pub(crate) fn stage(&mut self, effect: &Effect) {
        match effect {
            Effect::Put(key, _) | Effect::Remove(key) | Effect::Edit(key, _) => {
                self.stage_entry(key, self.result_of(effect));
            }
            Effect::Notify(_) => {}
        }
    }

    /// Hides an evicted entry. The limits have not counted its memory, so this frees none.
    pub(super) fn stage_eviction(&mut self, key: &Key) {
        self.pending.insert(key.clone(), None);
        self.removed.insert(key.clone());
    }

    /// The entry that an effect leaves under its key.
    pub(crate) fn result_of(&self, effect: &Effect) -> Option<Entry> {
        match effect {
            Effect::Put(_, entry) => Some(entry.clone()),
            Effect::Edit(key, edit) => edit.result(key, |base| self.get(base)),
            Effect::Remove(_) | Effect::Notify(_) => None,
        }
    }

    /// Shows this entry under the key from now on. Returns the entry that it replaces.
    pub(crate) fn stage_entry(&mut self, key: &Key, entry: Option<Entry>) -> Option<Entry> {
        let existing = self.get(key);
        for (entry, sign) in [(entry.as_ref(), 1), (existing.as_ref(), -1)] {
            let Some(entry) = entry else { continue };
            let bytes = sign * entry.memory_cost_under(key).cast_signed();
            let owner = entry.owner(key.as_bytes());
            if owner.is_in_total() {
                self.grown += bytes;
            }
            *self.grown_by_owner.entry(owner).or_default() += bytes;
            if key.mail_id().is_some() {
                self.added_mails += sign as isize;
            }
            if key.grant_id().is_some() {
                self.added_grants += sign as isize;
            }
        }
        self.pending.insert(key.clone(), entry);
        existing
    }
}
