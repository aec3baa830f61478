//! Dialects: one table of users gives the same accounts from each real server, and from its LDIF export.

use serde_json::json;

use super::*;
use crate::fixtures::ldap::programs::{RealDirectory, encode_password};
use crate::fixtures::ldap::server::{BASE, READER, READER_PASSWORD, dn_of, group_dn};
use crate::fixtures::ldap::{accepts, connect, node_for, sync, sync_changes, table};

const PASSWORD: &str = "Passw0rd of the table";
const BOARD: &str = "Geschäftsführung";
const BOARD_IN_ASCII: &str = "xn--Geschftsfhrung-9hb20b";

/// User name, first name, group, and what happens after the first sync.
const USERS: [(&str, &str, &str, Fate); 6] = [
    ("ada", "Ada", "developers", Fate::Stays),
    ("bob", "Bob", BOARD, Fate::Stays),
    ("cyd", "Cyd", "staff", Fate::IsDisabled),
    ("dee", "Dee", "staff", Fate::HasExpired),
    ("eve", "Eve", "staff", Fate::ExpiresLater),
    ("zoe", "Zoë", "developers", Fate::Stays),
];

#[derive(Clone, Copy)]
enum Fate {
    Stays,
    IsDisabled,
    HasExpired,
    ExpiresLater,
}

#[derive(Clone, Copy, PartialEq)]
enum Dialect {
    OpenLdap,
    Samba,
    Ds389,
}

impl Dialect {
    fn dn(self, name: &str) -> String {
        match self {
            Self::OpenLdap | Self::Ds389 => dn_of(name),
            Self::Samba => format!("cn={name},ou=people,{BASE}"),
        }
    }

    fn user(self, name: &str, first: &str) -> String {
        let own = match self {
            Self::OpenLdap => format!(
                "objectClass: inetOrgPerson\ngivenName: {first}\nsn: Stout\nuserPassword: {PASSWORD}"
            ),
            Self::Samba => format!(
                "objectClass: user\ngivenName: {first}\nsn: Stout\nsAMAccountName: {name}\n\
                 userPrincipalName: {name}@corp.example.com\nuserAccountControl: 512\nunicodePwd:: {}",
                encode_password(PASSWORD)
            ),
            Self::Ds389 => format!(
                "objectClass: nsPerson\nobjectClass: nsAccount\nobjectClass: shadowAccount\nuid: {name}\n\
                 displayName: {first} Stout\nuserPassword: {PASSWORD}"
            ),
        };
        format!(
            "dn: {}\ncn: {name}\nmail: {name}@example.com\n{own}\n\n",
            self.dn(name)
        )
    }

    fn group(self, group: &str) -> String {
        let is_posix = group == "developers" && self != Self::Samba;
        let class = match self {
            Self::Samba => "group",
            Self::OpenLdap | Self::Ds389 if is_posix => "posixGroup\ngidNumber: 500",
            Self::OpenLdap | Self::Ds389 => "groupOfNames",
        };
        let mut ldif = format!(
            "dn: {}\ncn: {group}\nobjectClass: {class}\n",
            group_dn(group)
        );
        for (name, ..) in USERS.into_iter().filter(|user| user.2 == group) {
            ldif += &if is_posix {
                format!("memberUid: {name}\n")
            } else {
                format!("member: {}\n", self.dn(name))
            };
        }
        ldif + "\n"
    }

    fn entries(self) -> String {
        let users = USERS.map(|(name, first, ..)| self.user(name, first));
        let groups = ["developers", BOARD, "staff"].map(|group| self.group(group));
        users.concat() + &groups.concat()
    }

