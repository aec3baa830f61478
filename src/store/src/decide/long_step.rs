//! Long step: decides a long script or transaction, while the leader goes on with other Ops.
//!
//! It runs on another thread, without locks, and each entry that it reads is recorded. Then
//! the leader locks all keys for a moment, and accepts the change if those entries are still the
//! same. The app's own writes wait meanwhile, so only people and other apps can change them.
//!
//! Keys that these others create meanwhile may be missing in its `SCAN` and `KEYS`.

use sojourn_base::clock::Millis;

use super::{Op, Outcome, Overlay, RunMode, decide};
use crate::state::{Change, Entry, Key};

/// A decided `Op` that has not been compared with the present entries yet.
pub struct LongStep {
    /// What the decision depends on.
    reads: Vec<(Key, Option<Entry>)>,
    /// The watched keys that were missing, each with the log index at that time.
    missing: Vec<(Key, u64)>,
    /// Cluster time of the decision.
    decided_at: Millis,
    /// From then on, others may have found a key expired that the step renews.
    first_renewed_deadline: Millis,
    change: Change,
    outcome: Outcome,
}

impl LongStep {
    /// Decides `op`. Takes up to `LONG_STEP_TIME_MAX`, so do not call it on an async thread.
    pub fn run(mut view: Overlay<'_>, op: &Op) -> Self {
        view.set_run_mode(RunMode::Long);
        let (change, outcome) = decide(&mut view, op);
        Self {
            decided_at: view.now,
            first_renewed_deadline: view.first_renewed_deadline,
            reads: view.into_reads(),
            missing: match op.commands() {
                Some(commands) => commands
                    .watched
                    .iter()
                    .filter_map(|watched| {
                        Some((watched.key_in(&commands.scope), watched.missing_at()?))
                    })
                    .collect(),
                None => Vec::new(),
            },
            change,
            outcome,
        }
    }

    /// The decision, if it still holds in `view`. The caller must have locked all keys.
    pub fn confirm(self, view: &Overlay<'_>) -> Option<(Change, Outcome)> {
        if self
            .missing
            .iter()
            .any(|(key, index)| !view.is_missing_since(key, *index))
        {
            return Some((Change::default(), Outcome::Aborted));
        }
        // nodes remove such entries whenever they like
        let is_kept = |entry: &&Entry| view.now < entry.kept_until();
        // a save of such a session would revive it, and an edit needs its collection on every node
        let has_just_ended = |entry: &Entry| {
            (entry.kept_until() > entry.deadline() || entry.large().is_some())
                && entry.is_live(self.decided_at)
                && !entry.is_live(view.now)
        };
        let is_unchanged = |(key, read): &(Key, Option<Entry>)| {
            view.get(key).as_ref().filter(is_kept) == read.as_ref().filter(is_kept)
                && !read.as_ref().is_some_and(has_just_ended)
        };
        let holds = view.now < self.first_renewed_deadline && self.reads.iter().all(is_unchanged);
        holds.then_some((self.change, self.outcome))
    }
}
