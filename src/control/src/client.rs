//! Client: the side of the control socket that commands use.
//!
//! It is blocking, because a command does one thing. Errors tell the operator what to do.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::MetadataExt as _;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::fs::statvfs;
use sojourn_base::limits;

use super::protocol::{
    BackupScope, ControlFailure, ControlRequest, ControlResponse, NodeRequest, ResponseLine,
};
use super::socket_path::{ControlSocket, SOCKET_NAME};

#[derive(Debug)]
pub enum ControlError {
    /// No node runs on this data directory.
    NodeNotRunning(PathBuf),
    /// No node answers, and none can start on this data directory.
    DiskFull(PathBuf),
    /// This user may not open the socket.
    PermissionDenied(PathBuf),
    Refused(ControlFailure),
    /// The node runs an older version, which does not know the request.
    UnknownRequest,
    /// The response does not belong to the request.
    UnexpectedResponse,
    /// The connection failed, for this reason.
    ConnectionFailed(String),
    /// The received file could not be written.
    OutputFailed(io::Error),
}

impl fmt::Display for ControlError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NodeNotRunning(data) => {
                let has_data = data.join("log.redb").exists();
                let data = std::path::absolute(data).unwrap_or_else(|_| data.clone());
                let data = data.display();
                write!(f, "no node runs on {data}\n  hint: ")?;
                if has_data {
                    write!(f, "start it with `sojourn serve --data {data}`, or name another node with --data")
                } else {
                    write!(
                        f,
                        "name your node's data directory with --data, such as .sojourn-dev or data/three/1; \
                         `sojourn serve --data {data}` would start a new, empty cluster"
                    )
                }
            }
            Self::DiskFull(data) => write!(
                f,
                "the disk of {} is full, and no node answers there\n  hint: free some space, or enlarge the disk; a \
                 node that waits for space then starts by itself",
                data.display()
            ),
            Self::PermissionDenied(data) => {
                let owner = find_owner(data).map(|name| format!(", {name}")).unwrap_or_default();
                write!(
                    f,
                    "no permission to use the node on {}\n  hint: run this with sudo, or as the user that runs the \
                     node{owner}",
                    data.display()
                )
            }
            Self::Refused(failure) => f.write_str(&failure.message),
            Self::UnknownRequest => {
                f.write_str("the node runs a version without this command\n  hint: restart it with the new version")
            }
            Self::UnexpectedResponse => f.write_str(
                "unexpected response from the node\n  hint: does it run another version than this command?",
            ),
            Self::ConnectionFailed(why) => write!(f, "no answer from the node: {why}\n  hint: see the node's log"),
            Self::OutputFailed(e) => write!(f, "cannot write what the node sent: {e}\n  hint: is the disk full?"),
        }
    }
}

impl std::error::Error for ControlError {}

/// A node closes its socket for a while after its disk has filled up.
fn is_disk_full(data: &Path) -> bool {
    statvfs(data).is_ok_and(|disk| {
        let free_bytes = disk.f_bavail.saturating_mul(disk.f_frsize);
        // some file systems report no size
        disk.f_blocks > 0 && free_bytes < limits::START_ROOM_BYTES
    })
}

/// The name of the user who owns a directory, if `/etc/passwd` has one.
pub fn find_owner(path: &Path) -> Option<String> {
    let uid = std::fs::metadata(path).ok()?.uid().to_string();
    let users = std::fs::read_to_string("/etc/passwd").ok()?;
    // name:password:uid:…
    let mut owners = users
        .lines()
        .filter(|line| line.split(':').nth(2) == Some(&uid));
    owners.next()?.split(':').next().map(str::to_owned)
}

impl From<ControlFailure> for ControlError {
    fn from(failure: ControlFailure) -> Self {
        if failure.is_unknown_request() {
            Self::UnknownRequest
        } else {
            Self::Refused(failure)
        }
    }
}

