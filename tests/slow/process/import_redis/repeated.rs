//! Repeated imports: which keys a second import replaces or deletes, and when it asks first.

use sojourn_store::jobs::Job;

use crate::fixtures::redis::app_sessions::list;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_to, start_open_node};
use crate::harness::TestNode;
use crate::kit::redis_server::RedisServer;

const EXPRESS_KEY: &str = "sess:Xk3fQ9vLm2Xk3fQ9vLm2Xk3fQ9vLm2Xk";

async fn start_shop() -> (TestNode, RespClient) {
    let node = start_open_node().await;
    let shop = connect_to(&add_namespace(&node, "shop").await).await;
    (node, shop)
}

/// Imports into the shop, which must succeed. Returns the warnings.
async fn import(node: &TestNode, url: &str, flags: &[&str]) -> String {
    let output = node
        .run_with(&[&["import", url, "--app", "shop"], flags].concat(), "")
        .await;
    assert_eq!(output.status, 0, "{}", output.err);
    output.err
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn whole_server_moves_into_a_namespace() {
    let redis = RedisServer::start(&["--databases", "32"]);
    let (node, mut shop) = start_shop().await;
    let mut blog = connect_to(&add_namespace(&node, "blog").await).await;
    redis.run(&[
        "SET a 0",
        "SELECT 15",
        "SET a 15",
        "XGROUP CREATE log workers $ MKSTREAM",
        "SELECT 20",
        "SET a 20",
    ]);
    let warnings = import(&node, &redis.server_url(), &[]).await;
    assert!(warnings.contains("database 20 has 1 key"), "{warnings}");
    assert!(
        warnings.contains("skipped log: it is a stream"),
        "{warnings}"
    );
    assert_eq!(
        shop.pipeline(&["GET a", "SELECT 15", "GET a"]).await,
        ["$0", "+OK", "$15"]
    );

    node.done(&["import", &redis.url(15), "--app", "blog"])
        .await;
    assert_eq!(
        blog.pipeline(&["GET a", "SELECT 15", "GET a"]).await,
        ["_", "+OK", "$15"]
    );
    let forgotten = node.run_with(&["import", &redis.url(0)], "").await.err;
    assert!(
        forgotten.contains("no app will see these keys"),
        "{forgotten}"
    );
    node.app("wiki", "wiki:").await;
    for (app, cause) in [("wiki", "has no namespace"), ("nobody", "not found")] {
        let refusal = node
            .refused(&["import", &redis.server_url(), "--app", app])
            .await;
        assert!(refusal.contains(cause), "{refusal}");
    }
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn second_import_leaves_what_an_app_has_changed() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    let url = redis.server_url();
    let session = format!(r#"SET {EXPRESS_KEY} '{{"cookie":{{"originalMaxAge":null}}}}' EX 3630"#);
    redis.run(&[
        "MSET changed 1 gone 1 written 1 deleted 1 used 1 outgrown 1",
        &session,
    ]);
    import(&node, &url, &[]).await;

    // this touch would write nothing, because the deadline is close enough
    shop.run(&["EXPIRE", EXPRESS_KEY, "3600"]).await;
    shop.pipeline(&["SET written 1", "DEL deleted", "SET used 2", "DEL used"])
        .await;
    redis.run(&[
        "MSET changed 2 written 2",
        &format!("DEL gone {EXPRESS_KEY}"),
        "SETRANGE outgrown 9000000 x",
    ]);
    import(&node, &url, &[]).await;
    let read = "MGET changed gone written deleted used outgrown";
    assert_eq!(shop.run_line(read).await, "[$2, _, $1, _, _, _]");
    assert_eq!(shop.run(&["EXISTS", EXPRESS_KEY]).await, ":1");

    import(&node, &url, &["--overwrite"]).await;
    assert_eq!(shop.run_line(read).await, "[$2, _, $2, $1, $1, _]");
    shop.pipeline(&["DEL changed", "FLUSHALL"]).await;
    import(&node, &url, &[]).await;
    assert_eq!(shop.run_line("MGET changed written").await, "[_, $2]");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn second_import_writes_in_batches_and_isolates_a_refused_key() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    let url = redis.server_url();
    let for_each = |calls: &str| format!(r#"EVAL "for n = 1, 1000 do {calls} end" 0"#);
    redis.run(&[&for_each(
        "redis.call('MSET', 'gone' .. n, 1, 'changed' .. n, 1, 'same' .. n, 1)",
    )]);
    import(&node, &url, &[]).await;
    redis.run(&[
        &for_each("redis.call('DEL', 'gone' .. n)"),
        &for_each("redis.call('SET', 'changed' .. n, 2)"),
        &for_each("redis.call('SADD', 'set' .. n, n)"),
    ]);
    let before = node.status().await.applied;
    import(&node, &url, &[]).await;
    // one by one, these keys need at least 94 entries
    let entries = node.status().await.applied - before;
    assert!(entries < 90, "{entries} log entries");
    let reads = ["DBSIZE", "MGET gone7 changed7", "SISMEMBER set7 7"];
    assert_eq!(shop.pipeline(&reads).await, [":3000", "[_, $2]", ":1"]);

    redis.run(&[
        r#"EVAL "redis.call('SADD', string.rep('k', 66000), 1)" 0"#,
        &for_each("redis.call('SET', 'changed' .. n, 3)"),
    ]);
    let warnings = import(&node, &url, &[]).await;
    assert!(warnings.contains("key is too long"), "{warnings}");
    let script = "local sum = 0 for n = 1, 1000 do sum = sum + redis.call('GET', 'changed' .. n) end return sum";
    assert_eq!(shop.run(&["EVAL", script, "0"]).await, ":3000");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn import_copies_the_largest_values_and_no_large_session() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&[
        "SETRANGE page 8388607 x",
        r#"EVAL "redis.call('HSET', 'pages', 'home', redis.call('GET', 'page'))" 0"#,
        "SETRANGE PHPREDIS_SESSION:large 1048576 x",
    ]);
    let warnings = import(&node, &redis.server_url(), &[]).await;
    assert!(warnings.contains("a session has at most"), "{warnings}");
    let reads = ["STRLEN page", "HSTRLEN pages home", "DBSIZE"];
    assert_eq!(shop.pipeline(&reads).await, [":8388608", ":8388608", ":2"]);
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn empty_source_deletes_nothing_without_confirmation() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    let url = redis.server_url();
    let prefixes = ["--prefix", "a:", "--prefix", "b:*"];
    redis.run(&["MSET a:1 1 a:2 1 b:1 1 b:2 1"]);
    import(&node, &url, &prefixes).await;
    redis.run(&["DEL a:1 b:1 b:2", "SET a:3 1"]);
    let warnings = import(&node, &url, &prefixes).await;
    assert!(
        warnings.contains("lacks 2 keys") && warnings.contains("prefix b:"),
        "{warnings}"
    );
    assert_eq!(shop.run_line("MGET a:1 a:3 b:1").await, "[_, $1, $1]");
    import(&node, &url, &["--prefix", "b:", "--yes"]).await;
    assert_eq!(shop.run_line("MGET a:2 b:1").await, "[$1, _]");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn another_server_deletes_nothing_without_confirmation() {
    let first = RedisServer::start(&[]);
    let second = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    first.run(&["SET first 1"]);
    second.run(&["SET second 1"]);
    import(&node, &first.server_url(), &[]).await;
    for redis in [&second, &second, &first] {
        let warnings = import(&node, &redis.server_url(), &[]).await;
        assert!(
            warnings.contains("an earlier import read 127.0.0.1:"),
            "{warnings}"
        );
        assert_eq!(shop.run_line("DBSIZE").await, ":2");
    }
    import(&node, &second.server_url(), &["--yes"]).await;
    second.run(&["RENAME second third"]);
    assert_eq!(import(&node, &second.server_url(), &[]).await, "");
    assert_eq!(shop.run_line("KEYS *").await, "[$third]");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn restart_without_data_makes_another_server() {
    let mut redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&["MSET a 1 b 1 c 1"]);
    import(&node, &redis.server_url(), &[]).await;
    redis.restart();
    redis.run(&["MSET d 1 e 1 f 1 g 1"]);
    // the second time, it has most of the imported keys
    for _ in 0..2 {
        let warnings = import(&node, &redis.server_url(), &[]).await;
        assert!(
            warnings.contains("restarted without most of them"),
            "{warnings}"
        );
    }
    assert_eq!(shop.run_line("DBSIZE").await, ":7");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn full_share_stops_the_import_with_its_remedy() {
    let redis = RedisServer::start(&[]);
    let node = TestNode::with(&[("sessions.memory_max", "8MiB")]).await;
    node.done(&["app", "add", "shop", "--redis", "--share", "1"])
        .await;
    redis.run(&["SETRANGE a 100000 x", "SELECT 1", "SET b 1"]);
    let refusal = node
        .refused(&["import", &redis.server_url(), "--app", "shop"])
        .await;
    assert!(refusal.contains("app set shop --share"), "{refusal}");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn no_import_brings_back_a_user_who_has_signed_out() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    for key in ["deleted", "emptied", "expired"] {
        redis.run(&[&format!(
            r#"SET {key} '{{"cookie":{{}},"passport":{{"user":7}}}}' EX 3600"#
        )]);
    }
    redis.run(&["SET cached 1 EX 3600"]);
    import(&node, &redis.server_url(), &[]).await;
    shop.run(&["SET", "emptied", r#"{"cookie":{}}"#, "EX", "3600"])
        .await;
    shop.pipeline(&["DEL deleted", "PEXPIRE expired 1", "PEXPIRE cached 1"])
        .await;
    node.pass(1);
    assert_eq!(shop.run_line("EXISTS expired cached").await, ":0");
    import(&node, &redis.server_url(), &[]).await;
    assert_eq!(shop.run_line("KEYS *").await, "[$emptied]");
    import(&node, &redis.server_url(), &["--overwrite"]).await;
    let read = shop.run_line("MGET deleted emptied expired cached").await;
    assert_eq!(read, r#"[_, ${"cookie":{}}, _, $1]"#);
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn no_import_brings_back_a_revoked_session_in_an_unknown_format() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    node.done(&["app", "set", "shop", "--session-prefix=login:"])
        .await;
    node.run_job(Job::SessionIndex).await;
    redis.run(&["SET login:a signed-in EX 3600"]);
    import(&node, &redis.server_url(), &[]).await;
    let sessions = list(&node, &[]).await;
    let handle = sessions[0]["handle"].as_str().expect("read the handle");
    node.done(&["session", "revoke", handle]).await;
    node.pass(301);
    import(&node, &redis.server_url(), &["--overwrite"]).await;
    assert_eq!(shop.run_line("GET login:a").await, "_");

    // the browser gets a new session under its old ID, and signs out
    let replies = shop.pipeline(&["SET login:a new", "DEL login:a"]).await;
    assert_eq!(replies, ["+OK", ":1"]);
    import(&node, &redis.server_url(), &[]).await;
    assert_eq!(shop.run_line("GET login:a").await, "_");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn write_without_effect_takes_a_key_from_the_import() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&[
        "MSET stays 1 persisted 1 lock 1",
        "SADD set a",
        "SET later 1 EX 900",
    ]);
    import(&node, &redis.server_url(), &[]).await;
    let writes = [
        "SADD set a",
        "PERSIST persisted",
        "EXPIRE later 5 GT",
        "SET lock 2 NX",
    ];
    assert_eq!(shop.pipeline(&writes).await, [":0", ":0", ":0", "_"]);
    redis.run(&["DEL set persisted later lock"]);
    import(&node, &redis.server_url(), &[]).await;
    let exist = ["EXISTS set persisted later", "EXISTS lock"];
    assert_eq!(shop.pipeline(&exist).await, [":3", ":0"]);
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn import_of_another_prefix_does_not_vouch_for_a_new_server() {
    let mut redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&["MSET shop:1 1 shop:2 1"]);
    import(&node, &redis.server_url(), &[]).await;
    redis.restart();
    redis.run(&["SET blog:1 1"]);
    import(&node, &redis.server_url(), &["--prefix", "blog:"]).await;
    import(&node, &redis.server_url(), &[]).await;
    assert_eq!(shop.run_line("DBSIZE").await, ":3");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn removed_app_leaves_no_record_of_deleted_keys() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&["SET a 1"]);
    import(&node, &redis.server_url(), &[]).await;
    shop.run_line("DEL a").await;
    node.done(&["app", "remove", "shop"]).await;
    node.done(&["app", "remove", "shop", "--delete-keys"]).await;
    let mut shop = connect_to(&add_namespace(&node, "shop").await).await;
    import(&node, &redis.server_url(), &[]).await;
    assert_eq!(shop.run_line("GET a").await, "$1");
}

#[tokio::test]
#[ignore = "needs redis-server (.ci/run)"]
async fn no_import_brings_back_an_old_cached_value() {
    let redis = RedisServer::start(&[]);
    let (node, mut shop) = start_shop().await;
    redis.run(&["SET page:early old"]);
    import(&node, &redis.server_url(), &[]).await;
    node.done(&["app", "set", "shop", "--cache", "page:"]).await;
    assert_eq!(shop.run_line("SET page:own new").await, "+OK");
    redis.run(&[
        "SET page:early changed",
        "SET page:own old",
        "SET page:evicted old",
        "HSET page:hash field old",
        "RPUSH page:queue job",
        r#"SET page:session '{"cookie":{},"passport":{"user":7}}' EX 3600"#,
    ]);
    for flags in [&[][..], &["--overwrite"]] {
        let warnings = import(&node, &redis.server_url(), flags).await;
        assert!(warnings.contains("keys of the app's cache"), "{warnings}");
        let cached = "EXISTS page:early page:evicted page:hash";
        assert_eq!(shop.run_line(cached).await, ":0");
        assert_eq!(shop.run_line("GET page:own").await, "$new");
        assert_eq!(shop.run_line("EXISTS page:queue page:session").await, ":2");
    }
}
