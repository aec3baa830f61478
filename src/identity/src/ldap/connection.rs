//! Connection: binds and searches at one server, and explains its errors.
//!
//! Referrals are never followed, so a password reaches only the servers in the settings. `ldap3` panics
//! on malformed responses and waits without limit, so callers wrap each exchange in [`within`].
//!
//! The servers are trusted not to send malformed responses. The parser limits neither the depth nor the
//! length of a message, and [`within`] catches neither a stack overflow nor a lack of memory.

use std::panic::AssertUnwindSafe;
use std::time::Duration;

use futures_util::FutureExt as _;
use ldap3::asn1::StructureTag;
use ldap3::controls::{Control, ControlType, PagedResults};
use ldap3::{LdapConnAsync, LdapConnSettings, LdapError, LdapResult, Scope};
use sojourn_base::config::{LdapConfig, hide_secrets};
use sojourn_base::limits::ldap::{ENTRIES_MAX, PAGE_ENTRIES};
use tokio::task::JoinHandle;
use tokio_rustls::rustls::{self, CertificateError};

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
const BUSY: u32 = 51;
const UNAVAILABLE: u32 = 52;

const REACH_HINT: &str = "check `urls`, and that every node can reach the server";

pub(super) struct Connection {
    url: String,
    handle: ldap3::Ldap,
    driver: JoinHandle<()>,
}

pub(super) struct Search<'a> {
    pub base: &'a str,
    /// Whether it finds the entries below `base`, and not only `base` itself.
    pub is_subtree: bool,
    pub filter: &'a str,
    pub attributes: &'a [&'a str],
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.driver.abort();
    }
}

/// Runs an exchange with the server at `url`. It fails if it takes longer, or panics.
pub(super) async fn within<T>(
    time: Duration,
    url: &str,
    exchange: impl Future<Output = Result<T, LdapProblem>>,
) -> Result<T, LdapProblem> {
    let message = match tokio::time::timeout(time, AssertUnwindSafe(exchange).catch_unwind()).await
    {
        Ok(Ok(result)) => return result,
        Ok(Err(_)) => format!("{url} sends responses that are not LDAP"),
        Err(_) => format!("{url} does not answer within {} seconds", time.as_secs()),
    };
    Err(LdapProblem::unreachable(message, REACH_HINT))
}

impl Connection {
    pub async fn open(url: &str, http: &HttpClient) -> Result<Self, LdapProblem> {
        let settings = LdapConnSettings::new().set_config(http.tls_config());
        let opened = LdapConnAsync::with_settings(settings, url).await;
        let (connection, handle) = opened.map_err(|e| explain_error(url, &e))?;
        Ok(Self {
            url: url.to_owned(),
            handle,
            // if it fails, so does the request that waits
            driver: tokio::spawn(connection.drive().map(drop)),
        })
    }

    /// Connects, and binds as `bind_dn`.
    pub async fn open_as_reader(
        url: &str,
        directory: &LdapConfig,
        http: &HttpClient,
    ) -> Result<Self, LdapProblem> {
        let mut connection = Self::open(url, http).await?;
        let password = directory.bind_password.expose();
        let result = connection.bind(&directory.bind_dn, password).await?;
        let hint = match result.rc {
            SUCCESS => return Ok(connection),
            STRONGER_AUTH_REQUIRED | CONFIDENTIALITY_REQUIRED => "use ldaps://",
            INVALID_DN_SYNTAX => "write the whole DN: \"cn=sojourn,dc=example,dc=com\"",
            _ => {
                "check bind_dn and bind_password, and that this account is neither locked nor expired"
            }
        };
        let result = hide_secrets(&describe(&result), &[password]);
        let message = format!("{url} refuses bind_dn or its password: {result}");
        Err(LdapProblem::new(
            LdapProblemKind::BindRefused,
            message,
            hint,
        ))
    }

    /// Whether the server accepts the password of this entry.
    pub async fn accepts(&mut self, dn: &str, password: &str) -> Result<bool, LdapProblem> {
        Ok(self.bind(dn, password).await?.rc == SUCCESS)
    }

    async fn bind(&mut self, dn: &str, password: &str) -> Result<LdapResult, LdapProblem> {
        let url = &self.url;
        let result = self.handle.simple_bind(dn, password).await;
        match result.map_err(|e| explain_error(url, &e))? {
            LdapResult {
                rc: BUSY | UNAVAILABLE,
                ..
            } => Err(LdapProblem::unreachable(
                format!("{url} is busy or shutting down"),
                "see the log of the server",
            )),
            result => Ok(result),
        }
    }

