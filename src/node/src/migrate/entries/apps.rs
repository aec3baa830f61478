//! Apps: stores the planned entries as the values of apps, and as rules.
//!
//! An app has one set of values for all its targets. What these do not have in common, and what only a rule can say,
//! goes into the rule for exactly that target. What a written rule says there stays in it.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_access::AccessEntries;
use sojourn_access::entries::target_of_url;
use sojourn_base::config::{
    AccessValue, AppConfig, Aspect, EXEMPT_PATHS, Member, OwnAccess, Policy, RuleScope,
    SettingValues, Target, Value, ValueKey, WholeHost,
};

use super::old_access::{OldAccess, find_at};
use super::table::AppAtHost;
use super::table::rows::{Rule, policy_for};

/// One target of an app.
struct AppEntry<'a> {
    planned: Rule<'a>,
    written: Option<Rule<'a>>,
}

/// What an app says itself.
#[derive(Default)]
struct AppValues {
    /// Without empty options.
    access: OwnAccess,
    exempt: BTreeSet<Aspect>,
    exempts_paths: bool,
}

impl AppEntry<'_> {
    fn is_sign_in(&self) -> bool {
        matches!(self.planned.target.scope, RuleScope::App(_))
    }

    /// Whether this value of its app applies to it.
    fn takes(&self, aspect: Aspect, app: &AppConfig) -> bool {
        if self.is_sign_in() {
            return aspect == Aspect::Groups || aspect.is_condition();
        }
        !(app.is_client() && self.planned.policy.is_public())
    }

    /// The rule that adds to the app's values what they lack.
    fn to_rule(&self, app: &AppValues) -> Policy {
        let mut rule = self.planned.policy.clone();
        // a rule without people keeps its networks only together with its clients
        if rule.is_clients_only() {
            return rule;
        }
        let written = self.written.map(|written| written.policy);
        let repeated = written.map(OwnAccess::of).unwrap_or_default();
        let left_to_app = app.access.options().without(&repeated);
        let emptied = OwnAccess::of(&Policy::everyone()).select(|aspect| left_to_app.has(aspect));
        rule.permits = emptied.apply_to(&rule).permits;
        rule.exempt.retain(|aspect| {
            !app.exempt.contains(aspect) || written.is_some_and(|rule| rule.exempt.contains(aspect))
        });
        rule.exempts_paths &= !app.exempts_paths;
        rule
    }
}

/// Sets `whole_host` for the apps at a path whose access also applied to the rest of their host.
pub fn keep_whole_hosts(old: &OldAccess, values: &mut SettingValues) {
    let table = &old.table;
    for (scope, at_host) in &table.hosts {
        let host = Target::from(scope.clone());
        let policy = policy_for(&host, &table.rows);
        let live = at_host.iter().filter(|app| !app.is_removed);
        let is_taken = live
            .clone()
            .any(|app| !app.access.is_client && app.url == host);
        let is_free = !is_taken && !table.is_left_behind(&host, &old.written);
        let is_proxied =
            |app: &&AppAtHost| table.app(&app.name).is_some_and(|app| !app.is_client());
        let at_paths = live.filter(|app| app.is_at_path()).filter(is_proxied);
        let (fitting, others): (Vec<&AppAtHost>, Vec<&AppAtHost>) = at_paths.partition(|app| {
            let had_host = app.has_whole_host() || app.covers_rest_of_host;
            is_free && had_host && policy_for(&app.url, &table.rows).permits == policy.permits
        });
        let asks_for_host = |app: &&AppAtHost| app.access.whole_host == WholeHost::Yes;
        if !fitting.iter().any(asks_for_host)
            && let Some(app) = fitting.first()
        {
            values.set(&Member::AppWholeHost.of(&app.name), WholeHost::Yes);
        }
        for app in others.into_iter().filter(asks_for_host) {
            values.set(&Member::AppWholeHost.of(&app.name), WholeHost::No);
        }
    }
}

