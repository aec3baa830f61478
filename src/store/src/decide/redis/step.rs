//! Step: runs the commands that a client sent together, within the limits of one step.
//!
//! A step is limited in written bytes, reply bytes, work and CPU time. A pipeline ends early at such
//! a limit, and the client's node sends the rest again. A transaction takes effect whole or not at
//! all: it runs again as a long step if that has a higher limit, and is refused at any other
//! limit. So does a single write. A command's own error, such as `WRONGTYPE`, undoes nothing, as in
//! Redis. What a limit refuses leaves no `old_values` in a cache.
//!
//! A script runs behind other commands of a pipeline only if it ends within the step's first
//! milliseconds. If it is stopped for any reason, it is undone and begins the next step, with the
//! limits to itself. So pipelining scripts neither lowers a limit nor counts as slow.

use sojourn_base::fault_injection::{self, Fault};
use sojourn_base::limits::{
    PIPELINE_REPLY_BYTES_MAX, PIPELINE_YIELD_WORK, REDIS_REPLY_BYTES_MAX, STEP_WRITE_BYTES_MAX,
};

use super::bulk::{find_excess, needs_long_step};
use super::call::Call;
use super::command_table::{Access, Body};
use super::commands::{Commands, Refusal};
use super::old_values::remove_if_cached;
use super::repeated_scripts::restore_script;
use super::reply::{Reply, errors};
use super::scope::parse_select;
use super::txn::Txn;
use super::work_limit::WorkLimit;
use crate::decide::brief::{BRIEF_TIME_MAX, BRIEF_WORK_MAX};
use crate::decide::overlay::Overlay;
use crate::decide::{Outcome, RunMode};
use crate::state::Change;

/// Why the effects of a step are undone.
enum Undo {
    /// The leader decides the step again, in this mode. After a brief attempt, it is the same mode.
    RunAgain(RunMode),
    Refuse(Refusal),
}

/// Runs commands in order; each sees the effects of those before it. Effects are staged in the
/// overlay.
pub(crate) fn run_commands(
    overlay: &mut Overlay<'_>,
    commands: &Commands,
    change: &mut Change,
) -> Outcome {
    let mut work = WorkLimit::new(overlay.run_mode.work_max());
    if overlay.is_brief {
        work = work.interrupted_at(BRIEF_WORK_MAX);
    }
    let mut txn = Txn::new(overlay, &commands.scope, &work);
    if commands.watched.iter().any(|key| key.has_changed(&txn)) {
        return Outcome::Aborted;
    }
    let result = if commands.is_atomic {
        txn.run_transaction(&commands.calls)
    } else {
        txn.run_pipeline(&commands.calls)
    };
    let undo = match result {
        Ok(replies) => {
            change.effects = txn.into_effects();
            overlay.record_removals(&change.effects);
            return Outcome::Replies(replies);
        }
        Err(Undo::Refuse(refusal)) if fault_injection::is_injected(Fault::PartialTransaction) => {
            change.effects = txn.into_effects();
            return refused_outcome(commands, refusal);
        }
        Err(undo) => undo,
    };
    txn.effects.undo_all(txn.overlay);
    match undo {
        Undo::RunAgain(run_mode) => {
            overlay.next_run_mode = Some(run_mode);
            Outcome::Aborted
        }
        Undo::Refuse(refusal) => {
            remove_after_refusal(&mut txn, commands.scope.db, &commands.calls);
            change.effects = txn.into_effects();
            overlay.record_removals(&change.effects);
            refused_outcome(commands, refusal)
        }
    }
}

fn refused_outcome(commands: &Commands, refusal: Refusal) -> Outcome {
    if commands.is_atomic {
        Outcome::Refused(refusal)
    } else {
        // only a long step, which ends after its first command
        Outcome::Replies(vec![refusal.error])
    }
}

/// Removes the cached values that refused commands would have replaced. The first had the database `db`.
fn remove_after_refusal(txn: &mut Txn<'_, '_>, db: u8, calls: &[Call]) {
    // the leader would not compare what such a step has read
    if txn.overlay.entries.app_caches().is_none() || txn.overlay.has_read_too_much() {
        return;
    }
    let selected = std::mem::replace(&mut txn.db, db);
    for call in calls {
        if let Some(Ok(db)) = parse_select(&call.0) {
            txn.db = db;
        }
        for raw in call.replaced_keys() {
            remove_if_cached(txn, raw);
        }
    }
    txn.db = selected;
}

