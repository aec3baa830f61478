//! For every cluster-wide key: the format that it waits for, and whether an app's record stores it.
//!
//! Released programs rely on these answers. Add new keys to the lists, but never move one.

use std::collections::BTreeSet;

use serde_json::{Value as Json, json};
use sojourn_base::config::{Member, SettingValues, ValueKey};

use crate::settings_store::{is_in_app_record, since_format};

const KEYS_BY_FORMAT: &[(u32, &str)] = &[
    (
        8,
        "public_url providers.x attributes.x groups.x apps.x web.redirect_domains web.demo \
         web.remote_user cluster.max_staleness cluster.stale_reads redis.password \
         redis.delete_guard redis.reads sessions.cookie sessions.domain sessions.secrets \
         sessions.idle sessions.lifetime sessions.remember sessions.prefix sessions.per_user_max \
         sessions.memory_max users.signup users.password_min users.auto_approve users.mfa \
         users.signup_username mail.smtp mail.from branding.name branding.logo branding.logo_dark \
         branding.accent branding.support branding.privacy branding.terms providers.x.kind \
         providers.x.issuer providers.x.client_id providers.x.client_secret providers.x.scopes \
         providers.x.label providers.x.allowed_domains providers.x.groups_claim \
         providers.x.trust_email providers.x.keep_tokens attributes.x.label attributes.x.claim \
         attributes.x.header attributes.x.editable groups.x.description groups.x.members \
         apps.x.title apps.x.description apps.x.url apps.x.logo apps.x.callbacks \
         apps.x.logout_url apps.x.post_logout_urls apps.x.public apps.x.native \
         apps.x.preferred_username apps.x.groups_claim apps.x.may_read_tokens apps.x.prefixes \
         apps.x.may_sign_in apps.x.share apps.x.secret apps.x.session_prefixes apps.x.session_user redis.session_prefixes",
    ),
    (
        9,
        "texts.x agents.callbacks agents.documents activity.keep activity.size activity.time_zone \
         languages.default languages.offered settings.locked attributes.x.type texts.x.en \
         texts.x.de texts.x.es texts.x.fr texts.x.it texts.x.nl texts.x.pl texts.x.pt-BR \
         texts.x.tr texts.x.ar texts.x.ja texts.x.zh-Hans",
    ),
    (
        10,
        "acme.accept_terms acme.email acme.directory providers.x.urls providers.x.bind_dn \
         providers.x.bind_password providers.x.base_dn providers.x.user_filter \
         providers.x.group_filter providers.x.id_attribute providers.x.username_attribute \
         providers.x.allow_plaintext apps.x.upstream apps.x.machine apps.x.device",
    ),
    (
        11,
        "acme.wildcard cluster.edge_stale_reads alerts.enabled alerts.recipients apps.x.health \
         apps.x.upstream_cert apps.x.via apps.x.users apps.x.user_groups apps.x.own_form \
         apps.x.webhook apps.x.webhook_secret apps.x.groups apps.x.factor apps.x.max_age \
         apps.x.networks apps.x.public_networks apps.x.keys apps.x.passes apps.x.agents \
         apps.x.device_tokens apps.x.clients apps.x.sign apps.x.whole_host remnants.x",
    ),
    (
        12,
        "alerts.heartbeat_url \
         apps.x.strip_path sessions.remember_by_default users.stranger_emails_per_hour",
    ),
    (16, "providers.x.allow_unseen_password_changes"),
    (13, "apps.x.redis apps.x.sojourn_users"),
    (14, "cluster.remove_after"),
    (14, "apps.x.cache apps.x.cache_dbs"),
];

const KEYS_IN_APP_RECORD: &str = "\
    apps.x.callbacks apps.x.logout_url apps.x.post_logout_urls apps.x.public apps.x.native \
    apps.x.machine apps.x.device apps.x.preferred_username apps.x.groups_claim \
    apps.x.may_read_tokens apps.x.prefixes apps.x.may_sign_in apps.x.share apps.x.users \
    apps.x.user_groups apps.x.own_form apps.x.secret apps.x.redis";

/// All keys except those of rules. Each table is called `x`.
fn all_keys() -> BTreeSet<ValueKey> {
    let mut keys: BTreeSet<ValueKey> = ValueKey::all_settings().collect();
    for member in Member::ALL {
        let key = member.of("x");
        keys.insert(key.table());
        keys.insert(key);
    }
    keys.insert(ValueKey::RemovedApp("x".to_owned()));
    keys
}

