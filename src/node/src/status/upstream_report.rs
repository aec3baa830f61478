//! Upstream report: the state of one app's upstreams on each node, and what a deploy still waits for.
//!
//! A node's note is used only if that node has applied and probed the same upstreams as this one.

use std::time::Duration;

use sojourn_base::config::{Config, ProxyRoute};
use sojourn_base::limits;
use sojourn_control::protocol::{
    ClusterNodeDetails, Role, UpstreamOnNode, UpstreamReport, UpstreamState,
};
use sojourn_raft::RaftLog;
use tokio::time::{Instant, sleep};

use super::ClusterFacts;
use super::checks::upstream_checks::{check_app, is_proxy_off_everywhere};
use super::upstream_note::{FailureCause, UpstreamsNote, digest_routes};

/// Time for the other nodes to apply a change, besides the time for their probes.
const APPLY_TIME: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Reports once the nodes have applied the log up to `applied_min`, and probed the upstreams of `config`.
/// The states on a node that takes too long are unknown.
pub async fn report_upstreams(
    log: &RaftLog,
    config: &Config,
    app: &str,
    applied_min: u64,
) -> UpstreamReport {
    let digest = digest_routes(
        config
            .proxied_apps()
            .map(|(it, route)| (it.name.as_str(), route)),
    );
    let deadline = Instant::now() + APPLY_TIME + limits::proxy::CONNECT_TIMEOUT;
    loop {
        let mut facts = ClusterFacts::collect(log, log.member_statuses()).await;
        let answers = facts.upstream_notes.len();
        facts.upstream_notes.retain(|(id, note)| {
            let mut nodes = facts.nodes.iter();
            note.probed_upstreams == digest
                && nodes.any(|it| it.id == *id && it.applied >= Some(applied_min))
        });
        if facts.upstream_notes.len() == answers || Instant::now() >= deadline {
            let found = config.proxied_apps().find(|(it, _)| it.name == app);
            let route = found.map(|(_, route)| route);
            let listed = route.map(ProxyRoute::name_upstreams).unwrap_or_default();
            let site = route.and_then(|it| it.via.as_ref()?.node);
            return UpstreamReport {
                applied: log.applied_index(),
                ..summarize(&facts, app, listed, site)
            };
        }
        sleep(POLL_INTERVAL).await;
    }
}

/// `site` is the node that the app names in `via`.
fn summarize(
    facts: &ClusterFacts,
    app: &str,
    listed: Vec<String>,
    site: Option<u64>,
) -> UpstreamReport {
    let mut report = UpstreamReport {
        listed,
        findings: check_app(facts, app),
        ..UpstreamReport::default()
    };
    for node in &facts.nodes {
        let name = facts.call(node.id);
        let note = find_note(facts, node);
        // other learners do not reach a site, but may still drain what the app had before
        let is_other_site = node.role == Role::Learner && site.is_some_and(|id| id != node.id);
        let leaves_app = site.is_none() && note.is_ok_and(|note| note.is_via_only);
        let listed: &[String] = if is_other_site || leaves_app {
            &[]
        } else {
            &report.listed
        };
        let states = list_states(note, &name, app, listed);
        match note {
            Err(_) if node.role == Role::Learner && !node.answers && site != Some(node.id) => {
                report.silent_learners.push(name)
            }
            Err(why) => report.missing.push(format!("{name} {why}")),
            // even such a node passes requests on to sites
            Ok(note)
                if site.is_none() && note.is_proxy_off() && !is_proxy_off_everywhere(facts) =>
            {
                let draining = states
                    .iter()
                    .filter(|it| it.state == UpstreamState::Draining);
                report.missing.extend(draining.map(ToString::to_string));
            }
            Ok(_) => {
                let pending = states.iter().filter(|it| it.state != UpstreamState::Up);
                report.missing.extend(pending.map(ToString::to_string));
            }
        }
        report.states.extend(states);
    }
    report
        .states
        .sort_by_cached_key(|it| (it.upstream.clone(), it.node.clone()));
    report
}

/// The note of a node, or else what is the matter with that node.
fn find_note<'a>(
    facts: &'a ClusterFacts,
    node: &ClusterNodeDetails,
) -> Result<&'a UpstreamsNote, &'static str> {
    match facts.upstream_notes.iter().find(|(id, _)| *id == node.id) {
        Some((_, note)) => Ok(note),
        None if node.answers => Err("has not probed the current upstreams yet"),
        None => Err("does not answer"),
    }
}

