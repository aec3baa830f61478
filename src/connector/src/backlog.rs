//! Backlog: a client's unanswered commands, and its replies that are not complete or not delivered.
//!
//! The client gets replies only up to the last checkpoint, and the next node gets the input from that
//! same checkpoint on. Past its limits, the backlog gives up on this instead of stalling the client, who
//! then cannot move until a later checkpoint.

use bytes::{Buf as _, BytesMut};
use sojourn_base::clock::Millis;
use sojourn_base::limits::connector::{HELD_OUTPUT_BYTES_MAX, KEPT_INPUT_BYTES_MAX};

use crate::frames::{Checkpoint, Past};

/// Larger buffers are freed when they are empty, so that a thousand idle clients need little memory.
const KEPT_BUFFER_BYTES: usize = 2 << 10;

pub struct Backlog {
    pub checkpoint: Checkpoint,
    input: BytesMut,
    /// The position of the first byte of `input` in the lane.
    input_start: u64,
    /// The end of what the present node has got, and of what any node has got.
    sent: u64,
    exposed: u64,
    /// Whether any node has got a command of this client.
    has_begun: bool,
    /// Whether any unanswered command went to a node that does not record writes.
    is_unrecorded: bool,
    output: BytesMut,
    /// The bytes of `output` that the client may get.
    released: usize,
    /// Whether they go beyond the checkpoint.
    is_inside_reply: bool,
}

impl Backlog {
    /// For a new client, whose input begins at this position of its lane.
    pub fn new(position: u64) -> Self {
        Self {
            checkpoint: Checkpoint {
                answered: position,
                restart: position,
                ..Checkpoint::default()
            },
            input: BytesMut::new(),
            input_start: position,
            sent: position,
            exposed: position,
            has_begun: false,
            is_unrecorded: false,
            output: BytesMut::new(),
            released: 0,
            is_inside_reply: false,
        }
    }

    pub fn bytes(&self) -> usize {
        self.input.len() + self.output.len()
    }

    /// The position after the client's last byte.
    pub fn input_end(&self) -> u64 {
        self.input_start + self.input.len() as u64
    }

    pub fn add_input(&mut self, bytes: &[u8]) {
        self.input.extend_from_slice(bytes);
    }

    pub fn unsent(&self) -> &[u8] {
        &self.input[(self.sent - self.input_start) as usize..]
    }

    /// The bytes that wait for a node. An open transaction is no part of them, although a new node needs it.
    pub fn waiting_bytes(&self) -> usize {
        (self.input_end() - self.sent.max(self.checkpoint.answered)) as usize
    }

    /// Call when a node has been sent this many bytes. `time` is the last cluster time that it has told.
    pub fn mark_sent(&mut self, length: usize, time: Millis, is_recorded: bool) {
        if !self.is_uncertain() {
            self.checkpoint.time = time;
            self.is_unrecorded = false;
        }
        self.sent += length as u64;
        self.exposed = self.exposed.max(self.sent);
        self.has_begun = true;
        self.is_unrecorded |= !is_recorded;
    }

    /// Whether the client waits for a reply, or is in the middle of a command.
    pub fn has_unanswered(&self) -> bool {
        self.input_end() > self.checkpoint.answered
    }

    /// Whether a node may have run a command that is not answered.
    pub fn is_uncertain(&self) -> bool {
        self.exposed > self.checkpoint.answered
    }

    /// Takes what a node has sent. The checkpoint came after the given number of these bytes.
    /// Returns `false` if it is impossible.
    #[must_use]
    pub fn add_output(&mut self, bytes: &[u8], checkpoint: Option<(Checkpoint, usize)>) -> bool {
        if let Some((later, length)) = checkpoint {
            let is_possible = later.restart >= self.checkpoint.restart
                && (self.checkpoint.answered..=self.sent).contains(&later.answered);
            if !is_possible {
                return false;
            }
            self.checkpoint.advance(later);
            self.released = self.output.len() + length;
            self.is_inside_reply = false;
            self.drop_input_before(self.checkpoint.restart);
        }
        self.output.extend_from_slice(bytes);
        true
    }

    /// Gives up on moving if that needs too much memory, for this client or for all.
    pub fn keep_within_limits(&mut self, is_memory_short: bool) {
        if is_memory_short || self.input.len() > KEPT_INPUT_BYTES_MAX {
            self.drop_input_before(self.sent);
        }
        let held = self.output.len() - self.released;
        if is_memory_short || self.is_inside_reply || held > HELD_OUTPUT_BYTES_MAX {
            self.release_output();
        }
    }

    /// Lets the client get all output, even a part of a reply.
    pub fn release_output(&mut self) {
        self.is_inside_reply |= self.released < self.output.len();
        self.released = self.output.len();
    }

