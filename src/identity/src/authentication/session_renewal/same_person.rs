//! Same person: who signs in again in the same browser stays signed in to their apps.
//!
//! A browser restores two tabs, each with the sign-in page of another app. The second sign-in
//! replaces the session of the first. So the first app's grant names the new session before it
//! begins. If the leader then refuses the sign-in, that session never exists, and nothing is gained.
//!
//! Tokens of a provider are not kept: people sign in there again in order to get new ones.

use sojourn_base::error::Result;
use sojourn_base::random;

use super::SessionRenewal;
use crate::sessions::NewSession;
use crate::{Browser, SessionGrant};

impl SessionRenewal {
    /// Begins the session of a user who has just signed in.
    pub(crate) async fn begin_signed_in_session(
        &self,
        mut new_session: NewSession<'_>,
        browser: Browser<'_>,
    ) -> Result<SessionGrant> {
        let user = new_session.user.as_ref().map(|proved| &proved.user.id);
        let previous = browser.visitor.require_account_cookie().ok();
        if let Some((_, session)) = previous.filter(|(previous, _)| Some(&previous.id) == user) {
            let sid = random::token::<24>();
            let next = self.config.session_key(&sid);
            let length = self.sessions.length_of(&new_session, browser.client);
            let ends_at = self.log.now().saturating_add(length.lifetime_ms);
            if let Err(error) = self.oauth.continue_grants(session, &next, ends_at).await {
                tracing::warn!(%error, "a user who signs in again may be signed out of apps");
            }
            new_session.sid = Some(sid);
        }
        self.sessions.begin_session(new_session, browser).await
    }
}
