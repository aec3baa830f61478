//! Agents: an AI agent registers, a user allows it one service, and forward auth accepts its token.
//!
//! `authorization` has the way to a token, `documents` the agents that a URL names, `tokens` what a
//! token opens, and `control` revocation and settings. `process::proxies::agents` runs real clients.

mod authorization;
mod control;
pub mod documents;
mod tokens;

use reqwest::{Method, RequestBuilder, Response, StatusCode, Url};
use serde_json::{Value, json};

use crate::fixtures::agents::answer;
use crate::fixtures::openid::client::{CHALLENGE, VERIFIER};
use crate::harness::{TestBrowser, TestNode, body};

const ADA: &str = "ada@example.com";
const RESOURCE: &str = "http://tools.example.com/mcp";
const MCP: &str = "tools.example.com/mcp";
const LOOPBACK: &str = "http://127.0.0.1:4711/callback";
const HOSTED: &str = "https://agent.example/callback";
const SETTINGS: [(&str, &str); 3] = [
    ("public_url", "http://localhost:3000"),
    ("web.trusted_proxies", "127.0.0.0/8"),
    ("agents.callbacks", HOSTED),
];
const RULES: &str = r#"
access = [
    { host = "tools.example.com", groups = ["staff"], sign = true },
    { host = "tools.example.com", path = "/mcp", groups = ["staff"], agents = true, keys = true },
    { host = "tools.example.com", path = "/mcp/admin", groups = ["admins"], agents = true },
    { host = "tools.example.com", path = "/mcp/people", groups = ["staff"] },
    { host = "tools.example.com", path = "/open", public = true },
    { host = "tools.example.com", path = "/other", agents = true },
    { host = "tools.example.com", path = "/vault", factor = 2, agents = true },
    { host = "tools.example.com", path = "/pay", max_age = "15m", agents = true },
    { host = "tools.example.com", path = "/office", networks = ["10.0.0.0/8"], agents = true },
    { host = "files.example.com", agents = true },
    { host = "www.example.com", public = true },
]
"#;

/// A node, and the browser of Ada, who is in the group `staff`.
async fn site() -> (TestNode, TestBrowser) {
    site_with(&[]).await
}

async fn site_with(settings: &[(&'static str, &str)]) -> (TestNode, TestBrowser) {
    let node = TestNode::with_file(RULES, &[&SETTINGS[..], settings].concat()).await;
    node.add_account(ADA).await;
    node.done(&["user", "groups", ADA, "staff"]).await;
    let ada = node.person_again(ADA).await;
    (node, ada)
}

#[derive(Clone)]
struct TestAgent {
    http: TestBrowser,
    id: String,
    callback: String,
    resource: String,
}

impl TestAgent {
    fn with_id(node: &TestNode, id: &str, callback: &str) -> Self {
        Self {
            http: node.visitor(),
            id: id.to_owned(),
            callback: callback.to_owned(),
            resource: RESOURCE.to_owned(),
        }
    }

    async fn register(node: &TestNode, callback: &str) -> Self {
        let request = json!({"client_name": "Helper <b>", "redirect_uris": [callback]});
        let response = node.visitor().post("/oauth/register", &request).await;
        assert_eq!(response.status(), StatusCode::CREATED);
        Self::with_id(node, text(&body(response).await["client_id"]), callback)
    }

    fn at(&self, resource: &str) -> Self {
        Self {
            resource: resource.to_owned(),
            ..self.clone()
        }
    }

    /// The path of its authorization request, in which `changes` replace or add parameters.
    fn path(&self, changes: &[(&str, &str)]) -> String {
        let mut fields = vec![
            ("client_id", self.id.as_str()),
            ("redirect_uri", &self.callback),
            ("resource", &self.resource),
            ("response_type", "code"),
            ("state", "xyz"),
        ];
        fields.extend(CHALLENGE);
        fields.retain(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
        fields.extend(changes);
        let url = Url::parse_with_params("http://localhost/oauth/authorize", fields);
        let url = url.expect("build the URL").to_string();
        url.replacen("http://localhost", "", 1)
    }

    async fn ask_for_code(&self, user: &mut TestBrowser) -> String {
        let url = answer(user, &self.path(&[]), "allow").await;
        parameter(&url, "code").expect("find the code")
    }

    async fn post_token(&self, fields: &[(&str, &str)]) -> (StatusCode, Value) {
        let fields = [&[("client_id", self.id.as_str())], fields].concat();
        let response = self.http.clone().form("/oauth/token", &fields).await;
        (response.status(), body(response).await)
    }

    async fn redeem(&self, code: &str) -> (StatusCode, Value) {
        self.post_token(&[
            ("grant_type", "authorization_code"),
            ("code", code),
            ("code_verifier", VERIFIER),
            ("redirect_uri", &self.callback),
            ("resource", &self.resource),
        ])
        .await
    }

    async fn refresh(&self, tokens: &Value) -> (StatusCode, Value) {
        self.post_token(&[
            ("grant_type", "refresh_token"),
            ("refresh_token", text(&tokens["refresh_token"])),
            ("resource", &self.resource),
            ("scope", "tools openid"),
        ])
        .await
    }

    /// Lets the user allow it, and returns its tokens.
    async fn connect(&self, user: &mut TestBrowser) -> Value {
        let (status, tokens) = self.redeem(&self.ask_for_code(user).await).await;
        assert_eq!(status, StatusCode::OK, "{tokens}");
        tokens
    }
}

/// Registers an agent, and lets the user allow it a resource. Returns its access token.
pub async fn connect_agent(node: &TestNode, user: &mut TestBrowser, resource: &str) -> String {
    let agent = TestAgent::register(node, LOOPBACK).await.at(resource);
    text(&agent.connect(user).await["access_token"]).to_owned()
}

fn parameter(url: &str, name: &str) -> Option<String> {
    let url = Url::parse(url).expect("parse the URL");
    let found = url.query_pairs().find(|(key, _)| key == name);
    found.map(|(_, value)| value.into_owned())
}

fn text(value: &Value) -> &str {
    value.as_str().expect("read a text")
}

/// What a proxy asks about a `POST` to a host and path.
fn check(node: &TestNode, place: &str) -> RequestBuilder {
    let (host, uri) = place.split_at(place.find('/').expect("find the path"));
    node.visitor()
        .request(Method::GET, "/api/authz/forward-auth?authorization=copy")
        .header("x-forwarded-method", "POST")
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", uri)
}

async fn send(request: RequestBuilder) -> Response {
    request.send().await.expect("send the request")
}

async fn status_with(node: &TestNode, tokens: &Value, place: &str) -> u16 {
    let request = check(node, place).bearer_auth(text(&tokens["access_token"]));
    send(request).await.status().as_u16()
}
