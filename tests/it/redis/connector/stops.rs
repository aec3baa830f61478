//! Stops: the port passes from a node to a connector, and from one connector to the next.

use std::net::TcpStream;

use sojourn_base::config::ListenAddress;
use sojourn_base::listen::Port;

use super::{TestConnector, print_token, send_lines};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, split_url};
use crate::harness::{TestNode, TestSocketStore, eventually, free_address};
use crate::redis::automatic_port::start_with_kept_socket;

fn kept_port(address: &str, store: &TestSocketStore) -> Port {
    let address = ListenAddress::parse(address).expect("parse the address");
    Port::unbound(address, Some(store.pass_on()))
}

#[tokio::test]
async fn client_waits_for_the_next_connector() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let token = print_token(&node, &[]).await;
    let store = TestSocketStore::default();
    let address = free_address().to_string();
    let mut connector = TestConnector::at(kept_port(&address, &store), &token);
    eventually("the port opens", async || !store.is_empty()).await;
    for count in 1..=2 {
        let mut idle = connector.connect(&url).await;
        let socket_address = connector.address;
        connector.stop().await;
        let mut waiting = RespClient::connect(socket_address).await;
        assert_eq!(idle.try_read_reply().await, None);
        let auth = format!("AUTH {}", split_url(&url).1);
        send_lines(&mut waiting, &[&auth, "INCR visits"]).await;
        connector = TestConnector::at(kept_port(&address, &store), &token);
        assert_eq!(waiting.read_reply().await, "+OK");
        assert_eq!(waiting.read_reply().await, format!(":{count}"));
    }
}

#[tokio::test]
async fn connector_takes_over_from_a_stopping_node() {
    let (mut node, node_store, url) = start_with_kept_socket().await;
    let address = node.automatic_redis();
    let store = TestSocketStore::default();
    let token = print_token(&node, &[]).await;
    let _connector = TestConnector::at(kept_port(&address.to_string(), &store), &token);
    assert_eq!(
        connect_at(address, &url).await.run_line("INCR n").await,
        ":1"
    );
    assert!(store.is_empty(), "the node still has the port");

    node_store.give_up();
    node.stop().await;
    assert!(node_store.is_empty());
    eventually("the connector has the port", async || !store.is_empty()).await;
    assert!(TcpStream::connect(address).is_ok());
    node.set("redis.listen", "");
    node.open().await;
    assert_eq!(
        connect_at(address, &url).await.run_line("INCR n").await,
        ":2"
    );
}
