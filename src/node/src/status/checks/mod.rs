//! Checks: what can be wrong in a cluster, and what to do about it.
//!
//! A check turns facts into findings. A problem needs an operator and makes `sojourn status` fail;
//! a note does neither. The kind of each check is also a label of the metric `sojourn_problem`, for
//! which `cluster/monitoring` has an alert.

pub(super) mod certificate_checks;
pub(super) mod connector_checks;
pub(super) mod https_checks;
pub(super) mod import_checks;
pub(super) mod job_checks;
pub(super) mod ldap_checks;
pub(super) mod link_checks;
pub(super) mod redis_checks;
pub(super) mod redis_port_checks;
pub(super) mod request_checks;
pub(super) mod resource_checks;
pub(super) mod revocation_checks;
mod seat_checks;
pub(super) mod settings_checks;
pub(super) mod sign_out_checks;
pub(super) mod site_checks;
pub(super) mod surroundings_checks;
mod upgrade_checks;
pub(super) mod upstream_checks;
pub(super) mod webhook_checks;

use std::collections::BTreeMap;

use sojourn_control::protocol::{ClusterFinding, ClusterNodeDetails, MAJORITY_LOST, Role};
use sojourn_raft::LinkFailure;
use sojourn_store::jobs::hold;

use super::ClusterFacts;
use super::finding::{Check, Kind, StatusFinding};
use super::problem::Subject;
use super::settings::DifferingSetting;
use certificate_checks::{check_failing_renewals, check_pending_certificates};
use connector_checks::check_connector_tokens;
use https_checks::{check_https_off, check_partial_certificates};
use import_checks::check_unfinished_imports;
use job_checks::check_restarted_jobs;
use ldap_checks::{check_conflicts, check_local_admin, check_unlinked_accounts};
use link_checks::{
    check_distant_voters, check_fault_tolerance, check_nodes_serve, check_paused_clocks,
    check_round_trip_settings, check_round_trips, check_slow_confirmations, check_snapshots_arrive,
    describe_stale_node, find_snapshot_failure,
};
use redis_checks::{
    check_endless_sessions, check_filling_shares, check_unknown_commands, check_wrong_passwords,
};
use redis_port_checks::{check_closed_ports, check_shared_addresses};
use request_checks::{
    PROVIDER_FAILS, check_delayed_mails, check_directory_contact, check_public_url,
    check_suspected_providers, check_untrusted_proxies,
};
use resource_checks::{
    RESOURCE_CHECKS, check_backup_commands, check_backups_are_configured, check_dropped_mails,
};
use revocation_checks::check_dropped_sign_ins;
use seat_checks::{check_claims, check_removals};
use settings_checks::{check_closed_apps, check_disagreements, check_drift, check_files_count};
use site_checks::{check_lost_writes, describe_cut_off};
use surroundings_checks::{
    DATA_TEMPORARY, FOUNDED_ALONE, check_heartbeat, check_lone_founders, check_small_machines,
    check_trial_volumes,
};
use upgrade_checks::check_upgrade;
use upstream_checks::{
    UPSTREAM_DOWN, check_failing_lookups, check_proxy_off, check_substituted_upstreams,
};
use webhook_checks::{check_dropped_webhooks, check_webhook_backlogs};

pub const NO_LEADER: &str = "no_leader";
pub const NODE_SILENT: &str = "node_silent";

/// How many log entries a node may be behind. A node that answers is usually behind by a few
/// hundred under load.
const LAG_MAX: u64 = 10_000;
/// How far a wall clock may differ from cluster time, milliseconds. Soon after that, codes of
/// authenticator apps are refused.
const CLOCK_OFFSET_MAX_MS: i64 = 10_000;

/// Finds problems between the nodes, most urgent first.
const CLUSTER_CHECKS: [Check; 11] = [
    (MAJORITY_LOST, check_majority),
    (NO_LEADER, check_leader),
    ("writes_lost", check_lost_writes),
    ("restored_copy", check_restored_copy),
    ("settings_differ", check_settings),
    (NODE_SILENT, check_silent_nodes),
    ("seat_claimed", check_claims),
    ("voter_too_far", check_distant_voters),
    ("rotation_waits", check_rotation),
    ("node_behind", check_nodes_behind),
    ("clock_off", check_clocks),
];

