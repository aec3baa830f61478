//! Copies: what a change of its source does to an entry that an upgrade has copied.

use serde_json::json;
use sojourn_base::config::{Target, Who};

use super::cluster::{Cluster, app};
use crate::CopiedPermit;

fn note_copy(cluster: &mut Cluster, entry: &str, source: &str, who: Who) {
    cluster.copies.insert(CopiedPermit {
        entry: entry.parse().expect("parse the key"),
        source: Target::parse(source).expect("parse the target"),
        who,
    });
}

/// The app `grades` has copied both groups of the app around it.
fn school() -> Cluster {
    let mut cluster = Cluster::with(json!({
        "apps.site": app("a.org", &["staff", "temps"]),
        "apps.grades": app("a.org/grades", &["staff", "temps"]),
    }));
    for group in ["staff", "temps"] {
        note_copy(
            &mut cluster,
            "apps.grades",
            "a.org",
            Who::Member(group.to_owned()),
        );
    }
    cluster
}

#[test]
fn revocation_reaches_a_copy_after_its_source_was_public() {
    let mut cluster = school();
    cluster.run(json!({"apps.site.groups": null, "access.a.org": {"public": true}}));
    assert_eq!(
        cluster.audience("a.org/grades"),
        "members of staff or temps"
    );
    cluster.run(json!({"apps.site.groups": ["staff"], "access.a.org": null}));
    assert_eq!(cluster.audience("a.org/grades"), "members of staff");
}

#[test]
fn copy_follows_a_renamed_source() {
    let mut cluster = school();
    let renamed = json!({"apps.site": null, "apps.portal": app("a.org", &["staff", "temps"])});
    cluster.apply(renamed).expect("rename the app");
    assert_eq!(
        cluster.audience("a.org/grades"),
        "members of staff or temps"
    );
    cluster.run(json!({"apps.portal.groups": ["staff"]}));
    assert_eq!(cluster.audience("a.org/grades"), "members of staff");
}

#[test]
fn copy_follows_a_moved_source() {
    let mut cluster = school();
    cluster.run_accepting_gains(json!({"apps.site.url": "https://b.org"}));
    assert_eq!(
        cluster.audience("a.org/grades"),
        "members of staff or temps"
    );
    cluster.run(json!({"apps.site.groups": ["staff"]}));
    assert_eq!(cluster.audience("a.org/grades"), "members of staff");
}

#[test]
fn group_that_is_written_anew_is_no_copy() {
    let mut cluster = school();
    cluster.run(json!({"apps.site.groups": ["staff"]}));
    cluster.run(json!({"apps.grades.groups": ["staff", "temps"]}));
    cluster.run(json!({"apps.site.groups": ["hr"]}));
    assert_eq!(cluster.audience("a.org/grades"), "members of temps");
}

#[test]
fn public_copy_is_removed_with_its_source() {
    let mut cluster = Cluster::with(json!({
        "apps.wiki": app("wiki.a.org", &["staff"]),
        "access.*.a.org/static": {"public": true},
        "access.wiki.a.org/static": {"public": true},
    }));
    note_copy(
        &mut cluster,
        "access.wiki.a.org/static",
        "*.a.org/static",
        Who::Anyone,
    );
    cluster.run(json!({"access.*.a.org/static": null}));
    assert_eq!(cluster.rules(), json!({}));
    assert_eq!(cluster.audience("wiki.a.org/static"), "members of staff");
}

#[test]
fn copy_keeps_its_networks_when_its_last_client_goes() {
    let mut cluster = Cluster::with(json!({
        "apps.ci": {"machine": true},
        "apps.site": {"url": "https://a.org", "groups": ["temps"], "clients": ["ci"]},
        "apps.grades": {"url": "https://a.org/grades", "groups": ["temps"], "clients": ["ci"], "networks": ["10.0.0.0/8"]},
        "access.a.org/grades/admin": {"groups": ["ops"]},
    }));
    for who in [
        Who::Member("temps".to_owned()),
        Who::Client("ci".to_owned()),
    ] {
        note_copy(&mut cluster, "apps.grades", "a.org", who);
    }
    let before = cluster.audience("a.org/grades/admin");
    cluster.run(json!({"apps.site.groups": ["staff"]}));
    cluster.run(json!({"apps.site.clients": null}));
    assert_eq!(cluster.audience("a.org/grades/admin"), before);
}

#[test]
fn copied_rule_keeps_its_networks_without_clients() {
    let mut cluster = Cluster::with(json!({
        "apps.ci": {"machine": true},
        "access.a.org": {"clients_only": true, "clients": ["ci"]},
        "access.a.org/api": {"clients_only": true, "clients": ["ci"], "networks": ["10.0.0.0/8"]},
        "access.a.org/api/reports": {"groups": ["ops"]},
    }));
    let ci = Who::Client("ci".to_owned());
    note_copy(&mut cluster, "access.a.org/api", "a.org", ci);
    cluster.run(json!({"access.a.org": {"clients_only": true}}));
    assert_eq!(cluster.audience("a.org/api"), "nobody");
    assert_eq!(cluster.conditions("a.org/api/reports"), ["networks"]);
}
