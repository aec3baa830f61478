//! Proxy: the settings of the built-in reverse proxy.
//!
//! An app's `upstream` is cluster-wide. Only a node's own `proxy.networks` says where upstreams may
//! be, so that an admin cannot publish any internal server.

use hyper::http::uri::PathAndQuery;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use serde_json::Value as Json;

use crate::config::access::target::{RuleScope, Target, is_at_or_below, parse_path};
use crate::config::load::read::SettingsReader;
use crate::config::load::table_reader::TableReader;
use crate::config::parse::fingerprint::Fingerprint;
use crate::config::parse::network::Network;
use crate::config::parse::origin::{Origin, parse_origin, web_origin};
use crate::config::parse::via::Via;
use crate::config::problem::SettingsProblem;
use crate::config::schema::{Member, Setting};
use crate::config::value::as_items;
use crate::limits::APP_URL_BYTES_MAX;
use crate::limits::proxy::{FINGERPRINTS_MAX, UPSTREAMS_MAX};

/// All but slashes and unreserved characters (RFC 3986). Frameworks split `X-Forwarded-Prefix` at commas.
const ENCODED_IN_PREFIX: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyConfig {
    /// Where upstreams may be; empty: the proxy is off.
    pub networks: Vec<Network>,
    pub logs_requests: bool,
    /// Whether apps without `via` are left to other nodes.
    pub is_via_only: bool,
}

/// The two ends of an app behind the built-in proxy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyRoute {
    /// Of the app's `url`. Its host selects the app, whatever the port is.
    pub origin: Origin,
    /// Of the app's `url`, as in a [`Target`]; empty: the whole host.
    pub path: String,
    /// At least one, and all different.
    pub upstreams: Vec<Origin>,
    /// `None`: an upstream is healthy whatever status it responds with.
    pub health: Option<PathAndQuery>,
    /// The only certificates that the upstreams may have; empty: any that a trusted CA has issued.
    pub fingerprints: Vec<Fingerprint>,
    /// `None`: every node connects to the upstreams.
    pub via: Option<Via>,
    /// Whether the upstreams receive requests without `path`. Never for a whole host.
    pub strips_path: bool,
}

impl ProxyRoute {
    /// The route in the table of an app. `None` if it has no upstream, or is invalid.
    pub fn from_table<'a>(get: impl Fn(Member) -> Option<&'a Json>) -> Option<Self> {
        parse_route(get).ok().flatten()
    }

    /// How messages and metrics call an upstream. The same URL is another server at each site.
    pub fn name_upstream(&self, upstream: &impl std::fmt::Display) -> String {
        match &self.via {
            Some(via) => format!("{upstream} via {}", via.name),
            None => upstream.to_string(),
        }
    }

    /// The names of all its upstreams.
    pub fn name_upstreams(&self) -> Vec<String> {
        let upstreams = self.upstreams.iter();
        upstreams.map(|it| self.name_upstream(it)).collect()
    }

    /// The upstream at the app's site that a URL is on. All spellings of loopback name the same one.
    pub fn find_site_upstream(&self, url: &str) -> Option<&Origin> {
        self.via.as_ref()?;
        let wanted = parse_origin(web_origin(url)?).ok()?;
        let exact = self.upstreams.iter().find(|upstream| **upstream == wanted);
        exact.or_else(|| {
            self.upstreams.iter().find(|upstream| {
                upstream.is_local()
                    && wanted.is_local()
                    && upstream.port() == wanted.port()
                    && upstream.is_https() == wanted.is_https()
            })
        })
    }

    /// Whether the app is at a site, and this is a loopback URL that does not lead there.
    pub(crate) fn is_loopback_outside_site(&self, url: &str) -> bool {
        let origin = web_origin(url).and_then(|origin| parse_origin(origin).ok());
        let is_loopback = origin.is_some_and(|origin| origin.is_local());
        self.via.is_some() && is_loopback && self.find_site_upstream(url).is_none()
    }

    /// Whether equal upstream URLs in both routes are the same server.
    pub fn has_same_site(&self, other: &Self) -> bool {
        match (&self.via, &other.via) {
            (Some(own), Some(other)) => own.is_same_node(other),
            (own, other) => own == other,
        }
    }

    /// Whether some node connects to the upstreams of both routes. Without `via`, every node does.
    pub fn shares_node_with(&self, other: &Self) -> bool {
        self.via.is_none() || other.via.is_none() || self.has_same_site(other)
    }

    /// The beginning of each path that the upstreams do not receive; empty if they get all of it.
    pub fn stripped_path(&self) -> &str {
        if self.strips_path { &self.path } else { "" }
    }

    /// The value of `X-Forwarded-Prefix`, if the route strips its path.
    pub fn forwarded_prefix(&self) -> Option<String> {
        self.strips_path
            .then(|| utf8_percent_encode(&self.path, ENCODED_IN_PREFIX).to_string())
    }

    /// The path at which the upstreams receive a request for the app's `url`.
    pub fn start_page(&self) -> String {
        if self.strips_path || self.path.is_empty() {
            return "/".to_owned();
        }
        utf8_percent_encode(&self.path, ENCODED_IN_PREFIX).to_string()
    }

    /// Its host and path, as access rules name them.
    pub fn place(&self) -> Option<Target> {
        Some(Target {
            path: self.path.clone(),
            ..RuleScope::parse(self.origin.host()).ok()?.into()
        })
    }
}

