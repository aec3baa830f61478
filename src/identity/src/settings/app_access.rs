//! App access: turns what a change says about an app's groups and options into values.
//!
//! Operators name an app, and not the rule that decides about it. They can also do so in the place of a host.

use sojourn_base::config::{
    AppConfig, Collection, Member, Policy, SettingValues, SettingsProblem, Site, Target, Value,
    ValueKey,
};
use sojourn_base::error::{Error, Result};
use sojourn_store::state::format;

use super::check::check_entered_networks;
use super::{Settings, invalid_setting};
use crate::access::OptionsEdit;
use crate::access::impact::{self, edit_options, find_path_rule, list_neighbours};

impl Settings {
    /// Turns each rule that names an app in the place of a host into the groups and options of that app. If
    /// `options` is empty, the app gets those of the rule besides its own.
    pub(super) fn resolve_app_names(
        &self,
        entered: &SettingValues,
        options: &OptionsEdit,
        before: &SettingValues,
    ) -> Result<SettingValues> {
        let with_app = |(target, policy)| Some((target, policy, find_named_app(target, before)?));
        let named: Vec<(&Target, &Policy, AppConfig)> =
            entered.rules().filter_map(with_app).collect();
        let is_named = |key: &ValueKey| matches!(key, ValueKey::Rule(target) if named.iter().any(|it| it.0 == target));
        let mut values = entered.select(|key| !is_named(key));
        for (target, policy, app) in &named {
            let is_for_users = !policy.is_public() && !policy.is_clients_only();
            if !target.is_whole_site() || !is_for_users || policy.send_groups.is_some() {
                return Err(not_a_host_error(app));
            }
            let groups: Vec<String> = policy.groups().map(str::to_owned).collect();
            enter_groups(&app.name, &groups, before, &mut values);
        }
        for (_, policy, app) in &named {
            let of_rule = OptionsEdit::adding(policy);
            let options = if options.is_empty() {
                &of_rule
            } else {
                options
            };
            self.enter_options(&app.name, options, before, &mut values)?;
        }
        Ok(values)
    }

    /// Adds to the `entered` values the rules that give an app these options.
    pub(super) fn enter_options(
        &self,
        name: &str,
        options: &OptionsEdit,
        before: &SettingValues,
        entered: &mut SettingValues,
    ) -> Result<()> {
        if options.is_empty() {
            return Ok(());
        }
        options.check()?;
        // the same change can add or move the app, and so decide which rules it has
        let mut after = before.clone();
        after.apply(entered);
        let has_app_rules = self.log.format() >= format::APP_RULES;
        impact::assess(before, &mut after, &SettingValues::default(), has_app_rules)?;
        edit_options(name, options, &mut after)?;
        let is_rule = |key: &ValueKey| matches!(key, ValueKey::Rule(_));
        for key in before.differences(&after).into_iter().filter(is_rule) {
            let value = after.get(&key).cloned().unwrap_or(Value::UNSET);
            entered.insert(key, value);
        }
        check_entered_networks(before, entered)
    }
}

/// Adds to the `entered` values that these groups may open an app; without any, every approved user.
pub(super) fn enter_groups(
    name: &str,
    groups: &[String],
    before: &SettingValues,
    entered: &mut SettingValues,
) {
    let moves = [Member::AppUrl, Member::AppCallbacks, Member::AppDevice]
        .map(|member| member.of(name))
        .iter()
        .any(|key| entered.contains(key) && !entered.agrees_with(before, key));
    let app = before.read_app(name).ok().flatten().filter(|_| !moves);
    if let Some(app) = app
        && let Some(target) = find_path_rule(&app, before)
        && let Some(policy) = before.policy_at(&target)
    {
        let is_alone = list_neighbours(&app, &target.site, &before.to_apps()).is_empty();
        let people = Policy::for_groups(groups);
        entered.insert_rule(target, people.with_options(&policy.options()));
        if !is_alone {
            return;
        }
    }
    entered.insert(Member::AppGroups.of(name), groups.to_vec());
}

/// The app that somebody means who names it in the place of a host. A host of this name wins if a rule
/// or an app has it.
pub(super) fn find_named_app(target: &Target, values: &SettingValues) -> Option<AppConfig> {
    let Site::Host(host) = &target.site else {
        return None;
    };
    let mut names = values.names_in(Collection::Apps.setting());
    let name = names.find(|name| name.eq_ignore_ascii_case(host))?;
    let is_host = values.rules_at(target.site.clone()).next().is_some()
        || values
            .to_apps()
            .iter()
            .any(|app| app.sites().contains(&target.site));
    values.read_app(name).ok().flatten().filter(|_| !is_host)
}

/// The refusal of a rule that names an app, and says what only the rule for a host can say.
pub(super) fn not_a_host_error(app: &AppConfig) -> Error {
    let name = &app.name;
    let message = format!(
        "{name} is an app, not a host, so it takes no path, methods, public, clients_only or send_groups"
    );
    let hosts = match app.hosts().join(", ") {
        hosts if hosts.is_empty() => "it has no host".to_owned(),
        hosts => format!("a rule for {hosts} also applies to other apps there"),
    };
    let hint = format!("`sojourn app show {name}` names the rule that decides; {hosts}");
    invalid_setting("place", SettingsProblem::new(message, hint))
}
