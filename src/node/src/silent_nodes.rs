//! Silent nodes: the leader's job that removes them, by the cluster's settings with an audit event
//! and a record for `status`.
//!
//! It starts before the node is ready, because a new node may be elected while it waits for its own seat.

use std::sync::{Arc, Weak};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::{DAY_MS, Millis};
use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_identity::{Event, Identity};
use sojourn_raft::{LogWorker, RaftLog, RemovalPolicy, RemovalReason, SilenceWatch};
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

/// The audit log may keep its events for less time.
const SETTING: &str = "automatic_removals";
/// How long `status` names a removal, and how many.
const REPORTED_MS: Millis = 7 * DAY_MS;
const REPORTED_MAX: usize = 10;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct AutomaticRemoval {
    pub node: u64,
    pub name: String,
    pub reason: String,
    /// A date.
    pub removed_at: Millis,
}

impl AutomaticRemoval {
    /// Those that `status` names, the newest first.
    pub fn list_recent(log: &RaftLog) -> Vec<Self> {
        let stored = read_setting(log).and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let mut removals: Vec<Self> = stored.unwrap_or_default();
        removals.retain(|removal| log.to_date(log.now()) - removal.removed_at < REPORTED_MS);
        removals
    }

    async fn store(self, log: &RaftLog) -> Result<()> {
        let expected = read_setting(log);
        let mut removals = Self::list_recent(log);
        removals.insert(0, self);
        removals.truncate(REPORTED_MAX);
        let swap = CompareAndSet {
            key: Key::setting(SETTING),
            expected,
            value: serde_json::to_vec(&removals).ok().map(Bytes::from),
        };
        log.submit(Op::CompareAndSet(swap)).await.map(drop)
    }
}

fn read_setting(log: &RaftLog) -> Option<Bytes> {
    let entry = log
        .state()
        .generation()
        .entries
        .get(&Key::setting(SETTING))?;
    Some(Bytes::copy_from_slice(entry.value()))
}

pub fn start_job(log: &Arc<RaftLog>, identity: &Arc<Identity>) {
    let identity = Arc::downgrade(identity);
    log.start_job(Job::SilentNodes, move || RemovalWorker {
        identity: identity.clone(),
        watch: SilenceWatch::default(),
    });
}

struct RemovalWorker {
    identity: Weak<Identity>,
    watch: SilenceWatch,
}

impl LogWorker for RemovalWorker {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        let Some(identity) = self.identity.upgrade() else {
            return Ok(());
        };
        let policy = read_policy(&identity.config.snapshot());
        let Some(removed) = self.watch.run(log, &policy).await else {
            return Ok(());
        };
        let reason = match removed.reason {
            RemovalReason::ReplacedBy(successor) => format!("replaced by node {successor}"),
            RemovalReason::Overdue => "silent for longer than cluster.remove_after".to_owned(),
            RemovalReason::NeverJoined => "silent since it began to join".to_owned(),
        };
        identity.security_log.report(Event::NodeRemoved {
            node: removed.id,
            name: &removed.name,
            reason: &reason,
        });
        identity.recorder.flush().await;
        let removal = AutomaticRemoval {
            node: removed.id,
            name: removed.name,
            reason,
            removed_at: log.to_date(log.now()),
        };
        removal.store(log).await
    }
}

fn read_policy(config: &Config) -> RemovalPolicy {
    let cluster = &config.cluster;
    let sites = config.apps.iter().filter_map(|app| app.via()?.node);
    RemovalPolicy {
        remove_after: cluster.remove_after,
        learner_stale_reads: cluster.edge_stale_reads.max(cluster.stale_reads),
        sites: sites.collect(),
    }
}
