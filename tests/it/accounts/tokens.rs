//! Tokens: personal access tokens of users. They are shown once, limited to scopes, and removed on
//! every node at once.

use reqwest::header::{AUTHORIZATION, ORIGIN, WWW_AUTHENTICATE};
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::protocol::{IssuedToken, Password, TokenAddRequest};
use sojourn_control::{ControlResponse as Answer, TokenRequest, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually};

const ADA: &str = "ada@example.com";

/// Creates a token as its owner. Returns the token and the JSON of the response.
async fn create_token(owner: &mut TestBrowser, scopes: &[&str]) -> (String, Value) {
    let response = owner
        .post(
            "/api/v1/tokens",
            &json!({"name": "laptop", "scopes": scopes}),
        )
        .await;
    assert_eq!(response.status(), StatusCode::CREATED);
    let details = body(response).await;
    (
        details["token"]
            .as_str()
            .expect("find the token")
            .to_owned(),
        details,
    )
}

async fn request_with_token(node: &TestNode, method: Method, path: &str, token: &str) -> Response {
    let request = node
        .visitor()
        .request(method, path)
        .header(AUTHORIZATION, format!("Bearer {token}"));
    request.send().await.expect("send the request")
}

async fn profile_status(node: &TestNode, token: &str) -> StatusCode {
    request_with_token(node, Method::GET, "/profile", token)
        .await
        .status()
}

#[tokio::test]
async fn token_returns_profile_of_its_owner() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, details) = create_token(&mut ada, &["profile"]).await;
    assert!(token.starts_with("sjt_") && token.len() == 40, "{token}");
    assert_eq!(
        (&details["name"], &details["scopes"]),
        (&json!("laptop"), &json!(["profile"]))
    );
    assert_eq!(
        (&details["last_used"], &details["expires_at"]),
        (&Value::Null, &Value::Null)
    );
    for path in ["/profile", "/api/v1/profile"] {
        let response = request_with_token(&node, Method::GET, path, &token).await;
        assert_eq!(response.status(), StatusCode::OK);
        assert_eq!(body(response).await["unverified_email"], ADA);
    }
    let listed = body(ada.get("/api/v1/tokens").await).await;
    assert_eq!(listed.as_array().map(Vec::len), Some(1));
    assert!(
        listed[0].get("token").is_none() && !listed.to_string().contains(&token),
        "the token is shown only once"
    );
}

#[tokio::test]
async fn invalid_token_returns_bearer_error() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, _) = create_token(&mut ada, &["profile"]).await;
    let last = if token.ends_with('a') { "b" } else { "a" };
    for invalid in [
        format!("{}{last}", &token[..39]),
        "nonsense".into(),
        String::new(),
        token.to_uppercase(),
    ] {
        let response =
            request_with_token(&node, Method::GET, "/profile", &format!("{invalid}x")).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{invalid}");
        assert_eq!(
            response.headers()[WWW_AUTHENTICATE],
            "Bearer realm=\"sojourn\", error=\"invalid_token\""
        );
    }
    let cookie_only = node.visitor().get("/profile").await;
    assert_eq!(
        cookie_only.headers()[WWW_AUTHENTICATE],
        "Cookie realm=\"sojourn\""
    );
    let two = node.visitor().request(Method::GET, "/profile");
    let two = two
        .header(AUTHORIZATION, format!("Bearer {token}"))
        .header(AUTHORIZATION, "Bearer x");
    assert_eq!(
        two.send().await.expect("send the request").status(),
        StatusCode::BAD_REQUEST
    );
}

#[tokio::test]
async fn token_takes_precedence_over_cookies() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let bob = node.person("bob@example.com").await;
    let (token, _) = create_token(&mut ada, &["profile"]).await;
    let get_profile = async |header: String| {
        let request = bob
            .request(Method::GET, "/profile")
            .header(AUTHORIZATION, header);
        request.send().await.expect("send the request")
    };
    assert_eq!(
        body(get_profile(format!("bearer {token}")).await).await["unverified_email"],
        ADA
    );
    assert_eq!(
        get_profile("Bearer sjt_nonsense".into()).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        body(get_profile("Basic eDp5".into()).await).await["unverified_email"],
        "bob@example.com",
        "other schemes are ignored"
    );
}

