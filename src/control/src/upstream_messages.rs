//! Upstream messages: the state of an app's upstreams on each node.
//!
//! `sojourn app show`, `sojourn app set --wait` and the console share them.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::cluster_messages::ClusterFinding;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpstreamReport {
    /// The last log index that the asked node has applied.
    pub applied: u64,
    /// The upstreams in its settings.
    pub listed: Vec<String>,
    pub states: Vec<UpstreamOnNode>,
    /// What keeps nodes from using an upstream.
    pub findings: Vec<ClusterFinding>,
    /// What a deploy still waits for.
    pub missing: Vec<String>,
    /// The learners that do not answer. A deploy does not wait for them.
    pub silent_learners: Vec<String>,
}

/// Whether the upstreams of a deploy are ready to take over.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreflightReport {
    /// Of the settings that the change was checked against.
    pub revision: u64,
    /// What the deploy still waits for.
    pub missing: Vec<String>,
    /// The nodes that a learner cannot ask to probe.
    pub unasked: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpstreamOnNode {
    pub upstream: String,
    pub node: String,
    pub state: UpstreamState,
    /// The reason for the state; may be empty.
    pub detail: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum UpstreamState {
    Up,
    Down,
    /// It was removed, and still has open requests.
    Draining,
    /// The node's proxy is off.
    Unused,
    Unknown,
}

impl fmt::Display for UpstreamOnNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.state {
            UpstreamState::Up => "up",
            UpstreamState::Down => "down",
            UpstreamState::Draining => "draining",
            UpstreamState::Unused => "unused",
            UpstreamState::Unknown => "unknown",
        };
        write!(f, "{} is {state} on {}", self.upstream, self.node)?;
        if self.detail.is_empty() {
            return Ok(());
        }
        write!(f, ": {}", self.detail)
    }
}
