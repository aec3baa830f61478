//! Format 11: uses what this format added to the data, as `tests/support/golden/format_11.sh` writes it.
//!
//! That is the access of apps that share a host or inherit nested wildcard rules, several upstreams and
//! `via` (`routes`), `backends` with waiting webhooks, and an open `alert`. These checks change the
//! settings and restart the node, so they have nodes of their own.

mod alert;
mod backends;
mod routes;

use serde::Deserialize;
use serde_json::Value;

use super::format_8::signed_in;
use super::format_10::{Decisions, replace_upstreams};
use super::{GoldenData, as_items, check_items, run_json};
use crate::fixtures::http_wire::EchoService;
use crate::harness::TestNode;
use backends::Backend;
use routes::ProxiedApp;

/// Has only a password, and is in the group of the proxied apps.
const WORKER: &str = "worker-snapshot@example.com";

/// What the old program said after all three parts were written.
#[derive(Deserialize)]
pub(super) struct Format11Site {
    pub(super) decisions: Decisions,
    /// The members `name`, `settings` and `webhook` of `app show`.
    apps: Vec<Value>,
}

/// What format 11 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format11Data {
    backend: Backend,
    /// Has two upstreams and a health path, at `/docs` of a shared host.
    balanced: ProxiedApp,
    /// Names the old node in `via`.
    at_site: ProxiedApp,
}

impl Format11Site {
    pub(super) async fn check(&self, mut node: TestNode, golden: &GoldenData, is_restored: bool) {
        self.decisions.check(&node).await;
        for app in &self.apps {
            let name = app["name"].as_str().expect("read the name");
            let shown = run_json(&node, &format!("app show {name}")).await;
            for member in ["settings", "webhook"] {
                if !app[member].is_null() {
                    check_items(name, as_items(&shown[member]), as_items(&app[member]));
                }
            }
        }

        let older_upstream = EchoService::start().await;
        replace_upstreams(&node, &golden.parts, &older_upstream).await;
        node.set("proxy.networks", "127.0.0.1");
        node.restart().await;
        let worker = signed_in(&node, WORKER, &golden.password).await;
        for data in golden.parts.iter().flat_map(|part| &part.format_11) {
            data.balanced.check_shared_host(&node, &worker).await;
            data.at_site.check_via(&node, &worker, is_restored).await;
            data.backend.check_webhooks(&node).await;
            data.backend.check_rights(&node, &golden.password).await;
        }
        if let Some(site) = &golden.format_12 {
            site.stripped.check(&node, &worker).await;
        }
        alert::check(&node, is_restored).await;
    }
}
