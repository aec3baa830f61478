//! Opener: opens the HTTP/2 sessions of one connection, and decides when they have failed.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full};
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper::http::uri::Authority;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use parking_lot::Mutex;
use sojourn_base::outbound::{tcp, tunnel};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::TcpStream;
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tokio_rustls::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

use super::failure::LinkFailure;
use super::keys::{self, Ed25519PublicKey, SERVER_NAME};
use super::process::Process;
use super::silence::{SILENCE_MAX, WINDOW_BYTES, WatchedStream};
use super::stream::configure_client;
use super::tls::{self, Dialer, STREAMS_PROTOCOL};
use super::transfers::Transfers;

/// How long connecting may take, with the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// How soon another attempt begins beside those without an answer. TCP would repeat those ever
/// more slowly, and notice late that the link is back.
const ATTEMPT_INTERVAL_MAX: Duration = Duration::from_secs(2);
/// In effect never, because [`WatchedStream`] decides.
pub(super) const PING_TIMEOUT: Duration = Duration::from_hours(24);
/// The pause after another node has answered on a learner's link. Many sites have the default
/// address, at which a voter reaches itself. After a restore, a site reaches another cluster.
const OTHER_NODE_BACKOFF: Duration = Duration::from_secs(5);
/// How often a voter pings the idle urgent session that a learner has opened.
const REVERSED_PING_INTERVAL: Duration = Duration::from_millis(1_500);
/// After this silence, such a ping is overdue even over a satellite.
pub const SUSPECT_SILENCE: Duration = Duration::from_millis(2_250);

/// The peer's alert if this node is no longer a member.
const REVOKED_ALERT: &str = "CertificateRevoked";
/// Its alerts if another secret has issued this node's certificate; the last is for a former member.
const UNTRUSTED_ISSUER_ALERTS: [&str; 3] = [
    "alert: UnknownCA",
    "alert: DecryptError",
    "alert: AccessDenied",
];

/// A connection after the TLS handshake, whichever side has opened it.
pub type TlsConnection = TlsStream<WatchedStream<TcpStream>>;

/// A session on a connection that a learner has opened.
#[derive(Clone)]
pub struct ReversedSession {
    pub sender: SendRequest<RpcBody>,
    pub opened_at: Instant,
    pub process: Process,
}

/// The body of a request or a response.
pub type RpcBody = UnsyncBoxBody<Bytes, io::Error>;

pub fn full_body(content: Bytes) -> RpcBody {
    let body = Full::new(content).map_err(|never| match never {});
    body.boxed_unsync()
}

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

    fn is_urgent(self) -> bool {
        self.silence_max < SILENCE_MAX
    }
}

/// What the sessions of one connection share.
pub struct Opener {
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
    /// Whether the peer is a permanent learner. Only then is `reversed` used.
    pub is_peer_learner: bool,
    /// Whether either side is one.
    pub is_learner_link: bool,
    /// Whether its sessions have the windows for streams.
    pub carries_streams: bool,
    /// The newest session that the peer has opened.
    pub reversed: watch::Sender<Option<ReversedSession>>,
    /// See [`Opener::note_loss`].
    losses: AtomicU32,
    /// Why the last attempt to connect has failed, or the peer has refused the last request.
    pub failure: Mutex<Option<LinkFailure>>,
}

impl Opener {
    pub fn new(endpoint: PeerEndpoint, dialer: Dialer, timers: LinkTimers) -> Self {
        Self {
            endpoint,
            dialer,
            timers,
            peer_timeouts: Arc::default(),
            long_requests: Transfers::default(),
            is_unreachable: AtomicBool::new(false),
            is_revoked: AtomicBool::new(false),
            is_peer_learner: false,
            is_learner_link: false,
            carries_streams: false,
            reversed: watch::Sender::new(None),
            losses: AtomicU32::new(0),
            failure: Mutex::default(),
        }
    }

    /// The pause before the next attempt, after a failed one.
    pub fn next_backoff(&self) -> Duration {
        let is_lasting = matches!(
            *self.failure.lock(),
            Some(LinkFailure::OtherServer | LinkFailure::OtherSecret)
        );
        if is_lasting && self.is_learner_link {
            OTHER_NODE_BACKOFF
        } else {
            self.timers.backoff
        }
    }

    /// Opens a session.
    pub async fn connect(self: &Arc<Self>) -> io::Result<SendRequest<RpcBody>> {
        let protocol = self.carries_streams.then_some(STREAMS_PROTOCOL);
        let stream = self.dial(protocol.as_slice()).await?;
        self.start_http2(stream, self.timers.silence_max / 2).await
    }

