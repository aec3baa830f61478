//! Secret use: when each of an app's two passwords or client secrets was last used, during a rotation.
//!
//! The operator ends the rotation at one node, and the app may talk to another. So the use is an entry among the
//! grants, which expires by itself. Outside a rotation, nothing is written.

use std::time::Duration;

use bytes::Bytes;
use sojourn_base::clock::Millis;
use sojourn_base::hex;
use sojourn_store::decide::Op;
use sojourn_store::state::{AppRecord, Key};

use super::{AppPasswordDigest, Apps};

/// How long a use is remembered. A machine that is at work asks for a token every five minutes.
const KEPT_MS: i64 = 3_600_000;
/// A use is written only if the last one is this old.
const PRECISION_MS: i64 = 60_000;
/// The longest that a request waits for the write, as during an election.
const WRITE_TIMEOUT: Duration = Duration::from_secs(2);
/// No frame begins like this, so it is never read as an app's grant.
const VALUE: &[u8] = b"s";

impl Apps {
    /// Records that a connection with this password has sent a command. Returns whether the app is in a
    /// rotation, so that later commands are worth another call.
    pub async fn note_password_use(&self, name: &str, digest: &AppPasswordDigest) -> bool {
        let app = self.app_record_by_digest(name, digest);
        let Some(app) = app.filter(|app| !list_rotating(app).is_empty()) else {
            return false;
        };
        // boxed, so that connections outside a rotation need no memory for it
        Box::pin(self.note_secret_use(&app, digest)).await;
        true
    }

    /// Records that an app has authenticated with a secret. A failure does not fail its request.
    pub(super) async fn note_secret_use(&self, app: &AppRecord, digest: &[u8; 32]) {
        if !list_rotating(app).contains(digest) {
            return;
        }
        let id = id_of(app, digest);
        let last = self.find_last_use(&id);
        if last.is_some_and(|at| self.log.now() - at < PRECISION_MS) {
            return;
        }
        let write = self.log.submit(Op::PutGrant {
            id,
            expected: last.map(|_| Bytes::from_static(VALUE)),
            value: Some(Bytes::from_static(VALUE)),
            ttl_ms: KEPT_MS,
        });
        if !matches!(tokio::time::timeout(WRITE_TIMEOUT, write).await, Ok(Ok(_))) {
            tracing::debug!(app = app.name, "could not record the use of a secret");
        }
    }

    /// The dates on which the new and the previous secret were last used.
    pub(super) fn list_secret_uses(&self, app: &AppRecord) -> [Option<Millis>; 2] {
        std::array::from_fn(|index| {
            let digest = *list_rotating(app).get(index)?;
            let at = self.find_last_use(&id_of(app, &digest))?;
            Some(self.log.to_date(at))
        })
    }

    fn find_last_use(&self, id: &str) -> Option<Millis> {
        let entry = self.state.live_entry(&Key::grant(id), self.log.now())?;
        Some(entry.deadline() - KEPT_MS)
    }
}

/// The digests of the new and the previous secret; empty outside a rotation.
fn list_rotating(app: &AppRecord) -> Vec<[u8; 32]> {
    let secrets = app.secrets();
    if secrets.len() > 1 {
        secrets
    } else {
        Vec::new()
    }
}

/// Grants of apps have no space.
fn id_of(app: &AppRecord, digest: &[u8; 32]) -> String {
    format!("secret {} {}", app.name, hex::encode(&digest[..8]))
}
