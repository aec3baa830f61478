//! Caches: an import copies a cache until the app's first write, and afterwards only deletes from it.

use super::server::EVENTS;
use super::setup_with_port;
use super::shop::{Shop, assert_ends, query};
use crate::kit::redis_server::RedisServer;
use crate::kit::wait::until;

const SESSION: &str = r#"'{"cookie":{"originalMaxAge":null},"passport":{"user":7}}'"#;

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn cache_is_copied_until_the_first_write() {
    let shop = Shop::with_cache("page:");
    let redis = RedisServer::start(&[]);
    let url = redis.server_url();
    redis.run(&["MSET page:a 1 page:b 1", "HSET page:hash field 1"]);
    assert_eq!(shop.import(&url, &[]).err, "");
    redis.run(&["SET page:a 2", "DEL page:b"]);
    shop.run("GET page:a");
    assert_eq!(shop.import(&url, &[]).err, "");
    assert_eq!(query::<String>(&shop.url, "GET page:a"), "2");
    assert_eq!(shop.keys(), ["page:a", "page:hash"]);

    // this invalidation leaves no trace in any key
    shop.run("DEL page:c");
    redis.run(&["SET page:c old"]);
    assert_ends(
        &shop.import(&url, &[]),
        0,
        "left out 1 key of the app's cache",
    );
    assert_eq!(shop.keys(), ["page:a", "page:hash"]);

    shop.run("FLUSHALL");
    assert_ends(&shop.import(&url, &[]), 0, "left out 3 keys");
    assert_eq!(shop.keys(), [""; 0]);

    // after a rehearsal
    assert_eq!(shop.import(&url, &["--overwrite"]).err, "");
    assert_eq!(shop.keys(), ["page:a", "page:c", "page:hash"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn late_changes_delete_cached_keys_and_are_named() {
    for options in [&EVENTS[..], &[]] {
        let shop = Shop::with_cache("page:");
        let redis = RedisServer::start(options);
        redis.run(&[
            "MSET page:copied 1 page:rewritten 1 page:deleted 1 page:again 1 page:stays 1",
            "RPUSH celery job",
        ]);
        let following = shop.follow(&redis.server_url(), &[]);
        for line in [
            "MSET page:rewritten 2 page:deleted 2 page:new 2 page:own 2",
            "DEL page:again",
            "SET page:again 2",
            "LPUSH celery another",
        ] {
            shop.run(line);
        }
        redis.run(&[
            "MSET page:copied 3 page:rewritten 3 page:again 3 page:new 3 page:absent 3",
            "DEL page:deleted",
            "RPOP celery",
            &format!("SET sess:a {SESSION}"),
        ]);
        let output = following.interrupt();
        let named = "changed on Redis: celery (database 0), page:* (database 0)\n  hint:";
        assert_ends(&output, 0, named);
        assert_eq!(shop.keys(), ["celery", "page:own", "page:stays", "sess:a"]);
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn late_sessions_and_expiries_are_no_changes() {
    for options in [&EVENTS[..], &[]] {
        let shop = Shop::with_cache("page:");
        let redis = RedisServer::start(options);
        redis.run(&[&format!("MSET sess:a {SESSION} page:a 1 setting 1")]);
        redis.run(&["SET page:short 1 PX 1500"]);
        let following = shop.follow(&redis.server_url(), &[]);
        shop.run("MSET page:a 2 setting 2");
        redis.run(&["DEL sess:a", &format!("SET sess:b {SESSION}")]);
        until("the key expires", || {
            redis.run(&["EXISTS page:short"]) == [redis::Value::Int(0)]
        });
        let output = following.interrupt();
        assert!(!output.err.contains("changed on Redis"), "{}", output.err);
        assert_ends(&output, 0, "cannot know all that it has invalidated");
        let read = "EXISTS sess:a sess:b page:a setting";
        assert_eq!(query::<u32>(&shop.url, read), 3);
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn writes_of_another_app_do_not_count() {
    let setup = setup_with_port();
    let _node = setup.start();
    let [shop, blog] = ["shop", "blog"].map(|name| {
        let prefix = format!("{name}:");
        let add = [
            "app", "add", name, "--prefix", &prefix, "--cache", &prefix, "--yes",
        ];
        let secret = setup.done(&add).trim_end().to_owned();
        format!(
            "redis://{name}:{secret}@{}",
            setup.setting("SOJOURN_REDIS_LISTEN")
        )
    });
    let redis = RedisServer::start(&[]);
    let import = || setup.run(&["import", &redis.url(0), "--prefix", "shop:"]);
    for (writer, write, expected) in [
        (&blog, "SET blog:b 1", Some(2)),
        (&shop, "SET shop:b 1", None),
    ] {
        redis.run(&["SET shop:a 1"]);
        assert_eq!(import().status, 0);
        query::<redis::Value>(writer, write);
        redis.run(&["SET shop:a 2"]);
        assert_eq!(
            import().err.contains("changed on Redis"),
            expected.is_none()
        );
        assert_eq!(query::<Option<u32>>(&shop, "GET shop:a"), expected);
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn keys_that_do_not_fit_are_counted() {
    let setup = setup_with_port().with("SOJOURN_SESSIONS_MEMORY_MAX", "2MiB");
    let shop = Shop::start_with(setup, &["--cache-db", "0"]);
    let redis = RedisServer::start(&[]);
    redis.run(&[r#"EVAL "for page = 1, 300 do redis.call('SETRANGE', page, 9999, 'x') end" 0"#]);
    let following = shop.follow(&redis.server_url(), &[]);
    let left_out = 300 - shop.keys().len();
    assert!(left_out > 100, "{left_out}");
    let messages = &following.messages;
    let warning = format!("left out {left_out} keys of the app's cache, because it does not fit");
    assert!(messages.contains(&warning), "{messages}");
    assert!(
        messages.contains(&format!("copied all but {left_out} keys")),
        "{messages}"
    );

    let again = shop.import(&redis.server_url(), &["--json"]);
    let summary = super::parse_summary(&again.out);
    assert_eq!(summary["evicted"], 300 - shop.keys().len());

    shop.setup.done(&["app", "set", "shop", "--share", "100"]);
    redis.run(&[r#"EVAL "for page = 41, 300 do redis.call('DEL', page) end" 0"#]);
    assert_eq!(following.interrupt().status, 0);
    assert_eq!(shop.keys().len(), 40);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn eviction_policy_brings_the_command_for_a_cache() {
    let shop = Shop::start();
    let redis = RedisServer::start(&["--maxmemory", "1gb"]);
    redis.run(&["SELECT 2", "SET page 1 EX 900"]);
    let without_policy = shop.import(&redis.server_url(), &[]).err;
    assert!(!without_policy.contains("--cache"), "{without_policy}");

    redis.run(&["CONFIG SET maxmemory-policy allkeys-lru"]);
    let output = shop.import(&redis.server_url(), &[]);
    assert_ends(&output, 0, "--cache-db 2");
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn sessions_on_both_servers_cause_no_warning() {
    let shop = Shop::start();
    let redis = RedisServer::start(&EVENTS);
    redis.run(&[&format!("SET sess:a {SESSION}")]);
    let following = shop.follow(&redis.server_url(), &[]);
    shop.run("EXPIRE sess:a 900");
    let sign_in = format!("SET sess:brief {SESSION}");
    redis.run(&["MULTI", &sign_in, "RENAME sess:brief sess:b", "EXEC"]);
    until("the session is copied", || shop.keys().len() == 2);
    let output = following.interrupt();
    assert!(!output.err.contains("warning"), "{}", output.err);
}
