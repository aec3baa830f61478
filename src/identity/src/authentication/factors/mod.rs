//! Factors: the MFA methods that users enrol in addition to their password.
//!
//! TOTP (`totp`) and recovery codes (`recovery_codes`) are second factors. So is a WebAuthn passkey
//! (`passkey`), which also works without a password. `registration` adds factors, `confirmation`
//! confirms them, `check` verifies them for `signin`, and this file lists and removes them.
//! `second_step` knows whether a sign-in needs one, and `removals` tells users what they have lost.
//!
//! # Decisions
//!
//! - **Each change raises the user's epoch**, revokes their other sessions, and gives this one new
//!   cookies. It applies only under the epoch that was read before the factors, so that two nodes
//!   cannot remove the last two ways to sign in at the same time.
//! - **If email is configured, a factor added with only the password must be confirmed by email.**
//!   Otherwise an attacker who knows the password could lock the owner out, or get two factors. A
//!   session that was authenticated with a factor or a link needs no such confirmation.
//! - **Until then, a passkey is worth no more than the password.** It can sign in, but only as a
//!   single factor. It is not accepted for re-authentication, and is removed with the password.
//! - **An account has at most one TOTP app.** Each further seed would make guesses more likely to
//!   succeed.
//! - **Recovery codes exist only beside other factors,** and are removed with the last one.
//!   Together with a password they satisfy MFA, so the password alone cannot obtain valid ones.
//! - **The last factor stays while the policy `users.mfa` requires one.** Otherwise a session that
//!   was authenticated with it would still satisfy MFA, although the account has only a password.

mod check;
mod confirmation;
pub(crate) mod factor_type;
pub(crate) mod passkey;
pub(crate) mod recovery_codes;
mod registration;
mod removals;
mod second_step;
#[cfg(any(test, feature = "test-helpers"))]
pub mod test_device;
#[cfg(test)]
mod tests;
mod totp;

use std::num::NonZeroU32;
use std::sync::Arc;

pub use check::FactorAuthentication;
pub use confirmation::ConfirmationWays;
pub use factor_type::FactorType;
use passkey::RelyingParty;
pub use passkey::cbor;
pub use registration::{AddedFactor, PasskeyOccasion, TotpSetup};
pub(crate) use removals::Credentials;
pub use second_step::SecondStep;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sojourn_base::clock::Millis;
use sojourn_base::config::Config;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_base::{limits, random};
use sojourn_store::decide::Condition;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{AuthMethods, Factor, FactorKind, State, UserChange};

use crate::audit::security_log::SecurityLog;
use crate::audit::security_log::event::Event;
use crate::authentication::session_renewal::SessionRenewal;
use crate::email::outbox::Outbox;
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::local::sealed::{Purpose, Unsealed};
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;
use crate::{Browser, Client, Session, SessionGrant, User, UserOutcome, Visitor};

/// A way to prove who one is, besides the password, as people see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FactorView {
    /// Commands do not get it.
    #[serde(skip)]
    pub id: String,
    pub kind: FactorType,
    pub name: String,
    pub created_at: Millis,
    /// The day of the last use.
    pub last_used: Option<Millis>,
    /// Whether it counts as a second factor; see the decisions above.
    pub confirmed: bool,
    /// The number of recovery codes that are left; 0 for other factors.
    pub left: usize,
}

/// A question to a passkey.
#[derive(Debug, Clone, Serialize)]
pub struct PasskeyChallenge {
    /// The sealed challenge, which comes back with the response.
    pub state: String,
    /// For `PublicKeyCredential.parseCreationOptionsFromJSON` or `parseRequestOptionsFromJSON`.
    pub options: Value,
}

/// The content of a sealed challenge.
#[derive(Serialize, Deserialize)]
struct ChallengeContent {
    challenge: [u8; 32],
    /// The user who adds a passkey; empty for a sign-in.
    user: String,
}

/// A visitor who changes their factors.
struct FactorOwner<'a> {
    user: &'a Arc<User>,
    session: &'a Session,
    /// The user's epoch, read before the factors.
    epoch: u64,
    factors: Vec<Factor>,
}

/// This site as passkeys know it, by the settings of one moment.
struct PasskeySite {
    config: Arc<Config>,
    origin: String,
}

impl PasskeySite {
    fn relying_party(&self) -> RelyingParty<'_> {
        RelyingParty {
            id: self.config.public_url.host(),
            origin: &self.origin,
            name: &self.config.branding.name,
        }
    }
}

/// Adds, verifies and removes passkeys, TOTP secrets and recovery codes.
pub struct Factors {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) renewal: Arc<SessionRenewal>,
    pub(crate) recovery_code_iterations: NonZeroU32,
}

