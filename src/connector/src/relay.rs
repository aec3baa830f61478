//! Relay: carries one client's bytes to a node and back, and moves the client when that node fails.
//!
//! A client has a channel only once it needs one, so a move costs idle clients nothing. A client at rest
//! follows the chosen node at its next command. A subscriber always needs a channel, and stays at its node until
//! that fails. No relay hangs: whenever one sleeps, it reads from its client, has a channel, whose node has the
//! timeouts, or has a deadline.

use std::future::poll_fn;
use std::mem::MaybeUninit;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;
use sojourn_base::limits::connector::{
    BUFFER_BYTES_MAX, KEPT_INPUT_BYTES_MAX, WAIT_MAX, WINDOW_BYTES,
};
use sojourn_base::limits::{
    REDIS_AUTH_TIMEOUT, REDIS_DISCARDED_REPLY_BYTES_MAX, REDIS_WRITE_TIMEOUT,
};
use sojourn_base::listen::{ClientStream, wait_for_stop};
use sojourn_base::logging::LogLimit;
use sojourn_base::random;
use tokio::io::{AsyncRead as _, AsyncWrite as _, AsyncWriteExt as _, ReadBuf};
use tokio::sync::watch;
use tokio::time::{Instant, sleep_until, timeout};

use crate::backlog::Backlog;
use crate::channel::Channel;
use crate::fence::fence_lane;
use crate::frames::{Frame, Open, Past};
use crate::last_commands::LastCommands;
use crate::link::Ending;
use crate::nodes::{NodeLink, Nodes};

const READ_BYTES: usize = 16 << 10;
/// A node that serves and hands a client on within this time has refused its command. Later, it has waited
/// in vain for a leader or a disk.
const REFUSAL_TIME: Duration = Duration::from_secs(1);
/// The pause before the next attempt grows by this with each refusal.
const REFUSAL_DELAY: Duration = Duration::from_millis(25);
/// How long input is discarded after the last reply. If a socket is closed with unread input, the system
/// resets the connection, and the client may lose that reply.
const LINGER_TIME: Duration = Duration::from_millis(200);

const WOULD_MISS_MESSAGES: &str = "it would miss messages at another node";

static CLOSED_CLIENTS: LogLimit = LogLimit::new(Duration::from_secs(10));

/// What the relays of a connector share.
pub struct Relays {
    pub nodes: Arc<Nodes>,
    pub stop: watch::Receiver<bool>,
    /// The lanes whose last client a node has finished with.
    free_lanes: Mutex<Vec<Lane>>,
    /// The bytes in all backlogs.
    buffered_bytes: AtomicUsize,
}

/// A stream of commands of which the cluster records the last write.
#[derive(Clone, Copy)]
struct Lane {
    id: [u8; 16],
    generation: u64,
    /// Where its next client begins.
    position: u64,
}

/// A client's channel to a node.
struct Attachment {
    node: Arc<NodeLink>,
    channel: Channel,
    is_recorded: bool,
    opened_at: Instant,
    has_sent_end: bool,
}

struct Relay<'a> {
    shared: &'a Relays,
    client: ClientStream,
    port: u16,
    lane: Lane,
    backlog: Backlog,
    /// Its part of `buffered_bytes`.
    counted_bytes: usize,
    attachment: Option<Attachment>,
    /// Whether the client has sent its last byte, or the connector stops and reads no more.
    has_left: bool,
    /// Replies that the client has not taken, because it has closed its connection.
    discarded_bytes: usize,
    /// As in [`Open`].
    refusals: u8,
    /// When it may try the next node.
    retry_at: Option<Instant>,
    /// Since when its commands wait for a node.
    waiting_since: Option<Instant>,
}

/// Why a client's connection ends.
enum Finish {
    /// The node has ended it, and runs nothing more.
    Closed,
    /// The client has left, or has not authenticated in time.
    Left,
    Failed(&'static str),
}

impl Relays {
    pub fn new(nodes: Arc<Nodes>, stop: watch::Receiver<bool>) -> Self {
        Self {
            nodes,
            stop,
            free_lanes: Mutex::default(),
            buffered_bytes: AtomicUsize::new(0),
        }
    }

