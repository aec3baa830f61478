//! Routes: the built-in proxy serves the old program's apps at their paths, and through their node.
//!
//! Nothing listens at the stored upstreams, so these checks replace them and keep all other values.

use reqwest::{Method, StatusCode};
use serde::Deserialize;
use sojourn_store::jobs::Job;

use crate::fixtures::http_wire::EchoService;
use crate::harness::{TestBrowser, TestNode, eventually};

#[derive(Deserialize)]
pub(super) struct ProxiedApp {
    name: String,
    host: String,
}

impl ProxiedApp {
    pub(super) async fn check_shared_host(&self, node: &TestNode, user: &TestBrowser) {
        let upstreams = [EchoService::start().await, EchoService::start().await];
        let [first, second] = &upstreams;
        node.done(&[
            "app",
            "set",
            &self.name,
            "--upstream",
            &first.url,
            "--upstream",
            &second.url,
            "--upstream-cert=",
        ])
        .await;
        for upstream in &upstreams {
            eventually("the node probes the stored health path", async || {
                node.run_job(Job::UpstreamProbes).await;
                let requests = upstream.take_with_probes();
                requests
                    .iter()
                    .any(|(head, _)| head.subject() == "/docs/up")
            })
            .await;
        }
        assert_eq!(self.visit(user, "/docs/1").await, StatusCode::OK);
        // the path of the removed app is closed
        assert_eq!(self.visit(user, "/retired").await, StatusCode::FORBIDDEN);
    }

    /// The app is bound to the ID of the old node, whatever its name is now. A restored node has another ID.
    pub(super) async fn check_via(&self, node: &TestNode, user: &TestBrowser, is_restored: bool) {
        let upstream = EchoService::start().await;
        node.done(&["app", "set", &self.name, "--upstream", &upstream.url])
            .await;
        if is_restored {
            assert_eq!(self.visit(user, "/").await, StatusCode::BAD_GATEWAY);
            let id = node.id().await.to_string();
            node.done(&["app", "set", &self.name, "--via", &id]).await;
        }
        assert_eq!(self.visit(user, "/").await, StatusCode::OK);
    }

    /// Sends the request through a load balancer, from a network that the wildcard rule admits.
    async fn visit(&self, user: &TestBrowser, path: &str) -> StatusCode {
        let request = user
            .request(Method::GET, path)
            .header("host", &self.host)
            .header("x-forwarded-for", "10.1.0.1");
        request.send().await.expect("send the request").status()
    }
}
