//! Listener: accepts the connections of other nodes on the cluster port.
//!
//! The TLS handshake proves which key a caller holds; members and nodes with a join token get an
//! HTTP/2 connection, all others are disconnected without an answer. An open connection ends when
//! its certificate is no longer trusted or its key no longer authorized. [`super::admission`]
//! limits the number of handshakes and connections. On a connection that a learner has reversed, this
//! node sends the requests instead.

use std::io;
use std::net::IpAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::FutureExt as _;
use futures_util::future::BoxFuture;
use http_body_util::BodyExt as _;
use hyper::body::Incoming;
use hyper::server::conn::http2::Builder;
use hyper::service::service_fn;
use hyper::{Request, Response, StatusCode};
use hyper_util::rt::{TokioExecutor, TokioIo};
use sojourn_base::listen::{Handover, wait_for_stop};
use sojourn_base::logging::LogLimit;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout, timeout_at};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::{LazyConfigAcceptor, rustls};

use super::admission::{AdmissionLimits, PeerKind};
use super::certificates::TrustSet;
use super::channel;
use super::connection::PeerConnection;
use super::connectors::{ConnectorAdmission, connector_protocol};
use super::format_headers::FormatHeaders;
use super::keys::{self, Ed25519PublicKey};
use super::opener::{PING_TIMEOUT, RpcBody, TlsConnection, full_body};
use super::pool::Priority;
use super::process::{CLONE_REFUSAL, Process};
use super::refusal::{RpcRefusal, RpcResult, to_status_and_body};
use super::silence::{SILENCE_MAX, WINDOW_BYTES, WatchedStream};
use super::stream::configure_server;
use super::tls::{Acceptor, REVERSED_PROTOCOL, STREAMS_PROTOCOL};
use crate::rpc::routes;

/// Concurrent requests per connection, and the bytes of one request's headers.
const STREAMS_MAX: u32 = 256;
const HEADER_BYTES_MAX: u32 = 16 << 10;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(5);
/// How long the check may take whether a key is authorized. An out-of-touch node asks other
/// members.
const AUTHORIZE_TIMEOUT: Duration = Duration::from_secs(3);
/// How long a stopping node refuses new requests before it closes connections. Callers then know
/// that nothing was done, and turn to other nodes; a request that meets the end of a connection may
/// have been carried out.
const CLOSE_NOTICE: Duration = Duration::from_millis(50);
/// How long a stopping node continues to answer the requests it has received.
pub const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// How long the requests on a connection may take that is about to be closed.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the urgent connection of a removed learner stays open, so that the leader can tell it.
const REMOVAL_NOTICE_TIME: Duration = Duration::from_secs(3);
/// How often the join token of a connected node is checked.
const TOKEN_CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Shortest time between two warnings about rejected requests.
const WARN_INTERVAL: Duration = Duration::from_secs(30);

/// The connection on which a request has arrived.
#[derive(Debug, Clone, Copy)]
pub struct CallerLink {
    pub opened_at: Instant,
    /// Whether this node has opened it.
    pub is_reversed: bool,
}

/// Answers the requests of peers.
pub trait PeerRequestHandler: Send + Sync + 'static {
    /// Decides how a caller with this key is admitted; `None` if it is not.
    fn authorize(self: Arc<Self>, caller: Ed25519PublicKey)
    -> BoxFuture<'static, Option<PeerKind>>;

    /// Notifies of every change that may end an authorization.
    fn authorization_changes(&self) -> watch::Receiver<()>;

    /// Decides how a connector that asks for this protocol is admitted; `None` if it is not.
    fn admit_connector(&self, _protocol: &[u8], _address: IpAddr) -> Option<ConnectorAdmission> {
        None
    }

    /// The format headers of all responses.
    fn formats(&self) -> &FormatHeaders;

    /// Whether a voter or a learner has this key.
    fn is_member(&self, key: &Ed25519PublicKey) -> bool;

    /// This node's connection to the permanent learner with this key; `None` for any other key.
    fn connection_to_learner(
        &self,
        key: &Ed25519PublicKey,
        priority: Priority,
    ) -> Option<Arc<PeerConnection>>;

    /// Answers a request of the peer that has proved to hold the key `caller`.
    fn handle(
        self: Arc<Self>,
        caller: Ed25519PublicKey,
        link: CallerLink,
        request: Request<RpcBody>,
    ) -> BoxFuture<'static, RpcResult>;
}

