//! Silent nodes: the leader's job that removes them, by the cluster's settings and with an audit event.
//!
//! It starts before the node is ready, because a new node may be elected while it waits for its own seat.

use std::sync::{Arc, Weak};

use sojourn_base::config::Config;
use sojourn_base::error::Result;
use sojourn_identity::{Event, Identity};
use sojourn_raft::{LogWorker, RaftLog, RemovalPolicy, SilenceWatch};
use sojourn_store::jobs::Job;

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
        let reason = match removed.successor {
            Some(successor) => format!("replaced by node {successor}"),
            None => "silent for longer than cluster.remove_after".to_owned(),
        };
        identity.security_log.report(Event::NodeRemoved {
            node: removed.id,
            name: &removed.name,
            reason: &reason,
        });
        identity.recorder.flush().await;
        Ok(())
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
