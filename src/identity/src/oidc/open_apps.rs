//! Open apps: the OIDC apps in which a user may stay signed in after their sessions are revoked.
//!
//! An app without a logout URL is not notified, and its own session can outlive ours and the grant.
//! So the audit log says which of these apps the user has opened, and the grants add the visits that
//! it has not recorded yet. If the audit log cannot tell, every such app is named.
//! The exception is an app whose sessions name users of Sojourn, because these are revoked with the user's own.
//! If Sojourn cannot read some of them, that app is named, whether it uses OIDC or not.

use std::collections::HashSet;

use sojourn_base::clock::Millis;
use sojourn_store::state::sqlite::activity::{Action, ActivityFilter, ActivityKind};

use super::OAuth;
use crate::audit::recorder::dropped::DroppedEvents;
use crate::audit::recorder::find_expiry;

/// How far back the audit log must be complete before a missing visit rules an app out.
const HISTORY_MS_MIN: Millis = 30 * 86_400_000;

impl OAuth {
    /// The sorted names of the apps that sign users in, but get no logout token.
    pub fn list_unnotified_apps(&self) -> Vec<String> {
        let mut apps = self.state.generation().entries.apps();
        apps.retain(|app| {
            let client = app.oauth.as_deref();
            client.is_some_and(|it| it.signs_people_in() && it.logout_uri.is_empty())
        });
        let mut names: Vec<String> = apps.into_iter().map(|app| app.name).collect();
        names.sort_unstable();
        names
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
            let grants = ids.iter().flat_map(|id| self.grants_of(id));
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
        self.recorder.is_on() && expired_at <= since && !has_gap
    }
}
