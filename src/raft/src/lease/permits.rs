//! Permits: which entries this node has let followers commit, and what witnesses have told it (`early_commit`).

use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicU64, Ordering};

use sojourn_base::fault_injection::{self, Fault};
use tokio::sync::watch;

use crate::rpc::messages::LogEnd;
use crate::types::NodeId;

#[derive(Default)]
pub struct EarlyCommits {
    /// What this node has permitted as the leader.
    permits: watch::Sender<Permits>,
    /// The node that has last said how far it knows the log.
    witnessed: watch::Sender<Option<(NodeId, LogEnd)>>,
    count: AtomicU64,
}

#[derive(Default)]
struct Permits {
    last: LogEnd,
    /// Those without an answer, each with its follower.
    open: Vec<(NodeId, LogEnd)>,
    /// The last one that was not declined.
    last_used: LogEnd,
}

impl EarlyCommits {
    pub fn last_permitted(&self) -> LogEnd {
        if fault_injection::is_injected(Fault::IgnorePermit) {
            return LogEnd::default();
        }
        self.permits.borrow().last
    }

    pub fn open_permit(&self, follower: NodeId, entry: LogEnd) {
        self.permits.send_modify(|permits| {
            permits.last = permits.last.max(entry);
            permits.open.push((follower, entry));
        });
    }

    pub fn close_permit(&self, follower: NodeId, entry: LogEnd, is_used: bool) {
        self.permits.send_modify(|permits| {
            // the entries may have been sent twice, each time with a permit
            let mut open = permits.open.iter();
            if let Some(at) = open.position(|permit| *permit == (follower, entry)) {
                permits.open.swap_remove(at);
            }
            if is_used {
                permits.last_used = permits.last_used.max(entry);
            }
        });
    }

    /// Waits for the answers to the permits for these entries. Returns the last permit that was used.
    pub async fn wait_for_answers(&self, entries: RangeInclusive<LogEnd>) -> LogEnd {
        let are_answered = |permits: &Permits| {
            !permits
                .open
                .iter()
                .any(|(_, entry)| entries.contains(entry))
        };
        let mut permits = self.permits.subscribe();
        // `self` keeps the channel open
        let _ = permits.wait_for(are_answered).await;
        permits.borrow().last_used
    }

    pub fn note_witnessed(&self, witness: NodeId, known: LogEnd) {
        self.witnessed.send_modify(|last| {
            let own = last.filter(|(id, _)| *id == witness);
            *last = own.max(Some((witness, known)));
        });
    }

    pub fn count_use(&self) {
        self.count.fetch_add(1, Ordering::Relaxed);
    }

    /// How many permits this node has used.
    pub fn count(&self) -> u64 {
        self.count.load(Ordering::Relaxed)
    }

    pub async fn wait_for_witness(&self, witness: NodeId, entry: LogEnd) {
        let knows = |last: &Option<(NodeId, LogEnd)>| {
            last.is_some_and(|(id, known)| {
                id == witness && known.term == entry.term && known >= entry
            })
        };
        // `self` keeps the channel open
        let _ = self.witnessed.subscribe().wait_for(knows).await;
    }
}
