//! Before the upgrade, the stored settings stay readable for the previous release.

use serde_json::json;
use sojourn_base::config::{Member, SettingValues};
use sojourn_store::state::format;

use crate::Identity;
use crate::actor::Actor;

/// Writes settings in this format, and returns whether `prior_members` and `has_had_redis_app` were stored.
async fn write_in_format(number: u32) -> [bool; 2] {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(number);
    identity
        .settings
        .found_settings()
        .await
        .expect("store the settings");
    let written = identity
        .settings_store
        .write_settings(Actor::Operator, |_, draft| {
            let member = ("staff".to_owned(), "ada@example.com".to_owned());
            draft.record.prior_members.insert(member);
            draft.record.has_had_redis_app = true;
            Ok(())
        });
    written.await.expect("write the settings");
    let record = &identity.settings_store.stored_settings().record;
    [!record.prior_members.is_empty(), record.has_had_redis_app]
}

#[tokio::test]
async fn new_fields_wait_for_the_upgrade() {
    assert_eq!(write_in_format(format::SETTINGS).await, [false, false]);
    assert_eq!(write_in_format(format::APP_RULES).await, [true, true]);
}

#[tokio::test]
async fn authors_of_member_lists_wait_for_the_upgrade() {
    for (number, count) in [(format::APP_RULES, 0), (format::MEMBER_AUTHORS, 1)] {
        let (identity, log) = Identity::with_in_memory_log();
        log.set_format(number);
        let store = &identity.settings_store;
        let written = store.write_settings(Actor::Operator, |_, draft| {
            let members = vec!["ada@example.com".to_owned()];
            let key = Member::GroupMembers.of("staff");
            draft.values.apply(&SettingValues::single(key, members));
            Ok(())
        });
        written.await.expect("write the settings");
        let record = &store.stored_settings().record;
        assert_eq!(record.pending_members.len(), 1);
        assert_eq!(record.member_authors.len(), count);
    }
}

#[tokio::test]
async fn webhooks_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    for (number, count) in [(format::OWN_APP - 1, 0), (format::OWN_APP, 1)] {
        log.set_format(number);
        let store = &identity.settings_store;
        let written = store.write_settings(Actor::Operator, |_, draft| {
            let key = Member::AppWebhook.of("shop");
            draft.values.set(&key, "https://shop.example.com/hook");
            Ok(())
        });
        assert_eq!(usize::from(written.await.is_ok()), count);
        let backlogs = log.state().generation().users.backlogs();
        assert_eq!(backlogs.expect("read the backlogs").len(), count);
    }
}

#[tokio::test]
async fn options_of_rules_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    let tables = [
        json!({"factor": 2}),
        json!({"max_age": "5m"}),
        json!({"networks": ["10.0.0.0/8"]}),
        json!({"public_networks": ["10.0.0.0/8"]}),
        json!({"keys": true}),
        json!({"passes": true}),
        json!({"agents": true}),
        json!({"sign": true}),
    ];
    log.set_format(format::SETTINGS);
    identity
        .settings
        .found_settings()
        .await
        .expect("store the settings");
    for number in [format::SETTINGS, format::CONDITIONS] {
        log.set_format(number);
        for table in &tables {
            let mut values = SettingValues::default();
            let key = "access.a.example.com".parse().expect("parse the key");
            values.enter(key, table.clone()).expect("enter the rule");
            let change = identity
                .settings
                .change_settings(Actor::Operator, values.into());
            assert_eq!(
                change.await.is_ok(),
                number == format::CONDITIONS,
                "{table}"
            );
        }
    }
}

#[tokio::test]
async fn device_tokens_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::OWN_APP - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    for number in [format::OWN_APP - 1, format::OWN_APP] {
        log.set_format(number);
        let mut values = SettingValues::default();
        let key = "access.a.example.com".parse().expect("parse the key");
        values
            .enter(key, json!({"device_tokens": true}))
            .expect("enter the rule");
        let change = settings.change_settings(Actor::Operator, values.into());
        assert_eq!(change.await.is_ok(), number == format::OWN_APP);
    }
}

