//! Socket store: holds a socket between two starts of a node, as systemd does.

use std::io;
use std::os::fd::{BorrowedFd, OwnedFd};
use std::sync::Arc;

use parking_lot::Mutex;
use sojourn_base::listen::{KeptSocket, SocketStore};

#[derive(Clone, Default)]
pub struct TestSocketStore(Arc<Mutex<Option<OwnedFd>>>);

impl TestSocketStore {
    pub fn is_empty(&self) -> bool {
        self.0.lock().is_none()
    }

    /// What a node gets when it starts.
    pub(super) fn pass_on(&self) -> Arc<KeptSocket> {
        let copy = self.0.lock().as_ref().map(OwnedFd::try_clone);
        let inherited = copy.transpose().expect("copy the socket");
        Arc::new(KeptSocket::new(Box::new(self.clone()), inherited))
    }
}

impl SocketStore for TestSocketStore {
    fn put(&self, socket: BorrowedFd<'_>) -> io::Result<()> {
        let earlier = self.0.lock().replace(socket.try_clone_to_owned()?);
        assert!(earlier.is_none(), "the store has room for one socket");
        Ok(())
    }

    fn clear(&self) {
        *self.0.lock() = None;
    }
}
