//! Guest links: a browser without an account takes a use, and gets a cookie for some paths.

use reqwest::StatusCode;
use reqwest::header::LOCATION;

use super::{
    ADA, PHOTOS, RULES, SETTINGS, add_key, check, first_id, list, node, read_secret, send,
    status_with,
};
use crate::harness::{TestBrowser, TestCluster, TestNode};

const ALBUM_URL: &str = "http://photos.example.com/2026";
const ALBUM: &str = "photos.example.com/2026";

/// Creates a guest link of Ada. Returns its path.
pub(super) async fn add(node: &TestNode, url: &str, flags: &[&str]) -> String {
    path_of(
        &node
            .done(&[&["pass", "add", ADA, url], flags].concat())
            .await,
    )
}

fn path_of(link: &str) -> String {
    let path = link.trim().strip_prefix("http://localhost:3000");
    path.expect("find the path").to_owned()
}

/// Presses the button of a link. Returns the host and the path with the ticket.
async fn press(browser: &mut TestBrowser, link: &str) -> Option<String> {
    let response = browser.form(link, &[]).await;
    assert!(!response.status().is_server_error(), "{response:?}");
    let location = response
        .headers()
        .get(LOCATION)?
        .to_str()
        .expect("read the location");
    location.strip_prefix("http://").map(str::to_owned)
}

/// Takes a ticket to its host. Returns where the browser continues, if it has got a cookie.
async fn redeem(browser: &mut TestBrowser, ticket: &str) -> Option<String> {
    let before = browser.cookies.len();
    let request = check(browser, ticket).header("accept", "text/html");
    let response = browser.send(request).await;
    let is_guest = |(name, _): &(String, String)| name.starts_with("sojourn-pass-");
    browser.cookies[before..].iter().find(|it| is_guest(it))?;
    let location = response.headers()[LOCATION]
        .to_str()
        .expect("read the location");
    Some(location.to_owned())
}

pub(super) async fn admit(mut browser: TestBrowser, link: &str) -> TestBrowser {
    let ticket = press(&mut browser, link).await.expect("get a ticket");
    redeem(&mut browser, &ticket).await.expect("get the cookie");
    browser
}

pub(super) async fn passes(browser: &TestBrowser, request: &str) -> bool {
    send(check(browser, request)).await.status() == StatusCode::OK
}

#[tokio::test]
async fn guest_opens_only_the_shared_paths() {
    let node = node().await;
    let link = add(
        &node,
        ALBUM_URL,
        &["--also", "/assets", "--also", "/people"],
    )
    .await;
    let mut guest = node.visitor();
    for _ in 0..2 {
        let (status, page) = guest.page(&link).await;
        assert!(
            status == 200 && page.contains(PHOTOS) && !page.contains(ADA),
            "{page}"
        );
    }
    assert_eq!(list(&node, "pass").await[0]["guest_link"]["uses_left"], 10);
    let ticket = press(&mut guest, &link).await.expect("get a ticket");
    assert!(!ticket.contains("sjp_"), "{ticket}");
    let next = redeem(&mut guest, &ticket).await.expect("get the cookie");
    assert!(next.ends_with("/2026"), "{next}");
    assert_eq!(list(&node, "pass").await[0]["guest_link"]["uses_left"], 9);
    assert!(list(&node, "token").await.is_empty());

    let response = send(check(&guest, "photos.example.com/2026/may.jpg")).await;
    assert_eq!(response.status(), StatusCode::OK);
    for name in [
        "remote-user",
        "remote-email",
        "remote-name",
        "remote-groups",
    ] {
        assert_eq!(response.headers()[name], "", "{name}");
    }
    assert!(passes(&guest, "HEAD photos.example.com/assets/a.css").await);
    for closed in [
        "photos.example.com/",
        "photos.example.com/2025",
        "photos.example.com/2026/../2025",
        "photos.example.com/people",
        "POST photos.example.com/2026",
        "photos.example.com/2026?_method=DELETE",
        "files.example.com/2026",
    ] {
        assert!(!passes(&guest, closed).await, "{closed}");
    }
    assert_eq!(guest.get("/profile").await.status(), 401);
}

