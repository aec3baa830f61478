//! Arrival: forward auth exchanges a ticket for a cookie of the service's host.
//!
//! The browser requests `/.sojourn/enter` on that host. Forward auth answers before any rule applies,
//! and never lets the request pass, so the proxy needs no route to Sojourn and the service sees no
//! ticket. The path is fixed: otherwise an attacker could send a victim's ticket to a page that leaks it.

use hyper::StatusCode;
use sojourn_base::config::Demand;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::keys::GuestArrival;
use sojourn_identity::{Arrival, Event};

use super::arrival_url::{ARRIVAL_PATH, ArrivalQuery, retry_url};
use super::check::Check;
use super::denied_page::{self, AccessDeniedPage};
use super::dialect::ProxyDialect;
use super::guest_cookies;
use super::other_domains::{Binding, host_cookie_name, needs_ticket, read_binds};
use super::referral::{Missing, redirect, requested_sign_in_page, with_location};
use crate::server::read_your_writes::may_miss_write;
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::{HttpResponse, ProblemDetails};

/// Answers a proxy that asks about [`ARRIVAL_PATH`].
pub(super) async fn receive(check: &Check<'_>) -> Result<HttpResponse> {
    let Check {
        context, request, ..
    } = *check;
    if may_miss_write(context, request) {
        context.identity.replica.catch_up().await?;
    }
    let settings = &context.settings;
    let query = ArrivalQuery::parse(check.original.query());
    let to = check.original.url_of(&query.to, settings);
    if !is_shown_to_browser(check) {
        return leave_ticket_unused(check, &query, &to);
    }
    let host = check.host();
    let binds = read_binds(request, settings);
    if query.is_retry && binds.is_empty() {
        return Ok(show(check, &denied_page::cookies_missing(host)));
    }
    let onward = || {
        if query.signs_in && needs_ticket(context, &to) {
            fetch_ticket(check, &to)
        } else {
            redirect(&to)
        }
    };
    let identity = &context.identity;
    let arrival = match identity.tickets.redeem(&query.ticket, host, &binds).await {
        // the link has failed since the ticket was issued; the next one needs no leader
        Err(_) if identity.replica.serves_alone() => {
            return Binding::of(request, settings).keep(redirect(&to)?, settings);
        }
        arrival => arrival?,
    };
    match arrival {
        Arrival::Session {
            host_cookie,
            max_age_secs,
        } => {
            let name = host_cookie_name(settings);
            response::set_host_cookie(redirect(&to)?, settings, name, &host_cookie, max_age_secs)
        }
        Arrival::GuestLink(digest) => {
            let cookies = guest_cookies::list(request, settings);
            let (address, for_rules) = (request.client_address, check.address_for_rules());
            let keys = &identity.keys;
            match keys
                .admit_guest(digest, &cookies, address, for_rules)
                .await?
            {
                GuestArrival::Admitted(cookie) => guest_cookies::set(onward()?, settings, &cookie),
                // the page says why
                GuestArrival::Refused => onward(),
                GuestArrival::UsedUp => Ok(show(check, &denied_page::guest_link_used_up())),
            }
        }
        // the cookie may have been set for another spelling of the host, such as with a final dot
        Arrival::CookiesMissing => {
            Binding::of(request, settings).keep(redirect(&retry_url(&to))?, settings)
        }
        Arrival::Misdirected => {
            let event = Event::TicketMisdirected(host, request.client_address);
            identity.security_log.report_limited(event, "ticket");
            redirect(&to)
        }
        Arrival::Invalid if query.signs_in => onward(),
        // the steps begin again; `sojourn doctor` sees by the cookie that the proxy passes it on
        Arrival::Invalid => Binding::of(request, settings).keep(redirect(&to)?, settings),
    }
}

fn is_shown_to_browser(check: &Check<'_>) -> bool {
    match check.dialect {
        ProxyDialect::ForwardAuth => true,
        ProxyDialect::Verify => requested_sign_in_page(check, "").is_some(),
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => false,
    }
}

/// Sends the browser for a ticket, with which it returns to `url`.
fn fetch_ticket(check: &Check<'_>, url: &str) -> Result<HttpResponse> {
    let settings = &check.context.settings;
    let binding = Binding::of(check.request, settings);
    let path = Missing::SignIn.path(settings, url, Some(&binding), limits::LINK_BYTES_MAX);
    let response = redirect(&format!("{}{path}", settings.public_url))?;
    binding.keep(response, settings)
}

/// The answer for nginx, which reads only the status. Our example then asks `forward-auth`, and shows
/// that answer. Other configurations follow `Location`: with a ticket to a page that explains what is
/// missing, and after a sign-in to the page `to`, which passes without one.
fn leave_ticket_unused(check: &Check<'_>, query: &ArrivalQuery, to: &str) -> Result<HttpResponse> {
    let detail = "Not signed in. The proxy must ask /api/authz/forward-auth about this request, and \
                  send that response to the browser.";
    let response = ProblemDetails::new(StatusCode::UNAUTHORIZED, detail).to_json();
    if query.signs_in && query.ticket.is_empty() {
        return with_location(response, to);
    }
    let settings = &check.context.settings;
    let arrival = check.original.url_of(ARRIVAL_PATH, settings);
    let path = enter_path(&arrival, Demand::default());
    with_location(response, &format!("{}{path}", settings.public_url))
}

fn show(check: &Check<'_>, page: &AccessDeniedPage) -> HttpResponse {
    let settings = &check.context.settings;
    denied_page::denied_response(settings, check.request.language(settings, None), page)
}
