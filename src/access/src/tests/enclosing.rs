//! Rules above a proxied app restrict it, and never open it.

use proptest::sample::select;
use proptest::test_runner::RngSeed;
use serde_json::{Value as Json, json};
use sojourn_base::config::SettingValues;

use super::*;
use crate::table::Table;

const HOST: &str = "app.example.com";
const ROUTE: &str = "/api/v1/users";

fn enter(values: &mut SettingValues, key: &str, value: Json) {
    let key = key.parse().expect("parse the key");
    values.enter(key, value).expect("enter the value");
}

fn add_app(values: &mut SettingValues, name: &str, path: &str, groups: &[&str]) {
    let url = format!("https://{HOST}{path}");
    let app = json!({"url": url, "upstream": "http://127.0.0.1:8080", "groups": groups});
    enter(values, &format!("apps.{name}"), app);
}

fn outer_rule() -> impl Strategy<Value = (String, Json)> {
    let key = (
        select(vec!["", "GET ", "DELETE "]),
        select(vec![HOST, "*.example.com"]),
        select(vec!["", "/api", "/api/v1"]),
    );
    let policies = vec![
        json!({}),
        json!({"public": true}),
        json!({"factor": 2}),
        json!({"exempt": ["factor"]}),
        json!({"groups": ["site"]}),
        json!({"groups": ["admins", "users"]}),
        json!({"groups": ["admins", "site"], "networks": ["10.0.0.0/8"]}),
        json!({"clients": ["job"], "public_networks": ["10.0.0.0/8"]}),
        json!({"clients": ["job"], "clients_only": true}),
        json!({"inherit": true, "factor": 2}),
        json!({"inherit": true, "groups": ["site"]}),
    ];
    (
        key.prop_map(|(method, scope, path)| format!("access.{method}{scope}{path}")),
        select(policies),
    )
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(71), ..ProptestConfig::with_cases(400) })]

    #[test]
    fn outer_rules_only_restrict(outer in prop::collection::vec(outer_rule(), 0..5), has in any::<[bool; 4]>()) {
        let mut values = SettingValues::default();
        for (key, rule) in outer {
            enter(&mut values, &key, rule);
        }
        let written = AccessRules::new(&values.to_rules());
        let is_complete = values.rules().all(|(_, rule)| !rule.inherits);
        add_app(&mut values, "users", ROUTE, &["admins", "users"]);
        if has[0] {
            add_app(&mut values, "site", "", &["site"]);
        }
        if has[1] {
            enter(&mut values, "apps.docs", json!({"url": format!("https://{HOST}{ROUTE}/docs")}));
        }
        if has[2] {
            enter(&mut values, &format!("access.{HOST}{ROUTE}/pay"), json!({"inherit": true, "max_age": "1h"}));
        }
        if has[3] {
            enter(&mut values, "apps.users.factor", json!(2));
        }
        let rules = Table::of(&values).rules();
        let members = Audience::from(&Policy::for_groups(["admins", "users"]));
        for path in ["", "/docs", "/pay"].map(|page| format!("{ROUTE}{page}")) {
            for method in ["GET", "DELETE", "POST"] {
                let probe = AccessTarget::probe(HOST, &path, method);
                let admitted = rules.rule_on(&probe).audience();
                prop_assert!(!admitted.exceeds(&members), "opened: {:?}", probe);
                let has_factor = admitted.options().is_some_and(|options| options.demand.second_factor);
                let needs_factor = has[3] && !path.ends_with("docs") && admitted != Audience::nobody();
                prop_assert!(has_factor || !needs_factor, "MFA is lost: {:?}", probe);
                let deciding = written.rule_on(&probe).rules().last();
                let Some(AccessRule { target, policy }) = deciding.filter(|_| is_complete) else {
                    continue;
                };
                let is_service = target.methods.is_empty() && target.scope.to_string() == HOST;
                let limit = if target.is_whole_scope() || is_service && !policy.is_clients_only() {
                    Policy::everyone().with_options(&policy.options())
                } else {
                    policy.clone()
                };
                prop_assert!(!admitted.exceeds(&Audience::from(&limit)), "{} is lost: {:?}", target, probe);
            }
        }
    }
}

#[test]
fn conflict_closes_the_app_and_names_the_remedy() {
    for (outer, remedy, group) in [
        (
            "DELETE app.example.com/api",
            "DELETE app.example.com/api/v1/users",
            "admins",
        ),
        ("*.example.com/api", "app.example.com/api", "users"),
    ] {
        let admitted = |values: &SettingValues| {
            let probe = AccessTarget::probe(HOST, ROUTE, "DELETE");
            Table::of(values).rules().rule_on(&probe).audience()
        };
        let rule = json!({"groups": ["admins"]});
        let mut values = SettingValues::default();
        enter(&mut values, &format!("access.{outer}"), rule.clone());
        add_app(&mut values, "users", ROUTE, &["admins", "users"]);
        assert_eq!(
            admitted(&values),
            Audience::from(&Policy::for_groups(["admins"]))
        );

        add_app(&mut values, "users", ROUTE, &["users"]);
        assert_eq!(admitted(&values), Audience::nobody());
        let conflicts = Table::of(&values).list_conflicts(&values);
        assert!(
            conflicts[0]
                .hint
                .contains(&format!("access.{remedy}={rule}"))
        );

        enter(&mut values, &format!("access.{remedy}"), rule);
        assert_eq!(
            admitted(&values),
            Audience::from(&Policy::for_groups([group]))
        );
        assert!(Table::of(&values).list_conflicts(&values).is_empty());
    }
}

fn audience_at(values: &SettingValues, method: &str, path: &str) -> Audience {
    let probe = AccessTarget::probe(HOST, path, method);
    Table::of(values).rules().rule_on(&probe).audience()
}

#[test]
fn wildcard_page_lifts_no_rule_for_a_method() {
    for (methods, page) in [("", ""), ("", "/pay"), ("DELETE,POST ", "/pay")] {
        let path = format!("{ROUTE}{page}");
        let mut values = SettingValues::default();
        add_app(&mut values, "users", ROUTE, &["admins", "users"]);
        enter(
            &mut values,
            "access.DELETE app.example.com/api",
            json!({"groups": ["admins"]}),
        );
        enter(
            &mut values,
            &format!("access.{methods}*.example.com{path}"),
            json!({"factor": 2}),
        );
        for (method, groups) in [
            ("DELETE", vec!["admins"]),
            ("POST", vec!["admins", "users"]),
        ] {
            let admitted = audience_at(&values, method, &path);
            assert_eq!(
                admitted.people(),
                Audience::from(&Policy::for_groups(groups)),
                "{method} {path}"
            );
            assert!(
                admitted
                    .options()
                    .is_some_and(|options| options.demand.second_factor)
            );
        }
    }
}

#[test]
fn groups_that_repeat_the_wildcard_still_apply() {
    for rule in [json!({"factor": 2}), json!({"public": true})] {
        let path = format!("{ROUTE}/pay");
        let mut values = SettingValues::default();
        add_app(&mut values, "site", "", &["users"]);
        add_app(&mut values, "users", ROUTE, &["users"]);
        enter(
            &mut values,
            "access.*.example.com",
            json!({"groups": ["users"]}),
        );
        enter(&mut values, &format!("access.*.example.com{path}"), rule);
        let members = Audience::from(&Policy::for_groups(["users"]));
        assert_eq!(audience_at(&values, "GET", &path).people(), members);
    }
}