    /// What the client may get now.
    pub fn released_output(&self) -> &[u8] {
        &self.output[..self.released]
    }

    pub fn mark_delivered(&mut self, length: usize) {
        self.released -= length;
        advance(&mut self.output, length);
    }

    fn can_move(&self) -> bool {
        self.input_start <= self.checkpoint.restart
            && !self.is_inside_reply
            && !self.checkpoint.is_bound
    }

    /// Whether the client would notice nothing of a move.
    pub fn is_at_rest(&self) -> bool {
        self.can_move() && self.exposed == self.checkpoint.restart && !self.checkpoint.is_watching
    }

    /// Goes back to the checkpoint, for another node. Returns `false` if the client cannot move.
    #[must_use]
    pub fn rewind(&mut self) -> bool {
        self.output.truncate(self.released);
        let can_move = self.can_move();
        if can_move {
            self.sent = self.checkpoint.restart;
        }
        can_move
    }

    pub fn past(&self) -> Past {
        match (self.is_uncertain(), self.is_unrecorded) {
            (true, true) => Past::Unrecorded,
            (true, false) => Past::Recorded,
            (false, _) if self.has_begun => Past::Answered,
            (false, _) => Past::Nothing,
        }
    }

    fn drop_input_before(&mut self, position: u64) {
        let length = position.saturating_sub(self.input_start);
        advance(&mut self.input, length as usize);
        self.input_start += length;
    }
}

/// Removes the first bytes of a buffer, and frees it if that empties a large one.
fn advance(buffer: &mut BytesMut, length: usize) {
    buffer.advance(length);
    if buffer.is_empty() && buffer.try_reclaim(KEPT_BUFFER_BYTES + 1) {
        *buffer = BytesMut::new();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A client whose input begins at position 100, and has all been sent.
    fn sent(input: &[u8]) -> Backlog {
        let mut backlog = Backlog::new(100);
        backlog.add_input(input);
        backlog.mark_sent(input.len(), 7, true);
        backlog
    }

    fn after(length: usize, restart: u64, answered: u64) -> Option<(Checkpoint, usize)> {
        let checkpoint = Checkpoint {
            answered,
            restart,
            ..Checkpoint::default()
        };
        Some((checkpoint, length))
    }

    #[test]
    fn move_repeats_exactly_the_unanswered_input() {
        let mut backlog = sent(b"one two ");
        assert!(backlog.add_output(b"ONE TW", after(4, 104, 104)));
        assert_eq!(backlog.released_output(), b"ONE ");
        assert!(!backlog.is_at_rest() && backlog.rewind());
        assert_eq!(
            (backlog.unsent(), backlog.past()),
            (&b"two "[..], Past::Recorded)
        );
        backlog.mark_sent(4, 8, true);
        assert!(backlog.add_output(b"TWO ", after(4, 108, 108)));
        assert_eq!(backlog.released_output(), b"ONE TWO ");
        assert!(backlog.is_at_rest() && backlog.past() == Past::Answered);
    }

    #[test]
    fn open_transaction_is_sent_again() {
        let mut backlog = sent(b"get multi set ");
        assert!(backlog.add_output(b"1 OK QUEUED ", after(12, 104, 114)));
        assert!(!backlog.is_at_rest() && backlog.rewind());
        assert_eq!(backlog.unsent(), b"multi set ");
        assert_eq!(backlog.waiting_bytes(), 0);
        assert_eq!(backlog.past(), Past::Answered);
    }

    #[test]
    fn repeat_keeps_the_time_of_the_first_attempt() {
        let mut backlog = sent(b"incr ");
        assert!(backlog.rewind());
        backlog.mark_sent(5, 9_000, false);
        assert_eq!(backlog.checkpoint.time, 7);
        assert_eq!(backlog.past(), Past::Unrecorded);
    }

    #[test]
    fn client_past_a_limit_cannot_move_until_answered() {
        let large = vec![0; KEPT_INPUT_BYTES_MAX + 1];
        let end = 100 + large.len() as u64;
        let mut writer = sent(&large);
        writer.keep_within_limits(false);
        assert!(writer.bytes() == 0 && !writer.can_move());
        assert!(writer.add_output(b"OK", after(2, end, end)) && writer.can_move());

        let mut reader = sent(b"get ");
        assert!(reader.add_output(&large, None));
        reader.keep_within_limits(false);
        assert!(reader.released_output().len() == large.len() && !reader.can_move());
        assert!(reader.add_output(b"", after(0, 104, 104)) && reader.can_move());
    }

    #[test]
    fn checkpoint_beyond_the_input_is_refused() {
        assert!(!sent(b"one ").add_output(b"", after(0, 105, 105)));
        assert!(!sent(b"one ").add_output(b"", after(0, 99, 104)));
    }
}
