//! Lifetimes: the idle timeout, the absolute lifetime and "remember me".

use reqwest::header::SET_COOKIE;
use reqwest::{Response, StatusCode};
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestNode, body, eventually};

const HOUR: i64 = 3_600;
const DAY: i64 = 24 * HOUR;
/// How far past the idle timeout a session may live, with the default timeout of one hour.
const SLACK: i64 = 60;

async fn expires_in(visitor: &mut TestBrowser) -> i64 {
    visitor.session().await.expect("read the session")["expires_in"]
        .as_i64()
        .expect("read the seconds")
}

/// Uses a session until its expiry is extended to `expected` seconds.
async fn use_session(visitor: &mut TestBrowser, expected: i64) {
    eventually("the session is extended", async || {
        expires_in(visitor).await == expected
    })
    .await;
}

async fn is_live(visitor: &TestBrowser) -> bool {
    visitor.clone().session().await.is_some()
}

#[tokio::test]
async fn unused_session_ends_after_idle_timeout() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    assert_eq!(expires_in(&mut ada).await, HOUR);
    node.pass(HOUR + SLACK - 1);
    let mut bob = node.person("bob@example.com").await;
    node.pass(1);
    assert!(!is_live(&ada).await);
    assert_eq!(ada.get("/profile").await.status(), StatusCode::UNAUTHORIZED);
    node.pass(HOUR - 1);
    assert!(bob.is_signed_in().await, "idle for less than the timeout");
}

#[tokio::test]
async fn session_ends_within_slack_of_idle_timeout() {
    let node = TestNode::start().await;
    let people = [
        node.person("ada@example.com").await,
        node.person("bob@example.com").await,
    ];
    node.pass(HOUR - 1);
    assert!(is_live(&people[0]).await);
    node.pass(SLACK);
    assert!(
        is_live(&people[1]).await,
        "one second before the end of the slack"
    );
    let other = TestNode::start().await;
    let carol = other.person("carol@example.com").await;
    other.pass(HOUR + SLACK);
    assert!(!is_live(&carol).await, "the slack has passed");
}

#[tokio::test]
async fn use_extends_session() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    for _ in 0..4 {
        node.pass(HOUR / 2);
        use_session(&mut ada, HOUR).await;
    }
    node.pass(HOUR - 1);
    assert!(ada.is_signed_in().await, "three hours after sign-in");
    let mut anonymous = node.visitor();
    anonymous.patch(&json!({"a": 1})).await;
    node.pass(HOUR / 2);
    use_session(&mut anonymous, HOUR).await;
    node.pass(HOUR - 1);
    assert!(is_live(&anonymous).await);
}

#[tokio::test]
async fn extended_deadline_survives_restart() {
    let mut node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    node.pass(HOUR / 2);
    use_session(&mut ada, HOUR).await;
    node.restart().await;
    node.pass(HOUR - 1);
    assert!(is_live(&ada.moved_to(&node)).await);
}

#[tokio::test]
async fn last_use_before_stop_extends_session() {
    let mut node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    node.pass(HOUR / 2);
    assert!(ada.is_signed_in().await);
    node.restart().await;
    node.pass(HOUR - 1);
    assert!(is_live(&ada.moved_to(&node)).await);
}

#[tokio::test]
async fn use_within_slack_writes_nothing() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    let before = node.status().await.applied;
    node.pass(SLACK - 1);
    for _ in 0..200 {
        assert!(ada.is_signed_in().await);
    }
    assert_eq!(expires_in(&mut ada).await, HOUR - SLACK + 1);
    node.pass(2);
    for _ in 0..200 {
        assert!(ada.is_signed_in().await);
    }
    use_session(&mut ada, HOUR).await;
    let writes = node.status().await.applied - before;
    // one or two renewals, because requests may arrive while the first is written; and cluster
    // time, once a minute
    assert!(
        (1..=4).contains(&writes),
        "{writes} writes for 400 requests"
    );
}

#[tokio::test]
async fn session_ends_at_absolute_lifetime() {
    let node = TestNode::with(&[("sessions.lifetime", "2h")]).await;
    let mut ada = node.person("ada@example.com").await;
    node.pass(HOUR - 600);
    use_session(&mut ada, HOUR).await;
    node.pass(HOUR - 600);
    use_session(&mut ada, 1_200).await;
    node.pass(1_199);
    assert_eq!(expires_in(&mut ada).await, 1);
    assert!(
        ada.is_signed_in().await,
        "one second before the end of the lifetime"
    );
    ada.patch(&json!({"still": "here"})).await;
    ada.form("/pour", &[]).await;
    assert_eq!(
        expires_in(&mut ada).await,
        1,
        "writes do not extend the lifetime"
    );
    node.pass(1);
    assert!(!ada.is_signed_in().await, "ends at the exact second");
    assert!(!is_live(&ada).await);
}

