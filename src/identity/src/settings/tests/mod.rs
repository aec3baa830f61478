//! Changes of the settings, on a node with an in-memory log.

mod commands;
mod every_key;
mod merge;
mod upgrade;
mod user_groups;

use proptest::prelude::*;
use serde_json::Value as Json;
use sojourn_base::config::SettingValues;

use crate::Identity;

/// Gives a new cluster its settings, and activates each later change.
async fn found_and_follow(identity: &Identity) {
    identity
        .settings
        .found_settings()
        .await
        .expect("found the settings");
    identity.settings.follow_settings();
}

/// The values of these JSON objects, whose members are keys.
fn values(changes: &[Json]) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in changes.iter().filter_map(Json::as_object).flatten() {
        values
            .enter(key.parse().expect("parse the key"), value.clone())
            .expect("enter the value");
    }
    values
}

fn with_cases(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}
