//! Administration: what admins and operators see of accounts, and do to them.
//!
//! The methods here check the permission of an [`Actor`]; `operator` has those that only commands
//! reach. The leader checks again that an admin still has the role ([`Admins`]).
//!
//! One admin always remains: admins cannot take away their
//! own access here, and an admin who loses the role also loses all sessions in the same log entry.
//! So if two admins remove each other at the same time, the second request is refused. Only
//! operators can remove the last admin.

pub(crate) mod action;
pub(crate) mod bulk;
pub(crate) mod creation;
mod expired;
pub mod operator;
pub(crate) mod search;
mod tokens;
mod uninvited;

use std::sync::Arc;

use parking_lot::Mutex;
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;
use sojourn_passwords::HashPool;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{AccountStatus, ChangeKind, LinkUse, UserChange, UserRow};

use crate::User;
use crate::account_changes::account_view::{AccountOverview, AccountView};
use crate::account_changes::accounts::Accounts;
use crate::account_changes::administration::action::AdminAction;
use crate::account_changes::administration::operator::check_is_enabled;
use crate::account_changes::invitations::Invitations;
use crate::account_changes::one_time_link::OneTimeLink;
use crate::actor::{Actor, Reach};
use crate::audit::recorder::Recorder;
use crate::audit::security_log::event::{AccountChange, Event};
use crate::authentication::factors::{Credentials, Factors};
use crate::authentication::providers::Providers;
use crate::email::outbox::{MailKind, Outbox};
use crate::ldap::Ldap;
use crate::local::live_config::LiveConfig;
use crate::permission::Permission;
use crate::sessions::Sessions;
use crate::tokens::access_tokens::AccessTokens;
use crate::users::admins::Admins;
use crate::users::email_address::normalize_email;
use crate::users::group_names::normalize_groups;
use crate::users::index::UserIndex;
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::{address_taken_error, all_sessions_of, check_user_outcome};
use crate::users::user_store::replaceable::is_replaceable;
use crate::users::username::normalize_username;

/// One page of accounts.
#[derive(Debug, Default)]
pub struct AccountSearchResult {
    pub users: Vec<AccountView>,
    /// The address after which the next page starts, if there are more accounts.
    pub next_after: Option<String>,
}

/// What admins and operators do with the accounts of others.
pub struct Administration {
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) hash_pool: Arc<HashPool>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) user_index: Arc<UserIndex>,
    pub(crate) last_uninvited: Mutex<Option<uninvited::UninvitedCount>>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) sessions: Arc<Sessions>,
    pub(crate) outbox: Arc<Outbox>,
    pub(crate) ldap: Arc<Ldap>,
    pub(crate) tokens: Arc<AccessTokens>,
    pub(crate) factors: Arc<Factors>,
    pub(crate) providers: Arc<Providers>,
    pub(crate) invitations: Arc<Invitations>,
    pub(crate) accounts: Arc<Accounts>,
}

impl Administration {
    /// The first `limit` of these rows as a page. A further row means that there is another page.
    async fn to_search_result(
        &self,
        mut rows: Vec<UserRow>,
        limit: u32,
    ) -> Result<AccountSearchResult> {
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
    /// As for [`Actor::require`]; `NotFound`; `Conflict` if an imported id is the address
    /// of another account.
    pub async fn find_account_id<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        name: &str,
    ) -> Result<String> {
        actor.into().require(Permission::LookUp, self.log.now())?;
        let by_id = self.users.find_by_id(name.to_owned()).await?;
        let by_address = match normalize_email(name).or_else(|_| normalize_username(name)) {
            Ok(login) => self.users.find_by_login(login).await?,
            Err(_) => None,
        };
        match (by_id, by_address) {
            (Some(row), Some(other)) if row.user.id != other.user.id => {
                Err(Error::Conflict(text!("refusal-user-ambiguous")))
            }
            (Some(row), _) | (None, Some(row)) => Ok(row.user.id.clone()),
            (None, None) => Err(Error::NotFound(ObjectKind::User)),
        }
    }

