//! Report: what the conversion closes, adds and copies, for `sojourn cluster upgrade --check`.

use std::collections::BTreeSet;

use sojourn_access::{AccessEntries, Audience, CopiedPermit, Entry};
use sojourn_base::config::{SettingValues, Target, ValueKey, Who};
use sojourn_identity::settings::AccessChange;

use super::copies::list_copies;
use super::old_access::OldAccess;
use super::policies::intersect;

const UNKNOWN_HOSTS: &str = "closes all hosts without an app or a rule; `sojourn app add HOST --url https://HOST \
                             --allow-everyone` opens one";

#[derive(Default)]
pub struct Report {
    pub losses: Vec<AccessChange>,
    /// Each completes "the upgrade".
    pub steps: Vec<String>,
}

impl Report {
    pub(super) fn of(old: &OldAccess, values: &SettingValues) -> Self {
        let entries = AccessEntries::of(values);
        let copies = list_copies(&old.written, values);
        let mut steps = vec![UNKNOWN_HOSTS.to_owned()];
        for key in old.written.differences(values) {
            let shown = key.show(values.get(&key));
            steps.push(match &key {
                _ if !values.contains(&key) => format!("removes {key}"),
                ValueKey::Rule(_) if !old.written.contains(&key) => {
                    format!(
                        "adds {key} = {shown}{}",
                        describe_copy(&key, &copies, &entries)
                    )
                }
                _ => format!("sets {key} = {shown}"),
            });
        }
        Self {
            losses: list_losses(old, &entries),
            steps,
        }
    }
}

/// Also asks at the old rows, because a page that nothing covers closes without an entry.
fn list_losses(old: &OldAccess, entries: &AccessEntries) -> Vec<AccessChange> {
    let named: BTreeSet<&Target> = entries.rules.entries().map(Entry::target).collect();
    let mut targets = named.clone();
    targets.extend(old.table.rows.rules().map(|(target, _)| target));
    let mut losses: Vec<(&Target, AccessChange)> = Vec::new();
    for target in targets {
        let Some(loss) = find_loss(target, old, entries) else {
            continue;
        };
        let says_same = |(outer, listed): &(&Target, AccessChange)| {
            outer.scope == target.scope
                && outer.includes(target)
                && listed.before == loss.before
                && listed.after == loss.after
        };
        if named.contains(target) || !losses.iter().any(says_same) {
            losses.push((target, loss));
        }
    }
    losses.into_iter().map(|(_, loss)| loss).collect()
}

fn find_loss(target: &Target, old: &OldAccess, entries: &AccessEntries) -> Option<AccessChange> {
    let before = Audience::from(&intersect(&old.list_policies(target)));
    let after = entries.rule_on_target(target).audience();
    before.exceeds(&after).then(|| AccessChange {
        target: target.to_string(),
        opens: false,
        closes: true,
        before: before.to_view(),
        after: after.to_view(),
    })
}

/// Names the apps and rules whose groups a new rule repeats.
fn describe_copy(
    rule: &ValueKey,
    copies: &BTreeSet<CopiedPermit>,
    entries: &AccessEntries,
) -> String {
    let of_groups = copies
        .iter()
        .filter(|copy| copy.entry == *rule && matches!(copy.who, Who::Member(_)));
    let sources: BTreeSet<String> = of_groups
        .flat_map(|copy| entries.at(&copy.source))
        .filter(|source| source.policy().groups().next().is_some())
        .map(|source| match &source.app {
            Some(app) => format!("the app {app}"),
            None => format!("the rule {}", source.target()),
        })
        .collect();
    if sources.is_empty() {
        return String::new();
    }
    format!(
        ", with a copy of the groups of {}",
        Vec::from_iter(sources).join(" and ")
    )
}
