//! Data directory: everything that a node stores, used by one process at a time.
//!
//! The lock is on the directory itself; the system releases it when the process ends, also after
//! `kill -9`. The process that gets the lock deletes temporary backups of a killed one. Other
//! modules clean up their own files.
//!
//! Opening comes before every read of a file, so that the node builds only on what the disk has,
//! not on what the kernel remembers of writes that failed.

use std::ffi::CStr;
use std::fs::{self, File};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use rustix::fs::{Access, FlockOperation, access, flock};
use rustix::io::Errno;
use rustix::process::geteuid;
use sojourn_base::config::Secret;
use sojourn_base::error::{Error, Result};
use sojourn_base::{limits, random};
use sojourn_store::state::files::{
    create_directories, forget_cached_pages, give_contents_to_owner, sync_directory,
    write_private_file,
};

/// Exists while a restore fills the directory, so that no node starts on a partial state.
const RESTORE_MARKER: &str = "restore-unfinished";
/// Every new ext4 disk has this directory, for files that a repair finds. Only root may read them.
const LOST_AND_FOUND: &CStr = c"lost+found";

pub struct DataDir {
    path: PathBuf,
    is_new: bool,
    /// The directory itself. It is locked as long as it is open.
    lock: File,
}

impl DataDir {
    /// Creates the directory (mode 0700) if necessary, and locks it.
    ///
    /// # Errors
    /// The directory cannot be created or written, another process uses it, or a restore into it
    /// was interrupted.
    pub fn open(path: &Path) -> Result<Self> {
        let failed = |e: io::Error| open_error(path, &e);
        create_directories(path).map_err(failed)?;
        let lock = File::open(path).map_err(failed)?;
        flock(&lock, FlockOperation::NonBlockingLockExclusive).map_err(|cause| {
            let holder = if cause == Errno::WOULDBLOCK {
                find_lock_holder(&lock)
            } else {
                None
            };
            lock_error(path, cause, holder)
        })?;
        access(path, Access::WRITE_OK | Access::EXEC_OK).map_err(|cause| failed(cause.into()))?;
        forget_cached_pages(path).map_err(failed)?;
        if path.join(RESTORE_MARKER).try_exists().map_err(failed)? {
            return Err(Error::Internal(format!(
                "a restore into {} did not finish\nhint: delete the contents of this directory and restore again",
                path.display()
            )));
        }
        remove_temp_backups(path).map_err(failed)?;
        let is_new = is_empty(path).map_err(failed)?;
        Ok(Self {
            path: path.to_owned(),
            is_new,
            lock,
        })
    }

    /// Whether the directory was empty when it was opened, like a new disk.
    pub fn is_new(&self) -> bool {
        self.is_new
    }

    /// Whether a file of this name exists.
    ///
    /// # Errors
    /// The directory cannot be read.
    pub fn has_file(&self, name: &str) -> Result<bool> {
        let path = self.path.join(name);
        path.try_exists().map_err(|e| file_error(&path, &e))
    }

    /// Marks the directory as incomplete, durably.
    ///
    /// # Errors
    /// The mark cannot be written.
    pub fn begin_restore(&self) -> Result<()> {
        self.sync_after(
            File::create(self.path.join(RESTORE_MARKER)).and_then(|file| file.sync_all()),
        )
    }

    /// Gives the files to the directory's owner if root restores, and removes the mark: the
    /// directory is complete.
    ///
    /// # Errors
    /// The owner cannot be changed, or the mark cannot be removed.
    pub fn end_restore(&self) -> Result<()> {
        let given = if geteuid().is_root() {
            give_contents_to_owner(&self.lock, LOST_AND_FOUND)
        } else {
            Ok(())
        };
        self.sync_after(given.and_then(|()| fs::remove_file(self.path.join(RESTORE_MARKER))))
    }

