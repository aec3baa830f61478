//! Access: whether an agent's grant is valid, for forward auth and for the token endpoint.
//!
//! Forward auth asks with each request, so one for the resource itself copies little and builds no
//! rules.

use std::net::IpAddr;
use std::sync::Arc;

use sojourn_access::{AccessTarget, Credential, Fit, Routing, ServiceRequest, split_web_uri};
use sojourn_base::config::Who;
use sojourn_base::error::Result;
use sojourn_store::state::{Key, codec};

use super::{AgentResource, Agents};
use crate::User;
use crate::audit::security_log::event::{AgentGrant, Event};
use crate::local::live_config::ActiveSettings;
use crate::oidc::grant::Grant;
use crate::oidc::token_format::{AccessToken, AccessTokenKind};
use crate::tokens::keys::find_obstacle;

/// An agent with a valid token. The access rules still decide about each request.
pub struct ValidAgent {
    pub user: Arc<User>,
    pub credential: Credential<'static>,
    pub client_id: String,
    pub handle: String,
    name: String,
    resource: AgentResource,
    /// As in [`Grant::server`].
    server: Option<AgentResource>,
    /// Their rules and routes tell one server from another.
    settings: Arc<ActiveSettings>,
}

impl ValidAgent {
    /// Several servers can share a host, so every request that it does not cover is for another service.
    pub fn fit(&self, request: &ServiceRequest<'_>) -> Fit {
        if request.targets().all(|target| self.covers(target)) {
            Fit::Covered
        } else {
            Fit::OtherService
        }
    }

    /// Whether the user has allowed it for this request, however the service reads its path.
    ///
    /// With the resource `/sse` and a rule for the whole host, that includes `/messages`, but no
    /// path that has a rule or an upstream of its own.
    fn covers(&self, target: &AccessTarget<'_>) -> bool {
        if self.resource.is_target_of(target) {
            return true;
        }
        let own_path = split_web_uri(self.resource.url()).map(|(_, path)| path);
        let Some(own_request) = own_path.and_then(|path| target.with_path(path).ok()) else {
            return false;
        };
        let routes = &self.settings.routes;
        if let Routing::App(own) = routes.find(&own_request)
            && let Routing::App(asked) = routes.find(target)
            && own.name != asked.name
        {
            return false;
        }
        let rules = &self.settings.access_rules;
        let own_ruling = rules.rule_on(&own_request);
        let ruling = rules.rule_on(target);
        let mut other_rules = ruling.rules().filter(|rule| {
            own_ruling
                .rules()
                .all(|own| own.target.path != rule.target.path)
        });
        if self.resource.covers(target) {
            // a rule without `agents` has no server, and refuses the agent itself
            return !other_rules.any(|rule| rule.policy.admits(&Who::Agent));
        }
        other_rules.next().is_none() && self.server.as_ref().is_some_and(|it| it.covers(target))
    }
}

impl Grant {
    fn agent_credential(&self) -> Credential<'static> {
        let has_two_factors = self.authentication.has_two_factors();
        Credential::Agent { has_two_factors }
    }
}

impl Agents {
    /// The agent with this access token; `None` if the token is forged, revoked or expired.
    ///
    /// # Errors
    /// `Unavailable` if this node cannot confirm that its data is current.
    pub async fn find_agent(&self, token: &str) -> Result<Option<ValidAgent>> {
        let find = |id: String| async move {
            let key = Key::grant(&id);
            self.log
                .read_fresh_or_stale(|| self.lookup_agent(&key))
                .await
        };
        let found = AccessToken::read_with_grant(&self.sealer, AccessTokenKind::Agent, token, find);
        Ok(found.await?.map(|(_, agent)| agent))
    }

    async fn lookup_agent(&self, key: &Key) -> Result<Option<ValidAgent>> {
        let entry = self.state.live_entry(key, self.log.now());
        let grant = entry.and_then(|entry| codec::decode::<Grant>(entry.value()).ok());
        let Some(grant) = grant.filter(|grant| self.is_valid(grant)) else {
            return Ok(None);
        };
        let user = grant
            .find_user(&self.users, &self.config, grant.authentication)
            .await?;
        Ok(user.map(|user| ValidAgent {
            user,
            credential: grant.agent_credential(),
            handle: grant.handle(),
            client_id: grant.app,
            name: grant.agent_name,
            resource: AgentResource(grant.resource),
            server: (!grant.server.is_empty()).then_some(AgentResource(grant.server)),
            settings: self.config.active.load_full(),
        }))
    }

    /// Whether this is an agent's grant that is not revoked.
    pub(super) fn is_valid(&self, grant: &Grant) -> bool {
        let callbacks = &self.config.load().agents.callbacks;
        grant.is_of_agent()
            && grant.is_valid_offline(&self.state.current().entries)
            && callbacks.allows(&grant.redirect_uri)
    }

    /// Whether an agent may get tokens. `networks` apply when it uses them.
    pub(in crate::oidc) fn may_get_tokens(&self, grant: &Grant, user: &User) -> bool {
        let resource = AgentResource(grant.resource.clone());
        let rules = &self.config.load().access_rules;
        let is_open = |request: AccessTarget<'_>| {
            find_obstacle(rules, &request, user, grant.agent_credential()).is_none()
        };
        self.is_valid(grant) && self.find_request(&resource).is_some_and(is_open)
    }

    /// Records that an agent has used the service that has `page`, once a day.
    pub fn note_use(&self, agent: &ValidAgent, page: &AccessTarget<'_>, address: IpAddr) {
        let host = page.host();
        let grant = AgentGrant {
            user: &agent.user.id,
            handle: &agent.handle,
            name: &agent.name,
            host,
        };
        let event = Event::AgentUsed(grant, address);
        self.recorder.note_first_use_at(&agent.handle, page, event);
    }
}
