//! Arrival URL: where a browser brings its ticket, on the host of a service.
//!
//! `other_domains` and `guests` send browsers there, and `arrival` answers them.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::proxy_headers::split_url;
use crate::signin::redirect::origin_of;

pub(super) const ARRIVAL_PATH: &str = "/.sojourn/enter";

/// Encodes little, because proxies limit the length of a URL.
const ENCODED_IN_QUERY: &AsciiSet = &NON_ALPHANUMERIC.remove(b'/').remove(b'-').remove(b'.');

/// The URL at which a browser redeems `ticket`, and then continues at `url`. That must be an
/// absolute URL on the ticket's host.
pub(super) fn arrival_url(url: &str, ticket: &str) -> String {
    let origin = origin_of(url);
    let rest = &url[origin.len()..];
    let slash = if rest.starts_with('/') { "" } else { "/" };
    let to = utf8_percent_encode(rest, ENCODED_IN_QUERY);
    format!("{origin}{ARRIVAL_PATH}?ticket={ticket}&to={slash}{to}")
}

/// Whether this URL is one at which tickets arrive.
pub(super) fn is_arrival_url(url: &str) -> bool {
    split_url(url).is_some_and(|url| url.uri.split(['?', '#']).next() == Some(ARRIVAL_PATH))
}
