//! The forms for sign-up, sign-in, sign-out and one-time links.

use reqwest::Method;
use reqwest::header::{REFERER, RETRY_AFTER};

use super::{ADA, MISSING, ask, look, look_from, send, sign_up_form};
use crate::harness::{PASSWORD, TestNode};

#[tokio::test]
async fn sign_up_form_signs_in_and_leads_home() {
    let node = TestNode::start().await;
    for (path, email) in [("/signup", ADA), ("/register", "grace@example.com")] {
        let mut visitor = node.visitor();
        look(&mut visitor, path)
            .await
            .says(200, &["First name", "Last name", "Sign up"]);
        let done = send(&mut visitor, path, &sign_up_form(email, PASSWORD)).await;
        assert_eq!(done.leads_to(), "/home");
        assert_eq!(
            done.set_cookies().len(),
            4,
            "the session, account and device cookies, and the one that checks them"
        );
        let home = look(&mut visitor, "/home").await;
        home.says(200, &["Welcome, Ada"]);
        assert_eq!(
            (home.element("email"), home.element("name")),
            (email, "Ada Stout")
        );
        assert_eq!(
            look(&mut visitor, "/").await.element("signed-in-as"),
            "Ada Stout"
        );
        assert_eq!(
            look(&mut visitor, path).await.leads_to(),
            "/home",
            "a signed-in user needs no form"
        );
    }
}

/// The fields of a form, and the status and message of the refusal.
type InvalidFormCase<'a> = (&'a [(&'a str, &'a str)], u16, &'a str);

#[tokio::test]
async fn refused_sign_up_shows_form_again() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let grace = "grace@example.com";
    let cases: [InvalidFormCase<'_>; 7] = [
        (
            &sign_up_form(ADA, PASSWORD),
            409,
            "There is already an account with this email address.",
        ),
        (
            &sign_up_form(grace, "short"),
            422,
            "The password must have at least 8 characters.",
        ),
        (
            &sign_up_form(grace, "password"),
            422,
            "This password is too common",
        ),
        (
            &sign_up_form("grace", PASSWORD),
            422,
            "The email address must contain one @.",
        ),
        (&sign_up_form("", PASSWORD), 400, MISSING),
        (&sign_up_form(grace, ""), 400, MISSING),
        (
            &[
                ("first_name", " "),
                ("last_name", "Stout"),
                ("email", grace),
                ("password", PASSWORD),
            ],
            400,
            MISSING,
        ),
    ];
    for (fields, status, message) in cases {
        let mut visitor = node.visitor();
        let page = send(&mut visitor, "/signup", fields).await;
        page.says(
            status,
            &[
                message,
                "value=\"Stout\"",
                "<form method=\"post\" action=\"/signup\">",
            ],
        );
        assert!(visitor.cookies.is_empty(), "{message}");
        assert!(
            !page.text.contains(PASSWORD),
            "the page repeats the password"
        );
    }
    assert_eq!(
        send(
            &mut node.visitor(),
            "/signup",
            &sign_up_form(grace, PASSWORD)
        )
        .await
        .leads_to(),
        "/home"
    );
}

#[tokio::test]
async fn closed_sign_up_is_refused_with_explanation() {
    let node = TestNode::with(&[("users.signup", "closed")]).await;
    for path in ["/signup", "/register"] {
        look(&mut node.visitor(), path)
            .await
            .says(403, &["Sign-up is closed"]);
        send(&mut node.visitor(), path, &sign_up_form(ADA, PASSWORD))
            .await
            .says(403, &["Sign-up is closed"]);
    }
    send(
        &mut node.visitor(),
        "/login",
        &[("email", ADA), ("password", PASSWORD)],
    )
    .await
    .says(401, &[]);
    for (policy, shown) in [("open", true), ("closed", false), ("invite", false)] {
        let node = TestNode::with(&[("users.signup", policy)]).await;
        for path in ["/", "/login"] {
            let (_, page) = node.visitor().page(path).await;
            assert_eq!(page.contains("href=\"/signup"), shown, "{policy} {path}");
        }
    }
}

#[tokio::test]
async fn password_hint_shows_minimum_length() {
    let node = TestNode::with(&[("users.password_min", "12")]).await;
    let hint = ["At least 12 characters."];
    look(&mut node.visitor(), "/signup").await.says(200, &hint);
    look(&mut node.visitor(), &node.first_admin_path())
        .await
        .says(200, &hint);
    look(&mut node.person(ADA).await, "/account/security")
        .await
        .says(200, &hint);
    let refused = send(
        &mut node.visitor(),
        "/signup",
        &sign_up_form("grace@example.com", "eleven char"),
    )
    .await;
    refused.says(422, &["The password must have at least 12 characters."]);
}