pub(crate) fn read_proxy(read: &mut SettingsReader<'_>) -> ProxyConfig {
    let parse = |text: &str| Network::parse(text).map_err(|hint| format!("\"{text}\": {hint}"));
    ProxyConfig {
        networks: read.list(Setting::ProxyNetworks, parse),
        logs_requests: read.flag(Setting::ProxyLogRequests),
        is_via_only: read.flag(Setting::ProxyViaOnly),
    }
}

pub(super) fn read_route(table: &mut TableReader<'_, '_>) -> Option<ProxyRoute> {
    let route = parse_route(|member| table.get(member));
    route.unwrap_or_else(|(member, problem)| {
        table.refuse(member, &problem.message, problem.hint);
        None
    })
}

/// A problem's message continues the key of its member. It quotes no URL, which may contain a password.
fn parse_route<'a>(
    get: impl Fn(Member) -> Option<&'a Json>,
) -> Result<Option<ProxyRoute>, (Member, SettingsProblem)> {
    use Member::{AppHealth, AppStripPath, AppUpstream, AppUpstreamCert, AppUrl, AppVia};
    let upstreams = get(AppUpstream).map_or(Ok(Vec::new()), parse_upstreams);
    let upstreams = upstreams.map_err(|problem| (AppUpstream, problem))?;
    let health = get(AppHealth).filter(|it| **it != "").map(parse_health);
    let health = health.transpose().map_err(|problem| (AppHealth, problem))?;
    let fingerprints = get(AppUpstreamCert).map_or(Ok(Vec::new()), parse_fingerprints);
    let fingerprints = fingerprints.map_err(|problem| (AppUpstreamCert, problem))?;
    let via = get(AppVia).filter(|it| **it != "").map(Via::parse);
    let via = via.transpose().map_err(|problem| (AppVia, problem))?;
    let Some(strips_path) = get(AppStripPath).map_or(Some(false), Json::as_bool) else {
        let problem = SettingsProblem::new("is not true or false", "write it without quotes");
        return Err((AppStripPath, problem));
    };
    if upstreams.is_empty() {
        return Ok(None);
    }
    if !fingerprints.is_empty() && !upstreams.iter().any(Origin::is_https) {
        let hint = "change the upstream to https, or remove upstream_cert";
        let problem = SettingsProblem::new("has no effect, because no upstream is https", hint);
        return Err((AppUpstreamCert, problem));
    }
    let url = get(AppUrl).and_then(Json::as_str).unwrap_or_default();
    let (origin, path) = parse_url(url).map_err(|problem| (AppUrl, problem))?;
    Ok(Some(ProxyRoute {
        origin,
        strips_path: strips_path && !path.is_empty(),
        path,
        upstreams,
        health,
        fingerprints,
        via,
    }))
}