    /// Passes all entries to `take`, page by page (RFC 2696). Fails unless the server has sent all.
    pub async fn search(
        &mut self,
        search: Search<'_>,
        take: &mut (dyn FnMut(Entry) -> Result<(), LdapProblem> + Send),
    ) -> Result<(), LdapProblem> {
        let url = &self.url;
        let scope = if search.is_subtree {
            Scope::Subtree
        } else {
            Scope::Base
        };
        let mut cookie = Vec::new();
        let mut count = 0;
        loop {
            let size = PAGE_ENTRIES;
            let page = self
                .handle
                .with_controls(PagedResults { size, cookie })
                .streaming_search(search.base, scope, search.filter, search.attributes);
            let mut page = page.await.map_err(|e| explain_error(url, &e))?;
            while let Some(found) = page.next().await.map_err(|e| explain_error(url, &e))? {
                if found.is_ref() || found.is_intermediate() {
                    continue;
                }
                count += 1;
                if count > ENTRIES_MAX {
                    return Err(LdapProblem::failed(
                        format!("more than {ENTRIES_MAX} entries match {}", search.filter),
                        "narrow base_dn or user_filter",
                    ));
                }
                let malformed = || format!("{url} sends a malformed entry");
                let entry = parse_entry(found.0);
                take(entry.ok_or_else(|| LdapProblem::failed(malformed(), REACH_HINT))?)?;
            }
            let result = page.finish().await;
            check_search_result(url, &result, count)?;
            cookie = find_cookie(&result.ctrls);
            if cookie.is_empty() {
                return Ok(());
            }
        }
    }
}

/// Empty after the last page, and if the server has sent everything at once.
fn find_cookie(controls: &[Control]) -> Vec<u8> {
    let mut controls = controls.iter();
    let paging = controls.find(|it| matches!(it.0, Some(ControlType::PagedResults)));
    paging.map_or_else(Vec::new, |it| it.1.parse::<PagedResults>().cookie)
}

/// Reads a `SearchResultEntry` (RFC 4511, section 4.5.2).
fn parse_entry(tag: StructureTag) -> Option<Entry> {
    let text = |tag: StructureTag| String::from_utf8(tag.expect_primitive()?).ok();
    let [dn, list] = <[_; 2]>::try_from(tag.expect_constructed()?).ok()?;
    let mut attributes = Vec::new();
    for attribute in list.expect_constructed()? {
        let [name, values] = <[_; 2]>::try_from(attribute.expect_constructed()?).ok()?;
        let values = values.expect_constructed()?.into_iter();
        let values = values.map(StructureTag::expect_primitive);
        attributes.push((text(name)?, values.collect::<Option<_>>()?));
    }
    let dn = text(dn)?;
    Some(Entry { dn, attributes })
}

fn check_search_result(url: &str, result: &LdapResult, count: usize) -> Result<(), LdapProblem> {
    let (cause, hint) = match result.rc {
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
        "" => format!("result {}", result.rc),
        text => format!("result {} ({})", result.rc, shorten(text)),
    }
}

fn explain_error(url: &str, error: &LdapError) -> LdapProblem {
    let source = match error {
        LdapError::Io { source } => source,
        LdapError::FilterParsing => {
            let hint = "check it against RFC 4515; in values, write \\28 for ( and \\29 for )";
            return LdapProblem::failed("user_filter or group_filter is malformed".into(), hint);
        }
        LdapError::DNSName { .. } | LdapError::UrlParsing { .. } => {
            let hint = "write the host name that is in the server's certificate";
            return LdapProblem::unreachable(format!("{url} has no valid host name"), hint);
        }
        _ => {
            let hint = "see the log of the server; a port with TLS needs ldaps://";
            return LdapProblem::unreachable(format!("{url} has closed the connection"), hint);
        }
    };
    let hint = match source.get_ref().and_then(|it| it.downcast_ref()) {
        Some(rustls::Error::InvalidCertificate(
            CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
        )) => {
            "the certificate needs the host of the URL as a subject alternative name; the one that Samba \
             generates has none"
        }
        Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
            "put the certificate of your CA into outbound.ca_file, on every node"
        }
        Some(rustls::Error::InvalidCertificate(_)) => {
            "give the server a current certificate with a subject alternative name, from a CA in outbound.ca_file"
        }
        Some(_) => "ldaps:// needs a port with TLS 1.2 or later, usually 636",
        None => REACH_HINT,
    };
    LdapProblem::unreachable(format!("cannot connect to {url}: {source}"), hint)
}
