//! Choice: the account decides the language, then the browser's cookie, the app, and the browser.

use serde_json::Value;
use sojourn_base::locale::Locale;

use super::{ADA, choose, language_at, language_of, location, sign_in, site, words};
use crate::fixtures::openid::client::{TestApp, follow};
use crate::harness::body;

#[tokio::test]
async fn pages_follow_the_browser() {
    let (node, _) = site(&[]).await;
    for tag in Locale::TAGS {
        let (_, page) = node.visitor().speaking(tag).page("/login").await;
        let direction = if *tag == "ar" { "rtl" } else { "ltr" };
        assert!(page.contains(&format!("<html lang=\"{tag}\" dir=\"{direction}\">")));
        assert!(page.contains(&words(tag, "signin-remember")), "{tag}");
    }
    let mut swede = node.visitor().speaking("sv-SE, sv;q=0.9");
    assert_eq!(language_at(&mut swede, "/login").await, "en");
    swede
        .cookies
        .push(("sojourn-language".into(), "<b>".into()));
    assert_eq!(language_at(&mut swede, "/login").await, "en");
}

#[tokio::test]
async fn console_and_api_stay_english() {
    let (node, _) = site(&[]).await;
    node.done(&["user", "admin", ADA]).await;
    let mut ada = node.visitor().speaking("de");
    let refused = body(ada.sign_in(ADA, "wrong horse battery").await).await;
    assert_eq!(refused["detail"], words("en", "error-invalid-credentials"));
    sign_in(&mut ada, ADA).await;
    choose(&mut ada, "de").await;
    let (_, page) = ada.page("/admin/invite").await;
    assert_eq!(language_of(&page), "en");
    assert!(!page.contains("action=\"/language\""));
    assert_eq!(language_at(&mut ada, "/admin/nothing").await, "en");
    let fields = [("email", "nobody")];
    let refused = ada.form("/admin/invite", &fields).await;
    let page = refused.text().await.expect("read the page");
    assert!(page.contains(&words("en", "refusal-email-at")), "{page}");
}

#[tokio::test]
async fn account_choice_wins_in_every_browser() {
    let (node, _) = site(&[]).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut own = node.visitor().speaking("en");
    sign_in(&mut own, ADA).await;
    choose(&mut own, "pl").await;

    let mut shared = node.visitor().speaking("tr");
    choose(&mut shared, "ja").await;
    app.authorize(&mut shared, &[("ui_locales", "fr")]).await;
    assert_eq!(node.account(ADA).await["language"], "pl");
    for path in ["/account", "/nothing", "/admin"] {
        assert_eq!(language_at(&mut shared, path).await, "pl", "{path}");
    }

    choose(&mut own, "").await;
    assert_eq!(language_at(&mut own, "/account").await, "en");
    assert_eq!(language_at(&mut shared, "/account").await, "ja");
    assert_eq!(node.account(ADA).await["language"], "en");
}

#[tokio::test]
async fn only_first_sign_in_guesses_the_language() {
    let (node, _) = site(&[]).await;
    for (header, stored) in [
        ("sv", None),
        ("en-XA", None),
        ("ar-XB", None),
        ("de-CH", Some("de")),
        ("fr", Some("de")),
    ] {
        sign_in(&mut node.visitor().speaking(header), ADA).await;
        assert_eq!(
            node.account(ADA).await["language"].as_str(),
            stored,
            "{header}"
        );
    }
    // a guess applies to pages only if the browser names no offered language
    for (header, shown) in [("fr", "fr"), ("sv", "de")] {
        let mut browser = node.visitor().speaking(header);
        sign_in(&mut browser, ADA).await;
        assert_eq!(language_at(&mut browser, "/account").await, shown);
    }
}

#[tokio::test]
async fn others_cannot_choose_language_of_an_account() {
    let (node, _) = site(&[]).await;
    node.add_account(super::BOB).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut shared = node.visitor().speaking("fr");
    sign_in(&mut shared, super::BOB).await;
    choose(&mut shared, "ar").await;
    shared.form("/logout", &[]).await;
    shared.get(&app.request_path(&[("ui_locales", "ja")])).await;
    sign_in(&mut shared, ADA).await;
    assert_eq!(node.account(ADA).await["language"], "fr");
}

#[tokio::test]
async fn app_language_lasts_for_its_sign_in() {
    let (node, _) = site(&[]).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor().speaking("it");
    for (ui_locales, shown) in [
        ("en-XA", "en"),
        ("ar-XB", "ar"),
        ("", "it"),
        ("sv fr-CA de", "fr"),
    ] {
        let response = ada
            .get(&app.request_path(&[("ui_locales", ui_locales)]))
            .await;
        assert_eq!(language_at(&mut ada, location(&response)).await, shown);
        assert_eq!(language_at(&mut ada, "/recover").await, shown);
    }
    let mut chooser = ada.clone();
    choose(&mut chooser, "nl").await;
    assert_eq!(language_at(&mut chooser, "/login").await, "nl");

    let request = app.request_path(&[("ui_locales", "fr"), ("prompt", "consent")]);
    let response = ada.get(&request).await;
    let (_, next) = location(&response).split_once('?').expect("find the query");
    let next = &crate::fixtures::openid::server::parse_fields(next)["next"];
    sign_in(&mut ada, ADA).await;
    assert_eq!(language_at(&mut ada, next).await, "fr");
    let response = ada.get(next).await;
    follow(&mut ada, response).await.code();
    assert_eq!(language_at(&mut ada, "/account").await, "it");
}

#[tokio::test]
async fn apps_get_locale_with_the_profile() {
    let (node, _) = site(&[]).await;
    let app = TestApp::add(&node, "wiki").await;
    let mut ada = node.visitor().speaking("pt");
    for (scope, locale) in [("openid profile", "pt-BR".into()), ("openid", Value::Null)] {
        let arrival = app.authorize(&mut ada, &[("scope", scope)]).await;
        let tokens = body(app.redeem(arrival.code(), &[]).await).await;
        assert_eq!(app.verify(&tokens["id_token"]).await.0["locale"], locale);
        assert_eq!(body(app.userinfo(&tokens).await).await["locale"], locale);
    }
    let discovery = body(ada.get("/.well-known/openid-configuration").await).await;
    assert_eq!(discovery["ui_locales_supported"], Value::from(Locale::TAGS));
}

#[tokio::test]
async fn arabic_pages_isolate_email_addresses() {
    let (node, _) = site(&[]).await;
    let mut ada = node.visitor().speaking("ar");
    sign_in(&mut ada, ADA).await;
    for path in ["/home", "/logout"] {
        let (_, page) = ada.page(path).await;
        let isolated = page.matches(&format!("<bdi>{ADA}</bdi>")).count();
        assert!(
            isolated > 0 && isolated == page.matches(ADA).count(),
            "{page}"
        );
    }
}