    /// Serves a client until its connection ends.
    pub async fn serve(&self, client: ClientStream, port: u16) {
        let lane = self.free_lanes.lock().pop().unwrap_or_else(|| Lane {
            id: random::bytes(),
            generation: 0,
            position: 0,
        });
        let mut relay = Relay {
            shared: self,
            client,
            port,
            lane,
            backlog: Backlog::new(lane.position),
            counted_bytes: 0,
            attachment: None,
            has_left: false,
            discarded_bytes: 0,
            refusals: 0,
            retry_at: None,
            waiting_since: None,
        };
        let finish = relay.run().await;
        if let Finish::Failed(why) = finish
            && let Some(left_out) = CLOSED_CLIENTS.allow()
        {
            tracing::warn!(
                port,
                left_out,
                "closing a client's connection, because {why}"
            );
        }
        relay.detach();
        let may_still_write =
            !matches!(finish, Finish::Closed) && relay.backlog.past() == Past::Recorded;
        if may_still_write {
            let fence = fence_lane(&self.nodes, relay.describe(0, true));
            // boxed because it is rare
            tokio::join!(Box::pin(fence), relay.close());
        } else {
            relay.close().await;
        }
    }
}

impl Relay<'_> {
    async fn run(&mut self) -> Finish {
        let nodes = &self.shared.nodes;
        let mut stop = pin!(wait_for_stop(self.shared.stop.clone()));
        let mut last_commands = LastCommands::new();
        loop {
            let checkpoint = &self.backlog.checkpoint;
            let is_in_transaction = checkpoint.restart < checkpoint.answered;
            let awaits_reply =
                self.backlog.has_unanswered() || !self.backlog.released_output().is_empty();
            let ends_at = last_commands
                .ends_at(awaits_reply)
                .filter(|_| !is_in_transaction && !self.has_left);
            // a command whose client has left is not sent again
            if self.has_left && self.attachment.is_none() {
                return Finish::Left;
            }
            if self
                .waiting_since
                .is_some_and(|since| since.elapsed() >= WAIT_MAX)
                && self.attachment.is_none()
            {
                return Finish::Failed("no node has served its commands in time");
            }
            if let Err(finish) = self.choose_node() {
                return finish;
            }
            self.send_input();
            self.count_bytes();
            let is_waiting = self.attachment.is_none() && self.needs_node();
            let retry_at = self.retry_at;
            let give_up_at = self.give_up_at(is_waiting);
            debug_assert!(
                self.may_read() || self.attachment.is_some() || give_up_at.is_some(),
                "nothing would wake this relay"
            );
            let progress = tokio::select! {
                biased;
                progress = poll_fn(|context| self.poll_progress(context)) => {
                    last_commands.note_activity();
                    progress
                }
                () = &mut stop, if !last_commands.is_stopping() => {
                    last_commands.note_stop();
                    Ok(())
                }
                () = wait_until(ends_at) => if awaits_reply {
                    // the node then answers what it has got, and ends a blocking command without an element
                    self.has_left = true;
                    Ok(())
                } else {
                    // without asking the node, because the client's next command could come meanwhile
                    Err(Finish::Left)
                },
                () = wait_until(give_up_at) => if is_waiting { Ok(()) } else { Err(Finish::Left) },
                () = wait_until(retry_at) => {
                    self.retry_at = None;
                    Ok(())
                }
                () = nodes.wait_until_any_serves(), if is_waiting && retry_at.is_none() => Ok(()),
            };
            if let Err(finish) = progress {
                return finish;
            }
        }
    }

    /// When a client without a node is closed. With a node, that one has the timeouts.
    fn give_up_at(&mut self, is_waiting: bool) -> Option<Instant> {
        let setup = self.backlog.checkpoint.setup.as_ref();
        if is_waiting {
            Some(*self.waiting_since.get_or_insert_with(Instant::now) + WAIT_MAX)
        } else if self.attachment.is_none() && setup.is_none_or(|setup| setup.is_empty()) {
            Some(Instant::now() + REDIS_AUTH_TIMEOUT)
        } else {
            None
        }
    }

    fn is_subscriber(&self) -> bool {
        self.backlog.checkpoint.messages_sent.is_some()
    }

    fn needs_node(&self) -> bool {
        self.backlog.has_unanswered() || self.is_subscriber()
    }

