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
use crate::table::rows::{list_covering, list_within, policy_for};

impl Edit<'_> {
    /// Whether the `named` values are only the groups that already hold where the app is. Those of an app with an
    /// upstream at a path are always stored, because they keep the rules above it from opening it.
    pub(super) fn repeats_groups(&self, app: &AppConfig, named: &OwnAccess) -> bool {
        let table = self.earlier;
        let Some(earlier) = table.app(&app.name) else {
            return false;
        };
        let Some(people) = named.people() else {
            return false;
        };
        let tenants = table.tenancies(&app.name);
        let wanted = Audience::from(&people);
        named.options().is_empty()
            && self.names_only(&app.name)
            && earlier.url == app.url
            && earlier.connection.callbacks == app.connection.callbacks
            && earlier.connection.device == app.connection.device
            && earlier.route == app.route
            && earlier.whole_host == app.whole_host
            && earlier.wanted.as_ref().is_none_or(|it| *it == people)
            && tenants.iter().any(|it| table.is_shared(&it.url.site))
            && tenants.iter().all(|it| !it.claim.is_routed_by_path)
            && tenants
                .iter()
                .filter_map(|it| it.place.as_ref())
                .all(|place| has_people(place, &people, &table.rows))
            && audiences(&table.rules_for(earlier), earlier)
                .iter()
                .all(|it| it.people() == wanted)
    }

    /// Whether the command names no rule and no other app. These could change what the app inherits.
    fn names_only(&self, app: &str) -> bool {
        let entered = &self.intent.entered;
        entered.of_setting(Setting::Access).next().is_none()
            && entered
                .of_setting(Setting::Apps)
                .all(|it| it.0.name() == app)
    }

    /// Returns to the values of the `fallback`, with the app's earlier groups, if these decide differently.
    pub(super) fn keep_decisions(&mut self, app: &AppConfig, mut fallback: SettingValues) {
        let key = Member::AppGroups.of(&app.name);
        fallback.set(&key, self.before.get(&key).cloned().unwrap_or(Value::UNSET));
        let before = self.intent.table(&fallback);
        let after = self.intent.table(self.values);
        let mut hosts = app.sites().into_iter().map(Target::from);
        if hosts.all(|it| list_within(&it, &before.rows) == list_within(&it, &after.rows))
            && list_entries(app, &before) == list_entries(app, &after)
        {
            return;
        }
        *self.values = fallback;
        if !self.before.contains(&key) {
            self.notes.push(format!(
                "the app {0} already has these groups, and still inherits them, so they change with their source\n  \
                 hint: `sojourn app show {0}` names that source, and the rules for its pages",
                app.name
            ));
        }
    }
}

/// Whether a place has these people. If its host and its start page have them, a wildcard's rule for the other
/// methods is an exception, like one for a page.
fn has_people(place: &Target, people: &Policy, rows: &SettingValues) -> bool {
    let agrees = |target: &Target| policy_for(target, rows).people() == *people;
    let host = Target::from(place.site.clone());
    let start = Target {
        methods: vec!["GET".into()],
        ..place.clone()
    };
    let is_inherited = list_covering(place, rows)
        .iter()
        .all(|it| it.0.site != place.site);
    agrees(place) || is_inherited && agrees(&host) && agrees(&start)
}

/// The groups and conditions at each entry of an app.
fn list_entries(app: &AppConfig, table: &Table) -> Vec<OwnAccess> {
    audiences(&table.rules_for(app), app)
        .iter()
        .map(|it| it.to_access().for_sign_in())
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
            complete((&before, &earlier), &mut after, &intent).expect("complete the change");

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
