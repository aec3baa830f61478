//! Tests of the conversion: what it stores, and that it admits nobody new.

use proptest::prelude::*;
use serde_json::{Value as Json, json};
use sojourn_access::impact::{assess, list_problems};
use sojourn_access::{Audience, EditKind, Intent};
use sojourn_base::config::Target;
use sojourn_identity::RemovedApp;

use super::policies::{exceeds, intersect};
use super::*;

fn enter(json: &Json) -> SettingValues {
    let mut entered = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        entered.enter(key, value.clone()).expect("enter the value");
    }
    entered
}

fn parse(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    values.apply(&enter(json));
    values
}

fn stored(json: &Json) -> OldSettings {
    OldSettings {
        values: parse(json),
        ..OldSettings::default()
    }
}

fn with_removed(json: &Json, name: &str, record: Json) -> OldSettings {
    let removed = RemovedApp {
        name: name.to_owned(),
        record,
        precedes_apply: true,
    };
    OldSettings {
        removed_apps: vec![removed],
        ..stored(json)
    }
}

fn show(values: &SettingValues) -> Vec<String> {
    let pairs = values.iter();
    pairs
        .map(|(key, value)| format!("{key} = {}", value.to_json()))
        .collect()
}

/// The result must be `expected`, and a valid file.
#[track_caller]
fn check(old: &OldSettings, expected: &Json) {
    let converted = convert(&OldAccess::of(old));
    assert_eq!(show(&converted), show(&parse(expected)));
    let problems = list_problems(&converted);
    assert!(problems.is_empty(), "{problems:?}");
}

fn find_audience(old: &OldSettings, request: &str) -> Audience {
    let entries = AccessEntries::of(&convert(&OldAccess::of(old)));
    let request = Target::parse(request).expect("parse the request");
    entries.rule_on_target(&request).audience()
}

fn members_of(group: &str) -> Audience {
    Audience::from(&Policy::for_groups([group]))
}

#[test]
fn ordinary_file_stays_as_it_is() {
    let file = json!({
        "access.*.a.org": {"networks": ["10.0.0.0/8"]},
        "apps.wiki": {"url": "https://wiki.a.org", "groups": ["staff"], "factor": 2, "max_age": "60m"},
        "access.wiki.a.org/assets": {"public": true},
        "access.POST,PUT wiki.a.org/pages": {"groups": ["writers"], "networks": ["10.1.0.0/16"]},
        "apps.site": {"url": "https://www.b.org"},
        "access.www.b.org": {"public": true},
        "apps.ci": {"callbacks": ["https://ci.b.org/callback"], "public": true, "groups": ["ops"]},
    });
    check(&stored(&file), &file);
}

#[test]
fn page_keeps_its_lack_of_conditions() {
    check(
        &stored(&json!({
            "access.a.org": {"groups": ["staff"], "factor": 2},
            "access.a.org/api": {"groups": ["ops"]},
        })),
        &json!({
            "access.a.org": {"groups": ["staff"], "factor": 2},
            "access.a.org/api": {"groups": ["ops"], "exempt": ["factor"]},
        }),
    );
}

#[test]
fn inherited_groups_are_named() {
    let mut old = stored(&json!({
        "apps.site": {"url": "https://a.org", "groups": ["staff"], "keys": true},
        "apps.docs": {"url": "https://a.org/docs"},
    }));
    let inheriting = Policy {
        inherits: true,
        ..Policy::for_groups(["ops"])
    };
    let page = Target::parse("a.org/admin").expect("parse the page");
    old.values.insert_rule(page, inheriting);
    check(
        &old,
        &json!({
            "apps.site": {"url": "https://a.org", "groups": ["staff"], "keys": true},
            "apps.docs": {"url": "https://a.org/docs", "groups": ["staff"], "keys": true},
            "access.a.org/admin": {"groups": ["ops"], "keys": true},
        }),
    );
}

#[test]
fn only_app_keeps_its_host() {
    check(
        &stored(&json!({"apps.wiki": {"url": "https://a.org/wiki", "groups": ["staff"]}})),
        &json!({"apps.wiki": {"url": "https://a.org/wiki", "groups": ["staff"], "whole_host": true}}),
    );
}

