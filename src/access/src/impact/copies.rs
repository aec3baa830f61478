//! Copies: an entry that repeats whom another one admits loses whoever that source no longer admits.
//!
//! Nobody has written such an entry, so nobody would think of it during a revocation. Its source is a target. Whenever
//! other policies decide there, the copy keeps only the copied permits that they have too, so it never gains anybody.
//! A file that names the entry says itself whom it admits, so its entries stay as they are.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    Aspect, Member, OwnAccess, Permit, Policy, SettingValues, SettingsProblem, Target, Value,
    ValueKey, Who,
};

use super::Change;
use super::closed_rules::with_conditions_of;
use super::departures::Departure;
use crate::{AccessEntries, Audience, CopiedPermit, EditKind, Entry};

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

/// Narrows the copies in `values` and in their `entries`. Returns the copies after the change, and the warnings.
pub(super) fn follow_sources(
    change: &Change<'_>,
    departures: &[Departure],
    values: &mut SettingValues,
    entries: &mut AccessEntries,
) -> (BTreeSet<CopiedPermit>, Vec<SettingsProblem>) {
    let mut copies = list_copies(change, departures, values, entries);
    let mut narrowed = BTreeSet::new();
    // a copy can be the source of another one
    loop {
        let mut has_changed = false;
        for (copy, old) in copies.clone() {
            let new = list_deciding(&copy.source, entries);
            if old == new || change.intent.is_of_file(&copy.entry) {
                continue;
            }
            let Some(own) = find_own_policy(&copy.entry, values, entries) else {
                continue;
            };
            let mut policy = keep_admitted(&own, &copy.who, &new);
            if let ValueKey::Rule(target) = &copy.entry {
                let ruling = entries.rule_on_target(target).for_people();
                policy = add_new_conditions(policy, &ruling.audience(), &old, &new);
            }
            for who in policy.groups().map(|group| Who::Member(group.to_owned())) {
                if !own.admits(&who) {
                    copies.insert(
                        CopiedPermit {
                            who,
                            ..copy.clone()
                        },
                        old.clone(),
                    );
                }
            }
            if policy != own && store(&copy.entry, &own, policy, values) {
                narrowed.insert((copy.entry, copy.source));
                has_changed = true;
            }
        }
        if !has_changed {
            let warnings = narrowed.into_iter().map(describe).collect();
            return (copies.into_keys().collect(), warnings);
        }
        *entries = AccessEntries::of_reopened(values);
    }
}

/// The copies after the moves of apps, each with the policies that its source had before the change.
///
/// Those that a revocation has removed stay in the list, because an undo brings them back.
fn list_copies<'a>(
    change: &Change<'a>,
    departures: &[Departure],
    values: &SettingValues,
    entries: &AccessEntries,
) -> BTreeMap<CopiedPermit, Vec<&'a Policy>> {
    let mut copies = BTreeMap::new();
    for copy in &change.intent.copies {
        let has_permit = |values: &SettingValues, entries: &AccessEntries| {
            find_own_policy(&copy.entry, values, entries).is_some_and(|own| own.admits(&copy.who))
        };
        let is_written_anew = change.intent.kind != EditKind::Undo
            && !has_permit(change.old_values, change.before)
            && has_permit(values, entries);
        if is_written_anew {
            continue;
        }
        let old = list_deciding(&copy.source, change.before);
        let mut copy = copy.clone();
        let is_app_url = departures.iter().any(|app| app.left.contains(&copy.source));
        let has_rule = values
            .policy_at(&copy.source)
            .is_some_and(|rule| !rule.is_closed());
        if is_app_url || !has_rule {
            copy.source = find_moved(&copy.source, change, departures).unwrap_or(copy.source);
        }
        if let ValueKey::Rule(target) = &copy.entry
            && let Some(entry) = find_moved(target, change, departures).map(ValueKey::Rule)
        {
            copies.insert(
                CopiedPermit {
                    entry,
                    ..copy.clone()
                },
                old.clone(),
            );
        }
        copies.insert(copy, old);
    }
    copies
}

/// A page at the new URL of its app.
fn find_moved(page: &Target, change: &Change<'_>, departures: &[Departure]) -> Option<Target> {
    let is_of_owner = |departure: &&Departure| {
        change
            .before
            .owners(page)
            .contains(&departure.name.as_str())
    };
    departures.iter().find(is_of_owner)?.shift(page)
}

/// The policies of the entries at a target, or else of those around it that decide there.
fn list_deciding<'a>(source: &Target, entries: &'a AccessEntries) -> Vec<&'a Policy> {
    let mut deciding = entries.at(source);
    if deciding.is_empty() {
        deciding.extend(entries.rule_on_target(source).entries());
    }
    deciding.into_iter().map(Entry::policy).collect()
}

/// Whether all policies of a source admit those whom a permit is for. A public one admits everyone.
fn is_admitted(permit: &Permit, source: &[&Policy]) -> bool {
    let includes = |wider: &Permit| match wider.who {
        Who::Anyone => {
            permit.implies(wider) && (wider.is_for_people() || permit.who == Who::Anyone)
        }
        _ => permit.implies(&Permit::of(wider.who.clone())),
    };
    !source.is_empty()
        && source
            .iter()
            .all(|policy| policy.permits.iter().any(includes))
}

/// A copy with only those permits for `copied` that its source has too. Every approved user becomes the source's
/// groups, and it closes if no people are left.
fn keep_admitted(own: &Policy, copied: &Who, source: &[&Policy]) -> Policy {
    let mut permits = BTreeSet::new();
    for permit in &own.permits {
        if permit.who != *copied || is_admitted(permit, source) {
            permits.insert(permit.clone());
        } else if permit.who == Who::ApprovedUser {
            let groups = source.iter().flat_map(|policy| policy.groups());
            let members = groups.map(|group| Permit {
                who: Who::Member(group.to_owned()),
                ..permit.clone()
            });
            permits.extend(members.filter(|member| is_admitted(member, source)));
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
        if is_stricter && audience.exceeds(&required) {
            policy = with_conditions_of(policy, source);
        }
    }
    policy
}

/// Replaces the `own` policy of an entry. Returns whether that changes a value.
fn store(entry: &ValueKey, own: &Policy, policy: Policy, values: &mut SettingValues) -> bool {
    if let ValueKey::Rule(target) = entry {
        if own.is_public() {
            // the entries around it decide again, so that an app's own users keep the page
            values.set(entry, Value::UNSET);
        } else if policy.permits.is_empty() {
            // only a closed rule has conditions without admitting anybody, and the entries inside inherit them
            values.insert_rule(target.clone(), policy.with_permits_of(own.to_closed()));
        } else {
            values.insert_rule(target.clone(), policy);
        }
        return true;
    }
    let app = entry.name();
    if policy.is_closed() {
        values.set(&Member::AppGroups.of(app), Value::UNSET);
        return true;
    }
    let [earlier, access] = [own, &policy].map(OwnAccess::of);
    let mut has_changed = false;
    // a policy shows its conditions through its permits, so it seems to lose them with the last one
    for aspect in Aspect::ALL
        .into_iter()
        .filter(|aspect| !aspect.is_condition())
    {
        if let Some(value) = access.get(aspect)
            && earlier.get(aspect) != Some(value)
        {
            values.set(&aspect.member().of(app), value.to_json());
            has_changed = true;
        }
    }
    has_changed
}

fn describe((entry, source): (ValueKey, Target)) -> SettingsProblem {
    SettingsProblem::new(
        format!(
            "{entry} is restricted too, because the upgrade has copied its access from {source}"
        ),
        "`sojourn settings allow` changes whom it admits",
    )
}
