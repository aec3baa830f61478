//! Outbound: connections to servers outside the cluster.
//!
//! `tls` decides which certificates they trust, whatever the protocol. `http` sends one request.
//! Connections between nodes use neither: they trust only the cluster's own certificate authority.

pub mod http;
pub mod tls;
