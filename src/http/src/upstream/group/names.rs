//! Names: keeps one instance for each address of an upstream's DNS name.
//!
//! Until a name has an allowed address, it has one instance without any. That one resolves the name for
//! each connection, so its probes and requests report why that fails.

use std::collections::BTreeSet;
use std::net::{IpAddr, SocketAddr};

use futures_util::future::join_all;
use sojourn_base::limits::proxy::{ADDRESSES_PER_NAME_MAX, CONNECT_TIMEOUT, SITE_LINK_TIMEOUT};
use sojourn_base::outbound::address::AddressError;
use tokio::time::{Instant, timeout};

use super::{Instance, UpstreamGroup, UpstreamGroups};
use crate::upstream::site::wire::{Purpose, read_addresses};
use crate::upstream::{Connector, Upstream};

impl UpstreamGroups {
    /// Resolves the name of one upstream, and updates its instances. If DNS fails, they stay.
    pub async fn follow_name(&self, group: &UpstreamGroup, connector: &Connector) {
        let earlier = group.instances_of(connector);
        let Some(any) = earlier.first().filter(|_| connector.has_name()) else {
            return;
        };
        let Some(found) = look_up(&any.upstream).await else {
            return;
        };
        // sorted, so that all nodes keep the same ones
        let found = BTreeSet::from_iter(found).into_iter();
        let mut addresses: Vec<_> = found.take(ADDRESSES_PER_NAME_MAX).map(Some).collect();
        if addresses.is_empty() {
            addresses.push(None);
        }
        let needs_response = addresses.len() > 1 || group.instances().len() > 1;
        let probes = addresses
            .iter()
            .filter(|address| earlier.iter().all(|known| known.address() != **address))
            .map(|address| self.new_instance(&group.settings, connector, *address))
            .map(|candidate| self.add_if_healthy(group, candidate, needs_response));
        let probed = join_all(probes).await;
        // the addresses that have left serve until the health of all new ones is known
        self.replace_instances(group, connector, &probed, |address| {
            addresses.contains(&address)
        });
    }

    /// A healthy address serves at once, without waiting for the probe of a silent one.
    async fn add_if_healthy(
        &self,
        group: &UpstreamGroup,
        candidate: Instance,
        needs_response: bool,
    ) -> Instance {
        let upstream = &candidate.upstream;
        let result = upstream.probe(&group.settings.route, needs_response).await;
        candidate.update_health(|health| health.record(result, Instant::now()));
        if candidate.is_up() {
            let added = std::slice::from_ref(&candidate);
            self.replace_instances(group, upstream.connector(), added, |address| {
                address.is_some()
            });
        }
        candidate
    }
}

/// The allowed addresses; `None` if DNS or the site does not give a list.
async fn look_up(upstream: &Upstream) -> Option<Vec<IpAddr>> {
    if let Some(site) = upstream.remote_site() {
        let stream = site.call(Purpose::Addresses, None).await.ok()?;
        return timeout(SITE_LINK_TIMEOUT, read_addresses(stream))
            .await
            .ok()?;
    }
    match timeout(CONNECT_TIMEOUT, upstream.connector().resolve())
        .await
        .ok()?
    {
        Ok(allowed) => Some(allowed.iter().map(SocketAddr::ip).collect()),
        Err(AddressError::Unresolved(_)) => None,
        Err(
            AddressError::NoNetworks
            | AddressError::OutsideNetworks(_)
            | AddressError::ReservedAddress(_)
            | AddressError::OwnPort(_),
        ) => Some(Vec::new()),
    }
}
