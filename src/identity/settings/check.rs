//! Check: decides whether the settings may become what a draft says.
//!
//! A change is refused only for problems that it causes. Older ones, such as a value that does not fit
//! this machine, must not stand in the way of their own repair.

use std::collections::BTreeSet;

use serde_json::Value as Json;

use super::host_rules::follow_apps;
use super::invalid_setting;
use crate::config::{Config, SettingsProblem, SharedValues, ValueKey};
use crate::error::{Error, Result};
use crate::identity::Identity;
use crate::identity::apps::check_app_connection;
use crate::identity::settings_store::{Author, Draft, StoredSettings, is_in_app_record};
use crate::text::text;

impl Identity {
    /// Puts the entered values into the draft, and checks it. Returns the warnings that are new.
    pub(super) fn apply_and_check(
        &self,
        author: Author<'_>,
        before: &StoredSettings,
        draft: &mut Draft,
        entered: &SharedValues,
    ) -> Result<Vec<String>> {
        draft.values.apply(entered);
        let followed = follow_apps(&draft.changed_keys(before), &before.values, &draft.values);
        draft.values.apply(&followed);
        let repaired = before.unreadable.iter().filter(|key| entered.contains(key));
        draft.rewritten.extend(repaired.cloned());
        drop_needless_secrets(before, draft, entered);
        check_secrets_of_servers(before, draft, entered)?;
        check_logos(before, draft)?;
        let keys = draft.changed_keys(before);
        if keys.is_empty() {
            return Ok(Vec::new());
        }
        let (config, problems) = self.own_config.with_shared(&draft.values);
        let (earlier, known) = self.own_config.with_shared(&before.values);
        if let Some(problem) = problems.into_iter().find(|it| !known.contains(it)) {
            return Err(invalid_setting(find_field(&problem, &keys), problem));
        }
        check_apps(&config, &keys)?;
        self.update_trial(author, before, draft, &keys)?;
        let known = earlier.warnings();
        let warnings = config.warnings().into_iter();
        let warnings = warnings.filter(|warning| !known.contains(warning));
        Ok(warnings.map(|warning| warning.to_string()).collect())
    }
}

/// The field of the value that a message names first; empty if it names none of these.
fn find_field(problem: &SettingsProblem, keys: &BTreeSet<ValueKey>) -> &'static str {
    let tables: BTreeSet<ValueKey> = keys.iter().map(ValueKey::table).collect();
    let members = tables.iter().flat_map(ValueKey::members);
    let candidates = members.chain(tables.iter().filter(|key| key.name.is_empty()).cloned());
    let position = |key: &ValueKey| problem.message.find(&format!("{key} "));
    let named = candidates.filter_map(|key| Some((position(&key)?, key.field())));
    named.min().map_or("", |(_, field)| field)
}

/// An app that no longer needs a secret loses it.
fn drop_needless_secrets(before: &StoredSettings, draft: &mut Draft, entered: &SharedValues) {
    for name in names_of_changed_apps(&draft.changed_keys(before)) {
        let secret = ValueKey::of_table("apps", name).with_member("secret");
        let is_entered = entered.get(&secret).is_some_and(|it| !it.is_null());
        if let Ok(Some(app)) = draft.values.read_app(name)
            && !app.connection.needs_secret()
            && !is_entered
        {
            draft.values.set(&secret, None);
        }
    }
}

/// A change of a server must include the secret that is sent there. Otherwise an admin could
/// have it sent to a server of their own.
fn check_secrets_of_servers(
    before: &StoredSettings,
    draft: &mut Draft,
    entered: &SharedValues,
) -> Result<()> {
    let keys = draft.changed_keys(before);
    for secret in keys.iter().filter_map(ValueKey::secret_of_server) {
        if !before.values.contains(&secret) || !draft.values.contains(&secret) {
            continue;
        }
        if entered.get(&secret).is_none_or(Json::is_null) {
            return Err(Error::Invalid {
                field: secret.field(),
                message: text!("refusal-settings-secret-again", key = secret.to_string()),
            });
        }
        // so that an undo takes the secret back with its server
        draft.rewritten.insert(secret);
    }
    Ok(())
}

fn check_logos(before: &StoredSettings, draft: &Draft) -> Result<()> {
    let is_known = |id: &str| before.record.logos.contains(id) || draft.values.logo(id).is_some();
    match draft.values.logo_ids().find(|(_, id)| !is_known(id)) {
        None => Ok(()),
        Some((key, _)) => Err(Error::Invalid {
            field: key.field(),
            message: text!("refusal-settings-logo-unknown", key = key.to_string()),
        }),
    }
}

fn names_of_changed_apps(keys: &BTreeSet<ValueKey>) -> BTreeSet<&str> {
    let of_apps = keys.iter().filter(|key| is_in_app_record(key));
    of_apps.map(|key| key.name.as_str()).collect()
}

fn check_apps(config: &Config, keys: &BTreeSet<ValueKey>) -> Result<()> {
    let names = names_of_changed_apps(keys);
    let mut changed = config.apps.iter().filter(|app| names.contains(&*app.name));
    changed.try_for_each(|app| check_app_connection(app, config))
}
