//! Pages: Activity, the overview, and the checklist of a new site.

use reqwest::StatusCode;

use super::{ADMIN, BEHIND_PROXY, BOB, WIKI, admin, events, id_of, wait_for_events};
use crate::fixtures::settings::may_enter;
use crate::harness::{TestBrowser, TestNode};

/// The overview with the steps for sign-in, although no app uses it.
const SIGN_IN_STEPS: &str = "/admin?setup=sign-in";

/// The words of a page.
pub(super) async fn read(browser: &mut TestBrowser, path: &str) -> String {
    let (status, page) = browser.page(path).await;
    assert_eq!(status, StatusCode::OK, "{path}: {page}");
    let texts = page
        .split('<')
        .map(|part| part.split_once('>').map_or(part, |it| it.1));
    texts.collect()
}

/// The URL of the link with this text.
pub(super) async fn find_link(browser: &mut TestBrowser, path: &str, text: &str) -> String {
    let (_, page) = browser.page(path).await;
    let (before, _) = page
        .split_once(&format!(">{text}</a>"))
        .expect("find the link");
    let (_, href) = before.rsplit_once("href=\"").expect("find its URL");
    let href: String = href.chars().take_while(|c| *c != '"').collect();
    href.replace("&#x2f;", "/").replace("&amp;", "&")
}

pub(super) async fn add_wiki(node: &TestNode) {
    let url = format!("https://{WIKI}");
    node.done(&["app", "add", "wiki", "--title", "Wiki", "--url", &url])
        .await;
}

#[tokio::test]
async fn days_separate_who_opened_an_app() {
    let node = TestNode::with(&[BEHIND_PROXY, ("activity.time_zone", "Asia/Kolkata")]).await;
    add_wiki(&node).await;
    for email in [BOB, "eve@example.com"] {
        assert!(may_enter(&node.approved(email).await, &node, WIKI).await);
    }
    node.pass(86_400);
    assert!(may_enter(&node.person_again(BOB).await, &node, WIKI).await);
    wait_for_events(&node, &["--app", "wiki", "--action", "entered"], 3).await;
    let mut ada = admin(&node).await;
    let all = "/admin/activity?app=wiki";
    assert!(read(&mut ada, all).await.contains("2 people opened Wiki"));
    let today = find_link(&mut ada, all, "Today").await;
    let page = read(&mut ada, &today).await;
    assert!(
        page.contains("1 person opened Wiki on ") && !page.contains("eve@"),
        "{page}"
    );
    let export = find_link(&mut ada, &today, "These events as CSV").await;
    let csv = ada.page(&export).await.1;
    assert_eq!(csv.lines().count(), 2, "{csv}");
    let long_ago = read(&mut ada, &format!("{all}&from=2020-03-03&to=2020-03-03")).await;
    assert!(
        long_ago.contains("Nothing was recorded at Wiki on Tuesday, 3 March 2020"),
        "{long_ago}"
    );
}

#[tokio::test]
async fn figures_and_lines_say_what_happened() {
    let node = TestNode::with(&[BEHIND_PROXY]).await;
    add_wiki(&node).await;
    let mut ada = admin(&node).await;
    assert!(may_enter(&ada, &node, WIKI).await);
    wait_for_events(&node, &["--app", "wiki", "--action", "entered"], 1).await;
    let page = read(&mut ada, "/admin/activity?app=wiki").await;
    assert!(page.contains("0 sign-ins, 1 visit"), "{page}");

    for (command, line) in [
        ("settings set branding.name=Acme", "changed “Branding: Name"),
        ("group add sales", "added the group sales"),
        ("app set wiki --description Notes", "” of Wiki"),
        ("app set wiki --factor 2", "changed who may open Wiki"),
    ] {
        node.done(&command.split(' ').collect::<Vec<_>>()).await;
        let page = read(&mut ada, "/admin/activity").await;
        assert!(page.contains(line), "{command}: {page}");
    }
    let page = read(&mut ada, "/admin/app?name=wiki&tab=access").await;
    assert!(
        page.contains("Nobody yet. 1 person must first add a second factor."),
        "{page}"
    );
}

#[tokio::test]
async fn person_page_says_who_gave_a_group() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    node.add_account(BOB).await;
    node.done(&[
        "user",
        "set",
        BOB,
        "--first-name",
        "<b>{actor}</b>",
        "--last-name",
        "",
    ])
    .await;
    let id = id_of(&node, BOB).await;
    ada.form("/admin/users/groups", &[("id", &id), ("groups", "finance")])
        .await;
    ada.form("/admin/setup/hide", &[]).await;
    for path in [
        &format!("/admin/users?id={id}"),
        "/admin/activity",
        "/admin",
    ] {
        let page = read(&mut ada, path).await;
        assert!(
            page.contains(" put &lt;b&gt;{actor}&lt;&#x2f;b&gt; into finance"),
            "{path}: {page}"
        );
    }
}

