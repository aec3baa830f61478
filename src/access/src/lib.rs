//! Access: decides who may reach a service behind a reverse proxy (forward auth).
//!
//! All of it is pure functions over the settings of `sojourn-base` and the users of `sojourn-store`.
//!
//! A request is an [`AccessTarget`]: host, path and method. Services decode, resolve and cut paths
//! in different ways. A path that we read as `/public` and the service as `/admin` would bypass the
//! rules. So a path is decoded once, and is ambiguous if it has encoded slashes or backslashes,
//! empty segments or double encoding. It then passes only where no rule depends on the path. Dot
//! segments, control characters and invalid UTF-8 are refused everywhere. Encoded `;`, `#` and `?`,
//! and dots and spaces at the end of a segment, are common in legitimate paths. They are refused
//! only if another rule would decide for a reader that ignores them.
//!
//! Each app with a URL and each rule is an `entry`, and a request that no entry covers is denied. `covering` has the
//! whole model: which of the entries around a request decide, and which conditions they add. Many frameworks
//! also run the action of `/admin` for `/admin.json` or `/index.php/admin`. Such a path passes only
//! if the entries for both paths allow it, unless an entry names it. So an entry may restrict other
//! spellings of its path, but never opens them; `path_variants` lists the spellings. Deliberately
//! absent: an order of rules, regular expressions.
//!
//! `decision` decides about a `request` and its caller, for every credential. `rules` finds the entries for each
//! reading of its target, and `scope_rules` keeps those of one host. Together they are its `ruling`, which decides for
//! one user, and gives the `audience`: all who pass. `permits` applies one entry to a `subject`.
//! `clients` has the sign-in to an OIDC client, and `machines` the hosts for which a machine gets tokens.
//! `entries` lists the entries of the settings, and `stored_rule` is how the cluster keeps a rule.
//! `routes` finds the app for the built-in proxy, and `stripped` has the further spellings at a service that does not
//! receive its path prefix. `impact` checks a change of the settings, and finds who gains and who loses access.

pub(crate) mod audience;
pub mod clients;
mod covering;
mod decision;
mod enforcer;
pub mod entries;
mod entry;
pub mod impact;
mod intent;
mod machines;
mod options_edit;
mod options_view;
pub mod path_variants;
mod permits;
mod request;
mod routes;
mod rules;
pub(crate) mod ruling;
mod scope_rules;
pub mod stored_rule;
mod stripped;
mod subject;

use std::borrow::Cow;

pub use audience::{Audience, AudienceView, common_networks};
pub use clients::{AppAccess, is_on_device, split_web_uri};
pub use covering::InheritedCondition;
pub use decision::{Caller, Fit};
pub use enforcer::Enforcer;
pub use entries::AccessEntries;
pub use entry::Entry;
pub use intent::{CopiedPermit, EditKind, Intent};
pub use options_edit::OptionsEdit;
pub use options_view::OptionsView;
use percent_encoding::percent_decode_str;
pub use request::{ClientHeaders, ServiceRequest, encode_typed_url};
pub use routes::{RoutedApp, Routes, Routing};
pub use rules::AccessRules;
pub use ruling::Ruling;
use sojourn_base::config::SettingsProblem;
use sojourn_base::error::Error;
use sojourn_base::limits;
pub use subject::{Credential, Subject};
use unicode_normalization::UnicodeNormalization as _;

/// Begins the subject of a machine, before its name. No user's id begins like this.
pub const MACHINE_PREFIX: &str = "client:";

/// In a probe, it stands for the methods that no rule names.
pub const OTHER_METHOD: &str = "";

/// A problem of a value, for the form field or the member that has this name.
pub fn invalid_setting(field: &'static str, problem: SettingsProblem) -> Error {
    let SettingsProblem { message, hint } = problem;
    let message = format!("{message}\nhint: {hint}").into();
    Error::Invalid { field, message }
}

/// A request to a service behind a proxy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccessTarget<'a> {
    host: Cow<'a, str>,
    /// Decoded once; `None` if services may read it in different ways.
    path: Option<Cow<'a, str>>,
    method: Option<Cow<'a, str>>,
}

/// The part of a request that two readers could understand differently.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Ambiguity {
    Host,
    Path,
    Method,
    MethodOverride,
}

