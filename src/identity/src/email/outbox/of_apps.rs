//! Emails of apps: sign-ups and invitations that name an app, and lead back to it.

use sojourn_base::error::Result;
use sojourn_base::limits;
use sojourn_store::decide::AttemptBudget;

use super::{MailKind, MailRequester, Outbox, OutgoingMail, mail_budget};
use crate::User;
use crate::actor::Actor;
use crate::audit::security_log::event::Event;

/// The app in which a sign-up or an invitation begins. The default names none.
#[derive(Debug, Clone, Default)]
pub struct AppReturn {
    pub title: String,
    /// The validated return URL; empty for the default page.
    pub next: String,
    /// Whether the app has chosen `next`. Otherwise, that of an earlier invitation wins.
    pub is_next_chosen: bool,
}

impl OutgoingMail {
    /// Sets the app's title, and the return URL if it fits.
    pub(super) fn set_destination(&mut self, app_title: &str, next: &str) {
        if next.len() <= limits::MAIL_NEXT_BYTES_MAX {
            next.clone_into(&mut self.next);
        }
        app_title.clone_into(&mut self.app_title);
    }
}

impl Outbox {
    pub(crate) async fn queue_app_invitation(
        &self,
        actor: Actor<'_>,
        marker: Option<AttemptBudget>,
        user: &User,
        app: &AppReturn,
    ) -> Result<()> {
        let mut mail = OutgoingMail::new(MailKind::Welcome, &user.email, Some(&user.id));
        let kept = self.find_kept_next(&user.id);
        let next = match &kept {
            Some(kept) if !app.is_next_chosen => kept,
            _ => &app.next,
        };
        mail.set_destination(&app.title, next);
        let mut budgets = Vec::from_iter(marker);
        if self.rate_limits.are_enabled {
            // by address, because an app can delete the account and create it again
            budgets.push(mail_budget(mail.kind, &user.email));
        }
        let event = Event::OwnerInvited(actor, &user.id);
        self.submit_mail(mail, budgets, MailRequester::Admin(actor, Some(event)))
            .await?;
        if app.is_next_chosen {
            self.keep_next(&user.id, &app.next, kept.as_deref()).await;
        }
        Ok(())
    }
}
