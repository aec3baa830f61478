//! Second factors: what an attacker tries who knows a password or has copied cookies.

use futures_util::future::join_all;
use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sojourn_control::UserRequest;

use super::{node, node_with_mail, three_nodes, verify_code};
use crate::fixtures::accounts::{ADA, PUBLIC_URL, verify_password};
use crate::fixtures::devices::{AuthenticatorApp, Passkey, STEP_MS};
use crate::harness::{PASSWORD, TestBrowser, TestNode, body, tuning};

const WRONG_CODE: &str = "000000";

/// One of the recovery codes that came with the first factor.
fn recovery_code(added: &Value, at: usize) -> &str {
    added["recovery_codes"][at]
        .as_str()
        .expect("read a recovery code")
}

/// Checks that exactly one of several equal requests was accepted.
fn assert_one(statuses: &[StatusCode], accepted: StatusCode) {
    assert_eq!(
        statuses
            .iter()
            .filter(|status| **status == accepted)
            .count(),
        1,
        "{statuses:?}"
    );
    assert!(
        statuses
            .iter()
            .all(|status| [accepted, StatusCode::UNAUTHORIZED].contains(status)),
        "{statuses:?}"
    );
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn each_proof_signs_in_once_on_three_nodes() {
    let cluster = three_nodes().await;
    let mut ada = cluster.nodes[0].person(ADA).await;
    let now = cluster.nodes[0].wall_ms();
    let (app, added) = AuthenticatorApp::add(&mut ada, now).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    for code in [app.code(now + STEP_MS).as_str(), recovery_code(&added, 0)] {
        let mut browsers = Vec::new();
        for node in &cluster.nodes {
            browsers.push(verify_password(node.visitor()).await);
        }
        let statuses = join_all(
            browsers
                .iter_mut()
                .map(|browser| verify_code(browser, code)),
        )
        .await;
        assert_one(&statuses, StatusCode::OK);
    }
    let answer = passkey
        .answer_sign_in_page(&mut cluster.nodes[0].visitor())
        .await;
    let fields = answer
        .each_ref()
        .map(|(name, value)| (*name, value.as_str()));
    let statuses = join_all(cluster.nodes.iter().map(|node| {
        let mut visitor = node.visitor();
        async move { visitor.form("/login/passkey", &fields).await.status() }
    }));
    assert_one(&statuses.await, StatusCode::SEE_OTHER);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn known_password_buys_no_further_guesses() {
    let cluster = three_nodes().await;
    let mut ada = cluster.nodes[0].person(ADA).await;
    let (_, added) = AuthenticatorApp::add(&mut ada, cluster.nodes[0].wall_ms()).await;
    let mut known = verify_password(cluster.nodes[1].visitor()).await;
    assert_eq!(
        verify_code(&mut known, recovery_code(&added, 0)).await,
        StatusCode::OK
    );
    known.cookies.retain(|(name, _)| name == "sojourn-device");

    let mut guesser = verify_password(cluster.nodes[0].visitor()).await;
    for n in 1..=10 {
        let node = &cluster.nodes[n % 3];
        guesser = guesser.moved_to(node);
        assert_eq!(
            verify_code(&mut guesser, WRONG_CODE).await,
            StatusCode::UNAUTHORIZED,
            "guess {n}"
        );
        if n < 10 {
            guesser = verify_password(node.visitor()).await;
        }
    }
    for node in &cluster.nodes {
        let status = verify_code(&mut guesser.moved_to(node), recovery_code(&added, 1)).await;
        assert_eq!(status, StatusCode::TOO_MANY_REQUESTS);
        assert_eq!(
            node.visitor().sign_in(ADA, PASSWORD).await.status(),
            StatusCode::TOO_MANY_REQUESTS
        );
    }
    // the owner's browser has attempts of its own
    let mut known = verify_password(known.moved_to(&cluster.nodes[2])).await;
    assert_eq!(
        verify_code(&mut known, recovery_code(&added, 1)).await,
        StatusCode::OK
    );
}

/// Signs in with the password until that is not enough any more. Returns the browsers that are
/// signed in.
async fn sign_in_until_refused(node: &TestNode) -> Vec<TestBrowser> {
    let mut signed_in = Vec::new();
    loop {
        let mut thief = node.visitor();
        if thief.sign_in(ADA, PASSWORD).await.status() != StatusCode::OK {
            return signed_in;
        }
        signed_in.push(thief);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn new_factor_ends_concurrent_sign_ins() {
    let mut node = node().await;
    node.tuning = tuning::real_costs();
    node.restart().await;
    node.visitor().sign_up(ADA).await;
    for round in 0..4 {
        let mut ada = node.person_again(ADA).await;
        let thieves = join_all((0..3).map(|_| sign_in_until_refused(&node)));
        let (_, thieves) = tokio::join!(AuthenticatorApp::add(&mut ada, node.wall_ms()), thieves);
        for mut thief in thieves.into_iter().flatten() {
            assert!(
                !thief.is_signed_in().await,
                "round {round}: a session without the second factor survived"
            );
        }
        assert!(ada.is_signed_in().await);
        let factors = body(ada.get("/api/v1/factors").await).await;
        let app = factors
            .as_array()
            .and_then(|factors| factors.iter().find(|factor| factor["kind"] == "totp"));
        let id = app
            .and_then(|app| app["id"].as_str())
            .expect("find the app");
        assert_eq!(
            ada.delete(&format!("/api/v1/factors/{id}")).await.status(),
            StatusCode::NO_CONTENT
        );
    }
}

/// Signs in with the passkey. Only a confirmed one may then change the account.
async fn gives_recent_authentication(passkey: &Passkey, node: &TestNode) -> bool {
    let mut browser = node.visitor();
    assert_eq!(passkey.sign_in(&mut browser).await, StatusCode::SEE_OTHER);
    let begin = json!({"kind": "totp"});
    browser.post("/api/v1/factors/begin", &begin).await.status() == StatusCode::OK
}

#[tokio::test]
async fn user_chooses_second_step_on_any_node() {
    let cluster = three_nodes().await;
    let mut ada = cluster.nodes[0].person(ADA).await;
    Passkey::add(&mut ada).await;
    let path = "/api/v1/second-step";
    for (demanded, status) in [(true, StatusCode::FORBIDDEN), (false, StatusCode::OK)] {
        let before = body(ada.get(path).await).await;
        assert_eq!(before, json!({"demanded": !demanded}));
        let choice = json!({"demanded": demanded});
        assert_eq!(body(ada.post(path, &choice).await).await, choice);
        let signed_in = cluster.nodes[2].visitor().sign_in(ADA, PASSWORD).await;
        assert_eq!(signed_in.status(), status);
    }
}

#[tokio::test]
async fn thief_with_password_adds_no_factor() {
    let (node, mailbox) = node_with_mail().await;
    node.visitor().sign_up_by_mail(&mailbox, ADA).await;
    let mut thief = node.person_again(ADA).await;
    let (passkey, added) = Passkey::add(&mut thief).await;
    assert_eq!(added["needs_confirmation"], true);
    assert!(!gives_recent_authentication(&passkey, &node).await);
    let code = json!({"code": recovery_code(&added, 0)});
    assert_eq!(
        thief.post("/api/v1/confirm", &code).await.status(),
        StatusCode::UNAUTHORIZED
    );
    let thiefs_mail = mailbox.receive(ADA, "Confirm your new passkey").await;

    // the owner is not locked out, and adds a factor, too
    node.pass(1);
    let mut ada = node.person_again(ADA).await;
    let (app, _) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let mail = mailbox
        .receive(ADA, "Confirm your new authenticator app")
        .await;
    assert_eq!(
        ada.get(thiefs_mail.path()).await.status(),
        StatusCode::NOT_FOUND,
        "the first link is outdated"
    );
    node.pass(STEP_MS / 1_000);
    let code = app.code(node.wall_ms());
    assert_eq!(
        ada.form(mail.path(), &[("code", &code)]).await.status(),
        StatusCode::SEE_OTHER
    );
    let mut browser = verify_password(node.visitor()).await;
    assert_eq!(
        verify_code(&mut browser, &app.code(node.wall_ms() + STEP_MS)).await,
        StatusCode::OK
    );
    let status = passkey.sign_in(&mut node.visitor()).await;
    assert_eq!(
        status,
        StatusCode::UNAUTHORIZED,
        "the owner's link has confirmed the thief's passkey"
    );
}

#[tokio::test]
async fn new_app_takes_two_codes_each_once() {
    let (node, mailbox) = node_with_mail().await;
    let mut ada = node.approved(ADA).await;
    let (app, _) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let mail = mailbox
        .receive(ADA, "Confirm your new authenticator app")
        .await;
    let first = app.code(node.wall_ms());
    let refused = ada.form(mail.path(), &[("code", &first)]).await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let page = refused.text().await.expect("read the page");
    assert!(page.contains("already used"), "{page}");

    let mut copy = ada.clone();
    let second = app.code(node.wall_ms() + STEP_MS);
    let confirmed = ada.form(mail.path(), &[("code", &second)]).await;
    assert_eq!(confirmed.status(), StatusCode::SEE_OTHER);
    assert!(!copy.is_signed_in().await);
    let mut other = verify_password(node.visitor()).await;
    for code in [&first, &second] {
        assert_eq!(
            verify_code(&mut other, code).await,
            StatusCode::UNAUTHORIZED
        );
    }
    // this needs a recent second factor
    let passwords = json!({"current_password": PASSWORD, "new_password": "another horse battery"});
    let changed = ada.post("/api/v1/password", &passwords).await;
    assert_eq!(changed.status(), StatusCode::NO_CONTENT);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn mailed_link_confirms_no_replaced_factor() {
    let (node, mailbox) = node_with_mail().await;
    node.visitor().sign_up_by_mail(&mailbox, ADA).await;
    let mut ada = node.person_again(ADA).await;
    let (app, added) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    mailbox
        .receive(ADA, "Confirm your new authenticator app")
        .await;
    // a thief replaces the owner's app, and the owner opens the mail about the thief's passkey
    node.pass(1);
    let (passkey, _) = Passkey::add(&mut node.person_again(ADA).await).await;
    let mail = mailbox.receive(ADA, "Confirm your new passkey").await;
    let mut ada = node.person_again(ADA).await;
    let (_, page) = ada.page(mail.path()).await;
    assert!(page.contains("name=\"code\""), "{page}");
    let code = app.code(node.wall_ms());
    for code in ["", code.as_str(), recovery_code(&added, 0)] {
        let refused = ada.form(mail.path(), &[("code", code)]).await;
        assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY, "{code}");
    }
    assert!(!gives_recent_authentication(&passkey, &node).await);
}

/// A thief who knows the password leaves a passkey that waits for the mailed link.
#[tokio::test]
async fn new_password_removes_unconfirmed_factors() {
    let (node, mailbox) = node_with_mail().await;
    node.visitor().sign_up_by_mail(&mailbox, ADA).await;
    Passkey::add(&mut node.person_again(ADA).await).await;
    let mail = mailbox.receive(ADA, "Confirm your new passkey").await;
    let mut ada = node.person_again(ADA).await;
    let (_, page) = ada.page("/account/security").await;
    assert!(
        page.contains("It also removes sign-in methods that you have not yet confirmed"),
        "{page}"
    );
    let passwords = json!({"current_password": PASSWORD, "new_password": "another horse battery"});
    assert_eq!(
        ada.post("/api/v1/password", &passwords).await.status(),
        StatusCode::NO_CONTENT
    );
    assert_eq!(body(ada.get("/api/v1/factors").await).await, json!([]));
    assert_eq!(ada.get(mail.path()).await.status(), StatusCode::NOT_FOUND);
}

#[tokio::test]
async fn new_password_needs_recent_second_factor() {
    let node = node().await;
    let mut ada = node.person(ADA).await;
    let (_, added) = AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    node.pass(601);
    let new = "another horse battery";
    let passwords = json!({"current_password": PASSWORD, "new_password": new});
    let refused = ada.post("/api/v1/password", &passwords).await;
    assert_eq!(
        (refused.status(), &body(refused).await["code"]),
        (StatusCode::FORBIDDEN, &json!("proof_required"))
    );
    // the page asks before anybody enters a password
    let (_, page) = ada.page("/account/security").await;
    let next = "/account/security?did=proved";
    assert!(
        page.contains("id=\"prove-for-password\"") && !page.contains("name=\"new\""),
        "{page}"
    );
    let proved = ada
        .form(
            "/account/confirm",
            &[("next", next), ("code", recovery_code(&added, 0))],
        )
        .await;
    assert_eq!(proved.headers()[LOCATION], next);
    let (_, page) = ada.page(next).await;
    assert!(
        page.contains("Now enter the new password.") && page.contains("name=\"new\""),
        "{page}"
    );
    let changed = ada
        .form("/account/password", &[("current", PASSWORD), ("new", new)])
        .await;
    assert_eq!(
        changed.headers()[LOCATION],
        "/account/security?did=password"
    );
}

#[tokio::test]
async fn demanded_factor_is_replaced_but_not_removed() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL), ("users.mfa", "required")]).await;
    let mut ada = node.person(ADA).await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let factors = body(ada.get("/api/v1/factors").await).await;
    let app = factors
        .as_array()
        .and_then(|factors| factors.iter().find(|factor| factor["kind"] == "totp"));
    let id = app
        .and_then(|app| app["id"].as_str())
        .expect("find the app");
    let page_path = format!("/account/security/factors/{id}/remove");
    let api_path = format!("/api/v1/factors/{id}");
    let button = format!("{id}&#x2f;remove");
    let (_, page) = ada.page("/account/security").await;
    assert!(
        page.contains("You need it here.") && !page.contains(&button),
        "{page}"
    );
    assert_eq!(ada.delete(&api_path).await.status(), StatusCode::CONFLICT);
    assert_eq!(
        ada.form(&page_path, &[]).await.status(),
        StatusCode::CONFLICT
    );
    assert!(ada.is_signed_in().await);

    Passkey::add(&mut ada).await;
    let (_, page) = ada.page("/account/security").await;
    assert!(page.contains(&button), "{page}");
    let mut copy = ada.clone();
    assert_eq!(ada.delete(&api_path).await.status(), StatusCode::NO_CONTENT);
    assert!(ada.is_signed_in().await && !copy.is_signed_in().await);
}

