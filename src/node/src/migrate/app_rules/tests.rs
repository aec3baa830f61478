//! Tests of the migration that turns old rules into the settings of apps.

use serde_json::{Value as Json, json};

use super::*;

fn parse(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    values
}

fn adopt_all(values: &SettingValues, file: &SettingValues) -> SettingValues {
    adopt(&StoredAccess {
        values,
        table: &Table::of(values),
        old_rules: values.rules().map(|(target, _)| target.clone()).collect(),
        file,
    })
}

/// Also checks that the table stays the same, and that a second run changes nothing.
#[track_caller]
fn check(before: &Json, file: &Json, expected: &Json) {
    let [before, file, expected] = [before, file, expected].map(parse);
    let after = adopt_all(&before, &file);
    let rows = [&before, &after].map(|values| Table::of(values).rows);
    assert_eq!(after.differences(&expected), []);
    assert_eq!(rows[0].differences(&rows[1]), []);
    assert_eq!(adopt_all(&after, &file).differences(&after), []);
}

#[test]
fn rule_of_a_host_becomes_its_apps_access() {
    check(
        &json!({
            "apps.wiki": {"url": "https://a.org"},
            "access.a.org": {"groups": ["staff"], "factor": 2},
            "access.a.org/api": {"groups": ["ops"]},
        }),
        &json!({}),
        &json!({
            "apps.wiki": {"url": "https://a.org", "groups": ["staff"], "factor": 2},
            "access.a.org/api": {"groups": ["ops"], "exempt": ["factor"]},
        }),
    );
}

#[test]
fn copy_of_a_wildcards_rule_goes() {
    let admin = json!({"groups": ["ops"]});
    check(
        &json!({
            "apps.wiki": {"url": "https://a.x.org"},
            "access.*.x.org/admin": admin,
            "access.a.x.org": {"groups": ["staff"]},
            "access.a.x.org/admin": admin,
        }),
        &json!({}),
        &json!({
            "apps.wiki": {"url": "https://a.x.org", "groups": ["staff"]},
            "access.*.x.org/admin": admin,
        }),
    );
}

#[test]
fn rule_of_the_file_stays() {
    let file =
        json!({"apps.wiki": {"url": "https://a.org"}, "access.a.org": {"groups": ["staff"]}});
    check(&file, &file, &file);
}

#[test]
fn rule_of_a_shared_host_stays() {
    let stored = json!({
        "apps.ci": {"url": "https://a.org/ci"},
        "apps.wiki": {"url": "https://a.org/wiki"},
        "access.a.org": {"groups": ["staff"]},
    });
    check(&stored, &json!({}), &stored);
}
