//! Repeated invitations keep their terms, and off-boarding an email address withdraws its invitation.

use super::*;

const BOB: &str = "bob@example.com";
const TERMS: [&str; 6] = [
    "--group",
    "guests",
    "--until",
    "2099-01-31",
    "--language",
    "de",
];

async fn invite(node: &TestNode, flags: &[&str]) -> String {
    node.done(&[&["user", "invite", BOB], flags].concat()).await
}

async fn list(node: &TestNode) -> Value {
    let output = node.done(&["user", "invitations", "--json"]).await;
    serde_json::from_str(&output).expect("parse the list")
}

async fn assert_has_terms(node: &TestNode) {
    let open = &list(node).await[0];
    assert_eq!(open["groups"], json!(["guests"]));
    assert_eq!(open["account_expires_at"], "2099-01-31T23:59:59.999Z");
    assert_eq!(open["language"], "de");
}

#[tokio::test]
async fn command_console_and_api_keep_the_terms() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let token = token(&node, "admin").await;
    invite(&node, &TERMS).await;

    let page = root
        .form("/admin/invite", &[("email", BOB), ("expires_at", "")])
        .await;
    let page = page.text().await.expect("read the page");
    assert!(
        page.contains("Groups: guests") && page.contains("2099"),
        "{page}"
    );
    assert_has_terms(&node).await;

    let request = node.visitor().request(Method::POST, "/api/v1/invitations");
    let request = request
        .bearer_auth(&token)
        .json(&json!({"email": BOB, "account_expires_at": ""}));
    let answer = body(request.send().await.expect("send the request")).await;
    assert_eq!(answer["groups"], json!(["guests"]));
    assert_has_terms(&node).await;

    let printed = invite(&node, &["--link"]).await;
    let terms = "in guests; the account expires at 2099-01-31 23:59:59Z; the language is de";
    assert!(printed.contains(terms), "{printed}");
    let link = link_path(&printed.replace('\n', "\""), "/verify/");
    let fields = [("password", PASSWORD), ("first_name", "Bob")];
    node.visitor().form(&link, &fields).await;
    let account = node.account(BOB).await;
    assert_eq!(account["groups"], json!(["guests"]));
    assert!(account["expires_at"].is_string(), "{account}");
}

#[tokio::test]
async fn given_terms_replace_the_earlier_ones() {
    let node = TestNode::start().await;
    invite(&node, &TERMS).await;
    let printed = invite(&node, &["--group", "staff"]).await;
    assert!(
        printed.contains("in staff; the account expires"),
        "{printed}"
    );
    let refusal = node.refused(&["user", "invite", BOB, "--admin"]).await;
    assert!(refusal.contains("withdraw that invitation"), "{refusal}");
    let printed = invite(&node, &["--until", "never"]).await;
    assert!(
        printed.contains("in staff; the language is de"),
        "{printed}"
    );

    invite(&node, &["--admin"]).await;
    let printed = invite(&node, &[]).await;
    assert!(printed.contains("was for an admin"), "{printed}");
    assert_eq!(list(&node).await[0]["admin"], false);

    invite(&node, &["--withdraw"]).await;
    let printed = invite(&node, &[]).await;
    assert!(
        printed.starts_with("invited bob@example.com\n"),
        "{printed}"
    );
}

