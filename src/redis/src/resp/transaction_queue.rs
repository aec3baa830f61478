//! Transaction queue: the commands that a client has sent since `MULTI`, within limits of number
//! and size.

use sojourn_base::limits::{REDIS_ARGS_MAX, REDIS_MULTI_COMMANDS_MAX, REDIS_REQUEST_BYTES_MAX};

use crate::keyspace::{Call, Reply, errors, parse_select};

/// The commands queued since `MULTI`.
#[derive(Default)]
pub struct TransactionQueue {
    pub calls: Vec<Call>,
    bytes: usize,
    word_count: usize,
    /// Whether a command was refused. Then `EXEC` runs nothing.
    pub is_aborted: bool,
    /// Whether that was for its size, or for that of the queue.
    pub is_too_large: bool,
}

impl TransactionQueue {
    /// Adds a command, and returns the reply to it. Above the limits, the caller must [`refuse`](Self::refuse) it.
    pub fn push(&mut self, call: &Call) -> Reply {
        self.bytes += call.approx_bytes();
        self.word_count += call.0.len();
        let fits = self.bytes <= REDIS_REQUEST_BYTES_MAX && self.word_count <= REDIS_ARGS_MAX;
        if !fits || self.calls.len() >= REDIS_MULTI_COMMANDS_MAX {
            self.is_too_large = true;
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

    /// Aborts the queue for a limit of size. Returns its commands and then this one.
    pub fn refuse(&mut self, call: &Call) -> Vec<Call> {
        let mut refused = std::mem::take(&mut self.calls);
        refused.push(call.clone());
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
