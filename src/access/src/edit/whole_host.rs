//! Whole host: whether an app with a path in its URL also has the other pages of its host.
//!
//! Behind another proxy, that URL may be only the start page. The built-in proxy sends an app nothing outside it.

use serde_json::json;
use sojourn_base::config::{AppConfig, Aspect, Member, OwnAccess, Policy, Site, WholeHost};

use super::{Edit, EditKind};
use crate::table::rows::people_of;
use crate::table::{AppAtHost, Table};

impl Edit<'_> {
    /// Lets a new rule for a host take effect outside the path of the app that has the whole host.
    ///
    /// Commands store `whole_host = true` by themselves, so that value is the admin's only if a file has it.
    pub(super) fn release_hosts(&mut self) {
        let rules = self.intent.entered.rules();
        for (host, rule) in rules.filter(|(target, _)| target.is_whole_site()) {
            for app in self.old_table.apps_at(&host.site) {
                if !app.has_whole_host() || app.url == *host {
                    continue;
                }
                match (app.access.whole_host, self.overrides(app, rule)) {
                    (WholeHost::Yes, true) => self.release_host(app),
                    (WholeHost::Auto, false) => self.keep_conditions_on_host(app),
                    (WholeHost::Yes, false) | (WholeHost::Auto, true) | (WholeHost::No, _) => {}
                }
            }
        }
    }

    /// Whether an app would replace a value of its host's rule. A rule that names no people leaves it the host.
    fn overrides(&self, app: &AppAtHost, rule: &Policy) -> bool {
        let own = &app.access.own;
        let Some(people) = people_of(rule) else {
            return false;
        };
        let mut named = OwnAccess::named_by(rule);
        named.merge(self.intent.flags.clone());
        own.people().is_some_and(|own| own != people) || !own.conflicting_with(&named).is_empty()
    }

    /// A file's rule that agrees with an app leaves the host the conditions of which that file knows nothing.
    fn keep_conditions_on_host(&mut self, app: &AppAtHost) {
        let conditions = app.access.own.conditions().restricting();
        let is_unknown_to_file = conditions
            .aspects()
            .any(|aspect| !self.intent.is_in_file(&app.name, aspect));
        let serves_host = !app.is_removed && !app.access.is_routed_by_path;
        let stays = self.values.contains(&Member::AppUrl.of(&app.name));
        if !self.intent.is_command() && is_unknown_to_file && serves_host && stays {
            self.set_whole_host(&app.name, WholeHost::Yes);
        }
    }

    fn release_host(&mut self, app: &AppAtHost) {
        let AppAtHost { name, url, .. } = app;
        let host = &url.site;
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
        (old.sites() == app.sites()).then_some(old)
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
            .sites()
            .iter()
            .flat_map(|site| table.apps_at(site))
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
            .policy_at(&Site::App(app.name.clone()).into());
        let app_people = old
            .wanted
            .clone()
            .or_else(|| sign_in_rule.and_then(people_of));
        let host_people: Vec<Policy> = app
            .sites()
            .into_iter()
            .filter_map(|site| people_of(self.values.policy_at(&site.into())?))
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
