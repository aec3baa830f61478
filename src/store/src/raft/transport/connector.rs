//! Connector: opens the HTTP/2 sessions of one connection, and decides when they have failed.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use http_body_util::combinators::UnsyncBoxBody;
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

use super::keys::{self, Ed25519PublicKey, SERVER_NAME};
use super::silence::{SILENCE_MAX, WINDOW_BYTES, WatchedStream};
use super::tls::Dialer;
use super::transfers::Transfers;

/// How long connecting may take, with the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How soon another attempt begins beside those without an answer. TCP would repeat those ever
/// more slowly, and notice late that the link is back.
const ATTEMPT_INTERVAL_MAX: Duration = Duration::from_secs(2);
/// In effect never, because [`WatchedStream`] decides.
const PING_TIMEOUT: Duration = Duration::from_hours(24);

/// The body of a request.
pub type RpcBody = UnsyncBoxBody<Bytes, io::Error>;

/// The address of a peer, and who must answer there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerEndpoint {
    /// `host:port` of its cluster port.
    pub address: String,
    /// The key that the peer must prove to hold; `None` accepts any node of the cluster.
    pub key: Option<Ed25519PublicKey>,
}

/// How long a connection waits for its peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LinkTimers {
    /// When a silent session ends. An idle one is pinged after half of this.
    pub silence_max: Duration,
    /// How long a request waits for a session, and a short request for its answer.
    pub answer_timeout: Duration,
    /// The pause after a failure to connect.
    pub backoff: Duration,
}

impl LinkTimers {
    /// For a peer that should answer within this time.
    pub const fn answering_within(answer_timeout: Duration) -> Self {
        Self {
            silence_max: answer_timeout.saturating_mul(2),
            answer_timeout,
            backoff: Duration::ZERO,
        }
    }
}

/// What the sessions of one connection share.
pub struct Connector {
    pub endpoint: PeerEndpoint,
    pub dialer: Dialer,
    pub timers: LinkTimers,
    /// How often an urgent session has fallen silent. All connections to the peer share this.
    pub peer_timeouts: Arc<AtomicU32>,
    /// The requests that may keep a thin link busy.
    pub long_requests: Transfers,
    /// Whether the last attempt to connect failed, or is overdue.
    pub is_unreachable: AtomicBool,
    /// Whether the peer last reported that this node is not a member.
    pub is_revoked: AtomicBool,
}

impl Connector {
    pub fn new(endpoint: PeerEndpoint, dialer: Dialer, timers: LinkTimers) -> Self {
        Self {
            endpoint,
            dialer,
            timers,
            peer_timeouts: Arc::default(),
            long_requests: Transfers::default(),
            is_unreachable: AtomicBool::new(false),
            is_revoked: AtomicBool::new(false),
        }
    }

    /// Opens a session. The first attempt that ends decides.
    pub async fn connect(self: &Arc<Self>) -> io::Result<SendRequest<RpcBody>> {
        let started = Instant::now();
        let interval = ATTEMPT_INTERVAL_MAX.min(self.timers.silence_max / 2);
        let mut attempts = FuturesUnordered::new();
        while started.elapsed() < CONNECT_TIMEOUT {
            attempts.push(self.attempt());
            if let Ok(Some(connected)) = timeout(interval, attempts.next()).await {
                self.is_unreachable
                    .store(connected.is_err(), Ordering::Relaxed);
                return connected;
            }
            if started.elapsed() >= self.timers.answer_timeout {
                self.is_unreachable.store(true, Ordering::Relaxed);
            }
        }
        Err(io::ErrorKind::TimedOut.into())
    }

    async fn attempt(self: &Arc<Self>) -> io::Result<SendRequest<RpcBody>> {
        let stream = TcpStream::connect(&self.endpoint.address).await?;
        stream.set_nodelay(true)?;
        let (stream, key) = handshake(&self.dialer, self.watch(stream)).await?;
        if self.endpoint.key.is_some() && key != self.endpoint.key {
            return Err(io::Error::other("a different node answers at this address"));
        }
        let (sender, connection) = Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .max_send_buf_size(WINDOW_BYTES as usize)
            .keep_alive_interval(self.timers.silence_max / 2)
            .keep_alive_timeout(PING_TIMEOUT)
            .keep_alive_while_idle(true)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(io::Error::other)?;
        let connector = self.clone();
        tokio::spawn(async move {
            if let Err(e) = connection.await {
                if is_revocation(&e) {
                    connector.is_revoked.store(true, Ordering::Relaxed);
                }
                tracing::debug!(error = %e, "the connection to a peer ended with an error");
            }
        });
        Ok(sender)
    }

    /// Ends a session after its own limit, or together with the peer's urgent session. Otherwise it
    /// would outlast a partition, and hold up the first write after it. A long request is spared,
    /// because it may be what has delayed the urgent session.
    fn watch(self: &Arc<Self>, stream: TcpStream) -> WatchedStream<TcpStream> {
        let connector = self.clone();
        let mut known_timeouts = self.peer_timeouts.load(Ordering::Relaxed);
        WatchedStream::new(stream, move |silence| {
            let Connector {
                timers,
                peer_timeouts,
                long_requests,
                ..
            } = &*connector;
            if silence >= timers.silence_max {
                let is_urgent = timers.silence_max < SILENCE_MAX;
                peer_timeouts.fetch_add(u32::from(is_urgent), Ordering::Relaxed);
                return true;
            }
            let timeouts = peer_timeouts.load(Ordering::Relaxed);
            std::mem::replace(&mut known_timeouts, timeouts) != timeouts
                && silence >= timers.answer_timeout
                && !long_requests.is_any_in_progress()
        })
    }
}

/// The key of the node of this cluster that answers at `address`.
pub async fn find_key_at(dialer: &Dialer, address: &str) -> Option<Ed25519PublicKey> {
    let stream = TcpStream::connect(address).await.ok()?;
    handshake(dialer, stream).await.ok()?.1
}

/// Starts TLS, and returns the key that the server has proved to hold.
async fn handshake<S: AsyncRead + AsyncWrite + Unpin>(
    dialer: &Dialer,
    stream: S,
) -> io::Result<(TlsStream<S>, Option<Ed25519PublicKey>)> {
    let name = ServerName::try_from(SERVER_NAME).expect("parse the server name");
    let stream = dialer.tls.connect(name, stream).await?;
    let chain = stream.get_ref().1.peer_certificates();
    let key = chain.and_then(|chain| keys::certificate_key(chain.first()?).ok());
    Ok((stream, key))
}

/// Whether the peer closed the connection because this node's key is no longer a member's.
///
/// `h2` keeps only the text of an I/O error, so the TLS alert cannot be matched by its type.
fn is_revocation(error: &hyper::Error) -> bool {
    causes(error).any(|cause| cause.to_string().contains("CertificateRevoked"))
}

pub fn causes<'e>(
    error: &'e (dyn std::error::Error + 'static),
) -> impl Iterator<Item = &'e (dyn std::error::Error + 'static)> {
    std::iter::successors(Some(error), |error| error.source())
}
