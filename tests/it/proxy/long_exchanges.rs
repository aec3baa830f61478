//! Long exchanges: each ends only for a reason of its own.

use http_body_util::BodyExt as _;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};
use tokio::io::AsyncReadExt as _;

use super::*;
use crate::fixtures::http_wire::{ManualService, Wire};
use crate::harness::eventually;

const UPGRADE: &str = "Connection: Upgrade\r\nUpgrade: websocket\r\n";
const TEXT: &[u8] = b"\x81\x82\0\0\0\0hi";
const PING_AND_PONG: &[u8] = b"\x89\x81\0\0\0\0\x81\x8a\x80\0\0\0\0";

fn http2_request(browser: &TestBrowser, method: &str, path: &str) -> hyper::Request<String> {
    let request = hyper::Request::builder()
        .method(method)
        .uri(format!("http://{WIKI}{path}"))
        .header("cookie", browser.cookie_header());
    request.body(String::new()).expect("build the request")
}

#[tokio::test]
async fn stalled_response_ends_only_its_own_stream() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let stream = TokioIo::new(Wire::connect(&node.url).await.0);
    let mut builder = http2::Builder::new(TokioExecutor::new());
    builder.initial_stream_window_size(0_u32);
    let handshake = builder.handshake::<_, String>(stream).await;
    let (mut sender, connection) = handshake.expect("begin HTTP/2");
    tokio::spawn(connection);

    let player = sender.send_request(http2_request(&ada, "GET", "/film"));
    let (mut film, _) = service.request().await;
    film.write("HTTP/1.1 200 OK\r\n\r\nscene").await;
    let player = player.await.expect("get the film's head");
    let order = sender.send_request(http2_request(&ada, "POST", "/order"));
    let (mut shop, _) = service.request().await;

    for _ in 0..2 {
        skip_timers(80).await;
        let refusal = sender.send_request(http2_request(&ada, "HEAD", "/admin"));
        assert_eq!(refusal.await.expect("use the connection").status(), 403);
    }
    assert_eq!(film.rest().await, "");
    assert!(player.into_body().collect().await.is_err());
    shop.write("HTTP/1.1 204 No Content\r\n\r\n").await;
    assert_eq!(order.await.expect("finish the order").status(), 204);
}

async fn pass_frames(from: &mut Wire, to: &mut Wire, frames: &[u8]) {
    from.write(frames).await;
    let mut received = vec![0; frames.len()];
    to.0.read_exact(&mut received)
        .await
        .expect("read the frames");
    assert_eq!(received, frames);
}

#[tokio::test]
async fn only_messages_of_the_client_extend_its_session() {
    let service = ManualService::start().await;
    let (node, ada) = site(&service.url).await;
    let mut client = begin(&node, &ada, "GET /live", UPGRADE).await;
    let (mut upstream, _) = service.request().await;
    upstream
        .write(format!("HTTP/1.1 101 Switching\r\n{UPGRADE}\r\n"))
        .await;
    assert_eq!(client.head().await.subject(), "101");

    node.pass(40 * 60);
    let list = ["session", "list", "--json"];
    let before = node.done(&list).await;
    pass_frames(&mut client, &mut upstream, TEXT).await;
    skip_timers(30).await;
    eventually("the session is extended", async || {
        node.done(&list).await != before
    })
    .await;

    node.pass(40 * 60);
    for _ in 0..3 {
        skip_timers(30).await;
        pass_frames(&mut client, &mut upstream, PING_AND_PONG).await;
        pass_frames(&mut upstream, &mut client, b"\x81\x02hi").await;
        // a write, behind which a renewal would be applied too
        node.done(&["user", "groups", ADA, "staff"]).await;
    }

    // the session has expired, and no message brings it back
    node.pass(40 * 60);
    client.write(TEXT).await;
    skip_timers(30).await;
    assert_eq!(status(get(&ada, "/")).await, 401);
    assert_eq!(client.rest().await, "");
}
