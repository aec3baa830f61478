//! Admin page: what admins see and do to accounts, in `/admin` and by the JSON API, and the actions
//! that they share with operators.
//!
//! Every method takes an [`Admin`], and refuses everyone else. The leader checks again that it is
//! still an admin ([`Identity::guard_op`]). One admin always remains: admins cannot take away their
//! own access here, and an admin who loses the right also loses all sessions in the same log entry.
//! So if two admins remove each other at the same time, the second request is refused. Only
//! operators can remove the last admin.

use std::sync::Arc;

use super::account_view::{AccountOverview, AccountView};
use super::admin_action::AdminAction;
use super::links::OneTimeLink;
use super::operator::{check_is_enabled, normalize_groups};
use crate::decide::{Op, Outcome};
use crate::error::{Error, Result};
use crate::identity::admin::Admin;
use crate::identity::email_address::normalize_email;
use crate::identity::outbox::MailKind;
use crate::identity::user_changes::check_user_outcome;
use crate::identity::username::normalize_username;
use crate::identity::visitor::Visitor;
use crate::identity::{Identity, SECURITY, User};
use crate::state::{LinkUse, UserChange, UserRow};
use crate::text::text;

/// One page of accounts.
#[derive(Debug, Default)]
pub struct AccountSearchResult {
    pub users: Vec<AccountView>,
    /// The address after which the next page starts, if there are more accounts.
    pub next_after: Option<String>,
}

impl Identity {
    /// Up to `limit` accounts that wait for approval, oldest first, and how many there are in
    /// total.
    ///
    /// # Errors
    /// As for [`Identity::require_admin`].
    pub async fn list_unapproved_accounts(
        &self,
        visitor: &Visitor,
        limit: u32,
    ) -> Result<(Vec<AccountView>, u64)> {
        self.require_admin(visitor)?;
        let (rows, count) = self
            .query_users(move |users| users.list_unapproved(limit))
            .await?;
        Ok((self.view_accounts(&rows).await?, count))
    }

