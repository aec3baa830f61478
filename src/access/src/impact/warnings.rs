//! Warnings: where a change does less, or more, than its author may think.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AppConfig, Aspect, Collection, Condition, EXEMPT_PATHS, Member, Policy, RuleScope,
    SettingsProblem, Target, ValueKey, Who,
};

use super::departures::Departure;
use super::snapshot::Snapshot;
use super::{AccessChange, Change};
use crate::{AccessEntries, EditKind, Entry};

/// The warnings of one kind that a change gets.
const WARNINGS_MAX: usize = 20;

pub(super) fn list_all(
    change: &Change<'_>,
    departures: &[Departure],
    after: &Snapshot<'_>,
) -> Vec<String> {
    let mut warnings = limit(warn_of_kept_groups(change, after));
    warnings.extend(limit(warn_of_exemptions(change, after)));
    warnings.extend(limit(warn_of_rules_left_behind(change, departures, after)));
    warnings.extend(limit(warn_of_unknown_hosts(change, after)));
    warnings
}

pub(super) fn describe_closed_rules(targets: &[Target], cause: &str) -> Vec<String> {
    let describe = |target: &Target| {
        SettingsProblem::new(
            format!("{target} gets a closed rule, because it would admit somebody new {cause}"),
            format!(
                "once nothing there needs protection, run `sojourn settings unset 'access.{target}'`"
            ),
        )
    };
    limit(targets.iter().map(describe).collect())
}

/// The report describes a closed app as it will be once it is open, so it must say that it still is closed.
pub(super) fn warn_of_closed_apps(
    change: &Change<'_>,
    after: &Snapshot<'_>,
    reported: &[AccessChange],
) -> Vec<String> {
    let mut warnings = Vec::new();
    for name in after.values.names_with(Member::AppClosed) {
        let is_about_app = |access: &AccessChange| {
            if access.upstream().is_some() {
                change.touched.contains(&Collection::Apps.of(name))
            } else if let Some(app) = access.app().or(access.device_app()) {
                app == name
            } else {
                let page = Target::parse(&access.target);
                page.is_ok_and(|page| after.entries.owners(&page).contains(&name))
            }
        };
        let was_closed = change.old_values.contains(&Member::AppClosed.of(name));
        if was_closed && reported.iter().any(is_about_app) {
            warnings.push(SettingsProblem::new(
                format!(
                    "the app {name} stays closed, so this change of its access is not in effect yet"
                ),
                format!("it admits nobody until `sojourn app open {name}`"),
            ));
        }
    }
    limit(warnings)
}

pub(super) fn limit(mut problems: Vec<SettingsProblem>) -> Vec<String> {
    let left_out = problems.len().saturating_sub(WARNINGS_MAX);
    problems.truncate(WARNINGS_MAX);
    if let Some(last) = problems.last_mut().filter(|_| left_out > 0) {
        last.message = format!("{} (and {left_out} more like this)", last.message);
    }
    problems.iter().map(ToString::to_string).collect()
}

/// Whom an app's own entry admits, whatever its conditions.
fn find_people(entries: &AccessEntries, name: &str) -> Option<Policy> {
    let mut at_entrance = entries.at(entries.targets_of(name).first()?).into_iter();
    Some(
        at_entrance
            .find(|entry| entry.is_of_app(name))?
            .policy()
            .people(),
    )
}

/// A rule has its own groups, so it keeps one that its app loses.
fn warn_of_kept_groups(change: &Change<'_>, after: &Snapshot<'_>) -> Vec<SettingsProblem> {
    let mut narrowed = BTreeMap::new();
    let mut scopes = BTreeSet::new();
    for app in &after.apps {
        let name = app.name.as_str();
        if let Some(old) = find_people(change.before, name)
            && let Some(new) = find_people(after.entries, name)
            && old != new
            && !new.is_public()
            && !new.admits(&Who::ApprovedUser)
        {
            narrowed.insert(name, (old, new));
            let targets = after.entries.targets_of(name).iter();
            scopes.extend(targets.map(|target| target.scope.clone()));
        }
    }
    let mut warnings = Vec::new();
    for (page, policy) in scopes
        .into_iter()
        .flat_map(|scope| after.values.rules_at(scope))
    {
        for owner in after.entries.owners(page) {
            let Some((old, new)) = narrowed.get(owner) else {
                continue;
            };
            let Some((who, command)) = find_kept(page, policy, old, new) else {
                continue;
            };
            let message = format!("the rule for {page} still admits {who}, unlike its app {owner}");
            let hint = if change.intent.file_rules.contains(page) {
                "to revoke that too, edit the rule in the file".to_owned()
            } else {
                format!("to revoke that too, run {command}")
            };
            warnings.push(SettingsProblem::new(message, hint));
        }
    }
    warnings
}

