//! Stolen nodes: nothing in a node's data directory works after `cluster remove --stolen`.
//!
//! The thief is a node that runs on a copy of that directory. `certificates::stolen` covers the CA.

use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use reqwest::StatusCode;
use ring::hmac;
use serde_json::Value;
use sojourn_store::jobs::Job;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::Key;

use crate::cluster::restore::link_path;
use crate::fixtures::incidents::REPORT_UNLISTED;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{
    PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually, free_address, tuning,
};

const ADA: &str = "ada@example.com";
const PUBLIC_URL: (&str, &str) = ("public_url", "http://localhost:3000");

fn read_setting(node: &TestNode, name: &str) -> Option<Vec<u8>> {
    let log = node.running().log();
    let entry = log.state().live_entry(&Key::setting(name), log.now())?;
    Some(entry.value().to_vec())
}

async fn published_keys(node: &TestNode) -> Vec<Value> {
    let set = body(node.visitor().get("/oauth/jwks").await).await;
    set["keys"].as_array().expect("list the keys").clone()
}

/// The same browser, with a session cookie that the thief has signed.
fn forge_cookie(thief: &TestNode, browser: &TestBrowser) -> TestBrowser {
    let secret = read_setting(thief, "cookie_secret").expect("find the secret");
    let key = hmac::Key::new(hmac::HMAC_SHA256, &secret);
    let signature = STANDARD_NO_PAD.encode(hmac::sign(&key, browser.sid().as_bytes()));
    let signature = utf8_percent_encode(&signature, NON_ALPHANUMERIC).to_string();
    let mut forged = browser.clone();
    for (_, value) in &mut forged.cookies {
        if value.as_str() == browser.session_cookie() {
            *value = format!("s%3A{}.{signature}", browser.sid());
        }
    }
    forged
}

/// What the thief has copied or made.
struct Loot {
    thief: TestNode,
    browser: TestBrowser,
    link: String,
    app: TestApp,
    copied_tokens: Value,
    made_tokens: Value,
}

impl Loot {
    /// The node is still alone, so that the copy has a quorum.
    async fn take(node: &mut TestNode) -> Self {
        let mut browser = node.approved(ADA).await;
        let app = TestApp::add(node, "wiki").await;
        let offline = [("scope", "openid offline_access")];
        let arrival = app.authorize(&mut browser, &offline).await;
        let copied_tokens = body(app.redeem(arrival.code(), &[]).await).await;
        node.stop().await;
        let mut thief = TestNode::unopened("");
        thief.token = None;
        thief.set(PUBLIC_URL.0, PUBLIC_URL.1);
        let copied = Command::new("cp")
            .arg("-a")
            .args([node.data(), thief.data()])
            .status();
        assert!(copied.expect("copy the data directory").success());
        // in this order, because a copy exits if it finds the original
        thief.restart().await;
        node.restart().await;
        // both raise the epoch of the address, which the link contains
        let invite = ["user", "invite", "eve@example.com"];
        node.done(&invite).await;
        let link = link_path(&thief.done(&invite).await);
        let made_tokens = body(app.at_url(&thief.url).refresh(&copied_tokens).await).await;
        Self {
            browser: forge_cookie(&thief, &browser),
            thief,
            link,
            app,
            copied_tokens,
            made_tokens,
        }
    }

