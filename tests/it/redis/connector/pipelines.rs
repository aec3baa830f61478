//! Pipelines: clients that send all their commands before they read, or never read. With and without a connector.

use std::net::SocketAddr;

use sojourn_base::limits::REDIS_READ_AHEAD_BYTES_MAX;

use super::{TestConnector, send_lines};
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{add_namespace, connect_at, connect_to, split_url};
use crate::harness::{TestNode, eventually};

/// Few commands of this size fill all sockets.
const ECHOED_BYTES: usize = 256 << 10;

/// Sends `ECHO` commands with these bytes in all, and reads their replies afterwards. Returns the first error.
async fn echo(address: SocketAddr, url: &str, bytes: usize) -> Option<String> {
    let mut client = connect_at(address, url).await;
    let count = bytes / ECHOED_BYTES;
    let command = encode_command(&[b"ECHO", &vec![b'x'; ECHOED_BYTES]]);
    client.send_bytes(&command.repeat(count)).await;
    for _ in 0..count {
        let reply = client.read_reply().await;
        if reply.len() != 1 + ECHOED_BYTES {
            assert_eq!(client.try_read_reply().await, None);
            return Some(reply);
        }
    }
    None
}

#[tokio::test]
async fn long_pipeline_completes() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    for address in [split_url(&url).2, connector.address] {
        assert_eq!(
            echo(address, &url, REDIS_READ_AHEAD_BYTES_MAX * 3 / 4).await,
            None
        );
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn pipeline_beyond_the_limit_gets_an_error() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let exceed = async |address| {
        let error = echo(address, &url, 2 * REDIS_READ_AHEAD_BYTES_MAX).await;
        let error = error.expect("refuse the pipeline");
        assert!(
            error.starts_with("-ERR the pipeline is too long: a client may send 96 MiB"),
            "{error}"
        );
    };
    tokio::join!(exceed(split_url(&url).2), exceed(connector.address));
}

#[tokio::test]
async fn commands_run_although_their_client_has_closed() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut observer = connector.connect(&url).await;
    let (_, password, direct) = split_url(&url);
    let auth = format!("AUTH {password}");
    let commands = [&[&*auth][..], &["GET n", "INCR n"].repeat(150)].concat();
    for address in [direct, connector.address] {
        connect_to(&url).await.run_line("DEL n").await;
        let mut client = RespClient::connect(address).await;
        send_lines(&mut client, &commands).await;
        drop(client);
        eventually("all have run", async || {
            observer.run_line("GET n").await == "$150"
        })
        .await;
    }
}
