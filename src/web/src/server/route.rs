//! Route: the table that maps a method and a path to a handler.
//!
//! Paths are exact or have `{name}` segments. They are percent-decoded once before the comparison.
//! A path that another server could read differently (an encoded slash, dot segments, empty
//! segments) matches no route, except those with ids that people chose. `HEAD` follows `GET`, and
//! `OPTIONS` is answered from the table. Each route gets its metric handles once, when the table is
//! built, so that counting stays cheap.
//!
//! [`pages!`] writes the routes of pages, one a line, and [`handler!`] passes a single handler.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::OnceLock;
use std::time::Duration;

use hyper::header::HeaderValue;
use hyper::{Method, StatusCode};
use metrics::{Counter, Histogram};
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use sojourn_base::error::Result;

use super::form::{PlusSign, percent_decode};
use super::metrics::{DURATIONS, ERRORS, REQUESTS, STATUS_CLASSES, install_recorder, status_class};
use super::request::is_unsafe;
use crate::signin::redirect::redirect_to_sign_in;
use crate::{HttpResponse, Request, WebContext};

/// The future that a handler returns.
pub type HandlerFuture<'a> = Pin<Box<dyn Future<Output = Result<HttpResponse>> + Send + 'a>>;

/// The handler of a route, which [`handler!`] makes of a function.
pub type RouteHandler = for<'a> fn(&'a WebContext, &'a Request) -> HandlerFuture<'a>;

/// An `async fn` as the handler of a route.
///
/// `handler!(serve_script)` passes it the context and the request. `handler!(show_profile, owner)`
/// passes the context and the viewer, whom the method of this name finds: see
/// [`viewer`](crate::layout::viewer).
#[macro_export]
macro_rules! handler {
    ($handler:path) => {
        |context, request| Box::pin($handler(context, request))
    };
    ($handler:path, $viewer:ident) => {
        |context, request| {
            Box::pin(async move {
                let viewer = context.$viewer(request).await?;
                $handler(context, &viewer).await
            })
        }
    };
}
pub(crate) use handler;

/// The routes of pages, one a line:
///
/// ```text
/// GET "/account" => show_profile(owner);
/// POST "/account/email" => change_email(owner) from "/account";
/// ```
///
/// The parentheses say who the page is for, if its handler asks: `anyone`, `owner`, or in the admin
/// console a permission such as `read_all`. `from` names
/// the page that has the form. People who must sign in first return to it, or else to the page
/// itself. `keeping` lists what they have entered in the form and find there again. It must be
/// harmless, because anyone can make a link to a form that is filled in.
#[macro_export]
macro_rules! pages {
    ($($method:ident $path:expr => $($handler:ident)::+ ($($viewer:ident)?) $(keeping $kept:tt)? $(from $page:expr)?;)*) => {
        vec![$(
            $crate::Route {
                $(kept_fields: &$kept,)?
                $(form_page: Some($page),)?
                ..$crate::Route::page(
                    hyper::Method::$method,
                    $path,
                    $crate::handler!($($handler)::+ $(, $viewer)?),
                )
            },
        )*]
    };
}
pub(crate) use pages;

/// Who calls a route, which determines the form of its errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RouteKind {
    /// People: errors are HTML if the client accepts it, and `NotSignedIn` redirects to the sign-in
    /// page.
    Page,
    /// Programs: errors are `application/problem+json`.
    Json,
    /// Proxies that ask whether another request may pass. They pass on its method and cookies, so
    /// any method matches, the body stays unread, and nothing changes.
    AuthCheck,
}

/// Which bodies a route accepts. Anything else gets 415 before the handler runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BodyType {
    /// An empty body, or JSON that is ignored.
    Empty,
    /// `application/x-www-form-urlencoded`.
    Form,
    /// `application/json`.
    Json,
    /// `application/json` or `application/x-www-form-urlencoded`.
    JsonOrForm,
    /// `application/merge-patch+json` (RFC 7396) or `application/json`.
    MergePatch,
    /// A logo, alone or in `multipart/form-data`. The handler tells which by its content.
    Upload,
    /// A file of accounts, in `multipart/form-data`.
    AccountFile,
}

