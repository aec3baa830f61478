//! Port: the sockets of one [`ListenAddress`], which can close and open again.
//!
//! A closed port keeps its address and refuses connections. That is the only signal on which a
//! client tries the next address of a DNS name, and every balancer understands it.

use std::fs::{self, Permissions};
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::net::{Ipv4Addr, Ipv6Addr, Shutdown, SocketAddr};
use std::os::fd::{AsFd as _, OwnedFd};
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::path::Path;
use std::sync::Arc;
use std::task::{Context, Poll};

use socket2::{Domain, SockAddr, SockRef, Socket, Type};
use tokio::net::{TcpListener, UnixListener, UnixStream};

use super::client_stream::{ClientStream, UNIX_ADDRESS};
use super::{BACKLOG, KeptSocket, close_and_accept_rest, wait_after_accept_error};
use crate::config::ListenAddress;

/// Every local user may connect, as to a port on loopback. The directory can be stricter.
const UNIX_SOCKET_MODE: u32 = 0o666;

pub struct Port {
    /// With the actual port number.
    address: ListenAddress,
    /// While the port is closed.
    bound: Vec<Socket>,
    /// While the port is open.
    listeners: Vec<Listener>,
    /// Has the socket from `open` until `close`, also after the port is dropped.
    kept: Option<Arc<KeptSocket>>,
}

enum Listener {
    Tcp(TcpListener),
    Unix(UnixListener),
}

impl Port {
    /// Binds an address. The port is closed.
    ///
    /// # Errors
    /// The system refuses the address.
    pub fn bind(address: &ListenAddress) -> io::Result<Self> {
        let bound = bind_sockets(address)?;
        let actual = match bound.first() {
            Some(socket) => socket.local_addr()?.as_socket(),
            None => None,
        };
        let address = match (address, actual) {
            (ListenAddress::Tcp(_), Some(actual)) => ListenAddress::Tcp(actual),
            (ListenAddress::Localhost(_), Some(actual)) => ListenAddress::Localhost(actual.port()),
            (address, _) => address.clone(),
        };
        Ok(Self {
            address,
            bound,
            listeners: Vec::new(),
            kept: None,
        })
    }

    /// A closed port that binds its address only when it opens. `kept` is only for a single TCP address.
    pub fn unbound(address: ListenAddress, kept: Option<Arc<KeptSocket>>) -> Self {
        Self {
            address,
            bound: Vec::new(),
            listeners: Vec::new(),
            kept,
        }
    }

    pub fn address(&self) -> &ListenAddress {
        &self.address
    }

    pub fn is_open(&self) -> bool {
        !self.listeners.is_empty()
    }

    /// Whether connections wait for the next process if this port is dropped without being closed.
    pub fn is_kept(&self) -> bool {
        self.kept.as_deref().is_some_and(KeptSocket::has_socket)
    }

    /// Whether its server has to close it when it stops, although it is kept.
    pub fn is_given_up(&self) -> bool {
        self.kept.as_deref().is_some_and(KeptSocket::is_given_up)
    }

    /// Makes the port accept connections, unless it does.
    ///
    /// # Errors
    /// Another program has taken the address. The port stays closed, and can be opened later.
    pub fn open(&mut self) -> io::Result<()> {
        if self.is_open() {
            return Ok(());
        }
        if let Some(kept) = &self.kept {
            self.bound.extend(kept.duplicate()?);
        }
        if self.bound.is_empty() {
            self.bound = bind_sockets(&self.address)?;
        }
        let sockets = std::mem::take(&mut self.bound).into_iter();
        self.listeners = sockets.map(Listener::new).collect::<io::Result<_>>()?;
        if let (Some(kept), [Listener::Tcp(listener)]) = (&self.kept, self.listeners.as_slice()) {
            kept.keep(listener.as_fd());
        }
        Ok(())
    }

    /// Refuses connections from now on. Returns those that the system has established and the server
    /// has not accepted.
    pub fn close(&mut self) -> Vec<(ClientStream, SocketAddr)> {
        if !self.is_open() {
            return Vec::new();
        }
        let rest = self.listeners.drain(..).flat_map(Listener::close).collect();
        if let Some(kept) = &self.kept {
            kept.release();
        }
        // keeps the system from giving the number to another socket; `open` reports a failure
        self.bound = bind_sockets(&self.address).unwrap_or_default();
        rest
    }

    /// Accepts the next connection, and retries after errors. Never returns while the port is closed.
    pub async fn accept(&mut self) -> (ClientStream, SocketAddr) {
        loop {
            let accepted = poll_fn(|context| {
                self.listeners
                    .iter()
                    .map(|listener| listener.poll_accept(context))
                    .find(Poll::is_ready)
                    .unwrap_or(Poll::Pending)
            })
            .await;
            // a flood at one address must not keep the clients of the other waiting
            self.listeners.reverse();
            match accepted {
                Ok(connection) => return connection,
                Err(error) => wait_after_accept_error(&error).await,
            }
        }
    }
}