/// Adds the `planned` entries to `values`, which have the `apps` and no rules.
pub fn store_entries(
    planned: &SettingValues,
    apps: &AccessEntries,
    written: &SettingValues,
    values: &mut SettingValues,
) {
    let mut by_app = Vec::new();
    let mut app_counts: BTreeMap<&Target, usize> = BTreeMap::new();
    for app in &apps.apps {
        let mut entries = Vec::new();
        for target in apps.targets_of(&app.name) {
            if let Some(planned) = find_at(target, planned) {
                *app_counts.entry(planned.target).or_default() += 1;
                let written = find_at(target, written);
                entries.push(AppEntry { planned, written });
            }
        }
        by_app.push((app, entries));
    }
    for (target, policy) in planned.rules() {
        if !app_counts.contains_key(target) {
            values.insert_rule(target.clone(), policy.clone());
        }
    }
    for (app, entries) in by_app.iter().filter(|(_, entries)| !entries.is_empty()) {
        let own = store_app(app, entries, values);
        for entry in entries {
            let Rule { target, policy } = entry.planned;
            let rest = entry.to_rule(&own);
            let app_suffices = entry.written.is_none()
                && own.access.has(Aspect::Groups)
                && !rest.is_public()
                && rest == rest.people();
            if app_suffices {
                continue;
            }
            if entry.is_sign_in() && RuleScope::of_app(&app.name).is_none() {
                // no rule can name this sign-in, so it closes
                values.set(&Member::AppGroups.of(&app.name), Value::UNSET);
            } else if app_counts[target] > 1 {
                values.insert_rule(target.clone(), policy.clone());
            } else {
                values.insert_rule(target.clone(), rest);
            }
        }
    }
    for (app, entries) in &by_app {
        deny_whole_host(app, entries, planned, values);
    }
}

/// Gives an app the values that all its entries have, unless written rules have them already.
fn store_app(app: &AppConfig, entries: &[AppEntry<'_>], values: &mut SettingValues) -> AppValues {
    let mut own = AppValues::default();
    let mut exempt_names: Vec<&str> = Vec::new();
    for aspect in Aspect::ALL {
        let earlier = app.access.get(aspect);
        let taking = entries.iter().filter(|entry| entry.takes(aspect, app));
        let lacks_rule = taking.clone().any(|entry| entry.written.is_none());
        let mut wanted =
            taking.map(|entry| OwnAccess::of(entry.planned.policy).get(aspect).cloned());
        let first = wanted.next().filter(|_| aspect != Aspect::Sign);
        let Some(first) = first else {
            if matches!(earlier, Some(AccessValue::Invalid(..))) {
                values.set(&aspect.member().of(&app.name), Value::UNSET);
            }
            continue;
        };
        let may_say = lacks_rule || earlier.is_some();
        let is_common = may_say && wanted.all(|other| other == first);
        let is_exempt =
            may_say && (entries.iter()).all(|entry| entry.planned.policy.exempt.contains(&aspect));
        let common =
            first.filter(|value| is_common && (aspect == Aspect::Groups || !value.is_empty()));
        own.access.merge(OwnAccess::from_iter(common.clone()));
        own.exempt.extend(is_exempt.then_some(aspect));
        let value = match common {
            Some(value) => {
                exempt_names.extend(is_exempt.then_some(aspect.name()));
                Some(value)
            }
            None if is_exempt => Some(AccessValue::from_json(aspect, &aspect.empty())),
            None if aspect == Aspect::Groups || aspect.is_condition() => None,
            // such as `keys = false`, which does no harm
            None => earlier.filter(|value| value.is_empty()).cloned(),
        };
        // an unchanged value keeps the spelling that the admin chose
        if value.as_ref() != earlier {
            let json = value.as_ref().map(AccessValue::to_json);
            values.set(&aspect.member().of(&app.name), json);
        }
    }
    let hosts = entries.iter().filter(|entry| !entry.is_sign_in());
    let hosts = hosts.filter(|entry| entry.planned.target.is_whole_scope());
    let exemptions =
        hosts.map(|entry| entry.planned.policy.exempts_paths && entry.written.is_none());
    own.exempts_paths = exemptions.min() == Some(true);
    exempt_names.extend(own.exempts_paths.then_some(EXEMPT_PATHS));
    values.set(&Member::AppExempt.of(&app.name), exempt_names);
    own
}

/// Sets `whole_host = false` where an app's conditions could be meant for the other rules of its host.
fn deny_whole_host(
    app: &AppConfig,
    entries: &[AppEntry<'_>],
    planned: &SettingValues,
    values: &mut SettingValues,
) {
    let Some(url) = target_of_url(app).filter(|url| !url.is_whole_scope()) else {
        return;
    };
    let has_conditions = |entry: &AppEntry<'_>| {
        entry.planned.target.competes_with(&url) && entry.planned.policy.options().has_conditions()
    };
    let is_open_question = app.whole_host.is_auto()
        && entries.iter().any(has_conditions)
        && planned.policy_at(&url.scope.clone().into()).is_none();
    let is_rule_outside = |(target, policy): (&Target, &Policy)| {
        !url.includes(target)
            && !policy.is_public()
            && !policy.is_closed()
            && values.contains(&ValueKey::Rule(target.clone()))
    };
    if is_open_question && planned.rules_at(url.scope.clone()).any(is_rule_outside) {
        values.set(&Member::AppWholeHost.of(&app.name), WholeHost::No);
    }
}
