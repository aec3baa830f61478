//! Network: a range of IP addresses in an access rule.
//!
//! The cluster stores it as an address and a prefix length, so the stored form depends on no library.

use std::fmt;
use std::net::IpAddr;

use ipnet::IpNet;
use serde::{Deserialize, Serialize};

use crate::config::problem::SettingsProblem;

/// The length of `::ffff:0:0/96`, in which IPv6 sockets show IPv4 clients (RFC 4291, section 2.5.5.2).
const MAPPED_PREFIX_LEN: u8 = 96;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Network {
    first: IpAddr,
    prefix_len: u8,
}

impl Network {
    /// Reads `10.0.0.0/8` or a single address.
    ///
    /// # Errors
    /// What to write instead. `10.1.2.3/8` is refused, because it is far larger than it looks.
    pub fn parse(text: &str) -> Result<Self, String> {
        let single = |_| text.parse::<IpAddr>().map(IpNet::from);
        let Ok(net) = text.parse::<IpNet>().or_else(single) else {
            return Err("write an IP address, or a range such as 10.0.0.0/8".to_owned());
        };
        if net.trunc() != net {
            let (range, address) = (net.trunc(), net.addr());
            return Err(format!("write {range} for the range, or {address} alone"));
        }
        Ok(net.into())
    }

    pub fn contains(self, address: IpAddr) -> bool {
        IpNet::new(self.first, self.prefix_len).is_ok_and(|net| net.contains(&address))
    }

    /// Whether all addresses of this network are in one of the others.
    pub fn is_within(self, others: &[Self]) -> bool {
        let includes = |it: &Self| it.prefix_len <= self.prefix_len && it.contains(self.first);
        others.iter().any(includes)
    }

    /// Whether it has every IPv4 address or every IPv6 address.
    pub const fn is_everything(self) -> bool {
        self.prefix_len == 0
    }

    /// Finds an IPv4 network that is written as IPv6, like `::ffff:10.0.0.0/104`. `place` names
    /// the setting or the rule that has it.
    ///
    /// It never matches, because the addresses of clients are converted to IPv4. Converting the
    /// network too would make stored rules admit clients whom they have refused so far.
    pub fn check_not_mapped(self, place: impl fmt::Display) -> Option<SettingsProblem> {
        let IpAddr::V6(first) = self.first else {
            return None;
        };
        let meant = Self {
            first: first.to_ipv4_mapped()?.into(),
            prefix_len: self.prefix_len.checked_sub(MAPPED_PREFIX_LEN)?,
        };
        Some(SettingsProblem::new(
            format!(
                "{self} in {place} never matches, because IPv4 clients are compared by their IPv4 address"
            ),
            format!("write {meant}"),
        ))
    }
}

impl From<IpNet> for Network {
    fn from(net: IpNet) -> Self {
        Self {
            first: net.network(),
            prefix_len: net.prefix_len(),
        }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first, self.prefix_len)
    }
}
