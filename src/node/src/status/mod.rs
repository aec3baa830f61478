//! Status: what operators see of the cluster, in `sojourn status`, `sojourn cluster status` and
//! `/admin`.
//!
//! Each node reports about itself (`self_report`), in the `notes` of its status. A node that is asked
//! collects these reports and what else it knows as [`ClusterFacts`], and runs the `checks` on
//! them. To cover something new, add it to the facts, and a function to the list of checks.
//!
//! `watch` runs in the background: it publishes the name of this node, sets the `metrics`, and logs
//! what nothing else logs, such as settings that differ for longer than a restart of all nodes
//! takes (`settings`). `settings_checks` compares the files with the cluster's settings.
//! `hosts` starts `upstreams::probes`, and the notes for `upstream_checks` and `certificate_checks`.
//! Each run of `watch` also hands an `observation` of every `problem` to the alerts.

mod app_memory;
mod checks;
mod finding;
mod hosts;
pub(crate) mod labelled_gauge;
mod metrics;
mod metrics_upkeep;
mod notes;
mod observation;
mod own_findings;
mod problem;
mod self_report;
mod settings;
pub(crate) mod upstream_note;
mod upstream_report;
mod watch;

use sojourn_base::clock::Millis;
use sojourn_control::protocol::{
    BackupStatus, ClusterFinding, ClusterNodeDetails, ClusterReport, ConnectorDetails, Role,
    UpgradeStatus, describe_member,
};
use sojourn_identity::OutboxSummary;
use sojourn_identity::activity::DroppedEvents;
use sojourn_raft::{Claim, LinkFailure, MemberStatus, RaftLog};
use sojourn_store::jobs::hold;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::AppRecord;
use sojourn_store::state::sqlite::deliveries::Backlog;

use super::backups::duty;
use super::connectors::tokens;
use super::migrate::{Hold, MigrationNote};
use super::redis_endpoints::RedisEndpoints;
use super::silent_nodes::AutomaticRemoval;
use app_memory::AppMemory;
use checks::certificate_checks::CertificatesNote;
pub use checks::connector_checks::{ConnectorLinksNote, LastingLink};
use checks::https_checks::CoverageNote;
use checks::import_checks::UnfinishedImport;
use checks::job_checks::JobsNote;
use checks::ldap_checks::LdapFacts;
use checks::link_checks::LinksNote;
pub use checks::redis_checks::RefusalsNote;
pub use checks::redis_port_checks::{RedisPort, RedisPortNote};
use checks::request_checks::RequestsNote;
use checks::revocation_checks::RevocationFacts;
pub use checks::settings_checks::SettingsNote;
use checks::sign_out_checks::SignOutsNote;
use checks::site_checks::LostWritesNote;
use checks::surroundings_checks::SurroundingsNote;
pub use hosts::{watch_coverage, watch_hosts};
pub use metrics::CountWorker;
pub use metrics_upkeep::MetricsUpkeep;
pub use notes::{ConnectorsNote, StatusNote};
use observation::SilenceNote;
pub use observation::{Observation, Observations};
pub use own_findings::{
    HeartbeatFailure, StartFacts, watch_requests, watch_sign_outs, watch_surroundings,
};
pub use problem::{Problem, ProblemId, Subject};
use self_report::SelfReport;
use settings::DifferingSetting;
use upstream_note::UpstreamsNote;
pub use upstream_report::report_upstreams;
pub use watch::start;

/// How long a note says that the audit log has dropped events.
const DROPPED_EVENTS_NOTE_MS: Millis = 7 * 86_400_000;

