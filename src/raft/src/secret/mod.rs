//! Secret: the cluster secret, the keys derived from it, and its rotation.
//!
//! `cluster_secret` is what one node stores; `rotation` moves the whole cluster to a new secret.
//! `data_key` is a random key that rotations and restores do not change.

pub(crate) mod cluster_secret;
mod data_key;
pub(crate) mod rotation;
