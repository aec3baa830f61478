//! Accepting an invitation: uses its link, and gives the account what the link names.
//!
//! The link's conditions and the change are one `Op`, so a revocation that the leader decides first
//! wins. An invitation can have several links, but its email address can have only one account.
//!
//! An account whose email address is confirmed makes the links unusable. So every confirmation goes
//! through `confirm_address`, which accepts the invitation in their place.

use std::net::IpAddr;

use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_store::decide::{Condition, EndUserSessions};
use sojourn_store::state::{
    AccountStatus, Expiry, LanguageEdit, NewUser, User, UserChange, UserEdit,
};

use super::Invitations;
use crate::account_changes::accounts::edit::{add_change, edit_change};
use crate::audit::security_log::event::Event;
use crate::email::mail_link_purpose::MailLinkPurpose;
use crate::email::mail_links::{LinkContent, OpenedLink};
use crate::permission::Permission;
use crate::users::user_store::app_invitation::AppInvitation;
use crate::users::user_store::changes::all_sessions_of;
use crate::users::user_store::replaceable::{is_replaceable, replace_user};

/// A change by which a user shows that an email address is theirs.
pub(crate) struct AddressConfirmation<'a> {
    /// The account before the change, or as the change creates it.
    pub user: &'a User,
    pub email: &'a str,
    pub conditions: Vec<Condition>,
    pub change: UserChange,
    pub end: Option<EndUserSessions>,
    pub event: Event<'a>,
}

impl Invitations {
    /// The invitation for this address, unless an account that cannot be replaced has the address.
    pub(crate) async fn find_open_invitation(&self, email: &str) -> Result<Option<OpenedLink>> {
        let Some(invitation) = self.open_invitation_for(email).await? else {
            return Ok(None);
        };
        Ok(self.is_address_free(email).await?.then_some(invitation))
    }

    /// Whether an invitation could create an account with this address.
    pub(crate) async fn is_address_free(&self, email: &str) -> Result<bool> {
        let holder = self.users.find_by_email(email.to_owned()).await?;
        Ok(holder.is_none_or(|row| is_replaceable(&row.user)))
    }

    /// Submits the change, and with it accepts the open invitation for the address, if any.
    ///
    /// The caller ensures that only the owner of the address can sign in to the account afterwards.
    ///
    /// # Errors
    /// `Forbidden` if the invitation is for an admin, which needs its own link; `NotFound` if a
    /// condition fails; those of the change.
    pub(crate) async fn confirm_address(
        &self,
        confirmation: AddressConfirmation<'_>,
    ) -> Result<()> {
        let AddressConfirmation {
            user,
            email,
            mut conditions,
            mut change,
            end,
            event,
        } = confirmation;
        let invitation = self.find_open_invitation(email).await?;
        if let Some(invitation) = &invitation {
            if invitation.content.makes_admin {
                return Err(Error::Forbidden(text!("refusal-invited-needs-link")));
            }
            conditions.extend(invitation.conditions());
            change = UserChange::Together(vec![change, apply_terms(&invitation.content, user)]);
        }
        self.mail_links
            .spend_mail_link(conditions, change, end, event)
            .await?;
        if invitation.is_some() {
            self.end_accepted_invitations(email).await;
            self.sessions.update_passports_of(&user.id).await;
        }
        Ok(())
    }

    async fn end_accepted_invitations(&self, email: &str) {
        if let Err(error) = self.end_invitations(email).await {
            // while the account has the address, they cannot be used
            tracing::warn!(%error, "could not end the other invitations for an address");
        }
    }

    /// Ends the invitations for the address that a user gives up. Someone who has only claimed the
    /// address must not be able to revoke them.
    pub(crate) async fn end_invitations_of(&self, user: &User) -> Result<()> {
        if is_replaceable(user) {
            return Ok(());
        }
        self.end_invitations(&user.email).await
    }

