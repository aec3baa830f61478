//! Forms: what all forms of signed-in users share. `old_tabs` sends them from the page of another
//! account, and `secrets` loads their results again.

mod old_tabs;
mod secrets;

use reqwest::Response;

use crate::fixtures::openid::client::hidden_fields;
use crate::harness::{TestBrowser, TestNode};

const ADA: &str = "ada@example.com";
const ROOT: &str = "root@example.com";

/// A form of a page, with its hidden fields and what was entered.
struct FilledForm {
    action: &'static str,
    fields: Vec<(String, String)>,
}

impl FilledForm {
    /// The form with this action on the page at `path`.
    async fn open(browser: &mut TestBrowser, path: &str, action: &'static str) -> Self {
        Self::find(&browser.page(path).await.1, action)
    }

    fn find(page: &str, action: &'static str) -> Self {
        let hidden = hidden_fields(&page.replace("&#x2f;", "/"), action);
        Self {
            action,
            fields: hidden.into_iter().collect(),
        }
    }

    fn with(mut self, name: &str, value: &str) -> Self {
        self.fields.push((name.to_owned(), value.to_owned()));
        self
    }

    async fn send(&self, browser: &mut TestBrowser) -> Response {
        let fields: Vec<(&str, &str)> = self
            .fields
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()))
            .collect();
        browser.form(self.action, &fields).await
    }
}

async fn admin(node: &TestNode) -> TestBrowser {
    node.add_account(ROOT).await;
    node.done(&["user", "admin", ROOT]).await;
    node.person_again(ROOT).await
}

#[track_caller]
fn location(response: &Response) -> String {
    assert_eq!(response.status(), 303);
    let location = response.headers()["location"].to_str();
    location.expect("read the location").to_owned()
}

async fn text(response: Response) -> String {
    response.text().await.expect("read the page")
}
