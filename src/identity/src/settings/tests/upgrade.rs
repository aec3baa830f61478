//! Upgrades: new settings wait, the first settings take over stored apps, and old entries wait for their conversion.

use std::collections::BTreeSet;
use std::sync::Arc;

use serde_json::{Value as Json, json};
use sojourn_base::config::{Member, SettingValues, Target, ViaNodes};
use sojourn_store::decide::{CompareAndSet, Op};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, codec, format};

use super::found_and_follow;
use crate::actor::Actor;
use crate::settings_store::record::{ChangeWay, RecordedValue, SettingsRevision, Slot};
use crate::settings_store::{SettingsRecord, StoredValue, settings_key, to_record};
use crate::test_log::InMemoryLog;
use crate::{Conversion, Identity, OldSettings};

const REMOVED_APP: &str = r#"remnants."shop@b.org""#;

fn parse(json: &Json) -> SettingValues {
    let mut values = SettingValues::default();
    for (key, value) in json.as_object().expect("read the settings") {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    values
}

async fn set(identity: &Identity, change: Json) -> Result<(), String> {
    let edit = parse(&change).into();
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
    let apps = parse(&shop).to_apps();
    let record = to_record(&apps[0], 0).expect("make the record");
    let stored = log.submit(Op::CompareAndSet(CompareAndSet {
        key: Key::app("shop"),
        expected: None,
        value: Some(record.encode().into()),
    }));
    stored.await.expect("store the record");

    let title = json!({"apps.shop.title": "Shop"});
    let checked = identity.settings.found_converted(true).await;
    checked.expect("check the configuration");
    let refusal = set(&identity, title.clone()).await;
    let refusal = refusal.expect_err("refuse the change");
    assert!(refusal.contains("`sojourn cluster upgrade`"), "{refusal}");

    log.set_format(format::NEWEST);
    let founded = identity.settings.found_converted(false).await;
    founded.expect("found the settings");
    set(&identity, title).await.expect("change the app");
    let stored = identity.settings_store.stored_settings();
    let shop = stored.entries().app("shop").expect("find the app");
    assert_eq!(shop.connection.prefixes, apps[0].connection.prefixes);
    assert_eq!(shop.connection.secrets, apps[0].connection.secrets);
}

/// Gives the wiki a group for each removed app, so that the result shows what was read.
fn name_groups(old: &OldSettings) -> SettingValues {
    let mut values = old.values.clone();
    let names = old.removed_apps.iter().map(|app| app.name.as_str());
    values.set(&Member::AppGroups.of("wiki"), names.collect::<Json>());
    values
}

/// A record of the last release, whose wiki has no groups.
fn old_record() -> SettingsRecord {
    let mut record = SettingsRecord {
        revision: 7,
        ..SettingsRecord::default()
    };
    for (key, json) in [
        ("apps.wiki", "{}"),
        ("apps.wiki.url", r#""https://a.org""#),
        (REMOVED_APP, "{}"),
    ] {
        let value = Some(StoredValue::Json(json.to_owned()));
        record
            .slots
            .insert(key.to_owned(), Slot { revision: 7, value });
    }
    record
}

/// A node that has not upgraded its cluster yet, with this record.
async fn start_with(record: &SettingsRecord) -> (Identity, Arc<InMemoryLog>) {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::PREVIOUS);
    identity
        .settings_store
        .conversion
        .get_or_init(|| Conversion {
            convert: name_groups,
            list_copies: |_, _| BTreeSet::new(),
            has_old_data: Box::new(|| true),
        });
    let written = log.submit(Op::CompareAndSet(CompareAndSet {
        key: settings_key(),
        expected: None,
        value: Some(codec::encode(record).into()),
    }));
    written.await.expect("store the record");
    identity.settings.follow_settings();
    (identity, log)
}

#[tokio::test]
async fn undo_takes_no_entry_back_across_the_upgrade() {
    let mut record = old_record();
    let url = |host: &str| Some(StoredValue::Json(format!(r#""https://{host}""#)));
    record.remember(SettingsRevision {
        revision: 7,
        at: 0,
        way: ChangeWay::from(Actor::Operator),
        by: String::new(),
        values: vec![RecordedValue {
            key: "apps.wiki.url".to_owned(),
            before: url("c.org"),
            after: url("a.org"),
        }],
        via_nodes_before: ViaNodes::default(),
    });
    let (identity, log) = start_with(&record).await;
    let undo = |revision: Option<u64>| identity.settings.undo_settings(Actor::Operator, revision);
    let renamed = set(&identity, json!({"apps.wiki.title": "Wiki"})).await;
    renamed.expect("change a single value");
    let early = undo(Some(7)).await.expect_err("refuse the undo");

    log.set_format(format::NEWEST);
    let stored = identity.settings.store_converted().await;
    stored.expect("store the entries");
    let late = undo(Some(7)).await.expect_err("refuse the undo");
    for refusal in [early, late] {
        assert!(
            refusal.to_string().contains("cannot be undone"),
            "{refusal}"
        );
    }

    let converted = identity.settings_store.stored_settings();
    undo(None).await.expect("undo the single value");
    let revoked = set(&identity, json!({"apps.wiki.groups": ["ops"]})).await;
    revoked.expect("change the groups");
    undo(None).await.expect("undo the new change");
    let undone = identity.settings_store.stored_settings();
    let differences = undone.values.differences(&converted.values);
    assert_eq!(differences, [Member::AppTitle.of("wiki")]);
}

#[tokio::test]
async fn old_entries_stay_until_their_conversion_is_stored() {
    let (identity, log) = start_with(&old_record()).await;
    let store = &identity.settings_store;
    let wiki = Target::parse("a.org").expect("parse the host");
    let audience = identity.config.entries().rule_on_target(&wiki).audience();
    assert_eq!(audience.to_view().groups, [["shop@b.org"]]);

    let revocation = json!({"apps.wiki.groups": ["ops"]});
    let refusal = set(&identity, revocation.clone()).await;
    let refusal = refusal.expect_err("refuse the change");
    assert!(refusal.contains("`sojourn cluster upgrade`"), "{refusal}");
    let found = identity.settings.find_disagreements(None);
    for hint in [found.hint_for_waiting(), found.hint_for_drift()] {
        assert!(hint.contains("`sojourn cluster upgrade`"), "{hint}");
    }
    let renamed = set(&identity, json!({"apps.wiki.title": "Wiki"})).await;
    renamed.expect("change a single value");
    assert!(identity.settings.store_converted().await.is_err());
    let mut slots = store.stored_settings().record.slots.clone();
    slots.retain(|key, _| key.starts_with("apps.") || key == REMOVED_APP);
    slots.remove("apps.wiki.title");
    assert!(slots == old_record().slots);

    log.set_format(format::NEWEST);
    let before = store.stored_settings();
    for _ in 0..2 {
        let stored = identity.settings.store_converted().await;
        stored.expect("store the entries");
    }
    let after = store.stored_settings();
    assert_eq!(after.values.differences(&before.values), []);
    assert_eq!(after.entries_since(), before.record.revision + 1);
    assert_eq!(after.record.revision, after.entries_since());
    assert!(!after.record.slots.contains_key(REMOVED_APP));
    set(&identity, revocation).await.expect("change the groups");
}
