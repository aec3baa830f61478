//! Server: the path of a request from the connection to its response.
//!
//! `listener` passes on each request, usually through a warp filter. Everything after that happens here:
//! routing, the cross-site check, the body and its content type, the handler with a time limit and
//! a guard against panics, errors, security headers, and metrics. The order matters: the body of a
//! request that is refused anyway is never read. `submission` keeps a form from acting as another
//! account, and from making its secret twice (`secret_page`).
//!
//! `listener` passes a request for the host of an app with an upstream to `proxy`, so it meets no route.
//!
//! A client that wrote on one node reads its write on the next (`read_your_writes`). Until the node
//! can serve, `starting` answers on the same port.

pub mod authenticate;
pub(crate) mod body;
mod filters;
pub mod form;
pub(crate) mod json;
pub(crate) mod listener;
pub mod metrics;
pub mod metrics_listener;
pub mod problem;
pub(crate) mod read_your_writes;
pub mod request;
pub mod response;
pub mod route;
pub mod secret_page;
pub mod starting;
pub(crate) mod submission;

use std::net::IpAddr;
use std::panic::AssertUnwindSafe;
use std::sync::{Arc, Once, OnceLock};
use std::task::Poll;
use std::time::{Duration, Instant};

use arc_swap::{ArcSwap, Guard};
use bytes::Bytes;
use futures_util::future::BoxFuture;
use futures_util::stream::BoxStream;
use futures_util::{FutureExt as _, poll};
use hyper::body::Incoming;
use hyper::header::{self, HeaderValue};
use hyper::{Method, StatusCode, Uri, Version};
use read_your_writes::remember_write;
use request::MediaType;
use route::{AuthSource, BodyType, Endpoint, Route, RouteKind, RouteMatch, RouteTable};
use sojourn_base::error::Error;
use sojourn_base::limits;
use sojourn_base::listen::slots::SlotPool;
use sojourn_base::logging::LogLimit;
use sojourn_base::text::{Text, text};
use sojourn_http::HttpPeer;
use sojourn_identity::{Event, Permission, Scopes, is_privileged};
use sojourn_languages::Language;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::account::confirm::ask_for_step_up;
use super::layout::Reader;
use super::{HttpResponse, ProblemDetails, Request, WebContext, WebSettings};

/// The routes of the web listener, and what their handlers need.
pub struct WebServer {
    /// Replaced when the settings change.
    context: ArcSwap<WebContext>,
    routes: RouteTable,
    /// Warns once that `public_url` is wrong. Until it is corrected, browsers' forms are refused.
    public_url_warning: Once,
    proxy_warning_limit: LogLimit,
    /// Requests whose body has not arrived yet, by address.
    awaited_bodies: Arc<SlotPool<IpAddr>>,
    /// Permits for changes that do not stop with their clients.
    lasting_changes: Arc<Semaphore>,
}

/// How often to warn about an untrusted proxy.
const PROXY_WARNING_INTERVAL: Duration = Duration::from_secs(3_600);

impl WebServer {
    /// A server with all routes: pages, JSON API, access checks, health.
    pub fn new(context: WebContext) -> Self {
        let routes = RouteTable::new(context.routes());
        Self::with_routes(context, routes)
    }

    fn with_routes(context: WebContext, routes: RouteTable) -> Self {
        let awaited_bodies = SlotPool::new(
            limits::PENDING_BODIES_PER_ADDRESS_MAX,
            limits::PENDING_BODIES_MAX,
        );
        let proxy_warning_limit = LogLimit::new(PROXY_WARNING_INTERVAL);
        Self {
            context: ArcSwap::from_pointee(context),
            routes,
            public_url_warning: Once::new(),
            proxy_warning_limit,
            awaited_bodies,
            lasting_changes: Arc::new(Semaphore::new(limits::LASTING_CHANGES_MAX)),
        }
    }

    /// Answers further requests with other settings.
    pub fn set_settings(&self, settings: WebSettings) {
        let context = self.context().with_settings(settings);
        self.context.store(Arc::new(context));
    }

    fn context(&self) -> Guard<Arc<WebContext>> {
        self.context.load()
    }