/// Whether a request may pass. Later variants are stricter than earlier ones.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum AccessDecision {
    /// Yes, as the signed-in user.
    Pass,
    /// Yes, without a user.
    PassAnonymous,
    /// Only after signing in.
    SignInRequired,
    /// Only after the user has used a second factor, or has authenticated again.
    StepUpRequired,
    /// Only after an admin approved the account.
    Waits,
    /// Not from the client's IP address.
    OutsideNetworks,
    /// No.
    Forbidden,
    /// No: the credential was not made for this request.
    NotCovered,
    /// No: this part of the request is ambiguous.
    Ambiguous(Ambiguity),
}

impl<'a> AccessTarget<'a> {
    /// Parses the host as in a `Host` header, the path as sent (without the query), and the method
    /// if it is known.
    ///
    /// # Errors
    /// The part that is refused whatever the rules say.
    pub fn parse(host: &'a str, path: &'a str, method: Option<&'a str>) -> Result<Self, Ambiguity> {
        let host = parse_host(host).ok_or(Ambiguity::Host)?;
        let path = parse_path(path)?;
        let method = method.map(parse_method).transpose()?.map(Cow::Borrowed);
        Ok(Self { host, path, method })
    }

    /// What a browser asks for when it opens an http or https URL.
    ///
    /// # Errors
    /// As for [`parse`](Self::parse); `Host` for another scheme.
    pub fn of_url(url: &'a str) -> Result<Self, Ambiguity> {
        let (host, path) = split_web_uri(url).ok_or(Ambiguity::Host)?;
        Self::parse(host, path, Some("GET"))
    }

    /// A request for a host and a path as rules write them. `*.example.com` is a host that no rule names.
    pub fn probe(host: &'a str, path: &'a str, method: &'a str) -> Self {
        Self {
            host: host.into(),
            path: Some(if path.is_empty() { "/" } else { path }.into()),
            method: Some(method.into()),
        }
    }

    /// This host and path with another method.
    ///
    /// # Errors
    /// `Method` if the method is malformed.
    pub fn with_method(&self, method: &str) -> Result<Self, Ambiguity> {
        let method = Some(Cow::Owned(parse_method(method)?.to_owned()));
        Ok(Self {
            host: self.host.clone(),
            path: self.path.clone(),
            method,
        })
    }

    /// Another path, as sent, with this host and method.
    ///
    /// # Errors
    /// `Path` if the path is refused whatever the rules say.
    pub fn with_path(&self, path: &'a str) -> Result<Self, Ambiguity> {
        let path = parse_path(path)?;
        Ok(Self {
            host: self.host.clone(),
            path,
            method: self.method.clone(),
        })
    }

    /// The host in lower case, without port and trailing dot.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// The path, decoded once; `None` if it is ambiguous.
    pub fn path(&self) -> Option<&str> {
        self.path.as_deref()
    }
}

/// The method as rules name it. `HEAD` counts as `GET`, because a client that may `GET` may also
/// ask for the headers.
fn parse_method(text: &str) -> Result<&str, Ambiguity> {
    let fits =
        (1..=32).contains(&text.len()) && text.bytes().all(|b| b.is_ascii_uppercase() || b == b'-');
    match text {
        "HEAD" => Ok("GET"),
        _ if fits => Ok(text),
        _ => Err(Ambiguity::Method),
    }
}

/// The host in lower case, without port and trailing dot: all these forms name the same machine.
/// `None` for user names, empty labels and characters that browsers do not send.
pub fn parse_host(text: &str) -> Option<Cow<'_, str>> {
    let (name, port) = match text.strip_prefix('[') {
        Some(rest) => {
            let (v6, port) = rest.split_once(']')?;
            // an IPv6 address has many forms
            let v6: std::net::Ipv6Addr = v6.parse().ok()?;
            return is_port(port).then(|| Cow::Owned(format!("[{v6}]")));
        }
        None => text.split_at(text.bytes().take_while(|b| *b != b':').count()),
    };
    let name = name.trim_suffix('.');
    let mut is_lower = true;
    let mut previous = b'.';
    for byte in name.bytes() {
        match byte {
            b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_' => {}
            b'A'..=b'Z' => is_lower = false,
            // no label may be empty
            b'.' if previous != b'.' => {}
            _ => return None,
        }
        previous = byte;
    }
    if previous == b'.' || name.len() > 253 || !is_port(port) {
        return None;
    }
    Some(if is_lower {
        Cow::Borrowed(name)
    } else {
        Cow::Owned(name.to_ascii_lowercase())
    })
}

