//! Connection: one connection to one peer, opened on demand and replaced when it fails.
//!
//! HTTP/2 over mutual TLS, so that concurrent requests share it. Errors distinguish what happened
//! to a request: if it was not sent, the caller may retry; if the response was lost, the request
//! may have taken effect. Short, frequent requests share a `channel`. A learner is dialed only while it has not connected by itself (`reverse`).

use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::{Buf as _, Bytes};
use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared};
use http_body_util::{BodyExt as _, Limited};
use hyper::body::{Body as _, Incoming};
use hyper::client::conn::http2::SendRequest;
use hyper::{Request, Response, StatusCode};
use parking_lot::Mutex;
use serde::{Serialize, de::DeserializeOwned};
use sojourn_base::error::Result;
use sojourn_store::state::codec;
use tokio::time::{sleep, timeout};

use super::certificates::TrustSet;
use super::channel::{CallEnd, Channel};
use super::failure::LinkFailure;
use super::format_headers::FormatHeaders;
use super::keys::SERVER_NAME;
use super::opener::{Opener, ReversedSession, RpcBody, causes, full_body};
use super::process::Process;
use super::stream::{CALL_HEADER, PeerStream};
use super::tls;
use crate::hand_off::hand_off_if_long;
use crate::rpc::messages::ClockReading;
use crate::rpc::routes;

/// A longer request takes over a tenth of a second at 1 Mbit/s.
pub const SHORT_REQUEST_BYTES_MAX: usize = 16 << 10;
/// How long a request waits for a peer that could not be reached before.
const UNREACHABLE_WAIT: Duration = Duration::from_secs(1);

/// Why a request has no response.
#[derive(Debug, Clone, thiserror::Error)]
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

/// The error if the server has no certificate of the cluster.
pub const NOT_A_CLUSTER_NODE: &str = "the server at this address is not a node of this cluster";

/// An open HTTP/2 connection, and the trust set that it was opened under.
#[derive(Clone)]
struct Http2Session {
    sender: SendRequest<RpcBody>,
    trust: Option<Arc<TrustSet>>,
    opened_at: Instant,
}

/// A session that is being opened, or the result.
type Opening = Shared<BoxFuture<'static, Result<Http2Session, CallError>>>;

/// A connection to a peer.
pub struct PeerConnection {
    pub(super) opener: Arc<Opener>,
    /// Headers of each request: the cluster, and the node that the request is for.
    headers: hyper::HeaderMap,
    formats: Arc<FormatHeaders>,
    session: Mutex<Option<Opening>>,
    /// The channel of a session, and when that session was opened.
    channel: Mutex<Option<(Instant, Arc<Channel>)>>,
}

impl PeerConnection {
    /// Creates a connection, which is opened by the first request.
    pub fn new(
        opener: Opener,
        headers: hyper::HeaderMap,
        formats: Arc<FormatHeaders>,
    ) -> Arc<Self> {
        Arc::new(Self {
            opener: Arc::new(opener),
            headers,
            formats,
            session: Mutex::new(None),
            channel: Mutex::new(None),
        })
    }

    /// Whether the last attempt to connect failed, and the peer has not connected either.
    pub fn is_unreachable(&self) -> bool {
        self.opener.is_unreachable.load(Ordering::Relaxed)
            && self.opener.reversed_session().is_none()
    }

    /// Whether the peer last reported that this node is not a member.
    pub fn is_revoked(&self) -> bool {
        self.opener.is_revoked.load(Ordering::Relaxed)
    }

    /// When the current session was opened; `None` if there is none.
    pub fn open_since(&self) -> Option<Instant> {
        if let Some(reversed) = self.opener.reversed_session() {
            return Some(reversed.opened_at.into_std());
        }
        let session = self.session.lock();
        let session = session.as_ref()?.peek()?.as_ref().ok()?;
        (!session.sender.is_closed()).then_some(session.opened_at)
    }

    /// Opens a session unless there is one, and returns when it was opened.
    ///
    /// # Errors
    /// If the peer cannot be reached.
    pub async fn open(&self) -> Result<Instant, CallError> {
        Ok(self.open_session().await?.opened_at)
    }

    /// Whether another process of the learner than `newcomer` is connected, and answers.
    pub async fn has_live_original(&self, newcomer: Process) -> bool {
        let Some(session) = self.opener.reversed_session() else {
            return false;
        };
        newcomer.yields_to(session.process)
            && self.ask::<_, ClockReading>(routes::CLOCK, &()).await.is_ok()
            // otherwise the answer came on another connection
            && !session.sender.is_closed()
    }

    /// Opens a session in the background, unless there is one.
    pub fn keep_open(&self) {
        drop(self.current_opening());
    }

