//! Path warnings: where rules for paths make a change do less, or more, than its author may think.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{AppConfig, Policy, Site, Target};

use super::Snapshot;
use super::apps::rule_on_app;
use super::area::{Area, find_path_rule, target_of_url};
use super::report::list;
use crate::access::Audience;

pub(super) fn list_all(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> Vec<String> {
    let apps = after.apps.iter();
    let wider = apps.filter_map(|app| warn_of_wider_rules(app, before, after));
    let mut warnings: Vec<String> = wider.collect();
    warnings.extend(warn_of_unaffected_apps(after, changed));
    warnings.extend(warn_of_first_paths(before, after, changed));
    warnings
}

/// New groups for an app do not reach its paths and methods that have rules of their own.
fn warn_of_wider_rules(
    app: &AppConfig,
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Option<String> {
    let url = target_of_url(app)?;
    let main = match app.wanted {
        Some(_) => Target::from(url.site.clone()),
        None => Some(url.clone()).filter(|it| !it.is_whole_site())?,
    };
    let people = after.values.policy_at(&main)?.people();
    if before.values.policy_at(&main).map(Policy::people).as_ref() == Some(&people) {
        return None;
    }
    let is_wider = |policy: &Policy| Audience::from(&policy.people()).exceeds(&(&people).into());
    // finding the area takes longer
    let mut of_host = after.values.rules_at(url.site.clone());
    of_host.find(|(_, policy)| is_wider(policy))?;
    let wider: BTreeSet<String> = Area::find(app, url.site.clone(), after.apps)?
        .rules(after.values)
        .filter(|(target, policy)| main.includes(target) && **target != url && is_wider(policy))
        .map(|(target, _)| target.to_string())
        .collect();
    (!wider.is_empty()).then(|| {
        format!(
            "other users can still open {}\n  hint: `sojourn app show {}` lists these rules",
            list(&wider),
            app.name
        )
    })
}

/// A rule for a host says nothing about the apps there whose path has its own.
fn warn_of_unaffected_apps(after: &Snapshot<'_>, changed: &BTreeSet<&Target>) -> Option<String> {
    let is_missed = |rule: &Target| {
        changed.contains(&Target::from(rule.site.clone()))
            && !changed
                .iter()
                .any(|it| it.site == rule.site && it.path == rule.path)
    };
    let mut missed = Vec::new();
    for app in after.apps {
        if !app.is_client()
            && app.wanted.is_none()
            && let Some(ruling) = rule_on_app(&after.rules, app)
            && ruling.rules().next().is_some()
            && ruling.rules().all(|rule| is_missed(&rule.target))
        {
            missed.push(app);
        }
    }
    let first = missed.first()?;
    let name = &first.name;
    let hint = match find_path_rule(first, after.values) {
        Some(_) => format!(
            "to change that too, name the app, as in `sojourn app set {name} --allow GROUPS`"
        ),
        None => format!("`sojourn app show {name}` names that rule"),
    };
    Some(format!(
        "this does not change who may open {}: the rule for an app's path outranks that for its host\n  hint: {hint}",
        list(&missed.iter().map(|app| app.name.clone()).collect())
    ))
}

/// With its first rule for a path, a host refuses ambiguous paths for all its apps.
fn warn_of_first_paths(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    changed: &BTreeSet<&Target>,
) -> Vec<String> {
    let has_paths = |moment: &Snapshot<'_>, site: &Site| {
        let rules = moment.values.rules_of(site.with_wildcards());
        rules.iter().any(|rule| !rule.target.path.is_empty())
    };
    let with_paths = changed.iter().filter(|target| !target.path.is_empty());
    let sites: BTreeSet<&Site> = with_paths.map(|target| &target.site).collect();
    let mut tenants: BTreeMap<Site, usize> = BTreeMap::new();
    for site in before.apps.iter().flat_map(AppConfig::sites) {
        *tenants.entry(site).or_default() += 1;
    }
    sites
        .into_iter()
        .filter(|site| tenants.get(site).is_some_and(|count| *count > 1))
        .filter(|site| !has_paths(before, site) && has_paths(after, site))
        .map(|site| {
            format!(
                "{site} now has a rule for a path, so it refuses paths with %2F or // for all its apps\n  hint: GitLab, \
                 RabbitMQ and npm registries need such paths; give them a host of their own"
            )
        })
        .collect()
}
