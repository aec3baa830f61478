//! Derived rules: rules that no file names, but that must follow when a file narrows access.
//!
//! They are the copies of wildcard rules, and the rule for the path of an app (`access::impact::narrowing`).
//! Where other groups keep access to an app, `status` has a note.

use sojourn_base::config::{AppConfig, Policy, SettingValues, Target, ValueKey};

use crate::access::impact::{copy_restriction, narrow_path_rule, rule_on_app, target_of_url};
use crate::access::{AccessRules, Audience};

/// The rules that get narrower with a `change` that comes from this `file`.
pub(super) fn derive_rules(
    file: &SettingValues,
    cluster: &SettingValues,
    change: &SettingValues,
) -> SettingValues {
    let mut derived = narrow_copies(file, cluster, change);
    // the rule for an app's path can be such a copy, too
    let mut with_copies = cluster.clone();
    with_copies.apply(&derived);
    // a command may have moved an app away from the URL in the file
    let mut after = cluster.clone();
    after.apply(change);
    for app in after.to_apps() {
        if let Some((url, narrower)) = narrow_path_rule(&app, &with_copies)
            && file.policy_at(&url).is_none()
            && !change.contains(&ValueKey::Rule(url.clone()))
        {
            derived.insert_rule(url, narrower);
        }
    }
    derived
}

/// The `groups` of an app have copied restrictions of wildcards to its hosts. No file names these copies, so
/// they follow when a change of this `file` narrows the wildcard rule. They never widen: an operator may have
/// written the same rule by hand.
fn narrow_copies(
    file: &SettingValues,
    cluster: &SettingValues,
    change: &SettingValues,
) -> SettingValues {
    let mut narrowed = SettingValues::default();
    let apps = file
        .to_apps()
        .into_iter()
        .filter(|app| app.wanted.is_some());
    let rules = apps
        .flat_map(|app| app.sites())
        .flat_map(|site| cluster.rules_at(site));
    for (copy, policy) in
        rules.filter(|(it, _)| !it.is_whole_site() && file.policy_at(it).is_none())
    {
        let mut originals = copy.site.wildcards().map(|site| Target {
            site,
            ..copy.clone()
        });
        let is_original = |it: &Policy| it == policy || copy_restriction(it, policy) == *policy;
        let original = originals.find(|it| cluster.policy_at(it).is_some_and(is_original));
        let written = original.and_then(|it| change.policy_at(&it));
        let written = written
            .filter(|it| it.restricts())
            .map(|it| copy_restriction(it, policy));
        if let Some(written) = written.filter(|it| !Audience::from(it).exceeds(&policy.into())) {
            narrowed.insert_rule(copy.clone(), written);
        }
    }
    narrowed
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
