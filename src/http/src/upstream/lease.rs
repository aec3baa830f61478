//! Lease: a connection while its response arrives, and what becomes of it afterwards.
//!
//! Dropping a lease closes the connection, so an exchange that is cancelled or fails can leave nothing
//! behind for the next request.

use std::sync::Arc;

use sojourn_base::limits::proxy::LINGER_TIMEOUT;
use tokio::sync::oneshot;

use super::connection::Connection;
use super::pool::Pool;
use super::recheck::Recheck;
use super::upload::UploadProgress;

pub(super) enum Lease {
    /// The request is complete, and the reader of the response drives the connection. Without a pool, the
    /// connection serves no other request.
    Sent(Connection, Option<Arc<Pool>>),
    /// The upstream has answered early. This tells the task of the upload that the response is complete.
    Uploading(oneshot::Sender<()>),
}

impl Lease {
    /// Passes the rest of an upload on in a task, because many clients read only after they have sent all.
    pub fn uploading(
        connection: Connection,
        progress: UploadProgress,
        mut recheck: Recheck,
    ) -> Self {
        let (release, released) = oneshot::channel();
        let abandoned = async move {
            if released.await.is_ok() {
                progress.stalled_for(LINGER_TIMEOUT).await;
            }
        };
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = recheck.revoked() => {}
                () = abandoned => {}
                () = connection.run_to_end() => {}
            }
        });
        Self::Uploading(release)
    }

    /// Call it after the end of the response.
    pub fn release(self) {
        match self {
            Self::Sent(connection, Some(pool)) => pool.put(connection),
            Self::Sent(_, None) => {}
            Self::Uploading(release) => _ = release.send(()),
        }
    }
}
