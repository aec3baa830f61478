//! Authority: the HTTP requests of `instant-acme` to the CA, and the ways in which an attempt fails.
//!
//! The CA's responses name the URLs of all further requests. Only those with `https` on the host of
//! the directory are followed, so that a CA cannot direct the leader to internal servers.

use std::fmt;
use std::time::Duration;

use futures_util::future::BoxFuture;
use http_body_util::BodyExt as _;
use hyper::body::Bytes;
use hyper::header::{CONTENT_TYPE, HeaderMap, RETRY_AFTER, USER_AGENT};
use hyper::{Method, Request, Response, StatusCode, Uri};
use instant_acme::{BodyWrapper, BytesResponse, Error as AcmeError, Problem};
use jiff::fmt::rfc2822::DateTimeParser;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use sojourn_base::clock::Millis;
use sojourn_base::error::Error;
use sojourn_base::limits::certificates::{ASKED_WAIT_MAX, ERROR_CHARS_MAX, RESPONSE_BYTES_MAX};
use sojourn_identity::HttpClient;

const ERROR_PREFIX: &str = "urn:ietf:params:acme:error:";

/// Why an attempt has failed.
#[derive(Debug, Clone, Default)]
pub(super) struct Failure {
    message: String,
    hint: Option<&'static str>,
    /// Whether the same order may still succeed.
    pub is_temporary: bool,
    /// How long the CA wants to be left alone.
    pub asked_wait: Duration,
    /// How much of that applies to the other hosts too.
    pub shared_wait: Duration,
    is_rate_limit: bool,
    /// Whether the CA has called the order invalid.
    pub is_order_invalid: bool,
}

impl Failure {
    /// A failure that ends an order unless it is finalized.
    ///
    /// Text from the CA reaches terminals, so it is cleaned.
    pub fn lasting(message: &str) -> Self {
        let shown = message.chars().take(ERROR_CHARS_MAX);
        Self {
            message: shown
                .map(|c| if c.is_control() { ' ' } else { c })
                .collect(),
            ..Self::default()
        }
    }

    pub fn temporary(message: &str) -> Self {
        Self {
            is_temporary: true,
            ..Self::lasting(message)
        }
    }

    /// As the failure of an order. ACME does not say what a rate limit applies to, so the other hosts
    /// find out by their own orders.
    pub fn of_order(mut self) -> Self {
        if self.is_rate_limit {
            self.shared_wait = Duration::ZERO;
        }
        self
    }

    pub fn with_hint(self, hint: &'static str) -> Self {
        let hint = Some(hint);
        Self { hint, ..self }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)?;
        self.hint.map_or(Ok(()), |hint| write!(f, "\nhint: {hint}"))
    }
}

impl std::error::Error for Failure {}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        Self::temporary(&error.to_string())
    }
}

impl From<&Problem> for Failure {
    fn from(problem: &Problem) -> Self {
        let kind = problem_kind(problem);
        let detail = problem.detail.as_deref().unwrap_or("no details");
        Self {
            hint: match kind {
                "invalidContact" | "unsupportedContact" => Some("correct acme.email"),
                "externalAccountRequired" => Some("choose another CA with acme.directory"),
                _ => None,
            },
            // the second: a former leader has just finalized the order
            is_temporary: ["badNonce", "orderNotReady"].contains(&kind),
            ..Self::lasting(&format!("the CA reports: {detail} ({kind})"))
        }
    }
}

impl From<AcmeError> for Failure {
    fn from(error: AcmeError) -> Self {
        match error {
            AcmeError::Api(problem) => Self::from(&problem),
            AcmeError::Other(cause) => match cause.downcast::<Self>() {
                Ok(failure) => *failure,
                Err(cause) => Self::lasting(&cause.to_string()),
            },
            AcmeError::Timeout(asked) => Self {
                asked_wait: asked.map_or(Duration::ZERO, |at| at - std::time::Instant::now()),
                ..Self::temporary("the CA has not completed the order in time")
            },
            other => Self {
                hint: Some("check that acme.directory is the URL of an ACME directory"),
                ..Self::lasting(&format!(
                    "the response of the CA is not valid ACME: {other}"
                ))
            },
        }
    }
}

/// The last part of the problem's type, such as `rateLimited` (RFC 8555, section 6.7).
pub(super) fn problem_kind(problem: &Problem) -> &str {
    let kind = problem.r#type.as_deref().unwrap_or("unknown");
    kind.trim_prefix(ERROR_PREFIX)
}

/// The connection of one attempt to the CA.
#[derive(Clone)]
pub(super) struct Authority {
    pub http_client: HttpClient,
    pub directory: Uri,
    /// When the attempt began, for a `Retry-After` that is a date.
    pub date: Millis,
}