#[tokio::test]
async fn paths_work_as_people_type_them() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    let fields = [
        ("url", "http://photos.example.com/Grüße 2026/"),
        ("also", "/Summer 2026 /assets"),
        ("days", "3"),
        ("uses", "1"),
    ];
    let created = ada.form("/account/tokens/guest-link", &fields).await;
    let link = path_of(&read_secret(&created.text().await.expect("read the page")));
    let mut guest = node.visitor();
    let ticket = press(&mut guest, &link).await.expect("get a ticket");
    let page = redeem(&mut guest, &ticket).await.expect("get the cookie");
    assert_eq!(page, "http://photos.example.com/Gr%C3%BC%C3%9Fe%202026/");
    for (path, is_shared) in [
        ("/Gr%C3%BC%C3%9Fe%202026/1.jpg", true),
        ("/Summer%202026", true),
        ("/assets/a.css", true),
        ("/Summer", false),
    ] {
        assert_eq!(
            passes(&guest, &format!("{PHOTOS}{path}")).await,
            is_shared,
            "{path}"
        );
    }
}

#[tokio::test]
async fn tickets_of_one_link_are_limited() {
    let node = node().await;
    let link = add(&node, ALBUM_URL, &["--uses", "2"]).await;
    let mut guest = node.visitor();
    let mut issued = 0;
    // the minute may end in between
    while press(&mut guest, &link).await.is_some() {
        issued += 1;
        assert!(issued <= 244);
    }
    assert!(issued >= 122);
    assert_eq!(list(&node, "pass").await[0]["guest_link"]["uses_left"], 2);
}

#[tokio::test]
async fn session_comes_before_a_guest_link() {
    let node = node().await;
    let link = add(&node, ALBUM_URL, &["--methods", "post"]).await;
    let ada = admit(node.person_again(ADA).await, &link).await;
    assert_ne!(send(check(&ada, ALBUM)).await.headers()["remote-user"], "");
    // Bob is not in the group
    let bob = admit(node.approved("bob@example.com").await, &link).await;
    let response = send(check(&bob, "POST photos.example.com/2026")).await;
    assert!(response.status() == 200 && response.headers()["remote-user"].is_empty());
    let second = add(&node, "http://photos.example.com/2025", &[]).await;
    let bob = admit(bob, &second).await;
    assert!(passes(&bob, ALBUM).await && passes(&bob, "photos.example.com/2025").await);
}

