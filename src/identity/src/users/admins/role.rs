//! Admin role: what an admin gave ends with the role.
//!
//! An invitation, and a link to set a password, name the admin who made them. They work only while
//! this is an active admin. Otherwise an admin who leaves could invite or recover an account
//! before, and return with it.
//!
//! The role has an epoch, which rises when the role ends. So an account that was disabled because
//! of an intruder, and is enabled again, does not revive what the intruder gave. The epoch of the
//! sessions would not do: it also rises with a new password, which must not end the admin's
//! invitations.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_store::decide::{Condition, EndUserSessions, Op};
use sojourn_store::state::State;

use super::Admins;
use crate::User;
use crate::permission::{Permission, not_admin_error};

/// The role in which somebody gave something. It is sealed and stored as a frame: add new fields at
/// the end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AdminRole {
    /// The admin's id; empty if an operator gave it by a command.
    pub admin: String,
    /// The epoch of the role at that time.
    pub epoch: u64,
}

impl AdminRole {
    /// Whether the role has not ended since. Whether its owner is still an admin is a question of
    /// its own.
    pub(crate) fn is_current(&self, state: &State, now: Millis) -> bool {
        self.admin.is_empty() || state.epoch(&epoch_owner(&self.admin), now) == self.epoch
    }
}

impl Admins {
    /// The role that this admin has now.
    pub(crate) fn admin_role(&self, admin: &User) -> AdminRole {
        let epoch = self.state.epoch(&epoch_owner(&admin.id), self.log.now());
        AdminRole {
            admin: admin.id.clone(),
            epoch,
        }
    }

    /// The conditions under which an `Op` may use what was given in this role.
    ///
    /// # Errors
    /// `NotFound` if the role has ended.
    pub(crate) async fn find_role_conditions(&self, role: &AdminRole) -> Result<Vec<Condition>> {
        if role.admin.is_empty() {
            return Ok(Vec::new());
        }
        let ended = Error::NotFound(ObjectKind::Link);
        if !role.is_current(&self.state, self.log.now()) {
            return Err(ended);
        }
        match self
            .find_permission_condition(&role.admin, Permission::Manage)
            .await
        {
            Ok(condition) => Ok(vec![
                condition,
                Condition::Epoch {
                    user: epoch_owner(&role.admin),
                    epoch: role.epoch,
                },
            ]),
            Err(Error::Forbidden(_)) => Err(ended),
            Err(error) => Err(error),
        }
    }

    /// The condition under which this user is still enabled and has this permission.
    ///
    /// # Errors
    /// `Forbidden` if they lack it now.
    pub(super) async fn find_permission_condition(
        &self,
        admin: &str,
        permission: Permission,
    ) -> Result<Condition> {
        // read before the right: an admin who loses it from now on gets a new epoch
        let epoch = self.state.epoch(admin, self.log.now());
        let row = self.users.find_by_id(admin.to_owned()).await?;
        if !row.is_some_and(|row| permission.is_held_by(&row.user) && !row.user.disabled) {
            return Err(not_admin_error());
        }
        Ok(Condition::Epoch {
            user: admin.to_owned(),
            epoch,
        })
    }

    /// Ends what a former admin gave, for good. Call it after the right was taken away: from then
    /// on, they give nothing.
    pub(crate) async fn end_admin_role(&self, user: &str) -> Result<()> {
        let end = EndUserSessions {
            user: epoch_owner(user),
            keep: None,
        };
        self.log.submit(Op::EndUserSessions(end)).await.map(|_| ())
    }
}

/// The key of the epoch of an admin's role. It cannot be that of a user: their ids contain no
/// spaces.
fn epoch_owner(user: &str) -> String {
    format!("admin {user}")
}
