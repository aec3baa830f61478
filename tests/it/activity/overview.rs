//! Overview: the first steps follow what the admin does, and the page warns before a quorum is lost.

use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};

use super::pages::{add_wiki, find_link, read};
use super::{BEHIND_PROXY, admin, wait_for_events};
use crate::harness::{TestCluster, TestNode};

#[tokio::test]
async fn successful_try_ticks_the_first_app() {
    let node = TestNode::with(&[BEHIND_PROXY]).await;
    add_wiki(&node).await;
    let mut ada = admin(&node).await;
    let started = ada.get("/admin/app/try?name=wiki").await;
    let location = started.headers()[LOCATION].to_str().expect("read the URL");
    // a browser adds the path `/`
    let url = reqwest::Url::parse(location).expect("parse the URL");
    let check = ada
        .request(Method::GET, "/api/authz/forward-auth")
        .header("accept", "text/html")
        .header("x-original-url", url.as_str())
        .header("x-original-method", "GET");
    let answer = check.send().await.expect("ask the node");
    assert_eq!(answer.status(), StatusCode::FOUND);
    wait_for_events(&node, &["--app", "wiki", "--action", "entered"], 1).await;
    let page = read(&mut ada, "/admin").await;
    assert!(page.contains("Your first app works."), "{page}");
}

#[tokio::test]
async fn chosen_steps_stay_and_hidden_ones_come_back() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    read(&mut ada, "/admin?setup=sign-in").await;
    assert!(read(&mut ada, "/admin").await.contains("Set up sign-in"));
    ada.form("/admin/setup/hide", &[]).await;
    assert!(!read(&mut ada, "/admin").await.contains("Hide the steps"));
    let show = find_link(&mut ada, "/admin", "Show the first steps").await;
    read(&mut ada, &show).await;
    assert!(read(&mut ada, "/admin").await.contains("Hide the steps"));
}

#[tokio::test(flavor = "multi_thread")]
async fn overview_says_when_no_further_voter_may_fail() {
    const WARNING: &str = "If one more voting node fails";
    let mut cluster = TestCluster::start(3).await;
    let leader = cluster.leader().await;
    let mut ada = admin(&cluster.nodes[leader]).await;
    assert!(!read(&mut ada, "/admin").await.contains(WARNING));
    cluster.nodes[(leader + 1) % 3].stop().await;
    assert!(read(&mut ada, "/admin").await.contains(WARNING));
}
