//! Script change: what an `Op` does to an app's stored scripts. `stored_scripts` decides such Ops.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ScriptChange {
    /// `SCRIPT LOAD`. The oldest loaded scripts make room.
    Load(Bytes),
    /// Texts of `EVAL`. Those for which there is no room are left out.
    Offer(Vec<Bytes>),
    /// Texts of `EVAL` that a client has named by their hash. The oldest texts of `EVAL` make room.
    Keep(Vec<Bytes>),
    /// `SCRIPT FLUSH`.
    Flush,
}

impl ScriptChange {
    pub fn texts(&self) -> &[Bytes] {
        match self {
            Self::Load(text) => std::slice::from_ref(text),
            Self::Offer(texts) | Self::Keep(texts) => texts,
            Self::Flush => &[],
        }
    }
}
