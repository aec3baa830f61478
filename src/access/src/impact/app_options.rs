//! App options: the options that are in effect for an app, such as `factor` or `keys`.

use std::collections::BTreeSet;

use sojourn_base::config::{AppConfig, Member, RuleOptions, SettingValues, SettingsProblem};
use sojourn_base::error::Result;

use super::apps::start_page;
use super::invalid_setting;
use crate::entries::{audiences, rule_on_app, target_of_url};
use crate::table::Table;
use crate::table::rows::{list_covering, people_of, policy_for};
use crate::{AccessRules, AccessTarget, Audience, OTHER_METHOD, OptionsEdit};

/// The conditions that hold at every entry of an app and for every method, and who else passes at its start page.
pub fn find_options(rules: &AccessRules, app: &AppConfig) -> RuleOptions {
    let audiences = [audiences(rules, app), audiences_of_methods(rules, app)].concat();
    let of_entries = audiences.iter().map(options_of);
    let common = of_entries.reduce(keep_common).unwrap_or_default();
    RuleOptions {
        demand: common.demand,
        networks: common.networks,
        ..options_at_start_page(rules, app)
    }
}

/// Refuses the `entered` groups of an app if a rule for exactly its path still decides in their place.
pub(super) fn check_groups_apply(
    entered: &SettingValues,
    values: &SettingValues,
    table: &Table,
) -> Result<()> {
    let apps = entered
        .names_with(Member::AppGroups)
        .filter_map(|name| table.app(name));
    for app in apps.filter(|app| !app.is_client()) {
        let (Some(url), Some(wanted)) = (target_of_url(app), &app.wanted) else {
            continue;
        };
        if url.is_whole_scope() || policy_for(&url, &table.rows).people() == *wanted {
            continue;
        }
        let mut covering = list_covering(&url, values).into_iter();
        if let Some(rule) = covering.find(|rule| people_of(rule.policy).is_some())
            && url.includes(rule.target)
            && entered.policy_at(rule.target).is_none()
        {
            let message = format!(
                "the groups of the app {} would have no effect, because the rule for {} decides",
                app.name, rule.target
            );
            let hint = format!(
                "first run `sojourn settings allow {url} --groups GROUPS`, or remove that rule"
            );
            return Err(invalid_setting(
                "groups",
                SettingsProblem::new(message, hint),
            ));
        }
    }
    Ok(())
}

/// Refuses options that would have no effect.
pub(super) fn check_holds(edit: &OptionsEdit, rules: &AccessRules, app: &AppConfig) -> Result<()> {
    let name = &app.name;
    if !holds_at_entries(&edit.conditions(), rules, app)? {
        let audience =
            rule_on_app(rules, app).map_or_else(Audience::nobody, |ruling| ruling.audience());
        let message = format!(
            "the app {name} is open to {}, and none of its rules can take these conditions",
            audience.to_view()
        );
        let hint = format!(
            "`sojourn app show {name}` lists its rules. Choose who may open it in the same change, or edit each rule"
        );
        return Err(invalid_setting("", SettingsProblem::new(message, hint)));
    }
    let signs = start_page(app).is_some_and(|page| rules.signs(page.host()));
    if signs && edit.sign == Some(false) {
        let message =
            format!("sign applies to the whole host of {name}, and is also set elsewhere");
        let hint = "turn it off in the host's rule and in its other apps, with `sojourn settings unset apps.NAME.sign`";
        return Err(invalid_setting("", SettingsProblem::new(message, hint)));
    }
    let at_start_page = options_at_start_page(rules, app);
    if edit.without_conditions().apply(&at_start_page)? != at_start_page
        || edit.sign.is_some_and(|wanted| wanted != signs)
    {
        let message = format!(
            "public_networks, keys, passes, agents, device_tokens, clients and sign apply to forward auth, and the app {name} has no \
             rule there that can take them"
        );
        let hint = format!("`sojourn app show {name}` lists its hosts and their rules");
        return Err(invalid_setting("", SettingsProblem::new(message, hint)));
    }
    Ok(())
}

/// Whether the edit would change nothing at any entry of the app.
fn holds_at_entries(edit: &OptionsEdit, rules: &AccessRules, app: &AppConfig) -> Result<bool> {
    for audience in audiences(rules, app) {
        let options = options_of(&audience);
        if edit.apply(&options)? != options {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Who may send each method to the URL of an app behind a proxy, unless that is public or closed to users.
fn audiences_of_methods(rules: &AccessRules, app: &AppConfig) -> Vec<Audience> {
    let Some(url) = target_of_url(app).filter(|_| !app.is_client()) else {
        return Vec::new();
    };
    let host = url.scope.to_string();
    let mut methods = BTreeSet::from([OTHER_METHOD]);
    rules.list_named(&host, &mut BTreeSet::new(), &mut methods);
    let probes = methods
        .into_iter()
        .map(|method| AccessTarget::probe(&host, &url.path, method));
    let mut audiences: Vec<Audience> = probes
        .map(|probe| rules.rule_on(&probe).audience())
        .collect();
    audiences.retain(|audience| {
        let view = audience.to_view();
        !view.public && !view.has_no_people()
    });
    audiences
}

fn options_of(audience: &Audience) -> RuleOptions {
    audience.options().unwrap_or_default()
}

fn options_at_start_page(rules: &AccessRules, app: &AppConfig) -> RuleOptions {
    let audience = start_page(app).map(|page| rules.rule_on(&page).audience());
    audience.as_ref().map(options_of).unwrap_or_default()
}

/// Keeps only the conditions in which both agree.
fn keep_common(mut one: RuleOptions, other: RuleOptions) -> RuleOptions {
    one.demand.second_factor &= other.demand.second_factor;
    if one.demand.max_age_secs != other.demand.max_age_secs {
        one.demand.max_age_secs = None;
    }
    if one.networks != other.networks {
        one.networks.clear();
    }
    one
}
