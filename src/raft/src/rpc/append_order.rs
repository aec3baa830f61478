//! Append order: gives openraft the requests of a leader in the order in which they were sent.
//!
//! The leader sends requests before the earlier ones are answered (`pipeline`). Here, each
//! request has a task of its own, and tasks overtake each other. openraft would report a gap, and
//! the leader would have to begin again. So a request that follows an unanswered one waits for it.
//! Other requests never wait: this node may lack the entries before them, and the leader must learn
//! that at once.

use std::pin::pin;
use std::task::Poll;
use std::time::Duration;

use futures_util::poll;
use openraft::errors::RaftError;
use openraft::raft::{AppendEntriesRequest, AppendResult};
use tokio::sync::watch;
use tokio::task::coop::unconstrained;
use tokio::time::timeout;

use crate::Raft;
use crate::transport::transfers::Transfers;
use crate::types::{TypeConfig, Vote};

/// How long a request waits for the one before it while nothing arrives. If that was lost, the
/// leader gives up both.
const GAP_TIMEOUT: Duration = Duration::from_secs(1);

/// What openraft has received from the last leader.
pub struct AppendOrder {
    /// The leader's vote, and the index of its last entry.
    received: watch::Sender<Option<(Vote, u64)>>,
}

impl AppendOrder {
    /// Creates the order for a node that has received nothing.
    pub fn new() -> Self {
        Self {
            received: watch::Sender::new(None),
        }
    }

    /// Has openraft append the entries of a request.
    ///
    /// # Errors
    /// Those of openraft.
    pub async fn append(
        &self,
        raft: &Raft,
        request: AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendResult<TypeConfig>, RaftError<TypeConfig>> {
        let vote = request.vote;
        let previous = request.prev_log_id.map_or(0, |id| id.index);
        let last = request
            .entries
            .last()
            .map_or(previous, |entry| entry.log_id.index);
        let mut response = pin!(unconstrained(raft.append_entries(request)));
        // the first poll puts the request into openraft's queue, even if other calls have used up the task's budget
        let polled = poll!(&mut response);
        self.note_received(vote, last);
        match polled {
            Poll::Ready(response) => response,
            Poll::Pending => response.await,
        }
    }

    /// Waits until openraft has received the entry `previous` from the leader with this vote.
    pub async fn wait_for(&self, vote: Vote, previous: u64, incoming: &Transfers) {
        let is_next = |received: &Option<(Vote, u64)>| {
            received.is_some_and(|(of, last)| of == vote && previous <= last)
        };
        let mut received = self.received.subscribe();
        // on a thin link, a short request overtakes a long one by seconds
        while timeout(GAP_TIMEOUT, received.wait_for(is_next))
            .await
            .is_err()
        {
            if !incoming.is_any_in_progress() {
                // openraft reports the gap
                return;
            }
        }
    }

    fn note_received(&self, vote: Vote, last: u64) {
        self.received.send_if_modified(|received| {
            let is_new = received.is_none_or(|(of, known)| of != vote || known < last);
            if is_new {
                *received = Some((vote, last));
            }
            is_new
        });
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn request_waits_for_the_one_before_it() {
        let order = AppendOrder::new();
        let incoming = Transfers::default();
        let vote = Vote::new_committed(3, 7);
        order.note_received(Vote::new_committed(2, 8), 90);
        let mut early = pin!(order.wait_for(vote, 22, &incoming));
        assert!(
            poll!(&mut early).is_pending(),
            "another leader sent the entry"
        );
        order.note_received(vote, 21);
        assert!(poll!(&mut early).is_pending());
        order.note_received(vote, 22);
        // a heartbeat names an older entry
        order.note_received(vote, 5);
        assert!(poll!(&mut early).is_ready());
        assert!(order.wait_for(vote, 20, &incoming).now_or_never().is_some());

        let transfer = incoming.begin();
        let mut after_gap = pin!(order.wait_for(vote, 99, &incoming));
        assert!(timeout(60 * GAP_TIMEOUT, &mut after_gap).await.is_err());
        drop(transfer);
        after_gap.await;
    }
}