/// Accepts connections until `stop` is true, and then answers pending requests. Dropping the future
/// closes all connections at once.
pub async fn serve(
    listener: TcpListener,
    handover: Handover,
    acceptor: Acceptor,
    handler: Arc<dyn PeerRequestHandler>,
    stop: watch::Receiver<bool>,
) {
    let server = PeerServer::new(acceptor, handler);
    let mut connections = JoinSet::new();
    let mut stopped = pin!(wait_for_stop(stop.clone()));
    loop {
        let (stream, address) = tokio::select! {
            () = &mut stopped => break,
            Some(_) = connections.join_next(), if !connections.is_empty() => continue,
            accepted = handover.accept(&listener) => accepted,
        };
        let address = address.ip();
        // closed without an answer, so that it costs this node less than the caller
        let Some(slot) = server.admission.try_handshake(address) else {
            continue;
        };
        let server = server.clone();
        let stop = stop.clone();
        connections.spawn(async move {
            let session = tokio::select! {
                session = server.handshake(stream) => session,
                () = slot.evicted() => Err(io::Error::other("evicted by a newer handshake")),
            };
            drop(slot);
            match session {
                Ok(Caller::Connector(served)) => served.await,
                Ok(Caller::Peer(session)) => {
                    let session = *session;
                    let ended = if session.is_reversed() {
                        server.call_over_session(session, stop).await
                    } else {
                        server.serve_session(session, stop).await
                    };
                    if let Err(e) = ended {
                        tracing::debug!(error = %e, "the connection of a peer ended with an error");
                    }
                }
                Err(e) => {
                    server.admission.record_failure(address);
                    tracing::debug!(%address, error = %e, "a handshake on the cluster port failed");
                }
            }
        });
    }
    drop(listener);
    let finished = async { while connections.join_next().await.is_some() {} };
    if timeout(SHUTDOWN_TIMEOUT, finished).await.is_err() {
        tracing::debug!("stopped before all requests of peers were answered");
    }
}

/// The state that all connections of one listener share.
pub struct PeerServer {
    acceptor: Acceptor,
    handler: Arc<dyn PeerRequestHandler>,
    admission: Arc<AdmissionLimits>,
    warn_limit: LogLimit,
}

/// Who has completed the TLS handshake.
enum Caller {
    Peer(Box<PeerSession>),
    /// With the future that serves it.
    Connector(BoxFuture<'static, ()>),
}

/// An authorized peer after the TLS handshake.
pub(super) struct PeerSession {
    pub stream: TlsConnection,
    pub carries_streams: bool,
    address: IpAddr,
    kind: PeerKind,
    key: Ed25519PublicKey,
    certificate: CertificateDer<'static>,
    /// Changes of the trusted authorities since before the handshake, so that none is missed.
    trust_changes: watch::Receiver<Arc<TrustSet>>,
    /// Changes of authorizations since before this one was checked.
    authorization_changes: watch::Receiver<()>,
}

impl PeerSession {
    /// Whether both sides have agreed that the TLS server sends the requests.
    pub fn is_reversed(&self) -> bool {
        let (_, tls) = self.stream.get_ref();
        tls.alpn_protocol() == Some(REVERSED_PROTOCOL)
    }
}

impl PeerServer {
    pub fn new(acceptor: Acceptor, handler: Arc<dyn PeerRequestHandler>) -> Arc<Self> {
        Arc::new(Self {
            acceptor,
            handler,
            admission: AdmissionLimits::new(),
            warn_limit: LogLimit::new(WARN_INTERVAL),
        })
    }

    /// Completes the TLS handshake and checks whether the peer's key is authorized.
    async fn handshake(&self, stream: TcpStream) -> io::Result<Caller> {
        let trust_changes = self.trust_changes();
        let address = stream.peer_addr()?.ip();
        let deadline = tokio::time::Instant::now() + HANDSHAKE_TIMEOUT;
        // the caller pings
        let stream = WatchedStream::new(stream, |silence| silence >= SILENCE_MAX);
        let start = LazyConfigAcceptor::new(rustls::server::Acceptor::default(), stream);
        let start = timeout_at(deadline, start).await??;
        let admission = connector_protocol(&start.client_hello())
            .map(|protocol| self.handler.admit_connector(protocol, address));
        if let Some(admission) = admission {
            let ConnectorAdmission { tls, serve } =
                admission.ok_or_else(|| io::Error::other("the connector's token is unknown"))?;
            let stream = timeout_at(deadline, start.into_stream(tls)).await??;
            return Ok(Caller::Connector(serve(Box::new(stream), address)));
        }
        let tls = self.acceptor.tls.config().clone();
        let stream = timeout_at(deadline, start.into_stream(tls)).await??;
        let session = self.authorize(stream.into(), trust_changes).await?;
        Ok(Caller::Peer(Box::new(session)))
    }

    pub(super) fn trust_changes(&self) -> watch::Receiver<Arc<TrustSet>> {
        self.acceptor.certificates.subscribe()
    }

