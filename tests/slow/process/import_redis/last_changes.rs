//! Last changes: after Ctrl-C, the import reads all keys again only if events may have missed a change.

use super::server::EVENTS;
use super::shop::{Shop, assert_ends, query};
use crate::kit::redis_server::RedisServer;

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn events_make_the_last_pass_needless() {
    let shop = Shop::start();
    let redis = RedisServer::start(&EVENTS);
    redis.run(&["MSET a 1 b 1"]);
    let following = shop.follow(&redis.server_url(), &[]);
    let scans = redis.count_calls("scan");
    redis.run(&[
        "DEL a",
        r#"EVAL "for key = 1, 3000 do redis.call('SET', key, 1) end" 0"#,
    ]);
    assert_eq!(following.interrupt().status, 0);
    assert_eq!(query::<u32>(&shop.url, "DBSIZE"), 3_001);
    assert_eq!(redis.count_calls("scan"), scans);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn changes_without_events_are_still_noticed() {
    for unannounced in [
        &["FLUSHDB"][..],
        &["FLUSHALL", "CONFIG RESETSTAT"],
        &["SWAPDB 0 1"],
        &[
            "MULTI",
            "CONFIG SET notify-keyspace-events E",
            "DEL old",
            "CONFIG SET notify-keyspace-events KA",
            "EXEC",
        ],
    ] {
        let shop = Shop::start();
        let redis = RedisServer::start(&EVENTS);
        redis.run(&["SET old 1"]);
        let following = shop.follow(&redis.server_url(), &[]);
        redis.run(&[unannounced, &["SET new 1"]].concat());
        assert_eq!(following.interrupt().status, 0);
        assert_eq!(shop.keys(), ["new"], "{unannounced:?}");
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn flush_empties_the_cache_and_puts_the_rest_in_doubt() {
    let shop = Shop::with_cache("page:");
    let redis = RedisServer::start(&EVENTS);
    redis.run(&["MSET page:a 1 setting 1"]);
    let following = shop.follow(&redis.server_url(), &[]);
    redis.run(&["FLUSHDB"]);
    assert_ends(&following.interrupt(), 0, "lacks 1 key");
    assert_eq!(shop.keys(), ["setting"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn last_job_of_a_database_is_not_kept() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&["RPUSH jobs mail"]);
    let following = shop.follow(&redis.server_url(), &[]);
    redis.run(&["CONFIG SET maxmemory 1gb", "LREM jobs 1 mail"]);
    let output = following.interrupt();
    assert!(!output.err.contains("warning"), "{}", output.err);
    assert_eq!(shop.keys(), [""; 0]);
}
