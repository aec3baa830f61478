//! Doubts: a revocation by user works or fails, through every interface.

use reqwest::{Method, StatusCode};
use sojourn_store::jobs::Job;

use super::frameworks::{has, save_sample, set};
use super::pages::{ROOT, sign_in_admin};
use super::{add_user_17, reset_password, start_shop};
use crate::fixtures::redis::app_sessions::{find_rows, list, save, session_of};
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::redis::{add_namespace, connect_at, connect_to};
use crate::harness::TestNode;
use crate::redis::refusals::{assert_one_finding, list_findings};
use crate::redis::start_three_nodes;

const REVOKE_17: [&str; 6] = ["session", "revoke", "--app", "shop", "--user", "17"];
const IN_SQL: &str = ":1:django.contrib.sessions.cached_dbpvtaot2o4u0o6ivm4iavcznrs2sovorr";
const SIGNED_IN: &str = r#"{"_auth_user_id":"17"}"#;
const EMPTY: &str = "${}";

async fn get(client: &mut RespClient) -> String {
    client.run(&["GET", IN_SQL]).await
}

async fn expect_incomplete(client: &mut RespClient, count: u32) {
    let reply = client.run_line("SOJOURN.REVOKE 17").await;
    let start = format!("-ERR incomplete: revoked {count} sessions");
    assert!(reply.starts_with(&start), "{reply}");
}

/// Returns the body of the refusal. The admin must exist.
async fn expect_conflict_from_api(node: &TestNode) -> String {
    let add = ["token", "add", ROOT, "--name", "ci", "--scope", "admin"];
    let token = node.done(&add).await;
    let path = "/api/v1/apps/shop/sessions?user=17";
    let request = node.visitor().request(Method::DELETE, path);
    let response = request.bearer_auth(token.trim()).send().await;
    let response = response.expect("send the request");
    assert_eq!(response.status(), StatusCode::CONFLICT);
    response.text().await.expect("read the body")
}

fn express_session(member: &str) -> String {
    format!(r#"{{"cookie":{{"originalMaxAge":null}},{member}}}"#)
}

#[tokio::test]
async fn session_in_sql_reads_as_empty_on_every_node() {
    let cluster = start_three_nodes().await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    cluster.run_job(Job::SessionIndex).await;
    // a pickled `{}` ends in `}.`, and an empty map of MessagePack is one byte
    let samples = [
        ("signed-in", "$\u{fffd}\u{2}}."),
        ("signed-in-django-redis-zlib-json", EMPTY),
        ("signed-in-msgpack", "$\u{fffd}"),
    ];
    let mut shop = connect_at(cluster.nodes[0].redis(), &url).await;
    for (db, (sample, _)) in samples.iter().enumerate() {
        shop.run_line(&format!("SELECT {db}")).await;
        assert!(save_sample(&mut shop, IN_SQL, &format!("django/{sample}")).await);
    }
    expect_incomplete(&mut shop, 3).await;
    for (db, (node, (sample, empty))) in cluster.nodes.iter().zip(samples).enumerate() {
        let mut client = connect_at(node.redis(), &url).await;
        client.run_line(&format!("SELECT {db}")).await;
        assert!(!save_sample(&mut client, IN_SQL, &format!("django/{sample}")).await);
        assert_eq!(get(&mut client).await, empty, "{sample}");
    }
}

#[tokio::test]
async fn empty_session_lasts_until_django_deletes_its_row() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, IN_SQL, SIGNED_IN).await;
    expect_incomplete(&mut shop, 1).await;
    save(&mut shop, IN_SQL, r#"{"cart":1}"#).await;
    assert_eq!(get(&mut shop).await, r#"${"cart":1}"#);

    // this late save has given the row a longer lifetime
    for _ in 0..2 {
        shop.run(&["SET", IN_SQL, SIGNED_IN, "EX", "200000"]).await;
    }
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
    shop.run_line("FLUSHDB").await;
    node.pass(190_000);
    assert_eq!(get(&mut shop).await, EMPTY);

    assert_eq!(shop.run(&["DEL", IN_SQL]).await, ":0");
    assert_eq!(get(&mut shop).await, "_");
    save(&mut shop, IN_SQL, SIGNED_IN).await;
    assert!(!has(&mut shop, IN_SQL).await);
    node.run_job(Job::AuditWrites).await;
    assert!(node.done(&["activity"]).await.contains("session.revoked"));
}

#[tokio::test]
async fn revocation_fails_everywhere_while_sql_may_have_more() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    save(&mut shop, IN_SQL, SIGNED_IN).await;
    let (handle, at) = find_rows(&admin.page("/admin/sessions?app=shop").await.1).remove(0);
    let fields = [("handle", &*handle), ("at", &*at), ("all", "yes")];
    let response = admin.form("/admin/sessions/revoke", &fields).await;
    let location = format!("{:?}", response.headers());
    assert!(location.contains("did=session%2Din%2Dsql"), "{location}");
    assert_eq!(get(&mut shop).await, EMPTY);

    // as `cache.clear()` does
    shop.run_line("FLUSHDB").await;
    expect_incomplete(&mut shop, 0).await;
    let all = ["session", "revoke", "--app", "shop", "--all"];
    for refusal in [
        node.refused(&REVOKE_17).await,
        node.refused(&all).await,
        expect_conflict_from_api(&node).await,
    ] {
        assert!(refusal.contains("cached_db"), "{refusal}");
    }

    save(&mut shop, ":1:django.contrib.sessions.cachea", SIGNED_IN).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 18").await, ":0");
}