#[tokio::test]
async fn machines_and_devices_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::MACHINES - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    let changes = [
        (
            "apps.billing",
            json!({"machine": true, "secret": "0123456789abcdefghij"}),
        ),
        ("apps.deploy", json!({"device": true, "native": true})),
        ("access.a.example.com", json!({"clients_only": true})),
        ("access.b.example.com", json!({"clients": ["billing"]})),
    ];
    for is_upgraded in [false, true] {
        log.set_format(format::MACHINES - u32::from(!is_upgraded));
        for (key, value) in changes.clone() {
            let mut values = SettingValues::default();
            values
                .enter(key.parse().expect("parse the key"), value)
                .expect("enter the value");
            let change = settings
                .change_settings(Actor::Operator, values.into())
                .await;
            assert_eq!(change.is_ok(), is_upgraded, "{key}: {change:?}");
        }
        let metadata = identity.oauth.openid_configuration().to_string();
        for word in ["device", "client_credentials"] {
            assert_eq!(metadata.contains(word), is_upgraded, "{word}");
        }
    }
}

#[tokio::test]
async fn upstreams_and_acme_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::UPSTREAMS - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    let app = json!({"url": "https://wiki.example.com", "upstream": "http://10.0.0.5"});
    let changes = [
        ("apps.wiki", app),
        ("acme.accept_terms", json!(true)),
        ("acme.email", json!("ops@example.com")),
        ("acme.directory", json!("https://ca.example.com/dir")),
    ];
    for is_upgraded in [false, true] {
        log.set_format(format::UPSTREAMS - u32::from(!is_upgraded));
        for (key, value) in changes.clone() {
            let mut values = SettingValues::default();
            let parsed = key.parse().expect("parse the key");
            values.enter(parsed, value).expect("enter the value");
            let change = settings.change_settings(Actor::Operator, values.into());
            match change.await {
                Ok(_) => assert!(is_upgraded, "{key}"),
                Err(error) => {
                    let is_gate = error
                        .to_string()
                        .contains("every node runs the new version");
                    assert!(is_gate && !is_upgraded, "{key}: {error}");
                }
            }
        }
        // an older command cannot read an unknown key
        let shown = settings.show_settings().await.expect("show the settings");
        let mut keys = shown.values.iter().map(|it| it.key.to_string());
        assert_eq!(keys.any(|key| key.starts_with("acme.")), is_upgraded);
    }
}

#[tokio::test]
async fn edge_stale_reads_wait_for_the_upgrade() {
    assert_waits_for(format::SITES, "cluster.edge_stale_reads", json!("72h")).await;
}

#[tokio::test]
async fn alert_settings_wait_for_the_upgrade() {
    assert_waits_for(format::ALERTS, "alerts.enabled", json!(false)).await;
}

#[tokio::test]
async fn agent_and_language_settings_wait_for_the_upgrade() {
    assert_waits_for(format::AGENTS, "agents.documents", json!(false)).await;
    assert_waits_for(format::LANGUAGES, "languages.default", json!("de")).await;
}

