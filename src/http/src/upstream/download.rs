//! Download: the body of a response on its way to the client.
//!
//! The upstream is read only as fast as the client reads. If the body breaks off or access is revoked,
//! the client gets an error, and cannot take a part for the whole.

use std::error::Error;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use http_body_util::{BodyExt as _, Either};
use hyper::body::{Body, Frame, Incoming};
use hyper::{Response, header};

use super::pool::Lease;
use super::recheck::Recheck;
use crate::{ResponseBody, complete_body};

/// It has no size hint, which `idle_timeout` would count as memory in use.
struct Download {
    body: Incoming,
    /// `None` after the end of the body.
    lease: Option<Lease>,
    recheck: Recheck,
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
    response.map(|body| {
        if body.is_end_stream() {
            lease.release();
            return complete_body(Bytes::new());
        }
        let download = Download {
            body,
            lease: Some(lease),
            recheck,
        };
        Either::Right(download.boxed_unsync())
    })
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
        let frame = ready!(Pin::new(&mut self.body).poll_frame(cx)).transpose()?;
        let frame = frame.filter(Frame::is_data);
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
