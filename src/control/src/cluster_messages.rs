//! Cluster messages: the nodes of the cluster and its problems, as the control socket, the command
//! line and the admin page show them.

use std::fmt;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_certificates::StolenKeyView;
use sojourn_identity::settings::{AccessChange, FindingKind, SettingsFinding};
use sojourn_store::replicated_log::UpgradeStatus;

/// The kind of the finding that most voters do not answer.
pub const MAJORITY_LOST: &str = "majority_lost";

/// How far an upgrade has come, and what it does to access.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UpgradeReport {
    #[serde(flatten)]
    pub status: UpgradeStatus,
    /// What the upgrade will change, or has changed if this request completed it. Gains come first.
    /// `None` if the node cannot tell, because its data is from an older release or has no cluster-wide settings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<Vec<AccessChange>>,
    /// What it does to the stored apps and rules. Each completes "the upgrade".
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<String>,
    /// What the upgrade waits for beside the nodes of `blocked_by`. Each completes "it waits for".
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waits_for: Vec<String>,
    /// Whether the leader converts old data, and needs only time for that.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_converting: bool,
}

impl UpgradeReport {
    /// Whether the cluster writes the newest format, and all old data is converted.
    pub fn is_complete(&self) -> bool {
        self.status.format >= self.status.newest && self.waits_for.is_empty()
    }
}

/// A node of the cluster, as the responding node sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterNodeDetails {
    pub id: u64,
    /// How operators call it; empty if the responding node does not know its name.
    #[serde(default)]
    pub name: String,
    pub role: Role,
    /// Its address for other nodes.
    pub address: String,
    pub is_this: bool,
    /// Whether it answered just now. Otherwise the following fields are unknown.
    pub answers: bool,
    /// Index of the last log entry that it applied.
    pub applied: Option<u64>,
    pub term: Option<u64>,
    /// Number of entries by which it is behind the most advanced node.
    pub lag: Option<u64>,
    pub answered_in_ms: Option<u64>,
    pub version: Option<String>,
    /// For a node that does not answer: when it last answered the responding one, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_contact_at: Option<Millis>,
    /// The round trip from the leader, once that has measured it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub round_trip_ms: Option<u64>,
    /// Whether the rotation of the cluster's secret waits for this node.
    #[serde(default)]
    pub holds_up_rotation: bool,
    /// How far its wall clock is ahead of cluster time; `None` until it has reported that.
    #[serde(default)]
    pub clock_offset_ms: Option<i64>,
    /// Settings that must be equal on all nodes, and of which this node has another value than
    /// most.
    #[serde(default)]
    pub differing_settings: Vec<String>,
    #[serde(default)]
    pub resources: NodeResources,
}

/// What a node uses, and what its machine allows, in bytes. What is unknown is 0 or `None`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeResources {
    /// The disk of the data directory.
    pub disk_free: u64,
    pub disk_size: u64,
    /// The memory of the process, and the limit of its container, service or machine.
    pub memory_used: u64,
    pub memory_limit: u64,
    /// Sessions and other entries, as `sessions.memory_max` counts them.
    pub entries_used: u64,
    pub entries_limit: u64,
    /// The certificate of its ports that expires first.
    pub certificate: Option<CertificateValidity>,
    /// Whether the node has a folder for backups.
    pub has_backup_folder: bool,
    /// Whether it has a command that copies them; `None` until it has reported that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub has_backup_command: Option<bool>,
    /// Whether it has `web.acme`. The leader orders certificates only while some node has.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub uses_acme: bool,
    /// How many sessions it held at its last count.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sessions: Option<u64>,
    /// How long a write of its log has been waiting for the disk, from a second on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub disk_wait_secs: Option<u64>,
}

/// How long a certificate is valid.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CertificateValidity {
    pub begins_at: Millis,
    pub expires_at: Millis,
}

impl ClusterNodeDetails {
    /// Whether its `resources` are known. A node that has just started answers before it reports them.
    pub fn has_reported(&self) -> bool {
        self.answers && self.clock_offset_ms.is_some()
    }

