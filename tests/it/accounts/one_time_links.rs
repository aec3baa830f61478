//! One-time links: they set a password or create the first admin. They expire after one hour.

use reqwest::StatusCode;
use reqwest::header::{LOCATION, REFERRER_POLICY};
use serde_json::json;
use sojourn_control::protocol::{AddedUser, UserAddRequest};
use sojourn_control::{ControlResponse, UserRequest};

use crate::harness::{PASSWORD, TestNode, body, tuning};

const ADA: &str = "ada@example.com";
const NEW: &str = "a brand new password";
const HOUR: i64 = 3_600;

fn link_path(url: &str) -> String {
    format!("/link/{}", url.rsplit('/').next().expect("find the token"))
}

async fn create_link(node: &TestNode, email: &str) -> String {
    match node
        .ask(UserRequest::Link {
            email: email.into(),
        })
        .await
    {
        Ok(ControlResponse::Link(link)) => link_path(&link.url),
        other => panic!("create a link: {other:?}"),
    }
}

async fn use_link(node: &TestNode, path: &str, password: &str) -> StatusCode {
    node.visitor()
        .form(path, &[("password", password)])
        .await
        .status()
}

#[tokio::test]
async fn link_leads_new_admin_to_checklist() {
    let node = TestNode::start().await;
    node.done(&["user", "add", ADA, "--admin"]).await;
    let path = create_link(&node, ADA).await;
    let mut ada = node.visitor();
    let response = ada.form(&path, &[("password", NEW)]).await;
    assert_eq!(response.headers()[LOCATION], "/admin");
    assert!(
        ada.page("/admin")
            .await
            .1
            .contains("Set up the session store")
    );
}

#[tokio::test]
async fn link_sets_password_once_and_ends_sessions() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let path = create_link(&node, ADA).await;
    let (status, page) = node.visitor().page(&path).await;
    assert_eq!(status, StatusCode::OK);
    assert!(
        page.contains(ADA) && page.contains("autocomplete=\"new-password\""),
        "{page}"
    );
    assert!(
        ada.is_signed_in().await,
        "viewing the page does not use the link"
    );

    let mut browser = node.visitor();
    let response = browser.form(&path, &[("password", NEW)]).await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (StatusCode::SEE_OTHER, &"/home".parse().unwrap())
    );
    assert_eq!(
        browser.get("/account").await.status(),
        StatusCode::OK,
        "using the link signs in"
    );
    assert!(!ada.is_signed_in().await);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        node.visitor().sign_in(ADA, NEW).await.status(),
        StatusCode::OK
    );

    assert_eq!(
        use_link(&node, &path, "yet another password").await,
        StatusCode::NOT_FOUND
    );
    assert_eq!(node.visitor().page(&path).await.0, StatusCode::NOT_FOUND);
    assert_eq!(
        node.visitor().sign_in(ADA, NEW).await.status(),
        StatusCode::OK,
        "the second use changed nothing"
    );
}

