//! Validity: the apps and rules that do not say clearly who is allowed.
//!
//! A change is refused only for a problem that it adds to an entry which it touches. So a revocation never has to wait
//! until something else is corrected. Such entries still fail closed: an app without groups admits nobody, and entries
//! that disagree must both allow a request.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AppConfig, Collection, Member, RuleScope, SettingValues, SettingsProblem, Target, ValueKey,
};
use sojourn_base::error::Result;

use super::Change;
use super::departures::is_inside;
use crate::entries::{find_rule_at, fold_case, target_of_url};
use crate::{AccessEntries, EditKind, Entry, Intent, invalid_setting, split_web_uri};

struct Problem {
    kind: Kind,
    /// The name of the app.
    app: String,
    /// It names no groups, so it stays the same if they change.
    text: SettingsProblem,
}

enum Kind {
    NoGroups,
    /// The rule for exactly the app's URL says something else.
    Disagreement(Target),
    /// Another app has the same URL.
    TakenUrl {
        other: String,
        do_agree: bool,
    },
    /// A file does not say how this rule and the app are meant to combine.
    Ambiguous(Target),
}

/// The problems for which a file with these values is refused.
pub fn list_problems(values: &SettingValues) -> Vec<SettingsProblem> {
    let mut problems = find_problems(values, &AccessEntries::of_reopened(values));
    problems.retain(|problem| !matches!(problem.kind, Kind::TakenUrl { do_agree: true, .. }));
    problems.into_iter().map(|problem| problem.text).collect()
}

/// Refuses the problems that a change adds.
pub(super) fn check(
    change: &Change<'_>,
    values: &SettingValues,
    entries: &AccessEntries,
) -> Result<()> {
    let mut problems = find_problems(values, entries);
    problems.retain(|problem| problem.refuses(change));
    if problems.is_empty() {
        return Ok(());
    }
    let known = find_problems(change.old_values, change.before).into_iter();
    let known: BTreeSet<String> = known.map(|problem| problem.text.message).collect();
    problems.retain(|problem| !known.contains(&problem.text.message));
    let Some(problem) = problems.into_iter().next() else {
        return Ok(());
    };
    let field = match problem.kind {
        Kind::NoGroups | Kind::Disagreement(_) | Kind::Ambiguous(_) => "groups",
        Kind::TakenUrl { .. } => "url",
    };
    Err(invalid_setting(field, problem.text))
}

/// Refuses invalid values of apps.
pub(super) fn check_entered(values: &SettingValues, intent: &Intent) -> Result<()> {
    let keys = intent.entered.keys();
    let keys = keys.filter(|key| key.is_own_access() && intent.entered.sets(key));
    for name in keys.map(ValueKey::name).collect::<BTreeSet<_>>() {
        if let Err(problem) = values.read_app(name) {
            let mut members = Collection::Apps.members();
            let named = members.find(|member| {
                let key = member.of(name);
                problem.message.starts_with(&format!("{key} "))
            });
            return Err(invalid_setting(named.map_or("", Member::name), problem));
        }
    }
    Ok(())
}

impl Problem {
    fn refuses(&self, change: &Change<'_>) -> bool {
        let intent = change.intent;
        let touches_app = |name: &str| change.touched.contains(&Collection::Apps.of(name));
        let touches_either = |rule: &Target| {
            touches_app(&self.app) || change.touched.contains(&ValueKey::Rule(rule.clone()))
        };
        match &self.kind {
            Kind::NoGroups => touches_app(&self.app) && intent.kind != EditKind::Undo,
            Kind::Disagreement(rule) => touches_either(rule),
            Kind::TakenUrl { other, do_agree } => {
                let is_touched = touches_app(&self.app) || touches_app(other);
                is_touched && (!do_agree || intent.kind == EditKind::Command)
            }
            Kind::Ambiguous(rule) => {
                let is_in_file =
                    intent.file_rules.contains(rule) || intent.entered.policy_at(rule).is_some();
                intent.kind == EditKind::File && is_in_file && touches_either(rule)
            }
        }
    }
}

fn find_problems(values: &SettingValues, entries: &AccessEntries) -> Vec<Problem> {
    let mut restricting: BTreeMap<&RuleScope, Vec<&Target>> = BTreeMap::new();
    for (target, policy) in values.rules() {
        if !policy.is_public() && !policy.is_closed() {
            restricting.entry(&target.scope).or_default().push(target);
        }
    }
    let mut problems = list_taken_urls(entries);
    for app in &entries.apps {
        let targets = entries.targets_of(&app.name);
        let mut of_groups = targets.iter();
        problems.extend(of_groups.find_map(|target| check_groups(app, target, values, entries)));
        for url in targets.iter().filter(|url| !url.path.is_empty()) {
            let at_host = restricting.get(&url.scope).map_or(&[][..], Vec::as_slice);
            problems.extend(check_whole_host(app, url, at_host, entries));
            problems.extend(check_rules_above(app, url, entries));
        }
    }
    problems
}

