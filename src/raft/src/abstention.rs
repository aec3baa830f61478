//! Abstention: keeps a leader that hands over from standing for election itself.
//!
//! openraft would do that after one election timeout, which is too soon for a successor with a slow
//! disk. A stopping node would then lead again, and accept no writes.

use super::context::RaftContext;

/// This node stands for no election until all of these are dropped.
pub struct Abstention<'a>(&'a RaftContext);

impl<'a> Abstention<'a> {
    pub fn begin(context: &'a RaftContext) -> Self {
        let mut count = context.abstentions.lock();
        *count += 1;
        context.raft.runtime_config().elect(false);
        Self(context)
    }

    pub fn keep_until_shutdown(self) {
        *self.0.abstentions.lock() += 1;
    }
}

impl Drop for Abstention<'_> {
    fn drop(&mut self) {
        let mut count = self.0.abstentions.lock();
        *count -= 1;
        let may_stand = *count == 0 && self.0.tuning.timers.elects_by_timeout;
        self.0.raft.runtime_config().elect(may_stand);
    }
}
