//! Second step: whether a sign-in needs a factor after the password, and the user's choice of that.
//!
//! A passkey is a gain, not a duty: beside it, the password works as before. An authenticator app,
//! the policy `users.mfa` or the user demand more. The choice is stored in each confirmed passkey.
//!
//! A demand ends only by the user's choice, or with the last factor. So a new passkey takes over
//! the demand of the account, and a new app passes its demand on to the passkeys.

use serde::Serialize;
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_store::state::{AuthMethods, Factor, FactorKind, UserChange};

use super::{FactorOwner, Factors, add_change};
use crate::audit::security_log::event::Event;
use crate::email::outbox::{MailDetail, MailKind};
use crate::{Browser, SessionGrant, User, Visitor};

/// Whether a sign-in to an account needs a second step, and why.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum SecondStep {
    /// The account has no confirmed passkey or app.
    #[default]
    Impossible,
    /// The account has passkeys, and the password works without them.
    Optional,
    /// The user has chosen it, or has added passkeys before they could be optional.
    ByChoice,
    /// An authenticator app has no other use.
    ByApp,
    ByPolicy,
}

impl SecondStep {
    pub fn is_demanded(self) -> bool {
        match self {
            Self::Impossible | Self::Optional => false,
            Self::ByChoice | Self::ByApp | Self::ByPolicy => true,
        }
    }
}

impl Factors {
    /// Whether the visitor's next sign-in needs a second step.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn find_second_step(&self, visitor: &Visitor) -> Result<SecondStep> {
        let (user, _) = visitor.require_account_cookie()?;
        Ok(self.second_step(user, &self.users.factors_of(&user.id).await?))
    }

    pub(crate) fn second_step(&self, user: &User, factors: &[Factor]) -> SecondStep {
        let is_app =
            |factor: &Factor| factor.confirmed && matches!(factor.kind, FactorKind::Totp { .. });
        if !factors.iter().any(Factor::is_confirmed_device) {
            SecondStep::Impossible
        } else if self.config.demands_second_factor(user) {
            SecondStep::ByPolicy
        } else if factors.iter().any(is_app) {
            SecondStep::ByApp
        } else if factors.iter().any(demands_second_step) {
            SecondStep::ByChoice
        } else {
            SecondStep::Optional
        }
    }

    /// Demands the second step for the visitor's account, or lets the password work alone again.
    /// Ends their other sessions. Returns recovery codes if the account needs some now and had
    /// none, and new cookies for the session.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`], also if the session has not proved a factor;
    /// `Conflict` without a confirmed passkey, or if an app or the policy demands the step;
    /// `RateLimited`.
    pub async fn choose_second_step(
        &self,
        is_demanded: bool,
        browser: Browser<'_>,
    ) -> Result<(Option<Vec<String>>, SessionGrant)> {
        let owner = self.load_factor_owner(browser.visitor).await?;
        let user = owner.user;
        let step = self.second_step(user, &owner.factors);
        if step.is_demanded() == is_demanded {
            return Ok((None, SessionGrant::without_cookies(owner.session.clone())));
        }
        check_choice(&owner, step)?;
        let mut changes = vec![UserChange::DemandSecondStep {
            user: user.id.clone(),
            is_demanded,
        }];
        let mut recovery_codes = None;
        let is_set = |factor: &Factor| factor.confirmed && factor.is_recovery_codes();
        if is_demanded && !owner.factors.iter().any(is_set) {
            let (set, codes) = self.new_code_set(&owner, true, browser.client).await?;
            changes.push(add_change(set));
            recovery_codes = Some(codes);
        }
        let event = Event::SecondStepChosen {
            user: &user.id,
            is_demanded,
        };
        self.change_factors(&owner, UserChange::Together(changes), Vec::new(), event)
            .await?;
        if !is_demanded {
            self.outbox
                .queue_notice(
                    MailKind::FactorRemoved,
                    user,
                    vec![MailDetail::SecondStepOff],
                )
                .await;
        }
        let grant = self
            .renewal
            .replace_cookies_if_possible(AuthMethods::NONE, browser)
            .await?;
        Ok((recovery_codes, grant))
    }
}

/// Checks that the owner may reverse `step`.
fn check_choice(owner: &FactorOwner<'_>, step: SecondStep) -> Result<()> {
    let why = match step {
        // with the password alone, an intruder would get the new recovery codes
        SecondStep::Optional | SecondStep::ByChoice => {
            let has_two_factors = owner.session.meta().authentication().has_two_factors();
            return has_two_factors.ok_or(Error::StepUpRequired);
        }
        SecondStep::Impossible => text!("refusal-second-step-impossible"),
        SecondStep::ByApp => text!("refusal-second-step-by-app"),
        SecondStep::ByPolicy => text!("refusal-second-step-by-policy"),
    };
    Err(Error::Conflict(why))
}

/// Whether the password alone is not enough because of this factor.
pub(super) fn demands_second_step(factor: &Factor) -> bool {
    factor.is_confirmed_device() && !factor.is_optional
}

/// The change that passes the demand of one of these factors on to the optional passkeys among
/// them; `None` if there is nothing to pass on.
pub(super) fn share_demand(factors: &[&Factor]) -> Option<UserChange> {
    let demanding = factors.iter().find(|factor| demands_second_step(factor))?;
    factors
        .iter()
        .any(|factor| factor.confirmed && factor.is_optional)
        .then(|| UserChange::DemandSecondStep {
            user: demanding.user.clone(),
            is_demanded: true,
        })
}
