//! The rights of a backend: which apps get them, and that the groups they assign open nothing else.

use serde_json::{Value, json};
use sojourn_base::config::SettingValues;

use crate::Identity;
use crate::actor::Actor;
use crate::settings::SettingsEdit;

/// Changes these settings, and returns the warnings or the refusal as text.
///
/// It accepts gains, which must not lift any of these refusals.
async fn change(identity: &Identity, entries: &Value) -> Result<String, String> {
    let mut values = SettingValues::default();
    for (key, value) in entries.as_object().expect("read the entries") {
        let key = key.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
    }
    let edit = SettingsEdit {
        accepts_gains: true,
        ..values.into()
    };
    let changed = identity
        .settings
        .change_settings(Actor::Operator, edit)
        .await;
    changed
        .map(|it| it.warnings.concat())
        .map_err(|error| error.to_string())
}

async fn with_shop() -> Identity {
    let (identity, _) = Identity::with_in_memory_log();
    identity
        .settings
        .found_settings()
        .await
        .expect("store the settings");
    let shop = json!({"apps.shop": {"url": "https://shop.example.com", "groups": ["pro"]}});
    change(&identity, &shop).await.expect("add the shop");
    identity
}

fn grant() -> Value {
    json!({"apps.shop.users": "manage", "apps.shop.user_groups": ["pro"], "apps.shop.secret": "s".repeat(40)})
}

#[tokio::test]
async fn assigned_groups_open_nothing_else() {
    for other in [
        json!({"access.wiki.example.com": {"groups": ["pro", "staff"]}}),
        json!({"access.*.example.org": {"groups": ["pro"]}}),
        json!({"apps.wiki": {"url": "https://wiki.example.com", "groups": ["pro"]}}),
        json!({"apps.blog": {"url": "https://shop.example.com/blog", "groups": ["pro"]}}),
        json!({"apps.twin": {"url": "https://shop.example.com:8443", "groups": []}}),
        json!({"apps.spa": {"callbacks": ["https://shop.example.com/in"], "public": true, "groups": ["pro"]}}),
        json!({"apps.cli": {"device": true, "native": true, "groups": ["pro"]}}),
    ] {
        for [first, second] in [[grant(), other.clone()], [other.clone(), grant()]] {
            let identity = with_shop().await;
            change(&identity, &first).await.expect("make one change");
            let result = change(&identity, &second).await;
            assert!(
                result
                    .as_ref()
                    .is_err_and(|it| it.contains("could assign the group pro")),
                "{first}, {second}: {result:?}"
            );
        }
    }
}

#[tokio::test]
async fn assigned_groups_open_own_pages() {
    let identity = with_shop().await;
    assert!(change(&identity, &grant()).await.is_ok());
    let help = json!({"apps.help": {"url": "https://shop.example.com/help", "groups": ["staff"]}});
    let warnings = change(&identity, &help).await.expect("add a neighbour");
    assert!(warnings.contains("header or claim: help"), "{warnings}");
    let rule = json!({"access.wiki.example.com": {"groups": ["staff"]}});
    let warnings = change(&identity, &rule).await.expect("add a rule");
    assert!(warnings.contains("claim: wiki.example.com"), "{warnings}");
    for own in [
        json!({"access.shop.example.com/plus": {"groups": ["pro"]}}),
        json!({"access.shop.example.com/plus": null}),
        json!({"apps.shop.url": "https://store.example.com"}),
        json!({"apps.shop.callbacks": ["https://store.example.com/in"]}),
    ] {
        let warnings = change(&identity, &own).await.expect("change the shop");
        assert!(!warnings.contains("header or claim"), "{own}: {warnings}");
    }
}

#[tokio::test]
async fn rights_need_a_secret() {
    let (identity, _) = Identity::with_in_memory_log();
    identity
        .settings
        .found_settings()
        .await
        .expect("store the settings");
    for (app, reason) in [
        (
            json!({"device": true, "public": true, "users": "read"}),
            "no secret",
        ),
        (
            json!({"device": true, "native": true, "own_form": true}),
            "no secret",
        ),
        (json!({"user_groups": ["pro"]}), "needs users"),
        (
            json!({"users": "manage", "user_groups": ["corp:staff"], "secret": "s".repeat(40)}),
            "identity providers",
        ),
    ] {
        let refusal = change(&identity, &json!({"apps.cli": app}))
            .await
            .expect_err("refuse it");
        assert!(refusal.contains(reason), "{refusal}");
    }
}