fn describe(kind: Kind, app: &AppConfig, message: String, hint: String) -> Problem {
    Problem {
        kind,
        app: app.name.clone(),
        text: SettingsProblem::new(message, hint),
    }
}

fn check_groups(
    app: &AppConfig,
    target: &Target,
    values: &SettingValues,
    entries: &AccessEntries,
) -> Option<Problem> {
    let name = &app.name;
    let Some(rule) = find_rule_at(values, target) else {
        return app.wanted.is_none().then(|| {
            let message = format!("the app {name} needs groups, because no rule is for exactly {target}");
            let hint = format!(
                "use --allow GROUPS or --allow-everyone; in a file, add groups to [apps.{name}], where groups = [] \
                 admits every approved user"
            );
            describe(Kind::NoGroups, app, message, hint)
        });
    };
    let stays_apart = entries.at(target).iter().any(|entry| entry.app.is_none());
    stays_apart.then(|| {
        let message = format!("the app {name} and the rule for {target} disagree about who is allowed");
        let hint = format!(
            "they are one entry, so set its groups and conditions in only one of them; `sojourn settings unset \
             'access.{}'` removes the rule",
            rule.target
        );
        describe(Kind::Disagreement(rule.target), app, message, hint)
    })
}

/// Apps may differ only in their port, unless both have an upstream: the built-in proxy ignores ports.
fn list_taken_urls(entries: &AccessEntries) -> Vec<Problem> {
    let mut owners: BTreeMap<(Target, Option<u16>), &Entry> = BTreeMap::new();
    let mut problems = Vec::new();
    for entry in entries.list() {
        let Some(app) = entry.app.as_deref().and_then(|name| entries.app(name)) else {
            continue;
        };
        let url = entry.target();
        let is_routed = app.route.is_some() && target_of_url(app).as_ref() == Some(url);
        let any_port = is_routed.then_some(None);
        for port in any_port.into_iter().chain([Some(find_port(&app.url))]) {
            let owner = *owners.entry((fold_case(url), port)).or_insert(entry);
            if let Some(other) = owner.app.clone().filter(|other| *other != app.name) {
                let message = format!("{url} is taken twice, by the apps {other} and {}", app.name);
                let hint = "give each a host or a path of its own, and whole_host = true to at most one; with an \
                            upstream, another port is not enough";
                let do_agree = port.is_some() && owner.policy() == entry.policy();
                let kind = Kind::TakenUrl { other, do_agree };
                problems.push(describe(kind, app, message, hint.to_owned()));
                break;
            }
        }
    }
    problems
}

fn find_port(url: &str) -> u16 {
    let authority = split_web_uri(url).map_or("", |(authority, _)| authority);
    let named = authority
        .rsplit_once(':')
        .and_then(|(_, port)| port.parse().ok());
    named.unwrap_or(if url.starts_with("https://") { 443 } else { 80 })
}

/// The conditions of an app at `/wiki` reach a rule for `/admin` only if the app has the whole host.
fn check_whole_host(
    app: &AppConfig,
    url: &Target,
    rules_at_host: &[&Target],
    entries: &AccessEntries,
) -> Option<Problem> {
    let has_conditions = !app.access.conditions().non_empty().is_empty();
    let host = Target::from(url.scope.clone());
    if !has_conditions || !app.whole_host.is_auto() || !entries.at(&host).is_empty() {
        return None;
    }
    let outside = *rules_at_host.iter().find(|rule| !is_inside(rule, url))?;
    let name = &app.name;
    let message = format!("the app {name} must say whether it has the whole host {host}");
    let hint = format!(
        "add whole_host = true to [apps.{name}] if its conditions also apply to {outside}, and otherwise \
         whole_host = false"
    );
    Some(describe(
        Kind::Ambiguous(outside.clone()),
        app,
        message,
        hint,
    ))
}

/// A rule above an app is not replaced by it if it names methods, or is a wildcard's rule for a path.
fn check_rules_above(app: &AppConfig, url: &Target, entries: &AccessEntries) -> Option<Problem> {
    let around = entries
        .rules
        .list_around(&url.scope.to_string(), &url.path, None);
    let is_own = |entry: &&&Entry| entry.is_of_app(&app.name) && entry.target() == url;
    let people = around.iter().find(is_own)?.policy().people();
    let disagrees = |entry: &&&Entry| {
        let (target, policy) = (entry.target(), entry.policy());
        let is_wildcard_path = target.scope != url.scope && !target.path.is_empty();
        let overlaps = (is_wildcard_path || !target.methods.is_empty()) && !is_inside(target, url);
        overlaps && !policy.is_public() && !policy.is_closed() && policy.people() != people
    };
    let rule = around.iter().find(disagrees)?.target();
    let name = &app.name;
    let message =
        format!("the app {name} and the rule for {rule} above it disagree about its groups");
    let hint = "a request would need the groups of both; give them the same groups, or write the rule only for the \
                hosts and paths that it is meant for";
    Some(describe(
        Kind::Ambiguous(rule.clone()),
        app,
        message,
        hint.to_owned(),
    ))
}
