//! Sessions: the format of the cookie and of the stored value, and when a session is replaced or
//! ends. Each file beside this one tests one further promise about sessions.

pub mod clocks;
mod concurrency;
mod demo;
mod events;
mod lifetimes;
mod memory;
mod session_data;
mod session_list;
mod sign_in_by_apps;

use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use reqwest::header::{CACHE_CONTROL, SET_COOKIE};
use reqwest::{Response, StatusCode};
use serde_json::{Value, json};
use sha2::Sha256;
use sojourn_raft::{RaftLog, RaftSettings};
use sojourn_store::state::{AuthMethod, Key, State};

use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const OLD: &str = "an old secret of thirty-two bytes";
const NEW: &str = "a new secret of thirty-three bytes";

/// The cookie that Express sets for a session ID and a secret, computed without the code under
/// test.
fn express_cookie(sid: &str, secret: &str) -> String {
    let mac = Hmac::<Sha256>::new_from_slice(secret.as_bytes())
        .expect("create the HMAC")
        .chain_update(sid);
    let signature = STANDARD_NO_PAD.encode(mac.finalize().into_bytes());
    format!(
        "s%3A{sid}.{}",
        signature.replace('+', "%2B").replace('/', "%2F")
    )
}

fn set_cookies(response: &Response) -> Vec<String> {
    let text = |value: &reqwest::header::HeaderValue| {
        value.to_str().expect("read the header as text").to_owned()
    };
    response
        .headers()
        .get_all(SET_COOKIE)
        .iter()
        .map(text)
        .collect()
}

fn visitor_with_cookie(node: &TestNode, cookie: &str) -> TestBrowser {
    let mut visitor = node.visitor();
    visitor.cookies = vec![("sojourn".into(), cookie.into())];
    visitor
}

#[tokio::test]
async fn session_cookie_matches_express() {
    let node = TestNode::with(&[("sessions.secrets", OLD)]).await;
    node.visitor().sign_up("ada@example.com").await;
    for _ in 0..10 {
        let mut ada = node.visitor();
        let response = ada.sign_in("ada@example.com", PASSWORD).await;
        assert_eq!(response.headers()[CACHE_CONTROL], "no-store");
        let sid = ada.sid().to_owned();
        assert!(
            sid.len() == 32
                && sid
                    .bytes()
                    .all(|b| b.is_ascii_alphanumeric() || matches!(b, b'-' | b'_'))
        );
        let cookies = set_cookies(&response);
        assert_eq!(
            cookies[0],
            format!(
                "sojourn={}; Path=/; HttpOnly; SameSite=Lax",
                express_cookie(&sid, OLD)
            )
        );
        assert!(
            cookies[1].starts_with("sojourn-own=")
                && cookies[1].ends_with("; Path=/; HttpOnly; SameSite=Lax")
        );
        assert!(cookies[2].starts_with("sojourn-device=") && cookies.len() == 3);
    }
}

#[tokio::test]
async fn https_cookies_are_secure_and_host_only() {
    let node = TestNode::with(&[("public_url", "https://login.example.com")]).await;
    let mut ada = node.visitor();
    ada.sign_up("ada@example.com").await;
    let cookies = set_cookies(&ada.sign_in("ada@example.com", PASSWORD).await);
    assert!(cookies[0].starts_with("__Host-sojourn=s%3A"), "{cookies:?}");
    assert!(
        cookies[0].ends_with("; Path=/; HttpOnly; Secure; SameSite=Lax"),
        "{cookies:?}"
    );
    assert!(cookies[1].starts_with("__Host-sojourn-own="), "{cookies:?}");
    assert!(
        cookies[1].ends_with("; Path=/; HttpOnly; Secure; SameSite=Lax"),
        "{cookies:?}"
    );
    assert!(cookies.iter().all(|c| c.len() < 4096));
}

/// Stops the node, opens its data as the next start would and reads the entry of a session.
pub async fn entry_of(node: &mut TestNode, sid: &str) -> sojourn_store::state::Entry {
    node.stop().await;
    let state = Arc::new(State::open(&node.data()).expect("open the state"));
    let settings = RaftSettings::single_node("0123456789abcdef0123456789abcdef");
    let log = RaftLog::open(&node.data(), state.clone(), node.clock.clone(), settings)
        .await
        .expect("open the Raft log");
    let entry = state.generation().entries.get(&Key::session("sess:", sid));
    log.shutdown().await;
    entry.expect("find the session")
}

