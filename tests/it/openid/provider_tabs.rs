//! Provider tabs: one browser is at a provider several times at once.

use reqwest::header::LOCATION;

use crate::fixtures::openid::ADA;
use crate::fixtures::openid::provider::TestProvider;

#[tokio::test]
async fn each_tab_returns_to_its_own_page() {
    let provider = TestProvider::start("7", ADA).await;
    let node = provider.node("oidc").await;
    let mut ada = node.visitor();
    // tabs that never return must not fill the browser with cookies
    let abandoned = format!("/auth/corp?next=/{}", "x".repeat(2_000));
    for _ in 0..10 {
        ada.get(&abandoned).await;
        assert!(ada.cookie_header().len() < 6_000);
    }
    let mut tabs = Vec::new();
    for page in ["/wiki", "/git"] {
        tabs.push((page, ada.get(&format!("/auth/corp?next={page}")).await));
    }
    for (page, begun) in tabs {
        let returned = ada.get(&provider.authorize(&begun)).await;
        assert_eq!(returned.headers()[LOCATION], page);
        assert!(ada.is_signed_in().await);
    }
}