#[test]
fn page_of_a_wildcard_is_copied_and_reported() {
    let old = stored(&json!({
        "access.*.a.org/admin": {"groups": ["ops"]},
        "apps.wiki": {"url": "https://wiki.a.org", "groups": ["staff"]},
    }));
    assert_eq!(find_audience(&old, "wiki.a.org/admin"), members_of("ops"));
    let report = describe(&old);
    assert_eq!(report.losses, []);
    let copy = r#"adds access."wiki.a.org/admin" = {"groups":["ops"]}, with a copy of the groups of the rule *.a.org/admin"#;
    assert_eq!(report.steps[1..], [copy]);
}

/// Whom a request is open to if this command follows the conversion.
fn find_audience_after(old: &OldSettings, command: &Json, request: &str) -> Audience {
    let old = OldAccess::of(old);
    let converted = convert(&old);
    let intent = Intent {
        kind: EditKind::Command,
        entered: enter(command),
        copies: copies::list_copies(&old.written, &converted),
        ..Intent::default()
    };
    let mut values = converted.clone();
    values.apply(&intent.entered);
    assess(
        &converted,
        &AccessEntries::of(&converted),
        &mut values,
        &intent,
    )
    .expect("run the command");
    let request = Target::parse(request).expect("parse the request");
    AccessEntries::of(&values)
        .rule_on_target(&request)
        .audience()
}

#[test]
fn app_and_rule_at_its_url_both_follow_the_wildcard() {
    let old = stored(&json!({
        "access.*.a.org": {"clients_only": true, "clients": ["ci"]},
        "apps.api": {"url": "https://api.a.org"},
        "apps.ci": {"machine": true},
    }));
    let command = json!({"access.*.a.org": {"clients_only": true}});
    assert_eq!(
        find_audience_after(&old, &command, "api.a.org"),
        Audience::nobody()
    );
}

#[test]
fn copy_follows_a_client_that_shares_its_host() {
    let old = stored(&json!({
        "apps.ci": {"callbacks": ["https://a.org/cb"], "public": true, "groups": ["ops", "staff"], "whole_host": true},
        "apps.git": {"url": "https://a.org/git"},
    }));
    let command = json!({"apps.ci.groups": ["ops"]});
    for request in ["a.org", "a.org/git"] {
        assert_eq!(
            find_audience_after(&old, &command, request),
            members_of("ops")
        );
    }
}

#[test]
fn copy_follows_an_app_that_gets_its_first_groups() {
    let mut old = stored(&json!({"apps.wiki": {"url": "https://a.org"}}));
    let inheriting = Policy {
        inherits: true,
        ..Policy::everyone()
    };
    let page = Target::parse("a.org/api").expect("parse the page");
    old.values.insert_rule(page, inheriting);
    let command = json!({"access.a.org": null, "apps.wiki.groups": ["ops"]});
    let audience = find_audience_after(&old, &command, "a.org/api");
    assert_eq!(audience, members_of("ops"));
}

#[test]
fn copy_follows_the_page_of_a_wildcard_that_gets_groups() {
    let old = stored(&json!({
        "access.*.a.org/admin": {"public_networks": ["10.0.0.0/8"]},
        "apps.wiki": {"url": "https://w.a.org/wiki", "groups": ["staff"]},
    }));
    let command = json!({"access.*.a.org/admin": {"groups": ["ops"]}});
    let audience = find_audience_after(&old, &command, "w.a.org/admin");
    assert!(!audience.exceeds(&members_of("ops")), "{audience:?}");
}

#[test]
fn keys_of_a_rule_are_not_copied_into_its_client() {
    let old = stored(&json!({
        "access.a.org": {"groups": ["staff"], "keys": true},
        "apps.ci": {"callbacks": ["https://a.org/cb"], "public": true, "groups": ["staff"]},
    }));
    let command = json!({"access.a.org": null});
    assert_eq!(
        find_audience_after(&old, &command, "a.org"),
        members_of("staff")
    );
}

