//! Collections: limits, tombstones and sessions, beyond what `redis_compatibility` compares.

use std::collections::BTreeSet;

use super::*;
use crate::decide::notify;
use crate::state::{Notification, SessionEvent};

#[test]
fn members_are_limited_to_size_of_values() {
    let world = World::new();
    let half = "x".repeat(1 << 19);
    let large = half.repeat(2);
    let add_all = |member: &str| {
        [
            // the value of a hash can be larger
            &["SADD", "s", "a", member][..],
            &["ZADD", "z", "1", "a", "2", member],
            &["RPUSH", "l", "a", member],
        ]
        .map(|call| world.decide(&commands(Scope::of_admin(), &[call])))
    };
    // first for new keys, then for large collections
    for _ in 0..2 {
        for (change, outcome) in add_all(&large) {
            assert!(change.is_empty(), "a refusal must change nothing");
            assert_eq!(
                replies(outcome),
                [Reply::err("ERR collection exceeds maximum allowed size")]
            );
        }
        for (change, outcome) in add_all(&half) {
            assert!(!replies(outcome)[0].is_error());
            world.apply(&change);
        }
    }
}

#[test]
fn large_collections_find_all_members() {
    let world = World::new();
    let names: Vec<String> = (0..5_000).map(|n| format!("m{n}")).collect();
    let all = |command| {
        [command, "s"]
            .into_iter()
            .chain(names.iter().map(String::as_str))
            .collect::<Vec<_>>()
    };
    assert_eq!(world.command(&all("SADD")), Reply::Int(5_000));
    assert_eq!(world.command(&all("SADD")), Reply::Int(0));
    assert_eq!(world.command(&["SISMEMBER", "s", "m4999"]), Reply::Int(1));
    let Reply::Set(drawn) = world.command(&["SPOP", "s", "4000"]) else {
        panic!("no set")
    };
    let drawn: BTreeSet<String> = drawn.iter().map(|name| format!("{name:?}")).collect();
    assert!(!drawn.is_empty() && world.command(&["SCARD", "s"]) == Reply::Int(1_000));
    assert_eq!(world.command(&all("SREM")), Reply::Int(1_000));
    assert_eq!(
        world.command(&["EXISTS", "s"]),
        Reply::Int(0),
        "an empty set is removed"
    );
}

#[test]
fn random_members_include_all() {
    let mut world = World::new();
    world.command(&["SADD", "s", "a", "b", "c"]);
    let mut drawn = BTreeSet::new();
    for _ in 0..100 {
        world.now += 1;
        if let Reply::Bulk(name) = world.command(&["SRANDMEMBER", "s"]) {
            drawn.insert(name);
        }
    }
    assert_eq!(drawn.len(), 3);
}

#[test]
fn no_collection_replaces_a_tombstone() {
    let world = World::new();
    world.begin("a", "ada");
    world.run(&Op::EndSessions(vec![key("a")]));
    world.command(&["SADD", "s", "x"]);
    for args in [
        &["HSET", "sess:a", "f", "v"][..],
        &["HSETNX", "sess:a", "f", "v"],
        &["HINCRBY", "sess:a", "f", "1"],
        &["SADD", "sess:a", "m"],
        &["ZADD", "sess:a", "1", "m"],
        &["SUNIONSTORE", "sess:a", "s"],
        &["SPOP", "sess:a"],
        &["HDEL", "sess:a", "f"],
    ] {
        let (change, outcome) = world.decide(&commands(Scope::of_admin(), &[args]));
        assert!(change.is_empty(), "{args:?}: {outcome:?}");
    }
    // the reply is the same as if the session had ended just after the command
    assert_eq!(world.command(&["HSET", "sess:a", "f", "v"]), Reply::Int(1));
    assert_eq!(world.command(&["SADD", "sess:a", "m"]), Reply::Int(1));
}

#[test]
fn replacing_a_session_by_a_set_signs_out() {
    let world = World::new();
    world.put_setting(notify::SESSION_EVENTS_SETTING, "on");
    world.begin("a", "ada");
    world.command(&["SADD", "s", "x"]);
    assert!(
        world.command(&["HSET", "sess:a", "f", "v"]).is_error(),
        "a session is no hash"
    );
    let (change, _) = world.decide(&commands(
        Scope::of_admin(),
        &[&["SUNIONSTORE", "sess:a", "s"]],
    ));
    let is_sign_out = |effect: &Effect| match effect {
        Effect::Notify(Notification::Session { what, user, .. }) => {
            *what == SessionEvent::SignOut && user == "ada"
        }
        _ => false,
    };
    let has_event = change.effects.iter().any(is_sign_out);
    world.apply(&change);
    assert!(has_event && !world.get("a").is_some_and(|entry| entry.is_signed_in()));
    assert_eq!(
        world.command(&["TTL", "sess:a"]),
        Reply::Int(-1),
        "the set has no deadline"
    );
}

#[test]
fn changed_collections_keep_their_deadline() {
    let world = World::new();
    for (begin, more) in [
        (["HSET", "h", "a", "1"], ["HSET", "h", "b", "2"]),
        (["SADD", "s", "a", "b"], ["SADD", "s", "c", "d"]),
        (["ZADD", "z", "1", "a"], ["ZADD", "z", "2", "b"]),
    ] {
        world.command(&begin);
        world.command(&["EXPIRE", begin[1], "100"]);
        world.command(&more);
        assert_eq!(world.command(&["TTL", begin[1]]), Reply::Int(100));
    }
}
