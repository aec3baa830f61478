//! Tests of several nodes in one process, connected by real sockets.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use openraft::ChangeMembers;
use openraft::async_runtime::WatchReceiver as _;
use openraft::raft::{VoteRequest, VoteResponse};
use openraft::storage::RaftLogStorage as _;
use sojourn_base::clock::ManualClock;
use sojourn_base::error::Error;
use sojourn_base::random;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State, UserChange, UserOutcome};
use tokio::net::TcpListener;

use super::super::types::{Member, TypeConfig, Vote};
use super::super::{JoinToken, MembershipRequest, RaftLog, RaftSettings, prepare_join};
use super::{NOW, RunningLog, begin, patient_writes, slow_timers, user};
use crate::LogTuning;
use crate::membership::join::{JoinRequest, request_membership};
use crate::redb_log::{LogStore, approx_entry_bytes};
use crate::rpc::messages::PeerStatus;
use crate::rpc::raft_messages::Candidacy;
use crate::rpc::routes;
use crate::snapshot::backup::KEPT_LOG_BYTES;
use crate::stable::Stable;
use crate::transport::certificates::Certificates;
use crate::transport::connection::{CallError, PeerConnection};
use crate::transport::join_token::node_digest;
use crate::transport::keys::{Authority, Ed25519PublicKey, PrivateKey};
use crate::transport::opener::{LinkTimers, Opener, PeerEndpoint};
use crate::transport::pool::{ConnectionPool, Priority};
use crate::transport::tls;

mod data_key;
mod distance;
mod join;
mod leader_changes;
mod leader_reads;
mod quorum;
mod reads;
mod receipts;
mod restored;
mod reversed;
mod upgrade;

/// The cluster's secret.
pub const SECRET: &str = "0123456789abcdef0123456789abcdef";

pub struct RaftTestNode {
    pub log: Arc<RaftLog>,
    pub state: Arc<State>,
    pub clock: Arc<ManualClock>,
    pub dir: tempfile::TempDir,
}

impl RaftTestNode {
    async fn open(dir: tempfile::TempDir, secret: &str, join: Option<JoinToken>) -> Self {
        Self::open_tuned(dir, secret, join, slow_timers()).await
    }

    async fn open_tuned(
        dir: tempfile::TempDir,
        secret: &str,
        join: Option<JoinToken>,
        tuning: LogTuning,
    ) -> Self {
        Self::open_with(
            dir,
            RaftSettings {
                join_token: join,
                tuning,
                ..RaftSettings::single_node(secret)
            },
        )
        .await
    }

    /// Opens a node with these settings and a cluster port.
    async fn open_with(dir: tempfile::TempDir, settings: RaftSettings) -> Self {
        // a random address, so that its port is still free when a test opens the node again
        let [a, b, c] = random::bytes::<3>().map(|byte| byte & 0x7f | 1);
        let listener = TcpListener::bind(format!("127.{a}.{b}.{c}:0"))
            .await
            .expect("bind the cluster port");
        let address = listener.local_addr().expect("read the address").to_string();
        let settings = RaftSettings {
            listener: Some((listener, address)),
            ..settings
        };
        let RunningLog { log, state, clock } =
            RunningLog::open_with(settings, NOW, dir.path()).await;
        Self {
            log,
            state,
            clock,
            dir,
        }
    }

    async fn found_cluster() -> Self {
        Self::open(directory(), SECRET, None).await
    }

    async fn join(&self) -> Self {
        self.join_in(directory()).await
    }

    async fn join_in(&self, dir: tempfile::TempDir) -> Self {
        let token = self
            .log
            .create_join_token(1, Duration::from_secs(60))
            .await
            .expect("create a token");
        let secret = prepare_join(dir.path(), &token)
            .await
            .expect("prepare to join");
        let tuning = self.log.context.tuning.clone();
        let node = Self::open_tuned(dir, &secret, Some(token), tuning).await;
        node.into_voter().await
    }