#[tokio::test]
async fn guest_ticket_works_once_at_its_host() {
    let node = node().await;
    let link = add(&node, ALBUM_URL, &[]).await;
    let take = async || {
        press(&mut node.visitor(), &link)
            .await
            .expect("get a ticket")
    };
    let is_admitted = async |ticket: &str| redeem(&mut node.visitor(), ticket).await.is_some();
    let ticket = take().await;
    assert!(is_admitted(&ticket).await && !is_admitted(&ticket).await);
    let ticket = take().await;
    assert!(!is_admitted(&ticket.replacen("photos", "files", 1)).await);
    assert!(!is_admitted(&ticket).await, "the other host has spent it");
    let ticket = take().await;
    node.pass(61);
    assert!(!is_admitted(&ticket).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn one_use_admits_one_browser_on_two_nodes() {
    let cluster = TestCluster::with(3, &SETTINGS).await;
    let [first, second, third] = &cluster.nodes[..] else {
        panic!("the cluster has three nodes");
    };
    first.add_account(ADA).await;
    let rules = first.write_file("rules.toml", RULES);
    first.done(&["settings", "apply", &rules]).await;
    first.done(&["user", "groups", ADA, "staff"]).await;
    for round in 0..5 {
        let link = add(first, ALBUM_URL, &["--uses", "1"]).await;
        let open = async |node: &TestNode| {
            let mut browser = node.visitor();
            if let Some(ticket) = press(&mut browser, &link).await {
                redeem(&mut browser, &ticket).await;
            }
            passes(&browser.moved_to(first), ALBUM).await
        };
        let (one, other) = tokio::join!(open(second), open(third));
        assert!(one != other, "round {round}: {one}, {other}");
        let (status, page) = third.visitor().page(&link).await;
        assert!(
            status == 410 && page.contains("used up"),
            "{status}: {page}"
        );
    }
}

#[tokio::test]
async fn guests_lose_access_with_the_link_or_its_maker() {
    let node = node().await;
    let is_valid = async |guest: &TestBrowser, link: &str| {
        let is_shown = node.visitor().page(link).await.0 == StatusCode::OK;
        assert_eq!(passes(guest, ALBUM).await, is_shown);
        is_shown
    };
    let share = async || {
        let link = add(&node, ALBUM_URL, &["--for", "1h"]).await;
        let guest = admit(node.visitor(), &link).await;
        assert!(is_valid(&guest, &link).await);
        (guest, link)
    };
    let (guest, link) = share().await;
    node.done(&["user", "groups", ADA, "cooks"]).await;
    assert!(!is_valid(&guest, &link).await && press(&mut node.visitor(), &link).await.is_none());
    node.done(&["user", "groups", ADA, "staff"]).await;
    assert!(is_valid(&guest, &link).await);
    assert_eq!(list(&node, "pass").await[0]["guest_link"]["uses_left"], 9);
    node.done(&["pass", "remove", &first_id(&node, "pass").await])
        .await;
    assert!(!is_valid(&guest, &link).await);

    let (guest, link) = share().await;
    node.pass(3_601);
    assert!(!is_valid(&guest, &link).await);

    let (guest, link) = share().await;
    node.done(&["user", "disable", ADA]).await;
    node.done(&["user", "enable", ADA]).await;
    assert!(!is_valid(&guest, &link).await);
}

#[tokio::test]
async fn networks_apply_to_the_guest() {
    let node = node().await;
    let link = add(&node, "http://photos.example.com/office", &[]).await;
    let mut guest = node.visitor();
    let ticket = press(&mut guest, &link).await.expect("get a ticket");
    let arrival = check(&guest, &ticket).header("x-forwarded-for", "10.1.2.3");
    guest.send(arrival).await;
    for (address, expected) in [("10.1.2.3", 200), ("192.0.2.1", 403)] {
        let request = check(&guest, "photos.example.com/office").header("x-forwarded-for", address);
        assert_eq!(send(request).await.status(), expected, "{address}");
    }
}

#[tokio::test]
async fn restore_never_brings_a_use_back() {
    let node = node().await;
    let link = add(&node, ALBUM_URL, &["--uses", "1"]).await;
    let key = add_key(&node, PHOTOS).await;
    let file = node.data().with_file_name("saved").display().to_string();
    node.done(&["backup", &file]).await;
    let guest = admit(node.visitor(), &link).await;
    for (flags, key_status) in [(&[][..], 401), (&["--keep-sessions"], 200)] {
        let mut restored = TestNode::unopened("");
        restored.token = None;
        let printed = restored.done(&[&["restore", &file], flags].concat()).await;
        assert!(printed.contains("guest links"), "{printed}");
        SETTINGS
            .iter()
            .for_each(|(name, value)| restored.set(name, value));
        restored.restart().await;
        assert!(press(&mut restored.visitor(), &link).await.is_none());
        assert!(!passes(&guest.moved_to(&restored), ALBUM).await);
        assert_eq!(status_with(&restored, &key, ALBUM).await, key_status);
    }
}

#[tokio::test]
async fn useless_guest_links_are_refused() {
    let node = node().await;
    for (args, message) in [
        (&["http://wiki.example.com/a"][..], "passes = true"),
        (&["http://photos.example.com/admin"], "no access"),
        (&["http://photos.example.com/pay"], "recent sign-in"),
        (&["http://photos.example.com/vault"], "factor = 2"),
        (&["http://photos.example.com:8443/a"], "redirect_domains"),
        (&["photos.example.com/a"], "full URL"),
        (&["http://photos.example.com/#/album/7"], "other pages"),
        (&["http://photos.example.com/view?album=7"], "other pages"),
        (&[ALBUM_URL, "--also", "/?thumbnails=7"], "other pages"),
        (
            &["http://photos.example.com/index.php?album=7"],
            "other pages",
        ),
        (&["http://photos.example.com/app/#/album/7"], "other pages"),
        (&["http://photos.example.com//a"], "contains //"),
        (&["http://photos.example.com/100%25.jpg"], "contains %"),
        (&["http://photos.example.com/a;1"], "contains ;"),
        (&[ALBUM_URL, "--also", "/assets/*"], "contains *"),
        (
            &["http://photos.example.com/Acme%20Inc./x"],
            "ends with a dot",
        ),
        (&["http://ada@photos.example.com/a"], "full URL"),
        (&[ALBUM_URL, "--also", "files.example.com/a"], "slash"),
        (&[ALBUM_URL, "--methods", "a b"], "methods"),
        (&[ALBUM_URL, "--for", "91d"], "90 days"),
        (&[ALBUM_URL, "--uses", "0"], "number of uses"),
        (&[ALBUM_URL, "--uses", "1001"], "number of uses"),
    ] {
        let refusal = node.refused(&[&["pass", "add", ADA], args].concat()).await;
        assert!(refusal.contains(message), "{args:?}: {refusal}");
    }
}

#[tokio::test]
async fn people_make_guest_links_on_their_page() {
    let node = node().await;
    let mut ada = node.person_again(ADA).await;
    let mut submit = async |uses| {
        let fields = [
            ("url", ALBUM_URL),
            ("also", "/a /b"),
            ("days", "3"),
            ("uses", uses),
        ];
        let response = ada.form("/account/tokens/guest-link", &fields).await;
        (
            response.status(),
            response.text().await.expect("read the page"),
        )
    };
    let (status, page) = submit("many").await;
    assert!(status == 422 && page.contains("value=\"many\""), "{page}");
    let (status, page) = submit("2").await;
    assert!(status == 201 && page.contains("2 of 2 uses left"), "{page}");
    let link = path_of(&read_secret(&page));
    let forged = node.visitor().request(reqwest::Method::POST, &link);
    let forged = forged
        .header("sec-fetch-site", "cross-site")
        .form(&[("a", "b")]);
    assert_eq!(send(forged).await.status(), StatusCode::FORBIDDEN);
    assert!(passes(&admit(node.visitor(), &link).await, "photos.example.com/b").await);
}

#[tokio::test]
async fn read_only_link_opens_no_websocket() {
    let node = node().await;
    for (flags, expected) in [(&[][..], 401), (&["--methods", "POST"], 200)] {
        let link = add(&node, "http://photos.example.com/2026", flags).await;
        let guest = admit(node.visitor(), &link).await;
        let request = check(&guest, "photos.example.com/2026/live");
        let response = send(request.header("sec-websocket-key", "AAAA")).await;
        assert_eq!(response.status(), expected, "{flags:?}");
    }
}

#[tokio::test]
async fn secret_under_another_scheme_is_not_repeated() {
    let node = node().await;
    let link = add(&node, "http://photos.example.com/2026", &[]).await;
    let guest = admit(node.visitor(), &link).await;
    let request = guest
        .request(
            reqwest::Method::GET,
            "/api/authz/forward-auth?authorization=copy",
        )
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-host", PHOTOS)
        .header("x-forwarded-uri", "/2026");
    let response = send(request.header("authorization", "token sjk_secret")).await;
    assert_eq!(response.headers()["authorization"], "");
}
