//! Hold: what keeps an upgrade from completing by itself, in the words of the log, `status` and the command.

use serde::{Deserialize, Serialize};
use sojourn_identity::settings::are_in_cluster;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::format::PREVIOUS;

/// Whether the format was raised, and the migrations are not done.
pub fn is_pending(log: &RaftLog) -> bool {
    log.format_upgrade().converts_from().is_some()
}

/// Whether an earlier release has written the data, and the upgrade is not complete.
pub fn has_old_data(log: &RaftLog) -> bool {
    !log.is_upgraded() || is_pending(log)
}

/// Whether this node's data needs no conversion before it is served. Once true, it stays so.
pub fn may_serve(log: &RaftLog) -> bool {
    let upgrade = log.format_upgrade();
    log.format() >= PREVIOUS && upgrade.converts_from().is_none_or(|from| from >= PREVIOUS)
}

/// What the leader reports while it runs the migrations.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationNote {
    pub migration: String,
    /// Why its last attempt has failed.
    pub failure: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hold {
    /// This node has yet to apply the entries that have raised the format.
    Behind,
    /// The data is too old to serve, and the other nodes run an older program.
    OlderNodes {
        /// Whether their own upgrade would reach a format that this node serves.
        can_upgrade: bool,
    },
    /// The data is too old to serve.
    OldData,
    /// Only the operator knows whose file should become the cluster-wide settings.
    NoSettings,
    Migrations,
}

impl Hold {
    /// `None` if the upgrade is complete, or needs only time and the other nodes.
    pub fn find(log: &RaftLog) -> Option<Self> {
        if log.format() < PREVIOUS {
            return Some(Self::of_old_state(log));
        }
        if log.is_upgraded() && !is_pending(log) {
            return None;
        }
        if !are_in_cluster(log.state()) {
            return Some(Self::NoSettings);
        }
        is_pending(log).then_some(Self::Migrations)
    }

    fn of_old_state(log: &RaftLog) -> Self {
        let upgrade = log.format_upgrade();
        if !upgrade.is_awaited() || log.state().applied() == 0 {
            return Self::Behind;
        }
        match upgrade.newest_of_older_node() {
            // with a leader, the new nodes are a quorum
            Some(newest) if !log.is_fresh() => Self::OlderNodes {
                can_upgrade: newest >= PREVIOUS,
            },
            _ => Self::OldData,
        }
    }

    /// Why a node is not ready. Health checks and the HTTP port show only this, so it says what to do.
    pub(super) fn describe_node(self) -> &'static str {
        match self {
            Self::Behind => "it waits for the other nodes of the cluster",
            Self::OlderNodes { can_upgrade: true } => {
                "its data is from an older release: read the upgrade notes, then run `sojourn cluster upgrade` on an \
                 old node, or stop all nodes"
            }
            Self::OlderNodes { can_upgrade: false } => {
                "its data is from an older release: read the upgrade notes, stop all nodes, start the new version, \
                 and run `sojourn cluster upgrade`"
            }
            Self::OldData => {
                "its data is from an older release: read the upgrade notes, then run `sojourn cluster upgrade`"
            }
            Self::NoSettings => {
                "the upgrade has not stored the settings yet: run `sojourn cluster upgrade` again"
            }
            Self::Migrations => "the leader converts the data of an older release",
        }
    }

    /// Completes "the upgrade waits for". `note` is the leader's.
    pub fn describe_upgrade(self, note: Option<&MigrationNote>) -> String {
        match (self, note) {
            (Self::Behind, _) => "this node, which has not caught up with the log".to_owned(),
            (Self::OlderNodes { .. }, _) => format!("an operator: {}", self.remedy()),
            (Self::OldData, _) => {
                "`sojourn cluster upgrade`, because the data is from an older release; read the upgrade notes first"
                    .to_owned()
            }
            (Self::NoSettings, _) => {
                "`sojourn cluster upgrade`, which makes its node's file the cluster-wide settings; compare the files first, \
                 because access rules that only other nodes have stop applying"
                    .to_owned()
            }
            (Self::Migrations, None) => "the leader, which converts old data".to_owned(),
            (Self::Migrations, Some(MigrationNote { migration, failure })) => match failure {
                Some(failure) => format!("the migration {migration}, which has failed: {failure}"),
                None => format!("the migration {migration}"),
            },
        }
    }

    /// What an operator can do.
    pub fn remedy(self) -> &'static str {
        match self {
            Self::Behind => {
                "check that a quorum of the voters runs, and that this node reaches them"
            }
            Self::OlderNodes { can_upgrade: true } => {
                "run `sojourn cluster upgrade` on an old node, or stop all nodes and start the new version on each"
            }
            Self::OlderNodes { can_upgrade: false } => {
                "stop all nodes, and start the new version on each"
            }
            Self::OldData => {
                "start the new version on a quorum of the voters, read the upgrade notes, then run `sojourn cluster \
                 upgrade`; until then, the old binary still opens the data"
            }
            Self::NoSettings => {
                "run `sojourn cluster upgrade` on the node whose file all nodes should use"
            }
            Self::Migrations => {
                "it continues by itself while a quorum runs; the leader's log has the details"
            }
        }
    }
}
