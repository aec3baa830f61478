//! Terms: lets elections pass without waiting for a slow disk.
//!
//! A node that forgot its vote could vote twice in a term. But openraft waits for a vote only for
//! tenths of a second, and its task stands still while it saves one. So the *term* of an expected
//! election is written first, as a vote for this node. After a restart, the node gives no vote in
//! that term, which is safe whatever it did before. Hence votes in it need no fsync: the writer
//! replaces the row once it is idle. Candidates repeat their pre-votes without raising the term, so
//! these are what waits for the disk (`rpc::elections`).
//!
//! openraft takes a saved vote as proof that all earlier appends are on disk, and then answers what
//! waited for them. So while an append is pending, a vote waits for the writer after all, and
//! pre-votes wait for the append.
//!
//! If entries of an earlier term arrive after all, its leader is still there, and the writer takes
//! the term back. Otherwise this node would start with a higher term than its leader, and so end
//! its leadership. Heartbeats do the same once the election must be over: while leadership is
//! handed over, the old leader still sends some.

use std::io;
use std::time::{Duration, Instant};

use super::recent_entries::RecentEntries;
use super::writer::WriteRequest;
use super::{LogStore, SharedLogState};
use crate::types::{LogId, Vote};

/// How long after the last request an expected election is over, even if leadership is handed over
/// on slow disks.
pub const ELECTION_TIME_MAX: Duration = Duration::from_secs(20);

impl LogStore {
    /// Writes `term` to disk, so that a vote in it need not wait. Returns at once if that was done
    /// before, unless this node may still vote in that term and an append is pending.
    ///
    /// The write continues if the caller stops waiting.
    ///
    /// # Errors
    /// If the store has failed or is closed.
    pub async fn expect_term(&self, term: u64) -> io::Result<()> {
        self.0.shared.ensure_working()?;
        if self.0.shared.recent.lock().expect_term(term) {
            return Ok(());
        }
        let note = |recent: &mut RecentEntries| {
            recent.expect_term(term);
            Ok(())
        };
        let vote = Vote::new(term, self.identity().node);
        self.write(|done| WriteRequest::ExpectTerm(vote, done), note)
            .await
    }

    /// Notes that this node still follows the leader with this vote. Takes an expected term back if
    /// there was no election in it.
    pub fn note_heartbeat(&self, leader: &Vote) {
        let is_canceled = self.0.shared.recent.lock().cancel_overdue_term(leader);
        if is_canceled && let Some(requests) = &self.0.requests {
            // if the queue is full, the writer is awake, and writes the vote once it is idle
            let _ = requests.try_send(WriteRequest::NotedVote);
        }
    }
}

impl RecentEntries {
    /// Notes that an election in this term is expected. Returns whether a vote in it need not wait
    /// for the disk.
    fn expect_term(&mut self, term: u64) -> bool {
        // the appends of the current leader do not wait for each other
        if self.vote.is_some_and(|vote| vote.leader_id.term >= term) {
            return term <= self.secured_term;
        }
        self.expected_term = self.expected_term.max(Some(term));
        self.expected_at = Some(Instant::now());
        self.is_secured(term)
    }

    /// Whether a vote in this term need not wait for the disk: the term and all entries are there.
    fn is_secured(&self, term: u64) -> bool {
        term <= self.secured_term && self.unwritten_appends == 0
    }

    /// Notes a vote if it need not wait for the disk. Returns whether that is so.
    pub fn note_secured_vote(&mut self, vote: Vote) -> bool {
        let is_secured = self.is_secured(vote.leader_id.term);
        if is_secured {
            self.note_vote(vote);
        }
        is_secured
    }

    /// Notes the vote that openraft saves.
    pub fn note_vote(&mut self, vote: Vote) {
        self.vote = Some(vote);
        self.expected_term = self
            .expected_term
            .filter(|term| *term > vote.leader_id.term);
    }

    /// Expects no election any more if this node has heard of none for long, and still follows this
    /// leader. Returns whether it did expect one.
    fn cancel_overdue_term(&mut self, leader: &Vote) -> bool {
        let is_overdue = self
            .expected_at
            .is_some_and(|at| at.elapsed() >= ELECTION_TIME_MAX);
        self.vote == Some(*leader) && is_overdue && self.expected_term.take().is_some()
    }

    /// Expects no election any more if the last entry is from an earlier term.
    pub fn cancel_expected_term(&mut self, last: Option<LogId>) {
        self.expected_term = self
            .expected_term
            .filter(|term| last.is_some_and(|last| *last.leader_id >= *term));
    }
}

impl SharedLogState {
    /// The vote to write instead of `written`, the one on disk. `None` if that is right, or secures
    /// an expected term.
    ///
    /// From then on, no vote relies on a higher term than that of the returned one.
    pub fn unwritten_vote(&self, written: Option<Vote>) -> Option<Vote> {
        let mut recent = self.recent.lock();
        let vote = recent
            .vote
            .filter(|vote| recent.expected_term.is_none() && Some(*vote) != written)?;
        recent.secured_term = recent.secured_term.min(vote.leader_id.term);
        Some(vote)
    }
}
