//! Rule edits: turns the rules that a command or a form enters into the values to store.
//!
//! An app and the rule for exactly its URL are one entry. So `access."wiki.example.com" = { groups = ["staff"] }` is
//! stored as `apps.wiki.groups`. What no app can say, such as `public`, is stored as a rule, which the app then uses.

use sojourn_access::{AccessEntries, Entry, OptionsEdit};
use sojourn_base::config::{
    AccessValue, AppConfig, Aspect, Collection, Member, OwnAccess, Policy, RuleScope,
    SettingValues, SettingsProblem, Target, Value, ValueKey,
};
use sojourn_base::error::{Error, Result};

use super::app_access::{enter_options, find_stored_rule, no_host_error};
use super::app_names::{find_named_app, resolve_app_name};
use super::invalid_setting;
use super::listed_rules::{reopen, to_rule_policy};
use crate::settings_store::StoredSettings;

/// The values that store `entered`. `options` are the flags of `sojourn settings allow`.
///
/// A rule for a host replaces the entry there. A rule with the name of an app keeps the options that it does not name,
/// because its author cannot have read them under that name.
pub(super) fn enter_rules(
    before: &StoredSettings,
    entered: &SettingValues,
    options: &OptionsEdit,
) -> Result<SettingValues> {
    let entries = reopen(&before.values, before.entries());
    let mut edit = RuleEdit {
        stored: &before.values,
        entries: &entries,
        values: entered.select(|key| !matches!(key, ValueKey::Rule(_))),
    };
    for (key, value) in entered.iter() {
        let ValueKey::Rule(target) = key else {
            continue;
        };
        match (value, find_named_app(&entries, target)) {
            (Value::Rule(policy), Some(app)) => edit.put_by_name(app, target, policy, options)?,
            (Value::Rule(policy), None) => edit.put(target, policy),
            (Value::Plain(_), _) => edit.remove(resolve_app_name(&entries, target.clone()))?,
        }
    }
    check_inner_conditions(&before.values, &entries, &edit.values)?;
    Ok(edit.values)
}

/// Refuses to make an entry public if a page inside it relies on its conditions, because a public entry has none.
fn check_inner_conditions(
    stored: &SettingValues,
    before: &AccessEntries,
    entered: &SettingValues,
) -> Result<()> {
    let public = entered.rules().filter(|(_, policy)| policy.is_public());
    let mut opened: Vec<&Entry> = public.flat_map(|(target, _)| before.at(target)).collect();
    opened.retain(|entry| !entry.conditions().is_empty());
    if opened.is_empty() {
        return Ok(());
    }
    let mut values = stored.clone();
    values.apply(entered);
    let after = AccessEntries::of_reopened(&values);
    for page in before.list().into_iter().map(Entry::target) {
        let ruling = before.rule_on_target(page);
        let lost = ruling
            .inherited_conditions()
            .find(|inherited| opened.contains(&inherited.entry));
        if let Some(lost) = lost
            && !entered.contains(&ValueKey::Rule(page.clone()))
            && after
                .rule_on_target(page)
                .audience()
                .exceeds(&ruling.audience())
        {
            return Err(loses_conditions_error(page, lost.entry.target()));
        }
    }
    Ok(())
}

struct RuleEdit<'a> {
    stored: &'a SettingValues,
    entries: &'a AccessEntries,
    /// The result so far.
    values: SettingValues,
}

