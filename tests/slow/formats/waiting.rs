//! Waiting: data from before the previous format is served only after `sojourn cluster upgrade` has converted it.
//!
//! Clusters of several nodes have today's data under an older number. A log that reads only the previous format
//! stands for a node with the last release; `tests/mixed` runs the real one.

use std::fs;
use std::path::PathBuf;
use std::sync::Arc;

use futures_util::future::join_all;
use reqwest::{Method, StatusCode};
use sojourn_node::MigrationStep;
use sojourn_raft::{MembershipRequest, RaftLog, RaftSettings};
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::State;
use sojourn_store::state::format::{NEWEST, PREVIOUS};
use tokio::net::TcpListener;

use super::{GoldenData, run_json};
use crate::harness::{TestCluster, TestNode, eventually, tuning};

const TOO_OLD: u32 = PREVIOUS - 1;
const HINT: &str = "read the upgrade notes, then run `sojourn cluster upgrade`";
const ADA: &str = "ada@example.com";

/// What a failing command prints, on both streams.
async fn failure_of(node: &TestNode, args: &[&str]) -> String {
    let output = node.run_with(args, "").await;
    assert_ne!(output.status, 0, "{args:?}: {}", output.out);
    output.out + &output.err
}

fn list_snapshots(node: &TestNode) -> Vec<PathBuf> {
    let files = fs::read_dir(node.data().join("snapshots")).expect("list the snapshots");
    let mut paths = Vec::from_iter(files.map(|file| file.expect("read an entry").path()));
    paths.sort();
    paths
}

/// Three stopped voters with an account, whose data is too old to serve.
async fn old_cluster() -> TestCluster {
    let mut cluster = TestCluster::start(3).await;
    cluster.nodes[0].add_account(ADA).await;
    cluster.stop_with_format(TOO_OLD).await;
    cluster
}

async fn open_all(nodes: &mut [TestNode]) {
    join_all(nodes.iter_mut().map(TestNode::open)).await;
}

/// Opens the log of a stopped node as the last release would, with a cluster port at `address`.
async fn open_as_last_release(node: &TestNode, address: Option<&str>) -> Arc<RaftLog> {
    let data = node.data();
    let secret = fs::read_to_string(data.join("secret")).expect("read the secret");
    let mut settings = RaftSettings {
        newest_format: PREVIOUS,
        tuning: tuning::automatic_elections().log,
        ..RaftSettings::single_node(secret.trim())
    };
    if let Some(address) = address {
        let listener = TcpListener::bind(address).await.expect("bind the port");
        settings.listener = Some((listener, address.to_owned()));
    }
    let state = Arc::new(State::open(&data).expect("open the state"));
    let opened = RaftLog::open(&data, state, node.clock.clone(), settings).await;
    opened.expect("open the log")
}

#[tokio::test]
async fn old_node_says_that_it_waits_and_writes_nothing() {
    let mut node = GoldenData::read(10).open_directory(&[]).await;
    assert!(node.is_waiting());
    let applied = node.log().state().applied();
    let snapshots = list_snapshots(&node);
    for command in [&["status"][..], &["healthcheck"], &["user", "list"]] {
        let output = failure_of(&node, command).await;
        assert!(output.contains(HINT), "{command:?}: {output}");
    }
    let report = run_json(&node, "cluster upgrade --check").await;
    assert_eq!(report["format"], 10);
    assert!(report["waits_for"][0].is_string(), "{report}");

    let get = async |path: &str| node.visitor().request(Method::GET, path).send().await;
    eventually("the HTTP port answers", async || {
        get("/healthz").await.is_ok()
    })
    .await;
    let refused = get("/login").await.expect("ask for a page");
    assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
    assert!(
        refused
            .text()
            .await
            .expect("read the answer")
            .contains(HINT)
    );

    node.pass(2 * 3_600);
    for job in [Job::FormatUpgrade, Job::LogMaintenance, Job::Migrations] {
        node.log().jobs().run_now(job).await.expect("run a job");
    }
    node.restart().await;
    assert!(node.is_waiting());
    assert_eq!(node.log().state().applied(), applied);
    assert_eq!(list_snapshots(&node), snapshots);

    node.upgrade().await;
    assert_ne!(list_snapshots(&node), snapshots);
    node.done(&["healthcheck"]).await;
    node.restart().await;
    assert!(!node.is_waiting());
}

#[tokio::test]
async fn old_backup_waits_like_an_old_node() {
    let golden = GoldenData::read(4);
    let mut node = golden.restore_old_backup().await;
    assert!(node.is_waiting());
    assert_eq!(node.log().format(), 4);
    node.upgrade().await;
    golden.check_data(&node, true).await;
}

#[tokio::test]
async fn command_stores_the_settings_after_an_interruption() {
    let mut node = GoldenData::read(4).unpack_directory();
    node.write_file("sojourn.toml", "branding.name = \"Acme\"");
    node.open().await;
    let raised = node.log().format_upgrade().raise_format().await;
    raised.expect("raise the format");
    node.restart().await;
    assert!(node.is_waiting());
    let status = failure_of(&node, &["status"]).await;
    assert!(
        status.contains("`sojourn cluster upgrade` again"),
        "{status}"
    );

    node.upgrade().await;
    let shown = node.done(&["settings", "show"]).await;
    assert!(shown.contains("Acme"), "{shown}");
}

