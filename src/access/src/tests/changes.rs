//! The two rules for changes: what becomes of the URL that an app leaves, and which moves are refused.

use serde_json::{Map, Value as Json, json};
use sojourn_base::error::Error;

use super::cluster::{Cluster, app, with};
use crate::impact::ACCEPT_GAINS_FIELD;

/// An app for `staff`, with a section for `hr` that needs MFA.
fn erp() -> Cluster {
    Cluster::with(json!({
        "apps.erp": app("a.org", &["staff"]),
        "apps.payroll": with(app("a.org/payroll", &["hr"]), json!({"factor": 2})),
    }))
}

#[test]
fn removed_app_leaves_a_closed_rule_until_the_next_entry() {
    let mut cluster = erp();
    cluster.run(json!({"access.a.org/payroll/news": {"public": true}}));
    let earlier = cluster.values.clone();
    let said = cluster.run(json!({"apps.payroll": null})).concat();
    assert!(
        said.contains("settings unset 'access.a.org/payroll'"),
        "{said}"
    );
    assert_eq!(
        cluster.rules(),
        json!({"a.org/payroll": {"closed": true, "factor": 2}})
    );
    assert_eq!(cluster.audience("a.org/payroll/news"), "nobody");

    let mut undone = cluster.clone();
    undone.undo().expect("undo the removal");
    assert_eq!(undone.values, earlier);

    cluster.run(json!({"apps.pay": app("a.org/Payroll", &["pay"])}));
    assert_eq!(cluster.rules(), json!({}));
    assert!(cluster.admits("a.org/payroll", &["pay"]));
    assert_eq!(cluster.conditions("a.org/payroll/news"), ["factor"]);
}

#[test]
fn url_that_admits_nobody_new_gets_no_closed_rule() {
    let mut cluster = erp();
    cluster.run(json!({"apps.erp": null}));
    assert_eq!(cluster.rules(), json!({}));
}

#[test]
fn last_app_does_not_return_its_host_to_a_wildcard() {
    let mut cluster = Cluster::with(json!({
        "access.*.a.org": {},
        "apps.wiki": app("www.a.org/wiki", &[]),
    }));
    cluster.run(json!({"apps.wiki": null}));
    assert_eq!(
        cluster.rules(),
        json!({"*.a.org": {}, "www.a.org": {"closed": true}})
    );
}

#[test]
fn inner_apps_and_clients_keep_the_conditions_of_a_removed_app() {
    let portal = with(app("a.org", &["staff"]), json!({"factor": 2}));
    let mut cluster =
        Cluster::with(json!({"apps.portal": portal, "apps.wiki": app("a.org/wiki", &["hr"])}));
    cluster.run(json!({"apps.portal": null}));
    assert_eq!(cluster.conditions("a.org/wiki"), ["factor"]);

    let client = |callback: &str| json!({"callbacks": [callback], "groups": ["hr"]});
    let mut cluster = Cluster::with(json!({
        "apps.portal": portal,
        "apps.chat": client("https://a.org/chat"),
        "apps.mail": client("https://a.org/mail"),
    }));
    cluster.run(json!({"apps.portal": null}));
    assert_eq!(cluster.conditions("app:chat"), ["factor"]);
}

#[test]
fn rules_move_with_their_app_and_an_undo_takes_them_back() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": app("a.org", &["staff"]),
        "access.POST a.org/admin": {"groups": ["admins"]},
        "access.b.org/wiki/old": {"groups": ["staff"]},
    }));
    let earlier = cluster.values.clone();
    let report = cluster.try_run(json!({"apps.wiki.url": "https://b.org/wiki"}));
    assert!(report.expect("move the app").gains.is_empty());
    let moved = json!({"POST b.org/wiki/admin": {"groups": ["admins"]}, "b.org/wiki/old": {"groups": ["staff"]}});
    assert_eq!(cluster.rules(), moved);
    cluster.undo().expect("undo the move");
    assert_eq!(cluster.values, earlier);
}

#[test]
fn rules_move_with_the_host_of_a_client() {
    let mut cluster = Cluster::with(json!({
        "apps.git": {"callbacks": ["https://a.org/back"], "groups": ["staff"]},
        "access.a.org/admin": {"groups": ["admins"]},
        "access.app:git": {"groups": ["staff"], "factor": 2},
    }));
    cluster.run(json!({"apps.git.callbacks": ["https://b.org/back"]}));
    assert_eq!(cluster.audience("b.org/admin"), "members of admins");
    assert_eq!(cluster.audience("a.org/admin"), "nobody");

    // a neighbour takes the host from the client, but is no reason to move or close anything
    let rules = cluster.rules();
    cluster.run(json!({"apps.blog": app("b.org/blog", &["writers"])}));
    assert_eq!(cluster.rules(), rules);
    cluster.run(json!({"apps.git": null}));
    assert_eq!(
        cluster.rules(),
        json!({"b.org/admin": {"groups": ["admins"]}})
    );
}

