//! Stream buffers: estimates the memory that h2 holds for a connection, which hyper does not report.
//!
//! Unread uploads are what has arrived and was not passed on, but at most the windows of the open bodies.
//! So announcing a body costs nothing, and neither does an upload that its upstream keeps reading.
//! The last chunks of a streamed response stay in h2 after its request has left all other limits.

use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::{Relaxed, SeqCst};

use sojourn_base::limits::STREAM_WINDOW_BYTES;
use sojourn_base::limits::proxy::BUFFER_BYTES_MAX;

use super::ConnectionActivity;
use super::tracked_body::UnsentReservation;

/// What a running response can hold: h2's send buffer, the chunk that fills it, and the next one.
const RUNNING_RESPONSE_BYTES: usize = 3 * BUFFER_BYTES_MAX;

/// All are in bytes.
#[derive(Debug, Default)]
pub(super) struct BufferCounters {
    /// Read from the connection since the last estimate.
    pub arrived: AtomicUsize,
    /// Taken from request bodies since the last estimate.
    passed_on: AtomicUsize,
    windows: AtomicUsize,
    /// Unsent response chunks that no reservation covers.
    pub streamed: AtomicUsize,
}

/// The room that an HTTP/2 client may fill with a request's body. It must live as long as that body.
pub struct UploadWindow {
    activity: Arc<ConnectionActivity>,
    bytes: usize,
}

impl UploadWindow {
    pub fn open(activity: Arc<ConnectionActivity>, length: Option<u64>) -> Arc<Self> {
        let length = length.and_then(|it| u32::try_from(it).ok());
        let bytes = length.unwrap_or(u32::MAX).min(STREAM_WINDOW_BYTES) as usize;
        activity.buffers.windows.fetch_add(bytes, SeqCst);
        Arc::new(Self { activity, bytes })
    }

    pub fn record_passed_on(&self, bytes: usize) {
        self.activity.buffers.passed_on.fetch_add(bytes, SeqCst);
    }
}

impl Drop for UploadWindow {
    fn drop(&mut self) {
        self.activity.buffers.windows.fetch_sub(self.bytes, SeqCst);
        self.activity.waker.wake();
    }
}

/// Holds the estimate against the listener's memory limit.
#[derive(Default)]
pub(super) struct StreamBuffers {
    unread_bytes: usize,
    reservation: Option<UnsentReservation>,
}

impl StreamBuffers {
    /// Call it after polling the connection: h2 reads the start of a body before hyper reports its request.
    pub fn update(&mut self, activity: &Arc<ConnectionActivity>) {
        let counters = &activity.buffers;
        let windows = counters.windows.load(SeqCst);
        let received = self.unread_bytes + counters.arrived.swap(0, Relaxed);
        let passed_on = counters.passed_on.swap(0, SeqCst);
        self.unread_bytes = received.saturating_sub(passed_on).min(windows);
        let running = activity.requests_in_flight.load(Relaxed) * RUNNING_RESPONSE_BYTES;
        let left_behind = counters.streamed.load(Relaxed).saturating_sub(running);
        let bytes = self.unread_bytes + left_behind;
        drop(self.reservation.take());
        self.reservation = (bytes > 0).then(|| UnsentReservation::new(activity.clone(), bytes));
    }
}

#[cfg(test)]
mod tests {

    use bytes::Bytes;
    use futures_util::stream;
    use http_body_util::{BodyExt as _, StreamBody};
    use hyper::Version;
    use hyper::body::Frame;

    use super::*;
    use crate::idle_timeout::TrackedBody;

    #[test]
    fn upload_holds_only_what_has_arrived_and_waits() {
        let activity = Arc::new(ConnectionActivity::default());
        let mut buffers = StreamBuffers::default();
        let mut held_after = |arrived| {
            activity.buffers.arrived.fetch_add(arrived, Relaxed);
            buffers.update(&activity);
            activity.unsent_bytes.load(Relaxed)
        };
        assert_eq!(held_after(900), 0);
        let window = UploadWindow::open(activity.clone(), Some(5_000));
        assert_eq!(held_after(0), 0);
        assert_eq!(held_after(3_000), 3_000);
        window.record_passed_on(2_000);
        assert_eq!(held_after(0), 1_000);
        assert_eq!(held_after(90_000), 5_000);
        drop(window);
        assert_eq!(held_after(0), 0);
    }

    #[tokio::test]
    async fn chunk_that_outlives_its_request_is_counted() {
        let activity = Arc::new(ConnectionActivity::default());
        let mut buffers = StreamBuffers::default();
        let mut held = || {
            buffers.update(&activity);
            activity.unsent_bytes.load(Relaxed)
        };
        let frame = Frame::data(Bytes::from(vec![0; 60_000]));
        let body = StreamBody::new(stream::iter([Ok::<_, !>(frame)]));
        let mut body = TrackedBody::new(body, activity.start_request(Version::HTTP_2));
        let chunk = body.frame().await;
        assert!(held() < 10_000);
        drop(body);
        assert_eq!(held(), 60_000);
        drop(chunk);
        assert_eq!(held(), 0);
    }
}