    /// Runs a session on a connection that the peer has opened. It ends when a newer one replaces it,
    /// or when `revoked` returns, even in the middle of a request.
    pub async fn run_reversed(
        self: &Arc<Self>,
        mut stream: TlsConnection,
        process: Process,
        revoked: impl Future<Output = ()>,
    ) -> io::Result<()> {
        // hyper owns the stream, so a channel tells each side when the other is gone
        let (running, owner) = watch::channel(());
        let silence_max = self.timers.silence_max;
        let is_over =
            move |silence: Duration| silence >= silence_max || owner.has_changed().is_err();
        stream.get_mut().0.set_limit(is_over);
        let ping_interval = if self.timers.is_urgent() {
            REVERSED_PING_INTERVAL
        } else {
            silence_max / 2
        };
        let sender = self.start_http2(stream, ping_interval).await?;
        let opened_at = Instant::now();
        self.reversed.send_replace(Some(ReversedSession {
            sender,
            opened_at,
            process,
        }));
        let mut newest = self.reversed.subscribe();
        tokio::select! {
            _ = newest.wait_for(|it| it.as_ref().is_none_or(|it| it.opened_at != opened_at)) => {}
            () = running.closed() => {}
            () = revoked => {}
        }
        self.reversed
            .send_if_modified(|it| it.take_if(|it| it.opened_at == opened_at).is_some());
        Ok(())
    }

    /// The open session that the peer has opened, if any.
    pub fn reversed_session(&self) -> Option<ReversedSession> {
        if !self.is_peer_learner {
            return None;
        }
        let session = self.reversed.borrow().clone();
        session.filter(|it| !it.sender.is_closed())
    }

    pub async fn wait_for_reversed_session(&self) -> ReversedSession {
        let mut changes = self.reversed.subscribe();
        loop {
            if let Some(session) = self.reversed_session() {
                return session;
            }
            // cannot fail: `self` owns the sender
            let _ = changes.changed().await;
        }
    }

    /// Opens a TLS connection, and offers these ALPN names. The first attempt that ends decides.
    pub async fn dial(self: &Arc<Self>, protocols: &[&[u8]]) -> io::Result<TlsConnection> {
        let started = Instant::now();
        let interval = ATTEMPT_INTERVAL_MAX.min(self.timers.silence_max / 2);
        let mut attempts = FuturesUnordered::new();
        while started.elapsed() < CONNECT_TIMEOUT {
            attempts.push(self.attempt(protocols));
            if let Ok(Some(connected)) = timeout(interval, attempts.next()).await {
                self.is_unreachable
                    .store(connected.is_err(), Ordering::Relaxed);
                self.note_attempt(connected.as_ref().err());
                return connected;
            }
            if started.elapsed() >= self.timers.answer_timeout {
                self.is_unreachable.store(true, Ordering::Relaxed);
            }
        }
        let error = io::ErrorKind::TimedOut.into();
        self.note_attempt(Some(&error));
        Err(error)
    }

    fn note_attempt(&self, error: Option<&io::Error>) {
        let mut failure = self.failure.lock();
        // the peer refuses after the handshake, so only an answer ends a refusal
        let refusal = failure.take().filter(LinkFailure::is_refusal);
        *failure = error.map(LinkFailure::of).or(refusal);
    }

    async fn attempt(self: &Arc<Self>, protocols: &[&[u8]]) -> io::Result<TlsConnection> {
        let stream = open_tcp(&self.dialer, &self.endpoint.address).await?;
        stream.set_nodelay(true)?;
        let connected = handshake(&self.dialer, self.watch(stream), protocols).await;
        let is_untrusted = connected.as_ref().is_err_and(tls::is_untrusted_peer);
        if is_untrusted && self.is_learner_link && self.has_pinned_key().await {
            return Err(io::Error::other(LinkFailure::OtherSecret));
        }
        let (stream, key) = connected?;
        if self.endpoint.key.is_some() && key != self.endpoint.key {
            return Err(io::Error::other(LinkFailure::OtherServer));
        }
        Ok(stream)
    }

    /// Whether the server proves to hold the peer's key, whoever has issued its certificate.
    async fn has_pinned_key(&self) -> bool {
        let Some((dialer, pinned)) = self.dialer.for_any_issuer().zip(self.endpoint.key) else {
            return false;
        };
        find_key_at(&dialer, &self.endpoint.address).await == Some(pinned)
    }

    async fn start_http2(
        self: &Arc<Self>,
        stream: TlsConnection,
        ping_interval: Duration,
    ) -> io::Result<SendRequest<RpcBody>> {
        let mut builder = Builder::new(TokioExecutor::new());
        builder
            .timer(TokioTimer::new())
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .max_send_buf_size(WINDOW_BYTES as usize)
            .keep_alive_interval(ping_interval)
            .keep_alive_timeout(PING_TIMEOUT)
            .keep_alive_while_idle(true);
        if self.carries_streams {
            configure_client(&mut builder);
        }
        let (sender, connection) = builder
            .handshake(TokioIo::new(stream))
            .await
            .map_err(io::Error::other)?;
        let opener = self.clone();
        tokio::spawn(async move {
            if let Err(e) = connection.await {
                if UNTRUSTED_ISSUER_ALERTS
                    .iter()
                    .any(|alert| has_alert(&e, alert))
                {
                    *opener.failure.lock() = Some(LinkFailure::OtherSecret);
                }
                if has_alert(&e, REVOKED_ALERT) {
                    opener.is_revoked.store(true, Ordering::Relaxed);
                }
                tracing::debug!(error = %e, "the connection to a peer ended with an error");
            }
        });
        Ok(sender)
    }

