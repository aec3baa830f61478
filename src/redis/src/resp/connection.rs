//! Connection: reads commands of one client, runs them and writes the replies.
//!
//! After each read, all complete commands run, and their replies are sent together. Buffers grow
//! with the bytes that arrive, never with announced lengths, and shrink afterwards.

use std::collections::VecDeque;
use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use bytes::BytesMut;
use sojourn_base::clock::{Clock as _, Millis, SystemClock};
use sojourn_base::limits;
use sojourn_base::listen::slots::Slot;
use sojourn_connector::frames::MessagePosition;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::RedisContext;
use super::client_session::{ClientSession, Principal, is_potential_write};
use super::clients::ClientInfo;
use super::commands::pubsub;
use super::decode::{DecodeError, Decoder, ProtocolError};
use super::encode::ReplyEncoder;
use super::lane_stream::Transport;
use super::send_state::Sending;
use crate::keyspace::lane::Lane;
use crate::keyspace::pubsub::Message;
use crate::keyspace::{BlockingCall, Call, Reply, UnreadReplies};

/// Free space in the read buffer before a read.
const READ_BYTES: usize = 16 << 10;
/// Bytes after which the write buffer is sent.
const SEND_BYTES: usize = 64 << 10;
/// Approximate bytes of commands, from which on the app's connections take turns with other apps.
const YIELD_BYTES: usize = 64 << 10;
const UNFINISHED_COMMANDS_ERROR: &str =
    "ERR clients of this app have sent too much that is not answered yet";
const MESSAGES_PER_SEND: usize = 256;
/// How often the connector of an idle subscriber learns that it has missed nothing. Otherwise its position would
/// soon be older than the messages that nodes keep.
const POSITION_INTERVAL: Duration = Duration::from_secs(1);
/// Largest read buffer that is kept while the client is idle.
const KEPT_READ_BUFFER_BYTES: usize = 256 << 10;
/// Time and bytes for which input is discarded after the last reply. If a socket is closed with
/// unread input, the system resets the connection and the client may lose that reply.
const LINGER_TIME: Duration = Duration::from_millis(200);
const LINGER_BYTES: usize = 256 << 10;
/// The same when the node stops. A client that lost a reply then would repeat a command that ran.
const STOP_LINGER_TIME: Duration = Duration::from_secs(2);
const STOP_LINGER_BYTES: usize = 2 * limits::REDIS_REQUEST_BYTES_MAX;

/// A slot for a connection that has not authenticated. A newer connection may evict it.
pub type UnauthenticatedSlot = Slot<SocketAddr>;

/// The stream of a client with its buffers.
pub(super) struct RespConnection<S> {
    pub(super) stream: S,
    /// By the wall clock.
    accepted_at: Millis,
    pub(super) read_buffer: BytesMut,
    pub(super) write_buffer: BytesMut,
    decoder: Decoder,
    /// Largest size of `read_buffer` since it was allocated.
    read_buffer_peak: usize,
    /// Whether the last read has filled `read_buffer`.
    was_buffer_filled: bool,
    pub(super) calls: VecDeque<Call>,
    pub(super) replies: UnreadReplies,
    pub(super) sending: Sending,
}

/// What happened on a connection.
enum ConnectionEvent {
    Read(io::Result<usize>),
    Woken,
    Message(Option<Message>),
    PositionDue,
    AuthTimeout,
    Evicted,
}

/// Serves a client until either side closes the connection. Releases `slot` once the client has
/// authenticated.
pub async fn serve_client(
    stream: impl Transport,
    context: Arc<RedisContext>,
    client_info: Arc<ClientInfo>,
    slot: UnauthenticatedSlot,
) {
    let session = ClientSession::new(context, client_info, None);
    let slot = (!session.is_authenticated()).then_some(slot);
    serve_session(RespConnection::new(stream, None), session, slot).await;
}

