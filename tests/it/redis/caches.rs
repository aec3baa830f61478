//! Caches: the keys that an operator has named make room, and nothing else is ever evicted.

use std::ops::Range;

use sojourn_base::limits::{REDIS_BULK_BYTES_MAX, REDIS_REQUEST_BYTES_MAX};
use sojourn_store::jobs::Job;

use super::operators::info_number;
use super::refusals::{assert_one_finding, list_findings};
use crate::fixtures::redis::app_sessions::save;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, connect_new_app};
use crate::harness::{TestCluster, TestNode, eventually};

/// An app's share holds 49 pages.
const SMALL_STORE: [(&str, &str); 2] = [
    ("redis.listen", "127.0.0.1:0"),
    ("sessions.memory_max", "1MiB"),
];
const SHARE_BYTES: u64 = 512 << 10;
const PAGE_BYTES: usize = 10_000;
const SESSION: &str = r#"{"cookie":{"originalMaxAge":null},"passport":{"user":"17"}}"#;

pub(super) async fn start_shop(flags: &[&str]) -> (TestNode, String, RespClient) {
    let node = TestNode::with(&SMALL_STORE).await;
    let add = [&["app", "add", "shop", "--redis", "--yes"][..], flags].concat();
    let url = node.done(&add).await.trim_end().to_owned();
    let shop = connect_at(node.redis(), &url).await;
    (node, url, shop)
}

/// Returns how many were refused.
pub(super) async fn store_pages(
    client: &mut RespClient,
    prefix: &str,
    numbers: Range<u32>,
) -> usize {
    let page = "x".repeat(PAGE_BYTES);
    let mut refused = 0;
    for number in numbers {
        let key = format!("{prefix}{number}");
        let reply = client.run(&["SET", &key, &page]).await;
        assert!(reply == "+OK" || reply.starts_with("-OOM"), "{reply}");
        refused += usize::from(reply != "+OK");
    }
    refused
}

async fn list_keys(client: &mut RespClient) -> String {
    client.run_line("KEYS *").await
}

#[tokio::test]
async fn cache_makes_room_once_it_is_named() {
    let (node, _, mut shop) = start_shop(&["--session-prefix", "page:login:"]).await;
    save(&mut shop, "page:ada", SESSION).await;
    let others = [
        "HSET page:login:bob user 18",
        "EXPIRE page:login:bob 3600",
        "RPUSH page:queue job",
        "SADD page:tags a",
        "ZADD page:later 1 job",
        "SET counter 1",
        "HSET page:hash field value",
    ];
    shop.pipeline(&others).await;
    assert!(store_pages(&mut shop, "page:", 0..60).await > 0);
    assert_eq!(info_number(&mut shop, "stats", "evicted_keys").await, 0);

    let set = node
        .run_with(&["app", "set", "shop", "--cache", "page:*"], "")
        .await;
    assert!(set.err.contains("locks, job hashes"), "{}", set.err);
    assert_eq!(store_pages(&mut shop, "page:", 60..200).await, 0);
    save(&mut shop, "sess:new", SESSION).await;
    let kept =
        "EXISTS page:ada page:login:bob page:queue page:tags page:later counter page:160 page:199";
    assert_eq!(shop.run_line(kept).await, ":8");
    assert_eq!(
        shop.run_line("EXISTS page:hash page:0 page:150").await,
        ":0"
    );
    assert!(info_number(&mut shop, "memory", "used_memory").await <= SHARE_BYTES);
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
    let policy = shop.run_line("CONFIG GET maxmemory-policy").await;
    assert_eq!(policy, "[$maxmemory-policy, $noeviction]");

    node.done(&["app", "set", "shop", "--cache", ""]).await;
    assert!(store_pages(&mut shop, "page:", 200..210).await > 0);
}

