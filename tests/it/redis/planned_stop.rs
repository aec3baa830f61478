//! Planned stop: ioredis gets the reply of every command that ran, and no error for the others. A single
//! node accepts connections for as long as it serves.

use tokio::net::TcpStream;

use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{connect, start_open_node};
use crate::harness::{TestNode, eventually};

async fn connect_as_ioredis(node: &TestNode) -> RespClient {
    connect_as(node, "ioredis(shop)").await
}

async fn connect_as(node: &TestNode, library: &str) -> RespClient {
    let mut client = connect(node).await;
    let command = ["CLIENT", "SETINFO", "LIB-NAME", library];
    let reply = client.run(&command);
    assert_eq!(reply.await, "+OK");
    client
}

/// Sends pipelines of `INCR` until the connection closes. Returns how many were answered.
async fn count_until_closed(mut client: RespClient, depth: usize) -> usize {
    let pipeline = format!("INCR depth{depth}\r\n").repeat(depth);
    let mut count = 0;
    loop {
        client.send_bytes(pipeline.as_bytes()).await;
        for position in 0..depth {
            let Some(reply) = client.try_read_reply().await else {
                assert_eq!(position, 0, "ioredis fails the rest of a pipeline");
                return count;
            };
            count += 1;
            assert_eq!(reply, format!(":{count}"));
        }
    }
}

#[tokio::test]
async fn unanswered_commands_of_ioredis_and_lettuce_have_not_run() {
    let mut node = start_open_node().await;
    let single = count_until_closed(connect_as(&node, "Lettuce").await, 1);
    let pipelined = count_until_closed(connect_as_ioredis(&node).await, 50);
    let (single, pipelined, ()) = tokio::join!(single, pipelined, node.restart());
    let mut client = connect(&node).await;
    let counters = client.pipeline(&["INCRBY depth1 0", "INCRBY depth50 0"]);
    assert_eq!(
        counters.await,
        [format!(":{single}"), format!(":{pipelined}")]
    );
}

#[tokio::test]
async fn waiting_ioredis_is_closed_without_an_error() {
    let mut node = start_open_node().await;
    let mut client = connect_as_ioredis(&node).await;
    client.send_bytes(b"BLPOP jobs 0\r\n").await;
    let read = async move { client.read_until_closed().await };
    let (replies, ()) = tokio::join!(read, node.stop());
    assert_eq!(replies, "");
}

/// On a new connection, ioredis would run the transaction without its `WATCH`.
#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn watching_ioredis_is_refused_before_the_close() {
    let mut node = start_open_node().await;
    let address = node.redis();
    let mut client = connect_as_ioredis(&node).await;
    client.run_line("WATCH stock").await;
    let read_on = async move {
        let is_closed = async || TcpStream::connect(address).await.is_err();
        eventually("the port closes", is_closed).await;
        while !client.run_line("GET stock").await.starts_with("-LOADING") {}
        assert_eq!(client.read_until_closed().await, "");
    };
    tokio::join!(read_on, node.stop());
}

#[tokio::test]
async fn single_node_runs_no_command_after_refusing_connections() {
    let mut node = start_open_node().await;
    let address = node.redis();
    let mut busy = connect(&node).await;
    assert_eq!(busy.run_line("PING").await, "+PONG");
    let keep_busy = async move {
        loop {
            let is_refused = TcpStream::connect(address).await.is_err();
            if busy.try_run(&["PING"]).await.as_deref() != Some("+PONG") {
                return;
            }
            assert!(!is_refused, "only new clients are turned away");
        }
    };
    tokio::join!(keep_busy, node.stop());
}
