//! Token use: moves one use of a join token to the key of the node that claims it, and revokes it.

use sojourn_base::error::Result;
use sojourn_store::decide::{Op, Outcome};
use sojourn_store::state::Key;
use sojourn_store::state::format::OLDEST;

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

    /// Moves one use from `from` to `to`, unless `to` has one already; `Gone` if `from` has none
    /// left.
    ///
    /// A leader that runs the first version of this program takes two steps. If the second one
    /// fails, the use is lost, and the operator creates another token.
    ///
    /// # Errors
    /// Errors of [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
    pub async fn transfer_use(&self, from: Key, to: Key) -> Result<Outcome> {
        let state = &self.context.state;
        if state.format().number > OLDEST || self.op_queues.may_propose() {
            return self.op_queues.submit(Op::TransferUse { from, to }).await;
        }
        let now = self.context.clock.now();
        if state.live_entry(&to, now).is_some() {
            return Ok(Outcome::Done);
        }
        let Some(source) = state.live_entry(&from, now) else {
            return Ok(Outcome::Gone);
        };
        match self.op_queues.submit(Op::ConsumeUse(from)).await? {
            Outcome::Done => {
                let ttl_ms = source.deadline().saturating_sub(now);
                self.op_queues
                    .submit(Op::GrantUses {
                        key: to,
                        uses: 1,
                        ttl_ms,
                    })
                    .await
            }
            refusal => Ok(refusal),
        }
    }
}
