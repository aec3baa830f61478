//! Allowed agents: lists the agents of a user, and revokes them, for that user and for admins.

use std::cmp::Reverse;

use sojourn_access::is_on_device;
use sojourn_base::clock::Millis;
use sojourn_base::error::{Error, Result};
use sojourn_base::{hex, limits};
use sojourn_store::decide::{Op, Outcome};

use super::{Agents, name_service};
use crate::Visitor;
use crate::actor::Actor;
use crate::audit::security_log::event::{AgentGrant, Event};
use crate::oidc::OAuth;
use crate::oidc::app_access::redirect_host;
use crate::oidc::grant::{Grant, StoredGrant};
use crate::permission::Permission;

/// How often a revocation is tried while the agent refreshes its token.
const TRIES_MAX: usize = 16;

/// An agent that a user has allowed.
#[derive(Debug, Clone)]
pub struct AllowedAgent {
    /// Names the grant in forms and logs.
    pub handle: String,
    /// What the agent calls itself; may be empty.
    pub name: String,
    /// The URL that the user has allowed.
    pub resource: String,
    /// The host of its callback; `None` for a program on the user's device.
    pub host: Option<String>,
    pub allowed_at: Millis,
}

impl Grant {
    /// Names the grant in pages and logs. Its id would not do: a wrong refresh token with that id
    /// revokes the grant.
    pub(in crate::oidc) fn handle(&self) -> String {
        hex::encode(&self.code_digest[..8])
    }
}

impl Agents {
    /// The visitor's agents, newest first.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`]; `Unavailable` if the leader cannot be reached.
    pub async fn list_own(&self, visitor: &Visitor) -> Result<Vec<AllowedAgent>> {
        let (user, _) = visitor.require_account_cookie()?;
        self.log.refresh().await?;
        Ok(self.list_agents(&user.id))
    }

    /// The agents of the user with this id in the state of this node, newest first.
    ///
    /// # Errors
    /// As for [`Actor::require`].
    pub fn list_as_admin(&self, actor: Actor<'_>, user: &str) -> Result<Vec<AllowedAgent>> {
        actor.require(Permission::ReadPeople, self.log.now())?;
        Ok(self.list_agents(user))
    }

    fn list_agents(&self, user: &str) -> Vec<AllowedAgent> {
        let mut grants = StoredGrant::all_of(&self.state, user, self.log.now());
        grants.retain(|stored| self.is_valid(&stored.grant));
        grants.sort_by_key(|stored| Reverse(stored.grant.created_at));
        let describe = |StoredGrant { grant, .. }| AllowedAgent {
            handle: grant.handle(),
            host: (!is_on_device(&grant.redirect_uri))
                .then(|| redirect_host(&grant.redirect_uri).to_owned()),
            allowed_at: self.log.to_date(grant.created_at),
            resource: grant.allowed_url().to_owned(),
            name: grant.agent_name,
        };
        grants.into_iter().map(describe).collect()
    }

    /// Revokes one of the visitor's agents. An unknown handle is no error.
    ///
    /// # Errors
    /// As for [`Visitor::require_account_cookie`], and those of the log.
    pub async fn revoke_own(&self, visitor: &Visitor, handle: &str) -> Result<()> {
        let (user, _) = visitor.require_account_cookie()?;
        self.revoke_agent(Actor::User(user), &user.id, handle).await
    }

    /// Revokes an agent of the user with this id. An unknown handle is no error.
    ///
    /// # Errors
    /// As for [`Actor::require`]; `Forbidden` if support staff name a user with a role.
    pub async fn revoke_as_admin(&self, actor: Actor<'_>, user: &str, handle: &str) -> Result<()> {
        actor.require(Permission::Help, self.log.now())?;
        self.admins.check_target(actor, user).await?;
        self.revoke_agent(actor, user, handle).await
    }

    /// Revokes a grant because of a request by one of its user's agents, which acts for that user.
    pub(in crate::oidc) async fn revoke_for_user(&self, grant: &Grant) -> Result<()> {
        self.log.refresh().await?;
        // the grants of a deleted account are no longer valid
        let Some(row) = self.users.find_by_id(grant.user.clone()).await? else {
            return Ok(());
        };
        self.revoke_agent(Actor::User(&row.user), &grant.user, &grant.handle())
            .await
    }

    async fn revoke_agent(&self, actor: Actor<'_>, user: &str, handle: &str) -> Result<()> {
        for _ in 0..TRIES_MAX {
            self.log.refresh().await?;
            let mut grants = StoredGrant::all_of(&self.state, user, self.log.now()).into_iter();
            let found = grants.find(|it| it.grant.is_of_agent() && it.grant.handle() == handle);
            let Some(StoredGrant {
                id, value, grant, ..
            }) = found
            else {
                return Ok(());
            };
            let mut op = Op::PutGrant {
                id,
                expected: Some(value),
                value: None,
                ttl_ms: 0,
            };
            if actor.admin().is_some() {
                op = self.admins.guard_op(actor, op).await?;
            }
            let revoked = AgentGrant {
                user,
                handle,
                name: &grant.agent_name,
                host: &name_service(&grant.app, &grant.resource),
            };
            let event = Event::AgentRevoked(revoked, actor);
            if self.log.submit(self.recorder.with_event(op, event)).await? == Outcome::Done {
                event.log();
                return Ok(());
            }
        }
        let why = "the agent refreshes its token at the same time";
        Err(Error::Unavailable(why.into()))
    }
}

impl OAuth {
    /// Removes the grants that the user's agents have not refreshed for the longest time, if there
    /// are too many beside a new one. All agents count together, because client IDs are free.
    pub(in crate::oidc) async fn drop_excess_agents(&self, new: &StoredGrant) -> Result<()> {
        let mut others = self.grants_of(&new.grant.user);
        others.retain(|other| other.grant.is_of_agent() && other.id != new.id);
        others.sort_by_key(|other| Reverse(other.grant.refreshed_at));
        for other in others.iter().skip(limits::openid::AGENTS_PER_USER_MAX - 1) {
            self.agents.revoke_for_user(&other.grant).await?;
        }
        Ok(())
    }
}
