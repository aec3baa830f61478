//! Guests: the page of a guest link.
//!
//! Its button leads to the service's host with a ticket, which `arrival` exchanges for a cookie.

use hyper::StatusCode;
use serde::Serialize;
use sojourn_access::{AccessTarget, encode_typed_url};
use sojourn_base::config::Demand;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_identity::keys::ValidKey;

use super::arrival_url::{arrival_url, with_sign_in};
use super::other_domains::needs_ticket;
use crate::layout::time_format::DisplayTime;
use crate::oauth::MessagePage;
use crate::oauth::departure::redirect_to_origin;
use crate::server::route::pages;
use crate::signin::enter::find_unmet_demand;
use crate::signin::redirect::validate_redirect;
use crate::{HttpResponse, Page, Route, Viewer, WebContext, WebSettings};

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
    let url = &encode_typed_url(url);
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

/// `POST /pass/{secret}`
async fn use_link(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let Some((link, page)) = find_link(context, viewer).await? else {
        return show_invalid_link(viewer);
    };
    let keys = &context.identity.keys;
    let Some(ticket) = keys.issue_guest_ticket(&link)? else {
        let used_up = GuestPage {
            uses_left: 0,
            ..page
        };
        return used_up.show(viewer);
    };
    let arrival = arrival_url(&page.url, &ticket);
    // with only the guest's cookie, the host would never ask who this is
    let enters_as_user = viewer.is_owner()
        && needs_ticket(context, &page.url)
        && find_unmet_demand(context, viewer, &page.url, Demand::default())?.is_none();
    if enters_as_user {
        redirect_to_origin(viewer, &with_sign_in(&arrival))
    } else {
        redirect_to_origin(viewer, &arrival)
    }
}

fn show_invalid_link(viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let page = MessagePage {
        title: text!("guest-invalid-title"),
        text: text!("guest-invalid-text"),
        ..MessagePage::default()
    };
    viewer.show_as(StatusCode::NOT_FOUND, &page)
}
