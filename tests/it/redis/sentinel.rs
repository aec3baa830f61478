//! Sentinel: the port that tells apps which node to use, and nodes that cannot serve.

use std::net::SocketAddr;

use sojourn_base::limits;
use tokio::net::TcpStream;

use crate::fixtures::redis::connect;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{TestCluster, TestNode, eventually, free_address, tuning};

const PORTS: [(&str, &str); 2] = [
    ("redis.listen", "127.0.0.1:0"),
    ("redis.sentinel_listen", "127.0.0.1:0"),
];
const ASK: &str = "SENTINEL get-master-addr-by-name sojourn";

async fn ask(node: &TestNode, line: &str) -> String {
    // the port closes while an overloaded machine keeps the node from its leader
    let Ok(stream) = TcpStream::connect(node.sentinel()).await else {
        return String::new();
    };
    let words: Vec<&str> = line.split(' ').collect();
    let reply = RespClient::new(stream).try_run(&words).await;
    reply.unwrap_or_default()
}

fn as_reply(address: SocketAddr) -> String {
    format!("[${}, ${}]", address.ip(), address.port())
}

/// Waits until all nodes name the leader. Returns its index.
async fn wait_until_leader_is_named(cluster: &TestCluster) -> usize {
    let mut leader = 0;
    eventually("all nodes name the leader", async || {
        leader = cluster.leader().await;
        for node in &cluster.nodes {
            if ask(node, ASK).await != as_reply(cluster.nodes[leader].redis()) {
                return false;
            }
        }
        true
    })
    .await;
    leader
}

#[tokio::test]
async fn sentinel_answers_what_libraries_ask() {
    let node = TestNode::with(&PORTS).await;
    let port = node.redis().port();
    let mut client = RespClient::connect(node.sentinel()).await;
    let master = |name: &str| {
        format!(
            "[$name, ${name}, $ip, $127.0.0.1, $port, ${port}, $runid, $, $flags, $master, $role-reported, $master, \
             $num-slaves, $0, $num-other-sentinels, $0]"
        )
    };
    let masters = format!("[{}, {}]", master("sojourn"), master("mymaster"));
    for (command, reply) in [
        ("AUTH shop password-of-the-redis-port", "+OK"),
        ("CLIENT SETNAME shop", "+OK"),
        ("CLIENT SETINFO LIB-NAME redis-py", "+OK"),
        ("PING", "+PONG"),
        ("ROLE", "[$sentinel, [$sojourn, $mymaster]]"),
        (ASK, &as_reply(node.redis())),
        ("sentinel MASTER any-name", &master("any-name")),
        ("SENTINEL masters", &masters),
        ("SENTINEL slaves sojourn", "[]"),
        ("SENTINEL replicas sojourn", "[]"),
        ("SENTINEL sentinels sojourn", "[]"),
        ("SUBSCRIBE +sdown", "[$subscribe, $+sdown, :1]"),
        ("PING", "[$pong, $]"),
        ("UNSUBSCRIBE", "[$unsubscribe, $+sdown, :0]"),
        ("PUNSUBSCRIBE", "[$punsubscribe, _, :0]"),
        ("HELLO 4", "-NOPROTO unsupported protocol version"),
    ] {
        assert_eq!(client.run_line(command).await, reply, "{command}");
    }
    let info = client.run_line("INFO server").await;
    assert!(info.contains("redis_mode:sentinel"), "{info}");
    let hello = client.run_line("HELLO 3 AUTH default secret").await;
    assert!(hello.contains("$proto: :3, $id: :1, $mode: $sentinel"));
    let map = client.run_line("SENTINEL master sojourn").await;
    assert!(
        map.starts_with("{$name: $sojourn, $ip: $127.0.0.1"),
        "{map}"
    );
    // libraries then check the master
    let mut app = connect(&node).await;
    assert_eq!(app.run_line("ROLE").await, "[$master, :0, []]");
    let info = app.run_line("INFO replication").await;
    assert!(info.contains("role:master"), "{info}");
    let refusal = app.run_line(ASK).await;
    assert!(refusal.starts_with("-ERR unknown command 'SENTINEL'"));
    assert!(refusal.contains("redis.sentinel_listen"), "{refusal}");
}

#[tokio::test]
async fn sentinel_refuses_everything_else() {
    let node = TestNode::with(&PORTS).await;
    let mut client = RespClient::connect(node.sentinel()).await;
    let long = "x".repeat(limits::SENTINEL_NAME_BYTES_MAX + 1);
    for command in [
        "GET sess:a",
        "PUBLISH +switch-master forged",
        "CLIENT LIST",
        "CONFIG GET *",
        "SHUTDOWN",
        "SENTINEL",
        "SENTINEL failover sojourn",
        "SENTINEL master",
        "SENTINEL master two\nlines",
        &format!("SENTINEL master {long}"),
        &format!("SUBSCRIBE {long}"),
    ] {
        let reply = client.run_line(command).await;
        assert!(reply.starts_with("-ERR"), "{command}: {reply}");
    }
    for n in 0..=limits::SENTINEL_SUBSCRIPTIONS_MAX {
        let reply = client.run_line(&format!("PSUBSCRIBE {n}*")).await;
        let is_refused = reply.starts_with("-ERR too many channels");
        assert_eq!(is_refused, n == limits::SENTINEL_SUBSCRIPTIONS_MAX);
    }
    let endless = "x".repeat(limits::SENTINEL_REQUEST_BYTES_MAX + 1);
    client.send_bytes(endless.as_bytes()).await;
    let last = client.read_until_closed().await;
    assert_eq!(last, "-ERR Protocol error: too big request\r\n");
}

