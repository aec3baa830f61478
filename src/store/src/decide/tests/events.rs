//! Events: the notifications of sessions and keys, and the expiry of keys that causes some of them.

use super::apps::scope;
use super::*;
use crate::decide::notify;
use crate::state::{NEVER, Notification, WAITER_GRACE_MS};

/// The events of sessions, and the channels and payloads of messages.
fn published(change: &Change) -> Vec<String> {
    let text = |effect: &Effect| match effect {
        Effect::Notify(Notification::Session { what, user, .. }) => {
            Some(format!("{what:?} {user}"))
        }
        Effect::Notify(Notification::Message { channel, payload }) => Some(format!(
            "{} {}",
            String::from_utf8_lossy(channel),
            String::from_utf8_lossy(payload)
        )),
        _ => None,
    };
    change.effects.iter().filter_map(text).collect()
}

#[test]
fn expired_claims_and_counters_are_no_session_events() {
    let mut world = World::new();
    world.put_setting(notify::SESSION_EVENTS_SETTING, "on");
    world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "KEx");
    world.call_as(
        &scope(false),
        &["SET", "sess:x", r#"{"user_id":"ada"}"#, "PX", "1000"],
    );
    world.run(&Op::ConsumeAttempts(vec![budget("ada")]));
    world.now += MINUTE;
    let (change, outcome) = world.decide(&Op::ExpireKeys(vec![key("x"), budget("ada").key]));
    assert_eq!(outcome, Outcome::Ended(2));
    let events = [
        "__keyspace@0__:sess:x expired",
        "__keyevent@0__:expired sess:x",
    ];
    assert_eq!(published(&change), events, "any app can name any user");
}

#[test]
fn long_keys_cause_no_events() {
    let mut world = World::new();
    world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "KEA");
    for (length, events) in [(100, 2), (2_000, 0)] {
        let raw = format!("sess:{}", "k".repeat(length));
        world.call(&["SET", &raw, "v", "PX", "1000"]);
        world.now += 1_000;
        let (change, _) = world.decide(&Op::ExpireKeys(vec![Key::in_database(
            Database::DEFAULT,
            raw.as_bytes(),
        )]));
        assert_eq!(
            (published(&change).len(), change.effects.len()),
            (events, events + 1),
            "{length}"
        );
    }
}

#[test]
fn events_are_published_only_when_enabled() {
    let mut world = World::new();
    let events = |world: &World, op: &Op| published(&world.decide(op).0);
    assert!(events(&world, &op(begin("a", "ada"))).is_empty());
    world.put_setting(notify::SESSION_EVENTS_SETTING, "on");
    let (change, _) = world.decide(&op(begin("a", "ada")));
    assert_eq!(published(&change), ["SignIn ada"]);
    world.apply(&change);
    let end = Op::EndSessions(vec![key("a")]);
    assert_eq!(events(&world, &end), ["SignOut ada"]);
    assert_eq!(
        events(&world, &Op::RevokeSessions(vec![key("a")])),
        ["Revoked ada"]
    );
    assert_eq!(events(&world, &end_user("ada", None)), ["Revoked ada"]);
    world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "Egx");
    assert_eq!(
        events(&world, &end),
        ["__keyevent@0__:del sess:a", "SignOut ada"]
    );
    let flush = commands(scope(false), &[&["flushed", "sess:a", "sess:none"]]);
    assert_eq!(
        events(&world, &flush),
        ["SignOut ada"],
        "a session event, but no keyspace event"
    );
    world.now = NOW + LIFETIME;
    let (expired, outcome) = world.decide(&Op::ExpireKeys(vec![key("a"), key("none")]));
    assert_eq!(outcome, Outcome::Ended(1));
    assert_eq!(
        published(&expired),
        ["Expired ada", "__keyevent@0__:expired sess:a"]
    );
    world.apply(&expired);
    assert!(world.get("a").is_none());
}

/// The leader looks for more only after a full batch.
#[test]
fn tombstones_leave_room_for_expired_keys() {
    let world = World::new();
    for name in ["a", "b", "c"] {
        world.begin(name, "ada");
        let tombstone = Entry::new_tombstone(NOW + 1, NOW);
        world.entries.put(&key(name), &tombstone, 2);
    }
    world.call(&["SET", "sess:lock", "1", "PX", "1000"]);
    assert_eq!(world.entries.take_due(NOW + MINUTE, 1), [key("lock")]);
}

#[test]
fn extended_keys_do_not_expire() {
    let mut world = World::new();
    world.begin("a", "ada");
    world.now += IDLE;
    let (change, _) = world.decide(&Op::ExpireKeys(vec![key("a")]));
    assert!(change.is_empty());
    world.call(&["SET", "sess:b", "x"]);
    assert_eq!(world.get("b").expect("find the entry").deadline(), NEVER);
}

#[test]
fn write_over_an_expired_key_publishes_its_expiry() {
    let writes: [&[&str]; 7] = [
        &["SET", "k", "1", "NX"],
        &["INCR", "k"],
        &["MSET", "k", "1", "k", "2"],
        &["RPUSH", "k", "a"],
        &["SUNIONSTORE", "k", "set"],
        &["RENAME", "set", "k"],
        &["COPY", "set", "k"],
    ];
    for write in writes {
        let mut world = World::new();
        world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "Exn");
        world.command(&["SADD", "set", "a"]);
        world.command(&["SET", "k", "old", "PX", "50"]);
        world.now += 50;
        let (change, _) = world.decide(&commands(Scope::of_admin(), &[write]));
        let events = ["__keyevent@0__:expired k", "__keyevent@0__:new k"];
        assert_eq!(published(&change), events, "{write:?}");
        world.apply(&change);
        let (swept, _) = world.decide(&Op::ExpireKeys(vec![Key::new("k")]));
        assert!(swept.is_empty(), "{write:?}");
    }
}

#[test]
fn sweep_leaves_a_list_to_its_waiters() {
    let mut world = World::new();
    world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "Ex");
    world.command(&["RPUSH", "k", "a"]);
    world.command(&["PEXPIRE", "k", "50"]);
    world.now += 50;
    let sweep = Op::ExpireKeys(vec![Key::new("k")]);
    let misses = commands(Scope::of_admin(), &[&["LPOP", "k"], &["DEL", "k"]]);
    assert!(world.entries.take_due(world.now, 9).is_empty());
    assert!(world.decide(&sweep).0.is_empty());
    assert!(world.decide(&misses).0.is_empty());
    world.now = NOW + WAITER_GRACE_MS;
    assert_eq!(world.entries.take_due(world.now, 9), [Key::new("k")]);
    let (change, _) = world.decide(&sweep);
    assert_eq!(published(&change), ["__keyevent@0__:expired k"]);
}

#[test]
fn key_that_is_due_twice_has_one_event() {
    let mut world = World::new();
    world.put_setting(notify::KEYSPACE_EVENTS_SETTING, "Ex");
    world.command(&["SET", "k", "v", "PX", "50"]);
    world.now += 50;
    let (change, _) = world.decide(&Op::ExpireKeys(vec![Key::new("k"); 2]));
    assert_eq!(published(&change), ["__keyevent@0__:expired k"]);
}