/// What this node knows about its cluster.
#[derive(Debug, Clone)]
pub(crate) struct ClusterFacts {
    pub nodes: Vec<ClusterNodeDetails>,
    /// Also includes the other learners, which a learner leaves out of `nodes` in the background.
    node_count: usize,
    /// The nodes that answer, and wait to become voters.
    joining: Vec<u64>,
    claims: Vec<Claim>,
    removals: Vec<AutomaticRemoval>,
    /// Whether a leader has just confirmed that it has a majority.
    has_leader: bool,
    differing_settings: Vec<DifferingSetting>,
    settings_notes: Vec<(u64, SettingsNote)>,
    coverage_notes: Vec<(u64, CoverageNote)>,
    pub upstream_notes: Vec<(u64, UpstreamsNote)>,
    link_notes: Vec<(u64, LinksNote)>,
    /// Why this node cannot work with another.
    link_failures: Vec<(u64, LinkFailure)>,
    lost_writes_notes: Vec<(u64, LostWritesNote)>,
    silence_notes: Vec<(u64, SilenceNote)>,
    refusal_notes: Vec<(u64, RefusalsNote)>,
    redis_port_notes: Vec<(u64, RedisPortNote)>,
    redis_endpoints: Vec<(u64, RedisEndpoints)>,
    has_connector_token: bool,
    connectors: Vec<ConnectorDetails>,
    connector_link_notes: Vec<(u64, ConnectorLinksNote)>,
    job_notes: Vec<(u64, JobsNote)>,
    surroundings_notes: Vec<(u64, SurroundingsNote)>,
    request_notes: Vec<(u64, RequestsNote)>,
    sign_out_notes: Vec<(u64, SignOutsNote)>,
    /// Empty unless a node with `web.acme` answers.
    certificates: CertificatesNote,
    upgrade: UpgradeStatus,
    upgrade_hold: Option<Hold>,
    /// The leader's.
    migration: Option<MigrationNote>,
    mails: OutboxSummary,
    ldap: Option<LdapFacts>,
    unfinished_imports: Vec<UnfinishedImport>,
    webhooks: Vec<Backlog>,
    app_memory: Vec<AppMemory>,
    /// The apps with prefixes or a namespace.
    redis_apps: Vec<AppRecord>,
    revocations: Vec<RevocationFacts>,
    backup: Option<BackupStatus>,
    /// The public URL of the original, while the cluster is held as a restored copy.
    original: Option<String>,
    /// What the audit log has dropped lately.
    dropped_events: Vec<DroppedEvents>,
    /// Cluster time.
    now: Millis,
    /// The same as a date.
    date: Millis,
}

impl ClusterFacts {
    pub async fn collect(log: &RaftLog, members: impl Future<Output = Vec<MemberStatus>>) -> Self {
        let (members, behind, upgrade, refreshed) = tokio::join!(
            members,
            log.nodes_behind_rotation(),
            log.format_upgrade().status(),
            // also the leader itself asks the majority
            log.refresh()
        );
        let behind: Vec<u64> = behind.into_iter().map(|(id, _)| id).collect();
        let settings_notes = collect_notes(&members, StatusNote::into_settings);
        let coverage_notes = collect_notes(&members, StatusNote::into_coverage);
        let upstream_notes = collect_notes(&members, StatusNote::into_upstreams);
        let link_notes = collect_notes(&members, StatusNote::into_links);
        let link_failures = members
            .iter()
            .filter_map(|node| Some((node.id, log.links().failure_of(node.id)?)))
            .collect();
        let lost_writes_notes = collect_notes(&members, StatusNote::into_lost_writes);
        let silence_notes = collect_notes(&members, StatusNote::into_silence);
        let refusal_notes = collect_notes(&members, StatusNote::into_refusals);
        let redis_port_notes = collect_notes(&members, StatusNote::into_redis_port);
        let redis_endpoints = collect_notes(&members, StatusNote::into_redis_endpoints);
        let connectors = list_connectors(&members);
        let connector_link_notes = collect_notes(&members, StatusNote::into_connector_links);
        let mut redis_apps = log.state().generation().entries.apps();
        redis_apps.retain(AppRecord::has_redis_access);
        let job_notes = collect_notes(&members, StatusNote::into_jobs);
        let surroundings_notes = collect_notes(&members, StatusNote::into_surroundings);
        let request_notes = collect_notes(&members, StatusNote::into_requests);
        let sign_out_notes = collect_notes(&members, StatusNote::into_sign_outs);
        let migration = collect_notes(&members, StatusNote::into_migration).pop();
        // all nodes have the same certificates, and this one has seen its own writes
        let mut certificate_notes = collect_notes(&members, StatusNote::into_certificates);
        certificate_notes.sort_by_key(|(id, _)| *id == log.node_id());
        let certificates = certificate_notes.pop().unwrap_or_default().1;
        let joining = members
            .iter()
            .filter(|node| node.is_joining && node.status.is_some())
            .map(|node| node.id)
            .collect();
        let (nodes, differing_settings) = describe_nodes(log, members, &behind);
        let mut dropped_events = DroppedEvents::of_state(log.state());
        dropped_events.retain(|it| log.to_date(log.now()) - it.dropped_at < DROPPED_EVENTS_NOTE_MS);
        Self {
            nodes,
            node_count: log.member_count(),
            joining,
            claims: sojourn_raft::list_claims(log),
            removals: AutomaticRemoval::list_recent(log),
            has_leader: refreshed.is_ok(),
            differing_settings,
            settings_notes,
            coverage_notes,
            upstream_notes,
            link_notes,
            link_failures,
            lost_writes_notes,
            silence_notes,
            refusal_notes,
            redis_port_notes,
            redis_endpoints,
            has_connector_token: !tokens::read_salts(log).is_empty(),
            connectors,
            connector_link_notes,
            revocations: RevocationFacts::collect(
                &log.state().generation().entries,
                &redis_apps,
                log.now(),
            ),
            redis_apps,
            job_notes,
            surroundings_notes,
            request_notes,
            sign_out_notes,
            certificates,
            upgrade,
            upgrade_hold: Hold::find(log),
            migration: migration.map(|(_, note)| note),
            mails: OutboxSummary::of_state(log.state(), log.now()),
            ldap: LdapFacts::collect(log.state()).await,
            unfinished_imports: UnfinishedImport::collect(log.state()).await,
            webhooks: checks::webhook_checks::collect_backlogs(log.state()).await,
            app_memory: AppMemory::collect(log.state()).await,
            backup: duty::read(log),
            original: hold::find_original(log.state()),
            dropped_events,
            now: log.now(),
            date: log.to_date(log.now()),
        }
    }

