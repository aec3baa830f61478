//! Connection: one connection to one peer, opened on demand and replaced when it fails.
//!
//! HTTP/2 over mutual TLS, so that concurrent requests share it. Errors distinguish what happened
//! to a request: if it was not sent, the caller may retry; if the response was lost, the request
//! may have taken effect.

use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::{Buf as _, Bytes};
use http_body_util::combinators::UnsyncBoxBody;
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::client::conn::http2::{Builder, SendRequest};
use hyper::{Request, Response, StatusCode, body::Incoming};
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use serde::{Serialize, de::DeserializeOwned};
use sojourn_base::error::Result;
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use tokio::time::timeout;
use tokio_rustls::rustls::pki_types::ServerName;

use super::certificates::TrustSet;
use super::format_headers::FormatHeaders;
use super::keys::{self, Ed25519PublicKey, SERVER_NAME};
use super::tls::{self, Dialer};
use crate::raft::hand_off::hand_off_if_long;
use crate::state::codec;

/// How long connecting may take, with the TLS handshake.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a connection may be silent before a ping, and how long the peer may take to answer it.
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// The flow-control window: how many bytes may be in transit unread.
const WINDOW_BYTES: u32 = 8 << 20;

/// The body of a request.
pub type RpcBody = UnsyncBoxBody<Bytes, io::Error>;

/// Why a request has no response.
#[derive(Debug, thiserror::Error)]
pub enum CallError {
    /// The request was not sent.
    #[error("not reached: {0}")]
    NotSent(String),
    /// The request was not sent, because the server has no certificate of this cluster.
    #[error("not reached: {0}")]
    Untrusted(String),
    /// The response was lost. The peer may have carried the request out.
    #[error("no answer: {0}")]
    OutcomeUnknown(String),
    /// The peer rejected the request, which had no effect.
    #[error("refused: {reason}")]
    Refused { status: StatusCode, reason: String },
    /// The peer cannot carry the request out at the moment, and did nothing.
    #[error("not now: {0}")]
    Unavailable(String),
}

/// The address of a peer, and who must answer there.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerEndpoint {
    /// `host:port` of its cluster port.
    pub address: String,
    /// The key that the peer must prove to hold; `None` accepts any node of the cluster.
    pub key: Option<Ed25519PublicKey>,
}

/// The error if the server has no certificate of the cluster.
pub const NOT_A_CLUSTER_NODE: &str = "the server at this address is not a node of this cluster";

/// An open HTTP/2 connection, and the trust set that it was opened under.
struct Http2Session {
    sender: SendRequest<RpcBody>,
    trust: Option<Arc<TrustSet>>,
}

/// A connection to a peer.
pub struct PeerConnection {
    endpoint: PeerEndpoint,
    dialer: Dialer,
    /// Headers of each request: the cluster, and the node that the request is for.
    headers: hyper::HeaderMap,
    formats: Arc<FormatHeaders>,
    session: Mutex<Option<Http2Session>>,
    /// Whether the last attempt to connect failed.
    is_unreachable: AtomicBool,
    /// Whether the peer last reported that this node is not a member.
    is_revoked: Arc<AtomicBool>,
}

impl PeerConnection {
    /// Creates a connection to `endpoint`, which is opened by the first request.
    pub fn new(
        endpoint: PeerEndpoint,
        dialer: Dialer,
        headers: hyper::HeaderMap,
        formats: Arc<FormatHeaders>,
    ) -> Arc<Self> {
        Arc::new(Self {
            endpoint,
            dialer,
            headers,
            formats,
            session: Mutex::new(None),
            is_unreachable: AtomicBool::new(false),
            is_revoked: Arc::default(),
        })
    }

    /// The peer's address and key.
    pub fn endpoint(&self) -> &PeerEndpoint {
        &self.endpoint
    }

    /// Whether the last attempt to connect failed.
    pub fn is_unreachable(&self) -> bool {
        self.is_unreachable.load(Ordering::Relaxed)
    }

    /// Whether the peer last reported that this node is not a member.
    pub fn is_revoked(&self) -> bool {
        self.is_revoked.load(Ordering::Relaxed)
    }

    /// Whether no connection is open at the moment.
    #[cfg(test)]
    pub async fn is_closed(&self) -> bool {
        self.session
            .lock()
            .await
            .as_ref()
            .is_none_or(|open| open.sender.is_closed())
    }

    /// Sends a request and decodes the response.
    ///
    /// # Errors
    /// [`CallError`] says whether the request may have taken effect.
    pub async fn call<Q: Serialize, A: DeserializeOwned>(
        &self,
        route: &str,
        request: &Q,
    ) -> Result<A, CallError> {
        let body = Full::new(Bytes::from(codec::encode(request))).map_err(|never| match never {});
        self.send(route, body.boxed_unsync()).await
    }

