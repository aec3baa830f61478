//! Idle timeout: closes connections that are idle or slow to send a request head.
//!
//! A connection is in one of three phases: a request is in flight (it has its own time limits),
//! bytes arrived but no complete head, or nothing. The timer is moved only when it fires or must
//! fire earlier, so a busy connection never touches it. HTTP/2 clients also send frames between
//! requests, so only requests count there.
//!
//! A request is in flight until its response is sent completely, because event streams last as long
//! as their client reads. A stalled response ends alone (`stalled_streams`). A connection with
//! requests is closed only if the unsent responses and unread uploads of all connections use too much
//! memory, or if another client needs the connection. A tunnel is idle while no byte passes.

mod stream_buffers;
mod tracked_body;

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::Relaxed};
use std::sync::{Arc, Weak};
use std::task::{Context, Poll, ready};
use std::time::Duration;

use futures_util::task::AtomicWaker;
use hyper::Version;
use parking_lot::Mutex;
use sojourn_base::limits::UNSENT_BYTES_MAX;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;
use tokio::time::{Instant, Sleep, sleep_until};

use super::http_limits::HttpLimits;
pub use stream_buffers::UploadWindow;
use stream_buffers::{BufferCounters, StreamBuffers};
pub use tracked_body::TrackedBody;

/// A connection whose responses made no progress for this long may be evicted in favour of another.
const STALLED_AFTER: Duration = Duration::from_secs(1);

/// What a connection does. Shared by its stream, its service and its timer.
#[derive(Debug, Default)]
pub struct ConnectionActivity {
    requests_in_flight: AtomicUsize,
    /// Total of requests on this connection.
    requests_started: AtomicUsize,
    /// Bytes have arrived since the last request began or ended.
    has_received_bytes: AtomicBool,
    is_http2: AtomicBool,
    /// The connection was upgraded, and has no more requests.
    is_tunnel: AtomicBool,
    /// Since when no request is in flight, according to the last poll of the timer.
    idle_since: Mutex<Option<Instant>>,
    /// Responses that wait for the client, and not for their own next chunk.
    unread_responses: AtomicUsize,
    /// Total of response chunks that were sent, and of reads and writes in a tunnel.
    chunks_sent: AtomicUsize,
    /// `chunks_sent` when [`HttpConnections`] last saw it change, and the time of that.
    last_chunks_sent: Mutex<Option<(usize, Instant)>>,
    /// Bytes of unsent responses and unread uploads, approximately.
    unsent_bytes: AtomicUsize,
    /// Response chunks that hyper has taken and not written yet, except small ones.
    unsent_chunks: AtomicUsize,
    listener_unsent: Arc<UnsentBytes>,
    buffers: BufferCounters,
    /// Another client needs this connection, if it is idle.
    is_evicted: AtomicBool,
    /// The connection must close, even during a request.
    is_closed: AtomicBool,
    waker: AtomicWaker,
}

/// Bytes of unsent responses and unread uploads on all connections of a listener.
#[derive(Debug, Default)]
struct UnsentBytes {
    bytes: AtomicUsize,
    limit_exceeded: Notify,
}

/// The connections of one listener. When it has no free connection, the one that is idle for
/// longest is closed.
#[derive(Default)]
pub struct HttpConnections {
    activities: Vec<Weak<ConnectionActivity>>,
    unsent: Arc<UnsentBytes>,
}

impl HttpConnections {
    /// Adds a connection.
    pub fn add(&mut self) -> Arc<ConnectionActivity> {
        if self.activities.len() == self.activities.capacity() {
            self.activities
                .retain(|activity| activity.strong_count() > 0);
            // double the capacity, so that this scan stays rare
            self.activities.reserve(self.activities.len() + 1);
        }
        let activity = Arc::new(ConnectionActivity {
            listener_unsent: self.unsent.clone(),
            ..ConnectionActivity::default()
        });
        *activity.idle_since.lock() = Some(Instant::now());
        self.activities.push(Arc::downgrade(&activity));
        activity
    }

    /// Closes the connection that is idle for longest, except the newest, which has just arrived.
    /// If none is idle, this closes the one whose responses made no progress for longest. Those
    /// that wait only for their client go before silent WebSockets and slow upstreams.
    pub fn evict_idle_or_stalled(&self) {
        let older = self
            .activities
            .split_last()
            .map_or(&[][..], |(_, older)| older);
        let older = || older.iter().filter_map(Weak::upgrade);
        let idle = older().filter_map(|activity| {
            let since = *activity.idle_since.lock();
            since.map(|since| (since, activity))
        });
        if let Some((_, activity)) = idle.min_by_key(|(since, _)| *since) {
            return activity.evict();
        }
        let now = Instant::now();
        let stalled = older().map(|activity| (activity.last_progress(now), activity));
        let stalled = stalled.filter(|(since, _)| now - *since >= STALLED_AFTER);
        let first = stalled.min_by_key(|(since, it)| (!it.waits_only_for_client(), *since));
        if let Some((_, activity)) = first {
            activity.close();
        }
    }

