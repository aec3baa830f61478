//! Purpose: whether the apps use the cluster as a session store, for sign-in, or for both.

use sojourn_base::error::Result;
use sojourn_identity::AppDetails;
use sojourn_identity::activity::{ActivityKind, Totals};
use sojourn_web::WebContext;

#[derive(Debug, Clone)]
pub(super) struct Purpose {
    /// The first app at the Redis port.
    pub store_app: Option<String>,
    pub has_keys: bool,
    /// The first app that people open with their account.
    pub sign_in_app: Option<String>,
    /// Whether an app shares Sojourn's sign-in through the Redis port, which records no visit.
    pub shares_sign_in: bool,
    pub has_visits: bool,
}

impl Purpose {
    pub async fn load(context: &WebContext, totals: &Totals) -> Result<Self> {
        let mut store_apps = context.identity.apps.list_apps().await?;
        store_apps.retain(AppDetails::uses_redis);
        let sharing = store_apps
            .iter()
            .find(|app| app.sees_sessions || app.may_sign_in);
        let config = context.identity.config.snapshot();
        let protected = config.apps.iter().find(|app| {
            let is_behind_proxy = app.route.is_some() || !app.connection.is_direct();
            is_behind_proxy || app.connection.signs_people_in()
        });
        let sign_in_app = protected.map(|app| &app.name);
        Ok(Self {
            store_app: store_apps.first().map(|app| app.name.clone()),
            has_keys: store_apps.iter().any(|app| app.used_bytes > 0),
            sign_in_app: sign_in_app.or(sharing.map(|app| &app.name)).cloned(),
            shares_sign_in: sharing.is_some(),
            has_visits: totals.oldest[ActivityKind::Visits as usize].is_some(),
        })
    }

    /// Access rules can protect a host that has no app, so a visit is enough.
    pub fn has_sign_in(&self) -> bool {
        self.sign_in_app.is_some() || self.has_visits
    }

    pub fn is_only_store(&self) -> bool {
        self.store_app.is_some() && !self.has_sign_in()
    }
}