impl BodyType {
    /// Whether the body may be longer than a form, and has bytes that are not text.
    pub fn is_upload(self) -> bool {
        matches!(self, Self::Upload | Self::AccountFile)
    }
}

/// What authenticates a request that changes something. Requests that are authenticated by a header
/// need no cross-site check, since a page of another site cannot set that header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AuthSource {
    /// Cookies, if anything.
    Cookie,
    /// A token if the request has one, otherwise cookies.
    CookieOrToken,
    /// A header only; cookies are ignored.
    Header,
    /// Cookies, and pages of other sites may send the request. The handler must not trust such a
    /// request.
    CookieFromAnySite,
}

/// One route.
#[derive(Debug, Clone)]
pub struct Route {
    pub method: Method,
    pub path: &'static str,
    pub kind: RouteKind,
    pub body_type: BodyType,
    pub auth_source: AuthSource,
    /// Whether scripts of other origins may send requests and read the responses (CORS). Only for
    /// routes that ignore cookies.
    pub is_cross_origin: bool,
    /// Whether `{name}` segments may contain any text, such as an encoded slash. If a proxy decodes
    /// the slash, the path has one more segment: no route with the same method may have such a
    /// path.
    pub has_free_params: bool,
    /// Whether a proxy may send the response from a service's host. A final `{name}` then matches
    /// any rest of the path, which the handler judges.
    pub serves_other_hosts: bool,
    /// Whether apps or proxies call it for each of their own requests, so that it bypasses warp. No
    /// route with this path can stream its response.
    pub is_session_check: bool,
    /// Whether its answer names the nodes that have missed the change and keep serving.
    pub names_stale_nodes: bool,
    /// The page that has the form or the link to this route.
    pub form_page: Option<&'static str>,
    /// Fields of the form that people find filled in if they must sign in first.
    pub kept_fields: &'static [&'static str],
    pub handler: RouteHandler,
}

/// The query of a page, or what a person entered in its form, is kept over a sign-in only if it is
/// shorter, bytes: it travels in the address of the sign-in page, encoded once more.
const KEPT_QUERY_BYTES_MAX: usize = 1_000;

impl Route {
    /// A route for people. `POST` accepts a form.
    pub fn page(method: Method, path: &'static str, handler: RouteHandler) -> Self {
        let body_type = if method == Method::POST {
            BodyType::Form
        } else {
            BodyType::Empty
        };
        Self {
            kind: RouteKind::Page,
            ..Self::json(method, path, body_type, handler)
        }
    }

    /// A route for proxies.
    pub fn auth_check(path: &'static str, handler: RouteHandler) -> Self {
        Self {
            kind: RouteKind::AuthCheck,
            serves_other_hosts: true,
            is_session_check: true,
            ..Self::json(Method::GET, path, BodyType::Empty, handler)
        }
    }

    /// A route at which apps ask who is signed in.
    pub fn session_check(path: &'static str, handler: RouteHandler) -> Self {
        Self {
            is_session_check: true,
            ..Self::json(Method::GET, path, BodyType::Empty, handler)
        }
    }

    /// A route for programs.
    pub fn json(
        method: Method,
        path: &'static str,
        body_type: BodyType,
        handler: RouteHandler,
    ) -> Self {
        Self {
            method,
            path,
            kind: RouteKind::Json,
            body_type,
            auth_source: AuthSource::Cookie,
            is_cross_origin: false,
            has_free_params: false,
            serves_other_hosts: false,
            is_session_check: false,
            names_stale_nodes: false,
            form_page: None,
            kept_fields: &[],
            handler,
        }
    }

    /// Sends a person to the sign-in page, which leads back to this page, or to the one that has
    /// the form.
    ///
    /// # Errors
    /// Those of [`redirect_to_sign_in`].
    pub fn redirect_to_sign_in(&self, request: &Request) -> Result<HttpResponse> {
        let input = self.kept_input(request);
        match self.form_page {
            Some(page) if input.is_empty() => redirect_to_sign_in(page),
            Some(page) => redirect_to_sign_in(&format!("{page}?{input}")),
            // the target of a form is not a page to return to
            None if is_unsafe(&request.method) => redirect_to_sign_in(""),
            None => redirect_to_sign_in(&address_without_notice(request)),
        }
    }

