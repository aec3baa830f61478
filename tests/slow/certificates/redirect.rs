//! Redirect: the port for plain HTTP serves no page, and names only the cluster's own hosts.

use super::{ID, WIKI, unopened_node};
use crate::fixtures::http_wire::{EchoService, Wire};
use crate::harness::free_address;

#[tokio::test(flavor = "multi_thread")]
async fn port_redirects_only_to_known_hosts() {
    let plain = free_address();
    let mut node = unopened_node(free_address(), &format!("https://{}/dir", free_address()));
    node.set("web.redirect_listen", &plain.to_string());
    node.restart().await;
    let location = async |request: &str, host: &str| {
        let mut client = Wire::connect(&format!("http://{plain}")).await;
        let more = "X-Forwarded-Host: other.test\r\nConnection: close";
        let head = format!("{request} HTTP/1.1\r\nHost: {host}\r\n{more}\r\n\r\n");
        client.write(head).await;
        let head = client.head().await;
        assert_eq!(client.rest().await, "", "{request} at {host} has a body");
        let location = head.values("location").concat();
        let status = if location.is_empty() { "404" } else { "308" };
        assert_eq!(head.subject(), status, "{request} at {host}");
        location
    };
    assert_eq!(location("GET /", WIKI).await, "");
    let upstream = EchoService::start().await;
    let url = format!("https://{WIKI}:8443");
    let add = ["app", "add", "wiki", "--url", &url, "--upstream"];
    node.done(&[&add[..], &[&upstream.url]].concat()).await;
    node.done(&["app", "add", "blog", "--url", "https://blog.example.test"])
        .await;

    for path in [
        "/",
        "/login?a=%20&b",
        "/readyz",
        "//other.test/",
        "/café?q=é",
    ] {
        let found = location(&format!("GET {path}"), ID).await;
        assert_eq!(found, format!("https://{ID}{path}"));
    }
    let found = location("POST /edit", "WIKI.example.test:80").await;
    assert_eq!(found, format!("{url}/edit"));
    for (request, host) in [
        ("GET /", "other.test"),
        ("GET /", "blog.example.test"),
        ("GET /", "id.example.test.other.test"),
        ("GET /", "id.example.test@other.test"),
        ("GET /", ""),
        ("GET /readyz", "127.0.0.1"),
        ("GET http://other.test/", ID),
        ("OPTIONS *", ID),
    ] {
        assert_eq!(location(request, host).await, "", "{request} at {host}");
    }
    assert!(upstream.take().is_empty());
}
