//! Kind: the values that a setting allows, and how error messages describe them.

use super::parse::units;
use crate::limits;

pub(super) fn is_app_name(name: &str) -> bool {
    let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"._-".contains(&c);
    (1..=limits::APP_NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_allowed)
}

/// A setting that consists of tables with names, such as `[apps.NAME]`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Collection {
    Providers,
    Attributes,
    Groups,
    Apps,
    Texts,
}

/// The values that a setting allows. Numbers are integers; bounds are inclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ValueKind {
    Text,
    /// Texts, separated by commas or line ends.
    List,
    /// Like `List`, but a single text needs no brackets.
    TextOrList,
    /// Texts that may contain commas, one on each line.
    Lines,
    Path,
    /// A file names it by a path, the cluster by the id of its content.
    Logo,
    /// The secret of a registration at an identity provider.
    ClientSecret,
    /// The password or client secret of an app. The cluster keeps only its digest.
    AppSecret,
    /// A strong secret, or nothing. Never printed; can be read from a file.
    Secret,
    /// A list of secrets. Never printed; can be read from a file.
    Secrets,
    /// A password of apps, or nothing. Never printed; can be read from a file.
    Password,
    /// `scheme://host[:port]`.
    Origin,
    Address,
    /// An address to listen on, or nothing.
    AddressOrOff,
    /// An address to listen on, the path of a Unix socket, `auto`, or nothing.
    AddressOrSocketOrOff,
    /// `host:port` at which others reach this node, or nothing.
    HostPortOrNone,
    HostPorts,
    /// The name of a node, or nothing.
    NodeNameOrNone,
    DomainOrNone,
    Hosts,
    Networks,
    /// The name of a cookie, or `auto`.
    CookieName,
    Prefix,
    /// A duration, with its bounds in milliseconds.
    Duration(u64, u64),
    /// A number of bytes, with its bounds.
    Size(u64, u64),
    /// A number, with its bounds.
    Number(u64, u64),
    Boolean,
    /// `auto`, true or false.
    BooleanOrAuto,
    /// An SMTP server with its credentials, or nothing. Never printed; can be read from a file.
    SmtpUrl,
    /// An HTTP proxy with its credentials, or nothing. Never printed; can be read from a file.
    ProxyUrl,
    /// A URL that contains a token, or nothing. Never printed; can be read from a file.
    SecretUrl,
    /// The sender of mails, or nothing.
    SenderOrNone,
    /// The name of the operator on pages and in mails.
    BrandName,
    /// A colour, or nothing.
    ColorOrNone,
    /// An e-mail address or a URL, or nothing.
    ContactOrNone,
    /// The URL of a page, or nothing.
    UrlOrNone,
    /// An email address, or nothing.
    EmailOrNone,
    HttpsUrl,
    /// Numbers of databases at the Redis port.
    Databases,
    /// Times of day in UTC.
    TimesOfDay,
    /// The IANA name of a time zone.
    TimeZone,
    /// Tags of languages.
    Languages,
    /// Public keys of `age`.
    Recipients,
    Choice(&'static [&'static str]),
    /// Access rules, each of which is a value of its own.
    Rules,
    /// Tables, each member of which is a value of its own.
    Tables(Collection),
}

impl ValueKind {
    /// Whether values must never be printed.
    pub fn is_secret(self) -> bool {
        matches!(
            self,
            Self::Secret
                | Self::Secrets
                | Self::Password
                | Self::SmtpUrl
                | Self::ProxyUrl
                | Self::SecretUrl
                | Self::ClientSecret
                | Self::AppSecret
        )
    }

    /// Whether the setting consists of rules or tables, each of which is a value of its own.
    pub fn is_collection(self) -> bool {
        matches!(self, Self::Rules | Self::Tables(_))
    }

    /// Whether the value is a list. In an environment variable, commas separate its items.
    pub fn is_list(self) -> bool {
        matches!(
            self,
            Self::List
                | Self::TextOrList
                | Self::Secrets
                | Self::Hosts
                | Self::HostPorts
                | Self::Networks
                | Self::Databases
                | Self::TimesOfDay
                | Self::Languages
                | Self::Recipients
        )
    }

