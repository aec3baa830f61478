//! Rotation: a cluster replaces its secret while clients use it, and while nodes are down or
//! killed.

use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use reqwest::StatusCode;
use serde_json::json;
use tokio::task::JoinSet;

use crate::fixtures::processes::{place, signed_up, three};
use crate::harness::TestBrowser;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::{nodes, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

fn secret(setup: &NodeSetup) -> String {
    fs::read_to_string(setup.data().join("secret"))
        .expect("read the secret")
        .trim()
        .to_owned()
}

fn id(setup: &NodeSetup) -> String {
    setup.json(&["healthcheck"])["node"]
        .as_str()
        .expect("read the node id")
        .to_owned()
}

/// Returns the ids of the nodes that the rotation waits for.
fn waited_for(setup: &NodeSetup) -> Vec<String> {
    nodes(setup)
        .iter()
        .filter(|node| node["holds_up_rotation"] == true)
        .map(|node| node["id"].to_string())
        .collect()
}

/// Whether no rotation is in progress: only then can the node create join tokens.
fn is_rotation_over(setup: &NodeSetup) -> bool {
    setup.run(&["cluster", "token"]).status == 0
}

/// Reads and writes at one node until `is_over`. Returns the number of reads, and the failures.
async fn use_node(
    mut visitor: TestBrowser,
    number: usize,
    is_over: Arc<AtomicBool>,
) -> (usize, Vec<String>) {
    let mut done = 0;
    let mut failures = Vec::new();
    while !is_over.load(Ordering::Relaxed) {
        if !visitor.is_signed_in().await {
            failures.push(format!("client {number}: check {done}"));
        }
        if number.is_multiple_of(3) {
            let status = visitor.patch(&json!({"n": done})).await.status();
            if status != StatusCode::OK {
                failures.push(format!("client {number}: write {done}: {status}"));
            }
        }
        done += 1;
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
    (done, failures)
}

fn restart_each(setups: &[NodeSetup; 3], programs: &mut Vec<NodeProcess>, args: &[&str]) {
    for (at, setup) in setups.iter().enumerate() {
        assert_eq!(programs.remove(at).stop(), Some(0));
        programs.insert(at, ready(setup.spawn_with(args)));
        until("the node votes", || votes(setup, 3));
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 4)]
#[ignore = "is slow (.ci/run)"]
async fn secret_rotation_causes_no_errors_under_load() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    let old = secret(&setups[0]);
    let unused = setups[1].done(&["cluster", "token"]).trim().to_owned();
    let is_over = Arc::new(AtomicBool::new(false));
    let mut clients = JoinSet::new();
    for number in 0..6 {
        clients.spawn(use_node(
            ada.at_url(&programs[number % 3].url),
            number,
            is_over.clone(),
        ));
    }
    for round in 0..3 {
        let before = secret(&setups[0]);
        let output = setups[round].done(&["cluster", "rotate-secret"]);
        assert!(output.contains("the cluster has a new secret"), "{output}");
        let new = secret(&setups[0]);
        assert!(
            new != before && setups.iter().all(|setup| secret(setup) == new),
            "the nodes have different secrets"
        );
        assert!(
            setups
                .iter()
                .all(|setup| !setup.data().join("secret.next").exists()),
            "secret.next still exists"
        );
    }
    tokio::time::sleep(Duration::from_millis(500)).await;
    is_over.store(true, Ordering::Relaxed);
    let results = clients.join_all().await;
    let failures: Vec<&String> = results.iter().flat_map(|(_, failures)| failures).collect();
    assert!(
        results.iter().all(|(done, _)| *done > 20) && failures.is_empty(),
        "{failures:?}"
    );
    println!(
        "{} checks",
        results.iter().map(|(done, _)| done).sum::<usize>()
    );

    let new_node = place();
    let Err(refused) = new_node.spawn_with(&["serve", "--join", &unused]).ready() else {
        panic!("the node joined with an old token")
    };
    assert!(
        refused
            .log
            .contains("the cluster's secret was rotated after the token was made"),
        "{}",
        refused.log
    );
    // nodes that are already members ignore an old token, which may stay in a unit file forever
    restart_each(&setups, &mut programs, &["serve", "--join", &unused]);
    assert_eq!(
        ada.at_url(&programs[2].url)
            .patch(&json!({"n": 1}))
            .await
            .status(),
        StatusCode::OK
    );
    let token = setups[2].done(&["cluster", "token"]).trim().to_owned();
    let fourth = place();
    let four = ready(fourth.spawn_with(&["serve", "--join", &token]));
    assert!(ada.at_url(&four.url).is_signed_in().await);
    assert_eq!(secret(&fourth), secret(&setups[0]));
    for node in &programs {
        assert!(
            !node.log().contains(&old) && !node.log().contains(&secret(&setups[0])),
            "the log contains a secret"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn secret_rotation_waits_for_stopped_node() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    let old = secret(&setups[0]);
    let down = id(&setups[2]);
    programs.remove(2).kill();
    let output = setups[0].done(&["cluster", "rotate-secret"]);
    assert!(
        output.contains(&format!("waits for node {down}")) && output.contains("by itself"),
        "{output}"
    );
    assert_eq!(waited_for(&setups[1]), std::slice::from_ref(&down));
    let refused = setups[0].run(&["cluster", "token"]);
    assert!(
        refused.status != 0 && refused.err.contains("is being rotated"),
        "{}",
        refused.err
    );
    // the rotation continues after a change of leader, and after a restart of each node
    for (at, setup) in setups[..2].iter().enumerate() {
        assert_eq!(programs.remove(at).stop(), Some(0));
        programs.insert(at, setup.start());
        until("the restarted node votes", || votes(setup, 2));
    }
    assert_eq!(
        ada.at_url(&programs[1].url)
            .patch(&json!({"n": 1}))
            .await
            .status(),
        StatusCode::OK
    );
    assert!(
        setups.iter().all(|setup| secret(setup) == old),
        "the rotation did not wait"
    );
    programs.push(setups[2].start());
    until("the rotation is over", || {
        setups.iter().all(|setup| secret(setup) != old) && is_rotation_over(&setups[0])
    });
    assert!(waited_for(&setups[0]).is_empty());
    let new = secret(&setups[2]);
    until("all nodes have the same secret", || {
        setups.iter().all(|setup| secret(setup) == new)
    });
    until("all nodes vote", || votes(&setups[0], 3));

    // this time, the node does not return, and is removed
    programs.remove(2).kill();
    assert!(
        setups[1]
            .done(&["cluster", "rotate-secret"])
            .contains(&down)
    );
    setups[0].done(&["cluster", "remove", &down]);
    until("the nodes have a new secret", || {
        secret(&setups[0]) != new && secret(&setups[0]) == secret(&setups[1])
    });
    until("the rotation is over", || is_rotation_over(&setups[0]));
    assert!(ada.at_url(&programs[0].url).is_signed_in().await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn killed_nodes_resume_the_secret_rotation() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    for wait_ms in [0, 100, 250, 400, 550, 700, 900, 1_200] {
        let old = secret(&setups[0]);
        let output = std::thread::scope(|scope| {
            let rotation = scope.spawn(|| setups[0].run(&["cluster", "rotate-secret"]));
            std::thread::sleep(Duration::from_millis(wait_ms));
            for at in [1, 2] {
                programs.remove(at).kill();
                programs.insert(at, setups[at].start());
            }
            rotation.join().expect("wait for the command")
        });
        let is_new = || {
            let new = secret(&setups[0]);
            new != old && setups.iter().all(|setup| secret(setup) == new)
        };
        // without a majority, the rotation has not started
        if output.status != 0 && !is_new() {
            setups[0].run(&["cluster", "rotate-secret"]);
        }
        until("all nodes have the new secret", is_new);
        until("the rotation is over", || {
            votes(&setups[0], 3) && is_rotation_over(&setups[0])
        });
        for node in &programs {
            until("the node is ready", || node.log().contains("ready"));
            assert!(ada.at_url(&node.url).is_signed_in().await);
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn old_secret_in_settings_is_refused_after_rotation() {
    const CONFIGURED: &str = "a secret that was given in the settings";
    let setup = NodeSetup::new().with("SOJOURN_SECRET", CONFIGURED);
    let node = setup.start();
    let done = setup.run(&["cluster", "rotate-secret"]);
    assert!(
        done.status == 0 && done.err.contains("remove it before you restart that node"),
        "{}",
        done.err
    );
    assert_ne!(secret(&setup), CONFIGURED);
    until("the warning is logged", || {
        node.log().contains("take it out of them")
    });
    assert_eq!(node.stop(), Some(0));
    let refused = setup.refused().log;
    assert!(
        refused.contains("hint: the cluster's secret was rotated; take it out of the settings"),
        "{refused}"
    );
    let setup = setup.with("SOJOURN_SECRET", "");
    assert_eq!(setup.start().stop(), Some(0));
}
