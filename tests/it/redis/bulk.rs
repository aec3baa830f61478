//! Bulk: large transactions, scripts and commands succeed whole, and `status` names the limit of larger ones.

use std::cell::Cell;

use sojourn_base::limits::{REDIS_ARGS_MAX, REDIS_LARGE_VALUE_BYTES_MAX, SCRIPT_BYTES_MAX};

use super::refusals::assert_one_finding;
use crate::fixtures::redis::{
    add_namespace, assert_repeats, connect, connect_at, connect_to, queue_all, start_open_node,
    transact,
};
use crate::harness::{TestCluster, TestNode, eventually, tuning};

const REFUSED: &str = "problem commands_refused: bulk work of the Redis user shop was refused:";
/// How django-cacheops invalidates the queries that a set names.
const INVALIDATE: &str = "
    local keys = redis.call('SUNION', ARGV[1])
    redis.call('UNLINK', ARGV[1])
    for first = 1, #keys, 1000 do redis.call('DEL', unpack(keys, first, math.min(first + 999, #keys))) end";

/// The keys `0` to `count - 1`, each followed by `suffix`.
fn numbered(count: usize, suffix: &str) -> String {
    Vec::from_iter((0..count).map(|n| format!("{n}{suffix}"))).join(" ")
}

#[tokio::test]
async fn transaction_has_more_than_ten_thousand_commands() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    client.run_line("MSET 0 old 10000 old").await;
    let reply = transact(&mut client, (0..=10_000).map(|n| format!("DEL {n}"))).await;
    assert_eq!(
        (reply.matches(":1").count(), reply.matches(":0").count()),
        (2, 9_999)
    );
    assert_eq!(client.run_line("DBSIZE").await, ":0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn script_counts_once_in_a_transaction() {
    const JOBS: usize = 1_200;
    let cluster = TestCluster::with(2, &[("redis.listen", "127.0.0.1:0")]).await;
    let mut client = connect(&cluster.nodes[1 - cluster.leader().await]).await;
    let script = format!(
        "redis.call('RPUSH', KEYS[1], ARGV[1]) return 1 --{}",
        "x".repeat(60_000)
    );
    let sha = client.run(&["SCRIPT", "LOAD", &script]).await;
    let add = |job| format!("EVALSHA {} 1 jobs {job}", &sha[1..]);
    assert_repeats(&transact(&mut client, (0..JOBS).map(add)).await, ":1", JOBS);
    assert_eq!(client.run_line("LRANGE jobs -2 -1").await, "[$1198, $1199]");
    let internal = client.run_line("again 0 0").await;
    assert!(internal.starts_with("-ERR unknown command"), "{internal}");
}

#[tokio::test]
async fn script_load_names_the_limit() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let longest = " ".repeat(SCRIPT_BYTES_MAX);
    let sha = client.run(&["SCRIPT", "LOAD", &longest]).await;
    assert_eq!(client.run(&["EVALSHA", &sha[1..], "0"]).await, "_");
    let refusal = client
        .run(&["SCRIPT", "LOAD", &format!("{longest} ")])
        .await;
    assert_eq!(refusal, "-ERR a script has at most 64 KiB of text");
}

#[tokio::test]
async fn status_names_the_limit_of_a_transaction() {
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    node.done(&["app", "set", "shop", "--cache", "page:"]).await;
    let mut shop = connect_to(&url).await;
    shop.run_line("MSET page:0 old page:7 old page:last old other old")
        .await;
    shop.pipeline(&["MULTI", "SET other new"]).await;
    let value = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX);
    for n in 0..8 {
        let reply = shop.run(&["SET", &format!("page:{n}"), &value]).await;
        assert_eq!(reply == "+QUEUED", n < 7, "{reply}");
    }
    let replies = shop
        .pipeline(&["SET page:last new", "EXEC", "KEYS *", "GET other"])
        .await;
    assert!(replies[1].starts_with("-EXECABORT"), "{replies:?}");
    assert_eq!(replies[2..], ["[$other]", "$old"]);
    let finding = format!("{REFUSED} a transaction has at most 3000000 arguments and 64 MiB");
    assert_one_finding(&node, &finding).await;
}

