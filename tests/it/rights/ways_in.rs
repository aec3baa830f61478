//! Ways in: Ada has a credential of every kind, and then her account changes.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use reqwest::header::LOCATION;
use reqwest::{Method, StatusCode};
use serde_json::{Value, json};
use sojourn_control::{ControlResponse, UserRequest};

use super::{ADA, NEW_PASSWORD, PUBLIC_URL};
use crate::accounts::mailed_links::contains;
use crate::fixtures::devices::Passkey;
use crate::fixtures::openid::client::TestApp;
use crate::fixtures::openid::provider::TestProvider;
use crate::harness::{PASSWORD, TestBrowser, TestCluster, TestMailbox, TestNode, body, eventually};
use crate::openid::provider_attacks::connect;

/// What opens an account while nothing has happened to it.
const WAYS: [&str; 8] = [
    "password",
    "passkey",
    "provider",
    "session",
    "proxy",
    "personal token",
    "app",
    "app without a session",
];

/// Whether a proxy lets this browser, or the bearer of this token, into a service.
async fn passes_proxy(browser: &TestBrowser, token: Option<&str>) -> bool {
    let request = browser.request(Method::GET, "/api/authz/forward-auth");
    let request = request
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-proto", "https");
    let request = request
        .header("x-forwarded-host", "app.example.com")
        .header("x-forwarded-uri", "/");
    let request = if let Some(token) = token {
        request.bearer_auth(token)
    } else {
        request
    };
    request.send().await.expect("send the request").status() == StatusCode::OK
}

/// Creates a personal access token for the person who is signed in.
async fn create_token(browser: &mut TestBrowser) -> String {
    let created = browser
        .post(
            "/api/v1/tokens",
            &json!({"name": "laptop", "scopes": ["profile"]}),
        )
        .await;
    assert_eq!(created.status(), StatusCode::CREATED);
    body(created).await["token"]
        .as_str()
        .expect("read the token")
        .to_owned()
}

/// Signs Ada in to an app that keeps its access after she signs out. Returns the app's tokens.
async fn sign_in_offline(app: &TestApp, browser: &mut TestBrowser) -> Value {
    let arrival = app
        .authorize(browser, &[("scope", "openid offline_access")])
        .await;
    body(app.redeem(arrival.code(), &[]).await).await
}

/// Ada's account, and everything that opens it.
struct FullAccount {
    node: TestNode,
    mailbox: TestMailbox,
    provider: TestProvider,
    browser: TestBrowser,
    passkey: Passkey,
    recovery_code: String,
    token: String,
    app: TestApp,
    app_tokens: Value,
}

impl FullAccount {
    async fn create() -> Self {
        let mailbox = TestMailbox::start().await;
        let provider = TestProvider::start("7", "ada@example.net").await;
        let settings = [
            ("public_url", PUBLIC_URL),
            ("users.auto_approve", "true"),
            ("web.trusted_proxies", "127.0.0.0/8"),
            ("mail.smtp", mailbox.url.as_str()),
            ("mail.from", "id@example.com"),
        ];
        let node = TestNode::with_file(&provider.settings("oidc"), &settings).await;
        node.allow_everyone("app.example.com").await;
        let mut browser = node.visitor();
        browser.sign_up_by_mail(&mailbox, ADA).await;
        // the mailed link has proved the address, so that the passkey counts at once
        let (passkey, added) = Passkey::add(&mut browser).await;
        let recovery_code = added["recovery_codes"][0]
            .as_str()
            .expect("read a recovery code")
            .to_owned();
        let demand = json!({"demanded": true});
        browser.post("/api/v1/second-step", &demand).await;
        connect(&provider, &mut browser).await;
        let token = create_token(&mut browser).await;
        let app = TestApp::add(&node, "wiki").await;
        let app_tokens = sign_in_offline(&app, &mut browser).await;
        Self {
            node,
            mailbox,
            provider,
            browser,
            passkey,
            recovery_code,
            token,
            app,
            app_tokens,
        }
    }

