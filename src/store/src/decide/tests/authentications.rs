//! Authentications: how a session records them, and who can change them.

use super::apps::scope;
use super::ops::{refused, set_memory_max};
use super::*;
use crate::decide::ProvedSession;
use crate::state::NEVER;
use crate::state::codec::Framed;

const AUTHENTICATION: Authentication = Authentication {
    methods: AuthMethods::PASSWORD.with(AuthMethods::TOTP),
    at: NOW - 5,
};

/// Begins a session of ada with [`AUTHENTICATION`].
fn begin_proved(world: &World, name: &str) {
    let op = Op::BeginProvedSession(Box::new(Framed(ProvedSession {
        begin: begin(name, "ada"),
        authentication: AUTHENTICATION,
    })));
    assert!(matches!(world.run(&op), Outcome::Session(_)));
}

fn authentication(world: &World, name: &str) -> Authentication {
    world
        .get(name)
        .expect("find the session")
        .session_meta_or_empty()
        .authentication()
}

#[test]
fn rewritten_session_keeps_its_proof() {
    let mut world = World::new();
    begin_proved(&world, "a");
    let value = r#"{"cookie":{"path":"/"},"passport":{"user":"ada"},"cart":[1]}"#;
    assert_eq!(
        world.call_as(&scope(true), &["SET", "sess:a", value, "EX", "600"]),
        Reply::OK
    );
    assert_eq!(authentication(&world, "a"), AUTHENTICATION);
    world.now += 5 * MINUTE;
    for op in [
        Op::TouchSessions(vec![key("a")]),
        Op::EditSession(edit("a", r#"{"x":1}"#)),
        end_user("ada", Some("a")),
        commands(scope(true), &[&["EXPIRE", "sess:a", "60"]]),
    ] {
        assert!(!world.decide(&op).0.is_empty(), "{op:?} changes nothing");
        world.run(&op);
        assert_eq!(authentication(&world, "a"), AUTHENTICATION, "{op:?}");
    }
}

#[test]
fn app_cannot_pass_a_proof_to_another_user() {
    for may_sign_in in [true, false] {
        let world = World::new();
        begin_proved(&world, "a");
        for user in ["bob", "ada"] {
            let value = format!(r#"{{"cookie":{{"path":"/"}},"passport":{{"user":"{user}"}}}}"#);
            world.call_as(&scope(may_sign_in), &["SET", "sess:a", &value]);
            assert!(world.get("a").is_some_and(|entry| entry.is_of_user(user)));
            assert_eq!(
                authentication(&world, "a"),
                Authentication::default(),
                "{user}"
            );
        }
    }
}

#[test]
fn new_proof_changes_only_proof_and_cookie() {
    let world = World::new();
    let before = world.begin("a", "ada");
    assert_eq!(
        authentication(&world, "a"),
        Authentication {
            methods: AuthMethods::PASSWORD,
            at: NOW
        }
    );
    let Outcome::Session(after) = world.run(&renew_authentication("a", 7)) else {
        panic!("the proof was refused")
    };
    assert_eq!(
        (after.value(), after.deadline()),
        (before.value(), before.deadline())
    );
    let mut expected = before.session_meta().expect("read the session metadata");
    expected.authentication = Some(Authentication {
        methods: AuthMethods::PASSKEY,
        at: NOW,
    });
    expected
        .signed_in
        .as_mut()
        .expect("find the user")
        .account_cookie_digest = [7; 16];
    assert_eq!(after.session_meta(), Some(expected));
}

#[test]
fn continued_session_keeps_start_and_end() {
    let mut world = World::new();
    let times = |world: &World, name: &str| {
        let entry = world.get(name).expect("find the session");
        let meta = entry.session_meta_or_empty();
        (meta.started_at, meta.absolute_deadline)
    };
    let replace = |old: &str, new: &str| {
        op(BeginSession {
            replaces: Some(key(old)),
            ..begin(new, "ada")
        })
    };
    world.begin("a", "ada");
    world.now += 30 * MINUTE;
    // the session itself requests it, also if the use of a code is recorded with it
    let continued = Op::IfSessionLive {
        session: key("a"),
        op: Box::new(once(1, replace("a", "b"))),
    };
    assert!(matches!(world.run(&continued), Outcome::Session(_)));
    assert_eq!(times(&world, "b"), (NOW, NOW + LIFETIME));
    assert!(!world.is_live("a") && world.is_live("b"));
    // the same browser signs in again
    world.run(&replace("b", "c"));
    assert_eq!(times(&world, "c"), (world.now, world.now + LIFETIME));
}

/// The `Op` with which session `a` of ada continues as `b`. The value is from before the last
/// changes.
fn continue_session() -> Op {
    let value =
        Bytes::from_static(br#"{"cookie":{"path":"/new"},"passport":{"user":"ada"},"cart":[]}"#);
    let begin = BeginSession {
        replaces: Some(key("a")),
        value,
        ..begin("b", "ada")
    };
    Op::IfSessionLive {
        session: key("a"),
        op: Box::new(op(begin)),
    }
}

#[test]
fn continued_session_takes_over_data() {
    let world = World::new();
    world.begin("a", "ada");
    world.run(&Op::EditSession(edit(
        "a",
        r#"{"cart":[1],"cookie":{"path":"/old"}}"#,
    )));
    // it takes the place of the old one, so that it needs no room
    world.command(&["SET", "shop:1", &"x".repeat(300_000)]);
    set_memory_max(&world, 300_000);
    assert_eq!(refused(&world, &op(begin("c", "bob"))), Outcome::Full);
    let Outcome::Session(entry) = world.run(&continue_session()) else {
        panic!("the session was refused")
    };
    let expected = r#"{"cart":[1],"cookie":{"path":"/new"},"passport":{"user":"ada"}}"#;
    assert_eq!(String::from_utf8_lossy(entry.value()), expected);
    assert!(
        world
            .get("a")
            .is_some_and(|tombstone| tombstone.is_replaced_session())
    );
}

#[test]
fn continuing_again_and_again_fills_only_the_own_share() {
    let world = World::new();
    world.begin("0", "ada");
    set_memory_max(&world, 300_000);
    for number in 0..100 {
        let old = number.to_string();
        let new = (number + 1).to_string();
        let begin = BeginSession {
            replaces: Some(key(&old)),
            ..begin(&new, "ada")
        };
        let next = Op::IfSessionLive {
            session: key(&old),
            op: Box::new(op(begin)),
        };
        match world.run(&next) {
            Outcome::Session(_) => {}
            refusal => {
                assert_eq!(refusal, Outcome::ClientQuotaExceeded);
                assert!(number > 1 && world.get(&old).is_some_and(|entry| !entry.is_tombstone()));
                return;
            }
        }
    }
    panic!("the tombstones of one user fill the store");
}

#[test]
fn user_whom_an_app_signs_out_stays_signed_out() {
    let named = r#"{"cookie":{},"passport":{"user":"ada"}}"#;
    for signs_in_again in [false, true] {
        let world = World::new();
        world.run(&op(BeginSession {
            value: named.into(),
            ..begin("a", "ada")
        }));
        world.call_as(
            &scope(true),
            &["SET", "sess:a", r#"{"cookie":{},"passport":{}}"#],
        );
        if signs_in_again {
            // that is only the app's word
            world.call_as(&scope(true), &["SET", "sess:a", named]);
        }
        assert_eq!(
            refused(&world, &continue_session()),
            Outcome::Gone,
            "{signs_in_again}"
        );
    }
}

#[test]
fn only_own_sign_ins_accept_a_new_proof() {
    let world = World::new();
    ["ended", "old"]
        .iter()
        .for_each(|name| drop(world.begin(name, "ada")));
    world.begin("anonymous", "");
    world.run(&Op::EndSessions(vec![key("ended")]));
    world.entries.put(
        &Key::epoch("ada"),
        &Entry::plain(&1u64.to_le_bytes(), NEVER, NOW),
        1,
    );
    let value = r#"{"cookie":{"path":"/"},"passport":{"user":"ada"}}"#;
    world.call_as(&scope(true), &["SET", "sess:app", value, "EX", "600"]);
    for name in ["ended", "old", "anonymous", "app", "unknown"] {
        assert_eq!(
            refused(&world, &renew_authentication(name, 7)),
            Outcome::Gone,
            "{name}"
        );
    }
}