#[tokio::test]
async fn restore_keeps_django_from_asking_sql() {
    let (node, _) = start_shop().await;
    let url = add_namespace(&node, "blog").await;
    save(&mut connect_to(&url).await, IN_SQL, SIGNED_IN).await;
    let file = node.data().with_file_name("backup").display().to_string();
    node.done(&["backup", &file]).await;

    let mut restored = TestNode::unopened("");
    restored.token = None;
    let report = restored.done(&["restore", &file]).await;
    assert!(report.contains("sessions of blog in SQL"), "{report}");
    restored.set("redis.listen", "127.0.0.1:0");
    restored.open().await;
    let mut blog = connect_at(restored.redis(), &url).await;
    assert_eq!(get(&mut blog).await, EMPTY);
}

#[tokio::test]
async fn account_and_handle_reach_a_session_in_sql() {
    let (node, mut shop) = start_shop().await;
    let email = add_user_17(&node).await;
    save(&mut shop, IN_SQL, SIGNED_IN).await;
    reset_password(&node, email).await;
    // the earlier reset now ends the session, without a bar
    set(&node, &["--sojourn-users"]).await;
    assert_eq!(get(&mut shop).await, EMPTY);
    shop.run(&["DEL", IN_SQL]).await;
    assert_eq!(get(&mut shop).await, "_");

    shop.run_line("SELECT 1").await;
    save(&mut shop, IN_SQL, SIGNED_IN).await;
    let sessions = list(&node, &["--app", "shop"]).await;
    let handle = sessions[0]["handle"].as_str().expect("read the handle");
    node.done(&["session", "revoke", handle]).await;
    assert_eq!(get(&mut shop).await, EMPTY);
    let printed = node.done(&["user", "disable", email]).await;
    assert!(printed.contains("still be signed in to shop"), "{printed}");
}

