//! Outgoing: a client's request that is ready for any upstream, and has not been sent.
//!
//! Its body stays unread until a connection takes it.

use hyper::body::{Body as _, Incoming};
use hyper::header::{self, HeaderMap};
use hyper::upgrade::OnUpgrade;
use hyper::{Method, Request, Uri};

use super::error::{ForwardError, UpstreamError};
use super::tunnel;
use super::upload::{self, Upload};

/// With these schemes of `Authorization`, a service authenticates the connection instead of the request.
const CONNECTION_SCHEMES: [&str; 4] = ["NTLM", "Negotiate", "Nego2", "Kerberos"];

pub struct Outgoing {
    pub(super) request: Request<Upload>,
    /// The client's side of the WebSocket that the request asks for.
    pub(super) client: Option<OnUpgrade>,
}

impl Outgoing {
    /// With `is_websocket`, the upstream may switch to that protocol.
    pub fn new(mut request: Request<Incoming>, is_websocket: bool) -> Self {
        let client = is_websocket.then(|| tunnel::offer(&mut request));
        let request = upload::prepare(request);
        Self { request, client }
    }

    pub fn method(&self) -> &Method {
        self.request.method()
    }

    pub fn headers(&self) -> &HeaderMap {
        self.request.headers()
    }

    pub fn headers_mut(&mut self) -> &mut HeaderMap {
        self.request.headers_mut()
    }

    pub fn set_target(&mut self, target: Uri) {
        *self.request.uri_mut() = target;
    }

    /// A copy for another attempt; `None` if the request has a body.
    pub fn try_clone(&self) -> Option<Self> {
        if !self.request.body().is_end_stream() {
            return None;
        }
        let mut request = Request::new(Upload::default());
        *request.method_mut() = self.method().clone();
        *request.uri_mut() = self.request.uri().clone();
        *request.headers_mut() = self.headers().clone();
        let client = self.client.clone();
        Some(Self { request, client })
    }

    /// Whether the service may take later requests on the same connection for this user's.
    pub(super) fn authenticates_connection(&self) -> bool {
        let mut lines = self.headers().get_all(header::AUTHORIZATION).iter();
        lines.any(|line| {
            CONNECTION_SCHEMES.iter().any(|scheme| {
                let start = line.as_bytes().trim_ascii_start().get(..scheme.len());
                start.is_some_and(|start| start.eq_ignore_ascii_case(scheme.as_bytes()))
            })
        })
    }
}

/// How far a request without a response has come, which decides whether it may be sent again.
pub enum SendError {
    /// Nothing was sent, and the body is unread.
    Unsent(Box<Outgoing>, UpstreamError),
    /// The connection closed before any byte of a response. Has the cause.
    Closed(String),
    Failed(ForwardError),
}
