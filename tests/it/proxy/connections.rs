//! Connections: client and service get the same result as with a direct connection.

use super::*;
use crate::fixtures::http_wire::{EchoService, ManualService, Wire};

const NO_CONTENT: &str = "HTTP/1.1 204 No Content\r\n\r\n";
/// More than the buffers of the sockets on its way can hold.
const LARGE_BYTES: usize = 20 << 20;

/// Fails if the next request uses `earlier`.
async fn expect_new_connection(
    node: &TestNode,
    browser: &TestBrowser,
    service: &ManualService,
    mut earlier: Wire,
) {
    let _client = begin(node, browser, "POST /open/next", "").await;
    let reused = earlier.try_head().await;
    assert!(reused.is_none(), "{reused:?}");
    assert_eq!(service.request().await.1.subject(), "/open/next");
}

#[tokio::test]
async fn connection_with_state_serves_nobody_else() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let two_responses = NO_CONTENT.repeat(2);
    for (more, response) in [
        ("Authorization: NTLM TlRMTVNTUAADAAAA\r\n", NO_CONTENT),
        ("Authorization: negotiate YII=\r\n", NO_CONTENT),
        ("", "HTTP/1.0 204 OK\r\nConnection: keep-alive\r\n\r\n"),
        ("", two_responses.as_str()),
    ] {
        let mut client = begin(&node, &ada, "GET /", more).await;
        let (mut upstream, head) = service.request().await;
        assert!(head.0.contains(more), "{head:?}");
        upstream.write(response).await;
        assert_eq!(client.head().await.subject(), "204");
        expect_new_connection(&node, &node.visitor(), &service, upstream).await;
    }
}

#[tokio::test]
async fn complete_exchange_keeps_its_connection() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    for response in [
        NO_CONTENT,
        "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok",
        "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
    ] {
        let mut client = begin(&node, &ada, "POST /", "").await;
        // a busy machine may let a connection expire
        for attempt in 1.. {
            assert!(attempt <= 10, "no connection is kept after {response:?}");
            let (mut upstream, _) = service.request().await;
            upstream.write(response).await;
            let head = client.head().await;
            client.body(&head).await.expect("read the body");
            client = begin(&node, &ada, "POST /", "").await;
            if upstream.try_head().await.is_some() {
                break;
            }
        }
    }
}

#[tokio::test]
async fn upload_continues_after_an_early_answer() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "POST /", "Content-Length: 4\r\n").await;
    let (mut upstream, _) = service.request().await;
    upstream.write(NO_CONTENT).await;
    assert_eq!(client.head().await.subject(), "204");
    client.write("late").await;
    assert_eq!(upstream.rest().await, "late");
}

#[tokio::test]
async fn client_that_sends_all_first_gets_the_answer_of_a_closing_service() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let more = format!("Content-Length: {LARGE_BYTES}\r\n");
    let refusal = "HTTP/1.1 413 No\r\nContent-Length: 2\r\n\r\nno";
    for (response, expected) in [(refusal, "413"), ("", "502")] {
        let mut client = begin(&node, &ada, "POST /", &more).await;
        let (mut upstream, _) = service.request().await;
        let answer_and_close = async move {
            upstream.expect("x").await;
            upstream.write(response).await;
            drop(upstream);
        };
        tokio::join!(client.write("x".repeat(LARGE_BYTES)), answer_and_close);
        let head = client.head().await;
        assert_eq!(head.subject(), expected);
        assert!(client.body(&head).await.is_some());
    }
}

#[tokio::test]
async fn header_names_have_their_usual_spelling() {
    let service = EchoService::start().await;
    let (node, ada) = site(&service.url).await;
    for lines in [
        "Content-Type: text/plain\r\nContent-Length: 0\r\n",
        "Upgrade: websocket\r\nSec-WebSocket-Key: a\r\nSec-WebSocket-Version: 13\r\n",
        "SOAPAction: print\r\n",
    ] {
        let mut client = begin(&node, &ada, "GET /", &lines.to_lowercase()).await;
        client.head().await;
        let head = service.take_one();
        for line in lines.lines().chain(["Host: ", "Remote-Email: "]) {
            assert!(head.0.contains(&format!("\n{line}")), "{line}: {head:?}");
        }
    }
}

#[tokio::test]
async fn unusual_response_heads_pass_in_regular_form() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let cookies = "Set-Cookie: a=b\r\n".repeat(110);
    for lengths in ["2\r\nContent-Length: 2", "2, 2"] {
        let stream = hyper_util::rt::TokioIo::new(Wire::connect(&node.url).await.0);
        let executor = hyper_util::rt::TokioExecutor::new();
        let handshake = hyper::client::conn::http2::handshake(executor, stream).await;
        let (mut sender, connection) = handshake.expect("begin HTTP/2");
        tokio::spawn(connection);
        let request = hyper::Request::get(format!("http://{WIKI}/"))
            .header("cookie", ada.cookie_header())
            .body(String::new());
        let response = sender.send_request(request.expect("build the request"));
        let (mut upstream, _) = service.request().await;
        let message = format!(
            "HTTP/1.1 200 OK\r\nConnection: close\r\n{cookies}Content-Length: {lengths}\r\n\
             Server : old\r\n device\r\n\r\nok"
        );
        upstream.write(message).await;
        let response = response.await.expect("get a response");
        let headers = response.headers();
        assert_eq!(Vec::from_iter(headers.get_all("content-length")), ["2"]);
        assert_eq!(headers.get_all("set-cookie").iter().count(), 110);
        assert_eq!(headers["server"], "old device");
    }
}

#[tokio::test]
async fn start_of_a_broken_response_arrives() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "GET /", "").await;
    let (mut upstream, _) = service.request().await;
    upstream
        .write("HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\npart")
        .await;
    drop(upstream);
    assert_eq!(client.head().await.values("content-length"), ["9"]);
    assert_eq!(client.rest().await, "part");
}

#[tokio::test]
async fn upload_reset_without_an_error_stays_incomplete() {
    const PREFACE: &str = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";
    // POST http://wiki.example.com/open
    const HEADERS: &[u8] =
        b"\0\0\x1b\x01\x04\0\0\0\x01\x83\x86\x04\x05/open\x01\x10wiki.example.com";
    const DATA: &str = "\0\0\x04\0\0\0\0\0\x01part";
    const RESET_WITH_NO_ERROR: &str = "\0\0\x04\x03\0\0\0\0\x01\0\0\0\0";
    let service = ManualService::start().await;
    let (node, _) = site(&service.url).await;
    let mut client = Wire::connect(&node.url).await;
    client.write(PREFACE).await;
    client.write(HEADERS).await;
    client.write(DATA).await;
    let (mut upstream, head) = service.request().await;
    upstream.expect("4\r\npart\r\n").await;
    client.write(RESET_WITH_NO_ERROR).await;
    assert_eq!(upstream.body(&head).await, None);
}
