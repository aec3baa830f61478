//! Directory: the accounts that the old program has linked to OpenLDAP still follow their entries.
//!
//! A server in this process has the same entries.

use serde::Deserialize;
use sojourn_store::jobs::Job;

use crate::formats::format_8::signed_in;
use crate::formats::{Cookies, GoldenData, browser_with, run_json};
use crate::harness::TestNode;
use crate::ldap::server::{READER_PASSWORD, TestDirectory, dn_of, group_dn, password_of};

#[derive(Deserialize)]
pub(super) struct LinkedAccounts {
    /// Has got an account from a sync. It is the only member of `group`, and has the `session`.
    added: Entry,
    group: String,
    pub(super) session: Cookies,
    /// Had a local account before.
    linked: Entry,
    /// Has left the directory, so a sync has disabled the account.
    departed: Entry,
}

#[derive(Deserialize)]
struct Entry {
    name: String,
    id: String,
    password_changed_at: String,
}

impl Entry {
    fn add_to(&self, directory: &TestDirectory) {
        let mut data = directory.data();
        data.add(&self.name);
        data.set(&self.name, "entryuuid", &self.id);
        data.set(&self.name, "pwdchangedtime", &self.password_changed_at);
    }
}

pub(super) async fn check(node: &TestNode, parts: &[&LinkedAccounts]) {
    node.run_job(Job::LdapSync).await;
    let status = node.run_with(&["status"], "").await.out;
    let failure = "the directory office fails (last complete: ";
    assert!(status.contains(failure), "{status}");
    let directory = TestDirectory::with(&[]).await;
    for part in parts {
        for entry in [&part.added, &part.linked, &part.departed] {
            entry.add_to(&directory);
        }
        let mut data = directory.data();
        data.set_group(&part.group, vec![dn_of(&part.added.name)]);
        // only the stored ID now leads to the account
        let name = &part.linked.name;
        data.set(name, "mail", &format!("{name}@example.org"));
    }
    point_to(node, &directory).await;
    // another server than before enables an account
    run_json(node, "ldap sync --confirm").await;
    for part in parts {
        // a sync revokes it if the account has another time of its password than the entry
        let has_session = browser_with(node, &part.session).is_signed_in().await;
        assert!(has_session, "{}", part.added.name);
        let name = &part.linked.name;
        assert_eq!(
            node.account(name).await["email"],
            format!("{name}@example.org")
        );
        // a sync enables only the accounts that a sync has disabled
        let name = &part.departed.name;
        signed_in(node, name, &password_of(name)).await;
    }
}

async fn point_to(node: &TestNode, directory: &TestDirectory) {
    let urls = format!("providers.office.urls={}", directory.url);
    let set = [
        "settings",
        "set",
        &urls,
        "--stdin",
        "providers.office.bind_password",
    ];
    let output = node.run_with(&set, READER_PASSWORD).await;
    assert_eq!(output.status, 0, "{}", output.err);
}

/// What a sync changes at once.
async fn sync(node: &TestNode) -> Vec<String> {
    let mut changes = crate::ldap::sync_changes(node).await;
    changes.sort();
    changes
}

