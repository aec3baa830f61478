//! Other domains: hosts that do not receive the session cookie get their own, in exchange for a ticket.

use reqwest::Response;
use reqwest::header::SET_COOKIE;

use super::{ask, caddy, identity, location, node, person};
use crate::harness::{TestBrowser, TestCluster, TestNode, eventually};

const FORWARD_AUTH: &str = "/api/authz/forward-auth";
const PUBLIC_URL: &str = "https://login.example.com";
const SHOP: &str = "shop.example.org";
const WIKI: &str = "wiki.example.org";
const HOST_COOKIE: &str = "__Host-sojourn-host";
const SETTINGS: [(&str, &str); 3] = [
    ("web.trusted_proxies", "127.0.0.0/8"),
    ("public_url", PUBLIC_URL),
    ("web.redirect_domains", SHOP),
];

/// Requests a page of a service as a browser does; `jar` has the cookies of that host.
async fn open_by(endpoint: &str, jar: &mut TestBrowser, host: &str, uri: &str) -> Response {
    let headers = [&caddy("GET", host, uri)[..], &[("Accept", "text/html")]].concat();
    let response = ask(jar, endpoint, &headers).await;
    jar.keep(response.headers());
    response
}

async fn open(jar: &mut TestBrowser, host: &str, uri: &str) -> Response {
    open_by(FORWARD_AUTH, jar, host, uri).await
}

fn own_path(response: &Response) -> String {
    let url = location(response);
    url.strip_prefix(PUBLIC_URL).expect(url).to_owned()
}

/// Follows the redirects up to the ticket. Returns its path and query on `host`.
async fn fetch_ticket(person: &mut TestBrowser, jar: &mut TestBrowser, host: &str) -> String {
    let enter = own_path(&open(jar, host, "/cart?a=b&c=%2F").await);
    let response = person.get(&enter).await;
    let url = location(&response);
    let uri = url.strip_prefix(&format!("https://{host}")).expect(url);
    assert!(uri.starts_with("/.sojourn/enter?ticket="), "{uri}");
    uri.to_owned()
}

/// Takes all steps, and returns the cookies of `host`.
async fn enter(node: &TestNode, person: &mut TestBrowser, host: &str) -> TestBrowser {
    let mut jar = node.visitor();
    let ticket = fetch_ticket(person, &mut jar, host).await;
    open(&mut jar, host, &ticket).await;
    assert!(has_host_cookie(&jar));
    jar
}

fn has_host_cookie(jar: &TestBrowser) -> bool {
    jar.cookies.iter().any(|(name, _)| name == HOST_COOKIE)
}

#[tokio::test]
async fn ticket_signs_in_until_the_sign_out() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = node.visitor();
    let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
    let arrived = open(&mut shop, SHOP, &ticket).await;
    assert_eq!(
        (arrived.status().as_u16(), location(&arrived)),
        (302, "https://shop.example.org/cart?a=b&c=%2F")
    );
    let cookie = arrived.headers()[SET_COOKIE].to_str().expect("read it");
    assert!(cookie.ends_with("; Path=/; HttpOnly; Secure; SameSite=Lax"));
    assert!(!cookie.contains(ada.sid()));
    let passed = open(&mut shop, SHOP, "/cart").await;
    assert_eq!(identity(&passed)[1], Some("ada@example.com"));

    ada.form("/logout", &[]).await;
    let enter = own_path(&open(&mut shop, SHOP, "/cart").await);
    assert_eq!(
        location(&ada.get(&enter).await),
        "/login?next=https%3A%2F%2Fshop%2Eexample%2Eorg%2Fcart"
    );
    // the old cookie does not stand in the way of a new session
    let mut ada = node.person_again("ada@example.com").await;
    let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
    open(&mut shop, SHOP, &ticket).await;
    assert_eq!(open(&mut shop, SHOP, "/cart").await.status(), 200);
}

#[tokio::test]
async fn host_cookie_opens_nothing_else() {
    let node = node().await;
    node.allow_everyone("login.example.com").await;
    let mut ada = person(&node, "ada@example.com", &["staff"]).await;
    let mut shop = enter(&node, &mut ada, SHOP).await;
    for host in [WIKI, "app.example.com", "login.example.com"] {
        assert_eq!(open(&mut shop, host, "/").await.status(), 302, "{host}");
    }
    for path in ["/profile", "/api/v1/session", "/oauth2/userinfo"] {
        assert_eq!(shop.get(path).await.status(), 401, "{path}");
    }
    // nor is it a ticket
    let (_, value) = shop.cookies.pop().expect("find the host cookie");
    open(&mut shop, SHOP, &format!("/.sojourn/enter?ticket={value}")).await;
    assert!(!has_host_cookie(&shop));
}