#[test]
fn host_keeps_accepting_encoded_slashes() {
    check(
        &stored(&json!({
            "access.*.a.org/health": {"public": true},
            "apps.git": {"url": "https://git.a.org", "groups": ["staff"]},
        })),
        &json!({
            "access.*.a.org/health": {"public": true},
            "apps.git": {"url": "https://git.a.org", "groups": ["staff"], "exempt": ["paths"]},
        }),
    );
}

#[test]
fn return_hosts_stay_open_unless_they_had_rules() {
    let old = stored(&json!({
        "web.redirect_domains": ["b.org:8443", ".a.org"],
        "access.x.a.org/docs": {"groups": ["staff"]},
    }));
    for host in ["b.org", "any.a.org"] {
        assert_eq!(
            find_audience(&old, host),
            Audience::from(&Policy::everyone())
        );
    }
    for host in ["x.a.org", "c.org"] {
        assert_eq!(find_audience(&old, host), Audience::nobody(), "{host}");
    }
}

#[test]
fn url_of_a_removed_app_closes_and_nothing_else() {
    let old = with_removed(
        &json!({
            "access.*.a.org": {},
            "access.POST *.a.org/admin": {"groups": ["ops"]},
            "access.x.a.org/health": {"public": true},
        }),
        "wiki@x.a.org",
        json!({"access": {"groups": ["staff"]}, "is_client": false, "has_ceded": false}),
    );
    assert_eq!(find_audience(&old, "x.a.org"), Audience::nobody());
    assert_eq!(find_audience(&old, "POST x.a.org/admin"), members_of("ops"));
    assert!(find_audience(&old, "x.a.org/health").to_view().public);
    let losses = describe(&old).losses;
    assert_eq!(losses.len(), 1, "{losses:?}");
    assert_eq!(losses[0].target, "x.a.org");
}

#[test]
fn url_that_closes_without_an_entry_is_reported() {
    let old = with_removed(
        &json!({}),
        "wiki@x.a.org",
        json!({"access": {"groups": ["staff"]}, "is_client": false, "has_ceded": false}),
    );
    assert_eq!(find_audience(&old, "x.a.org"), Audience::nobody());
    let losses = describe(&old).losses;
    assert_eq!(losses.len(), 1, "{losses:?}");
    assert_eq!(losses[0].target, "x.a.org");
}

#[test]
fn pages_of_a_dropped_app_close_with_it() {
    let own = json!({"groups": ["staff", "temps"]});
    let old = with_removed(
        &json!({"access.a.org/keys": {"groups": ["temps"]}}),
        "vault@a.org",
        json!({"access": own, "whole_host": true, "is_client": false, "has_ceded": false}),
    );
    assert_eq!(find_audience(&old, "a.org/keys"), Audience::nobody());
}

#[test]
fn bad_data_closes() {
    let old = with_removed(
        &json!({
            "apps.site": {"url": "https://a.org", "groups": ["staff"]},
            "apps.odd": {"url": "https://b.org", "groups": ["staff"], "factor": 3},
            "apps.shut": {"url": "https://c.org", "groups": ["closed-by-restore"]},
        }),
        "gone@a.org/gone",
        json!("unreadable"),
    );
    assert_eq!(find_audience(&old, "a.org"), members_of("staff"));
    for page in ["a.org/gone", "b.org", "c.org"] {
        assert_eq!(find_audience(&old, page), Audience::nobody(), "{page}");
    }
}

#[test]
fn client_gets_whom_all_its_callbacks_admitted() {
    let old = stored(&json!({
        "access.a.org": {"groups": ["ops", "staff"]},
        "access.b.org": {"groups": ["hr", "staff"]},
        "apps.ci": {"callbacks": ["https://a.org/callback", "https://b.org/callback"], "public": true},
    }));
    assert_eq!(find_audience(&old, "app:ci"), members_of("staff"));
    let both = Audience::from(&Policy::for_groups(["ops", "staff"]));
    assert_eq!(find_audience(&old, "a.org"), both);
}

#[test]
fn other_spelling_stays_restricted() {
    let old = stored(&json!({
        "access.*.a.org": {},
        "access.*.a.org/one/admin": {"groups": ["ops"]},
        "access.x.a.org/one": {},
    }));
    let everyone = Audience::from(&Policy::everyone());
    assert_eq!(find_audience(&old, "x.a.org/one/admin"), everyone);
    for page in ["x.a.org/one.json/admin", "x.a.org/one.xml/admin"] {
        assert_eq!(find_audience(&old, page), members_of("ops"), "{page}");
    }
}

