//! Old sign-ins: a browser that is signed in at a provider since the morning gets here without a
//! question, whoever uses it. So neither Sojourn nor its apps take this for a new proof, and no
//! other site can cause it.

use reqwest::header::LOCATION;
use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};
use sojourn_control::UserRequest;

use crate::fixtures::openid::client::{TestApp, hidden_fields, unescape};
use crate::fixtures::openid::provider::TestProvider;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::harness::{START, TestBrowser, TestMailbox, TestNode, body};

/// Three hours before the test, in seconds.
const MORNING: i64 = START / 1_000 - 3 * 3_600;

fn target(response: &Response) -> &str {
    response
        .headers()
        .get(LOCATION)
        .map_or("", |target| target.to_str().expect("read the address"))
}

async fn make_token(browser: &mut TestBrowser) -> Value {
    body(
        browser
            .post(
                "/api/v1/tokens",
                &json!({"name": "stranger", "scopes": ["profile"]}),
            )
            .await,
    )
    .await
}

#[tokio::test]
async fn person_confirms_at_the_provider() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    provider.lie(&json!({"auth_time": MORNING}));
    let mut ada = node.visitor();
    provider.sign_in(&mut ada).await;
    assert!(ada.is_signed_in().await);
    assert_eq!(make_token(&mut ada).await["code"], "proof_required");
    assert_eq!(
        target(&ada.get("/account/security/app").await),
        "/account/confirm?next=%2Faccount%2Fsecurity%2Fapp"
    );

    // one step leads on: the provider asks again
    let (_, page) = ada
        .page("/account/confirm?next=%2Faccount%2Fsecurity%2Fapp")
        .await;
    let fields = hidden_fields(&page, "/account/confirm/corp");
    let begun = ada
        .form("/account/confirm/corp", &[("next", &fields["next"])])
        .await;
    let callback = provider.authorize(&begun);
    assert_eq!(
        [provider.requested("prompt"), provider.requested("max_age")],
        ["login", "0"]
    );
    // but a stranger may have left that out of the address
    assert_eq!(
        ada.clone().get(&callback).await.status(),
        StatusCode::FORBIDDEN
    );
    let begun = ada
        .form("/account/confirm/corp", &[("next", &fields["next"])])
        .await;
    let callback = provider.authorize(&begun);
    provider.lie(&json!({}));
    assert_eq!(target(&ada.get(&callback).await), "/account/security/app");
    assert!(make_token(&mut ada).await["token"].is_string());
}

#[tokio::test]
async fn mail_confirms_if_provider_tells_no_time() {
    let mailbox = TestMailbox::start().await;
    for kind in ["oidc", "google"] {
        let provider = TestProvider::start("7", ADA).await;
        let mail = [
            ("mail.smtp", mailbox.url.as_str()),
            ("mail.from", "id@example.com"),
        ];
        let settings = [
            &[("public_url", PUBLIC_URL), ("users.auto_approve", "true")][..],
            &mail,
        ]
        .concat();
        let node = TestNode::with_file(&provider.settings(kind), &settings).await;
        provider.lie(&json!({"auth_time": null, "hd": "example.com"}));
        let mut ada = node.visitor();
        provider.sign_in(&mut ada).await;
        assert_eq!(
            make_token(&mut ada).await["code"],
            "proof_required",
            "{kind}"
        );
        let (_, page) = ada.page("/account/confirm?next=%2Faccount%2Ftokens").await;
        assert_eq!(
            page.contains("action=\"/account/confirm/corp\""),
            kind == "oidc",
            "{page}"
        );
        let response = ada
            .form(
                "/account/confirm",
                &[("next", "/account/tokens"), ("mail", "yes")],
            )
            .await;
        assert_eq!(response.status(), StatusCode::OK, "{kind}");
        let page = unescape(&response.text().await.expect("read the page"));
        assert!(
            page.contains("href=\"/account/tokens\" id=\"continue\""),
            "{page}"
        );
        let mail = mailbox.receive(ADA, "Confirm your email address").await;
        let question = unescape(&ada.page(mail.path()).await.1);
        assert!(
            question.contains(&format!("action=\"{}\"", mail.path())),
            "{question}"
        );
        assert_eq!(
            make_token(&mut ada).await["code"],
            "proof_required",
            "to open a link changes nothing"
        );
        assert_eq!(
            ada.form(mail.path(), &[]).await.status(),
            StatusCode::SEE_OTHER
        );
        assert!(make_token(&mut ada).await["token"].is_string(), "{kind}");
    }
}

