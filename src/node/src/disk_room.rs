//! Disk room: a node on a full disk waits until there is room.
//!
//! Nothing is retried on open files after a failed write. The node that failed has ended, and this
//! start reads the files again.

use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::time::Duration;

use rustix::fs::{FallocateFlags, fallocate, statvfs};
use rustix::io::Errno;
use sojourn_base::error::{Error, Hinted, is_disk_full};
use sojourn_base::limits::START_ROOM_BYTES;

use super::{NodeProgress, NodeStage};

const CHECK_INTERVAL: Duration = Duration::from_secs(1);
const REMEDY: &str = "delete other files there, or enlarge the disk or the quota; or stop the node, and move its whole \
                      data directory to a larger disk. Delete none of its own files";

/// The error with which a node ends after its log has failed.
///
/// The cause may hide a full disk: the first to report a failure may be a reader of a file that a
/// failed write has closed, or a task that has ended.
pub fn log_failure(cause: &io::Error, data: &Path) -> Error {
    let why = Hinted::parse(cause).or_hint(format!("check the disk under {}", data.display()));
    if is_disk_full(cause) || has_room(data) {
        return Error::from_io(cause, format!("the log failed: {why}"));
    }
    Error::DiskFull(format!("the log failed: the disk is full, and {why}"))
}

/// Returns when the data directory has room for a start.
pub async fn wait_for_room(data: &Path, progress: &NodeProgress) {
    if has_room(data) {
        return;
    }
    let room_mb = START_ROOM_BYTES >> 20;
    progress.set(
        NodeStage::Waiting,
        format!("it waits for {room_mb} MB of free disk space"),
    );
    progress.set_remedy(REMEDY);
    tracing::error!(
        data = %data.display(),
        "the disk is full; the node starts as soon as {room_mb} MB are free; hint: {REMEDY}"
    );
    while !has_room(data) {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
    tracing::info!(data = %data.display(), "the disk has room again");
}

/// Whether [`START_ROOM_BYTES`] can be reserved. Any other failure counts as room: the start will name
/// it.
fn has_room(data: &Path) -> bool {
    match reserve(&data.join("room.partial")) {
        Ok(()) => true,
        // not every file system can reserve space
        Err(Errno::OPNOTSUPP) => statvfs(data).map_or(true, |disk| {
            disk.f_bavail.saturating_mul(disk.f_frsize) >= START_ROOM_BYTES
        }),
        Err(e) => !matches!(e, Errno::NOSPC | Errno::DQUOT),
    }
}

/// Reserves the space in a file without a name, so that a killed process leaves nothing.
fn reserve(path: &Path) -> Result<(), Errno> {
    let to_errno = |e: io::Error| Errno::from_io_error(&e).unwrap_or(Errno::IO);
    let file = File::create(path).map_err(to_errno)?;
    fs::remove_file(path).map_err(to_errno)?;
    fallocate(&file, FallocateFlags::empty(), 0, START_ROOM_BYTES)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn full_disks_and_quotas_are_recognised() {
        let dir = tempfile::tempdir().expect("create a directory");
        for full in [Errno::NOSPC, Errno::DQUOT] {
            let error = log_failure(&full.into(), dir.path());
            assert!(matches!(error, Error::DiskFull(_)), "{error:?}");
        }
        for other in [
            Errno::IO.into(),
            io::Error::other("no permission\nhint: or is it that the disk is full?"),
            io::Error::other("/srv/disk is full/log.redb: no permission"),
        ] {
            let error = log_failure(&other, dir.path());
            assert!(matches!(error, Error::Internal(_)), "{error:?}");
            assert_eq!(error.to_string().matches("hint: ").count(), 1, "{error}");
        }
    }

    #[test]
    fn reserved_space_is_free_afterwards() {
        let dir = tempfile::tempdir().expect("create a directory");
        assert!(
            has_room(dir.path())
                && fs::read_dir(dir.path())
                    .expect("list the directory")
                    .next()
                    .is_none()
        );
        assert!(
            has_room(&dir.path().join("missing")),
            "only a full disk is waited for"
        );
    }
}
