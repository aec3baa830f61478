//! The account pages: names, password and sessions of the signed-in user, and the proof that
//! changes require.
//!
//! They need the session cookie and the account cookie, because apps on the same domain see the
//! session cookie.

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::json;

use crate::harness::{PASSWORD, TestBrowser, TestNode, body, tuning};

const ADA: &str = "ada@example.com";
const NEW: &str = "another horse battery";

/// The fields of a form, with their values.
type Fields = &'static [(&'static str, &'static str)];

/// Forms with fields that would change something, and the pages that they are on.
const FORMS: [(&str, Fields, &str); 6] = [
    (
        "/account/profile",
        &[("first_name", "Eve")],
        "/account%3Ffirst%5Fname%3DEve",
    ),
    (
        "/account/email",
        &[("email", "eve@example.com")],
        "/account",
    ),
    ("/account/delete", &[], "/account"),
    (
        "/account/password",
        &[("current", PASSWORD), ("new", NEW)],
        "/account/security",
    ),
    ("/account/sessions/end-others", &[], "/account/sessions"),
    ("/account/sessions/anything/end", &[], "/account/sessions"),
];

/// The target of a redirect. Slashes in its query may be encoded or not.
fn location(response: &Response) -> String {
    assert_eq!(response.status(), StatusCode::SEE_OTHER);
    response.headers()[LOCATION]
        .to_str()
        .expect("read the header")
        .replace("%2F", "/")
}

async fn assert_redirected_to_sign_in(visitor: &mut TestBrowser) {
    assert_eq!(
        location(&visitor.get("/account").await),
        "/login?next=/account"
    );
    for (path, fields, page) in FORMS {
        assert_eq!(
            location(&visitor.form(path, fields).await),
            format!("/login?next={page}"),
            "{path}"
        );
    }
}

async fn sign_in_by_page(node: &TestNode) -> TestBrowser {
    let mut visitor = node.visitor();
    let fields = [("email", ADA), ("password", PASSWORD), ("next", "/account")];
    let response = visitor.form("/login", &fields).await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (StatusCode::SEE_OTHER, &"/account".parse().unwrap())
    );
    visitor
}

#[tokio::test]
async fn account_page_needs_both_cookies() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut ada = sign_in_by_page(&node).await;
    let mut other = sign_in_by_page(&node).await;
    assert_eq!(ada.get("/account").await.status(), StatusCode::OK);

    assert_redirected_to_sign_in(&mut node.visitor()).await;
    // an app on the same domain sees only the session cookie
    let mut app = ada.clone();
    app.cookies.retain(|(name, _)| name == "sojourn");
    assert!(app.is_signed_in().await);
    assert_redirected_to_sign_in(&mut app).await;
    let mut tampered = ada.clone();
    tampered.cookies[1].1.replace_range(..1, "~");
    assert_redirected_to_sign_in(&mut tampered).await;
    let mut mixed = ada.clone();
    mixed.cookies[1] = other.cookies[1].clone();
    assert_redirected_to_sign_in(&mut mixed).await;
    let mut account_only = ada.clone();
    account_only
        .cookies
        .retain(|(name, _)| name == "sojourn-own");
    assert_redirected_to_sign_in(&mut account_only).await;

    assert_eq!(body(ada.get("/profile").await).await["first_name"], "Ada");
    assert!(other.is_signed_in().await, "no form changed anything");
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::OK
    );
    let (status, page) = app.page("/login?next=/account").await;
    assert!(
        status == StatusCode::OK && page.contains("name=\"password\""),
        "the sign-in page shows its form"
    );
}

#[tokio::test]
async fn changed_names_appear_in_every_session() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut elsewhere = node.visitor();
    elsewhere.sign_in(ADA, PASSWORD).await;
    let response = ada
        .form(
            "/account/profile",
            &[("first_name", " Augusta "), ("last_name", "O'<b>Neil</b>")],
        )
        .await;
    assert_eq!(
        (response.status(), &response.headers()[LOCATION]),
        (
            StatusCode::SEE_OTHER,
            &"/account?did=names".parse().unwrap()
        )
    );
    for visitor in [&mut ada, &mut elsewhere] {
        let profile = body(visitor.get("/profile").await).await;
        assert_eq!(
            (&profile["first_name"], &profile["last_name"]),
            (&"Augusta".into(), &"O'<b>Neil</b>".into())
        );
        let (_, page) = visitor.page("/account").await;
        assert!(
            page.contains("Augusta") && !page.contains("<b>Neil"),
            "{page}"
        );
    }
    let response = ada
        .form(
            "/account/profile",
            &[("first_name", "a\u{202e}b"), ("last_name", "x")],
        )
        .await;
    assert_eq!(response.status(), StatusCode::UNPROCESSABLE_ENTITY);
    assert_eq!(
        body(ada.get("/profile").await).await["first_name"],
        "Augusta"
    );
}

