//! Own password: users replace their password, or set a first one.
//!
//! Whoever knew the old password may have left something behind. So the new one also ends all other
//! sessions, with copies of this one, all connections with accounts at providers, and factors that
//! nobody has confirmed yet. Tokens end if the user wishes it, because programs need them.
//!
//! Nobody could know the password of an account without one. So a first password ends only
//! sessions and unconfirmed factors.
//!
//! Setting the same password again ends all that too, but is not reported as a new password.

use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;
use sojourn_passwords::{Requester, to_nfc};
use sojourn_store::state::{AuthMethods, UserChange, UserRow};

use super::Accounts;
use crate::audit::security_log::event::Event;
use crate::authentication::factors::Factors;
use crate::authentication::providers::Providers;
use crate::email::outbox::MailKind;
use crate::users::rate_limit::DeviceAccount;
use crate::{Browser, Client, SessionGrant, UserOutcome, Visitor};

/// A request for a new password.
#[derive(Clone, Copy)]
pub struct PasswordChange<'a> {
    /// Not needed if the account has no password.
    pub current: &'a str,
    pub new: &'a str,
    /// Whether the user's personal access tokens end, too.
    pub ends_tokens: bool,
}

impl PasswordChange<'_> {
    /// Whether the same password is given as the current and as the new one.
    pub fn repeats_password(&self) -> bool {
        !self.new.is_empty() && to_nfc(self.new) == to_nfc(self.current)
    }
}

impl Accounts {
    /// Replaces the visitor's password, and ends what somebody who knew the old one may have left
    /// behind. Returns new cookies for the session.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `StepUpRequired` if the account has a second
    /// factor or no password, and the last authentication is too old; `Forbidden` if `current` is
    /// wrong; `Invalid`; `RateLimited`; `Conflict` if the account was changed by another request
    /// meanwhile.
    pub async fn change_password(
        &self,
        visitor: &Visitor,
        request: PasswordChange<'_>,
        client: &Client,
    ) -> Result<SessionGrant> {
        let (user, _) = visitor.require_account_cookie()?;
        self.ldap.check_is_local(&user.id).await?;
        let has_password = self.has_password(visitor).await?;
        if request.new.is_empty() || has_password && request.current.is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        // a stranger at an open browser may know the password, but has no second factor
        if !has_password || self.sign_in.find_second_factors(&user.id).await?.is_some() {
            visitor.require_recent_authentication(self.log.now())?;
        }
        self.check_password(request.new, &user.email)?;
        let before = self.factors.read_credentials(user).await?;
        let browser = Browser { visitor, client };
        let password_hash = &if has_password {
            self.replace_password(request, browser).await?
        } else {
            self.log.refresh().await?;
            self.set_own_password(request, browser).await?
        };
        if has_password && request.repeats_password() {
            self.factors.report_only_removals(user, &before).await;
        } else {
            self.factors
                .report_removals(MailKind::PasswordChanged, user, &before)
                .await;
        }
        let grant = self
            .renewal
            .replace_cookies_if_possible(AuthMethods::NONE, browser)
            .await?;
        let account = DeviceAccount {
            email: &user.email,
            password_hash,
        };
        Ok(SessionGrant {
            device_cookie: self
                .rate_limits
                .issue_device_cookie(&client.device_cookie, account),
            ..grant
        })
    }

    /// Replaces the password if `current` is right, and returns the hash of the new one.
    async fn replace_password(
        &self,
        request: PasswordChange<'_>,
        browser: Browser<'_>,
    ) -> Result<String> {
        let Browser { visitor, client } = browser;
        let (user, _) = visitor.require_account_cookie()?;
        let device_key = self
            .rate_limits
            .find_device_attempts_key(&user.email, client)
            .await?;
        let address = client.address;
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
        let result = self.set_own_password(request, browser).await;
        if matches!(result, Err(Error::Forbidden(_))) {
            let event = Event::PasswordChangeRefused(&user.id, address);
            self.security_log.report(event);
        }
        let password_hash = self
            .rate_limits
            .refund_if_overloaded(result, consumed.keys())
            .await?;
        // a failure here changes nothing: the password is replaced
        self.rate_limits
            .refund_attempts(consumed.refund_on_success())
            .await;
        Ok(password_hash)
    }

    /// Sets the password, if `current` is right or the account has none. Returns the hash. This
    /// node is up to date.
    async fn set_own_password(
        &self,
        request: PasswordChange<'_>,
        browser: Browser<'_>,
    ) -> Result<String> {
        let (user, session) = browser.visitor.require_account_cookie()?;
        let requester = Requester {
            email: &user.email,
            address: Some(browser.client.address),
            is_known: true,
        };
        // read before the row: a change of credentials from now on wins
        let epoch = self.state.epoch(&user.id, self.log.now());
        let row = self
            .users
            .find_by_id(user.id.clone())
            .await?
            .ok_or(Error::NotSignedIn)?;
        if !row.password_hash.is_empty() {
            let verified = self
                .sign_in
                .verify_password(Some(row.clone()), request.current, requester)
                .await;
            if matches!(verified, Err(Error::InvalidCredentials)) {
                return Err(Error::Forbidden(text!("refusal-password-wrong")));
            }
            verified?;
        }
        let hash = self.hash_pool.hash(request.new, requester).await?;
        let change = self
            .new_password_change(&row, &hash, request.ends_tokens)
            .await?;
        let change = Factors::without_unconfirmed_factors(&user.id, change);
        let event = if !row.password_hash.is_empty() && request.repeats_password() {
            let others = self.sessions.live_sessions_of(user).len().saturating_sub(1);
            Event::SessionsRevoked {
                user: &user.id,
                count: others as u64,
            }
        } else {
            Event::PasswordChanged(&user.id, browser.client.address)
        };
        match self
            .users
            .change_credentials(session, epoch, change, Vec::new(), event)
            .await?
        {
            UserOutcome::Done => Ok(hash),
            UserOutcome::NotFound => Err(Error::NotSignedIn),
            _ => Err(Error::Conflict(text!("refusal-password-changed"))),
        }
    }

    /// The change that sets the password, and removes what the old one alone could have added.
    async fn new_password_change(
        &self,
        row: &UserRow,
        hash: &str,
        ends_tokens: bool,
    ) -> Result<UserChange> {
        let user = &row.user.id;
        let set = |only_if| UserChange::SetPassword {
            user: user.clone(),
            hash: hash.to_owned(),
            only_if,
        };
        let mut changes = vec![set(Some(row.password_hash.clone()))];
        if ends_tokens {
            // without `only_if`, it ends tokens and one-time links
            changes.push(set(None));
        }
        if row.password_hash.is_empty() {
            return Ok(if changes.len() == 1 {
                changes.remove(0)
            } else {
                UserChange::Together(changes)
            });
        }
        let owner = user.clone();
        let factors = self
            .users
            .query(move |users| users.factors_of(&owner))
            .await?;
        let unconfirmed = factors.into_iter().filter(|factor| !factor.confirmed);
        changes.extend(unconfirmed.map(|factor| UserChange::RemoveFactors {
            user: user.clone(),
            id: Some(factor.id),
        }));
        Ok(Providers::with_providers_unlinked(
            user,
            UserChange::Together(changes),
        ))
    }
}
