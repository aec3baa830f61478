//! Probe: checks on a new connection whether an upstream can take requests.
//!
//! It connects like a request does, so `proxy.networks` and pinned certificates apply. It also has the
//! `X-Forwarded-` headers of the app's URL: a service that redirects to HTTPS would otherwise answer
//! before any of its own code runs.

use hyper::{Request, header};
use sojourn_base::config::ProxyRoute;
use sojourn_base::limits::proxy::CONNECT_TIMEOUT;
use tokio::time::timeout;

use super::Upstream;
use super::connect::Stream;
use super::connection::Connection;
use super::error::{UpstreamError, describe};
use super::site::wire::Purpose;
use super::upload::Upload;

/// Lets a service leave probes out of its access log.
const USER_AGENT: &str = "sojourn-probe";

/// What a probe needs from an app without a health path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Expected {
    Connection,
    /// Any response for the app's URL.
    Response,
    /// A response for the app's URL that is not 5xx.
    NoServerError,
}

impl Upstream {
    /// Expects 2xx or 3xx at the route's health path, if it has one. A site reports what its own probes have found.
    pub(super) async fn probe(
        &self,
        route: &ProxyRoute,
        expected: Expected,
    ) -> Result<(), UpstreamError> {
        if let Some(site) = self.remote_site() {
            return site.call(Purpose::Health, self.address).await.map(drop);
        }
        let stream = self.open_stream(CONNECT_TIMEOUT).await?;
        let path = match &route.health {
            Some(health) => health.to_string(),
            None if expected == Expected::Connection => return Ok(()),
            None => route.start_page(),
        };
        let checked = timeout(
            CONNECT_TIMEOUT,
            check_health(stream, route, &path, expected),
        )
        .await;
        checked
            .unwrap_or_else(|_| {
                Err(format!(
                    "no response within {} s",
                    CONNECT_TIMEOUT.as_secs()
                ))
            })
            .map_err(|cause| {
                UpstreamError::Unhealthy(match route.health {
                    Some(_) => format!("the health check {path} failed: {cause}"),
                    None => format!("GET {path} failed: {cause} (--health sets another path)"),
                })
            })
    }
}

async fn check_health(
    stream: Box<dyn Stream>,
    route: &ProxyRoute,
    path: &str,
    expected: Expected,
) -> Result<(), String> {
    let request = build_request(route, path).map_err(|e| e.to_string())?;
    let mut connection = Connection::open(stream).await.map_err(|e| describe(&e))?;
    let response = connection.send(request).await;
    let status = response.map_err(|e| describe(&e.into_error()))?.status();
    let is_good = match route.health {
        Some(_) => status.is_success() || status.is_redirection(),
        None => expected != Expected::NoServerError || !status.is_server_error(),
    };
    if is_good {
        return Ok(());
    }
    Err(format!("status {}", status.as_u16()))
}

fn build_request(route: &ProxyRoute, path: &str) -> hyper::http::Result<Request<Upload>> {
    let host = route.origin.authority();
    let scheme = if route.origin.is_https() {
        "https"
    } else {
        "http"
    };
    let mut request = Request::get(path)
        .header(header::HOST, &host)
        .header(header::USER_AGENT, USER_AGENT)
        .header(header::CONNECTION, "close")
        .header("x-forwarded-host", &host)
        .header("x-forwarded-proto", scheme);
    if let Some(prefix) = route.forwarded_prefix() {
        request = request.header("x-forwarded-prefix", prefix.as_bytes());
    }
    request.body(Upload::default())
}
