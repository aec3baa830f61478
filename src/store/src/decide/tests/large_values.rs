//! Large values: strings and the values of hashes can have 8 MiB, and sessions 1 MiB.

use sojourn_base::limits::{REDIS_LARGE_VALUE_BYTES_MAX, REDIS_VALUE_BYTES_MAX};

use super::*;
use crate::decide::redis::errors;

/// An Express session of this length.
fn session(bytes: usize) -> String {
    let start = r#"{"cookie":{"originalMaxAge":null},"passport":{"user":"ada"}"#;
    format!("{start}{}}}", " ".repeat(bytes - start.len() - 1))
}

fn assert_refused(world: &World, call: &[&str], error: &Reply) {
    let (change, outcome) = world.decide(&pipeline(vec![Call::new(call)]));
    assert_eq!(&replies(outcome)[0], error, "{}", call[0]);
    assert!(change.is_empty() && errors::is_too_large(error));
}

#[test]
fn largest_value_fits_a_transaction_with_its_expiry() {
    let world = World::new();
    let value = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX);
    world.command(&["HSET", "large-hash", "other", &value[..20_000]]);
    for (write, read) in [
        (&["SET", "k", &value][..], &["GET", "k"][..]),
        (&["HSET", "h", "f", &value], &["HGET", "h", "f"]),
        (
            &["HSET", "large-hash", "f", &value],
            &["HGET", "large-hash", "f"],
        ),
    ] {
        let calls = [write, &["EXPIRE", write[1], "60"], read];
        let replies = replies(world.run(&commands(Scope::of_admin(), &calls)));
        assert_eq!(replies.get(1), Some(&Reply::Int(1)), "{replies:?}");
        assert!(text(&replies[2]) == value && text(&world.command(read)) == value);
    }
}

#[test]
fn script_replaces_the_largest_value() {
    let world = World::new();
    let [old, new] = ["o", "n"].map(|letter| letter.repeat(REDIS_LARGE_VALUE_BYTES_MAX));
    world.command(&["SET", "k", &old]);
    let swap = "local old = redis.call('GET', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1]) \
                redis.call('EXPIRE', KEYS[1], 60) return old";
    assert!(text(&world.eval(swap, &["k"], &[&new])) == old);
    assert!(text(&world.command(&["GET", "k"])) == new);
}

#[test]
fn larger_values_and_other_members_are_refused() {
    let world = World::new();
    let value = "x".repeat(REDIS_LARGE_VALUE_BYTES_MAX + 1);
    world.command(&["SET", "k", &value[1..]]);
    assert_refused(&world, &["SET", "k", &value], &errors::string_too_long());
    assert_refused(&world, &["APPEND", "k", "x"], &errors::string_too_long());
    let beyond = format!("#{REDIS_LARGE_VALUE_BYTES_MAX}");
    assert_refused(
        &world,
        &["BITFIELD", "b", "SET", "u8", &beyond, "1"],
        &errors::string_too_long(),
    );
    let member = &value[..=REDIS_VALUE_BYTES_MAX];
    for call in [
        &["HSET", "h", "f", &value][..],
        &["RPUSH", "l", member],
        &["SADD", "s", member],
        &["ZADD", "z", "1", member],
    ] {
        assert_refused(&world, call, &errors::collection_too_large());
    }
}

#[test]
fn no_command_stores_a_large_session() {
    let large = session(REDIS_VALUE_BYTES_MAX + 1);
    for world in [World::new(), World::without_rules()] {
        let largest = session(REDIS_VALUE_BYTES_MAX);
        assert_eq!(world.command(&["SET", "old", &largest]), Reply::OK);
        // only its key would make this one a session
        let json = format!("{{{}}}", " ".repeat(REDIS_VALUE_BYTES_MAX));
        assert_eq!(world.command(&["SET", "page", &json]), Reply::OK);
        let end = REDIS_VALUE_BYTES_MAX.to_string();
        for call in [
            &["SET", "old", &large][..],
            &["SETEX", "new", "60", &large],
            &["PSETEX", "new", "60000", &large],
            &["SETNX", "new", &large],
            &["GETSET", "old", &large],
            &["MSET", "a", "1", "new", &large],
            &["MSETNX", "a", "1", "new", &large],
            &["APPEND", "old", " "],
            &["SETRANGE", "old", &end, " "],
            &["BITFIELD", "old", "SET", "u8", &format!("#{end}"), "32"],
            &["RENAME", "page", "sess:new"],
            &["RENAMENX", "page", "sess:new"],
            &["COPY", "page", "sess:new"],
        ] {
            assert_refused(&world, call, &errors::session_too_large());
        }
    }
}

#[test]
fn session_of_sojourn_takes_no_large_value() {
    let world = World::new();
    world.begin("a", "ada");
    let value = "x".repeat(REDIS_VALUE_BYTES_MAX + 1);
    assert_refused(
        &world,
        &["SET", "sess:a", &value],
        &errors::session_too_large(),
    );
}
