//! Starting: what the HTTP port answers while the node is alive and cannot serve yet.
//!
//! `/healthz` says that the process lives, so that nothing restarts a node that reads a long log or
//! waits for others. Everything else is refused with the reason, and its connection closes. The
//! limits of `sojourn-http` apply here, too, and no body is read.
//!
//! The node has not read the cluster's apps yet, so any host but that of `public_url` may belong to one.
//! Such a host gets the page of the built-in proxy, and no HSTS.

use std::sync::Arc;

use hyper::header::{self, HeaderValue};
use hyper::{Method, Request, StatusCode, Version};
use sojourn_access::is_same_host;
use sojourn_base::text::text;
use sojourn_http::{HttpListener, serve_listener};
use warp::{Filter as _, Reply as _};

use super::metrics::open_connections_gauge;
use super::{filters, problem, response};
use crate::authz::denied_page::problem_response;
use crate::layout::Reader;
use crate::proxy::requested_hosts;
use crate::{HttpResponse, WebSettings};

/// Answers on `port` until `stop` is ready. `reason` says why the node is not ready.
pub async fn serve(
    mut port: HttpListener,
    settings: WebSettings,
    reason: impl Fn() -> String + Clone + Send + Sync + 'static,
    stop: impl Future<Output = ()> + Send + 'static,
) {
    port.exempt_networks
        .extend_from_slice(&settings.trusted_proxies);
    let settings = Arc::new(settings);
    let filter = filters::head().map(move |request| {
        let mut response = respond(&request, &settings, &reason());
        add_headers(&mut response, &request, &settings);
        response.into_response()
    });
    let make_handler = filters::handle_all_with(filter.boxed());
    serve_listener(port, open_connections_gauge(), Box::pin(stop), make_handler).await;
}

fn add_headers(response: &mut HttpResponse, request: &Request<()>, settings: &WebSettings) {
    if is_for_own_host(request, settings) {
        response::add_security_headers(response.headers_mut(), settings);
    } else {
        response::add_content_headers(response.headers_mut(), &settings.content_security_policy);
    }
    if request.version() < Version::HTTP_2 {
        // the next request on this connection should reach the node when it is ready
        response
            .headers_mut()
            .insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
}

fn respond<B>(request: &Request<B>, settings: &WebSettings, reason: &str) -> HttpResponse {
    let is_for_app = requested_hosts(request)
        .any(|host| settings.proxied_apps.iter().any(|app| app.host == host));
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    if request.uri().path() == "/healthz" && is_read && !is_for_app {
        return response::text(StatusCode::OK, "ok");
    }
    let problem = problem::ProblemDetails::unavailable(text!("error-starting", reason = reason));
    let header = |name| {
        let value = request.headers().get(name);
        value
            .and_then(|value| value.to_str().ok())
            .unwrap_or_default()
    };
    let is_probe = request.uri().path() == "/readyz";
    if header(header::ACCEPT).contains("text/html") && !is_probe {
        let languages = &settings.languages;
        let asked = languages.negotiate(header(header::ACCEPT_LANGUAGE));
        let language = asked.unwrap_or_else(|| languages.default_language());
        if is_for_own_host(request, settings) {
            problem.to_page(settings, Reader::in_language(language))
        } else {
            problem_response(settings, language, &problem)
        }
    } else {
        problem.to_json()
    }
}

fn is_for_own_host<B>(request: &Request<B>, settings: &WebSettings) -> bool {
    requested_hosts(request).all(|host| is_same_host(&host, settings.host()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_liveness_is_answered_before_the_start_ends() {
        let settings = WebSettings::with_public_url("https://id.example.com");
        let respond_to = |method: Method, path: &str, accept: &str| {
            let request = Request::builder()
                .method(method)
                .uri(path)
                .header(header::ACCEPT, accept)
                .body(());
            respond(
                &request.expect("build the request"),
                &settings,
                "it reads its log",
            )
        };
        assert_eq!(
            respond_to(Method::GET, "/healthz", "*/*").status(),
            StatusCode::OK
        );
        for (method, path) in [
            (Method::GET, "/readyz"),
            (Method::POST, "/healthz"),
            (Method::POST, "/login"),
        ] {
            let refused = respond_to(method, path, "*/*");
            assert_eq!(
                (refused.status(), &refused.headers()[header::RETRY_AFTER]),
                (
                    StatusCode::SERVICE_UNAVAILABLE,
                    &HeaderValue::from_static("1")
                )
            );
            assert_eq!(
                refused.headers()[header::CONTENT_TYPE],
                "application/problem+json"
            );
            assert!(String::from_utf8_lossy(refused.body()).contains("it reads its log"));
        }
        let page = respond_to(Method::GET, "/login", "text/html,*/*");
        assert!(String::from_utf8_lossy(page.body()).contains("<html"));
    }
}
