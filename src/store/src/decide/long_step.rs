//! Long step: decides a long script, transaction or command, while the leader goes on with other Ops.
//!
//! It runs on another thread, without locks, and each entry that it reads is recorded. Then
//! the leader locks all keys for a moment, and accepts the change if those entries are still the
//! same. The app's own writes wait meanwhile, so only people and other apps can change them.
//!
//! One log entry commits the change, so crashes and backups see all of it or nothing. If it has very many effects,
//! they are [deferred](crate::state::deferred).
//!
//! Keys that these others create meanwhile may be missing in its `SCAN` and `KEYS`.

use sojourn_base::clock::Millis;
use sojourn_base::fault_injection::{self, Fault};

use super::{Op, Outcome, Overlay, RunMode, decide};
use crate::state::deferred::defer_effects;
use crate::state::{Change, Effect, Entry, Key, NEVER};

/// A decided `Op` that has not been compared with the present entries yet.
pub struct LongStep {
    /// What the decision depends on.
    reads: Vec<(Key, Option<Entry>)>,
    /// The watched keys that were missing, each with the log index at that time.
    missing: Vec<(Key, u64)>,
    /// The last log index when the step began. That record may not have been applied completely.
    first_index: u64,
    /// From this cluster time on, others may have found a key expired that the step needs.
    holds_until: Millis,
    /// See [`Overlay::bulk_growth`].
    bulk_growth: Option<u64>,
    change: Change,
    outcome: Outcome,
}

impl LongStep {
    /// Decides `op`. Takes up to `LONG_STEP_TIME_MAX`, so do not call it on an async thread.
    pub fn run(mut view: Overlay<'_>, op: &Op) -> Self {
        view.set_run_mode(RunMode::Long);
        let first_index = view.entries.recent_writes().index();
        let (mut change, outcome) = decide(&mut view, op);
        if fault_injection::is_injected(Fault::PartialBulk) {
            change.effects.truncate(10_000);
        }
        let decided_at = view.now;
        let mut holds_until = view.first_renewed_deadline;
        let bulk_growth = view.bulk_growth();
        let is_upgraded = view.is_upgraded;
        let reads = view.into_reads();
        // among very many sessions one always ends meanwhile, which does not matter to their deletion
        if change.effects.iter().any(stores_value) {
            holds_until = holds_until.min(find_first_end(&reads, decided_at));
        }
        // the readers of the last release would not wait for the parts
        if let Some(commands) = op.commands().filter(|_| is_upgraded) {
            change.effects = defer_effects(change.effects, commands.scope.keys(), decided_at);
        }
        Self {
            first_index,
            holds_until,
            bulk_growth,
            reads,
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

    /// Whether it must wait for the deferred changes of others, whose memory is not counted yet.
    pub fn needs_much_memory(&self) -> bool {
        self.bulk_growth.is_some()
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
        let is_unchanged = |(key, read): &(Key, Option<Entry>)| {
            view.is_unwritten_from(key, self.first_index)
                || view.get(key).as_ref().filter(is_kept) == read.as_ref().filter(is_kept)
        };
        // the long steps of other apps may have taken the same memory
        let has_room = self
            .bulk_growth
            .is_none_or(|bytes| view.has_room_for_bulk(bytes));
        let holds = view.now < self.holds_until && has_room && self.reads.iter().all(is_unchanged);
        holds.then_some((self.change, self.outcome))
    }
}

/// Whether an effect leaves a live entry under an app's key.
fn stores_value(effect: &Effect) -> bool {
    match effect {
        Effect::Put(key, entry) => !key.is_internal() && !entry.is_tombstone(),
        Effect::Edit(..) => true,
        Effect::Remove(_) | Effect::Notify(_) => false,
    }
}

/// When the first of these sessions or large collections ends. A save would revive the session, and an edit needs
/// its collection on every node.
fn find_first_end(reads: &[(Key, Option<Entry>)], now: Millis) -> Millis {
    let entries = reads.iter().filter_map(|(_, read)| read.as_ref());
    entries
        .filter(|entry| entry.is_live(now))
        .filter(|entry| entry.kept_until() > entry.deadline() || entry.large().is_some())
        .map(Entry::deadline)
        .min()
        .unwrap_or(NEVER)
}
