//! Private file: a file that only its owner can read, and that appears only when it is complete.
//!
//! It is written to a temporary file in the same directory, synced, and renamed. After a crash or
//! an error, an existing file is unchanged. Only regular files are replaced: a device, a pipe or a
//! link may belong to the whole machine.

use std::ffi::OsString;
use std::fs::{self, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};

use rustix::fs::Mode;

/// Makes every file that this process creates from now on private to its owner. These files contain
/// password hashes, sessions and secrets, and some libraries create files without a mode.
pub fn restrict_new_files() {
    rustix::process::umask(Mode::RWXG | Mode::RWXO);
}

/// An incomplete file. Dropping it removes it.
pub struct PrivateFile {
    file: File,
    temp_path: PathBuf,
    target: PathBuf,
    is_persisted: bool,
}

impl PrivateFile {
    /// Creates the temporary file for `target`, with mode 0600. If `target` is a link, the file
    /// behind it is replaced.
    pub fn create(target: &Path) -> io::Result<Self> {
        let target = &find_replaceable(target)?;
        let name = target
            .file_name()
            .ok_or_else(|| io::Error::new(io::ErrorKind::IsADirectory, "not a file name"))?;
        let mut temp_name = OsString::from(".");
        temp_name.push(name);
        temp_name.push(format!(".{}", sojourn_base::random::token::<6>()));
        let temp_path = target.with_file_name(temp_name);
        let file = OpenOptions::new()
            .write(true)
            .create_new(true)
            .mode(0o600)
            .open(&temp_path)?;
        Ok(Self {
            file,
            temp_path,
            target: target.to_owned(),
            is_persisted: false,
        })
    }

    /// Syncs the file, renames it to its target and syncs the directory.
    pub fn persist(mut self) -> io::Result<()> {
        self.file.sync_all()?;
        fs::rename(&self.temp_path, &self.target)?;
        self.is_persisted = true;
        let dir = self
            .target
            .parent()
            .filter(|p| !p.is_empty())
            .unwrap_or(Path::new("."));
        File::open(dir)?.sync_all()
    }
}

impl Write for PrivateFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Drop for PrivateFile {
    fn drop(&mut self) {
        if !self.is_persisted {
            // if it cannot be removed, its name shows what it belongs to
            let _ = fs::remove_file(&self.temp_path);
        }
    }
}

/// The path of the regular file that `target` names, or of the file to create.
fn find_replaceable(target: &Path) -> io::Result<PathBuf> {
    match fs::metadata(target) {
        Ok(metadata) if metadata.is_file() => fs::canonicalize(target),
        Ok(metadata) if metadata.is_dir() => Err(io::ErrorKind::IsADirectory.into()),
        Ok(_) => Err(io::Error::new(
            io::ErrorKind::InvalidInput,
            "it is not a regular file",
        )),
        Err(e) if e.kind() != io::ErrorKind::NotFound => Err(e),
        Err(_) if target.is_symlink() => Err(io::Error::new(
            io::ErrorKind::NotFound,
            "it links to a missing file",
        )),
        Err(_) => Ok(target.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use std::os::fd::AsRawFd as _;
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    fn names(dir: &Path) -> Vec<String> {
        let entries = fs::read_dir(dir).expect("list the directory").flatten();
        entries
            .map(|e| e.file_name().to_string_lossy().into_owned())
            .collect()
    }

    #[test]
    fn persisted_file_replaces_the_target_and_is_private() {
        let dir = tempfile::tempdir().expect("create a directory");
        let target = dir.path().join("link");
        fs::write(&target, "old").expect("write the old file");
        let mut file = PrivateFile::create(&target).expect("create the file");
        file.write_all(b"new").expect("write the file");
        assert_eq!(
            fs::read_to_string(&target).expect("read the old file"),
            "old"
        );
        file.persist().expect("persist the file");
        assert_eq!(
            fs::read_to_string(&target).expect("read the new file"),
            "new"
        );
        assert_eq!(
            fs::metadata(&target)
                .expect("read the mode")
                .permissions()
                .mode()
                & 0o777,
            0o600
        );
        assert_eq!(names(dir.path()), ["link"]);
    }

    #[test]
    fn link_stays_and_its_file_is_replaced() {
        let dir = tempfile::tempdir().expect("create a directory");
        let [target, link] = ["file", "link"].map(|name| dir.path().join(name));
        symlink(&target, &link).expect("create the link");
        assert!(PrivateFile::create(&link).is_err(), "it leads nowhere");
        fs::write(&target, "old").expect("write the old file");
        let mut file = PrivateFile::create(&link).expect("create the file");
        file.write_all(b"new").expect("write the file");
        file.persist().expect("persist the file");
        assert!(link.is_symlink() && fs::read_to_string(&target).expect("read the file") == "new");
    }

    #[test]
    fn devices_and_sockets_are_never_replaced() {
        let dir = tempfile::tempdir().expect("create a directory");
        let socket = dir.path().join("socket");
        let _listener = std::os::unix::net::UnixListener::bind(&socket).expect("create the socket");
        // like /dev/stdout in a pipeline; the output of the tests themselves may go to a file
        let (_reader, writer) = io::pipe().expect("create a pipe");
        let pipe = PathBuf::from(format!("/dev/fd/{}", writer.as_raw_fd()));
        for other in [&socket, Path::new("/dev/null"), &pipe] {
            assert!(PrivateFile::create(other).is_err(), "{}", other.display());
        }
        assert_eq!(names(dir.path()), ["socket"]);
    }

    #[test]
    fn dropped_or_refused_file_leaves_nothing() {
        let dir = tempfile::tempdir().expect("create a directory");
        drop(PrivateFile::create(&dir.path().join("link")).expect("create the file"));
        for directory in [dir.path(), Path::new("/")] {
            assert!(
                PrivateFile::create(directory).is_err(),
                "a directory is never replaced"
            );
        }
        assert!(names(dir.path()).is_empty());
    }
}
