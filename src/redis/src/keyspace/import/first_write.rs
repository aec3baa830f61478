//! First write: whether an app has begun to use the keys that an import copies.
//!
//! Until then, an import copies everything. Afterwards, a cached value of the other server may be older than what the
//! app has invalidated here. So a cached key that changes there is deleted here, and none is written.

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::decide::redis::{AppScope, CommandReader, KeyState, WorkLimit};
use sojourn_store::decide::{Call, Scope};
use sojourn_store::state::key::split_database;
use sojourn_store::state::{Entry, Key, Provenance};

use super::KeyImporter;
use super::messages::{
    ImportExtent, ImportedKey, ImportedValue, KeyImportResult, KeyRole, MoveState,
};
use super::values::is_stored;
use crate::keyspace::caches::remove_old_values;

/// A copy outlives its original by the time that the import took to send it.
const COPY_DELAY_MAX_MS: i64 = 30_000;

/// What a key is, before it is written.
pub(super) struct Examination {
    pub role: KeyRole,
    /// Whether the other server has changed it, as far as the command or the earlier copy shows.
    pub has_changed: bool,
    /// The result for a cached key that must not be written.
    pub withheld: Option<KeyImportResult>,
    /// Whether such a key must be deleted here.
    pub is_outdated: bool,
}

impl KeyImporter<'_> {
    /// Has the leader note the first write to these keys, unless an app may have written already.
    ///
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn begin_move(&self, extent: &ImportExtent) -> Result<()> {
        let app = extent.app.as_deref();
        let scope = self.scope(app, 0, false).await?;
        let keyspace = self.keyspace;
        let prefixes = extent.prefixes.clone();
        let find = move |reader: CommandReader<'_>| find_unused(reader, prefixes);
        for prefix in keyspace.scan_entries(&scope, keyspace.now(), find).await? {
            let marker = Key::untouched_import(app, &prefix);
            keyspace
                .update_internal_key(&scope, &marker, |_| Some(Bytes::from_static(b"1")))
                .await?;
        }
        Ok(())
    }

    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn describe_move(&self, extent: &ImportExtent) -> Result<MoveState> {
        let scope = self.scope(extent.app.as_deref(), 0, false).await?;
        // the leader makes room for the last keys only when it decides the next command
        self.run_pipeline(&scope, vec![Call::new(["exists", ""])])
            .await?;
        self.keyspace.ensure_fresh().await?;
        let mut prefixes = extent.prefixes.iter();
        let is_untouched = prefixes.all(|prefix| self.is_untouched(&scope, prefix.as_bytes()));
        let generation = self.keyspace.state.generation();
        let caches = generation.entries.app_caches().unwrap_or_default();
        let mut rules = caches.iter().map(|cache| &cache.rule);
        Ok(MoveState {
            has_cache: rules.any(|rule| rule.keys.overlaps(scope.keys())),
            has_app_written: !is_untouched,
            has_evicted: self.keyspace.evictions.seen_by(&scope) > 0,
        })
    }

    /// Whether it is certain that no app has written here since the move of this key began.
    pub(super) fn is_untouched(&self, scope: &Scope, raw: &[u8]) -> bool {
        let entries = &self.keyspace.state.generation().entries;
        has_any_prefix(raw, &entries.untouched_prefixes(scope.namespace()))
    }

    pub(super) fn examine(&self, scope: &Scope, key: &ImportedKey, now: Millis) -> Examination {
        let raw = &key.key.0;
        let generation = self.keyspace.state.generation();
        let reader = self.keyspace.reader(&generation, scope);
        let entry = self.keyspace.state.live_entry(&scope.key(raw), now);
        let role = find_role(reader, key, entry.as_ref());
        let is_withheld = role == KeyRole::Cache && !self.is_untouched(scope, raw);
        let is_live = key.holds != ImportedValue::Nothing;
        let state = reader.with_txn(&WorkLimit::default(), |txn| txn.key_state(raw));
        let (differs, unchanged_result) = match state {
            KeyState::Live(copy) if copy.provenance() == Provenance::Imported => {
                let has_just_expired = !is_live && copy.deadline() < now + COPY_DELAY_MAX_MS;
                if is_stored(reader, key) {
                    (false, KeyImportResult::Same)
                } else {
                    (!has_just_expired, KeyImportResult::Cached)
                }
            }
            KeyState::Live(_) | KeyState::Tombstone => (false, KeyImportResult::Kept),
            KeyState::Absent => (false, KeyImportResult::Cached),
        };
        let result = if key.has_changed {
            KeyImportResult::Cached
        } else {
            unchanged_result
        };
        let has_changed = key.has_changed || differs;
        let is_old_copy = result == KeyImportResult::Cached && entry.is_some();
        Examination {
            role,
            has_changed,
            is_outdated: is_withheld && (has_changed || is_old_copy),
            withheld: is_withheld.then_some(result),
        }
    }

    /// Deletes these keys if they are cached, whoever has written them.
    pub(super) async fn invalidate(&self, scope: &Scope, names: &[&[u8]]) -> Result<()> {
        // an import does not see a key that the app has deleted and written again
        let app = scope.app.clone().map(|import| AppScope {
            name: String::new(),
            ..import
        });
        let scope = Scope {
            app,
            ..scope.clone()
        };
        let deletion = Call::new([b"del".as_slice()].iter().chain(names));
        remove_old_values(self.keyspace, &scope, &[deletion]).await
    }
}

