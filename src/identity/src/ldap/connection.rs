//! Connection: binds and searches at one server, and explains its errors.
//!
//! Referrals are never followed, so a password reaches only the servers in the settings. Nothing here limits
//! the time, so callers wrap each exchange in [`within`].
//!
//! `ldap3` only provides BER and filters. Its client is not used, because it accepts no stream that the
//! `guard` could check, queues entries without limit, and panics on malformed responses.

mod guard;
mod request;
mod response;

use std::collections::BTreeSet;
use std::io;
use std::time::Duration;

use futures_util::FutureExt as _;
pub use guard::BadResponse;
use guard::Guard;
use hyper::Uri;
use request::Request;
pub(super) use request::Search;
pub(crate) use request::{FILTER_HINT, is_valid_filter};
pub use response::check_response;
use response::{LdapResult, Response};
use sojourn_base::config::{LdapConfig, hide_secrets};
use sojourn_base::limits::ldap::{ENTRIES_MAX, NAMES_IN_STATUS_MAX};
use sojourn_base::outbound::{tcp, tls_failure};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, BufReader};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::ServerName;

use super::entry::Entry;
use super::server_text::shorten;
use super::status::{LdapProblem, LdapProblemKind};
use crate::local::http_client::HttpClient;

// result codes (RFC 4511, section 4.1.9)
const SUCCESS: u32 = 0;
const TIME_LIMIT_EXCEEDED: u32 = 3;
const SIZE_LIMIT_EXCEEDED: u32 = 4;
const STRONGER_AUTH_REQUIRED: u32 = 8;
const REFERRAL: u32 = 10;
const ADMIN_LIMIT_EXCEEDED: u32 = 11;
const CONFIDENTIALITY_REQUIRED: u32 = 13;
const NO_SUCH_OBJECT: u32 = 32;
const INVALID_DN_SYNTAX: u32 = 34;
const INVALID_CREDENTIALS: u32 = 49;
const BUSY: u32 = 51;
const UNAVAILABLE: u32 = 52;

// errors of the password policy control
const PASSWORD_EXPIRED: u32 = 0;
const CHANGE_AFTER_RESET: u32 = 2;

const PROTOCOL_HINT: &str = "see the log of the server; a port with TLS needs ldaps://";
const REACH_HINT: &str = "check `urls`, and that every node can reach the server";

trait Stream: AsyncRead + AsyncWrite + Send + Sync + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Sync + Unpin> Stream for T {}

/// A connection to one LDAP server, with one request open at a time. Drop the connection after an error.
pub(super) struct Connection {
    url: String,
    stream: BufReader<Box<dyn Stream>>,
    guard: Guard,
    request_id: u32,
    /// The first few URLs to which the searches were referred.
    pub referrals: BTreeSet<String>,
}

/// What a server says about the password of `bind_dn`.
pub(super) enum ReaderBind {
    Accepted,
    /// The server answers "invalid credentials".
    /// Unlike other refusals, this counts towards locking `bind_dn`.
    WrongPassword(LdapProblem),
}

/// What a server says about the password of a user.
pub(super) enum UserBind {
    Accepted,
    Refused,
    /// The password is correct, but too old.
    Expired,
    /// The password is correct, but was set by an admin, and the user must choose a new one.
    Temporary,
    /// The password is correct, but `logonHours` or `userWorkstations` forbids this sign-in.
    Restricted,
}

/// Runs `exchange` with a timeout. After `time`, fails with a problem that names the server at `url`.
pub(super) async fn within<T>(
    time: Duration,
    url: &str,
    exchange: impl Future<Output = Result<T, LdapProblem>>,
) -> Result<T, LdapProblem> {
    let result = tokio::time::timeout(time, exchange).await;
    result.unwrap_or_else(|_| {
        let message = format!(
            "{url} does not answer within {} seconds",
            time.as_secs_f32()
        );
        Err(LdapProblem::unreachable(message, REACH_HINT))
    })
}

async fn connect(url: &str, http: &HttpClient) -> io::Result<Box<dyn Stream>> {
    let parsed: Uri = url.parse().map_err(io::Error::other)?;
    let is_plain = parsed.scheme_str() == Some("ldap");
    let host = parsed.host().unwrap_or_default().trim_matches(['[', ']']);
    let port = parsed
        .port_u16()
        .unwrap_or(if is_plain { 389 } else { 636 });
    let stream = tcp::connect((host, port)).await?;
    // other binds wait for this one, so it must not wait for an acknowledgement of the handshake
    stream.set_nodelay(true)?;
    if is_plain {
        return Ok(Box::new(stream));
    }
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    let tls = TlsConnector::from(http.tls_config());
    let stream = tls.connect(name, stream).await?;
    Ok(Box::new(stream))
}

