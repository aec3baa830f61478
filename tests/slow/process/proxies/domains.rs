//! Domains: one sign-in and one sign-out for two root domains, in Chromium, behind real proxies and
//! three nodes, whose leader is killed in the middle.

use std::time::Instant;

use reqwest::Method;

use super::front::{ExampleProxy, RunningProxy};
use super::services::HeaderEchoService;
use crate::fixtures::chromium::{BrowserWindow, Chromium};
use crate::fixtures::page_check::SUBMIT;
use crate::harness::program::NodeProcess;
use crate::harness::{PASSWORD, eventually};
use crate::process::site::Site;

const ADA: &str = "ada@example.com";

/// A host behind a proxy.
struct Service {
    host: String,
    url: String,
}

impl Service {
    /// Expects that the browser shows this service. Returns the cookies that it has received.
    async fn expect_page(&self, browser: &BrowserWindow) -> String {
        let headers = browser.text("body").await;
        assert_eq!(browser.run("return location.href").await, *self.url);
        let is_named = headers.contains(&format!("Remote-Email: {ADA}"));
        assert!(is_named && !headers.contains("ticket="), "{headers}");
        let cookies = headers.lines().find_map(|it| it.strip_prefix("Cookie: "));
        cookies.expect("find the cookies").to_owned()
    }

    /// What a node answers a proxy about a request with these cookies.
    async fn status_at(&self, node: &NodeProcess, cookies: &str) -> u16 {
        let request = node
            .visitor()
            .request(Method::GET, "/api/authz/auth-request");
        let request = request.header("X-Original-URL", &self.url);
        let response = request.header("Cookie", cookies).send().await;
        response.expect("send the request").status().as_u16()
    }
}

async fn share_one_session(examples: &[ExampleProxy]) {
    let mut site = Site::start(|setup| setup).await;
    let added = site.setups[0].run_with(
        &["user", "add", ADA, "--password-stdin"],
        PASSWORD.as_bytes(),
    );
    assert_eq!(added.status, 0, "{}", added.err);
    let echo = HeaderEchoService::echo();
    let nodes = site.front.url.replace("http://localhost", "127.0.0.1");
    let mut proxies: Vec<RunningProxy> = Vec::new();
    let mut services = Vec::new();
    for (number, example) in examples.iter().enumerate() {
        // cookies ignore ports, so each proxy needs its own hosts
        let hosts = [
            format!("app{number}.example.com"),
            format!("shop{number}.example.org"),
        ];
        let proxy = example.start(&nodes, &echo.address, &[&hosts[0], &hosts[1]]);
        for host in hosts {
            let origin = proxy.url.replace("127.0.0.1", &host);
            let url = format!("{origin}/page?a=b");
            let name = host.replace('.', "-");
            site.setups[0].done(&["app", "add", &name, "--url", &origin]);
            services.push(Service { host, url });
        }
        proxies.push(proxy);
    }
    let last = services.last().expect("find a service");
    for node in &site.nodes {
        eventually("the node knows all apps", async || {
            let (_, page) = node
                .visitor()
                .page(&format!("/login?next={}", last.url))
                .await;
            page.contains(&last.host)
        })
        .await;
    }

    let chromium = Chromium::start().await;
    let browser = chromium.browser_with_example_hosts(&site.front.url).await;
    browser.open_url(&services[0].url).await;
    browser.fill("#signin-email", ADA).await;
    browser.fill("#signin-password", PASSWORD).await;
    browser.press(SUBMIT).await;
    if browser.count("a[href*='example.com']").await > 0 {
        // declines the offer of a passkey
        browser.press("a[href*='example.com']").await;
    }
    services[0].expect_page(&browser).await;
    for service in services.iter().step_by(2) {
        browser.open_url(&service.url).await;
        service.expect_page(&browser).await;
    }

    site.kill_leader();
    let mut cookies = Vec::new();
    for service in &services {
        browser.open_url(&service.url).await;
        cookies.push(service.expect_page(&browser).await);
    }
    for node in &site.nodes {
        assert_eq!(services[0].status_at(node, &cookies[0]).await, 200);
        assert_eq!(services[1].status_at(node, &cookies[0]).await, 401);
    }

    browser.open("/logout").await;
    let wait_until_closed = async {
        let mut first_refusal = None;
        for node in &site.nodes {
            for (service, cookies) in services.iter().zip(&cookies) {
                let is_closed = async || service.status_at(node, cookies).await == 401;
                eventually("the sign-out closes the service", is_closed).await;
                first_refusal.get_or_insert_with(Instant::now);
            }
        }
        println!(
            "all nodes refused all hosts {:?} after the first refusal",
            first_refusal.expect("see a refusal").elapsed()
        );
    };
    tokio::join!(browser.press(SUBMIT), wait_until_closed);
    for service in &services {
        browser.open_url(&service.url).await;
        assert!(browser.path().await.starts_with("/login?next="));
    }
    // Chromium ignores that header on plain http, and says so
    let mut complaints = browser.complaints().await;
    complaints.retain(|it| !it.contains("Cross-Origin-Opener-Policy"));
    assert!(complaints.is_empty(), "{complaints:#?}");
    browser.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "is slow and needs Chromium and reverse proxies (tests/all)"]
async fn two_domains_share_sign_in_and_sign_out() {
    share_one_session(&[ExampleProxy::Nginx, ExampleProxy::Caddy]).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Traefik (tests/all)"]
async fn all_three_proxies_share_one_session() {
    use ExampleProxy::{Caddy, Nginx, Traefik};
    share_one_session(&[Traefik, Nginx, Caddy]).await;
}
