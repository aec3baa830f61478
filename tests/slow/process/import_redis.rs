//! Import: `sojourn import` copies the keys of a real Redis server.

mod advice;
mod caches;
mod export;
mod finish;
mod hosted;
mod interrupted;
mod last_changes;
mod model_app;
mod moves;
mod queues;
mod repeated;
pub mod server;
mod shop;
mod streams;

use std::collections::{BTreeMap, BTreeSet};

use redis::Commands as _;
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::fixtures::processes::address_of;
use crate::harness::free_address;
use crate::harness::program::NodeSetup;
use crate::kit::redis_server::RedisServer;
use crate::kit::wait::until;

/// A node whose Redis port keeps its address when it restarts.
fn setup_with_port() -> NodeSetup {
    NodeSetup::new().with("SOJOURN_REDIS_LISTEN", &free_address().to_string())
}

fn connect(url: &str) -> redis::Connection {
    let client = redis::Client::open(url).expect("parse the URL");
    client.get_connection().expect("connect to the Redis port")
}

/// A client without an app, in a database of the node.
fn connect_to_node(setup: &NodeSetup, db: u8) -> redis::Connection {
    connect(&format!(
        "redis://{}/{db}",
        setup.setting("SOJOURN_REDIS_LISTEN")
    ))
}

/// Whether the key has this value on the node.
fn has_value(setup: &NodeSetup, (db, key): (u8, &str), text: &str) -> bool {
    let value: Option<String> = connect_to_node(setup, db).get(key).expect("read the key");
    value.is_some_and(|value| value == text)
}