/// Whom the rule for a page still admits of those whom its app has lost, and the command that revokes it.
fn find_kept(page: &Target, rule: &Policy, old: &Policy, new: &Policy) -> Option<(String, String)> {
    let is_lost = |group: &&str| {
        let member = Who::Member((*group).to_owned());
        old.admits(&member) && !new.admits(&member)
    };
    let (lost, others): (Vec<&str>, Vec<&str>) = rule.groups().partition(is_lost);
    let who = if !lost.is_empty() {
        lost.join(", ")
    } else if rule.admits(&Who::ApprovedUser) && old.admits(&Who::ApprovedUser) {
        "every approved user".to_owned()
    } else {
        return None;
    };
    if !others.is_empty() {
        let disallow = |group: &&str| {
            format!(
                "`sojourn group disallow {} {}`",
                quote(group),
                quote(&page.to_string())
            )
        };
        let commands: Vec<String> = lost.iter().map(disallow).collect();
        return Some((who, commands.join(" and ")));
    }
    // removing the rule would drop its conditions
    let groups: Vec<&str> = new.groups().collect();
    let command = if rule.options().has_conditions() && !groups.is_empty() {
        format!(
            "`sojourn settings allow {} --groups {}`",
            quote(&page.to_string()),
            quote(&groups.join(","))
        )
    } else {
        format!(
            "`sojourn settings unset {}`",
            quote(&format!("access.{page}"))
        )
    };
    Some((who, command))
}

/// An exemption also lifts later restrictions. Their author may never have seen it, because an upgrade can add one.
fn warn_of_exemptions(change: &Change<'_>, after: &Snapshot<'_>) -> Vec<SettingsProblem> {
    let has_exemption =
        |entry: &&Entry| entry.policy().exempts_paths || !entry.policy().exempt.is_empty();
    let is_unchanged = |entry: &&Entry| change.before.at(entry.target()).contains(entry);
    let entries = after.entries.list().into_iter();
    let mut warnings = Vec::new();
    for exempt in entries.filter(has_exemption).filter(is_unchanged) {
        let page = exempt.target();
        let scopes = page.scope.with_wildcards();
        for (outer, policy) in scopes.flat_map(|scope| after.values.rules_at(scope)) {
            if change.touched.contains(&ValueKey::Rule(outer.clone()))
                && let Some(name) = find_exemption(exempt, outer, policy, change)
            {
                warnings.push(SettingsProblem::new(
                    format!("this change of {outer} does not restrict {page}, which is exempt from {name}"),
                    "to restrict that too, remove its exemption",
                ));
            }
        }
    }
    warnings
}

/// The name of the exemption that keeps the new `policy` of the rule for `outer` away from an entry.
fn find_exemption(
    exempt: &Entry,
    outer: &Target,
    policy: &Policy,
    change: &Change<'_>,
) -> Option<&'static str> {
    let page = exempt.target();
    let is_path_of_wildcard = outer.scope != page.scope && !outer.path.is_empty();
    if is_path_of_wildcard && exempt.policy().exempts_paths && !policy.is_public() {
        return Some(EXEMPT_PATHS);
    }
    if outer == page || !outer.includes(page) {
        return None;
    }
    let earlier = change.old_values.policy_at(outer);
    let earlier = earlier.map(|rule| rule.options().conditions());
    let mut added = policy.options().conditions();
    added.retain(|condition| !earlier.iter().flatten().any(|old| old == condition));
    let mut aspects = added.iter().map(Condition::aspect);
    let lifted = aspects.find(|aspect| exempt.policy().exempt.contains(aspect));
    lifted.map(Aspect::name)
}

/// A word as a shell needs it.
fn quote(word: &str) -> String {
    if word
        .chars()
        .all(|letter| letter.is_alphanumeric() || "-_.,:/@".contains(letter))
    {
        word.to_owned()
    } else {
        format!("'{}'", word.replace('\'', r"'\''"))
    }
}

/// A file's rules do not follow their app, and neither do those that an undo does not name.
fn warn_of_rules_left_behind(
    change: &Change<'_>,
    departures: &[Departure],
    after: &Snapshot<'_>,
) -> Vec<SettingsProblem> {
    let moved = departures.iter().filter(|departure| departure.has_moved);
    let left = moved.flat_map(|departure| &departure.left);
    let scopes: BTreeSet<RuleScope> = left.map(|url| url.scope.clone()).collect();
    let mut warnings = Vec::new();
    for (page, policy) in scopes
        .into_iter()
        .flat_map(|scope| after.values.rules_at(scope))
    {
        let owners = change.before.owners(page);
        let new_owners = after.entries.owners(page);
        if let Some(owner) = owners.first()
            && !owners.iter().any(|owner| new_owners.contains(owner))
            && !policy.is_closed()
            && change.old_values.policy_at(page) == Some(policy)
        {
            warnings.push(SettingsProblem::new(
                format!("the rule for {page} stays, although the app {owner} has left that URL"),
                "remove the rule unless a service there still needs it",
            ));
        }
    }
    warnings
}

/// A rule for `wiki.locahost/hr` is valid, and protects nothing.
fn warn_of_unknown_hosts(change: &Change<'_>, after: &Snapshot<'_>) -> Vec<SettingsProblem> {
    if change.intent.kind != EditKind::Command {
        return Vec::new();
    }
    let with_apps: BTreeSet<RuleScope> = after.apps.iter().flat_map(AppConfig::scopes).collect();
    let entered = change.intent.entered.rules();
    let scopes: BTreeSet<&RuleScope> = entered.map(|(target, _)| &target.scope).collect();
    let mut warnings = Vec::new();
    for scope in scopes {
        let is_known =
            with_apps.contains(scope) || change.old_values.rules_at(scope.clone()).next().is_some();
        if matches!(scope, RuleScope::Host(_)) && !is_known {
            warnings.push(SettingsProblem::new(
                format!("no app is at {scope}, and no other rule names that host"),
                "check its spelling; `sojourn app list` shows the URLs of the apps",
            ));
        }
    }
    warnings
}