/// Stores sessions of Rails without a lifetime, with twice the app's memory. Returns the last reply.
async fn store_endless_visits(client: &mut RespClient) -> String {
    let visit = format!(r#"{{"_csrf_token":"{}"}}"#, "t".repeat(PAGE_BYTES));
    let mut reply = String::new();
    for number in 0..100 {
        let key = format!("page:visit{number}");
        reply = client.run(&["SET", &key, &visit]).await;
    }
    reply
}

#[tokio::test]
async fn endless_sessions_are_named_and_those_of_visitors_evicted() {
    let (node, _, mut shop) = start_shop(&[]).await;
    node.run_job(Job::SessionIndex).await;
    save(&mut shop, "page:expiring", r#"{"_csrf_token":"t"}"#).await;
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
    shop.run(&["SET", "page:ada", SESSION]).await;
    let note = "note sessions_endless: the app shop has sessions without a lifetime (1, ";
    assert_one_finding(&node, note).await;
    let own_user = r#"{"_csrf_token":"t","who":18}"#;
    shop.run(&["SET", "page:bob", own_user]).await;
    let likely_user = r#"{"_csrf_token":"t","current_user_id":19}"#;
    shop.run(&["SET", "page:cy", likely_user]).await;
    assert!(store_endless_visits(&mut shop).await.starts_with("-OOM"));
    let problem = list_findings(&node, "shop").await.remove(0);
    assert!(
        problem.starts_with("problem share_full") && problem.contains("without a lifetime"),
        "{problem}"
    );

    // the sessions are not judged again yet, so Bob's is still stored as a visitor's
    let set = "app set shop --cache=page: --session-user=passport/user --session-user=who";
    node.done(&set.split(' ').collect::<Vec<_>>()).await;
    assert_eq!(store_endless_visits(&mut shop).await, "+OK");
    let kept = "EXISTS page:expiring page:ada page:bob page:cy page:visit99";
    let replies = shop.pipeline(&[kept, "EXISTS page:visit0"]).await;
    assert_eq!(replies, [":5", ":0"]);
}

#[tokio::test]
async fn app_is_refused_when_nothing_is_left_to_evict() {
    let (node, _, mut shop) = start_shop(&["--cache-db", "1"]).await;
    shop.run_line("SELECT 1").await;
    assert_eq!(store_pages(&mut shop, "", 0..60).await, 0);
    shop.run_line("SELECT 0").await;
    assert_eq!(store_pages(&mut shop, "", 0..46).await, 0);
    let findings = list_findings(&node, "shop").await;
    assert!(
        findings[0].starts_with("problem share_full"),
        "{findings:?}"
    );
    assert_eq!(store_pages(&mut shop, "", 46..60).await, 10);
    assert_eq!(shop.pipeline(&["SELECT 1", "DBSIZE"]).await, ["+OK", ":0"]);
    let shown = node.done(&["app", "show", "shop"]).await;
    assert!(shown.contains("no key is in its cache"), "{shown}");
}

#[tokio::test]
async fn known_queues_keep_their_jobs_in_a_cached_database() {
    let (_node, _, mut shop) = start_shop(&["--cache-db", "0", "--cache", "rq:results:"]).await;
    let hashes = [
        "unacked",
        "bull:mail:1",
        "bq:mail:jobs",
        "huey.results.shop",
        "redbeat:daily",
    ];
    let strings = [
        "celery-task-meta-1",
        "bq:mail:id",
        "arq:job:1",
        "stat:processed",
    ];
    for key in hashes {
        shop.run(&["HSET", key, "1", "job"]).await;
    }
    for key in strings.iter().chain(&["rq:results:1"]) {
        shop.run(&["SET", key, "1"]).await;
    }
    assert_eq!(store_pages(&mut shop, "", 0..55).await, 0);
    for key in hashes.iter().chain(&strings) {
        assert_eq!(shop.run(&["EXISTS", key]).await, ":1", "{key}");
    }
    assert_eq!(shop.run_line("EXISTS rq:results:1 0").await, ":0");
}

#[tokio::test]
async fn nearly_empty_cache_keeps_its_locks() {
    let (_node, _, mut shop) = start_shop(&["--cache", "page:"]).await;
    // other keys use 94 % of the share, and the cache may have 5 %
    assert_eq!(store_pages(&mut shop, "result:", 0..47).await, 0);
    let writes = [
        "SET page:lock ada NX",
        "MSET page:a 1 page:count 1",
        "HSET page:hash field 1",
    ];
    assert_eq!(shop.pipeline(&writes).await, ["+OK", "+OK", ":1"]);
    assert_eq!(store_pages(&mut shop, "page:", 0..1).await, 0);
    assert_eq!(store_pages(&mut shop, "result:", 47..48).await, 0);

    for refused in [
        "SET page:a 2",
        "INCR page:count",
        "HSET page:hash field 2",
        "SET page:other bob NX",
    ] {
        let reply = shop.run_line(refused).await;
        assert!(reply.starts_with("-OOM"), "{refused}: {reply}");
    }
    assert_eq!(
        shop.run_line("EXISTS page:a page:count page:hash").await,
        ":0"
    );
    let attempts = [
        "SET page:lock bob NX",
        "MULTI",
        "SETNX page:lock bob",
        "EXPIRE page:lock 60",
        "EXEC",
    ];
    let replies = shop.pipeline(&attempts).await;
    assert_eq!([&replies[0], &replies[4]], ["_", "[:0, :1]"]);
    let script = "return redis.call('SET', KEYS[1], 'bob', 'NX')";
    assert_eq!(shop.run(&["EVAL", script, "1", "page:lock"]).await, "_");
    let others = [
        "SET page:lock ada XX EX 60",
        "RPUSH page:queue job",
        "SET other 1",
    ];
    assert_eq!(shop.pipeline(&others).await, ["+OK", ":1", "+OK"]);
    assert_eq!(shop.run(&["SET", "page:ada", SESSION]).await, "+OK");
    assert_eq!(shop.run_line("EXISTS page:lock page:0").await, ":2");

    // at the limit, the cache still makes room
    assert_eq!(store_pages(&mut shop, "result:", 48..49).await, 0);
    assert_eq!(shop.run(&["SET", "sess:new", SESSION]).await, "+OK");
    assert_eq!(shop.run_line("EXISTS page:0").await, ":0");
}

#[tokio::test]
async fn nearly_full_store_keeps_the_locks_of_a_cache() {
    let (_node, _, mut shop) = start_shop(&["--cache", "page:", "--share", "100"]).await;
    assert_eq!(shop.run_line("SET page:lock ada NX").await, "+OK");
    let mut results = 0..;
    while shop.run_line("INCR page:count").await.starts_with(':') {
        let number = results.next().expect("count the results");
        assert_eq!(
            store_pages(&mut shop, "result:", number..number + 1).await,
            0
        );
    }
    assert_eq!(shop.run_line("GET page:lock").await, "$ada");
}

#[tokio::test]
async fn status_names_the_sets_that_fill_a_cache() {
    let (node, _, mut shop) = start_shop(&["--cache-db", "1"]).await;
    shop.run_line("SELECT 1").await;
    let member = "x".repeat(PAGE_BYTES);
    for user in 0..47 {
        let key = format!("laravel_cache_:tag:user:{user}:entries");
        assert_eq!(shop.run(&["ZADD", &key, "1", &member]).await, ":1");
    }
    let status = node.run_with(&["status"], "").await.out;
    let status = status.split_whitespace().collect::<Vec<_>>().join(" ");
    for part in [
        "KiB under laravel_cache_: in database 1",
        "cache:prune-stale-tags",
        "also those of locks",
    ] {
        assert!(status.contains(part), "{status}");
    }
}

#[tokio::test]
async fn restore_drops_only_the_cache() {
    let (node, _, mut shop) = start_shop(&["--cache", "page:"]).await;
    store_pages(&mut shop, "page:", 0..2).await;
    store_pages(&mut shop, "stock:", 0..1).await;
    assert_eq!(shop.run(&["SET", "page:user", SESSION]).await, "+OK");
    let folder = tempfile::tempdir().expect("create a folder");
    let file = folder.path().join("backup").display().to_string();
    node.done(&["backup", &file]).await;
    let restore = ["restore", &file, "--keep-app-sessions", "--dry-run"];
    let report = node.done(&restore).await;
    let (kept, dropped) = report.split_once("outdated").expect("find the section");
    assert!(kept.contains("stock:*") && kept.contains("app shop"));
    assert!(!kept.contains("page:*"), "{report}");
    let row = dropped.lines().find(|line| line.contains("caches of apps"));
    assert!(row.is_some_and(|row| row.ends_with(" 2")), "{report}");

    for (prefix, has_sessions) in [("page:", true), ("stock:", false)] {
        let report = node
            .done(&[&restore[..], &["--drop-keys", prefix]].concat())
            .await;
        assert_eq!(
            report.contains("deletes sessions of shop\n"),
            has_sessions,
            "{report}"
        );
    }
}

#[tokio::test]
async fn smaller_share_shrinks_an_idle_cache() {
    let node = TestNode::with(&SMALL_STORE).await;
    let (_, mut shop) = connect_new_app(&node, "shop").await;
    node.done(&["app", "set", "shop", "--cache", "shop:page:"])
        .await;
    assert_eq!(store_pages(&mut shop, "shop:page:", 0..40).await, 0);
    node.done(&["app", "set", "shop", "--share", "10"]).await;
    let is_smaller = async || shop.run_line("DBSIZE").await == ":9";
    eventually("the cache fits its share", is_smaller).await;
}

#[tokio::test]
async fn full_caches_leave_room_for_other_apps() {
    let (node, _, mut shop) = start_shop(&["--cache-db", "0", "--share", "100"]).await;
    assert_eq!(store_pages(&mut shop, "", 0..120).await, 0);
    let status = node.run_with(&["status"], "").await.out;
    assert!(!status.contains("memory_max"), "{status}");
    let mut blog = connect_at(node.redis(), &add_namespace(&node, "blog").await).await;
    assert_eq!(store_pages(&mut blog, "", 0..40).await, 0);
    assert_eq!(blog.run_line("DBSIZE").await, ":40");
    assert!(node.person("ada@example.com").await.is_signed_in().await);
    assert!(info_number(&mut shop, "memory", "used_memory").await < SHARE_BYTES);
    assert_eq!(info_number(&mut blog, "stats", "evicted_keys").await, 0);
}

#[tokio::test]
async fn clients_and_metrics_learn_of_evictions() {
    let (node, url, mut shop) = start_shop(&["--cache", "page:"]).await;
    shop.run_line("CONFIG SET notify-keyspace-events Ee").await;
    store_pages(&mut shop, "page:", 0..1).await;
    let mut subscriber = connect_at(node.redis(), &url).await;
    subscriber
        .run_line("SUBSCRIBE __keyevent@0__:evicted")
        .await;
    let mut reader = connect_at(node.redis(), &url).await;
    reader.run_line("HELLO 3").await;
    reader
        .pipeline(&["CLIENT TRACKING ON", "STRLEN page:0"])
        .await;
    let mut watcher = connect_at(node.redis(), &url).await;
    watcher.run_line("WATCH page:0").await;

    store_pages(&mut shop, "page:", 1..60).await;
    let event = "[$message, $__keyevent@0__:evicted, $page:0]";
    assert_eq!(subscriber.read_reply().await, event);
    assert_eq!(reader.read_reply().await, ">[$invalidate, [$page:0]]");
    let transaction = watcher.pipeline(&["MULTI", "SET done 1", "EXEC"]).await;
    assert_eq!(shop.run_line("EXISTS done").await, ":0", "{transaction:?}");
    let evicted = info_number(&mut shop, "stats", "evicted_keys").await;
    assert_eq!(shop.run_line("DBSIZE").await, format!(":{}", 60 - evicted));

    node.run_job(Job::Metrics).await;
    let response = reqwest::get(node.metrics_url()).await.expect("get metrics");
    let metrics = response.text().await.expect("read the text");
    // the nodes of all tests share their metrics
    for name in [
        "app_memory_bytes",
        "app_cache_bytes",
        "app_share_bytes",
        "redis_evicted_keys_total",
    ] {
        assert!(
            metrics.contains(&format!("sojourn_{name}{{app=\"shop\"}}")),
            "{name}"
        );
    }
}

#[tokio::test]
async fn removed_app_has_no_gauges() {
    let node = TestNode::with(&SMALL_STORE).await;
    let has_gauges = async || {
        node.run_job(Job::Metrics).await;
        let response = reqwest::get(node.metrics_url()).await.expect("get metrics");
        let metrics = response.text().await.expect("read the text");
        metrics.contains("_bytes{app=\"short-lived\"}")
    };
    add_namespace(&node, "short-lived").await;
    assert!(has_gauges().await);
    node.done(&["app", "remove", "short-lived"]).await;
    assert!(!has_gauges().await);
}

#[tokio::test]
async fn skipped_commands_leave_no_old_value_in_the_cache() {
    let (node, _, mut shop) = start_shop(&["--cache", "page:"]).await;
    let large = "x".repeat(REDIS_BULK_BYTES_MAX + 1);
    shop.run_line("MSET page:a 1 page:b 1 page:c 1 other 1")
        .await;
    shop.run_line("HSET page:hash field 1").await;
    for words in [
        &["MSET", "page:a", &large, "page:b", "2"][..],
        &["HSET", "page:hash", "field", &large],
    ] {
        let refusal = shop.run(words).await;
        assert!(refusal.starts_with("-ERR string exceeds"), "{refusal}");
    }
    assert_eq!(shop.run_line("EXISTS page:a page:b page:hash").await, ":0");
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);

    shop.run(&["SET", "page:ada", SESSION]).await;
    shop.run(&["MSET", "page:ada", &large, "other", "2"]).await;
    assert_eq!(shop.run_line("EXISTS page:ada page:c other").await, ":3");
}

#[tokio::test]
async fn refused_transactions_leave_no_old_value_in_the_cache() {
    let (_node, _, mut shop) = start_shop(&["--cache-db", "1"]).await;
    let beyond_the_share = "x".repeat(SHARE_BYTES as usize);
    let half_a_request = "x".repeat(REDIS_REQUEST_BYTES_MAX / 2);
    let skipped = "x".repeat(REDIS_BULK_BYTES_MAX + 1);
    for value in [&beyond_the_share, &half_a_request, &skipped] {
        let store = "MSET before 1 a 1 b 1 after 1 other 1";
        shop.pipeline(&["SELECT 1", store, "SELECT 0", store]).await;
        shop.pipeline(&["MULTI", "SET other 2", "SELECT 1", "SET before 2"])
            .await;
        for key in ["a", "b"] {
            shop.run(&["SET", key, value]).await;
        }
        shop.run_line("SET after 2").await;
        let refusal = shop.run_line("EXEC").await;
        assert!(refusal.starts_with("-EXECABORT"), "{refusal}");
        let left = shop.pipeline(&["DBSIZE", "SELECT 1", "KEYS *"]).await;
        assert_eq!(left, [":5", "+OK", "[$other]"], "{} bytes", value.len());
    }
}

#[tokio::test]
async fn next_leader_continues_with_the_oldest_keys() {
    let mut cluster = TestCluster::with(3, &SMALL_STORE).await;
    let first = cluster.leader().await;
    let add = ["app", "add", "shop", "--redis", "--yes", "--cache-db", "0"];
    let url = cluster.nodes[first].done(&add).await.trim_end().to_owned();
    let mut followers = Vec::new();
    for at in (0..3).filter(|at| *at != first) {
        followers.push(connect_at(cluster.nodes[at].redis(), &url).await);
    }
    followers[0].run(&["SET", "sess:ada", SESSION]).await;
    assert_eq!(store_pages(&mut followers[0], "", 0..70).await, 0);
    cluster.nodes[first].stop().await;
    cluster.leader().await;
    assert_eq!(store_pages(&mut followers[1], "", 70..90).await, 0);
    cluster.nodes[first].open().await;

    let keys = list_keys(&mut followers[0]).await;
    for node in &cluster.nodes {
        let mut shop = connect_at(node.redis(), &url).await;
        assert_eq!(list_keys(&mut shop).await, keys);
        assert_eq!(shop.run_line("EXISTS sess:ada 50 89").await, ":3");
        assert_eq!(shop.run_line("EXISTS 0 35").await, ":0");
    }
    for follower in &mut followers {
        assert!(info_number(follower, "stats", "evicted_keys").await >= 40);
    }
}

#[tokio::test]
async fn restarted_node_knows_the_cache_of_its_file() {
    let secret = "a-secret-of-enough-characters-0123";
    let file = format!("[apps.shop]\nredis = true\nsecret = '{secret}'\ncache_dbs = [0]");
    let mut node = TestNode::with_file(&file, &SMALL_STORE).await;
    let url = format!("redis://shop:{secret}@{}", node.redis());
    let mut shop = connect_at(node.redis(), &url).await;
    assert_eq!(store_pages(&mut shop, "", 0..40).await, 0);
    drop(shop);
    node.restart().await;
    let mut shop = connect_at(node.redis(), &url).await;
    assert_eq!(store_pages(&mut shop, "", 40..70).await, 0);
    assert_eq!(shop.run_line("EXISTS 0 15").await, ":0");
    assert_eq!(shop.run_line("EXISTS 30 69").await, ":2");
}

#[tokio::test]
async fn caches_that_cannot_work_are_refused() {
    let node = TestNode::with(&SMALL_STORE).await;
    node.app("shop", "shop:").await;
    node.app("worker", "shop:").await;
    node.done(&["app", "add", "wiki", "--url", "https://wiki.example.com"])
        .await;
    for (app, flag, value, reason) in [
        ("shop", "--cache", "page:", "one of the app's prefixes"),
        ("shop", "--cache", "*", "--cache-db"),
        ("shop", "--cache", "shop:page:", "which worker uses too"),
        ("shop", "--cache-db", "1", "which worker uses too"),
        ("shop", "--cache-db", "16", "from 0 to 15"),
        ("shop", "--cache-db", "one", "from 0 to 15"),
        ("wiki", "--cache-db", "1", "a cache needs a namespace"),
    ] {
        let refusal = node.refused(&["app", "set", app, flag, value]).await;
        assert!(refusal.contains(reason), "{refusal}");
    }
    node.done(&["app", "set", "worker", "--prefix", "job:"])
        .await;
    node.done(&["app", "set", "shop", "--cache-db", "1"]).await;
    let refusal = node
        .refused(&["app", "add", "blog", "--prefix", "shop:"])
        .await;
    assert!(refusal.contains("which blog uses too"), "{refusal}");
    let refusal = node
        .refused(&["app", "set", "worker", "--prefix", "shop:"])
        .await;
    assert!(refusal.contains("which worker uses too"), "{refusal}");
}
