//! Tests of receipts: a node learns from the log what the leader does not tell it.
//!
//! A read guard on the leader's state keeps it from applying, and so from answering. The followers
//! still commit and apply.

use std::borrow::Cow;

use openraft::storage::RaftStateMachine as _;
use sojourn_store::decide::{Call, Commands, Reply, Scope};

use super::*;
use crate::propose::open_attempts::Attempt;
use crate::propose::pending_op::PendingOp;
use crate::rpc::body::TempFile;
use crate::rpc::messages::{BatchLabel, ForwardRequest, ForwardedOpResult};
use crate::state_machine::StateMachine;

fn pipeline(calls: Vec<Call>) -> Op {
    Op::RunCommands(Box::new(Commands {
        scope: Scope::of_admin(),
        calls,
        watched: Vec::new(),
        is_atomic: false,
    }))
}

fn increment() -> Op {
    pipeline(vec![Call::new(["INCR", "counter"])])
}

/// Increments the counter, and reads a value of this size until the Op is full.
fn deep_pipeline(value_bytes: usize) -> Op {
    // so much that the leader applies it on another thread, which may wait for a read guard
    let filler = "f".repeat(800 << 10);
    let value = "v".repeat(value_bytes);
    let mut calls = vec![
        Call::new(["INCR", "counter"]),
        Call::new(["MSET", "a", &filler, "b", &filler, "value", &value]),
    ];
    calls.resize(128, Call::new(["GET", "value"]));
    pipeline(calls)
}

async fn run(log: &RaftLog, op: Op) -> Vec<Reply> {
    match log.submit(op).await {
        Ok(Outcome::Replies(replies)) => replies,
        other => panic!("no replies: {other:?}"),
    }
}

/// Makes `next` the leader as soon as it has the counter, without waiting for the old one to apply.
async fn replace_leader_after_commit(leader: &RaftTestNode, next: &RaftTestNode) {
    let counter = Key::new("counter");
    let has_counter = |node: &RaftTestNode| node.state.live_entry(&counter, NOW).is_some();
    next.wait_until("it is applied", has_counter).await;
    let trigger = leader.log.context.raft.trigger();
    let started = trigger.transfer_leader(next.log.node_id()).await;
    started.expect("transfer leadership");
    next.wait_until("it leads", |node| node.log.is_leader())
        .await;
}

fn current_term(node: &RaftTestNode) -> u64 {
    let leader = node.log.context.current_leader_with_term();
    leader.expect("find the leader").term
}

#[tokio::test(flavor = "multi_thread")]
async fn receipt_answers_deep_pipeline_of_sessions() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let _apply_guard = nodes[0].state.read_guard();
    let replies = run(&nodes[1].log, deep_pipeline(4 << 10)).await;
    assert_eq!(replies[0], Reply::Int(1));
    assert!(replies[127].approx_bytes() > 4 << 10);
}

#[tokio::test(flavor = "multi_thread")]
async fn receipt_does_not_acknowledge_refused_account() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let sign_up = |id: &str| {
        nodes[1].log.submit(Op::ChangeUser {
            change: UserChange::Add(user(id, "ada@example.com")),
            end: None,
        })
    };
    sign_up("first").await.expect("add the account");
    let refusal = sign_up("second").await.expect("get the refusal");
    assert_ne!(refusal, Outcome::User(UserOutcome::Done));
    nodes[0].log.refresh().await.expect("refresh the leader");
    let _apply_guard = nodes[0].state.read_guard();
    assert_eq!(sign_up("third").await.expect("read the receipt"), refusal);
}

#[tokio::test(flavor = "multi_thread")]
async fn receipt_without_outcome_prevents_a_retry() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let follower = &nodes[1];
    let apply_guard = nodes[0].state.read_guard();
    let log = follower.log.clone();
    let write = tokio::spawn(async move { run(&log, deep_pipeline(16 << 10)).await });
    replace_leader_after_commit(&nodes[0], follower).await;
    assert_eq!(run(&follower.log, increment()).await, [Reply::Int(2)]);
    assert!(!write.is_finished(), "only the old leader has the outcome");

    drop(apply_guard);
    assert_eq!(write.await.expect("join the task")[0], Reply::Int(1));
    assert_eq!(run(&follower.log, increment()).await, [Reply::Int(3)]);
}

#[tokio::test(flavor = "multi_thread")]
async fn news_of_later_term_causes_no_retry() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let follower = &nodes[1];
    let next = &nodes[2];
    follower.log.refresh().await.expect("refresh the follower");
    let _leader_guard = nodes[0].state.read_guard();
    let follower_guard = follower.state.read_guard();
    let log = follower.log.clone();
    let write = tokio::spawn(async move { run(&log, deep_pipeline(1)).await });
    replace_leader_after_commit(&nodes[0], next).await;
    let knows_next = |node: &RaftTestNode| node.log.current_leader() == Some(next.log.node_id());
    follower.wait_until("it knows the leader", knows_next).await;
    assert_eq!(run(&next.log, increment()).await, [Reply::Int(2)]);

    drop(follower_guard);
    assert_eq!(write.await.expect("join the task")[0], Reply::Int(1));
}

/// Its sender has long repeated such an Op.
#[tokio::test(flavor = "multi_thread")]
async fn leader_refuses_request_of_its_earlier_term() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let leader = &nodes[0];
    let request_in = |term| ForwardRequest {
        ops: vec![Cow::Owned(increment())],
        label: Some(BatchLabel { batch: 7, term }),
    };
    let delayed = request_in(current_term(leader));
    for (from, to) in [(leader, &nodes[1]), (&nodes[1], leader)] {
        from.hand_over_to(to.log.node_id()).await;
        to.wait_until("it leads", |node| node.log.is_leader()).await;
    }
    let context = &nodes[2].log.context;
    let connection = context
        .connection_to(leader.log.node_id(), Priority::Log)
        .expect("find the leader");
    let send = async |request| {
        let results = connection.call::<_, Vec<ForwardedOpResult>>(routes::FORWARD, &request);
        results.await.expect("forward the Op").remove(0)
    };
    let result = send(delayed).await;
    assert!(
        matches!(result, ForwardedOpResult::NotAppended(_)),
        "{result:?}"
    );
    send(request_in(current_term(leader))).await;
    assert_eq!(run(&leader.log, increment()).await, [Reply::Int(2)]);
}

#[tokio::test]
async fn installed_snapshot_prevents_a_retry() {
    let (_leader_dir, leader) = RunningLog::create().await;
    let path = leader.log.take_snapshot().await.expect("write a snapshot");
    let dir = directory();
    let state = Arc::new(State::open(dir.path()).expect("open the state"));
    let mut machine =
        StateMachine::open(state, &dir.path().join("snapshots")).expect("open the state machine");
    let attempts = machine.open_attempts();
    let (pending, _answer) = PendingOp::new(increment());
    attempts.insert(
        7,
        [Attempt {
            pending,
            decided: None,
            is_traceable: true,
        }],
    );
    let meta = Default::default();
    let installed = machine.install_snapshot(&meta, TempFile(path).into());
    installed.await.expect("install the snapshot");
    assert!(
        attempts
            .take_if(7, |attempt| attempt.is_traceable)
            .is_empty()
    );
    assert!(!attempts.is_resolved(7), "the leader may still answer");
}
