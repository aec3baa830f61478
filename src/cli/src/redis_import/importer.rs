//! Importer: the passes of an import over the server's keys, and the changes between them.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use sojourn_base::error::Hinted;
use sojourn_control::protocol::{
    Base64Bytes, ImportedKey, ImportedValue, KeyImportResult, KeyRole, MovedKey, OverwriteCondition,
};

use super::RedisImportArgs;
use super::command_stats::CommandStats;
use super::events::ChangedKey;
use super::import_error::ImportError;
use super::known_keys::{Content, KnownKey, KnownKeys, Owner};
use super::observations::Observations;
use super::queues::Queues;
use super::report::Report;
use super::skipped_keys::SkippedKeys;
use super::source::RedisSource;
use super::source_key::{SourceKey, value_bytes};
use super::target::{ImportTarget, OUTAGE_MAX, RETRY_PAUSE};
use crate::Failure;

/// Maximum bytes of keys and values in one request. As base64 in JSON, they still fit into one line
/// of the protocol.
const CHUNK_BYTES: usize = 512 << 10;
const CHUNK_KEYS: usize = 1_000;
/// Shortest pause between two passes with `--follow`, and the time between two checks of the server.
const PAUSE_MIN: Duration = Duration::from_secs(5);
/// The same while keyspace events announce the changes. A server without `INFO` can hide a `FLUSHDB` until then.
const PAUSE_WITH_EVENTS: Duration = Duration::from_secs(15 * 60);
/// A pause is at least this many times as long as the pass before it.
const PAUSE_FACTOR: u32 = 5;
/// How long change events are collected into a batch. Ctrl-C is noticed after this time.
const EVENT_BATCH_WAIT: Duration = Duration::from_millis(200);

const WITHOUT_EVENTS: &str = "note: until keyspace events announce all changes, the import keeps reading all keys, and \
    copies changes late\n  hint: add KA to the server's setting notify-keyspace-events, and allow this user to \
    PSUBSCRIBE to all channels";

pub(super) struct Importer<'a> {
    pub args: &'a RedisImportArgs,
    pub source: RedisSource,
    pub target: ImportTarget<'a>,
    pub report: Report,
    pub known: KnownKeys,
    /// From before the first of the known keys was read.
    pub first_stats: CommandStats,
    pub observations: Observations,
    queues: Queues,
    skipped: SkippedKeys,
    /// Whether the first pass is complete.
    pub is_following: bool,
    /// Whether a complete pass has compared all imported keys with this run of the server.
    is_reconciled: bool,
    /// Whether a pass also sends the keys that have not changed on the server.
    sends_all: bool,
    is_interrupted: Arc<AtomicBool>,
    /// When the connection to the server was lost, unless a pass has since got further than any before.
    failing_since: Option<Instant>,
    /// The most keys that an unfinished pass has read.
    keys_read_max: usize,
}

/// A key that is about to be sent.
struct PlannedWrite {
    key: ImportedKey,
    content: Content,
    /// Whether it only deletes an earlier copy, because the present value cannot be copied.
    is_skipped: bool,
}

impl<'a> Importer<'a> {
    pub fn new(
        args: &'a RedisImportArgs,
        source: RedisSource,
        target: ImportTarget<'a>,
        report: Report,
        is_interrupted: Arc<AtomicBool>,
    ) -> Self {
        Self {
            args,
            first_stats: source.stats().clone(),
            source,
            target,
            report,
            known: KnownKeys::new(),
            observations: Observations::default(),
            queues: Queues::default(),
            skipped: SkippedKeys::default(),
            is_following: false,
            is_reconciled: false,
            sends_all: false,
            is_interrupted,
            failing_since: None,
            keys_read_max: 0,
        }
    }

    pub fn run(&mut self) -> Result<(), Failure> {
        let result = self.copy_through_outages();
        if let Some(warning) = self.observations.warn_of_late_changes() {
            self.report.tell(&warning);
        }
        result
    }

    fn copy_through_outages(&mut self) -> Result<(), Failure> {
        loop {
            match self.copy_and_follow() {
                Ok(()) => return Ok(()),
                Err(ImportError::SourceLost(failure) | ImportError::SourceBusy(failure)) => {
                    self.reconnect(failure)?
                }
                Err(ImportError::Other(failure)) => return Err(failure),
            }
        }
    }

    fn is_interrupted(&self) -> bool {
        self.is_interrupted.load(Ordering::Relaxed)
    }

    /// Ctrl-C stops the first pass. After that, the last changes are still copied.
    pub fn must_stop(&self) -> bool {
        self.is_interrupted() && !self.is_following
    }

