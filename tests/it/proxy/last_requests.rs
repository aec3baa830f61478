//! Last requests: a node that stops or leaves keeps its Redis port open until the proxy has finished,
//! so the app can still save its session.

use std::net::SocketAddr;

use tokio::net::TcpStream;

use super::*;
use crate::fixtures::http_wire::{ManualService, Wire};
use crate::fixtures::redis::{add_namespace, connect_at, connect_to};
use crate::harness::{TestCluster, eventually};

/// A request that has reached the app, and waits for its response.
struct RunningRequest {
    client: Wire,
    app: Wire,
    web: SocketAddr,
    redis: SocketAddr,
}

impl RunningRequest {
    async fn begin(node: &TestNode, service: &ManualService) -> Self {
        let client = begin(node, &node.visitor(), "GET /open", "").await;
        Self {
            client,
            app: service.request().await.0,
            web: node.running().web,
            redis: node.automatic_redis(),
        }
    }

    /// Once the HTTP port has closed, the app saves a session on a new connection, and responds.
    async fn save_and_respond(mut self, url: &str) {
        let is_closed = async || TcpStream::connect(self.web).await.is_err();
        eventually("the HTTP port closes", is_closed).await;
        let mut store = connect_at(self.redis, url).await;
        assert_eq!(store.run_line("SET basket paid").await, "+OK");
        drop(store);
        self.app.write("HTTP/1.1 204 No Content\r\n\r\n").await;
        assert!(self.client.head().await.0.starts_with("HTTP/1.1 204"));
    }
}

#[tokio::test]
async fn app_saves_its_session_while_the_node_stops() {
    let service = ManualService::start().await;
    let mut node = TestNode::with_file(&settings_file(&service.url), &SETTINGS).await;
    let url = add_namespace(&node, "shop").await;
    let request = RunningRequest::begin(&node, &service).await;
    tokio::join!(request.save_and_respond(&url), node.stop());
    node.open().await;
    assert_eq!(connect_to(&url).await.run_line("GET basket").await, "$paid");
}

#[tokio::test]
async fn app_saves_its_session_while_the_node_leaves() {
    let service = ManualService::start().await;
    let cluster = TestCluster::with(2, &SETTINGS).await;
    let (staying, leaving) = (&cluster.nodes[0], &cluster.nodes[1]);
    let site = format!("http://{WIKI}");
    let add = [
        "app",
        "add",
        "wiki",
        "--url",
        &site,
        "--upstream",
        &service.url,
    ];
    leaving.done(&add).await;
    leaving.done(&["settings", "allow", WIKI, "--public"]).await;
    let url = add_namespace(leaving, "shop").await;
    let request = RunningRequest::begin(leaving, &service).await;
    tokio::join!(
        request.save_and_respond(&url),
        leaving.done(&["cluster", "leave"])
    );
    let mut store = connect_at(staying.automatic_redis(), &url).await;
    assert_eq!(store.run_line("GET basket").await, "$paid");
}
