//! First admin: a one-time link in a private file creates the first admin.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use reqwest::StatusCode;

use crate::harness::program::{NodeProcess, NodeSetup};
use crate::harness::{PASSWORD, TestBrowser};

const ADMIN: &[(&str, &str)] = &[
    ("email", "root@example.com"),
    ("password", PASSWORD),
    ("first_name", "Ada"),
    ("last_name", "Stout"),
];

/// Returns the path of a link, so that a test can open it at another address.
fn path_of(link: &str) -> String {
    let at = link
        .find("/link/")
        .unwrap_or_else(|| panic!("no link in {link:?}"));
    link[at..]
        .split_whitespace()
        .next()
        .expect("read the path")
        .to_owned()
}

fn first_link(setup: &NodeSetup) -> String {
    path_of(&fs::read_to_string(setup.data().join("first-admin-link")).expect("read the link file"))
}

async fn open(node: &NodeProcess, link: &str) -> StatusCode {
    node.visitor().get(link).await.status()
}

/// Submits the form of a link.
async fn submit(node: &NodeProcess, link: &str, fields: &[(&str, &str)]) -> StatusCode {
    let mut browser: TestBrowser = node.visitor();
    browser.form(link, fields).await.status()
}

#[tokio::test]
async fn first_admin_link_is_only_in_private_file() {
    let setup = NodeSetup::new();
    let mut node = setup.start();
    let file = setup.data().join("first-admin-link");
    assert_eq!(
        fs::metadata(&file)
            .expect("read the file mode")
            .permissions()
            .mode()
            & 0o777,
        0o600
    );
    assert_eq!(
        fs::metadata(setup.data())
            .expect("read the directory mode")
            .permissions()
            .mode()
            & 0o777,
        0o700
    );
    let text = fs::read_to_string(&file).expect("read the link file");
    let port = node.url.rsplit(':').next().expect("read the port");
    assert!(
        text.starts_with(&format!("http://localhost:{port}/link/")),
        "the link has another address: {text}"
    );
    let link = path_of(&text);
    assert_eq!(open(&node, &link).await, StatusCode::OK);
    assert_eq!(submit(&node, &link, ADMIN).await, StatusCode::SEE_OTHER);
    node.signal(rustix::process::Signal::TERM);
    node.wait();
    let token = link.trim_start_matches("/link/");
    assert!(
        token.len() >= 32 && !node.log().contains(token),
        "the log contains the link"
    );
    assert!(
        node.log().contains("first-admin-link"),
        "the log does not name the link file"
    );
}

#[tokio::test]
async fn first_admin_link_works_once() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let link = first_link(&setup);
    assert_eq!(open(&node, &link).await, StatusCode::OK);
    assert_eq!(
        open(&node, &link).await,
        StatusCode::OK,
        "opening the link consumed it"
    );
    assert_eq!(
        submit(&node, &link, &[("email", ""), ("password", "")]).await,
        StatusCode::BAD_REQUEST
    );
    assert_eq!(submit(&node, &link, ADMIN).await, StatusCode::SEE_OTHER);
    let admin = setup.json(&["user", "show", "root@example.com"]);
    assert_eq!(
        (&admin["admin"], &admin["approved"], &admin["verified"]),
        (&true.into(), &true.into(), &true.into())
    );
    assert_eq!(
        node.visitor()
            .sign_in("root@example.com", PASSWORD)
            .await
            .status(),
        StatusCode::OK
    );

    let second = [("email", "eve@example.com"), ("password", PASSWORD)];
    assert_eq!(open(&node, &link).await, StatusCode::NOT_FOUND);
    assert_eq!(submit(&node, &link, &second).await, StatusCode::NOT_FOUND);
    assert_eq!(setup.run(&["user", "show", "eve@example.com"]).status, 1);
}

#[tokio::test]
async fn first_admin_link_is_refused_when_admin_exists() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let link = first_link(&setup);
    setup.done(&["user", "add", "root@example.com", "--admin"]);
    let second = [("email", "eve@example.com"), ("password", PASSWORD)];
    let refused = submit(&node, &link, &second).await;
    assert!(refused.is_client_error(), "{refused}");
    assert_eq!(setup.run(&["user", "show", "eve@example.com"]).status, 1);
}

