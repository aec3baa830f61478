//! Step-up by email: people who sign in only through a provider re-authenticate with an emailed link.
//!
//! Many providers do not tell when a person signed in there, so their answer could come from a
//! browser that was left open. The link is the one that verifies an address. Whoever reads the
//! owner's mails could also recover the account.

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::state::{AccountStatus, AuthMethods, UserChange};

use super::Accounts;
use crate::audit::security_log::event::Event;
use crate::authentication::checked_authentication::CheckedAuthentication;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::outbox::{MailAsker, MailKind, MailTicket};
use crate::{Browser, SessionGrant, Visitor};

impl Accounts {
    /// Sends the visitor a mail with a link that proves who they are.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Forbidden` if mail is off, or if the user has a
    /// password or a factor; `RateLimited`; `Full`.
    pub async fn request_step_up_email(
        &self,
        visitor: &Visitor,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.outbox.check_is_enabled()?;
        if self.providers.has_own_authentication(&user.id).await? {
            return Err(Error::Forbidden(text!("refusal-confirm-otherwise")));
        }
        self.outbox
            .queue_own_mail(MailKind::VerifyEmail, &user.email, &user.id, asker)
            .await
    }

    /// Verifies the visitor's address by a mailed link, which also proves who they are. `None` if
    /// the link is for something or somebody else, or if the visitor has a password or a factor:
    /// then it proves only the address.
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
        if !is_own || self.providers.has_own_authentication(&user.id).await? {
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
