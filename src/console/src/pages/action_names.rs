//! The names of an admin's actions in forms and URLs, and the notice that follows each.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::Text;
use sojourn_identity::{AdminAction, Role};

/// What an admin does to one account.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Action {
    Change(AdminAction),
    /// Sends a link to set a new password by email, or shows it if there is no mail server.
    Recover,
    FormOnly(FormAction),
}

/// An action that the JSON API lacks: its form has further fields, or no account is left to return.
#[derive(Debug, Clone, Copy)]
pub(crate) enum FormAction {
    Delete,
    EndSession,
    RevokeToken,
    RevokeAgent,
    SetGroups,
    SetDetails,
    SetEmail,
    SetExpiry,
}

pub(crate) const ACTIONS: &[(&str, Action)] = &[
    ("approve", Action::Change(AdminAction::Approve)),
    ("verify", Action::Change(AdminAction::ApproveAndVerify)),
    ("disable", Action::Change(AdminAction::Disable)),
    ("enable", Action::Change(AdminAction::Enable)),
    ("make-admin", Action::Change(AdminAction::MakeAdmin)),
    ("remove-admin", Action::Change(AdminAction::RemoveAdmin)),
    (
        "make-support",
        Action::Change(AdminAction::SetRole(Some(Role::Support))),
    ),
    (
        "make-auditor",
        Action::Change(AdminAction::SetRole(Some(Role::Auditor))),
    ),
    ("remove-role", Action::Change(AdminAction::SetRole(None))),
    ("reset-factors", Action::Change(AdminAction::ResetFactors)),
    ("end-sessions", Action::Change(AdminAction::EndSessions)),
    ("recover", Action::Recover),
    ("delete", Action::FormOnly(FormAction::Delete)),
    ("end-session", Action::FormOnly(FormAction::EndSession)),
    ("revoke-token", Action::FormOnly(FormAction::RevokeToken)),
    ("revoke-agent", Action::FormOnly(FormAction::RevokeAgent)),
    ("groups", Action::FormOnly(FormAction::SetGroups)),
    ("details", Action::FormOnly(FormAction::SetDetails)),
    ("email", Action::FormOnly(FormAction::SetEmail)),
    ("expiry", Action::FormOnly(FormAction::SetExpiry)),
];

impl Action {
    /// The action with this name.
    ///
    /// # Errors
    /// `NotFound` for an unknown name.
    pub(crate) fn parse(name: &str) -> Result<Self> {
        let found = ACTIONS.iter().find(|(known, _)| *known == name);
        found
            .map(|(_, action)| *action)
            .ok_or(Error::NotFound(ObjectKind::Action))
    }

    pub(crate) fn is_in_api(self) -> bool {
        !matches!(self, Self::FormOnly(_))
    }
}

/// Whether the question and the result of this action name the apps that it cannot sign out of.
pub(crate) fn warns_of_open_apps(name: &str) -> bool {
    [
        "disable",
        "delete",
        "end-sessions",
        "reset-factors",
        "email",
    ]
    .contains(&name)
}

/// The notice after an invitation was withdrawn.
pub(super) const WITHDRAW: &str = "withdraw";

/// The notice about an account that was deleted meanwhile.
pub(super) const GONE: &str = "gone";

/// The notice that `?did=…` shows after an action. Other values show nothing.
pub(super) fn find_notice(did: &str) -> Option<Text> {
    let words = match did {
        WITHDRAW => "The invitation is withdrawn. Its link does not work any more.",
        GONE => "This account no longer exists.",
        name => match Action::parse(name).ok()? {
            Action::Change(action) => describe_change(action),
            Action::Recover => "A link to set a new password is on its way by email.",
            Action::FormOnly(action) => describe_form_action(action),
        },
    };
    Some(words.into())
}

fn describe_form_action(action: FormAction) -> &'static str {
    match action {
        FormAction::Delete => describe_change(AdminAction::Delete),
        FormAction::EndSession => "The session is revoked.",
        FormAction::RevokeToken => "It is revoked. Anyone who used it has lost access.",
        FormAction::RevokeAgent => "The agent no longer has access.",
        FormAction::SetGroups => "The groups are saved.",
        FormAction::SetDetails => "The details are saved.",
        FormAction::SetEmail => {
            "The email address is changed. This person signs in with it from now on."
        }
        FormAction::SetExpiry => "The expiry date is saved.",
    }
}

fn describe_change(action: AdminAction) -> &'static str {
    match action {
        AdminAction::Approve => "The account is approved.",
        AdminAction::ApproveAndVerify => {
            "The account is approved, and its email address is verified."
        }
        AdminAction::Disable => "The account is disabled, and its Sojourn sessions are revoked.",
        AdminAction::Enable => "The account is enabled and can sign in again.",
        AdminAction::MakeAdmin => "The account belongs to an admin now.",
        AdminAction::RemoveAdmin => {
            "The account no longer belongs to an admin. Its sessions are revoked."
        }
        AdminAction::SetRole(_) => "The role is saved.",
        AdminAction::ResetFactors => {
            "Everything but the password is removed. All sessions, keys and tokens are revoked."
        }
        AdminAction::ResetFactorsKeepingTokens => {
            "Passkeys, apps and codes are removed. All sessions are revoked."
        }
        AdminAction::EndSessions => "All Sojourn sessions of the account are revoked.",
        AdminAction::Delete => "The account is deleted.",
    }
}
