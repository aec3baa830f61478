//! Early reads: asks for the read index of a command while earlier commands still wait for theirs.
//!
//! A Node.js app sends the commands of all its requests on one connection. If a `GET` only asked for its read index once
//! the commands before it were answered, it would wait for two round trips. So while reads wait, the connection reads on,
//! and asks for a read index for each piece of input. Each piece is then answered by itself.
//!
//! That index was requested after the piece had arrived, so it covers every write that was acknowledged before the
//! client sent it. It may miss the connection's own writes, but this node has applied those before it answers them.

use std::collections::VecDeque;

use futures_util::future::{BoxFuture, MaybeDone, maybe_done};
use futures_util::poll;
use tokio::io::AsyncReadExt as _;

use super::client_session::ClientSession;
use super::connection::{READ_BYTES, RespConnection};
use super::decode::DecodeError;
use super::lane_stream::Transport;
use crate::keyspace::{BlockingCall, Call, Keyspace, RunsOn, is_deadline_change};

/// About as many read indexes as a node requests at once.
const PIECES_MAX: usize = 8;

/// A request for a read index that has been sent. It ends with whether this node has applied that index.
pub(super) type ReadIndex = MaybeDone<BoxFuture<'static, bool>>;

/// The pieces of input at the end of the read buffer, the oldest first.
#[derive(Default)]
pub(super) struct EarlyInput(VecDeque<Piece>);

struct Piece {
    bytes: usize,
    read_index: ReadIndex,
}

impl EarlyInput {
    pub fn bytes(&self) -> usize {
        self.0.iter().map(|piece| piece.bytes).sum()
    }

    /// Makes it ordinary input, and returns its size.
    pub fn clear(&mut self) -> usize {
        self.0.drain(..).map(|piece| piece.bytes).sum()
    }
}

impl<S: Transport> RespConnection<S> {
    /// Decodes the next piece if it has only whole reads, and returns its read index. Otherwise decodes all input, so
    /// that writes share a commit.
    pub(super) fn decode_piece(
        &mut self,
        session: &ClientSession,
        count_max: usize,
    ) -> (Result<(), DecodeError>, Option<ReadIndex>) {
        if let Some(piece) = self.early_input.0.pop_front() {
            let later_bytes = self.early_input.bytes();
            let decoded = self.decode_until(later_bytes, session, count_max);
            if decoded.is_err() {
                self.early_input.clear();
                return (decoded, None);
            }
            if self.read_buffer.len() >= later_bytes && self.calls.iter().all(is_read_or_touch) {
                return (decoded, Some(piece.read_index));
            }
        }
        (self.decode_commands(session, count_max), None)
    }

    /// Runs the next of `calls`, as [`ClientSession::run_pipeline`] does. If they are reads, reads on meanwhile.
    pub(super) async fn run_calls(
        &mut self,
        session: &mut ClientSession,
        keyspace: &Keyspace,
        read_index: Option<ReadIndex>,
    ) -> Option<BlockingCall> {
        let has_plain_replies =
            session.queue.is_none() && session.subscriber.is_none() && session.tracking.is_none();
        let mut reads_on = keyspace.needs_read_indexes()
            && session.is_authenticated()
            && has_plain_replies
            && self.calls.iter().all(is_read_or_touch);
        let run = async {
            // a session touch needs none
            let is_needed = !self.calls.iter().all(is_deadline_change);
            if let Some(mut read_index) = read_index.filter(|_| is_needed) {
                (&mut read_index).await;
                self.replies.has_read_index = matches!(read_index, MaybeDone::Done(true));
            }
            session
                .run_pipeline(&mut self.calls, &mut self.replies)
                .await
        };
        let mut run = std::pin::pin!(run);
        loop {
            let buffer = &mut self.read_buffer;
            reads_on &= self.early_input.0.len() < PIECES_MAX && buffer.len() < READ_BYTES;
            let read_piece = async {
                buffer.reserve(READ_BYTES / 4);
                self.stream.read_buf(buffer).await
            };
            let read = tokio::select! {
                biased;
                blocking = &mut run => return blocking,
                read = read_piece, if reads_on => read,
            };
            let Ok(bytes @ 1..) = read else {
                // the next read meets the end of the input again
                reads_on = false;
                continue;
            };
            self.was_buffer_filled = self.read_buffer.len() == self.read_buffer.capacity();
            let mut read_index = maybe_done(keyspace.request_read_index());
            let _ = poll!(&mut read_index);
            self.early_input.0.push_back(Piece { bytes, read_index });
        }
    }
}

fn is_read_or_touch(call: &Call) -> bool {
    let is_read = call
        .spec()
        .is_some_and(|spec| spec.runs_on == RunsOn::Receiver);
    is_read || is_deadline_change(call)
}
