//! Ports: reserves ports for servers that need their address before they start.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher as _, Hasher as _};
use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::ops::Range;

use rustix::process::{Resource, getrlimit, setrlimit};
use tokio::net::TcpSocket;

/// Above 10,080, the last port that browsers and Node.js refuse to connect to, and below the range
/// from which the system assigns ports.
const PORTS: Range<u16> = 10_100..30_000;

/// Reserves a free port for this process until it ends.
pub fn free_address() -> SocketAddr {
    allow_many_open_files();
    loop {
        // each hasher has its own random seed
        let random = RandomState::new().build_hasher().finish();
        let port = PORTS.start + (random % PORTS.len() as u64) as u16;
        if let Some(address) = reserve_port(port) {
            return address;
        }
    }
}

/// Reserves this port for this process until it ends, if it is free.
///
/// Tests run at the same time in threads and processes, so two of them could find the same port
/// free. The UDP port with the same number serves as a lock, also between users.
pub fn reserve_port(port: u16) -> Option<SocketAddr> {
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let lock = UdpSocket::bind(address).ok()?;
    bind_without_listening(address).ok()?;
    // the system releases the lock when the process ends
    std::mem::forget(lock);
    Some(address)
}

/// Fails if a server could not listen on this address.
///
/// If another test starts a program meanwhile, the child has a copy of this socket until it calls
/// `exec`. The copy of a listener would accept connections, and keep the real server from its port.
fn bind_without_listening(address: SocketAddr) -> io::Result<()> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)
}

/// Each reserved port stays open, and together they exceed the usual soft limit of 1,024 files.
fn allow_many_open_files() {
    let mut limit = getrlimit(Resource::Nofile);
    limit.current = limit.maximum;
    setrlimit(Resource::Nofile, limit).expect("raise the limit of open files");
}
