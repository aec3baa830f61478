//! Leader: confirms the leader's own reads by asking one follower for its term.
//!
//! Only one heartbeat is in flight to each follower, so a read often waits for two. Questions overlap instead.
//! `rpc::read_quorum` explains when one answer is enough. Heartbeats follow after a moment, so between
//! regions they always do. If they confirm the leader first, the other follower is asked from then on.

use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::{self, Either};
use parking_lot::Mutex;
use tokio::time::sleep;

use super::REFRESH_TIMEOUT;
use crate::context::{AcknowledgedConnection, RaftContext};
use crate::rpc::messages::{LogEnd, TermRequest};
use crate::rpc::read_quorum::{LeaderState, VOTERS_MAX, position_of};
use crate::rpc::routes;
use crate::types::{LogPosition, NodeId};

/// How long after the question the heartbeats follow: what a read loses if it finds a follower slow or dead.
const HEAD_START: Duration = Duration::from_millis(2);
/// How long a follower that has missed a read is not asked. By then, `RoundTrips` knows of a lasting delay.
const AVOIDANCE_TIME: Duration = Duration::from_secs(10);

pub struct LeaderReads {
    context: Arc<RaftContext>,
    /// The last follower that has not confirmed a read before the heartbeats did, and when.
    last_missed: Mutex<Option<(NodeId, Instant)>>,
}

impl LeaderReads {
    pub fn new(context: Arc<RaftContext>) -> Self {
        Self {
            context,
            last_missed: Mutex::new(None),
        }
    }

    /// Has a quorum confirm that this node leads, and waits until it has applied all that was committed.
    /// Returns that read index, with the term of the confirmation.
    pub async fn confirm(&self) -> Option<LogPosition> {
        let context = &self.context;
        let Some((state, follower, connection)) = self.choose_follower().await else {
            return self.confirm_by_heartbeats().await;
        };
        let request = TermRequest {
            announced: LogEnd {
                term: state.term,
                index: 0,
            },
            promise: context.lease_records.time_left(),
        };
        let question = Box::pin(ask_term(connection, request));
        let heartbeats = pin!(async {
            sleep(HEAD_START).await;
            self.confirm_by_heartbeats().await
        });
        match future::select(question, heartbeats).await {
            Either::Left((Some(term), _)) if state.is_confirmed_by(follower, term) => {
                let applied = context.wait_until_applied(state.index, REFRESH_TIMEOUT);
                let index = state.index;
                applied.await.then_some(LogPosition { index, term })
            }
            // it has another term, has refused, or has connected again
            Either::Left((_, heartbeats)) => {
                self.note_missed(follower);
                heartbeats.await
            }
            Either::Right((confirmed, question)) => {
                self.note_missed(follower);
                // HTTP/2 closes a connection on which many requests are canceled
                tokio::spawn(question);
                confirmed
            }
        }
    }

    /// The nearest follower whose term can confirm this node, and that has not just missed a read.
    async fn choose_follower(&self) -> Option<(LeaderState, NodeId, AcknowledgedConnection)> {
        let context = &self.context;
        // only spares larger clusters the wait for `LeaderState`, which decides
        if context.members.voters().len() > VOTERS_MAX {
            return None;
        }
        let state = LeaderState::read(context).await?;
        let last_missed = *self.last_missed.lock();
        let is_avoided = |id| {
            last_missed.is_some_and(|(missed, at)| missed == id && at.elapsed() < AVOIDANCE_TIME)
        };
        let (follower, connection) = state
            .quorum_partners
            .iter()
            .filter(|id| !is_avoided(**id))
            .filter_map(|&id| Some((id, context.acknowledged_connection(id, state.term)?)))
            .min_by_key(|(id, _)| context.round_trips.to_peer(*id).unwrap_or(Duration::MAX))?;
        Some((state, follower, connection))
    }

    fn note_missed(&self, follower: NodeId) {
        *self.last_missed.lock() = Some((follower, Instant::now()));
    }

    async fn confirm_by_heartbeats(&self) -> Option<LogPosition> {
        let linearizer = self.context.confirm_leadership().await.ok()?;
        let position = position_of(&linearizer);
        linearizer.await_ready(&self.context.raft).await.ok()?;
        Some(position)
    }
}

/// `None` if the answer may have come on a newer connection, and so from another disk.
async fn ask_term(acknowledged: AcknowledgedConnection, request: TermRequest) -> Option<u64> {
    let connection = acknowledged.connection;
    let term = connection.ask(routes::TERM, &request).await.ok()?;
    (connection.open_since() == Some(acknowledged.opened_at)).then_some(term)
}
