//! Restore: fills an empty data directory from a backup, as a new cluster of one.
//!
//! The whole backup is checked before any of it is used. A backup that arrives through a pipe is
//! first copied into the data directory, because it is read more than once.

use std::fs::{self, OpenOptions};
use std::io::{ErrorKind, Read, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, lchown};
use std::path::Path;
use std::sync::Arc;

use rustix::process::geteuid;
use sojourn_base::clock::SystemClock;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, Result};
use sojourn_base::listen::Handover;
use sojourn_base::random;
use sojourn_identity::restore::{RestoreOptions, RestoreReport};
use sojourn_identity::settings::AccessChange;
use sojourn_identity::{Identity, IdentitySettings};
use sojourn_raft::RaftLog;
use sojourn_store::jobs::hold;
use sojourn_store::state::files::parent_of;
use sojourn_store::state::snapshot;

use super::data_dir::{DataDir, temp_backup_path};
use super::dev::marker;
use super::settings::restored;
use super::{JoinOptions, NodeProgress, Tuning, migrate, open_state, raft_settings};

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
/// `Conflict` if the directory is not empty; `BadRequest` if the file is not a complete backup;
/// `Internal`.
pub fn restore(
    file: &Path,
    data: &Path,
    options: &RestoreOptions,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoreReport> {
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
    let report = restore_into(&open_empty(data)?, file, data, options)?;
    progress(backup.len(), backup.len());
    Ok(report)
}

/// Like [`restore`], for a backup that comes through a pipe.
///
/// # Errors
/// Those of [`restore`].
pub fn restore_stream(
    backup: BackupStream,
    data: &Path,
    options: &RestoreOptions,
    progress: &mut dyn FnMut(u64, u64),
) -> Result<RestoreReport> {
    let directory = open_empty(data)?;
    let name = backup.name.clone();
    let copy = temp_backup_path(data);
    let copied = copy_stream(backup, &copy, progress);
    let restored = copied.and_then(|()| restore_into(&directory, &copy, data, options));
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

/// What the first start after a restore does.
pub struct FirstStart {
    pub changes: Vec<AccessChange>,
    /// Why the cluster will be held as a copy, and what that means.
    pub hold: Option<String>,
}

/// Does what the first start with `config` does to the settings, in the restored copy at `data`.
///
/// That includes the upgrade that an old backup waits for. The copy has no ports, peers or jobs, so it
/// reaches no other machine. Blocks.
///
/// # Errors
/// Why the node would not start.
pub fn try_first_start(mut config: Config, data: &Path) -> Result<FirstStart> {
    data.clone_into(&mut config.data);
    config.cluster.peers.clear();
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build();
    let runtime = runtime.map_err(|error| Error::internal("starting the runtime", error))?;
    runtime.block_on(async {
        let tuning = Tuning::production();
        let state = open_state(data).await?;
        let settings = raft_settings(
            &config,
            random::token::<32>(),
            None,
            Handover::default(),
            JoinOptions::default(),
            NodeProgress::default(),
            tuning.log,
        );
        let log = RaftLog::open(data, state.clone(), Arc::new(SystemClock), settings).await?;
        let settings = IdentitySettings {
            config,
            hash_threads: 1,
            costs: tuning.costs,
            events: Arc::default(),
        };
        let changes = match Identity::open(state.clone(), log.clone(), settings) {
            Ok(identity) => convert_and_close(&identity, &log, data).await,
            Err(error) => Err(error),
        };
        log.shutdown().await;
        Ok(FirstStart {
            changes: changes?,
            hold: hold::find_original(&state).map(|original| hold::describe(&original)),
        })
    })
}

async fn convert_and_close(
    identity: &Identity,
    log: &RaftLog,
    data: &Path,
) -> Result<Vec<AccessChange>> {
    migrate::convert_settings(identity, log).await?;
    restored::close_by_file(identity, data).await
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
    options: &RestoreOptions,
) -> Result<RestoreReport> {
    snapshot::verify(file).map_err(|e| match e.kind() {
        // a newer version wrote the file, which is not damaged
        ErrorKind::Unsupported => Error::BadRequest(e.to_string().into()),
        _ => invalid_backup(&e.to_string()),
    })?;
    marker::check_backup(file)?;
    directory.begin_restore()?;
    let report = sojourn_raft::restore(file, data, |state| {
        restored::mark(data, state)?;
        Ok(RestoreReport {
            sites: sojourn_raft::list_learners(file, state)?,
            ..options.apply_to(state)?
        })
    })?;
    directory.end_restore()?;
    Ok(report)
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
