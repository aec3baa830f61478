//! Holders: which apps have a key, by its namespace or its prefix.

use std::collections::{BTreeMap, HashMap};

use sojourn_store::state::key::split_database;
use sojourn_store::state::{AppKeys, AppRecord, Entries, Entry};

#[derive(Default)]
pub(crate) struct Holders {
    by_namespace: HashMap<String, Vec<String>>,
    by_prefix: BTreeMap<Vec<u8>, Vec<String>>,
}

impl Holders {
    pub fn of(entries: &Entries) -> Self {
        let mut holders = Self::default();
        for app in entries
            .apps()
            .into_iter()
            .filter(AppRecord::has_redis_access)
        {
            match &app.keys {
                AppKeys::Namespace(name) => {
                    holders
                        .by_namespace
                        .insert(name.to_string(), vec![app.name]);
                }
                AppKeys::Prefixes(prefixes) => {
                    for prefix in prefixes.iter() {
                        let names = holders.by_prefix.entry(prefix.to_vec()).or_default();
                        names.push(app.name.clone());
                    }
                }
            }
        }
        holders
    }

    /// The names of the apps. None has a session that Sojourn created, even if it can read it.
    pub fn find(&self, entry: &Entry) -> &[String] {
        let Some((db, raw)) =
            split_database(entry.key()).filter(|_| !entry.is_created_by_sojourn())
        else {
            return &[];
        };
        let names = match db.namespace {
            Some(namespace) => self.by_namespace.get(namespace),
            None => {
                // the longest prefix first
                let mut prefixes = self.by_prefix.iter().rev();
                prefixes.find_map(|(prefix, names)| raw.starts_with(prefix).then_some(names))
            }
        };
        names.map_or(&[], Vec::as_slice)
    }
}
