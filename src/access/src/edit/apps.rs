//! Apps: what else changes when a command sets the groups or options of an app.

use sojourn_base::config::{AppConfig, Aspect, Member, OwnAccess, Policy, Site, Target, ValueKey};

use super::rules::edit_rule;
use super::{Edit, give, unset};
use crate::entries::target_of_url;
use crate::table::rows::{list_covering, people_of, policy_for};
use crate::table::{Table, Tenant};

impl Edit<'_> {
    pub(super) fn set_apps(&mut self) {
        if !self.intent.entered.keys().any(ValueKey::is_own_access) {
            return;
        }
        let table = self.intent.table(self.values);
        for app in &table.apps {
            let named = self.intent.named(&app.name, &app.access);
            if named.is_empty() {
                continue;
            }
            let fallback = self
                .repeats_groups(app, &named)
                .then(|| self.values.clone());
            if app.whole_host.is_none() {
                let whole_host = self.choose_whole_host(app, &named, &table);
                self.values
                    .set(&Member::AppWholeHost.of(&app.name), whole_host);
            }
            for tenant in table.tenancies(&app.name) {
                self.edit_written_rules(tenant, &named, &table);
            }
            if self.intent.options.contains_key(&app.name) {
                self.drop_needless(app, &named);
            }
            if let Some(fallback) = fallback {
                self.keep_decisions(app, fallback);
            }
        }
    }

    /// A group that a file takes from an app also leaves the rule for exactly its path, unless the file has that rule.
    pub(super) fn revoke_at_paths(&mut self) {
        for name in self.intent.entered.names_with(Member::AppGroups) {
            if let Ok(Some(app)) = self.values.read_app(name)
                && let Some(url) = target_of_url(&app).filter(|it| {
                    !app.is_client()
                        && !it.is_whole_site()
                        && self.intent.file.policy_at(it).is_none()
                })
                && let Some(rule) = self.values.policy_at(&url).cloned()
                && let Some(wanted) = app.wanted.filter(Policy::restricts)
                && let Some(earlier) = self
                    .earlier
                    .app(name)
                    .and_then(|it| self.earlier.stated_groups(it))
            {
                let stays = |group: &&str| {
                    wanted.groups().any(|it| it == *group)
                        || earlier.restricts() && !earlier.groups().any(|it| it == *group)
                };
                let people = if people_of(&rule) == Some(Policy::everyone()) && !earlier.restricts()
                {
                    wanted.clone()
                } else {
                    Policy::for_groups(rule.groups().filter(stays))
                };
                if people.restricts() {
                    let people = people.with_options(&rule.options());
                    self.values.insert_rule(url, rule.with_permits_of(people));
                }
            }
        }
    }

    fn choose_whole_host(&self, app: &AppConfig, named: &OwnAccess, table: &Table) -> Option<bool> {
        let earlier = self
            .earlier
            .app(&app.name)
            .filter(|it| it.sites() == app.sites());
        let sites = app.sites();
        if sites.iter().any(|site| table.is_shared(site)) {
            let mut tenants = sites.iter().flat_map(|site| table.tenants(site));
            let has_other_lender = tenants.any(|it| it.lends && !it.is_app(&app.name));
            let is_first = earlier.is_none_or(|it| it.wanted.is_none());
            return (named.has(Aspect::Groups)
                && !app.has_callbacks()
                && (is_first || has_other_lender))
                .then_some(false);
        }
        // a rule for other groups may protect another service
        let own_rule = self.before.policy_at(&Site::App(app.name.clone()).into());
        let groups = earlier
            .unwrap_or(app)
            .wanted
            .clone()
            .or_else(|| own_rule.and_then(people_of));
        let rules = sites
            .into_iter()
            .filter_map(|site| people_of(self.values.policy_at(&site.into())?));
        let agrees = rules
            .map(|people| groups.as_ref().is_none_or(|it| *it == people))
            .min();
        agrees.filter(|agrees| {
            *agrees
                && !table
                    .tenancies(&app.name)
                    .iter()
                    .all(|it| it.has_whole_host())
        })
    }

    /// The rule for exactly the app's path changes with it, and its pages lose their exemptions.
    fn edit_written_rules(&mut self, tenant: &Tenant, named: &OwnAccess, table: &Table) {
        let url = &tenant.url;
        let was_here = self
            .earlier
            .tenancies(&tenant.name)
            .iter()
            .any(|it| it.url == *url);
        let start = Target {
            methods: vec!["GET".into()],
            ..url.clone()
        };
        let start = list_covering(&start, self.before).first().map(|it| it.0);
        for (target, rule) in self.before.rules_at(url.site.clone()) {
            if self
                .intent
                .entered
                .contains(&ValueKey::Rule(target.clone()))
                || !table
                    .owner(target)
                    .is_some_and(|it| it.is_app(&tenant.name))
                || target.path.is_empty() && table.is_shared(&url.site) && rule.exempt.is_empty()
                || rule.is_public()
                || rule.is_clients_only()
            {
                continue;
            }
            let is_start = target == url || start == Some(target) && target.path == url.path;
            let said = named.select(|it, _| {
                was_here
                    && is_start
                    && it != Aspect::Sign
                    && (target == url || it != Aspect::Groups)
            });
            let mut rule = edit_rule(rule, &said);
            if !target.is_whole_site() {
                let added = named.conditions().select(Aspect::restricts);
                rule.exempt.retain(|it| !added.has(*it));
            }
            self.values.insert_rule(target.clone(), rule);
        }
    }

    /// `--factor 1` and the like are stored only if the app would inherit something else.
    fn drop_needless(&mut self, app: &AppConfig, named: &OwnAccess) {
        let emptied = named.options().select(|it, value| *value == it.empty());
        if emptied.is_empty() {
            return;
        }
        unset(&app.name, &emptied, self.values);
        let table = self.intent.table(self.values);
        let places = table
            .tenancies(&app.name)
            .into_iter()
            .filter_map(|it| it.place.as_ref());
        let of_places = places.map(|place| OwnAccess::of(&policy_for(place, &table.rows)));
        for inherited in of_places.chain([table.access_of(app)]) {
            give(
                &app.name,
                &emptied
                    .without(&inherited)
                    .select(|it, _| inherited.has(it)),
                self.values,
            );
        }
    }
}
