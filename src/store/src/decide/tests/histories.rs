//! Histories: guarantees that hold for every random sequence of Ops.

use std::collections::BTreeMap;

use proptest::prelude::*;

use super::*;

/// Few sessions and users, so that the steps of a history affect each other.
const SESSIONS: u8 = 5;
const USERS: u8 = 2;

/// One step: time passes, then an `Op` is decided.
#[derive(Debug, Clone)]
pub struct HistoryStep {
    pub wait_ms: i64,
    pub op: RandomOp,
}

/// A random `Op`. `epochs_behind` also creates sign-ins that read an outdated epoch.
#[derive(Debug, Clone)]
pub enum RandomOp {
    Begin {
        session: u8,
        user: Option<u8>,
        epochs_behind: u64,
        replaces: Option<u8>,
    },
    Edit {
        session: u8,
        merge: &'static str,
    },
    Touch(Vec<u8>),
    End(Vec<u8>),
    EndUser {
        user: u8,
        keep: Option<u8>,
    },
    ConsumeAttempt(u8),
    RefundAttempts(u8),
    RenewAuthentication {
        session: u8,
        code: u8,
    },
}

pub fn any_step() -> impl Strategy<Value = HistoryStep> {
    let session = || 0..SESSIONS;
    let user = || 0..USERS;
    let op = prop_oneof![
        4 => (session(), prop::option::of(user()), 0..2u64, prop::option::of(session()))
            .prop_map(|(session, user, epochs_behind, replaces)| {
                RandomOp::Begin { session, user, epochs_behind, replaces }
            }),
        3 => (session(), prop::sample::select(&["{}", r#"{"a":1}"#, r#"{"a":null}"#, "[]"][..]))
            .prop_map(|(session, merge)| RandomOp::Edit { session, merge }),
        3 => prop::collection::vec(session(), 0..4).prop_map(RandomOp::Touch),
        2 => prop::collection::vec(session(), 0..3).prop_map(RandomOp::End),
        1 => (user(), prop::option::of(session())).prop_map(|(user, keep)| RandomOp::EndUser { user, keep }),
        1 => user().prop_map(RandomOp::ConsumeAttempt),
        1 => user().prop_map(RandomOp::RefundAttempts),
        2 => (session(), 0..3u8).prop_map(|(session, code)| RandomOp::RenewAuthentication { session, code }),
    ];
    let wait = prop_oneof![Just(0), 0..MINUTE, 0..IDLE * 2, Just(IDLE), Just(LIFETIME)];
    (wait, op).prop_map(|(wait_ms, op)| HistoryStep { wait_ms, op })
}

impl RandomOp {
    /// The `Op`, as a caller creates it. `epoch` returns a user's current epoch.
    pub fn to_op(&self, epoch: impl Fn(&str) -> u64) -> Op {
        let user_id = |n: &u8| format!("user{n}");
        match self {
            Self::Begin {
                session,
                user,
                epochs_behind,
                replaces,
            } => {
                let user = user.as_ref().map(user_id);
                let signed_in =
                    user.map(|user| signed(&user, epoch(&user).saturating_sub(*epochs_behind)));
                op(BeginSession {
                    signed_in,
                    replaces: replaces.map(session_key),
                    ..begin(&session.to_string(), "")
                })
            }
            Self::Edit { session, merge } => Op::EditSession(edit(&session.to_string(), merge)),
            Self::Touch(sessions) => {
                Op::TouchSessions(sessions.iter().copied().map(session_key).collect())
            }
            Self::End(sessions) => {
                Op::EndSessions(sessions.iter().copied().map(session_key).collect())
            }
            Self::EndUser { user, keep } => Op::EndUserSessions(EndUserSessions {
                user: user_id(user),
                keep: keep.map(session_key),
            }),
            Self::ConsumeAttempt(user) => Op::ConsumeAttempts(vec![budget(&user_id(user))]),
            Self::RefundAttempts(user) => Op::RefundAttempts(RefundAttempts {
                reset: vec![budget(&user_id(user)).key],
                decrement: Vec::new(),
            }),
            Self::RenewAuthentication { session, code } => {
                once(*code, renew_authentication(&session.to_string(), *code))
            }
        }
    }
}

fn session_key(session: u8) -> Key {
    key(&session.to_string())
}

/// Entries in a form that can be compared.
pub fn encoded_entries(entries: impl Iterator<Item = (Key, Entry)>) -> BTreeMap<Key, Vec<u8>> {
    entries
        .map(|(key, entry)| (key, crate::state::codec::encode(&entry)))
        .collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..ProptestConfig::default() })]

    /// The guarantee of tombstones: no `Op` restores an ended session.
    #[test]
    fn ended_sessions_stay_ended(steps in prop::collection::vec(any_step(), 1..60)) {
        let mut world = World::new();
        let mut ended: BTreeMap<u8, Millis> = BTreeMap::new();
        for HistoryStep { wait_ms, op } in steps {
            world.now += wait_ms;
            ended.retain(|_, until| world.now < *until);
            let before: Vec<Option<Entry>> = (0..SESSIONS).map(|n| world.get(&n.to_string())).collect();
            let live: Vec<bool> = (0..SESSIONS).map(|n| world.is_live(&n.to_string())).collect();
            world.run(&op.to_op(|user| world.epoch(user)));
            for n in 0..SESSIONS {
                let is_live = world.is_live(&n.to_string());
                prop_assert!(!(is_live && ended.contains_key(&n)), "{:?} restored session {}", op, n);
                let meta = before[n as usize].as_ref().and_then(|entry| entry.session_meta());
                if let (true, false, Some(meta)) = (live[n as usize], is_live, meta) {
                    ended.insert(n, meta.absolute_deadline);
                }
            }
        }
    }

    /// No session outlives its absolute deadline, or its idle timeout plus slack without use.
    #[test]
    fn deadlines_are_limited(steps in prop::collection::vec(any_step(), 1..60)) {
        let mut world = World::new();
        for HistoryStep { wait_ms, op } in steps {
            world.now += wait_ms;
            world.run(&op.to_op(|user| world.epoch(user)));
            for entry in (0..SESSIONS).filter_map(|n| world.get(&n.to_string())) {
                if let Some(meta) = entry.session_meta() {
                    prop_assert!(entry.deadline() <= meta.absolute_deadline);
                    let slack_ms = 60_000.min(meta.idle_timeout_ms / 10);
                    prop_assert!(entry.deadline() <= entry.stamp() + meta.idle_timeout_ms + slack_ms);
                    prop_assert!(meta.absolute_deadline == meta.started_at + LIFETIME);
                }
            }
        }
    }

    /// Deciding Ops in one batch has the same result as deciding them one by one.
    #[test]
    fn batches_equal_single_decisions(steps in prop::collection::vec(any_step(), 1..40), cut in 1..8usize) {
        let mut one_by_one = World::new();
        let mut batched = World::new();
        for batch in steps.chunks(cut) {
            let wait = batch[0].wait_ms;
            (one_by_one.now, batched.now) = (one_by_one.now + wait, batched.now + wait);
            // the callers created all Ops before any of them was applied
            let ops: Vec<Op> = batch.iter().map(|step| step.op.to_op(|user| batched.epoch(user))).collect();
            let single_outcomes: Vec<Outcome> = ops.iter().map(|op| one_by_one.run(op)).collect();
            let mut view = Overlay::new(&batched.entries, batched.now);
            let decided: Vec<(Change, Outcome)> = ops.iter().map(|op| decide(&mut view, op)).collect();
            drop(view);
            for ((change, outcome), single) in decided.iter().zip(&single_outcomes) {
                prop_assert_eq!(outcome, single);
                batched.apply(change);
            }
        }
        prop_assert_eq!(encoded_entries(one_by_one.entries.iter()), encoded_entries(batched.entries.iter()));
    }
}
