//! What a link in an email is for, and how long it is valid.

use std::time::Duration;

use serde::Serialize;
use sojourn_base::limits;

use crate::local::sealed::Purpose;

/// What a mailed link is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum MailLinkPurpose {
    /// Creates an account.
    SignUp,
    /// Verifies the address of the account.
    VerifyEmail,
    /// Sets a new password.
    Recover,
    /// Creates an approved account.
    Invite,
    /// Replaces the address of the account.
    ChangeEmail,
    /// Confirms the first second factor of the account.
    ConfirmFactor,
    /// Sets the first password of an imported account.
    Welcome,
}

impl MailLinkPurpose {
    /// Whether it invites someone, to a new account or to an imported one.
    pub fn is_invitation(self) -> bool {
        matches!(self, Self::Invite | Self::Welcome)
    }

    /// For the audit log.
    pub(crate) fn describe(self) -> &'static str {
        match self {
            Self::SignUp => "sign-up",
            Self::VerifyEmail => "verification",
            Self::Recover => "recovery",
            Self::Invite | Self::Welcome => "invitation",
            Self::ChangeEmail => "new email",
            Self::ConfirmFactor => "second factor",
        }
    }

    pub(crate) const ALL: [Self; 7] = [
        Self::SignUp,
        Self::VerifyEmail,
        Self::Recover,
        Self::Invite,
        Self::ChangeEmail,
        Self::ConfirmFactor,
        Self::Welcome,
    ];

    pub(crate) fn lifetime(self) -> Duration {
        match self {
            Self::Recover => limits::LINK_LIFETIME,
            Self::Invite | Self::Welcome => limits::INVITATION_LIFETIME,
            Self::SignUp | Self::VerifyEmail | Self::ChangeEmail | Self::ConfirmFactor => {
                limits::MAIL_LINK_LIFETIME
            }
        }
    }

    pub(crate) fn sealed_purpose(self) -> Purpose {
        match self {
            Self::SignUp => Purpose::SignUp,
            Self::VerifyEmail => Purpose::VerifyEmail,
            Self::Recover => Purpose::Recover,
            Self::Invite => Purpose::Invite,
            Self::ChangeEmail => Purpose::ChangeEmail,
            Self::ConfirmFactor => Purpose::ConfirmFactor,
            Self::Welcome => Purpose::Welcome,
        }
    }
}
