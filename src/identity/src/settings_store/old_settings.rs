//! Old settings: the apps and rules as an earlier release has stored them, for their `conversion`.

use serde_json::Value as Json;
use sojourn_base::config::SettingValues;

use super::record::{SettingsRecord, Slot, StoredValue};

/// Begins the slot of a removed app.
pub(super) const REMOVED_APPS: &str = "remnants.";

/// The settings as an earlier release has stored them.
#[derive(Clone, Default)]
pub struct OldSettings {
    pub values: SettingValues,
    pub removed_apps: Vec<RemovedApp>,
    /// The file by which a node serves while the cluster has no settings. `values` includes it.
    pub local_file: Option<SettingValues>,
}

/// What a removed or moved app has left at its URL.
#[derive(Clone)]
pub struct RemovedApp {
    /// `NAME@HOST/PATH`.
    pub name: String,
    pub record: Json,
    /// Whether it is not newer than the last `settings apply`.
    pub precedes_apply: bool,
}

impl OldSettings {
    pub(super) fn stored(values: SettingValues, record: &SettingsRecord) -> Self {
        let read = |(key, slot): (&String, &Slot)| {
            let name = key.strip_prefix(REMOVED_APPS)?;
            let StoredValue::Json(text) = slot.value.as_ref()? else {
                return None;
            };
            Some(RemovedApp {
                name: serde_json::from_str(name).ok()?,
                record: serde_json::from_str(text).unwrap_or_default(),
                precedes_apply: slot.revision <= record.decided_at,
            })
        };
        Self {
            values,
            removed_apps: record.slots.iter().filter_map(read).collect(),
            local_file: None,
        }
    }

    /// The first settings that a `file` would give a cluster with these records of apps.
    pub(crate) fn of_file(file: &SettingValues, apps: &SettingValues) -> Self {
        let mut values = apps.clone();
        values.apply(file);
        Self {
            values,
            ..Self::default()
        }
    }
}
