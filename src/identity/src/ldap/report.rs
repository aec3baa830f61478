//! Report: what a sync has changed or would change, and what it has skipped, for operators and admins.

use serde::{Deserialize, Serialize};

use super::skip::SkippedEntry;
use super::status::LdapProblem;
use super::step::Step;
use crate::User;
use crate::audit::security_log::ldap_action::LdapAction;

/// Groups that one change names.
const NAMED_GROUPS_MAX: usize = 4;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapReport {
    /// The URL of the server that was read.
    pub server: String,
    /// The entries that are users, and the selected groups.
    pub users: usize,
    pub groups: usize,
    /// Whether the changes were written.
    pub is_applied: bool,
    pub changes: Vec<LdapChange>,
    pub skipped: Vec<SkippedEntry>,
    /// Changes that are left to the next sync, because their accounts changed meanwhile.
    pub postponed: usize,
    /// Why the changes need a confirmation.
    pub hold: Option<LdapProblem>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapChange {
    pub action: LdapAction,
    /// Of the account, before the change.
    pub email: String,
    /// The new values in words; may be empty.
    pub details: String,
}

impl LdapChange {
    pub(super) fn of(step: &Step) -> Self {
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
        details.extend(list_groups("joins", after, before));
        details.extend(list_groups("leaves", before, after));
        Self {
            action: step.action(),
            email: email.clone(),
            details: details.join("; "),
        }
    }
}

/// Names the groups that only `user` has.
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
