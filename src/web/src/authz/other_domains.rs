//! Other domains: single sign-on for hosts that do not receive the session cookie.
//!
//! 1. Forward auth gives the browser a random bind cookie, and sends it to `/enter` with the digest.
//! 2. `/enter` sends it back to the host with a ticket for its session and that digest.
//! 3. `arrival` exchanges the ticket for the host cookie, which only forward auth reads.
//!
//! The digest need not survive a sign-in: the browser returns to the service, and takes the steps
//! again without seeing a page. A page that passes anonymously would not begin them, so a sign-in
//! returns to it by way of the arrival URL.

use sojourn_access::AccessTarget;
use sojourn_base::error::Result;
use sojourn_base::{limits, random};
use sojourn_identity::{BindDigest, Cookies, Visitor};

use super::arrival_url::{arrival_url, is_arrival_url, sign_in_url};
use super::check::Occasion;
use super::denied_page;
use super::proxy_headers::split_url;
use crate::server::response;
use crate::signin::redirect::{fit_link, validate_redirect};
use crate::{HttpResponse, Request, Viewer, WebContext, WebSettings};

/// Browsers send one cookie of each name. On plain http, other hosts of the domain can add some.
const COOKIES_MAX: usize = 4;

pub(super) fn bind_cookie_name(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-bind"
    } else {
        "sojourn-bind"
    }
}

pub(crate) fn host_cookie_name(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-host"
    } else {
        "sojourn-host"
    }
}

/// Whether people enter the host of this URL with a ticket, and may return to the URL.
pub(super) fn needs_ticket(context: &WebContext, url: &str) -> bool {
    let settings = &context.settings;
    let is_allowed =
        || validate_redirect(fit_link(url, limits::LINK_BYTES_MAX), settings).is_some();
    find_host(url).is_some_and(|it| takes_tickets(context, it.host())) && is_allowed()
}

fn takes_tickets(context: &WebContext, host: &str) -> bool {
    !context.settings.shares_session_cookie(host)
}

fn find_host(url: &str) -> Option<AccessTarget<'_>> {
    AccessTarget::parse(split_url(url)?.host, "/", None).ok()
}

/// Where a sign-in must lead, so that the person reaches the validated `next` as themselves.
///
/// Only a rule that admits strangers shows that the host has forward auth, and knows the arrival URL.
pub(crate) fn return_as_user(context: &WebContext, next: &str) -> String {
    let admits_strangers = |page| context.identity.access.admits_strangers(&page);
    let needs_detour = needs_ticket(context, next)
        && !is_arrival_url(next)
        && AccessTarget::of_url(next).is_ok_and(admits_strangers);
    let detour = needs_detour.then(|| sign_in_url(next));
    let detour = detour.filter(|url| url.len() <= limits::LINK_BYTES_MAX);
    detour.unwrap_or_else(|| next.to_owned())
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
    occasion: Occasion,
) -> Result<Visitor> {
    let identity = &context.identity;
    let confirmed = identity.replica.last_confirmation();
    let session_cookies = open_host_cookies(context, request, host);
    let cookies = Cookies {
        session: session_cookies.iter().map(String::as_str).collect(),
        ..Cookies::default()
    };
    let visitor = if occasion.extends_session() {
        identity.sessions.identify_visitor(&cookies).await?
    } else {
        identity.sessions.peek_visitor(&cookies).await?
    };
    // a node that has caught up meanwhile may have learnt that the key was replaced
    let is_withdrawn = identity.replica.last_confirmation() != confirmed
        && open_host_cookies(context, request, host) != session_cookies;
    Ok(if is_withdrawn {
        Visitor::default()
    } else {
        visitor
    })
}

/// The session cookies inside the request's valid host cookies.
fn open_host_cookies(context: &WebContext, request: &Request, host: &str) -> Vec<String> {
    let sent = request.cookies_named(host_cookie_name(&context.settings));
    sent.take(COOKIES_MAX)
        .filter_map(|value| context.identity.tickets.open_host_cookie(value, host))
        .collect()
}

/// Whether the request has a host cookie that is meant to be read.
pub(super) fn has_host_cookie(request: &Request, settings: &WebSettings, host: &str) -> bool {
    !settings.shares_session_cookie(host) && request.has_cookie(host_cookie_name(settings))
}

/// Applies a re-authentication that this node may have missed, so that the browser is not sent back
/// and forth until it arrives. Other domains do not receive the cookie that marks a recent write.
pub(super) async fn catch_up_with_step_up(context: &WebContext, request: &Request, host: &str) {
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
    let Some(target) = find_host(next) else {
        return response::redirect(next);
    };
    // the proxy has sent the browser here instead of showing our answer, and would do so again
    if is_arrival_url(next) {
        let page = denied_page::proxy_drops_answer(target.host());
        let language = viewer.request.language(settings, viewer.user.as_deref());
        return Ok(denied_page::denied_response(settings, language, &page));
    }
    match BindDigest::parse(viewer.request.parse_query()?.raw("bind")) {
        Some(browser) if takes_tickets(context, target.host()) => {
            let ticket = tickets.issue_for_session(viewer, target.host(), browser)?;
            response::redirect(&arrival_url(next, &ticket))
        }
        _ => response::redirect(&return_as_user(context, next)),
    }
}
