//! Replaceable user: an account that gives way to the owner of its address.
//!
//! Anyone can sign up with the address of somebody else. Until the address is verified or the
//! account approved, that reserves nothing: the owner's sign-up deletes the account.

use std::sync::Arc;

use sojourn_base::error::Result;
use sojourn_store::state::UserChange;

use super::UserStore;
use super::changes::address_taken_error;
use crate::User;

/// Whether the owner of the address may replace this account, because it is neither verified nor
/// approved. A disabled account stays, so that its owner cannot return by signing up again.
pub(crate) fn is_replaceable(user: &User) -> bool {
    !user.verified && !user.approved && !user.disabled
}

/// Deletes a user together with the change that takes their address.
pub(crate) fn replace_user(old: &User, change: UserChange) -> UserChange {
    UserChange::Together(vec![
        UserChange::Delete {
            user: old.id.clone(),
        },
        change,
    ])
}

impl UserStore {
    /// The user with this address, whom the owner of the address may replace.
    ///
    /// # Errors
    /// `Conflict` if another account has the address.
    pub(crate) async fn find_replaceable_holder(&self, email: &str) -> Result<Option<Arc<User>>> {
        match self.find_holder_for_invitation(email).await? {
            // an app knows its account by the id; a recovery gives it to the owner
            Some(user) if user.created_by_app => Err(address_taken_error()),
            found => Ok(found),
        }
    }

    /// Likewise for an admin's invitation, which also replaces an account that an app has created.
    ///
    /// # Errors
    /// The same.
    pub(crate) async fn find_holder_for_invitation(
        &self,
        email: &str,
    ) -> Result<Option<Arc<User>>> {
        // an admin may have approved the account on another node just now
        self.log.refresh().await?;
        match self.find_by_email(email.to_owned()).await? {
            Some(row) if !is_replaceable(&row.user) => Err(address_taken_error()),
            found => Ok(found.map(|row| row.user.clone())),
        }
    }
}
