//! Frameworks: what operators and apps learn from a revocation, and whose sessions it reaches.

use std::fs;

use base64::Engine as _;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use sojourn_store::jobs::Job;

use super::{add_user_17, reset_password, start_shop};
use crate::fixtures::redis::app_sessions::{list, save, session_of};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, connect_to, start_open_node};
use crate::harness::TestNode;

const REVOKE_17: [&str; 6] = ["session", "revoke", "--app", "shop", "--user", "17"];

/// Stores a value from `tests/data/sessions`. Returns whether the key has a value afterwards.
pub(super) async fn save_sample(client: &mut RespClient, key: &str, sample: &str) -> bool {
    let path = format!(
        "{}/tests/data/sessions/{sample}.value",
        env!("CARGO_MANIFEST_DIR")
    );
    let value = fs::read(path).expect("read the sample");
    let set = [b"SET", key.as_bytes(), &value, b"EX", b"7200"];
    assert_eq!(client.run_bytes(&set).await, "+OK");
    has(client, key).await
}

pub(super) async fn has(client: &mut RespClient, key: &str) -> bool {
    client.run(&["EXISTS", key]).await == ":1"
}

pub(super) async fn set(node: &TestNode, flags: &[&str]) {
    node.done(&[&["app", "set", "shop"], flags].concat()).await;
    node.run_job(Job::SessionIndex).await;
}

fn devise_session(scope: &str) -> String {
    format!(r#"{{"warden.user.{scope}.key":[[17],"salt"]}}"#)
}

#[tokio::test]
async fn revoked_browser_opens_the_form_but_stays_out() {
    let mut node = start_open_node().await;
    let url = add_namespace(&node, "shop").await;
    node.run_job(Job::SessionIndex).await;
    let mut shop = connect_to(&url).await;
    save_sample(&mut shop, "user", "laravel/signed-in").await;
    save_sample(&mut shop, "cached", "other/laravel-array").await;
    assert_eq!(node.done(&REVOKE_17).await.trim(), "ended 1 session");
    assert!(has(&mut shop, "cached").await);
    assert!(!save_sample(&mut shop, "user", "laravel/signed-in").await);
    assert!(save_sample(&mut shop, "user", "laravel/visitor").await);

    assert_eq!(shop.run_line("FLUSHALL").await, "+OK");
    node.restart().await;
    node.pass(3_600);
    let mut shop = RespClient::connect(node.redis()).await;
    let password = url
        .rsplit_once('@')
        .and_then(|(start, _)| start.rsplit_once(':'))
        .expect("find the password")
        .1;
    assert_eq!(shop.run(&["AUTH", "shop", password]).await, "+OK");
    assert!(!save_sample(&mut shop, "user", "laravel/signed-in").await);
}

#[tokio::test]
async fn two_kinds_of_user_need_a_choice() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "admin", &devise_session("admin")).await;
    save(&mut shop, "user", &devise_session("user")).await;
    let refusal = node.refused(&REVOKE_17).await;
    assert!(
        refusal.contains("--session-user") && refusal.contains("warden.user.admin.key/0/0"),
        "{refusal}"
    );
    assert!(
        shop.run_line("SOJOURN.REVOKE 17")
            .await
            .contains("several kinds")
    );

    set(&node, &["--session-user", "warden.user.user.key/0/0"]).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    assert!(has(&mut shop, "admin").await && !has(&mut shop, "user").await);
    save(&mut shop, "other", &devise_session("user")).await;
    set(&node, &["--session-user", "warden.user.*.key/0/0"]).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":2");
    let refusal = node
        .refused(&["app", "set", "shop", "--session-user", "a//b"])
        .await;
    assert!(refusal.contains("is no path"), "{refusal}");
}

