//! Old data: a node that waits for its upgrade is stopped, and one that converts the data is killed.

use std::time::Instant;

use serde_json::{Value, json};

use crate::fixtures::processes::{free_address, place};
use crate::formats::GoldenData;
use crate::harness::program::{NodeSetup, StartingNode};
use crate::kit::node::ready;
use crate::kit::wait::until;

/// The newest format whose data needs every migration.
pub const OLD_FORMAT: u32 = 10;
/// The hint of a node that has no older program beside it.
pub const UPGRADE_HINT: &str = "read the upgrade notes, then run `sojourn cluster upgrade`";
/// The kills are spread evenly over the time that an upgrade takes.
const KILLS: u32 = 6;

/// A setup whose Redis port is fixed.
pub fn place_with_redis() -> NodeSetup {
    place().with("SOJOURN_REDIS_LISTEN", &free_address())
}

pub fn unpack(golden: &GoldenData) -> NodeSetup {
    let setup = place_with_redis();
    golden.unpack_for(&setup);
    setup
}

/// Starts a node, and returns when it says with this hint why it does not serve.
pub fn start_waiting(setup: &NodeSetup, hint: &str) -> StartingNode {
    let node = setup.spawn();
    until("the node says why it waits", || {
        let health = setup.run(&["healthcheck"]);
        health.status != 0 && (health.out + &health.err).contains(hint)
    });
    node
}

/// Repeats `cluster upgrade` until the node answers and nothing holds the upgrade.
pub fn complete_upgrade(setup: &NodeSetup) {
    until("the upgrade is complete", || {
        setup.run(&["cluster", "upgrade"]).status == 0
    });
}

/// The settings, and the revision and the values of their last change.
fn read_settings(setup: &NodeSetup) -> Value {
    let shown = setup.json(&["settings", "show"]);
    let mut values = shown["values"].as_array().expect("list the values").clone();
    // the others include the ports of this node
    values.retain(|value| {
        let key = value["key"].as_str().expect("read the key");
        key.starts_with("access.") || key.starts_with("apps.")
    });
    let history = setup.json(&["settings", "history"]);
    json!([values, history[0]["revision"], history[0]["values"]])
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn signal_ends_the_wait_for_an_upgrade() {
    let golden = GoldenData::read(OLD_FORMAT);
    let setup = unpack(&golden);
    assert_eq!(start_waiting(&setup, UPGRADE_HINT).stop(), Some(0));

    let starting = start_waiting(&setup, UPGRADE_HINT);
    setup.done(&["cluster", "upgrade"]);
    let node = ready(starting);
    golden.check_lasting_content(&setup).await;
    assert_eq!(node.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn killed_upgrade_ends_with_the_same_content() {
    let golden = GoldenData::read(OLD_FORMAT);
    let undisturbed = unpack(&golden);
    let starting = start_waiting(&undisturbed, UPGRADE_HINT);
    let started = Instant::now();
    undisturbed.done(&["cluster", "upgrade"]);
    let node = ready(starting);
    let duration = started.elapsed();
    let expected = read_settings(&undisturbed);
    assert_eq!(node.stop(), Some(0));

    for round in 1..=KILLS {
        let delay = duration * round / (KILLS + 1);
        println!("the leader is killed after {delay:?}");
        let setup = unpack(&golden);
        let starting = start_waiting(&setup, UPGRADE_HINT);
        let command = setup.command(&["cluster", "upgrade"]).spawn();
        let command = command.expect("run the command");
        tokio::time::sleep(delay).await;
        starting.kill();
        command.wait_with_output().expect("wait for the command");

        let starting = setup.spawn();
        complete_upgrade(&setup);
        let node = ready(starting);
        golden.check_lasting_content(&setup).await;
        assert_eq!(read_settings(&setup), expected);
        assert_eq!(node.stop(), Some(0));
    }
}