    /// Like [`call`](Self::call), for a short request that the peer answers at once. Waits as long
    /// as suits the link.
    pub async fn ask<Q: Serialize, A: DeserializeOwned>(
        &self,
        route: &str,
        request: &Q,
    ) -> Result<A, CallError> {
        let limit = self.opener.timers.answer_timeout;
        let answer = timeout(limit, self.call(route, request)).await;
        answer.map_err(|_| CallError::OutcomeUnknown(self.opener.endpoint.address.clone()))?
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
        self.call_encoded(route, codec::encode(request)).await
    }

    /// Like [`call`](Self::call), for a request that is encoded already.
    pub async fn call_encoded<A: DeserializeOwned>(
        &self,
        route: &str,
        request: Vec<u8>,
    ) -> Result<A, CallError> {
        let end = match self.channel_for(route, &request) {
            Some(channel) => channel.call(route, &request).await,
            None => CallEnd::NotRun,
        };
        match end {
            CallEnd::Answered(status, body) => self.decode_response(status, &body),
            CallEnd::NotRun => self.send(route, full_body(request.into())).await,
            CallEnd::Lost => Err(self.lost(&"the connection has ended")),
        }
    }

    /// Sends a request that needs no response, if there is a channel for it. Returns whether there was.
    pub fn notify(&self, route: &str, request: &[u8]) -> bool {
        let channel = self.channel_for(route, request);
        channel.is_some_and(|channel| channel.notify(route, request))
    }

    /// The channel of the open session, if this request suits one. A long request would hold up all others.
    fn channel_for(&self, route: &str, request: &[u8]) -> Option<Arc<Channel>> {
        let is_suited = routes::is_frequent(route) && request.len() <= SHORT_REQUEST_BYTES_MAX;
        // the last release has no channels
        if !is_suited || !self.formats.is_upgraded() {
            return None;
        }
        let session = self.current_session()?;
        let mut channel = self.channel.lock();
        channel.take_if(|(opened_at, _)| *opened_at != session.opened_at);
        if channel.is_none() {
            let request = self.new_request(routes::CHANNEL, ()).ok()?;
            let opened = Channel::open(session.sender, request);
            *channel = Some((session.opened_at, Arc::new(opened)));
        }
        channel.as_ref().map(|(_, channel)| channel.clone())
    }

    fn new_request<B>(&self, route: &str, body: B) -> Result<Request<B>, CallError> {
        let mut request = Request::post(format!("https://{SERVER_NAME}{route}"))
            .body(body)
            .map_err(|e| CallError::NotSent(e.to_string()))?;
        request.headers_mut().extend(self.headers.clone());
        self.formats.add_to(request.headers_mut());
        Ok(request)
    }

    fn lost(&self, why: &dyn std::fmt::Display) -> CallError {
        CallError::OutcomeUnknown(format!("{}: {why}", self.opener.endpoint.address))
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
        let mut sender = self.open_session().await?.sender;
        let bytes = body.size_hint().upper();
        let is_long = bytes.is_none_or(|bytes| bytes > SHORT_REQUEST_BYTES_MAX as u64);
        let _transfer = is_long.then(|| self.opener.long_requests.begin());
        let request = self.new_request(route, body)?;
        let response = match sender.try_send_request(request).await {
            Ok(response) => response,
            Err(mut e) => {
                let is_unsent = e.take_message().is_some();
                let why = e.into_error();
                return Err(if is_unsent || is_refused_by_closing_peer(&why) {
                    CallError::NotSent(why.to_string())
                } else {
                    self.lost(&why)
                });
            }
        };
        self.opener.is_revoked.store(false, Ordering::Relaxed);
        // otherwise this node could lead such peers, and would refuse all that they forward
        if let Err(refusal) = self.formats.check_peer(route, response.headers()) {
            *self.opener.failure.lock() = Some(LinkFailure::OtherFormat);
            return Err(CallError::Refused {
                status: refusal.status,
                reason: refusal.reason,
            });
        }
        let status = response.status();
        *self.opener.failure.lock() =
            (status == StatusCode::UPGRADE_REQUIRED).then_some(LinkFailure::OtherFormat);
        let readable = self.formats.check_message(response.headers());
        let body = read_body(response).await.map_err(|e| self.lost(&e))?;
        if status == StatusCode::OK {
            readable.map_err(|why| self.lost(&why))?;
        }
        self.decode_response(status, &body)
    }

    fn decode_response<A: DeserializeOwned>(
        &self,
        status: StatusCode,
        body: &[u8],
    ) -> Result<A, CallError> {
        let why = || String::from_utf8_lossy(body).into_owned();
        match status {
            StatusCode::OK => {
                hand_off_if_long(body.len(), || codec::decode(body)).map_err(|e| self.lost(&e))
            }
            StatusCode::SERVICE_UNAVAILABLE => Err(CallError::Unavailable(why())),
            _ => Err(CallError::Refused {
                status,
                reason: why(),
            }),
        }
    }

