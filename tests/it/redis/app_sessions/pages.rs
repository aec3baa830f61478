//! Pages: the sessions of apps in the console, the API and the terminal.

use std::collections::BTreeSet;

use regex_lite::Regex;
use reqwest::{Method, StatusCode};
use serde_json::Value;
use sojourn_store::jobs::Job;

use super::{add_user_17, start_shop};
use crate::fixtures::redis::app_sessions::{find_rows, list, save, session_of};
use crate::harness::{TestBrowser, TestNode, body};

pub(super) const ROOT: &str = "root@example.com";
const ID: &str = "Xk3fQ9vLm2Xk3fQ9vLm2Xk3fQ9vLm2Xk";

pub(super) async fn sign_in_admin(node: &TestNode) -> TestBrowser {
    node.add_account(ROOT).await;
    node.done(&["user", "role", ROOT, "admin"]).await;
    node.person_again(ROOT).await
}

#[tokio::test]
async fn id_is_shown_nowhere_and_data_stays_text() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    let hostile = r"<script>\u001b[2J\u202e";
    let value = format!(
        r#"{{"cookie":{{"originalMaxAge":null}},"userId":"{hostile}","id":"{ID}","note":"{hostile}"}}"#
    );
    shop.run(&["SET", &format!("sess:{ID}"), &value]).await;
    let (_, listed) = admin.page("/admin/sessions?app=shop").await;
    assert!(listed.contains("never"), "{listed}");
    let (handle, at) = find_rows(&listed).pop().expect("find the row");
    let fields = [("handle", &*handle), ("at", &*at)];
    let data = admin
        .form("/admin/session", &fields)
        .await
        .text()
        .await
        .expect("read the page");
    assert!(
        data.contains("[session ID]") && data.contains("&lt;script&gt;"),
        "{data}"
    );
    let mut shown = vec![listed, data];
    for path in [
        &format!("/admin/session?handle={handle}&at={at}"),
        "/admin/app?name=shop&tab=sessions",
    ] {
        shown.push(admin.page(path).await.1);
    }
    shown.push(node.done(&["session", "list"]).await);
    shown.push(node.done(&["session", "show", &handle]).await);

    admin
        .form(
            "/admin/sessions/revoke",
            &[fields[0], fields[1], ("all", "yes")],
        )
        .await;
    assert_eq!(shop.run_line("DBSIZE").await, ":0");
    node.run_job(Job::AuditWrites).await;
    let activity = node.done(&["activity"]).await;
    assert!(
        activity.contains("session.read") && activity.contains("session.revoked"),
        "{activity}"
    );
    shown.extend([activity, admin.page("/admin/activity").await.1]);
    for text in shown {
        let is_page = text.starts_with("<!doctype");
        let is_unsafe =
            text.contains(['\u{1b}', '\u{202e}']) || is_page && text.contains("<script>");
        assert!(!text.contains(&ID[8..]) && !is_unsafe, "{text}");
    }
}

#[tokio::test]
async fn reading_data_needs_a_recent_authentication() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    save(
        &mut shop,
        "a",
        r#"{"cookie":{"originalMaxAge":null},"note":"stout"}"#,
    )
    .await;
    let (handle, at) = find_rows(&admin.page("/admin/sessions?app=shop").await.1).remove(0);
    node.pass(900);
    let page = admin
        .form("/admin/session", &[("handle", &handle), ("at", &at)])
        .await;
    assert!(!page.text().await.expect("read the page").contains("stout"));
}

