//! Copies: an entry that repeats whom another one admits loses whoever that source loses.
//!
//! Nobody has written such an entry, so nobody would think of it during a revocation. It never gains anybody by its
//! source. A file that names the entry says itself whom it admits, so its entries stay as they are.

use std::collections::BTreeSet;

use sojourn_base::config::{
    Aspect, Member, OwnAccess, Permit, Policy, SettingValues, SettingsProblem, Value, ValueKey, Who,
};

use super::Change;
use super::closed_rules::with_conditions_of;
use super::departures::Departure;
use crate::{AccessEntries, Audience, CopiedPermit, Entry};

/// What an app or a rule says itself. An app without groups admits no person by itself.
pub fn find_own_policy(
    entry: &ValueKey,
    values: &SettingValues,
    entries: &AccessEntries,
) -> Option<Policy> {
    if let ValueKey::Rule(target) = entry {
        return values.policy_at(target).cloned();
    }
    let app = entries.app(entry.name())?;
    let mut policy = app.access.apply_to(&Policy::everyone());
    if app.wanted.is_none() {
        policy.permits.retain(|permit| !permit.is_for_people());
    }
    Some(policy)
}

/// The copies, and further ones for the rules that have moved with their app. An undo may need the earlier ones.
pub(super) fn follow_moves(
    change: &Change<'_>,
    departures: &[Departure],
) -> BTreeSet<CopiedPermit> {
    let mut copies = change.intent.copies.clone();
    for copy in &change.intent.copies {
        if let Some(entry) = find_moved(&copy.entry, change, departures) {
            copies.insert(CopiedPermit {
                entry,
                ..copy.clone()
            });
        }
    }
    for copy in copies.clone() {
        if let Some(source) = find_moved(&copy.source, change, departures) {
            copies.insert(CopiedPermit { source, ..copy });
        }
    }
    copies
}

/// The key of a rule at the new URL of its app.
fn find_moved(entry: &ValueKey, change: &Change<'_>, departures: &[Departure]) -> Option<ValueKey> {
    let ValueKey::Rule(target) = entry else {
        return None;
    };
    let is_of_owner = |departure: &&Departure| {
        change
            .before
            .owners(target)
            .contains(&departure.name.as_str())
    };
    let departure = departures.iter().find(is_of_owner)?;
    departure.shift(target).map(ValueKey::Rule)
}

/// Takes from the `copies` in `values` and in their `entries` whom their sources have lost. Returns the warnings.
pub(super) fn follow_sources(
    change: &Change<'_>,
    departures: &[Departure],
    copies: &mut BTreeSet<CopiedPermit>,
    values: &mut SettingValues,
    entries: &mut AccessEntries,
) -> Vec<SettingsProblem> {
    let mut narrowed = BTreeSet::new();
    // a copy can be the source of another one
    loop {
        let mut has_changed = false;
        for copy in copies
            .clone()
            .iter()
            .filter(|copy| !is_in_file(change, &copy.entry))
        {
            let old = list_policies(&copy.source, change.before);
            let moved = find_moved(&copy.source, change, departures);
            let source = moved.as_ref().filter(|_| !values.contains(&copy.source));
            let new = list_policies(source.unwrap_or(&copy.source), entries);
            let is_public = !new.is_empty() && new.iter().all(|policy| policy.is_public());
            if old == new || is_public {
                continue;
            }
            let Some(own) = find_own_policy(&copy.entry, values, entries) else {
                continue;
            };
            let mut policy = drop_lost_permits(&own, &copy.who, &old, &new);
            if let ValueKey::Rule(target) = &copy.entry {
                let ruling = entries.rule_on_target(target).for_people();
                policy = add_new_conditions(policy, &ruling.audience(), &old, &new);
            }
            for group in policy.groups() {
                let who = Who::Member(group.to_owned());
                if !own.admits(&who) {
                    copies.insert(CopiedPermit {
                        who,
                        ..copy.clone()
                    });
                }
            }
            if policy != own && store(&copy.entry, &own, policy, values) {
                narrowed.insert((copy.entry.clone(), copy.source.clone()));
                has_changed = true;
            }
        }
        if !has_changed {
            return narrowed.into_iter().map(describe).collect();
        }
        *entries = AccessEntries::of_reopened(values);
    }
}