/// Finds what goes on and needs nobody.
const NOTE_CHECKS: [Check; 45] = [
    ("upgrade_waits", check_upgrade),
    ("settings_in_files", check_files_count),
    ("settings_drift", check_drift),
    ("app_closed", check_closed_apps),
    ("no_backups", check_backups_are_configured),
    ("backup_command_missing", check_backup_commands),
    ("activity_dropped", check_dropped_events),
    ("certificate_renewal_fails", check_failing_renewals),
    ("certificate_pending", check_pending_certificates),
    (UPSTREAM_DOWN, check_substituted_upstreams),
    ("upstream_lookup_fails", check_failing_lookups),
    ("proxy_off", check_proxy_off),
    ("https_off", check_https_off),
    ("certificate_partial", check_partial_certificates),
    ("ldap_conflicts", check_conflicts),
    ("ldap_unlinked_accounts", check_unlinked_accounts),
    ("ldap_no_local_admin", check_local_admin),
    ("webhook_backlog", check_webhook_backlogs),
    ("webhook_dropped", check_dropped_webhooks),
    ("redis_port_off", check_closed_ports),
    ("import_unfinished", check_unfinished_imports),
    ("connector_token_outdated", check_connector_tokens),
    ("sentinel_address_shared", check_shared_addresses),
    ("share_filling", check_filling_shares),
    ("sessions_endless", check_endless_sessions),
    ("commands_unknown", check_unknown_commands),
    ("passwords_refused", check_wrong_passwords),
    ("sign_ins_dropped", check_dropped_sign_ins),
    ("job_restarted", check_restarted_jobs),
    ("reads_wait", check_slow_confirmations),
    ("leases_off", check_paused_clocks),
    ("round_trip_differs", check_round_trip_settings),
    ("round_trips", check_round_trips),
    ("fault_tolerance", check_fault_tolerance),
    ("node_removed", check_removals),
    ("stranger_emails_dropped", check_dropped_mails),
    ("mails_delayed", check_delayed_mails),
    ("ldap_unreachable", check_directory_contact),
    (PROVIDER_FAILS, check_suspected_providers),
    ("public_url_differs", check_public_url),
    ("proxy_untrusted", check_untrusted_proxies),
    ("heartbeat_fails", check_heartbeat),
    (FOUNDED_ALONE, check_lone_founders),
    ("memory_small", check_small_machines),
    (DATA_TEMPORARY, check_trial_volumes),
];

/// Runs all checks. Returns the problems and the notes.
pub fn run_all(facts: &ClusterFacts) -> (Vec<ClusterFinding>, Vec<ClusterFinding>) {
    let notes = run(&NOTE_CHECKS, facts);
    (to_reports(&find_problems(facts)), to_reports(&notes))
}

pub fn find_problems(facts: &ClusterFacts) -> Vec<(Kind, StatusFinding)> {
    let mut problems = run(&CLUSTER_CHECKS, facts);
    problems.extend(run(&RESOURCE_CHECKS, facts));
    problems
}

pub fn to_reports(findings: &[(Kind, StatusFinding)]) -> Vec<ClusterFinding> {
    findings
        .iter()
        .map(|(kind, it)| it.to_report(kind))
        .collect()
}

fn run(checks: &[Check], facts: &ClusterFacts) -> Vec<(Kind, StatusFinding)> {
    let mut findings = Vec::new();
    for (kind, check) in checks {
        findings.extend(check(facts).into_iter().map(|it| (*kind, it)));
    }
    findings
}

/// The kinds of all problems.
pub fn problem_kinds() -> impl Iterator<Item = &'static str> {
    CLUSTER_CHECKS
        .iter()
        .chain(&RESOURCE_CHECKS)
        .map(|(kind, _)| *kind)
}

/// The ids of the voters that do not answer, and the number of all voters.
fn silent_voters(facts: &ClusterFacts) -> (Vec<u64>, usize) {
    let voters = facts.nodes.iter().filter(|node| node.role != Role::Learner);
    (silent_nodes(voters.clone()), voters.count())
}

fn silent_nodes<'a>(nodes: impl Iterator<Item = &'a ClusterNodeDetails>) -> Vec<u64> {
    nodes
        .filter(|node| !node.answers)
        .map(|node| node.id)
        .collect()
}

fn has_majority(facts: &ClusterFacts) -> bool {
    let (silent, voters) = silent_voters(facts);
    2 * silent.len() < voters
}

