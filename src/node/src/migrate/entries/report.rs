//! Report: what the conversion closes, adds and copies, for `sojourn cluster upgrade --check`.

use std::collections::BTreeSet;

use sojourn_access::{AccessEntries, Audience, Entry};
use sojourn_base::config::{Policy, SettingValues, Target, ValueKey};
use sojourn_identity::settings::AccessChange;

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
        let mut steps = vec![UNKNOWN_HOSTS.to_owned()];
        for key in old.written.differences(values) {
            let shown = key.show(values.get(&key));
            steps.push(match &key {
                _ if !values.contains(&key) => format!("removes {key}"),
                ValueKey::Rule(target) if !old.written.contains(&key) => {
                    let policy = values.policy_at(target);
                    let copy = policy.and_then(|policy| describe_copy(target, policy, &entries));
                    format!("adds {key} = {shown}{}", copy.unwrap_or_default())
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

/// Names the app or the rule whose groups a new rule repeats. A later revocation there does not reach the copy.
fn describe_copy(target: &Target, policy: &Policy, entries: &AccessEntries) -> Option<String> {
    policy.groups().next()?;
    let people = policy.people();
    let host = target.scope.to_string();
    let others = entries.rules.entries_for(&host);
    let mut sources =
        others.filter(|entry| entry.target() != target && entry.policy().people() == people);
    let first = sources.next()?;
    let source = match [first]
        .into_iter()
        .chain(sources)
        .find_map(|entry| entry.app.as_ref())
    {
        Some(app) => format!("the app {app}"),
        None => format!("the rule {}", first.target()),
    };
    Some(format!(", with a copy of the groups of {source}"))
}