/// Returns the cookies of the shop, after the node has decrypted the host cookie and seen it again.
async fn enter_and_browse(node: &TestNode, person: &mut TestBrowser) -> TestBrowser {
    let mut shop = enter(node, person, SHOP).await;
    for _ in 0..2 {
        assert_eq!(open(&mut shop, SHOP, "/").await.status(), 200);
    }
    shop
}

#[tokio::test]
async fn remembered_host_cookie_fails_at_another_host() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &["staff"]).await;
    let mut shop = enter_and_browse(&node, &mut ada).await;
    assert_eq!(open(&mut shop.clone(), WIKI, "/").await.status(), 302);
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 200);
}

#[tokio::test]
async fn remembered_host_cookie_fails_after_sign_out() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = enter_and_browse(&node, &mut ada).await;
    ada.form("/logout", &[]).await;
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 302);
}

#[tokio::test]
async fn remembered_host_cookie_fails_after_a_rotation() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = enter_and_browse(&node, &mut ada).await;
    node.done(&["cluster", "rotate-secret"]).await;
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 302);
    // the session is still valid, so it gets a new host cookie
    enter_and_browse(&node, &mut ada).await;
}

#[tokio::test]
async fn ticket_is_spent_even_if_it_misfits() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = node.visitor();
    let mut other_browser = node.visitor();
    open(&mut other_browser, SHOP, "/").await;
    open(&mut shop, SHOP, "/").await;
    for (mut jar, host) in [
        (shop.clone(), WIKI),
        (other_browser, SHOP),
        (node.visitor(), SHOP),
    ] {
        let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
        assert_eq!(open(&mut jar, host, &ticket).await.status(), 302);
        assert_eq!(open(&mut shop, SHOP, &ticket).await.status(), 302);
        assert!(!has_host_cookie(&jar) && !has_host_cookie(&shop), "{host}");
    }
    let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
    node.pass(61);
    open(&mut shop, SHOP, &ticket).await;
    assert!(!has_host_cookie(&shop));
}

/// The sign-in page adds the detour itself, and only for a user who is not signed in.
#[tokio::test]
async fn link_from_another_site_passes_on_its_page() {
    let node = node().await;
    node.done(&["settings", "allow", SHOP, "--public"]).await;
    let link = format!("/auth/any?next=https://{SHOP}/");
    let response = ask(&node.visitor(), &link, &[("Sec-Fetch-Site", "cross-site")]).await;
    assert_eq!(
        location(&response),
        "/login?next=https%3A%2F%2Fshop%2Eexample%2Eorg%2F"
    );
}

/// Further redirects would go round in circles.
#[tokio::test]
async fn browser_without_cookies_is_told_so() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let ticket = fetch_ticket(&mut ada, &mut node.visitor(), SHOP).await;
    let retry = open(&mut node.visitor(), SHOP, &ticket).await;
    let retry = location(&retry).replace("https://shop.example.org", "");
    let refused = open(&mut node.visitor(), SHOP, &retry).await;
    assert_eq!(refused.status(), 403);
    let page = refused.text().await.expect("read the page");
    assert!(page.contains("did not send the cookie"), "{page}");
}

#[tokio::test(flavor = "multi_thread")]
async fn ticket_works_once_in_a_cluster() {
    let cluster = TestCluster::with(2, &SETTINGS).await;
    cluster.nodes[0].allow_everyone(SHOP).await;
    let mut ada = cluster.nodes[0].approved("ada@example.com").await;
    for _ in 0..5 {
        let mut one = cluster.nodes[0].visitor();
        let ticket = fetch_ticket(&mut ada, &mut one, SHOP).await;
        let mut two = one.moved_to(&cluster.nodes[1]);
        tokio::join!(open(&mut one, SHOP, &ticket), open(&mut two, SHOP, &ticket));
        assert_ne!(has_host_cookie(&one), has_host_cookie(&two));
    }
    let shop = enter(&cluster.nodes[0], &mut ada, SHOP).await;
    let mut shop = shop.moved_to(&cluster.nodes[1]);
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 200);
    cluster.nodes[0]
        .done(&["user", "disable", "ada@example.com"])
        .await;
    eventually("the other node refuses the cookie", async || {
        open(&mut shop, SHOP, "/").await.status() == 302
    })
    .await;
}