fn check_majority(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if has_majority(facts) {
        return Vec::new();
    }
    let (silent, voters) = silent_voters(facts);
    let own = facts.nodes.iter().find(|node| node.is_this);
    if let Some(learner) = own.filter(|node| node.role == Role::Learner) {
        return vec![describe_cut_off(facts, learner.id, &silent)];
    }
    let message = format!(
        "the majority is lost: no answer from {} ({} of {voters} voters); nobody can sign in here, and nothing can be \
         written{}",
        facts.call_all(&silent),
        silent.len(),
        describe_taken_addresses(facts, &silent)
    );
    let hint = "start these nodes again to restore quorum; if they are running, repair the network between them and \
                this node, or list their new addresses in cluster.peers if those have changed; if they are gone for \
                good, create a new cluster from `sojourn backup --stale FILE` with `sojourn restore FILE`";
    vec![StatusFinding::new(message, hint)]
}

/// Continues a message about silent nodes; empty unless another server answers in place of one.
fn describe_taken_addresses(facts: &ClusterFacts, silent: &[u64]) -> String {
    let taken = facts
        .link_failures
        .iter()
        .filter(|(id, failure)| silent.contains(id) && matches!(failure, LinkFailure::OtherServer));
    let nodes: Vec<u64> = taken.map(|(id, _)| *id).collect();
    if nodes.is_empty() {
        return String::new();
    }
    format!(
        "; a different node answers at the address of {}",
        facts.call_all(&nodes)
    )
}

fn check_leader(facts: &ClusterFacts) -> Vec<StatusFinding> {
    if facts.has_leader || !has_majority(facts) {
        return Vec::new();
    }
    let own = facts.nodes.iter().find(|node| node.is_this);
    if let Some(finding) = own.and_then(|node| describe_stale_node(facts, node.id)) {
        return vec![finding];
    }
    let hint = "a leader election takes a few seconds; if it takes longer, check the disks and the network between \
                the nodes";
    let message = "no leader answers this node, so it refuses requests";
    vec![StatusFinding::new(message.into(), hint)]
}

/// A problem, because the copy may be a real move.
fn check_restored_copy(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let originals = facts.original.iter();
    originals
        .map(|original| StatusFinding::new(hold::describe(original), hold::HINT))
        .collect()
}

fn check_settings(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut findings = check_disagreements(facts);
    if facts.differing_settings.is_empty() {
        return findings;
    }
    let message = format!(
        "settings that must be equal differ: {}",
        facts.describe_differing_settings()
    );
    let hint = "compare `sojourn config print` on these nodes, correct the settings, and restart the nodes one by one";
    findings.insert(0, StatusFinding::new(message, hint));
    findings
}

fn check_silent_nodes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    // `check_majority` has named the voters
    if !has_majority(facts) {
        return Vec::new();
    }
    let silent = facts.nodes.iter().filter(|node| !node.answers);
    let findings = silent.map(|node| {
        let hint = match node.role {
            Role::Learner => {
                "check that it runs, and its network: `sojourn status` there says what it waits for; or `sojourn \
                 cluster remove NODE` if it is gone for good"
            }
            Role::Leader | Role::Voter => {
                "start it again, and read its log if it exits; if it is running, `sojourn status` there says what it \
                 waits for, such as disk space; or `sojourn cluster remove NODE` if it is gone for good"
            }
        };
        let cause = describe_taken_addresses(facts, &[node.id]);
        StatusFinding::new(format!("no answer from {}{cause}", facts.call(node.id)), hint).about(Subject::Node(node.id))
    });
    findings.collect()
}

fn check_rotation(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let behind: Vec<u64> = facts
        .nodes
        .iter()
        .filter(|node| node.holds_up_rotation)
        .map(|node| node.id)
        .collect();
    if behind.is_empty() {
        return Vec::new();
    }
    let message = format!(
        "the rotation of the cluster's secret waits for {}",
        facts.call_all(&behind)
    );
    let hint = "start these nodes or remove them; the rotation then continues by itself";
    vec![StatusFinding::new(message, hint).about_nodes(&behind)]
}

fn check_nodes_behind(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut findings = check_snapshots_arrive(facts);
    findings.extend(check_lagging_nodes(facts));
    findings.extend(check_joining_nodes(facts));
    findings.extend(check_nodes_serve(facts));
    findings
}

