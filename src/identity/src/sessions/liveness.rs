//! Liveness: whether a session has expired, for its cookie and for the tokens that depend on it.
//!
//! A node that serves stale data cannot renew sessions, so it judges their idle timeout at its last
//! contact. Their lifetimes run on.

use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::replicated_log::Consistency;
use sojourn_store::state::{Entry, Key};

use super::Sessions;

/// The times at which a session's deadlines are judged.
#[derive(Clone, Copy)]
pub(crate) struct SessionTime {
    pub now: Millis,
    /// The last contact, if idle timeouts are paused.
    paused_at: Option<Millis>,
}

impl SessionTime {
    pub fn at(now: Millis) -> Self {
        Self {
            now,
            paused_at: None,
        }
    }

    /// Whether the grants of a session are valid: it is live or idle.
    pub fn keeps_grants(self, session: &Entry) -> bool {
        self.is_live(session) || session.is_idle(self.now)
    }

    pub fn is_live(self, session: &Entry) -> bool {
        match self.paused_at {
            None => session.is_live(self.now),
            Some(contact) => session.is_live(contact) && self.now < session.lifetime_end(),
        }
    }
}

impl Sessions {
    /// The time for the first lookup of a session.
    pub(crate) fn session_time(&self) -> SessionTime {
        let mut now = self.log.now();
        if self.log.is_cut_off()
            && let Some(contact) = self.log.last_contact()
        {
            // after a crash, the clock may be earlier than the last contact
            now = now.max(contact);
        }
        SessionTime::at(now)
    }

    /// The time for a second lookup: the session's renewal may be under way, or impossible during an outage.
    ///
    /// # Errors
    /// `Unavailable` if no leader answers, and this node may not serve stale data.
    pub(crate) async fn time_after_renewal(&self, key: &Key) -> Result<SessionTime> {
        let entry = self.state.current().entries.get(key);
        let is_idle =
            entry.is_some_and(|it| (it.deadline()..it.lifetime_end()).contains(&self.log.now()));
        if is_idle
            && self.log.last_contact().is_some()
            && self.log.refresh_or_allow_stale().await? == Consistency::Stale
            && let Some(contact) = self.log.last_contact()
        {
            return Ok(SessionTime {
                paused_at: Some(contact),
                ..self.session_time()
            });
        }
        // during an outage, the caller answers at once that it cannot tell
        if is_idle || !self.log.is_cut_off() {
            self.wait_for_renewal(key).await?;
        }
        Ok(self.session_time())
    }
}