    /// Checks whether the key that the peer has proved to hold is authorized.
    pub(super) async fn authorize(
        &self,
        stream: TlsConnection,
        trust_changes: watch::Receiver<Arc<TrustSet>>,
    ) -> io::Result<PeerSession> {
        let address = stream.get_ref().0.get_ref().peer_addr()?.ip();
        let chain = stream.get_ref().1.peer_certificates();
        let certificate = chain
            .and_then(|chain| chain.first())
            .map(|certificate| certificate.clone().into_owned());
        let certificate =
            certificate.ok_or_else(|| io::Error::other("the peer sent no certificate"))?;
        let key = keys::certificate_key(&certificate).map_err(io::Error::other)?;
        let authorization_changes = self.handler.authorization_changes();
        let kind = timeout(AUTHORIZE_TIMEOUT, self.handler.clone().authorize(key))
            .await
            .map_err(io::Error::other)?;
        let kind = kind.ok_or_else(|| io::Error::other("the peer's key is not authorized"))?;
        Ok(PeerSession {
            carries_streams: stream.get_ref().1.alpn_protocol() == Some(STREAMS_PROTOCOL),
            stream,
            address,
            kind,
            key,
            certificate,
            trust_changes,
            authorization_changes,
        })
    }

    /// Sends this node's requests over a connection that a learner has opened, until that ends. It needs
    /// no admission, because it replaces the learner's last one of its priority.
    async fn call_over_session(
        &self,
        mut session: PeerSession,
        stop: watch::Receiver<bool>,
    ) -> io::Result<()> {
        let number = timeout(HANDSHAKE_TIMEOUT, session.stream.read_u8()).await??;
        let priority =
            Priority::from_number(number).ok_or_else(|| io::Error::other("unknown priority"))?;
        let process = self.admit_process(&mut session).await?;
        let PeerSession {
            stream,
            key,
            certificate,
            trust_changes,
            authorization_changes,
            ..
        } = session;
        let connection = self
            .handler
            .connection_to_learner(&key, priority)
            // TLS accepts any certificate while a join token is bound to the key
            .filter(|_| self.acceptor.certificates.is_trusted(&certificate))
            .ok_or_else(|| io::Error::other("only a learner may reverse a connection"))?;
        let removed = async {
            let mut changes = authorization_changes;
            while changes.changed().await.is_ok()
                && self.handler.connection_to_learner(&key, priority).is_some()
            {}
            // a promoted learner takes entries from a voter that dials it only once this connection has ended
            if priority == Priority::Urgent && !self.handler.is_member(&key) {
                sleep(REMOVAL_NOTICE_TIME).await;
            }
        };
        let revoked = async {
            tokio::select! {
                () = removed => {}
                () = self.trust_lost(&certificate, trust_changes) => {}
                () = wait_for_stop(stop) => {}
            }
        };
        connection
            .opener
            .run_reversed(stream, process, revoked)
            .await
    }

    /// Reads which process of a learner connects, and refuses a clone.
    async fn admit_process(&self, session: &mut PeerSession) -> io::Result<Process> {
        let process = timeout(HANDSHAKE_TIMEOUT, Process::read(&mut session.stream)).await??;
        if let Some(urgent) = self
            .handler
            .connection_to_learner(&session.key, Priority::Urgent)
            && urgent.has_live_original(process).await
        {
            tracing::warn!(
                address = %session.address,
                "refused a clone of a learner that is connected; hint: each machine joins with an empty data directory"
            );
            session.stream.write_u8(CLONE_REFUSAL).await?;
            session.stream.shutdown().await?;
            return Err(io::ErrorKind::ConnectionRefused.into());
        }
        Ok(process)
    }

    /// Answers the requests of a peer until the connection ends.
    pub(super) async fn serve_session(
        self: &Arc<Self>,
        session: PeerSession,
        stop: watch::Receiver<bool>,
    ) -> io::Result<()> {
        let link = CallerLink {
            opened_at: Instant::now(),
            is_reversed: session.is_reversed(),
        };
        let PeerSession {
            stream,
            address,
            carries_streams,
            kind,
            key,
            certificate,
            trust_changes,
            authorization_changes,
        } = session;
        let slot = self.admission.admit(kind, key, address);
        let responder = Arc::new(Responder {
            server: self.clone(),
            key,
            address,
            link,
            stop: stop.clone(),
            recheck: Notify::new(),
            is_closing: watch::Sender::new(false),
        });
        let service = service_fn(|request| responder.clone().respond(request).map(Ok::<_, !>));
        let connection =
            http2_builder(carries_streams).serve_connection(TokioIo::new(stream), service);
        let mut connection = pin!(connection);
        let ended = tokio::select! {
            // closed at once: it no longer counts towards the limit
            () = slot.evicted() => return Ok(()),
            ended = &mut connection => Some(ended),
            () = async {
                wait_for_stop(stop.clone()).await;
                sleep(CLOSE_NOTICE).await;
            } => None,
            () = self.authorization_lost(key, kind, authorization_changes, &responder.recheck) => None,
            () = self.trust_lost(&certificate, trust_changes) => None,
        };
        match ended {
            Some(ended) => ended.map_err(io::Error::other),
            None => {
                connection.as_mut().graceful_shutdown();
                responder.is_closing.send_replace(true);
                let ended = timeout(CLOSE_TIMEOUT, connection)
                    .await
                    .map_err(io::Error::other);
                ended.and_then(|ended| ended.map_err(io::Error::other))
            }
        }
    }

