//! Sites: the page System shows each learner's last contact, round trip, lag and apps.

use super::admin;
use crate::fixtures::chromium::Chromium;
use crate::fixtures::page_check::PageCheck;
use crate::harness::{TestBrowser, TestNode, eventually};

async fn join_shop(core: &TestNode) -> TestNode {
    let mut shop = TestNode::unopened(&core.token().await);
    shop.is_learner = true;
    shop.set("cluster.name", "shop");
    shop.restart().await;
    shop
}

/// The shop has no `proxy.networks`, so nothing connects to the upstream.
async fn add_till(core: &TestNode, shop: &TestNode) {
    let command = format!(
        "app add till --url http://till.example.com --upstream http://127.0.0.1:8080 --via {}",
        shop.id().await
    );
    core.done(&Vec::from_iter(command.split(' '))).await;
}

/// Waits until the table of sites has all these texts, and returns it.
async fn expect_sites(root: &mut TestBrowser, texts: &[&str]) -> String {
    let mut table = String::new();
    eventually(&format!("the sites show {texts:?}"), async || {
        let (_, page) = root.page("/admin/system").await;
        let mut sections = page.split("</section>");
        let found = sections.find(|it| it.contains("id=\"sites\""));
        table = found.unwrap_or_default().to_owned();
        texts.iter().all(|text| table.contains(text))
    })
    .await;
    table
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn system_page_follows_a_site() {
    let core = TestNode::with(&[("public_url", "http://localhost:3000")]).await;
    let mut root = admin(&core).await;
    assert_eq!(expect_sites(&mut root, &[]).await, "");

    let mut shop = join_shop(&core).await;
    add_till(&core, &shop).await;
    let id = shop.id().await.to_string();
    expect_sites(
        &mut root,
        &[">shop<", ">till<", "Just now", " ms<", "Up to date"],
    )
    .await;
    shop.stop().await;
    expect_sites(&mut root, &[">till<", "No answer", "<time "]).await;

    core.done(&["cluster", "remove", &id]).await;
    let _namesake = join_shop(&core).await;
    let table = expect_sites(&mut root, &[">shop<", "Just now"]).await;
    assert!(!table.contains("till"), "{table}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Chromium (.ci/run)"]
async fn table_of_sites_is_accessible() {
    let chromium = Chromium::start().await;
    let core = TestNode::with(&[("public_url", "http://localhost:3000")]).await;
    let mut root = admin(&core).await;
    let mut shop = join_shop(&core).await;
    add_till(&core, &shop).await;
    expect_sites(&mut root, &["Just now"]).await;
    shop.stop().await;
    let mut pages = PageCheck::start(&chromium, &core).await;
    pages.take_cookies(&root).await;
    pages.open_all(&[("admin-sites", "/admin/system")]).await;
    assert_eq!(pages.window.text("#sites a").await, "till");
    pages.finish().await;
}
