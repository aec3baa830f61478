//! Limit: finds where the settings of a backup admit more than a node's configuration file, and what satisfies both.
//!
//! The file may describe only a part of the cluster: admins add apps and rules by command. So a page is too open only
//! if it exceeds both the file alone, and the file together with what only the backup has.

use std::collections::BTreeSet;

use sojourn_access::entries::{is_behind_proxy, target_of_url};
use sojourn_access::impact::list_wider_pages;
use sojourn_access::table::Table;
use sojourn_access::table::rows::find_rule;
use sojourn_access::{Audience, CLOSED_BY_RESTORE, common_policy};
use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Member, OwnAccess, Policy, RuleOptions, RuleScope,
    SettingValues, Target, Value, ValueKey,
};

use crate::settings::apply::replace_rivals;
use crate::settings_store::StoredSettings;
use crate::settings_store::narrowing::find_policy;

/// The most that a restored node may admit.
pub(super) struct Limit {
    /// The file alone. It says nothing about the pages that it does not cover.
    file: Table,
    /// The file, with the backup's other apps, closed rules, and options for keys and machines.
    merged: Table,
}

impl Limit {
    pub fn new(own: &SettingValues, backup: &StoredSettings) -> Self {
        let own = &with_moved_pages(own, backup.table());
        let file = Table::of(own);
        let mut values = backup.values.clone();
        remove_what_opens(&mut values, &file, backup.table());
        // as at any start, a new rule for the URL of an app outranks the groups that the app has from an admin
        for (target, rule) in own.rules() {
            if !rule.inherits && backup.values.policy_at(target) != Some(rule) {
                let apps = backup.table().source_apps(target).into_iter();
                for app in apps.filter(|app| !app.is_removed) {
                    values.set(&app.groups_key(), Value::UNSET);
                }
            }
        }
        let mut change = own.clone();
        replace_rivals(&values, &mut change);
        values.apply(&change);
        let merged = Table::of(&values);
        Self { file, merged }
    }

    /// The groups and conditions that an `app` of `table` needs to satisfy the file too, wherever the file has it.
    ///
    /// Values that both only inherit are left to the rules, so that the app keeps following these.
    pub fn narrow_app(&self, app: &AppConfig, table: &Table) -> SettingValues {
        let mut change = SettingValues::default();
        let Some(in_file) = find_in_file(app, &self.file, table) else {
            return change;
        };
        let (Some(entry), Some(entry_in_file)) =
            (list_entries(app).pop(), list_entries(in_file).pop())
        else {
            return change;
        };
        let current = find_policy(&entry, table);
        let wanted = find_policy(&entry_in_file, &self.file);
        if current.is_clients_only() || wanted.is_clients_only() {
            return change;
        }
        let mut narrowed = common_policy(&current, &wanted);
        if narrowed.is_clients_only() {
            narrowed = Policy::for_groups([CLOSED_BY_RESTORE]).with_options(&current.options());
        }
        let has_moved = target_of_url(app) != target_of_url(in_file);
        let is_of_app = |aspect| has_moved || app.access.has(aspect) || in_file.access.has(aspect);
        let access = OwnAccess::of(&narrowed).without(&OwnAccess::of(&current));
        let is_for_people = |aspect: Aspect| {
            aspect.is_condition() || matches!(aspect, Aspect::Groups | Aspect::PublicNetworks)
        };
        for value in access.select(is_for_people).select(is_of_app).values() {
            change.insert(value.aspect().member().of(&app.name), value.to_json());
        }
        change
    }