#[tokio::test]
async fn revocation_says_what_it_cannot_read() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "PHPREDIS_SESSION:a", "encrypted").await;
    assert!(node.refused(&REVOKE_17).await.contains("unreadable"));
    assert!(
        shop.run_line("SOJOURN.REVOKE 17")
            .await
            .contains("unreadable")
    );

    // a session without a known user proves nothing
    save(&mut shop, "PHPREDIS_SESSION:b", "who|i:17;").await;
    let reply = shop.run_line("SOJOURN.REVOKE 17").await;
    assert!(reply.contains("unreadable"), "{reply}");
    assert!(node.refused(&REVOKE_17).await.contains("unreadable"));
    let listed = node.done(&["session", "list", "--app", "shop"]).await;
    assert!(
        listed.contains("(user unknown)") && listed.contains("(unreadable)"),
        "{listed}"
    );

    set(&node, &["--session-user", "who"]).await;
    save(&mut shop, "PHPREDIS_SESSION:c", "cart|i:1;").await;
    let listed = node.done(&["session", "list", "--app", "shop"]).await;
    assert!(
        listed.contains("(visitor)") && listed.contains("PHP") && !listed.contains("AGENT"),
        "{listed}"
    );
    assert_eq!(
        list(&node, &["--app", "shop", "--signed-in"]).await.len(),
        1
    );
    assert_eq!(node.done(&REVOKE_17).await.trim(), "ended 1 session");
}

#[tokio::test]
async fn everybody_is_signed_out_and_other_keys_stay() {
    let (node, mut shop) = start_shop().await;
    set(&node, &["--session-prefix", "cached"]).await;
    save_sample(&mut shop, "user", "laravel/signed-in").await;
    save_sample(&mut shop, "visitor", "laravel/visitor").await;
    save_sample(&mut shop, "cached", "other/laravel-model").await;
    assert_eq!(shop.run_line("RPUSH queue job").await, ":1");
    let revoked = node
        .done(&["session", "revoke", "--app", "shop", "--all"])
        .await;
    assert_eq!(revoked.trim(), "ended 2 sessions");
    assert_eq!(shop.run_line("DBSIZE").await, ":2");
    // it may have had a user at an unknown path
    assert!(!save_sample(&mut shop, "visitor", "laravel/visitor").await);
    node.pass(31);
    for key in ["user", "visitor"] {
        assert!(save_sample(&mut shop, key, "laravel/visitor").await);
    }
    assert!(!save_sample(&mut shop, "user", "laravel/signed-in").await);
}

#[tokio::test]
async fn visitors_return_soon_only_where_ids_are_reused() {
    let (node, mut shop) = start_shop().await;
    let samples = [
        ("laravel/visitor", true),
        ("php/visitor", true),
        ("roundcube/visitor", true),
        ("express/visitor-passport", false),
    ];
    for (name, _) in samples {
        assert!(save_sample(&mut shop, name, name).await);
    }
    node.done(&["session", "revoke", "--app", "shop", "--all"])
        .await;
    node.pass(31);
    for (name, reuses_ids) in samples {
        let is_stored = save_sample(&mut shop, name, name).await;
        assert_eq!(is_stored, reuses_ids, "{name}");
    }
}

#[tokio::test]
async fn reset_reaches_every_name_of_the_account() {
    let (node, mut shop) = start_shop().await;
    set(&node, &["--sojourn-users"]).await;
    let email = add_user_17(&node).await;
    let samples = [
        "flask/signed-in-oidc",
        "express-openid-connect/signed-in",
        "express/signed-in-user-id",
        "symfony/signed-in",
    ];
    for sample in samples {
        save_sample(&mut shop, sample, sample).await;
    }
    save(&mut shop, "by-email", &session_of(email)).await;
    save(&mut shop, "other", &session_of("18")).await;
    assert_eq!(list(&node, &["--user", email]).await.len(), 5);
    reset_password(&node, email).await;
    save(&mut shop, "by-email", &session_of(email)).await;
    assert_eq!(shop.run_line("DBSIZE").await, ":1");
}

