//! Growing: a cluster grows from one node to five and shrinks to one again, and no read fails.
//!
//! Clients stop using a node before it leaves, as behind a load balancer that checks `/readyz`. The
//! test waits for the requests in progress.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reqwest::StatusCode;
use serde_json::json;
use tokio::sync::RwLock;
use tokio::task::JoinSet;

use crate::fixtures::processes::place;
use crate::harness::{PASSWORD, TestBrowser};
use crate::kit::cluster::{nodes, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

/// Largest number of nodes.
const NODES_MAX: usize = 5;
const CLIENTS: usize = 4;
/// Pause of each client between two requests.
const PAUSE: Duration = Duration::from_millis(5);

/// URLs of the nodes in use, and whether the clients must stop.
#[derive(Default)]
struct GrowingCluster {
    urls: RwLock<Vec<String>>,
    is_over: AtomicBool,
}

/// Reads from each node in turn, and writes after every eighth read. Returns the numbers of reads
/// and writes.
async fn read_and_write(ada: TestBrowser, cluster: Arc<GrowingCluster>) -> (u64, u64) {
    let mut reads = 0;
    let mut writes = 0;
    while !cluster.is_over.load(Ordering::SeqCst) {
        let urls = cluster.urls.read().await;
        let mut ada =
            ada.at_url(&urls[usize::try_from(reads).expect("convert the count") % urls.len()]);
        assert_eq!(
            ada.get("/profile").await.status(),
            StatusCode::OK,
            "a read failed with {} nodes",
            urls.len()
        );
        reads += 1;
        if reads % 8 == 0 {
            match ada.patch(&json!({"reads": reads})).await.status() {
                StatusCode::OK => writes += 1,
                StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => {}
                other => panic!("unexpected status of a write: {other}"),
            }
        }
        drop(urls);
        tokio::time::sleep(PAUSE).await;
    }
    (reads, writes)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "is slow (.ci/run)"]
async fn reads_succeed_while_cluster_grows_and_shrinks() {
    let setups: Vec<_> = (0..NODES_MAX).map(|_| place()).collect();
    let mut programs = vec![setups[0].start()];
    let cluster = Arc::new(GrowingCluster::default());
    cluster.urls.write().await.push(programs[0].url.clone());
    let mut clients = JoinSet::new();
    for number in 0..CLIENTS {
        let mut ada = programs[0].visitor();
        let email = format!("ada{number}@example.com");
        ada.sign_up(&email).await;
        assert_eq!(ada.sign_in(&email, PASSWORD).await.status(), StatusCode::OK);
        clients.spawn(read_and_write(ada.a_while_later(), cluster.clone()));
    }
    for at in 1..NODES_MAX {
        let token = setups[at - 1].done(&["cluster", "token"]).trim().to_owned();
        programs.push(ready(setups[at].spawn_with(&["serve", "--join", &token])));
        cluster.urls.write().await.push(programs[at].url.clone());
        until("the new node votes", || votes(&setups[0], at + 1));
    }
    // the first node of the cluster leaves first
    for setup in &setups[..NODES_MAX - 1] {
        cluster.urls.write().await.remove(0);
        setup.done(&["cluster", "leave"]);
        let mut left = programs.remove(0);
        assert_eq!(left.wait().code(), Some(0), "{}", left.log());
    }
    assert_eq!(nodes(&setups[NODES_MAX - 1]).len(), 1);
    cluster.is_over.store(true, Ordering::SeqCst);
    let counts = clients.join_all().await;
    let (reads, writes) = counts
        .into_iter()
        .fold((0, 0), |sum, count| (sum.0 + count.0, sum.1 + count.1));
    println!("{reads} reads, {writes} writes");
    assert!(
        reads > 200 && writes > 20,
        "too little load: {reads} reads, {writes} writes"
    );
}
