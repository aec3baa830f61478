//! Permissions: what an account may do beyond its own data, and what the backend of an app may do.
//! Only this file decides it.

use sojourn_base::backend_rights::UsersRight;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::state::{Role, User};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Permission {
    /// List and look up accounts, without their sessions and factors.
    LookUp,
    /// See accounts and invitations.
    ReadPeople,
    /// See every admin page.
    ReadAll,
    /// Approve, disable and sign out people who have no role, reset their factors, correct their
    /// first and last name, and have a recovery link emailed to them.
    Help,
    /// Create, disable, enable, sign out and delete [plain](User::is_plain_for) accounts. Change what
    /// their owners could. Assign the app's `user_groups` to any account.
    ManagePlain,
    /// Change accounts, invitations and settings.
    Manage,
}

impl Permission {
    pub fn is_held_by(self, user: &User) -> bool {
        match self {
            _ if user.admin => true,
            Self::LookUp | Self::ReadPeople => {
                matches!(user.role, Some(Role::Support | Role::Auditor))
            }
            Self::ReadAll => user.role == Some(Role::Auditor),
            Self::Help => user.role == Some(Role::Support),
            Self::ManagePlain | Self::Manage => false,
        }
    }

    /// # Errors
    /// `Forbidden` if the user lacks it.
    pub fn check(self, user: &User) -> Result<()> {
        if self.is_held_by(user) {
            Ok(())
        } else if is_privileged(user) {
            Err(Error::Forbidden(text!("refusal-role-lacks-permission")))
        } else {
            Err(not_admin_error())
        }
    }

    /// Like [`Permission::check`], for an app with this right.
    pub(crate) fn check_app(self, right: UsersRight) -> Result<()> {
        let needed = match self {
            Self::LookUp => UsersRight::Read,
            Self::ManagePlain => UsersRight::Manage,
            Self::ReadPeople | Self::ReadAll | Self::Help | Self::Manage => {
                return Err(Error::Forbidden(
                    "this needs an admin's token, not an app's secret".into(),
                ));
            }
        };
        if right >= needed {
            return Ok(());
        }
        let why = format!(
            "this app lacks the right; an operator grants it with `sojourn app set NAME --users {}`",
            needed.name()
        );
        Err(Error::Forbidden(why.into()))
    }

    /// Whether a browser must have authenticated recently to use it.
    pub(crate) fn needs_recent_authentication(self) -> bool {
        match self {
            Self::LookUp | Self::ReadPeople | Self::ReadAll => false,
            Self::Help | Self::ManagePlain | Self::Manage => true,
        }
    }
}

/// Whether the user has any permission. Such an account is protected more strictly: no app can sign
/// it in, no identity provider can claim it by its email address, and it gets no codes by email.
pub fn is_privileged(user: &User) -> bool {
    user.admin || user.role.is_some()
}

pub(crate) fn has_role_error() -> Error {
    Error::Forbidden(text!("refusal-account-has-role"))
}

pub(crate) fn not_plain_error() -> Error {
    let why = "an app can change only its own groups in this account: it has a role, an expiry date, an LDAP link or a group \
               outside the app's user_groups, or somebody else has disabled it";
    Error::Forbidden(why.into())
}

pub(crate) fn not_admin_error() -> Error {
    Error::Forbidden(text!("refusal-admins-only"))
}
