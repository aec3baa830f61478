//! Repeats: on a shared host, a command that only names the groups in effect changes no decision.
//!
//! The rules of a wildcard reach an app with groups of its own in another way. Where that matters, the app goes on
//! inheriting its groups.

use sojourn_base::config::{
    AppConfig, Member, OwnAccess, Policy, Setting, SettingValues, Target, Value,
};

use super::Edit;
use crate::Audience;
use crate::entries::audiences;
use crate::table::Table;
use crate::table::rows::{list_covering, list_within, policy_for, start_page};

impl Edit<'_> {
    /// Whether the `entered` values are only the groups that already apply where the app is.
    pub(super) fn repeats_groups(&self, app: &AppConfig, entered: &OwnAccess) -> bool {
        let table = self.old_table;
        let (Some(old), Some(people)) = (table.app(&app.name), entered.people()) else {
            return false;
        };
        let sets_only_groups = entered.options().is_empty()
            && self.names_only(&app.name)
            && has_same_location(old, app);
        // the groups of such an app are always stored, because they keep the rules above it from opening it
        let is_routed_by_path = table
            .hosts_of(&app.name)
            .iter()
            .any(|app| app.access.is_routed_by_path);
        sets_only_groups
            && table.shares_a_host(old)
            && !is_routed_by_path
            && admits_exactly(old, &people, table)
    }

    /// Whether the command names no rule and no other app. These could change what the app inherits.
    fn names_only(&self, app: &str) -> bool {
        let entered = &self.intent.entered;
        entered.of_setting(Setting::Access).next().is_none()
            && entered
                .of_setting(Setting::Apps)
                .all(|(key, _)| key.name() == app)
    }

    /// Returns to the values of the `fallback`, with the app's earlier groups, if these decide differently.
    pub(super) fn keep_decisions(&mut self, app: &AppConfig, mut fallback: SettingValues) {
        let key = Member::AppGroups.of(&app.name);
        fallback.set(
            &key,
            self.old_values.get(&key).cloned().unwrap_or(Value::UNSET),
        );
        if decide_alike(app, &self.intent.table(&fallback), &self.new_table()) {
            return;
        }
        *self.values = fallback;
        if !self.old_values.contains(&key) {
            self.notes.push(format!(
                "the app {0} already has these groups, and still inherits them, so they change with their source\n  \
                 hint: `sojourn app show {0}` names that source, and the rules for its pages",
                app.name
            ));
        }
    }
}

fn has_same_location(old: &AppConfig, new: &AppConfig) -> bool {
    old.url == new.url
        && old.connection.callbacks == new.connection.callbacks
        && old.connection.device == new.connection.device
        && old.route == new.route
        && old.whole_host == new.whole_host
}

/// Whether an app has these people everywhere: in its own groups, at its places and at its entries.
fn admits_exactly(app: &AppConfig, people: &Policy, table: &Table) -> bool {
    let wanted = Audience::from(people);
    app.wanted.as_ref().is_none_or(|own| own == people)
        && table
            .places_of(&app.name)
            .all(|place| has_people(place, people, &table.rows))
        && audiences(&table.rules_for(app), app)
            .iter()
            .all(|entry| entry.people() == wanted)
}

/// Whether two tables agree on all hosts and entries of an app.
fn decide_alike(app: &AppConfig, one: &Table, other: &Table) -> bool {
    let mut hosts = app.sites().into_iter().map(Target::from);
    hosts.all(|host| list_within(&host, &one.rows) == list_within(&host, &other.rows))
        && list_entries(app, one) == list_entries(app, other)
}

/// Whether a place has these people. If its host and its start page have them, a wildcard's rule for the other
/// methods is an exception, like one for a page.
fn has_people(place: &Target, people: &Policy, rows: &SettingValues) -> bool {
    let agrees = |target: &Target| policy_for(target, rows).people() == *people;
    let host = Target::from(place.site.clone());
    let is_inherited = list_covering(place, rows)
        .iter()
        .all(|rule| rule.target.site != place.site);
    let is_exception = is_inherited && agrees(&host) && agrees(&start_page(place));
    agrees(place) || is_exception
}

/// The groups and conditions at each entry of an app.
fn list_entries(app: &AppConfig, table: &Table) -> Vec<OwnAccess> {
    audiences(&table.rules_for(app), app)
        .iter()
        .map(|entry| entry.to_access().for_sign_in())
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value as Json, json};
    use sojourn_base::config::{Member, SettingValues};
    use sojourn_store::state::format;

    use crate::edit::{Intent, complete};

    fn enter(values: &mut SettingValues, key: &str, value: Json) {
        let key = key.parse().expect("parse the key");
        values.enter(key, value).expect("enter the value");
    }

    #[test]
    fn repeated_groups_keep_a_wildcard_rule_for_other_methods() {
        for (methods, wildcard_group, open, is_repeat) in [
            ("GET,POST", "staff", "*.corp.test/one", true),
            ("POST", "staff", "*.corp.test/one", false),
            ("GET,POST", "temps", "*.corp.test/one", false),
            ("GET,POST", "staff", "a.corp.test/one", false),
        ] {
            let mut before = SettingValues::default();
            for (key, value) in [
                (
                    format!("access.{methods} a.corp.test"),
                    json!({"groups": ["staff"]}),
                ),
                (
                    "access.*.corp.test".to_owned(),
                    json!({"groups": [wildcard_group]}),
                ),
                (format!("access.{open}"), json!({})),
                (
                    "apps.git".to_owned(),
                    json!({"url": "https://a.corp.test/one/sub"}),
                ),
                (
                    "apps.chat".to_owned(),
                    json!({"url": "https://a.corp.test/two"}),
                ),
            ] {
                enter(&mut before, &key, value);
            }
            let mut intent = Intent {
                format: format::OWN_ACCESS,
                ..Intent::default()
            };
            let mut after = before.clone();
            enter(&mut intent.entered, "apps.git.groups", json!(["staff"]));
            enter(&mut after, "apps.git.groups", json!(["staff"]));
            let earlier = intent.table(&before);
            complete(&before, &earlier, &mut after, &intent).expect("complete the change");

            let case = format!("{methods} {wildcard_group} {open}");
            let rows = intent.table(&after).rows;
            assert!(
                !is_repeat || earlier.rows.differences(&rows).is_empty(),
                "{case}"
            );
            assert_eq!(
                after.sets(&Member::AppGroups.of("git")),
                !is_repeat,
                "{case}"
            );
        }
    }
}
