//! Closing edits: the single values that a starting node still applies if the cluster refuses them as a whole.
//!
//! The node serves in any case, so a mistake in one line must not keep a revocation in another from taking effect.
//! All other edits wait until the file is corrected, because they may depend on the refused one.

use sojourn_base::config::{Member, Setting, SettingValues, ValueKey};

/// Those of the `edits` that only restrict, and that the cluster accepts together.
pub(super) fn select_closing(
    cluster: &SettingValues,
    edits: &SettingValues,
    is_accepted: impl Fn(&SettingValues) -> bool,
) -> SettingValues {
    let closing = edits.select(|key| only_restricts(key, cluster, edits));
    if closing.is_empty() || is_accepted(&closing) {
        return closing;
    }
    let mut accepted = SettingValues::default();
    for key in closing.keys() {
        let more = closing.select(|other| other == key || accepted.contains(other));
        if is_accepted(&more) {
            accepted = more;
        }
    }
    accepted
}

fn only_restricts(key: &ValueKey, cluster: &SettingValues, edits: &SettingValues) -> bool {
    if key.member() == Some(Member::GroupMembers) {
        let [old, new] = [cluster, edits].map(|values| values.texts(key).unwrap_or_default());
        return cluster.contains(&key.table()) && new.iter().all(|address| old.contains(address));
    }
    // from the laxest choice to the strictest, without the default
    let choices = if *key == ValueKey::Setting(Setting::UsersSignup) {
        ["invite", "closed"]
    } else if *key == ValueKey::Setting(Setting::UsersMfa) {
        ["admins", "required"]
    } else {
        return false;
    };
    let [old, new] = [cluster, edits].map(|values| {
        choices
            .iter()
            .position(|choice| *choice == values.text(key))
    });
    new > old
}
