//! Tests of expiry and waiters in the keyspace, with a log whose commits and clock the test controls.

use futures_util::FutureExt as _;
use sojourn_identity::Identity;
use sojourn_identity::test_log::InMemoryLog;
use sojourn_store::decide::Commands;

use super::lane::Lane;
use super::*;

struct Node {
    log: Arc<InMemoryLog>,
    keyspace: Keyspace,
}

impl Node {
    fn start(reads: RedisReadMode) -> Self {
        let (_, log) = Identity::with_in_memory_log();
        let keyspace = Keyspace::open(log.state(), log.clone(), reads);
        Self { log, keyspace }
    }

    /// A node with a key that has just reached its deadline, while its renewal is on the way to the disk.
    async fn with_renewal_in_flight(reads: RedisReadMode) -> Self {
        let node = Self::start(reads);
        node.run("SET lease me PX 50").await;
        node.log.commit_late(&to_op("PEXPIRE lease 1000"));
        node.log.advance(50);
        node
    }

    async fn run(&self, line: &str) -> Reply {
        let mut out = UnreadReplies::default();
        let result = self
            .keyspace
            .run(&Scope::of_admin(), &[to_call(line)], &mut out)
            .await;
        result.expect("run the command");
        out.take().remove(0)
    }

    /// A client that has sent a blocking command, and has found no element.
    async fn wait(&self, line: &str) -> Waiter<'_> {
        let mut waiter = self.add_waiter(line);
        assert_eq!(waiter.try_at_once().await.expect("ask the leader"), None);
        waiter
    }

    fn add_waiter(&self, line: &str) -> Waiter<'_> {
        let command = BlockingCall::parse(&to_call(line)).expect("parse the command");
        self.keyspace.add_waiter(&Scope::of_admin(), command)
    }
}

fn to_call(line: &str) -> Call {
    Call::new(line.split(' '))
}

fn to_op(line: &str) -> Op {
    Op::RunCommands(Box::new(Commands {
        scope: Scope::of_admin(),
        calls: vec![to_call(line)],
        watched: Vec::new(),
        is_atomic: false,
    }))
}

fn to_list<const N: usize>(words: [&str; N]) -> Reply {
    Reply::Array(words.map(Reply::bulk).into())
}

#[tokio::test]
async fn read_waits_for_a_renewal_in_flight() {
    let many_keys = format!("EXISTS lease{}", " other".repeat(20_000));
    for (read, found) in [
        ("PTTL lease", Reply::Int(950)),
        (&many_keys, Reply::Int(1)),
        ("DBSIZE", Reply::Int(1)),
        ("KEYS *", to_list(["lease"])),
    ] {
        let node = Node::with_renewal_in_flight(RedisReadMode::Fresh).await;
        assert_eq!(node.run(read).await, found, "{read:.20}");
    }
}

#[tokio::test]
async fn flush_removes_a_key_with_renewal_in_flight() {
    let node = Node::with_renewal_in_flight(RedisReadMode::Fresh).await;
    node.run("FLUSHDB").await;
    assert_eq!(node.run("EXISTS lease").await, Reply::Int(0));
}

#[tokio::test]
async fn read_that_cannot_settle_reports_no_miss() {
    let node = Node::with_renewal_in_flight(RedisReadMode::Fresh).await;
    node.log
        .refuse_ops(|op| matches!(op, Op::SettleTime { .. }));
    let reply = node.run("EXISTS lease").await;
    assert!(
        matches!(&reply, Reply::NotDone(why) if why.starts_with("TRYAGAIN")),
        "{reply:?}"
    );
}

#[tokio::test(start_paused = true)]
async fn read_gives_up_on_a_silent_leader() {
    let node = Node::with_renewal_in_flight(RedisReadMode::Fresh).await;
    let _silence = node.log.hold_op(|op| matches!(op, Op::SettleTime { .. }));
    assert!(node.run("EXISTS lease").await.is_error());
}

#[tokio::test]
async fn local_reads_ask_no_leader() {
    let node = Node::with_renewal_in_flight(RedisReadMode::LocalReplica).await;
    node.log.refuse_ops(|_| true);
    assert_eq!(node.run("EXISTS lease").await, Reply::Int(0));
}

#[tokio::test]
async fn one_request_settles_all_earlier_deadlines() {
    let node = Node::start(RedisReadMode::Fresh);
    node.run("SET first v PX 40").await;
    node.run("SET second v PX 50").await;
    node.log.advance(50);
    let before = node.log.decided_count();
    assert_eq!(node.run("GET absent").await, Reply::Null);
    assert_eq!(node.log.decided_count(), before);
    for read in ["GET first", "GET second", "GET first"] {
        assert_eq!(node.run(read).await, Reply::Null);
        assert_eq!(node.log.decided_count(), before + 1);
    }
}

