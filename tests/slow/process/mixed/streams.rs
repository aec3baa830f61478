//! Streams: the last release cannot read one, so no node creates one until the upgrade is complete.

use sojourn_store::state::format::NEWEST;

use super::{MixedCluster, binaries};
use crate::fixtures::processes::{free_address, make_leader};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::eventually;
use crate::kit::wait::until;
use crate::process::old_data::complete_upgrade;

/// The node that is upgraded first.
const NEW_NODE: usize = 1;
const ADD: &str = "XADD shop:events 1-* job 1";
const ADD_IN_SCRIPT: &str = "EVAL return(redis.call('XADD',KEYS[1],'1-*','job','1')) 1 shop:events";

async fn connect(address: &str, password: &str) -> RespClient {
    let mut client = RespClient::connect(address.parse().expect("parse the address")).await;
    let is_known = async || client.run(&["AUTH", "shop", password]).await == "+OK";
    eventually("the node knows the app", is_known).await;
    client
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn streams_wait_for_the_upgrade() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    let password = cluster.setups[0].done(&["app", "add", "shop", "--prefix", "shop:"]);
    let password = password.trim();
    cluster.restart(NEW_NODE, &new);
    for leader in [0, NEW_NODE] {
        make_leader(&cluster.setups[leader]);
        let refusal = connect(&redis[NEW_NODE], password)
            .await
            .run_line(ADD)
            .await;
        let is_explained = refusal.starts_with('-') && refusal.contains("upgrade");
        assert!(is_explained, "node {leader} leads: {refusal}");
        for address in &redis {
            let mut client = connect(address, password).await;
            // an old node passes a script to the leader, whatever commands it calls
            let refusal = client.run_line(ADD_IN_SCRIPT).await;
            assert!(refusal.starts_with('-'), "{address}: {refusal}");
            client.pipeline(&["MULTI", ADD, "EXEC"]).await;
            let replies = client
                .pipeline(&["SET shop:alive 1", "EXISTS shop:events"])
                .await;
            assert_eq!(replies, ["+OK", ":0"], "{address}");
        }
    }

    cluster.restart(2, &new);
    cluster.restart(0, &new);
    complete_upgrade(&cluster.setups[NEW_NODE]);
    until("all nodes write the new format", || {
        (0..3).all(|at| cluster.format(at) == u64::from(NEWEST))
    });
    for (at, address) in redis.iter().enumerate() {
        let mut client = connect(address, password).await;
        let replies = client
            .pipeline(&[ADD, ADD_IN_SCRIPT, "XLEN shop:events"])
            .await;
        let earlier = 2 * at;
        let expected = [
            format!("$1-{earlier}"),
            format!("$1-{}", earlier + 1),
            format!(":{}", earlier + 2),
        ];
        assert_eq!(replies, expected, "{address}");
    }
}
