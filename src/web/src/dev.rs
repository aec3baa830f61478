//! Dev: keeps other machines away from `sojourn dev`, and lists the cookies that its tests need.
//!
//! Its passwords are public. A tunnel or DNS rebinding would reach its loopback port, but with another
//! `Host` or with forwarding headers. The node attaches the routes below `/dev/`.

use hyper::{Method, StatusCode, header};
use serde::Serialize;
use sojourn_identity::SessionGrant;

use crate::authz::other_domains::host_cookie_name;
use crate::server::response;
use crate::{HttpResponse, ProblemDetails, WebContext, WebSettings};

const LOCALHOST: &str = "localhost";
const PROXIED_HOST: &str = "127.0.0.1";
/// Besides `X-Forwarded-*`.
const FORWARDING_HEADERS: [&str; 4] = ["forwarded", "via", "x-real-ip", "cf-connecting-ip"];

/// The refusal for a request to a development server that may come from another machine, or the
/// redirect for one at the wrong host.
pub(crate) fn refuse_remote<B>(
    settings: &WebSettings,
    request: &hyper::Request<B>,
) -> Option<HttpResponse> {
    if !settings.is_development {
        return None;
    }
    let own = &settings.host().replace(PROXIED_HOST, LOCALHOST);
    let proxied = own.replace(LOCALHOST, PROXIED_HOST);
    let headers = request.headers();
    let in_headers = headers.get_all(header::HOST).iter();
    let in_headers = in_headers.map(|it| it.to_str().unwrap_or_default());
    let in_target = request.uri().authority().map(|it| it.as_str());
    let mut hosts = in_headers.chain(in_target).peekable();
    let is_local =
        hosts.peek().is_some() && hosts.all(|it| it.eq_ignore_ascii_case(own) || it == proxied);
    let mut names = headers.keys().map(|it| it.as_str());
    let is_forwarded =
        names.any(|it| it.starts_with("x-forwarded-") || FORWARDING_HEADERS.contains(&it));
    if is_local && !is_forwarded {
        return redirect_to_cookie_host(settings, request);
    }
    let detail =
        format!("`sojourn dev` answers only at {own} and {proxied}, without forwarding headers");
    Some(ProblemDetails::new(StatusCode::FORBIDDEN, detail).to_json())
}

/// Leads a browser from `localhost` to the pages at 127.0.0.1, where the app receives its cookie.
fn redirect_to_cookie_host<B>(
    settings: &WebSettings,
    request: &hyper::Request<B>,
) -> Option<HttpResponse> {
    let host = request.headers().get(header::HOST)?.to_str().ok()?;
    let accept = request.headers().get(header::ACCEPT)?.to_str().ok()?;
    let opens_page = request.method() == Method::GET && accept.contains("text/html");
    if !opens_page || host_of_pages(settings) == LOCALHOST || host == settings.host() {
        return None;
    }
    let page = request.uri().path_and_query()?;
    response::redirect(&format!("{}{page}", settings.public_url)).ok()
}

fn host_of_pages(settings: &WebSettings) -> &'static str {
    if settings.host().starts_with(PROXIED_HOST) {
        PROXIED_HOST
    } else {
        LOCALHOST
    }
}

/// A cookie as Playwright's `addCookies` and `storageState` take it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub struct BrowserCookie {
    pub name: String,
    pub value: String,
    domain: &'static str,
    path: &'static str,
    /// -1: with the browser.
    expires: i8,
    http_only: bool,
    secure: bool,
    same_site: &'static str,
}

/// The cookies of a browser that has signed in, and has visited the proxied app if there is one.
pub fn list_cookies(context: &WebContext, grant: SessionGrant) -> Vec<BrowserCookie> {
    let settings = &context.settings;
    let cookie = |name: &str, value: String, domain: &'static str| BrowserCookie {
        name: name.to_owned(),
        value,
        domain,
        path: "/",
        expires: -1,
        http_only: true,
        secure: false,
        same_site: "Lax",
    };
    let host = host_of_pages(settings);
    let session = grant.session_cookie;
    let mut cookies = vec![
        cookie(&settings.session_cookie, session.clone(), host),
        cookie(settings.account_cookie, grant.account_cookie, host),
    ];
    if !settings.proxied_apps.is_empty() {
        let tickets = &context.identity.tickets;
        let value = tickets.seal_host_cookie(PROXIED_HOST.to_owned(), session);
        cookies.push(cookie(host_cookie_name(settings), value, PROXIED_HOST));
    }
    cookies
}
