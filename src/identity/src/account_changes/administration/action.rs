//! Admin action: what operators and admins can do to an account, and the `Op` for it.

use sojourn_store::decide::{EndUserSessions, Op};
use sojourn_store::state::{AccountStatus, ChangeKind, Role, User, UserChange};

use crate::actor::{Actor, Backend};
use crate::permission::{Permission, is_privileged};

/// An action of an operator or an admin on an account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AdminAction {
    /// Approves the account for forward-auth.
    Approve,
    /// Approves the account and marks its address as verified.
    ApproveAndVerify,
    /// Refuses all sign-ins and ends all sessions.
    Disable,
    /// Allows sign-ins again, and removes the expiry date.
    Enable,
    /// Makes the user an admin, approved and verified, instead of any other role. Removes the
    /// expiry date.
    MakeAdmin,
    /// Takes the right away, and ends all sessions: those of an admin may have more rights. Changes
    /// nothing for others.
    RemoveAdmin,
    /// Replaces the user's role, also that of an admin. A user who loses one is signed out.
    SetRole(Option<Role>),
    /// Removes all passkeys, authenticator apps and recovery codes, and revokes all sessions, keys and
    /// tokens: the lost device may have any of them.
    ResetFactors,
    /// The same, but keys and tokens stay valid.
    ResetFactorsKeepingTokens,
    EndSessions,
    /// Deletes the account with everything that belongs to it.
    Delete,
}

impl AdminAction {
    /// The permission that this action needs.
    pub fn permission(self) -> Permission {
        match self {
            Self::Approve
            | Self::Disable
            | Self::ResetFactors
            | Self::ResetFactorsKeepingTokens
            | Self::EndSessions => Permission::Help,
            Self::ApproveAndVerify
            | Self::Enable
            | Self::MakeAdmin
            | Self::RemoveAdmin
            | Self::SetRole(_)
            | Self::Delete => Permission::Manage,
        }
    }

    /// The permission that an app needs for it.
    pub(super) fn app_permission(self) -> Permission {
        match self {
            Self::Disable | Self::Enable | Self::EndSessions | Self::Delete => {
                Permission::ManagePlain
            }
            Self::Approve
            | Self::ApproveAndVerify
            | Self::MakeAdmin
            | Self::RemoveAdmin
            | Self::SetRole(_)
            | Self::ResetFactors
            | Self::ResetFactorsKeepingTokens => Permission::Manage,
        }
    }

    /// The `Op` for this action on an account.
    pub(super) fn to_op(self, actor: Actor<'_>, account: &User) -> Op {
        let user = account.id.clone();
        let status = |user, status| (UserChange::SetStatus { user, status }, None);
        let end = Some(EndUserSessions {
            user: user.clone(),
            keep: None,
        });
        let (change, end) = match self {
            Self::Approve => (UserChange::Approve { user }, None),
            Self::ApproveAndVerify => status(
                user,
                AccountStatus {
                    admin: None,
                    ..AccountStatus::ADMIN
                },
            ),
            Self::MakeAdmin => status(user, AccountStatus::ADMIN),
            Self::RemoveAdmin => {
                let status = AccountStatus {
                    admin: Some(false),
                    ..AccountStatus::default()
                };
                (UserChange::SetStatus { user, status }, end)
            }
            Self::SetRole(role) if is_privileged(account) => {
                (UserChange::SetRole { user, role }, end)
            }
            Self::SetRole(role) => {
                // the sessions stay, so this must not replace a role that was given just now
                let require = UserChange::RequireNoRole { user: user.clone() };
                let set = UserChange::SetRole { user, role };
                (UserChange::Together(vec![require, set]), None)
            }
            Self::Disable if actor.backend().is_some() => {
                let mark = UserChange::MarkDisabledByApp {
                    user: user.clone(),
                    app: actor.backend().map(Backend::mark).unwrap_or_default(),
                };
                let disable = UserChange::SetDisabled {
                    user,
                    disabled: true,
                };
                (UserChange::Together(vec![disable, mark]), end)
            }
            Self::Disable => (
                UserChange::SetDisabled {
                    user,
                    disabled: true,
                },
                end,
            ),
            Self::Enable => (
                UserChange::SetDisabled {
                    user,
                    disabled: false,
                },
                None,
            ),
            Self::ResetFactors | Self::ResetFactorsKeepingTokens => {
                (UserChange::RemoveFactors { user, id: None }, end)
            }
            Self::EndSessions => return Op::EndUserSessions(EndUserSessions { user, keep: None }),
            Self::Delete => (UserChange::Delete { user }, end),
        };
        Op::ChangeUser { change, end }
    }

    /// How the history names this action; `None` if the history goes with the account, or if only the
    /// audit log records the action.
    pub(super) fn kind(self) -> Option<ChangeKind> {
        Some(match self {
            Self::Approve => ChangeKind::Approved,
            Self::ApproveAndVerify => ChangeKind::ApprovedAndVerified,
            Self::Disable => ChangeKind::Disabled,
            Self::Enable => ChangeKind::Enabled,
            Self::MakeAdmin => ChangeKind::MadeAdmin,
            Self::RemoveAdmin => ChangeKind::RemovedAdmin,
            Self::ResetFactors | Self::ResetFactorsKeepingTokens => ChangeKind::ResetFactors,
            Self::EndSessions => ChangeKind::EndedSessions,
            Self::SetRole(_) | Self::Delete => return None,
        })
    }

    /// Whether the user loses a way into the account or a right. Admins cannot do this to
    /// themselves.
    pub(super) fn takes_access(self) -> bool {
        self.ends_admin_role()
            || matches!(
                self,
                Self::ResetFactors | Self::ResetFactorsKeepingTokens | Self::EndSessions
            )
    }

    /// Whether the user is no active admin afterwards.
    pub(super) fn ends_admin_role(self) -> bool {
        matches!(
            self,
            Self::Disable | Self::RemoveAdmin | Self::SetRole(_) | Self::Delete
        )
    }
}