    /// The IP address of a recent client that acted like a proxy, but is not in `web.trusted_proxies`.
    pub fn untrusted_proxy(&self) -> Option<String> {
        self.context().untrusted_proxy.recent()
    }

    /// The origin of a recent form that was refused because it differs from `public_url`.
    pub fn refused_origin(&self) -> Option<String> {
        self.context().refused_origin.recent()
    }

    /// Warns if this request came through a proxy that is not in `web.trusted_proxies`.
    fn log_untrusted_proxy(&self, request: &Request) {
        let Some(address) = request::find_untrusted_proxy(request, &self.context().settings) else {
            return;
        };
        self.context().untrusted_proxy.record(&address.to_string());
        if self.proxy_warning_limit.allow().is_some() {
            tracing::warn!(
                %address,
                "requests come through an untrusted proxy, so all visitors share the limits of one address; hint: if \
                 the proxy is yours, add its address to web.trusted_proxies"
            );
        }
    }

    /// The error for a request that seems to come from another site.
    fn cross_site_problem(&self, request: &Request) -> ProblemDetails {
        if !request::is_public_url_mismatch(request) {
            return ProblemDetails::new(StatusCode::FORBIDDEN, text!("error-cross-site"));
        }
        let origin = request.header(header::ORIGIN).unwrap_or_default();
        let context = self.context();
        let public_url = context.settings.origin();
        context.refused_origin.record(origin);
        self.public_url_warning.call_once(|| {
            tracing::warn!(
                origin,
                public_url,
                "forms are refused because browsers use another address than public_url; hint: set public_url to the \
                 address that people see"
            );
        });
        let detail = text!("error-public-url");
        ProblemDetails::new(StatusCode::FORBIDDEN, detail)
    }
}

/// What all requests of one connection share.
pub(crate) struct ConnectionContext {
    server: Arc<WebServer>,
    peer: HttpPeer,
    /// The peer's IP address as text, from the first proxied request on.
    peer_header: OnceLock<HeaderValue>,
}

pub(crate) type RawHttpRequest = hyper::Request<Incoming>;

type RequestBody = BoxStream<'static, Result<Bytes, warp::Error>>;

/// Normalizes request targets that warp does not handle. HTTP/2 names the host in `:authority`, and
/// an absolute target outranks `Host` (RFC 9112, section 3.2.2). A target without a path, which
/// warp would take for an internal error, becomes an unsupported method (`CONNECT`) or an unknown
/// path.
pub(crate) fn normalize_target(request: &mut RawHttpRequest) {
    let host = request
        .uri()
        .authority()
        .and_then(|a| HeaderValue::from_bytes(a.as_str().as_bytes()).ok());
    if let Some(host) = host {
        request.headers_mut().insert(header::HOST, host);
    }
    if request.uri().path_and_query().is_none() {
        let target = if request.method() == Method::CONNECT {
            "/"
        } else {
            "*"
        };
        *request.uri_mut() = Uri::from_static(target);
    }
}

fn ip_address_header(address: IpAddr) -> HeaderValue {
    HeaderValue::try_from(address.to_string()).expect("an IP address is ASCII")
}

impl ConnectionContext {
    /// The IP address of a request's client, for `X-Forwarded-For`.
    pub(crate) fn forwarded_for(&self, request: &Request) -> HeaderValue {
        let address = request.client_address;
        // a proxy in front sends the requests of many clients over one connection
        if address != request.peer_address {
            return ip_address_header(address);
        }
        let header = self.peer_header.get_or_init(|| ip_address_header(address));
        header.clone()
    }

    /// The context with the current settings.
    pub(crate) fn context(&self) -> Guard<Arc<WebContext>> {
        self.server.context()
    }

