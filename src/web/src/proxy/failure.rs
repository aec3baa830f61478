//! Failure: the response when the built-in proxy has none from the upstream.
//!
//! The client learns the app's name. Only the log has the upstream's address and the cause.

use hyper::StatusCode;
use sojourn_base::error::Error;
use sojourn_base::limits::proxy::RESPONSE_TIMEOUT;
use sojourn_base::text::text;
use sojourn_http::upstream::{ForwardError, Instance};

use super::apps::ProxiedApp;
use crate::authz::denied_page;
use crate::{HttpResponse, ProblemDetails, Request, WebContext};

pub(super) enum Failure {
    /// The app or the node has too many open requests.
    Busy,
    Forwarding(ForwardError),
}

/// The response if this node cannot decide about the request.
pub(super) fn report_failed_check(
    context: &WebContext,
    request: &Request,
    error: Error,
) -> HttpResponse {
    show(
        context,
        request,
        &ProblemDetails::from_error(error, "proxy"),
    )
}

fn show(context: &WebContext, request: &Request, problem: &ProblemDetails) -> HttpResponse {
    if !request.wants_html() {
        return problem.to_json();
    }
    let settings = &context.settings;
    denied_page::problem_response(settings, request.language(settings, None), problem)
}

impl Failure {
    /// Logs what the operator must know, and returns the response for the client.
    pub fn report(
        self,
        context: &WebContext,
        app: &ProxiedApp,
        upstream: Option<&Instance>,
        request: &Request,
    ) -> HttpResponse {
        self.log(app, upstream);
        show(context, request, &self.into_problem(&app.settings.title))
    }

    fn into_problem(self, app: &str) -> ProblemDetails {
        match self {
            Self::Busy => ProblemDetails::unavailable(text!("proxy-upstream-busy", app = app)),
            Self::Forwarding(ForwardError::NotConnected(_) | ForwardError::BadResponse(_)) => {
                let detail = text!("proxy-upstream-down", app = app);
                ProblemDetails::new(StatusCode::BAD_GATEWAY, detail)
            }
            Self::Forwarding(ForwardError::NoResponse) => {
                let detail = text!("proxy-upstream-slow", app = app);
                ProblemDetails::new(StatusCode::GATEWAY_TIMEOUT, detail)
            }
            Self::Forwarding(ForwardError::BadRequestBody) => {
                let detail = "The body of the request is malformed or incomplete.";
                ProblemDetails::new(StatusCode::BAD_REQUEST, detail)
            }
            Self::Forwarding(ForwardError::Revoked) => {
                let detail = text!("proxy-forbidden-in-app", app = app);
                ProblemDetails::new(StatusCode::FORBIDDEN, detail)
            }
        }
    }

    fn log(&self, app: &ProxiedApp, upstream: Option<&Instance>) {
        let (cause, hint) = match self {
            Self::Busy => (
                "too many requests or WebSockets are open".to_owned(),
                "check whether the upstream is slow, or add nodes",
            ),
            Self::Forwarding(ForwardError::NotConnected(error)) => {
                (error.to_string(), error.hint())
            }
            Self::Forwarding(ForwardError::BadResponse(cause)) => (
                format!("no valid response: {cause}"),
                "read the upstream's log, and check whether it expects https",
            ),
            Self::Forwarding(ForwardError::NoResponse) => (
                format!("no response within {} s", RESPONSE_TIMEOUT.as_secs()),
                "read the upstream's log",
            ),
            Self::Forwarding(ForwardError::BadRequestBody | ForwardError::Revoked) => return,
        };
        if let Some(left_out) = app.failure_log_limit.allow() {
            tracing::warn!(
                app = app.name(),
                upstream = upstream.map(|it| it.origin.as_str()),
                instance = upstream
                    .and_then(Instance::address)
                    .map(tracing::field::display),
                cause,
                left_out,
                "a request to an upstream failed; hint: {hint}"
            );
        }
    }
}
