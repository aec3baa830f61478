//! Reports: the gains, losses and warnings of a change, and the checks of upstreams and `user_groups`.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, app, with};
use crate::impact::compare;

fn routed(place: &str, upstream: &str, groups: &[&str]) -> Json {
    with(app(place, groups), json!({"upstream": upstream}))
}

#[test]
fn first_rule_of_a_host_is_a_gain_and_may_be_a_slip() {
    let mut cluster = Cluster::default();
    let lines = cluster.run(json!({"access.POST a.org/admin": {"groups": ["ops"]}}));
    assert_eq!(
        lines[0],
        "POST a.org/admin is now open to members of ops (before: nobody)"
    );
    assert!(lines[1].starts_with("no app is at a.org"), "{lines:?}");
    assert_eq!(
        cluster.run(json!({"access.a.org/docs": {}})),
        ["a.org/docs is now open to every approved user (before: nobody)"]
    );
}

#[test]
fn wildcard_reports_the_hosts_that_it_reaches() {
    let mut cluster = Cluster::with(
        json!({"access.*.x.org": {}, "access.a.x.org/docs": {}, "access.c.y.org": {}}),
    );
    let earlier = cluster.values.clone();
    assert_eq!(
        cluster.run(json!({"access.*.x.org/admin": {"groups": ["ops"]}})),
        [
            "a.x.org/admin is now limited to members of ops (before: every approved user)",
            "*.x.org/admin is now limited to members of ops (before: every approved user)",
        ]
    );
    assert!(compare(&earlier, &cluster.values).gains.is_empty());
    assert_eq!(compare(&cluster.values, &earlier).gains.len(), 2);
}

#[test]
fn weaker_options_are_gains() {
    let strict = json!({"factor": 2, "max_age": "15m", "networks": ["10.1.0.0/16"]});
    for (member, value, opens) in [
        ("factor", json!(1), true),
        ("max_age", json!("16m"), true),
        ("max_age", json!("14m"), false),
        ("networks", json!(["10.0.0.0/8"]), true),
        ("networks", json!(["10.1.2.0/24"]), false),
        ("public_networks", json!(["10.1.2.0/24"]), true),
        ("keys", json!(true), true),
        ("passes", json!(true), true),
        ("agents", json!(true), true),
        ("device_tokens", json!(true), true),
        ("sign", json!(true), false),
    ] {
        let mut cluster = Cluster::with(json!({"access.a.org": strict}));
        let mut changed = strict.clone();
        changed[member] = value;
        let report = cluster.try_run(json!({"access.a.org": changed}));
        assert_eq!(
            !report.expect("make the change").gains.is_empty(),
            opens,
            "{changed}"
        );
    }
}

#[test]
fn revocation_names_the_rules_that_keep_the_group() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": app("a.org", &["staff", "temps"]),
        "access.a.org/admin": {"groups": ["admins"]},
        "access.a.org/drafts": {"groups": ["temps", "writers"]},
        "access.a.org/intro": {"groups": ["temps"]},
        "access.a.org/pay": {"groups": ["temps"], "factor": 2},
        "apps.jobs": app("a.org/jobs", &["temps"]),
        "access.a.org/jobs/new": {"groups": ["temps"]},
    }));
    let report = cluster.try_run(json!({"apps.wiki.groups": ["staff"]}));
    let warnings = report.expect("revoke the group").warnings;
    let commands: Vec<&str> = warnings
        .iter()
        .filter_map(|warning| warning.split('`').nth(1))
        .collect();
    assert_eq!(
        commands,
        [
            "sojourn group disallow temps a.org/drafts",
            "sojourn settings unset access.a.org/intro",
            "sojourn settings allow a.org/pay --groups staff",
        ]
    );
}

#[test]
fn only_first_upstream_reports_who_can_reach_it() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": app("a.org", &["staff"]),
        "access.POST a.org/hook": {"public": true},
        "access.a.org/team": {"groups": ["staff"]},
    }));
    assert_eq!(
        cluster.run(json!({"apps.wiki.upstream": "http://one"})),
        [
            "the upstream http://one is now open to members of staff (before: nobody)",
            "the upstream POST http://one/hook is now open to everyone, without a sign-in (before: nobody)",
        ]
    );
    assert!(
        cluster
            .run(json!({"apps.wiki.upstream": "http://one:81"}))
            .is_empty()
    );
    assert!(cluster.run(json!({"apps.wiki.upstream": null})).is_empty());
}

