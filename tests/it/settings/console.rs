//! Console: the pages for access, email, branding and the last changes answer in people's words, and an
//! auditor only reads them.

use reqwest::header::CONTENT_TYPE;

use super::*;
use crate::fixtures::settings::{WIKI, json_of, may_enter, value};
use crate::harness::{PASSWORD, TestMailbox};

const MAIL: &str = "/admin/settings/mail";

async fn send(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = admin.form(path, fields).await;
    words(&response.text().await.expect("read the page"))
}

/// A mail server that takes any password, and its port.
async fn server_with_sign_in() -> (TestMailbox, String) {
    let mailbox = TestMailbox::start().await;
    mailbox.refuse("EHLO", "250-test\r\n250 AUTH PLAIN");
    let port = mailbox.url.rsplit(':').next().expect("find the port");
    (mailbox.clone(), port.to_owned())
}

#[tokio::test(flavor = "multi_thread")]
async fn check_gives_reasons_and_working_remedies() {
    const REMEDY: &str = "/admin/access/remedy";
    let node = TestNode::with(&[PROXY]).await;
    run(
        &node,
        "app add wiki --title Handbook --url https://wiki.example.com --allow staff",
    )
    .await;
    run(
        &node,
        "app add files --title Files --url https://files.example.com --allow staff",
    )
    .await;
    let sales = member(&node, "sales").await;
    for email in ["sam@example.com", "gone@example.com"] {
        node.add_account(email).await;
        run(&node, &format!("user groups {email} sales,berlin")).await;
    }
    run(&node, "user disable gone@example.com").await;
    let mut admin = admin(&node).await;
    for (query, expected) in [
        (
            "person=sales@example.com&url=handbook",
            "is in none of the groups that Handbook asks for",
        ),
        (
            "person=sales@example.com&url=wiki.example.com/a",
            "This also opens Files.",
        ),
        (
            "person=sales@example.com&url=wiki",
            "This lets in 2 more people",
        ),
        ("person=gone@&url=Files", "is disabled"),
        ("person=example.com&url=Files", "Whom do you mean?"),
        ("person=nobody&url=Files", "Nobody matches"),
        ("person=sam@&url=Filez", "No app is called"),
        ("person=sam@&url=a%20b.c", "neither a URL nor an app"),
        (
            "person=sam@&url=https://other.example.com",
            "No. No app and no rule",
        ),
        ("url=Files", "Visitors must sign in"),
    ] {
        assert_has(
            &read(&mut admin, &format!("/admin/access?{query}")).await,
            &[expected],
        );
    }
    let check = json_of(
        &node,
        &["settings", "check", WIKI, "--user", "sales@example.com"],
    )
    .await;
    let steps = check["steps"].as_array().expect("find the steps");
    assert_eq!(
        steps
            .iter()
            .map(|it| it["passed"] == true)
            .collect::<Vec<_>>(),
        [true, true, false]
    );

    let allow = [
        ("person", "sales@example.com"),
        ("url", "wiki"),
        ("door", WIKI),
        ("allow", "sales"),
    ];
    assert_has(
        &send(&mut admin, REMEDY, &allow).await,
        &["This lets in 2 more people"],
    );
    assert!(!may_enter(&sales, &node, WIKI).await);
    assert_has(&save(&mut admin, REMEDY, &allow).await, &["Yes. "]);
    assert!(may_enter(&sales, &node, WIKI).await);

    let account = json_of(&node, &["user", "show", "sales@example.com"]).await;
    let id = account["id"].as_str().expect("find the id");
    let join = [
        ("person", id),
        ("url", "Files"),
        ("id", id),
        ("join", "staff"),
    ];
    assert_has(&save(&mut admin, REMEDY, &join).await, &["Yes. "]);
    assert!(may_enter(&sales, &node, "files.example.com").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn test_email_reports_and_saves_nothing() {
    let mailbox = TestMailbox::start().await;
    let port = mailbox.url.rsplit(':').next().expect("find the port");
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let server = [("host", "127.0.0.1"), ("port", port), ("encryption", "off")];
    let page = refused(&mut admin, MAIL, &server).await;
    assert_has(
        &page,
        &[
            "mail-mail-from-error",
            "value=\"127.0.0.1\"",
            "Email is off",
        ],
    );

    let sender = [
        ("sender_name", "Example, Inc."),
        ("mail.from", "id@example.com"),
    ];
    let fields = [&server[..], &sender].concat();
    let test = [&fields[..], &[("test", "yes")]].concat();
    assert_has(
        &send(&mut admin, MAIL, &test).await,
        &["Sent to root@example.com", "Email is off"],
    );
    mailbox.receive(ADMIN, "Test email").await;
    mailbox.refuse("RCPT", "554 5.7.1 Relay access denied");
    assert_has(
        &send(&mut admin, MAIL, &test).await,
        &["Connected to", "Relay access denied"],
    );

    assert_has(&save(&mut admin, MAIL, &fields).await, &["Email is on"]);
    assert_eq!(
        value(&node, "mail.from").await,
        "\"Example, Inc.\" <id@example.com>"
    );
    assert_has(
        &save(&mut admin, MAIL, &[("host", "")]).await,
        &["Email is off"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn stored_password_reaches_only_the_stored_server() {
    let (stored, port) = server_with_sign_in().await;
    let (other, other_port) = server_with_sign_in().await;
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let fields = [
        ("host", "127.0.0.1"),
        ("port", &port),
        ("encryption", "off"),
        ("user", "id@example.com"),
        ("password", "p@ss/w#rd?Zq7"),
        ("mail.from", "id@example.com"),
    ];
    assert!(!save(&mut admin, MAIL, &fields).await.contains("Zq7"));
    assert_has(
        &send(&mut admin, MAIL, &[("test", "yes")]).await,
        &["Signed in", "Sent to"],
    );
    stored.receive(ADMIN, "Test email").await;
    assert_has(
        &save(&mut admin, MAIL, &fields[..4]).await,
        &["Nothing has changed"],
    );

    for moved in [
        ("port", &*other_port),
        ("host", "localhost"),
        ("encryption", "opportunistic"),
    ] {
        for form in [&[moved][..], &[moved, ("test", "yes")]] {
            assert_has(
                &refused(&mut admin, MAIL, form).await,
                &["mail-password-error"],
            );
        }
    }
    let pasted = refused(&mut admin, MAIL, &[("host", "smtp://id:Zq7@localhost")]).await;
    assert!(
        pasted.contains("mail-host-error") && !pasted.contains("Zq7"),
        "{pasted}"
    );
    let cut = [("mail.smtp", "smtp://id:40417/Zq7@localhost")];
    assert!(!refused(&mut admin, MAIL, &cut).await.contains("40417"));
    run(&node, "settings set settings.locked=true").await;
    let locked = [
        ("port", &*other_port),
        ("password", "another"),
        ("test", "yes"),
    ];
    refused(&mut admin, MAIL, &locked).await;
    assert_eq!(other.count(), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn branding_and_logo_are_one_change() {
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let mut upload = async |accent: &str| {
        let parts = [
            ("name=\"branding.name\"", "Müller & Co"),
            ("name=\"branding.accent\"", accent),
            ("name=\"branding.logo\"; filename=\"logo.svg\"", SVG),
            ("name=\"branding.logo_dark\"; filename=\"\"", ""),
        ];
        let parts = parts.map(|(head, body)| {
            format!("--x\r\nContent-Disposition: form-data; {head}\r\n\r\n{body}\r\n")
        });
        let request = admin.request(Method::POST, "/admin/logo?key=branding.logo");
        let request = request.header(CONTENT_TYPE, "multipart/form-data; boundary=x");
        admin.send(request.body(parts.concat() + "--x--\r\n")).await
    };
    let page = upload("red").await.text().await.expect("read the page");
    assert_has(
        &page,
        &[
            "“Colour” (red) is not a colour",
            "Müller &amp; Co",
            "choose the file again",
        ],
    );
    assert_eq!(upload("#c4122f").await.status(), StatusCode::SEE_OTHER);
    assert_eq!(admin.page("/assets/logo").await.1, SVG);

    let changes = read(&mut admin, "/admin/changes").await;
    assert_has(
        &changes,
        &[
            "“Logo” was added",
            "“Name” changed from “Sojourn” to “Müller & Co”",
        ],
    );
    assert!(
        !changes.contains("branding.") && changes.matches("Undo…").count() == 1,
        "{changes}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn undo_says_whom_it_lets_in() {
    let node = TestNode::with(&[PROXY]).await;
    let guests = member(&node, "guests").await;
    run(
        &node,
        "app add wiki --title Wiki --url https://wiki.example.com --allow hr,guests",
    )
    .await;
    run(&node, "app set wiki --allow hr").await;
    let mut admin = admin(&node).await;
    let revision = json_of(&node, &["settings", "history"]).await[0]["revision"].to_string();
    let page = admin
        .page(&format!("/admin/changes/undo?change={revision}"))
        .await
        .1;
    assert_has(&words(&page), &["Wiki", "This lets in 1 more"]);
    assert!(!may_enter(&guests, &node, WIKI).await);
    let answer = [
        ("change", &*revision),
        ("consent", find_consent(&page).expect("find the consent")),
    ];
    assert_eq!(
        admin.form("/admin/changes/undo", &answer).await.status(),
        303
    );
    assert!(may_enter(&guests, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn auditor_gets_no_forms_and_no_secrets() {
    let mailbox = TestMailbox::start().await;
    let url = mailbox.url.replace("//", "//Zq7:Zq7@");
    let node = TestNode::with(&[("mail.smtp", &url), ("mail.from", "id@example.com")]).await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff",
    )
    .await;
    run(&node, "app add blog --callback https://blog.example.com/cb").await;
    node.add_account("aud@example.com").await;
    run(&node, "user role aud@example.com auditor").await;
    let mut auditor = node.person_again("aud@example.com").await;
    // an admin would now have to authenticate again before a change
    node.pass(700);
    let sections = [
        "branding",
        "mail",
        "users",
        "sessions",
        "providers",
        "redis",
    ];
    let pages = [
        "apps",
        "apps/new",
        "app?name=wiki",
        "app?name=wiki&tab=access",
        "app?name=blog",
        "app?name=blog&tab=profile",
        "app?name=blog&tab=connection",
        "access?person=aud@example.com&url=wiki",
        "access/rule?door=wiki.example.com",
        "settings",
        "changes",
        "system",
    ];
    let sections = sections.map(|it| format!("settings/{it}"));
    for path in pages.into_iter().chain(sections.iter().map(String::as_str)) {
        let (status, page) = auditor.page(&format!("/admin/{path}")).await;
        assert_eq!(status, StatusCode::OK, "{path}");
        let (_, main) = page.split_once("<main").expect("find the content");
        for forbidden in ["method=\"post\"", "button main", "Undo", "Zq7"] {
            assert!(!main.contains(forbidden), "{path}: {forbidden}");
        }
    }
}

#[tokio::test]
async fn only_editing_asks_for_the_password_again() {
    const FORM: &str = "<form class=\"panel";
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    run(&node, "app add wiki --url https://wiki.example.com").await;
    let paths = [
        MAIL,
        "/admin/settings/branding",
        "/admin/directory",
        "/admin/app?name=wiki&tab=profile",
    ];
    node.pass(700);
    for path in paths {
        let (status, page) = admin.page(path).await;
        assert_eq!(status, StatusCode::OK, "{path}");
        assert_has(&page, &["confirm?next=%2Fadmin%2F", ">Edit</a>"]);
        assert!(!page.contains(FORM), "{path}");
    }
    admin
        .form("/account/confirm", &[("password", PASSWORD)])
        .await;
    for path in paths {
        assert_has(&admin.page(path).await.1, &[FORM]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_test_keeps_the_email_step_open() {
    let (mailbox, port) = server_with_sign_in().await;
    let node = TestNode::start().await;
    let mut admin = admin(&node).await;
    let fields = [
        ("host", "127.0.0.1"),
        ("port", &port),
        ("encryption", "off"),
        ("mail.from", "id@example.com"),
        ("test", "yes"),
    ];
    mailbox.refuse("RCPT", "554 5.7.1 Relay access denied");
    send(&mut admin, MAIL, &fields).await;
    save(&mut admin, MAIL, &fields[..4]).await;
    let with_tls = send(&mut admin, MAIL, &[("encryption", "tls"), ("test", "yes")]).await;
    assert_has(&with_tls, &["under Encryption"]);
    let overview = admin.get("/admin").await.text().await;
    assert_has(&overview.expect("read the page"), &["Send yourself a test"]);

    mailbox.accept_again();
    send(&mut admin, MAIL, &fields).await;
    let overview = admin.get("/admin?setup=sign-in").await.text().await;
    assert_has(
        &overview.expect("read the page"),
        &["links are sent by email"],
    );
}
