//! Removal: records in the data directory that this node may no longer take part in its cluster.
//!
//! Its sessions are out of date and its id is never reused, so the file makes every later start
//! fail, until a new join token lets it begin again (`rejoin`).

use std::fmt;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use sojourn_base::error::{Error, Result};
use tokio::sync::watch;

/// The name of the file in the data directory.
pub(super) const REMOVAL_FILE: &str = "no-member";

/// Why a node may no longer take part.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Removal {
    /// An operator ran `cluster leave` on it.
    Left,
    /// An operator removed it from another node, or the leader did after a silence.
    Removed,
    /// Its data is a copy of that of a member which still runs.
    Cloned,
    /// It has applied writes that the leader lacks.
    Diverged,
    /// It lacks entries that it has acknowledged, and may have forgotten its votes.
    Outdated,
}

impl Removal {
    const ALL: [Self; 5] = [
        Self::Left,
        Self::Removed,
        Self::Cloned,
        Self::Diverged,
        Self::Outdated,
    ];

    /// The content of [`REMOVAL_FILE`]. A program takes any word that it does not know for `removed`.
    fn word(self) -> &'static str {
        match self {
            Self::Left => "left",
            Self::Removed => "removed",
            Self::Cloned => "cloned",
            Self::Diverged => "diverged",
            Self::Outdated => "outdated",
        }
    }
}

impl fmt::Display for Removal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Left => "this node left its cluster",
            Self::Removed => "this node was removed from its cluster",
            Self::Cloned => "this node is a clone: another machine with the same data directory is running",
            Self::Diverged => "this node has writes that the other voters have lost, probably because their disks were put back to a snapshot",
            Self::Outdated => "this node's directory is older than what this node has acknowledged, probably because its disk was put back to a snapshot",
        })
    }
}

impl From<Removal> for Error {
    fn from(removal: Removal) -> Self {
        let hint = match removal {
            Removal::Left => "start with a new join token, or with an empty data directory",
            Removal::Removed => {
                "to come back, start with a new join token, or with an empty data directory; if a successor has \
                 replaced this node, `sojourn status` on a member names it"
            }
            Removal::Cloned => {
                "join with an empty data directory and a new token; to use this machine in place of the other one, stop \
                 that one and delete the file no-member in this data directory"
            }
            Removal::Diverged => {
                "repeat every revocation since the snapshot: disabled users, sessions, tokens, passwords, groups and \
                 access rules; then move this data directory away and keep it, because it has the lost writes, and \
                 start with an empty one and a new join token"
            }
            Removal::Outdated => {
                "start with an empty data directory and a new join token; the new node replaces this one"
            }
        };
        Self::Conflict(format!("{removal}\nhint: {hint}").into())
    }
}

/// Checks that the node in `dir` was not removed from its cluster.
///
/// # Errors
/// `Conflict` if it has left or was removed; `Internal` when the disk fails.
pub fn check_not_removed(dir: &Path) -> Result<()> {
    match fs::read_to_string(dir.join(REMOVAL_FILE)) {
        Ok(text) => {
            let mut all = Removal::ALL.into_iter();
            let known = all.find(|removal| removal.word() == text.trim());
            Err(known.unwrap_or(Removal::Removed).into())
        }
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(e) => Err(Error::internal(REMOVAL_FILE, e)),
    }
}

/// Records the removal of this node once, and notifies the tasks that wait for it.
pub struct RemovalNotice {
    dir: PathBuf,
    is_leaving: AtomicBool,
    /// Held while the removal is written.
    record_lock: Mutex<()>,
    removal: watch::Sender<Option<Removal>>,
}

impl RemovalNotice {
    /// A notice for the node in `dir`, which is still a member.
    pub fn new(dir: &Path) -> Arc<Self> {
        Arc::new(Self {
            dir: dir.to_owned(),
            is_leaving: AtomicBool::new(false),
            record_lock: Mutex::new(()),
            removal: watch::Sender::new(None),
        })
    }

    /// Sets whether this node has asked to leave. A removal is then recorded as [`Removal::Left`].
    pub fn set_leaving(&self, is_leaving: bool) {
        self.is_leaving.store(is_leaving, Ordering::Release);
    }

    /// Writes the removal to disk, then notifies the waiting tasks. Further calls do nothing.
    pub async fn record(self: &Arc<Self>) {
        let removal = if self.is_leaving.load(Ordering::Acquire) {
            Removal::Left
        } else {
            Removal::Removed
        };
        self.record_as(removal).await;
    }

    /// The same, for a known cause.
    pub async fn record_as(self: &Arc<Self>, removal: Removal) {
        let notice = self.clone();
        // the task fails only if the process is ending
        let _ = tokio::task::spawn_blocking(move || notice.record_blocking(removal)).await;
    }

    fn record_blocking(&self, removal: Removal) {
        let _guard = self.record_lock.lock();
        if self.removal.borrow().is_some() {
            return;
        }
        tracing::warn!("{removal}");
        // written first, because a notified task may end the process
        if let Err(e) = self.write(removal) {
            tracing::error!(
                error = %e,
                "the removal of this node could not be written to disk; hint: empty its data directory before a restart"
            );
        }
        self.removal.send_replace(Some(removal));
    }

    fn write(&self, removal: Removal) -> io::Result<()> {
        let path = self.dir.join(REMOVAL_FILE);
        fs::write(&path, format!("{}\n", removal.word()))?;
        File::open(&path)?.sync_all()?;
        File::open(&self.dir)?.sync_all()
    }

    pub fn is_recorded(&self) -> bool {
        self.removal.borrow().is_some()
    }

    /// Waits until this node is no longer a member.
    pub async fn wait(&self) -> Removal {
        let mut notified = self.removal.subscribe();
        loop {
            if let Some(removal) = *notified.borrow_and_update() {
                return removal;
            }
            // cannot fail: `self` owns the sender
            let _ = notified.changed().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn first_removal_is_kept_and_prevents_start() {
        for (is_leaving, removal) in [(true, Removal::Left), (false, Removal::Removed)] {
            let dir = tempfile::tempdir().expect("create a directory");
            check_not_removed(dir.path()).expect("check a member");
            let notice = RemovalNotice::new(dir.path());
            notice.set_leaving(is_leaving);
            notice.record().await;
            notice.set_leaving(!is_leaving);
            notice.record().await;
            assert_eq!(notice.wait().await, removal);
            let error = check_not_removed(dir.path())
                .expect_err("check a removed node")
                .to_string();
            assert!(
                error.starts_with(&removal.to_string()) && error.contains("hint: "),
                "{error}"
            );
        }
    }

    #[test]
    fn removal_is_written_before_tasks_are_notified() {
        use rustix::fs::{CWD, FileType, Mode, mknodat};

        let dir = tempfile::tempdir().expect("create a directory");
        let path = dir.path().join(REMOVAL_FILE);
        // writing to a pipe blocks until it is read
        mknodat(CWD, &path, FileType::Fifo, Mode::RUSR | Mode::WUSR, 0).expect("create a pipe");
        let notice = RemovalNotice::new(dir.path());
        std::thread::scope(|threads| {
            let recording = threads.spawn(|| notice.record_blocking(Removal::Removed));
            let _reader = File::open(&path).expect("open the pipe for reading");
            // the fsync opens the pipe for reading, and blocks until there is a writer again
            let notified = *notice.removal.borrow();
            let _writer = File::options()
                .write(true)
                .open(&path)
                .expect("open the pipe for writing");
            recording.join().expect("record the removal");
            assert_eq!(notified, None);
        });
        assert_eq!(*notice.removal.borrow(), Some(Removal::Removed));
    }
}
