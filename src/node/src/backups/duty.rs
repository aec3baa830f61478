//! Duty: which node makes the backups, and what became of the last one.
//!
//! The cluster stores both as one setting. The setting outlasts the last
//! node with a folder, so that `status` reports that backups have stopped until an operator
//! acknowledges it.

use std::time::Duration;

use bytes::Bytes;
use sojourn_base::error::{Error, Result};
use sojourn_control::protocol::{BackupStatus, ClusterNodeDetails, Role};
use sojourn_raft::RaftLog;
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State};

/// How long the node with the duty may be out of touch. A machine restarts within this time.
const ABSENCE_MAX: Duration = Duration::from_secs(300);

fn read_bytes(state: &State) -> Option<Bytes> {
    let entry = state.generation().entries.get(&Key::backup_duty())?;
    Some(Bytes::copy_from_slice(entry.value()))
}

/// What this node knows of the backups; `None` if none are expected.
///
/// The last backup is gone with the node that made it, so another one is due then.
pub fn read(log: &RaftLog) -> Option<BackupStatus> {
    let mut status: BackupStatus = serde_json::from_slice(&read_bytes(log.state())?).ok()?;
    if status.last.is_some() {
        let maker = *status.last_made_by.get_or_insert(status.node);
        if !log.has_member(maker) {
            status.last = None;
            status.last_made_by = None;
            status.next_at = status.next_at.min(log.now());
        }
    }
    Some(status)
}

/// Tells all nodes. If another node does so at the same time, one of them wins.
///
/// # Errors
/// Those of [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
pub async fn store(log: &RaftLog, status: Option<&BackupStatus>) -> Result<()> {
    let swap = CompareAndSet {
        key: Key::backup_duty(),
        expected: read_bytes(log.state()),
        value: status
            .and_then(|status| serde_json::to_vec(status).ok())
            .map(Bytes::from),
    };
    log.submit(Op::CompareAndSet(swap)).await.map(|_| ())
}

/// Whether it is certain that no node can make backups.
pub fn has_no_folder(nodes: &[ClusterNodeDetails]) -> bool {
    nodes
        .iter()
        .all(|node| node.has_reported() && !node.resources.has_backup_folder)
}

/// Whether it is certain that this node would make backups without copying them.
pub fn lacks_command(node: &ClusterNodeDetails) -> bool {
    node.resources.has_backup_folder && node.resources.has_backup_command == Some(false)
}

/// Whether backups were copied, and the node that makes them now does not copy them.
pub fn have_copies_stopped(status: &BackupStatus, nodes: &[ClusterNodeDetails]) -> bool {
    status.expects_copies
        && nodes
            .iter()
            .any(|node| node.id == status.node && lacks_command(node))
}

/// Stops expecting the backups, or the copies, that these nodes do not make, or accepts that
/// the backups of another cluster are not restored.
///
/// # Errors
/// `Conflict` if there is no such problem; `Unavailable`, `OutcomeUnknown`.
pub async fn acknowledge(log: &RaftLog, nodes: &[ClusterNodeDetails]) -> Result<()> {
    log.refresh().await?;
    match read(log) {
        Some(_) if has_no_folder(nodes) => store(log, None).await,
        Some(status) if status.has_unrestored => {
            let status = BackupStatus { has_unrestored: false, ..status };
            store(log, Some(&status)).await
        }
        Some(status) if have_copies_stopped(&status, nodes) => {
            let status = BackupStatus { expects_copies: false, ..status };
            store(log, Some(&status)).await
        }
        _ => Err(Error::Conflict(
            "there is nothing to acknowledge: neither backups nor their copies have stopped for good\nhint: \
             `sojourn status` says what to do about a backup that failed or is late"
                .into(),
        )),
    }
}

/// Gives the duty to a node, on the leader.
#[derive(Debug, Default)]
pub struct DutyRoster {
    /// The uptime of the leader since which the node with the duty does not answer.
    absent_since: Option<Duration>,
}

impl DutyRoster {
    /// Checks who has the duty, and changes it if necessary.
    pub async fn check(&mut self, log: &RaftLog, nodes: &[ClusterNodeDetails]) {
        if !log.is_leader() {
            self.absent_since = None;
            return;
        }
        let status = read(log);
        let current = status.as_ref().map(|status| status.node);
        let node = self.choose(log.uptime(), nodes, current);
        if node == current {
            return;
        }
        let first = || BackupStatus {
            next_at: log.now(),
            ..BackupStatus::default()
        };
        let status = node.map(|node| BackupStatus {
            node,
            ..status.unwrap_or_else(first)
        });
        match store(log, status.as_ref()).await {
            Ok(()) => tracing::info!(node, "the duty to make backups has changed"),
            Err(error) => tracing::debug!(%error, "the duty to make backups has not changed yet"),
        }
    }

