//! Upload: the body of a request on its way to the upstream.
//!
//! The headers that frame it are derived from the body as hyper has read it, never copied from the
//! client. So the upstream cannot disagree about where the request ends.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use hyper::header::{self, HeaderValue};
use hyper::{Method, Request, Version};
use parking_lot::Mutex;
use sojourn_base::limits::proxy::RESPONSE_TIMEOUT;
use tokio::time::{Instant, sleep, sleep_until};

pub(super) struct Upload {
    body: Incoming,
    progress: UploadProgress,
}

/// How far an upload is. `None` for a request without a body.
#[derive(Clone)]
pub(super) struct UploadProgress(Option<Arc<Mutex<LastChunk>>>);

struct LastChunk {
    at: Instant,
    is_final: bool,
}

/// Turns a client's request into one for HTTP/1.1.
pub(super) fn prepare(request: Request<Incoming>) -> (Request<Upload>, UploadProgress) {
    let (mut head, body) = request.into_parts();
    head.version = Version::HTTP_11;
    let headers = &mut head.headers;
    let had_length = headers.remove(header::CONTENT_LENGTH).is_some();
    headers.remove(header::TRANSFER_ENCODING);
    let has_body = !body.is_end_stream();
    let length = if has_body {
        body.size_hint().exact()
    } else {
        Some(0)
    };
    // some servers answer these with 411 unless they have a length
    let expects_body = matches!(head.method, Method::POST | Method::PUT | Method::PATCH);
    match length {
        Some(0) if !had_length && !expects_body => {}
        Some(length) => _ = headers.insert(header::CONTENT_LENGTH, length.into()),
        None => _ = headers.insert(header::TRANSFER_ENCODING, CHUNKED),
    }
    if has_body && !expects_body {
        // a server that ignores this body would take it for the next request
        headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
    }
    let progress = UploadProgress(has_body.then(|| {
        Arc::new(Mutex::new(LastChunk {
            at: Instant::now(),
            is_final: false,
        }))
    }));
    let upload = Upload {
        body,
        progress: progress.clone(),
    };
    (Request::from_parts(head, upload), progress)
}

const CHUNKED: HeaderValue = HeaderValue::from_static("chunked");

impl UploadProgress {
    pub fn is_complete(&self) -> bool {
        self.0.as_ref().is_none_or(|last| last.lock().is_final)
    }

    /// Ready when [`RESPONSE_TIMEOUT`] has passed since the last part of the request.
    pub async fn timed_out(&self) {
        let Some(last) = &self.0 else {
            return sleep(RESPONSE_TIMEOUT).await;
        };
        loop {
            let deadline = last.lock().at + RESPONSE_TIMEOUT;
            if deadline <= Instant::now() {
                return;
            }
            sleep_until(deadline).await;
        }
    }

    fn record(&self, is_final: bool) {
        if let Some(last) = &self.0 {
            let at = Instant::now();
            *last.lock() = LastChunk { at, is_final };
        }
    }
}

impl Body for Upload {
    type Data = Bytes;
    type Error = hyper::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        let frame = ready!(Pin::new(&mut self.body).poll_frame(cx)).transpose()?;
        // trailers end the body and are dropped: some servers add them to the headers
        let frame = frame.filter(Frame::is_data);
        self.progress
            .record(frame.is_none() || self.body.is_end_stream());
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