impl From<io::Error> for ControlError {
    fn from(e: io::Error) -> Self {
        Self::ConnectionFailed(match e.kind() {
            io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut => {
                format!(
                    "it sent nothing for {} s",
                    limits::CONTROL_RESPONSE_TIMEOUT.as_secs()
                )
            }
            io::ErrorKind::UnexpectedEof
            | io::ErrorKind::BrokenPipe
            | io::ErrorKind::ConnectionReset => "it closed the connection".into(),
            _ => e.to_string(),
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum BackupProgress {
    /// The node writes the backup: `done` of `total` steps.
    Preparing { done: u64, total: u64 },
    /// The file is transferred: `done` of `total` bytes.
    Receiving { done: u64, total: u64 },
}

/// A connection to a running node.
pub struct ControlClient {
    stream: BufReader<UnixStream>,
    has_revoked: Arc<AtomicBool>,
}

impl ControlClient {
    /// Connects to the node that runs on this data directory.
    ///
    /// # Errors
    /// `NodeNotRunning`, `DiskFull`, `PermissionDenied` or `ConnectionFailed`.
    pub fn connect(data: &Path) -> Result<Self, ControlError> {
        let connected = ControlSocket::locate(data).and_then(|socket| socket.connect());
        let stream = connected.map_err(|e| match e.kind() {
            io::ErrorKind::NotFound | io::ErrorKind::ConnectionRefused => {
                if is_disk_full(data) {
                    ControlError::DiskFull(data.into())
                } else {
                    ControlError::NodeNotRunning(data.into())
                }
            }
            io::ErrorKind::PermissionDenied => ControlError::PermissionDenied(data.into()),
            _ => {
                ControlError::ConnectionFailed(format!("{}: {e}", data.join(SOCKET_NAME).display()))
            }
        })?;
        stream.set_read_timeout(Some(limits::CONTROL_RESPONSE_TIMEOUT))?;
        stream.set_write_timeout(Some(limits::CONTROL_RESPONSE_TIMEOUT))?;
        Ok(Self {
            stream: BufReader::new(stream),
            has_revoked: Arc::default(),
        })
    }

    /// Sets `flag` whenever the node carries out a request that may take access away.
    pub fn noting_revocations_in(self, flag: Arc<AtomicBool>) -> Self {
        Self {
            has_revoked: flag,
            ..self
        }
    }

    /// Sends a request and waits for the response. Returns its contents, or the whole
    /// [`ControlResponse`] if the caller expects several.
    ///
    /// # Errors
    /// `Refused` with the node's reason, `UnexpectedResponse` or `ConnectionFailed`.
    pub fn call<Answer: TryFrom<ControlResponse>>(
        &mut self,
        request: impl Into<ControlRequest>,
    ) -> Result<Answer, ControlError> {
        let request = request.into();
        self.write_request(&request)?;
        loop {
            match self.read_line()? {
                ResponseLine::Done(response) => {
                    self.has_revoked
                        .fetch_or(request.may_revoke_access(), Ordering::Relaxed);
                    return (*response)
                        .try_into()
                        .map_err(|_| ControlError::UnexpectedResponse);
                }
                ResponseLine::Failed(failure) => return Err(failure.or_hint_for(&request).into()),
                ResponseLine::Working | ResponseLine::Progress { .. } => {}
                ResponseLine::File { .. } => {
                    return Err(ControlError::ConnectionFailed(
                        "it sent an unexpected file".into(),
                    ));
                }
            }
        }
    }

    /// Requests a backup, writes it to `output` and reports the progress to `watch`. Returns the
    /// number of bytes. After an error, the output is incomplete and must be deleted.
    ///
    /// # Errors
    /// Those of [`call`](Self::call), and `OutputFailed` if `output` fails.
    pub fn backup(
        &mut self,
        scope: BackupScope,
        output: &mut impl Write,
        watch: &mut dyn FnMut(BackupProgress),
    ) -> Result<u64, ControlError> {
        let request = NodeRequest::Backup(scope).into();
        self.write_request(&request)?;
        let mut written = 0;
        loop {
            match self.read_line()? {
                ResponseLine::Working => {}
                ResponseLine::Progress { done, total } => {
                    watch(BackupProgress::Preparing { done, total })
                }
                ResponseLine::File { bytes } => {
                    self.receive_file(bytes, output, watch)?;
                    written = bytes;
                }
                ResponseLine::Done(_) => return Ok(written),
                ResponseLine::Failed(failure) => return Err(failure.or_hint_for(&request).into()),
            }
        }
    }

    fn receive_file(
        &mut self,
        total: u64,
        output: &mut impl Write,
        watch: &mut dyn FnMut(BackupProgress),
    ) -> Result<(), ControlError> {
        let mut buffer = vec![0; 64 << 10];
        let mut done = 0;
        while done < total {
            let size = usize::try_from(total - done)
                .unwrap_or(usize::MAX)
                .min(buffer.len());
            let read = match self.stream.read(&mut buffer[..size]) {
                Ok(read) => read,
                // Ctrl-Z and `fg` interrupt a socket that has a timeout
                Err(e) if e.kind() == io::ErrorKind::Interrupted => continue,
                Err(e) => return Err(e.into()),
            };
            if read == 0 {
                return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
            }
            output
                .write_all(&buffer[..read])
                .map_err(ControlError::OutputFailed)?;
            done += read as u64;
            watch(BackupProgress::Receiving { done, total });
        }
        Ok(())
    }

    fn write_request(&mut self, request: &ControlRequest) -> Result<(), ControlError> {
        let mut line = serde_json::to_vec(request).map_err(io::Error::from)?;
        line.push(b'\n');
        // the node would close the connection while the request is still being sent
        if line.len() > limits::CONTROL_REQUEST_BYTES_MAX {
            let why = format!(
                "the command would send {} MiB, but a node accepts at most {} MiB\n  hint: check the size of the file \
                 and of its values",
                line.len().div_ceil(1 << 20),
                limits::CONTROL_REQUEST_BYTES_MAX >> 20
            );
            return Err(ControlError::Refused(ControlFailure::bad_request(why)));
        }
        Ok(self.stream.get_mut().write_all(&line)?)
    }

    fn read_line(&mut self) -> Result<ResponseLine, ControlError> {
        let mut line = Vec::new();
        let most = limits::CONTROL_RESPONSE_BYTES_MAX as u64;
        (&mut self.stream).take(most).read_until(b'\n', &mut line)?;
        if line.last() != Some(&b'\n') {
            return Err(io::Error::from(io::ErrorKind::UnexpectedEof).into());
        }
        serde_json::from_slice(&line).map_err(|_| {
            ControlError::ConnectionFailed("it may run another version of this program".into())
        })
    }
}
