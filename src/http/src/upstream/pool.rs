//! Pool: the connections to one upstream that wait for another request.
//!
//! It is no larger than the number of requests that were open within the last [`IDLE_TIMEOUT`].

use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use sojourn_base::limits::proxy::IDLE_TIMEOUT;
use tokio::time::{Instant, sleep_until};

use super::connection::Connection;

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
    /// The connection that was used last.
    pub fn take(&self) -> Option<Connection> {
        let (_, connection) = self.0.lock().by_deadline.pop()?;
        Some(connection)
    }

    /// Keeps a connection whose exchange is complete, unless it is closing.
    pub fn put(self: &Arc<Self>, mut connection: Connection) {
        if !connection.finish_exchange() {
            return;
        }
        let mut idle = self.0.lock();
        let deadline = Instant::now() + IDLE_TIMEOUT;
        idle.by_deadline.push((deadline, connection));
        if !std::mem::replace(&mut idle.is_watched, true) {
            tokio::spawn(close_expired(Arc::downgrade(self), deadline));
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
