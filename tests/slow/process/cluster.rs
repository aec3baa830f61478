//! Cluster: three nodes that join by token, and what operators do with them.
//!
//! Nodes are killed, paused, removed, backed up and restored.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use reqwest::StatusCode;
use reqwest::redirect::Policy;
use rustix::process::Signal;
use serde_json::json;
use sojourn_control::ControlClient;

use crate::fixtures::processes::{free_address, place, signed_up, three};
use crate::harness::program::{NodeProcess, NodeSetup, PATIENCE};
use crate::harness::{PASSWORD, TestBrowser, body};
use crate::history::apps::HistoryApps;
use crate::history::credentials::{HeldCredentials, NodeAddress};
use crate::history::record::ActionResult;
use crate::kit::cluster::{leads, nodes, together, votes};
use crate::kit::node::ready;
use crate::kit::wait::until;

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn operators_transfer_leadership_and_remove_nodes() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    let id = |at: usize| {
        setups[at].json(&["healthcheck"])["node"]
            .as_str()
            .expect("read the id")
            .to_owned()
    };
    setups[0].done(&["cluster", "transfer", &id(1)]);
    until("node 1 leads", || leads(&setups[1]));
    let output = setups[1].done(&["cluster", "leave"]);
    assert!(output.contains("has left the cluster"), "{output}");
    let mut left = programs.remove(1);
    assert_eq!(left.wait().code(), Some(0), "{}", left.log());
    let refused = setups[1].refused();
    assert_eq!(refused.status, Some(1));
    assert!(
        refused.log.contains("this node left its cluster") && refused.log.contains("hint: "),
        "{}",
        refused.log
    );
    setups[0].done(&["cluster", "remove", &id(2)]);
    let mut removed = programs.remove(1);
    assert_eq!(removed.wait().code(), Some(1), "{}", removed.log());
    assert!(
        removed
            .log()
            .contains("this node was removed from its cluster"),
        "{}",
        removed.log()
    );
    assert_eq!(nodes(&setups[0]).len(), 1);
    assert!(ada.at_url(&programs[0].url).is_signed_in().await);
    let unknown = setups[0].run(&["cluster", "remove", "1"]);
    assert!(
        unknown.status == 1 && unknown.err.contains("`sojourn cluster status`"),
        "{}",
        unknown.err
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (tests/all)"]
async fn killed_join_succeeds_when_repeated() {
    let first = place();
    let one = first.start();
    let ada = signed_up(&one).await;
    for wait_ms in [0, 20, 60, 120, 200, 400] {
        let second = place();
        let token = first.done(&["cluster", "token"]).trim().to_owned();
        let starting = second.spawn_with(&["serve", "--join", &token]);
        // the kill hits different steps of the join
        std::thread::sleep(Duration::from_millis(wait_ms));
        starting.kill();
        let two = ready(second.spawn_with(&["serve", "--join", &token]));
        assert!(ada.at_url(&two.url).is_signed_in().await);
        until("the new node votes", || votes(&first, 2));
        second.done(&["cluster", "leave"]);
        until("the new node has left", || nodes(&first).len() == 1);
    }
    assert_eq!(one.stop(), Some(0));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn learner_answers_and_votes_after_promotion() {
    let first = place();
    let second = place();
    let one = first.start();
    let token = first.done(&["cluster", "token"]).trim().to_owned();
    let two = ready(second.spawn_with(&["serve", "--join", &token, "--learner"]));
    let ada = signed_up(&two).await;
    let role = |setup: &NodeSetup| {
        let own = nodes(setup)
            .into_iter()
            .find(|node| node["is_this"] == true)
            .expect("find this node");
        (
            own["role"].as_str().expect("read the role").to_owned(),
            own["id"].to_string(),
        )
    };
    let third = place();
    let token = first.done(&["cluster", "token"]).trim().to_owned();
    let three = ready(third.spawn_with(&["serve", "--join", &token]));
    until("the third node votes", || votes(&third, 2));
    third.done(&["cluster", "leave"]);
    drop(three);
    let (learner, id) = role(&second);
    assert_eq!(learner, "learner");
    assert_eq!(two.stop(), Some(0));
    let mut ada = ada.at_url(&one.url);
    assert_eq!(
        ada.patch(&json!({"n": 1})).await.status(),
        StatusCode::OK,
        "a write waits for a stopped learner"
    );
    let two = second.start();
    assert_eq!(role(&second).0, "learner");
    assert_eq!(
        ada.at_url(&two.url)
            .session()
            .await
            .expect("get the session")["data"]["client"]["n"],
        1
    );
    first.done(&["cluster", "promote", &id]);
    until("the promoted node votes", || votes(&second, 2));
    for node in [one, two] {
        assert_eq!(node.stop(), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn restored_cluster_backup_accepts_new_nodes() {
    let (setups, programs) = three();
    let ada = signed_up(&programs[2]).await;
    let file = setups[1].file("monday").display().to_string();
    setups[1].done(&["backup", &file]);
    let fresh = place();
    fresh.done(&["restore", &file, "--keep-sessions"]);
    let one = fresh.start();
    let token = fresh.done(&["cluster", "token"]).trim().to_owned();
    let second = place();
    let two = ready(second.spawn_with(&["serve", "--join", &token]));
    until("the new node votes", || votes(&fresh, 2));
    assert_eq!(
        nodes(&second).len(),
        2,
        "the new cluster contains nodes of the old one"
    );
    for node in [&one, &two] {
        assert!(ada.at_url(&node.url).is_signed_in().await);
    }
    assert_eq!(
        ada.at_url(&two.url).patch(&json!({"n": 1})).await.status(),
        StatusCode::OK
    );
    assert_ne!(
        fresh.json(&["healthcheck"])["cluster"],
        setups[0].json(&["healthcheck"])["cluster"]
    );
}

/// Waits until one of the nodes leads, and returns its position.
pub fn leading(setups: &[NodeSetup]) -> usize {
    let mut found = None;
    until("a node leads", || {
        found = setups.iter().position(leads);
        found.is_some()
    });
    found.expect("find the leader")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn backup_from_lagging_node_contains_acknowledged_writes() {
    let (setups, programs) = three();
    let leader = leading(&setups);
    let behind = (leader + 1) % 3;
    let mut ada = signed_up(&programs[leader]).await;
    programs[behind].signal(Signal::STOP);
    // enough data that the node needs time to catch up
    let pad = "x".repeat(50 << 10);
    for n in 0..100 {
        assert_eq!(
            ada.patch(&json!({"n": n, "pad": pad})).await.status(),
            StatusCode::OK
        );
    }
    ada = ada.a_while_later();
    let file = setups[behind].file("behind").display().to_string();
    let backup = setups[behind]
        .command(&["backup", &file])
        .spawn()
        .expect("start the backup");
    // the request is waiting in the socket when the node resumes
    std::thread::sleep(Duration::from_millis(300));
    programs[behind].signal(Signal::CONT);
    let done = backup.wait_with_output().expect("wait for the backup");
    assert!(
        done.status.success(),
        "{}",
        String::from_utf8_lossy(&done.stderr)
    );
    let fresh = place();
    fresh.done(&["restore", &file, "--keep-sessions"]);
    let one = fresh.start();
    assert_eq!(
        ada.at_url(&one.url)
            .session()
            .await
            .expect("get the session")["data"]["client"]["n"],
        99
    );
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn backup_without_majority_requires_stale_flag() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[0]).await;
    let leader = leading(&setups);
    let survivor = programs.remove(leader);
    programs.into_iter().for_each(NodeProcess::kill);
    let file = setups[leader].file("survivor").display().to_string();
    let refused = setups[leader].run(&["backup", &file]);
    assert!(
        refused.status == 1 && refused.err.contains("the cluster has no quorum"),
        "{}",
        refused.err
    );
    setups[leader].done(&["backup", "--stale", &file]);
    let fresh = place();
    fresh.done(&["restore", &file, "--keep-sessions"]);
    assert!(ada.at_url(&fresh.start().url).is_signed_in().await);
    drop(survivor);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn node_with_outdated_directory_refuses_to_run() {
    let (setups, mut programs) = three();
    let leader = leading(&setups);
    let mut ada = signed_up(&programs[leader]).await;
    let outdated = (leader + 1) % 3;
    let leader = programs[leader].url.clone();
    let node = programs.remove(outdated);
    assert_eq!(node.stop(), Some(0));
    let earlier = NodeSetup::new();
    setups[outdated].copy_to(&earlier);
    let node = setups[outdated].start();
    let has_applied = |n: u64| {
        nodes(&setups[outdated])
            .iter()
            .any(|node| node["is_this"] == true && node["applied"].as_u64() >= Some(n))
    };
    for n in 0..20 {
        assert_eq!(ada.patch(&json!({"n": n})).await.status(), StatusCode::OK);
    }
    let applied = nodes(&setups[outdated])
        .iter()
        .filter_map(|node| node["applied"].as_u64())
        .max();
    let applied = applied.expect("read the applied index");
    until("the node has applied all writes", || has_applied(applied));
    node.kill();
    std::fs::remove_dir_all(setups[outdated].data()).expect("remove the data directory");
    earlier.copy_to(&setups[outdated]);
    let (status, log) = match setups[outdated].spawn().ready() {
        Ok(mut node) => (node.wait().code(), node.log()),
        Err(ended) => (ended.status, ended.log),
    };
    assert_eq!(
        status,
        Some(1),
        "{log}\n{}",
        programs.iter().map(NodeProcess::log).collect::<String>()
    );
    assert!(
        log.contains("directory is older than what this node has acknowledged"),
        "{log}"
    );
    assert!(
        log.contains("an empty data directory and a new join token"),
        "{log}"
    );
    let again = setups[outdated].refused().log;
    assert!(again.contains("directory is older"), "{again}");
    assert_eq!(
        ada.at_url(&leader).get("/readyz").await.status(),
        StatusCode::OK
    );
}

/// Creates a personal access token; returns it with its id.
async fn create_token(browser: &mut TestBrowser) -> (String, String) {
    let created = body(
        browser
            .post("/api/v1/tokens", &json!({"name": "laptop"}))
            .await,
    )
    .await;
    let text = |name: &str| created[name].as_str().expect("read the token").to_owned();
    (text("token"), text("id"))
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn resumed_leader_rejects_revoked_sessions() {
    let redis = [free_address(), free_address(), free_address()];
    let setups = [0, 1, 2].map(|at| {
        place()
            .with("SOJOURN_REDIS_LISTEN", &redis[at])
            .with("SOJOURN_USERS_AUTO_APPROVE", "true")
    });
    let programs = together(&setups);
    let apps = HistoryApps::add(async |command| {
        let response =
            ControlClient::connect(&setups[0].data()).and_then(|mut client| client.call(command));
        response.map_err(|error| error.to_string())
    })
    .await;
    let http = reqwest::Client::builder()
        .redirect(Policy::none())
        .build()
        .expect("build the HTTP client");
    let node = |at: usize| NodeAddress {
        url: programs[at].url.clone(),
        redis: redis[at].clone(),
    };
    for round in 0..2 {
        let mut ada = programs[round].visitor();
        ada.sign_up(&format!("ada{round}@example.com")).await;
        assert_eq!(
            ada.sign_in(&format!("ada{round}@example.com"), PASSWORD)
                .await
                .status(),
            StatusCode::OK
        );
        let (personal_token, token_id) = create_token(&mut ada).await;
        let ada = ada.a_while_later();
        let mut held = HeldCredentials {
            cookies: ada.cookies.clone(),
            personal_token,
            ..HeldCredentials::default()
        };
        held.enter_wiki(&http, &node(round), &apps)
            .await
            .expect("sign in to the app");
        let leader = leading(&setups);
        let paused = &programs[leader];
        let other = &programs[(leader + 1) % 3];
        let paused_address = node(leader);
        let ask_all = async || {
            let ask = async |credential| {
                (
                    credential,
                    held.ask(&http, &paused_address, &apps, credential).await,
                )
            };
            join_all(held.usable().into_iter().map(ask)).await
        };
        for (credential, answer) in ask_all().await {
            assert_eq!(answer, ActionResult::Done, "{credential:?}");
        }
        paused.signal(Signal::STOP);
        let started = Instant::now();
        let token_path = format!("/api/v1/tokens/{token_id}");
        let mut elsewhere = ada.at_url(&other.url);
        while elsewhere.delete(&token_path).await.status() != StatusCode::NO_CONTENT {
            assert!(started.elapsed() < PATIENCE, "no node ends the token");
        }
        while ada
            .at_url(&other.url)
            .post("/api/v1/signout", &json!({}))
            .await
            .status()
            != StatusCode::NO_CONTENT
        {
            assert!(started.elapsed() < PATIENCE, "no node ends the session");
        }
        let ended = Instant::now();
        // the leader may trust its last check for `cluster.max_staleness`
        std::thread::sleep(Duration::from_secs(1).saturating_sub(ended.elapsed()));
        let resume = async {
            // the questions are waiting in the sockets when the node resumes
            tokio::time::sleep(Duration::from_millis(300)).await;
            paused.signal(Signal::CONT);
        };
        let (first_answers, ()) = tokio::join!(ask_all(), resume);
        for at in 0..10 {
            let answers = if at == 0 {
                first_answers.clone()
            } else {
                ask_all().await
            };
            for (credential, answer) in answers {
                assert!(
                    [ActionResult::Gone, ActionResult::Refused].contains(&answer),
                    "{credential:?}: {answer:?}"
                );
            }
        }
        until("all nodes vote", || votes(&setups[0], 3));
    }
}
