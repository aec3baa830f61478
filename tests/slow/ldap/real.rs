//! Real: OpenLDAP, and Samba as Active Directory.

use std::time::Instant;

use serde_json::json;

use super::*;
use crate::fixtures::chromium::Chromium;
use crate::fixtures::ldap::programs::{RealDirectory, encode_password, person_ldif};
use crate::fixtures::ldap::server::{BASE, dn_of, group_dn, password_of};
use crate::fixtures::ldap::{
    ADA, SETTINGS, accepts, assert_has, connect, node_for, signed_in, sync, sync_changes, table,
};
use crate::fixtures::page_check::{SUBMIT, clear_cookies, connect_phone, open_phone};
use crate::fixtures::settings::{may_enter, wiki_rule};
use crate::harness::{TestCluster, TestFront, free_address};

const UNLOCKED: &str = "user_filter = '(!(pwdAccountLockedTime=000001010000Z))'\n";

/// Ada and Bob. Ada is in `team`, which is in `staff`.
fn company() -> String {
    let groups = format!(
        "dn: {0}\nobjectClass: groupOfUniqueNames\nuniqueMember: {1}\n\n\
         dn: {2}\nobjectClass: groupOfNames\nmember: {0}\n\n",
        group_dn("team"),
        dn_of("ada"),
        group_dn("staff")
    );
    person_ldif("ada") + &person_ldif("bob") + &groups
}

fn crowd(size: usize) -> String {
    let mut ldif: String = (0..size).map(|n| person_ldif(&format!("u{n}"))).collect();
    for first in (0..size).step_by(100) {
        ldif += &format!(
            "dn: {}\nobjectClass: groupOfNames\n",
            group_dn(&format!("g{first}"))
        );
        ldif.extend((first..first + 100).map(|n| format!("member: {}\n", dn_of(&format!("u{n}")))));
        ldif += "\n";
    }
    ldif
}