#[tokio::test]
async fn expired_key_serves_only_those_who_waited() {
    let node = Node::start(RedisReadMode::Fresh);
    let mut first = node.wait("BLPOP signal 0").await;
    let mut second = node.wait("BLMOVE signal taken LEFT LEFT 0").await;
    node.run("RPUSH signal a b c").await;
    node.run("RPUSH taken old").await;
    node.run("PEXPIRE signal 50").await;
    node.run("PEXPIRE taken 50").await;
    node.log.advance(2_000);
    assert_eq!(node.run("LLEN signal").await, Reply::Int(0));
    let mut late = node.wait("BLPOP signal 0").await;

    let popped = first.try_in_turn().await.expect("pop");
    assert_eq!(popped, Some(to_list(["signal", "a"])));
    drop(first);
    let moved = second.try_in_turn().await.expect("move");
    assert_eq!(moved, Some(Reply::bulk("b")));
    drop(second);
    assert_eq!(late.try_out_of_turn().await.expect("pop"), None);
    assert_eq!(node.run("LLEN signal").await, Reply::Int(0));
    assert_eq!(node.run("LRANGE taken 0 -1").await, to_list(["b"]));
}

#[tokio::test]
async fn waiter_catches_up_before_it_times_out() {
    let node = Node::start(RedisReadMode::Fresh);
    let mut waiter = node.wait("BLPOP queue 1").await;
    node.log.miss(&to_op("RPUSH queue job"));
    let popped = waiter.try_out_of_turn().await.expect("pop");
    assert_eq!(popped, Some(to_list(["queue", "job"])));
}

#[tokio::test]
async fn expired_element_is_not_put_back() {
    let node = Node::start(RedisReadMode::Fresh);
    let mut gone = node.wait("BLPOP queue 0").await;
    node.run("RPUSH queue old").await;
    node.run("PEXPIRE queue 50").await;
    node.log.advance(50);
    let popped = gone.try_in_turn().await.expect("pop");
    node.run("RPUSH queue new").await;
    let element = popped.expect("get the element");
    gone.put_back(&element).await.expect("put it back");
    assert_eq!(node.run("LRANGE queue 0 -1").await, to_list(["new"]));
}

#[tokio::test]
async fn element_brings_its_deadline_only_to_a_missing_key() {
    for (meanwhile, lifetime) in [("PING", 50), ("RPUSH queue new", -1)] {
        let node = Node::start(RedisReadMode::Fresh);
        let mut gone = node.wait("BLPOP queue 0").await;
        node.run("RPUSH queue old").await;
        node.run("PEXPIRE queue 50").await;
        let popped = gone.try_in_turn().await.expect("pop");
        node.run(meanwhile).await;
        let element = popped.expect("get the element");
        gone.put_back(&element).await.expect("put it back");
        assert_eq!(node.run("LINDEX queue 0").await, Reply::bulk("old"));
        assert_eq!(node.run("PTTL queue").await, Reply::Int(lifetime));
    }
}

/// The reply to an `XREAD` that has found one entry in `events`.
fn to_event(id: &str) -> Option<Reply> {
    let entry = Reply::Array(vec![Reply::bulk(id), to_list(["f", "v"])]);
    let stream = (Reply::bulk("events"), Reply::Array(vec![entry]));
    Some(Reply::NestedMap(vec![stream]))
}

#[tokio::test]
async fn new_entry_wakes_all_readers() {
    let node = Node::start(RedisReadMode::Fresh);
    node.run("XADD events 1-0 f v").await;
    let first = node.wait("XREAD BLOCK 0 STREAMS events $").await;
    let second = node.wait("XREAD BLOCK 0 STREAMS other events $ 1").await;
    node.run("XADD events 2-0 f v").await;
    for mut reader in [first, second] {
        assert_eq!(reader.woken().now_or_never(), Some(()));
        assert_eq!(reader.try_in_turn().await.expect("read"), to_event("2-0"));
    }
}

#[tokio::test]
async fn reader_catches_up_before_it_times_out() {
    let node = Node::start(RedisReadMode::Fresh);
    let mut reader = node.wait("XREAD BLOCK 1 STREAMS events $").await;
    node.log.miss(&to_op("XADD events 1-0 f v"));
    let reply = reader.try_out_of_turn().await.expect("read");
    assert_eq!(reply, to_event("1-0"));
}

#[tokio::test]
async fn repeated_read_keeps_its_resolved_id() {
    const READ: &str = "XREAD BLOCK 0 STREAMS events $";
    let node = Node::start(RedisReadMode::Fresh);
    let lane = Arc::new(Lane {
        id: [1; 16],
        generation: 1,
        is_recorded: false,
        confirmed_at: Arc::default(),
        position: 100_u64.into(),
        sent_scripts: parking_lot::Mutex::new(SentScripts::NONE),
        resolved_ids: parking_lot::Mutex::new(None),
        may_have_changed: AtomicBool::new(false),
    });
    node.run("XADD events 1-0 f v").await;
    let mut first = node.add_waiter(READ).in_lane(Some(lane.clone()));
    assert_eq!(first.try_at_once().await.expect("read"), None);
    assert!(lane.may_have_changed.load(Ordering::Relaxed));
    drop(first);

    node.run("XADD events 2-0 f v").await;
    let mut repeated = node.add_waiter(READ).in_lane(Some(lane.clone()));
    assert_eq!(repeated.try_at_once().await.expect("read"), to_event("2-0"));

    lane.position.store(200, Ordering::Relaxed);
    let mut next = node.add_waiter(READ).in_lane(Some(lane));
    assert_eq!(next.try_at_once().await.expect("read"), None);
}
