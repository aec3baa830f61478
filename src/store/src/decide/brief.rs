//! Brief attempt: decides an `Op` on a thread that serves requests, if that takes little time.
//!
//! Passing an async thread's tasks to another thread costs more than most decisions. But how long
//! Redis commands take shows only while they run. So the leader first gives them about 2 ms. If they
//! need more, they are undone, and decided again where no request waits for them.

use std::time::Duration;

use super::{Op, Outcome, Overlay, RunMode, decide};
use crate::state::Change;

/// Most work of a brief attempt, in the steps of `redis::WorkLimit`.
pub(super) const BRIEF_WORK_MAX: usize = 500_000;
/// Most CPU time of a brief attempt. A debug build is ten times slower.
pub const BRIEF_TIME_MAX: Duration =
    Duration::from_millis(if cfg!(debug_assertions) { 30 } else { 3 });
/// Commands with more words or bytes get no brief attempt, which would probably be wasted. A
/// pipeline of 128 session writes has fewer.
const BRIEF_WORDS_MAX: usize = 750;
const BRIEF_BYTES_MAX: usize = 256 << 10;

/// Like [`decide`], or `None` if the `Op` takes too long. The overlay is unchanged then.
pub fn decide_briefly(view: &mut Overlay<'_>, op: &Op) -> Option<(Change, Outcome)> {
    if let Some(commands) = op.commands()
        && (commands.word_count() > BRIEF_WORDS_MAX || commands.approx_bytes() > BRIEF_BYTES_MAX)
    {
        return None;
    }
    view.is_brief = true;
    let decided = decide(view, op);
    view.is_brief = false;
    let interrupted = view.next_run_mode.take_if(|next| *next == view.run_mode);
    interrupted.is_none().then_some(decided)
}

impl Overlay<'_> {
    /// The CPU time that the commands of an `Op` may take.
    pub(super) fn time_max(&self) -> Duration {
        if self.is_brief {
            BRIEF_TIME_MAX
        } else {
            self.run_mode.time_max()
        }
    }

    /// The mode for commands that have used up their work or their time, if they may have more.
    pub(super) fn mode_with_more_time(&self) -> Option<RunMode> {
        if self.is_brief {
            Some(self.run_mode)
        } else {
            self.run_mode.longer()
        }
    }
}