#[tokio::test]
async fn refusal_removes_thousands_of_old_values() {
    const KEYS: usize = 9_000;
    let node = TestNode::start().await;
    let url = add_namespace(&node, "shop").await;
    node.done(&["app", "set", "shop", "--cache", "page:"]).await;
    let mut shop = connect_to(&url).await;
    let set_all = |value: &str| {
        let pairs = Vec::from_iter((0..KEYS).map(|n| format!("page:{n} {value}")));
        format!("MSET {}", pairs.join(" "))
    };
    assert_eq!(shop.run_line(&set_all("old")).await, "+OK");
    queue_all(&mut shop, [set_all("new")]).await;
    let oversized = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX + 1);
    let refusal = shop.run(&["SET", "other", &oversized]).await;
    assert!(refusal.starts_with("-ERR"), "{refusal}");
    assert!(shop.run_line("EXEC").await.starts_with("-EXECABORT"));
    assert_eq!(shop.run_line("DBSIZE").await, ":0");
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn status_names_the_limit_of_a_command() {
    let node = TestNode::start().await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    let pair = format!(" k {}", "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX));
    let limit = "a command has at most 1010000 arguments and 64 MiB";
    for oversized in [
        format!("MSET{}", pair.repeat(8)),
        format!("DEL{}", " k".repeat(REDIS_ARGS_MAX)),
    ] {
        let replies = shop.pipeline(&["SET k v", &oversized, "GET k"]).await;
        assert_eq!(replies, ["+OK", &format!("-ERR {limit}"), "$v"]);
        let replies = shop
            .pipeline(&["MULTI", "DEL k", &oversized, "EXEC", "GET k"])
            .await;
        assert!(replies[3].starts_with("-EXECABORT"), "{replies:?}");
        assert_eq!(replies[4], "$v");
        assert_one_finding(&node, &format!("{REFUSED} {limit}")).await;
        node.pass(301);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn script_invalidates_a_large_tag() {
    let node = start_open_node().await;
    let mut client = connect(&node).await;
    let tag = format!("SADD tag {}", numbered(60_000, ""));
    assert_eq!(client.run_line(&tag).await, ":60000");
    client.run_line("MSET 0 old 59999 old").await;
    assert_eq!(client.run(&["EVAL", INVALIDATE, "1", "", "tag"]).await, "_");
    assert_eq!(client.run_line("DBSIZE").await, ":0");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn readers_see_all_keys_or_none() {
    const KEYS: usize = 30_000;
    let settings = [("redis.listen", "127.0.0.1:0"), ("redis.reads", "local")];
    let cluster = TestCluster::tuned(3, tuning::patient_writes(), &settings).await;
    let leader = cluster.leader().await;
    let url = add_namespace(&cluster.nodes[leader], "shop").await;
    let mut blog = connect_to(&add_namespace(&cluster.nodes[leader], "blog").await).await;
    let follower = &cluster.nodes[(leader + 1) % 3];
    let mut writer = connect_at(follower.redis(), &url).await;
    let mut reader = connect_to(&url).await;
    let is_over = Cell::new(false);
    let write = async {
        let mset = format!("MSET {}", numbered(KEYS, " v"));
        assert_eq!(writer.run_line(&mset).await, "+OK");
        let deletions = (0..KEYS).map(|n| format!("DEL {n}"));
        assert_repeats(&transact(&mut writer, deletions).await, ":1", KEYS);
        assert_eq!(writer.run_line(&mset).await, "+OK");
        let del = format!("DEL {}", numbered(KEYS, ""));
        assert_eq!(writer.run_line(&del).await, format!(":{KEYS}"));
        is_over.set(true);
    };
    let read = async {
        // so many that the node looks them up in several turns
        let sample = Vec::from_iter((0..KEYS).step_by(20).map(|n| n.to_string()));
        let exists = format!("EXISTS {}", sample.join(" "));
        while !is_over.get() {
            let found = reader.run_line(&exists).await;
            assert!(found == ":0" || found == ":1500", "{found}");
            assert_eq!(blog.run_line("SET sess:ada v").await, "+OK");
        }
    };
    tokio::join!(write, read);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn count_of_keys_has_no_part_of_a_change() {
    const LASTING: usize = 10_000;
    const CHANGING: usize = 1_100;
    let settings = [("redis.listen", "127.0.0.1:0")];
    let node = TestNode::tuned(tuning::patient_writes(), &settings).await;
    let url = add_namespace(&node, "shop").await;
    let mut writer = connect_to(&url).await;
    let mut reader = connect_to(&url).await;
    let fill = format!("MSET {}", numbered(LASTING, "-lasting v"));
    assert_eq!(writer.run_line(&fill).await, "+OK");
    let is_over = Cell::new(false);
    let write = async {
        let mset = format!("MSET {}", numbered(CHANGING, " v"));
        let del = format!("DEL {}", numbered(CHANGING, ""));
        while !is_over.get() {
            assert_eq!(writer.run_line(&mset).await, "+OK");
            assert_eq!(writer.run_line(&del).await, format!(":{CHANGING}"));
        }
    };
    let read = async {
        let whole = [LASTING, LASTING + CHANGING].map(|count| format!(":{count}"));
        for _ in 0..5 {
            let count = reader.run_line("DBSIZE").await;
            assert!(whole.contains(&count), "{count}");
        }
        is_over.set(true);
    };
    tokio::join!(write, read);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn largest_entry_reaches_all_nodes_and_survives_restarts() {
    let settings = [("redis.listen", "127.0.0.1:0")];
    let mut cluster = TestCluster::tuned(3, tuning::patient_writes(), &settings).await;
    let leader = cluster.leader().await;
    let absent = (leader + 2) % 3;
    let mut client = connect(&cluster.nodes[(leader + 1) % 3]).await;
    cluster.nodes[absent].stop().await;
    let value = "x".repeat(8_000_000);
    let sets = (0..8).map(|n| format!("SET {n} {value}"));
    let copy = "COPY 0 8".to_owned();
    let reply = transact(&mut client, sets.chain([copy])).await;
    assert_eq!(reply, format!("[{}:1]", "+OK, ".repeat(8)));
    cluster.nodes[absent].open().await;
    cluster.nodes[(leader + 1) % 3].restart().await;
    for node in &cluster.nodes {
        let mut client = connect(node).await;
        let has_all = async || client.pipeline(&["DBSIZE", "STRLEN 8"]).await == [":9", ":8000000"];
        eventually("the node has all keys", has_all).await;
    }
}
