//! Directory: the accounts that the old program has linked to OpenLDAP still follow their entries.
//!
//! A server in this process has the same entries.

use serde::Deserialize;
use sojourn_store::jobs::Job;

use crate::formats::format_8::signed_in;
use crate::formats::{Cookies, browser_with, run_json};
use crate::harness::TestNode;
use crate::ldap::server::{READER_PASSWORD, TestDirectory, dn_of, password_of};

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
    run_json(node, "ldap sync").await;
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
