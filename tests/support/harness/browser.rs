//! Test browser: an HTTP client that keeps cookies like a browser and follows no redirects.

use std::net::IpAddr;

use reqwest::header::{ACCEPT, ACCEPT_LANGUAGE, COOKIE, HeaderMap, SET_COOKIE};
use reqwest::{Method, RequestBuilder, Response, StatusCode};
use serde_json::{Value, json};

use super::{PASSWORD, TestNode};

/// A browser at one address of a cluster. A clone has its own cookies from then on.
#[derive(Clone)]
pub struct TestBrowser {
    http: reqwest::Client,
    url: String,
    /// The value of `Accept-Language`, if it sends one.
    language: Option<&'static str>,
    /// Name and value, as received.
    pub cookies: Vec<(String, String)>,
}

impl TestBrowser {
    /// A browser without cookies at this URL.
    pub fn at(url: &str) -> Self {
        let builder = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
        Self {
            http: builder.build().expect("build the HTTP client"),
            url: url.to_owned(),
            language: None,
            cookies: Vec::new(),
        }
    }

    /// Asks for pages in these languages from now on, as a person's browser does.
    pub fn speaking(mut self, accept_language: &'static str) -> Self {
        self.language = Some(accept_language);
        self
    }

    /// Connects from this local address from now on.
    pub fn from(mut self, address: impl Into<IpAddr>) -> Self {
        let builder = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
        self.http = builder
            .local_address(address.into())
            .build()
            .expect("build the HTTP client");
        self
    }

    /// A copy with the same cookies that talks to another node, or to a node after its restart.
    pub fn moved_to(&self, node: &TestNode) -> Self {
        self.at_url(&node.url)
    }

    /// A copy with the same cookies that talks to this URL.
    pub fn at_url(&self, url: &str) -> Self {
        Self {
            url: url.to_owned(),
            ..self.clone()
        }
    }

    /// Drops the cookie that marks a recent write and makes a node confirm that it is current
    /// before it reads.
    pub fn a_while_later(mut self) -> Self {
        self.cookies
            .retain(|(name, _)| !name.contains("sojourn-fresh"));
        self
    }

    /// Builds a request with the cookies.
    pub fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let mut request = self.http.request(method, format!("{}{path}", self.url));
        if let Some(language) = self.language {
            request = request
                .header(ACCEPT_LANGUAGE, language)
                .header(ACCEPT, "text/html");
        }
        if self.cookies.is_empty() {
            request
        } else {
            request.header(COOKIE, self.cookie_header())
        }
    }

    /// The value of the `Cookie` header.
    pub fn cookie_header(&self) -> String {
        self.cookies
            .iter()
            .map(|(name, value)| format!("{name}={value}"))
            .collect::<Vec<_>>()
            .join("; ")
    }

    /// Sends a request and stores the cookies of the response.
    pub async fn send(&mut self, request: RequestBuilder) -> Response {
        let response = request.send().await.expect("send the request");
        self.keep(response.headers());
        response
    }

    /// Whether no cookie is left but the device cookie, which recognizes the browser at the next
    /// sign-in.
    pub fn is_signed_out(&self) -> bool {
        self.cookies
            .iter()
            .all(|(name, _)| name.ends_with("sojourn-device"))
    }

    /// Sends `GET`.
    pub async fn get(&mut self, path: &str) -> Response {
        let request = self.request(Method::GET, path);
        self.send(request).await
    }

    /// Sends `POST` with JSON.
    pub async fn post(&mut self, path: &str, body: &Value) -> Response {
        let request = self.request(Method::POST, path).json(body);
        self.send(request).await
    }

    /// Sends `POST` with a form.
    pub async fn form(&mut self, path: &str, fields: &[(&str, &str)]) -> Response {
        let request = self.request(Method::POST, path).form(fields);
        self.send(request).await
    }

    /// Sends `PATCH` to the session's data.
    pub async fn patch(&mut self, body: &Value) -> Response {
        let request = self.request(Method::PATCH, "/api/v1/session").json(body);
        self.send(request).await
    }

    /// Sends `DELETE`.
    pub async fn delete(&mut self, path: &str) -> Response {
        let request = self.request(Method::DELETE, path);
        self.send(request).await
    }

    /// Requests a page as a browser does; returns the status and the HTML.
    pub async fn page(&mut self, path: &str) -> (StatusCode, String) {
        let request = self.request(Method::GET, path).header(ACCEPT, "text/html");
        let response = self.send(request).await;
        (
            response.status(),
            response.text().await.expect("read the page"),
        )
    }

    /// The session as the API describes it; `None` without one.
    pub async fn session(&mut self) -> Option<Value> {
        let response = self.get("/api/v1/session").await;
        match response.status() {
            StatusCode::OK => Some(body(response).await),
            StatusCode::UNAUTHORIZED => None,
            other => panic!("/api/v1/session returned {other}"),
        }
    }

    /// The value of the session cookie, encoded as in the header.
    pub fn session_cookie(&self) -> &str {
        let cookie = self
            .cookies
            .iter()
            .find(|(name, _)| name.ends_with("sojourn"));
        &cookie.expect("find the session cookie").1
    }

    /// The session id in the session cookie.
    pub fn sid(&self) -> &str {
        let signed = self
            .session_cookie()
            .strip_prefix("s%3A")
            .expect("strip the prefix of a signed cookie");
        signed.split_once('.').expect("split off the signature").0
    }

    /// Signs up a new user with JSON.
    pub async fn sign_up(&mut self, email: &str) {
        let body = json!({"email": email, "password": PASSWORD, "first_name": "Ada", "last_name": "Stout"});
        let response = self.post("/api/v1/signup", &body).await;
        assert_eq!(response.status(), StatusCode::CREATED);
    }

    /// Signs in with JSON.
    pub async fn sign_in(&mut self, email: &str, password: &str) -> Response {
        self.post(
            "/api/v1/signin",
            &json!({"email": email, "password": password}),
        )
        .await
    }

    /// Whether the node accepts the session cookie.
    pub async fn is_signed_in(&mut self) -> bool {
        match self.get("/profile").await.status() {
            StatusCode::OK => true,
            StatusCode::UNAUTHORIZED => false,
            other => panic!("/profile returned {other}"),
        }
    }

    /// Stores the cookies of a response and removes those that have expired.
    pub fn keep(&mut self, headers: &HeaderMap) {
        for header in headers.get_all(SET_COOKIE) {
            let text = header.to_str().expect("read the cookie");
            let (pair, attributes) = text.split_once(';').unwrap_or((text, ""));
            let (name, value) = pair
                .split_once('=')
                .expect("split name and value of the cookie");
            self.cookies.retain(|(existing, _)| existing != name);
            if !attributes.contains("Max-Age=0") {
                self.cookies.push((name.to_owned(), value.to_owned()));
            }
        }
    }
}

/// Parses the body of a response as JSON.
pub async fn body(response: Response) -> Value {
    let text = response.text().await.expect("read the body");
    serde_json::from_str(&text)
        .unwrap_or_else(|error| panic!("the body is not JSON: {error}: {text}"))
}
