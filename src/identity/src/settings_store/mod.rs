//! Settings store: reads and writes the settings in the cluster.
//!
//! They are one entry (`record`), so a change is one compare-and-set: it was checked against exactly
//! the settings that it replaces. What follows from it is written in the same step (`write`): the
//! records of apps (`app_records`), logos, and the memory limit that the leader enforces.
//!
//! No draft is written before `sojourn_access::impact` has assessed it; `settings` has all other checks.
//! That `assessment` also keeps commands from changing what a file owns (`owners`).
//! The apps and rules of an earlier release need a `conversion`.
//! Secrets are encrypted with the data key, each by itself, so that a lost key loses no access rule.

mod activity;
mod app_records;
mod assessment;
mod cache_rules;
pub(crate) mod consent;
pub(crate) mod conversion;
mod finding;
pub(crate) mod old_settings;
pub(crate) mod owners;
pub(crate) mod record;
mod session_rules;
pub(crate) mod stored;
mod via;
mod write;

use std::sync::{Arc, OnceLock};

pub(super) use app_records::{is_in_app_record, read_record, to_record};
use bytes::Bytes;
pub use consent::{Consent, Consequences};
use conversion::Conversion;
pub use finding::{FindingKind, SettingsFinding};
use old_settings::OldSettings;
use parking_lot::Mutex;
pub use record::ChangeWay;
pub(super) use record::{SettingsRecord, SettingsRevision, StoredValue, Trial};
use sojourn_access::AccessEntries;
use sojourn_base::config::{Config, Logo, OwnValues, SettingValues, Value, ValueKey, ValueKind};
use sojourn_base::random;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{Entries, Key, State, codec};
pub(crate) use stored::{Draft, StoredSettings, cookie_secret_key, settings_key};
use tokio::sync::Semaphore;
pub(super) use write::{has_redis_app, is_new_value};

use crate::audit::recorder::Recorder;
use crate::users::admins::Admins;

fn logo_key(id: &str) -> Key {
    Key::setting(&format!("logo:{id}"))
}

fn read_bytes(entries: &Entries, key: &Key) -> Option<Bytes> {
    Some(Bytes::copy_from_slice(entries.get(key)?.value()))
}

/// Reads and writes the cluster-wide settings.
pub struct SettingsStore {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    /// The configuration with which this node started.
    pub(crate) own_config: Arc<Config>,
    /// The cluster-wide values in it.
    pub(crate) own_values: Arc<OwnValues>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) admins: Arc<Admins>,
    /// Only tests have none.
    pub(crate) conversion: OnceLock<Conversion>,
    /// What was decoded last.
    pub(crate) stored_settings: Mutex<Option<Arc<StoredSettings>>>,
    /// One permit, for the change that this node submits.
    pub(crate) settings_turn: Semaphore,
}

impl SettingsStore {
    /// The settings in the state of this node. They are decoded only after a change.
    pub(crate) fn stored_settings(&self) -> Arc<StoredSettings> {
        let mut cached = self.stored_settings.lock();
        let is_current = |stored: &&Arc<StoredSettings>| {
            let entry = self.state.current().entries.get(&settings_key());
            stored.encoded.as_deref() == entry.as_ref().map(|entry| entry.value())
                && stored.apps_version == self.state.apps_version()
                && (stored.is_in_cluster() || stored.has_old_data == self.has_old_data())
                && (stored.unreadable.is_empty() || stored.data_key == self.log.known_data_key())
        };
        if let Some(stored) = cached.as_ref().filter(is_current) {
            return stored.clone();
        }
        // the records of apps change in the same step
        let _applying_waits = self.state.read_guard();
        let generation = self.state.generation();
        let stored = Arc::new(self.decode_settings(&generation.entries));
        cached.insert(stored).clone()
    }

