//! Shop: a node with an app, an identity provider and a mail server. Emails leave only when a test asks.

use reqwest::header::{LOCATION, REFRESH};
use reqwest::{Method, RequestBuilder, Response};
use serde_json::Value;
use sojourn_store::jobs::Job;

use super::{Caller, run};
use crate::fixtures::accounts::PUBLIC_URL;
use crate::fixtures::openid::provider::TestProvider;
use crate::harness::{PASSWORD, ReceivedMail, TestBrowser, TestMailbox, TestNode, tuning};

pub const ZOE: &str = "zoe@example.com";
/// Only compared, never opened.
pub const APP_URL: &str = "http://localhost:5173";
pub const CART: &str = "http://localhost:5173/cart";
pub const NEW_ACCOUNT: [(&str, &str); 2] = [("first_name", "Zoe"), ("password", PASSWORD)];

pub struct Shop {
    pub node: TestNode,
    pub backend: Caller,
    pub mailbox: TestMailbox,
    pub provider: TestProvider,
}

impl Shop {
    pub async fn open(settings: &[(&'static str, &str)]) -> Self {
        let mailbox = TestMailbox::start().await;
        let provider = TestProvider::start("7", ZOE).await;
        let mut tuning = tuning::usual();
        tuning.log.unscheduled_jobs.push(Job::Email);
        let usual = [
            ("public_url", PUBLIC_URL),
            ("mail.smtp", &mailbox.url),
            ("mail.from", "id@example.com"),
        ];
        let node = TestNode::tuned(tuning, &[&usual, settings].concat()).await;
        let file = node.write_file("provider.toml", provider.settings("oidc"));
        run(&node, &format!("settings apply {file} --yes")).await;
        let options =
            format!("--url {APP_URL} --title Brewery --users manage --user-groups pro --own-form");
        let backend = Caller::of_app(&node, "shop", &options).await;
        Self {
            node,
            backend,
            mailbox,
            provider,
        }
    }

    pub async fn receive(&self, to: &str, subject: &str) -> ReceivedMail {
        self.node.run_job(Job::Email).await;
        self.mailbox.receive(to, subject).await
    }

    /// A request from the shop's own form, for the visitor with this number.
    pub fn relay(&self, route: &str, visitor: u8, fields: &Value) -> RequestBuilder {
        let request = self
            .backend
            .request(Method::POST, &format!("/api/v1/{route}"));
        request
            .header("Sojourn-Client-Address", format!("203.0.113.{visitor}"))
            .json(fields)
    }
}

/// Follows redirects, and returns the first URL outside Sojourn.
pub async fn follow(browser: &mut TestBrowser, mut response: Response) -> String {
    for _ in 0..5 {
        let headers = response.headers();
        let target = headers.get(LOCATION).or(headers.get(REFRESH));
        let target = target.unwrap_or_else(|| panic!("no redirect: {response:?}"));
        let target = target
            .to_str()
            .expect("read the URL")
            .trim_start_matches("0;url=")
            .to_owned();
        if !target.starts_with('/') {
            return target;
        }
        response = browser.get(&target).await;
    }
    panic!("too many redirects");
}