/// The same for a session that may have begun. It has a `slot` unless it is authenticated.
pub(super) async fn serve_session(
    mut connection: RespConnection<impl Transport>,
    mut session: ClientSession,
    mut slot: Option<UnauthenticatedSlot>,
) {
    let auth_deadline = Instant::now() + limits::REDIS_AUTH_TIMEOUT;
    let context = session.context.clone();
    let client_info = session.client_info.clone();
    // one future for the whole session, so that it need not be registered again after each read
    let mut woken = pin!(client_info.wake.notified());
    loop {
        if is_port_closing(&session) {
            let _ = connection.serve_last_commands(&mut session, &context).await;
            break;
        }
        let has_position = has_message_position(&session);
        let event = tokio::select! {
            biased;
            read = connection.read() => ConnectionEvent::Read(read),
            () = woken.as_mut() => {
                woken.set(client_info.wake.notified());
                ConnectionEvent::Woken
            }
            message = session.next_message() => ConnectionEvent::Message(message),
            () = async { sleep(POSITION_INTERVAL).await }, if has_position => ConnectionEvent::PositionDue,
            () = async { sleep_until(auth_deadline).await }, if slot.is_some() => ConnectionEvent::AuthTimeout,
            () = wait_for_eviction(slot.as_ref()) => ConnectionEvent::Evicted,
        };
        let result = match event {
            ConnectionEvent::Read(Ok(0) | Err(_)) | ConnectionEvent::Message(None) => break,
            ConnectionEvent::AuthTimeout => {
                tracing::debug!(address = %client_info.address, "no authentication in time; closing the connection");
                context.metrics.limit_violations.increment(1);
                break;
            }
            ConnectionEvent::Evicted => {
                connection
                    .close_with_error(
                        &mut session,
                        &context,
                        "ERR max number of clients reached".into(),
                    )
                    .await
            }
            ConnectionEvent::Woken if !session.may_continue() => break,
            ConnectionEvent::Woken => connection.send_invalidations(&mut session).await,
            ConnectionEvent::PositionDue => connection.send_checkpoint(&mut session).await,
            ConnectionEvent::Read(Ok(_)) => {
                let result = connection
                    .run_received_commands(&mut session, &context)
                    .await;
                // after the replies, which need not wait for it
                report_password_use(&mut session, &context).await;
                result
            }
            ConnectionEvent::Message(Some(message)) => {
                connection.send_messages(&mut session, message).await
            }
        };
        match result {
            Ok(()) if session.is_closing || client_info.is_closing.load(Ordering::Relaxed) => break,
            Ok(()) if !session.may_buffer(connection.unfinished_bytes()) => {
                let why = connection
                    .sending
                    .overflow_error()
                    .unwrap_or(UNFINISHED_COMMANDS_ERROR.into());
                let _ = connection
                    .close_with_error(&mut session, &context, why)
                    .await;
                break;
            }
            Ok(()) => {}
            Err(error) => {
                tracing::debug!(address = %client_info.address, %error, "a Redis connection failed");
                break;
            }
        }
        if session.is_authenticated() {
            slot = None;
        }
    }
    let _ = timeout(limits::REDIS_WRITE_TIMEOUT, connection.stream.shutdown()).await;
    // a connector lingers by itself
    if session.is_closing && session.lane.is_none() {
        let (time, bytes) = if context.clients.are_stopping() && session.is_authenticated() {
            (STOP_LINGER_TIME, STOP_LINGER_BYTES)
        } else {
            (LINGER_TIME, LINGER_BYTES)
        };
        let _ = timeout(time, connection.discard_input(bytes)).await;
    }
}

/// Whether the connection has to end with the Redis port. The clients of connectors do not use that.
pub(super) fn is_port_closing(session: &ClientSession) -> bool {
    session.lane.is_none() && session.context.clients.are_stopping()
}

/// Whether the client is a subscriber whose checkpoints say how far its messages reach.
fn has_message_position(session: &ClientSession) -> bool {
    let lane = session.lane.as_ref();
    session.subscriber.is_some() && lane.is_some_and(|lane| lane.moves_subscribers)
}

async fn report_password_use(session: &mut ClientSession, context: &RedisContext) {
    if let (Principal::App { digest }, Some(app)) = (&session.principal, &session.scope.app) {
        let apps = &context.identity.apps;
        session.password_use.report(apps, &app.name, digest).await;
    }
}

/// Whether these commands only join an open transaction. A long one must not wait for a round trip after each few.
fn are_only_queued(session: &ClientSession, calls: &VecDeque<Call>) -> bool {
    session.queue.is_some() && calls.iter().all(|call| call.spec().is_some())
}

/// Returns if a newer connection takes the slot. Never returns without a slot.
async fn wait_for_eviction(slot: Option<&UnauthenticatedSlot>) {
    match slot {
        Some(slot) => slot.evicted().await,
        None => std::future::pending().await,
    }
}

