//! Activity: the event that a change of the settings has in the audit log.

use std::collections::BTreeSet;

use serde_json::Value as Json;
use sojourn_base::config::{Collection, RuleScope, Setting, SettingValues, ValueKey};
use sojourn_store::state::sqlite::activity::{Action, ActivityEvent, Detail, DetailKey};

use super::record::SettingsRevision;
use super::{Draft, StoredSettings};
use crate::actor::Actor;

/// `None` if only the cluster's own notes about the settings change.
pub fn describe_change(
    actor: Actor<'_>,
    revision: &SettingsRevision,
    before: &StoredSettings,
    draft: &Draft,
    keys: &BTreeSet<ValueKey>,
) -> Option<ActivityEvent> {
    if keys.is_empty() {
        let is_confirmed = before.record.trial.is_some() && draft.record.trial.is_none();
        return is_confirmed.then(|| actor.new_event(Action::SettingsConfirmed));
    }
    let mut event = actor.new_event(Action::SettingsChanged);
    let app = find_app(keys, before);
    event.app = app.unwrap_or_default();
    event
        .details
        .push(Detail::fact(DetailKey::Revision, revision.revision));
    if let Actor::File = actor {
        event
            .details
            .push(Detail::fact(DetailKey::Node, &revision.by));
    }
    // details are cut at the end, and those about access matter most
    let mut keys = Vec::from_iter(keys);
    keys.sort_by_key(|key| key.setting() != Setting::Access && !key.is_own_access());
    event.details.extend(keys.iter().map(|key| {
        let (before, after) = if key.kind().is_secret() {
            (String::new(), "changed".to_owned())
        } else {
            (show(key, &before.values), show(key, &draft.values))
        };
        let key = key.to_string();
        Detail { key, before, after }
    }));
    Some(event)
}

/// A text as it is, other values as JSON, and nothing for a rule or table that does not exist.
fn show(key: &ValueKey, values: &SettingValues) -> String {
    let value = values.get(key);
    if value.is_none() && matches!(key, ValueKey::Rule(_) | ValueKey::Table(..)) {
        return String::new();
    }
    match key.show(value) {
        Json::String(text) => text,
        Json::Null => String::new(),
        json => json.to_string(),
    }
}

/// The app that a change is about, or else the host; `None` if there are several.
fn find_app(keys: &BTreeSet<ValueKey>, before: &StoredSettings) -> Option<String> {
    let mut apps = BTreeSet::new();
    let mut hosts = BTreeSet::new();
    for key in keys {
        match key.table() {
            ValueKey::Table(Collection::Apps, name) => apps.insert(name),
            ValueKey::Rule(page) if let [app] = before.entries().owners(&page)[..] => {
                apps.insert(app.to_owned())
            }
            ValueKey::Rule(target) => match target.scope {
                RuleScope::App(name) => apps.insert(name),
                scope => hosts.insert(scope.to_string()),
            },
            ValueKey::Setting(_) | ValueKey::Table(..) | ValueKey::Member(..) => false,
        };
    }
    let mut names = if apps.is_empty() { hosts } else { apps };
    names.pop_first().filter(|_| names.is_empty())
}
