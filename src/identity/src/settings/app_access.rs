//! App access: completes what a command or a form says about the groups and options of an app.
//!
//! A new app admits every approved user only where no other entry has a say. An app and the rule for exactly its URL
//! are one entry, so that rule follows what the command names.

use std::collections::BTreeSet;

use sojourn_access::entries::{list_web_pages, target_of_url};
use sojourn_access::{AccessEntries, OptionsEdit};
use sojourn_base::config::{
    AppConfig, Aspect, Collection, Member, OwnAccess, Policy, RuleScope, SettingValues,
    SettingsProblem, Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::check::check_entered_networks;
use super::invalid_setting;
use crate::settings_store::StoredSettings;

/// Validates an edit of an app's options, such as `factor`, and writes it into `entered`.
pub(super) fn enter_options(
    app: &AppConfig,
    options: &OptionsEdit,
    before: &AccessEntries,
    entered: &mut SettingValues,
) -> Result<()> {
    if options.is_empty() {
        return Ok(());
    }
    options.check()?;
    if !app.is_client() && target_of_url(app).is_none() {
        return Err(no_host_error());
    }
    let key = ValueKey::Rule(RuleScope::App(app.name.clone()).into());
    let policy = options.to_access().apply_to(&Policy::everyone());
    check_entered_networks(before, &SettingValues::single(key, Value::Rule(policy)))?;
    if options.exempt.is_some()
        && let Some(earlier) = before.app(&app.name)
    {
        // the list replaces all exemptions, also those by an empty condition
        for aspect in earlier.access.conditions().emptied().aspects() {
            entered.insert(aspect.member().of(&app.name), Value::UNSET);
        }
    }
    options.write_to_app(&app.name, entered);
    Ok(())
}

/// Adds to `entered` what follows from it for its apps.
///
/// # Errors
/// `Invalid` if a new app must name its groups, if an option has no effect, or if `closed` would change.
pub(super) fn complete_apps(before: &StoredSettings, entered: &mut SettingValues) -> Result<()> {
    let tables = entered.keys().map(ValueKey::table);
    let apps = tables.filter(|table| matches!(table, ValueKey::Table(Collection::Apps, _)));
    let names: BTreeSet<String> = apps.map(|table| table.name().to_owned()).collect();
    if names.is_empty() {
        return Ok(());
    }
    let mut values = before.values.clone();
    values.apply(entered);
    let after = AccessEntries::of(&values);
    for app in names.iter().filter_map(|name| after.app(name)) {
        let closed = Member::AppClosed.of(&app.name);
        if !values.agrees_with(&before.values, &closed) {
            return Err(closed_error(&app.name));
        }
        let targets = after.targets_of(&app.name);
        let earlier_targets = before.entries().targets_of(&app.name);
        let named = app
            .access
            .select(|aspect| entered.sets(&aspect.member().of(&app.name)));
        check_has_pages(app, targets, &named)?;
        if !earlier_targets.is_empty() {
            align_rules(app, earlier_targets, &named, &before.values, entered);
            continue;
        }
        // the conditions of a rule that is already there stay
        let groups = named.only(Aspect::Groups);
        align_rules(app, targets, &groups, &before.values, entered);
        let has_open_rule = |target: &Target| {
            find_stored_rule(&values, target).is_some_and(|(_, rule)| !rule.is_closed())
        };
        if app.wanted.is_none() && !targets.iter().all(has_open_rule) {
            let table = Collection::Apps.of(&app.name);
            let others = AccessEntries::of(&values.select(|key| key.table() != table));
            check_is_uncovered(app, &others)?;
            entered.insert(Member::AppGroups.of(&app.name), Vec::<String>::new());
        }
    }
    Ok(())
}

/// The stored rule for exactly this target, whose path may differ in case.
pub(super) fn find_stored_rule<'v>(
    values: &'v SettingValues,
    target: &Target,
) -> Option<(&'v Target, &'v Policy)> {
    let mut at_scope = values.rules_at(target.scope.clone());
    at_scope.find(|(other, _)| {
        other.path.eq_ignore_ascii_case(&target.path) && other.methods == target.methods
    })
}

