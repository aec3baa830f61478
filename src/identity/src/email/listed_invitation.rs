//! Listed invitation: the entry that the list of open invitations has for an email address.
//!
//! `account_changes/invitations` writes it. The outbox reads it too, to answer people who have
//! mislaid their invitation.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_store::state::codec::{self, Framed};
use sojourn_store::state::{Entry, Key, State};

use crate::email::invitation_epoch::epoch_owner;
use crate::email::mail_links::{LinkContent, MailLinks};
use crate::local::sealed::SecretId;
use crate::users::admins::role::AdminRole;

/// The beginning of the ids of the entries, before the address. It is that of no other grant: those
/// begin with a user's id, which contains no space, or with `token:`.
pub(crate) const ID_START: &str = "invitation ";
/// The first byte of each value. Programs from before this list take every grant that they can
/// decode for that of an app, but no frame begins like this.
pub(crate) const VALUE_START: u8 = b'i';

/// The value of an entry. It is a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
pub(crate) struct StoredInvitation {
    pub id: String,
    /// As in its [`LinkContent`].
    pub epoch: u64,
    pub makes_admin: bool,
    pub inviter: Framed<AdminRole>,
    /// The secret that sealed its link; `None` if that was not recorded.
    pub secret: Option<SecretId>,
    /// The id of the imported account whose first password it sets; `None` if it creates an account.
    pub account: Option<String>,
    /// As in its [`LinkContent`].
    pub groups: Vec<String>,
    pub account_expires_at: Option<Millis>,
    pub language: String,
    /// How much longer than its link the entry lives.
    pub retention_ms: Millis,
}

/// An entry, and the address to which it belongs.
pub(crate) struct ListedInvitation {
    pub email: String,
    pub stored: StoredInvitation,
    pub deadline: Millis,
}

/// An invitation that can still be used.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenInvitation {
    /// Names it in the log, and to withdraw it.
    pub id: String,
    /// The address of the person.
    pub email: String,
    /// Whether it makes an admin.
    pub admin: bool,
    /// The address of the admin who made it; `None` if an operator did so by a command.
    pub invited_by: Option<String>,
    /// The date on which it expires ([`crate::Identity::to_date`]).
    pub expires_at: Millis,
    /// The groups of the account that it creates, or of the imported account.
    #[serde(default)]
    pub groups: Vec<String>,
    /// The expiry date of that account.
    #[serde(default)]
    pub account_expires_at: Option<Millis>,
    /// The tag of its language; may be empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub language: String,
}

impl ListedInvitation {
    /// `None` if the entry is damaged.
    pub fn read(id: &str, entry: &Entry) -> Option<Self> {
        let frame = entry.value().strip_prefix(&[VALUE_START])?;
        let stored: StoredInvitation = codec::decode(frame).ok()?;
        Some(Self {
            email: id.strip_prefix(ID_START)?.to_owned(),
            deadline: entry.deadline().saturating_sub(stored.retention_ms),
            stored,
        })
    }

    /// Whose epoch its link contains.
    pub fn epoch_owner(&self) -> String {
        let account = self.stored.account.clone();
        account.unwrap_or_else(|| epoch_owner(&self.email))
    }

    /// Whether it has neither expired, nor was revoked by its epoch or with its inviter's role.
    pub fn is_current(&self, state: &State, now: Millis) -> bool {
        now < self.deadline
            && state.epoch(&self.epoch_owner(), now) == self.stored.epoch
            && self.stored.inviter.is_current(state, now)
    }
}

impl MailLinks {
    pub(crate) fn find_listed(&self, email: &str) -> Option<ListedInvitation> {
        let id = format!("{ID_START}{email}");
        let entry = self.state.live_entry(&Key::grant(&id), self.log.now())?;
        ListedInvitation::read(&id, &entry)
    }

    pub(crate) fn is_usable(&self, listed: &ListedInvitation) -> bool {
        let now = self.log.now();
        let account_expires_at = listed.stored.account_expires_at;
        listed.is_current(&self.state, now)
            && account_expires_at.is_none_or(|date| date > self.log.to_date(now))
            && !self.sealer.is_former_secret(listed.stored.secret)
    }

    /// The link of the invitation to create an account with this address, and how long it stays valid.
    pub(crate) fn find_invitation_link(&self, email: &str) -> Option<(LinkContent, Duration)> {
        let listed = self
            .find_listed(email)
            .filter(|listed| self.is_usable(listed))?;
        let stored = listed.stored;
        // without the id of its secret, a rotation may have revoked it
        if stored.account.is_some() || stored.secret.is_none() {
            return None;
        }
        let content = LinkContent {
            account_expires_at: stored.account_expires_at,
            groups: stored.groups,
            language: stored.language,
            ..LinkContent::of_invitation(email, stored.epoch, stored.makes_admin, stored.inviter.0)
        };
        let left_ms = u64::try_from(listed.deadline - self.log.now()).ok()?;
        Some((content, Duration::from_millis(left_ms)))
    }
}
