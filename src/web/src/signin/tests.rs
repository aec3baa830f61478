//! Tests of whole sign-ins and sign-ups, with the requests that a browser without scripts sends.

use hyper::{Method, StatusCode, header};
use serde_json::{Value, json};
use sojourn_identity::Identity;

use crate::test_browser::{ADA, ORIGIN, PASSWORD, TestBrowser, context, location, text};
use crate::{Request, WebContext, api};

#[tokio::test]
async fn second_factor_follows_password() {
    let context = context();
    let (recovery_code, _) = TestBrowser::of_ada(&context).await.add_factor(false).await;
    let mut browser = TestBrowser::new(&context);
    let sign_in = [("email", ADA), ("password", PASSWORD), ("next", "/account")];
    assert_eq!(
        location(&browser.post("/login", &sign_in).await),
        "/login/verify?next=%2Faccount"
    );
    assert_eq!(
        browser.cookies.keys().collect::<Vec<_>>(),
        ["sojourn-pending"],
        "the password alone begins no session"
    );

    let page = text(&browser.get("/login/verify?next=%2Faccount").await);
    assert!(
        page.contains("authenticator app") && page.contains("use=recovery&amp;next=%2Faccount"),
        "{page}"
    );
    for (page, code, message) in [
        ("", "123456", "An app shows a new one every 30 seconds."),
        ("recovery", "123456", "Each one works once."),
        ("", "abcde-23456", "Each one works once."),
    ] {
        let refused = browser
            .post(
                "/login/verify",
                &[("code", code), ("use", page), ("next", "/account")],
            )
            .await;
        assert_eq!(refused.status(), StatusCode::UNAUTHORIZED);
        assert!(text(&refused).contains(message), "{page} {code}");
    }
    let done = browser
        .post(
            "/login/verify",
            &[("code", &recovery_code), ("next", "/account")],
        )
        .await;
    assert!(
        browser.cookies.contains_key("sojourn") && !browser.cookies.contains_key("sojourn-pending")
    );
    assert_eq!(
        location(&done),
        "/account/security?did=recovery&next=%2Faccount"
    );
    let page = text(&browser.get(location(&done)).await);
    assert!(
        page.contains("Did you lose your device?") && page.contains("9 codes are left"),
        "{page}"
    );
    assert!(
        page.contains("href=\"&#x2f;account\" id=\"continue\""),
        "{page}"
    );
}

#[tokio::test]
async fn password_link_leaves_second_factor() {
    let context = context();
    TestBrowser::of_ada(&context).await.add_factor(false).await;
    let link = context
        .identity
        .accounts
        .create_password_link(ADA)
        .await
        .expect("create a link")
        .url;
    let path = link.strip_prefix(ORIGIN).expect("read the path");
    let mut browser = TestBrowser::new(&context);
    assert!(
        text(&browser.get(path).await).contains("use your passkey, your app or a recovery code")
    );
    let done = browser
        .post(path, &[("password", "another horse battery")])
        .await;
    assert_eq!(location(&done), "/login?second");
    assert!(text(&browser.get("/login?second").await).contains("Sign in with it, and then use"));
}

#[tokio::test]
async fn home_page_says_when_session_ends() {
    let context = context();
    TestBrowser::of_ada(&context).await;
    for (remember, expected) in [
        ("", "if you do not use it."),
        ("yes", "even if you use it."),
    ] {
        let mut browser = TestBrowser::new(&context);
        browser
            .post(
                "/login",
                &[
                    ("email", ADA),
                    ("password", PASSWORD),
                    ("remember", remember),
                ],
            )
            .await;
        assert!(
            text(&browser.get("/home").await).contains(expected),
            "{expected}"
        );
    }
}

#[tokio::test]
async fn expired_sign_in_starts_again() {
    let context = context();
    let mut browser = TestBrowser::new(&context);
    browser
        .cookies
        .insert("sojourn-pending".to_owned(), "expired".to_owned());
    for response in [
        browser.get("/login/verify?next=%2Faccount").await,
        browser
            .post("/login/verify", &[("code", "123456"), ("next", "/account")])
            .await,
    ] {
        assert_eq!(location(&response), "/login?expired&next=%2Faccount");
    }
    assert!(text(&browser.get("/login?expired&next=%2Faccount").await).contains("took too long"));
}