#[tokio::test]
async fn link_expires_after_one_hour() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let early = create_link(&node, ADA).await;
    let late = create_link(&node, ADA).await;
    node.pass(HOUR - 1);
    assert_eq!(node.visitor().page(&early).await.0, StatusCode::OK);
    node.pass(1);
    assert_eq!(node.visitor().page(&late).await.0, StatusCode::NOT_FOUND);
    assert_eq!(use_link(&node, &late, NEW).await, StatusCode::NOT_FOUND);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
    let again = create_link(&node, ADA).await;
    node.pass(HOUR - 1);
    assert_eq!(use_link(&node, &again, NEW).await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn used_link_invalidates_other_links_of_account() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    node.visitor().sign_up("bob@example.com").await;
    let first = create_link(&node, ADA).await;
    let second = create_link(&node, ADA).await;
    let bobs = create_link(&node, "bob@example.com").await;
    assert_eq!(use_link(&node, &second, NEW).await, StatusCode::SEE_OTHER);
    assert_eq!(
        use_link(&node, &first, PASSWORD).await,
        StatusCode::NOT_FOUND
    );
    assert_eq!(use_link(&node, &bobs, NEW).await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn rejected_password_does_not_use_link() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let path = create_link(&node, ADA).await;
    for (password, status) in [
        ("", 400),
        ("short", 422),
        ("password1", 422),
        (ADA, 422),
        (&"x y".repeat(400), 422),
    ] {
        let response = node.visitor().form(&path, &[("password", password)]).await;
        assert_eq!(response.status(), status, "{password:?}");
    }
    assert!(ada.is_signed_in().await);
    assert_eq!(use_link(&node, &path, NEW).await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn concurrent_uses_of_link_succeed_once() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    node.visitor().sign_up(ADA).await;
    let path = create_link(&node, ADA).await;
    let attempts = (0..8).map(|n| {
        let node = &node;
        let path = &path;
        async move { use_link(node, path, &format!("the password of attempt {n}")).await }
    });
    let statuses = futures_util::future::join_all(attempts).await;
    let winners: Vec<usize> = (0..8)
        .filter(|n| statuses[*n] == StatusCode::SEE_OTHER)
        .collect();
    assert_eq!(winners.len(), 1, "{statuses:?}");
    let password = format!("the password of attempt {}", winners[0]);
    assert_eq!(
        node.visitor().sign_in(ADA, &password).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn invalid_link_token_is_not_found() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let good = create_link(&node, ADA).await;
    let shorter = &good[..good.len() - 1];
    for bad in [
        "/link/x",
        "/link/%00",
        "/link/%27%20or%201=1",
        &format!("{good}A"),
        shorter,
        &format!("/link/{}", "x".repeat(4_000)),
    ] {
        assert_eq!(
            node.visitor().page(bad).await.0,
            StatusCode::NOT_FOUND,
            "{bad}"
        );
        assert_eq!(
            use_link(&node, bad, NEW).await,
            StatusCode::NOT_FOUND,
            "{bad}"
        );
    }
}

#[tokio::test]
async fn link_page_does_not_reveal_token() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let path = create_link(&node, ADA).await;
    let response = node.visitor().get(&path).await;
    assert_eq!(response.headers()[REFERRER_POLICY], "same-origin");
    assert_eq!(response.headers()["cache-control"], "no-store");
    let token = path.rsplit('/').next().expect("find the token");
    assert!(token.len() >= 43, "at least 256 bits");
    assert!(
        !response
            .text()
            .await
            .expect("read the page")
            .contains(token),
        "the form posts to its own address"
    );
}

#[tokio::test]
async fn link_host_ignores_forwarded_host_header() {
    let node = TestNode::with(&[("public_url", "https://login.example.com")]).await;
    let request = node
        .visitor()
        .request(reqwest::Method::GET, "/login")
        .header("x-forwarded-host", "evil.example");
    assert_eq!(
        request.send().await.expect("send the request").status(),
        StatusCode::OK
    );
    node.visitor().sign_up(ADA).await;
    let reply = node.ask(UserRequest::Link { email: ADA.into() }).await;
    let Ok(ControlResponse::Link(link)) = reply else {
        panic!("create a link: {reply:?}")
    };
    assert!(
        link.url.starts_with("https://login.example.com/link/"),
        "{}",
        link.url
    );
}

#[tokio::test]
async fn first_admin_link_is_created_once() {
    let mut node = TestNode::start().await;
    let path = node.first_admin_path();
    let fields = [
        ("email", ADA),
        ("password", PASSWORD),
        ("first_name", "Ada"),
        ("last_name", "Stout"),
    ];
    let response = node.visitor().form(&path, &fields).await;
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    let shown = node
        .ask(UserRequest::Show {
            email: ADA.into(),
            with_open_apps: false,
        })
        .await;
    assert!(
        matches!(&shown, Ok(ControlResponse::User(u)) if u.admin && u.approved && u.verified),
        "{shown:?}"
    );
    let again = [
        ("email", "eve@example.com"),
        ("password", PASSWORD),
        ("first_name", "E"),
        ("last_name", "V"),
    ];
    assert_eq!(
        node.visitor().form(&path, &again).await.status(),
        StatusCode::NOT_FOUND,
        "the link was used"
    );
    let refused = node
        .ask(UserRequest::Link {
            email: "eve@example.com".into(),
        })
        .await;
    assert!(refused.is_err(), "an admin exists: {refused:?}");
    node.restart().await;
    assert_eq!(node.visitor().page(&path).await.0, StatusCode::NOT_FOUND);
    assert_eq!(node.status().await.users, 1);
}

#[tokio::test]
async fn first_admin_link_promotes_account_with_its_password() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let path = node.first_admin_path();
    let (_, page) = ada.page(&path).await;
    assert!(
        page.contains(&format!("value=\"{ADA}\"")) && page.contains("current-password"),
        "{page}"
    );
    let fields = |password| {
        [
            ("email", ADA),
            ("password", password),
            ("first_name", "Ada"),
            ("last_name", ""),
        ]
    };
    for n in 0..10 {
        let response = node.visitor().form(&path, &fields(NEW)).await;
        assert_eq!(response.status(), StatusCode::UNAUTHORIZED, "{n}");
        assert!(
            response
                .text()
                .await
                .expect("read the page")
                .contains("already has an account with another password")
        );
    }
    assert_eq!(
        node.visitor().form(&path, &fields(PASSWORD)).await.status(),
        StatusCode::TOO_MANY_REQUESTS
    );
    let response = ada.form(&path, &fields(PASSWORD)).await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (StatusCode::SEE_OTHER, &"/admin".parse().unwrap())
    );
    assert_eq!(ada.get("/admin").await.status(), StatusCode::OK);
    let shown = node
        .ask(UserRequest::Show {
            email: ADA.into(),
            with_open_apps: false,
        })
        .await;
    assert!(
        matches!(&shown, Ok(ControlResponse::User(u)) if u.admin && u.approved && u.verified),
        "{shown:?}"
    );
    assert_eq!(
        node.visitor().page(&path).await.0,
        StatusCode::NOT_FOUND,
        "the link was used"
    );
    assert_eq!(node.status().await.users, 1);
}

