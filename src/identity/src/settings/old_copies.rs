//! Old copies: finds rules from before format 11 that are more open than the rule they were copied from.
//!
//! Nothing records which rules were copies, so this is a guess, and `status` only names them.
//! `settings keep` accepts them.

use sojourn_access::Audience;
use sojourn_access::table::rows::{
    Rule, find_rule, list_covering, policy_for, tighten, with_conditions_of,
};
use sojourn_base::config::{Aspect, OwnAccess, Policy, SettingValues, Target};

use crate::settings_store::StoredSettings;

/// Describes each rule from before format 11 that is more open than the rule it was probably copied from.
/// Each line has the command that fixes the rule. Rules in the node's `file` are intended, and are skipped.
pub(super) fn list_open_copies(stored: &StoredSettings, file: &SettingValues) -> Vec<String> {
    let since = stored.record.own_access_since;
    if since > 0 && stored.record.kept_at >= since {
        return Vec::new();
    }
    let rules = stored.list_old_rules();
    let rules = rules.iter().filter(|it| file.policy_at(it).is_none());
    rules.filter_map(|it| describe(it, stored)).collect()
}

/// Lists pages where a rule from before format 11 hides a stricter wildcard rule, each with a fix command.
/// For example, `wiki.example.com/admin`, once copied from `*.example.com/admin`, hides
/// `*.example.com/admin/keys`.
pub(super) fn list_hidden_rules(stored: &StoredSettings, file: &SettingValues) -> Vec<String> {
    let rows = &stored.table().rows;
    let mut pages = Vec::new();
    for copy in stored.list_old_rules() {
        if copy.is_whole_scope() || file.policy_at(&copy).is_some() {
            continue;
        }
        let rules = copy
            .scope
            .wildcards()
            .flat_map(|scope| rows.rules_at(scope));
        pages.extend(rules.filter_map(|rule| describe_hidden(rule.into(), &copy, rows)));
    }
    pages
}

fn describe_hidden(rule: Rule<'_>, copy: &Target, rows: &SettingValues) -> Option<String> {
    if !copy.includes(rule.target) || rule.target.includes(copy) {
        return None;
    }
    let page = Target {
        scope: copy.scope.clone(),
        ..rule.target.clone()
    };
    let row = find_rule(&page, rows)
        .filter(|row| row.target == copy)?
        .policy;
    let is_wider = Audience::from(&row.people()).exceeds(&Audience::from(&rule.policy.people()));
    if !is_wider && tighten(row, &OwnAccess::of(rule.policy)) == *row {
        return None;
    }
    let people = if is_wider { rule.policy } else { row }.people();
    let remedy = people.with_options(&with_conditions_of(rule.policy.options(), &row.options()));
    let value = quote(&format!("access.{page}={}", remedy.to_json()));
    Some(format!("{page} (`sojourn settings set {value}`)"))
}

fn describe(target: &Target, stored: &StoredSettings) -> Option<String> {
    let table = stored.table();
    let row = table.rows.policy_at(target)?;
    let at_host = table.apps_at(&target.scope);
    let has_host_alone = target.is_whole_scope() && at_host.len() == 1;
    let mut present = at_host.iter().filter(|app| !app.is_removed);
    let app = present.find(|app| app.url == *target || has_host_alone);
    let is_place = app.is_some() || target.is_whole_scope();
    let Rule {
        target: source,
        policy: original,
    } = list_covering(target, &table.rows)
        .into_iter()
        .find(|rule| {
            let is_same_page =
                rule.target.path == target.path && rule.target.methods == target.methods;
            let may_be_original = is_place || is_same_page;
            rule.target != target && may_be_original
        })?;
    let lacks_conditions = tighten(row, &OwnAccess::of(original)) != *row;
    // other groups at an app's place are what somebody chose for it
    let people = Audience::from(&row.people());
    let inherited = if is_place || original.people() != Policy::everyone() {
        original.people()
    } else {
        policy_for(&target.scope.clone().into(), &table.rows).people()
    };
    let inherited = Audience::from(&inherited);
    let is_wider = people.exceeds(&inherited)
        && !(is_place && (row.is_public() || inherited.exceeds(&people)));
    if !lacks_conditions && !is_wider {
        return None;
    }
    let mut command = format!(
        "sojourn settings unset {}",
        quote(&format!("access.{target}"))
    );
    // what it adds to the original stays, in a rule that inherits the rest
    let kept = OwnAccess::named_by(row).select(|aspect| {
        if aspect == Aspect::Groups {
            !is_wider && people != inherited
        } else {
            !OwnAccess::named_by(original).has(aspect)
        }
    });
    if !kept.is_empty() || row.send_groups.is_some() || !table.source_apps(target).is_empty() {
        let mut rule = kept.apply_to(&Policy::everyone());
        rule.inherits = true;
        rule.send_groups.clone_from(&row.send_groups);
        command = format!(
            "sojourn settings set {}",
            quote(&format!("access.{target}={}", rule.to_json()))
        );
    }
    Some(format!("{target} is more open than {source} (`{command}`)"))
}

fn quote(argument: &str) -> String {
    format!("'{}'", argument.replace('\'', r"'\''"))
}
