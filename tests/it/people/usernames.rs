//! User names: who can have one, signing in with it, and what services learn of it.

use reqwest::{Method, StatusCode};
use serde_json::{Value, json};

use super::{ADA, BOB, admin, can_sign_in, claims, node, node_with, proxy_headers, refusals};
use crate::fixtures::openid::client::{CALLBACK, TestApp};
use crate::harness::{PASSWORD, TestMailbox, TestNode, body};

const AUTH_REQUEST: &str = "/api/authz/auth-request";

async fn rename(node: &TestNode, login: &str, name: &str) {
    node.done(&["user", "set", login, "--username", name]).await;
}

async fn assert_taken(node: &TestNode, login: &str, name: &str) {
    let message = node
        .refused(&["user", "set", login, "--username", name])
        .await;
    assert!(message.contains("is taken"), "{name}: {message}");
}

async fn sign_up(node: &TestNode, email: &str, username: &str) -> (StatusCode, Value) {
    let form = json!({"email": email, "password": PASSWORD, "username": username});
    let response = node.visitor().post("/api/v1/signup", &form).await;
    (response.status(), body(response).await)
}

#[tokio::test]
async fn person_signs_in_with_the_present_name() {
    let node = node().await;
    node.add_account(ADA).await;
    assert!(
        node.visitor()
            .page("/login")
            .await
            .1
            .contains("type=\"email\"")
    );
    rename(&node, ADA, "Ada.Stout").await;
    // browsers would refuse a name in a field for addresses
    assert!(
        !node
            .visitor()
            .page("/login")
            .await
            .1
            .contains("type=\"email\"")
    );
    let mut ada = node.visitor();
    ada.form(
        "/login",
        &[("email", " ADA.stout "), ("password", PASSWORD)],
    )
    .await;
    assert_eq!(
        body(ada.get("/profile").await).await["username"],
        "ada.stout"
    );
    assert!(!can_sign_in(&node, "ada.stout", "a wrong password").await);

    rename(&node, "ada.stout", "ada").await;
    assert_eq!(body(ada.get("/profile").await).await["username"], "ada");
    assert!(!can_sign_in(&node, "ada.stout", PASSWORD).await);
    assert!(can_sign_in(&node, "ada", PASSWORD).await);
    assert!(can_sign_in(&node, ADA, PASSWORD).await);
}

#[tokio::test]
async fn guesses_at_a_name_are_limited_in_any_spelling() {
    let node = node().await;
    let mut known = node.approved(ADA).await;
    rename(&node, ADA, "ada").await;
    for name in ["ada", "nobody"] {
        let mut statuses = Vec::new();
        for n in 0..12_u8 {
            let spelling = [name.to_owned(), name.to_uppercase()][usize::from(n % 2)].clone();
            let mut stranger = node.visitor().from([127, 0, 0, 2 + n]);
            statuses.push(stranger.sign_in(&spelling, "a wrong guess").await.status());
        }
        assert_eq!(statuses[0], StatusCode::UNAUTHORIZED, "{name}");
        assert_eq!(statuses[11], StatusCode::TOO_MANY_REQUESTS, "{name}");
    }
    assert_eq!(
        known.sign_in("ada", PASSWORD).await.status(),
        StatusCode::OK
    );
    assert!(
        can_sign_in(&node, ADA, PASSWORD).await,
        "the address tells nothing about the name"
    );
}

#[tokio::test]
async fn name_never_passes_to_another_person() {
    let mut node = node().await;
    node.import(
        format!("id,email,username\nseven,{ADA},ada\n8,{BOB},\n"),
        &[],
    )
    .await;
    assert_taken(&node, BOB, "ADA").await;
    assert_taken(&node, BOB, "seven").await;
    rename(&node, ADA, "stout").await;
    assert_taken(&node, BOB, "ada").await;
    rename(&node, ADA, "ada").await;
    node.done(&["user", "delete", "ada"]).await;
    node.restart().await;
    assert_taken(&node, BOB, "ada").await;
    assert_taken(&node, BOB, "stout").await;

    let file = format!("id,email,username\n,{ADA},ada\nStout,eve@example.com,\n");
    let report = node.import(&file, &[]).await;
    let refused = refusals(&report);
    assert!(
        refused[0].1.contains("another person's") && refused[1].1.contains("user name of another"),
        "{refused:?}"
    );
    assert!(
        refused[0].1.contains("with seven in a column `id`"),
        "{refused:?}"
    );
    // the same person returns with their id
    node.import(format!("id,email,username\nseven,{ADA},ada\n"), &[])
        .await;
    assert_eq!(node.account("ada").await["id"], "seven");
}