impl<S: Transport> RespConnection<S> {
    pub(super) fn new(stream: S, lane: Option<Arc<Lane>>) -> Self {
        Self {
            stream,
            accepted_at: SystemClock.wall_ms(),
            read_buffer: BytesMut::new(),
            write_buffer: BytesMut::new(),
            decoder: Decoder::default(),
            read_buffer_peak: 0,
            was_buffer_filled: false,
            calls: VecDeque::new(),
            replies: UnreadReplies::in_lane(lane),
            sending: Sending::default(),
        }
    }

    /// Bytes of commands that have not arrived completely.
    pub(super) fn unfinished_bytes(&self) -> usize {
        self.read_buffer.len() + self.decoder.args_bytes()
    }

    /// Whether the last read has ended inside a command, or only because the buffer was full.
    pub(super) fn has_partial_input(&self) -> bool {
        self.unfinished_bytes() > 0 || self.decoder.is_partial() || self.was_buffer_filled
    }

    /// Reads and discards input, until it ends or reaches `bytes_max`.
    async fn discard_input(&mut self, bytes_max: usize) {
        let mut left = bytes_max;
        self.read_buffer = BytesMut::with_capacity(READ_BYTES);
        while left > 0 {
            self.read_buffer.clear();
            match self.stream.read_buf(&mut self.read_buffer).await {
                Ok(n @ 1..) => left = left.saturating_sub(n),
                _ => return,
            }
        }
    }

    /// Returns the number of new bytes, including those that were read while replies waited.
    pub(super) async fn read(&mut self) -> io::Result<usize> {
        match std::mem::take(&mut self.sending.read_ahead_bytes) {
            0 => self.read_stream().await,
            bytes => Ok(bytes),
        }
    }

    pub(super) async fn read_stream(&mut self) -> io::Result<usize> {
        if self.read_buffer.is_empty() && self.read_buffer_peak > KEPT_READ_BUFFER_BYTES {
            self.read_buffer = BytesMut::new();
            self.read_buffer_peak = 0;
        }
        if self.read_buffer.capacity() - self.read_buffer.len() < READ_BYTES / 4 {
            // for a partial command, double the buffer as its bytes arrive
            let more = if self.decoder.is_partial() {
                self.read_buffer.len().clamp(READ_BYTES, 1 << 20)
            } else {
                READ_BYTES
            };
            self.read_buffer.reserve(more);
        }
        let read = self.stream.read_buf(&mut self.read_buffer).await;
        self.read_buffer_peak = self.read_buffer_peak.max(self.read_buffer.len());
        self.was_buffer_filled = self.read_buffer.len() == self.read_buffer.capacity();
        read
    }

    /// Runs all complete commands and sends their replies.
    pub(super) async fn run_received_commands(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
    ) -> io::Result<()> {
        loop {
            if let Some(why) = self.sending.overflow_error() {
                return self.close_with_error(session, context, why).await;
            }
            let stall = match self.stream.lane() {
                Some(lane) => lane.recent_stall(),
                None => context.stall_detector.recent_stall(self.accepted_at),
            };
            if let Some(stall) = stall
                && !context.keyspace.is_single_node()
            {
                self.close_after_stall(session, stall).await?;
                if session.is_closing {
                    return Ok(());
                }
            }
            // before authentication one at a time, because the limits of the next command depend on
            // the result
            let count_max = if session.is_authenticated() {
                limits::REDIS_READ_COMMANDS_MAX
            } else {
                1
            };
            let decoded = self.decode_commands(session, count_max);
            let mut has_more = self.calls.len() >= count_max;
            let bytes = self.calls.iter().map(Call::approx_bytes).sum::<usize>();
            if !session.may_buffer(self.read_buffer.len() + bytes) {
                return self
                    .close_with_error(session, context, UNFINISHED_COMMANDS_ERROR.into())
                    .await;
            }
            if self.calls.len() > limits::REDIS_SHORT_PIPELINE_MAX || bytes > YIELD_BYTES {
                context.keyspace.yield_fairly(&session.scope).await;
            }
            while !self.calls.is_empty() && !session.is_closing {
                if let Some(lane) = self.stream.lane()
                    && session.is_authenticated()
                    && self.calls.iter().any(is_potential_write)
                    && !are_only_queued(session, &self.calls)
                {
                    lane.wait_until_acknowledged().await?;
                }
                let blocking = session
                    .run_pipeline(&mut self.calls, &mut self.replies)
                    .await;
                self.send_replies(session, usize::from(blocking.is_some()))
                    .await?;
                if let Some(command) = blocking {
                    self.answer_blocking_command(session, context, command)
                        .await?;
                    // commands may have arrived while it waited
                    has_more = true;
                }
            }
            if session.subscriber.is_some() {
                self.sending.timeout = limits::REDIS_SUBSCRIBER_SOFT_TIME;
            }
            self.encode_invalidations(session).await?;
            // blank lines get no reply, so a connector would take them for a command that is under way
            if let Some(lane) = self.stream.lane()
                && decoded.is_ok()
                && session.queue.is_none()
                && self.calls.is_empty()
                && self.read_buffer.is_empty()
                && self.decoder.is_between_commands()
                && lane.skip_blank_lines()
            {
                self.send_checkpoint(session).await?;
            }
            if !session.is_closing
                && let Err(error) = decoded
            {
                self.answer_decode_error(session, context, error).await?;
                // commands may follow one that was skipped
                has_more = true;
            }
            session.record_activity();
            self.flush(session).await?;
            if !has_more || session.is_closing {
                return Ok(());
            }
            tokio::task::yield_now().await;
        }
    }

