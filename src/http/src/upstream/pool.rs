//! Pool: the connections to one upstream that wait for another request.
//!
//! A connection closes when it is dropped. Only [`Lease::release`] returns one, so an exchange that is
//! cancelled or fails can leave nothing behind for the next request. The pool is no larger than the
//! number of requests that were open within the last [`IDLE_TIMEOUT`].

use std::sync::{Arc, Weak};

use hyper::client::conn::http1::{Builder, SendRequest};
use hyper_util::rt::TokioIo;
use parking_lot::Mutex;
use sojourn_base::limits::proxy::{BUFFER_BYTES_MAX, IDLE_TIMEOUT};
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep_until};

use super::connect::Stream;
use super::upload::{Upload, UploadProgress};

pub(super) struct Connection {
    pub sender: SendRequest<Upload>,
    /// Reads and writes the socket.
    task: AbortHandle,
}

impl Connection {
    pub async fn open(stream: Box<dyn Stream>) -> hyper::Result<Self> {
        let (sender, connection) = Builder::new()
            .max_buf_size(BUFFER_BYTES_MAX)
            .handshake(TokioIo::new(stream))
            .await?;
        // its errors also reach the request or the body that they concern
        let task = tokio::spawn(connection.with_upgrades()).abort_handle();
        Ok(Self { sender, task })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        self.task.abort();
    }
}

#[derive(Default)]
pub(super) struct Pool(Mutex<IdleConnections>);

#[derive(Default)]
struct IdleConnections {
    /// Each with the time at which it closes, the earliest first.
    by_deadline: Vec<(Instant, Connection)>,
    /// Whether a task runs [`close_expired`].
    is_watched: bool,
}

impl Pool {
    /// The connection that was used last, among those that can send at once.
    pub fn take(&self) -> Option<Connection> {
        let idle = &mut self.0.lock().by_deadline;
        let at = idle.iter().rposition(|(_, it)| it.sender.is_ready())?;
        Some(idle.remove(at).1)
    }

    pub fn lease(self: &Arc<Self>, connection: Connection, upload: UploadProgress) -> Lease {
        Lease {
            pool: self.clone(),
            connection,
            upload,
        }
    }
}

/// A connection on which a response is arriving.
pub(super) struct Lease {
    pool: Arc<Pool>,
    connection: Connection,
    upload: UploadProgress,
}

impl Lease {
    /// Call it after the end of the response. Keeps the connection if the request is complete, too.
    pub fn release(self) {
        if !self.upload.is_complete() || self.connection.sender.is_closed() {
            return;
        }
        let mut idle = self.pool.0.lock();
        let deadline = Instant::now() + IDLE_TIMEOUT;
        idle.by_deadline.push((deadline, self.connection));
        if !std::mem::replace(&mut idle.is_watched, true) {
            tokio::spawn(close_expired(Arc::downgrade(&self.pool), deadline));
        }
    }
}

/// Closes connections at their deadlines, until the pool is empty or dropped.
async fn close_expired(pool: Weak<Pool>, mut next_deadline: Instant) {
    loop {
        sleep_until(next_deadline).await;
        let Some(pool) = pool.upgrade() else { return };
        let mut idle = pool.0.lock();
        let now = Instant::now();
        idle.by_deadline.retain(|(deadline, _)| *deadline > now);
        let Some((deadline, _)) = idle.by_deadline.first() else {
            idle.is_watched = false;
            return;
        };
        next_deadline = *deadline;
    }
}
