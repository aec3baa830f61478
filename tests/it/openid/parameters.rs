//! Parameters: how an app asks for a form, for two factors, or for a new account.

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;

use super::client::{CALLBACK, TestApp, hidden_fields, unescape};
use super::server::Fields;
use super::{ADA, node};
use crate::harness::TestBrowser;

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
