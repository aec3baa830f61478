//! Endless responses: event streams and camera streams end as soon as their listener stops.
//!
//! They never finish by themselves, so waiting for them would only keep the port closed for longer.
//! Both formats delimit their parts, so a client can tell if the last one is incomplete.

use futures_util::StreamExt as _;
use http_body_util::{BodyExt as _, BodyStream, Either, StreamBody};
use hyper::Response;
use hyper::header::{self, HeaderMap};
use tokio::sync::watch;

use super::ResponseBody;

const MEDIA_TYPES: [&str; 2] = ["text/event-stream", "multipart/x-mixed-replace"];
const JSON_STREAM_TYPES: [&str; 5] = [
    "application/x-ndjson",
    "application/ndjson",
    "application/jsonl",
    "application/json-seq",
    "application/stream+json",
];

/// Whether an exchange finishes by itself.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Ending {
    #[default]
    Finite,
    /// A stream of JSON lines, which may be an export or a feed.
    Unknown,
    /// A WebSocket or an event stream, which its client can reopen.
    Endless,
}

/// Makes an endless response end when the sender of `stopped` is dropped. Others pass unchanged.
pub fn end_at_stop(
    response: Response<ResponseBody>,
    stopped: &watch::Receiver<()>,
) -> Response<ResponseBody> {
    if matches!(response.body(), Either::Left(_)) || !is_endless(response.headers()) {
        return response;
    }
    let mut stopped = stopped.clone();
    let stop = async move { while stopped.changed().await.is_ok() {} };
    response.map(|body| {
        let frames = BodyStream::new(body).take_until(stop);
        Either::Right(StreamBody::new(frames).boxed_unsync())
    })
}

/// Whether a response to a GET with these headers never finishes by itself.
pub fn is_endless(headers: &HeaderMap) -> bool {
    find_ending(headers) == Ending::Endless
}

/// How a response to a GET with these headers ends.
pub fn find_ending(headers: &HeaderMap) -> Ending {
    if headers.contains_key(header::CONTENT_LENGTH) {
        return Ending::Finite;
    }
    let content_type = headers.get(header::CONTENT_TYPE);
    let media_type = content_type.and_then(|value| value.to_str().ok()?.split(';').next());
    let media_type = media_type.unwrap_or_default().trim();
    let is_same = |known: &&str| known.eq_ignore_ascii_case(media_type);
    if MEDIA_TYPES.iter().any(is_same) {
        Ending::Endless
    } else if JSON_STREAM_TYPES.iter().any(is_same) {
        Ending::Unknown
    } else {
        Ending::Finite
    }
}
