//! Read quorum: counts the term of one follower as the leader's confirmation.
//!
//! Before a read, a leader must know that nobody had replaced it when the read began. It usually asks a
//! quorum by heartbeats. But with two or three voters, the leader and one follower are a quorum. So a follower
//! sends its term when it asks for a read index, and the leader asks a follower for its term when it reads itself
//! (`read_index::leader`). Either read takes one round trip.
//!
//! This needs no clock. The last change of the membership must be committed, and so must an entry of the
//! leader's own term. Its first successor has these entries, and only this leader could have appended a later
//! membership. So it has the same voters, and needs the vote of one of the two, also in a handover. No node's term
//! falls below a vote that it has given, and each of the two still had the leader's term at some moment after the
//! read began, in either order. So there was no successor when the read began, and the commit index covers every write.
//!
//! A term does fall if a disk is put back, and heartbeats cannot always notice that either. A follower counts only
//! after the checks that heartbeats pass, and must pass them again on each new connection. One that asks has its
//! `history` compared. One that is asked must have acknowledged this leader, which includes that comparison.

use std::collections::BTreeSet;

use openraft::raft::linearizable_read::Linearizer;
use sojourn_base::fault_injection::{self, Fault};

use super::routes;
use crate::context::RaftContext;
use crate::types::{LogPosition, NodeId, TypeConfig, Vote};

/// Two nodes are a majority of at most so many voters.
pub const VOTERS_MAX: usize = 3;
const TERM_PARAMETER: &str = "term=";

/// This node's term, as another node may count it. Call it after the read has begun.
pub fn own_term(context: &RaftContext) -> u64 {
    // the store has a vote before any candidate does; openraft's metrics may have it later
    context.store.vote().map_or(0, |vote| vote.leader_id.term)
}

/// The route by which this node asks for a read index. Call it after the read has begun.
pub fn route_with_term(context: &RaftContext) -> String {
    let term = own_term(context);
    format!("{}?{TERM_PARAMETER}{term}", routes::READ_INDEX)
}

/// The term in the query of [`route_with_term`].
pub fn parse_term(query: Option<&str>) -> Option<u64> {
    query?.strip_prefix(TERM_PARAMETER)?.parse().ok()
}

/// The read index, if a follower with this term is all the confirmation that this node needs.
pub async fn confirm_with(context: &RaftContext, follower: NodeId, term: u64) -> Option<u64> {
    let leader_state = LeaderState::read(context).await?;
    leader_state
        .is_confirmed_by(follower, term)
        .then_some(leader_state.index)
}

/// The read index that heartbeats have confirmed, with the term in which they did.
pub fn position_of(linearizer: &Linearizer<TypeConfig>) -> LogPosition {
    let read_id = linearizer.read_log_id();
    LogPosition {
        index: read_id.index(),
        term: read_id.committed_leader_id().term,
    }
}

/// The leader's state at one moment after a read began.
pub struct LeaderState {
    pub term: u64,
    /// The commit index.
    pub index: u64,
    /// The index of the last entry in its log.
    pub last_index: u64,
    /// The followers of which each is a quorum with the leader.
    pub quorum_partners: Vec<NodeId>,
}

impl LeaderState {
    /// `None` unless this node leads, and has committed an entry of its term and the last membership.
    pub async fn read(context: &RaftContext) -> Option<Self> {
        let leader = context.id;
        let store = context.store.clone();
        let leader_state = context.read_raft_state(move |state| {
            let term = state.vote_ref().leader_id.term;
            let is_leader = *state.vote_ref() == Vote::new_committed(term, leader);
            let committed = state
                .local_committed()
                .filter(|id| id.committed_leader_id().term == term)?;
            let membership = state.membership_state.effective();
            let is_settled = *membership.log_id() <= Some(*committed);
            let quorum_partners = membership
                .voter_ids()
                .filter(|id| is_quorum(membership.get_joint_config(), leader, *id));
            (is_leader && is_settled).then(|| Self {
                term,
                index: committed.index,
                last_index: store.purged_and_last().1.map_or(0, |id| id.index),
                quorum_partners: quorum_partners.collect(),
            })
        });
        leader_state.await?
    }

    /// Whether the leader is confirmed, given that a follower had this term after the read began.
    pub fn is_confirmed_by(&self, follower: NodeId, term: u64) -> bool {
        let is_same_term = term == self.term || fault_injection::is_injected(Fault::SkipTerm);
        is_same_term && self.quorum_partners.contains(&follower)
    }
}

/// Whether two nodes are a majority of the voters. A joint membership has two sets, and never qualifies.
fn is_quorum(voter_sets: &[BTreeSet<NodeId>], leader: NodeId, follower: NodeId) -> bool {
    let [voters] = voter_sets else {
        return false;
    };
    let are_two_voters =
        leader != follower && voters.contains(&leader) && voters.contains(&follower);
    are_two_voters && voters.len() <= VOTERS_MAX
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(count: NodeId) -> BTreeSet<NodeId> {
        (1..=count).collect()
    }

    #[test]
    fn two_voters_are_a_quorum_of_at_most_three() {
        assert!(is_quorum(&[voters(2)], 1, 2));
        assert!(is_quorum(&[voters(3)], 1, 2));
        assert!(!is_quorum(&[voters(4)], 1, 2));
        assert!(!is_quorum(&[voters(5)], 1, 2));
        assert!(!is_quorum(&[voters(3)], 1, 1), "the leader counts once");
        assert!(!is_quorum(&[voters(1)], 1, 1), "it has nobody to ask");
        assert!(!is_quorum(&[voters(3)], 1, 4), "a learner has no vote");
        assert!(!is_quorum(&[voters(3)], 4, 1), "nor has a removed leader");
        assert!(!is_quorum(&[voters(3), voters(4)], 1, 2));
        assert!(!is_quorum(&[voters(3), voters(2)], 1, 2));
    }
}
