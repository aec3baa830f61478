//! Recovery: a new password by a mailed link.
//!
//! The link proves only that someone reads the owner's mail. So an account with a second factor
//! asks for it, too. If it is lost, an operator must reset it. If the address is not verified, a
//! stranger may have added the factor: then the link is enough.
//!
//! An intruder may have added credentials. So a recovery ends all sessions, tokens and links,
//! disconnects all accounts at providers, and removes all factors except the one that the user has
//! just proved. The recovery codes stay with it, unless they were made later. If the account is
//! [replaceable](is_replaceable), a stranger may have created it: then the owner of the address gets
//! a new one.

use std::sync::Arc;

use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_passwords::Requester;
use sojourn_store::state::{
    AccountStatus, AuthMethods, Factor, NewUser, Profile, UserChange, UserRow,
};

use super::Accounts;
use crate::account_changes::invitations::accept::AddressConfirmation;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::authentication::factors::{Credentials, FactorAuthentication};
use crate::authentication::providers::Providers;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::OpenedLink;
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::local::uuid_v7::new_uuid;
use crate::users::user_store::changes::all_sessions_of;
use crate::users::user_store::replaceable::{is_replaceable, replace_user};
use crate::{Browser, Client, SessionGrant, User};

/// The codes that come with a device are made a moment after it, in the same request.
const CODES_FOLLOW_DEVICE_MS: Millis = 30_000;

impl Accounts {
    /// Sends a mail with a link to recover the account, or with the news that the address has none.
    /// `login` is an email address or a user name. An unknown user name gets no mail. Someone who is
    /// invited gets their invitation again.
    ///
    /// # Errors
    /// `Forbidden` if mail is off; `Invalid`; `RateLimited`; `Full`. They never depend on whether
    /// the account exists.
    pub async fn request_recovery(
        &self,
        login: &str,
        client: &Client,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        self.outbox
            .queue_requested_mail(MailKind::Recover, login, client, asker)
            .await
    }

    /// Sets a new password by a mailed link, ends everything else that gives access to the account,
    /// and signs the user in. `second` is required if the link asks for it
    /// ([`Accounts::read_mail_link`]). `None` as for [`crate::SignIn::without_password`].
    ///
    /// # Errors
    /// `NotFound` as for [`Accounts::read_mail_link`]; `BadRequest` without a password; `Invalid`
    /// for the password or a missing second factor; `InvalidCredentials` if the second factor is
    /// wrong; `RateLimited`.
    pub async fn complete_recovery(
        &self,
        token: &str,
        password: &str,
        second: Option<FactorAuthentication<'_>>,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let link = self.mail_links.open_mail_link(token).await?;
        let row = self.find_recovered_account(&link).await?;
        if password.is_empty() {
            return Err(Error::BadRequest(text!("refusal-fields-missing")));
        }
        self.check_password(password, &row.user.email)?;
        let (factor, refund) = match (self.needs_factor_for_recovery(&link).await?, second) {
            (false, _) => (None, None),
            (true, Some(presented)) => {
                let epoch = link.content.epoch;
                let (factor, consumed) = self
                    .sign_in
                    .verify_second_factor(&row, epoch, presented, browser.client)
                    .await?;
                (Some(factor), Some(consumed.refund_on_success()))
            }
            (true, None) => return Err(missing_factor_error()),
        };
        let methods = factor
            .as_ref()
            .map_or(AuthMethods::NONE, |factor| factor.methods);
        let requester = Requester {
            email: &row.user.email,
            address: Some(browser.client.address),
            is_known: true,
        };
        let password_hash = self.hash_pool.hash(password, requester).await?;
        let before = self.factors.read_credentials(&row.user).await?;
        let id = match self
            .apply_recovery(&link, password_hash, factor, browser.client)
            .await
        {
            // people press the button twice: the other request has used the link
            Err(refusal @ Error::NotFound(ObjectKind::Link)) => {
                return self
                    .sign_in_after_repetition(&row.user.email, password, refusal, browser)
                    .await;
            }
            recovered => recovered?,
        };
        if let Some(refund) = refund {
            self.rate_limits.refund_attempts(refund).await;
        }
        let user = self.users.load(id).await?;
        self.report_recovery(link.purpose, &user, methods, &before)
            .await?;
        self.sign_in
            .begin_session_after_recovery(&user, methods.with(AuthMethods::LINK), browser)
            .await
    }

    /// Recovers the account as it is now: since the link was opened, an admin may have approved or
    /// verified it. Returns the id of the account.
    async fn apply_recovery(
        &self,
        link: &OpenedLink,
        password_hash: String,
        factor: Option<CheckedAuthentication>,
        client: &Client,
    ) -> Result<String> {
        self.log.refresh().await?;
        let row = self.find_recovered_account(link).await?;
        // an app knows its account by the id, and has set no credential
        if is_replaceable(&row.user) && !row.user.created_by_app {
            return self
                .replace_account(link, &row.user, password_hash, client)
                .await;
        }
        if factor.is_none() && self.needs_factor_for_recovery(link).await? {
            return Err(missing_factor_error());
        }
        self.reset_credentials(link, &row.user, password_hash, factor, client)
            .await
    }

    /// Whether the account of a recovery link asks for its second factor. It does not if its
    /// address is unverified.
    pub(super) async fn needs_factor_for_recovery(&self, link: &OpenedLink) -> Result<bool> {
        let row = self.find_recovered_account(link).await?;
        Ok(row.user.verified
            && self
                .sign_in
                .find_second_factors(&row.user.id)
                .await?
                .is_some())
    }

