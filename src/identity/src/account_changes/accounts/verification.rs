//! Verification: sign-up and changes that count only after a mailed link proved whose address it
//! is.
//!
//! A request does the same for every address: it queues one mail. The leader finds out later
//! whether the address has an account (`outbox`), so neither the answer nor the amount of work
//! tells.
//!
//! Someone may have signed up with an address that is not theirs, and have added credentials. Such
//! an account is neither approved nor verified, and the owner of the address replaces it
//! (`find_replaceable_holder`).

use std::sync::Arc;

use sojourn_base::config::SignupPolicy;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_passwords::Requester;
use sojourn_passwords::rules::PLACEHOLDER_PASSWORD;
use sojourn_store::decide::EndUserSessions;
use sojourn_store::state::{AccountStatus, AuthMethods, Factor, NewUser, UserChange, UserEdit};

use super::recovery::has_first_recovery_codes;
use super::{Accounts, SignUp};
use crate::account_changes::invitations::accept::AddressConfirmation;
use crate::audit::security_log::event::Event;
use crate::authentication::factors::FactorAuthentication;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::{LinkContent, OpenedLink};
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::users::user_store::app_invitation::AppInvitation;
use crate::users::user_store::replaceable::replace_user;
use crate::{AuthMethod, Browser, Client, SessionGrant, User, Visitor};

/// A valid link, as the page behind it shows it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailLink {
    pub purpose: MailLinkPurpose,
    /// The address to which the link was mailed.
    pub email: String,
    /// The id of the account; empty if there is none yet.
    pub user: String,
    /// Whether the account asks for its second factor before it accepts a new password.
    pub needs_second_factor: bool,
    /// Whether the account has a confirmed passkey.
    pub has_passkey: bool,
    pub has_recovery_codes: bool,
    /// Whether they stay valid if a passkey or the app confirms the new password.
    pub keeps_recovery_codes: bool,
    pub has_provider_accounts: bool,
    /// Where the person continues; empty for the default page. The caller validates it.
    pub next: String,
    /// The language tag of the account, or else of the invitation; empty if there is none.
    pub language: String,
    /// The account that an app has created, if the link accepts its invitation.
    pub invited: Option<Arc<User>>,
}

impl Accounts {
    /// Reads a link without using it.
    ///
    /// # Errors
    /// `NotFound` if the link is malformed, used, expired or outdated, if the factor that it
    /// confirms was removed, or if the address that it invites has an account.
    pub async fn read_mail_link(&self, token: &str) -> Result<MailLink> {
        let link = self.mail_links.open_mail_link(token).await?;
        let is_for_factor = link.purpose == MailLinkPurpose::ConfirmFactor;
        if is_for_factor
            && !self
                .users
                .has_unconfirmed_factor(&link.content.user)
                .await?
        {
            return Err(Error::NotFound(ObjectKind::Link));
        }
        let is_invitation = link.purpose == MailLinkPurpose::Invite;
        if is_invitation
            && !self
                .invitations
                .is_address_free(&link.content.email)
                .await?
        {
            return Err(Error::NotFound(ObjectKind::Link));
        }
        let needs_second_factor = match link.purpose {
            MailLinkPurpose::Recover | MailLinkPurpose::Welcome => {
                self.needs_factor_for_recovery(&link).await?
            }
            _ => false,
        };
        let invitation = self.find_app_invitation(&link).await?;
        let LinkContent {
            email,
            user,
            next,
            language,
            ..
        } = link.content;
        let account = self.users.find_by_id(user.clone()).await?;
        let language = account.map_or(language, |row| row.user.language.clone());
        let mut factors = self.users.factors_of(&user).await?;
        factors.retain(|factor| factor.confirmed);
        Ok(MailLink {
            has_passkey: factors
                .iter()
                .any(|factor| factor.credential_id().is_some()),
            has_recovery_codes: factors.iter().any(Factor::is_recovery_codes),
            keeps_recovery_codes: needs_second_factor && has_first_recovery_codes(&factors),
            has_provider_accounts: !self.users.provider_accounts_of(&user).await?.is_empty(),
            purpose: link.purpose,
            email,
            user,
            needs_second_factor,
            next,
            language,
            invited: invitation.map(|invitation| invitation.user),
        })
    }

    /// Sends a mail with a link to sign up, or with the news that the address has an account.
    ///
    /// # Errors
    /// `Forbidden` if sign-up is closed or mail is off; `Invalid`; `RateLimited`; `Full`. They
    /// never depend on whether the address has an account.
    pub async fn request_sign_up(
        &self,
        email: &str,
        client: &Client,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        self.check_sign_up_is_open()?;
        self.outbox
            .queue_requested_mail(MailKind::SignUp, email, client, asker)
            .await
    }

    /// Whether people who sign up must wait for an admin.
    pub fn needs_approval(&self) -> bool {
        !self.config.load().users.auto_approve
    }

