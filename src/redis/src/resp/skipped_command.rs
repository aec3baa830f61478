//! Skipped command: what the decoder keeps of a command that is too large.
//!
//! The keys that it names keep their old values, so they must be known. Arguments that cannot be keys
//! are kept as empty ones.

use bytes::Bytes;
use sojourn_base::limits::{BULK_BYTES_MAX, REDIS_KEY_BYTES_MAX};

use crate::keyspace::{Call, KeySpec, Reply, errors};

/// The memory of a kept argument beside its bytes, as in [`Call::approx_bytes`].
const WORD_OVERHEAD_BYTES: usize = 64;

/// What was too large.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Excess {
    Argument,
    /// The number of arguments, or their bytes together.
    Command,
}

#[derive(Debug, PartialEq, Eq)]
pub struct SkippedCommand {
    pub excess: Excess,
    /// Its arguments from the first, until they need as much memory as the largest command.
    call: Call,
    kept_bytes: usize,
}

impl SkippedCommand {
    pub fn new(excess: Excess) -> Self {
        Self {
            excess,
            call: Call::from_client(Vec::new()),
            kept_bytes: 0,
        }
    }

    /// Whether the next argument, with this length, may be a key.
    pub fn keeps_next(&self, length: usize) -> bool {
        let has_pairs = self
            .call
            .spec()
            .is_some_and(|spec| spec.keys == KeySpec::Pairs);
        let is_value = has_pairs && self.call.0.len().is_multiple_of(2);
        length <= REDIS_KEY_BYTES_MAX && !is_value
    }

    pub fn add(&mut self, word: &[u8]) {
        if self.kept_bytes > BULK_BYTES_MAX {
            return;
        }
        let word = if self.keeps_next(word.len()) {
            Bytes::copy_from_slice(word)
        } else {
            Bytes::new()
        };
        self.kept_bytes += word.len() + WORD_OVERHEAD_BYTES;
        if self.call.0.is_empty() {
            self.call = Call::from_client(vec![word]);
        } else {
            self.call.0.push(word);
        }
    }

    pub fn kept_bytes(&self) -> usize {
        self.kept_bytes
    }

    pub fn error(&self) -> Reply {
        match self.excess {
            Excess::Argument => errors::string_too_long(),
            Excess::Command => errors::command_too_large(),
        }
    }

    /// The command without its values. It must never run, and nothing has checked the client's right to its keys.
    pub fn into_call(self) -> Call {
        self.call
    }
}
