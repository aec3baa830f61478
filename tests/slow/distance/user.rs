//! User: a session with a counter, which shows whether a node is up to date and accepts writes.

use std::time::{Duration, Instant};

use reqwest::StatusCode;
use serde_json::json;

use crate::fixtures::processes::signed_up;
use crate::harness::program::{NodeProcess, PATIENCE};
use crate::harness::{TestBrowser, body};

/// The longest wait for a node to catch up. At 600 ms and 2 % loss, TCP without BBR needs minutes
/// for 3 MB.
pub const CATCH_UP_PATIENCE: Duration = Duration::from_secs(300);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

pub struct CountingUser {
    browser: TestBrowser,
    count: u64,
}

impl CountingUser {
    pub async fn sign_up(node: &NodeProcess) -> Self {
        let browser = signed_up(node).await.a_while_later();
        let mut user = Self { browser, count: 0 };
        user.write(node).await;
        user
    }

    pub fn browser_at(&self, node: &NodeProcess) -> TestBrowser {
        self.browser.at_url(&node.url)
    }

    /// Raises the counter, and retries until this node acknowledges that.
    pub async fn write(&mut self, node: &NodeProcess) {
        self.count += 1;
        let data = json!({"count": self.count});
        let deadline = Instant::now() + PATIENCE;
        loop {
            let status = self.browser_at(node).patch(&data).await.status();
            if status == StatusCode::OK {
                return;
            }
            assert!(
                status.is_server_error() && Instant::now() < deadline,
                "{} answers a write with {status}",
                node.url
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// The counter as this node serves it, or `None` if the node is unavailable.
    pub async fn read(&self, node: &NodeProcess) -> Option<u64> {
        let response = self.browser_at(node).get("/api/v1/session").await;
        if response.status() == StatusCode::SERVICE_UNAVAILABLE {
            return None;
        }
        assert_eq!(response.status(), StatusCode::OK);
        let session = body(response).await;
        Some(session["data"]["client"]["count"].as_u64().unwrap_or(0))
    }

    /// Waits until this node serves the last write, and so has applied everything before it.
    pub async fn wait_for(&self, node: &NodeProcess) {
        let deadline = Instant::now() + CATCH_UP_PATIENCE;
        while self.read(node).await != Some(self.count) {
            assert!(
                Instant::now() < deadline,
                "{} does not serve the last write",
                node.url
            );
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// Reads the last write at each node, and writes there.
    pub async fn visit(&mut self, nodes: &[NodeProcess]) {
        for node in nodes {
            self.wait_for(node).await;
            self.write(node).await;
        }
    }
}
