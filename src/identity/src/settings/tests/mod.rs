//! Properties of all changes of the settings (`any_change`, `invariants`), and of the merge of a file (`merge`).

mod any_change;
mod every_key;
mod invariants;
mod leftovers;
mod merge;
mod routed_apps;
mod upgrade;
mod user_groups;

use proptest::prelude::*;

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

fn with_cases(cases: u32) -> ProptestConfig {
    ProptestConfig {
        cases,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}
