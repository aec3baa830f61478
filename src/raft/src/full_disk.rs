//! Full disk: remembers that the log or the state machine has failed for lack of space.
//!
//! openraft keeps only the text of a storage error, so its kind is recorded before openraft gets
//! it. Looking at the disk afterwards is not enough: a failed write may have freed its space again.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use sojourn_base::error::is_disk_full;

/// Whether a full disk has stopped the log. Clones share the flag, and it is never cleared.
#[derive(Clone, Default)]
pub struct FullDiskFlag(Arc<AtomicBool>);

impl FullDiskFlag {
    pub fn set(&self) {
        self.0.store(true, Ordering::Release);
    }

    /// Sets the flag if this error, which stops the log, is that of a full disk.
    pub fn record(&self, error: &io::Error) {
        if is_disk_full(error) {
            self.set();
        }
    }

    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Acquire)
    }
}