impl Factors {
    /// The visitor's factors, oldest first. Needs no recent authentication.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn list_factors(&self, visitor: &Visitor) -> Result<Vec<FactorView>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.factors_of(&user.id).await
    }

    /// The factors of a user, oldest first. The caller checks who may see them.
    pub(crate) async fn factors_of(&self, user: &str) -> Result<Vec<FactorView>> {
        Ok(self
            .users
            .factors_of(user)
            .await?
            .into_iter()
            .map(describe)
            .collect())
    }

    /// The id of the visitor's factor that cannot be removed, because the policy `users.mfa`
    /// demands a second factor and no other one counts.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`].
    pub async fn find_required_factor(&self, visitor: &Visitor) -> Result<Option<String>> {
        let (user, _) = visitor.require_account_cookie()?;
        let factors = self.users.factors_of(&user.id).await?;
        Ok(self
            .required_factor(user, &factors)
            .map(|factor| factor.id.clone()))
    }

    fn required_factor<'a>(&self, user: &User, factors: &'a [Factor]) -> Option<&'a Factor> {
        let mut devices = factors.iter().filter(|factor| factor.is_confirmed_device());
        let first = devices.next()?;
        (devices.next().is_none() && self.config.demands_second_factor(user)).then_some(first)
    }

    /// Removes one of the visitor's factors.
    ///
    /// # Errors
    /// As for [`Factors::remove_factors`].
    pub async fn remove_factor(
        &self,
        visitor: &Visitor,
        id: &str,
        client: &Client,
    ) -> Result<SessionGrant> {
        self.remove_factors(&[id], Browser { visitor, client })
            .await
    }

    /// Removes some of the visitor's factors, and ends their other sessions. Recovery codes are
    /// removed with the last other factor. Returns new cookies for the session.
    ///
    /// # Errors
    /// As for [`Visitor::require_recent_authentication`]; `NotFound` if no factor is theirs; `Conflict` if
    /// they would have no way to sign in, or the policy `users.mfa` demands a factor.
    pub async fn remove_factors(&self, ids: &[&str], browser: Browser<'_>) -> Result<SessionGrant> {
        let owner = self.load_factor_owner(browser.visitor).await?;
        let user = owner.user;
        let (removed, kept): (Vec<&Factor>, Vec<&Factor>) = owner
            .factors
            .iter()
            .partition(|factor| ids.contains(&factor.id.as_str()));
        if removed.is_empty() {
            return Err(Error::NotFound(ObjectKind::Factor));
        }
        self.check_removal(user, &removed, &kept).await?;
        let has_device = |confirmed: bool| {
            kept.iter()
                .any(|factor| factor.confirmed == confirmed && !factor.is_recovery_codes())
        };
        let left_alone = kept
            .iter()
            .filter(|factor| factor.is_recovery_codes() && !has_device(factor.confirmed));
        let changes = removed.iter().chain(left_alone).copied().map(remove_change);
        let before = self.read_credentials(user).await?;
        self.change_factors(
            &owner,
            UserChange::Together(changes.collect()),
            Vec::new(),
            Event::FactorsRemoved(&removed),
        )
        .await?;
        self.report_removals(MailKind::FactorRemoved, user, &before)
            .await;
        self.renewal
            .replace_cookies_if_possible(AuthMethods::NONE, browser)
            .await
    }

    /// Checks that the user can still sign in with the factors that are kept.
    async fn check_removal(
        &self,
        user: &User,
        removed: &[&Factor],
        kept: &[&Factor],
    ) -> Result<()> {
        let loses_last = |is_kind: fn(&Factor) -> bool| {
            removed.iter().copied().any(is_kind) && !kept.iter().copied().any(is_kind)
        };
        if self.config.demands_second_factor(user) && loses_last(Factor::is_confirmed_device) {
            let why = text!("refusal-factor-needed");
            return Err(Error::Conflict(why));
        }
        let row = self
            .users
            .find_by_id(user.id.clone())
            .await?
            .ok_or(Error::NotSignedIn)?;
        if loses_last(can_sign_in_alone)
            && row.password_hash.is_empty()
            && !self.can_sign_in_with_provider(&user.id).await?
        {
            let why = text!("refusal-passkey-only-way");
            return Err(Error::Conflict(why));
        }
        Ok(())
    }

    /// Sends the link that confirms the visitor's first factor again.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `NotFound` if no factor waits for it;
    /// `RateLimited`.
    pub async fn resend_factor_confirmation(
        &self,
        visitor: &Visitor,
        asker: MailAsker<'_>,
    ) -> Result<Option<MailTicket>> {
        let (user, _) = visitor.require_account_cookie()?;
        if !self.users.has_unconfirmed_factor(&user.id).await? {
            return Err(Error::NotFound(ObjectKind::UnconfirmedFactor));
        }
        self.outbox
            .queue_own_mail(MailKind::ConfirmFactor, &user.email, &user.id, Some(asker))
            .await
    }

    /// Asks for any passkey of this site. Nothing is written, so that the sign-in page can offer it
    /// to everyone.
    pub fn passkey_request(&self) -> PasskeyChallenge {
        let (state, challenge) = self.seal_challenge("");
        let site = self.passkey_site();
        PasskeyChallenge {
            state,
            options: site.relying_party().request_options(&challenge),
        }
    }

    /// A new challenge, sealed and plain.
    fn seal_challenge(&self, user: &str) -> (String, [u8; 32]) {
        let content = ChallengeContent {
            challenge: random::bytes(),
            user: user.to_owned(),
        };
        let state = self.sealer.seal(
            Purpose::PasskeyChallenge,
            limits::FACTOR_CHALLENGE_LIFETIME,
            &content,
        );
        (state, content.challenge)
    }

    /// The challenge in `state`, if it is for this user.
    ///
    /// # Errors
    /// `NotFound` if it is invalid or has expired.
    fn unseal_challenge(&self, state: &str, user: &str) -> Result<Unsealed<ChallengeContent>> {
        let unsealed = self
            .sealer
            .unseal::<ChallengeContent>(Purpose::PasskeyChallenge, state)
            .ok();
        unsealed
            .filter(|unsealed| unsealed.content.user == user)
            .ok_or(Error::NotFound(ObjectKind::Challenge))
    }

    fn passkey_site(&self) -> PasskeySite {
        let config = self.config.snapshot();
        PasskeySite {
            origin: config.public_url.to_string(),
            config,
        }
    }

    /// Guards what leads to a new factor: a change of the factors, or of the email address. Otherwise the
    /// password would be enough to get a factor that a rule accepts.
    ///
    /// # Errors
    /// `StepUpRequired` if a rule asks for a second factor, and the user has one but has not used it.
    pub(crate) async fn check_beyond_password(&self, user: &User, session: &Session) -> Result<()> {
        if self.are_asked_for_by_rules()
            && !session.meta().authentication().recently_exceeds_password()
            && self.users.has_confirmed_device(&user.id).await?
        {
            return Err(Error::StepUpRequired);
        }
        Ok(())
    }

    /// Whether any access rule has `factor = 2`.
    pub fn are_asked_for_by_rules(&self) -> bool {
        let config = self.config.load();
        let mut permits = config.access.iter().flat_map(|rule| &rule.policy.permits);
        permits.any(|permit| permit.demand().second_factor)
    }

    /// The visitor's factors, for a change.
    async fn load_factor_owner<'a>(&self, visitor: &'a Visitor) -> Result<FactorOwner<'a>> {
        let (user, session) = visitor.require_recent_authentication(self.log.now())?;
        self.log.refresh().await?;
        let epoch = self.state.epoch(&user.id, self.log.now());
        let factors = self.users.factors_of(&user.id).await?;
        // the policy may have begun to demand the user's passkeys after this sign-in
        if self.second_step(user, &factors) == SecondStep::ByPolicy
            && !factors.iter().any(second_step::demands_second_step)
            && !session.meta().authentication().exceeds_password()
        {
            return Err(Error::StepUpRequired);
        }
        self.check_beyond_password(user, session).await?;
        Ok(FactorOwner {
            user,
            session,
            epoch,
            factors,
        })
    }

    /// Changes the owner's factors and ends their other sessions, unless the account has changed
    /// since it was read.
    async fn change_factors(
        &self,
        owner: &FactorOwner<'_>,
        change: UserChange,
        conditions: Vec<Condition>,
        event: Event<'_>,
    ) -> Result<()> {
        match self
            .users
            .change_credentials(owner.session, owner.epoch, change, conditions, event)
            .await?
        {
            UserOutcome::Done => Ok(()),
            UserOutcome::NotFound => Err(Error::NotSignedIn),
            UserOutcome::Conflict => Err(known_passkey()),
            UserOutcome::TooManyFactors => Err(too_many_factors()),
            other => Err(Error::Internal(format!(
                "unexpected outcome of a change of factors: {other:?}"
            ))),
        }
    }

    /// Whether the user can sign in with a provider.
    pub(crate) async fn can_sign_in_with_provider(&self, user: &str) -> Result<bool> {
        let accounts = self.users.provider_accounts_of(user).await?;
        Ok(self.config.load().serves_any(&accounts))
    }
}