    /// How messages call a node: by its name, and by its id if several nodes have that name.
    pub fn call(&self, id: u64) -> String {
        let Some(node) = self.nodes.iter().find(|node| node.id == id) else {
            return format!("node {id}");
        };
        if node.name.is_empty() {
            return format!("node {}", describe_member(id, &node.address));
        }
        let is_unique = self
            .nodes
            .iter()
            .filter(|other| other.name == node.name)
            .count()
            == 1;
        if is_unique {
            node.name.clone()
        } else {
            format!("{} ({id})", node.name)
        }
    }

    /// Calls several nodes, in the order of their names: "a, b and c".
    fn call_all(&self, ids: &[u64]) -> String {
        let mut names: Vec<String> = ids.iter().map(|id| self.call(*id)).collect();
        names.sort_unstable();
        match names.split_last() {
            Some((last, first)) if !first.is_empty() => format!("{} and {last}", first.join(", ")),
            _ => names.concat(),
        }
    }
}

/// Whether all is well in the cluster of this node.
pub async fn report(log: &RaftLog) -> ClusterReport {
    let facts = ClusterFacts::collect(log, log.member_statuses()).await;
    let (problems, notes) = checks::run_all(&facts);
    let own = facts.nodes.iter().find(|node| node.is_this);
    ClusterReport {
        well: problems.is_empty(),
        name: own.map(|node| node.name.clone()).unwrap_or_default(),
        problems,
        notes,
        nodes: facts.nodes,
        backup: facts.backup,
        connectors: facts.connectors,
    }
}

/// Whether all is well in the cluster of a node that still starts, which is a problem itself. `log`
/// is `None` until it is open.
pub async fn report_start(
    log: Option<&RaftLog>,
    reason: &str,
    remedy: Option<&str>,
) -> ClusterReport {
    let mut report = match log {
        Some(log) => report(log).await,
        None => ClusterReport::default(),
    };
    let hint = remedy.unwrap_or("wait a moment; if this lasts, see the node's log");
    let message = format!("this node is not ready: {reason}");
    let finding = ClusterFinding::new("starting", message, hint);
    if remedy.is_some() {
        // the hints of the other problems name commands that such a node refuses
        report.problems.insert(0, finding);
    } else {
        report.problems.push(finding);
    }
    report.well = false;
    report
}

/// The nodes of the cluster, as `sojourn cluster status` lists them.
pub async fn list_nodes(log: &RaftLog) -> Vec<ClusterNodeDetails> {
    let (members, behind) = tokio::join!(log.member_statuses(), log.nodes_behind_rotation());
    let behind: Vec<u64> = behind.into_iter().map(|(id, _)| id).collect();
    describe_nodes(log, members, &behind).0
}