fn parse_upstreams(value: &Json) -> Result<Vec<Origin>, SettingsProblem> {
    let parse = |text: &str| {
        parse_origin(text)
            .ok()
            .filter(|_| text.len() <= APP_URL_BYTES_MAX)
    };
    let upstreams: Option<Vec<Origin>> =
        as_items(value).and_then(|all| all.into_iter().map(parse).collect());
    let hint = "write scheme, host and port, without a path or a user name: http://10.0.0.5:8080";
    let upstreams =
        upstreams.ok_or_else(|| SettingsProblem::new("is not an http or https origin", hint))?;
    if upstreams.len() > UPSTREAMS_MAX {
        let hint = format!("list at most {UPSTREAMS_MAX}, or put a load balancer in front of them");
        return Err(SettingsProblem::new("has too many servers", hint));
    }
    if (1..upstreams.len()).any(|at| upstreams[..at].contains(&upstreams[at])) {
        return Err(SettingsProblem::new(
            "names a server twice",
            "list each server once",
        ));
    }
    Ok(upstreams)
}

fn parse_health(value: &Json) -> Result<PathAndQuery, SettingsProblem> {
    let is_path = |text: &&str| {
        text.starts_with('/')
            && text.is_ascii()
            && !text.contains('#')
            && text.len() <= APP_URL_BYTES_MAX
    };
    let path = value
        .as_str()
        .filter(is_path)
        .and_then(|it| it.parse().ok());
    let hint = "write the whole path as the upstream receives it, such as /users/healthz";
    path.ok_or_else(|| SettingsProblem::new("is not a path", hint))
}

fn parse_fingerprints(value: &Json) -> Result<Vec<Fingerprint>, SettingsProblem> {
    let texts = as_items(value).filter(|all| all.len() <= FINGERPRINTS_MAX);
    let parsed: Option<Vec<Fingerprint>> =
        texts.and_then(|all| all.into_iter().map(Fingerprint::parse).collect());
    parsed.ok_or_else(|| {
        let why = format!("is not a SHA-256 fingerprint, or a list of up to {FINGERPRINTS_MAX}");
        let hint = "paste the output of `openssl x509 -noout -fingerprint -sha256 -in FILE`";
        SettingsProblem::new(why, hint)
    })
}

fn parse_url(url: &str) -> Result<(Origin, String), SettingsProblem> {
    if let Ok(origin) = parse_origin(url) {
        return Ok((origin, String::new()));
    }
    let (why, hint) = match split_url(url) {
        Some((_, path)) if is_at_or_below(&path, "/.sojourn") => (
            "has the path /.sojourn, which Sojourn needs on every host",
            "choose another path",
        ),
        Some(parts) => return Ok(parts),
        None if url.is_empty() => (
            "is missing, but upstream needs it",
            "set url to where people open the app, such as https://wiki.example.com",
        ),
        None => (
            "must be an origin with at most a plain path, because the app has an upstream",
            "write it as https://app.example.com/users, without ?, #, ;, *, %2F, // and dot segments",
        ),
    };
    Err(SettingsProblem::new(why, hint))
}

/// The origin and the decoded path. `None` if requests for that path would be ambiguous.
fn split_url(url: &str) -> Option<(Origin, String)> {
    let origin = web_origin(url)?;
    let raw = url.strip_prefix(origin)?;
    let path = percent_decode_str(raw).decode_utf8().ok()?;
    let is_trimmed = |end: char| end == '.' || end.is_whitespace();
    let is_plain = url.is_ascii()
        && !url.contains('#')
        && path.matches('/').count() == raw.matches('/').count()
        && !path.split('/').any(|segment| segment.ends_with(is_trimmed));
    let path = parse_path(&path).ok().filter(|_| is_plain)?;
    Some((parse_origin(origin).ok()?, path))
}
