//! Idle sessions: the idle timeout signs nobody out of an app, and everything else still does.

use reqwest::StatusCode;
use serde_json::{Value, json};
use sojourn_store::jobs::Job;

use super::logout::{DAY_SECS, LogoutEndpoint, assert_signed_out, sign_out};
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::fixtures::redis::connect;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

/// Longer than the idle timeout, and than the time for which other expired sessions are kept.
const IDLE_SECS: i64 = 2 * 3_600;

/// Ada works in an app, and her session at Sojourn has reached its idle timeout.
struct Office {
    node: TestNode,
    endpoint: LogoutEndpoint,
    app: TestApp,
    ada: TestBrowser,
    tokens: Value,
}

impl Office {
    async fn start() -> Self {
        let settings = [("public_url", PUBLIC_URL), ("redis.listen", "127.0.0.1:0")];
        let node = TestNode::with(&settings).await;
        node.add_account(ADA).await;
        let endpoint = LogoutEndpoint::start().await;
        let app = endpoint.add_app(&node, "wiki").await;
        let mut office = Self {
            ada: node.visitor(),
            tokens: Value::Null,
            node,
            endpoint,
            app,
        };
        office.sign_in().await;
        office.pause().await;
        office
    }

    async fn sign_in(&mut self) {
        self.ada = self.node.visitor();
        self.tokens = self.app.sign_in(&mut self.ada).await;
    }

    async fn pause(&mut self) {
        self.node.pass(IDLE_SECS);
        self.assert_stays().await;
    }

    async fn assert_stays(&mut self) {
        self.node.run_job(Job::Logouts).await;
        assert!(self.endpoint.tokens.lock().is_empty());
        let refreshed = self.app.refresh(&self.tokens).await;
        assert_eq!(refreshed.status(), StatusCode::OK);
        let user = self.app.userinfo(&body(refreshed).await).await;
        assert_eq!(user.status(), StatusCode::OK);
        assert!(!self.ada.is_signed_in().await);
    }

    async fn assert_leaves(&self, why: &str) {
        assert_signed_out(&self.app, &self.tokens, why).await;
        self.endpoint
            .receive(&self.node, &self.app, &self.tokens)
            .await;
    }

    async fn list(&self, options: &[&str]) -> Vec<Value> {
        let command = [&["session", "list", "--json"], options].concat();
        serde_json::from_str(&self.node.done(&command).await).expect("parse the list")
    }

    async fn handle(&self) -> String {
        let listed = self.list(&["--user", ADA]).await;
        let idle = listed.iter().find(|session| session["idle"] == true);
        let handle = idle.and_then(|session| session["handle"].as_str());
        handle.expect("find the idle session").to_owned()
    }
}

#[tokio::test]
async fn grant_lasts_until_the_sessions_lifetime() {
    let mut office = Office::start().await;
    assert_eq!(office.tokens["expires_in"], 1_200);
    // a session without grants is not kept
    office.node.person_again(ADA).await;
    office.pause().await;
    office.node.restart().await;
    office.app = office.app.at_url(&office.node.url);
    office.ada = office.ada.moved_to(&office.node);
    office.pause().await;
    for options in [&[][..], &["--user", ADA]] {
        let listed = office.list(options).await;
        assert_eq!(listed.len(), 1);
        assert_eq!(listed[0]["idle"], true);
        assert_eq!(listed[0]["expires"], listed[0]["absolute"]);
    }
    office.node.pass(DAY_SECS - 3 * IDLE_SECS);
    office.assert_leaves("its lifetime").await;
    assert_eq!(office.list(&[]).await, [] as [Value; 0]);
}

#[tokio::test]
async fn operator_revokes_an_idle_session() {
    let mut office = Office::start().await;
    let handle = office.handle().await;
    let shown = office.node.done(&["session", "show", &handle]).await;
    assert!(shown.contains("idle timeout"), "{shown}");
    for selector in [&[handle.as_str()][..], &["--user", ADA]] {
        let command = [&["session", "revoke"], selector].concat();
        assert_eq!(office.node.done(&command).await, "ended 1 session\n");
        office.assert_leaves(selector[0]).await;
        assert_eq!(office.list(&[]).await, [] as [Value; 0]);
        office.sign_in().await;
        office.pause().await;
    }
    office.node.done(&["user", "disable", ADA]).await;
    office.assert_leaves("disabled").await;
}