impl Connection {
    /// Connects to the server at `url`. All its responses together may have at most `budget_bytes`.
    pub async fn open(
        url: &str,
        http: &HttpClient,
        budget_bytes: usize,
    ) -> Result<Self, LdapProblem> {
        let stream = Box::pin(connect(url, http)).await;
        Ok(Self {
            url: url.to_owned(),
            stream: BufReader::new(stream.map_err(|e| explain_connect_error(url, &e))?),
            guard: Guard::new(budget_bytes),
            request_id: 0,
            referrals: BTreeSet::new(),
        })
    }

    pub async fn bind_as_reader(
        &mut self,
        directory: &LdapConfig,
    ) -> Result<ReaderBind, LdapProblem> {
        let password = directory.bind_password.expose();
        let result = self.bind(&directory.bind_dn, password).await?;
        let hint = match result.code {
            SUCCESS => return Ok(ReaderBind::Accepted),
            STRONGER_AUTH_REQUIRED | CONFIDENTIALITY_REQUIRED => "use ldaps://",
            INVALID_DN_SYNTAX => "write the whole DN: \"cn=sojourn,dc=example,dc=com\"",
            _ => {
                "check bind_dn and bind_password, and that this account is neither locked nor expired"
            }
        };
        let cause = hide_secrets(&describe(&result), &[password]);
        let message = format!("{} refuses bind_dn or its password: {cause}", self.url);
        let problem = LdapProblem::new(LdapProblemKind::BindRefused, message, hint);
        if result.code == INVALID_CREDENTIALS {
            return Ok(ReaderBind::WrongPassword(problem));
        }
        Err(problem)
    }

    pub async fn bind_as_user(
        &mut self,
        dn: &str,
        password: &str,
    ) -> Result<UserBind, LdapProblem> {
        let result = self.bind(dn, password).await?;
        // Active Directory sends no control, but names a Windows error in the text
        let LdapResult {
            code,
            text,
            policy_error,
            has_expired_control,
            ..
        } = result;
        if policy_error == Some(CHANGE_AFTER_RESET) || text.contains(", data 773,") {
            Ok(UserBind::Temporary)
        } else if policy_error == Some(PASSWORD_EXPIRED)
            || has_expired_control
            || text.contains(", data 532,")
        {
            Ok(UserBind::Expired)
        } else if text.contains(", data 530,") || text.contains(", data 531,") {
            Ok(UserBind::Restricted)
        } else if code == SUCCESS && policy_error.is_none() {
            Ok(UserBind::Accepted)
        } else {
            // includes a lockout, which servers also report to those who do not know the password
            Ok(UserBind::Refused)
        }
    }

    async fn bind(&mut self, dn: &str, password: &str) -> Result<LdapResult, LdapProblem> {
        self.send(Request::bind(dn, password)).await?;
        match self.receive().await? {
            Response::Bound(result) if !matches!(result.code, BUSY | UNAVAILABLE) => Ok(result),
            Response::Bound(_) | Response::Disconnection => Err(self.busy()),
            Response::Entry(_)
            | Response::Referral(_)
            | Response::Ignored
            | Response::PageDone(_) => Err(self.explain(BadResponse::Malformed)),
        }
    }

    /// Runs a paged search (RFC 2696), and passes each entry to `take`. Fails if the result is incomplete.
    pub async fn search(
        &mut self,
        search: Search<'_>,
        take: &mut (dyn FnMut(Entry) -> Result<(), LdapProblem> + Send),
    ) -> Result<(), LdapProblem> {
        let mut count = 0;
        self.request_page(&search, &[]).await?;
        loop {
            match self.receive().await? {
                Response::Entry(_) if count == ENTRIES_MAX => {
                    return Err(LdapProblem::failed(
                        format!("more than {ENTRIES_MAX} entries match {}", search.filter),
                        "narrow base_dn or user_filter",
                    ));
                }
                Response::Entry(entry) => {
                    count += 1;
                    take(entry)?;
                }
                Response::Referral(url) if self.referrals.len() < NAMES_IN_STATUS_MAX => {
                    self.referrals.insert(shorten(&url));
                }
                Response::Referral(_) | Response::Ignored => {}
                Response::PageDone(result) => {
                    check_search_result(&self.url, &result, count)?;
                    if result.cookie.is_empty() {
                        return Ok(());
                    }
                    self.request_page(&search, &result.cookie).await?;
                }
                Response::Disconnection => return Err(self.busy()),
                Response::Bound(_) => return Err(self.explain(BadResponse::Malformed)),
            }
        }
    }

