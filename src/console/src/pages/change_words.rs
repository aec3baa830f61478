//! Change words: a change of the settings as sentences.

use serde_json::Value as Json;
use sojourn_base::config::{
    Collection, Config, Member, RuleOptions, RuleScope, Target, ValueKey, ValueKind,
};
use sojourn_identity::settings::{OptionsView, ValueChange};

use super::section::Section;
use super::setting_words::{app_title, join_words, label, name_key, noun_of, show_value};

/// Settings, tables and rules that one line names.
const NAMES_MAX: usize = 3;

/// What has changed, for one line. A member is named by its table, unless all belong to one app.
pub(super) fn name_changes(keys: &[ValueKey], is_one_app: bool, is_complete: bool) -> String {
    let mut names = Vec::new();
    for key in keys {
        let name = match (key, Section::of(key)) {
            (ValueKey::Setting(_), Some(section)) => {
                format!("“{}: {}”", section.title(), label(key))
            }
            _ if is_one_app => name_key(key),
            _ => name_key(&key.table()),
        };
        if !names.contains(&name) {
            names.push(name);
        }
    }
    if names.len() > NAMES_MAX || !is_complete {
        names.truncate(NAMES_MAX);
        names.push("other settings".to_owned());
    }
    join_words(&names, "and")
}

/// One sentence for each value. An app or a provider that came or went stands for its members.
pub(super) fn describe_changes(values: &[ValueChange], config: &Config) -> Vec<String> {
    let parsed = values
        .iter()
        .filter_map(|it| Some((it.key.parse().ok()?, it)));
    let changes: Vec<(ValueKey, &ValueChange)> = parsed.collect();
    let tables = changes.iter().map(|(key, _)| key);
    let tables: Vec<&ValueKey> = tables
        .filter(|key| matches!(key, ValueKey::Table(..)))
        .collect();
    let name_table = |collection: Collection, name: &str| {
        let mut title = name;
        if collection == Collection::Apps {
            // only the change knows the title of an app that is gone
            let changed = changes
                .iter()
                .find(|(key, _)| *key == Member::AppTitle.of(name));
            let titles = changed
                .into_iter()
                .flat_map(|(_, it)| [&it.after, &it.before]);
            let known = titles.filter_map(Json::as_str).find(|it| !it.is_empty());
            title = known.unwrap_or_else(|| app_title(config, name));
        }
        format!("{} {title}", noun_of(collection))
    };
    let describe = |(key, change): &(ValueKey, &ValueChange)| match key {
        ValueKey::Setting(_) => {
            let section = Section::of(key).map_or("Settings", Section::title);
            Some(format!(
                "{section}: “{}” {}.",
                label(key),
                describe_value(key, change)
            ))
        }
        ValueKey::Rule(target) => Some(describe_rule(&name_target(target, config), change)),
        ValueKey::Table(collection, name) => {
            let description = Member::GroupDescription.of(name);
            let verb = if change.after.is_null() {
                "removed"
            } else if *key == description.table()
                && changes.iter().any(|(other, _)| *other == description)
            {
                // it may have had members or rules already
                "saved with a description"
            } else {
                "added"
            };
            Some(format!("The {} was {verb}.", name_table(*collection, name)))
        }
        ValueKey::Member(Member::AppClosed, name) if !tables.contains(&&key.table()) => {
            let verb = if change.after == true {
                "closed"
            } else {
                "opened"
            };
            Some(format!(
                "The {} was {verb}.",
                name_table(Collection::Apps, name)
            ))
        }
        ValueKey::Member(..) if tables.contains(&&key.table()) && !key.is_own_access() => None,
        ValueKey::Member(member, name) => Some(format!(
            "“{}” of the {} {}.",
            label(key),
            name_table(member.collection(), name),
            describe_value(key, change)
        )),
    };
    changes.iter().filter_map(describe).collect()
}

/// What a rule is about: its host and path, or the sign-in to an app.
pub(super) fn name_target(target: &Target, config: &Config) -> String {
    match &target.scope {
        RuleScope::App(name) => format!("Sign-in to {}", app_title(config, name)),
        RuleScope::Host(_) | RuleScope::Subdomains(_) => target.to_string(),
    }
}

/// What the names in an `exempt` drop; `None` if there are none.
pub(super) fn name_exemptions<'a>(names: impl IntoIterator<Item = &'a str>) -> Option<String> {
    let words = names.into_iter().map(|name| match name {
        "factor" => "a second factor",
        "max_age" => "recent authentication",
        "networks" => "limits on networks",
        "paths" => "the wildcards’ rules for paths",
        other => other,
    });
    let words: Vec<&str> = words.collect();
    (!words.is_empty()).then(|| join_words(&words, "and"))
}

fn describe_value(key: &ValueKey, change: &ValueChange) -> String {
    let [before, after] = [&change.before, &change.after].map(|it| show_value(key, it));
    let is_opaque = key.kind().is_secret() || key.kind() == ValueKind::Logo;
    match (before.is_empty(), after.is_empty()) {
        _ if key.kind() == ValueKind::Boolean && change.after == true => "was turned on".to_owned(),
        _ if key.kind() == ValueKind::Boolean => "was turned off".to_owned(),
        (_, true) if is_opaque => "was removed".to_owned(),
        (true, false) if is_opaque => "was added".to_owned(),
        (false, false) if is_opaque => "was replaced".to_owned(),
        (true, true) => "was reset".to_owned(),
        (false, true) => format!("was cleared; it was “{before}”"),
        (true, false) => format!("was set to “{after}”"),
        (false, false) => format!("changed from “{before}” to “{after}”"),
    }
}

fn describe_rule(target: &str, change: &ValueChange) -> String {
    match (
        describe_policy(&change.before),
        describe_policy(&change.after),
    ) {
        (None, Some(after)) => format!("{target} got a rule, which lets in {after}."),
        (Some(before), None) => format!("{target} lost its rule, which let in {before}."),
        (Some(before), Some(after)) if before != after => {
            format!("{target} now lets in {after}, instead of {before}.")
        }
        _ if change.before["exempt"] != change.after["exempt"] => {
            let names = change.after["exempt"].as_array().into_iter().flatten();
            match name_exemptions(names.filter_map(Json::as_str)) {
                Some(dropped) => format!("{target} is now exempt from {dropped}."),
                None => format!("{target} is no longer exempt from the rules around it."),
            }
        }
        _ if change.before["sign"] != change.after["sign"] => {
            let how = if change.after["sign"] == true {
                "now"
            } else {
                "no longer"
            };
            format!("{target} {how} gets a signed identity.")
        }
        _ => format!("{target} now learns of other groups."),
    }
}

fn describe_policy(policy: &Json) -> Option<String> {
    let groups = policy.as_object()?.get("groups").and_then(Json::as_array);
    let groups: Vec<&str> = groups
        .into_iter()
        .flatten()
        .filter_map(Json::as_str)
        .collect();
    let options = RuleOptions::read(policy.as_object()?).unwrap_or_default();
    let options = OptionsView::from(&options).suffix();
    Some(if policy["public"] == true {
        "anyone without a sign-in".to_owned()
    } else if policy["closed"] == true {
        format!("nobody{options}")
    } else if policy["clients_only"] == true {
        format!("no person{options}")
    } else if groups.is_empty() {
        format!("everyone approved{options}")
    } else {
        format!("members of {}{options}", join_words(&groups, "or"))
    })
}
