//! Open apps: the OIDC apps in which a user may stay signed in after their sessions are revoked.
//!
//! An app without a logout URL is not notified, and its own session can outlive ours and the grant.
//! So the audit log says which of these apps the user has opened, and the grants add the visits that
//! it has not recorded yet. If the audit log cannot tell, every such app is named.
//! The exception is an app whose sessions name users of Sojourn, because these are revoked with the user's own.
//! If Sojourn cannot read some of them, that app is named, whether it uses OIDC or not.
//!
//! After a restore, the visits since the backup are unknown. An app with a logout URL then gets a token without a
//! session's ID, which some accept and ignore, as mod_auth_openidc 2.4.12 does. So every app is named.

use std::collections::HashSet;
use std::sync::Arc;

use sojourn_access::AccessTarget;
use sojourn_base::clock::Millis;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;
use sojourn_store::state::sqlite::activity::{Action, ActivityFilter, ActivityKind};

use super::client::OauthApp;
use super::grant::StoredGrant;
use super::restored_grants::is_recently_restored;
use crate::audit::recorder::dropped::DroppedEvents;
use crate::audit::recorder::{Recorder, find_expiry};
use crate::ldap::LdapReport;
use crate::local::access_control::AccessControl;
use crate::local::live_config::LiveConfig;
use crate::session_directory::SessionDirectory;
use crate::users::user_store::UserStore;
use crate::{AccountImportReport, RowResult};

/// How far back the audit log must be complete before a missing visit rules an app out.
const HISTORY_MS_MIN: Millis = 30 * 86_400_000;

/// Names the apps in which a revocation may not sign a user out.
pub struct OpenApps {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) access: Arc<AccessControl>,
    pub(crate) recorder: Arc<Recorder>,
    pub(crate) users: Arc<UserStore>,
    pub(crate) session_directory: Arc<SessionDirectory>,
}

impl OpenApps {
    /// The sorted names of all apps that [`Self::find_open_apps`] can return.
    pub fn list_possibly_open_apps(&self) -> Vec<String> {
        let mut names = self.list_unnotified_apps();
        names.extend(self.session_directory.list_apps_with_unreadable_accounts());
        names.sort_unstable();
        names.dedup();
        names
    }

    /// The apps with sessions of their own that a revocation may not reach. A device has only tokens.
    fn list_unnotified_apps(&self) -> Vec<String> {
        let is_restored = is_recently_restored(&self.state, self.log.now());
        let records = self.state.generation().entries.apps();
        let apps = records.into_iter().filter_map(OauthApp::new);
        apps.filter(|app| !app.client.redirect_uris.is_empty())
            .filter(|app| app.client.logout_uri.is_empty() || is_restored)
            .filter(|app| !self.is_closed_by_proxy(app))
            .map(|app| app.name)
            .collect()
    }

    /// Whether the app is behind the built-in proxy, and that lets nobody in who is not signed in to Sojourn.
    fn is_closed_by_proxy(&self, app: &OauthApp) -> bool {
        let config = self.config.snapshot();
        let mut proxied = config.proxied_apps();
        let Some((_, route)) = proxied.find(|(other, _)| other.name == app.name) else {
            return false;
        };
        let base = format!("{}{}/", route.origin, route.path);
        let mut callbacks = app.client.redirect_uris.iter();
        let has_no_other_url = callbacks.all(|callback| callback.starts_with(&base));
        let rule_paths = config.access.iter().map(|rule| &rule.target.path);
        let mut paths = rule_paths.chain([&route.path]);
        let is_closed = |path: &String| {
            let url = format!("{}{path}/", route.origin);
            AccessTarget::of_url(&url).is_ok_and(|page| !self.access.admits_strangers(&page))
        };
        has_no_other_url && paths.all(|path| !path.starts_with(&route.path) || is_closed(path))
    }

    /// The apps in which any of the users with these ids may have a session that Sojourn cannot revoke.
    ///
    /// It cannot fail, so it never keeps an account from being disabled. The caller checks that the
    /// viewer may see these accounts. It scans the whole audit log, so call it only for off-boarding.
    pub async fn find_open_apps(&self, ids: &[String]) -> Vec<String> {
        if ids.is_empty() {
            return Vec::new();
        }
        let mut apps = self.list_unnotified_apps();
        if !apps.is_empty()
            && let Some(mut opened) = self.find_visited_apps(ids, apps.clone()).await
        {
            let now = self.log.now();
            let grants = ids
                .iter()
                .flat_map(|id| StoredGrant::all_of(&self.state, id, now));
            opened.extend(grants.map(|stored| stored.grant.app));
            apps.retain(|app| opened.contains(app));
        }
        let mut open = self.session_directory.list_apps_with_unreadable_accounts();
        for app in apps {
            // with `sojourn_users` alone, Sojourn may still find no user in the app's sessions
            let accounts = self.session_directory.list_accounts_in(&app).await;
            if accounts.unwrap_or_default().is_empty() {
                open.push(app);
            }
        }
        open.sort_unstable();
        open.dedup();
        open
    }

    /// For the users whom a sync with the directory locks out.
    pub async fn find_for_sync(&self, report: &LdapReport) -> Vec<String> {
        let lockouts = report.changes.iter().filter(|change| change.locks_out());
        let ids: Vec<String> = lockouts.map(|change| change.user_id.clone()).collect();
        self.find_open_apps(&ids).await
    }

    /// For the accounts that an import changes, and that are disabled afterwards.
    pub async fn find_for_import(&self, report: &AccountImportReport) -> Vec<String> {
        let rows = report.accounts.iter();
        let lockouts = rows.filter(|row| row.result == RowResult::Changed && row.account.disabled);
        let ids: Vec<String> = lockouts.map(|row| row.account.id.clone()).collect();
        self.find_open_apps(&ids).await
    }

    /// `None` if the audit log lacks recent visits, or cannot be read.
    async fn find_visited_apps(
        &self,
        ids: &[String],
        apps: Vec<String>,
    ) -> Option<HashSet<String>> {
        if !self.knows_recent_visits() {
            return None;
        }
        let filter = ActivityFilter {
            actions: vec![Action::Entered],
            apps,
            ..ActivityFilter::default()
        };
        let ids: HashSet<String> = ids.iter().cloned().collect();
        let scan = self.users.query(move |users| {
            let mut visited = HashSet::new();
            users.scan_events(&filter, 0..=i64::MAX, |event| {
                if ids.contains(event.user) {
                    visited.insert(event.app.to_owned());
                }
            })?;
            Ok(visited)
        });
        scan.await
            .inspect_err(
                |error| tracing::warn!(%error, "could not read which apps a user has opened"),
            )
            .ok()
    }

    fn knows_recent_visits(&self) -> bool {
        let now = self.log.to_date(self.log.now());
        let since = now - HISTORY_MS_MIN;
        let expired_at = find_expiry(&self.config.load().activity, now);
        let has_gap = DroppedEvents::of_state(&self.state)
            .iter()
            .any(|it| it.kind == ActivityKind::Visits && it.until > since);
        let is_restored = is_recently_restored(&self.state, self.log.now());
        self.recorder.is_on() && expired_at <= since && !has_gap && !is_restored
    }
}
