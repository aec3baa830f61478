//! Directory: the accounts that the old program has linked to OpenLDAP still follow their entries.
//!
//! A server in this process has the same entries.

use serde::Deserialize;
use sojourn_store::jobs::Job;

use crate::fixtures::ldap::server::{READER_PASSWORD, TestDirectory, dn_of, password_of};
use crate::fixtures::ldap::sync_changes;
use crate::fixtures::settings::status;
use crate::formats::format_8::signed_in;
use crate::formats::{Cookies, GoldenData, browser_with, run_json};
use crate::harness::TestNode;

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
    let status = status(node).await;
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

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn first_sync_after_the_upgrade_waits_for_confirmation() {
    let golden = GoldenData::read(10);
    let node = golden.serve_directory(&[]).await;
    let directory = TestDirectory::with(&["u1"]).await;
    let parts = golden.parts.iter().flat_map(|part| &part.format_10);
    let accounts = Vec::from_iter(parts.map(|data| &data.accounts));
    for part in &accounts {
        part.added.add_to(&directory);
        part.linked.add_to(&directory);
        let members = vec![dn_of(&part.added.name)];
        directory.data().set_group(&part.group, members);
    }
    // the old program has not read this mark
    let locked = &accounts[0].added.name;
    directory.data().set(locked, "nsaccountlock", "true");
    // before the first sync, which trusts the server that it finds in the settings
    point_to(&node, &directory).await;

    let addition = "add u1@example.com".to_owned();
    assert!(!sync_changes(&node).await.contains(&addition));
    let status = status(&node).await;
    for part in ["since the upgrade", "add u1@"] {
        assert!(status.contains(part), "{status}");
    }
    assert_eq!(node.account(locked).await["disabled"], false);

    node.done(&["ldap", "sync", "--confirm"]).await;
    assert_eq!(node.account(locked).await["disabled"], true);
    signed_in(&node, "u1", &password_of("u1")).await;
    directory.data().add("u2");
    let addition = "add u2@example.com".to_owned();
    assert!(sync_changes(&node).await.contains(&addition));
}
