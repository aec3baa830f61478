//! The part of an access check that is about a credential other than a session.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sojourn_access::{Credential, Ruling, Subject};
use sojourn_base::config::Who;

use super::access_step::AccessStep;

/// The kind of credential that an access check assumes instead of a session cookie.
/// The check assumes that the user has just created the credential for the URL, with MFA if they have it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum AskedCredential {
    Token,
    Key,
    GuestLink,
    Agent,
    Device,
}

impl FromStr for AskedCredential {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text {
            "token" => Ok(Self::Token),
            "key" => Ok(Self::Key),
            "guest-link" => Ok(Self::GuestLink),
            "agent" => Ok(Self::Agent),
            "device" => Ok(Self::Device),
            _ => Err("Name token, key, guest-link, agent or device."),
        }
    }
}

impl AskedCredential {
    /// Returns the same user and IP address as `session`, but with this credential instead of the cookie.
    pub(super) fn replace(self, session: Subject<'_>) -> Subject<'_> {
        if session.user.is_none() {
            return session;
        }
        let has_two_factors = session
            .authentication
            .is_some_and(|it| it.has_two_factors());
        let credential = match self {
            Self::Token => Credential::AccessToken,
            Self::Key => Credential::Key { has_two_factors },
            Self::GuestLink => Credential::GuestPass { has_two_factors },
            Self::Agent => Credential::Agent { has_two_factors },
            Self::Device => Credential::Device { has_two_factors },
        };
        Subject {
            credential,
            authentication: None,
            ..session
        }
    }

    /// Explains why the rules refuse this credential although they admit its user, as without
    /// `keys = true`.
    pub(super) fn describe_refusal(self, ruling: &Ruling<'_>) -> AccessStep {
        let (name, missing_option) = match self {
            Self::Token => ("an access token", None),
            Self::Key => ("a key", (!ruling.accepts_keys()).then_some("keys")),
            Self::GuestLink => (
                "a guest link",
                (!ruling.accepts_passes()).then_some("passes"),
            ),
            Self::Agent => ("an agent", (!ruling.accepts_agents()).then_some("agents")),
            Self::Device => (
                "a device token",
                (!ruling.accepts(&Who::Device)).then_some("device_tokens"),
            ),
        };
        let detail = match missing_option {
            Some(option) => format!("it needs a rule with {option} = true"),
            None => "only a session can meet its factor or max_age".to_owned(),
        };
        AccessStep::new(false, format!("{name} does not open it"), detail)
    }
}
