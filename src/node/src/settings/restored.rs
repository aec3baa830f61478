//! Restored: the first start after a restore takes the apps and rules of the node's file, or keeps those of the backup.
//! If the file has another public URL, it also holds the cluster as a copy.
//!
//! A backup has the last start of the node that made it. A restore puts that into a file in the data directory, which
//! marks the restore until the first start has succeeded, so a crash cannot skip it.

use std::path::Path;
use std::{fs, io};

use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Hinted, Result};
use sojourn_identity::Identity;
use sojourn_identity::settings::LastStart;
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::files::write_private_file;
use sojourn_store::state::{Key, State};

use super::last_start;
use crate::migrate;

const MARKER: &str = "restored";

/// Whose apps and rules a restored cluster gets (`sojourn restore --access`).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RestoredAccess {
    File,
    Backup,
}

/// A restore whose first start has not succeeded yet.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PendingRestore {
    /// The last start of the node that made the backup.
    pub last_start: Option<LastStart>,
    /// Without an operator's choice, the start compares for itself, because it may have another file than the command.
    access: Option<RestoredAccess>,
    /// Whether the backup is from before files owned apps and rules. Then only an operator can choose the file.
    #[serde(skip)]
    is_old: bool,
}

/// Writes a backup to `out`, with the last start of the node in `data`.
///
/// # Errors
/// Those of [`RaftLog::backup`].
pub async fn write_backup(log: &RaftLog, data: &Path, out: &Path) -> Result<()> {
    // first, so that it is not newer than the settings in the backup
    let last = last_start::read(data).and_then(|last| serde_json::to_vec(&last).ok());
    log.backup(out, last.as_deref()).await
}

/// Marks a data directory as restored, and moves the last start from the backup's `state` into the mark. Blocks.
///
/// # Errors
/// The file cannot be written.
pub fn mark(data: &Path, state: &State, access: Option<RestoredAccess>) -> io::Result<()> {
    let entries = &state.generation().entries;
    let last = entries.get(&Key::last_start());
    entries.remove(&Key::last_start());
    let pending = PendingRestore {
        last_start: last.and_then(|last| serde_json::from_slice(last.value()).ok()),
        access,
        is_old: false,
    };
    write_private_file(&data.join(MARKER), &serde_json::to_vec(&pending)?)
}

impl PendingRestore {
    /// `None` unless the data directory has the mark.
    ///
    /// # Errors
    /// The mark cannot be read.
    pub fn read(data: &Path) -> Result<Option<Self>> {
        let path = data.join(MARKER);
        match fs::read(&path) {
            Ok(content) => Ok(Some(serde_json::from_slice(&content).unwrap_or_default())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(marker_error(&path, &error)),
        }
    }

    /// Completes the upgrade of an older backup if the operator has chosen the file, whose entries need that.
    ///
    /// # Errors
    /// Those of [`migrate::convert_settings`].
    pub async fn upgrade_for_file(&mut self, identity: &Identity, log: &RaftLog) -> Result<()> {
        self.is_old = !log.is_upgraded() || migrate::is_pending(log);
        if self.access == Some(RestoredAccess::File) && has_entries(identity) {
            migrate::convert_settings(identity, log).await?;
        }
        Ok(())
    }

    /// Does what the first start does, and removes the mark.
    ///
    /// # Errors
    /// Those of the log; the mark cannot be removed.
    pub async fn finish(self, identity: &Identity, data: &Path) -> Result<()> {
        let settings = &identity.settings;
        let last = self.last_start.as_ref();
        settings.hold_if_copy(last).await?;
        if let Some(original) = settings.find_original() {
            tracing::warn!("{}; hint: {}", hold::describe(&original), hold::HINT);
        }
        let is_decided = match self.choose_access(identity).await {
            Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
                let why = Hinted::parse(refusal).in_one_line();
                tracing::warn!(
                    "the apps and rules of the backup stay, because those of the file are refused: {why}"
                );
                false
            }
            decided => decided?,
        };
        close_urls_of_file(identity).await?;
        let start = settings.record_restored_start(last, is_decided);
        last_start::write(data.to_owned(), start).await;
        let path = data.join(MARKER);
        fs::remove_file(&path).map_err(|error| marker_error(&path, &error))
    }

    /// Takes the file's apps and rules if it may. Returns `false` if nobody has chosen, although somebody must.
    async fn choose_access(&self, identity: &Identity) -> Result<bool> {
        if self.access == Some(RestoredAccess::Backup) || !has_entries(identity) {
            return Ok(true);
        }
        if self.access.is_none() && self.is_old {
            return Ok(false);
        }
        let settings = &identity.settings;
        let last = self.last_start.as_ref();
        if self.access.is_none() && settings.take_file_entries(last, true).await?.needs_choice() {
            tracing::warn!(
                "the apps and rules of the backup stay, because this node's file would admit somebody new or remove an \
                 app; hint: `sojourn settings diff FILE` compares them, and `sojourn settings apply FILE --replace` takes \
                 the file"
            );
            return Ok(false);
        }
        for change in settings.take_file_entries(last, false).await?.access {
            tracing::warn!("after the restore, {change}");
        }
        Ok(true)
    }
}

/// Closes the URLs that only the file gives to its apps. There are none if the node has taken the file.
async fn close_urls_of_file(identity: &Identity) -> Result<()> {
    match identity.settings.close_urls_of_file().await {
        Err(refusal @ (Error::Invalid { .. } | Error::Conflict(_))) => {
            let why = Hinted::parse(refusal).in_one_line();
            tracing::warn!(
                "this node's file has apps at URLs that the backup lacks, and these cannot be closed: {why}"
            );
        }
        closed => {
            for url in closed? {
                tracing::warn!(
                    "{url} gets a closed rule, because only this node's file has an app there; hint: once nothing \
                     there needs protection, run `sojourn settings unset 'access.{url}'`"
                );
            }
        }
    }
    Ok(())
}

fn has_entries(identity: &Identity) -> bool {
    identity.config.snapshot().own_values().has_entries()
}

fn marker_error(path: &Path, error: &io::Error) -> Error {
    let message = format!(
        "{}: {error}\nhint: check the disk, and who owns the data directory",
        path.display()
    );
    Error::from_io(error, message)
}
