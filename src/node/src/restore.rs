//! Restore: fills an empty data directory from a backup, as a new cluster of one.
//!
//! The whole backup is checked before any of it is used. A backup that arrives through a pipe is
//! first copied into the data directory, because it is read more than once. If the node's file has apps or rules, the
//! restore tries the `first_start` on a copy, to see whether an operator must choose between them and the backup's.

use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Read, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, lchown};
use std::path::Path;

use rustix::process::geteuid;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_identity::restore::{RestoreOptions, RestoreReport};
use sojourn_store::state::files::parent_of;
use sojourn_store::state::snapshot;

use super::data_dir::{DataDir, temp_backup_path};
use super::dev::marker;
use super::first_start::{FirstStart, try_first_start};
use super::settings::restored::{self, RestoredAccess};

/// How many changes of access a refusal lists.
const CHANGES_MAX: usize = 50;

#[derive(Default)]
pub struct RestoreRequest {
    pub options: RestoreOptions,
    /// The configuration with which the node will start. With it, the restore tries that start on a copy.
    pub config: Option<Config>,
    pub access: Option<RestoredAccess>,
    /// Whether nobody will start the result, so that a missing choice of `access` is no error.
    pub is_dry_run: bool,
}

impl From<RestoreOptions> for RestoreRequest {
    fn from(options: RestoreOptions) -> Self {
        Self {
            options,
            ..Self::default()
        }
    }
}

pub struct RestoreOutcome {
    pub report: RestoreReport,
    /// `None` if the request has no configuration.
    pub first_start: Option<FirstStart>,
}

/// A backup that comes through a pipe.
pub struct BackupStream {
    /// Where it comes from, for messages.
    pub name: String,
    pub bytes: Box<dyn Read>,
}