#[tokio::test]
async fn password_change_ends_all_other_sessions() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut mine = sign_in_by_page(&node).await;
    let mut other = sign_in_by_page(&node).await;
    for (current, new, status) in [
        ("wrong horse battery", NEW, 403),
        (PASSWORD, "short", 422),
        ("", NEW, 400),
        (PASSWORD, "", 400),
    ] {
        let response = mine
            .form("/account/password", &[("current", current), ("new", new)])
            .await;
        assert_eq!(response.status(), status, "{current:?} {new:?}");
    }
    assert!(other.is_signed_in().await);
    let response = mine
        .form("/account/password", &[("current", PASSWORD), ("new", NEW)])
        .await;
    assert_eq!(
        response.headers()[LOCATION],
        "/account/security?did=password"
    );
    assert_eq!(
        mine.get("/account").await.status(),
        StatusCode::OK,
        "both cookies are still valid"
    );
    assert!(!other.is_signed_in().await);
    assert_eq!(
        node.visitor().sign_in(ADA, NEW).await.status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn refused_address_ends_no_session() {
    let node = TestNode::start().await;
    node.visitor().sign_up("bob@example.com").await;
    let mut laptop = node.person(ADA).await;
    let mut phone = node.person_again(ADA).await;
    let refused = laptop
        .form("/account/email", &[("email", "bob@example.com")])
        .await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    let refused = laptop
        .post("/api/v1/email", &json!({"email": "bob@example.com"}))
        .await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    assert!(laptop.is_signed_in().await && phone.is_signed_in().await);
}

/// Scripts prevent this, but not every browser runs them.
#[tokio::test]
async fn double_click_signs_nobody_out() {
    let node = TestNode::tuned(tuning::real_costs(), &[]).await;
    node.visitor().sign_up(ADA).await;
    let mut password = PASSWORD.to_owned();
    for n in 0..8 {
        let new = format!("{NEW} {n}");
        let fields = [("username", ADA), ("current", &password), ("new", &new)];
        let others: [(&str, &str); 0] = [];
        let (path, fields) = if n % 2 == 0 {
            ("/account/password", &fields[..])
        } else {
            ("/account/sessions/end-others", &others[..])
        };
        let mut ada = node.visitor();
        assert_eq!(ada.sign_in(ADA, &password).await.status(), StatusCode::OK);
        // both requests have the same cookies, and may run at the same time
        let send = || ada.request(Method::POST, path).form(fields).send();
        let (first, second) = match n % 4 {
            0 | 1 => tokio::join!(send(), send()),
            _ => (send().await, send().await),
        };
        let first = first.expect("send the form");
        let second = second.expect("send it again");
        // a browser that drops the first answer after a double click gets only the second one
        let mut hasty = ada.clone();
        for response in [&first, &second] {
            ada.keep(response.headers());
        }
        assert!(
            ada.is_signed_in().await,
            "{n}: {} {}",
            first.status(),
            second.status()
        );
        if path == "/account/password" {
            hasty.keep(second.headers());
            assert!(
                hasty.is_signed_in().await,
                "{n}: {} {}",
                first.status(),
                second.status()
            );
            password = new;
        }
        // the limit on wrong passwords
        node.pass(3_600);
    }
}

#[tokio::test]
async fn sessions_page_lists_and_ends_own_sessions() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut mine = sign_in_by_page(&node).await;
    let mut other = sign_in_by_page(&node).await;
    let mut third = sign_in_by_page(&node).await;
    let mut bob = node.person("bob@example.com").await;
    let handle = other.session().await.expect("find the session")["id"]
        .as_str()
        .expect("read the session's handle")
        .to_owned();
    let bobs = bob.session().await.expect("find the session")["id"]
        .as_str()
        .expect("read the session's handle")
        .to_owned();
    let (_, page) = mine.page("/account/sessions").await;
    assert!(
        page.contains(&handle) && !page.contains(&bobs) && page.contains("This one"),
        "{page}"
    );

    let end = |handle: &str| format!("/account/sessions/{handle}/end");
    assert_eq!(
        mine.form(&end(&bobs), &[]).await.headers()[LOCATION],
        "/account/sessions?did=gone"
    );
    assert!(
        bob.is_signed_in().await,
        "users cannot end sessions of others"
    );
    assert_eq!(
        mine.form(&end(&handle), &[]).await.headers()[LOCATION],
        "/account/sessions?did=end"
    );
    assert!(!other.is_signed_in().await && third.is_signed_in().await);
    assert_eq!(
        mine.form(&end(&handle), &[]).await.headers()[LOCATION],
        "/account/sessions?did=gone"
    );
    let ended = mine.form("/account/sessions/end-others", &[]).await;
    assert_eq!(ended.headers()[LOCATION], "/account/sessions?did=others");
    assert!(!third.is_signed_in().await && mine.is_signed_in().await && bob.is_signed_in().await);

    let own = mine.session().await.expect("find the session")["id"]
        .as_str()
        .expect("read the session's handle")
        .to_owned();
    let before = mine.clone();
    assert_eq!(mine.form(&end(&own), &[]).await.headers()[LOCATION], "/");
    assert!(mine.is_signed_out() && !before.clone().is_signed_in().await);
}

