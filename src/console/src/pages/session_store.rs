//! Session store: how many sessions there are, and how much of its share each app uses.

use std::cmp::Reverse;

use serde::Serialize;
use sojourn_base::error::Result;
use sojourn_identity::AppDetails;
use sojourn_identity::apps::UnownedKeys;
use sojourn_web::WebContext;

use super::app_try::app_href;
use super::setting_words::app_title;
use super::store_overview::SessionCount;

#[derive(Debug, Clone, Serialize)]
pub(super) struct SessionStore {
    /// On this node; `None` before its first count. The other nodes report their last one.
    count: Option<SessionCount>,
    /// Of each node.
    limit_bytes: u64,
    /// The apps at the Redis port, the largest first.
    apps: Vec<AppMemory>,
    unowned: UnownedKeys,
}

#[derive(Debug, Clone, Serialize)]
struct AppMemory {
    title: String,
    href: String,
    prefixes: String,
    used_bytes: u64,
    cached_bytes: u64,
    limit_bytes: u64,
}

impl SessionStore {
    pub async fn load(context: &WebContext) -> Result<Self> {
        let identity = &context.identity;
        let config = identity.config.snapshot();
        let mut apps = identity.apps.list_apps().await?;
        apps.retain(AppDetails::uses_redis);
        apps.sort_by_key(|app| Reverse(app.used_bytes));
        let apps = apps.iter().map(|app| AppMemory {
            title: app_title(&config, &app.name).to_owned(),
            href: app_href(&app.name),
            prefixes: app.prefix_list(),
            used_bytes: app.used_bytes,
            cached_bytes: identity.apps.cached_bytes(&app.name),
            limit_bytes: config.sessions.memory_max.saturating_mul(app.share.into()) / 100,
        });
        let apps = apps.collect();
        let census = identity.census.recent().await?;
        let today = identity.activity.calendar().now;
        Ok(Self {
            count: census.map(|census| SessionCount::of(&census, today)),
            limit_bytes: config.sessions.memory_max,
            apps,
            unowned: identity.apps.describe_unowned_keys(),
        })
    }
}
