//! Passkey: sign-in without an e-mail address and a password.
//!
//! The browser offers the passkeys that it has for this host. The credential id names the account,
//! and the signature proves two factors at once: the device, and the PIN or fingerprint that
//! unlocked it. A passkey cannot be guessed, so attempts count only for the client's address.
//!
//! A passkey that no mailed link has confirmed signs in, too, but only replaces the password.

use std::sync::Arc;

use serde_json::Value;
use sojourn_base::error::{Error, Result};

use super::SignIn;
use crate::audit::security_log::event::Event;
use crate::authentication::factors::passkey::read_credential_id;
use crate::local::metrics::Refusal;
use crate::sessions::{NewSession, ProvedUser};
use crate::users::rate_limit::DeviceAccount;
use crate::{AuthMethod, Browser, SessionGrant, User};

impl SignIn {
    /// Signs in the owner of a passkey. `state` and the browser's `response` belong to a challenge
    /// of [`crate::Factors::passkey_request`]. The browser's previous session ends.
    ///
    /// # Errors
    /// `InvalidCredentials` if the passkey is unknown or the response is wrong, expired or was used
    /// before; `Forbidden` if the passkey works only once it is confirmed; `RateLimited`.
    pub async fn with_passkey(
        &self,
        state: &str,
        response: &Value,
        browser: Browser<'_>,
    ) -> Result<(Arc<User>, SessionGrant)> {
        let client = browser.client;
        let Some(owner) = self.find_passkey_owner(response).await? else {
            Refusal::Passkey.count();
            Event::UnknownPasskeyRefused(client.address)
                .log_limited(self.security_log.allow("unknown passkey"));
            return Err(Error::InvalidCredentials);
        };
        let consumed = self.rate_limits.consume_passkey_attempt(client).await?;
        // needs no freshness check: this node has already applied the counted attempt, so its state
        // is current
        let (row, epoch) = self.find_admitted_user(owner).await?;
        let row = row.ok_or(Error::InvalidCredentials)?;
        let checked = self
            .factors
            .check_sole_passkey(&row.user, epoch, state, response, client.address)
            .await
            .inspect_err(|error| self.log_refused_factor(error, &row.user, client));
        let checked = self
            .rate_limits
            .refund_if_overloaded(checked, consumed.keys())
            .await?;
        let is_known_browser = self
            .rate_limits
            .find_device_slot(&client.device_cookie, DeviceAccount::of(&row))
            .is_some();
        let new_session = NewSession {
            // `AuthMethod` has no variant for passkeys: the session's authentication names the method
            user: Some(ProvedUser {
                user: &row.user,
                epoch,
                auth_method: AuthMethod::Password,
                checked,
            }),
            refund: consumed.refund_on_success(),
            ..NewSession::default()
        };
        let result = self
            .begin_session_and_notify_user(&row, new_session, is_known_browser, browser)
            .await;
        self.rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await
    }

    /// The id of the user whose passkey the response names. Writes nothing: anyone can send
    /// invented ids.
    async fn find_passkey_owner(&self, response: &Value) -> Result<Option<String>> {
        let Ok(id) = read_credential_id(response) else {
            return Ok(None);
        };
        let find = || {
            let id = id.clone();
            self.users
                .query(move |users| users.factor_by_credential(&id))
        };
        // the passkey may have been added on another node just now
        let factor = self.log.read_fresh(find).await?;
        Ok(factor.map(|factor| factor.user))
    }
}
