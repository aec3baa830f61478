//! Rotation: moves a running cluster to a new secret.
//!
//! The log contains the stage of the rotation, and every node follows it. The leader starts the
//! next stage once all members have reported that they completed this one, so no node ever sees a
//! certificate that it does not trust. The rotation waits for members that are down. Each step is a
//! compare-and-set in the log, so it takes effect only once, even if two nodes believe that they
//! lead.
//!
//! Before a stage that ends the use of a secret, the leader encrypts the data key for the secrets
//! that remain ([`data_key`](super::data_key)).

use std::sync::Arc;
use std::time::{Duration, Instant};

use bytes::Bytes;
use futures_util::future::join_all;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::{ReplicatedLog as _, RotationProgress};
use sojourn_store::state::{Key, State, codec};

use super::cluster_secret::{Rotation, RotationStage};
use crate::RaftLog;
use crate::log_jobs::LogWorker;
use crate::rpc::messages::TrustStatus;
use crate::rpc::relay::{self, Report};
use crate::transport::keys::Ed25519PublicKey;
use crate::types::{Member, NodeId};

/// How often an operator's command looks whether the rotation has ended.
const CHECK_INTERVAL: Duration = Duration::from_millis(250);
/// How long an operator's command waits for the end of a rotation, which takes three rounds of
/// requests. Distant voters get longer.
const ROTATION_TIMEOUT: Duration = Duration::from_secs(10);

/// The rotation in the log, if there is one.
pub fn current_rotation(state: &State) -> Option<Rotation> {
    let entry = state.generation().entries.get(&rotation_key())?;
    codec::decode(entry.value())
        .inspect_err(
            |e| tracing::error!(error = %e, "cannot decode the rotation of the cluster's secret"),
        )
        .ok()
}

/// The key of the log entry with the rotation.
pub fn rotation_key() -> Key {
    Key::setting("rotation")
}

/// Follows the rotation in the log, and advances it while this node leads.
pub struct RotationFollower;

impl LogWorker for RotationFollower {
    async fn run(&mut self, log: &Arc<RaftLog>) -> Result<()> {
        match current_rotation(&log.context.state) {
            Some(rotation) => log.follow_rotation(rotation).await,
            None => Ok(()),
        }
    }
}

