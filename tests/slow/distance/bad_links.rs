//! Bad links: with stale reads, a slow or flapping link is never worse than none.

use redis::Commands as _;

use super::cluster::LinkedCluster;
use super::network::{Link, OVERSEAS};
use crate::harness::eventually;

const STALE_READS: &[(&str, &str)] = &[("SOJOURN_CLUSTER_EDGE_STALE_READS", "24h")];

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn slow_link_serves_until_a_revocation() {
    let mut cluster = LinkedCluster::one_voter(STALE_READS).await;
    let site = cluster.join_site(Link {
        round_trip_ms: 1_100,
        mbit_per_sec: 10,
    });
    let LinkedCluster { user, nodes, .. } = &cluster;
    for _ in 0..20 {
        assert_eq!(user.read(&nodes[site]).await, Some(1));
    }
    user.browser_at(&nodes[0]).form("/logout", &[]).await;
    eventually("the site refuses the session", async || {
        user.browser_at(&nodes[site]).get("/profile").await.status() == 401
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn site_serves_through_an_interrupted_backlog() {
    let mut cluster = LinkedCluster::one_voter(STALE_READS).await;
    let site = cluster.join_site(OVERSEAS);
    cluster.network.cut();
    let mut redis = cluster.connect_redis(0);
    for number in 0..300 {
        redis
            .set::<_, _, ()>(number, &[0_u8; 10_000][..])
            .expect("write a key");
    }
    let status = cluster.setups[site].run(&["status"]).out;
    assert!(status.contains("can work for another"), "{status}");

    cluster.network.set_rate(site, 1_000);
    let third_of_backlog = cluster.network.carried_bytes() + 1_000_000;
    cluster.network.restore();
    eventually("a part of the backlog has arrived", async || {
        assert_eq!(cluster.user.read(&cluster.nodes[site]).await, Some(1));
        cluster.network.carried_bytes() > third_of_backlog
    })
    .await;
    cluster.network.cut();
    let printed = cluster.setups[0]
        .run(&["user", "disable", "ada@example.com"])
        .err;
    assert!(printed.contains("node-1"), "{printed}");
    cluster.nodes.remove(site).kill();
    cluster.start(site, &["serve"]);
    assert_eq!(cluster.user.read(&cluster.nodes[site]).await, Some(1));
}
