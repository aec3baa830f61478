//! Start page, demo and branding: what people see first, on localhost and on a real site.

use reqwest::StatusCode;
use reqwest::header::{CACHE_CONTROL, CONTENT_TYPE, LOCATION};

use crate::harness::{TestBrowser, TestNode};

const SITE: [(&str, &str); 2] = [
    ("public_url", "https://id.example.com"),
    ("web.redirect_domains", ".example.com"),
];
const RULES: &str = r#"
[[access]]
host = "wiki.example.com"

[[access]]
host = "shop.example.com"
path = "/orders"
groups = ["sales"]
"#;

/// Status and target of `GET`.
async fn visit(visitor: &mut TestBrowser, path: &str) -> (StatusCode, String) {
    let response = visitor.get(path).await;
    let location = response
        .headers()
        .get(LOCATION)
        .map(|value| value.to_str().expect("read the header").to_owned());
    (response.status(), location.unwrap_or_default())
}

#[tokio::test]
async fn guests_of_a_site_are_sent_to_sign_in() {
    let node = TestNode::with(&SITE).await;
    let mut visitor = node.visitor();
    assert_eq!(
        visit(&mut visitor, "/").await,
        (StatusCode::SEE_OTHER, "/login".to_owned())
    );
    let (status, page) = visitor.page("/login").await;
    assert_eq!(status, StatusCode::OK);
    assert!(!page.to_lowercase().contains("beer"), "{page}");
}

#[tokio::test]
async fn users_see_the_apps_that_they_can_open() {
    let node = TestNode::with_file(RULES, &SITE).await;
    let mut ada = node.approved("ada@example.com").await;
    let (status, page) = ada.page("/").await;
    let page = page.replace("&#x2f;", "/");
    assert_eq!(status, StatusCode::OK);
    assert!(
        page.contains("href=\"https://wiki.example.com/\"") && !page.contains("shop.example.com"),
        "{page}"
    );
    let mut bob = node.person("bob@example.com").await;
    let (_, page) = bob.page("/").await;
    assert!(
        page.contains("waiting for approval") && !page.contains("wiki.example.com"),
        "{page}"
    );
}

#[tokio::test]
async fn demo_is_off_on_a_site_unless_enabled() {
    let site = TestNode::with(&SITE).await;
    for path in ["/demo", "/demo.css"] {
        assert_eq!(
            visit(&mut site.visitor(), path).await.0,
            StatusCode::NOT_FOUND,
            "{path}"
        );
    }
    assert_eq!(
        site.visitor().form("/pour", &[]).await.status(),
        StatusCode::NOT_FOUND
    );
    let demo = TestNode::with(&[SITE[0], ("web.demo", "true")]).await;
    assert_eq!(visit(&mut demo.visitor(), "/").await.1, "/login");
    let poured = demo.visitor().form("/pour", &[]).await;
    assert_eq!(poured.headers()[LOCATION], "/demo");
    assert!(
        demo.visitor()
            .page("/demo")
            .await
            .1
            .contains("Pour another")
    );
    let local = TestNode::with(&[("web.demo", "false")]).await;
    assert_eq!(visit(&mut local.visitor(), "/").await.1, "/login");
    assert_eq!(
        visit(&mut local.visitor(), "/demo").await.0,
        StatusCode::NOT_FOUND
    );
}

#[tokio::test]
async fn pages_show_the_brand_of_the_operator() {
    let dir = tempfile::tempdir().expect("create a directory");
    let logo = dir.path().join("logo");
    let image = "<svg xmlns='http://www.w3.org/2000/svg'/>";
    std::fs::write(&logo, image).expect("write the logo");
    let node = TestNode::with(&[
        ("branding.name", "Example & Co."),
        ("branding.logo", &logo.display().to_string()),
        ("branding.accent", "#c4122f"),
        ("branding.support", "help@example.com"),
    ])
    .await;
    let mut visitor = node.visitor();
    for path in ["/login", "/nothing"] {
        let (_, page) = visitor.page(path).await;
        assert!(
            page.contains("Example &amp; Co.</title>") && page.contains("mailto:help@example.com"),
            "{page}"
        );
        let source = page
            .split('"')
            .find(|part| part.starts_with("/assets/logo?v="))
            .expect("find the logo");
        let response = visitor.get(source).await;
        assert_eq!(response.headers()[CONTENT_TYPE], "image/svg+xml");
        assert_eq!(
            response.headers()[CACHE_CONTROL],
            "public, max-age=31536000"
        );
        assert_eq!(response.text().await.expect("read the logo"), image);
    }
    let style = visitor
        .get("/style.css")
        .await
        .text()
        .await
        .expect("read the style sheet");
    assert!(style.contains("--accent: #c4122f;"));
}

