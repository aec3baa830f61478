//! Import: copies keys of another Redis server, with the commands that an app would use.
//!
//! An import may create a key, and may replace or delete one that an import wrote last. This node compares
//! each key with its own entry, and the leader writes it only if that entry is still the same. So a chunk
//! is safe to repeat. Keys are written and deleted in batches. An app's cache is copied only
//! until its `first_write`.

mod earlier;
mod finish;
mod first_write;
pub mod messages;
mod overwrite;
mod queues;
mod values;

use futures_util::future::join_all;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::{AppScope, DATABASES, KeyState, WorkLimit};
use sojourn_store::decide::{Call, Commands, Op, Outcome, Reply, Scope};
use sojourn_store::state::{Key, Provenance};

use super::{COMPARE_AND_SET_TRIES_MAX, Keyspace, app_keys};
use messages::{
    ImportedKey, ImportedValue, KeyImportChunk, KeyImportResult, KeyRole, MovedKey,
    OverwriteCondition,
};
use values::{deadline, is_stored, set_call};

const KEYS_PER_OP: usize = 64;
/// Operations in flight.
const CONCURRENT_OPS_MAX: usize = 32;
/// Deadlines that differ by at most this are the same, milliseconds.
const DEADLINE_TOLERANCE_MS: i64 = 1_000;

pub struct KeyImporter<'a> {
    pub keyspace: &'a Keyspace,
    pub session_prefix: String,
}

/// What has to be done with a key.
enum Plan {
    Nothing(KeyImportResult),
    CreateString,
    /// If the key still has this version; `None`: whatever it has.
    Overwrite(Option<u64>),
}