/// Scripts wait until all is well before they stop a node. If a new node does not vote by then, the
/// cluster can lose its quorum.
fn check_joining_nodes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "a new node becomes a voter once it has caught up; wait for that before you stop another node";
    let finding = |id: &u64| {
        StatusFinding::new(format!("{} does not vote yet", facts.call(*id)), hint)
            .about(Subject::Node(*id))
    };
    facts.joining.iter().map(finding).collect()
}

fn check_lagging_nodes(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let lagging = facts
        .nodes
        .iter()
        .filter(|node| find_snapshot_failure(facts, node.id).is_none())
        .filter_map(|node| Some((node.id, node.lag.filter(|lag| *lag > LAG_MAX)?)));
    let hint =
        "the node catches up by itself; if the lag grows, its disk or its network is too slow";
    let finding = |(id, lag): (u64, u64)| {
        StatusFinding::new(
            format!("the log of {} is {lag} entries behind", facts.call(id)),
            hint,
        )
        .about(Subject::Node(id))
    };
    lagging.map(finding).collect()
}

fn check_clocks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let is_off = |offset_ms: &i64| offset_ms.abs() > CLOCK_OFFSET_MAX_MS;
    let wrong = facts
        .nodes
        .iter()
        .filter_map(|node| Some((node.id, node.clock_offset_ms.filter(is_off)?)));
    let finding = |(id, offset_ms): (u64, i64)| {
        let direction = if offset_ms > 0 { "ahead of" } else { "behind" };
        let message = format!(
            "the clock of {} is {} s {direction} cluster time",
            facts.call(id),
            offset_ms.abs() / 1_000
        );
        StatusFinding::new(message, "synchronize the clocks of all machines with NTP")
            .about(Subject::Node(id))
    };
    wrong.map(finding).collect()
}

fn check_dropped_events(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "the largest source lost its events first; look for a flood with `sojourn activity`, or raise activity.size";
    let dropped = facts.dropped_events.iter();
    dropped
        .map(|events| StatusFinding::new(events.to_string(), hint))
        .collect()
}

impl ClusterFacts {
    /// Names the settings that differ, and on which nodes: "access, users.mfa on a; sessions.idle
    /// on a and b".
    pub fn describe_differing_settings(&self) -> String {
        let mut settings_by_nodes: BTreeMap<&[u64], Vec<&str>> = BTreeMap::new();
        for DifferingSetting { setting, nodes } in &self.differing_settings {
            settings_by_nodes.entry(nodes).or_default().push(setting);
        }
        let parts = settings_by_nodes.into_iter();
        parts
            .map(|(nodes, it)| format!("{} on {}", it.join(", "), self.call_all(nodes)))
            .collect::<Vec<_>>()
            .join("; ")
    }
}

#[cfg(test)]
pub mod tests {
    use sojourn_control::protocol::{NodeResources, UpgradeStatus};
    use sojourn_identity::OutboxSummary;

    use super::*;

    pub fn node(id: u64, name: &str) -> ClusterNodeDetails {
        ClusterNodeDetails {
            id,
            name: name.to_owned(),
            role: if id == 1 { Role::Leader } else { Role::Voter },
            address: format!("10.0.0.{id}:3001"),
            is_this: id == 1,
            answers: true,
            applied: Some(20_000),
            term: Some(3),
            lag: Some(0),
            answered_in_ms: Some(1),
            version: Some("0.2.0".to_owned()),
            last_contact_at: None,
            round_trip_ms: None,
            holds_up_rotation: false,
            clock_offset_ms: Some(0),
            differing_settings: Vec::new(),
            resources: NodeResources {
                has_backup_folder: true,
                ..NodeResources::default()
            },
        }
    }

