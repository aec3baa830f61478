//! Observation: what one run of `watch` hands to the alerts, and whether this node must report it.
//!
//! Each node's notes reach the leader, so the leader finds what `status` finds anywhere. The exception
//! is a broken link between two other nodes, for which they add a [`SilenceNote`].

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_control::protocol::{MAJORITY_LOST, Role};
use sojourn_store::jobs::Job;

use super::ClusterFacts;
use super::checks::job_checks::JOB_STUCK;
use super::checks::{NO_LEADER, NODE_SILENT};
use super::finding::{Kind, StatusFinding};
use super::problem::{Problem, Subject};

/// Older observations mean that the job `status` hangs or keeps panicking.
const AGE_MAX: Duration = Duration::from_mins(5);

/// The members that do not answer a node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SilenceNote {
    silent_nodes: Vec<u64>,
}

#[derive(Debug, Clone, Default)]
pub struct Observations {
    /// Whether this node is without a quorum.
    pub quorum: Observation,
    /// All other problems.
    pub cluster: Observation,
}

#[derive(Debug, Clone, Default)]
pub struct Observation {
    /// The uptime of this node.
    pub at: Duration,
    pub problems: Vec<Problem>,
    /// Whether all checks could run. Some report nothing without a leader.
    pub is_complete: bool,
    /// Their own problems are unknown.
    pub silent_nodes: Vec<u64>,
    /// Whether this node sends the emails.
    pub is_sender: bool,
}

impl Observations {
    pub(super) fn new(
        facts: &ClusterFacts,
        findings: &[(Kind, StatusFinding)],
        is_leader: bool,
        at: Duration,
    ) -> Self {
        let mut quorum = Observation {
            at,
            is_complete: true,
            // with a leader, only an all-clear can be left to send
            is_sender: facts.has_leader || is_lowest_voter(facts),
            ..Observation::default()
        };
        let silent = facts.nodes.iter().filter(|node| !node.answers);
        let mut cluster = Observation {
            at,
            problems: find_broken_links(facts),
            is_complete: facts.has_leader,
            silent_nodes: silent.map(|node| node.id).collect(),
            is_sender: facts.has_leader && is_leader,
        };
        for (kind, finding) in findings {
            if *kind != MAJORITY_LOST && *kind != NO_LEADER {
                cluster.problems.extend(finding.to_problems(kind));
            } else if !facts.has_leader {
                // an outage that changes between these kinds stays one problem
                let StatusFinding { message, hint, .. } = finding;
                let problem = Problem::new(MAJORITY_LOST, Subject::Cluster, message, hint);
                quorum.problems.push(problem);
            }
        }
        Self { quorum, cluster }
    }

    /// Replaces outdated observations with the one problem that the checks have stopped.
    pub fn or_stalled(self, uptime: Duration, is_leader: bool) -> Self {
        if uptime <= self.cluster.at + AGE_MAX {
            return self;
        }
        let problem = Problem::new(
            JOB_STUCK,
            Subject::Job(Job::Status.name().to_owned()),
            "the background job status on the leader has stopped: other problems go unreported",
            "check the log and the disk of that node, then restart it",
        );
        let quorum = Observation {
            at: uptime,
            ..Observation::default()
        };
        let cluster = Observation {
            at: uptime,
            problems: vec![problem],
            is_sender: is_leader,
            ..Observation::default()
        };
        Self { quorum, cluster }
    }

    /// `None` if all members answer, so that a healthy cluster sends nothing.
    pub(super) fn silence_note(&self) -> Option<SilenceNote> {
        let silent_nodes = self.cluster.silent_nodes.clone();
        (!silent_nodes.is_empty()).then_some(SilenceNote { silent_nodes })
    }
}

/// Leaves out voters that are silent, or still start and so cannot send: they have no note on upstreams.
fn is_lowest_voter(facts: &ClusterFacts) -> bool {
    let voters = facts.nodes.iter().filter(|node| node.role != Role::Learner);
    let ready = voters.filter(|node| facts.upstream_notes.iter().any(|(id, _)| *id == node.id));
    let lowest = ready.min_by_key(|node| node.id);
    lowest.is_some_and(|node| node.is_this)
}

fn find_broken_links(facts: &ClusterFacts) -> Vec<Problem> {
    let hint = "both nodes are running, so check the network between them";
    let mut problems = Vec::new();
    for (asker, note) in &facts.silence_notes {
        for node in &facts.nodes {
            if node.answers && note.silent_nodes.contains(&node.id) {
                let name = facts.call(node.id);
                let message = format!("{} gets no answer from {name}", facts.call(*asker));
                let subject = Subject::Node(node.id);
                problems.push(Problem::new(NODE_SILENT, subject, &message, hint));
            }
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use sojourn_control::protocol::CertificateValidity;
    use sojourn_store::state::sqlite::deliveries::{Backlog, Receiver};

    use super::super::checks::find_problems;
    use super::super::checks::tests::{facts, node};
    use super::*;

    fn observe(facts: &ClusterFacts) -> Observations {
        Observations::new(facts, &find_problems(facts), true, Duration::ZERO)
    }

    #[test]
    fn checks_set_subjects_and_urgency() {
        let mut facts = facts();
        facts.now = 86_400_000;
        // a word of the message about the other node
        facts.nodes[0].name = "disk".to_owned();
        facts.nodes[1].resources.disk_size = 1 << 30;
        facts.nodes[2].resources.certificate = Some(CertificateValidity {
            begins_at: 0,
            expires_at: 1,
        });
        let receiver = Receiver {
            app: "wiki".to_owned(),
            last_error: String::new(),
            failing_since: Some(0),
            dropped: 0,
            dropped_at: None,
        };
        facts.webhooks.push(Backlog {
            receiver,
            waiting: 1,
        });
        let note = r#"{"troubled_jobs": {"email": "panicked"}}"#;
        facts.job_notes = vec![(2, serde_json::from_str(note).expect("parse the note"))];
        let problems = observe(&facts).cluster.problems.into_iter();
        let found: Vec<_> = problems.map(|it| (it.id.subject, it.is_urgent)).collect();
        let expected = [
            (Subject::Node(2), false),
            (Subject::Node(3), true),
            (Subject::App("wiki".to_owned()), false),
            (Subject::Job("email".to_owned()), false),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn only_lowest_reachable_voter_reports_lost_quorum() {
        let mut facts = facts();
        facts.has_leader = false;
        facts.nodes = (1..=6).map(|id| node(id, "")).collect();
        facts.nodes[0].role = Role::Learner;
        let reachable = [1, 3, 5];
        facts.upstream_notes = reachable.map(|id| (id, Default::default())).to_vec();
        for own in reachable {
            for node in &mut facts.nodes {
                node.answers = reachable.contains(&node.id);
                node.is_this = node.id == own;
            }
            let Observations { quorum, cluster } = observe(&facts);
            assert_eq!(quorum.problems.len(), 1);
            assert_eq!(quorum.is_sender, own == 3);
            assert!(!cluster.is_sender && cluster.problems.is_empty());
        }
    }

    #[test]
    fn leader_learns_of_broken_link_between_followers() {
        let mut of_follower = facts();
        assert_eq!(observe(&of_follower).silence_note(), None);
        of_follower.nodes[2].answers = false;
        let seen = observe(&of_follower);
        let mut of_leader = facts();
        of_leader.silence_notes = vec![(2, seen.silence_note().expect("find the note"))];
        let problems = observe(&of_leader).cluster.problems;
        assert_eq!(problems[0].message, "two gets no answer from three");
        assert_eq!(problems[0].id, seen.cluster.problems[0].id);
    }
}
