//! Tests of reads through a follower: when its term confirms the leader, and when it must not.

use openraft::raft::TransferLeaderRequest;
use tokio::task::JoinSet;

use super::*;
use crate::RaftTimers;
use crate::rpc::messages::{ReadIndexRequest, ReadIndexResponse};

/// Longer than a leader waits for its heartbeats.
const PATIENCE: Duration = Duration::from_secs(30);

/// Keeps nodes from reaching others, each in one direction, until it is dropped.
struct Partition {
    /// Never accepts a connection.
    dead_end: TcpListener,
    cuts: JoinSet<()>,
}

impl Partition {
    async fn new() -> Self {
        Self {
            dead_end: TcpListener::bind("127.0.0.1:0").await.expect("bind a port"),
            cuts: JoinSet::new(),
        }
    }

    fn dead_address(&self) -> String {
        let address = self.dead_end.local_addr().expect("read the address");
        address.to_string()
    }

    fn cut(&mut self, from: &RaftTestNode, to: &RaftTestNode) {
        let members = from.log.context.members.clone();
        let id = to.log.node_id();
        let address = self.dead_address();
        members.note_address(id, &address);
        // a noted address expires
        self.cuts.spawn(async move {
            loop {
                tokio::time::sleep(Duration::from_millis(100)).await;
                members.note_address(id, &address);
            }
        });
    }

    /// The first node reaches no other, but they reach it.
    async fn mute_leader(nodes: &[RaftTestNode]) -> Self {
        for node in nodes {
            node.wait_until("no change is in progress", RaftTestNode::is_settled)
                .await;
            node.log.refresh().await.expect("refresh the node");
        }
        let mut partition = Self::new().await;
        for other in &nodes[1..] {
            partition.cut(&nodes[0], other);
        }
        partition
    }
}

/// Three nodes with the session `revoked`. The first leads until the test replaces it.
async fn three_patient_nodes() -> Vec<RaftTestNode> {
    let timers = RaftTimers {
        elects_by_timeout: false,
        ..RaftTimers::SLOW
    };
    let nodes = three_tuned_nodes(LogTuning {
        timers,
        ..patient_writes()
    })
    .await;
    let begun = nodes[0].log.submit(begin("revoked", "ada", 0)).await;
    begun.expect("begin a session");
    nodes
}

/// Whether `leader` confirms a read of `follower`, which may not have noticed that another node leads.
async fn confirms(leader: &RaftTestNode, follower: &RaftTestNode) -> bool {
    let context = &follower.log.context;
    let connection = context.connection_to(leader.log.node_id(), Priority::Urgent);
    let connection = connection.expect("find the leader");
    let route = crate::rpc::read_quorum::route_with_term(context);
    let request = ReadIndexRequest {
        wall_ms: NOW,
        asks_for_lease: false,
    };
    let answer = connection.call::<_, ReadIndexResponse>(&route, &request);
    answer.await.is_ok()
}

#[derive(Clone, Copy)]
enum Succession {
    Election,
    Transfer,
}

/// Makes the last node the leader behind the back of the first, and has it revoke the session.
async fn depose_leader(nodes: &[RaftTestNode], succession: Succession) -> Partition {
    let [old, follower, next] = nodes else {
        panic!("there are three nodes");
    };
    let mut partition = Partition::mute_leader(nodes).await;
    partition.cut(next, old);
    assert!(confirms(old, follower).await, "reads need no heartbeat");

    let vote = old.log.store.vote().expect("find the vote");
    let raft = &next.log.context.raft;
    let started = Instant::now();
    while !next.log.is_leader() {
        assert!(started.elapsed() < PATIENCE, "no leader was elected");
        match succession {
            Succession::Election => next.log.start_election().await.expect("stand for election"),
            Succession::Transfer => {
                let request = TransferLeaderRequest::new(vote, next.log.node_id(), None);
                let accepted = raft.handle_transfer_leader(request).await;
                accepted.expect("reach the log").ok();
            }
        }
        tokio::time::sleep(Duration::from_millis(200)).await;
    }
    let revoke = Op::EndSessions(vec![Key::session("sess:", "revoked")]);
    let outcome = next.log.submit(revoke).await.expect("revoke the session");
    assert_eq!(outcome, Outcome::Ended(1));
    assert!(old.log.op_queues.may_propose() && old.is_live("revoked"));
    partition
}

