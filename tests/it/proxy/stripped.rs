//! Stripped: apps whose upstream receives requests without the app's path.

use super::*;
use crate::fixtures::http_wire::EchoService;
use crate::harness::free_address;

/// Runs a command, and returns its warnings.
async fn run(node: &TestNode, command: &str) -> String {
    let output = node.run_with(&Vec::from_iter(command.split(' ')), "").await;
    assert_eq!(output.status, 0, "{command}: {}", output.err);
    output.err
}

/// An app at `/users`. Ada may open all but `/users/admin`.
async fn users(upstream: &str) -> (TestNode, TestBrowser) {
    let node = TestNode::with(&SETTINGS).await;
    let route = format!("--url http://{WIKI}/users --upstream {upstream} --strip-path");
    run(&node, &format!("app add users {route} --allow staff")).await;
    run(&node, "settings allow users/admin --groups admins").await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let ada = node.person_again(ADA).await;
    (node, ada)
}

#[tokio::test]
async fn prefix_moves_from_path_to_header() {
    let service = EchoService::start().await;
    let (node, ada) = users(&service.url).await;
    let forged = "X-Forwarded-Prefix: /evil\r\nX_Forwarded_Prefix: /evil\r\nSCRIPT_NAME: /evil\r\nX-Script-Name: /evil\r\n";
    for (request, more, expected) in [
        ("GET /users/", forged, "/"),
        (
            "GET /users/7?a=/users",
            "Connection: X-Forwarded-Prefix\r\n",
            "/7?a=/users",
        ),
        ("GET /%55SERS/A%20b;c", "", "/A%20b;c"),
        ("GET /users/users/7", "", "/users/7"),
        ("GET /users/index.php/7", "", "/index.php/7"),
        ("POST /users?a=/b", "", "/?a=/b"),
        (
            "GET /users",
            "Connection: Upgrade\r\nUpgrade: websocket\r\n",
            "/",
        ),
    ] {
        let response = begin(&node, &ada, request, more).await.head().await;
        assert_eq!(response.subject(), "200", "{request}");
        let head = service.take_one();
        assert_eq!(head.subject(), expected);
        assert_eq!(head.values("x-forwarded-prefix"), ["/users"]);
        assert!(!head.0.contains("evil"), "{head:?}");
    }
    let redirect = begin(&node, &ada, "GET /USERS?a=/b", "").await.head().await;
    assert_eq!(redirect.subject(), "308");
    assert_eq!(redirect.values("location"), ["/users/?a=/b"]);
    assert_eq!(status(get(&node.visitor(), "/users")).await, 401);
    for origin in ["", "http://wiki.example.com"] {
        let more = format!("Destination: {origin}/%75sers/b\r\n");
        begin(&node, &ada, "MOVE /users/a", &more)
            .await
            .head()
            .await;
        assert_eq!(
            service.take_one().values("destination"),
            [format!("{origin}/b")]
        );
    }

    run(&node, "app set users --strip-path=false").await;
    begin(&node, &ada, "GET /users", forged).await.head().await;
    let head = service.take_one();
    assert_eq!(head.subject(), "/users");
    assert!(head.values("x-forwarded-prefix").is_empty());
}

#[tokio::test]
async fn no_spelling_reaches_a_refused_page() {
    let service = EchoService::start().await;
    let (node, ada) = users(&service.url).await;
    let spellings = "/users/admin /USERS/admin /%75sers/%61dmin /users;x/admin /users/;x/admin /users/admin;x \
        /users//admin //users/admin /users%2Fadmin /users/%2Fadmin /users/x/../admin /users./admin /other/admin \
        /users/admin.json /users/index.php/admin /users/x/index.php/admin /users/x/index.php;y/admin \
        /users/_next/data/1/admin.json /users/_next/data/1/en/admin.json /users/(S(x))/admin /users/(S(x))admin \
        /users/users/admin /users/USERS;x/admin /users/users/index.php/admin /users/users/x/index.php/admin";
    for path in spellings.split(' ') {
        let asked = begin(&node, &ada, &format!("GET {path}"), "").await;
        let moved = begin(
            &node,
            &ada,
            "MOVE /users/a",
            &format!("Destination: {path}\r\n"),
        )
        .await;
        for mut client in [asked, moved] {
            let head = client.head().await;
            assert!(head.subject().starts_with('4'), "{path}: {head:?}");
        }
    }
    assert!(service.take().is_empty());
}

