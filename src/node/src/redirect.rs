//! Redirect: the port of `web.redirect_listen`, which sends plain HTTP to HTTPS.
//!
//! It serves no page. The origin in `Location` always comes from the settings, so a request can only
//! choose among `public_url` and the apps with an upstream.

use std::future::ready;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use hyper::header::{HOST, HeaderValue, LOCATION};
use hyper::http::uri::Authority;
use hyper::{Request, Response, StatusCode};
use metrics::Gauge;
use sojourn_base::config::Config;
use sojourn_base::limits;
use sojourn_base::listen::connections_within_spare_files;
use sojourn_http::{Handler, HttpListener, complete_body, serve_listener};
use sojourn_identity::LiveConfig;

/// Redirects until `stop` is ready.
pub fn serve(
    mut port: HttpListener,
    config: Arc<LiveConfig>,
    stop: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    port.limits.connections_max = connections_within_spare_files(
        limits::certificates::REDIRECT_CONNECTIONS_MAX,
        limits::CONNECTIONS_MAX,
    );
    let make_handler = Box::new(move |_| handler(config.clone()));
    serve_listener(port, Gauge::noop(), stop, make_handler)
}

fn handler(config: Arc<LiveConfig>) -> Handler {
    Box::new(move |request| {
        let mut response = Response::new(complete_body(Bytes::new()));
        match find_location(&request, &config.snapshot()) {
            Some(location) => {
                *response.status_mut() = StatusCode::PERMANENT_REDIRECT;
                response.headers_mut().insert(LOCATION, location);
            }
            None => *response.status_mut() = StatusCode::NOT_FOUND,
        }
        Box::pin(ready(response))
    })
}

fn find_location<B>(request: &Request<B>, config: &Config) -> Option<HeaderValue> {
    let uri = request.uri();
    let asked = match uri.authority() {
        Some(authority) => authority.clone(),
        None => Authority::try_from(request.headers().get(HOST)?.as_bytes()).ok()?,
    };
    let of_apps = config.proxied_apps().map(|(_, route)| &route.origin);
    let origin = std::iter::once(&config.public_url)
        .chain(of_apps)
        .find(|origin| origin.is_https() && origin.host().eq_ignore_ascii_case(asked.host()))?;
    // anything else, such as `*`, would continue the host name
    let path = Some(uri.path()).filter(|path| path.starts_with('/'))?;
    let query = uri.query().map(|query| format!("?{query}"));
    let location = format!("{origin}{path}{}", query.unwrap_or_default());
    HeaderValue::from_bytes(location.as_bytes()).ok()
}
