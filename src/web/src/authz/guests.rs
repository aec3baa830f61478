//! Guests: the page of a guest link, and the cookie by which forward auth recognizes a guest.
//!
//! The button on the page leads to the service's host with a ticket, which `arrival` exchanges for
//! the cookie. Each link has a cookie of its own, so a second link does not replace the first.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_identity::access::{AccessDecision, AccessTarget};
use sojourn_identity::keys::ValidKey;

use super::arrival_url::arrival_url;
use super::original_request::OriginalRequest;
use super::{ProxyDialect, keys};
use crate::layout::time_format::DisplayTime;
use crate::oauth::MessagePage;
use crate::oauth::departure::redirect_to_origin;
use crate::server::route::pages;
use crate::signin::redirect::validate_redirect;
use crate::{HttpResponse, Page, Request, Route, Viewer, WebContext, WebSettings};

pub(crate) fn routes() -> Vec<Route> {
    pages! {
        GET "/pass/{secret}" => show_link(anyone);
        POST "/pass/{secret}" => use_link(anyone);
    }
}

/// Checks that a new guest link can lead to this URL. `identity` refuses malformed ones.
///
/// # Errors
/// `Invalid` if browsers may not be redirected there.
pub fn check_destination(settings: &WebSettings, url: &str, is_own: bool) -> Result<()> {
    let url = url.trim();
    if AccessTarget::of_url(url).is_ok() && validate_redirect(url, settings).is_none() {
        return Err(Error::Invalid {
            field: "url",
            message: text!("refusal-guest-link-destination", own = is_own),
        });
    }
    Ok(())
}

#[derive(Serialize)]
struct GuestPage {
    path: String,
    host: String,
    /// The validated URL to which the link leads.
    url: String,
    uses_left: u32,
    ends: Option<DisplayTime>,
}

impl Page for GuestPage {
    const TEMPLATE: &'static str = "guest.html";
}

impl GuestPage {
    fn show(&self, viewer: &Viewer<'_>) -> Result<HttpResponse> {
        if self.uses_left == 0 {
            viewer.show_as(StatusCode::GONE, self)
        } else {
            viewer.show(self)
        }
    }
}

/// The link in the request's path, and its page; `None` if it does not work.
async fn find_link(
    context: &WebContext,
    viewer: &Viewer<'_>,
) -> Result<Option<(ValidKey, GuestPage)>> {
    let keys = &context.identity.keys;
    let link = keys.find_guest_link(viewer.request.param("secret")).await?;
    Ok(link.and_then(|link| {
        let details = keys.describe(&link);
        let guest_link = details.guest_link?;
        let page = GuestPage {
            path: viewer.request.path.clone(),
            host: link.host().to_owned(),
            url: validate_redirect(&guest_link.url, &context.settings)?,
            uses_left: guest_link.uses_left,
            ends: details.expires_at.map(DisplayTime::date_and_time),
        };
        Some((link, page))
    }))
}

/// `GET /pass/{secret}`
async fn show_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    match find_link(context, viewer).await? {
        Some((_, page)) => page.show(viewer),
        None => show_invalid_link(viewer),
    }
}

/// `POST /pass/{secret}`: takes a use.
async fn use_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let Some((link, page)) = find_link(context, viewer).await? else {
        return show_invalid_link(viewer);
    };
    let keys = &context.identity.keys;
    if let Some(ticket) = keys.use_guest_link(&link, viewer.client.address).await? {
        return redirect_to_origin(viewer, &arrival_url(&page.url, &ticket));
    }
    GuestPage {
        uses_left: 0,
        ..page
    }
    .show(viewer)
}

fn show_invalid_link(viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = MessagePage {
        title: text!("guest-invalid-title"),
        text: text!("guest-invalid-text"),
        ..MessagePage::default()
    };
    viewer.show_as(StatusCode::NOT_FOUND, &page)
}

/// The name of a guest's cookie, before the id of the link.
pub(super) fn cookie_prefix(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-pass-"
    } else {
        "sojourn-pass-"
    }
}

/// Whether the cookie of a guest link lets the request pass.
pub(super) async fn admits(
    context: &WebContext,
    request: &Request,
    original: &OriginalRequest<'_>,
    dialect: ProxyDialect,
) -> Result<bool> {
    let identity = &context.identity;
    let cookies = list_cookies(request, &context.settings);
    // it begins with a GET, but can then write. Proxies remove `Upgrade` from their checks
    let is_websocket = ["sec-websocket-key", "sec-websocket-version"]
        .iter()
        .any(|name| request.headers.contains_key(*name));
    // browsers send the newest last
    for cookie in cookies.into_iter().rev().take(limits::GUEST_COOKIES_MAX) {
        let link = identity
            .keys
            .find_guest(cookie, original.target.host())
            .await?;
        if let Some(link) = link
            && !(is_websocket && link.is_read_only())
            && keys::decide(context, request, original, dialect, Some(&link))
                <= AccessDecision::PassAnonymous
        {
            identity.keys.note_use(&link, request.client_address);
            return Ok(true);
        }
    }
    Ok(false)
}

fn list_cookies<'r>(request: &'r Request, settings: &WebSettings) -> Vec<&'r str> {
    let prefix = cookie_prefix(settings).as_bytes();
    let pairs = request
        .cookie_pairs()
        .filter(|pair| pair.starts_with(prefix));
    let values = pairs.filter_map(|pair| Some(str::from_utf8(pair).ok()?.split_once('=')?.1));
    values.collect()
}
