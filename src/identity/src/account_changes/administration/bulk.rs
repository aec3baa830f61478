//! Bulk: one change for many people.
//!
//! Each person is changed alone, with the usual checks and events, so one refusal stops nobody else.
//! Several changes are submitted at a time, and share their commits.

use futures_util::future::join_all;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Administration;
use crate::actor::Actor;
use crate::permission::Permission;
use crate::users::group_names::normalize_groups;
use crate::{AdminAction, UserEdit};

/// Changes that are on their way at the same time.
const PARALLEL_CHANGES: usize = 32;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BulkAction {
    /// Also adds the people to the groups.
    Approve,
    /// The same, and marks their email addresses as verified.
    ApproveAndVerify,
    /// Disables people who still wait for approval.
    Decline,
    Disable,
    EndSessions,
    Join,
    Leave,
    /// Emails people who cannot sign in the invitation of an import.
    Invite,
}

impl BulkAction {
    /// The permission that it needs, if it changes no groups.
    pub fn permission(self) -> Permission {
        self.for_one()
            .map_or(Permission::Manage, AdminAction::permission)
    }

    fn for_one(self) -> Option<AdminAction> {
        match self {
            Self::Approve => Some(AdminAction::Approve),
            Self::ApproveAndVerify => Some(AdminAction::ApproveAndVerify),
            Self::Decline | Self::Disable => Some(AdminAction::Disable),
            Self::EndSessions => Some(AdminAction::EndSessions),
            Self::Join | Self::Leave | Self::Invite => None,
        }
    }

    fn edit(self, groups: Vec<String>) -> UserEdit {
        let mut edit = UserEdit::default();
        match self {
            Self::Approve | Self::ApproveAndVerify | Self::Join => edit.add_groups = groups,
            Self::Leave => edit.remove_groups = groups,
            Self::Decline | Self::Disable | Self::EndSessions | Self::Invite => {}
        }
        edit
    }
}

impl Administration {
    /// Applies an action to the accounts with these ids. Returns the refusals, each with its id.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid` for a malformed group name; `Conflict` if no
    /// invitations can be emailed now. Nobody is changed then.
    pub async fn change_people<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        ids: &[String],
        action: BulkAction,
        groups: Vec<String>,
    ) -> Result<Vec<(String, Error)>> {
        let actor = actor.into();
        let edit = action.edit(normalize_groups(groups)?);
        let permission = if edit.is_empty() {
            action.permission()
        } else {
            Permission::Manage
        };
        actor.require(permission, self.log.now())?;
        // another admin may have approved someone on another node
        self.log.refresh().await?;
        if action == BulkAction::Invite {
            self.invitations.check_can_mail_welcomes()?;
        }
        let mut refusals = Vec::new();
        for part in ids.chunks(PARALLEL_CHANGES) {
            let changes = part
                .iter()
                .map(|id| self.change_person(actor, id, action, &edit));
            for (id, result) in part.iter().zip(join_all(changes).await) {
                refusals.extend(result.err().map(|error| (id.clone(), error)));
            }
        }
        Ok(refusals)
    }

    async fn change_person(
        &self,
        actor: Actor<'_>,
        id: &str,
        action: BulkAction,
        edit: &UserEdit,
    ) -> Result<()> {
        let user = self.require_user(id).await?.user.clone();
        if action == BulkAction::Invite {
            return self.invite_owner(actor, &user).await;
        }
        let approves = matches!(action, BulkAction::Approve | BulkAction::ApproveAndVerify);
        if approves && user.disabled {
            return Err(Error::Conflict(text!("refusal-approve-disabled")));
        }
        if action == BulkAction::Decline && user.approved {
            return Err(Error::Conflict(text!("refusal-decline-approved")));
        }
        // groups first: the email about the approval must not arrive before the apps open
        let joins = edit.add_groups.iter().any(|it| !user.groups.contains(it));
        if joins || edit.remove_groups.iter().any(|it| user.groups.contains(it)) {
            self.accounts
                .edit_account_as_admin(actor, id, edit.clone())
                .await?;
        }
        match action.for_one() {
            Some(AdminAction::Approve) if user.approved => Ok(()),
            Some(what) => self.change_account_as_admin(actor, id, what).await,
            None => Ok(()),
        }
    }
}
