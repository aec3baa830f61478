//! WebDriver: the few commands of <https://www.w3.org/TR/webdriver2/> that the tests use.
//!
//! Each command is one HTTP request with JSON. Client libraries for it would add more than twenty
//! packages to the build of the tests.

use std::net::SocketAddr;

use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};
use tokio::runtime::Handle;

/// The member with the id of an element, as the standard names it.
const ELEMENT_ID: &str = "element-6066-11e4-a52e-4f735466cecf";

/// The error says why the driver has refused a command, or has not responded.
pub type DriverResult<T = Value> = Result<T, String>;

/// One browser. Dropping the session closes it in the background.
pub struct Session(Resource);

/// A session or an element. The URLs of its commands begin with its own.
pub struct Resource {
    http: Client,
    session_url: String,
    url: String,
}

impl Session {
    pub async fn start(driver: SocketAddr, capabilities: Value) -> DriverResult<Self> {
        let http = Client::builder().no_proxy().build();
        let http = http.expect("create an HTTP client");
        let sessions = format!("http://{driver}/session");
        let body = json!({"capabilities": {"alwaysMatch": capabilities}});
        let started = send(http.post(&sessions).json(&body)).await?;
        let id = started["sessionId"].as_str().expect("read the session id");
        let url = format!("{sessions}/{id}");
        Ok(Self(Resource {
            http,
            session_url: url.clone(),
            url,
        }))
    }

    /// The current page.
    pub fn page(&self) -> &Resource {
        &self.0
    }

    pub async fn close(self) -> DriverResult {
        send(self.0.http.delete(&self.0.url)).await
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        // after `close`, the driver ignores this
        if let Ok(runtime) = Handle::try_current() {
            runtime.spawn(send(self.0.http.delete(&self.0.url)));
        }
    }
}

impl Resource {
    /// Differs between any two elements, also of different pages.
    pub fn url(&self) -> &str {
        &self.url
    }

    pub async fn get(&self, command: &str) -> DriverResult {
        send(self.http.get(format!("{}/{command}", self.url))).await
    }

    /// A missing value is the empty string.
    pub async fn get_text(&self, command: &str) -> DriverResult<String> {
        match self.get(command).await? {
            Value::String(text) => Ok(text),
            Value::Null => Ok(String::new()),
            other => Err(format!("{command} is not a string: {other}")),
        }
    }

    pub async fn post(&self, command: &str, body: Value) -> DriverResult {
        let request = self.http.post(format!("{}/{command}", self.url));
        send(request.json(&body)).await
    }

    /// The first element that matches the CSS selector.
    pub async fn find(&self, css: &str) -> DriverResult<Self> {
        let found = self.post("element", locator("css selector", css)).await?;
        Ok(self.element(&found))
    }

    pub async fn find_by_xpath(&self, xpath: &str) -> DriverResult<Self> {
        let found = self.post("element", locator("xpath", xpath)).await?;
        Ok(self.element(&found))
    }

    pub async fn count(&self, css: &str) -> DriverResult<usize> {
        let found = self.post("elements", locator("css selector", css)).await?;
        Ok(found.as_array().expect("read the list of elements").len())
    }

    pub async fn focused_element(&self) -> DriverResult<Self> {
        Ok(self.element(&self.get("element/active").await?))
    }

    pub async fn click(&self) -> DriverResult {
        self.post("click", json!({})).await
    }

    pub async fn send_keys(&self, keys: &str) -> DriverResult {
        self.post("value", json!({"text": keys})).await
    }

    fn element(&self, found: &Value) -> Self {
        let id = found[ELEMENT_ID].as_str().expect("read the element id");
        Self {
            http: self.http.clone(),
            session_url: self.session_url.clone(),
            url: format!("{}/element/{id}", self.session_url),
        }
    }
}

fn locator(strategy: &str, selector: &str) -> Value {
    json!({"using": strategy, "value": selector})
}

async fn send(request: RequestBuilder) -> DriverResult {
    let response = request.send().await.map_err(|e| format!("{e:?}"))?;
    let is_success = response.status().is_success();
    let mut body: Value = response.json().await.map_err(|e| format!("{e:?}"))?;
    let value = body["value"].take();
    if is_success {
        Ok(value)
    } else {
        Err(format!("{}: {}", value["error"], value["message"]))
    }
}
