//! Streams: a blocked `XREAD … $` moves to another connection or node, and skips or repeats no entry.

use rustix::process::Signal;

use super::faulty_link::Fault;
use super::moves::Shop;
use super::{TestConnector, send_lines};
use crate::fixtures::processes::place;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect_at, connect_to};
use crate::harness::{eventually, free_address};
use crate::kit::cluster::together;
use crate::redis::operators::info_number;

/// With `COUNT 1`, the reply is the same however many entries are added during a move.
const READ_NEXT: &str = "XREAD COUNT 1 BLOCK 0 STREAMS events $";

async fn add_entry(writer: &mut RespClient, number: u32) {
    let line = format!("XADD events {number}-1 job {number}");
    assert_eq!(writer.run_line(&line).await, format!("${number}-1"));
}

async fn expect_entry(reader: &mut RespClient, number: u32) {
    let expected = format!("[[$events, [[${number}-1, [$job, ${number}]]]]]");
    assert_eq!(reader.read_reply().await, expected);
}

async fn has_blocked_client(observer: &mut RespClient) -> bool {
    info_number(observer, "clients", "blocked_clients").await == 1
}

/// Returns once the reader waits, and the connector has all that the node has sent about it.
async fn start_reading(shop: &mut Shop, reader: &mut RespClient) {
    send_lines(reader, &[READ_NEXT]).await;
    let is_waiting = async || has_blocked_client(&mut shop.direct).await;
    eventually("the reader waits", is_waiting).await;
    // the round trip of another client comes after the reader's last checkpoint
    shop.client().await.run_line("INCR round-trips").await;
}

#[tokio::test]
async fn entry_whose_reply_is_lost_arrives_once() {
    let mut shop = Shop::start().await;
    let mut reader = shop.client().await;
    // `$` first stands for a missing stream, and then for an entry
    for number in [1, 3] {
        start_reading(&mut shop, &mut reader).await;
        shop.link.apply(Fault::LoseReplies);
        add_entry(&mut shop.direct, number).await;
        add_entry(&mut shop.direct, number + 1).await;
        shop.link.apply(Fault::Cut);
        expect_entry(&mut reader, number).await;
        assert_eq!(reader.run_line("PING").await, "+PONG");
    }
}

#[tokio::test]
async fn reader_gets_entry_added_during_its_move() {
    let mut shop = Shop::start().await;
    let mut reader = shop.client().await;
    add_entry(&mut shop.direct, 1).await;
    start_reading(&mut shop, &mut reader).await;
    shop.link.block_connectors(true);
    shop.node.restart().await;
    let mut writer = connect_to(&shop.url).await;
    add_entry(&mut writer, 2).await;
    add_entry(&mut writer, 3).await;
    shop.link.block_connectors(false);
    expect_entry(&mut reader, 2).await;
    assert_eq!(reader.run_line("PING").await, "+PONG");
}

/// Sends this signal to the one of three nodes at which a reader waits.
async fn read_through(signal: Signal) {
    let addresses = [(); 3].map(|()| free_address());
    let setups =
        addresses.map(|address| place().with("SOJOURN_REDIS_LISTEN", &address.to_string()));
    let mut nodes = together(&setups);
    let url = setups[0].done(&["app", "add", "shop", "--redis", "--yes"]);
    let url = url.trim_end();
    let connector = TestConnector::start(&setups[0].done(&["cluster", "token", "--connector"]));
    let mut writer = connector.connect(url).await;
    let mut reader = connector.connect(url).await;
    add_entry(&mut writer, 1).await;
    send_lines(&mut reader, &[READ_NEXT]).await;

    let mut at = 0;
    eventually("the reader waits at a node", async || {
        at = (at + 1) % 3;
        has_blocked_client(&mut connect_at(addresses[at], url).await).await
    })
    .await;
    // the round trip of another client comes after the reader's last checkpoint
    writer.run_line("INCR round-trips").await;
    nodes[at].signal(signal);
    nodes[at].wait();
    add_entry(&mut writer, 2).await;
    add_entry(&mut writer, 3).await;
    expect_entry(&mut reader, 2).await;
    send_lines(&mut reader, &["XREAD BLOCK 0 STREAMS events 2-1"]).await;
    expect_entry(&mut reader, 3).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn reader_outlasts_a_stop_and_a_kill() {
    read_through(Signal::TERM).await;
    read_through(Signal::KILL).await;
}
