//! Provider attacks: forged answers, and browsers that are made to use the account of an attacker.

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::json;

use crate::fixtures::openid::client::{hidden_fields, unescape};
use crate::fixtures::openid::provider::TestProvider;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{PASSWORD, START, TestBrowser, TestNode, body};

const BOB: &str = "bob@example.com";

/// The person's id, if they are signed in.
async fn signed_in_id(browser: &mut TestBrowser) -> Option<String> {
    let response = browser.get("/profile").await;
    match response.status() {
        StatusCode::OK => body(response).await["id"].as_str().map(str::to_owned),
        _ => None,
    }
}

fn target(response: &Response) -> &str {
    response
        .headers()
        .get(LOCATION)
        .map_or("", |target| target.to_str().expect("read the address"))
}

/// Connects an account at the provider with that of this browser, as a person does.
pub async fn connect(provider: &TestProvider, browser: &mut TestBrowser) {
    let begun = browser.form("/auth/corp", &[]).await;
    let callback = provider.authorize(&begun);
    assert_eq!(target(&browser.get(&callback).await), "/auth/link");
    let (_, page) = browser.page("/auth/link").await;
    let fields = hidden_fields(&page, "/auth/link");
    let token = fields["token"].as_str();
    assert_eq!(
        browser
            .form("/auth/link", &[("token", token)])
            .await
            .status(),
        StatusCode::SEE_OTHER
    );
}

#[tokio::test]
async fn forged_id_tokens_are_refused() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let now = START / 1_000;
    for lie in [
        json!({"alg": "none"}),
        json!({"alg": "HS256"}),
        json!({"iss": "https://id.example.com"}),
        json!({"aud": "another-client"}),
        json!({"aud": ["sojourn", "another-client"]}),
        json!({"azp": "another-client"}),
        json!({"nonce": "of another sign-in"}),
        json!({"nonce": null}),
        json!({"exp": now - 61}),
        json!({"iat": now + 61}),
        json!({"sub": null}),
    ] {
        provider.lie(&lie);
        let mut browser = node.visitor();
        assert_eq!(
            provider.sign_in(&mut browser).await.status(),
            StatusCode::FORBIDDEN,
            "{lie}"
        );
        assert_eq!(signed_in_id(&mut browser).await, None, "{lie}");
    }
    provider.lie(&json!({}));
    let mut browser = node.visitor();
    assert_eq!(
        provider.sign_in(&mut browser).await.status(),
        StatusCode::SEE_OTHER
    );
    assert!(browser.is_signed_in().await);
}

/// An attacker signs in at the provider, and makes another browser open the address to which they
/// would return.
#[tokio::test]
async fn answer_works_once_and_in_one_browser() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let mut attacker = node.visitor();
    let callback = provider.begin_sign_in(&mut attacker).await;
    let mut fresh = node.visitor();
    let mut waiting = node.visitor();
    waiting.get("/auth/corp").await;
    for victim in [&mut fresh, &mut waiting] {
        assert_eq!(
            victim.get(&callback).await.status(),
            StatusCode::BAD_REQUEST
        );
        assert_eq!(signed_in_id(victim).await, None);
    }
    // the answer of one provider must not be presented as that of another (RFC 9207)
    let mixed_up = callback.replace(&provider.url, "https://id.example.com");
    assert_eq!(
        attacker.clone().get(&mixed_up).await.status(),
        StatusCode::FORBIDDEN
    );
    let mut copy = attacker.clone();
    assert_eq!(
        attacker.get(&callback).await.status(),
        StatusCode::SEE_OTHER
    );
    assert!(attacker.is_signed_in().await);
    assert_eq!(
        copy.get(&callback).await.status(),
        StatusCode::BAD_REQUEST,
        "the answer was used twice"
    );
    assert_eq!(signed_in_id(&mut copy).await, None);
}

#[tokio::test]
async fn page_connects_no_account_of_an_attacker() {
    let provider = TestProvider::start("7", "eve@example.com").await;
    let node = provider.node("oidc").await;
    let mut ada = node.approved(ADA).await;
    let from_other_site = |browser: &TestBrowser, path: &str, fields: &[(&str, &str)]| {
        browser
            .request(Method::POST, path)
            .header("Sec-Fetch-Site", "cross-site")
            .form(fields)
    };
    // a form of another site begins nothing
    let forced = ada.send(from_other_site(&ada, "/auth/corp", &[])).await;
    assert_eq!(forced.status(), StatusCode::FORBIDDEN);
    // neither does the answer that Eve got when she began to connect her own account
    let mut eve = node.approved(BOB).await;
    let begun = eve.form("/auth/corp", &[]).await;
    let callback = provider.authorize(&begun);
    ada.get(&callback).await;
    assert_eq!(target(&eve.get(&callback).await), "/auth/link");
    let (_, page) = eve.page("/auth/link").await;
    let fields = hidden_fields(&page, "/auth/link");
    let token = fields["token"].as_str();
    let forced = ada
        .send(from_other_site(&ada, "/auth/link", &[("token", token)]))
        .await;
    assert_eq!(forced.status(), StatusCode::FORBIDDEN);
    let own_form = ada.form("/auth/link", &[("token", token)]).await;
    assert_eq!(
        own_form.status(),
        StatusCode::FORBIDDEN,
        "the token belongs to Eve"
    );
    let mut at_provider = node.visitor();
    provider.sign_in(&mut at_provider).await;
    assert_ne!(
        signed_in_id(&mut at_provider).await,
        signed_in_id(&mut ada).await,
        "Eve entered Ada's account"
    );
}