    /// For each target where `table` exceeds the limit, a rule that satisfies both.
    pub fn list_narrower_rules(&self, table: &Table) -> SettingValues {
        let exceeds = |target: &Target, limit: &Table| {
            let current = Audience::from(&find_policy(target, table));
            current.exceeds(&Audience::from(&find_policy(target, limit)))
        };
        let mut targets = list_wider_pages(&self.merged, table);
        targets.extend(self.list_wider_methods(table));
        targets.retain(|page| self.covers(page) && exceeds(page, &self.file));
        // an app without groups has no rule of its own, and follows those around it, so these come first
        if targets.is_empty() {
            for app in &self.file.apps {
                targets.extend(list_entries(app).into_iter().filter(|entry| {
                    let current = find_policy(entry, table);
                    // a wildcard's rule that only the backup has may outrank the app's groups
                    let has_other_groups = app.wanted.as_ref().is_some_and(|wanted| {
                        Audience::from(&current.people()).exceeds(&Audience::from(wanted))
                    });
                    let is_open = exceeds(entry, &self.merged) || current.is_public();
                    (is_open || has_other_groups) && exceeds(entry, &self.file)
                }));
            }
        }
        let mut rules = SettingValues::default();
        for target in targets {
            let rule = narrow_row(&target, self.narrow_policy(&target, table), table);
            rules.insert_rule(target, rule);
        }
        rules
    }

    /// The requests for which `table` exceeds a rule for methods, even if another row of `merged` contradicts that rule.
    ///
    /// The file's `POST wiki.example.com` may meet a copy of the backup's `GET,POST *.example.com`.
    fn list_wider_methods(&self, table: &Table) -> Vec<Target> {
        let mut pages = Vec::new();
        for (target, rule) in self.merged.rows.rules() {
            for method in &target.methods {
                let page = Target {
                    methods: vec![method.clone()],
                    ..target.clone()
                };
                if Audience::from(&find_policy(&page, table)).exceeds(&Audience::from(rule)) {
                    pages.push(page);
                }
            }
        }
        pages
    }

    fn covers(&self, page: &Target) -> bool {
        find_rule(page, &self.file.rows).is_some() || self.file.owner(page).is_some()
    }

    /// The file alone decides where the two sides do not fit together, as with two apps at one URL.
    fn narrow_policy(&self, target: &Target, table: &Table) -> Policy {
        let current = find_policy(target, table);
        let narrowed = common_policy(&current, &find_policy(target, &self.merged));
        if narrowed.is_clients_only() || narrowed.is_public() || narrowed.permits == current.permits
        {
            return common_policy(&current, &find_policy(target, &self.file));
        }
        narrowed
    }
}

/// The rule that admits those whom `narrowed` does at `target`. The row's other values, such as `sign`, stay.
pub(super) fn narrow_row(target: &Target, narrowed: Policy, table: &Table) -> Policy {
    let row = table.rows.policy_at(target).cloned();
    row.unwrap_or_else(Policy::everyone)
        .with_permits_of(narrowed)
}

/// The `file`, with the `backup`'s restrictions for the pages of each app that the file has moved.
///
/// An admin's rule for `/wiki/hr` is not in the file. If that now has the wiki at `/kb`, the rule limits `/kb/hr`.
fn with_moved_pages(file: &SettingValues, backup: &Table) -> SettingValues {
    let table = Table::of(file);
    let mut values = file.clone();
    for app in &backup.apps {
        let Some(in_file) = find_in_file(app, &table, backup) else {
            continue;
        };
        let old_urls = list_urls(app, backup);
        let new_urls = list_urls(in_file, &table);
        for old in old_urls.difference(&new_urls) {
            for new in new_urls.difference(&old_urls) {
                for rule in list_moved_rules(app, [old, new], backup) {
                    if table.rows.policy_at(&rule.target).is_none() {
                        values.insert_rule(rule.target, rule.policy);
                    }
                }
            }
        }
    }
    values
}

/// Where the pages of an app begin. An OIDC client may stand behind a proxy, too.
fn list_urls<'t>(app: &AppConfig, table: &'t Table) -> BTreeSet<&'t Target> {
    let hosts = table.hosts_of(&app.name).into_iter();
    let with_pages = hosts.filter(|app| app.place.is_some() || !app.url.is_whole_scope());
    with_pages.map(|app| &app.url).collect()
}

