//! Machines: a service gets a token for one host, and passes where a rule names it.
//!
//! `tokens` has what a token opens and when it is revoked, and `settings` the commands, the console and the
//! audit log. `process::proxies::machines` runs real clients.

mod settings;
mod tokens;

use reqwest::{Method, Response, StatusCode};
use serde_json::{Value, json};

use crate::fixtures::openid::client::TestApp;
use crate::harness::{TestNode, body};

const API: &str = "api.example.com";
const SETTINGS: [(&str, &str); 2] = [
    ("public_url", "http://localhost:3000"),
    ("web.trusted_proxies", "127.0.0.0/8"),
];

/// An app with `--machine`.
pub struct Machine(pub TestApp);

impl Machine {
    pub async fn add(node: &TestNode, name: &str) -> Self {
        Self(TestApp::by_command(node, name, &["--machine"]).await)
    }

    /// Asks a node for a token. `fields` are those besides the grant type.
    pub async fn ask(&self, node: &TestNode, fields: &[(&str, &str)]) -> (StatusCode, Value) {
        let fields = [&[("grant_type", "client_credentials")], fields].concat();
        let response = self.0.at_url(&node.url).send("/oauth/token", &fields).await;
        (response.status(), body(response).await)
    }

    pub async fn token(&self, node: &TestNode, host: &str) -> String {
        let (_, answer) = self
            .ask(node, &[("resource", &format!("https://{host}"))])
            .await;
        let token = answer["access_token"].as_str();
        token
            .unwrap_or_else(|| panic!("no token: {answer}"))
            .to_owned()
    }

    /// Asks about a token in the name of the API.
    async fn introspect(&self, node: &TestNode, token: &str) -> Value {
        body(
            self.0
                .at_url(&node.url)
                .send("/oauth/introspect", &[("token", token), ("resource", API)])
                .await,
        )
        .await
    }
}

pub async fn run(node: &TestNode, command: &str) -> String {
    node.done(&Vec::from_iter(command.split(' '))).await
}

async fn refused(node: &TestNode, command: &str) -> String {
    node.refused(&Vec::from_iter(command.split(' '))).await
}

/// A node with the machine `billing`, which may call the API.
async fn site() -> (TestNode, Machine) {
    let node = TestNode::with(&SETTINGS).await;
    let billing = Machine::add(&node, "billing").await;
    run(
        &node,
        "settings allow api.example.com --groups staff --clients billing --sign",
    )
    .await;
    (node, billing)
}

/// What Caddy asks about a request with this token. `place` is a host and a path.
pub async fn check(node: &TestNode, token: &str, place: &str) -> Response {
    let (host, path) = place.split_once('/').unwrap_or((place, ""));
    let request = node
        .visitor()
        .request(Method::GET, "/api/authz/forward-auth?authorization=copy")
        .header("x-forwarded-method", "GET")
        .header("x-forwarded-host", host)
        .header("x-forwarded-uri", format!("/{path}"))
        .header("x-forwarded-for", "203.0.113.7");
    request
        .bearer_auth(token)
        .send()
        .await
        .expect("ask the node")
}

pub async fn status(node: &TestNode, token: &str, place: &str) -> u16 {
    check(node, token, place).await.status().as_u16()
}