#[tokio::test]
async fn wrong_password_and_unknown_address_look_the_same() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut pages = Vec::new();
    for email in [ADA, "bob@example.com"] {
        let mut visitor = node.visitor();
        let page = send(
            &mut visitor,
            "/login",
            &[("email", email), ("password", "wrong horse battery")],
        )
        .await;
        page.says(401, &["Invalid credentials."]);
        assert!(visitor.cookies.is_empty());
        assert!(
            !page.text.contains("wrong horse"),
            "the page repeats the password"
        );
        pages.push(page.text.replace(email, "(email)"));
    }
    assert_eq!(pages[0], pages[1]);
    look(&mut node.visitor(), "/login?failed")
        .await
        .says(200, &["Invalid credentials."]);
}

#[tokio::test]
async fn incomplete_sign_in_is_400() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let cases: [&[(&str, &str)]; 4] = [
        &[],
        &[("email", ADA)],
        &[("password", PASSWORD)],
        &[("email", " "), ("password", PASSWORD)],
    ];
    for fields in cases {
        send(&mut node.visitor(), "/login", fields)
            .await
            .says(400, &[MISSING]);
    }
}

#[tokio::test]
async fn signing_in_leads_home_or_to_next() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let cases = [
        ("", "/home"),
        ("/account", "/account"),
        ("/account?did=names", "/account?did=names"),
        ("https://evil.example/", "/home"),
        ("//evil.example", "/home"),
        ("/\\evil.example", "/home"),
        ("javascript:alert(1)", "/home"),
    ];
    for (next, target) in cases {
        let mut visitor = node.visitor();
        let fields = [
            ("email", "Ada@Example.com "),
            ("password", PASSWORD),
            ("next", next),
        ];
        assert_eq!(
            send(&mut visitor, "/login", &fields).await.leads_to(),
            target,
            "{next:?}"
        );
        assert!(visitor.is_signed_in().await);
    }
    let form = look(&mut node.visitor(), "/login?next=%2Faccount").await;
    form.says(200, &["name=\"next\"", "account"]);
    let form = look(
        &mut node.visitor(),
        "/login?next=https%3A%2F%2Fevil.example%2F",
    )
    .await;
    assert!(!form.text.contains("evil"), "{}", form.text);
}

#[tokio::test]
async fn only_remembered_sessions_have_persistent_cookies() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    for (fields, is_persistent) in [(vec![], false), (vec![("remember", "yes")], true)] {
        let fields = [vec![("email", ADA), ("password", PASSWORD)], fields].concat();
        let done = send(&mut node.visitor(), "/login", &fields).await;
        assert_eq!(done.set_cookies().len(), 4);
        // the session cookie and the account cookie
        for cookie in &done.set_cookies()[..2] {
            assert_eq!(
                cookie.contains("; Max-Age=2592000"),
                is_persistent,
                "{cookie}"
            );
        }
    }
}

#[tokio::test]
async fn too_many_attempts_are_429_with_wait() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let wrong = [("email", ADA), ("password", "wrong horse battery")];
    for _ in 0..10 {
        send(&mut node.visitor(), "/login", &wrong)
            .await
            .says(401, &[]);
    }
    let page = send(&mut node.visitor(), "/login", &wrong).await;
    page.says(429, &["Too many attempts. Please wait 30 seconds."]);
    assert_eq!(page.header(RETRY_AFTER), "30");
    node.pass(31);
    let right = [("email", ADA), ("password", PASSWORD)];
    assert_eq!(
        send(&mut node.visitor(), "/login", &right).await.leads_to(),
        "/home"
    );
}

#[tokio::test]
async fn sign_in_ends_previous_session_of_browser() {
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let mut visitor = node.visitor();
    send(&mut visitor, "/pour", &[]).await;
    let mut before = visitor.clone();
    send(
        &mut visitor,
        "/login",
        &[("email", ADA), ("password", PASSWORD)],
    )
    .await;
    assert!(visitor.is_signed_in().await);
    let old = look(&mut before, "/").await;
    assert_eq!(
        (old.element("beers"), old.element("signed-in-as")),
        ("0", "Nobody"),
        "a session id from before the sign-in is invalid"
    );
}

#[tokio::test]
async fn pages_for_users_redirect_visitors_to_sign_in() {
    let node = TestNode::start().await;
    let mut visitor = node.visitor();
    assert_eq!(
        look(&mut visitor, "/home").await.leads_to(),
        "/login?next=%2Fhome"
    );
    assert_eq!(
        look(&mut visitor, "/account").await.leads_to(),
        "/login?next=%2Faccount"
    );
    for (path, page) in [
        ("/account/profile", ""),
        ("/account/password", "%2Fsecurity"),
        ("/account/sessions/end-others", "%2Fsessions"),
        ("/account/sessions/x/end", "%2Fsessions"),
    ] {
        let target = format!("/login?next=%2Faccount{page}");
        assert_eq!(
            send(&mut visitor, path, &[]).await.leads_to(),
            target,
            "{path}"
        );
    }
}