    /// Opens a channel to the chosen node, if the client needs one and can go there.
    fn choose_node(&mut self) -> Result<(), Finish> {
        if !self.needs_node() || self.retry_at.is_some() {
            return Ok(());
        }
        let may_leave = self.backlog.is_at_rest() && !self.is_subscriber();
        if self.attachment.is_some() && !may_leave {
            return Ok(());
        }
        let Some(node) = self.shared.nodes.chosen() else {
            return Ok(());
        };
        let pong = node.pong();
        if let Some(present) = &self.attachment
            && Arc::ptr_eq(&present.node, &node)
            && present.is_recorded == pong.has_records
        {
            return Ok(());
        }
        if self.is_subscriber() && !pong.takes_subscribers {
            return Err(Finish::Failed(WOULD_MISS_MESSAGES));
        }
        self.detach();
        self.lane.generation += 1;
        let channel = node.open_channel(self.describe(pong.time, pong.has_records));
        self.attachment = Some(Attachment {
            node,
            channel,
            is_recorded: pong.has_records,
            opened_at: Instant::now(),
            has_sent_end: false,
        });
        Ok(())
    }

    /// Where the client stands, for a node that has told this cluster time.
    fn describe(&self, time: Millis, is_recorded: bool) -> Open {
        Open {
            lane: self.lane.id,
            generation: self.lane.generation,
            port: self.port,
            time,
            refusals: self.refusals,
            is_recorded,
            moves_subscribers: true,
            past: self.backlog.past(),
            checkpoint: self.backlog.checkpoint.clone(),
        }
    }

    /// Leaves the channel for good. The node stops where it would have to wait, and nothing is sent again.
    fn detach(&mut self) {
        let Some(Attachment { channel, .. }) = self.attachment.take() else {
            return;
        };
        channel.send(&Frame::End);
        channel.send(&Frame::Move);
    }

    fn send_input(&mut self) {
        let Some(attachment) = &mut self.attachment else {
            return;
        };
        let backlog = &mut self.backlog;
        // the node needs to know of the replies only before it runs another command
        let answered = backlog
            .has_unanswered()
            .then_some(backlog.checkpoint.answered);
        let channel = &mut attachment.channel;
        channel.inbox().is_listening = backlog.checkpoint.is_bound && answered.is_none();
        channel.acknowledge(backlog.released_output().len(), answered);
        let length = channel.send_data(backlog.unsent());
        if length > 0 {
            backlog.mark_sent(length, attachment.node.pong().time, attachment.is_recorded);
        }
        if self.has_left && backlog.unsent().is_empty() && !attachment.has_sent_end {
            channel.send(&Frame::End);
            attachment.has_sent_end = true;
        }
    }

    fn count_bytes(&mut self) {
        let is_large = self.backlog.bytes() > WINDOW_BYTES;
        self.backlog
            .keep_within_limits(is_large && self.is_memory_short());
        let bytes = self.backlog.bytes();
        let change = bytes.wrapping_sub(std::mem::replace(&mut self.counted_bytes, bytes));
        self.shared
            .buffered_bytes
            .fetch_add(change, Ordering::Relaxed);
    }

    fn is_memory_short(&self) -> bool {
        self.shared.buffered_bytes.load(Ordering::Relaxed) > BUFFER_BYTES_MAX
    }

