//! Machines: the disks of voters are put back to snapshots or copied, and new machines lack their token.
//!
//! `history::rollbacks` puts disks back at random, and `distance::disks` does so beside learners.

use std::fs;
use std::process::Command;

use crate::fixtures::processes::{free_address, make_leader, place, three};
use crate::harness::program::{NodeProcess, NodeSetup, StartingNode};
use crate::kit::cluster::votes;
use crate::kit::node::ready;
use crate::kit::wait::until;

/// A copy of the disk of a running node. The node restarts for that.
fn take_snapshot(setup: &NodeSetup, process: NodeProcess) -> (NodeSetup, NodeProcess) {
    assert_eq!(process.stop(), Some(0));
    let snapshot = place();
    setup.copy_to(&snapshot);
    (snapshot, setup.start())
}

fn put_back(setup: &NodeSetup, snapshot: &NodeSetup) {
    fs::remove_dir_all(setup.data()).expect("erase the disk");
    snapshot.copy_to(setup);
}

fn add_user(setup: &NodeSetup, email: &str) {
    until("the cluster has the user", || {
        setup.run(&["user", "add", email]);
        has_user(setup, email)
    });
}

fn has_user(setup: &NodeSetup, email: &str) -> bool {
    setup.run(&["user", "list"]).out.contains(email)
}

/// The log of a node that must end by itself, while it starts or afterwards.
fn run_until_refused(setup: &NodeSetup) -> String {
    let (status, log) = match setup.spawn().ready() {
        Ok(mut node) => (node.wait().code(), node.log()),
        Err(ended) => (ended.status, ended.log),
    };
    assert_eq!(status, Some(1), "{log}");
    log
}

fn list_problems(setup: &NodeSetup) -> String {
    let report = setup.run(&["status", "--json"]).out;
    let report: serde_json::Value = serde_json::from_str(&report).expect("parse the report");
    report["problems"].to_string()
}

/// Whether the check of `docs/operate/scaling.md` lets a replacement begin.
fn may_replace(setup: &NodeSetup) -> bool {
    let guide = include_str!("../../../docs/operate/scaling.md");
    let filter = guide
        .lines()
        .map(str::trim)
        .find_map(|line| line.strip_prefix("sojourn status --json | "));
    let report = setup.file("report");
    fs::write(&report, setup.run(&["status", "--json"]).out).expect("write the report");
    let output = Command::new("sh")
        .args(["-c", filter.expect("find the check")])
        .stdin(fs::File::open(report).expect("open the report"))
        .output()
        .expect("run the check");
    assert!(output.stderr.is_empty(), "{output:?}");
    output.status.success()
}

