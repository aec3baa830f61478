//! Job checks: the background jobs that fail, hang or have panicked, in `status` and in the metrics.
//!
//! Without a leader, most jobs fail or wait. Another check reports that cause, so only panics are
//! reported meanwhile.

use std::collections::BTreeMap;

use metrics::{counter, describe_counter, describe_gauge, gauge};
use serde::{Deserialize, Serialize};
use sojourn_store::jobs::{JobTrouble, Jobs};

use crate::status::ClusterFacts;
use crate::status::finding::{StatusFinding, describe_time};
use crate::status::problem::Subject;

pub const JOB_STUCK: &str = "job_stuck";

const JOB_HEALTHY: &str = "sojourn_job_healthy";
const JOB_FAILURES: &str = "sojourn_job_failures_total";

/// What a node reports about its jobs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct JobsNote {
    /// By name, because another version may have other jobs.
    troubled_jobs: BTreeMap<String, JobTrouble>,
}

impl JobsNote {
    /// `None` if there is nothing to report.
    pub fn of(jobs: &Jobs) -> Option<Self> {
        let reports = jobs.reports().into_iter();
        let troubled_jobs: BTreeMap<_, _> = reports
            .filter_map(|report| Some((report.job.name().to_owned(), report.trouble?)))
            .collect();
        (!troubled_jobs.is_empty()).then_some(Self { troubled_jobs })
    }
}

pub fn check_failing_jobs(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "the log of that node has the cause; the job is retried until it succeeds";
    check_jobs(facts, hint, |trouble| match trouble {
        JobTrouble::Panicked => Some("has panicked".to_owned()),
        JobTrouble::Failing { for_secs, error } => facts
            .has_leader
            .then(|| format!("has been failing for {}: {error}", describe_secs(*for_secs))),
        JobTrouble::Stuck { .. } | JobTrouble::Restarted { .. } => None,
    })
}

pub fn check_stuck_jobs(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "check the disk and the network of that node, then restart it";
    check_jobs(facts, hint, |trouble| match trouble {
        JobTrouble::Stuck { for_secs } => facts
            .has_leader
            .then(|| format!("has not finished after {}", describe_secs(*for_secs))),
        JobTrouble::Failing { .. } | JobTrouble::Panicked | JobTrouble::Restarted { .. } => None,
    })
}

pub fn check_restarted_jobs(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "this is a bug in Sojourn; please report it with the log of that node";
    check_jobs(facts, hint, |trouble| match trouble {
        JobTrouble::Restarted { secs_ago } => Some(format!(
            "panicked {} ago, and was restarted",
            describe_secs(*secs_ago)
        )),
        JobTrouble::Failing { .. } | JobTrouble::Panicked | JobTrouble::Stuck { .. } => None,
    })
}

/// Reports each job for which `describe` has the end of a sentence.
fn check_jobs(
    facts: &ClusterFacts,
    hint: &'static str,
    describe: impl Fn(&JobTrouble) -> Option<String>,
) -> Vec<StatusFinding> {
    let mut findings = Vec::new();
    for (node, note) in &facts.job_notes {
        for (job, trouble) in &note.troubled_jobs {
            if let Some(what) = describe(trouble) {
                let message = format!("the background job {job} on {} {what}", facts.call(*node));
                findings.push(StatusFinding::new(message, hint).about(Subject::Job(job.clone())));
            }
        }
    }
    findings
}

fn describe_secs(secs: u64) -> String {
    describe_time(secs.saturating_mul(1_000).try_into().unwrap_or(i64::MAX))
}

/// Sets the metrics of this node's jobs. Their label is `name`, because Prometheus has its own `job`.
pub fn measure_jobs(jobs: &Jobs) {
    describe_gauge!(
        JOB_HEALTHY,
        "0 while the background job keeps failing or does not finish on this node, otherwise 1"
    );
    describe_counter!(
        JOB_FAILURES,
        "runs of the background job that failed or panicked"
    );
    for report in jobs.reports() {
        let name = report.job.name();
        let is_healthy = report.trouble.is_none_or(|trouble| !trouble.is_current());
        gauge!(JOB_HEALTHY, "name" => name).set(f64::from(u8::from(is_healthy)));
        counter!(JOB_FAILURES, "name" => name).absolute(report.failures);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::facts;

    #[test]
    fn lost_leader_hides_all_but_panics() {
        let note = r#"{"troubled_jobs": {
            "backups": {"stuck": {"for_secs": 14400}},
            "email": "panicked",
            "from_next_version": {"failing": {"for_secs": 130, "error": "outcome unknown"}}
        }}"#;
        let mut facts = facts();
        facts.job_notes = vec![(2, serde_json::from_str(note).expect("parse the note"))];
        let list_problems = |facts: &ClusterFacts| -> Vec<String> {
            let problems = run_all(facts).0.into_iter();
            problems
                .map(|it| format!("{}: {}", it.kind, it.message))
                .collect()
        };
        let expected = [
            "job_failing: the background job email on two has panicked",
            "job_failing: the background job from_next_version on two has been failing for 2 minutes: outcome unknown",
            "job_stuck: the background job backups on two has not finished after 4 hours",
        ];
        assert_eq!(list_problems(&facts), expected);
        facts.has_leader = false;
        assert_eq!(list_problems(&facts)[1..], expected[..1]);
    }
}
