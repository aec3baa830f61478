//! Transaction queue: the commands that a client has sent since `MULTI`, within limits of number
//! and size.
//!
//! A queue that has become too large goes on to collect commands, because the cached values that they would have
//! replaced must be removed. It passes them on in batches.

use bytes::Bytes;
use sojourn_base::limits::{BULK_BYTES_MAX, REDIS_MULTI_ARGS_MAX, REDIS_OP_BYTES_MAX};

use crate::keyspace::{Call, Reply, errors, parse_select};

/// The commands queued since `MULTI`.
#[derive(Default)]
pub struct TransactionQueue {
    pub calls: Vec<Call>,
    /// The memory of `calls`.
    bytes: usize,
    word_bytes: usize,
    word_count: usize,
    /// Whether a command was refused. Then `EXEC` runs nothing.
    pub is_aborted: bool,
    /// Whether that was for its size, or for that of the queue.
    pub is_too_large: bool,
}

impl TransactionQueue {
    /// Adds a command, and returns the reply to it.
    ///
    /// # Errors
    /// The reply, if the caller must [`refuse`](Self::refuse) the command.
    pub fn push(&mut self, call: &Call) -> Result<Reply, Reply> {
        if self.is_too_large {
            if self.bytes + call.approx_bytes() > REDIS_OP_BYTES_MAX {
                return Err(errors::transaction_too_large());
            }
            self.add(call);
            return Ok(errors::transaction_too_large());
        }
        self.word_bytes += call.0.iter().map(Bytes::len).sum::<usize>();
        self.word_count += call.0.len();
        if self.word_bytes > BULK_BYTES_MAX || self.word_count > REDIS_MULTI_ARGS_MAX {
            return Err(errors::transaction_too_large());
        }
        if !self.is_aborted {
            self.add(call);
        }
        Ok(Reply::Status("QUEUED".into()))
    }

    fn add(&mut self, call: &Call) {
        self.bytes += call.approx_bytes();
        // copied, so that the queued command does not keep the whole read buffer
        self.calls.push(call.detached());
    }

    /// Discards the commands, and makes `EXEC` fail.
    pub fn abort(&mut self) {
        self.is_aborted = true;
        if !self.is_too_large {
            self.calls = Vec::new();
            self.bytes = 0;
        }
    }

    /// Aborts the queue for a limit of size. Returns its commands and then this one.
    pub fn refuse(&mut self, call: &Call) -> Vec<Call> {
        let mut refused = std::mem::take(&mut self.calls);
        refused.push(call.clone());
        self.bytes = 0;
        self.is_aborted = true;
        self.is_too_large = true;
        // it says which database the next refused command is for
        let select = refused
            .iter()
            .rfind(|call| matches!(parse_select(&call.0), Some(Ok(_))));
        self.calls.extend(select.map(Call::detached));
        refused
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn len(&self) -> usize {
        self.calls.len()
    }
}