/// The value of a hidden field.
fn hidden_field(page: &str, name: &str) -> String {
    let (_, rest) = page
        .split_once(&format!("name=\"{name}\" value=\""))
        .expect("find the field");
    rest.split('"')
        .next()
        .expect("read the value")
        .replace("&#x2f;", "/")
        .replace("&amp;", "&")
}

/// Proves again who the user is, on the page that replaced the response to a form.
async fn confirm_form(visitor: &mut TestBrowser, page: &str, password: &str) -> Response {
    let action = hidden_field(page, "action");
    let fields = hidden_field(page, "fields");
    visitor
        .form(
            "/account/confirm",
            &[
                ("action", &action),
                ("fields", &fields),
                ("password", password),
            ],
        )
        .await
}

#[tokio::test]
async fn form_continues_after_a_new_proof() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    node.pass(601);
    let refused = ada
        .form(
            "/account/tokens",
            &[("name", "a&b=\"c\""), ("scope_profile", "yes")],
        )
        .await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    let page = refused.text().await.expect("read the page");
    let wrong = confirm_form(&mut ada, &page, "wrong horse battery").await;
    assert_eq!(wrong.status(), StatusCode::UNAUTHORIZED);
    let page = wrong.text().await.expect("read the page");
    assert!(page.contains("This is not your password."));

    let mut stolen = ada.clone();
    let done = confirm_form(&mut ada, &page, PASSWORD).await;
    assert_eq!(done.status(), StatusCode::CREATED);
    let page = done.text().await.expect("read the page");
    assert!(
        page.contains("sjt_") && page.contains("a&amp;b=&quot;c&quot;"),
        "{page}"
    );
    assert_eq!(ada.get("/account").await.status(), StatusCode::OK);
    assert_eq!(
        location(&stolen.get("/account").await),
        "/login?next=/account",
        "the old account cookie is invalid"
    );
}

#[tokio::test]
async fn proof_leads_to_own_forms_and_pages_only() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    for action in [
        "https://evil.example/",
        "//evil.example/",
        "/logout",
        "/api/v1/tokens",
        "/account/confirm",
    ] {
        let response = ada
            .form(
                "/account/confirm",
                &[("action", action), ("password", PASSWORD)],
            )
            .await;
        assert_eq!(response.status(), StatusCode::BAD_REQUEST, "{action}");
    }
    assert!(ada.is_signed_in().await);
    for (next, target) in [
        ("https://evil.example/", "/account/security"),
        ("/account/tokens", "/account/tokens"),
    ] {
        let response = ada
            .form(
                "/account/confirm",
                &[("next", next), ("password", PASSWORD)],
            )
            .await;
        assert_eq!(location(&response), target);
    }
    let (_, page) = ada
        .page("/account/confirm?action=/account/delete&fields=x&next=https://evil.example/")
        .await;
    assert!(
        !page.contains("delete") && !page.contains("evil"),
        "a link cannot choose what follows"
    );
}

