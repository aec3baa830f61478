//! Paths: the files of snapshots. Each is named after the last log index that it contains.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The directory of the snapshots of the node in `data_dir`.
pub fn snapshots_dir(data_dir: &Path) -> PathBuf {
    data_dir.join("snapshots")
}

/// The path of the snapshot up to `index`.
pub fn snapshot_path(dir: &Path, index: u64) -> PathBuf {
    dir.join(format!("{index:020}.snapshot"))
}

/// The newest complete snapshot in `dir`. Unfinished files have another extension.
pub fn newest_snapshot(dir: &Path) -> io::Result<Option<PathBuf>> {
    Ok(list_snapshots(dir)?.into_iter().max())
}

/// Removes the files of an interrupted snapshot.
pub fn remove_partial_files(dir: &Path) -> io::Result<()> {
    for item in fs::read_dir(dir)? {
        let path = item?.path();
        if path
            .extension()
            .and_then(|e| e.to_str())
            .is_some_and(|e| e == "partial" || e.starts_with("users"))
        {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// Removes the snapshots before `kept`. A failure is only logged, because old files merely take up
/// space.
pub fn remove_older_snapshots(kept: &Path) {
    let Some(dir) = kept.parent() else { return };
    let removed = list_snapshots(dir).and_then(|found| {
        found
            .iter()
            .filter(|path| path.as_path() < kept)
            .try_for_each(fs::remove_file)
    });
    if let Err(e) = removed {
        tracing::warn!(error = %e, "cannot remove an older snapshot, retrying after the next one");
    }
}

fn list_snapshots(dir: &Path) -> io::Result<Vec<PathBuf>> {
    let mut found = Vec::new();
    for item in fs::read_dir(dir)? {
        let path = item?.path();
        if path
            .extension()
            .is_some_and(|extension| extension == "snapshot")
        {
            found.push(path);
        }
    }
    Ok(found)
}