    /// Opens a stream. `call` must be valid in a header.
    ///
    /// # Errors
    /// Why the peer has not accepted it.
    pub async fn open_stream(&self, call: &str) -> io::Result<PeerStream> {
        let mut sender = self.open_session().await.map_err(io::Error::other)?.sender;
        let mut request = Request::connect(format!("{SERVER_NAME}:443"))
            .header(CALL_HEADER, call)
            .body(RpcBody::default())
            .map_err(io::Error::other)?;
        request.headers_mut().extend(self.headers.clone());
        self.formats.add_to(request.headers_mut());
        let response = sender.send_request(request).await;
        let response = response.map_err(io::Error::other)?;
        if response.status() != StatusCode::OK {
            let why = read_body(response).await?;
            return Err(io::Error::other(String::from_utf8_lossy(&why).into_owned()));
        }
        let stream = hyper::upgrade::on(response).await;
        stream.map(PeerStream::new).map_err(io::Error::other)
    }

    /// Returns the open session, or waits a while for a new one.
    async fn open_session(&self) -> Result<Http2Session, CallError> {
        if let Some(session) = self.current_session() {
            return Ok(session);
        }
        let Opener {
            endpoint, timers, ..
        } = &*self.opener;
        let limit = if self.is_unreachable() {
            UNREACHABLE_WAIT
        } else {
            timers.answer_timeout
        };
        let late =
            |_| CallError::NotSent(format!("{}: connecting took too long", endpoint.address));
        tokio::select! {
            biased;
            dialed = timeout(limit, self.current_opening()) => dialed.map_err(late)?,
            reversed = self.opener.wait_for_reversed_session() => Ok(reversed.into()),
        }
    }

    /// The session for new requests, if one is open.
    fn current_session(&self) -> Option<Http2Session> {
        if let Some(reversed) = self.opener.reversed_session() {
            // closes a dialed session, whose pings would cost traffic
            *self.session.lock() = None;
            return Some(reversed.into());
        }
        let trust = self.opener.dialer.trust();
        let opening = self.session.lock();
        let session = opening.as_ref()?.peek()?.as_ref().ok()?;
        (!session.is_outdated(trust.as_ref())).then(|| session.clone())
    }

    fn current_opening(&self) -> Opening {
        let trust = self.opener.dialer.trust();
        let mut current = self.session.lock();
        let mut pause = Duration::ZERO;
        if let Some(opening) = &*current {
            match opening.peek() {
                Some(Err(_)) => pause = self.opener.next_backoff(),
                // requests on the old session can still finish
                Some(Ok(session)) if session.is_outdated(trust.as_ref()) => {}
                Some(Ok(_)) | None => return opening.clone(),
            }
        }
        let opening = Http2Session::open(self.opener.clone(), pause)
            .boxed()
            .shared();
        // a task, so that it continues when the callers give up
        tokio::spawn(opening.clone());
        current.insert(opening).clone()
    }
}

impl From<ReversedSession> for Http2Session {
    fn from(reversed: ReversedSession) -> Self {
        Self {
            sender: reversed.sender,
            trust: None,
            opened_at: reversed.opened_at.into_std(),
        }
    }
}

impl Http2Session {
    async fn open(opener: Arc<Opener>, pause: Duration) -> Result<Self, CallError> {
        if !pause.is_zero() {
            sleep(pause).await;
        }
        let trust = opener.dialer.trust();
        let address = &opener.endpoint.address;
        match opener.connect().await {
            Ok(sender) => Ok(Self {
                sender,
                trust,
                opened_at: Instant::now(),
            }),
            Err(_) if address.is_empty() => Err(CallError::NotSent(
                "it has not connected to this node".into(),
            )),
            Err(e) if tls::is_untrusted_peer(&e) => Err(CallError::Untrusted(format!(
                "{address}: {NOT_A_CLUSTER_NODE}"
            ))),
            Err(e) => Err(CallError::NotSent(format!("{address}: {e}"))),
        }
    }

    fn is_outdated(&self, trust: Option<&Arc<TrustSet>>) -> bool {
        self.sender.is_closed() || self.trust.as_ref().map(Arc::as_ptr) != trust.map(Arc::as_ptr)
    }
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

async fn read_body(response: Response<Incoming>) -> io::Result<Bytes> {
    let read = Limited::new(response.into_body(), codec::FRAME_MAX)
        .collect()
        .await;
    let mut parts = read.map_err(io::Error::other)?.aggregate();
    let bytes = parts.remaining();
    Ok(hand_off_if_long(bytes, || parts.copy_to_bytes(bytes)))
}
