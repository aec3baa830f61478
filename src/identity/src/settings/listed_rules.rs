//! Listed rules: each entry as a rule, also those of apps, as lists show them and commands change them.

use std::sync::Arc;

use sojourn_access::{AccessEntries, Entry};
use sojourn_base::config::{Policy, SettingValues, ValueKey};

/// The `entries` of `values` as they are without `sojourn app close`. A closed app keeps its groups and options.
pub(super) fn reopen(values: &SettingValues, entries: &Arc<AccessEntries>) -> Arc<AccessEntries> {
    if entries.apps.iter().any(|app| app.is_closed) {
        Arc::new(AccessEntries::of_reopened(values))
    } else {
        entries.clone()
    }
}

/// The policy of an entry, as far as a rule can have it. Only an app can set `sign` at a path.
pub(super) fn to_rule_policy(entry: &Entry) -> Policy {
    Policy {
        signs: entry.policy().signs && entry.target().is_whole_scope(),
        ..entry.policy().clone()
    }
}

/// These values with one rule for each target of their `entries`. Of several entries there, the stored rule wins.
pub(super) fn with_listed_rules(values: &SettingValues, entries: &AccessEntries) -> SettingValues {
    let mut listed = values.select(|key| !matches!(key, ValueKey::Rule(_)));
    let sorted = entries.list();
    for peers in sorted.chunk_by(|one, other| one.target() == other.target()) {
        let target = peers[0].target();
        let stored = values.policy_at(target).filter(|_| peers.len() > 1);
        let policy = stored.cloned().unwrap_or_else(|| to_rule_policy(peers[0]));
        listed.insert_rule(target.clone(), policy);
    }
    listed
}
