//! Seat checks: which nodes are about to be replaced, and which the leader has removed by itself.

use sojourn_base::clock::format_rfc3339;
use sojourn_control::protocol::describe_member;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// A problem, because the name may have been copied by mistake, and because no other replacement may begin.
pub fn check_claims(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "if the older one is meant to go, run `sojourn cluster leave` on it, one node at a time; if both are meant to \
                stay, give the newer one another cluster.name; after an hour, neither replaces the other";
    let describe = |id: u64| {
        let node = facts
            .nodes
            .iter()
            .find(|node| node.id == id && node.answers)?;
        Some(describe_member(id, &node.address))
    };
    let findings = facts.claims.iter().filter_map(|claim| {
        let older = describe(claim.predecessor)?;
        let newer = describe(claim.successor)?;
        let name = &facts.nodes.iter().find(|node| node.id == claim.predecessor)?.name;
        let message = format!(
            "two nodes have the name or the address of {name}: the older one, {older}, is removed at its next outage, \
             and replaced by {newer}"
        );
        Some(StatusFinding::new(message, hint).about(Subject::Node(claim.predecessor)))
    });
    findings.collect()
}

pub fn check_removals(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "if that node should still be a member, start it with a new join token; otherwise erase its disk";
    let findings = facts.removals.iter().map(|removal| {
        let node = match removal.name.as_str() {
            "" => format!("node {}", removal.node),
            name => format!("{name} ({})", removal.node),
        };
        let time = format_rfc3339(removal.removed_at);
        let message = format!("the leader removed {node} at {time}: {}", removal.reason);
        StatusFinding::new(message, hint)
    });
    findings.collect()
}
