//! Outbound: connections to servers outside the cluster.
//!
//! `tls` decides which certificates they trust, whatever the protocol. For upstreams, `pinning` can accept
//! single certificates instead. `http` sends one request.
//! Connections between nodes use none of these: they trust only the cluster's own certificate authority.

pub mod http;
pub mod pinning;
pub mod tls;
