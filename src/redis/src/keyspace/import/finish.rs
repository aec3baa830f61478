//! Finish: ends a move from Redis, and frees the records of the keys that apps have deleted since the import.
//!
//! Without these records, an import would bring the keys back. So the node refuses it until the operator resumes
//! the move.

use bytes::Bytes;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::FORGET_DELETIONS;
use sojourn_store::decide::{Reply, Scope};
use sojourn_store::state::finished_imports::FinishedImports;
use sojourn_store::state::{Entry, Key};

use super::KeyImporter;
use super::messages::{ImportExtent, KeyImportChunk};

impl KeyImporter<'_> {
    /// Returns the number of removed records. It is safe to repeat.
    ///
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn finish(&self, extent: &ImportExtent) -> Result<u64> {
        // first, so that apps add no records meanwhile
        let mut scope = self.set_finished(extent, true).await?;
        let keyspace = self.keyspace;
        let recorded =
            keyspace.scan_entries(&scope, keyspace.now(), |reader| reader.recorded_deletions());
        let recorded = recorded.await?;
        let mut removed = 0;
        for (db, mut names) in recorded {
            names.retain(|raw| {
                let mut prefixes = extent.prefixes.iter();
                prefixes.any(|prefix| raw.starts_with(prefix.as_bytes()))
            });
            scope.db = db;
            let reply = keyspace.remove_in_batches(&scope, FORGET_DELETIONS.name, &names);
            match reply.await? {
                Reply::Int(count) => removed += count.unsigned_abs(),
                other => return Err(Error::internal("removing records", format!("{other:?}"))),
            }
        }
        Ok(removed)
    }

    /// Admits imports again, and records deletions for them.
    ///
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn resume(&self, extent: &ImportExtent) -> Result<()> {
        self.set_finished(extent, false).await.map(drop)
    }

    async fn set_finished(&self, extent: &ImportExtent, is_finished: bool) -> Result<Scope> {
        let app = extent.app.as_deref();
        let scope = self.scope(app, 0, false).await?;
        let update = |stored: Option<Bytes>| {
            let mut finished = FinishedImports::decode(stored.as_deref());
            for prefix in &extent.prefixes {
                finished.set(prefix, is_finished);
            }
            finished.encode().map(Bytes::from)
        };
        self.keyspace
            .update_internal_key(&scope, &Key::finished_imports(app), update)
            .await?;
        Ok(scope)
    }

    pub(super) fn read_finished(&self, app: Option<&str>) -> FinishedImports {
        let key = Key::finished_imports(app);
        let stored = self.keyspace.state.live_entry(&key, self.keyspace.now());
        FinishedImports::decode(stored.as_ref().map(Entry::value))
    }

    /// Stops an import that was still running when its move was finished.
    pub(super) fn refuse_if_finished(&self, chunk: &KeyImportChunk) -> Result<()> {
        let finished = self.read_finished(chunk.app.as_deref());
        if chunk.keys.iter().any(|key| finished.covers(&key.key.0)) {
            let why = "the move has been finished with `sojourn import --finish`\nhint: to resume it, run the \
                       command again";
            return Err(Error::Conflict(why.into()));
        }
        Ok(())
    }
}
