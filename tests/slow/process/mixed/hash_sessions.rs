//! Hash sessions: beside the last release, a revocation that would miss them fails. After the upgrade it succeeds.

use super::{MixedCluster, binaries};
use crate::fixtures::processes::{free_address, make_leader};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::eventually;
use crate::kit::wait::until;
use crate::process::old_data::complete_upgrade;

/// The node that is upgraded first.
const NEW_NODE: usize = 1;
const REVOKE_ALL: [&str; 5] = ["session", "revoke", "--app", "shop", "--all"];

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn revocation_of_hashes_waits_for_the_upgrade() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    let password = cluster.setups[0].done(&["app", "add", "shop", "--prefix", "shop:"]);
    cluster.restart(NEW_NODE, &new);
    let address = redis[NEW_NODE].parse().expect("parse the address");
    let mut client = RespClient::connect(address).await;
    let is_known = async || client.run(&["AUTH", "shop", password.trim()]).await == "+OK";
    eventually("the node knows the app", is_known).await;
    for leader in [0, NEW_NODE] {
        make_leader(&cluster.setups[leader]);
        let save = format!("HMSET shop:{leader} creationTime 1 maxInactiveInterval 1800");
        assert_eq!(client.run_line(&save).await, "+OK");
        let refused = cluster.setups[NEW_NODE].run(&REVOKE_ALL);
        assert!(refused.err.contains("cluster upgrade"), "{}", refused.err);
    }

    cluster.restart(2, &new);
    cluster.restart(0, &new);
    complete_upgrade(&cluster.setups[NEW_NODE]);
    until("the revocation succeeds", || {
        cluster.setups[NEW_NODE].run(&REVOKE_ALL).status == 0
    });
    assert_eq!(client.run_line("EXISTS shop:0 shop:1").await, ":0");
}
