//! Conditions: a code has an effect once, and an old epoch has none.

use super::ops::refused;
use super::*;
use crate::decide::{Locks, required_locks};
use crate::state::UserChange;

fn approve(user: &str) -> UserChange {
    UserChange::Approve { user: user.into() }
}

fn change_user(change: UserChange) -> Op {
    Op::ChangeUser { change, end: None }
}

#[test]
fn code_is_accepted_once() {
    let mut world = World::new();
    let sign_in = |name: &str| once(1, op(begin(name, "ada")));
    let mut view = Overlay::new(&world.entries, NOW);
    let (change, outcome) = decide(&mut view, &sign_in("a"));
    assert!(matches!(outcome, Outcome::Session(_)));
    let (second_change, second_outcome) = decide(&mut view, &sign_in("b"));
    assert_eq!(
        (second_change, second_outcome),
        (Change::default(), Outcome::Gone),
        "in the same record"
    );
    drop(view);
    world.apply(&change);
    for now in [NOW, NOW + MINUTE] {
        // nodes may find the code valid slightly longer than the leader
        world.now = now;
        assert_eq!(
            refused(&world, &sign_in("b")),
            Outcome::Gone,
            "in a later record"
        );
    }
    assert!(
        matches!(
            world.run(&once(2, op(begin("b", "ada")))),
            Outcome::Session(_)
        ),
        "another code is valid"
    );
    world.now = NOW + 2 * MINUTE;
    assert!(
        matches!(world.run(&sign_in("c")), Outcome::Session(_)),
        "the use was forgotten after the code expired"
    );
}

#[test]
fn refused_op_uses_no_code() {
    let world = World::new();
    world.run(&end_user("ada", None));
    let conditions = vec![Condition::Unused {
        key: Key::used(&[1; 32]),
        ttl_ms: MINUTE,
    }];
    let sign_in = Op::When {
        conditions,
        op: Box::new(op(begin("a", "ada"))),
        change: Some(approve("ada")),
    };
    assert_eq!(refused(&world, &sign_in), Outcome::StaleEpoch);
    assert_eq!(
        world.run(&once(1, change_user(approve("ada")))),
        Outcome::Done,
        "the code is still unused"
    );
    assert_eq!(
        refused(&world, &once(1, change_user(approve("ada")))),
        Outcome::Gone
    );
}

#[test]
fn new_epoch_refuses_earlier_proofs() {
    let world = World::new();
    let under_epoch = |epoch| {
        let conditions = vec![Condition::Epoch {
            user: "ada".into(),
            epoch,
        }];
        Op::When {
            conditions,
            op: Box::new(change_user(approve("ada"))),
            change: None,
        }
    };
    assert_eq!(world.run(&under_epoch(0)), Outcome::Done);
    assert_eq!(refused(&world, &under_epoch(1)), Outcome::Gone);
    world.run(&end_user("ada", None));
    assert_eq!(refused(&world, &under_epoch(0)), Outcome::Gone);
    assert_eq!(world.run(&under_epoch(1)), Outcome::Done);
}

#[test]
fn user_changes_of_both_parts_are_applied_together() {
    let world = World::new();
    let user_change = |op: Op, change: Option<UserChange>| {
        world
            .decide(&Op::When {
                conditions: Vec::new(),
                op: Box::new(op),
                change,
            })
            .0
            .user_change
    };
    let ada = approve("ada");
    let bob = approve("bob");
    assert_eq!(
        user_change(op(begin("a", "ada")), Some(ada.clone())),
        Some(ada.clone())
    );
    assert_eq!(
        user_change(change_user(ada.clone()), None),
        Some(ada.clone())
    );
    let both = user_change(change_user(ada.clone()), Some(bob.clone()));
    assert_eq!(both, Some(UserChange::Together(vec![ada, bob])));
}

#[test]
fn conditions_lock_their_keys() {
    let world = World::new();
    let conditions = vec![
        Condition::Unused {
            key: Key::used(&[1; 32]),
            ttl_ms: MINUTE,
        },
        Condition::Epoch {
            user: "ada".into(),
            epoch: 0,
        },
    ];
    let op = Box::new(Op::EndSessions(vec![key("a")]));
    let locks = required_locks(
        &Op::When {
            conditions,
            op,
            change: None,
        },
        &Overlay::new(&world.entries, NOW),
    );
    assert_eq!(
        locks,
        Locks::Keys(vec![key("a"), Key::used(&[1; 32]), Key::epoch("ada")])
    );
}
