//! Hand-off: does long work inside an async task, without delaying other tasks.
//!
//! The runtime's threads also serve session checks. Before long work, such a thread passes its other
//! tasks to a new one. Unlike with `spawn_blocking`, the work may borrow from its task.

use tokio::runtime::{Handle, RuntimeFlavor};

/// Bytes of a message that take about a millisecond to encode or to decode.
const LONG_MESSAGE_BYTES: usize = 1 << 20;

/// Runs `work` on this thread, while another one runs the other tasks. That costs some tens of
/// microseconds.
pub fn hand_off<T>(work: impl FnOnce() -> T) -> T {
    match Handle::try_current().map(|runtime| runtime.runtime_flavor()) {
        Ok(RuntimeFlavor::MultiThread) => tokio::task::block_in_place(work),
        // tests and commands have no other thread
        _ => work(),
    }
}

/// Runs `work` on a message of this size, with [`hand_off`] if it is long.
pub fn hand_off_if_long<T>(bytes: usize, work: impl FnOnce() -> T) -> T {
    if bytes > LONG_MESSAGE_BYTES {
        hand_off(work)
    } else {
        work()
    }
}
