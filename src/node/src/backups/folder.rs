//! Folder: the files of the backups by schedule.
//!
//! A name contains the cluster and the time, so that several clusters can share a folder, and each
//! deletes only its own files. A restored cluster counts as another one: the backups of the old one
//! stay.

use std::fs::{self, File};
use std::io::{self, BufWriter, Write as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use jiff::Timestamp;
use sojourn_base::clock::Millis;
use sojourn_base::config::BackupRecipient;
use sojourn_base::error::{Error, Result};

use crate::private_file::PrivateFile;

const EXTENSION: &str = ".backup";
const ENCRYPTED_EXTENSION: &str = ".backup.age";
/// How many digits of the cluster's id are in a name.
const CLUSTER_DIGITS: usize = 8;
/// After this time, an unfinished file belongs to a node that was killed.
const UNFINISHED_AGE_MIN: Duration = Duration::from_secs(86_400);

pub struct BackupFolder {
    path: PathBuf,
    /// How the names of this cluster's backups begin.
    prefix: String,
}

impl BackupFolder {
    pub fn new(path: &Path, cluster_id: &str) -> Self {
        let cluster = &cluster_id[..CLUSTER_DIGITS.min(cluster_id.len())];
        Self {
            path: path.to_owned(),
            prefix: format!("sojourn-{cluster}-"),
        }
    }

    /// Copies a backup into the folder, encrypted if there are recipients. Returns the path and the
    /// size of the file. Blocks.
    ///
    /// # Errors
    /// Why the folder cannot be written.
    pub fn write(
        &self,
        backup: &Path,
        begun_at: Millis,
        recipients: &[BackupRecipient],
    ) -> Result<(PathBuf, u64)> {
        let time = Timestamp::from_millisecond(begun_at).unwrap_or_default();
        let extension = if recipients.is_empty() {
            EXTENSION
        } else {
            ENCRYPTED_EXTENSION
        };
        let name = format!(
            "{}{}{extension}",
            self.prefix,
            time.strftime("%Y%m%dT%H%M%SZ")
        );
        let path = self.path.join(name);
        let write = || {
            self.create()?;
            let mut file = PrivateFile::create(&path)?;
            copy(backup, &mut file, recipients)?;
            file.persist()?;
            Ok(fs::metadata(&path)?.len())
        };
        let bytes = write().map_err(|e: io::Error| self.explain(&e))?;
        Ok((path, bytes))
    }

    /// Creates the folder if only the last part of its path is missing. If more is, a disk is
    /// probably not mounted.
    fn create(&self) -> io::Result<()> {
        match fs::DirBuilder::new().mode(0o700).create(&self.path) {
            Err(e) if !self.path.is_dir() => Err(e),
            _ => Ok(()),
        }
    }

    fn explain(&self, e: &io::Error) -> Error {
        let path = self.path.display();
        let hint = match e.kind() {
            io::ErrorKind::ReadOnlyFilesystem | io::ErrorKind::PermissionDenied => format!(
                "let the user of the node write there; under systemd, its unit also needs ReadWritePaths={path}"
            ),
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => {
                "lower backup.keep, or enlarge the disk".to_owned()
            }
            _ => "check backup.folder".to_owned(),
        };
        Error::Internal(format!("cannot write {path}: {e}\nhint: {hint}"))
    }

    /// Deletes all but the newest backups of this cluster, and what a killed node has left. A failure
    /// is only logged, because old files merely take up space.
    pub fn remove_old(&self, keep: usize) {
        let removed = self.list().and_then(|mut names| {
            // the time is a part of the name
            names.sort_unstable();
            let old = names.len().saturating_sub(keep);
            names[..old]
                .iter()
                .try_for_each(|name| fs::remove_file(self.path.join(name)))?;
            self.remove_unfinished()
        });
        if let Err(error) = removed {
            tracing::warn!(folder = %self.path.display(), %error, "cannot delete old backups");
        }
    }

    /// Deletes unfinished files of this cluster. Younger ones may belong to a node that is writing.
    fn remove_unfinished(&self) -> io::Result<()> {
        let start = format!(".{}", self.prefix);
        for item in fs::read_dir(&self.path)? {
            let item = item?;
            let age = item.metadata()?.modified()?.elapsed();
            if item.file_name().to_string_lossy().starts_with(&start)
                && age.is_ok_and(|age| age > UNFINISHED_AGE_MIN)
            {
                fs::remove_file(item.path())?;
            }
        }
        Ok(())
    }

    /// Whether this file is one of this cluster's backups in this folder.
    pub fn contains(&self, file: &Path) -> bool {
        let name = file.file_name().unwrap_or_default();
        let is_here = std::path::absolute(self.path.join(name)).is_ok_and(|own| own == file);
        is_here && self.is_own(&name.to_string_lossy()) && file.is_file()
    }

    /// The names of this cluster's backups.
    fn list(&self) -> io::Result<Vec<String>> {
        let mut names = Vec::new();
        for item in fs::read_dir(&self.path)? {
            let name = item?.file_name().to_string_lossy().into_owned();
            if self.is_own(&name) {
                names.push(name);
            }
        }
        Ok(names)
    }

    fn is_own(&self, name: &str) -> bool {
        let time = name
            .strip_suffix(ENCRYPTED_EXTENSION)
            .or_else(|| name.strip_suffix(EXTENSION))
            .and_then(|name| name.strip_prefix(&self.prefix));
        time.is_some_and(|time| {
            time.len() == "20261224T030000Z".len()
                && time
                    .bytes()
                    .all(|b| b.is_ascii_digit() || b"TZ".contains(&b))
        })
    }
}

/// Whether a folder can be read and holds a backup of any cluster. Blocks.
pub fn holds_backups(path: &Path) -> bool {
    let mut items = fs::read_dir(path).into_iter().flatten().flatten();
    items.any(|item| {
        let name = item.file_name().to_string_lossy().into_owned();
        name.ends_with(EXTENSION) || name.ends_with(ENCRYPTED_EXTENSION)
    })
}

/// Copies a file, encrypted if there are recipients.
fn copy(from: &Path, to: &mut PrivateFile, recipients: &[BackupRecipient]) -> io::Result<()> {
    let mut from = File::open(from)?;
    let mut to = BufWriter::with_capacity(1 << 20, to);
    if recipients.is_empty() {
        io::copy(&mut from, &mut to)?;
    } else {
        let keys = recipients.iter().map(BackupRecipient::as_recipient);
        let encryptor = age::Encryptor::with_recipients(keys).map_err(io::Error::other)?;
        let mut encrypted = encryptor.wrap_output(&mut to)?;
        io::copy(&mut from, &mut encrypted)?;
        encrypted.finish()?;
    }
    to.flush()
}

#[cfg(test)]
mod tests {
    use std::io::Read as _;

    use super::*;

    const MINUTE_MS: i64 = 60_000;

    #[test]
    fn only_old_backups_of_this_cluster_are_deleted() {
        let dir = tempfile::tempdir().expect("create a directory");
        let backup = dir.path().join("copy");
        fs::write(&backup, "all data").expect("write the backup");
        let path = dir.path().join("backups");
        let folder = BackupFolder::new(&path, "0123456789abcdef");
        let other = BackupFolder::new(&path, "fedcba9876543210");
        let write = |folder: &BackupFolder, minute: i64| {
            let (path, bytes) = folder
                .write(&backup, minute * MINUTE_MS, &[])
                .expect("write a backup");
            assert_eq!(bytes, 8);
            path
        };
        write(&other, 1);
        let written: Vec<PathBuf> = (1..=4).map(|minute| write(&folder, minute)).collect();
        let kept = "sojourn-01234567-my-own.backup";
        fs::write(path.join(kept), "").expect("write another file");
        let unfinished = [1, 0].map(|days| {
            let path = path.join(format!(".sojourn-01234567-20261224T030000Z.backup.{days}"));
            let file = File::create(&path).expect("create a file");
            let written = std::time::SystemTime::now() - UNFINISHED_AGE_MIN * 2 * days;
            file.set_modified(written).expect("set the time");
            path
        });
        folder.remove_old(2);
        assert_eq!(unfinished.map(|path| path.exists()), [false, true]);
        let exist: Vec<bool> = written.iter().map(|path| path.exists()).collect();
        assert_eq!(exist, [false, false, true, true]);
        assert_eq!(other.list().expect("list the folder").len(), 1);
        assert!(path.join(kept).exists());
    }

    #[test]
    fn encrypted_backup_opens_with_each_private_key() {
        let dir = tempfile::tempdir().expect("create a directory");
        let backup = dir.path().join("copy");
        fs::write(&backup, "all data").expect("write the backup");
        let keys = [age::pq::Identity::generate(), age::pq::Identity::generate()];
        let recipients = keys
            .each_ref()
            .map(|key| BackupRecipient::PostQuantum(key.to_public()));
        let folder = BackupFolder::new(dir.path(), "0123456789abcdef");
        let (path, _) = folder
            .write(&backup, 0, &recipients)
            .expect("write a backup");
        for key in keys {
            let file = File::open(&path).expect("open the file");
            let decryptor = age::Decryptor::new(file).expect("read the header");
            let mut text = String::new();
            decryptor
                .decrypt(std::iter::once(&key as &dyn age::Identity))
                .expect("find the key")
                .read_to_string(&mut text)
                .expect("decrypt the file");
            assert_eq!(text, "all data");
        }
    }

    #[test]
    fn missing_disk_is_not_replaced_by_a_folder() {
        let dir = tempfile::tempdir().expect("create a directory");
        let folder = BackupFolder::new(&dir.path().join("disk/backups"), "0123");
        let error = folder.write(Path::new("/dev/null"), 0, &[]);
        let error = error.expect_err("write a backup").to_string();
        assert!(
            error.contains("cannot write") && error.contains("hint: "),
            "{error}"
        );
        assert!(!dir.path().join("disk").exists());
    }
}
