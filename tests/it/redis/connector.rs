//! Connector: clients behind `sojourn connect`, whose link to a node the tests break at chosen moments.

mod bulk;
mod faulty_link;
mod health;
mod moves;
mod pipelines;
mod same_replies;
mod scripts;
mod stops;
mod streams;
mod subscribers;
mod tokens;

use std::net::SocketAddr;

use sojourn_base::config::ListenAddress;
use sojourn_base::listen::Port;
use sojourn_connector::ConnectorSettings;
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{add_namespace, connect_at, split_url};
use crate::harness::{TestCluster, TestNode, eventually};

/// A connector in this process. Dropping it stops it.
struct TestConnector {
    address: SocketAddr,
    stop: oneshot::Sender<()>,
    task: JoinHandle<sojourn_base::error::Result<()>>,
}

impl TestConnector {
    fn start(token: &str) -> Self {
        let any_port = ListenAddress::parse("127.0.0.1:0").expect("parse the address");
        let mut port = Port::bind(&any_port).expect("bind a port");
        port.open().expect("open the port");
        Self::at(port, token)
    }

    fn at(port: Port, token: &str) -> Self {
        let address = port.address().tcp().expect("find the port");
        let settings = ConnectorSettings {
            token: token.parse().expect("parse the token"),
            nodes: Vec::new(),
        };
        let (stop, stopped) = oneshot::channel();
        let stopped = Box::pin(async move { drop(stopped.await) });
        Self {
            address,
            stop,
            task: tokio::spawn(sojourn_connector::serve(port, settings, stopped)),
        }
    }

    /// Returns when it has ended.
    async fn stop(self) {
        drop(self.stop);
        let result = self.task.await.expect("join the connector");
        result.expect("run the connector");
    }

    async fn of(node: &TestNode) -> Self {
        Self::start(&print_token(node, &[]).await)
    }

    /// An authenticated client for an app's URL.
    async fn connect(&self, url: &str) -> RespClient {
        connect_at(self.address, url).await
    }
}

async fn print_token(node: &TestNode, flags: &[&str]) -> String {
    let command = [&["cluster", "token", "--connector"], flags].concat();
    node.done(&command).await
}

async fn send_lines(client: &mut RespClient, lines: &[&str]) {
    let encode = |line: &&str| encode_command(&Vec::from_iter(line.split(' ').map(str::as_bytes)));
    client
        .send_bytes(&Vec::from_iter(lines.iter().flat_map(encode)))
        .await;
}

#[tokio::test]
async fn node_without_a_redis_port_serves_connectors() {
    let node = TestNode::with(&[("redis.listen", ""), ("cluster.name", "one")]).await;
    let connector = TestConnector::of(&node).await;
    let added = node
        .run_with(&["app", "add", "shop", "--redis", "--yes"], "")
        .await;
    assert!(!added.err.contains("warning"), "{}", added.err);
    let url = added.out.trim_end();
    assert_eq!(split_url(url).2.to_string(), "127.0.0.1:3003");

    let mut subscriber = connector.connect(url).await;
    subscriber.run_line("SUBSCRIBE news").await;
    let mut client = connector.connect(url).await;
    assert_eq!(client.run_line("PUBLISH news hello").await, ":1");
    assert_eq!(subscriber.read_reply().await, "[$message, $news, $hello]");
    let listed = format!("version {}, uses one", env!("CARGO_PKG_VERSION"));
    let is_listed = async || node.done(&["status"]).await.contains(&listed);
    eventually("the status lists the connector", is_listed).await;
    assert!(!node.done(&["status"]).await.contains("port is off"));

    node.done(&["app", "remove", "shop"]).await;
    assert_eq!(subscriber.try_read_reply().await, None);
}

