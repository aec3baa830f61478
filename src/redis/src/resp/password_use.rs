//! Password use: reports which of an app's two passwords a connection uses during a rotation.
//!
//! The operator wants to know whether the previous password is still needed. `AUTH` alone would not
//! show that, because most clients stay connected for days. So their commands are a use, too.

use std::time::{Duration, Instant};

use sojourn_identity::apps::{AppPasswordDigest, Apps};

/// How often a busy connection reports.
const INTERVAL: Duration = Duration::from_secs(10);

#[derive(Default)]
pub struct PasswordUse {
    /// `None` once it is known that the app has only one password.
    due_at: Option<Instant>,
}

impl PasswordUse {
    /// For a client that has just authenticated, or whose app has changed.
    pub fn due_now() -> Self {
        Self {
            due_at: Some(Instant::now()),
        }
    }

    /// Reports that the client of this app has sent commands, if a report is due.
    pub async fn report(&mut self, apps: &Apps, name: &str, digest: &AppPasswordDigest) {
        let is_due = self.due_at.take_if(|at| *at <= Instant::now()).is_some();
        if is_due && apps.note_password_use(name, digest).await {
            self.due_at = Some(Instant::now() + INTERVAL);
        }
    }
}
