//! Narrowing: the rule for the path of an app loses the groups that the app's `groups` lose.
//!
//! The conditions of an app on a shared host are in that rule, which repeats the groups of the host. It never
//! gains a group, because an operator may have written it by hand.

use sojourn_base::config::{AppConfig, Policy, SettingValues, Target};

use super::area::{find_path_rule, target_of_url};
use super::site_rules::stated_policy;

/// The rule for the path of an app, if it must change to follow the app's new `groups`.
pub fn narrow_path_rule(app: &AppConfig, before: &SettingValues) -> Option<(Target, Policy)> {
    let wanted = app.wanted.as_ref()?;
    let rule = before.policy_at(&target_of_url(app)?)?;
    let narrower = remove_lost_groups(rule, &stated_policy(app, before)?, wanted)?;
    Some((find_path_rule(app, before)?, narrower))
}

/// The rule for the path of an app whose `groups` change from `stated` to `wanted`, without the groups that the
/// app loses. `None` if it has none of them, or no other: a rule without groups would admit everyone.
pub(super) fn remove_lost_groups(
    rule: &Policy,
    stated: &Policy,
    wanted: &Policy,
) -> Option<Policy> {
    let everyone = Policy::everyone();
    let admits =
        |people: &Policy, group| *people == everyone || people.groups().any(|it| it == group);
    let people = rule.people();
    let kept: Vec<&str> = if people == everyone && *stated == everyone {
        wanted.groups().collect()
    } else {
        let groups = people.groups();
        groups
            .filter(|it| admits(wanted, *it) || !admits(stated, *it))
            .collect()
    };
    let narrower = (!kept.is_empty()).then(|| Policy::for_groups(kept))?;
    (narrower != people).then(|| narrower.with_options(&rule.options()))
}
