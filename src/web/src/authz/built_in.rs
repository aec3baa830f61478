//! Built-in: puts a request of the built-in proxy to the same check as forward auth.
//!
//! The request describes itself, so no proxy has to be trusted. Its client gets the answers that Caddy
//! would pass on.

use hyper::header::{self, HeaderMap, HeaderValue};
use hyper::http::uri::PathAndQuery;
use hyper::{Method, StatusCode};
use sojourn_access::{AccessDecision, Ambiguity, ServiceRequest};
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;

use super::check::{Check, Occasion};
use super::dialect::ProxyDialect;
use super::doctor_log::MARK;
use super::identity_headers::{GROUPS, Recipient, USER};
use super::original_request::{FORWARDED_URI, ORIGINAL_URI, ORIGINAL_URL, OriginalRequest};
use super::proxy_headers::AmbiguousRequest;
use super::requester::Requester;
use super::verdict::Verdict;
use super::{answer, answer_check, credentials, cut_off, guest_cookies, other_domains};
use crate::server::request::FORWARDED_FOR;
use crate::{HttpResponse, Request, WebContext, WebSettings};

/// A request to the host of an app with an upstream.
pub(crate) struct ProxiedRequest {
    /// It has one `Host`.
    pub head: Request,
    /// Path and query: what is checked, and what the upstream receives unless its app strips a prefix.
    pub target: PathAndQuery,
    pub is_websocket: bool,
}

pub(crate) enum Admission {
    /// With the identity headers for the upstream.
    Allowed(HeaderMap, Admitted),
    /// The client gets this response instead.
    Answered(HttpResponse, Requester),
}

/// What the check has learned, and what a later check compares with.
pub(crate) struct Admitted {
    pub requester: Requester,
    /// Whether the request changes nothing, so that the upstream may receive it twice.
    pub is_safe: bool,
    at: Millis,
    /// `None` if the upstream was told of no user.
    remote_user: Option<HeaderValue>,
    remote_groups: Option<HeaderValue>,
}

impl Admitted {
    pub fn is_anonymous(&self) -> bool {
        self.remote_user.is_none()
    }

    /// Whether these identity headers name the same user, with all groups that the upstream was told of.
    fn is_confirmed_by(&self, headers: &HeaderMap) -> bool {
        let is_member = |told| list_groups(headers.get(GROUPS)).any(|group| group == told);
        headers.get(USER) == self.remote_user.as_ref()
            && list_groups(self.remote_groups.as_ref()).all(is_member)
    }
}

fn list_groups(header: Option<&HeaderValue>) -> impl Iterator<Item = &[u8]> {
    let names = header.map_or(&[][..], HeaderValue::as_bytes);
    names
        .split(|byte| *byte == b',')
        .filter(|it| !it.is_empty())
}

impl ProxiedRequest {
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn admit(&self, context: &WebContext) -> Result<Admission> {
        let at = context.identity.now();
        let check = self.prepare_check(context, Occasion::Request);
        if self.target.as_str().contains(MARK) {
            self.record_doctor_probe(context, check.is_ok());
        }
        let check = match check {
            Ok(check) => check,
            Err(ambiguous) => {
                let refusal = answer::refuse_ambiguous(context, &self.head, ambiguous);
                return Ok(Admission::Answered(refusal, Requester::Anonymous));
            }
        };
        let (response, requester) = answer_check(&check).await?;
        if response.status() != StatusCode::OK {
            return Ok(Admission::Answered(response, requester));
        }
        let headers = response.into_parts().0.headers;
        let is_read = matches!(
            self.head.method,
            Method::GET | Method::HEAD | Method::OPTIONS
        );
        let admitted = Admitted {
            requester,
            is_safe: is_read && !check.original.asked.implies_others(),
            at,
            remote_user: headers.get(USER).filter(|it| !it.is_empty()).cloned(),
            remote_groups: headers.get(GROUPS).cloned(),
        };
        Ok(Admission::Allowed(headers, admitted))
    }

    /// Whether the request would still pass, and as the user whom the upstream was told of. Records
    /// no visit, and extends the session only if the client `is_active`.
    ///
    /// # Errors
    /// As for [`admit`](Self::admit).
    pub async fn recheck(
        &self,
        context: &WebContext,
        admitted: &Admitted,
        is_active: bool,
    ) -> Result<bool> {
        let occasion = Occasion::Recheck {
            asked_at: admitted.at,
            is_active,
        };
        let Ok(check) = self.prepare_check(context, occasion) else {
            return Ok(false);
        };
        let verdict = match credentials::identify(&check).await {
            Ok(sender) => Verdict::reach(&check, sender).await?,
            Err(error) => cut_off::pass_as_stranger(&check, error).await?,
        };
        if admitted.is_anonymous() {
            return Ok(verdict.passes());
        }
        let headers = answer::identity_of(&check, &verdict.sender);
        Ok(verdict.decision == AccessDecision::Pass && admitted.is_confirmed_by(&headers))
    }

    /// What the access decision reads; `None` if that is ambiguous.
    pub fn to_service_request(&self) -> Option<ServiceRequest<'_>> {
        let original =
            OriginalRequest::from_request(&self.head, self.target.as_str(), self.is_websocket);
        original.ok().map(|original| original.asked)
    }

    /// The response of a host that has rules for paths to one that services may read in different ways.
    pub fn refuse_ambiguous_path(&self, context: &WebContext) -> HttpResponse {
        answer::refuse_ambiguous(context, &self.head, Ambiguity::Path.into())
    }

    /// Whether the request may be a proxy's question about another one. Services have paths such as
    /// `/oauth2/auth`, too, but these get no such headers.
    pub fn may_describe_another(&self) -> bool {
        let has_header = |name| self.head.headers.contains_key(name);
        self.head.path.starts_with("/api/authz/")
            || [FORWARDED_URI, ORIGINAL_URI, ORIGINAL_URL]
                .iter()
                .any(has_header)
    }

    fn prepare_check<'a>(
        &'a self,
        context: &'a WebContext,
        occasion: Occasion,
    ) -> Result<Check<'a>, AmbiguousRequest> {
        let uri = self.target.as_str();
        Ok(Check {
            context,
            request: &self.head,
            original: OriginalRequest::from_request(&self.head, uri, self.is_websocket)?,
            dialect: ProxyDialect::ForwardAuth,
            recipient: Recipient::Upstream,
            occasion,
        })
    }

    /// Records only what the check reads, in the words of forward auth.
    fn record_doctor_probe(&self, context: &WebContext, is_unambiguous: bool) {
        let mut headers = HeaderMap::new();
        for name in [header::HOST, FORWARDED_FOR] {
            for value in self.head.headers.get_all(&name) {
                headers.append(&name, value.clone());
            }
        }
        if let Ok(uri) = HeaderValue::from_bytes(self.target.as_str().as_bytes()) {
            headers.insert(FORWARDED_URI, uri);
        }
        let request = Request {
            headers,
            ..self.head.clone()
        };
        if is_unambiguous {
            context.doctor_log.record(&request);
        } else {
            context.doctor_log.record_refused(&request);
        }
    }
}

/// Whether a cookie of this name belongs to the check, and not to the service on whose host it is.
pub(crate) fn is_own_cookie(name: &[u8], settings: &WebSettings) -> bool {
    name == other_domains::host_cookie_name(settings).as_bytes()
        || name == other_domains::bind_cookie_name(settings).as_bytes()
        || name.starts_with(guest_cookies::name_prefix(settings).as_bytes())
}