impl Drop for Port {
    fn drop(&mut self) {
        let has_socket = self.is_open() || !self.bound.is_empty();
        if let ListenAddress::Unix(path) = &self.address
            && has_socket
        {
            // the next start removes a file that is left
            let _ = fs::remove_file(path);
        }
    }
}

impl Listener {
    fn new(socket: Socket) -> io::Result<Self> {
        socket.listen(BACKLOG.cast_signed())?;
        socket.set_nonblocking(true)?;
        if socket.local_addr()?.is_unix() {
            UnixListener::from_std(OwnedFd::from(socket).into()).map(Self::Unix)
        } else {
            TcpListener::from_std(socket.into()).map(Self::Tcp)
        }
    }

    fn poll_accept(
        &self,
        context: &mut Context<'_>,
    ) -> Poll<io::Result<(ClientStream, SocketAddr)>> {
        match self {
            Self::Tcp(listener) => listener
                .poll_accept(context)
                .map_ok(|(stream, address)| (ClientStream::Tcp(stream), address)),
            Self::Unix(listener) => listener
                .poll_accept(context)
                .map_ok(|(stream, _)| (ClientStream::Unix(stream), UNIX_ADDRESS)),
        }
    }

    fn close(self) -> Vec<(ClientStream, SocketAddr)> {
        match self {
            Self::Tcp(listener) => close_and_accept_rest(listener)
                .into_iter()
                .map(|(stream, address)| (ClientStream::Tcp(stream), address))
                .collect(),
            Self::Unix(listener) => close_unix_and_accept_rest(listener),
        }
    }
}

fn close_unix_and_accept_rest(listener: UnixListener) -> Vec<(ClientStream, SocketAddr)> {
    // tokio may not know of them yet, so this asks the system itself
    let Ok(listener) = listener.into_std() else {
        return Vec::new();
    };
    let waiting = listener.incoming().map_while(Result::ok);
    let rest = waiting
        .take(BACKLOG as usize)
        .filter_map(|stream| {
            stream.set_nonblocking(true).ok()?;
            let stream = UnixStream::from_std(stream).ok()?;
            Some((ClientStream::Unix(stream), UNIX_ADDRESS))
        })
        .collect();
    // a child process has a copy of the socket until it calls `exec`, which would keep listening.
    // If this fails, the file may stay, and the next start removes it
    let _ = SockRef::from(&listener).shutdown(Shutdown::Both);
    rest
}

fn bind_sockets(address: &ListenAddress) -> io::Result<Vec<Socket>> {
    match address {
        ListenAddress::Tcp(address) => Ok(vec![bind_tcp(*address)?]),
        ListenAddress::Localhost(port) => bind_localhost(*port),
        ListenAddress::Unix(path) => Ok(vec![bind_unix(path)?]),
    }
}

fn bind_tcp(address: SocketAddr) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None)?;
    // connections in TIME_WAIT do not block the address after a restart
    socket.set_reuse_address(true)?;
    socket.bind(&address.into())?;
    Ok(socket)
}

fn bind_localhost(port: u16) -> io::Result<Vec<Socket>> {
    let ipv4 = bind_tcp((Ipv4Addr::LOCALHOST, port).into())?;
    let actual = ipv4.local_addr()?.as_socket();
    let port = actual.map_or(port, |address| address.port());
    match bind_tcp((Ipv6Addr::LOCALHOST, port).into()) {
        Ok(ipv6) => Ok(vec![ipv4, ipv6]),
        // some apps would reach the other program
        Err(error) if error.kind() == ErrorKind::AddrInUse => Err(error),
        // this machine has no IPv6
        Err(_) => Ok(vec![ipv4]),
    }
}

fn bind_unix(path: &Path) -> io::Result<Socket> {
    let address = SockAddr::unix(path)?;
    let is_socket = fs::symlink_metadata(path).is_ok_and(|file| file.file_type().is_socket());
    if is_socket && is_abandoned(&address)? {
        fs::remove_file(path)?;
    }
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    socket.bind(&address)?;
    fs::set_permissions(path, Permissions::from_mode(UNIX_SOCKET_MODE))?;
    Ok(socket)
}

/// Whether no program listens at a Unix socket. A process that is killed leaves the file behind.
fn is_abandoned(address: &SockAddr) -> io::Result<bool> {
    let probe = Socket::new(Domain::UNIX, Type::STREAM, None)?;
    // a program whose queue is full would keep this thread waiting
    probe.set_nonblocking(true)?;
    let result = probe.connect(address);
    Ok(result.is_err_and(|error| error.kind() == ErrorKind::ConnectionRefused))
}
