//! The model, by the examples of the guide: what apps and rules decide together.

use serde_json::json;
use sojourn_base::config::SettingValues;

use super::cluster::{Cluster, app, parse_settings, with};
use crate::impact::list_problems;
use crate::{AccessDecision, AccessEntries, Ambiguity, Subject};

fn office() -> Cluster {
    Cluster::with(json!({
        "access.*.example.com": {"networks": ["10.0.0.0/8"]},
        "apps.wiki": with(app("wiki.example.com", &["staff"]), json!({"factor": 2})),
        "access.wiki.example.com/admin": {"groups": ["admins"]},
        "access.wiki.example.com/assets": {"public": true},
    }))
}

#[test]
fn request_without_an_entry_is_denied() {
    let mut cluster = office();
    assert!(cluster.rule_on("wiki.example.org").lacks_rule_for_host());
    assert_eq!(cluster.audience("wiki.example.org"), "nobody");
    assert!(cluster.admits("docs.example.com/static", &["staff"]));

    cluster.run(json!({"apps.docs": app("docs.example.com/docs", &["staff"])}));
    assert_eq!(cluster.audience("docs.example.com/static"), "nobody");
    cluster.run(json!({"apps.docs.whole_host": true}));
    assert!(cluster.admits("docs.example.com/static", &["staff"]));
    assert!(!cluster.admits("docs.example.com/static", &[]));
}

#[test]
fn rule_replaces_the_groups_and_credentials_around_it() {
    let mut cluster = office();
    cluster.run(json!({"apps.wiki.keys": true}));
    assert!(cluster.admits("wiki.example.com/admin", &["admins"]));
    assert!(!cluster.admits("wiki.example.com/admin", &["staff"]));
    assert!(cluster.rule_on("wiki.example.com").accepts_keys());
    assert!(!cluster.rule_on("wiki.example.com/admin").accepts_keys());
}

#[test]
fn overlapping_entries_must_both_allow() {
    let mut cluster = office();
    cluster.run(json!({"access.*.example.com/billing": {"groups": ["billing"]}}));
    let page = "wiki.example.com/billing";
    assert!(cluster.admits(page, &["staff", "billing"]));
    assert!(!cluster.admits(page, &["billing"]));
    assert!(!cluster.admits(page, &["staff"]));
}

#[test]
fn conditions_add_up() {
    assert_eq!(
        office().conditions("wiki.example.com/admin"),
        ["factor", "networks"]
    );
}

#[test]
fn public_and_exempt_entries_drop_conditions() {
    let mut cluster = office();
    assert_eq!(
        cluster.audience("wiki.example.com/assets"),
        "everyone, without a sign-in"
    );
    cluster
        .run(json!({"access.wiki.example.com/api": {"groups": ["staff"], "exempt": ["factor"]}}));
    assert_eq!(cluster.conditions("wiki.example.com/api"), ["networks"]);
    cluster.run(json!({"apps.wiki.networks": []}));
    assert_eq!(cluster.conditions("wiki.example.com/admin"), ["factor"]);
}

#[test]
fn encoded_slash_needs_a_host_without_rules_for_paths() {
    let mut cluster = office();
    let project = "git.example.com/api/v4/projects/a%2Fb";
    let is_ambiguous = |cluster: &Cluster| {
        let decision = cluster.rule_on(project).decide(&Subject::assumed(None));
        decision == AccessDecision::Ambiguous(Ambiguity::Path)
    };
    cluster.run(json!({"apps.git": app("git.example.com", &["staff"])}));
    assert!(cluster.admits(project, &["staff"]));

    cluster.run(json!({"access.*.example.com/billing": {"groups": ["billing"]}}));
    assert!(is_ambiguous(&cluster));

    cluster.run(json!({"apps.git.exempt": ["paths"]}));
    assert!(cluster.admits(project, &["staff"]));
    assert!(!cluster.admits(project, &[]));
    assert!(cluster.admits("git.example.com/billing", &["staff"]));
    assert_eq!(cluster.conditions(project), ["networks"]);

    cluster.run(json!({"access.git.example.com/admin": {"groups": ["admins"]}}));
    assert!(is_ambiguous(&cluster));
}

#[test]
fn client_has_its_own_groups_and_the_conditions_at_its_callbacks() {
    let mut cluster = office();
    let client = |callback: &str| json!({"callbacks": [callback], "groups": ["ops"]});
    cluster.run(json!({
        "apps.grafana": client("https://grafana.example.com/login"),
        "apps.chat": client("https://wiki.example.com/chat/login"),
        "apps.kubectl": client("http://localhost:8000/login"),
        "access.localhost": {"factor": 2},
    }));
    for page in [
        "app:grafana",
        "grafana.example.com",
        "app:chat",
        "app:kubectl",
    ] {
        assert!(cluster.admits(page, &["ops"]), "{page}");
        assert!(!cluster.admits(page, &["staff"]), "{page}");
    }
    assert_eq!(cluster.conditions("app:grafana"), ["networks"]);
    assert_eq!(cluster.conditions("app:chat"), ["factor", "networks"]);
    assert!(cluster.conditions("app:kubectl").is_empty());
    assert!(!cluster.admits("wiki.example.com/chat", &["ops"]));
}

