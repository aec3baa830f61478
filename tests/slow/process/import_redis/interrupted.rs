//! Interrupted imports: imports are killed, both servers restart, and clients write on both sides. After
//! the last import, each key that no app has changed on the node equals the one in Redis.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead as _, BufReader, Read as _};
use std::process::Child;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use super::{connect, setup_with_port};
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::NodeSetup;
use crate::kit::redis_server::RedisServer;
use crate::kit::wait::until;

const STEPS: u64 = 400;
const DATABASES: [u8; 2] = [0, 7];
const KEYS_PER_DATABASE: u64 = 30;

/// A database and a name.
type KeyName = (u8, String);

fn run(url: &str, (db, _): &KeyName, line: &str) -> redis::Value {
    let mut words = line.split(' ');
    let mut command = redis::cmd(words.next().expect("find the command"));
    let command = command.arg(words.collect::<Vec<_>>());
    command
        .query(&mut connect(&format!("{url}/{db}")))
        .expect(line)
}

/// The type of a key, its members, and whether it expires.
fn describe(url: &str, key: &KeyName) -> String {
    let name = &key.1;
    let kind: String =
        redis::from_redis_value(run(url, key, &format!("TYPE {name}"))).expect("read the type");
    let read = match kind.as_str() {
        "hash" => format!("HMGET {name} f"),
        "list" => format!("LRANGE {name} 0 -1"),
        "set" => format!("SMEMBERS {name}"),
        "zset" => format!("ZRANGE {name} 0 -1 WITHSCORES"),
        _ => format!("GET {name}"),
    };
    let expires = run(url, key, &format!("TTL {name}")) != redis::Value::Int(-1);
    format!("{kind} {:?} {expires}", run(url, key, &read))
}

fn write_to_redis(url: &str, key: &KeyName, rng: &mut SeededRng) {
    let name = &key.1;
    let value = rng.below(1_000);
    let writes = [
        format!("SET {name} {value}"),
        format!("SET {name} {value} EX 9000"),
        format!("HSET {name} f {value}"),
        format!("RPUSH {name} {value} last"),
        format!("SADD {name} {value}"),
        format!("ZADD {name} {value} member"),
    ];
    run(url, key, &format!("DEL {name}"));
    if let Some(write) = writes.get(rng.below(8) as usize) {
        run(url, key, write);
    }
}

fn start_import(setup: &NodeSetup, url: &str, flags: &[&str]) -> Child {
    let mut command = setup.command(&[&["import", url, "--app", "shop"], flags].concat());
    command.spawn().expect("start the import")
}

#[test]
#[ignore = "is slow and needs redis-server (tests/all)"]
fn interrupted_imports_end_with_equal_keys() {
    let (mut rng, seed) = SeededRng::seeded();
    let mut redis = RedisServer::start(&["--notify-keyspace-events", "KA"]);
    let source = redis.server_url();
    let setup = setup_with_port();
    let mut node = setup.start();
    let target = setup
        .done(&["app", "add", "shop", "--redis"])
        .trim_end()
        .to_owned();
    // these make a pass long enough to be interrupted, and show a restarted server to be the same
    let lasting: String = (0..1_500)
        .map(|number| format!(" lasting{number} 1"))
        .collect();
    for db in DATABASES {
        run(&source, &(db, String::new()), &format!("MSET{lasting}"));
    }

    // what the app has made of a key on the node
    let mut changed: BTreeMap<KeyName, String> = BTreeMap::new();
    // keys that may never have been imported, so that an import rightly copies them after a deletion
    let mut written: BTreeSet<KeyName> = BTreeSet::new();
    let mut import = start_import(&setup, &source, &["--follow"]);
    for _ in 0..STEPS {
        let db = DATABASES[rng.below(2) as usize];
        let key = (db, format!("key{}", rng.below(KEYS_PER_DATABASE)));
        let name = &key.1;
        let mut change_here = |line: String| {
            if run(&target, &key, &line) != redis::Value::Int(0) {
                changed.insert(key.clone(), describe(&target, &key));
            }
        };
        match rng.below(100) {
            0 => {
                node.kill();
                node = setup.start();
            }
            1 | 2 => {
                redis.run(&["SAVE"]);
                redis.restart();
            }
            3..8 => {
                import.kill().expect("kill the import");
                import.wait().expect("wait for the import");
                let flags: &[&str] = if rng.below(2) == 0 {
                    &["--follow"]
                } else {
                    &[]
                };
                import = start_import(&setup, &source, flags);
            }
            8..11 => {
                change_here(format!("SET {name} ours"));
                written.insert(key);
            }
            11..15 => change_here(format!("EXPIRE {name} 5000")),
            15..19 if !written.contains(&key) => change_here(format!("DEL {name}")),
            // varies how far an import gets
            19..45 => std::thread::sleep(Duration::from_millis(rng.below(100))),
            _ => write_to_redis(&source, &key, &mut rng),
        }
    }
    import.kill().expect("kill the import");
    import.wait().expect("wait for the import");

    // the last import sees a restart, and changes just before Ctrl-C
    let last = start_import(&setup, &source, &["--follow"]);
    let marker = (DATABASES[1], "marker".to_owned());
    for value in ["before", "after"] {
        run(&source, &marker, &format!("SET marker {value}"));
        until("the marker is copied", || {
            describe(&target, &marker).contains(value)
        });
        if value == "before" {
            redis.run(&["SAVE"]);
            redis.restart();
        }
    }
    let output = finish(last, &source, &mut rng);
    let warnings = output.lines().filter(|line| line.starts_with("warning"));
    let of_both_servers: Vec<bool> = warnings.map(|line| line.contains("both servers")).collect();
    assert_eq!(of_both_servers, [true], "seed {seed}: {output}");

    assert!(
        changed.len() > 5,
        "seed {seed}: the app has changed too few keys"
    );
    for db in DATABASES {
        for number in 0..KEYS_PER_DATABASE {
            let key = (db, format!("key{number}"));
            let expected = changed
                .remove(&key)
                .unwrap_or_else(|| describe(&source, &key));
            assert_eq!(describe(&target, &key), expected, "seed {seed}, {key:?}");
        }
    }
}

/// Waits until the import follows changes, makes a last one, and presses Ctrl-C. Returns its messages.
fn finish(mut import: Child, source: &str, rng: &mut SeededRng) -> String {
    let mut errors = BufReader::new(import.stderr.take().expect("get the messages"));
    let mut output = String::new();
    while !output.contains("following changes") {
        assert!(
            errors.read_line(&mut output).expect("read a message") > 0,
            "{output}"
        );
    }
    run(
        source,
        &(0, String::new()),
        "CONFIG SET notify-keyspace-events K",
    );
    write_to_redis(source, &(0, "key0".to_owned()), rng);
    kill_process(Pid::from_child(&import), Signal::INT).expect("send SIGINT");
    errors
        .read_to_string(&mut output)
        .expect("read the messages");
    // the app has replaced some lists and sorted sets
    let is_success = import.wait().expect("wait for the import").success();
    assert_eq!(
        is_success,
        !output.contains("do not stop Redis"),
        "{output}"
    );
    output
}
