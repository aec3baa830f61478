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
//! The most specific rule wins (see `config::access`). Once a host has a rule, requests to it that
//! match no rule are denied. Hosts without rules are open to every approved user. Many frameworks
//! also run the action of `/admin` for `/admin.json` or `/index.php/admin`. Such a path passes only
//! if the rules for both paths allow it, unless a rule names it. So a rule may restrict other
//! spellings of its path, but never opens them; `path_variants` lists the spellings. Deliberately
//! absent: an order of rules, regular expressions.
//!
//! `decision` decides about a `request` and its caller, for every credential.
//! The rules that match a request are its `ruling`. It decides for one user, and gives the `audience`: all
//! who pass. `clients` finds the ruling for a sign-in to an OIDC client, and `scope_rules` keeps the rules
//! of one host. `machines` finds the hosts for which a machine gets tokens.
//! `permits` applies one rule's conditions to a `subject`. `stored_rule` is how the cluster keeps a rule.
//! `table` computes the rules from what admins have set, `edit` stores that, and `entries` says who enters an app.
//! `stripped` has the further spellings at a service that does not receive its path prefix.
//! `impact` finds who gains and who loses access by a change of the settings.

pub(crate) mod audience;
pub mod clients;
mod decision;
pub mod edit;
mod enforcer;
pub mod entries;
pub mod impact;
mod machines;
mod options_edit;
mod options_view;
mod path_variants;
mod permits;
mod request;
pub(crate) mod ruling;
mod scope_rules;
pub mod stored_rule;
mod stripped;
mod subject;
pub mod table;

use std::borrow::Cow;
use std::collections::{BTreeSet, HashMap, HashSet};

pub(crate) use audience::common_networks;
pub use audience::{Audience, AudienceView, CLOSED_BY_RESTORE, common_policy};
pub use clients::{AppAccess, OidcClient, is_on_device, split_web_uri};
pub use decision::{Caller, Fit};
pub use enforcer::Enforcer;
pub use options_edit::OptionsEdit;
pub use options_view::OptionsView;
use percent_encoding::percent_decode_str;
pub use request::{ClientHeaders, ServiceRequest, encode_typed_url};
pub use ruling::Ruling;
use ruling::{RuleMatch, RuleMatches};
use scope_rules::{PathMatch, ScopeRules};
use sojourn_base::config::{AccessRule, RuleScope, SettingsProblem, Who};
use sojourn_base::error::Error;
use sojourn_base::limits;
use sojourn_store::state::User;
pub use subject::{Credential, Subject};
pub use table::routes::{RoutedApp, Routes, Routing};
use unicode_normalization::UnicodeNormalization as _;

/// Begins the subject of a machine, before its name. No user's id begins like this.
pub const MACHINE_PREFIX: &str = "client:";

/// In a probe, it stands for the methods that no rule names.
const OTHER_METHOD: &str = "";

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

/// All rules, prepared for decisions.
#[derive(Debug, Default)]
pub struct AccessRules {
    by_host: HashMap<String, ScopeRules>,
    /// By `.domain`.
    by_domain: HashMap<String, ScopeRules>,
    /// The rules of OIDC clients, by their names.
    by_app: HashMap<String, AccessRule>,
    /// Whether any rule has `send_groups`. Otherwise a check does not look for one.
    chooses_groups: bool,
    /// The hosts whose rule has `sign`.
    signed_hosts: HashSet<String>,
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

impl AccessRules {
    /// Prepares checked rules; their order does not matter.
    pub fn new(rules: &[AccessRule]) -> Self {
        let mut by_scope: HashMap<&RuleScope, Vec<AccessRule>> = HashMap::new();
        for rule in rules {
            by_scope
                .entry(&rule.target.scope)
                .or_default()
                .push(rule.clone());
        }
        let mut prepared = Self {
            chooses_groups: rules.iter().any(|rule| rule.policy.send_groups.is_some()),
            signed_hosts: (rules.iter().filter(|rule| rule.policy.signs))
                .map(|rule| rule.target.scope.to_string())
                .collect(),
            ..Self::default()
        };
        for (scope, mut rules) in by_scope {
            match scope.clone() {
                RuleScope::Host(host) => _ = prepared.by_host.insert(host, ScopeRules::new(rules)),
                RuleScope::Subdomains(domain) => {
                    _ = prepared.by_domain.insert(domain, ScopeRules::new(rules))
                }
                RuleScope::App(name) => {
                    prepared.by_app.extend(rules.pop().map(|rule| (name, rule)))
                }
            }
        }
        prepared
    }