/// Changes the rules at an app's `targets` where they would overrule the values that the command has `named`.
/// A rule that then only repeats the app is removed.
fn align_rules(
    app: &AppConfig,
    targets: &[Target],
    named: &OwnAccess,
    stored: &SettingValues,
    entered: &mut SettingValues,
) {
    for (target, rule) in targets
        .iter()
        .filter_map(|target| find_stored_rule(stored, target))
    {
        let key = ValueKey::Rule(target.clone());
        // an OIDC client guards public pages by its sign-in
        if entered.contains(&key) || rule.is_public() && app.is_client() {
            continue;
        }
        let of_rule = OwnAccess::named_by(rule);
        let overruled = named.select(|aspect| aspect == Aspect::Groups || of_rule.has(aspect));
        let mut aligned = overruled.apply_to(rule);
        let demanded = named.conditions().non_empty();
        aligned.exempt.retain(|aspect| !demanded.has(*aspect));
        if aligned == *rule {
            continue;
        }
        let repeats_app = app.wanted == Some(aligned.people())
            && OwnAccess::named_by(&aligned)
                .without(&app.access)
                .is_empty()
            && aligned.send_groups.is_none()
            && !aligned.exempts_paths;
        if repeats_app {
            entered.insert(key, Value::UNSET);
        } else {
            entered.insert(key, Value::Rule(aligned));
        }
    }
}

/// Refuses a new app without groups if an entry covers its URL or a callback. It would not get that entry's groups.
fn check_is_uncovered(app: &AppConfig, others: &AccessEntries) -> Result<()> {
    for page in list_web_pages(app) {
        let host = page.scope.to_string();
        if let Some(other) = others.rules.list_around(&host, &page.path, None).first() {
            let (name, other) = (&app.name, other.target());
            let message = format!("the app {name} needs groups, because {other} also covers it");
            let hint = "add --allow GROUPS or --allow-everyone; an app never inherits groups";
            return Err(invalid_setting(
                "groups",
                SettingsProblem::new(message, hint),
            ));
        }
    }
    Ok(())
}

/// Refuses credentials and `sign` for an OIDC client that has only its sign-in.
fn check_has_pages(app: &AppConfig, targets: &[Target], named: &OwnAccess) -> Result<()> {
    let has_only_sign_in = matches!(targets, [only] if matches!(only.scope, RuleScope::App(_)));
    let for_proxies = named.non_empty().missing_from(&named.for_sign_in());
    let Some(aspect) = for_proxies.aspects().next().filter(|_| has_only_sign_in) else {
        return Ok(());
    };
    let message = format!(
        "{} would only apply to forward auth, and the app {} has no host of its own",
        aspect.name(),
        app.name
    );
    let hint = "set it in the rule for the host, with `sojourn settings allow HOST`";
    let problem = SettingsProblem::new(message, hint);
    Err(invalid_setting(aspect.name(), problem))
}

/// The refusal of `app close` and `app open` for an app that people cannot enter, such as a service account.
pub(super) fn no_entrance_error(name: &str) -> Error {
    let message =
        format!("the app {name} has no URL and no sign-in, so there is nothing to close or open");
    let hint = format!(
        "to lock out whoever has its secret, run `sojourn app rotate {name}`; `sojourn app remove {name}` removes the app"
    );
    invalid_setting("", SettingsProblem::new(message, hint))
}

pub(super) fn no_host_error() -> Error {
    Error::Invalid {
        field: "url",
        message: text!("refusal-app-no-host"),
    }
}

pub(super) fn closed_error(name: &str) -> Error {
    let message = format!("only two commands close and open the app {name}");
    let hint = format!("run `sojourn app close {name}` or `sojourn app open {name}`");
    invalid_setting("closed", SettingsProblem::new(message, hint))
}
