//! Tests of nodes that are far apart: each message between them takes several milliseconds.

use futures_util::future::join_all;
use sojourn_store::decide::{Call, Commands, Reply, Scope};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::net::tcp::{OwnedReadHalf, OwnedWriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until};

use super::*;

/// How long a message takes in one direction.
const DELAY: Duration = Duration::from_millis(3);

/// While it is `true`, nothing passes to or from a node's port.
pub(super) type Stall = watch::Sender<bool>;

/// Accepts connections for the node at `target`.
async fn delay_connections(listener: TcpListener, target: String, stall: Stall) {
    while let Ok((near, _)) = listener.accept().await {
        let Ok(far) = TcpStream::connect(&target).await else {
            continue;
        };
        near.set_nodelay(true).expect("send small packets at once");
        far.set_nodelay(true).expect("send small packets at once");
        let (near_reader, near_writer) = near.into_split();
        let (far_reader, far_writer) = far.into_split();
        tokio::spawn(delay_bytes(near_reader, far_writer, stall.clone()));
        tokio::spawn(delay_bytes(far_reader, near_writer, stall.clone()));
    }
}

/// Passes on what arrives after [`DELAY`].
async fn delay_bytes(mut reader: OwnedReadHalf, mut writer: OwnedWriteHalf, stall: Stall) {
    let (sender, mut delayed) = mpsc::unbounded_channel();
    let read = async move {
        let mut chunk = vec![0; 64 << 10];
        while let Ok(count @ 1..) = reader.read(&mut chunk).await {
            // fails if the other side has closed the connection
            let _ = sender.send((Instant::now() + DELAY, chunk[..count].to_vec()));
        }
    };
    let write = async move {
        let mut is_stalled = stall.subscribe();
        while let Some((at, chunk)) = delayed.recv().await {
            sleep_until(at).await;
            // `stall` keeps the channel open
            let _ = is_stalled.wait_for(|is_stalled| !is_stalled).await;
            if writer.write_all(&chunk).await.is_err() {
                return;
            }
        }
    };
    tokio::join!(read, write);
}

/// Opens a new node, which others reach with a delay.
async fn open_distant(
    secret: &str,
    join_token: Option<JoinToken>,
    dir: tempfile::TempDir,
    stall: Stall,
) -> RaftTestNode {
    let listener = TcpListener::bind("127.0.0.1:0")
        .await
        .expect("bind the cluster port");
    let target = listener.local_addr().expect("read the address").to_string();
    let delaying = TcpListener::bind("127.0.0.1:0")
        .await
        .expect("bind the delaying port");
    let address = delaying.local_addr().expect("read the address").to_string();
    tokio::spawn(delay_connections(delaying, target, stall));
    let settings = RaftSettings {
        join_token,
        tuning: patient_writes(),
        listener: Some((listener, address)),
        ..RaftSettings::single_node(secret)
    };
    let RunningLog { log, state, clock } = RunningLog::open_with(settings, NOW, dir.path()).await;
    RaftTestNode {
        log,
        state,
        clock,
        dir,
    }
}

pub(super) async fn join_distant(leader: &RaftTestNode, stall: Stall) -> RaftTestNode {
    let dir = directory();
    let token = leader
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let secret = prepare_join(dir.path(), &token)
        .await
        .expect("prepare to join");
    let node = open_distant(&secret, Some(token), dir, stall).await;
    node.wait_until("the node is a voter", |node| {
        node.log
            .context
            .members
            .voters()
            .contains(&node.log.node_id())
    })
    .await;
    node
}

/// Two followers and their leader, which has measured the distance and so keeps several records in flight.
async fn open_three_distant() -> [RaftTestNode; 3] {
    let leader = open_distant(SECRET, None, directory(), Stall::default()).await;
    let nodes = [
        join_distant(&leader, Stall::default()).await,
        join_distant(&leader, Stall::default()).await,
        leader,
    ];
    let [follower, _, leader] = &nodes;
    let distance = || {
        leader
            .log
            .context
            .round_trips
            .to_peer(follower.log.node_id())
    };
    leader
        .wait_until("the distance is measured", |_| {
            distance().is_some_and(|time| time >= 2 * DELAY)
        })
        .await;
    nodes
}

#[tokio::test(flavor = "multi_thread")]
async fn overlapping_records_reach_distant_nodes() {
    let nodes = open_three_distant().await;
    let [follower, _, leader] = &nodes;
    let write = async |writer: usize| {
        for n in 0..10 {
            let node = if writer.is_multiple_of(4) {
                follower
            } else {
                leader
            };
            let written = node
                .log
                .submit(begin(&format!("{writer}-{n}"), &format!("{writer}-{n}"), 0))
                .await;
            assert!(matches!(written, Ok(Outcome::Session(_))), "{written:?}");
        }
    };
    join_all((0..40).map(write)).await;
    for node in &nodes {
        node.log.refresh().await.expect("refresh the node");
        assert!((0..40).all(|writer| (0..10).all(|n| node.is_live(&format!("{writer}-{n}")))));
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn undeclared_key_loses_no_update_to_overlapping_records() {
    const ROUNDS: usize = 10;
    let nodes = open_three_distant().await;
    let [.., leader] = &nodes;
    let run = async |words: &[&str]| {
        let op = Op::RunCommands(Box::new(Commands {
            scope: Scope::of_admin(),
            calls: vec![Call::new(words)],
            watched: Vec::new(),
            is_atomic: false,
        }));
        leader.log.submit(op).await.expect("run the command")
    };
    let last_entry = || leader.log.context.store.purged_and_last().1;
    let script: &[&str] = &["EVAL", "return redis.call('INCR', 'count')", "1", "other"];
    let command: &[&str] = &["INCR", "count"];
    for [first, second] in [[script, command], [command, script]].repeat(ROUNDS) {
        let before = last_entry();
        let run_in_flight = async {
            while last_entry() == before {
                tokio::task::yield_now().await;
            }
            run(second).await
        };
        tokio::join!(run(first), run_in_flight);
    }
    let expected = Reply::count(4 * ROUNDS + 1);
    assert_eq!(run(command).await, Outcome::Replies(vec![expected]));
}