async fn refusal(node: &TestNode, toml: &str) -> String {
    let file = node.write_file("directory.toml", toml);
    node.refused(&["ldap", "sync", "--dry-run", "--file", &file])
        .await
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn openldap_signs_in_and_locks_out() {
    let server = RealDirectory::openldap(&company(), "unlimited", true).await;
    let node = node_for(&server).await;
    let closed = format!("ldaps://{}", free_address());
    connect(&node, &(table(&[&server.url, &closed]) + UNLOCKED)).await;
    assert_eq!(
        node.account(ADA).await["groups"],
        json!(["corp:staff", "corp:team"])
    );
    let mut ada = signed_in(&node, "ada").await;
    assert!(!accepts(&node, "ada", "a wrong password").await);

    let dn = dn_of("ada");
    server.change(&format!(
        "dn: {dn}\nchangetype: modrdn\nnewrdn: uid=ada.lovelace\ndeleteoldrdn: 1\n"
    ));
    assert!(accepts(&node, ADA, &password_of("ada")).await);
    assert_eq!(sync_changes(&node).await, ["update ada@example.com"]);
    assert!(ada.is_signed_in().await);
    server.replace(&dn_of("ada.lovelace"), "userPassword", "another password");
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);
    assert!(!ada.is_signed_in().await);
    assert!(accepts(&node, "ada.lovelace", "another password").await);
    server.replace(&dn_of("bob"), "pwdAccountLockedTime", "000001010000Z");
    assert_eq!(sync_changes(&node).await, ["disable bob@example.com"]);
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn errors_of_openldap_name_their_remedy() {
    let server = RealDirectory::openldap(&crowd(600), "500", true).await;
    let node = node_for(&server).await;
    let toml = table(&[&server.url]);
    for (toml, parts) in [
        (toml.clone(), ["after 500 entries", "size=unlimited"]),
        (
            toml.replace("passphrase", "typo"),
            ["result 49", "check bind_dn and bind_password"],
        ),
        (
            toml.replace("base_dn = '", "base_dn = 'ou=no,"),
            ["result 32", "check base_dn"],
        ),
        (
            toml.replace("base_dn = '", "base_dn = 'ou=groups,"),
            ["finds no users", "base_dn"],
        ),
        (
            toml.replace("ldaps:", "ldap:"),
            ["ldap://127.0.0.1", "needs ldaps://"],
        ),
    ] {
        assert_has(&refusal(&node, &toml).await, &parts);
    }
    let nameless = RealDirectory::openldap("", "500", false).await;
    let toml = table(&[&nameless.url]);
    assert_has(
        &refusal(&TestNode::start().await, &toml).await,
        &["outbound.ca_file"],
    );
    assert_has(
        &refusal(&node_for(&nameless).await, &toml).await,
        &["as a subject alternative name"],
    );
}

/// Prints the times, the memory, and how long session checks take meanwhile.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs OpenLDAP (tests/all)"]
async fn large_directory_is_synced_in_batches() {
    for size in [2_000, 20_000] {
        let server = RealDirectory::openldap(&crowd(size), "unlimited", true).await;
        let node = node_for(&server).await;
        let mut local = node.approved("local@example.com").await;
        let mut median_check = async |is_done: &dyn Fn(usize) -> bool| {
            let mut times = Vec::new();
            while !is_done(times.len()) {
                let started = Instant::now();
                assert!(local.is_signed_in().await);
                times.push(started.elapsed());
                tokio::time::sleep(std::time::Duration::from_millis(10)).await;
            }
            times.sort();
            times.get(times.len() / 2).copied()
        };
        let idle = median_check(&|count| count == 100).await;
        let file = node.write_file("directory.toml", table(&[&server.url]));
        node.done(&["settings", "apply", &file]).await;
        let (started, took) = (Instant::now(), std::cell::OnceCell::new());
        let first = async {
            sync(&node).await;
            took.get_or_init(|| started.elapsed());
        };
        let is_synced = |_| took.get().is_some();
        let ((), busy) = tokio::join!(first, median_check(&is_synced));
        let started = Instant::now();
        let second = sync(&node).await;
        assert_eq!((second.users, second.changes.len()), (size, 0));
        let last = format!("u{}", size - 1);
        assert_eq!(
            node.account(&last).await["groups"],
            json!([format!("corp:g{}", size - 100)])
        );
        let status = std::fs::read_to_string("/proc/self/status").expect("read the memory");
        let memory = status.lines().find(|line| line.starts_with("VmHWM"));
        println!(
            "{size} people: first sync {took:?}, next {:?}, {memory:?}; session check {idle:?}, meanwhile {busy:?}",
            started.elapsed()
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and OpenLDAP (.ci/run)"]
async fn leaver_cannot_return_by_passkey_on_any_node() {
    let server = RealDirectory::openldap(&company(), "unlimited", true).await;
    let front = TestFront::start().await;
    let settings = [
        ("public_url", &*front.url),
        SETTINGS[1],
        ("outbound.ca_file", &server.ca_file),
    ];
    let cluster = TestCluster::with(3, &settings).await;
    connect(
        &cluster.nodes[0],
        &(table(&[&server.url]) + UNLOCKED + &wiki_rule("corp:staff")),
    )
    .await;
    front.set_nodes(cluster.nodes.iter().map(|node| node.url.as_str()));
    let chromium = Chromium::start().await;
    let phone = open_phone(&chromium, &front.url).await;
    connect_phone(&phone).await;
    let passkey = "form[data-passkey] button";

    phone.open("/login?next=/account").await;
    phone.fill("#signin-email", "ada").await;
    phone.fill("#signin-password", &password_of("ada")).await;
    phone.press(SUBMIT).await;
    phone.open("/account/security/passkey").await;
    phone.press(passkey).await;
    clear_cookies(&phone).await;
    phone.open("/login?next=/account").await;
    phone.press(passkey).await;
    phone.wait_for_path("/account").await;
    let mut copy = cluster.nodes[0].visitor();
    copy.cookies.extend(phone.cookies().await);
    for node in &cluster.nodes {
        assert!(may_enter(&copy, node, "wiki.example.com").await);
    }

    server.replace(&dn_of("ada"), "pwdAccountLockedTime", "000001010000Z");
    assert_eq!(
        sync_changes(&cluster.nodes[1]).await,
        ["disable ada@example.com"]
    );
    for node in &cluster.nodes {
        eventually("the session is revoked", async || {
            !copy.moved_to(node).is_signed_in().await
        })
        .await;
        front.set_nodes([node.url.as_str()].into_iter());
        clear_cookies(&phone).await;
        phone.open("/login").await;
        phone.press(passkey).await;
        assert_has(
            &phone.text("main").await,
            &["This passkey was not accepted"],
        );
    }
    phone.close().await;
}

fn domain_user(name: &str, password: &str) -> String {
    format!(
        "dn: cn={name},cn=Users,{BASE}\nobjectClass: user\nsAMAccountName: {name}\nmail: {name}@example.com\n\
         userAccountControl: 512\nunicodePwd:: {}\n\n",
        encode_password(password)
    )
}

#[tokio::test]
#[ignore = "needs root for Samba (tests/all)"]
async fn active_directory_signs_in_and_locks_out() {
    const PASSWORD: &str = "Pässw0rd of the domain";
    let server = RealDirectory::samba().await;
    let dn = |name: &str| format!("cn={name},cn=Users,{BASE}");
    server.change(
        &["reader", "ada", "bob", "cy"]
            .map(|it| domain_user(it, PASSWORD))
            .concat(),
    );
    for (group, member) in [("team", "ada"), ("staff", "team")] {
        server.change(&format!(
            "dn: {}\nobjectClass: group\nmember: {}\n",
            dn(group),
            dn(member)
        ));
    }
    let node = node_for(&server).await;
    let toml = format!(
        "[providers.corp]\nkind = 'active-directory'\nurls = ['{}']\nbind_dn = 'reader@example.com'\n\
         bind_password = '{PASSWORD}'\nbase_dn = '{BASE}'\n",
        server.url
    );
    connect(&node, &toml).await;
    assert_eq!(
        node.account("ada").await["groups"],
        json!(["corp:staff", "corp:team"])
    );
    let mut ada = node.visitor();
    assert_eq!(ada.sign_in("ADA", PASSWORD).await.status(), StatusCode::OK);
    assert!(!accepts(&node, "ada", "a wrong password").await);

    let new = encode_password("An0ther password");
    server.change(&format!(
        "dn: {}\nchangetype: modify\nreplace: unicodePwd\nunicodePwd:: {new}\n",
        dn("ada")
    ));
    server.replace(&dn("bob"), "userAccountControl", "514");
    // in 2019
    server.replace(&dn("cy"), "accountExpires", "132000000000000000");
    let mut changes = sync_changes(&node).await;
    changes.sort();
    assert_eq!(
        changes,
        [
            "disable bob@example.com",
            "disable cy@example.com",
            "sign out ada@example.com"
        ]
    );
    assert!(!ada.is_signed_in().await);
    assert!(accepts(&node, "ada", "An0ther password").await);
}
