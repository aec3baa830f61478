//! ACME: the certificate authority from which the cluster obtains its certificates, in `[acme]`.
//!
//! These settings are cluster-wide, apart from the command for DNS-01. Whether a node serves the
//! certificates is its own `web.acme`.

use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

use hyper::Uri;

use super::mail::parse_address;
use crate::config::load::read::SettingsReader;
use crate::config::parse::origin::{check_host_name, parse_server_url};
use crate::config::schema::Setting;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcmeConfig {
    /// Without it, the cluster must not contact the certificate authority.
    pub accepts_terms: bool,
    pub email: Option<String>,
    /// Always `https`.
    pub directory: Uri,
    /// The name of the wildcard certificate, such as `*.example.com`.
    pub wildcard: Option<String>,
    /// With it, this node orders by DNS-01 while it leads.
    pub dns: Option<DnsCommand>,
}

/// The operator's program that sets TXT records.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DnsCommand {
    pub program: PathBuf,
    pub timeout: Duration,
    /// From its end until the certificate authority may look for the record.
    pub wait: Duration,
}

impl AcmeConfig {
    /// The name of the certificate for a host: the wildcard if that covers it, or else the host.
    pub fn certificate_name<'a>(&'a self, host: &'a str) -> &'a str {
        let domain = host.split_once('.').map(|(_, domain)| domain);
        let wildcard = self.wildcard.as_deref();
        wildcard
            .filter(|it| it.strip_prefix("*.") == domain)
            .unwrap_or(host)
    }
}

pub(crate) fn read_acme(read: &mut SettingsReader<'_>) -> AcmeConfig {
    let problems_before = read.problems.len();
    let directory = read.parsed(Setting::AcmeDirectory, parse_directory);
    let wildcard = read.optional_parsed(Setting::AcmeWildcard, parse_wildcard);
    // an invalid value has its default: terms that the operator has not accepted, or published host names
    let is_as_written = read.problems.len() == problems_before;
    let program = read.optional_path(Setting::AcmeDnsCommand);
    let timeout = read.duration(Setting::AcmeDnsTimeout);
    let wait = read.duration(Setting::AcmeDnsWait);
    AcmeConfig {
        accepts_terms: read.flag(Setting::AcmeAcceptTerms) && is_as_written,
        email: read.optional_parsed(Setting::AcmeEmail, parse_address),
        directory,
        wildcard,
        dns: program.map(|program| DnsCommand {
            program,
            timeout,
            wait,
        }),
    }
}

fn parse_wildcard(text: &str) -> Result<String, String> {
    let domain = text.trim_prefix("*.").to_ascii_lowercase();
    check_host_name(&domain)?;
    if !domain.contains('.') || domain.parse::<IpAddr>().is_ok() {
        return Err("browsers accept a wildcard only for a DNS name with a dot".into());
    }
    Ok(format!("*.{domain}"))
}

/// RFC 8555, section 6.1 requires HTTPS, also on this machine.
fn parse_directory(text: &str) -> Result<Uri, String> {
    if !text.starts_with("https://") {
        return Err("begin it with https://".into());
    }
    parse_server_url(text)
}