    /// Sends a request with a body of any length, and decodes the response.
    ///
    /// # Errors
    /// [`CallError`] says whether the request may have taken effect.
    pub async fn send<A: DeserializeOwned>(
        &self,
        route: &str,
        body: RpcBody,
    ) -> Result<A, CallError> {
        let mut sender = self.open_session().await?;
        let mut request = Request::post(format!("https://{SERVER_NAME}{route}"))
            .body(body)
            .map_err(|e| CallError::NotSent(e.to_string()))?;
        request.headers_mut().extend(self.headers.clone());
        self.formats.add_to(request.headers_mut());
        let lost = |e: &dyn std::fmt::Display| {
            CallError::OutcomeUnknown(format!("{}: {e}", self.endpoint.address))
        };
        let response = match sender.try_send_request(request).await {
            Ok(response) => response,
            Err(mut e) => {
                let is_unsent = e.take_message().is_some();
                let why = e.into_error();
                return Err(if is_unsent || is_refused_by_closing_peer(&why) {
                    CallError::NotSent(why.to_string())
                } else {
                    lost(&why)
                });
            }
        };
        self.is_revoked.store(false, Ordering::Relaxed);
        let status = response.status();
        let readable = self.formats.check_message(response.headers());
        let body = read_body(response).await.map_err(|e| lost(&e))?;
        let why = || String::from_utf8_lossy(&body).into_owned();
        match status {
            StatusCode::OK => {}
            StatusCode::SERVICE_UNAVAILABLE => return Err(CallError::Unavailable(why())),
            _ => {
                return Err(CallError::Refused {
                    status,
                    reason: why(),
                });
            }
        }
        readable.map_err(|why| lost(&why))?;
        hand_off_if_long(body.len(), || codec::decode(&body)).map_err(|e| lost(&e))
    }

    /// Returns the open connection, or opens one.
    async fn open_session(&self) -> Result<SendRequest<RpcBody>, CallError> {
        let mut open = self.session.lock().await;
        let trust = self.dialer.trust();
        let is_current = |open: &&Http2Session| {
            !open.sender.is_closed()
                && open.trust.as_ref().map(Arc::as_ptr) == trust.as_ref().map(Arc::as_ptr)
        };
        if let Some(open) = open.as_ref().filter(is_current) {
            return Ok(open.sender.clone());
        }
        // requests on the old connection can still finish
        *open = None;
        let unsent = |why: String| CallError::NotSent(format!("{}: {why}", self.endpoint.address));
        let connected = match timeout(CONNECT_TIMEOUT, self.connect()).await {
            Ok(Err(e)) if tls::is_untrusted_peer(&e) => Err(CallError::Untrusted(format!(
                "{}: {NOT_A_CLUSTER_NODE}",
                self.endpoint.address
            ))),
            Ok(connected) => connected.map_err(|e| unsent(e.to_string())),
            Err(_) => Err(unsent("connecting took too long".into())),
        };
        self.is_unreachable
            .store(connected.is_err(), Ordering::Relaxed);
        let connected = connected?;
        *open = Some(Http2Session {
            sender: connected.clone(),
            trust,
        });
        Ok(connected)
    }

    async fn connect(&self) -> io::Result<SendRequest<RpcBody>> {
        let stream = TcpStream::connect(&self.endpoint.address).await?;
        stream.set_nodelay(true)?;
        let name = ServerName::try_from(SERVER_NAME).expect("parse the server name");
        let stream = self.dialer.tls.connect(name, stream).await?;
        let certificate = stream
            .get_ref()
            .1
            .peer_certificates()
            .and_then(|chain| chain.first());
        let key = certificate.and_then(|certificate| keys::certificate_key(certificate).ok());
        if self.endpoint.key.is_some() && key != self.endpoint.key {
            return Err(io::Error::other("a different node answers at this address"));
        }
        let (sender, connection) = Builder::new(TokioExecutor::new())
            .timer(TokioTimer::new())
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .max_send_buf_size(WINDOW_BYTES as usize)
            .keep_alive_interval(PING_INTERVAL)
            .keep_alive_timeout(PING_INTERVAL)
            // otherwise a connection outlasts a partition, and holds up the first write after it
            // until TCP sends again
            .keep_alive_while_idle(true)
            .handshake(TokioIo::new(stream))
            .await
            .map_err(io::Error::other)?;
        let is_revoked = self.is_revoked.clone();
        tokio::spawn(async move {
            if let Err(e) = connection.await {
                if is_revocation(&e) {
                    is_revoked.store(true, Ordering::Relaxed);
                }
                tracing::debug!(error = %e, "the connection to a peer ended with an error");
            }
        });
        Ok(sender)
    }
}

/// Whether the peer closed the connection because this node's key is no longer a member's.
///
/// `h2` keeps only the text of an I/O error, so the TLS alert cannot be matched by its type.
fn is_revocation(error: &hyper::Error) -> bool {
    causes(error).any(|cause| cause.to_string().contains("CertificateRevoked"))
}

/// Whether a peer that closes the connection has not processed this request. Its GOAWAY frame names
/// the last request that it has answered or will answer (RFC 9113, section 6.8). `h2` gives this
/// error to later requests only; if the connection ends without an answer to an earlier one, that
/// one gets an I/O error.
fn is_refused_by_closing_peer(error: &hyper::Error) -> bool {
    causes(error)
        .filter_map(|cause| cause.downcast_ref::<h2::Error>())
        .any(|e| e.is_go_away() && e.is_remote() && e.reason() == Some(h2::Reason::NO_ERROR))
}

fn causes<'e>(
    error: &'e (dyn std::error::Error + 'static),
) -> impl Iterator<Item = &'e (dyn std::error::Error + 'static)> {
    std::iter::successors(Some(error), |error| error.source())
}

async fn read_body(response: Response<Incoming>) -> io::Result<Bytes> {
    let read = Limited::new(response.into_body(), codec::FRAME_MAX)
        .collect()
        .await;
    let mut parts = read.map_err(io::Error::other)?.aggregate();
    let bytes = parts.remaining();
    Ok(hand_off_if_long(bytes, || parts.copy_to_bytes(bytes)))
}
