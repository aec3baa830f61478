//! Listener: passes each request of the web port to the built-in proxy or to the routes.
//!
//! One warp filter serves the pages and the API. Session checks and proxied requests bypass it: every
//! request to an app waits for one of them, and warp would copy its headers.

use std::sync::{Arc, OnceLock};

use bytes::Buf;
use futures_util::future::BoxFuture;
use futures_util::{Stream, StreamExt as _, TryStreamExt as _, stream};
use hyper::body::Body as _;
use sojourn_http::{Handler, HttpListener, complete_body};
use warp::Filter as _;

use super::filters::{self, PortFilter};
use super::{ConnectionContext, RequestBody, WebServer, metrics, normalize_target, response};
use crate::{Request, dev, proxy};

/// Serves requests on `port` until `stop` is ready, then lets running requests finish.
#[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
pub fn serve(
    server: Arc<WebServer>,
    mut port: HttpListener,
    stop: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    port.exempt_networks
        .extend_from_slice(&server.context().settings.trusted_proxies);
    let filter = pages_and_api();
    let make_handler = move |peer| {
        let connection = ConnectionContext {
            server: server.clone(),
            peer,
            peer_header: OnceLock::new(),
        };
        connection_handler(Arc::new(connection), filter.clone())
    };
    let open_connections = metrics::open_connections_gauge();
    sojourn_http::serve_listener(port, open_connections, stop, Box::new(make_handler))
}

fn connection_handler(connection: Arc<ConnectionContext>, filter: PortFilter) -> Handler {
    Box::new(move |mut raw_request| {
        let context = connection.context();
        if let Some(refusal) = dev::refuse_remote(&context.settings, &raw_request) {
            return Box::pin(std::future::ready(refusal.map(complete_body)));
        }
        if let Some(app) = context.proxied_apps.find(&raw_request) {
            return proxy::respond(connection.clone(), app.clone(), raw_request);
        }
        normalize_target(&mut raw_request);
        let Some(mut request) = connection.take_head(&mut raw_request) else {
            let response = connection.reject_oversized_head();
            return Box::pin(std::future::ready(response.map(complete_body)));
        };
        let connection = connection.clone();
        let is_session_check = raw_request.body().is_end_stream()
            && connection.server.routes.is_session_check(&request.path);
        if !is_session_check {
            raw_request.extensions_mut().insert(connection);
            raw_request.extensions_mut().insert(request);
            return filters::call(&filter, raw_request);
        }
        Box::pin(async move {
            let response = connection
                .respond(&mut request, stream::empty().boxed())
                .await;
            response.map(complete_body)
        })
    })
}

/// Hands a request to the route table. Its connection and its parsed head arrive as extensions.
fn pages_and_api() -> PortFilter {
    warp::ext::get::<Arc<ConnectionContext>>()
        .and(warp::ext::get::<Request>())
        .and(warp::body::stream().map(chunks_of))
        .then(respond)
        .boxed()
}

async fn respond(
    connection: Arc<ConnectionContext>,
    mut request: Request,
    body: RequestBody,
) -> warp::reply::Response {
    response::into_warp_response(connection.respond(&mut request, body).await)
}

fn chunks_of(
    body: impl Stream<Item = Result<impl Buf, warp::Error>> + Send + 'static,
) -> RequestBody {
    body.map_ok(|mut chunk| chunk.copy_to_bytes(chunk.remaining()))
        .boxed()
}
