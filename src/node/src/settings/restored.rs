//! Restored: the first start after a restore closes what the node's file closes, and logs that.
//!
//! A file in the data directory marks the restore until this has succeeded, so a crash cannot skip it.

use std::path::Path;
use std::{fs, io};

use sojourn_base::error::{Error, Result};
use sojourn_identity::Identity;
use sojourn_store::state::files::write_private_file;

const MARKER: &str = "restored";

/// Marks a data directory as restored. Blocks.
///
/// # Errors
/// The file cannot be written.
pub fn mark(data: &Path) -> Result<()> {
    let path = data.join(MARKER);
    write_private_file(&path, b"").map_err(|error| marker_error(&path, &error))
}

/// Does nothing unless the data directory has the mark.
///
/// # Errors
/// Those of [`sojourn_identity::Settings::close_after_restore`]; the mark cannot be read or removed.
pub async fn close_by_file(identity: &Identity, data: &Path) -> Result<()> {
    let path = data.join(MARKER);
    if !path
        .try_exists()
        .map_err(|error| marker_error(&path, &error))?
    {
        return Ok(());
    }
    for change in identity.settings.close_after_restore().await? {
        let keys: Vec<&str> = change
            .values
            .iter()
            .map(|value| value.key.as_str())
            .collect();
        tracing::warn!(
            revision = change.revision,
            keys = keys.join(", "),
            "the backup lacked apps or restrictions of this node's file, so the node has added them; hint: `sojourn \
             settings history` shows the change, and if the file is right, `sojourn settings apply FILE --replace` \
             replaces it"
        );
        for closed in change.access.iter().filter(|access| access.closes) {
            tracing::warn!("after the restore, {closed}");
        }
    }
    fs::remove_file(&path).map_err(|error| marker_error(&path, &error))
}

fn marker_error(path: &Path, error: &io::Error) -> Error {
    let message = format!(
        "{}: {error}\nhint: check the disk, and who owns the data directory",
        path.display()
    );
    Error::from_io(error, message)
}
