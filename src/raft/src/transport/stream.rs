//! Stream: bytes in both directions between two nodes, after a `CONNECT` of HTTP/2.
//!
//! Requests are read at once, but a stream only as fast as its client reads. So a connection for streams has
//! a small window for each, and room for all of these windows: those that stall take nothing from the others.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use hyper::client::conn::http2::Builder as ClientBuilder;
use hyper::server::conn::http2::Builder as ServerBuilder;
use hyper::upgrade::Upgraded;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use sojourn_base::limits::proxy::{BUFFER_BYTES_MAX, SITE_STREAM_WINDOW_BYTES, SITE_STREAMS_MAX};

use super::silence::SILENCE_MAX;

/// The header that says what a stream is for.
pub const CALL_HEADER: &str = "sojourn-call";

/// More than a node serves, so that further streams are refused instead of queued.
const CONCURRENT_MAX: u32 = SITE_STREAMS_MAX + 64;
const CONNECTION_WINDOW_BYTES: u32 = CONCURRENT_MAX * SITE_STREAM_WINDOW_BYTES;

pub type PeerStream = TokioIo<Upgraded>;

/// Serves a stream, given its call.
pub type StreamHandler = Arc<dyn Fn(String, PeerStream) -> BoxFuture<'static, ()> + Send + Sync>;

pub(super) fn configure_client(builder: &mut ClientBuilder<TokioExecutor>) {
    builder
        .initial_stream_window_size(SITE_STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_send_buf_size(BUFFER_BYTES_MAX)
        // any visitor can cancel streams, which must not end the connection
        .max_local_error_reset_streams(None);
}

pub(super) fn configure_server(builder: &mut ServerBuilder<TokioExecutor>, ping_timeout: Duration) {
    builder
        .initial_stream_window_size(SITE_STREAM_WINDOW_BYTES)
        .initial_connection_window_size(CONNECTION_WINDOW_BYTES)
        .max_send_buf_size(BUFFER_BYTES_MAX)
        .max_concurrent_streams(CONCURRENT_MAX)
        .max_local_error_reset_streams(None)
        .max_pending_accept_reset_streams(CONCURRENT_MAX as usize)
        // a client that receives a slow event stream sends neither pings nor window updates
        .timer(TokioTimer::new())
        .keep_alive_interval(SILENCE_MAX / 2)
        .keep_alive_timeout(ping_timeout);
}