/// Nobody can send Ada a mail, and Google never tells when she signed in. Still she can add the
/// factor that she needs, and work as an administrator.
#[tokio::test]
async fn any_provider_confirms_if_mail_is_off() {
    let provider = TestProvider::start("7", ADA).await;
    let settings = [("public_url", PUBLIC_URL), ("users.auto_approve", "true")];
    let mut node = TestNode::with_file(&provider.settings("google"), &settings).await;
    provider.lie(&json!({"auth_time": null, "hd": "example.com"}));
    let mut ada = node.visitor();
    provider.sign_in(&mut ada).await;
    node.ask(UserRequest::Admin {
        email: ADA.into(),
        admin: true,
    })
    .await
    .expect("make Ada an admin");
    provider.sign_in(&mut ada).await;
    let invite = [("email", "bob@example.com")];
    let refused = ada.form("/admin/invite", &invite).await;
    assert_eq!(
        refused.status(),
        StatusCode::FORBIDDEN,
        "a sign-in there is no proof"
    );
    let page = refused.text().await.expect("read the page");
    assert_eq!(
        confirm_at_provider(&provider, &mut ada, &page).await,
        "/admin"
    );
    assert_eq!(
        ada.form("/admin/invite", &invite).await.status(),
        StatusCode::OK
    );

    node.set("users.mfa", "required");
    node.restart().await;
    let mut ada = node.visitor();
    provider.sign_in(&mut ada).await;
    let confirm = "/account/confirm?next=%2Faccount%2Fsecurity%2Fapp";
    assert_eq!(target(&ada.get("/account/security/app").await), confirm);
    let (_, page) = ada.page(confirm).await;
    assert_eq!(
        confirm_at_provider(&provider, &mut ada, &page).await,
        "/account/security/app"
    );
    assert_eq!(
        ada.get("/account/security/app").await.status(),
        StatusCode::OK
    );
}

/// Presses the button of the provider on a page that asks for a proof. Returns the page to which
/// the person comes back.
async fn confirm_at_provider(
    provider: &TestProvider,
    browser: &mut TestBrowser,
    page: &str,
) -> String {
    let fields = hidden_fields(page, "/account/confirm/corp");
    let begun = browser
        .form("/account/confirm/corp", &[("next", &fields["next"])])
        .await;
    let callback = provider.authorize(&begun);
    assert_eq!(provider.requested("prompt"), "select_account");
    target(&browser.get(&callback).await).to_owned()
}

/// Signs in to an app that wants a new sign-in, with this time of the sign-in at the provider.
/// Returns the claims of the ID token, or the page where the person must prove it.
async fn enter_app(
    provider: &TestProvider,
    app: &TestApp,
    auth_time: Value,
) -> Result<Value, String> {
    provider.lie(&json!({ "auth_time": auth_time }));
    let mut ada = TestBrowser::at(&app.url);
    let sign_in = ada.get(&app.request_path(&[("prompt", "login")])).await;
    // the person presses the button of the provider on this page
    let button = target(&sign_in).replace("/login?", "/auth/corp?");
    let callback = provider.authorize(&ada.get(&button).await);
    assert_eq!(provider.requested("prompt"), "login");
    let back = ada.get(&callback).await;
    let answer = ada.get(target(&back)).await;
    let Some((_, code)) = target(&answer).split_once("code=") else {
        return Err(target(&answer).to_owned());
    };
    let tokens = body(
        app.redeem(code.split('&').next().unwrap_or(code), &[])
            .await,
    )
    .await;
    Ok(app.verify(&tokens["id_token"]).await.0)
}

#[tokio::test]
async fn app_learns_the_true_time() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let app = TestApp::add(&node, "wiki").await;
    let now = START / 1_000;
    let claims = enter_app(&provider, &app, json!(now))
        .await
        .expect("enter the app");
    assert_eq!(claims["auth_time"], now);
    let claims = enter_app(&provider, &app, json!(null))
        .await
        .expect("enter the app");
    assert_eq!(claims["auth_time"], json!(null), "nobody knows it");
    let page = enter_app(&provider, &app, json!(MORNING))
        .await
        .expect_err("an old sign-in counts as new");
    assert!(
        page.starts_with("/account/confirm?next=%2Foauth%2Fauthorize"),
        "{page}"
    );
}

#[tokio::test]
async fn other_site_signs_nobody_in() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let mut visitor = node.visitor();
    let open = async |visitor: &mut TestBrowser, headers: &[(&str, &str)]| {
        let request = visitor.request(Method::GET, "/auth/corp?next=%2Faccount");
        let request = headers.iter().fold(request, |request, (name, value)| {
            request.header(*name, *value)
        });
        let response = visitor.send(request).await;
        target(&response).to_owned()
    };
    for headers in [
        &[
            ("Sec-Fetch-Site", "cross-site"),
            ("Sec-Fetch-Mode", "navigate"),
        ][..],
        &[("Sec-Fetch-Site", "same-site")],
        &[("Origin", "https://news.example.org")],
    ] {
        assert_eq!(
            open(&mut visitor, headers).await,
            "/login?next=%2Faccount",
            "{headers:?}"
        );
        assert!(visitor.cookies.is_empty(), "{headers:?}");
    }
    // our own page, an address that a person enters, and clients that say nothing
    for headers in [
        &[("Sec-Fetch-Site", "same-origin")][..],
        &[("Sec-Fetch-Site", "none")],
        &[],
    ] {
        let page = open(&mut visitor, headers).await;
        assert!(page.starts_with(&provider.url), "{headers:?}: {page}");
    }
}
