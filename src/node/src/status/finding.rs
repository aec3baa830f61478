//! What a status check is, and what it reports.

use std::borrow::Cow;

use sojourn_base::clock::Millis;
use sojourn_control::protocol::ClusterFinding;

use super::ClusterFacts;
use super::problem::{Problem, Subject};

pub const HOUR_MS: Millis = 3_600_000;
pub const DAY_MS: Millis = 24 * HOUR_MS;

/// Names a check in `--json` and in metrics. It never changes.
pub type Kind = &'static str;

pub type Check = (Kind, fn(&ClusterFacts) -> Vec<StatusFinding>);

/// What a check found.
pub struct StatusFinding {
    pub message: String,
    /// What to do.
    pub hint: Cow<'static, str>,
    /// Each has its own alert and all-clear.
    subjects: Vec<Subject>,
    is_urgent: bool,
}

impl StatusFinding {
    /// A finding about the whole cluster.
    pub fn new(message: String, hint: impl Into<Cow<'static, str>>) -> Self {
        Self {
            message,
            hint: hint.into(),
            subjects: vec![Subject::Cluster],
            is_urgent: false,
        }
    }

    pub fn about(mut self, subject: Subject) -> Self {
        self.subjects = vec![subject];
        self
    }

    pub fn about_nodes(mut self, ids: &[u64]) -> Self {
        self.subjects = ids.iter().copied().map(Subject::Node).collect();
        self
    }

    /// Has it emailed within seconds. Only for problems that no restart or deploy causes.
    pub fn urgent(mut self) -> Self {
        self.is_urgent = true;
        self
    }

    pub fn to_report(&self, kind: &str) -> ClusterFinding {
        let app = match self.subjects.as_slice() {
            [Subject::App(name)] => Some(name.clone()),
            _ => None,
        };
        ClusterFinding {
            app,
            ..ClusterFinding::new(kind, self.message.clone(), self.hint.clone())
        }
    }

    /// One problem for each subject.
    pub fn to_problems(&self, kind: &str) -> Vec<Problem> {
        let problems = self.subjects.iter().map(|subject| Problem {
            is_urgent: self.is_urgent,
            ..Problem::new(kind, subject.clone(), &self.message, &self.hint)
        });
        problems.collect()
    }
}

/// A time in its largest unit.
pub fn describe_time(ms: Millis) -> String {
    let (count, unit) = match ms {
        DAY_MS.. => (ms / DAY_MS, "day"),
        HOUR_MS.. => (ms / HOUR_MS, "hour"),
        _ => (ms / 60_000, "minute"),
    };
    describe_count(count, unit)
}

/// The time until a node stops serving. It is rounded down, so it uses a small unit: "71 hours", not "2 days".
pub fn describe_time_left(ms: Millis) -> String {
    if ms < 3 * HOUR_MS {
        describe_count(ms / 60_000, "minute")
    } else {
        describe_count(ms / HOUR_MS, "hour")
    }
}

fn describe_count(count: i64, unit: &str) -> String {
    format!("{count} {unit}{}", if count == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn time_left_loses_little_by_rounding() {
        assert_eq!(describe_time_left(72 * HOUR_MS), "72 hours");
        assert_eq!(describe_time_left(72 * HOUR_MS - 1), "71 hours");
        assert_eq!(describe_time_left(2 * HOUR_MS - 1), "119 minutes");
        assert_eq!(describe_time_left(60_000), "1 minute");
    }
}
