//! Uninvited: people who have an account, but neither a way to sign in nor an invitation.
//!
//! An import without invitations leaves them. They get the link that it would have sent (`welcome`).

use sojourn_base::error::{Error, Result};

use super::Administration;
use super::operator::check_is_enabled;
use crate::User;
use crate::account_changes::account_view::AccountView;
use crate::actor::Actor;
use crate::audit::security_log::event::Event;
use crate::permission::Permission;
use crate::users::index::filter::PeopleView;

impl Administration {
    /// How many people cannot sign in, and have no valid invitation by email.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub async fn count_uninvited(&self, actor: Actor<'_>) -> Result<u64> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        let now = self.log.to_date(self.log.now());
        let invitations = self.invitations.clone();
        let count = self.user_index.read(move |people| {
            let uninvited = people.iter().filter(|(id, person)| {
                PeopleView::CannotSignIn.selects(person, now)
                    && !invitations.is_welcome_mailed(id, &person.email)
            });
            uninvited.count() as u64
        });
        count.await
    }

    /// Emails the user a link that sets the first password. The caller has checked the permission.
    ///
    /// # Errors
    /// `Conflict` if the user must not get one, or already has one.
    pub(super) async fn invite_owner(&self, actor: Actor<'_>, user: &User) -> Result<()> {
        let invitations = &self.invitations;
        check_is_enabled(user)?;
        // the leader disables it a little later
        if user.is_due_to_expire(self.log.to_date(self.log.now())) {
            return Err(Error::Conflict("this account has expired".into()));
        }
        if self.ldap.manages(&user.id).await? {
            return Err(Error::Conflict(
                "this person signs in with their password from the directory".into(),
            ));
        }
        if invitations
            .find_welcomed_user(user.id.clone())
            .await?
            .is_none()
        {
            return Err(Error::Conflict("this person can already sign in".into()));
        }
        if invitations.is_welcome_mailed(&user.id, &user.email) {
            let why = "this person has an invitation that is still valid; to send another, withdraw it first";
            return Err(Error::Conflict(why.into()));
        }
        let event = Event::OwnerInvited(actor, &user.id);
        invitations
            .mail_welcome(actor, user, false, Some(event))
            .await?;
        let account = AccountView::of_user(user, "");
        invitations.list_welcomes(actor, vec![&account]).await;
        Ok(())
    }
}
