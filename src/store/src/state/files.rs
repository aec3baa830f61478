//! Files: durable file names, and which generation of the users' database is in use.
//!
//! After a power cut, an fsynced file can still lack its name, so the directory is fsynced, too.
//! Files that a crash left behind are removed when the state is opened.
//!
//! After a failed write, Linux keeps the pages in its cache, marks them as written and never writes
//! them again. A program that reads them builds on data that the disk does not have. So a node that
//! starts first calls [`forget_cached_pages`].

use std::ffi::CStr;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};

use rustix::fd::AsFd;
use rustix::fs::{AtFlags, Dir, Gid, Mode, OFlags, Uid, chownat, fstat, openat};
use rustix::io::Errno;

/// Suffixes of the files that belong to an SQLite database.
const SQLITE_SUFFIXES: [&str; 4] = ["", "-wal", "-shm", "-journal"];

/// Makes the names in a directory durable.
pub fn sync_directory(directory: &Path) -> io::Result<()> {
    File::open(directory)?.sync_all()
}

/// Creates a directory (mode 0700) and its missing parents, durably. An existing directory is not
/// changed.
pub fn create_directories(directory: &Path) -> io::Result<()> {
    if directory.is_dir() {
        return Ok(());
    }
    let parent = parent_of(directory);
    create_directories(parent)?;
    match fs::DirBuilder::new().mode(0o700).create(directory) {
        // another process may have created it meanwhile
        Err(e) if !directory.is_dir() => return Err(e),
        _ => {}
    }
    sync_directory(parent)
}

/// Makes the next read of each file in `directory`, and in directories below it, return what the
/// disk really has. Blocks until the disk has everything that it can still get.
///
/// # Errors
/// Names the file that cannot be written.
pub fn forget_cached_pages(directory: &Path) -> io::Result<()> {
    // the snapshots are one level deeper; the limit also ends loops of links
    forget_pages_below(directory, 2)
}

fn forget_pages_below(directory: &Path, levels: u8) -> io::Result<()> {
    for item in fs::read_dir(directory).map_err(|e| with_path(directory, &e))? {
        let path = item?.path();
        // follows links, as the readers of these files do
        let forgotten = match fs::metadata(&path) {
            Ok(metadata) if metadata.is_file() => forget_pages(&path),
            Ok(metadata) if metadata.is_dir() && levels > 1 => {
                forget_pages_below(&path, levels - 1)
            }
            _ => continue,
        };
        match forgotten {
            // Files of others, such as `lost+found`. If the node needs the file, its reader reports
            // this.
            Err(e)
                if matches!(
                    e.kind(),
                    io::ErrorKind::PermissionDenied | io::ErrorKind::NotFound
                ) => {}
            forgotten => forgotten?,
        }
    }
    // a program that was killed after a rename has not synced the name
    sync_directory(directory).map_err(|e| with_path(directory, &e))
}

fn forget_pages(path: &Path) -> io::Result<()> {
    let forget = || -> io::Result<()> {
        let file = File::open(path)?;
        if let Err(error) = file.sync_all() {
            // Linux reports an earlier failure once. The second call fails only if the disk still
            // does.
            tracing::warn!(file = %path.display(), %error, "an earlier write failed; using what the disk has");
            file.sync_all()?;
        }
        // only pages that are synced can be dropped
        #[cfg(target_os = "linux")]
        rustix::fs::fadvise(&file, 0, None, rustix::fs::Advice::DontNeed)?;
        Ok(())
    };
    forget().map_err(|e| with_path(path, &e))
}

fn with_path(path: &Path, e: &io::Error) -> io::Error {
    io::Error::new(e.kind(), format!("{}: {e}", path.display()))
}

/// Gives everything in `directory` to the owner of the directory, as root, except what is called
/// `kept`. Follows no links, because this owner may have made them.
pub fn give_contents_to_owner(directory: &File, kept: &CStr) -> io::Result<()> {
    let owner = fstat(directory)?;
    give_contents_to(
        directory,
        Uid::from_raw(owner.st_uid),
        Gid::from_raw(owner.st_gid),
        &[kept],
    )
}

