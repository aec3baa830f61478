//! Entries: where people enter an app, and who may.
//!
//! They enter an OIDC client at its callbacks and by the device flow, and any other app at its URL.

use sojourn_base::config::{AppConfig, Target};

use super::clients::DEVICE_CALLBACK;
use super::{AccessRules, AccessTarget, Audience, Ruling};

pub fn entries(app: &AppConfig) -> Vec<&str> {
    let callbacks = app.connection.callbacks.iter().map(String::as_str);
    let device = app.connection.device.then_some(DEVICE_CALLBACK);
    let url = Some(app.url.as_str()).filter(|url| !url.is_empty() && !app.is_client());
    callbacks.chain(device).chain(url).collect()
}

pub fn rule_on_entry<'r>(rules: &'r AccessRules, app: &AppConfig, entry: &str) -> Ruling<'r> {
    if app.is_client() {
        return rules.rule_on_sign_in(app.into(), entry);
    }
    AccessTarget::of_url(entry).map_or_else(Ruling::from, |target| rules.rule_on(&target))
}

/// The ruling for who may enter an app at all its entries. `None` if it has none.
pub fn rule_on_app<'r>(rules: &'r AccessRules, app: &AppConfig) -> Option<Ruling<'r>> {
    let entries = entries(app);
    let rulings = entries.iter().map(|entry| rule_on_entry(rules, app, entry));
    (!entries.is_empty()).then(|| rulings.collect())
}

/// The audience at each entry of an app.
pub fn audiences(rules: &AccessRules, app: &AppConfig) -> Vec<Audience> {
    let rulings = entries(app)
        .into_iter()
        .map(|entry| rule_on_entry(rules, app, entry));
    rulings.map(|ruling| ruling.audience()).collect()
}

/// The groups that may enter an app; empty: every approved user. `None` if no list of groups says it.
pub fn find_groups(rules: &AccessRules, app: &AppConfig) -> Option<Vec<String>> {
    let mut audiences: Vec<_> = audiences(rules, app).iter().map(Audience::people).collect();
    audiences.dedup();
    let [audience] = audiences.as_slice() else {
        return None;
    };
    let policy = audience
        .to_policy()
        .filter(|_| !audience.to_view().public)?;
    Some(policy.groups().map(str::to_owned).collect())
}

/// The host and the path in the URL of an app.
pub fn target_of_url(app: &AppConfig) -> Option<Target> {
    let url = AccessTarget::of_url(&app.url).ok()?;
    Target::parse(&format!("{}{}", url.host(), url.path()?)).ok()
}

/// Whether the rules for its URL protect an app. An OIDC client without an upstream is protected by its sign-in.
pub fn is_behind_proxy(app: &AppConfig) -> bool {
    !app.has_callbacks() || app.route.is_some()
}
