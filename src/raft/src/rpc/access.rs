//! Access: which keys may connect to the cluster port, and which nodes may join.
//!
//! Members are known by their pinned keys. Holders of a valid join token may connect too, and so
//! may the nodes that a token is bound to. A node that is out of touch accepts unknown keys in the
//! TLS handshake, and then asks members it knows before it answers them
//! (`membership::peer_lookup`).

use std::sync::Arc;

use sojourn_store::state::Key;

use crate::context::RaftContext;
use crate::secret::rotation;
use crate::transport::join_token::{node_digest, token_digest};
use crate::transport::keys::Ed25519PublicKey;
use crate::transport::refusal::RpcRefusal;
use crate::transport::tls::PeerPolicy;

/// Decides by the membership and by the join tokens in the log.
#[derive(Clone)]
pub struct PeerAccess {
    pub context: Arc<RaftContext>,
}

impl PeerAccess {
    /// The key of the log entry for a join token with this public key.
    pub fn token_key(&self, key: &Ed25519PublicKey) -> Key {
        Key::join_token(&token_digest(&self.context.cluster_secret.authority(), key))
    }

    /// The key of the log entry that binds a join token to the node with this public key.
    pub fn binding_key(&self, key: &Ed25519PublicKey) -> Key {
        Key::join_token(&node_digest(&self.context.cluster_secret.authority(), key))
    }

    /// Rejects a caller whose token or binding has expired. Rejects every caller while the secret
    /// is rotated, because the node would receive a secret that is about to be replaced.
    pub fn check_join(&self, token: &Key) -> Result<(), RpcRefusal> {
        if rotation::current_rotation(&self.context.state).is_some() {
            let why = "the cluster's secret is being rotated\nhint: `sojourn cluster status` shows which node \
                       this waits for; create a new token afterwards";
            return Err(RpcRefusal::unavailable(&why));
        }
        if self.is_live(token) {
            Ok(())
        } else {
            Err(RpcRefusal::forbidden(
                "the join token is invalid or has expired".into(),
            ))
        }
    }

    fn is_live(&self, token: &Key) -> bool {
        self.context
            .state
            .generation()
            .entries
            .get(token)
            .is_some_and(|entry| entry.is_live(self.context.clock.now()))
    }
}

impl PeerPolicy for PeerAccess {
    fn is_member(&self, key: &Ed25519PublicKey) -> bool {
        // a new node, or one that is out of touch, asks other members about unknown keys after the
        // handshake
        let members = &self.context.members;
        members.is_out_of_touch()
            || members.is_unverified_allowed()
            || members.id_by_key(key).is_some()
    }

    fn may_join(&self, key: &Ed25519PublicKey) -> bool {
        self.is_live(&self.token_key(key)) || self.is_live(&self.binding_key(key))
    }
}
