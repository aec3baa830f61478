//! Limits on requests whose bodies have not arrived yet.

use futures_util::stream::{self, StreamExt as _};
use http_body_util::StreamBody;
use hyper::body::Frame;
use hyper::client::conn::http2;
use hyper_util::rt::{TokioExecutor, TokioIo};

use super::*;

#[tokio::test]
async fn too_long_http2_head_is_refused_before_body() {
    let address = start_site("http://here").await;
    let stream = TokioIo::new(TcpStream::connect(address).await.unwrap());
    let (mut client, connection) = http2::handshake(TokioExecutor::new(), stream)
        .await
        .unwrap();
    tokio::spawn(connection);
    for (lines, expected) in [
        (limits::HEADER_LINES_MAX, 431),
        (limits::HEADER_LINES_MAX - 1, 415),
    ] {
        let mut request = hyper::Request::post("http://here/json");
        for _ in 0..lines {
            request = request.header("a", "");
        }
        // the shorter head is refused after its body, the longer one before its body arrives
        let body = match expected {
            431 => stream::pending::<Result<Frame<Bytes>, !>>().left_stream(),
            _ => stream::empty().right_stream(),
        };
        let response = client
            .send_request(request.body(StreamBody::new(Box::pin(body))).unwrap())
            .await
            .unwrap();
        assert_eq!(response.status().as_u16(), expected);
    }
}

#[tokio::test]
async fn oldest_pending_body_is_evicted_for_the_next() {
    let mut server = WebServer::with_routes(WebContext::with_stub_identity("http://here"), table());
    server.awaited_bodies = SlotPool::new(1, 1);
    let pending_bodies = server.awaited_bodies.clone();
    let address = listen(server).await;
    let post = b"POST /json HTTP/1.1\r\nHost: here\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n";
    let mut first = TcpStream::connect(address).await.unwrap();
    first.write_all(post).await.unwrap();
    while !pending_bodies.has_slot(&address.ip()) {
        tokio::task::yield_now().await;
    }
    let mut second = TcpStream::connect(address).await.unwrap();
    second.write_all(post).await.unwrap();
    let mut received = [0; 1_024];
    let read = first.read(&mut received).await.unwrap();
    let response = String::from_utf8_lossy(&received[..read]).to_lowercase();
    assert!(
        response.starts_with("http/1.1 503") && response.contains("retry-after: 1\r\n"),
        "{response}"
    );
    second.write_all(b"{}").await.unwrap();
    let read = second.read(&mut received).await.unwrap();
    assert!(received[..read].starts_with(b"HTTP/1.1 200"));
}