#[tokio::test]
async fn session_value_matches_express_session_and_passport() {
    let settings = [
        ("public_url", "https://login.example.com"),
        ("users.auto_approve", "true"),
    ];
    let mut node = TestNode::with(&settings).await;
    let mut ada = node.visitor();
    ada.sign_up("ada@example.com").await;
    let remembered = json!({"email": "ada@example.com", "password": PASSWORD, "remember": true});
    let signed_in = body(ada.post("/api/v1/signin", &remembered).await).await;
    ada.patch(&json!({"cart": [1, {"two": null}], "theme": "dark"}))
        .await;
    let sid = ada.sid().to_owned();
    let id = &signed_in["user"]["id"];
    let entry = entry_of(&mut node, &sid).await;
    let value: Value = serde_json::from_slice(entry.value()).expect("parse the JSON");
    let cookie = json!({
        "originalMaxAge": 2_592_000_000_i64, "expires": "2026-10-21T14:13:20.000Z", "secure": true, "httpOnly": true,
        "path": "/", "sameSite": "lax",
    });
    let cart = json!([1, {"two": null}]);
    assert_eq!(
        value,
        json!({"cookie": cookie, "passport": {"user": id}, "client": {"cart": cart, "theme": "dark"}})
    );
    let meta = entry.session_meta().expect("read the session metadata");
    let user = meta.signed_in.expect("read the signed-in user");
    assert_eq!(
        (json!(user.user), user.epoch, user.auth_method),
        (id.clone(), 0, AuthMethod::Unapproved)
    );
    assert_eq!((meta.address.as_str(), meta.remember), ("127.0.0.1", true));
}

