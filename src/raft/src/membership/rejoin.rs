//! Rejoin: a removed node moves its data aside, so that it can join as a new one.
//!
//! It does so only for a token that names it as removed. An older token may still have uses left, and a
//! restart with it would undo every removal. The file that marks the removal is written first and moved
//! last, so a start after a crash continues, and never opens a part of the data.

use std::path::{Path, PathBuf};
use std::{fs, io};

use sojourn_base::error::Result;
use sojourn_store::state::files;

use super::join::{ask_cluster_id, open_identity};
use super::removal::REMOVAL_FILE;
use crate::history::aside::move_log_files;
use crate::redb_log::log_path;
use crate::run_blocking;
use crate::secret::cluster_secret::is_token_for_cluster;
use crate::transport::join_token::JoinToken;

/// The content of [`REMOVAL_FILE`] during the move begins with this. The folder's name is all of it.
const FOLDER_PREFIX: &str = "removed-";
/// What else belongs to the membership, and not to the machine.
const MEMBER_FILES: [&str; 6] = [
    "secret",
    "secret.next",
    "secret.former",
    "copying",
    "first-admin-link",
    "last-start.json",
];

/// Moves the data in `dir` into a folder if `token` was made after this node's removal. Returns that folder.
///
/// # Errors
/// Errors of the disk; `Unavailable` or `Forbidden` if the cluster does not accept the token.
pub async fn set_removed_data_aside(dir: &Path, token: &JoinToken) -> Result<Option<PathBuf>> {
    let marker = fs::read_to_string(dir.join(REMOVAL_FILE)).ok();
    let secret = fs::read_to_string(dir.join("secret")).unwrap_or_default();
    // a restored cluster lists the nodes of the original as removed, and these may still be in use
    let may_be_removed = marker.is_some() || is_token_for_cluster(token, dir, secret.trim());
    let name = match marker {
        Some(name) if name.starts_with(FOLDER_PREFIX) => name,
        _ if may_be_removed && token.has_removed_nodes() && log_path(dir).exists() => {
            let id = open_identity(dir, None).await?.node;
            if !token.was_made_after_removal_of(id) {
                return Ok(None);
            }
            // otherwise an expired token would leave a directory that founds a new cluster
            ask_cluster_id(token).await?;
            format!("{FOLDER_PREFIX}{id}")
        }
        _ => return Ok(None),
    };
    let dir = dir.to_owned();
    run_blocking(move || move_data(&dir, &name)).await.map(Some)
}

fn move_data(dir: &Path, name: &str) -> io::Result<PathBuf> {
    let folder = dir.join(name);
    files::write_private_file(&dir.join(REMOVAL_FILE), name.as_bytes())?;
    move_log_files(dir, &folder)?;
    for file in MEMBER_FILES.into_iter().chain([REMOVAL_FILE]) {
        if dir.join(file).try_exists()? {
            files::rename_durably(&dir.join(file), &folder.join(file))?;
        }
    }
    files::sync_directory(dir)?;
    Ok(folder)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::membership::removal::check_not_removed;

    #[tokio::test]
    async fn interrupted_move_continues_and_spares_other_files() -> io::Result<()> {
        let temporary = tempfile::tempdir()?;
        let dir = temporary.path();
        fs::create_dir(dir.join("removed-7"))?;
        for name in ["removed-7/log.redb", "log.mark", "secret", "sojourn.toml"] {
            fs::write(dir.join(name), "old")?;
        }
        fs::write(dir.join(REMOVAL_FILE), "removed-7")?;
        assert!(check_not_removed(dir).is_err());

        let token = JoinToken::generate(vec!["a:1".into()], [7; 32], &[]);
        let folder = set_removed_data_aside(dir, &token).await;
        assert_eq!(folder.expect("move the data"), Some(dir.join("removed-7")));
        assert_eq!(fs::read_dir(dir.join("removed-7"))?.count(), 4);
        assert_eq!(fs::read_dir(dir)?.count(), 2);
        assert!(dir.join("sojourn.toml").exists());
        Ok(())
    }
}
