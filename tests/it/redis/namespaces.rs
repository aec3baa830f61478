//! Namespaces: how an app gets one, what it cannot reach from there, and what becomes of its keys.

use reqwest::StatusCode;
use serde_json::Value;

use super::{PASSWORD, start_node_with_password, start_three_nodes};
use crate::fixtures::redis::{
    add_namespace, connect, connect_at, connect_to, split_url, start_open_node,
};
use crate::harness::TestNode;

#[tokio::test]
async fn namespace_has_nothing_to_do_with_our_sessions() {
    let node = start_node_with_password().await;
    let mut ada = node.approved("ada@example.com").await;
    let url = add_namespace(&node, "shop").await;
    let mut shop = connect_to(&url).await;
    let mut default = connect(&node).await;
    default.run(&["AUTH", PASSWORD]).await;
    let key = default.run_line("RANDOMKEY").await[1..].to_owned();
    let value = default.run(&["GET", &key]).await[1..].to_owned();
    assert!(key.starts_with("sess:"), "{key}");

    assert_eq!(shop.run(&["GET", &key]).await, "_");
    assert_eq!(shop.run(&["SET", &key, "{}"]).await, "+OK");
    assert_eq!(shop.run_line("FLUSHALL").await, "+OK");
    assert!(ada.is_signed_in().await);

    // the app's copy names Ada, but no revocation of her sessions reaches it
    shop.run(&["SET", &key, &value]).await;
    node.done(&["session", "revoke", "--user", "ada@example.com"])
        .await;
    assert!(!ada.is_signed_in().await);
    assert_eq!(shop.run(&["GET", &key]).await, format!("${value}"));

    let events = reqwest::Client::new().get(format!("{}/api/v1/events", node.url));
    let response = events
        .basic_auth("shop", Some(split_url(&url).1))
        .send()
        .await;
    assert_eq!(
        response.expect("ask for events").status(),
        StatusCode::FORBIDDEN
    );
}

#[tokio::test]
async fn first_namespace_closes_a_port_without_password() {
    let node = start_open_node().await;
    let mut anonymous = connect(&node).await;
    assert_eq!(anonymous.run_line("SET a 1").await, "+OK");
    let refusal = node.refused(&["app", "add", "shop", "--redis"]).await;
    assert!(refusal.contains("clients without credentials"), "{refusal}");

    add_namespace(&node, "shop").await;
    node.done(&["app", "remove", "shop"]).await;
    assert!(
        connect(&node)
            .await
            .run_line("GET a")
            .await
            .starts_with("-NOAUTH")
    );
}

#[tokio::test]
async fn figures_waiters_and_tracking_stay_in_their_namespace() {
    let node = start_open_node().await;
    let shop_url = add_namespace(&node, "shop").await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    let mut shop = connect_to(&shop_url).await;
    let mut tracker = connect_to(&shop_url).await;
    tracker
        .pipeline(&["HELLO 3", "CLIENT TRACKING ON BCAST"])
        .await;
    let mut waiter = connect_to(&shop_url).await;
    waiter.send_bytes(b"BLPOP jobs 0\r\n").await;
    crate::harness::eventually("the client waits", async || {
        shop.run_line("INFO clients")
            .await
            .contains("blocked_clients:1")
    })
    .await;

    blog.pipeline(&["RPUSH jobs theirs", "GET nothing"]).await;
    let info = shop.run_line("INFO").await;
    for line in [
        "used_memory:0\r",
        "connected_clients:3\r",
        "keyspace_misses:0\r",
    ] {
        assert!(info.contains(line), "{line}: {info}");
    }
    let info = blog.run_line("INFO").await;
    for line in [
        "blocked_clients:0\r",
        "tracking_clients:0\r",
        "keyspace_misses:1\r",
    ] {
        assert!(info.contains(line), "{line}: {info}");
    }
    shop.run_line("SET own 1").await;
    assert_eq!(tracker.read_reply().await, ">[$invalidate, [$own]]");
    shop.run_line("RPUSH jobs ours").await;
    assert_eq!(waiter.read_reply().await, "[$jobs, $ours]");
}

#[tokio::test]
async fn share_limits_only_its_own_namespace() {
    let settings = [
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "1MiB"),
    ];
    let node = TestNode::with(&settings).await;
    let url = node
        .done(&["app", "add", "shop", "--redis", "--share", "1"])
        .await;
    let mut shop = connect_to(url.trim()).await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    let page = "x".repeat(20_000);
    assert_eq!(blog.run(&["SET", "a", &page]).await, "+OK");
    assert_eq!(shop.run(&["SET", "a", &page]).await, "+OK");
    assert!(shop.run_line("SET b 1").await.starts_with("-OOM"));
    assert_eq!(blog.run_line("SET b 1").await, "+OK");
    node.done(&["app", "set", "shop", "--share", "10"]).await;
    assert_eq!(shop.run_line("SET b 1").await, "+OK");
    for (share, is_full) in [("5", false), ("1", true)] {
        let set = ["app", "set", "shop", "--share", share];
        let said = node.run_with(&set, "").await.err;
        assert_eq!(said.contains("already uses more"), is_full, "{said}");
    }
}