#[tokio::test]
async fn short_bar_is_only_for_users_without_an_account() {
    let (node, mut shop) = start_shop().await;
    set(&node, &["--sojourn-users", "--session-prefix", "s:"]).await;
    add_user_17(&node).await;
    for (user, is_free_later) in [("17", false), ("18", true)] {
        let key = format!("s:{user}");
        let value = format!(r#"{{"user_id":{user}}}"#);
        save(&mut shop, &key, &value).await;
        assert_eq!(shop.run(&["SOJOURN.REVOKE", user]).await, ":1");
        node.pass(301);
        save(&mut shop, &key, &value).await;
        assert_eq!(has(&mut shop, &key).await, is_free_later, "{user}");
    }
}

#[tokio::test]
async fn command_bars_a_session_that_has_just_expired() {
    let (node, mut shop) = start_shop().await;
    shop.run(&["SET", "a", &session_of("17"), "EX", "10"]).await;
    node.pass(200);
    assert_eq!(node.done(&REVOKE_17).await.trim(), "ended 0 sessions");
    save(&mut shop, "a", &session_of("17")).await;
    assert!(!has(&mut shop, "a").await);
}

#[tokio::test]
async fn apps_revocation_is_in_the_audit_log() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "sess:abc", &session_of("17")).await;
    assert!(
        shop.run_line("SOJOURN.REVOKE 17 KEEP abc")
            .await
            .contains("whole key")
    );
    assert_eq!(
        shop.pipeline(&["SOJOURN.REVOKE 17", "SOJOURN.REVOKE 18"])
            .await,
        [":1", ":0"]
    );
    node.run_job(Job::AuditWrites).await;
    let events = node.done(&["activity", "--json"]).await;
    assert_eq!(events.matches("session.revoked").count(), 1, "{events}");
}

#[tokio::test]
async fn restore_drops_app_sessions_unless_kept() {
    let (node, _) = start_shop().await;
    let guessed = format!("shop:{}", "k".repeat(40));
    let mut urls = Vec::new();
    for app in ["blog", "wiki"] {
        let url = add_namespace(&node, app).await;
        let mut client = connect_to(&url).await;
        save_sample(&mut client, "user", "rails/signed-in").await;
        save_sample(&mut client, &guessed, "laravel/encrypted").await;
        save(&mut client, "stock:1", "5").await;
        urls.push(url);
    }
    // under this prefix, an encrypted value is certainly a session
    node.done(&["app", "set", "wiki", "--session-prefix", "shop:"])
        .await;
    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;
    for (flags, expected) in [
        ("", ["guess", ""]),
        ("--drop-sessions blog", ["", ""]),
        ("--keep-app-sessions wiki", ["guess", "user guess"]),
        (
            "--keep-app-sessions --drop-sessions wiki",
            ["user guess", ""],
        ),
        ("--keep-sessions", ["user guess", "user guess"]),
    ] {
        let mut restored = TestNode::unopened("");
        restored.token = None;
        let mut command = vec!["restore", &file];
        command.extend(flags.split_whitespace());
        let report = restored.done(&command).await;
        assert_eq!(
            report.contains("possible sessions of the app blog"),
            expected[0] == "guess",
            "{report}"
        );
        restored.set("redis.listen", "127.0.0.1:0");
        restored.open().await;
        for (url, expected) in urls.iter().zip(expected) {
            let mut client = connect_at(restored.redis(), url).await;
            for (key, name) in [("user", "user"), (guessed.as_str(), "guess")] {
                let is_kept = has(&mut client, key).await;
                assert_eq!(is_kept, expected.contains(name), "{flags}: {key}\n{report}");
            }
            assert!(has(&mut client, "stock:1").await);
        }
    }
    for flag in ["--keep-app-sessions", "--drop-sessions"] {
        let refusal = node
            .refused(&["restore", &file, "--dry-run", flag, "shopp"])
            .await;
        assert!(refusal.contains("no app shopp"), "{refusal}");
    }
}

