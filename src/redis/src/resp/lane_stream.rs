//! Lane stream: the connection of a client behind a connector, as this node reads and writes it.
//!
//! Besides bytes, it sends checkpoints: how much of the input is answered, and how another node can
//! restore the connection. If this node cannot run a command, it hands the client on instead of sending
//! the error, and drops all replies since the last checkpoint.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, Instant};

use bytes::{Buf as _, BytesMut};
use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::REDIS_WRITE_TIMEOUT;
use sojourn_base::limits::connector::LEASE_MS;
use sojourn_base::listen::ClientStream;
use sojourn_connector::channel::Channel;
use sojourn_connector::frames::{Checkpoint, Frame, MessagePosition, Open};
use sojourn_connector::link::Ending;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::time::timeout;
use tokio_rustls::server::TlsStream;

use super::client_session::ClientSession;
use super::connection_state::ConnectionState;
use super::stall_detector::{Stall, StallDetector};
use crate::keyspace::Reply;
use crate::keyspace::lane::Lane;

/// After this many quick refusals in a row, which take about a second, the client gets the next one. The
/// cause is then the command or the app's load, and no other node would do better.
const REFUSALS_MAX: u8 = 8;

/// What carries a client's bytes.
pub trait Transport: AsyncRead + AsyncWrite + Unpin {
    /// `None` for a direct client.
    fn lane(&mut self) -> Option<&mut LaneStream> {
        None
    }
}

impl Transport for ClientStream {}

impl Transport for TlsStream<ClientStream> {}

impl Transport for LaneStream {
    fn lane(&mut self) -> Option<&mut LaneStream> {
        Some(self)
    }
}

/// What the clients of a link know about their node.
pub(super) struct LinkHealth {
    /// Whether a leader has just confirmed it.
    pub is_serving: AtomicBool,
    /// That of the Redis port runs only if there is such a port.
    pub stall_detector: StallDetector,
}

/// Dropping it tells the connector whether the client's connection is over.
pub struct LaneStream {
    channel: Channel,
    lane: Arc<Lane>,
    health: Arc<LinkHealth>,
    /// The position after the last byte that was read.
    read_position: u64,
    /// Where the decoded commands end that are not answered yet.
    command_ends: VecDeque<u64>,
    /// As in [`Checkpoint`].
    answered: u64,
    /// The last one that the connector has got, with the setup.
    checkpoint: Checkpoint,
    /// When the channel was opened: in cluster time, and by a clock that never jumps.
    opened_time: Millis,
    opened_at: Instant,
    refusals: u8,
    /// Whether another node has run the first unanswered command.
    has_run: bool,
    /// Only a client with a password may keep this node waiting for its window. The others get too few
    /// replies to fill it, and must stay where a timeout or an eviction reaches them.
    pub(super) may_wait: bool,
    /// Whether a subscriber is getting the messages that it has missed. Its first unanswered command may have run
    /// before the move, so checkpoints keep their time: with a later one, an expired record would mean "not run".
    pub(super) is_replaying: bool,
    must_move: bool,
}

impl LaneStream {
    pub(super) fn new(
        channel: Channel,
        lane: Arc<Lane>,
        health: Arc<LinkHealth>,
        open: &Open,
    ) -> Self {
        let restart = open.checkpoint.restart;
        Self {
            channel,
            lane,
            health,
            read_position: restart,
            command_ends: VecDeque::new(),
            answered: restart,
            checkpoint: open.checkpoint.clone(),
            opened_time: open.time,
            opened_at: Instant::now(),
            refusals: open.refusals,
            has_run: false,
            may_wait: false,
            is_replaying: false,
            must_move: false,
        }
    }

    pub(super) fn answered(&self) -> u64 {
        self.answered
    }

    /// No stall is long for a client that is still there, because the leader refuses what has run elsewhere.
    pub(super) fn recent_stall(&self) -> Option<Stall> {
        self.health
            .stall_detector
            .recent_stall(0)
            .map(|_| Stall::Short)
    }

    /// Call after each decoded command, with the bytes that have been read beyond it.
    pub(super) fn add_command(&mut self, unread_bytes: usize) {
        self.command_ends
            .push_back(self.read_position - unread_bytes as u64);
    }

    /// Notes that all decoded commands but the last `open_count` have their replies.
    pub(super) fn mark_answered(&mut self, open_count: usize) {
        let count = self.command_ends.len().saturating_sub(open_count);
        if let Some(end) = self.command_ends.drain(..count).next_back() {
            self.answered = end;
            self.lane.position.store(end, Ordering::Relaxed);
        }
    }

    /// Tells the connector that it has whole replies. No write of the client may be under way.
    pub(super) fn send_checkpoint(
        &mut self,
        session: &ClientSession,
        messages_sent: Option<MessagePosition>,
    ) {
        let Some(state) = ConnectionState::of(session) else {
            return;
        };
        let may_have_changed = self.lane.may_have_changed.swap(false, Ordering::Relaxed);
        let setup = may_have_changed.then(|| state.encode_setup());
        let checkpoint = Checkpoint {
            answered: self.answered,
            restart: if state.is_queueing {
                self.checkpoint.restart
            } else {
                self.answered
            },
            time: if self.is_replaying {
                self.checkpoint.time
            } else {
                session.context.keyspace.now()
            },
            is_watching: state.is_watching,
            is_bound: state.is_bound,
            setup: setup
                .filter(|setup| self.checkpoint.setup.as_deref().unwrap_or_default() != setup),
            messages_sent: messages_sent.filter(|_| !state.is_bound),
        };
        self.channel.send(&Frame::Checkpoint(checkpoint.clone()));
        self.checkpoint.advance(checkpoint);
    }

