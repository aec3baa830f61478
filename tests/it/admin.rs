//! Administration: the pages for admins with both cookies, the API for their tokens, and the same
//! by commands.

mod alert_emails;
mod breakages;
mod invitation_terms;
mod invitations;
mod people;
mod repeated_invitations;
mod several;
mod sites;

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::protocol::{AccountView, Password, Profile, TokenAddRequest, UserAddRequest};
use sojourn_control::{ControlResponse, TokenRequest, UserRequest};

use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestNode, body, eventually};

const ROOT: &str = "root@example.com";

async fn admin(node: &TestNode) -> TestBrowser {
    let account = UserAddRequest {
        email: ROOT.to_owned(),
        profile: Profile::with_names("Root", ""),
        admin: true,
        password: Some(Password(PASSWORD.to_owned())),
        ..UserAddRequest::default()
    };
    assert!(matches!(
        node.ask(UserRequest::Add(account)).await,
        Ok(ControlResponse::UserAdded(_))
    ));
    let mut admin = node.visitor();
    assert_eq!(admin.sign_in(ROOT, PASSWORD).await.status(), StatusCode::OK);
    admin
}

async fn account_id(visitor: &mut TestBrowser) -> String {
    body(visitor.get("/profile").await).await["id"]
        .as_str()
        .expect("read the account's id")
        .to_owned()
}

fn redirect_target(response: &Response) -> &str {
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    response.headers()[LOCATION]
        .to_str()
        .expect("read the header")
}

#[tokio::test]
async fn page_needs_admin_with_both_cookies() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let paths = ["approve", "disable", "enable"].map(|action| format!("/admin/users/{action}"));
    let fields = [("id", id.as_str())];
    assert_eq!(
        redirect_target(&node.visitor().get("/admin").await),
        "/login?next=%2Fadmin"
    );
    let mut app = root.clone();
    app.cookies.retain(|(name, _)| name == "sojourn");
    assert_eq!(
        redirect_target(&app.get("/admin").await),
        "/login?next=%2Fadmin"
    );
    assert_eq!(eve.get("/admin").await.status(), StatusCode::FORBIDDEN);
    for path in &paths {
        assert_eq!(
            redirect_target(&app.form(path, &fields).await),
            "/login?next=%2Fadmin",
            "{path}"
        );
        assert_eq!(
            eve.form(path, &fields).await.status(),
            StatusCode::FORBIDDEN,
            "{path}"
        );
        let foreign = root
            .request(Method::POST, path)
            .header("Sec-Fetch-Site", "same-site")
            .form(&fields);
        assert_eq!(
            foreign.send().await.expect("send the request").status(),
            StatusCode::FORBIDDEN,
            "{path}"
        );
    }
    assert!(
        matches!(node.ask(UserRequest::Show { email: "eve@example.com".into(), with_open_apps: false }).await,
        Ok(ControlResponse::User(user)) if !user.approved && !user.disabled),
        "no refused request changed the account"
    );
    assert!(!eve.page("/account").await.1.contains("href=\"/admin\""));
    assert!(root.page("/account").await.1.contains("href=\"/admin\""));
    assert_eq!(root.page("/admin").await.0, StatusCode::OK);
}

#[tokio::test]
async fn admin_page_names_untrusted_proxy() {
    let remote = ("public_url", "http://id.example.com");
    let local = ("public_url", "http://localhost:3000");
    let trusted = ("web.trusted_proxies", "127.0.0.1");
    for (settings, forwarded, is_named) in [
        (&[remote][..], true, true),
        (&[remote], false, false),
        (&[remote, trusted], true, false),
        // a proxy on the machine of a developer needs no setting
        (&[local], true, false),
    ] {
        let node = TestNode::with(settings).await;
        let mut root = admin(&node).await;
        let request = root.request(Method::GET, "/admin");
        let request = if forwarded {
            request.header("x-forwarded-for", "203.0.113.9")
        } else {
            request
        };
        let page = root
            .send(request)
            .await
            .text()
            .await
            .expect("read the page");
        assert_eq!(
            page.contains("All visitors seem to come from"),
            is_named,
            "{settings:?}"
        );
        assert!(
            !is_named || page.contains("come from 127.0.0.1") && page.contains("trusted_proxies"),
            "{page}"
        );
    }
}

