//! Entries: the marks, IDs, names and groups of different servers, with the directory in this process.

use serde_json::json;

use super::*;
use crate::fixtures::ldap::server::{BASE, TestDirectory, dn_of, group_dn};
use crate::fixtures::ldap::{
    ADA, SETTINGS, assert_has, connect, signed_in, site, sync, sync_changes, table, try_sync,
};
use crate::fixtures::settings::{may_enter, wiki_rule};

/// Adds these values to an entry, which may be new.
fn add(directory: &TestDirectory, dn: &str, values: &[(&'static str, &str)]) {
    let mut data = directory.data();
    let entry = data.entries.entry(dn.to_owned()).or_default();
    for &(name, value) in values {
        entry.entry(name).or_default().push(value.to_owned());
    }
}

fn add_group(directory: &TestDirectory, dn: &str, name: &str, member: &str) {
    add(
        directory,
        dn,
        &[
            ("objectclass", "groupOfNames"),
            ("cn", name),
            ("member", member),
        ],
    );
}

fn move_entry(directory: &TestDirectory, old: &str, new: &str) {
    let mut data = directory.data();
    let entry = data.entries.remove(old).expect("find the entry");
    data.entries.insert(new.to_owned(), entry);
}

fn hide(directory: &TestDirectory, name: &str, attribute: &str) {
    let mut data = directory.data();
    let entry = data.entries.get_mut(&dn_of(name)).expect("find the entry");
    entry.remove(attribute);
}

async fn groups(node: &TestNode, name: &str) -> Value {
    node.account(name).await["groups"].clone()
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn marks_mean_the_same_in_a_sync_and_an_import() {
    let (node, directory) = site(&["ada"]).await;
    let mut rows = Vec::new();
    for (attribute, active, disabled) in [
        ("nsaccountlock", "FALSE", "true"),
        (
            "nsroledn",
            "cn=staff",
            "cn=nsManagedDisabledRole,dc=example",
        ),
        ("pwdendtime", "99991231235959Z", "20240131000000Z"),
        ("krbprincipalexpiration", "21500131000000Z", "202401310000Z"),
        ("shadowexpire", "-1", "0"),
        ("shadowexpire", "99999", "19000"),
        ("sambaacctflags", "[U]", "[UD]"),
        ("sambakickofftime", "0", "1700000000"),
        ("useraccountcontrol", "512", "514"),
        (
            "accountexpires",
            "9223372036854775807",
            "132000000000000000",
        ),
        ("ds-pwp-account-disabled", "false", "TRUE"),
        ("inetuserstatus", "Active", "inactive"),
    ] {
        for (value, is_disabled) in [(active, false), (disabled, true)] {
            let name = format!("user{}", rows.len());
            directory.data().add(&name);
            rows.push((name, attribute, value, is_disabled));
        }
    }
    sync(&node).await;
    let mut ldif = String::new();
    for &(ref name, attribute, value, _) in &rows {
        directory.data().set(name, attribute, value);
        ldif += &format!("dn: uid={name}\nmail: {name}@example.org\n{attribute}: {value}\n\n");
    }
    try_sync(&node, true).await.expect("sync");
    node.import(ldif, &[]).await;
    for (name, attribute, value, is_disabled) in rows {
        for domain in ["example.com", "example.org"] {
            let account = node.account(&format!("{name}@{domain}")).await;
            assert_eq!(
                account["disabled"], is_disabled,
                "{domain}: {attribute} {value}"
            );
        }
    }
}

#[tokio::test]
async fn lockout_revokes_nothing_but_a_lock_does() {
    let (node, directory) = site(&["ada", "bob"]).await;
    let mut ada = signed_in(&node, "ada").await;
    let lockouts = [
        ("pwdaccountlockedtime", "20240131000000Z"),
        ("sambaacctflags", "[UL]"),
        ("zimbraaccountstatus", "lockout"),
    ];
    add(&directory, &dn_of("ada"), &lockouts);
    assert!(sync_changes(&node).await.is_empty());
    directory
        .data()
        .set("ada", "pwdaccountlockedtime", "000001010000Z");
    assert_eq!(sync_changes(&node).await, ["disable ada@example.com"]);
    assert!(!ada.is_signed_in().await);
}

#[tokio::test]
async fn link_keeps_its_id_attribute() {
    let (node, directory) = site(&["ada"]).await;
    for (name, id, stamp) in [
        ("bob", "nsuniqueid", "pwdupdatetime"),
        ("eve", "ipauniqueid", "krblastpwdchange"),
    ] {
        let uuid = directory.data().add(name);
        hide(&directory, name, "entryuuid");
        directory.data().set(name, "objectclass", "nsPerson");
        directory.data().set(name, id, "42");
        assert_eq!(
            sync_changes(&node).await,
            [format!("add {name}@example.com")]
        );
        directory.data().set(name, "entryuuid", &uuid);
        assert!(sync_changes(&node).await.is_empty());
        let mut browser = signed_in(&node, name).await;
        for time in ["20240131000000Z", "20240201000000Z"] {
            assert!(browser.is_signed_in().await);
            directory.data().set(name, stamp, time);
            sync(&node).await;
        }
        assert!(!browser.is_signed_in().await);
    }
}

#[tokio::test]
async fn posix_groups_have_listed_and_primary_members() {
    let (node, directory) = site(&["ada", "bob", "eve"]).await;
    for (name, gid) in [("developers", "500"), ("eve", "501")] {
        add(
            &directory,
            &group_dn(name),
            &[
                ("objectclass", "posixGroup"),
                ("cn", name),
                ("gidnumber", gid),
            ],
        );
    }
    add(
        &directory,
        &group_dn("developers"),
        &[("memberuid", "ada"), ("memberuid", "Eve")],
    );
    directory.data().set("bob", "gidnumber", "500");
    directory.data().set("eve", "gidnumber", "501");
    sync(&node).await;
    assert_eq!(groups(&node, "ada").await, json!(["corp:developers"]));
    assert_eq!(groups(&node, "bob").await, json!(["corp:developers"]));
    add(&directory, &dn_of("eve"), &[("uid", "ada")]);
    sync(&node).await;
    assert_eq!(groups(&node, "eve").await, json!([]));
}

#[tokio::test]
async fn rule_names_a_group_that_is_not_ascii() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada", "bob"]).await;
    for (group, member) in [("Büro", "ada"), ("Böro", "bob"), ("Бухгалтерия", "bob")] {
        directory.data().set_group(group, vec![dn_of(member)]);
    }
    connect(
        &node,
        &(table(&[&directory.url]) + &wiki_rule("corp:xn--Bro-hoa")),
    )
    .await;
    assert_has(
        &node.done(&["ldap", "sync", "--dry-run"]).await,
        &["cn=Büro", "corp:xn--Bro-hoa"],
    );
    assert_eq!(
        groups(&node, "bob").await,
        json!(["corp:xn--Bro-sna", "corp:xn--d0a6dijpq0bofu1j"])
    );
    directory
        .data()
        .set_group("xn--Bro-hoa", vec![dn_of("bob")]);
    sync(&node).await;
    for (name, is_admitted) in [("ada", true), ("bob", false)] {
        let browser = signed_in(&node, name).await;
        assert_eq!(
            may_enter(&browser, &node, "wiki.example.com").await,
            is_admitted
        );
    }
}

#[tokio::test]
async fn namesake_neither_takes_nor_gives_a_group() {
    let (node, directory) = site(&["ada", "bob", "eve"]).await;
    directory
        .data()
        .set_group("staff", vec![dn_of("ada"), dn_of("bob")]);
    sync(&node).await;
    add_group(
        &directory,
        &format!("cn=staff,ou=guests,{BASE}"),
        "staff",
        &dn_of("eve"),
    );
    assert!(sync_changes(&node).await.is_empty());
    directory.data().set_group("staff", vec![dn_of("ada")]);
    sync(&node).await;
    assert_eq!(groups(&node, "ada").await, json!(["corp:staff"]));
    assert_eq!(groups(&node, "bob").await, json!([]));
    node.done(&["settings", "unset", "providers.corp", "--yes"])
        .await;
    connect(
        &node,
        &table(&[&directory.url]).replace(".corp]", ".office]"),
    )
    .await;
    assert_eq!(groups(&node, "ada").await, json!(["office:staff"]));
}

#[tokio::test]
async fn rename_may_keep_the_old_value() {
    let (node, directory) = site(&["ada"]).await;
    move_entry(&directory, &dn_of("ada"), &dn_of("lovelace"));
    add(&directory, &dn_of("lovelace"), &[("uid", "lovelace")]);
    add_group(&directory, &group_dn("new"), "old", &dn_of("lovelace"));
    add(&directory, &group_dn("new"), &[("cn", "new")]);
    sync(&node).await;
    assert_eq!(node.account(ADA).await["username"], "lovelace");
    assert_eq!(groups(&node, ADA).await, json!(["corp:new", "corp:old"]));
}

#[tokio::test]
async fn freeipa_gives_no_roles_and_each_group_once() {
    let (node, directory) = site(&["ada"]).await;
    let ada = format!("uid=ada,cn=users,cn=accounts,{BASE}");
    move_entry(&directory, &dn_of("ada"), &ada);
    for (name, unit) in [("staff", "groups"), ("helpdesk", "roles")] {
        add_group(
            &directory,
            &format!("cn={name},cn={unit},cn=accounts,{BASE}"),
            name,
            &ada,
        );
    }
    let copy = [
        ("objectclass", "posixGroup"),
        ("cn", "staff"),
        ("memberuid", "ada"),
    ];
    add(
        &directory,
        &format!("cn=staff,cn=groups,cn=compat,{BASE}"),
        &copy,
    );
    sync(&node).await;
    assert_eq!(groups(&node, ADA).await, json!(["corp:staff"]));
}

/// A node that has synced an Active Directory, in which Bob has no `mail`, and nobody has `accountExpires`.
async fn windows_site() -> (TestNode, TestDirectory) {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada", "bob"]).await;
    for name in ["ada", "bob"] {
        let guid = format!("{name:16}");
        let principal = format!("{name}@corp.example.com");
        let values = [
            ("objectclass", "user"),
            ("objectcategory", "person"),
            ("objectguid", guid.as_str()),
            ("samaccountname", name),
            ("userprincipalname", principal.as_str()),
            ("useraccountcontrol", "512"),
        ];
        add(&directory, &dn_of(name), &values);
    }
    hide(&directory, "bob", "mail");
    let toml = table(&[&directory.url]).replace("'ldap'", "'active-directory'");
    connect(&node, &toml).await;
    (node, directory)
}

#[tokio::test]
async fn principal_name_replaces_mail_only_for_a_new_account() {
    let (node, directory) = windows_site().await;
    assert_eq!(node.account("bob").await["email"], "bob@corp.example.com");
    hide(&directory, "ada", "mail");
    assert!(sync_changes(&node).await.is_empty());
    directory.data().set("bob", "mail", "bob@example.com");
    sync(&node).await;
    assert_eq!(node.account("bob").await["email"], "bob@example.com");
}

#[tokio::test]
async fn missing_expiry_dates_are_reported() {
    let (node, _directory) = windows_site().await;
    assert_has(
        &node.done(&["ldap", "sync"]).await,
        &["accountExpires", "global catalog"],
    );
}

#[tokio::test]
async fn too_many_disabled_users_fail_no_sync() {
    let (node, directory) = windows_site().await;
    directory.data().set("bob", "useraccountcontrol", "514");
    let disabled = directory.data().entries[&dn_of("bob")].clone();
    for name in ["a1", "a2", "a3"] {
        directory
            .data()
            .entries
            .insert(dn_of(name), disabled.clone());
        directory
            .data()
            .set(name, "objectguid", &format!("{name:16}"));
    }
    directory.data().size_limit = Some(3);
    assert_eq!(sync_changes(&node).await, ["disable bob@corp.example.com"]);
    let skipped = sync(&node).await.skipped;
    assert!(
        skipped.iter().all(|it| it.dn == dn_of("ada")),
        "{skipped:?}"
    );
}

#[tokio::test]
async fn too_many_posix_groups_fail_no_sync() {
    let (node, directory) = site(&["ada", "bob"]).await;
    for name in ["a", "b", "c"] {
        let values = [
            ("objectclass", "posixGroup"),
            ("cn", name),
            ("memberuid", "ada"),
        ];
        add(&directory, &group_dn(name), &values);
    }
    sync(&node).await;
    directory.data().size_limit = Some(2);
    directory.data().remove("bob");
    assert_eq!(sync_changes(&node).await, ["disable bob@example.com"]);
    assert_has(
        &sync(&node).await.skipped[0].reason,
        &["POSIX", "group_filter"],
    );
    node.done(&["settings", "set", "providers.corp.group_filter=(cn=a)"])
        .await;
    sync(&node).await;
    assert_eq!(groups(&node, ADA).await, json!(["corp:a"]));
}

#[tokio::test]
async fn hidden_id_beside_another_one_disables_nobody() {
    let (node, directory) = site(&["ada", "bob"]).await;
    directory.data().set("ada", "nsuniqueid", "42");
    hide(&directory, "ada", "entryuuid");
    assert!(sync(&node).await.hold.is_some());
    assert_eq!(node.account(ADA).await["disabled"], false);
}

#[tokio::test]
async fn invitation_to_a_shared_address_gives_no_groups() {
    let node = TestNode::with(&SETTINGS).await;
    let directory = TestDirectory::with(&["ada"]).await;
    connect(&node, &(table(&[&directory.url]) + "[groups.temps]\n")).await;
    node.done(&["user", "invite", "team@example.com", "--group", "temps"])
        .await;
    directory.data().add("eve");
    add(&directory, &dn_of("eve"), &[("mail", "team@example.com")]);
    assert_has(&sync(&node).await.skipped[0].reason, &["invitation"]);
    let open = node.done(&["user", "invitations"]).await;
    assert!(!open.contains("team@example.com"), "{open}");
    assert_eq!(groups(&node, "eve").await, json!([]));
}

#[tokio::test]
async fn refusal_names_the_spelling_of_a_group() {
    let node = TestNode::with(&SETTINGS).await;
    let file = node.write_file("rule.toml", wiki_rule("corp:Büro"));
    assert_has(
        &node.refused(&["settings", "apply", &file]).await,
        &["write corp:xn--Bro-hoa"],
    );
}

#[tokio::test]
async fn oversized_name_is_ignored_but_no_mark() {
    let (node, directory) = site(&["ada", "bob"]).await;
    let long = "x".repeat(70_000);
    add(
        &directory,
        &dn_of("bob"),
        &[("displayname", long.as_str()), ("mail", long.as_str())],
    );
    signed_in(&node, "bob").await;
    directory.data().set("bob", "nsaccountlock", "true");
    assert_eq!(sync_changes(&node).await, ["disable bob@example.com"]);
    directory.data().set("bob", "nsaccountlock", &long);
    assert!(try_sync(&node, false).await.is_err());
}

#[tokio::test]
async fn namesake_keeps_nobody_in_a_group() {
    let (mut node, directory) = site(&["ada", "bob"]).await;
    directory
        .data()
        .set_group("staff", vec![dn_of("ada"), dn_of("bob")]);
    sync(&node).await;
    add_group(
        &directory,
        &group_dn("staff,ou=guests"),
        "staff",
        &dn_of("bob"),
    );
    assert!(sync_changes(&node).await.is_empty());
    node.restart().await;
    directory.data().set_group("staff", vec![dn_of("ada")]);
    sync(&node).await;
    assert_eq!(groups(&node, "ada").await, json!(["corp:staff"]));
    assert_eq!(groups(&node, "bob").await, json!([]));
}

#[tokio::test]
async fn unread_posix_group_keeps_its_name() {
    let (node, directory) = site(&["ada", "eve"]).await;
    for name in ["a", "b", "c"] {
        let values = [
            ("objectclass", "posixGroup"),
            ("cn", name),
            ("memberuid", "ada"),
        ];
        add(&directory, &group_dn(name), &values);
    }
    sync(&node).await;
    directory.data().size_limit = Some(2);
    add_group(&directory, &group_dn("a,ou=guests"), "a", &dn_of("eve"));
    for _ in 0..2 {
        sync(&node).await;
        assert_eq!(groups(&node, "eve").await, json!([]));
    }
}

#[tokio::test]
async fn first_name_is_the_rest_of_the_full_name() {
    let (node, directory) = site(&["ada"]).await;
    hide(&directory, "ada", "givenname");
    for (full_name, first_name) in [
        ("Ada May Stout", "Ada May"),
        ("Stout, Ada", "Ada"),
        ("ada", ""),
    ] {
        directory.data().set("ada", "cn", full_name);
        sync(&node).await;
        assert_eq!(node.account(ADA).await["first_name"], first_name);
    }
}

#[tokio::test]
async fn referral_to_a_child_domain_is_reported() {
    let (node, directory) = site(&["ada"]).await;
    for (url, is_reported) in [
        ("ldap://emea.example.com/DC=emea,DC=example,DC=com", true),
        (
            "ldap://example.com/CN=Configuration,DC=example,DC=com",
            false,
        ),
    ] {
        directory.data().referral = url.to_owned();
        let printed = node.done(&["ldap", "sync"]).await;
        assert_eq!(printed.contains(url), is_reported, "{printed}");
    }
}

#[tokio::test]
async fn status_names_the_app_of_a_renamed_group() {
    for names in [&["ada"][..], &["ada", "b", "c", "d", "e", "f", "g"]] {
        let (node, directory) = site(names).await;
        let members: Vec<String> = names.iter().map(|name| dn_of(name)).collect();
        directory.data().set_group("shop", members.clone());
        let till = [
            "app",
            "add",
            "till",
            "--url",
            "http://till.example.com/",
            "--allow",
            "corp:shop",
        ];
        node.done(&till).await;
        sync(&node).await;
        node.done(&["status"]).await;

        directory.data().entries.remove(&group_dn("shop"));
        directory.data().set_group("branch", members);
        let hold = sync(&node).await.hold;
        let named = "corp:shop (for the app till)";
        assert_eq!(
            hold.is_some_and(|hold| hold.hint.contains(named)),
            names.len() > 1
        );
        let status = node.run_with(&["status"], "").await;
        assert_ne!(status.status, 0);
        assert_has(
            &status.out,
            &[&format!("missing in the directory corp: {named}")],
        );

        node.done(&["app", "set", "till", "--allow", "corp:branch"])
            .await;
        node.done(&["ldap", "sync", "--confirm"]).await;
        node.done(&["status"]).await;
    }
}
