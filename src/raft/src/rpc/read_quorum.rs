//! Read quorum: counts the follower that asks for a read index as the leader's confirmation.
//!
//! Before it answers, a leader must know that nobody had replaced it when the read began. It usually
//! asks a quorum by heartbeats. But with two or three voters, the leader and the follower that asks
//! are a quorum, so the follower sends its term, and the read takes one round trip instead of two.
//!
//! This needs no clock. The leader answers only if the last change of the membership is committed,
//! and so is an entry of its own term. Its first successor therefore has the same voters, and needs the
//! vote of one of the two. No node's term falls below a vote that it has given, and both still had the
//! leader's term after the read began. So there was no successor then, and the commit index covers every write.

use std::collections::BTreeSet;

use sojourn_base::fault_injection::{self, Fault};

use super::routes;
use crate::context::RaftContext;
use crate::types::{NodeId, Vote};

/// Older programs ignore the query, and send heartbeats.
const TERM_PARAMETER: &str = "term=";

/// The route by which this node asks for a read index. Call it after the read has begun.
pub fn route_with_term(context: &RaftContext) -> String {
    // the store has a vote before any candidate does; openraft's metrics may have it later
    let term = context.store.vote().map_or(0, |vote| vote.leader_id.term);
    format!("{}?{TERM_PARAMETER}{term}", routes::READ_INDEX)
}

/// The term in the query of [`route_with_term`].
pub fn parse_term(query: Option<&str>) -> Option<u64> {
    query?.strip_prefix(TERM_PARAMETER)?.parse().ok()
}

/// The read index, if a follower with this term is all the confirmation that this node needs.
pub async fn confirm_with(context: &RaftContext, follower: NodeId, term: u64) -> Option<u64> {
    let leader = context.id;
    let confirmed = context.read_raft_state(move |state| {
        let own_term = state.vote_ref().leader_id.term;
        let is_leader = *state.vote_ref() == Vote::new_committed(own_term, leader);
        let is_same_term = term == own_term || fault_injection::is_injected(Fault::SkipTerm);
        let committed = state
            .local_committed()
            .filter(|id| id.committed_leader_id().term == own_term)?;
        let membership = state.membership_state.effective();
        let is_settled = *membership.log_id() <= Some(*committed);
        let is_quorum = is_quorum(membership.get_joint_config(), leader, follower);
        (is_leader && is_same_term && is_settled && is_quorum).then_some(committed.index)
    });
    confirmed.await?
}

/// Whether two nodes are a majority of the voters. A joint membership has two sets, and never qualifies.
fn is_quorum(voter_sets: &[BTreeSet<NodeId>], leader: NodeId, follower: NodeId) -> bool {
    let [voters] = voter_sets else {
        return false;
    };
    let pair = BTreeSet::from([leader, follower]);
    pair.is_subset(voters) && 2 * pair.len() > voters.len()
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
        assert!(!is_quorum(&[voters(3)], 1, 4), "a learner has no vote");
        assert!(!is_quorum(&[voters(3)], 4, 1), "nor has a removed leader");
        assert!(!is_quorum(&[voters(3), voters(4)], 1, 2));
        assert!(!is_quorum(&[voters(3), voters(2)], 1, 2));
    }
}
