//! Advertised host: the address of this node that the Sentinel ports name to apps.

use std::net::SocketAddr;

use crate::config::typed::Config;

impl Config {
    /// The host at which apps reach a port of this node that listens on `listen`. `None` if the
    /// settings do not tell.
    pub fn host_for_apps(&self, listen: SocketAddr) -> Option<String> {
        if let Some((host, _)) = self.advertised_redis_address() {
            return Some(host);
        }
        if !listen.ip().is_unspecified() {
            return Some(listen.ip().to_canonical().to_string());
        }
        if let Some(address) = &self.cluster.advertise {
            return split_host_port(address).map(|(host, _)| host);
        }
        // the cluster port is on loopback by default, which says nothing about this machine
        let cluster_ip = self.cluster.listen?.ip().to_canonical();
        (!cluster_ip.is_loopback()).then(|| cluster_ip.to_string())
    }

    /// The host and the port of `redis.advertise`.
    pub fn advertised_redis_address(&self) -> Option<(String, u16)> {
        split_host_port(self.redis.advertise.as_deref()?)
    }
}

/// Splits `host:port`. An IPv6 address loses its brackets.
fn split_host_port(address: &str) -> Option<(String, u16)> {
    let (host, port) = address.rsplit_once(':')?;
    let host = host.trim_start_matches('[').trim_end_matches(']');
    Some((host.to_owned(), port.parse().ok()?))
}