fn is_in_file(change: &Change<'_>, entry: &ValueKey) -> bool {
    match entry {
        ValueKey::Rule(target) => change.intent.file_rules.contains(target),
        _ => change.intent.file_apps.contains(entry.name()),
    }
}

/// The policies of a rule, or of all targets of an app. An app and the rule for exactly its URL share one.
fn list_policies<'a>(source: &ValueKey, entries: &'a AccessEntries) -> Vec<&'a Policy> {
    let found: Vec<&Entry> = if let ValueKey::Rule(target) = source {
        entries.at(target)
    } else {
        let targets = entries.targets_of(source.name()).iter();
        let at_targets = targets.flat_map(|target| entries.at(target));
        at_targets
            .filter(|entry| entry.is_of_app(source.name()))
            .collect()
    };
    found.into_iter().map(Entry::policy).collect()
}

/// Whether the policies have a permit for the same askers. A public page beside a sign-in says nothing about groups.
fn have_permit(policies: &[&Policy], permit: &Permit) -> bool {
    let mut permits = policies.iter().flat_map(|policy| &policy.permits);
    if permit.who == Who::Anyone {
        return permits.any(|wider| permit.implies(wider));
    }
    permits.any(|wider| includes(&wider.who, &permit.who))
}

fn includes(wider: &Who, who: &Who) -> bool {
    wider == who || matches!((wider, who), (Who::ApprovedUser, Who::Member(_)))
}

/// A copy without the permits for `copied` that its source has lost. Every approved user becomes the source's groups,
/// and it closes if no people are left.
fn drop_lost_permits(own: &Policy, copied: &Who, old: &[&Policy], new: &[&Policy]) -> Policy {
    let mut permits = BTreeSet::new();
    for permit in &own.permits {
        let is_lost =
            permit.who == *copied && have_permit(old, permit) && !have_permit(new, permit);
        if !is_lost {
            permits.insert(permit.clone());
        } else if permit.who == Who::ApprovedUser {
            for group in new.iter().flat_map(|policy| policy.groups()) {
                let who = Who::Member(group.to_owned());
                permits.insert(Permit {
                    who,
                    ..permit.clone()
                });
            }
        }
    }
    let left = Policy::of_permits(permits.into_iter().collect());
    if left.is_clients_only() && !own.is_clients_only() {
        return own.to_closed();
    }
    own.clone().with_permits_of(left)
}

/// Gives a copy the conditions that its source has got, unless its `audience` must meet them anyway.
fn add_new_conditions(
    mut policy: Policy,
    audience: &Audience,
    old: &[&Policy],
    new: &[&Policy],
) -> Policy {
    let require = |source: &Policy| Audience::from(&with_conditions_of(Policy::everyone(), source));
    for source in new {
        let required = require(source);
        let is_stricter = old
            .iter()
            .all(|earlier| require(earlier).exceeds(&required));
        if is_stricter && !old.is_empty() && audience.exceeds(&required) {
            policy = with_conditions_of(policy, source);
        }
    }
    policy
}

/// Replaces the `own` policy of an entry. Returns whether that changes a value.
fn store(entry: &ValueKey, own: &Policy, policy: Policy, values: &mut SettingValues) -> bool {
    if let ValueKey::Rule(target) = entry {
        values.insert_rule(target.clone(), policy);
        return true;
    }
    let app = entry.name();
    if policy.is_closed() {
        values.set(&Member::AppGroups.of(app), Value::UNSET);
        return true;
    }
    let [earlier, access] = [own, &policy].map(OwnAccess::of);
    let mut has_changed = false;
    for aspect in Aspect::ALL {
        if let Some(value) = access.get(aspect)
            && earlier.get(aspect) != Some(value)
        {
            values.set(&aspect.member().of(app), value.to_json());
            has_changed = true;
        }
    }
    has_changed
}

fn describe((entry, source): (ValueKey, ValueKey)) -> SettingsProblem {
    SettingsProblem::new(
        format!(
            "{entry} is restricted too, because the upgrade has copied its access from {source}"
        ),
        "`sojourn settings allow` changes whom it admits",
    )
}