    /// Returns when a rotation ends the trust in this certificate.
    async fn trust_lost(
        &self,
        certificate: &CertificateDer<'static>,
        mut changes: watch::Receiver<Arc<TrustSet>>,
    ) {
        let certificates = &self.acceptor.certificates;
        while changes.changed().await.is_ok() && certificates.is_trusted(certificate) {}
    }

    /// Returns when the peer is no longer authorized: it was removed, or its join token has
    /// expired.
    async fn authorization_lost(
        &self,
        key: Ed25519PublicKey,
        kind: PeerKind,
        mut changes: watch::Receiver<()>,
        recheck: &Notify,
    ) {
        loop {
            tokio::select! {
                // the sender is dropped when the node stops
                changed = changes.changed() => if changed.is_err() { return },
                () = recheck.notified() => {}
                () = sleep(TOKEN_CHECK_INTERVAL), if kind == PeerKind::Joining => {}
            }
            // if the check times out, the connection stays authorized
            if let Ok(None) = timeout(AUTHORIZE_TIMEOUT, self.handler.clone().authorize(key)).await
            {
                return;
            }
        }
    }

    fn warn_refusal(&self, refusal: &RpcRefusal, address: IpAddr) {
        if let Some(untold) = self.warn_limit.allow() {
            tracing::warn!(why = refusal.reason, %address, untold, "rejected a request from a peer");
        }
    }
}

fn http2_builder(carries_streams: bool) -> Builder<TokioExecutor> {
    let mut protocol = Builder::new(TokioExecutor::new());
    protocol
        .initial_stream_window_size(WINDOW_BYTES)
        .initial_connection_window_size(WINDOW_BYTES)
        .max_send_buf_size(WINDOW_BYTES as usize)
        .max_header_list_size(HEADER_BYTES_MAX)
        .max_concurrent_streams(STREAMS_MAX);
    if carries_streams {
        configure_server(&mut protocol, PING_TIMEOUT);
    }
    protocol
}

/// Answers the requests on one connection.
struct Responder {
    server: Arc<PeerServer>,
    key: Ed25519PublicKey,
    address: IpAddr,
    link: CallerLink,
    stop: watch::Receiver<bool>,
    /// Has the peer's authorization checked again.
    recheck: Notify,
    /// Ends the channel, for which the connection would wait.
    is_closing: watch::Sender<bool>,
}

impl Responder {
    async fn respond(self: Arc<Self>, request: Request<Incoming>) -> Response<RpcBody> {
        let formats = self.server.handler.formats();
        let route = request.uri().path();
        let is_readable = || formats.check_request(route, request.headers()).is_ok();
        let (status, body) = if route == routes::CHANNEL && is_readable() {
            let closing = wait_for_stop(self.is_closing.subscribe());
            let responder = self.clone();
            let answer = move |call| responder.clone().answer(call).boxed();
            (StatusCode::OK, channel::serve(request, closing, answer))
        } else {
            let request = request.map(|body| body.map_err(io::Error::other).boxed_unsync());
            let (status, body) = to_status_and_body(self.clone().answer(request).await);
            (status, full_body(body))
        };
        let mut response = Response::new(body);
        *response.status_mut() = status;
        formats.add_to(response.headers_mut());
        response
    }

    async fn answer(self: Arc<Self>, request: Request<RpcBody>) -> RpcResult {
        let handler = &self.server.handler;
        let route = request.uri().path();
        let is_stopping = *self.stop.borrow();
        let result = match handler.formats().check_request(route, request.headers()) {
            Ok(()) if is_stopping => Err(RpcRefusal::unavailable(&"this node stops")),
            Ok(()) => handler.clone().handle(self.key, self.link, request).await,
            Err(refusal) => Err(refusal),
        };
        if let Err(refusal) = &result
            && matches!(
                refusal.status,
                StatusCode::FORBIDDEN | StatusCode::UPGRADE_REQUIRED
            )
        {
            self.server.warn_refusal(refusal, self.address);
            self.recheck.notify_one();
        }
        result
    }
}
