//! Following: an app's rules move or end with it, and a closed rule ends where the next entry comes.
//!
//! A rule stays as it is if a file owns it, or if the change names it. An undo names all rules that have followed, so
//! it moves no others.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    AccessRule, AppConfig, Aspect, Collection, Policy, RuleScope, SettingValues, SettingsProblem,
    Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_base::text::text;

use super::Change;
use super::closed_rules::with_conditions_of;
use super::departures::Departure;
use crate::entries::{find_rule_at, fold_case};
use crate::{AccessEntries, EditKind, invalid_setting};

/// A rule whose app moves or ends.
struct Follower<'a> {
    app: &'a str,
    from: &'a Target,
    /// `None`: it ends.
    to: Option<Target>,
    policy: &'a Policy,
}

/// Completes `values`, which have the entries `asked`. Returns whether it has changed any.
pub(super) fn complete(
    change: &Change<'_>,
    departures: &[Departure],
    asked: &AccessEntries,
    values: &mut SettingValues,
) -> Result<bool> {
    let followers = list_followers(change, departures, asked, values);
    let has_followers = !followers.is_empty();
    let (closed, open): (Vec<_>, Vec<_>) = followers
        .into_iter()
        .partition(|follower| follower.policy.is_closed());
    check_no_page_replaces_another(departures, &open)?;
    for follower in &open {
        unset(values, follower.from);
    }
    for follower in &open {
        move_rule(change, follower, asked, values)?;
    }
    let has_ended_closed = end_closed_rules(change, asked, values);
    for follower in &closed {
        move_closed_rule(follower, asked, values);
    }
    let has_ended_sign_ins = end_rules_without_client(change, asked, values)?;
    Ok(has_followers || has_ended_closed || has_ended_sign_ins)
}

fn unset(values: &mut SettingValues, target: &Target) {
    values.set(&ValueKey::Rule(target.clone()), Value::UNSET);
}

/// Whether neither a file nor the change itself says what becomes of a rule.
pub(super) fn is_free(change: &Change<'_>, target: &Target) -> bool {
    let is_entered = change
        .intent
        .entered
        .contains(&ValueKey::Rule(target.clone()));
    !is_entered && !change.intent.file_rules.contains(target)
}

fn list_followers<'a>(
    change: &Change<'a>,
    departures: &'a [Departure],
    asked: &AccessEntries,
    values: &SettingValues,
) -> Vec<Follower<'a>> {
    if change.intent.kind == EditKind::Undo {
        return Vec::new();
    }
    let mut moved = BTreeMap::new();
    let mut scopes = BTreeSet::new();
    for departure in departures.iter().filter(|departure| departure.has_moved) {
        moved.insert(departure.name.as_str(), departure);
        scopes.extend(departure.left.iter().map(|url| url.scope.clone()));
    }
    let old_values = change.old_values;
    let mut followers = Vec::new();
    for (from, policy) in scopes
        .into_iter()
        .flat_map(|scope| old_values.rules_at(scope))
    {
        let owners = change.before.owners(from);
        // of apps that differ only in their port, one that stays keeps the rule
        if let Some(&departure) = owners.first().and_then(|owner| moved.get(*owner))
            && owners.iter().all(|owner| moved.contains_key(*owner))
            && is_free(change, from)
            && values.policy_at(from) == Some(policy)
        {
            let app = departure.name.as_str();
            let to = departure.shift(from);
            if to.is_some() || !asked.owners(from).contains(&app) {
                followers.push(Follower {
                    app,
                    from,
                    to,
                    policy,
                });
            }
        }
    }
    followers
}