#[tokio::test]
async fn terms_outlive_the_link_but_not_their_date() {
    let node = TestNode::start().await;
    invite(&node, &TERMS).await;
    node.pass(8 * 86_400);
    assert_eq!(list(&node).await, json!([]));
    invite(&node, &[]).await;
    assert_has_terms(&node).await;

    let soon = sojourn_base::clock::format_rfc3339(node.wall_ms() + 60_000);
    invite(&node, &["--until", &soon]).await;
    node.pass(120);
    let refusal = node.refused(&["user", "invite", BOB]).await;
    assert!(refusal.contains("give a new date"), "{refusal}");

    let refusal = node.refused(&["group", "remove", "guests"]).await;
    assert!(refusal.contains(BOB), "{refusal}");
    node.done(&["user", "disable", BOB]).await;
    let printed = invite(&node, &[]).await;
    assert!(
        printed.starts_with("invited bob@example.com\n"),
        "{printed}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_repeats_keep_the_terms() {
    let node = TestNode::start().await;
    invite(&node, &TERMS).await;
    for _ in 0..10 {
        tokio::join!(invite(&node, &[]), invite(&node, &[]));
    }
    invite(&node, &[]).await;
    assert_has_terms(&node).await;
}

#[tokio::test]
async fn groups_of_a_former_admin_are_not_kept() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.done(&["group", "add", "guests"]).await;
    let fields = [
        ("email", BOB),
        ("group[]", "guests"),
        ("expires_at", "2099-01-31"),
    ];
    root.form("/admin/invite", &fields).await;
    node.done(&["user", "disable", ROOT]).await;
    let printed = invite(&node, &[]).await;
    assert!(
        printed.contains("example.com; the account expires at 2099"),
        "{printed}"
    );
}

#[tokio::test]
async fn disabling_or_deleting_withdraws_the_invitation() {
    let node = TestNode::start().await;
    admin(&node).await;
    let token = token(&node, "admin").await;
    for command in ["disable", "delete"] {
        invite(&node, &TERMS).await;
        let command = ["user", command, "Bob@example.com"];
        assert!(
            node.done(&command)
                .await
                .contains("withdrew the invitation")
        );
        assert_eq!(list(&node).await, json!([]));
        assert!(node.refused(&command).await.contains("user not found"));
    }
    for (method, action) in [(Method::POST, "/disable"), (Method::DELETE, "")] {
        invite(&node, &TERMS).await;
        for expected in [StatusCode::NO_CONTENT, StatusCode::NOT_FOUND] {
            let path = format!("/api/v1/users/{BOB}{action}");
            let request = node.visitor().request(method.clone(), &path);
            let answer = request.bearer_auth(&token).send().await;
            assert_eq!(answer.expect("send the request").status(), expected);
            assert_eq!(list(&node).await, json!([]));
        }
    }

    // an invitation would replace this account, which nobody has approved
    node.visitor().sign_up(BOB).await;
    invite(&node, &TERMS).await;
    node.done(&["user", "disable", BOB]).await;
    node.done(&["user", "enable", BOB]).await;
    assert_eq!(list(&node).await, json!([]));
}

#[tokio::test(flavor = "multi_thread")]
async fn restore_prints_the_command_that_invites_again() {
    let old = TestNode::start().await;
    invite(&old, &TERMS).await;
    let backup = old.data().with_file_name("monday.backup");
    let backup = backup.to_str().expect("read the path");
    old.done(&["backup", backup]).await;
    let mut node = TestNode::unopened("");
    node.token = None;
    let printed = node.done(&["restore", backup]).await;
    node.open().await;
    assert_eq!(list(&node).await, json!([]));
    invite(&node, &[]).await;
    assert_has_terms(&node).await;
    invite(&node, &["--withdraw"]).await;
    let command = printed
        .split('`')
        .find(|part| part.starts_with("sojourn user invite"));
    let words: Vec<&str> = command
        .expect("find the command")
        .split(' ')
        .skip(1)
        .collect();
    node.done(&words).await;
    assert_has_terms(&node).await;
}

#[tokio::test]
async fn rehire_is_enabled_instead_of_added() {
    let node = TestNode::start().await;
    node.done(&["user", "add", BOB, "--admin", "--group", "sales"])
        .await;
    node.done(&["user", "disable", BOB]).await;
    for command in [
        &["user", "add", BOB][..],
        &["user", "invite", BOB],
        &["user", "invite", BOB, "--group", "sales"],
    ] {
        let refusal = node.refused(command).await;
        assert!(
            refusal.contains("it is disabled") && refusal.contains("user enable"),
            "{refusal}"
        );
    }
    let said = node.done(&["user", "enable", BOB]).await;
    assert!(
        said.contains("an admin again") && said.contains("groups again: sales"),
        "{said}"
    );
    let refusal = node
        .refused(&["user", "disable", "former@example.com"])
        .await;
    assert!(
        refusal.contains("may have changed their email address"),
        "{refusal}"
    );
}