/// The rules of the pages that are more restricted than the `old` URL of an app, as they would be at the `new` one.
fn list_moved_rules(app: &AppConfig, [old, new]: [&Target; 2], backup: &Table) -> Vec<AccessRule> {
    let start = Audience::from(&find_policy(old, backup));
    let mut rules = Vec::new();
    for (page, row) in backup.rows.rules_at(old.scope.clone()) {
        let path = match page.path.get(old.path.len()..) {
            Some(rest) if old.includes(page) => format!("{}{rest}", new.path),
            // the URL of an app with a whole host may be only its start page
            _ if backup.is_page_of(page, &app.name) => page.path.clone(),
            _ => continue,
        };
        if start.exceeds(&Audience::from(row)) {
            let target = Target {
                scope: new.scope.clone(),
                path,
                methods: page.methods.clone(),
            };
            rules.push(AccessRule {
                target,
                policy: row.plain(),
            });
        }
    }
    rules
}

/// Removes from a backup's `values` what the operator may have deleted from the `file` since, to close something.
fn remove_what_opens(values: &mut SettingValues, file: &Table, backup: &Table) {
    for rule in values.to_rules() {
        let owner = backup.owner(&rule.target).filter(|owner| !owner.is_removed);
        let app = owner.and_then(|owner| backup.app(&owner.name));
        if app.is_some_and(|app| find_in_file(app, file, backup).is_none()) {
            continue;
        }
        if rule.policy.is_public() {
            values.set(&ValueKey::Rule(rule.target), Value::UNSET);
            continue;
        }
        let options = RuleOptions {
            public_networks: Vec::new(),
            ..rule.policy.options()
        };
        values.insert_rule(rule.target, rule.policy.with_options(&options));
    }
    // the record of a removed app would outrank the file's rule for its URL
    for app in backup.hosts.values().flatten().filter(|app| app.is_removed) {
        let mut targets = app.place.iter().chain([&app.url]);
        if targets.any(|target| file.rows.policy_at(target).is_some()) {
            values.set(&app.removed_key(), Value::UNSET);
        }
    }
    for app in file.apps.iter().filter(|app| !list_entries(app).is_empty()) {
        for member in [
            Member::AppGroups,
            Aspect::PublicNetworks.member(),
            Member::AppWholeHost,
            Member::AppCallbacks,
        ] {
            values.set(&member.of(&app.name), Value::UNSET);
        }
        // a rule for an app's URL or sign-in would outrank its groups
        if !app.access.is_empty() {
            let sign_in = RuleScope::of_app(&app.name).map(Target::from);
            for entry in target_of_url(app).into_iter().chain(sign_in) {
                values.set(&ValueKey::Rule(entry), Value::UNSET);
            }
        }
    }
}

/// The file's entry for an `app` of the `backup`, unless that has neither a URL nor a sign-in.
///
/// A renamed app is one that the backup lacks, with the same URL, upstreams or callbacks.
pub(super) fn find_in_file<'a>(
    app: &AppConfig,
    file: &'a Table,
    backup: &Table,
) -> Option<&'a AppConfig> {
    let is_same_service = |other: &&AppConfig| {
        let routes = app.route.as_ref().zip(other.route.as_ref());
        let has_upstreams = routes.is_some_and(|(one, other)| one.upstreams == other.upstreams);
        let has_url = !app.url.is_empty() && app.url == other.url;
        let has_callbacks =
            app.has_callbacks() && app.connection.callbacks == other.connection.callbacks;
        has_url || has_upstreams || has_callbacks
    };
    let mut new_apps = file
        .apps
        .iter()
        .filter(|other| backup.app(&other.name).is_none());
    file.app(&app.name)
        .or_else(|| new_apps.find(is_same_service))
        .filter(|in_file| !list_entries(in_file).is_empty())
}

/// The URL of an app behind a proxy, and then the sign-in to an OIDC client.
fn list_entries(app: &AppConfig) -> Vec<Target> {
    let url = target_of_url(app).filter(|_| is_behind_proxy(app));
    let sign_in = RuleScope::of_app(&app.name).filter(|_| app.is_client());
    url.into_iter().chain(sign_in.map(Target::from)).collect()
}
