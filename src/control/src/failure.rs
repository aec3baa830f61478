//! Failure: why a node did not carry out a request, and what the operator can do.
//!
//! The wording of a message never chooses its hint. The node sends one if the error says what it is
//! about. Otherwise the client chooses one by the kind of the failure and by its own request.

use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, ObjectKind};
use sojourn_base::text::Text;

use super::requests::ControlRequest;

/// How a node's message begins if it does not know the request. The words are serde's, and released
/// versions send no other sign of it.
const UNKNOWN_REQUEST: &str = "invalid request: unknown variant";

const LOG_HINT: &str = "see the node's log for details";
const APP_EXISTS_HINT: &str = "nothing was changed; `sojourn app set` changes that app, and \
    `sojourn app rotate NAME --overlap` gives it a second Redis URL or secret";

/// Why a node did not carry out a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControlFailure {
    pub kind: FailureKind,
    /// A text for people.
    pub message: String,
    /// Applies unless the message ends with its own hint.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
}

/// The kind of an [`Error`], under a stable name for programs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FailureKind {
    Malformed,
    Credentials,
    Forbidden,
    NotFound,
    Conflict,
    Unacceptable,
    TooMany,
    Full,
    ClientFull,
    NotDone,
    FateUnknown,
    /// Also any kind that only a newer version knows.
    #[serde(other)]
    Broken,
}

impl ControlFailure {
    pub(super) fn bad_request(message: impl Into<String>) -> Self {
        Self {
            kind: FailureKind::Malformed,
            message: message.into(),
            hint: None,
        }
    }

    /// Whether the node does not know the request, because it runs an older version.
    pub(super) fn is_unknown_request(&self) -> bool {
        self.kind == FailureKind::Malformed && self.message.starts_with(UNKNOWN_REQUEST)
    }

    /// Adds a hint that suits the failed request, unless the node has sent one.
    #[must_use]
    pub fn or_hint_for(mut self, request: &ControlRequest) -> Self {
        self.hint
            .get_or_insert_with(|| default_hint(self.kind, subject_of_request(request)));
        self
    }
}

impl From<&Error> for ControlFailure {
    fn from(error: &Error) -> Self {
        let (kind, subject) = match error {
            Error::BadRequest(_) => (FailureKind::Malformed, None),
            Error::NotSignedIn
            | Error::InvalidCredentials
            | Error::InvalidToken
            | Error::TokenNeedsFactor => (FailureKind::Credentials, None),
            Error::Forbidden(_) | Error::StepUpRequired => (FailureKind::Forbidden, None),
            Error::NotFound(object) => (FailureKind::NotFound, Some(*object)),
            Error::Conflict(why) => (FailureKind::Conflict, subject_of_conflict(why)),
            Error::Invalid { .. } => (FailureKind::Unacceptable, None),
            Error::RateLimited { .. } => (FailureKind::TooMany, None),
            Error::Full => (FailureKind::Full, None),
            Error::ClientQuotaExceeded => (FailureKind::ClientFull, None),
            Error::Unavailable(_) => (FailureKind::NotDone, None),
            Error::OutcomeUnknown => (FailureKind::FateUnknown, None),
            Error::DiskFull(_) | Error::Internal(_) => (FailureKind::Broken, None),
        };
        let hint = match error {
            Error::Invalid { message, .. } if message.id() == Some("refusal-app-name-taken") => {
                Some(APP_EXISTS_HINT.to_owned())
            }
            _ => subject.map(|subject| default_hint(kind, Some(subject))),
        };
        Self {
            kind,
            message: error.to_string(),
            hint,
        }
    }
}

fn subject_of_request(request: &ControlRequest) -> Option<ObjectKind> {
    match request {
        ControlRequest::User(_) | ControlRequest::Activity(_) | ControlRequest::Ldap(_) => {
            Some(ObjectKind::User)
        }
        ControlRequest::Session(_) => Some(ObjectKind::Session),
        ControlRequest::App(_) => Some(ObjectKind::App),
        ControlRequest::Token(_) => Some(ObjectKind::Token),
        ControlRequest::Cluster(_) => Some(ObjectKind::Node),
        ControlRequest::Settings(_) => Some(ObjectKind::Change),
        ControlRequest::Group(_) => Some(ObjectKind::Group),
        ControlRequest::Node(_) | ControlRequest::Certificate(_) => None,
    }
}