    /// Copies what a restore has written into the new directory `target`.
    ///
    /// # Errors
    /// The copy cannot be written.
    pub fn copy_restored(&self, target: &Path) -> Result<()> {
        let copied = list_restored(&self.path).and_then(|paths| copy_into(&paths, target));
        copied.map_err(|e| {
            let message = format!("{}: {e}\nhint: is the disk full?", target.display());
            Error::from_io(&e, message)
        })
    }

    /// Deletes what a restore has written, and then its mark: the directory is empty again.
    ///
    /// # Errors
    /// A file cannot be deleted. The mark stays then.
    pub fn undo_restore(&self) -> Result<()> {
        self.sync_after(remove_restored(&self.path))?;
        self.sync_after(fs::remove_file(self.path.join(RESTORE_MARKER)))
    }

    /// Syncs the directory, so that the change survives a power failure.
    fn sync_after(&self, change: io::Result<()>) -> Result<()> {
        let synced = change.and_then(|()| sync_directory(&self.path));
        synced.map_err(|e| {
            Error::from_io(
                &e,
                format!("{}: {e}\nhint: is the disk full?", self.path.display()),
            )
        })
    }

    /// The cluster's secret.
    ///
    /// # Errors
    /// The file cannot be read.
    pub fn read_secret(&self) -> Result<String> {
        let path = self.path.join("secret");
        let read = fs::read_to_string(&path).map(|secret| secret.trim().to_owned());
        read.map_err(|e| file_error(&path, &e))
    }

    /// Stores the cluster's secret: `configured`, or a new one if the directory has none.
    ///
    /// # Errors
    /// The file cannot be written, or it contains a secret other than `configured`.
    pub fn store_secret(&self, configured: Option<&Secret>) -> Result<()> {
        let path = self.path.join("secret");
        // a byte-order mark in the file of the settings may have come with the secret; in the
        // settings, it does not count
        let stored = fs::read_to_string(&path)
            .map(|stored| stored.trim_start_matches('\u{feff}').to_owned());
        match (stored, configured) {
            (Ok(stored), Some(configured))
                if stored.trim() != configured.expose()
                    && sojourn_raft::was_cluster_secret(&self.path, configured.expose()) =>
            {
                Err(Error::Internal(format!(
                    "{} contains a newer secret than the settings\nhint: the cluster's secret was rotated; take it out \
                     of the settings",
                    path.display()
                )))
            }
            (Ok(stored), Some(configured)) if stored.trim() != configured.expose() => {
                Err(Error::Internal(format!(
                    "{} contains another secret than the settings\nhint: take `secret` out of the settings; it is changed \
                 with `sojourn cluster rotate-secret`",
                    path.display()
                )))
            }
            (Ok(stored), _) if stored.trim().len() < limits::SECRET_BYTES_MIN => {
                Err(Error::Internal(format!(
                    "{} is damaged: it is too short\nhint: copy the file from another node, or from your own copy",
                    path.display()
                )))
            }
            (Ok(_), _) => Ok(()),
            (Err(e), _) if e.kind() != io::ErrorKind::NotFound => Err(file_error(&path, &e)),
            (Err(_), configured) => {
                let secret = configured
                    .map_or_else(random::token::<32>, |secret| secret.expose().to_owned());
                // atomic: an empty file after a crash would be taken for the secret
                write_private_file(&path, format!("{secret}\n").as_bytes())
                    .map_err(|e| file_error(&path, &e))
            }
        }
    }
}

fn file_error(path: &Path, e: &io::Error) -> Error {
    Error::from_io(
        e,
        format!("{}: {e}\nhint: check the data directory", path.display()),
    )
}

/// The path of a temporary backup. Dropping it deletes the file; a reader that has it open can
/// continue.
pub struct TempBackup(PathBuf);

impl TempBackup {
    /// A new path in the data directory.
    pub fn new(data: &Path) -> Self {
        Self(temp_backup_path(data))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }
}

impl Drop for TempBackup {
    fn drop(&mut self) {
        match fs::remove_file(&self.0) {
            Err(e) if e.kind() != io::ErrorKind::NotFound => {
                tracing::warn!(file = %self.0.display(), error = %e, "cannot delete a temporary backup");
            }
            _ => {}
        }
    }
}