#[tokio::test]
async fn same_browser_ends_its_idle_session() {
    let mut office = Office::start().await;
    sign_out(&mut office.ada).await;
    office.assert_leaves("the API").await;

    office.sign_in().await;
    office.pause().await;
    assert_eq!(office.ada.page("/logout").await.0, StatusCode::OK);
    office.assert_stays().await;
    office.ada.form("/logout", &[]).await;
    office.assert_leaves("the page").await;

    office.sign_in().await;
    office.pause().await;
    office.ada.sign_in(ADA, PASSWORD).await;
    office.assert_leaves("a new sign-in").await;
}

#[tokio::test]
async fn same_browser_ends_an_idle_session_whose_cookie_was_replaced() {
    let mut office = Office::start().await;
    for signs_in in [false, true] {
        let idle_cookie = office.ada.session_cookie().to_owned();
        office.ada.patch(&json!({"theme": "dark"})).await;
        assert_ne!(office.ada.session_cookie(), idle_cookie);
        office.assert_stays().await;
        if signs_in {
            office.ada.sign_in(ADA, PASSWORD).await;
        } else {
            office.ada.form("/logout", &[]).await;
        }
        office.assert_leaves("the same browser").await;
        office.sign_in().await;
        office.pause().await;
    }
}

#[tokio::test]
async fn other_browser_ends_an_idle_session() {
    let mut office = Office::start().await;
    let mut other = office.node.person_again(ADA).await;
    let handle = office.handle().await;
    assert!(other.page("/account/sessions").await.1.contains(&handle));
    other.delete(&format!("/api/v1/sessions/{handle}")).await;
    office.assert_leaves("its handle").await;

    office.sign_in().await;
    office.pause().await;
    let mut other = office.node.person_again(ADA).await;
    let ended = body(other.delete("/api/v1/sessions?others=true").await).await;
    assert_eq!(ended, json!({"ended": 1}));
    office.assert_leaves("all others").await;
}

#[tokio::test]
async fn app_ends_an_idle_session_with_its_id_token() {
    let mut office = Office::start().await;
    // any page can send the browser there, so it asks
    office.ada.get("/oauth/logout").await;
    for has_cookie in [true, false] {
        office.assert_stays().await;
        let hint = office.tokens["id_token"].as_str().expect("read the token");
        if !has_cookie {
            office.ada.cookies.clear();
        }
        let path = format!("/oauth/logout?id_token_hint={hint}");
        office.ada.get(&path).await;
        office.assert_leaves("the app").await;
        office.sign_in().await;
        office.pause().await;
    }
}

#[tokio::test]
async fn session_with_new_id_outlasts_its_idle_timeout() {
    let mut office = Office::start().await;
    sign_out(&mut office.ada).await;
    office.assert_leaves("signed out").await;
    office.sign_in().await;
    office.ada.sign_in(ADA, PASSWORD).await;
    office.ada.delete("/api/v1/sessions?others=true").await;
    office.pause().await;
    sign_out(&mut office.ada).await;
    office.assert_leaves("signed out").await;
}

#[tokio::test]
async fn published_expiry_keeps_an_idle_session() {
    let mut office = Office::start().await;
    let password = office.node.app("shop", "sess:").await;
    let mut redis = connect(&office.node).await;
    redis.run(&["AUTH", "shop", &password]).await;
    let enabled = redis.run_line("CONFIG SET notify-keyspace-events Ex").await;
    assert_eq!(enabled, "+OK");
    office.node.run_job(Job::ExpiryEvents).await;
    office.pause().await;
    sign_out(&mut office.ada).await;
    office.assert_leaves("signed out").await;
}
