//! Snapshot: the apps and rules before or after a change, prepared for comparisons.

use sojourn_base::config::{AppConfig, SettingValues, ViaNodes};

use super::named_paths::NamedPaths;
use crate::{AccessEntries, AccessRules, Routes};

pub(super) struct Snapshot<'a> {
    pub values: &'a SettingValues,
    pub entries: &'a AccessEntries,
    pub rules: &'a AccessRules,
    /// Those of both snapshots that are compared.
    pub paths: &'a NamedPaths,
    pub routes: Routes,
    /// Sorted by name. Each `via` has the id of its node.
    pub apps: Vec<AppConfig>,
}

impl<'a> Snapshot<'a> {
    pub fn new(
        values: &'a SettingValues,
        entries: &'a AccessEntries,
        paths: &'a NamedPaths,
        via_nodes: &ViaNodes,
    ) -> Self {
        let mut apps = entries.apps.clone();
        for app in &mut apps {
            app.bind_via(via_nodes);
        }
        Self {
            values,
            entries,
            rules: &entries.rules,
            paths,
            routes: Routes::new(&apps),
            apps,
        }
    }

    pub fn app(&self, name: &str) -> Option<&AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }
}