    /// What was entered in the fields that may be kept, as a query; empty if it is too long.
    fn kept_input(&self, request: &Request) -> String {
        let Ok(form) = request.parse_form() else {
            return String::new();
        };
        let fields = self
            .kept_fields
            .iter()
            .map(|name| (name, form.raw(name)))
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| {
                format!("{name}={}", utf8_percent_encode(value, NON_ALPHANUMERIC))
            });
        let query = fields.collect::<Vec<_>>().join("&");
        if query.len() > KEPT_QUERY_BYTES_MAX {
            return String::new();
        }
        query
    }

    /// This route with any text in its `{name}` segments.
    pub fn with_free_params(self) -> Self {
        Self {
            has_free_params: true,
            ..self
        }
    }

    /// This route for requests that a proxy passes on from the host of a service.
    pub fn for_hosts_of_services(self) -> Self {
        Self {
            serves_other_hosts: true,
            ..self
        }
    }

    /// This route with another source of authentication.
    pub fn with_auth_source(self, auth_source: AuthSource) -> Self {
        Self {
            auth_source,
            ..self
        }
    }

    /// This route for scripts of all origins. It ignores cookies.
    pub fn for_all_origins(self) -> Self {
        Self {
            auth_source: AuthSource::Header,
            is_cross_origin: true,
            ..self
        }
    }
}

/// The address of a page, without the notice `did` about an action that is long past, and without a
/// query that is too long.
fn address_without_notice(request: &Request) -> String {
    let fields = request.query.split('&');
    let fields = fields.filter(|field| !field.is_empty() && !field.starts_with("did="));
    let query = fields.collect::<Vec<_>>().join("&");
    if query.is_empty() || query.len() > KEPT_QUERY_BYTES_MAX {
        request.path.clone()
    } else {
        format!("{}?{query}", request.path)
    }
}

