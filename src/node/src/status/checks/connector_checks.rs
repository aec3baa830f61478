//! Connector checks: the machines whose apps reach no node, or would fail with the next one.
//!
//! Each node reports its own links. So connectors of all releases are checked, and need not report anything.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::{Deserialize, Serialize};

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectorLinksNote {
    /// Where connectors keep asking with an unknown token.
    pub refused_connectors: Vec<IpAddr>,
    pub lasting_links: Vec<LastingLink>,
    /// The connectors that have had a link in the last minute; `None` unless the node was a voter all that time.
    pub recent_ids: Option<BTreeSet<String>>,
}

/// A connector that has had its link for a minute.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastingLink {
    pub id: String,
    pub machine: String,
    pub address: IpAddr,
}

pub fn check_refused_connectors(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "give it the output of `sojourn cluster token --connector` and restart it, or stop it if its machine is \
                no longer used";
    let notes = facts.connector_link_notes.iter();
    let addresses = BTreeSet::from_iter(notes.flat_map(|(_, note)| &note.refused_connectors));
    let findings = addresses.into_iter().map(|address| {
        let message = format!(
            "the connector at {address} is refused, because its token was replaced or is for another cluster"
        );
        StatusFinding::new(message, hint)
    });
    findings.collect()
}

pub fn check_missing_links(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "let that machine reach the cluster port of every voter, at the address in `sojourn cluster status`; the \
                connector's log says why it cannot";
    let notes = &facts.connector_link_notes;
    let links = notes.iter().flat_map(|(_, note)| &note.lasting_links);
    let connectors = BTreeMap::from_iter(links.map(|link| (&link.id, link)));
    let findings = connectors.into_values().filter_map(|link| {
        let lacking = notes.iter().filter(|(_, note)| note.recent_ids.as_ref().is_some_and(|ids| !ids.contains(&link.id)));
        let voters = Vec::from_iter(lacking.map(|(id, _)| *id));
        if voters.is_empty() {
            return None;
        }
        let message = format!(
            "the connector on {} ({}) has had no link to {} for a minute, so its apps cannot fail over there",
            link.machine,
            link.address,
            facts.call_all(&voters)
        );
        Some(StatusFinding::new(message, hint))
    });
    findings.collect()
}

/// A note, because a running connector has learned the present voters.
pub fn check_connector_tokens(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "give it the output of `sojourn cluster token --connector`, which has the present addresses";
    let outdated = facts
        .connectors
        .iter()
        .filter(|connector| connector.has_outdated_token);
    let findings = outdated.map(|connector| {
        let message = format!(
            "the token of the connector on {} names too few of the voters, so it may find no node after a restart",
            connector.machine
        );
        StatusFinding::new(message, hint)
    });
    findings.collect()
}
