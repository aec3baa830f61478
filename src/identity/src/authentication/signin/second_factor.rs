//! Second factor: the step of a sign-in after the password, or after the answer of a provider.
//!
//! Between the two steps nothing is stored. The browser holds a sealed token that names the user,
//! their epoch, and what the first step counted. The second step may reach any node. Its `Op`
//! records the token and the code as used, so that two nodes cannot accept the same code. A new
//! password or a new factor raises the epoch and ends pending sign-ins.
//!
//! Wrong codes have a limit of their own, which only a completed sign-in resets. So an attacker who
//! knows the password cannot alternate it with guesses of the code.

use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_store::decide::RefundAttempts;
use sojourn_store::state::{AuthMethods, UserRow};

use super::{SecondFactors, SignIn};
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::authentication::factors::FactorAuthentication;
use crate::local::metrics::Refusal;
use crate::local::sealed::{Purpose, Unsealed};
use crate::sessions::length::SessionLength;
use crate::sessions::{NewSession, ProvedUser};
use crate::users::rate_limit::ConsumedAttempt;
use crate::{AuthMethod, Browser, Client, SessionGrant, User};

/// A sign-in that waits for its second factor.
#[derive(Clone)]
pub struct PendingSignIn {
    /// The sealed token, which the browser sends with the second factor.
    pub token: String,
    pub has_totp: bool,
    pub has_passkey: bool,
    pub has_recovery_codes: bool,
}

/// Never prints the token.
impl fmt::Debug for PendingSignIn {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PendingSignIn({} bytes)", self.token.len())
    }
}

/// The content of a sealed token. It is a frame: add new fields at the end.
#[derive(Serialize, Deserialize)]
pub(super) struct PendingContent {
    /// User id.
    pub user: String,
    /// The user's epoch, read before the password was verified.
    pub epoch: u64,
    pub remember: bool,
    /// Whether the browser signed in to the account before.
    pub is_known_browser: bool,
    /// What the completed sign-in refunds for the first step.
    pub refund: RefundAttempts,
    /// Whether the first step was the answer of a provider, not the password.
    pub is_by_provider: bool,
    /// The provider's tokens; see [`crate::ProviderTokens::attach_tokens`].
    pub held_tokens: String,
}

impl SignIn {
    /// Decides in the first step, whose form has the choice, whether the user stays signed in.
    pub(super) fn stays_signed_in(&self, user: &User, client: &Client) -> bool {
        SessionLength::decide(&self.config.load(), Some(user), client.remember).is_remembered
    }

    /// Creates the token for the second step of a sign-in.
    pub(super) fn seal_pending_sign_in(
        &self,
        content: &PendingContent,
        factors: SecondFactors,
    ) -> PendingSignIn {
        let token = self.sealer.seal(
            Purpose::SecondFactor,
            limits::PENDING_SIGN_IN_LIFETIME,
            content,
        );
        let SecondFactors {
            has_totp,
            has_passkey,
            has_recovery_codes,
        } = factors;
        PendingSignIn {
            token,
            has_totp,
            has_passkey,
            has_recovery_codes,
        }
    }

    /// The pending sign-in of this token, for a page that asks for the second factor again.
    ///
    /// # Errors
    /// `NotSignedIn` if the token is invalid or has expired, or the account has changed since.
    pub async fn pending_sign_in(&self, pending: &str) -> Result<PendingSignIn> {
        let (_, row) = self.open_pending_sign_in(pending).await?;
        let factors = self
            .find_second_factors(&row.user.id)
            .await?
            .ok_or(Error::NotSignedIn)?;
        let SecondFactors {
            has_totp,
            has_passkey,
            has_recovery_codes,
        } = factors;
        Ok(PendingSignIn {
            token: pending.to_owned(),
            has_totp,
            has_passkey,
            has_recovery_codes,
        })
    }

    /// Checks that an app may relay the second step of this sign-in, wherever it began.
    ///
    /// # Errors
    /// As for [`SignIn::pending_sign_in`]; `Forbidden` if the user must use our sign-in page.
    pub async fn check_relayed_step(&self, pending: &str) -> Result<()> {
        let (_, row) = self.open_pending_sign_in(pending).await?;
        self.check_own_form(&row.user).await
    }