#[tokio::test]
async fn odd_filters_get_a_message() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    for query in [
        "who=nobody",
        "from=22.12.",
        "from=2026-12-23&to=2026-12-22",
        "action=%00",
        "since=-1d",
    ] {
        let (status, page) = ada.page(&format!("/admin/activity?{query}")).await;
        assert!(
            status.is_client_error() && page.contains("<main"),
            "{query}: {status}"
        );
    }
    for query in [
        "from=0001-01-01&to=9999-12-31",
        "from=9999-12-29",
        "until=-009998-01-01T00:00Z",
        "since=7000000d",
        "before=-1",
    ] {
        let (status, _) = ada.page(&format!("/admin/activity?{query}")).await;
        assert!(!status.is_server_error(), "{query}: {status}");
    }
}

#[tokio::test]
async fn support_reads_about_one_person_only() {
    let node = TestNode::start().await;
    node.add_account(BOB).await;
    node.add_account("sam@example.com").await;
    node.done(&["user", "role", "sam@example.com", "support"])
        .await;
    node.done(&["settings", "set", "branding.name=Plans"]).await;
    let mut sam = node.person_again("sam@example.com").await;
    assert!(!events(&node, &["--action", "settings"]).await.is_empty());
    for query in [
        "",
        "export=csv",
        "who=bob@example.com",
        "user=%20&export=json",
        "action=settings",
    ] {
        let page = read(&mut sam, &format!("/admin/activity?{query}")).await;
        assert!(
            page.contains("Whose activity?") && !page.contains("An operator"),
            "{query}: {page}"
        );
    }
    let page = read(&mut sam, &format!("/admin/activity?user={BOB}")).await;
    assert!(
        page.contains("1 event about ") && page.contains("An operator added"),
        "{page}"
    );
}

#[tokio::test]
async fn support_gets_no_list_of_groups_or_apps() {
    let node = TestNode::start().await;
    let mut sam = super::support(&node).await;
    let mut ada = admin(&node).await;
    node.done(&["settings", "set", "groups.takeover.description=Board"])
        .await;
    add_wiki(&node).await;
    for (path, name) in [("/admin/people", "takeover"), ("/admin/activity", "Wiki")] {
        assert!(read(&mut ada, path).await.contains(name), "{path}");
        assert!(!read(&mut sam, path).await.contains(name), "{path}");
    }
    let page = read(&mut sam, "/admin/activity?app=wiki").await;
    assert!(!page.contains("Wiki"), "{page}");
}

#[tokio::test]
async fn checklist_ticks_what_commands_and_visits_did() {
    let node = TestNode::with(&[BEHIND_PROXY]).await;
    let mut ada = admin(&node).await;
    let page = read(&mut ada, "/admin").await;
    assert!(
        page.contains("0 of 4 done") && !page.contains("of 6 done"),
        "{page}"
    );
    let pointer = find_link(&mut ada, "/admin", "See the steps for sign-in").await;
    assert!(read(&mut ada, &pointer).await.contains("0 of 6 done"));
    add_wiki(&node).await;
    let page = read(&mut ada, "/admin").await;
    assert!(
        page.contains("nobody is told") && !page.contains("of 4 done"),
        "{page}"
    );
    node.done(&["settings", "set", "branding.name=Example"])
        .await;
    node.done(&["user", "invite", BOB]).await;
    assert!(read(&mut ada, "/admin").await.contains("2 of 6 done"));
    assert!(may_enter(&ada, &node, WIKI).await);
    wait_for_events(&node, &["--action", "entered"], 1).await;
    assert!(read(&mut ada, "/admin").await.contains("3 of 6 done"));
    ada.form("/admin/setup/hide", &[]).await;
    let page = read(&mut ada, "/admin").await;
    assert!(
        !page.contains("of 6 done") && page.contains("Active today1"),
        "{page}"
    );
}

#[tokio::test]
async fn checklist_ticks_email_only_after_one_was_accepted() {
    const TICKED: &str = "recovery links are sent by email";
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    let mailbox = crate::harness::TestMailbox::start().await;
    let from = "mail.from=id@example.com";
    let set = ["settings", "set", from, "--stdin", "mail.smtp"];
    let saved = node.run_with(&set, &mailbox.url).await;
    assert_eq!(saved.status, 0, "{}", saved.err);
    let page = read(&mut ada, SIGN_IN_STEPS).await;
    assert!(
        page.contains("No email has left") && !page.contains(TICKED),
        "{page}"
    );
    node.done(&["user", "invite", BOB]).await;
    crate::harness::eventually("the step is ticked", async || {
        read(&mut ada, SIGN_IN_STEPS).await.contains(TICKED)
    })
    .await;
}

