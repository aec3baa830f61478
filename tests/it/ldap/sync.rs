//! Sync: what reaches the accounts, what never does, and what operators are told.

use reqwest::Method;
use serde_json::json;

use super::*;
use crate::agents::connect_agent;
use crate::fixtures::ldap::server::{
    Fault, READER_PASSWORD, TestDirectory, dn_of, group_dn, password_of,
};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, signed_in, site, sync, sync_changes, table,
    try_sync,
};
use crate::fixtures::settings::{may_enter, status, wiki_rule};

const SEVEN: [&str; 7] = ["ada", "bob", "cy", "di", "ed", "flo", "gus"];

async fn status_with(node: &TestNode, token: &str) -> StatusCode {
    let request = node
        .visitor()
        .request(Method::GET, "/api/authz/forward-auth");
    let request = request
        .header("x-forwarded-proto", "https")
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-host", "tools.example.com")
        .header("x-forwarded-uri", "/mcp");
    request
        .bearer_auth(token)
        .send()
        .await
        .expect("ask the node")
        .status()
}

#[tokio::test]
async fn people_get_accounts_and_nested_groups() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&SEVEN).await;
    directory
        .data()
        .set_group("team", SEVEN[..5].iter().map(|it| dn_of(it)).collect());
    directory.data().set_group("staff", vec![group_dn("team")]);
    let toml =
        table(&[&directory.url]) + "group_filter = '(cn=staff)'\n" + &wiki_rule("corp:staff");

    let file = node.write_file("new.toml", &toml);
    let preview = node
        .done(&["ldap", "sync", "--dry-run", "--file", &file])
        .await;
    assert_has(
        &preview,
        &["joins corp:staff", "users 7, groups 1, would change 7"],
    );
    node.refused(&["user", "show", ADA]).await;
    assert_has(
        &node.refused(&["ldap", "sync"]).await,
        &["name no directory"],
    );
    let gate = node
        .run_with(&["settings", "apply", &file, "--dry-run"], "")
        .await;
    assert_has(
        &gate.err,
        &[
            "corp can open their account pages",
            "corp can open wiki.example.com",
        ],
    );

    connect(&node, &toml).await;
    let ed = node.account("ed").await;
    assert_eq!(ed["groups"], json!(["corp:staff"]));
    assert_eq!(
        (&ed["last_name"], &ed["approved"]),
        (&json!("Stout"), &json!(true))
    );
    assert!(may_enter(&signed_in(&node, "ed").await, &node, "wiki.example.com").await);
    assert!(!may_enter(&signed_in(&node, "gus").await, &node, "wiki.example.com").await);
    assert!(sync_changes(&node).await.is_empty());
    assert_eq!(events(&node).await, ["user.added"; 7]);
}

#[tokio::test]
async fn leaver_loses_sessions_keys_and_agents() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada", "bob"]).await;
    let rule = "[[access]]\nhost = 'tools.example.com'\nkeys = true\nagents = true\n";
    connect(&node, &(table(&[&directory.url]) + rule)).await;
    let mut ada = signed_in(&node, "ada").await;
    let agent = connect_agent(&node, &mut ada, "https://tools.example.com/mcp").await;
    let key = node
        .done(&[
            "token",
            "add",
            ADA,
            "--name",
            "phone",
            "--only",
            "tools.example.com",
        ])
        .await;
    for token in [&agent, key.trim()] {
        assert_eq!(status_with(&node, token).await, StatusCode::OK);
    }
    node.done(&["user", "set", ADA, "--until", "2030-01-01"])
        .await;

    let entry = directory.data().remove("ada");
    node.run_job(Job::LdapSync).await;
    assert!(!ada.is_signed_in().await);
    assert!(sync_changes(&node).await.is_empty());
    directory.data().entries.insert(dn_of("ada"), entry);
    assert_eq!(sync_changes(&node).await, ["enable ada@example.com"]);
    for token in [&agent, key.trim()] {
        assert_eq!(status_with(&node, token).await, StatusCode::UNAUTHORIZED);
    }
    assert!(!ada.is_signed_in().await);
    assert!(!node.account(ADA).await["expires_at"].is_null());
    assert_eq!(events(&node).await[2..], ["user.disabled", "user.enabled"]);
}

#[tokio::test]
async fn sync_follows_after_five_minutes_of_cluster_time() {
    let (mut node, directory) = site(&["ada", "bob"]).await;
    let mut ada = signed_in(&node, "ada").await;
    node.schedule_job(Job::LdapSync);
    directory.data().remove("ada");
    node.pass(5 * 60 + 1);
    eventually("the leader syncs again", async || !ada.is_signed_in().await).await;
}

#[tokio::test]
async fn starting_leader_syncs_at_once() {
    let (mut node, directory) = site(&["ada", "bob"]).await;
    node.stop().await;
    node.schedule_job(Job::LdapSync);
    directory.data().remove("ada");
    node.restart().await;
    eventually("the account is disabled", async || {
        node.account(ADA).await["disabled"] == true
    })
    .await;
}

