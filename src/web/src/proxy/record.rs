//! Record: what became of a request, for the metrics and for `proxy.log_requests`.
//!
//! It is written when the response begins, or when the client leaves. The log has no query, because
//! that may contain a secret.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use hyper::{Method, StatusCode};
use sojourn_http::upstream::Instance;

use super::apps::ProxiedApp;
use crate::Request;
use crate::authz::requester::Requester;

/// What nginx logs if the client leaves before the response.
const CLIENT_HAS_LEFT: u16 = 499;

pub(super) struct RequestRecord {
    pub app: Option<Arc<ProxiedApp>>,
    pub upstream: Option<Arc<Instance>>,
    status: Option<StatusCode>,
    line: Option<Box<LogLine>>,
}

struct LogLine {
    requester: Requester,
    address: IpAddr,
    method: Method,
    path: String,
    started_at: Instant,
}

impl RequestRecord {
    pub fn new(app: Arc<ProxiedApp>) -> Self {
        Self {
            app: Some(app),
            upstream: None,
            status: None,
            line: None,
        }
    }

    pub fn finish(&mut self, status: StatusCode) {
        self.status = Some(status);
    }

    pub fn set_request(&mut self, request: &Request) {
        if !self
            .app
            .as_ref()
            .is_some_and(|it| it.settings.logs_requests)
        {
            return;
        }
        self.line = Some(Box::new(LogLine {
            requester: Requester::Anonymous,
            address: request.client_address,
            method: request.method.clone(),
            path: request.path.clone(),
            started_at: Instant::now(),
        }));
    }

    pub fn set_requester(&mut self, requester: &Requester) {
        if let Some(line) = &mut self.line {
            line.requester = requester.clone();
        }
    }
}

impl Drop for RequestRecord {
    fn drop(&mut self) {
        if let (Some(app), Some(status)) = (&self.app, self.status) {
            app.count_response(status);
        }
        let Some(line) = &self.line else { return };
        let instance = self.upstream.as_deref().and_then(Instance::address);
        tracing::info!(
            app = self.app.as_ref().map(|it| it.name()),
            upstream = self.upstream.as_ref().map(|it| it.origin.as_str()),
            instance = instance.map(tracing::field::display),
            user = line.requester.id(),
            address = %line.address,
            method = line.method.as_str(),
            path = line.path.as_str(),
            status = self.status.map_or(CLIENT_HAS_LEFT, |it| it.as_u16()),
            duration_ms = u64::try_from(line.started_at.elapsed().as_millis()).unwrap_or(u64::MAX),
            "the built-in proxy handled a request"
        );
    }
}
