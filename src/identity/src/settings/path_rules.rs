//! Path rules: how the `groups` of an app in a file reach the rule for the app's path.
//!
//! The conditions of an app on a shared host are in a rule for its path, which repeats the groups of the host.
//! Unless the file states that rule, it loses the groups that the file takes from the app. It never gains one,
//! because an operator may have written it by hand.

use sojourn_base::config::{AppConfig, Member, Policy, SettingValues, Target, ValueKey};

use crate::access::Audience;
use crate::access::impact::{find_path_rule, remove_lost_groups, stated_policy, target_of_url};

/// Adds the narrower rules to a `change` that comes from this `file`.
pub(super) fn update_path_rules(
    file: &SettingValues,
    cluster: &SettingValues,
    change: &mut SettingValues,
) {
    for app in file.to_apps() {
        if let Some(wanted) = &app.wanted
            && change.contains(&Member::AppGroups.of(&app.name))
            && let Some((url, policy)) = find_unstated_rule(&app, file, cluster)
            && !change.contains(&ValueKey::Rule(url.clone()))
            && let Some(stated) = stated_policy(&app, cluster)
            && let Some(narrower) = remove_lost_groups(policy, &stated, wanted)
            && find_path_rule(&app, cluster).is_some()
        {
            change.insert_rule(url, narrower);
        }
    }
}

/// The rule for the path of an app, if it admits users that the app's `groups` in the `file` do not.
pub(super) fn find_wider_rule<'a>(
    app: &AppConfig,
    file: &SettingValues,
    cluster: &'a SettingValues,
) -> Option<&'a Policy> {
    let wanted = Audience::from(app.wanted.as_ref()?);
    let (_, policy) = find_unstated_rule(app, file, cluster)?;
    let is_wider = Audience::from(&policy.people()).exceeds(&wanted);
    (is_wider && !policy.is_public()).then_some(policy)
}

/// The cluster's rule for the path of an app behind a proxy, unless the `file` states it.
///
/// An app that moves has none. A rule in the change would be taken as the operator's consent to whatever the
/// move opens below it.
fn find_unstated_rule<'a>(
    app: &AppConfig,
    file: &SettingValues,
    cluster: &'a SettingValues,
) -> Option<(Target, &'a Policy)> {
    let url = target_of_url(app).filter(|it| !app.is_client() && !it.is_whole_site())?;
    let policy = cluster.policy_at(&url)?;
    let earlier = cluster.read_app(&app.name).ok().flatten();
    let has_moved = earlier.is_some_and(|it| target_of_url(&it).as_ref() != Some(&url));
    (!has_moved && file.policy_at(&url).is_none()).then_some((url, policy))
}
