//! Tests of the fair queue: the order in which Ops of several apps are decided.

use sojourn_store::decide::{Call, Commands, CompareAndSet, LongStep, Overlay, RunMode, Scope};
use sojourn_store::state::Entries;
use tokio::sync::oneshot::error::TryRecvError;

use super::*;

/// A command that an app sends.
fn pending_op(app: &str, line: &str) -> PendingOp {
    let scope = Scope::of_app(app, "");
    let calls = vec![Call::new(line.split(' '))];
    PendingOp::new(Op::RunCommands(Box::new(Commands {
        scope,
        calls,
        watched: Vec::new(),
        is_atomic: false,
    })))
    .0
}

fn queue(ops: impl IntoIterator<Item = PendingOp>) -> FairQueue {
    let mut queue = FairQueue::default();
    ops.into_iter().for_each(|pending| queue.push(pending));
    queue
}

/// Takes the ready Ops as if each took a millisecond, and returns their apps in order.
fn take(queue: &mut FairQueue, locks: &mut KeyLocks) -> Vec<String> {
    let mut ready = queue.take_ready(locks, &DeferredChanges::default(), |_| {
        unreachable!("the locks of commands are computed")
    });
    let mut apps = Vec::new();
    while let Some(op) = ready.next() {
        ready.charge(op.queue, Duration::from_millis(1));
        locks.lock(&op.locks);
        apps.push(op.pending.app().unwrap_or_default().to_owned());
    }
    queue.put_back_ready(ready);
    apps
}

#[tokio::test]
async fn queues_take_turns_in_records_of_one_op() {
    let both = ["slow", "other"]
        .into_iter()
        .flat_map(|app| (0..4).map(move |n| pending_op(app, &format!("set {n} v"))));
    let mut queue = queue(both);
    let mut order = Vec::new();
    while !queue.is_empty() {
        let mut ready = queue.take_ready(&KeyLocks::default(), &DeferredChanges::default(), |_| {
            unreachable!("the locks of commands are computed")
        });
        let ReadyOp {
            queue: at, pending, ..
        } = ready.next().expect("take an Op");
        ready.charge(
            at,
            if pending.app() == Some("slow") {
                SLOW_OP
            } else {
                SLOW_OP / 4
            },
        );
        order.push(pending.app().unwrap_or_default().to_owned());
        queue.put_back_ready(ready);
    }
    assert_eq!(
        order,
        [
            "slow", "other", "other", "other", "other", "slow", "slow", "slow"
        ]
    );
    // an app that was idle cannot make up for the time that it did not use: it goes first by one
    // Op's time at most
    (0..200).for_each(|n| queue.push(pending_op("new", &format!("set {n} v"))));
    queue.push(pending_op("slow", "set x v"));
    let order = take(&mut queue, &mut KeyLocks::default());
    assert_eq!(
        order.iter().position(|app| app == "slow"),
        Some(SLOW_OP.as_millis() as usize)
    );
}

#[tokio::test]
async fn many_ops_of_one_app_delay_another_by_one() {
    let many = (0..2_000).map(|n| pending_op("many", &format!("set {n} v")));
    let mut queue = queue(many.chain([pending_op("one", "set x v")]));
    let order = take(&mut queue, &mut KeyLocks::default());
    assert_eq!(order[..3], ["many", "one", "many"]);
    assert_eq!(
        (order.len(), queue.len()),
        (BATCH_MAX / 2 + 1, 2_000 - BATCH_MAX / 2)
    );
}

#[tokio::test]
async fn loaded_scripts_wait_in_the_queue_of_their_app() {
    let load = |app| {
        Op::CompareAndSet(CompareAndSet {
            key: Key::scripts(app),
            expected: None,
            value: Some("x".into()),
        })
    };
    let loads = (0..QUEUE_MAX).map(|_| PendingOp::new(load("many")).0);
    let mut queue = queue(loads.chain([pending_op("one", "set x v")]));
    let (person, mut answer) = PendingOp::new(Op::TouchSessions(Vec::new()));
    queue.push(person);
    assert_eq!(queue.len(), QUEUE_MAX + 2);
    assert!(
        answer
            .try_recv()
            .is_err_and(|error| error == TryRecvError::Empty)
    );
    let (one_more, mut refused) = PendingOp::new(load("many"));
    queue.push(one_more);
    assert!(refused.try_recv().is_ok_and(|decided| decided.is_err()));
}

