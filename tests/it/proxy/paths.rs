//! Paths: several apps on one host, each with its own upstream and its own groups.
//!
//! `TEST_SEED` repeats the run with odd paths.

use super::*;
use crate::fixtures::http_wire::{EchoService, ManualService};
use crate::fixtures::seeded_rng::SeededRng;

async fn run(node: &TestNode, command: &str) {
    node.done(&Vec::from_iter(command.split(' '))).await;
}

/// Adds an app that is open to the group with its name.
async fn add_at(node: &TestNode, name: &str, path: &str, upstream: &str) {
    let flags = format!("--url http://{WIKI}{path} --upstream {upstream} --allow {name}");
    run(node, &format!("app add {name} {flags}")).await;
}

async fn add(node: &TestNode, name: &str, path: &str) -> EchoService {
    let service = EchoService::start().await;
    add_at(node, name, path, &service.url).await;
    service
}

async fn member_of(node: &TestNode, groups: &[&str]) -> TestBrowser {
    let email = format!("{}@example.com", groups.concat());
    node.add_account(&email).await;
    run(node, &format!("user groups {email} {}", groups.join(" "))).await;
    node.person_again(&email).await
}

async fn assert_reaches(browser: &TestBrowser, path: &str, service: &EchoService) {
    assert_eq!(status(get(browser, path)).await, 200, "{path}");
    assert_eq!(service.take_one().subject(), path);
}

#[tokio::test]
async fn longest_path_wins_by_whole_segments() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["site", "users"]).await;
    let users = add(&node, "users", "/users").await;
    for browser in [&ada, &node.visitor()] {
        assert_eq!(status(get(browser, "/users-old")).await, 403);
    }
    run(&node, "settings set apps.users.whole_host=true").await;
    assert_eq!(status(get(&ada, "/users-old")).await, 404);
    assert_eq!(status(get(&node.visitor(), "/users-old")).await, 401);
    for (path, is_unrouted) in [("/users", false), ("/users-old", true)] {
        let page = format!("{WIKI}{path}");
        let check = [
            "settings",
            "check",
            &page,
            "--user",
            "siteusers@example.com",
        ];
        let said = node.done(&check).await;
        assert_eq!(said.contains("answers 404"), is_unrouted, "{said}");
    }
    run(&node, "settings unset apps.users.whole_host").await;
    // the app at a path is the only entry of this host
    for path in ["/users/a%2Fb", "/users//7"] {
        assert_eq!(status(get(&ada, path)).await, 403, "{path}");
    }
    let site = add(&node, "site", "").await;
    for path in ["/users", "/users/7?a=/b", "/USERS/", "/%75sers"] {
        assert_reaches(&ada, path, &users).await;
    }
    for path in ["/", "/users-old", "/a/users", "/?/users"] {
        assert_reaches(&ada, path, &site).await;
    }
}

#[tokio::test]
async fn former_path_is_closed_until_its_rule_is_unset() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["site", "users"]).await;
    let site = add(&node, "site", "").await;
    let users = add(&node, "users", "/users").await;
    run(&node, &format!("app set users --url http://{WIKI}/people")).await;
    assert_reaches(&ada, "/people", &users).await;
    let removed = node.run_with(&["app", "remove", "users"], "").await;
    assert_eq!(removed.status, 0, "{}", removed.err);
    let said = removed.out + &removed.err;
    assert!(
        said.contains(&format!("{WIKI}/people")) && said.contains("closed"),
        "{said}"
    );
    for path in ["/users", "/people"] {
        assert_eq!(status(get(&ada, path)).await, 403, "{path}");
        run(&node, &format!("settings unset access.{WIKI}{path}")).await;
        assert_reaches(&ada, path, &site).await;
    }
    assert!(users.take().is_empty());
}

#[tokio::test]
async fn app_without_upstream_takes_no_requests() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["docs"]).await;
    let site = add(&node, "site", "").await;
    run(
        &node,
        &format!("app add docs --url http://{WIKI}/docs --allow docs"),
    )
    .await;
    assert_reaches(&ada, "/docs", &site).await;
    run(&node, "app remove docs").await;
    assert_eq!(status(get(&ada, "/docs")).await, 403);
    assert!(site.take().is_empty());
}

#[tokio::test]
async fn failing_app_never_yields_to_the_enclosing_one() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["site", "users"]).await;
    let site = add(&node, "site", "").await;
    let users = ManualService::start().await;
    add_at(&node, "users", "/users", &users.url).await;
    tokio::spawn(async move {
        loop {
            drop(users.accept().await);
        }
    });
    assert_eq!(status(get(&ada, "/users")).await, 502);
    assert!(site.take().is_empty());
}

