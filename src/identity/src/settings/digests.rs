//! Digests: how a node and the cluster remember the values of a file without storing them.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};
use sojourn_base::config::{AppConfig, SettingValues, Value, ValueKey};
use sojourn_base::hex;

pub(super) fn digest(key: &ValueKey, value: &Value) -> String {
    hex::encode(&Sha256::digest(format!("{key} {}", value.to_json()))[..16])
}

/// The keys and digests of the access rules that an app's `groups` imply for its hosts.
/// A node remembers them to notice when they leave the file. Older versions remember only these, not
/// the `groups`.
pub(super) fn digest_implied_rules(app: &AppConfig) -> impl Iterator<Item = (String, String)> {
    app.implied_rules().map(|rule| {
        let key = ValueKey::Rule(rule.target);
        (key.to_string(), digest(&key, &Value::Rule(rule.policy)))
    })
}

/// The digests of these values by key.
pub(super) fn digest_named(values: &SettingValues) -> BTreeMap<String, String> {
    let values = values.iter();
    values
        .map(|(key, value)| (key.to_string(), digest(key, value)))
        .collect()
}

/// The digests of these values by key, including those of the rules that the apps' `groups` imply.
pub(super) fn digest_all(values: &SettingValues) -> BTreeMap<String, String> {
    let apps = values.to_apps();
    apps.iter()
        .flat_map(digest_implied_rules)
        .chain(digest_named(values))
        .collect()
}
