//! Rules: the settings and choices by which a sync matches and changes accounts.

use std::collections::{BTreeSet, HashMap, HashSet};

use sojourn_base::clock::Millis;
use sojourn_base::config::LdapConfig;

use crate::User;
use crate::account_changes::invitations::open::OpenInvitation;

/// What a plan depends on, besides entries and accounts.
pub(super) struct Rules {
    pub directory: LdapConfig,
    /// The groups that access rules name.
    pub needed_groups: HashSet<String>,
    /// The ids of the users whom an operator links.
    pub chosen_users: BTreeSet<String>,
    /// Whether an operator has confirmed all that would wait.
    pub is_confirmed: bool,
    /// Whether the cluster writes format 11. Until then, old and new nodes must plan the same.
    pub is_upgraded: bool,
    /// By email address.
    pub invitations: HashMap<String, OpenInvitation>,
    /// A date.
    pub now: Millis,
}

impl Rules {
    pub fn may_enable(&self, user: &User) -> bool {
        user.disabled_by_sync && user.expires_at.is_none_or(|date| date > self.now)
    }
}