    /// The names of the secret settings whose values every node can read.
    pub fn list_readable_secrets(&self) -> Vec<String> {
        let stored = self.stored_settings();
        let values = if stored.is_in_cluster() {
            &stored.values
        } else {
            &self.own_values.values
        };
        let secrets = values
            .iter()
            .filter(|(key, value)| StoredValue::needs_key(key) && !key.is_default(value));
        secrets.map(|(key, _)| key.to_string()).collect()
    }

    fn decode_settings(&self, entries: &Entries) -> StoredSettings {
        let encoded = read_bytes(entries, &settings_key());
        let record = encoded.as_deref().map(codec::decode).transpose();
        let record = record.inspect_err(|error| {
            tracing::error!(%error, "cannot decode the settings of the cluster; this node uses its local \
                                     configuration");
        });
        let mut stored = StoredSettings {
            encoded: encoded.filter(|_| record.is_ok()),
            apps_version: self.state.apps_version(),
            data_key: self.log.known_data_key(),
            record: record.ok().flatten().unwrap_or_default(),
            values: SettingValues::default(),
            unreadable: Vec::new(),
            entries: OnceLock::new(),
            old: None,
            has_old_data: self.has_old_data(),
            local_entries: None,
        };
        for (key, slot) in &stored.record.slots {
            let (Ok(key), Some(value)) = (key.parse::<ValueKey>(), &slot.value) else {
                continue;
            };
            let value = value.open(&key, stored.data_key.as_ref()).or_else(|| {
                stored.unreadable.push(key.clone());
                self.replace_secret(&key)
            });
            stored.values.set(&key, value.unwrap_or(Value::UNSET));
        }
        for app in entries.apps() {
            read_record(&app, &mut stored.values);
        }
        let ids = stored.values.logo_ids();
        let contents = ids.filter_map(|(_, id)| read_bytes(entries, &logo_key(id)));
        let logos = contents.filter_map(|content| Logo::from_content(content).ok());
        for logo in logos.collect::<Vec<_>>() {
            stored.values.add_logo(logo);
        }
        if !stored.has_stored_entries() {
            let old = OldSettings::stored(stored.values, &stored.record);
            stored.values = self.convert(&old);
            stored.old = Some(Arc::new(old));
        } else if !stored.is_in_cluster() && self.conversion.get().is_some() {
            stored.local_entries = Some(Arc::new(self.list_local_entries(&stored)));
        }
        stored
    }

    fn has_old_data(&self) -> bool {
        let conversion = self.conversion.get();
        conversion.is_some_and(|conversion| (conversion.has_old_data)())
    }

    pub(crate) fn convert(&self, old: &OldSettings) -> SettingValues {
        match self.conversion.get() {
            Some(conversion) => (conversion.convert)(old),
            None => old.values.clone(),
        }
    }

    /// Notes in a `record` what the `converted` values have copied from other entries.
    pub(crate) fn note_copies(
        &self,
        old: &OldSettings,
        converted: &SettingValues,
        record: &mut SettingsRecord,
    ) {
        if let Some(found) = self.conversion.get() {
            conversion::write_copies(&(found.list_copies)(old, converted), record);
        }
    }

    /// The entries by which this node decides while the cluster has no settings.
    fn list_local_entries(&self, stored: &StoredSettings) -> AccessEntries {
        // without the file's rules, the conversion would keep their hosts open
        if !stored.has_old_data || !self.own_values.entry_problems.is_empty() {
            return AccessEntries::new(&self.own_config.access, self.own_config.apps.clone());
        }
        let file = &self.own_values.values;
        AccessEntries::of(&self.convert(&OldSettings {
            local_file: Some(file.clone()),
            ..OldSettings::of_file(file, &stored.values)
        }))
    }

    /// What stands for a secret that cannot be decrypted. Without one, the Redis port might be open.
    fn replace_secret(&self, key: &ValueKey) -> Option<Value> {
        let own = self.own_values.values.get(key);
        let own = own.filter(|own| !key.is_default(own));
        let must_exist = matches!(key.kind(), ValueKind::Password | ValueKind::ClientSecret);
        let random = || must_exist.then(|| random::token::<32>().into());
        own.cloned().or_else(random)
    }
}
