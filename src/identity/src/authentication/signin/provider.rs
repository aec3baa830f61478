//! Provider: sign-in of a user whom an external provider has identified.
//!
//! The provider replaces the password, but never a second factor. The authentication is as old as
//! the sign-in there: a browser that is signed in at the provider gets here without a question,
//! whoever uses it.

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_store::decide::{Condition, RefundAttempts};
use sojourn_store::state::AuthMethods;

use super::second_factor::PendingContent;
use super::{SignIn, SignInStep};
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::sessions::{NewSession, ProvedUser};
use crate::users::rate_limit::DeviceAccount;
use crate::{AuthMethod, Browser};

/// A user whom a provider has identified.
pub(crate) struct IdentifiedUser {
    /// User id.
    pub user: String,
    /// The issuer and the subject of the account at the provider.
    pub issuer: String,
    pub subject: String,
    /// When the user signed in there, in cluster time; 0 if the provider does not tell.
    pub proved_at: Millis,
    /// The first use of the provider's answer.
    pub unused: Condition,
    /// What the sign-in refunds.
    pub refund: RefundAttempts,
    /// The provider's tokens; see [`crate::ProviderTokens::attach_tokens`].
    pub held_tokens: String,
}

impl SignIn {
    /// Signs in an identified user, unless a second factor must follow. The browser's previous
    /// session ends.
    ///
    /// # Errors
    /// `InvalidCredentials` if the user is disabled, the account was disconnected, or the answer
    /// was used before.
    pub(crate) async fn sign_in_identified_user(
        &self,
        identified: IdentifiedUser,
        browser: Browser<'_>,
    ) -> Result<SignInStep> {
        let IdentifiedUser {
            user,
            issuer,
            subject,
            proved_at,
            unused,
            refund,
            held_tokens,
        } = identified;
        let (row, epoch) = self.find_admitted_user(user).await?;
        let row = row.ok_or(Error::InvalidCredentials)?;
        // read after the epoch, which raises when the account is disconnected
        let linked = self
            .users
            .query(move |users| users.provider_account(&issuer, &subject))
            .await?;
        if linked.is_none_or(|account| account.user != row.user.id) {
            return Err(Error::InvalidCredentials);
        }
        let client = browser.client;
        let is_known_browser = self
            .rate_limits
            .find_device_slot(&client.device_cookie, DeviceAccount::of(&row))
            .is_some();
        if let Some(factors) = self.find_second_factors(&row.user.id).await? {
            let address = client.address;
            Event::SecondFactorRequired(&row.user.id, address).log();
            let content = PendingContent {
                user: row.user.id.clone(),
                epoch,
                remember: self.stays_signed_in(&row.user, client),
                is_known_browser,
                refund,
                is_by_provider: true,
                held_tokens,
            };
            return Ok(SignInStep::SecondFactor(
                self.seal_pending_sign_in(&content, factors),
            ));
        }
        let checked = CheckedAuthentication {
            methods: AuthMethods::PROVIDER,
            conditions: vec![unused],
            change: None,
        };
        // `AuthMethod` has no variant for providers: the session's authentication names the method
        let user = Some(ProvedUser {
            user: &row.user,
            epoch,
            auth_method: AuthMethod::Password,
            checked,
        });
        let new_session = NewSession {
            user,
            refund,
            proved_at: Some(proved_at),
            ..NewSession::default()
        };
        let (user, grant) = self
            .begin_session_and_notify_user(&row, new_session, is_known_browser, browser)
            .await?;
        self.provider_tokens
            .attach_tokens(&held_tokens, &grant.session)
            .await;
        Ok(SignInStep::SignedIn(user, grant))
    }
}
