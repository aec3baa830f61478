//! Moves: a move that admits somebody new is refused without `--accept-gains`.
//!
//! So is replacing an app by a new one that leaves its rules behind, and exposing another app with the same upstream.

use std::collections::BTreeSet;

use sojourn_base::config::{RuleScope, SettingsProblem, Target};
use sojourn_base::error::{Error, Result};

use super::comparison::Comparison;
use super::departures::{Departure, Shift, is_inside, list_hosts, list_urls_only_in};
use super::snapshot::Snapshot;
use super::upstreams::Exposure;
use crate::invalid_setting;

/// The field of the refusals that `--accept-gains` overrides.
pub const ACCEPT_GAINS_FIELD: &str = "accept_gains";

pub(super) fn check(
    departures: &[Departure],
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
    exposure: Option<&Exposure>,
) -> Result<()> {
    for departure in departures {
        if let Some(gain) = list_gains(departure, before, after).first() {
            let remedy = "first move the apps inside it, or give that page a rule of its own";
            return Err(refuse_move(&departure.name, &gain.comparison, remedy));
        }
    }
    check_inner_apps(departures, before, after)?;
    check_sign_ins(before, after)?;
    check_replacements(departures, before, after)?;
    match exposure {
        Some(Exposure { through, change }) => Err(refuse(
            format!("the app {through} would expose another app with the same upstream: {change}"),
            "give both apps the same groups and rules",
        )),
        None => Ok(()),
    }
}

/// An app that arrives ends the closed rules there. The apps inside may have relied on them.
fn check_inner_apps(
    departures: &[Departure],
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Result<()> {
    let is_unchanged = |app: &&str| before.entries.pages_of(app) == after.entries.pages_of(app);
    for Departure { name, shifts, .. } in departures {
        for Shift { to, .. } in shifts {
            let methods = after.paths.list_methods(&to.scope);
            for path in after.paths.list_paths(&to.scope, &to.path) {
                let page = Target {
                    path: path.to_owned(),
                    ..to.clone()
                };
                let owners = after.entries.owners(&page);
                if owners.contains(&name.as_str()) {
                    continue;
                }
                let comparisons =
                    Comparison::of_methods([&page, &page], &methods, before.rules, after.rules);
                if let Some(gain) = comparisons.into_iter().find(Comparison::opens)
                    && let Some(inner) = owners.into_iter().find(is_unchanged)
                {
                    let message = format!(
                        "moving the app {name} would admit somebody new to the app {inner}: {} would be open to {} \
                         (before: {})",
                        gain.target,
                        gain.after.to_view(),
                        gain.before.to_view()
                    );
                    return Err(refuse(message, "first give that page a rule of its own"));
                }
            }
        }
    }
    Ok(())
}

/// A page that admits somebody at the new URL of its app whom it refused at the old one.
pub(super) struct MovedPage {
    pub page: Target,
    pub comparison: Comparison,
}

pub(super) fn list_gains(
    departure: &Departure,
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Vec<MovedPage> {
    let mut gains = Vec::new();
    for (at, Shift { from, to }) in departure.shifts.iter().enumerate() {
        let mut rests = BTreeSet::from([""]);
        let mut methods = BTreeSet::new();
        for url in [from, to] {
            let paths = after.paths.list_paths(&url.scope, &url.path).into_iter();
            rests.extend(paths.map(|path| &path[url.path.len()..]));
            methods.extend(after.paths.list_methods(&url.scope));
        }
        for rest in rests {
            let [old, new] = [from, to].map(|url| Target {
                path: format!("{}{rest}", url.path),
                ..url.clone()
            });
            let mut earlier_shifts = departure.shifts[..at].iter();
            if earlier_shifts
                .any(|shift| is_inside(&old, &shift.from) || is_inside(&new, &shift.to))
                || !after
                    .entries
                    .owners(&new)
                    .contains(&departure.name.as_str())
            {
                continue;
            }
            let comparisons =
                Comparison::of_methods([&old, &new], &methods, before.rules, after.rules);
            for comparison in comparisons.into_iter().filter(Comparison::opens) {
                let page = new.clone();
                gains.push(MovedPage { page, comparison });
            }
        }
    }
    gains
}

/// The conditions at an OIDC client's callbacks apply to its sign-in, so it can lose them by leaving a host.
fn check_sign_ins(before: &Snapshot<'_>, after: &Snapshot<'_>) -> Result<()> {
    for app in after.apps.iter().filter(|app| app.is_client()) {
        let earlier = before.app(&app.name).filter(|old| old.is_client());
        if earlier.is_some_and(|old| !list_hosts(old).is_subset(&list_hosts(app))) {
            let sign_in = Target::from(RuleScope::App(app.name.clone()));
            let comparison = Comparison::at(&sign_in, before.entries, after.entries);
            if comparison.opens() {
                let remedy = "first give the app the conditions of its old host";
                return Err(refuse_move(&app.name, &comparison, remedy));
            }
        }
    }
    Ok(())
}

/// A file that renames an app and changes its URL may have forgotten its rules.
fn check_replacements(
    departures: &[Departure],
    before: &Snapshot<'_>,
    after: &Snapshot<'_>,
) -> Result<()> {
    let is_new = |name: &str| before.app(name).is_none();
    let has_url = |name: &&str| !list_urls_only_in(after.entries, before.entries, name).is_empty();
    let names = after.apps.iter().map(|app| app.name.as_str());
    let Some(successor) = names.filter(|name| is_new(name)).find(has_url) else {
        return Ok(());
    };
    let removed = departures
        .iter()
        .filter(|departure| after.app(&departure.name).is_none());
    let left = removed.flat_map(|departure| &departure.left);
    let scopes: BTreeSet<RuleScope> = left.map(|url| url.scope.clone()).collect();
    for (page, policy) in scopes
        .into_iter()
        .flat_map(|scope| after.values.rules_at(scope))
    {
        let mut owners = before.entries.owners(page).into_iter();
        if let Some(owner) = owners.find(|owner| after.app(owner).is_none())
            && !policy.is_public()
            && !policy.is_closed()
            && !before.entries.targets_of(owner).contains(page)
            && before.values.policy_at(page).is_some()
            && !after.entries.owners(page).into_iter().any(is_new)
        {
            let message = format!(
                "the new app {successor} may replace {owner}, but the rule for {page} would stay behind"
            );
            return Err(refuse(
                message,
                "move that rule to the new URL, or remove it",
            ));
        }
    }
    Ok(())
}

fn refuse_move(name: &str, gain: &Comparison, remedy: &str) -> Error {
    let message = format!(
        "the new URL of the app {name} would admit somebody whom the old one refused: {} would be open to {} \
         (before: {})",
        gain.target,
        gain.after.to_view(),
        gain.before.to_view()
    );
    refuse(message, remedy)
}

fn refuse(message: String, remedy: &str) -> Error {
    let hint = format!("{remedy}; if this is what you want, add --accept-gains");
    invalid_setting(ACCEPT_GAINS_FIELD, SettingsProblem::new(message, hint))
}
