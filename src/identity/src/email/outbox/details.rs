//! Details: what exactly has changed, where one kind of email covers several changes.
//!
//! An email without details has the general wording of its kind. It gets none until the cluster is
//! upgraded, because an older leader could not read it.

use serde::{Deserialize, Serialize};
use sojourn_base::error::Result;

use super::{MailAsker, MailKind, MailRequester, MailTicket, Outbox, OutgoingMail, mail_budgets};
use crate::User;

/// One thing that an email reports. The log contains the number of each variant: add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum MailDetail {
    /// Someone who has entered the password wants another email address for the account.
    EmailChangeWanted,
    RecoveryCodesMade,
    ProviderConnected,
    PasskeysRemoved(usize),
    AppRemoved,
    RecoveryCodesRemoved,
    ProvidersDisconnected(usize),
    TokensRevoked,
    SecondStepOff,
}

impl Outbox {
    /// An email to a user about their own account.
    pub(super) fn detailed_mail(
        &self,
        kind: MailKind,
        user: &User,
        details: Vec<MailDetail>,
    ) -> OutgoingMail {
        let mut mail = OutgoingMail::new(kind, &user.email, Some(&user.id));
        if self.log.is_upgraded() {
            mail.details = details;
        }
        mail
    }

    /// Queues a notice, unless email is off. It must not fail what it reports, so errors are only logged.
    pub(crate) async fn queue_notice(&self, kind: MailKind, user: &User, details: Vec<MailDetail>) {
        if !self.is_enabled() {
            return;
        }
        let mail = self.detailed_mail(kind, user, details);
        let budgets = mail_budgets(kind, &user.email, Some(&user.id));
        if let Err(error) = self
            .submit_mail(mail, budgets, MailRequester::Service)
            .await
        {
            tracing::warn!(?kind, user = user.id, %error, "could not queue a notice to a user");
        }
    }

    /// Queues the link with which a user allows a change of their email address.
    pub(crate) async fn queue_email_change_request(
        &self,
        user: &User,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        let kind = MailKind::VerifyEmail;
        let mail = self.detailed_mail(kind, user, vec![MailDetail::EmailChangeWanted]);
        let budgets = mail_budgets(kind, &user.email, Some(&user.id));
        self.submit_asked_mail(mail, budgets, MailRequester::Service, asker)
            .await
    }
}