    /// Answers input that is no command. A protocol error closes the connection.
    async fn answer_decode_error(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
        error: DecodeError,
    ) -> io::Result<()> {
        match error {
            DecodeError::Protocol(ProtocolError(detail)) => {
                let why = format!("ERR Protocol error: {detail}");
                self.close_with_error(session, context, why).await
            }
            DecodeError::Oversized(oversized) => {
                context.metrics.limit_violations.increment(1);
                if let Some(lane) = self.stream.lane() {
                    lane.add_command(self.read_buffer.len());
                }
                // boxed because it is rare
                let refusal = Box::pin(session.refuse_oversized(*oversized)).await;
                self.replies.push(refusal);
                self.send_replies(session, 0).await
            }
        }
    }

    /// Sends the replies so far, runs a command that may wait, and encodes its reply.
    async fn answer_blocking_command(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
        command: BlockingCall,
    ) -> io::Result<()> {
        self.flush(session).await?;
        if let Some(lane) = self.stream.lane() {
            lane.wait_until_acknowledged().await?;
        }
        let queued_bytes = self.calls.iter().map(Call::approx_bytes).sum();
        // boxed, so that connections that never wait need no memory for it
        let run = Box::pin(self.run_blocking_command(session, context, command, queued_bytes));
        if let Some(reply) = run.await? {
            self.replies.push(reply);
            let reserved =
                context
                    .keyspace
                    .reserve_for_completed(&session.scope, 0, &mut self.replies);
            session.is_closing |= reserved.is_err();
        }
        self.send_replies(session, 0).await
    }

    /// Encodes the replies to all commands that have left `calls`, except the last `waiting_count`. A
    /// connector gets them at once, with a checkpoint.
    pub(super) async fn send_replies(
        &mut self,
        session: &mut ClientSession,
        waiting_count: usize,
    ) -> io::Result<()> {
        if let Some(lane) = self.stream.lane() {
            lane.may_wait |= session.is_authenticated();
            lane.check_replies(self.replies.starting_at(0), session.context.keyspace.now())?;
            lane.mark_answered(self.calls.len() + waiting_count);
        }
        self.encode_replies(session).await?;
        self.send_checkpoint(session).await
    }

    /// Lets a connector deliver what is encoded. Last replies need no checkpoint, and must not have one: a
    /// command may have none.
    pub(super) async fn send_checkpoint(&mut self, session: &mut ClientSession) -> io::Result<()> {
        let mut messages_sent = None;
        if has_message_position(session) && !session.is_closing {
            // boxed, so that the tasks of other clients stay small
            messages_sent = Box::pin(self.encode_due_messages(session)).await?;
        }
        self.send_checkpoint_at(session, messages_sent).await
    }

    /// The same, if a subscriber has exactly its messages up to this position.
    pub(super) async fn send_checkpoint_at(
        &mut self,
        session: &mut ClientSession,
        messages_sent: Option<MessagePosition>,
    ) -> io::Result<()> {
        if self.stream.lane().is_some() {
            self.flush(session).await?;
        }
        if let Some(lane) = self.stream.lane().filter(|_| !session.is_closing) {
            lane.send_checkpoint(session, messages_sent);
        }
        Ok(())
    }