#[test]
fn move_that_admits_somebody_new_must_be_accepted() {
    let mut cluster = erp();
    let command = json!({"apps.erp.url": "https://b.org"});
    let refusal = cluster
        .try_run(command.clone())
        .expect_err("refuse the move");
    assert!(matches!(
        refusal,
        Error::Invalid {
            field: ACCEPT_GAINS_FIELD,
            ..
        }
    ));
    let said = refusal.to_string();
    assert!(
        said.contains("b.org/payroll") && said.contains("--accept-gains"),
        "{said}"
    );

    let report = cluster.clone().run_accepting_gains(command.clone());
    let gains: Vec<String> = report.gains.iter().map(ToString::to_string).collect();
    assert_eq!(gains, ["b.org/payroll"]);

    cluster.run(json!({"apps.payroll.url": "https://b.org/payroll"}));
    cluster.run(command);
    assert!(!cluster.admits("b.org/payroll", &["staff"]));
}

#[test]
fn move_opens_no_app_inside_the_new_url() {
    let mut cluster = erp();
    cluster.run(json!({
        "access.GET a.org": {"groups": ["admins"]},
        "apps.wiki": app("b.org", &["staff"]),
        "access.GET b.org": {},
    }));
    cluster.run(json!({"apps.erp": null}));
    assert_eq!(cluster.audience("a.org/payroll"), "nobody");

    let command = json!({"apps.wiki.url": "https://a.org"});
    cluster.assert_refuses(command.clone(), "somebody new to the app payroll");
    cluster.run_accepting_gains(command);
    assert!(cluster.admits("a.org/payroll", &["hr"]));
}

#[test]
fn client_loses_no_condition_by_a_move() {
    let mut cluster = Cluster::with(json!({
        "apps.portal": with(app("a.org", &["staff"]), json!({"factor": 2})),
        "apps.chat": {"callbacks": ["https://a.org/chat"], "groups": ["hr"]},
    }));
    cluster.assert_refuses(
        json!({"apps.chat.callbacks": ["https://b.org/chat"]}),
        "--accept-gains",
    );
}

#[test]
fn closed_rule_moves_unless_its_new_place_is_taken() {
    let mut cluster = erp();
    cluster.run(json!({"apps.payroll": null}));
    let closed = json!({"closed": true, "factor": 2});
    let command = json!({"apps.erp.url": "https://b.org"});

    let mut moved = cluster.clone();
    moved.run(command.clone());
    assert_eq!(moved.rules(), json!({"b.org/payroll": closed}));

    cluster.run(json!({"apps.pay": app("b.org/payroll", &["hr"])}));
    cluster.run(command);
    assert_eq!(cluster.rules(), json!({"a.org/payroll": closed}));
}

#[test]
fn rule_never_moves_into_another_app() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": app("a.org", &["staff"]),
        "access.a.org/pay/news": {"public": true},
        "apps.pay": app("b.org/pay", &["hr"]),
    }));
    cluster.assert_refuses(
        json!({"apps.wiki.url": "https://b.org"}),
        "is taken by another app",
    );
}

#[test]
fn rule_of_a_file_stays_behind() {
    let mut cluster = Cluster::default();
    let file = json!({"apps.wiki": app("a.org", &["staff"]), "access.a.org/admin": {"groups": ["admins"]}});
    cluster.apply(file).expect("apply the file");
    for (edit, reason) in [
        (
            json!({"apps.wiki.url": "https://b.org"}),
            "b.org/admin would be open",
        ),
        (
            json!({"apps.wiki": null, "apps.docs": app("b.org", &["staff"])}),
            "would stay behind",
        ),
    ] {
        let refusal = cluster.apply(edit).expect_err("refuse the file");
        assert!(refusal.to_string().contains(reason), "{refusal}");
    }
    let report = cluster
        .apply(json!({"apps.wiki": null}))
        .expect("apply the file");
    assert!(
        report.warnings[0].starts_with("the rule for a.org/admin stays"),
        "{report:?}"
    );
    assert_eq!(
        cluster.rules(),
        json!({"a.org/admin": {"groups": ["admins"]}})
    );
}

