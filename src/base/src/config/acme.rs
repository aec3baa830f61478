//! ACME: the certificate authority from which the cluster obtains its certificates, in `[acme]`.
//!
//! These settings are cluster-wide. Whether a node serves the certificates is its own `web.acme`.

use hyper::Uri;

use super::mail::parse_address;
use super::origin::parse_server_url;
use super::read::SettingsReader;
use super::schema::Setting;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AcmeConfig {
    /// Without it, the cluster must not contact the certificate authority.
    pub accepts_terms: bool,
    pub email: Option<String>,
    /// Always `https`.
    pub directory: Uri,
}

pub(super) fn read_acme(read: &mut SettingsReader<'_>) -> AcmeConfig {
    let problems_before = read.problems.len();
    let directory = read.parsed(Setting::AcmeDirectory, parse_directory);
    // an invalid directory has its default, whose terms the operator has not accepted
    let is_as_written = read.problems.len() == problems_before;
    AcmeConfig {
        accepts_terms: read.flag(Setting::AcmeAcceptTerms) && is_as_written,
        email: read.optional_parsed(Setting::AcmeEmail, parse_address),
        directory,
    }
}

/// RFC 8555, section 6.1 requires HTTPS, also on this machine.
fn parse_directory(text: &str) -> Result<Uri, String> {
    if !text.starts_with("https://") {
        return Err("begin it with https://".into());
    }
    parse_server_url(text)
}