#[tokio::test]
async fn sign_out_ends_session_and_removes_cookies() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let stolen = ada.clone();
    let out = send(&mut ada, "/logout", &[]).await;
    assert_eq!(out.leads_to(), "/");
    assert_eq!(out.set_cookies().len(), 3);
    assert!(
        out.set_cookies()
            .iter()
            .all(|cookie| cookie.contains("=; Path=/; Max-Age=0"))
    );
    assert!(!stolen.clone().is_signed_in().await);
    assert_eq!(
        send(&mut ada, "/logout", &[]).await.leads_to(),
        "/",
        "a second sign-out is no error"
    );
}

#[tokio::test]
async fn viewing_sign_out_page_ends_no_session() {
    let node = TestNode::start().await;
    let mut ada = node.person(ADA).await;
    let ours = format!("{}/home", node.public_url());
    let cases: [&[(&str, &str)]; 5] = [
        &[],
        &[("sec-fetch-site", "none")],
        &[("sec-fetch-site", "same-origin"), (REFERER.as_str(), &ours)],
        &[("sec-fetch-site", "cross-site")],
        &[
            ("sec-fetch-site", "none"),
            ("sec-purpose", "prefetch;prerender"),
        ],
    ];
    for headers in cases {
        let page = look_from(&mut ada, "/logout", headers).await;
        page.says(
            200,
            &["Sign out?", ADA, "method=\"post\" action=\"/logout\""],
        );
        assert!(
            page.set_cookies().is_empty() && ada.is_signed_in().await,
            "{headers:?}"
        );
    }
    ask(&mut ada, (Method::HEAD, "/logout"), &[]).await;
    assert!(ada.is_signed_in().await);
    assert_eq!(
        look(&mut node.visitor(), "/logout").await.leads_to(),
        "/",
        "without a session there is nothing to confirm"
    );
}

#[tokio::test]
async fn sign_out_leads_back_to_the_app() {
    let node = TestNode::with(&[("web.redirect_domains", "app.example.com")]).await;
    let app = "http://app.example.com/bye";
    let mut ada = node.person(ADA).await;
    let page = look(&mut ada, "/logout?next=http%3A%2F%2Fapp.example.com%2Fbye").await;
    let written = app.replace('/', "&#x2f;");
    page.says(
        200,
        &[
            &format!("name=\"next\" value=\"{written}\""),
            &format!("href=\"{written}\""),
        ],
    );
    assert_eq!(
        send(&mut ada, "/logout", &[("next", app)]).await.leads_to(),
        app
    );
    assert!(!ada.is_signed_in().await);
    assert_eq!(
        look(&mut ada, "/logout?next=http%3A%2F%2Fapp.example.com%2Fbye")
            .await
            .leads_to(),
        app
    );
    for elsewhere in ["https://evil.example/", "//evil.example"] {
        assert_eq!(
            send(&mut ada, "/logout", &[("next", elsewhere)])
                .await
                .leads_to(),
            "/",
            "{elsewhere}"
        );
    }
}

#[tokio::test]
async fn link_for_first_admin_works_once() {
    let node = TestNode::start().await;
    let link = node.first_admin_path();
    for _ in 0..2 {
        look(&mut node.visitor(), &link)
            .await
            .says(200, &["Create the first admin"]);
    }
    send(&mut node.visitor(), &link, &sign_up_form(ADA, "short"))
        .await
        .says(422, &["at least 8 characters"]);
    send(&mut node.visitor(), &link, &sign_up_form("", PASSWORD))
        .await
        .says(400, &[MISSING]);
    let mut ada = node.visitor();
    assert_eq!(
        send(&mut ada, &link, &sign_up_form(ADA, PASSWORD))
            .await
            .leads_to(),
        "/admin"
    );
    look(&mut ada, "/admin")
        .await
        .says(200, &["Administration"]);
    let invalid = "This link does not work";
    look(&mut node.visitor(), &link).await.says(404, &[invalid]);
    send(
        &mut node.visitor(),
        &link,
        &sign_up_form("eve@example.com", PASSWORD),
    )
    .await
    .says(404, &[invalid]);
    look(&mut node.visitor(), "/link/nothing")
        .await
        .says(404, &[invalid]);
}

#[tokio::test]
async fn one_time_link_expires_after_an_hour() {
    let node = TestNode::start().await;
    node.pass(3_601);
    look(&mut node.visitor(), &node.first_admin_path())
        .await
        .says(404, &["This link does not work"]);
}