    fn copy_and_follow(&mut self) -> Result<(), ImportError> {
        loop {
            let is_last = !self.args.follow || self.is_interrupted();
            let started_at = Instant::now();
            self.run_pass()?;
            if self.must_stop() {
                self.report
                    .tell("stopped before the end; run the command again to finish the import");
                return Ok(());
            }
            if is_last {
                return self.conclude();
            }
            if !std::mem::replace(&mut self.is_following, true) {
                self.report.end_progress();
                if !self.source.announces_changes() {
                    self.report.tell(WITHOUT_EVENTS);
                }
                self.skipped
                    .warn_of_queues(&mut self.source, &self.report)?;
                self.tell_next_step()?;
            }
            self.copy_announced_changes(started_at.elapsed())?;
            if self.is_interrupted() && self.copy_last_changes()? {
                return self.conclude();
            }
        }
    }

    /// The app is stopped, so this must be quick. Returns false if it takes another pass.
    fn copy_last_changes(&mut self) -> Result<bool, ImportError> {
        self.report
            .tell("copying the last changes; press Ctrl-C again to stop at once");
        // an app's flush may have removed copies, and the operator may have made room for evicted ones
        let has_app_written = self.target.describe_move()?.has_app_written;
        self.sends_all = has_app_written || self.report.summary.evicted > 0;
        self.is_reconciled = false;
        if self.sends_all || self.report.summary.unconfirmed > 0 {
            return Ok(false);
        }
        let Some(changed) = self.source.collect_last_changes()? else {
            return Ok(false);
        };
        self.copy_changed_keys(changed)?;
        Ok(true)
    }

    /// Says what is left behind.
    fn conclude(&mut self) -> Result<(), ImportError> {
        let state = self.target.describe_move()?;
        self.tell_of_missing_cache(state)?;
        if let Some(warning) = self.observations.warn_of_unseen_changes(state) {
            self.report.tell(&warning);
        }
        self.skipped.check(&mut self.source, &self.report)?;
        self.queues.check(&mut self.source, &mut self.target)
    }

    fn run_pass(&mut self) -> Result<(), ImportError> {
        let earlier = (!self.is_reconciled)
            .then(|| self.register_source())
            .transpose()?;
        self.source.begin_pass()?;
        self.known.begin_pass();
        let mut keys_read = 0;
        for db in self.source.databases() {
            let mut cursor = Some(0);
            while let Some(position) = cursor {
                if self.must_stop() {
                    return Ok(());
                }
                let batch = self.source.scan(db, position)?;
                self.copy_keys(db, &batch.keys)?;
                if !self.is_following {
                    self.report.advance(batch.keys.len());
                }
                keys_read += batch.keys.len();
                if keys_read > self.keys_read_max {
                    self.keys_read_max = keys_read;
                    self.failing_since = None;
                }
                cursor = batch.next;
            }
        }
        self.source.check_unchanged()?;
        self.delete_unseen()?;
        if earlier.is_some() {
            self.delete_missing(earlier.as_ref())?;
        }
        self.known.end_pass();
        self.is_reconciled = true;
        self.failing_since = None;
        self.keys_read_max = 0;
        Ok(())
    }

    /// Copies the keys that keyspace events name, until the next pass is due.
    fn copy_announced_changes(&mut self, pass_time: Duration) -> Result<(), ImportError> {
        let started_at = Instant::now();
        let mut checked_at = started_at;
        while started_at.elapsed() < choose_pause(pass_time, self.source.announces_changes())
            && !self.is_interrupted()
        {
            if checked_at.elapsed() >= PAUSE_MIN {
                self.source.check_unchanged()?;
                self.target.keep_alive()?;
                checked_at = Instant::now();
            }
            self.copy_changed_keys(self.source.collect_changes(EVENT_BATCH_WAIT))?;
        }
        Ok(())
    }

    fn copy_changed_keys(&mut self, changed: Vec<ChangedKey>) -> Result<(), ImportError> {
        let mut by_db: BTreeMap<u8, Vec<ChangedKey>> = BTreeMap::new();
        for key in changed {
            by_db.entry(key.db).or_default().push(key);
        }
        for (db, keys) in by_db {
            let written = keys.iter().filter(|key| key.is_written);
            let written = written.map(|key| key.name.as_slice()).collect();
            let mut names: Vec<Vec<u8>> = keys.iter().map(|key| key.name.clone()).collect();
            names.sort_unstable();
            names.dedup();
            for part in names.chunks(CHUNK_KEYS) {
                self.copy_part(db, part, &written)?;
            }
        }
        Ok(())
    }

