//! Proxy: the built-in reverse proxy. It serves every request for the host of an app with an upstream.
//!
//! `apps` claims the whole host: there, an app's scripts would share an origin with our pages.
//! `authz/built_in` decides like forward auth, and `routes` selects the app. `headers` cleans the request,
//! `sojourn_http::upstream` sends it, `failure` explains a missing response, and `record` logs it. While
//! the response or a WebSocket is open, `visit` holds its `permits` and checks it again. `prefix` removes
//! the path of an app with `strip_path`.
//!
//! The limits and the security headers of our own routes do not apply to what is passed on.

mod apps;
mod failure;
mod headers;
mod permits;
mod prefix;
mod record;
mod routes;
mod visit;

use std::pin::pin;
use std::sync::Arc;

use apps::TABLE_LAG;
pub(crate) use apps::{ProxiedApp, ProxiedAppSettings, ProxiedApps, requested_hosts};
use failure::Failure;
use futures_util::future::BoxFuture;
use http_body_util::{BodyExt as _, Limited};
use hyper::body::{Body as _, Incoming};
use hyper::header::{self, HeaderMap};
use hyper::http::uri::PathAndQuery;
use hyper::{Method, StatusCode};
use permits::RequestPermits;
use record::RequestRecord;
use routes::{check_and_route, refuse_unrouted};
use sojourn_access::{Routing, is_same_host};
use sojourn_base::error::Error;
use sojourn_base::limits;
use sojourn_http::upstream::{Outgoing, asks_for_websocket};
use sojourn_http::{ResponseBody, complete_body};
use tokio::time::{sleep, timeout};
use visit::Visit;

use crate::authz::built_in::{Admission, Admitted, ProxiedRequest};
use crate::oauth::agents::answer_on_proxied_host;
use crate::server::{self, ConnectionContext, RawHttpRequest, response};
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

type ProxyResponse = hyper::Response<ResponseBody>;

/// A request that may pass.
struct Permitted {
    app: Arc<ProxiedApp>,
    identity: HeaderMap,
    admitted: Admitted,
    permits: RequestPermits,
}

/// Responds to a request for the host of `outer_app`. A malformed one is counted for that app.
pub(crate) fn respond(
    connection: Arc<ConnectionContext>,
    outer_app: Arc<ProxiedApp>,
    raw_request: RawHttpRequest,
) -> BoxFuture<'static, ProxyResponse> {
    Box::pin(async move {
        let mut record = RequestRecord::new(outer_app);
        let response = check_and_forward(connection, raw_request, &mut record).await;
        record.finish(response.status());
        response
    })
}

async fn check_and_forward(
    connection: Arc<ConnectionContext>,
    mut raw_request: RawHttpRequest,
    record: &mut RequestRecord,
) -> ProxyResponse {
    let malformed = check_form(&raw_request).err();
    let is_websocket = asks_for_websocket(&raw_request);
    server::normalize_target(&mut raw_request);
    let Some(head) = connection.take_head(&mut raw_request) else {
        let mut refusal = connection.reject_oversized_head();
        // only the app may decide this for its host
        refusal
            .headers_mut()
            .remove(header::STRICT_TRANSPORT_SECURITY);
        return refusal.map(complete_body);
    };
    record.set_request(&head);
    let target = raw_request.uri().path_and_query().cloned();
    let request = ProxiedRequest {
        head,
        target: target.unwrap_or_else(|| PathAndQuery::from_static("*")),
        is_websocket,
    };
    let context = connection.context();
    let problem = malformed.or_else(|| refuse_forward_auth(&connection, &request));
    let permitted = match problem {
        Some(problem) => Err(problem.to_json()),
        None => {
            // pinned, because `timeout` would copy this large future
            let admission = pin!(admit(&connection, &context, &request, record));
            if let Ok(permitted) = timeout(limits::REQUEST_TIMEOUT, admission).await {
                permitted
            } else {
                let error = Error::Unavailable("the access check takes too long".into());
                Err(failure::report_failed_check(&context, &request.head, error))
            }
        }
    };
    let Permitted {
        app,
        identity,
        admitted,
        permits,
    } = match permitted {
        Ok(permitted) => permitted,
        Err(answer) => {
            Box::pin(discard_body(&request.head, raw_request.into_body())).await;
            return finish_own(&context, &request.head, answer);
        }
    };
    let forwarded_for = connection.forwarded_for(&request.head);
    *raw_request.headers_mut() =
        headers::for_upstream(&request.head, identity, forwarded_for, &context.settings);
    *raw_request.uri_mut() = request.target.clone().into();
    // the upstream may take minutes, and the settings may change meanwhile
    drop(context);
    let visit = Arc::new(Visit {
        connection,
        app,
        request,
        admitted,
        _permits: permits,
    });
    let mut outgoing = Outgoing::new(raw_request, is_websocket);
    let upstreams = visit.app.upstreams.clone();
    if upstreams.settings.route.strips_path {
        prefix::set_path(&mut outgoing, &visit.request, &upstreams.settings.route);
    }
    let forwarded = upstreams.forward(outgoing, visit.clone(), &mut record.upstream);
    let forwarded = forwarded.await;
    let (context, head) = (visit.connection.context(), &visit.request.head);
    match forwarded {
        Ok(mut response) => {
            headers::clean_response(response.headers_mut(), &context.settings);
            response
        }
        Err(error) => {
            let upstream = record.upstream.as_deref();
            let answer = Failure::Forwarding(error).report(&context, &visit.app, upstream, head);
            finish_own(&context, head, answer)
        }
    }
}

