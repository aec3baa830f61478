//! Stolen nodes: the leader's job that withdraws what they held.
//!
//! The log has the next step, so another leader continues. Each step can be repeated, and another theft
//! starts them all again. The node is removed first, because a member would receive the new keys.
//!
//! The rotation of the cluster secret runs beside the steps, because it waits for absent nodes. Meanwhile
//! the old secret admits nobody to the cluster port: members are known by their pinned keys, no node
//! joins during a rotation, and earlier join tokens are invalid after it.

use std::collections::BTreeSet;
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_certificates::Certificates;
use sojourn_identity::Identity;
use sojourn_raft::{MembershipRequest, RaftLog};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::jobs::Worker;
use sojourn_store::replicated_log::{
    BoxFuture, KEY_SALT_SETTING, ReplicatedLog as _, stolen_node_setting,
};
use sojourn_store::state::{Key, codec};

const SETTING: &str = "stolen_nodes";

/// A frame: add new fields at the end.
#[derive(Default, Serialize, Deserialize)]
pub struct Withdrawal {
    /// All nodes that were ever reported.
    pub nodes: BTreeSet<u64>,
    /// Identifies the newest cluster secret that one of them can know.
    pub authority: [u8; 32],
    /// `None` when all are done.
    pub next_step: Option<Step>,
    /// A node that has applied this log index has the steps before it.
    pub index: u64,
}

/// Each step withdraws what a thief could use to obtain more of the later ones.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub enum Step {
    TokenKeys,
    Sessions,
    SigningKeys,
    RefreshTokens,
    Certificates,
}

impl Withdrawal {
    /// Its stored value, if any, and its content.
    pub fn read(log: &RaftLog) -> Result<(Option<Bytes>, Self)> {
        let entry = log.state().live_entry(&Key::setting(SETTING), log.now());
        let value = entry.map(|entry| Bytes::copy_from_slice(entry.value()));
        let decoded = value.as_deref().map(codec::decode).transpose();
        let decoded = decoded.map_err(|e| Error::internal("reading the stolen nodes", e))?;
        Ok((value, decoded.unwrap_or_default()))
    }

    /// Removes a node and starts the steps, unless that was done before.
    pub async fn begin(log: &RaftLog, id: u64) -> Result<()> {
        if log.has_member(id) {
            log.change_membership(MembershipRequest::Remove { id })
                .await?;
        }
        let mark = Op::PutSetting {
            name: stolen_node_setting(id),
            value: "1".into(),
            only_if_absent: true,
        };
        log.submit(mark).await?;
        loop {
            log.refresh().await?;
            let (expected, mut withdrawal) = Self::read(log)?;
            if !withdrawal.nodes.insert(id) {
                return Ok(());
            }
            withdrawal.restart(log);
            withdrawal.write_if_unchanged(log, expected).await?;
        }
    }

    fn restart(&mut self, log: &RaftLog) {
        self.authority = log.newest_authority();
        self.next_step = Some(Step::TokenKeys);
    }

    async fn write_if_unchanged(&self, log: &RaftLog, expected: Option<Bytes>) -> Result<()> {
        let swap = CompareAndSet {
            key: Key::setting(SETTING),
            expected,
            value: Some(codec::encode(self).into()),
        };
        match log.submit(Op::CompareAndSet(swap)).await? {
            Outcome::Done | Outcome::Gone => Ok(()),
            other => Err(Error::Internal(format!(
                "unexpected outcome of recording a stolen node: {other:?}"
            ))),
        }
    }
}

#[derive(Clone)]
pub struct WithdrawalWorker {
    pub identity: Arc<Identity>,
    pub certificates: Arc<Certificates>,
    pub log: Arc<RaftLog>,
}

impl Worker for WithdrawalWorker {
    fn run(&mut self) -> BoxFuture<'_, Result<()>> {
        Box::pin(take_steps(&self.identity, &self.certificates, &self.log))
    }
}

async fn take_steps(identity: &Identity, certificates: &Certificates, log: &RaftLog) -> Result<()> {
    while log.is_leader() {
        let (expected, mut withdrawal) = Withdrawal::read(log)?;
        let mut members = log.other_nodes();
        members.push(log.node_id());
        members.retain(|id| withdrawal.nodes.contains(id));
        if let Some(&id) = members.first() {
            // the command has seen a removal that was never committed
            log.change_membership(MembershipRequest::Remove { id })
                .await?;
            withdrawal.restart(log);
            return withdrawal.write_if_unchanged(log, expected).await;
        }
        log.rotate_away_from(&withdrawal.authority).await?;
        let Some(step) = withdrawal.next_step else {
            break;
        };
        withdrawal.next_step = take_step(identity, certificates, log, step).await?;
        withdrawal.index = log.state().applied();
        withdrawal.write_if_unchanged(log, expected).await?;
    }
    Ok(())
}

/// Returns the next step.
async fn take_step(
    identity: &Identity,
    certificates: &Certificates,
    log: &RaftLog,
    step: Step,
) -> Result<Option<Step>> {
    match step {
        Step::TokenKeys => {
            for name in [KEY_SALT_SETTING, "cookie_secret"] {
                let op = Op::PutSetting {
                    name: name.to_owned(),
                    value: random::token::<32>().into(),
                    only_if_absent: false,
                };
                log.submit(op).await?;
            }
            Ok(Some(Step::Sessions))
        }
        Step::Sessions => {
            identity.sessions.revoke_own_sessions().await?;
            Ok(Some(Step::SigningKeys))
        }
        Step::SigningKeys => {
            identity.signing_keys.replace_signing_keys().await?;
            Ok(Some(Step::RefreshTokens))
        }
        Step::RefreshTokens => {
            identity.oauth.revoke_offline_grants().await?;
            Ok(Some(Step::Certificates))
        }
        Step::Certificates => {
            certificates.mark_keys_stolen().await?;
            tracing::info!("the sessions, tokens and signing keys of a stolen node are withdrawn");
            Ok(None)
        }
    }
}
