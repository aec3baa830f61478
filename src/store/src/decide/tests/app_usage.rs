//! App usage: the limits of each app, and what it cannot take from other apps.

use super::apps::scope;
use super::ops::set_memory_max;
use super::*;
use crate::state::codec::Framed;
use crate::state::{NEVER, OauthClient};

#[test]
fn app_can_fill_only_its_own_share() {
    let world = World::new();
    set_memory_max(&world, 200_000);
    let name = "blog".to_owned();
    let prefixes = "sess:".into();
    let digest = [0; 32];
    let record = AppRecord {
        name,
        keys: prefixes,
        digest,
        may_sign_in: false,
        share: 50,
        created_at: NOW,
        oauth: None,
        previous_digest: None,
    };
    let add_app = CompareAndSet {
        key: Key::app("blog"),
        expected: None,
        value: Some(record.encode().into()),
    };
    world.run(&Op::CompareAndSet(add_app));
    let fill = |scope: &Scope, prefix: &str| {
        let value = "x".repeat(1_000);
        (0..1_000)
            .find(|n| {
                world
                    .call_as(scope, &["SET", &format!("{prefix}{n}"), &value])
                    .is_error()
            })
            .unwrap_or(1_000)
    };
    let count = fill(&scope(false), "sess:");
    assert!(
        (50..80).contains(&count),
        "{count} values of 1 kB in half of 200 kB"
    );
    assert!(
        fill(&Scope::of_admin(), "other:") > 5,
        "others can still write"
    );
    assert_eq!(
        world.call(&["DEL", "sess:0", "sess:1", "sess:2"]),
        Reply::Int(3)
    );
}

#[test]
fn apps_without_redis_access_have_no_keys() {
    let world = World::new();
    let add_app = |name: &str, prefix: &str| {
        let record = AppRecord {
            name: name.into(),
            keys: prefix.into(),
            digest: [0; 32],
            may_sign_in: false,
            share: 50,
            created_at: NOW,
            oauth: Some(Framed(OauthClient::default())),
            previous_digest: None,
        };
        world.entries.put(
            &Key::app(name),
            &Entry::plain(&record.encode(), NEVER, NOW),
            1,
        );
    };
    add_app("wiki", "");
    world.command(&["SET", "sess:a", "v"]);
    assert!(!world.entries.has_apps() && world.entries.bytes_used_by_app(&"".into()) == 0);
    add_app("blog", "sess:");
    assert!(world.entries.has_apps() && world.entries.bytes_used_by_app(&"sess:".into()) > 0);
    assert_eq!(world.entries.bytes_used_by_app(&"".into()), 0);
}

#[test]
fn full_app_cannot_grow_by_moving_keys() {
    let world = World::new();
    world.call(&["SET", "sess:k", "v"]);
    world.call(&["SADD", "sess:set", "a", "b", "c"]);
    world.call(&["SADD", "sess:one", "a"]);
    let express_key = format!("sess:{}", "s".repeat(32));
    world.call(&["SET", &express_key, &super::apps::express_value(None, "")]);
    set_memory_max(&world, 1);
    let long = format!("sess:{}", "x".repeat(60_000));
    world.entries.run_pending_tasks();
    let used = world.entries.used_bytes();
    let tombstone_left = "sess:e";
    for words in [
        &["RENAME", "sess:k", &long][..],
        &["RENAMENX", "sess:k", &long],
        &["RENAME", &express_key, tombstone_left],
        &["SMOVE", "sess:set", &long, "a"],
        &["SMOVE", "sess:set", "sess:s", "a"],
        &["SMOVE", "sess:one", &long, "a"],
    ] {
        let reply = format!("{:?}", world.call(words));
        assert!(reply.contains("OOM"), "{}: {reply}", words[0]);
    }
    world.entries.run_pending_tasks();
    assert_eq!(world.entries.used_bytes(), used);
    assert_eq!(world.call(&["RENAME", "sess:k", "sess:l"]), Reply::OK);
    assert_eq!(
        world.call(&["SMOVE", "sess:one", "sess:two", "a"]),
        Reply::Int(1)
    );
    assert_eq!(
        world.call(&["SMOVE", "sess:set", "sess:two", "b"]),
        Reply::Int(1)
    );
}

#[test]
fn apps_cannot_hide_sessions_of_other_apps() {
    let with_rules = World::new();
    store_rules_of_apps(
        &with_rules.entries,
        &[("greedy", "greedy:"), ("victim", "victim:")],
    );
    let claim = r#"{"_auth_user_id":"ada"}"#;
    let greedy = Scope::of_app("greedy", "greedy:");
    let victim = Scope::of_app("victim", "victim:");
    // with rules, the key's prefix says whose session it is; without, the app that wrote it
    for world in [with_rules, World::without_rules()] {
        for n in 0..5_000 {
            world.call_as(&greedy, &["SET", &format!("greedy:{n}"), claim]);
        }
        world.call_as(&victim, &["SET", "victim:1", claim]);
        let listed = world.entries.sessions_of_user("ada", world.now);
        assert!(listed.iter().any(|(key, _)| key.as_bytes() == b"victim:1"));
        assert!(listed.len() <= 1_000, "{}", listed.len());
    }
}

#[test]
fn session_is_listed_for_its_last_user_only() {
    let world = World::new();
    for n in 0..100 {
        world.call(&["SET", "sess:a", &format!(r#"{{"user_id":"user{n}"}}"#)]);
    }
    assert_eq!(world.entries.listed_sessions(), 1);
}
