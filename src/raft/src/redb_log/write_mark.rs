//! Write mark: the number of writes to the journal and the log file, in the small file `log.mark`
//! beside them.
//!
//! If a power cut tears a write, redb detects it by a checksum and returns to the write before.
//! That is correct, because the torn write was never acknowledged. But a write that was
//! acknowledged and damaged later looks the same, and a voter that forgets its vote or an entry
//! breaks its promise. Therefore every write has a number, and this file has the number of the last
//! one whose fsync returned. It is written without an fsync: it may be behind the log, but never
//! ahead of an intact one.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::os::unix::fs::{FileExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

/// The number, followed by its complement: a damaged mark must not count as a damaged log.
const FILE_BYTES: usize = 16;

/// The write mark of an open log.
pub struct WriteMark(File);

impl WriteMark {
    /// Opens the mark of the log at `log`, creating it if necessary, and sets it to `writes`.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn open(log: &Path, writes: u64) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        let file = options
            .write(true)
            .create(true)
            .truncate(false)
            .mode(0o600)
            .open(mark_path(log))
            .map_err(with_file_name)?;
        let mark = Self(file);
        mark.0.set_len(FILE_BYTES as u64).map_err(with_file_name)?;
        mark.set(writes)?;
        Ok(mark)
    }

    /// Records that this many writes are on disk.
    ///
    /// # Errors
    /// Errors of the disk.
    pub fn set(&self, writes: u64) -> io::Result<()> {
        let mut bytes = [0; FILE_BYTES];
        bytes[..8].copy_from_slice(&writes.to_le_bytes());
        bytes[8..].copy_from_slice(&(!writes).to_le_bytes());
        self.0.write_all_at(&bytes, 0).map_err(with_file_name)
    }
}

/// The least number of writes that the log at `log` must contain. 0 if that is unknown: the file
/// can be missing after a power cut, or if the directory was copied without it.
///
/// # Errors
/// Errors of the disk.
pub fn read(log: &Path) -> io::Result<u64> {
    let path = mark_path(log);
    let bytes = match fs::read(&path) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => return Ok(0),
        read => read.map_err(with_file_name)?,
    };
    let half = |range| {
        bytes
            .get(range)
            .and_then(|half: &[u8]| half.try_into().ok())
            .map(u64::from_le_bytes)
    };
    match (half(0..8), half(8..FILE_BYTES)) {
        (Some(writes), Some(complement)) if writes == !complement => Ok(writes),
        _ => {
            tracing::warn!(file = %path.display(), "the log's write mark is damaged, creating it again");
            Ok(0)
        }
    }
}

fn with_file_name(error: io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("log.mark: {error}"))
}

fn mark_path(log: &Path) -> PathBuf {
    log.with_extension("mark")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damaged_mark_reads_as_zero() {
        let dir = tempfile::tempdir().expect("create a directory");
        let log = dir.path().join("log.redb");
        assert_eq!(read(&log).expect("read a missing mark"), 0);
        WriteMark::open(&log, 7)
            .and_then(|mark| mark.set(8))
            .expect("write the mark");
        assert_eq!(read(&log).expect("read the mark"), 8);
        let intact = fs::read(mark_path(&log)).expect("read the file");
        let mut flipped = intact.clone();
        flipped[1] ^= 1;
        for damaged in [&[][..], &intact[..9], &[0; FILE_BYTES], &flipped] {
            fs::write(mark_path(&log), damaged).expect("write the file");
            assert_eq!(read(&log).expect("read the mark"), 0, "{damaged:?}");
        }
    }
}