#[tokio::test]
async fn flushall_in_a_transaction_empties_every_database() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client
        .pipeline(&[
            "SET a 1", "SELECT 7", "SET b 1", "MULTI", "FLUSHALL", "SET c 1", "EXEC",
        ])
        .await;
    assert_eq!(
        client.pipeline(&["KEYS *", "SELECT 0", "KEYS *"]).await,
        ["[$c]", "+OK", "[]"]
    );
}

#[tokio::test]
async fn keys_outlive_their_app_until_they_are_deleted() {
    let node = start_open_node().await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    blog.run_line("SET a 1").await;
    shop.pipeline(&["SET a 1", "SELECT 9", "HSET b f 1"]).await;
    assert!(
        node.done(&["app", "remove", "shop"])
            .await
            .contains("kept 2 keys")
    );
    assert_eq!(shop.try_run(&["PING"]).await, None);

    let added = node.run_with(&["app", "add", "shop", "--redis"], "").await;
    assert!(added.err.contains("already has 2 keys"), "{}", added.err);
    assert_eq!(
        connect_to(added.out.trim()).await.run_line("GET a").await,
        "$1"
    );
    node.done(&["settings", "undo"]).await;

    let deleted = node.done(&["app", "remove", "shop", "--delete-keys"]).await;
    assert_eq!(deleted, "deleted 2 keys\n");
    node.refused(&["app", "remove", "shop", "--delete-keys"])
        .await;
    assert_eq!(blog.run_line("GET a").await, "$1");
    let deleted = node.done(&["app", "remove", "blog", "--delete-keys"]).await;
    assert!(
        deleted.starts_with("removed blog") && deleted.ends_with("deleted 1 key\n"),
        "{deleted}"
    );

    node.app("wiki", "wiki:").await;
    node.refused(&["app", "remove", "wiki", "--delete-keys"])
        .await;
    node.done(&["app", "show", "wiki"]).await;
}

#[tokio::test]
async fn deleting_keys_includes_a_visitor_under_a_revoked_id() {
    let node = start_open_node().await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    let key = "PHPREDIS_SESSION:aaaaaaaaaaaaaaaaaaaaaaaaaa";
    let save_user = ["SET", key, "user_id|i:17;", "EX", "1400"];
    shop.run(&save_user).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    shop.run(&["SET", key, "cart|i:1;", "EX", "1400"]).await;

    let deleted = node.done(&["app", "remove", "shop", "--delete-keys"]).await;
    assert!(deleted.ends_with("deleted 1 key\n"), "{deleted}");
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    assert_eq!(shop.run_line("KEYS *").await, "[]");
    // the revocation still applies
    shop.run(&save_user).await;
    assert_eq!(shop.run_line("KEYS *").await, "[]");
}

#[tokio::test]
async fn file_gives_an_app_a_namespace() {
    let secret = "a-secret-of-enough-characters-0123";
    let file = format!("[apps.shop]\nredis = true\nsecret = '{secret}'");
    let node = TestNode::with_file(&file, &[]).await;
    let url = format!("redis://shop:{secret}@{}", node.automatic_redis());
    crate::harness::eventually("the port opens", async || {
        std::net::TcpStream::connect(node.automatic_redis()).is_ok()
    })
    .await;
    assert_eq!(connect_to(&url).await.run_line("SET any 1").await, "+OK");

    for (change, cause) in [
        ("apps.shop.prefixes=a:", "cannot have prefixes"),
        ("apps.shop.may_sign_in=true", "signs anybody in"),
        ("apps.shop.public=true", "has no secret"),
    ] {
        let refusal = node.refused(&["settings", "set", change]).await;
        assert!(refusal.contains(cause), "{change}: {refusal}");
    }
    let new_url = node.done(&["app", "rotate", "shop"]).await;
    let mut shop = connect_to(new_url.trim()).await;
    assert_eq!(shop.run_line("GET any").await, "$1");
    assert!(
        shop.run(&["AUTH", "shop", secret])
            .await
            .starts_with("-WRONGPASS")
    );
}

