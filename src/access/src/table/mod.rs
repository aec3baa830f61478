//! Table: the flat list of rules that decides requests, as a pure function of what admins have set.
//!
//! 1. An app covers the pages below its URL, except those of another app. The only app on a host without a rule
//!    covers the whole host (`app_at_host`).
//! 2. The groups and conditions that are set on an app apply to these pages.
//! 3. Whatever the app does not set comes from the nearest enclosing app (`layers`), or else from the rule for the
//!    host or wildcard (`host`, `rows`).
//! 4. A rule for a page, such as `/wiki/admin`, decides who is allowed there. The app's conditions still apply.
//! 5. A rule above an app's path can restrict the app, but never opens it (`enclosing`, `ceiling`, `own_conditions`).
//!
//! `sign_in` adds the rows of OIDC clients, and `sources` says where the values of a row come from.
//! `neighbours` explains an app without groups, and `routes` finds the app for a request of the built-in proxy.
//!
//! All nodes must decide alike, so a change of the result must wait until a rolling upgrade is complete.

mod app_at_host;
mod ceiling;
mod enclosing;
mod host;
mod layers;
mod neighbours;
mod own_conditions;
pub(crate) mod routes;
pub mod rows;
mod sign_in;
mod sources;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

pub use app_at_host::AppAtHost;
use host::Host;
use rows::Rule;
use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Policy, RuleScope, SettingValues, SettingsProblem, Target,
    Value, ValueKey,
};
pub use sources::describe_sources;
pub(crate) use sources::parse_page;

use super::{AccessRules, AccessTarget};

#[derive(Clone)]
pub struct Table {
    /// The settings with each access rule fully computed (a "row"), and without the apps' groups and options.
    pub rows: SettingValues,
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub hosts: BTreeMap<RuleScope, Vec<AppAtHost>>,
}

