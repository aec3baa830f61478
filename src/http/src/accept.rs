//! Accept: the connections of one HTTP listener, and the limits on what each of them may cost.
//!
//! hyper has few limits of its own. Others are enforced here: the number of connections, in total and
//! by address, and the time that each may spend idle, on a request head, or after the server began
//! to stop. One timer per connection watches this (`idle_timeout`). It covers HTTP/2, which
//! hyper's head timeout does not, and costs nothing per request.

use std::future::{poll_fn, ready};
use std::net::SocketAddr;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::future::BoxFuture;
use hyper::body::{Body as _, Incoming};
use hyper::header::{self, HeaderValue};
use hyper::service::{Service, service_fn};
use hyper::{Request, Response, Version};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use ipnet::IpNet;
use metrics::Gauge;
use parking_lot::Mutex;
use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_base::listen::{self, AcceptedConnection, PerAddressLimit, PortAcceptor, PortTls};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::head_limit::{is_head_too_long, refuse_long_head};
use super::http_limits::HttpLimits;
use super::idle_timeout::{
    ConnectionActivity, HttpConnections, IdleTimeout, TrackedBody, TrackedStream, UploadWindow,
};
use super::stalled_streams::StreamExecutor;
use super::upstream::Tunnel;
use super::{Handler, HandlerFactory, ResponseBody, endless};

/// How long the last accepted connections have to send their first request when the server stops.
const FIRST_REQUEST_WAIT: Duration = Duration::from_millis(50);

/// How long a connection without a request may be silent after the server has stopped.
const SILENCE_AFTER_STOP: Duration = Duration::from_secs(1);

/// A bound socket, and how to serve its connections.
pub struct HttpListener {
    pub listener: TcpListener,
    pub tls: Option<PortAcceptor>,
    pub limits: HttpLimits,
    /// Networks whose connections are not counted by address.
    pub exempt_networks: Vec<IpNet>,
    /// Whether the next response on each HTTP/1.1 connection announces its end, so that its client
    /// sends no further request on a connection that is about to be closed.
    pub is_draining: Arc<AtomicBool>,
}

impl HttpListener {
    /// Plain HTTP with the default limits.
    pub fn plain(listener: TcpListener) -> Self {
        let exempt_networks = listen::loopback_networks();
        Self {
            listener,
            tls: None,
            limits: HttpLimits::default(),
            exempt_networks,
            is_draining: Arc::default(),
        }
    }
}

/// The remote end of a connection.
#[derive(Debug, Clone, Copy)]
pub struct HttpPeer {
    pub address: SocketAddr,
    /// Whether the connection is TLS.
    pub is_tls: bool,
}

/// Loads TLS for HTTP/1.1 and HTTP/2 from the PEM files of a certificate chain and its key.
///
/// # Errors
/// `Internal`, with a hint, if a file cannot be read or the key does not belong to the certificate.
pub fn load_tls(cert: &Path, key: &Path) -> Result<PortTls> {
    listen::load_tls(cert, key, listen::HTTP_PROTOCOLS)
}

/// Before an idle connection is closed, a request that is already on its way has this long to
/// arrive.
const FINAL_READ_WAIT: Duration = Duration::from_millis(5);

/// How often to look again for an idle connection when the limit is reached and all connections are
/// busy.
const EVICTION_RETRY_INTERVAL: Duration = Duration::from_millis(100);

/// Accepts and serves connections until `stop` is ready, then lets running requests finish within
/// the drain timeout. Tunnels and endless responses end at once.
#[inline(never)] // keeps its code in this crate; see docs/project/architecture.md
pub fn serve_listener(
    port: HttpListener,
    open_connections: Gauge,
    stop: BoxFuture<'static, ()>,
    make_handler: HandlerFactory,
) -> BoxFuture<'static, ()> {
    Box::pin(accept_until_stop(
        port,
        open_connections,
        stop,
        make_handler,
    ))
}

