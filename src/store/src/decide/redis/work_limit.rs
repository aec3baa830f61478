//! Work limit: bounds the work of one step, so that no client delays the others for long.
//!
//! Work is counted in steps of a few nanoseconds: one member of a collection read, or 64 bytes
//! copied. Counting costs an addition, measuring time a system call, and the count is the same on
//! every machine.

use std::cell::Cell;

use sojourn_base::limits::STEP_WORK_MAX;

use super::reply::{Reply, errors};

/// Steps to look up a key.
pub(super) const KEY_STEPS: usize = 64;
/// Steps to index a member, or to add it to a reply.
pub(super) const MEMBER_STEPS: usize = 16;
/// Steps to find a member of a large collection, and to change one of its ropes in one place.
pub(super) const LOOKUP_STEPS: usize = 192;
pub(super) const SPLICE_STEPS: usize = 256;
/// Steps for each member from which a large collection is built.
pub(super) const BUILD_STEPS: usize = 64;

/// Steps to find out whether a value of this length is a session, and whose.
pub(super) fn search_steps(bytes: usize) -> usize {
    bytes / 4
}

/// The steps that are allowed, and those done so far.
pub struct WorkLimit {
    max: Cell<usize>,
    /// Work beyond this is refused too, but commands choose their method by `max`.
    interrupted_at: usize,
    done: Cell<usize>,
    is_exceeded: Cell<bool>,
}

impl Default for WorkLimit {
    /// The limit of one step.
    fn default() -> Self {
        Self::new(STEP_WORK_MAX)
    }
}

impl WorkLimit {
    pub fn new(max: usize) -> Self {
        Self {
            max: Cell::new(max),
            interrupted_at: usize::MAX,
            done: Cell::new(0),
            is_exceeded: Cell::new(false),
        }
    }

    /// This limit for a brief attempt, which has the same result as a full one if it has any.
    pub(super) fn interrupted_at(self, steps: usize) -> Self {
        Self {
            interrupted_at: steps,
            ..self
        }
    }

    /// Counts work before it is done.
    ///
    /// # Errors
    /// `ERR` if the work exceeds the limit.
    pub fn charge(&self, steps: usize) -> Result<(), Reply> {
        self.count(steps);
        if self.done.get() <= self.max.get().min(self.interrupted_at) {
            return Ok(());
        }
        self.is_exceeded.set(true);
        Err(errors::too_much_work())
    }

    /// Counts work that was done already, without a check.
    pub fn count(&self, steps: usize) {
        self.done.set(self.done.get().saturating_add(steps));
    }

    pub fn done(&self) -> usize {
        self.done.get()
    }

    pub fn remaining(&self) -> usize {
        self.max.get().saturating_sub(self.done.get())
    }

    pub fn is_spent(&self) -> bool {
        self.done.get() >= self.max.get()
    }

    /// Whether work was refused.
    pub fn is_exceeded(&self) -> bool {
        self.is_exceeded.get()
    }

    /// Gives the next command a full limit of its own.
    pub(super) fn renew(&self) {
        self.max.set(self.done.get().saturating_add(STEP_WORK_MAX));
    }
}
