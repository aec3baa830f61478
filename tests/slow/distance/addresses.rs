//! Addresses: nodes restart at other cluster addresses, and find each other again.

use super::cluster::{change_leader, transfer_to};
use super::user::CountingUser;
use crate::fixtures::processes::{free_address, place, three};
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::{join_token, nodes, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

const LISTEN: &str = "SOJOURN_CLUSTER_LISTEN";
const ADVERTISE: &str = "SOJOURN_CLUSTER_ADVERTISE";
const PEERS: &str = "SOJOURN_CLUSTER_PEERS";

fn move_all<const N: usize>(setups: [NodeSetup; N], addresses: &[String; N]) -> [NodeSetup; N] {
    let mut addresses = addresses.iter();
    setups.map(|setup| setup.with(LISTEN, addresses.next().expect("take an address")))
}

/// Starts all nodes before it waits for one, because none gets ready without a quorum.
fn start_all<const N: usize>(setups: &[NodeSetup; N]) -> [NodeProcess; N] {
    setups.each_ref().map(NodeSetup::spawn).map(ready)
}

fn wait_until_listed(setup: &NodeSetup, address: &str) {
    until("the address is in the membership", || {
        nodes(setup).iter().any(|node| node["address"] == address)
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn moved_learner_finds_new_leader() {
    let (voters, running) = three();
    let mut user = CountingUser::sign_up(&running[0]).await;
    let learner = place();
    let token = join_token(&voters[0]);
    let node = ready(learner.spawn_with(&["serve", "--join", &token, "--learner"]));
    assert_eq!(node.stop(), Some(0));
    change_leader(&voters);
    user.write(&running[0]).await;

    let address = free_address();
    let learner = learner.with(LISTEN, &address);
    user.visit(&[learner.start()]).await;
    wait_until_listed(&voters[0], &address);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn learner_with_open_port_follows_moved_voter() {
    let voter = place();
    let before = voter.start();
    let mut user = CountingUser::sign_up(&before).await;
    let learner = place();
    let token = join_token(&voter);
    let node = ready(learner.spawn_with(&["serve", "--join", &token, "--learner"]));
    assert_eq!(before.stop(), Some(0));

    let address = free_address();
    let voter = voter.with(LISTEN, &address);
    let moved = voter.start();
    user.write(&moved).await;
    wait_until_listed(&learner, &address);
    until("the learner has no problem", || {
        learner.run(&["status"]).status == 0
    });
    user.visit(&[node]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn two_of_three_voters_move_at_once() {
    let ([first, second, staying], mut running) = three();
    let mut user = CountingUser::sign_up(&running[0]).await;
    let mut moving = [first, second];
    for does_leader_move in [true, false] {
        transfer_to(if does_leader_move {
            &moving[0]
        } else {
            &staying
        });
        running.drain(..2).for_each(NodeProcess::kill);
        let addresses = [free_address(), free_address()];
        moving = move_all(moving, &addresses);
        running = start_all(&moving).into_iter().chain(running).collect();
        for address in &addresses {
            wait_until_listed(&staying, address);
        }
        user.visit(&running).await;
        until("all nodes vote", || votes(&staying, 3));
    }
}

/// The node never receives the entry with the wrong address, so its own copy of the membership
/// looks right after the operator's correction.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn node_returns_when_wrong_advertise_is_reverted() {
    let ([first, _second, third], mut running) = three();
    let mut user = CountingUser::sign_up(&running[0]).await;
    assert_eq!(running.remove(2).stop(), Some(0));
    let wrong = free_address();
    let third = third.with(ADVERTISE, &wrong);
    let unreachable = third.spawn();
    wait_until_listed(&first, &wrong);
    unreachable.kill();
    user.write(&running[0]).await;

    let third = third.with(ADVERTISE, "");
    running.push(third.start());
    user.visit(&running).await;
    until("all nodes vote", || votes(&first, 3));
}

/// As after the replacement of a pod, while DNS still has its old address.
#[test]
#[ignore = "is slow (.ci/run)"]
fn restarted_voter_is_ready_only_once_the_leader_reaches_it() {
    let ([first, _second, third], mut running) = three();
    transfer_to(&first);
    assert_eq!(running.remove(2).stop(), Some(0));
    let known = third.setting(LISTEN).to_owned();
    let third = third.with(ADVERTISE, &known).with(LISTEN, &free_address());
    let unreachable = third.spawn();
    until("the node says why it is not ready", || {
        let health = third.run(&["healthcheck"]);
        assert_ne!(health.status, 0, "the node is ready");
        health.err.contains("have not reached this node")
    });
    unreachable.kill();

    let third = third.with(LISTEN, &known);
    running.push(third.start());
    until("the node is ready", || {
        third.run(&["healthcheck"]).status == 0
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn peers_setting_repairs_change_of_all_addresses() {
    let (setups, running) = three();
    let mut user = CountingUser::sign_up(&running[0]).await;
    running.into_iter().for_each(NodeProcess::kill);

    let addresses = [free_address(), free_address(), free_address()];
    let setups = move_all(setups, &addresses).map(|setup| setup.with(PEERS, &addresses.join(",")));
    let running = start_all(&setups);
    for address in &addresses {
        wait_until_listed(&setups[0], address);
    }
    user.visit(&running).await;
    running.into_iter().for_each(NodeProcess::kill);

    // the repair lasts without the setting
    let setups = setups.map(|setup| setup.with(PEERS, ""));
    user.visit(&start_all(&setups)).await;
}
