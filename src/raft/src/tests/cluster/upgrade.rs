//! Tests of the format that the cluster writes: when it rises, and that older programs are refused
//! afterwards.

use sojourn_base::clock::tick_timer::TickTimer;
use sojourn_store::state::codec;
use sojourn_store::state::format::{ClusterFormat, FRAMED_USERS, NEWEST};

use super::*;
use crate::propose::pending_op::LEADER_TIMEOUT;
use crate::upgrade::check_format;
use crate::upgrade_trigger::UpgradeTrigger;

const HOUR_MS: i64 = 3_600_000;

/// A format that this program cannot read.
fn newer_format() -> ClusterFormat {
    ClusterFormat {
        number: NEWEST + 1,
        version: "9.9.9".into(),
    }
}

impl RaftTestNode {
    /// Opens the node in `dir` with a program that reads formats up to `newest`.
    pub(super) async fn open_reading(newest: u32, dir: tempfile::TempDir) -> Self {
        Self::open_with(
            dir,
            RaftSettings {
                newest_format: newest,
                ..RaftSettings::single_node(SECRET)
            },
        )
        .await
    }

    /// Founds a cluster that writes format 1, and upgrades its only node.
    async fn found_old_cluster() -> Self {
        let old = Self::open_reading(1, directory()).await;
        old.log
            .submit(begin("a", "ada", 0))
            .await
            .expect("begin a session");
        let upgraded = Self::open_reading(NEWEST, old.stop().await).await;
        assert_eq!(upgraded.log.format(), 1);
        upgraded
    }

    /// Adds a permanent learner whose program reads formats up to `newest`.
    pub(super) async fn add_learner_reading(&self, newest: u32) -> Self {
        let dir = directory();
        let token = self
            .log
            .create_join_token(1, Duration::from_secs(60))
            .await
            .expect("create a token");
        let secret = prepare_join(dir.path(), &token)
            .await
            .expect("prepare to join");
        let settings = RaftSettings {
            newest_format: newest,
            join_token: Some(token),
            is_permanent_learner: true,
            ..RaftSettings::single_node(&secret)
        };
        Self::open_with(dir, settings).await
    }

    async fn stop(self) -> tempfile::TempDir {
        self.log.shutdown().await;
        self.dir
    }

    /// Waits until this node knows the address of `leader`, which changed when the leader was
    /// restarted.
    async fn wait_until_it_knows(&self, leader: &Self) {
        let address = &leader.log.membership.own_member.address;
        let knows_leader = |node: &Self| {
            node.log
                .context
                .members
                .get(leader.log.node_id())
                .is_some_and(|member| member.address == *address)
        };
        self.wait_until("the learner knows the leader's new address", knows_leader)
            .await;
    }