#[test]
#[ignore = "is slow (tests/all)"]
fn newest_disk_neither_wins_nor_serves() {
    let (setups, mut nodes) = three();
    let [one, two, newest] = &setups;
    let mut snapshots = Vec::new();
    for setup in [one, two] {
        let (snapshot, node) = take_snapshot(setup, nodes.remove(0));
        snapshots.push(snapshot);
        nodes.push(node);
    }
    // more terms and entries than the others will have, so Raft alone would prefer this disk
    for (number, leader) in setups.iter().cycle().take(9).enumerate() {
        add_user(leader, &format!("lost{number}@example.com"));
        until("all nodes vote", || votes(leader, 3));
        make_leader(leader);
    }
    add_user(newest, "lost@example.com");
    nodes.into_iter().for_each(NodeProcess::kill);
    put_back(one, &snapshots[0]);
    put_back(two, &snapshots[1]);

    let mut nodes = Vec::from([one.spawn(), two.spawn()].map(ready));
    add_user(one, "kept@example.com");
    nodes.drain(..).for_each(NodeProcess::kill);
    let first = one.start();
    let mut diverged = newest.start();
    until("the two find their conflict", || {
        (first.log() + &diverged.log()).contains("the two form no quorum")
    });
    assert!(!has_user(newest, "lost@example.com"));

    let _second = two.start();
    assert_eq!(diverged.wait().code(), Some(1));
    for log in [diverged.log(), newest.refused().log] {
        assert!(
            log.contains("repeat every revocation") && log.contains("a new join token"),
            "{log}"
        );
    }
    for setup in [one, two] {
        until("the new write is there", || {
            has_user(setup, "kept@example.com")
        });
        assert!(!has_user(setup, "lost@example.com"));
    }
    assert!(list_problems(one).contains("node_silent"));

    // as in docs/operate/recovery.md
    let lost = place();
    newest.copy_to(&lost);
    fs::remove_file(lost.data().join("no-member")).expect("delete the marker");
    drop(first);
    let _alone = lost.start();
    let backup = lost.file("backup").display().to_string();
    lost.done(&["backup", "--stale", &backup]);
    let spare = place();
    spare.done(&["restore", &backup]);
    let _spare = spare.start();
    assert!(has_user(&spare, "lost@example.com"));
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn followers_that_both_go_back_keep_quorum() {
    let (setups, mut nodes) = three();
    let [leader, one, two] = &setups;
    let mut snapshots = Vec::new();
    for setup in [one, two] {
        let (snapshot, node) = take_snapshot(setup, nodes.remove(1));
        snapshots.push(snapshot);
        nodes.push(node);
    }
    until("all nodes vote", || votes(leader, 3));
    make_leader(leader);
    add_user(one, "ada@example.com");
    until("both have it", || has_user(two, "ada@example.com"));
    nodes.drain(1..).for_each(NodeProcess::kill);
    put_back(one, &snapshots[0]);
    put_back(two, &snapshots[1]);
    // once the leader has refilled one, it can do without the other
    let _followers = [one.spawn(), two.spawn()].map(StartingNode::ready);
    until("a quorum accepts writes", || {
        let mut added = setups.iter().map(|setup| setup.run(&["cluster", "token"]));
        added.any(|output| output.status == 0)
    });
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn copy_of_voter_exits_and_moves_nobody() {
    let (setups, mut nodes) = three();
    let (copy, original) = take_snapshot(&setups[2], nodes.remove(2));
    assert!(run_until_refused(&copy).contains("this node is a clone"));
    let members = setups[0].done(&["cluster", "status"]);
    assert!(
        !members.contains(copy.setting("SOJOURN_CLUSTER_LISTEN")),
        "{members}"
    );

    assert_eq!(original.stop(), Some(0));
    assert!(
        copy.refused().log.contains("this node is a clone"),
        "it takes over during a reboot"
    );
    let moved = setups.into_iter().next_back().expect("take the setup");
    let moved = moved.with("SOJOURN_CLUSTER_LISTEN", &free_address());
    let _moved = moved.start();
    add_user(&moved, "ada@example.com");
}

#[test]
fn image_of_only_server_exits_with_its_token() {
    // the image is from before the server had a cluster port
    let server = place().with("SOJOURN_CLUSTER_LISTEN", "");
    let (image, node) = take_snapshot(&server, server.start());
    assert_eq!(node.stop(), Some(0));
    let server = server.with("SOJOURN_CLUSTER_LISTEN", &free_address());
    let _server = server.start();
    let image = image.with("SOJOURN_JOIN", &server.done(&["cluster", "token"]));
    assert!(run_until_refused(&image).contains("this node is a clone"));
}

#[test]
fn node_without_token_exits_if_peer_answers() {
    let member = place();
    let node = member.start();
    let peers = format!(
        "{},{}",
        free_address(),
        member.setting("SOJOURN_CLUSTER_LISTEN")
    );
    let new = NodeSetup::new()
        .with("SOJOURN_CLUSTER_PEERS", &peers)
        .with("SOJOURN_CLUSTER_NAME", "one");
    let token = new.file("token");
    fs::write(&token, "").expect("write the file");
    let as_founder = [
        "serve",
        "--founder",
        "one",
        "--join-file",
        &token.display().to_string(),
    ];
    for args in [&["serve"][..], &as_founder] {
        let refused = new
            .spawn_with(args)
            .ready()
            .map(drop)
            .expect_err("found a cluster");
        assert!(
            refused.log.contains("a member of a cluster answers"),
            "{}",
            refused.log
        );
        assert!(!new.data().join("log.redb").exists());
    }

    // another server is no member
    let web = node.url.trim_start_matches("http://");
    let new = new.with("SOJOURN_CLUSTER_PEERS", web);
    let _new = new.start();
    assert!(list_problems(&new).contains("founded_alone"));
    new.done(&["app", "add", "shop", "--redis"]);
    new.done(&["status"]);
}

#[test]
fn doubtful_founder_fails_status_until_somebody_adds() {
    let setup = place().with("SOJOURN_JOIN", "");
    let file = "[apps.wiki]\nurl = \"http://wiki.localhost\"\ngroups = []\n\
                [apps.notes]\ncallbacks = [\"http://notes.localhost/back\"]\npublic = true\ngroups = []\n";
    fs::write(setup.file("sojourn.toml"), file).expect("write the file");
    // the second start has no sign of doubt
    let token = setup.file("token").display().to_string();
    for args in [&["serve"][..], &["serve", "--join-file", &token]] {
        let node = ready(setup.spawn_with(args));
        assert!(setup.done(&["app", "list"]).contains("wiki"));
        assert!(list_problems(&setup).contains("founded_alone"));
        assert_eq!(node.stop(), Some(0));
    }
    let node = setup.start();
    setup.done(&["user", "add", "ada@example.com"]);
    setup.done(&["status"]);
    setup.done(&["user", "delete", "ada@example.com", "--yes"]);
    assert_eq!(node.stop(), Some(0));
    let _node = setup.start();
    setup.done(&["status"]);
}

#[test]
#[ignore = "is slow and needs jq (.ci/run)"]
fn guides_check_allows_one_replacement_at_once() {
    let setups = ["n1", "n2", "n3", "n3"].map(|name| place().with("SOJOURN_CLUSTER_NAME", name));
    let [first, _, old, successor] = &setups;
    let mut nodes = vec![first.start()];
    let token = first.done(&["cluster", "token", "--uses", "3"]);
    let join = |setup: &NodeSetup| ready(setup.spawn_with(&["serve", "--join", token.trim()]));
    for setup in &setups[1..3] {
        assert!(!may_replace(first), "fewer than three voters");
        nodes.push(join(setup));
    }
    until("a replacement may begin", || may_replace(first));

    nodes.push(join(successor));
    assert!(!may_replace(first) && list_problems(first).contains("seat_claimed"));
    until("the old node has left", || {
        old.run(&["cluster", "leave"]).status == 0
    });
    until("the next one may begin", || may_replace(first));

    nodes.remove(1).kill();
    assert!(!may_replace(first), "a voter is silent");
}