#[tokio::test]
async fn status_notes_a_missing_connector() {
    let node = TestNode::with(&[("redis.listen", "")]).await;
    let token = print_token(&node, &[]).await;
    node.run_with(&["app", "add", "shop", "--redis", "--yes"], "")
        .await;
    let has_note = async || {
        node.done(&["status"])
            .await
            .contains("no connector is connected")
    };
    assert!(has_note().await);
    let connector = TestConnector::start(&token);
    eventually("the note is gone", async || !has_note().await).await;
    connector.stop().await;
    eventually("the note is back", has_note).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn client_outlasts_a_restart_of_each_node() {
    let mut cluster = TestCluster::start(3).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let connector = TestConnector::of(&cluster.nodes[0]).await;
    let mut client = connector.connect(&url).await;
    let mut worker = connector.connect(&url).await;
    send_lines(&mut worker, &["BRPOP jobs 0"]).await;
    let mut count = 0;
    for node in &mut cluster.nodes {
        let count_on = async {
            loop {
                send_lines(&mut client, &["INCR n"]).await;
                count += 1;
                assert_eq!(client.read_reply().await, format!(":{count}"));
                if count % 50 == 0 {
                    break;
                }
            }
        };
        tokio::join!(count_on, node.restart());
    }
    assert_eq!(client.run_line("LPUSH jobs one").await, ":1");
    assert_eq!(worker.read_reply().await, "[$jobs, $one]");
}

#[tokio::test(flavor = "multi_thread")]
async fn connector_outlives_the_voters_in_its_token() {
    let mut cluster = TestCluster::start(1).await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    let connector = TestConnector::of(&cluster.nodes[0]).await;
    let mut client = connector.connect(&url).await;
    assert_eq!(client.run_line("INCR n").await, ":1");
    let note = "names too few of the voters";
    assert!(!cluster.nodes[0].done(&["status"]).await.contains(note));

    cluster.grow().await;
    cluster.nodes[0].done(&["cluster", "leave"]).await;
    cluster.nodes[0].ended().await.expect("leave the cluster");
    assert_eq!(client.run_line("INCR n").await, ":2");
    let is_reported = async || cluster.nodes[1].done(&["status"]).await.contains(note);
    eventually("the status reports the token", is_reported).await;
}

#[tokio::test]
async fn client_that_does_not_read_delays_nobody() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut slow = connector.connect(&url).await;
    let value = "x".repeat(900_000);
    assert_eq!(slow.run(&["SET", "large", &value]).await, "+OK");
    send_lines(&mut slow, &["GET large"; 30]).await;
    let mut other = connector.connect(&url).await;
    assert_eq!(other.run_line("STRLEN large").await, ":900000");
    for _ in 0..30 {
        assert_eq!(slow.read_reply().await.len(), value.len() + 1);
    }
}

#[tokio::test]
async fn bad_commands_get_the_errors_of_a_node() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut client = connector.connect(&url).await;
    let refusal = client.run(&["SET", "k", &"x".repeat(20 << 20)]).await;
    assert!(refusal.starts_with("-ERR string exceeds"), "{refusal}");
    assert_eq!(client.run_line("INCR n").await, ":1");
    let redirected = client.run_line("CLIENT TRACKING ON REDIRECT 1").await;
    assert!(redirected.contains("RESP3"), "{redirected}");
    client.send_bytes(b"*1\r\n!\r\n").await;
    let last = client.read_until_closed().await;
    assert_eq!(last, "-ERR Protocol error: expected '$', got '!'\r\n");
}