    /// Describes the allowed values, as the end of a sentence: "x is not …".
    pub fn describe_allowed(self) -> String {
        match self {
            Self::Text | Self::ClientSecret | Self::AppSecret => "text".into(),
            Self::List | Self::Lines => "a list of texts".into(),
            Self::TextOrList => "text, or a list of texts".into(),
            Self::Path | Self::Logo => "a path".into(),
            Self::Secret => format!("a secret of at least {} bytes", limits::SECRET_BYTES_MIN),
            Self::Secrets => format!(
                "a list of secrets, the first of at least {} bytes",
                limits::SECRET_BYTES_MIN
            ),
            Self::Password => format!(
                "a password of at least {} bytes",
                limits::REDIS_PASSWORD_BYTES_MIN
            ),
            Self::Origin => {
                r#"an origin such as "https://id.example.com" (http or https, no path)"#.into()
            }
            Self::Address => r#"an address with a port, such as "127.0.0.1:3000""#.into(),
            Self::AddressOrOff => {
                r#"an address with a port, such as "127.0.0.1:3002", or "" for off"#.into()
            }
            Self::AddressOrSocketOrOff => {
                r#"an address with a port, such as "127.0.0.1:6379", an absolute path, "auto", or "" for off"#.into()
            }
            Self::HostPortOrNone => {
                r#"a host and a port such as "10.0.0.7:3001", or "" for none"#.into()
            }
            Self::HostPorts => r#"a list of hosts with ports such as ["10.0.0.7:3001"]"#.into(),
            Self::NodeNameOrNone => {
                r#"a name such as "node-1", or "" for the name of the host"#.into()
            }
            Self::DomainOrNone => r#"a domain such as "example.com", or "" for none"#.into(),
            Self::Hosts => r#"a list of hosts such as ["app.example.com", ".example.org"]"#.into(),
            Self::Networks => r#"a list of networks such as ["10.0.0.0/8", "fd00::/8"]"#.into(),
            Self::CookieName => {
                r#""auto" or a cookie name (letters, digits, "-", "_", ".")"#.into()
            }
            Self::Prefix => format!(
                "1 to {} printable ASCII characters",
                limits::SESSION_PREFIX_BYTES_MAX
            ),
            Self::Duration(from, to) => format!(
                r#"a duration from "{}" to "{}""#,
                units::format_duration(from),
                units::format_duration(to)
            ),
            Self::Size(from, to) => {
                format!(
                    r#"a size from {} to {}, such as "512MiB""#,
                    units::format_size(from),
                    units::format_size(to)
                )
            }
            Self::Number(from, to) => format!("a whole number from {from} to {to}"),
            Self::Databases => "a list of database numbers such as [1, 2]".into(),
            Self::TimesOfDay => r#"a list of times such as ["03:00", "15:00"]"#.into(),
            Self::TimeZone => r#"a time zone such as "Europe/Berlin" or "UTC""#.into(),
            Self::Languages => r#"a list of language tags such as ["en", "de"]"#.into(),
            Self::Recipients => r#"a list of public keys such as ["age1…"]"#.into(),
            Self::Rules => "a list of rules".into(),
            Self::Tables(_) => "a table".into(),
            Self::Boolean => "true or false".into(),
            Self::BooleanOrAuto => r#""auto", true or false"#.into(),
            Self::SmtpUrl => {
                r#"a mail server such as "smtps://user:password@mail.example.com", or "" for off"#
                    .into()
            }
            Self::ProxyUrl => {
                r#"an HTTP proxy such as "http://proxy.example.com:3128", or "" for off"#.into()
            }
            Self::SecretUrl => {
                r#"a URL such as "https://monitor.example.com/ping/TOKEN", or "" for off"#.into()
            }
            Self::SenderOrNone => {
                r#"a sender such as "Example <id@example.com>", or "" for none"#.into()
            }
            Self::BrandName => {
                format!("a name of 1 to {} characters", limits::BRAND_NAME_CHARS_MAX)
            }
            Self::ColorOrNone => r##"a colour such as "#1f5a86", or "" for the default"##.into(),
            Self::ContactOrNone => r#"an e-mail address or an https URL, or "" for none"#.into(),
            Self::UrlOrNone => {
                r#"a URL such as "https://example.com/privacy", or "" for none"#.into()
            }
            Self::EmailOrNone => r#"an email address such as "ops@example.com", or "" for none"#.into(),
            Self::HttpsUrl => r#"an https URL such as "https://ca.example.com/directory""#.into(),
            Self::Choice(words) => {
                let quoted: Vec<String> = words.iter().map(|w| format!("\"{w}\"")).collect();
                format!("one of {}", quoted.join(", "))
            }
        }
    }
}
