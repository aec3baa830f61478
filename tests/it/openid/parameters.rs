//! Parameters: how an app asks for a form, for two factors, or for a new account.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use reqwest::Response;
use reqwest::header::LOCATION;
use serde_json::{Value, json};

use super::node;
use crate::fixtures::devices::{AuthenticatorApp, Passkey};
use crate::fixtures::openid::ADA;
use crate::fixtures::openid::client::{CALLBACK, TestApp, follow, hidden_fields, unescape};
use crate::fixtures::openid::server::Fields;
use crate::harness::{PASSWORD, TestBrowser, body};

/// The fields that the page at `path` posts to the app.
async fn posted_answer(browser: &mut TestBrowser, path: &str) -> Fields {
    let (_, page) = browser.page(path).await;
    hidden_fields(&page, &CALLBACK.replace('/', "&#x2f;"))
}

#[tokio::test]
async fn request_object_says_how_its_error_returns() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let object = |claims: &str| format!("e30.{}.", BASE64_URL_SAFE_NO_PAD.encode(claims));
    let request = object(r#"{"response_mode":"form_post","state":"inside"}"#);
    let path = app.request_path(&[("request", request.as_str()), ("state", "")]);
    let answer = posted_answer(&mut node.visitor(), &path).await;
    assert_eq!(answer["error"], "request_not_supported");
    assert_eq!(answer["state"], "inside");
    for request in [object("[]"), object(r#"{"state":1}"#), "a.%.".to_owned()] {
        let changes = [("request", request.as_str())];
        let arrival = app.authorize(&mut node.visitor(), &changes).await;
        assert_eq!(arrival.error(), "request_not_supported");
        assert_eq!(arrival.answer["state"], "a state");
    }
}

#[tokio::test]
async fn denial_returns_to_the_app_as_form() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    node.done(&["settings", "allow", "app:wiki", "--groups", "staff"])
        .await;
    let mut ada = node.person_again(ADA).await;
    let request = app.request_path(&[("response_mode", "form_post")]);
    let page = unescape(&ada.page(&request).await.1);
    let mut links = page.split("href=\"").filter_map(|it| it.split('"').next());
    let back = links.find(|it| it.starts_with("/oauth/authorize?"));
    let answer = posted_answer(&mut ada, back.expect("find the link")).await;
    assert_eq!(answer["error"], "access_denied");
}

fn location(response: &Response) -> String {
    let location = response.headers()[LOCATION].to_str();
    location.expect("read the location").to_owned()
}

async fn redeem_for_acr(app: &TestApp, code: &str) -> Value {
    let tokens = body(app.redeem(code, &[]).await).await;
    let (claims, _) = app.verify(&tokens["id_token"]).await;
    claims["acr"].clone()
}

#[tokio::test]
async fn acr_values_asks_for_a_second_factor() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor();
    let two = ("acr_values", "2");
    // the parameter survives the sign-in
    let offered = app.authorize(&mut ada, &[two]).await;
    assert!(
        offered.forms == ["/login"] && offered.answer.is_empty(),
        "{offered:?}"
    );
    let silent = app.authorize(&mut ada, &[two, ("prompt", "none")]).await;
    assert_eq!(silent.error(), "login_required");
    for values in ["1", "2 1", "urn:example:silver"] {
        let arrival = app.authorize(&mut ada, &[("acr_values", values)]).await;
        assert_eq!(redeem_for_acr(&app, arrival.code()).await, "1");
    }
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let arrival = app.authorize(&mut ada, &[two]).await;
    assert_eq!(redeem_for_acr(&app, arrival.code()).await, "2");
}

#[tokio::test]
async fn new_password_proof_renews_no_second_factor() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.person_again(ADA).await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    // the password is enough again
    ada.form("/account/security/second-step", &[]).await;
    node.pass(120);
    let request = app.request_path(&[("acr_values", "2"), ("max_age", "60")]);
    let authentication = [("password", PASSWORD), ("next", request.as_str())];
    ada.form("/account/confirm", &authentication).await;
    let enter = location(&ada.get(&request).await);
    assert!(enter.starts_with("/enter?"), "{enter}");
    let confirm = location(&ada.get(&enter).await);
    assert!(confirm.starts_with("/account/confirm?") && confirm.ends_with("&factor=2"));
    let [state, answer] = passkey.answer_sign_in_page(&mut node.visitor()).await;
    let authentication = [
        (state.0, &*state.1),
        (answer.0, &*answer.1),
        ("next", &request),
    ];
    let response = ada.form("/account/confirm", &authentication).await;
    let arrival = follow(&mut ada, response).await;
    assert_eq!(redeem_for_acr(&app, arrival.code()).await, "2");
}

#[tokio::test]
async fn prompt_create_leads_to_an_open_sign_up() {
    let node = node().await;
    let app = TestApp::add(&node, "wiki").await;
    let create = [("prompt", "create")];
    for (policy, page) in [
        ("invite", "/login?"),
        ("closed", "/login?"),
        ("open", "/signup?"),
    ] {
        node.done(&["settings", "set", &format!("users.signup={policy}")])
            .await;
        let mut guest = node.visitor();
        let next = location(&guest.get(&app.request_path(&create)).await);
        assert!(next.starts_with(page), "{policy}: {next}");
        let metadata = body(guest.get("/.well-known/openid-configuration").await).await;
        let prompts = metadata["prompt_values_supported"].as_array();
        let is_listed = prompts.expect("read the list").contains(&json!("create"));
        assert_eq!(is_listed, policy == "open");
    }
    let mut ada = node.person_again(ADA).await;
    let response = ada.get(&app.request_path(&create)).await;
    assert!(location(&response).starts_with(&format!("{CALLBACK}?code=")));
}