    /// The ways into this account that are open now.
    async fn open_ways(&self) -> Vec<&'static str> {
        let password = self.node.visitor().sign_in(ADA, PASSWORD).await;
        let at_provider = self.provider.sign_in(&mut self.node.visitor()).await;
        let next_step = at_provider
            .headers()
            .get(LOCATION)
            .map_or(&b""[..], |target| target.as_bytes());
        let by_token = self
            .node
            .visitor()
            .request(Method::GET, "/profile")
            .bearer_auth(&self.token);
        let is_open = [
            // the account has a second factor
            password.status() == StatusCode::FORBIDDEN,
            self.passkey.sign_in(&mut self.node.visitor()).await == StatusCode::SEE_OTHER,
            next_step.starts_with(b"/login/verify"),
            self.browser.clone().is_signed_in().await,
            passes_proxy(&self.browser, None).await
                || passes_proxy(&self.node.visitor(), Some(&self.token)).await,
            by_token.send().await.expect("send the request").status() == StatusCode::OK,
            self.app.userinfo(&self.app_tokens).await.status() == StatusCode::OK,
            self.app.refresh(&self.app_tokens).await.status() == StatusCode::OK,
        ];
        WAYS.into_iter()
            .zip(is_open)
            .filter(|(_, is_open)| *is_open)
            .map(|(way, _)| way)
            .collect()
    }

    /// The paths of two links that set a new password: one from an operator, one from a mail.
    async fn request_links(&self) -> [String; 2] {
        let by_operator = match self.node.ask(UserRequest::Link { email: ADA.into() }).await {
            Ok(ControlResponse::Link(link)) => link.url.replace(PUBLIC_URL, ""),
            other => panic!("the link was not created: {other:?}"),
        };
        self.node
            .visitor()
            .form("/recover", &[("email", ADA)])
            .await;
        let mailed = self
            .mailbox
            .receive(ADA, "Choose a new password")
            .await
            .path()
            .to_owned();
        [by_operator, mailed]
    }

    /// An operator changes the account.
    async fn change(&self, request: UserRequest) {
        self.node.ask(request).await.expect("change the account");
    }

    /// Ada believes that someone else has access, and recovers her account.
    async fn recover(&self) {
        let [_, link] = self.request_links().await;
        let fields = [("password", NEW_PASSWORD), ("code", &self.recovery_code)];
        assert_eq!(
            self.node.visitor().form(&link, &fields).await.status(),
            StatusCode::SEE_OTHER
        );
    }
}

#[tokio::test]
async fn every_way_in_ends_with_the_account() {
    for end in ["disabled", "deleted", "recovered"] {
        let account = FullAccount::create().await;
        let links = account.request_links().await;
        assert_eq!(
            account.open_ways().await,
            WAYS,
            "before the account is {end}"
        );
        match end {
            "disabled" => {
                account
                    .change(UserRequest::Disable { email: ADA.into() })
                    .await
            }
            "deleted" => {
                account
                    .change(UserRequest::Delete { email: ADA.into() })
                    .await
            }
            _ => account.recover().await,
        }
        assert_eq!(account.open_ways().await, [""; 0], "the account is {end}");
        for link in &links {
            let fields = [
                ("password", "the password of a thief"),
                ("code", &account.recovery_code),
            ];
            let response = account.node.visitor().form(link, &fields).await;
            assert_eq!(
                response.status(),
                StatusCode::NOT_FOUND,
                "the account is {end}: {link}"
            );
        }
    }
}

