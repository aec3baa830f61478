//! Vacated URLs: `settings apply --replace` and an undo keep the groups at the URL of an app that they drop or move.
//!
//! The service may still be running there. So the change gets the record of a removed app, like the one that
//! `app remove` leaves, but only where the URL would otherwise admit somebody new. The closed rules for its pages
//! stay with it. Each `--replace` decides that again, so a file that protects the URL ends the record.
//!
//! What `--replace` keeps is one of the `leftovers` of `settings_store`, so it never admits more than the file.

use serde_json::json;
use sojourn_access::entries::is_behind_proxy;
use sojourn_access::table::rows::{people_of, policy_for};
use sojourn_access::table::{AppAtHost, Table};
use sojourn_access::{Audience, common_policy};
use sojourn_base::config::{
    Aspect, Member, OwnAccess, Policy, RuleScope, Setting, SettingValues, Target, ValueKey,
    WholeHost,
};

use crate::settings_store::leftovers::Leftovers;
use crate::settings_store::narrowing::{add_rule, describe_record, find_policy};
use crate::settings_store::{SettingsFinding, StoredSettings};

/// What keeps the vacated URLs closed.
#[derive(Default)]
pub(super) struct Vacated {
    /// The keys of the records and rules.
    pub keys: Vec<ValueKey>,
    /// A warning for each new record.
    pub findings: Vec<SettingsFinding>,
}

/// Adds to `change` the records that keep the vacated URLs closed.
pub(super) fn keep_closed(before: &StoredSettings, change: &mut SettingValues) -> Vacated {
    let asked = change.clone();
    let mut values = before.values.clone();
    values.apply(change);
    let table = Table::of(&values);
    let mut findings = Vec::new();
    let mut rows = table.rows.clone();
    for app in &list_apps(before) {
        let old_policy = policy_for(&app.url, &before.table().rows);
        let dropped_rules = list_dropped_rules(app, before, &values);
        let mut pages = dropped_rules
            .rules()
            .map(|(page, _)| page)
            .chain([&app.url]);
        let opens = pages.any(|page| {
            let earlier = Audience::from(&policy_for(page, &before.table().rows));
            Audience::from(&policy_for(page, &rows)).exceeds(&earlier)
        });
        let rule = values.policy_at(&app.url);
        let has_new_rule =
            rule.and_then(people_of).is_some() && rule != before.values.policy_at(&app.url);
        if opens && !has_new_rule && is_vacated(app, &table) {
            add_record(app, &old_policy, &table, change);
            keep_sign_ins(app, &old_policy, [before.table(), &table], change);
            change.extend(&dropped_rules);
            if before.table().is_shared(&app.url.scope) {
                values.apply(change);
                rows = Table::of(&values).rows;
            }
            if !app.is_removed {
                findings.push(describe_record(app, &old_policy));
            }
        }
    }
    let mut keys = asked.differences(change);
    keys.retain(|key| key.setting() == Setting::Access);
    // the rule for the sign-in to a client may take the place of the client's own groups
    let clients = table.apps.iter().filter(|app| app.wanted.is_some());
    for sign_in in clients.filter_map(|app| RuleScope::of_app(&app.name)) {
        let rule = ValueKey::Rule(sign_in.into());
        keys.retain(|key| *key != rule);
    }
    Vacated { keys, findings }
}

/// The apps and records whose URLs a change may vacate. Outer ones come first, because inner ones inherit from them.
///
/// Beside a leftover, an OIDC client covers no pages, and a rule protects its host for it. Here it has that host again.
fn list_apps(before: &StoredSettings) -> Vec<AppAtHost> {
    let leftovers = Leftovers::read(before, &SettingValues::default()).of_dropped_apps;
    let mut apps: Vec<AppAtHost> = before.table().hosts.values().flatten().cloned().collect();
    for app in &mut apps {
        let host = Target::from(app.url.scope.clone());
        let key = ValueKey::Rule(host.clone());
        let has_leftover_rule = leftovers.contains(&key) && before.values.contains(&key);
        if has_leftover_rule && !app.is_removed {
            app.place.get_or_insert(host);
        }
    }
    apps.sort_by_key(|app| app.place.as_ref().map(|place| place.path.len()));
    apps
}

