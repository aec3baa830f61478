//! Several people at once: filters, changes in bulk, pasted lists, invitations and imports.

use regex_lite::Regex;

use super::*;
use crate::harness::TestMailbox;

const DAY_SECS: i64 = 86_400;
const PEOPLE: &str = "email,first_name,last_name,groups,active
anna@example.com,Anna,Müller,staff,yes
clara@example.com,Clara,Mueller,,yes
emma@example.com,Emma,Roth,,yes
paul@example.com,Paul,Richter,,yes
paul2@example.com,Paul,Richter,,yes
gone@example.com,Gert,Gone,staff,no";

fn find_all(pattern: &str, page: &str) -> Vec<String> {
    let pattern = Regex::new(pattern).expect("compile the pattern");
    pattern
        .captures_iter(page)
        .map(|found| found[1].to_owned())
        .collect()
}

/// The hidden fields of a page, as a browser would send them.
fn hidden_fields(page: &str) -> Vec<(String, String)> {
    let field =
        Regex::new(r#"type="hidden" name="([^"]*)" value="([^"]*)""#).expect("compile the pattern");
    let unescape = |text: &str| text.replace("&#x2f;", "/").replace("&amp;", "&");
    field
        .captures_iter(page)
        .map(|it| (it[1].to_owned(), unescape(&it[2])))
        .collect()
}

async fn send(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    admin
        .form(path, fields)
        .await
        .text()
        .await
        .expect("read the page")
}

/// Answers the question on a page.
async fn confirm(admin: &mut TestBrowser, page: &str, more: &[(&str, &str)]) -> Response {
    let hidden = hidden_fields(page);
    let mut fields: Vec<(&str, &str)> = hidden
        .iter()
        .map(|(name, value)| (&**name, &**value))
        .collect();
    fields.extend(more);
    admin.form("/admin/people/change", &fields).await
}

/// What stands before the `@` for each row of a list.
async fn listed(admin: &mut TestBrowser, query: &str) -> Vec<String> {
    let (_, page) = admin.page(&format!("/admin/people?{query}")).await;
    find_all(r#"name="id\[\]"[^>]*?(\w+)@example"#, &page)
}

async fn members(node: &TestNode, group: &str) -> Vec<String> {
    let list = node.done(&["user", "list", "--group", group]).await;
    find_all(r"(\w+)@example", &list)
}

#[tokio::test]
async fn page_command_and_api_share_their_filters() {
    let node = TestNode::start().await;
    admin(&node).await;
    node.import(PEOPLE, &[]).await;
    node.person("eve@example.com").await;
    node.done(&["user", "role", "emma@example.com", "support"])
        .await;
    node.pass(100 * DAY_SECS);
    node.add_account("new@example.com").await;
    let mut root = node.person_again(ROOT).await;
    let token = token(&node, "admin").await;
    for (query, expected) in [
        ("view=waiting", "eve"),
        ("view=disabled", "gone"),
        ("view=admins", "emma root"),
        ("view=new", "new"),
        ("role=support", "emma"),
        ("group=staff", "anna gone"),
        ("view=no-factor&group=staff", "anna"),
        ("view=cannot-sign-in", "anna clara emma paul2 paul"),
        ("view=away", "anna clara emma eve paul2 paul"),
        ("no_sign_in_since=30d&role=any", "emma"),
        ("no_sign_in_since=2001-01-01", ""),
    ] {
        let on_page = listed(&mut root, &format!("{query}&sort=email")).await;
        let flags = format!(
            "user list --{}",
            query.replace('&', " --").replace('_', "-")
        );
        let printed = node.done(&flags.split(' ').collect::<Vec<_>>()).await;
        let request = root.request(Method::GET, &format!("/api/v1/users?{query}"));
        let answer = request.bearer_auth(&token).send().await;
        let answer = body(answer.expect("send the request")).await.to_string();
        let [by_command, by_api] = [printed, answer].map(|text| find_all(r"(\w+)@example", &text));
        let found = [on_page, by_command, by_api].map(|names| names.join(" "));
        assert_eq!(found, [expected; 3], "{query}");
    }
    for query in ["view=nobody", "role=king", "no_sign_in_since=99999999d"] {
        let (status, _) = root.page(&format!("/admin/people?{query}")).await;
        assert_eq!(status, StatusCode::BAD_REQUEST, "{query}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn list_follows_changes_on_other_nodes() {
    let cluster = TestCluster::start(2).await;
    let [node, other] = [&cluster.nodes[0], &cluster.nodes[1]];
    let mut root = admin(node).await;
    let expect = async |root: &mut TestBrowser, query: &str, names: &str| {
        eventually(query, async || listed(root, query).await.join(" ") == names).await;
    };
    expect(&mut root, "", "root").await;
    other.import(PEOPLE, &[]).await;
    expect(&mut root, "q=M%C3%BCller", "anna clara").await;
    for name in ["first", "second"] {
        other
            .done(&["user", "set", "emma@example.com", "--username", name])
            .await;
        expect(&mut root, &format!("q={name}"), "emma").await;
    }
    expect(&mut root, "q=first", "emma").await;
    other
        .done(&["user", "delete", "anna@example.com", "--yes"])
        .await;
    expect(&mut root, "q=Muller", "").await;
    other.add_account("zoe@example.com").await;
    expect(&mut root, "q=zoe", "zoe").await;
    other.person_again("zoe@example.com").await;
    expect(
        &mut root,
        "sort=seen",
        "root zoe clara emma gone paul2 paul",
    )
    .await;
}

#[tokio::test]
async fn approval_gives_groups_and_reports_each_refusal() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.done(&["group", "add", "staff"]).await;
    for name in ["ann", "bob", "cy"] {
        node.person(&format!("{name}@example.com")).await;
    }
    let (_, page) = root.page("/admin/approve").await;
    assert!(
        page.contains("3 people wait") && !page.contains(" checked"),
        "{page}"
    );
    node.done(&["user", "disable", "cy@example.com"]).await;
    node.person("late@example.com").await;

    let answer = |group| [("do", "approve"), ("all", "yes"), ("group[]", group)];
    let misspelt = confirm(&mut root, &page, &answer("staf")).await;
    assert_eq!(misspelt.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let result = confirm(&mut root, &page, &answer("staff")).await;
    let result = result.text().await.expect("read the page");
    assert!(
        result.contains("2 people are approved") && result.contains("cy@example.com"),
        "{result}"
    );
    assert_eq!(members(&node, "staff").await, ["ann", "bob"]);
    assert_eq!(
        listed(&mut root, "view=waiting").await,
        ["late"],
        "nobody has seen this one"
    );

    let question = send(
        &mut root,
        "/admin/people/ask",
        &[("do", "decline"), ("all", "yes")],
    )
    .await;
    assert_eq!(
        listed(&mut root, "view=disabled").await,
        ["cy"],
        "a question changes nothing"
    );
    confirm(&mut root, &question, &[]).await;
    assert_eq!(
        listed(&mut root, "view=disabled&sort=email").await,
        ["cy", "late"]
    );
}

#[tokio::test]
async fn support_changes_neither_groups_nor_admins_in_bulk() {
    let node = TestNode::start().await;
    let root = account_id(&mut admin(&node).await).await;
    let mut sam = node.approved("sam@example.com").await;
    node.done(&["user", "role", "sam@example.com", "support"])
        .await;
    node.done(&["group", "add", "staff"]).await;
    let eve = account_id(&mut node.person("eve@example.com").await).await;
    for (action, field) in [
        ("approve", ("group[]", "staff")),
        ("approve", ("email_verified", "yes")),
        ("join", ("group[]", "staff")),
        ("leave", ("group[]", "staff")),
    ] {
        let refused = sam
            .form(
                "/admin/people/change",
                &[("do", action), ("id[]", &eve), field],
            )
            .await;
        assert_eq!(
            refused.status(),
            StatusCode::FORBIDDEN,
            "{action} {field:?}"
        );
    }
    assert!(!sam.page("/admin/approve").await.1.contains("group[]"));
    let page = sam.page(&format!("/admin/users?id={eve}")).await.1;
    assert!(
        page.contains("users/disable") && !page.contains("users/delete"),
        "{page}"
    );
    let both = [("do", "disable"), ("id[]", &*root), ("id[]", &*eve)];
    let page = send(&mut sam, "/admin/people/change", &both).await;
    assert!(page.contains("1 person was not changed"), "{page}");
    assert_eq!(listed(&mut sam, "view=disabled").await, ["eve"]);
}

#[tokio::test]
#[ignore = "is slow (.ci/run)"]
async fn all_matches_are_changed_in_batches() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let rows: Vec<String> = (0..520).map(|n| format!("p{n}@example.org")).collect();
    node.import(format!("email\n{}", rows.join("\n")), &[])
        .await;
    node.done(&["group", "add", "guests"]).await;
    assert_eq!(listed(&mut root, "q=.org&page=999").await.len(), 20);
    let all = [("do", "join"), ("all", "yes"), ("list", "q=.org")];
    let first = send(&mut root, "/admin/people/ask", &all).await;
    let second = confirm(&mut root, &first, &[("group[]", "guests")]).await;
    let second = second.text().await.expect("read the page");
    assert!(
        second.contains("500 people joined") && second.contains("Add 20 people"),
        "{second}"
    );
    redirect_target(&confirm(&mut root, &second, &[("group[]", "guests")]).await);
    assert_eq!(members(&node, "guests").await.len(), 520);
}

#[tokio::test]
async fn group_takes_pasted_list_and_returns_failures() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.import(PEOPLE, &[]).await;
    node.done(&["group", "add", "sales"]).await;
    // anyone can sign up under any name
    let mut stranger = node.person("eve@example.com").await;
    stranger
        .form(
            "/account/profile",
            &[("first_name", "Head"), ("last_name", "Sales")],
        )
        .await;
    let list = "Mueller, Anna\n\"C. M.\" <Clara@Example.com>; emmma@example.com\nPaul Richter\nHead Sales\n<b>x";
    let page = send(
        &mut root,
        "/admin/groups/join",
        &[("name", "sales"), ("people", list)],
    )
    .await;
    assert_eq!(members(&node, "sales").await, ["anna", "clara"]);
    assert_eq!(
        find_all(r"<textarea[^>]*>([^<]*)", &page),
        ["emmma@example.com\nPaul Richter\nHead Sales\n&lt;b&gt;x"]
    );
    assert!(page.contains("fits 2 people"), "{page}");
    let instead = find_all(r#"name="instead\[\]" value="([^"]*emmma[^"]*)""#, &page);
    let again = [
        ("name", "sales"),
        ("people", "emmma@example.com"),
        ("instead[]", &instead[0]),
    ];
    redirect_target(&root.form("/admin/groups/join", &again).await);
    assert_eq!(members(&node, "sales").await, ["anna", "clara", "emma"]);
}

#[tokio::test]
async fn person_page_explains_access_and_keeps_search() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let id = account_id(&mut node.approved("eve@example.com").await).await;
    let url = "https://wiki.example.com";
    node.done(&[
        "app",
        "add",
        "wiki",
        "--title",
        "Team Wiki",
        "--url",
        url,
        "--allow",
        "staff",
    ])
    .await;
    let (_, page) = root
        .page(&format!("/admin/users?id={id}&list=q%3Deve"))
        .await;
    assert!(
        page.contains("Needs staff") && page.contains("people?q=eve"),
        "{page}"
    );
    let add = |group| {
        [
            ("id", &*id),
            ("from", "account"),
            ("list", "q=eve"),
            ("add", group),
        ]
    };
    let misspelt = root.form("/admin/users/groups", &add("staf")).await;
    assert_eq!(misspelt.status(), StatusCode::UNPROCESSABLE_ENTITY);
    let added = root.form("/admin/users/groups", &add("staff")).await;
    let (_, page) = root.page(redirect_target(&added)).await;
    assert!(
        page.contains("As a member of staff") && page.contains("people?q=eve"),
        "{page}"
    );
    assert!(
        root.page("/admin/people?q=team")
            .await
            .1
            .contains("Team Wiki")
    );
}

#[tokio::test]
async fn invited_people_get_groups_and_expiry_date() {
    let mailbox = TestMailbox::start().await;
    let settings = [
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&settings).await;
    let mut root = admin(&node).await;
    node.done(&["group", "add", "guests"]).await;
    let form = [
        (
            "email",
            "Bob <bob@example.com>; cy@example.com\nroot@example.com\nnonsense",
        ),
        ("group[]", "guests"),
        ("expires_at", "2099-01-31"),
    ];
    let page = send(&mut root, "/admin/invite", &form).await;
    assert_eq!(
        find_all(r"<textarea[^>]*>([^<]*)", &page),
        ["root@example.com\nnonsense"]
    );
    let mailed = mailbox.receive("cy@example.com", "").await;
    for link in [&link_path(&page, "/verify/"), mailed.path()] {
        let fields = [("first_name", "Guest"), ("password", PASSWORD)];
        redirect_target(&node.visitor().form(link, &fields).await);
    }
    assert_eq!(members(&node, "guests").await, ["bob", "cy"]);
    assert_eq!(listed(&mut root, "view=expiring").await, ["bob", "cy"]);
}

pub(super) async fn upload(
    admin: &mut TestBrowser,
    fields: &[(String, String)],
) -> (StatusCode, String) {
    let part = |(name, value): &(String, String)| {
        format!("--edge\r\nContent-Disposition: form-data; name=\"{name}\"\r\n\r\n{value}\r\n")
    };
    let request = admin
        .request(Method::POST, "/admin/import")
        .header("content-type", "multipart/form-data; boundary=edge")
        .body(fields.iter().map(part).collect::<String>() + "--edge--\r\n");
    let response = admin.send(request).await;
    (
        response.status(),
        response.text().await.expect("read the page"),
    )
}

#[tokio::test]
async fn import_writes_only_after_its_preview() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let file = |content: String| [("file".to_owned(), content)];
    for (content, status) in [
        (String::new(), 422),
        ("\0\u{1}".into(), 422),
        ("x".repeat(600_000), 422),
        ("x".repeat(900_000), 413),
    ] {
        assert_eq!(upload(&mut root, &file(content)).await.0, status);
    }
    let content = format!("{PEOPLE}\nno address,<b>,x,,yes\n{ROOT},Root,,,no");
    let (_, preview) = upload(&mut root, &file(content)).await;
    assert!(
        preview.contains("This adds 6 people") && preview.contains("2 lines are left out"),
        "{preview}"
    );
    assert_eq!(listed(&mut root, "").await, ["root"]);
    let mut fields = hidden_fields(&preview);
    fields.push(("confirm".into(), "yes".into()));
    let (_, result) = upload(&mut root, &fields).await;
    assert!(result.contains("6 people added"), "{result}");
    assert_eq!(members(&node, "staff").await, ["anna", "gone"]);
    assert!(
        root.is_signed_in().await,
        "admins cannot disable themselves"
    );
}

#[tokio::test]
async fn import_asks_about_users_with_second_factors() {
    let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let file = "email,password,two_factor_secret\nkim@example.com,{noop}hunter-two,JBSWY3DP\n";
    for (choice, sign_in_status) in [("drop", 401), ("keep", 200)] {
        let node = TestNode::start().await;
        let mut root = admin(&node).await;
        let mut fields = vec![field("file", file), field("confirm", "yes")];
        let (status, page) = upload(&mut root, &fields).await;
        assert_eq!(status, 422);
        for part in ["1 account may become easier", "Leave these passwords out"] {
            assert!(page.contains(part), "{part}: {page}");
        }
        for part in ["JBSWY3DP", " --", "required checked"] {
            assert!(!page.contains(part), "{part}: {page}");
        }
        assert_eq!(listed(&mut root, "").await, ["root"]);

        fields[1] = field("unsafe_passwords", choice);
        let (_, preview) = upload(&mut root, &fields).await;
        let mut fields = hidden_fields(&preview);
        fields.push(field("confirm", "yes"));
        let (_, result) = upload(&mut root, &fields).await;
        assert!(result.contains("1 person added"), "{result}");
        let response = node
            .visitor()
            .sign_in("kim@example.com", "hunter-two")
            .await;
        assert_eq!(response.status(), sign_in_status, "{choice}");
    }
}

#[tokio::test]
async fn import_asks_for_the_encoding() {
    use base64::Engine as _;

    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let file = b"email,first_name\njo@example.com,J\xf6rg\n";
    let content = base64::prelude::BASE64_URL_SAFE_NO_PAD.encode(file);
    let mut fields = vec![("content".to_owned(), content)];
    let (status, page) = upload(&mut root, &fields).await;
    assert_eq!(status, 422);
    for part in ["line 2 is not valid UTF-8", "value=\"windows-1252\""] {
        assert!(page.contains(part), "{part}: {page}");
    }

    fields.push(("encoding".into(), "windows-1252".into()));
    let (_, preview) = upload(&mut root, &fields).await;
    let mut fields = hidden_fields(&preview);
    fields.push(("confirm".into(), "yes".into()));
    let (_, result) = upload(&mut root, &fields).await;
    assert!(
        result.contains("1 person added") && result.contains("Jörg"),
        "{result}"
    );
}

#[tokio::test]
async fn import_offers_a_choice_for_each_column() {
    const FILE: &str = "Name,Email,Squad,Desk,Situation\nBob,bob@example.com,sales,12,locked";
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let (status, page) = upload(&mut root, &[field("file", FILE)]).await;
    assert_eq!(status, 422);
    assert!(page.contains("Full name (automatic)"), "{page}");
    // only the column that may say who is blocked needs a decision
    assert_eq!(page.matches("Not recognised").count(), 3, "{page}");
    assert_eq!(page.matches(r#""field[]" required"#).count(), 3, "{page}");
    assert_eq!(page.matches("selected>Leave out").count(), 2, "{page}");

    let typed = field("columns", "Squad=groups\r\n'Desk'\r\nSituation=");
    let (status, page) = upload(&mut root, &[field("file", FILE), typed]).await;
    assert_eq!(status, 200, "{page}");
    assert!(
        page.contains("selected>Groups") && !page.contains("--column"),
        "{page}"
    );

    let unusual = field("file", "Who,Reach\nBob,bob@example.com");
    let (_, page) = upload(&mut root, &[unusual, field("email_column", "Reach")]).await;
    assert!(page.contains("selected>Email address"), "{page}");

    let mut fields = vec![field("file", FILE)];
    for (column, choice) in [
        ("Name", ""),
        ("Squad", "groups"),
        ("Desk", "-"),
        ("Situation", "-"),
    ] {
        fields.extend([field("column[]", column), field("field[]", choice)]);
    }
    let (_, preview) = upload(&mut root, &fields).await;
    let mut fields = hidden_fields(&preview);
    fields.push(field("confirm", "yes"));
    upload(&mut root, &fields).await;
    assert_eq!(members(&node, "sales").await, ["bob"]);
}

#[tokio::test]
async fn import_asks_about_statuses_and_group_names() {
    const FILE: &str = "email,status,groups,Phone,Phone,password\n\
        kim@example.com,On Leave,Büro,555 01,555 02,\n\
        lee@example.com,Former,Büro,,,\n\
        max@example.com,Deactivated,,,,hunter-two\n";
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let field = |name: &str, value: &str| (name.to_owned(), value.to_owned());
    let mut fields = vec![field("file", FILE), field("columns", "Phone")];
    let (status, page) = upload(&mut root, &fields).await;
    assert_eq!(status, 422);
    for part in [
        "mean disabled?",
        "value=\"On Leave\"",
        "Phone (column 5)",
        "555 02",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!page.contains("hunter-two"), "{page}");

    for (value, meaning) in [("On Leave", "active"), ("Former", "disabled")] {
        fields.extend([
            field("status_column[]", "status"),
            field("status[]", value),
            field("meaning[]", meaning),
        ]);
    }
    let (_, page) = upload(&mut root, &fields).await;
    assert!(
        page.contains("Line 2: kim@example.com") && page.contains("value=\"Büro\""),
        "{page}"
    );
    for syntax in ["`", "hint:", " --"] {
        assert!(!page.contains(syntax), "{syntax}: {page}");
    }

    fields.extend([field("old_group[]", "Büro"), field("new_group[]", "office")]);
    let (_, preview) = upload(&mut root, &fields).await;
    let mut fields = hidden_fields(&preview);
    fields.push(field("confirm", "yes"));
    upload(&mut root, &fields).await;
    assert_eq!(members(&node, "office").await, ["kim", "lee"]);
    assert_ne!(node.account("kim@example.com").await["disabled"], true);
    assert_eq!(node.account("lee@example.com").await["disabled"], true);
}

#[tokio::test]
async fn imported_end_date_includes_its_day() {
    let node = TestNode::start().await;
    let file = "email,status,End date\nkim@example.com,Member,2040-03-31\nlee@example.com,active,2040-03-31 00:00";
    node.import(file, &["--status", "Member=active"]).await;
    assert_eq!(
        node.account("kim@example.com").await["expires_at"],
        "2040-03-31T23:59:59.999Z"
    );
    assert!(
        node.account("lee@example.com").await["expires_at"]
            .to_string()
            .contains("T00:00:00")
    );
}

const INVITE_ALL: [(&str, &str); 2] = [("do", "invite"), ("all", "yes")];

async fn node_with_mail(mailbox: &TestMailbox) -> TestNode {
    TestNode::with(&[
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ])
    .await
}

/// Asks to invite everyone, and confirms.
async fn invite_all(admin: &mut TestBrowser) -> String {
    let question = send(admin, "/admin/people/ask", &INVITE_ALL).await;
    let answer = confirm(admin, &question, &[]).await;
    answer.text().await.expect("read the page")
}

#[tokio::test]
async fn only_people_without_a_way_in_are_invited() {
    let mailbox = TestMailbox::start().await;
    let node = node_with_mail(&mailbox).await;
    let mut root = admin(&node).await;
    node.import(PEOPLE, &[]).await;
    assert!(
        root.page("/admin")
            .await
            .1
            .contains("5 people cannot sign in")
    );
    let page = invite_all(&mut root).await;
    for part in [
        "5 people are invited",
        "2 people were skipped",
        "can already sign in",
        "account is disabled",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!root.page("/admin").await.1.contains("cannot sign in"));
    let mail = mailbox.receive("anna@example.com", "Your invitation").await;
    redirect_target(
        &node
            .visitor()
            .form(mail.path(), &[("password", PASSWORD)])
            .await,
    );
    node.person_again("anna@example.com").await;

    node.done(&["user", "invite", "--withdraw", "emma@example.com"])
        .await;
    assert!(
        root.page("/admin")
            .await
            .1
            .contains("1 person cannot sign in")
    );
    let page = invite_all(&mut root).await;
    assert!(page.contains("1 person is invited"), "{page}");
    assert_eq!(page.matches("is still valid").count(), 3, "{page}");
}

#[tokio::test]
async fn corrected_address_can_be_invited_at_once() {
    const FIRST: &str = "p1@example.com";
    const SECOND: &str = "right@example.com";
    let mailbox = TestMailbox::start().await;
    let node = node_with_mail(&mailbox).await;
    let mut root = admin(&node).await;
    node.import(FIRST, &["--invite"]).await;
    mailbox.receive(FIRST, "Your invitation").await;
    let account = node.account(FIRST).await;
    let id = account["id"].as_str().expect("read the id");

    let correction = [("id", id), ("email", SECOND)];
    redirect_target(&root.form("/admin/users/email", &correction).await);
    let (_, overview) = root.page("/admin").await;
    assert!(overview.contains("1 person cannot sign in"), "{overview}");
    let page = invite_all(&mut root).await;
    assert!(page.contains("1 person is invited"), "{page}");
    let (_, list) = root.page("/admin/people?view=cannot-sign-in").await;
    assert!(
        list.contains("All of them have an open invitation"),
        "{list}"
    );
    assert!(
        list.contains("Invited</span>") && !list.contains("Cannot sign in</span>"),
        "{list}"
    );
    mailbox.receive(SECOND, "Your invitation").await;

    // the first link stays revoked when its address returns
    let correction = [("id", id), ("email", FIRST), ("email_verified", "yes")];
    redirect_target(&root.form("/admin/users/email", &correction).await);
    for invited in [1, 0] {
        assert_eq!(node.import(FIRST, &["--invite"]).await["invited"], invited);
    }
    let mail = mailbox.receive(FIRST, "Your invitation").await;
    assert_eq!(node.visitor().page(mail.path()).await.0, StatusCode::OK);
}

/// Checks how many people the overview reports as uninvited, at a first and at a repeated visit.
async fn assert_uninvited(admin: &mut TestBrowser, expected: &str) {
    for _ in 0..2 {
        let (_, page) = admin.page("/admin").await;
        let shown = find_all(r"(\d+) (?:person|people) cannot sign in", &page);
        assert_eq!(shown.first().map(String::as_str), Some(expected), "{page}");
    }
}

#[tokio::test]
async fn overview_follows_changes_of_people_and_invitations() {
    let mailbox = TestMailbox::start().await;
    let node = node_with_mail(&mailbox).await;
    let mut root = admin(&node).await;
    node.import(PEOPLE, &[]).await;
    assert_uninvited(&mut root, "5").await;
    node.done(&["user", "disable", "paul@example.com"]).await;
    assert_uninvited(&mut root, "4").await;
    invite_all(&mut root).await;
    node.import("new@example.com", &[]).await;
    assert_uninvited(&mut root, "1").await;
    node.done(&["user", "invite", "--withdraw", "emma@example.com"])
        .await;
    assert_uninvited(&mut root, "2").await;
    node.import("new@example.com", &["--invite"]).await;
    assert_uninvited(&mut root, "1").await;
    node.done(&["cluster", "rotate-secret"]).await;
    assert_uninvited(&mut root, "5").await;
}

#[tokio::test]
async fn overview_notices_an_expired_invitation_at_once() {
    let mailbox = TestMailbox::start().await;
    let node = node_with_mail(&mailbox).await;
    admin(&node).await;
    node.import("anna@example.com", &[]).await;
    node.import("emma@example.com", &["--invite"]).await;
    mailbox.receive("emma@example.com", "Your invitation").await;
    node.pass(7 * DAY_SECS - 20);
    let mut root = node.person_again(ROOT).await;
    assert_uninvited(&mut root, "1").await;
    node.pass(40);
    assert_uninvited(&mut root, "2").await;
}

#[tokio::test]
async fn expired_account_gets_no_invitation() {
    let mailbox = TestMailbox::start().await;
    let node = node_with_mail(&mailbox).await;
    let mut root = admin(&node).await;
    node.import("anna@example.com", &[]).await;
    let soon = sojourn_base::clock::format_rfc3339(node.wall_ms() + 60_000);
    node.done(&["user", "set", "anna@example.com", "--until", &soon])
        .await;
    node.pass(61);
    let page = invite_all(&mut root).await;
    assert!(page.contains("2 people were skipped"), "{page}");
    assert!(!node.done(&["user", "invitations"]).await.contains("anna"));
}

#[tokio::test]
async fn invitations_in_bulk_need_admin_and_email() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.import(PEOPLE, &[]).await;
    let anna = node.account("anna@example.com").await;
    let fields = [
        ("do", "invite"),
        ("id[]", anna["id"].as_str().expect("read the id")),
    ];
    for role in ["support", "auditor"] {
        let email = format!("{role}@example.com");
        node.add_account(&email).await;
        node.done(&["user", "role", &email, role]).await;
        let mut helper = node.person_again(&email).await;
        let (_, list) = helper.page("/admin/people?view=cannot-sign-in").await;
        assert!(!list.contains("Send invitations"), "{role}");
        let refused = helper.form("/admin/people/change", &fields).await;
        assert_eq!(refused.status(), StatusCode::FORBIDDEN, "{role}");
    }
    let question = send(&mut root, "/admin/people/ask", &fields).await;
    assert!(
        question.contains("Set up email") && !question.contains("people/change"),
        "{question}"
    );
    let refused = root.form("/admin/people/change", &fields).await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    assert!(!node.done(&["user", "invitations"]).await.contains("anna"));
}

#[tokio::test]
#[ignore = "is slow (tests/all)"]
async fn thousands_are_invited_until_the_outbox_fills() {
    let mailbox = TestMailbox::start().await;
    mailbox.refuse("MAIL", "451 try again later");
    let node = node_with_mail(&mailbox).await;
    let mut root = admin(&node).await;
    let rows: Vec<String> = (0..2_501).map(|n| format!("p{n}@example.org")).collect();
    node.import(format!("email\n{}", rows.join("\n")), &[])
        .await;
    let fields = [
        INVITE_ALL[0],
        INVITE_ALL[1],
        ("list", "view=cannot-sign-in"),
    ];
    let mut page = send(&mut root, "/admin/people/ask", &fields).await;
    for _ in 0..5 {
        let answer = confirm(&mut root, &page, &[]).await;
        page = answer.text().await.expect("read the page");
        assert!(page.contains("500 people are invited"), "{page}");
    }
    let refused = confirm(&mut root, &page, &[]).await;
    assert_eq!(refused.status(), StatusCode::CONFLICT);
    assert!(
        root.page("/admin")
            .await
            .1
            .contains("1 person cannot sign in")
    );
}

#[tokio::test]
async fn waiting_people_are_in_no_scrolling_box() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    node.person("eve@example.com").await;
    let (_, page) = root.page("/admin/approve").await;
    let (lists, _) = page.split_once("then-title").expect("find the answer");
    assert!(
        lists.contains("eve@example.com") && !lists.contains("scrolls"),
        "{lists}"
    );
}

#[tokio::test]
async fn import_never_proposes_to_drop_possible_leavers() {
    const FILE: &str = "Email,Contract end,Valid to,Employed,Current?,Employment,Desk\n\
                        bob@example.com,2020-01-31,31-Mar-20,no,N,Former employee,12";
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    let (_, page) = upload(&mut root, &[("file".to_owned(), FILE.to_owned())]).await;
    assert_eq!(page.matches("selected>Leave out").count(), 1, "{page}");
}

#[tokio::test]
async fn disabling_row_overrules_an_active_one() {
    let node = TestNode::start().await;
    let mut root = admin(&node).await;
    for (rows_between, expected) in [
        (0, "3 disables the same address"),
        (
            sojourn_base::limits::IMPORT_OP_USERS_MAX,
            "overrules an earlier row",
        ),
    ] {
        let mut file = "email,status\nbob@example.com,Active\n".to_owned();
        file.extend((0..rows_between).map(|number| format!("u{number}@example.com,Active\n")));
        file.push_str("Bob@example.com,Terminated\n");
        let (_, page) = upload(&mut root, &[("file".to_owned(), file)]).await;
        assert!(page.contains(expected), "{page}");
    }
}