    async fn find_recovered_account(&self, link: &OpenedLink) -> Result<Arc<UserRow>> {
        let row = match link.purpose {
            MailLinkPurpose::Recover => self.users.find_by_id(link.content.user.clone()).await?,
            MailLinkPurpose::Welcome => {
                self.invitations
                    .find_welcomed_user(link.content.user.clone())
                    .await?
            }
            _ => None,
        };
        // the owner of an earlier address must not get the account
        let is_recoverable =
            |row: &Arc<UserRow>| !row.user.disabled && row.user.email == link.content.email;
        let row = row
            .filter(is_recoverable)
            .ok_or(Error::NotFound(ObjectKind::Link))?;
        self.ldap.check_is_local(&row.user.id).await?;
        Ok(row)
    }

    /// Replaces an account that a stranger may have created. Returns the id of the new one.
    async fn replace_account(
        &self,
        link: &OpenedLink,
        old: &User,
        password_hash: String,
        client: &Client,
    ) -> Result<String> {
        let id = new_uuid(self.log.now());
        let user = NewUser {
            id: id.clone(),
            email: old.email.clone(),
            profile: Profile::default(),
            password_hash,
            created_at: self.log.now(),
            admin: false,
            approved: self.config.load().users.auto_approve,
            verified: true,
        };
        let created = User::from(user.clone());
        let confirmation = AddressConfirmation {
            user: &created,
            email: &old.email,
            conditions: link.conditions(),
            change: replace_user(old, UserChange::Add(user)),
            end: all_sessions_of(old.id.clone()),
            event: Event::MailLinkUsed(&id, link.purpose, client.address),
        };
        self.invitations.confirm_address(confirmation).await?;
        Ok(id)
    }

    /// Sets the password and removes all other credentials except `factor` and the first recovery codes.
    /// Returns the id of the account.
    async fn reset_credentials(
        &self,
        link: &OpenedLink,
        user: &User,
        hash: String,
        factor: Option<CheckedAuthentication>,
        client: &Client,
    ) -> Result<String> {
        let id = user.id.clone();
        let status = AccountStatus {
            verified: Some(true),
            ..AccountStatus::default()
        };
        let mut changes = vec![
            // without `only_if`, it ends tokens and one-time links, too
            UserChange::SetPassword {
                user: id.clone(),
                hash,
                only_if: None,
            },
            UserChange::SetStatus {
                user: id.clone(),
                status,
            },
        ];
        let kept = factor.as_ref().and_then(proved_device).map(str::to_owned);
        let mut conditions = link.conditions();
        if let Some(factor) = factor {
            conditions.extend(factor.conditions);
            changes.extend(factor.change);
        }
        let mut removed = self.users.factors_of(&id).await?;
        if let Some(device) = &kept {
            let keeps_codes = has_first_recovery_codes(&removed);
            removed.retain(|factor| {
                let is_kept_codes = keeps_codes && factor.confirmed && factor.is_recovery_codes();
                factor.id != *device && !is_kept_codes
            });
        }
        changes.extend(removed.into_iter().map(|factor| UserChange::RemoveFactors {
            user: id.clone(),
            id: Some(factor.id),
        }));
        let change = Providers::with_providers_unlinked(&id, UserChange::Together(changes));
        let confirmation = AddressConfirmation {
            user,
            email: &user.email,
            conditions,
            change,
            end: all_sessions_of(id.clone()),
            event: Event::MailLinkUsed(&id, link.purpose, client.address),
        };
        self.invitations.confirm_address(confirmation).await?;
        Ok(id)
    }

    async fn report_recovery(
        &self,
        purpose: MailLinkPurpose,
        user: &User,
        methods: AuthMethods,
        before: &Credentials,
    ) -> Result<()> {
        if purpose == MailLinkPurpose::Welcome {
            return Ok(());
        }
        if methods.contains(AuthMethods::RECOVERY_CODE) {
            self.outbox
                .queue_mail(MailKind::RecoveryCodeUsed, &user.email, Some(&user.id))
                .await?;
        }
        self.factors
            .report_removals(MailKind::PasswordChanged, user, before)
            .await;
        Ok(())
    }
}

/// Whether the account has confirmed recovery codes that are as old as each of its devices.
///
/// Later codes may be those of an intruder who has once passed the second step. With them and the
/// owner's mailbox, the intruder could recover the account in turn.
pub(super) fn has_first_recovery_codes(factors: &[Factor]) -> bool {
    let devices = factors.iter().filter(|factor| factor.is_confirmed_device());
    let Some(first_added_at) = devices.map(|device| device.created_at).min() else {
        return false;
    };
    let latest = first_added_at.saturating_add(CODES_FOLLOW_DEVICE_MS);
    factors
        .iter()
        .any(|factor| factor.confirmed && factor.is_recovery_codes() && factor.created_at <= latest)
}

fn missing_factor_error() -> Error {
    let message = text!("refusal-app-code-missing");
    Error::Invalid {
        field: "code",
        message,
    }
}

/// The id of the authenticator app or passkey that the user has proved. With a recovery code, it is
/// lost.
fn proved_device(factor: &CheckedAuthentication) -> Option<&str> {
    match &factor.change {
        Some(UserChange::UseFactor { id, .. })
            if !factor.methods.contains(AuthMethods::RECOVERY_CODE) =>
        {
            Some(id)
        }
        _ => None,
    }
}
