//! Import checks: the apps whose move from Redis is not finished, so that their deleted keys still use memory.

use sojourn_store::state::finished_imports::FinishedImports;
use sojourn_store::state::{AppKeys, Entries, Entry, Key, State};

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

const FINISH_HINT: &str = "once no instance of the app uses Redis, free them with `sojourn import --finish --app NAME`, \
    or with --prefix for an app with prefixes";

/// An app with records of deletions, which keep a later import from bringing the keys back.
#[derive(Debug, Clone)]
pub struct UnfinishedImport {
    app: String,
    record_bytes: u64,
}

impl UnfinishedImport {
    /// All nodes have the same entries, so this asks no other.
    pub async fn collect(state: &State) -> Vec<Self> {
        let generation = state.generation();
        // the first count after a change of the apps reads all entries
        let found = tokio::task::spawn_blocking(move || Self::find_all(&generation.entries));
        found.await.unwrap_or_default()
    }

    fn find_all(entries: &Entries) -> Vec<Self> {
        let apps = entries.apps().into_iter();
        apps.filter(|app| is_moving(entries, &app.keys))
            .map(|app| Self {
                record_bytes: entries.bytes_of_import_records(&app.keys),
                app: app.name,
            })
            .filter(|import| import.record_bytes > 0)
            .collect()
    }
}

/// Revocations leave a few records in any app. They are not worth a note.
fn is_moving(entries: &Entries, keys: &AppKeys) -> bool {
    let namespace = keys.namespace();
    let stored = entries.get(&Key::finished_imports(namespace));
    let finished = FinishedImports::decode(stored.as_ref().map(Entry::value));
    let mut prefixes = keys.prefixes().iter();
    let is_finished = prefixes.all(|prefix| finished.covers(prefix));
    entries.get(&Key::import_sources(namespace)).is_some() && !is_finished
}

pub fn check_unfinished_imports(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let findings = facts.unfinished_imports.iter().map(|import| {
        let message = format!(
            "the import into the app {} is not finished, so records of deleted keys use {} KiB of its memory",
            import.app,
            import.record_bytes.div_ceil(1 << 10)
        );
        StatusFinding::new(message, FINISH_HINT).about(Subject::App(import.app.clone()))
    });
    findings.collect()
}
