//! Sign-in: passwords and passkeys of linked accounts, also while the directory is down.

use std::time::Duration;

use futures_util::future::join_all;
use serde_json::json;
use sha2::{Digest as _, Sha256};

use super::*;
use crate::fixtures::devices::{AuthenticatorApp, Passkey};
use crate::fixtures::ldap::server::{
    BindAnswer, Fault, PASSWORD_POLICY, READER_PASSWORD, TestDirectory, dn_of, password_of,
};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, signed_in, site, sync, sync_changes, table,
    try_sync,
};
use crate::harness::program::NodeSetup;
use crate::harness::{PASSWORD, TestCluster, TestMailbox};

const DOWN: &str = "directory cannot be reached";
const MANAGED: &str = "is managed in your organization";

async fn refusal_page(node: &TestNode, login: &str) -> String {
    let fields = [("email", login), ("password", "a wrong password")];
    let response = node.visitor().form("/login", &fields).await;
    assert_eq!(response.status(), StatusCode::UNAUTHORIZED);
    response
        .text()
        .await
        .expect("read the page")
        .replace(login, "")
}

#[tokio::test]
async fn only_the_entrys_password_signs_in() {
    let (node, directory) = site(&["ada", "bob"]).await;
    assert!(signed_in(&node, "ada").await.is_signed_in().await);
    assert!(accepts(&node, ADA, &password_of("ada")).await);
    let of_bob = password_of("bob");
    let refusals = tokio::join!(
        accepts(&node, "ada", &of_bob),
        accepts(&node, "*)(uid=*", &of_bob),
        accepts(&node, "nobody", &of_bob),
    );
    assert_eq!(refusals, (false, false, false));
    for password in ["", "\0"] {
        let response = node.visitor().sign_in("ada", password).await;
        assert!(response.status().is_client_error(), "{password:?}");
    }
    assert_eq!(directory.user_binds(), vec![dn_of("ada"); 3]);
}

#[tokio::test]
async fn password_is_neither_stored_nor_referred() {
    let other = TestDirectory::with(&["ada"]).await;
    let directory = TestDirectory::with(&["ada"]).await;
    directory.data().referral.clone_from(&other.url);
    let mut node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&directory.url])).await;
    signed_in(&node, "ada").await;
    directory.data().bind_fault = Some(Fault::Code(10));
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
    assert!(other.data().binds.is_empty());

    node.stop().await;
    let mut paths = vec![node.data()];
    let mut has_account = false;
    while let Some(path) = paths.pop() {
        if let Ok(entries) = path.read_dir() {
            paths.extend(entries.map(|entry| entry.expect("list a folder").path()));
        } else if let Ok(content) = std::fs::read(&path) {
            let has = |text: &str| memchr::memmem::find(&content, text.as_bytes()).is_some();
            assert!(
                !has(&password_of("ada")) && !has(READER_PASSWORD),
                "{path:?}"
            );
            has_account |= has(ADA);
        }
    }
    assert!(has_account);
}

#[tokio::test(flavor = "multi_thread")]
async fn passwords_are_never_logged() {
    let directory = TestDirectory::with(&["ada"]).await;
    let setup = NodeSetup::new().with("SOJOURN_LOG", "debug,ldap3=trace");
    let toml = table(&[&directory.url]);
    std::fs::write(setup.file("sojourn.toml"), toml).expect("write the settings");
    let node = setup.start();
    setup.done(&["ldap", "sync"]);
    let password = password_of("ada");
    for (fault, status) in [(None, 200), (Some(Fault::Garbage), 401)] {
        directory.data().bind_fault = fault;
        assert_eq!(
            node.visitor().sign_in("ada", &password).await.status(),
            status
        );
    }
    eventually("the node logs the refusal", async || {
        node.log().contains("a sign-in was refused")
    })
    .await;
    let log = node.log();
    assert!(
        !log.contains(&password) && !log.contains("passphrase"),
        "{log}"
    );
}

