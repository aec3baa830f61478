//! Background jobs on whole nodes: all of them run, a panic is survived and reported, and a node does
//! not outlive a listener. `store/src/jobs` tests the schedules.

use std::sync::atomic::Ordering;

use serde_json::Value;
use sojourn_store::jobs::Job;

use crate::fixtures::incidents::Bug;
use crate::harness::{TestBrowser, TestCluster, TestNode, eventually};

/// The exit status and the output of `sojourn status --json`.
async fn status(node: &TestNode) -> (i32, Value) {
    let output = node.run_with(&["status", "--json"], "").await;
    let report = serde_json::from_str(&output.out).expect("parse the report");
    (output.status, report)
}

#[tokio::test]
async fn node_runs_every_job() {
    let node = TestNode::start().await;
    for job in Job::ALL {
        node.run_job(*job).await;
    }
    assert_eq!(status(&node).await.0, 0);
}

#[test]
fn manual_lists_every_job() {
    let page = include_str!("../../../docs/reference/background-jobs.md");
    let rows = page.lines().filter_map(|line| line.strip_prefix("| `"));
    let listed: Vec<&str> = rows.filter_map(|row| row.split('`').next()).collect();
    let names: Vec<&str> = Job::ALL.iter().map(|job| job.name()).collect();
    assert_eq!(listed, names);
}

#[tokio::test]
async fn panicking_job_runs_again_and_is_reported() {
    let cluster = TestCluster::start(2).await;
    let broken = &cluster.nodes[1];
    let bug = Bug::plant(broken, Job::Counts);
    eventually("the job runs again", async || {
        bug.runs.load(Ordering::SeqCst) >= 2
    })
    .await;
    for node in &cluster.nodes {
        let (exit_status, report) = status(node).await;
        assert_eq!(exit_status, 1, "{report}");
        let problem = &report["problems"][0];
        assert_eq!(problem["kind"], "job_failing", "{report}");
        assert!(problem["message"].to_string().contains("job counts on"));
    }
    // all nodes of this process share their metrics, and may overwrite the gauge
    eventually("the metrics name the job", async || {
        broken.run_job(Job::Metrics).await;
        let mut scraper = TestBrowser::at(broken.metrics_url().trim_end_matches("/metrics"));
        let (_, metrics) = scraper.page("/metrics").await;
        metrics.contains("sojourn_job_healthy{name=\"counts\"} 0\n")
            && !metrics.contains("sojourn_job_failures_total{name=\"counts\"} 0\n")
    })
    .await;
    assert!(broken.person("ada@example.com").await.is_signed_in().await);

    bug.is_fixed.store(true, Ordering::SeqCst);
    broken.run_job(Job::Counts).await;
    let (exit_status, report) = status(&cluster.nodes[0]).await;
    assert_eq!(exit_status, 0, "{report}");
    assert!(report["notes"].to_string().contains("job_restarted"));
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn node_stops_when_a_listener_ends() {
    let mut cluster = TestCluster::start(3).await;
    let leader = cluster.leader().await;
    let ada = cluster.nodes[leader].person("ada@example.com").await;
    let node = &mut cluster.nodes[leader];
    let listener = async { panic!("a planted bug") };
    node.running().run_until_stop("a port", listener);
    let error = node.ended().await.expect_err("fail").to_string();
    assert!(
        error.starts_with("the task for a port has ended"),
        "{error}"
    );
    let next = &cluster.nodes[cluster.leader().await];
    assert!(ada.moved_to(next).is_signed_in().await);
}
