//! Tests of reads at the leader: when a follower's term confirms it, and when it must not.

use super::distance::{Stall, join_distant};
use super::*;
use crate::RaftTimers;
use crate::membership::removal::Removal;
use crate::read_index::ReadIndexClient;

fn client_of(leader: &RaftTestNode) -> ReadIndexClient {
    let leading_term = leader.log.op_queues.leading_term.clone();
    ReadIndexClient::new(leader.log.context.clone(), leading_term)
}

fn term_of(node: &RaftTestNode) -> u64 {
    let vote = node.log.store.vote().expect("find the vote");
    vote.leader_id.term
}

/// Waits until the first node has committed the membership, and all others have acknowledged it.
async fn settle(nodes: &[RaftTestNode]) {
    let leader = &nodes[0];
    leader
        .wait_until("no change is in progress", RaftTestNode::is_settled)
        .await;
    for follower in &nodes[1..] {
        let id = follower.log.node_id();
        let has_acknowledged = |leader: &RaftTestNode| {
            let context = &leader.log.context;
            context
                .acknowledged_connection(id, term_of(leader))
                .is_some()
        };
        leader
            .wait_until("the follower has acknowledged", has_acknowledged)
            .await;
    }
}

/// All nodes but the first accept no more heartbeats. They still tell their terms.
async fn stop_heartbeats(nodes: &[RaftTestNode]) {
    settle(nodes).await;
    for follower in &nodes[1..] {
        let stopped = follower.log.context.raft.shutdown().await;
        stopped.expect("stop the follower's log");
    }
}

async fn confirms(leader: &RaftTestNode) -> bool {
    client_of(leader).confirm_as_leader(None).await.is_some()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn follower_confirms_leader_until_it_votes_in_a_later_term() {
    let nodes = three_nodes_leader_first().await;
    stop_heartbeats(&nodes).await;
    assert!(confirms(&nodes[0]).await, "reads need no heartbeat");

    let vote = Vote::new(term_of(&nodes[0]) + 1, nodes[2].log.node_id());
    for follower in &nodes[1..] {
        let mut store = follower.log.store.clone();
        store.save_vote(&vote).await.expect("save the vote");
    }
    assert!(!confirms(&nodes[0]).await);
    assert!(nodes[0].log.op_queues.may_propose(), "it still thinks so");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn other_follower_is_asked_after_one_has_refused() {
    let nodes = three_nodes_leader_first().await;
    stop_heartbeats(&nodes).await;
    let nearest = &nodes[1].log;
    let round_trips = &nodes[0].log.context.round_trips;
    round_trips.record(nearest.node_id(), Duration::ZERO);
    let removal_notice = &nearest.membership.removal_notice;
    removal_notice.record_as(Removal::Outdated).await;

    let client = client_of(&nodes[0]);
    assert!(client.confirm_as_leader(None).await.is_none());
    assert!(client.confirm_as_leader(None).await.is_some());
}

/// The disk behind a new connection may have been put back.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn term_on_a_new_connection_confirms_nothing() {
    let nodes = three_nodes_leader_first().await;
    stop_heartbeats(&nodes).await;
    let leader = &nodes[0].log.context;
    leader.connections.retain_members(|_| false);
    for follower in &nodes[1..] {
        let term = leader.ask(follower.log.node_id(), routes::TERM, &()).await;
        assert_eq!(term, Some(term_of(&nodes[0])));
    }
    assert!(!confirms(&nodes[0]).await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_of_four_voters_needs_heartbeats() {
    let mut nodes = three_nodes_leader_first().await;
    nodes.push(nodes[0].join().await);
    assert!(confirms(&nodes[0]).await);
    stop_heartbeats(&nodes).await;
    assert!(!confirms(&nodes[0]).await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_needs_heartbeats_during_a_membership_change() {
    let nodes = three_nodes_leader_first().await;
    stop_heartbeats(&nodes).await;
    let raft = nodes[0].log.context.raft.clone();
    let removal = ChangeMembers::RemoveVoters([nodes[2].log.node_id()].into());
    tokio::spawn(async move { raft.change_membership(removal, false).await });
    nodes[0]
        .wait_until("the change has begun", |node| !node.is_settled())
        .await;
    assert!(!confirms(&nodes[0]).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn read_does_not_wait_for_a_silent_follower() {
    // no request times out during the test
    let timers = RaftTimers {
        round_trip: Duration::from_secs(600),
        ..RaftTimers::SLOW
    };
    let tuning = LogTuning {
        timers,
        ..patient_writes()
    };
    let leader = RaftTestNode::open_tuned(directory(), SECRET, None, tuning).await;
    let stalls = [Stall::default(), Stall::default()];
    let first = join_distant(&leader, stalls[0].clone()).await;
    let second = join_distant(&leader, stalls[1].clone()).await;
    let nodes = [leader, first, second];
    settle(&nodes).await;

    let client = client_of(&nodes[0]);
    // after the first turn, the leader asks the follower that falls silent next
    for stall in &stalls {
        stall.send_replace(true);
        for _ in 0..3 {
            let read =
                tokio::time::timeout(Duration::from_secs(30), client.confirm_as_leader(None));
            assert!(read.await.expect("wait for the read").is_some());
        }
        stall.send_replace(false);
    }
}
