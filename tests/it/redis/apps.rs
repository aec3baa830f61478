//! Apps: each app accesses only its own keys, events and channels, and loses access when it is
//! removed.

use sojourn_control::AppRequest;
use sojourn_control::protocol::ControlResponse;

use super::{PASSWORD, start_node_with_password, start_three_nodes};
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::redis::{connect, connect_new_app, start_open_node};
use crate::harness::{TestCluster, TestNode};

const NOAUTH: &str = "-NOAUTH Authentication required.";

async fn connect_app(node: &TestNode, name: &str, password: &str) -> RespClient {
    let mut client = connect(node).await;
    assert_eq!(client.run(&["AUTH", name, password]).await, "+OK");
    client
}

#[tokio::test]
async fn app_accesses_only_its_own_keys() {
    let node = start_node_with_password().await;
    let password = node.app("blog", "blog:").await;
    let mut all = connect(&node).await;
    assert_eq!(all.run(&["AUTH", PASSWORD]).await, "+OK");
    assert_eq!(all.run_line("MSET blog:1 a shop:1 b").await, "+OK");
    let mut app = connect_app(&node, "blog", &password).await;
    assert_eq!(app.run_line("ACL WHOAMI").await, "$blog");
    assert_eq!(app.run_line("GET blog:1").await, "$a");
    const NOPERM: &str = "-NOPERM this user has no permissions to access one of the keys used as arguments: 'shop:1' \
                          does not begin with 'blog:'";
    for line in [
        "GET shop:1",
        "SET shop:1 x",
        "DEL blog:1 shop:1",
        "RENAME blog:1 shop:1",
        "WATCH shop:1",
        "MEMORY USAGE shop:1",
    ] {
        assert_eq!(app.run_line(line).await, NOPERM, "{line}");
    }
    assert_eq!(
        app.run(&["EVAL", "return redis.call('get', KEYS[1])", "1", "shop:1"])
            .await,
        NOPERM
    );
    let undeclared = app
        .run(&["EVAL", "return redis.call('get', 'shop:1')", "0"])
        .await;
    assert!(undeclared.starts_with('-'), "{undeclared}");
    assert_eq!(
        app.pipeline(&["KEYS *", "DBSIZE", "RANDOMKEY"]).await,
        ["[$blog:1]", ":1", "$blog:1"]
    );
    assert_eq!(app.run_line("SCAN 0 COUNT 100").await, "[$0, [$blog:1]]");
    assert_eq!(
        app.pipeline(&["MULTI", "SET shop:1 x", "EXEC"]).await[1],
        NOPERM
    );
    assert!(!app.run_line("CLIENT LIST").await.contains("user=default"));
    assert_eq!(app.run_line("FLUSHALL").await, "+OK");
    assert_eq!(all.run_line("KEYS *").await, "[$shop:1]");
}

/// express-session saves the session at the end of each request, perhaps after the session's end
/// and a restart.
#[tokio::test]
async fn late_save_signs_nobody_in_again() {
    let mut node = start_open_node().await;
    let mut ada = node.approved("ada@example.com").await;
    let mut app = connect(&node).await;
    let key = app
        .run_line("KEYS sess:*")
        .await
        .trim_matches(['[', ']', '$'])
        .to_owned();
    let value = app.run(&["GET", &key]).await[1..].to_owned();
    assert!(value.contains("passport"), "{key}: {value}");
    node.pass(3_660);
    for has_restarted in [false, true] {
        if has_restarted {
            node.restart().await;
            ada = ada.moved_to(&node);
        }
        let mut app = connect(&node).await;
        assert_eq!(app.run(&["SET", &key, &value, "EX", "3600"]).await, "+OK");
        assert_eq!(app.run(&["EXISTS", &key]).await, ":0");
        assert!(!ada.is_signed_in().await);
    }
}

