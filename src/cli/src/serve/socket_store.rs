//! Socket store: the file descriptor store of systemd, which holds a socket while a node or a connector
//! restarts.
//!
//! A process sends the socket with `FDSTORE=1` (sd_notify(3)), and the next process inherits it
//! (sd_listen_fds(3)). systemd closes it when the service stops without a restart.

use std::io;
use std::os::fd::{BorrowedFd, FromRawFd as _, OwnedFd, RawFd};

use rustix::io::{FdFlags, fcntl_setfd};
use sojourn_base::listen::{KeptSocket, SocketStore};

use super::systemd::ServiceManager;

/// The variable with the number of inherited sockets.
pub const PASSED_COUNT: &str = "LISTEN_FDS";
const FIRST_PASSED: RawFd = 3;
/// The next release looks for this name, so it never changes.
const NAME: &str = "redis";

impl SocketStore for ServiceManager {
    fn put(&self, socket: BorrowedFd<'_>) -> io::Result<()> {
        self.send(&format!("FDSTORE=1\nFDNAME={NAME}"), &[socket])
    }

    fn clear(&self) {
        self.notify(&format!("FDSTOREREMOVE=1\nFDNAME={NAME}"));
    }
}

/// The store of this service, with the socket that it has passed on; `None` if the unit has no store.
///
/// Call it once, before this process opens a file that stays open.
pub fn open() -> Option<KeptSocket> {
    let inherited = take_inherited();
    let has_store = read_number("FDSTORE").is_some_and(|size| size > 0) || inherited.is_some();
    has_store.then(|| KeptSocket::new(Box::new(ServiceManager::from_environment()), inherited))
}

fn take_inherited() -> Option<OwnedFd> {
    let is_passed = read_number("LISTEN_PID") == Some(std::process::id())
        && read_number(PASSED_COUNT) == Some(1)
        && std::env::var("LISTEN_FDNAMES").is_ok_and(|names| names == NAME);
    if !is_passed {
        return None;
    }
    // SAFETY: the service manager has opened this descriptor for this process, and nothing else here owns it
    let socket = unsafe { OwnedFd::from_raw_fd(FIRST_PASSED) };
    // so that commands, such as that for backups, do not inherit it. Only a closed descriptor fails
    let _ = fcntl_setfd(&socket, FdFlags::CLOEXEC);
    Some(socket)
}

fn read_number(variable: &str) -> Option<u32> {
    std::env::var(variable).ok()?.parse().ok()
}