#[tokio::test]
async fn restart_keeps_unexpired_first_admin_link() {
    let mut node = TestNode::start().await;
    let first = node.first_admin_path();
    let file = node.data().join("first-admin-link");
    let write_link_file = |path: &str| {
        std::fs::write(
            &file,
            format!("http://x{path}\ngood once, until 2100-01-01T00:00:00Z\n"),
        )
    };
    write_link_file(&first).expect("write the link file");
    node.pass(HOUR - 1);
    node.restart().await;
    assert_eq!(node.first_admin_path(), first);
    assert_eq!(node.visitor().page(&first).await.0, StatusCode::OK);
    node.pass(1);
    node.restart().await;
    let second = node.first_admin_path();
    assert_ne!(second, first, "the first link has expired");
    assert!(!file.exists(), "the file of the expired link is removed");
    assert_eq!(node.visitor().page(&second).await.0, StatusCode::OK);

    write_link_file(&second).expect("write the link file");
    let account = UserAddRequest {
        email: ADA.into(),
        admin: true,
        password: None,
        ..UserAddRequest::default()
    };
    node.ask(UserRequest::Add(account))
        .await
        .expect("add the account");
    node.restart().await;
    assert!(
        node.first_admin().is_none() && !file.exists(),
        "an admin exists"
    );
}

#[tokio::test]
async fn account_without_password_ignores_password_minimum() {
    for min_length in ["8", "15", "64"] {
        let node = TestNode::with(&[("users.password_min", min_length)]).await;
        let account = UserAddRequest {
            email: ADA.into(),
            admin: false,
            password: None,
            ..UserAddRequest::default()
        };
        let reply = node.ask(UserRequest::Add(account)).await;
        let Ok(ControlResponse::UserAdded(AddedUser {
            link: Some(link), ..
        })) = reply
        else {
            panic!("{min_length}: {reply:?}")
        };
        let long: String = "pour another one ".chars().cycle().take(64).collect();
        assert_eq!(
            use_link(&node, &link_path(&link.url), &long).await,
            StatusCode::SEE_OTHER
        );
    }
}

#[tokio::test]
async fn first_admin_link_ends_when_admin_exists() {
    let node = TestNode::start().await;
    let path = node.first_admin_path();
    let other = match node
        .ask(UserRequest::Link {
            email: "new@example.com".into(),
        })
        .await
    {
        Ok(ControlResponse::Link(link)) => link_path(&link.url),
        other => panic!("create a link: {other:?}"),
    };
    let account = UserAddRequest {
        email: ADA.into(),
        admin: true,
        password: None,
        ..UserAddRequest::default()
    };
    let reply = node.ask(UserRequest::Add(account)).await;
    let Ok(ControlResponse::UserAdded(AddedUser {
        link: Some(set_password),
        ..
    })) = reply
    else {
        panic!("{reply:?}")
    };
    let fields = [
        ("email", "eve@example.com"),
        ("password", PASSWORD),
        ("first_name", "E"),
        ("last_name", "V"),
    ];
    for path in [path, other] {
        let status = node.visitor().form(&path, &fields).await.status();
        assert!(
            matches!(status, StatusCode::NOT_FOUND | StatusCode::CONFLICT),
            "{status}"
        );
    }
    assert_eq!(node.status().await.users, 1);
    assert_eq!(
        use_link(&node, &link_path(&set_password.url), NEW).await,
        StatusCode::SEE_OTHER
    );
    let mut ada = node.visitor();
    assert_eq!(ada.sign_in(ADA, NEW).await.status(), StatusCode::OK);
    assert_eq!(body(ada.get("/profile").await).await["email"], json!(ADA));
}
