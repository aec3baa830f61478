//! Head limit: refuses a request of HTTP/1 whose head is too long.
//!
//! hyper refuses only a head that is still incomplete when its buffer is full, and that buffer can grow
//! to twice the limit. It has an exact limit too, but the builder that also serves HTTP/2 cannot set it.

use bytes::Bytes;
use hyper::header::{self, HeaderValue};
use hyper::{Request, Response, StatusCode};
use sojourn_base::limits::HEADER_BYTES_MAX;

use super::{ResponseBody, complete_body};

/// Counts the target and the header lines.
pub(super) fn is_head_too_long<B>(request: &Request<B>) -> bool {
    let target = request.uri().path_and_query();
    let target_bytes = target.map_or(0, |target| target.as_str().len());
    let lines = request.headers().iter();
    let header_bytes: usize = lines
        .map(|(name, value)| name.as_str().len() + ": \r\n".len() + value.len())
        .sum();
    target_bytes + header_bytes > HEADER_BYTES_MAX
}

/// The same response as hyper's own.
pub(super) fn refuse_long_head() -> Response<ResponseBody> {
    let mut response = Response::new(complete_body(Bytes::new()));
    *response.status_mut() = StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE;
    let headers = response.headers_mut();
    headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    response
}
