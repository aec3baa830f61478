//! Stored settings: the decoded settings of the cluster, and the draft of a change to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use sojourn_access::impact::AccessReport;
use sojourn_access::{AccessEntries, Intent};
use sojourn_base::config::{Setting, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_store::state::{Key, State, codec};

use super::finding::SettingsFinding;
use super::old_settings::OldSettings;
use super::record::{SettingsRecord, StoredValue};

const NOT_IN_CLUSTER: &str = "the cluster has no cluster-wide settings yet, so each node uses its own configuration\n\
                              hint: run `sojourn cluster upgrade` on the node whose configuration all nodes should use";

pub(crate) fn settings_key() -> Key {
    Key::setting("settings")
}

/// The key of the secret that signs cookies while `sessions.secrets` is empty.
pub(crate) fn cookie_secret_key() -> Key {
    Key::setting("cookie_secret")
}

/// The settings for stale reads in the state of a backup, each as `key = value`.
pub(crate) fn list_stale_read_settings(state: &State) -> Vec<String> {
    let entry = state.current().entries.get(&settings_key());
    let record = entry.and_then(|entry| codec::decode::<SettingsRecord>(entry.value()).ok());
    let mut slots = record.unwrap_or_default().slots;
    let mut lines = Vec::new();
    for setting in [Setting::ClusterStaleReads, Setting::ClusterEdgeStaleReads] {
        let key = ValueKey::Setting(setting).to_string();
        if let Some(StoredValue::Json(value)) = slots.remove(&key).and_then(|slot| slot.value) {
            lines.push(format!("{key} = {value}"));
        }
    }
    lines
}

/// The settings that this node has applied.
pub(crate) struct StoredSettings {
    /// `None` while the nodes use their own settings files. Then `values` has only the records of apps.
    pub(super) encoded: Option<Bytes>,
    pub(super) apps_version: u64,
    pub(super) data_key: Option<[u8; 32]>,
    pub record: SettingsRecord,
    /// Until the migration has stored the entries, these have what it would store.
    pub values: SettingValues,
    /// Secrets that this node cannot decrypt. `values` has those of its file, or random ones.
    pub unreadable: Vec<ValueKey>,
    pub(super) entries: OnceLock<Arc<AccessEntries>>,
    /// What `values` were converted from, until the migration has stored them.
    pub old: Option<Arc<OldSettings>>,
    pub(super) has_old_data: bool,
    /// The entries of this node's file, while the cluster has no settings.
    pub local_entries: Option<Arc<AccessEntries>>,
}

/// The settings as they will be after a change.
pub(crate) struct Draft {
    pub values: SettingValues,
    /// Its values, history and logos follow when it is written.
    pub record: SettingsRecord,
    /// Values that count as changed even if they are equal.
    pub rewritten: BTreeSet<ValueKey>,
    /// Changed values that mean the same as before, each with the revision at which that last changed.
    pub restated: BTreeMap<ValueKey, u64>,
    pub intent: Intent,
    /// `None` until its impact on access was assessed.
    pub access: Option<AccessReport>,
    /// What the check of the change has found.
    pub findings: Vec<SettingsFinding>,
    pub undone_revision: Option<u64>,
}

impl StoredSettings {
    pub fn is_in_cluster(&self) -> bool {
        self.encoded.is_some()
    }

    /// # Errors
    /// `Conflict` while the nodes use their own settings files.
    pub fn check_is_in_cluster(&self) -> Result<()> {
        let in_files = || Error::Conflict(NOT_IN_CLUSTER.into());
        self.is_in_cluster().ok_or_else(in_files)
    }

    /// Whether only commands and files can change them.
    pub fn is_locked(&self) -> bool {
        self.values.contains(&ValueKey::Setting(Setting::Locked))
    }

    pub fn entries(&self) -> &Arc<AccessEntries> {
        self.entries
            .get_or_init(|| Arc::new(AccessEntries::of(&self.values)))
    }

    pub fn draft(&self) -> Draft {
        Draft {
            values: self.values.clone(),
            record: self.record.clone(),
            rewritten: BTreeSet::new(),
            restated: BTreeMap::new(),
            intent: Intent::default(),
            access: None,
            findings: Vec::new(),
            undone_revision: None,
        }
    }

    /// A value of the history or of a trial, which may be unset. `None` if this node cannot decrypt it.
    pub fn open(&self, key: &ValueKey, value: Option<&StoredValue>) -> Option<Value> {
        value.map_or(Some(Value::UNSET), |value| {
            value.open(key, self.data_key.as_ref())
        })
    }
}

impl Draft {
    /// The keys of the values that change.
    pub fn changed_keys(&self, before: &StoredSettings) -> BTreeSet<ValueKey> {
        let differing = before.values.differences(&self.values).into_iter();
        differing.chain(self.rewritten.iter().cloned()).collect()
    }
}
