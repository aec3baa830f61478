//! Problem: a finding with an identity that stays the same while its figures and its cause change.

use serde::{Deserialize, Serialize};

/// Messages may quote other servers and commands.
const MESSAGE_CHARS_MAX: usize = 800;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct ProblemId {
    pub kind: String,
    pub subject: Subject,
}

/// What has a problem.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    Cluster,
    Node(u64),
    App(String),
    Host(String),
    Job(String),
    /// With its id.
    Account(String),
    Provider(String),
}

/// Several may have the same id, or the same message.
#[derive(Debug, Clone)]
pub struct Problem {
    pub id: ProblemId,
    /// One line.
    pub message: String,
    pub hint: String,
    pub is_urgent: bool,
}

impl Problem {
    pub fn new(kind: &str, subject: Subject, message: &str, hint: &str) -> Self {
        let message = message.replace(char::is_control, " ");
        Self {
            id: ProblemId {
                kind: kind.to_owned(),
                subject,
            },
            message: format!("{message:.MESSAGE_CHARS_MAX$}"),
            hint: hint.to_owned(),
            is_urgent: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn message_is_one_bounded_line() {
        let problem = Problem::new("kind", Subject::Cluster, &"ä\r\n".repeat(999), "");
        assert_eq!(problem.message.lines().count(), 1);
        assert_eq!(problem.message.chars().count(), MESSAGE_CHARS_MAX);
    }
}