fn is_listed(key: &ValueKey, list: &str) -> bool {
    let name = key.to_string();
    list.split_whitespace().any(|listed| listed == name)
}

fn enter(key: ValueKey, value: Json) -> SettingValues {
    let mut values = SettingValues::default();
    values.enter(key, value).expect("enter the value");
    values
}

#[test]
fn each_key_waits_for_its_format() {
    for key in all_keys() {
        let (expected, _) = KEYS_BY_FORMAT
            .iter()
            .find(|(_, list)| is_listed(&key, list))
            .unwrap_or_else(|| panic!("add {key} to KEYS_BY_FORMAT"));
        let values = SettingValues::single(key.clone(), "any");
        assert_eq!(since_format(&key, &values), *expected, "{key}");
    }
}

#[test]
fn removing_a_value_needs_only_cluster_wide_settings() {
    for key in all_keys() {
        assert_eq!(since_format(&key, &SettingValues::default()), 8, "{key}");
    }
}

#[test]
fn each_option_of_a_rule_waits_for_its_format() {
    for (target, rule, expected) in [
        ("a.test", json!({}), 8),
        ("GET *.a.test/admin", json!({"groups": ["staff"]}), 8),
        ("a.test", json!({"public": true}), 8),
        ("a.test", json!({"send_groups": []}), 8),
        ("a.test", json!({"factor": 1, "inherit": false}), 8),
        ("app:wiki", json!({}), 9),
        ("a.test", json!({"factor": 2}), 9),
        ("a.test", json!({"max_age": "15m"}), 9),
        ("a.test", json!({"networks": ["10.0.0.0/8"]}), 9),
        ("a.test", json!({"public_networks": ["10.0.0.0/8"]}), 9),
        ("a.test", json!({"keys": true}), 9),
        ("a.test", json!({"passes": true}), 9),
        ("a.test", json!({"agents": true}), 9),
        ("a.test", json!({"sign": true}), 9),
        ("a.test", json!({"clients": ["billing"]}), 10),
        ("a.test", json!({"clients_only": true}), 10),
        ("a.test", json!({"device_tokens": true}), 11),
        ("a.test", json!({"inherit": true}), 11),
        ("a.test", json!({"exempt": ["factor"]}), 11),
        ("a.test", json!({"inherit": true, "sign": true}), 11),
    ] {
        let key: ValueKey = format!("access.{target}").parse().expect("parse the key");
        let values = enter(key.clone(), rule.clone());
        assert_eq!(since_format(&key, &values), expected, "{key} = {rule}");
        assert!(!is_in_app_record(&key));
    }
}

#[test]
fn only_two_passwords_need_a_newer_format() {
    let keys = [Member::AppSecret.of("x"), Member::AppCallbacks.of("x")];
    let two = json!(["01".repeat(32), "02".repeat(32)]);
    for (app, expected) in [
        (json!({"redis": true, "secret": [two[0]]}), 8),
        (
            json!({"redis": true, "secret": two, "callbacks": ["https://a.test/back"]}),
            8,
        ),
        (json!({"redis": true, "secret": two}), 14),
    ] {
        let values = enter(keys[0].table(), app.clone());
        let formats = keys.each_ref().map(|key| since_format(key, &values));
        assert_eq!(formats, [expected; 2], "{app}");
    }
}

#[test]
fn format_of_a_route_depends_on_its_values() {
    let keys = [Member::AppUrl.of("x"), Member::AppUpstream.of("x")];
    for (url, upstream, expected) in [
        ("https://a.test", json!("http://b"), [8, 10]),
        ("https://a.test", json!(["http://b"]), [8, 10]),
        ("https://a.test", json!(["http://b", "http://c"]), [11, 11]),
        ("https://a.test/wiki", json!("http://b"), [11, 11]),
    ] {
        let app = json!({"url": url, "upstream": upstream});
        let values = enter(keys[0].table(), app.clone());
        let formats = keys.each_ref().map(|key| since_format(key, &values));
        assert_eq!(formats, expected, "{app}");
    }
}

#[test]
fn app_records_store_only_their_keys() {
    for key in all_keys() {
        let expected = is_listed(&key, KEYS_IN_APP_RECORD);
        assert_eq!(is_in_app_record(&key), expected, "{key}");
    }
}