/// The closed rules for the pages of `app`, such as `/wiki/admin`, that the new `values` lack.
///
/// They keep only what restricts, because the change takes back what they granted beyond the app.
fn list_dropped_rules(
    app: &AppAtHost,
    before: &StoredSettings,
    values: &SettingValues,
) -> SettingValues {
    let rows = &before.table().rows;
    let mut dropped = SettingValues::default();
    for (page, rule) in before.values.rules_at(app.url.scope.clone()) {
        let is_dropped = !rule.is_public() && values.policy_at(page).is_none();
        let is_inner = !page.is_whole_scope() && *page != app.url;
        if is_dropped
            && is_inner
            && before
                .table()
                .owner(page)
                .is_some_and(|owner| owner.url == app.url)
        {
            let policy = common_policy(&policy_for(page, rows), &policy_for(&app.url, rows));
            dropped.insert_rule(page.clone(), policy);
        }
    }
    dropped
}

/// Whether `app` covered pages, and has left its URL to no other app in the new `table`.
fn is_vacated(app: &AppAtHost, table: &Table) -> bool {
    let remaining = table.apps_at(&app.url.scope);
    // an OIDC client covers pages only while it is alone on its host
    let loses_host = app.access.is_client && !remaining.is_empty();
    let has_successor = remaining.iter().any(|other| {
        // the sign-in to an OIDC client does not protect the service of another app
        let is_only_client = table
            .app(&other.name)
            .is_some_and(|other| !is_behind_proxy(other));
        let can_succeed = app.access.is_client || !is_only_client;
        let takes_pages = (other.place.is_some() && can_succeed) || other.name == app.name;
        takes_pages && other.url.competes_with(&app.url)
    });
    let still_covers_url = table.is_page_of(&app.url, &app.name);
    app.place.is_some() && !loses_host && !has_successor && !still_covers_url
}

/// The record has the groups and conditions of `policy` as its own, because the change may also drop their source.
fn add_record(app: &AppAtHost, policy: &Policy, table: &Table, change: &mut SettingValues) {
    let in_effect = OwnAccess::of(policy);
    let mut access = app.access.clone();
    let people = app.access.own.people();
    let admits_nobody = policy.is_clients_only() && people.is_some_and(|own| own.is_clients_only());
    if !admits_nobody {
        access.own = in_effect.only(Aspect::Groups);
        access.own.merge(in_effect.conditions().non_empty());
    }
    let remaining = table.apps_at(&app.url.scope);
    access.whole_host = if app.has_whole_host() && remaining.is_empty() {
        WholeHost::Yes
    } else {
        WholeHost::No
    };
    change.insert(app.removed_key(), json!(access));
    // a record without groups would admit every approved user
    if policy.is_clients_only() && !admits_nobody {
        change.insert_rule(app.url.clone(), Policy::clients_only());
    }
    // beside the record, the last app of the host would no longer protect the pages outside its path
    if let [last] = remaining
        && !last.is_removed
        && last.is_at_path()
        && last.has_whole_host()
    {
        change.insert(Member::AppWholeHost.of(&last.name), true);
    }
}

/// Gives a rule to the sign-in of each OIDC client beside the record of `app`, which it would otherwise inherit from.
///
/// A client that has had the groups of `app`, as in `policy`, admits nobody new.
fn keep_sign_ins(
    app: &AppAtHost,
    policy: &Policy,
    [before, table]: [&Table; 2],
    change: &mut SettingValues,
) {
    let remaining = table.apps_at(&app.url.scope).iter();
    for client in remaining.filter_map(|other| table.app(&other.name)) {
        let sign_in = RuleScope::of_app(&client.name).map(Target::from);
        let unnamed = sign_in.filter(|sign_in| table.rows.policy_at(sign_in).is_none());
        let Some(sign_in) = unnamed.filter(|_| !is_behind_proxy(client)) else {
            continue;
        };
        let mut rule = table.access_of(client).apply_to(&Policy::clients_only());
        let earlier = find_policy(&sign_in, before);
        let had_rule = before.rows.policy_at(&sign_in).is_some();
        let had_its_groups = had_rule || earlier.people() == policy.people();
        let had_own_groups = before
            .app(&client.name)
            .is_none_or(|old| old.wanted.is_some());
        let has_inherited = had_its_groups && !had_own_groups && client.wanted.is_none();
        if has_inherited && Audience::from(&rule).exceeds(&Audience::from(&earlier)) {
            rule = common_policy(&rule, &earlier);
            add_rule(sign_in, rule, table, change);
        } else {
            change.insert_rule(sign_in, rule);
        }
    }
}