    /// Up to `limit` accounts whose address or user name contains `part`, sorted by address, starting after
    /// `after`.
    ///
    /// # Errors
    /// As for [`Identity::require_admin`].
    pub async fn search_accounts<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        part: &str,
        after: &str,
        limit: u32,
    ) -> Result<AccountSearchResult> {
        admin.into().user()?;
        let part = part.trim().to_lowercase();
        let after = after.to_owned();
        let mut rows = self
            .query_users(move |users| users.search(&part, &after, limit + 1))
            .await?;
        let has_more = rows.len() > limit as usize;
        rows.truncate(limit as usize);
        let next_after = rows
            .last()
            .filter(|_| has_more)
            .map(|row| row.user.email.clone());
        Ok(AccountSearchResult {
            users: self.view_accounts(&rows).await?,
            next_after,
        })
    }

    /// The id of the account that a program names by its id, its address or its user name.
    ///
    /// # Errors
    /// As for [`Identity::require_admin`]; `NotFound`; `Conflict` if an imported id is the address
    /// of another account.
    pub async fn find_account_id<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        name: &str,
    ) -> Result<String> {
        admin.into().user()?;
        let by_id = self.find_user_by_id(name.to_owned()).await?;
        let by_address = match normalize_email(name).or_else(|_| normalize_username(name)) {
            Ok(login) => self.find_user_by_login(login).await?,
            Err(_) => None,
        };
        match (by_id, by_address) {
            (Some(row), Some(other)) if row.user.id != other.user.id => {
                Err(Error::Conflict(text!("refusal-user-ambiguous")))
            }
            (Some(row), _) | (None, Some(row)) => Ok(row.user.id.clone()),
            (None, None) => Err(Error::NotFound("user")),
        }
    }

    /// The account with this id, its factors and its sessions.
    ///
    /// # Errors
    /// As for [`Identity::require_admin`]; `NotFound`.
    pub async fn show_account<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        id: &str,
    ) -> Result<AccountOverview> {
        admin.into().user()?;
        self.describe_account(&*self.require_user(id).await?).await
    }

    /// Applies an action to the account with this id. Admins cannot take away their own access.
    ///
    /// # Errors
    /// As for [`Identity::require_admin`] and [`Visitor::require_recent_proof`]; `NotFound`;
    /// `Conflict`; `Unavailable` until the cluster was upgraded.
    pub async fn change_account_as_admin<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        id: &str,
        what: AdminAction,
    ) -> Result<()> {
        let admin = admin.into();
        let actor = admin.user_for_change(self.now())?;
        if what.takes_access() && actor.id == id {
            return Err(Error::Conflict(text!("refusal-own-account")));
        }
        let row = self.require_user(id).await?;
        let op = self
            .guard_op(admin, what.to_op(row.user.id.clone()))
            .await?;
        let notice = self.submit_action(&row.user, what, op).await?;
        tracing::info!(target: SECURITY, admin = actor.id, user = row.user.id, ?what, "an admin changed an account");
        self.complete_action(&row.user, what, notice).await
    }

    /// Replaces the groups of the account with this id.
    ///
    /// # Errors
    /// As for [`Identity::change_account_as_admin`]; `Invalid` for a malformed group name or too
    /// many groups.
    pub async fn set_groups_as_admin<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        id: &str,
        groups: Vec<String>,
    ) -> Result<()> {
        let admin = admin.into();
        let actor = admin.user_for_change(self.now())?;
        let change = UserChange::SetGroups {
            user: id.to_owned(),
            groups: normalize_groups(groups)?,
        };
        let op = self
            .guard_op(admin, Op::ChangeUser { change, end: None })
            .await?;
        check_user_outcome(self.submit_user_change(op).await?)?;
        let what = "SetGroups";
        tracing::info!(target: SECURITY, admin = actor.id, user = id, what, "an admin changed an account");
        Ok(())
    }

    /// Ends one session of the account with this id.
    ///
    /// # Errors
    /// As for [`Identity::change_account_as_admin`]; `NotFound` if the account has no such session.
    pub async fn end_session_as_admin<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        id: &str,
        handle: &str,
    ) -> Result<()> {
        let admin = admin.into();
        let actor = admin.user_for_change(self.now())?;
        let row = self.require_user(id).await?;
        let session = self
            .live_sessions_of(id)
            .into_iter()
            .find(|session| session.handle() == handle);
        let session = session.ok_or(Error::NotFound("session"))?;
        self.submit_end_of_sessions(
            self.guard_op(admin, Op::RevokeSessions(vec![session.key]))
                .await?,
        )
        .await?;
        tracing::info!(target: SECURITY, user = row.user.id, session = handle, "a session of a user was ended");
        let what = "EndSession";
        tracing::info!(target: SECURITY, admin = actor.id, user = row.user.id, what, "an admin changed an account");
        Ok(())
    }

    /// Applies an action to the account with this address, for an operator.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`; `Unavailable` until the cluster was upgraded.
    pub async fn change_account(&self, address: &str, what: AdminAction) -> Result<()> {
        let row = self.require_account(address).await?;
        self.apply_action(&row.user, what).await
    }

    /// Applies an action to this user, for an operator.
    pub(super) async fn apply_action(&self, user: &User, what: AdminAction) -> Result<()> {
        let op = what.to_op(user.id.clone());
        let notice = self.submit_action(user, what, op).await?;
        self.complete_action(user, what, notice).await
    }

    /// Mails the user a link that sets a new password. Returns the link if mail is off: the admin
    /// hands it over, and it ends with the admin's role.
    ///
    /// # Errors
    /// As for [`Identity::change_account_as_admin`]; `Conflict` if the account is disabled;
    /// `RateLimited`.
    pub async fn send_recovery_link<'a>(
        &self,
        admin: impl Into<Admin<'a>>,
        id: &str,
    ) -> Result<Option<OneTimeLink>> {
        let admin = admin.into();
        let actor = admin.user_for_change(self.now())?;
        let row = self.require_user(id).await?;
        let user = &row.user;
        check_is_enabled(user)?;
        let link = if self.is_mail_enabled() {
            self.queue_recovery_as_admin(admin, user).await?;
            None
        } else {
            let new = self.new_link(
                LinkUse::SetPassword(user.id.clone()),
                Some(&self.admin_role(actor)),
            );
            let op = self
                .guard_op(
                    admin,
                    Op::ChangeUser {
                        change: new.change,
                        end: None,
                    },
                )
                .await?;
            check_user_outcome(self.submit_user_change(op).await?)?;
            Some(new.link)
        };
        let what = "SendRecoveryLink";
        tracing::info!(target: SECURITY, admin = actor.id, user = user.id, what, "an admin changed an account");
        Ok(link)
    }

    async fn require_user(&self, id: &str) -> Result<Arc<UserRow>> {
        self.find_user_by_id(id.to_owned())
            .await?
            .ok_or(Error::NotFound("user"))
    }

    /// Submits the `Op` of an action. Returns the notice that the user should get.
    /// [`Self::complete_action`] does the rest. `user` is from before the change.
    async fn submit_action(
        &self,
        user: &User,
        what: AdminAction,
        op: Op,
    ) -> Result<Option<MailKind>> {
        if what == AdminAction::EndSessions {
            return self.submit_end_of_sessions(op).await.map(|()| None);
        }
        // nothing is taken away, so no session has to end
        if what == AdminAction::RemoveAdmin && !self.is_admin_now(&user.id).await? {
            return Ok(None);
        }
        if what == AdminAction::Delete {
            self.end_invitations(&user.email).await?;
        }
        let notice = match what {
            AdminAction::Approve | AdminAction::ApproveAndVerify if !user.approved => {
                Some(MailKind::Approved)
            }
            AdminAction::ResetFactors => self
                .find_second_factors(&user.id)
                .await?
                .map(|_| MailKind::FactorRemoved),
            _ => None,
        };
        check_user_outcome(self.submit_user_change(op).await?)?;
        Ok(notice)
    }

    /// Whether the user is an admin, also if another node has just changed that.
    async fn is_admin_now(&self, id: &str) -> Result<bool> {
        self.log.refresh().await?;
        Ok(self.require_user(id).await?.user.admin)
    }

    /// Does what follows from an action that has taken effect. `user` is from before it.
    async fn complete_action(
        &self,
        user: &User,
        what: AdminAction,
        notice: Option<MailKind>,
    ) -> Result<()> {
        if matches!(
            what,
            AdminAction::Approve | AdminAction::ApproveAndVerify | AdminAction::MakeAdmin
        ) {
            self.update_passports_of(&user.id).await;
        }
        // also if the right was taken away before, but this failed then
        if what == AdminAction::RemoveAdmin || user.admin && what.ends_admin_role() {
            match self.end_admin_role(&user.id).await {
                // what the admin gave has ended with the account
                Err(error) if what == AdminAction::Delete => {
                    tracing::warn!(user = user.id, %error, "could not end the role of a deleted admin");
                }
                ended => ended.map_err(Error::after_earlier_write)?,
            }
        }
        match notice {
            Some(kind) => self.queue_mail(kind, &user.email, Some(&user.id)).await,
            None => Ok(()),
        }
    }

    /// Submits an `Op` that ends sessions. Any format of the cluster can express it.
    pub(super) async fn submit_end_of_sessions(&self, op: Op) -> Result<()> {
        match self.log.submit(op).await? {
            Outcome::Ended(_) => Ok(()),
            // the admin's session has ended, or the right
            Outcome::Gone => Err(Error::NotSignedIn),
            other => Err(Error::Internal(format!(
                "unexpected outcome of ending sessions: {other:?}"
            ))),
        }
    }
}

#[cfg(test)]
mod tests;
