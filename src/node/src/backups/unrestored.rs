//! Unrestored backups: notices that a new, empty cluster starts beside the backups of another one.
//!
//! The node has then probably lost its disk. But clusters can share a folder, so it starts, and
//! `status` reports a problem until an operator acknowledges it. New accounts do not end the problem,
//! because scripts and identity providers create them, too. A restored cluster does not start empty.

use std::path::Path;

use sojourn_control::protocol::BackupStatus;
use sojourn_raft::RaftLog;
use sojourn_store::replicated_log::ReplicatedLog as _;

use super::duty;
use super::folder::holds_backups;

pub const MESSAGE: &str =
    "this cluster was created empty, although backup.folder holds backups of another cluster";
pub const HINT: &str = "if data is missing, mount the node's disk, or use `sojourn restore` with a backup from before \
                        this cluster was created; if a new cluster is intended, run `sojourn backup --acknowledge`";

/// Records the problem if there are backups. Call it when this node has just created an empty cluster.
pub async fn check_folder(log: &RaftLog, folder: &Path) {
    let path = folder.to_owned();
    let found = tokio::task::spawn_blocking(move || holds_backups(&path)).await;
    if !found.unwrap_or(false) {
        return;
    }
    tracing::warn!(folder = %folder.display(), "{MESSAGE}; hint: {HINT}");
    let status = BackupStatus {
        node: log.node_id(),
        next_at: log.now(),
        has_unrestored: true,
        ..BackupStatus::default()
    };
    // twice, because the first write can lose against the first assignment of the duty
    for _ in 0..2 {
        if let Err(error) = duty::store(log, Some(&status)).await {
            tracing::warn!(%error, "`sojourn status` may not report the backups of the other cluster");
        }
    }
}