fn is_script(call: &Call) -> bool {
    call.spec()
        .is_some_and(|spec| matches!(spec.body, Body::Script))
}

fn is_write(call: &Call) -> bool {
    call.spec().is_some_and(|spec| spec.access == Access::Write)
}

impl Txn<'_, '_> {
    fn run_transaction(&mut self, calls: &[Call]) -> Result<Vec<Reply>, Undo> {
        let mut replies = Vec::with_capacity(calls.len());
        for (at, call) in calls.iter().enumerate() {
            if at > 0 && self.has_timed_out() {
                return Err(self.run_longer_or_refuse(at, errors::too_much_time()));
            }
            let reply = self.run_in_step(at, &restore_script(call, calls))?;
            if let Some(error) = self.limit_error.take() {
                // a single read has the same limit as outside a transaction
                let may_work_more = calls.len() > 1 || is_write(call);
                let needs_more_work = may_work_more && self.work.is_exceeded();
                return Err(if needs_more_work || needs_long_step(&error) {
                    self.run_longer_or_refuse(at, error)
                } else {
                    Undo::Refuse(Refusal { at, error })
                });
            }
            self.held_reply_bytes += reply.approx_bytes();
            if self.held_reply_bytes > REDIS_REPLY_BYTES_MAX {
                let error = errors::reply_too_large();
                return Err(Undo::Refuse(Refusal { at, error }));
            }
            replies.push(reply);
        }
        Ok(replies)
    }

    /// Runs at least the first command.
    fn run_pipeline(&mut self, calls: &[Call]) -> Result<Vec<Reply>, Undo> {
        let mut replies = Vec::with_capacity(calls.len());
        let mut reply_bytes = 0;
        for (at, call) in calls.iter().enumerate() {
            if at > 0 {
                self.script_time_max = Some(BRIEF_TIME_MAX);
                if is_script(call) && !self.has_time_for_script() {
                    break;
                }
                let has_timed_out = self.has_timed_out();
                if has_timed_out && self.overlay.is_brief {
                    return Err(Undo::RunAgain(self.run_mode()));
                }
                if has_timed_out || reply_bytes > PIPELINE_REPLY_BYTES_MAX || self.must_yield() {
                    break;
                }
                self.work.renew();
            }
            let result = self.run_in_step(at, call);
            if std::mem::take(&mut self.has_undone_script) && at > 0 {
                break;
            }
            let reply = result?;
            if is_write(call)
                && self.work.is_exceeded()
                && reply == errors::too_much_work()
                && let Some(run_mode) = self.overlay.mode_with_more_time()
            {
                if at > 0 {
                    // it has changed nothing, and begins the next step
                    break;
                }
                return Err(Undo::RunAgain(run_mode));
            }
            if self.limit_error.take().is_some() && reply.is_error() {
                remove_after_refusal(self, self.db, std::slice::from_ref(call));
            }
            reply_bytes += reply.approx_bytes();
            replies.push(reply);
        }
        Ok(replies)
    }

    /// Whether a pipeline leaves its next command to another step.
    fn must_yield(&self) -> bool {
        self.effects.bytes() > STEP_WRITE_BYTES_MAX
            || self.work.done() > PIPELINE_YIELD_WORK
            || self.run_mode() == RunMode::Long
    }

    /// Whether a further script of a pipeline is likely to finish in the time that is left for it.
    fn has_time_for_script(&self) -> bool {
        self.elapsed() < BRIEF_TIME_MAX * 2 / 3
    }

    fn run_in_step(&mut self, at: usize, call: &Call) -> Result<Reply, Undo> {
        let reply = self.run_or_select(call);
        if let Some(run_mode) = self.overlay.next_run_mode.take() {
            return Err(Undo::RunAgain(run_mode));
        }
        if self.overlay.is_brief && self.work.is_exceeded() {
            return Err(Undo::RunAgain(self.run_mode()));
        }
        if let Some(error) = find_excess(self) {
            return Err(Undo::Refuse(Refusal { at, error }));
        }
        Ok(reply)
    }

    /// What becomes of a transaction that has used up its work or its time.
    fn run_longer_or_refuse(&self, at: usize, error: Reply) -> Undo {
        match self.overlay.mode_with_more_time() {
            Some(run_mode) => Undo::RunAgain(run_mode),
            None => Undo::Refuse(Refusal { at, error }),
        }
    }
}
