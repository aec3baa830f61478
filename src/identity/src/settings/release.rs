//! Release: `sojourn settings release` hands an app or a rule from the configuration file to the cluster.

use sojourn_base::config::ValueKey;
use sojourn_base::error::{Error, Result};

use super::Settings;
use crate::actor::Actor;
use crate::settings_store::owners::{Owner, Owners};
use crate::settings_store::{Draft, StoredSettings};

impl Settings {
    /// Whether only a configuration file can change this value.
    pub fn is_owned_by_file(&self, key: &ValueKey) -> bool {
        Owners::read(&self.settings_store.stored_settings().record).is_owned_by_file(key)
    }

    /// Lets commands change these entries, and the rules of these apps. Starts ignore them until `settings apply`.
    ///
    /// # Errors
    /// `BadRequest` if a key is no app or rule of the cluster; `Conflict` before the upgrade; those of the log.
    pub async fn release_entries(&self, entries: &[ValueKey]) -> Result<()> {
        let own = &self.own_values.values;
        let release = |before: &StoredSettings, draft: &mut Draft| {
            before.check_is_in_cluster()?;
            if !before.has_stored_entries() {
                let why = "no file owns apps or rules before the upgrade\nhint: run `sojourn cluster upgrade`";
                return Err(Error::Conflict(why.into()));
            }
            let mut owners = Owners::read(&before.record);
            for entry in entries {
                check_is_entry(entry, before)?;
                owners.set(entry, Owner::Released);
                for (target, _) in before.values.rules() {
                    let rule = ValueKey::Rule(target.clone());
                    let is_of_file = owners.is_file(&rule) || own.contains(&rule);
                    if is_of_file && before.entries().owners(target).contains(&entry.name()) {
                        owners.set(&rule, Owner::Released);
                    }
                }
            }
            owners.write(&mut draft.record);
            Ok(())
        };
        let written = self.settings_store.write_settings(Actor::Operator, release);
        written.await.map(drop)
    }
}

fn check_is_entry(key: &ValueKey, stored: &StoredSettings) -> Result<()> {
    if key.entry().as_ref() == Some(key) && stored.values.contains(key) {
        return Ok(());
    }
    let why = format!(
        "{key} is no app or rule of the cluster\nhint: name it as apps.NAME or access.HOST/PATH; `sojourn settings \
         show` lists them"
    );
    Err(Error::BadRequest(why.into()))
}