/// The connectors that use any node. One that is just moving may be reported twice.
fn list_connectors(members: &[MemberStatus]) -> Vec<ConnectorDetails> {
    let notes = collect_notes(members, StatusNote::into_connectors).into_iter();
    let mut all: Vec<_> = notes.flat_map(|(_, note)| note.connectors).collect();
    all.sort_by(|a, b| (&a.machine, &a.id).cmp(&(&b.machine, &b.id)));
    all.dedup_by(|a, b| a.id == b.id);
    all
}

/// What the members that answer report about themselves.
fn collect_reports(members: &[MemberStatus]) -> Vec<(u64, SelfReport)> {
    collect_notes(members, StatusNote::into_self_report)
}

/// The note of one kind from each member that answers with one.
fn collect_notes<T>(
    members: &[MemberStatus],
    select: fn(StatusNote) -> Option<T>,
) -> Vec<(u64, T)> {
    let notes = members.iter().filter_map(|node| {
        let note = StatusNote::find(&node.status.as_ref()?.notes, select)?;
        Some((node.id, note))
    });
    notes.collect()
}

/// Merges the answers of all members. Returns the nodes, and the settings that differ between them.
fn describe_nodes(
    log: &RaftLog,
    members: Vec<MemberStatus>,
    behind: &[u64],
) -> (Vec<ClusterNodeDetails>, Vec<DifferingSetting>) {
    let leader = find_leader(&members);
    let leader_links = members
        .iter()
        .find(|node| Some(node.id) == leader)
        .and_then(|node| StatusNote::find(&node.status.as_ref()?.notes, StatusNote::into_links))
        .unwrap_or_default();
    let date = log.to_date(log.now());
    let applied_max = members
        .iter()
        .filter_map(|node| Some(node.status.as_ref()?.applied))
        .max()
        .unwrap_or(0);
    let mut names = log.node_names();
    let reports = collect_reports(&members);
    names.extend(
        reports
            .iter()
            .map(|(id, report)| (*id, report.node_name.clone())),
    );
    let differing = settings::find_differences(&reports);
    let nodes = members.into_iter().map(|node| {
        let report = reports.iter().find(|(id, _)| *id == node.id);
        let differing_here = differing.iter().filter(|it| it.nodes.contains(&node.id));
        let applied = node.status.as_ref().map(|status| status.applied);
        ClusterNodeDetails {
            id: node.id,
            name: names.remove(&node.id).unwrap_or_default(),
            role: if !node.is_voter {
                Role::Learner
            } else if leader == Some(node.id) {
                Role::Leader
            } else {
                Role::Voter
            },
            address: node.address,
            is_this: node.id == log.node_id(),
            answers: node.status.is_some(),
            applied,
            term: node.status.as_ref().map(|status| status.term),
            lag: applied.map(|applied| applied_max - applied),
            answered_in_ms: applied
                .map(|_| u64::try_from(node.response_time.as_millis()).unwrap_or(u64::MAX)),
            version: node.status.map(|status| status.version),
            last_contact_at: node
                .answered_at
                .filter(|_| applied.is_none())
                .map(|at| date - at.elapsed().as_millis() as Millis),
            round_trip_ms: applied.and(leader_links.round_trip_to(node.id)),
            holds_up_rotation: behind.contains(&node.id),
            clock_offset_ms: report.map(|(_, report)| report.clock_offset_ms),
            differing_settings: differing_here.map(|it| it.setting.clone()).collect(),
            resources: report
                .map(|(_, report)| report.resources.clone())
                .unwrap_or_default(),
        }
    });
    let mut nodes: Vec<ClusterNodeDetails> = nodes.collect();
    nodes.sort_by(|a, b| a.name.cmp(&b.name));
    (nodes, differing)
}

/// The leader that the latest term names. Without an answer from a majority of the voters, none
/// leads.
fn find_leader(members: &[MemberStatus]) -> Option<u64> {
    let voters = members.iter().filter(|node| node.is_voter);
    if 2 * voters.clone().filter(|node| node.status.is_some()).count() <= voters.count() {
        return None;
    }
    let statuses = members.iter().filter_map(|node| node.status.as_ref());
    statuses
        .max_by_key(|status| (status.term, status.leader.is_some()))
        .and_then(|status| status.leader)
}