#[tokio::test]
async fn deleted_account_leaves_no_session() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let mut elsewhere = node.person_again(ADA).await;
    node.pass(601);
    let refused = ada.form("/account/delete", &[]).await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    // the form has no fields
    let done = ada
        .form(
            "/account/confirm",
            &[("action", "/account/delete"), ("password", PASSWORD)],
        )
        .await;
    assert_eq!(done.status(), StatusCode::OK);
    assert!(
        done.text()
            .await
            .expect("read the page")
            .contains("Your account is deleted")
    );
    assert!(ada.is_signed_out() && !elsewhere.is_signed_in().await);
    assert_eq!(
        node.visitor().sign_in(ADA, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
}

#[tokio::test]
async fn api_changes_own_account_after_a_new_proof() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    node.pass(601);
    let new = json!({"email": "augusta@example.com"});
    let refused = ada.post("/api/v1/email", &new).await;
    assert_eq!(
        (refused.status(), &body(refused).await["code"]),
        (StatusCode::FORBIDDEN, &json!("proof_required"))
    );
    let wrong = ada
        .post(
            "/api/v1/confirm",
            &json!({"password": "wrong horse battery"}),
        )
        .await;
    assert_eq!(wrong.status(), StatusCode::UNAUTHORIZED);
    let confirmed = ada
        .post("/api/v1/confirm", &json!({"password": PASSWORD}))
        .await;
    assert_eq!(confirmed.status(), StatusCode::NO_CONTENT);
    assert_eq!(
        ada.post("/api/v1/email", &new).await.status(),
        StatusCode::NO_CONTENT
    );
    let data = body(ada.get("/api/v1/account").await).await;
    assert_eq!(
        (&data["email"], &data["email_verified"]),
        (&json!("augusta@example.com"), &json!(false))
    );
    let file = ada.get("/account/data").await;
    assert_eq!(
        file.headers()["content-disposition"],
        "attachment; filename=\"account.json\""
    );
    assert_eq!(body(file).await["email"], "augusta@example.com");

    let begun = body(
        ada.post("/api/v1/factors/begin", &json!({"kind": "totp"}))
            .await,
    )
    .await;
    assert!(
        begun["uri"]
            .as_str()
            .is_some_and(|uri| uri.starts_with("otpauth://totp/")),
        "{begun}"
    );
    let wrong = json!({"kind": "totp", "state": begun["state"], "code": "12345"});
    assert_eq!(
        ada.post("/api/v1/factors", &wrong).await.status(),
        StatusCode::UNPROCESSABLE_ENTITY
    );
    assert_eq!(body(ada.get("/api/v1/factors").await).await, json!([]));
    assert_eq!(
        ada.delete("/api/v1/account").await.status(),
        StatusCode::NO_CONTENT
    );
    assert!(ada.is_signed_out());
}

#[tokio::test]
async fn home_page_needs_sign_in() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut visitor = node.visitor();
    assert_eq!(location(&visitor.get("/home").await), "/login?next=/home");
    let mut ada = sign_in_by_page(&node).await;
    let (status, page) = ada.page("/home").await;
    assert_eq!(status, StatusCode::OK);
    let handle = ada.session().await.expect("find the session")["id"]
        .as_str()
        .expect("read the session's handle")
        .to_owned();
    assert!(
        page.contains("Welcome, Ada") && page.contains(ADA) && page.contains(&handle),
        "{page}"
    );
    for form in ["/login", "/signup", "/register"] {
        let response = ada.get(form).await;
        assert_eq!(
            (response.status(), &response.headers()[LOCATION]),
            (StatusCode::SEE_OTHER, &"/home".parse().unwrap()),
            "{form}"
        );
    }
    let (_, page) = ada.page("/account/security").await;
    for expected in [
        "autocomplete=\"current-password\"",
        "autocomplete=\"new-password\"",
        "type=\"password\"",
        "action=\"/logout\"",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
    assert!(!page.contains("onpaste") && !page.contains("autocomplete=\"off\""));
}
