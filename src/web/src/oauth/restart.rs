//! Restart: leads people to an app's own address, where it begins a new request.
//!
//! An app accepts the answer to its request only in the browser that began it, and not for long. So
//! a mail, which people may open anywhere and at any time, never contains that request.

use sojourn_base::error::Result;

use super::departure::redirect_to_origin;
use crate::layout::app_link::validate_app_url;
use crate::server::response;
use crate::{HttpResponse, Viewer, WebContext};

/// `GET /oauth/restart`. Query: `client_id`; `at` (one of the app's origins) or `page` (a URL at an
/// app's origin). Leads to the start page if the app is unknown, or runs on the person's device.
pub async fn restart(context: &WebContext, viewer: &Viewer<'_>) -> Result<HttpResponse> {
    let query = viewer.request.parse_query()?;
    if let Some(page) = validate_app_url(query.raw("page"), &context.settings) {
        return redirect_to_origin(viewer, &page);
    }
    let origin = context
        .identity
        .oauth
        .find_app_origin(query.raw("client_id"), query.raw("at"))
        .await?;
    match origin {
        Some(origin) => redirect_to_origin(viewer, &format!("{origin}/")),
        None => response::redirect("/"),
    }
}
