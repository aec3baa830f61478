//! Tests of the idle timeout, the memory limit for unsent responses, and eviction.

use bytes::Bytes;
use futures_util::{FutureExt as _, stream};
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::Frame;
use tokio::io::AsyncWriteExt as _;

use super::*;

const IDLE: Duration = Duration::from_secs(75);

#[tokio::test(start_paused = true)]
async fn stalled_response_closes_its_connection() {
    let activity = Arc::new(ConnectionActivity::default());
    let endless_response = || {
        let chunks =
            stream::repeat_with(|| Ok::<_, io::Error>(Frame::data(Bytes::from_static(b"."))));
        TrackedBody::new(
            StreamBody::new(chunks),
            activity.start_request(Version::HTTP_2),
        )
    };
    let limits = HttpLimits {
        head_timeout: IDLE,
        stall_timeout: IDLE,
        ..HttpLimits::default()
    };
    let mut idle_timeout = Box::pin(IdleTimeout::new(activity.clone(), limits));
    let mut read = endless_response();
    for _ in 0..10 {
        assert!(
            tokio::time::timeout(IDLE / 2, &mut idle_timeout)
                .await
                .is_err(),
            "the client reads the response"
        );
        read.frame()
            .await
            .expect("get a chunk")
            .expect("read the chunk");
    }
    let _unread = endless_response();
    let reading = async {
        loop {
            tokio::time::sleep(IDLE / 2).await;
            read.frame()
                .await
                .expect("get a chunk")
                .expect("read the chunk");
        }
    };
    let closed = async {
        tokio::time::timeout(IDLE * 4, &mut idle_timeout)
            .await
            .expect("close the connection")
    };
    tokio::select! { () = closed => {}, () = reading => {} }
}

#[tokio::test(start_paused = true)]
async fn silent_stream_keeps_its_connection() {
    let activity = Arc::new(ConnectionActivity::default());
    let silence = stream::pending::<io::Result<Frame<Bytes>>>();
    let request = activity.start_request(Version::HTTP_2);
    let mut response = TrackedBody::new(StreamBody::new(silence), request);
    assert!(response.frame().now_or_never().is_none());
    let idle_timeout = IdleTimeout::new(activity, HttpLimits::default());
    assert!(tokio::time::timeout(IDLE * 20, idle_timeout).await.is_err());
}

#[tokio::test(start_paused = true)]
async fn tunnel_closes_only_without_traffic() {
    let activity = Arc::new(ConnectionActivity::default());
    let mut stream = TrackedStream::new(tokio::io::sink(), activity.clone());
    activity.start_tunnel();
    let limits = HttpLimits::default();
    let mut idle_timeout = Box::pin(IdleTimeout::new(activity, limits));
    let almost_idle = limits.idle_timeout - Duration::from_secs(1);
    for _ in 0..3 {
        let closed = tokio::time::timeout(almost_idle, &mut idle_timeout).await;
        assert!(closed.is_err());
        stream.write_all(b".").await.expect("write a byte");
    }
    let last_byte_at = Instant::now();
    idle_timeout.await;
    assert_eq!(last_byte_at.elapsed(), limits.idle_timeout);
}

fn response(activity: &Arc<ConnectionActivity>, bytes: usize) -> TrackedBody<Full<Bytes>> {
    TrackedBody::new(
        Full::new(vec![0; bytes].into()),
        activity.start_request(Version::HTTP_2),
    )
}

fn is_closed(activity: &ConnectionActivity) -> bool {
    activity.is_closed.load(Relaxed)
}

#[tokio::test]
async fn unread_responses_close_the_largest_connection() {
    let mut connections = HttpConnections::default();
    let large = connections.add();
    let small = connections.add();
    let mut first = response(&large, UNSENT_BYTES_MAX / 2);
    let _small = response(&small, UNSENT_BYTES_MAX / 4);
    // hyper has taken the chunk, but not sent it
    let _chunk = first
        .frame()
        .await
        .expect("get a chunk")
        .expect("read the chunk");
    drop(first);
    assert!(connections.unsent_exceeded().now_or_never().is_none());
    let last = response(&large, UNSENT_BYTES_MAX / 2);
    assert!(connections.unsent_exceeded().now_or_never().is_some());
    connections.close_largest();
    assert!(is_closed(&large) && !is_closed(&small));
    drop((last, _chunk));
    assert_eq!(large.unsent_bytes.load(Relaxed), 0);
}

#[tokio::test(start_paused = true)]
async fn stalled_connection_is_evicted_when_none_is_idle() {
    let mut connections = HttpConnections::default();
    let stalled = connections.add();
    let reading = connections.add();
    let new = connections.add();
    [&stalled, &reading, &new]
        .into_iter()
        .for_each(|activity| *activity.idle_since.lock() = None);
    let _unread = response(&stalled, 1);
    let mut read = response(&reading, 1);
    connections.evict_idle_or_stalled();
    tokio::time::sleep(STALLED_AFTER).await;
    read.frame()
        .await
        .expect("get a chunk")
        .expect("read the chunk");
    connections.evict_idle_or_stalled();
    assert_eq!(
        [&stalled, &reading, &new].map(|activity| is_closed(activity)),
        [true, false, false]
    );
}
