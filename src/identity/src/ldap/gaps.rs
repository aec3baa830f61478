//! Gaps: what the directory does not show, or no longer has, although Sojourn depends on it.
//!
//! A sync goes on despite a gap, and `status` fails. The log stores the structs: add new fields at the end.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use sojourn_base::config::{Policy, SettingValues};
use sojourn_base::limits::ldap::NAMES_IN_STATUS_MAX;

/// For each group of the directory that the settings name, who admits it, such as `the app wiki`.
pub(super) type GroupUses = BTreeMap<String, BTreeSet<String>>;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapGap {
    pub kind: LdapGapKind,
    pub message: String,
    pub hint: String,
}

/// The log stores the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum LdapGapKind {
    /// A new password would leave the sessions of some users alone.
    UnseenPasswords,
    /// An app or an access rule admits a group that the sync does not find.
    MissingGroup,
}

impl LdapGap {
    /// `None` without any email addresses.
    pub(super) fn of_unseen_passwords(provider: &str, emails: Vec<String>) -> Option<Self> {
        (!emails.is_empty()).then(|| Self {
            kind: LdapGapKind::UnseenPasswords,
            message: format!(
                "the directory {provider} shows no password changes of these users, so a new password does not sign \
                 them out: {}",
                join_names(emails)
            ),
            hint: format!(
                "let bind_dn read when passwords change, or else userPassword; in OpenLDAP, load the overlay ppolicy \
                 and change one password; to accept this, set allow_unseen_password_changes = true in \
                 [providers.{provider}], and run `sojourn session revoke --user EMAIL` after each new password"
            ),
        })
    }

    /// `None` without any groups.
    pub(super) fn of_missing_groups(provider: &str, missing: &GroupUses) -> Option<Self> {
        (!missing.is_empty()).then(|| Self {
            kind: LdapGapKind::MissingGroup,
            message: format!(
                "groups are missing in the directory {provider}: {}",
                describe_uses(missing)
            ),
            hint: "if a group was renamed or deleted, change who is admitted, as with `sojourn app set APP --allow \
                   GROUPS`; otherwise check group_filter, and that bind_dn may read the group"
                .to_owned(),
        })
    }
}

/// The groups with the prefix `provider` that apps and access rules admit.
pub(super) fn list_group_uses(values: &SettingValues, provider: &str) -> GroupUses {
    let prefix = format!("{provider}:");
    let mut uses = GroupUses::new();
    let mut add = |policy: &Policy, place: String| {
        for group in policy.groups().filter(|group| group.starts_with(&prefix)) {
            let places = uses.entry(group.to_owned()).or_default();
            places.insert(place.clone());
        }
    };
    for app in values.to_apps() {
        if let Some(policy) = &app.wanted {
            add(policy, format!("the app {}", app.name));
        }
    }
    for (target, policy) in values.rules() {
        add(policy, format!("the rule for {target}"));
    }
    uses
}

/// Example: `corp:shop (for the app till), corp:staff (for the app wiki)`.
pub(super) fn describe_uses(uses: &GroupUses) -> String {
    let groups = uses.iter().map(|(group, places)| {
        let places = join_names(places.iter().cloned().collect());
        format!("{group} (for {places})")
    });
    join_names(groups.collect())
}

pub(super) fn join_names(mut names: Vec<String>) -> String {
    if names.len() > NAMES_IN_STATUS_MAX {
        names.truncate(NAMES_IN_STATUS_MAX);
        names.push("and more".to_owned());
    }
    names.join(", ")
}
