//! Stripped pages: rules whose pages the built-in proxy refuses for everyone, because the app has `strip_path`.
//!
//! A service at `/orders` may serve `/orders/7` for `/orders/orders/7`, so no rule can open the second path further
//! than the first. `stripped` has all such spellings.

use std::collections::BTreeMap;

use sojourn_base::config::{SettingsProblem, Target};
use sojourn_base::error::Result;

use super::snapshot::Snapshot;
use crate::{
    AccessTarget, Audience, EditKind, Entry, Intent, OTHER_METHOD, Routing, invalid_setting,
};

/// Warns of each rule whose page the proxy begins to refuse by this change.
///
/// # Errors
/// `Invalid` if a command writes such a rule. A file must go on applying, so it gets only the warning.
pub(super) fn check(
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    intent: &Intent,
) -> Result<Vec<String>> {
    let known = list_refused(before);
    let mut warnings = Vec::new();
    for (page, app) in list_refused(after) {
        if known.contains_key(&page) {
            continue;
        }
        let problem = SettingsProblem::new(
            format!(
                "the built-in proxy refuses {page} for everyone, whatever its rule says: the app {app} has strip_path, \
                 so its service may take that path for a page with other rules"
            ),
            format!(
                "move {app} to a path that its service does not use, or turn off strip_path; a rule for a repeated \
                 prefix can only restrict"
            ),
        );
        if intent.kind == EditKind::Command && intent.entered.policy_at(&page).is_some() {
            return Err(invalid_setting("", problem));
        }
        warnings.push(problem.to_string());
    }
    Ok(warnings)
}

/// The rules that admit somebody whom the proxy then refuses, each with the name of its app.
fn list_refused(snapshot: &Snapshot<'_>) -> BTreeMap<Target, String> {
    let mut refused = BTreeMap::new();
    for page in snapshot.rules.entries().map(Entry::target) {
        let host = page.scope.to_string();
        let method = page.methods.first().map_or(OTHER_METHOD, String::as_str);
        let probe = AccessTarget::probe(&host, &page.path, method);
        if let Routing::App(app) = snapshot.routes.find(&probe)
            && app.route.strips_path
            && !snapshot.rules.holds_without_prefix(&probe, &app.route.path)
            && snapshot.rules.rule_on(&probe).audience() != Audience::nobody()
        {
            refused.insert(page.clone(), app.name.clone());
        }
    }
    refused
}
