//! Problem: how clients see an error.
//!
//! All errors have one shape, written as `application/problem+json` (RFC 9457) for programs and as
//! a page for people. Internal errors are logged here, once, with an id that the response also
//! contains. Their cause stays in the log.

use hyper::StatusCode;
use hyper::header::{self, HeaderValue};
use serde::Serialize;
use sojourn_base::error::Error;
use sojourn_base::random;
use sojourn_base::text::{Text, text};
use utoipa::ToSchema;

use super::response;
use crate::HttpResponse;

/// The code of a sign-in that needs a second factor next.
pub const SECOND_FACTOR_REQUIRED: &str = "second_factor_required";
/// The code of a sign-in that an app's own form cannot complete.
pub const USE_SIGN_IN_PAGE: &str = "use_sign_in_page";
/// The code of a request that the user must re-authenticate for.
pub const STEP_UP_REQUIRED: &str = "proof_required";

/// What went wrong, for the client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProblemDetails {
    pub status: StatusCode,
    /// A sentence for people.
    pub detail: Text,
    /// What the client must do first, for programs: see [`SECOND_FACTOR_REQUIRED`] and
    /// [`STEP_UP_REQUIRED`].
    pub code: Option<&'static str>,
    /// The field to change, on 422.
    pub field: Option<&'static str>,
    /// When to retry, on 429 and 503.
    pub retry_after_secs: Option<u64>,
    /// The id to report to the operator, on 500.
    pub request_id: Option<String>,
    /// The authentication scheme, on 401 unless it is the cookie.
    pub challenge: Option<&'static HeaderValue>,
}

/// The JSON form of a problem (RFC 9457).
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Problem)]
pub struct ProblemBody<'a> {
    /// Always `about:blank`: the status identifies the kind of problem.
    #[serde(rename = "type")]
    kind: &'static str,
    /// The text of the status.
    title: &'a str,
    status: u16,
    /// A sentence for people.
    detail: &'a str,
    /// What to do first, on some 403: `second_factor_required`, `use_sign_in_page` or `proof_required`.
    /// An app's own form also gets a code for other errors, such as `invalid_credentials`.
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<&'a str>,
    /// The field to change, on 422.
    #[serde(skip_serializing_if = "Option::is_none")]
    field: Option<&'a str>,
    /// The id to report to the operator, on 500.
    #[serde(skip_serializing_if = "Option::is_none")]
    request_id: Option<&'a str>,
}

impl ProblemDetails {
    /// A problem described by one sentence.
    pub fn new(status: StatusCode, detail: impl Into<Text>) -> Self {
        let detail = detail.into();
        Self {
            status,
            detail,
            code: None,
            field: None,
            retry_after_secs: None,
            request_id: None,
            challenge: None,
        }
    }