    async fn request_page(
        &mut self,
        search: &Search<'_>,
        cookie: &[u8],
    ) -> Result<(), LdapProblem> {
        let request = Request::search(search, cookie).ok_or_else(|| {
            LdapProblem::failed(
                "user_filter or group_filter is malformed".into(),
                FILTER_HINT,
            )
        })?;
        self.send(request).await
    }

    async fn send(&mut self, request: Request) -> Result<(), LdapProblem> {
        self.request_id += 1;
        let message = request.into_message(self.request_id);
        let written = self.stream.write_all(&message).await;
        written.map_err(|e| self.closed(&e))?;
        let flushed = self.stream.flush().await;
        flushed.map_err(|e| self.closed(&e))
    }

    async fn receive(&mut self) -> Result<Response, LdapProblem> {
        let mut header: Vec<u8> = Vec::new();
        let length = loop {
            let byte = self.stream.read_u8().await;
            header.push(byte.map_err(|e| self.closed(&e))?);
            if let Some(length) = self.guard.admit(&header).map_err(|e| self.explain(e))? {
                break length;
            }
        };
        let mut message = vec![0_u8; length];
        let (start, rest) = message.split_at_mut(header.len());
        start.copy_from_slice(&header);
        let read = self.stream.read_exact(rest).await;
        read.map_err(|e| self.closed(&e))?;
        response::decode(&message, self.request_id, &mut self.guard).map_err(|e| self.explain(e))
    }

    fn busy(&self) -> LdapProblem {
        let message = format!("{} is busy or shutting down", self.url);
        LdapProblem::unreachable(message, "see the log of the server")
    }

    fn closed(&self, error: &io::Error) -> LdapProblem {
        let mut message = format!("{} has closed the connection", self.url);
        if error.kind() != io::ErrorKind::UnexpectedEof {
            message = format!("{message}: {error}");
        }
        LdapProblem::unreachable(message, PROTOCOL_HINT)
    }

    fn explain(&self, response: BadResponse) -> LdapProblem {
        let message = format!("{} sends {response}", self.url);
        match response {
            BadResponse::Malformed | BadResponse::TooDeep => {
                LdapProblem::unreachable(message, PROTOCOL_HINT)
            }
            BadResponse::TooLong
            | BadResponse::TooManyElements
            | BadResponse::ValueTooLong
            | BadResponse::OverBudget { .. } => LdapProblem::failed(
                message,
                "narrow base_dn, or hide very large entries from bind_dn",
            ),
        }
    }
}

/// Sends an unbind and TLS's `close_notify` without waiting. Some servers log an error if these are missing.
impl Drop for Connection {
    fn drop(&mut self) {
        let unbind = request::encode_unbind(self.request_id + 1);
        let closing = async {
            self.stream.write_all(&unbind).await?;
            self.stream.shutdown().await
        };
        // the connection may have failed already
        let _ = closing.now_or_never();
    }
}

fn check_search_result(url: &str, result: &LdapResult, count: usize) -> Result<(), LdapProblem> {
    let (cause, hint) = match result.code {
        SUCCESS => return Ok(()),
        SIZE_LIMIT_EXCEEDED | ADMIN_LIMIT_EXCEEDED | TIME_LIMIT_EXCEEDED => (
            format!("{url} stops at its size or time limit, after {count} entries"),
            "raise the server's limit for bind_dn; in OpenLDAP: limits dn.exact=\"BIND_DN\" size=unlimited",
        ),
        NO_SUCH_OBJECT | INVALID_DN_SYNTAX | REFERRAL => (
            format!("{url} does not have the entry to search below"),
            "check base_dn, and that bind_dn may read it",
        ),
        _ => (
            format!("{url} refuses a search"),
            "check the filters, and that bind_dn may read users and groups",
        ),
    };
    let message = format!("{cause}: {}", describe(result));
    Err(LdapProblem::failed(message, hint))
}

fn describe(result: &LdapResult) -> String {
    match result
        .text
        .trim_matches(|c: char| c.is_control() || c == ' ')
    {
        "" => format!("result {}", result.code),
        text => format!("result {} ({})", result.code, shorten(text)),
    }
}

fn explain_connect_error(url: &str, source: &io::Error) -> LdapProblem {
    let hint = tls_failure::find_remedy(source).unwrap_or(REACH_HINT);
    LdapProblem::unreachable(format!("cannot connect to {url}: {source}"), hint)
}
