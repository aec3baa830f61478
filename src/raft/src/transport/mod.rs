//! Transport: connections between the nodes of one cluster.
//!
//! HTTP/2 over mutual TLS 1.3 on the cluster port. `keys` and `certificates` say how nodes prove
//! who they are, `tls` verifies it, `listener` accepts connections within the limits of
//! `admission`, `pool`, `connection` and `opener` open them. Frequent calls share a `channel`.
//! `silence` ends those on which
//! nothing moves, and `transfers` counts what is under way. `refusal` is the answer to a request that is
//! rejected. `format_headers` keep nodes from reading messages of newer programs, and `join_token`
//! is what a new node uses before it is a member. `expected_node` notices a member that has lost
//! its disk. In `reverse`, a learner opens the connections on which voters call it, and names its
//! `process`; `original_voters` tells those voters from their clones. A `stream` carries bytes, and
//! `failure` says why a link does not work. `connectors` share only the port.

pub mod admission;
pub mod certificates;
mod channel;
pub mod connection;
pub mod connectors;
pub mod expected_node;
pub mod failure;
pub mod format_headers;
pub mod join_token;
pub mod keys;
pub mod listener;
pub mod opener;
pub mod original_voters;
pub mod peer_probe;
pub mod pool;
pub mod process;
pub mod refusal;
pub mod reverse;
pub mod silence;
pub mod stream;
pub mod tls;
pub mod transfers;

#[cfg(test)]
mod tests;
