//! Aside: moves the data of a learner that has diverged into a folder, and gives it an empty log.
//!
//! One file says how far that is, so a start after a crash continues. It is called `diverged` until
//! the data is moved, and then `copying` until a leader has confirmed the new copy. The node keeps
//! its id and key, so it stays a member. The folder remains until an operator deletes it.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::state::{codec, files};

use crate::redb_log::{LogStore, NodeIdentity, log_path};
use crate::run_blocking;

const DIVERGED_FILE: &str = "diverged";
const COPYING_FILE: &str = "copying";
/// Followed by the time of the folder's last write.
const FOLDER_PREFIX: &str = "lost-writes-";
/// How the names begin of everything that follows from the log.
const MOVED_PREFIXES: [&str; 6] = [
    "log.",
    "snapshots",
    "users-",
    "CURRENT",
    "format",
    "last-contact",
];

/// What a learner needs to begin again.
#[derive(Serialize, Deserialize)]
pub struct Divergence {
    pub identity: NodeIdentity,
    pub last_write_at: Millis,
    /// Their addresses.
    pub voters: Vec<String>,
}

impl Divergence {
    /// Has the next start set the data in `dir` aside. Blocks.
    pub(super) fn record(mut self, dir: &Path) -> io::Result<()> {
        while self.folder(dir).exists() {
            self.last_write_at += 1;
        }
        files::write_private_file(&dir.join(DIVERGED_FILE), &codec::encode(&self))
    }

    /// The divergence after which the node in `dir` has yet to copy the data.
    pub fn find_unfinished(dir: &Path) -> io::Result<Option<Self>> {
        Self::read(&dir.join(COPYING_FILE))
    }

    /// Notes that the node in `dir` has the leader's data.
    pub fn finish(dir: &Path) -> io::Result<()> {
        fs::remove_file(dir.join(COPYING_FILE))?;
        files::sync_directory(dir)
    }

    fn read(path: &Path) -> io::Result<Option<Self>> {
        match fs::read(path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            bytes => codec::decode(&bytes?).map(Some),
        }
    }

    fn folder(&self, dir: &Path) -> PathBuf {
        dir.join(format!("{FOLDER_PREFIX}{}", self.last_write_at))
    }
}

/// Whether the node in `dir` has stopped in order to set its data aside.
pub fn has_diverged(dir: &Path) -> bool {
    dir.join(DIVERGED_FILE).exists()
}

/// Sets the data in `dir` aside if it has diverged. Call it before any of it is opened.
///
/// # Errors
/// Errors of the disk.
pub async fn set_diverged_data_aside(dir: &Path) -> Result<()> {
    let dir = dir.to_owned();
    run_blocking(move || move_data(&dir)).await
}

fn move_data(dir: &Path) -> io::Result<()> {
    let Some(divergence) = Divergence::read(&dir.join(DIVERGED_FILE))? else {
        return Ok(());
    };
    let folder = divergence.folder(dir);
    move_log_files(dir, &folder)?;
    // with the secret, the folder is a complete data directory
    files::write_private_file(&folder.join("secret"), &fs::read(dir.join("secret"))?)?;
    drop(LogStore::open_with_identity(
        log_path(dir),
        divergence.identity,
    )?);
    files::rename_durably(&dir.join(DIVERGED_FILE), &dir.join(COPYING_FILE))?;
    tracing::warn!(folder = %folder.display(), "kept the data with the lost writes aside");
    Ok(())
}

/// Moves the log and all that follows from it into a new folder. Blocks.
pub fn move_log_files(dir: &Path, folder: &Path) -> io::Result<()> {
    files::create_directories(folder)?;
    for item in fs::read_dir(dir)? {
        let name = item?.file_name().to_string_lossy().into_owned();
        let is_moved = MOVED_PREFIXES.iter().any(|prefix| name.starts_with(prefix));
        // after a crash, a name that is there already belongs to the new log
        if is_moved && !folder.join(&name).exists() {
            files::rename_durably(&dir.join(&name), &folder.join(&name))?;
        }
    }
    Ok(())
}

/// A folder with writes that the voters have lost.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LostWrites {
    pub folder: String,
    pub last_write_at: Millis,
}

impl LostWrites {
    /// Those in the data directory `dir`.
    pub fn list(dir: &Path) -> Vec<Self> {
        let items = fs::read_dir(dir).into_iter().flatten().flatten();
        items.filter_map(|item| Self::at(&item.path())).collect()
    }

    fn at(path: &Path) -> Option<Self> {
        let time = path.file_name()?.to_str()?.strip_prefix(FOLDER_PREFIX)?;
        Some(Self {
            folder: std::path::absolute(path).ok()?.display().to_string(),
            last_write_at: time.parse().ok()?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn repeated_move_keeps_the_old_log() -> io::Result<()> {
        let temporary = tempfile::tempdir()?;
        let dir = temporary.path();
        for name in [
            "log.redb",
            "log.journal",
            "log.mark",
            "users-0.db",
            "secret",
        ] {
            fs::write(dir.join(name), "old")?;
        }
        let identity = NodeIdentity::generate_joiner([9; 16]);
        let divergence = Divergence {
            identity,
            last_write_at: 7,
            voters: Vec::new(),
        };
        divergence.record(dir)?;
        move_data(dir)?;
        // as after a crash before the last step
        fs::rename(dir.join(COPYING_FILE), dir.join(DIVERGED_FILE))?;
        move_data(dir)?;

        assert_eq!(fs::read(dir.join("lost-writes-7/log.redb"))?, b"old");
        assert!(!has_diverged(dir) && !dir.join("users-0.db").exists());
        assert_eq!(
            LogStore::open(log_path(dir))?.identity().seed,
            identity.seed
        );
        assert_eq!(LostWrites::list(dir).len(), 1);
        Ok(())
    }
}