impl<'a> RuleEdit<'a> {
    /// The app at exactly this target, if it is the only one, and the change neither moves nor removes it.
    fn find_app(&self, target: &Target) -> Option<&'a AppConfig> {
        let entries = self.entries;
        let at_target = entries.at(target).into_iter();
        let names: Vec<&str> = at_target.filter_map(|entry| entry.app.as_deref()).collect();
        let [name] = names[..] else {
            return None;
        };
        let table = self.values.get(&Collection::Apps.of(name));
        let places = [Member::AppUrl, Member::AppCallbacks].map(|member| member.of(name));
        let is_moved = |key: &ValueKey| {
            self.values.contains(key) && !self.values.agrees_with(self.stored, key)
        };
        let leaves = table.is_some_and(Value::is_unset) || places.iter().any(is_moved);
        entries.app(name).filter(|_| !leaves)
    }

    fn remove(&mut self, target: Target) -> Result<()> {
        if let Some(app) = self.find_app(&target)
            && find_stored_rule(self.stored, &target).is_none()
        {
            return Err(not_a_rule_error(&target, &app.name));
        }
        self.values.insert(ValueKey::Rule(target), Value::UNSET);
        Ok(())
    }

    fn put_by_name(
        &mut self,
        app: &AppConfig,
        named: &Target,
        policy: &Policy,
        options: &OptionsEdit,
    ) -> Result<()> {
        let of_rule = OptionsEdit::adding(policy);
        let options = if options.is_empty() {
            &of_rule
        } else {
            options
        };
        if named.is_whole_scope() && has_groups(policy) && policy.send_groups.is_none() {
            let groups: Vec<&str> = policy.groups().collect();
            self.values.insert(Member::AppGroups.of(&app.name), groups);
            return enter_options(app, options, self.entries, &mut self.values);
        }
        let target = resolve_app_name(self.entries, named.clone());
        if target == *named {
            return Err(no_host_error());
        }
        let present = self.entries.at(&target).into_iter().next();
        let present = present.map(|entry| to_rule_policy(entry).to_json());
        let people = Policy {
            send_groups: policy.send_groups.clone(),
            ..policy.people()
        };
        let table = options.edit_rule(&present.unwrap_or_default(), &people);
        let mut checked = SettingValues::default();
        checked
            .enter(ValueKey::Rule(target), table)
            .map_err(|problem| invalid_setting("place", problem))?;
        for (target, policy) in checked.rules() {
            self.put(target, policy);
        }
        Ok(())
    }

    fn put(&mut self, target: &Target, policy: &Policy) {
        let Some(app) = self.find_app(target) else {
            self.values.insert_rule(target.clone(), policy.clone());
            return;
        };
        let stored = find_stored_rule(self.stored, target);
        let key = ValueKey::Rule(stored.map_or(target, |(spelling, _)| spelling).clone());
        let present = self.entries.at(target);
        if present.iter().all(|entry| to_rule_policy(entry) == *policy) {
            return;
        }
        let has_several_rules =
            app.wanted.is_none() && self.entries.targets_of(&app.name).len() > 1;
        if has_groups(policy) && !has_several_rules {
            self.store_in_app(app, target, policy);
            if policy.send_groups.is_some() {
                let rule = Policy {
                    send_groups: policy.send_groups.clone(),
                    ..policy.people()
                };
                self.values.insert(key, Value::Rule(rule));
            } else if stored.is_some() {
                self.values.insert(key, Value::UNSET);
            }
            return;
        }
        // an OIDC client with public pages still has groups for its sign-in
        if !(policy.is_public() && app.is_client()) {
            self.hand_over_to_rules(app, target);
        }
        self.values.insert(key, Value::Rule(policy.clone()));
    }

    fn store_in_app(&mut self, app: &AppConfig, target: &Target, policy: &Policy) {
        let is_sign_in = matches!(target.scope, RuleScope::App(_));
        let is_host = target.is_whole_scope() && !is_sign_in;
        let mut access = OwnAccess::of(policy).select(|aspect| aspect != Aspect::Sign || is_host);
        if is_sign_in {
            access = access.for_sign_in();
        }
        let mut exempt = Vec::new();
        for value in access.values() {
            let aspect = value.aspect();
            let is_exempt = policy.exempt.contains(&aspect);
            // an empty condition is an exemption by itself
            if is_exempt && !value.is_empty() {
                exempt.push(aspect.name());
            }
            let is_stored = is_exempt || aspect == Aspect::Groups || !value.is_empty();
            let wanted = is_stored.then_some(value);
            if app.access.get(aspect) != wanted {
                let key = aspect.member().of(&app.name);
                self.values.insert(key, wanted.map(AccessValue::to_json));
            }
        }
        if policy.exempts_paths || app.exempt.paths && !is_host {
            exempt.push("paths");
        }
        let key = Member::AppExempt.of(&app.name);
        if self.stored.texts(&key).unwrap_or_default() != exempt {
            self.values.insert(key, exempt);
        }
    }

    /// Takes the groups and options from an app, so that the rule for `target` decides there alone. The app's other
    /// targets get rules for what they have now.
    fn hand_over_to_rules(&mut self, app: &AppConfig, target: &Target) {
        let is_handed_over = |aspect: &Aspect| *aspect != Aspect::Sign || target.is_whole_scope();
        let aspects = app.access.aspects().filter(is_handed_over);
        let members = aspects.map(Aspect::member).chain([Member::AppExempt]);
        for key in members.map(|member| member.of(&app.name)) {
            if self.stored.contains(&key) {
                self.values.insert(key, Value::UNSET);
            }
        }
        let entries = self.entries;
        let others = entries.targets_of(&app.name).iter();
        for other in others.filter(|other| !other.competes_with(target)) {
            let mut at_other = entries.at(other).into_iter();
            if let Some(entry) = at_other.find(|entry| entry.is_of_app(&app.name))
                && !self.values.contains(&ValueKey::Rule(other.clone()))
            {
                self.values
                    .insert_rule(other.clone(), to_rule_policy(entry));
            }
        }
    }
}

/// Whether the `groups` of an app can say whom this policy admits.
fn has_groups(policy: &Policy) -> bool {
    !policy.is_public() && !policy.is_clients_only()
}

fn loses_conditions_error(page: &Target, outer: &Target) -> Error {
    let message = format!("{outer} cannot become public, because {page} would lose its conditions");
    let hint = format!(
        "first give {page} its own --factor, --max-age or --networks; or drop them from {outer}, as with --factor 1"
    );
    invalid_setting("groups", SettingsProblem::new(message, hint))
}

fn not_a_rule_error(target: &Target, app: &str) -> Error {
    let message = format!("{target} is the app {app}, and has no rule to remove");
    let hint = format!(
        "`sojourn app set {app} --allow GROUPS` changes who may enter; `sojourn app close {app}` admits nobody"
    );
    invalid_setting("place", SettingsProblem::new(message, hint))
}