    /// The node that should have the duty. If no node can take it, it stays where it is.
    fn choose(
        &mut self,
        uptime: Duration,
        nodes: &[ClusterNodeDetails],
        current: Option<u64>,
    ) -> Option<u64> {
        let holder = nodes.iter().find(|node| Some(node.id) == current);
        if holder.is_some_and(|holder| !holder.has_reported()) {
            let since = *self.absent_since.get_or_insert(uptime);
            if uptime - since < ABSENCE_MAX {
                return current;
            }
        } else {
            self.absent_since = None;
        }
        let can_make =
            |node: &&ClusterNodeDetails| node.answers && node.resources.has_backup_folder;
        if holder.filter(can_make).is_some() {
            return current;
        }
        let candidates = nodes.iter().filter(can_make);
        // a backup costs time, and everybody waits for the leader
        let next =
            candidates.min_by_key(|node| (lacks_command(node), node.role == Role::Leader, node.id));
        next.map(|next| next.id).or(current)
    }
}

#[cfg(test)]
mod tests {
    use sojourn_control::protocol::NodeResources;

    use super::*;

    /// Nodes 1 to 3, with node 1 as the leader. Each answers, has a folder, and has a command, if its
    /// letter is in the text: `a`, `f` and `c`.
    fn nodes(states: [&str; 3]) -> Vec<ClusterNodeDetails> {
        let node = |(id, state): (u64, &str)| ClusterNodeDetails {
            id,
            name: String::new(),
            role: if id == 1 { Role::Leader } else { Role::Voter },
            address: String::new(),
            is_this: id == 1,
            answers: state.contains('a'),
            applied: None,
            term: None,
            lag: None,
            answered_in_ms: None,
            version: None,
            last_contact_at: None,
            round_trip_ms: None,
            holds_up_rotation: false,
            clock_offset_ms: state.contains('a').then_some(0),
            differing_settings: Vec::new(),
            resources: NodeResources {
                has_backup_folder: state.contains('f'),
                has_backup_command: Some(state.contains('c')),
                ..NodeResources::default()
            },
        };
        (1..).zip(states).map(node).collect()
    }

    #[test]
    fn duty_stays_until_its_node_is_absent_for_long() {
        let mut roster = DutyRoster::default();
        let mut choose = |secs, states, current| {
            roster.choose(Duration::from_secs(secs), &nodes(states), current)
        };
        assert_eq!(
            choose(0, ["af", "af", "af"], None),
            Some(2),
            "not the leader"
        );
        assert_eq!(choose(1, ["af", "af", "af"], Some(3)), Some(3));
        assert_eq!(choose(10, ["af", "af", ""], Some(3)), Some(3));
        assert_eq!(choose(309, ["af", "af", ""], Some(3)), Some(3));
        assert_eq!(choose(310, ["af", "af", ""], Some(3)), Some(2));
        assert_eq!(
            choose(311, ["af", "af", "af"], Some(2)),
            Some(2),
            "it stays there"
        );
        assert_eq!(
            choose(400, ["af", "", "af"], Some(2)),
            Some(2),
            "a new absence"
        );
        assert_eq!(
            choose(401, ["af", "a", "af"], Some(2)),
            Some(3),
            "its folder is gone"
        );
        assert_eq!(
            choose(402, ["af", "af", "af"], Some(7)),
            Some(2),
            "it was removed"
        );
    }

    #[test]
    fn duty_prefers_a_node_with_a_command() {
        let nodes = nodes(["afc", "af", "af"]);
        let chosen = DutyRoster::default().choose(Duration::ZERO, &nodes, Some(7));
        assert_eq!(chosen, Some(1));
    }

    #[test]
    fn duty_outlasts_the_last_folder() {
        let mut roster = DutyRoster::default();
        let mut choose = |secs, states, current| {
            roster.choose(Duration::from_secs(secs), &nodes(states), current)
        };
        assert_eq!(
            choose(0, ["af", "a", "a"], None),
            Some(1),
            "the leader, if it must"
        );
        assert_eq!(choose(1, ["a", "a", "a"], None), None);
        assert_eq!(choose(2, ["a", "a", "a"], Some(2)), Some(2));
        assert_eq!(choose(3, ["a", "a", ""], Some(3)), Some(3));
        assert_eq!(
            choose(1_000, ["a", "a", ""], Some(3)),
            Some(3),
            "its backup is missed"
        );
    }
}
