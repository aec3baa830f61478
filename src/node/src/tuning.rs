//! Tuning: the timers and the cryptographic costs of a node.
//!
//! They are values like its clock, so that a test does not depend on the machine.
//! They are not settings: the program starts its node with [`crate::start`], which takes none of them.

use sojourn_identity::CryptoCosts;
use sojourn_raft::LogTuning;

#[derive(Clone)]
pub struct Tuning {
    pub log: LogTuning,
    pub costs: CryptoCosts,
}

impl Tuning {
    pub fn production() -> Self {
        Self {
            log: LogTuning::PRODUCTION,
            costs: CryptoCosts::production(),
        }
    }
}
