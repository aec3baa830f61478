//! Sign-in: the endpoints, their replies, and passwords imported from other systems.

use reqwest::StatusCode;
use reqwest::header::LOCATION;
use serde_json::json;
use sojourn_control::{ControlResponse, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestNode, body, tuning};

#[tokio::test]
async fn user_stays_signed_in_until_signout() {
    let node = TestNode::start().await;
    let mut ada = node.person("Ada@Example.com").await;
    let profile = body(ada.get("/profile").await).await;
    assert_eq!(profile["unverified_email"], "ada@example.com");
    let stolen = ada.clone();
    assert_eq!(
        ada.post("/api/v1/signout", &serde_json::json!({}))
            .await
            .status(),
        StatusCode::NO_CONTENT
    );
    assert!(!ada.is_signed_in().await);
    assert!(
        !stolen.clone().is_signed_in().await,
        "the old cookie is invalid"
    );
}

#[tokio::test]
async fn services_receive_only_verified_addresses() {
    let node = TestNode::start().await;
    let mut eve = node.person("ceo@example.com").await;
    let email_members = async |eve: &mut TestBrowser| {
        let profile = body(eve.get("/profile").await).await;
        let session = eve.session().await.expect("read the session");
        let user = &session["user"];
        let names = ["email", "unverified_email", "email_verified", "approved"];
        assert!(
            names.iter().all(|name| profile.get(name) == user.get(name)),
            "{profile} {user}"
        );
        names.map(|name| profile.get(name).cloned().unwrap_or_default())
    };
    let address = json!("ceo@example.com");
    assert_eq!(
        email_members(&mut eve).await,
        [json!(null), address.clone(), json!(false), json!(false)]
    );
    let approve = |email_verified| UserRequest::Approve {
        email: "ceo@example.com".into(),
        email_verified,
    };
    node.ask(approve(false)).await.expect("approve the account");
    assert_eq!(
        email_members(&mut eve).await,
        [json!(null), address.clone(), json!(false), json!(true)]
    );
    node.ask(approve(true)).await.expect("approve the account");
    assert_eq!(
        email_members(&mut eve).await,
        [address, json!(null), json!(true), json!(true)]
    );
}

#[tokio::test]
async fn session_survives_restart() {
    let mut node = TestNode::start().await;
    let ada = node.person("ada@example.com").await;
    node.restart().await;
    assert!(ada.moved_to(&node).is_signed_in().await);
}

#[tokio::test]
async fn unknown_email_looks_like_wrong_password() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let mut responses = Vec::new();
    for (email, password) in [
        ("ada@example.com", "wrong horse battery"),
        ("bob@example.com", PASSWORD),
    ] {
        let response = node.visitor().sign_in(email, password).await;
        responses.push((
            response.status(),
            response.text().await.expect("read the body"),
        ));
    }
    assert_eq!(responses[0].0, StatusCode::UNAUTHORIZED);
    assert_eq!(responses[0], responses[1]);
}

#[tokio::test]
async fn signin_endpoints_redirect_as_documented() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    let mut by_json = node.visitor();
    let signed_in = body(by_json.sign_in("ada@example.com", PASSWORD).await).await;
    assert_eq!(
        (
            &signed_in["user"]["email"],
            &signed_in["session"]["expires_in"]
        ),
        (&json!("ada@example.com"), &json!(3_600))
    );
    assert_eq!(
        signed_in["session"]["id"],
        by_json.session().await.expect("read the session")["id"]
    );
    let right = [("email", "ada@example.com"), ("password", PASSWORD)];
    let wrong = [
        ("email", "ada@example.com"),
        ("password", "wrong horse battery"),
    ];
    for (path, next) in [("/api/v1/signin", "/home"), ("/login", "/home")] {
        let mut visitor = node.visitor();
        let response = visitor.form(path, &right).await;
        assert_eq!(
            (
                response.status(),
                response.headers()[LOCATION].to_str().ok()
            ),
            (StatusCode::SEE_OTHER, Some(next))
        );
        assert!(visitor.is_signed_in().await, "{path}");
    }
    let response = node.visitor().form("/api/v1/signin", &wrong).await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (StatusCode::SEE_OTHER, &"/login?failed".parse().unwrap())
    );
    let (status, page) = node.visitor().page("/login?failed").await;
    assert!(
        status == StatusCode::OK && page.contains("Invalid credentials."),
        "{page}"
    );
    for request in [
        json!({}),
        json!({"email": "ada@example.com"}),
        json!({"email": "", "password": "x"}),
    ] {
        let response = node.visitor().post("/api/v1/signin", &request).await;
        assert_eq!(response.status(), StatusCode::BAD_REQUEST);
        assert_eq!(
            body(response).await["detail"],
            "Please fill in all the fields.",
            "{request}"
        );
    }
}

#[tokio::test]
async fn password_does_not_expire() {
    let node = TestNode::start().await;
    node.visitor().sign_up("ada@example.com").await;
    node.pass(400 * 86_400);
    assert_eq!(
        node.visitor()
            .sign_in("ada@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::OK
    );
}

/// The password scheme of an account, as shown to operators.
async fn password_scheme(node: &TestNode, email: &str) -> String {
    match node
        .ask(UserRequest::Show {
            email: email.into(),
            with_open_apps: false,
        })
        .await
    {
        Ok(ControlResponse::User(account)) => account.password_scheme,
        other => panic!("show the account: {other:?}"),
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn imported_password_is_rehashed_at_signin() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    let hash = "$2y$12$7Mj1fG3bdlpmRcXtZpwimOI4pItCQcj5x2.ZqydPbR5wWlKGVaQVe";
    let file = format!("email,password_hash\ntest@example.com,{hash}\nother@example.com,{hash}\n");
    assert_eq!(node.import(&file, &[]).await["added"], 2);
    assert_eq!(node.import(&file, &[]).await["taken"], 2);

    assert_eq!(password_scheme(&node, "test@example.com").await, "bcrypt");
    assert_eq!(
        node.visitor()
            .sign_in("test@example.com", "Password")
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        password_scheme(&node, "test@example.com").await,
        "bcrypt",
        "only the right password is rehashed"
    );
    let mut test = node.visitor();
    assert_eq!(
        test.sign_in("test@example.com", "password").await.status(),
        StatusCode::OK
    );
    assert_eq!(password_scheme(&node, "test@example.com").await, "argon2id");
    assert!(test.is_signed_in().await, "rehashing ends no session");
    assert_eq!(
        node.visitor()
            .sign_in("test@example.com", "password")
            .await
            .status(),
        StatusCode::OK
    );

    let mut other = node.visitor();
    assert_eq!(
        other
            .sign_in("other@example.com", "password")
            .await
            .status(),
        StatusCode::OK
    );
    let change = json!({"current_password": "password", "new_password": PASSWORD});
    assert_eq!(
        other.post("/api/v1/password", &change).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(
        node.visitor()
            .sign_in("other@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::OK
    );
    assert_eq!(
        node.visitor()
            .sign_in("other@example.com", "password")
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
}
