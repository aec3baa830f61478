//! Revoke: `SOJOURN.SESSIONS`, `SOJOURN.REVOKE`, and the same by an operator.

use sojourn_store::jobs::Job;

use super::{add_user_17, reset_password, start_shop};
use crate::fixtures::redis::app_sessions::{list, save, session_of};
use crate::fixtures::redis::{add_namespace, connect, connect_at, connect_new_app, connect_to};
use crate::redis::start_three_nodes;

#[tokio::test]
async fn app_signs_a_user_out_on_every_node() {
    let cluster = start_three_nodes().await;
    let url = add_namespace(&cluster.nodes[0], "shop").await;
    cluster.run_job(Job::SessionIndex).await;
    let mut clients = Vec::new();
    for (node, key) in cluster.nodes.iter().zip(["a", "b", "c"]) {
        let mut client = connect_at(node.redis(), &url).await;
        save(&mut client, key, &session_of("17")).await;
        clients.push(client);
    }
    save(&mut clients[0], "other", &session_of("18")).await;
    assert_eq!(
        clients[1].run_line("SOJOURN.SESSIONS 17").await,
        "[$a, $b, $c]"
    );
    assert_eq!(clients[2].run_line("SOJOURN.REVOKE 17 KEEP c").await, ":2");
    for client in &mut clients {
        save(client, "a", &session_of("17")).await;
        assert_eq!(client.run_line("SOJOURN.SESSIONS 17").await, "[$c]");
        assert_eq!(
            client.pipeline(&["EXISTS a b", "EXISTS c other"]).await,
            [":0", ":2"]
        );
    }
}

#[tokio::test]
async fn same_id_in_two_apps_is_two_users() {
    let (node, shop) = start_shop().await;
    let email = add_user_17(&node).await;
    reset_password(&node, email).await;
    let mut ada = node.visitor();
    ada.sign_in(email, "another horse battery").await;
    let blog = connect_to(&add_namespace(&node, "blog").await).await;
    let (_, wiki) = connect_new_app(&node, "wiki").await;
    let (_, forum) = connect_new_app(&node, "forum").await;
    let mut reader = connect(&node).await;
    reader
        .run(&["AUTH", &node.app("reader", "sess:").await])
        .await;
    node.run_job(Job::SessionIndex).await;
    let mut apps = [
        ("shop", shop),
        ("blog", blog),
        ("wiki", wiki),
        ("forum", forum),
    ];
    for (name, client) in &mut apps {
        save(client, &format!("{name}:a"), &session_of("17")).await;
    }
    // it can read Sojourn's own session, which is not its own
    assert_eq!(reader.run_line("SOJOURN.REVOKE 17").await, ":0");
    for (revoked, (name, client)) in apps.iter_mut().enumerate() {
        assert_eq!(list(&node, &[]).await.len(), 5 - revoked, "before {name}");
        if revoked % 2 == 0 {
            assert_eq!(client.run_line("SOJOURN.REVOKE 17").await, ":1");
        } else {
            let printed = node
                .done(&["session", "revoke", "--app", name, "--user", "17"])
                .await;
            assert_eq!(printed, "ended 1 session\n");
        }
    }
    assert!(ada.is_signed_in().await);
}

#[tokio::test]
async fn revocation_reaches_all_databases_and_its_own_transaction() {
    let (_node, mut shop) = start_shop().await;
    shop.run_line("SELECT 3").await;
    save(&mut shop, "a", &session_of("17")).await;
    shop.pipeline(&["SELECT 0", "MULTI"]).await;
    shop.run(&["SET", "b", &session_of("17")]).await;
    let replies = shop
        .pipeline(&["SOJOURN.REVOKE 17", "SOJOURN.SESSIONS 17", "EXEC"])
        .await;
    assert_eq!(replies[2], "[+OK, :2, []]");
    save(&mut shop, "c", &session_of("17")).await;
    let script = [
        "EVAL",
        "return redis.call('sojourn.revoke', ARGV[1])",
        "1",
        "x",
        "17",
    ];
    assert_eq!(shop.run(&script).await, ":1");
    assert!(
        shop.run_line("SOJOURN.REVOKE 17 BUT c")
            .await
            .starts_with("-ERR syntax")
    );
}

#[tokio::test]
async fn partial_result_is_an_error() {
    let (node, mut shop) = start_shop().await;
    let sets = (0..2_100).map(|number| {
        format!("SET s{number} {{\"cookie\":{{\"originalMaxAge\":null}},\"userId\":17}}")
    });
    let sets: Vec<String> = sets.collect();
    shop.pipeline(&Vec::from_iter(sets.iter().map(String::as_str)))
        .await;
    assert!(
        shop.run_line("SOJOURN.SESSIONS 17")
            .await
            .contains("too many sessions")
    );
    assert!(
        shop.run_line("SOJOURN.REVOKE 17")
            .await
            .starts_with("-ERR revoked 1000 sessions")
    );
    let printed = node
        .done(&["session", "revoke", "--app", "shop", "--user", "17"])
        .await;
    assert_eq!(printed, "ended 1100 sessions\n");
    assert_eq!(
        shop.pipeline(&["SOJOURN.REVOKE 17", "DBSIZE"]).await,
        [":0", ":0"]
    );
}