    /// The rules that decide about a request.
    #[inline]
    pub fn rule_on(&self, target: &AccessTarget<'_>) -> Ruling<'_> {
        let mut matches = match self.match_target(target) {
            Ok(matches) => matches,
            Err(ambiguity) => return ambiguity.into(),
        };
        let path = target.path().unwrap_or_default();
        for found in &mut matches {
            // a case-sensitive service sees another path here, which no rule opened
            let Some(rule) = found
                .rule()
                .filter(|rule| !path.starts_with(&rule.target.path))
            else {
                continue;
            };
            if rule.policy.is_public() {
                *found = RuleMatch::Ambiguous(Ambiguity::Path);
            } else if rule.policy.admits(&Who::Anyone) {
                *found = found.for_people();
            }
        }
        Ruling(matches)
    }

    /// Whether the service at a host gets a signed identity. `host` is as [`AccessTarget::host`] returns it.
    pub fn signs(&self, host: &str) -> bool {
        self.signed_hosts.contains(host)
    }

    /// Adds the paths and the methods that the rules for a host name.
    pub fn list_named<'r>(
        &'r self,
        host: &str,
        paths: &mut BTreeSet<&'r str>,
        methods: &mut BTreeSet<&'r str>,
    ) {
        for rule in self.lists_for(host).flat_map(ScopeRules::all) {
            paths.insert(&rule.target.path);
            methods.extend(rule.target.methods.iter().map(String::as_str));
        }
    }

    /// The rules for each pattern that covers a host: its name, and then the longest domain first.
    fn lists_for(&self, host: &str) -> impl Iterator<Item = &ScopeRules> {
        let domains = host
            .match_indices('.')
            .filter_map(|(at, _)| self.by_domain.get(&host[at..]));
        self.by_host.get(host).into_iter().chain(domains)
    }

    /// The groups of a user that were chosen for the service at `host`, which is as in a `Host`
    /// header. `None` if the service gets all groups.
    pub fn choose_groups(&self, host: &str, user: &User) -> Option<Vec<String>> {
        if !self.chooses_groups {
            return None;
        }
        let host = parse_host(host)?;
        let mut rules = self.lists_for(&host).flat_map(ScopeRules::all);
        let chosen = rules.find_map(|rule| rule.policy.send_groups.as_ref())?;
        let is_chosen = |group: &&String| {
            chosen.iter().any(|name| match name.strip_suffix('*') {
                Some(beginning) => group.starts_with(beginning),
                None => name == *group,
            })
        };
        Some(user.groups.iter().filter(is_chosen).cloned().collect())
    }

    /// The rule for a path that may be read as any other.
    ///
    /// Rules with a path come before those without. So if the first rule for this method has none,
    /// it decides about every path of the host, and no reading can reach what another rule closes.
    fn match_any_path(
        &self,
        host: &str,
        method: Option<&str>,
    ) -> Result<RuleMatches<'_>, Ambiguity> {
        let may_apply = |rule: &&AccessRule| {
            rule.target.methods.is_empty()
                || method
                    .is_none_or(|method| rule.target.methods.iter().any(|named| named == method))
        };
        let mut rules = self.lists_for(host).flat_map(ScopeRules::all);
        match rules.find(may_apply) {
            Some(rule) if !rule.target.path.is_empty() => Err(Ambiguity::Path),
            _ => Ok(self.match_path(host, "/", method)),
        }
    }

