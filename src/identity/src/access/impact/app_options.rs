//! App options: writes the options of one app, such as `factor` or `keys`, into the rules that decide.
//!
//! 1. The `area` of the app gets rules of its own, which decide as those before did.
//! 2. The rule for the area changes. Rules for longer paths get new conditions too, and never lose one.
//!    Networks that only repeat those of the area change with them.
//! 3. An OIDC client that still lacks the conditions gets the rule `app:NAME`.
//! 4. The code that decides real requests confirms that the app has the options, and that no other app has changed.

use std::collections::BTreeSet;

use sojourn_base::config::{
    AppConfig, Policy, RuleOptions, SettingValues, SettingsProblem, Site, Target,
};
use sojourn_base::error::{Error, ObjectKind, Result};
use sojourn_base::text::text;

use super::apps::{audiences, compare_entries, rule_on_app, start_page};
use super::area::{Area, target_of_url};
use super::conditions::with_conditions_of;
use super::{Snapshot, invalid_setting};
use crate::access::{AccessRules, AccessTarget, Audience, OTHER_METHOD, OptionsEdit};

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

/// Changes the options of the app with this name.
///
/// # Errors
/// `Invalid` if no rule can give them to this app alone.
pub fn edit_options(name: &str, edit: &OptionsEdit, values: &mut SettingValues) -> Result<()> {
    let apps = values.to_apps();
    let earlier = values.clone();
    let before = Snapshot::new(&earlier, &apps);
    let app = before.app(name).ok_or(Error::NotFound(ObjectKind::App))?;
    rule_on_app(&before.rules, app).ok_or_else(|| Error::Invalid {
        field: "url",
        message: text!("refusal-app-no-host"),
    })?;
    for area in list_areas(app, &before) {
        edit_area(&area, app, edit, values)?;
    }
    edit_own_rule(app, &edit.conditions(), &before.rules, values)?;
    keep_other_clients(app, &before, values);

    let after = AccessRules::new(&values.to_rules());
    check_holds(edit, &after, app)?;
    check_neighbours(app, &before, &after)
}

/// A client with a rule of its own has only the host of its URL. The rule for that of a callback may protect
/// another service.
fn list_areas<'a>(app: &AppConfig, before: &Snapshot<'a>) -> Vec<Area<'a>> {
    let mut sites = app.sites();
    if own_target(app).is_some_and(|own| before.values.policy_at(&own).is_some()) {
        let url = target_of_url(app);
        sites.retain(|site| url.as_ref().is_some_and(|url| url.site == *site));
    }
    let sites = sites.into_iter();
    sites
        .filter_map(|site| Area::find(app, site, before.apps))
        .collect()
}

/// Leaves the rules as they are if the area has these options already.
fn edit_area(
    area: &Area<'_>,
    app: &AppConfig,
    edit: &OptionsEdit,
    values: &mut SettingValues,
) -> Result<()> {
    let separate = area.with_own_rules(values)?;
    let rules = AccessRules::new(&separate.to_rules());
    let ruling = rule_on_app(&rules, app);
    let deciding = ruling.iter().flat_map(|ruling| ruling.rules());
    let deciding: Vec<&Target> = deciding.map(|rule| &rule.target).collect();
    let of_area = separate.policy_at(&area.target).map(Policy::options);
    let added = edit.conditions().apply(&RuleOptions::default())?;
    let mut edited = separate.clone();
    for (target, policy) in area.rules(&separate) {
        let options = if area.is_named_by(target) || deciding.contains(&target) && !app.is_client()
        {
            edit.apply(&policy.options())?
        } else if deciding.contains(&target) {
            edit.conditions().apply(&policy.options())?
        } else {
            tighten((target, policy), of_area.as_ref(), &added)?
        };
        let sign = edit.sign.filter(|_| target.is_whole_site());
        let policy = Policy {
            signs: sign.unwrap_or(policy.signs),
            ..policy.clone().with_options(&options)
        };
        edited.insert_rule(target.clone(), policy);
    }
    if edited != separate {
        *values = edited;
    }
    Ok(())
}

/// The options of the rule for a longer path, with the conditions that were `added` to its area.
fn tighten(
    (target, policy): (&Target, &Policy),
    of_area: Option<&RuleOptions>,
    added: &RuleOptions,
) -> Result<RuleOptions> {
    let mut options = policy.options();
    if added.networks.is_empty() {
        return Ok(with_conditions_of(options, added));
    }
    if of_area.is_some_and(|it| it.networks == options.networks) {
        options.networks.clear();
    }
    let options = with_conditions_of(options, added);
    if options
        .networks
        .iter()
        .all(|it| it.is_within(&added.networks))
    {
        return Ok(options);
    }
    let message = format!("the rule for {target} would stay open from other networks");
    let hint = "include its networks, or change that rule first";
    Err(invalid_setting(
        "networks",
        SettingsProblem::new(message, hint),
    ))
}

