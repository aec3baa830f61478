//! Failure: why a command failed, as a message with a hint, and the exit status.
//!
//! Errors of the node arrive with a kind, a message and a hint. A hint at the end of the message is
//! more specific, and wins.

use std::fmt::Display;
use std::io;
use std::process::ExitCode;

use sojourn_base::config::SettingsProblems;
use sojourn_base::error::{Error, Hinted};
use sojourn_base::logging;
use sojourn_control::ControlError;

use super::hints;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// Invalid settings. Status 2.
    #[error(transparent)]
    Settings(#[from] SettingsProblems),
    /// Wrong use that clap cannot detect. Status 2.
    #[error("{0}")]
    Usage(String),
    /// The node did not answer, or refused the request.
    #[error(transparent)]
    Control(#[from] ControlError),
    /// A module in this process failed, such as the node that `serve` runs.
    #[error(transparent)]
    Local(#[from] Error),
    /// The node answers but is not ready.
    #[error("not ready: {0}")]
    NotReady(String),
    /// Any other failure.
    #[error("{0}")]
    Other(String),
    /// The output says what is wrong. Status 1, and no further message.
    #[error("there is a problem")]
    Reported,
    /// The reader of our output closed the pipe, as `head` does. Not a failure: status 0.
    #[error("the output was closed")]
    OutputClosed,
}

impl Failure {
    /// The message `what: cause`, with a hint.
    pub(crate) fn because(what: impl Display, cause: impl Display, hint: &str) -> Self {
        Self::Other(format!("{what}: {cause}\n  hint: {hint}"))
    }

    /// Reports the failure on standard error and returns the exit status. The failure of a node is
    /// a line of its log.
    pub fn report(&self) -> ExitCode {
        match self {
            Self::OutputClosed => return ExitCode::SUCCESS,
            Self::Reported => {}
            Self::Settings(problems) => {
                problems.0.iter().for_each(|problem| {
                    logging::report_failure(&hints::complete(&problem.to_string()))
                });
            }
            other => logging::report_failure(&hints::complete(&other.message())),
        }
        logging::flush();
        ExitCode::from(self.exit_status())
    }

    /// The message for operators: a lower-case line, and a hint below it.
    fn message(&self) -> String {
        let Hinted {
            message: what,
            hint,
        } = Hinted::parse(self);
        let hint = hint.or_else(|| self.default_hint().map(str::to_owned));
        // messages that also appear on web pages are whole sentences: "There is an account …"
        let mut letters = what.trim_suffix('.').chars();
        let first = letters.next();
        let is_acronym = letters.clone().next().is_some_and(char::is_uppercase);
        let first = first.map(|c| {
            if is_acronym {
                c.to_string()
            } else {
                c.to_lowercase().to_string()
            }
        });
        let message = first.unwrap_or_default() + letters.as_str();
        Hinted { message, hint }.for_terminal()
    }

    /// A hint for messages that contain none.
    fn default_hint(&self) -> Option<&str> {
        match self {
            Self::Control(ControlError::Refused(failure)) => failure.hint.as_deref(),
            Self::NotReady(_) => {
                Some("wait a moment and try again; see the node's log for details")
            }
            Self::Settings(_)
            | Self::Usage(_)
            | Self::Control(_)
            | Self::Local(_)
            | Self::Other(_)
            | Self::Reported
            | Self::OutputClosed => None,
        }
    }

    /// Whether the arguments or the settings are wrong.
    pub(crate) fn is_wrong_use(&self) -> bool {
        self.exit_status() == 2
    }

    fn exit_status(&self) -> u8 {
        match self {
            Self::OutputClosed => 0,
            Self::Settings(_) | Self::Usage(_) => 2,
            _ => 1,
        }
    }
}

/// For writes to standard output only. Errors of other files name the file, by
/// [`Failure::because`].
impl From<io::Error> for Failure {
    fn from(e: io::Error) -> Self {
        match e.kind() {
            io::ErrorKind::BrokenPipe => Self::OutputClosed,
            _ => Self::because("cannot write the output", e, "is the disk full?"),
        }
    }
}

#[cfg(test)]
mod tests {
    use sojourn_base::error::ObjectKind;
    use sojourn_control::protocol::{ControlFailure, UserRequest};

    use super::*;

    fn refused(error: Error) -> String {
        let request = UserRequest::list_all(None);
        let failure = ControlFailure::from(&error).or_hint_for(&request.into());
        Failure::from(ControlError::Refused(failure)).message()
    }

    #[test]
    fn messages_are_one_lower_case_line_with_hint() {
        assert_eq!(
            refused(Error::Conflict(
                "There is already an account with this email address.".into()
            )),
            "there is already an account with this email address\n  hint: `sojourn user list` shows all accounts; \
             nothing was changed"
        );
        assert_eq!(
            refused(Error::NotFound(ObjectKind::Session)),
            "session not found\n  hint: `sojourn session list` shows all live sessions"
        );
        let invitation = refused(Error::NotFound(ObjectKind::Invitation));
        assert!(
            invitation.starts_with("invitation not found\n  hint: it was used"),
            "{invitation}"
        );
        for separator in ["\n", "\n  ", "; "] {
            let message = format!("the disk is full{separator}hint: make room");
            assert_eq!(
                refused(Error::Internal(message.clone())),
                "the disk is full\n  hint: make room"
            );
            assert_eq!(
                Failure::Local(Error::Internal(message)).message(),
                "the disk is full\n  hint: make room"
            );
        }
        assert_eq!(
            refused(Error::Internal("TLS failed".into())),
            "TLS failed\n  hint: see the node's log for details"
        );
    }

    #[test]
    fn exit_status_distinguishes_wrong_use_from_failure() {
        assert_eq!(Failure::Usage(String::new()).exit_status(), 2);
        assert_eq!(
            Failure::Settings(SettingsProblems(Vec::new())).exit_status(),
            2
        );
        assert_eq!(Failure::NotReady(String::new()).exit_status(), 1);
        assert_eq!(
            Failure::from(Error::NotFound(ObjectKind::User)).exit_status(),
            1
        );
        assert_eq!(
            Failure::from(io::Error::from(io::ErrorKind::BrokenPipe)).exit_status(),
            0
        );
        assert_eq!(
            Failure::from(io::Error::from(io::ErrorKind::StorageFull)).exit_status(),
            1
        );
    }
}