#[tokio::test]
async fn revoked_key_keeps_sessions_out_and_takes_other_values_later() {
    let (node, mut shop) = start_shop().await;
    save(&mut shop, "a", &session_of("17")).await;
    shop.run_line("SOJOURN.REVOKE 17").await;
    assert_eq!(shop.pipeline(&["SET a 1", "GET a"]).await, ["+OK", "_"]);
    node.pass(301);
    for late_save in [&session_of("17"), ""] {
        save(&mut shop, "a", late_save).await;
        assert_eq!(shop.run_line("EXISTS a").await, ":0");
    }
    assert_eq!(shop.pipeline(&["SET a 1 NX", "GET a"]).await, ["+OK", "$1"]);
}

#[tokio::test]
async fn id_of_a_session_without_a_mark_is_free_after_five_minutes() {
    let (node, mut shop) = start_shop().await;
    let sessions = [
        ("login:by-command", r#"{"user_id":17}"#),
        ("login:by-operator", r#"{"user_id":18}"#),
        ("login:laravel", r#"s:25:"a:1:{s:6:"_token";s:0:"";}";"#),
        (
            "login:with-mark",
            r#"{"cookie":{"originalMaxAge":null},"user_id":17}"#,
        ),
        ("PHPREDIS_SESSION:a", r#"{"user_id":17}"#),
        (":1:django.contrib.sessions.cachea", r#"{"user_id":17}"#),
    ];
    for (key, value) in sessions {
        save(&mut shop, key, value).await;
    }
    let revoke = ["session", "revoke", "--app", "shop", "--user", "18"];
    let hints = node.run_with(&revoke, "").await.err;
    assert!(hints.contains("--session-prefix"), "{hints}");
    node.done(&["app", "set", "shop", "--session-prefix=login:"])
        .await;
    node.run_job(Job::SessionIndex).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":4");
    node.done(&revoke).await;
    let left = list(&node, &[]).await;
    let handle = left[0]["handle"].as_str().expect("read the handle");
    node.done(&["session", "revoke", handle]).await;

    for (seconds, unmarked) in [(280, ":0"), (21, ":3")] {
        node.pass(seconds);
        for (key, value) in sessions {
            save(&mut shop, key, value).await;
        }
        let exists = "EXISTS login:by-command login:by-operator login:laravel";
        assert_eq!(shop.pipeline(&[exists, "DBSIZE"]).await, [unmarked; 2]);
    }
}

#[tokio::test]
async fn session_of_a_sojourn_user_stays_revoked_without_a_mark() {
    let (node, mut shop) = start_shop().await;
    add_user_17(&node).await;
    let flags = ["--session-prefix=login:", "--sojourn-users"];
    node.done(&[&["app", "set", "shop"], &flags[..]].concat())
        .await;
    node.run_job(Job::SessionIndex).await;
    save(&mut shop, "login:a", r#"{"user_id":"17"}"#).await;
    assert_eq!(shop.run_line("SOJOURN.REVOKE 17").await, ":1");
    node.pass(301);
    save(&mut shop, "login:a", r#"{"user_id":"17"}"#).await;
    assert_eq!(shop.run_line("DBSIZE").await, ":0");
}

#[tokio::test]
async fn deleted_session_with_a_random_uuid_is_not_saved_again() {
    let (_node, mut shop) = start_shop().await;
    for (version, exists) in [(4, ":0"), (5, ":1")] {
        let key = format!("sess:59c03084-a0e6-{version}d41-a51e-b47ef7441939");
        save(&mut shop, &key, &session_of("17")).await;
        shop.run(&["DEL", &key]).await;
        save(&mut shop, &key, &session_of("17")).await;
        assert_eq!(shop.run(&["EXISTS", &key]).await, exists, "{key}");
    }
}

#[tokio::test]
async fn revoking_a_copy_of_a_session_in_sql_warns() {
    let (node, mut shop) = start_shop().await;
    let key = ":1:django.contrib.sessions.cached_dbpvtaot2o4u0o6ivm4iavcznr";
    save(&mut shop, key, r#"{"_auth_user_id":"17"}"#).await;
    let output = node
        .run_with(&["session", "revoke", "pvtaot2o4u0o6ivm4iavcznr"], "")
        .await;
    assert!(
        output.err.contains("database still has the session"),
        "{}",
        output.err
    );
}
