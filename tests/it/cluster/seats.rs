//! Seats: successors replace silent members, `cluster.remove_after` removes others, and tokens outlive nodes.

use std::time::Duration;

use serde_json::Value;
use sojourn_control::protocol::Role;
use sojourn_control::{ClusterRequest, ControlResponse};
use sojourn_store::jobs::Job;

use crate::harness::{TestCluster, TestNode, eventually, free_address, tuning};

/// A cluster whose leader removes a member at the second check that finds it silent.
async fn impatient_cluster(size: usize) -> TestCluster {
    let mut tuning = tuning::usual();
    tuning.log.silence_min = Duration::from_nanos(1);
    TestCluster::tuned(size, tuning, &[]).await
}

/// A machine with an empty disk, not started yet.
async fn new_machine(inviter: &TestNode, name: &str) -> TestNode {
    let mut node = TestNode::unopened(&inviter.token().await);
    node.clock = inviter.clock.clone();
    node.tuning = inviter.tuning.clone();
    node.set("cluster.listen", &free_address().to_string());
    node.set("cluster.name", name);
    node
}

async fn join_learner(inviter: &TestNode, name: &str, address: &str) -> TestNode {
    let mut node = new_machine(inviter, name).await;
    node.is_learner = true;
    node.set("cluster.listen", address);
    node.open().await;
    node
}

async fn address_of(node: &TestNode) -> String {
    let own = node.peers().await.into_iter().find(|peer| peer.is_this);
    own.expect("find this node").address
}

async fn count_voters(node: &TestNode) -> usize {
    let peers = node.peers().await.into_iter();
    peers.filter(|peer| peer.role != Role::Learner).count()
}

fn is_member(leader: &TestNode, id: u64) -> bool {
    leader.running().log().has_member(id)
}

/// Enough checks to remove one member, if any is due.
async fn check_silence(leader: &TestNode) {
    for _ in 0..3 {
        leader.run_job(Job::SilentNodes).await;
    }
}

async fn wait_for_removal(leader: &TestNode, id: u64) {
    eventually("the silent node is removed", async || {
        leader.run_job(Job::SilentNodes).await;
        !is_member(leader, id)
    })
    .await;
}

async fn run(node: &TestNode, command: &str) -> String {
    node.done(&Vec::from_iter(command.split(' '))).await
}

/// The events of automatic removals, as text.
async fn list_removals(node: &TestNode) -> Vec<String> {
    let text = run(node, "activity --action node.removed --json").await;
    let events: Vec<Value> = serde_json::from_str(&text).expect("parse the events");
    events.iter().map(Value::to_string).collect()
}

/// The `problems` or the `notes` of `status`, as text.
async fn list_findings(node: &TestNode, member: &str) -> String {
    let Ok(ControlResponse::ClusterReport(report)) = node.ask(ClusterRequest::Report).await else {
        panic!("the node did not send its report");
    };
    serde_json::to_value(report).expect("encode the report")[member].to_string()
}

