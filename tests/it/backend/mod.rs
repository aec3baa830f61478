//! Backend: an app manages accounts with its own secret.
//!
//! `table` tries every route with each kind of secret, and `accounts` follows accounts from creation to
//! deletion. `distance::lookups` asks a delayed node. `journeys`, `invitations` and `strangers` follow the
//! customers of a `shop`.

mod accounts;
mod invitations;
mod journeys;
mod shop;
mod strangers;
mod table;

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use crate::harness::{TestBrowser, TestNode};

const ROOT: &str = "root@example.com";
const ATTRIBUTES: &str = "[attributes.phone]\neditable = true\n[attributes.department]\n";
const SHOP: &str = "--url https://shop.example.com --users manage --user-groups pro";

enum Credential {
    None,
    Basic(String, String),
    Bearer(String),
}

/// A program that calls the API.
struct Caller {
    http: TestBrowser,
    credential: Credential,
}

impl Caller {
    fn new(node: &TestNode, credential: Credential) -> Self {
        Self {
            http: node.visitor(),
            credential,
        }
    }

    /// Adds an app with these options. A public one sends an empty secret.
    async fn of_app(node: &TestNode, name: &str, options: &str) -> Self {
        let added = run(node, &format!("app add {name} --json --yes {options}")).await;
        let added: Value = serde_json::from_str(&added).expect("parse the app");
        let secret = added["client_secret"]
            .as_str()
            .or(added["password"].as_str());
        Self::new(
            node,
            Credential::Basic(name.into(), secret.unwrap_or_default().into()),
        )
    }

    async fn of_admin(node: &TestNode) -> Self {
        node.add_account(ROOT).await;
        run(node, &format!("user role {ROOT} admin")).await;
        let token = run(node, &format!("token add {ROOT} --name all --scope admin")).await;
        Self::new(node, Credential::Bearer(token.trim().into()))
    }

    fn request(&self, method: Method, path: &str) -> RequestBuilder {
        let request = self.http.request(method, path);
        match &self.credential {
            Credential::None => request,
            Credential::Basic(name, secret) => request.basic_auth(name, Some(secret)),
            Credential::Bearer(token) => request.bearer_auth(token),
        }
    }

    /// `rest` follows `/api/v1/users`. `null` is no body.
    async fn call(&self, method: Method, rest: &str, body: &Value) -> (u16, Value) {
        let mut request = self.request(method, &format!("/api/v1/users{rest}"));
        if !body.is_null() {
            request = request.json(body);
        }
        let response = request.send().await.expect("send the request");
        let status = response.status().as_u16();
        (status, response.json().await.unwrap_or_default())
    }

    async fn get(&self, rest: &str) -> (u16, Value) {
        self.call(Method::GET, rest, &Value::Null).await
    }

    async fn act(&self, user: &str, action: &str) -> u16 {
        self.call(Method::POST, &format!("/{user}/{action}"), &Value::Null)
            .await
            .0
    }

    async fn create(&self, email: &str) -> (u16, Value) {
        self.call(
            Method::POST,
            "",
            &json!({"email": email, "groups": ["pro"]}),
        )
        .await
    }

    async fn delete(&self, user: &str) -> u16 {
        self.call(Method::DELETE, &format!("/{user}"), &Value::Null)
            .await
            .0
    }
}

async fn run(node: &TestNode, command: &str) -> String {
    node.done(&Vec::from_iter(command.split(' '))).await
}
