//! HTTPS checks: the nodes at which browsers get no certificate for a host.
//!
//! Sojourn does not know where DNS sends visitors. So a finding is only a note if the node may be set
//! up that way on purpose.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sojourn_base::config::Config;
use sojourn_base::listen::PortCertificate;

use crate::status::ClusterFacts;
use crate::status::finding::StatusFinding;
use crate::status::problem::Subject;

/// Hosts that a node reports. Every answer about its status carries them.
const REPORTED_MAX: usize = 20;

/// What a node with `web.tls_cert` reports about that certificate.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CoverageNote {
    uncovered_hosts: Vec<String>,
    /// Not so behind a load balancer, or at a learner, which often serves only its site's hosts.
    needs_all_hosts: bool,
}

impl CoverageNote {
    pub fn new(config: &Config, certificate: &PortCertificate, is_voter: bool) -> Self {
        let hosts = config.find_uncovered_hosts(&certificate.current().cert);
        Self {
            uncovered_hosts: hosts.into_iter().take(REPORTED_MAX).collect(),
            needs_all_hosts: is_voter && config.web.trusted_proxies.is_empty(),
        }
    }
}

pub fn check_uncovered_hosts(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "browsers refuse to connect; install a certificate that also names this host, which needs no restart";
    find_uncovered(facts, |note| note.needs_all_hosts, hint)
}

pub fn check_partial_certificates(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint =
        "if browsers connect there directly, install a certificate that also names this host";
    find_uncovered(facts, |note| !note.needs_all_hosts, hint)
}

fn find_uncovered(
    facts: &ClusterFacts,
    is_wanted: fn(&CoverageNote) -> bool,
    hint: &'static str,
) -> Vec<StatusFinding> {
    let mut nodes_by_host = BTreeMap::<&str, Vec<u64>>::new();
    for (id, note) in facts.coverage_notes.iter().filter(|(_, it)| is_wanted(it)) {
        for host in &note.uncovered_hosts {
            nodes_by_host.entry(host).or_default().push(*id);
        }
    }
    let findings = nodes_by_host.into_iter().map(|(host, nodes)| {
        let nodes = facts.call_all(&nodes);
        let message = format!("a certificate file does not cover {host}: web.tls_cert on {nodes}");
        StatusFinding::new(message, hint)
            .about(Subject::Host(host.to_owned()))
            .urgent()
    });
    findings.collect()
}

/// Finds the nodes that cannot take over from one with automatic HTTPS.
pub fn check_https_off(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let nodes = facts.nodes.iter();
    let without_acme = nodes.filter(|it| it.has_reported() && !it.resources.uses_acme);
    let mut plain: Vec<u64> = without_acme.map(|node| node.id).collect();
    plain.retain(|id| facts.coverage_notes.iter().all(|(other, _)| other != id));
    if plain.is_empty() || !facts.nodes.iter().any(|it| it.resources.uses_acme) {
        return Vec::new();
    }
    let nodes = facts.call_all(&plain);
    vec![StatusFinding::new(
        format!("only some nodes serve automatic HTTPS: web.acme is off on {nodes}"),
        "to serve visitors there, copy [web] and [proxy] from the file of a node with HTTPS, and restart",
    )]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::checks::tests::facts;

    #[test]
    fn only_plain_nodes_beside_acme_are_named() {
        let mut facts = facts();
        assert!(check_https_off(&facts).is_empty());
        facts.nodes[0].resources.uses_acme = true;
        let with_file = CoverageNote {
            uncovered_hosts: Vec::new(),
            needs_all_hosts: true,
        };
        facts.coverage_notes.push((2, with_file));
        assert!(
            check_https_off(&facts)[0]
                .message
                .ends_with("is off on three")
        );
        facts.nodes[2].answers = false;
        assert!(check_https_off(&facts).is_empty());
    }
}