async fn accept_until_stop(
    port: HttpListener,
    open_connections: Gauge,
    mut stop: BoxFuture<'static, ()>,
    make_handler: HandlerFactory,
) {
    let HttpListener {
        listener,
        tls,
        limits,
        exempt_networks,
        is_draining,
    } = port;
    let per_address_limit = PerAddressLimit::new(
        limits.connections_per_address_max,
        exempt_networks,
        "if it is a proxy, add it to web.trusted_proxies",
    );
    let permits = Arc::new(Semaphore::new(limits.connections_max));
    let (stop_signal, stopped) = watch::channel(());
    let server = ConnectionServer {
        make_handler,
        tls,
        limits,
        per_address_limit,
        open_connections,
        is_draining,
        builder: Arc::new(new_http_builder(limits)),
        stopped,
    };
    let mut tasks = JoinSet::new();
    let mut activities = HttpConnections::default();
    loop {
        if permits.available_permits() == 0 {
            activities.evict_idle_or_stalled();
        }
        let connection = tokio::select! {
            biased;
            () = &mut stop => break,
            Some(ended) = tasks.join_next(), if !tasks.is_empty() => {
                if let Err(error) = ended && error.is_panic() {
                    tracing::error!("the task of an HTTP connection panicked");
                }
                continue;
            }
            accepted = listen::accept_with_permit(&listener, &permits) => accepted,
            () = activities.unsent_exceeded() => {
                activities.close_largest();
                continue;
            }
            () = tokio::time::sleep(EVICTION_RETRY_INTERVAL), if permits.available_permits() == 0 => continue,
        };
        server.spawn(&mut tasks, activities.add(), connection);
    }
    if server.is_draining.load(Ordering::Relaxed) {
        for (stream, address) in listen::close_and_accept_rest(listener) {
            let Ok(permit) = permits.clone().try_acquire_owned() else {
                break;
            };
            server.spawn(&mut tasks, activities.add(), (stream, address, permit));
        }
        tokio::time::sleep(FIRST_REQUEST_WAIT).await;
    } else {
        drop(listener);
    }
    drop(stop_signal);
    let drained = timeout(limits.drain_timeout, async {
        let mut all_ended = pin!(async { while tasks.join_next().await.is_some() {} });
        while timeout(SILENCE_AFTER_STOP, all_ended.as_mut())
            .await
            .is_err()
        {
            activities.evict_silent(SILENCE_AFTER_STOP);
        }
    })
    .await;
    if drained.is_err() {
        tracing::warn!(
            connections = tasks.len(),
            "requests did not finish within the drain timeout; closing them"
        );
        tasks.shutdown().await;
    }
}

/// What all connections of a listener share.
struct ConnectionServer {
    make_handler: HandlerFactory,
    tls: Option<PortAcceptor>,
    limits: HttpLimits,
    per_address_limit: Arc<PerAddressLimit>,
    open_connections: Gauge,
    is_draining: Arc<AtomicBool>,
    builder: Arc<Builder<StreamExecutor>>,
    /// Closed when the listener stops.
    stopped: watch::Receiver<()>,
}

impl ConnectionServer {
    /// Serves a connection in its own task. Closes it at once if its address already has too many.
    fn spawn(
        &self,
        tasks: &mut JoinSet<()>,
        activity: Arc<ConnectionActivity>,
        (stream, address, permit): AcceptedConnection,
    ) {
        let Some(address_permit) = self.per_address_limit.acquire(address.ip()) else {
            return;
        };
        let open_connection = OpenHttpConnection::new(permit, self.open_connections.clone());
        let limits = self.limits;
        set_unacked_data_timeout(&stream, limits.stall_timeout);
        let peer = HttpPeer {
            address,
            is_tls: self.tls.is_some(),
        };
        let handler = (self.make_handler)(peer);
        let ending = Arc::new(ConnectionEnding {
            is_draining: self.is_draining.clone(),
            tunnel: Mutex::new(None),
            stopped: self.stopped.clone(),
        });
        let service = connection_service(handler, activity.clone(), ending.clone());
        let tls = self.tls.clone();
        let builder = self.builder.clone();
        let stopped = self.stopped.clone();
        tasks.spawn(async move {
            let _permits = (open_connection, address_permit);
            let triggers = CloseTriggers {
                activity,
                limits,
                stopped,
                ending,
            };
            let Some(tls) = tls else {
                return serve_connection(stream, &builder, service, triggers).await;
            };
            let handshake = tokio::select! {
                handshake = timeout(limits.handshake_timeout, Box::pin(tls.accept(stream))) => handshake,
                () = triggers.activity.wait_until_evicted() => return,
            };
            match handshake {
                Ok(Ok(Some(stream))) => serve_connection(stream, &builder, service, triggers).await,
                Ok(Ok(None)) => tracing::debug!(%address, "the client is a CA or a node"),
                // debug: any port scanner causes these
                Ok(Err(error)) => tracing::debug!(%address, %error, "TLS handshake failed"),
                Err(_) => tracing::debug!(%address, "TLS handshake timed out"),
            }
        });
    }
}