#[tokio::test]
async fn name_differs_from_ids_in_any_case() {
    let node = node_with(&[("users.signup_username", "optional")]).await;
    let file = format!("id,email,username\nMSmith,{ADA},\n,{BOB},msmith\n");
    assert_eq!(refusals(&node.import(file, &[]).await).len(), 1);
    assert_eq!(
        sign_up(&node, BOB, "msmith").await.0,
        StatusCode::UNPROCESSABLE_ENTITY
    );
    node.add_account(BOB).await;
    assert_taken(&node, BOB, "msmith").await;
    node.import("email\nmsmith@example.org\n", &["--derive-usernames"])
        .await;
    assert_eq!(
        node.account("msmith@example.org").await["username"],
        "msmith.example"
    );
    rename(&node, ADA, "msmith").await;
}

#[tokio::test]
async fn id_of_deleted_account_stays_reserved() {
    let mut node = node().await;
    let file = format!("id,email\nJDoe,{ADA}\n");
    node.import(&file, &[]).await;
    node.done(&["user", "delete", ADA]).await;
    node.restart().await;
    node.add_account(BOB).await;
    assert_taken(&node, BOB, "jdoe").await;
    let asks_only_for_email = async || {
        let (_, page) = node.visitor().page("/login").await;
        page.contains("type=\"email\"")
    };
    assert!(asks_only_for_email().await, "nobody had a user name");

    // the same person returns with their id
    node.import(&file, &[]).await;
    rename(&node, ADA, "jdoe").await;
    assert!(!asks_only_for_email().await);
}

#[tokio::test]
async fn person_with_an_invalid_name_comes_without_one() {
    let node = node().await;
    let file = format!("email,username\n{ADA},ada@corp.example\n{BOB},Jürgen M\n");
    let report = node.import(&file, &[]).await;
    assert_eq!(report["added"], 2);
    let note = report["accounts"][0]["left_alone"][0].to_string();
    assert!(note.contains("does not get the user name"), "{report}");
    node.import(&file, &["--derive-usernames"]).await;
    assert_eq!(node.account("bob").await["email"], BOB);
}

#[tokio::test]
async fn namesakes_at_two_domains_both_get_a_name() {
    let node = node().await;
    let file =
        "email,username\nada.stout@example.com,ada.stout\nada.stout@brewery.example,ada.stout\n";
    assert_eq!(refusals(&node.import(file, &["--dry-run"]).await).len(), 1);
    assert_eq!(node.import(file, &["--derive-usernames"]).await["added"], 2);
    assert_eq!(
        node.account("ada.stout").await["email"],
        "ada.stout@example.com"
    );
    assert_eq!(
        node.account("ada.stout.brewery").await["email"],
        "ada.stout@brewery.example"
    );
    assert_eq!(
        node.import(file, &["--derive-usernames"]).await["changed"],
        0
    );
}

#[tokio::test]
async fn people_choose_a_name_only_if_asked() {
    let node = node().await;
    assert!(!node.visitor().page("/signup").await.1.contains("Username"));
    let (status, answer) = sign_up(&node, ADA, "ada").await;
    assert_eq!(
        (status, &answer["user"]["username"]),
        (StatusCode::CREATED, &Value::Null)
    );

    let node = node_with(&[("users.signup_username", "required")]).await;
    assert!(node.visitor().page("/signup").await.1.contains("Username"));
    assert_eq!(
        sign_up(&node, ADA, "Ada").await.1["user"]["username"],
        "ada"
    );
    for name in ["", "ada", "admin", "4711", "bob@example.com"] {
        assert_eq!(
            sign_up(&node, BOB, name).await.0,
            StatusCode::UNPROCESSABLE_ENTITY,
            "{name}"
        );
    }
    assert_eq!(node.status().await.users, 1);

    let node = node_with(&[("users.signup_username", "optional")]).await;
    assert_eq!(sign_up(&node, ADA, "").await.0, StatusCode::CREATED);
}

