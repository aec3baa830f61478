//! Upgrades: new settings wait, the first settings take over stored apps, and files survive restated access.

use serde_json::{Value as Json, json};
use sojourn_base::config::{Member, OwnValues, SettingValues, ValueKey};
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, format};

use super::found_and_follow;
use super::invariants::values;
use crate::Identity;
use crate::actor::Actor;
use crate::settings::merge::{Merge, merge};
use crate::settings::{LastStart, StoredAccess};
use crate::settings_store::to_record;

async fn set(identity: &Identity, change: Json) -> Result<(), String> {
    let edit = values(&[change]).into();
    let changed = identity.settings.change_settings(Actor::Operator, edit);
    changed.await.map(drop).map_err(|error| error.to_string())
}

#[tokio::test]
async fn new_setting_waits_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::PREVIOUS);
    found_and_follow(&identity).await;
    let directory = json!({"providers.corp": {
        "kind": "ldap",
        "urls": ["ldaps://localhost"],
        "base_dn": "dc=example,dc=com",
        "bind_dn": "cn=sojourn,dc=example,dc=com",
        "bind_password": "vK3mQ8xT5rW2nZ7c",
        "allow_unseen_password_changes": true,
    }});
    let refusal = set(&identity, directory.clone()).await;
    let refusal = refusal.expect_err("refuse the setting");
    assert!(refusal.contains("runs the new version"), "{refusal}");
    log.set_format(format::NEWEST);
    set(&identity, directory).await.expect("add the directory");
}

#[tokio::test]
async fn first_settings_take_over_stored_apps() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::PREVIOUS);
    let shop = json!({"apps.shop": {"prefixes": ["shop:"], "secret": "s".repeat(40)}});
    let apps = values(&[shop]).to_apps();
    let record = to_record(&apps[0], 0).expect("make the record");
    let stored = log.submit(Op::CompareAndSet(CompareAndSet {
        key: Key::app("shop"),
        expected: None,
        value: Some(record.encode().into()),
    }));
    stored.await.expect("store the record");

    let title = json!({"apps.shop.title": "Shop"});
    let checked = identity.settings.check_founding().await;
    checked.expect("check the configuration");
    let refusal = set(&identity, title.clone()).await;
    let refusal = refusal.expect_err("refuse the change");
    assert!(refusal.contains("`sojourn cluster upgrade`"), "{refusal}");

    log.set_format(format::NEWEST);
    found_and_follow(&identity).await;
    set(&identity, title).await.expect("change the app");
    let stored = identity.settings_store.stored_settings();
    let shop = stored.table().app("shop").expect("find the app");
    assert_eq!(shop.connection.prefixes, apps[0].connection.prefixes);
    assert_eq!(shop.connection.secrets, apps[0].connection.secrets);
}

fn with_rule(groups: &[&str]) -> Json {
    json!({"apps.wiki": {"url": "https://a.org"}, "access.a.org": {"groups": groups}})
}

fn with_groups(groups: &[&str]) -> Json {
    json!({"apps.wiki": {"url": "https://a.org", "groups": groups}})
}

fn start(identity: &Identity, file: Json, last: Option<&LastStart>) -> Merge {
    let mut own = OwnValues::default();
    own.values.extend(&values(&[file]));
    let stored = identity.settings_store.stored_settings();
    let mut merged = merge(&own, last, (&*stored).into());
    merged.start.revision = stored.record.revision;
    merged
}

/// A cluster with a rule for the wiki's host, and the record of a start with `file` that remembers only that rule.
async fn start_old_node(groups: &[&str], file: Json) -> (Identity, LastStart) {
    let (identity, _) = Identity::with_in_memory_log();
    found_and_follow(&identity).await;
    let added = set(&identity, with_rule(groups)).await;
    added.expect("add the wiki");
    let mut last = start(&identity, file, None).start;
    last.digests.remove("apps.wiki.groups");
    (identity, last)
}

fn give_staff_to_wiki(stored: &StoredAccess<'_>) -> SettingValues {
    let mut restated = stored
        .values
        .select(|key| !matches!(key, ValueKey::Rule(_)));
    restated.apply(&values(&[with_groups(&["staff"])]));
    restated
}

/// Returns whether the wiki has its own groups afterwards.
async fn restate(identity: &Identity) -> bool {
    let restated = identity.settings.restate_access(give_staff_to_wiki).await;
    restated.expect("restate the access");
    let stored = identity.settings_store.stored_settings();
    stored.values.contains(&Member::AppGroups.of("wiki"))
}

#[tokio::test]
async fn restated_access_conflicts_with_no_file() {
    for file in [with_rule, with_groups] {
        let (identity, last) = start_old_node(&["staff"], file(&["staff"])).await;
        assert!(restate(&identity).await);
        for last in [None, Some(&last)] {
            assert!(start(&identity, file(&["staff"]), last).held.is_empty());
        }
        let edited = start(&identity, file(&["ops"]), Some(&last));
        assert!(edited.held.is_empty() && !edited.change.is_empty());
    }
}

#[tokio::test]
async fn unchanged_file_restores_no_revoked_group() {
    let groups = ["staff", "temps"];
    for file in [with_rule, with_groups] {
        let (identity, last) = start_old_node(&groups, file(&groups)).await;
        let revoked = set(&identity, with_rule(&["staff"])).await;
        revoked.expect("revoke the group");
        assert!(restate(&identity).await);
        let merged = start(&identity, file(&groups), Some(&last));
        assert!(merged.held.is_empty() && merged.change.is_empty());
    }
}

#[tokio::test]
async fn restating_stores_no_other_access() {
    let (identity, _) = start_old_node(&["ops"], json!({})).await;
    assert!(!restate(&identity).await);
}
