//! ReplicatedLog: the interface between the modules that need the cluster and `sojourn-raft`, which
//! implements it.
//!
//! It hides terms, leaders and log indexes. A caller that submits an `Op` gets the outcome after a
//! majority has the entry on disk and this node has applied it.

mod fresh_reads;
mod progress;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::Arc;

use bytes::Bytes;
pub use progress::{RotationProgress, UpgradeBlock, UpgradeStatus, describe_member};
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};

use crate::decide::redis::ReceiverCounter;
use crate::decide::{Op, Outcome};
use crate::state::Key;
use crate::state::format::UPGRADE_NEEDED;

/// The setting whose text salts every [`ReplicatedLog::derived_key`]. Unlike a rotation of the secret, a new
/// value waits for no node.
pub const KEY_SALT_SETTING: &str = "key_salt";

/// The name of the setting that exists if this node was stolen.
pub fn stolen_node_setting(id: u64) -> String {
    format!("stolen_node_{id}")
}

/// A boxed future, as methods of trait objects return it.
pub type BoxFuture<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// How old the state may be for a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Consistency {
    /// At most `max_staleness`.
    Fresh,
    /// As old as `stale_reads` or `edge_stale_reads` permits. Used only if no leader answers.
    Stale,
}

/// A moment for which the leader has confirmed this node's state: everything acknowledged before it
/// is applied here.
///
/// Only the log that returned it can tell how long ago that was.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Confirmation {
    /// The boot clock, microseconds.
    pub boot_us: i64,
    /// The wall clock minus the boot clock.
    pub wall_offset_us: i64,
}

/// Answers what other nodes ask this one ([`ReplicatedLog::ask_node`]).
pub trait QuestionHandler: Send + Sync + 'static {
    /// The answer to a question; `None` if this program does not understand it.
    fn answer(&self, question: Bytes) -> BoxFuture<'_, Option<Bytes>>;
}