#[tokio::test]
async fn failed_read_disables_nobody() {
    let (node, directory) = site(&SEVEN).await;
    directory.data().set_group("staff", SEVEN.map(dn_of).into());
    directory.data().remove("ada");
    // two pages of people, one of groups, and three further ranges of members
    for searches in 0..6 {
        for fault in [
            Fault::Disconnect,
            Fault::Garbage,
            Fault::Code(10),
            Fault::Code(4),
        ] {
            directory.data().fault = Some((searches, fault));
            let error = try_sync(&node, true).await.expect_err("fail");
            assert_has(&error, &[&directory.url, "hint: "]);
        }
    }
    assert_eq!(node.account(ADA).await["disabled"], false);
    assert_has(
        &status(&node).await,
        &[
            "the sync with the directory corp fails",
            "size or time limit",
        ],
    );
    node.refused(&["status"]).await;
    directory.data().fault = None;
    assert_eq!(sync_changes(&node).await[0], "disable ada@example.com");
    node.done(&["status"]).await;
}

#[tokio::test]
async fn wrong_filter_waits_for_a_confirmation() {
    let (node, _directory) = site(&SEVEN).await;
    let mut bob = signed_in(&node, "bob").await;
    for (filter, cause) in [
        ("(uid=nobody)", "finds no users"),
        ("(uid=ada)", "6 of 7 accounts"),
    ] {
        node.done(&[
            "settings",
            "set",
            &format!("providers.corp.user_filter={filter}"),
        ])
        .await;
        assert_has(
            &node.refused(&["ldap", "sync"]).await,
            &["the sync is held", cause],
        );
        assert_has(&status(&node).await, &["is held", cause, "--confirm"]);
        assert!(bob.is_signed_in().await);
    }
    eventually("the audit log has it", async || {
        events(&node).await[7..] == ["ldap.sync_held"]
    })
    .await;
    assert_has(
        &node.done(&["ldap", "sync", "--confirm"]).await,
        &["changed 6"],
    );
    assert!(!bob.is_signed_in().await);
    node.done(&["status"]).await;
}

#[tokio::test]
async fn wrong_settings_name_their_cause() {
    let (node, _directory) = site(&["ada"]).await;
    for (value, cause) in [
        (
            "corp.allow_plaintext=false",
            "would send passwords unencrypted",
        ),
        ("corp.urls=ldaps://127.0.0.1:1", "bind_password"),
        ("corp.user_filter=(a=b))(|(c=d)", "is not an LDAP filter"),
        ("corp.id_attribute=a)(b", "is not the name of an attribute"),
        ("corp.client_id=sojourn", "has no effect for a directory"),
        ("other.kind=ldap", "names a second directory"),
        ("other.base_dn=dc=com", "is only for a directory"),
    ] {
        let refusal = node
            .refused(&["settings", "set", &format!("providers.{value}")])
            .await;
        assert_has(&refusal, &[cause]);
    }
    for malformed in [
        "user_filter=(=a)",
        r"group_filter=(seeAlso=cn=a\, b)",
        "user_filter=(| (a=b) (c=d))",
    ] {
        let change = format!("providers.corp.{malformed}");
        assert_has(
            &node.refused(&["settings", "set", &change]).await,
            &["is not an LDAP filter", r"\5c"],
        );
    }
    sync(&node).await;
    let subtree = "providers.corp.user_filter=(&(entryDN:dnSubtreeMatch:=ou=a)(ou:dn:=b))";
    node.done(&["settings", "set", subtree]).await;
}

#[tokio::test]
async fn removed_directory_leaves_local_accounts() {
    let (node, directory) = site(&["ada", "bob"]).await;
    assert_has(
        &node.refused(&["settings", "undo"]).await,
        &["become local", "--yes"],
    );
    let unset = ["settings", "unset", "providers.corp"];
    assert_has(&node.refused(&unset).await, &["become local", "--yes"]);
    signed_in(&node, "ada").await;
    node.done(&[&unset[..], &["--yes"]].concat()).await;
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
    let local = "a brand new local passphrase";
    let set = node
        .run_with(&["user", "set-password", "bob", "--password-stdin"], local)
        .await;
    assert_eq!(set.status, 0, "{}", set.err);
    assert!(accepts(&node, "bob", local).await);
    assert_eq!(directory.user_binds().len(), 1);
    node.done(&["settings", "undo"]).await;
    signed_in(&node, "ada").await;
    assert!(!accepts(&node, "bob", local).await);
    sync(&node).await;
    assert_eq!(node.account("bob").await["password_scheme"], "");
}

#[tokio::test]
async fn token_cannot_choose_the_servers() {
    let (node, _directory) = site(&["ada"]).await;
    let other = TestDirectory::with(&["ada"]).await;
    node.done(&["user", "admin", ADA]).await;
    let token = node
        .done(&["token", "add", ADA, "--name", "ci", "--scope", "settings"])
        .await;
    let elsewhere = json!({
        "providers.corp.urls": [other.url], "providers.corp.bind_password": READER_PASSWORD,
    });
    for (values, expected) in [
        (elsewhere, StatusCode::FORBIDDEN),
        (
            json!({"providers.corp.group_filter": "(cn=staff)"}),
            StatusCode::OK,
        ),
    ] {
        let request = node.visitor().request(Method::PATCH, "/api/v1/settings");
        let request = request.bearer_auth(token.trim());
        let response = request.json(&json!({"values": values})).send().await;
        assert_eq!(response.expect("send the change").status(), expected);
    }
    assert!(other.data().binds.is_empty());
}