    async fn respond(&self, request: &mut Request, body: RequestBody) -> HttpResponse {
        let started_at = Instant::now();
        let mut serves_other_hosts = false;
        let mut is_cross_origin = false;
        let context = &self.server.context();
        let settings = &context.settings;
        let unmatched_metrics = &self.server.routes.unmatched_metrics;
        let (metrics, mut response) = match self.find_route(request) {
            _ if !has_one_valid_host(request) => {
                let detail = "The request must name its host, in one Host header.";
                (
                    unmatched_metrics,
                    unrouted_response(context, request, StatusCode::BAD_REQUEST, detail).await,
                )
            }
            RouteMatch::Endpoint(endpoint, params) => {
                request.params = params;
                request.form_page = endpoint.route.form_page;
                serves_other_hosts = endpoint.route.serves_other_hosts;
                is_cross_origin = endpoint.route.is_cross_origin;
                (
                    &endpoint.metrics,
                    self.run_route(endpoint, request, body).await,
                )
            }
            RouteMatch::WrongMethod(path_routes) => {
                is_cross_origin = path_routes.is_cross_origin();
                let detail = text!("error-405-explanation");
                let mut response = match request.method {
                    Method::OPTIONS => response::no_content(),
                    _ => {
                        unrouted_response(context, request, StatusCode::METHOD_NOT_ALLOWED, detail)
                            .await
                    }
                };
                response
                    .headers_mut()
                    .insert(header::ALLOW, path_routes.allow_header.clone());
                (unmatched_metrics, response)
            }
            RouteMatch::NotFound => (
                unmatched_metrics,
                Box::pin(self.respond_to_unknown_path(request)).await,
            ),
        };
        if serves_other_hosts {
            // the proxy may send this response from the service's own host, to which HSTS would
            // then apply
            response::add_content_headers(
                response.headers_mut(),
                &settings.content_security_policy,
            );
        } else {
            response::add_security_headers(response.headers_mut(), settings);
        }
        add_common_headers(request, &mut response);
        if is_cross_origin {
            response::add_cors_headers(response.headers_mut());
        }
        remove_body_for_head(request, &mut response);
        metrics.record(response.status(), started_at.elapsed());
        response
    }

