//! Apps: what else changes when the groups or options of an app are set.

use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Member, OwnAccess, Policy, Site, ValueKey, WholeHost,
};

use super::rules::edit_rule;
use super::{Edit, give, unset};
use crate::entries::target_of_url;
use crate::table::rows::{Rule, find_rule, people_of, policy_for, start_page};
use crate::table::{AppAtHost, Table};

impl Edit<'_> {
    /// Makes the values that a command gives an app take effect.
    ///
    /// After `app set wiki --factor 2`, for example, no page of the wiki is still exempt from MFA.
    pub(super) fn set_apps(&mut self) {
        if !self.intent.entered.keys().any(ValueKey::is_own_access) {
            return;
        }
        let table = self.new_table();
        for app in &table.apps {
            let entered = self.intent.entered_for(&app.name, &app.access);
            if !entered.is_empty() {
                self.set_app(app, &entered, &table);
            }
        }
    }

    fn set_app(&mut self, app: &AppConfig, entered: &OwnAccess, table: &Table) {
        let fallback = self
            .repeats_groups(app, entered)
            .then(|| self.values.clone());
        if app.whole_host.is_auto() {
            let whole_host = if table.shares_a_host(app) {
                self.choose_whole_host_if_shared(app, entered, table)
            } else {
                self.choose_whole_host_if_alone(app, table)
            };
            self.values
                .set(&Member::AppWholeHost.of(&app.name), whole_host);
        }
        for at_host in table.hosts_of(&app.name) {
            self.edit_written_rules(at_host, entered, table);
        }
        if self.intent.options.contains_key(&app.name) {
            self.drop_needless(app, entered);
        }
        if let Some(fallback) = fallback {
            self.keep_decisions(app, fallback);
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

    /// The rule for exactly the app's path changes with it, and its pages lose their exemptions.
    fn edit_written_rules(&mut self, app: &AppAtHost, entered: &OwnAccess, table: &Table) {
        let url = &app.url;
        let old_hosts = self.old_table.hosts_of(&app.name);
        let was_here = old_hosts.iter().any(|old| old.url == *url);
        // such as `GET example.com/wiki`
        let start_rule = find_rule(&start_page(url), self.old_values)
            .map(|rule| rule.target)
            .filter(|target| target.path == url.path);
        let new_conditions = entered.conditions().restricting();
        for (target, policy) in self.old_values.rules_at(url.site.clone()) {
            if !self.follows_app(Rule { target, policy }, app, table) {
                continue;
            }
            let changes = if was_here && target == url {
                entered.except(Aspect::Sign)
            } else if was_here && start_rule == Some(target) {
                entered.options().except(Aspect::Sign)
            } else {
                OwnAccess::default()
            };
            let mut rule = edit_rule(policy, &changes);
            if !target.is_whole_site() {
                rule.exempt.retain(|aspect| !new_conditions.has(*aspect));
            }
            self.values.insert_rule(target.clone(), rule);
        }
    }

    /// Whether a change of an app may edit this written rule.
    fn follows_app(&self, rule: Rule<'_>, app: &AppAtHost, table: &Table) -> bool {
        let Rule { target, policy } = rule;
        let is_for_all_apps =
            target.path.is_empty() && table.is_shared(&target.site) && policy.exempt.is_empty();
        !self.intent.names_rule(target)
            && table.is_page_of(target, &app.name)
            && !is_for_all_apps
            && !policy.is_public()
            && !policy.is_clients_only()
    }

    /// Stores `--factor 1` and the like only if the app would inherit something else.
    ///
    /// Otherwise the app would be exempt from MFA that a wildcard demands later.
    fn drop_needless(&mut self, app: &AppConfig, entered: &OwnAccess) {
        let emptied = entered.options().emptied();
        if emptied.is_empty() {
            return;
        }
        unset(&app.name, &emptied, self.values);
        let table = self.new_table();
        let at_places = table
            .places_of(&app.name)
            .map(|place| OwnAccess::of(&policy_for(place, &table.rows)));
        for inherited in at_places.chain([table.access_of(app)]) {
            give(
                &app.name,
                &emptied.conflicting_with(&inherited),
                self.values,
            );
        }
    }

    /// A group that a file takes from an app also leaves the rule for exactly its path, unless the file has that rule.
    ///
    /// A rule for `example.com/wiki` outranks the app at that URL, so it would go on admitting the group.
    pub(super) fn revoke_at_paths(&mut self) {
        for name in self.intent.entered.names_with(Member::AppGroups) {
            if let Some(rule) = self.narrow_rule_at_path(name) {
                self.values.insert_rule(rule.target, rule.policy);
            }
        }
    }

    /// The rule for an app's path, without the groups that the app loses. `None` if it stays as it is.
    fn narrow_rule_at_path(&self, name: &str) -> Option<AccessRule> {
        let app = self.values.read_app(name).ok()??;
        let target = target_of_url(&app)?;
        let is_in_file = self.intent.file.policy_at(&target).is_some();
        if app.is_client() || target.is_whole_site() || is_in_file {
            return None;
        }
        let rule = self.values.policy_at(&target)?;
        let new = app.wanted.filter(Policy::restricts)?;
        let old = self.old_table.stated_groups(self.old_table.app(name)?)?;
        let was_open_to_all = people_of(rule) == Some(Policy::everyone()) && !old.restricts();
        let people = if was_open_to_all {
            new
        } else {
            Policy::for_groups(rule.groups().filter(|group| !is_revoked(group, &old, &new)))
        };
        // a rule that lost its last group would admit everyone
        if !people.restricts() {
            return None;
        }
        let policy = rule
            .clone()
            .with_permits_of(people.with_options(&rule.options()));
        Some(AccessRule { target, policy })
    }
}

fn is_revoked(group: &str, old: &Policy, new: &Policy) -> bool {
    let was_admitted = !old.restricts() || old.groups().any(|name| name == group);
    was_admitted && !new.groups().any(|name| name == group)
}