    /// Waits until this node, the leader, refuses to raise the format for this reason.
    async fn wait_for_refusal(&self, reason: &str) {
        let mut last = String::new();
        for _ in 0..500 {
            let upgraded = self
                .log
                .membership
                .controller
                .upgrade_format(UpgradeTrigger::Automatic)
                .await;
            last = upgraded
                .expect_err("upgrade the cluster too early")
                .to_string();
            if last.contains(reason) {
                return;
            }
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
        panic!("the last refusal was: {last}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn format_rises_when_all_nodes_can_read_it() {
    let leader = RaftTestNode::found_old_cluster().await;
    leader.log.set_upgrade_guard(|| true);
    let learner = leader.add_learner_reading(1).await;
    leader.clock.advance(HOUR_MS);
    leader.wait_for_refusal("reads only up to format 1").await;
    learner.wait_until_it_knows(&leader).await;
    let dir = learner.stop().await;
    leader.wait_for_refusal("not reached").await;
    let learner = RaftTestNode::open_reading(NEWEST, dir).await;
    leader.wait_for_refusal("less than an hour").await;
    assert_eq!(leader.log.format(), 1);
    [&leader, &learner]
        .iter()
        .for_each(|node| node.clock.advance(HOUR_MS));
    learner
        .wait_until("the cluster is upgraded", |node| {
            node.log.format() == NEWEST
        })
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn guard_holds_only_the_automatic_upgrade() {
    let leader = RaftTestNode::found_old_cluster().await;
    leader.log.set_upgrade_guard(|| false);
    leader.clock.advance(HOUR_MS);
    leader.wait_for_refusal("waits for an operator").await;
    assert_eq!(leader.log.format(), 1);
    let status = leader.log.upgrade().await.expect("upgrade the cluster");
    assert_eq!(status.format, NEWEST);
}

#[tokio::test(flavor = "multi_thread")]
async fn automatic_upgrade_waits_until_guard_is_set() {
    let leader = RaftTestNode::found_old_cluster().await;
    leader.clock.advance(HOUR_MS);
    leader.wait_for_refusal("waits for an operator").await;
    leader.log.set_upgrade_guard(|| true);
    leader.clock.advance(HOUR_MS);
    leader
        .wait_until("the cluster is upgraded", |node| {
            node.log.format() == NEWEST
        })
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operator_upgrades_cluster_from_any_node() {
    let leader = RaftTestNode::found_old_cluster().await;
    let learner = leader.add_learner_reading(NEWEST).await;
    assert!(learner.log.needs(NEWEST).is_err());
    learner.wait_until_it_knows(&leader).await;
    let status = learner.log.upgrade().await.expect("upgrade the cluster");
    assert_eq!((status.format, status.blocked_by), (NEWEST, Vec::new()));
    assert!(learner.log.needs(NEWEST).is_ok() && leader.log.needs(NEWEST).is_ok());
}

#[tokio::test(flavor = "multi_thread")]
async fn follower_refuses_unreadable_change_at_once() {
    let leader = RaftTestNode::open_reading(FRAMED_USERS, directory()).await;
    let learner = leader.add_learner_reading(FRAMED_USERS).await;
    while learner.log.refresh().await.is_err() {}
    let approve = UserChange::Approve { user: "ada".into() };
    let change = Op::ChangeUser {
        change: UserChange::Together(vec![approve]),
        end: None,
    };
    let started = TickTimer::start();
    let refusal = learner
        .log
        .submit(change)
        .await
        .expect_err("change a user too early")
        .to_string();
    assert!(refusal.contains("`sojourn cluster upgrade`"), "{refusal}");
    assert!(
        started.elapsed() < LEADER_TIMEOUT * 3 / 4,
        "it was sent again"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn old_program_cannot_join_newer_cluster() {
    let newer = RaftTestNode::open_reading(NEWEST + 1, directory()).await;
    let token = newer
        .log
        .create_join_token(1, Duration::from_secs(60))
        .await
        .expect("create a token");
    let dir = directory();
    let error = prepare_join(dir.path(), &token)
        .await
        .expect_err("join a newer cluster")
        .to_string();
    let reason = format!(
        "format {}, which Sojourn {} introduced",
        NEWEST + 1,
        env!("CARGO_PKG_VERSION")
    );
    assert!(
        error.contains(&reason) && error.contains("hint: "),
        "{error}"
    );
    assert_eq!(
        std::fs::read_dir(dir.path())
            .expect("list the directory")
            .count(),
        0,
        "nothing was written"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn messages_in_newer_format_are_refused() {
    let one = RaftTestNode::found_cluster().await;
    let two = one.join().await;
    two.log.context.formats.set_written(newer_format());
    for (from, to) in [(&one, &two), (&two, &one)] {
        let member = &to.log.membership.own_member;
        let connection =
            from.log
                .context
                .connections
                .connection_to(to.log.node_id(), member, Priority::Urgent);
        let status = connection.call::<_, PeerStatus>(routes::STATUS, &()).await;
        let error = status.expect_err("ask for the status").to_string();
        assert!(
            error.starts_with("refused") && error.contains("which Sojourn 9.9.9 introduced"),
            "{error}"
        );
    }
}

#[tokio::test]
async fn unreadable_format_stops_node_and_prevents_restart() {
    let (dir, node) = RunningLog::create().await;
    check_format(dir.path()).expect("check a readable directory");
    let key = Key::setting("format");
    let entry = node
        .state
        .generation()
        .entries
        .get(&key)
        .expect("find the format of a new cluster");
    let expected = Some(entry.value().to_vec().into());
    let value = Some(codec::encode(&newer_format()).into());
    let raised = node
        .log
        .submit(Op::CompareAndSet(CompareAndSet {
            key,
            expected,
            value,
        }))
        .await;
    assert_eq!(raised.expect("raise the format"), Outcome::Done);
    let failure = tokio::time::timeout(Duration::from_secs(10), node.log.wait_for_failure()).await;
    let refusal = check_format(dir.path())
        .expect_err("check an unreadable directory")
        .to_string();
    let failure = failure.expect("wait until the node stops");
    for reason in [failure.to_string(), refusal] {
        assert!(
            reason.contains("which Sojourn 9.9.9 introduced") && reason.contains("hint: "),
            "{reason}"
        );
    }
}
