//! Apps: updates the stored rules that would otherwise override a change of an app's groups or options.
//!
//! For example, a rule for `example.com/wiki` outranks the app at that URL, so the rule must get the new groups too.

use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Member, OwnAccess, Policy, Target, Value, ValueKey,
};

use super::rules::edit_rule;
use super::{Edit, give, unset};
use crate::Audience;
use crate::entries::target_of_url;
use crate::table::rows::{Rule, find_rule, is_named, people_of, policy_for, start_page};
use crate::table::{AppAtHost, Table};

impl Edit<'_> {
    /// Makes the groups and options that a command gives an app take effect, by updating the rules for the app's pages.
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
        if app.whole_host.is_auto() {
            let whole_host = self.choose_whole_host(app, entered, table);
            self.values
                .set(&Member::AppWholeHost.of(&app.name), whole_host);
        }
        for at_host in table.hosts_of(&app.name) {
            self.edit_written_rules(at_host, entered, table);
        }
        if self.intent.options.contains_key(&app.name) {
            self.drop_needless(app, entered);
        }
    }

    /// Updates the stored rules for an app's pages after a command has set the `entered` groups or options on the app.
    ///
    /// The rule for exactly the app's URL, such as `example.com/wiki`, gets the same values. Rules for pages such as
    /// `/wiki/api` lose their exemptions from the entered conditions.
    fn edit_written_rules(&mut self, app: &AppAtHost, entered: &OwnAccess, table: &Table) {
        let url = &app.url;
        let old_hosts = self.old_table.hosts_of(&app.name);
        let was_here = old_hosts.iter().any(|old| old.url == *url);
        // such as `GET example.com/wiki`
        let start_rule = find_rule(&start_page(url), self.old_values)
            .map(|rule| rule.target)
            .filter(|target| target.path == url.path);
        let new_conditions = entered.conditions().restricting();
        for (target, policy) in self.old_values.rules_at(url.scope.clone()) {
            if !self.follows_app(Rule { target, policy }, app, table) {
                continue;
            }
            let gets_groups = target == url && app.is_at_path() && entered.has(Aspect::Groups);
            if policy.is_public() {
                // the groups of an OIDC client take effect at its sign-in
                if gets_groups && !table.app(&app.name).is_some_and(AppConfig::is_client) {
                    self.close_public_app(url, entered);
                }
                continue;
            }
            let changes = if was_here && target == url {
                entered.except(Aspect::Sign)
            } else if gets_groups && !widens(entered, policy) {
                entered.only(Aspect::Groups)
            } else if was_here && start_rule == Some(target) {
                entered.options().except(Aspect::Sign)
            } else {
                OwnAccess::default()
            };
            let mut rule = edit_rule(policy, &changes);
            if !target.is_whole_scope() {
                rule.exempt.retain(|aspect| !new_conditions.has(*aspect));
            }
            self.values.insert_rule(target.clone(), rule);
        }
    }

    /// Removes the public rule for an app's `url`, so that the groups that a command has just given the app apply.
    fn close_public_app(&mut self, url: &Target, entered: &OwnAccess) {
        self.values.set(&ValueKey::Rule(url.clone()), Value::UNSET);
        // a host that loses its last rule would open to every approved user
        if !is_named(&url.scope, self.values) {
            let rule = entered.only(Aspect::Groups).apply_to(&Policy::everyone());
            self.values.insert_rule(url.clone(), rule);
        }
    }

    /// Whether a stored rule is for a page of `app`, and may be edited automatically when a command changes the app.
    ///
    /// Never edited are a rule that the command itself names, a rule that admits no users, and the rule for a whole
    /// shared host, unless that rule has exemptions.
    fn follows_app(&self, rule: Rule<'_>, app: &AppAtHost, table: &Table) -> bool {
        let Rule { target, policy } = rule;
        let is_for_all_apps =
            target.path.is_empty() && table.is_shared(&target.scope) && policy.exempt.is_empty();
        let mut around = table.apps_around(target).into_iter();
        !self.intent.names_rule(target)
            && around.any(|outer| outer.is_app(&app.name))
            && !is_for_all_apps
            && !policy.is_clients_only()
    }

    /// Removes an entered value that only turns something off, such as `--factor 1`, if the app inherits the same.
    ///
    /// A stored `factor = 1` would exempt the app from MFA that an admin later requires for `*.example.com`.
    fn drop_needless(&mut self, app: &AppConfig, entered: &OwnAccess) {
        let mut emptied = entered.options().emptied();
        if target_of_url(app).is_some_and(|url| !url.is_whole_scope()) {
            // `--keys=false` must still hold when an app around it gets keys
            emptied = emptied.without(&emptied.restricting());
        }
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

    /// When a file takes a group from an app, also removes that group from the stored rule for the app's exact path.
    ///
    /// A rule for `example.com/wiki` outranks the app at that URL, and would go on admitting the group. A rule that the
    /// file itself contains is left alone.
    pub(super) fn revoke_at_paths(&mut self) {
        for name in self.intent.entered.names_with(Member::AppGroups) {
            if let Some(rule) = self.narrow_rule_at_path(name) {
                self.values.insert_rule(rule.target, rule.policy);
            }
        }
    }

    /// The stored rule for the exact path of the app `name`, without the groups that a file takes from the app.
    ///
    /// `None` if there is no such rule to edit, for example because the file itself contains the rule.
    fn narrow_rule_at_path(&self, name: &str) -> Option<AccessRule> {
        let app = self.values.read_app(name).ok()??;
        let target = target_of_url(&app)?;
        let is_in_file = self.intent.file.policy_at(&target).is_some();
        if app.is_client() || target.is_whole_scope() || is_in_file {
            return None;
        }
        let rule = self.values.policy_at(&target)?;
        let new = app.wanted.filter(Policy::restricts)?;
        let old = self.old_table.stated_groups(self.old_table.app(name)?)?;
        let was_open_to_all = people_of(rule) == Some(Policy::everyone()) && !old.restricts();
        let people = if was_open_to_all {
            new
        } else if rule.groups().next().is_some() {
            revoke_groups(rule, &old, &new)
        } else {
            return None;
        };
        let policy = rule
            .clone()
            .with_permits_of(people.with_options(&rule.options()));
        Some(AccessRule { target, policy })
    }
}

/// Whether an app's groups admit a user whom the groups of `rule` do not, as `guests, staff` does against `staff`.
fn widens(app: &OwnAccess, rule: &Policy) -> bool {
    app.people()
        .is_some_and(|people| Audience::from(&people).exceeds(&Audience::from(&rule.people())))
}

/// The groups of `rule`, without those that an app loses when its groups change from `old` to `new`.
///
/// If no group is left, the result has the groups that the app gains. If the app gains none, nobody is admitted.
fn revoke_groups(rule: &Policy, old: &Policy, new: &Policy) -> Policy {
    let mut groups: Vec<&str> = rule.groups().collect();
    groups.retain(|group| admits(new, group) || !admits(old, group));
    if groups.is_empty() {
        groups.extend(new.groups().filter(|group| !admits(old, group)));
    }
    if groups.is_empty() {
        Policy::clients_only()
    } else {
        Policy::for_groups(groups)
    }
}

fn admits(people: &Policy, group: &str) -> bool {
    !people.restricts() || people.groups().any(|name| name == group)
}
