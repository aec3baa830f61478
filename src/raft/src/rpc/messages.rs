//! Messages: requests and responses between nodes that openraft does not define.
//!
//! They are encoded by `state::codec`. A message that does not decode is rejected as a whole.

use std::borrow::Cow;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_store::decide::{Op, Outcome};

use crate::stable::Stable;
use crate::transport::keys::Ed25519PublicKey;
use crate::types::{LogId, NodeId, Vote};

/// Asks the leader for a read index.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadIndexRequest {
    /// The follower's wall clock. The leader slews cluster time towards the median of all voters.
    pub wall_ms: Millis,
    pub asks_for_lease: bool,
}

/// A read index: everything that was acknowledged before the request is at or below `index`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadIndexResponse {
    /// The follower must have applied this log index before it reads.
    pub index: u64,
    /// Cluster time when the leader answered.
    pub now: Millis,
    /// How far the median wall clock of the voters is ahead of cluster time, milliseconds. Always
    /// `Some`, as the last release encodes it.
    pub wall_lead_ms: Option<i64>,
    /// Grants a lease, and announces the leader's log.
    pub lease: Option<LogEnd>,
}

/// The term of a leader, and how far its log reaches. Later ones are greater.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct LogEnd {
    pub term: u64,
    pub index: u64,
}

/// Asks a follower for its term. The last release neither sends nor reads these fields.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct TermRequest {
    pub announced: LogEnd,
    /// How long the leader's records of leases still run.
    pub promise: Duration,
}

/// Lets a follower commit an entry that the leader's disk has.
#[derive(Serialize, Deserialize)]
pub struct Permit {
    /// The leader's vote, and the entry.
    pub entry: Stable<(Vote, LogId)>,
    /// The holder of a lease that must know of the entry first.
    pub witness: Option<NodeId>,
}

/// A node's clocks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClockReading {
    /// The wall clock.
    pub wall_ms: Millis,
    /// Cluster time, if the node has known it since its process started.
    pub now: Option<Millis>,
}

/// Ops that a follower sends to the leader.
#[derive(Serialize, Deserialize)]
pub struct ForwardRequest<'a> {
    pub ops: Vec<Cow<'a, Op>>,
    /// Always `Some`, as the last release encodes it.
    pub label: Option<BatchLabel>,
}

/// Asks the leader to append Ops with receipts, and only in one term.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub struct BatchLabel {
    pub batch: u64,
    pub term: u64,
}

/// The result of a forwarded Op.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ForwardedOpResult {
    /// Applied on the leader. The forwarding node must apply `index` as well before it answers its
    /// client.
    Done { index: u64, outcome: Outcome },
    /// Certainly not appended, so the Op may be sent again.
    NotAppended(String),
    /// Possibly appended.
    Unknown,
}

/// A node's status, as it reports it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerStatus {
    /// The last log index that it has applied.
    pub applied: u64,
    /// The leader, as far as the node knows.
    pub leader: Option<u64>,
    /// Its current term.
    pub term: u64,
    /// The version of its program.
    pub version: String,
    /// What the modules above tell those of other nodes, a line of JSON each.
    pub notes: Vec<String>,
}

/// Which formats a node can read, for the leader that upgrades the cluster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FormatReport {
    /// The newest format that its program reads.
    pub newest: u32,
    /// How long the node has run.
    pub uptime_secs: u64,
    /// The version of its program.
    pub version: String,
}

/// Which certificate authorities a node uses, each identified by its public key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TrustStatus {
    /// The authority that issued the node's own certificate.
    pub issuer: Ed25519PublicKey,
    /// The authorities whose certificates the node accepts.
    pub trusted: Vec<Ed25519PublicKey>,
    /// The authority of the secret in the node's data directory.
    pub stored: Ed25519PublicKey,
    /// Whether the node's settings contain a secret.
    pub is_configured: bool,
}