    /// Checks that everyone may sign up.
    pub(super) fn check_sign_up_is_open(&self) -> Result<()> {
        match self.config.load().users.signup {
            SignupPolicy::Open => Ok(()),
            SignupPolicy::Invite => Err(Error::Forbidden(text!("refusal-signup-by-invitation"))),
            SignupPolicy::Closed => Err(Error::Forbidden(text!("refusal-signup-closed"))),
        }
    }

    /// Creates an account by a mailed link or an invitation, and signs the user in. The address is
    /// that of the link. `None` as for [`crate::SignIn::without_password`].
    ///
    /// # Errors
    /// `NotFound` as for [`Accounts::read_mail_link`]; `BadRequest` without a password; `Invalid`;
    /// `Conflict` if the address has an account; `Forbidden` if sign-up was closed meanwhile, or
    /// if the address is invited as an admin by another link.
    pub async fn complete_sign_up(
        &self,
        token: &str,
        form: SignUp,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let link = self.open_sign_up_link(token).await?;
        let edit = self.read_username_for(&link, &form.username).await?;
        let (user, password) = self.validate_sign_up(SignUp {
            email: link.content.email.clone(),
            ..form
        })?;
        let requester = Requester {
            email: &user.email,
            address: Some(browser.client.address),
            is_known: true,
        };
        let password_hash = self.hash_pool.hash(&password, requester).await?;
        let user = NewUser {
            password_hash,
            ..user
        };
        match self.add_linked_account(&link, user, &edit, browser).await {
            // people press the button twice: the other request has used the link
            Err(
                refusal @ (Error::NotFound(ObjectKind::Link)
                | Error::Conflict(_)
                | Error::Invalid { .. }),
            ) if self.open_sign_up_link(token).await.is_err() => {
                self.sign_in_after_repetition(&link.content.email, &password, refusal, browser)
                    .await
            }
            signed_up => signed_up,
        }
    }

    /// Like [`complete_sign_up`](Self::complete_sign_up), but without a password: the user adds a
    /// passkey next.
    ///
    /// # Errors
    /// As for [`complete_sign_up`](Self::complete_sign_up).
    pub async fn complete_sign_up_without_password(
        &self,
        token: &str,
        form: SignUp,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let link = self.open_sign_up_link(token).await?;
        let form = SignUp {
            email: link.content.email.clone(),
            password: PLACEHOLDER_PASSWORD.to_owned(),
            ..form
        };
        let edit = self.read_username_for(&link, &form.username).await?;
        let (user, _) = self.validate_sign_up(form)?;
        self.add_linked_account(&link, user, &edit, browser).await
    }

    async fn open_sign_up_link(&self, token: &str) -> Result<OpenedLink> {
        let link = self.mail_links.open_mail_link(token).await?;
        match link.purpose {
            MailLinkPurpose::Invite => Ok(link),
            MailLinkPurpose::Welcome if self.find_app_invitation(&link).await?.is_some() => {
                Ok(link)
            }
            MailLinkPurpose::SignUp => self.check_sign_up_is_open().map(|()| link),
            _ => Err(Error::NotFound(ObjectKind::Link)),
        }
    }

    /// The invitation of an app that this link accepts.
    async fn find_app_invitation(&self, link: &OpenedLink) -> Result<Option<AppInvitation>> {
        let is_sign_up = link.purpose == MailLinkPurpose::SignUp;
        if !is_sign_up && link.purpose != MailLinkPurpose::Welcome {
            return Ok(None);
        }
        let config = self.config.snapshot();
        let found = self
            .users
            .find_app_invitation(&link.content.email, &config)
            .await?;
        Ok(found.filter(|invitation| is_sign_up || invitation.user.id == link.content.user))
    }

    /// An invited user keeps a username that an admin has assigned.
    async fn read_username_for(&self, link: &OpenedLink, entered: &str) -> Result<UserEdit> {
        match self.find_app_invitation(link).await? {
            Some(invitation) if !invitation.user.username.is_empty() => Ok(UserEdit::default()),
            Some(_) | None => self.read_chosen_username(entered),
        }
    }

    async fn add_linked_account(
        &self,
        link: &OpenedLink,
        user: NewUser,
        edit: &UserEdit,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let mut id = user.id.clone();
        // SQLite would refuse a taken username only after the link is used
        self.log.refresh().await?;
        self.check_username_is_free(&id, edit).await?;
        let address = browser.client.address;
        match self.find_app_invitation(link).await? {
            Some(invitation) => {
                id.clone_from(&invitation.user.id);
                self.invitations
                    .accept_app_invitation(&invitation, link, user, edit, address)
                    .await?;
            }
            None if link.purpose == MailLinkPurpose::Welcome => {
                return Err(Error::NotFound(ObjectKind::Link));
            }
            None => {
                self.invitations
                    .create_account_by_link(link, user, edit, None, address)
                    .await?;
            }
        }
        self.sign_in
            .without_password(&*self.users.load(id).await?, AuthMethod::Link, browser)
            .await
    }