/// Closes the connection if the client acknowledges no data for this long. A response may last as
/// long as its client reads it; without this limit, a client that vanished would keep its
/// connection forever.
#[cfg(target_os = "linux")]
fn set_unacked_data_timeout(stream: &TcpStream, limit: Duration) {
    if let Err(error) = socket2::SockRef::from(stream).set_tcp_user_timeout(Some(limit)) {
        tracing::debug!(%error, "cannot set TCP_USER_TIMEOUT; connections of vanished clients may stay open");
    }
}

#[cfg(not(target_os = "linux"))]
fn set_unacked_data_timeout(_: &TcpStream, _: Duration) {}

/// What the responses of a connection have to do with its end.
struct ConnectionEnding {
    /// If true, the next response closes the connection.
    is_draining: Arc<AtomicBool>,
    /// Runs after the response that has upgraded the connection.
    tunnel: Mutex<Option<BoxFuture<'static, ()>>>,
    /// Closed when the listener stops.
    stopped: watch::Receiver<()>,
}

/// Passes requests to the handler, and reports their progress to `activity`.
fn connection_service(
    handler: Handler,
    activity: Arc<ConnectionActivity>,
    ending: Arc<ConnectionEnding>,
) -> impl Service<Request<Incoming>, Response = TrackedResponse, Error = !, Future: Send> + Send + 'static
{
    service_fn(move |mut request: Request<Incoming>| {
        Tunnel::detach_head(&mut request);
        let active_request = activity.start_request(request.version());
        let is_http1 = request.version() < Version::HTTP_2;
        let ending = ending.clone();
        // the stream that answers a POST has an end, and the client cannot resume it
        let is_get = request.method() == hyper::Method::GET;
        let window = (!is_http1 && !request.body().is_end_stream())
            .then(|| UploadWindow::open(activity.clone(), request.body().size_hint().upper()));
        if let Some(window) = &window {
            // for an upload that continues after its response
            request.extensions_mut().insert(window.clone());
        }
        let response = if is_http1 && is_head_too_long(&request) {
            Box::pin(ready(refuse_long_head()))
        } else {
            handler(request)
        };
        async move {
            let mut response = response.await;
            drop(window);
            if is_get {
                response = endless::end_at_stop(response, &ending.stopped);
            }
            if let Some(tunnel) = Tunnel::take_from(&mut response) {
                *ending.tunnel.lock() = Some(tunnel);
            } else if is_http1 && ending.is_draining.load(Ordering::Relaxed) {
                response
                    .headers_mut()
                    .insert(header::CONNECTION, HeaderValue::from_static("close"));
            }
            Ok(response.map(|body| TrackedBody::new(body, active_request)))
        }
    })
}

type TrackedResponse = Response<TrackedBody<ResponseBody>>;

/// An open connection in the limit and in the gauge; counted until dropped.
struct OpenHttpConnection {
    _permit: OwnedSemaphorePermit,
    gauge: Gauge,
}

impl OpenHttpConnection {
    fn new(permit: OwnedSemaphorePermit, gauge: Gauge) -> Self {
        gauge.increment(1.0);
        Self {
            _permit: permit,
            gauge,
        }
    }
}

impl Drop for OpenHttpConnection {
    fn drop(&mut self) {
        self.gauge.decrement(1.0);
    }
}

