//! Tracked body: a response body that reports its progress and its unsent bytes to the connection's
//! activity.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::task::{Context, Poll};

use bytes::Bytes;
use hyper::body::{Body, Frame, SizeHint};
use sojourn_base::limits::UNSENT_BYTES_MAX;

use super::{ActiveRequest, ConnectionActivity};
use crate::stalled_streams::{self, Awaited};

/// Approximate memory of an unfinished HTTP/2 response besides its body.
const RESPONSE_OVERHEAD_BYTES: usize = 4 << 10;
/// Smaller chunks are not counted: the overhead covers them.
const COUNTED_CHUNK_BYTES_MIN: usize = 1 << 10;
/// Smaller HTTP/1 responses are not counted, which saves an allocation: a connection sends one at a time.
const COUNTED_HTTP1_BYTES_MIN: usize = 8 << 10;

/// The body of a response. Its request stays in flight until the body is sent.
pub struct TrackedBody<B> {
    body: B,
    awaited: Awaited,
    reservation: UnsentReservation,
    _active_request: ActiveRequest,
}

/// Bytes that a connection holds, counted until dropped.
pub(super) struct UnsentReservation {
    activity: Arc<ConnectionActivity>,
    bytes: usize,
}

impl UnsentReservation {
    pub fn new(activity: Arc<ConnectionActivity>, bytes: usize) -> Self {
        if bytes > 0 {
            activity.unsent_bytes.fetch_add(bytes, Relaxed);
            if activity.listener_unsent.bytes.fetch_add(bytes, Relaxed) + bytes > UNSENT_BYTES_MAX {
                activity.listener_unsent.limit_exceeded.notify_one();
            }
        }
        Self { activity, bytes }
    }

    /// Splits off up to `bytes`.
    fn split(&mut self, bytes: usize) -> Self {
        let remaining = self.bytes.saturating_sub(bytes);
        let part = Self {
            activity: self.activity.clone(),
            bytes: self.bytes - remaining,
        };
        self.bytes = remaining;
        part
    }
}

impl Drop for UnsentReservation {
    fn drop(&mut self) {
        if self.bytes > 0 {
            self.activity.unsent_bytes.fetch_sub(self.bytes, Relaxed);
            self.activity
                .listener_unsent
                .bytes
                .fetch_sub(self.bytes, Relaxed);
        }
    }
}

/// A chunk of a response. hyper keeps it until it is written to the connection.
struct CountedChunk {
    data: Bytes,
    reservation: UnsentReservation,
}

impl Drop for CountedChunk {
    fn drop(&mut self) {
        let activity = &self.reservation.activity;
        activity.unsent_chunks.fetch_sub(1, Relaxed);
        let streamed = self.data.len() - self.reservation.bytes;
        activity.buffers.streamed.fetch_sub(streamed, Relaxed);
    }
}

impl AsRef<[u8]> for CountedChunk {
    fn as_ref(&self) -> &[u8] {
        &self.data
    }
}

impl<B> TrackedBody<B> {
    fn set_awaited(&mut self, awaited: Awaited) {
        if std::mem::replace(&mut self.awaited, awaited) != awaited {
            let unread = &self.reservation.activity.unread_responses;
            match awaited {
                Awaited::Client => unread.fetch_add(1, Relaxed),
                Awaited::Body => unread.fetch_sub(1, Relaxed),
            };
        }
    }
}

impl<B> Drop for TrackedBody<B> {
    fn drop(&mut self) {
        self.set_awaited(Awaited::Body);
    }
}

impl<B: Body> TrackedBody<B> {
    pub fn new(body: B, active_request: ActiveRequest) -> Self {
        let activity = &active_request.0;
        let size = usize::try_from(body.size_hint().lower()).unwrap_or(usize::MAX);
        let (overhead, counted_min) = if activity.is_http2.load(Relaxed) {
            (RESPONSE_OVERHEAD_BYTES, COUNTED_CHUNK_BYTES_MIN)
        } else {
            (0, COUNTED_HTTP1_BYTES_MIN)
        };
        let bytes = if size >= counted_min {
            overhead + size
        } else {
            overhead
        };
        Self {
            body,
            awaited: Awaited::Body,
            reservation: UnsentReservation::new(activity.clone(), bytes),
            _active_request: active_request,
        }
    }
}

impl<B: Body<Data = Bytes> + Unpin> Body for TrackedBody<B> {
    type Data = Bytes;
    type Error = B::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, B::Error>>> {
        let Poll::Ready(frame) = Pin::new(&mut self.body).poll_frame(cx) else {
            self.set_awaited(Awaited::Body);
            stalled_streams::report(Awaited::Body);
            return Poll::Pending;
        };
        self.set_awaited(Awaited::Client);
        stalled_streams::report(Awaited::Client);
        let reservation = &mut self.reservation;
        reservation.activity.chunks_sent.fetch_add(1, Relaxed);
        let is_counted = reservation.bytes > 0 || reservation.activity.is_http2.load(Relaxed);
        let count = |data: Bytes| {
            if !is_counted || data.len() < COUNTED_CHUNK_BYTES_MIN {
                return data;
            }
            reservation.activity.unsent_chunks.fetch_add(1, Relaxed);
            let part = reservation.split(data.len());
            let streamed = data.len() - part.bytes;
            part.activity.buffers.streamed.fetch_add(streamed, Relaxed);
            Bytes::from_owner(CountedChunk {
                reservation: part,
                data,
            })
        };
        Poll::Ready(frame.map(|frame| frame.map(|frame| frame.map_data(count))))
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}