/// A new path for a temporary backup, or for the directory in which a command checks one.
///
/// In a data directory, the next start or restore deletes it if nobody else does.
pub fn temp_backup_path(data: &Path) -> PathBuf {
    data.join(format!("backup-{}.partial", random::token::<6>()))
}

fn is_temp_backup(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str());
    name.is_some_and(|name| name.starts_with("backup-") && name.ends_with(".partial"))
}

fn remove_temp_backups(data: &Path) -> io::Result<()> {
    for item in fs::read_dir(data)? {
        let path = item?.path();
        if !is_temp_backup(&path) {
            continue;
        }
        if !path.is_dir() {
            fs::remove_file(&path)?;
        } else if let Err(e) = fs::remove_dir_all(&path) {
            // root may have run the check, which must not keep the node from starting
            tracing::warn!(directory = %path.display(), error = %e, "cannot delete what a check of a backup has left");
        }
    }
    Ok(())
}

/// The files and directories that a restore has written into `data`, which was empty before.
fn list_restored(data: &Path) -> io::Result<Vec<PathBuf>> {
    let mut paths = list_contents(data)?;
    paths.retain(|path| {
        let name = path.file_name().unwrap_or_default().as_bytes();
        let others = [LOST_AND_FOUND.to_bytes(), RESTORE_MARKER.as_bytes()];
        !others.contains(&name) && !is_temp_backup(path)
    });
    Ok(paths)
}

