//! App sessions: the tab of an app with its sessions, its memory and its refused commands.

use serde::Serialize;
use sojourn_base::config::Member;
use sojourn_base::error::Result;
use sojourn_control::protocol::ClusterFinding;
use sojourn_identity::settings::AppView;
use sojourn_identity::{AppCounts, PrefixUsage};
use sojourn_web::WebContext;

use super::session_table::SessionTable;
use super::sessions::Outcome;
use super::store_overview::SessionCount;
use crate::admin::Admin;
use crate::cluster_overview::describe_cluster;

#[derive(Debug, Clone, Serialize)]
pub(super) struct AppSessions {
    outcome: Option<Outcome>,
    /// `None` before the node's first count.
    counts: Option<AppCounts>,
    age: Option<String>,
    used_bytes: u64,
    limit_bytes: u64,
    prefixes: Vec<PrefixUsage>,
    has_cache: bool,
    /// Whether an ID in its sessions means a user of Sojourn.
    has_sojourn_users: bool,
    /// What `sojourn status` says about it, such as its last refusal.
    findings: Vec<ClusterFinding>,
    table: SessionTable,
}

impl AppSessions {
    /// `href` is the URL of the tab.
    pub async fn load(
        context: &WebContext,
        admin: &Admin<'_>,
        app: &AppView,
        href: &str,
    ) -> Result<Self> {
        let identity = &context.identity;
        let table = SessionTable::load(context, admin, &app.name, href).await?;
        let census = identity.census.recent().await?;
        let today = identity.activity.calendar().now;
        let apps = identity.apps.list_apps().await?;
        let details = apps.iter().find(|details| details.name == app.name);
        let share = details.map_or(0, |details| details.share);
        let config = identity.config.snapshot();
        let configured = config.apps.iter().find(|other| other.name == app.name);
        let report = describe_cluster(context).await?;
        let mut findings: Vec<ClusterFinding> =
            report.problems.into_iter().chain(report.notes).collect();
        findings.retain(|finding| finding.app.as_ref() == Some(&app.name));
        Ok(Self {
            outcome: Outcome::find(&admin.request.parse_query()?)?,
            counts: census.as_ref().map(|census| census.counts_of(&app.name)),
            prefixes: census
                .as_ref()
                .and_then(|census| census.prefixes.get(&app.name).cloned())
                .unwrap_or_default(),
            age: census.and_then(|census| SessionCount::of(&census, today).age),
            used_bytes: details.map_or(0, |details| details.used_bytes),
            limit_bytes: config.sessions.memory_max.saturating_mul(share.into()) / 100,
            has_cache: configured.is_some_and(|app| app.connection.has_cache()),
            has_sojourn_users: !app.is_on(Member::AppRedis) || app.is_on(Member::AppSojournUsers),
            findings,
            table,
        })
    }
}
