//! The store beside a plain list: random requests, and after each of them a kill.
//!
//! After each step, a copy of the files is opened, as if the process had been killed. It must hold
//! what the list holds. `TEST_SEED` repeats a run, `TEST_FUZZ_FACTOR` makes it longer.

use std::collections::BTreeMap;

use super::reopen::copy_files;
use super::*;

#[path = "../../../../../tests/support/fixtures/seeded_rng.rs"]
#[allow(dead_code, reason = "other tests use the rest")]
mod seeded_rng;
use seeded_rng::{SeededRng, fuzz_factor};

/// The sizes of entries in bytes. A few of the larger ones fill the journal, and the last is too
/// large for it.
const SIZES: [usize; 8] = [1, 100, 100, 100, 3_000, 20_000, 90_000, 140_000];

const STORES: u64 = 4;
/// Requests to one store.
const STEPS_PER_STORE: u32 = 60;

/// A directory in memory, if there is one: a kill leaves what the kernel has, and fsyncs would take
/// most of the time.
fn dir_in_memory() -> TestLogDir {
    log_dir(
        tempfile::tempdir_in("/dev/shm")
            .or_else(|_| tempfile::tempdir())
            .unwrap(),
    )
}

/// What the store was asked to keep.
#[derive(Default)]
struct LogModel {
    /// The entries that were not truncated, also purged ones.
    entries: BTreeMap<u64, LogEntry>,
    /// All purges, the last one at the end. They are written later than requested.
    purges: Vec<Option<LogId>>,
    /// All votes, the last one at the end. A vote in a term that the disk has is written later.
    votes: Vec<Vote>,
    committed: Option<LogId>,
    term: u64,
}

impl LogModel {
    /// What an empty log holds.
    fn new() -> Self {
        Self {
            purges: vec![None],
            term: 1,
            ..Self::default()
        }
    }

    fn purged(&self) -> Option<LogId> {
        self.purges.last().copied().flatten()
    }

    fn last(&self) -> Option<LogId> {
        self.entries
            .values()
            .next_back()
            .map(|entry| entry.log_id)
            .max(self.purged())
    }

    /// A random entry between the last committed one and the end.
    fn any_uncommitted(&self, rng: &mut SeededRng) -> Option<LogId> {
        let choice = self
            .entries
            .range(self.committed.next_index()..)
            .map(|(_, entry)| entry.log_id);
        let choice: Vec<Option<LogId>> = std::iter::once(self.committed)
            .chain(choice.map(Some))
            .collect();
        choice[rng.below(choice.len() as u64) as usize]
    }