/// All routes, indexed for lookup.
pub struct RouteTable {
    /// Sorted by length, then text: a lookup compares few bytes.
    exact: Vec<(&'static str, PathRoutes)>,
    patterns: Vec<(Vec<Segment>, PathRoutes)>,
    /// Routes for proxies that end in a `{name}`. It matches any rest, which the handler judges.
    prefixes: Vec<(&'static str, PathRoutes)>,
    /// The paths of the session checks, without a final `{name}`.
    session_checks: Vec<&'static str>,
    /// Counts requests that match no route.
    pub unmatched_metrics: RouteMetrics,
}

/// A path and its endpoints, one per method.
pub struct PathRoutes {
    endpoints: Vec<Endpoint>,
    /// The `Allow` header: the methods of this path.
    pub allow_header: HeaderValue,
}

/// A route with its metrics.
pub struct Endpoint {
    pub route: Route,
    pub metrics: RouteMetrics,
}

/// The metrics of one route. They exist as soon as it is used: most of the many routes never are.
#[derive(Clone)]
pub struct RouteMetrics {
    method: &'static str,
    route: &'static str,
    requests_by_status: [OnceLock<Counter>; STATUS_CLASSES.len()],
    duration_secs: OnceLock<Histogram>,
}

impl RouteMetrics {
    /// For `method` and the path pattern `route`. Never pass a path as sent: metric labels must be
    /// few.
    pub fn new(method: &'static str, route: &'static str) -> Self {
        install_recorder();
        Self {
            method,
            route,
            requests_by_status: Default::default(),
            duration_secs: OnceLock::new(),
        }
    }

    /// Counts one response.
    pub fn record(&self, status: StatusCode, duration: Duration) {
        if let Some(class) = status_class(status) {
            self.requests_by_status[class]
                .get_or_init(|| {
                    metrics::counter!(REQUESTS, "method" => self.method, "route" => self.route, "status" => STATUS_CLASSES[class])
                })
                .increment(1);
        }
        if status.is_server_error() {
            metrics::counter!(ERRORS).increment(1);
        }
        self.duration_secs
            .get_or_init(
                || metrics::histogram!(DURATIONS, "method" => self.method, "route" => self.route),
            )
            .record(duration.as_secs_f64());
    }
}

/// The result of a lookup.
pub enum RouteMatch<'t> {
    /// A matching route, and the decoded values of its `{name}` segments.
    Endpoint(&'t Endpoint, Vec<(&'static str, String)>),
    /// The path exists, but not with this method.
    WrongMethod(&'t PathRoutes),
    /// The path does not exist.
    NotFound,
}

enum Segment {
    Fixed(&'static str),
    Named(&'static str),
}

impl RouteTable {
    /// Builds the table.
    ///
    /// # Panics
    /// If two routes have the same method and path. This is a programming error that every start
    /// reveals.
    pub fn new(routes: Vec<Route>) -> Self {
        let session_checks = routes
            .iter()
            .filter(|route| route.is_session_check)
            .filter_map(|route| route.path.split('{').next())
            .collect();
        // sorted, so that a literal segment is tried before a `{parameter}` in its place
        let mut by_path: BTreeMap<&'static str, Vec<Endpoint>> = BTreeMap::new();
        for route in routes {
            let endpoints = by_path.entry(route.path).or_default();
            let is_duplicate = endpoints
                .iter()
                .any(|endpoint| endpoint.route.method == route.method);
            assert!(
                !is_duplicate,
                "two routes for {} {}",
                route.method, route.path
            );
            let metrics = RouteMetrics::new(method_label(&route.method), route.path);
            endpoints.push(Endpoint { route, metrics });
        }
        let (patterns, exact): (Vec<_>, Vec<_>) = by_path
            .into_iter()
            .partition(|(path, _)| path.contains('{'));
        let (prefixes, patterns): (Vec<_>, Vec<_>) = patterns
            .into_iter()
            .partition(|(_, endpoints)| endpoints[0].route.serves_other_hosts);
        let mut exact: Vec<_> = exact
            .into_iter()
            .map(|(path, endpoints)| (path, PathRoutes::new(endpoints)))
            .collect();
        exact.sort_unstable_by_key(|(path, _)| sort_key(path));
        Self {
            exact,
            session_checks,
            patterns: patterns
                .into_iter()
                .map(|(path, endpoints)| (parse_segments(path), PathRoutes::new(endpoints)))
                .collect(),
            prefixes: prefixes
                .into_iter()
                .filter_map(|(path, endpoints)| {
                    Some((path.split_once('{')?.0, PathRoutes::new(endpoints)))
                })
                .collect(),
            unmatched_metrics: RouteMetrics::new("other", "other"),
        }
    }

    /// Whether a session check has this path. This is much cheaper than [`Self::find`].
    pub fn is_session_check(&self, path: &str) -> bool {
        self.session_checks.iter().any(|check| {
            if check.ends_with('/') {
                path.starts_with(check)
            } else {
                path == *check
            }
        })
    }

    /// Finds the route for a method and a path as sent.
    pub fn find(&self, method: &Method, path: &str) -> RouteMatch<'_> {
        // programs nearly always send a path exactly as it is in the table
        if let Some(path_routes) = self.find_exact(path) {
            return path_routes.match_method(method, Vec::new());
        }
        for (prefix, path_routes) in &self.prefixes {
            if path.starts_with(prefix) {
                return path_routes.match_method(method, Vec::new());
            }
        }
        let Some(path) = decode_path(path) else {
            return self.find_with_free_params(method, path);
        };
        if let Some(path_routes) = self.find_exact(&path) {
            return path_routes.match_method(method, Vec::new());
        }
        for (segments, path_routes) in &self.patterns {
            if let Some(params) = match_segments(segments, path.split('/')) {
                return path_routes.match_method(method, params);
            }
        }
        RouteMatch::NotFound
    }

    /// Finds a route that accepts a path which another server could read differently.
    fn find_with_free_params(&self, method: &Method, path: &str) -> RouteMatch<'_> {
        let Some(parts) = path
            .split('/')
            .map(decode_segment)
            .collect::<Option<Vec<_>>>()
        else {
            return RouteMatch::NotFound;
        };
        for (segments, path_routes) in &self.patterns {
            if let Some(params) = match_segments(segments, parts.iter().map(String::as_str))
                && let RouteMatch::Endpoint(endpoint, params) =
                    path_routes.match_method(method, params)
                && endpoint.route.has_free_params
            {
                return RouteMatch::Endpoint(endpoint, params);
            }
        }
        RouteMatch::NotFound
    }