#[tokio::test]
async fn app_enables_events_of_its_own_keys() {
    let node = start_node_with_password().await;
    let mut all = connect(&node).await;
    all.run(&["AUTH", PASSWORD]).await;
    let mut blog = connect_new_app(&node, "blog").await.1;
    let mut shop = connect_new_app(&node, "shop").await.1;
    assert_eq!(
        blog.run_line("CONFIG SET notify-keyspace-events KEA").await,
        "+OK"
    );
    assert_eq!(
        shop.run_line("CONFIG SET notify-keyspace-events Ex").await,
        "+OK"
    );
    let get = "CONFIG GET notify-keyspace-events";
    let values = [
        blog.run_line(get).await,
        shop.run_line(get).await,
        all.run_line(get).await,
    ];
    assert_eq!(
        values,
        ["AKE", "xE", ""].map(|letters| format!("[$notify-keyspace-events, ${letters}]"))
    );
    let mut listener = connect(&node).await;
    listener.run(&["AUTH", PASSWORD]).await;
    listener.run_line("PSUBSCRIBE __keyevent@*").await;
    shop.run_line("SET shop:1 a").await;
    all.pipeline(&[
        "SET shop:2 a",
        "SET other a",
        "SET blog:1 a PX 1000",
        "SET shop:3 a PX 1000",
    ])
    .await;
    assert_eq!(
        listener.read_reply().await,
        "[$pmessage, $__keyevent@*, $__keyevent@0__:set, $blog:1]"
    );
    assert_eq!(
        listener.read_reply().await,
        "[$pmessage, $__keyevent@*, $__keyevent@0__:expire, $blog:1]"
    );
    node.pass(1);
    let mut expired = [listener.read_reply().await, listener.read_reply().await];
    expired.sort();
    assert_eq!(
        expired,
        ["blog:1", "shop:3"]
            .map(|key| format!("[$pmessage, $__keyevent@*, $__keyevent@0__:expired, ${key}]"))
    );
    assert_eq!(
        blog.run(&["CONFIG", "SET", "notify-keyspace-events", ""])
            .await,
        "+OK"
    );
    assert_eq!(blog.run_line(get).await, "[$notify-keyspace-events, $]");
    assert_eq!(shop.run_line(get).await, "[$notify-keyspace-events, $xE]");
}

#[tokio::test]
async fn app_receives_events_of_its_own_keys() {
    let node = start_node_with_password().await;
    let password = node.app("blog", "blog:").await;
    let mut all = connect(&node).await;
    all.run(&["AUTH", PASSWORD]).await;
    assert_eq!(
        all.run_line("CONFIG SET notify-keyspace-events K$").await,
        "+OK"
    );
    let mut app = connect_app(&node, "blog", &password).await;
    // the app's own setting adds to the global one
    assert_eq!(
        app.run_line("CONFIG SET notify-keyspace-events Eg").await,
        "+OK"
    );
    assert_eq!(
        app.run_line("CONFIG GET notify-keyspace-events").await,
        "[$notify-keyspace-events, $g$KE]"
    );
    app.run_line("PSUBSCRIBE *").await;
    all.pipeline(&[
        "SET shop:1 a",
        "DEL shop:1",
        "SET blog:1 a",
        "PUBLISH chat hello",
    ])
    .await;
    assert_eq!(
        app.read_reply().await,
        "[$pmessage, $*, $__keyspace@0__:blog:1, $set]"
    );
    assert_eq!(
        app.read_reply().await,
        "[$pmessage, $*, $__keyevent@0__:set, $blog:1]"
    );
    // each app has its own channels, even those named like keyspace events
    let password_of_shop = node.app("shop", "shop:").await;
    let mut shop = connect_app(&node, "shop", &password_of_shop).await;
    shop.pipeline(&["SUBSCRIBE chat"]).await;
    assert_eq!(all.run_line("PUBSUB CHANNELS").await, "[]");
    let mut same = connect_app(&node, "blog", &password).await;
    let replies = same
        .pipeline(&["PUBLISH __keyevent@0__:expired shop:1", "PUBLISH chat hi"])
        .await;
    assert_eq!(replies, [":1", ":1"]);
    assert_eq!(
        app.read_reply().await,
        "[$pmessage, $*, $__keyevent@0__:expired, $shop:1]"
    );
    assert_eq!(app.read_reply().await, "[$pmessage, $*, $chat, $hi]");
    let mut other = connect_app(&node, "shop", &password_of_shop).await;
    assert_eq!(other.run_line("PUBLISH chat all").await, ":1");
    assert_eq!(shop.read_reply().await, "[$message, $chat, $all]");
}

#[tokio::test]
async fn removed_or_rotated_app_is_disconnected_everywhere() {
    let cluster = start_three_nodes().await;
    let password = cluster.nodes[0].app("blog", "blog:").await;
    let mut silent = connect_app(&cluster.nodes[1], "blog", &password).await;
    let mut busy = connect_app(&cluster.nodes[2], "blog", &password).await;
    assert_eq!(busy.run_line("SET blog:1 a").await, "+OK");
    let other = cluster.nodes[0].app("shop", "shop:").await;
    assert_eq!(silent.run_line("GET blog:1").await, "$a");
    let mut shop = connect_app(&cluster.nodes[0], "shop", &other).await;
    let rotated = cluster.nodes[0]
        .ask(AppRequest::Rotate {
            name: "blog".into(),
        })
        .await;
    assert!(rotated.is_ok(), "{rotated:?}");
    assert_eq!(
        (
            silent.read_until_closed().await,
            busy.read_until_closed().await
        ),
        (String::new(), String::new())
    );
    assert_eq!(shop.run_line("PING").await, "+PONG");
    let reply = connect(&cluster.nodes[0])
        .await
        .run(&["AUTH", "blog", &password])
        .await;
    assert!(reply.starts_with("-WRONGPASS"), "{reply}");
    assert!(
        cluster.nodes[1]
            .ask(AppRequest::Remove {
                name: "shop".into()
            })
            .await
            .is_ok()
    );
    assert_eq!(shop.read_until_closed().await, "");
}

