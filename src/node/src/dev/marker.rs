//! Marker: keeps development data and production data apart.
//!
//! The marker in the replicated state decides, and travels with every backup. Reading it means opening
//! the log, which writes. So a file repeats it, by which a directory is refused without any change.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use bytes::Bytes;
use sojourn_base::config::{Config, Secret};
use sojourn_base::error::{Error, Result};
use sojourn_base::random;
use sojourn_raft::RaftLog;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::files::write_private_file;
use sojourn_store::state::{Key, State, snapshot};

use crate::data_dir::DataDir;

/// The name of the entry in the state, and of the file, which contains the seed of the secrets.
const MARKER: &str = "development";

/// The seed of the secrets in a directory of `sojourn dev`, or a new one.
///
/// # Errors
/// The directory cannot be read, or has another seed than the `chosen` one.
pub fn read_seed(data: &Path, chosen: Option<&str>) -> Result<Secret> {
    match fs::read_to_string(data.join(MARKER)) {
        Ok(seed) if chosen.is_some_and(|chosen| chosen != seed) => {
            let why = format!(
                "the directory {} has the secrets of another seed\nhint: delete it, or choose another with --data",
                data.display()
            );
            Err(Error::Conflict(why.into()))
        }
        Ok(seed) => Ok(Secret::new(seed)),
        Err(e) if e.kind() == ErrorKind::NotFound => Ok(Secret::new(
            chosen.map_or_else(random::token::<32>, str::to_owned),
        )),
        Err(e) => Err(file_error(data, &e)),
    }
}

/// Opens the data directory, unless it belongs to the other kind of node.
pub fn open_directory(config: &Config) -> Result<DataDir> {
    let data = &config.data;
    let is_marked = data.join(MARKER).is_file();
    let has_files = fs::read_dir(data).is_ok_and(|mut files| files.next().is_some());
    if has_files && is_marked != config.development.is_some() {
        return Err(refusal(data, is_marked));
    }
    let directory = DataDir::open(data)?;
    if let Some(options) = config.development.as_ref().filter(|_| directory.is_new()) {
        write_private_file(&data.join(MARKER), options.seed.expose().as_bytes())
            .and_then(|()| fs::write(data.join(".gitignore"), "*\n"))
            .map_err(|e| file_error(data, &e))?;
    }
    Ok(directory)
}

/// Refuses the state of the other kind of node. Marks a new state, so call it before any other write.
pub async fn check_state(log: &RaftLog, state: &State, config: &Config) -> Result<()> {
    let has = |name: &str| {
        state
            .generation()
            .entries
            .get(&Key::setting(name))
            .is_some()
    };
    let is_marked = has(MARKER);
    if is_marked == config.development.is_some() {
        return Ok(());
    }
    // every cluster writes this at its first start, before it serves
    if is_marked || has("memory_max") || !log.is_single_node() {
        log.shutdown().await;
        return Err(refusal(&config.data, is_marked));
    }
    let mark = Op::PutSetting {
        name: MARKER.into(),
        value: Bytes::from_static(b"1"),
        only_if_absent: true,
    };
    log.submit(mark).await.map(drop)
}

/// Refuses the backup of a development server.
pub fn check_backup(file: &Path) -> Result<()> {
    let is_marked = snapshot::has_key(file, &Key::setting(MARKER));
    if is_marked.map_err(|e| Error::BadRequest(e.to_string().into()))? {
        let why = "the backup contains development data, whose passwords are public\nhint: start production \
                   with an empty data directory";
        return Err(Error::Conflict(why.into()));
    }
    Ok(())
}

fn refusal(data: &Path, is_marked: bool) -> Error {
    let why = if is_marked {
        "contains development data, which only `sojourn dev` opens"
    } else {
        "is not empty, and contains no development data"
    };
    let hint = "choose another directory with --data";
    Error::Conflict(format!("the directory {} {why}\nhint: {hint}", data.display()).into())
}

fn file_error(data: &Path, e: &io::Error) -> Error {
    let hint = "choose a directory that this user can write with --data";
    Error::from_io(
        e,
        format!("cannot use {}: {e}\nhint: {hint}", data.display()),
    )
}
