//! Stop: why a script is ended from outside, and what follows.
//!
//! A stopped script leaves no change. Redis has none of these limits, so no app expects half of a
//! script's work.

use sojourn_base::limits::{
    LONG_STEP_TIME_MAX, LONG_STEP_WORK_MIN, SCRIPT_STEPS_MAX, STEP_TIME_MAX,
};

use super::{NO_MEMORY, OVERSIZED, sha1_hex};
use crate::decide::RunMode;
use crate::decide::redis::bulk::needs_long_step;
use crate::decide::redis::reply::Reply;
use crate::decide::redis::txn::Txn;

pub(super) const RESULT_TOO_LARGE: &str = "the script's result is too large";
const CHANGED_NOTHING: &str = "It changed nothing. script:";

/// Whether this is the error of a script that has hit a limit.
pub fn is_script_stop(reply: &Reply) -> bool {
    let error = reply.error_text();
    let marks = [CHANGED_NOTHING, NO_MEMORY, OVERSIZED, RESULT_TOO_LARGE];
    marks.iter().any(|mark| error.contains(mark))
}

#[derive(Debug)]
pub(super) enum Stop {
    /// It has named a key that is not locked.
    UndeclaredKey,
    /// It has used up its time, its instructions or the work of its commands.
    TooLong,
    /// Its text, its memory or its result have exceeded a limit, with this error.
    TooLarge(Reply),
    /// A limit has refused one of its commands, with this error.
    CommandRefused(Reply),
}

impl Stop {
    /// The mode in which the script may succeed.
    pub fn next_mode(&self, txn: &Txn<'_, '_>) -> Option<RunMode> {
        let works_on_keys = txn.work.done() >= LONG_STEP_WORK_MIN;
        let may_have_more = match self {
            Self::UndeclaredKey => return Some(RunMode::Alone),
            Self::TooLong => txn.overlay.is_brief || works_on_keys,
            Self::TooLarge(error) => works_on_keys && error.error_text().starts_with(NO_MEMORY),
            Self::CommandRefused(error) => needs_long_step(error),
        };
        txn.overlay.mode_with_more_time().filter(|_| may_have_more)
    }

    /// The error for a script that does not run again.
    pub fn error(&self, script: &[u8]) -> Reply {
        let why = match self {
            Self::UndeclaredKey => {
                "ERR Script attempted to access a key that it did not declare".into()
            }
            Self::TooLong => format!(
                "ERR Script ran for too long and was stopped: it may take {STEP_TIME_MAX:?} and {SCRIPT_STEPS_MAX} \
                 instructions, or {LONG_STEP_TIME_MAX:?} if it uses many keys"
            ),
            Self::TooLarge(error) => return error.clone(),
            Self::CommandRefused(error) => error.error_text().trim_end_matches('.').into(),
        };
        let sha = sha1_hex(script);
        Reply::err(format!("{why}. {CHANGED_NOTHING} {sha}"))
    }
}