/// The subject of a conflict, if it can differ from that of the request.
fn subject_of_conflict(why: &Text) -> Option<ObjectKind> {
    let subjects = [
        ("refusal-settings-changed-meanwhile", ObjectKind::Change),
        ("refusal-settings-on-trial", ObjectKind::Change),
    ];
    let found = subjects.into_iter().find(|(id, _)| why.id() == Some(*id));
    found.map(|(_, subject)| subject)
}

fn default_hint(kind: FailureKind, subject: Option<ObjectKind>) -> String {
    let hint = match kind {
        FailureKind::NotFound => subject.map_or(LOG_HINT, ObjectKind::hint),
        FailureKind::Conflict => return conflict_hint(subject),
        FailureKind::Malformed | FailureKind::Unacceptable => {
            "correct it and try again; nothing was changed"
        }
        FailureKind::Full => "raise sessions.memory_max; nothing was changed",
        FailureKind::NotDone | FailureKind::TooMany => "nothing was changed; try again",
        FailureKind::FateUnknown => {
            "the change may have been made: check before you repeat it; `sojourn status` tells whether the cluster has a quorum"
        }
        FailureKind::Credentials
        | FailureKind::Forbidden
        | FailureKind::ClientFull
        | FailureKind::Broken => LOG_HINT,
    };
    hint.to_owned()
}

fn conflict_hint(subject: Option<ObjectKind>) -> String {
    let advice = match subject {
        // a failed transfer of leadership may still have changed the leader
        Some(ObjectKind::Node) => return ObjectKind::Node.hint().to_owned(),
        Some(ObjectKind::Group) => "`sojourn group show NAME` shows its members and rules",
        Some(object) => object.hint(),
        None => LOG_HINT,
    };
    format!("{advice}; nothing was changed")
}

#[cfg(test)]
mod tests {
    use serde_json::json;
    use sojourn_base::text::text;

    use super::*;
    use crate::requests::AppRequest;

    fn hint_of_app_command(failure: ControlFailure) -> String {
        let failure = failure.or_hint_for(&AppRequest::List.into());
        failure.hint.expect("choose a hint")
    }

    #[test]
    fn kinds_keep_their_published_names() {
        let invalid = Error::Invalid {
            field: "",
            message: "no".into(),
        };
        for (error, kind) in [
            (Error::BadRequest("no".into()), "malformed"),
            (Error::InvalidToken, "credentials"),
            (Error::StepUpRequired, "forbidden"),
            (Error::NotFound(ObjectKind::User), "not_found"),
            (Error::Conflict("no".into()), "conflict"),
            (invalid, "unacceptable"),
            (
                Error::RateLimited {
                    retry_after_secs: 1,
                },
                "too_many",
            ),
            (Error::Full, "full"),
            (Error::ClientQuotaExceeded, "client_full"),
            (Error::Unavailable("no".into()), "not_done"),
            (Error::OutcomeUnknown, "fate_unknown"),
            (Error::DiskFull("no".into()), "broken"),
            (Error::Internal("no".into()), "broken"),
        ] {
            let sent = json!(ControlFailure::from(&error));
            assert_eq!(sent["kind"], kind);
            assert_eq!(sent["message"], error.to_string());
        }
    }

    #[test]
    fn failures_of_other_versions_get_a_hint() {
        for (kind, hint) in [("not_found", ObjectKind::App.hint()), ("new", LOG_HINT)] {
            let failure = serde_json::from_value(json!({"kind": kind, "message": "no"}));
            assert_eq!(hint_of_app_command(failure.expect("read it")), hint);
        }
    }

    #[test]
    fn subject_chooses_the_hint_whatever_the_wording() {
        for (error, command) in [
            (Error::Conflict("node in a group".into()), "app list"),
            (Error::NotFound(ObjectKind::Group), "group list"),
            (
                Error::Invalid {
                    field: "name",
                    message: text!("refusal-app-name-taken"),
                },
                "app rotate NAME --overlap",
            ),
            (
                Error::Conflict(text!("refusal-settings-on-trial")),
                "settings history",
            ),
        ] {
            let hint = hint_of_app_command(ControlFailure::from(&error));
            assert!(hint.contains(command), "{error}: {hint}");
        }
    }
}
