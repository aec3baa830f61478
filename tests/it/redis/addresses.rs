//! Addresses: the Redis port on both addresses of `localhost`, and on a Unix socket.

use std::net::{Ipv6Addr, TcpListener};
use std::os::unix::net::UnixListener;

use tokio::net::UnixStream;

use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{TestNode, free_address};

#[tokio::test]
async fn localhost_means_ipv4_and_ipv6() {
    let port = free_address().port();
    let node = TestNode::with(&[("redis.listen", &format!("localhost:{port}"))]).await;
    assert_eq!(connect(&node).await.run_line("SET k v").await, "+OK");
    let has_ipv6 = TcpListener::bind((Ipv6Addr::LOCALHOST, 0)).is_ok();
    if has_ipv6 {
        let mut client = RespClient::connect((Ipv6Addr::LOCALHOST, port).into()).await;
        assert_eq!(client.run_line("GET k").await, "$v");
    }
}

#[tokio::test]
async fn unix_socket_replaces_only_an_abandoned_one() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("redis.sock");
    let mut node = TestNode::start().await;
    node.stop().await;
    node.set("redis.listen", path.to_str().unwrap());

    std::fs::write(&path, "a file").unwrap();
    let refusal = node.try_open().await.unwrap_err().to_string();
    assert!(refusal.contains("the file is no socket"), "{refusal}");
    assert_eq!(std::fs::read(&path).unwrap(), b"a file");
    std::fs::remove_file(&path).unwrap();

    let other_program = UnixListener::bind(&path).unwrap();
    assert!(node.try_open().await.is_err());
    // a process that another test starts may hold a copy of the socket for a moment
    drop(other_program);
    crate::harness::eventually("the node starts", async || node.try_open().await.is_ok()).await;

    let mut client = RespClient::new(UnixStream::connect(&path).await.unwrap());
    assert_eq!(client.run_line("SET k v").await, "+OK");
    node.app("shop", "shop:").await;
    let refusal = client.run_line("GET k").await;
    assert!(refusal.starts_with("-NOAUTH"), "{refusal}");
    node.stop().await;
    assert!(!path.exists());
}

/// `cargo test` must pass in a container without IPv6, where `localhost_means_ipv4_and_ipv6` tests only
/// the fallback to IPv4.
#[tokio::test]
#[ignore = "needs IPv6 on the loopback interface (.ci/run)"]
async fn localhost_accepts_clients_over_ipv6() {
    let port = free_address().port();
    let _node = TestNode::with(&[("redis.listen", &format!("localhost:{port}"))]).await;
    let mut client = RespClient::connect((Ipv6Addr::LOCALHOST, port).into()).await;
    assert_eq!(client.run_line("SET k v").await, "+OK");
}
