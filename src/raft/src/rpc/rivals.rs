//! Rivals: lets one of two distant candidates give way.
//!
//! Random timeouts separate candidates only if they differ by more than a message needs. Between
//! regions they often do not: the pre-votes cross, both are granted, and each node votes for itself.
//! So a node that has just asked for pre-votes refuses those of a lower-ranking rival. Refusing a
//! pre-vote is always safe.

use std::time::{Duration, Instant};

use openraft::raft::VoteRequest;
use parking_lot::Mutex;

use crate::types::{LogId, NodeId, TypeConfig};

/// Orders candidates: by term, by log, and then by id.
type Rank = (u64, Option<LogId>, NodeId);

/// This node's last request for pre-votes.
#[derive(Default)]
pub struct OwnCandidacy(Mutex<Option<(Rank, Instant)>>);

impl OwnCandidacy {
    pub fn note(&self, request: &VoteRequest<TypeConfig>) {
        *self.0.lock() = Some((rank(request), Instant::now()));
    }

    /// Whether this node has asked within the last `round_trip`, and should win. That time must be
    /// shorter than an election timeout, so that a node that cannot win does not block its rival.
    pub fn outranks(&self, rival: &VoteRequest<TypeConfig>, round_trip: Duration) -> bool {
        let own = *self.0.lock();
        own.is_some_and(|(own, sent_at)| sent_at.elapsed() < round_trip && own > rank(rival))
    }
}

fn rank(request: &VoteRequest<TypeConfig>) -> Rank {
    let candidate = request.vote.leader_id;
    (candidate.term, request.last_log_id, candidate.voted_for)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::types::Vote;

    fn request(id: NodeId, index: u64) -> VoteRequest<TypeConfig> {
        VoteRequest::new(Vote::new(4, id), Some(LogId::new_term_index(3, index)))
    }

    #[test]
    fn only_a_recent_and_better_candidacy_wins() {
        let own = OwnCandidacy::default();
        assert!(!own.outranks(&request(1, 9), Duration::MAX));
        own.note(&request(2, 9));
        assert!(own.outranks(&request(1, 9), Duration::MAX));
        assert!(!own.outranks(&request(3, 9), Duration::MAX));
        assert!(!own.outranks(&request(1, 10), Duration::MAX));
        assert!(!own.outranks(&request(1, 9), Duration::ZERO));
    }
}