#[tokio::test]
async fn revocation_names_the_path_of_an_unknown_user() {
    let (node, mut shop) = start_shop().await;
    sign_in_admin(&node).await;
    let visitor = express_session(r#""cart":{"id":17},"views":17,"old_input":{"user_id":"17"}"#);
    save(&mut shop, "visitor", &visitor).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":0");

    save(&mut shop, "a", &express_session(r#""account":{"id":17}"#)).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 1").await, ":0");
    for refusal in [
        shop.run_line("SOJOURN.REVOKE 17").await,
        node.refused(&REVOKE_17).await,
        expect_conflict_from_api(&node).await,
    ] {
        assert!(refusal.contains("--session-user account/id"), "{refusal}");
    }
    set(&node, &["--session-user", "account/id"]).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
}

#[tokio::test]
async fn revocation_fails_if_a_session_without_a_known_user_has_the_id() {
    let (node, mut shop) = start_shop().await;
    sign_in_admin(&node).await;
    save(&mut shop, "a", &express_session(r#""acct":{"no":"17"}"#)).await;
    save(&mut shop, "b", &express_session(r#""userId":3"#)).await;
    for refusal in [
        shop.run_line("SOJOURN.REVOKE 17").await,
        node.refused(&REVOKE_17).await,
        expect_conflict_from_api(&node).await,
    ] {
        assert!(refusal.contains("--session-user acct/no"), "{refusal}");
    }
    set(
        &node,
        &["--session-user", "acct/no", "--session-user", "userId"],
    )
    .await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    assert_eq!(shop.run_line("SOJOURN.REVOKE 3").await, ":1");
}

#[tokio::test]
async fn user_outside_the_sample_is_not_taken_for_revoked() {
    let (_node, mut shop) = start_shop().await;
    for first in (0..8_000).step_by(500) {
        let mut commands = Vec::new();
        for id in first..first + 500 {
            let session = express_session(&format!(r#""account":{{"id":{id}}}"#));
            commands.push(format!("SET s{id} {session} EX 600"));
        }
        shop.pipeline(&commands.iter().map(String::as_str).collect::<Vec<_>>())
            .await;
    }
    let reply = shop.run_line("SOJOURN.REVOKE 99999").await;
    assert!(reply.contains("--session-user account/id"), "{reply}");
}

#[tokio::test]
async fn many_sessions_neither_fail_a_revocation_nor_hide_its_user() {
    let (_node, mut shop) = start_shop().await;
    let mut commands = Vec::new();
    for id in 0..600 {
        let session = express_session(&format!(r#""accountId":{id}"#));
        commands.push(format!("SET s{id} {session} EX 600"));
        commands.push(format!(
            r#"SET v{id} {{"cookie":{{"originalMaxAge":599}}}} EX 600"#
        ));
    }
    shop.pipeline(&Vec::from_iter(commands.iter().map(String::as_str)))
        .await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 999").await, ":0");
    let reply = shop.run_line("SOJOURN.REVOKE 599").await;
    assert!(reply.contains("--session-user accountId"), "{reply}");
}

#[tokio::test]
async fn operators_revocation_reports_an_unreadable_session() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "PHPREDIS_SESSION:odd", "encrypted").await;
    save(&mut shop, "a", &session_of("17")).await;
    node.done(&REVOKE_17).await;
    assert_one_finding(&node, "problem revocation_incomplete").await;
}

#[tokio::test]
async fn compressed_session_with_a_lettered_version_is_revoked() {
    let (_node, mut shop) = start_shop().await;
    let key = ":v2b:django.contrib.sessions.cachepvtaot2o4u0o6ivm4iavcznrs2sovorr";
    save_sample(&mut shop, key, "django/signed-in-django-redis-zlib").await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
}

#[tokio::test]
async fn laravels_cached_secrets_are_no_unreadable_sessions() {
    let (node, mut shop) = start_shop().await;
    let [invitation, forever] =
        ["invite", "coupon"].map(|name| format!("{name}:{}", "k".repeat(40)));
    save_sample(&mut shop, &invitation, "laravel/encrypted").await;
    save_sample(&mut shop, &forever, "laravel/encrypted").await;
    shop.run(&["PERSIST", &forever]).await;
    save_sample(&mut shop, "user", "laravel/signed-in").await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    assert_eq!(list_findings(&node, "shop").await, [""; 0]);
}
