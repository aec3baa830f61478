//! Cluster: three processes that join by token, and lose each of their leaders.

use std::time::{Duration, Instant};

use reqwest::StatusCode;
use serde_json::json;

use crate::fixtures::processes::{place, signed_up, three};
use crate::harness::program::{NodeSetup, PATIENCE};
use crate::kit::cluster::{nodes, votes};
use crate::kit::wait::until;

#[tokio::test(flavor = "multi_thread")]
async fn cluster_survives_kill_of_each_leader() {
    let (setups, mut programs) = three();
    let ada = signed_up(&programs[1]).await;
    for at in 0..3 {
        let leader = nodes(&setups[at])
            .iter()
            .position(|node| node["role"] == "leader")
            .expect("find the leader");
        let own_position = |setup: &NodeSetup| {
            nodes(setup)
                .iter()
                .position(|node| node["is_this"] == true)
                .expect("find this node")
        };
        let leader = setups
            .iter()
            .position(|setup| own_position(setup) == leader)
            .expect("find the leader's setup");
        let others: Vec<String> = (0..3)
            .filter(|at| *at != leader)
            .map(|at| programs[at].url.clone())
            .collect();
        programs.remove(leader).kill();
        let killed = Instant::now();
        let mut written = None;
        while written.is_none() || killed.elapsed() < Duration::from_secs(3) {
            for url in &others {
                assert!(
                    ada.at_url(url).is_signed_in().await,
                    "a check failed {:?} after the kill",
                    killed.elapsed()
                );
            }
            if written.is_none()
                && ada
                    .at_url(&others[0])
                    .patch(&json!({"at": at}))
                    .await
                    .status()
                    == StatusCode::OK
            {
                written = Some(killed.elapsed());
            }
            assert!(killed.elapsed() < PATIENCE, "no node accepts a write");
        }
        println!("first write {written:?} after the kill");
        programs.insert(leader, setups[leader].start());
        until("the killed node votes again", || votes(&setups[leader], 3));
        let mut ada = ada.at_url(&programs[leader].url);
        assert_eq!(
            ada.session().await.expect("get the session")["data"]["client"]["at"],
            at
        );
    }
    for node in programs {
        assert_eq!(node.stop(), Some(0));
    }
}

#[test]
fn learner_cannot_start_a_cluster() {
    let setup = place();
    let refused = setup.run(&["serve", "--learner"]);
    assert!(
        refused.status == 2 && refused.err.contains("--learner needs --join"),
        "{}",
        refused.err
    );
    assert!(!setup.data().join("log.redb").exists());
}
