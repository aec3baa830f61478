//! Hosted servers: TLS, restricted users, renamed commands, replicas and clusters. Each import is complete, or says
//! what is missing.

use std::io::Write as _;
use std::net::TcpStream;

use sojourn_base::config::Fingerprint;

use super::server::EVENTS;
use super::shop::{Shop, assert_ends, query};
use crate::harness::free_address;
use crate::kit::redis_server::RedisServer;
use crate::kit::wait::until;

/// Adds a user with these rules, and returns their URL.
fn add_user(redis: &RedisServer, rules: &str) -> String {
    redis.run(&[&format!("ACL SETUSER shop reset on >secret {rules}")]);
    format!("redis://shop:secret@127.0.0.1:{}", redis.port())
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn self_signed_server_is_accepted_by_its_fingerprint() {
    let shop = Shop::start();
    let made = rcgen::generate_simple_self_signed(["redis.internal".to_owned()])
        .expect("create a certificate");
    let files = [
        ("cert.pem", made.cert.pem()),
        ("key.pem", made.signing_key.serialize_pem()),
    ];
    let [certificate, key] = files.map(|(name, pem)| {
        std::fs::write(shop.setup.file(name), pem).expect("write the file");
        shop.setup.file(name).display().to_string()
    });
    let port = free_address().port().to_string();
    let tls = [
        "--tls-port",
        &port,
        "--tls-cert-file",
        &certificate,
        "--tls-key-file",
        &key,
        "--tls-auth-clients",
        "no",
    ];
    let redis = RedisServer::start(&[&tls[..], &EVENTS].concat());
    add_user(&redis, "~* &* +@all");
    redis.run(&["MSET a 1 b 1"]);
    let url = format!("rediss://shop:secret@127.0.0.1:{port}");
    let fingerprint = Fingerprint::of(made.cert.der()).to_string();

    let untrusted = shop.import(&url, &[]);
    assert_ends(&untrusted, 1, &format!("--fingerprint {fingerprint}"));
    assert_ends(
        &untrusted,
        1,
        &format!("server: the certificate {fingerprint} is not trusted"),
    );
    assert!(!untrusted.err.contains("redis://"), "{}", untrusted.err);
    assert_ends(
        &shop.import(&url, &["--fingerprint", &"0".repeat(64)]),
        1,
        "another one is pinned",
    );
    assert_eq!(redis.count_calls("auth"), 0);

    let plain = format!("redis://127.0.0.1:{port}");
    let pin = ["--fingerprint", &fingerprint];
    assert_ends(&shop.import(&plain, &[]), 1, "rediss://");
    assert_ends(&shop.import(&plain, &pin), 2, "rediss://");

    let following = shop.follow(&url, &pin);
    redis.run(&["DEL a"]);
    until("the deletion is copied", || shop.keys() == ["b"]);
    let output = following.interrupt();
    assert_eq!(output.status, 0, "{}", output.err);
    assert!(!output.err.contains("hint"), "{}", output.err);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn missing_right_is_named_and_nothing_is_deleted() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    redis.run(&["MSET a 1 b 1 c 1", "SELECT 1", "SET other 1"]);
    assert_eq!(shop.import(&redis.server_url(), &[]).err, "");
    redis.run(&["DEL a"]);
    for (rules, missing) in [
        ("~* +@read", "refuses SELECT"),
        ("~* +@all -select", "refuses SELECT"),
        ("~* +@all -@dangerous", "does not answer INFO"),
    ] {
        let output = shop.import(&add_user(&redis, rules), &[]);
        assert_ends(&output, 0, missing);
        assert_ends(&output, 0, "lacks 1 key");
        assert_eq!(shop.keys(), ["a", "b", "c"], "{rules}");
    }
    shop.import(&add_user(&redis, "~* +@read"), &["--yes"]);
    assert_eq!(shop.keys(), ["b", "c"]);

    let one_key = add_user(&redis, "~b* +@all");
    assert_ends(&shop.import(&one_key, &[]), 1, "give --prefix");
    assert_eq!(shop.import(&one_key, &["--prefix", "b"]).err, "");
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_without_info_follows_sign_outs_but_no_restart() {
    let shop = Shop::start();
    let user = [
        "--user",
        "shop",
        "on",
        ">secret",
        "~*",
        "&*",
        "+@all",
        "-@dangerous",
    ];
    let mut redis = RedisServer::start(&[&EVENTS[..], &user].concat());
    redis.run(&["MSET a 1 b 1 c 1 d 1"]);
    let following = shop.follow(
        &format!("redis://shop:secret@127.0.0.1:{}", redis.port()),
        &[],
    );
    redis.run(&["DEL a"]);
    until("the deletion is copied", || shop.keys() == ["b", "c", "d"]);
    // at once, so that the event is lost
    redis.run(&["MULTI", "CLIENT KILL USER shop", "DEL d", "EXEC"]);
    until("a pass finds the deletion", || shop.keys() == ["b", "c"]);
    redis.restart();
    redis.run(&["SET later 1"]);
    assert_ends(&following.interrupt(), 0, "lacks 2 keys");
    assert_eq!(shop.keys(), ["b", "c", "later"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn renamed_command_matters_only_if_it_reads_keys() {
    let shop = Shop::start();
    let renamed =
        ["CONFIG", "CLIENT", "KEYS", "HGETALL"].map(|name| ["--rename-command", name, ""]);
    let redis = RedisServer::start(renamed.as_flattened());
    redis.run(&["SET a 1"]);
    assert_eq!(shop.import(&redis.server_url(), &[]).err, "");
    assert_eq!(shop.keys(), ["a"]);
    redis.run(&["HSET sess:secret f 1"]);
    let output = shop.import(&redis.server_url(), &[]);
    assert_ends(&output, 1, "unknown command 'HGETALL'");
    assert!(!output.err.contains("secret"), "{}", output.err);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn stale_replica_is_named_and_deletes_nothing() {
    let shop = Shop::start();
    let primary = RedisServer::start(&["--repl-diskless-sync-delay", "0"]);
    primary.run(&["MSET a 1 b 1 c 1"]);
    let replica = RedisServer::start(&["--replicaof", "127.0.0.1", &primary.port().to_string()]);
    let url = replica.server_url();
    let has_link = || query::<String>(&url, "INFO replication").contains("master_link_status:up");
    until("the replica is connected", has_link);
    assert_eq!(shop.import(&url, &[]).err, "");
    primary.run(&["DEL a"]);
    until("the replica has the deletion", || {
        !query::<bool>(&url, "EXISTS a")
    });
    drop(primary);
    until("the link is down", || !has_link());
    assert_ends(
        &shop.import(&url, &[]),
        0,
        "a replica that has lost its primary",
    );
    assert_eq!(shop.keys(), ["a", "b", "c"]);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn cluster_is_imported_only_with_one_shard() {
    let shop = Shop::start();
    let buses = [(); 2].map(|()| free_address().port().to_string());
    let [first, second] = buses
        .each_ref()
        .map(|bus| RedisServer::start(&["--cluster-enabled", "yes", "--cluster-port", bus]));
    let url = first.server_url();
    first.run(&["CLUSTER ADDSLOTSRANGE 0 16383"]);
    until("the cluster serves", || {
        query::<String>(&url, "CLUSTER INFO").contains("cluster_state:ok")
    });
    first.run(&["SET a 1"]);
    assert_eq!(shop.import(&url, &[]).err, "");
    assert_eq!(shop.keys(), ["a"]);
    assert_ends(
        &shop.import(&add_user(&first, "~* +@all -cluster"), &[]),
        0,
        "refuses CLUSTER SLOTS",
    );

    first.run(&[
        "CONFIG SET cluster-require-full-coverage no",
        "CLUSTER DELSLOTS 0",
    ]);
    assert_ends(&shop.import(&url, &[]), 0, "some slots have no shard");

    second.run(&["CLUSTER ADDSLOTS 0"]);
    let meet = format!("CLUSTER MEET 127.0.0.1 {} {}", second.port(), buses[1]);
    first.run(&[&meet]);
    until("the shards know each other", || {
        query::<Vec<redis::Value>>(&url, "CLUSTER SLOTS").len() == 2
    });
    assert_ends(&shop.import(&url, &[]), 1, "Redis Cluster with 2 shards");
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_waits_for_a_busy_server_and_says_that_it_evicts() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[
        "--busy-reply-threshold",
        "10",
        "--maxmemory",
        "1gb",
        "--maxmemory-policy",
        "allkeys-lru",
    ]);
    let mut following = shop.follow(&redis.server_url(), &[]);
    following.wait_for("evicts keys when it is full (maxmemory-policy allkeys-lru)");
    following.wait_for("add KA to the server's setting notify-keyspace-events");
    let mut script =
        TcpStream::connect(("127.0.0.1", redis.port())).expect("connect to redis-server");
    script
        .write_all(b"EVAL 'while true do end' 0\r\n")
        .expect("send the script");
    following.wait_for("BUSY");
    redis.run(&["SCRIPT KILL"]);
    // behind the reply to the script
    script
        .write_all(b"SET later 1\r\n")
        .expect("send the command");
    until("the later key is copied", || shop.keys() == ["later"]);
    assert_eq!(following.interrupt().status, 0);
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn passes_resume_only_when_events_are_incomplete() {
    let shop = Shop::start();
    let redis = RedisServer::start(&EVENTS);
    redis.run(&["MSET a 1 b 1"]);
    let _following = shop.follow(&redis.server_url(), &[]);
    let [scans, checks] = ["scan", "config|get"].map(|command| redis.count_calls(command));
    until("the import has checked the server", || {
        redis.count_calls("config|get") > checks
    });
    redis.run(&["DEL a"]);
    until("the deletion is copied", || shop.keys() == ["b"]);
    assert_eq!(redis.count_calls("scan"), scans);

    // writes are still announced, but deletions are not
    redis.run(&["CONFIG SET notify-keyspace-events K$", "SET c 1", "DEL b"]);
    until("a pass finds the deletion", || shop.keys() == ["c"]);
}
