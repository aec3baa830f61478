//! Backup duty: one node makes the backups of a cluster, and another takes over while it is down.
//! If backups stop or are no longer copied, `status` says so.

use sojourn_control::protocol::{BackupStatus, ClusterReport};
use sojourn_control::{ClusterRequest, ControlResponse};
use sojourn_store::jobs::Job;

use crate::harness::{TestCluster, TestNode, eventually};

const DAY_MS: i64 = 86_400_000;

async fn report(node: &TestNode) -> ClusterReport {
    match node.ask(ClusterRequest::Report).await {
        Ok(ControlResponse::ClusterReport(report)) => report,
        other => panic!("the node did not send its report: {other:?}"),
    }
}

/// Waits until a node knows of a backup that began after this time.
async fn backup_after(node: &TestNode, time: i64) -> BackupStatus {
    let mut found = None;
    eventually("there is a new backup", async || {
        found = report(node).await.backup.filter(|backup| {
            let last = backup.last.as_ref();
            last.is_some_and(|last| last.begun_at > time)
        });
        found.is_some()
    })
    .await;
    found.expect("find the backup")
}

/// Waits until a node reports exactly these kinds of problems.
async fn wait_for_problems(node: &TestNode, kinds: &[&str]) {
    eventually(&format!("the problems are {kinds:?}"), async || {
        let problems = report(node).await.problems;
        let found: Vec<&str> = problems.iter().map(|it| it.kind.as_str()).collect();
        found == kinds
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn shrinking_backups_are_problems_until_acknowledged() {
    let dir = tempfile::tempdir().expect("create a directory");
    let folder = dir.path().to_str().expect("get the path as UTF-8");
    let mut node = TestNode::with(&[("backup.folder", folder), ("backup.command", "true")]).await;
    node.done(&["backup", "--now"]).await;
    let acknowledge = ["backup", "--acknowledge"];
    assert!(
        node.refused(&acknowledge)
            .await
            .contains("nothing to acknowledge")
    );
    for (setting, kind) in [
        ("backup.command", "backup_not_copied"),
        ("backup.folder", "backup_missing"),
    ] {
        node.set(setting, "");
        node.restart().await;
        node.run_job(Job::Backups).await;
        wait_for_problems(&node, &[kind]).await;
        node.done(&acknowledge).await;
        node.run_job(Job::Backups).await;
        wait_for_problems(&node, &[]).await;
    }
    assert!(
        node.done(&["status"])
            .await
            .contains("note: no backups are scheduled")
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn next_nights_backup_exists_without_its_node() {
    let dir = tempfile::tempdir().expect("create a directory");
    let folder = dir.path().join("backups");
    let folder = folder.to_str().expect("get the path as UTF-8");
    let mut cluster = TestCluster::with(3, &[("backup.folder", folder)]).await;
    cluster.schedule_job(Job::Backups);
    cluster.run_job(Job::Status).await;
    let first = backup_after(&cluster.nodes[0], 0).await;
    let last = first.last.expect("read the backup");
    assert_eq!((last.bytes > 0, first.failure), (true, None));
    assert!(
        (1..=DAY_MS).contains(&(first.next_at - last.begun_at)),
        "{}",
        first.next_at
    );

    let mut at = 0;
    while cluster.nodes[at].id().await != first.node {
        at += 1;
    }
    cluster.nodes[at].stop().await;
    let other = (at + 1) % 3;
    eventually("another node has the duty", async || {
        // in all, longer than a restart takes, but not until the next backup is due
        cluster.pass(100_000);
        cluster.run_job(Job::Status).await;
        let backup = report(&cluster.nodes[other]).await.backup;
        backup.is_some_and(|backup| backup.node != first.node)
    })
    .await;
    cluster.pass(DAY_MS);
    let second = backup_after(&cluster.nodes[other], last.begun_at).await;
    assert_ne!(second.node, first.node);
    eventually("only the stopped node is a problem", async || {
        let problems = report(&cluster.nodes[other]).await.problems;
        problems.iter().all(|problem| problem.kind == "node_silent")
    })
    .await;
    assert_eq!(
        std::fs::read_dir(folder).expect("list the folder").count(),
        2
    );

    // the duty does not return with the node
    cluster.nodes[at].restart().await;
    eventually("all nodes answer each other", async || {
        let mut are_well = true;
        for node in &cluster.nodes {
            are_well &= report(node).await.well;
        }
        are_well
    })
    .await;
    cluster.pass(DAY_MS);
    let begun_at = second.last.expect("read the backup").begun_at;
    let third = backup_after(&cluster.nodes[at], begun_at).await;
    assert_eq!(third.node, second.node);
}
