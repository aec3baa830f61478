//! Admins: makes the leader refuse a change whose admin has lost their role.
//!
//! A permission is checked twice: when the request arrives, and by the leader when it decides the
//! change. So an admin who has just lost it changes nothing more. Likewise, support changes nobody
//! who has just got a role, and an app no account that is no longer plain.

pub(crate) mod role;

use std::sync::Arc;

use sojourn_base::error::Result;
use sojourn_store::decide::Op;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::{ChangeKind, State, UserChange};

use crate::User;
use crate::actor::{Actor, Reach};
use crate::audit::security_log::event::{AccountChange, Event};
use crate::permission::{
    Permission, has_role_error, is_privileged, not_admin_error, not_plain_error,
};
use crate::users::user_store::UserStore;
use crate::users::user_store::changes::check_user_outcome;

/// Ties changes, invitations and links to the role of the admin who made them.
pub struct Admins {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) users: Arc<UserStore>,
}

impl Admins {
    /// `op`, refused if its actor loses their session or role before the leader decides it.
    pub async fn guard_op(&self, actor: Actor<'_>, op: Op) -> Result<Op> {
        match actor {
            Actor::User(_) => Err(not_admin_error()),
            Actor::Admin(visitor, _) => {
                let (_, session) = visitor.require_signed_in()?;
                Ok(Op::IfSessionLive {
                    session: session.key.clone(),
                    op: Box::new(op),
                })
            }
            Actor::Token(owner) if actor.reach() == Reach::WithoutRole => {
                self.only_while_permitted(owner, Permission::Help, op).await
            }
            Actor::Token(owner) => self.only_while_admin(owner, op).await,
            Actor::App(_) | Actor::Operator | Actor::File | Actor::System | Actor::Earlier(_) => {
                Ok(op)
            }
        }
    }

    /// `op`, refused if this admin loses access or the right before the leader decides it.
    pub(crate) async fn only_while_admin(&self, admin: &User, op: Op) -> Result<Op> {
        self.only_while_permitted(admin, Permission::Manage, op)
            .await
    }

    async fn only_while_permitted(
        &self,
        user: &User,
        permission: Permission,
        op: Op,
    ) -> Result<Op> {
        let conditions = vec![self.find_permission_condition(&user.id, permission).await?];
        Ok(Op::When {
            conditions,
            op: Box::new(op),
            change: None,
        })
    }

    /// Checks that the actor may change the account with this id: it must be within their [`Reach`].
    ///
    /// # Errors
    /// `Forbidden`, `NotFound`.
    pub(crate) async fn check_target(&self, actor: Actor<'_>, user: &str) -> Result<()> {
        let backend = match actor.reach() {
            Reach::All => return Ok(()),
            Reach::WithoutRole => None,
            Reach::Plain(backend) => Some(backend),
        };
        // another node may have given the role just now
        self.log.refresh().await?;
        let account = self.users.load(user.to_owned()).await?;
        if let Some(backend) = backend {
            let links = self.users.provider_accounts_of(user).await?;
            if !account.is_plain_for(&backend.mark(), &backend.rights.user_groups, &links) {
                return Err(not_plain_error());
            }
        }
        if is_privileged(&account) {
            return Err(has_role_error());
        }
        Ok(())
    }

    /// `op`, which changes the account with this id, unless the actor may not change it.
    ///
    /// Every node checks that again when it applies the change. Sessions are revoked before that, so
    /// someone who gets a role at this very moment may still be signed out.
    pub(crate) async fn guard_target(&self, actor: Actor<'_>, user: &str, op: Op) -> Result<Op> {
        self.check_target(actor, user).await?;
        let user = user.to_owned();
        let require = match actor.reach() {
            Reach::All => return Ok(op),
            Reach::WithoutRole => UserChange::RequireNoRole { user },
            Reach::Plain(backend) => UserChange::RequirePlain {
                user,
                app: backend.mark(),
                groups: backend.rights.user_groups.clone(),
            },
        };
        Ok(match op {
            Op::ChangeUser { change, end } => {
                let change = UserChange::Together(vec![require, change]);
                Op::ChangeUser { change, end }
            }
            op => op,
        })
    }

    /// Submits a change of another person's account, and records it in their history as `kind`.
    pub(crate) async fn submit_change(
        &self,
        actor: Actor<'_>,
        op: Op,
        user: &str,
        change: AccountChange,
        kind: ChangeKind,
    ) -> Result<()> {
        let op = self.guard_target(actor, user, op).await?;
        self.submit_for_any_account(actor, op, user, change, kind)
            .await
    }

    /// Like [`Self::submit_change`], for a change that the actor may also make beyond their [`Reach`].
    pub(crate) async fn submit_for_any_account(
        &self,
        actor: Actor<'_>,
        op: Op,
        user: &str,
        change: AccountChange,
        kind: ChangeKind,
    ) -> Result<()> {
        let op = self.users.with_change_recorded(op, user, actor, kind);
        let op = self.guard_op(actor, op).await?;
        let event = Event::AccountChanged(actor, user, change);
        check_user_outcome(self.users.submit_user_change(op, event).await?)
    }
}
