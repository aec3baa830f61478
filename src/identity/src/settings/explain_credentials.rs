//! The part of an access check that is about a credential other than a session.

use std::str::FromStr;

use serde::{Deserialize, Serialize};
use sojourn_access::{Credential, Ruling, Subject};
use sojourn_base::config::Who;

use super::access_step::AccessStep;

/// A credential that the user has just made for the URL, with every factor of their account.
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
    /// The subject of a session, if it sends this credential instead.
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

    /// Why the rules refuse it, although they admit its user.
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