#[tokio::test]
async fn sentinel_names_the_advertised_address() {
    let advertise = ("redis.advertise", "[2001:db8::7]:16379");
    let node = TestNode::with(&[PORTS[0], PORTS[1], advertise]).await;
    assert_eq!(ask(&node, ASK).await, "[$2001:db8::7, $16379]");
}

#[tokio::test]
async fn all_nodes_name_and_announce_the_leader() {
    let mut cluster = TestCluster::with(3, &PORTS).await;
    let leader = wait_until_leader_is_named(&cluster).await;
    let follower = &cluster.nodes[(leader + 1) % 3];
    eventually("the follower lists the other Sentinels", async || {
        let listed = ask(follower, "SENTINEL sentinels sojourn").await;
        cluster.nodes.iter().all(|node| {
            let is_listed = listed.contains(&format!("$port, ${},", node.sentinel().port()));
            is_listed == (node.sentinel() != follower.sentinel())
        })
    })
    .await;
    let mut subscribed = None;
    // under load, there may have been another election
    eventually("a node names another one", async || {
        let at = (cluster.leader().await + 1) % 3;
        let mut subscriber = RespClient::connect(cluster.nodes[at].sentinel()).await;
        let commands = [
            "SENTINEL get-master-addr-by-name shop",
            "SUBSCRIBE +switch-master",
            // as node-redis does
            "PSUBSCRIBE [-+]sdown",
        ];
        let named = subscriber.pipeline(&commands).await.remove(0);
        // as go-redis does, which listens on a connection of its own
        let mut listener = RespClient::connect(cluster.nodes[at].sentinel()).await;
        listener.run_line("SUBSCRIBE +switch-master").await;
        let is_named =
            |other: &usize| *other != at && as_reply(cluster.nodes[*other].redis()) == named;
        subscribed = (0..3)
            .find(is_named)
            .map(|leader| (subscriber, listener, leader));
        subscribed.is_some()
    })
    .await;
    let (mut subscriber, mut listener, leader) = subscribed.unwrap();
    let old = cluster.nodes[leader].redis().port();
    cluster.nodes[leader].stop().await;
    let others = [1, 2].map(|step| cluster.nodes[(leader + step) % 3].redis().port());
    let switch = subscriber.read_reply().await;
    let is_announced = |new: &u16| {
        switch == format!("[$message, $+switch-master, $shop 127.0.0.1 {old} 127.0.0.1 {new}]")
    };
    let new = others.into_iter().find(is_announced).expect(&switch);
    assert_eq!(
        subscriber.read_reply().await,
        format!("[$pmessage, $[-+]sdown, $-sdown, $master shop 127.0.0.1 {new}]")
    );
    for name in ["sojourn", "mymaster", "shop"] {
        assert_eq!(
            listener.read_reply().await,
            format!("[$message, $+switch-master, ${name} 127.0.0.1 {old} 127.0.0.1 {new}]")
        );
    }
    cluster.nodes[leader].restart().await;
    wait_until_leader_is_named(&cluster).await;
}

#[tokio::test]
async fn nodes_agree_if_leader_has_no_redis_port() {
    let mut cluster = TestCluster::with(3, &PORTS).await;
    cluster.nodes[2].set("redis.listen", "");
    cluster.nodes[2].set("redis.sentinel_listen", "");
    cluster.nodes[2].restart().await;
    let [first, second, without_port] = &cluster.nodes[..] else {
        panic!("the cluster has three nodes");
    };
    let id = without_port.id().await;
    let is_first_lower = first.id().await < second.id().await;
    let expected = as_reply(if is_first_lower { first } else { second }.redis());
    eventually("both name the node with the lowest id", async || {
        let transfer = sojourn_control::ClusterRequest::Transfer { id };
        first.ask(transfer).await.is_ok()
            && ask(first, ASK).await == expected
            && ask(second, ASK).await == expected
    })
    .await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn cut_off_node_lets_go_and_returns() {
    let mut cluster = TestCluster::tuned(2, tuning::automatic_elections(), &[]).await;
    // fixed, so that no other test gets these ports while they are closed
    let ports = [free_address(), free_address()];
    cluster.nodes[0].set("redis.listen", &ports[0].to_string());
    cluster.nodes[0].set("redis.sentinel_listen", &ports[1].to_string());
    cluster.nodes[0].restart().await;
    let mut clients = Vec::new();
    for port in ports {
        let mut client = RespClient::connect(port).await;
        let reply = client.run_line("SUBSCRIBE news").await;
        assert_eq!(reply, "[$subscribe, $news, :1]");
        clients.push(client);
    }
    cluster.nodes[1].stop().await;
    for (client, port) in clients.iter_mut().zip(ports) {
        assert_eq!(client.read_until_closed().await, "");
        assert!(TcpStream::connect(port).await.is_err());
    }
    cluster.nodes[1].restart().await;
    for port in ports {
        eventually("the port is open", async || {
            TcpStream::connect(port).await.is_ok()
        })
        .await;
    }
    let node = &cluster.nodes[0];
    assert_eq!(ask(node, ASK).await, as_reply(ports[0]));
    let mut client = connect(node).await;
    eventually("the node writes", async || {
        client.run_line("SET k v").await == "+OK"
    })
    .await;
}