/// HTTP/1.1 and HTTP/2, with the limits that hyper enforces.
fn new_http_builder(
    HttpLimits {
        stall_timeout,
        idle_timeout,
        ..
    }: HttpLimits,
) -> Builder<StreamExecutor> {
    let mut builder = Builder::new(StreamExecutor { stall_timeout });
    // `idle_timeout` limits the time for a head: hyper would arm a new timer for every request
    builder
        .http1()
        .timer(TokioTimer::new())
        .header_read_timeout(None)
        .max_buf_size(limits::HEADER_BYTES_MAX)
        .half_close(false);
    builder
        .http2()
        .timer(TokioTimer::new())
        .max_concurrent_streams(limits::STREAMS_MAX)
        .initial_stream_window_size(limits::STREAM_WINDOW_BYTES)
        // room for every stream, so that stalled uploads cannot block the others.
        // `UNSENT_BYTES_MAX` limits how much of it all connections may fill
        .initial_connection_window_size(limits::STREAMS_MAX * limits::STREAM_WINDOW_BYTES)
        .max_header_list_size(limits::HEADER_BYTES_MAX as u32)
        .max_send_buf_size(limits::proxy::BUFFER_BYTES_MAX)
        .keep_alive_interval(limits::PING_INTERVAL)
        // a ping waits behind all that a slow client has yet to read. If the client has vanished,
        // `TCP_USER_TIMEOUT` closes the connection sooner
        .keep_alive_timeout(idle_timeout);
    builder
}

/// What can close a connection besides its client.
struct CloseTriggers {
    activity: Arc<ConnectionActivity>,
    limits: HttpLimits,
    stopped: watch::Receiver<()>,
    ending: Arc<ConnectionEnding>,
}

/// Serves one connection until it ends, exceeds a limit, or the listener stops.
async fn serve_connection<IO, S>(
    stream: IO,
    builder: &Builder<StreamExecutor>,
    service: S,
    CloseTriggers {
        activity,
        limits,
        mut stopped,
        ending,
    }: CloseTriggers,
) where
    IO: AsyncRead + AsyncWrite + Unpin + Send + 'static,
    S: Service<Request<Incoming>, Response = TrackedResponse, Error = !, Future: Send>
        + Send
        + 'static,
{
    let io = TokioIo::new(TrackedStream::new(stream, activity.clone()));
    // boxed, so that a tunnel does not keep its memory
    let mut connection = Box::pin(builder.serve_connection_with_upgrades(io, service));
    let mut idle_timeout = pin!(IdleTimeout::new(activity.clone(), limits));
    let stop_signal = stopped.clone();
    let stopped = async {
        // an error means that the sender was dropped, which is the signal
        while stopped.changed().await.is_ok() {}
        // gives a request that has already arrived the time to be read
        tokio::time::sleep(FINAL_READ_WAIT).await;
    };
    let mut stopped = pin!(stopped);
    let mut is_registered = false;
    let mut is_closing = false;
    let is_finished = poll_fn(|cx: &mut Context<'_>| {
        // the first poll registers this task with the signal; after that a cheap check is enough
        if !is_closing && (!is_registered || stop_signal.has_changed().is_err()) {
            is_registered = true;
            if stopped.as_mut().poll(cx).is_ready() {
                is_closing = true;
                // read a request that has arrived: closing a socket with unread bytes would reset
                // the connection
                if let Poll::Ready(result) = connection.as_mut().poll(cx) {
                    return Poll::Ready(result.is_ok());
                }
                connection.as_mut().graceful_shutdown();
            }
        }
        if let Poll::Ready(result) = connection.as_mut().poll(cx) {
            if let Err(error) = &result {
                tracing::debug!(%error, "an HTTP connection ended with an error");
            }
            return Poll::Ready(result.is_ok());
        }
        idle_timeout.as_mut().poll(cx).map(|()| false)
    })
    .await;
    drop(connection);
    let tunnel = ending.tunnel.lock().take();
    if is_finished
        && !is_closing
        && let Some(tunnel) = tunnel
    {
        activity.start_tunnel();
        tokio::select! {
            biased;
            () = tunnel => {}
            () = idle_timeout => {}
            () = stopped => {}
        }
    }
}

#[cfg(test)]
mod tests;