#[test]
fn upstreams_are_compared_within_their_paths() {
    let mut cluster = Cluster::with(json!({
        "apps.site": routed("a.org", "http://site", &["staff"]),
        "access.a.org/open": {"public": true},
        "apps.users": routed("a.org/users", "http://one", &["ops"]),
    }));
    let gain = ["the upstream http://site/users is now open to members of ops (before: nobody)"];
    assert_eq!(
        cluster.run(json!({"apps.users.upstream": ["http://one", "http://site"]})),
        gain
    );
    assert!(
        cluster
            .run(json!({"apps.users.upstream": "http://one"}))
            .is_empty()
    );
    assert_eq!(cluster.run(json!({"apps.users.upstream": null})), gain);
}

#[test]
fn shared_upstream_exposes_the_other_app_only_if_accepted() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": routed("a.org", "http://127.0.0.1:81", &["staff"]),
        "access.a.org/admin": {"groups": ["ops"]},
        "apps.copy": app("b.org", &["staff"]),
    }));
    let command = json!({"apps.copy.upstream": "http://localhost:81"});
    let exposure = "a.org/admin is now open to members of staff (before: members of ops)";
    cluster.assert_refuses(command.clone(), exposure);
    assert_eq!(
        cluster.run_accepting_gains(command).changes[1].to_string(),
        exposure
    );

    let lines = cluster.run(json!({"apps.copy.groups": []}));
    let opened = "the app wiki is now open to every approved user (before: members of staff)";
    assert!(lines.iter().any(|line| line == opened), "{lines:?}");
    let next = "http://localhost:83";
    let lines = cluster.run(json!({"apps.wiki.upstream": next, "apps.copy.upstream": next}));
    assert!(lines.is_empty(), "both are deployed together: {lines:?}");
}

#[test]
fn host_of_a_proxied_client_is_as_strict_as_its_sign_in() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": with(app("a.org", &["staff"]), json!({"callbacks": ["https://a.org/back"]})),
        "access.app:wiki": {"groups": ["staff"], "factor": 2},
    }));
    let with_upstream =
        |rule: Json| json!({"apps.wiki.upstream": "http://one", "access.a.org": rule});
    cluster.assert_refuses(
        with_upstream(Json::Null),
        "would admit more than the rule app:wiki",
    );
    cluster.clone().run(with_upstream(json!({"public": true})));
    cluster.run(with_upstream(
        json!({"groups": ["staff"], "factor": 2, "keys": true}),
    ));
}

#[test]
fn groups_that_an_app_assigns_open_only_that_app() {
    let rights = json!({"users": "manage", "user_groups": ["buyers"]});
    let mut cluster = Cluster::with(json!({
        "apps.shop": with(app("a.org", &["buyers"]), rights),
        "access.a.org/orders": {"groups": ["buyers"]},
        "apps.wiki": app("a.org/wiki", &["staff"]),
    }));
    for command in [
        json!({"apps.wiki.groups": ["buyers"]}),
        json!({"access.a.org/wiki/news": {"groups": ["buyers"]}}),
        json!({"access.POST a.org": {"groups": ["buyers"]}}),
        json!({"access.*.a.org": {"groups": ["buyers"]}}),
        json!({"apps.shop.user_groups": ["buyers", "staff"]}),
    ] {
        cluster.assert_refuses(command, "could assign the group");
    }
}

#[test]
fn entries_name_only_machines_and_clients_that_exist() {
    let mut cluster = Cluster::with(json!({
        "apps.billing": {"machine": true},
        "apps.api": with(app("a.org", &["staff"]), json!({"clients": ["billing"]})),
    }));
    cluster.assert_refuses(json!({"apps.billing": null}), "no such service account");
    assert!(cluster.try_run(json!({"access.app:api": {}})).is_err());
}

#[test]
fn new_restriction_names_the_entries_that_are_exempt() {
    let mut cluster = Cluster::with(json!({
        "access.*.a.org": {"groups": ["staff"]},
        "apps.wiki": with(app("wiki.a.org", &["staff"]), json!({"exempt": ["paths"]})),
        "apps.git": with(app("git.a.org", &["staff"]), json!({"factor": 1})),
    }));
    let mut list_exempt = |command| {
        let mut lines = cluster.run(command);
        lines.retain(|line| line.contains("which is exempt"));
        lines.join("\n")
    };
    let of_path = list_exempt(json!({"access.*.a.org/admin": {"groups": ["ops"]}}));
    assert!(
        of_path.contains("wiki.a.org, which is exempt from paths"),
        "{of_path}"
    );
    assert!(!of_path.contains("git.a.org"), "{of_path}");
    let of_mfa = list_exempt(json!({"access.*.a.org": {"groups": ["staff"], "factor": 2}}));
    assert!(
        of_mfa.contains("git.a.org, which is exempt from factor"),
        "{of_mfa}"
    );
    assert!(!of_mfa.contains("wiki.a.org"), "{of_mfa}");
    let of_groups = list_exempt(json!({"access.*.a.org": {"groups": ["ops"], "factor": 2}}));
    assert_eq!(of_groups, "");
}