    /// The rules for a path. Last comes the rule that covers the path, or that there is none.
    /// Before it come more specific rules for paths that a framework may confuse with this one.
    fn match_path(&self, host: &str, path: &str, method: Option<&str>) -> RuleMatches<'_> {
        let lists = self.lists_for(host);
        let mut matches = RuleMatches::new();
        let mut is_named = false;
        let folded = path_variants::fold_unicode(path);
        let lists = lists.inspect(|_| is_named = true);
        for (rule, fit) in lists.flat_map(|rules| rules.matching(path, &folded)) {
            let found = match method {
                _ if rule.target.methods.is_empty() => RuleMatch::Rule(rule),
                Some(method) if rule.target.methods.iter().any(|named| named == method) => {
                    RuleMatch::Rule(rule)
                }
                Some(_) => continue,
                None => RuleMatch::Ambiguous(Ambiguity::Method),
            };
            if fit == PathMatch::Covered {
                matches.push(found);
                return matches;
            }
            // of several rules for the same path, only the first counts
            let has_same_path = |earlier: &RuleMatch<'_>| {
                earlier
                    .rule_path()
                    .is_some_and(|path| path.eq_ignore_ascii_case(&rule.target.path))
            };
            if !rule.policy.is_public() && !matches.iter().any(has_same_path) {
                matches.push(found);
            }
        }
        matches.push(if is_named {
            RuleMatch::NoRuleForPath
        } else {
            RuleMatch::NoRuleForHost
        });
        matches
    }

    /// The rules for a path, and those for other pages that a framework may serve under it.
    fn match_framework_paths(
        &self,
        host: &str,
        path: &str,
        method: Option<&str>,
    ) -> RuleMatches<'_> {
        let mut matches = self.match_path(host, path, method);
        let deciding_path = matches
            .last()
            .and_then(RuleMatch::rule_path)
            .unwrap_or_default();
        // a rule for more than the script itself decides alone
        if let Some(script) =
            path_variants::find_php_script(path).filter(|script| deciding_path.len() <= script.end)
        {
            let action = &path[script.end..];
            let restricts = |found: &RuleMatch<'_>| match found {
                RuleMatch::Rule(rule) => !rule.policy.is_public() && !rule.target.path.is_empty(),
                found => *found == RuleMatch::Ambiguous(Ambiguity::Method),
            };
            matches.extend(
                self.match_path(host, action, method)
                    .into_iter()
                    .filter(restricts),
            );
            let action_beside_script = format!("{}{action}", &path[..script.start]);
            matches.extend(
                self.match_path(host, &action_beside_script, method)
                    .into_iter()
                    .filter(restricts),
            );
        }
        for page in path_variants::framework_pages(path) {
            // a public rule opens only its own spelling
            let restricts = |found: &RuleMatch<'_>| match found {
                RuleMatch::Rule(rule) => {
                    !(rule.policy.is_public() && page.starts_with(&rule.target.path))
                }
                _ => true,
            };
            matches.extend(
                self.match_path(host, &page, method)
                    .into_iter()
                    .filter(restricts),
            );
        }
        matches
    }

    /// The rules for a target, if all common readings of its path lead to the same ones.
    fn match_target(&self, target: &AccessTarget<'_>) -> Result<RuleMatches<'_>, Ambiguity> {
        let method = target.method.as_deref();
        let Some(path) = target.path() else {
            return self.match_any_path(&target.host, method);
        };
        let matches = self.match_framework_paths(&target.host, path, method);
        let lenient_path = match path_variants::lenient_path(path) {
            None => return Ok(matches),
            Some(Some(lenient_path)) => lenient_path,
            Some(None) if stays_in_service(path) => {
                return self.match_any_path(&target.host, method);
            }
            Some(None) => return Err(Ambiguity::Path),
        };
        let is_same = matches == self.match_framework_paths(&target.host, &lenient_path, method);
        if is_same {
            Ok(matches)
        } else {
            Err(Ambiguity::Path)
        }
    }
}

#[cfg(test)]
mod tests;