#[tokio::test]
async fn oidc_client_opens_its_namespace_with_its_secret() {
    let node = start_open_node().await;
    let add = [
        "app",
        "add",
        "forge",
        "--redis",
        "--json",
        "--callback",
        "http://localhost:9/cb",
    ];
    let added: Value = serde_json::from_str(&node.done(&add).await).expect("parse the app");
    let first = added["client_secret"].as_str().expect("get the secret");
    let url = added["redis_url"].as_str().expect("get the URL");
    assert_eq!(split_url(url).1, first);

    let second = node.done(&["app", "rotate", "forge"]).await;
    let mut client = connect(&node).await;
    for secret in [first, second.trim()] {
        assert_eq!(client.run(&["AUTH", secret]).await, "+OK");
    }
    let mut outdated = connect_to(url).await;
    node.done(&["app", "rotate", "forge", "--finish"]).await;
    assert_eq!(client.run_line("SET a 1").await, "+OK");
    assert_eq!(outdated.try_run(&["GET", "a"]).await, None);
}

#[tokio::test]
async fn star_after_a_prefix_is_no_part_of_it() {
    let node = start_open_node().await;
    let password = node
        .done(&["app", "add", "shop", "--prefix", "shop:*"])
        .await;
    let mut shop = connect(&node).await;
    shop.run(&["AUTH", password.trim()]).await;
    assert_eq!(shop.run_line("SET shop:a 1").await, "+OK");
    let changed = node
        .run_with(&["settings", "set", "apps.shop.prefixes=shop:*"], "")
        .await;
    assert!(
        changed.err.contains("a prefix is no pattern"),
        "{}",
        changed.err
    );
}

#[tokio::test]
async fn namespaces_survive_new_nodes_failover_and_restore() {
    let mut cluster = start_three_nodes().await;
    let leader = cluster.leader().await;
    let follower = &cluster.nodes[(leader + 1) % 3];
    let shop = add_namespace(follower, "shop").await;
    let blog = add_namespace(follower, "blog").await;
    let elements = "element ".repeat(5_000);
    let push = format!("RPUSH large {}", elements.trim_end());
    connect_to(&shop)
        .await
        .pipeline(&["SET a shop", "SELECT 15", &push])
        .await;
    connect_to(&blog).await.run_line("SET a blog").await;
    let assert_kept = async |node: &TestNode| {
        let mut client = connect_at(node.redis(), &shop).await;
        let replies = client.pipeline(&["GET a", "SELECT 15", "LLEN large"]).await;
        assert_eq!(replies, ["$shop", "+OK", ":5000"]);
        let mut client = connect_at(node.redis(), &blog).await;
        assert_eq!(
            client.pipeline(&["GET a", "SELECT 15", "DBSIZE"]).await,
            ["$blog", "+OK", ":0"]
        );
    };

    // a backup is made from a snapshot, which the next start reads
    let file = follower.write_file("backup", "");
    std::fs::remove_file(&file).expect("remove the file");
    follower.done(&["backup", &file]).await;
    let mut restored = TestNode::unopened("");
    restored.token = None;
    restored.done(&["restore", &file]).await;
    restored.set("redis.listen", "127.0.0.1:0");
    restored.restart().await;
    assert_kept(&restored).await;

    cluster.grow().await;
    assert_kept(&cluster.nodes[3]).await;
    cluster.nodes[leader].restart().await;
    cluster.leader().await;
    for node in &cluster.nodes {
        assert_kept(node).await;
    }
}

#[tokio::test]
async fn watch_fails_after_a_change_of_the_namespace() {
    let node = start_open_node().await;
    let mut client = connect_to(&add_namespace(&node, "shop").await).await;
    let blog = add_namespace(&node, "blog").await;
    client.run_line("WATCH a").await;
    client.run(&["AUTH", split_url(&blog).1]).await;
    let replies = client
        .pipeline(&["MULTI", "SET a 1", "EXEC", "GET a"])
        .await;
    assert_eq!(replies[3], "_");
}

#[tokio::test]
async fn default_user_cannot_publish_to_the_channels_of_an_app() {
    let node = start_open_node().await;
    let reply = connect(&node)
        .await
        .run(&["PUBLISH", "\0shop\0news", "x"])
        .await;
    assert!(reply.contains("reserved for apps"), "{reply}");
}

#[tokio::test]
async fn exchanging_prefixes_for_a_namespace_warns_of_the_keys() {
    let node = start_open_node().await;
    node.app("shop", "shop:").await;
    let changed = node.run_with(&["app", "set", "shop", "--redis"], "").await;
    assert!(
        changed.err.contains("its users are signed out"),
        "{}",
        changed.err
    );
}

#[tokio::test]
async fn status_names_an_app_that_keeps_its_old_password() {
    let node = start_open_node().await;
    let old_url = add_namespace(&node, "shop").await;
    let (_, old_password, _) = split_url(&old_url);
    let new_url = node.done(&["app", "rotate", "shop"]).await;
    let mut client = connect_to(new_url.trim()).await;
    for _ in 0..5 {
        client.run(&["AUTH", "shop", old_password]).await;
    }
    let shown = node.done(&["app", "show", "shop"]).await;
    assert!(shown.contains("sends a wrong password"), "{shown}");
}