impl Table {
    pub fn of(values: &SettingValues) -> Self {
        let apps = values.to_apps();
        let hosts = app_at_host::list_by_host(values, &apps);
        let mut rows = values.clone();
        for key in values.keys().filter(|key| key.is_own_access()) {
            rows.set(key, Value::UNSET);
        }
        let mut table = Self { rows, apps, hosts };
        for scope in table.list_computed_scopes(values) {
            table.compute_scope(&scope, values);
        }
        // `inherit` and `exempt` have done their work
        let mut final_rows: Vec<AccessRule> = table
            .rows
            .rules()
            .filter(|(_, row)| !row.is_plain())
            .map(|(target, row)| AccessRule {
                target: target.clone(),
                policy: row.plain(),
            })
            .collect();
        let clients = table.apps.iter().filter(|app| app.is_client());
        final_rows.extend(clients.filter_map(|app| table.compute_sign_in(app)));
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

    /// One entry for each host of the app `name`. An OIDC client with callbacks on two hosts has two.
    pub fn hosts_of(&self, name: &str) -> Vec<&AppAtHost> {
        let scopes = self.app(name).map(AppConfig::scopes).unwrap_or_default();
        let apps = scopes.iter().flat_map(|scope| self.apps_at(scope));
        apps.filter(|app| app.is_app(name)).collect()
    }

    /// The target that the app `name` covers on each host, such as `example.com/wiki` or all of `example.com`.
    pub fn places_of(&self, name: &str) -> impl Iterator<Item = &Target> {
        let hosts = self.hosts_of(name).into_iter();
        hosts.filter_map(|app| app.place.as_ref())
    }

    /// The groups that an app sets, or else inherits from its sign-in rule, the enclosing apps or its hosts.
    ///
    /// `None` if the app admits no users, or would inherit from hosts that are public or disagree.
    pub fn stated_groups(&self, app: &AppConfig) -> Option<Policy> {
        let own = self
            .rows
            .policy_at(&RuleScope::App(app.name.clone()).into());
        if let Some(people) = app.wanted.clone().or_else(|| own.map(Policy::people)) {
            return Some(people).filter(|people| !people.is_clients_only());
        }
        if self.inherits_groups(&app.name) {
            return self.access_at_place(app).people();
        }
        let mut hosts = app
            .scopes()
            .into_iter()
            .map(|scope| rows::policy_for(&scope.into(), &self.rows).people());
        let first = hosts.next().unwrap_or_else(Policy::everyone);
        let hosts_agree = hosts.all(|people| people == first);
        (hosts_agree && !first.is_public() && !first.is_clients_only()).then_some(first)
    }

    /// Whether a host has several apps, including removed ones.
    pub fn is_shared(&self, scope: &RuleScope) -> bool {
        self.apps_at(scope).len() > 1
    }

    /// Whether any host of an app is shared.
    pub fn shares_a_host(&self, app: &AppConfig) -> bool {
        app.scopes().iter().any(|scope| self.is_shared(scope))
    }

    /// Whether a page belongs to the app with this name.
    pub fn is_page_of(&self, page: &Target, name: &str) -> bool {
        self.owner(page).is_some_and(|owner| owner.is_app(name))
    }

    /// The app that covers a page, such as the wiki for `example.com/wiki/admin`. This may be a removed app.
    pub fn owner(&self, page: &Target) -> Option<&AppAtHost> {
        app_at_host::find_owner(self.apps_at(&page.scope).iter(), &page.path)
    }

    /// The app that covers a page, and then the enclosing apps, the nearest first: `/api/users`, `/api`, `/`.
    pub fn apps_around(&self, page: &Target) -> Vec<&AppAtHost> {
        let Some(owner) = self.owner(page) else {
            return Vec::new();
        };
        let mut apps = vec![owner];
        if owner.url.includes(page) {
            let at_host = self.apps_at(&page.scope).iter();
            apps.extend(at_host.filter(|app| app.encloses(&owner.url)));
            apps.sort_by_key(|app| Reverse(app.url.path.len()));
        }
        apps
    }

    /// The apps from which the app with this name inherits.
    pub fn enclosing_apps(&self, name: &str) -> impl Iterator<Item = &AppAtHost> {
        let hosts = self.hosts_of(name).into_iter();
        hosts
            .filter(|app| !app.access.is_client)
            .flat_map(|app| self.apps_around(&app.url).into_iter().skip(1))
            .chain(self.apps_around_callbacks(name))
    }

    /// The apps that enclose the callbacks of the OIDC client `name`, such as the app at `/api` for `/api/callback`.
    fn apps_around_callbacks(&self, name: &str) -> Vec<&AppAtHost> {
        let client = self.app(name);
        let callbacks = client.into_iter().flat_map(|app| &app.connection.callbacks);
        callbacks
            .filter_map(|url| sources::parse_page(url))
            .filter(|page| {
                self.owner(page).is_some_and(|owner| {
                    owner.name != name && owner.is_at_path() && owner.url.includes(page)
                })
            })
            .flat_map(|page| self.apps_around(&page))
            .collect()
    }

    /// Whether an app that encloses the app `name` sets groups.
    pub fn inherits_groups(&self, name: &str) -> bool {
        self.enclosing_apps(name)
            .any(|app| app.access.own.has(Aspect::Groups))
    }

    /// The apps that a row is computed from, and that an edit of the row therefore changes.
    ///
    /// Such an app has exactly the row's target as its URL, and sets groups or options.
    pub fn source_apps(&self, row: &Target) -> Vec<&AppAtHost> {
        let apps = self.apps_at(&row.scope).iter();
        apps.filter(|app| app.url == *row && app.begins_at(row) && !app.access.own.is_empty())
            .collect()
    }

    /// Warns of each app that nobody can open, because a rule above its path has no group in common with the app.
    ///
    /// `values` are the settings that this table was computed from.
    pub fn list_conflicts(&self, values: &SettingValues) -> Vec<SettingsProblem> {
        let apps = self.hosts.values().flatten();
        apps.flat_map(|app| enclosing::list_conflicts(app, &self.rows, values))
            .collect()
    }

    pub fn rules(&self) -> AccessRules {
        AccessRules::new(&self.rows.to_rules())
    }

    /// Only the rules that can apply to an app, because there may be thousands of both.
    pub fn rules_for(&self, app: &AppConfig) -> AccessRules {
        let urls = app.connection.callbacks.iter().chain([&app.url]);
        let targets = urls.filter_map(|url| AccessTarget::of_url(url).ok());
        let mut scopes = BTreeSet::from([RuleScope::App(app.name.clone())]);
        for target in targets {
            scopes.extend(RuleScope::Host(target.host().to_owned()).with_wildcards());
        }
        AccessRules::new(&self.rows.rules_of(scopes.into_iter()))
    }
}
