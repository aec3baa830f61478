//! Socket store: holds a socket between two starts of a node or a connector, as systemd does.

use std::io;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use sojourn_base::listen::{KeptSocket, SocketStore};

#[derive(Clone, Default)]
pub struct TestSocketStore {
    socket: Arc<Mutex<Option<OwnedFd>>>,
    /// That of the last start.
    passed: Arc<Mutex<Weak<KeptSocket>>>,
}

impl TestSocketStore {
    pub fn is_empty(&self) -> bool {
        self.socket.lock().is_none()
    }

    /// What `sojourn serve` does before a stop, if its settings no longer have the port.
    pub fn give_up(&self) {
        let kept = self.passed.lock().upgrade();
        kept.expect("find the running node").give_up();
    }

    /// What a node or a connector gets when it starts.
    pub fn pass_on(&self) -> Arc<KeptSocket> {
        let copy = self.socket.lock().as_ref().map(OwnedFd::try_clone);
        let inherited = copy.transpose().expect("copy the socket");
        let kept = Arc::new(KeptSocket::new(Box::new(self.clone()), inherited));
        *self.passed.lock() = Arc::downgrade(&kept);
        kept
    }
}

impl SocketStore for TestSocketStore {
    fn put(&self, socket: BorrowedFd<'_>) -> io::Result<()> {
        let earlier = self.socket.lock().replace(socket.try_clone_to_owned()?);
        assert!(earlier.is_none(), "the store has room for one socket");
        Ok(())
    }

    fn clear(&self) {
        *self.socket.lock() = None;
    }
}
