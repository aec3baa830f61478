//! File: keeps the record of the last contact in `last-contact`. Only stale reads create it.
//!
//! It is overwritten in place, which takes one fsync and no free space. A torn write fails the
//! checksum, and a damaged or missing file permits nothing.

use std::fs::{self, OpenOptions};
use std::io::{self, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use sojourn_store::state::{codec, files};

use super::rule::{ContactRecord, OutageRule};
use crate::redb_log::LogStore;
use crate::types::{LogId, LogPosition};

const FILE: &str = "last-contact";
/// The record is padded to this length, and followed by its checksum.
const RECORD_BYTES: usize = 252;

/// The rule for outages, with its file.
pub struct ContactFile {
    path: PathBuf,
    store: LogStore,
    rule: Mutex<OutageRule>,
    /// Locked during a write.
    is_closed: Arc<tokio::sync::Mutex<bool>>,
}

impl ContactFile {
    /// Reads the file, and makes the log replay all that this node may have applied. Blocks.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn open(dir: &Path, store: &LogStore, snapshot: Option<LogId>) -> io::Result<Arc<Self>> {
        let path = dir.join(FILE);
        let record = match fs::read(&path) {
            Err(e) if e.kind() == io::ErrorKind::NotFound => None,
            bytes => decode(&bytes.map_err(with_file_name)?),
        };
        let mut rule = record.map(OutageRule::restore).unwrap_or_default();
        if let Some(ContactRecord { applied_max, .. }) = record
            && applied_max > LogPosition::of(snapshot.max(store.committed()))
        {
            let mut entries = store.iter_entries(applied_max.index..=applied_max.index);
            let found = entries.next().and_then(Result::ok).map(|it| it.log_id);
            if LogPosition::of(found) == applied_max {
                store.note_committed(found);
            } else {
                tracing::warn!(
                    "the log lacks entries that were applied, so this node serves no stale data"
                );
                rule.forget_contact();
            }
        }
        Ok(Arc::new(Self {
            path,
            store: store.clone(),
            rule: Mutex::new(rule),
            is_closed: Arc::default(),
        }))
    }

    pub fn rule(&self) -> MutexGuard<'_, OutageRule> {
        self.rule.lock()
    }

    /// Waits until the log may be applied up to `last`.
    pub async fn prepare_apply(self: &Arc<Self>, last: Option<LogId>) -> io::Result<()> {
        self.rule().note_apply(LogPosition::of(last));
        self.write_if(|rule| !rule.is_crash_safe()).await
    }

    /// Writes the record if that is still needed when no other write is under way.
    ///
    /// # Errors
    /// If the file is closed, or cannot be written. The latter stops the node.
    pub async fn write_if(self: &Arc<Self>, is_needed: fn(&OutageRule) -> bool) -> io::Result<()> {
        if !self.satisfies(is_needed) {
            return Ok(());
        }
        let is_closed = self.is_closed.clone().lock_owned().await;
        if *is_closed {
            return Err(io::Error::other("the log is closed"));
        }
        if !self.satisfies(is_needed) {
            return Ok(());
        }
        let file = self.clone();
        let write = move || {
            // the caller may stop waiting
            let _guard = is_closed;
            file.write().map_err(with_file_name).inspect_err(|e| {
                file.store.full_disk().record(e);
                file.store.fail(&format!("cannot write {e}"));
            })
        };
        tokio::task::spawn_blocking(write)
            .await
            .map_err(io::Error::other)?
    }

    /// Writes the last record. Call it when this node serves and applies nothing more.
    pub async fn close(self: &Arc<Self>) -> io::Result<()> {
        let written = self.write_if(OutageRule::is_write_due).await;
        *self.is_closed.lock().await = true;
        written
    }

    fn satisfies(&self, condition: fn(&OutageRule) -> bool) -> bool {
        condition(&self.rule())
    }

    fn write(&self) -> io::Result<()> {
        let committed = LogPosition::of(self.store.committed());
        let record = self.rule().begin_write(committed);
        // a record that names entries which a crash has lost would permit nothing
        self.store.wait_for_appends()?;
        let mut bytes = codec::encode(&record);
        bytes.resize(RECORD_BYTES, 0);
        let checksum = crc32fast::hash(&bytes);
        bytes.extend(checksum.to_le_bytes());
        let mut file = OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(false)
            .mode(0o600)
            .open(&self.path)?;
        if file.metadata()?.len() == 0 {
            files::sync_directory(files::parent_of(&self.path))?;
        }
        file.write_all(&bytes)?;
        file.sync_data()?;
        self.rule().finish_write();
        Ok(())
    }
}

fn decode(bytes: &[u8]) -> Option<ContactRecord> {
    let (record, rest) = bytes.split_at_checked(RECORD_BYTES)?;
    if !rest.starts_with(&crc32fast::hash(record).to_le_bytes()) {
        tracing::warn!("the file {FILE} is damaged, so this node serves no stale data");
        return None;
    }
    codec::decode::<Option<ContactRecord>>(record).ok()?
}

fn with_file_name(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{FILE}: {error}"))
}
