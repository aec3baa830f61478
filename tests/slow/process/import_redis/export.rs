//! Export: `sojourn export | redis-cli --pipe` takes an app back to Redis, or into another app.

use std::process::{Command, Stdio};

use super::connect;
use super::shop::{Shop, assert_ends, query};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::NodeSetup;
use crate::kit::redis_server::RedisServer;

const KEYS: u64 = 150;
const DATABASES: [u8; 3] = [0, 5, 15];
/// An import computes each deadline from the time that is left.
const DEADLINE_TOLERANCE_MS: i64 = 30_000;

/// With `DEBUG DIGEST`, which covers the keys, types and values of all databases.
fn start_redis() -> RedisServer {
    RedisServer::start(&["--enable-debug-command", "yes"])
}

pub(super) fn export(setup: &NodeSetup, app: &str, url: &str) {
    let mut export = setup
        .command(&["export", "--app", app])
        .spawn()
        .expect("start the export");
    let loaded = Command::new("redis-cli")
        .args(["-u", url, "--pipe"])
        .stdin(Stdio::from(export.stdout.take().expect("get the output")))
        .output()
        .expect("run redis-cli");
    let exported = export.wait_with_output().expect("wait for the export");
    assert!(exported.status.success(), "{exported:?}");
    assert!(loaded.status.success(), "{loaded:?}");
}

fn random_bytes(rng: &mut SeededRng, count_max: u64) -> Vec<u8> {
    let count = rng.below(count_max + 1);
    (0..count).map(|_| rng.below(256) as u8).collect()
}

/// The command that creates a key of any type and size.
fn random_write(rng: &mut SeededRng, key: &[u8]) -> redis::Cmd {
    let name = ["SET", "HSET", "RPUSH", "SADD", "ZADD"][rng.below(5) as usize];
    let mut command = redis::cmd(name);
    command.arg(key);
    if name == "SET" {
        command.arg(random_bytes(rng, 20_000));
        return command;
    }
    // some are large collections, and need several commands
    let members_max = if rng.below(10) == 0 { 2_500 } else { 20 };
    for _ in 0..=rng.below(members_max) {
        if name == "ZADD" {
            let fraction = format!("{}e-7", rng.below(1 << 60));
            command.arg(["-inf", "inf", "0", "-0.1", &fraction][rng.below(5) as usize]);
        }
        command.arg(random_bytes(rng, 12));
        if name == "HSET" {
            command.arg(random_bytes(rng, 40));
        }
    }
    command
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn random_keys_move_in_and_out_unchanged() {
    let (mut rng, seed) = SeededRng::seeded();
    let [old, new] = [start_redis(), start_redis()];
    let mut keys = Vec::new();
    for number in 0..KEYS {
        let db = DATABASES[rng.below(3) as usize];
        let key = [
            random_bytes(&mut rng, 10),
            format!(":{number}").into_bytes(),
        ]
        .concat();
        let mut writes = redis::pipe();
        writes.add_command(random_write(&mut rng, &key));
        if rng.below(2) == 0 {
            writes
                .cmd("EXPIRE")
                .arg(&key)
                .arg(3_600 + rng.below(1 << 24));
        }
        writes
            .exec(&mut connect(&old.url(db)))
            .expect("write the key");
        keys.push((db, key));
    }
    // over a page, and a key that the export must replace
    old.run(&["SETRANGE large 900000 x", "RPUSH replaced new"]);
    new.run(&["RPUSH replaced old"]);

    let shop = Shop::start();
    let imported = shop.import(&old.server_url(), &[]);
    assert_eq!(imported.status, 0, "seed {seed}: {}", imported.err);
    // as when an app is renamed
    let renamed = shop.setup.done(&["app", "add", "store", "--redis"]);
    export(&shop.setup, "shop", renamed.trim_end());
    shop.run("SET only-in-the-shop 1");
    export(&shop.setup, "store", &new.server_url());

    let digests = [&old, &new].map(|redis| redis.run(&["DEBUG DIGEST"]));
    assert_eq!(digests[0], digests[1], "seed {seed}");
    for (db, key) in keys {
        let [before, after] = [&old, &new].map(|redis| {
            let date = redis::cmd("PEXPIRETIME")
                .arg(&key)
                .query::<i64>(&mut connect(&redis.url(db)));
            date.expect("read the deadline")
        });
        assert!(
            (before - after).abs() < DEADLINE_TOLERANCE_MS,
            "seed {seed}: {before} became {after}"
        );
    }
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn server_with_one_database_keeps_database_0() {
    let shop = Shop::start();
    let redis = RedisServer::start(&["--databases", "1"]);
    shop.run("SET key of-0");
    query::<redis::Value>(&format!("{}/1", shop.url), "SET key of-1");
    let exported = shop.setup.run(&["export", "--app", "shop"]);
    assert_ends(&exported, 0, "the app uses database 1");
    let file = shop.setup.file("export");
    std::fs::write(&file, exported.out).expect("write the export");
    let loaded = Command::new("redis-cli")
        .args(["-u", &redis.server_url(), "--pipe"])
        .stdin(std::fs::File::open(file).expect("open the export"))
        .output();
    assert!(!loaded.expect("run redis-cli").status.success());
    assert_eq!(query::<String>(&redis.server_url(), "GET key"), "of-0");
}

#[test]
#[ignore = "needs redis-server (.ci/run)"]
fn export_has_only_live_keys_and_fails_if_nobody_reads() {
    let shop = Shop::start();
    let redis = RedisServer::start(&[]);
    let session = r#"'{"cookie":{"originalMaxAge":null},"passport":{"user":7}}'"#;
    redis.run(&[
        "MSET deleted 1 stays 1",
        &format!("SET sess:revoked {session}"),
    ]);
    shop.import(&redis.server_url(), &[]);
    shop.run("DEL deleted");
    shop.setup
        .done(&["session", "revoke", "--app", "shop", "--user", "7"]);
    redis.run(&["FLUSHALL"]);
    export(&shop.setup, "shop", &redis.server_url());
    assert_eq!(
        query::<Vec<String>>(&redis.server_url(), "KEYS *"),
        ["stays"]
    );
    let activity = shop.setup.done(&["activity", "--json"]);
    assert!(activity.contains("export --app shop"), "{activity}");

    // more than a pipe holds
    shop.run("SETRANGE large 900000 x");
    let mut unread = shop
        .setup
        .command(&["export", "--app", "shop"])
        .spawn()
        .expect("start the export");
    drop(unread.stdout.take());
    let output = unread.wait_with_output().expect("wait for the export");
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    assert_ends(
        &shop.setup.run(&["export", "--app", "nobody"]),
        1,
        "app not found",
    );
}
