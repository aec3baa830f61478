//! Admission: limits on the cluster port, before and after the caller is known.
//!
//! Handshakes, connections of members and connections of joining nodes have separate limits, so
//! that none of them takes the capacity of the others. If too many handshakes from one address
//! fail, further connections from there are closed at once for the rest of a second, unless a
//! member is connected from the same address.

use std::collections::HashMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_base::listen::connection_limit::client_network;
use sojourn_base::listen::slots::{Slot, SlotPool};
use sojourn_base::logging::LogLimit;
use tokio::time::Instant;

use super::keys::Ed25519PublicKey;

/// Concurrent handshakes, per address and in total. Each costs a file descriptor and some CPU time.
const HANDSHAKES_PER_ADDRESS_MAX: usize = 128;
const HANDSHAKES_MAX: usize = 256;
/// Connections per member, which needs one for each priority, and of all members.
const CONNECTIONS_PER_MEMBER_MAX: usize = 16;
const MEMBER_CONNECTIONS_MAX: usize = 1_024;
/// Connections per join token, and of all joining nodes.
const CONNECTIONS_PER_JOIN_TOKEN_MAX: usize = 8;
const JOINING_CONNECTIONS_MAX: usize = 32;
/// Failed handshakes that an address may have in a window.
const FAILURES_MAX: u32 = 100;
const FAILURE_WINDOW: Duration = Duration::from_secs(1);
/// Addresses whose failures are counted. Failures of further addresses are ignored until the next
/// window.
const COUNTED_ADDRESSES_MAX: usize = 16_384;
/// Shortest time between two warnings about failed handshakes.
const WARN_INTERVAL: Duration = Duration::from_secs(60);

/// How a caller is admitted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PeerKind {
    /// As a member, or as a key that a member has confirmed.
    Member,
    /// As the holder of a join token, or as a node to which a join token is bound.
    Joining,
}

/// The limits of one listener.
pub struct AdmissionLimits {
    handshakes: Arc<SlotPool<IpAddr>>,
    members: Arc<SlotPool<Ed25519PublicKey>>,
    joining: Arc<SlotPool<Ed25519PublicKey>>,
    /// The addresses from which members are connected.
    member_addresses: Arc<SlotPool<IpAddr>>,
    failures: Mutex<HandshakeFailures>,
}

struct HandshakeFailures {
    since: Instant,
    counts: HashMap<IpAddr, u32>,
    warn_limit: LogLimit,
}

/// The slot of an established connection.
pub struct ConnectionSlot {
    slot: Slot<Ed25519PublicKey>,
    _address: Option<Slot<IpAddr>>,
}

impl ConnectionSlot {
    /// Returns when a newer connection has taken this slot.
    pub async fn evicted(&self) {
        self.slot.evicted().await;
    }
}

impl AdmissionLimits {
    /// Creates the limits for a new listener.
    pub fn new() -> Arc<Self> {
        Arc::new(Self {
            handshakes: SlotPool::new(HANDSHAKES_PER_ADDRESS_MAX, HANDSHAKES_MAX),
            members: SlotPool::new(CONNECTIONS_PER_MEMBER_MAX, MEMBER_CONNECTIONS_MAX),
            joining: SlotPool::new(CONNECTIONS_PER_JOIN_TOKEN_MAX, JOINING_CONNECTIONS_MAX),
            member_addresses: SlotPool::new(usize::MAX, usize::MAX),
            failures: Mutex::new(HandshakeFailures {
                since: Instant::now(),
                counts: HashMap::new(),
                warn_limit: LogLimit::new(WARN_INTERVAL),
            }),
        })
    }

    /// Returns a slot for a handshake, or `None` if the address is blocked after too many failures.
    pub fn try_handshake(&self, address: IpAddr) -> Option<Slot<IpAddr>> {
        let network = client_network(address);
        if self.failures.lock().is_blocked(network) && !self.member_addresses.has_slot(&network) {
            return None;
        }
        Some(self.handshakes.acquire(network))
    }

    /// Counts a failed handshake.
    pub fn record_failure(&self, address: IpAddr) {
        self.failures.lock().record(client_network(address));
    }

    /// Returns a slot for the connection of a caller that has proved to hold this key.
    pub fn admit(&self, kind: PeerKind, key: Ed25519PublicKey, address: IpAddr) -> ConnectionSlot {
        match kind {
            PeerKind::Member => {
                let address = self.member_addresses.acquire(client_network(address));
                ConnectionSlot {
                    slot: self.members.acquire(key),
                    _address: Some(address),
                }
            }
            PeerKind::Joining => ConnectionSlot {
                slot: self.joining.acquire(key),
                _address: None,
            },
        }
    }
}

impl HandshakeFailures {
    fn is_blocked(&mut self, network: IpAddr) -> bool {
        if self.since.elapsed() > FAILURE_WINDOW {
            self.since = Instant::now();
            self.counts.clear();
        }
        let is_blocked = self
            .counts
            .get(&network)
            .is_some_and(|count| *count >= FAILURES_MAX);
        if is_blocked && self.warn_limit.allow().is_some() {
            tracing::warn!(
                address = %network,
                "too many failed handshakes on the cluster port; hint: allow only nodes to reach cluster.listen"
            );
        }
        is_blocked
    }

    fn record(&mut self, network: IpAddr) {
        if self.counts.len() < COUNTED_ADDRESSES_MAX || self.counts.contains_key(&network) {
            *self.counts.entry(network).or_default() += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn failing_address_is_blocked_unless_a_member_uses_it() {
        let limits = AdmissionLimits::new();
        let [failing, same_network, other] = ["2001:db8::1", "2001:db8::2", "192.0.2.1"]
            .map(|text| text.parse::<IpAddr>().expect("parse the address"));
        (0..FAILURES_MAX).for_each(|_| limits.record_failure(failing));
        assert!(
            limits.try_handshake(failing).is_none() && limits.try_handshake(same_network).is_none()
        );
        assert!(limits.try_handshake(other).is_some());
        let member = limits.admit(PeerKind::Member, [1; 32], failing);
        assert!(limits.try_handshake(same_network).is_some());
        drop(member);
        let _joining = limits.admit(PeerKind::Joining, [1; 32], failing);
        assert!(
            limits.try_handshake(failing).is_none(),
            "a joining node does not count as a member"
        );
        tokio::time::advance(FAILURE_WINDOW * 2).await;
        assert!(limits.try_handshake(failing).is_some());
    }
}
