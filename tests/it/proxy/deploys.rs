//! Deploys: `app set --wait` changes nothing until the new version is healthy on every node.

use std::process::{Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;

use super::instances::{Service, deploy, text};
use super::*;
use crate::harness::{TestCluster, eventually};

async fn starting_service() -> Arc<Service> {
    let service = Service::start().await;
    service.is_ready.store(false, SeqCst);
    service
}

fn deploy_args(new: &Service) -> Vec<&str> {
    vec![
        "app",
        "set",
        "wiki",
        "--health=/ready",
        "--wait",
        "--upstream",
        &new.url,
    ]
}

async fn await_probe(service: &Service) {
    service.probes.lock().clear();
    eventually("a probe arrives", async || {
        !service.probes.lock().is_empty()
    })
    .await;
}

#[tokio::test]
async fn old_version_serves_until_new_is_healthy() {
    let old = Service::start().await;
    let (node, ada) = site(&old.url).await;
    let new = starting_service().await;
    let args = deploy_args(&new);
    let get_ready = async {
        await_probe(&new).await;
        assert_eq!(text(get(&ada, "/")).await, old.url);
        new.is_ready.store(true, SeqCst);
    };
    tokio::join!(node.done(&args), get_ready);
    assert_eq!(text(get(&ada, "/")).await, new.url);
    assert!(old.probes.lock().is_empty(), "the health path is new");
    node.done(&["settings", "undo"]).await;
    assert_eq!(text(get(&ada, "/")).await, old.url);
}

#[tokio::test]
async fn failed_or_killed_deploy_changes_nothing() {
    let old = Service::start().await;
    let (node, ada) = site(&old.url).await;
    let history = node.done(&["settings", "history", "--json"]).await;
    let new = starting_service().await;
    let args = deploy_args(&new);
    let refusal = node
        .refused(&[&args[..], &["--wait-timeout=0"]].concat())
        .await;
    assert!(refusal.contains("status 503"), "{refusal}");

    let mut command = Command::new(env!("CARGO_BIN_EXE_sojourn"));
    command
        .env_clear()
        .arg("--data")
        .arg(node.data())
        .args(&args);
    let mut child = command
        .stderr(Stdio::null())
        .spawn()
        .expect("run the binary");
    await_probe(&new).await;
    child.kill().expect("kill the command");
    child.wait().expect("wait for the command");
    new.is_ready.store(true, SeqCst);
    assert_eq!(node.done(&["settings", "history", "--json"]).await, history);
    assert_eq!(text(get(&ada, "/")).await, old.url);
    assert!(new.take().is_empty());
}

#[tokio::test]
async fn slower_of_two_deploys_fails() {
    let (node, ada) = site(&Service::start().await.url).await;
    let slow = starting_service().await;
    let fast = Service::start().await;
    let args = deploy_args(&slow);
    let overtake = async {
        await_probe(&slow).await;
        // a name, whose IPv6 address is of no use
        deploy(
            &node,
            &[&fast.url.replace("127.0.0.1", "localhost")],
            &["--wait"],
        )
        .await;
        slow.is_ready.store(true, SeqCst);
    };
    let (refusal, ()) = tokio::join!(node.refused(&args), overtake);
    assert!(refusal.contains("apps.wiki.upstream"), "{refusal}");
    assert_eq!(text(get(&ada, "/")).await, fast.url);
}

#[tokio::test(flavor = "multi_thread")]
async fn deploy_needs_the_probe_of_every_node() {
    let mut cluster = TestCluster::with(2, &SETTINGS).await;
    cluster.nodes[1].set("proxy.networks", "127.0.0.2");
    cluster.nodes[1].restart().await;
    let node = &cluster.nodes[0];
    node.done(&["app", "add", "wiki", "--url", "http://wiki.example.com"])
        .await;
    let new = Service::start().await;
    let args = [&deploy_args(&new)[..], &["--wait-timeout=0"]].concat();
    let names_cause = async || {
        node.refused(&args)
            .await
            .contains("127.0.0.1 is not in proxy.networks")
    };
    eventually("the other node answers", names_cause).await;
}

#[tokio::test]
async fn server_error_stops_a_deploy_without_health_path() {
    let (node, _) = site(&Service::start().await.url).await;
    node.done(&["app", "add", "shop", "--url=http://shop.example.com/busy"])
        .await;
    let new = Service::start().await;
    let command = format!(
        "app set shop --upstream {} --wait --wait-timeout=0",
        new.url
    );
    let refusal = node.refused(&Vec::from_iter(command.split(' '))).await;
    assert!(refusal.contains("status 503 (--health"), "{refusal}");
}
