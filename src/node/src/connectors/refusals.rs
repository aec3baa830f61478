//! Refusals: the IP addresses from which a connector keeps asking with a token that this node does not know.

use std::collections::BTreeMap;
use std::net::IpAddr;

use sojourn_base::clock::Millis;

/// A refused connector asks at least twice a second. A node that lags refuses a new token only for a moment.
const REPORTED_FROM: u32 = 10;
const FORGOTTEN_AFTER_MS: Millis = 10_000;
/// Anybody who reaches the cluster port can cause a refusal.
const ADDRESSES_MAX: usize = 32;

#[derive(Default)]
pub struct Refusals(BTreeMap<IpAddr, Refused>);

#[derive(Default)]
struct Refused {
    count: u32,
    last_at: Millis,
}

impl Refusals {
    pub fn add(&mut self, address: IpAddr, now: Millis) {
        self.forget_old(now);
        if self.0.len() < ADDRESSES_MAX || self.0.contains_key(&address) {
            let refused = self.0.entry(address).or_default();
            refused.count = refused.count.saturating_add(1);
            refused.last_at = now;
        }
    }

    pub fn remove(&mut self, address: IpAddr) {
        self.0.remove(&address);
    }

    pub fn list(&mut self, now: Millis) -> Vec<IpAddr> {
        self.forget_old(now);
        let lasting = self
            .0
            .iter()
            .filter(|(_, refused)| refused.count >= REPORTED_FROM);
        lasting.map(|(address, _)| *address).collect()
    }

    fn forget_old(&mut self, now: Millis) {
        self.0
            .retain(|_, refused| now - refused.last_at < FORGOTTEN_AFTER_MS);
    }
}
