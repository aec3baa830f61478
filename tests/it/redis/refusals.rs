//! Refusals: the operator learns of an app whose commands fail, and a full app keeps its users signed in.

use serde_json::Value;

use super::{start_node_with_password, start_three_nodes};
use crate::fixtures::redis::app_sessions::session_of;
use crate::fixtures::redis::connect_new_app;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::TestNode;

/// Its ID must not appear in anything that an operator reads.
const FOREIGN_SESSION: &str = "PHPREDIS_SESSION:5f0c1d2e3a4b5c6d7e8f9a0b1c";

async fn start_small_node() -> TestNode {
    TestNode::with(&[
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.memory_max", "1MiB"),
    ])
    .await
}

/// Stores values of 10,000 bytes under these numbers. Returns whether all were accepted.
async fn store_pages(shop: &mut RespClient, numbers: std::ops::Range<u32>) -> bool {
    let page = "x".repeat(10_000);
    for number in numbers {
        let reply = shop.run(&["SET", &format!("shop:{number}"), &page]).await;
        if reply != "+OK" {
            assert!(reply.starts_with("-OOM"), "{reply}");
            return false;
        }
    }
    true
}

#[tokio::test]
async fn full_app_saves_sessions_that_do_not_grow() {
    let node = start_small_node().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    let session =
        |visits: u32| format!(r#"{{"cookie":{{}},"passport":{{"user":"17"}},"visits":{visits}}}"#);
    assert_eq!(shop.run(&["SET", "shop:ada", &session(1)]).await, "+OK");
    let anonymous = "x".repeat(session(1).len());
    assert_eq!(shop.run(&["SET", "shop:bob", &anonymous]).await, "+OK");
    assert!(!store_pages(&mut shop, 0..100).await);

    for save in [
        ["SET", "shop:ada", &session(2), "KEEPTTL"],
        ["SETEX", "shop:ada", "600", &session(3)],
        ["PSETEX", "shop:ada", "600000", &session(4)],
    ] {
        assert_eq!(shop.run(&save).await, "+OK", "{save:?}");
    }
    let larger = format!("{}{}", session(5), " ".repeat(100));
    for save in [
        ["SET", "shop:ada", &larger],
        ["SET", "shop:bob", &session(1)],
        ["SET", "shop:new", ""],
        ["APPEND", "shop:ada", "x"],
    ] {
        assert!(shop.run(&save).await.starts_with("-OOM"), "{save:?}");
    }
    let stored = shop.run_line("GET shop:ada").await;
    assert_eq!(stored, format!("${}", session(4)));
    assert_eq!(shop.run_line("EXPIRE shop:ada 1200").await, ":1");
    assert_eq!(shop.run_line("DEL shop:ada").await, ":1");
}

#[tokio::test]
async fn full_app_finishes_scripts_within_a_reserve() {
    let node = start_small_node().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    // the memory is full, with little to spare
    for bytes in [10_000, 100] {
        let value = "x".repeat(bytes);
        for number in 0.. {
            let reply = shop
                .run(&["SET", &format!("shop:{bytes}:{number}"), &value])
                .await;
            if reply != "+OK" {
                break;
            }
        }
        if bytes == 10_000 {
            assert_eq!(shop.run_line("DEL shop:10000:0").await, ":1");
        }
    }
    let finish = "redis.call('DEL', KEYS[1]) return redis.call('SET', KEYS[2], ARGV[1])";
    let result = "x".repeat(2_000);
    let mut finished = 0;
    for job in 0..20 {
        let [lock, done] = [format!("shop:100:{job}"), format!("shop:done:{job}")];
        let reply = shop
            .run(&["EVAL", finish, "2", &lock, &done, &result])
            .await;
        if reply != "+OK" {
            assert!(reply.starts_with("-OOM"), "{reply}");
            assert_eq!(shop.run(&["EXISTS", &lock]).await, ":1");
            break;
        }
        finished += 1;
    }
    assert!((2..20).contains(&finished), "{finished}");
}

/// The findings of `status` about an app, as `problem KIND: MESSAGE` or `note KIND: MESSAGE`.
pub(super) async fn list_findings(node: &TestNode, app: &str) -> Vec<String> {
    let output = node.run_with(&["status", "--json"], "").await;
    let report: Value = serde_json::from_str(&output.out).expect("parse the report");
    let mut lines = Vec::new();
    for (member, severity) in [("problems", "problem"), ("notes", "note")] {
        let findings = report[member].as_array().expect("get the findings");
        for finding in findings.iter().filter(|finding| finding["app"] == app) {
            let text = |member: &str| finding[member].as_str().expect("get a text").to_owned();
            lines.push(format!("{severity} {}: {}", text("kind"), text("message")));
        }
    }
    lines
}

pub(super) async fn assert_one_finding(node: &TestNode, start: &str) {
    let findings = list_findings(node, "shop").await;
    assert!(
        findings.len() == 1 && findings[0].starts_with(start),
        "{findings:?}"
    );
}

#[tokio::test]
async fn status_names_a_share_before_it_is_full() {
    let node = start_small_node().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    assert!(store_pages(&mut shop, 0..36).await);
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);

    assert!(store_pages(&mut shop, 36..44).await);
    assert_one_finding(&node, "note share_filling: the app shop uses 8").await;

    assert!(store_pages(&mut shop, 44..46).await);
    assert_one_finding(&node, "problem share_full: the app shop uses 9").await;

    assert!(!store_pages(&mut shop, 46..100).await);
    assert_one_finding(&node, "problem share_full: the app shop uses 10").await;
    let shown = node.done(&["app", "show", "shop"]).await;
    assert!(shown.contains("app set NAME --share PERCENT"), "{shown}");
    assert!(shown.contains("app set NAME --cache PREFIX"), "{shown}");

    // the problem stays while the share hovers just below its limit
    for _ in 0..5 {
        assert!(!store_pages(&mut shop, 99..100).await);
    }
    assert_eq!(shop.run_line("DEL shop:0 shop:1").await, ":2");
    assert_one_finding(&node, "problem share_full: the app shop uses 9").await;

    node.done(&["app", "set", "shop", "--share", "80"]).await;
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}

