//! Lookups: an app's backend sees every committed change, also at a node that has not received it yet.

use reqwest::Method;
use serde_json::json;

use super::cluster::LinkedCluster;
use super::network::Link;
use crate::harness::TestBrowser;

const ADA: &str = "/api/v1/users/ada@example.org";

#[tokio::test]
#[ignore = "is slow and needs Python (.ci/run)"]
async fn delayed_node_answers_apps_with_current_data() {
    let mut cluster = LinkedCluster::one_voter(&[]).await;
    let link = Link {
        round_trip_ms: 150,
        mbit_per_sec: 10,
    };
    cluster.join(Some(link), &["--learner"]);
    let secret = cluster.setups[0].done(&[
        "app", "add", "shop", "--prefix", "shop:", "--users", "manage",
    ]);
    let leader = cluster.nodes[0].visitor();
    let delayed = cluster.nodes[1].visitor();
    let call = async |node: &TestBrowser, method: Method, path: &str| {
        let mut request = node.request(method.clone(), path);
        if method == Method::POST {
            request = request.json(&json!({"email": "ada@example.org"}));
        }
        let response = request.basic_auth("shop", Some(secret.trim())).send().await;
        response.expect("send the request").status()
    };
    for _ in 0..3 {
        assert_eq!(call(&leader, Method::POST, "/api/v1/users").await, 201);
        assert_eq!(call(&delayed, Method::GET, ADA).await, 200);
        assert_eq!(call(&leader, Method::DELETE, ADA).await, 204);
        assert_eq!(call(&delayed, Method::GET, ADA).await, 404);
    }
    cluster.setups[0].done(&["app", "set", "shop", "--users", "none"]);
    assert_eq!(call(&delayed, Method::GET, "/api/v1/users").await, 403);
}
