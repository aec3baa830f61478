//! Mail form: the email server as fields, although the setting is one URL with the password in it.
//!
//! The password never reaches the browser. An empty field keeps it, but only for the stored host, port and
//! encryption. Otherwise an admin could have it sent to a server of their own.

use hyper::Uri;
use percent_encoding::percent_decode_str;
use serde::Serialize;
use sojourn_base::config::{HIDDEN_VALUE, SmtpOptions, StartTls};
use sojourn_base::error::{Error, Result};
use sojourn_web::server::form::Form;

use crate::layout::encode_query;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
enum Encryption {
    #[default]
    Tls,
    Starttls,
    Opportunistic,
    Off,
}

/// What the fields show. It contains no secret.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub(super) struct MailForm {
    host: String,
    /// Empty: the usual one for the encryption.
    port: String,
    encryption: Encryption,
    user: String,
    sender_name: String,
    sender: String,
}

/// The parts of a URL. It has no `Debug`, because of the password.
#[derive(Default)]
pub(super) struct MailServer {
    host: String,
    port: Option<u16>,
    encryption: Encryption,
    user: String,
    password: String,
    /// The parameters for OAuth, as in the URL. They have no fields.
    oauth: Vec<String>,
}

fn invalid(field: &'static str, message: &'static str) -> Error {
    let message = message.into();
    Error::Invalid { field, message }
}

impl MailServer {
    pub fn parse(url: &str) -> Option<Self> {
        let uri: Uri = url.parse().ok()?;
        let (_, fragment) = url.split_once('#').unwrap_or_default();
        if uri.path().contains('@') || fragment.contains('@') {
            // an unencoded / or # has cut the password, whose beginning would be shown as the port
            return None;
        }
        let authority = uri.authority()?;
        let (login, _) = authority.as_str().rsplit_once('@').unwrap_or_default();
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let decode = |text| percent_decode_str(text).decode_utf8_lossy().into_owned();
        let parameters = uri.query().into_iter().flat_map(|query| query.split('&'));
        let oauth = parameters.filter(|parameter| !parameter.starts_with("tls="));
        Some(Self {
            host: authority.host().to_owned(),
            port: authority.port_u16(),
            encryption: match (uri.scheme_str()?, SmtpOptions::parse(&uri).ok()?.starttls) {
                ("smtps", _) => Encryption::Tls,
                (_, Some(StartTls::Required)) => Encryption::Starttls,
                (_, Some(StartTls::Opportunistic)) => Encryption::Opportunistic,
                (_, None) => Encryption::Off,
            },
            user: decode(user),
            password: decode(password),
            oauth: oauth.map(str::to_owned).collect(),
        })
    }

    fn to_url(&self) -> String {
        let (scheme, tls) = match self.encryption {
            Encryption::Tls => ("smtps", None),
            Encryption::Starttls => ("smtp", Some("tls=required")),
            Encryption::Opportunistic => ("smtp", Some("tls=opportunistic")),
            Encryption::Off => ("smtp", None),
        };
        let login = match [&self.user, &self.password].map(|part| encode_query(part)) {
            [user, _] if user.is_empty() => String::new(),
            [user, password] if password.is_empty() => format!("{user}@"),
            [user, password] => format!("{user}:{password}@"),
        };
        let port = self.port.map(|port| format!(":{port}")).unwrap_or_default();
        let oauth = self.oauth.iter().map(String::as_str);
        let query = tls.into_iter().chain(oauth).collect::<Vec<_>>().join("&");
        let separator = if query.is_empty() { "" } else { "?" };
        format!("{scheme}://{login}{}{port}{separator}{query}", self.host)
    }

    /// Host and port.
    pub fn address(&self) -> String {
        let usual = match self.encryption {
            Encryption::Tls => 465,
            Encryption::Starttls | Encryption::Opportunistic => 587,
            Encryption::Off => 25,
        };
        format!(
            "{}:{}",
            self.host.to_ascii_lowercase(),
            self.port.unwrap_or(usual)
        )
    }

    pub fn has_user(&self) -> bool {
        !self.user.is_empty()
    }

    pub fn has_password(&self) -> bool {
        !self.password.is_empty()
    }

    pub fn uses_oauth(&self) -> bool {
        !self.oauth.is_empty()
    }

    /// Some providers take an API key as the user, alone or also as the password.
    fn shown_user(&self) -> &str {
        let is_secret = self.user == self.password || !self.has_password();
        if self.has_user() && is_secret {
            HIDDEN_VALUE
        } else {
            &self.user
        }
    }
}