/// Refuses to move an app from `/` to `/admin` if it has a rule there, because that URL could not be closed.
fn check_no_page_replaces_another(
    departures: &[Departure],
    followers: &[Follower<'_>],
) -> Result<()> {
    let mut old_pages = BTreeSet::new();
    let mut new_pages = Vec::new();
    for departure in departures {
        let app = departure.name.as_str();
        old_pages.extend(departure.left.iter().map(|url| (app, fold_case(url))));
        new_pages.extend(departure.shifts.iter().map(|shift| (app, &shift.to)));
    }
    for follower in followers {
        old_pages.insert((follower.app, fold_case(follower.from)));
        new_pages.extend(follower.to.as_ref().map(|to| (follower.app, to)));
    }
    for (app, page) in new_pages {
        if old_pages.contains(&(app, fold_case(page))) {
            let message = format!(
                "the app {app} cannot move, because {page} is taken by one of its own pages"
            );
            let hint = "first remove the rule that is in the way, or move the app to a free URL in between";
            return Err(invalid_setting("url", SettingsProblem::new(message, hint)));
        }
    }
    Ok(())
}

fn move_rule(
    change: &Change<'_>,
    follower: &Follower<'_>,
    asked: &AccessEntries,
    values: &mut SettingValues,
) -> Result<()> {
    let Some(to) = &follower.to else {
        return Ok(());
    };
    if change.intent.entered.sets(&ValueKey::Rule(to.clone())) {
        return Ok(());
    }
    let mut policy = follower.policy.clone();
    if !asked.owners(to).contains(&follower.app) {
        return Err(refuse_move(follower, to, "is taken by another app"));
    }
    let is_for_host = policy.signs || policy.exempts_paths || policy.send_groups.is_some();
    if is_for_host && !to.is_whole_scope() {
        return Err(refuse_move(
            follower,
            to,
            "is no whole host, as its settings need",
        ));
    }
    if let Some(rival) = find_rule_at(values, to) {
        let has_same_methods = rival.target.methods == to.methods;
        if has_same_methods && rival.policy == policy {
            return Ok(());
        }
        let keeps_conditions =
            change.intent.kind == EditKind::Command && rival.policy.options().has_conditions();
        let can_replace = has_same_methods && is_left_closed(change, &rival);
        if !can_replace || (keeps_conditions && policy.is_public()) {
            return Err(refuse_move(follower, to, "is taken by another rule"));
        }
        if keeps_conditions {
            policy = with_conditions_of(policy, &rival.policy);
        }
        unset(values, &rival.target);
    }
    values.insert_rule(to.clone(), policy);
    Ok(())
}

fn refuse_move(follower: &Follower<'_>, to: &Target, reason: &str) -> Error {
    let Follower { app, from, .. } = follower;
    let message =
        format!("the rule for {from} cannot move with the app {app}, because {to} {reason}");
    let hint = format!(
        "choose another URL, or first remove the rule with `sojourn settings unset 'access.{from}'`"
    );
    invalid_setting("url", SettingsProblem::new(message, hint))
}

/// A closed rule stays behind if it has no new place, or if that is taken.
fn move_closed_rule(follower: &Follower<'_>, asked: &AccessEntries, values: &mut SettingValues) {
    if let Some(to) = &follower.to
        && asked.owners(to).contains(&follower.app)
        && asked.at(to).iter().all(|entry| entry.app.is_none())
        && find_rule_at(values, to).is_none()
    {
        if values.policy_at(follower.from) == Some(follower.policy) {
            unset(values, follower.from);
        }
        values.insert_rule(to.clone(), follower.policy.to_closed());
    }
}

/// Whether it is a closed rule that the next entry ends.
fn is_left_closed(change: &Change<'_>, rule: &AccessRule) -> bool {
    rule.policy.is_closed() && is_free(change, &rule.target)
}

/// Ends the closed rules at the URLs where an app with groups arrives. Returns whether there were any.
fn end_closed_rules(
    change: &Change<'_>,
    asked: &AccessEntries,
    values: &mut SettingValues,
) -> bool {
    let mut has_ended = false;
    for app in asked.apps.iter().filter(|app| app.wanted.is_some()) {
        let name = &app.name;
        if !change.touched.contains(&Collection::Apps.of(name)) {
            continue;
        }
        let earlier = change.before.app(name);
        let had_groups = earlier.is_some_and(|old| old.wanted.is_some());
        for target in asked.targets_of(name) {
            let was_there = had_groups && change.before.targets_of(name).contains(target);
            if let Some(rule) = find_rule_at(values, target)
                && is_left_closed(change, &rule)
                && !was_there
            {
                unset(values, &rule.target);
                if change.intent.kind == EditKind::Command {
                    keep_conditions(name, &rule.policy, values);
                }
                has_ended = true;
            }
        }
    }
    has_ended
}

/// Gives an app those conditions of a closed rule that it does not set. The apps inside may rely on them.
fn keep_conditions(app: &str, closed: &Policy, values: &mut SettingValues) {
    let conditions = closed.options().to_table();
    for aspect in Aspect::ALL {
        let key = aspect.member().of(app);
        if let Some(value) = conditions.get(aspect.name())
            && !values.contains(&key)
        {
            values.set(&key, value.clone());
        }
    }
}

/// The rule for a sign-in ends with its client. For any other app, it would protect nothing.
fn end_rules_without_client(
    change: &Change<'_>,
    asked: &AccessEntries,
    values: &mut SettingValues,
) -> Result<bool> {
    let mut orphans = Vec::new();
    for (target, policy) in values.rules() {
        let RuleScope::App(name) = &target.scope else {
            continue;
        };
        if asked.app(name).is_some_and(AppConfig::is_client) {
            continue;
        }
        if change.old_values.policy_at(target) != Some(policy) {
            return Err(Error::Invalid {
                field: "place",
                message: text!("refusal-rule-no-client", target = target.to_string()),
            });
        }
        if is_free(change, target) {
            orphans.push(target.clone());
        }
    }
    for target in &orphans {
        unset(values, target);
    }
    Ok(!orphans.is_empty())
}
