//! Kept socket: a listening socket that outlives this process, because a service manager has a copy.
//!
//! While a node or a connector restarts, the system queues new connections instead of refusing them, and the next
//! process accepts them. That suits only a port whose clients have no other address to try.

use std::io;
use std::net::Shutdown;
use std::os::fd::{AsFd as _, BorrowedFd, OwnedFd};
use std::sync::atomic::{AtomicBool, Ordering};

use parking_lot::Mutex;
use socket2::Socket;

use crate::config::ListenAddress;

/// Holds one socket while this process restarts, as the file descriptor store of systemd does.
pub trait SocketStore: Send + Sync {
    /// Gives the store a copy of the socket.
    ///
    /// # Errors
    /// The store cannot be reached.
    fn put(&self, socket: BorrowedFd<'_>) -> io::Result<()>;

    /// Makes the store close its copy, if it has one.
    fn clear(&self);
}

pub struct KeptSocket {
    store: Box<dyn SocketStore>,
    /// This process's copy of the socket in the store.
    socket: Mutex<Option<Socket>>,
    is_given_up: AtomicBool,
}

impl KeptSocket {
    /// `inherited` is the socket that the previous process has put into the store.
    pub fn new(store: Box<dyn SocketStore>, inherited: Option<OwnedFd>) -> Self {
        Self {
            store,
            socket: Mutex::new(inherited.map(Socket::from)),
            is_given_up: AtomicBool::new(false),
        }
    }

    /// Stops listening, so that clients are refused and the address is free. Resets waiting connections.
    pub fn release(&self) {
        if let Some(socket) = self.socket.lock().take() {
            // takes effect for all copies at once, whereas the store closes its own a moment later
            let _ = socket.shutdown(Shutdown::Both);
            self.store.clear();
        }
    }

    /// Releases the socket if it has another address. The settings may have changed since it was stored.
    pub fn release_unless_at(&self, address: Option<&ListenAddress>) {
        let own = self.socket.lock().as_ref().map(Socket::local_addr);
        let own = own.and_then(|own| own.ok()?.as_socket());
        if own.is_none() || own != address.and_then(ListenAddress::tcp) {
            self.release();
        }
    }

    /// Says that the next process will not use the socket, because a connector takes its address over.
    pub fn give_up(&self) {
        self.is_given_up.store(true, Ordering::Relaxed);
    }

    pub(super) fn is_given_up(&self) -> bool {
        self.is_given_up.load(Ordering::Relaxed)
    }

    pub(super) fn has_socket(&self) -> bool {
        self.socket.lock().is_some()
    }

    /// Another copy of the socket, if there is one.
    pub(super) fn duplicate(&self) -> io::Result<Option<Socket>> {
        let socket = self.socket.lock();
        socket.as_ref().map(Socket::try_clone).transpose()
    }

    /// Puts a listening socket into the store, unless one is there. After a failure, it closes with
    /// this process, like any other.
    pub(super) fn keep(&self, listener: BorrowedFd<'_>) {
        let mut socket = self.socket.lock();
        if socket.is_some() {
            return;
        }
        let copy = listener.try_clone_to_owned();
        match copy.and_then(|copy| self.store.put(copy.as_fd()).map(|()| copy)) {
            Ok(copy) => *socket = Some(copy.into()),
            Err(error) => tracing::warn!(
                %error,
                "cannot pass a socket to the service manager, so the next restart refuses its clients"
            ),
        }
    }
}
