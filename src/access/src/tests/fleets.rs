//! Apps at the paths of one host: what commands and files do to them.

use serde_json::{Value as Json, json};

use super::cluster::{Cluster, intent, parse_settings};
use crate::edit::EditKind;
use crate::table::Table;

fn proxied(path: &str, mut members: Json) -> Json {
    members["url"] = json!(format!("https://a.x.org{path}"));
    members["upstream"] = json!(format!("http://app{}", path.replace('/', "-")));
    members
}

fn staff_with_mfa() -> Json {
    json!({"groups": ["staff"], "factor": 2})
}

#[test]
fn proxied_app_at_a_path_leaves_its_host() {
    let mut cluster = Cluster::new();
    cluster.run(&json!({"apps.users": proxied("/users", staff_with_mfa())}));
    cluster.run(&json!({"apps.projects": proxied("/projects", json!({}))}));
    assert_eq!(cluster.policy("a.x.org").to_json(), json!({}));
    assert_eq!(cluster.policy("a.x.org/projects").to_json(), json!({}));
    assert_eq!(cluster.policy("a.x.org/users").to_json(), staff_with_mfa());
}

#[test]
fn groups_in_a_file_stay_the_default() {
    let file = json!({"apps.users": proxied("/users", staff_with_mfa()), "apps.site": proxied("", json!({}))});
    let mut cluster = Cluster::from_file(&file).expect("start with the file");
    assert_eq!(
        cluster.policy("a.x.org").to_json(),
        json!({"groups": ["staff"]})
    );

    cluster.run(&json!({"access.a.x.org": {"public": true}}));
    assert!(cluster.policy("a.x.org").is_public());
    assert_eq!(cluster.policy("a.x.org/users").to_json(), staff_with_mfa());
}

#[test]
fn groups_replace_the_rule_for_the_path() {
    for rule in [
        json!({"public": true}),
        json!({"groups": ["staff", "temps"]}),
    ] {
        let mut cluster = Cluster::new();
        cluster.run(&json!({"access.a.x.org/docs": rule}));
        cluster.run(&json!({"apps.docs": proxied("/docs", staff_with_mfa())}));
        assert_eq!(cluster.policy("a.x.org/docs").to_json(), staff_with_mfa());
        assert!(cluster.policy("a.x.org").is_clients_only());
    }
}

#[test]
fn file_revokes_the_last_group_of_a_path() {
    let temps = json!({"groups": ["temps"]});
    let file = json!({"access.a.x.org/docs": temps, "apps.docs": proxied("/docs", temps.clone())});
    let mut cluster = Cluster::from_file(&file).expect("start with the file");
    let edited = json!({"apps.docs": proxied("/docs", staff_with_mfa())});
    cluster
        .submit(&intent(EditKind::File, &edited))
        .expect("apply the file");
    assert_eq!(cluster.policy("a.x.org/docs").to_json(), staff_with_mfa());
}

#[test]
fn stricter_rule_for_the_path_never_widens_unasked() {
    let admins = json!({"groups": ["admins"]});
    let app = json!({"apps.docs": proxied("/docs", staff_with_mfa())});
    let mut cluster = Cluster::new();
    cluster.run(&json!({"access.a.x.org/docs": admins}));
    cluster
        .submit(&intent(EditKind::Command, &app))
        .expect_err("refuse the app");

    let file = json!({"access.a.x.org/docs": admins, "apps.docs": proxied("/docs", json!({"groups": []}))});
    let mut cluster = Cluster::from_file(&file).expect("start with the file");
    cluster
        .submit(&intent(EditKind::File, &app))
        .expect("apply the file");
    assert!(cluster.policy("a.x.org/docs").is_clients_only());
}