impl RaftLog {
    /// Starts a rotation of the cluster secret, or joins the present one, and waits up to 10 s for
    /// its end.
    ///
    /// # Errors
    /// Those of writing to the log; `Unavailable`, if the rotation has not ended in time though it
    /// waits for no node.
    pub async fn rotate_secret(&self) -> Result<RotationProgress> {
        self.refresh().await?;
        let rotation = match current_rotation(&self.context.state) {
            Some(rotation) => rotation,
            None => self.start_rotation().await?,
        };
        let limit = ROTATION_TIMEOUT.max(40 * self.links().timers().round_trip);
        let started = Instant::now();
        while !self.has_rotated_to(&rotation.new_authority) && started.elapsed() < limit {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        let progress = self.rotation_progress().await;
        if progress.waits_for.is_empty() && !self.has_rotated_to(&rotation.new_authority) {
            return Err(Error::Unavailable(
                "the rotation is still in progress\nhint: run the command again".into(),
            ));
        }
        Ok(progress)
    }

    /// Asks all members how far they are.
    pub async fn rotation_progress(&self) -> RotationProgress {
        let statuses = self.request_trust_status(self.member_list()).await;
        let waits_for = self.nodes_behind_rotation().await;
        let configured = statuses
            .iter()
            .filter(|(.., status)| status.as_ref().is_some_and(|s| s.is_configured));
        RotationProgress {
            configured_on: configured.map(|(id, ..)| *id).collect(),
            waits_for,
        }
    }

    /// Identifies the newest secret that a member can know: during a rotation, the next one.
    pub fn newest_authority(&self) -> Ed25519PublicKey {
        match current_rotation(&self.context.state) {
            Some(rotation) => rotation.new_authority,
            None => self.context.cluster_secret.authority(),
        }
    }

    /// Starts a rotation if the cluster uses the secret of this authority. A rotation towards it ends
    /// first, so repeat the call. Returns whether no node uses that secret any longer.
    ///
    /// # Errors
    /// Those of writing to the log.
    pub async fn rotate_away_from(&self, authority: &Ed25519PublicKey) -> Result<bool> {
        if let Some(rotation) = current_rotation(&self.context.state) {
            return Ok(![rotation.old_authority, rotation.new_authority].contains(authority));
        }
        if self.context.cluster_secret.authority() != *authority {
            return Ok(true);
        }
        self.start_rotation().await.map(|_| false)
    }

    fn member_list(&self) -> Vec<(NodeId, Member)> {
        self.context
            .members
            .all()
            .into_iter()
            .map(|(id, member, _)| (id, member))
            .collect()
    }

    async fn start_rotation(&self) -> Result<Rotation> {
        let new = Rotation::generate(&self.context.cluster_secret.current());
        match self.compare_and_set_rotation(None, Some(&new)).await? {
            Outcome::Done => Ok(new),
            _ => current_rotation(&self.context.state)
                .ok_or_else(|| Error::Unavailable("another rotation has just ended".into())),
        }
    }

    fn has_rotated_to(&self, authority: &Ed25519PublicKey) -> bool {
        self.context.cluster_secret.authority() == *authority
            && current_rotation(&self.context.state).is_none()
    }

    /// The nodes that a rotation waits for: they have not reported that they completed its stage.
    pub async fn nodes_behind_rotation(&self) -> Vec<(NodeId, String)> {
        let Some(rotation) = current_rotation(&self.context.state) else {
            return Vec::new();
        };
        let statuses = self
            .request_trust_status(self.member_list())
            .await
            .into_iter();
        let behind = statuses.filter(|(.., status)| {
            !status
                .as_ref()
                .is_some_and(|status| has_entered_stage(status, &rotation))
        });
        behind.map(|(id, member, _)| (id, member.address)).collect()
    }

    async fn follow_rotation(self: &Arc<Self>, rotation: Rotation) -> Result<()> {
        let cluster_secret = self.context.cluster_secret.clone();
        let target = rotation.clone();
        let entered =
            tokio::task::spawn_blocking(move || cluster_secret.enter_stage(&target)).await;
        entered.map_err(|e| {
            Error::internal("cannot follow the rotation of the cluster's secret", e)
        })??;
        if self.op_queues.may_propose() && !self.context.awaits_upgrade() {
            self.advance_rotation(&rotation).await
        } else {
            Ok(())
        }
    }

    /// Starts the next stage if all members have completed this one. No node can join meanwhile.
    async fn advance_rotation(&self, rotation: &Rotation) -> Result<()> {
        let _membership_lock = self.context.members.change_lock.lock().await;
        let statuses = self
            .request_trust_status(self.context.members_in_log().await?)
            .await;
        if !statuses.iter().all(|(.., status)| {
            status
                .as_ref()
                .is_some_and(|s| has_entered_stage(s, rotation))
        }) {
            return Ok(());
        }
        // nodes drop the old secret in the next stage, or have all dropped it in this one
        if rotation.stage != RotationStage::TrustBoth {
            self.wrap_data_key_again().await?;
        }
        let next = match rotation.stage {
            RotationStage::TrustBoth => Some(RotationStage::PresentNew),
            RotationStage::PresentNew => Some(RotationStage::AdoptNew),
            RotationStage::AdoptNew => None,
        };
        let next = next.map(|stage| rotation.at_stage(stage));
        self.compare_and_set_rotation(Some(rotation), next.as_ref())
            .await?;
        match next {
            Some(next) => {
                tracing::info!(stage = ?next.stage, "the rotation of the cluster's secret has a new stage")
            }
            None => {
                tracing::info!("the cluster's secret was rotated, and all nodes use the new one")
            }
        }
        Ok(())
    }

    async fn compare_and_set_rotation(
        &self,
        expected: Option<&Rotation>,
        value: Option<&Rotation>,
    ) -> Result<Outcome> {
        let bytes = |rotation: &Rotation| Bytes::from(codec::encode(rotation));
        self.submit(Op::CompareAndSet(CompareAndSet {
            key: rotation_key(),
            expected: expected.map(bytes),
            value: value.map(bytes),
        }))
        .await
    }

    /// Asks these members which authorities they use; `None` for a member that does not answer.
    async fn request_trust_status(
        &self,
        members: Vec<(NodeId, Member)>,
    ) -> Vec<(NodeId, Member, Option<TrustStatus>)> {
        let requests = members.into_iter().map(|(id, member)| async move {
            if id == self.node_id() {
                return (id, member, Some(self.context.cluster_secret.trust_status()));
            }
            let status = relay::ask(&self.context, id, &member, Report::Trust).await;
            (id, member, status.ok())
        });
        join_all(requests).await
    }
}

/// Whether a node with this status has completed the rotation's stage.
fn has_entered_stage(status: &TrustStatus, rotation: &Rotation) -> bool {
    match rotation.stage {
        RotationStage::TrustBoth => status.trusted.contains(&rotation.new_authority),
        RotationStage::PresentNew => status.issuer == rotation.new_authority,
        RotationStage::AdoptNew => {
            status.stored == rotation.new_authority && status.trusted == [rotation.new_authority]
        }
    }
}