    async fn join_with(dir: tempfile::TempDir, secret: &str, token: JoinToken) -> Self {
        let node = Self::open(dir, secret, Some(token)).await;
        node.into_voter().await
    }

    async fn into_voter(self) -> Self {
        self.wait_until("the node is a voter", |node| {
            node.log
                .context
                .members
                .voters()
                .contains(&node.log.node_id())
        })
        .await;
        self.log.refresh().await.expect("refresh the node");
        self
    }

    async fn wait_until(&self, condition: &str, is_met: impl Fn(&Self) -> bool) {
        for _ in 0..500 {
            if is_met(self) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        panic!("timed out waiting until {condition}");
    }

    /// Writes a snapshot, waits until the log is purged, and returns the snapshot's path.
    async fn purge_log(&self) -> std::path::PathBuf {
        let path = self.log.take_snapshot().await.expect("write a snapshot");
        self.wait_until("the log is purged", |node| {
            node.log.store.purged_and_last().0.is_some()
        })
        .await;
        path
    }

    /// Begins more sessions than the log keeps entries after a snapshot.
    async fn begin_many_sessions(&self) {
        for n in 0..2_000 {
            self.log
                .submit(begin(&format!("sid{n}"), &format!("user{n}"), 0))
                .await
                .expect("begin a session");
        }
    }

    /// Connects to this node as a peer that has the cluster's secret and this key.
    fn connection_as(&self, seed: u8) -> Arc<PeerConnection> {
        let authority =
            Authority::from_secret(self.log.context.cluster_secret.current().as_bytes());
        let key = PrivateKey::from_seed(&[seed; 32]);
        self.connection_with(&Certificates::new(&authority, key).expect("issue a certificate"))
    }

    fn connection_with(&self, certificates: &Arc<Certificates>) -> Arc<PeerConnection> {
        let dialer = tls::build_member_dialer(certificates).expect("configure TLS");
        let formats = self.log.context.formats.clone();
        let pool = ConnectionPool::new(
            dialer,
            &self.log.store.identity().cluster,
            formats,
            Duration::from_secs(2),
        );
        pool.connection_to(
            self.log.node_id(),
            &self.log.membership.own_member,
            Priority::Urgent,
        )
    }

    /// Makes another node the leader.
    async fn hand_over_to(&self, id: u64) {
        let request = MembershipRequest::TransferLeadership { id };
        self.log
            .change_membership(request)
            .await
            .expect("transfer leadership");
    }

    /// Whether this node has applied the last change of the membership.
    fn is_settled(&self) -> bool {
        let metrics = self.log.context.raft.metrics().borrow_watched().clone();
        let members = &metrics.membership_config;
        let is_applied =
            members.log_id().as_ref().map(|id| id.index) <= metrics.last_applied.map(|id| id.index);
        members.membership().get_joint_config().len() == 1 && is_applied
    }

    /// Whether a join token is bound to this key.
    fn may_join(&self, key: &Ed25519PublicKey) -> bool {
        let token = Key::join_token(&node_digest(
            &self.log.context.cluster_secret.authority(),
            key,
        ));
        self.state.live_entry(&token, self.log.now()).is_some()
    }

    fn is_live(&self, sid: &str) -> bool {
        self.state
            .live_entry(&Key::session("sess:", sid), self.log.now())
            .is_some()
    }
}

fn directory() -> tempfile::TempDir {
    tempfile::tempdir().expect("create a directory")
}

pub async fn three_nodes() -> [RaftTestNode; 3] {
    three_nodes_with(slow_timers()).await
}

async fn three_nodes_with(tuning: LogTuning) -> [RaftTestNode; 3] {
    let one = RaftTestNode::open_tuned(directory(), SECRET, None, tuning).await;
    let two = one.join().await;
    let three = two.join().await;
    [one, two, three]
}

#[tokio::test(flavor = "multi_thread")]
async fn write_through_any_node_reaches_all_nodes() {
    let nodes = three_nodes().await;
    for (n, node) in nodes.iter().enumerate() {
        let sid = format!("sid{n}");
        assert!(matches!(
            node.log.submit(begin(&sid, "ada", 0)).await,
            Ok(Outcome::Session(_))
        ));
        assert!(node.is_live(&sid), "the node that took the write has it");
        for other in &nodes {
            other.log.refresh().await.expect("refresh the node");
            assert!(other.is_live(&sid));
        }
    }
    let add = |id: &str| Op::ChangeUser {
        change: UserChange::Add(user(id, "a@example.com")),
        end: None,
    };
    assert_eq!(
        nodes[1]
            .log
            .submit(add("u1"))
            .await
            .expect("submit the sign-up"),
        Outcome::User(UserOutcome::Done)
    );
    let second = nodes[2]
        .log
        .submit(add("u2"))
        .await
        .expect("submit the second sign-up");
    assert_ne!(
        second,
        Outcome::User(UserOutcome::Done),
        "one address, one account"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_continues_without_its_leader() {
    let mut nodes = three_nodes_leader_first().await;
    assert!(matches!(
        nodes[1].log.submit(begin("before", "ada", 0)).await,
        Ok(Outcome::Session(_))
    ));
    let gone = nodes.remove(0);
    gone.log.shutdown().await;
    drop(gone);
    for node in &nodes {
        node.log.refresh().await.expect("refresh the node");
        assert!(node.is_live("before"));
    }
    assert!(matches!(
        nodes[0].log.submit(begin("after", "ada", 0)).await,
        Ok(Outcome::Session(_))
    ));
    nodes[1].log.refresh().await.expect("refresh the node");
    assert!(nodes[1].is_live("after"));
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_node_gets_no_read_index() {
    let nodes = three_nodes().await;
    let gone = nodes[1].log.node_id();
    nodes[2]
        .log
        .change_membership(MembershipRequest::Remove { id: gone })
        .await
        .expect("remove the node");
    nodes[0]
        .wait_until("two members are left", |node| {
            node.log.context.members.all().len() == 2
        })
        .await;
    assert!(
        nodes[1].log.refresh().await.is_err(),
        "other nodes refuse its requests"
    );
    assert!(nodes[0].log.submit(begin("after", "ada", 0)).await.is_ok());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn nodes_join_from_snapshot_older_than_leader() {
    let one = RaftTestNode::found_cluster().await;
    one.begin_many_sessions().await;
    one.purge_log().await;
    let two = one.join().await;
    assert!((0..2_000).all(|n| two.is_live(&format!("sid{n}"))));
    let left: Vec<_> = std::fs::read_dir(two.dir.path().join("snapshots"))
        .expect("read the directory")
        .collect();
    assert_eq!(left.len(), 1, "temporary files are removed: {left:?}");
    one.hand_over_to(two.log.node_id()).await;
    two.wait_until("the second node leads", |node| {
        node.log.op_queues.may_propose()
    })
    .await;
    assert!(two.join().await.is_live("sid0"));
}

#[tokio::test(flavor = "multi_thread")]
async fn snapshot_purges_all_but_64_mib_of_log() {
    const ENTRY: usize = 1 << 20;
    let one = RaftTestNode::found_cluster().await;
    for n in 0..KEPT_LOG_BYTES / ENTRY + 10 {
        let key = Key::new(format!("large{n}"));
        let value = Some(vec![b'x'; ENTRY].into());
        let op = Op::CompareAndSet(CompareAndSet {
            key,
            expected: None,
            value,
        });
        one.log.submit(op).await.expect("write a large entry");
        // otherwise the node writes snapshots by itself, and purges the log while this test reads
        // it
        one.log
            .snapshots
            .bytes_since_snapshot
            .store(0, Ordering::Relaxed);
    }
    one.purge_log().await;
    let (purged, last) = one.log.store.purged_and_last();
    let purged = purged.expect("find the purged entry").index;
    let last = last.expect("find the last entry").index;
    let kept = one.log.store.iter_entries(purged + 1..=last);
    let kept: usize = kept
        .map(|entry| approx_entry_bytes(&entry.expect("read the entry")))
        .sum();
    assert!(
        (KEPT_LOG_BYTES - 2 * ENTRY..KEPT_LOG_BYTES + ENTRY).contains(&kept),
        "{kept} bytes"
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn damaged_snapshot_does_not_harm_its_receiver() {
    let one = RaftTestNode::found_cluster().await;
    one.begin_many_sessions().await;
    let path = one.purge_log().await;
    let mut bytes = std::fs::read(&path).expect("read the snapshot");
    let middle = bytes.len() / 2;
    bytes[middle] ^= 1;
    std::fs::write(&path, bytes).expect("damage the snapshot");

    let dir = directory();
    let snapshots = dir.path().join("snapshots");
    let join = one.join_in(dir);
    let replace_snapshot = async {
        // the damaged snapshot is there for a few milliseconds every few seconds
        let has_arrived =
            || std::fs::read_dir(&snapshots).is_ok_and(|mut files| files.next().is_some());
        let started = Instant::now();
        while !has_arrived() {
            assert!(
                started.elapsed() < Duration::from_secs(60),
                "the damaged snapshot never arrives"
            );
            tokio::time::sleep(Duration::from_micros(200)).await;
        }
        one.wait_until("the leader knows why its snapshot fails", |node| {
            let failures = node.log.links().snapshot_failures();
            failures.iter().any(|(_, why)| why.contains("damaged"))
        })
        .await;
        one.log
            .submit(begin("last", "ada", 0))
            .await
            .expect("begin a session");
        one.log
            .take_snapshot()
            .await
            .expect("write another snapshot");
    };
    let (two, ()) = tokio::join!(join, replace_snapshot);
    assert!(two.is_live("sid0") && two.is_live("last"));
    two.log
        .submit(begin("more", "ada", 0))
        .await
        .expect("write on the new node");
    one.wait_until("the failure is forgotten", |node| {
        node.log.links().snapshot_failures().is_empty()
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn cut_off_node_ignores_votes_of_non_members() {
    const STRANGER: u64 = 9;
    let mut nodes = three_nodes_leader_first().await;
    nodes.push(nodes[0].join().await);
    for gone in nodes.drain(..2) {
        gone.log.shutdown().await;
    }
    let cut_off = &nodes[0];
    cut_off
        .wait_until("the node is out of touch", |node| {
            node.log.context.members.is_out_of_touch()
        })
        .await;
    let vote = Candidacy::new(&VoteRequest::new(Vote::new(1_000, STRANGER), None));
    let connection = cut_off.connection_as(77);
    for _ in 0..3 {
        for route in [routes::VOTE, routes::PRE_VOTE] {
            let response = connection
                .call::<_, Stable<VoteResponse<TypeConfig>>>(route, &vote)
                .await;
            let error = response.expect_err("ask for a vote").to_string();
            assert!(
                !error.starts_with("refused"),
                "the connection is closed without an answer: {error}"
            );
        }
    }
    assert!(
        cut_off
            .log
            .context
            .raft
            .metrics()
            .borrow_watched()
            .current_term
            < 1_000,
        "the node kept its term"
    );
    assert!(
        cut_off
            .connection_as(78)
            .call::<_, u64>(routes::STATUS, &())
            .await
            .is_err()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn refused_vote_leaves_no_term_on_disk() {
    let nodes = three_nodes_leader_first().await;
    let candidate = &nodes[1].log;
    let voter = &nodes[2].log;
    let connections = &candidate.context.connections;
    let connection = connections.connection_to(
        voter.node_id(),
        &voter.membership.own_member,
        Priority::Urgent,
    );
    // the voter may still write what happened before
    for term in 1_000..1_100 {
        let writes = voter.counters().writes();
        let vote = Candidacy::new(&VoteRequest::new(
            Vote::new(term, candidate.node_id()),
            None,
        ));
        let response = connection
            .call::<_, Stable<VoteResponse<TypeConfig>>>(routes::VOTE, &vote)
            .await;
        assert!(
            !response.expect("ask for a vote").0.vote_granted,
            "the voter has a leader"
        );
        if voter.counters().writes() == writes {
            return;
        }
    }
    panic!("the voter writes the term of each request");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn oversized_requests_of_members_are_refused() {
    let nodes = three_nodes().await;
    let connections = &nodes[1].log.context.connections;
    let target = &nodes[0].log;
    let connection = connections.connection_to(
        target.node_id(),
        &target.membership.own_member,
        Priority::Urgent,
    );
    for (route, bytes) in [
        (routes::FORWARD, sojourn_store::state::codec::FRAME_MAX + 1),
        (routes::READ_INDEX, 9 << 20),
        (routes::FIND_KEY, 65 << 10),
    ] {
        let response = connection.call_encoded::<()>(route, vec![7; bytes]).await;
        let error = response.expect_err("send an oversized request").to_string();
        assert!(
            error.starts_with("refused: the request has more than "),
            "{error}"
        );
    }
    assert!(nodes[1].log.submit(begin("after", "ada", 0)).await.is_ok());
}

#[tokio::test(flavor = "multi_thread")]
async fn old_secret_and_tokens_are_refused_after_rotation() {
    let nodes = three_nodes().await;
    let old = nodes[0].log.context.cluster_secret.current();
    let token = nodes[0]
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let rotated = nodes[1]
        .log
        .rotate_secret()
        .await
        .expect("rotate the secret");
    assert_eq!(
        (rotated.waits_for, rotated.configured_on),
        (Vec::new(), Vec::new())
    );
    let new = nodes[0].log.context.cluster_secret.current();
    assert!(
        new != old
            && nodes
                .iter()
                .all(|node| node.log.context.cluster_secret.current() == new)
    );
    let request_status = async |secret: &str| {
        let own = PrivateKey::from_seed(&nodes[2].log.store.identity().seed);
        let authority = Authority::from_secret(secret.as_bytes());
        let certificates = Certificates::new(&authority, own).expect("issue a certificate");
        // an attacker with the old secret would trust any server
        let trusted = vec![nodes[0].log.context.cluster_secret.authority()];
        certificates
            .rotate(&authority, trusted)
            .expect("trust the new authority");
        nodes[0]
            .connection_with(&certificates)
            .call::<_, PeerStatus>(routes::STATUS, &())
            .await
    };
    let error = request_status(&old)
        .await
        .expect_err("connect with the old secret")
        .to_string();
    assert!(
        !error.starts_with("refused"),
        "the connection is closed without an answer: {error}"
    );
    request_status(&new)
        .await
        .expect("connect with the new secret");
    let endpoint = PeerEndpoint {
        address: token.addresses[0].clone(),
        key: None,
    };
    let authority = nodes[0].log.context.cluster_secret.authority();
    let dialer =
        tls::build_joining_dialer(&authority, &token.private_key()).expect("configure TLS");
    let formats = nodes[0].log.context.formats.clone();
    let timers = LinkTimers::answering_within(Duration::from_secs(2));
    let connection = PeerConnection::new(
        Opener::new(endpoint, dialer, timers),
        hyper::HeaderMap::new(),
        formats,
    );
    let response = connection
        .call::<_, [u8; 16]>(routes::CLUSTER_ID, &())
        .await;
    let is_refused = matches!(
        response,
        Err(CallError::OutcomeUnknown(_) | CallError::NotSent(_))
    );
    assert!(is_refused, "a token from before the rotation is refused");
    assert!(nodes[2].log.submit(begin("after", "ada", 0)).await.is_ok());
    nodes[2].join().await;
}

/// Three nodes, of which the first leads.
async fn three_nodes_leader_first() -> Vec<RaftTestNode> {
    three_tuned_nodes(slow_timers()).await
}

async fn three_tuned_nodes(tuning: LogTuning) -> Vec<RaftTestNode> {
    let mut nodes = Vec::from(three_nodes_with(tuning).await);
    let leader = nodes
        .iter()
        .position(|node| node.log.op_queues.may_propose())
        .expect("find the leader");
    nodes.swap(0, leader);
    nodes
}

#[tokio::test(flavor = "multi_thread")]
async fn large_concurrent_writes_through_follower_succeed() {
    let nodes = three_tuned_nodes(patient_writes()).await;
    let write = async |n: usize| {
        let Op::BeginSession(mut op) = begin(&format!("sid{n}"), &format!("user{n}"), 0) else {
            unreachable!()
        };
        op.value = vec![b' '; 60 << 10].into();
        let started = Instant::now();
        loop {
            match nodes[1].log.submit(Op::BeginSession(op.clone())).await {
                // on a slow machine the last Ops may wait for longer than the limit
                Err(Error::Unavailable(_)) if started.elapsed() < Duration::from_secs(30) => {}
                result => return result,
            }
        }
    };
    for result in futures_util::future::join_all((0..400).map(write)).await {
        result.expect("write a session");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_hands_over_to_reachable_voters_only() {
    let mut nodes = three_nodes_leader_first().await;
    let stopped = nodes.pop().expect("take the third node");
    let reachable = nodes[1].log.node_id();
    stopped.log.shutdown().await;
    let chosen = |node: &RaftTestNode| node.log.membership.controller.reachable_voters();
    nodes[0]
        .wait_until("the stopped node is not chosen", |node| {
            chosen(node) == Some(vec![reachable])
        })
        .await;
    nodes[1].log.set_draining(true);
    let successor = nodes[0].log.membership.controller.find_successor();
    assert_eq!(successor.await, None);
    nodes[1].log.shutdown().await;
    nodes[0]
        .wait_until("no voter is chosen", |node| {
            chosen(node) == Some(Vec::new())
        })
        .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn writes_without_majority_fail_in_time() {
    let nodes = three_tuned_nodes(LogTuning::PRODUCTION).await;
    tokio::join!(nodes[1].log.shutdown(), nodes[2].log.shutdown());
    let written = tokio::time::timeout(
        Duration::from_secs(15),
        nodes[0].log.submit(begin("sid", "ada", 0)),
    );
    let stamp = crate::stamp::write_stamp(&nodes[0].log.context);
    let (result, is_stamped) = tokio::join!(
        written,
        tokio::time::timeout(Duration::from_secs(30), stamp)
    );
    let result = result.expect("wait for the answer");
    assert!(
        matches!(result, Err(Error::Unavailable(_) | Error::OutcomeUnknown)),
        "{result:?}"
    );
    assert!(
        !is_stamped.expect("wait for the stamp"),
        "one of three voters is no majority"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn leader_finds_voter_at_its_new_address() {
    let one = RaftTestNode::found_cluster().await;
    let two = one.join().await;
    let id = two.log.node_id();
    one.wait_until("no change is in progress", RaftTestNode::is_settled)
        .await;
    two.log.shutdown().await;
    // a change that needs the stopped voter; no other change can be made before it is committed
    let raft = one.log.context.raft.clone();
    let member = Member {
        address: "127.0.0.1:1".into(),
        ..two.log.membership.own_member.clone()
    };
    let change = ChangeMembers::SetNodes(BTreeMap::from([(id, member)]));
    let changed = tokio::spawn(async move { raft.change_membership(change, false).await });
    let find_two = |one: &RaftTestNode| one.log.context.members.get(id);
    let has_changed =
        |one: &RaftTestNode| find_two(one).is_some_and(|two| two.address.ends_with(":1"));
    one.wait_until("the change is in progress", has_changed)
        .await;
    let RaftTestNode {
        dir, log, state, ..
    } = two;
    drop((log, state));
    let two = RaftTestNode::open(dir, SECRET, None).await;
    let own = &two.log.membership.own_member;
    one.wait_until("the new address is in the membership", |one| {
        find_two(one).as_ref() == Some(own)
    })
    .await;
    changed
        .await
        .expect("join the task")
        .expect("change the membership");
    two.log
        .submit(begin("after", "ada", 0))
        .await
        .expect("write through the follower");
}