#[tokio::test]
async fn second_app_reports_what_it_opens() {
    let service = EchoService::start().await;
    let (node, _) = users(&service.url).await;
    let flags = format!(
        "--url http://{WIKI}/people --upstream {} --allow staff",
        service.url
    );
    let said = run(&node, &format!("app add people {flags}")).await;
    assert!(!said.contains("/users/admin"), "{said}");
    let said = run(&node, "app set people --strip-path").await;
    assert!(said.contains("/users/admin is now open"), "{said}");
    let said = run(&node, "app set people --allow interns").await;
    assert!(said.contains("the app users is now open"), "{said}");
    let said = run(
        &node,
        &format!("settings allow {WIKI}/users/pay --groups admins"),
    )
    .await;
    assert!(said.contains("/users/pay through the app people"), "{said}");
}

#[tokio::test]
async fn waiting_request_gets_path_of_new_version() {
    let (node, ada) = users(&format!("http://{}", free_address())).await;
    let mut client = begin(&node, &ada, "POST /users/7", "").await;
    // the node reads this request after the first
    assert_eq!(status(get(&ada, "/users/admin")).await, 403);
    let new = EchoService::start().await;
    run(
        &node,
        &format!("app set users --upstream {} --strip-path=false", new.url),
    )
    .await;
    // on a slow machine, it has given up before the change
    if client.head().await.subject() != "502" {
        let head = new.take_one();
        assert_eq!(head.subject(), "/users/7");
        assert!(head.values("x-forwarded-prefix").is_empty());
    }
}

#[tokio::test]
async fn hints_lead_to_a_public_app() {
    let service = EchoService::start().await;
    let (node, _) = users(&service.url).await;
    let added = node
        .run_with(
            &["app", "add", "site", "--url=http://a.example", "--public"],
            "",
        )
        .await;
    assert_eq!(added.status, 2);
    assert!(
        added.err.contains("settings allow NAME --public"),
        "{}",
        added.err
    );
    run(&node, "settings allow users --public").await;
    assert_eq!(status(get(&node.visitor(), "/users/")).await, 200);
}

#[tokio::test]
async fn rule_for_doubled_prefix_can_only_restrict() {
    let service = EchoService::start().await;
    let (node, ada) = users(&service.url).await;
    run(&node, "app set users --allow staff --allow interns").await;
    let allow = format!("settings allow {WIKI}/users/users");
    run(&node, &format!("{allow} --groups staff")).await;
    assert_eq!(status(get(&ada, "/users/users/7")).await, 200);
    service.take_one();
    let page = format!("{WIKI}/users/users");
    let check = ["settings", "check", &page, "--user", ADA];
    node.done(&check).await;
    let said = run(&node, "app set users --allow interns").await;
    assert!(said.contains("refuses"), "{said}");
    assert_eq!(status(get(&ada, "/users/users/7")).await, 403);
    let answer = node.run_with(&check, "").await.out;
    assert!(
        answer.starts_with("denied") && answer.contains("strip_path"),
        "{answer}"
    );
    let deeper = format!("{page}/secret");
    let refusal = node
        .refused(&["settings", "allow", &deeper, "--public"])
        .await;
    assert!(refusal.contains("strip_path"), "{refusal}");
    assert!(service.take().is_empty());
}

#[tokio::test]
async fn second_app_reports_pages_below_the_stripped_prefix() {
    let service = EchoService::start().await;
    let (node, _) = users(&service.url).await;
    let flags = format!("--upstream {} --allow staff", service.url);
    let command = format!("app add people --url http://people.example.com/users {flags}");
    let refusal = node.refused(&Vec::from_iter(command.split(' '))).await;
    assert!(refusal.contains("--accept-gains"), "{refusal}");
    let said = run(&node, &format!("{command} --accept-gains")).await;
    assert!(said.contains("/users/admin is now open"), "{said}");
}

#[tokio::test]
async fn deploy_keeps_the_paths_of_an_old_upstream() {
    let service = EchoService::start().await;
    let (node, _) = users(&service.url).await;
    let new = EchoService::start().await;
    let both = format!("--upstream {} --upstream {}", service.url, new.url);
    let command = format!("app set users {both} --strip-path=false --wait");
    let refusal = node.refused(&Vec::from_iter(command.split(' '))).await;
    assert!(refusal.contains("list only the new upstreams"), "{refusal}");
}
