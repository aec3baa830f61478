//! Transaction queue: the commands that a client has sent since `MULTI`, within limits of number
//! and size.

use sojourn_base::limits::{REDIS_ARGS_MAX, REDIS_MULTI_COMMANDS_MAX, REDIS_REQUEST_BYTES_MAX};

use crate::keyspace::{Call, Reply, errors};

/// The commands queued since `MULTI`.
#[derive(Default)]
pub struct TransactionQueue {
    pub calls: Vec<Call>,
    bytes: usize,
    word_count: usize,
    /// Whether a command was refused. Then `EXEC` runs nothing.
    pub is_aborted: bool,
}

impl TransactionQueue {
    /// Adds a command, and returns the reply to it. Above the limits, the queue is aborted.
    pub fn push(&mut self, call: &Call) -> Reply {
        self.bytes += call.approx_bytes();
        self.word_count += call.0.len();
        let fits = self.bytes <= REDIS_REQUEST_BYTES_MAX && self.word_count <= REDIS_ARGS_MAX;
        if !fits || self.calls.len() >= REDIS_MULTI_COMMANDS_MAX {
            self.abort();
            return errors::transaction_too_large();
        }
        if !self.is_aborted {
            // copied, so that the queued command does not keep the whole read buffer
            self.calls.push(call.detached());
        }
        Reply::Status("QUEUED".into())
    }

    /// Discards the commands, and makes `EXEC` fail.
    pub fn abort(&mut self) {
        self.is_aborted = true;
        self.calls = Vec::new();
    }

    pub fn bytes(&self) -> usize {
        self.bytes
    }

    pub fn len(&self) -> usize {
        self.calls.len()
    }
}
