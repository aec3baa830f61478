//! Tests of the ways through the pages of factors, with the requests that a browser sends.

use hyper::{Method, StatusCode};

use super::confirm::ask_for_step_up;
use crate::WebContext;
use crate::test_browser::{ADA, PASSWORD, TestBrowser, context, location, read_after, text};

const OFFER: &str = "/account/security/offer";
const BACK: (&str, &str) = ("next", "/back");

async fn approve_ada(context: &WebContext) {
    let approve = sojourn_identity::AdminAction::Approve;
    let approved = context
        .identity
        .administration
        .change_account(ADA, approve)
        .await;
    approved.expect("approve the account");
}

/// Where a sign-in with these further fields leads.
async fn sign_in(browser: &mut TestBrowser<'_>, fields: &[(&str, &str)]) -> String {
    let fields = [&[("email", ADA), ("password", PASSWORD)], fields].concat();
    location(&browser.post("/login", &fields).await).to_owned()
}

/// The id of the first passkey on the security page.
async fn find_passkey(browser: &mut TestBrowser<'_>) -> String {
    let page = text(&browser.get("/account/security").await).replace("&#x2f;", "/");
    read_after(&page, "/account/security/factors/").replace("/remove", "")
}

#[tokio::test]
async fn capable_browser_gets_one_offer() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    approve_ada(&context).await;
    let capable = ("creates_passkeys", "yes");
    let mut browser = TestBrowser::new(&context);
    assert_eq!(sign_in(&mut browser, &[]).await, "/home", "no script");
    let link = ("next", "/verify/x");
    assert_eq!(sign_in(&mut browser, &[capable, link]).await, link.1);
    assert_eq!(sign_in(&mut browser, &[capable]).await, OFFER);
    assert!(text(&browser.get(OFFER).await).contains("id=\"decline\""));
    assert_eq!(sign_in(&mut browser, &[capable]).await, "/home", "again");

    ada.add_factor(true).await;
    let mut browser = TestBrowser::new(&context);
    assert_eq!(sign_in(&mut browser, &[capable]).await, "/home", "has one");
    assert_eq!(location(&browser.get(OFFER).await), "/home");
}

#[tokio::test]
async fn forms_of_factors_keep_the_way_back() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    ada.add_factor(true).await;
    let remove = format!(
        "/account/security/factors/{}/remove",
        find_passkey(&mut ada).await
    );
    let forms: [(&str, &[(&str, &str)]); 9] = [
        ("/account/security/app", &[("setup", "expired")]),
        ("/account/security/passkey", &[("state", "expired")]),
        (OFFER, &[("state", "expired")]),
        ("/account/security/lost", &[("response", "{}")]),
        ("/account/security/codes", &[("replaces", "older")]),
        ("/account/security/second-step", &[("demanded", "yes")]),
        ("/account/security/mail", &[]),
        (&remove, &[]),
        (
            "/account/password",
            &[("current", PASSWORD), ("new", "another horse battery")],
        ),
    ];
    for (path, fields) in forms {
        let fields = [fields, &[BACK]].concat();
        let signed_out = TestBrowser::new(&context).post(path, &fields).await;
        assert!(
            location(&signed_out).ends_with("%3Fnext%3D%252Fback"),
            "{path}"
        );
        let response = ada.post(path, &fields).await;
        assert!(location(&response).ends_with("next=%2Fback"), "{path}");
    }
    let refused = ada.post("/account/password", &[BACK]).await;
    assert!(text(&refused).contains("&#x2f;back\" id=\"continue\""));
}

#[tokio::test]
async fn lost_device_is_removed_only_if_chosen() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    ada.add_factor(true).await;
    let lost = format!("lost-{}", find_passkey(&mut ada).await);
    let path = "/account/security/lost";
    let refused = ada.post(path, &[BACK, ("lost-other", "yes")]).await;
    assert_eq!(refused.status(), StatusCode::BAD_REQUEST);
    let removed = ada.post(path, &[BACK, (&lost, "yes")]).await;
    assert_eq!(
        location(&removed),
        "/account/security?did=removed&next=%2Fback"
    );
    assert!(!text(&ada.get("/account/security").await).contains("remove\""));
}

#[tokio::test]
async fn confirmation_names_only_what_is_ours() {
    let context = context();
    let mut ada = TestBrowser::of_ada(&context).await;
    ada.add_factor(true).await;
    let remove = format!(
        "/account/security/factors/{}/remove",
        find_passkey(&mut ada).await
    );
    let heading = |response| read_after(&text(&response), "<h1 id=\"title\">");
    for (path, purpose) in [
        (remove.as_str(), " to remove the passkey “phone”"),
        ("/account/security/factors/evil/remove", ""),
        (
            "/account/security/second-step",
            " to turn off two-step verification",
        ),
        ("/account/delete", " to delete your account"),
        ("/account/tokens", " to create a token"),
        ("/auth/evil", " to connect an external account"),
        ("/admin/users/disable", ""),
    ] {
        let request = ada.request(Method::POST, path, &[("name", "evil"), ("id", "evil")]);
        let response = ask_for_step_up(&context, &request).await.expect(path);
        assert_eq!(
            heading(response),
            format!("Confirm that it is you{purpose}")
        );
    }
    for (query, purpose) in [
        ("next=/account/security/passkey", " to add a passkey"),
        ("next=/evil&action=/account/delete&purpose=evil", ""),
    ] {
        let response = ada.get(&format!("/account/confirm?{query}")).await;
        assert_eq!(
            heading(response),
            format!("Confirm that it is you{purpose}")
        );
    }
}