/// Refuses a request that the proxy and the upstream could understand differently.
fn check_form(request: &RawHttpRequest) -> Result<(), ProblemDetails> {
    if request.method() == Method::CONNECT {
        let detail = "This server opens no tunnels with CONNECT.";
        return Err(ProblemDetails::new(StatusCode::BAD_REQUEST, detail));
    }
    let mut hosts = request.headers().get_all(header::HOST).iter();
    let is_clear = match (request.uri().authority(), hosts.next(), hosts.next()) {
        (_, _, Some(_)) => false,
        (Some(authority), Some(host), None) => {
            let host = host.to_str();
            host.is_ok_and(|host| is_same_host(host, authority.as_str()))
        }
        (None, _, None) | (_, None, None) => true,
    };
    if is_clear {
        return Ok(());
    }
    let detail = "The request must name its host in one Host header, which agrees with its target.";
    Err(ProblemDetails::new(StatusCode::BAD_REQUEST, detail))
}

/// Envoy, Caddy and nginx may send their access checks with the app's host. They would take a 200 of the
/// upstream for a permission. Sojourn cannot answer either, because the app's scripts could ask, too.
fn refuse_forward_auth(
    connection: &ConnectionContext,
    request: &ProxiedRequest,
) -> Option<ProblemDetails> {
    let is_check = request.may_describe_another() && connection.is_for_auth_check(&request.head);
    let detail = "This host is behind the built-in proxy. Hint for the operator: remove forward auth \
                  from the proxy in front, or remove the app's upstream.";
    is_check.then(|| ProblemDetails::new(StatusCode::FORBIDDEN, detail))
}

/// Checks and routes a request. Returns the response if it may not pass.
async fn admit(
    connection: &ConnectionContext,
    context: &WebContext,
    request: &ProxiedRequest,
    record: &mut RequestRecord,
) -> Result<Permitted, HttpResponse> {
    let head = &request.head;
    if let Some(metadata) = answer_on_proxied_host(context, head) {
        return Err(metadata);
    }
    loop {
        let (admission, routing) =
            check_and_route(context, request, || request.admit(context)).await;
        record.app = match &routing {
            Routing::App(routed) => connection.context().proxied_apps.find_current(routed),
            Routing::NotFound => None,
            Routing::Ambiguous => record.app.take(),
        };
        let (identity, admitted) = match admission {
            Ok(Admission::Allowed(identity, admitted)) => (identity, admitted),
            Ok(Admission::Answered(response, requester)) => {
                record.set_requester(&requester);
                return Err(response);
            }
            Err(error) => return Err(failure::report_failed_check(context, head, error)),
        };
        record.set_requester(&admitted.requester);
        if let Some(refusal) = refuse_unrouted(context, request, &routing) {
            return Err(refusal);
        }
        if let Some(app) = record.app.clone() {
            if let Some(redirect) =
                prefix::redirect_to_slash(request, &app.upstreams.settings.route)
            {
                return Err(redirect);
            }
            let stranger = admitted.is_anonymous().then_some(head.client_address);
            let Some(permits) = app.limits.reserve(request.is_websocket, stranger) else {
                return Err(Failure::Busy.report(context, &app, None, head));
            };
            return Ok(Permitted {
                app,
                identity,
                admitted,
                permits,
            });
        }
        sleep(TABLE_LAG).await;
    }
}

/// Reads the body of a refused request for a moment. Closing a connection with unread bytes resets it,
/// and the client could lose the response.
async fn discard_body(request: &Request, body: Incoming) {
    // reading would ask this client to send its body
    if body.is_end_stream() || request.headers.contains_key(header::EXPECT) {
        return;
    }
    let mut body = Limited::new(body, limits::DISCARDED_BODY_BYTES_MAX as usize);
    let discard = async { while let Some(Ok(_)) = body.frame().await {} };
    // hyper closes the connection if more is left
    let _ = timeout(limits::proxy::DISCARD_TIMEOUT, discard).await;
}

/// Completes a response that Sojourn itself gives on the app's host.
fn finish_own(context: &WebContext, request: &Request, mut answer: HttpResponse) -> ProxyResponse {
    response::add_content_headers(
        answer.headers_mut(),
        &context.settings.content_security_policy,
    );
    server::add_common_headers(request, &mut answer);
    server::remove_body_for_head(request, &mut answer);
    answer.map(complete_body)
}