#[tokio::test]
async fn admin_approves_waiting_account() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let (_, page) = root.page("/admin").await;
    assert!(page.contains("1 person waits for approval"), "{page}");
    assert!(root.page("/admin/approve").await.1.contains(&id));
    assert_eq!(
        redirect_target(&root.form("/admin/users/approve", &[("id", &id)]).await),
        "/admin/people?did=approve"
    );
    assert!(
        body(eve.get("/profile").await).await.get("email").is_none(),
        "the address is not confirmed yet"
    );
    let confirmed = root
        .form(
            "/admin/users/approve",
            &[("id", &id), ("email_verified", "yes")],
        )
        .await;
    assert_eq!(redirect_target(&confirmed), "/admin/people?did=verify");
    assert_eq!(
        body(eve.get("/profile").await).await["email"],
        "eve@example.com"
    );
    let (_, page) = root.page("/admin?did=approve").await;
    assert!(
        !page.contains("for approval") && page.contains("The account is approved."),
        "{page}"
    );
    assert!(!eve.page("/home").await.1.contains("waiting"));
}

#[tokio::test]
async fn admins_disable_accounts_except_their_own() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let own = account_id(&mut root).await;
    let disabled = root
        .form("/admin/users/disable", &[("id", &id), ("q", "eve@")])
        .await;
    assert_eq!(
        redirect_target(&disabled),
        "/admin/people?did=disable&q=eve%40"
    );
    assert!(!eve.is_signed_in().await);
    assert_eq!(
        eve.sign_in("eve@example.com", PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    redirect_target(&root.form("/admin/users/enable", &[("id", &id)]).await);
    assert_eq!(
        eve.sign_in("eve@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert_eq!(
        root.form("/admin/users/disable", &[("id", &own)])
            .await
            .status(),
        StatusCode::CONFLICT
    );
    assert!(root.is_signed_in().await);
    assert_eq!(
        redirect_target(&root.form("/admin/users/approve", &[("id", "nobody")]).await),
        "/admin/people?did=gone"
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn accounts_are_searched_by_address_in_pages() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    for n in 0..60 {
        let account = UserAddRequest {
            email: format!("person{n:02}@example.org"),
            profile: Profile::with_names("<b>", ""),
            admin: false,
            password: Some(Password(PASSWORD.to_owned())),
            ..UserAddRequest::default()
        };
        if n < 2 {
            node.ask(UserRequest::Add(account))
                .await
                .expect("add the account");
        } else {
            node.visitor().sign_up(&account.email).await;
        }
    }
    let (_, page) = root.page("/admin/people?q=PERSON&sort=email").await;
    assert!(
        page.contains("person49@") && !page.contains("person50@"),
        "{page}"
    );
    assert!(page.contains("&lt;b&gt;") && !page.contains("<b>"));
    assert!(
        page.contains("q=PERSON&amp;sort=email&amp;page=2"),
        "{page}"
    );
    for path in [
        "/admin/people?q=PERSON&sort=email&page=2",
        "/admin?q=PERSON&after=person49%40example.org",
    ] {
        let (_, page) = root.page(path).await;
        assert!(
            page.contains("person50@") && page.contains("person59@"),
            "{page}"
        );
        assert!(
            !page.contains("person49@") && !page.contains("rel=\"next\""),
            "{page}"
        );
    }
    let (_, page) = root.page("/admin/people?q=nobody").await;
    assert!(page.contains("Nobody matches"), "{page}");
}

#[tokio::test]
async fn accounts_with_special_characters_in_id_work() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    for (n, id) in ["a/b", "..", "a\\b", "100%25", ".", "a?c#d&e=\"'<b>"]
        .into_iter()
        .enumerate()
    {
        let email = format!("person{n}@example.org");
        let rows = serde_json::json!({"id": id, "email": email}).to_string();
        assert_eq!(node.import(&rows, &[]).await["added"], 1);
        assert_eq!(
            redirect_target(&root.form("/admin/users/disable", &[("id", id)]).await),
            "/admin/people?did=disable"
        );
        let shown = node
            .ask(UserRequest::Show {
                email,
                with_open_apps: false,
            })
            .await;
        assert!(
            matches!(&shown, Ok(ControlResponse::User(user)) if user.id == id && user.disabled),
            "{id}: {shown:?}"
        );
    }
    let (_, page) = root.page("/admin/people").await;
    assert!(
        page.contains("name=\"id[]\" value=\"..\"") && !page.contains("<b>"),
        "{page}"
    );
    // many programs would resolve `..` before they send it
    let token = token(&node, "admin").await;
    for (segment, n) in [
        ("a%2Fb", 0),
        ("..", 1),
        ("a%5Cb", 2),
        ("100%2525", 3),
        ("%2E", 4),
    ] {
        for (method, action) in [("GET", ""), ("POST", "/enable")] {
            let head = format!(
                "{method} /api/v1/users/{segment}{action} HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n"
            );
            let request =
                format!("{head}Authorization: Bearer {token}\r\nConnection: close\r\n\r\n");
            let response = node.raw(request.as_bytes()).await;
            let email = format!("\"email\":\"person{n}@example.org\"");
            assert!(
                response.starts_with("HTTP/1.1 200") && response.contains(&email),
                "{segment}: {response}"
            );
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn admin_page_shows_nodes_that_do_not_answer() {
    let mut cluster = TestCluster::start(3).await;
    let mut root = admin(&cluster.nodes[0]).await;
    let (_, page) = root.page("/admin/system").await;
    for peer in cluster.nodes[0].peers().await {
        assert!(
            page.contains(&peer.id.to_string()) && page.contains(&peer.address),
            "{page}"
        );
    }
    let count = |page: &str, cell: &str| page.matches(&format!(">{cell}</td>")).count();
    assert_eq!(
        (
            count(&page, "Leader"),
            count(&page, "Voter"),
            count(&page, env!("CARGO_PKG_VERSION"))
        ),
        (1, 2, 3)
    );
    assert!(
        page.matches("this node").count() == 1 && !page.contains(">No answer<"),
        "{page}"
    );
    cluster.nodes[2].stop().await;
    let is_shown = async || {
        root.page("/admin/system")
            .await
            .1
            .matches(">No answer<")
            .count()
            == 1
    };
    eventually("the page marks the stopped node", is_shown).await;
}

/// The path of the first link of this kind in a page.
fn link_path(page: &str, kind: &str) -> String {
    let page = page.replace("&#x2f;", "/");
    let (_, rest) = page.split_once(kind).expect("find the link");
    format!(
        "{kind}{}",
        rest.split(['<', '"']).next().expect("read the token")
    )
}

#[tokio::test]
async fn account_page_offers_all_actions() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let path = format!("/admin/users?id={}", id.replace('-', "%2D"));
    assert_eq!(eve.get(&path).await.status(), StatusCode::FORBIDDEN);
    let (status, page) = root.page(&path).await;
    assert!(
        status == StatusCode::OK && page.contains("eve@example.com") && page.contains("127.0.0.1"),
        "{page}"
    );
    assert_eq!(
        redirect_target(&root.get("/admin/users?id=nobody").await),
        "/admin/people?did=gone"
    );

    let fields = [("id", id.as_str()), ("from", "account")];
    let act = async |root: &mut TestBrowser, action: &str| {
        let response = root.form(&format!("/admin/users/{action}"), &fields).await;
        assert_eq!(redirect_target(&response), format!("{path}&did={action}"));
    };
    act(&mut root, "make-admin").await;
    assert_eq!(eve.get("/admin").await.status(), StatusCode::OK);
    for action in ["end-sessions", "reset-factors", "remove-admin"] {
        act(&mut root, action).await;
        assert!(!eve.is_signed_in().await, "a session survived {action}");
        eve = node.person_again("eve@example.com").await;
    }
    assert_eq!(eve.get("/admin").await.status(), StatusCode::FORBIDDEN);
    let own = account_id(&mut root).await;
    for action in ["remove-admin", "reset-factors", "end-sessions", "delete"] {
        let refused = root
            .form(&format!("/admin/users/{action}"), &[("id", &own)])
            .await;
        assert_eq!(refused.status(), StatusCode::CONFLICT, "{action}");
    }
    assert_eq!(
        root.form("/admin/users/explode", &fields).await.status(),
        StatusCode::NOT_FOUND
    );

    // without mail, the admin hands the link over
    let recovery = root.form("/admin/users/recover", &fields).await;
    let link = link_path(&recovery.text().await.expect("read the page"), "/link/");
    let changed = node
        .visitor()
        .form(&link, &[("password", "another horse battery")])
        .await;
    assert_eq!(changed.status(), StatusCode::SEE_OTHER);
    assert_eq!(
        node.visitor()
            .sign_in("eve@example.com", "another horse battery")
            .await
            .status(),
        StatusCode::OK
    );
    let deleted = root.form("/admin/users/delete", &fields).await;
    assert_eq!(redirect_target(&deleted), "/admin/people?did=delete");
    assert!(
        node.ask(UserRequest::Show {
            email: "eve@example.com".into(),
            with_open_apps: false
        })
        .await
        .is_err()
    );
}

#[tokio::test]
async fn admin_changes_groups_and_ends_one_session() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let path = format!("/admin/users?id={}", id.replace('-', "%2D"));
    let fields = |name, value| [("id", id.as_str()), ("from", "account"), (name, value)];
    let saved = root
        .form(
            "/admin/users/groups",
            &fields("groups", "staff, site admins,"),
        )
        .await;
    assert_eq!(
        redirect_target(&saved),
        format!("{path}&did=groups&new-group")
    );
    assert_eq!(
        body(eve.get("/profile").await).await["groups"],
        json!(["site admins", "staff"])
    );
    let refused = root
        .form("/admin/users/groups", &fields("groups", "bière"))
        .await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    assert!(
        refused
            .text()
            .await
            .expect("read the page")
            .contains("role=\"alert\"")
    );

    let mut other = node.person_again("eve@example.com").await;
    let (_, page) = root.page(&path).await;
    let (_, rest) = page
        .split_once("name=\"session\" value=\"")
        .expect("find the session");
    let handle = rest.split('"').next().expect("read the handle");
    for _ in 0..2 {
        let ended = root
            .form("/admin/users/end-session", &fields("session", handle))
            .await;
        assert_eq!(redirect_target(&ended), format!("{path}&did=end-session"));
    }
    assert!(
        eve.is_signed_in().await != other.is_signed_in().await,
        "exactly one session has ended"
    );
}

#[tokio::test]
async fn changes_need_recent_proof() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    node.pass(601);
    for (path, fields) in [
        ("/admin/users/disable", ("id", id.as_str())),
        ("/admin/invite", ("email", "a@b.example")),
    ] {
        let refused = root.form(path, &[fields]).await;
        assert_eq!(refused.status(), StatusCode::FORBIDDEN, "{path}");
        assert!(
            refused
                .text()
                .await
                .expect("read the page")
                .contains("Confirm that it is you"),
            "{path}"
        );
    }
    assert!(eve.is_signed_in().await);
    let fields = format!("id={id}");
    let authentication = [
        ("action", "/admin/users/disable"),
        ("fields", fields.as_str()),
        ("password", PASSWORD),
    ];
    assert_eq!(
        redirect_target(&root.form("/account/confirm", &authentication).await),
        "/admin/people?did=disable"
    );
    assert!(!eve.is_signed_in().await);
}

#[tokio::test]
async fn invited_person_is_approved_at_once() {
    let node = TestNode::with(&[("users.signup", "closed")]).await;
    let mut root = admin(&node).await;
    let taken = root.form("/admin/invite", &[("email", ROOT)]).await;
    assert_eq!(taken.status(), StatusCode::CONFLICT);
    let invited = root
        .form("/admin/invite", &[("email", "bob@example.com")])
        .await;
    assert_eq!(invited.status(), StatusCode::OK);
    let link = link_path(&invited.text().await.expect("read the page"), "/verify/");
    let mut bob = node.visitor();
    assert_eq!(
        bob.form(&link, &[("first_name", "Bob"), ("password", PASSWORD)])
            .await
            .status(),
        StatusCode::SEE_OTHER
    );
    let profile = body(bob.get("/profile").await).await;
    assert_eq!(
        (&profile["email"], &profile["approved"]),
        (&json!("bob@example.com"), &json!(true))
    );
    assert_eq!(bob.get("/admin").await.status(), StatusCode::FORBIDDEN);
}

/// Creates a token of the admin.
async fn token(node: &TestNode, scope: &str) -> String {
    let email = ROOT.to_owned();
    let name = "ci".to_owned();
    let scopes = vec![scope.to_owned()];
    let request = TokenAddRequest {
        email,
        name,
        scopes,
        lifetime_ms: None,
    };
    match node.ask(TokenRequest::Add(request)).await {
        Ok(ControlResponse::TokenAdded(added)) => added.secret,
        other => panic!("the token was not added: {other:?}"),
    }
}

#[tokio::test]
async fn programs_of_admins_manage_accounts() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let mut eve = node.person("eve@example.com").await;
    let id = account_id(&mut eve).await;
    let weak = token(&node, "profile").await;
    let token = token(&node, "admin").await;
    let call = async |token: &str, method: Method, path: &str| {
        let request = node
            .visitor()
            .request(method, &format!("/api/v1/{path}"))
            .bearer_auth(token);
        let response = request.send().await.expect("send the request");
        (response.status().as_u16(), body(response).await)
    };
    let found = call(&token, Method::GET, "users?q=EVE").await.1;
    assert_eq!(
        (&found["users"][0]["email"], &found["next"]),
        (&json!("eve@example.com"), &Value::Null)
    );
    for name in [&*id, "eve@example.com"] {
        let (status, user) = call(&token, Method::GET, &format!("users/{name}")).await;
        assert_eq!(
            (status, &user["id"], &user["has_password"]),
            (200, &json!(id), &json!(true))
        );
        assert_eq!(user["sessions"].as_array().map(Vec::len), Some(1), "{user}");
    }
    let (status, user) = call(&token, Method::POST, "users/eve@example.com/verify").await;
    assert_eq!(
        (status, &user["approved"], &user["email_verified"]),
        (200, &json!(true), &json!(true))
    );
    let link = call(&token, Method::POST, "users/eve@example.com/recover")
        .await
        .1["link"]["url"]
        .clone();
    assert!(
        link.as_str().is_some_and(|link| link.contains("/link/")),
        "{link}"
    );
    assert_eq!(
        call(&token, Method::POST, "users/eve@example.com/disable")
            .await
            .1["disabled"],
        true
    );
    assert!(!eve.is_signed_in().await);

    for (token, method, path, expected) in [
        (&token, Method::POST, "users/root@example.com/disable", 409),
        (
            &token,
            Method::POST,
            "users/root@example.com/remove-admin",
            409,
        ),
        (&token, Method::POST, "users/eve@example.com/explode", 404),
        (&token, Method::GET, "users/nobody", 404),
        (&weak, Method::GET, "users", 403),
        (&weak, Method::POST, "users/eve@example.com/enable", 403),
        (&"sjt_x".to_owned(), Method::GET, "users", 401),
    ] {
        assert_eq!(call(token, method, path).await.0, expected, "{path}");
    }
    assert_eq!(
        root.get("/api/v1/users").await.status(),
        StatusCode::UNAUTHORIZED,
        "cookies do not count"
    );
    let request = node
        .visitor()
        .request(Method::POST, "/api/v1/invitations")
        .bearer_auth(&token);
    let invited = request
        .json(&json!({"email": "bob@example.com"}))
        .send()
        .await
        .expect("send the request");
    assert_eq!(invited.status(), StatusCode::CREATED);
    let invited = body(invited).await;
    assert!(
        invited["mailed"] == false
            && invited["link"]["url"]
                .as_str()
                .is_some_and(|url| url.contains("/verify/"))
    );
}

#[tokio::test]
async fn operators_invite_and_reset_factors() {
    let node = TestNode::start().await;
    let invited = node
        .ask(UserRequest::invite("bob@example.com".to_owned(), true))
        .await;
    let is_invitation = |url: &str| url.contains("/verify/");
    assert!(
        matches!(&invited, Ok(ControlResponse::Invited(it)) if !it.mailed && is_invitation(&it.link.url)),
        "{invited:?}"
    );
    let mut eve = node.person("eve@example.com").await;
    let email = || "eve@example.com".to_owned();
    let shown = node
        .ask(UserRequest::Show {
            email: email(),
            with_open_apps: false,
        })
        .await;
    let has_none = |user: &AccountView| user.factors.as_ref().is_some_and(Vec::is_empty);
    assert!(
        matches!(&shown, Ok(ControlResponse::User(user)) if has_none(user)),
        "{shown:?}"
    );
    node.ask(UserRequest::ResetFactors {
        email: email(),
        keeps_tokens: false,
    })
    .await
    .expect("reset the factors");
    assert!(!eve.is_signed_in().await);
    let refused = node.ask(UserRequest::MailLink { email: email() }).await;
    assert!(
        refused
            .expect_err("mail a link without a mail server")
            .contains("mail.smtp")
    );
}
