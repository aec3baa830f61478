//! Tokens: the old program's tokens still admit a node and connectors.
//!
//! Their addresses are those of the old node, and may now belong to other programs. So the checks replace them.

use serde::Deserialize;
use sojourn_raft::JoinToken;
use tokio::net::TcpStream;

use super::data_of;
use crate::fixtures::redis::wire::RespClient;
use crate::formats::GoldenPart;
use crate::harness::program::NodeSetup;
use crate::harness::{TestNode, eventually, free_address};

#[derive(Deserialize)]
pub(in crate::formats) struct Tokens {
    /// Has one of three uses left. The two learners that took the others had the name `twin`, so the second
    /// has claimed the seat of the first. Both have left.
    join_token: String,
    /// The previous and the new one of a rotation with `--overlap`.
    connector_tokens: [String; 2],
}

impl Tokens {
    pub(in crate::formats) async fn check(&self, node: &TestNode, parts: &[GoldenPart]) {
        // a node that has waited for the upgrade can announce its new address only afterwards
        let is_reachable = async || {
            let peers = node.peers().await;
            TcpStream::connect(&peers[0].address).await.is_ok()
        };
        eventually("the node has announced its address", is_reachable).await;
        let [own] = &node.peers().await[..] else {
            panic!("the node is not alone")
        };
        for (token, data) in self.connector_tokens.iter().zip(data_of(parts)) {
            let listen = free_address();
            let setup = NodeSetup::new().with("SOJOURN_CONNECT", token);
            let flags = ["--listen", &listen.to_string(), "--node", &own.address];
            let _connector = setup.spawn_with(&[&["connect"], &flags[..]].concat());
            let listens = async || TcpStream::connect(listen).await.is_ok();
            eventually("the connector listens", listens).await;
            let mut client = RespClient::connect(listen).await;
            let login = ["AUTH", &data.app, &data.new_password];
            assert_eq!(client.run(&login).await, "+OK");
            assert_eq!(client.run_line("INCR visits").await, ":2");
        }

        let mut token: JoinToken = self.join_token.parse().expect("parse the token");
        token.addresses = vec![own.address.clone()];
        let new_twin = || {
            let mut twin = TestNode::unopened(&token.encode());
            twin.is_learner = true;
            twin.clock = node.clock.clone();
            twin.set("cluster.name", "twin");
            twin
        };
        let mut third = new_twin();
        third.open().await;
        assert_eq!(node.peers().await.len(), 2);
        let refusal = new_twin().try_open().await;
        let refusal = refusal.expect_err("the token has no use left").to_string();
        assert!(refusal.contains("token"), "{refusal}");
    }
}
