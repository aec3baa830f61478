//! Preflight: has the nodes probe the upstreams of a deploy before the settings change.
//!
//! Each round is one question on a stream to each node, or only to the app's site. Nothing is stored, so
//! a deploy that fails or is killed leaves nothing to undo, and its options never reach the old instances.

use std::time::Duration;

use futures_util::future::join_all;
use sojourn_base::config::{Config, ProxyRoute};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits::proxy::CONNECT_TIMEOUT;
use sojourn_control::protocol::{ClusterNodeDetails, PreflightReport, Role};
use sojourn_http::upstream::{GroupSettings, Stream, UpstreamGroups};
use sojourn_identity::settings::PlannedRoute;
use sojourn_raft::RaftLog;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::time::timeout;

use crate::status::ClusterFacts;
use crate::status::upstream_note::{
    FailureCause, UpstreamFailure, list_failed_addresses, list_failed_upstreams,
};

/// Begins the call. The plan follows, and the reply is a line with the upstreams that are down; both are JSON.
const CALL_PREFIX: &str = "preflight\n";
/// Time for a lookup, for two probes of two steps each, and for the link.
const REPLY_TIMEOUT: Duration = CONNECT_TIMEOUT.saturating_mul(6);
/// Far more than the failures of all upstreams of an app take.
const REPLY_BYTES_MAX: u64 = 1 << 20;

/// Runs one round.
///
/// # Errors
/// `Conflict` if the deploy would replace all upstreams, but no node can probe the new ones.
/// Also if the deploy changes `strip_path` for both old and new upstreams.
pub async fn run(
    log: &RaftLog,
    config: &Config,
    groups: &UpstreamGroups,
    plan: &PlannedRoute,
) -> Result<PreflightReport> {
    let mut report = PreflightReport {
        revision: plan.revision,
        ..PreflightReport::default()
    };
    let Some(route) = plan.to_route() else {
        return Ok(report);
    };
    let serving = config
        .proxied_apps()
        .find_map(|(app, route)| (app.name == plan.app).then_some(route));
    if let Some(serving) = serving {
        check_strip_path(serving, &route)?;
    }
    let facts = ClusterFacts::collect(log, log.member_statuses()).await;
    let may_ask = log.may_open_streams();
    let (asked, unasked): (Vec<_>, Vec<_>) = facts
        .nodes
        .iter()
        .filter(|node| must_probe(node, &route))
        .partition(|node| may_ask || node.id == log.node_id());
    report.unasked = unasked.iter().map(|node| facts.call(node.id)).collect();
    let replies = join_all(
        asked
            .iter()
            .map(|node| ask(log, node.id, config, groups, plan)),
    )
    .await;
    let mut has_probed = false;
    for (node, reply) in asked.iter().zip(replies) {
        let node = facts.call(node.id);
        let Some(failures) = reply else {
            report.missing.push(format!("{node} does not answer"));
            continue;
        };
        if failures
            .iter()
            .any(|failure| failure.cause == FailureCause::ProxyOff)
        {
            continue;
        }
        has_probed = true;
        for UpstreamFailure {
            upstream, cause, ..
        } in failures
        {
            report
                .missing
                .push(format!("{upstream} is down on {node}: {}", cause.detail()));
        }
    }
    if has_probed || !report.missing.is_empty() {
        return Ok(report);
    }
    let keeps_one = serving.is_some_and(|serving| keeps_an_upstream(serving, &route));
    if unasked.is_empty() {
        report.missing.push(match &route.via {
            Some(via) => format!("the node {} is not in the cluster", via.name),
            None => "the built-in proxy is off on all nodes".to_owned(),
        });
    } else if !keeps_one {
        let why = "this learner cannot probe the new upstreams\nhint: run the command on a voter";
        return Err(Error::Conflict(why.into()));
    }
    Ok(report)
}

/// A deploy waits for a learner that is cut off only if that is the app's site.
fn must_probe(node: &ClusterNodeDetails, route: &ProxyRoute) -> bool {
    match &route.via {
        Some(via) => via.node == Some(node.id),
        None => node.answers || node.role != Role::Learner,
    }
}

fn keeps_an_upstream(serving: &ProxyRoute, planned: &ProxyRoute) -> bool {
    serving.has_same_site(planned)
        && serving
            .upstreams
            .iter()
            .any(|upstream| planned.upstreams.contains(upstream))
}

/// Refuses a `strip_path` that is meant for a new upstream, but would also apply to an old one.
fn check_strip_path(serving: &ProxyRoute, planned: &ProxyRoute) -> Result<()> {
    let adds_an_upstream = planned
        .upstreams
        .iter()
        .any(|upstream| !serving.upstreams.contains(upstream));
    if serving.strips_path != planned.strips_path
        && adds_an_upstream
        && keeps_an_upstream(serving, planned)
    {
        let why = "--strip-path would also change the paths that the old upstreams receive\n\
                   hint: list only the new upstreams, or change --strip-path in a command of its own";
        return Err(Error::Conflict(why.into()));
    }
    Ok(())
}

/// The upstreams that are down on a node; `None` if it does not answer.
async fn ask(
    log: &RaftLog,
    node: u64,
    config: &Config,
    groups: &UpstreamGroups,
    plan: &PlannedRoute,
) -> Option<Vec<UpstreamFailure>> {
    if node == log.node_id() {
        return probe(config, groups, plan).await;
    }
    timeout(REPLY_TIMEOUT, call(log, node, plan)).await.ok()?
}

async fn call(log: &RaftLog, node: u64, plan: &PlannedRoute) -> Option<Vec<UpstreamFailure>> {
    let call = format!("{CALL_PREFIX}{}", serde_json::to_string(plan).ok()?);
    let stream = log.open_stream(node, call).await.ok()?;
    let mut reply = String::new();
    let mut reader = BufReader::new(stream.take(REPLY_BYTES_MAX));
    reader.read_line(&mut reply).await.ok()?;
    serde_json::from_str(&reply).ok()
}

/// `None` if a stream is for something else.
pub fn read_call(call: &str) -> Option<PlannedRoute> {
    serde_json::from_str(call.strip_prefix(CALL_PREFIX)?).ok()
}

/// Probes for another node. Ignores errors: the caller reports a missing reply.
pub async fn answer(
    config: &Config,
    groups: &UpstreamGroups,
    plan: &PlannedRoute,
    mut caller: impl Stream,
) {
    if let Some(failures) = probe(config, groups, plan).await
        && let Ok(reply) = serde_json::to_string(&failures)
        && caller
            .write_all(format!("{reply}\n").as_bytes())
            .await
            .is_ok()
    {
        let _ = caller.shutdown().await;
    }
}

async fn probe(
    config: &Config,
    groups: &UpstreamGroups,
    plan: &PlannedRoute,
) -> Option<Vec<UpstreamFailure>> {
    let settings = GroupSettings::new(config, &plan.app, &plan.to_route()?);
    if settings.is_left_to_others() {
        // an empty list would say that this node has found the upstreams healthy
        return Some(vec![UpstreamFailure {
            app: settings.app,
            upstream: String::new(),
            cause: FailureCause::ProxyOff,
            is_untrusted: false,
            has_substitute: false,
            is_of_other_app: false,
        }]);
    }
    let group = groups.preflight(settings).await;
    let mut failures = list_failed_upstreams(&group);
    if group.settings.route.health.is_none() {
        // after the switch, any status would mark such an address up
        let addresses = list_failed_addresses(&group).into_iter();
        failures.extend(
            addresses.filter(|failure| matches!(failure.cause, FailureCause::Unhealthy(_))),
        );
    }
    Some(failures)
}