#[tokio::test]
async fn earlier_reset_ends_a_session_with_the_email_address() {
    let (node, mut shop) = start_shop().await;
    let email = add_user_17(&node).await;
    save(&mut shop, "a", &session_of(email)).await;
    reset_password(&node, email).await;
    assert!(has(&mut shop, "a").await);
    set(&node, &["--sojourn-users"]).await;
    assert!(!has(&mut shop, "a").await);
}

#[tokio::test]
async fn email_address_means_no_account_under_a_prefix() {
    let node = start_open_node().await;
    let mut client = RespClient::connect(node.redis()).await;
    node.run_job(Job::SessionIndex).await;
    let email = add_user_17(&node).await;
    save(&mut client, "app:a", &session_of(email)).await;
    assert!(list(&node, &["--user", email]).await.is_empty());
    reset_password(&node, email).await;
    assert!(has(&mut client, "app:a").await);
}

#[tokio::test]
async fn encrypted_laravel_is_back_soon_after_all() {
    let (node, mut shop) = start_shop().await;
    let key = format!("laravel_cache_{}", "k".repeat(40));
    for name in [&key, "laravel_cache_token"] {
        assert!(save_sample(&mut shop, name, "laravel/encrypted").await);
    }
    assert!(node.refused(&REVOKE_17).await.contains("unreadable"));
    let revoked = node
        .done(&["session", "revoke", "--app", "shop", "--all"])
        .await;
    assert_eq!(revoked.trim(), "ended 1 session");
    assert!(!save_sample(&mut shop, &key, "laravel/encrypted").await);
    node.pass(31);
    assert!(save_sample(&mut shop, &key, "laravel/encrypted").await);
}

/// A session of mozilla-django-oidc: Django's user 5, with an ID token for the account 17.
fn session_with_token(issuer: &str) -> String {
    let claims = BASE64_URL_SAFE_NO_PAD.encode(format!(r#"{{"iss":"{issuer}","sub":"17"}}"#));
    format!(r#"{{"_auth_user_id":"5","oidc_id_token":"eyJ9.{claims}.signature"}}"#)
}

#[tokio::test]
async fn token_of_another_account_hides_no_user() {
    let (node, mut shop) = start_shop().await;
    set(&node, &["--sojourn-users"]).await;
    node.import("id,email\n5,bob@example.com\n", &[]).await;
    save(&mut shop, "a", &session_with_token(&node.public_url())).await;
    reset_password(&node, "bob@example.com").await;
    assert!(!has(&mut shop, "a").await);
}

#[tokio::test]
async fn earlier_reset_ends_a_session_with_a_token() {
    let (node, mut shop) = start_shop().await;
    let email = add_user_17(&node).await;
    save(&mut shop, "a", &session_with_token(&node.public_url())).await;
    reset_password(&node, email).await;
    set(&node, &["--sojourn-users"]).await;
    assert!(!has(&mut shop, "a").await);
}

#[tokio::test]
async fn session_with_our_token_ends_by_either_id() {
    let (mut node, mut shop) = start_shop().await;
    let email = add_user_17(&node).await;
    let ours = session_with_token(&node.public_url());
    save(&mut shop, "ours", &ours).await;
    save(
        &mut shop,
        "foreign",
        &session_with_token("https://idp.example"),
    )
    .await;
    set(&node, &["--sojourn-users"]).await;
    assert_eq!(list(&node, &["--app", "shop"]).await.len(), 2);
    assert_eq!(list(&node, &["--user", email]).await.len(), 1);
    reset_password(&node, email).await;
    assert!(!has(&mut shop, "ours").await && has(&mut shop, "foreign").await);

    save(&mut shop, "again", &ours).await;
    save(&mut shop, "again", &ours).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 5").await, ":2");
    save(&mut shop, "third", &ours).await;
    node.restart().await;
    let revoked = node
        .done(&["session", "revoke", "--app", "shop", "--user", "5"])
        .await;
    assert_eq!(revoked.trim(), "ended 1 session");
}