    /// Finds the route of a request, and removes extra slashes from the paths that apps call.
    ///
    /// Apps join the issuer and these paths with a slash too many, and follow no redirects. Other
    /// paths are not served under a second spelling: a proxy may close `/admin` to the internet, and
    /// would let `//admin` pass.
    fn find_route(&self, request: &mut Request) -> RouteMatch<'_> {
        let routes = &self.server.routes;
        let found = routes.find(&request.method, &request.path);
        if matches!(found, RouteMatch::NotFound)
            && let Some(path) = route::without_extra_slashes(&request.path)
            && (path.starts_with("/oauth/") || path.starts_with("/.well-known/"))
        {
            request.path = path;
            return routes.find(&request.method, &request.path);
        }
        found
    }

    /// 404, or a redirect if the path only has a slash too many. Changes are not redirected:
    /// `DELETE /things/` with an empty id must not reach `/things`.
    async fn respond_to_unknown_path(&self, request: &Request) -> HttpResponse {
        if !request::is_unsafe(&request.method)
            && let Some(path) = route::without_extra_slashes(&request.path)
            && let RouteMatch::Endpoint(..) = self.server.routes.find(&request.method, &path)
            && let Ok(redirect) = response::redirect(
                &Request {
                    path,
                    ..request.clone()
                }
                .path_and_query(),
            )
        {
            return redirect;
        }
        let detail = text!("error-no-page");
        unrouted_response(
            &self.server.context(),
            request,
            StatusCode::NOT_FOUND,
            detail,
        )
        .await
    }

    /// Whether the request has a path of forward auth.
    pub(crate) fn is_for_auth_check(&self, request: &Request) -> bool {
        matches!(
            self.server.routes.find(&request.method, &request.path),
            RouteMatch::Endpoint(endpoint, _) if endpoint.route.kind == RouteKind::AuthCheck
        )
    }

    /// The response to a request with too many header lines.
    pub(crate) fn reject_oversized_head(&self) -> HttpResponse {
        let status = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
        let mut response =
            ProblemDetails::new(status, "The request has too many headers.").to_json();
        response::add_security_headers(response.headers_mut(), &self.server.context().settings);
        self.server
            .routes
            .unmatched_metrics
            .record(status, Duration::ZERO);
        response
    }

    /// The request without its body, or `None` if it has too many header lines. These are dropped
    /// at once, not when the response gets its turn: thousands of such heads may arrive together.
    pub(crate) fn take_head(&self, raw_request: &mut RawHttpRequest) -> Option<Request> {
        let trusted = &self.server.context().settings.trusted_proxies;
        let peer = self.peer.address.ip();
        let headers = std::mem::take(raw_request.headers_mut());
        if headers.len() > limits::HEADER_LINES_MAX {
            return None;
        }
        Some(Request {
            client_address: request::client_address(peer, &headers, trusted),
            peer_address: peer.to_canonical(),
            is_https: self.peer.is_tls || request::is_https(peer, &headers, trusted),
            method: raw_request.method().clone(),
            version: raw_request.version(),
            path: raw_request.uri().path().to_owned(),
            query: raw_request.uri().query().unwrap_or_default().to_owned(),
            headers,
            body: Bytes::new(),
            params: Vec::new(),
            form_page: None,
        })
    }

    /// Runs the checks of a route, reads the body, and calls the handler.
    async fn run_route(
        &self,
        endpoint: &Endpoint,
        request: &mut Request,
        body: RequestBody,
    ) -> HttpResponse {
        let context = &self.server.context();
        let route = &endpoint.route;
        if route.kind == RouteKind::Page
            && let Err(problem) = check_cookie_size(request)
        {
            return render_problem(context, request, route.kind, problem).await;
        }
        let may_write = request::is_unsafe(&request.method) && route.kind != RouteKind::AuthCheck;
        if may_write {
            let received = match self.check_csrf(request, route) {
                Ok(()) => Box::pin(self.receive_body(route, request, body)).await,
                refused => refused,
            };
            if let Err(problem) = received {
                return render_problem(context, request, route.kind, problem).await;
            }
            self.server.log_untrusted_proxy(request);
        } else {
            // HTTP/2 would buffer it for as long as the handler runs
            drop(body);
        }
        // an access check does this itself, because public pages outlast an outage
        if route.kind != RouteKind::AuthCheck
            && read_your_writes::may_miss_write(context, request)
            && let Err(error) = Box::pin(context.identity.replica.catch_up()).await
        {
            return render_error(context, error, route, request).await;
        }
        if !may_write {
            return self.call_handler(route, request).await;
        }
        let mut response = Box::pin(self.finish_change(route, request)).await;
        if route.names_stale_nodes && response.status().is_success() {
            let nodes = Box::pin(context.identity.replica.find_stale_nodes()).await;
            response::name_stale_nodes(&mut response, &nodes);
        }
        remember_write(context, request, response)
    }

    /// Reads the body of a change. Only admins may send one of the size of a logo.
    async fn receive_body(
        &self,
        route: &Route,
        request: &mut Request,
        body: RequestBody,
    ) -> Result<(), ProblemDetails> {
        let awaited_bodies = &self.server.awaited_bodies;
        if route.body_type.is_upload() && !may_upload(&self.server.context(), request).await {
            // the handler refuses the sender, and says why
            let _ = body::receive_body(BodyType::Empty, request, body, awaited_bodies).await;
            return Ok(());
        }
        body::receive_body(route.body_type, request, body, awaited_bodies).await
    }

    /// Calls the handler of a change. If it may concern the visitor's account, it runs in a task of
    /// its own, and continues if the client disconnects: some changes take several steps, such as a
    /// new password and then new cookies.
    async fn finish_change(&self, route: &Route, request: &Request) -> HttpResponse {
        let concerns_account = !request
            .cookies(&self.server.context().settings)
            .account
            .is_empty();
        let acquire = || self.server.lasting_changes.clone().try_acquire_owned().ok();
        let Some(permit) = concerns_account.then(acquire).flatten() else {
            return self.call_handler(route, request).await;
        };
        let connection = Self {
            server: self.server.clone(),
            peer: self.peer,
            peer_header: OnceLock::new(),
        };
        let task_route = route.clone();
        let task_request = request.clone();
        let change = tokio::spawn(async move {
            let _permit = permit;
            connection.call_handler(&task_route, &task_request).await
        });
        // an error means that this node stops
        match change.await {
            Ok(response) => response,
            Err(_) => {
                render_error(
                    &self.server.context(),
                    Error::OutcomeUnknown,
                    route,
                    request,
                )
                .await
            }
        }
    }

    /// Calls the handler of a route, with a time limit and a guard against panics.
    async fn call_handler(&self, route: &Route, request: &Request) -> HttpResponse {
        let context = self.server.context();
        let mut response_future =
            AssertUnwindSafe(submission::call_route(&context, route, request)).catch_unwind();
        // most handlers finish at once and need no timer
        let outcome = match poll!(&mut response_future) {
            Poll::Ready(outcome) => Ok(outcome),
            // boxed: the timer would make every request's future larger than the blocks that malloc
            // caches
            Poll::Pending => Box::pin(timeout(limits::REQUEST_TIMEOUT, response_future)).await,
        };
        // from the outside: the time limit, the guard against panics, the handler's own result
        let error = match outcome {
            Ok(Ok(Ok(response))) => return response,
            Ok(Ok(Err(error))) => error,
            Ok(Err(_)) => Error::Internal("the handler panicked".to_owned()),
            Err(_) => Error::OutcomeUnknown,
        };
        tracing::debug!(route = route.path, method = %request.method, %error, "request refused");
        let error = match error {
            // a form continues after the person has confirmed who they are
            Error::StepUpRequired if route.kind == RouteKind::Page => {
                match Box::pin(ask_for_step_up(&context, request)).await {
                    Ok(response) => return response,
                    Err(error) => error,
                }
            }
            error => error,
        };
        if matches!(error, Error::Forbidden(_)) {
            Box::pin(self.log_forbidden(route.path, request)).await;
        }
        if matches!(error, Error::NotSignedIn) && route.kind == RouteKind::Page {
            return route
                .redirect_to_sign_in(request)
                .unwrap_or_else(|_| response::no_content());
        }
        render_error(&context, error, route, request).await
    }

    async fn log_forbidden(&self, route: &str, request: &Request) {
        let visitor = self
            .server
            .context()
            .identify_visitor(request)
            .await
            .unwrap_or_default();
        let user = visitor.user.as_ref().map(|user| &*user.id);
        let method = &request.method;
        let address = request.client_address;
        let event = Event::RequestForbidden {
            user,
            method: method.as_str(),
            route,
            address,
        };
        let security_log = &self.server.context().identity.security_log;
        security_log.report_limited(event, "forbidden");
    }

    /// Refuses a change from another site's page, unless a header authenticates the request or the
    /// handler checks it.
    fn check_csrf(&self, request: &Request, route: &Route) -> Result<(), ProblemDetails> {
        let is_exempt = match route.auth_source {
            AuthSource::Cookie => false,
            AuthSource::CookieOrToken => authenticate::has_token(request),
            AuthSource::Header | AuthSource::CookieFromAnySite => true,
        };
        if !is_exempt && request::is_cross_site(request, &self.server.context().settings) {
            Event::CrossSiteRequestRefused {
                method: request.method.as_str(),
                route: route.path,
                address: request.client_address,
            }
            .log_limited(
                self.server
                    .context()
                    .identity
                    .security_log
                    .allow("cross-site"),
            );
            return Err(self.server.cross_site_problem(request));
        }
        Ok(())
    }
}