/// `entry` is what the key holds here. Only if both values are cached is the key.
pub(super) fn find_role(
    reader: CommandReader<'_>,
    key: &ImportedKey,
    entry: Option<&Entry>,
) -> KeyRole {
    let raw = &key.key.0;
    let work = WorkLimit::default();
    let is_session = match &key.holds {
        ImportedValue::Text(value) => {
            reader.with_txn(&work, |txn| txn.would_be_session(raw, &value.0))
        }
        // some sessions are known by their keys
        ImportedValue::Nothing => reader.with_txn(&work, |txn| txn.would_be_session(raw, &[])),
        ImportedValue::Hash(fields) => {
            let has_field = |name: &[u8]| fields.iter().any(|(field, _)| field.0 == name);
            reader.with_txn(&work, |txn| txn.would_be_hash_session(raw, has_field))
        }
        ImportedValue::List(_)
        | ImportedValue::Set(_)
        | ImportedValue::SortedSet(_)
        | ImportedValue::Stream(_) => {
            return KeyRole::Other;
        }
    };
    let entries = reader.entries;
    if is_session || entry.is_some_and(|entry| entries.sessions().is_session(entry)) {
        return KeyRole::Session;
    }
    let caches = entries.app_caches().unwrap_or_default();
    let mut rules = caches.iter().map(|cache| &cache.rule);
    if rules.any(|rule| rule.covers_key(reader.scope.database(), raw))
        && entry.is_none_or(|entry| entries.is_cached(entry))
    {
        KeyRole::Cache
    } else {
        KeyRole::Other
    }
}

/// Those of the prefixes that have no keys yet, except under an existing marker.
fn find_unused(reader: CommandReader<'_>, mut prefixes: Vec<String>) -> Vec<String> {
    let untouched = reader.entries.untouched_prefixes(reader.scope.namespace());
    for (_, entry) in reader.live_entries() {
        if let Some((_, raw)) = split_database(entry.key())
            && !entry.is_created_by_sojourn()
            && !has_any_prefix(raw, &untouched)
        {
            prefixes.retain(|prefix| !raw.starts_with(prefix.as_bytes()));
        }
    }
    // an existing marker must not be written again after an app has removed it
    prefixes.retain(|prefix| !has_any_prefix(prefix.as_bytes(), &untouched));
    prefixes
}

fn has_any_prefix(raw: &[u8], prefixes: &[String]) -> bool {
    let mut prefixes = prefixes.iter();
    prefixes.any(|prefix| raw.starts_with(prefix.as_bytes()))
}
