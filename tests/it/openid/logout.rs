//! Logout: an app hears of each session that has ended, for whatever reason, and can end one
//! itself.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use parking_lot::Mutex;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sojourn_control::SessionRequest;
use sojourn_control::protocol::OauthDetails;
use sojourn_store::jobs::Job;

use super::node;
use crate::fixtures::devices::AuthenticatorApp;
use crate::fixtures::openid::client::{TestApp, follow, hidden_fields};
use crate::fixtures::openid::server::start_server;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::flood::{Flood, FloodServer};
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode};

const LOGOUT_EVENT: &str = "http://schemas.openid.net/event/backchannel-logout";
/// Where the app wants the browser after a logout.
pub const GOODBYE: &str = "https://wiki.example.com/goodbye";
/// The lifetime of sessions, in seconds.
pub const DAY_SECS: i64 = 86_400;

/// The URL at which an app receives logout tokens.
pub struct LogoutEndpoint {
    url: String,
    pub tokens: Arc<Mutex<Vec<Value>>>,
    pub is_down: Arc<AtomicBool>,
    /// How many tokens arrived while it was down.
    refused: Arc<AtomicUsize>,
}

impl LogoutEndpoint {
    pub async fn start() -> Self {
        let tokens = Arc::<Mutex<Vec<Value>>>::default();
        let is_down = Arc::default();
        let refused = Arc::default();
        let endpoint = Self {
            url: String::new(),
            tokens,
            is_down,
            refused,
        };
        let tokens = endpoint.tokens.clone();
        let is_down = endpoint.is_down.clone();
        let refused = endpoint.refused.clone();
        let url = start_server(move |request| {
            if is_down.load(Ordering::SeqCst) {
                refused.fetch_add(1, Ordering::SeqCst);
                return (503, Value::Null);
            }
            tokens.lock().push(json!(request.fields["logout_token"]));
            (200, Value::Null)
        });
        Self {
            url: url.await,
            ..endpoint
        }
    }

    /// An app that uses it.
    pub async fn add_app(&self, node: &TestNode, id: &str) -> TestApp {
        let logout_url = format!("{}/logout", self.url);
        let post_logout_urls = vec![GOODBYE.to_owned()];
        TestApp::with(
            node,
            id,
            OauthDetails {
                logout_url,
                post_logout_urls,
                ..OauthDetails::default()
            },
        )
        .await
    }

    /// Has the leader send a logout token, and checks that it ends the session
    /// for which the app got these tokens.
    pub async fn receive(&self, leader: &TestNode, app: &TestApp, tokens: &Value) {
        leader.run_job(Job::Logouts).await;
        let token = self.tokens.lock().remove(0);
        let (claims, header) = app.verify(&token).await;
        let (expected, _) = app.verify(&tokens["id_token"]).await;
        assert_eq!(header["typ"], "logout+jwt");
        for name in ["iss", "aud", "sid"] {
            assert_eq!(claims[name], expected[name], "{name}");
        }
        assert_eq!(claims["events"], json!({LOGOUT_EVENT: {}}));
        let seconds = |claims: &Value, name: &str| claims[name].as_i64().expect("read a time");
        assert!(seconds(&claims, "iat") >= seconds(&expected, "iat"));
        assert!(seconds(&claims, "exp") > seconds(&claims, "iat"));
        assert!(claims["jti"].is_string() && claims["nonce"].is_null());
        // some apps would end all sessions of this user
        assert!(claims["sub"].is_null());
    }
}

pub async fn assert_signed_out(app: &TestApp, tokens: &Value, why: &str) {
    assert_eq!(
        app.userinfo(tokens).await.status(),
        StatusCode::UNAUTHORIZED,
        "{why}"
    );
    assert_eq!(
        app.refresh(tokens).await.status(),
        StatusCode::BAD_REQUEST,
        "{why}"
    );
}

pub async fn sign_out(browser: &mut TestBrowser) {
    assert_eq!(
        browser.post("/api/v1/signout", &json!({})).await.status(),
        StatusCode::NO_CONTENT
    );
}

#[tokio::test]
async fn apps_hear_of_every_ended_session() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    for why in [
        "signed out",
        "an operator",
        "its lifetime",
        "a new password",
    ] {
        let mut ada = node.visitor();
        let tokens = app.sign_in(&mut ada).await;
        assert_eq!(
            app.userinfo(&tokens).await.status(),
            StatusCode::OK,
            "{why}"
        );
        match why {
            "signed out" => sign_out(&mut ada).await,
            "an operator" => {
                node.ask(SessionRequest::RevokeUser { email: ADA.into() })
                    .await
                    .expect("end the sessions");
            }
            "its lifetime" => node.pass(DAY_SECS),
            _ => {
                let mut other = node.person_again(ADA).await;
                let passwords =
                    json!({"current_password": PASSWORD, "new_password": "another horse battery"});
                assert_eq!(
                    other.post("/api/v1/password", &passwords).await.status(),
                    StatusCode::NO_CONTENT
                );
            }
        }
        assert_signed_out(&app, &tokens, why).await;
        endpoint.receive(&node, &app, &tokens).await;
    }
    node.run_job(Job::Logouts).await;
    assert_eq!(
        endpoint.tokens.lock().len(),
        0,
        "the app heard twice of one session"
    );
}

