//! Op formats: what callers and older leaders get until the cluster is upgraded.
//!
//! The leader refuses a change that another node cannot read yet. An Op for a leader that may run
//! the first version of this program is written as that version reads it.

use std::borrow::Cow;

use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Op, Outcome, for_first_version};
use sojourn_store::state::format::{OLDEST, UPGRADE_NEEDED};

use super::pending_op::PendingOp;

/// The error for a change that another node cannot read yet.
pub fn upgrade_needed_error() -> Error {
    Error::Unavailable(UPGRADE_NEEDED.into())
}

/// The outcome of an Op for its caller.
///
/// # Errors
/// `Unavailable` if the cluster must be upgraded first.
pub fn check_upgraded(outcome: Outcome) -> Result<Outcome> {
    if outcome == Outcome::NeedsUpgrade {
        Err(upgrade_needed_error())
    } else {
        Ok(outcome)
    }
}

/// Prepares Ops for a leader that may run the first version of this program: refuses those that it
/// cannot read, because it would refuse all Ops in the same request.
pub fn refuse_unreadable(batch: &mut Vec<PendingOp>, format: u32) {
    if format == OLDEST {
        let unreadable = batch.extract_if(.., |pending| for_first_version(pending.op()).is_none());
        unreadable.for_each(|pending| pending.fail(upgrade_needed_error()));
    }
}

/// An Op as the leader can read it, after [`refuse_unreadable`].
pub fn readable_op(op: &Op, format: u32) -> Cow<'_, Op> {
    let older = if format == OLDEST {
        for_first_version(op)
    } else {
        None
    };
    older.unwrap_or(Cow::Borrowed(op))
}