fn give_contents_to(directory: impl AsFd, user: Uid, group: Gid, kept: &[&CStr]) -> io::Result<()> {
    for item in Dir::read_from(&directory)? {
        let item = item?;
        let name = item.file_name();
        if [c".", c".."].contains(&name) || kept.contains(&name) {
            continue;
        }
        chownat(
            &directory,
            name,
            Some(user),
            Some(group),
            AtFlags::SYMLINK_NOFOLLOW,
        )?;
        let flags = OFlags::DIRECTORY | OFlags::NOFOLLOW | OFlags::CLOEXEC;
        match openat(&directory, name, flags, Mode::empty()) {
            Ok(below) => give_contents_to(below, user, group, &[])?,
            Err(Errno::NOTDIR | Errno::LOOP) => {}
            Err(e) => return Err(e.into()),
        }
    }
    Ok(())
}

/// The directory that contains a file.
pub fn parent_of(path: &Path) -> &Path {
    path.parent()
        .filter(|parent| !parent.is_empty())
        .unwrap_or(Path::new("."))
}

/// Renames a file within its directory, durably.
pub fn rename_durably(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_directory(parent_of(to))
}

/// Replaces a file, durably and atomically. Only its owner can read it.
pub fn write_private_file(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut draft = path.as_os_str().to_owned();
    draft.push(".partial");
    let opened = fs::OpenOptions::new()
        .write(true)
        .create(true)
        .truncate(true)
        .mode(0o600)
        .open(&draft);
    opened.and_then(|mut file| file.write_all(bytes).and_then(|()| file.sync_all()))?;
    rename_durably(Path::new(&draft), path)
}

/// The generation in use, from the file `CURRENT`; 1 in a new directory.
pub fn current_generation(dir: &Path) -> io::Result<u64> {
    let path = dir.join("CURRENT");
    match fs::read_to_string(&path) {
        Ok(text) => text
            .trim()
            .parse()
            .map_err(|_| damaged_file(&path, &"it contains no number")),
        Err(e) if e.kind() == io::ErrorKind::NotFound => set_current_generation(dir, 1).map(|()| 1),
        Err(e) => Err(with_path(&path, &e)),
    }
}

/// Writes another generation to `CURRENT`, durably.
pub fn set_current_generation(dir: &Path, number: u64) -> io::Result<()> {
    write_private_file(&dir.join("CURRENT"), format!("{number}\n").as_bytes())
}

/// Removes a users' database, if it exists, with the other files that SQLite creates for it.
pub fn remove_users_database(path: &Path) -> io::Result<()> {
    for suffix in SQLITE_SUFFIXES {
        let mut name = path.as_os_str().to_owned();
        name.push(suffix);
        match fs::remove_file(&name) {
            Err(e) if e.kind() != io::ErrorKind::NotFound => return Err(e),
            _ => {}
        }
    }
    Ok(())
}

/// Path of a generation's users' database.
pub fn users_path(dir: &Path, generation: u64) -> PathBuf {
    dir.join(format!("users-{generation}.db"))
}

/// Removes the users' databases of all other generations, which an interrupted install left behind.
pub fn remove_other_generations(dir: &Path, current: u64) -> io::Result<()> {
    for item in fs::read_dir(dir)? {
        let path = item?.path();
        let name = path
            .file_name()
            .and_then(|name| name.to_str())
            .and_then(|name| name.strip_prefix("users-"));
        let Some((number, suffix)) = name.and_then(|name| name.split_once(".db")) else {
            continue;
        };
        if SQLITE_SUFFIXES.contains(&suffix)
            && number.parse().is_ok_and(|number: u64| number != current)
        {
            fs::remove_file(&path)?;
        }
    }
    Ok(())
}

/// The error for a damaged file.
pub(super) fn damaged_file(path: &Path, cause: &dyn std::fmt::Display) -> io::Error {
    io::Error::new(
        io::ErrorKind::InvalidData,
        format!("{} is damaged: {cause}", path.display()),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_other_generations_of_users_are_removed() {
        let dir = tempfile::tempdir().expect("create a directory");
        let kept = [
            "users-3.db",
            "users-3.db-wal",
            "users-2.db.mine",
            "users-x.db",
            "log.redb",
        ];
        let removed = [
            "users-1.db",
            "users-2.db-wal",
            "users-2.db-shm",
            "users-4.db",
            "users-4.db-journal",
        ];
        kept.iter()
            .chain(&removed)
            .for_each(|name| fs::write(dir.path().join(name), "").expect("create a file"));
        remove_other_generations(dir.path(), 3).expect("remove the files");
        assert!(kept.iter().all(|name| dir.path().join(name).exists()));
        assert!(!removed.iter().any(|name| dir.path().join(name).exists()));
    }
}
