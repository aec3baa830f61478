//! New factor: the email about a new passkey or authenticator app says which, and from which device.
//!
//! It never contains the name that was typed for a passkey, because an intruder may have chosen it.

use serde::{Deserialize, Serialize};
use sojourn_base::error::Result;

use super::{
    MailAsker, MailDetail, MailKind, MailRequester, MailTicket, Outbox, OutgoingMail, mail_budgets,
};
use crate::User;

/// What an email says about a new factor. It is stored in the mail's frame, and cannot grow.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailedFactor {
    /// Otherwise it is an authenticator app.
    pub is_passkey: bool,
    /// The browser and the system with which it was added, if both are well-known ones.
    pub device: Option<(String, String)>,
}

impl MailedFactor {
    /// `client_label` is that of the session, such as `Firefox on Linux`.
    pub(crate) fn new(is_passkey: bool, client_label: &str) -> Self {
        let device = client_label.split_once(" on ");
        Self {
            is_passkey,
            device: device.map(|(browser, system)| (browser.to_owned(), system.to_owned())),
        }
    }
}

impl Outbox {
    /// Queues the notice about a new factor, or with `asker` the link that confirms it. Does nothing
    /// if mail is off.
    pub(crate) async fn queue_factor_mail(
        &self,
        user: &User,
        factor: MailedFactor,
        removals: Vec<MailDetail>,
        asker: Option<MailAsker<'_>>,
    ) -> Result<Option<MailTicket>> {
        if !self.is_enabled() {
            return Ok(None);
        }
        let kind = if asker.is_some() {
            MailKind::ConfirmFactor
        } else {
            MailKind::FactorAdded
        };
        let mail = OutgoingMail {
            factor: Some(factor),
            ..self.detailed_mail(kind, user, removals)
        };
        let budgets = mail_budgets(kind, &user.email, Some(&user.id));
        self.submit_asked_mail(mail, budgets, MailRequester::Service, asker)
            .await
    }
}