impl instant_acme::HttpClient for Authority {
    fn request(
        &self,
        request: Request<BodyWrapper<Bytes>>,
    ) -> BoxFuture<'static, Result<BytesResponse, AcmeError>> {
        let authority = self.clone();
        Box::pin(async move {
            let (head, body) = request.into_parts();
            let Ok(body) = body.collect().await;
            let request = Request::from_parts(head, body.to_bytes());
            let response = authority.exchange(request).await;
            let response = response.map_err(|failure| AcmeError::Other(Box::new(failure)))?;
            let (parts, body) = response.into_parts();
            let body = Box::new(body);
            Ok(BytesResponse { parts, body })
        })
    }
}

impl Authority {
    /// The directory, for requests that `instant-acme` does not make.
    pub async fn fetch_directory<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        let url = self.directory.to_string();
        let response = self.send(Method::GET, &url, Bytes::new()).await?;
        Ok(serde_json::from_slice(response.body()).map_err(AcmeError::Json)?)
    }

    pub async fn send(
        &self,
        method: Method,
        url: &str,
        body: Bytes,
    ) -> Result<Response<Bytes>, Failure> {
        let request = Request::builder()
            .method(method)
            .uri(url)
            .header(USER_AGENT, "sojourn")
            .header(CONTENT_TYPE, "application/jose+json")
            .body(body)
            .map_err(|_| Failure::lasting("the CA names an invalid URL"))?;
        self.exchange(request).await
    }

    async fn exchange(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Failure> {
        check_url(&self.directory, request.uri())?;
        let is_directory = *request.uri() == self.directory;
        let response = self
            .http_client
            .send_to_authority(request, RESPONSE_BYTES_MAX)
            .await;
        let response = response.map_err(|why| Failure {
            hint: Some("the leader must reach acme.directory; a private CA needs outbound.ca_file"),
            ..Failure::temporary(&format!("the CA cannot be reached: {why}"))
        })?;
        let (mut parts, body) = response.into_parts();
        let asked_wait = read_retry_after(&parts.headers, self.date);
        if parts.status.is_server_error() || parts.status == StatusCode::TOO_MANY_REQUESTS {
            return Err(Failure {
                is_temporary: parts.status != StatusCode::NOT_IMPLEMENTED,
                asked_wait: asked_wait.unwrap_or_default(),
                shared_wait: asked_wait.unwrap_or_default(),
                is_rate_limit: parts.status == StatusCode::TOO_MANY_REQUESTS,
                ..describe_refusal(parts.status, &body)
            });
        }
        if !parts.status.is_success() && (is_directory || read_problem(&body).is_none()) {
            // a redirect or the error page of a proxy is no decision of the CA
            return Err(Failure {
                is_temporary: true,
                hint: Some("check acme.directory, and any proxy or firewall in front of the CA"),
                ..describe_refusal(parts.status, &body)
            });
        }
        if is_directory {
            check_directory(&body)?;
        }
        // the library adds it to the current time, and would panic on a huge value
        if let Some(wait) = asked_wait {
            parts.headers.insert(RETRY_AFTER, wait.as_secs().into());
        }
        Ok(Response::from_parts(parts, body))
    }
}

fn check_url(directory: &Uri, url: &Uri) -> Result<(), Failure> {
    let hosts = url.host().zip(directory.host());
    let is_own_host = hosts.is_some_and(|(host, own)| host.eq_ignore_ascii_case(own));
    if is_own_host && url.scheme_str() == Some("https") {
        return Ok(());
    }
    Err(Failure::lasting(&format!(
        "the CA names a URL that is not https on the host of acme.directory: {url}"
    )))
}

/// The library would panic if `newNonce` is not a URL.
fn check_directory(body: &[u8]) -> Result<(), AcmeError> {
    #[derive(Deserialize)]
    #[serde(rename_all = "camelCase")]
    struct Directory {
        new_nonce: String,
    }
    let directory: Directory = serde_json::from_slice(body)?;
    let url = directory.new_nonce.parse::<Uri>();
    url.map(drop)
        .map_err(|_| AcmeError::Str("a URL in newNonce"))
}

pub(super) fn describe_refusal(status: StatusCode, body: &[u8]) -> Failure {
    match read_problem(body) {
        Some(problem) => Failure::from(&problem),
        None => Failure::lasting(&format!("the CA responds with status {status}")),
    }
}

fn read_problem(body: &[u8]) -> Option<Problem> {
    let problem = serde_json::from_slice::<Problem>(body).ok();
    problem.filter(|it| it.r#type.is_some())
}

/// The header has seconds or a date (RFC 9110, section 10.2.3).
pub(super) fn read_retry_after(headers: &HeaderMap, date: Millis) -> Option<Duration> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    let wait = match text.parse() {
        Ok(secs) => Duration::from_secs(secs),
        Err(_) => {
            let until = DateTimeParser::new().parse_timestamp(text).ok()?;
            Duration::from_millis(u64::try_from(until.as_millisecond() - date).unwrap_or(0))
        }
    };
    Some(wait.min(ASKED_WAIT_MAX))
}
