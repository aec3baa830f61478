//! Importer: the passes of an import over the server's keys, and the changes between them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use sojourn_base::error::Hinted;
use sojourn_control::protocol::{
    Base64Bytes, ImportedKey, ImportedValue, KeyImportResult, OverwriteCondition,
};

use super::RedisImportArgs;
use super::import_error::ImportError;
use super::known_keys::{KnownKeys, Owner};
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
/// The same while keyspace events announce the changes. `FLUSHDB` and `SWAPDB` have none.
const PAUSE_WITH_EVENTS: Duration = Duration::from_secs(15 * 60);
/// A pause is at least this many times as long as the pass before it.
const PAUSE_FACTOR: u32 = 5;
/// How long change events are collected into a batch. Ctrl-C is noticed after this time.
const EVENT_BATCH_WAIT: Duration = Duration::from_millis(200);

const WITHOUT_MARKS: &str = "warning: until the cluster is upgraded, this command does not update or delete the keys that \
    an earlier import wrote, so users who have signed out since then may stay signed in\n  hint: `sojourn cluster \
    upgrade` completes the upgrade";
const WITHOUT_EVENTS: &str = "note: until keyspace events announce all changes, the import keeps reading all keys, and \
    copies changes late\n  hint: add KA to the server's setting notify-keyspace-events, and allow this user to \
    PSUBSCRIBE to all channels";

pub(super) struct Importer<'a> {
    pub args: &'a RedisImportArgs,
    pub source: RedisSource,
    pub target: ImportTarget<'a>,
    pub report: Report,
    /// Empty without `--follow`.
    pub known: KnownKeys,
    queues: Queues,
    skipped: SkippedKeys,
    /// Whether the first pass is complete.
    pub is_following: bool,
    /// Whether a complete pass has compared all imported keys with this run of the server.
    is_reconciled: bool,
    is_interrupted: Arc<AtomicBool>,
    /// When the connection to the server was lost, unless a pass has since got further than any before.
    failing_since: Option<Instant>,
    /// The most keys that an unfinished pass has read.
    keys_read_max: usize,
}

