//! Other domains: single sign-on for hosts that do not receive the session cookie.
//!
//! 1. Forward auth gives the browser a random bind cookie, and sends it to `/enter` with the digest.
//! 2. `/enter` sends it back to the host with a ticket for its session and that digest.
//! 3. `arrival` exchanges the ticket for the host cookie, which only forward auth reads.
//!
//! The digest need not survive a sign-in: the browser returns to the service, and takes the steps
//! again without seeing a page.

use sojourn_base::config::Demand;
use sojourn_base::error::Result;
use sojourn_base::random;
use sojourn_identity::access::AccessTarget;
use sojourn_identity::{BindDigest, Cookies, Visitor};

use super::arrival_url::{arrival_url, is_arrival_url};
use super::denied_page;
use super::original_request::OriginalRequest;
use super::proxy_headers::split_url;
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::signin::redirect::{sign_in_url, validate_redirect};
use crate::{HttpResponse, Request, Viewer, WebContext, WebSettings};

/// Browsers send one cookie of each name. On plain http, other hosts of the domain can add some.
const COOKIES_MAX: usize = 4;

fn bind_cookie_name(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-bind"
    } else {
        "sojourn-bind"
    }
}

pub(super) fn host_cookie_name(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-host"
    } else {
        "sojourn-host"
    }
}

/// Whether people enter the requested host with a ticket.
pub(super) fn needs_ticket(context: &WebContext, original: &OriginalRequest<'_>) -> bool {
    let settings = &context.settings;
    !settings.shares_session_cookie(original.target.host())
        && context.identity.tickets.are_available()
        && validate_redirect(&original.url_of("/", settings), settings).is_some()
}

/// The visitor whom the host cookie identifies. It wins over a session cookie, which another host of
/// that domain could have set.
///
/// # Errors
/// Those of [`sojourn_identity::Sessions::identify_visitor`].
pub(super) async fn identify_visitor(
    context: &WebContext,
    request: &Request,
    host: &str,
) -> Result<Visitor> {
    let identity = &context.identity;
    let sent = request.cookies_named(host_cookie_name(&context.settings));
    let session_cookies: Vec<String> = sent
        .take(COOKIES_MAX)
        .filter_map(|value| identity.tickets.open_host_cookie(value, host))
        .collect();
    let cookies = Cookies {
        session: session_cookies.iter().map(String::as_str).collect(),
        ..Cookies::default()
    };
    identity.sessions.identify_visitor(&cookies).await
}

/// Whether the request has a host cookie that is meant to be read.
pub(super) fn has_host_cookie(request: &Request, settings: &WebSettings, host: &str) -> bool {
    !settings.shares_session_cookie(host) && request.has_cookie(host_cookie_name(settings))
}

/// Applies a re-authentication that this node may have missed, so that the browser is not sent back
/// and forth until it arrives. Other domains do not receive the cookie that marks a recent write.
pub(super) async fn catch_up_with_proof(context: &WebContext, request: &Request, host: &str) {
    if has_host_cookie(request, &context.settings, host) {
        // without a leader, nobody can have authenticated just now
        let _ = Box::pin(context.identity.replica.catch_up()).await;
    }
}

pub(super) fn read_binds(request: &Request, settings: &WebSettings) -> Vec<BindDigest> {
    let sent = request.cookies_named(bind_cookie_name(settings));
    sent.take(COOKIES_MAX).map(BindDigest::of_cookie).collect()
}

/// The bind cookie of a browser. An existing one stays, because other tabs may be waiting for tickets.
pub(super) struct Binding {
    digest: BindDigest,
    new_cookie: Option<String>,
}

impl Binding {
    pub fn of(request: &Request, settings: &WebSettings) -> Self {
        if let Some(value) = request.cookie(bind_cookie_name(settings)) {
            return Self {
                digest: BindDigest::of_cookie(value),
                new_cookie: None,
            };
        }
        let value = random::token::<24>();
        Self {
            digest: BindDigest::of_cookie(&value),
            new_cookie: Some(value),
        }
    }

    /// The URL of the page that returns to `url` with a ticket. If `url` is too long, that of the
    /// sign-in page, which says so and returns to the start page of the service.
    pub fn enter_url(&self, settings: &WebSettings, url: &str, link_bytes_max: usize) -> String {
        let Some(next) = validate_redirect(url, settings).filter(|_| url.len() <= link_bytes_max)
        else {
            return sign_in_url(settings, url, link_bytes_max);
        };
        let path = enter_path(&next, Demand::default());
        format!("{}{}", settings.public_url, self.add_to(&path))
    }

    /// This path of `/enter`, with the request for a ticket.
    pub fn add_to(&self, enter_path: &str) -> String {
        format!("{enter_path}&bind={}", self.digest.encode())
    }

    /// Sets the cookie, unless the browser has it.
    pub fn keep(&self, response: HttpResponse, settings: &WebSettings) -> Result<HttpResponse> {
        let Some(value) = &self.new_cookie else {
            return Ok(response);
        };
        response::set_host_cookie(response, settings, bind_cookie_name(settings), value, None)
    }
}

/// The last step of `/enter`: continues at the validated `next`, with a ticket if the query has `bind`.
///
/// Without `bind`, the host may be an app that has no forward auth, and knows no tickets.
///
/// # Errors
/// Those of [`sojourn_identity::Tickets::issue_for_session`].
pub(crate) fn continue_at(
    context: &WebContext,
    viewer: &Viewer<'_>,
    next: &str,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let tickets = &context.identity.tickets;
    let target = split_url(next).and_then(|url| AccessTarget::parse(url.host, "/", None).ok());
    let Some(target) = target else {
        return response::redirect(next);
    };
    // the proxy has sent the browser here instead of showing our answer, and would do so again
    if is_arrival_url(next) {
        let page = denied_page::proxy_drops_answer(target.host());
        let language = viewer.request.language(settings, viewer.user.as_deref());
        return Ok(denied_page::denied_response(settings, language, &page));
    }
    let takes_ticket = tickets.are_available() && !settings.shares_session_cookie(target.host());
    match BindDigest::parse(viewer.request.parse_query()?.raw("bind")) {
        Some(browser) if takes_ticket => {
            let ticket = tickets.issue_for_session(viewer, target.host(), browser)?;
            response::redirect(&arrival_url(next, &ticket))
        }
        _ => response::redirect(next),
    }
}