/// The cookies of a session, without the device cookie, which lasts longer.
fn session_cookies(response: &Response) -> Vec<&str> {
    let cookies = response
        .headers()
        .get_all(SET_COOKIE)
        .iter()
        .map(|cookie| cookie.to_str().expect("read the header as text"));
    cookies
        .filter(|cookie| cookie.starts_with("sojourn=") || cookie.starts_with("sojourn-own="))
        .collect()
}

#[tokio::test]
async fn remembered_session_lasts_thirty_days() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let mut ada = node.visitor();
    let form = json!({"email": "ada@example.com", "password": PASSWORD, "remember": true});
    let response = ada.post("/api/v1/signin", &form).await;
    assert!(
        session_cookies(&response)
            .iter()
            .all(|cookie| cookie.contains("; Max-Age=2592000;"))
    );
    assert_eq!(body(response).await["session"]["expires_in"], 30 * DAY);
    node.pass(30 * DAY - 1);
    assert!(ada.is_signed_in().await);
    node.pass(1);
    assert!(!ada.is_signed_in().await);
}

#[tokio::test]
async fn login_page_checkbox_remembers_session() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let fields = [
        ("email", "ada@example.com"),
        ("password", PASSWORD),
        ("remember", "yes"),
    ];
    let response = node.visitor().form("/login", &fields).await;
    let cookies = session_cookies(&response);
    assert!(
        cookies.len() == 2
            && cookies
                .iter()
                .all(|cookie| cookie.contains("; Max-Age=2592000;"))
    );
    let response = node.visitor().form("/login", &fields[..2]).await;
    assert!(
        session_cookies(&response)
            .iter()
            .all(|cookie| !cookie.contains("Max-Age"))
    );
}

#[tokio::test]
async fn oldest_session_ends_above_user_limit() {
    let node = TestNode::with(&[("sessions.per_user_max", "3")]).await;
    let mut bob = node.person("bob@example.com").await;
    node.visitor().sign_up("ada@example.com").await;
    let mut browsers = Vec::new();
    for _ in 0..5 {
        node.pass(1);
        let mut browser = node.visitor();
        browser.sign_in("ada@example.com", PASSWORD).await;
        browsers.push(browser);
    }
    for (n, browser) in browsers.iter_mut().enumerate() {
        assert_eq!(browser.is_signed_in().await, n >= 2, "{n}");
    }
    // signing in again replaces only the session of that browser
    node.pass(1);
    browsers[4].sign_in("ada@example.com", PASSWORD).await;
    assert!(browsers[2].is_signed_in().await && browsers[3].is_signed_in().await);
    assert!(bob.is_signed_in().await, "the limit applies to each user");
}

#[tokio::test]
async fn concurrent_signins_respect_user_session_limit() {
    let node = TestNode::with(&[("sessions.per_user_max", "3")]).await;
    node.visitor().sign_up("ada@example.com").await;
    let attempts = (0..9).map(|_| {
        let mut browser = node.visitor();
        async move {
            let status = browser.sign_in("ada@example.com", PASSWORD).await.status();
            (status, browser)
        }
    });
    let mut live = 0;
    for (status, mut browser) in futures_util::future::join_all(attempts).await {
        assert_eq!(status, StatusCode::OK);
        live += usize::from(browser.is_signed_in().await);
    }
    assert_eq!(live, 3);
}

#[tokio::test(flavor = "multi_thread")]
async fn sign_ins_at_a_site_outlast_the_night() {
    const EMAIL: &str = "ada@example.com";
    let core = TestNode::start().await;
    core.add_account(EMAIL).await;
    let shop = core
        .add_learner(&[("sessions.remember_here", "true")])
        .await;
    let mut at_core = core.person_again(EMAIL).await;
    let mut at_shop = shop.person_again(EMAIL).await.moved_to(&core);
    let mut declining = shop.visitor();
    let fields = json!({"email": EMAIL, "password": PASSWORD, "remember": false});
    declining.post("/api/v1/signin", &fields).await;
    let mut declining = declining.moved_to(&core);

    core.pass(14 * HOUR);
    assert!(!at_core.is_signed_in().await);
    assert!(declining.is_signed_in().await);
    core.pass(14 * HOUR);
    assert!(!declining.is_signed_in().await);
    assert!(at_shop.is_signed_in().await);
}