/// Whether this is empty or a colon and a port number.
fn is_port(port: &str) -> bool {
    let digits =
        |port: &str| (1..=5).contains(&port.len()) && port.bytes().all(|b| b.is_ascii_digit());
    port.is_empty() || port.strip_prefix(':').is_some_and(digits)
}

/// Whether two `Host` headers name the same host.
pub fn is_same_host(a: &str, b: &str) -> bool {
    parse_host(a).is_some_and(|a| parse_host(b) == Some(a))
}

/// The path, decoded once; `None` if it is ambiguous.
///
/// # Errors
/// `Path` if it is malformed, or may lead out of the service.
fn parse_path(raw: &str) -> Result<Option<Cow<'_, str>>, Ambiguity> {
    if !raw.starts_with('/')
        || raw
            .bytes()
            .any(|b| !b.is_ascii_graphic() || matches!(b, b'\\' | b'#' | b'?'))
    {
        return Err(Ambiguity::Path);
    }
    let path = if raw.contains('%') {
        decode_path(raw).map(Cow::Owned)
    } else {
        Some(Cow::Borrowed(raw))
    };
    match path.filter(|path| is_within_limit(path) && is_normalized(path)) {
        Some(path) => Ok(Some(path)),
        None if has_complete_escapes(raw) && stays_in_service(raw) => Ok(None),
        None => Err(Ambiguity::Path),
    }
}

fn is_within_limit(path: &str) -> bool {
    path.is_ascii()
        || path.nfkd().take(limits::UNICODE_PATH_MAX + 1).count() <= limits::UNICODE_PATH_MAX
}

/// Whether no reader finds a dot segment or a control character in the path, however often it
/// decodes.
///
/// This holds on hosts without rules for paths, too. A proxy may serve a host from a folder of a
/// service that has others, and `..` would lead from an open host into the folder of a closed one.
fn stays_in_service(path: &str) -> bool {
    const DECODINGS_MAX: usize = 4;
    let mut path = path.to_owned();
    for _ in 0..DECODINGS_MAX {
        let Ok(decoded) = percent_decode_str(&path).decode_utf8() else {
            return false;
        };
        if decoded == path {
            return is_within_limit(&path)
                && !path.contains(char::is_control)
                && !path_variants::may_have_dot_segment(&path);
        }
        path = decoded.into_owned();
    }
    false
}

fn has_complete_escapes(raw: &str) -> bool {
    raw.match_indices('%')
        .all(|(at, _)| is_escape(raw.as_bytes(), at))
}

fn decode_path(raw: &str) -> Option<String> {
    let is_complete = has_complete_escapes(raw);
    let path = percent_decode_str(raw).decode_utf8().ok()?;
    let count_slashes = |text: &str| text.bytes().filter(|b| *b == b'/').count();
    let is_encoded_again = path
        .match_indices('%')
        .any(|(at, _)| is_escape(path.as_bytes(), at));
    let is_unsafe = path.chars().any(|c| c.is_control() || c == '\\');
    (is_complete && !is_encoded_again && !is_unsafe && count_slashes(&path) == count_slashes(raw))
        .then(|| path.into_owned())
}

/// Whether two hexadecimal digits follow the `%` at this position.
fn is_escape(text: &[u8], at: usize) -> bool {
    text.get(at + 1..at + 3)
        .is_some_and(|digits| digits.iter().all(u8::is_ascii_hexdigit))
}

/// Whether the path has no dot segments, and no empty ones except the last.
fn is_normalized(path: &str) -> bool {
    let has_pair = |pair: &[u8; 2]| path.as_bytes().array_windows().any(|window| window == pair);
    let has_dots = || has_pair(b"/.") && path.split('/').any(|part| matches!(part, "." | ".."));
    !has_pair(b"//") && !has_dots()
}

#[cfg(test)]
mod tests;