#[tokio::test]
async fn restart_keeps_a_valid_first_admin_link() {
    let setup = NodeSetup::new();
    let node = setup.start();
    let link = first_link(&setup);
    // only an admin ends the link, not any other user
    node.visitor().sign_up("bob@example.com").await;
    drop(node);
    let node = setup.start();
    assert_eq!(first_link(&setup), link);
    let port = node.url.rsplit(':').next().expect("read the port");
    let text =
        fs::read_to_string(setup.data().join("first-admin-link")).expect("read the link file");
    assert!(
        text.starts_with(&format!("http://localhost:{port}/link/")),
        "the link has another address: {text}"
    );
    assert_eq!(submit(&node, &link, ADMIN).await, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn invalid_first_admin_link_file_is_replaced() {
    let setup = NodeSetup::new();
    drop(setup.start());
    let expiry = "good once, until 2100-01-01T00:00:00Z\n";
    for text in [
        "",
        "hello\n",
        &format!("http://localhost:3000/link/abcdef\n{expiry}"),
        &format!("\0/link/\n{expiry}"),
    ] {
        fs::write(setup.data().join("first-admin-link"), text).expect("write the file");
        let node = setup.start();
        assert_eq!(
            open(&node, &first_link(&setup)).await,
            StatusCode::OK,
            "{text:?}"
        );
    }
}

#[tokio::test]
async fn restart_removes_used_first_admin_link_file() {
    let setup = NodeSetup::new();
    let node = setup.start();
    assert_eq!(
        submit(&node, &first_link(&setup), ADMIN).await,
        StatusCode::SEE_OTHER
    );
    drop(node);
    let _node = setup.start();
    assert!(!setup.data().join("first-admin-link").exists());
}

#[tokio::test]
async fn operators_can_create_links_at_any_time() {
    let setup = NodeSetup::new();
    let node = setup.start();
    // there is neither such an account nor an admin: the link creates the first admin, with a
    // warning
    let output = setup.done(&["user", "link", "root@example.com"]);
    assert!(
        output.starts_with("CAUTION: no account has the address root@example.com")
            && output.contains("FIRST ADMIN"),
        "{output}"
    );
    let link = path_of(&output);
    // for an existing account, the link sets the password
    setup.done(&["user", "add", "bob@example.com"]);
    assert!(
        !setup
            .done(&["user", "link", "bob@example.com"])
            .contains("ADMIN")
    );
    assert_eq!(
        setup.json(&["user", "link", "bob@example.com"])["purpose"],
        "set_password"
    );
    assert_eq!(submit(&node, &link, ADMIN).await, StatusCode::SEE_OTHER);
    // the account exists now, so the next link sets its password
    let issued = setup.json(&["user", "link", "root@example.com"]);
    assert!(
        issued["expires"]
            .as_str()
            .is_some_and(|at| at.ends_with('Z')),
        "{issued}"
    );
    let link = path_of(issued["url"].as_str().expect("read the URL"));
    let mut admin = node.visitor();
    assert_eq!(
        admin.sign_in("root@example.com", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert_eq!(
        submit(&node, &link, &[("password", "another horse battery")]).await,
        StatusCode::SEE_OTHER
    );
    assert!(
        !admin.is_signed_in().await,
        "a session survived a new password"
    );
    assert_eq!(
        admin.sign_in("root@example.com", PASSWORD).await.status(),
        StatusCode::UNAUTHORIZED
    );
    assert_eq!(
        admin
            .sign_in("root@example.com", "another horse battery")
            .await
            .status(),
        StatusCode::OK
    );
    assert_eq!(
        submit(&node, &link, &[("password", "a third horse battery")]).await,
        StatusCode::NOT_FOUND
    );
    let unknown = setup.run(&["user", "link", "eve@example.com"]);
    assert_eq!(
        (unknown.status, unknown.err.contains("user not found")),
        (1, true),
        "{}",
        unknown.err
    );
}
