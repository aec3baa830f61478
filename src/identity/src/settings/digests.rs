//! Digests: how a node remembers the values of its file without storing them.

use std::collections::BTreeMap;

use sha2::{Digest as _, Sha256};
use sojourn_base::config::{SettingValues, Value, ValueKey};
use sojourn_base::hex;

pub(super) fn digest(key: &ValueKey, value: &Value) -> String {
    hex::encode(&Sha256::digest(format!("{key} {}", value.to_json()))[..16])
}

/// The digests of these values by key.
pub(super) fn digest_all(values: &SettingValues) -> BTreeMap<String, String> {
    let values = values.iter();
    values
        .map(|(key, value)| (key.to_string(), digest(key, value)))
        .collect()
}
