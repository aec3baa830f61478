//! Upload: the body of a request on its way to the upstream.
//!
//! The headers that frame it are derived from the body as hyper has read it, never copied from the
//! client. So the upstream cannot disagree about where the request ends.
//!
//! What no upstream takes is read and discarded for a while. Closing a connection with unread bytes resets
//! it, and the client could lose the response.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use bytes::Bytes;
use http_body_util::BodyExt as _;
use hyper::body::{Body, Frame, Incoming, SizeHint};
use hyper::header::{self, HeaderValue};
use hyper::{Method, Request, Version};
use parking_lot::Mutex;
use sojourn_base::limits::proxy::{LINGER_TIMEOUT, RECHECK_INTERVAL, RESPONSE_TIMEOUT};
use tokio::runtime::Handle;
use tokio::time::{Instant, sleep_until, timeout};

use crate::idle_timeout::UploadWindow;

/// The default is an empty body.
#[derive(Default)]
pub(super) struct Upload {
    /// `None` after its end.
    body: Option<Incoming>,
    /// `None` with HTTP/1, which cannot cancel a body without closing the connection.
    window: Option<Arc<UploadWindow>>,
    progress: UploadProgress,
}

/// How far an upload is. `None` for a request without a body.
#[derive(Clone, Default)]
pub(super) struct UploadProgress(Option<Arc<Mutex<LastChunk>>>);

struct LastChunk {
    at: Instant,
    is_final: bool,
}

/// Turns a client's request into one for HTTP/1.1.
pub(super) fn prepare(request: Request<Incoming>) -> Request<Upload> {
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
        body: has_body.then_some(body),
        window: head.extensions.remove(),
        progress,
    };
    Request::from_parts(head, upload)
}

const CHUNKED: HeaderValue = HeaderValue::from_static("chunked");

impl UploadProgress {
    pub fn is_complete(&self) -> bool {
        self.0.as_ref().is_none_or(|last| last.lock().is_final)
    }

    /// Ready when [`RESPONSE_TIMEOUT`] has passed since the last part of the request.
    ///
    /// Poll it beside a `Recheck` that was created after `started`. It relies on that for its first wake-up,
    /// which saves short requests a timer.
    pub async fn timed_out(&self, started: Instant) {
        poll_fn(|_| {
            if started.elapsed() < RECHECK_INTERVAL {
                return Poll::Pending;
            }
            Poll::Ready(())
        })
        .await;
        sleep_until(started + RESPONSE_TIMEOUT).await;
        self.stalled_for(RESPONSE_TIMEOUT).await;
    }

    /// Ready when no chunk has passed for so long; at once for a request without a body.
    pub async fn stalled_for(&self, limit: Duration) {
        let Some(last) = &self.0 else { return };
        loop {
            let deadline = last.lock().at + limit;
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

impl Upload {
    pub fn progress(&self) -> UploadProgress {
        self.progress.clone()
    }
}

impl Drop for Upload {
    fn drop(&mut self) {
        if self.window.is_none()
            && let Some(mut body) = self.body.take()
            && let Ok(runtime) = Handle::try_current()
        {
            // it also ends with the client's connection, which has one body at a time
            let discard = async move { while let Some(Ok(_)) = body.frame().await {} };
            runtime.spawn(timeout(LINGER_TIMEOUT, discard));
        }
    }
}

impl Body for Upload {
    type Data = Bytes;
    type Error = io::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<io::Result<Frame<Bytes>>>> {
        let is_http2 = self.window.is_some();
        let Some(body) = &mut self.body else {
            return Poll::Ready(None);
        };
        let frame = ready!(Pin::new(&mut *body).poll_frame(cx));
        let frame = frame.transpose().map_err(io::Error::other)?;
        // hyper reports a reset with NO_ERROR as the end of the body
        if is_http2 && frame.is_none() && !body.is_end_stream() {
            return Poll::Ready(Some(Err(io::ErrorKind::UnexpectedEof.into())));
        }
        // trailers end the body and are dropped: some servers add them to the headers
        let frame = frame.filter(Frame::is_data);
        if frame.is_none() || body.is_end_stream() {
            self.body = None;
        }
        if let Some(window) = &self.window
            && let Some(data) = frame.as_ref().and_then(Frame::data_ref)
        {
            window.record_passed_on(data.len());
        }
        self.progress.record(self.body.is_none());
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_none()
    }

    fn size_hint(&self) -> SizeHint {
        self.body
            .as_ref()
            .map_or_else(|| SizeHint::with_exact(0), Body::size_hint)
    }
}
