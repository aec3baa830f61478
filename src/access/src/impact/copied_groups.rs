//! Copied groups: refuses to take a group from an app while a copy of the app's groups would go on admitting it.
//!
//! Before apps had groups of their own, the cluster copied them into the rules for the app's host and pages. Such a rule
//! looks like one that an admin wrote, so only the admin can say whether it should follow the app.

use sojourn_base::config::{Member, Policy, SettingsProblem, Target, WholeHost};
use sojourn_base::error::Result;

use crate::edit::{EditKind, Intent};
use crate::table::{AppAtHost, Table};
use crate::{Audience, invalid_setting};

pub(super) fn check(old_table: &Table, table: &Table, intent: &Intent) -> Result<()> {
    if intent.old_rules.is_empty() || !matches!(intent.kind, EditKind::Command | EditKind::File) {
        return Ok(());
    }
    for name in intent.entered.names_with(Member::AppGroups) {
        if let Some(page) = find_copy(name, old_table, table, intent) {
            let problem = SettingsProblem::new(
                format!(
                    "the rule for {page} would still admit users whom this change takes from the app {name}"
                ),
                format!(
                    "first give that rule its new groups with `sojourn settings allow '{page}'`, or add it to your file"
                ),
            );
            return Err(invalid_setting("groups", problem));
        }
    }
    Ok(())
}

/// An old rule that had exactly the groups of the app `name`, and now admits more than the app.
fn find_copy<'t>(
    name: &str,
    old_table: &Table,
    table: &'t Table,
    intent: &Intent,
) -> Option<&'t Target> {
    let old_app = old_table.app(name)?;
    let old_people = old_app.wanted.clone();
    let old_people = old_people.or_else(|| old_table.access_of(old_app).people())?;
    let allowed = Audience::from(table.app(name)?.wanted.as_ref()?);
    for app in table.hosts_of(name) {
        for (page, row) in table.rows.rules_at(app.url.scope.clone()) {
            let is_named =
                intent.entered.policy_at(page).is_some() || intent.file.policy_at(page).is_some();
            if is_named || !intent.old_rules.contains(page) {
                continue;
            }
            let had_its_groups =
                old_table.rows.policy_at(page).map(Policy::people).as_ref() == Some(&old_people);
            let is_its_page = table.is_page_of(page, name) || may_have_host(app, table);
            if had_its_groups && is_its_page && Audience::from(&row.people()).exceeds(&allowed) {
                return Some(page);
            }
        }
    }
    None
}

/// Whether only the rule for the host keeps `app` from covering all of it.
fn may_have_host(app: &AppAtHost, table: &Table) -> bool {
    let scope = &app.url.scope;
    app.access.whole_host != WholeHost::No && !table.is_shared(scope) && !scope.is_loopback()
}