async fn assert_waits_for(step: u32, name: &str, value: serde_json::Value) {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(step - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    for is_upgraded in [false, true] {
        log.set_format(step - u32::from(!is_upgraded));
        let mut values = SettingValues::default();
        let key = name.parse().expect("parse the key");
        values.enter(key, value.clone()).expect("enter the value");
        let change = settings.change_settings(Actor::Operator, values.into());
        assert_eq!(change.await.is_ok(), is_upgraded);
        let shown = settings.show_settings().await.expect("show the settings");
        let mut keys = shown.values.iter().map(|it| it.key.to_string());
        assert_eq!(keys.any(|key| key == name), is_upgraded);
    }
}

#[tokio::test]
async fn status_names_a_copy_that_misses_mfa() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::OWN_ACCESS - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    let set = async |key: &str, value: serde_json::Value| {
        let mut values = SettingValues::default();
        values
            .enter(key.parse().expect("parse the key"), value)
            .expect("enter the value");
        settings
            .change_settings(Actor::Operator, values.into())
            .await
    };
    set(
        "apps.wiki",
        json!({"url": "https://a.x.org", "groups": ["staff"]}),
    )
    .await
    .expect("add the app");
    set("access.*.x.org", json!({"factor": 2}))
        .await
        .expect("require MFA");
    assert!(set("apps.wiki.factor", json!(2)).await.is_err());
    log.set_format(format::OWN_ACCESS);
    let rule = json!({"groups": ["staff"], "inherit": true});
    let note = format!(
        "a.x.org is more open than *.x.org (`sojourn settings set 'access.a.x.org={rule}'`)"
    );
    assert_eq!(settings.find_disagreements(None).old_copies, [note]);
    set("access.a.x.org", rule).await.expect("follow the note");
    assert!(settings.find_disagreements(None).old_copies.is_empty());
    assert!(
        settings
            .show_app("wiki")
            .await
            .expect("show the app")
            .options
            .second_factor
    );
}

#[tokio::test]
async fn paths_and_several_upstreams_wait_for_the_upgrade() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::ROUTES - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    let change = |key: &str, value: serde_json::Value| {
        let mut values = SettingValues::default();
        values
            .enter(key.parse().expect("parse the key"), value)
            .expect("enter the value");
        settings.change_settings(Actor::Operator, values.into())
    };
    let wiki = json!({"url": "https://a.example", "upstream": ["https://a"], "health": "", "upstream_cert": ""});
    change("apps.wiki", wiki).await.expect("add the wiki");
    change("apps.docs.url", json!("https://b.example/docs"))
        .await
        .expect("add the docs");
    let changes = [
        ("apps.wiki.url", json!("https://a.example/wiki")),
        ("apps.wiki.upstream", json!(["https://a", "https://b"])),
        ("apps.wiki.health", json!("/healthz")),
        ("apps.wiki.upstream_cert", json!("ab".repeat(32))),
        ("apps.docs.upstream", json!("http://c")),
        ("apps.docs.via", json!("1")),
    ];
    for (key, value) in changes.clone() {
        let error = change(key, value).await.expect_err(key).to_string();
        assert!(
            error.contains("every node runs the new version"),
            "{key}: {error}"
        );
    }
    log.set_format(format::ROUTES);
    for (key, value) in changes {
        change(key, value).await.expect(key);
    }
}

#[tokio::test]
async fn status_names_a_rule_that_a_copy_hides() {
    let (identity, log) = Identity::with_in_memory_log();
    log.set_format(format::OWN_ACCESS - 1);
    let settings = &identity.settings;
    settings.found_settings().await.expect("store the settings");
    let set = async |key: &str, value: serde_json::Value| {
        let mut values = SettingValues::default();
        let key = key.parse().expect("parse the key");
        values.enter(key, value).expect("enter the value");
        let changed = settings.change_settings(Actor::Operator, values.into());
        changed.await.expect("change the settings");
    };
    let rule = json!({"groups": ["root"]});
    set("access.*.x.org/admin", json!({"groups": ["ops"]})).await;
    set(
        "apps.wiki",
        json!({"url": "https://a.x.org", "groups": ["staff"]}),
    )
    .await;
    set("access.*.x.org/admin/keys", rule.clone()).await;
    log.set_format(format::NEWEST);

    let note =
        format!("a.x.org/admin/keys (`sojourn settings set 'access.a.x.org/admin/keys={rule}'`)");
    assert_eq!(settings.find_disagreements(None).gaps, [note]);
    set("access.a.x.org/admin/keys", rule).await;
    assert!(settings.find_disagreements(None).gaps.is_empty());
}
