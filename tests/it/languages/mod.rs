//! Languages: which one pages, emails and apps get, and what operators can change about that.
//!
//! `choice` has the order in which account, cookie, app and browser decide, and `switch` the form on
//! each page. `emails` follows the language of an account. `settings` limits the languages and
//! replaces texts. `wording` has what differs between languages besides their words. `phone` uses the
//! pages in Chromium.

mod choice;
mod emails;
mod phone;
mod settings;
mod switch;
mod wording;

use reqwest::Response;
use reqwest::header::LOCATION;

use crate::harness::{PASSWORD, TestBrowser, TestMailbox, TestNode};

const ADA: &str = "ada@example.com";
const BOB: &str = "bob@example.com";
const PUBLIC_URL: &str = "http://localhost:3000";

/// A node that sends email, with an approved account for Ada.
async fn site(settings: &[(&'static str, &str)]) -> (TestNode, TestMailbox) {
    let mailbox = TestMailbox::start().await;
    let own = [
        ("public_url", PUBLIC_URL),
        ("mail.smtp", mailbox.url.as_str()),
        ("mail.from", "id@example.com"),
    ];
    let node = TestNode::with(&[&own[..], settings].concat()).await;
    node.add_account(ADA).await;
    (node, mailbox)
}

/// The first line of a built-in text, for a site called Sojourn. So tests do not depend on the
/// words of a translation.
fn words(tag: &str, id: &str) -> String {
    let path = format!("{}/templates/texts/{tag}.ftl", env!("CARGO_MANIFEST_DIR"));
    let file = std::fs::read_to_string(path).expect("read the texts");
    let start = format!("{id} = ");
    let line = file.lines().find_map(|line| line.strip_prefix(&start));
    line.expect("find the text").replace("{ $name }", "Sojourn")
}

/// The attribute `lang` of a page.
fn language_of(html: &str) -> &str {
    let (_, rest) = html.split_once("<html lang=\"").expect(html);
    rest.split('"').next().unwrap_or_default()
}

async fn language_at(browser: &mut TestBrowser, path: &str) -> String {
    language_of(&browser.page(path).await.1).to_owned()
}

fn location(response: &Response) -> &str {
    let location = response.headers().get(LOCATION).expect("find a redirect");
    location.to_str().expect("read the location")
}

async fn sign_in(browser: &mut TestBrowser, email: &str) {
    let fields = [("email", email), ("password", PASSWORD)];
    assert_eq!(browser.form("/login", &fields).await.status(), 303);
}

/// Uses the switch. An empty tag withdraws the choice.
async fn choose(browser: &mut TestBrowser, tag: &str) {
    let response = browser.form("/language", &[("language", tag)]).await;
    assert_eq!(response.status(), 303);
}
