//! Sign-in by apps: an app with the right to sign users in stores a user's id in its session data.
//!
//! The session then counts as signed in for the profile and for proxies, but never for an admin.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sojourn_control::protocol::{
    AppRegistration, Base64Bytes, ImportedKey, ImportedValue, KeyImportChunk, KeyImportResult,
    OverwriteCondition, Password, Profile, UserAddRequest,
};
use sojourn_control::{AppRequest, ControlResponse, NodeRequest, UserRequest};
use sojourn_identity::cookie::Signer;

use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};

const SECRET: &str = "a secret that apps and nodes share";
const ADA: &str = "ada@example.com";

async fn node() -> TestNode {
    let settings = [
        ("redis.listen", "127.0.0.1:0"),
        ("sessions.secrets", SECRET),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ];
    TestNode::with_file("access = [{ host = 'app.example.com' }]", &settings).await
}

/// Adds an approved account; returns its id.
async fn account(node: &TestNode, email: &str, admin: bool) -> String {
    let password = Some(Password(PASSWORD.to_owned()));
    let account = UserAddRequest {
        email: email.to_owned(),
        profile: Profile::with_names("Ada", "Stout"),
        admin,
        password,
        ..UserAddRequest::default()
    };
    match node.ask(UserRequest::Add(account)).await {
        Ok(ControlResponse::UserAdded(added)) => added.user.id,
        other => panic!("the account was not added: {other:?}"),
    }
}

async fn app(node: &TestNode, may_sign_in: bool) -> String {
    let name = "blog".to_owned();
    let prefix = "sess:".to_owned();
    node.add_app(AppRegistration {
        name,
        prefix,
        may_sign_in,
        share: 50,
        oauth: None,
    })
    .await
}

/// A browser with a session that the app created and in which it claims this user.
async fn claim_user(node: &TestNode, password: &str, sid: &str, user: &Value) -> TestBrowser {
    let mut wire = RespClient::connect(node.redis()).await;
    assert_eq!(wire.run(&["AUTH", "blog", password]).await, "+OK");
    assert_eq!(
        wire.run(&[
            "SET",
            &format!("sess:{sid}"),
            &express_value(user),
            "EX",
            "600"
        ])
        .await,
        "+OK"
    );
    let mut visitor = node.visitor();
    visitor
        .cookies
        .push(("sojourn".to_owned(), Signer::new(&[SECRET]).sign(sid)));
    visitor
}

/// The value with which an Express app with Passport stores this user.
fn express_value(user: &Value) -> String {
    json!({"cookie": {"path": "/"}, "passport": {"user": user}}).to_string()
}

/// Copies a session of this user, as `sojourn import` does. Returns whether it was written.
async fn import(node: &TestNode, sid: &str, user: &str, may_sign_in: bool) -> bool {
    let key = ImportedKey {
        has_changed: false,
        key: Base64Bytes(format!("sess:{sid}").into_bytes()),
        holds: ImportedValue::Text(Base64Bytes(express_value(&json!(user)).into_bytes())),
        ttl_ms: Some(3_600_000),
        over: OverwriteCondition::Nothing,
    };
    match node
        .ask(NodeRequest::MoveKeys(KeyImportChunk {
            app: None,
            db: 0,
            may_sign_in,
            keys: vec![key],
        }))
        .await
    {
        Ok(ControlResponse::Moved(moved)) => {
            let results: Vec<_> = moved.into_iter().map(|key| key.result).collect();
            matches!(results[..], [KeyImportResult::Written])
        }
        other => panic!("the session was not copied: {other:?}"),
    }
}

/// The status of the forward-auth check for this browser.
async fn check_access(browser: &TestBrowser) -> StatusCode {
    let request = browser.request(Method::GET, "/api/authz/forward-auth");
    let request = request
        .header("X-Forwarded-Host", "app.example.com")
        .header("X-Forwarded-Uri", "/");
    request.send().await.expect("send the request").status()
}