#[test]
fn proxied_client_keeps_its_groups_on_a_shared_host() {
    let client =
        |name: &str| json!({"callbacks": [format!("https://a.org/{name}")], "public": true});
    let proxied = with(app("a.org", &["staff"]), json!({"upstream": "http://one"}));
    let mut cluster = Cluster::with(json!({
        "apps.wiki": with(proxied, client("wiki")),
        "apps.shop": with(client("shop"), json!({"groups": []})),
    }));
    assert_eq!(cluster.audience("a.org"), "members of staff");
    cluster.run(json!({"apps.shop.groups": ["buyers"]}));
    assert_eq!(cluster.audience("a.org"), "members of staff");
}

#[test]
fn app_without_groups_or_rule_is_closed_around_an_inner_app() {
    let mut values = SettingValues::default();
    values.apply(&parse_settings(&json!({
        "apps.wiki": {"url": "https://a.org", "upstream": "http://one"},
        "apps.docs": with(app("a.org/docs", &["guests"]), json!({"upstream": "http://two"})),
    })));
    let entries = AccessEntries::of(&values);
    for (name, expected) in [("wiki", "nobody"), ("docs", "members of guests")] {
        let ruling = entries.rule_on_app(name).expect("find the app");
        assert_eq!(ruling.audience().to_view().to_string(), expected);
    }
}

#[test]
fn apps_that_differ_in_their_port_must_both_allow() {
    let mut cluster = Cluster::with(json!({
        "apps.one": app("a.org:8001", &["staff"]),
        "apps.two": app("a.org:8002", &["hr"]),
        "access.a.org/admin": {"groups": ["admins"]},
    }));
    for page in ["a.org:8001", "a.org:8002", "a.org"] {
        assert!(cluster.admits(page, &["staff", "hr"]), "{page}");
        assert!(!cluster.admits(page, &["staff"]), "{page}");
        assert!(!cluster.admits(page, &["hr"]), "{page}");
    }
    cluster.assert_refuses(
        json!({"apps.three": app("a.org:8001", &["staff"])}),
        "is taken",
    );
    assert!(
        cluster
            .run(json!({"apps.one.url": "https://a.org:8003"}))
            .is_empty()
    );

    let lines = cluster.run(json!({"apps.two": null}));
    assert!(
        lines[0].starts_with("a.org is now open to members of staff"),
        "{lines:?}"
    );
    assert_eq!(cluster.audience("a.org/admin"), "members of admins");
}

#[test]
fn app_without_groups_uses_the_rule_for_its_url() {
    let mut cluster = Cluster::with(json!({"access.*.a.org": {}}));
    let wiki = json!({"apps.wiki": {"url": "https://wiki.a.org"}});
    cluster.assert_refuses(wiki.clone(), "the app wiki needs groups");
    cluster.run(json!({"access.wiki.a.org": {"groups": ["staff"]}}));
    cluster.run(wiki);
    assert_eq!(cluster.audience("wiki.a.org"), "members of staff");
    cluster.assert_refuses(json!({"apps.wiki.groups": ["hr"]}), "disagree");

    cluster.run(json!({"access.wiki.a.org": null}));
    let decision = cluster
        .rule_on("wiki.a.org")
        .decide(&Subject::assumed(None));
    assert_eq!(decision, AccessDecision::Forbidden);
    assert_eq!(cluster.audience("wiki.a.org"), "nobody");
}

#[test]
fn file_that_is_unclear_is_refused() {
    let wiki = app("a.org/wiki", &["staff"]);
    let with_mfa = with(wiki.clone(), json!({"factor": 2}));
    let routed = |place| with(app(place, &["staff"]), json!({"upstream": "http://one"}));
    for (file, reason) in [
        (
            json!({"apps.wiki": {"url": "https://a.org"}}),
            "needs groups",
        ),
        (
            json!({"apps.chat": {"callbacks": ["https://a.org/back"]}}),
            "needs groups",
        ),
        (
            json!({"apps.wiki": wiki, "access.a.org/Wiki": {"groups": ["hr"]}}),
            "disagree",
        ),
        (
            json!({"apps.wiki": wiki, "access.a.org/wiki": {"public": true}}),
            "disagree",
        ),
        (
            json!({"apps.wiki": wiki, "apps.pay": app("a.org/wiki", &["hr"])}),
            "is taken",
        ),
        (
            json!({"apps.one": routed("a.org:81"), "apps.two": routed("a.org:82")}),
            "is taken",
        ),
        (
            json!({"apps.wiki": with_mfa, "access.a.org/admin": {}}),
            "the whole host",
        ),
        (
            json!({"apps.wiki": wiki, "access.POST a.org": {"groups": ["hr"]}}),
            "above it",
        ),
    ] {
        let mut values = SettingValues::default();
        values.apply(&parse_settings(&file));
        let problems = list_problems(&values);
        assert!(
            problems.len() == 1 && problems[0].message.contains(reason),
            "{file}: {problems:?}"
        );
        let refusal = Cluster::default().apply(file).expect_err("refuse the file");
        assert!(refusal.to_string().contains(reason), "{refusal}");
    }
}

#[test]
fn invalid_groups_do_not_mean_everybody() {
    let mut cluster = office();
    for groups in [json!("staff"), json!([1]), json!([""]), json!({})] {
        let result = cluster.try_run(json!({"apps.wiki.groups": groups}));
        assert!(result.is_err(), "{groups}");
    }
}
