//! Failover: clients of the other nodes notice neither the leader's crash nor its freeze, and those
//! of a frozen node gain nothing by it.

use std::cell::Cell;
use std::time::Duration;

use futures_util::future::join_all;
use reqwest::StatusCode;
use rustix::process::Signal;

use super::cluster::leading;
use crate::fixtures::processes::{free_address, place, signed_up};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, eventually};
use crate::kit::cluster::together;

/// Writes through both followers without a pause, while the leader gets this signal.
async fn write_through_failover(signal: Signal) {
    let addresses = [(); 3].map(|()| free_address());
    let setups = addresses
        .each_ref()
        .map(|address| place().with("SOJOURN_REDIS_LISTEN", address));
    let nodes = together(&setups);
    signed_up(&nodes[0]).await;
    let leader = leading(&setups);
    let follower = |client: usize| (leader + 1 + client % 2) % 3;
    let is_done = Cell::new(false);
    let writes = Cell::new(0);
    let count = async |client: usize| {
        let address = addresses[follower(client)].parse();
        let mut connection = RespClient::connect(address.expect("parse the address")).await;
        let command = format!("INCR counter{client}");
        let mut counter = 0;
        while !is_done.get() {
            for reply in connection.pipeline(&vec![&*command; 1 + client]).await {
                counter += 1;
                assert_eq!(reply, format!(":{counter}"));
            }
            writes.set(writes.get() + 1);
        }
    };
    let sign_in = async |client: usize| {
        while !is_done.get() {
            let mut visitor = nodes[follower(client)].visitor();
            let response = visitor.sign_in("ada@example.com", PASSWORD).await;
            assert_eq!(response.status(), StatusCode::OK);
        }
    };
    let fail = async {
        eventually("the clients write", async || writes.get() > 100).await;
        nodes[leader].signal(signal);
        writes.set(0);
        eventually("the clients write again", async || writes.get() > 100).await;
        is_done.set(true);
    };
    tokio::join!(
        join_all((0..8).map(count)),
        join_all((0..2).map(sign_in)),
        fail
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn killed_leader_fails_no_write_elsewhere() {
    write_through_failover(Signal::KILL).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn frozen_leader_fails_no_write_elsewhere() {
    write_through_failover(Signal::STOP).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn frozen_follower_refuses_writes_of_rotated_password() {
    const MAX_STALENESS: Duration = Duration::from_secs(1);
    let addresses = [(); 3].map(|()| free_address());
    let setups = addresses
        .each_ref()
        .map(|address| place().with("SOJOURN_REDIS_LISTEN", address));
    let nodes = together(&setups);
    let leader = leading(&setups);
    let frozen = (leader + 1) % 3;
    let connect = async |output: &str| {
        let password = output.lines().next().expect("read the password");
        let address = addresses[frozen].parse().expect("parse the address");
        let mut client = RespClient::connect(address).await;
        assert_eq!(client.run(&["AUTH", "shop", password]).await, "+OK");
        client
    };
    let added = setups[leader].done(&["app", "add", "shop", "--prefix", "shop:"]);
    let mut old = connect(&added).await;
    nodes[frozen].signal(Signal::STOP);
    let rotated = setups[leader].done(&["app", "rotate", "shop"]);
    // the promise holds only from then on
    tokio::time::sleep(MAX_STALENESS).await;
    old.send_bytes(b"INCR shop:counter\r\n").await;
    nodes[frozen].signal(Signal::CONT);
    old.read_until_closed().await;
    let mut new = connect(&rotated).await;
    assert_eq!(new.run_line("EXISTS shop:counter").await, ":0");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn thawed_node_runs_no_abandoned_write() {
    const FREEZE_TIME: Duration = Duration::from_millis(1_100);
    const LONG_FREEZE_TIME: Duration = Duration::from_millis(5_100);
    let addresses = [(); 3].map(|()| free_address());
    let setups = addresses
        .each_ref()
        .map(|address| place().with("SOJOURN_REDIS_LISTEN", address));
    let nodes = together(&setups);
    let frozen = (leading(&setups) + 1) % 3;
    let address = addresses[frozen].parse().expect("parse the address");
    let mut departed = RespClient::connect(address).await;
    let mut patient = RespClient::connect(address).await;
    departed.run_line("CLIENT SETNAME departed").await;
    nodes[frozen].signal(Signal::STOP);
    tokio::time::sleep(FREEZE_TIME).await;
    departed.send_bytes(b"SET session outdated\r\n").await;
    drop(departed);
    patient.send_bytes(b"INCR counter\r\n").await;
    nodes[frozen].signal(Signal::CONT);
    assert_eq!(patient.read_reply().await, ":1");
    let has_ended = async || !patient.run_line("CLIENT LIST").await.contains("departed");
    eventually("the connection has ended", has_ended).await;
    assert_eq!(patient.run_line("EXISTS session").await, ":0");

    // the end of a connection can wait behind more input than the socket holds
    nodes[frozen].signal(Signal::STOP);
    tokio::time::sleep(LONG_FREEZE_TIME).await;
    patient.send_bytes(b"SET session outdated\r\n").await;
    nodes[frozen].signal(Signal::CONT);
    assert!(patient.read_until_closed().await.starts_with("-LOADING"));
    let mut next = RespClient::connect(address).await;
    assert_eq!(next.run_line("EXISTS session").await, ":0");
}