/// Restores a backup into an empty data directory, as a new cluster. `progress` receives the bytes
/// done and the total.
///
/// # Errors
/// `Conflict` if the directory is not empty, or an operator must choose the `access`;
/// `BadRequest` if the file is not a complete backup;
/// `Internal`.
pub fn restore(
    file: &Path,
    data: &Path,
    request: &RestoreRequest,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoreOutcome> {
    let unreadable =
        |why: String| invalid_backup(&format!("cannot read {}: {why}", file.display()));
    let backup = fs::metadata(file).map_err(|e| {
        Error::BadRequest(
            format!(
                "cannot read {}: {e}\nhint: check the path, and who may read the file",
                file.display()
            )
            .into(),
        )
    })?;
    if !backup.is_file() {
        return Err(unreadable("it is not a file".into()));
    }
    progress(0, backup.len());
    let outcome = restore_into(&open_empty(data)?, file, data, request)?;
    progress(backup.len(), backup.len());
    Ok(outcome)
}

/// Like [`restore`], for a backup that comes through a pipe.
///
/// # Errors
/// Those of [`restore`].
pub fn restore_stream(
    backup: BackupStream,
    data: &Path,
    request: &RestoreRequest,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoreOutcome> {
    let directory = open_empty(data)?;
    let name = backup.name.clone();
    let copy = temp_backup_path(data);
    let copied = copy_stream(backup, &copy, progress);
    let restored = copied.and_then(|()| restore_into(&directory, &copy, data, request));
    // if it stays, the next start removes it
    let _ = fs::remove_file(&copy);
    restored.map_err(|e| match e {
        Error::BadRequest(why) => Error::BadRequest(
            why.to_string()
                .replace(&copy.display().to_string(), &name)
                .into(),
        ),
        e => e,
    })
}

fn open_empty(data: &Path) -> Result<DataDir> {
    let is_created_by_root = geteuid().is_root() && !data.exists();
    let directory = DataDir::open(data)?;
    if is_created_by_root {
        // the node usually runs as the owner of the volume around it
        let parent = fs::metadata(parent_of(data));
        let given = parent.and_then(|parent| lchown(data, Some(parent.uid()), Some(parent.gid())));
        given.map_err(|error| {
            let hint = "restore as the user that runs the node";
            Error::Internal(format!(
                "cannot change the owner of {}: {error}\nhint: {hint}",
                data.display()
            ))
        })?;
    }
    if directory.is_new() {
        return Ok(directory);
    }
    Err(Error::Conflict(
        format!(
            "{} is not empty\nhint: restore into a new directory",
            data.display()
        )
        .into(),
    ))
}

fn restore_into(
    directory: &DataDir,
    file: &Path,
    data: &Path,
    request: &RestoreRequest,
) -> Result<RestoreOutcome> {
    snapshot::verify(file).map_err(|e| match e.kind() {
        // a newer version wrote the file, which is not damaged
        ErrorKind::Unsupported => Error::BadRequest(e.to_string().into()),
        _ => invalid_backup(&e.to_string()),
    })?;
    marker::check_backup(file)?;
    directory.begin_restore()?;
    let report = sojourn_raft::restore(file, data, |state| {
        restored::mark(data, state, request.access)?;
        Ok(RestoreReport {
            sites: sojourn_raft::list_learners(file, state)?,
            ..request.options.apply_to(state)?
        })
    })?;
    let first_start = check_first_start(directory, data, request);
    match &first_start {
        Ok(_) => directory.end_restore()?,
        Err(_) => directory.undo_restore()?,
    }
    Ok(RestoreOutcome {
        report,
        first_start: first_start?,
    })
}

/// Tries the first start on a copy of the restored files, and fails if an operator must choose the access.
///
/// Copying them takes far less time than restoring the backup a second time.
fn check_first_start(
    directory: &DataDir,
    data: &Path,
    request: &RestoreRequest,
) -> Result<Option<FirstStart>> {
    let Some(config) = request.config.clone() else {
        return Ok(None);
    };
    let copy = temp_backup_path(data);
    let copied = directory.copy_restored(&copy);
    let start = copied.and_then(|()| try_first_start(config, &copy));
    // if it stays, the next start removes it
    let _ = fs::remove_dir_all(&copy);
    let start = start?;
    if !request.is_dry_run {
        check_choice(&start, request.access)?;
    }
    Ok(Some(start))
}

fn check_choice(start: &FirstStart, access: Option<RestoredAccess>) -> Result<()> {
    let Some(mut refusal) = start.find_refusal(access) else {
        return Ok(());
    };
    let changes = start.describe_file();
    if !changes.is_empty() {
        refusal.message += "; with the file:";
    }
    for change in changes.iter().take(CHANGES_MAX) {
        refusal.message += &format!("\n  - {change}");
    }
    if changes.len() > CHANGES_MAX {
        refusal.message += "\n  - and more, which --dry-run lists";
    }
    Err(Error::Conflict(refusal.for_terminal().into()))
}

fn copy_stream(
    mut backup: BackupStream,
    copy: &Path,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<()> {
    let unwritable = |e| {
        Error::Internal(format!(
            "cannot write {}: {e}\nhint: is the disk full?",
            copy.display()
        ))
    };
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(copy)
        .map_err(unwritable)?;
    let mut buffer = vec![0; 64 << 10];
    let mut done = 0;
    loop {
        let read = match backup.bytes.read(&mut buffer) {
            Ok(0) => return Ok(()),
            Ok(read) => read,
            Err(e) if e.kind() == ErrorKind::Interrupted => continue,
            Err(e) => return Err(invalid_backup(&format!("cannot read {}: {e}", backup.name))),
        };
        file.write_all(&buffer[..read]).map_err(unwritable)?;
        done += read as u64;
        // nobody knows the total yet
        progress(done, done);
    }
}

fn invalid_backup(why: &str) -> Error {
    Error::BadRequest(
        format!("{why}\nhint: name a complete, unchanged file that `sojourn backup` wrote").into(),
    )
}