#[test]
fn public_page_opens_no_other_spelling() {
    let file = json!({
        "access.*.a.org": {},
        "access.*.a.org/admin": {"groups": ["ops"]},
        "access.x.a.org/admin": {"public": true},
    });
    let old = stored(&file);
    check(&old, &file);
    assert_eq!(find_audience(&old, "x.a.org/admin.xml"), members_of("ops"));
}

#[test]
fn node_without_cluster_settings_keeps_its_closed_hosts() {
    let file = json!({
        "apps.wiki": {"url": "https://a.org", "groups": ["staff"]},
        "apps.vault": {"url": "https://b.org", "groups": ["staff"], "factor": 2},
    });
    let old = OldSettings {
        local_file: Some(parse(&file)),
        ..stored(&file)
    };
    assert_eq!(find_audience(&old, "a.org"), members_of("staff"));
    assert_eq!(find_audience(&old, "b.org"), Audience::nobody());
}

#[test]
fn many_rules_stay_as_they_are() {
    let mut file = json!({"apps.wiki": {"url": "https://a.org", "groups": ["staff"]}});
    for number in 0..500 {
        file[format!("access.a.org/page{number}")] = json!({"groups": ["ops"]});
    }
    let old = stored(&file);
    assert_eq!(convert(&OldAccess::of(&old)).differences(&old.values), []);
}

const HOSTS: [&str; 3] = ["x.a.org", "y.a.org", "*.a.org"];
const PATHS: [&str; 4] = ["", "/one", "/one/admin", "/admin"];

fn any_access() -> impl Strategy<Value = Json> {
    prop::sample::select(vec![
        json!({}),
        json!({"groups": ["staff"]}),
        json!({"groups": ["ops", "staff"], "keys": true}),
        json!({"groups": ["ops"], "factor": 2}),
        json!({"networks": ["10.0.0.0/8"]}),
        json!({"groups": ["staff"], "networks": ["10.1.0.0/16"], "max_age": "1h"}),
    ])
}

fn any_settings() -> impl Strategy<Value = Json> {
    let policy = prop_oneof![4 => any_access(), 1 => Just(json!({"public": true}))];
    let rules = prop::collection::vec((any::<bool>(), 0..3_usize, 0..4_usize, policy), 0..5);
    let apps = prop::collection::btree_map((0..2_usize, 0..3_usize), any_access(), 1..4);
    (rules, apps).prop_map(|(rules, apps)| {
        let mut settings = json!({});
        for (names_method, host, path, policy) in rules {
            let method = if names_method { "POST " } else { "" };
            settings[format!("access.{method}{}{}", HOSTS[host], PATHS[path])] = policy;
        }
        for ((host, path), mut app) in apps {
            app["url"] = json!(format!("https://{}{}", HOSTS[host], PATHS[path]));
            settings[format!("apps.app{host}{path}")] = app;
        }
        settings
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 48, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn nobody_gains_and_apps_lose_nobody(settings in any_settings()) {
        let old = OldAccess::of(&stored(&settings));
        let entries = AccessEntries::of(&convert(&old));
        let others = ["/admin.json", "/admin.xml", "/one.json/admin", "/one.xml/admin", "/ONE/Admin", "/index.php/admin", "/one/x.php/admin"];
        for place in ["x.a.org", "y.a.org", "z.a.org", "POST x.a.org", "POST y.a.org"] {
            for path in PATHS.into_iter().chain(others) {
                let request = Target::parse(&format!("{place}{path}")).expect("parse the request");
                let audience = entries.rule_on_target(&request).audience();
                let policies = old.list_policies(&request);
                prop_assert!(!policies.iter().any(|policy| exceeds(&audience, policy)), "{} gains", request);
                if PATHS.contains(&path) && !entries.around(&request).is_empty() {
                    let before = Audience::from(&intersect(&policies));
                    prop_assert!(!before.exceeds(&audience), "{} loses", request);
                }
            }
        }
    }
}
