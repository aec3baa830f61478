//! Own form: an app's backend relays sign-ins, and names each visitor's IP address.
//!
//! The addresses are only values of a header; all requests come from this machine.

use futures_util::future::join_all;
use reqwest::{Method, Response};
use serde_json::{Value, json};
use sojourn_control::UserRequest;
use sojourn_control::protocol::{Password, UserAddRequest};

use super::node;
use crate::fixtures::accounts::{ADA, PUBLIC_URL, verify_password};
use crate::fixtures::devices::{AuthenticatorApp, Passkey, STEP_MS};
use crate::harness::{PASSWORD, TestBrowser, TestNode, body};
use crate::machines::run;

const HOME: &str = "192.0.2.1";
const STRANGER: &str = "192.0.2.2";

struct Shop {
    node: TestNode,
    secret: String,
}

impl Shop {
    async fn at(node: TestNode) -> Self {
        let secret = node.app("shop", "shop:").await;
        node.done(&["app", "set", "shop", "--own-form"]).await;
        Self { node, secret }
    }

    async fn relay(
        &self,
        browser: &mut TestBrowser,
        address: &str,
        route: &str,
        fields: Value,
    ) -> Response {
        let mut request = browser
            .request(Method::POST, &format!("/api/v1/{route}"))
            .basic_auth("shop", Some(&self.secret))
            .json(&fields);
        if !address.is_empty() {
            request = request.header("Sojourn-Client-Address", address);
        }
        browser.send(request).await
    }

    /// Signs in with a new browser.
    async fn sign_in(&self, address: &str, email: &str, password: &str) -> Response {
        let fields = json!({"email": email, "password": password});
        self.relay(&mut self.node.visitor(), address, "signin", fields)
            .await
    }

    /// Sends 60 wrong passwords. `guess` returns the IP address and the email address of each.
    async fn mistype(&self, guess: fn(usize) -> (String, String)) {
        let guesses = (0..60).map(guess).map(|(address, email)| async move {
            self.sign_in(&address, &email, "a typo")
                .await
                .status()
                .as_u16()
        });
        assert_eq!(join_all(guesses).await, [401; 60]);
    }

    async fn add_admin(&self, email: &str) {
        let account = UserAddRequest {
            email: email.to_owned(),
            admin: true,
            password: Some(Password(PASSWORD.to_owned())),
            ..UserAddRequest::default()
        };
        self.node
            .ask(UserRequest::Add(account))
            .await
            .expect("add the admin");
    }
}

fn credentials() -> Value {
    json!({"email": ADA, "password": PASSWORD})
}

async fn assert_sent_to_our_page(response: Response) {
    assert_eq!(response.status(), 403);
    assert!(!response.headers().contains_key("set-cookie"));
    assert_eq!(body(response).await["code"], "use_sign_in_page");
}

#[tokio::test]
async fn limits_apply_to_each_visitor() {
    let shop = Shop::at(node().await).await;
    let mut ada = shop.node.visitor();
    let signed_up = shop.relay(&mut ada, HOME, "signup", credentials()).await;
    assert_eq!(signed_up.status(), 201);
    shop.mistype(|n| (STRANGER.to_owned(), format!("user{n}@example.com")))
        .await;
    for address in [STRANGER, "::ffff:192.0.2.2"] {
        assert_eq!(shop.sign_in(address, ADA, PASSWORD).await.status(), 429);
    }
    let first = shop.relay(&mut ada, HOME, "signin", credentials()).await;
    assert_eq!(first.status(), 200);
    assert!(ada.page("/account/sessions").await.1.contains(HOME));

    join_all((0..10).map(|_| shop.sign_in("192.0.2.3", ADA, "a guess"))).await;
    assert_eq!(shop.sign_in(HOME, ADA, PASSWORD).await.status(), 429);
    let known = shop.relay(&mut ada, HOME, "signin", credentials()).await;
    assert_eq!(known.status(), 200);
    let signed_out = shop.relay(&mut ada, HOME, "signout", json!({})).await;
    assert_eq!(signed_out.status(), 204);
    assert!(ada.is_signed_out());
}