#[tokio::test]
async fn pages_of_the_console_and_the_api_have_each_session_once() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    for number in 0..620 {
        // many of one user, and some of nobody
        let user = ["", "17", &number.to_string()][number % 3].to_owned();
        save(&mut shop, &format!("s{number}"), &session_of(&user)).await;
    }
    let handle_of = |session: &Value| session["handle"].as_str().map(str::to_owned);
    let expected: BTreeSet<String> = list(&node, &["--app", "shop"])
        .await
        .iter()
        .filter_map(handle_of)
        .collect();
    assert_eq!(expected.len(), 620);

    let next_link = Regex::new(r#"rel="next" href="[^"]*from=(\w+)"#).expect("compile the pattern");
    let mut on_pages = Vec::new();
    let mut from = Some(String::new());
    while let Some(position) = from {
        let (_, page) = admin
            .page(&format!("/admin/sessions?app=shop&from={position}"))
            .await;
        on_pages.extend(find_rows(&page).into_iter().map(|(handle, _)| handle));
        from = next_link.captures(&page).map(|link| link[1].to_owned());
    }
    on_pages.sort();
    assert_eq!(on_pages, Vec::from_iter(expected.clone()));

    let token = node
        .done(&["token", "add", ROOT, "--name", "ci", "--scope", "admin"])
        .await;
    let call = async |method: Method, rest: &str| {
        let request = node
            .visitor()
            .request(method, &format!("/api/v1/apps/shop/sessions{rest}"));
        request
            .bearer_auth(token.trim())
            .send()
            .await
            .expect("send the request")
    };
    let first = body(call(Method::GET, "").await).await;
    let after = first["next"].as_str().expect("find the next page");
    let second = body(call(Method::GET, &format!("?after={after}")).await).await;
    let rows =
        [&first, &second].map(|page| page["sessions"].as_array().expect("read the sessions"));
    assert_eq!(
        rows.into_iter()
            .flatten()
            .filter_map(handle_of)
            .collect::<BTreeSet<_>>(),
        expected
    );

    let one = format!(
        "/{}",
        handle_of(&body(call(Method::GET, "?user=2").await).await["sessions"][0]).expect("find it")
    );
    assert_eq!(body(call(Method::DELETE, &one).await).await["revoked"], 1);
    assert_eq!(
        call(Method::DELETE, &one).await.status(),
        StatusCode::NOT_FOUND
    );
    assert_eq!(
        call(Method::DELETE, "").await.status(),
        StatusCode::UNPROCESSABLE_ENTITY
    );
    assert_eq!(
        body(call(Method::DELETE, "?user=17").await).await["revoked"],
        208
    );
}

#[tokio::test]
async fn overview_opens_with_the_store_and_the_demo_names_its_node() {
    let node = TestNode::with(&[("redis.listen", "127.0.0.1:0"), ("cluster.name", "alpha")]).await;
    let mut admin = sign_in_admin(&node).await;
    save(
        &mut crate::fixtures::redis::connect(&node).await,
        "a",
        &session_of("17"),
    )
    .await;
    let (_, page) = admin.page("/admin").await;
    assert!(
        page.contains(r#"id="session-count">2<"#) && page.contains(r#"id="leader">alpha<"#),
        "{page}"
    );
    assert!(admin.page("/demo").await.1.contains("alpha"));
}

#[tokio::test]
async fn app_with_keys_but_no_session_is_offered_a_session_prefix() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    let tab = "/admin/app?name=shop&tab=sessions";
    assert!(admin.page(tab).await.1.contains("No sessions yet"));
    save(&mut shop, "laravel:a", "opaque").await;
    assert!(admin.page(tab).await.1.contains("Set a session prefix"));
}

#[tokio::test]
async fn page_shows_memory_by_prefix_and_names_the_cache() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    shop.run(&["SET", "page:about", &"x".repeat(5_000)]).await;
    shop.run(&["SET", &format!("{ID}:data"), "opaque"]).await;
    let tab = "/admin/app?name=shop&tab=sessions";
    let (_, page) = admin.page(tab).await;
    assert!(page.contains("<code>page:</code>"), "{page}");
    assert!(!page.contains(&ID[..4]), "{page}");
    assert!(page.contains("Name its cache"), "{page}");
    assert_eq!(page.matches(">nothing<").count(), 2, "{page}");

    let fields = [("name", "shop"), ("cache", "page:"), ("cache_dbs", "2, 3")];
    let asked = admin.form("/admin/app/connection", &fields).await;
    let question = asked.text().await.expect("read the page");
    assert!(question.contains("locks, job hashes"), "{question}");
    let field = Regex::new(r#"name="consent" value="([\w-]+)""#).expect("compile the pattern");
    let consent = field.captures(&question).expect("find the consent");
    let fields = [&fields[..], &[("consent", &consent[1])]].concat();
    admin.form("/admin/app/connection", &fields).await;
    let (_, page) = admin.page(tab).await;
    assert_eq!(page.matches(">nothing<").count(), 1, "{page}");
    assert!(!page.contains("Name its cache"), "{page}");
    let (_, form) = admin.page("/admin/app?name=shop&tab=connection").await;
    assert!(form.contains("value=\"2, 3\""), "{form}");
}