#[test]
fn app_that_moves_around_another_leaves_it() {
    let mut cluster = Cluster::new();
    cluster.run(&json!({"access.*.x.org": staff_with_mfa()}));
    cluster.run(&json!({"apps.inner": proxied("/api/users", json!({}))}));
    cluster.run(&json!({"apps.outer": proxied("/old", json!({"groups": [], "factor": 1}))}));
    cluster.run(&json!({"apps.outer.url": "https://a.x.org/api"}));
    assert_eq!(
        cluster.policy("a.x.org/api/users").to_json(),
        staff_with_mfa()
    );
}

#[test]
fn file_keeps_what_commands_have_restricted() {
    let users = proxied("/users", json!({"groups": ["staff"]}));
    let mut cluster = Cluster::new();
    cluster.run(&json!({"apps.users": users}));
    cluster.run(
        &json!({"apps.wiki": {"url": "https://b.x.org/start", "groups": ["staff"], "factor": 2}}),
    );
    let file = json!({
        "apps.users": users,
        "apps.projects": proxied("/projects", json!({})),
        "access.b.x.org": {"groups": ["staff"]},
    });
    cluster
        .submit(&intent(EditKind::File, &file))
        .expect("apply the file");
    assert_eq!(
        cluster.policy("a.x.org/projects").to_json(),
        json!({"groups": ["staff"]})
    );
    assert_eq!(cluster.policy("b.x.org/edit").to_json(), staff_with_mfa());
}

#[test]
fn pages_that_an_app_gives_up_keep_mfa() {
    for (kind, inherits) in [(EditKind::Command, true), (EditKind::File, false)] {
        let mut cluster = Cluster::new();
        cluster.run(&json!({"access.a.x.org/admin": {"groups": ["staff"]}}));
        cluster.run(&json!({"access.*.x.org/keys": {"groups": ["staff"]}}));
        cluster.run(&json!({"apps.wiki": {"url": "https://a.x.org/start", "groups": ["ops", "staff"], "factor": 2}}));
        let rule = json!({"access.a.x.org": {"groups": ["staff"], "inherit": inherits}});
        cluster.submit(&intent(kind, &rule)).expect("add the rule");
        for page in ["a.x.org", "a.x.org/admin", "a.x.org/keys"] {
            assert_eq!(
                cluster.policy(page).to_json(),
                staff_with_mfa(),
                "{kind:?} {page}"
            );
        }
    }
}

#[test]
fn public_host_leaves_an_app_its_wildcards() {
    let admins = json!({"groups": ["admins"]});
    let mut cluster = Cluster::new();
    cluster.run(&json!({"access.*.x.org": {"factor": 2}, "access.*.x.org/api/admin": admins}));
    cluster.run(&json!({"apps.api": proxied("/api", json!({"groups": ["staff"]}))}));
    let mut command = intent(
        EditKind::Command,
        &json!({"access.a.x.org": {"public": true}}),
    );
    command.keeps_wildcards = true;
    cluster.submit(&command).expect("add the rule");
    assert!(cluster.policy("a.x.org").is_public());
    assert_eq!(cluster.policy("a.x.org/api").to_json(), staff_with_mfa());
    assert_eq!(cluster.policy("a.x.org/api/admin").to_json(), admins);
}

#[test]
fn inner_app_outlives_the_removed_one_around_it() {
    let mut cluster = Cluster::new();
    cluster.run(&json!({"access.a.x.org": {"public": true}}));
    cluster.run(&json!({"apps.api": proxied("/api", staff_with_mfa())}));
    cluster.run(&json!({"apps.users": proxied("/api/users", json!({}))}));
    cluster.run(&json!({"apps.api": null}));
    cluster.run(&json!({"access.a.x.org/api": null}));
    assert!(cluster.policy("a.x.org/api").is_public());
    assert_eq!(
        cluster.policy("a.x.org/api/users").to_json(),
        staff_with_mfa()
    );
}

