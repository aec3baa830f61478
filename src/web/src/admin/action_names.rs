//! The names of an admin's actions in forms and URLs, and the notice that follows each.

use sojourn_base::text::Text;
use sojourn_identity::{AdminAction, Role};

/// The names of the actions.
pub(super) const ACTIONS: [(&str, AdminAction); 11] = [
    ("approve", AdminAction::Approve),
    ("verify", AdminAction::ApproveAndVerify),
    ("disable", AdminAction::Disable),
    ("enable", AdminAction::Enable),
    ("make-admin", AdminAction::MakeAdmin),
    ("remove-admin", AdminAction::RemoveAdmin),
    ("make-support", AdminAction::SetRole(Some(Role::Support))),
    ("make-auditor", AdminAction::SetRole(Some(Role::Auditor))),
    ("remove-role", AdminAction::SetRole(None)),
    ("reset-factors", AdminAction::ResetFactors),
    ("end-sessions", AdminAction::EndSessions),
];

/// The action that mails a link to set a new password, or shows it without mail.
pub(super) const RECOVER: &str = "recover";

/// The actions that only forms have.
pub(super) const DELETE: &str = "delete";

pub(super) const END_SESSION: &str = "end-session";

pub(super) const REVOKE_TOKEN: &str = "revoke-token";

pub(super) const REVOKE_AGENT: &str = "revoke-agent";

pub(super) const SET_GROUPS: &str = "groups";

pub(super) const SET_DETAILS: &str = "details";

pub(super) const SET_EMAIL: &str = "email";

pub(super) const SET_EXPIRY: &str = "expiry";

/// The notice after an invitation was withdrawn.
pub(super) const WITHDRAW: &str = "withdraw";

/// The notice that `?did=…` shows after an action. Other values show nothing.
pub(super) fn find_notice(did: &str) -> Option<Text> {
    let words = match did {
        RECOVER => "A link to set a new password is on its way by email.",
        DELETE => describe_result(AdminAction::Delete),
        END_SESSION => "The session is revoked.",
        REVOKE_TOKEN => "It is revoked. Whoever used it has lost access.",
        REVOKE_AGENT => "The agent no longer has access.",
        SET_GROUPS => "The groups are saved.",
        SET_DETAILS => "The details are saved.",
        SET_EMAIL => "The email address is changed. This person signs in with it from now on.",
        SET_EXPIRY => "The expiry date is saved.",
        WITHDRAW => "The invitation is withdrawn. Its link does not work any more.",
        "gone" => "This account no longer exists.",
        name => describe_result(find_action(name)?),
    };
    Some(words.into())
}

fn describe_result(action: AdminAction) -> &'static str {
    match action {
        AdminAction::Approve => "The account is approved.",
        AdminAction::ApproveAndVerify => {
            "The account is approved, and its email address is verified."
        }
        AdminAction::Disable => "The account is disabled, and all its sessions are revoked.",
        AdminAction::Enable => "The account is enabled and can sign in again.",
        AdminAction::MakeAdmin => "The account belongs to an admin now.",
        AdminAction::RemoveAdmin => {
            "The account no longer belongs to an admin. Its sessions are revoked."
        }
        AdminAction::SetRole(_) => "The role is saved.",
        AdminAction::ResetFactors => {
            "Everything but the password is removed. All sessions are revoked."
        }
        AdminAction::EndSessions => "All sessions of the account are revoked.",
        AdminAction::Delete => "The account is deleted.",
    }
}

pub(super) fn find_action(name: &str) -> Option<AdminAction> {
    let found = ACTIONS.iter().find(|(known, _)| *known == name);
    found.map(|(_, action)| *action)
}
