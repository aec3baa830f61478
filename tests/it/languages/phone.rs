//! Phone: people sign up, add a passkey and recover their account in Chromium, at 390 px.
//!
//! axe-core checks each page, and nothing may be wider than the window. `TEST_LANGUAGES=fr,pl` runs
//! other languages, and `TEST_SCREENSHOTS=DIRECTORY` saves the pages.

use serde_json::json;

use super::{site, words};
use crate::fixtures::chromium::{Chromium, JavaScript};
use crate::fixtures::page_check::{PageCheck, SUBMIT, clear_cookies, connect_phone, open_phone};
use crate::harness::{PASSWORD, ReceivedMail, TestFront, TestMailbox};

/// Without isolation, Arabic would put its digit at the other end.
const EMAIL: &str = "3-ada@example.com";

/// A person whose browser asks for one language.
struct Person<'a> {
    pages: PageCheck,
    mailbox: &'a TestMailbox,
    tag: &'a str,
}

impl Person<'_> {
    async fn check(&mut self, name: &str) {
        let shown = self
            .pages
            .window
            .run("return document.documentElement.lang")
            .await;
        assert_eq!(shown, self.tag, "{name}");
        self.pages
            .check_on_phone(&format!("{}-{name}", self.tag))
            .await;
    }

    /// Asks for an email on the page behind this link, and enters its code.
    async fn ask_and_enter_code(&mut self, page: &str, subject_id: &str) {
        self.pages
            .window
            .press(&format!("main a[href^='/{page}']"))
            .await;
        self.check(page).await;
        self.pages.window.fill("#mail-email", EMAIL).await;
        self.pages.window.press(SUBMIT).await;
        self.check(&format!("{page}-code")).await;
        let text = self.receive(subject_id).await.text;
        let label = words(self.tag, "mail-code-line").replace("{ $code }", "");
        let mut codes = text.lines().filter_map(|line| line.strip_prefix(&label));
        self.pages
            .window
            .fill("#mail-code", codes.next().expect(&text))
            .await;
        self.pages.window.press(SUBMIT).await;
        self.check(&format!("{page}-form")).await;
    }

    async fn receive(&self, subject_id: &str) -> ReceivedMail {
        let mut subject = words(self.tag, subject_id);
        if self.tag == "ar" {
            subject = subject.replace("Sojourn", "\u{2068}Sojourn\u{2069}");
        }
        self.mailbox.receive(EMAIL, &subject).await
    }

    async fn sign_up(&mut self) {
        self.pages.window.open("/login").await;
        self.check("login").await;
        self.ask_and_enter_code("signup", "mail-sign-up-subject")
            .await;
        self.pages.window.fill("#account-first_name", "Ada").await;
        self.pages.window.fill("#account-password", PASSWORD).await;
        self.pages.window.press(SUBMIT).await;
        for (name, path) in [
            ("account", "/account"),
            ("sessions", "/account/sessions"),
            ("tokens", "/account/tokens"),
        ] {
            self.pages.window.open(path).await;
            self.check(name).await;
        }
        let script = "return new Set([...document.querySelectorAll('.tabs a')].map(it => it.offsetTop)).size";
        let lines = self.pages.window.run(script).await;
        assert_eq!(lines, 1, "the tabs wrap in {}", self.tag);
    }

    async fn add_passkey(&mut self) {
        self.pages.window.open("/account/security/passkey").await;
        self.check("passkey").await;
        self.pages.window.press("form[data-passkey] button").await;
        self.check("recovery-codes").await;
        self.pages.window.press("#continue").await;
        self.check("security").await;
        assert_eq!(self.pages.window.count("form[action$='/remove']").await, 1);
        self.receive("mail-factor-added-subject").await;
    }

    async fn recover(&mut self) {
        clear_cookies(&self.pages.window).await;
        self.pages.window.open("/login?next=/account").await;
        self.ask_and_enter_code("recover", "mail-recover-subject")
            .await;
        self.pages
            .window
            .fill("#recover-password", "another horse battery")
            .await;
        self.pages.window.press(SUBMIT).await;
        self.receive("mail-password-changed-subject").await;
        assert_eq!(self.pages.window.path().await, "/account");
        self.pages.window.open("/home").await;
        assert_eq!(self.pages.window.text("#email").await, EMAIL);
        self.pages.window.tick("#language").await;
        self.check("switch").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and real clients (tests/all)"]
async fn people_use_phones_in_their_languages() {
    let chromium = Chromium::start().await;
    let front = TestFront::start().await;
    let tags = std::env::var("TEST_LANGUAGES").unwrap_or_else(|_| "de,ar,ja".into());
    for tag in tags.split(',') {
        let (node, mailbox) =
            site(&[("public_url", &front.url), ("users.auto_approve", "true")]).await;
        front.set_nodes([node.url.as_str()].into_iter());
        let window = open_phone(&chromium, &front.url).await;
        let agent = window.run("return navigator.userAgent").await;
        let language = json!({"userAgent": agent, "acceptLanguage": tag});
        window
            .call_devtools("Emulation.setUserAgentOverride", language)
            .await;
        connect_phone(&window).await;
        let mut person = Person {
            pages: PageCheck::in_window(window, front.url.clone()),
            mailbox: &mailbox,
            tag,
        };
        person.sign_up().await;
        person.add_passkey().await;
        person.recover().await;
        person.pages.finish().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium (.ci/run)"]
async fn language_switch_works_without_scripts() {
    let chromium = Chromium::start().await;
    let front = TestFront::start().await;
    let (node, _) = site(&[("public_url", &front.url)]).await;
    front.set_nodes([node.url.as_str()].into_iter());
    let window = chromium.browser_at(&front.url, JavaScript::Off).await;
    window.open("/login?next=%2Faccount").await;
    window.tick("#language").await;
    window.press("button[value=fr]").await;
    assert_eq!(window.path().await, "/login?next=%2Faccount");
    assert_eq!(window.text("h1").await, words("fr", "signin-title"));

    window.fill("#signin-email", super::ADA).await;
    window.fill("#signin-password", PASSWORD).await;
    window.press(SUBMIT).await;
    node.pass(11 * 60);
    window.tick(".ask > summary").await;
    window.press("form[action='/account/delete'] button").await;
    window.tick("#language").await;
    window.press("button[value=nl]").await;
    assert_eq!(
        window.text("h1").await,
        words("nl", "confirm-to-delete-account")
    );
    window.close().await;
}
