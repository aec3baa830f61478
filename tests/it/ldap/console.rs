//! Console: an admin tests a directory, saves it, and sees its syncs.

use super::*;
use crate::fixtures::chromium::Chromium;
use crate::fixtures::ldap::server::{BASE, READER, READER_PASSWORD, TestDirectory};
use crate::fixtures::ldap::{ADA, SETTINGS, assert_has, connect, signed_in, site, table};
use crate::fixtures::page_check::PageCheck;

const PATH: &str = "/admin/directory";
const ROOT: &str = "root@example.com";

async fn post(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let page = admin.form(path, fields).await.text().await;
    let page = page.expect("read the page");
    assert!(!page.contains("s passphrase"), "{page}");
    page
}

#[tokio::test]
async fn admin_tests_and_saves_a_directory() {
    let mut node = TestNode::with(&SETTINGS).await;
    node.schedule_job(Job::LdapSync);
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    let mut admin = node.person_again(ROOT).await;
    let directory = TestDirectory::with(&["ada", "bob"]).await;
    directory.data().set("bob", "mail", "<script>");
    assert_has(&admin.page("/admin/settings/providers").await.1, &[PATH]);
    let form = |password, more| {
        let fields = [
            ("new_name", "corp"),
            ("kind", "ldap"),
            ("urls", directory.url.as_str()),
            ("allow_plaintext", "yes"),
            ("bind_dn", READER),
            ("base_dn", BASE),
        ];
        [&fields[..], &[("bind_password", password), more]].concat()
    };
    let refused = post(&mut admin, PATH, &form("wrong", ("test", "yes"))).await;
    assert_has(&refused, &["refuses bind_dn or its password", BASE]);
    // without consent, saving is a test, too
    let tested = post(&mut admin, PATH, &form(READER_PASSWORD, ("consent", ""))).await;
    assert_has(
        &tested,
        &[
            "1 account would change",
            ADA,
            "no valid email address",
            "their account pages",
        ],
    );
    assert!(!node.done(&["settings", "show"]).await.contains("corp"));

    let (_, rest) = tested
        .split_once(r#"name="consent" value=""#)
        .expect("find the consent");
    let consent = rest.split('"').next().expect("read the consent");
    post(
        &mut admin,
        PATH,
        &form(READER_PASSWORD, ("consent", consent)),
    )
    .await;
    assert_has(
        &admin.page(PATH).await.1,
        &["Syncs wait until the change on trial is confirmed"],
    );
    assert_has(&node.refused(&["ldap", "sync"]).await, &["is on trial"]);
    assert_has(
        &post(&mut admin, "/admin/directory/sync", &[]).await,
        &["is on trial"],
    );
    node.refused(&["user", "show", ADA]).await;
    node.done(&["settings", "confirm"]).await;
    eventually("the leader syncs", async || {
        admin.page(PATH).await.1.contains("Complete")
    })
    .await;
    signed_in(&node, "ada").await;

    let other = TestDirectory::with(&["eve"]).await;
    let elsewhere = post(&mut admin, PATH, &[("urls", &other.url), ("test", "yes")]).await;
    assert_has(&elsewhere, &["bind_password-error"]);
    assert!(other.data().binds.is_empty());

    directory.data().remove("ada");
    assert_has(
        &post(&mut admin, "/admin/directory/sync", &[]).await,
        &["1 account changed"],
    );
    let ada = node.account(ADA).await;
    let id = ada["id"].as_str().expect("read the id");
    let person = admin.page(&format!("/admin/users?id={id}")).await.1;
    assert_has(&person, &["Keep disabled"]);
    assert_has(&admin.page("/admin/activity").await.1, &["The directory"]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn pages_of_a_directory_are_accessible() {
    let node = TestNode::start().await;
    let directory = TestDirectory::with(&["ada"]).await;
    connect(&node, &table(&[&directory.url])).await;
    node.done(&["user", "admin", ADA]).await;
    let chromium = Chromium::start().await;
    let mut pages = PageCheck::start(&chromium, &node).await;
    pages.take_cookies(&signed_in(&node, "ada").await).await;
    pages
        .open_all(&[
            ("directory-profile", "/account"),
            ("directory-security", "/account/security"),
            ("directory-saved", PATH),
        ])
        .await;
    directory.data().add("bob");
    directory.data().add("cy");
    directory.data().set("cy", "mail", "");
    pages
        .window
        .fill("#directory-user_filter", "(sn=Stout)")
        .await;
    pages.window.press("button[name=test]").await;
    assert_has(&pages.window.text("#report").await, &["bob@example.com"]);
    pages.check_on_phone("directory-tested").await;
    pages.finish().await;
}

#[tokio::test]
async fn people_of_the_directory_get_no_invitation() {
    let (node, _directory) = site(&["ada"]).await;
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    let mailbox = crate::harness::TestMailbox::start().await;
    let from = "mail.from=id@example.com";
    let args = ["settings", "set", from, "--stdin", "mail.smtp"];
    let output = node.run_with(&args, &mailbox.url).await;
    assert_eq!(output.status, 0, "{}", output.err);
    let mut admin = node.person_again(ROOT).await;
    let ada = node.account(ADA).await;
    let fields = [
        ("do", "invite"),
        ("id[]", ada["id"].as_str().expect("read the id")),
    ];
    eventually("the node skips her", async || {
        let page = post(&mut admin, "/admin/people/change", &fields).await;
        page.contains("their password from the directory")
    })
    .await;
    assert!(!node.done(&["user", "invitations"]).await.contains(ADA));
}

#[tokio::test]
async fn admins_cannot_edit_what_the_directory_has() {
    let (node, _directory) = site(&["ada"]).await;
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    let mut admin = node.person_again(ROOT).await;
    let ada = node.account(ADA).await;
    let id = ada["id"].as_str().expect("read the id");
    let page = admin.page(&format!("/admin/users?id={id}")).await.1;
    assert!(!page.contains("Correct the email address"));
    let fields = [("id", id), ("email", "new@example.com")];
    assert_has(
        &post(&mut admin, "/admin/users/email", &fields).await,
        &["can only be changed there"],
    );
    for flag in ["--username", "--first-name"] {
        assert_has(
            &node.refused(&["user", "set", ADA, flag, "other"]).await,
            &["can only be changed there"],
        );
    }
    node.done(&["user", "set", ADA, "--username", "ada"]).await;
    assert_eq!(node.account(ADA).await, ada);

    let shown = node.done(&["user", "show", ADA]).await;
    assert_has(&shown, &["in the directory corp"]);
    assert!(
        !shown.contains("no password") && !shown.contains("never used"),
        "{shown}"
    );
}
