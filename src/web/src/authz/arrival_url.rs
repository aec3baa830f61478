//! Arrival URL: where a browser brings its ticket, or asks for one, on the host of a service.
//!
//! `other_domains` and `guests` send browsers there, and `arrival` answers them.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::proxy_headers::split_url;
use crate::server::form::Form;
use crate::url_origin::origin_of;

pub(super) const ARRIVAL_PATH: &str = "/.sojourn/enter";

/// Encodes little, because proxies limit the length of a URL.
const ENCODED_IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.');

/// The query of an arrival URL.
pub(super) struct ArrivalQuery {
    /// May be empty.
    pub ticket: String,
    /// The path and query on the same host at which the browser continues.
    pub to: String,
    /// Whether the browser first fetches the host cookie.
    pub signs_in: bool,
    /// Whether the browser has just been given the bind cookie, after it brought a ticket without one.
    pub is_retry: bool,
}

impl ArrivalQuery {
    /// An unreadable query is like an invalid ticket.
    pub fn parse(query: &str) -> Self {
        let form = Form::parse(query.as_bytes()).ok();
        let field = |name| form.as_ref().map_or("", |form| form.raw(name));
        let has_field = |name| form.as_ref().is_some_and(|form| form.has_field(name));
        Self {
            ticket: field("ticket").to_owned(),
            to: plain_path(field("to")).to_owned(),
            signs_in: has_field("sign_in"),
            is_retry: has_field("retry"),
        }
    }
}

/// The URL at which a browser redeems `ticket`, and then continues at `url`. That must be an
/// absolute URL on the ticket's host.
pub(super) fn arrival_url(url: &str, ticket: &str) -> String {
    write_url(url, &format!("ticket={ticket}&"))
}

/// The URL at which a browser asks for the host cookie, and then continues at `url`.
pub(crate) fn sign_in_url(url: &str) -> String {
    with_sign_in(&write_url(url, ""))
}

/// Like [`sign_in_url`], for a browser that may keep no cookies.
pub(super) fn retry_url(url: &str) -> String {
    format!("{}&retry", sign_in_url(url))
}

/// This arrival URL, at which the browser also asks for the host cookie.
pub(super) fn with_sign_in(arrival_url: &str) -> String {
    format!("{arrival_url}&sign_in")
}

fn write_url(url: &str, first_parameters: &str) -> String {
    let origin = origin_of(url);
    let rest = &url[origin.len()..];
    let slash = if rest.starts_with('/') { "" } else { "/" };
    let to = utf8_percent_encode(rest, ENCODED_IN_QUERY);
    format!("{origin}{ARRIVAL_PATH}?{first_parameters}to={slash}{to}")
}

/// Whether this URL is one at which tickets arrive.
pub(super) fn is_arrival_url(url: &str) -> bool {
    split_url(url).is_some_and(|url| url.uri.split(['?', '#']).next() == Some(ARRIVAL_PATH))
}

/// The page at which a browser ends that is sent to `url`. Reverses [`sign_in_url`].
pub(crate) fn final_page(url: &str) -> String {
    let query = url.split_once('?').filter(|_| is_arrival_url(url));
    let query = query.map(|(_, query)| ArrivalQuery::parse(query));
    match query.filter(|it| it.signs_in) {
        Some(query) => format!("{}{}", origin_of(url), query.to),
        None => url.to_owned(),
    }
}

/// `to` if it can only be read as a path on the same host, and otherwise the start page.
///
/// It may begin with `//`, because browsers get it only behind the scheme and host.
fn plain_path(to: &str) -> &str {
    let has_safe_characters = to.bytes().all(|b| b.is_ascii_graphic() && b != b'\\');
    // with a further ticket in `to`, one link could fill a browser with cookies
    let path = to.split(['?', '#']).next().unwrap_or_default();
    let path = percent_decode_str(path).decode_utf8_lossy();
    let is_chained = path.to_ascii_lowercase().contains("/.sojourn/");
    if has_safe_characters && to.starts_with('/') && !is_chained {
        to
    } else {
        "/"
    }
}