    /// How clients see an error of `route`. Logs internal errors.
    pub fn from_error(error: Error, route: &str) -> Self {
        match error {
            Error::BadRequest(detail) => Self::new(StatusCode::BAD_REQUEST, detail.into_sentence()),
            Error::NotSignedIn => Self::new(StatusCode::UNAUTHORIZED, text!("error-not-signed-in")),
            Error::InvalidCredentials => {
                Self::new(StatusCode::UNAUTHORIZED, text!("error-invalid-credentials"))
            }
            Error::InvalidToken => Self {
                challenge: Some(&INVALID_TOKEN_CHALLENGE),
                ..Self::new(StatusCode::UNAUTHORIZED, text!("error-invalid-token"))
            },
            Error::TokenNeedsFactor => Self {
                detail: Text::from(error.to_string()).into_sentence(),
                ..Self::from_error(Error::InvalidToken, route)
            },
            Error::Forbidden(detail) => Self::new(StatusCode::FORBIDDEN, detail.into_sentence()),
            Error::StepUpRequired => Self {
                code: Some(STEP_UP_REQUIRED),
                ..Self::new(StatusCode::FORBIDDEN, text!("error-proof-required"))
            },
            Error::NotFound(what) => Self::new(
                StatusCode::NOT_FOUND,
                text!(
                    "error-not-found",
                    kind = what.name().replace(' ', "-"),
                    name = what.name()
                )
                .into_sentence(),
            ),
            Error::Conflict(detail) => Self::new(StatusCode::CONFLICT, detail.into_sentence()),
            Error::Invalid { field, message } => Self {
                field: Some(field),
                ..Self::new(StatusCode::UNPROCESSABLE_ENTITY, message.into_sentence())
            },
            Error::RateLimited { retry_after_secs } => {
                let detail = text!("error-rate-limited", seconds = retry_after_secs);
                let problem = Self::new(StatusCode::TOO_MANY_REQUESTS, detail);
                Self {
                    retry_after_secs: Some(retry_after_secs),
                    ..problem
                }
            }
            Error::Full => Self::unavailable(text!("error-store-full")),
            Error::ClientQuotaExceeded => Self {
                retry_after_secs: Some(60),
                ..Self::new(StatusCode::TOO_MANY_REQUESTS, text!("error-quota"))
            },
            Error::Unavailable(detail) => {
                Self::unavailable(text!("error-not-done", reason = detail).into_sentence())
            }
            Error::OutcomeUnknown => {
                Self::new(StatusCode::GATEWAY_TIMEOUT, text!("error-outcome-unknown"))
            }
            Error::DiskFull(cause) | Error::Internal(cause) => Self::internal_error(&cause, route),
        }
    }

    /// An internal error of `route`. The log gets the cause, the client only an id.
    pub fn internal_error(cause: &str, route: &str) -> Self {
        let id = random::token::<9>();
        tracing::error!(route, request_id = %id, error = cause, "request failed");
        let detail = text!("error-internal", id = &id);
        Self {
            request_id: Some(id),
            ..Self::new(StatusCode::INTERNAL_SERVER_ERROR, detail)
        }
    }

    /// A temporary failure; the client may retry in a second.
    pub fn unavailable(detail: impl Into<Text>) -> Self {
        Self {
            retry_after_secs: Some(1),
            ..Self::new(StatusCode::SERVICE_UNAVAILABLE, detail)
        }
    }

    /// Tells a person that this node reaches no leader.
    pub(crate) fn cut_off() -> Self {
        Self::unavailable(text!("error-cut-off"))
    }

    /// The problem as a response for programs.
    pub fn to_json(&self) -> HttpResponse {
        let body = ProblemBody {
            kind: "about:blank",
            title: self.status.canonical_reason().unwrap_or_default(),
            status: self.status.as_u16(),
            detail: &self.detail.to_string(),
            code: self.code,
            field: self.field,
            request_id: self.request_id.as_deref(),
        };
        self.with_headers(response::problem_json(self.status, &body))
    }

    pub(crate) fn with_headers(&self, mut response: HttpResponse) -> HttpResponse {
        if let Some(challenge) = &self.challenge {
            response
                .headers_mut()
                .insert(header::WWW_AUTHENTICATE, (*challenge).clone());
        }
        if let Some(secs) = self.retry_after_secs {
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, HeaderValue::from(secs));
        }
        response
    }
}

/// The `WWW-Authenticate` header for an invalid token, on 401 (RFC 6750, section 3).
pub(crate) static INVALID_TOKEN_CHALLENGE: HeaderValue =
    HeaderValue::from_static("Bearer realm=\"sojourn\", error=\"invalid_token\"");

#[cfg(test)]
mod tests {
    use sojourn_base::error::ObjectKind;

    use super::*;

    fn json(error: Error) -> (u16, serde_json::Value, HttpResponse) {
        sojourn_languages::install();
        let response = ProblemDetails::from_error(error, "/x").to_json();
        assert_eq!(
            response.headers()[header::CONTENT_TYPE],
            "application/problem+json"
        );
        (
            response.status().as_u16(),
            serde_json::from_slice(response.body()).unwrap(),
            response,
        )
    }

