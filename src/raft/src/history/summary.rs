//! Summary: what a member tells about its log, and whether the leader's log contradicts that.
//!
//! The comparison is a pure function. It accepts entries that were never committed, because Raft
//! replaces those by itself.

use openraft::EntryPayload;
use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;

use crate::redb_log::LogStore;
use crate::types::LogPosition;

/// How many terms have a mark. With more, the oldest are dropped.
pub const MARKS_MAX: usize = 128;

/// Tells apart two entries with the same term and index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fingerprint {
    pub position: LogPosition,
    /// `None` for an entry without a record.
    stamp: Option<Millis>,
}

impl Fingerprint {
    /// `None` if the log lacks this entry. Blocks.
    pub fn read(store: &LogStore, index: u64) -> Option<Self> {
        let entry = store.iter_entries(index..=index).next()?.ok()?;
        let stamp = match &entry.payload {
            EntryPayload::Normal(proposal) => Some(proposal.record.stamp),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        };
        Some(Self {
            position: LogPosition::of(Some(entry.log_id)),
            stamp,
        })
    }
}

/// Tells apart two terms with the same number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The first entry of the term that the log still had.
    pub position: LogPosition,
    pub nonce: [u8; 8],
}

/// A member's description of its log.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Summary {
    /// The last entry that it knows to be committed.
    pub committed: LogPosition,
    /// That entry and the last few, as far as it has them.
    pub entries: Vec<Fingerprint>,
    pub last_mark: Option<Mark>,
}

impl Summary {
    fn last_index(&self) -> u64 {
        let indexes = self.entries.iter().map(|entry| entry.position.index);
        indexes.fold(self.committed.index, u64::max)
    }
}

/// What the leader's log contained after a summary had arrived.
pub struct LeaderHistory {
    pub purged: LogPosition,
    /// The entries after this one may contain further marks.
    pub applied: LogPosition,
    pub last: LogPosition,
    /// Those with the summary's indexes.
    pub entries: Vec<Fingerprint>,
    pub marks: Vec<Mark>,
}

impl LeaderHistory {
    /// Whether the member has something that only a rollback can have taken from the leader.
    pub fn contradicts(&self, summary: &Summary) -> bool {
        self.lacks_commit(summary.committed)
            || summary.entries.iter().any(|entry| self.disowns(entry))
            || self.lacks_mark(summary)
    }

    fn lacks_commit(&self, committed: LogPosition) -> bool {
        let mut known = vec![self.purged, self.last];
        known.extend(self.entries.iter().map(|entry| entry.position));
        known.extend(self.marks.iter().map(|mark| mark.position));
        // the default stands for "no entry"
        known.retain(|position| *position != LogPosition::default());
        let is_out_of_order = known
            .into_iter()
            .any(|own| own.supersedes(committed) || committed.supersedes(own));
        committed.index > self.last.index || (committed.index > 0 && is_out_of_order)
    }

    /// A leader has every entry of its own term, and no node has one of a later term.
    fn disowns(&self, entry: &Fingerprint) -> bool {
        let LogPosition { term, index } = entry.position;
        let is_ahead = (term, index) > (self.last.term, self.last.index);
        let mut own_entries = self.entries.iter();
        is_ahead || own_entries.any(|own| own.position == entry.position && own != entry)
    }

    fn lacks_mark(&self, summary: &Summary) -> bool {
        // after a restart, a leader applies its last entries only once a quorum has passed
        let has_all_marks = self.applied.index >= summary.last_index();
        let Some(mark) = summary.last_mark.filter(|_| has_all_marks) else {
            return false;
        };
        let is_before_all = self.marks.iter().all(|own| mark.position < own.position);
        let was_dropped = is_before_all && self.marks.len() == MARKS_MAX;
        !was_dropped && !self.marks.contains(&mark)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[derive(Clone, Default)]
    struct Log {
        entries: Vec<Fingerprint>,
        marks: Vec<Mark>,
    }

    impl Log {
        fn last(&self) -> LogPosition {
            let last = self.entries.last();
            last.map(|entry| entry.position).unwrap_or_default()
        }

        /// Appends an entry for each flag; `true` begins a term. `branch` makes the content differ.
        fn extended(&self, elections: &[bool], branch: u8) -> Self {
            let mut log = self.clone();
            for is_election in elections {
                let position = LogPosition {
                    index: log.last().index + 1,
                    term: log.last().term + u64::from(*is_election),
                };
                let stamp = Some(branch.into());
                log.entries.push(Fingerprint { position, stamp });
                let nonce = [branch; 8];
                log.marks
                    .extend(is_election.then_some(Mark { position, nonce }));
            }
            log
        }

        fn summary(&self) -> Summary {
            Summary {
                committed: self.last(),
                entries: Vec::from_iter(self.entries.last().copied()),
                last_mark: self.marks.last().copied(),
            }
        }

        fn after_purge(&self, count: usize) -> LeaderHistory {
            let (purged, kept) = self.entries.split_at(count.min(self.entries.len()));
            LeaderHistory {
                purged: purged
                    .last()
                    .map(|entry| entry.position)
                    .unwrap_or_default(),
                applied: self.last(),
                last: self.last(),
                entries: kept.to_vec(),
                marks: self.marks[self.marks.len().saturating_sub(MARKS_MAX)..].to_vec(),
            }
        }
    }

    fn entries(count: std::ops::Range<usize>) -> impl Strategy<Value = Vec<bool>> {
        prop::collection::vec(prop::bool::weighted(0.3), count)
    }

    proptest! {
        #[test]
        fn member_that_is_behind_has_not_diverged(
            shared in entries(0..9),
            uncommitted in 0..4_usize,
            later in entries(0..600),
            purged in 0..40_usize,
        ) {
            let shared = Log::default().extended(&shared, 0);
            let summary = Summary {
                committed: shared.last(),
                ..shared.extended(&vec![false; uncommitted], 1).summary()
            };
            let leader = shared.extended(&[true], 2).extended(&later, 2);
            prop_assert!(!leader.after_purge(purged).contradicts(&summary));
        }

        /// Otherwise no leader could be elected after a power cut.
        #[test]
        fn leader_need_not_have_applied_the_marks(
            applied in entries(0..9),
            unapplied in entries(1..9),
        ) {
            let applied = Log::default().extended(&applied, 0);
            let whole = applied.extended(&unapplied, 0);
            let candidate = LeaderHistory {
                applied: applied.last(),
                marks: applied.marks,
                ..whole.after_purge(0)
            };
            prop_assert!(!candidate.contradicts(&whole.summary()));
        }

        #[test]
        fn every_rollback_is_found(
            shared in entries(1..9),
            lost in entries(1..9),
            later in entries(0..19),
            purged in 0..40_usize,
        ) {
            let shared = Log::default().extended(&shared, 0);
            let summary = shared.extended(&lost, 1).summary();
            let restarted = shared.extended(&[true], 2).extended(&later, 2);
            prop_assert!(restarted.after_purge(purged).contradicts(&summary));
            // a virtual machine that is put back with its memory continues its term
            let resumed = shared.extended(&later, 2);
            prop_assert!(resumed.after_purge(0).contradicts(&summary));
        }
    }
}
