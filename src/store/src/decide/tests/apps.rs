//! Apps: what their commands do to sessions, and what ended sessions do to later commands.

use super::*;
use crate::decide::Locks;
use crate::decide::redis::{AppScope, WatchedKey};

const SID: &str = "AbCdEfGhIjKlMnOpQrStUvWxYz012345";
pub const SECOND: i64 = 1_000;

pub fn scope(may_sign_in: bool) -> Scope {
    let app = AppScope {
        name: "blog".into(),
        keys: "sess:".into(),
        may_sign_in,
        share: 50,
    };
    Scope {
        app: Some(app),
        delete_guard_ms: 10 * SECOND,
        ..Scope::of_admin()
    }
}

pub fn express_value(user: Option<&str>, more: &str) -> String {
    let passport = user.map_or(String::new(), |user| {
        format!(r#","passport":{{"user":"{user}"}}"#)
    });
    format!(r#"{{"cookie":{{"originalMaxAge":null}}{passport},"more":"{more}"}}"#)
}

impl World {
    pub fn call(&self, args: &[&str]) -> Reply {
        self.call_as(&scope(false), args)
    }

    fn user(&self, name: &str) -> Option<(String, AuthMethod)> {
        let meta = self
            .get(name)
            .filter(|entry| entry.is_live(self.now))
            .and_then(|entry| entry.session_meta())?;
        meta.signed_in
            .map(|signed_in| (signed_in.user, signed_in.auth_method))
    }
}

#[test]
fn saving_unchanged_session_keeps_user_and_deadlines() {
    let world = World::new();
    world.begin("a", "ada");
    let saved = express_value(Some("ada"), "cart");
    assert_eq!(
        world.call(&["SET", "sess:a", &saved, "EX", "999999"]),
        Reply::OK
    );
    let entry = world.get("a").expect("find the entry");
    assert_eq!(entry.value(), saved.as_bytes());
    assert_eq!(world.user("a"), Some(("ada".into(), AuthMethod::Password)));
    assert_eq!(
        entry.deadline(),
        NOW + IDLE + MINUTE,
        "the app cannot change the idle timeout"
    );
    assert_eq!(
        entry
            .session_meta()
            .expect("read the session metadata")
            .absolute_deadline,
        NOW + LIFETIME
    );
}

#[test]
fn app_signs_user_out_by_changing_passport() {
    for value in [
        express_value(None, ""),
        express_value(Some("bob"), ""),
        "no JSON".to_owned(),
    ] {
        let world = World::new();
        world.begin("a", "ada");
        world.call(&["SET", "sess:a", &express_value(Some("ada"), "")]);
        world.call(&["SET", "sess:a", &value]);
        assert!(
            world
                .user("a")
                .is_none_or(|user| user == ("bob".into(), AuthMethod::UntrustedApp)),
            "{value}"
        );
        assert!(
            world.entries.sessions_of_user("ada", world.now).is_empty(),
            "the session is still listed for her"
        );
    }
}

/// While a demanded second factor is missing, the value names no user. Apps must not end the
/// session by saving it.
#[test]
fn user_stays_if_value_never_named_them() {
    let world = World::new();
    world.begin("a", "ada");
    world.call(&["SET", "sess:a", &express_value(None, "cart")]);
    assert_eq!(world.user("a"), Some(("ada".into(), AuthMethod::Password)));
}

#[test]
fn only_passport_of_permitted_apps_signs_users_in() {
    let world = World::new();
    let value = express_value(Some("ada"), "");
    world.call_as(&scope(false), &["SET", "sess:x", &value, "EX", "60"]);
    world.call_as(&scope(true), &["SET", "sess:y", &value, "EX", "60"]);
    assert_eq!(
        world.user("x"),
        Some(("ada".into(), AuthMethod::UntrustedApp))
    );
    assert_eq!(
        world.user("y"),
        Some(("ada".into(), AuthMethod::TrustedApp))
    );
    let meta = world
        .get("y")
        .and_then(|entry| entry.session_meta())
        .expect("read the session metadata");
    assert_eq!(
        meta.signed_in.expect("find the user").account_cookie_digest,
        [0; 16],
        "no cookie has this digest"
    );
    let elsewhere = Scope {
        session_prefix: "other:".into(),
        ..scope(true)
    };
    world.call_as(&elsewhere, &["SET", "sess:z", &value]);
    assert_eq!(
        world.user("z"),
        Some(("ada".into(), AuthMethod::UntrustedApp))
    );
    assert_eq!(world.entries.sessions_of_user("ada", world.now).len(), 3);
    // these members may contain a visitor's input
    for name in ["user_id", "_user_id", "_auth_user_id"] {
        world.call_as(
            &scope(true),
            &[
                "SET",
                "sess:b",
                &format!(r#"{{"cookie":{{"path":"/"}},"{name}":"ada"}}"#),
            ],
        );
        assert_eq!(
            world.user("b"),
            Some(("ada".into(), AuthMethod::UntrustedApp)),
            "{name}"
        );
    }
}

#[test]
fn passport_object_is_listed_but_not_trusted() {
    let world = World::new();
    let value = r#"{"cookie":{"path":"/"},"passport":{"user":{"id":"ada","displayName":"Ada"}}}"#;
    world.call_as(&scope(true), &["SET", "sess:x", value]);
    assert_eq!(
        world.user("x"),
        Some(("ada".into(), AuthMethod::UntrustedApp))
    );
    assert_eq!(world.run(&end_user("ada", None)), Outcome::Ended(1));
    assert_eq!(world.call(&["GET", "sess:x"]), Reply::Null);
}

#[test]
fn app_sessions_end_with_all_user_sessions() {
    let world = World::new();
    world.begin("a", "ada");
    world.call(&[
        "SET",
        "sess:x",
        &express_value(Some("ada"), ""),
        "EX",
        "600",
    ]);
    world.call(&["SET", "sess:y", &express_value(Some("ada"), "")]);
    assert_eq!(world.run(&end_user("ada", None)), Outcome::Ended(3));
    for name in ["a", "x", "y"] {
        assert_eq!(
            world.call(&[
                "SET",
                &format!("sess:{name}"),
                &express_value(Some("ada"), "late")
            ]),
            Reply::OK
        );
        assert_eq!(
            world.call(&["GET", &format!("sess:{name}")]),
            Reply::Null,
            "{name} is live again"
        );
    }
    world.call(&[
        "SET",
        "sess:new",
        &express_value(Some("ada"), ""),
        "EX",
        "60",
    ]);
    let epoch = world
        .get("new")
        .and_then(|entry| entry.session_meta()?.signed_in)
        .map(|signed| signed.epoch);
    assert_eq!(epoch, Some(1), "a new session belongs to the current epoch");
}

#[test]
fn app_sessions_do_not_count_towards_session_limit() {
    let world = World::new();
    for name in ["x", "y", "z", "w"] {
        world.call(&[
            "SET",
            &format!("sess:{name}"),
            &express_value(Some("ada"), ""),
            "EX",
            "600",
        ]);
    }
    ["a", "b", "c"]
        .iter()
        .for_each(|name| drop(world.begin(name, "ada")));
    assert!(
        ["a", "b", "c", "x", "y", "z", "w"]
            .iter()
            .all(|name| world.is_live(name))
    );
    world.begin("d", "ada");
    assert!(!world.is_live("a") && world.is_live("x"));
}

#[test]
fn delete_guard_protects_only_express_sessions() {
    let mut world = World::new();
    let session = format!("sess:{SID}");
    let cart = "sess:cart";
    let value = express_value(None, "");
    for key in [&session, cart] {
        world.call(&["SET", key, &value, "EX", "600"]);
        assert_eq!(world.call(&["DEL", key]), Reply::Int(1));
        world.call(&["SET", key, &value, "EX", "600"]);
    }
    assert_eq!(
        world.call(&["EXISTS", &session, cart]),
        Reply::Int(1),
        "only the session is protected"
    );
    world.now += 10 * SECOND;
    world.call(&["SET", &session, &value, "EX", "600"]);
    assert_eq!(world.call(&["EXISTS", &session]), Reply::Int(1));
    let unguarded = Scope {
        delete_guard_ms: 0,
        ..scope(false)
    };
    world.call_as(&unguarded, &["DEL", &session]);
    world.call_as(&unguarded, &["SET", &session, &value]);
    assert_eq!(world.call(&["EXISTS", &session]), Reply::Int(1));
}

#[test]
fn session_deleted_by_app_stays_ended() {
    let mut world = World::new();
    world.begin("a", "ada");
    assert_eq!(world.call(&["DEL", "sess:a"]), Reply::Int(1));
    world.now = NOW + LIFETIME - 1;
    world.call(&["SET", "sess:a", &express_value(Some("ada"), "late")]);
    assert_eq!(world.call(&["GET", "sess:a"]), Reply::Null);
}

#[test]
fn expire_extends_or_shortens_a_session() {
    let mut world = World::new();
    world.begin("a", "ada");
    let deadline = |world: &World| world.get("a").expect("find the entry").deadline();
    assert_eq!(world.call(&["EXPIRE", "sess:a", "86400"]), Reply::Int(1));
    assert_eq!(
        deadline(&world),
        NOW + IDLE + MINUTE,
        "within the slack, nothing is written"
    );
    world.now += 2 * MINUTE;
    world.call(&["EXPIRE", "sess:a", "86400"]);
    assert_eq!(deadline(&world), world.now + IDLE + MINUTE);
    world.call(&["EXPIRE", "sess:a", "30"]);
    assert_eq!(deadline(&world), world.now + 30 * SECOND);
    world.call(&["PERSIST", "sess:a"]);
    assert_eq!(
        deadline(&world),
        world.now + IDLE + MINUTE,
        "PERSIST cannot remove the idle timeout"
    );
}

#[test]
fn small_extensions_of_app_sessions_are_skipped() {
    let mut world = World::new();
    let key = format!("sess:{SID}");
    world.call(&["SET", &key, &express_value(None, ""), "EX", "86400"]);
    let deadline = |world: &World| world.get(SID).expect("find the entry").deadline();
    assert_eq!(deadline(&world), NOW + LIFETIME);
    world.now += SECOND;
    world.call(&["EXPIRE", &key, "86400"]);
    assert_eq!(deadline(&world), world.now + LIFETIME + MINUTE);
    let written = deadline(&world);
    world.now += MINUTE;
    world.call(&["EXPIRE", &key, "86400"]);
    assert_eq!(deadline(&world), written);
    world.now += 1;
    world.call(&["EXPIRE", &key, "86400"]);
    assert!(deadline(&world) > written);
    world.call(&["SET", "sess:counter", "1", "EX", "86400"]);
    world.call(&["EXPIRE", "sess:counter", "86401"]);
    let other = world.get("counter").expect("find the entry");
    assert_eq!(
        other.deadline(),
        world.now + LIFETIME + SECOND,
        "other keys get the exact deadline"
    );
}

#[test]
fn browsers_can_edit_and_end_app_sessions() {
    let mut world = World::new();
    world.call(&["SET", "sess:a", &express_value(None, "mine"), "EX", "600"]);
    let Outcome::Session(changed) = world.run(&Op::EditSession(edit("a", r#"{"beers":1}"#))) else {
        panic!("the edit was refused")
    };
    assert_eq!(changed.deadline(), NOW + 600 * SECOND);
    assert!(String::from_utf8_lossy(changed.value()).contains(r#""more":"mine""#));
    world.run(&op(BeginSession {
        replaces: Some(key("a")),
        ..begin("b", "ada")
    }));
    assert!(world.get("a").is_some_and(|entry| entry.is_tombstone()));
    world.now += 599 * SECOND;
    world.call(&["SET", "sess:a", &express_value(None, "late")]);
    assert_eq!(world.call(&["GET", "sess:a"]), Reply::Null);
    world.call(&["SET", "sess:number", "17"]);
    assert_eq!(
        world.run(&Op::EditSession(edit("number", "{}"))),
        Outcome::Gone,
        "a number is no session"
    );
    assert_eq!(
        world.run(&Op::EndSessions(vec![key("number")])),
        Outcome::Ended(0)
    );
}

#[test]
fn apps_reach_only_their_own_keys() {
    let world = World::new();
    world.command(&["MSET", "other:a", "1", "sess:a", "2"]);
    let reply = world.call(&["GET", "other:a"]);
    assert!(format!("{reply:?}").starts_with("-NOPERM"), "{reply:?}");
    for args in [
        &["MGET", "sess:a", "other:a"][..],
        &["RENAME", "sess:a", "other:b"],
        &["MSET", "other:x", "1"],
    ] {
        assert!(
            format!("{:?}", world.call(args)).starts_with("-NOPERM"),
            "{args:?}"
        );
    }
    assert_eq!(world.call(&["DBSIZE"]), Reply::Int(1));
    assert_eq!(
        world.call(&["KEYS", "*"]),
        Reply::Array(vec![Reply::bulk("sess:a")])
    );
    assert_eq!(world.call(&["FLUSHDB"]), Reply::OK);
    assert_eq!(
        world.command(&["KEYS", "*"]),
        Reply::Array(vec![Reply::bulk("other:a")])
    );
}

#[test]
fn databases_and_internal_keys_are_separate() {
    let world = World::new();
    let at = |db: u8| Scope {
        db,
        ..Scope::of_admin()
    };
    world.begin("a", "ada");
    world.run(&end_user("bob", None));
    for db in [0, 1, 15] {
        world.call_as(&at(db), &["SET", "k", &db.to_string()]);
        world.call_as(&at(db), &["SET", "\0epoch:bob", "mine"]);
    }
    for db in [0, 1, 15] {
        let reply = world.call_as(&at(db), &["GET", "k"]);
        assert!(
            matches!(&reply, Reply::Value(entry) if entry.value() == db.to_string().as_bytes()),
            "{reply:?}"
        );
    }
    assert_eq!(world.epoch("bob"), 1);
    assert_eq!(
        world.call_as(&at(0), &["DBSIZE"]),
        Reply::Int(3),
        "k, the key with a NUL byte, and the session"
    );
    assert_eq!(world.call_as(&at(1), &["DBSIZE"]), Reply::Int(2));
}

#[test]
fn changed_watched_key_aborts_the_transaction() {
    let world = World::new();
    world.call(&["SET", "sess:k", "1"]);
    let version = world.get("k").expect("find the entry").index();
    let commands = |watched: u64| {
        let key = |db, raw, index| WatchedKey {
            db,
            raw: Bytes::from_static(raw),
            index,
        };
        let watched = vec![
            key(0, b"sess:k", watched),
            key(0, b"sess:none", 0),
            key(1, b"sess:k", 0),
        ];
        let calls = vec![Call::new(["INCR", "sess:k"]), Call::new(["GET", "sess:k"])];
        Op::RunCommands(Box::new(Commands {
            scope: scope(false),
            calls,
            watched,
            is_atomic: true,
        }))
    };
    assert_eq!(world.run(&commands(version + 1)), Outcome::Aborted);
    let replies = replies(world.run(&commands(version)));
    assert_eq!(replies[0], Reply::Int(2));
    assert!(
        matches!(&replies[1], Reply::Value(entry) if entry.value() == b"2"),
        "it sees earlier effects"
    );
}

#[test]
fn select_applies_to_later_commands() {
    let world = World::new();
    let args: [&[&str]; 4] = [
        &["SET", "sess:k", "0"],
        &["SELECT", "1"],
        &["SET", "sess:k", "1"],
        &["SELECT", "99"],
    ];
    let calls = args.iter().map(|args| Call::new(*args)).collect();
    let commands = Commands {
        scope: scope(false),
        calls,
        watched: Vec::new(),
        is_atomic: true,
    };
    let key = |db| Key::in_database(Database::unnamed(db), b"sess:k");
    assert_eq!(commands.required_locks(), Locks::Keys(vec![key(1), key(0)]));
    let replies = replies(world.run(&Op::RunCommands(Box::new(commands))));
    assert!(
        replies[..3].iter().all(|reply| *reply == Reply::OK) && replies[3].is_error(),
        "{replies:?}"
    );
    let value = |db| {
        world
            .entries
            .get(&key(db))
            .map(|entry| entry.value().to_vec())
    };
    assert_eq!(
        (value(0), value(1)),
        (Some(b"0".to_vec()), Some(b"1".to_vec()))
    );
}

#[test]
fn removing_passport_signs_user_out() {
    for member in ["user_id", "_user_id", "_auth_user_id"] {
        let world = World::new();
        world.begin("a", "ada");
        let saved =
            |passport: &str| format!(r#"{{"cookie":{{"path":"/"}},"{member}":"ada"{passport}}}"#);
        world.call(&["SET", "sess:a", &saved(r#","passport":{"user":"ada"}"#)]);
        assert_eq!(world.user("a"), Some(("ada".into(), AuthMethod::Password)));
        world.call(&["SET", "sess:a", &saved(r#","passport":{}"#)]);
        assert_eq!(
            world.user("a"),
            Some(("ada".into(), AuthMethod::UntrustedApp)),
            "{member}: only listed"
        );
        world.call(&["SET", "sess:a", &saved(r#","passport":{"user":"ada"}"#)]);
        assert_eq!(
            world.user("a"),
            Some(("ada".into(), AuthMethod::UntrustedApp)),
            "the app may not sign users in"
        );
    }
}

#[test]
fn php_can_reuse_a_deleted_session_id() {
    let world = World::new();
    let value = "user_id|s:3:\"ada\";";
    world.call(&["SETEX", "sess:php", "600", value]);
    assert_eq!(
        world.user("php"),
        Some(("ada".into(), AuthMethod::UntrustedApp))
    );
    world.call(&["DEL", "sess:php"]);
    world.call(&["SETEX", "sess:php", "600", value]);
    assert_eq!(world.call(&["EXISTS", "sess:php"]), Reply::Int(1));
    // Express never reuses an id
    let key = format!("sess:{SID}");
    for value in [
        express_value(Some("ada"), ""),
        r#"{"beers":1,"cookie":{"originalMaxAge":null}}"#.to_owned(),
    ] {
        world.call_as(
            &Scope {
                delete_guard_ms: 0,
                ..scope(false)
            },
            &["DEL", &key],
        );
        world.call(&["SET", &key, &value, "EX", "600"]);
        world.call(&["DEL", &key]);
        world.call(&["SET", &key, &value, "EX", "600"]);
        assert_eq!(world.call(&["EXISTS", &key]), Reply::Int(0), "{value}");
        world
            .entries
            .remove(&Key::in_database(Database::DEFAULT, key.as_bytes()));
    }
}

#[test]
fn tombstones_of_app_sessions_are_limited() {
    let world = World::new();
    let calls: Vec<_> = (0..1_500)
        .map(|n| Call::new(["SET", &format!("sess:{n}"), r#"{"user_id":"ada"}"#]))
        .collect();
    for calls in calls.chunks(100) {
        world.run(&transaction(scope(false), calls.to_vec()));
    }
    let (change, outcome) = world.decide(&end_user("ada", None));
    assert_eq!(
        (outcome, change.effects.len()),
        // a tombstone and a bar for each, and the epoch
        (Outcome::Ended(1_000), 2_001)
    );
    world.apply(&change);
    let live = (0..1_500)
        .filter(|n| world.call(&["EXISTS", &format!("sess:{n}")]) == Reply::Int(1))
        .count();
    assert_eq!(live, 0);
}
