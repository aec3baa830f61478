//! Ops: what each one does, and when it is refused. A refusal changes nothing.

use super::*;
use crate::decide::Locks;
use crate::decide::required_locks;
use crate::state::{LATE_SAVE_MS, NEVER, SessionMeta, UserChange};

pub fn refused(world: &World, op: &Op) -> Outcome {
    let (change, outcome) = world.decide(op);
    assert!(
        change.is_empty(),
        "a refusal must change nothing: {outcome:?}"
    );
    outcome
}

fn session_meta(world: &World, name: &str) -> SessionMeta {
    world
        .get(name)
        .and_then(|entry| entry.session_meta())
        .expect("find the session")
}

pub fn set_memory_max(world: &World, bytes: u64) {
    world.put_setting("memory_max", bytes.to_le_bytes().to_vec());
}

#[test]
fn new_session_has_idle_and_absolute_deadline() {
    let world = World::new();
    let entry = world.begin("a", "ada");
    assert_eq!(world.get("a"), Some(entry.with_key(&key("a"), 1)));
    assert_eq!(
        (entry.deadline(), entry.stamp()),
        (NOW + IDLE + MINUTE, NOW),
        "idle timeout and a minute of slack"
    );
    let meta = entry.session_meta().expect("read the session metadata");
    assert_eq!(
        (
            meta.started_at,
            meta.absolute_deadline,
            meta.idle_timeout_ms
        ),
        (NOW, NOW + LIFETIME, IDLE)
    );
    assert_eq!(
        meta.signed_in
            .map(|s| (s.user, s.epoch, s.account_cookie_digest)),
        Some(("ada".into(), 0, [9; 16]))
    );
    assert_eq!(entry.value(), br#"{"cookie":{}}"#);
    let anonymous = world.begin("b", "");
    assert_eq!(
        anonymous
            .session_meta()
            .expect("read the session metadata")
            .signed_in,
        None
    );
}

#[test]
fn taken_keys_and_tombstones_refuse_new_sessions() {
    let mut world = World::new();
    world.begin("a", "ada");
    assert_eq!(refused(&world, &op(begin("a", "bob"))), Outcome::Taken);
    world.run(&Op::EndSessions(vec![key("a")]));
    assert_eq!(refused(&world, &op(begin("a", "ada"))), Outcome::Taken);
    world.now = NOW + LIFETIME + LATE_SAVE_MS - 1;
    assert_eq!(
        refused(&world, &op(begin("a", ""))),
        Outcome::Taken,
        "while an app may still save the session"
    );
    world.now += 1;
    world.begin("a", "");
}

#[test]
fn outdated_epoch_refuses_sign_in() {
    let world = World::new();
    world.begin("old", "ada");
    world.run(&end_user("bob", None));
    let late = BeginSession {
        replaces: Some(key("old")),
        refund: reset_attempts("ada"),
        ..begin("new", "bob")
    };
    world.run(&Op::ConsumeAttempts(vec![budget("ada")]));
    assert_eq!(refused(&world, &op(late.clone())), Outcome::StaleEpoch);
    assert!(world.is_live("old"), "the session to replace stays live");
    let outcome = world.run(&op(BeginSession {
        signed_in: Some(signed("bob", 1)),
        ..late
    }));
    assert!(
        matches!(outcome, Outcome::Session(_)) && !world.is_live("old") && world.is_live("new")
    );
}

pub fn reset_attempts(name: &str) -> RefundAttempts {
    RefundAttempts {
        reset: vec![Key::attempts("test", name)],
        decrement: Vec::new(),
    }
}

#[test]
fn replaced_session_ends_in_same_change() {
    let world = World::new();
    world.begin("a", "");
    let (change, _) = world.decide(&op(BeginSession {
        replaces: Some(key("a")),
        ..begin("b", "ada")
    }));
    assert_eq!(change.effects.len(), 2);
    world.apply(&change);
    assert!(!world.is_live("a") && world.is_live("b"));
    let tombstone = world.get("a").expect("find the tombstone");
    assert!(tombstone.is_tombstone() && tombstone.deadline() == NOW + LIFETIME + LATE_SAVE_MS);
    assert_eq!(
        tombstone.value().len(),
        8,
        "it contains only the client for which it counts"
    );
}

#[test]
fn oldest_sessions_end_beyond_the_limit() {
    let mut world = World::new();
    for name in ["a", "b", "c"] {
        world.begin(name, "ada");
        world.now += 1;
    }
    world.begin("other", "bob");
    world.begin("d", "ada");
    assert_eq!(
        ["a", "b", "c", "d", "other"].map(|n| world.is_live(n)),
        [false, true, true, true, true]
    );
    world.run(&op(BeginSession {
        replaces: Some(key("c")),
        ..begin("e", "ada")
    }));
    assert_eq!(
        ["b", "c", "d", "e"].map(|n| world.is_live(n)),
        [true, false, true, true],
        "c was replaced"
    );
    world.run(&op(BeginSession {
        sessions_per_user_max: 1,
        ..begin("f", "ada")
    }));
    assert_eq!(
        ["b", "d", "e", "f"].map(|n| world.is_live(n)),
        [false, false, false, true]
    );
    world.run(&op(BeginSession {
        sessions_per_user_max: 0,
        ..begin("g", "ada")
    }));
    assert!(world.is_live("g"), "a limit of 0 allows one session");
}

#[test]
fn full_store_refuses_anonymous_sessions_first() {
    let world = World::new();
    world.begin("a", "ada");
    (0..200).for_each(|n| drop(world.begin(&format!("s{n}"), "")));
    // slightly more than three quarters are in use
    set_memory_max(&world, world.entries.used_bytes() * 100 / 76);
    let grow = |name: &str| Op::EditSession(edit(name, r#"{"more":1}"#));
    let keep_size = |name: &str| Op::EditSession(edit(name, r#"{"none":null}"#));
    assert_eq!(refused(&world, &op(begin("c", ""))), Outcome::Full);
    assert_eq!(refused(&world, &grow("s0")), Outcome::Full);
    for op in [op(begin("c", "ada")), grow("c"), keep_size("s0")] {
        assert!(matches!(world.run(&op), Outcome::Session(_)), "{op:?}");
    }
    world.entries.run_pending_tasks();
    set_memory_max(&world, world.entries.used_bytes());
    assert_eq!(refused(&world, &op(begin("d", "ada"))), Outcome::Full);
    assert_eq!(refused(&world, &grow("a")), Outcome::Full);
    assert!(
        ["a", "c", "s0", "s199"]
            .iter()
            .all(|name| world.is_live(name))
    );
    // changes that need no more memory are accepted
    assert!(matches!(world.run(&keep_size("a")), Outcome::Session(_)));
    assert_eq!(
        world.run(&Op::EndSessions(vec![key("a")])),
        Outcome::Ended(1)
    );
    assert_eq!(world.run(&end_user("ada", None)), Outcome::Ended(1));
}

#[test]
fn overlay_predicts_exact_memory_growth() {
    let world = World::new();
    let before = world.entries.used_bytes();
    let mut view = Overlay::new(&world.entries, NOW);
    let ops = [
        op(begin("a", "ada")),
        op(begin("b", "")),
        Op::EditSession(edit("a", r#"{"x":"a longer value"}"#)),
        Op::ConsumeAttempts(vec![budget("ada"), budget("bob")]),
        Op::RefundAttempts(reset_attempts("bob")),
        Op::EndSessions(vec![key("b")]),
        end_user("ada", Some("a")),
    ];
    for op in &ops {
        let (change, outcome) = decide(&mut view, op);
        assert!(!change.is_empty(), "{outcome:?}");
        world.apply(&change);
    }
    let grown = view.grown();
    world.entries.run_pending_tasks();
    assert_eq!(world.entries.used_bytes() - before, grown as u64);
}

#[test]
fn full_store_counts_attempts_in_small_reserve() {
    let world = World::new();
    world.run(&Op::ConsumeAttempts(vec![budget("known")]));
    (0..200).for_each(|n| drop(world.begin(&format!("s{n}"), "")));
    set_memory_max(&world, world.entries.used_bytes() * 100 / 102);
    assert_eq!(refused(&world, &op(begin("c", "ada"))), Outcome::Full);
    assert_eq!(
        world.run(&Op::ConsumeAttempts(vec![budget("new")])),
        Outcome::Done,
        "within the reserve"
    );
    let new_counters = (0..1_000)
        .take_while(|n| {
            world.run(&Op::ConsumeAttempts(vec![budget(&format!("{n}"))])) == Outcome::Done
        })
        .count();
    assert!(
        (1..20).contains(&new_counters),
        "{new_counters} new counters in five percent"
    );
    assert_eq!(
        refused(
            &world,
            &Op::ConsumeAttempts(vec![budget("known"), budget("unknown")])
        ),
        Outcome::Full
    );
    assert_eq!(
        world.run(&Op::ConsumeAttempts(vec![budget("known")])),
        Outcome::Done,
        "existing counters continue"
    );
    let mut limited = budget("known");
    limited.free_attempts = 0;
    world.run(&Op::ConsumeAttempts(vec![limited.clone()]));
    assert!(matches!(
        refused(&world, &Op::ConsumeAttempts(vec![limited])),
        Outcome::RateLimited { .. }
    ));
}

#[test]
fn edit_merges_value_and_extends_deadline() {
    let mut world = World::new();
    world.begin("a", "ada");
    world.now += 30 * MINUTE;
    let increments = vec![("beers".to_owned(), 2)];
    let outcome = world.run(&Op::EditSession(EditSession {
        increments,
        ..edit("a", r#"{"x":[1],"cookie":null}"#)
    }));
    let Outcome::Session(entry) = outcome else {
        panic!("{outcome:?}")
    };
    assert_eq!(entry.value(), br#"{"beers":2,"x":[1]}"#);
    assert_eq!(entry.deadline(), NOW + 30 * MINUTE + IDLE + MINUTE);
    assert_eq!(
        session_meta(&world, "a").started_at,
        NOW,
        "the metadata is unchanged"
    );
    world.now = NOW + LIFETIME - 1;
    world.entries.put(
        &key("a"),
        &Entry::session(&session_meta(&world, "a"), b"{}", NOW + LIFETIME, NOW),
        1,
    );
    let Outcome::Session(entry) = world.run(&Op::EditSession(edit("a", "{}"))) else {
        panic!("the edit was refused")
    };
    assert_eq!(
        entry.deadline(),
        NOW + LIFETIME,
        "the absolute deadline limits it"
    );
}

#[test]
fn only_live_sessions_can_be_edited() {
    let mut world = World::new();
    for (name, user) in [("ended", "ada"), ("late", "bob"), ("older", "carol")] {
        world.begin(name, user);
    }
    world.run(&Op::EndSessions(vec![key("ended")]));
    world.entries.put(
        &Key::epoch("carol"),
        &Entry::plain(&1u64.to_le_bytes(), NEVER, NOW),
        1,
    );
    world
        .entries
        .put(&key("plain"), &Entry::plain(b"17", NEVER, NOW), 1);
    for name in ["ended", "older", "plain", "unknown"] {
        assert_eq!(
            refused(&world, &Op::EditSession(edit(name, "{}"))),
            Outcome::Gone,
            "{name}"
        );
    }
    world.now += IDLE + MINUTE;
    assert_eq!(
        refused(&world, &Op::EditSession(edit("late", "{}"))),
        Outcome::Gone,
        "expired at exactly this time"
    );
    world.now -= 1;
    assert!(matches!(
        world.run(&Op::EditSession(edit("late", "{}"))),
        Outcome::Session(_)
    ));
}

#[test]
fn large_and_invalid_values_are_refused() {
    let world = World::new();
    world.begin("a", "");
    let large = format!("{{\"x\":\"{}\"}}", "x".repeat(1_000));
    for merge in [large.as_str(), "[]", "1", "nonsense"] {
        assert_eq!(
            refused(&world, &Op::EditSession(edit("a", merge))),
            Outcome::InvalidValue,
            "{merge:.20}"
        );
    }
}

#[test]
fn touch_only_extends_live_sessions() {
    let mut world = World::new();
    ["a", "ended", "late"]
        .iter()
        .for_each(|name| drop(world.begin(name, "")));
    world.begin("older", "ada");
    world.entries.put(
        &Key::epoch("ada"),
        &Entry::plain(&1u64.to_le_bytes(), NEVER, NOW),
        1,
    );
    world.run(&Op::EndSessions(vec![key("ended")]));
    world.entries.put(
        &key("late"),
        &Entry::session(&session_meta(&world, "a"), b"{}", NOW + MINUTE, NOW),
        1,
    );
    let all = Op::TouchSessions(["a", "ended", "late", "older", "unknown"].map(key).to_vec());
    world.now += MINUTE;
    let (change, outcome) = world.decide(&all);
    assert_eq!((change.effects.len(), outcome), (1, Outcome::Done));
    world.apply(&change);
    assert_eq!(
        world.get("a").map(|e| e.deadline()),
        Some(world.now + IDLE + MINUTE)
    );
    assert_eq!(
        ["ended", "late", "older", "unknown"].map(|n| world.is_live(n)),
        [false; 4]
    );
    world.now -= 10;
    assert!(
        world
            .decide(&Op::TouchSessions(vec![key("a")]))
            .0
            .is_empty(),
        "a touch never shortens a deadline"
    );
    world.now = NOW + LIFETIME - 1;
    world.entries.put(
        &key("a"),
        &Entry::session(&session_meta(&world, "a"), b"{}", NOW + LIFETIME, NOW),
        1,
    );
    assert!(
        world.decide(&all).0.is_empty(),
        "the absolute deadline limits it"
    );
}

#[test]
fn ended_sessions_leave_tombstones() {
    let world = World::new();
    world.begin("a", "ada");
    world.begin("b", "");
    world
        .entries
        .put(&key("plain"), &Entry::plain(b"x", NEVER, NOW), 1);
    let all = Op::EndSessions(["a", "b", "plain", "unknown"].map(key).to_vec());
    assert_eq!(world.run(&all), Outcome::Ended(2));
    assert!(
        ["a", "b"]
            .iter()
            .all(|n| world.get(n).is_some_and(|e| e.is_tombstone()))
    );
    assert_eq!(refused(&world, &all), Outcome::Ended(0));
    assert!(
        world.get("plain").is_some_and(|e| e.is_live(NOW)),
        "other values are not ended"
    );
    assert!(world.entries.sessions_of_user("ada", NOW).is_empty());
}

#[test]
fn ending_user_sessions_raises_epoch() {
    let mut world = World::new();
    ["a", "b", "c"]
        .iter()
        .for_each(|name| drop(world.begin(name, "ada")));
    world.begin("other", "bob");
    world.now += MINUTE;
    assert_eq!(world.run(&end_user("ada", Some("b"))), Outcome::Ended(2));
    assert_eq!(world.epoch("ada"), 1);
    assert_eq!(
        ["a", "b", "c", "other"].map(|n| world.is_live(n)),
        [false, true, false, true]
    );
    assert_eq!(
        world.get("b").map(|kept| kept.deadline()),
        Some(NOW + IDLE + MINUTE)
    );
    assert_eq!(
        session_meta(&world, "b").started_at,
        NOW,
        "only its epoch has changed"
    );
    assert_eq!(world.run(&end_user("ada", None)), Outcome::Ended(1));
    assert_eq!(world.run(&end_user("ada", None)), Outcome::Ended(0));
    assert_eq!(
        world.epoch("ada"),
        3,
        "the epoch rises even without live sessions"
    );
    world.now += 100 * 365 * 86_400_000;
    assert_eq!(world.epoch("ada"), 3, "epochs do not expire");
}

#[test]
fn ended_session_cannot_change_its_user() {
    let mut world = World::new();
    ["ended", "late", "live"]
        .iter()
        .for_each(|name| drop(world.begin(name, "ada")));
    world.begin("other", "bob");
    world.begin("anonymous", "");
    world.run(&Op::EndSessions(vec![key("ended")]));
    world.entries.put(
        &key("late"),
        &Entry::session(&session_meta(&world, "late"), b"{}", NOW + MINUTE, NOW),
        1,
    );
    world.now += MINUTE;
    for keep in ["ended", "late", "other", "anonymous", "unknown"] {
        assert_eq!(
            refused(&world, &end_user("ada", Some(keep))),
            Outcome::Gone,
            "{keep}"
        );
        let end = Some(EndUserSessions {
            user: "ada".into(),
            keep: Some(key(keep)),
        });
        let change = UserChange::SetPassword {
            user: "ada".into(),
            hash: String::new(),
            only_if: None,
        };
        assert_eq!(
            refused(&world, &Op::ChangeUser { change, end }),
            Outcome::Gone,
            "{keep}"
        );
    }
    for session in ["ended", "late", "unknown"] {
        let op = Box::new(Op::ChangeUser {
            change: UserChange::Approve { user: "ada".into() },
            end: None,
        });
        assert_eq!(
            refused(
                &world,
                &Op::IfSessionLive {
                    session: key(session),
                    op
                }
            ),
            Outcome::Gone,
            "{session}"
        );
    }
    world.entries.put(
        &Key::epoch("ada"),
        &Entry::plain(&1u64.to_le_bytes(), NEVER, NOW),
        1,
    );
    assert_eq!(
        refused(&world, &end_user("ada", Some("live"))),
        Outcome::Gone,
        "the session belongs to an old epoch"
    );
}

#[test]
fn user_change_ends_sessions_in_same_change() {
    let world = World::new();
    world.begin("a", "ada");
    let change = UserChange::SetDisabled {
        user: "ada".into(),
        disabled: true,
    };
    let end = EndUserSessions {
        user: "ada".into(),
        keep: None,
    };
    let (change, _) = world.decide(&Op::ChangeUser {
        change: change.clone(),
        end: Some(end),
    });
    assert!(change.user_change.is_some() && change.effects.len() == 2);
    world.apply(&change);
    assert!(!world.is_live("a"));
    assert_eq!(world.epoch("ada"), 1);
}

#[test]
fn first_generated_setting_is_kept() {
    let world = World::new();
    let set = |value: &'static str, only_if_absent| {
        let name = "secret".to_owned();
        let value = Bytes::from_static(value.as_bytes());
        world.run(&Op::PutSetting {
            name,
            value,
            only_if_absent,
        })
    };
    assert_eq!(set("one", true), Outcome::Setting("one".into()));
    assert_eq!(set("two", true), Outcome::Setting("one".into()));
    assert_eq!(set("two", false), Outcome::Setting("two".into()));
    let again = Op::PutSetting {
        name: "secret".into(),
        value: "two".into(),
        only_if_absent: false,
    };
    assert_eq!(
        refused(&world, &again),
        Outcome::Setting("two".into()),
        "an unchanged value is not written again"
    );
}

#[test]
fn compare_and_set_requires_expected_value() {
    let world = World::new();
    let swap = |expected: Option<&'static str>, value: Option<&'static str>| {
        let bytes = |text: &'static str| Bytes::from_static(text.as_bytes());
        let key = Key::setting("rotation");
        Op::CompareAndSet(CompareAndSet {
            key,
            expected: expected.map(bytes),
            value: value.map(bytes),
        })
    };
    assert_eq!(
        refused(&world, &swap(Some("one"), Some("two"))),
        Outcome::Gone
    );
    assert_eq!(world.run(&swap(None, Some("one"))), Outcome::Done);
    assert_eq!(refused(&world, &swap(None, Some("other"))), Outcome::Gone);
    assert_eq!(world.run(&swap(Some("one"), Some("two"))), Outcome::Done);
    assert_eq!(
        refused(&world, &swap(Some("one"), Some("three"))),
        Outcome::Gone
    );
    assert_eq!(world.run(&swap(Some("two"), None)), Outcome::Done);
    assert_eq!(refused(&world, &swap(Some("two"), None)), Outcome::Gone);
}

#[test]
fn transferred_uses_are_limited() {
    let mut world = World::new();
    let token = Key::join_token(&[0; 32]);
    let nodes = [1, 2, 3].map(|n| Key::join_token(&[n; 32]));
    world.run(&Op::GrantUses {
        key: token.clone(),
        uses: 2,
        ttl_ms: MINUTE,
    });
    let transfer = |n: usize| Op::TransferUse {
        from: token.clone(),
        to: nodes[n].clone(),
    };
    for n in [0, 0, 1, 0, 1] {
        assert_eq!(
            world.run(&transfer(n)),
            Outcome::Done,
            "a key with a use left gets no second one"
        );
    }
    assert_eq!(refused(&world, &transfer(2)), Outcome::Gone);
    assert_eq!(world.run(&Op::ConsumeUse(nodes[0].clone())), Outcome::Done);
    assert_eq!(
        refused(&world, &transfer(0)),
        Outcome::Gone,
        "all uses are gone"
    );
    world.now += MINUTE;
    assert_eq!(
        refused(&world, &Op::ConsumeUse(nodes[1].clone())),
        Outcome::Gone,
        "it expires with the token"
    );
}

/// Both lock the same key, so the later one sees the effect of the earlier one.
#[test]
fn guarded_change_locks_the_session_against_its_end() {
    let world = World::new();
    world.begin("a", "ada");
    let keys = |op: &Op| match required_locks(op, &Overlay::new(&world.entries, NOW)) {
        Locks::Keys(keys) => keys,
        Locks::All => panic!("the op locks all keys"),
    };
    let op = Box::new(Op::ChangeUser {
        change: UserChange::Approve { user: "ada".into() },
        end: None,
    });
    assert!(
        keys(&Op::IfSessionLive {
            session: key("a"),
            op
        })
        .contains(&key("a"))
    );
    for end in [
        end_user("ada", None),
        Op::EndSessions(vec![key("a")]),
        Op::RevokeSessions(vec![key("a")]),
    ] {
        assert!(keys(&end).contains(&key("a")));
    }
}
