//! Access: the proxy decides like forward auth, and nothing that it refuses reaches the upstream.

use super::*;
use crate::agents::connect_agent;
use crate::device_flow::services::{access_token, sign_in_for};
use crate::fixtures::http_wire::{EchoService, ManualService};
use crate::fixtures::openid::client::TestApp;
use crate::harness::{TestCluster, body, eventually};
use crate::machines::run;

fn location(response: &Response) -> String {
    let location = response.headers().get("location");
    let location = location.unwrap_or_else(|| panic!("this is no redirect: {response:?}"));
    location.to_str().expect("read the location").to_owned()
}

/// Opens a URL of the wiki as a page, and keeps the cookies.
async fn open(browser: &mut TestBrowser, url: &str) -> Response {
    let path = url.trim_start_matches("http://wiki.example.com");
    let request = get(browser, path).header("accept", "text/html");
    browser.send(request).await
}

/// Takes the session of `user` to the wiki's domain. Returns a browser with only the wiki's cookies.
async fn enter(user: &mut TestBrowser, first: &TestNode, last: &TestNode) -> TestBrowser {
    let mut on_wiki = first.visitor();
    let enter = location(&open(&mut on_wiki, "/page?a=b").await);
    let enter = enter.trim_start_matches("http://localhost:3000");
    let arrival = location(&user.get(enter).await);
    let mut on_wiki = on_wiki.moved_to(last);
    let page = location(&open(&mut on_wiki, &arrival).await);
    assert_eq!(page, "http://wiki.example.com/page?a=b");
    on_wiki
}

#[tokio::test]
async fn refused_requests_never_reach_the_upstream() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let nobody = node.visitor();
    for (browser, request, more, expected) in [
        (&nobody, "GET /", "", "401"),
        (&nobody, "GET /", "Accept: text/html\r\n", "302"),
        (&nobody, "GET /", "X-Forwarded-Uri: /open\r\n", "401"),
        (&nobody, "GET /", "X-Original-URL: http://a/open\r\n", "401"),
        (
            &nobody,
            "PUT /",
            "Content-Length: 9\r\nExpect: 100-continue\r\n",
            "401",
        ),
        (&nobody, "GET /open/../x", "", "403"),
        (&nobody, "MOVE /open/a", "Destination: /b\r\n", "401"),
        (
            &ada,
            "GET /admin",
            "X-Forwarded-Host: other.example\r\n",
            "403",
        ),
        (&ada, "GET /vault", "", "401"),
        (&ada, "GET /office", "X-Forwarded-For: 127.0.0.2\r\n", "403"),
        (&ada, "GET /.sojourn/enter?ticket=a", "", "302"),
        (&ada, "OPTIONS *", "", "403"),
        (&ada, "CONNECT wiki.example.com:80", "", "400"),
        (&ada, "GET http://localhost:3000/login", "", "400"),
        (&ada, "GET /", "Host: localhost\r\n", "400"),
    ] {
        let head = begin(&node, browser, request, more).await.head().await;
        assert_eq!(head.subject(), expected, "{request} {more}");
    }
    let page = open(&mut ada.clone(), "/admin").await.text().await;
    assert!(
        page.expect("read the page")
            .contains("this page of Team wiki")
    );
    let _client = begin(&node, &ada, "GET /first", "").await;
    assert_eq!(service.request().await.1.subject(), "/first");
}

#[tokio::test]
async fn own_pages_never_answer_on_a_proxied_host() {
    let service = EchoService::start().await;
    let (_node, ada) = site(&service.url).await;
    let (_off, other_ada) = site_with(&service.url, &[("proxy.networks", "")]).await;
    let paths = "/login /healthz /api/v1/session /api/verify /.well-known/oauth-protected-resource";
    for path in paths.split(' ') {
        for host in [WIKI, "WIKI.example.com.:8443"] {
            let request =
                |browser: &TestBrowser| browser.request(Method::GET, path).header("host", host);
            assert_eq!(status(request(&ada)).await, 200);
            assert_eq!(service.take_one().subject(), path);
            assert_eq!(status(request(&other_ada)).await, 502);
        }
    }
    let elsewhere = ada.request(Method::GET, "/healthz");
    let elsewhere = elsewhere.header("x-forwarded-host", WIKI);
    assert_eq!(status(elsewhere).await, 200);
    assert!(service.take().is_empty());
}

/// That proxy would take the upstream's 200 for a permission.
#[tokio::test]
async fn checks_of_an_outer_proxy_are_refused() {
    let service = EchoService::start().await;
    let (_node, ada) = site(&service.url).await;
    for request in [
        get(&ada, "/api/authz/ext-authz/admin"),
        get(&ada, "/api/authz/forward-auth").header("x-forwarded-uri", "/admin"),
        get(&ada, "/oauth2/auth").header("x-original-uri", "/admin"),
        get(&ada, "/api/verify").header("x-original-url", "http://wiki.example.com/admin"),
    ] {
        assert_eq!(status(request).await, 403);
    }
    assert!(service.take().is_empty());
    assert_eq!(status(get(&ada, "/oauth2/auth")).await, 200);
}

