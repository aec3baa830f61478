//! Browser: the pages in a real Chromium, with and without JavaScript.

pub mod factor_ways;
mod mail_ways;
mod reloads;
mod step_up;

use std::collections::HashSet;

use reqwest::{Method, StatusCode};
use serde_json::json;

use crate::fixtures::chromium::{BrowserWindow, Chromium, JavaScript};
use crate::fixtures::page_check::{SUBMIT, assert_page_fits};
use crate::harness::{PASSWORD, TestNode};

const ADA: &str = "ada@example.com";
/// The codes of these keys (WebDriver, section 17.4.2).
const TAB: char = '\u{e004}';
const ENTER: char = '\u{e007}';

async fn sign_up(browser: &BrowserWindow, first_name: &str) {
    browser.open("/signup").await;
    browser.fill("#signup-first_name", first_name).await;
    browser.fill("#signup-last_name", "Stout").await;
    browser.fill("#signup-email", ADA).await;
    browser.fill("#signup-password", PASSWORD).await;
    browser.press(SUBMIT).await;
}

/// Fills in and submits the sign-in form of the current page.
async fn sign_in(browser: &BrowserWindow, password: &str) {
    browser.fill("#signin-email", ADA).await;
    browser.fill("#signin-password", password).await;
    browser.press(SUBMIT).await;
}

/// Signs up, orders beers, signs out and in again, and ends the session of a second browser.
async fn use_all_pages(chromium: &Chromium, scripts: JavaScript) {
    let node = TestNode::start().await;
    let ada = chromium.browser(&node, scripts).await;
    ada.open_page("<title>off</title><script>document.title='on'</script>")
        .await;
    assert_eq!(ada.title().await == "on", scripts == JavaScript::On);

    ada.open("/").await;
    assert_eq!(
        (ada.text("#signed-in-as").await, ada.text("#beers").await),
        ("Nobody".into(), "0".into())
    );
    assert!(
        ada.cookies().await.is_empty(),
        "viewing a page creates no session"
    );
    sign_up(&ada, "Ada").await;
    assert_eq!(
        (ada.path().await, ada.text("h1").await),
        ("/home".into(), "Welcome, Ada".into())
    );
    assert_eq!(ada.text("#email").await, ADA);
    order_beers(&ada).await;

    ada.open("/home").await;
    ada.press("#sign-out").await;
    assert_eq!(
        (ada.path().await, ada.text("#signed-in-as").await),
        ("/".into(), "Nobody".into())
    );
    let left: Vec<String> = ada
        .cookies()
        .await
        .into_iter()
        .map(|(name, _)| name)
        .collect();
    assert_eq!(
        left,
        ["sojourn-device"],
        "signing out removes all cookies except the device cookie"
    );
    ada.back().await;
    assert_eq!(
        ada.path().await,
        "/login?next=%2Fhome",
        "the browser shows no cached page"
    );
    sign_in(&ada, PASSWORD).await;
    assert_eq!(
        (ada.path().await, ada.text("h1").await),
        ("/home".into(), "Welcome, Ada".into())
    );

    let other = chromium.browser(&node, scripts).await;
    other.open("/login").await;
    sign_in(&other, PASSWORD).await;
    assert_eq!(other.path().await, "/home");
    end_other_session(&ada, &other).await;
    ada.close().await;
    other.close().await;
}

async fn order_beers(browser: &BrowserWindow) {
    browser.open("/").await;
    assert_eq!(
        browser.text("#signed-in-as").await.lines().next(),
        Some("Ada Stout")
    );
    let session = browser.text("#session").await;
    for beers in 1..=6 {
        browser.press("#pour").await;
        assert_eq!(
            (browser.path().await, browser.text("#beers").await),
            ("/".into(), beers.to_string())
        );
        assert!(!browser.text("#beer").await.is_empty());
    }
    assert_eq!(browser.text("#session").await, session);
    let left: i64 = browser
        .text("#expires-in")
        .await
        .parse()
        .expect("parse the seconds");
    assert!((3_500..=3_600).contains(&left), "{left}");
}

