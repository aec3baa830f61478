//! Download: the body of a response on its way to the client.
//!
//! The upstream is read only as fast as the client reads. If the body breaks off or access is revoked,
//! the client gets an error, and cannot take a part for the whole.

use std::error::Error;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Either};
use hyper::Response;
use hyper::body::{Body, Frame, Incoming};
use hyper::header::{self, HeaderMap, HeaderValue};

use super::lease::Lease;
use super::recheck::Recheck;
use crate::{ResponseBody, complete_body};

/// It has no size hint, which `idle_timeout` would count as memory in use.
struct Download {
    body: Incoming,
    /// `None` after the end of the body.
    lease: Option<Lease>,
    recheck: Recheck,
    /// Why the body has broken off. It waits for one poll, in which hyper sends what came before.
    failure: Option<hyper::Error>,
}

/// Turns an upstream's response into one for the client.
pub(super) fn prepare(
    mut response: Response<Incoming>,
    lease: Lease,
    recheck: Recheck,
) -> Response<ResponseBody> {
    let headers = response.headers_mut();
    // chunks outrank a length (RFC 9112, section 6.3)
    if headers.remove(header::TRANSFER_ENCODING).is_some() {
        headers.remove(header::CONTENT_LENGTH);
    }
    merge_lengths(headers);
    response.map(|body| {
        if body.is_end_stream() {
            lease.release();
            return complete_body(Bytes::new());
        }
        let download = Download {
            body,
            lease: Some(lease),
            recheck,
            failure: None,
        };
        Either::Right(download.boxed_unsync())
    })
}

/// Leaves one length where the upstream repeats it (RFC 9110, section 8.6).
fn merge_lengths(headers: &mut HeaderMap) {
    let lines = headers.get_all(header::CONTENT_LENGTH).iter();
    let mut lengths = lines.flat_map(|line| line.as_bytes().split(|byte| *byte == b','));
    // if the response has a body, hyper has checked that all are equal
    let repeated = lengths.nth(1).map(<[u8]>::trim_ascii);
    if let Some(Ok(length)) = repeated.map(HeaderValue::from_bytes) {
        headers.insert(header::CONTENT_LENGTH, length);
    }
}

impl Download {
    fn poll_upstream(&mut self, cx: &mut Context<'_>) -> Poll<Option<hyper::Result<Frame<Bytes>>>> {
        let mut body = Pin::new(&mut self.body);
        match &mut self.lease {
            Some(Lease::Sent(connection, _)) => {
                connection.poll_with(cx, |cx| body.as_mut().poll_frame(cx))
            }
            Some(Lease::Uploading(_)) => body.poll_frame(cx),
            None => Poll::Ready(None),
        }
    }
}

impl Body for Download {
    type Data = Bytes;
    type Error = Box<dyn Error + Send + Sync>;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, Self::Error>>> {
        if !ready!(self.recheck.poll_is_allowed(cx)) {
            return Poll::Ready(Some(Err("access was revoked".into())));
        }
        if let Some(error) = self.failure.take() {
            return Poll::Ready(Some(Err(error.into())));
        }
        let frame = match ready!(self.poll_upstream(cx)).transpose() {
            Ok(frame) => frame.filter(Frame::is_data),
            Err(error) => {
                self.failure = Some(error);
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
        };
        if (frame.is_none() || self.body.is_end_stream())
            && let Some(lease) = self.lease.take()
        {
            lease.release();
        }
        Poll::Ready(frame.map(Ok))
    }

    fn is_end_stream(&self) -> bool {
        self.lease.is_none()
    }
}
