//! Table: the flat list of rules by which 0.6.0 decides, as a pure function of what admins have set.
//!
//! 1. An app covers the pages below its URL, except those of another app. The only app on a host without a rule
//!    covers the whole host (`app_at_host`).
//! 2. The groups and conditions that are set on an app apply to these pages.
//! 3. Whatever the app does not set comes from the nearest enclosing app (`layers`), or else from the rule for the
//!    host or wildcard (`host`, `rows`).
//! 4. A rule for a page, such as `/wiki/admin`, decides who is allowed there. The app's conditions still apply.
//! 5. A rule above an app's path can restrict the app, but never opens it (`enclosing`, `ceiling`, `own_conditions`).
//!
//! `matching` finds the rows for a request, and `sign_in` those for an OIDC client.
//!
//! The result must stay that of 0.6.0, even where that was a mistake.

mod app_at_host;
mod ceiling;
mod enclosing;
mod host;
mod layers;
pub mod matching;
mod own_conditions;
pub mod rows;
pub mod sign_in;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

pub use app_at_host::AppAtHost;
use host::Host;
use rows::{Rule, list_covering, plain, policy_for};
use sojourn_access::Audience;
use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, RuleScope, SettingValues, Target, Value, ValueKey,
};
use sojourn_identity::RemovedApp;

pub struct Table {
    /// The access rules, each fully computed: a "row".
    pub rows: SettingValues,
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub hosts: BTreeMap<RuleScope, Vec<AppAtHost>>,
}

impl Table {
    pub fn of(values: &SettingValues, removed_apps: &[RemovedApp]) -> Self {
        let apps = values.to_apps();
        let hosts = app_at_host::list_by_host(values, &apps, removed_apps);
        let rows = values.select(|key| matches!(key, ValueKey::Rule(_)));
        let mut table = Self { rows, apps, hosts };
        for scope in table.list_computed_scopes(values) {
            table.compute_scope(&scope, values);
        }
        // `inherit` and `exempt` have done their work
        let mut final_rows = table.rows.to_rules();
        for row in &mut final_rows {
            row.policy = plain(&row.policy);
        }
        for app in table.apps.iter().filter(|app| app.is_client()) {
            let target = RuleScope::of_app(&app.name).map(Target::from);
            let row = target.and_then(|target| {
                let at_hosts = table.hosts_of(app);
                let policy = sign_in::compute_row(app, &target, &at_hosts, &table.rows)?;
                Some(AccessRule { target, policy })
            });
            final_rows.extend(row);
        }
        for row in final_rows {
            table.rows.insert_rule(row.target, row.policy);
        }
        table
    }

    /// The scopes whose rows must be computed, because an app there sets access values or a rule has `inherit`.
    ///
    /// Each scope comes after its wildcards, so `*.example.com` is computed before `wiki.example.com`.
    fn list_computed_scopes(&self, values: &SettingValues) -> Vec<RuleScope> {
        let apps = self.hosts.values().flatten();
        let of_apps = apps
            .filter(|app| !app.access.own.is_empty())
            .map(|app| &app.url.scope);
        let of_rules = values
            .rules()
            .filter(|(_, rule)| rule.inherits)
            .map(|(target, _)| &target.scope);
        let scopes: BTreeSet<&RuleScope> = of_apps.chain(of_rules).collect();
        let mut scopes: Vec<RuleScope> = scopes.into_iter().cloned().collect();
        scopes.sort_by_cached_key(|scope| scope.wildcards().count());
        scopes
    }

    fn compute_scope(&mut self, scope: &RuleScope, values: &SettingValues) {
        let rules = self.rows.rules_of(scope.with_wildcards()).into_iter();
        let complete = rules.filter(|rule| !rule.policy.inherits);
        let host = Host {
            whole: scope.clone().into(),
            complete: complete
                .map(|rule| (ValueKey::Rule(rule.target), Value::Rule(rule.policy)))
                .collect(),
            inheriting: values
                .rules_at(scope.clone())
                .map(Rule::from)
                .filter(|rule| rule.policy.inherits)
                .collect(),
            written: values,
            apps: self.apps_at(scope),
        };
        for (target, row) in host.compute().rules_at(scope.clone()) {
            self.rows.insert_rule(target.clone(), row.clone());
        }
    }

    pub fn app(&self, name: &str) -> Option<&AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }

    /// The apps at a host, including the removed ones.
    pub fn apps_at(&self, scope: &RuleScope) -> &[AppAtHost] {
        self.hosts.get(scope).map_or(&[], Vec::as_slice)
    }

    /// For each host of an app: what it is there, and whether it shares that host.
    fn hosts_of(&self, app: &AppConfig) -> Vec<(&AppAtHost, bool)> {
        let mut found = Vec::new();
        for scope in app.scopes() {
            let at_host = self.apps_at(&scope);
            let own = at_host.iter().find(|other| other.is_app(&app.name));
            found.extend(own.map(|own| (own, at_host.len() > 1)));
        }
        found
    }

    /// The app that covers a page, and then the enclosing apps, the nearest first: `/api/users`, `/api`, `/`.
    fn apps_around(&self, page: &Target) -> Vec<&AppAtHost> {
        let at_host = self.apps_at(&page.scope);
        let Some(owner) = app_at_host::find_owner(at_host.iter(), &page.path) else {
            return Vec::new();
        };
        let mut apps = vec![owner];
        if owner.url.includes(page) {
            apps.extend(at_host.iter().filter(|app| app.encloses(&owner.url)));
            apps.sort_by_key(|app| Reverse(app.url.path.len()));
        }
        apps
    }

    /// Whether a page is that of a removed app, and admits groups that no revocation would reach any more.
    ///
    /// A rule that an admin has written for the page stays in effect. The table was computed from `written`.
    pub fn is_left_behind(&self, page: &Target, written: &SettingValues) -> bool {
        let at_host = self.apps_at(&page.scope);
        if !at_host.iter().any(|app| app.is_removed) {
            return false;
        }
        let around = self.apps_around(page);
        let Some(owner) = around.first().filter(|app| app.is_removed) else {
            return false;
        };
        let is_successor = |app: &AppAtHost| {
            !app.is_removed && !app.access.is_client && app.url.competes_with(&owner.url)
        };
        if at_host.iter().any(is_successor) {
            return false;
        }
        let is_below_url = owner.url.includes(page);
        if owner.blocks_path() && is_below_url {
            // the built-in proxy would now send it to the enclosing app
            return true;
        }
        let source = around.iter().find(|app| app.access.own.has(Aspect::Groups));
        let source = source.filter(|app| app.is_removed);
        let Some(former) = source.and_then(|app| app.access.own.people()) else {
            return false;
        };
        let people = policy_for(page, &self.rows).people();
        if people.groups().next().is_none() {
            return false;
        }
        let naming = list_covering(page, written).into_iter().find(|rule| {
            let is_inside = !is_below_url || owner.url.includes(rule.target);
            is_inside && !rule.target.is_whole_scope() && rule.policy.people() == people
        });
        naming.map_or(people == former, |rule| {
            let narrows = !Audience::from(&people).exceeds(&Audience::from(&former));
            owner.is_dropped && rule.target.scope == page.scope && narrows
        })
    }
}
