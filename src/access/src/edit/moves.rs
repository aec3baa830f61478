//! Moves: keeps pages protected when an app is added, moved to another URL, or removed.
//!
//! A service may still run at an app's old URL. So Sojourn stores a record of the removed app there, which goes on
//! applying the app's groups and conditions. The next app at that URL takes them over.

use std::collections::BTreeSet;

use serde_json::json;
use sojourn_base::config::{
    AccessRule, Member, OwnAccess, Policy, RuleOptions, RuleScope, Setting, Target, Value,
    ValueKey, WholeHost,
};

use super::rules::with_exemptions;
use super::{Edit, unset};
use crate::Audience;
use crate::entries::entries;
use crate::table::rows::{find_rule, inherited_options, with_conditions_of};
use crate::table::{AppAtHost, Table};

/// The settings of an app that determine where users reach it. An app has moved if one of them changes.
const LOCATION: [Member; 4] = [
    Member::AppUrl,
    Member::AppUpstream,
    Member::AppCallbacks,
    Member::AppDevice,
];

impl Edit<'_> {
    /// Protects the old and new URLs of the apps that the change adds, moves or removes. Returns the apps' names.
    ///
    /// If the wiki moves to another host, the old host stays limited to the wiki's groups, and the rule for `/admin` is
    /// copied to the new host.
    pub(super) fn follow_moves(&mut self) -> BTreeSet<String> {
        let moved = self.list_moved();
        if moved.is_empty() {
            return moved;
        }
        let table = self.new_table();
        let mut exempt_pages = Vec::new();
        for name in &moved {
            exempt_pages.extend(self.follow_move(name, &moved, &table));
        }
        self.keep_restrictions(&moved);
        // only now do the apps have all their conditions
        let table = self.new_table();
        for page in exempt_pages {
            let rule = with_exemptions(&page.target, &page.policy, &table);
            self.values.insert_rule(page.target, rule);
        }
        moved
    }

    fn list_moved(&self) -> BTreeSet<String> {
        self.old_values
            .names_in(Setting::Apps)
            .chain(self.values.names_in(Setting::Apps))
            .filter(|name| self.has_moved(name))
            .map(str::to_owned)
            .collect()
    }

    fn has_moved(&self, name: &str) -> bool {
        let mut keys = LOCATION.iter().map(|member| member.of(name));
        keys.any(|key| !self.old_values.agrees_with(self.values, &key))
    }

    /// Protects the old and new URLs of the app `name`, which the change adds, moves or removes.
    ///
    /// Returns the rules that were copied to the new host, and that the caller must exempt from the app's conditions
    /// again, such as a rule for `/api` that needed no MFA before the move.
    fn follow_move(
        &mut self,
        name: &str,
        moved: &BTreeSet<String>,
        table: &Table,
    ) -> Vec<AccessRule> {
        let old_hosts = self.old_table.hosts_of(name);
        let new_hosts = table.hosts_of(name);
        for old in &old_hosts {
            if !new_hosts.iter().any(|new| keeps_pages(old, new)) {
                self.leave(old, moved);
            }
        }
        let (stayed, arrived): (Vec<_>, Vec<_>) = new_hosts
            .into_iter()
            .partition(|new| old_hosts.iter().any(|old| keeps_pages(old, new)));
        if stayed.is_empty() {
            self.set_whole_host(name, WholeHost::Auto);
        }
        let mut exempt_pages = Vec::new();
        for app in arrived {
            exempt_pages.extend(self.take_rules_along(app, table));
            self.arrive(app, table);
        }
        // for an app without a URL or a sign-in, groups and options would be refused as having no effect
        if let Some(app) = table.app(name).filter(|app| entries(app).is_empty()) {
            let entered = self.intent.entered_for(name, &app.access);
            unset(name, &app.access.without(&entered), self.values);
        }
        exempt_pages
    }

    /// Keeps an OIDC client's groups from opening a host on which the client merely has a callback.
    ///
    /// A client for `staff` may get a callback on `vault.example.com`, which a wildcard reserves for `ops`. As the only
    /// app there, the client would cover the whole host. To prevent that, this stores the record of a removed app at
    /// that host, with the client's name and no groups or options.
    pub(super) fn keep_foreign_hosts(&mut self) {
        let has_client_with_groups = self
            .values
            .names_with(Member::AppCallbacks)
            .any(|name| self.values.contains(&Member::AppGroups.of(name)));
        if !has_client_with_groups {
            return;
        }
        let table = self.new_table();
        for app in table.hosts.values().flatten() {
            if self.opens_foreign_host(app) {
                let mut access = app.access.clone();
                access.own = OwnAccess::default();
                access.whole_host = WholeHost::Auto;
                self.values.insert(app.removed_key(), json!(access));
            }
        }
    }

    /// Whether an OIDC client's groups would let more users into its callback's host, without the admin asking for it.
    fn opens_foreign_host(&self, app: &AppAtHost) -> bool {
        if !app.access.is_client || app.is_removed {
            return false;
        }
        let (Some(host), Some(people)) = (&app.place, app.access.own.people()) else {
            return false;
        };
        if self.asks_for_host(app) || self.is_own_host(app, host) {
            return false;
        }
        find_rule(host, &self.old_table.rows).is_some_and(|old| {
            Audience::from(&people).exceeds(&Audience::from(&old.policy.people()))
        })
    }

    /// Whether the admin means an OIDC client's groups to apply to the host of its callback.
    ///
    /// That is so if the command or file sets the client's `whole_host`, or sets its groups while `whole_host` is
    /// unset.
    fn asks_for_host(&self, app: &AppAtHost) -> bool {
        let source = self.intent.source();
        let asks_by_groups =
            app.access.whole_host.is_auto() && source.sets(&Member::AppGroups.of(&app.name));
        asks_by_groups || source.sets(&Member::AppWholeHost.of(&app.name))
    }

    /// Whether `app` already covered this host before the change, or has just replaced a removed app that did.
    fn is_own_host(&self, app: &AppAtHost, host: &Target) -> bool {
        let Some(owner) = self.old_table.owner(host) else {
            return false;
        };
        let old_apps = self.old_table.apps_at(&host.scope);
        let was_here = old_apps.iter().any(|old| old.is_app(&app.name));
        let has_taken_over =
            !was_here && owner.is_removed && !self.values.contains(&owner.removed_key());
        owner.name == app.name || has_taken_over
    }

    /// Stores a record of an app that leaves a host, so that the old URL keeps the app's groups and conditions.
    ///
    /// `moved` names all apps that the change adds, moves or removes. No record is stored if none is needed.
    fn leave(&mut self, app: &AppAtHost, moved: &BTreeSet<String>) {
        if !self.must_be_remembered(app) {
            return;
        }
        let scope = &app.url.scope;
        let mut access = app.access.clone();
        let others = self.old_table.apps_at(scope).iter();
        for other in others.filter(|other| !moved.contains(&other.name)) {
            if other.covers_rest_of_host && other.access.own.people() == app.access.own.people() {
                access.is_replaced = true;
            }
            // after a rename, the values must change with the app that stays
            let has_same_pages =
                other.place == app.place && other.covers_rest_of_host == app.covers_rest_of_host;
            if has_same_pages && !other.is_removed {
                access.own = access.own.without(&other.access.own);
            }
        }
        let had_host_alone = app.has_whole_host() && !self.old_table.is_shared(scope);
        if app.place.is_none() {
            access.own = OwnAccess::default();
        } else if had_host_alone && !access.is_routed_by_path && access.whole_host.is_auto() {
            access.whole_host = WholeHost::Yes;
        }
        self.values.insert(app.removed_key(), json!(access));
    }

    /// Whether an app that leaves a host needs a record there, because access or routing could change without one.
    ///
    /// False if the same change also removes the rule for the app's old URL, as `settings unset access.HOST/PATH` does.
    fn must_be_remembered(&self, app: &AppAtHost) -> bool {
        let scope = &app.url.scope;
        let affects_decisions = self.old_table.apps_at(scope).iter().any(|other| {
            let could_get_host = other.name != app.name && !scope.is_loopback();
            let could_have_pages = other.place.is_some() || could_get_host;
            could_have_pages && !other.access.own.is_empty()
        });
        let affects_host = affects_decisions || app.access.is_routed_by_path;
        let row = app.place.clone().map(ValueKey::Rule);
        let is_row_unset = row
            .and_then(|key| self.intent.entered.get(&key))
            .is_some_and(Value::is_unset);
        // a record exists from the time before the app became an OIDC client
        let is_remembered = app.place.is_none() && self.values.contains(&app.removed_key());
        affects_host && !is_row_unset && !is_remembered
    }

    /// Sets up an app at its new URL. The app takes over the groups and options of removed apps that had this URL.
    ///
    /// If there are none, `whole_host` keeps the host's other apps unchanged: a command confines a new `/ci` to its
    /// path, and a wiki that was alone on the host goes on covering the rest.
    fn arrive(&mut self, app: &AppAtHost, table: &Table) {
        let old_apps = self.old_table.apps_at(&app.url.scope);
        let predecessors: Vec<&AppAtHost> = old_apps
            .iter()
            .filter(|old| self.can_take_over(app, old))
            .collect();
        if !predecessors.is_empty() {
            for removed in predecessors {
                self.take_over(app, removed);
            }
            return;
        }
        let joins_others = !old_apps.is_empty() && !app.access.is_client;
        let has_only_its_path = joins_others || app.access.is_routed_by_path;
        if self.intent.is_command() && has_only_its_path {
            self.set_whole_host(&app.name, WholeHost::No);
        }
        if let [owner] = old_apps
            && self.must_keep_host(owner, table)
        {
            self.set_whole_host(&owner.name, WholeHost::Yes);
        }
    }

    fn can_take_over(&self, app: &AppAtHost, old: &AppAtHost) -> bool {
        if !old.is_removed || !has_same_url(old, app) {
            return false;
        }
        // a client protects pages only where it has the whole host
        let scope = &app.url.scope;
        let can_have_host = !self.old_table.is_shared(scope) && !scope.is_loopback();
        !app.access.is_client || old.access.is_client || can_have_host
    }

    fn take_over(&mut self, app: &AppAtHost, removed: &AppAtHost) {
        self.values.set(&removed.removed_key(), Value::UNSET);
        let mut inherited = removed.access.own.missing_from(&app.access.own);
        // an app that moves here takes over restrictions, but nothing like `keys = true`
        if self.old_table.app(&app.name).is_some() {
            inherited = inherited.restricting();
        }
        self.keep(&app.name, &inherited);
        self.set_whole_host(&app.name, removed.access.whole_host);
    }

    /// Whether `owner`, so far the only app on its host, needs `whole_host = true` now that a second app joins.
    ///
    /// A wiki at `/wiki` covers the whole host only while it is alone there. Without the setting, a new app at `/ci`
    /// would take the wiki's protection from pages such as `/other`.
    fn must_keep_host(&self, owner: &AppAtHost, table: &Table) -> bool {
        let had_host_by_default =
            !owner.is_removed && owner.has_whole_host() && owner.access.whole_host.is_auto();
        let new_apps = table.apps_at(&owner.url.scope);
        let stays = new_apps.iter().any(|app| app.is_app(&owner.name));
        // a file that has all the app's values must mean the same as on a new cluster
        let is_defined_by_file = !self.intent.is_command()
            && !owner.access.is_client
            && owner
                .access
                .own
                .aspects()
                .all(|aspect| self.intent.is_in_file(&owner.name, aspect));
        had_host_by_default
            && stays
            && !owner.access.is_routed_by_path
            && !owner.access.own.is_empty()
            && !is_defined_by_file
    }

    /// Copies the rules of a moved app's old host, such as the one for `/admin`, to the new host.
    ///
    /// Public rules and `public_networks` are not copied. Returns the copies of the rules to which the app's conditions
    /// added nothing, so that the caller can keep these pages exempt.
    fn take_rules_along(&mut self, app: &AppAtHost, table: &Table) -> Vec<AccessRule> {
        let Some(old_scope) = self.find_scope_to_copy(app, table) else {
            return Vec::new();
        };
        let entered = self.intent.entered_for(&app.name, &app.access.own);
        let enters_conditions = !entered.conditions().is_empty();
        let mut exempt_pages = Vec::new();
        for (old_target, rule) in self.old_values.rules_at(old_scope) {
            if rule.is_public() {
                continue;
            }
            let target = Target {
                scope: app.url.scope.clone(),
                ..old_target.clone()
            };
            let options = RuleOptions {
                public_networks: Vec::new(),
                ..rule.options()
            };
            if target.is_whole_scope() {
                self.take_host_rule_along(app, target, rule.clone().with_options(&options));
                continue;
            }
            let inherited = inherited_options(&target, &self.old_table.rows);
            let policy = rule
                .clone()
                .with_options(&with_conditions_of(options, &inherited));
            self.values.insert_rule(target.clone(), policy.clone());
            let decided_alone = self.old_table.rows.policy_at(old_target) == Some(&rule.plain());
            if decided_alone && !enters_conditions {
                exempt_pages.push(AccessRule { target, policy });
            }
        }
        exempt_pages
    }

    /// The old host whose rules should be copied to a moved app's new host.
    ///
    /// `None` if the new host already has a rule or another app, or if no old host has rules.
    fn find_scope_to_copy(&self, app: &AppAtHost, table: &Table) -> Option<RuleScope> {
        let scope = &app.url.scope;
        let has_rules = self.values.rules_at(scope.clone()).next().is_some();
        if app.place.is_none() || table.is_shared(scope) || has_rules {
            return None;
        }
        let mut old_scopes = self.old_table.app(&app.name)?.scopes();
        // the hosts that it leaves come first
        old_scopes.sort_by_key(|old| {
            table
                .apps_at(old)
                .iter()
                .any(|other| other.is_app(&app.name))
        });
        old_scopes
            .into_iter()
            .find(|old| old != scope && self.old_values.rules_at(old.clone()).next().is_some())
    }

    /// Turns the `rule` for a moved app's whole old host into settings of the app, unless the app already has them.
    ///
    /// What an app cannot store, such as `send_groups`, becomes a rule for the new `host`.
    fn take_host_rule_along(&mut self, app: &AppAtHost, host: Target, mut rule: Policy) {
        if !rule.is_clients_only() {
            let lacking = OwnAccess::named_by(&rule).missing_from(&app.access.own);
            self.keep(&app.name, &lacking);
            rule = rule.plain().with_permits_of(Policy::everyone());
            rule.signs = false;
        }
        if rule != Policy::everyone() {
            rule.inherits = true;
            self.values.insert_rule(host, rule);
        }
    }
}

/// Whether an app covers the same pages of a host before (`old`) and after (`new`) a change, and so has not moved.
///
/// An app that covers the whole host keeps its pages when its URL changes from `/wiki` to `/start`.
fn keeps_pages(old: &AppAtHost, new: &AppAtHost) -> bool {
    if old.url.scope != new.url.scope {
        return false;
    }
    let is_unchanged = has_same_url(old, new) && old.access.is_client == new.access.is_client;
    old.place == new.place || is_unchanged
}

/// Whether two apps have the same host and path. If `new` is behind the built-in proxy, `/Wiki` equals `/wiki`.
fn has_same_url(old: &AppAtHost, new: &AppAtHost) -> bool {
    let is_same_route = new.access.is_routed_by_path && old.url.competes_with(&new.url);
    old.url == new.url || is_same_route
}
