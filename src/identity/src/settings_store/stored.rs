//! Stored settings: the decoded settings of the cluster, and the draft of a change to them.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use sojourn_base::config::{Setting, SettingValues, Value, ValueKey};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::state::{AppRecord, Key};

use super::record::{SettingsRecord, StoredValue};
use crate::access::impact::AccessReport;

pub(crate) fn settings_key() -> Key {
    Key::setting("settings")
}

/// The key of the secret that signs cookies while `sessions.secrets` is empty.
pub(crate) fn cookie_secret_key() -> Key {
    Key::setting("cookie_secret")
}

/// The settings that this node has applied.
pub(crate) struct StoredSettings {
    /// `None` while the nodes use their own settings files. Then `values` has only the records of apps.
    pub(super) encoded: Option<Bytes>,
    pub(super) apps_version: u64,
    pub(super) data_key: Option<[u8; 32]>,
    pub record: SettingsRecord,
    pub values: SettingValues,
    /// Secrets that this node cannot decrypt. `values` has those of its file, or random ones.
    pub unreadable: Vec<ValueKey>,
}

/// The settings as they will be after a change.
pub(crate) struct Draft {
    pub values: SettingValues,
    /// Its values, history and logos follow when it is written.
    pub record: SettingsRecord,
    /// Values that count as changed even if they are equal.
    pub rewritten: BTreeSet<ValueKey>,
    /// Records of apps that are written as they are, instead of being derived from the values.
    pub app_records: BTreeMap<String, AppRecord>,
    /// Rules that follow a file's change, although the file does not name them. The assessment adds them to `values`.
    pub derived_rules: SettingValues,
    /// `None` until its impact on access was assessed.
    pub access: Option<AccessReport>,
}

impl StoredSettings {
    pub fn is_in_cluster(&self) -> bool {
        self.encoded.is_some()
    }

    /// # Errors
    /// `Conflict` while the nodes use their own settings files.
    pub fn check_is_in_cluster(&self) -> Result<()> {
        let in_files = || Error::Conflict(text!("refusal-settings-in-files"));
        self.is_in_cluster().then_some(()).ok_or_else(in_files)
    }

    /// Whether only commands and files can change them.
    pub fn is_locked(&self) -> bool {
        self.values.contains(&ValueKey::Setting(Setting::Locked))
    }

    pub fn draft(&self) -> Draft {
        Draft {
            values: self.values.clone(),
            record: self.record.clone(),
            rewritten: BTreeSet::new(),
            app_records: BTreeMap::new(),
            derived_rules: SettingValues::default(),
            access: None,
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