#[tokio::test(flavor = "multi_thread")]
async fn rebuilt_voter_is_ready_with_its_seat() {
    let mut cluster = impatient_cluster(3).await;
    let mut old = cluster.nodes.remove(2);
    let leader = &cluster.nodes[0];
    let (old_id, address) = (old.id().await, address_of(&old).await);
    old.stop().await;

    let mut new = new_machine(leader, "").await;
    new.set("cluster.listen", &address);
    new.open().await;
    assert!(!is_member(&new, old_id) && new.running().log().is_voter());
    assert_eq!(count_voters(&new).await, 3);

    check_silence(leader).await;
    let removals = list_removals(leader).await;
    let reason = format!("replaced by node {}", new.id().await);
    assert_eq!(removals.len(), 1);
    assert!(removals[0].contains(&old_id.to_string()) && removals[0].contains(&reason));

    leader.pass(6 * 86_400);
    let notes = list_findings(leader, "notes").await;
    assert!(
        notes.contains(&old_id.to_string()) && notes.contains(&reason),
        "{notes}"
    );
    leader.pass(86_400);
    assert!(
        !list_findings(leader, "notes")
            .await
            .contains("node_removed")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn waiting_successor_is_no_fourth_voter() {
    let mut tuning = tuning::usual();
    tuning.log.silence_min = Duration::MAX;
    let mut cluster = TestCluster::tuned(2, tuning, &[]).await;
    let mut old = new_machine(&cluster.nodes[0], "n3").await;
    old.open().await;
    eventually("it votes", async || count_voters(&old).await == 3).await;
    old.stop().await;
    let leader = cluster.nodes.remove(0);

    let mut new = new_machine(&leader, "n3").await;
    let old_one_returns = async {
        eventually("the successor has caught up", async || {
            let peers = leader.peers().await;
            let named = peers.iter().filter(|peer| peer.name == "n3");
            named.count() == 2 && leader.running().log().node_names().len() >= 3
        })
        .await;
        for _ in 0..3 {
            leader.run_job(Job::LogMaintenance).await;
        }
        assert_eq!(count_voters(&leader).await, 3);
        old.open().await;
    };
    tokio::join!(new.open(), old_one_returns);
    eventually("both vote", async || count_voters(&leader).await == 4).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn only_older_and_silent_voter_loses_seat() {
    let cluster = impatient_cluster(2).await;
    let leader = &cluster.nodes[0];
    let mut old = new_machine(leader, "n3").await;
    let mut new = new_machine(leader, "n3").await;
    old.open().await;
    // a node without a predecessor is ready before it votes
    eventually("the old node votes", async || {
        old.running().log().is_voter()
    })
    .await;
    new.open().await;
    assert!(
        new.running().log().is_voter(),
        "it is ready only with a vote"
    );
    let old_id = old.id().await;
    check_silence(leader).await;
    new.stop().await;
    check_silence(leader).await;
    assert_eq!(count_voters(leader).await, 4);

    new.open().await;
    old.stop().await;
    wait_for_removal(leader, old_id).await;
    assert_eq!(count_voters(leader).await, 3);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn next_successor_waits_for_the_earlier_replacement() {
    let mut cluster = impatient_cluster(1).await;
    cluster.nodes[0].unschedule_job(Job::SilentNodes);
    cluster.nodes[0].restart().await;
    let leader = &cluster.nodes[0];
    let mut nodes = Vec::new();
    for name in ["n2", "n3", "n3"] {
        let mut node = new_machine(leader, name).await;
        node.open().await;
        nodes.push(node);
    }
    eventually("all vote", async || count_voters(leader).await == 4).await;
    let replaced = nodes[1].id().await;
    nodes[1].stop().await;

    let mut next = new_machine(leader, "n2").await;
    let becomes_ready = async {
        next.open().await;
        assert!(!is_member(&next, replaced));
    };
    tokio::join!(becomes_ready, async {
        let log = leader.running().log();
        eventually("it joins", async || log.member_count() == 5).await;
        eventually("it has caught up", async || log.node_names().len() == 5).await;
        eventually("it votes", async || {
            log.links().voter_addresses().len() == 5
        })
        .await;
        wait_for_removal(leader, replaced).await;
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn renamed_successor_gives_up_its_claim() {
    let cluster = impatient_cluster(1).await;
    let leader = &cluster.nodes[0];
    let mut site = join_learner(leader, "shop", "").await;
    let mut copy = join_learner(leader, "shop", "").await;
    copy.set("cluster.name", "depot");
    copy.restart().await;
    eventually("the cluster knows the new name", async || {
        copy.run_job(Job::Status).await;
        let names = leader.running().log().node_names();
        names.values().any(|name| name == "depot")
    })
    .await;
    let id = site.id().await;
    site.stop().await;
    check_silence(leader).await;
    assert!(is_member(leader, id));
}

#[tokio::test(flavor = "multi_thread")]
async fn claim_fails_status_and_lapses_after_hour() {
    let cluster = impatient_cluster(1).await;
    let leader = &cluster.nodes[0];
    let mut site = join_learner(leader, "shop", "").await;
    let copy = join_learner(leader, "shop", "").await;
    let id = site.id().await;
    check_silence(leader).await;
    leader.pass(3_590);
    check_silence(leader).await;
    let problems = list_findings(leader, "problems").await;
    assert!(
        problems.contains(&format!("the older one, {id}")),
        "{problems}"
    );
    assert!(problems.contains(&format!("replaced by {}", copy.id().await)));

    leader.pass(10);
    check_silence(leader).await;
    assert!(
        !list_findings(leader, "problems")
            .await
            .contains("seat_claimed")
    );
    site.stop().await;
    check_silence(leader).await;
    assert!(is_member(leader, id));
}

#[tokio::test(flavor = "multi_thread")]
async fn claim_on_silent_node_outlasts_the_hour() {
    let mut cluster = impatient_cluster(1).await;
    cluster.nodes[0].unschedule_job(Job::SilentNodes);
    cluster.nodes[0].restart().await;
    let leader = &cluster.nodes[0];
    let mut site = join_learner(leader, "shop", "").await;
    let _successor = join_learner(leader, "shop", "").await;
    let id = site.id().await;
    check_silence(leader).await;
    site.stop().await;
    leader.pass(7_200);
    wait_for_removal(leader, id).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn node_that_never_caught_up_is_removed() {
    let mut tuning = tuning::usual();
    tuning.log.silence_min = Duration::from_nanos(1);
    tuning.log.join_silence_max = Duration::from_nanos(1);
    let mut cluster = TestCluster::tuned(1, tuning, &[]).await;
    cluster.nodes[0].unschedule_job(Job::SilentNodes);
    cluster.nodes[0].restart().await;
    let leader = &cluster.nodes[0];
    let mut unreachable = new_machine(leader, "n2").await;
    unreachable.set("cluster.advertise", &free_address().to_string());
    let log = leader.running().log();
    tokio::select! {
        () = unreachable.open() => panic!("the leader has reached it"),
        () = eventually("it is a member", async || log.member_count() == 2) => {}
    }
    eventually("it is removed", async || {
        leader.run_job(Job::SilentNodes).await;
        log.member_count() == 1
    })
    .await;
    assert!(list_removals(leader).await[0].contains("since it began to join"));
}

#[tokio::test(flavor = "multi_thread")]
async fn backup_of_removed_node_is_made_again() {
    let cluster = TestCluster::start(1).await;
    let leader = &cluster.nodes[0];
    let folder = tempfile::tempdir().expect("create a directory");
    let start = async |name| {
        let mut node = new_machine(leader, name).await;
        node.is_learner = true;
        node.set(
            "backup.folder",
            &folder.path().join(name).display().to_string(),
        );
        node.open().await;
        node
    };
    let old = start("old").await;
    run(&old, "backup --now").await;
    assert!(list_findings(leader, "backup").await.contains("/old/"));
    run(leader, "cluster remove old").await;
    assert!(!list_findings(leader, "backup").await.contains("/old/"));

    let new = start("new").await;
    eventually("there is a new backup", async || {
        leader.run_job(Job::Status).await;
        new.run_job(Job::Backups).await;
        list_findings(leader, "backup").await.contains("/new/")
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn learner_is_replaced_only_by_explicit_name() {
    let cluster = impatient_cluster(1).await;
    let leader = &cluster.nodes[0];
    let address = free_address().to_string();
    let mut ids = Vec::new();
    // the first two share the address and the name of this machine
    for (name, address) in [("", address.as_str()), ("web", "")] {
        let mut old = join_learner(leader, name, address).await;
        ids.push(old.id().await);
        old.stop().await;
    }
    let _unnamed = join_learner(leader, "", &address).await;
    let _named = join_learner(leader, "web", "").await;
    wait_for_removal(leader, ids[1]).await;
    check_silence(leader).await;
    assert!(is_member(leader, ids[0]));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn remove_after_leaves_three_voters() {
    let mut cluster = impatient_cluster(4).await;
    let ids = [cluster.nodes[3].id().await, cluster.nodes[2].id().await];
    cluster.nodes[3].stop().await;
    check_silence(&cluster.nodes[0]).await;
    assert!(is_member(&cluster.nodes[0], ids[0]), "it is off by default");

    run(&cluster.nodes[0], "settings set cluster.remove_after=1ms").await;
    wait_for_removal(&cluster.nodes[0], ids[0]).await;
    cluster.nodes[2].stop().await;
    let leader = &cluster.nodes[0];
    check_silence(leader).await;
    assert_eq!(count_voters(leader).await, 3);
    let removals = list_removals(leader).await;
    assert!(removals.len() == 1 && removals[0].contains("cluster.remove_after"));
}

#[tokio::test(flavor = "multi_thread")]
async fn remove_after_spares_sites_and_serving_learners() {
    let cluster = impatient_cluster(1).await;
    let leader = &cluster.nodes[0];
    let mut site = join_learner(leader, "shop", "").await;
    let mut other = join_learner(leader, "web", "").await;
    let ids = [site.id().await, other.id().await];
    let app =
        "app add till --url https://till.example.com --upstream http://127.0.0.1:9 --via shop";
    run(leader, app).await;
    run(
        leader,
        "settings set cluster.remove_after=1ms cluster.edge_stale_reads=1h",
    )
    .await;
    site.stop().await;
    other.stop().await;
    check_silence(leader).await;
    assert!(is_member(leader, ids[1]));

    run(leader, "settings set cluster.edge_stale_reads=0s").await;
    wait_for_removal(leader, ids[1]).await;
    check_silence(leader).await;
    assert!(is_member(leader, ids[0]));
}

#[tokio::test(flavor = "multi_thread")]
async fn token_works_through_other_voters_and_peers() {
    let mut cluster = TestCluster::start(1).await;
    let mut by_peers = new_machine(&cluster.nodes[0], "by-peers").await;
    cluster.grow().await;
    let mut by_voter = new_machine(&cluster.nodes[0], "by-voter").await;
    run(&cluster.nodes[0], "cluster leave").await;
    cluster.nodes[0].ended().await.expect("leave the cluster");

    by_voter.open().await;
    let error = by_peers.try_open().await.expect_err("reach the old node");
    assert!(error.to_string().contains("cluster.peers"), "{error}");
    by_peers.set("cluster.peers", &address_of(&cluster.nodes[1]).await);
    by_peers.open().await;
    assert_eq!(by_peers.peers().await.len(), 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_nodes_return_only_with_newer_token() {
    let cluster = TestCluster::start(1).await;
    let leader = &cluster.nodes[0];
    let mut notified = join_learner(leader, "notified", "").await;
    let mut absent = join_learner(leader, "absent", "").await;
    let ids = [notified.id().await, absent.id().await];
    let earlier_token = leader.token().await;
    absent.stop().await;
    let refusal = leader.refused(&["cluster", "remove", "absent", "7"]).await;
    assert!(refusal.contains("no node is called 7"), "{refusal}");
    let removed = run(leader, "cluster remove notified absent").await;
    assert_eq!(removed.matches("was removed").count(), 2, "{removed}");
    notified.ended().await.expect_err("run after the removal");

    notified.token = Some(earlier_token);
    let error = notified.try_open().await.expect_err("undo the removal");
    assert!(error.to_string().contains("a new join token"), "{error}");

    notified.token = Some(leader.token().await);
    leader.pass(61);
    notified
        .try_open()
        .await
        .expect_err("join with an expired token");
    assert!(notified.data().join("no-member").exists());

    for (node, old_id) in [&mut notified, &mut absent].into_iter().zip(ids) {
        node.token = Some(leader.token().await);
        node.open().await;
        let id = node.id().await;
        assert!(id != old_id && is_member(leader, id));
        assert!(
            node.data()
                .join(format!("removed-{old_id}/log.redb"))
                .exists()
        );
        node.restart().await;
        assert_eq!(node.id().await, id, "a member ignores the token");
    }
}
