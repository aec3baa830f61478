//! Restored: the first start after a restore closes what the node's file has closed since the backup, and logs that.
//! If the file has another public URL, it also holds the cluster as a copy.
//!
//! A backup has the last start of the node that made it. A restore puts that into a file in the data directory, which
//! marks the restore until the first start has succeeded, so a crash cannot skip it.

use std::path::Path;
use std::{fs, io};

use sojourn_base::error::{Error, Result};
use sojourn_identity::Identity;
use sojourn_identity::settings::{AccessChange, LastStart};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;
use sojourn_store::state::files::write_private_file;
use sojourn_store::state::{Key, State};

use super::last_start;

const MARKER: &str = "restored";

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
pub fn mark(data: &Path, state: &State) -> io::Result<()> {
    let entries = &state.generation().entries;
    let last = entries.get(&Key::last_start());
    entries.remove(&Key::last_start());
    write_private_file(
        &data.join(MARKER),
        last.as_ref().map_or(b"", |last| last.value()),
    )
}

/// Returns how access has changed. Does nothing unless the data directory has the mark.
///
/// # Errors
/// Those of [`sojourn_identity::Settings::close_after_restore`]; the mark cannot be read or removed.
pub async fn close_by_file(identity: &Identity, data: &Path) -> Result<Vec<AccessChange>> {
    let path = data.join(MARKER);
    let last: Option<LastStart> = match fs::read(&path) {
        Ok(content) => serde_json::from_slice(&content).ok(),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(marker_error(&path, &error)),
    };
    identity.settings.hold_if_copy(last.as_ref()).await?;
    if let Some(original) = identity.settings.find_original() {
        tracing::warn!("{}; hint: {}", hold::describe(&original), hold::HINT);
    }
    let changes = identity.settings.close_after_restore(last.as_ref()).await?;
    if !changes.is_empty() {
        tracing::warn!(
            "the backup lacked apps or restrictions of this node's file, so the node has added them; hint: `sojourn \
             status` says how to apply the whole file, or to bring the backup's settings back"
        );
    }
    for closed in changes.iter().filter(|change| change.closes) {
        tracing::warn!("after the restore, {closed}");
    }
    if let Some(start) = last.and_then(|last| identity.settings.record_restored_start(&last)) {
        last_start::write(data.to_owned(), start).await;
    }
    fs::remove_file(&path).map_err(|error| marker_error(&path, &error))?;
    Ok(changes)
}

fn marker_error(path: &Path, error: &io::Error) -> Error {
    let message = format!(
        "{}: {error}\nhint: check the disk, and who owns the data directory",
        path.display()
    );
    Error::from_io(error, message)
}
