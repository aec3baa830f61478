//! Metrics: tells Prometheus what `sojourn status` tells people.
//!
//! Each node reports itself, and which problems it sees. There are few series, whatever the size of
//! the cluster.

use std::sync::Weak;

use metrics::{describe_gauge, gauge};
use sojourn_base::error::Result;
use sojourn_control::protocol::{ClusterFinding, ClusterNodeDetails, NodeResources, Role};
use sojourn_identity::Identity;
use sojourn_redis::resp::RedisContext;
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::BoxFuture;

use super::ClusterFacts;
use super::checks;
use crate::resources::SessionCount;

const PROBLEM: &str = "sojourn_problem";
const INFO: &str = "sojourn_info";

/// A gauge without labels, its meaning, and its value; without a value, it does not appear.
type GaugeValue = (&'static str, &'static str, Option<f64>);

/// Sets the gauges that every node has.
pub fn update(facts: &ClusterFacts, problems: &[ClusterFinding]) {
    for (name, meaning, value) in measure(facts) {
        if let Some(value) = value {
            describe_gauge!(name, meaning);
            gauge!(name).set(value);
        }
    }
    describe_gauge!(INFO, "always 1; the label has the version of Sojourn");
    gauge!(INFO, "version" => env!("CARGO_PKG_VERSION")).set(1.0);
    describe_gauge!(
        PROBLEM,
        "1 for each kind of problem that `sojourn status` reports on this node now"
    );
    for kind in checks::problem_kinds() {
        let is_present = problems.iter().any(|problem| problem.kind == kind);
        gauge!(PROBLEM, "kind" => kind).set(f64::from(u8::from(is_present)));
    }
}

fn measure(facts: &ClusterFacts) -> Vec<GaugeValue> {
    let own = facts.nodes.iter().find(|node| node.is_this);
    let resources = own.map(|node| &node.resources);
    let count = |is_counted: fn(&ClusterNodeDetails) -> bool| {
        Some(facts.nodes.iter().filter(|node| is_counted(node)).count() as f64)
    };
    let bytes = |value: fn(&NodeResources) -> u64| {
        resources
            .map(value)
            .filter(|bytes| *bytes > 0)
            .map(|bytes| bytes as f64)
    };
    let flag = |value: bool| Some(f64::from(u8::from(value)));
    let seconds = |ms: i64| ms as f64 / 1_000.0;
    let backup = facts.backup.as_ref();
    let last_backup = backup.and_then(|backup| backup.last.as_ref());
    vec![
        (
            "sojourn_format",
            "the data format that the cluster writes",
            Some(f64::from(facts.upgrade.format)),
        ),
        (
            "sojourn_has_leader",
            "whether this node is in contact with a leader that has a quorum; otherwise it refuses requests",
            flag(facts.has_leader),
        ),
        (
            "sojourn_leads",
            "whether this node is the leader",
            flag(own.is_some_and(|node| node.role == Role::Leader)),
        ),
        (
            "sojourn_nodes",
            "nodes in the cluster",
            Some(facts.node_count as f64),
        ),
        (
            "sojourn_nodes_silent",
            "nodes that this node cannot reach",
            count(|node| !node.answers),
        ),
        (
            "sojourn_lag_entries",
            "log entries by which this node is behind the most advanced one",
            own.and_then(|node| node.lag).map(|lag| lag as f64),
        ),
        (
            "sojourn_memory_limit_bytes",
            "memory that this process may use; process_resident_memory_bytes has what it uses",
            bytes(|it| it.memory_limit),
        ),
        (
            "sojourn_entries_limit_bytes",
            "sessions.memory_max, the limit of sojourn_entries_bytes",
            bytes(|it| it.entries_limit),
        ),
        (
            "sojourn_disk_free_bytes",
            "free space on the disk of the data directory",
            resources.map(|it| it.disk_free as f64),
        ),
        (
            "sojourn_disk_size_bytes",
            "size of the disk of the data directory",
            bytes(|it| it.disk_size),
        ),
        (
            "sojourn_certificate_expires_timestamp_seconds",
            "earliest expiry time among this node's TLS certificates",
            resources
                .and_then(|it| it.certificate)
                .map(|certificate| seconds(certificate.expires_at)),
        ),
        (
            "sojourn_mails_waiting",
            "emails in the cluster's queue, including those waiting for a retry",
            Some(facts.mails.waiting as f64),
        ),
        (
            "sojourn_mails_failed",
            "emails that failed permanently in the last few days",
            Some(facts.mails.given_up as f64),
        ),
        (
            "sojourn_mail_server_failing",
            "whether the mail server refuses every email, or has been unusable for an hour",
            flag(facts.mails.outage.is_some()),
        ),
        (
            "sojourn_ldap_last_sync_timestamp_seconds",
            "when the last complete sync with the directory began",
            facts
                .ldap
                .as_ref()
                .and_then(|it| it.status.completed_at)
                .map(|at| seconds(at + facts.date - facts.now)),
        ),
        (
            "sojourn_backup_last_timestamp_seconds",
            "when the last scheduled backup began",
            last_backup.map(|last| seconds(last.begun_at)),
        ),
        (
            "sojourn_backup_last_bytes",
            "size of the last scheduled backup",
            last_backup.map(|last| last.bytes as f64),
        ),
        (
            "sojourn_backup_next_timestamp_seconds",
            "when the next backup is due",
            backup.map(|backup| seconds(backup.next_at)),
        ),
    ]
}

/// Tells whether this node is ready. It may wait for the leader, as `/readyz` does.
pub async fn measure_readiness(identity: &Identity) {
    describe_gauge!(
        "sojourn_ready",
        "whether this node can answer requests, as /readyz says"
    );
    let is_ready = identity.replica.check_serving().await.is_ok();
    gauge!("sojourn_ready").set(f64::from(u8::from(is_ready)));
}

/// Counts accounts and sessions, for the metrics, the console and the node's report.
pub struct CountWorker {
    pub identity: Weak<Identity>,
    pub sessions: SessionCount,
    /// `None` if the Redis port is off.
    pub redis: Option<Weak<RedisContext>>,
}

impl Worker for CountWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async {
            match self.identity.upgrade() {
                Some(identity) => self.count(&identity).await,
                None => Ok(()),
            }
        })
    }
}

impl CountWorker {
    async fn count(&self, identity: &Identity) -> Result<()> {
        describe_gauge!("sojourn_accounts", "accounts");
        describe_gauge!(
            "sojourn_sessions",
            "active sessions, including anonymous sessions and those of apps"
        );
        let accounts = identity.administration.count_accounts().await;
        let census = identity.census.count().await;
        if let Ok(census) = &census {
            gauge!("sojourn_sessions").set(census.sessions as f64);
            *self.sessions.lock() = Some(census.sessions);
            let redis = self.redis.as_ref().and_then(Weak::upgrade);
            let commands = redis.map_or(0, |redis| redis.count_commands());
            identity.census.add_sample(census, commands);
        }
        gauge!("sojourn_accounts").set(accounts? as f64);
        census.map(drop)
    }
}
