//! Founder: nodes that all start with `--founder` and the same command form one cluster.

use std::fs;
use std::io::{BufRead as _, BufReader};
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};

use crate::fixtures::processes::place;
use crate::harness::program::{NodeSetup, StartingNode};
use crate::kit::cluster::votes;
use crate::kit::node::ready;
use crate::kit::wait::until;

/// How long a node without a token is watched.
const WAIT: Duration = Duration::from_secs(2);

/// Starts a node with the command that all nodes have. `folder` contains the token.
fn start(setup: &NodeSetup, folder: &NodeSetup) -> StartingNode {
    let token = folder.file("token").display().to_string();
    setup.spawn_with(&["serve", "--join-file", &token, "--founder", "one"])
}

fn names() -> [NodeSetup; 3] {
    ["one", "two", "three"].map(|name| place().with("SOJOURN_CLUSTER_NAME", name))
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn nodes_with_one_command_form_one_cluster() {
    let setups = names();
    let [one, two, three] = &setups;
    let waiting = [three, two].map(|setup| {
        start(setup, one)
            .ready_within(WAIT)
            .map(drop)
            .expect_err("start without a token")
    });
    let founder = ready(start(one, one));
    let token = one.file("token").display().to_string();
    let printed = one.done(&["cluster", "token", "--uses", "2", "--file", &token]);
    assert_eq!(printed, format!("the join token is in {token}\n"));
    let mut programs = vec![founder];
    for node in waiting {
        let node = ready(*node);
        assert!(
            node.log().contains("waiting for a join token"),
            "{}",
            node.log()
        );
        programs.push(node);
    }
    until("all nodes vote", || votes(one, 3));
    // members ignore the flags, also without the file
    fs::remove_file(&token).expect("delete the token");
    for node in programs {
        assert_eq!(node.stop(), Some(0));
    }
    let starting = setups.each_ref().map(|setup| start(setup, one));
    let programs = starting.map(ready);
    until("all nodes vote again", || votes(one, 3));
    drop(programs);
}

#[test]
fn signal_ends_the_wait_for_a_token() {
    let [_, two, _] = names();
    let token = two.file("token").display().to_string();
    let args = ["serve", "--join-file", &token, "--founder", "one"];
    let mut node = two.command(&args).spawn().expect("run the binary");
    let log = BufReader::new(node.stderr.take().expect("take the output pipe"));
    let mut lines = log.lines().map_while(Result::ok);
    assert!(lines.any(|line| line.contains("waiting for a join token")));
    let id = Pid::from_raw(node.id().cast_signed()).expect("read the process ID");
    kill_process(id, Signal::TERM).expect("signal the process");
    assert!(node.wait().expect("wait for the process").success());
    assert!(!two.data().join("log.redb").exists());
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn founder_without_its_data_founds_no_second_cluster() {
    let setups = names();
    let [one, two, three] = &setups;
    let founder = ready(start(one, one));
    let token = one.file("token").display().to_string();
    one.done(&["cluster", "token", "--uses", "2", "--file", &token]);
    let members = [two, three].map(|setup| ready(start(setup, one)));
    until("all nodes vote", || votes(one, 3));
    let id = one.json(&["healthcheck"])["node"]
        .as_str()
        .expect("read the node id")
        .to_owned();
    founder.kill();
    fs::remove_dir_all(one.data()).expect("delete the data");
    // the token of the others is used up
    let refused = start(one, one).ready().map(drop);
    let refused = refused.expect_err("join with a used token");
    assert_eq!(refused.status, Some(1), "{}", refused.log);
    // without a token, the others expect their node at this address
    fs::remove_dir_all(one.data()).expect("delete the data");
    fs::remove_file(&token).expect("delete the token");
    let refused = start(one, one).ready().map(drop);
    let refused = refused.expect_err("found a second cluster");
    assert!(
        refused.log.contains("a cluster expects one of its nodes"),
        "{}",
        refused.log
    );
    // the lost node is replaced
    two.done(&["cluster", "remove", &id]);
    two.done(&["cluster", "token", "--file", &token]);
    let replaced = ready(start(one, one));
    until("the new node votes", || votes(two, 3));
    drop((members, replaced));
}

#[test]
fn data_can_be_restored_while_a_node_waits() {
    let [one, two, _] = names();
    let old = ready(start(&one, &one));
    one.done(&["user", "add", "ada@example.com"]);
    let backup = one.file("monday").display().to_string();
    one.done(&["backup", &backup]);
    drop(old);
    let waiting = start(&two, &two).ready_within(WAIT).map(drop);
    let waiting = waiting.expect_err("start without a token");
    two.done(&["restore", &backup]);
    waiting.kill();
    let _restored = ready(start(&two, &two));
    assert!(two.done(&["user", "list"]).contains("ada@example.com"));
}
