//! Send state: how far a connection is with its replies, and what it has read meanwhile.
//!
//! `sending` changes it.

use std::time::Duration;

use sojourn_base::limits::{
    REDIS_APP_READ_AHEAD_BYTES_MAX, REDIS_READ_AHEAD_BYTES_MAX, REDIS_WRITE_TIMEOUT,
};

pub(super) struct Sending {
    /// Time that the client has to read what it is sent. A subscriber has more.
    pub timeout: Duration,
    /// What has been read while replies waited, until the next read reports it.
    pub read_ahead_bytes: usize,
    /// The part of the write buffer that the stream has taken.
    pub sent_bytes: usize,
    /// Replies that were dropped because the client has closed its connection.
    pub discarded_bytes: usize,
    /// Whether input is being discarded, so that no further command may be decoded.
    pub has_overflowed: bool,
}

impl Default for Sending {
    fn default() -> Self {
        Self {
            timeout: REDIS_WRITE_TIMEOUT,
            read_ahead_bytes: 0,
            sent_bytes: 0,
            discarded_bytes: 0,
            has_overflowed: false,
        }
    }
}

impl Sending {
    /// The last reply of a client whose pipeline was too long.
    pub(super) fn overflow_error(&self) -> Option<String> {
        self.has_overflowed.then(|| {
            format!(
                "ERR the pipeline is too long: a client may send {} MiB without reading replies, and all clients of an \
                 app {} MiB",
                REDIS_READ_AHEAD_BYTES_MAX >> 20,
                REDIS_APP_READ_AHEAD_BYTES_MAX >> 20
            )
        })
    }
}