#[tokio::test]
async fn app_hears_of_logout_after_its_outage() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let other_endpoint = LogoutEndpoint::start().await;
    let other = other_endpoint.add_app(&node, "shop").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let others = other.sign_in(&mut ada).await;
    endpoint.is_down.store(true, Ordering::SeqCst);
    sign_out(&mut ada).await;
    other_endpoint.receive(&node, &other, &others).await;
    for (attempts, pause_secs) in [(1, 2), (2, 4), (3, 8)] {
        node.run_job(Job::Logouts).await;
        assert_eq!(endpoint.refused.load(Ordering::SeqCst), attempts);
        node.pass(pause_secs);
    }
    endpoint.is_down.store(false, Ordering::SeqCst);
    endpoint.receive(&node, &app, &tokens).await;
}

#[tokio::test]
async fn flooding_logout_url_stops_no_other_logout() {
    let node = node().await;
    let mut ada = node.visitor();
    let mut servers = Vec::new();
    for (id, flood) in ["nested", "oversized", "endless"]
        .into_iter()
        .zip(Flood::http())
    {
        let server = FloodServer::start("http", flood).await;
        let details = OauthDetails {
            logout_url: format!("{}/logout", server.url),
            ..OauthDetails::default()
        };
        let app = TestApp::with(&node, id, details).await;
        app.sign_in(&mut ada).await;
        servers.push(server);
    }
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let tokens = app.sign_in(&mut ada).await;
    sign_out(&mut ada).await;
    endpoint.receive(&node, &app, &tokens).await;
    for server in servers {
        server.expect_left_within(1 << 20).await;
    }
    assert!(node.person_again(ADA).await.is_signed_in().await);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn new_leader_sends_waiting_logout_tokens() {
    let mut cluster = TestCluster::with(3, &[("public_url", PUBLIC_URL)]).await;
    let endpoint = LogoutEndpoint::start().await;
    endpoint.is_down.store(true, Ordering::SeqCst);
    let leader = cluster.leader().await;
    let follower = &cluster.nodes[(leader + 1) % 3];
    follower.add_account(ADA).await;
    let app = endpoint.add_app(follower, "wiki").await;
    let mut ada = follower.visitor();
    let tokens = app.sign_in(&mut ada).await;
    sign_out(&mut ada).await;
    cluster.run_job(Job::Logouts).await;
    assert_eq!(endpoint.refused.load(Ordering::SeqCst), 1);
    cluster.nodes[leader].stop().await;
    endpoint.is_down.store(false, Ordering::SeqCst);
    let next = &cluster.nodes[cluster.leader().await];
    endpoint.receive(next, &app, &tokens).await;
}

#[tokio::test]
async fn app_signs_its_user_out() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let other = TestApp::add(&node, "shop").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let others = other.sign_in(&mut ada).await;
    let hint = tokens["id_token"].as_str().expect("read the ID token");
    let path = |goodbye: &str| {
        format!(
            "/oauth/logout?id_token_hint={hint}&post_logout_redirect_uri={goodbye}&state=a%20state"
        )
    };
    let response = ada.get(&path(GOODBYE)).await;
    assert_eq!(follow(&mut ada, response).await.answer["state"], "a state");
    assert!(!ada.is_signed_in().await);
    assert_signed_out(&other, &others, "signed out by another app").await;
    endpoint.receive(&node, &app, &tokens).await;
}

#[tokio::test]
async fn unknown_return_address_still_signs_out() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let hint = tokens["id_token"].as_str().expect("read the ID token");
    let back = "post_logout_redirect_uri=https://evil.example.com/";
    let (_, question) = ada.page(&format!("/oauth/logout?{back}")).await;
    assert!(question.contains("Sign out?") && ada.is_signed_in().await);
    let response = ada
        .get(&format!("/oauth/logout?{back}&id_token_hint={hint}"))
        .await;
    assert_eq!(response.status(), StatusCode::OK);
    assert!(!response.headers().contains_key("refresh"));
    let page = response.text().await.expect("read the page");
    assert!(
        page.contains("You are signed out") && page.contains("sojourn app set wiki"),
        "{page}"
    );
    assert!(!page.contains("href=\"https:"), "{page}");
    assert!(!ada.is_signed_in().await);
    assert_signed_out(&app, &tokens, "signed out").await;
}

