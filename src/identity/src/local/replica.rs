//! Replica: whether this node has applied what the cluster acknowledged, and may serve.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use sojourn_base::error::{Error, Result};
use sojourn_store::replicated_log::{Confirmation, Consistency, ReplicatedLog};
use sojourn_store::state::State;

/// Whether this node is current enough to serve.
pub struct Replica {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    /// Whether the node is shutting down.
    pub(crate) is_draining: AtomicBool,
}

impl Replica {
    /// Whether this node can serve requests: it is not shutting down and has applied everything
    /// acknowledged.
    ///
    /// # Errors
    /// `Unavailable` with the reason.
    pub async fn check_ready(&self) -> Result<()> {
        self.check_not_draining()?;
        if self.log.is_fresh() {
            Ok(())
        } else {
            self.log.refresh().await
        }
    }

    /// Whether this node can serve requests as the settings permit: `Stale` if no leader answers
    /// and it may still answer reads.
    ///
    /// Orchestrators stop the next node once this one is ready, so the other voters must have reached it too.
    ///
    /// # Errors
    /// `Unavailable` with the reason.
    pub async fn check_serving(&self) -> Result<Consistency> {
        self.check_not_draining()?;
        self.log.check_reached().await?;
        self.check_in_touch().await
    }

    /// Whether this node knows what happens on the others, as the settings demand: `Stale` if no
    /// leader answers and it may still answer reads.
    ///
    /// # Errors
    /// `Unavailable` with the reason.
    pub async fn check_in_touch(&self) -> Result<Consistency> {
        if self.log.is_fresh() {
            Ok(Consistency::Fresh)
        } else {
            self.log.refresh_or_allow_stale().await
        }
    }

    /// Whether no leader has confirmed this node for some seconds.
    pub fn is_cut_off(&self) -> bool {
        self.log.is_cut_off()
    }

    /// Whether this node is cut off, and may serve stale data.
    pub fn serves_alone(&self) -> bool {
        self.is_cut_off() && self.log.last_contact().is_some()
    }

    /// Whether a request has failed because this node is cut off.
    pub fn is_due_to_outage(&self, error: &Error) -> bool {
        matches!(error, Error::Unavailable(_)) && self.is_cut_off()
    }

    fn check_not_draining(&self) -> Result<()> {
        if self.is_draining.load(Ordering::Relaxed) {
            Err(Error::Unavailable("this node is shutting down".into()))
        } else {
            Ok(())
        }
    }

    /// Reports the node as not ready while it still serves requests, before it stops.
    pub fn start_draining(&self) {
        self.is_draining.store(true, Ordering::Relaxed);
    }

    /// Undoes [`start_draining`](Self::start_draining).
    pub fn stop_draining(&self) {
        self.is_draining.store(false, Ordering::Relaxed);
    }

    /// Waits until this node has applied everything that any node acknowledged before the call.
    ///
    /// # Errors
    /// `Unavailable` if the leader cannot be reached.
    pub async fn catch_up(&self) -> Result<()> {
        self.log.refresh().await
    }

    /// The names of the nodes that lack the latest changes, and keep serving. Waits up to 2 s for them.
    pub async fn find_stale_nodes(&self) -> Vec<String> {
        self.log.find_stale_nodes().await
    }

    /// Changes whenever a leader confirms that this node is up to date.
    pub fn last_confirmation(&self) -> Confirmation {
        self.log.last_confirmation()
    }

    /// Log index up to which this node has applied all changes.
    pub fn applied_index(&self) -> u64 {
        self.state.applied()
    }

    /// Whether this node is the only one of its cluster, so that it is never behind.
    pub fn is_single_node(&self) -> bool {
        self.log.is_single_node()
    }
}