/// A key that is about to be sent.
struct PlannedWrite {
    key: ImportedKey,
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
            source,
            target,
            report,
            known: KnownKeys::new(),
            queues: Queues::default(),
            skipped: SkippedKeys::default(),
            is_following: false,
            is_reconciled: false,
            is_interrupted,
            failing_since: None,
            keys_read_max: 0,
        }
    }

    pub fn run(&mut self) -> Result<(), Failure> {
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

    /// Ctrl-C stops the first pass. After that, it lets one more pass copy the last changes.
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
                if let Some(note) = self.queues.note_on_copies() {
                    self.report.tell(&note);
                }
                self.skipped.check(&mut self.source, &self.report)?;
                return self.queues.check(&mut self.source, &mut self.target);
            }
            if !std::mem::replace(&mut self.is_following, true) {
                self.report.end_progress();
                if !self.source.announces_changes() {
                    self.report.tell(WITHOUT_EVENTS);
                }
                self.report
                    .tell("all keys are copied; following changes until Ctrl-C");
            }
            self.copy_announced_changes(started_at.elapsed())?;
            if self.is_interrupted() {
                self.report
                    .tell("copying the last changes; press Ctrl-C again to stop at once");
                // a flush or another import may have changed keys on the node
                self.known.forget_values();
                self.is_reconciled = false;
            }
        }
    }

    fn run_pass(&mut self) -> Result<(), ImportError> {
        let earlier = (!self.is_reconciled)
            .then(|| self.register_source())
            .transpose()?;
        if earlier.as_ref().is_some_and(|earlier| !earlier.are_marked) {
            self.report.tell(WITHOUT_MARKS);
        }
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
        self.delete_missing(None)?;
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
            let mut changed: BTreeMap<u8, BTreeSet<Vec<u8>>> = BTreeMap::new();
            for (db, key) in self.source.collect_changes(EVENT_BATCH_WAIT) {
                changed.entry(db).or_default().insert(key);
            }
            for (db, keys) in changed {
                for part in Vec::from_iter(keys).chunks(CHUNK_KEYS) {
                    self.copy_keys(db, part)?;
                }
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
            self.is_reconciled = false;
        }
        self.report.restart_progress();
        Ok(())
    }

    /// Brings these keys up to date: copies them, or deletes them if the server lacks them.
    pub fn copy_keys(&mut self, db: u8, keys: &[Vec<u8>]) -> Result<(), ImportError> {
        let Some(source_keys) = self.source.read_keys(db, keys)? else {
            return keys.chunks(1).try_for_each(|key| self.copy_keys(db, key));
        };
        let mut chunk = Vec::new();
        let mut chunk_bytes = 0;
        for (key, source_key) in keys.iter().zip(source_keys) {
            let Some(write) = self.plan_write(db, key, source_key) else {
                continue;
            };
            let bytes = key.len() + value_bytes(&write.key.holds);
            if chunk_bytes + bytes > CHUNK_BYTES || chunk.len() == CHUNK_KEYS {
                self.send(db, std::mem::take(&mut chunk))?;
                chunk_bytes = 0;
            }
            chunk_bytes += bytes;
            chunk.push(write);
        }
        Ok(self.send(db, chunk)?)
    }

    /// `None` if there is nothing to write.
    fn plan_write(&mut self, db: u8, name: &[u8], source_key: SourceKey) -> Option<PlannedWrite> {
        let known = self.known.get(db, name);
        let owner = known.map(|known| known.owner);
        let mut key = ImportedKey {
            key: Base64Bytes(name.to_vec()),
            holds: ImportedValue::Nothing,
            ttl_ms: None,
            over: match known {
                Some(known) if known.owner == Owner::Import => {
                    OverwriteCondition::Version(known.version)
                }
                _ => OverwriteCondition::Nothing,
            },
        };
        let is_skipped = matches!(source_key, SourceKey::Unsupported(_));
        if matches!(source_key, SourceKey::Missing) {
            self.queues.forget(db, name);
        }
        match source_key {
            // one that has expired there does so here by itself
            SourceKey::Missing
                if known.is_some_and(|known| known.has_expired || known.owner != Owner::Import) =>
            {
                return None;
            }
            SourceKey::Missing => {}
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
                let stays = owner == Some(Owner::App) && !self.args.overwrite;
                if stays {
                    self.queues.note_kept(db, &key);
                }
                if stays || self.known.is_unchanged(db, &key) {
                    return None;
                }
                if self.args.overwrite && owner != Some(Owner::Import) {
                    key.over = OverwriteCondition::Anything;
                }
            }
        }
        Some(PlannedWrite { key, is_skipped })
    }

    /// Sends writes to the node and records their results.
    fn send(&mut self, db: u8, writes: Vec<PlannedWrite>) -> Result<(), Failure> {
        if writes.is_empty() {
            return Ok(());
        }
        let (keys, are_skipped): (Vec<_>, Vec<_>) = writes
            .into_iter()
            .map(|write| (write.key, write.is_skipped))
            .unzip();
        let results = self.target.write(db, &keys)?;
        for ((key, is_skipped), result) in keys.iter().zip(are_skipped).zip(results) {
            if is_skipped || matches!(result, KeyImportResult::Refused { .. }) {
                self.skipped.add(db, &key.key.0);
            } else {
                self.skipped.remove(db, &key.key.0);
            }
            if is_skipped {
                self.remember(db, key, Owner::Nobody, 0);
            } else {
                self.record_result(db, key, result);
            }
        }
        Ok(())
    }

    fn record_result(&mut self, db: u8, key: &ImportedKey, result: KeyImportResult) {
        let owner = self.known.get(db, &key.key.0).map(|known| known.owner);
        let summary = &mut self.report.summary;
        match result {
            KeyImportResult::Written { .. } if key.holds == ImportedValue::Nothing => {
                summary.gone += 1;
                self.known.remove(db, &key.key.0);
            }
            KeyImportResult::Written { version } => {
                summary.copied += 1;
                self.queues.note_written(db, key);
                self.remember(db, key, Owner::Import, version);
            }
            KeyImportResult::Same { version } => {
                summary.same += u64::from(owner != Some(Owner::Import));
                self.remember(db, key, Owner::Import, version);
            }
            KeyImportResult::Kept => {
                summary.kept += u64::from(owner != Some(Owner::App));
                self.queues.note_kept(db, key);
                self.remember(db, key, Owner::App, 0);
            }
            KeyImportResult::Cached => {
                summary.cached += u64::from(owner != Some(Owner::Nobody));
                self.remember(db, key, Owner::Nobody, 0);
            }
            KeyImportResult::Refused { why } => {
                if owner != Some(Owner::Nobody) {
                    self.report.skip(&key.key.0, &why);
                }
                self.remember(db, key, Owner::Nobody, 0);
            }
        }
    }

    fn remember(&mut self, db: u8, key: &ImportedKey, owner: Owner, version: u64) {
        if self.args.follow {
            self.known.insert(db, key, owner, version);
            if owner == Owner::Import {
                self.queues.note_copied(db, key);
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