    /// Creates the account of an invitation or a sign-up link, together with a further `credential`.
    ///
    /// # Errors
    /// `NotFound` if the link was used or revoked meanwhile; `Conflict` if the address has an account.
    pub(crate) async fn create_account_by_link(
        &self,
        link: &OpenedLink,
        user: NewUser,
        edit: &UserEdit,
        credential: Option<UserChange>,
        address: IpAddr,
    ) -> Result<()> {
        let language = &link.content.language;
        let edit = &UserEdit {
            expiry: link.content.account_expires_at.map(Expiry::At),
            add_groups: link.content.groups.clone(),
            language: (!language.is_empty()).then(|| LanguageEdit::Set(language.clone())),
            ..edit.clone()
        };
        let is_invited = link.purpose == MailLinkPurpose::Invite;
        let approved = user.approved || is_invited;
        let user = NewUser {
            admin: link.content.makes_admin,
            approved,
            verified: true,
            ..user
        };
        let created = User::from(user.clone());
        let email = &created.email;
        let mut add = add_change(user, edit);
        if let Some(credential) = credential {
            add = UserChange::Together(vec![add, credential]);
        }
        let holder = if is_invited {
            self.users.find_holder_for_invitation(email).await?
        } else {
            self.users.find_replaceable_holder(email).await?
        };
        let (change, end) = match holder {
            Some(old) => (replace_user(&old, add), all_sessions_of(old.id.clone())),
            None => (add, None),
        };
        let event = Event::SignedUp(&created.id, address);
        if !is_invited {
            let confirmation = AddressConfirmation {
                user: &created,
                email,
                conditions: link.conditions(),
                change,
                end,
                event,
            };
            return self.confirm_address(confirmation).await;
        }
        self.mail_links
            .spend_mail_link(link.conditions(), change, end, event)
            .await?;
        self.end_accepted_invitations(email).await;
        Ok(())
    }

    /// Gives the account that an app has created what its owner entered in the sign-up form.
    ///
    /// # Errors
    /// `NotFound` if the link or the invitation was used meanwhile; `Forbidden` if the account is no longer plain.
    pub(crate) async fn accept_app_invitation(
        &self,
        invitation: &AppInvitation,
        link: &OpenedLink,
        entered: NewUser,
        edit: &UserEdit,
        address: IpAddr,
    ) -> Result<()> {
        let id = &invitation.user.id;
        let edit = UserEdit {
            first_name: Some(entered.profile.first_name),
            last_name: Some(entered.profile.last_name),
            ..edit.clone()
        };
        let mut changes = vec![edit_change(id, edit)];
        if !entered.password_hash.is_empty() {
            changes.push(UserChange::SetPassword {
                user: id.clone(),
                hash: entered.password_hash,
                only_if: None,
            });
        }
        let change = invitation.accept(changes, entered.approved);
        let mut conditions = link.conditions();
        conditions.push(invitation.still_open());
        self.confirm_address(AddressConfirmation {
            user: &invitation.user,
            email: &invitation.user.email,
            conditions,
            change,
            end: all_sessions_of(id.clone()),
            event: Event::MailLinkUsed(id, link.purpose, address),
        })
        .await
    }

    /// Gives the imported account of a welcome link its first credential, instead of a password.
    /// If `approves`, it also approves the account.
    ///
    /// # Errors
    /// `NotFound` if the link was used or revoked meanwhile, or the account no longer waits for it.
    pub(crate) async fn accept_welcome(
        &self,
        link: &OpenedLink,
        credential: UserChange,
        approves: bool,
        event: Event<'_>,
    ) -> Result<()> {
        let id = &link.content.user;
        let row = self.find_welcomed_user(id.clone()).await?;
        let waiting = row.filter(|row| {
            let may_be_a_strangers = is_replaceable(&row.user) && !row.user.created_by_app;
            row.user.email == link.content.email && !row.user.disabled && !may_be_a_strangers
        });
        let row = waiting.ok_or(Error::NotFound(ObjectKind::Link))?;
        let status = AccountStatus {
            verified: Some(true),
            approved: approves.then_some(true),
            ..AccountStatus::default()
        };
        let verify = UserChange::SetStatus {
            user: id.clone(),
            status,
        };
        self.confirm_address(AddressConfirmation {
            user: &row.user,
            email: &row.user.email,
            conditions: link.conditions(),
            change: UserChange::Together(vec![credential, verify]),
            // the new epoch revokes the account's other welcome links
            end: all_sessions_of(id.clone()),
            event,
        })
        .await
    }
}

/// Approves the account, and gives it what the invitation names. It never extends an expiry date.
fn apply_terms(invitation: &LinkContent, user: &User) -> UserChange {
    let status = AccountStatus {
        approved: Some(true),
        ..AccountStatus::default()
    };
    let approve = UserChange::SetStatus {
        user: user.id.clone(),
        status,
    };
    let dates = [invitation.account_expires_at, user.expires_at];
    let earliest = dates.into_iter().flatten().min();
    let takes_language = user.language.is_empty() && !invitation.language.is_empty();
    // admins cannot expire
    let can_expire = !Permission::Manage.is_held_by(user);
    let edit = UserEdit {
        expiry: earliest.filter(|_| can_expire).map(Expiry::At),
        add_groups: invitation.groups.clone(),
        language: takes_language.then(|| LanguageEdit::Set(invitation.language.clone())),
        ..UserEdit::default()
    };
    UserChange::Together(vec![approve, edit_change(&user.id, edit)])
}
