//! Run mode: which keys an `Op` may use while it is decided, and for how long.
//!
//! What a script or a transaction needs shows only while it runs. If it needs more than its mode
//! allows, its effects are undone, and the leader decides the `Op` again in another mode.

use std::time::Duration;

use sojourn_base::limits::{
    LONG_SCRIPT_MEMORY_BYTES_MAX, LONG_STEP_FACTOR, LONG_STEP_TIME_MAX, SCRIPT_MEMORY_BYTES_MAX,
    SCRIPT_STEPS_MAX, STEP_TIME_MAX, STEP_WORK_MAX,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunMode {
    /// Only the keys that the `Op` names are locked.
    Shared,
    /// All keys are locked.
    Alone,
    /// A [`LongStep`](super::LongStep): it runs beside the Ops of others, with higher limits.
    Long,
    /// Like `Alone`, for a caller that never decides an `Op` again.
    Once,
}

/// Whether a script in [`RunMode::Shared`] may name keys that it has not declared, as those of job queues do.
///
/// Locks keep an `Op` from keys that a record in flight changes, because the overlay lacks those changes. While no key
/// is locked, the overlay is complete, and any key is as good as a declared one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum UndeclaredKeys {
    Forbidden,
    Allowed,
    Used,
}

impl RunMode {
    /// The mode for an `Op` that has exceeded the limits of this one.
    pub(super) fn longer(self) -> Option<Self> {
        match self {
            Self::Shared | Self::Alone => Some(Self::Long),
            Self::Long | Self::Once => None,
        }
    }

    pub(super) fn time_max(self) -> Duration {
        if self == Self::Long {
            LONG_STEP_TIME_MAX
        } else {
            STEP_TIME_MAX
        }
    }

    pub(super) fn work_max(self) -> usize {
        STEP_WORK_MAX * self.factor()
    }

    pub(super) fn script_steps_max(self) -> u64 {
        SCRIPT_STEPS_MAX * self.factor() as u64
    }

    pub(super) fn script_memory_max(self) -> usize {
        if self == Self::Long {
            LONG_SCRIPT_MEMORY_BYTES_MAX
        } else {
            SCRIPT_MEMORY_BYTES_MAX
        }
    }

    fn factor(self) -> usize {
        if self == Self::Long {
            LONG_STEP_FACTOR
        } else {
            1
        }
    }
}
