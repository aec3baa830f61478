//! Permits: limit what is open for one app, and for all apps of a node.
//!
//! WebSockets stay open for hours, so they have limits of their own, and leave room for the app's pages.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use sojourn_base::limits::proxy::{
    ANONYMOUS_REQUESTS_PER_ADDRESS_MAX, CONNECTIONS_SHARE_PERCENT, REQUESTS_PER_APP_MAX,
    TOTAL_SHARE_PERCENT, WEBSOCKETS_PER_APP_PERCENT, WEBSOCKETS_SHARE_PERCENT,
};
use sojourn_base::listen::{AddressPermit, PerAddressLimit};

/// A counter, because returning the permit of a semaphore takes a lock.
struct Limit {
    open: AtomicUsize,
    max: usize,
}

impl Limit {
    fn new(max: usize) -> Self {
        Self {
            open: AtomicUsize::new(0),
            max,
        }
    }

    fn share(connections_max: usize, percent: usize) -> Self {
        Self::new((connections_max * percent).div_ceil(100))
    }
}

pub(super) struct NodeLimits {
    connections_max: usize,
    requests: Limit,
    websockets: Limit,
    total: Limit,
}

impl NodeLimits {
    pub fn new(connections_max: usize) -> Arc<Self> {
        Arc::new(Self {
            connections_max,
            requests: Limit::share(connections_max, CONNECTIONS_SHARE_PERCENT),
            websockets: Limit::share(connections_max, WEBSOCKETS_SHARE_PERCENT),
            total: Limit::share(connections_max, TOTAL_SHARE_PERCENT),
        })
    }
}

pub(super) struct AppLimits {
    requests: Limit,
    websockets: Limit,
    anonymous: Arc<PerAddressLimit>,
    node: Arc<NodeLimits>,
}

impl AppLimits {
    pub fn new(node: &Arc<NodeLimits>) -> Arc<Self> {
        let hint = "if it is a proxy, add it to web.trusted_proxies";
        Arc::new(Self {
            requests: Limit::new(REQUESTS_PER_APP_MAX),
            websockets: Limit::share(node.connections_max, WEBSOCKETS_PER_APP_PERCENT),
            anonymous: PerAddressLimit::new(ANONYMOUS_REQUESTS_PER_ADDRESS_MAX, Vec::new(), hint),
            node: node.clone(),
        })
    }

    /// `None` if the app or the node has too much open, or the `stranger` at this IP address.
    pub fn reserve(
        self: &Arc<Self>,
        is_websocket: bool,
        stranger: Option<IpAddr>,
    ) -> Option<RequestPermits> {
        let of_address = match stranger {
            Some(address) => Some(self.anonymous.acquire(address)?),
            None => None,
        };
        let mut fits = true;
        for limit in self.select(is_websocket) {
            fits &= limit.open.fetch_add(1, Ordering::Relaxed) < limit.max;
        }
        // dropping them undoes the counting
        let permits = RequestPermits {
            limits: self.clone(),
            is_websocket,
            _of_address: of_address,
        };
        fits.then_some(permits)
    }

    fn select(&self, is_websocket: bool) -> [&Limit; 3] {
        if is_websocket {
            [&self.websockets, &self.node.websockets, &self.node.total]
        } else {
            [&self.requests, &self.node.requests, &self.node.total]
        }
    }
}

/// An open request or WebSocket holds these against the limits.
pub(super) struct RequestPermits {
    limits: Arc<AppLimits>,
    is_websocket: bool,
    _of_address: Option<AddressPermit>,
}

impl Drop for RequestPermits {
    fn drop(&mut self) {
        for limit in self.limits.select(self.is_websocket) {
            limit.open.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn websockets_leave_room_for_pages_and_sign_in() {
        let node = NodeLimits::new(10_000);
        let apps = [(); 3].map(|()| AppLimits::new(&node));
        let fill = |is_websocket| {
            apps.each_ref()
                .map(|app| Vec::from_iter(std::iter::from_fn(|| app.reserve(is_websocket, None))))
        };
        let websockets = fill(true);
        assert_eq!(websockets.each_ref().map(Vec::len), [6_000, 1_000, 0]);
        assert_eq!(fill(false).map(|it| it.len()), [1_000, 1_000, 0]);
        drop(websockets);
        assert_eq!(fill(false).map(|it| it.len()), [1_000; 3]);
    }
}