    /// Sends one random request, or a few appends that share a write, and waits for the answers.
    async fn step(&mut self, store: &mut LogStore, rng: &mut SeededRng) -> &'static str {
        match rng.below(12) {
            0 | 1 => {
                let last = self.any_uncommitted(rng);
                store.truncate_after(last).await.unwrap();
                self.entries.split_off(&last.next_index());
                // the next leader has another term
                self.term += 1;
                "truncation"
            }
            2 => {
                self.committed = self.any_uncommitted(rng);
                store.save_committed(self.committed).await.unwrap();
                "commit"
            }
            3 if self.committed > self.purged() => {
                let range = self.purged().next_index()..self.committed.next_index();
                let index = range.start + rng.below(range.end - range.start);
                self.purge(store, self.entries[&index].log_id).await;
                "purge"
            }
            4 => {
                // as after the installation of a snapshot
                let upto = id(self.term, self.last().next_index() + rng.below(9));
                self.committed = Some(upto);
                store.save_committed(self.committed).await.unwrap();
                self.purge(store, upto).await;
                "purge beyond the end"
            }
            5 => {
                self.term += rng.below(2);
                let vote = Vote::new(self.term, 7 + rng.below(2));
                store.save_vote(&vote).await.unwrap();
                self.votes.push(vote);
                "vote"
            }
            6 => {
                store.expect_term(self.term + 1).await.unwrap();
                "expected term"
            }
            _ => {
                self.append(store, rng).await;
                "appends"
            }
        }
    }

    async fn purge(&mut self, store: &mut LogStore, upto: LogId) {
        store.purge(upto).await.unwrap();
        self.purges.push(Some(upto));
    }

    async fn append(&mut self, store: &LogStore, rng: &mut SeededRng) {
        let mut answers = Vec::new();
        for _ in 0..=rng.below(3) {
            let first = self.last().next_index();
            let size = SIZES[rng.below(SIZES.len() as u64) as usize];
            let more = if size > 1_000 { 0 } else { rng.below(4) };
            let new: Vec<_> = (first..=first + more)
                .map(|at| entry_of_size(self.term, at, size))
                .collect();
            self.entries
                .extend(new.iter().map(|entry| (entry.log_id.index, entry.clone())));
            answers.push(start_append(store, new).await);
        }
        for answer in answers {
            answer.await.unwrap().unwrap();
        }
    }

    /// Compares a store with the list.
    async fn check(&mut self, store: &LogStore, context: &str) {
        let (purged, last) = state(store).await;
        assert!(
            self.purges.contains(&purged),
            "{context}: {purged:?} was never purged"
        );
        let kept = || {
            self.entries
                .range(purged.next_index()..)
                .map(|(_, entry)| entry)
        };
        let found = read(store, ..).await;
        let ids = |entries: &mut dyn Iterator<Item = &LogEntry>| {
            entries.map(|entry| entry.log_id).collect::<Vec<_>>()
        };
        assert_eq!(ids(&mut found.iter()), ids(&mut kept()), "{context}");
        assert!(
            found.iter().eq(kept()),
            "{context}: an entry has another content"
        );
        assert_eq!(
            last,
            found.last().map(|entry| entry.log_id).max(purged),
            "{context}"
        );
        assert!(
            store.committed() <= self.committed,
            "{context}: {:?} was not committed",
            store.committed()
        );
        let Some(saved) = self.votes.last() else {
            return;
        };
        let vote = store
            .vote()
            .unwrap_or_else(|| panic!("{context}: the vote is lost"));
        let is_own = vote == Vote::new(vote.leader_id.term, 7);
        assert!(
            vote.leader_id.term >= saved.leader_id.term,
            "{context}: {vote} instead of {saved}"
        );
        assert!(
            is_own || self.votes.contains(&vote),
            "{context}: {vote} was never saved"
        );
    }

    /// Goes on with a store that was opened after a kill.
    fn continue_with(&mut self, store: &LogStore) {
        self.purges = vec![store.purged_and_last().0];
        self.votes = store.vote().into_iter().collect();
        self.committed = store.committed().max(self.purged());
        self.term = self
            .term
            .max(store.vote().map_or(0, |vote| vote.leader_id.term));
    }
}

#[tokio::test]
async fn killed_store_has_what_a_list_has() {
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let mut steps = 0;
    for _ in 0..STORES * fuzz_factor() {
        let mut dir = dir_in_memory();
        let mut store = open(&dir.path);
        let mut model = LogModel::new();
        for _ in 0..STEPS_PER_STORE {
            let step = model.step(&mut store, &mut rng).await;
            steps += 1;
            let context = format!("TEST_SEED={seed}, step {steps}, {step}");
            model.check(&store, &context).await;
            // the writer may still purge: a kill leaves the files as they are between two writes
            let between_writes = block_writer(&store);
            let copy = dir_in_memory();
            copy_files(&dir, &copy);
            between_writes.abort().unwrap();
            let opened = open(&copy.path);
            model.check(&opened, &format!("{context}, killed")).await;
            if rng.below(8) == 0 {
                model.continue_with(&opened);
                store = opened;
                dir = copy;
            }
        }
        drop(store);
        let stopped = open(&dir.path);
        let context = format!("TEST_SEED={seed}, step {steps}, clean stop");
        model.check(&stopped, &context).await;
        let found = (stopped.purged_and_last().0, stopped.committed());
        assert_eq!(
            found,
            (model.purged(), model.committed),
            "{context}: nothing is written later"
        );
        if let Some(vote) = model.votes.last() {
            assert_eq!(
                stopped.vote(),
                Some(*vote),
                "{context}: an expected term is taken back"
            );
        }
    }
    println!("{steps} kills");
}