#[tokio::test]
async fn second_sign_in_keeps_the_apps() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let first = ada.sid().to_owned();
    let form = [("email", ADA), ("password", PASSWORD), ("remember", "on")];
    ada.form("/login", &form).await;
    assert_ne!(ada.sid(), first);
    // the first session would have ended by now, and with it the entry of the grant
    node.pass(3 * 86_400);
    assert_eq!(app.refresh(&tokens).await.status(), StatusCode::OK);
    node.run_job(Job::Logouts).await;
    assert_eq!(endpoint.tokens.lock().len(), 0);

    node.add_account("bob@example.com").await;
    let form = [("email", "bob@example.com"), ("password", PASSWORD)];
    ada.form("/login", &form).await;
    assert_signed_out(&app, &tokens, "another person signed in").await;
    endpoint.receive(&node, &app, &tokens).await;
}

#[tokio::test]
async fn user_disconnects_one_app() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let other = TestApp::add(&node, "shop").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    let others = other.sign_in(&mut ada).await;
    assert_eq!(
        ada.form("/account/apps/wiki/end", &[]).await.status(),
        StatusCode::SEE_OTHER
    );
    assert_signed_out(&app, &tokens, "disconnected").await;
    endpoint.receive(&node, &app, &tokens).await;
    assert!(ada.is_signed_in().await);
    assert_eq!(other.userinfo(&others).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn logout_without_hint_asks_first() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    app.sign_in(&mut ada).await;
    // an attacker with an account has valid ID tokens, too
    let tokens_of_bob = app
        .sign_in(&mut node.approved("bob@example.com").await)
        .await;
    let hint_of_bob = tokens_of_bob["id_token"]
        .as_str()
        .expect("read the ID token");
    let query_of_bob = format!("?id_token_hint={hint_of_bob}");
    for query in ["", "?client_id=wiki", "?id_token_hint=x", &query_of_bob] {
        let (status, page) = ada.page(&format!("/oauth/logout{query}")).await;
        assert!(
            status == StatusCode::OK && page.contains("Sign out?"),
            "{query}: {status}"
        );
        assert!(ada.is_signed_in().await, "{query}");
    }
    // the form of another site cannot confirm it
    let request = ada
        .request(Method::POST, "/oauth/logout")
        .header("Sec-Fetch-Site", "cross-site");
    ada.send(request.form(&[("confirmed", "yes")])).await;
    assert!(ada.is_signed_in().await);
    let (_, page) = ada.page("/oauth/logout").await;
    let fields = hidden_fields(&page, "/oauth/logout");
    let fields: Vec<_> = fields
        .iter()
        .map(|(name, value)| (name.as_str(), value.as_str()))
        .collect();
    assert_eq!(
        ada.form("/oauth/logout", &fields).await.status(),
        StatusCode::OK
    );
    assert!(!ada.is_signed_in().await);
}

/// Changes after which a session continues under a new id.
async fn change_credentials(ada: &mut TestBrowser, change: &str, node: &TestNode) {
    match change {
        "a first factor" => {
            AuthenticatorApp::add(ada, node.wall_ms()).await;
        }
        "a new password" => {
            let passwords =
                json!({"current_password": PASSWORD, "new_password": "another horse battery"});
            assert_eq!(
                ada.post("/api/v1/password", &passwords).await.status(),
                StatusCode::NO_CONTENT
            );
        }
        _ => assert_eq!(
            ada.delete("/api/v1/sessions?others=true").await.status(),
            StatusCode::OK
        ),
    }
}

#[tokio::test]
async fn apps_stay_signed_in_when_session_id_changes() {
    let node = node().await;
    let endpoint = LogoutEndpoint::start().await;
    let app = endpoint.add_app(&node, "wiki").await;
    let mut ada = node.visitor();
    let tokens = app.sign_in(&mut ada).await;
    for change in [
        "the end of other sessions",
        "a new password",
        "a first factor",
    ] {
        let sid = ada.sid().to_owned();
        change_credentials(&mut ada, change, &node).await;
        assert_ne!(ada.sid(), sid, "{change}");
        assert_eq!(
            app.userinfo(&tokens).await.status(),
            StatusCode::OK,
            "{change}"
        );
        assert_eq!(
            app.refresh(&tokens).await.status(),
            StatusCode::OK,
            "{change}"
        );
    }
    let (_, page) = ada.page("/account/apps").await;
    assert!(
        page.contains("wiki") && page.contains("This session"),
        "{page}"
    );
    node.run_job(Job::Logouts).await;
    assert_eq!(
        endpoint.tokens.lock().len(),
        0,
        "the app was told that a live session has ended"
    );
    // the app knows only the first session
    sign_out(&mut ada).await;
    endpoint.receive(&node, &app, &tokens).await;
    assert_signed_out(&app, &tokens, "signed out").await;
}

#[tokio::test]
async fn new_password_ends_older_codes() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let arrival = app.authorize(&mut ada, &[]).await;
    change_credentials(&mut ada, "a new password", &node).await;
    assert_eq!(
        app.redeem(arrival.code(), &[]).await.status(),
        StatusCode::BAD_REQUEST
    );
    let arrival = app.authorize(&mut ada, &[]).await;
    assert_eq!(
        app.redeem(arrival.code(), &[]).await.status(),
        StatusCode::OK
    );
}