fn add_newer_user(directory: &TestDirectory, name: &str) {
    directory.data().add(name);
    directory.data().set(name, "objectclass", "nsPerson");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn only_first_findings_after_the_upgrade_wait() {
    let mut node = GoldenData::read(10).open_directory(&[]).await;
    let directory = TestDirectory::with(&["u1", "u2", "u3"]).await;
    point_to(&node, &directory).await;
    node.done(&["ldap", "sync", "--confirm"]).await;

    directory.data().set("u1", "nsaccountlock", "true");
    directory
        .data()
        .set("u3", "pwdupdatetime", "20240101000000Z");
    add_newer_user(&directory, "u4");
    let unix = [
        ("objectclass", "posixGroup"),
        ("cn", "unix"),
        ("memberuid", "u3"),
    ];
    let unix = unix.map(|(name, value)| (name, vec![value.to_owned()]));
    directory
        .data()
        .entries
        .insert(group_dn("unix"), unix.into());
    let report = node.done(&["ldap", "sync", "--confirm"]).await;
    assert!(report.contains("changed 0"), "{report}");

    node.done(&["cluster", "upgrade"]).await;
    assert!(sync(&node).await.is_empty());
    let status = node.run_with(&["status"], "").await.out;
    for part in ["disable u1@", "add u4@", "office:unix"] {
        assert!(status.contains(part), "{status}");
    }
    signed_in(&node, "u1", &password_of("u1")).await;

    node.restart().await;
    directory.data().set("u2", "nsaccountlock", "true");
    directory
        .data()
        .set("u3", "pwdupdatetime", "20250101000000Z");
    add_newer_user(&directory, "u5");
    assert_eq!(
        sync(&node).await,
        [
            "add u5@example.com",
            "disable u2@example.com",
            "sign out u3@example.com"
        ]
    );

    let report = node.done(&["ldap", "sync", "--confirm"]).await;
    assert!(report.contains("changed 3"), "{report}");
    node.done(&["ldap", "sync"]).await;
    assert_eq!(node.account("u1").await["disabled"], true);
    assert_eq!(node.account("u3").await["groups"][0], "office:unix");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn posix_copy_does_not_freeze_an_older_group() {
    let node = GoldenData::read(10).open_directory(&[]).await;
    let directory = TestDirectory::with(&["u1", "u2"]).await;
    directory.data().set_group("ops", vec![dn_of("u1")]);
    let copy = [
        ("objectclass", "posixGroup"),
        ("cn", "ops"),
        ("memberuid", "u1"),
    ];
    let copy = copy.map(|(name, value)| (name, vec![value.to_owned()]));
    directory
        .data()
        .entries
        .insert(group_dn("ops,ou=unix"), copy.into());
    point_to(&node, &directory).await;
    node.done(&["ldap", "sync", "--confirm"]).await;
    node.done(&["cluster", "upgrade"]).await;
    assert!(sync(&node).await.is_empty());
    node.done(&["ldap", "sync", "--confirm"]).await;
    directory.data().set_group("ops", vec![dn_of("u2")]);
    assert_eq!(
        sync(&node).await,
        ["update u1@example.com", "update u2@example.com"]
    );
    directory.data().entries.remove(&group_dn("ops"));
    assert_eq!(sync(&node).await, ["update u2@example.com"]);
    node.done(&["ldap", "sync", "--confirm"]).await;
    assert!(sync(&node).await.is_empty());
    assert_eq!(node.account("u1").await["groups"][0], "office:ops");
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn names_roles_and_namesakes_wait_for_the_upgrade() {
    let node = GoldenData::read(10).open_directory(&[]).await;
    let directory = TestDirectory::with(&["u1"]).await;
    let dn = dn_of("u1,cn=users,cn=accounts");
    let mut entry = directory.data().remove("u1");
    entry.remove("givenname");
    entry.remove("sn");
    entry.insert("displayname", vec!["Una Stout".into()]);
    directory.data().entries.insert(dn.clone(), entry);
    directory.data().set_group("helpdesk", vec![dn]);
    point_to(&node, &directory).await;
    node.done(&["ldap", "sync", "--confirm"]).await;
    let account = node.account("u1").await;
    assert_ne!(account["first_name"], "Una");
    assert_eq!(account["groups"][0], "office:helpdesk");

    let copy = directory.data().entries[&group_dn("helpdesk")].clone();
    directory
        .data()
        .entries
        .insert(group_dn("helpdesk,ou=guests"), copy);
    sync(&node).await;
    assert!(node.account("u1").await["groups"][0].is_null());
    node.done(&["cluster", "upgrade"]).await;
    sync(&node).await;
    assert_eq!(node.account("u1").await["first_name"], "Una");
}