    /// Connects to the server again. The next pass begins at its first key.
    fn reconnect(&mut self, mut failure: Failure) -> Result<(), Failure> {
        // servers close idle connections, so the first failure means nothing
        let mut is_outage = self.failing_since.is_some();
        let since = *self.failing_since.get_or_insert_with(Instant::now);
        let mut has_told = false;
        let source = loop {
            if is_outage {
                let is_late = !self.args.follow && since.elapsed() >= OUTAGE_MAX;
                if is_late || self.is_interrupted() {
                    return Err(failure);
                }
                if !std::mem::replace(&mut has_told, true) {
                    let cause = Hinted::parse(&failure).message;
                    self.report.tell(&format!("{cause}; retrying"));
                }
                std::thread::sleep(RETRY_PAUSE);
            }
            match self.source.connect_again() {
                Ok(source) => break source,
                Err(ImportError::Other(lasting)) => return Err(lasting),
                Err(passing) => failure = passing.into_failure(),
            }
            is_outage = true;
        };
        let earlier = std::mem::replace(&mut self.source, source);
        let has_same_blind_spots = self.source.blind_spots() == earlier.blind_spots();
        if !has_same_blind_spots {
            self.report.warn_of_blind_spots(&self.source);
        }
        let is_same_server = has_same_blind_spots
            && self.source.run_id() == earlier.run_id()
            && (!earlier.run_id().is_empty() || self.has_kept_its_keys());
        if !is_same_server {
            self.known.clear();
            self.first_stats = self.source.stats().clone();
            self.is_reconciled = false;
        }
        self.report.restart_progress();
        Ok(())
    }

    /// Brings these keys up to date: copies them, or deletes them if the server lacks them.
    pub fn copy_keys(&mut self, db: u8, keys: &[Vec<u8>]) -> Result<(), ImportError> {
        let mut parts = keys.chunks(CHUNK_KEYS);
        parts.try_for_each(|part| self.copy_part(db, part, &HashSet::new()))
    }

    /// `written` has the keys of which an event has said that a client wrote them.
    fn copy_part(
        &mut self,
        db: u8,
        keys: &[Vec<u8>],
        written: &HashSet<&[u8]>,
    ) -> Result<(), ImportError> {
        let read_at_ms = self.known.now_ms();
        let Some(source_keys) = self.source.read_keys(db, keys)? else {
            let mut singles = keys.chunks(1);
            return singles.try_for_each(|key| self.copy_part(db, key, written));
        };
        let mut chunk = Vec::new();
        let mut chunk_bytes = 0;
        for (key, source_key) in keys.iter().zip(source_keys) {
            let is_written = written.contains(key.as_slice());
            let Some(write) = self.plan_write(db, key, source_key, read_at_ms, is_written) else {
                continue;
            };
            let bytes = key.len() + value_bytes(&write.key.holds);
            if chunk_bytes + bytes > CHUNK_BYTES {
                self.send(db, std::mem::take(&mut chunk))?;
                chunk_bytes = 0;
            }
            chunk_bytes += bytes;
            chunk.push(write);
        }
        Ok(self.send(db, chunk)?)
    }

    /// `None` if the node need not hear of this key.
    fn plan_write(
        &mut self,
        db: u8,
        name: &[u8],
        source_key: SourceKey,
        read_at_ms: i64,
        is_written: bool,
    ) -> Option<PlannedWrite> {
        let known = self.known.get(db, name);
        let owner = known.map(|known| known.owner);
        let mut key = ImportedKey {
            key: Base64Bytes(name.to_vec()),
            holds: ImportedValue::Nothing,
            ttl_ms: None,
            over: OverwriteCondition::Nothing,
            has_changed: false,
        };
        let source_key = match source_key {
            SourceKey::Live(ImportedValue::Stream(_), _) if !self.target.takes_streams => {
                SourceKey::Unsupported("it is a stream, and the cluster is not upgraded yet")
            }
            other => other,
        };
        let is_skipped = matches!(source_key, SourceKey::Unsupported(_));
        match source_key {
            SourceKey::Missing => {
                self.queues.forget(db, name);
                // one that has expired there does so here by itself
                let stays = |known: KnownKey| {
                    let has_expired = self.known.has_expired(&known) && !is_written;
                    has_expired || known.owner != Owner::Import
                };
                if known.is_some_and(stays) {
                    key.over = OverwriteCondition::Never;
                }
            }
            SourceKey::Unsupported(why) => {
                self.known.mark_as_seen(db, name);
                if owner == Some(Owner::Nobody) {
                    return None;
                }
                self.report.skip(name, why);
            }
            SourceKey::Live(value, ttl_ms) => {
                self.known.mark_as_seen(db, name);
                key.holds = value;
                key.ttl_ms = ttl_ms;
                if self.args.overwrite && owner != Some(Owner::Import) {
                    key.over = OverwriteCondition::Anything;
                } else if owner == Some(Owner::App) {
                    self.queues.note_kept(db, &key);
                    key.over = OverwriteCondition::Never;
                }
            }
        }
        let content = self.known.describe(&key, read_at_ms);
        key.has_changed = is_written || self.known.has_changed(known.as_ref(), content);
        let is_current = known.is_some_and(|known| known.content.equals(content));
        let is_needless = match key.over {
            OverwriteCondition::Never => is_current || key.holds == ImportedValue::Nothing,
            _ => is_current && !self.sends_all && !is_skipped,
        };
        (key.has_changed || !is_needless).then_some(PlannedWrite {
            key,
            content,
            is_skipped,
        })
    }

