//! Step-up by email: people who sign in only through a provider re-authenticate with an emailed link.
//!
//! Many providers do not tell when a person signed in there, so their answer could come from a
//! browser that was left open. The link is the one that verifies an address. Whoever reads the
//! owner's mails could also recover the account.
//!
//! Users without a passkey or an app need the same link beside their password, before they change
//! their email address. It authenticates only the session in which it is opened. So a thief who asks
//! for it gains nothing if the owner opens it.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::state::{AccountStatus, AuthMethods, UserChange};

use super::Accounts;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::{Browser, SessionGrant, User, Visitor};

impl Accounts {
    /// Sends the visitor a mail with a link that proves who they are.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Forbidden` if mail is off, or if the user must
    /// use a password or a factor instead; `StepUpRequired` if the password is due first;
    /// `RateLimited`; `Full`.
    pub async fn request_step_up_email(
        &self,
        visitor: &Visitor,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.outbox.check_is_enabled()?;
        if !self.providers.has_own_authentication(&user.id).await? {
            return self
                .outbox
                .queue_own_mail(MailKind::VerifyEmail, &user.email, &user.id, asker)
                .await;
        }
        if !self.has_only_email_beside_password(user).await? {
            return Err(Error::Forbidden(text!("refusal-confirm-otherwise")));
        }
        visitor.require_recent_authentication(self.log.now())?;
        self.outbox.queue_email_change_request(user, asker).await
    }

    /// Whether the link proves no more than a recovery of this account would.
    async fn has_only_email_beside_password(&self, user: &User) -> Result<bool> {
        Ok(user.verified
            && !self.users.has_confirmed_device(&user.id).await?
            && !self.ldap.manages(&user.id).await?)
    }

    /// Verifies the visitor's address by a mailed link, which also proves who they are. `None` if
    /// the link is for something or somebody else, if the visitor must use a password or a factor
    /// instead, or if it accepts an invitation: [`Accounts::confirm_mail_link`] takes these.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `NotFound` as for [`Accounts::read_mail_link`].
    pub async fn prove_by_mail(
        &self,
        token: &str,
        browser: Browser<'_>,
    ) -> Result<Option<SessionGrant>> {
        let link = self.mail_links.open_mail_link(token).await?;
        let (user, _) = browser.visitor.require_account_cookie()?;
        let is_own = link.purpose == MailLinkPurpose::VerifyEmail && link.content.user == user.id;
        let takes_link = !self.providers.has_own_authentication(&user.id).await?
            || self.has_only_email_beside_password(user).await?;
        let invitation = self.invitations.find_open_invitation(&user.email).await?;
        if !is_own || !takes_link || invitation.is_some() {
            return Ok(None);
        }
        let status = AccountStatus {
            verified: Some(true),
            ..AccountStatus::default()
        };
        let change = Some(UserChange::SetStatus {
            user: user.id.clone(),
            status,
        });
        let checked = CheckedAuthentication {
            methods: AuthMethods::LINK,
            conditions: link.conditions(),
            change,
        };
        match self.renewal.renew_authentication(checked, browser).await {
            Ok(grant) => {
                let address = browser.client.address;
                Event::ReauthenticatedByEmail(&user.id, address).log();
                Ok(Some(grant))
            }
            // used or outdated meanwhile
            Err(Error::InvalidCredentials) => Err(Error::NotFound(ObjectKind::Link)),
            Err(error) => Err(error),
        }
    }
}
