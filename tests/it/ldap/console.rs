//! Console: an admin tests a directory, saves it, and sees its syncs.

use super::*;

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
    let node = TestNode::with(&SETTINGS).await;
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
            "hosts without rules",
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
    assert_has(&admin.page("/admin/activity").await.1, &["The directory"]);
}