#[tokio::test]
async fn others_precede_next_op_that_locks_all() {
    let mut locks = KeyLocks::default();
    let mut queue = queue([
        pending_op("a", "flushdb"),
        pending_op("a", "flushdb"),
        pending_op("b", "set x v"),
    ]);
    assert_eq!(take(&mut queue, &mut locks).len(), 1);
    assert!(
        take(&mut queue, &mut locks).is_empty(),
        "all keys are locked"
    );
    locks = KeyLocks::default();
    assert_eq!(take(&mut queue, &mut locks), ["b"]);
    assert!(
        take(&mut queue, &mut locks).is_empty(),
        "it waits until no key is locked"
    );
    locks = KeyLocks::default();
    assert_eq!(take(&mut queue, &mut locks), ["a"]);
}

#[tokio::test]
async fn waiting_op_blocks_later_ops_on_its_keys() {
    let mut locks = KeyLocks::default();
    locks.lock(&Locks::Keys(vec![Key::new(b"x")]));
    let mut queue = queue([
        pending_op("a", "mset x 1 y 1"),
        pending_op("a", "set y 2"),
        pending_op("a", "set z 3"),
    ]);
    assert_eq!(take(&mut queue, &mut locks).len(), 1);
    let mut ready = queue.take_ready(&KeyLocks::default(), &DeferredChanges::default(), |_| {
        unreachable!("the locks of commands are computed")
    });
    let first = ready.next().expect("take the first Op").pending;
    assert!(matches!(first.op(), Op::RunCommands(commands) if commands.calls[0].0.len() == 5));
}

#[tokio::test]
async fn full_queue_refuses_no_other_app() {
    let mut queue = queue((0..QUEUE_MAX + 9).map(|n| pending_op("many", &format!("set {n} v"))));
    assert_eq!(queue.len(), QUEUE_MAX);
    queue.push(pending_op("one", "set x v"));
    queue.push(PendingOp::new(Op::EndSessions(Vec::new())).0);
    assert_eq!(queue.len(), QUEUE_MAX + 2);
}

#[tokio::test(start_paused = true)]
async fn slow_ops_of_people_cause_no_pause() {
    let person = PendingOp::new(Op::EndSessions(Vec::new())).0;
    let mut queue = queue([person, pending_op("app", "set x v")]);
    queue.pause_if_slow(0, SLOW_OP * 100);
    assert!(!queue.is_paused(0));
}

#[tokio::test(start_paused = true)]
async fn paused_app_locks_all_keys_only_briefly() {
    let mut bulk = pending_op("slow", "set x v");
    bulk.set_run_mode(RunMode::Long);
    let mut queue = queue([
        expensive_op("slow", "flushdb"),
        bulk,
        pending_op("slow", "eval script 0"),
        pending_op("other", "set x v"),
    ]);
    queue.pause_if_slow(0, SLOW_OP);
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["other"]);
    assert!(take(&mut queue, &mut KeyLocks::default()).is_empty());
    tokio::time::advance(SLOW_OP).await;
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
}

#[tokio::test]
async fn many_waiting_keys_are_compared_in_parts() {
    let keys: Vec<String> = (0..COMPARED_KEYS_MAX / 2).map(|n| n.to_string()).collect();
    let del = format!("del {}", keys.join(" "));
    let mut queue = queue(
        (0..10)
            .map(|_| pending_op("a", &del))
            .chain([pending_op("b", "set x v")]),
    );
    let mut locks = KeyLocks::default();
    locks.lock(&Locks::Keys(vec![Key::new(b"0")]));
    let compared = std::cell::Cell::new(0);
    queue
        .queues
        .iter_mut()
        .flat_map(|queue| &mut queue.ops)
        .for_each(|pending| drop(pending.take_locks()));
    let count_and_compute = |op: &Op| {
        compared.set(compared.get() + 1);
        let Op::RunCommands(commands) = op else {
            unreachable!("all are commands")
        };
        commands.required_locks()
    };
    assert_eq!(
        queue
            .take_ready(&locks, &DeferredChanges::default(), count_and_compute)
            .queues
            .len(),
        1,
        "the other app has an Op ready"
    );
    assert_eq!(
        compared.get(),
        2 + 1,
        "two Ops of the first app, one of the other"
    );
    assert_eq!(queue.len(), 10);
}

