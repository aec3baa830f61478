//! Tests of the idle timeout, the memory limit for unsent responses, and eviction.

use bytes::Bytes;
use futures_util::{FutureExt as _, stream};
use http_body_util::{BodyExt as _, Full, StreamBody};
use hyper::body::Frame;
use hyper::rt::Executor as _;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::oneshot;

use super::*;
use crate::stalled_streams::StreamExecutor;

const IDLE: Duration = Duration::from_secs(75);

#[tokio::test(start_paused = true)]
async fn response_ends_only_when_its_client_stalls() {
    let activity = Arc::new(ConnectionActivity::default());
    let chunks = stream::unfold((), |()| async {
        tokio::time::sleep(IDLE * 2).await;
        Some((
            Ok::<_, io::Error>(Frame::data(Bytes::from_static(b"."))),
            (),
        ))
    });
    let request = activity.start_request(Version::HTTP_2);
    let mut body = TrackedBody::new(StreamBody::new(chunks).boxed_unsync(), request);
    let (is_running, ended) = oneshot::channel::<()>();
    let started_at = Instant::now();
    let executor = StreamExecutor {
        stall_timeout: IDLE,
    };
    executor.execute(async move {
        let _is_running = is_running;
        for pause in [IDLE / 3, IDLE * 2 / 3, IDLE * 100] {
            assert!(body.frame().await.is_some());
            tokio::time::sleep(pause).await;
        }
    });
    tokio::select! {
        _ = ended => {}
        () = IdleTimeout::new(activity, HttpLimits::default()) => panic!("the connection closed"),
    }
    // three slow chunks, two pauses of the client, and the stall
    assert_eq!(started_at.elapsed().as_secs(), IDLE.as_secs() * (6 + 1 + 1));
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

#[tokio::test(start_paused = true)]
async fn stalled_client_is_evicted_before_silent_exchanges() {
    let mut connections = HttpConnections::default();
    let all = [(); 4].map(|()| connections.add());
    for activity in &all {
        *activity.idle_since.lock() = None;
    }
    let [tunnel, waiting, stalled, _new] = &all;
    tunnel.start_tunnel();
    let _unanswered = waiting.start_request(Version::HTTP_2);
    let mut unread = [response(waiting, 1), response(stalled, 1)];
    for body in &mut unread {
        assert!(body.frame().await.is_some());
    }
    connections.evict_idle_or_stalled();
    tokio::time::sleep(STALLED_AFTER).await;
    connections.evict_idle_or_stalled();
    assert_eq!(all.map(|it| is_closed(&it)), [false, false, true, false]);
}
