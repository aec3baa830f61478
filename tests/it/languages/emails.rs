//! Emails: they have the language of the account, or else of the invitation or the page.

use serde_json::json;

use super::{ADA, BOB, choose, language_at, language_of, sign_in, site, words};
use crate::harness::PASSWORD;

#[tokio::test]
async fn stranger_cannot_choose_language_of_recovery() {
    let (node, mailbox) = site(&[]).await;
    let mut stranger = node.visitor().speaking("tr");
    stranger.form("/signup", &[("email", BOB)]).await;
    let mail = mailbox
        .receive(BOB, &words("tr", "mail-sign-up-subject"))
        .await;
    let text = mail.text.replace('\n', " ");
    assert!(text.contains(&words("tr", "mail-sign-up-note")), "{text}");

    sign_in(&mut node.visitor().speaking("fr"), ADA).await;
    let recovery = ["fr", "en"].map(|tag| words(tag, "mail-recover-subject"));
    for (path, subject) in [
        ("/recover", recovery.join(" / ")),
        ("/signup", words("fr", "mail-address-taken-subject")),
    ] {
        stranger.form(path, &[("email", ADA)]).await;
        assert_eq!(mailbox.receive(ADA, "").await.subject, subject);
    }
}

#[tokio::test]
async fn warnings_repeat_subject_in_default_language() {
    let (node, mailbox) = site(&[("languages.default", "de")]).await;
    let subject = |tag| words(tag, "mail-password-changed-subject");
    let mut intruder = node.visitor();
    sign_in(&mut intruder, ADA).await;
    let passwords = [PASSWORD, "another horse battery", "a third horse battery"];
    let expected = [
        (
            "zh-Hans",
            format!("{} / {}", subject("zh-Hans"), subject("de")),
        ),
        ("de", subject("de")),
    ];
    for (pair, (tag, expected)) in passwords.windows(2).zip(expected) {
        choose(&mut intruder, tag).await;
        let fields = [("current", pair[0]), ("new", pair[1])];
        assert_eq!(
            intruder.form("/account/password", &fields).await.status(),
            303
        );
        assert_eq!(mailbox.receive(ADA, "").await.subject, expected);
    }
}

#[tokio::test]
async fn page_of_a_link_follows_its_email() {
    let (node, mailbox) = site(&[]).await;
    node.done(&["user", "invite", BOB, "--language", "fr"])
        .await;
    let mail = mailbox
        .receive(BOB, &words("fr", "mail-invite-subject"))
        .await;
    let mut german = node.visitor().speaking("de");
    assert_eq!(language_at(&mut german, mail.path()).await, "de");
    let mut bob = node.visitor().speaking("vi");
    assert_eq!(language_at(&mut bob, mail.path()).await, "fr");
    let refused = bob.form(mail.path(), &[("password", PASSWORD)]).await;
    let page = refused.text().await.expect("read the page");
    assert_eq!(language_of(&page), "fr");
    let fields = [("first_name", "Bob"), ("password", PASSWORD)];
    bob.form(mail.path(), &fields).await;
    let mut later = node.visitor().speaking("vi");
    assert_eq!(language_at(&mut later, mail.path()).await, "fr");

    later.form("/recover", &[("email", BOB)]).await;
    let mail = mailbox
        .receive(BOB, &words("fr", "mail-recover-subject"))
        .await;
    assert_eq!(language_at(&mut later, mail.path()).await, "fr");
}

#[tokio::test]
async fn invitation_names_language_of_the_account() {
    let (node, mailbox) = site(&[]).await;
    node.done(&["user", "invite", BOB, "--language", "es"])
        .await;
    let mail = mailbox
        .receive(BOB, &words("es", "mail-invite-subject"))
        .await;
    let fields = [("first_name", "Bob"), ("password", PASSWORD)];
    node.visitor()
        .speaking("en")
        .form(mail.path(), &fields)
        .await;
    assert_eq!(node.account(BOB).await["language"], "es");
    node.refused(&["user", "invite", "cy@example.com", "--language", "sv"])
        .await;

    node.done(&["user", "admin", ADA]).await;
    let mut ada = node.person_again(ADA).await;
    ada.form(
        "/admin/invite",
        &[("email", "cy@example.com"), ("language", "it")],
    )
    .await;
    mailbox
        .receive("cy@example.com", &words("it", "mail-invite-subject"))
        .await;

    let token = node
        .done(&["token", "add", ADA, "--name", "ci", "--scope", "admin"])
        .await;
    for (language, status) in [("sv", 422), ("nl", 201)] {
        let request = node
            .visitor()
            .request(reqwest::Method::POST, "/api/v1/invitations");
        let request = request.json(&json!({"email": "di@example.com", "language": language}));
        let response = request
            .bearer_auth(token.trim())
            .send()
            .await
            .expect("invite");
        assert_eq!(response.status(), status);
    }
    mailbox
        .receive("di@example.com", &words("nl", "mail-invite-subject"))
        .await;
}

#[tokio::test]
async fn import_names_languages_but_keeps_choices() {
    let (node, mailbox) = site(&[]).await;
    choose(&mut node.person_again(ADA).await, "pl").await;
    let file = format!("email,locale\n{ADA},fr\n{BOB},ja_JP\ncy@example.com,sv\n");
    assert_eq!(node.import(file, &["--invite"]).await["added"], 2);
    mailbox
        .receive(BOB, &words("ja", "mail-welcome-subject"))
        .await;
    mailbox
        .receive("cy@example.com", &words("en", "mail-welcome-subject"))
        .await;
    assert_eq!(node.account(ADA).await["language"], "pl");

    // an operator can undo what an intruder has chosen
    node.done(&["user", "set", ADA, "--language", "German"])
        .await;
    assert_eq!(node.account(ADA).await["language"], "de");
    node.done(&["user", "set", ADA, "--language", ""]).await;
    assert!(node.account(ADA).await["language"].is_null());
}
