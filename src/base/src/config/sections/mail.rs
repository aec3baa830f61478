//! Mail: the server and the sender of mails to users.
//!
//! All about the server is in one URL. So it can come from one secret file, and nobody can name another
//! server without entering the password again.

use std::fmt;
use std::net::IpAddr;

use hyper::Uri;
use percent_encoding::percent_decode_str;

use crate::config::parse::origin::{self, parse_server_url};
use crate::limits;

/// The scope of tokens for Microsoft 365.
const MICROSOFT_SCOPE: &str = "https://outlook.office365.com/.default";

#[derive(Clone, PartialEq, Eq)]
pub struct MailConfig {
    /// `smtps://user:password@host`, or `smtp://…`, perhaps with [`SmtpOptions`].
    pub smtp: String,
    /// `Example <id@example.com>`, or the address alone.
    pub from: String,
}

/// Hides the server, because its URL contains a password.
impl fmt::Debug for MailConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "MailConfig({}, {} bytes)", self.from, self.smtp.len())
    }
}

impl MailConfig {
    /// The server's host, with the port if the URL has one. It contains no secret.
    pub fn server_address(&self) -> String {
        let uri = self.smtp.parse::<Uri>().unwrap_or_default();
        let host = uri.host().unwrap_or_default();
        match uri.port_u16() {
            Some(port) => format!("{host}:{port}"),
            None => host.to_owned(),
        }
    }

    /// Whether mails travel over a network without encryption.
    pub fn is_unencrypted(&self) -> bool {
        let uri = self.smtp.parse::<Uri>().unwrap_or_default();
        let host = uri.host().unwrap_or_default().trim_matches(['[', ']']);
        let is_local =
            host == "localhost" || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback());
        let starttls = SmtpOptions::parse(&uri)
            .ok()
            .and_then(|options| options.starttls);
        let requires_tls =
            uri.scheme_str() == Some("smtps") || starttls == Some(StartTls::Required);
        !is_local && !requires_tls
    }
}

/// The query in the URL of an SMTP server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmtpOptions {
    pub starttls: Option<StartTls>,
    /// With it, the password in the URL is a client secret, and the server gets a token (XOAUTH2).
    pub oauth: Option<SmtpOauth>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StartTls {
    Required,
    Opportunistic,
}

/// Where a node gets tokens for the mail server, by client credentials.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SmtpOauth {
    pub token_url: String,
    pub client_id: String,
    pub scope: String,
}

impl SmtpOptions {
    /// # Errors
    /// What to write instead. It repeats nothing of the URL.
    pub fn parse(uri: &Uri) -> Result<Self, String> {
        let mut starttls = None;
        let mut token_url = None;
        let mut client_id = None;
        let mut scope = None;
        for field in uri.query().into_iter().flat_map(|query| query.split('&')) {
            let (name, value) = field.split_once('=').unwrap_or_default();
            let value = percent_decode_str(value).decode_utf8_lossy().into_owned();
            match name {
                "tls" if value == "required" => starttls = Some(StartTls::Required),
                "tls" if value == "opportunistic" => starttls = Some(StartTls::Opportunistic),
                "token_url" => token_url = Some(value),
                "client_id" => client_id = Some(value),
                "scope" => scope = Some(value),
                _ => {
                    return Err("after ?, only tls=required or tls=opportunistic is allowed, and for OAuth \
                                client_id, token_url and scope"
                        .into());
                }
            }
        }
        let has_secret = uri.authority().is_some_and(|authority| {
            let login = authority.as_str().rsplit_once('@');
            login.is_some_and(|(login, _)| login.contains(':'))
        });
        let oauth = match (token_url, client_id, scope) {
            (None, None, None) => None,
            (Some(token_url), Some(client_id), scope) if has_secret => {
                parse_server_url(&token_url).map_err(|hint| format!("token_url: {hint}"))?;
                Some(SmtpOauth {
                    token_url,
                    client_id,
                    scope: scope.unwrap_or_else(|| MICROSOFT_SCOPE.to_owned()),
                })
            }
            _ => {
                return Err("OAuth needs client_id and token_url after ?, the mailbox as the user, and the client \
                            secret as the password"
                    .into());
            }
        };
        Ok(Self { starttls, oauth })
    }
}

/// Checks the URL of an SMTP server.
pub(crate) fn parse_smtp_url(text: &str) -> Result<String, String> {
    if !text.starts_with("smtps://") && !text.starts_with("smtp://") {
        return Err("begin it with smtps://, or with smtp:// and end it with ?tls=required".into());
    }
    let hint = "name the host after @, and write special characters of the password in % form: @ is %40, / is %2F";
    let uri: Uri = text.parse().map_err(|_| hint.to_owned())?;
    // a / or # in the password ends the authority early, so that the user name is taken for the host;
    // after a ?, the rest is refused as an unknown option
    let fragment = text.split_once('#').map_or("", |(_, fragment)| fragment);
    let is_cut = uri.path().contains('@') || fragment.contains('@');
    if is_cut || uri.host().unwrap_or_default().is_empty() {
        return Err(hint.to_owned());
    }
    SmtpOptions::parse(&uri).map(|_| text.to_owned())
}