#[tokio::test]
async fn next_client_inherits_nothing() {
    let node = TestNode::start().await;
    let shop = add_namespace(&node, "shop").await;
    let blog = add_namespace(&node, "blog").await;
    let connector = TestConnector::of(&node).await;
    let mut observer = connector.connect(&shop).await;
    for last in ["MULTI", "BRPOP jobs 0", "SUBSCRIBE news", "GETSET k late"] {
        let mut first = connector.connect(&shop).await;
        first
            .pipeline(&["HELLO 3", "SELECT 2", "SET k secret"])
            .await;
        send_lines(&mut first, &[last]).await;
        drop(first);
        let has_left = async || observer.run_line("CLIENT LIST").await.lines().count() == 1;
        eventually("the first client has left", has_left).await;

        let mut next = RespClient::connect(connector.address).await;
        assert!(next.run_line("GET k").await.starts_with("-NOAUTH"));
        let (_, password, _) = split_url(&blog);
        assert_eq!(next.run(&["AUTH", password]).await, "+OK");
        let info = next.run_line("CLIENT INFO").await;
        assert!(
            info.contains(" db=0 ") && info.contains(" resp=2 "),
            "{info}"
        );
        assert_eq!(next.pipeline(&["SELECT 2", "GETDEL k"]).await, ["+OK", "_"]);
    }
}

#[tokio::test]
async fn stopping_connector_takes_no_job() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut direct = crate::fixtures::redis::connect_to(&url).await;
    let mut worker = connector.connect(&url).await;
    send_lines(&mut worker, &["BRPOP jobs 0"]).await;
    let is_blocked = async || {
        direct
            .run_line("INFO clients")
            .await
            .contains("blocked_clients:1")
    };
    eventually("the worker waits", is_blocked).await;
    connector.stop().await;
    assert_eq!(worker.try_read_reply().await, None);
    assert_eq!(
        direct.pipeline(&["LPUSH jobs one", "LLEN jobs"]).await,
        [":1", ":1"]
    );
}

#[tokio::test]
async fn node_stops_answering_a_client_that_has_gone() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut direct = crate::fixtures::redis::connect_to(&url).await;
    direct.run(&["SET", "large", &"x".repeat(1_000_000)]).await;
    let mut client = connector.connect(&url).await;
    let pipeline = [&["GET large"; 100][..], &["SET reached 1"]].concat();
    send_lines(&mut client, &pipeline).await;
    client.read_exact(&mut [0; 10]).await;
    drop(client);
    let has_left = async || direct.run_line("CLIENT LIST").await.lines().count() == 1;
    eventually("the client has left", has_left).await;
    assert_eq!(direct.run_line("EXISTS reached").await, ":0");
}

#[tokio::test]
async fn largest_value_passes_in_both_directions() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut client = connector.connect(&url).await;
    let value = "x".repeat(sojourn_base::limits::REDIS_LARGE_VALUE_BYTES_MAX);
    assert_eq!(client.run(&["SET", "page", &value]).await, "+OK");
    for read in ["GET page", "GETDEL page"] {
        let reply = client.run_line(read).await;
        assert!(reply[1..] == value, "{read}: {reply:.100}");
    }
}

#[tokio::test]
async fn backup_has_no_recorded_reply() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut client = connector.connect(&url).await;
    client
        .pipeline(&["SET kept stays-here", "SET code used-once"])
        .await;
    assert_eq!(client.run_line("GETDEL code").await, "$used-once");
    let file = node.write_file("backup", "");
    node.running()
        .log()
        .backup(file.as_ref(), None)
        .await
        .expect("write a backup");
    let backup = std::fs::read(file).expect("read the backup");
    let has = |text: &str| memchr::memmem::find(&backup, text.as_bytes()).is_some();
    assert!(has("stays-here") && !has("used-once"));
}

#[tokio::test]
async fn error_of_a_script_causes_no_move() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    let connector = TestConnector::of(&node).await;
    let mut client = connector.connect(&url).await;
    let id = client.run_line("CLIENT ID").await;
    let script = "redis.call('INCR', 'n') return redis.error_reply('TRYAGAIN not done: ever')";
    assert_eq!(
        client.run(&["EVAL", script, "0"]).await,
        "-TRYAGAIN not done: ever"
    );
    assert_eq!(client.run_line("GET n").await, "$1");
    assert_eq!(client.run_line("CLIENT ID").await, id);
}