    /// Closes the connections that are idle for this long, and have been silent since the last call.
    ///
    /// hyper's graceful shutdown waits for an HTTP/2 client to answer a ping, and for a first request
    /// to be completed. A laptop that has gone to sleep does neither.
    pub fn evict_silent(&self, idle_min: Duration) {
        for activity in self.activities.iter().filter_map(Weak::upgrade) {
            let idle_since = *activity.idle_since.lock();
            let is_awaited =
                activity.is_http2.load(Relaxed) || activity.requests_started.load(Relaxed) == 0;
            if is_awaited
                && !activity.has_received_bytes.swap(false, Relaxed)
                && activity.unsent_chunks.load(Relaxed) == 0
                && idle_since.is_some_and(|since| since.elapsed() >= idle_min)
            {
                activity.evict();
            }
        }
    }

    /// Ready when the unsent responses use too much memory.
    pub async fn unsent_exceeded(&self) {
        self.unsent.limit_exceeded.notified().await;
    }

    /// Closes the connections with the most unsent bytes until the rest is within the memory limit.
    pub fn close_largest(&self) {
        let mut excess = self
            .unsent
            .bytes
            .load(Relaxed)
            .saturating_sub(UNSENT_BYTES_MAX);
        let mut connections: Vec<_> = self.activities.iter().filter_map(Weak::upgrade).collect();
        connections.sort_by_cached_key(|activity| activity.unsent_bytes.load(Relaxed));
        while excess > 0
            && let Some(activity) = connections.pop()
        {
            excess = excess.saturating_sub(activity.unsent_bytes.load(Relaxed));
            activity.close();
        }
    }
}

/// A request in flight; ended when dropped.
pub struct ActiveRequest(Arc<ConnectionActivity>);

impl ConnectionActivity {
    /// A request begins.
    pub fn start_request(self: &Arc<Self>, version: Version) -> ActiveRequest {
        self.requests_in_flight.fetch_add(1, Relaxed);
        self.requests_started.fetch_add(1, Relaxed);
        self.has_received_bytes.store(false, Relaxed);
        if version == Version::HTTP_2 {
            self.is_http2.store(true, Relaxed);
        }
        ActiveRequest(self.clone())
    }

    /// The connection leaves HTTP.
    pub fn start_tunnel(&self) {
        self.is_tunnel.store(true, Relaxed);
    }

    fn record_tunnel_traffic(&self) {
        if self.is_tunnel.load(Relaxed) {
            self.chunks_sent.fetch_add(1, Relaxed);
        }
    }

    fn waits_only_for_client(&self) -> bool {
        let unread = self.unread_responses.load(Relaxed);
        unread > 0 && unread >= self.requests_in_flight.load(Relaxed)
    }

    fn evict(&self) {
        self.is_evicted.store(true, Relaxed);
        self.waker.wake();
    }

    fn close(&self) {
        self.is_closed.store(true, Relaxed);
        self.waker.wake();
    }

    /// When a response chunk was last sent, as far as [`HttpConnections`] has observed.
    fn last_progress(&self, now: Instant) -> Instant {
        let sent = self.chunks_sent.load(Relaxed);
        let mut last = self.last_chunks_sent.lock();
        match *last {
            Some((seen, since)) if seen == sent => since,
            _ => last.insert((sent, now)).1,
        }
    }

    fn phase(&self) -> ActivityPhase {
        let requests_started = self.requests_started.load(Relaxed);
        if self.is_tunnel.load(Relaxed) {
            let chunks_sent = self.chunks_sent.load(Relaxed);
            ActivityPhase::Tunnel { chunks_sent }
        } else if self.requests_in_flight.load(Relaxed) > 0 {
            ActivityPhase::HandlingRequest { requests_started }
        } else if requests_started == 0
            || (self.has_received_bytes.load(Relaxed) && !self.is_http2.load(Relaxed))
        {
            ActivityPhase::ReadingHead { requests_started }
        } else {
            ActivityPhase::Idle { requests_started }
        }
    }
}

impl ConnectionActivity {
    /// Ready when another client needs this connection.
    pub async fn wait_until_evicted(&self) {
        poll_fn(|cx| self.poll_eviction(cx)).await;
    }

