//! Unfinished commands: limits the bytes of incomplete and queued commands on all connections of an
//! app.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use sojourn_base::limits::{REDIS_APP_UNFINISHED_BYTES_MAX, REDIS_OUTPUT_BUFFER_BYTES};

/// The bytes of one connection, which count towards the total of its app.
#[derive(Default)]
pub struct UnfinishedCommands {
    app_bytes: Option<Arc<AtomicUsize>>,
    bytes: usize,
}

impl UnfinishedCommands {
    /// Updates the bytes of this connection. Returns whether the app's total is within its limit.
    pub fn set_bytes(
        &mut self,
        bytes: usize,
        app_total: impl FnOnce() -> Arc<AtomicUsize>,
    ) -> bool {
        if bytes <= REDIS_OUTPUT_BUFFER_BYTES {
            *self = Self::default();
            return true;
        }
        let total = self.app_bytes.get_or_insert_with(app_total);
        let before = std::mem::replace(&mut self.bytes, bytes);
        let sum = total.fetch_add(bytes, Ordering::Relaxed) + bytes - before;
        total.fetch_sub(before, Ordering::Relaxed);
        sum <= REDIS_APP_UNFINISHED_BYTES_MAX
    }

    /// The app's total, if this connection has enough bytes to be part of it; otherwise 0.
    pub fn app_bytes(&self) -> usize {
        let total = self.app_bytes.as_ref();
        total.map_or(0, |total| total.load(Ordering::Relaxed))
    }
}

impl Drop for UnfinishedCommands {
    fn drop(&mut self) {
        if let Some(total) = &self.app_bytes {
            total.fetch_sub(self.bytes, Ordering::Relaxed);
        }
    }
}
