//! Old files: what the apps and rules of a configuration file do to the data and the backups of earlier releases.

use std::fs::{self, File};
use std::process::Command;

use sojourn_store::state::format::PREVIOUS;

use super::GoldenData;
use crate::fixtures::settings::{status, value};
use crate::harness::eventually;

/// The golden data has this rule.
const HEALTH: &str = "[[access]]\nhost = '*.filed.example.net'\npath = '/health'\npublic = true\n";
const FILED: &str = "[apps.filed]\nurl = 'https://app.filed.example.net'\ngroups = ['crew-log']\n";

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn file_owns_its_entries_once_the_upgrade_is_complete() {
    let mut node = GoldenData::read(PREVIOUS).unpack_directory();
    fs::remove_file(node.data().join("last-start.json")).expect("remove the last start");
    node.write_file("sojourn.toml", HEALTH);
    node.open().await;
    node.upgrade().await;
    let unset = [
        "settings",
        "unset",
        "access.*.filed.example.net/health",
        "--dry-run",
    ];
    eventually("the file owns its rule", async || {
        node.run_with(&unset, "")
            .await
            .err
            .contains("edit the file")
    })
    .await;
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn upgrade_names_a_revocation_that_only_the_file_has() {
    let mut node = GoldenData::read(PREVIOUS).unpack_directory();
    fs::remove_file(node.data().join("last-start.json")).expect("remove the last start");
    node.write_file("sojourn.toml", FILED);
    node.open().await;
    node.upgrade().await;
    node.restart().await;
    eventually("the status names the revocation", async || {
        status(&node).await.contains("admits fewer people")
    })
    .await;
    assert_ne!(value(&node, "apps.filed.groups").await[0], "crew-log");
    let refusal = node.refused(&["settings", "apply", "sojourn.toml"]).await;
    assert!(
        refusal.contains(r#"groups = ["crew-snapshot"]"#),
        "{refusal}"
    );
    node.done(&["settings", "apply", "sojourn.toml", "--accept-gains"])
        .await;
    assert_eq!(value(&node, "apps.filed.groups").await[0], "crew-log");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn revocation_reaches_copies_in_the_first_settings() {
    // this cluster has no stored settings, so the upgrade takes them from the file
    let mut node = GoldenData::read(4).unpack_directory();
    let wildcard = "[[access]]\nhost = '*.filed.example.net'\ngroups = ['crew-log']\n";
    let inheriting = "[apps.filed]\nurl = 'https://app.filed.example.net'\n";
    node.write_file("sojourn.toml", format!("{inheriting}{wildcard}{HEALTH}"));
    node.open().await;
    node.upgrade().await;
    let copy = "access.app.filed.example.net/health";
    assert_eq!(value(&node, copy).await["public"], true);

    let restricted = HEALTH.replace("public = true", "groups = ['crew-log']");
    node.write_file("other.toml", restricted);
    node.done(&["settings", "apply", "other.toml"]).await;
    let rule = value(&node, copy).await;
    assert!(rule.is_null(), "{rule}");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn entries_that_leave_an_invalid_file_are_removed() {
    // the record of the last start has only the first of these
    let deleted = [
        "access.*.filed.example.net/health",
        "access.strict.example.net/api",
    ];
    let inheriting = "[[access]]\nhost = 'strict.example.net'\npath = '/api'\ninherit = true\n";
    for replaces in [false, true] {
        let mut node = GoldenData::read(PREVIOUS).unpack_directory();
        node.write_file(
            "sojourn.toml",
            format!("branding.name = 'Acme'\n{FILED}{inheriting}"),
        );
        node.open().await;
        node.upgrade().await;
        node.write_file("sojourn.toml", format!("branding.name = 'Acme'\n{FILED}"));
        let apply = ["settings", "apply", "sojourn.toml", "--accept-gains"];
        if replaces {
            node.done(&[&apply[..], &["--replace", "--yes"]].concat())
                .await;
        } else {
            node.done(&apply).await;
            node.restart().await;
        }
        for key in deleted {
            let rule = value(&node, key).await;
            assert!(rule.is_null() || rule["closed"] == true, "{key}: {rule}");
        }
    }
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn old_backup_needs_a_choice_and_is_upgraded_for_the_file() {
    let golden = GoldenData::read(PREVIOUS);
    let mut node = golden.new_node();
    let backup = File::create(node.data().with_file_name("backup")).expect("create the backup");
    let mut gzip = Command::new("gzip");
    gzip.arg("-dc")
        .arg(golden.data_folder.join("backup.gz"))
        .stdout(backup);
    assert!(gzip.status().expect("run gzip").success());
    node.write_file("sojourn.toml", FILED);
    let refusal = node.refused(&["restore", "backup"]).await;
    assert!(refusal.contains("--access file"), "{refusal}");
    node.done(&["restore", "backup", "--access", "file"]).await;
    node.open().await;
    assert_eq!(value(&node, "apps.filed.groups").await[0], "crew-log");
}