    fn poll_eviction(&self, cx: &Context<'_>) -> Poll<()> {
        self.waker.register(cx.waker());
        if self.is_evicted.swap(false, Relaxed) {
            Poll::Ready(())
        } else {
            Poll::Pending
        }
    }
}

impl Drop for ActiveRequest {
    fn drop(&mut self) {
        self.0.has_received_bytes.store(false, Relaxed);
        self.0.requests_in_flight.fetch_sub(1, Relaxed);
    }
}

/// What a connection does. The number of started requests distinguishes one idle time from the
/// next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ActivityPhase {
    HandlingRequest { requests_started: usize },
    ReadingHead { requests_started: usize },
    Idle { requests_started: usize },
    Tunnel { chunks_sent: usize },
}

/// Ready when the connection exceeded a time limit or must close for another. Poll it after the
/// connection itself.
pub struct IdleTimeout {
    activity: Arc<ConnectionActivity>,
    limits: HttpLimits,
    phase: ActivityPhase,
    phase_since: Instant,
    timer: Pin<Box<Sleep>>,
    buffers: StreamBuffers,
}

impl IdleTimeout {
    pub fn new(activity: Arc<ConnectionActivity>, limits: HttpLimits) -> Self {
        let phase_since = Instant::now();
        Self {
            activity,
            limits,
            phase: ActivityPhase::ReadingHead {
                requests_started: 0,
            },
            phase_since,
            timer: Box::pin(sleep_until(phase_since + limits.head_timeout)),
            buffers: StreamBuffers::default(),
        }
    }

    /// When the current phase has lasted too long, or it is time to look whether requests have ended.
    fn deadline(&self) -> Instant {
        match self.phase {
            ActivityPhase::ReadingHead { .. } => self.phase_since + self.limits.head_timeout,
            ActivityPhase::HandlingRequest { .. } => self.phase_since + self.limits.stall_timeout,
            ActivityPhase::Idle { .. } | ActivityPhase::Tunnel { .. } => {
                self.phase_since + self.limits.idle_timeout
            }
        }
    }
}

impl Future for IdleTimeout {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let phase = self.activity.phase();
        let is_working = matches!(
            phase,
            ActivityPhase::HandlingRequest { .. } | ActivityPhase::Tunnel { .. }
        );
        let is_evicted = self.activity.poll_eviction(cx).is_ready();
        if self.activity.is_closed.load(Relaxed) || (is_evicted && !is_working) {
            return Poll::Ready(());
        }
        if self.activity.is_http2.load(Relaxed) {
            let this = &mut *self;
            this.buffers.update(&this.activity);
        }
        if phase != self.phase {
            (self.phase, self.phase_since) = (phase, Instant::now());
            *self.activity.idle_since.lock() = (!is_working).then_some(self.phase_since);
            let deadline = self.deadline();
            if deadline < self.timer.deadline() {
                self.timer.as_mut().reset(deadline);
            }
        }
        loop {
            ready!(self.timer.as_mut().poll(cx));
            let now = Instant::now();
            let deadline = self.deadline();
            match self.phase {
                // an HTTP/2 request can end in its own task without waking this one
                ActivityPhase::HandlingRequest { .. } => {
                    let next_check = now + self.limits.stall_timeout;
                    self.timer.as_mut().reset(next_check);
                }
                _ if deadline <= now => return Poll::Ready(()),
                _ => self.timer.as_mut().reset(deadline),
            }
        }
    }
}

/// A stream that records whether bytes arrive.
pub struct TrackedStream<IO> {
    stream: IO,
    activity: Arc<ConnectionActivity>,
}

impl<IO> TrackedStream<IO> {
    pub fn new(stream: IO, activity: Arc<ConnectionActivity>) -> Self {
        Self { stream, activity }
    }
}

impl<IO: AsyncRead + Unpin> AsyncRead for TrackedStream<IO> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buf.filled().len();
        let result = ready!(Pin::new(&mut self.stream).poll_read(cx, buf));
        let bytes = buf.filled().len() - before;
        if bytes > 0 {
            self.activity.buffers.arrived.fetch_add(bytes, Relaxed);
            self.activity.has_received_bytes.store(true, Relaxed);
            self.activity.record_tunnel_traffic();
        }
        Poll::Ready(result)
    }
}

impl<IO: AsyncWrite + Unpin> AsyncWrite for TrackedStream<IO> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        let result = ready!(Pin::new(&mut self.stream).poll_write(cx, buf));
        self.activity.record_tunnel_traffic();
        Poll::Ready(result)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(cx)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(cx, bufs)
    }
}

#[cfg(test)]
mod tests;
