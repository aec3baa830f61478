//! Takeovers: a file that replaces an entry which no file owns must keep the restrictions of that entry.
//!
//! A command may have set them, so the file's author may never have seen them. No undo could bring them back, because
//! the file owns the entry afterwards.

use std::collections::{BTreeMap, BTreeSet};

use sojourn_base::config::{
    Aspect, Collection, OwnAccess, Policy, SettingValues, SettingsProblem, ValueKey, WholeHost,
};
use sojourn_base::error::Result;

use super::closed_rules::with_conditions_of;
use super::comparison::Comparison;
use super::{ACCEPT_GAINS_FIELD, Change};
use crate::entries::find_rule_at;
use crate::{AccessEntries, Audience, EditKind, Entry, invalid_setting};

/// How many apps and rules a refusal names.
const NAMED_MAX: usize = 50;

/// # Errors
/// `Invalid` with the lines that the file lacks.
pub(super) fn check(
    change: &Change<'_>,
    values: &SettingValues,
    entries: &AccessEntries,
) -> Result<()> {
    let intent = change.intent;
    if intent.kind != EditKind::File || intent.accepts_lifted_restrictions {
        return Ok(());
    }
    let all = entries.list();
    let mut missing: BTreeMap<ValueKey, BTreeSet<String>> = BTreeMap::new();
    for old in change.before.list() {
        if !is_taken_over(old, change, values) {
            continue;
        }
        for new in all.iter().filter(|new| succeeds(new, old, entries)) {
            let Some(key) = list_keys(new, values).find(|key| intent.is_of_file(key)) else {
                continue;
            };
            for line in list_missing_lines(old, new, change.before, entries) {
                missing.entry(key.clone()).or_default().insert(line);
            }
        }
    }
    if missing.is_empty() {
        return Ok(());
    }
    Err(invalid_setting(ACCEPT_GAINS_FIELD, describe(missing)))
}

/// The keys of an entry's app and of its rule.
fn list_keys(entry: &Entry, values: &SettingValues) -> impl Iterator<Item = ValueKey> + use<> {
    let app = entry.app.as_deref().map(|name| Collection::Apps.of(name));
    let rule = find_rule_at(values, entry.target()).map(|rule| ValueKey::Rule(rule.target));
    app.into_iter().chain(rule)
}

/// Whether the change edits or removes an entry that no file has owned. A closed rule only waits for the next entry.
fn is_taken_over(old: &Entry, change: &Change<'_>, values: &SettingValues) -> bool {
    if old.app.is_none() && old.policy().is_closed() {
        return false;
    }
    list_keys(old, change.old_values)
        .filter(|key| !change.intent.earlier_file_entries.contains(key))
        .any(|key| change.touched.contains(&key) || !values.agrees_with(change.old_values, &key))
}

/// Whether `new` is at the place of `old`, or is the same app at another URL.
fn succeeds(new: &Entry, old: &Entry, entries: &AccessEntries) -> bool {
    let has_moved =
        |name: &str| new.is_of_app(name) && !entries.targets_of(name).contains(old.target());
    new.target().competes_with(old.target()) || old.app.as_deref().is_some_and(has_moved)
}

fn list_missing_lines(
    old: &Entry,
    new: &Entry,
    before: &AccessEntries,
    after: &AccessEntries,
) -> Vec<String> {
    let comparison = Comparison {
        target: new.target().to_string(),
        before: before.rule_on_target(old.target()).audience(),
        after: after.rule_on_target(new.target()).audience(),
    };
    let mut lines = Vec::new();
    // the entries around it may ask the same anyway
    if comparison.opens() {
        lines = list_lifted(old.policy(), new.policy());
    }
    // the entries inside inherit its conditions, even if it admits no person itself
    let lifted_conditions = list_lifted(&for_everyone(old.policy()), &for_everyone(new.policy()));
    if !lifted_conditions.is_empty() && opens_inside(old, before, after) {
        lines.extend(lifted_conditions);
    }
    // these two open other pages than the entry's own
    let is_same_scope = old.target().is_whole_scope() && old.target().scope == new.target().scope;
    if is_same_scope && new.policy().exempts_paths && !old.policy().exempts_paths {
        lines.push("# remove \"paths\" from exempt".to_owned());
    }
    let was_at_path = old.app.is_some() && !old.target().is_whole_scope();
    if was_at_path && has_whole_host(new, after) && !has_whole_host(old, before) {
        lines.push("whole_host = false".to_owned());
    }
    lines
}

/// A policy with the same conditions and exemptions that admits every approved user.
fn for_everyone(policy: &Policy) -> Policy {
    let everyone = with_conditions_of(Policy::everyone(), policy);
    policy.clone().with_permits_of(everyone)
}

/// Whether an entry that `outer` covers admits somebody new. That includes a sign-in whose callback it covers.
fn opens_inside(outer: &Entry, before: &AccessEntries, after: &AccessEntries) -> bool {
    let is_covered = |inner: &&Entry| {
        let mut pages = inner.callbacks.iter().chain([inner.target()]);
        pages.any(|page| before.around(page).contains(&outer))
    };
    let mut covered = before.rules.entries().filter(is_covered);
    covered.any(|inner| Comparison::at(inner.target(), before, after).opens())
}

fn has_whole_host(entry: &Entry, entries: &AccessEntries) -> bool {
    let app = entry.app.as_deref().and_then(|name| entries.app(name));
    app.is_some_and(|app| app.whole_host == WholeHost::Yes)
}

/// The values of `old` in which `new` is laxer, as a file has them.
fn list_lifted(old: &Policy, new: &Policy) -> Vec<String> {
    if old.is_closed() {
        return vec!["# remove groups".to_owned()];
    }
    let mut lines = Vec::new();
    if new.is_public() {
        lines.push("# remove public".to_owned());
    }
    let [kept, wanted] = [old, new].map(OwnAccess::of);
    for aspect in Aspect::ALL {
        let name = aspect.name();
        let is_laxer = if aspect == Aspect::Groups {
            Audience::from(&new.people()).exceeds(&Audience::from(&old.people()))
        } else {
            Audience::from(&wanted.only(aspect).apply_to(old)).exceeds(&Audience::from(old))
        };
        if is_laxer {
            lines.push(match kept.get(aspect) {
                Some(value) => format!("{name} = {}", value.to_json()),
                None => "clients_only = true".to_owned(),
            });
        } else if new.exempt.contains(&aspect) && !old.exempt.contains(&aspect) {
            lines.push(format!("# remove the exemption from {name}"));
        }
    }
    lines
}

fn describe(missing: BTreeMap<ValueKey, BTreeSet<String>>) -> SettingsProblem {
    let mut message = vec![
        "the file would take over apps or rules, and lift restrictions that a command may have set; it lacks these lines:"
            .to_owned(),
    ];
    let left_out = missing.len().saturating_sub(NAMED_MAX);
    for (key, lines) in missing.into_iter().take(NAMED_MAX) {
        message.push(match key {
            ValueKey::Rule(target) => format!("  [[access]] # the rule for {target}"),
            app => format!("  [{app}]"),
        });
        message.extend(lines.iter().map(|line| format!("  {line}")));
    }
    message.extend((left_out > 0).then(|| format!("  # and {left_out} more")));
    SettingsProblem::new(
        message.join("\n"),
        "write them into the file; to lift the restrictions on purpose, run `sojourn settings apply FILE --accept-gains`",
    )
}
