//! Creation: an admin's program or the backend of an app creates an account.
//!
//! The account has no way to sign in. Its owner sets the first password by an emailed link, which the
//! creator never sees. An admin vouches for the person and their email address; an app does not.

use sojourn_base::error::{Error, Result};
use sojourn_store::decide::Op;
use sojourn_store::state::codec::Framed;
use sojourn_store::state::{User, UserChange, UserEdit};

use super::Administration;
use crate::account_changes::account_view::AccountView;
use crate::actor::{Actor, Backend};
use crate::audit::security_log::event::{AccountChange, Event};
use crate::email::outbox::AppReturn;
use crate::local::uuid_v7::new_uuid;
use crate::permission::Permission;
use crate::users::email_address::normalize_email;
use crate::users::user_store::changes::check_user_outcome;

pub struct CreatedAccount {
    pub account: AccountView,
    /// Whether the welcome email is queued.
    pub is_invited: bool,
}

impl Administration {
    /// Creates an account with the values of `edit`. If `invites` and email is on, its owner gets a link.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Invalid`; `Conflict` if the email address has an account or an open
    /// invitation, or if too many emails are queued.
    pub async fn create_account(
        &self,
        actor: Actor<'_>,
        email: &str,
        edit: UserEdit,
        invites: bool,
        app: &AppReturn,
    ) -> Result<CreatedAccount> {
        actor.require(Permission::ManagePlain, self.log.now())?;
        self.accounts.check_may_edit(actor, &edit)?;
        let email = normalize_email(email)?;
        let edit = self.accounts.normalize_edit(edit)?;
        self.check_is_not_invited(&email).await?;
        let invites = invites && self.outbox.is_enabled();
        if invites {
            self.invitations.check_can_mail_welcomes()?;
        }
        let user = edit.apply(self.new_user(actor, email));
        let change = UserChange::Create {
            user: Framed(user.clone()),
            password_hash: String::new(),
        };
        let op = Op::ChangeUser { change, end: None };
        let op = self.admins.guard_op(actor, op).await?;
        let event = Event::AccountChanged(actor, &user.id, AccountChange::Add);
        check_user_outcome(self.users.submit_user_change(op, event).await?)?;
        // the account exists, so the caller must get its id
        if invites && let Err(error) = self.send_invitation(actor, &user, app).await {
            tracing::warn!(user = user.id, %error, "could not invite the owner of a new account");
        }
        Ok(CreatedAccount {
            account: AccountView::of_user(&user, ""),
            is_invited: self.invitations.is_welcome_mailed(&user.id, &user.email),
        })
    }

    /// Emails an invitation to the owner of the account with this id. An app can repeat only its own.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `NotFound`; `Forbidden` if the account is not plain; `Conflict` if it is no
    /// open invitation, or email is off; `RateLimited`.
    pub async fn invite_again(&self, actor: Actor<'_>, id: &str, app: &AppReturn) -> Result<()> {
        actor.require(Permission::ManagePlain, self.log.now())?;
        self.admins.check_target(actor, id).await?;
        let user = self.users.load(id.to_owned()).await?;
        if let Some(backend) = actor.backend() {
            let config = self.config.snapshot();
            let invitation = self.users.find_app_invitation(&user.email, &config).await?;
            let is_creator = user.creator_app.is_empty() || user.creator_app == backend.mark();
            if invitation.is_none() || !is_creator {
                let why = "an app can invite only to an enabled account that it has created, and that nobody has used yet";
                return Err(Error::Conflict(why.into()));
            }
        }
        self.check_is_not_invited(&user.email).await?;
        self.invitations.check_can_mail_welcomes()?;
        self.send_invitation(actor, &user, app).await
    }

    async fn send_invitation(&self, actor: Actor<'_>, user: &User, app: &AppReturn) -> Result<()> {
        if actor.backend().is_none() {
            return self.invite_owner(actor, user).await;
        }
        self.invitations
            .mail_app_invitation(actor, user, app)
            .await?;
        let account = AccountView::of_user(user, "");
        self.invitations.list_welcomes(actor, vec![&account]).await;
        Ok(())
    }

    /// Creating, disabling or deleting an account makes the invitation for its email address unusable.
    pub(super) async fn check_is_not_invited(&self, email: &str) -> Result<()> {
        if self.invitations.open_invitation_for(email).await?.is_some() {
            let why = "this email address has an open invitation";
            return Err(Error::Conflict(why.into()));
        }
        Ok(())
    }

    fn new_user(&self, actor: Actor<'_>, email: String) -> User {
        // approval opens every app without groups, and an app can name an address of its own
        let approves_everyone = self.config.load().users.auto_approve;
        let created_by_app = actor.backend().is_some();
        let now = self.log.now();
        User {
            id: new_uuid(now),
            email,
            created_at: now,
            approved: !created_by_app || approves_everyone,
            verified: !created_by_app,
            created_by_app,
            creator_app: actor.backend().map(Backend::mark).unwrap_or_default(),
            ..User::default()
        }
    }
}