impl MailForm {
    /// The fields for the two settings.
    pub fn of(url: &str, from: &str) -> Self {
        let server = MailServer::parse(url).unwrap_or_default();
        let named = from.strip_suffix('>').and_then(|it| it.rsplit_once('<'));
        let (name, address) = named.unwrap_or(("", from));
        Self {
            port: server.port.map(|port| port.to_string()).unwrap_or_default(),
            encryption: server.encryption,
            user: server.shown_user().to_owned(),
            host: server.host,
            sender_name: name.trim().trim_matches('"').to_owned(),
            sender: address.to_owned(),
        }
    }

    /// These fields after an edit. Those that the form lacks stay as they are.
    pub fn edited(&self, form: &Form) -> Result<Self> {
        let read = |name: &str, earlier: &str| -> Result<String> {
            let text = if form.has_field(name) {
                form.text(name)?.trim()
            } else {
                earlier
            };
            Ok(text.to_owned())
        };
        let mut edited = Self {
            host: read("host", &self.host)?,
            port: read("port", &self.port)?,
            encryption: match form.text("encryption")? {
                "tls" => Encryption::Tls,
                "starttls" => Encryption::Starttls,
                "opportunistic" => Encryption::Opportunistic,
                "off" => Encryption::Off,
                _ => self.encryption,
            },
            user: read("user", &self.user)?,
            sender_name: read("sender_name", &self.sender_name)?,
            sender: read("mail.from", &self.sender)?,
        };
        // a form without the field for the name has the whole sender in one
        if edited.sender.ends_with('>')
            || form.has_field("mail.from") && !form.has_field("sender_name")
        {
            let whole = Self::of("", &edited.sender);
            (edited.sender_name, edited.sender) = (whole.sender_name, whole.sender);
        }
        // so that a refused form does not show the password in a pasted URL
        if edited.host.contains('@') {
            edited.host = HIDDEN_VALUE.to_owned();
        }
        if form.is_checked("clear-mail.smtp") {
            edited.host.clear();
        }
        if let Some(server) = MailServer::parse(form.raw("mail.smtp").trim()) {
            edited = Self::of(&server.to_url(), &edited.to_sender());
        }
        Ok(edited)
    }

    /// The value of `mail.from`.
    pub fn to_sender(&self) -> String {
        let (name, address) = (&self.sender_name, &self.sender);
        if name.is_empty() || address.is_empty() {
            address.clone()
        } else if name.chars().all(|it| it.is_alphanumeric() || it == ' ') {
            format!("{name} <{address}>")
        } else {
            format!("\"{}\" <{address}>", name.replace(['"', '\\'], ""))
        }
    }

    /// The value of `mail.smtp`; empty if email is off. `stored` is its present value.
    ///
    /// # Errors
    /// `Invalid`, also if the stored password would go to another server.
    pub fn to_url(&self, password: &str, stored: &str) -> Result<String> {
        if self.host.is_empty() {
            return Ok(String::new());
        }
        let is_host = |it: char| it.is_ascii_alphanumeric() || ".-_".contains(it);
        let is_ipv6 = self.host.starts_with('[')
            && self.host.ends_with(']')
            && !self.host.contains(['/', '?', '#']);
        if !self.host.chars().all(is_host) && !is_ipv6 {
            return Err(invalid(
                "host",
                "Enter only the name of the server, such as mail.example.com.",
            ));
        }
        let port = Some(&self.port)
            .filter(|port| !port.is_empty())
            .map(|port| port.parse());
        let port = port.transpose().ok().filter(|port| *port != Some(0));
        let mut server = MailServer {
            host: self.host.clone(),
            port: port.ok_or_else(|| invalid("port", "Enter a number from 1 to 65535."))?,
            encryption: self.encryption,
            user: self.user.clone(),
            password: password.to_owned(),
            oauth: Vec::new(),
        };
        if !server.has_user() {
            return match password {
                "" => Ok(server.to_url()),
                _ => Err(invalid("user", "Enter the user whose password this is.")),
            };
        }
        let is_same = |it: &MailServer| {
            it.address() == server.address() && it.encryption == server.encryption
        };
        match MailServer::parse(stored).filter(is_same) {
            Some(earlier) => {
                if server.user == HIDDEN_VALUE {
                    server.user.clone_from(&earlier.user);
                }
                if password.is_empty() {
                    if server.user == earlier.user && server.port == earlier.port {
                        // also its spelling, so that saving changes nothing
                        return Ok(stored.to_owned());
                    }
                    server.password = earlier.password;
                }
                server.oauth = earlier.oauth;
            }
            None if server.user == HIDDEN_VALUE => {
                return Err(invalid(
                    "user",
                    "Enter the user again, because the server has changed.",
                ));
            }
            None => {}
        }
        if !server.has_password() {
            let message = "Enter the password. A stored one is used only with the same server, port and encryption.";
            return Err(invalid("password", message));
        }
        Ok(server.to_url())
    }
}
