//! History: records what clients see while faults are injected into a real cluster, and checks the
//! record.
//!
//! `cluster` starts the nodes. Each is a process with a settable clock (`node`) and disk
//! (`slow_disk`), and proxies between them can hold back their messages (`network`). `workload`
//! runs users (`client`) who sign up, write and sign out. They ask with every kind of credential
//! (`credentials`), and use `apps`. One app saves sessions that have ended (`late_saves`) and changes
//! large `collections`; another sends `transfers` in transactions, and a third does `bulk` work.
//! These clients talk to the nodes
//! directly. A last app uses `connectors`, and must not notice any fault.
//! `record` keeps every request with its result. `nemesis` injects the faults, among them
//! `membership` commands while nodes are dead, and the `replacement` of machines without a command.
//! Finally, `check` and `logout_tokens` verify the promises from the record alone; for each
//! session, `check` uses a linearizability checker (`session_model`). `rollbacks` puts disks back to
//! snapshots, and is a test of its own. So are those in `leases`, which stop the holder of a read
//! lease, also with `paused_clocks`.
//!
//! `TEST_SEED` repeats the random choices and `TEST_HISTORY_SECS` sets the duration. `tests/chaos`
//! and `tests/mutations` run this test with other settings. `TEST_NEW_BINARY` names another program
//! for the nodes and the connectors. `TEST_VOTERS=5` runs five voters, and `TEST_LEASED=1` sets
//! `redis.reads = "leased"`. That adds an app with `hot_keys`, and a count of the `leased_reads`.

pub mod apps;
mod bulk;
mod check;
mod client;
mod cluster;
mod collections;
mod connectors;
pub mod credentials;
mod hot_keys;
mod late_saves;
pub mod leased_reads;
mod leases;
mod logout_tokens;
mod membership;
mod nemesis;
mod network;
mod node;
mod paused_clocks;
mod preload;
pub mod record;
mod replacement;
mod rollbacks;
mod session_model;
pub mod slow_disk;
mod transfers;
mod workload;

use std::time::Duration;

use self::cluster::{ClusterPlan, FaultyCluster};
use self::hot_keys::{HotKeyApp, Pace};
use self::nemesis::FaultReport;
use crate::fixtures::seeded_rng::SeededRng;

/// The duration if `TEST_HISTORY_SECS` is not set.
const DEFAULT_SECS: u64 = 20;
/// The same for the hot keys alone: about one round of their faults.
const HOT_KEYS_SECS: u64 = 60;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn what_clients_see_keeps_promises_under_faults() {
    let (mut rng, seed) = SeededRng::seeded();
    let secs = env_number("TEST_HISTORY_SECS").unwrap_or(DEFAULT_SECS);
    let round_trip_ms = network::base_round_trip().as_millis();
    let plan = ClusterPlan::from_environment();
    println!(
        "TEST_SEED={seed} TEST_HISTORY_SECS={secs} TEST_ROUND_TRIP_MS={round_trip_ms} {plan:?}"
    );
    let cluster = FaultyCluster::start(plan).await;
    let apps = apps::HistoryApps::add(async |command| cluster.send_command(0, command).await).await;
    let collections =
        collections::CollectionApp::start(&cluster, &apps.shop_password, SeededRng::of(seed));
    let bulk = bulk::BulkApp::start(&cluster, SeededRng::of(seed)).await;
    let workload = workload::Workload::start(&cluster, apps, &mut rng);
    workload.wait_until_signed_in().await;
    let connected = connectors::ConnectedApp::start(&cluster, SeededRng::of(seed)).await;
    let hot_keys = if plan.is_leased {
        Some(HotKeyApp::start(&cluster, Pace::Shared, SeededRng::of(seed)).await)
    } else {
        None
    };
    let faults = nemesis::run(&cluster, &mut rng, Duration::from_secs(secs)).await;
    recover(&cluster, &faults, seed).await;
    let (history, mut violations) =
        tokio::join!(workload.finish(&cluster), connected.finish(&cluster));
    violations.extend(check::violations(&history));
    violations.extend(collections.finish().await);
    violations.extend(bulk.finish().await);
    if let Some(hot_keys) = hot_keys {
        violations.extend(hot_keys.finish().await);
    }
    println!("{}", history.summary());
    report(&cluster, &faults, violations, seed);
}

/// No other app runs here, because a node answers no read under its lease while it has an unapplied
/// write of an account. A leader that is cut off would soon have one.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn leased_hot_keys_stay_linearizable_under_faults() {
    let (mut rng, seed) = SeededRng::seeded();
    let secs = env_number("TEST_HISTORY_SECS").unwrap_or(HOT_KEYS_SECS);
    let plan = ClusterPlan {
        is_leased: true,
        ..ClusterPlan::from_environment()
    };
    println!("TEST_SEED={seed} TEST_HISTORY_SECS={secs} {plan:?}");
    let cluster = FaultyCluster::start(plan).await;
    let hot_keys = HotKeyApp::start(&cluster, Pace::Alone, rng.split()).await;
    let faults = nemesis::run_against_leases(&cluster, &mut rng, Duration::from_secs(secs)).await;
    recover(&cluster, &faults, seed).await;
    report(&cluster, &faults, hot_keys.finish().await, seed);
}

/// Asserts that all nodes have restarted, and waits until they are ready.
async fn recover(cluster: &FaultyCluster, faults: &FaultReport, seed: u64) {
    assert_eq!(
        faults.failed_restarts,
        Vec::<String>::new(),
        "TEST_SEED={seed}; logs: {}",
        cluster.keep_logs()
    );
    cluster.recover().await;
}

/// Prints the result of a run. Panics if it has a violation, or has not tested what it should.
fn report(cluster: &FaultyCluster, faults: &FaultReport, mut violations: Vec<String>, seed: u64) {
    violations.extend_from_slice(&faults.violations);
    println!("{faults}");
    // `tests/mutations` searches for this line
    println!("{} violations", violations.len());
    let first: Vec<&String> = violations.iter().take(20).collect();
    if !violations.is_empty()
        || faults.ineffective_class().is_some()
        || std::env::var_os("TEST_KEEP").is_some()
    {
        cluster.keep_logs();
    }
    assert!(
        violations.is_empty(),
        "TEST_SEED={seed}: {} violations: {first:#?}",
        violations.len()
    );
    faults.leased_reads.report(cluster);
    assert_eq!(
        faults.ineffective_class(),
        None,
        "TEST_SEED={seed}: no fault of this class took effect"
    );
}

fn env_number(name: &str) -> Option<u64> {
    std::env::var(name).ok()?.parse().ok()
}