#[tokio::test]
async fn session_store_gets_its_own_steps_and_charts() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    let (_, page) = admin.page("/admin").await;
    assert!(
        page.contains("0 of 4 done") && !page.contains("of 6 done"),
        "{page}"
    );
    assert!(!page.contains("Backups are off"), "a step says it: {page}");
    assert_eq!(page.matches(r#"class="chart""#).count(), 2, "{page}");
    assert!(
        page.matches(r#"class="reach""#).count() <= 4,
        "the charts begin at the first sample: {page}"
    );

    save(&mut shop, "a", &session_of("17")).await;
    assert!(admin.page("/admin").await.1.contains("1 of 4 done"));
    let monitor = std::net::TcpListener::bind("127.0.0.1:0").expect("listen");
    let address = monitor.local_addr().expect("read the address");
    let set = ["settings", "set", "--stdin", "alerts.heartbeat_url"];
    let saved = node.run_with(&set, &format!("http://{address}/ping")).await;
    assert_eq!(saved.status, 0, "{}", saved.err);
    assert!(admin.page("/admin").await.1.contains("2 of 4 done"));

    node.done(&["app", "add", "wiki", "--url", "https://wiki.example.com"])
        .await;
    let (_, page) = admin.page("/admin").await;
    assert!(
        page.contains("2 of 4 done") && page.contains("of 6 done"),
        "{page}"
    );
}

#[tokio::test]
async fn app_with_keys_is_shown_with_its_sessions() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    let (_, form) = admin.page("/admin/apps/new").await;
    assert!(form.contains(r#"value="redis" checked"#), "{form}");
    let app = "/admin/app?name=shop";
    assert!(admin.page(app).await.1.contains("no keys yet"));

    for key in ["a", "b"] {
        save(&mut shop, key, &session_of("17")).await;
    }
    let (_, page) = admin.page(app).await;
    assert_eq!(find_rows(&page).len(), 2, "{page}");
    assert!(page.contains(r#"<td class="breaks">Sessions<"#), "{page}");
    let (_, page) = admin.page(&format!("{app}&tab=connect")).await;
    assert!(page.contains("It works"), "{page}");
    let (_, page) = admin.page("/admin/apps").await;
    assert!(
        page.contains(r#"number">2<"#) && page.contains("Memory"),
        "{page}"
    );
    let (_, page) = admin.page("/admin/sessions?app=shop").await;
    assert!(page.contains("2 sessions in shop"), "{page}");
}

#[tokio::test]
async fn sorting_compares_more_sessions_than_a_page_has() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    for number in 0..120 {
        save(&mut shop, &format!("s{number}"), &session_of("17")).await;
    }
    save(&mut shop, "large", &session_of("the-longest-name")).await;
    node.pass(60);
    save(&mut shop, "late", &session_of("late")).await;
    for (sort, user) in [
        ("largest", "the-longest-name"),
        ("newest", "late"),
        ("saved", "late"),
    ] {
        let (_, page) = admin
            .page(&format!("/admin/sessions?app=shop&sort={sort}"))
            .await;
        let (_, rows) = page.split_once("<bdi>").expect("find the first row");
        assert!(rows.starts_with(user), "{sort}: {page}");
        assert!(page.contains("These are the first 50"), "{sort}: {page}");
    }
}

#[tokio::test]
async fn session_in_an_app_is_no_device() {
    let (node, mut shop) = start_shop().await;
    let mut admin = sign_in_admin(&node).await;
    add_user_17(&node).await;
    node.done(&["app", "set", "shop", "--sojourn-users"]).await;
    node.run_job(Job::SessionIndex).await;
    save(&mut shop, "a", &session_of("17")).await;
    let (_, page) = admin.page("/admin/users?id=17").await;
    assert!(
        page.contains("Signed in only to apps") && page.contains("Session in shop"),
        "{page}"
    );
}

#[tokio::test]
async fn tab_connect_fits_a_connector_and_a_proxy() {
    let node = TestNode::with(&[("redis.listen", "")]).await;
    node.done(&["app", "add", "shop", "--redis"]).await;
    let mut admin = sign_in_admin(&node).await;
    let tab = "/admin/app?name=shop&tab=connect";
    let (_, page) = admin.page(tab).await;
    assert!(page.contains("The Redis port is off"), "{page}");
    assert!(page.contains("app rotate shop --overlap"), "{page}");
    assert!(!page.contains("auth_request"), "{page}");

    node.done(&["cluster", "token", "--connector"]).await;
    let url = "https://shop.example.com";
    node.done(&["app", "set", "shop", "--url", url]).await;
    let (_, page) = admin.page(tab).await;
    assert!(!page.contains("redis.listen"), "{page}");
    assert!(page.contains("auth_request"), "{page}");
}
