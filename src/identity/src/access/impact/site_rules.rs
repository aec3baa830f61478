//! Site rules: which of the stored rules apply to a host, its own or those of its wildcards.

use sojourn_base::config::{AccessRule, AppConfig, Policy, SettingValues, Site};

/// Whether any rule applies to a site.
pub(super) fn is_named(site: &Site, values: &SettingValues) -> bool {
    site.with_wildcards()
        .any(|it| values.rules_at(it).next().is_some())
}

/// The policy for the paths of a site that have no rule of their own; `None` if nobody passes there.
pub(super) fn policy_of_site(site: &Site, values: &SettingValues) -> Option<Policy> {
    let for_all = site
        .with_wildcards()
        .find_map(|it| values.policy_at(&it.into()));
    for_all
        .cloned()
        .or_else(|| (!is_named(site, values)).then(Policy::everyone))
}

/// What the `groups` of an app would have to say for these rules, if there is such a list.
pub fn stated_policy(app: &AppConfig, values: &SettingValues) -> Option<Policy> {
    let own = values.policy_at(&Site::App(app.name.clone()).into());
    let mut policies: Vec<_> = match own {
        Some(own) => vec![Some(own.people().permits)],
        None => {
            let sites = app.sites().into_iter();
            sites
                .map(|site| Some(policy_of_site(&site, values)?.people().permits))
                .collect()
        }
    };
    policies.dedup();
    match policies.as_slice() {
        [] => Some(Policy::everyone()),
        [permits] => permits
            .clone()
            .map(Policy::of_permits)
            .filter(|it| !it.is_public() && !it.is_clients_only()),
        _ => None,
    }
}

/// The rules that decide some request to a site.
pub(super) fn find_deciding(site: &Site, values: &SettingValues) -> Vec<AccessRule> {
    let mut deciding: Vec<AccessRule> = Vec::new();
    for site in site.with_wildcards() {
        let mut rules = values.rules_of(std::iter::once(site));
        rules.retain(|rule| !deciding.iter().any(|it| it.target.includes(&rule.target)));
        deciding.extend(rules);
    }
    deciding
}