#[tokio::test]
async fn taken_name_does_not_spend_the_mailed_link() {
    let mailbox = TestMailbox::start().await;
    let node = node_with(&[
        ("users.signup_username", "required"),
        ("mail.smtp", &mailbox.url),
        ("mail.from", "id@example.com"),
    ])
    .await;
    node.done(&["user", "add", ADA, "--username", "ada"]).await;
    let mut bob = node.visitor();
    bob.form("/signup", &[("email", BOB)]).await;
    let mail = mailbox.receive(BOB, "Create your account").await;
    let form = |name| {
        [
            ("first_name", "Bob"),
            ("password", PASSWORD),
            ("username", name),
        ]
    };
    let refused = bob.form(mail.path(), &form("ada")).await;
    assert_eq!(refused.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let page = refused.text().await.expect("read the page");
    assert!(
        page.contains("account-username-error") && page.contains("value=\"ada\""),
        "{page}"
    );
    assert_eq!(
        bob.form(mail.path(), &form("bob")).await.status(),
        StatusCode::SEE_OTHER
    );
    assert_eq!(node.account("bob").await["email"], BOB);
}

#[tokio::test]
async fn admins_change_and_find_names() {
    let node = node().await;
    let mut root = admin(&node).await;
    let mut ada = node.approved(ADA).await;
    let id = node.account(ADA).await["id"]
        .as_str()
        .expect("read the id")
        .to_owned();
    let form = [("id", &*id), ("username", "brewer")];
    assert_eq!(
        ada.form("/admin/users/details", &form).await.status(),
        StatusCode::FORBIDDEN
    );
    assert_eq!(
        root.form("/admin/users/details", &form).await.status(),
        StatusCode::SEE_OTHER
    );
    assert_eq!(node.account("brewer").await["last_name"], "Stout");
    assert!(root.page("/admin/people?q=BREW").await.1.contains(ADA));
    assert!(!root.page("/admin/people?q=cook").await.1.contains(ADA));
    assert!(ada.page("/account").await.1.contains(">brewer<"));

    let add = [
        "token",
        "add",
        "root@example.com",
        "--name",
        "sync",
        "--scope",
        "admin",
    ];
    let token = node.done(&add).await;
    let edit = async |changes: Value| {
        let request = node
            .visitor()
            .request(Method::PATCH, "/api/v1/users/brewer");
        request
            .bearer_auth(token.trim())
            .json(&changes)
            .send()
            .await
            .expect("send the changes")
    };
    assert_eq!(
        edit(json!({"username": "a b"})).await.status(),
        StatusCode::UNPROCESSABLE_ENTITY
    );
    assert_eq!(
        edit(json!({"admin": true})).await.status(),
        StatusCode::BAD_REQUEST
    );
    let changes =
        json!({"username": "ada", "attributes": {"phone": "12"}, "add_groups": ["staff"]});
    let user = body(edit(changes).await).await;
    assert_eq!(
        (&user["username"], &user["attributes"], &user["groups"]),
        (&json!("ada"), &json!({"phone": "12"}), &json!(["staff"]))
    );
}

#[tokio::test]
async fn proxies_get_names_only_by_the_setting() {
    let mut node = node().await;
    let ada = node.approved(ADA).await;
    let bob = node.approved(BOB).await;
    rename(&node, ADA, "ada").await;
    let id = async |node: &TestNode, email| {
        node.account(email).await["id"]
            .as_str()
            .expect("read the id")
            .to_owned()
    };
    let headers = proxy_headers(&ada, AUTH_REQUEST).await;
    assert_eq!(headers["remote-user"], id(&node, ADA).await);

    node.set("web.remote_user", "username");
    node.restart().await;
    assert_eq!(
        proxy_headers(&ada.moved_to(&node), AUTH_REQUEST).await["remote-user"],
        "ada"
    );
    let headers = proxy_headers(&bob.moved_to(&node), AUTH_REQUEST).await;
    assert_eq!(headers["remote-user"], id(&node, BOB).await);
}

#[tokio::test]
async fn full_name_is_never_sent_as_the_username() {
    const PREFERRED: &str = "x-auth-request-preferred-username";
    let node = node().await;
    let bob = node.approved(BOB).await;
    rename(&node, BOB, "bob").await;
    node.done(&["user", "set", BOB, "--first-name=ada", "--last-name="])
        .await;
    let headers = proxy_headers(&bob, "/oauth2/auth").await;
    assert_eq!(headers["remote-name"], "ada");
    assert_eq!(headers[PREFERRED], "");

    node.done(&["settings", "set", "web.remote_user=username"])
        .await;
    assert_eq!(proxy_headers(&bob, "/oauth2/auth").await[PREFERRED], "bob");
}

#[tokio::test]
async fn only_new_and_changed_apps_get_names() {
    let node = node().await;
    let mut ada = node.approved(ADA).await;
    let older = TestApp::add(&node, "wiki").await;
    let added = node
        .done(&[
            "app",
            "add",
            "git",
            "--callback",
            CALLBACK,
            "--allow-everyone",
            "--json",
        ])
        .await;
    let added: Value = serde_json::from_str(&added).expect("parse the app");
    let newer = TestApp {
        id: "git".into(),
        secret: added["client_secret"]
            .as_str()
            .expect("read the secret")
            .into(),
        url: node.url.clone(),
    };
    let mut name_for =
        async |app| claims(app, &mut ada, "openid profile").await["preferred_username"].clone();
    assert_eq!(name_for(&newer).await, ADA);
    rename(&node, ADA, "ada").await;
    assert_eq!(name_for(&newer).await, "ada");
    assert_eq!(name_for(&older).await, ADA);
    node.done(&["app", "set", "wiki", "--preferred-username", "username"])
        .await;
    assert_eq!(name_for(&older).await, "ada");
}