    /// Notes that another connection to the peer was lost. A router that forgets one forgets all.
    pub fn note_loss(&self) {
        self.losses.fetch_add(1, Ordering::Relaxed);
    }

    /// The rule that ends a connection early if nothing has arrived on it since a loss.
    pub fn loss_rule(self: &Arc<Self>) -> impl FnMut(Duration) -> bool + Send + Sync + use<> {
        let opener = self.clone();
        let mut known_losses = self.losses.load(Ordering::Relaxed);
        let mut is_suspect = false;
        move |silence: Duration| {
            let losses = opener.losses.load(Ordering::Relaxed);
            is_suspect &= !silence.is_zero();
            is_suspect |= std::mem::replace(&mut known_losses, losses) != losses;
            is_suspect && silence >= SUSPECT_SILENCE
        }
    }

    /// Ends a session after its own limit, or together with the peer's urgent session. Otherwise it
    /// would outlast a partition, and hold up the first write after it. A long request is spared,
    /// because it may be what has delayed the urgent session.
    fn watch(self: &Arc<Self>, stream: TcpStream) -> WatchedStream<TcpStream> {
        let opener = self.clone();
        let mut known_timeouts = self.peer_timeouts.load(Ordering::Relaxed);
        let mut is_lost = self.loss_rule();
        WatchedStream::new(stream, move |silence| {
            let Opener {
                timers,
                peer_timeouts,
                long_requests,
                ..
            } = &*opener;
            if silence >= timers.silence_max {
                peer_timeouts.fetch_add(u32::from(timers.is_urgent()), Ordering::Relaxed);
                return true;
            }
            let timeouts = peer_timeouts.load(Ordering::Relaxed);
            let has_timed_out = std::mem::replace(&mut known_timeouts, timeouts) != timeouts
                && silence >= timers.answer_timeout;
            (is_lost(silence) || has_timed_out) && !long_requests.is_any_in_progress()
        })
    }
}

/// The key of the node of this cluster that answers at `address`.
pub async fn find_key_at(dialer: &Dialer, address: &str) -> Option<Ed25519PublicKey> {
    let stream = open_tcp(dialer, address).await.ok()?;
    handshake(dialer, stream, &[]).await.ok()?.1
}

/// Connects to `host:port`, through the dialer's HTTP proxy if that serves the host.
pub(super) async fn open_tcp(dialer: &Dialer, address: &str) -> io::Result<TcpStream> {
    let authority: Authority = address.parse().map_err(io::Error::other)?;
    let host = authority.host().trim_matches(['[', ']']);
    let port = authority.port_u16();
    let port = port.ok_or_else(|| io::Error::other("the address has no port"))?;
    match dialer.proxy.as_ref().filter(|proxy| proxy.serves(host)) {
        Some(proxy) => tunnel::to_host(proxy, (host, port)).await,
        None => tcp::connect((host, port)).await,
    }
}

/// Starts TLS, and returns the key that the server has proved to hold.
pub(super) async fn handshake<S: AsyncRead + AsyncWrite + Unpin>(
    dialer: &Dialer,
    stream: S,
    protocols: &[&[u8]],
) -> io::Result<(TlsStream<S>, Option<Ed25519PublicKey>)> {
    let name = ServerName::try_from(SERVER_NAME).expect("parse the server name");
    let protocols = protocols.iter().map(|name| name.to_vec()).collect();
    let stream = dialer
        .tls
        .with_alpn(protocols)
        .connect(name, stream)
        .await?;
    let chain = stream.get_ref().1.peer_certificates();
    let key = chain.and_then(|chain| keys::certificate_key(chain.first()?).ok());
    Ok((stream.into(), key))
}

/// Whether the peer closed the connection with this TLS alert.
///
/// `h2` keeps only the text of an I/O error, so the TLS alert cannot be matched by its type.
fn has_alert(error: &hyper::Error, alert: &str) -> bool {
    causes(error).any(|cause| cause.to_string().contains(alert))
}

pub fn causes<'e>(
    error: &'e (dyn std::error::Error + 'static),
) -> impl Iterator<Item = &'e (dyn std::error::Error + 'static)> {
    std::iter::successors(Some(error), |error| error.source())
}
