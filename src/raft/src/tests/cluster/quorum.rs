//! Tests of commands that would take the quorum from a cluster.

use super::*;

async fn leader_and_followers() -> [RaftTestNode; 3] {
    let nodes = three_nodes_leader_first().await.try_into();
    nodes.unwrap_or_else(|_| panic!("start three nodes"))
}

/// Asserts that a request is refused because of `silent`, and that nothing has changed.
async fn assert_refused(node: &RaftTestNode, request: MembershipRequest, silent: u64) {
    let members = node.log.context.members.all();
    let leader = node.log.current_leader();
    let result = node.log.change_membership(request).await;
    let Err(Error::Conflict(reason)) = result else {
        panic!("the request was not refused: {result:?}");
    };
    let reason = reason.to_string();
    assert!(
        reason.contains(&format!("node {silent} does not answer")),
        "{reason}"
    );
    assert_eq!(node.log.context.members.all(), members);
    assert_eq!(node.log.current_leader(), leader);
    let written = node
        .log
        .submit(begin(&random::token::<9>(), "ada", 0))
        .await;
    written.expect("write after the refusal");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn only_the_dead_one_of_three_voters_can_be_removed() {
    let [leader, follower, dead] = leader_and_followers().await;
    let id = dead.log.node_id();
    dead.log.shutdown().await;
    for healthy in [&leader, &follower] {
        let request = MembershipRequest::Remove {
            id: healthy.log.node_id(),
        };
        assert_refused(&follower, request, id).await;
    }
    assert_refused(&leader, MembershipRequest::TransferLeadership { id }, id).await;
    assert!(matches!(
        follower.log.check_leave().await,
        Err(Error::Conflict(_))
    ));

    let removed = leader
        .log
        .change_membership(MembershipRequest::Remove { id });
    removed.await.expect("remove the dead voter");
    follower.log.leave().await.expect("leave afterwards");
}

#[tokio::test(flavor = "multi_thread")]
async fn dead_learner_is_not_promoted() {
    let leader = RaftTestNode::found_cluster().await;
    let learner = leader
        .add_learner_reading(sojourn_store::state::format::NEWEST)
        .await;
    let id = learner.log.node_id();
    learner.log.shutdown().await;
    assert_refused(&leader, MembershipRequest::Promote { id }, id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn stopping_voter_does_not_count_for_the_quorum() {
    let [leader, follower, stopping] = leader_and_followers().await;
    stopping.log.set_draining(true);
    let id = follower.log.node_id();
    let removed = leader
        .log
        .change_membership(MembershipRequest::Remove { id });
    let error = removed.await.expect_err("remove the other follower");
    assert!(error.to_string().contains("is stopping"), "{error}");
}

/// Each of the two removals alone leaves two of three voters alive.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn simultaneous_removals_keep_the_quorum() {
    let [leader, second, third] = leader_and_followers().await;
    let dead = leader.join().await;
    leader
        .wait_until("the fourth node votes", RaftTestNode::is_settled)
        .await;
    dead.log.shutdown().await;
    let [one, other] = [&second, &third].map(|node| {
        let id = node.log.node_id();
        leader
            .log
            .change_membership(MembershipRequest::Remove { id })
    });
    let results = tokio::join!(one, other);
    assert!(
        matches!(
            results,
            (Ok(()), Err(Error::Conflict(_))) | (Err(Error::Conflict(_)), Ok(()))
        ),
        "{results:?}"
    );
    let written = leader.log.submit(begin("after", "ada", 0)).await;
    written.expect("write after the removals");
}