    /// Ready when any bytes have moved, or the node has said anything that matters.
    fn poll_progress(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Finish>> {
        let has_received = self.poll_node(context)?.is_ready();
        let has_delivered = self.poll_deliver(context)?.is_ready();
        if has_received || has_delivered {
            return Poll::Ready(Ok(()));
        }
        if !self.may_read() {
            return Poll::Pending;
        }
        self.has_left = ready!(self.poll_read(context, Backlog::add_input));
        Poll::Ready(Ok(()))
    }

    fn may_read(&self) -> bool {
        let buffered_bytes = self.shared.buffered_bytes.load(Ordering::Relaxed);
        let waiting_max = if self.is_memory_short() {
            1
        } else if self.attachment.is_none() && buffered_bytes < BUFFER_BYTES_MAX / 2 {
            // only behind its last byte does it show that the client has given up a large write
            KEPT_INPUT_BYTES_MAX / 2
        } else {
            WINDOW_BYTES
        };
        !self.has_left && self.backlog.waiting_bytes() < waiting_max
    }

    /// Passes the client's next bytes to `take`. Ready with `true` if there are no more.
    fn poll_read(
        &mut self,
        context: &mut Context<'_>,
        take: fn(&mut Backlog, &[u8]),
    ) -> Poll<bool> {
        // on the stack, so that an idle client has no buffer
        let mut space = [MaybeUninit::uninit(); READ_BYTES];
        let mut buffer = ReadBuf::uninit(&mut space);
        let read = ready!(Pin::new(&mut self.client).poll_read(context, &mut buffer));
        take(&mut self.backlog, buffer.filled());
        Poll::Ready(read.is_err() || buffer.filled().is_empty())
    }

    fn poll_deliver(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Finish>> {
        let output = self.backlog.released_output();
        if output.is_empty() {
            return Poll::Pending;
        }
        let written = ready!(Pin::new(&mut self.client).poll_write(context, output));
        // the commands of a client that has closed its connection still run, as on Redis
        let length = written.unwrap_or_else(|_| {
            self.discarded_bytes += output.len();
            output.len()
        });
        self.backlog.mark_delivered(length);
        if self.discarded_bytes > REDIS_DISCARDED_REPLY_BYTES_MAX {
            return Poll::Ready(Err(Finish::Left));
        }
        Poll::Ready(Ok(()))
    }

    fn poll_node(&mut self, context: &Context<'_>) -> Poll<Result<(), Finish>> {
        let Some(Attachment { channel, .. }) = &self.attachment else {
            return Poll::Pending;
        };
        let has_unsent = !self.backlog.unsent().is_empty();
        let (data, checkpoint, ending) = ready!(channel.poll_inbox(context, |inbox| {
            let has_news =
                !inbox.data.is_empty() || inbox.checkpoint.is_some() || inbox.ending.is_some();
            let can_send = has_unsent && channel.room_after(inbox.ack) > 0;
            (has_news || can_send).then(|| {
                (
                    std::mem::take(&mut inbox.data),
                    inbox.checkpoint.take(),
                    inbox.ending,
                )
            })
        }));
        if let Some((checkpoint, _)) = &checkpoint {
            self.waiting_since = None;
            if checkpoint.answered > self.backlog.checkpoint.answered {
                self.refusals = 0;
            }
        }
        if !self.backlog.add_output(&data, checkpoint) {
            return Poll::Ready(Err(Finish::Failed(
                "its node has sent an impossible checkpoint",
            )));
        }
        Poll::Ready(ending.map_or(Ok(()), |ending| self.end_channel(ending)))
    }

    fn end_channel(&mut self, ending: Ending) -> Result<(), Finish> {
        let is_refusal = self
            .attachment
            .take()
            .is_some_and(|used| used.node.is_serving() && used.opened_at.elapsed() < REFUSAL_TIME);
        if ending == Ending::Closed {
            self.backlog.release_output();
            self.shared.free_lanes.lock().push(Lane {
                position: self.backlog.input_end(),
                ..self.lane
            });
            return Err(Finish::Closed);
        }
        if !self.backlog.rewind() {
            return Err(Finish::Failed(if self.backlog.checkpoint.is_bound {
                WOULD_MISS_MESSAGES
            } else {
                "its commands or replies are too large to move them to another node"
            }));
        }
        if is_refusal && self.needs_node() {
            self.refusals = self.refusals.saturating_add(1);
            self.retry_at = Some(Instant::now() + REFUSAL_DELAY * u32::from(self.refusals));
        } else {
            self.refusals = 0;
        }
        if self.needs_node() {
            self.waiting_since.get_or_insert_with(Instant::now);
        }
        Ok(())
    }

    /// Delivers the last replies.
    async fn close(&mut self) {
        let delivered = async {
            self.client
                .write_all(self.backlog.released_output())
                .await?;
            self.client.shutdown().await
        };
        let _ = timeout(REDIS_WRITE_TIMEOUT, delivered).await;
        let discard_input =
            async { while !poll_fn(|context| self.poll_read(context, |_, _| {})).await {} };
        let _ = timeout(LINGER_TIME, discard_input).await;
    }
}

impl Drop for Relay<'_> {
    fn drop(&mut self) {
        self.detach();
        let buffered = &self.shared.buffered_bytes;
        buffered.fetch_sub(self.counted_bytes, Ordering::Relaxed);
    }
}

/// Never returns without a deadline.
async fn wait_until(deadline: Option<Instant>) {
    match deadline {
        Some(deadline) => sleep_until(deadline).await,
        None => std::future::pending().await,
    }
}
