//! Filters: runs warp filters on the connections of `sojourn-http`, which has the limits that warp's own
//! server lacks.

use std::future::ready;

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt as _, Either};
use hyper::service::Service as _;
use hyper::{Request, Response, Uri, Version};
use hyper_util::service::TowerToHyperService;
use sojourn_http::{HandlerFactory, ResponseBody};
use warp::filters::BoxedFilter;
use warp::{Filter, Rejection};

use super::RawHttpRequest;

/// A filter that answers the requests of a port.
pub(super) type PortFilter = BoxedFilter<(warp::reply::Response,)>;

/// Passes one request to `filter`.
pub(super) fn call(
    filter: &PortFilter,
    request: RawHttpRequest,
) -> BoxFuture<'static, Response<ResponseBody>> {
    let response = TowerToHyperService::new(warp::service(filter.clone())).call(request);
    Box::pin(response.map(|Ok(response)| {
        response.map(|body| Either::Right(body.map_err(Into::into).boxed_unsync()))
    }))
}

/// Passes all requests of a port to `filter`, which may use [`target`] and [`head`].
pub(super) fn handle_all_with(filter: PortFilter) -> HandlerFactory {
    Box::new(move |_| {
        let filter = filter.clone();
        Box::new(move |mut request| {
            let target = request.uri().clone();
            let version = request.version();
            request.extensions_mut().insert(target);
            request.extensions_mut().insert(version);
            let mut pending = call(&filter, request);
            // frees the head at once: over HTTP/2, thousands may arrive before any response gets its turn
            match pending.as_mut().now_or_never() {
                Some(response) => Box::pin(ready(response)),
                None => pending,
            }
        })
    })
}

/// Extracts the request target as it was sent. warp's path filters ignore a final slash.
pub(super) fn target() -> impl Filter<Extract = (Uri,), Error = Rejection> + Copy {
    warp::ext::get()
}

/// Extracts the request without its body.
pub(super) fn head() -> impl Filter<Extract = (Request<()>,), Error = Rejection> + Copy {
    warp::method()
        .and(target())
        .and(warp::ext::get::<Version>())
        .and(warp::header::headers_cloned())
        .map(|method, target, version, headers| {
            let mut request = Request::new(());
            *request.method_mut() = method;
            *request.uri_mut() = target;
            *request.version_mut() = version;
            *request.headers_mut() = headers;
            request
        })
}