/// Checks the sender of mails: an address, perhaps with a name before it.
pub(crate) fn parse_sender(text: &str) -> Result<String, String> {
    let hint = |_: String| {
        "write an e-mail address; if a name comes before it, put the address in < and >".to_owned()
    };
    let Some((name, address)) = text
        .strip_suffix('>')
        .and_then(|text| text.rsplit_once('<'))
    else {
        return parse_address(text).map_err(hint);
    };
    let name = name.trim();
    let quoted = name.strip_circumfix('"', '"');
    let is_valid = match quoted {
        Some(quoted) => !quoted
            .chars()
            .any(|c| c.is_control() || matches!(c, '"' | '\\')),
        // other characters have a meaning in a header (RFC 5322, section 3.2.3)
        None => name
            .chars()
            .all(|c| c.is_alphanumeric() || " !#$%&'*+-/=?^_`{|}~".contains(c)),
    };
    if !is_valid {
        return Err("put the name in quotes: '\"Example, Inc.\" <id@example.com>'".into());
    }
    parse_address(address)
        .map(|_| text.to_owned())
        .map_err(hint)
}

/// Checks an e-mail address.
pub(crate) fn parse_address(text: &str) -> Result<String, String> {
    let is_valid = text.len() <= limits::EMAIL_BYTES_MAX
        && text.split_once('@').is_some_and(|(local, domain)| {
            let is_allowed =
                |c: char| c.is_ascii_alphanumeric() || ".!#$%&'*+-/=?^_`{|}~".contains(c);
            !local.is_empty()
                && local.chars().all(is_allowed)
                && origin::check_host_name(domain).is_ok()
        });
    if is_valid {
        Ok(text.to_owned())
    } else {
        Err(String::new())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn smtp_url_needs_scheme_and_host() {
        for valid in [
            "smtps://mail.example.com",
            "smtps://id%40example.com:x%2Fy@mail.example.com:465",
            "smtp://user:secret@mail.example.com:587?tls=required",
            "smtp://127.0.0.1:2525",
            "smtp://[::1]:2525",
        ] {
            assert_eq!(parse_smtp_url(valid).as_deref(), Ok(valid));
        }
        for (invalid, hint) in [
            ("mail.example.com:587", "begin it with smtps://"),
            ("https://mail.example.com", "begin it with smtps://"),
            ("smtps://", ""),
            ("smtp://mail.example.com?tls=yes", "only tls=required"),
            ("smtp://a:b@mail.example.com?client_id=c", "OAuth needs"),
            (
                "smtp://mail.example.com?client_id=c&token_url=https://a.example",
                "OAuth needs",
            ),
            (
                "smtp://a:b@mail.example.com?client_id=c&token_url=http://a.example",
                "use https",
            ),
            ("smtps://user:p ss@mail.example.com", "in % form"),
            ("smtps://user:abc/def@mail.example.com", "in % form"),
            ("smtps://user:a@b/c@mail.example.com", "in % form"),
            ("smtps://user:465#def@mail.example.com", "in % form"),
            ("smtps://user:abc?def@mail.example.com", "after ?"),
        ] {
            let error = parse_smtp_url(invalid).expect_err(invalid);
            assert!(error.contains(hint), "{invalid}: {error}");
        }
    }

    #[test]
    fn sender_is_an_address_with_or_without_name() {
        for valid in [
            "id@example.com",
            "Example <id@example.com>",
            "\"Example, Inc.\" <id@example.com>",
            "Käse <a+c@localhost>",
        ] {
            assert_eq!(parse_sender(valid).as_deref(), Ok(valid));
        }
        for invalid in ["Example", "Example id@example.com", "Example <id@>"] {
            assert!(
                parse_sender(invalid).is_err_and(|hint| hint.contains("in < and >")),
                "{invalid}"
            );
        }
        for invalid in [
            "",
            "id@",
            "@example.com",
            "Example, Inc. <id@example.com>",
            "Example <id@example.com> x",
            "Example\r\nBcc: <x@example.com>",
            "id@example.com, x@example.com",
            "\"a\"b\" <id@example.com>",
        ] {
            assert!(parse_sender(invalid).is_err(), "{invalid:?}");
        }
    }

    #[test]
    fn unencrypted_mail_is_recognized() {
        let is_unencrypted = |smtp: &str| {
            MailConfig {
                smtp: smtp.to_owned(),
                from: "id@example.com".to_owned(),
            }
            .is_unencrypted()
        };
        for encrypted in [
            "smtps://a.example",
            "smtp://a.example?tls=required",
            "smtp://a:b@a.example?client_id=c&token_url=https://b.example/token&tls=required",
            "smtp://localhost",
            "smtp://[::1]:25",
        ] {
            assert!(!is_unencrypted(encrypted), "{encrypted}");
        }
        assert!(
            is_unencrypted("smtp://a.example")
                && is_unencrypted("smtp://a.example?tls=opportunistic")
        );
    }

    #[test]
    fn debug_output_hides_the_password() {
        let config = MailConfig {
            smtp: "smtps://user:hunter2@a.example".to_owned(),
            from: "id@a.example".to_owned(),
        };
        assert!(!format!("{config:?}").contains("hunter2"));
    }
}
