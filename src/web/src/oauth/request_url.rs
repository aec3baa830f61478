//! Request URLs: reads and writes the local URLs that carry an app's authorization request.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use sojourn_base::error::Result;

use crate::server::form::Form;

pub(crate) const RESTART_PATH: &str = "/oauth/restart";

pub(crate) const AUTHORIZE_PATH: &str = "/oauth/authorize";

/// Fields of the form for consent that are not part of the app's request: the prompt, and the
/// button.
pub(crate) const ANSWER_FIELDS: [&str; 2] = ["consent", "answer"];

/// The field of the form that asks before a sign-out. It is not part of the app's request either.
pub(crate) const CONFIRMED: &str = "confirmed";

/// Characters of names and values that are encoded in a query: all but the unreserved ones (RFC
/// 3986, section 2.3).
pub(super) const QUERY: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Parses the query or the form of an app. Only `resource` (RFC 8707, 2) and `audience` (RFC 8693,
/// 2.1) may repeat.
pub(crate) fn parse_parameters(bytes: &[u8]) -> Result<Form> {
    Form::parse_with_repeatable(bytes, &["resource", "audience"])
}

/// The fields of an app's request, if this page is one.
pub(crate) fn parse_authorization(page: &str) -> Option<Form> {
    parse_query_of(AUTHORIZE_PATH, page)
}

pub(crate) fn parse_query_of(path: &str, page: &str) -> Option<Form> {
    let query = page.strip_prefix(path)?.strip_prefix('?')?;
    parse_parameters(query.as_bytes()).ok()
}

pub fn encode_fields(fields: &[(String, String)]) -> String {
    let encode_pair = |(name, value): &(String, String)| {
        format!(
            "{}={}",
            utf8_percent_encode(name, QUERY),
            utf8_percent_encode(value, QUERY)
        )
    };
    fields.iter().map(encode_pair).collect::<Vec<_>>().join("&")
}