/// The operator replaces a provider by another one, at which another person has the same subject.
#[tokio::test]
async fn same_subject_of_other_issuer_is_a_stranger() {
    let old = TestProvider::start("7", ADA).await;
    let new = TestProvider::start("7", BOB).await;
    let mut node = old.node("oidc").await;
    let mut ada = node.visitor();
    old.sign_in(&mut ada).await;
    let id = signed_in_id(&mut ada).await;
    assert!(id.is_some());
    std::fs::write(
        node.data().with_file_name("sojourn.toml"),
        new.settings("oidc"),
    )
    .expect("write the settings");
    node.restart().await;
    let mut bob = node.visitor();
    new.sign_in(&mut bob).await;
    let stranger = signed_in_id(&mut bob).await;
    assert!(stranger.is_some() && stranger != id, "{stranger:?} {id:?}");
}

/// Every tenant of Microsoft can enter any address for its users.
#[tokio::test]
async fn forged_address_opens_no_account() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("microsoft").await;
    node.add_account(ADA).await;
    // Ada's address, the same with a proof that the tenant owns the domain, and an address without
    // an account
    for claims in [json!({}), json!({"xms_edov": true}), json!({"email": BOB})] {
        provider.lie(&claims);
        let mut browser = node.visitor();
        let response = provider.sign_in(&mut browser).await;
        assert!(
            target(&response).starts_with("/login?next="),
            "{claims}: {response:?}"
        );
        assert_eq!(signed_in_id(&mut browser).await, None, "{claims}");
        let (_, page) = browser.page(target(&response)).await;
        assert_eq!(
            page.contains("does not confirm your email address"),
            claims["xms_edov"].is_null()
        );
    }
    assert_eq!(
        node.visitor().sign_in(BOB, PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );

    // once Ada has connected both accounts, the provider signs her in
    let mut ada = node.person_again(ADA).await;
    provider.lie(&json!({}));
    connect(&provider, &mut ada).await;
    let mut again = node.visitor();
    provider.sign_in(&mut again).await;
    assert_eq!(signed_in_id(&mut again).await, signed_in_id(&mut ada).await);
}

#[tokio::test]
async fn provider_grants_no_groups_of_ours() {
    let provider = TestProvider::start("7", ADA).await;
    let file = provider.settings("oidc") + "groups_claim = 'groups'\n";
    let settings = [("public_url", PUBLIC_URL), ("users.auto_approve", "true")];
    let node = TestNode::with_file(&file, &settings).await;
    let mut ada = node.visitor();
    let cases = [
        (
            json!(["admins", "staff"]),
            json!(["corp:admins", "corp:staff"]),
        ),
        (
            json!(["site admins", "staff,admins", "x\r\ny"]),
            json!(["corp:site admins"]),
        ),
        (json!("site admins"), json!(["corp:site admins"])),
        (json!([]), json!([])),
    ];
    for (claimed, groups) in cases {
        provider.lie(&json!({"groups": claimed}));
        provider.sign_in(&mut ada).await;
        assert_eq!(body(ada.get("/profile").await).await["groups"], groups);
        assert_eq!(ada.get("/admin").await.status(), StatusCode::FORBIDDEN);
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn strangers_cost_neither_writes_nor_requests() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let mut stranger = node.visitor();
    stranger.get("/auth/corp").await;
    let before = (node.status().await.applied, provider.count_requests());
    for _ in 0..500 {
        stranger.cookies.clear();
        assert_eq!(
            stranger.get("/auth/corp").await.status(),
            StatusCode::SEE_OTHER
        );
        stranger.cookies.clear();
        stranger.get("/auth/corp/callback?code=x&state=x").await;
        stranger.get("/auth/unknown").await;
    }
    assert_eq!(
        (node.status().await.applied, provider.count_requests()),
        before
    );
}

/// Users without a password or a passkey would lock themselves out.
#[tokio::test]
async fn last_way_to_sign_in_stays() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let mut ada = node.visitor();
    provider.sign_in(&mut ada).await;
    let page = unescape(&ada.page("/account/security").await.1);
    let form = page
        .split("action=\"")
        .find(|form| form.starts_with("/account/security/providers/"));
    let path = form
        .and_then(|form| form.split('"').next())
        .expect("find the form that removes the account");
    assert_eq!(ada.form(path, &[]).await.status(), StatusCode::CONFLICT);
    let mut again = node.visitor();
    provider.sign_in(&mut again).await;
    assert_eq!(signed_in_id(&mut again).await, signed_in_id(&mut ada).await);
}