#[tokio::test]
async fn odd_path_reaches_only_the_users_own_app() {
    const ROUNDS: usize = 300;
    const STARTS: &str = " /a /a/b /A /a/B /%61 /a/%62 /index.php/a /(S(x))/a /%EF%BD%81";
    const PARTS: &str = "/a /b /x / /.. /%2e%2e %2Fb %5Cb %252Fb ;x .json . %20 %3F -old ?/b";
    let (mut rng, seed) = SeededRng::seeded();
    println!("TEST_SEED={seed}");
    let mut pick = |count: usize| rng.below(count as u64) as usize;
    let starts = Vec::from_iter(STARTS.split(' '));
    let parts = Vec::from_iter(PARTS.split(' '));
    let node = TestNode::with(&SETTINGS).await;
    let mut apps = Vec::new();
    // the innermost app comes first, so that it has the whole host until it gets a neighbour
    for (name, path) in [("inner", "/a/b"), ("outer", "/a"), ("site", "/")] {
        apps.push((
            path,
            add(&node, name, path).await,
            member_of(&node, &[name]).await,
        ));
        for (path, service, member) in &apps {
            assert_reaches(member, path, service).await;
        }
        for _ in 0..ROUNDS / 3 {
            let mut path = starts[pick(starts.len())].to_owned();
            for _ in 0..pick(3) {
                path += parts[pick(parts.len())];
            }
            let request = format!("GET /{}", path.trim_prefix('/'));
            let (own, _, member) = &apps[pick(apps.len())];
            let mut client = begin(&node, member, &request, "").await;
            let has_passed = client.head().await.subject() == "200";
            for (place, service, _) in &apps {
                let expected = usize::from(has_passed && place == own);
                assert_eq!(
                    service.take().len(),
                    expected,
                    "{request} for {own} at {place}"
                );
            }
        }
    }
}

#[tokio::test]
async fn app_at_a_path_signs_for_its_host() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["users"]).await;
    let _site = add(&node, "site", "").await;
    let users = add(&node, "users", "/users").await;
    for (command, signs) in [
        ("app set users --sign", true),
        ("app set users --sign=false", false),
        ("settings set apps.users.sign=true", true),
        ("app set site --sign=false", true),
    ] {
        run(&node, command).await;
        assert_eq!(status(get(&ada, "/users")).await, 200);
        let token = users.take_one().values("remote-jwt").concat();
        assert_eq!(token.contains('.'), signs, "{command}");
        assert_eq!(status(get(&ada, "/")).await, 403);
    }
}

#[tokio::test]
async fn rule_of_the_enclosing_app_opens_no_inner_one() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["users"]).await;
    let bob = member_of(&node, &["site"]).await;
    let site = add(&node, "site", "").await;
    let users = add(&node, "users", "/api/users").await;
    let office = "--groups site --public-networks 127.0.0.1";
    for who in ["--groups site", "--everyone", "--public", office] {
        run(&node, &format!("settings allow {WIKI}/api {who}")).await;
        assert_reaches(&bob, "/api", &site).await;
        assert_eq!(status(get(&bob, "/api/users")).await, 403, "{who}");
        assert_reaches(&ada, "/api/users", &users).await;
    }
}

#[tokio::test]
async fn enclosing_rule_does_not_open_the_only_app() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["users"]).await;
    let users = add(&node, "users", "/api/users").await;
    run(&node, &format!("settings allow {WIKI}/api --public")).await;
    assert_eq!(status(get(&node.visitor(), "/api/users")).await, 401);
    assert_reaches(&ada, "/api/users", &users).await;
}

#[tokio::test]
async fn enclosing_rule_opens_no_page_of_an_inner_app() {
    let users = EchoService::start().await;
    let upstream = &users.url;
    let file = format!(
        r#"
access = [
    {{ host = "{WIKI}", path = "/api", groups = ["site"] }},
    {{ host = "{WIKI}", path = "/api/users/pay", groups = ["users"], max_age = "1h" }},
]
[apps]
users = {{ url = "http://{WIKI}/api/users", upstream = "{upstream}", groups = ["users"] }}
docs = {{ url = "http://{WIKI}/api/users/docs", groups = ["users"] }}
"#
    );
    let node = TestNode::with_file(&file, &SETTINGS).await;
    let ada = member_of(&node, &["users"]).await;
    let bob = member_of(&node, &["site"]).await;
    for path in ["/api/users/pay", "/api/users/docs"] {
        assert_eq!(status(get(&bob, path)).await, 403, "{path}");
        assert_reaches(&ada, path, &users).await;
    }
}

#[tokio::test]
async fn path_in_another_case_leaves_no_removed_app() {
    let node = TestNode::with(&SETTINGS).await;
    let ada = member_of(&node, &["users"]).await;
    let _site = add(&node, "site", "").await;
    let _old = add(&node, "old", "/Users").await;
    run(&node, "app remove old").await;
    let new = add(&node, "new", "/users").await;
    run(&node, &format!("app set new --url http://{WIKI}/USERS")).await;
    run(&node, "app set new --allow users").await;
    assert_reaches(&ada, "/USERS", &new).await;
}
