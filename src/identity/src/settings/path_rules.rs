//! Path rules: how the `groups` of an app in a file reach the rules for its path that the file does not state.
//!
//! They narrow the rule for exactly that path (`access::impact::narrowing`). Where other groups keep access,
//! `status` has a note.

use sojourn_base::config::{AppConfig, Member, Policy, SettingValues, ValueKey};

use crate::access::impact::{narrow_path_rule, rule_on_app, target_of_url};
use crate::access::{AccessRules, Audience};

/// Adds the narrower rules to a `change` that comes from this `file`.
pub(super) fn update_path_rules(
    file: &SettingValues,
    cluster: &SettingValues,
    change: &mut SettingValues,
) {
    for app in file.to_apps() {
        if change.contains(&Member::AppGroups.of(&app.name))
            && let Some((url, narrower)) = narrow_path_rule(&app, cluster)
            && file.policy_at(&url).is_none()
            && !change.contains(&ValueKey::Rule(url.clone()))
        {
            change.insert_rule(url, narrower);
        }
    }
}

/// The rule for a path that lets more users into an app behind a proxy than its `groups` in the `file` do.
pub(super) fn find_wider_rule(
    app: &AppConfig,
    file: &SettingValues,
    cluster: &SettingValues,
) -> Option<Policy> {
    let wanted = Audience::from(app.wanted.as_ref()?);
    let url = target_of_url(app).filter(|it| !app.is_client() && !it.is_whole_site())?;
    let rules = AccessRules::new(&cluster.rules_of(url.site.with_wildcards()));
    let ruling = rule_on_app(&rules, app).filter(|it| it.audience().people().exceeds(&wanted))?;
    let rule = ruling
        .rules()
        .find(|it| !it.target.path.is_empty() && file.policy_at(&it.target).is_none())?;
    (!rule.policy.is_public()).then(|| rule.policy.clone())
}
