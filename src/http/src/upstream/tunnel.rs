//! Tunnel: a WebSocket between a client and an upstream.
//!
//! No other protocol is offered or accepted: after an upgrade to `h2c`, further requests would pass
//! unchecked. The tunnel travels in the extensions of the 101 response to `accept`, which runs it in the
//! task of the client's connection. So that connection keeps its permits, its timer and its stop signal.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::body::{Body as _, Incoming};
use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::upgrade::{self, OnUpgrade};
use hyper::{Method, Request, Response, Version};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use tokio::io::copy_bidirectional;

use super::error::ForwardError;
use super::pool::Connection;
use super::recheck::Recheck;
use crate::{ResponseBody, complete_body};

/// Copies bytes in both directions. Extensions must be `Clone` and `Sync`, which a future is not.
#[derive(Clone)]
pub(crate) struct Tunnel(Arc<Mutex<Option<BoxFuture<'static, ()>>>>);

impl Tunnel {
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
    connection: Connection,
    mut recheck: Recheck,
) -> Result<Response<ResponseBody>, ForwardError> {
    let Some(client) = client.filter(|_| names_websocket(response.headers())) else {
        let cause = "it switches to a protocol that was not offered";
        return Err(ForwardError::BadResponse(cause.to_owned()));
    };
    let upstream = upgrade::on(&mut response);
    let tunnel = async move {
        // its task hands over the socket
        let _connection = connection;
        tokio::select! {
            biased;
            () = recheck.revoked() => {}
            () = copy(client, upstream) => {}
        }
    };
    let tunnel = Tunnel(Arc::new(Mutex::new(Some(Box::pin(tunnel)))));
    response.extensions_mut().insert(tunnel);
    Ok(response.map(|_| complete_body(Bytes::new())))
}

async fn copy(client: OnUpgrade, upstream: OnUpgrade) {
    let (Ok(client), Ok(upstream)) = (client.await, upstream.await) else {
        return;
    };
    let (mut client, mut upstream) = (TokioIo::new(client), TokioIo::new(upstream));
    if let Err(error) = copy_bidirectional(&mut client, &mut upstream).await {
        tracing::debug!(%error, "a WebSocket ended with an error");
    }
}
