//! Rules: the settings and choices by which a sync matches and changes accounts.

use std::collections::{BTreeSet, HashMap, HashSet};

use sojourn_base::clock::Millis;
use sojourn_base::config::LdapConfig;

use super::gaps::GroupUses;
use super::password_stamp::PasswordWatch;
use crate::User;
use crate::email::listed_invitation::OpenInvitation;

/// The inputs of a sync's plan besides entries and accounts: settings, an operator's choices and the time.
pub(super) struct Rules {
    pub directory: LdapConfig,
    /// The groups that access rules name. A user who is in too many groups gets these first.
    pub needed_groups: HashSet<String>,
    /// The directory's groups that apps and access rules admit.
    pub group_uses: GroupUses,
    pub passwords: PasswordWatch,
    /// `false` if the operator accepts them, or cannot do so before the cluster's upgrade is complete.
    pub reports_unseen_passwords: bool,
    /// Whether all nodes take a missing first name from the full name.
    pub implies_first_names: bool,
    /// The ids of the users that an operator has named in `sojourn ldap link`; empty in an ordinary sync.
    pub chosen_users: BTreeSet<String>,
    /// Whether an operator has confirmed the held changes, as with `sojourn ldap sync --confirm`.
    pub is_confirmed: bool,
    /// The open invitations to sign up, by the invited email address.
    pub invitations: HashMap<String, OpenInvitation>,
    /// The current time as a Unix date, not as cluster time, for comparing with an account's end date.
    pub now: Millis,
}

impl Rules {
    pub fn may_enable(&self, user: &User) -> bool {
        user.disabled_by_sync && user.expires_at.is_none_or(|date| date > self.now)
    }
}
