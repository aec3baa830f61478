//! Pages: those for apps and external providers, in all widths and themes.

use sojourn_control::UserRequest;
use sojourn_control::protocol::OauthDetails;

use crate::fixtures::chromium::Chromium;
use crate::fixtures::openid::client::{CHALLENGE, TestApp};
use crate::fixtures::openid::provider::TestProvider;
use crate::fixtures::openid::{ADA, PUBLIC_URL};
use crate::fixtures::page_check::PageCheck;
use crate::harness::TestNode;

const LABEL: &str = "label = 'Example Corp'\n";

#[tokio::test]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn pages_for_apps_and_providers_are_accessible() {
    let chromium = Chromium::start().await;
    let provider = TestProvider::start("7", ADA).await;
    let file = provider.settings("oidc") + LABEL;
    let node =
        TestNode::with_file(&file, &[("public_url", PUBLIC_URL), ("web.demo", "false")]).await;
    let mut ada = node.approved(ADA).await;
    let groups = UserRequest::Groups {
        email: ADA.into(),
        groups: vec!["staff".into()],
    };
    node.ask(groups).await.expect("add Ada to a group");
    let app = TestApp::add(&node, "wiki").await;
    let native = OauthDetails {
        public: true,
        native: true,
        ..OauthDetails::default()
    };
    let native = TestApp::with(&node, "notes", native).await;
    node.done(&["app", "set", "wiki", "--allow", "staff"]).await;
    app.sign_in(&mut ada).await;
    let request = app.request_path(&[]);
    let native_request = native.request_path(&CHALLENGE);

    let mut pages = PageCheck::start(&chromium, &node).await;
    pages
        .open_all(&[
            ("sign-in-with-provider", "/login"),
            ("sign-up-with-provider", "/signup"),
            ("unknown-app", "/oauth/authorize?client_id=x"),
        ])
        .await;
    let begun = ada.form("/auth/corp", &[]).await;
    ada.get(&provider.authorize(&begun)).await;
    pages.take_cookies(&ada).await;
    pages
        .open_all(&[
            ("connect", "/auth/link"),
            ("consent", native_request.as_str()),
            ("connected-apps", "/account/apps"),
            ("security-with-provider", "/account/security"),
            ("sign-out-for-app", "/oauth/logout?client_id=wiki"),
        ])
        .await;
    pages
        .take_cookies(&node.approved("bob@example.com").await)
        .await;
    pages.open_all(&[("denied-app", request.as_str())]).await;
    pages.finish().await;
}