#[tokio::test]
async fn ticket_needs_account_cookie_and_allowed_host() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let enter = own_path(&open(&mut node.visitor(), SHOP, "/").await);
    // what a service on the session's domain receives
    let mut service = ada.clone();
    service
        .cookies
        .retain(|(name, _)| name.ends_with("sojourn"));
    assert!(location(&service.get(&enter).await).starts_with("/login"));
    let (without_bind, _) = enter.split_once("&bind=").expect("find the digest");
    for (path, expected) in [
        (enter.replace("%2Eorg", "%2Enet"), "/"),
        (without_bind.to_owned(), "https://shop.example.org/"),
        (format!("{enter}x"), "https://shop.example.org/"),
    ] {
        assert_eq!(location(&ada.get(&path).await), expected);
    }
}

#[tokio::test]
async fn arrival_never_passes_or_leaves_the_host() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &["staff"]).await;
    for query in [
        "",
        "to=https://evil.example",
        "to=@evil.example",
        "to=.evil.example",
        "to=/%5Cevil.example",
        "to=/%0D%0Ax",
        "to=/a&to=/b",
        "ticket=%ff",
    ] {
        let uri = format!("/.sojourn/enter?{query}");
        let response = open(&mut ada, "app.example.com", &uri).await;
        assert_eq!(
            (response.status().as_u16(), location(&response)),
            (302, "https://app.example.com/"),
            "{query}"
        );
    }
}

#[tokio::test]
async fn first_request_of_nginx_leaves_the_ticket() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = node.visitor();
    let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
    for endpoint in ["/api/authz/auth-request", "/api/verify"] {
        let response = open_by(endpoint, &mut shop, SHOP, &ticket).await;
        assert_eq!(response.status(), 401);
        // a proxy that only follows `Location` ends at a page
        let (status, page) = ada.page(&own_path(&response)).await;
        assert!(status == 403 && page.contains("not set up"), "{page}");
    }
    let verify = format!("/api/verify?rd={PUBLIC_URL}");
    open_by(&verify, &mut shop, SHOP, &ticket).await;
    assert!(has_host_cookie(&shop));
}

#[tokio::test]
async fn longest_link_survives_the_steps() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = node.visitor();
    let uri = format!("/?{}", "=".repeat(7_900));
    let enter = own_path(&open(&mut shop, SHOP, &uri).await);
    let ticket = location(&ada.get(&enter).await).replace("https://shop.example.org", "");
    let arrived = open(&mut shop, SHOP, &ticket).await;
    assert_eq!(location(&arrived), format!("https://{SHOP}{uri}"));
}

#[tokio::test]
async fn host_cookie_meets_conditions_like_its_session() {
    let rules = format!(
        "[[access]]\nhost = '{SHOP}'\n[[access]]\nhost = '{SHOP}'\npath = '/pay'\nfactor = 2"
    );
    let node = TestNode::with_file(&rules, &SETTINGS).await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut shop = enter(&node, &mut ada, SHOP).await;
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 200);
    let refused = open(&mut shop, SHOP, "/pay").await;
    assert!(own_path(&refused).contains("&factor=2&bind="));
}

#[tokio::test(flavor = "multi_thread")]
async fn condition_replaces_cookie_of_an_earlier_session() {
    let node = node().await;
    let mut earlier = person(&node, "ada@example.com", &[]).await;
    let mut shop = enter(&node, &mut earlier, SHOP).await;
    let rule = ["settings", "allow", SHOP, "--everyone", "--max-age", "5m"];
    node.done(&rule).await;
    node.pass(301);
    // the browser has lost the cookies of the sign-in page, but not that of the shop
    let mut ada = node.person_again("ada@example.com").await;
    let ticket = fetch_ticket(&mut ada, &mut shop, SHOP).await;
    open(&mut shop, SHOP, &ticket).await;
    assert_eq!(open(&mut shop, SHOP, "/").await.status(), 200);
}

#[tokio::test]
async fn tickets_of_one_user_are_limited() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &[]).await;
    let mut bob = person(&node, "bob@example.com", &[]).await;
    let enter = own_path(&open(&mut node.visitor(), SHOP, "/").await);
    let mut issued = 0;
    // the minute may end in between
    while ada.get(&enter).await.status() != 429 {
        issued += 1;
        assert!(issued <= 240);
    }
    assert!(issued >= 120);
    fetch_ticket(&mut bob, &mut node.visitor(), SHOP).await;
}

#[tokio::test]
async fn arrival_keeps_two_slashes_behind_the_host() {
    let node = node().await;
    let mut ada = person(&node, "ada@example.com", &["staff"]).await;
    let uri = "/.sojourn/enter?to=//example.net/a";
    let response = open(&mut ada, "app.example.com", uri).await;
    assert_eq!(
        location(&response),
        "https://app.example.com//example.net/a"
    );
}
