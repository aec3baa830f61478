//! Continued grants: users stay signed in to their apps when their session continues under a new
//! id, and when they sign in again in the same browser.
//!
//! Each grant names the next session before that session begins, and the old one ends in the same
//! step. So at every moment one of the grant's sessions is live, and the leader sends no logout
//! token.
//!
//! Apps know a session only by the claim `sid` of the ID token that they got at the sign-in, and
//! may ignore a logout token with another one (OpenID Connect Back-Channel Logout, 2.6). So this
//! claim keeps naming the first session.

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::state::Key;

use super::OAuth;
use super::grant::{Grant, GrantEnd, StoredGrant};
use crate::Session;

/// Sessions that a grant names besides the first one. Of some equal requests at the same time, each
/// names a session, and only one of these begins.
const CONTINUED_MAX: usize = 8;
/// How often a grant is written if its app changes it at the same time.
const TRIES_MAX: usize = 5;

impl Grant {
    /// The session in which the user signed in to the app, and those that continue it. At most one
    /// is live. An agent's grant has none, so that no session keeps it valid after a new password.
    pub(super) fn sessions(&self) -> impl Iterator<Item = &Key> {
        let first = (!self.is_of_agent()).then_some(&self.session);
        first.into_iter().chain(&self.continued)
    }

    pub(super) fn is_of_session(&self, session: &Key) -> bool {
        self.sessions().any(|own| own == session)
    }

    /// This grant with `next`, which is about to continue `current`. The oldest other sessions have
    /// ended, or have never begun.
    fn continued_by(&self, current: &Key, next: &Key, ends_at: Millis) -> Self {
        let mut continued = self.continued.clone();
        continued.retain(|session| session != current);
        continued.drain(..continued.len().saturating_sub(CONTINUED_MAX - 2));
        continued.extend(
            [current, next]
                .into_iter()
                .filter(|session| **session != self.session)
                .cloned(),
        );
        Self {
            continued,
            session_ends_at: self.session_ends_at.max(ends_at),
            ..self.clone()
        }
    }
}

impl OAuth {
    /// Lets the grants of a session also count for the one that is about to continue it, and that
    /// ends at `ends_at` at the latest.
    ///
    /// # Errors
    /// `Unavailable`, also if an app changes its grant again and again; `OutcomeUnknown`; `Full`.
    pub(crate) async fn continue_grants(
        &self,
        session: &Session,
        next: &Key,
        ends_at: Millis,
    ) -> Result<()> {
        let Some(user) = session.meta().user() else {
            return Ok(());
        };
        for stored in self.grants_of(&user) {
            // an app that the user has disconnected is told so in any case
            if stored.grant.is_of_session(&session.key)
                && stored.grant.end != GrantEnd::Disconnected
            {
                self.continue_grant(stored, &session.key, next, ends_at)
                    .await?;
            }
        }
        Ok(())
    }

    async fn continue_grant(
        &self,
        mut stored: StoredGrant,
        current: &Key,
        next: &Key,
        ends_at: Millis,
    ) -> Result<()> {
        for _ in 0..TRIES_MAX {
            if self
                .replace_grant(
                    &stored,
                    Some(&stored.grant.continued_by(current, next, ends_at)),
                )
                .await?
            {
                return Ok(());
            }
            self.log.refresh().await?;
            let entry = self
                .state
                .live_entry(&Key::grant(&stored.id), self.log.now());
            match entry.and_then(|entry| StoredGrant::read(stored.id.clone(), &entry)) {
                Some(changed) => stored = changed,
                None => return Ok(()),
            }
        }
        Err(Error::Unavailable(
            "an app uses its access at the same time".into(),
        ))
    }
}