    /// Sends an error as the last reply.
    async fn close_with_error(
        &mut self,
        session: &mut ClientSession,
        context: &RedisContext,
        why: String,
    ) -> io::Result<()> {
        context.metrics.limit_violations.increment(1);
        // the client would take the error for the reply to its `EXEC`, which has run
        let has_run = session
            .lane
            .as_ref()
            .is_some_and(|lane| lane.recorded_transaction.is_some());
        if !has_run {
            self.replies.push(Reply::err(why));
        }
        session.is_closing = true;
        self.encode_replies(session).await?;
        self.flush(session).await
    }

    /// Answers all complete commands with this error, and runs none. A protocol error closes the
    /// connection.
    pub(super) async fn refuse_received_commands(
        &mut self,
        session: &mut ClientSession,
        why: &'static str,
    ) -> io::Result<()> {
        loop {
            let decoded = self.decode_commands(session, limits::REDIS_READ_COMMANDS_MAX);
            let is_skipped = matches!(decoded, Err(DecodeError::Oversized(_)));
            let count = self.calls.drain(..).count() + usize::from(is_skipped);
            (0..count).for_each(|_| self.replies.push(Reply::err(why)));
            self.encode_replies(session).await?;
            self.flush(session).await?;
            // what follows a protocol error cannot be read, and would fill the buffer
            session.is_closing |= matches!(decoded, Err(DecodeError::Protocol(_)));
            let has_more = is_skipped || count >= limits::REDIS_READ_COMMANDS_MAX;
            if session.is_closing || !has_more {
                return Ok(());
            }
        }
    }

    pub(super) fn decode_commands(
        &mut self,
        session: &ClientSession,
        count_max: usize,
    ) -> Result<(), DecodeError> {
        while self.calls.len() < count_max {
            match self
                .decoder
                .decode(&mut self.read_buffer, session.request_limits())?
            {
                Some(words) => self.calls.push_back(Call::from_client(words)),
                None => break,
            }
            if let Some(lane) = self.stream.lane() {
                lane.add_command(self.read_buffer.len());
            }
        }
        Ok(())
    }

    async fn encode_replies(&mut self, session: &mut ClientSession) -> io::Result<()> {
        session.set_unread_bytes(self.replies.bytes());
        let mut replies = self.replies.take();
        for reply in replies.drain(..) {
            if reply.is_error() {
                session.count_error();
            }
            let mut reply = ReplyEncoder::new(reply, session.proto());
            while reply.encode(&mut self.write_buffer, SEND_BYTES) {
                self.flush(session).await?;
                // the thread is shared with other clients
                tokio::task::yield_now().await;
            }
        }
        self.replies.clear(replies);
        session.set_unread_bytes(0);
        Ok(())
    }

    /// Encodes the invalidations that wait. They follow the replies, so that none overtakes the value
    /// that it invalidates.
    async fn encode_invalidations(&mut self, session: &mut ClientSession) -> io::Result<()> {
        let invalidations = session.take_invalidations().await;
        if invalidations.is_empty() {
            return Ok(());
        }
        invalidations
            .into_iter()
            .for_each(|reply| self.replies.push(reply));
        self.encode_replies(session).await?;
        self.send_checkpoint(session).await
    }

    pub(super) async fn send_invalidations(
        &mut self,
        session: &mut ClientSession,
    ) -> io::Result<()> {
        self.encode_invalidations(session).await?;
        self.flush(session).await
    }

    /// Sends the messages that wait, as long as the client's credentials are valid.
    pub(super) async fn send_messages(
        &mut self,
        session: &mut ClientSession,
        first: Message,
    ) -> io::Result<()> {
        let mut next = Some(first);
        let mut count = 0;
        while let Some(message) = next {
            self.encode_message(session, message).await?;
            count += 1;
            // the checkpoint of a subscriber with a position sends the others
            let is_done =
                session.is_closing || count == MESSAGES_PER_SEND || has_message_position(session);
            next = if is_done {
                None
            } else {
                session.try_next_message()
            };
        }
        self.send_checkpoint(session).await?;
        self.flush(session).await
    }

    /// Closes the connection instead if the client's credentials are no longer valid.
    pub(super) async fn encode_message(
        &mut self,
        session: &mut ClientSession,
        message: Message,
    ) -> io::Result<()> {
        if !session.may_continue() {
            session.is_closing = true;
            return Ok(());
        }
        let mut reply = ReplyEncoder::new(pubsub::message_reply(message), session.proto());
        while reply.encode(&mut self.write_buffer, SEND_BYTES) {
            self.flush(session).await?;
        }
        Ok(())
    }
}