#[tokio::test]
async fn repeated_refusals_are_named_without_their_keys() {
    const FOREIGN: &str =
        "problem commands_refused: commands of the Redis user shop keep being refused: the key";
    let node = start_node_with_password().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    connect_new_app(&node, "blog").await;
    let large = "x".repeat(1_100_000);
    let xgroup = "problem commands_refused: commands of the Redis user shop keep being refused: Sojourn has no \
                command XGROUP";
    let script = format!("return redis.call('GET', '{FOREIGN_SESSION}')");
    let with_prefix = format!("{FOREIGN} PHPREDIS_SESSION:… has none of its prefixes");
    let unknown = "note commands_unknown: commands of the Redis user shop keep being refused: Sojourn has no \
                   command XINFO";
    for (command, finding) in [
        (&["GET", FOREIGN_SESSION][..], &*with_prefix),
        (&["BLPOP", "shop:jobs", FOREIGN_SESSION, "1"], &with_prefix),
        (&["WATCH", FOREIGN_SESSION], &with_prefix),
        (
            &["XINFO", FOREIGN_SESSION, "the script's result is too large"],
            unknown,
        ),
        (&["EVAL", &script, "0"], &format!("{FOREIGN} of a script")),
        (
            &["SADD", "shop:5f0c1d2e3a4b", &large],
            "problem commands_refused: ",
        ),
        (
            &["xgroup", "CREATE", FOREIGN_SESSION, "workers", "$"],
            xgroup,
        ),
        (&["EVAL", "return redis.call('xgroup')", "0"], xgroup),
    ] {
        for _ in 0..4 {
            assert!(shop.run(command).await.starts_with('-'));
        }
        assert_eq!(list_findings(&node, "shop").await, [""; 0]);
        shop.run(command).await;
        assert_one_finding(&node, finding).await;
        let shown = node.done(&["app", "show", "shop"]).await;
        assert!(shown.contains("keep being refused"), "{shown}");
        assert!(!shown.contains("5f0c1d"), "{shown}");
        let other = node.done(&["app", "show", "blog"]).await;
        assert!(!other.contains("refused"), "{other}");
        node.pass(301);
    }
}

#[tokio::test]
async fn refusals_in_transactions_are_named_on_every_node() {
    let cluster = start_three_nodes().await;
    let (_, mut shop) = connect_new_app(&cluster.nodes[1], "shop").await;
    for _ in 0..5 {
        shop.pipeline(&["MULTI", "LPOP webhook_sender_queue", "EXEC"])
            .await;
    }
    for node in &cluster.nodes {
        assert_one_finding(node, "problem commands_refused: ").await;
    }
}

#[tokio::test]
async fn unknown_command_in_transactions_is_a_problem() {
    let node = start_node_with_password().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    for _ in 0..5 {
        shop.run_line("PFCOUNT shop:seen").await;
    }
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
    for _ in 0..5 {
        shop.pipeline(&["MULTI", "PFADD shop:seen ada", "EXEC"])
            .await;
    }
    assert_one_finding(&node, "problem commands_refused: ").await;
}

#[tokio::test]
async fn first_refused_overwrite_is_a_problem() {
    const OLD_VALUE: &str = "problem commands_refused: the Redis user shop may read an old value";
    let node = start_node_with_password().await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    shop.run_line("MSET shop:5f0c1d old").await;
    let session = session_of(&"x".repeat(1 << 20));
    let large = "x".repeat(10 << 20);
    let grow = "redis.call('SETRANGE', KEYS[1], 9e6, 'x')";
    for refused in [
        &["SET", "shop:5f0c1d", &session][..],
        &["SETEX", "shop:5f0c1d", "60", &large],
        &["MSET", "shop:a", &large, "shop:5f0c1d", "new"],
        &["EVAL", grow, "1", "shop:5f0c1d"],
    ] {
        assert_eq!(list_findings(&node, "shop").await, [""; 0]);
        assert!(shop.run(refused).await.starts_with("-ERR"));
        assert_one_finding(&node, OLD_VALUE).await;
        let shown = node.done(&["app", "show", "shop"]).await;
        assert!(!shown.contains("5f0c1d"), "{shown}");
        assert_eq!(shop.run_line("GET shop:5f0c1d").await, "$old");
        node.pass(301);
    }
    // a new key has no old value, and another app's key is not looked up
    let (_, mut blog) = connect_new_app(&node, "blog").await;
    for key in ["blog:new", "shop:5f0c1d"] {
        assert!(blog.run(&["SET", key, &large]).await.starts_with("-ERR"));
    }
    assert_eq!(list_findings(&node, "blog").await, [""; 0]);
}

#[tokio::test]
async fn client_without_a_password_causes_no_finding() {
    let node = start_node_with_password().await;
    let mut stranger = RespClient::connect(node.redis()).await;
    for _ in 0..5 {
        assert!(
            stranger
                .run_line("XGROUP a")
                .await
                .starts_with("-ERR unknown")
        );
    }
    assert_eq!(list_findings(&node, "default").await, [""; 0]);
}
