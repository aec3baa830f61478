//! Switch: the form on each page returns to that page, and to no other site.

use reqwest::{Method, Response};

use super::{ADA, BOB, PUBLIC_URL, language_of, location, sign_in, site, words};
use crate::fixtures::openid::client::{TestApp, hidden_fields};
use crate::harness::{PASSWORD, TestBrowser};

/// Chooses German on the page of this response. Returns the page that follows.
async fn switch_to_german(browser: &mut TestBrowser, response: Response) -> String {
    let page = response.text().await.expect("read the page");
    let (_, footer) = page.split_once("<footer").expect("find the footer");
    let mut fields = hidden_fields(footer, "/language");
    fields.insert("language".into(), "de".into());
    let fields: Vec<_> = fields
        .iter()
        .map(|(name, value)| (&**name, &**value))
        .collect();
    let switched = browser.form("/language", &fields).await;
    let response = match switched.status().as_u16() {
        303 => browser.get(location(&switched)).await,
        307 => browser.form(location(&switched), &fields).await,
        other => panic!("the switch answered {other}"),
    };
    let page = response.text().await.expect("read the page");
    assert_eq!(language_of(&page), "de");
    page.replace("&#x2f;", "/")
}

#[tokio::test]
async fn switch_keeps_long_return_urls() {
    let (node, _) = site(&[]).await;
    let next = format!("/account?{}", "a=/&".repeat(1_990));
    let encoded = next
        .replace('/', "%2F")
        .replace('?', "%3F")
        .replace('=', "%3D")
        .replace('&', "%26");
    for path in ["/login", "/signup", "/recover"] {
        let mut browser = node.visitor().speaking("en");
        let opened = browser.get(&format!("{path}?next={encoded}")).await;
        let page = switch_to_german(&mut browser, opened).await;
        assert!(hidden_fields(&page, path)["next"] == next, "{path}");

        let fields = [
            ("email", "@"),
            ("password", "secret horse"),
            ("next", &next),
        ];
        let refused = browser.form(path, &fields).await;
        let page = switch_to_german(&mut browser, refused).await;
        assert!(hidden_fields(&page, path)["next"] == next, "{path}");
    }
    for path in ["/signup", "/recover"] {
        let mut browser = node.visitor().speaking("en");
        let sent = browser.form(path, &[("email", BOB), ("next", &next)]).await;
        let page = switch_to_german(&mut browser, sent).await;
        assert!(
            page.contains(BOB) && hidden_fields(&page, "/code")["next"] == next,
            "{path}"
        );
    }
}

#[tokio::test]
async fn switch_returns_to_pages_of_forms() {
    let (node, _) = site(&[]).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor().speaking("en");
    let refused = ada.form("/login/passkey", &[("next", "/account")]).await;
    let page = switch_to_german(&mut ada, refused).await;
    assert_eq!(hidden_fields(&page, "/login")["next"], "/account");

    sign_in(&mut ada, ADA).await;
    let refused = ada.form("/account/email", &[("email", "nobody")]).await;
    let page = switch_to_german(&mut ada, refused).await;
    assert!(page.contains("action=\"/account/email\""));

    let asked = ada.get(&app.request_path(&[("prompt", "consent")])).await;
    let page = switch_to_german(&mut ada, asked).await;
    assert_eq!(hidden_fields(&page, "/consent")["state"], "a state");

    let fields = [("name", "ci"), ("scope_profile", "yes"), ("expires", "90")];
    let created = ada.form("/account/tokens", &fields).await;
    let page = created.text().await.expect("read the page");
    assert!(page.contains("class=\"secret\""), "{page}");
    assert!(
        !page.contains("action=\"/language\""),
        "the token would be lost"
    );
}

#[tokio::test]
async fn switch_keeps_form_that_awaits_confirmation() {
    let (node, _) = site(&[]).await;
    let mut ada = node.visitor().speaking("en");
    sign_in(&mut ada, ADA).await;
    let opened = ada.get("/account/confirm?next=%2Faccount%2Ftokens").await;
    let page = switch_to_german(&mut ada, opened).await;
    assert_eq!(
        hidden_fields(&page, "/account/confirm")["next"],
        "/account/tokens"
    );

    node.pass(11 * 60);
    let asked = ada.form("/account/delete", &[]).await;
    let page = switch_to_german(&mut ada, asked).await;
    assert!(page.contains(&words("de", "confirm-to-delete-account")));
    assert!(
        ada.is_signed_in().await,
        "the switch does not send the form"
    );
    let action = &hidden_fields(&page, "/account/confirm")["action"];
    let fields = [("action", action.as_str()), ("password", PASSWORD)];
    let deleted = ada.form("/account/confirm", &fields).await;
    let page = deleted.text().await.expect("read the page");
    assert!(page.contains(&words("de", "account-deleted")));
}

#[tokio::test]
async fn switch_refuses_other_sites_and_languages() {
    let (node, _) = site(&[("web.redirect_domains", "wiki.example.com")]).await;
    let mut browser = node.visitor();
    let long = format!("/{}", "a".repeat(40_000));
    for page in [
        "https://example.org/",
        "https://wiki.example.com/",
        "//example.org",
        "/\\example.org",
        "/%2f/example.org",
        "/\t/example.org",
        "/a\r\nb: c",
        "javascript:1",
        "",
        &long,
    ] {
        let fields = [("language", "de"), ("page", page)];
        assert_eq!(
            location(&browser.form("/language", &fields).await),
            "/",
            "{page:.40}"
        );
    }
    let mut browser = node.visitor();
    for tag in ["en-XA", "ar-XB", "sv", "de; Path=/x", "é"] {
        let response = browser.form("/language", &[("language", tag)]).await;
        assert_eq!(response.status(), 422, "{tag}");
    }
    let request = browser.request(Method::POST, "/language");
    let request = request.header("Sec-Fetch-Site", "cross-site");
    let response = browser.send(request.form(&[("language", "de")])).await;
    assert_eq!(response.status(), 403);
    assert!(!browser.cookie_header().contains("language"));
}

#[tokio::test]
async fn switch_returns_to_link_by_referrer() {
    let (node, _) = site(&[]).await;
    let link = node.first_admin_path();
    for (origin, target) in [
        (PUBLIC_URL, link.as_str()),
        ("http://localhost:3000.example.org", "/"),
    ] {
        let mut browser = node.visitor();
        let fields = hidden_fields(&browser.page(&link).await.1, "/language");
        let request = browser.request(Method::POST, "/language");
        let request = request.header("Referer", format!("{origin}{link}"));
        let request = request.form(&[("language", "de"), ("page", &fields["page"])]);
        assert_eq!(location(&browser.send(request).await), target);
    }
}
