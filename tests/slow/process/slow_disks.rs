//! Slow disks: a cluster whose fsyncs take long elects a leader and keeps it.
//!
//! Each test starts the real program. `DELAY_MS` sets how much longer an fsync takes.

use std::time::{Duration, Instant};

use reqwest::StatusCode;
use rustix::process::Signal;
use serde_json::json;

use crate::fixtures::processes::{place, signed_up};
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup, StartingNode};
use crate::history::slow_disk::SlowDisk;
use crate::kit::cluster::{leads, together};
use crate::kit::node::ready;
use crate::kit::wait::until;

/// How much longer an fsync takes: several times as long as openraft waits for a vote.
const DELAY_MS: u64 = 500;

/// Three nodes on slow disks that are still fast.
fn places() -> ([NodeSetup; 3], [SlowDisk; 3]) {
    let places = [(); 3].map(|()| {
        let mut setup = place();
        let disk = SlowDisk::controlled_by(setup.file("disk"));
        for (variable, value) in disk.environment() {
            setup = setup.with(variable, value.to_str().expect("get the path as UTF-8"));
        }
        (setup, disk)
    });
    let [(one, first), (two, second), (three, third)] = places;
    ([one, two, three], [first, second, third])
}

/// Waits until a node accepts a write. Returns how long that took since `begun`.
async fn first_write(ada: &TestBrowser, node: &NodeProcess, begun: Instant) -> Duration {
    loop {
        if ada.at_url(&node.url).patch(&json!({"n": 1})).await.status() == StatusCode::OK {
            return begun.elapsed();
        }
        assert!(
            begun.elapsed() < Duration::from_secs(60),
            "no write is accepted: {}",
            node.log()
        );
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// How often a node has become the leader.
fn elections(programs: &[NodeProcess]) -> usize {
    programs
        .iter()
        .map(|program| program.log().matches("this node leads the cluster").count())
        .sum()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn slow_disks_elect_leader_after_restart_and_kill() {
    let (setups, disks) = places();
    let programs = together(&setups);
    let ada = signed_up(&programs[0]).await;
    for node in programs {
        assert_eq!(node.stop(), Some(0));
    }
    let delay_ms =
        std::env::var("DELAY_MS").map_or(DELAY_MS, |ms| ms.parse().expect("parse DELAY_MS"));
    disks.iter().for_each(|disk| disk.set_delay(delay_ms));
    let begun = Instant::now();
    let starting: Vec<StartingNode> = setups.iter().map(NodeSetup::spawn).collect();
    let mut programs: Vec<NodeProcess> = starting.into_iter().map(ready).collect();
    println!("{delay_ms} ms: ready after {:?}", begun.elapsed());
    println!(
        "{delay_ms} ms: write {:?} after a joint restart",
        first_write(&ada, &programs[0], begun).await
    );

    let leader = setups.iter().position(leads).expect("find the leader");
    programs.remove(leader).kill();
    let killed = Instant::now();
    let before = elections(&programs);
    until("another node leads", || elections(&programs) > before);
    println!("{delay_ms} ms: leader {:?} after a kill", killed.elapsed());
    println!(
        "{delay_ms} ms: write {:?} after a kill",
        first_write(&ada, &programs[0], killed).await
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn leader_stays_until_it_stops_while_disks_are_slow() {
    let (setups, disks) = places();
    let mut programs = together(&setups);
    let ada = signed_up(&programs[0]).await;
    let before = elections(&programs);
    // one disk, then all
    for slow in [&disks[1..2], &disks[0..1], &disks[..]] {
        slow.iter().for_each(|disk| disk.set_delay(DELAY_MS));
        for node in &programs {
            first_write(&ada, node, Instant::now()).await;
            assert!(
                ada.at_url(&node.url).is_signed_in().await,
                "a node refuses reads: {}",
                node.log()
            );
        }
        slow.iter().for_each(|disk| disk.set_delay(0));
    }
    assert_eq!(elections(&programs), before, "the leader changed");

    disks.iter().for_each(|disk| disk.set_delay(DELAY_MS));
    let mut leader = programs.remove(setups.iter().position(leads).expect("find the leader"));
    leader.signal(Signal::TERM);
    assert_eq!(leader.wait().code(), Some(0), "{}", leader.log());
    assert!(
        !leader.log().contains("without handing over leadership"),
        "{}",
        leader.log()
    );
    first_write(&ada, &programs[0], Instant::now()).await;
}
