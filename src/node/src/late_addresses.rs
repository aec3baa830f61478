//! Late addresses: at a boot, a node may start before the network has given the machine its IP addresses.
//!
//! A failed start would let the web server start too, whose apps would then find no Redis port. So the
//! node waits.

use std::io::ErrorKind;
use std::net::{SocketAddr, UdpSocket};
use std::time::Duration;

use sojourn_base::config::{Config, ListenAddress};
use tokio::net::lookup_host;
use tokio::time::{sleep, timeout};

use super::{NodeProgress, NodeStage};

/// How long the network may take to give this machine an address. After that, it is taken to be wrong.
const LATE_ADDRESS_WAIT: Duration = Duration::from_secs(20);
const ADDRESS_CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// Waits a while for the IP addresses in the settings.
pub async fn wait_for_addresses(config: &Config, progress: &NodeProgress) {
    let redis = &config.redis;
    let addresses = [
        Some(config.web.listen),
        config.web.redirect_listen,
        redis.listen.as_ref().and_then(ListenAddress::tcp),
        redis.sentinel_listen.as_ref().and_then(ListenAddress::tcp),
        config.metrics.listen,
        config.cluster.listen,
    ];
    let all_present = async {
        for address in addresses.into_iter().flatten() {
            wait_for_address(address, progress).await;
        }
        wait_until_reachable(config, progress).await;
    };
    // binding reports the address that is still missing
    let _ = timeout(LATE_ADDRESS_WAIT, all_present).await;
}

async fn wait_for_address(address: SocketAddr, progress: &NodeProgress) {
    if !is_missing(address) {
        return;
    }
    let ip = address.ip();
    tracing::warn!(%ip, "this machine does not have an address of the settings yet; waiting for the network");
    let description = format!("it waits until this machine has the address {ip}");
    progress.set(NodeStage::Starting, description);
    while is_missing(address) {
        sleep(ADDRESS_CHECK_INTERVAL).await;
    }
}

/// A node without data looks for members that expect it (`founding`). Without a network it would find none, although
/// only its disk may be missing. The address 0.0.0.0 is there from the start, so it waits for the advertised one.
async fn wait_until_reachable(config: &Config, progress: &NodeProgress) {
    let has_data = config.data.join("log.redb").exists();
    let Some(advertised) = config.cluster.advertise.as_ref().filter(|_| !has_data) else {
        return;
    };
    let is_local = config
        .cluster
        .listen
        .is_none_or(|address| address.ip().is_loopback());
    while !has_route(advertised, is_local).await {
        progress.set(
            NodeStage::Starting,
            "it waits for a route to cluster.advertise",
        );
        sleep(ADDRESS_CHECK_INTERVAL).await;
    }
}

/// Sends nothing, because connecting a UDP socket only looks the route up.
async fn has_route(address: &str, is_local: bool) -> bool {
    let mut resolved = lookup_host(address).await.into_iter().flatten();
    resolved.any(|address| {
        // Debian maps the machine's own name to 127.0.1.1, which says nothing about its network
        if address.ip().is_loopback() && !is_local {
            let routes = std::fs::read_to_string("/proc/net/route");
            return routes.map_or(true, |table| table.lines().count() > 1);
        }
        let own = if address.is_ipv4() {
            "0.0.0.0:0"
        } else {
            "[::]:0"
        };
        UdpSocket::bind(own)
            .and_then(|socket| socket.connect(address))
            .is_ok()
    })
}

fn is_missing(mut address: SocketAddr) -> bool {
    address.set_port(0);
    UdpSocket::bind(address).is_err_and(|error| error.kind() == ErrorKind::AddrNotAvailable)
}
