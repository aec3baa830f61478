//! Device cookies: a browser that signed in before can sign in while attackers guess passwords for
//! the same account.
//!
//! Its attempts are counted apart from those of unknown browsers.

use std::net::Ipv4Addr;

use reqwest::header::{RETRY_AFTER, SET_COOKIE};
use reqwest::{Response, StatusCode};
use serde_json::json;
use sojourn_control::ClusterRequest;

use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, eventually};

const ADA: &str = "ada@example.com";
const EVE: &str = "eve@example.com";
const WRONG: &str = "wrong horse battery";
const DEVICE: &str = "sojourn-device";
/// How many wrong passwords are allowed before the first wait.
const FREE_ATTEMPTS: usize = 10;

/// Signs out and keeps only the device cookie.
async fn sign_out(mut browser: TestBrowser) -> TestBrowser {
    assert_eq!(
        browser.post("/api/v1/signout", &json!({})).await.status(),
        StatusCode::NO_CONTENT
    );
    browser.cookies.retain(|(name, _)| name == DEVICE);
    assert_eq!(browser.cookies.len(), 1, "the device cookie remains");
    browser
}

fn retry_after(response: &Response) -> i64 {
    assert_eq!(response.status(), StatusCode::TOO_MANY_REQUESTS);
    response.headers()[RETRY_AFTER]
        .to_str()
        .expect("read the header")
        .parse()
        .expect("parse the seconds")
}

async fn guess_password(browser: &mut TestBrowser, email: &str) -> StatusCode {
    browser.sign_in(email, WRONG).await.status()
}

/// Uses up the attempts of unknown browsers, from another address.
async fn use_up_attempts(node: &TestNode, email: &str) {
    let mut stranger = node.visitor().from(Ipv4Addr::new(127, 0, 0, 9));
    for n in 0..FREE_ATTEMPTS {
        assert_eq!(
            guess_password(&mut stranger, email).await,
            StatusCode::UNAUTHORIZED,
            "{n}"
        );
    }
    assert_eq!(
        guess_password(&mut stranger, email).await,
        StatusCode::TOO_MANY_REQUESTS
    );
}

#[tokio::test]
async fn known_browser_signs_in_while_others_guess() {
    let node = TestNode::start().await;
    let mut known = sign_out(node.person(ADA).await).await;
    use_up_attempts(&node, ADA).await;
    for round in 0..6 {
        let wait = retry_after(&node.visitor().sign_in(ADA, PASSWORD).await);
        assert!(wait >= 30 << round, "the wait doubles: {wait} s");
        let response = known.sign_in(ADA, PASSWORD).await;
        assert_eq!(response.status(), StatusCode::OK, "round {round}");
        known = sign_out(known).await;
        // the next guess, as soon as it is allowed, starts the next wait
        node.pass(wait);
        let mut stranger = node.visitor().from(Ipv4Addr::new(127, 0, 1, round as u8));
        assert_eq!(
            guess_password(&mut stranger, ADA).await,
            StatusCode::UNAUTHORIZED
        );
    }
    let fields = [("email", ADA), ("password", PASSWORD)];
    assert_eq!(
        known.form("/login", &fields).await.status(),
        StatusCode::SEE_OTHER,
        "the sign-in page knows the browser too"
    );
}

