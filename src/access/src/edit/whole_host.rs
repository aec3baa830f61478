//! Whole host: whether an app with a path in its URL also has the other pages of its host.
//!
//! Behind another proxy, that URL may be only the start page. The built-in proxy sends an app nothing outside it.

use serde_json::json;
use sojourn_base::config::{AppConfig, Aspect, Member, OwnAccess, Policy, RuleScope, WholeHost};

use super::rules::edit_rule;
use super::{Edit, EditKind};
use crate::table::rows::{Rule, people_of, policy_for, tighten};
use crate::table::{AppAtHost, Table};

impl Edit<'_> {
    /// Lets a new rule for a host take effect outside the path of the app that has the whole host.
    ///
    /// Commands store `whole_host = true` by themselves, so that value is the admin's only if a file has it.
    pub(super) fn release_hosts(&mut self) {
        let rules = self.intent.entered.rules();
        for (host, rule) in rules.filter(|(target, _)| target.is_whole_scope()) {
            for app in self.old_table.apps_at(&host.scope) {
                if app.has_whole_host() && app.url != *host && people_of(rule).is_some() {
                    self.hand_over(
                        app,
                        Rule {
                            target: host,
                            policy: rule,
                        },
                    );
                }
            }
        }
    }

    /// Whichever of the two gets the host, its pages keep the app's conditions that the change does not name.
    fn hand_over(&mut self, app: &AppAtHost, rule: Rule<'_>) {
        let own = &app.access.own;
        let mut stated = OwnAccess::named_by(rule.policy);
        if self.intent.is_command() && !self.intent.keeps_conditions && !rule.policy.inherits {
            stated = self.list_changes(rule);
        }
        let disagrees = own.people().is_some_and(|own| own != rule.policy.people())
            || !own.conflicting_with(&stated).is_empty();
        let unnamed = own.conditions().restricting().select(|aspect| {
            let is_replaced = own.conflicting_with(&stated).has(aspect);
            !is_replaced
                && !self
                    .intent
                    .source()
                    .contains(&aspect.member().of(&app.name))
        });
        if disagrees && app.access.whole_host == WholeHost::Yes {
            self.release_host(app);
        }
        if unnamed.is_empty() || app.access.is_routed_by_path {
            return;
        }
        let stays = !app.is_removed && self.values.contains(&Member::AppUrl.of(&app.name));
        if stays && !disagrees {
            self.set_whole_host(&app.name, WholeHost::Yes);
        }
        self.keep_on_pages(app, &unnamed);
    }

    /// Writes the `conditions` of an app into the rules for the pages that had them, and would lose them.
    fn keep_on_pages(&mut self, app: &AppAtHost, conditions: &OwnAccess) {
        let table = self.new_table();
        for (page, old_row) in self.old_table.rows.rules_at(app.url.scope.clone()) {
            let was_its_page = self
                .old_table
                .owner(page)
                .is_some_and(|owner| owner.name == app.name);
            let had =
                conditions.select(|aspect| tighten(old_row, &conditions.only(aspect)) == *old_row);
            let row = policy_for(page, &table.rows);
            let tightened = tighten(&row, &had);
            if !was_its_page || tightened == row {
                continue;
            }
            let lost = OwnAccess::of(&tightened).without(&OwnAccess::of(&row));
            let rule = match self.values.policy_at(page) {
                Some(written) if !tightened.is_clients_only() => edit_rule(written, &lost),
                Some(_) | None => tightened,
            };
            self.values.insert_rule(page.clone(), rule);
            self.notes.push(format!(
                "{page} keeps the conditions of the app {} in its rule",
                app.name
            ));
        }
    }

    fn release_host(&mut self, app: &AppAtHost) {
        let AppAtHost { name, url, .. } = app;
        let host = &url.scope;
        let key = Member::AppWholeHost.of(name);
        if app.is_removed {
            let mut access = app.access.clone();
            access.whole_host = WholeHost::Auto;
            self.values.insert(app.removed_key(), json!(access));
        } else if !self.intent.file.contains(&key) && !self.intent.entered.contains(&key) {
            self.values.set(&key, WholeHost::Auto);
            self.notes.push(format!(
                "the app {name} no longer covers {host} outside {url}\n  hint: to change the app, use `sojourn app set {name}`"
            ));
        } else if self.intent.is_command() && self.values.agrees_with(self.old_values, &key) {
            self.notes.push(format!(
                "the values of the app {name} replace those of the rule for {host}\n  hint: remove whole_host from [apps.{name}]"
            ));
        }
    }

    /// Sets `whole_host`, unless the admin has chosen it.
    pub(super) fn set_whole_host(&mut self, name: &str, whole_host: WholeHost) {
        let key = Member::AppWholeHost.of(name);
        let is_in_file = self.intent.kind == EditKind::File && self.intent.file.contains(&key);
        if !self.intent.entered.contains(&key) && !is_in_file {
            self.values.set(&key, whole_host);
        }
    }

    /// The value for an app that has none, when a command gives it the `entered` groups or options.
    pub(super) fn choose_whole_host(
        &self,
        app: &AppConfig,
        entered: &OwnAccess,
        table: &Table,
    ) -> WholeHost {
        let mut hosts = table.hosts_of(&app.name).into_iter();
        let is_routed_by_path = hosts.any(|app| app.access.is_routed_by_path);
        let had_values = self
            .old_table
            .app(&app.name)
            .is_some_and(|old| !old.access.is_empty());
        if is_routed_by_path && !had_values {
            WholeHost::No
        } else if table.shares_a_host(app) {
            self.choose_whole_host_if_shared(app, entered, table)
        } else if is_routed_by_path {
            WholeHost::Auto
        } else {
            self.choose_whole_host_if_alone(app, table)
        }
    }

    /// The app as it was before the change, unless it had other hosts.
    fn old_app_on_same_hosts(&self, app: &AppConfig) -> Option<&AppConfig> {
        let old = self.old_table.app(&app.name)?;
        (old.scopes() == app.scopes()).then_some(old)
    }

    /// On a shared host, new groups apply only to the app's own pages, so that its neighbours do not change.
    fn choose_whole_host_if_shared(
        &self,
        app: &AppConfig,
        entered: &OwnAccess,
        table: &Table,
    ) -> WholeHost {
        if !entered.has(Aspect::Groups) || app.has_callbacks() {
            return WholeHost::Auto;
        }
        let old = self.old_app_on_same_hosts(app);
        let gets_first_groups = old.is_none_or(|old| old.wanted.is_none());
        let another_covers_host = app
            .scopes()
            .iter()
            .flat_map(|scope| table.apps_at(scope))
            .any(|other| other.covers_rest_of_host && !other.is_app(&app.name));
        if gets_first_groups || another_covers_host {
            WholeHost::No
        } else {
            WholeHost::Auto
        }
    }

    /// The only app of a host takes over from the host's rule, unless that rule names other groups than the app had.
    /// Such a rule may protect another service.
    fn choose_whole_host_if_alone(&self, app: &AppConfig, table: &Table) -> WholeHost {
        let old = self.old_app_on_same_hosts(app).unwrap_or(app);
        let sign_in_rule = self
            .old_values
            .policy_at(&RuleScope::App(app.name.clone()).into());
        let app_people = old
            .wanted
            .clone()
            .or_else(|| sign_in_rule.and_then(people_of));
        let host_people: Vec<Policy> = app
            .scopes()
            .into_iter()
            .filter_map(|scope| people_of(self.values.policy_at(&scope.into())?))
            .collect();
        let has_host_rule = !host_people.is_empty();
        let rules_agree =
            app_people.is_none_or(|own| host_people.iter().all(|people| *people == own));
        let has_all_hosts = table
            .hosts_of(&app.name)
            .into_iter()
            .all(AppAtHost::has_whole_host);
        if has_host_rule && rules_agree && !has_all_hosts {
            WholeHost::Yes
        } else {
            WholeHost::Auto
        }
    }
}
