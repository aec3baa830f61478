//! Unread replies: limits the memory of replies that clients have not read yet, per connection and
//! per app.
//!
//! Each connection may hold a few replies at any time; more counts towards the limit of its app. A
//! read over the limit is postponed: the connection first sends the replies that it holds, then
//! waits until other clients of the app have read theirs. Writes cannot be postponed, because their
//! replies exist only after they were committed. They have a limit of their own, and a connection
//! that exceeds it is closed.

use std::sync::Arc;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits::{
    REDIS_APP_OUTPUT_BUFFER_BYTES, REDIS_BATCH_REPLY_BYTES_MAX, REDIS_OUTPUT_BUFFER_BYTES,
    REDIS_WRITE_TIMEOUT,
};
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::lane::Lane;
use super::{Keyspace, Reply, Scope};

/// The limits for unread replies of one app, in bytes.
pub struct UnreadReplyLimit {
    reads: Semaphore,
    others: Semaphore,
}

impl Default for UnreadReplyLimit {
    fn default() -> Self {
        Self {
            reads: Semaphore::new(REDIS_APP_OUTPUT_BUFFER_BYTES),
            others: Semaphore::new(REDIS_APP_OUTPUT_BUFFER_BYTES),
        }
    }
}

/// The bytes that a connection has reserved; released on drop.
struct UnreadReservation {
    limit: Arc<UnreadReplyLimit>,
    reads: usize,
    others: usize,
}

impl Drop for UnreadReservation {
    fn drop(&mut self) {
        self.limit.reads.add_permits(self.reads);
        self.limit.others.add_permits(self.others);
    }
}

/// The replies that a connection is about to send.
#[derive(Default)]
pub struct UnreadReplies {
    replies: Vec<Reply>,
    bytes: usize,
    /// Whether the replies must be sent before another command is run.
    is_full: bool,
    reservation: Option<UnreadReservation>,
    /// That of a client behind a connector.
    lane: Option<Arc<Lane>>,
}

impl UnreadReplies {
    pub fn in_lane(lane: Option<Arc<Lane>>) -> Self {
        Self {
            lane,
            ..Self::default()
        }
    }

    pub(super) fn lane(&self) -> Option<&Lane> {
        self.lane.as_deref()
    }

    /// Returns whether a write must wait until a connector has these replies. They count as full then.
    pub(super) fn defer_write(&mut self) -> bool {
        let must_wait = self.lane.is_some() && !self.replies.is_empty();
        self.is_full |= must_wait;
        must_wait
    }

    pub fn push(&mut self, reply: Reply) {
        self.bytes += reply.approx_bytes();
        self.replies.push(reply);
    }

    pub fn truncate(&mut self, len: usize) {
        self.bytes -= self
            .replies
            .drain(len..)
            .map(|reply| reply.approx_bytes())
            .sum::<usize>();
    }

    pub fn len(&self) -> usize {
        self.replies.len()
    }

    /// The replies from this position on.
    pub fn starting_at(&self, first: usize) -> &[Reply] {
        &self.replies[first..]
    }

    pub fn is_empty(&self) -> bool {
        self.replies.is_empty()
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether the replies must be sent before another command is run.
    pub fn is_full(&self) -> bool {
        self.is_full || self.bytes > REDIS_BATCH_REPLY_BYTES_MAX
    }

    /// Takes the replies in order to send them. Their bytes stay reserved until `clear`.
    pub fn take(&mut self) -> Vec<Reply> {
        std::mem::take(&mut self.replies)
    }

    /// Releases the reservation after sending. `replies` is an empty list whose memory is reused.
    pub fn clear(&mut self, replies: Vec<Reply>) {
        *self = Self {
            replies,
            lane: self.lane.take(),
            ..Self::default()
        };
    }

    /// Takes over the memory that `other` has reserved, for a reply that moves here.
    pub(super) fn take_reservation_of(&mut self, other: &mut Self) {
        self.reservation = other.reservation.take();
    }

    fn unreserved_bytes(&self) -> usize {
        let reserved = self
            .reservation
            .as_ref()
            .map_or(0, |reserved| reserved.reads + reserved.others);
        // limited, so that a single reply always fits if there are no others
        self.bytes
            .min(REDIS_APP_OUTPUT_BUFFER_BYTES)
            .saturating_sub(REDIS_OUTPUT_BUFFER_BYTES + reserved)
    }
}

impl Keyspace {
    fn reservation<'a>(
        &self,
        scope: &Scope,
        replies: &'a mut UnreadReplies,
    ) -> &'a mut UnreadReservation {
        replies
            .reservation
            .get_or_insert_with(|| UnreadReservation {
                limit: self.unread_limits.get(scope),
                reads: 0,
                others: 0,
            })
    }

    /// Reserves memory for the replies of reads, from index `first` on; returns whether they are
    /// kept. Over the limit, these replies are dropped. Then, unless earlier replies must be sent
    /// first, the function waits until the reservation succeeds.
    pub(super) async fn reserve_for_reads(
        &self,
        scope: &Scope,
        first: usize,
        replies: &mut UnreadReplies,
    ) -> Result<bool> {
        let missing = replies.unreserved_bytes();
        if missing == 0 {
            return Ok(true);
        }
        let permits = u32::try_from(missing).unwrap_or(u32::MAX);
        let reservation = self.reservation(scope, replies);
        if let Ok(permit) = reservation.limit.reads.try_acquire_many(permits) {
            permit.forget();
            reservation.reads += missing;
            return Ok(true);
        }
        replies.truncate(first);
        // a waiting connection holds no reservation that others wait for, so there is no deadlock
        if first > 0 {
            replies.is_full = true;
            return Ok(false);
        }
        let needed = missing
            + replies
                .reservation
                .take()
                .map_or(0, |reservation| reservation.reads);
        let reservation = self.reservation(scope, replies);
        let permit = reservation
            .limit
            .reads
            .acquire_many(u32::try_from(needed).unwrap_or(u32::MAX));
        let Ok(Ok(permit)) = timeout(REDIS_WRITE_TIMEOUT, permit).await else {
            return Err(Error::Unavailable(
                "other clients of this app do not read their replies".into(),
            ));
        };
        permit.forget();
        reservation.reads = needed;
        Ok(false)
    }

    /// Reserves memory for the replies of completed commands, from index `first` on.
    ///
    /// # Errors
    /// `CloseConnection` if the limit is reached. An error then replaces the replies, and the
    /// caller must close the connection.
    pub fn reserve_for_completed(
        &self,
        scope: &Scope,
        first: usize,
        replies: &mut UnreadReplies,
    ) -> Result<(), CloseConnection> {
        let missing = replies.unreserved_bytes();
        if missing == 0 {
            return Ok(());
        }
        let reservation = self.reservation(scope, replies);
        if let Ok(permit) = reservation
            .limit
            .others
            .try_acquire_many(u32::try_from(missing).unwrap_or(u32::MAX))
        {
            permit.forget();
            reservation.others += missing;
            return Ok(());
        }
        replies.truncate(first);
        replies.push(Reply::err(
            "ERR done, but the reply is lost: the clients of this app do not read their replies",
        ));
        Err(CloseConnection)
    }
}

/// The outcome of the last command is unknown, or its reply was lost: the caller must close the
/// connection.
#[derive(Debug)]
pub struct CloseConnection;