#[tokio::test]
async fn demo_guides_to_first_admin_and_yields_to_first_app() {
    let node = TestNode::with(&[("public_url", "http://localhost:3000")]).await;
    assert!(
        node.visitor()
            .page("/")
            .await
            .1
            .contains("sojourn user link")
    );
    let mut ada = node.approved("ada@example.com").await;
    node.done(&["user", "admin", "ada@example.com"]).await;
    node.done(&["app", "add", "shop", "--prefix", "shop:"])
        .await;
    let (_, page) = ada.page("/").await;
    assert!(
        page.contains("Craft Beer") && !page.contains("sojourn user link"),
        "{page}"
    );
    node.done(&[
        "app",
        "add",
        "wiki",
        "--title",
        "Handbook",
        "--url",
        "http://localhost:8081",
    ])
    .await;
    assert!(ada.page("/").await.1.contains("Handbook"));
    assert!(ada.page("/demo").await.1.contains("Craft Beer"));
}

#[tokio::test]
async fn pages_on_the_way_to_an_app_name_its_title() {
    let settings = [
        ("web.trusted_proxies", "127.0.0.1"),
        ("branding.support", "help@example.com"),
        ("branding.accent", "#c4122f"),
    ];
    let node = TestNode::with(&[&SITE[..], &settings].concat()).await;
    for (name, title, url) in [
        ("wiki", "<b>Handbook</b>", "https://www.example.com/wiki/"),
        ("shop", "Shop", "https://www.example.com/shop"),
    ] {
        node.done(&[
            "app", "add", name, "--title", title, "--url", url, "--allow", "staff",
        ])
        .await;
    }
    let title = "&lt;b&gt;Handbook";
    let mut bob = node.person("bob@example.com").await;
    for (browser, path) in [(&mut node.visitor(), "/login"), (&mut bob, "/waiting")] {
        let (_, page) = browser
            .page(&format!("{path}?next=https://www.example.com/wiki/a"))
            .await;
        assert!(
            page.contains(title) && page.contains(">www.example.com<"),
            "{page}"
        );
        let (_, page) = browser
            .page(&format!("{path}?next=https://www.example.com/shopping"))
            .await;
        assert!(!page.contains(title) && !page.contains("Shop"), "{page}");
    }

    let mut ada = node.approved("ada@example.com").await;
    let request = ada
        .request(reqwest::Method::GET, "/api/authz/forward-auth")
        .header("accept", "text/html")
        .header("x-forwarded-host", "www.example.com")
        .header("x-forwarded-uri", "/wiki/a");
    let refused = ada.send(request).await;
    assert_eq!(refused.status(), StatusCode::FORBIDDEN);
    let page = refused.text().await.expect("read the page");
    let other_account =
        "https://id.example.com/logout?next=https%3A%2F%2Fwww%2Eexample%2Ecom%2Fwiki%2Fa";
    for part in [
        title,
        "mailto:help@example.com",
        "--accent: #c4122f",
        other_account,
    ] {
        assert!(page.contains(part), "{part} is not in {page}");
    }
}

#[tokio::test]
async fn app_without_title_goes_by_its_name() {
    let node = TestNode::with(&SITE).await;
    let url = "https://docs.example.com:8443";
    node.done(&["app", "add", "handbook", "--url", url]).await;
    let (_, page) = node.visitor().page(&format!("/login?next={url}/a")).await;
    for part in ["<strong>handbook</strong>", ">docs.example.com:8443<"] {
        assert!(page.contains(part), "{part} is not in {page}");
    }
    let (_, page) = node.approved("ada@example.com").await.page("/").await;
    assert!(page.contains("<bdi>handbook</bdi>"), "{page}");
}