/// Gives the conditions to a client that still lacks them. A new rule is a copy of what the `earlier` rules said.
fn edit_own_rule(
    app: &AppConfig,
    conditions: &OptionsEdit,
    earlier: &AccessRules,
    values: &mut SettingValues,
) -> Result<()> {
    if let Some(own) = own_target(app)
        && !holds_at_entries(conditions, &AccessRules::new(&values.to_rules()), app)?
        && let Some(policy) = values
            .policy_at(&own)
            .cloned()
            .or_else(|| copy_entry_policy(earlier, app))
    {
        let options = conditions.apply(&policy.options())?;
        values.insert_rule(own, policy.with_options(&options));
    }
    Ok(())
}

/// The policy that admits the same users as these rules do at each entry of a client. `None` if its entries differ.
fn copy_entry_policy(rules: &AccessRules, app: &AppConfig) -> Option<Policy> {
    let mut audiences = audiences(rules, app);
    audiences.dedup();
    let [audience] = audiences.as_slice() else {
        return None;
    };
    audience.to_policy()
}

fn own_target(app: &AppConfig) -> Option<Target> {
    let site = Site::of_app(&app.name).filter(|_| app.is_client());
    site.map(Target::from)
}

/// Gives a rule of its own to each other client whose sign-in would change with that of its host.
fn keep_other_clients(app: &AppConfig, before: &Snapshot<'_>, values: &mut SettingValues) {
    let after = AccessRules::new(&values.to_rules());
    for other in list_affected(app, before, &after) {
        if let Some(own) = own_target(other)
            && let Some(policy) = copy_entry_policy(&before.rules, other)
        {
            values.insert_rule(own, policy);
        }
    }
}

/// The other apps whose entries these rules open or close.
fn list_affected<'a>(
    app: &AppConfig,
    before: &Snapshot<'a>,
    after: &AccessRules,
) -> Vec<&'a AppConfig> {
    let is_affected = |other: &&AppConfig| {
        let comparisons = compare_entries((Some(other), &before.rules), (other, after));
        comparisons.iter().any(|it| it.opens() || it.closes())
    };
    let others = before.apps.iter().filter(|other| other.name != app.name);
    others.filter(is_affected).collect()
}

/// Refuses rules that change who may enter another app, open the page at its URL, or change its `sign`.
fn check_neighbours(app: &AppConfig, before: &Snapshot<'_>, after: &AccessRules) -> Result<()> {
    let changes_url = |other: &&AppConfig| {
        AccessTarget::of_url(&other.url).is_ok_and(|url| {
            let earlier = before.rules.rule_on(&url).audience();
            after.rule_on(&url).audience().exceeds(&earlier)
                || after.signs(url.host()) != before.rules.signs(url.host())
        })
    };
    let others = before.apps.iter().filter(|other| other.name != app.name);
    let affected = list_affected(app, before, after).into_iter();
    match affected.chain(others.filter(changes_url)).next() {
        Some(other) => Err(Error::Invalid {
            field: "",
            message: text!("refusal-app-neighbour", name = &other.name),
        }),
        None => Ok(()),
    }
}

fn check_holds(edit: &OptionsEdit, rules: &AccessRules, app: &AppConfig) -> Result<()> {
    let name = &app.name;
    if !holds_at_entries(&edit.conditions(), rules, app)? {
        let audience = rule_on_app(rules, app).map_or_else(Audience::nobody, |it| it.audience());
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
    let at_start_page = options_at_start_page(rules, app);
    if edit.without_conditions().apply(&at_start_page)? != at_start_page
        || edit.sign.is_some_and(|it| it != signs)
    {
        let message = format!(
            "public_networks, keys, passes, agents, clients and sign apply to forward auth, and the app {name} has no \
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
    let host = url.site.to_string();
    let mut methods = BTreeSet::from([OTHER_METHOD]);
    rules.list_named(&host, &mut BTreeSet::new(), &mut methods);
    let probes = methods
        .into_iter()
        .map(|method| AccessTarget::probe(&host, &url.path, method));
    let mut audiences: Vec<Audience> = probes.map(|it| rules.rule_on(&it).audience()).collect();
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
