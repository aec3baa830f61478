//! Step-up: a signed-in user proves again who they are, before they change credentials or accounts.
//!
//! [`Visitor::require_recent_authentication`] demands it. Re-authentication renews the account
//! cookie, so that a stolen copy of the old one gains nothing. The session id stays, so that apps
//! notice nothing.
//!
//! An account that demands a second factor must use one. The password alone proves too little: a
//! thief who knows it may also have copied the cookies. Unconfirmed passkeys prove nothing here.

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_base::text::text;
use sojourn_passwords::Requester;
use sojourn_store::decide::RefundAttempts;
use sojourn_store::state::{AuthMethods, UserRow};
use tokio::time::Instant;

use super::SignIn;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::authentication::factors::FactorAuthentication;
use crate::users::rate_limit::ConsumedAttempt;
use crate::{Browser, Client, SessionGrant, Visitor};

/// What a signed-in user presents to prove again who they are.
pub enum Reauthentication<'a> {
    Password(&'a str),
    Factor(FactorAuthentication<'a>),
}

impl SignIn {
    /// Re-authenticates the signed-in user and renews the account cookie.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `InvalidCredentials` if the password or factor
    /// is wrong; `RateLimited`; `BadRequest` if it is empty; `Invalid` for a password if the
    /// account demands a second factor; `Conflict` while their directory is down.
    pub async fn prove_again(
        &self,
        visitor: &Visitor,
        presented: Reauthentication<'_>,
        client: &Client,
    ) -> Result<SessionGrant> {
        let (user, session) = visitor.require_account_cookie()?;
        let row = self
            .users
            .find_by_id(user.id.clone())
            .await?
            .ok_or(Error::NotSignedIn)?;
        let (checked, consumed) = match presented {
            Reauthentication::Password(password) => {
                self.verify_password_again(&row, password, client).await?
            }
            Reauthentication::Factor(factor) => {
                let epoch = session.meta().epoch().unwrap_or_default();
                let verified = self
                    .verify_second_factor(&row, epoch, factor, client)
                    .await?;
                if !self.ldap.admits(&user.id).await? {
                    return Err(self.explain_refusal(&user.id).await?);
                }
                verified
            }
        };
        let methods = checked.methods;
        let result = self
            .renewal
            .renew_authentication(checked, Browser { visitor, client })
            .await;
        let grant = self
            .rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await?;
        Event::Reauthenticated(&user.id, client.address).log();
        // only this attempt: a reset is for completed sign-ins
        self.rate_limits
            .refund_attempts(RefundAttempts {
                reset: Vec::new(),
                decrement: consumed.keys(),
            })
            .await;
        self.report_recovery_code(user, methods).await?;
        Ok(grant)
    }

    /// The user is known here, so they may learn that the directory is the cause.
    async fn explain_refusal(&self, user: &str) -> Result<Error> {
        Ok(if self.ldap.is_down() && self.ldap.manages(user).await? {
            Error::Conflict(text!("signin-directory-down"))
        } else {
            Error::InvalidCredentials
        })
    }

    async fn verify_password_again(
        &self,
        row: &UserRow,
        password: &str,
        client: &Client,
    ) -> Result<(CheckedAuthentication, ConsumedAttempt)> {
        if self.find_second_factors(&row.user.id).await?.is_some() {
            let message = text!("refusal-factor-missing");
            return Err(Error::Invalid {
                field: "code",
                message,
            });
        }
        if password.is_empty() {
            return Err(Error::BadRequest(text!("refusal-password-missing")));
        }
        if password.len() > limits::PASSWORD_BYTES_MAX {
            return Err(Error::InvalidCredentials);
        }
        let user = &row.user;
        let address = client.address;
        let device_key = self
            .rate_limits
            .find_device_attempts_key(&user.email, client)
            .await?;
        let requester = Requester {
            email: &user.email,
            address: Some(address),
            is_known: true,
        };
        self.hash_pool.check_capacity(requester)?;
        let consumed = self
            .rate_limits
            .consume_password_attempt(&user.email, client, device_key)
            .await?;
        // this node has applied the counted attempt, so the row is current now
        let row = self.users.find_by_id(user.id.clone()).await?;
        let result = self
            .verify_attempt(row, password, requester, Some(&consumed), Instant::now())
            .await;
        if matches!(result, Err(Error::InvalidCredentials)) {
            let event = Event::ReauthenticationRefused(&user.id, address);
            self.security_log.report(event);
            return Err(self.explain_refusal(&user.id).await?);
        }
        self.rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await?;
        Ok((
            CheckedAuthentication {
                methods: AuthMethods::PASSWORD,
                conditions: Vec::new(),
                change: None,
            },
            consumed,
        ))
    }
}