async fn introspect(node: &TestNode, password: &str, token: &str) -> Value {
    let request = node
        .visitor()
        .request(Method::POST, "/oauth/introspect")
        .basic_auth("blog", Some(password));
    body(
        request
            .form(&[("token", token)])
            .send()
            .await
            .expect("send the request"),
    )
    .await
}

#[tokio::test]
async fn claim_signs_user_in_while_app_exists() {
    let node = node().await;
    let id = account(&node, ADA, false).await;
    let password = app(&node, true).await;
    let mut ada = claim_user(&node, &password, "one", &json!(id)).await;
    assert_eq!(
        (check_access(&ada).await, ada.is_signed_in().await),
        (StatusCode::OK, true)
    );
    assert_eq!(
        introspect(&node, &password, ada.session_cookie()).await,
        json!({"active": false})
    );
    node.ask(AppRequest::Remove {
        name: "blog".into(),
    })
    .await
    .expect("remove the app");
    assert_eq!(
        (check_access(&ada).await, ada.is_signed_in().await),
        (StatusCode::UNAUTHORIZED, false)
    );
    assert!(
        ada.session().await.is_some(),
        "the session exists, without a user"
    );
    app(&node, false).await;
    assert_eq!(
        check_access(&ada).await,
        StatusCode::UNAUTHORIZED,
        "a new app with the same name lacks the right"
    );
}

#[tokio::test]
async fn claim_never_signs_an_admin_in() {
    let node = node().await;
    let id = account(&node, ADA, true).await;
    let password = app(&node, true).await;
    let mut ada = claim_user(&node, &password, "one", &json!(id)).await;
    assert_eq!(
        (check_access(&ada).await, ada.is_signed_in().await),
        (StatusCode::UNAUTHORIZED, false)
    );
}

/// Passport's strategies for OpenID Connect store the whole profile. Its id may be that of another
/// provider.
#[tokio::test]
async fn user_object_is_listed_and_ended_but_not_signed_in() {
    let node = node().await;
    let id = account(&node, ADA, false).await;
    let password = app(&node, true).await;
    for (sid, user) in [
        ("one", json!({"id": id, "displayName": "Ada"})),
        ("two", json!({"sub": id})),
    ] {
        let mut ada = claim_user(&node, &password, sid, &user).await;
        assert_eq!(
            (check_access(&ada).await, ada.is_signed_in().await),
            (StatusCode::UNAUTHORIZED, false)
        );
        let mut own = node.person_again(ADA).await;
        let sessions = body(own.get("/api/v1/sessions").await).await;
        assert_eq!(
            sessions.as_array().map(Vec::len),
            Some(2),
            "{sid}: {sessions}"
        );
        assert!(
            own.delete("/api/v1/sessions?others=true")
                .await
                .status()
                .is_success()
        );
        assert!(
            ada.a_while_later().session().await.is_none(),
            "{sid}: the app's session is alive"
        );
        assert_eq!(
            own.post("/api/v1/signout", &json!({})).await.status(),
            StatusCode::NO_CONTENT
        );
    }
}

/// The operator vouches for imported sessions with `--may-sign-in`. For others, only an app can.
#[tokio::test]
async fn imported_claim_outlasts_app_if_operator_vouches() {
    let node = node().await;
    let id = account(&node, ADA, false).await;
    let password = app(&node, true).await;
    let mut browsers = Vec::new();
    for (sid, may_sign_in) in [("one", true), ("two", false)] {
        assert!(import(&node, sid, &id, may_sign_in).await);
        // the app saves the session as it is
        browsers.push(claim_user(&node, &password, sid, &json!(id)).await);
    }
    assert_eq!(check_access(&browsers[0]).await, StatusCode::OK);
    node.ask(AppRequest::Remove {
        name: "blog".into(),
    })
    .await
    .expect("remove the app");
    assert_eq!(check_access(&browsers[0]).await, StatusCode::OK);
    assert_eq!(check_access(&browsers[1]).await, StatusCode::UNAUTHORIZED);
}

