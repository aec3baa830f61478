//! Tests of the proposer: one client's Op does not harm the Ops of others.

use std::collections::BTreeMap;
use std::sync::mpsc;

use futures_util::StreamExt as _;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use parking_lot::Mutex;
use sojourn_base::error::Error;
use sojourn_store::decide::notify;
use sojourn_store::decide::{Call, Commands, Reply, Scope};
use sojourn_store::state::{Notification, NotificationReceiver};

use super::*;

/// How many expired keys one record contains at most.
const EXPIRED_KEYS_MAX: usize = 256;

/// A command that an app sends.
fn command(app: &str, args: &[&str]) -> Op {
    let scope = Scope::of_app(app, "");
    Op::RunCommands(Box::new(Commands {
        scope,
        calls: vec![Call::new(args)],
        watched: Vec::new(),
        is_atomic: true,
    }))
}

#[tokio::test]
async fn panic_in_a_decision_refuses_one_op() {
    let (_dir, node) = RunningLog::create().await;
    // session metadata that is too long for an entry, which `identity` never creates
    let Op::BeginSession(valid) = begin("bad", "eve", 0) else {
        unreachable!("`begin` begins a session")
    };
    let bad = Op::BeginSession(Box::new(BeginSession {
        client_label: "x".repeat(70_000),
        ..*valid
    }));
    let outcomes =
        join_all([begin("a", "ada", 0), bad, begin("b", "bob", 0)].map(|op| node.log.submit(op)))
            .await;
    assert!(
        matches!(outcomes[1], Err(Error::Unavailable(_))),
        "{:?}",
        outcomes[1]
    );
    assert!(node.is_live("a") && node.is_live("b"), "{outcomes:?}");
    assert!(
        matches!(node.begin("c", "carol").await, Outcome::Session(_)),
        "the leader continues"
    );
}

/// Slows down tokio's clock, by which pauses end. It stands still while the leader decides on this thread, and
/// otherwise gains a millisecond in twenty. Never returns.
async fn run_slow_clock() {
    // while a blocking task runs, a paused clock does not jump to the next timer
    let (_running, stopped) = mpsc::channel::<()>();
    tokio::task::spawn_blocking(move || stopped.recv());
    tokio::time::pause();
    loop {
        let tick = tokio::task::spawn_blocking(|| std::thread::sleep(Duration::from_millis(20)));
        tick.await.expect("wait for a tick");
        tokio::time::advance(Duration::from_millis(1)).await;
    }
}

#[tokio::test]
async fn others_and_cheap_writes_overtake_a_paused_op() {
    let (_dir, node) = RunningLog::create().await;
    let members: Vec<String> = (0..10_000).map(|n| n.to_string()).collect();
    let add: Vec<&str> = ["SADD", "set"]
        .into_iter()
        .chain(members.iter().map(String::as_str))
        .collect();
    node.submit(command("slow", &add)).await;
    // too many words for a brief attempt
    let expensive = [&["DEL"], ["absent"; 1_000].as_slice()].concat();
    let overtake = async {
        // a faster processor needs a larger union for a slow Op, and each slow Op doubles the pause
        for copies in [80, 80, 160, 160, 320, 320, 640, 640] {
            node.submit(command("other", &["SET", "other", "v"])).await;
            let union = [vec!["SUNION"], vec!["set"; copies]].concat();
            node.submit(command("slow", &union)).await;
            let (log, op) = (node.log.clone(), command("slow", &expensive));
            let paused = tokio::spawn(async move { log.submit(op).await });
            tokio::task::yield_now().await;
            node.submit(command("slow", &["SET", "session", "v"])).await;
            let undeclared = ["EVAL", "redis.call('SET', 'job', 'done')", "1", "queue"];
            node.submit(command("slow", &undeclared)).await;
            node.submit(command("other", &["SET", "other", "w"])).await;
            if !paused.is_finished() {
                return paused;
            }
        }
        panic!("the app was never paused, or its cheap writes were too");
    };
    let paused = tokio::select! {
        biased;
        () = run_slow_clock() => unreachable!("the clock keeps running"),
        paused = overtake => paused,
    };
    tokio::time::resume();
    let outcome = paused.await.expect("join the task");
    outcome.expect("decide the Op after the pause");
}

/// Counts the expiry events of each record.
#[derive(Default)]
struct ExpirationCounter(Mutex<BTreeMap<u64, usize>>);

impl NotificationReceiver for ExpirationCounter {
    fn receive(&self, index: u64, _: i64, notification: &Notification) {
        if matches!(notification, Notification::Message { .. }) {
            *self.0.lock().entry(index).or_default() += 1;
        }
    }
}

#[tokio::test]
async fn keys_that_expire_together_are_removed_in_batches() {
    let (_dir, node) = RunningLog::create().await;
    let name = notify::KEYSPACE_EVENTS_SETTING.to_owned();
    let value = Bytes::from_static(b"Ex");
    node.submit(Op::PutSetting {
        name,
        value,
        only_if_absent: false,
    })
    .await;
    let counter = Arc::new(ExpirationCounter::default());
    node.state.subscribe(counter.clone());
    let names: Vec<String> = (0..1_000).map(|n| n.to_string()).collect();
    join_all(
        names
            .iter()
            .map(|name| node.submit(command("shop", &["SET", name, "v", "PX", "60000"]))),
    )
    .await;
    node.clock.advance(60_000);
    for _ in 0..1_000 {
        if counter.0.lock().values().sum::<usize>() == names.len() {
            break;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    let counts = counter.0.lock().values().copied().collect::<Vec<_>>();
    assert_eq!(counts.iter().sum::<usize>(), names.len());
    assert!(
        counts.iter().all(|count| *count <= EXPIRED_KEYS_MAX),
        "{counts:?}"
    );
}

/// Two sign-ins may use the same recovery code at the same time.
#[tokio::test]
async fn refused_user_change_refuses_its_session() {
    let (_dir, node) = RunningLog::create().await;
    let used = UserChange::UseFactor {
        user: "ada".into(),
        id: "removed".into(),
        day: 0,
        counter: 0,
        recovery_digest: Some([7; 32]),
    };
    let op = Box::new(begin("s", "ada", node.state.epoch("ada", node.log.now())));
    let outcome = node
        .submit(Op::When {
            conditions: Vec::new(),
            op,
            change: Some(used),
        })
        .await;
    assert!(
        matches!(&outcome, Outcome::User(answer) if *answer != UserOutcome::Done),
        "{outcome:?}"
    );
}

#[tokio::test]
async fn new_op_overtakes_the_backlog_of_another_app() {
    const BACKLOG: usize = 200;
    let (_dir, node) = RunningLog::create().await;
    // a script without declared keys needs a record of its own
    let increment = ["EVAL", "return redis.call('INCR', 'n')", "0"];
    let submit_increment = |_| node.submit(command("shop", &increment));
    let mut backlog: FuturesUnordered<_> = (0..BACKLOG).map(submit_increment).collect();
    backlog.next().await;
    let seen = tokio::select! {
        biased;
        outcome = node.submit(command("blog", &["INCRBY", "n", "0"])) => outcome,
        _ = backlog.count() => panic!("the backlog has gone first"),
    };
    let is_early = |count| count < BACKLOG as i64 / 2;
    assert!(
        matches!(&seen, Outcome::Replies(replies) if matches!(replies[..], [Reply::Int(count)] if is_early(count))),
        "{seen:?}"
    );
}
