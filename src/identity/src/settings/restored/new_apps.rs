//! New apps: an app that the node's file has added or moved since the backup admits only those whom that file admits.
//!
//! The other rules of admins stay in a restore. But they were written before this app had its URL, and an admin may
//! have changed them for its sake since. So a public rule for `example.com` does not open a new app at `/admin`.

use std::collections::BTreeSet;

use sojourn_access::entries::is_behind_proxy;
use sojourn_access::table::rows::find_rule;
use sojourn_access::table::{AppAtHost, Table};
use sojourn_access::{Audience, common_policy};
use sojourn_base::config::{AppConfig, Policy, SettingValues, Target, WholeHost};

use super::limit::narrow_row;
use crate::settings_store::narrowing::find_policy;

pub(super) struct NewApps {
    apps: Vec<AppAtHost>,
    /// The node's file alone, which is the limit.
    own: Table,
    /// The backup with the file's edits, which also has the apps of admins.
    edited: Table,
}

impl NewApps {
    /// A renamed app is new too, because another service may have taken the URL.
    pub fn find(own: &SettingValues, edited: &SettingValues, backup: &Table) -> Self {
        let own = Table::of(own);
        let edited = Table::of(edited);
        let is_in_backup = |app: &AppConfig| {
            let old = backup.app(&app.name).filter(|old| is_behind_proxy(old));
            old.is_some_and(|old| old.url == app.url && old.whole_host == app.whole_host)
        };
        let apps = edited
            .apps
            .iter()
            .filter(|app| is_behind_proxy(app) && !is_in_backup(app))
            .flat_map(|app| edited.hosts_of(&app.name))
            .filter(|app| app.place.is_some())
            .cloned()
            .collect();
        Self { apps, own, edited }
    }

    /// For each path of these apps where `table` exceeds the file, a rule that satisfies both.
    ///
    /// Two rules for one path could contradict each other, so further methods are left to the next call.
    pub fn list_narrower_rules(&self, table: &Table) -> SettingValues {
        let mut rules = SettingValues::default();
        for app in &self.apps {
            for page in self.list_pages(app, table) {
                let has_rule = rules
                    .rules()
                    .any(|(rule, _)| rule.scope == page.scope && rule.path == page.path);
                let current = find_policy(&page, table);
                if !has_rule && self.is_too_open(&page, &current) {
                    let narrowed = common_policy(&current, &find_policy(&page, &self.own));
                    let rule = narrow_row(&page, narrowed, table);
                    rules.insert_rule(page, rule);
                }
            }
        }
        rules
    }

    /// A file without a rule for the `page` may rely on that of an admin, but still requires a sign-in.
    fn is_too_open(&self, page: &Target, current: &Policy) -> bool {
        let allowed = match find_rule(page, &self.own.rows) {
            Some(_) => find_policy(page, &self.own),
            None => Policy::everyone(),
        };
        Audience::from(current).exceeds(&Audience::from(&allowed))
    }

    /// The start of `app`, and each further path and method at which a rule of `table` or of the file begins.
    fn list_pages(&self, app: &AppAtHost, table: &Table) -> BTreeSet<Target> {
        let scope = &app.url.scope;
        let start = match &app.place {
            Some(place) if app.access.whole_host == WholeHost::Yes => place,
            Some(_) | None => &app.url,
        };
        let mut paths = BTreeSet::from([&start.path, &app.url.path]);
        let mut methods = BTreeSet::from([Vec::new()]);
        for (rule, _) in table.rows.rules().chain(self.own.rows.rules()) {
            if scope.with_wildcards().any(|outer| outer == rule.scope) {
                paths.insert(&rule.path);
                methods.extend(rule.methods.iter().map(|method| vec![method.clone()]));
            }
        }
        let mut pages = BTreeSet::new();
        for path in paths {
            pages.extend(methods.iter().map(|methods| Target {
                scope: scope.clone(),
                path: path.clone(),
                methods: methods.clone(),
            }));
        }
        pages.retain(|page| start.includes(page) && !self.is_of_other_app(page, app));
        pages
    }

    /// Whether an app inside or beside `app` has the `page`. Removed apps are ignored.
    fn is_of_other_app(&self, page: &Target, app: &AppAtHost) -> bool {
        let at_host = self.edited.apps_at(&page.scope).iter();
        at_host
            .filter(|other| !other.is_removed && other.place.is_some())
            .any(|other| other.url.includes(page) && !other.url.includes(&app.url))
    }
}
