//! Mails of admins: invitations and links that they send, and the mails that failed, which they
//! see.

use std::time::Duration;

use sojourn_base::error::{Error, Result};
use sojourn_base::limits;
use sojourn_store::decide::AttemptBudget;
use sojourn_store::state::Key;
use sojourn_store::state::codec::Framed;

use super::{FailedMail, MailKind, MailRequester, Outbox, OutgoingMail, mail_budget};
use crate::actor::Actor;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::email::invitation_epoch::epoch_owner;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::LinkContent;
use crate::permission::Permission;
use crate::users::admins::role::AdminRole;
use crate::{User, Visitor};

impl Outbox {
    /// The verified email addresses of the admins, from this node's state. It needs no leader.
    pub async fn list_admin_addresses(&self) -> Result<Vec<String>> {
        let admins = self.users.query(|users| users.list_active_admins()).await?;
        let verified = admins.iter().filter(|row| row.user.verified);
        Ok(verified.map(|row| row.user.email.clone()).collect())
    }

    /// The mails that could not be sent so far, newest first.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn failed_mails(&self, visitor: &Visitor) -> Result<Vec<FailedMail>> {
        Actor::from(visitor).require(Permission::ReadAll, self.log.now())?;
        let now = self.log.now();
        let describe = |(id, mail): (String, OutgoingMail)| {
            let is_given_up = mail.is_given_up(now);
            let OutgoingMail {
                kind,
                to,
                queued_at,
                attempts,
                error,
                ..
            } = mail;
            let failed = FailedMail {
                id,
                kind,
                to,
                queued_at,
                attempts,
                error,
                is_given_up,
            };
            (attempts > 0 || is_given_up).then_some(failed)
        };
        let mut failed: Vec<FailedMail> = self
            .read_outbox()
            .into_iter()
            .filter_map(describe)
            .collect();
        failed.sort_by_key(|mail| std::cmp::Reverse(mail.queued_at));
        failed.truncate(limits::FAILED_MAILS_MAX);
        Ok(failed)
    }

    /// Queues the mail with which an admin lets a user set a new password. The user could ask for
    /// the same mail, so the link does not end with the admin's role.
    pub(crate) async fn queue_recovery_as_admin(
        &self,
        actor: Actor<'_>,
        user: &User,
    ) -> Result<()> {
        let mail = OutgoingMail::new(MailKind::Recover, &user.email, Some(&user.id));
        let budgets = [&user.email, &user.id]
            .map(|id| mail_budget(MailKind::Recover, id))
            .to_vec();
        let event = Event::AccountChanged(actor, &user.id, AccountChange::SendRecoveryLink);
        self.submit_mail(mail, budgets, MailRequester::Admin(actor, Some(event)))
            .await
    }

    /// Queues the mail for an imported account, unless `budget` is used up.
    pub(crate) async fn queue_welcome(
        &self,
        actor: Actor<'_>,
        inviter: AdminRole,
        budget: AttemptBudget,
        kind: MailKind,
        user: &User,
        event: Option<Event<'_>>,
    ) -> Result<()> {
        let mut mail = OutgoingMail::new(kind, &user.email, Some(&user.id));
        if kind.is_invitation() {
            mail.inviter = Framed(inviter);
        }
        self.submit_mail(mail, vec![budget], MailRequester::Admin(actor, event))
            .await
    }

    /// Queues an invitation. Returns `false` if mail is off or this fails: the link can be handed
    /// over.
    pub(crate) async fn queue_invitation(&self, content: &LinkContent) -> bool {
        let mail = OutgoingMail {
            makes_admin: content.makes_admin,
            inviter: content.inviter.clone(),
            account_expires_at: content.account_expires_at,
            groups: content.groups.clone(),
            language: content.language.clone(),
            ..OutgoingMail::new(MailKind::Invite, &content.email, None)
        };
        let budgets = vec![mail_budget(MailKind::Invite, &content.email)];
        let log_error = |error: &Error| tracing::warn!(%error, "could not queue an invitation");
        let requester = MailRequester::Service;
        self.is_enabled()
            && self
                .submit_mail(mail, budgets, requester)
                .await
                .inspect_err(log_error)
                .is_ok()
    }

    /// The link in an invitation, and its lifetime. It ends with the link that the inviter got.
    /// `None` if it would not work, because the invitation was withdrawn or replaced.
    pub(super) fn make_invitation_link(
        &self,
        id: &str,
        mail: &OutgoingMail,
    ) -> Option<(String, Duration)> {
        // a withdrawal removes the mail before it raises the epoch: if the mail still waits, this
        // epoch is from before
        let owner = epoch_owner(&mail.to);
        let epoch = self.state.epoch(&owner, self.log.now());
        self.state.live_entry(&Key::mail(id), self.log.now())?;
        // the mail may have been on its way to the outbox when the withdrawal looked there
        let risen = self.state.live_entry(&Key::epoch(&owner), self.log.now());
        if risen.is_some_and(|epoch| epoch.stamp() > mail.queued_at) {
            return None;
        }
        let content = LinkContent {
            account_expires_at: mail.account_expires_at,
            groups: mail.groups.clone(),
            language: mail.language.clone(),
            ..LinkContent::of_invitation(&mail.to, epoch, mail.makes_admin, mail.inviter.0.clone())
        };
        let age = mail.age(self.log.now());
        let lifetime = MailLinkPurpose::Invite.lifetime().saturating_sub(age);
        Some((
            self.mail_links
                .seal_mail_link(MailLinkPurpose::Invite, lifetime, &content),
            lifetime,
        ))
    }
}
