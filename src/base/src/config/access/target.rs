//! Target: the requests that an access rule is about, such as `GET,POST wiki.example.com/admin`.
//!
//! No two rules have the same target, so it is also the rule's name. Paths are decoded, and must not be
//! ambiguous (no dot segments, no `//`). The target `app:NAME` is the sign-in to one OIDC client.

use std::collections::BTreeSet;
use std::fmt;

use super::policy::split_groups;
use crate::config::parse::origin::{self, HostPattern};
use crate::config::problem::SettingsProblem;

/// What a rule protects. The order is that in which rules are listed.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum RuleScope {
    /// In lower case.
    Host(String),
    /// All hosts below a domain, which has a leading dot: `.example.com`.
    Subdomains(String),
    /// The OIDC client with this name. Its rule has no path and no methods.
    App(String),
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Target {
    pub scope: RuleScope,
    /// Path prefix, decoded and without a slash at the end; empty: all paths.
    pub path: String,
    /// In upper case, and sorted; empty: all methods.
    pub methods: Vec<String>,
}

impl RuleScope {
    /// The scope `app:NAME` of an OIDC client's rule. `None` for a name that would be read as a port of
    /// the host `app`.
    pub fn of_app(name: &str) -> Option<Self> {
        let is_allowed = |c: u8| c.is_ascii_alphanumeric() || b"._-".contains(&c);
        let is_name = !name.is_empty() && name.bytes().all(is_allowed);
        (is_name && name.parse::<u16>().is_err()).then(|| Self::App(name.to_owned()))
    }

    /// Whether it is a host that all programs on a user's device share.
    pub fn is_loopback(&self) -> bool {
        matches!(self, Self::Host(host) if origin::is_local_host(host) && !host.ends_with(".localhost"))
    }

    /// The wildcards that include this scope, the closest first.
    pub fn wildcards(&self) -> impl Iterator<Item = Self> {
        let name = match self {
            Self::Host(host) => host,
            Self::Subdomains(domain) => &domain[1..],
            Self::App(_) => "",
        };
        let dots = name.match_indices('.');
        dots.map(|(at, _)| Self::Subdomains(name[at..].to_owned()))
    }

    /// This scope and the wildcards that include it, in the order in which their rules decide.
    pub fn with_wildcards(&self) -> impl Iterator<Item = Self> {
        std::iter::once(self.clone()).chain(self.wildcards())
    }

    /// Parses a host pattern, an IPv6 address in brackets, or `app:NAME`.
    pub(crate) fn parse(text: &str) -> Result<Self, SettingsProblem> {
        let problem = |hint| SettingsProblem::new(format!("host = \"{text}\" is not a host"), hint);
        if let Some(app) = text.strip_prefix("app:").and_then(Self::of_app) {
            return Ok(app);
        }
        let address = text.strip_circumfix('[', ']');
        if let Some(Ok(v6)) = address.map(str::parse::<std::net::Ipv6Addr>) {
            // parsing and printing normalizes the address
            return Ok(Self::Host(format!("[{v6}]")));
        }
        if text.contains(':') && !text.contains('/') {
            let hint = "remove the port: a rule applies to all ports of the host";
            return Err(problem(hint.to_owned()));
        }
        Ok(match origin::parse_host_pattern(text).map_err(problem)? {
            HostPattern::Exact(host) => Self::Host(host),
            HostPattern::Subdomains(domain) => Self::Subdomains(domain),
        })
    }
}

impl From<RuleScope> for Target {
    /// The target for all paths and methods of a scope.
    fn from(scope: RuleScope) -> Self {
        Self {
            scope,
            path: String::new(),
            methods: Vec::new(),
        }
    }
}

impl Target {
    /// Reverses `Display`. People paste URLs, so a scheme and a port are ignored.
    ///
    /// # Errors
    /// The first part that is invalid.
    pub fn parse(text: &str) -> Result<Self, SettingsProblem> {
        let text = text.trim_start();
        let is_before_path = |(first, _): &(&str, &str)| !first.contains('/');
        let with_methods = text.split_once(' ').filter(is_before_path);
        let (methods, place) = with_methods.unwrap_or(("", text));
        let with_scheme = place.split_once("://").filter(is_before_path);
        let place = with_scheme.map_or(place, |(_scheme, rest)| rest);
        let (host, path) = place.split_at(place.find('/').unwrap_or(place.len()));
        let has_port = |(_, port): &(&str, &str)| port.parse::<u16>().is_ok();
        let with_port = host.rsplit_once(':').filter(has_port);
        let target = Self {
            scope: RuleScope::parse(with_port.map_or(host, |(name, _port)| name))?,
            path: parse_path(if path.is_empty() { "/" } else { path })?,
            methods: parse_methods(split_groups(methods))?,
        };
        target.check().map(|()| target)
    }