/// The old server still has the sessions that apps have ended here.
#[tokio::test]
async fn second_import_leaves_ended_sessions_even_after_flush() {
    let node = node().await;
    let id = account(&node, ADA, false).await;
    let mut wire = RespClient::connect(node.redis()).await;
    for (sid, may_sign_in) in [("one", true), ("two", false)] {
        assert!(import(&node, sid, &id, may_sign_in).await);
        assert_eq!(wire.run(&["DEL", &format!("sess:{sid}")]).await, ":1");
        assert!(!import(&node, sid, &id, may_sign_in).await);
        assert_eq!(wire.run_line("FLUSHDB").await, "+OK");
        assert!(!import(&node, sid, &id, may_sign_in).await);
    }
}

#[tokio::test]
async fn sign_in_keeps_only_the_own_data() {
    let node = node().await;
    let ada = account(&node, ADA, false).await;
    let bob = account(&node, "bob@example.com", false).await;
    let password = app(&node, true).await;
    let mut wire = RespClient::connect(node.redis()).await;
    assert_eq!(wire.run(&["AUTH", "blog", &password]).await, "+OK");
    for (sid, mut value, is_kept) in [
        ("visitor", json!({}), true),
        ("signed-out", json!({"passport": {}}), true),
        (
            "same",
            json!({"passport": {"user": ada, "role": "admin"}}),
            true,
        ),
        ("other", json!({"passport": {"user": bob}}), false),
        ("unknown", json!({"passport": {"user": {"id": 7}}}), false),
        ("django", json!({"_auth_user_id": "7"}), false),
        ("large", json!({"fill": "x".repeat(64 << 10)}), false),
    ] {
        let mut browser = claim_user(&node, &password, sid, &Value::Null).await;
        value["cart"] = json!(["stout"]);
        let key = format!("sess:{sid}");
        assert_eq!(
            wire.run(&["SET", &key, &value.to_string(), "EX", "600"])
                .await,
            "+OK"
        );
        browser.sign_in(ADA, PASSWORD).await;
        assert_ne!(browser.sid(), sid);
        let stored = wire.run(&["GET", &format!("sess:{}", browser.sid())]).await;
        assert_eq!(stored.contains("stout"), is_kept, "{sid}: {stored}");
        assert!(
            stored.contains(&ada) && !stored.contains("admin"),
            "{sid}: {stored}"
        );
        assert!(!wire.run(&["GET", &key]).await.contains("stout"), "{sid}");
    }
}

#[tokio::test]
async fn sign_in_drops_data_of_unreadable_user() {
    let node = node().await;
    account(&node, ADA, false).await;
    let password = app(&node, true).await;
    let mut wire = RespClient::connect(node.redis()).await;
    assert_eq!(wire.run(&["AUTH", "blog", &password]).await, "+OK");
    let long_id = format!(r#""user_id":"{}""#, "7".repeat(200));
    for (sid, members, is_kept) in [
        ("unset", r#""passport":{"user":null},"user_id":"""#, true),
        ("mongo", r#""passport":{"user":{"_id":"7"}}"#, false),
        ("huge", r#""user_id":18446744073709551615"#, false),
        ("long", long_id.as_str(), false),
        ("twice", r#""user_id":null,"user_id":"7""#, false),
        ("escaped", r#""user\u005fid":"7""#, false),
    ] {
        let mut browser = claim_user(&node, &password, sid, &Value::Null).await;
        let key = format!("sess:{sid}");
        let value = format!(r#"{{"cart":"stout",{members}}}"#);
        assert_eq!(wire.run(&["SET", &key, &value, "EX", "600"]).await, "+OK");
        browser.sign_in(ADA, PASSWORD).await;
        assert_ne!(browser.sid(), sid);
        let stored = wire.run(&["GET", &format!("sess:{}", browser.sid())]).await;
        assert_eq!(stored.contains("stout"), is_kept, "{sid}: {stored}");
    }
}
