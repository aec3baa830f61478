//! Upstream: sends a request to a service over HTTP/1.1, and streams its response back.
//!
//! `address` decides where a connection may lead, `connect` opens it, and `pool` keeps it for the next
//! request. `upload` and `download` are the two bodies, which pass chunk by chunk and without trailers.
//! After a WebSocket handshake, `tunnel` copies bytes instead. `recheck` ends all of them when access is
//! revoked. The caller chooses the headers, except those that frame a body or upgrade a connection.

mod address;
mod connect;
mod download;
mod error;
mod pool;
mod recheck;
mod tunnel;
mod upload;

use std::sync::Arc;

use futures_util::future::BoxFuture;
use hyper::body::Incoming;
use hyper::{Request, Response, StatusCode, Version};
use sojourn_base::config::{Config, Origin};

pub use connect::Connector;
pub use error::{ForwardError, UpstreamError};
use pool::{Connection, Pool};
pub use recheck::Access;
use recheck::Recheck;
pub(crate) use tunnel::Tunnel;
pub use tunnel::asks_for_websocket;
use upload::Upload;

use crate::ResponseBody;

/// Checks that this node may connect to `upstream`, and that it can. Sends no request.
///
/// # Errors
/// Why the built-in proxy would answer 502.
pub fn check_upstream(
    config: &Config,
    upstream: &Origin,
) -> BoxFuture<'static, Result<(), UpstreamError>> {
    let connector = Connector::new(config, upstream);
    Box::pin(async move { connector.connect().await.map(drop) })
}

/// A service, and the connections to it.
pub struct Upstream {
    connector: Connector,
    pool: Arc<Pool>,
}

impl Upstream {
    pub fn new(connector: Connector) -> Self {
        Self {
            connector,
            pool: Arc::default(),
        }
    }

    pub fn connector(&self) -> &Connector {
        &self.connector
    }

    /// Sends the request at most once. With `is_websocket`, the upstream may switch to that protocol.
    /// `access` is kept, and asked again, until the exchange ends.
    #[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
    pub fn forward(
        &self,
        request: Request<Incoming>,
        is_websocket: bool,
        access: Arc<dyn Access>,
    ) -> BoxFuture<'_, Result<Response<ResponseBody>, ForwardError>> {
        Box::pin(self.exchange(request, is_websocket, access))
    }

    async fn exchange(
        &self,
        mut request: Request<Incoming>,
        is_websocket: bool,
        access: Arc<dyn Access>,
    ) -> Result<Response<ResponseBody>, ForwardError> {
        let client = is_websocket.then(|| tunnel::offer(&mut request));
        let (request, progress) = upload::prepare(request);
        let mut recheck = Recheck::new(access);
        let (mut response, connection) = tokio::select! {
            biased;
            sent = self.send(request) => sent?,
            () = recheck.revoked() => return Err(ForwardError::Revoked),
            () = progress.timed_out() => return Err(ForwardError::NoResponse),
        };
        *response.version_mut() = Version::HTTP_11;
        if response.status() == StatusCode::SWITCHING_PROTOCOLS {
            return tunnel::accept(response, client, connection, recheck);
        }
        let lease = self.pool.lease(connection, progress);
        Ok(download::prepare(response, lease, recheck))
    }

    async fn send(
        &self,
        mut request: Request<Upload>,
    ) -> Result<(Response<Incoming>, Connection), ForwardError> {
        while let Some(mut connection) = self.pool.take() {
            match connection.sender.try_send_request(request).await {
                Ok(response) => return Ok((response, connection)),
                // hyper returns the request only if it has not begun to send it
                Err(mut error) => match error.take_message() {
                    Some(unsent) => request = unsent,
                    None => return Err(error.into_error().into()),
                },
            }
        }
        // boxed, so that requests on open connections do not pay for its size
        let stream = Box::pin(self.connector.connect()).await?;
        let mut connection = Box::pin(Connection::open(stream)).await?;
        let response = connection.sender.send_request(request).await?;
        Ok((response, connection))
    }
}
