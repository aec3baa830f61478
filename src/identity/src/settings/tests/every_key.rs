//! For every cluster-wide key: whether it waits for the upgrade, and whether an app's record stores it.
//!
//! Released programs rely on these answers. A new key fails the test until it is marked as new in the schema.
//! After a release, add its new keys to `RELEASED_KEYS`.

use std::collections::BTreeSet;

use sojourn_base::config::{Member, SettingValues, ValueKey};

use crate::settings_store::{is_in_app_record, is_new_value};

const RELEASED_KEYS: &str = "\
    public_url providers.x attributes.x groups.x apps.x web.redirect_domains web.demo \
    web.remote_user cluster.max_staleness cluster.stale_reads redis.password redis.delete_guard \
    redis.reads sessions.cookie sessions.domain sessions.secrets sessions.idle sessions.lifetime \
    sessions.remember sessions.prefix sessions.per_user_max sessions.memory_max users.signup \
    users.password_min users.auto_approve users.mfa users.signup_username mail.smtp mail.from \
    branding.name branding.logo branding.logo_dark branding.accent branding.support \
    branding.privacy branding.terms providers.x.kind providers.x.issuer providers.x.client_id \
    providers.x.client_secret providers.x.scopes providers.x.label providers.x.allowed_domains \
    providers.x.groups_claim providers.x.trust_email providers.x.keep_tokens attributes.x.label \
    attributes.x.claim attributes.x.header attributes.x.editable groups.x.description \
    groups.x.members apps.x.title apps.x.description apps.x.url apps.x.logo apps.x.callbacks \
    apps.x.logout_url apps.x.post_logout_urls apps.x.public apps.x.native \
    apps.x.preferred_username apps.x.groups_claim apps.x.may_read_tokens apps.x.prefixes \
    apps.x.may_sign_in apps.x.share apps.x.secret apps.x.session_prefixes apps.x.session_user \
    redis.session_prefixes texts.x agents.callbacks agents.documents activity.keep activity.size \
    activity.time_zone languages.default languages.offered settings.locked attributes.x.type \
    texts.x.en texts.x.de texts.x.es texts.x.fr texts.x.it texts.x.nl texts.x.pl texts.x.pt-BR \
    texts.x.tr texts.x.ar texts.x.ja texts.x.zh-Hans acme.accept_terms acme.email acme.directory \
    providers.x.urls providers.x.bind_dn providers.x.bind_password providers.x.base_dn \
    providers.x.user_filter providers.x.group_filter providers.x.id_attribute \
    providers.x.username_attribute providers.x.allow_plaintext apps.x.upstream apps.x.machine \
    apps.x.device acme.wildcard cluster.edge_stale_reads alerts.enabled alerts.recipients \
    apps.x.health apps.x.upstream_cert apps.x.via apps.x.users apps.x.user_groups apps.x.own_form \
    apps.x.webhook apps.x.webhook_secret apps.x.groups apps.x.factor apps.x.max_age \
    apps.x.networks apps.x.public_networks apps.x.keys apps.x.passes apps.x.agents \
    apps.x.device_tokens apps.x.clients apps.x.sign apps.x.whole_host \
    alerts.heartbeat_url apps.x.strip_path sessions.remember_by_default \
    users.stranger_emails_per_hour apps.x.redis apps.x.sojourn_users cluster.remove_after \
    apps.x.cache apps.x.cache_dbs";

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
    keys
}

fn is_listed(key: &ValueKey, list: &str) -> bool {
    let name = key.to_string();
    list.split_whitespace().any(|listed| listed == name)
}

#[test]
fn only_unreleased_keys_wait_for_the_upgrade() {
    for key in all_keys() {
        let values = SettingValues::single(key.clone(), "any");
        let expected = !is_listed(&key, RELEASED_KEYS);
        assert_eq!(is_new_value(&key, &values), expected, "{key}");
        assert!(!is_new_value(&key, &SettingValues::default()), "{key}");
    }
}

#[test]
fn app_records_store_only_their_keys() {
    for key in all_keys() {
        let expected = is_listed(&key, KEYS_IN_APP_RECORD);
        assert_eq!(is_in_app_record(&key), expected, "{key}");
    }
}