    /// The account with this id, without its factors and its sessions.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `NotFound`.
    pub async fn look_up_account(&self, actor: Actor<'_>, id: &str) -> Result<AccountView> {
        actor.require(Permission::LookUp, self.log.now())?;
        Ok(AccountView::of_user(&self.require_user(id).await?.user, ""))
    }

    /// The account with this id, its factors and its sessions.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `NotFound`.
    pub async fn show_account<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
    ) -> Result<AccountOverview> {
        actor
            .into()
            .require(Permission::ReadPeople, self.log.now())?;
        self.describe_account(&*self.require_user(id).await?).await
    }

    /// Applies an action to the account with this id. Admins cannot take away their own access.
    ///
    /// # Errors
    /// As for [`Actor::require`] and [`Visitor::require_recent_authentication`]; `NotFound`;
    /// `Conflict`.
    pub async fn change_account_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
        what: AdminAction,
    ) -> Result<()> {
        let actor = actor.into();
        let permission = match actor.backend() {
            Some(_) => what.app_permission(),
            None => what.permission(),
        };
        actor.require(permission, self.log.now())?;
        if what.takes_access() && actor.user().is_some_and(|admin| admin.id == id) {
            return Err(own_account_error());
        }
        let row = self.require_user(id).await?;
        self.apply_action(actor, &row.user, what).await
    }

    /// Replaces the groups of the account with this id.
    ///
    /// # Errors
    /// As for [`Administration::change_account_as_admin`]; `Invalid` for a malformed group name or too
    /// many groups.
    pub async fn set_groups_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
        groups: Vec<String>,
    ) -> Result<()> {
        let actor = actor.into();
        actor.require(Permission::Manage, self.log.now())?;
        let change = UserChange::SetGroups {
            user: id.to_owned(),
            groups: normalize_groups(groups)?,
        };
        let op = Op::ChangeUser { change, end: None };
        self.admins
            .submit_change(
                actor,
                op,
                id,
                AccountChange::SetGroups,
                ChangeKind::SetGroups,
            )
            .await
    }

    /// Corrects the address of the account with this id, and ends its sessions and mailed links.
    /// `is_verified`: the admin confirms that the new address is the user's.
    ///
    /// # Errors
    /// As for [`Administration::change_account_as_admin`]; `Invalid`; `Conflict` if the address is taken.
    pub async fn set_email_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
        email: &str,
        is_verified: bool,
    ) -> Result<()> {
        let actor = actor.into();
        actor.require(Permission::Manage, self.log.now())?;
        if actor.user().is_some_and(|admin| admin.id == id) {
            return Err(own_account_error());
        }
        let email = normalize_email(email)?;
        self.log.refresh().await?;
        let old = self.require_user(id).await?.user.clone();
        self.ldap.check_is_local(id).await?;
        // SQLite would refuse it only after the sessions have ended
        if self.users.find_by_email(email.clone()).await?.is_some() {
            return Err(address_taken_error());
        }
        self.invitations.end_invitations(&old.email).await?;
        let set_email = UserChange::SetEmail {
            user: old.id.clone(),
            email: email.clone(),
        };
        let set_status = UserChange::SetStatus {
            user: old.id.clone(),
            status: AccountStatus {
                verified: Some(is_verified),
                ..AccountStatus::default()
            },
        };
        let op = Op::ChangeUser {
            change: UserChange::Together(vec![set_email, set_status]),
            end: all_sessions_of(old.id.clone()),
        };
        self.admins
            .submit_change(actor, op, id, AccountChange::SetEmail, ChangeKind::SetEmail)
            .await?;
        self.accounts.report_new_email(&old, &email).await
    }

    /// Ends one session of the account with this id.
    ///
    /// # Errors
    /// As for [`Administration::change_account_as_admin`]; `NotFound` if the account has no such session.
    pub async fn end_session_as_admin<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
        handle: &str,
    ) -> Result<()> {
        let actor = actor.into();
        actor.require(Permission::Help, self.log.now())?;
        self.admins.check_target(actor, id).await?;
        let row = self.require_user(id).await?;
        let session = self
            .sessions
            .live_sessions_of(&row.user)
            .into_iter()
            .find(|session| session.handle() == handle);
        let session = session.ok_or(Error::NotFound(ObjectKind::Session))?;
        let op = Op::RevokeSessions(vec![session.key]);
        let op = self
            .users
            .with_change_recorded(op, id, actor, ChangeKind::EndedSession);
        let op = self.admins.guard_op(actor, op).await?;
        let event = Event::AccountChanged(actor, id, AccountChange::EndSession);
        self.users.submit_end_of_sessions(op, Some(event)).await?;
        Event::SessionRevoked {
            user: &row.user.id,
            handle,
        }
        .log();
        Ok(())
    }

    /// Applies an action to the account with this address, for an operator.
    ///
    /// # Errors
    /// `NotFound`, `Invalid`.
    pub async fn change_account(&self, address: &str, what: AdminAction) -> Result<()> {
        let row = self.users.require_account(address).await?;
        self.apply_action(Actor::Operator, &row.user, what).await
    }

    /// Applies an action to this user. The caller has checked the permission.
    pub(crate) async fn apply_action(
        &self,
        actor: Actor<'_>,
        user: &User,
        what: AdminAction,
    ) -> Result<()> {
        let current;
        let mut user = user;
        if let AdminAction::SetRole(role) = what {
            // the present role decides whether sessions are revoked
            self.log.refresh().await?;
            current = self.require_user(&user.id).await?;
            user = &current.user;
            if !Permission::Manage.is_held_by(user) && user.role == role {
                return Ok(());
            }
        }
        let op = UserStore::with_id_reserved(what.to_op(actor, user));
        let mut op = self.admins.guard_target(actor, &user.id, op).await?;
        // an admin can invite the owner of a replaceable account, also with a role or groups
        if actor.backend().is_some()
            && is_replaceable(user)
            && matches!(what, AdminAction::Disable | AdminAction::Delete)
        {
            self.check_is_not_invited(&user.email).await?;
        }
        if what == AdminAction::Delete {
            self.ldap.check_may_delete(&user.id).await?;
        }
        if let Some(kind) = what.kind() {
            op = self.users.with_change_recorded(op, &user.id, actor, kind);
        }
        let op = self.admins.guard_op(actor, op).await?;
        let event = Event::AccountChanged(actor, &user.id, AccountChange::Action(what));
        let notice = self.submit_action(user, what, op, event).await?;
        if what == AdminAction::ResetFactors {
            let revoked = self.revoke_all_tokens(actor, &user.id).await;
            revoked.map_err(Error::after_earlier_write)?;
        }
        self.complete_action(user, what, notice).await
    }

    /// Mails the user a link that sets a new password. Returns the link if mail is off: the admin
    /// hands it over, and it ends with the admin's role. Support never gets a link.
    ///
    /// # Errors
    /// As for [`Administration::change_account_as_admin`]; `Conflict` if the account is disabled;
    /// `RateLimited`.
    pub async fn send_recovery_link<'a>(
        &self,
        actor: impl Into<Actor<'a>>,
        id: &str,
    ) -> Result<Option<OneTimeLink>> {
        let actor = actor.into();
        actor.require(Permission::Help, self.log.now())?;
        self.admins.check_target(actor, id).await?;
        let row = self.require_user(id).await?;
        let user = &row.user;
        check_is_enabled(user)?;
        self.ldap.check_is_local(id).await?;
        let change = AccountChange::SendRecoveryLink;
        if self.outbox.is_enabled() {
            self.outbox.queue_recovery_as_admin(actor, user).await?;
            Event::AccountChanged(actor, id, change).log();
            return Ok(None);
        }
        if actor.reach() != Reach::All {
            return Err(Error::Forbidden(text!("refusal-recovery-needs-mail")));
        }
        let role = actor.user().map(|admin| self.admins.admin_role(admin));
        let usage = LinkUse::SetPassword(user.id.clone());
        let new = self.accounts.new_link(usage, role.as_ref());
        let op = Op::ChangeUser {
            change: new.change,
            end: None,
        };
        self.admins
            .submit_change(actor, op, id, change, ChangeKind::MadeLink)
            .await?;
        Ok(Some(new.link))
    }

    async fn require_user(&self, id: &str) -> Result<Arc<UserRow>> {
        self.users
            .find_by_id(id.to_owned())
            .await?
            .ok_or(Error::NotFound(ObjectKind::User))
    }

    /// Submits the `Op` of an action. Returns the notice that the user should get.
    /// [`Self::complete_action`] does the rest. `user` is from before the change.
    async fn submit_action(
        &self,
        user: &User,
        what: AdminAction,
        op: Op,
        event: Event<'_>,
    ) -> Result<Option<Notice>> {
        if what == AdminAction::EndSessions {
            self.users.submit_end_of_sessions(op, Some(event)).await?;
            return Ok(None);
        }
        // nothing is taken away, so no session has to end
        if what == AdminAction::RemoveAdmin && !self.is_admin_now(&user.id).await? {
            event.log();
            return Ok(None);
        }
        // an invitation replaces an account that nobody has approved, and would work again after `enable`
        let disables_invited = what == AdminAction::Disable && is_replaceable(user);
        if what == AdminAction::Delete || disables_invited {
            self.invitations.end_invitations(&user.email).await?;
        }
        let notice = match what {
            AdminAction::Approve | AdminAction::ApproveAndVerify if !user.approved => {
                Some(Notice::Approved)
            }
            AdminAction::ResetFactors | AdminAction::ResetFactorsKeepingTokens
                if self.users.has_confirmed_device(&user.id).await? =>
            {
                Some(Notice::FactorsReset(
                    self.factors.read_credentials(user).await?,
                ))
            }
            _ => None,
        };
        check_user_outcome(self.users.submit_user_change(op, event).await?)?;
        Ok(notice)
    }

    /// Whether the user is an admin, also if another node has just changed that.
    async fn is_admin_now(&self, id: &str) -> Result<bool> {
        self.log.refresh().await?;
        Ok(Permission::Manage.is_held_by(&self.require_user(id).await?.user))
    }

    /// Does what follows from an action that has taken effect. `user` is from before it.
    async fn complete_action(
        &self,
        user: &User,
        what: AdminAction,
        notice: Option<Notice>,
    ) -> Result<()> {
        if matches!(
            what,
            AdminAction::Approve
                | AdminAction::ApproveAndVerify
                | AdminAction::MakeAdmin
                | AdminAction::SetRole(Some(_))
        ) {
            self.sessions.update_passports_of(&user.id).await;
        }
        // also if the right was taken away before, but this failed then
        if what == AdminAction::RemoveAdmin
            || Permission::Manage.is_held_by(user) && what.ends_admin_role()
        {
            match self.admins.end_admin_role(&user.id).await {
                // what the admin gave has ended with the account
                Err(error) if what == AdminAction::Delete => {
                    tracing::warn!(user = user.id, %error, "could not end the role of a deleted admin");
                }
                ended => ended.map_err(Error::after_earlier_write)?,
            }
        }
        match notice {
            Some(Notice::Approved) => {
                self.outbox
                    .queue_mail(MailKind::Approved, &user.email, Some(&user.id))
                    .await?;
            }
            Some(Notice::FactorsReset(before)) => {
                self.factors
                    .report_removals(MailKind::FactorRemoved, user, &before)
                    .await;
            }
            None => {}
        }
        Ok(())
    }
}

/// What a user is told after an action.
enum Notice {
    Approved,
    /// With the credentials from before.
    FactorsReset(Credentials),
}

fn own_account_error() -> Error {
    Error::Conflict(text!("refusal-own-account"))
}

#[cfg(test)]
mod tests;