fn list_states(
    note: Result<&UpstreamsNote, &str>,
    node: &str,
    app: &str,
    listed: &[String],
) -> Vec<UpstreamOnNode> {
    let listed = listed.iter().map(|upstream| match note {
        Ok(note) => {
            let (state, detail) = find_state(note, app, upstream);
            (
                upstream,
                state,
                add_failed_lookup(detail, note, app, upstream),
            )
        }
        Err(why) => (upstream, UpstreamState::Unknown, format!("the node {why}")),
    });
    let draining = note.iter().flat_map(|note| &note.draining);
    let draining = draining.filter(|removed| removed.app == app);
    let draining = draining.map(|removed| {
        let detail = match removed.address {
            Some(address) => format!("{} still open at {address}", removed.open),
            None => format!("{} still open", removed.open),
        };
        (&removed.upstream, UpstreamState::Draining, detail)
    });
    let states = listed
        .chain(draining)
        .map(|(upstream, state, detail)| UpstreamOnNode {
            upstream: upstream.clone(),
            node: node.to_owned(),
            state,
            detail,
        });
    states.collect()
}

fn find_state(note: &UpstreamsNote, app: &str, upstream: &str) -> (UpstreamState, String) {
    let mut failures = note.failures.iter();
    match failures.find(|failure| failure.app == app && failure.upstream == upstream) {
        Some(failure) if failure.cause == FailureCause::ProxyOff => {
            (UpstreamState::Unused, failure.cause.detail().to_owned())
        }
        Some(failure) => (UpstreamState::Down, failure.cause.detail().to_owned()),
        None if note.has_more_failures => (
            UpstreamState::Unknown,
            "too many upstreams are down to report all".to_owned(),
        ),
        None => {
            let mut scaled = note.scaled.iter();
            let name = scaled.find(|name| name.app == app && name.upstream == upstream);
            let detail = name.map(|name| format!("{} of {} addresses", name.up, name.addresses));
            (UpstreamState::Up, detail.unwrap_or_default())
        }
    }
}

/// Continues the detail of a state if the node only assumes the upstream's addresses.
fn add_failed_lookup(detail: String, note: &UpstreamsNote, app: &str, upstream: &str) -> String {
    let mut lookups = note.failed_lookups.iter();
    let Some(lookup) = lookups.find(|lookup| lookup.app == app && lookup.upstream == upstream)
    else {
        return detail;
    };
    let remark = format!(
        "the lookup fails, so its last addresses are in use: {}",
        lookup.cause
    );
    if detail.is_empty() {
        return remark;
    }
    format!("{detail}; {remark}")
}

#[cfg(test)]
mod tests {
    use super::super::checks::run_all;
    use super::super::checks::tests::facts;
    use super::super::upstream_note::FailedLookup;
    use super::*;

    #[test]
    fn failing_lookup_is_named_but_delays_no_deploy() {
        let upstream = "http://site:8080";
        let note = UpstreamsNote {
            failed_lookups: vec![FailedLookup {
                app: "wiki".to_owned(),
                upstream: upstream.to_owned(),
                cause: "DNS gives no answer".to_owned(),
            }],
            ..UpstreamsNote::default()
        };
        let mut facts = facts();
        facts.upstream_notes = (1..=3).map(|id| (id, note.clone())).collect();
        let report = summarize(&facts, "wiki", vec![upstream.to_owned()], None);
        assert!(report.missing.is_empty(), "{:?}", report.missing);
        assert_eq!(
            report.states[0].to_string(),
            "http://site:8080 is up on one: the lookup fails, so its last addresses are in use: DNS gives no answer"
        );
        let other = summarize(&facts, "shop", vec![upstream.to_owned()], None);
        assert_eq!(other.states[0].detail, "");

        let (problems, mut notes) = run_all(&facts);
        assert!(problems.is_empty(), "{problems:?}");
        notes.retain(|finding| finding.kind == "upstream_lookup_fails");
        assert_eq!(notes.len(), 1, "{notes:?}");
        assert!(notes[0].message.contains(upstream), "{notes:?}");
    }

    #[test]
    fn deploy_waits_for_all_but_silent_learners() {
        let mut facts = facts();
        facts.upstream_notes = vec![(1, UpstreamsNote::default())];
        facts.nodes[1].role = Role::Learner;
        facts.nodes[2].answers = false;
        let expected = [
            "two has not probed the current upstreams yet",
            "three does not answer",
        ];
        assert_eq!(
            summarize(&facts, "wiki", Vec::new(), None).missing,
            expected
        );

        facts.nodes[1].answers = false;
        let report = summarize(&facts, "wiki", vec!["http://10.0.0.5".to_owned()], None);
        assert_eq!(report.missing, ["three does not answer"]);
        assert_eq!(report.silent_learners, ["two"]);

        let via_two = summarize(&facts, "wiki", Vec::new(), Some(2));
        assert_eq!(
            via_two.missing,
            ["two does not answer", "three does not answer"]
        );
    }
}