#[tokio::test]
async fn previous_format_without_settings_waits_for_the_command() {
    let mut node = GoldenData::read(4).unpack_directory();
    let log = open_as_last_release(&node, None).await;
    let raised = log.format_upgrade().raise_format().await;
    raised.expect("raise the format");
    log.shutdown().await;
    drop(log);

    node.open().await;
    assert!(!node.is_waiting());
    node.pass(2 * 3_600);
    node.run_job(Job::FormatUpgrade).await;
    assert_eq!(node.log().format(), PREVIOUS);
    let rename = ["settings", "set", "branding.name=Acme"];
    let refusal = node.refused(&rename).await;
    assert!(refusal.contains("sojourn cluster upgrade"), "{refusal}");

    node.upgrade().await;
    node.done(&rename).await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn previous_format_is_served_during_the_migrations() {
    let golden = GoldenData::read_upgraded_by(10, 15);
    let mut node = golden.unpack_directory();
    node.tuning.failing_migration = Some(MigrationStep::Sessions);
    node.open().await;
    node.pass(2 * 3_600);
    node.run_job(Job::FormatUpgrade).await;
    assert_eq!(node.log().format(), NEWEST);
    node.restart().await;
    assert!(!node.is_waiting());
    eventually("status names the migration", async || {
        let status = node.run_with(&["status"], "").await.out;
        status.contains("the migration sessions, which has failed")
    })
    .await;

    node.tuning.failing_migration = None;
    node.restart().await;
    node.run_job(Job::Migrations).await;
    assert_eq!(node.log().format_upgrade().converts_from(), None);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn quorum_upgrades_and_absent_member_catches_up() {
    let mut cluster = old_cluster().await;
    cluster.nodes[0].open().await;
    let refusal = failure_of(&cluster.nodes[0], &["cluster", "upgrade"]).await;
    assert!(refusal.contains("waits for node"), "{refusal}");

    cluster.nodes[1].open().await;
    let follower = 1 - cluster.leader().await;
    assert!(cluster.nodes[..2].iter().all(TestNode::is_waiting));
    cluster.nodes[follower].upgrade().await;
    cluster.nodes[2].open().await;
    assert!(!cluster.nodes[2].is_waiting(), "it was only behind");
    for node in &mut cluster.nodes {
        node.wait_until_ready().await;
        node.person_again(ADA).await;
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn new_node_waits_until_the_last_release_has_upgraded() {
    let mut cluster = TestCluster::start(3).await;
    cluster.nodes[0].add_account(ADA).await;
    let mut addresses = Vec::new();
    for node in &cluster.nodes {
        let own = node.peers().await.into_iter().find(|peer| peer.is_this);
        addresses.push(own.expect("find the node").address);
    }
    cluster.stop_with_format(TOO_OLD).await;
    let mut older = Vec::new();
    for index in [1, 2] {
        older.push(open_as_last_release(&cluster.nodes[index], Some(&addresses[index])).await);
    }
    let node = &mut cluster.nodes[0];
    node.open().await;
    eventually("the hint names the old nodes", async || {
        failure_of(node, &["healthcheck"])
            .await
            .contains("on an old node, or stop all nodes")
    })
    .await;
    let refusal = failure_of(node, &["cluster", "upgrade"]).await;
    assert!(refusal.contains("reads only up to format"), "{refusal}");

    eventually("the old nodes have upgraded", async || {
        older[0].format_upgrade().raise_format().await.is_ok()
    })
    .await;
    node.wait_until_ready().await;
    assert_eq!(node.log().format(), PREVIOUS);
    assert_eq!(node.account(ADA).await["email"], ADA);
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn next_leader_continues_at_each_step() {
    for step in MigrationStep::ALL {
        let mut cluster = old_cluster().await;
        cluster.nodes[0].tuning.failing_migration = Some(step);
        open_all(&mut cluster.nodes).await;
        eventually("the first node leads", async || {
            let leader = &cluster.nodes[cluster.leader().await];
            let id = cluster.nodes[0].log().node_id();
            let transfer = MembershipRequest::TransferLeadership { id };
            leader.log().node_id() == id || leader.log().change_membership(transfer).await.is_ok()
        })
        .await;
        assert_eq!(cluster.leader().await, 0);
        let failure = failure_of(&cluster.nodes[1], &["cluster", "upgrade"]).await;
        let cause = format!("the migration {}, which has failed", step.name());
        assert!(failure.contains(&cause), "{failure}");
        failure_of(&cluster.nodes[2], &["healthcheck"]).await;

        cluster.nodes[0].stop().await;
        cluster.leader().await;
        for node in &mut cluster.nodes[1..] {
            node.wait_until_ready().await;
            node.person_again(ADA).await;
        }
    }
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn restart_at_each_step_loses_nothing() {
    let golden = GoldenData::read(10);
    let mut node = golden.unpack_directory();
    for step in MigrationStep::ALL {
        node.tuning.failing_migration = Some(step);
        node.restart().await;
        assert!(node.is_waiting(), "{step:?}");
        let failure = failure_of(&node, &["cluster", "upgrade"]).await;
        let cause = format!("the migration {}, which has failed", step.name());
        assert!(failure.contains(&cause), "{failure}");
    }
    node.tuning.failing_migration = None;
    node.restart().await;
    node.wait_until_ready().await;
    let site = golden.format_10.as_ref().expect("find the site");
    site.decisions.check(&node).await;
    golden.check(&node).await;
}