#[tokio::test]
async fn first_app_disconnects_unauthenticated_clients() {
    let cluster = TestCluster::with(2, &[("redis.listen", "127.0.0.1:0")]).await;
    let mut clients = Vec::new();
    for node in &cluster.nodes {
        let mut client = connect(node).await;
        let mut listener = connect(node).await;
        client
            .pipeline(&["CLIENT SETNAME cart", "SET shop:1 x"])
            .await;
        listener.run_line("SUBSCRIBE news").await;
        clients.push((client, listener));
    }
    let Ok(ControlResponse::OpenClients(listed)) =
        cluster.nodes[0].ask(AppRequest::OpenClients).await
    else {
        panic!("list the clients")
    };
    let named: Vec<_> = listed
        .iter()
        .filter(|client| client.name == "cart")
        .collect();
    assert_eq!(
        (listed.len(), named.len(), named[0].command.as_str()),
        (4, 2, "set"),
        "{listed:?}"
    );
    let password = cluster.nodes[0].app("blog", "blog:").await;
    for (node, (client, listener)) in cluster.nodes.iter().zip(&mut clients) {
        client
            .send_bytes(&encode_command(&[b"GET", b"shop:1"]))
            .await;
        let reply = client.try_read_reply().await;
        assert!(
            reply.as_deref().is_none_or(|reply| reply == NOAUTH),
            "{reply:?}"
        );
        assert_eq!(listener.read_until_closed().await, "");
        let mut new = connect(node).await;
        assert_eq!(new.run_line("GET shop:1").await, NOAUTH);
        assert!(
            new.run_line("AUTH default x")
                .await
                .starts_with("-WRONGPASS")
        );
        assert!(
            new.run(&["HELLO", "3", "AUTH", "blog", &password])
                .await
                .starts_with("{$server")
        );
        assert!(new.run_line("GET shop:1").await.starts_with("-NOPERM"));
    }
    assert_eq!(
        cluster.nodes[1].ask(AppRequest::OpenClients).await,
        Ok(ControlResponse::OpenClients(Vec::new()))
    );
}

#[tokio::test]
async fn failed_auth_revokes_previous_rights() {
    let node = start_node_with_password().await;
    let password = node.app("blog", "blog:").await;
    for wrong in [
        &["AUTH", "blog", "x"][..],
        &["AUTH", "x"],
        &["HELLO", "3", "AUTH", "default", "x"],
    ] {
        for right in [&["AUTH", PASSWORD][..], &["AUTH", "blog", &password]] {
            let mut client = connect(&node).await;
            assert_eq!(client.run(right).await, "+OK");
            assert_eq!(client.run_line("GET blog:1").await, "_");
            assert!(client.run(wrong).await.starts_with("-WRONGPASS"));
            assert_eq!(client.run_line("GET blog:1").await, NOAUTH);
            assert_eq!(client.run(right).await, "+OK");
        }
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn app_and_event_changes_apply_immediately_everywhere() {
    let cluster = TestCluster::with(
        3,
        &[
            ("redis.listen", "127.0.0.1:0"),
            ("redis.password", PASSWORD),
        ],
    )
    .await;
    let mut clients = Vec::new();
    for node in &cluster.nodes {
        let mut all = connect(node).await;
        assert_eq!(all.run(&["AUTH", PASSWORD]).await, "+OK");
        clients.push((all, connect(node).await));
    }
    for n in 0..60 {
        let writer = n % 3;
        let reader = (n + 1) % 3;
        let events = ["Kg", "$E"][n % 2];
        assert_eq!(
            clients[writer]
                .0
                .run_line(&format!("CONFIG SET notify-keyspace-events {events}"))
                .await,
            "+OK"
        );
        let reply = clients[reader]
            .0
            .run_line("CONFIG GET notify-keyspace-events")
            .await;
        assert_eq!(
            reply,
            [
                "[$notify-keyspace-events, $gK]",
                "[$notify-keyspace-events, $$E]"
            ][n % 2]
        );
        let name = format!("app{n}");
        let password = cluster.nodes[writer].app(&name, &format!("{name}:")).await;
        assert_eq!(
            clients[reader].1.run(&["AUTH", &name, &password]).await,
            "+OK",
            "{n}"
        );
    }
}
