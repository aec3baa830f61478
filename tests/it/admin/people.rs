//! People: admins find them, correct their addresses, and see who changed their accounts.

use reqwest::StatusCode;
use serde_json::json;

use super::{ROOT, account_id, admin, redirect_target};
use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode, body};

const EVE: &str = "eve@example.com";
const DAY_SECS: i64 = 86_400;

/// The text of the page from `start` to `end`.
fn part_of<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = page.split_once(start).expect("find the start");
    rest.split_once(end).expect("find the end").0
}

async fn account_page(root: &mut TestBrowser, id: &str) -> String {
    root.page(&format!("/admin/users?id={id}")).await.1
}

#[tokio::test]
async fn search_finds_names_groups_and_ids() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.person(EVE).await;
    let mut rows = vec![json!({
        "id": "X7", "email": "z@example.org", "first_name": "Zoë", "last_name": "Özil",
        "groups": ["Site Admins"],
    })];
    // the search reads these first, in more than one part
    rows.extend((0..510).map(|n| json!({"email": format!("p{n}@example.org")})));
    let rows: Vec<String> = rows.iter().map(ToString::to_string).collect();
    assert_eq!(node.import(rows.join("\n"), &[]).await["added"], 511);
    for (text, is_found) in [
        ("özil+ZOË", true),
        ("site+admins", true),
        ("X7", true),
        ("x7", false),
        ("zoë+stout", false),
    ] {
        let (_, page) = root.page(&format!("/admin?q={text}")).await;
        assert_eq!(page.contains("z@example.org"), is_found, "{text}");
        assert!(!page.contains(EVE), "{text}: those who wait are no results");
    }
}

#[tokio::test]
async fn history_names_who_changed_the_account() {
    // without events, the page shows the account's own history
    let node = TestNode::with(&[("activity.keep", "0s")]).await;
    let mut root = admin(&node).await;
    let mut eve = node.person(EVE).await;
    let id = account_id(&mut eve).await;
    assert!(
        account_page(&mut root, &id)
            .await
            .contains("Nothing is recorded.")
    );
    assert_eq!(
        node.run_with(&["user", "groups", EVE, "staff"], "")
            .await
            .status,
        0
    );
    root.form("/admin/users/approve", &[("id", &id)]).await;
    let refused = [("id", id.as_str()), ("username", "not allowed")];
    root.form("/admin/users/details", &refused).await;

    let page = account_page(&mut root, &id).await;
    let changes: Vec<&str> = part_of(&page, "id=\"history\"", "</ul>")
        .split("<li")
        .skip(1)
        .collect();
    let [newer, older] = changes[..] else {
        panic!("two changes took effect: {changes:?}");
    };
    assert!(
        newer.contains("Approved") && newer.contains(ROOT),
        "{newer}"
    );
    assert!(
        older.contains("Groups changed") && older.contains("a command"),
        "{older}"
    );
    let data = body(eve.get("/account/data").await).await;
    assert_eq!(data["changes"][0]["kind"], "approved");
    assert!(!data.to_string().contains(ROOT), "{data}");

    for _ in 0..20 {
        root.form("/admin/users/end-sessions", &[("id", &id)]).await;
    }
    let page = account_page(&mut root, &id).await;
    let history = part_of(&page, "id=\"history\"", "</ul>");
    let counts = ["<li", "All sessions ended"].map(|text| history.matches(text).count());
    assert_eq!(counts, [20, 20], "only the newest changes stay");

    // another person gets the id
    root.form("/admin/users/delete", &[("id", &id)]).await;
    let row = json!({"id": id, "email": "bob@example.com"}).to_string();
    assert_eq!(node.import(row, &[]).await["added"], 1);
    let page = account_page(&mut root, &id).await;
    assert!(
        page.contains("Nothing is recorded.") && page.contains("None recorded"),
        "{page}"
    );
}

#[tokio::test]
async fn last_sign_in_outlives_the_session() {
    let node = TestNode::start().await;
    admin(&node).await;
    let id = account_id(&mut node.person(EVE).await).await;
    let last_sign_in = async || {
        let page = account_page(&mut node.person_again(ROOT).await, &id).await;
        part_of(&page, "id=\"last-sign-in\">", "<").to_owned()
    };
    let first = last_sign_in().await;
    assert_ne!(first, "None recorded");
    node.pass(2 * DAY_SECS);
    node.visitor().sign_in(EVE, "wrong horse battery").await;
    assert_eq!(last_sign_in().await, first);
    node.person_again(EVE).await;
    assert_ne!(last_sign_in().await, first);
}

#[tokio::test]
async fn corrected_address_ends_sessions_and_mailed_links() {
    let mailbox = TestMailbox::start().await;
    let settings = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&settings).await;
    let mut root = admin(&node).await;
    let mut eve = node.approved(EVE).await;
    let id = account_id(&mut eve).await;
    let own = account_id(&mut root).await;
    node.visitor().form("/recover", &[("email", EVE)]).await;
    let recovery = mailbox.receive(EVE, "Choose a new password").await;

    for (id, email, status) in [
        (&id, ROOT, StatusCode::CONFLICT),
        (&id, "no address", StatusCode::UNPROCESSABLE_ENTITY),
        (&own, "other@example.com", StatusCode::CONFLICT),
    ] {
        let refused = root
            .form("/admin/users/email", &[("id", id), ("email", email)])
            .await;
        assert_eq!(refused.status(), status, "{email}");
        let page = refused.text().await.expect("read the page");
        assert!(page.contains(&format!("value=\"{email}\"")), "{page}");
    }
    assert!(eve.is_signed_in().await, "a refusal ends no session");

    let new = "eva@example.com";
    let changed = root
        .form("/admin/users/email", &[("id", &id), ("email", new)])
        .await;
    assert_eq!(redirect_target(&changed), "/admin/people?did=email");
    assert!(!eve.is_signed_in().await);
    let old_link = node.visitor().get(recovery.path()).await;
    assert_eq!(old_link.status(), StatusCode::NOT_FOUND);
    mailbox.receive(EVE, "Your email address at").await;
    assert_eq!(eve.sign_in(new, PASSWORD).await.status(), StatusCode::OK);
    assert!(account_page(&mut root, &id).await.contains("Not verified"));

    let confirmed = [
        ("id", id.as_str()),
        ("email", EVE),
        ("email_verified", "yes"),
    ];
    root.form("/admin/users/email", &confirmed).await;
    assert!(!account_page(&mut root, &id).await.contains("Not verified"));
}