async fn check_reads_after(succession: Succession) {
    let nodes = three_patient_nodes().await;
    let _partition = depose_leader(&nodes, succession).await;
    assert!(!confirms(&nodes[0], &nodes[1]).await);
    assert!(nodes[0].log.context.confirm_leadership().await.is_err());
    nodes[1].log.refresh().await.expect("ask the new leader");
    assert!(!nodes[1].is_live("revoked"));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn deposed_leader_confirms_no_read() {
    check_reads_after(Succession::Election).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_confirms_no_read_after_transfer() {
    check_reads_after(Succession::Transfer).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn restarted_follower_does_not_confirm_deposed_leader() {
    let mut nodes = three_patient_nodes().await;
    let partition = depose_leader(&nodes, Succession::Transfer).await;
    let follower = nodes.remove(1);
    let tuning = follower.log.context.tuning.clone();
    follower.log.shutdown().await;
    let RaftTestNode {
        log, state, dir, ..
    } = follower;
    drop((log, state));

    // nobody reaches it, so only its disk knows of the new term
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("bind a port");
    let settings = RaftSettings {
        listener: Some((listener, partition.dead_address())),
        tuning,
        ..RaftSettings::single_node(SECRET)
    };
    let RunningLog { log, state, clock } = RunningLog::open_with(settings, NOW, dir.path()).await;
    let follower = RaftTestNode {
        log,
        state,
        clock,
        dir,
    };
    assert!(!confirms(&nodes[0], &follower).await);
    assert!(nodes[0].log.op_queues.may_propose(), "it still thinks so");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn fourth_voter_makes_reads_need_heartbeats() {
    let mut nodes = three_patient_nodes().await;
    nodes.push(nodes[0].join().await);
    assert!(confirms(&nodes[0], &nodes[1]).await);
    let _partition = Partition::mute_leader(&nodes).await;
    assert!(!confirms(&nodes[0], &nodes[1]).await);
}

/// The leader cannot commit the change, so the next one may have either membership.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn unfinished_membership_change_makes_reads_need_heartbeats() {
    let nodes = three_patient_nodes().await;
    for node in &nodes[1..] {
        node.log.refresh().await.expect("refresh the node");
        let stopped = node.log.context.raft.shutdown().await;
        stopped.expect("stop the follower's log");
    }
    let leader = &nodes[0];
    let raft = leader.log.context.raft.clone();
    let removal = ChangeMembers::RemoveVoters([nodes[2].log.node_id()].into());
    tokio::spawn(async move { raft.change_membership(removal, false).await });
    leader
        .wait_until("the change has begun", |node| !node.is_settled())
        .await;
    let term = leader
        .log
        .store
        .vote()
        .expect("find the vote")
        .leader_id
        .term;
    let context = &leader.log.context;
    let confirmed = crate::rpc::read_quorum::confirm_with(context, nodes[1].log.node_id(), term);
    assert_eq!(confirmed.await, None);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn follower_of_older_release_is_confirmed_by_heartbeats() {
    let nodes = three_patient_nodes().await;
    let ask_without_term = async || {
        let follower = &nodes[1].log.context;
        let connection = follower.connection_to(nodes[0].log.node_id(), Priority::Urgent);
        let connection = connection.expect("find the leader");
        let request = ReadIndexRequest {
            wall_ms: NOW,
            asks_for_lease: false,
        };
        let answer = connection.call::<_, ReadIndexResponse>(routes::READ_INDEX, &request);
        answer.await
    };
    ask_without_term().await.expect("get a read index");
    let _partition = Partition::mute_leader(&nodes).await;
    let refusal = ask_without_term().await;
    assert!(
        matches!(refusal, Err(CallError::Unavailable(_))),
        "{refusal:?}"
    );
}