    fn mark(self, fate: Fate) -> Option<(&'static str, &'static str)> {
        Some(match (self, fate) {
            (_, Fate::Stays) => return None,
            (Self::OpenLdap, Fate::IsDisabled) => ("pwdAccountLockedTime", "000001010000Z"),
            (Self::OpenLdap, Fate::HasExpired) => ("pwdEndTime", "20240131000000Z"),
            (Self::OpenLdap, Fate::ExpiresLater) => ("pwdEndTime", "21500131000000Z"),
            (Self::Samba, Fate::IsDisabled) => ("userAccountControl", "514"),
            (Self::Samba, Fate::HasExpired) => ("accountExpires", "132000000000000000"),
            (Self::Samba, Fate::ExpiresLater) => ("accountExpires", "172000000000000000"),
            (Self::Ds389, Fate::IsDisabled) => ("nsAccountLock", "true"),
            (Self::Ds389, Fate::HasExpired) => ("shadowExpire", "19000"),
            (Self::Ds389, Fate::ExpiresLater) => ("shadowExpire", "65000"),
        })
    }
}

/// Compares the table with the accounts of a sync, and of an import. Returns the node that syncs.
async fn compare(dialect: Dialect, server: &RealDirectory, toml: &str) -> TestNode {
    let synced = node_for(server).await;
    connect(&synced, toml).await;
    for (name, _, _, fate) in USERS {
        if let Some((attribute, value)) = dialect.mark(fate) {
            server.replace(&dialect.dn(name), attribute, value);
        }
    }
    sync(&synced).await;
    let imported = TestNode::start().await;
    let rename = format!("{BOARD}={BOARD_IN_ASCII}");
    imported
        .import(server.export(), &["--rename-group", &rename])
        .await;

    for (node, prefix) in [(&synced, "corp:"), (&imported, "")] {
        for (name, first, group, fate) in USERS {
            let account = node.account(&format!("{name}@example.com")).await;
            let is_disabled = matches!(fate, Fate::IsDisabled | Fate::HasExpired);
            let group = format!("{prefix}{}", group.replace(BOARD, BOARD_IN_ASCII));
            let members = ["username", "first_name", "last_name", "groups", "disabled"];
            assert_eq!(
                json!(members.map(|member| &account[member])),
                json!([name, first, "Stout", [group], is_disabled]),
            );
        }
    }
    assert!(accepts(&synced, "ada", PASSWORD).await);
    synced
}

#[tokio::test]
#[ignore = "needs OpenLDAP (.ci/run)"]
async fn openldap_agrees_with_its_export() {
    let server = RealDirectory::openldap(&Dialect::OpenLdap.entries(), "unlimited", true).await;
    compare(Dialect::OpenLdap, &server, &table(&[&server.url])).await;
}

#[tokio::test]
#[ignore = "needs root for Samba (tests/all)"]
async fn samba_agrees_with_its_export() {
    let server = RealDirectory::samba().await;
    for unit in ["people", "groups"] {
        server.change(&format!(
            "dn: ou={unit},{BASE}\nobjectClass: organizationalUnit\n"
        ));
    }
    server.change(&Dialect::Samba.entries());
    let toml = table(&[&server.url])
        .replace("'ldap'", "'active-directory'")
        .replace(READER, &Dialect::Samba.dn("zoe"))
        .replace(READER_PASSWORD, PASSWORD);
    let node = compare(Dialect::Samba, &server, &toml).await;
    for login in ["ada@corp.example.com", r"EXAMPLE\ada"] {
        assert!(accepts(&node, login, PASSWORD).await, "{login}");
    }
}

#[tokio::test]
#[ignore = "needs root for 389 Directory Server (tests/all)"]
async fn ds389_agrees_with_its_export() {
    let server = RealDirectory::ds389(&Dialect::Ds389.entries()).await;
    let node = compare(Dialect::Ds389, &server, &table(&[&server.url])).await;
    server.replace(&dn_of("ada"), "userPassword", "another password");
    assert_eq!(sync_changes(&node).await, ["sign out ada@example.com"]);

    // unlike those from the file, this entry gets an `entryUUID`
    server.change(&Dialect::Ds389.user("new", "New"));
    assert_eq!(sync_changes(&node).await, ["add new@example.com"]);
    assert!(accepts(&node, "new", PASSWORD).await);
}
