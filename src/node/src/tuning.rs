//! Tuning: the timers and the cryptographic costs of a node, and what tests need to follow an upgrade.
//!
//! They are values like its clock, so that a test does not depend on the machine.
//! They are not settings: the program starts its node with [`crate::start`], which takes none of them.

use sojourn_identity::CryptoCosts;
use sojourn_raft::LogTuning;
use tokio::sync::watch;

use super::migrate::{MigrationStep, WaitingNode};

#[derive(Clone)]
pub struct Tuning {
    pub log: LogTuning,
    pub costs: CryptoCosts,
    /// This step fails while the node leads, so that a test can stop the leader there.
    pub failing_migration: Option<MigrationStep>,
    /// Receives the node if its start waits for an upgrade or for the migrations.
    pub on_wait: Option<watch::Sender<Option<WaitingNode>>>,
}

impl Tuning {
    pub fn production() -> Self {
        Self {
            log: LogTuning::PRODUCTION,
            costs: CryptoCosts::production(),
            failing_migration: None,
            on_wait: None,
        }
    }
}
