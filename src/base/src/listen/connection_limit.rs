//! Connection limit: bounds how many connections one client address may have open.
//!
//! An IPv6 client is counted by its /64 network, which is what one customer gets. Loopback and
//! trusted proxies are exempt, because they carry the connections of many people. A connection
//! above the limit is closed at once: a queue would hold resources that other clients need.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::Arc;
use std::time::Duration;

use ipnet::IpNet;
use parking_lot::Mutex;

use crate::logging::LogLimit;

/// Shortest time between two warnings about clients above the limit.
const WARN_INTERVAL: Duration = Duration::from_secs(60);

/// Counts the open connections of one listener by client address.
pub struct PerAddressLimit {
    /// Most connections per address.
    connections_max: usize,
    exempt: Vec<IpNet>,
    /// What operators can do about a client above the limit; part of the warning.
    hint: &'static str,
    connections: Mutex<HashMap<IpAddr, usize>>,
    warn_limit: LogLimit,
}

/// Counts as one connection of its address until it is dropped.
pub struct AddressPermit(Option<(Arc<PerAddressLimit>, IpAddr)>);

impl PerAddressLimit {
    /// Allows `max` connections per address. Networks in `exempt` are not counted.
    pub fn new(max: usize, exempt: Vec<IpNet>, hint: &'static str) -> Arc<Self> {
        Arc::new(Self {
            connections_max: max,
            exempt,
            hint,
            connections: Mutex::default(),
            warn_limit: LogLimit::new(WARN_INTERVAL),
        })
    }

    /// Returns a permit for a connection from `address`, or `None` if the address has too many.
    pub fn acquire(self: &Arc<Self>, address: IpAddr) -> Option<AddressPermit> {
        let address = address.to_canonical();
        if self.exempt.iter().any(|net| net.contains(&address)) {
            return Some(AddressPermit(None));
        }
        let network = client_network(address);
        let mut all = self.connections.lock();
        let open = all.entry(network).or_default();
        if *open < self.connections_max {
            *open += 1;
            return Some(AddressPermit(Some((self.clone(), network))));
        }
        if self.warn_limit.allow().is_some() {
            tracing::warn!(
                %address,
                connections = self.connections_max,
                "too many connections from one address, closing new ones; hint: {}",
                self.hint
            );
        }
        None
    }
}

impl Drop for AddressPermit {
    fn drop(&mut self) {
        let Some((limit, network)) = self.0.take() else {
            return;
        };
        let mut all = limit.connections.lock();
        if let Some(open) = all.get_mut(&network) {
            *open -= 1;
            if *open == 0 {
                all.remove(&network);
            }
        }
    }
}

/// The network that a client's address is counted by: the address itself for IPv4, the /64 for
/// IPv6.
pub fn client_network(address: IpAddr) -> IpAddr {
    network_of(address, 64)
}

/// The network of a company or a tunnel: the address itself for IPv4, the /48 for IPv6.
pub fn site_network(address: IpAddr) -> IpAddr {
    network_of(address, 48)
}

/// The network of an address with this IPv6 prefix length. An IPv4 address is its own network.
pub fn network_of(address: IpAddr, ipv6_prefix_length: u32) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(v6) => {
            Ipv6Addr::from(u128::from(v6) & (u128::MAX << (128 - ipv6_prefix_length))).into()
        }
        v4 => v4,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ip(text: &str) -> IpAddr {
        text.parse().unwrap()
    }

    #[test]
    fn dropped_permit_frees_a_connection() {
        let limit = PerAddressLimit::new(2, Vec::new(), "");
        let one = limit.acquire(ip("192.0.2.1"));
        let two = limit.acquire(ip("::ffff:192.0.2.1"));
        assert!(one.is_some() && two.is_some());
        assert!(limit.acquire(ip("192.0.2.1")).is_none());
        assert!(
            limit.acquire(ip("192.0.2.2")).is_some(),
            "another address has its own limit"
        );
        drop(one);
        assert!(limit.acquire(ip("192.0.2.1")).is_some());
        drop(two);
        assert!(
            limit.connections.lock().is_empty(),
            "addresses without connections are removed"
        );
    }

    #[test]
    fn ipv6_networks_share_limit_unless_exempt() {
        let limit = PerAddressLimit::new(1, vec!["10.0.0.0/8".parse().unwrap()], "");
        let _permit = limit.acquire(ip("2001:db8:1:2::1")).unwrap();
        assert!(limit.acquire(ip("2001:db8:1:2:ffff::9")).is_none());
        assert!(limit.acquire(ip("2001:db8:1:3::1")).is_some());
        let permits: Vec<_> = (0..9).map(|_| limit.acquire(ip("10.1.2.3"))).collect();
        assert!(permits.iter().all(Option::is_some));
    }
}