#[tokio::test]
async fn passkey_signs_in_without_password() {
    let context = context();
    let (_, device) = TestBrowser::of_ada(&context).await.add_factor(true).await;
    let mut browser = TestBrowser::new(&context);
    let page = text(&browser.get("/login").await);
    assert!(
        page.contains("data-passkey=\"get\"") && page.contains("username webauthn"),
        "{page}"
    );

    let challenge = context.identity.factors.passkey_request();
    let answer = device
        .expect("get the device")
        .answer(&challenge.options, ORIGIN)
        .to_string();
    for invalid in ["", "nonsense", "{}", "[1]"] {
        let refused = browser
            .post(
                "/login/passkey",
                &[("state", &challenge.state), ("response", invalid)],
            )
            .await;
        assert_eq!(refused.status(), StatusCode::UNAUTHORIZED, "{invalid}");
        assert!(
            text(&refused).contains("This passkey was not accepted."),
            "{invalid}"
        );
    }
    let fields = [
        ("state", challenge.state.as_str()),
        ("response", &answer),
        ("next", "/account"),
    ];
    assert_eq!(
        location(&browser.post("/login/passkey", &fields).await),
        "/account"
    );
    assert!(browser.cookies.contains_key("sojourn-own"));
}

#[tokio::test]
async fn api_names_missing_second_factor() {
    let context = context();
    let (recovery_code, _) = TestBrowser::of_ada(&context).await.add_factor(false).await;
    let mut program = TestBrowser::new(&context);
    let json_request = |program: &TestBrowser<'_>, body: &Value| {
        let mut request = program.request(Method::POST, "/", &[]);
        request.headers.insert(
            header::CONTENT_TYPE,
            "application/json".parse().expect("parse the type"),
        );
        Request {
            body: body.to_string().into(),
            ..request
        }
    };
    let sign_in = json_request(&program, &json!({"email": ADA, "password": PASSWORD}));
    let response = api::signin::signin(&context, &sign_in)
        .await
        .expect("begin to sign in");
    program.keep_cookies(&response);
    let problem: Value = serde_json::from_slice(response.body()).expect("read the problem");
    assert_eq!(
        (response.status(), &problem["code"]),
        (StatusCode::FORBIDDEN, &json!("second_factor_required"))
    );

    let verify = json_request(&program, &json!({"code": recovery_code}));
    let response = api::signin::verify(&context, &verify)
        .await
        .expect("finish the sign-in");
    program.keep_cookies(&response);
    let signed_in: Value = serde_json::from_slice(response.body()).expect("read the body");
    assert_eq!(
        (response.status(), &signed_in["user"]["email"]),
        (StatusCode::OK, &json!(ADA))
    );
    assert!(
        program.cookies.contains_key("sojourn") && !program.cookies.contains_key("sojourn-pending")
    );
}

#[tokio::test]
async fn mailed_link_creates_account_once() {
    let context = context();
    context.identity.enable_mail();
    let mut browser = TestBrowser::new(&context);
    let sent = text(&browser.post("/signup", &[("email", ADA)]).await);
    assert!(
        sent.contains("Check your inbox") && sent.contains(ADA),
        "{sent}"
    );

    let mail = context
        .identity
        .outbox
        .due_mails()
        .await
        .pop()
        .expect("find the mail");
    let path = mail.link.strip_prefix(ORIGIN).expect("read the path");
    for _ in 0..2 {
        let page = browser.get(path).await;
        assert!(
            page.status() == StatusCode::OK && text(&page).contains("Create your account"),
            "{}",
            text(&page)
        );
    }
    let refused = browser
        .post(path, &[("first_name", "Ada"), ("password", "short")])
        .await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    assert!(
        text(&refused).contains("value=\"Ada\""),
        "the form keeps its input"
    );
    let done = browser
        .post(path, &[("first_name", "Ada"), ("password", PASSWORD)])
        .await;
    assert_eq!(location(&done), "/waiting");
    assert!(text(&browser.get("/waiting").await).contains("Waiting for approval"));
    for response in [
        browser.get(path).await,
        browser.post(path, &[("password", PASSWORD)]).await,
    ] {
        assert_eq!(response.status(), StatusCode::NOT_FOUND);
    }
}