/// Ends the session of `other` on the page with the sessions, in a window as narrow as a phone.
async fn end_other_session(ada: &BrowserWindow, other: &BrowserWindow) {
    ada.resize(390, 844).await;
    ada.press("nav a[href='/account']").await;
    ada.press("nav a[href='/account/sessions']").await;
    assert_eq!(ada.count("[data-handle]").await, 2);
    assert_eq!(ada.text("[data-handle].current .badge").await, "This one");
    ada.press("[data-handle]:not(.current) button").await;
    assert_eq!(ada.path().await, "/account/sessions?did=end");
    assert_eq!(ada.text("[role=status]").await, "The session was revoked.");
    assert_eq!(ada.count("[data-handle]").await, 1);
    assert_eq!(
        ada.count("#end-others").await,
        0,
        "there is no other session"
    );

    other.open("/home").await;
    assert_eq!(
        other.path().await,
        "/login?next=%2Fhome",
        "the other browser is signed out"
    );
    other.open("/").await;
    assert_eq!(other.text("#signed-in-as").await, "Nobody");
    ada.open("/home").await;
    assert_eq!(
        ada.text("h1").await,
        "Welcome, Ada",
        "this browser is still signed in"
    );
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn pages_work_with_javascript() {
    let chromium = Chromium::start().await;
    use_all_pages(&chromium, JavaScript::On).await;
}

#[tokio::test]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn pages_work_without_javascript() {
    let chromium = Chromium::start().await;
    use_all_pages(&chromium, JavaScript::Off).await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn account_page_changes_names_and_password() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let mut elsewhere = node.person(ADA).await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    ada.open("/account").await;
    sign_in(&ada, PASSWORD).await;
    assert_eq!(
        ada.path().await,
        "/account",
        "signing in leads back to the account page"
    );

    ada.fill("#profile-first_name", "Augusta").await;
    ada.press("form[action='/account/profile'] button").await;
    assert_eq!(ada.text("[role=status]").await, "Your name is saved.");
    assert_eq!(ada.value("#profile-first_name").await, "Augusta");

    ada.open("/account/security").await;
    let new = "another horse battery";
    change_password(&ada, "wrong horse battery", new).await;
    assert_eq!(
        ada.text("#password-current-error").await,
        "This is not your current password."
    );
    assert_eq!(
        ada.value("#password-new").await,
        "",
        "the page never repeats a password"
    );
    change_password(&ada, PASSWORD, "football").await;
    assert!(ada.text("#password-new-error").await.contains("too common"));
    assert!(elsewhere.is_signed_in().await);
    change_password(&ada, PASSWORD, new).await;
    assert!(
        ada.text("[role=status]")
            .await
            .starts_with("Your password has been changed")
    );
    assert!(
        !elsewhere.is_signed_in().await,
        "the other session has ended"
    );

    ada.press("#sign-out").await;
    ada.open("/login").await;
    sign_in(&ada, PASSWORD).await;
    assert_eq!(
        (ada.path().await, ada.text("[role=alert]").await),
        ("/login".into(), "Invalid credentials.".into())
    );
    assert_eq!(
        ada.value("#signin-email").await,
        ADA,
        "the form keeps the address"
    );
    sign_in(&ada, new).await;
    assert_eq!(ada.text("h1").await, "Welcome, Augusta");
    ada.close().await;
}

async fn change_password(browser: &BrowserWindow, current: &str, new: &str) {
    browser.fill("#password-current", current).await;
    browser.fill("#password-new", new).await;
    browser
        .press("form[action='/account/password'] button[type=submit]")
        .await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn double_click_sends_a_form_once() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    ada.open("/").await;
    // counts what the script of the page lets through, and keeps the page open
    let sent = ada.run(
        "let sent = 0;
        addEventListener('submit', event => { sent += !event.defaultPrevented; event.preventDefault(); });
        const button = document.querySelector('#pour');
        button.click();
        button.click();
        const busy = button.ariaBusy;
        dispatchEvent(new PageTransitionEvent('pageshow', {persisted: true}));
        const afterBack = button.ariaBusy;
        const sentBeforeBack = sent;
        button.click();
        return {sentBeforeBack, busy, afterBack, sent};",
    );
    let expected = json!({"sentBeforeBack": 1, "busy": "true", "afterBack": null, "sent": 2});
    assert_eq!(sent.await, expected);
    ada.open("/").await;
    ada.press("#pour").await;
    assert_eq!(ada.text("#beers").await, "1");
    ada.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn eye_shows_password_and_menu_closes() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    ada.open("/login").await;
    for shown in [1, 0] {
        ada.tick(".peek").await;
        assert_eq!(ada.count("#signin-password[type=text]").await, shown);
        assert_eq!(ada.count(".peek[aria-pressed=true]").await, shown);
    }
    sign_up(&ada, "Ada").await;
    ada.tick("#person").await;
    assert_eq!(ada.text("#sign-out").await, "Sign out");
    ada.tick(".maker").await;
    assert_eq!(ada.count(".person[open]").await, 0);
    ada.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn next_leads_back_but_never_to_other_sites() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    node.visitor().sign_up(ADA).await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    ada.open("/account?did=names").await;
    assert_eq!(ada.path().await, "/login?next=%2Faccount");
    ada.press("main .aside a").await;
    assert_eq!(
        ada.path().await,
        "/signup?next=%2Faccount",
        "the link to sign-up keeps the target"
    );
    ada.press("main .aside a").await;
    ada.type_keys(&format!("{ADA}{TAB}{PASSWORD}{ENTER}")).await;
    assert_eq!(ada.path().await, "/account");
    ada.press("#sign-out").await;

    ada.open("/login?next=https%3A%2F%2Fevil.example%2F").await;
    ada.tick("#signin-remember").await;
    sign_in(&ada, PASSWORD).await;
    assert_eq!(ada.path().await, "/home");
    ada.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn idle_session_expires_in_browser() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    sign_up(&ada, "Ada").await;
    node.pass(2 * 3_600);
    ada.open("/home").await;
    assert_eq!(ada.path().await, "/login?next=%2Fhome");
    ada.close().await;
}

