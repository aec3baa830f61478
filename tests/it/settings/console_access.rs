//! Console access: the pages for apps and rules say what really applies, and ask before they change it.

use sojourn_base::logging::captured_log::capture_thread_log;

use super::*;
use crate::fixtures::settings::{WIKI, may_enter, value};

const RULE: &str = "/admin/access/rule";
const APP_ACCESS: &str = "/admin/app?name=wiki&tab=access";
const ADD_WIKI: &str = "app add wiki --url https://wiki.example.com --allow staff";
const HR: &str = "wiki.example.com/hr";

/// Sends a form that must be questioned. Returns the page that asks.
async fn questioned(admin: &mut TestBrowser, path: &str, fields: &[(&str, &str)]) -> String {
    let response = admin.form(path, fields).await;
    let page = response.text().await.expect("read the page");
    assert!(find_consent(&page).is_some(), "{path}: {page}");
    words(&page)
}

/// The status and the text that a browser gets from forward auth.
async fn open(browser: &TestBrowser, host: &str, path: &str) -> (StatusCode, String) {
    let request = browser
        .request(Method::GET, "/api/authz/forward-auth")
        .header("accept", "text/html")
        .header("x-forwarded-proto", "https")
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", path)
        .header("x-forwarded-method", "GET");
    let response = request.send().await.expect("ask the node");
    (
        response.status(),
        response.text().await.expect("read the page"),
    )
}