    /// Whether a command may have changed the connection since the last checkpoint.
    pub(super) fn may_have_changed(&self) -> bool {
        self.lane.may_have_changed.load(Ordering::Relaxed)
    }

    /// Checks that the client may get these replies, which are all since the last checkpoint.
    ///
    /// # Errors
    /// It must try another node instead.
    pub(super) fn check_replies(&mut self, replies: &[Reply], now: Millis) -> io::Result<()> {
        let is_final = self.refusals >= REFUSALS_MAX
            && self.health.is_serving.load(Ordering::Relaxed)
            && !self.has_run;
        let needs_move = |reply: &Reply| match reply {
            Reply::OutcomeUnknown(_) => true,
            Reply::NotDone(_) => !is_final,
            _ => false,
        };
        if replies.iter().any(needs_move) {
            // the next node could not tell after a jump, because any record would have expired
            let has_run_nothing = matches!(replies[0], Reply::NotDone(_)) && !self.has_run;
            if has_run_nothing && self.has_time_jumped(now) {
                self.channel.send(&Frame::Checkpoint(Checkpoint {
                    time: now,
                    setup: None,
                    ..self.checkpoint
                }));
            }
            return Err(self.hand_on());
        }
        if !replies.is_empty() {
            self.refusals = 0;
            self.has_run = false;
        }
        Ok(())
    }

    fn has_time_jumped(&self, now: Millis) -> bool {
        let passed = now
            .saturating_sub(self.opened_time)
            .saturating_sub(LEASE_MS);
        u64::try_from(passed)
            .is_ok_and(|passed| Duration::from_millis(passed) > self.opened_at.elapsed())
    }

    /// Makes a refusal of the next command hand the client on, because that command has run.
    pub(super) fn forbid_refusal(&mut self) {
        self.has_run = true;
    }

    /// Whether the next node would answer a write whose reply is lost.
    pub(super) fn can_repeat(&self) -> bool {
        self.lane.is_recorded && !self.checkpoint.is_bound
    }

    /// Counts blank lines after the last command as answered, and returns whether there were any.
    pub(super) fn skip_blank_lines(&mut self) -> bool {
        let has_any = self.answered < self.read_position;
        self.add_command(0);
        self.mark_answered(0);
        has_any
    }

    /// Makes the client continue at another node. The caller must pass the error on.
    pub(super) fn hand_on(&mut self) -> io::Error {
        self.must_move = true;
        moved_error()
    }

    /// Waits until the connector has all replies, so that it would not repeat their commands.
    pub(super) async fn wait_until_acknowledged(&mut self) -> io::Result<()> {
        let answered = if fault_injection::is_injected(Fault::EarlyWrite) {
            0
        } else {
            self.answered
        };
        let channel = &mut self.channel;
        let acknowledged = poll_fn(move |context| {
            channel.poll_inbox(context, |inbox| match inbox.ack.answered >= answered {
                true => Some(Ok(())),
                false => inbox.is_cut.then(|| Err(moved_error())),
            })
        });
        timeout(REDIS_WRITE_TIMEOUT, acknowledged).await?
    }
}

fn moved_error() -> io::Error {
    io::Error::other("the client continues at another node")
}

impl Drop for LaneStream {
    fn drop(&mut self) {
        let has_moved = self.must_move || self.channel.inbox().ending == Some(Ending::Moved);
        self.channel
            .send(if has_moved { &Frame::Move } else { &Frame::End });
    }
}

impl AsyncRead for LaneStream {
    /// Ends without an error only if the client has left.
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let length = ready!(self.channel.poll_inbox(context, |inbox| {
            if inbox.ending == Some(Ending::Moved) {
                return Some(Err(moved_error()));
            }
            let length = inbox.data.len().min(buffer.remaining());
            buffer.put_slice(&inbox.data[..length]);
            inbox.data.advance(length);
            if inbox.data.is_empty() {
                inbox.data = BytesMut::new();
            }
            (length > 0 || inbox.ending.is_some()).then_some(Ok(length))
        }))?;
        self.read_position += length as u64;
        self.channel.acknowledge(0, None);
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for LaneStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let may_wait = self.may_wait;
        let channel = &mut self.channel;
        ready!(
            channel.poll_inbox(context, |inbox| match channel.room_after(inbox.ack) {
                0 => (inbox.is_cut || !may_wait).then(|| Err(moved_error())),
                _ => Some(Ok(())),
            })
        )?;
        Poll::Ready(Ok(channel.send_data(bytes)))
    }

    fn poll_flush(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }

    fn poll_shutdown(self: Pin<&mut Self>, _: &mut Context<'_>) -> Poll<io::Result<()>> {
        Poll::Ready(Ok(()))
    }
}