    /// Whether a text from an operator means this node: its id or its name.
    pub fn is_called(&self, text: &str) -> bool {
        self.id.to_string() == text || !text.is_empty() && self.name.eq_ignore_ascii_case(text)
    }
}

/// What is left of a stolen node's secrets, once its sessions, tokens and signing keys are withdrawn.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StolenReport {
    pub id: u64,
    /// The nodes that do not answer, or have not applied the withdrawal.
    pub unconfirmed: Vec<ClusterNodeDetails>,
    pub is_secret_rotated: bool,
    /// The nodes whose settings contain a cluster secret.
    pub secret_set_on: Vec<u64>,
    pub acme_keys: Vec<StolenKeyView>,
    /// The names of the secret settings.
    pub settings: Vec<String>,
}

/// Whether all is well in the cluster, as the responding node sees it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterReport {
    /// Whether there is no problem.
    pub well: bool,
    /// The name of the responding node; empty if none responded.
    pub name: String,
    /// What needs an operator, most urgent first.
    pub problems: Vec<ClusterFinding>,
    /// What goes on and needs nobody, such as an upgrade.
    pub notes: Vec<ClusterFinding>,
    pub nodes: Vec<ClusterNodeDetails>,
    /// The backups by schedule; `None` if there are none.
    #[serde(default)]
    pub backup: Option<BackupStatus>,
    /// The running `sojourn connect` that use any node.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub connectors: Vec<ConnectorDetails>,
}

/// A running `sojourn connect`. It tells its machine and version itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConnectorDetails {
    /// New at each start.
    pub id: String,
    pub machine: String,
    /// The IP address from which it connects.
    pub address: String,
    pub version: String,
    /// The name of the node to which it sends new clients.
    pub node: String,
    /// Whether `cluster token --connector --finish` would disconnect it.
    #[serde(default)]
    pub has_previous_token: bool,
    /// Whether its token names none of the present voters, or only one of three or more, so that it may find no node
    /// after a restart.
    #[serde(default)]
    pub has_outdated_token: bool,
}

/// The backups that the cluster makes by schedule. It is stored in the cluster in this form.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupStatus {
    /// The id of the node that makes them.
    pub node: u64,
    pub last: Option<FinishedBackup>,
    /// The id of the node that made the last one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_made_by: Option<u64>,
    /// Why there is none since the last one.
    pub failure: Option<BackupFailure>,
    /// When the next one is due.
    pub next_at: Millis,
    /// A backup that was written, and that `backup.command` has not copied yet.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uncopied: Option<FinishedBackup>,
    /// Whether a node with `backup.command` has made backups. Only an operator resets it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub expects_copies: bool,
    /// Whether the cluster was created empty beside backups of another one. Only an operator resets it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unrestored: bool,
}

/// A backup that was written, and copied if a command does that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FinishedBackup {
    /// The name of the node that has the file.
    pub node: String,
    pub file: String,
    pub bytes: u64,
    /// It contains everything up to this time.
    pub begun_at: Millis,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BackupFailure {
    pub failed_at: Millis,
    pub reason: String,
}

impl ClusterReport {
    /// The report on a node that cannot tell more than one problem.
    pub fn of_problem(problem: ClusterFinding) -> Self {
        Self {
            problems: vec![problem],
            ..Self::default()
        }
    }
}

/// Something that a check of the cluster found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterFinding {
    /// A stable identifier for programs.
    pub kind: String,
    /// A text for people: what is wrong.
    pub message: String,
    /// What to do about it.
    pub hint: String,
    /// The app that it is about, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub app: Option<String>,
}

impl ClusterFinding {
    pub fn new(kind: &str, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self {
            kind: kind.to_owned(),
            message: message.into(),
            hint: hint.into(),
            app: None,
        }
    }

    /// As a finding of the change that has named an upstream.
    pub fn into_upstream_finding(self) -> SettingsFinding {
        SettingsFinding::new(FindingKind::UpstreamFails, self.message, self.hint)
    }
}

/// As a warning about a change of the settings.
impl fmt::Display for ClusterFinding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\n  hint: {}", self.message, self.hint)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    Leader,
    Voter,
    Learner,
}
