//! Wait: keeps a node from serving data that is not converted, and says why.
//!
//! A node that replays its log passes through old formats. It learns from its own files and from its peers that the
//! cluster is further, and then asks for no upgrade.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use sojourn_base::error::Result;
use sojourn_identity::Identity;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use super::command::convert_settings;
use super::hold::{Hold, may_serve};
use crate::joining::while_member;
use crate::starting::{NodeProgress, NodeStage};

/// How long the other nodes get to answer, before this one says what it waits for.
const UNMENTIONED_WAIT: Duration = Duration::from_secs(1);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// What a test can reach of a node that waits for an upgrade.
#[derive(Clone)]
pub struct WaitingNode {
    pub web: SocketAddr,
    /// Its start fails when this is shut down.
    pub log: Arc<RaftLog>,
}

/// The step of a start that waits for the upgrade and the migrations.
pub struct Wait<'a> {
    pub node: WaitingNode,
    pub identity: &'a Identity,
    pub progress: &'a NodeProgress,
    /// See [`crate::Tuning::on_wait`].
    pub on_wait: Option<watch::Sender<Option<WaitingNode>>>,
}

impl Wait<'_> {
    /// Returns when the node may serve; at once, unless its data is from before the previous format.
    ///
    /// # Errors
    /// Those of [`while_member`].
    pub async fn until_converted(self) -> Result<()> {
        let log = &*self.node.log;
        let must_wait = !may_serve(log);
        if self.identity.config.snapshot().development.is_some() {
            // nobody has access to lose there, and its flags must change its app
            convert_settings(self.identity, log).await?;
        }
        if !must_wait {
            return Ok(());
        }
        while_member(log, self.explain_until_converted()).await?;
        let step = "it writes a snapshot of the converted data";
        self.progress.set(NodeStage::Starting, step);
        // the log alone would give the same data, so this only keeps later starts out of the old formats
        if let Err(error) = log.take_snapshot().await {
            tracing::warn!(%error, "the converted data has no snapshot yet");
        }
        Ok(())
    }

    async fn explain_until_converted(&self) {
        let log = &*self.node.log;
        let _ = timeout(UNMENTIONED_WAIT, log.refresh()).await;
        let mut previous = None;
        let mut announced = None;
        while !may_serve(log) {
            let current = Hold::find(log);
            // an upgrade passes through each hold, and only one that lasts is worth a warning
            let is_new = current == previous && current != announced;
            if is_new && let Some(hold) = current {
                self.announce(hold);
                announced = current;
            }
            previous = current;
            sleep(POLL_INTERVAL).await;
        }
    }

    fn announce(&self, hold: Hold) {
        let why = hold.describe_node();
        self.progress.set(NodeStage::Waiting, why);
        self.progress.set_remedy(hold.remedy());
        match hold {
            Hold::Behind => return,
            Hold::Migrations => tracing::info!("this node does not serve yet, because {why}"),
            Hold::OlderNodes { .. } | Hold::OldData | Hold::NoSettings => {
                tracing::warn!(
                    "this node does not serve, because {why}; hint: {}",
                    hold.remedy()
                );
            }
        }
        if let Some(on_wait) = &self.on_wait {
            on_wait.send_replace(Some(self.node.clone()));
        }
    }
}