    #[test]
    fn errors_map_to_status_and_detail() {
        let field = "password";
        let cases = [
            (
                Error::BadRequest("Please fill in all the fields.".into()),
                400,
                "Please fill in all the fields.",
            ),
            (Error::NotSignedIn, 401, "Not signed in."),
            (Error::InvalidCredentials, 401, "Invalid credentials."),
            (
                Error::Forbidden("sign-up is closed".into()),
                403,
                "Sign-up is closed.",
            ),
            (
                Error::NotFound(ObjectKind::Session),
                404,
                "Session not found.",
            ),
            (
                Error::Conflict("that address is taken".into()),
                409,
                "That address is taken.",
            ),
            (
                Error::Invalid {
                    field,
                    message: "Too short.".into(),
                },
                422,
                "Too short.",
            ),
            (
                Error::RateLimited {
                    retry_after_secs: 30,
                },
                429,
                "Too many attempts. Try again in 30 s.",
            ),
            (
                Error::Full,
                503,
                "The session store is full. Nothing was changed.",
            ),
            (
                Error::ClientQuotaExceeded,
                429,
                "Your sessions use as much memory as one IP address or account may. Nothing was changed. Store less, or \
                 sign out where you no longer need to be signed in.",
            ),
            (
                Error::Unavailable("no leader".into()),
                503,
                "Not done: no leader.",
            ),
            (
                Error::OutcomeUnknown,
                504,
                "It is unknown whether this was done. Check before you try again.",
            ),
        ];
        for (error, status, detail) in cases {
            let (actual_status, body, _) = json(error);
            assert_eq!(actual_status, status);
            assert_eq!(
                (body["status"].as_u64(), body["detail"].as_str()),
                (Some(status.into()), Some(detail))
            );
            assert_eq!(body["type"], "about:blank");
            assert!(body["title"].as_str().is_some_and(|t| !t.is_empty()));
        }
    }

    #[test]
    fn invalid_input_names_its_field() {
        let (_, body, _) = json(Error::Invalid {
            field: "email",
            message: "No.".into(),
        });
        assert_eq!(body["field"], "email");
        let (_, body, _) = json(Error::InvalidCredentials);
        assert!(body.get("field").is_none());
    }

    #[test]
    fn missing_proof_has_a_code() {
        let (status, body, _) = json(Error::StepUpRequired);
        assert_eq!(
            (status, body["code"].as_str()),
            (403, Some(STEP_UP_REQUIRED))
        );
        let (_, body, _) = json(Error::Forbidden("sign-up is closed".into()));
        assert!(body.get("code").is_none());
    }

    #[test]
    fn temporary_errors_set_retry_after() {
        assert_eq!(
            json(Error::RateLimited {
                retry_after_secs: 30
            })
            .2
            .headers()[header::RETRY_AFTER],
            "30"
        );
        assert_eq!(json(Error::Full).2.headers()[header::RETRY_AFTER], "1");
        assert_eq!(
            json(Error::Unavailable("x".into())).2.headers()[header::RETRY_AFTER],
            "1"
        );
        assert!(
            !json(Error::OutcomeUnknown)
                .2
                .headers()
                .contains_key(header::RETRY_AFTER)
        );
    }

    #[test]
    fn internal_error_hides_its_cause() {
        let (status, body, response) =
            json(Error::Internal("redb: disk on fire at /srv/secret".into()));
        assert_eq!(status, 500);
        let text = String::from_utf8_lossy(response.body()).into_owned();
        assert!(!text.contains("redb") && !text.contains("secret"));
        assert!(
            body["detail"]
                .as_str()
                .unwrap()
                .contains(body["request_id"].as_str().unwrap())
        );
    }
}