#[tokio::test]
async fn stolen_cookies_gain_no_later_level() {
    let node = node().await;
    let mut ada = node.person(ADA).await;
    let mut thief = ada.clone();
    node.pass(601);
    let begin = json!({"kind": "totp"});
    for browser in [&mut thief, &mut ada] {
        assert_eq!(
            body(browser.post("/api/v1/factors/begin", &begin).await).await["code"],
            "proof_required"
        );
    }
    let confirmed = ada
        .post("/api/v1/confirm", &json!({"password": PASSWORD}))
        .await;
    assert_eq!(confirmed.status(), StatusCode::NO_CONTENT);
    assert!(
        thief.is_signed_in().await,
        "apps notice nothing of a new proof"
    );
    assert_eq!(
        thief.get("/api/v1/factors").await.status(),
        StatusCode::FORBIDDEN,
        "the old account cookie is valid"
    );
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert!(ada.is_signed_in().await);
    assert!(
        !thief.is_signed_in().await,
        "a copy of the session cookie has two factors"
    );
}

#[tokio::test]
async fn app_with_session_cookie_changes_no_account() {
    let node = node().await;
    let mut ada = node.person(ADA).await;
    let mut app = ada.clone();
    app.cookies.retain(|(name, _)| name == "sojourn");
    assert!(app.is_signed_in().await);
    for (method, path, fields) in [
        (Method::GET, "/api/v1/account", json!({})),
        (Method::DELETE, "/api/v1/account", json!({})),
        (Method::GET, "/api/v1/factors", json!({})),
        (
            Method::POST,
            "/api/v1/factors/begin",
            json!({"kind": "totp"}),
        ),
        (
            Method::POST,
            "/api/v1/factors",
            json!({"kind": "totp", "state": "x", "code": WRONG_CODE}),
        ),
        (Method::DELETE, "/api/v1/factors/x", json!({})),
        (Method::POST, "/api/v1/recovery-codes", json!({})),
        (
            Method::POST,
            "/api/v1/email",
            json!({"email": "eve@example.com"}),
        ),
        (
            Method::POST,
            "/api/v1/tokens",
            json!({"name": "x", "scopes": ["profile"]}),
        ),
        (
            Method::POST,
            "/api/v1/confirm",
            json!({"password": PASSWORD}),
        ),
    ] {
        let request = app.request(method.clone(), path);
        let request = if method == Method::POST {
            request.json(&fields)
        } else {
            request
        };
        assert_eq!(
            app.send(request).await.status(),
            StatusCode::FORBIDDEN,
            "{method} {path}"
        );
    }
    assert_eq!(ada.get("/api/v1/account").await.status(), StatusCode::OK);
}