#[tokio::test]
async fn password_goes_to_one_server_only() {
    let first = TestDirectory::with(&["ada"]).await;
    let second = TestDirectory::with(&["ada"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().bind_fault = Some(Fault::Garbage);
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
    assert_eq!(
        (first.user_binds().len(), second.user_binds().len()),
        (1, 0)
    );
    first.data().is_down = true;
    signed_in(&node, "ada").await;
    assert_eq!(sync(&node).await.server, second.url);
}

#[tokio::test]
async fn sign_ins_return_to_the_first_server() {
    let first = TestDirectory::with(&["ada"]).await;
    let second = TestDirectory::with(&["ada"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().is_down = true;
    signed_in(&node, "ada").await;
    first.data().is_down = false;
    first.data().set("ada", "nsaccountlock", "true");
    crate::harness::eventually("the lock applies without a sync", async || {
        !accepts(&node, "ada", &password_of("ada")).await
    })
    .await;
}

#[tokio::test]
async fn failed_search_goes_to_the_next_server() {
    let first = TestDirectory::with(&["ada"]).await;
    let second = TestDirectory::with(&["ada"]).await;
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&[&first.url, &second.url])).await;
    first.data().fault = Some((0, Fault::Code(51)));
    signed_in(&node, "ada").await;
    assert!(first.user_binds().is_empty());
    first.data().fault = None;
    second.data().fault = Some((0, Fault::Disconnect));
    assert_eq!(sync(&node).await.server, first.url);
}

#[tokio::test]
async fn new_password_revokes_only_older_sessions() {
    let (node, directory) = site(&["ada"]).await;
    directory
        .data()
        .set("ada", "pwdchangedtime", "20260801000000Z");
    sync(&node).await;
    let mut first = signed_in(&node, "ada").await;
    directory
        .data()
        .set("ada", "pwdchangedtime", "20260901000000Z");
    let mut second = signed_in(&node, "ada").await;
    assert!(!first.is_signed_in().await);
    assert!(sync_changes(&node).await.is_empty());
    assert!(second.is_signed_in().await);
    directory
        .data()
        .set("ada", "pwdchangedtime", "20260902000000Z");
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
    assert!(!second.is_signed_in().await);
}

#[tokio::test]
async fn passkey_needs_the_entry_before_any_sync() {
    let (node, directory) = site(&["ada"]).await;
    let (passkey, _) = Passkey::add(&mut signed_in(&node, "ada").await).await;
    assert!(passkey.sign_in(&mut node.visitor()).await.is_redirection());
    directory.data().remove("ada");
    // a namesake is somebody else
    directory.data().add("ada");
    assert_eq!(
        passkey.sign_in(&mut node.visitor()).await,
        StatusCode::UNAUTHORIZED
    );
    assert!(!accepts(&node, "ada", &password_of("ada")).await);
}

#[tokio::test]
async fn password_is_one_factor_and_confirms_identity() {
    let (node, _directory) = site(&["ada"]).await;
    let mut ada = signed_in(&node, "ada").await;
    node.pass(11 * 60);
    assert_has(
        &ada.page("/account/confirm").await.1,
        &[r#"name="password""#],
    );
    let password = password_of("ada");
    let confirmed = ada
        .form("/account/confirm", &[("password", &password)])
        .await;
    assert!(confirmed.status().is_redirection(), "{confirmed:?}");
    AuthenticatorApp::add(&mut ada, node.wall_ms()).await;
    let mut browser = node.visitor();
    let fields = [("email", "ada"), ("password", &password)];
    let response = browser.form("/login", &fields).await;
    assert_eq!(response.headers()["location"], "/login/verify");
    assert!(!browser.is_signed_in().await);
}

#[tokio::test]
async fn outage_stops_only_directory_passwords() {
    let (node, directory) = site(&["ada"]).await;
    node.add_account("local@example.com").await;
    let mut ada = signed_in(&node, "ada").await;
    let (passkey, _) = Passkey::add(&mut ada).await;
    directory.data().is_down = true;
    let page = refusal_page(&node, ADA).await;
    assert_has(&page, &[DOWN]);
    let others = tokio::join!(
        refusal_page(&node, "local@example.com"),
        refusal_page(&node, "nobody@example.com")
    );
    assert_eq!(others, (page.clone(), page));
    assert!(ada.is_signed_in().await);
    assert!(accepts(&node, "local@example.com", PASSWORD).await);
    node.pass(23 * 3_600);
    node.run_job(Job::LdapSync).await;
    assert!(passkey.sign_in(&mut node.visitor()).await.is_redirection());
    node.pass(2 * 3_600);
    node.run_job(Job::LdapSync).await;
    assert_eq!(
        passkey.sign_in(&mut node.visitor()).await,
        StatusCode::UNAUTHORIZED
    );
    directory.data().is_down = false;
    assert!(passkey.sign_in(&mut node.visitor()).await.is_redirection());
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn silent_server_refuses_the_sign_in() {
    let (node, directory) = site(&["ada"]).await;
    directory.data().fault = Some((0, Fault::Silence));
    assert_has(&refusal_page(&node, ADA).await, &[DOWN]);
}

#[tokio::test]
async fn linked_account_gets_no_local_password() {
    let mailbox = TestMailbox::start().await;
    let mail = [
        ("mail.smtp", &*mailbox.url),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&[&SETTINGS[..], &mail].concat()).await;
    node.add_account(ADA).await;
    let link = node.done(&["user", "link", ADA]).await;
    let (_, token) = link.trim().rsplit_once('/').expect("find the token");
    let directory = TestDirectory::with(&[]).await;
    let entry = directory.data().add("ada");
    connect(&node, &table(&[&directory.url])).await;

    let new = "a brand new local passphrase";
    let fields = [("password", new)];
    let used = node
        .visitor()
        .form(&format!("/link/{token}"), &fields)
        .await;
    assert!(used.status().is_client_error(), "{used:?}");
    node.visitor().form("/recover", &[("email", ADA)]).await;
    let notice = mailbox.receive(ADA, "Choose a new password").await;
    assert_has(&notice.text, &["directory"]);
    assert_eq!((notice.path(), notice.code()), ("/login", None));
    // only a local account gets a recovery link
    node.done(&["settings", "unset", "providers.corp", "--yes"])
        .await;
    node.visitor().form("/recover", &[("email", ADA)]).await;
    let mail = mailbox.receive(ADA, "Choose a new password").await;
    connect(&node, &table(&[&directory.url])).await;
    assert_has(&node.visitor().page(mail.path()).await.1, &[MANAGED]);
    let recovered = node.visitor().form(mail.path(), &fields).await;
    assert_eq!(recovered.status(), StatusCode::CONFLICT);
    assert_has(&node.refused(&["user", "link", ADA]).await, &[MANAGED]);
    let set = node
        .run_with(&["user", "set-password", ADA, "--password-stdin"], new)
        .await;
    assert_has(&set.err, &[MANAGED]);

    let mut ada = signed_in(&node, "ada").await;
    let current = password_of("ada");
    for (path, fields) in [
        (
            "/account/password",
            &[("current", &*current), ("new", new)][..],
        ),
        (
            "/account/profile",
            &[("first_name", "Eve"), ("last_name", "")],
        ),
        ("/account/email", &[("email", "eve@example.com")]),
        ("/account/delete", &[]),
    ] {
        let response = ada.form(path, fields).await;
        assert_eq!(response.status(), StatusCode::CONFLICT, "{path}");
        assert_has(&response.text().await.expect("read the page"), &[MANAGED]);
    }
    let account = node.account(ADA).await;
    // no page shows the id of this link
    let digest = Sha256::digest(format!("ldap:directory\0{entry}"));
    let id = sojourn_base::hex::encode(&digest[..16]);
    let removed = ada
        .form(&format!("/account/security/providers/{id}/remove"), &[])
        .await;
    assert_eq!(removed.status(), StatusCode::CONFLICT);
    assert_eq!(account["password_scheme"], json!(""));
    assert_has(
        &ada.page("/account").await.1,
        &["ada Stout", "Change them there"],
    );
    assert_has(&ada.page("/account/security").await.1, &["Change it there"]);
    let refusals = tokio::join!(accepts(&node, ADA, PASSWORD), accepts(&node, ADA, new));
    assert_eq!(refusals, (false, false));
}

#[tokio::test]
async fn expired_and_temporary_passwords_are_explained() {
    let (node, directory) = site(&["ada"]).await;
    let policy = |value: &'static [u8]| Some((PASSWORD_POLICY, value));
    let password = password_of("ada");
    for (code, text, control, status) in [
        // OpenLDAP: expired, temporary, locked, and about to expire
        (49, "", policy(b"\x30\x03\x81\x01\x00"), 422),
        (0, "", policy(b"\x30\x03\x81\x01\x02"), 422),
        (49, "", policy(b"\x30\x03\x81\x01\x01"), 401),
        (0, "", policy(b"\x30\x05\xa0\x03\x80\x01\x02"), 303),
        (0, "", Some(("2.16.840.1.113730.3.4.4", &b"0"[..])), 422),
        (
            49,
            "AcceptSecurityContext error, data 532, v1db1",
            None,
            422,
        ),
        (
            49,
            "AcceptSecurityContext error, data 773, v1db1",
            None,
            422,
        ),
    ] {
        let answer = BindAnswer {
            code,
            text,
            control,
        };
        directory.data().bind_answer = answer;
        let mut browser = node.visitor();
        let fields = [("email", "ada"), ("password", &password)];
        let response = browser.form("/login", &fields).await;
        assert_eq!(response.status().as_u16(), status, "{answer:?}");
        let page = response.text().await.expect("read the page");
        assert_eq!(page.contains("has expired or is temporary"), status == 422);
        assert_eq!(browser.is_signed_in().await, status == 303, "{answer:?}");
    }
    assert!(!accepts(&node, "ada", "a wrong password").await);
    eventually("the audit log has both causes", async || {
        let events = node.done(&["activity", "--after", "0", "--json"]).await;
        events.contains("the directory password has expired")
            && events.contains("the directory password is temporary")
    })
    .await;
}

#[tokio::test]
async fn expired_kerberos_password_begins_no_session() {
    let (node, directory) = site(&["ada"]).await;
    for (expiry, status) in [
        ("20900101000000Z", 200),
        ("19700101000000Z", 200),
        ("soon", 422),
        ("20200101000000Z", 422),
    ] {
        directory.data().set("ada", "krbpasswordexpiration", expiry);
        let response = node.visitor().sign_in("ada", &password_of("ada")).await;
        assert_eq!(response.status().as_u16(), status, "{expiry}");
    }
    assert!(!accepts(&node, "ada", "a wrong password").await);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn stale_bind_password_is_paused_on_all_nodes() {
    let cluster = TestCluster::with(3, &SETTINGS).await;
    let leader = &cluster.nodes[cluster.leader().await];
    let directory = TestDirectory::with(&["ada"]).await;
    let toml = table(&[&directory.url]);
    connect(leader, &toml).await;
    let password = password_of("ada");
    for node in &cluster.nodes {
        eventually("the node uses the directory", async || {
            accepts(node, "ada", &password).await
        })
        .await;
    }
    directory.data().reader_password = Some("rotated");
    directory.data().binds.clear();
    let nodes = cluster.nodes.iter().cycle().take(9);
    let results = join_all(nodes.map(|node| accepts(node, "ada", &password))).await;
    assert_eq!(results, [false; 9]);
    leader.run_job(Job::LdapSync).await;
    let refusals = directory.data().binds.len();
    assert!((1..=3).contains(&refusals), "{refusals}");
    connect(leader, &toml.replace(READER_PASSWORD, "rotated")).await;
    signed_in(leader, "ada").await;
}

#[tokio::test]
async fn pause_ends_with_time_or_by_command() {
    let (node, directory) = site(&["ada"]).await;
    directory.data().reader_password = Some("rotated");
    directory.data().binds.clear();
    for (minutes, binds) in [(0, 1), (30, 1), (6, 2), (60, 2), (11, 3)] {
        node.pass(minutes * 60);
        node.run_job(Job::LdapSync).await;
        assert_eq!(directory.data().binds.len(), binds, "{minutes}");
    }
    directory.data().reader_password = None;
    sync(&node).await;
    signed_in(&node, "ada").await;
}

#[tokio::test]
async fn slow_link_serves_simultaneous_sign_ins() {
    let (node, directory) = site(&["ada"]).await;
    directory.data().latency = Some(Duration::from_millis(400));
    let password = password_of("ada");
    let results = join_all((0..10).map(|_| accepts(&node, "ada", &password))).await;
    assert_eq!(results, [true; 10]);
}

#[tokio::test]
async fn outage_does_not_prolong_the_pause() {
    let (node, directory) = site(&["ada"]).await;
    directory.data().reader_password = Some("rotated");
    node.run_job(Job::LdapSync).await;
    directory.data().reader_password = None;
    node.pass(36 * 60);
    directory.data().is_down = true;
    node.run_job(Job::LdapSync).await;
    directory.data().is_down = false;
    signed_in(&node, "ada").await;
}

#[tokio::test]
async fn refused_bind_dn_tries_one_more_server() {
    let servers = join_all((0..3).map(|_| TestDirectory::with(&["ada"]))).await;
    let urls: Vec<&str> = servers.iter().map(|it| it.url.as_str()).collect();
    let node = TestNode::with(&SETTINGS).await;
    connect(&node, &table(&urls)).await;
    servers[0].data().reader_password = Some("rotated");
    signed_in(&node, "ada").await;
    signed_in(&node, "ada").await;
    assert_eq!(servers[1].user_binds().len(), 2);
    servers[1].data().reader_password = Some("rotated");
    try_sync(&node, false).await.expect_err("fail");
    assert!(servers[2].data().binds.is_empty());
}

#[tokio::test]
async fn outage_uses_up_only_local_attempts() {
    let (node, directory) = site(&["ada"]).await;
    let local = "local@example.com";
    node.add_account(local).await;
    directory.data().is_down = true;
    let password = password_of("ada");
    for login in ["ada", local] {
        join_all((0..10).map(|_| accepts(&node, login, &password))).await;
    }
    directory.data().is_down = false;
    signed_in(&node, "ada").await;
    let limited = node.visitor().sign_in(local, PASSWORD).await;
    assert_eq!(limited.status(), StatusCode::TOO_MANY_REQUESTS);
}

async fn windows_site() -> (TestNode, TestDirectory) {
    let directory = TestDirectory::with(&["ada"]).await;
    directory.data().make_windows_user("ada");
    let node = TestNode::with(&SETTINGS).await;
    let toml = table(&[&directory.url]).replace("'ldap'", "'active-directory'");
    connect(&node, &toml).await;
    (node, directory)
}

#[tokio::test]
async fn windows_logon_names_sign_in() {
    let (node, directory) = windows_site().await;
    let password = password_of("ada");
    for login in [r"CORP\ada", r"corp\ADA", "A.Stout@corp.example"] {
        assert!(accepts(&node, login, &password).await, "{login}");
    }
    let others = [r"CORP\*", r"CORP\x)(uid=ada", r"CORP\", "*@corp.example"];
    let results = join_all(others.map(|login| accepts(&node, login, &password))).await;
    assert_eq!(results, [false; 4]);
    directory.data().set("ada", "useraccountcontrol", "514");
    assert!(!accepts(&node, r"CORP\ada", &password).await);
    assert_eq!(directory.user_binds().len(), 3);
}

#[tokio::test]
async fn logon_names_share_one_rate_limit() {
    let (node, directory) = windows_site().await;
    let mut known = signed_in(&node, "ada").await;
    directory.data().binds.clear();
    let logins: Vec<String> = (0..10).map(|at| format!(r"CORP{at}\ada")).collect();
    join_all(logins.iter().map(|it| accepts(&node, it, "a guess"))).await;
    let password = password_of("ada");
    assert!(!accepts(&node, "a.stout@corp.example", &password).await);
    assert!(!accepts(&node, "ada", &password).await);
    assert_eq!(directory.user_binds().len(), 10);
    assert!(accepts(&node, ADA, &password).await);
    let response = known.sign_in(r"CORP\ada", &password).await;
    assert_eq!(response.status(), StatusCode::OK);
}