fn known_passkey() -> Error {
    Error::Conflict(text!("refusal-passkey-known"))
}

fn too_many_factors() -> Error {
    let max = limits::FACTORS_PER_USER_MAX;
    Error::Conflict(text!("refusal-factors-full", count = max))
}

fn add_change(factor: Factor) -> UserChange {
    UserChange::AddFactor {
        factor: Framed(factor),
        max: limits::FACTORS_PER_USER_MAX,
    }
}

fn remove_change(factor: &Factor) -> UserChange {
    UserChange::RemoveFactors {
        user: factor.user.clone(),
        id: Some(factor.id.clone()),
    }
}

/// Whether the factor signs its user in without a password, and outlives it.
fn can_sign_in_alone(factor: &Factor) -> bool {
    factor.confirmed && matches!(factor.kind, FactorKind::Passkey { .. })
}

fn describe(factor: Factor) -> FactorView {
    let left = if let FactorKind::RecoveryCodes { digests } = &factor.kind {
        digests.len()
    } else {
        0
    };
    let kind = FactorType::of(&factor);
    let Factor {
        id,
        name,
        created_at,
        last_used,
        confirmed,
        ..
    } = factor;
    FactorView {
        id,
        kind,
        name,
        created_at,
        last_used,
        confirmed,
        left,
    }
}
