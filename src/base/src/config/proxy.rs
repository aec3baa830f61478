//! Proxy: the settings of the built-in reverse proxy.
//!
//! An app's `upstream` is cluster-wide. Only a node's own `proxy.networks` says where upstreams may
//! be, so that an admin cannot publish any internal server.

use super::network::Network;
use super::origin::{Origin, parse_origin};
use super::read::SettingsReader;
use super::schema::{Member, Setting};
use super::table_reader::TableReader;
use crate::limits;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyConfig {
    /// Where upstreams may be; empty: the proxy is off.
    pub networks: Vec<Network>,
}

/// The two ends of an app behind the built-in proxy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProxyRoute {
    /// The app's `url`. Its host selects the app, whatever the port is.
    pub origin: Origin,
    pub upstream: Origin,
}

impl ProxyRoute {
    /// `None` unless both are origins.
    pub fn parse(url: &str, upstream: &str) -> Option<Self> {
        Some(Self {
            origin: parse_origin(url).ok()?,
            upstream: parse_origin(upstream).ok()?,
        })
    }
}

pub(super) fn read_proxy(read: &mut SettingsReader<'_>) -> ProxyConfig {
    let parse = |text: &str| Network::parse(text).map_err(|hint| format!("\"{text}\": {hint}"));
    ProxyConfig {
        networks: read.list(Setting::ProxyNetworks, parse),
    }
}

/// Reads the `upstream` of the app with this `url`.
pub(super) fn read_route(table: &mut TableReader<'_, '_>, url: &str) -> Option<ProxyRoute> {
    let text = table.line(Member::AppUpstream, limits::APP_URL_BYTES_MAX);
    if text.is_empty() {
        return None;
    }
    if parse_origin(&text).is_err() {
        // the hints of `parse_origin` quote the URL, which may contain a password
        let hint =
            "write scheme, host and port, without a path or a user name: http://10.0.0.5:8080";
        table.refuse(Member::AppUpstream, "is not an http or https origin", hint);
    }
    if url.is_empty() {
        let hint = "set url to where people open the app, such as https://wiki.example.com";
        table.refuse(Member::AppUrl, "is missing, but upstream needs it", hint);
    } else if parse_origin(url).is_err() {
        let hint =
            "the built-in proxy passes on a whole host: write it as https://wiki.example.com";
        let why = "must be an origin without a path, because the app has an upstream";
        table.refuse(Member::AppUrl, why, hint);
    }
    ProxyRoute::parse(url, &text)
}