    /// Sends writes to the node and records their results.
    fn send(&mut self, db: u8, writes: Vec<PlannedWrite>) -> Result<(), Failure> {
        if writes.is_empty() {
            return Ok(());
        }
        let keys: Vec<&ImportedKey> = writes.iter().map(|write| &write.key).collect();
        let results = self.target.write(db, &keys)?;
        for (write, moved) in writes.iter().zip(results) {
            self.record(db, write, moved);
        }
        Ok(())
    }

    fn record(&mut self, db: u8, write: &PlannedWrite, moved: MovedKey) {
        let key = &write.key;
        let name = &key.key.0;
        let known = self.known.get(db, name);
        let is_missing = key.holds == ImportedValue::Nothing && !write.is_skipped;
        let role = match known {
            // without a value, the node may not know a session
            Some(known) if is_missing => known.role,
            None if is_missing && self.observations.has_prefix_of_sessions(name) => {
                KeyRole::Session
            }
            _ if write.is_skipped => KeyRole::Other,
            _ => moved.role,
        };
        if moved.is_late {
            self.observations.note_late_change(db, name, role);
        }
        let has_existed = !is_missing || key.has_changed;
        if has_existed && let Some(correction) = self.observations.note_key(name, role) {
            self.report.tell(&correction);
        }
        let is_endless_session = role == KeyRole::Session && !is_missing && key.ttl_ms.is_none();
        if is_endless_session && let Some(note) = self.observations.note_endless_session() {
            self.report.tell(note);
        }
        if write.is_skipped || matches!(moved.result, KeyImportResult::Refused { .. }) {
            self.skipped.add(db, name);
        } else {
            self.skipped.remove(db, name);
        }
        let earlier_owner = known.map(|known| known.owner);
        let owner = match earlier_owner {
            _ if write.is_skipped => Some(Owner::Nobody),
            _ if key.over == OverwriteCondition::Never => earlier_owner,
            _ => self.count_result(db, key, moved.result, earlier_owner),
        };
        let is_needed = self.args.follow || role == KeyRole::Cache;
        let Some(owner) = owner.filter(|_| is_needed) else {
            return self.known.remove(db, name);
        };
        if owner == Owner::Import {
            self.queues.note_copied(db, key);
        }
        let known = KnownKey {
            content: write.content,
            owner,
            role,
            is_seen: true,
        };
        self.known.insert(db, name, known);
    }

    /// Adds a result to the summary. Returns the key's new owner, unless it is gone.
    fn count_result(
        &mut self,
        db: u8,
        key: &ImportedKey,
        result: KeyImportResult,
        owner: Option<Owner>,
    ) -> Option<Owner> {
        let summary = &mut self.report.summary;
        let is_missing = key.holds == ImportedValue::Nothing;
        match result {
            KeyImportResult::Written | KeyImportResult::Cached if is_missing => {
                summary.gone += 1;
                None
            }
            KeyImportResult::Written => {
                summary.copied += 1;
                Some(Owner::Import)
            }
            KeyImportResult::Same => {
                summary.same += u64::from(owner != Some(Owner::Import));
                Some(Owner::Import)
            }
            KeyImportResult::Kept => {
                summary.kept += u64::from(owner != Some(Owner::App));
                self.queues.note_kept(db, key);
                Some(Owner::App)
            }
            KeyImportResult::Cached => {
                summary.cached += u64::from(owner != Some(Owner::Nobody));
                Some(Owner::Nobody)
            }
            KeyImportResult::Refused { why } => {
                if owner != Some(Owner::Nobody) {
                    self.report.skip(&key.key.0, &why);
                }
                Some(Owner::Nobody)
            }
        }
    }
}

/// The time from the end of a pass to the next one.
fn choose_pause(pass_time: Duration, has_events: bool) -> Duration {
    let shortest = if has_events {
        PAUSE_WITH_EVENTS
    } else {
        PAUSE_MIN
    };
    shortest.max(pass_time * PAUSE_FACTOR)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn longer_pass_is_followed_by_a_longer_pause() {
        let pause_secs = |pass_secs, has_events| {
            choose_pause(Duration::from_secs(pass_secs), has_events).as_secs()
        };
        assert_eq!([0, 2, 60].map(|secs| pause_secs(secs, false)), [5, 10, 300]);
        assert_eq!([0, 600].map(|secs| pause_secs(secs, true)), [900, 3_000]);
    }
}