#[tokio::test]
async fn required_factor_is_missing_everywhere() {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("users.mfa", "required"),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ];
    let node = TestNode::with(&settings).await;
    node.allow_everyone("app.example.com").await;
    let mut ada = node.approved(ADA).await;
    let check_access = async |browser: &TestBrowser| {
        let request = browser.request(Method::GET, "/api/authz/forward-auth");
        let request = request
            .header("x-forwarded-method", "GET")
            .header("x-forwarded-proto", "https");
        let request = request
            .header("x-forwarded-host", "app.example.com")
            .header("x-forwarded-uri", "/");
        request.send().await.expect("send the request").status()
    };
    for path in [
        "/profile",
        "/api/v1/account",
        "/api/v1/tokens",
        "/api/v1/sessions",
    ] {
        assert_eq!(
            ada.get(path).await.status(),
            StatusCode::UNAUTHORIZED,
            "{path}"
        );
    }
    assert_eq!(check_access(&ada).await, StatusCode::UNAUTHORIZED);
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    assert!(ada.is_signed_in().await);
    assert_eq!(check_access(&ada).await, StatusCode::OK);
}

#[tokio::test]
async fn operator_resets_lost_factors() {
    let node = node().await;
    let mut ada = node.person(ADA).await;
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    verify_password(node.visitor()).await;
    assert!(
        node.ask(UserRequest::ResetFactors {
            email: ADA.into(),
            keeps_tokens: false
        })
        .await
        .is_ok()
    );
    assert!(
        !ada.is_signed_in().await,
        "the lost device is still signed in"
    );
    node.person_again(ADA).await;
}

#[tokio::test]
async fn strangers_write_nothing() {
    let node = node().await;
    let mut ada = node.person(ADA).await;
    let mut stranger = node.visitor();
    Passkey::add(&mut ada).await;
    let before = node.status().await.applied;
    for _ in 0..20 {
        for path in [
            "/login",
            "/login/verify",
            "/recover",
            "/verify/x",
            "/invite/x",
            "/waiting",
        ] {
            stranger.get(path).await;
        }
        for response in ["", "{}", r#"{"id":"AAAA"}"#] {
            stranger
                .form("/login/passkey", &[("state", "x"), ("response", response)])
                .await;
        }
        stranger
            .form("/login/verify", &[("code", WRONG_CODE)])
            .await;
        stranger.form("/verify/x", &[("password", PASSWORD)]).await;
        assert_eq!(
            verify_code(&mut stranger, WRONG_CODE).await,
            StatusCode::UNAUTHORIZED
        );
    }
    assert_eq!(node.status().await.applied, before);
    assert!(stranger.cookies.is_empty());
}