    fn find_exact(&self, path: &str) -> Option<&PathRoutes> {
        let index = self
            .exact
            .binary_search_by_key(&sort_key(path), |(path, _)| sort_key(path))
            .ok()?;
        Some(&self.exact[index].1)
    }
}

/// Length first, because most paths already differ there.
fn sort_key(path: &str) -> (usize, &str) {
    (path.len(), path)
}

impl PathRoutes {
    /// Whether scripts of other origins may use this path.
    pub fn is_cross_origin(&self) -> bool {
        self.endpoints
            .iter()
            .any(|endpoint| endpoint.route.is_cross_origin)
    }

    fn new(endpoints: Vec<Endpoint>) -> Self {
        let mut methods: Vec<&str> = endpoints
            .iter()
            .map(|endpoint| endpoint.route.method.as_str())
            .collect();
        if methods.contains(&"GET") {
            methods.push("HEAD");
        }
        methods.push("OPTIONS");
        methods.sort_unstable();
        let allow_header = HeaderValue::from_bytes(methods.join(", ").as_bytes())
            .expect("method names are header text");
        Self {
            endpoints,
            allow_header,
        }
    }

    fn match_method(&self, method: &Method, params: Vec<(&'static str, String)>) -> RouteMatch<'_> {
        let method = if *method == Method::HEAD {
            &Method::GET
        } else {
            method
        };
        match self.endpoints.iter().find(|endpoint| {
            endpoint.route.method == *method || endpoint.route.kind == RouteKind::AuthCheck
        }) {
            Some(endpoint) => RouteMatch::Endpoint(endpoint, params),
            None => RouteMatch::WrongMethod(self),
        }
    }
}

/// The method as a metric label. Labels must be few and static.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::PATCH => "PATCH",
        Method::DELETE => "DELETE",
        _ => "other",
    }
}

fn parse_segments(path: &'static str) -> Vec<Segment> {
    let segment = |part: &'static str| match part.strip_circumfix('{', '}') {
        Some(name) => Segment::Named(name),
        None => Segment::Fixed(part),
    };
    path.split('/').map(segment).collect()
}

fn match_segments<'p>(
    segments: &[Segment],
    mut parts: impl Iterator<Item = &'p str>,
) -> Option<Vec<(&'static str, String)>> {
    let mut params = Vec::new();
    for segment in segments {
        let part = parts.next()?;
        match segment {
            Segment::Fixed(fixed) if *fixed == part => {}
            Segment::Named(name) if !part.is_empty() => params.push((*name, part.to_owned())),
            _ => return None,
        }
    }
    parts.next().is_none().then_some(params)
}

/// The path, decoded once, or `None` if another server could decode or resolve it differently.
fn decode_path(path: &str) -> Option<String> {
    let slashes = |bytes: &[u8]| bytes.iter().filter(|b| **b == b'/').count();
    let decoded = percent_decode(path.as_bytes(), PlusSign::IsPlus)?;
    if slashes(&decoded) != slashes(path.as_bytes()) {
        return None;
    }
    let decoded = String::from_utf8(decoded).ok()?;
    let has_unsafe_characters = decoded
        .chars()
        .any(|c| c.is_control() || matches!(c, '\\' | '%'));
    let has_dot_segment = decoded.split('/').any(|part| matches!(part, "." | ".."));
    (!has_unsafe_characters
        && !has_dot_segment
        && !decoded.contains("//")
        && decoded.starts_with('/'))
    .then_some(decoded)
}

/// The path without empty segments; `None` if it has none.
pub fn without_extra_slashes(path: &str) -> Option<String> {
    let segments = path.strip_prefix('/')?.split('/');
    let segments: Vec<&str> = segments.filter(|segment| !segment.is_empty()).collect();
    Some(format!("/{}", segments.join("/"))).filter(|plain| plain != path)
}

