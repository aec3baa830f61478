//! Messages: requests and responses keep their meaning, and share connections only when complete.

use super::*;
use crate::fixtures::agents::documents::DocumentServer;
use crate::fixtures::http_wire::ManualService;

#[tokio::test]
async fn bodies_pass_chunk_by_chunk_without_our_limits() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let more = "Origin: https://other.example\r\nContent-Length: 70004\r\nExpect: 100-continue\r\n";
    let mut client = begin(&node, &ada, "POST /a%20b?c=%2F&", more).await;
    let (mut upstream, head) = service.request().await;
    assert_eq!(head.subject(), "/a%20b?c=%2F&");
    assert_eq!(client.head().await.subject(), "100");
    for part in ["part", &"x".repeat(70_000)] {
        tokio::join!(client.write(part), upstream.expect(part));
    }
    let response = "HTTP/1.1 201 Created\r\nContent-Length: 2\r\nConnection: X-Hop\r\nX-Hop: 1\r\n\
        Set-Cookie: sojourn-host=a\r\nSet-Cookie: own=b\r\nDate: today\r\n\r\n1";
    upstream.write(response).await;
    let head = client.head().await;
    let mut lines = Vec::from_iter(head.0.lines());
    lines.sort_unstable();
    let expected = [
        "HTTP/1.1 201 Created",
        "content-length: 2",
        "date: today",
        "set-cookie: own=b",
    ];
    assert_eq!(lines, expected);
    client.expect("1").await;
    upstream.write("2").await;
    client.expect("2").await;

    let metrics = send(reqwest::Client::new().get(node.metrics_url())).await;
    let metrics = metrics.text().await.expect("read the metrics");
    assert!(metrics.contains("sojourn_proxy_requests_total{app=\"wiki\",status=\"2xx\"}"));
}

#[tokio::test]
async fn length_of_a_large_download_is_no_memory() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    for (request, rest) in [("HEAD /", ""), ("GET /", "start")] {
        let mut client = begin(&node, &ada, request, "").await;
        let (mut upstream, _) = service.request().await;
        let head = "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 5000000000\r\n\r\n";
        upstream.write(head).await;
        assert_eq!(client.head().await.values("content-length"), ["5000000000"]);
        if !rest.is_empty() {
            upstream.write(rest).await;
            client.expect(rest).await;
        }
    }
}

#[tokio::test]
async fn incomplete_exchange_closes_the_connection() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let chunked = "Transfer-Encoding: chunked\r\n";

    // the client leaves before the response, and during it
    for response in ["", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart"] {
        let mut client = begin(&node, &ada, "GET /", "").await;
        let (mut upstream, _) = service.request().await;
        if !response.is_empty() {
            upstream.write(response).await;
            client.head().await;
        }
        drop(client);
        assert_eq!(upstream.rest().await, "");
    }

    // the upstream answers before the end of the request, and the rest never comes
    let mut client = begin(&node, &ada, "POST /", chunked).await;
    let (mut upstream, _) = service.request().await;
    upstream
        .write("HTTP/1.1 413 No\r\nContent-Length: 0\r\n\r\n")
        .await;
    assert_eq!(client.head().await.subject(), "413");
    skip_timers(30).await;
    assert_eq!(upstream.rest().await, "");

    // neither side may take a broken body for a whole one
    let mut client = begin(&node, &ada, "POST /", chunked).await;
    let (mut upstream, head) = service.request().await;
    client.write("1\r\na\r\nnot a size\r\n").await;
    assert_eq!(upstream.body(&head).await, None);
    assert_eq!(client.head().await.subject(), "400");
    let mut client = begin(&node, &ada, "GET /", "").await;
    let (mut upstream, _) = service.request().await;
    upstream
        .write(format!("HTTP/1.1 200 OK\r\n{chunked}\r\n1\r\na\r\n"))
        .await;
    let head = client.head().await;
    drop(upstream);
    assert_eq!(client.body(&head).await, None);
}

#[tokio::test]
async fn sent_post_is_never_repeated() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "GET /first", "").await;
    let (mut upstream, _) = service.request().await;
    upstream.write("HTTP/1.1 204 No Content\r\n\r\n").await;
    client.head().await;
    let mut client = begin(&node, &ada, "POST /second", "").await;
    // a busy machine may have let the first connection expire
    let (upstream, head) = match upstream.try_head().await {
        Some(head) => (upstream, head),
        None => service.request().await,
    };
    assert_eq!(head.subject(), "/second");
    drop(upstream);
    assert_eq!(client.head().await.subject(), "502");
    let _client = begin(&node, &ada, "GET /third", "").await;
    assert_eq!(service.request().await.1.subject(), "/third");
}

#[tokio::test]
async fn https_upstream_needs_a_trusted_certificate() {
    let server = DocumentServer::start().await;
    let upstream = server.url.trim_end_matches("/client.json");
    let (_node, ada) = site_with(upstream, &[("outbound.ca_file", server.ca_file())]).await;
    let document = send(get(&ada, "/client.json")).await.text().await;
    assert!(document.expect("read the body").contains("Documented"));
    let (_node, ada) = site(upstream).await;
    assert_eq!(status(get(&ada, "/client.json")).await, 502);
}
