//! Voters: a quorum across regions, and a voter that is further away than the timers allow.

use std::time::Instant;

use super::cluster::LinkedCluster;
use super::network::Link;
use crate::kit::cluster::votes;
use crate::kit::wait::until;
use crate::process::cluster::leading;

const SETTING: &str = "cluster.round_trip";

fn apart(round_trip_ms: u64) -> Option<Link> {
    Some(Link {
        round_trip_ms,
        mbit_per_sec: 100,
    })
}

async fn serve_and_fail_over(mut cluster: LinkedCluster, distance: &str) {
    cluster.user.visit(&cluster.nodes).await;
    let leader = leading(&cluster.setups);
    cluster.nodes.remove(leader).kill();
    let killed = Instant::now();
    cluster.user.wait_for(&cluster.nodes[0]).await;
    cluster.user.write(&cluster.nodes[0]).await;
    println!(
        "voters {distance} apart: first write {:.1?} after the leader's death",
        killed.elapsed()
    );
    cluster.user.visit(&cluster.nodes).await;

    cluster.start(leader, &["serve"]);
    cluster.user.visit(&cluster.nodes).await;
    for setup in &cluster.setups {
        until("all is well", || setup.run(&["status"]).status == 0);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (.ci/run)"]
async fn default_timers_fail_over_at_100_ms() {
    let cluster = LinkedCluster::three_voters(apart(100), &[]).await;
    serve_and_fail_over(cluster, "100 ms").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/all)"]
async fn scaled_timers_fail_over_at_250_ms() {
    let cluster =
        LinkedCluster::three_voters(apart(250), &[("SOJOURN_CLUSTER_ROUND_TRIP", "250ms")]).await;
    serve_and_fail_over(cluster, "250 ms").await;
}

/// Joins a node that is too far away to vote, and waits until it and `status` say so.
fn join_from_too_far(cluster: &mut LinkedCluster) {
    let at = cluster.nodes.len();
    cluster.join(apart(300), &[]);
    until("the joining node names the setting", || {
        cluster.nodes[at].log().contains(SETTING)
    });
    let name = format!("node-{at}");
    until("status names the node and the setting", || {
        let output = cluster.setups[0].run(&["status"]);
        output.status != 0 && output.out.contains(&name) && output.out.contains(SETTING)
    });
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (tests/all)"]
async fn too_distant_third_voter_is_reported() {
    let mut cluster = LinkedCluster::one_voter(&[]).await;
    cluster.join(None, &[]);
    until("the near node votes", || votes(&cluster.setups[0], 2));
    join_from_too_far(&mut cluster);
    cluster.user.visit(&cluster.nodes[..2]).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Python (.ci/run)"]
async fn single_voter_survives_too_distant_joiner() {
    let mut cluster = LinkedCluster::one_voter(&[]).await;
    join_from_too_far(&mut cluster);
    cluster.user.visit(&cluster.nodes).await;
    // had the node been promoted, the quorum would be lost now
    cluster.nodes.remove(1).kill();
    cluster.user.visit(&cluster.nodes).await;
}