#[tokio::test]
#[ignore = "is slow and needs Chromium (tests/all)"]
async fn pages_fit_every_window_width() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let anonymous = chromium.browser(&node, JavaScript::On).await;
    let member = chromium.browser(&node, JavaScript::On).await;
    // the widest letter, as often as a name may have it, without a place to break the line
    sign_up(&member, &"W".repeat(100)).await;
    let mut client = node.visitor();
    client.cookies = member.cookies().await;
    let data = json!({"beer": "W".repeat(200), "beers": u32::MAX});
    let password = node.app("bar", "sess:").await;
    let update = client
        .request(Method::PATCH, "/api/v1/session")
        .basic_auth("bar", Some(password))
        .json(&data);
    assert_eq!(client.send(update).await.status(), StatusCode::OK);
    let agents = [
        "Mozilla/5.0 (Linux; Android 14) SamsungBrowser/25.0",
        "curl/8.5.0",
        "x",
    ];
    for agent in agents {
        let mut visitor = node.visitor();
        let request = visitor
            .request(Method::POST, "/login")
            .header("user-agent", agent);
        let response = visitor
            .send(request.form(&[("email", ADA), ("password", PASSWORD)]))
            .await;
        assert_eq!(response.status(), StatusCode::SEE_OTHER);
    }
    let link = node.first_admin_path();
    let public = [
        "/",
        "/login?failed",
        "/signup",
        "/nothing",
        "/link/nothing",
        link.as_str(),
    ];
    let own = [
        "/",
        "/home",
        "/account?did=names",
        "/account/security",
        "/account/sessions",
        "/account/tokens",
    ];
    let own = [
        &own[..],
        &[
            "/account/security/app",
            "/account/security/passkey",
            "/account/confirm",
        ],
    ]
    .concat();
    for (width, height) in [(320, 640), (390, 844), (720, 900), (1_280, 800)] {
        for (browser, paths) in [(&anonymous, &public[..]), (&member, &own[..])] {
            browser.resize(width, height).await;
            for path in paths {
                browser.open(path).await;
                assert_page_fits(browser, path, width).await;
            }
        }
    }
    anonymous.close().await;
    member.close().await;
}

#[tokio::test]
#[ignore = "needs Chromium (.ci/run)"]
async fn browser_enforces_content_security_policy() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    let browser = chromium.browser(&node, JavaScript::On).await;
    let violations = [
        "document.body.insertAdjacentHTML('beforeend', '<p style=\"color: red\">inline</p>')",
        "const it = document.createElement('script'); \
         it.textContent = 'document.title = \"ran\"'; document.body.append(it)",
        "const it = new Image(); it.src = 'https://elsewhere.example/x.png'; document.body.append(it)",
    ];
    let mut seen = HashSet::new();
    for violation in violations {
        browser.open("/").await;
        assert_eq!(
            browser.complaints().await,
            [""; 0],
            "the page itself violates nothing"
        );
        browser.run(violation).await;
        let complaints = browser.complaints().await;
        assert!(
            complaints
                .iter()
                .any(|it| it.contains("Content Security Policy")),
            "{violation}: {complaints:?}"
        );
        assert_eq!(browser.title().await, "Craft Beer · Sojourn");
        seen.extend(complaints);
    }
    assert!(
        seen.len() >= violations.len(),
        "each violation has its own message: {seen:?}"
    );
    browser.close().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "needs Chromium (.ci/run)"]
async fn fragment_survives_the_sign_in() {
    let chromium = Chromium::start().await;
    let node = TestNode::start().await;
    node.person(ADA).await;
    let ada = chromium.browser(&node, JavaScript::On).await;
    ada.open("/account#/board?tab=2").await;
    sign_in(&ada, PASSWORD).await;
    assert_eq!(ada.path().await, "/account#/board?tab=2");
    ada.close().await;
}