#[tokio::test]
async fn address_needs_the_secret_and_the_right() {
    let mut shop = Shop::at(node().await).await;
    let mut ada = shop.node.approved(ADA).await;
    for address in ["home", "192.0.2.1:80", "192.0.2.1, 192.0.2.2"] {
        assert_eq!(shop.sign_in(address, ADA, PASSWORD).await.status(), 400);
    }
    // the secret alone opens no account
    assert_eq!(shop.sign_in(HOME, ADA, "").await.status(), 400);
    assert_eq!(shop.sign_in(HOME, ADA, &shop.secret).await.status(), 401);
    let anonymous = ada
        .request(Method::POST, "/api/v1/signout")
        .header("Sojourn-Client-Address", HOME);
    assert_eq!(ada.send(anonymous).await.status(), 403);

    let secret = std::mem::replace(&mut shop.secret, "wrong".to_owned());
    assert_eq!(shop.sign_in(HOME, ADA, PASSWORD).await.status(), 403);
    assert_eq!(shop.sign_in("", ADA, PASSWORD).await.status(), 200);
    shop.secret = secret;
    shop.node
        .done(&["app", "set", "shop", "--own-form=false"])
        .await;
    for route in ["signup", "signin", "signin/verify", "signout"] {
        let response = shop.relay(&mut ada, HOME, route, credentials()).await;
        assert_eq!(response.status(), 403, "{route}");
    }
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn named_address_never_meets_networks() {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.1"),
    ];
    let shop = Shop::at(TestNode::with(&settings).await).await;
    shop.node.add_account(ADA).await;
    let mut ada = shop.node.visitor();
    let signed_in = shop.relay(&mut ada, HOME, "signin", credentials()).await;
    assert_eq!(signed_in.status(), 200);
    for (network, expected) in [(HOME, 403), (STRANGER, 200)] {
        let rule = format!("settings allow office.example.com --everyone --networks {network}");
        run(&shop.node, &rule).await;
        let check = ada
            .request(Method::GET, "/api/authz/forward-auth")
            .basic_auth("shop", Some(&shop.secret))
            .header("Sojourn-Client-Address", HOME)
            .header("x-forwarded-method", "GET")
            .header("x-forwarded-host", "office.example.com")
            .header("x-forwarded-uri", "/")
            .header("x-forwarded-for", STRANGER);
        assert_eq!(ada.send(check).await.status().as_u16(), expected);
    }
}

#[tokio::test]
async fn credentials_for_a_proxy_are_not_limited() {
    let node = node().await;
    let mut browser = node.visitor();
    // more often than wrong secrets are allowed
    for _ in 0..33 {
        let request = browser.request(Method::POST, "/api/v1/signout");
        let request = request.basic_auth("staging", Some("for the proxy"));
        assert_eq!(browser.send(request).await.status(), 204);
    }
    let request = browser
        .request(Method::POST, "/oauth/introspect")
        .basic_auth("shop", Some("wrong"))
        .form(&[("token", "none")]);
    assert_eq!(browser.send(request).await.status(), 401);
}

#[tokio::test]
async fn only_codes_complete_required_mfa() {
    let settings = [("public_url", PUBLIC_URL), ("users.mfa", "required")];
    let shop = Shop::at(TestNode::with(&settings).await).await;
    let mut owner = shop.node.approved(ADA).await;
    assert_sent_to_our_page(shop.sign_in(HOME, ADA, PASSWORD).await).await;
    Passkey::add(&mut owner).await;
    assert_sent_to_our_page(shop.sign_in(HOME, ADA, PASSWORD).await).await;

    let bob = "bob@example.com";
    let now = shop.node.wall_ms();
    let (app, _) = AuthenticatorApp::add(&mut shop.node.approved(bob).await, now).await;
    let mut browser = shop.node.visitor();
    let fields = json!({"email": bob, "password": PASSWORD});
    let first = shop.relay(&mut browser, HOME, "signin", fields).await;
    assert_eq!(body(first).await["code"], "second_factor_required");
    assert!(!browser.is_signed_in().await);
    let code = json!({"code": app.code(now + STEP_MS)});
    let second = shop.relay(&mut browser, HOME, "signin/verify", code).await;
    assert_eq!(second.status(), 200);
    assert!(browser.is_signed_in().await);
}

#[tokio::test]
async fn admins_are_sent_to_our_page() {
    let shop = Shop::at(node().await).await;
    shop.add_admin(ADA).await;
    // more often than wrong passwords are allowed
    for address in [HOME, ""].repeat(6) {
        assert_sent_to_our_page(shop.sign_in(address, ADA, PASSWORD).await).await;
    }
    let now = shop.node.wall_ms();
    let (app, _) = AuthenticatorApp::add(&mut shop.node.person_again(ADA).await, now).await;
    let mut pending = verify_password(shop.node.visitor()).await;
    let code = json!({"code": app.code(now + STEP_MS)});
    assert_sent_to_our_page(shop.relay(&mut pending, HOME, "signin/verify", code).await).await;
}

#[tokio::test]
async fn guesses_at_admins_share_one_limit() {
    let shop = Shop::at(node().await).await;
    shop.node.add_account(ADA).await;
    for n in 0..7 {
        shop.add_admin(&format!("admin{n}@example.com")).await;
    }
    shop.mistype(|n| {
        (
            format!("198.51.100.{n}"),
            format!("admin{}@example.com", n % 6),
        )
    })
    .await;
    let admin = "admin6@example.com";
    assert_eq!(shop.sign_in(HOME, admin, PASSWORD).await.status(), 401);
    assert_eq!(shop.sign_in(HOME, ADA, PASSWORD).await.status(), 200);
    assert!(shop.node.person_again(admin).await.is_signed_in().await);
    shop.node.pass(10);
    assert_sent_to_our_page(shop.sign_in(HOME, admin, PASSWORD).await).await;
}
