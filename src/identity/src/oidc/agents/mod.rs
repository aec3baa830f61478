//! Agents: lets AI agents use an MCP server behind the reverse proxy in a user's name.
//!
//! An agent is a public OAuth client that no operator has added. It introduces itself by its
//! `client_id`, which comes from a registration or names a metadata `document`. In `authorize`, the
//! user allows it one `resource`. Code, PKCE and refresh are those of all apps. Forward auth then
//! asks `access` about each token, and `allowed` lists and revokes the grants.
//!
//! # Decisions
//!
//! - **Registration stores nothing,** so anonymous requests never write to the log.
//! - **The grant belongs to no session,** because agents work for days. It lasts while the user's
//!   epoch does, and its use keeps no session alive.
//! - **One rule is one server.** A grant covers the path of the rule for its resource, because the
//!   SSE transport takes messages beside the URL that the agent names. The grant stores the URL that
//!   the user saw, and no later rule widens it.
//! - **Access rules apply as they are now.** If a rule loses `agents`, its grants stay and open
//!   nothing, like keys.
//! - **Removing a callback revokes its grants for good:** `back_channel` deletes them. Operators do
//!   that when they no longer trust who holds the tokens.

mod access;
mod allowed;
mod authorize;
mod client_id;
mod document;
mod prompt;
mod resource;

use std::sync::Arc;

pub use access::ValidAgent;
pub use allowed::AllowedAgent;
pub(super) use client_id::AgentId;
pub use client_id::AgentRegistration;
pub use prompt::{AgentPrompt, AgentRefusal};
pub use resource::AgentResource;
pub(super) use resource::{check_same_resource, name_service};
use serde_json::{Value, json};
use sojourn_access::AccessTarget;
use sojourn_base::config::{AgentCallbacks, Setting, ValueKey, Who};
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;

use crate::apps::Apps;
use crate::audit::recorder::Recorder;
use crate::audit::security_log::SecurityLog;
use crate::local::http_client::HttpClient;
use crate::local::live_config::LiveConfig;
use crate::local::sealed::Sealer;
use crate::settings_store::SettingsStore;
use crate::users::admins::Admins;
use crate::users::rate_limit::RateLimits;
use crate::users::user_store::UserStore;

/// Identifies agents, checks their tokens, and revokes them. `OAuth` issues their codes and tokens.
pub struct Agents {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) http_client: HttpClient,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) security_log: Arc<SecurityLog>,
    pub(crate) sealer: Arc<Sealer>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) rate_limits: Arc<RateLimits>,
    pub(crate) admins: Arc<Admins>,
    pub(crate) settings_store: Arc<SettingsStore>,
    pub(crate) apps: Arc<Apps>,
}

impl Agents {
    /// Whether any access rule accepts agents.
    pub fn are_offered(&self) -> bool {
        let rules = &self.config.load().access;
        rules.iter().any(|rule| rule.policy.admits(&Who::Agent))
    }

    /// Whether the rules for a request have `agents`.
    pub fn accepts_agents(&self, target: &AccessTarget<'_>) -> bool {
        let rules = &self.config.load().access_rules;
        rules.rule_on(target).accepts_agents()
    }

    /// The resource with this URL; `None` if it is malformed or accepts no agents.
    pub fn find_resource(&self, url: &str) -> Option<AgentResource> {
        let resource = AgentResource::parse(url)?;
        self.find_request(&resource)?;
        Some(resource)
    }

    /// A request to the resource that its rules accept from agents. MCP clients begin with `POST`.
    fn find_request<'r>(&self, resource: &'r AgentResource) -> Option<AccessTarget<'r>> {
        let mut requests = ["POST", "GET"]
            .into_iter()
            .filter_map(|method| resource.request(method));
        requests.find(|request| self.accepts_agents(request))
    }

    /// The URL at which the rules for a resource begin, if that is above the resource.
    fn find_server(&self, resource: &AgentResource) -> Option<AgentResource> {
        let request = self.find_request(resource)?;
        let settings = self.config.load();
        let ruling = settings.access_rules.rule_on(&request);
        let depths = ruling
            .rules()
            .map(|rule| rule.target.path.matches('/').count());
        resource.ancestor(depths.max()?)
    }

    /// `agents.callbacks` in the state of this node. The settings in effect follow it a moment later,
    /// and a grant must not be removed because of an older list.
    pub(super) fn stored_callbacks(&self) -> AgentCallbacks {
        let stored = self.settings_store.stored_settings();
        if !stored.is_in_cluster() {
            return self.config.load().agents.callbacks.clone();
        }
        let listed = stored
            .values
            .texts(&ValueKey::Setting(Setting::AgentsCallbacks));
        AgentCallbacks(listed.into_iter().flatten().map(str::to_owned).collect())
    }

    /// The protected resource metadata of a URL (RFC 9728); `None` if it accepts no agents.
    pub fn resource_metadata(&self, url: &str) -> Option<Value> {
        self.find_resource(url)?;
        Some(json!({
            // clients compare it with the URL that they have called, so it is not normalized
            "resource": url,
            "authorization_servers": [self.config.load().public_url.to_string()],
            "bearer_methods_supported": ["header"],
        }))
    }
}
