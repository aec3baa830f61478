//! Blocking: serves a connection while its `BLPOP`, `XREAD` or a similar command waits for an element.
//!
//! The connection keeps reading, because only a read shows that the client has gone. Such a client
//! takes no element, and one that was taken for it meanwhile is put back. Commands that arrive run
//! after the wait.

use std::io;
use std::time::Duration;

use futures_util::FutureExt as _;
use sojourn_base::error::Result;
use sojourn_base::limits::REDIS_REQUEST_BYTES_MAX;
use tokio::time::{Instant, sleep_until};

use crate::keyspace::{BlockingCall, Reply, Waiter};
use crate::resp::RedisContext;
use crate::resp::client_session::ClientSession;
use crate::resp::connection::{RespConnection, is_port_closing};
use crate::resp::lane_stream::Transport;
use crate::resp::last_commands::repeats_unanswered_commands;

/// A waiting command needs about this many times its own memory, because its keys have queues.
const WAITING_MEMORY_FACTOR: usize = 8;

/// How often a connector learns that nothing has run yet. It may repeat the command only for so long after that.
const CHECKPOINT_INTERVAL: Duration = Duration::from_secs(5);

/// The first word makes clients repeat the command, as in `last_commands`.
const PORT_CLOSES: &str =
    "LOADING this node is stopping or has no leader; nothing was done, send the command again";

/// Why a client waits no longer.
enum WaitEnd {
    /// An element, an error, or null after the timeout.
    Answered(Result<Reply>),
    /// The node stops, or is cut off.
    NodeStops,
    /// The client has gone, was closed, or has lost its permission.
    Closed,
    /// The client has sent more than may wait behind the command.
    Overflow,
}

impl<S: Transport> RespConnection<S> {
    /// Runs a blocking command. Returns its reply; `None` if the connection closes without one.
    /// `queued_bytes` is the memory of the decoded commands behind it.
    pub(in crate::resp) async fn run_blocking_command(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
        command: BlockingCall,
        queued_bytes: usize,
    ) -> io::Result<Option<Reply>> {
        let timeout = command.timeout;
        let bytes = queued_bytes + command.call().approx_bytes() * WAITING_MEMORY_FACTOR;
        session.count_key_command(command.call());
        if let Some(tracking) = &session.tracking {
            context
                .keyspace
                .track_blocking_call(tracking.client(), &session.scope, command.call())
                .await;
        }
        session.end_caching_exception();
        if let Err(error) = session.confirm_permission().await {
            return Ok(Some(session.error_reply(&error)));
        }
        let lane = session.lane.as_ref().map(|lane| lane.writer.clone());
        let mut waiter = context
            .keyspace
            .add_waiter(&session.scope, command)
            .in_lane(lane);
        let end = match waiter.try_at_once().await.transpose() {
            Some(reply) => WaitEnd::Answered(reply),
            None => self.wait(session, &mut waiter, timeout, bytes).await?,
        };
        waiter.pass_reservation_to(&mut self.replies);
        // this node may have learned only now that the client has lost its permission
        let is_allowed = session.revalidate() && session.is_authenticated();
        Ok(match end {
            WaitEnd::Answered(reply) if is_allowed => {
                Some(reply.unwrap_or_else(|error| session.error_reply(&error)))
            }
            WaitEnd::NodeStops
                if repeats_unanswered_commands(session) && !session.is_in_transaction() =>
            {
                session.is_closing = true;
                None
            }
            // Null would tell the client that its timeout has passed. Commands that it has sent
            // already get their replies before the connection closes.
            WaitEnd::NodeStops => {
                session.is_closing |= queued_bytes + self.unfinished_bytes() == 0;
                Some(Reply::err(PORT_CLOSES))
            }
            WaitEnd::Overflow => {
                context.metrics.limit_violations.increment(1);
                session.is_closing = true;
                Some(Reply::err(
                    "ERR too much was sent while this command waited; nothing was done",
                ))
            }
            WaitEnd::Answered(_) | WaitEnd::Closed => {
                session.is_closing = true;
                None
            }
        })
    }

    /// Waits for an element. The client's decoded commands need `bytes` of memory meanwhile.
    async fn wait(
        &mut self,
        session: &mut ClientSession,
        waiter: &mut Waiter<'_>,
        timeout: Option<Duration>,
        bytes: usize,
    ) -> io::Result<WaitEnd> {
        let deadline = timeout.and_then(|timeout| Instant::now().checked_add(timeout));
        let client_info = session.client_info.clone();
        loop {
            if !session.may_continue() || !session.is_authenticated() {
                return Ok(WaitEnd::Closed);
            }
            if is_port_closing(session) {
                return Ok(WaitEnd::NodeStops);
            }
            let unfinished = self.unfinished_bytes();
            if unfinished > REDIS_REQUEST_BYTES_MAX || !session.may_buffer(bytes + unfinished) {
                return Ok(WaitEnd::Overflow);
            }
            self.send_invalidations(session).await?;
            self.send_checkpoint(session).await?;
            let renew_at = session
                .lane
                .as_ref()
                .map(|_| Instant::now() + CHECKPOINT_INTERVAL);
            let taken = tokio::select! {
                biased;
                read = self.read() => match read {
                    Ok(0) | Err(_) => return Ok(WaitEnd::Closed),
                    Ok(_) => continue,
                },
                () = client_info.wake_blocked.notified() => continue,
                () = wait_until(renew_at) => continue,
                () = wait_until(deadline) => {
                    let taken = waiter.try_out_of_turn().await;
                    taken.map(|reply| reply.or(Some(Reply::NullArray)))
                }
                () = waiter.woken() => waiter.try_in_turn().await,
                message = session.next_message() => {
                    let Some(message) = message else { return Ok(WaitEnd::Closed) };
                    self.send_messages(session, message).await?;
                    continue;
                }
            };
            let Some(reply) = taken.transpose() else {
                continue;
            };
            if let Ok(reply) = &reply
                && (self.has_client_gone() || !session.may_continue())
            {
                if let Err(error) = waiter.put_back(reply).await {
                    tracing::warn!(%error, "a Redis client left while an element was taken for it; the element may be lost");
                }
                return Ok(WaitEnd::Closed);
            }
            return Ok(WaitEnd::Answered(reply));
        }
    }

    /// Reads what has arrived, to see whether the end of the connection is behind it.
    pub(in crate::resp) fn has_client_gone(&mut self) -> bool {
        while self.unfinished_bytes() <= REDIS_REQUEST_BYTES_MAX {
            match self.read().now_or_never() {
                Some(Ok(0)) => return true,
                // the client of a connector gets its reply at the next node
                Some(Err(_)) => return self.stream.lane().is_none_or(|lane| !lane.can_repeat()),
                Some(Ok(_)) => {}
                None => break,
            }
        }
        false
    }
}

/// Never returns without a deadline.
async fn wait_until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}
