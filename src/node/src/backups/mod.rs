//! Backups: one node backs up the whole cluster on the schedule in `backup.at`.
//!
//! # Decisions
//! - **One node is responsible** for as long as it runs, so that all backups are in one directory.
//!   `duty` records that node and the result of the last backup, for all nodes to see. The leader
//!   picks another node if that one is unreachable for longer than a restart takes.
//! - **Missed backups are caught up.** A backup stays due until it is made. So the first is made
//!   right after the start, and shows at once whether the settings work.
//! - **Old backups are deleted last.** A backup is finished once the command has copied it. Until
//!   then, the command is tried again with the same file, also after a crash, and no older backup
//!   is deleted.

mod command;
pub mod duty;
mod folder;
pub mod unrestored;

use std::path::{Path, PathBuf};
use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::config::{BackupConfig, Config};
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_control::protocol::{BackupFailure, BackupStatus, FinishedBackup};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;
use sojourn_store::replicated_log::ReplicatedLog as _;
use tokio::sync::Mutex;

use super::data_dir::TempBackup;
use super::settings::restored;
use folder::BackupFolder;

/// How long this node waits after a failure.
const RETRY_MS: i64 = 15 * 60_000;
/// Most characters of a failure that are stored.
const REASON_CHARS_MAX: usize = 500;

/// Makes backups on this node.
pub struct BackupMaker {
    log: Arc<RaftLog>,
    data: PathBuf,
    node_name: String,
    config: BackupConfig,
    /// Locked while a backup is made, so that a command does not make another one.
    busy: Mutex<()>,
}

impl BackupMaker {
    pub fn new(log: Arc<RaftLog>, config: &Config) -> Arc<Self> {
        Arc::new(Self {
            log,
            data: config.data.clone(),
            node_name: config.cluster.name.clone(),
            config: config.backup.clone(),
            busy: Mutex::default(),
        })
    }

    /// Makes a backup if one is due. If that fails, `status` reports it as a problem of its own.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers.
    pub async fn make_if_due(&self) -> Result<()> {
        let Ok(_busy) = self.busy.try_lock() else {
            return Ok(());
        };
        if !self.is_due().await {
            return Ok(());
        }
        // after a restart, this node may not know yet that another one has the duty
        self.log.refresh().await?;
        if !self.is_due().await {
            return Ok(());
        }
        let is_current = |backup: &FinishedBackup| {
            self.config.schedule.next_after(backup.begun_at) > self.log.now()
        };
        let made = match self.find_uncopied().filter(is_current) {
            Some(backup) => Ok(backup),
            None => self.write().await,
        };
        let _logged_and_stored = self.copy_and_report(made).await;
        Ok(())
    }

    /// Makes a backup now. This node has the duty from then on.
    ///
    /// # Errors
    /// Why there is no new backup.
    pub async fn make_now(&self) -> Result<FinishedBackup> {
        self.folder()?;
        hold::check_is_released(self.log.state())?;
        let _busy = self.busy.lock().await;
        let made = self.write().await;
        self.copy_and_report(made).await
    }

    /// The public keys to which this node's backups are encrypted.
    pub fn list_recipients(&self) -> Vec<String> {
        let recipients = self.config.recipients.iter();
        recipients.map(ToString::to_string).collect()
    }

    fn folder(&self) -> Result<BackupFolder> {
        let path = self.config.folder.as_deref().ok_or_else(|| {
            Error::Conflict(
                "this node has no folder for backups\nhint: set backup.folder, and restart the node, or ask another one"
                    .into(),
            )
        })?;
        Ok(BackupFolder::new(path, &self.log.cluster_id()))
    }

    /// The stored status, with this node on duty.
    fn own_status(&self) -> BackupStatus {
        let first = || BackupStatus {
            next_at: self.log.now(),
            ..BackupStatus::default()
        };
        let mut status = duty::read(&self.log).unwrap_or_else(first);
        status.node = self.log.node_id();
        status.expects_copies |= self.config.command.is_some();
        if let Some(last) = &status.last {
            status.next_at = self.config.schedule.next_after(last.begun_at);
        }
        status
    }

    /// The backup in this node's folder that the command has not copied yet.
    fn find_uncopied(&self) -> Option<FinishedBackup> {
        let backup = duty::read(&self.log)?.uncopied?;
        let is_here = self.folder().ok()?.contains(Path::new(&backup.file));
        is_here.then_some(backup)
    }