async fn may_upload(context: &WebContext, request: &Request) -> bool {
    let token = authenticate::verify_token(context, request, Scopes::SETTINGS).await;
    matches!(token, Ok(Some(owner)) if Permission::Manage.is_held_by(&owner))
        || context
            .owner(request)
            .await
            .is_ok_and(|owner| Permission::Manage.is_held_by(&owner.user))
}

/// Refuses a page while there is still room to say why: hyper answers a longer head with a bare 431.
fn check_cookie_size(request: &Request) -> Result<(), ProblemDetails> {
    let lines = request.headers.get_all(header::COOKIE).iter();
    if lines.map(HeaderValue::len).sum::<usize>() <= limits::COOKIE_BYTES_MAX {
        return Ok(());
    }
    Err(ProblemDetails::new(
        StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE,
        text!("error-431-explanation"),
    ))
}

/// Adjusts the headers of every response, after the security headers were added.
pub(crate) fn add_common_headers(request: &Request, response: &mut HttpResponse) {
    response::allow_popup(response.headers_mut(), &request.path);
    if response.status() == StatusCode::UNAUTHORIZED {
        response
            .headers_mut()
            .entry(header::WWW_AUTHENTICATE)
            .or_insert(COOKIE_CHALLENGE);
    }
    // if a request has both a length and chunks, hyper uses the chunks and hides the length; what
    // another server on the path would take for the next request must not be read as one (RFC 9112,
    // section 6.1)
    if request.version == Version::HTTP_11
        && request.headers.contains_key(header::TRANSFER_ENCODING)
    {
        response
            .headers_mut()
            .insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
}

pub(crate) fn remove_body_for_head(request: &Request, response: &mut HttpResponse) {
    if request.method == Method::HEAD {
        let length = HeaderValue::from(response.body().len());
        response
            .headers_mut()
            .insert(header::CONTENT_LENGTH, length);
        *response.body_mut() = Bytes::new();
    }
}

/// Whether the request names exactly one valid host (RFC 9112, section 3.2). Servers on the path
/// could understand anything else differently. HTTP/1.0 need not name a host.
fn has_one_valid_host(request: &Request) -> bool {
    let mut hosts = request.headers.get_all(header::HOST).iter();
    match (hosts.next(), hosts.next()) {
        (Some(host), None) => {
            let is_valid = |b: &u8| b.is_ascii_alphanumeric() || b"-._~:[]%!$&'()*+,;=".contains(b);
            !host.is_empty() && host.as_bytes().iter().all(is_valid)
        }
        (None, _) => request.version != Version::HTTP_11,
        (Some(_), Some(_)) => false,
    }
}

/// RFC 9110 requires a scheme in every 401. This one is not registered: browsers ignore it, whereas
/// `Basic` would make them ask for a password.
const COOKIE_CHALLENGE: HeaderValue = HeaderValue::from_static("Cookie realm=\"sojourn\"");

/// An error that belongs to no route.
fn unrouted_response<'a>(
    context: &'a WebContext,
    request: &'a Request,
    status: StatusCode,
    detail: impl Into<Text>,
) -> BoxFuture<'a, HttpResponse> {
    let kind = if request.path.starts_with("/api/") {
        RouteKind::Json
    } else {
        RouteKind::Page
    };
    render_problem(context, request, kind, ProblemDetails::new(status, detail))
}