#[tokio::test]
async fn signin_replaces_session_id() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let mut attacker = node.visitor();
    attacker.patch(&json!({"mine": true})).await;
    let known = attacker.session_cookie().to_owned();

    let mut victim = visitor_with_cookie(&node, &known);
    assert_eq!(
        victim.sign_in("ada@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert_ne!(victim.session_cookie(), known);
    assert!(victim.is_signed_in().await);
    assert!(attacker.session().await.is_none(), "the old ID is invalid");
    assert!(!attacker.is_signed_in().await);
}

#[tokio::test]
async fn second_signin_ends_previous_session() {
    let node = TestNode::start().await;
    let mut browser = node.person("ada@example.com").await;
    let before = browser.clone();
    node.visitor().sign_up("bob@example.com").await;
    browser.sign_in("bob@example.com", PASSWORD).await;
    assert_eq!(
        body(browser.get("/profile").await).await["unverified_email"],
        "bob@example.com"
    );
    assert!(!before.clone().is_signed_in().await);
    let again = browser.clone();
    browser.sign_in("bob@example.com", PASSWORD).await;
    assert_ne!(browser.sid(), again.sid());
    assert!(!again.clone().is_signed_in().await);
}

#[tokio::test]
async fn signup_page_replaces_session_id() {
    let node = TestNode::start().await;
    let mut browser = node.visitor();
    browser.patch(&json!({"mine": true})).await;
    let before = browser.clone();
    let fields = [
        ("email", "ada@example.com"),
        ("password", PASSWORD),
        ("first_name", "A"),
        ("last_name", "B"),
    ];
    browser.form("/signup", &fields).await;
    assert_ne!(browser.sid(), before.sid());
    assert!(before.clone().session().await.is_none());
}

#[tokio::test]
async fn wrong_password_keeps_current_session() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    let before = ada.session_cookie().to_owned();
    let response = ada.sign_in("ada@example.com", "wrong horse battery").await;
    assert_eq!(
        (response.status(), set_cookies(&response).len()),
        (StatusCode::UNAUTHORIZED, 0)
    );
    assert_eq!(ada.session_cookie(), before);
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn unknown_session_id_is_never_adopted() {
    let node = TestNode::with(&[("sessions.secrets", OLD)]).await;
    node.visitor().sign_up("ada@example.com").await;
    // apps that know the secret can sign any ID, but that creates no session
    let forged = express_cookie("ChosenByTheAttacker0123456789abc", OLD);
    let mut visitor = visitor_with_cookie(&node, &forged);
    assert!(visitor.session().await.is_none());
    assert!(!visitor.is_signed_in().await);
    assert_eq!(node.status().await.sessions, 0);
    visitor.patch(&json!({"a": 1})).await;
    assert_ne!(visitor.session_cookie(), forged);
    let mut visitor = visitor_with_cookie(&node, &forged);
    visitor.sign_in("ada@example.com", PASSWORD).await;
    assert_ne!(visitor.session_cookie(), forged);
    assert!(
        visitor_with_cookie(&node, &forged)
            .session()
            .await
            .is_none()
    );
}

#[tokio::test]
async fn forged_session_cookies_are_rejected() {
    let node = TestNode::with(&[("sessions.secrets", OLD)]).await;
    let ada = node.person("ada@example.com").await;
    let cookie = ada.session_cookie().to_owned();
    let (sid, signature) = cookie
        .strip_prefix("s%3A")
        .and_then(|c| c.split_once('.'))
        .expect("split the signed cookie");
    let mut forged: Vec<String> = (0..cookie.len())
        .map(|end| cookie[..end].to_owned())
        .collect();
    forged.extend([
        express_cookie(sid, NEW),
        express_cookie(sid, "keyboard cat"),
        format!("{sid}.{signature}"),
        format!("j%3A{sid}.{signature}"),
        format!("s%3A{sid}"),
        format!("s%3A{sid}."),
        format!("s%3A{sid}.{signature}%3D"),
        format!("s%3A{sid}.{signature}A"),
        format!("s%3A{sid}%00.{signature}"),
        format!("s%3A{}.{signature}", sid.to_uppercase()),
        format!("s%253A{sid}.{signature}"),
        cookie.repeat(20),
        "s%3A".repeat(1_000),
        "%".into(),
        "null".into(),
    ]);
    for forged in forged {
        let response = visitor_with_cookie(&node, &forged)
            .get("/api/v1/session")
            .await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{forged}");
    }
    assert!(ada.clone().is_signed_in().await);
}

#[tokio::test]
async fn extra_session_cookies_do_not_lock_users_out() {
    let node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    let account_cookie = ada
        .cookies
        .iter()
        .find(|(name, _)| name.ends_with("own"))
        .expect("find the account cookie")
        .clone();
    let ada_cookie = ada.session_cookie().to_owned();
    let eve_cookie = node
        .person("eve@example.com")
        .await
        .session_cookie()
        .to_owned();
    let mut signed_out = node.visitor();
    signed_out.patch(&json!({"a": 1})).await;
    let ended = signed_out.session_cookie().to_owned();
    signed_out.post("/api/v1/signout", &json!({})).await;
    let with_cookies = |session: &[&str], account_cookie: Option<&(String, String)>| {
        let mut visitor = node.visitor();
        visitor.cookies = session
            .iter()
            .map(|value| ("sojourn".to_owned(), (*value).to_owned()))
            .collect();
        visitor.cookies.extend(account_cookie.cloned());
        visitor
    };
    let forged = ada_cookie.replace("s%3A", "s%3Ax");
    let ada_cookie = ada_cookie.as_str();
    let eve_cookie = eve_cookie.as_str();
    let ended = ended.as_str();
    for others in [&["a", "b"][..], &[&forged], &[ended], &["", &forged, ended]] {
        for cookies in [
            [&[ada_cookie], others].concat(),
            [others, &[ada_cookie]].concat(),
        ] {
            let profile = body(with_cookies(&cookies, None).get("/profile").await).await;
            assert_eq!(
                profile["unverified_email"], "ada@example.com",
                "{cookies:?}"
            );
        }
    }
    for cookies in [[ada_cookie, eve_cookie], [eve_cookie, ada_cookie]] {
        // the account cookie selects the session
        let mut known = with_cookies(&cookies, Some(&account_cookie));
        assert_eq!(
            body(known.get("/profile").await).await["unverified_email"],
            "ada@example.com"
        );
        assert_eq!(known.get("/account").await.status(), StatusCode::OK);
        // without it, the browser is signed out and may sign in
        let mut unknown = with_cookies(&cookies, None);
        assert_eq!(
            unknown.get("/profile").await.status(),
            StatusCode::UNAUTHORIZED
        );
        assert_eq!(unknown.page("/login").await.0, StatusCode::OK);
        assert_eq!(unknown.get("/").await.status(), StatusCode::OK);
    }
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn secret_rotation_keeps_users_signed_in() {
    let mut node = TestNode::with(&[("sessions.secrets", OLD)]).await;
    let ada = node.person("ada@example.com").await;
    node.set("sessions.secrets", &format!("{NEW},{OLD}"));
    node.restart().await;
    let mut ada = ada.moved_to(&node);
    assert!(ada.is_signed_in().await, "the old secret still verifies");
    let mut bob = node.person("bob@example.com").await;
    assert_eq!(
        bob.session_cookie(),
        express_cookie(bob.sid(), NEW),
        "the first secret signs"
    );
    ada.patch(&json!({"a": 1})).await;
    assert_eq!(
        ada.session_cookie(),
        express_cookie(ada.sid(), NEW),
        "a write signs the same session with the new secret"
    );

    node.set("sessions.secrets", NEW);
    node.restart().await;
    assert!(ada.moved_to(&node).is_signed_in().await);
    let mut stale = visitor_with_cookie(&node, &express_cookie(ada.sid(), OLD));
    assert!(
        !stale.is_signed_in().await,
        "the old secret is no longer accepted"
    );
    bob = bob.moved_to(&node);
    assert!(bob.is_signed_in().await);
}

#[tokio::test]
async fn short_secret_verifies_but_never_signs() {
    let node = TestNode::with(&[("sessions.secrets", &format!("{NEW},keyboard cat"))]).await;
    let ada = node.person("ada@example.com").await;
    assert_eq!(ada.session_cookie(), express_cookie(ada.sid(), NEW));
    let mut existing = visitor_with_cookie(&node, &express_cookie(ada.sid(), "keyboard cat"));
    assert!(
        existing.is_signed_in().await,
        "a cookie signed by an Express app with a short secret is valid"
    );
    existing.patch(&json!({"a": 1})).await;
    assert_eq!(
        existing.session_cookie(),
        express_cookie(ada.sid(), NEW),
        "a write replaces the cookie"
    );
}

#[tokio::test]
async fn generated_secret_survives_restart_and_is_unique() {
    let mut node = TestNode::start().await;
    let ada = node.person("ada@example.com").await;
    node.restart().await;
    assert!(ada.moved_to(&node).is_signed_in().await);
    let other = TestNode::start().await;
    other.visitor().sign_up("ada@example.com").await;
    assert!(!ada.moved_to(&other).is_signed_in().await);
}

#[tokio::test]
async fn signed_out_session_stays_ended() {
    let mut node = TestNode::start().await;
    let mut ada = node.person("ada@example.com").await;
    ada.patch(&json!({"cart": 1})).await;
    let old = ada.clone();
    let response = ada.post("/api/v1/signout", &json!({})).await;
    assert_eq!(response.status(), StatusCode::NO_CONTENT);
    assert!(
        set_cookies(&response)
            .iter()
            .all(|cookie| cookie.contains("=; Path=/; Max-Age=0")),
        "both cookies are removed"
    );
    assert!(ada.is_signed_out());

    let mut reused = old.clone();
    assert!(reused.session().await.is_none());
    let response = reused.patch(&json!({"late": true})).await;
    assert_eq!(response.status(), StatusCode::OK);
    assert_ne!(
        reused.sid(),
        old.sid(),
        "a write with the old cookie begins another session"
    );
    assert_eq!(
        body(response).await["data"],
        json!({"client": {"late": true}}),
        "the new session has no old data"
    );
    reused.form("/pour", &[]).await;
    assert!(old.clone().session().await.is_none());

    node.restart().await;
    assert!(
        old.moved_to(&node).session().await.is_none(),
        "the session stays ended after a restart"
    );
    assert!(!old.moved_to(&node).is_signed_in().await);
}

#[tokio::test]
async fn signout_without_session_succeeds() {
    let node = TestNode::start().await;
    assert_eq!(
        node.visitor()
            .post("/api/v1/signout", &json!({}))
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    let mut visitor = visitor_with_cookie(&node, "nonsense");
    assert_eq!(
        visitor.post("/api/v1/signout", &json!({})).await.status(),
        StatusCode::NO_CONTENT
    );
    assert!(visitor.cookies.is_empty());
}

#[tokio::test]
async fn session_id_appears_only_in_cookie() {
    let node = TestNode::start().await;
    let mut ada = node.visitor();
    ada.sign_up("ada@example.com").await;
    let response = ada
        .sign_in("ada@example.com", PASSWORD)
        .await
        .text()
        .await
        .expect("read the body");
    let sid = ada.sid().to_owned();
    assert!(!response.contains(&sid));
    for path in [
        "/",
        "/home",
        "/account",
        "/profile",
        "/api/v1/session",
        "/api/v1/sessions",
        "/logout",
    ] {
        let response = ada.get(path).await;
        let headers = format!("{:?}", response.headers());
        if path != "/logout" {
            assert!(!headers.contains(&sid), "{path}: {headers}");
        }
        assert!(
            !response.text().await.expect("read the body").contains(&sid),
            "{path}"
        );
    }
}