fn remove_restored(data: &Path) -> io::Result<()> {
    for path in list_restored(data)? {
        if path.is_dir() {
            fs::remove_dir_all(&path)?;
        } else {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// Creates the directory `target`, and copies these files and directories into it.
fn copy_into(paths: &[PathBuf], target: &Path) -> io::Result<()> {
    create_directories(target)?;
    for path in paths {
        let copy = target.join(path.file_name().unwrap_or_default());
        if path.is_dir() {
            copy_into(&list_contents(path)?, &copy)?;
        } else {
            fs::copy(path, &copy)?;
        }
    }
    Ok(())
}

fn list_contents(directory: &Path) -> io::Result<Vec<PathBuf>> {
    let items = fs::read_dir(directory)?;
    items.map(|item| item.map(|item| item.path())).collect()
}

/// Whether a directory is as empty as a new disk.
fn is_empty(data: &Path) -> io::Result<bool> {
    for item in fs::read_dir(data)? {
        if item?.file_name().as_bytes() != LOST_AND_FOUND.to_bytes() {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Explains to the operator why the directory cannot be used.
fn open_error(path: &Path, e: &io::Error) -> Error {
    let hint = match e.kind() {
        io::ErrorKind::ReadOnlyFilesystem => {
            "mount it for writing; Linux makes a file system read-only after a disk error, so check the disk first"
        }
        io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => "make room on this disk",
        io::ErrorKind::PermissionDenied => &permission_hint(path),
        io::ErrorKind::AlreadyExists | io::ErrorKind::NotADirectory => {
            "this user must be allowed to write there"
        }
        _ => "check the disk",
    };
    Error::from_io(
        e,
        format!(
            "cannot open the data directory {}: {e}\nhint: {hint}",
            path.display()
        ),
    )
}

fn permission_hint(path: &Path) -> String {
    let user = geteuid().as_raw();
    let owner = fs::metadata(path)
        .map(|directory| format!(", and the directory belongs to user {}", directory.uid()));
    format!(
        "this user must be allowed to write there: the node runs as user {user}{}; as root, create the directory if \
         necessary, and run `chown -R {user} {}`",
        owner.unwrap_or_default(),
        path.display()
    )
}

/// The name of the directory's file system, if it is one that a deploy or a reboot usually discards.
pub fn find_temporary_file_system(path: &Path) -> Option<&'static str> {
    // the numbers of statfs(2)
    match rustix::fs::statfs(path).ok()?.f_type {
        0x794c_7630 => Some("overlayfs"),
        0x0102_1994 => Some("tmpfs"),
        _ => None,
    }
}

/// Explains to the operator why the directory could not be locked.
fn lock_error(path: &Path, cause: Errno, holder: Option<String>) -> Error {
    let path = path.display();
    Error::Internal(match cause {
        Errno::WOULDBLOCK => {
            let holder = holder.unwrap_or_else(|| "another process".into());
            format!(
                "data directory {path} is in use by {holder}\nhint: stop it, or choose another directory with --data"
            )
        }
        // NFS returns EBADF, because its locks need a file that is open for writing
        Errno::OPNOTSUPP | Errno::NOSYS | Errno::NOLCK | Errno::BADF | Errno::INVAL => format!(
            "data directory {path} cannot be locked: {cause}\nhint: its file system does not support locks; use a \
             local disk"
        ),
        _ => {
            format!(
                "data directory {path} cannot be locked: {cause}\nhint: check the disk and the owner of the directory"
            )
        }
    })
}

/// The process that holds the lock on this file, from `/proc/locks` (proc(5)). `None` if it is not
/// listed: across containers, and on file systems that show another device there.
fn find_lock_holder(file: &File) -> Option<String> {
    let status = rustix::fs::fstat(file).ok()?;
    let major = rustix::fs::major(status.st_dev);
    let minor = rustix::fs::minor(status.st_dev);
    let inode = format!("{major:02x}:{minor:02x}:{}", status.st_ino);
    let locks = fs::read_to_string("/proc/locks").ok()?;
    let pid = locks
        .lines()
        .find_map(|line| parse_lock_holder(line, &inode))?;
    let name = fs::read_to_string(format!("/proc/{pid}/comm")).unwrap_or_default();
    Some(match name.trim() {
        "" => format!("process {pid}"),
        name => format!("process {pid} ({name})"),
    })
}

/// The process id in a line of `/proc/locks` such as
/// `7: FLOCK  ADVISORY  WRITE 4711 fe:01:1234 0 EOF`, if it is a held lock on this inode.
fn parse_lock_holder(line: &str, inode: &str) -> Option<u32> {
    let mut words = line.split_whitespace().skip(1);
    let kind = words.next()?;
    let pid = words.nth(2)?;
    let locked_inode = words.next()?;
    if kind == "FLOCK" && locked_inode == inode {
        pid.parse().ok().filter(|pid| *pid > 0)
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(path: &Path) -> String {
        DataDir::open(path)
            .map(drop)
            .expect_err("open an unusable directory")
            .to_string()
    }

    #[test]
    fn interrupted_check_does_not_block_a_restore() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let left = temp_backup_path(dir.path());
        fs::create_dir(&left).expect("create the directory of a check");
        fs::write(left.join("secret"), "secret").expect("write a file");
        let opened = DataDir::open(dir.path()).unwrap_or_else(|e| panic!("{e}"));
        assert!(opened.is_new());
        assert!(!left.exists());
    }

    #[test]
    fn restore_can_be_copied_and_undone() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let data = dir.path();
        fs::create_dir(data.join("lost+found")).expect("create the directory of a new disk");
        let opened = DataDir::open(data).expect("open the directory");
        opened.begin_restore().expect("begin the restore");
        fs::create_dir(data.join("snapshots")).expect("create a directory");
        fs::write(data.join("snapshots/1"), "state").expect("write a file");

        let copy = temp_backup_path(data);
        opened.copy_restored(&copy).expect("copy the restore");
        let copied = list_contents(&copy).expect("list the copy");
        assert_eq!(copied, [copy.join("snapshots")]);
        assert!(copy.join("snapshots/1").is_file());
        fs::remove_dir_all(&copy).expect("delete the copy");

        opened.undo_restore().expect("undo the restore");
        let left = list_contents(data).expect("list the directory");
        assert_eq!(left, [data.join("lost+found")]);
    }

    #[test]
    fn error_names_process_that_holds_lock() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let path = dir.path().join("node");
        let _locked = DataDir::open(&path).unwrap_or_else(|e| panic!("{e}"));
        let why = refusal(&path);
        assert!(
            why.starts_with(&format!("data directory {} is in use by ", path.display())),
            "{why}"
        );
        assert!(why.contains("hint: stop it"), "{why}");
        // some file systems show another device there than in `stat`; then no process is named
        let own_process = format!("process {} (", std::process::id());
        assert!(
            why.contains(&own_process) || why.contains("another process"),
            "{why}"
        );
    }

    #[test]
    fn missing_lock_support_is_distinguished_from_running_node() {
        let message = |cause| lock_error(Path::new("/d"), cause, None).to_string();
        assert!(message(Errno::WOULDBLOCK).contains("in use by another process"));
        for (cause, hint) in [
            (Errno::OPNOTSUPP, "a local disk"),
            (Errno::NOLCK, "a local disk"),
            (Errno::BADF, "a local disk"),
            (Errno::IO, "hint: check the disk"),
        ] {
            let why = message(cause);
            assert!(
                why.contains("cannot be locked") && why.contains(hint) && !why.contains("in use"),
                "{why}"
            );
        }
    }

    #[test]
    fn file_as_data_directory_is_refused() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let file = dir.path().join("file");
        fs::write(&file, "x").expect("write the file");
        let why = refusal(&file);
        assert!(
            why.contains("File exists") && why.contains("hint: ") && !why.contains("in use"),
            "{why}"
        );
    }

    #[test]
    fn lock_holder_is_parsed_only_for_held_locks() {
        let line = "7: FLOCK  ADVISORY  WRITE 4711 fe:01:1234 0 EOF";
        assert_eq!(parse_lock_holder(line, "fe:01:1234"), Some(4711));
        assert_eq!(parse_lock_holder(line, "fe:01:123"), None);
        assert_eq!(
            parse_lock_holder(&line.replace("4711", "0"), "fe:01:1234"),
            None,
            "of another container"
        );
        assert_eq!(
            parse_lock_holder(&line.replace("FLOCK", "POSIX"), "fe:01:1234"),
            None
        );
        assert_eq!(
            parse_lock_holder(&line.replace("7:", "7: ->"), "fe:01:1234"),
            None,
            "it waits"
        );
        assert_eq!(parse_lock_holder("", "fe:01:1234"), None);
    }

    #[test]
    fn new_disk_is_an_empty_directory() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let is_new = || {
            DataDir::open(dir.path())
                .expect("open the directory")
                .is_new()
        };
        fs::create_dir(dir.path().join("lost+found")).expect("create a directory");
        fs::write(temp_backup_path(dir.path()), "x").expect("write the file");
        assert!(is_new(), "killed processes leave temporary backups");
        fs::write(dir.path().join("mine"), "x").expect("write the file");
        assert!(!is_new());
    }

    #[test]
    fn error_tells_disk_from_permissions() {
        let hint = |kind: io::ErrorKind| open_error(Path::new("/d"), &kind.into()).to_string();
        assert!(hint(io::ErrorKind::ReadOnlyFilesystem).contains("check the disk first"));
        assert!(hint(io::ErrorKind::StorageFull).contains("make room"));
        assert!(hint(io::ErrorKind::PermissionDenied).contains("this user must be allowed"));
    }

    #[test]
    fn open_removes_temporary_backups_unless_locked() {
        let dir = tempfile::tempdir().expect("create a temporary directory");
        let temporary = temp_backup_path(dir.path());
        let other = dir.path().join("backup-of-mine");
        [&temporary, &other]
            .iter()
            .for_each(|path| fs::write(path, "x").expect("write the file"));
        let directory = DataDir::open(dir.path()).expect("open the directory");
        assert!(!directory.is_new() && !temporary.exists() && other.exists());
        fs::write(&temporary, "x").expect("write the file");
        assert!(DataDir::open(dir.path()).is_err() && temporary.exists());
    }
}
