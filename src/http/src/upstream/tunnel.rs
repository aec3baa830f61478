//! Tunnel: a WebSocket between a client and an upstream.
//!
//! No other protocol is offered or accepted: after an upgrade to `h2c`, further requests would pass
//! unchecked. The tunnel travels in the extensions of the 101 response to `accept`, which runs it in the
//! task of the client's connection. So that connection keeps its permits, its timer and its stop signal.
//!
//! Most WebSockets are idle most of the time, so a tunnel holds a buffer only while it writes.

mod frames;

use std::future::poll_fn;
use std::io;
use std::mem::MaybeUninit;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::body::{Body as _, Incoming};
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::upgrade::{self, OnUpgrade, Upgraded};
use hyper::{Method, Request, Response, Uri, Version};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWriteExt as _, ReadBuf, ReadHalf, WriteHalf, split};

use super::error::ForwardError;
use super::recheck::Recheck;
use crate::endless::Ending;
use crate::{ResponseBody, complete_body};
use frames::FrameScanner;

/// Most bytes of one read: a full TLS record.
const CHUNK_BYTES_MAX: usize = 16 << 10;

type Socket = TokioIo<Upgraded>;

/// Copies bytes in both directions. Extensions must be `Clone` and `Sync`, which a future is not.
#[derive(Clone)]
pub(crate) struct Tunnel(Arc<Mutex<Option<BoxFuture<'static, ()>>>>);

impl Tunnel {
    /// Copies the head of a WebSocket handshake out of hyper's read buffer.
    ///
    /// Later checks need the head, and any slice of the buffer would keep all of its 8 KiB.
    pub fn detach_head(request: &mut Request<Incoming>) {
        if !asks_for_websocket(request) {
            return;
        }
        if let Ok(uri) = Uri::try_from(request.uri().to_string()) {
            *request.uri_mut() = uri;
        }
        for value in request.headers_mut().values_mut() {
            if let Ok(owned) = HeaderValue::from_bytes(value.as_bytes()) {
                *value = owned;
            }
        }
    }

    /// Removes the tunnel from a response that has one, and announces it in the headers.
    pub fn take_from<B>(response: &mut Response<B>) -> Option<BoxFuture<'static, ()>> {
        let tunnel = response.extensions_mut().remove::<Self>()?;
        add_upgrade_headers(response.headers_mut());
        tunnel.0.lock().take()
    }
}

/// Whether a request begins a WebSocket handshake (RFC 6455, section 4.1).
pub fn asks_for_websocket(request: &Request<Incoming>) -> bool {
    names_websocket(request.headers())
        && request.method() == Method::GET
        && request.version() == Version::HTTP_11
        && request.body().is_end_stream()
}

fn names_websocket(headers: &HeaderMap) -> bool {
    let protocol = headers.get(header::UPGRADE);
    protocol.is_some_and(|it| it.as_bytes().eq_ignore_ascii_case(b"websocket"))
}

/// Sets the two headers by which either side agrees to a WebSocket.
fn add_upgrade_headers(headers: &mut HeaderMap) {
    headers.insert(header::CONNECTION, HeaderValue::from_static("Upgrade"));
    headers.insert(header::UPGRADE, HeaderValue::from_static("websocket"));
}

/// Asks the upstream for a WebSocket. Returns the client's side of it.
pub(super) fn offer(request: &mut Request<Incoming>) -> OnUpgrade {
    add_upgrade_headers(request.headers_mut());
    upgrade::on(request)
}

/// Adds the tunnel to the upstream's 101.
///
/// # Errors
/// `BadResponse` if the upstream switches to a protocol that was not offered.
pub(super) fn accept(
    mut response: Response<Incoming>,
    client: Option<OnUpgrade>,
    mut recheck: Recheck,
) -> Result<Response<ResponseBody>, ForwardError> {
    let Some(client) = client.filter(|_| names_websocket(response.headers())) else {
        let cause = "it switches to a protocol that was not offered";
        return Err(ForwardError::BadResponse(cause.to_owned()));
    };
    let upstream = upgrade::on(&mut response);
    recheck.state.ending = Ending::Endless;
    let tunnel = copy_while_allowed(client, upstream, recheck);
    let tunnel = Tunnel(Arc::new(Mutex::new(Some(Box::pin(tunnel)))));
    response.extensions_mut().insert(tunnel);
    Ok(response.map(|_| complete_body(Bytes::new())))
}

async fn copy_while_allowed(client: OnUpgrade, upstream: OnUpgrade, mut recheck: Recheck) {
    let has_client_data = AtomicBool::new(false);
    let mut copying = pin!(copy(client, upstream, &has_client_data));
    poll_fn(|cx| {
        recheck.state.has_client_data |= has_client_data.swap(false, Relaxed);
        match recheck.poll_is_allowed(cx) {
            Poll::Ready(false) => Poll::Ready(()),
            Poll::Ready(true) | Poll::Pending => copying.as_mut().poll(cx),
        }
    })
    .await;
}

async fn copy(client: OnUpgrade, upstream: OnUpgrade, has_client_data: &AtomicBool) {
    let (Ok(client), Ok(upstream)) = (client.await, upstream.await) else {
        return;
    };
    let (from_client, to_client) = split(TokioIo::new(client));
    let (from_upstream, to_upstream) = split(TokioIo::new(upstream));
    let copied = tokio::try_join!(
        copy_one_way(from_client, to_upstream, Some(has_client_data)),
        copy_one_way(from_upstream, to_client, None),
    );
    if let Err(error) = copied {
        tracing::debug!(%error, "a WebSocket ended with an error");
    }
}

/// Sets `has_data` whenever a text or binary frame passes.
async fn copy_one_way(
    mut from: ReadHalf<Socket>,
    mut to: WriteHalf<Socket>,
    has_data: Option<&AtomicBool>,
) -> io::Result<()> {
    let mut scanner = FrameScanner::default();
    loop {
        let chunk = poll_fn(|cx| poll_chunk(&mut from, cx, CHUNK_BYTES_MAX)).await?;
        if chunk.is_empty() {
            return to.shutdown().await;
        }
        if let Some(has_data) = has_data {
            has_data.fetch_or(scanner.scan(&chunk), Relaxed);
        }
        to.write_all(&chunk).await?;
        to.flush().await?;
    }
}

pub(super) fn poll_chunk(
    from: &mut (impl AsyncRead + Unpin),
    cx: &mut Context<'_>,
    bytes_max: usize,
) -> Poll<io::Result<Vec<u8>>> {
    let mut space = [MaybeUninit::uninit(); CHUNK_BYTES_MAX];
    let mut buffer = ReadBuf::uninit(&mut space[..bytes_max.min(CHUNK_BYTES_MAX)]);
    ready!(Pin::new(from).poll_read(cx, &mut buffer))?;
    Poll::Ready(Ok(buffer.filled().to_vec()))
}
