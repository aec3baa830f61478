//! Planned route: the upstreams that a change would give an app, so that nodes can probe them first.
//!
//! The change passes all checks of a real one, and nothing is stored.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sojourn_base::config::{AppRole, Collection, Member, ProxyRoute, WebhookConfig};
use sojourn_base::error::Result;
use sojourn_base::random;

use super::Settings;
use super::apps::{AppChange, enter_app};
use crate::actor::Actor;

/// The proxy route that an app would have after a change. Nodes exchange it as JSON to probe the upstreams.
#[derive(Debug, Serialize, Deserialize)]
pub struct PlannedRoute {
    pub app: String,
    /// The revision of the settings that the change was checked against.
    pub revision: u64,
    /// The id of the node that the app's `via` names. Only that node would connect to the upstreams.
    pub site: Option<u64>,
    /// The app's `url` and its settings for the built-in proxy, such as `upstream`, by name.
    members: BTreeMap<String, Json>,
}

impl PlannedRoute {
    /// Builds the route that the built-in proxy would use; `None` if the app would have no upstream.
    pub fn to_route(&self) -> Option<ProxyRoute> {
        let mut route = ProxyRoute::from_table(|member| self.members.get(member.name()))?;
        if let Some(via) = &mut route.via {
            via.node = self.site;
        }
        Some(route)
    }
}

impl Settings {
    /// Checks an operator's change of an app, and returns the route that the app would get. Stores nothing.
    ///
    /// # Errors
    /// Those of [`Settings::change_app`].
    pub async fn plan_route(&self, change: &AppChange) -> Result<PlannedRoute> {
        self.log.refresh().await?;
        let before = self.settings_store.stored_settings();
        let mut draft = before.draft();
        let secret = random::token::<32>();
        let webhook_secret = WebhookConfig::new_secret();
        let entered = enter_app(change, &secret, &webhook_secret, &before, &mut draft)?;
        self.apply_and_check(Actor::Operator, &before, &mut draft, &entered)?;
        let mut members = BTreeMap::new();
        for key in Collection::Apps.of(&change.name).members() {
            let is_of_route = key.has_role(AppRole::Route) || key.member() == Some(Member::AppUrl);
            if is_of_route && let Some(value) = draft.values.plain(&key) {
                members.insert(key.field().to_owned(), value.clone());
            }
        }
        Ok(PlannedRoute {
            app: change.name.clone(),
            revision: before.record.revision,
            site: draft.record.via_nodes.get(&change.name).copied(),
            members,
        })
    }
}
