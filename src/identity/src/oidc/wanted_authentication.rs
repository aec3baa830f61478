//! Wanted authentication: how and how recently an app wants its user to have authenticated, in the
//! browser flow or the device flow.
//!
//! Access rules have their own demands, which apply besides these.

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_base::config::Demand;
use sojourn_store::state::{Authentication, SessionMetaRef};

/// The request of a device stores it as a frame: add new fields at the end.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct WantedAuthentication {
    /// Whether the user must authenticate for this request (`prompt=login`).
    pub is_new: bool,
    /// The oldest authentication that the app accepts.
    pub max_age_ms: Option<i64>,
    /// Whether `acr_values` accepts only a sign-in with two factors.
    pub needs_two_factors: bool,
}

impl WantedAuthentication {
    /// Whether the app wants the user to re-authenticate. An authentication since the request began
    /// is always enough, however long the person needed for it.
    ///
    /// Some providers do not tell when the person signed in there. Then a new session is the answer
    /// to `prompt=login`, and the app gets no `auth_time`. With `max_age`, it must get one.
    pub fn needs_reauthentication(
        &self,
        session: &SessionMetaRef<'_>,
        started_at: Option<Millis>,
        now: Millis,
    ) -> bool {
        let proved_at = session.authentication().at;
        let is_since_start = |at: Millis| started_at.is_some_and(|started_at| at >= started_at);
        let is_old = self
            .max_age_ms
            .is_some_and(|max_age_ms| now.saturating_sub(proved_at) >= max_age_ms);
        let has_new_session = proved_at == 0 && is_since_start(session.started_at);
        let is_asked = self.is_new && !has_new_session;
        !is_since_start(proved_at) && (is_asked || is_old)
    }

    /// What to ask of a user whose authentication does not meet `acr_values`.
    ///
    /// An app that also wants a recent sign-in reads `acr` and `auth_time` as one event. So a new
    /// password does not renew an older second factor, as for a rule with `factor` and `max_age`.
    pub fn find_missing_factor(&self, authentication: Authentication) -> Option<Demand> {
        let wants_recent = self.is_new || self.max_age_ms.is_some();
        let is_outdated = wants_recent && authentication.is_second_factor_older();
        let is_missing = !authentication.has_two_factors() || is_outdated;
        (self.needs_two_factors && is_missing).then_some(Demand {
            second_factor: true,
            // only a demand with an age rejects the older factor
            max_age_secs: is_outdated.then_some(Demand::MAX_AGE_SECS_MIN),
        })
    }
}