#[tokio::test(flavor = "multi_thread")]
async fn name_of_an_app_stands_for_its_url() {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, ADD_WIKI).await;
    let staff = member(&node, "staff").await;
    let sales = member(&node, "sales").await;
    let mut admin = admin(&node).await;
    let rule = [("place", "wiki/hr"), ("groups", "finance")];
    assert_has(&save(&mut admin, RULE, &rule).await, &[HR]);
    assert!(!may_enter(&staff, &node, HR).await);
    for (url, verdict) in [("wiki/hr", "No. "), ("wiki/other", "Yes. ")] {
        let path = format!("/admin/access?person=staff@example.com&url={url}");
        assert_has(&read(&mut admin, &path).await, &[verdict]);
    }
    let allow = [("name", "sales"), ("door", "wiki")];
    save(&mut admin, "/admin/groups/allow", &allow).await;
    assert!(may_enter(&sales, &node, WIKI).await && may_enter(&staff, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn misspelt_host_is_questioned() {
    const MISSPELT: &str = "wiki.exmple.com/hr";
    let node = TestNode::with(&[PROXY]).await;
    run(&node, ADD_WIKI).await;
    let mut admin = admin(&node).await;
    for (path, fields) in [
        (RULE, [("place", MISSPELT), ("groups", "staff")]),
        (
            "/admin/groups/allow",
            [("door", MISSPELT), ("name", "staff")],
        ),
    ] {
        let page = questioned(&mut admin, path, &fields).await;
        assert_has(&page, &["No app is at wiki.exmple.com", HR]);
    }
    assert_eq!(
        value(&node, &format!("access.{MISSPELT}")).await,
        json!(null)
    );
    let page = questioned(&mut admin, RULE, &[("place", HR), ("groups", "finance")]).await;
    assert!(!page.contains("No app is at"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn losses_are_asked_about() {
    let node = TestNode::with(&[PROXY]).await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com --allow staff,sales",
    )
    .await;
    let sales = member(&node, "sales").await;
    let mut admin = admin(&node).await;
    let narrower = [("name", "wiki"), ("groups", "staff")];
    let page = questioned(&mut admin, "/admin/app/access", &narrower).await;
    assert_has(&page, &["1 person loses access"]);
    assert!(may_enter(&sales, &node, WIKI).await);
    save(&mut admin, "/admin/app/access", &narrower).await;
    assert!(!may_enter(&sales, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn confirmed_move_accepts_its_gains() {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, ADD_WIKI).await;
    run(
        &node,
        "app add payroll --url https://wiki.example.com/payroll --allow hr",
    )
    .await;
    let staff = member(&node, "staff").await;
    let mut admin = admin(&node).await;
    let moved = [("name", "wiki"), ("url", "https://new.example.com")];
    let page = questioned(&mut admin, "/admin/app/connection", &moved).await;
    assert_has(&page, &["payroll"]);
    save(&mut admin, "/admin/app/connection", &moved).await;
    assert!(may_enter(&staff, &node, "new.example.com/payroll").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn values_of_a_file_are_read_only_but_its_app_can_be_closed() {
    let file = "[apps.wiki]\nurl = 'https://wiki.example.com'\ngroups = ['staff']\n\
                [[access]]\nhost = 'wiki.example.com'\npath = '/hr'\ngroups = ['hr']\n";
    let node = TestNode::with_file(file, &[PROXY]).await;
    let staff = member(&node, "staff").await;
    let mut admin = admin(&node).await;
    for (path, absent) in [
        (APP_ACCESS, "action=\"/admin/app/access\""),
        ("/admin/app?name=wiki&tab=connection", "name=\"url\""),
        (
            "/admin/access/rule?door=wiki.example.com/hr",
            "name=\"place\"",
        ),
    ] {
        let (_, page) = admin.page(path).await;
        assert_has(
            &page,
            &["A configuration file owns", "sojourn settings release"],
        );
        assert!(!page.contains(absent), "{path}");
    }
    let allow = [("name", "staff"), ("door", "wiki/hr")];
    let page = refused(&mut admin, "/admin/groups/allow", &allow).await;
    assert_has(&page, &["settings release"]);

    let page = save(&mut admin, "/admin/app/close", &[("name", "wiki")]).await;
    assert_has(&page, &["The app wiki is closed"]);
    assert!(!may_enter(&staff, &node, WIKI).await);
    save(&mut admin, "/admin/app/open", &[("name", "wiki")]).await;
    assert!(may_enter(&staff, &node, WIKI).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn rule_of_a_closed_app_keeps_its_groups() {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, ADD_WIKI).await;
    run(&node, "settings allow wiki/hr --groups hr").await;
    run(&node, "app close wiki").await;
    let mut admin = admin(&node).await;
    let (_, page) = admin.page(&format!("{RULE}?door={HR}")).await;
    assert_has(&page, &["The app wiki is closed", "value=\"hr\" checked"]);
    assert_has(
        &admin.page(APP_ACCESS).await.1,
        &["value=\"staff\" checked"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn forms_neither_drop_nor_add_exemptions() {
    let node = TestNode::with(&[PROXY]).await;
    run(&node, "settings allow *.example.com --everyone --factor 2").await;
    run(&node, &format!("{ADD_WIKI} --factor 2")).await;
    run(&node, "settings allow wiki/api --groups staff --factor 1").await;
    run(&node, "settings allow wiki/hr --groups hr --factor 2").await;
    let mut admin = admin(&node).await;
    let api = "wiki.example.com/api";
    let page = read(&mut admin, &format!("{RULE}?door={api}")).await;
    assert_has(&page, &["exempt from a second factor"]);
    for place in [api, HR] {
        let rule = [("door", place), ("place", place), ("groups", "ops")];
        save(&mut admin, RULE, &rule).await;
    }
    let exempt = json!({"groups": ["ops"], "exempt": ["factor"]});
    assert_eq!(value(&node, &format!("access.{api}")).await, exempt);
    assert_eq!(
        value(&node, &format!("access.{HR}")).await,
        json!({"groups": ["ops"]})
    );

    let without_factor = [("name", "wiki"), ("options", "yes"), ("groups", "staff")];
    let page = save(&mut admin, "/admin/app/access", &without_factor).await;
    assert_has(
        &words(&page),
        &["with a second factor, because *.example.com requires"],
    );
}

// the log is captured on this thread
#[tokio::test]
async fn refusal_of_an_unknown_host_logs_the_command_that_opens_it() {
    const HOST: &str = "notes.example.com";
    let (log, _capture) = capture_thread_log();
    let node = TestNode::with(&[PROXY]).await;
    let staff = member(&node, "staff").await;
    for browser in [&node.visitor(), &staff] {
        let (status, page) = open(browser, HOST, "/").await;
        assert_eq!(status, StatusCode::FORBIDDEN);
        assert!(
            page.contains("has not been set up") && !page.contains("/log"),
            "{page}"
        );
    }
    let lines = log.take_lines();
    assert_eq!(lines.matches("no app or rule covers").count(), 1, "{lines}");
    let (_, rest) = lines
        .split_once("`sojourn app add")
        .expect("find the command");
    let (arguments, _) = rest.split_once('`').expect("find its end");
    run(&node, &format!("app add{arguments}")).await;
    assert!(may_enter(&staff, &node, HOST).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn doctor_names_the_command_for_an_uncovered_page() {
    let node = TestNode::start().await;
    // this URL answers 403, as a proxy does for a host without an app
    let check = format!("{}/api/authz/forward-auth", node.url);
    let refusal = node.refused(&["doctor", &check]).await;
    assert_has(
        &refusal,
        &[
            "no app or rule covers",
            "sojourn app add",
            "--allow-everyone",
        ],
    );
}

#[tokio::test]
async fn page_outside_the_path_of_an_app_needs_whole_host() {
    let (log, _capture) = capture_thread_log();
    let node = TestNode::with(&[PROXY]).await;
    run(
        &node,
        "app add wiki --url https://wiki.example.com/wiki --allow staff",
    )
    .await;
    let staff = member(&node, "staff").await;
    assert!(!may_enter(&staff, &node, "wiki.example.com/static").await);
    assert_has(&log.take_lines(), &["whole_host"]);
    let fields = [
        ("name", "wiki"),
        ("options", "yes"),
        ("groups", "staff"),
        ("whole_host", "yes"),
    ];
    save(&mut admin(&node).await, "/admin/app/access", &fields).await;
    assert!(may_enter(&staff, &node, "wiki.example.com/static").await);
}

#[tokio::test(flavor = "multi_thread")]
async fn forms_refuse_another_port() {
    const PLACE: &str = "wiki.example.com:8080/hr";
    let node = TestNode::with(&[PROXY]).await;
    run(&node, ADD_WIKI).await;
    let mut admin = admin(&node).await;
    for (path, fields) in [
        (RULE, [("place", PLACE), ("groups", "staff")]),
        ("/admin/groups/allow", [("door", PLACE), ("name", "staff")]),
    ] {
        assert_has(&refused(&mut admin, path, &fields).await, &["ignore ports"]);
    }
    assert_eq!(value(&node, &format!("access.{HR}")).await, json!(null));
}