    pub(crate) fn check(&self) -> Result<(), SettingsProblem> {
        if matches!(self.scope, RuleScope::App(_)) && !self.is_whole_scope() {
            let message = format!("{} has no paths and methods", self.scope);
            let hint = "it stands for the sign-in to this app; for a path, name its host";
            return Err(SettingsProblem::new(message, hint));
        }
        Ok(())
    }

    pub fn is_whole_scope(&self) -> bool {
        self.path.is_empty() && self.methods.is_empty()
    }

    /// Whether this target matches all paths and methods that `inner` does, whatever their scopes are.
    pub fn includes(&self, inner: &Self) -> bool {
        let has_all = inner.methods.iter().all(|it| self.methods.contains(it));
        is_at_or_below(&inner.path, &self.path)
            && (self.methods.is_empty() || !inner.methods.is_empty() && has_all)
    }

    /// Whether both are about the same path and share a method, so that only one of them can decide.
    pub fn competes_with(&self, other: &Self) -> bool {
        let shares_method = self.methods.iter().any(|it| other.methods.contains(it));
        self.scope == other.scope
            && self.path.eq_ignore_ascii_case(&other.path)
            && (shares_method || self.methods.is_empty() && other.methods.is_empty())
    }
}

/// Whether a path is a rule's `prefix`, or below it. Ignores the case of ASCII letters, because Express
/// and others route `/Admin` to `/admin`.
#[inline]
pub fn is_at_or_below(path: &str, prefix: &str) -> bool {
    let (path, prefix) = (path.as_bytes(), prefix.as_bytes());
    path.len() >= prefix.len()
        && path[..prefix.len()].eq_ignore_ascii_case(prefix)
        && matches!(path.get(prefix.len()), None | Some(b'/'))
}

impl fmt::Display for RuleScope {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Host(host) => f.write_str(host),
            Self::Subdomains(domain) => write!(f, "*{domain}"),
            Self::App(name) => write!(f, "app:{name}"),
        }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.methods.is_empty() {
            write!(f, "{} ", self.methods.join(","))?;
        }
        write!(f, "{}{}", self.scope, self.path)
    }
}

pub(crate) fn parse_path(text: &str) -> Result<String, SettingsProblem> {
    let path = text.trim_suffix('/');
    let is_special = |c: char| c.is_control() || matches!(c, '?' | '#' | ';' | '\\');
    let mut segments = path.split('/').skip(1);
    let hint = if !text.starts_with('/') {
        "begin it with a slash: \"/admin\""
    } else if text.contains('*') {
        "remove the star: a path is a prefix, so \"/admin\" includes all paths below it"
    } else if text.contains('%') {
        "write the path decoded, without %"
    } else if text.contains(is_special) || segments.any(|it| matches!(it, "" | "." | "..")) {
        "remove ?, #, ;, \\, // and dot segments: requests with such paths are always refused"
    } else {
        return Ok(path.to_owned());
    };
    let message = format!("path = \"{text}\" is not a valid path");
    Err(SettingsProblem::new(message, hint))
}

pub(super) fn parse_methods<'a>(
    texts: impl IntoIterator<Item = &'a str>,
) -> Result<Vec<String>, SettingsProblem> {
    let methods: Result<BTreeSet<String>, _> = texts.into_iter().map(parse_method).collect();
    Ok(methods?.into_iter().collect())
}

fn parse_method(text: &str) -> Result<String, SettingsProblem> {
    if text == "HEAD" {
        let hint = "remove it: a rule for GET also applies to HEAD";
        return Err(SettingsProblem::new(
            "\"HEAD\" is not allowed in rules",
            hint,
        ));
    }
    if !text.is_empty() && text.bytes().all(|b| b.is_ascii_uppercase() || b == b'-') {
        return Ok(text.to_owned());
    }
    let meant = if text.is_empty() { "GET" } else { text };
    Err(SettingsProblem::new(
        format!("\"{text}\" is not a method"),
        format!("write it in upper case: \"{}\"", meant.to_ascii_uppercase()),
    ))
}