fn parse_summary(out: &str) -> BTreeMap<String, Value> {
    serde_json::from_str(out).unwrap_or_else(|e| panic!("{e}: {out}"))
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_copies_keys_with_their_ttl() {
    let redis = RedisServer::start(&[]);
    let setup = setup_with_port();
    let node = setup.start();
    redis.run(&["SET sess:a one PX 3600000", "SET sess:b two", "SET other 1"]);
    redis.run(&[
        "RPUSH sess:list 1 2 1",
        "XGROUP CREATE sess:stream workers $ MKSTREAM",
        "SELECT 3",
        "SET sess:three 3",
    ]);
    for n in 0..30 {
        let keys: Vec<String> = (0..100)
            .map(|k| format!("SET sess:{n}-{k} value-{n}-{k} EX 600"))
            .collect();
        redis.run(&keys.iter().map(String::as_str).collect::<Vec<_>>());
    }
    let done = setup.run(&["import", &redis.url(0), "--prefix", "sess:", "--json"]);
    assert_eq!(done.status, 0, "{}{}", done.out, done.err);
    let summary = parse_summary(&done.out);
    assert_eq!(
        (&summary["copied"], &summary["skipped"], &summary["kept"]),
        (&json!(3_003), &json!(1), &json!(0))
    );
    assert!(
        done.err.contains("skipped sess:stream: it is a stream"),
        "{}",
        done.err
    );
    assert!(has_value(&setup, (0, "sess:a"), "one") && has_value(&setup, (0, "sess:b"), "two"));
    assert!(has_value(&setup, (0, "sess:29-99"), "value-29-99"));
    assert!(!has_value(&setup, (0, "other"), "1") && !has_value(&setup, (0, "sess:three"), "3"));
    // the key expires on the node as in Redis; it is copied alone, because a long import could outlast it
    redis.run(&["SET sess:short x PX 8000"]);
    let copied = setup.done(&["import", &redis.url(0), "--prefix", "sess:short"]);
    assert!(copied.starts_with("copied 1,"), "{copied}");
    until("the key with the short TTL expires", || {
        !has_value(&setup, (0, "sess:short"), "x")
    });
    // a second import skips unchanged keys, and keeps those that an app has written
    let () = connect_to_node(&setup, 0)
        .set("sess:b", "two")
        .expect("write the key");
    redis.run(&["SET sess:b changed"]);
    let summary =
        parse_summary(&setup.done(&["import", &redis.url(0), "--prefix", "sess:", "--json"]));
    assert_eq!(
        (&summary["copied"], &summary["same"], &summary["kept"]),
        (&json!(0), &json!(3_002), &json!(1))
    );
    assert!(has_value(&setup, (0, "sess:b"), "two"));
    let summary = parse_summary(&setup.done(&[
        "import",
        &redis.url(0),
        "--prefix",
        "sess:b",
        "--overwrite",
        "--json",
    ]));
    assert_eq!(summary["copied"], json!(1));
    assert!(has_value(&setup, (0, "sess:b"), "changed"));
    setup.done(&["import", &redis.url(3)]);
    assert!(
        has_value(&setup, (3, "sess:three"), "3") && !has_value(&setup, (0, "sess:three"), "3")
    );
    node.stop();
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_copies_collections() {
    let redis = RedisServer::start(&[]);
    let setup = NodeSetup::new().with("SOJOURN_REDIS_LISTEN", "127.0.0.1:0");
    let node = setup.start();
    let many: Vec<String> = (0..300)
        .map(|number| format!("{number} m{number}"))
        .collect();
    redis.run(&[
        "HSET hash a 1 b 2",
        "SADD set b a 10",
        "PEXPIRE set 600000",
        "ZADD scores 0.1 a -inf b 1e21 c",
        &format!("SADD large:set {}", many.join(" ")),
        &format!("ZADD large:scores {}", many.join(" ")),
    ]);
    let import = |flags: &[&str]| {
        let output = setup.done(&[&["import", &redis.url(0), "--json"], flags].concat());
        let summary = parse_summary(&output);
        ["copied", "same", "kept", "skipped"].map(|count| summary[count].clone())
    };
    assert_eq!(import(&[]), [5, 0, 0, 0]);
    assert_eq!(import(&[]), [0, 5, 0, 0]);
    redis.run(&["SREM set 10", "ZADD scores 0.2 a"]);
    assert_eq!(import(&[]), [2, 3, 0, 0]);
    assert_eq!(import(&["--overwrite"]), [5, 0, 0, 0]);

    let url = format!("redis://{}", address_of(&node, "the Redis port"));
    let client = redis::Client::open(url).expect("parse the URL");
    let mut app = client.get_connection().expect("connect to the Redis port");
    let mut reads = redis::pipe();
    reads.smembers("set").ttl("set").scard("large:set");
    reads.zrange_withscores("scores", 0, -1);
    let (set, ttl, large, scores): (BTreeSet<String>, i64, u32, Vec<(String, f64)>) =
        reads.query(&mut app).expect("read the keys");
    assert_eq!(set, ["a", "b"].map(String::from).into());
    assert!((1..=600).contains(&ttl), "{ttl}");
    assert_eq!(large, 600);
    let expected = [("b", f64::NEG_INFINITY), ("a", 0.2), ("c", 1e21)];
    assert_eq!(
        scores,
        expected.map(|(member, score)| (member.to_owned(), score))
    );
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn following_import_copies_changes_but_keeps_app_writes() {
    // with and without keyspace events
    for args in [&["--notify-keyspace-events", "KA"][..], &[]] {
        let redis = RedisServer::start(args);
        let setup = setup_with_port();
        let node = setup.start();
        redis.run(&[
            "SET sess:a 1 EX 600",
            "SET sess:b 1 EX 600",
            "SET sess:c 1 EX 600",
        ]);
        let mut follow = setup
            .command(&["import", &redis.url(0), "--follow", "--json"])
            .spawn()
            .expect("start the import");
        until("the first pass is done", || {
            has_value(&setup, (0, "sess:c"), "1") && has_value(&setup, (0, "sess:a"), "1")
        });
        // an app changes a key on the node
        let mut app = connect_to_node(&setup, 0);
        let () = app.set("sess:b", "app").expect("write the key");
        redis.run(&[
            "SET sess:a 2 EX 600",
            "SET sess:b 2 EX 600",
            "DEL sess:c",
            "SET sess:d 1 EX 600",
        ]);
        until("the changes are copied", || {
            has_value(&setup, (0, "sess:a"), "2") && has_value(&setup, (0, "sess:d"), "1")
        });
        until("the deleted key is deleted on the node", || {
            !has_value(&setup, (0, "sess:c"), "1")
        });
        // an app deletes the key on the node, and the import does not restore it
        let () = app.del("sess:b").expect("delete the key");
        redis.run(&["SET sess:b 3 EX 600"]);
        redis.run(&["SET sess:d 2 EX 600"]);
        until("later changes are copied", || {
            has_value(&setup, (0, "sess:d"), "2")
        });
        assert!(!has_value(&setup, (0, "sess:b"), "3"));
        let pid = Pid::from_raw(i32::try_from(follow.id()).expect("convert the process id"))
            .expect("get the process id");
        kill_process(pid, Signal::INT).expect("send SIGINT");
        let status = follow.wait().expect("wait for the import");
        let mut out = String::new();
        std::io::Read::read_to_string(&mut follow.stdout.take().expect("get the output"), &mut out)
            .expect("read the output");
        assert!(status.success(), "{out}");
        let summary = parse_summary(&out);
        assert_eq!(
            (&summary["copied"], &summary["gone"], &summary["kept"]),
            (&json!(6), &json!(1), &json!(1))
        );
        node.stop();
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_takes_several_prefixes_and_names_other_databases() {
    let redis = RedisServer::start(&["--notify-keyspace-events", "KA"]);
    let setup = setup_with_port();
    let _node = setup.start();
    redis.run(&["MSET wiki:a 1 web:a 1 work:a 1", "SELECT 4", "MSET a 1 b 1"]);
    let url = redis.url(0);
    let import = ["import", &url, "--prefix", "wiki:", "--prefix", "web:"];
    let done = setup.run(&import);
    assert!(
        done.out.starts_with("copied 2,"),
        "{}{}",
        done.out,
        done.err
    );
    assert!(done.err.contains("database 4 has 2 keys"), "{}", done.err);
    assert!(!done.err.contains("database 0"), "{}", done.err);

    let mut follow = setup.command(&[&import[..], &["--follow"]].concat());
    let mut follow = follow.spawn().expect("start the import");
    // the first key shows that the import has subscribed to changes
    for key in ["wiki:b", "web:b"] {
        redis.run(&[&format!("MSET work:a 1 {key} 1")]);
        until("the new key is copied", || has_value(&setup, (0, key), "1"));
    }
    assert!(!has_value(&setup, (0, "work:a"), "1"));
    kill_process(Pid::from_child(&follow), Signal::INT).expect("send SIGINT");
    assert!(follow.wait().expect("wait for the import").success());
}

/// The node also closes the connection after a quiet minute.
#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn following_import_survives_a_restart_of_the_node() {
    let redis = RedisServer::start(&["--notify-keyspace-events", "KA"]);
    let setup = setup_with_port();
    let node = setup.start();
    redis.run(&["SET sess:a 1", "SET sess:b 1"]);
    let mut follow = setup.command(&["import", &redis.url(0), "--follow"]);
    let follow = follow.spawn().expect("start the import");
    until("the first pass is done", || {
        has_value(&setup, (0, "sess:a"), "1") && has_value(&setup, (0, "sess:b"), "1")
    });
    node.stop();
    redis.run(&["SET sess:a 2", "DEL sess:b"]);
    let node = setup.start();
    until("the changes are copied", || {
        has_value(&setup, (0, "sess:a"), "2") && !has_value(&setup, (0, "sess:b"), "1")
    });

    // a new cluster lacks the keys that were copied
    node.stop();
    std::fs::remove_dir_all(setup.data()).expect("delete the data");
    let _node = setup.start();
    redis.run(&["SET sess:c 1"]);
    let ended = follow.wait_with_output().expect("wait for the import");
    let error = String::from_utf8_lossy(&ended.stderr);
    assert!(error.contains("the node has other data now"), "{error}");
    assert!(!ended.status.success());
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_reads_redis_password_from_standard_input() {
    let redis = RedisServer::start(&["--requirepass", "open sesame"]);
    let setup = setup_with_port();
    let node = setup.start();
    let refused = setup.run(&["import", &redis.url(0)]);
    assert!(
        refused.status == 1 && refused.err.contains("--password-stdin"),
        "{}",
        refused.err
    );
    let done = setup.run_with(
        &["import", &redis.url(0), "--password-stdin"],
        b"open sesame\n",
    );
    assert_eq!(
        (done.status, done.out.as_str()),
        (
            0,
            "copied 0, unchanged 0, kept 0 as they are here, skipped 0, deleted 0\n"
        )
    );
    let unreachable = setup.run(&["import", "redis://127.0.0.1:1"]);
    let error = "cannot reach the Redis server";
    assert!(
        unreachable.status == 1 && unreachable.err.contains(error),
        "{}",
        unreachable.err
    );
    node.stop();
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn import_skips_a_key_beyond_the_response_limit() {
    let redis = RedisServer::start(&[]);
    let setup = setup_with_port();
    let _node = setup.start();
    redis.run(&["SET a one", "SETRANGE huge 70000000 x", "SET z two"]);
    let done = setup.run(&["import", &redis.url(0)]);
    assert_eq!(done.status, 0, "{}{}", done.out, done.err);
    assert!(
        done.err.contains("skipped huge: it is too large"),
        "{}",
        done.err
    );
    assert!(has_value(&setup, (0, "a"), "one") && has_value(&setup, (0, "z"), "two"));
}