#[tokio::test]
async fn token_is_limited_to_its_scopes() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (profile_token, _) = create_token(&mut ada, &["profile"]).await;
    let (session_token, _) = create_token(&mut ada, &["sessions"]).await;
    assert_eq!(
        profile_status(&node, &session_token).await,
        StatusCode::FORBIDDEN
    );
    for (method, path) in [
        (Method::GET, "/api/v1/sessions"),
        (Method::DELETE, "/api/v1/sessions/x"),
        (Method::DELETE, "/api/v1/sessions?others=true"),
    ] {
        assert_eq!(
            request_with_token(&node, method, path, &profile_token)
                .await
                .status(),
            StatusCode::FORBIDDEN,
            "{path}"
        );
    }
    assert!(ada.is_signed_in().await);
    let response = ada
        .post("/api/v1/tokens", &json!({"name": "x", "scopes": ["admin"]}))
        .await;
    assert_eq!(
        response.status(),
        StatusCode::UNPROCESSABLE_ENTITY,
        "the user is not an admin"
    );
}

#[tokio::test]
async fn token_with_scope_lists_and_ends_sessions() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut other = node.visitor();
    assert_eq!(other.sign_in(ADA, PASSWORD).await.status(), StatusCode::OK);
    let mut bob = node.person("bob@example.com").await;
    let bob_handle = bob.session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let (token, _) = create_token(&mut ada, &["sessions"]).await;
    let listed =
        body(request_with_token(&node, Method::GET, "/api/v1/sessions", &token).await).await;
    assert_eq!(listed.as_array().map(Vec::len), Some(2));
    assert!(
        listed
            .as_array()
            .expect("read the list")
            .iter()
            .all(|session| session["current"] == json!(false))
    );
    let ada_handle = ada.session().await.expect("read the session")["id"]
        .as_str()
        .expect("read the handle")
        .to_owned();
    let end = async |handle: &str| {
        request_with_token(
            &node,
            Method::DELETE,
            &format!("/api/v1/sessions/{handle}"),
            &token,
        )
        .await
        .status()
    };
    assert_eq!(end(&bob_handle).await, StatusCode::NOT_FOUND);
    assert_eq!(end(&ada_handle).await, StatusCode::NO_CONTENT);
    assert_eq!(
        (ada.is_signed_in().await, other.is_signed_in().await),
        (false, true)
    );
    let all = request_with_token(
        &node,
        Method::DELETE,
        "/api/v1/sessions?others=true",
        &token,
    )
    .await;
    assert_eq!(body(all).await, json!({"ended": 1}));
    assert!(!other.is_signed_in().await && bob.is_signed_in().await);
}

#[tokio::test]
async fn tokens_are_exempt_from_csrf_checks() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, _) = create_token(&mut ada, &["sessions"]).await;
    let foreign = |visitor: &TestBrowser| {
        visitor
            .request(Method::DELETE, "/api/v1/sessions/x")
            .header(ORIGIN, "moz-extension://0123")
    };
    let sent = foreign(&ada)
        .header(AUTHORIZATION, format!("Bearer {token}"))
        .send()
        .await
        .expect("send the request");
    assert_eq!(
        sent.status(),
        StatusCode::NOT_FOUND,
        "requests with a token are accepted"
    );
    assert_eq!(
        foreign(&ada)
            .send()
            .await
            .expect("send the request")
            .status(),
        StatusCode::FORBIDDEN,
        "requests with cookies are rejected"
    );
    let signin = node
        .visitor()
        .request(Method::POST, "/api/v1/signin")
        .header(ORIGIN, "https://evil.example");
    let signin = signin
        .header(AUTHORIZATION, format!("Bearer {token}"))
        .json(&json!({"email": ADA, "password": PASSWORD}));
    assert_eq!(
        signin.send().await.expect("send the request").status(),
        StatusCode::FORBIDDEN,
        "sign-in ignores tokens"
    );
}