    pub fn facts() -> ClusterFacts {
        let upgrade = UpgradeStatus {
            format: 4,
            format_version: String::new(),
            newest: 4,
            blocked_by: Vec::new(),
        };
        let nodes = vec![node(1, "one"), node(2, "two"), node(3, "three")];
        ClusterFacts {
            has_connector_token: false,
            connectors: Vec::new(),
            connector_link_notes: Vec::new(),
            nodes,
            node_count: 0,
            joining: Vec::new(),
            claims: Vec::new(),
            removals: Vec::new(),
            has_leader: true,
            differing_settings: Vec::new(),
            settings_notes: Vec::new(),
            coverage_notes: Vec::new(),
            upstream_notes: Vec::new(),
            link_notes: Vec::new(),
            link_failures: Vec::new(),
            lost_writes_notes: Vec::new(),
            silence_notes: Vec::new(),
            refusal_notes: Vec::new(),
            redis_port_notes: Vec::new(),
            redis_endpoints: Vec::new(),
            redis_apps: Vec::new(),
            revocations: Vec::new(),
            job_notes: Vec::new(),
            surroundings_notes: Vec::new(),
            request_notes: Vec::new(),
            sign_out_notes: Vec::new(),
            certificates: Default::default(),
            upgrade,
            upgrade_hold: None,
            migration: None,
            mails: OutboxSummary::default(),
            ldap: None,
            backup: None,
            original: None,
            unfinished_imports: Vec::new(),
            webhooks: Vec::new(),
            app_memory: Vec::new(),
            dropped_events: Vec::new(),
            now: 0,
            date: 0,
        }
    }

    /// The kinds and messages of all problems after a change of the facts.
    fn problems_after(change: impl FnOnce(&mut ClusterFacts)) -> Vec<(String, String)> {
        let mut facts = facts();
        change(&mut facts);
        let (problems, _) = run_all(&facts);
        assert!(problems.iter().all(|problem| !problem.hint.is_empty()));
        problems
            .into_iter()
            .map(|problem| (problem.kind, problem.message))
            .collect()
    }

    #[test]
    fn healthy_cluster_only_says_what_it_survives() {
        let (problems, notes) = run_all(&facts());
        assert_eq!((problems.len(), notes.len()), (0, 1));
        assert_eq!(notes[0].kind, "fault_tolerance");
    }

    #[test]
    fn lost_majority_is_one_problem() {
        let problems = problems_after(|facts| {
            facts.has_leader = false;
            facts.nodes[1].answers = false;
            facts.nodes[2].answers = false;
        });
        assert_eq!(problems.len(), 1, "{problems:?}");
        let (kind, message) = &problems[0];
        assert_eq!(kind, "majority_lost");
        assert!(
            message
                .starts_with("the majority is lost: no answer from three and two (2 of 3 voters);"),
            "{message}"
        );
    }

    #[test]
    fn two_voters_need_both() {
        let problems = problems_after(|facts| {
            facts.nodes.pop();
            facts.nodes[1].answers = false;
        });
        assert_eq!(problems[0].0, "majority_lost");
        // a learner does not count
        let problems = problems_after(|facts| {
            facts.nodes[2].role = Role::Learner;
            facts.nodes[2].answers = false;
        });
        assert_eq!(
            problems,
            [("node_silent".to_owned(), "no answer from three".to_owned())]
        );
    }

    #[test]
    fn each_check_names_its_nodes() {
        let change = |facts: &mut ClusterFacts| {
            facts.has_leader = false;
            facts.nodes[0].clock_offset_ms = Some(-3_600_000);
            facts.nodes[1].lag = Some(10_001);
            facts.nodes[1].holds_up_rotation = true;
            facts.joining.push(2);
            facts.nodes[2].name.clear();
            facts.nodes[2].answers = false;
            let differing = |setting: &str, nodes| DifferingSetting {
                setting: setting.to_owned(),
                nodes,
            };
            facts.differing_settings = vec![
                differing("access", vec![1, 2]),
                differing("users.mfa", vec![2]),
                differing("web.demo", vec![1, 2]),
            ];
        };
        let problems = problems_after(change);
        let messages: Vec<&str> = problems
            .iter()
            .map(|(_, message)| message.as_str())
            .collect();
        assert_eq!(
            messages,
            [
                "no leader answers this node, so it refuses requests",
                "settings that must be equal differ: access, web.demo on one and two; users.mfa on two",
                "no answer from node 3 at 10.0.0.3:3001",
                "the rotation of the cluster's secret waits for two",
                "the log of two is 10001 entries behind",
                "two does not vote yet",
                "the clock of one is 3600 s behind cluster time",
            ]
        );
    }

    #[test]
    fn equal_names_are_told_apart_by_id() {
        let mut facts = facts();
        facts.nodes[2].name = "two".to_owned();
        assert_eq!(facts.call_all(&[1, 2, 3]), "one, two (2) and two (3)");
    }
}
