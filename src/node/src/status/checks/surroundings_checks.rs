//! Surroundings checks: what a node sees of its machine, and of the way in which it was started.

use serde::{Deserialize, Serialize};
use sojourn_control::protocol::ClusterNodeDetails;

use crate::founding::JOIN_HINT;
use crate::memory_limit;
use crate::run_history::REPEATED_CRASHES;
use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

pub const DATA_TEMPORARY: &str = "data_temporary";
pub const FOUNDED_ALONE: &str = "founded_alone";
const VOLUME_HINT: &str = "move the data to a persistent volume, or restore a backup there; if this is intended, set \
                           alerts.require_volume to false on that node";

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SurroundingsNote {
    pub surroundings: Surroundings,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Surroundings {
    pub temporary_data: Option<TemporaryData>,
    pub keeps_crashing: bool,
    /// Whether it has just founded a cluster without accounts, and other nodes keep calling.
    pub is_expected_elsewhere: bool,
    pub is_alone_despite_peers: bool,
    pub is_alone_with_empty_token: bool,
    /// Whether it has founded its cluster despite one of these two signs, and nobody has added anything since.
    pub is_founding_unconfirmed: bool,
    pub heartbeat_failure: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TemporaryData {
    pub file_system: String,
    /// Whether `public_url` is on localhost or at a name for examples.
    pub is_trial: bool,
}

/// Reports each node for which `describe` has a message. It gets the node's name.
fn check_nodes(
    facts: &ClusterFacts,
    hint: &'static str,
    describe: impl Fn(&str, &Surroundings) -> Option<String>,
) -> Vec<StatusFinding> {
    let findings = facts.surroundings_notes.iter().filter_map(|(id, note)| {
        let message = describe(&facts.call(*id), &note.surroundings)?;
        Some(StatusFinding::new(message, hint).about(Subject::Node(*id)))
    });
    findings.collect()
}

pub fn check_volumes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find_temporary_data(facts, |data| !data.is_trial)
}

pub fn check_trial_volumes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find_temporary_data(facts, |data| data.is_trial)
}

fn find_temporary_data(
    facts: &ClusterFacts,
    is_reported: fn(&TemporaryData) -> bool,
) -> Vec<StatusFinding> {
    check_nodes(facts, VOLUME_HINT, |name, seen| {
        let data = seen
            .temporary_data
            .as_ref()
            .filter(|data| is_reported(data))?;
        Some(format!(
            "the data of {name} is on {}, and not on a volume; a deploy or a reboot may discard it",
            data.file_system
        ))
    })
}

pub fn check_crashes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "read the end of each run in its log, and look for a lack of memory in the kernel's log; the problem \
                clears after 15 minutes without a crash, or with an orderly restart";
    let findings = check_nodes(facts, hint, |name, seen| {
        seen.keeps_crashing.then(|| {
            format!(
                "{name} keeps crashing: its last {REPEATED_CRASHES} runs have failed or were killed"
            )
        })
    });
    findings.into_iter().map(StatusFinding::urgent).collect()
}

pub fn check_expected_nodes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "mount this node's volume; if its data is lost, empty the data directory, and start with --join TOKEN";
    check_nodes(facts, hint, |name, seen| {
        seen.is_expected_elsewhere.then(|| {
            format!("{name} has started empty, but another cluster expects a node at its address")
        })
    })
}

pub fn check_unconfirmed_founders(facts: &ClusterFacts) -> Vec<StatusFinding> {
    find_lone_founders(facts, JOIN_HINT, |seen| seen.is_founding_unconfirmed)
}

pub fn check_lone_founders(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "if this node is meant to be alone, start it without cluster.peers and without a join token";
    find_lone_founders(facts, hint, |seen| !seen.is_founding_unconfirmed)
}

fn find_lone_founders(
    facts: &ClusterFacts,
    hint: &'static str,
    is_reported: fn(&Surroundings) -> bool,
) -> Vec<StatusFinding> {
    check_nodes(facts, hint, |name, seen| {
        if !is_reported(seen) {
            return None;
        }
        let sign = if seen.is_alone_with_empty_token {
            "has an empty SOJOURN_JOIN or token file, so it"
        } else if seen.is_alone_despite_peers {
            "has cluster.peers, but"
        } else if seen.is_founding_unconfirmed {
            "was first started with cluster.peers or an empty token, but"
        } else {
            return None;
        };
        Some(format!(
            "{name} {sign} has founded its own cluster, and is alone in it"
        ))
    })
}

pub fn check_heartbeat(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "check alerts.heartbeat_url; unless it is https at a public IP address, add the monitor to proxy.networks";
    check_nodes(facts, hint, |name, seen| {
        let reason = seen.heartbeat_failure.as_ref()?;
        Some(format!("the heartbeat of {name} fails: {reason}"))
    })
}

/// A note, because most clusters never come near `sessions.memory_max`.
pub fn check_small_machines(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "lower sessions.memory_max to that value, or give the node more memory";
    let findings = facts
        .nodes
        .iter()
        .filter_map(|ClusterNodeDetails { id, resources, .. }| {
            // a node reports no limit until its cluster has stored one
            if resources.entries_limit == u64::MAX {
                return None;
            }
            let mib =
                memory_limit::suggest_lower_mib(resources.memory_limit, resources.entries_limit)?;
            let message = format!(
                "{} has too little memory for sessions.memory_max; {mib}MiB would fit",
                facts.call(*id)
            );
            Some(StatusFinding::new(message, hint))
        });
    findings.collect()
}