/// An Op whose brief attempt has failed.
fn expensive_op(app: &str, line: &str) -> PendingOp {
    let mut pending = pending_op(app, line);
    pending.mark_as_expensive();
    pending
}

#[tokio::test(start_paused = true)]
async fn pause_holds_back_only_expensive_ops() {
    let mut queue = queue([
        expensive_op("slow", "set x v"),
        pending_op("slow", "set x w"),
        pending_op("other", "set y v"),
    ]);
    queue.pause_if_slow(0, SLOW_OP);
    assert!(queue.is_paused(0) && !queue.is_paused(1));
    assert_eq!(
        take(&mut queue, &mut KeyLocks::default()),
        ["slow", "other"]
    );
    assert_eq!(queue.next_resume(), Some(Instant::now() + SLOW_OP));
    assert!(take(&mut queue, &mut KeyLocks::default()).is_empty());
    tokio::time::advance(SLOW_OP).await;
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
}

#[tokio::test(start_paused = true)]
async fn only_app_is_never_paused() {
    let own_requests = [
        Op::ExpireKeys(Vec::new()),
        Op::SettleTime { app: "slow".into() },
    ]
    .map(|op| PendingOp::new(op).0);
    let mut queue = queue(
        [expensive_op("slow", "set x v")]
            .into_iter()
            .chain(own_requests),
    );
    queue.pause_if_slow(0, SLOW_OP * 100);
    assert!(!queue.is_paused(0));
}

#[tokio::test(start_paused = true)]
async fn reader_of_another_app_needs_the_leader() {
    let read = PendingOp::new(Op::SettleTime {
        app: "other".into(),
    })
    .0;
    let mut queue = queue([expensive_op("slow", "set x v"), read]);
    queue.pause_if_slow(0, SLOW_OP);
    assert!(queue.is_paused(0));
}

#[tokio::test(start_paused = true)]
async fn slow_brief_attempt_holds_back_cheap_ops() {
    let mut queue = queue([
        pending_op("slow", "set x v"),
        pending_op("other", "set y v"),
    ]);
    queue.pause_if_slow(0, SLOW_OP);
    queue.pause_all_if_slow(0, SLOW_OP);
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["other"]);
    tokio::time::advance(SLOW_OP).await;
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
}

#[tokio::test(start_paused = true)]
async fn finished_long_step_is_confirmed_in_a_pause() {
    let mut finished = pending_op("slow", "set x v");
    finished.set_run_mode(RunMode::Long);
    let step = LongStep::run(Overlay::new(&Entries::new(), 1), finished.op());
    finished.set_long_step(step);
    let mut queue = queue([finished, pending_op("other", "set y v")]);
    queue.pause_if_slow(0, SLOW_OP);
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
}

#[tokio::test(start_paused = true)]
async fn pause_ends_when_others_are_idle() {
    let mut queue = queue([
        expensive_op("slow", "set x v"),
        pending_op("other", "set y v"),
    ]);
    queue.pause_if_slow(0, DEMAND_TIME * 5);
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["other"]);
    // the other queue is empty, and its client is about to send again
    queue.expire(1);
    assert!(take(&mut queue, &mut KeyLocks::default()).is_empty());
    assert_eq!(queue.next_resume(), Some(Instant::now() + DEMAND_TIME));
    tokio::time::advance(DEMAND_TIME).await;
    assert_eq!(take(&mut queue, &mut KeyLocks::default()), ["slow"]);
}

#[tokio::test]
async fn apps_take_turns_with_ops_that_lock_all() {
    let mut queue = queue(["many", "many", "many", "one"].map(|app| pending_op(app, "flushdb")));
    let order: Vec<_> = (0..3)
        .flat_map(|_| take(&mut queue, &mut KeyLocks::default()))
        .collect();
    assert_eq!(order, ["many", "one", "many"]);
}
