//! Report: what a sync has changed or would change, and what it has skipped, for operators and admins.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::gaps::{LdapGap, join_names};
use super::skip::SkippedEntry;
use super::status::LdapProblem;
use super::step::Step;
use super::sync_state::Presence;
use crate::User;
use crate::audit::security_log::ldap_action::LdapAction;

/// Most groups that a report names after "joins" or "leaves". The rest are counted: "and 3 more".
const NAMED_GROUPS_MAX: usize = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapReport {
    /// The URL of the server that was read.
    pub server: String,
    /// How many active users the directory has.
    pub users: usize,
    /// How many groups `group_filter` selects.
    pub groups: usize,
    /// Whether the sync ran and held nothing. `false` for a dry run, and if only some changes were written.
    pub is_applied: bool,
    pub changes: Vec<LdapChange>,
    pub skipped: Vec<SkippedEntry>,
    /// How many changes are left to the next sync, because their accounts changed after planning.
    pub postponed: usize,
    /// The apps in which the users that it locks out may stay signed in. Only `sojourn ldap` looks for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub open_apps: Vec<String>,
    /// Why some changes were held instead of written; `None` if nothing was held.
    pub hold: Option<LdapProblem>,
    /// The enabled, unlinked accounts that match an entry or once did. A dry run adds those that match none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub local_accounts: Vec<LocalAccount>,
    /// What the directory does not show, or no longer has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<LdapGap>,
}

/// An enabled account that is not linked to the directory, and that a sync therefore never disables.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LocalAccount {
    pub email: String,
    pub details: String,
}

impl LocalAccount {
    pub(super) fn of(user: &User, presence: Option<Presence>) -> Self {
        let details = match presence {
            Some(Presence::Left) => {
                "its entry is disabled or gone; disable the account if its user has left"
            }
            Some(Presence::Acknowledged) => {
                "its entry is disabled or gone, and an operator has kept the account"
            }
            Some(Presence::Active) => "matches an entry, but is not linked to it",
            None => "has no entry",
        };
        Self {
            email: user.email.clone(),
            details: details.to_owned(),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapChange {
    pub action: LdapAction,
    /// The account's ID, which does not leave the node.
    #[serde(skip)]
    pub user_id: String,
    /// The account's email address before the change, or that of a new account.
    pub email: String,
    /// What changes, in words such as `user name kim; joins corp:staff`; may be empty.
    pub details: String,
    /// Whether the change is held, usually until an operator confirms it, and so was not written.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_held: bool,
}

impl LdapChange {
    /// Whether it revokes the account's sessions.
    pub fn locks_out(&self) -> bool {
        let revokes = matches!(
            self.action,
            LdapAction::Disable | LdapAction::SignOut | LdapAction::Link
        );
        revokes && !self.is_held
    }

    pub(super) fn of(step: &Step, is_held: bool) -> Self {
        let nobody = User::default();
        let before = step.user_before().unwrap_or(&nobody);
        let after = &step.after;
        let email = &step.user_before().unwrap_or(after).email;
        let mut details = Vec::new();
        if *email != after.email {
            details.push(format!("email address {}", after.email));
        }
        if before.profile != after.profile {
            details.push(format!("name \"{}\"", after.profile.full_name()));
        }
        if before.username != after.username {
            details.push(format!("user name {}", after.username));
        }
        if before.expires_at != after.expires_at {
            details.push("end date of its invitation".to_owned());
        }
        details.extend(list_groups("joins", after, before));
        details.extend(list_groups("leaves", before, after));
        Self {
            action: step.action(),
            user_id: after.id.clone(),
            email: email.clone(),
            details: details.join("; "),
            is_held,
        }
    }
}

/// Describes the groups that `user` has and `other` lacks, such as `joins corp:staff`.
/// `None` if there are none.
fn list_groups(verb: &str, user: &User, other: &User) -> Option<String> {
    let mut own = user.groups.iter().filter(|it| !other.groups.contains(it));
    let named = own.by_ref().take(NAMED_GROUPS_MAX).map(String::as_str);
    let named = named.collect::<Vec<_>>().join(", ");
    match own.count() {
        _ if named.is_empty() => None,
        0 => Some(format!("{verb} {named}")),
        more => Some(format!("{verb} {named} and {more} more")),
    }
}

/// Names the accounts and groups of held changes for `sojourn status`; empty if there are none.
///
/// Example: `(waiting: update kim@example.com; groups: corp:staff)`, after a leading space.
pub(super) fn name_held(held: &[Step]) -> String {
    let mut accounts = Vec::new();
    let mut groups: BTreeSet<&String> = BTreeSet::new();
    for step in held {
        let email = &step.user_before().unwrap_or(&step.after).email;
        accounts.push(format!("{} {email}", step.action().name()));
        let before: BTreeSet<&String> = step
            .user_before()
            .into_iter()
            .flat_map(|it| &it.groups)
            .collect();
        let after: BTreeSet<&String> = step.after.groups.iter().collect();
        groups.extend(&before ^ &after);
    }
    let groups = join_names(groups.into_iter().cloned().collect());
    match join_names(accounts) {
        accounts if accounts.is_empty() => accounts,
        accounts if groups.is_empty() => format!(" (waiting: {accounts})"),
        accounts => format!(" (waiting: {accounts}; groups: {groups})"),
    }
}