    /// Verifies the second factor of a pending sign-in and begins the session. The browser's
    /// previous session ends.
    ///
    /// # Errors
    /// As for [`SignIn::pending_sign_in`]; `InvalidCredentials` if the code or passkey is wrong
    /// or was used before; `RateLimited`; `BadRequest` without a code.
    pub async fn finish(
        &self,
        pending: &str,
        factor: FactorAuthentication<'_>,
        browser: Browser<'_>,
    ) -> Result<(Arc<User>, SessionGrant)> {
        let (pending, row) = self.open_pending_sign_in(pending).await?;
        let content = &pending.content;
        let (mut checked, consumed) = self
            .verify_second_factor(&row, content.epoch, factor, browser.client)
            .await?;
        let first = if content.is_by_provider {
            AuthMethods::PROVIDER
        } else {
            AuthMethods::PASSWORD
        };
        checked.methods = checked.methods.with(first);
        checked.conditions.push(pending.unused(self.log.now()));
        let mut refund = consumed.refund_on_success();
        refund.reset.extend(content.refund.reset.iter().cloned());
        refund
            .decrement
            .extend(content.refund.decrement.iter().cloned());
        let new_session = NewSession {
            user: Some(ProvedUser {
                user: &row.user,
                epoch: content.epoch,
                auth_method: AuthMethod::Password,
                checked,
            }),
            remember: Some(content.remember),
            refund,
            ..NewSession::default()
        };
        let result = self
            .begin_session_and_notify_user(&row, new_session, content.is_known_browser, browser)
            .await;
        let (user, grant) = self
            .rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await?;
        self.provider_tokens
            .attach_tokens(&content.held_tokens, &grant.session)
            .await;
        Ok((user, grant))
    }

    /// The content of a token, and its user, if their epoch is still the same.
    async fn open_pending_sign_in(
        &self,
        token: &str,
    ) -> Result<(Unsealed<PendingContent>, Arc<UserRow>)> {
        let pending: Unsealed<PendingContent> = self
            .sealer
            .unseal(Purpose::SecondFactor, token)
            .map_err(|_| Error::NotSignedIn)?;
        let user = &pending.content.user;
        let epoch = pending.content.epoch;
        let find = || async move {
            let (row, current) = self.find_user_and_epoch_by_id(user.clone()).await?;
            Ok::<_, Error>(row.filter(|row| current == epoch && !row.user.disabled))
        };
        // the password may have been verified on another node just now
        let row = self.log.read_fresh(find).await?.ok_or(Error::NotSignedIn)?;
        // the key may have been withdrawn meanwhile
        self.sealer
            .unseal::<PendingContent>(Purpose::SecondFactor, token)
            .map_err(|_| Error::NotSignedIn)?;
        Ok((pending, row))
    }

    /// Counts an attempt at a second factor of this user, and verifies it. The caller's `Op` must
    /// contain the conditions and the change of the result. The attempt is reset only after a
    /// completed sign-in.
    ///
    /// # Errors
    /// `InvalidCredentials` if the code or passkey is wrong or was used before; `RateLimited`;
    /// `BadRequest` without a code.
    pub(crate) async fn verify_second_factor(
        &self,
        row: &UserRow,
        epoch: u64,
        factor: FactorAuthentication<'_>,
        client: &Client,
    ) -> Result<(CheckedAuthentication, ConsumedAttempt)> {
        let consumed = match &factor {
            FactorAuthentication::Code(code) if code.trim().is_empty() => {
                return Err(Error::BadRequest(text!("refusal-code-missing")));
            }
            FactorAuthentication::Code(_) => {
                self.rate_limits.consume_factor_attempt(row, client).await?
            }
            FactorAuthentication::Passkey { .. } => {
                self.rate_limits.consume_passkey_attempt(client).await?
            }
        };
        let result = self
            .factors
            .check_factor(&row.user, epoch, factor, client.address)
            .await
            .inspect_err(|error| self.log_refused_factor(error, &row.user, client));
        Ok((
            self.rate_limits
                .refund_if_overloaded(result, consumed.keys())
                .await?,
            consumed,
        ))
    }
}

impl SignIn {
    /// Logs the error if it refuses a factor.
    pub(super) fn log_refused_factor(&self, error: &Error, user: &User, client: &Client) {
        if matches!(error, Error::InvalidCredentials) {
            Refusal::SecondFactor.count();
            let event = Event::FactorRefused(&user.id, client.address);
            self.security_log.report(event);
        }
    }
}