#[test]
fn closed_app_stays_closed_and_reports_its_gains() {
    let mut cluster = erp();
    cluster.run(
        json!({"access.a.org/payroll/news": {"public": true}, "apps.payroll.groups": ["staff"]}),
    );
    let lines = cluster.run(json!({"apps.payroll.closed": true}));
    assert!(
        lines[0].starts_with("a.org/payroll is now closed"),
        "{lines:?}"
    );
    cluster.undo().expect("undo the change");
    assert_eq!(cluster.audience("a.org/payroll/news"), "nobody");

    let lines = cluster.run(json!({"apps.payroll.groups": [], "apps.payroll.factor": null}));
    assert!(
        lines[0].starts_with("a.org/payroll is now open"),
        "{lines:?}"
    );
    cluster.run(json!({"apps.payroll": null}));
    assert_eq!(cluster.audience("a.org/payroll"), "nobody");
}

#[test]
fn closed_app_stays_closed_under_a_new_name() {
    let mut cluster = erp();
    cluster.run(json!({"apps.erp.closed": true}));
    let file = json!({
        "apps.erp": null,
        "apps.books": app("a.org", &["staff"]),
        "apps.wiki": app("b.org", &["staff"]),
    });
    let report = cluster.apply(file).expect("apply the file");
    let said = report.warnings.concat();
    assert!(said.contains("sojourn app open books"), "{said}");
    assert_eq!(cluster.audience("a.org"), "nobody");
    assert!(cluster.admits("b.org", &["staff"]));
    assert!(cluster.admits("a.org/payroll", &["hr"]));
}

#[test]
fn reverted_deletion_from_a_file_lifts_no_restriction() {
    let mut cluster = Cluster::default();
    let file = json!({"apps.wiki": app("a.org", &["staff"])});
    cluster.apply(file.clone()).expect("apply the file");
    cluster.run(json!({
        "access.a.org/admin": {"groups": ["admins"]},
        "access.PUT a.org": {"groups": ["writers"]},
        "access.a.org/news": {"groups": ["staff", "temps"]},
    }));
    let deletion = json!({"apps.wiki": null});
    cluster.apply(deletion).expect("delete the app");
    cluster.apply(file).expect("revert the file");
    assert_eq!(
        cluster.rules(),
        json!({"a.org/admin": {"closed": true}, "PUT a.org": {"closed": true}})
    );
    assert!(!cluster.admits("a.org/admin", &["staff"]));
    assert!(cluster.admits("a.org/news", &["staff"]));
}

#[test]
fn rule_that_a_closed_app_leaves_does_not_reopen() {
    let mut cluster = Cluster::with(json!({
        "apps.git": {"callbacks": ["https://a.org/back"], "groups": ["staff"]},
        "access.a.org/raw": {"public": true},
    }));
    cluster.run(json!({"apps.git.closed": true}));
    let neighbour = json!({"apps.blog": app("a.org/blog", &["writers"])});
    cluster.assert_refuses(neighbour.clone(), "sojourn app open git");
    cluster.run(json!({"access.a.org/raw": null}));
    cluster.run(neighbour);
    assert_eq!(cluster.audience("a.org/raw"), "nobody");

    let mut cluster = erp();
    let file = json!({"access.a.org/payroll/news": {"public": true}});
    cluster.apply(file).expect("apply the file");
    cluster.run(json!({"apps.payroll.closed": true}));
    cluster.assert_refuses(json!({"apps.payroll": null}), "sojourn app open payroll");
}

#[test]
#[ignore = "is slow (.ci/run)"]
fn thousands_of_apps_move_and_end_at_once() {
    let mut file = Map::new();
    let mut moves = Map::new();
    let mut removals = Map::new();
    for number in 0..1_000 {
        let key = format!("apps.app{number}");
        file.insert(key.clone(), app(&format!("a.org/{number}"), &["staff"]));
        moves.insert(
            format!("{key}.url"),
            json!(format!("https://b.org/{number}")),
        );
        removals.insert(key, Json::Null);
        for page in 0..10 {
            file.insert(
                format!("access.a.org/{number}/{page}"),
                json!({"groups": ["hr"]}),
            );
        }
    }
    let mut cluster = Cluster::with(file.into());
    cluster.run(moves.into());
    assert_eq!(cluster.audience("b.org/999/9"), "members of hr");
    cluster.run(removals.into());
    assert_eq!(cluster.rules(), json!({}));
}
