//! Table: the flat list of rules that decides requests, as a pure function of what admins have said.
//!
//! 1. An app has the pages below its URL, except those of another app; alone on a host without a rule, it has the
//!    whole host (`tenants`).
//! 2. Its groups and conditions belong to it.
//! 3. Whatever it does not set comes from the rule for its host or wildcard (`host`, `rows`).
//! 4. A rule for a page decides who may open it, and the app's conditions apply there too.
//!
//! `sign_in` adds the rows of OIDC clients, and `sources` says where the values of a row come from.
//! `routes` finds the app for a request of the built-in proxy, and `nested` the wildcard rules that miss a host.
//! `enclosing` gives a proxied app the rules above its path, and `ceiling` limits what its pages admit.

mod ceiling;
mod enclosing;
mod host;
pub mod nested;
pub(crate) mod routes;
pub mod rows;
mod sign_in;
mod sources;
mod tenants;

use std::collections::{BTreeMap, BTreeSet};

use host::Host;
use sojourn_base::config::{
    AppConfig, Policy, SettingValues, SettingsProblem, Site, Target, Value, ValueKey,
};
pub use sources::describe_sources;
pub use tenants::Tenant;

use super::{AccessRules, AccessTarget};

#[derive(Clone)]
pub struct Table {
    /// The settings with complete rules only, and without what these were computed from.
    pub rows: SettingValues,
    /// Sorted by name.
    pub apps: Vec<AppConfig>,
    pub hosts: BTreeMap<Site, Vec<Tenant>>,
}

impl Table {
    pub fn of(values: &SettingValues) -> Self {
        Self::compute(values, true)
    }

    /// `has_app_rules` is whether the cluster can store the rule of an OIDC client.
    pub fn compute(values: &SettingValues, has_app_rules: bool) -> Self {
        let apps = values.to_apps();
        let hosts = tenants::list_tenants(values, &apps, has_app_rules);
        let mut rows = values.clone();
        for key in values.keys().filter(|key| key.is_own_access()) {
            rows.set(key, Value::UNSET);
        }
        let mut table = Self { rows, apps, hosts };
        for site in table.list_computed_sites(values) {
            table.compute_site(&site, values);
        }
        let marked = table.rows.rules().filter(|it| !it.1.is_plain());
        let mut rows: Vec<_> = marked
            .map(|(target, row)| (target.clone(), row.plain()))
            .collect();
        let clients = table
            .apps
            .iter()
            .filter(|app| has_app_rules && app.is_client());
        rows.extend(clients.filter_map(|app| table.compute_sign_in(app)));
        for (target, row) in rows {
            table.rows.insert_rule(target, row);
        }
        table
    }

    /// Each comes after its wildcards.
    fn list_computed_sites(&self, values: &SettingValues) -> Vec<Site> {
        let tenants = self
            .hosts
            .values()
            .flatten()
            .filter(|it| !it.claim.access.is_empty());
        let inheriting = values
            .rules()
            .filter(|it| it.1.inherits)
            .map(|it| &it.0.site);
        let sites: BTreeSet<&Site> = tenants.map(|it| &it.url.site).chain(inheriting).collect();
        let mut sites: Vec<Site> = sites.into_iter().cloned().collect();
        sites.sort_by_cached_key(|site| site.wildcards().count());
        sites
    }

    fn compute_site(&mut self, site: &Site, values: &SettingValues) {
        let rules = self.rows.rules_of(site.with_wildcards()).into_iter();
        let complete = rules.filter(|it| !it.policy.inherits);
        let host = Host {
            whole: site.clone().into(),
            complete: complete
                .map(|it| (ValueKey::Rule(it.target), Value::Rule(it.policy)))
                .collect(),
            inheriting: values
                .rules_at(site.clone())
                .filter(|it| it.1.inherits)
                .collect(),
            written: values,
            tenants: self.tenants(site),
        };
        for (target, row) in host.compute().rules_at(site.clone()) {
            self.rows.insert_rule(target.clone(), row.clone());
        }
    }

    pub fn app(&self, name: &str) -> Option<&AppConfig> {
        let at = self
            .apps
            .binary_search_by(|app| app.name.as_str().cmp(name));
        self.apps.get(at.ok()?)
    }

    pub fn tenants(&self, site: &Site) -> &[Tenant] {
        self.hosts.get(site).map_or(&[], Vec::as_slice)
    }

    /// An app at each of its hosts.
    pub fn tenancies(&self, name: &str) -> Vec<&Tenant> {
        let sites = self.app(name).map(AppConfig::sites).unwrap_or_default();
        let tenants = sites.iter().flat_map(|site| self.tenants(site));
        tenants.filter(|it| it.is_app(name)).collect()
    }

    /// The groups of an app, or if it has none, those that its sign-in or its hosts have.
    pub fn stated_groups(&self, app: &AppConfig) -> Option<Policy> {
        let own = self.rows.policy_at(&Site::App(app.name.clone()).into());
        if let Some(people) = app.wanted.clone().or_else(|| own.map(Policy::people)) {
            return Some(people).filter(|it| !it.is_clients_only());
        }
        let mut hosts = app
            .sites()
            .into_iter()
            .map(|site| rows::policy_for(&site.into(), &self.rows).people());
        let first = hosts.next().unwrap_or_else(Policy::everyone);
        (hosts.all(|it| it == first) && !first.is_public() && !first.is_clients_only())
            .then_some(first)
    }

    pub fn is_shared(&self, site: &Site) -> bool {
        self.tenants(site).len() > 1
    }

    /// The app or the remnant that has a page.
    pub fn owner(&self, page: &Target) -> Option<&Tenant> {
        tenants::find_owner(self.tenants(&page.site).iter(), &page.path)
    }

    /// The tenants whose values make up the row for their place, or for the rest of their host.
    pub fn authors(&self, row: &Target) -> Vec<&Tenant> {
        let mut lists = self
            .tenants(&row.site)
            .iter()
            .filter(|it| it.lends)
            .map(|it| it.claim.access.people());
        let is_lent = row.is_whole_site()
            && lists
                .next()
                .is_some_and(|first| lists.all(|it| it == first));
        let is_author = |it: &&Tenant| {
            it.place.as_ref() == Some(row) && !it.claim.access.is_empty() || it.lends && is_lent
        };
        self.tenants(&row.site).iter().filter(is_author).collect()
    }

    /// Warns of the proxied apps that a rule above them closes. The table was computed from `values`.
    pub fn list_conflicts(&self, values: &SettingValues) -> Vec<SettingsProblem> {
        let tenants = self.hosts.values().flatten();
        tenants
            .flat_map(|it| enclosing::list_conflicts(it, &self.rows, values))
            .collect()
    }

    pub fn rules(&self) -> AccessRules {
        AccessRules::new(&self.rows.to_rules())
    }

    /// Only the rules that can apply to an app, because there may be thousands of both.
    pub fn rules_for(&self, app: &AppConfig) -> AccessRules {
        let urls = app.connection.callbacks.iter().chain([&app.url]);
        let targets = urls.filter_map(|url| AccessTarget::of_url(url).ok());
        let mut sites = BTreeSet::from([Site::App(app.name.clone())]);
        for target in targets {
            sites.extend(Site::Host(target.host().to_owned()).with_wildcards());
        }
        AccessRules::new(&self.rows.rules_of(sites.into_iter()))
    }
}
