//! Guest cookies: those by which forward auth recognizes a guest.
//!
//! Each link has a cookie of its own, so a second link does not replace the first.

use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_identity::NewGuestCookie;

use crate::server::response;
use crate::{HttpResponse, Request, WebSettings};

/// The name of a guest's cookie, before the id of the link.
pub(super) fn name_prefix(settings: &WebSettings) -> &'static str {
    if settings.is_https {
        "__Host-sojourn-pass-"
    } else {
        "sojourn-pass-"
    }
}

pub(super) fn set(
    response: HttpResponse,
    settings: &WebSettings,
    cookie: &NewGuestCookie,
) -> Result<HttpResponse> {
    let name = format!("{}{}", name_prefix(settings), cookie.link_id);
    let max_age_secs = Some(cookie.max_age_secs);
    response::set_host_cookie(response, settings, &name, &cookie.value, max_age_secs)
}

/// The values of the request's newest guest cookies, the newest first.
pub(super) fn list<'r>(request: &'r Request, settings: &WebSettings) -> Vec<&'r str> {
    let prefix = name_prefix(settings).as_bytes();
    let pairs = request
        .cookie_pairs()
        .filter(|pair| pair.starts_with(prefix));
    let values = pairs.filter_map(|pair| Some(str::from_utf8(pair).ok()?.split_once('=')?.1));
    let mut values: Vec<_> = values.collect();
    // browsers send the newest last
    values.reverse();
    values.truncate(limits::GUEST_COOKIES_MAX);
    values
}