    /// Extends a change that gives an address to its owner: it also deletes the account that the
    /// owner may replace.
    ///
    /// # Errors
    /// `Conflict` if another account has the address.
    async fn free_address(&self, email: &str, change: UserChange) -> Result<UserChange> {
        let Some(old) = self.users.find_replaceable_holder(email).await? else {
            return Ok(change);
        };
        self.sessions.end_sessions_of(&old, None).await?;
        Ok(replace_user(&old, change))
    }

    /// Sends the visitor a mail that verifies their address.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Forbidden` if mail is off; `Conflict` if the
    /// address is verified; `RateLimited`; `Full`.
    pub async fn request_email_verification(
        &self,
        visitor: &Visitor,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.outbox.check_is_enabled()?;
        if user.verified {
            return Err(Error::Conflict(text!("refusal-email-verified")));
        }
        self.outbox
            .queue_own_mail(MailKind::VerifyEmail, &user.email, &user.id, asker)
            .await
    }

    /// Does what a mailed link confirms: verifies or changes an address, or activates the first
    /// second factor.
    ///
    /// The browser must be signed in to the account. Otherwise an intruder could have strangers
    /// confirm their addresses for the intruder's account.
    ///
    /// An intruder who knows the password may have added factors, too. So `factor` shows which ones
    /// are the reader's; see [`crate::Factors::find_confirmation_ways`]. It is used up, and also
    /// authenticates the session. Other links ignore it.
    ///
    /// Returns new cookies for the session if the user's other sessions have ended.
    ///
    /// # Errors
    /// `NotFound` as for [`Accounts::read_mail_link`]; `NotSignedIn`; `Forbidden` in the session of
    /// another account, or if the address is invited as an admin;
    /// `Conflict` if the address was taken meanwhile; `Invalid` for `code`;
    /// `RateLimited`.
    pub async fn confirm_mail_link<'a>(
        &self,
        token: &str,
        factor: impl Into<FactorAuthentication<'a>>,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let link = self.mail_links.open_mail_link(token).await?;
        // with `users.mfa`, the visitor may do nothing else before the factor counts
        let visitor = browser.visitor.clone().for_adding_factor();
        let (owner, session) = visitor.require_account_cookie()?;
        if owner.id != link.content.user {
            let why = text!("refusal-link-other-account");
            return Err(Error::Forbidden(why));
        }
        let user = owner.id.clone();
        let email = link.content.email.clone();
        let end_others = EndUserSessions {
            user: user.clone(),
            keep: Some(session.key.clone()),
        };
        let browser = Browser {
            visitor: &visitor,
            ..browser
        };
        let mut conditions = link.conditions();
        let mut proved = AuthMethods::NONE;
        let (change, end) = match link.purpose {
            MailLinkPurpose::VerifyEmail => {
                let status = AccountStatus {
                    verified: Some(true),
                    ..AccountStatus::default()
                };
                (UserChange::SetStatus { user, status }, None)
            }
            MailLinkPurpose::ChangeEmail => {
                self.invitations.end_invitations_of(owner).await?;
                let change = UserChange::SetEmail {
                    user,
                    email: email.clone(),
                };
                (self.free_address(&email, change).await?, Some(end_others))
            }
            MailLinkPurpose::ConfirmFactor => {
                let (confirm, checked) = self
                    .factors
                    .check_new_factors(factor.into(), browser)
                    .await?;
                let mut changes = vec![confirm];
                if let Some(checked) = checked {
                    proved = checked.methods;
                    conditions.extend(checked.conditions);
                    changes.extend(checked.change);
                }
                (UserChange::Together(changes), Some(end_others))
            }
            _ => return Err(Error::NotFound(ObjectKind::Link)),
        };
        let ends_others = end.is_some();
        let event = Event::MailLinkUsed(&owner.id, link.purpose, browser.client.address);
        if link.purpose == MailLinkPurpose::ConfirmFactor {
            self.mail_links
                .spend_mail_link(conditions, change, end, event)
                .await?;
        } else {
            let confirmation = AddressConfirmation {
                user: owner,
                email: &email,
                conditions,
                change,
                end,
                event,
            };
            self.invitations.confirm_address(confirmation).await?;
        }
        if link.purpose == MailLinkPurpose::ChangeEmail {
            self.report_new_email(owner, &email).await?;
        }
        if !ends_others {
            return Ok(None);
        }
        self.renewal
            .replace_cookies_if_possible(proved, browser)
            .await
            .map(Some)
    }

    /// Tells the user at both addresses that their address has changed. `user` still has the old
    /// one.
    pub(crate) async fn report_new_email(&self, user: &User, email: &str) -> Result<()> {
        for to in [user.email.as_str(), email] {
            self.outbox
                .queue_mail(MailKind::EmailChanged, to, Some(&user.id))
                .await?;
        }
        Ok(())
    }
}
