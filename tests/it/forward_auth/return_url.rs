//! Return URL: how people get from a service to the sign-in page, and to which page they return.

use percent_encoding::percent_decode_str;

use super::{ask, caddy, location, node, person};

const FORWARD_AUTH: &str = "/api/authz/forward-auth";
const PAGE: (&str, &str) = ("Accept", "text/html");

/// The decoded address of one of our pages, without the origin.
fn own_page(url: &str) -> String {
    let path = url.strip_prefix("https://login.example.com").expect(url);
    percent_decode_str(path).decode_utf8_lossy().into_owned()
}

#[tokio::test]
async fn android_app_is_sent_to_sign_in() {
    let node = node().await;
    let app = ("X-Requested-With", "io.homeassistant.companion.android");
    let headers = [&caddy("GET", "app.example.com", "/")[..], &[PAGE, app]].concat();
    assert_eq!(
        ask(&node.visitor(), FORWARD_AUTH, &headers).await.status(),
        302
    );
}

#[tokio::test]
async fn late_form_leads_back_to_its_page() {
    let node = node().await;
    for (referer, expected) in [
        ("https://app.example.com/edit", "%2Fedit\""),
        ("https://wiki.example.org/edit", "%2F\""),
    ] {
        let form = caddy("POST", "app.example.com", "/save");
        let headers = [&form[..], &[PAGE, ("Referer", referer)]].concat();
        let response = ask(&node.visitor(), FORWARD_AUTH, &headers).await;
        assert_eq!(response.status(), 401);
        let page = response.text().await.expect("read the page");
        let link = format!("/login?next=https%3A%2F%2Fapp%2Eexample%2Ecom{expected}");
        assert!(page.contains(&link) && page.contains("not saved"), "{page}");
    }
}

#[tokio::test]
async fn long_link_survives_or_is_announced() {
    let node = node().await;
    let mut anonymous = node.visitor();
    let mut ada = person(&node, "ada@example.com", &[]).await;
    for (endpoint, length, survives) in [
        (FORWARD_AUTH, 7_900, true),
        (FORWARD_AUTH, 8_000, false),
        ("/api/authz/auth-request", 4_000, false),
    ] {
        let uri = format!("/?{}", "=".repeat(length));
        let headers = [&caddy("GET", "app.example.com", &uri)[..], &[PAGE]].concat();
        let response = ask(&anonymous, endpoint, &headers).await;
        let path = location(&response).trim_start_matches("https://login.example.com");
        let (_, page) = anonymous.page(path).await;
        assert_eq!(page.contains("link is too long"), !survives, "{length}");
        let kept = if survives { uri.as_str() } else { "" };
        assert_eq!(
            location(&ada.get(path).await),
            format!("https://app.example.com{kept}")
        );
    }
}

#[tokio::test]
async fn paths_of_oauth2_proxy_lead_to_our_pages() {
    let node = node().await;
    let host = ("Host", "app.example.com");
    for (path, from_header, expected) in [
        (
            "start?rd=%2Fx%3Fa",
            "",
            "/login?next=https://app.example.com/x?a",
        ),
        (
            "start?rd=https://app.example.com%2Fx",
            "",
            "/login?next=https://app.example.com/x",
        ),
        (
            "sign_in?rd=http://wiki.example.org/?a&a",
            "",
            "/login?next=https://wiki.example.org/?a&a",
        ),
        ("sign_in", "/x", "/login?next=https://app.example.com/x"),
        (
            "start",
            "/oauth2/start",
            "/login?next=https://app.example.com/",
        ),
        ("start?rd=https://evil.example/", "", "/login"),
        (
            "start?rd=.evil.example",
            "",
            "/login?next=https://app.example.com/",
        ),
        (
            "sign_out?rd=/bye",
            "",
            "/logout?next=https://app.example.com/bye",
        ),
        ("sign_out", "https://evil.example/", "/logout"),
    ] {
        let headers = [host, ("X-Auth-Request-Redirect", from_header)];
        let response = ask(&node.visitor(), &format!("/oauth2/{path}"), &headers).await;
        assert!(response.status().is_redirection(), "{path}");
        assert_eq!(own_page(location(&response)), expected, "{path}");
    }
}
