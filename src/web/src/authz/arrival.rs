//! Arrival: forward auth exchanges a ticket for a cookie of the service's host.
//!
//! The browser requests `/.sojourn/enter` on that host. Forward auth answers before any rule applies,
//! and never lets the request pass, so the proxy needs no route to Sojourn and the service sees no
//! ticket. The path is fixed: otherwise an attacker could send a victim's ticket to a page that leaks it.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_identity::{Arrival, Event};

use super::arrival_url::ARRIVAL_PATH;
use super::original_request::OriginalRequest;
use super::other_domains::{self, host_cookie_name};
use super::{ProxyDialect, denied_page, guests, requested_sign_in_page};
use crate::server::form::Form;
use crate::server::response;
use crate::signin::enter_link::enter_path;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

/// Answers a proxy that asks about [`ARRIVAL_PATH`]. Query of the original request: `ticket`, `to`.
pub(super) async fn receive(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let is_shown_to_browser = match dialect {
        ProxyDialect::ForwardAuth => true,
        ProxyDialect::Verify => requested_sign_in_page(context, request, "").is_some(),
        ProxyDialect::AuthRequest | ProxyDialect::OAuth2 => false,
    };
    if !is_shown_to_browser {
        return leave_ticket_unused(context, original);
    }
    // an unreadable query is answered like an invalid ticket
    let query = Form::parse(original.query().as_bytes()).ok();
    let field = |name| query.as_ref().map_or("", |query| query.raw(name));
    let to = original.url_of(plain_path(field("to")), settings);
    let host = original.target.host();
    let binds = other_domains::read_binds(request, settings);
    let tickets = &context.identity.tickets;
    match tickets.redeem(field("ticket"), host, &binds).await? {
        Arrival::Session {
            host_cookie,
            max_age_secs,
        } => {
            let name = host_cookie_name(settings);
            response::set_host_cookie(redirect(&to)?, settings, name, &host_cookie, max_age_secs)
        }
        Arrival::Guest {
            link_id,
            cookie,
            max_age_secs,
        } => {
            let name = format!("{}{link_id}", guests::cookie_prefix(settings));
            response::set_host_cookie(redirect(&to)?, settings, &name, &cookie, Some(max_age_secs))
        }
        Arrival::CookiesMissing => Ok(denied_page::denied_response(
            settings,
            request.language(settings, None),
            &denied_page::cookies_missing(host),
        )),
        Arrival::Misdirected => {
            let event = Event::TicketMisdirected(host, request.client_address);
            let security_log = &context.identity.security_log;
            security_log.report_limited(event, "ticket");
            redirect(&to)
        }
        // the steps begin again; `sojourn doctor` sees by the cookie that the proxy passes it on
        Arrival::Invalid => {
            other_domains::Binding::of(request, settings).keep(redirect(&to)?, settings)
        }
    }
}

/// The answer for nginx, which reads only the status. Our example then asks `forward-auth`, and shows
/// that answer. Other configurations follow `Location` to a page that explains what is missing.
fn leave_ticket_unused(
    context: &WebContext,
    original: &OriginalRequest<'_>,
) -> Result<HttpResponse> {
    let settings = &context.settings;
    let path = enter_path(&original.url_of(ARRIVAL_PATH, settings), Demand::default());
    let page = format!("{}{path}", settings.public_url);
    let detail = "Not signed in. The proxy must ask /api/authz/forward-auth about this request, and \
                  send that response to the browser.";
    let response = ProblemDetails::new(StatusCode::UNAUTHORIZED, detail).to_json();
    with_location(response, &page)
}

/// `to` if it can only be read as a path on the same host, and otherwise the start page.
fn plain_path(to: &str) -> &str {
    let has_safe_characters = to.bytes().all(|b| b.is_ascii_graphic() && b != b'\\');
    // with a further ticket in `to`, one link could fill a browser with cookies
    let path = to.split(['?', '#']).next().unwrap_or_default();
    let path = percent_encoding::percent_decode_str(path).decode_utf8_lossy();
    let is_chained = path.to_ascii_lowercase().contains("/.sojourn/");
    if has_safe_characters && to.starts_with('/') && !to.starts_with("//") && !is_chained {
        to
    } else {
        "/"
    }
}

/// `url` must be absolute: Traefik resolves a path against the address of this node.
fn redirect(url: &str) -> Result<HttpResponse> {
    with_location(response::empty(StatusCode::FOUND), url)
}

fn with_location(mut response: HttpResponse, url: &str) -> Result<HttpResponse> {
    let location = HeaderValue::from_str(url)
        .map_err(|e| Error::internal("cannot write a URL as a header", e))?;
    response.headers_mut().insert(header::LOCATION, location);
    Ok(response)
}