#[tokio::test]
async fn apps_lose_access_with_its_reason() {
    let mut node = TestNode::with(&[
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ])
    .await;
    node.allow_everyone("app.example.com").await;
    node.add_account(ADA).await;
    let app = TestApp::add(&node, "wiki").await;
    let on_phone = sign_in_offline(&app, &mut node.person_again(ADA).await).await;
    let mut laptop = node.person_again(ADA).await;
    let on_laptop = sign_in_offline(&app, &mut laptop).await;
    let has_access = async |app: &TestApp, tokens: &Value| {
        let is_valid = app.userinfo(tokens).await.status() == StatusCode::OK;
        assert_eq!(
            app.refresh(tokens).await.status() == StatusCode::OK,
            is_valid
        );
        is_valid
    };
    assert!(has_access(&app, &on_phone).await && has_access(&app, &on_laptop).await);
    let ended = laptop.delete("/api/v1/sessions?others=true").await;
    assert!(ended.status().is_success());
    assert!(
        !has_access(&app, &on_phone).await,
        "the phone was signed out"
    );
    assert!(has_access(&app, &on_laptop).await);

    node.restart().await;
    assert!(
        has_access(&app.at_url(&node.url), &on_laptop).await,
        "a restart ends nothing"
    );
    assert!(passes_proxy(&laptop.moved_to(&node), None).await);

    // from now on, the password is not enough
    node.set("users.mfa", "required");
    node.restart().await;
    assert!(!has_access(&app.at_url(&node.url), &on_laptop).await);
    assert!(!passes_proxy(&laptop.moved_to(&node), None).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn proxies_learn_on_every_node_what_has_ended() {
    let settings = [
        ("public_url", PUBLIC_URL),
        ("web.trusted_proxies", "127.0.0.0/8"),
    ];
    let cluster = TestCluster::with(3, &settings).await;
    cluster.nodes[0].allow_everyone("app.example.com").await;
    let mut ada = cluster.nodes[0].approved(ADA).await;
    let token = create_token(&mut ada).await;
    let mut phone = cluster.nodes[1].person_again(ADA).await;
    let signed_out = phone.clone();
    for node in &cluster.nodes {
        let passes = async || passes_proxy(&ada.moved_to(node), None).await;
        eventually("the proxy lets Ada in", passes).await;
        assert!(
            passes_proxy(&node.visitor(), Some(&token)).await
                && passes_proxy(&phone.moved_to(node), None).await
        );
    }
    phone.post("/api/v1/signout", &json!({})).await;
    cluster.pass(1_000);
    for node in &cluster.nodes {
        assert!(
            !passes_proxy(&signed_out.moved_to(node), None).await
                && passes_proxy(&ada.moved_to(node), None).await
        );
    }
    cluster.nodes[2]
        .ask(UserRequest::Disable { email: ADA.into() })
        .await
        .expect("disable the account");
    cluster.pass(1_000);
    for node in &cluster.nodes {
        assert!(
            !passes_proxy(&ada.moved_to(node), None).await
                && !passes_proxy(&node.visitor(), Some(&token)).await
        );
    }
}

/// Someone opens the browser that Ada has left open.
#[tokio::test]
async fn changes_of_credentials_need_a_recent_proof() {
    let node = TestNode::with(&[("public_url", PUBLIC_URL)]).await;
    let mut ada = node.approved(ADA).await;
    node.pass(601);
    for (method, path, fields) in [
        (
            Method::POST,
            "/api/v1/tokens",
            json!({"name": "x", "scopes": ["profile"]}),
        ),
        (Method::DELETE, "/api/v1/tokens/x", json!({})),
        (
            Method::POST,
            "/api/v1/email",
            json!({"email": "eve@example.com"}),
        ),
        (
            Method::POST,
            "/api/v1/factors/begin",
            json!({"kind": "totp"}),
        ),
        (
            Method::POST,
            "/api/v1/factors/begin",
            json!({"kind": "passkey"}),
        ),
        (Method::DELETE, "/api/v1/factors/x", json!({})),
        (Method::POST, "/api/v1/recovery-codes", json!({})),
        (Method::DELETE, "/api/v1/account", json!({})),
    ] {
        let request = ada.request(method.clone(), path);
        let request = if method == Method::POST {
            request.json(&fields)
        } else {
            request
        };
        let refused = ada.send(request).await;
        assert_eq!(refused.status(), StatusCode::FORBIDDEN, "{method} {path}");
        assert_eq!(
            body(refused).await["code"],
            "proof_required",
            "{method} {path}"
        );
    }
}

/// A backup, or a disk that was thrown away, must not sign anybody in.
#[tokio::test]
async fn data_directory_contains_no_credentials() {
    let mut account = FullAccount::create().await;
    let [link, _] = account.request_links().await;
    account.node.stop().await;
    let cookie = account
        .browser
        .cookies
        .iter()
        .find(|(name, _)| name == "sojourn-own")
        .expect("find the cookie");
    let refresh_token = account.app_tokens["refresh_token"]
        .as_str()
        .expect("read the refresh token");
    let data = account.node.data();
    assert!(contains(&data, ADA.as_bytes()), "the search finds nothing");
    for (name, secret) in [
        ("password", PASSWORD),
        ("recovery code", &account.recovery_code),
        ("account cookie", &cookie.1),
        ("personal token", &account.token),
        ("client secret", &account.app.secret),
        ("refresh token", refresh_token),
        ("link", link.rsplit('/').next().expect("find the token")),
    ] {
        // tokens have a prefix, and may end with an id that is no secret
        let text = secret
            .strip_prefix("sjt_")
            .or_else(|| secret.strip_prefix("sjr_"))
            .unwrap_or(secret);
        let start = &text[..text.len().min(40)];
        assert!(
            !contains(&data, start.as_bytes()),
            "the data directory contains the {name}"
        );
        let decoded = BASE64_URL_SAFE_NO_PAD.decode(start).unwrap_or_default();
        assert!(
            decoded.is_empty() || !contains(&data, &decoded),
            "the data directory contains the decoded {name}"
        );
    }
}