#[tokio::test]
async fn link_is_refused_in_other_account() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    let mut bob = TestBrowser::new(&context);
    bob.post(
        "/signup",
        &[
            ("email", "bob@example.com"),
            ("password", PASSWORD),
            ("first_name", "Bob"),
        ],
    )
    .await;
    context.identity.enable_mail();
    ada.post("/verify-email", &[]).await;
    let mail = context
        .identity
        .outbox
        .due_mails()
        .await
        .pop()
        .expect("find the mail");
    let path = mail.link.strip_prefix(ORIGIN).expect("read the path");
    for response in [bob.get(path).await, bob.post(path, &[]).await] {
        let page = text(&response);
        assert_eq!(response.status(), StatusCode::FORBIDDEN, "{page}");
        assert!(
            page.contains("This link is for another account") && page.contains("bob@example.com"),
            "{page}"
        );
    }
    assert_eq!(
        location(&bob.post("/logout", &[("next", path)]).await),
        path
    );
    assert!(location(&bob.get(path).await).starts_with("/login?next="));
    assert_eq!(ada.get(path).await.status(), StatusCode::OK);
}

#[tokio::test]
async fn link_for_removed_factor_says_so() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    context.identity.enable_mail();
    ada.add_factor(false).await;
    let mail = context
        .identity
        .outbox
        .due_mails()
        .await
        .pop()
        .expect("find the mail");
    let path = mail.link.strip_prefix(ORIGIN).expect("read the path");
    assert!(text(&ada.get(path).await).contains("Turn on two-step verification"));
    let page = text(&ada.get("/account/security").await).replace("&#x2f;", "/");
    let (_, rest) = page
        .split_once("/account/security/factors/")
        .expect("find the factor");
    let id = rest.split('/').next().expect("read the id");
    let removed = ada
        .post(&format!("/account/security/factors/{id}/remove"), &[])
        .await;
    assert_eq!(location(&removed), "/account/security?did=removed");

    let response = ada.get(path).await;
    assert_eq!(response.status(), StatusCode::NOT_FOUND);
    assert!(
        text(&response).contains("was removed or replaced"),
        "{}",
        text(&response)
    );
    let response = ada.post("/account/security/mail", &[]).await;
    let page = text(&ada.get(location(&response)).await);
    assert!(
        page.contains("There is nothing to confirm") && !page.contains("It is confirmed"),
        "{page}"
    );
}

#[tokio::test]
async fn mail_requests_hide_who_has_an_account() {
    let (identity, log) = Identity::with_in_memory_log();
    let context = WebContext::with_identity(identity, ORIGIN);
    TestBrowser::of_ada(&context).await;
    context.identity.enable_mail();
    for path in ["/signup", "/verify-email", "/recover"] {
        let mut answers = Vec::new();
        for email in [ADA, "bob@example.com"] {
            let before = log.decided_count();
            let response = TestBrowser::new(&context)
                .post(path, &[("email", email)])
                .await;
            let page = text(&response).replace(email, "(address)");
            answers.push((response.status(), page, log.decided_count() - before));
        }
        assert!(
            answers[0].0 == StatusCode::OK && answers[0].2 > 0,
            "{path}: {:?}",
            answers[0]
        );
        assert_eq!(answers[0], answers[1], "{path}");
    }
}

#[tokio::test]
async fn recovery_without_mail_names_who_helps() {
    let context = context();
    for response in [
        TestBrowser::new(&context).get("/recover").await,
        TestBrowser::new(&context)
            .post("/recover", &[("email", ADA)])
            .await,
    ] {
        assert!(
            text(&response).contains("An administrator can give you a link"),
            "{}",
            text(&response)
        );
    }
}
