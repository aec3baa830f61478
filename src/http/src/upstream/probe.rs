//! Probe: checks on a new connection whether an upstream can take requests.
//!
//! It connects like a request does, so `proxy.networks` and pinned certificates apply.

use std::time::Duration;

use futures_util::future::BoxFuture;
use hyper::{Request, header};
use tokio::time::timeout;

use super::connect::{Connector, Stream};
use super::connection::Connection;
use super::error::{UpstreamError, describe};
use super::upload::Upload;

impl Connector {
    /// Connects. With the host and the path in `health`, also sends a GET and expects 2xx or 3xx.
    ///
    /// # Errors
    /// Why either step has failed, or has taken longer than `limit`.
    pub fn probe(
        &self,
        health: Option<(&str, &str)>,
        limit: Duration,
    ) -> BoxFuture<'static, Result<(), UpstreamError>> {
        let connector = self.clone();
        let health = health.map(|(host, path)| (host.to_owned(), path.to_owned()));
        Box::pin(async move {
            let stream = connector.connect(limit).await?;
            let Some((host, path)) = health else {
                return Ok(());
            };
            let checked = timeout(limit, check_health(stream, &host, &path)).await;
            checked
                .unwrap_or_else(|_| Err(format!("no response within {} s", limit.as_secs())))
                .map_err(|cause| {
                    UpstreamError::Unhealthy(format!("the health check {path} failed: {cause}"))
                })
        })
    }
}

async fn check_health(stream: Box<dyn Stream>, host: &str, path: &str) -> Result<(), String> {
    let request = Request::get(path)
        .header(header::HOST, host)
        .header(header::CONNECTION, "close")
        .body(Upload::default())
        .map_err(|e| e.to_string())?;
    let mut connection = Connection::open(stream).await.map_err(|e| describe(&e))?;
    let response = connection.send(request).await;
    let status = response.map_err(|e| describe(&e.into_error()))?.status();
    if status.is_success() || status.is_redirection() {
        return Ok(());
    }
    Err(format!("status {}", status.as_u16()))
}
