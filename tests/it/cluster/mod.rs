//! Clusters: every node serves what another acknowledged, and the cluster survives the loss of any
//! one of three nodes.
//!
//! Each node has its own clock. To make a node stale, a test advances that clock. The files beside this
//! one test how a cluster is operated: backups, restores, jobs, health checks, and replaced or stolen nodes.

mod backup_duty;
mod health;
pub mod jobs;
mod restore;
mod restored_copy;
mod seats;
pub mod stolen;

use reqwest::StatusCode;
use serde_json::json;
use sojourn_control::protocol::Role;
use sojourn_control::{ClusterRequest, ControlResponse, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually, tuning};

/// The number that [`TestBrowser::patch`] stored as `n` in the session.
async fn read_n(visitor: &mut TestBrowser) -> i64 {
    let session = visitor.session().await.expect("find the session");
    session["data"]["client"]["n"].as_i64().unwrap_or(-1)
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_in_counts_on_every_node() {
    let cluster = TestCluster::start(3).await;
    for (at, node) in cluster.nodes.iter().enumerate() {
        let mut ada = node.visitor();
        ada.sign_up(&format!("ada{at}@example.com")).await;
        for other in &cluster.nodes {
            let mut elsewhere = ada.moved_to(other);
            assert_eq!(
                elsewhere
                    .sign_in(&format!("ada{at}@example.com"), PASSWORD)
                    .await
                    .status(),
                StatusCode::OK
            );
            for third in &cluster.nodes {
                assert!(elsewhere.moved_to(third).is_signed_in().await);
            }
        }
    }
    let duplicate = json!({"email": "ada1@example.com", "password": PASSWORD});
    for node in &cluster.nodes {
        assert_eq!(
            node.visitor()
                .post("/api/v1/signup", &duplicate)
                .await
                .status(),
            StatusCode::CONFLICT
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn ended_session_is_invalid_everywhere_within_staleness_limit() {
    let cluster = TestCluster::start(3).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    for node in &cluster.nodes {
        assert!(ada.moved_to(node).is_signed_in().await);
    }
    assert_eq!(
        ada.moved_to(&cluster.nodes[1])
            .post("/api/v1/signout", &json!({}))
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    cluster.pass(1_000);
    for node in &cluster.nodes {
        assert!(!ada.moved_to(node).is_signed_in().await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_reads_its_own_writes_on_every_node() {
    let cluster = TestCluster::start(3).await;
    let mut ada = cluster.nodes[0].person("ada@example.com").await;
    for n in 0..60 {
        let first = &cluster.nodes[n % 3];
        let second = &cluster.nodes[(n + 1 + n / 3 % 2) % 3];
        let mut writer = ada.moved_to(first);
        assert_eq!(
            writer.patch(&json!({"n": n})).await.status(),
            StatusCode::OK
        );
        ada = writer;
        assert_eq!(
            read_n(&mut ada.moved_to(second)).await,
            i64::try_from(n).expect("convert the number")
        );
    }
    let marks = ada
        .cookies
        .iter()
        .filter(|(name, _)| name.starts_with("sojourn-fresh-"))
        .count();
    assert_eq!(
        marks, 1,
        "a write replaces the marks of earlier ones: {:?}",
        ada.cookies
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn parallel_writes_keep_the_newest_mark() {
    let cluster = TestCluster::start(3).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    let mut responses = Vec::new();
    for (n, node) in cluster.nodes.iter().enumerate() {
        // all with the cookies from before the writes
        let mut writer = ada.moved_to(node);
        responses.push(writer.patch(&json!({"n": n})).await.headers().clone());
    }
    let newest = |browser: &TestBrowser| {
        let indexes = browser
            .cookies
            .iter()
            .filter_map(|(name, _)| name.strip_prefix("sojourn-fresh-"));
        indexes.filter_map(|index| index.parse::<u64>().ok()).max()
    };
    let mut in_order = ada.clone();
    let mut reversed = ada.clone();
    responses.iter().for_each(|headers| in_order.keep(headers));
    responses
        .iter()
        .rev()
        .for_each(|headers| reversed.keep(headers));
    assert!(newest(&in_order) > newest(&ada));
    assert_eq!(newest(&reversed), newest(&in_order));
}

#[tokio::test(flavor = "multi_thread")]
async fn recent_write_cookie_lasts_while_nodes_may_lag() {
    let marks = async |node: &TestNode| {
        let mut ada = node.visitor();
        ada.sign_up("ada@example.com").await;
        let response = ada.sign_in("ada@example.com", PASSWORD).await;
        let cookies = response
            .headers()
            .get_all(reqwest::header::SET_COOKIE)
            .iter();
        let cookies: Vec<String> = cookies
            .filter_map(|cookie| cookie.to_str().ok())
            .map(str::to_owned)
            .collect();
        let is_mark =
            |cookie: &String| cookie.starts_with("sojourn-fresh-") && !cookie.contains("Max-Age=0");
        let marks: Vec<String> = cookies.into_iter().filter(is_mark).collect();
        assert!(
            !ada.get("/profile")
                .await
                .headers()
                .contains_key(reqwest::header::SET_COOKIE),
            "a read sets no cookie"
        );
        marks
    };
    assert!(marks(&TestNode::start().await).await.is_empty());
    let cluster = TestCluster::with(
        2,
        &[
            ("cluster.max_staleness", "1500ms"),
            ("cluster.stale_reads", "3s"),
        ],
    )
    .await;
    let marks = marks(&cluster.nodes[1]).await;
    let attributes: Vec<_> = marks
        .iter()
        .filter_map(|mark| mark.split_once("; "))
        .map(|(_, rest)| rest)
        .collect();
    // another node may answer from data that is an hour old
    assert_eq!(
        attributes,
        ["Path=/; Max-Age=3603; HttpOnly; SameSite=Lax"],
        "{marks:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn followers_take_over_when_leader_stops() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    let leader = cluster.leader().await;
    cluster.nodes[leader].stop().await;
    for (at, node) in cluster
        .nodes
        .iter()
        .enumerate()
        .filter(|(at, _)| *at != leader)
    {
        let mut browser = ada.moved_to(node);
        assert!(browser.is_signed_in().await);
        assert_eq!(
            browser.patch(&json!({"n": at})).await.status(),
            StatusCode::OK
        );
    }
    cluster.nodes[leader].restart().await;
    assert!(ada.moved_to(&cluster.nodes[leader]).is_signed_in().await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn isolated_node_refuses_reads_that_may_be_stale() {
    let mut strict = TestCluster::start(3).await;
    let mut lenient = TestCluster::with(3, &[("cluster.stale_reads", "5s")]).await;
    for (cluster, allows_stale) in [(&mut strict, false), (&mut lenient, true)] {
        let mut ada = cluster.nodes[0].person("ada@example.com").await;
        for node in &cluster.nodes {
            assert!(ada.moved_to(node).is_signed_in().await);
        }
        cluster.nodes[1].stop().await;
        cluster.nodes[2].stop().await;
        let remaining = &cluster.nodes[0];
        ada = ada.a_while_later();
        assert!(
            ada.is_signed_in().await,
            "the node confirmed recently that it is current"
        );
        remaining.clock.advance(1_000);
        if allows_stale {
            assert!(
                ada.is_signed_in().await,
                "`cluster.stale_reads` allows older state"
            );
            remaining.clock.advance(5_000);
        }
        let refused = ada.get("/profile").await;
        assert_eq!(refused.status(), StatusCode::SERVICE_UNAVAILABLE);
        assert!(refused.headers().contains_key(reqwest::header::RETRY_AFTER));
        assert_eq!(
            ada.patch(&json!({"n": 1})).await.status(),
            StatusCode::SERVICE_UNAVAILABLE
        );
        assert_eq!(
            remaining.visitor().get("/readyz").await.status(),
            StatusCode::SERVICE_UNAVAILABLE
        );
        assert_eq!(
            remaining.visitor().get("/healthz").await.status(),
            StatusCode::OK
        );
        cluster.nodes[1].restart().await;
        let is_back = async || ada.clone().get("/profile").await.status() == StatusCode::OK;
        eventually("two of three nodes are a majority", is_back).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn restarted_member_waits_for_a_majority() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    for node in &mut cluster.nodes {
        node.stop().await;
    }
    cluster.nodes[1].restart().await;
    let mut browser = ada.moved_to(&cluster.nodes[1]);
    assert_eq!(
        browser.get("/profile").await.status(),
        StatusCode::SERVICE_UNAVAILABLE
    );
    assert_eq!(
        browser.get("/readyz").await.status(),
        StatusCode::SERVICE_UNAVAILABLE
    );
    assert!(cluster.nodes[1].first_admin().is_none());
    cluster.nodes[2].restart().await;
    for node in &cluster.nodes[1..] {
        eventually("the node is ready", async || {
            node.visitor().get("/readyz").await.status() == StatusCode::OK
        })
        .await;
        assert!(ada.moved_to(node).is_signed_in().await);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn growing_and_shrinking_cluster_keeps_sessions() {
    let mut cluster = TestCluster::start(1).await;
    let mut ada = cluster.nodes[0].person("ada@example.com").await;
    for _ in 0..2 {
        cluster.grow().await;
        assert!(
            ada.moved_to(cluster.nodes.last().expect("find the new node"))
                .is_signed_in()
                .await
        );
        assert!(ada.is_signed_in().await);
    }
    // the founder leaves first
    let mut last = cluster.nodes.pop().expect("find the last node");
    while !cluster.nodes.is_empty() {
        let mut leaver = cluster.nodes.remove(0);
        assert_eq!(
            leaver.ask(ClusterRequest::Leave).await,
            Ok(ControlResponse::Done)
        );
        leaver.ended().await.expect("leave the cluster");
        let refused = leaver
            .try_open()
            .await
            .expect_err("start a node that left")
            .to_string();
        assert!(
            refused.starts_with("this node left its cluster") && refused.contains("hint: "),
            "{refused}"
        );
        ada = ada.moved_to(&last);
        assert!(ada.is_signed_in().await);
        assert_eq!(ada.patch(&json!({"n": 1})).await.status(), StatusCode::OK);
    }
    let refused = last
        .ask(ClusterRequest::Leave)
        .await
        .expect_err("remove the last voter");
    assert!(
        refused.contains("the last voter cannot be removed"),
        "{refused}"
    );
    last.restart().await;
    assert!(ada.moved_to(&last).is_signed_in().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_node_stops_and_rejoins_under_new_id() {
    let mut cluster = TestCluster::start(3).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    let mut removed = cluster.nodes.remove(1);
    let id = removed.id().await;
    let token = cluster.nodes[0].token().await;
    assert_eq!(
        cluster.nodes[1].ask(ClusterRequest::Remove { id }).await,
        Ok(ControlResponse::Done)
    );
    let reason = removed
        .ended()
        .await
        .expect_err("run a removed node")
        .to_string();
    assert!(
        reason.starts_with("this node was removed from its cluster"),
        "{reason}"
    );
    let refused = removed
        .try_open()
        .await
        .expect_err("start a removed node")
        .to_string();
    assert_eq!(refused, reason);
    assert_eq!(cluster.nodes[0].peers().await.len(), 2);
    let back = TestNode::joining(&token, &[], removed.clock.clone()).await;
    assert!(back.id().await != id && ada.moved_to(&back).is_signed_in().await);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn node_removed_while_stopped_ends_after_restart() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let id = cluster.nodes[2].id().await;
    cluster.nodes[2].stop().await;
    assert_eq!(
        cluster.nodes[0].ask(ClusterRequest::Remove { id }).await,
        Ok(ControlResponse::Done)
    );
    cluster.nodes[2].restart().await;
    let mut visitor = cluster.nodes[2].visitor();
    assert_eq!(
        visitor.get("/readyz").await.status(),
        StatusCode::SERVICE_UNAVAILABLE
    );
    let reason = cluster.nodes[2]
        .ended()
        .await
        .expect_err("run a removed node")
        .to_string();
    assert!(
        reason.starts_with("this node was removed from its cluster"),
        "{reason}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn rolling_restart_fails_no_write() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let mut ada = cluster.nodes[0].person("ada@example.com").await;
    for at in 0..3 {
        let mut writer = ada.at_url(&cluster.nodes[(at + 1) % 3].url);
        let (stop, stopped) = tokio::sync::oneshot::channel::<()>();
        let writing = tokio::spawn(async move {
            let mut n = 0;
            let mut stopped = stopped;
            while stopped.try_recv().is_err() {
                n += 1;
                let response = writer.patch(&json!({"n": n})).await;
                assert_eq!(
                    response.status(),
                    StatusCode::OK,
                    "write {n}: {}",
                    response.text().await.unwrap_or_default()
                );
                assert_eq!(read_n(&mut writer).await, n);
            }
            (writer, n)
        });
        cluster.nodes[at].restart().await;
        let node = &cluster.nodes[at];
        eventually("the node is ready", async || {
            node.visitor().get("/readyz").await.status() == StatusCode::OK
        })
        .await;
        stop.send(()).expect("stop the writer");
        let (writer, n) = writing.await.expect("join the writer");
        assert!(n > 0);
        ada = writer.moved_to(node);
        assert_eq!(read_n(&mut ada).await, n);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cluster_finds_node_at_new_address() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    let at = (cluster.leader().await + 1) % 3;
    let id = cluster.nodes[at].id().await;
    let address = async |node: &TestNode| {
        let peers = node.peers().await;
        peers
            .into_iter()
            .find(|peer| peer.id == id && peer.answers)
            .map(|peer| peer.address)
    };
    let before = address(&cluster.nodes[at]).await;
    cluster.nodes[at].set("cluster.listen", "127.0.0.1:0");
    cluster.nodes[at].restart().await;
    let other = &cluster.nodes[(at + 1) % 3];
    eventually("another node reaches the new address", async || {
        address(other).await.is_some_and(|now| Some(now) != before)
    })
    .await;
    let node = &cluster.nodes[at];
    eventually("the node is ready", async || {
        node.visitor().get("/readyz").await.status() == StatusCode::OK
    })
    .await;
    assert!(ada.moved_to(node).is_signed_in().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn token_admits_one_node_and_founds_no_cluster() {
    let cluster = TestCluster::start(1).await;
    let token = cluster.nodes[0].token().await;
    let mut second = TestNode::joining(&token, &[], cluster.nodes[0].clock.clone()).await;
    second.restart().await;
    assert_eq!(
        second.peers().await.len(),
        2,
        "a restarted member ignores its token"
    );
    let mut late = TestNode::unopened(&token);
    let refused = late
        .try_open()
        .await
        .expect_err("join with a used token")
        .to_string();
    assert!(refused.contains("hint: "), "{refused}");
    assert!(
        !late.data().join("log.redb").exists(),
        "the refused node founded no cluster"
    );
    let mut other = TestNode::start().await;
    other.stop().await;
    other.token = Some(token);
    let refused = other
        .try_open()
        .await
        .expect_err("join with a member of another cluster")
        .to_string();
    assert!(
        refused.starts_with("the data directory holds a node of another cluster"),
        "{refused}"
    );
    eventually("the cluster has a leader", async || {
        let peers = cluster.nodes[0].peers().await;
        peers.iter().any(|peer| peer.role == Role::Leader)
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn commands_find_accounts_created_on_other_nodes() {
    let cluster = TestCluster::start(2).await;
    for n in 0..20 {
        let email = format!("ada{n}@example.com");
        let session = cluster.nodes[n % 2].person(&email).await;
        let shown = cluster.nodes[(n + 1) % 2]
            .ask(UserRequest::Show {
                email,
                with_open_apps: false,
            })
            .await;
        assert!(matches!(shown, Ok(ControlResponse::User(_))), "{shown:?}");
        drop(session);
    }
    let response = cluster.nodes[1].visitor().get("/api/v1/session").await;
    assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
    assert!(body(response).await["detail"].is_string());
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn node_follows_leader_that_joined_during_its_absence() {
    let mut cluster = TestCluster::tuned(3, tuning::automatic_elections(), &[]).await;
    let ada = cluster.nodes[0].person("ada@example.com").await;
    cluster.nodes[2].stop().await;
    let stopped = cluster.nodes.remove(2);
    cluster.grow().await;
    let id = cluster.nodes[2].id().await;
    assert_eq!(
        cluster.nodes[0].ask(ClusterRequest::Transfer { id }).await,
        Ok(ControlResponse::Done)
    );
    cluster.nodes.push(stopped);
    cluster.nodes[3].restart().await;
    let node = &cluster.nodes[3];
    eventually("the node is ready", async || {
        node.visitor().get("/readyz").await.status() == StatusCode::OK
    })
    .await;
    assert!(ada.moved_to(node).is_signed_in().await);
    assert_eq!(node.peers().await.len(), 4);
}