#[tokio::test]
async fn known_browser_ignores_limit_of_its_address() {
    let node = TestNode::start().await;
    let mut known = sign_out(node.person(ADA).await).await;
    let mut neighbour = node.visitor();
    let mut n = 0;
    while guess_password(&mut neighbour, &format!("user{n}@example.com")).await
        == StatusCode::UNAUTHORIZED
    {
        n += 1;
    }
    retry_after(&node.visitor().sign_in(ADA, PASSWORD).await);
    assert_eq!(known.sign_in(ADA, PASSWORD).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn attempts_of_known_browser_are_counted_apart() {
    let node = TestNode::start().await;
    let mut known = sign_out(node.person(ADA).await).await;
    for n in 0..FREE_ATTEMPTS {
        assert_eq!(
            guess_password(&mut known, ADA).await,
            StatusCode::UNAUTHORIZED,
            "{n}"
        );
    }
    assert_eq!(
        retry_after(&known.sign_in(ADA, PASSWORD).await),
        30,
        "a stolen cookie allows ten guesses"
    );
    // these guesses did not count for unknown browsers
    use_up_attempts(&node, ADA).await;
    node.pass(30);
    assert_eq!(
        guess_password(&mut node.visitor(), ADA).await,
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(known.sign_in(ADA, PASSWORD).await.status(), StatusCode::OK);
    let wait = retry_after(&node.visitor().sign_in(ADA, PASSWORD).await);
    assert_eq!(
        wait, 60,
        "a successful sign-in resets no limit of unknown browsers"
    );
}

#[tokio::test]
async fn device_cookie_is_worthless_for_other_accounts() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut other = sign_out(node.person(EVE).await).await;
    for n in 0..FREE_ATTEMPTS {
        assert_eq!(
            guess_password(&mut other, ADA).await,
            StatusCode::UNAUTHORIZED,
            "{n}"
        );
    }
    assert_eq!(
        guess_password(&mut other, ADA).await,
        StatusCode::TOO_MANY_REQUESTS
    );
    assert_eq!(
        guess_password(&mut node.visitor(), ADA).await,
        StatusCode::TOO_MANY_REQUESTS,
        "the guesses counted for all unknown browsers"
    );
    assert_eq!(other.sign_in(EVE, PASSWORD).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn new_password_ends_device_cookies() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut intruder = sign_out(node.person_again(ADA).await).await;
    use_up_attempts(&node, ADA).await;
    assert_eq!(
        guess_password(&mut intruder, ADA).await,
        StatusCode::UNAUTHORIZED,
        "the intruder signed in with this password"
    );
    // a known browser can change the password while others guess
    let change = json!({"current_password": PASSWORD, "new_password": "another horse battery"});
    assert_eq!(
        ada.post("/api/v1/password", &change).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(
        guess_password(&mut intruder, ADA).await,
        StatusCode::TOO_MANY_REQUESTS,
        "the cookie belongs to the old password"
    );
    let mut ada = sign_out(ada).await;
    assert_eq!(
        ada.sign_in(ADA, "another horse battery").await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn device_cookie_works_on_every_node() {
    let cluster = TestCluster::start(2).await;
    let known = sign_out(cluster.nodes[0].person(ADA).await).await;
    use_up_attempts(&cluster.nodes[0], ADA).await;
    for node in &cluster.nodes {
        assert_eq!(
            known.moved_to(node).sign_in(ADA, PASSWORD).await.status(),
            StatusCode::OK
        );
    }
    // operators rotate the secret after a machine was lost; its cookies must not count any longer
    cluster.nodes[0]
        .ask(ClusterRequest::RotateSecret)
        .await
        .expect("rotate the secret");
    for node in &cluster.nodes {
        let refused = async || {
            guess_password(&mut known.moved_to(node), ADA).await == StatusCode::TOO_MANY_REQUESTS
        };
        eventually("the node no longer knows the browser", refused).await;
    }
}

#[tokio::test]
async fn device_cookie_is_limited_to_this_host() {
    for (url, name, secure) in [
        ("http://localhost:3000", DEVICE, ""),
        (
            "https://id.example.com",
            "__Host-sojourn-device",
            "; Secure",
        ),
    ] {
        let node = TestNode::with(&[("public_url", url)]).await;
        node.visitor().sign_up(ADA).await;
        let response = node.visitor().sign_in(ADA, PASSWORD).await;
        let cookies = response
            .headers()
            .get_all(SET_COOKIE)
            .iter()
            .map(|cookie| cookie.to_str().expect("read the header"));
        let device: Vec<&str> = cookies
            .filter(|cookie| cookie.starts_with(&format!("{name}=")))
            .collect();
        let [device] = device[..] else {
            panic!("{device:?}")
        };
        assert!(
            device.ends_with(&format!(
                "; Path=/; Max-Age=31536000; HttpOnly{secure}; SameSite=Lax"
            )),
            "{device}"
        );
    }
}
