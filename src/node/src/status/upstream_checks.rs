//! Upstream checks: which nodes cannot pass requests on to an app, by their `upstream_probes`.

use std::collections::BTreeMap;
use std::time::Duration;

use sojourn_base::config::Config;
use sojourn_base::limits;
use sojourn_control::protocol::ClusterFinding;
use sojourn_store::raft::RaftLog;
use tokio::time::{Instant, sleep};

use super::ClusterFacts;
use super::finding::Finding;
use super::upstream_probes::{FailureCause, UpstreamFailure, Upstreams};

pub const UPSTREAM_UNREACHABLE: &str = "upstream_unreachable";

/// Time for the other nodes to apply a change, besides the time for their probes.
const APPLY_TIME: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Finds the upstreams that a node refuses or cannot reach, and a proxy that is off on all nodes.
pub fn check_upstreams(facts: &ClusterFacts) -> Vec<Finding> {
    let is_off_everywhere = is_proxy_off_everywhere(facts);
    find(facts, |it| {
        is_off_everywhere || it.cause != FailureCause::ProxyOff
    })
}

/// An operator may leave the proxy off where the DNS names of apps do not point, so it is no problem.
pub fn check_proxy_off(facts: &ClusterFacts) -> Vec<Finding> {
    let is_off_everywhere = is_proxy_off_everywhere(facts);
    find(facts, |it| {
        !is_off_everywhere && it.cause == FailureCause::ProxyOff
    })
}

/// What keeps nodes from reaching the upstream of this app, once they have probed the upstreams of
/// `config`. A node that takes too long is left out.
pub async fn check_upstream(log: &RaftLog, config: &Config, app: &str) -> Vec<ClusterFinding> {
    let digest = Upstreams::of(config).digest();
    let deadline = Instant::now() + APPLY_TIME + limits::proxy::CONNECT_TIMEOUT;
    loop {
        let mut facts = ClusterFacts::collect(log, log.member_statuses()).await;
        let nodes = facts.upstream_notes.len();
        let notes = &mut facts.upstream_notes;
        notes.retain(|(_, note)| note.probed_upstreams == digest);
        if notes.len() == nodes || Instant::now() >= deadline {
            let findings = find(&facts, |failure| failure.app == app).into_iter();
            return findings
                .map(|Finding(message, hint)| {
                    ClusterFinding::new(UPSTREAM_UNREACHABLE, message, hint)
                })
                .collect();
        }
        sleep(POLL_INTERVAL).await;
    }
}

fn is_proxy_off_everywhere(facts: &ClusterFacts) -> bool {
    facts.upstream_notes.iter().all(|(_, note)| {
        let mut failures = note.failures.iter();
        failures.any(|it| it.cause == FailureCause::ProxyOff)
    })
}

/// One finding for all nodes that report the same failure.
fn find(facts: &ClusterFacts, is_wanted: impl Fn(&UpstreamFailure) -> bool) -> Vec<Finding> {
    let mut nodes_by_failure = BTreeMap::<&UpstreamFailure, Vec<u64>>::new();
    for (id, note) in &facts.upstream_notes {
        for failure in note.failures.iter().filter(|it| is_wanted(it)) {
            nodes_by_failure.entry(failure).or_default().push(*id);
        }
    }
    let failures = nodes_by_failure.into_iter();
    let findings = failures.map(|(failure, nodes)| describe(failure, &facts.call_all(&nodes)));
    findings.collect()
}

fn describe(failure: &UpstreamFailure, nodes: &str) -> Finding {
    let UpstreamFailure {
        app,
        upstream,
        cause,
    } = failure;
    match cause {
        FailureCause::ProxyOff => Finding(
            format!("the app {app} has an upstream, but the built-in proxy is off on {nodes}"),
            "add the upstream's network to `proxy.networks` in the configuration file, and restart the node",
        ),
        FailureCause::OutsideNetworks(why) => Finding(
            format!("the upstream {upstream} of the app {app} is refused on {nodes}: {why}"),
            "correct the upstream, or add its network to `proxy.networks` in the configuration file and restart the node",
        ),
        FailureCause::NeverAllowed(why) => Finding(
            format!("the upstream {upstream} of the app {app} is refused on {nodes}: {why}"),
            "set the upstream to the address and the port on which the service listens",
        ),
        FailureCause::Unreachable(why) => Finding(
            format!("the upstream {upstream} of the app {app} is unreachable from {nodes}: {why}"),
            "start the service, and check its address and any firewall in between",
        ),
    }
}

#[cfg(test)]
mod tests {
    use super::super::checks::{run_all, tests::facts};
    use super::super::upstream_probes::UpstreamsNote;
    use super::*;

    /// The problems and the notes if the three nodes report this about one app.
    fn report(causes: [Option<FailureCause>; 3]) -> (Vec<String>, Vec<String>) {
        let mut facts = facts();
        for (id, cause) in (1..).zip(causes) {
            let failure = cause.map(|cause| UpstreamFailure {
                app: "wiki".to_owned(),
                upstream: "http://10.0.0.5".to_owned(),
                cause,
            });
            let note = UpstreamsNote {
                failures: Vec::from_iter(failure),
                ..UpstreamsNote::default()
            };
            facts.upstream_notes.push((id, note));
        }
        let (problems, mut notes) = run_all(&facts);
        notes.retain(|it| it.kind != "fault_tolerance");
        let messages = |all: Vec<ClusterFinding>| all.into_iter().map(|it| it.message).collect();
        (messages(problems), messages(notes))
    }

    #[test]
    fn equal_failures_are_one_problem() {
        let down = Some(FailureCause::Unreachable("timed out".to_owned()));
        let (problems, _) = report([down.clone(), down, None]);
        let expected = "the upstream http://10.0.0.5 of the app wiki is unreachable from one and two: timed out";
        assert_eq!(problems, [expected]);
    }

    #[test]
    fn proxy_may_be_off_on_some_nodes() {
        let off = || Some(FailureCause::ProxyOff);
        let (problems, notes) = report([off(), None, None]);
        assert!(problems.is_empty(), "{problems:?}");
        assert!(notes[0].ends_with("is off on one"), "{notes:?}");
        let (problems, notes) = report([off(), off(), off()]);
        assert!(problems[0].ends_with("one, three and two"), "{problems:?}");
        assert!(notes.is_empty(), "{notes:?}");
    }
}
