//! Token use: revokes the use of a join token that is bound to a removed node.

use sojourn_store::decide::Op;
use sojourn_store::state::Key;

use super::requests::MembershipController;
use crate::transport::join_token::node_digest;
use crate::transport::keys::Ed25519PublicKey;
use crate::types::Member;

impl MembershipController {
    /// Keeps a removed node from joining again with its old token, even if that was never marked as used.
    pub async fn revoke_join(&self, removed: Option<Member>) {
        let key = removed.and_then(|member| Ed25519PublicKey::try_from(member.public_key).ok());
        let Some(key) = key else { return };
        let token = Key::join_token(&node_digest(&self.context.cluster_secret.authority(), &key));
        if let Err(e) = self.op_queues.submit(Op::ConsumeUse(token)).await {
            tracing::debug!(error = %e, "the join token of a removed node was not invalidated");
        }
    }
}
