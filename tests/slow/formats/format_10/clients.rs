//! Clients: the machines and devices of the old program get tokens, and its apps are proxied.

use reqwest::{Method, StatusCode};
use serde::Deserialize;
use serde_json::Value;
use sojourn_identity::DEVICE_GRANT_TYPE;

use crate::fixtures::device_flow::answer;
use crate::fixtures::http_wire::EchoService;
use crate::harness::{TestBrowser, TestNode, body};

#[derive(Deserialize)]
pub(super) struct Machine {
    name: String,
    secret: String,
    /// Has an upstream, and admits a group of the directory. Its `/internal` is only for the machine.
    pub(super) app: String,
    host: String,
}

/// An app with a device at each step of the device flow.
#[derive(Deserialize)]
pub(super) struct Devices {
    app: String,
    waiting: Codes,
    allowed: Codes,
    denied: Codes,
    /// Of a grant with two earlier refreshes.
    refresh_token: String,
}

#[derive(Deserialize)]
struct Codes {
    device_code: String,
    user_code: String,
}

impl Machine {
    pub(super) async fn check(&self, node: &TestNode, user: &TestBrowser, upstream: &EchoService) {
        let fields = [
            ("grant_type", "client_credentials"),
            ("client_id", &self.name),
            ("client_secret", &self.secret),
        ];
        let tokens = body(node.visitor().form("/oauth/token", &fields).await).await;
        let token = tokens["access_token"].as_str();
        let token = token.unwrap_or_else(|| panic!("{}: {tokens}", self.name));
        for (path, expected) in [
            ("/", [StatusCode::FORBIDDEN, StatusCode::OK]),
            ("/internal", [StatusCode::OK, StatusCode::FORBIDDEN]),
        ] {
            let of_machine = node.visitor().request(Method::GET, path).bearer_auth(token);
            let mut statuses = Vec::new();
            for request in [of_machine, user.request(Method::GET, path)] {
                let response = request.header("host", &self.host).send().await;
                statuses.push(response.expect("send the request").status());
            }
            assert_eq!(statuses, expected, "{}{path}", self.host);
        }
        let (last, _) = upstream.take().pop().expect("find the request");
        assert_eq!(
            last.values("remote-user"),
            [format!("client:{}", self.name)]
        );
    }
}

impl Devices {
    /// A restore removes the requests of devices, and keeps their grants.
    pub(super) async fn check(&self, node: &TestNode, mut user: TestBrowser, is_restored: bool) {
        let refresh_token = ("refresh_token", &*self.refresh_token);
        let tokens = self.ask(node, "refresh_token", refresh_token).await;
        assert!(tokens["access_token"].is_string(), "{}: {tokens}", self.app);
        if !is_restored {
            answer(&mut user, &self.waiting.user_code, "allow").await;
        }
        for (codes, is_allowed) in [
            (&self.waiting, true),
            (&self.allowed, true),
            (&self.denied, false),
        ] {
            let code = ("device_code", &*codes.device_code);
            let polled = self.ask(node, DEVICE_GRANT_TYPE, code).await;
            let result = (
                polled["id_token"].is_string(),
                polled["error"] == "access_denied",
            );
            let expected = (is_allowed && !is_restored, !is_allowed && !is_restored);
            assert_eq!(result, expected, "{}: {polled}", self.app);
        }
    }

    async fn ask(&self, node: &TestNode, grant_type: &str, grant: (&str, &str)) -> Value {
        let fields = [("grant_type", grant_type), ("client_id", &self.app), grant];
        body(node.visitor().form("/oauth/token", &fields).await).await
    }
}
