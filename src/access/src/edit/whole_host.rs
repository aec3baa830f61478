//! Whole host: whether an app at `example.com/wiki` also covers the other pages of `example.com`.
//!
//! Behind an external reverse proxy, `/wiki` may be only the start page of a service that answers on the whole host.
//! The built-in proxy sends the app no request outside `/wiki`. The setting `whole_host` records the choice.

use serde_json::json;
use sojourn_base::config::{AppConfig, Aspect, Member, OwnAccess, Policy, RuleScope, WholeHost};

use super::rules::edit_rule;
use super::{Edit, EditKind};
use crate::table::rows::{Rule, people_of, policy_for, tighten};
use crate::table::{AppAtHost, Table};

impl Edit<'_> {
    /// Makes a new rule for a host take effect, although an app at a path has covered that whole host until now.
    ///
    /// If the wiki at `example.com/wiki` has `staff` and `whole_host = true`, a rule for `example.com` with `ops`
    /// removes `whole_host`, so that `ops` applies outside `/wiki`. Commands store `whole_host = true` automatically,
    /// so the value stays only if the file or the change names it.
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

    /// Decides whether `app`, or the new `rule` for its host, covers the pages outside the app's path from now on.
    ///
    /// The app gives these pages up if the rule has different groups or options. Either way, the pages keep the app's
    /// conditions, such as MFA, unless the change names those conditions.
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

    /// Copies an app's `conditions`, such as MFA, into the rules for the pages that the app no longer protects.
    ///
    /// Only a page that had a condition before the change, and would now lose it, gets that condition.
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

    /// Stores `whole_host` for the app `name`, unless the admin's command or file already names that setting.
    pub(super) fn set_whole_host(&mut self, name: &str, whole_host: WholeHost) {
        let key = Member::AppWholeHost.of(name);
        let is_in_file = self.intent.kind == EditKind::File && self.intent.file.contains(&key);
        if !self.intent.entered.contains(&key) && !is_in_file {
            self.values.set(&key, whole_host);
        }
    }

    /// Chooses `whole_host` for an app that has no such setting, when a command gives the app groups or options.
    ///
    /// `No` keeps the `entered` values below the app's path, for example if the proxy routes by that path. `Yes` lets
    /// the only app on a host override the host's rule. `Auto` leaves the choice to the table.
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

    /// The app as it was before the change. `None` if the app is new, or if its hosts have changed.
    fn old_app_on_same_hosts(&self, app: &AppConfig) -> Option<&AppConfig> {
        let old = self.old_table.app(&app.name)?;
        (old.scopes() == app.scopes()).then_some(old)
    }

    /// Chooses `whole_host` for an app on a shared host, so that its new groups do not spread to the other apps.
    ///
    /// `No` if the app gets groups for the first time, or if another app's groups are already the host's default. An
    /// OIDC client, or an app that gets only options, stays at `Auto`.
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

    /// Chooses `whole_host` for the only app on a host: `Yes` if the app's values should override the host's rule.
    ///
    /// They should if that rule names the groups that the app had, or if the app had none. A rule with other groups may
    /// protect another service on the host, and stays in effect.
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
