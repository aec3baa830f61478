//! Subscribers: they move if the connector and both nodes run the new program. Otherwise their connection closes,
//! and never stays open without messages.

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};

use tokio::net::TcpStream;

use super::{MixedCluster, binaries};
use crate::fixtures::processes::{free_address, make_leader};
use crate::fixtures::redis::wire::RespClient;
use crate::harness::eventually;
use crate::kit::process::Process;

/// The node that is upgraded first.
const NEW_NODE: usize = 1;

struct Connector {
    address: SocketAddr,
    _process: Process,
}

impl Connector {
    async fn start(binary: &Path, token: &str) -> Self {
        let address = free_address();
        let child = Command::new(binary)
            .args(["connect", "--listen", &address])
            .env("SOJOURN_CONNECT", token)
            .stdout(Stdio::null())
            .spawn();
        let process = Process::killed_on_drop(child.expect("start the connector"));
        let is_listening = async || TcpStream::connect(&address).await.is_ok();
        eventually("the connector listens", is_listening).await;
        Self {
            address: address.parse().expect("parse the address"),
            _process: process,
        }
    }

    async fn connect(&self, password: &str) -> RespClient {
        connect_at(self.address, password).await
    }

    /// A subscriber at [`NEW_NODE`], which must be the leader.
    async fn subscribe(&self, cluster: &MixedCluster, password: &str) -> RespClient {
        let node = cluster.redis[NEW_NODE].parse().expect("parse the address");
        let mut direct = connect_at(node, password).await;
        let mut subscriber = self.connect(password).await;
        let name = format!("behind-{}", self.address.port());
        eventually("the client is at the leader", async || {
            subscriber.run(&["CLIENT", "SETNAME", &name]).await;
            direct.run_line("CLIENT LIST").await.contains(&name)
        })
        .await;
        subscriber.run_line("SUBSCRIBE news").await;
        subscriber
    }
}

async fn connect_at(address: SocketAddr, password: &str) -> RespClient {
    let mut client = RespClient::connect(address).await;
    assert_eq!(client.run(&["AUTH", "shop", password]).await, "+OK");
    client
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs the program of a release (tests/mixed)"]
async fn subscribers_move_only_between_new_programs() {
    let (old, new) = binaries();
    let redis = [free_address(), free_address(), free_address()];
    let mut cluster = MixedCluster::start(&old, &free_address(), &redis);
    let password = cluster.setups[0].done(&["app", "add", "shop", "--prefix", "shop:"]);
    let password = password.trim();
    let token = cluster.setups[0].done(&["cluster", "token", "--connector"]);
    cluster.restart(NEW_NODE, &new);
    make_leader(&cluster.setups[NEW_NODE]);
    let old_connector = Connector::start(&old, token.trim()).await;
    let new_connector = Connector::start(&new, token.trim()).await;

    let mut subscribers = [
        old_connector.subscribe(&cluster, password).await,
        new_connector.subscribe(&cluster, password).await,
    ];
    let mut publisher = new_connector.connect(password).await;
    publisher.run_line("PUBLISH news mixed").await;
    for subscriber in &mut subscribers {
        assert_eq!(subscriber.read_reply().await, "[$message, $news, $mixed]");
    }
    cluster.restart(NEW_NODE, &new);
    for subscriber in &mut subscribers {
        assert_eq!(subscriber.try_read_reply().await, None);
    }

    cluster.restart(2, &new);
    cluster.restart(0, &new);
    make_leader(&cluster.setups[NEW_NODE]);
    let mut closed = old_connector.subscribe(&cluster, password).await;
    let mut moved = new_connector.subscribe(&cluster, password).await;
    cluster.restart(NEW_NODE, &new);
    publisher.run_line("PUBLISH news upgraded").await;
    assert_eq!(closed.try_read_reply().await, None);
    assert_eq!(moved.read_reply().await, "[$message, $news, $upgraded]");
}
