//! Confirmation: finds the new factors that belong to the reader of a mailed link.
//!
//! An intruder who knows the password can add factors, too, and the mail looks the same. So the
//! link confirms only what its reader shows to be theirs:
//! - A passkey that this session has added. Each new factor ends all other sessions, so no other
//!   one can have added something since this one began.
//! - A passkey that answers a challenge.
//! - The app and the recovery codes to which a code belongs, with the passkey that came with them.

use std::net::IpAddr;

use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::decide::Condition;
use sojourn_store::state::{Factor, FactorKind, UserChange};

use super::Factors;
use super::check::{FactorAuthentication, FactorUse, normalize_code};
use super::second_step::share_demand;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::{Browser, Session, User, Visitor};

/// How the reader of a link can show that a new factor is theirs. The session may be enough.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ConfirmationWays {
    pub takes_code: bool,
    pub takes_passkey: bool,
    /// Whether the password alone is not enough afterwards.
    pub begins_second_step: bool,
}

impl Factors {
    /// What the page behind the link asks the visitor for.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn find_confirmation_ways(&self, visitor: &Visitor) -> Result<ConfirmationWays> {
        let (user, session) = visitor.require_account_cookie()?;
        let mut waiting = self.users.factors_of(&user.id).await?;
        waiting.retain(|factor| !factor.confirmed);
        let has_app = waiting
            .iter()
            .any(|factor| matches!(factor.kind, FactorKind::Totp { .. }));
        let has_passkey = waiting.iter().any(|it| it.credential_id().is_some());
        let has_codes = waiting.iter().any(|it| it.credential_id().is_none());
        let asks = has_app || !waiting.iter().any(|it| self.has_added(session, it));
        let is_compulsory = |it: &Factor| !it.is_optional && !it.is_recovery_codes();
        Ok(ConfirmationWays {
            takes_code: asks && has_codes,
            takes_passkey: asks && has_passkey,
            begins_second_step: self.config.demands_second_factor(user)
                || waiting.iter().any(is_compulsory),
        })
    }

    /// The change that confirms those new factors that are the visitor's. The link ends with the
    /// user's epoch, so they stay the same until it is used.
    ///
    /// It comes with the use of the code or passkey, unless the session alone was enough.
    ///
    /// # Errors
    /// `Invalid` for `code`; `RateLimited` if the client has to wait.
    pub(crate) async fn check_new_factors(
        &self,
        presented: FactorAuthentication<'_>,
        browser: Browser<'_>,
    ) -> Result<(UserChange, Option<CheckedAuthentication>)> {
        let (user, session) = browser.visitor.require_account_cookie()?;
        // counted for the client, like a passkey: others must not keep the owner out
        self.rate_limits
            .consume_passkey_attempt(browser.client)
            .await?;
        let (waiting, confirmed): (Vec<Factor>, Vec<Factor>) = self
            .users
            .factors_of(&user.id)
            .await?
            .into_iter()
            .partition(|factor| !factor.confirmed);
        let address = browser.client.address;
        let (shown, used) = match presented {
            FactorAuthentication::Code(code) if code.trim().is_empty() => {
                (waiting.iter().find(|it| self.has_added(session, it)), None)
            }
            FactorAuthentication::Code(_) | FactorAuthentication::Passkey { .. } => {
                let used = self
                    .check_waiting_factor(user, &waiting, presented, address)
                    .await?;
                let id = used.as_ref().map(|used| &used.id);
                (waiting.iter().find(|it| Some(&it.id) == id), used)
            }
        };
        let Some(shown) = shown else {
            let event = Event::FactorRefused(&user.id, address);
            self.security_log.report(event);
            return Err(mismatch_error(presented));
        };
        let checked = used.map(|used| used.into_authentication(user, self.log.now()));
        let own: Vec<Factor> = waiting
            .iter()
            .filter(|it| came_together(shown, it, &waiting) || self.has_added(session, it))
            .map(|factor| Factor {
                confirmed: true,
                ..factor.clone()
            })
            .collect();
        let confirm = |factor: &Factor| UserChange::ConfirmFactor {
            user: user.id.clone(),
            id: factor.id.clone(),
        };
        let mut changes: Vec<UserChange> = own.iter().map(confirm).collect();
        changes.extend(share_demand(
            &confirmed.iter().chain(&own).collect::<Vec<_>>(),
        ));
        Ok((UserChange::Together(changes), checked))
    }

    async fn check_waiting_factor(
        &self,
        user: &User,
        waiting: &[Factor],
        presented: FactorAuthentication<'_>,
        address: IpAddr,
    ) -> Result<Option<FactorUse>> {
        let used = match presented {
            FactorAuthentication::Code(code) => {
                self.check_code(waiting, &normalize_code(code)).await?
            }
            FactorAuthentication::Passkey { state, response } => self
                .check_passkey(user, waiting, state, response)
                .inspect_err(|reason| self.log_refused_passkey(user, reason, address))
                .ok(),
        };
        // the app may still show the code that added it. The leader would refuse that code, too,
        // but its answer would look like an invalid link.
        if let Some(Condition::Unused { key, .. }) = used.as_ref().map(|used| &used.unused)
            && matches!(presented, FactorAuthentication::Code(_))
            && self.state.live_entry(key, self.log.now()).is_some()
        {
            return Err(Error::Invalid {
                field: "code",
                message: text!("second-step-wrong-app-code"),
            });
        }
        Ok(used)
    }

    /// Whether this is an optional passkey that the session has added.
    fn has_added(&self, session: &Session, factor: &Factor) -> bool {
        let meta = session.meta();
        // this node may have learned of another session's factor since the request began
        let is_live = meta.epoch() == Some(self.state.epoch(&factor.user, self.log.now()));
        factor.is_optional && is_live && factor.created_at > meta.started_at
    }

    /// Adds the removal of all unconfirmed factors to a change that ends a password or another
    /// first factor: whoever had that may have added them.
    pub(crate) fn without_unconfirmed_factors(user: &str, change: UserChange) -> UserChange {
        let user = user.to_owned();
        UserChange::Together(vec![change, UserChange::RemoveUnconfirmedFactors { user }])
    }
}

/// Whether whoever has `shown` has also added `other`.
///
/// Optional passkeys of several sessions wait beside each other. All other factors that wait are
/// from one session, because a new factor replaces those of earlier ones.
fn came_together(shown: &Factor, other: &Factor, waiting: &[Factor]) -> bool {
    if shown.is_optional {
        return other.id == shown.id || other.id == shown.recovery_codes_id;
    }
    !other.is_optional || waiting.iter().any(|it| it.id == other.recovery_codes_id)
}

fn mismatch_error(presented: FactorAuthentication<'_>) -> Error {
    let message = match presented {
        FactorAuthentication::Code(_) => {
            text!("refusal-code-not-pending")
        }
        FactorAuthentication::Passkey { .. } => {
            text!("refusal-passkey-not-pending")
        }
    };
    Error::Invalid {
        field: "code",
        message,
    }
}
