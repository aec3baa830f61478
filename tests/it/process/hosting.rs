//! Hosting: on a platform, an operator has only variables, the log and a terminal.
//!
//! `breakages` covers a missing volume.

use std::fs;
use std::os::unix::fs::{MetadataExt as _, chown};

use rustix::process::Signal;

use crate::fixtures::processes::place;
use crate::harness::program::NodeSetup;
use crate::kit::cluster::together;
use crate::kit::wait::until;

#[test]
fn variable_joins_a_cluster_unless_it_is_empty() {
    let first = place().with("SOJOURN_JOIN", "");
    let founder = first.start();
    for text in [founder.log(), first.run(&["status"]).out] {
        assert!(text.contains("has founded its own cluster"), "{text}");
    }
    first.done(&["user", "add", "ada@example.com"]);
    let second = place().with("SOJOURN_JOIN", &first.done(&["cluster", "token"]));
    let _second = second.start();
    assert!(second.done(&["user", "list"]).contains("ada@example.com"));
    assert!(!first.run(&["status"]).out.contains("SOJOURN_JOIN"));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn empty_node_reports_calls_of_its_cluster() {
    let setups = [place(), place(), place()];
    let mut nodes = Vec::from_iter(together(&setups));
    nodes.remove(2).stop();
    let lost = &setups[2];
    fs::remove_dir_all(lost.data()).expect("remove the data");
    nodes.iter().for_each(|node| node.signal(Signal::STOP));
    let _empty = lost.start();
    nodes.iter().for_each(|node| node.signal(Signal::CONT));
    until("the calls are reported", || {
        lost.run(&["status"])
            .out
            .contains("another cluster expects")
    });
    lost.done(&["healthcheck"]);
}

#[test]
#[ignore = "needs root for another user (tests/all)"]
fn root_restores_for_the_volumes_owner() {
    let setup = NodeSetup::new();
    let _node = setup.start();
    setup.done(&["backup", "monday"]);
    let volume = setup.file("volume");
    fs::create_dir(&volume).expect("create the volume");
    chown(&volume, Some(10_001), None).expect("change the owner");
    setup.done(&["restore", "monday", "--data", "volume/restored"]);
    for path in ["restored", "restored/snapshots"] {
        assert_eq!(fs::metadata(volume.join(path)).expect(path).uid(), 10_001);
    }
}
