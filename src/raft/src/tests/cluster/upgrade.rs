//! Tests of the format that the cluster writes: when it rises, and that older programs are refused
//! afterwards.

use sojourn_store::jobs::Job;
use sojourn_store::state::codec;
use sojourn_store::state::format::{ClusterFormat, NEWEST, PREVIOUS};

use super::*;
use crate::upgrade::check_format;
use crate::upgrade_trigger::UpgradeTrigger;

const HOUR_MS: i64 = 3_600_000;
/// A format that this program does not serve.
const TOO_OLD: u32 = PREVIOUS - 1;

/// A format that this program cannot read.
fn newer_format() -> ClusterFormat {
    ClusterFormat {
        number: NEWEST + 1,
        version: "9.9.9".into(),
    }
}

impl RaftTestNode {
    /// Opens the node in `dir` with a program that reads formats up to `newest`.
    async fn open_reading(newest: u32, dir: tempfile::TempDir) -> Self {
        Self::open_with(
            dir,
            RaftSettings {
                newest_format: newest,
                ..RaftSettings::single_node(SECRET)
            },
        )
        .await
    }

    /// Founds a cluster with the last release, and upgrades its only node.
    async fn found_old_cluster() -> Self {
        let old = Self::open_reading(PREVIOUS, directory()).await;
        old.log
            .submit(begin("a", "ada", 0))
            .await
            .expect("begin a session");
        let upgraded = Self::open_reading(NEWEST, old.stop().await).await;
        assert_eq!(upgraded.log.format(), PREVIOUS);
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

    async fn raise_format(&self) {
        let raised = self.log.format_upgrade().raise_format().await;
        raised.expect("upgrade the cluster");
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
    leader.log.format_upgrade().set_guard(|| true);
    let learner = leader.add_learner_reading(PREVIOUS).await;
    leader.clock.advance(HOUR_MS);
    leader
        .wait_for_refusal(&format!("reads only up to format {PREVIOUS}"))
        .await;
    learner.wait_until_it_knows(&leader).await;
    let dir = learner.stop().await;
    leader.wait_for_refusal("not reached").await;
    let learner = RaftTestNode::open_reading(NEWEST, dir).await;
    leader.wait_for_refusal("less than an hour").await;
    assert_eq!(leader.log.format(), PREVIOUS);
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
    leader.log.format_upgrade().set_guard(|| false);
    leader.clock.advance(HOUR_MS);
    leader.wait_for_refusal("waits for an operator").await;
    assert_eq!(leader.log.format(), PREVIOUS);
    leader.raise_format().await;
    assert!(leader.log.is_upgraded());
}

#[tokio::test(flavor = "multi_thread")]
async fn automatic_upgrade_waits_until_guard_is_set() {
    let leader = RaftTestNode::found_old_cluster().await;
    leader.clock.advance(HOUR_MS);
    leader.wait_for_refusal("waits for an operator").await;
    leader.log.format_upgrade().set_guard(|| true);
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
    assert!(learner.log.check_upgraded().is_err());
    learner.wait_until_it_knows(&leader).await;
    learner.raise_format().await;
    assert!(learner.log.is_upgraded() && leader.log.is_upgraded());

    let upgrade = learner.log.format_upgrade();
    assert_eq!(upgrade.converts_from(), Some(PREVIOUS));
    upgrade.end_conversion().await.expect("remove the marker");
    assert_eq!(upgrade.converts_from(), None);
}

#[tokio::test]
async fn new_cluster_has_nothing_to_convert() {
    let (_dir, node) = RunningLog::create().await;
    assert!(node.log.is_upgraded());
    assert_eq!(node.log.format_upgrade().converts_from(), None);
}

/// A voter that does not run.
struct StoppedNode {
    dir: tempfile::TempDir,
    address: String,
}

impl StoppedNode {
    /// Three voters, whose data has the format [`TOO_OLD`].
    async fn three_with_old_data() -> [Self; 3] {
        let nodes = three_nodes().await;
        let key = Key::setting("format");
        let expected = Some(codec::encode(&nodes[0].state.format()).into());
        let old = ClusterFormat {
            number: TOO_OLD,
            version: "0.5.0".into(),
        };
        let value = Some(codec::encode(&old).into());
        let relabel = Op::CompareAndSet(CompareAndSet {
            key,
            expected,
            value,
        });
        let relabelled = nodes[0].log.submit(relabel).await;
        assert_eq!(relabelled.expect("lower the format"), Outcome::Done);
        for node in &nodes {
            node.log.refresh().await.expect("refresh the node");
            // so that no start replays the higher format
            node.log.take_snapshot().await.expect("write a snapshot");
        }
        for node in &nodes {
            node.log.shutdown().await;
        }
        nodes.map(|RaftTestNode { log, dir, .. }| {
            std::fs::remove_file(dir.path().join("format")).expect("remove the noted format");
            let address = log.membership.own_member.address.clone();
            Self { dir, address }
        })
    }

    /// Starts it with a program that reads formats up to `newest`.
    async fn start(self, newest: u32) -> RaftTestNode {
        let Self { dir, address } = self;
        let listener = TcpListener::bind(&address).await.expect("bind the port");
        let settings = RaftSettings {
            listener: Some((listener, address)),
            newest_format: newest,
            tuning: slow_timers(),
            ..RaftSettings::single_node(SECRET)
        };
        let RunningLog { log, state, clock } =
            RunningLog::open_with(settings, NOW, dir.path()).await;
        RaftTestNode {
            log,
            state,
            clock,
            dir,
        }
    }
}

async fn wait_for_leader(node: &RaftTestNode) {
    let confirmed = async { while node.log.refresh().await.is_err() {} };
    let waited = tokio::time::timeout(Duration::from_secs(60), confirmed).await;
    waited.expect("wait for a leader");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn quorum_upgrades_old_data_without_older_node() {
    let [one, two, three] = StoppedNode::three_with_old_data().await;
    let older = three.start(PREVIOUS).await;
    let nodes = [one.start(NEWEST).await, two.start(NEWEST).await];
    for node in &nodes {
        wait_for_leader(node).await;
    }
    let applied = nodes[0].state.applied();
    for node in &nodes {
        node.clock.advance(2 * HOUR_MS);
        node.log.format_upgrade().set_guard(|| true);
        assert!(node.log.submit(begin("a", "ada", 0)).await.is_err());
        for job in [Job::LogMaintenance, Job::FormatUpgrade] {
            node.log.jobs().run_now(job).await.expect("run a job");
        }
    }
    assert_eq!(nodes[0].state.applied(), applied, "nothing is written");
    let status = nodes[0].log.format_upgrade().status().await;
    assert_eq!((status.format, status.blocked_by), (TOO_OLD, Vec::new()));

    nodes[0].raise_format().await;
    assert_eq!(nodes[0].log.format_upgrade().converts_from(), Some(TOO_OLD));
    let written = nodes[0].log.submit(begin("a", "ada", 0)).await;
    written.expect("write after the upgrade");
    assert!(older.log.refresh().await.is_err());
    assert_eq!(older.log.format(), TOO_OLD);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn new_node_follows_older_ones_after_their_upgrade() {
    let [one, two, three] = StoppedNode::three_with_old_data().await;
    let new = one.start(NEWEST).await;
    let older = [two.start(PREVIOUS).await, three.start(PREVIOUS).await];
    wait_for_leader(&older[0]).await;
    assert!(new.log.refresh().await.is_err());
    let upgrade = new.log.format_upgrade();
    assert_eq!(upgrade.newest_of_older_node(), Some(PREVIOUS));
    assert_eq!(upgrade.status().await.blocked_by.len(), 2);

    let status = older[0].log.format_upgrade().status().await;
    assert_eq!(status.blocked_by, Vec::new());
    older[0].raise_format().await;
    wait_for_leader(&new).await;
    assert_eq!((new.log.format(), upgrade.is_awaited()), (PREVIOUS, false));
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