    /// Whether the node accepts the cookie, the link, both access tokens, the refresh token and the key.
    async fn try_at(&self, node: &TestNode) -> [bool; 6] {
        let log = node.running().log();
        eventually("the node has caught up", async || {
            log.refresh().await.is_ok()
        })
        .await;
        let app = self.app.at_url(&node.url);
        let key = published_keys(&self.thief).await.remove(0);
        let is_accepted = |status: StatusCode| {
            assert!(!status.is_server_error(), "{status}");
            status == StatusCode::OK
        };
        [
            self.browser.moved_to(node).is_signed_in().await,
            is_accepted(node.visitor().page(&self.link).await.0),
            is_accepted(app.userinfo(&self.copied_tokens).await.status()),
            is_accepted(app.userinfo(&self.made_tokens).await.status()),
            is_accepted(app.refresh(&self.copied_tokens).await.status()),
            published_keys(node).await.contains(&key),
        ]
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn stolen_secrets_fail_while_site_is_absent() {
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::StolenNodes);
    let mut cluster = TestCluster::tuned(1, tuning, &[PUBLIC_URL]).await;
    let loot = Loot::take(&mut cluster.nodes[0]).await;
    for _ in 0..3 {
        cluster.grow().await;
    }
    let [shop, first, second, operator] = &mut cluster.nodes[..] else {
        panic!("expected four voters");
    };
    let site = &mut TestNode::unopened(&shop.token().await);
    site.is_learner = true;
    site.set(PUBLIC_URL.0, PUBLIC_URL.1);
    site.set("cluster.listen", &free_address().to_string());
    site.restart().await;
    assert_eq!(loot.try_at(site).await, [true; 6]);
    let first_id = first.id().await.to_string();
    let second_id = second.id().await.to_string();
    let shop_id = shop.id().await.to_string();
    let site_id = site.id().await.to_string();
    shop.done(&["cluster", "transfer", &first_id]).await;
    shop.stop().await;
    site.stop().await;

    // one leader records the theft, and only the next one runs the job
    let remove = ["cluster", "remove", &shop_id, "--stolen"];
    let change_leader = async {
        let is_recorded = async || read_setting(operator, "stolen_nodes").is_some();
        eventually("the theft is recorded", is_recorded).await;
        first.done(&["cluster", "transfer", &second_id]).await;
        second.schedule_job(Job::StolenNodes);
    };
    let _may_fail_in_the_election = tokio::join!(operator.run_with(&remove, ""), change_leader);
    let output = operator.done(&remove).await;
    assert!(output.contains(&format!("node {site_id} (")), "{output}");
    assert!(output.contains("rotate the cluster secret"), "{output}");
    for node in [&*first, &*second, &*operator] {
        assert_eq!(loot.try_at(node).await, [false; 6]);
    }
    let refusal = operator.refused(&["cluster", "token"]).await;
    assert!(refusal.contains("being rotated"), "{refusal}");
    let mut ada = operator.person_again(ADA).await;
    assert!(!forge_cookie(&loot.thief, &ada).is_signed_in().await);
    let app = loot.app.at_url(&operator.url);
    app.verify(&app.sign_in(&mut ada).await["id_token"]).await;

    site.restart().await;
    assert_eq!(loot.try_at(site).await, [false; 6]);
    let is_over = async || !operator.done(&remove).await.contains("in progress");
    eventually("nothing is in progress", is_over).await;
    assert!(
        ada.moved_to(site).is_signed_in().await,
        "a repetition has signed Ada out"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn theft_during_rotation_causes_another_rotation() {
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::SecretRotation);
    let node = TestNode::tuned(tuning, &[]).await;
    let log = node.running().log();
    let started = log.rotate_away_from(&log.newest_authority()).await;
    started.expect("start a rotation");
    let known = log.newest_authority();
    let resume = async {
        let is_recorded = async || read_setting(&node, "stolen_nodes").is_some();
        eventually("the theft is recorded", is_recorded).await;
        log.jobs().schedule(Job::SecretRotation);
    };
    tokio::join!(node.done(&REPORT_UNLISTED), resume);
    eventually("another rotation follows", async || {
        log.newest_authority() != known
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn removed_node_is_not_confused_with_replacement() {
    let mut cluster = TestCluster::with(2, &[("cluster.name", "shop")]).await;
    let id = cluster.nodes[1].id().await.to_string();
    eventually("both nodes have published their names", async || {
        for node in &cluster.nodes {
            node.run_job(Job::Status).await;
        }
        cluster.nodes[0].running().log().node_names().len() == 2
    })
    .await;
    cluster.nodes[0].done(&["cluster", "remove", &id]).await;
    cluster.nodes.remove(1).stop().await;
    cluster.grow().await;
    cluster.nodes[1].run_job(Job::Status).await;
    let core = &cluster.nodes[0];
    let mut ada = core.approved(ADA).await;
    let own_id = core.id().await.to_string();
    let removed = format!("{id} (removed)");
    for (called, reason) in [
        ("shop", removed.as_str()),
        ("7", "no node is called"),
        (own_id.as_str(), "another node"),
    ] {
        let refusal = core
            .refused(&["cluster", "remove", called, "--stolen"])
            .await;
        assert!(refusal.contains(reason), "{refusal}");
    }
    assert!(ada.is_signed_in().await);
    core.done(&["cluster", "remove", &id, "--stolen"]).await;
    assert!(!ada.is_signed_in().await);
    assert_eq!(core.peers().await.len(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn only_theft_revokes_sessions_under_configured_secret() {
    let secret = "kT9vQ2xLm7RbW4zNc8YdH3sJf6PgA1eUo5iVq0XtBwZ";
    let node = TestNode::with(&[
        ("sessions.secrets", secret),
        ("redis.listen", "127.0.0.1:0"),
        ("redis.password", PASSWORD),
    ])
    .await;
    let mut ada = node.approved(ADA).await;
    let mut redis = RespClient::connect(node.redis()).await;
    assert_eq!(redis.run(&["AUTH", PASSWORD]).await, "+OK");
    let order = format!(r#"{{"user_id":{}}}"#, node.account(ADA).await["id"]);
    assert_eq!(redis.run(&["SET", "shop:order", &order]).await, "+OK");

    let old = published_keys(&node).await;
    node.done(&["cluster", "rotate-signing-keys"]).await;
    let new = published_keys(&node).await;
    assert!(new.len() == 1 && new != old, "{new:?}");
    assert!(ada.is_signed_in().await);

    let output = node.done(&REPORT_UNLISTED).await;
    assert!(!ada.is_signed_in().await);
    assert_eq!(redis.run(&["EXISTS", "shop:order"]).await, ":1");
    for listed in ["sessions.secrets", "redis.password", "TOTP"] {
        assert!(output.contains(listed), "{output}");
    }
    assert!(!output.contains(secret));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow (.ci/run)"]
async fn site_removes_another_site_before_it_records_the_theft() {
    let mut tuning = tuning::usual();
    tuning.log.unscheduled_jobs.push(Job::StolenNodes);
    let cluster = TestCluster::tuned(1, tuning, &[]).await;
    let core = &cluster.nodes[0];
    let mut sites = Vec::new();
    for _ in 0..2 {
        let mut site = TestNode::unopened(&core.token().await);
        site.is_learner = true;
        site.restart().await;
        sites.push(site);
    }
    let id = sites[0].id().await.to_string();
    sites[0].stop().await;
    let remove = ["cluster", "remove", &id, "--stolen"];
    let count_members = async {
        let is_recorded = async || read_setting(core, "stolen_nodes").is_some();
        eventually("the theft is recorded", is_recorded).await;
        let count = core.running().log().member_count();
        core.running().log().jobs().schedule(Job::StolenNodes);
        count
    };
    let (_, count) = tokio::join!(sites[1].done(&remove), count_members);
    assert_eq!(count, 2);
}