/// One segment of a path, decoded once; `None` if it is no text.
fn decode_segment(segment: &str) -> Option<String> {
    let decoded = String::from_utf8(percent_decode(segment.as_bytes(), PlusSign::IsPlus)?).ok()?;
    (!decoded.chars().any(char::is_control)).then_some(decoded)
}

#[cfg(test)]
mod tests {
    use hyper::header;

    use super::*;
    use crate::server::response;
    use crate::test_browser::plain;

    const HANDLER: RouteHandler = |_, _| Box::pin(async { Ok(response::no_content()) });

    fn table() -> RouteTable {
        RouteTable::new(vec![
            Route::page(Method::GET, "/", HANDLER),
            Route::page(Method::GET, "/login", HANDLER),
            Route::page(Method::POST, "/login", HANDLER),
            Route::json(Method::DELETE, "/things/{id}", BodyType::Empty, HANDLER),
            Route::json(Method::DELETE, "/things", BodyType::Empty, HANDLER),
            Route::json(Method::GET, "/people/{id}", BodyType::Empty, HANDLER).with_free_params(),
            Route::json(
                Method::POST,
                "/people/{id}/{action}",
                BodyType::Empty,
                HANDLER,
            )
            .with_free_params(),
        ])
    }

    fn lookup(method: Method, path: &str) -> String {
        match table().find(&method, path) {
            RouteMatch::Endpoint(endpoint, params) => {
                let params: String = params
                    .iter()
                    .map(|(name, value)| format!(" {name}={value}"))
                    .collect();
                format!("{} {}{params}", endpoint.route.method, endpoint.route.path)
            }
            RouteMatch::WrongMethod(path_routes) => {
                format!(
                    "wrong method: {}",
                    path_routes.allow_header.to_str().unwrap()
                )
            }
            RouteMatch::NotFound => "not found".to_owned(),
        }
    }

    #[test]
    fn path_is_decoded_once_and_matched() {
        assert_eq!(lookup(Method::GET, "/"), "GET /");
        assert_eq!(lookup(Method::POST, "/login"), "POST /login");
        assert_eq!(lookup(Method::GET, "/l%6Fgin"), "GET /login");
        assert_eq!(lookup(Method::DELETE, "/things"), "DELETE /things");
        assert_eq!(
            lookup(Method::DELETE, "/things/a-b_c"),
            "DELETE /things/{id} id=a-b_c"
        );
        assert_eq!(
            lookup(Method::DELETE, "/things/%C3%BC+x"),
            "DELETE /things/{id} id=\u{fc}+x"
        );
        assert_eq!(lookup(Method::DELETE, "/things/%2561"), "not found");
    }

    #[test]
    fn head_follows_get_and_other_methods_get_allow() {
        assert_eq!(lookup(Method::HEAD, "/login"), "GET /login");
        assert_eq!(
            lookup(Method::PUT, "/login"),
            "wrong method: GET, HEAD, OPTIONS, POST"
        );
        assert_eq!(
            lookup(Method::GET, "/things/1"),
            "wrong method: DELETE, OPTIONS"
        );
        assert_eq!(
            lookup(Method::HEAD, "/things/1"),
            "wrong method: DELETE, OPTIONS"
        );
        for method in [
            Method::TRACE,
            Method::CONNECT,
            Method::OPTIONS,
            Method::from_bytes(b"FOO").unwrap(),
        ] {
            assert_eq!(lookup(method, "/"), "wrong method: GET, HEAD, OPTIONS");
        }
    }

    #[test]
    fn ambiguous_paths_match_no_route() {
        let slashes = [
            "//",
            "/login/",
            "//login",
            "/%2Flogin",
            "/things/a%2fb",
            "/things/",
            "/things/a/b",
            "",
        ];
        let dot_segments = [
            "/./login",
            "/x/../login",
            "/%2e%2e/login",
            "/things/..",
            "/things/%2E",
            "/.",
            ".",
        ];
        let special_characters = [
            "/things/a%5Cb",
            "/things/%00",
            "/things/%",
            "/things/%zz",
            "/things/%ff",
            "/things/%0d%0a",
        ];
        let unknown = [
            "/Login",
            "*",
            "login",
            "/login;x",
            "/login%20",
            "/{id}",
            "/things/%252e",
        ];
        for path in slashes
            .iter()
            .chain(&dot_segments)
            .chain(&special_characters)
            .chain(&unknown)
        {
            assert_eq!(lookup(Method::DELETE, path), "not found", "{path}");
        }
    }

