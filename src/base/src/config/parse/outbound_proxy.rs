//! Outbound proxy: the HTTP proxy for a node's own HTTPS requests, and the hosts that do not use it.
//!
//! `HTTPS_PROXY` and `NO_PROXY` are not read, because machines set them for other programs.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::percent_decode_str;

use super::network::Network;
use super::origin::{HostPattern, Origin, parse_host_pattern, parse_origin};
use super::secret::Secret;
use crate::config::load::read::SettingsReader;
use crate::config::schema::Setting;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OutboundProxy {
    pub origin: Origin,
    /// The value of `Proxy-Authorization`.
    pub authorization: Option<Secret>,
    exceptions: Vec<Exception>,
}

/// An item of `outbound.no_proxy`.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Exception {
    Host(HostPattern),
    Network(Network),
}

impl OutboundProxy {
    /// Whether requests to this name or IP address, without brackets, use the proxy.
    pub fn serves(&self, host: &str) -> bool {
        let host = host.trim_end_matches('.').to_ascii_lowercase();
        !self.exceptions.iter().any(|exception| match exception {
            Exception::Host(HostPattern::Exact(name)) => host == *name,
            Exception::Host(HostPattern::Subdomains(domain)) => host.ends_with(domain.as_str()),
            Exception::Network(network) => host.parse().is_ok_and(|ip| network.contains(ip)),
        })
    }
}

pub(crate) fn read_outbound_proxy(read: &mut SettingsReader<'_>) -> Option<OutboundProxy> {
    let exceptions = read.list(Setting::OutboundNoProxy, parse_exception);
    let (origin, authorization) = read.optional_parsed(Setting::OutboundProxy, parse_url)?;
    Some(OutboundProxy {
        origin,
        authorization,
        exceptions,
    })
}

/// No hint quotes the text, which may contain a password.
fn parse_url(text: &str) -> Result<(Origin, Option<Secret>), String> {
    let Some(rest) = text.strip_prefix("http://") else {
        return Err("begin it with http://; requests stay encrypted inside its tunnels".into());
    };
    let (login, server) = rest.rsplit_once('@').unwrap_or(("", rest));
    let origin = parse_origin(&format!("http://{server}"))
        .map_err(|_| "end it with the host and the port of the proxy".to_owned())?;
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let decoded = Vec::from_iter(percent_decode_str(&format!("{user}:{password}")));
    let authorization = Secret::new(format!("Basic {}", STANDARD.encode(decoded)));
    Ok((origin, (!login.is_empty()).then_some(authorization)))
}

fn parse_exception(text: &str) -> Result<Exception, String> {
    let network = Network::parse(text).map(Exception::Network);
    let exception = network.or_else(|_| parse_host_pattern(text).map(Exception::Host));
    exception.map_err(|_| {
        format!("replace \"{text}\" by a host without a port, \"*.example.com\" or a range such as \"10.0.0.0/8\"")
    })
}
