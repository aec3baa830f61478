//! Surfer: a browser that keeps cookies by host, and reaches services through a proxy that asks as
//! Caddy does.

use std::collections::HashMap;

use reqwest::{Method, StatusCode, Url};

use super::{caddy, location};
use crate::fixtures::openid::client::{hidden_fields, unescape};
use crate::harness::{PASSWORD, TestBrowser, TestNode};

pub const PUBLIC_URL: &str = "http://localhost:3000";
const REDIRECTS_MAX: usize = 12;

pub struct Surfer {
    /// The IP address that proxies report.
    pub address: &'static str,
    /// The cookies of each host.
    jars: HashMap<String, TestBrowser>,
    empty_jar: TestBrowser,
}

#[derive(Debug)]
pub struct Answer {
    pub url: Url,
    pub status: StatusCode,
    /// The email address that the service got, which is empty for a guest. `None` if the request
    /// reached no service.
    pub passed_as: Option<String>,
    pub page: String,
    location: String,
}

impl Surfer {
    pub fn new(node: &TestNode, address: &'static str) -> Self {
        Self {
            address,
            jars: HashMap::new(),
            empty_jar: node.visitor(),
        }
    }

    pub fn jar(&mut self, host: &str) -> &mut TestBrowser {
        let jar = self.jars.entry(host.to_owned());
        jar.or_insert_with(|| self.empty_jar.clone())
    }

    pub async fn open(&mut self, url: &str) -> Answer {
        self.follow(Method::GET, url, &[]).await
    }

    /// Sends a form that is on the page at the same URL.
    pub async fn post(&mut self, url: &str) -> Answer {
        self.follow(Method::POST, url, &[]).await
    }

    /// Fills in the sign-in form if the answer is that page.
    pub async fn sign_in_if_asked(&mut self, answer: Answer, email: &str) -> Answer {
        if !answer.page.contains("action=\"/login\"") {
            return answer;
        }
        let hidden = hidden_fields(&answer.page, "/login");
        let mut fields = vec![("email", email), ("password", PASSWORD)];
        fields.extend(hidden.iter().map(|(name, value)| (&**name, &**value)));
        let url = format!("{PUBLIC_URL}/login");
        self.follow(Method::POST, &url, &fields).await
    }

    /// Opens a page, and signs in if that is asked for.
    pub async fn open_as(&mut self, url: &str, email: &str) -> Answer {
        let answer = self.open(url).await;
        self.sign_in_if_asked(answer, email).await
    }

    async fn follow(&mut self, method: Method, url: &str, fields: &[(&str, &str)]) -> Answer {
        let url = Url::parse(url).expect("parse the URL");
        let mut answer = self.send(method, url, fields).await;
        for _ in 0..REDIRECTS_MAX {
            if !answer.status.is_redirection() {
                return answer;
            }
            let next = answer.url.join(&answer.location).expect("read the target");
            answer = self.send(Method::GET, next, &[]).await;
        }
        panic!("the redirects do not end: {answer:?}");
    }

    async fn send(&mut self, method: Method, url: Url, fields: &[(&str, &str)]) -> Answer {
        let address = self.address;
        let host = url.host_str().expect("read the host");
        let query = url.query().map(|query| format!("?{query}"));
        let uri = format!("{}{}", url.path(), query.unwrap_or_default());
        let is_service = host != "localhost";
        let jar = self.jar(host);
        let request = if is_service {
            let mut request = jar.request(Method::GET, "/api/authz/forward-auth");
            // like nginx, the proxy drops the dot at the end of a host
            for (name, value) in caddy(method.as_str(), host.trim_end_matches('.'), &uri) {
                let value = if value == "https" { "http" } else { value };
                request = request.header(name, value);
            }
            request.header("Referer", url.as_str())
        } else if method == Method::POST {
            jar.request(method, &uri).form(fields)
        } else {
            jar.request(method, &uri)
        };
        let request = request
            .header("Accept", "text/html")
            .header("X-Forwarded-For", address);
        let response = jar.send(request).await;
        let email = response.headers().get("remote-email");
        Answer {
            status: response.status(),
            passed_as: email.map(|it| it.to_str().expect("read the header").to_owned()),
            location: location(&response).to_owned(),
            page: response.text().await.expect("read the page"),
            url,
        }
    }
}

impl Answer {
    /// The button of a refusal, if it leads to a sign-in.
    pub fn sign_in_link(&self) -> Option<String> {
        let (_, rest) = self.page.split_once("<a class=\"button\" href=\"")?;
        let link = unescape(rest.split('"').next()?);
        let path = link.strip_prefix(PUBLIC_URL)?;
        (path.starts_with("/login") || path.starts_with("/enter")).then_some(link)
    }
}