fn render_error<'a>(
    context: &'a WebContext,
    error: Error,
    route: &Route,
    request: &'a Request,
) -> BoxFuture<'a, HttpResponse> {
    let problem = if request.wants_html() && context.identity.replica.is_due_to_outage(&error) {
        ProblemDetails::cut_off()
    } else {
        ProblemDetails::from_error(error, route.path)
    };
    render_problem(context, request, route.kind, problem)
}

/// Renders a problem as a page for people who accept HTML, and as JSON for everything else.
///
/// Boxed, so that it does not enlarge the future of every request.
fn render_problem<'a>(
    context: &'a WebContext,
    request: &'a Request,
    kind: RouteKind,
    problem: ProblemDetails,
) -> BoxFuture<'a, HttpResponse> {
    Box::pin(async move {
        let may_be_page = kind == RouteKind::Page || request.media_type() == MediaType::Form;
        if !may_be_page || !request.wants_html() {
            return problem.to_json();
        }
        let settings = &context.settings;
        // a node that fails must not wait for the leader once more, only to learn a language
        let visitor = if settings.languages.has_choice() && problem.status.is_client_error() {
            let cookies = request.cookies(settings);
            let visitor = context.identity.sessions.identify_visitor(&cookies).await;
            visitor.ok()
        } else {
            None
        };
        let user = visitor.as_ref().and_then(|visitor| visitor.user.as_deref());
        let is_in_console = request.path.starts_with("/admin") && user.is_some_and(is_privileged);
        let reader = match &visitor {
            Some(_) if is_in_console => Reader::in_language(Language::english()),
            Some(visitor) => Reader::of(request, settings, visitor),
            None => Reader::unidentified(request, settings),
        };
        problem.to_page(settings, reader)
    })
}

#[cfg(test)]
mod tests;
