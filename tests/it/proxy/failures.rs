//! Failures: upstreams that are refused, down, silent or overloaded.

use futures_util::FutureExt as _;
use sojourn_base::limits::proxy::{ANONYMOUS_REQUESTS_PER_ADDRESS_MAX, REQUESTS_PER_APP_MAX};
use sojourn_store::jobs::Job;

use super::*;
use crate::fixtures::http_wire::{EchoService, ManualService};
use crate::harness::flood::{Flood, FloodServer};
use crate::harness::free_address;

#[tokio::test]
async fn page_names_the_app_but_not_its_address() {
    let address = free_address();
    let (node, ada) = site(&format!("http://{address}")).await;
    // after this long an outage, requests do not wait for a restart
    node.run_job(Job::UpstreamProbes).await;
    skip_timers(30).await;
    for (browser, expected) in [
        (ada.clone(), "Team wiki cannot be reached right now."),
        (ada.clone().speaking("en"), "<h1>Temporarily unavailable"),
        (ada.speaking("de"), "Team wiki ist gerade nicht erreichbar."),
    ] {
        let response = send(get(&browser, "/")).await;
        assert_eq!(response.status(), 502);
        let page = response.text().await.expect("read the page");
        assert!(page.contains(expected), "{page}");
        assert!(!page.contains(&address.to_string()) && !page.contains("<script"));
    }
    assert_eq!(node.visitor().get("/readyz").await.status(), 200);
}

#[tokio::test]
async fn no_connection_leaves_the_networks() {
    let service = ManualService::start().await;
    let by_name = service.url.replace("127.0.0.1", "localhost");
    for upstream in [&service.url, &by_name] {
        let (_node, ada) = site_with(upstream, &[("proxy.networks", "127.0.0.2")]).await;
        assert_eq!(status(get(&ada, "/")).await, 502);
    }
    assert!(service.accept().now_or_never().is_none());
    let own = free_address().to_string();
    let (_node, ada) = site_with(&format!("http://{own}"), &[("metrics.listen", &own)]).await;
    assert_eq!(status(get(&ada, "/metrics")).await, 502);
}

#[tokio::test]
async fn unfinished_handshake_gives_502_after_five_seconds() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url.replace("http:", "https:")).await;
    let mut client = begin(&node, &ada, "GET /", "").await;
    // the node's probe connects too
    let stay_silent = async {
        let mut connections = Vec::new();
        loop {
            connections.push(service.accept().await);
            skip_timers(5).await;
        }
    };
    tokio::select! {
        head = client.head() => assert_eq!(head.subject(), "502"),
        () = stay_silent => {}
    }
}

#[tokio::test]
async fn response_has_five_minutes_after_the_request() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "PUT /", "Content-Length: 3\r\n").await;
    let (mut upstream, _) = service.request().await;
    for _ in 0..3 {
        skip_timers(200).await;
        client.write(".").await;
        upstream.expect(".").await;
    }
    skip_timers(300).await;
    let head = client.head().await;
    let problem = client.body(&head).await.expect("read the body");
    assert!(head.subject() == "504" && problem.contains("Team wiki took too long"));
    assert_eq!(upstream.rest().await, "");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn slow_upstream_blocks_neither_sign_in_nor_other_apps() {
    // also raises the limit of open files
    free_address();
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut open = Vec::new();
    for _ in 0..REQUESTS_PER_APP_MAX {
        open.push((
            begin(&node, &ada, "GET /open", "").await,
            service.request().await,
        ));
    }
    // the open requests still count after a change of the settings
    let other = EchoService::start().await;
    let url = "http://shop.example.com";
    node.done(&["app", "add", "shop", "--url", url, "--upstream", &other.url])
        .await;
    let refused = send(get(&ada, "/")).await;
    assert!(refused.status() == 503 && refused.headers().contains_key("retry-after"));
    let ada = node.person_again(ADA).await;
    let shop = ada
        .request(Method::GET, "/")
        .header("host", "shop.example.com");
    assert_eq!(status(shop).await, 200);
    other.take_one();

    let (client, (mut upstream, _)) = open.pop().expect("find a request");
    drop(client);
    upstream.rest().await;
    let _client = begin(&node, &ada, "GET /next", "").await;
    assert_eq!(service.request().await.1.subject(), "/next");
}

#[tokio::test]
async fn stranger_cannot_take_all_requests_of_an_app() {
    // also raises the limit of open files
    free_address();
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let stranger = node.visitor();
    let mut open = Vec::new();
    for _ in 0..ANONYMOUS_REQUESTS_PER_ADDRESS_MAX {
        let client = begin(&node, &stranger, "GET /open", "").await;
        open.push((client, service.request().await));
    }
    assert_eq!(status(get(&stranger, "/open")).await, 503);
    let _client = begin(&node, &ada, "GET /next", "").await;
    assert_eq!(service.request().await.1.subject(), "/next");
}

#[tokio::test]
async fn endless_response_head_gives_502() {
    for repeated in ["x", "x\r\nServer: "] {
        let flood = Flood::endless("HTTP/1.1 200 OK\r\nServer: ", repeated);
        let server = FloodServer::start("http", flood).await;
        let (_node, mut ada) = site(&server.url).await;
        assert_eq!(status(get(&ada, "/")).await, 502);
        server.expect_left_within(64 << 10).await;
        assert!(ada.is_signed_in().await);
    }
}

#[tokio::test]
async fn flooding_body_is_neither_parsed_nor_collected() {
    for flood in Flood::http() {
        let server = FloodServer::start("http", flood).await;
        let (node, mut ada) = site(&server.url).await;
        let mut client = begin(&node, &ada, "GET /", "").await;
        assert_eq!(client.head().await.subject(), "200");
        assert!(ada.is_signed_in().await);
        drop(client);
        // the sockets between the node and the client have buffers too
        server.expect_left_within(16 << 20).await;
    }
}
