//! Bulk: beside the last release, a request is refused if a node could not take it. After the upgrade it succeeds.

use sojourn_store::state::format::NEWEST;

use super::{MixedCluster, binaries};
use crate::fixtures::processes::{free_address, make_leader};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{assert_repeats, transact};
use crate::harness::eventually;
use crate::kit::wait::until;
use crate::process::old_data::complete_upgrade;

/// The node that is upgraded first.
const NEW_NODE: usize = 1;

async fn connect(address: &str, password: &str) -> RespClient {
    let mut client = RespClient::connect(address.parse().expect("parse the address")).await;
    let is_known = async || client.run(&["AUTH", "bulk", password]).await == "+OK";
    eventually("the node knows the app", is_known).await;
    client
}

/// The replies to transactions that have many bytes of values, of scripts' texts, and of writes.
async fn send_large_transactions(client: &mut RespClient) -> [String; 3] {
    let value = "x".repeat(6_000_000);
    assert_eq!(client.run(&["SET", "bulk:large", &value]).await, "+OK");
    let script = format!("return 1 --{}", "x".repeat(60_000));
    let sha = client.run(&["SCRIPT", "LOAD", &script]).await;
    let sets = (0..3).map(|n| format!("SET bulk:{n} {value}"));
    let calls = (0..400).map(|_| format!("EVALSHA {} 1 bulk:0", &sha[1..]));
    let copies = (0..12).map(|n| format!("COPY bulk:large bulk:{n} REPLACE"));
    [
        transact(client, sets).await,
        transact(client, calls).await,
        transact(client, copies).await,
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn bulk_work_waits_for_the_upgrade() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    let password = cluster.setups[0].done(&["app", "add", "bulk", "--prefix", "bulk:"]);
    let password = password.trim();
    cluster.restart(NEW_NODE, &new);
    let mut client = connect(&redis[NEW_NODE], password).await;
    for leader in [0, NEW_NODE] {
        make_leader(&cluster.setups[leader]);
        for reply in send_large_transactions(&mut client).await {
            assert!(reply.starts_with("-EXECABORT"), "{reply:.200}");
        }
        // the last release can run these
        let script = "EVAL return(redis.call('DEL',KEYS[1])) 1 bulk:absent".to_owned();
        assert_repeats(&transact(&mut client, vec![script; 2]).await, ":0", 2);
        let deletions = (0..10_001).map(|n| format!("DEL bulk:{n}"));
        assert_repeats(&transact(&mut client, deletions).await, ":0", 10_001);
    }

    cluster.restart(2, &new);
    cluster.restart(0, &new);
    complete_upgrade(&cluster.setups[NEW_NODE]);
    until("all nodes write the new format", || {
        (0..3).all(|at| cluster.format(at) == u64::from(NEWEST))
    });
    make_leader(&cluster.setups[0]);
    let [sets, calls, copies] = send_large_transactions(&mut client).await;
    assert_repeats(&sets, "+OK", 3);
    assert_repeats(&calls, ":1", 400);
    assert_repeats(&copies, ":1", 12);
    for address in &redis {
        let mut client = connect(address, password).await;
        let has_all = async || client.run_line("DBSIZE").await == ":13";
        eventually("the node has all keys", has_all).await;
    }
}