#[tokio::test]
async fn service_gets_the_identity_but_no_credentials() {
    let service = EchoService::start().await;
    let (node, mut ada) = site(&service.url).await;
    let on_wiki = enter(&mut ada, &node, &node).await;
    let key = ["token", "add", ADA, "--name", "key", "--only", WIKI];
    let key = node.done(&key).await;
    let token = node.done(&["token", "add", ADA, "--name", "ci"]).await;
    let agent = connect_agent(&node, &mut ada, "http://wiki.example.com/mcp").await;
    run(
        &node,
        "settings allow wiki.example.com/cli --groups staff --device-tokens",
    )
    .await;
    let deploy = TestApp::by_command(&node, "deploy", &["--native", "--device"]).await;
    let tokens = sign_in_for(&deploy, &mut ada, WIKI).await;
    let device = access_token(&tokens);
    let nobody = node.visitor();
    assert_eq!(status(get(&nobody, "/").bearer_auth(device)).await, 403);
    for request in [
        get(&on_wiki, "/"),
        get(&nobody, "/cli").bearer_auth(device),
        get(&nobody, "/").basic_auth("ada", Some(key.trim())),
        get(&nobody, "/").header("sojourn-token", key.trim()),
        get(&nobody, "/").bearer_auth(token.trim()),
        get(&nobody, "/mcp").bearer_auth(&agent),
    ] {
        assert_eq!(status(request).await, 200);
        let head = service.take_one();
        assert_eq!(head.values("remote-email"), [ADA]);
        assert_eq!(head.values("remote-jwt")[0].split('.').count(), 3);
        for name in ["cookie", "authorization", "sojourn-token"] {
            assert!(head.values(name).is_empty(), "{head:?}");
        }
    }
    assert_eq!(status(get(&nobody, "/").bearer_auth(&agent)).await, 401);
    let challenge = send(get(&nobody, "/mcp")).await.headers()["www-authenticate"].clone();
    assert!(
        challenge
            .as_bytes()
            .starts_with(b"Bearer resource_metadata=")
    );
    let metadata = send(get(&nobody, "/.well-known/oauth-protected-resource/mcp")).await;
    assert_eq!(
        body(metadata).await["resource"],
        "http://wiki.example.com/mcp"
    );
    assert!(service.take().is_empty());
}

#[tokio::test]
async fn guest_link_opens_only_its_path() {
    let service = EchoService::start().await;
    let (node, _) = site(&service.url).await;
    let album = "http://wiki.example.com/album";
    let link = node.done(&["pass", "add", ADA, album]).await;
    let link = link.trim().trim_start_matches("http://localhost:3000");
    let arrival = location(&node.visitor().form(link, &[]).await);
    let mut guest = node.visitor();
    assert_eq!(location(&open(&mut guest, &arrival).await), album);
    assert_eq!(status(get(&guest, "/other")).await, 401);
    assert_eq!(status(get(&guest, "/album/1")).await, 200);
    let head = service.take_one();
    assert_eq!(head.values("remote-user"), [""]);
    assert!(head.values("cookie").is_empty(), "{head:?}");
}

#[tokio::test]
async fn conditions_see_the_address_and_the_age() {
    let service = EchoService::start().await;
    let (node, ada) = site_with(&service.url, &[("web.trusted_proxies", "127.0.0.3")]).await;
    let in_office = ada.clone().from([127, 0, 0, 2]);
    assert_eq!(status(get(&in_office, "/office")).await, 200);
    assert_eq!(service.take_one().values("x-forwarded-proto"), ["http"]);
    let balanced = get(&ada.clone().from([127, 0, 0, 3]), "/office")
        .header("x-forwarded-for", "192.0.2.1, 127.0.0.2")
        .header("x-forwarded-proto", "https");
    assert_eq!(status(balanced).await, 200);
    let head = service.take_one();
    assert_eq!(head.values("x-forwarded-for"), ["127.0.0.2"]);
    assert_eq!(head.values("x-forwarded-proto"), ["https"]);
    assert_eq!(status(get(&ada, "/pay")).await, 200);
    node.pass(301);
    assert_eq!(status(get(&ada, "/pay")).await, 401);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn every_node_proxies_while_it_has_a_quorum() {
    let service = ManualService::start().await;
    let mut cluster = TestCluster::with(3, &SETTINGS).await;
    let [first, second, third] = &cluster.nodes[..] else {
        panic!("the cluster has not three nodes");
    };
    let url = "http://wiki.example.com";
    let setting = format!("apps.wiki.upstream={}", service.url);
    first.done(&["app", "add", "wiki", "--url", url]).await;
    first.done(&["settings", "set", &setting]).await;
    for node in &cluster.nodes {
        let is_proxied = async || status(get(&node.visitor(), "/healthz")).await == 401;
        eventually("the node knows the app", is_proxied).await;
    }
    let mut ada = second.approved(ADA).await;
    let on_wiki = enter(&mut ada, first, third).await;
    let mut streams = Vec::new();
    for node in &cluster.nodes {
        let mut client = begin(node, &on_wiki, "GET /", "").await;
        let (mut upstream, head) = service.request().await;
        assert_eq!(head.values("remote-email"), [ADA]);
        upstream.write("HTTP/1.1 200 OK\r\n\r\n").await;
        assert_eq!(client.head().await.subject(), "200");
        streams.push((client, upstream));
    }
    let (mut client, mut upstream) = streams.swap_remove(0);
    drop(streams);
    cluster.nodes[1].stop().await;
    cluster.nodes[2].stop().await;
    cluster.pass(2_000);
    let refused = open(&mut on_wiki.moved_to(&cluster.nodes[0]), "/").await;
    assert_eq!(refused.status(), 503);
    skip_timers(30).await;
    assert_eq!(
        (client.rest().await, upstream.rest().await),
        Default::default()
    );
}