#[tokio::test]
async fn token_cannot_manage_tokens_or_account() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, details) = create_token(&mut ada, &["profile", "sessions"]).await;
    let id = details["id"].as_str().expect("read the ID");
    assert_eq!(
        request_with_token(&node, Method::GET, "/api/v1/tokens", &token)
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
    let path = format!("/api/v1/tokens/{id}");
    assert_eq!(
        request_with_token(&node, Method::DELETE, &path, &token)
            .await
            .status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        request_with_token(&node, Method::GET, "/account", &token)
            .await
            .status(),
        StatusCode::SEE_OTHER
    );
    // the session cookie alone is not enough either
    let mut app = ada.clone();
    app.cookies.retain(|(name, _)| name == "sojourn");
    assert_eq!(
        app.get("/api/v1/tokens").await.status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        app.post("/api/v1/tokens", &json!({"name": "x"}))
            .await
            .status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(app.delete(&path).await.status(), StatusCode::FORBIDDEN);
    assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
}

#[tokio::test]
async fn token_ends_when_removed_expired_or_owner_disabled() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut bob = node.person("bob@example.com").await;
    let (first, details) = create_token(&mut ada, &["profile"]).await;
    let path = format!(
        "/api/v1/tokens/{}",
        details["id"].as_str().expect("read the ID")
    );
    assert_eq!(profile_status(&node, &first).await, StatusCode::OK);
    assert_eq!(
        bob.delete(&path).await.status(),
        StatusCode::NOT_FOUND,
        "the token belongs to another user"
    );
    assert_eq!(ada.delete(&path).await.status(), StatusCode::NO_CONTENT);
    assert_eq!(
        profile_status(&node, &first).await,
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(ada.delete(&path).await.status(), StatusCode::NOT_FOUND);

    let response = ada
        .post(
            "/api/v1/tokens",
            &json!({"name": "hour", "expires_in": 3_600}),
        )
        .await;
    let short = body(response).await;
    assert_eq!(short["expires_at"], "2026-09-21T15:13:20.000Z");
    let short = short["token"].as_str().expect("find the token").to_owned();
    node.pass(3_599);
    assert_eq!(profile_status(&node, &short).await, StatusCode::OK);
    node.pass(1);
    assert_eq!(
        profile_status(&node, &short).await,
        StatusCode::UNAUTHORIZED
    );

    let mut ada = node.visitor();
    ada.sign_in(ADA, PASSWORD).await;
    let (last, _) = create_token(&mut ada, &["profile"]).await;
    assert_eq!(profile_status(&node, &last).await, StatusCode::OK);
    node.ask(UserRequest::Disable { email: ADA.into() })
        .await
        .expect("disable the account");
    assert_eq!(profile_status(&node, &last).await, StatusCode::UNAUTHORIZED);
    node.ask(UserRequest::Enable { email: ADA.into() })
        .await
        .expect("enable the account");
    assert_eq!(
        profile_status(&node, &last).await,
        StatusCode::UNAUTHORIZED,
        "the token stays removed"
    );
}

#[tokio::test]
async fn recovery_ends_tokens_on_every_node() {
    let cluster = TestCluster::start(2).await;
    let [one, other] = &cluster.nodes[..] else {
        panic!("the cluster has two nodes")
    };
    let mut ada = one.person(ADA).await;
    let by_link = async || {
        let Ok(Answer::Link(link)) = one.ask(UserRequest::Link { email: ADA.into() }).await else {
            panic!("create a link")
        };
        let path = format!(
            "/link/{}",
            link.url.rsplit('/').next().expect("find the token")
        );
        let response = one.visitor().form(&path, &[("password", PASSWORD)]).await;
        assert_eq!(response.status(), StatusCode::SEE_OTHER);
    };
    let by_operator = async || {
        let password = Password(PASSWORD.into());
        other
            .ask(UserRequest::SetPassword {
                email: ADA.into(),
                password,
            })
            .await
            .expect("set the password");
    };
    for method in ["link", "operator"] {
        ada.sign_in(ADA, PASSWORD).await;
        let (token, _) = create_token(&mut ada, &["profile"]).await;
        assert_eq!(
            profile_status(one, &token).await,
            StatusCode::OK,
            "{method}"
        );
        for node in &cluster.nodes {
            // recording the first use of a day makes nodes read the token again
            let mut ada = ada.moved_to(node);
            let is_recorded =
                async || !body(ada.get("/api/v1/tokens").await).await[0]["last_used"].is_null();
            eventually("the use is recorded", is_recorded).await;
            assert_eq!(
                profile_status(node, &token).await,
                StatusCode::OK,
                "{method}: each node has cached the token"
            );
        }
        if method == "link" {
            by_link().await
        } else {
            by_operator().await
        }
        for node in &cluster.nodes {
            eventually("the token is rejected", async || {
                profile_status(node, &token).await == StatusCode::UNAUTHORIZED
            })
            .await;
        }
    }
}

#[tokio::test]
async fn token_survives_password_change_and_restart() {
    let mut node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, _) = create_token(&mut ada, &["profile"]).await;
    let change = json!({"current_password": PASSWORD, "new_password": "another fine phrase"});
    assert_eq!(
        ada.post("/api/v1/password", &change).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(
        ada.post("/api/v1/signout", &json!({})).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
    node.restart().await;
    assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
}

#[tokio::test]
async fn password_change_ends_tokens_on_request() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (_, page) = ada.page("/account/security").await;
    assert!(
        !page.contains("end_tokens"),
        "there is nothing to ask about"
    );
    let (first, _) = create_token(&mut ada, &["profile"]).await;
    let (second, _) = create_token(&mut ada, &["profile"]).await;
    let (_, page) = ada.page("/account/security").await;
    let checkbox =
        "name=\"end_tokens\" type=\"checkbox\" value=\"yes\" checked> Also revoke my 2 tokens";
    assert!(page.contains(checkbox), "{page}");
    let fields = [
        ("current", PASSWORD),
        ("new", "another fine phrase"),
        ("end_tokens", "yes"),
    ];
    assert_eq!(
        ada.form("/account/password", &fields).await.status(),
        StatusCode::SEE_OTHER
    );
    for token in [first, second] {
        assert_eq!(
            profile_status(&node, &token).await,
            StatusCode::UNAUTHORIZED
        );
    }
    let (third, _) = create_token(&mut ada, &["profile"]).await;
    let change = json!({"current_password": "another fine phrase", "new_password": "a third fine phrase", "end_tokens": true});
    assert_eq!(
        ada.post("/api/v1/password", &change).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(
        profile_status(&node, &third).await,
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn token_parameters_are_validated() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    for (request, field) in [
        (json!({}), "name"),
        (json!({"name": " "}), "name"),
        (json!({"name": "x", "scopes": []}), "scopes"),
        (json!({"name": "x", "scopes": ["root"]}), "scopes"),
        (json!({"name": "x", "expires_in": 0}), "expires"),
        (json!({"name": "x", "expires_in": i64::MAX}), "expires"),
    ] {
        let response = ada.post("/api/v1/tokens", &request).await;
        assert_eq!(
            response.status(),
            StatusCode::UNPROCESSABLE_ENTITY,
            "{request}"
        );
        assert_eq!(body(response).await["field"], field, "{request}");
    }
    for request in [
        json!({"name": 1}),
        json!({"name": "x", "scopes": "profile"}),
        json!({"name": "x", "expires_in": "1h"}),
    ] {
        assert_eq!(
            ada.post("/api/v1/tokens", &request).await.status(),
            StatusCode::BAD_REQUEST,
            "{request}"
        );
    }
    assert_eq!(body(ada.get("/api/v1/tokens").await).await, json!([]));
}

#[tokio::test]
async fn token_records_day_of_last_use() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let (token, _) = create_token(&mut ada, &["profile"]).await;
    assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
    let last_used_is = async |day: &str| {
        body(ada.clone().get("/api/v1/tokens").await).await[0]["last_used"] == day
    };
    eventually("the day is recorded", async || {
        last_used_is("2026-09-21").await
    })
    .await;
    // the day can be visible before `applied` includes its write
    node.add_account("bob@example.com").await;
    let before = node.status().await.applied;
    for _ in 0..50 {
        assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
    }
    assert_eq!(
        node.status().await.applied,
        before,
        "later checks write nothing"
    );
}

#[tokio::test]
async fn removed_token_is_rejected_on_every_node() {
    let cluster = TestCluster::start(3).await;
    let mut ada = cluster.nodes[0].person(ADA).await;
    let (token, details) = create_token(&mut ada, &["profile"]).await;
    for node in &cluster.nodes {
        assert_eq!(
            profile_status(node, &token).await,
            StatusCode::OK,
            "every node accepts the new token"
        );
    }
    let path = format!(
        "/api/v1/tokens/{}",
        details["id"].as_str().expect("read the ID")
    );
    assert_eq!(
        ada.moved_to(&cluster.nodes[1]).delete(&path).await.status(),
        StatusCode::NO_CONTENT
    );
    for node in &cluster.nodes {
        // each node had cached the token and rejects it within max_staleness
        eventually("the token is rejected", async || {
            profile_status(node, &token).await == StatusCode::UNAUTHORIZED
        })
        .await;
    }
}

#[tokio::test]
async fn operators_manage_tokens_of_users() {
    let node = TestNode::start().await;
    node.person(ADA).await;
    let new = TokenAddRequest {
        email: ADA.into(),
        name: "ci".into(),
        scopes: vec!["profile".into()],
        lifetime_ms: Some(60_000),
    };
    let Ok(Answer::TokenAdded(IssuedToken { token, secret })) =
        node.ask(TokenRequest::Add(new)).await
    else {
        panic!("add a token");
    };
    assert_eq!(profile_status(&node, &secret).await, StatusCode::OK);
    let list = async || match node.ask(TokenRequest::List { email: ADA.into() }).await {
        Ok(Answer::Tokens(tokens)) => tokens,
        other => panic!("list tokens: {other:?}"),
    };
    let ids: Vec<String> = list().await.into_iter().map(|token| token.id).collect();
    assert_eq!(ids, std::slice::from_ref(&token.id));
    node.ask(TokenRequest::Remove {
        id: token.id.clone(),
    })
    .await
    .expect("remove the token");
    assert_eq!(
        profile_status(&node, &secret).await,
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        node.ask(TokenRequest::Remove { id: token.id }).await,
        Err("token not found".into())
    );
    assert!(list().await.is_empty());
}

#[tokio::test]
async fn tokens_page_creates_and_removes_tokens() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let fields = [
        ("name", "laptop"),
        ("scope_profile", "yes"),
        ("expires", "90"),
    ];
    let response = ada.form("/account/tokens", &fields).await;
    assert_eq!(response.status(), StatusCode::CREATED);
    let page = response.text().await.expect("read the page");
    let at = page.find("sjt_").expect("find the token");
    let token = page[at..at + 40].to_owned();
    assert_eq!(profile_status(&node, &token).await, StatusCode::OK);
    let (_, page) = ada.page("/account/tokens").await;
    assert!(page.contains("laptop") && !page.contains("sjt_"));
    let id = page
        .split("data-token=\"")
        .nth(1)
        .and_then(|rest| rest.split('"').next())
        .expect("find the ID of the token")
        .to_owned();
    let response = ada.form(&format!("/account/tokens/{id}/end"), &[]).await;
    assert_eq!(response.headers()["location"], "/account/tokens?did=token");
    assert_eq!(
        profile_status(&node, &token).await,
        StatusCode::UNAUTHORIZED
    );
    for (fields, message) in [
        (
            &[("name", ""), ("scope_profile", "yes")][..],
            "Give it a name",
        ),
        (&[("name", "x<b>")][..], "at least one scope"),
        (&[("name", "x"), ("scope_admin", "yes")][..], "needs a role"),
        (
            &[("name", "x"), ("scope_profile", "yes"), ("expires", "5")][..],
            "Choose one of the times",
        ),
    ] {
        let response = ada.form("/account/tokens", fields).await;
        assert!(response.status().is_client_error(), "{message}");
        let page = response.text().await.expect("read the page");
        assert!(
            page.contains(message) && !page.contains("x<b>"),
            "{message}"
        );
    }
    let response = node.visitor().form("/account/tokens", &fields).await;
    let kept = "/login?next=%2Faccount%2Ftokens%3Fname%3Dlaptop";
    assert_eq!(
        response.headers()["location"],
        kept,
        "the form keeps its input over a sign-in"
    );
    let (_, page) = ada.page("/account/tokens?name=laptop").await;
    assert!(page.contains("value=\"laptop\""));
}

#[tokio::test]
async fn forward_auth_checks_only_own_tokens() {
    let node = TestNode::with(&[("web.trusted_proxies", "127.0.0.0/8")]).await;
    node.allow_everyone("wiki.example").await;
    let mut ada = node.person(ADA).await;
    let (token, _) = create_token(&mut ada, &["profile"]).await;
    let (other_scope, _) = create_token(&mut ada, &["sessions"]).await;
    node.ask(UserRequest::Approve {
        email: ADA.into(),
        email_verified: false,
    })
    .await
    .expect("approve the account");
    let authorize = async |visitor: &TestBrowser, token: &str| {
        let request = visitor.request(Method::GET, "/api/authz/auth-request");
        let request = request.header("X-Original-URL", "https://wiki.example/x");
        request
            .header(AUTHORIZATION, format!("Bearer {token}"))
            .send()
            .await
            .expect("send the request")
    };
    let visitor = node.visitor();
    let passed = authorize(&visitor, &token).await;
    assert_eq!(
        (
            passed.status(),
            passed.headers().contains_key("remote-user")
        ),
        (StatusCode::OK, true)
    );
    assert_eq!(
        authorize(&visitor, &other_scope).await.status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        authorize(&visitor, "sjt_nonsense").await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        authorize(&visitor, "eyJhbGciOiJub25lIn0.e30.")
            .await
            .status(),
        StatusCode::UNAUTHORIZED,
        "the token is ignored, and no user is signed in"
    );
    assert_eq!(
        authorize(&ada, "eyJhbGciOiJub25lIn0.e30.").await.status(),
        StatusCode::OK,
        "the cookie decides"
    );
}
