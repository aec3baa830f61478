//! Directory: its users are approved without anybody looking at them, so new settings can let them in.
//!
//! Nobody knows here who they will be. So the report names each place that is open to all approved users,
//! or to a group from the directory.

use sojourn_base::config::{LdapConfig, Policy, SettingValues};

use super::comparison::{AccessChange, DIRECTORY_PREFIX};
use crate::{AccessEntries, Audience, AudienceView};

/// What its users can open whatever the entries say.
const ACCOUNT_PAGES: &str = "their account pages";

/// What the users of a new or changed directory can open, and the removal of a directory.
pub(super) fn compare(before: &SettingValues, after: &SettingValues) -> Vec<AccessChange> {
    let [earlier, directory] = [before, after].map(|values| values.read_ldap().ok().flatten());
    let everyone = Audience::from(&Policy::everyone()).to_view();
    let mut changes = Vec::new();
    let removed = earlier.as_ref().filter(|_| directory.is_none());
    // its accounts stay, so the same people may pass
    changes.extend(removed.map(|directory| AccessChange {
        target: format!("{DIRECTORY_PREFIX}{}", directory.name),
        opens: false,
        closes: true,
        before: everyone.clone(),
        after: everyone.clone(),
    }));
    let is_new =
        |directory: &LdapConfig| earlier.as_ref().map(selection) != Some(selection(directory));
    let Some(directory) = directory.filter(is_new) else {
        return changes;
    };
    let name = &directory.name;
    let prefix = format!("{name}:");
    let admits = |audience: &AudienceView| {
        let has_own = |groups: &Vec<String>| groups.iter().any(|group| group.starts_with(&prefix));
        !audience.public && audience.groups.iter().all(has_own)
    };
    let rules = AccessEntries::of_reopened(after).to_rules().into_iter();
    let rules = rules.map(|rule| {
        (
            rule.target.to_string(),
            Audience::from(&rule.policy).to_view(),
        )
    });
    let places = [(ACCOUNT_PAGES.to_owned(), everyone)].into_iter();
    let places = places.chain(rules.filter(|(_, audience)| admits(audience)));
    changes.extend(places.map(|(place, audience)| AccessChange {
        target: format!("{DIRECTORY_PREFIX}{name} {place}"),
        opens: true,
        closes: false,
        before: audience.clone(),
        after: audience,
    }));
    changes
}

/// The settings that decide who the users are, and which groups they have.
fn selection(directory: &LdapConfig) -> impl PartialEq {
    (
        (&directory.name, directory.kind, &directory.urls),
        (&directory.bind_dn, &directory.base_dn),
        (&directory.user_filter, &directory.group_filter),
        &directory.id_attribute,
    )
}
