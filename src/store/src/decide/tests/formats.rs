//! Tests of what the leader and its followers write until the cluster is upgraded.

use super::*;
use crate::decide::{for_first_version, formats};
use crate::state::format::{ACCOUNTS, FRAMED_USERS, OLDEST};
use crate::state::{AccountStatus, UserChange, codec};

fn change(change: UserChange) -> Op {
    Op::ChangeUser { change, end: None }
}

fn approve() -> UserChange {
    UserChange::Approve { user: "ada".into() }
}

fn make_admin() -> UserChange {
    UserChange::SetStatus {
        user: "ada".into(),
        status: AccountStatus::ADMIN,
    }
}

fn if_live(op: Op) -> Op {
    Op::IfSessionLive {
        session: Key::new("sess:a"),
        op: Box::new(op),
    }
}

/// What the leader decides in a cluster that writes this format.
fn decide_in(format: u32, op: &Op) -> (Change, Outcome) {
    let entries = Entries::new();
    if format >= APP_SESSIONS {
        store_session_rules(&entries);
    }
    decide(&mut Overlay::new(&entries, NOW).with_format(format), op)
}

#[test]
fn unreadable_user_change_is_refused() {
    let with_change = Op::When {
        conditions: Vec::new(),
        op: Box::new(change(approve())),
        change: Some(approve()),
    };
    for (op, since) in [
        (change(make_admin()), FRAMED_USERS),
        (
            Op::When {
                conditions: Vec::new(),
                op: Box::new(change(make_admin())),
                change: None,
            },
            FRAMED_USERS,
        ),
        (change(UserChange::Together(vec![approve()])), ACCOUNTS),
        (with_change, ACCOUNTS),
    ] {
        assert_eq!(
            decide_in(since - 1, &op),
            (Change::default(), Outcome::NeedsUpgrade),
            "{op:?}"
        );
        assert!(decide_in(since, &op).0.user_change.is_some(), "{op:?}");
    }
    assert!(
        decide_in(OLDEST, &change(approve()))
            .0
            .user_change
            .is_some()
    );
}

#[test]
fn unapproved_user_is_signed_in_on_older_nodes() {
    let signed_in = SignedIn {
        auth_method: AuthMethod::Unapproved,
        ..signed("ada", 0)
    };
    let op = op(BeginSession {
        signed_in: Some(signed_in),
        ..begin("a", "")
    });
    let auth_method = |format| match decide_in(format, &op).1 {
        Outcome::Session(entry) => entry
            .session_meta_ref()
            .expect("read the metadata")
            .auth_method(),
        other => panic!("begin a session: {other:?}"),
    };
    assert_eq!(
        (auth_method(OLDEST), auth_method(FRAMED_USERS)),
        (AuthMethod::Password, AuthMethod::Unapproved)
    );
    assert!(for_first_version(&op).is_some_and(|op| matches!(&*op, Op::BeginSession(begin)
        if begin.signed_in.as_ref().is_some_and(|signed_in| signed_in.auth_method == AuthMethod::Password))));
}

/// A leader with the first version refuses a request as a whole if it cannot read one of the Ops.
#[test]
fn ops_for_first_version_have_known_variants() {
    let known = |op: &Op| for_first_version(op).map(|op| codec::encode(&*op)[1]);
    assert_eq!(
        known(&if_live(change(approve()))),
        Some(7),
        "only the guard is left out"
    );
    assert_eq!(known(&if_live(change(make_admin()))), None);
    assert_eq!(
        known(&Op::UpdateMail {
            id: "a".into(),
            mail: None
        }),
        None
    );

    // all variants, with fields that are zero, `None` and empty
    let ops = (0..u8::MAX).map_while(|number| codec::decode::<Op>(&[codec::FORMAT, number]).ok());
    let mut readable: Vec<Vec<u8>> = ops
        .filter_map(|op| Some(codec::encode(&*for_first_version(&op)?)))
        .collect();
    readable.sort();
    readable.dedup();
    assert!(
        readable.iter().map(|op| op[1]).eq(0..15),
        "the first version knows 15 variants: {readable:?}"
    );
    // a struct in one of them must not get a field
    let lengths = readable.iter().map(|op| op.len() - 1);
    assert_eq!(
        lengths.collect::<Vec<_>>(),
        [14, 5, 2, 2, 3, 2, 3, 12, 4, 4, 4, 2, 8, 2, 2]
    );
}

#[test]
fn sessions_of_two_networks_count_once_for_first_version() {
    let begin = BeginSession {
        attempt_budgets: vec![budget("address"), budget("site")],
        ..begin("a", "")
    };
    match for_first_version(&op(begin)).as_deref() {
        Some(Op::BeginSession(begin)) => assert_eq!(begin.attempt_budgets, [budget("address")]),
        other => panic!("the session is worded as {other:?}"),
    }
}

#[test]
fn outcome_is_known_to_older_nodes() {
    assert_eq!(
        formats::readable_outcome(Outcome::ClientQuotaExceeded, OLDEST),
        Outcome::Full
    );
    assert_eq!(
        formats::readable_outcome(Outcome::ClientQuotaExceeded, FRAMED_USERS),
        Outcome::ClientQuotaExceeded
    );
}
