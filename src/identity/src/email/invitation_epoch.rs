//! Invitation epoch: the number by which all earlier invitations for an address end at once.
//!
//! An address has an epoch for its invitations, as a user has one for sessions. A link contains it,
//! and is invalid after it has risen.

use sojourn_store::state::codec::Framed;

use crate::email::mail_links::LinkContent;
use crate::users::admins::role::AdminRole;

/// How the key of an address's epoch begins.
const EPOCH_OWNER_START: &str = "invitation:";

impl LinkContent {
    /// The content of an invitation for this address, from the epoch of its invitations.
    pub(crate) fn of_invitation(
        email: &str,
        epoch: u64,
        makes_admin: bool,
        inviter: AdminRole,
    ) -> Self {
        Self {
            email: email.to_owned(),
            user: epoch_owner(email),
            epoch,
            makes_admin,
            inviter: Framed(inviter),
            ..Self::default()
        }
    }
}

/// The key of the epoch for all invitations to an address. Other epochs belong to a user's id.
pub(crate) fn epoch_owner(email: &str) -> String {
    format!("{EPOCH_OWNER_START}{email}")
}

/// Whether an imported id would share its epoch with the invitations for an address.
pub(crate) fn is_epoch_owner(id: &str) -> bool {
    id.starts_with(EPOCH_OWNER_START)
}