/// The replicated log.
pub trait ReplicatedLog: Send + Sync + 'static {
    /// Has the leader decide `op`, and waits until the result is committed and applied on this
    /// node.
    ///
    /// Dropping the future does not cancel the operation.
    ///
    /// # Errors
    /// `Unavailable` if the operation was certainly not appended to the log; `OutcomeUnknown` if it
    /// may have been.
    fn submit(&self, op: Op) -> BoxFuture<'_, Result<Outcome>>;

    /// The current cluster time, as this node extrapolates it.
    fn now(&self) -> Millis;

    /// The same in microseconds.
    fn now_us(&self) -> i64 {
        self.now() * 1_000
    }

    /// The median wall clock of the voters, milliseconds. Unlike cluster time, it may step either
    /// way.
    ///
    /// For times that other programs or devices check, such as the steps of one-time codes.
    /// Deadlines use [`now`](Self::now).
    fn wall_clock(&self) -> Millis;

    /// The beginning of 1970 in cluster time. Dates that other programs compare with their own
    /// clock count from it.
    ///
    /// It is 0 while cluster time matches the median wall clock to a second, as it does unless a
    /// clock was wrong.
    fn unix_epoch(&self) -> Millis {
        0
    }

    /// The date of a moment in cluster time, as other programs' clocks show it.
    fn to_date(&self, at: Millis) -> Millis {
        at.saturating_sub(self.unix_epoch())
    }

    /// The last moment for which this node's state was confirmed. Take it before you read.
    ///
    /// A read can wait for the disk or for another node, and this node can catch up meanwhile. So a
    /// later confirmation says nothing about what the read has found at its beginning.
    fn last_confirmation(&self) -> Confirmation;

    /// Whether what a read has found satisfies `consistency` now. `confirmed` is from before the
    /// read; check this after it.
    fn allows(&self, confirmed: Confirmation, consistency: Consistency) -> bool;

    /// Whether the applied state is at most `max_staleness` old. Says nothing about what was read
    /// before.
    fn is_fresh(&self) -> bool {
        self.allows(self.last_confirmation(), Consistency::Fresh)
    }

    /// Asks the leader for a read index and applies the log up to it: then this node has everything
    /// that was acknowledged before the call.
    ///
    /// # Errors
    /// `Unavailable` if no leader with a quorum answers in time.
    fn refresh(&self) -> BoxFuture<'_, Result<()>>;

    /// Whether a read lease shows that a read of these keys needs no [`refresh`](Self::refresh). Asking makes this
    /// node keep a lease for a while. The answer is wrong if all clocks of this machine have just stood still.
    fn is_current_by_lease(&self, _sorted_keys: &[Key]) -> bool {
        false
    }

    /// Like [`refresh`](Self::refresh), but accepts a stale state if no leader answers in time and
    /// `stale_reads` permits it.
    ///
    /// The caller then reads, and checks with [`allows`](Self::allows) that the returned
    /// consistency still holds: the leader's answer may have been delayed.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers and the state is too old.
    fn refresh_or_allow_stale(&self) -> BoxFuture<'_, Result<Consistency>>;

    /// Whether no leader has confirmed this node for some seconds.
    fn is_cut_off(&self) -> bool {
        false
    }

    /// The cluster time at which a stale read judges idle timeouts; `None` if none is permitted.
    fn last_contact(&self) -> Option<Millis> {
        None
    }

    /// The names of the nodes that do not apply, within seconds, what this node has applied.
    fn find_lagging_nodes(&self) -> BoxFuture<'_, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    /// Those of the [lagging nodes](Self::find_lagging_nodes) that the settings allow to serve stale data.
    fn find_stale_nodes(&self) -> BoxFuture<'_, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    /// Waits a moment until the other voters have reached this one since its start. Only then may one of them stop.
    ///
    /// # Errors
    /// `Unavailable` if they have not.
    fn check_reached(&self) -> BoxFuture<'_, Result<()>> {
        Box::pin(async { Ok(()) })
    }

    /// A key for one purpose, equal on all nodes and secret outside the cluster, also from apps.
    /// `cluster rotate-secret` replaces it, and so does a new [`KEY_SALT_SETTING`].
    fn derived_key(&self, purpose: &str) -> [u8; 32];

    /// The random key that encrypts what the cluster must be able to decrypt years later. Created
    /// at the first call.
    ///
    /// It is equal on all nodes, and survives `cluster rotate-secret` and a restore. Backups
    /// contain it, so never use it to sign anything.
    ///
    /// # Errors
    /// `Unavailable` if it does not exist yet and cannot be created now;
    /// `Internal` if it was encrypted with a secret that is lost.
    fn data_key(&self) -> BoxFuture<'_, Result<[u8; 32]>>;

    /// The [`data_key`](Self::data_key), if this node has it now. Asks no other node.
    fn known_data_key(&self) -> Option<[u8; 32]>;

    /// Whether this node leads the cluster and may decide Ops.
    fn is_leader(&self) -> bool;

    /// The leader, as far as this node knows.
    fn known_leader(&self) -> Option<u64> {
        None
    }

    /// Whether this node is a permanent learner, which may reach nothing but the voters.
    fn is_edge_site(&self) -> bool {
        false
    }

    /// Whether a node is an [edge site](Self::is_edge_site).
    fn is_permanent_learner(&self, _node: u64) -> bool {
        false
    }

    /// Whether this node is the only one. Then every read is fresh.
    fn is_single_node(&self) -> bool;

    /// The ids of all other nodes, with or without a vote. A permanent learner leaves out the
    /// other ones, which it may not reach.
    fn other_nodes(&self) -> Vec<u64>;

    /// All members with their published names, which may still be empty. This node is listed as
    /// `own_name`, because a single node publishes none.
    fn member_names(&self, own_name: &str) -> BTreeMap<u64, String>;

    /// Whether the link to a node is that of a learner, and has been up for a while. It may be
    /// metered, so what is asked all the time should be asked less often there.
    fn is_steady_learner_link(&self, _node: u64) -> bool {
        false
    }

    /// Asks another node what only that node knows. Nothing is written to the log, and no leader
    /// is needed. The caller limits the time.
    ///
    /// # Errors
    /// `Unavailable` if the node is down, still starts, or runs a program that does not understand
    /// the question; `OutcomeUnknown` if it may have received it.
    fn ask_node(&self, node: u64, question: Bytes) -> BoxFuture<'_, Result<Bytes>>;

    /// Lets `handler` answer the questions of other nodes that no earlier handler understands.
    fn answer_questions(&self, handler: Arc<dyn QuestionHandler>);

    /// Lets `counter` count the receivers of `PUBLISH` in the scripts that this node decides. Only
    /// the first call takes effect.
    fn set_receiver_counter(&self, counter: Arc<dyn ReceiverCounter>);

    /// The number of the format that the cluster writes (`state::format`).
    fn format(&self) -> u32;

    /// Whether the upgrade is complete, so that a node may write what the last release cannot read.
    fn is_upgraded(&self) -> bool {
        self.format() >= crate::state::format::NEWEST
    }

    /// Checks that the upgrade is complete. Call it before you submit what the last release cannot read.
    ///
    /// # Errors
    /// `Unavailable` until then.
    fn check_upgraded(&self) -> Result<()> {
        if self.is_upgraded() {
            return Ok(());
        }
        Err(Error::Unavailable(UPGRADE_NEEDED.into()))
    }
}