    async fn is_due(&self) -> bool {
        let has_duty = |status: &BackupStatus| {
            status.node == self.log.node_id() && self.config.folder.is_some()
        };
        let Some(stored) = duty::read(&self.log).filter(has_duty) else {
            return false;
        };
        let status = self.own_status();
        // the settings may have changed
        if status != stored {
            self.store(&status).await;
            return false;
        }
        let retry_at = status
            .failure
            .as_ref()
            .map_or(Millis::MIN, |failure| failure.failed_at + RETRY_MS);
        self.log.now() >= status.next_at.max(retry_at)
    }

    /// Runs the command for a backup, tells all nodes what became of it, and deletes old backups.
    async fn copy_and_report(&self, made: Result<FinishedBackup>) -> Result<FinishedBackup> {
        let made = match (made, &self.config.command) {
            (Ok(backup), Some(command)) => {
                self.announce_copy(&backup).await;
                let copied = command::run(command, Path::new(&backup.file)).await;
                copied.map(|()| backup)
            }
            (made, _) => made,
        };
        let mut status = self.own_status();
        match &made {
            Ok(backup) => {
                tracing::info!(
                    file = backup.file,
                    bytes = backup.bytes,
                    "the cluster was saved"
                );
                status.last = Some(backup.clone());
                status.last_made_by = Some(self.log.node_id());
                status.next_at = self.config.schedule.next_after(backup.begun_at);
                status.failure = None;
                status.uncopied = None;
                self.store(&status).await;
                self.remove_old().await;
            }
            Err(error) => {
                tracing::warn!(%error, "there is no new backup; it is tried again in 15 minutes");
                status.failure = Some(BackupFailure {
                    failed_at: self.log.now(),
                    reason: describe(error),
                });
                self.store(&status).await;
            }
        }
        made
    }

    /// Records which file the command is about to copy, because the node may not survive it.
    ///
    /// Every attempt but the first is recorded as failed until it succeeds. So a node that the command
    /// crashes again and again reports that, and pauses between attempts.
    async fn announce_copy(&self, backup: &FinishedBackup) {
        let mut status = self.own_status();
        let unfinished = status.uncopied.replace(backup.clone());
        let interrupted =
            unfinished.map(|_| "the node stopped while backup.command ran".to_owned());
        let reason = status
            .failure
            .take()
            .map(|failure| failure.reason)
            .or(interrupted);
        status.failure = reason.map(|reason| BackupFailure {
            failed_at: self.log.now(),
            reason,
        });
        self.store(&status).await;
    }

    async fn store(&self, status: &BackupStatus) {
        if let Err(error) = duty::store(&self.log, Some(status)).await {
            tracing::warn!(%error, "the other nodes do not know of the last backup");
        }
    }

    async fn remove_old(&self) {
        let Ok(folder) = self.folder() else { return };
        let keep = self.config.keep;
        // it logs its own failures
        let _ = tokio::task::spawn_blocking(move || folder.remove_old(keep)).await;
    }

    /// Writes a new backup, which takes the place of one that was never copied.
    async fn write(&self) -> Result<FinishedBackup> {
        let begun_at = self.log.now();
        let folder = self.folder()?;
        // this node may lag, and a leader without a majority may not know of its successor
        self.log.refresh().await?;
        let copy = TempBackup::new(&self.data);
        restored::write_backup(&self.log, &self.data, copy.path()).await?;
        let recipients = self.config.recipients.clone();
        let replaced = self
            .find_uncopied()
            .map(|backup| PathBuf::from(backup.file));
        let write = move || -> Result<(PathBuf, u64)> {
            let written = folder.write(copy.path(), begun_at, &recipients)?;
            // two commands within a second write the same file
            if let Some(replaced) =
                replaced.filter(|path| path.file_name() != written.0.file_name())
            {
                // if it stays, it merely takes up space
                let _ = std::fs::remove_file(replaced);
            }
            Ok(written)
        };
        let written = tokio::task::spawn_blocking(write).await;
        let (path, bytes) = written.map_err(|e| Error::internal("writing the backup", e))??;
        Ok(FinishedBackup {
            node: self.node_name.clone(),
            file: absolute(&path),
            bytes,
            begun_at,
        })
    }
}

/// An error in one line.
fn describe(error: &Error) -> String {
    let line = Hinted::parse(error).in_one_line();
    line.chars().take(REASON_CHARS_MAX).collect()
}

fn absolute(path: &Path) -> String {
    std::path::absolute(path)
        .unwrap_or_else(|_| path.to_owned())
        .display()
        .to_string()
}
