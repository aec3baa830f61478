//! Checks: when this node last found each member's history in its own log.
//!
//! No connection survives the rollback of a disk, so a check covers all that were open when it began. It covers
//! only one term, because the member may follow another leader between two terms of this node.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::logging::LogLimit;

use crate::types::NodeId;

#[derive(Clone, Copy)]
pub(super) struct PassedCheck {
    pub term: u64,
    pub began_at: Instant,
}

impl PassedCheck {
    pub fn covers(self, term: u64, connected_at: Instant) -> bool {
        self.term >= term && self.began_at >= connected_at
    }
}

/// Locked during a check, so that requests share it.
type LastCheck = Arc<tokio::sync::Mutex<Option<PassedCheck>>>;

/// A divergence that no quorum can decide is found again in every election.
const WARN_INTERVAL: Duration = Duration::from_secs(60);

pub struct HistoryChecks {
    members: Mutex<HashMap<NodeId, LastCheck>>,
    pub(super) warn_limit: LogLimit,
}

impl HistoryChecks {
    pub fn new() -> Self {
        Self {
            members: Mutex::default(),
            warn_limit: LogLimit::new(WARN_INTERVAL),
        }
    }

    pub(super) fn of(&self, member: NodeId) -> LastCheck {
        self.members.lock().entry(member).or_default().clone()
    }
}