impl KeyImporter<'_> {
    /// Writes the keys of a chunk; returns the result of each, in order.
    ///
    /// # Errors
    /// `NotFound` or `Conflict` if there is no such app with a namespace; `Conflict` if the move is finished; `Full`;
    /// the errors of the log.
    pub async fn import(&self, chunk: KeyImportChunk) -> Result<Vec<MovedKey>> {
        let scope = self
            .scope(chunk.app.as_deref(), chunk.db, chunk.may_sign_in)
            .await?;
        self.refuse_if_finished(&chunk)?;
        let now = self.keyspace.now();
        let mut examined = Vec::new();
        let mut results = Vec::new();
        let mut outdated = Vec::new();
        for key in &chunk.keys {
            let mut examination = self.examine(&scope, key, now);
            if examination.is_outdated {
                outdated.push(key.key.0.as_slice());
            }
            results.push(examination.withheld.take());
            examined.push(examination);
        }
        self.invalidate(&scope, &outdated).await?;
        let results = self.write_keys(&scope, &chunk.keys, results, now).await?;
        let mut moved = Vec::new();
        for ((key, examination), result) in chunk.keys.iter().zip(examined).zip(results) {
            // asked again, because the app's first write may have come meanwhile
            let is_in_use = !self.is_untouched(&scope, &key.key.0);
            moved.push(MovedKey {
                result,
                role: examination.role,
                is_late: examination.has_changed && is_in_use,
            });
        }
        Ok(moved)
    }

    /// Completes the results.
    async fn write_keys(
        &self,
        scope: &Scope,
        keys: &[ImportedKey],
        mut results: Vec<Option<KeyImportResult>>,
        now: Millis,
    ) -> Result<Vec<KeyImportResult>> {
        for _ in 0..COMPARE_AND_SET_TRIES_MAX {
            self.write_open_keys(scope, keys, &mut results, now).await?;
            if results.iter().all(Option::is_some) {
                return Ok(results.into_iter().flatten().collect());
            }
            self.keyspace.ensure_fresh().await?;
        }
        Err(Error::OutcomeUnknown)
    }

    /// Writes the keys that have no result yet. A key gets none if an app or another import changes it meanwhile.
    async fn write_open_keys(
        &self,
        scope: &Scope,
        keys: &[ImportedKey],
        results: &mut [Option<KeyImportResult>],
        now: Millis,
    ) -> Result<()> {
        let mut new_strings = Vec::new();
        let mut overwritten = Vec::new();
        for (key, result) in keys
            .iter()
            .zip(results)
            .filter(|(_, result)| result.is_none())
        {
            match self.plan(scope, key, now) {
                Plan::Nothing(known) => *result = Some(known),
                Plan::CreateString => new_strings.push((key, result)),
                Plan::Overwrite(version) => {
                    overwritten.push(self.prepare_overwrite(scope, key, version, now, result));
                }
            }
        }
        for part in new_strings.chunks_mut(KEYS_PER_OP * CONCURRENT_OPS_MAX) {
            let mut writes = Vec::new();
            for batch in part.chunks_mut(KEYS_PER_OP) {
                writes.push(self.create_strings(scope, batch, now));
            }
            join_all(writes).await.into_iter().collect::<Result<()>>()?;
        }
        self.overwrite_all(scope, overwritten, now).await
    }

    fn plan(&self, scope: &Scope, key: &ImportedKey, now: Millis) -> Plan {
        match key.over {
            OverwriteCondition::Anything => return Plan::Overwrite(None),
            OverwriteCondition::Never => return Plan::Nothing(KeyImportResult::Kept),
            OverwriteCondition::Nothing => {}
        }
        let generation = self.keyspace.state.generation();
        let reader = self.keyspace.reader(&generation, scope);
        let entry = match reader.with_txn(&WorkLimit::default(), |txn| txn.key_state(&key.key.0)) {
            KeyState::Live(entry) => entry,
            KeyState::Tombstone => return Plan::Nothing(KeyImportResult::Kept),
            KeyState::Absent => return plan_for_absent(key),
        };
        let is_same = is_stored(reader, key);
        let later_by_ms = deadline(key, now).saturating_sub(entry.deadline());
        let is_current = is_same && later_by_ms.abs() <= DEADLINE_TOLERANCE_MS;
        match entry.provenance() {
            Provenance::Imported if is_current => Plan::Nothing(KeyImportResult::Same),
            Provenance::Imported => Plan::Overwrite(Some(entry.index())),
            Provenance::Local | Provenance::ChangedAfterImport if is_same => {
                Plan::Nothing(KeyImportResult::Same)
            }
            Provenance::Local | Provenance::ChangedAfterImport => {
                Plan::Nothing(KeyImportResult::Kept)
            }
        }
    }

    /// Creates strings unless they exist, as one batch, and sets their results.
    async fn create_strings(
        &self,
        scope: &Scope,
        batch: &mut [(&ImportedKey, &mut Option<KeyImportResult>)],
        now: Millis,
    ) -> Result<()> {
        let today = self.keyspace.log.to_date(now);
        let calls = batch
            .iter()
            .filter_map(|(key, _)| set_call(key, today, &["NX"]))
            .collect();
        let replies = self.run_pipeline(scope, calls).await?;
        for ((key, result), reply) in batch.iter_mut().zip(replies) {
            **result = match reply {
                Reply::Error(why) => Some(self.reject_key(scope, key, &why)?),
                Reply::Null => None,
                _ => Some(KeyImportResult::Written),
            };
        }
        Ok(())
    }

    /// Runs commands that do not depend on each other, in as many steps as the leader needs.
    async fn run_pipeline(&self, scope: &Scope, calls: Vec<Call>) -> Result<Vec<Reply>> {
        let mut replies = Vec::with_capacity(calls.len());
        while replies.len() < calls.len() {
            let commands = Commands {
                scope: scope.clone(),
                calls: calls[replies.len()..].to_vec(),
                watched: Vec::new(),
                is_atomic: false,
            };
            match self
                .keyspace
                .log
                .submit(Op::RunCommands(Box::new(commands)))
                .await?
            {
                Outcome::Replies(more) if !more.is_empty() => replies.extend(more),
                other => {
                    return Err(Error::Internal(format!(
                        "unexpected outcome of an import: {other:?}"
                    )));
                }
            }
        }
        Ok(replies)
    }

    /// Reports a key that cannot be written. Out of memory ends the whole import, unless the key is cached.
    fn reject_key(&self, scope: &Scope, key: &ImportedKey, why: &str) -> Result<KeyImportResult> {
        let why = match why.starts_with("OOM") {
            true if self.is_cached(scope, key) => "there is no room for it in the app's cache",
            true => return Err(Error::Full),
            false => why,
        };
        Ok(KeyImportResult::Refused { why: why.into() })
    }

    fn is_cached(&self, scope: &Scope, key: &ImportedKey) -> bool {
        let generation = self.keyspace.state.generation();
        let reader = self.keyspace.reader(&generation, scope);
        first_write::find_role(reader, key, None) == KeyRole::Cache
    }

    /// Whether an app has deleted this key after an import, and it was no session of a user.
    fn has_removable_tombstone(&self, scope: &Scope, key: &ImportedKey) -> bool {
        let tombstone_key = Key::ended_import(&scope.key(&key.key.0));
        let tombstone = self.keyspace.state.generation().entries.get(&tombstone_key);
        tombstone.is_some_and(|entry| entry.provenance() == Provenance::ChangedAfterImport)
    }

    fn version(&self, scope: &Scope, key: &ImportedKey) -> u64 {
        let generation = self.keyspace.state.generation();
        self.keyspace
            .reader(&generation, scope)
            .watch_key(&key.key.0)
            .index
    }

    /// The rights of the import. Afterwards, this node has every acknowledged write.
    async fn scope(&self, app: Option<&str>, db: u8, may_sign_in: bool) -> Result<Scope> {
        if db >= DATABASES {
            return Err(Error::BadRequest("there are 16 databases".into()));
        }
        let mut rights = AppScope::of_import(may_sign_in && app.is_none());
        match app {
            Some(name) => {
                let app = app_keys::load_app_with_namespace(self.keyspace, name).await?;
                rights.keys = app.keys;
                rights.share = app.share;
            }
            None => self.keyspace.ensure_fresh().await?,
        }
        Ok(Scope {
            db,
            app: Some(rights),
            session_prefix: self.session_prefix.as_str().into(),
            // a key removed at the source is not written again by late requests, so it needs no
            // tombstone
            delete_guard_ms: 0,
        })
    }
}

fn plan_for_absent(key: &ImportedKey) -> Plan {
    match key.holds {
        ImportedValue::Nothing => Plan::Nothing(KeyImportResult::Written),
        ImportedValue::Text(_) => Plan::CreateString,
        _ => Plan::Overwrite(Some(0)),
    }
}