    #[test]
    fn ids_that_people_chose_may_contain_anything() {
        for (path, id) in [
            ("a%2Fb", "a/b"),
            ("..", ".."),
            ("%2E", "."),
            ("100%2525", "100%25"),
            ("a%5cb", "a\\b"),
        ] {
            assert_eq!(
                lookup(Method::GET, &format!("/people/{path}")),
                format!("GET /people/{{id}} id={id}")
            );
            let found = lookup(Method::POST, &format!("/people/{path}/disable"));
            assert_eq!(
                found,
                format!("POST /people/{{id}}/{{action}} id={id} action=disable")
            );
        }
        for path in [
            "/people/",
            "/people/%00",
            "/people/%ff",
            "/people/%2",
            "/people/a/../b",
            "/%2E/a%2Fb",
        ] {
            assert_eq!(lookup(Method::GET, path), "not found", "{path}");
        }
        assert_eq!(lookup(Method::DELETE, "/people/a%2Fb"), "not found");
    }

    #[test]
    fn input_is_kept_over_a_sign_in() {
        let route = Route {
            kept_fields: &["name", "x"],
            form_page: Some("/account"),
            ..Route::page(Method::POST, "/account/profile", HANDLER)
        };
        let target = |body: &str| {
            let request = Request {
                method: Method::POST,
                body: body.to_owned().into(),
                ..plain()
            };
            let response = route
                .redirect_to_sign_in(&request)
                .expect("redirect to the sign-in page");
            response.headers()[header::LOCATION]
                .to_str()
                .expect("read the header")
                .to_owned()
        };
        assert_eq!(target("name="), "/login?next=%2Faccount");
        assert_eq!(
            target("name=a%26b&x=&password=secret"),
            "/login?next=%2Faccount%3Fname%3Da%2526b"
        );
        assert_eq!(
            target(&format!("name={}", "x".repeat(2_000))),
            "/login?next=%2Faccount"
        );
    }

    #[test]
    fn long_query_is_dropped_before_sign_in() {
        let target = |query: String| {
            let request = Request {
                path: "/admin".to_owned(),
                query,
                ..plain()
            };
            let response = Route::page(Method::GET, "/admin", HANDLER)
                .redirect_to_sign_in(&request)
                .expect("redirect to the sign-in page");
            response.headers()[header::LOCATION]
                .to_str()
                .expect("read the header")
                .to_owned()
        };
        assert_eq!(
            target("did=names&q=ada".to_owned()),
            "/login?next=%2Fadmin%3Fq%3Dada"
        );
        assert_eq!(target("%20".repeat(4_000)), "/login?next=%2Fadmin");
    }

    #[test]
    #[should_panic(expected = "two routes for GET /login")]
    fn duplicate_route_panics() {
        let route = Route::page(Method::GET, "/login", HANDLER);
        RouteTable::new(vec![route.clone(), route]);
    }

    #[test]
    fn responses_are_counted_by_route_and_class() {
        let metrics = RouteMetrics::new("GET", "/counted");
        metrics.record(StatusCode::OK, Duration::from_millis(2));
        metrics.record(StatusCode::NO_CONTENT, Duration::from_millis(2));
        metrics.record(StatusCode::NOT_FOUND, Duration::from_millis(2));
        let text = install_recorder().render();
        let count = |class: &str| {
            format!("{REQUESTS}{{method=\"GET\",route=\"/counted\",status=\"{class}\"}}")
        };
        assert!(text.contains(&format!("{} 2", count("2xx"))), "{text}");
        assert!(text.contains(&format!("{} 1", count("4xx"))));
        assert!(text.contains(&format!(
            "{DURATIONS}_bucket{{method=\"GET\",route=\"/counted\",le=\"0.005\"}} 3"
        )));
    }
}