#[test]
fn client_below_an_app_changes_with_it() {
    let mut cluster = Cluster::new();
    cluster.run(&json!({"apps.api": proxied("/api", json!({"groups": ["temps"]}))}));
    cluster.run(&json!({"apps.crm": {"callbacks": ["https://a.x.org/api/crm/callback"]}}));
    for command in [
        json!({"apps.api": staff_with_mfa()}),
        json!({"apps.api": null}),
        json!({"access.a.x.org/api": null}),
    ] {
        cluster.run(&command);
        let crm = cluster.table.app("crm").expect("find the client");
        assert_eq!(
            json!(cluster.table.access_of(crm).non_empty()),
            staff_with_mfa(),
            "{command}"
        );
    }
}

/// A needless row for a path would make the host reject `%2F`.
#[test]
fn replaced_wildcard_rule_adds_no_row() {
    let values = parse_settings(&json!({
        "access.*.x.org/admin": {"groups": ["admins"]},
        "access.*.lab.x.org/admin": {},
        "access.*.lab.x.org/admin/help": {},
        "apps.wiki": {"url": "https://a.lab.x.org", "groups": ["staff"]},
    }));
    let rows = Table::of(&values).rows;
    let targets = rows.rules().map(|(target, _)| target.to_string());
    let of_wiki: Vec<_> = targets.filter(|target| target.starts_with("a.")).collect();
    assert_eq!(of_wiki, ["a.lab.x.org"]);
}

#[test]
fn neighbour_with_the_whole_host_opens_no_page_of_a_restricted_app() {
    let networks = json!(["192.168.0.0/16"]);
    let ci = json!({"apps.ci": {"url": "https://a.x.org/ci", "public_networks": networks}});
    for values in [json!({"groups": ["staff"]}), json!({"factor": 2})] {
        let mut git = values.clone();
        git["url"] = json!("https://a.x.org/git");
        git["whole_host"] = json!(true);
        let mut cluster = Cluster::new();
        cluster.run(&ci);
        cluster.run(&json!({"apps.git": git}));
        for page in ["a.x.org/git", "a.x.org/other"] {
            assert_eq!(cluster.policy(page).to_json(), values, "{page}");
        }
        let at_ci = cluster.policy("a.x.org/ci").to_json();
        assert_eq!(at_ci["public_networks"], networks);
    }
}

#[test]
fn networks_of_a_wildcard_do_not_replace_those_of_a_neighbour() {
    for networks in [json!([]), json!(["192.168.0.0/16"])] {
        let cluster = Cluster::from_file(&json!({
            "access.*.x.org": {"public_networks": ["10.0.0.0/8"]},
            "apps.ci": {"url": "https://a.x.org/ci", "whole_host": true, "public_networks": networks},
            "apps.git": {"url": "https://a.x.org/git", "whole_host": true, "factor": 2},
            "apps.help": {"url": "https://a.x.org/git/help", "whole_host": false, "factor": 1},
        }));
        let cluster = cluster.expect("apply the file");
        for page in ["a.x.org/git", "a.x.org/git/help", "a.x.org/other"] {
            let policy = cluster.policy(page);
            assert_eq!(policy.options().public_networks, [], "{page}");
        }
    }
}

#[test]
fn clients_of_a_neighbour_reach_no_page_of_an_app_with_groups() {
    let cluster = Cluster::from_file(&json!({
        "apps.job": {"machine": true, "secret": "0123456789abcdefghij"},
        "apps.ci": {"url": "https://a.x.org/ci", "whole_host": true, "clients": ["job"]},
        "apps.git": {"url": "https://a.x.org/git", "whole_host": true, "groups": ["staff"]},
    }));
    let cluster = cluster.expect("apply the file");
    for page in ["a.x.org/git", "a.x.org/other"] {
        let policy = cluster.policy(page).to_json();
        assert_eq!(policy, json!({"groups": ["staff"]}), "{page}");
    }
    let at_ci = cluster.policy("a.x.org/ci").to_json();
    assert_eq!(at_ci["clients"], json!(["job"]));
}
