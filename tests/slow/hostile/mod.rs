//! Hostile: one app attacks three nodes with everything that its password allows, while others use
//! them.
//!
//! Users and a second app are measured alone, beside bulk changes, and during the attacks. No node may
//! stop, and every node must work afterwards. The test prints the latencies, and which attacks
//! were running when a client waited long. `TEST_HOSTILE_SECS` sets the duration; `tests/hostile`
//! does so.

mod attacks;
mod bulk;
mod clients;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reqwest::StatusCode;
use serde_json::json;

use crate::distance::new_setup;
use crate::fixtures::processes::free_address;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::program::NodeSetup;
use crate::kit::cluster::together;
use attacks::Attackers;
use bulk::BulkApp;
use clients::{Latencies, MeasuredClients};

/// How long the attacks last if `TEST_HOSTILE_SECS` is not set.
const DEFAULT_SECS: u64 = 8;
/// The longest measurement without attacks.
const BASELINE_SECS_MAX: u64 = 60;
const ATTACKERS_PER_NODE: usize = 4;

/// Adds an app and returns its password.
fn add_app(setup: &NodeSetup, name: &str) -> String {
    let app = setup.json(&["app", "add", name, "--prefix", &format!("{name}:")]);
    app["password"]
        .as_str()
        .expect("read the app's password")
        .to_owned()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn hostile_app_stops_neither_nodes_nor_clients() {
    let secs = std::env::var("TEST_HOSTILE_SECS")
        .ok()
        .and_then(|secs| secs.parse().ok())
        .unwrap_or(DEFAULT_SECS);
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed} TEST_HOSTILE_SECS={secs}");
    let redis = [free_address(), free_address(), free_address()];
    let setups = redis.each_ref().map(|address| {
        new_setup()
            .with("SOJOURN_CLUSTER_LISTEN", &free_address())
            .with("SOJOURN_REDIS_LISTEN", address)
    });
    let nodes = together(&setups);
    let hostile = add_app(&setups[0], "hostile");
    let shop = add_app(&setups[0], "shop");
    let bulk = add_app(&setups[0], "bulk");
    let urls: Vec<&str> = nodes.iter().map(|node| node.url.as_str()).collect();
    let redis = redis.map(|address| address.parse().expect("parse an address"));
    let mut clients = MeasuredClients::start(&urls, &redis, &shop).await;

    let baseline = Duration::from_secs((secs / 2).min(BASELINE_SECS_MAX));
    let alone = clients.measure(baseline).await;
    let bulk_app = BulkApp::start(redis, bulk).await;
    let beside_bulk = clients.measure(baseline).await;
    println!("bulk changes: {:?}", bulk_app.finish());
    println!("{}", Latencies::compare(&alone, "bulk", &beside_bulk));

    let is_over = Arc::new(AtomicBool::new(false));
    let attackers = Attackers::start(&redis, ATTACKERS_PER_NODE, &hostile, &mut rng, &is_over);
    clients.watch(attackers.running());
    let attacked = clients.measure(Duration::from_secs(secs)).await;
    is_over.store(true, Ordering::Relaxed);
    println!("{}", Latencies::compare(&alone, "attacked", &attacked));
    println!("{}", attackers.finish());

    for node in &nodes {
        let mut browser = node.visitor();
        assert_eq!(
            browser.get("/readyz").await.status(),
            StatusCode::OK,
            "{}",
            node.log()
        );
        assert_eq!(
            browser.patch(&json!({"after": 1})).await.status(),
            StatusCode::OK,
            "{}",
            node.log()
        );
    }
    for node in nodes {
        let log = node.log();
        assert_eq!(node.stop(), Some(0), "{log}");
        assert!(!log.contains("panicked"), "{log}");
    }
}