/// Imports people with the addresses `p0@example.com` and so on.
async fn import_people(node: &TestNode, count: usize) -> Vec<String> {
    let emails: Vec<String> = (0..count).map(|n| format!("p{n}@example.com")).collect();
    node.import(format!("email\n{}", emails.join("\n")), &[])
        .await;
    emails
}

#[tokio::test]
async fn checklist_outlasts_import_but_spares_established_site() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    assert!(!read(&mut ada, "/admin").await.contains("Latest changes"));
    import_people(&node, 25).await;
    let page = read(&mut ada, "/admin").await;
    for part in [
        "0 of 4 done",
        "with a role has no second factor",
        "Active today",
        "Latest changes",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    node.pass(31 * 86_400);
    let mut ada = node.person_again(ADMIN).await;
    assert!(!read(&mut ada, "/admin").await.contains("of 4 done"));
}

#[tokio::test]
async fn person_page_has_one_named_time_zone() {
    // 14:13 on 21 September in UTC
    let node = TestNode::with(&[("activity.time_zone", "Pacific/Auckland")]).await;
    let mut ada = admin(&node).await;
    node.approved(BOB).await;
    wait_for_events(&node, &["--user", BOB, "--action", "signed_in"], 1).await;
    let path = format!("/admin/users?id={}", id_of(&node, BOB).await);
    let page = read(&mut ada, &path).await;
    for part in [
        "Time zone: Pacific&#x2f;Auckland",
        "Joined22 Sep 2026, 02:13 NZST",
        "since 22 Sep 2026, 02:13 NZST",
        "Last sign-in22 September 2026",
        "Tuesday, 22 September, 02:13",
    ] {
        assert!(page.contains(part), "{part}: {page}");
    }
    assert!(!page.contains("UTC"), "{page}");
    let list = read(&mut ada, "/admin/people").await;
    assert!(list.contains("21 September 2026 (UTC)"), "{list}");
}

#[tokio::test]
async fn filter_takes_names_and_lists_apps_once() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    add_wiki(&node).await;
    for (email, name) in [(BOB, "Bob Berg"), ("eve@example.com", "Eve Berg")] {
        node.done(&["user", "add", email, "--name", name]).await;
    }
    for filter in ["who", "user"] {
        let path = format!("/admin/activity?{filter}=bob+berg&action=changes");
        let found = ada.get(&path).await;
        let target = format!("/admin/activity?{filter}=bob%40example%2Ecom&action=changes");
        assert_eq!(found.headers()["location"], target.as_str());
        assert!(
            read(&mut ada, &target)
                .await
                .contains("An operator added Bob Berg")
        );
    }
    let found = ada.get("/admin/activity?user=Eve&export=csv").await;
    assert_eq!(
        found.headers()["location"],
        "/admin/activity?user=eve%40example%2Ecom&export=csv"
    );
    let (status, page) = ada.page("/admin/activity?who=Berg").await;
    assert_eq!(status, StatusCode::UNPROCESSABLE_ENTITY);
    assert!(
        page.contains("2 people match") && page.contains(BOB),
        "{page}"
    );

    let (_, page) = ada.page(&format!("/admin/activity?app={WIKI}")).await;
    assert!(page.contains(" selected>Wiki</option>"), "{page}");
    assert!(!page.contains(&format!(">{WIKI}</option>")), "{page}");
}

#[tokio::test]
async fn pasted_list_is_one_line_of_changes() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    let people = import_people(&node, 26).await.join("\n");
    node.done(&["group", "add", "sales"]).await;
    ada.form(
        "/admin/groups/join",
        &[("name", "sales"), ("people", &people)],
    )
    .await;
    ada.form("/admin/setup/hide", &[]).await;
    let page = read(&mut ada, "/admin").await;
    assert!(page.contains(" put 26 people into sales"), "{page}");
    assert!(page.contains("An operator imported 26 people"), "{page}");
}

#[tokio::test]
async fn latest_changes_keep_order_and_name_admins() {
    let node = TestNode::start().await;
    let mut ada = admin(&node).await;
    ada.form("/admin/setup/hide", &[]).await;
    import_people(&node, 2).await;
    for command in [
        "user groups p0@example.com --add payroll",
        "user groups p0@example.com --remove payroll",
        "user groups p1@example.com --add payroll",
        "user invite boss@example.com --admin",
        "user invite eve@example.com",
    ] {
        node.done(&Vec::from_iter(command.split(' '))).await;
    }
    wait_for_events(&node, &["--action", "invitation.made"], 2).await;
    let page = read(&mut ada, "/admin").await;
    let mut rest = page.as_str();
    for line in [
        "invited eve@example.com",
        "invited boss@example.com",
        "put p1@example.com into payroll",
        "took p0@example.com out of payroll",
        "put p0@example.com into payroll",
    ] {
        (_, rest) = rest
            .split_once(line)
            .unwrap_or_else(|| panic!("{line}: {page}"));
    }
}
