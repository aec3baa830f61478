//! Earlier imports: which keys they wrote, and from which servers.
//!
//! The command line asks its server for these keys, and deletes those that are gone.

use bytes::Bytes;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::redis::WorkLimit;
use sojourn_store::decide::{Call, Reply};
use sojourn_store::state::{Key, Provenance, codec};

use super::KeyImporter;
use super::messages::{
    Base64Bytes, EarlierImports, ImportSource, ImportSourcesChange, ImportedKeysPage,
};

/// Most sources that are remembered for a namespace. An import adds one for each database and prefix.
const SOURCES_MAX: usize = 1_000;

impl KeyImporter<'_> {
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn describe_earlier(&self, app: Option<&str>) -> Result<EarlierImports> {
        let scope = self.scope(app, 0, false).await?;
        let keyspace = self.keyspace;
        let databases =
            keyspace.scan_entries(&scope, keyspace.now(), |reader| reader.imported_databases());
        let stored = keyspace
            .state
            .live_entry(&Key::import_sources(app), keyspace.now());
        Ok(EarlierImports {
            are_marked: true,
            databases: databases.await?,
            sources: decode_sources(stored.as_ref().map(|entry| entry.value())),
            finished: self.read_finished(app),
            takes_streams: keyspace.log.is_upgraded(),
        })
    }

    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn change_sources(
        &self,
        app: Option<&str>,
        change: &ImportSourcesChange,
    ) -> Result<()> {
        let scope = self.scope(app, 0, false).await?;
        let update = |stored: Option<Bytes>| {
            let mut sources = decode_sources(stored.as_deref());
            sources.retain(|source| {
                !change.removed.contains(source) && !change.added.contains(source)
            });
            sources.extend(change.added.iter().cloned());
            sources.drain(..sources.len().saturating_sub(SOURCES_MAX));
            Some(codec::encode(&sources).into())
        };
        let key = Key::import_sources(app);
        self.keyspace
            .update_internal_key(&scope, &key, update)
            .await
    }

    /// A page of the keys that are marked as imported.
    ///
    /// # Errors
    /// Those of [`KeyImporter::import`].
    pub async fn list_imported(
        &self,
        app: Option<&str>,
        db: u8,
        cursor: u64,
    ) -> Result<ImportedKeysPage> {
        let scope = self.scope(app, db, false).await?;
        // matching is work, so the pattern ends a page of long keys early
        let scan = Call::new(["scan", &cursor.to_string(), "match", "*", "count", "1000"]);
        let reply = self.keyspace.run_listing(&scope, &scan).await?;
        let mut page = read_page(&reply)
            .ok_or_else(|| Error::Internal(format!("unexpected reply to a scan: {reply:?}")))?;
        let generation = self.keyspace.state.generation();
        let reader = self.keyspace.reader(&generation, &scope);
        reader.with_txn(&WorkLimit::default(), |txn| {
            page.keys.retain(|raw| {
                txn.live(&raw.0)
                    .is_some_and(|entry| entry.provenance() == Provenance::Imported)
            });
        });
        Ok(page)
    }
}

fn decode_sources(stored: Option<&[u8]>) -> Vec<ImportSource> {
    stored
        .and_then(|bytes| codec::decode(bytes).ok())
        .unwrap_or_default()
}

fn read_page(reply: &Reply) -> Option<ImportedKeysPage> {
    let Reply::Array(parts) = reply else {
        return None;
    };
    let [Reply::Bulk(cursor), Reply::Array(names)] = parts.as_slice() else {
        return None;
    };
    let keys = names.iter().filter_map(|name| match name {
        Reply::Bulk(raw) => Some(Base64Bytes(raw.to_vec())),
        _ => None,
    });
    Some(ImportedKeysPage {
        keys: keys.collect(),
        next_cursor: str::from_utf8(cursor).ok()?.parse().ok()?,
    })
}
