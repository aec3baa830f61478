//! Format 10: uses what this format added to the data, as the files in `tests/support/golden` write it.
//!
//! That is `certificates`, the accounts of a `directory`, machines, upstreams and devices (`clients`), the
//! authors of `members`, and the notice of dropped events. `decisions` asks about the rules that apps have
//! copied. These checks change the settings and restart the node, so they have nodes of their own.
//! `format_9` also uses this format's guest links and grants of agents.

mod certificates;
mod clients;
mod decisions;
mod directory;

use serde::Deserialize;

use super::{GoldenPart, as_items, browser_with, run_json};
use crate::fixtures::http_wire::EchoService;
use crate::harness::{TestNode, eventually};
use certificates::Certificate;
use clients::{Devices, Machine};
pub(super) use decisions::{CLOSED, Decisions};
use directory::LinkedAccounts;

/// What format 10 added outside the parts.
#[derive(Deserialize)]
pub(super) struct Format10Site {
    certificates: Vec<Certificate>,
    pub(super) decisions: Decisions,
    /// The time of the newest event that the audit log had no room for.
    dropped_until: String,
}

/// What format 10 added to one part of the files.
#[derive(Deserialize)]
pub(super) struct Format10Data {
    accounts: LinkedAccounts,
    machine: Machine,
    devices: Devices,
}

impl Format10Site {
    pub(super) async fn check(&self, mut node: TestNode, parts: &[GoldenPart], is_restored: bool) {
        self.decisions.check(&node).await;
        certificates::check_list(&node, &self.certificates).await;
        let warnings = node.run_with(&["activity"], "").await.err;
        assert!(warnings.contains(&self.dropped_until), "{warnings}");
        check_author_of_members(&node).await;

        let upstream = EchoService::start().await;
        replace_upstreams(&node, parts, &upstream).await;
        let parts = Vec::from_iter(parts.iter().flat_map(|part| &part.format_10));
        let accounts = Vec::from_iter(parts.iter().map(|data| &data.accounts));
        directory::check(&node, &accounts).await;
        for data in &parts {
            let user = browser_with(&node, &data.accounts.session);
            data.devices.check(&node, user, is_restored).await;
        }
        node.set("proxy.networks", "127.0.0.1");
        node.restart().await;
        for data in &parts {
            let user = browser_with(&node, &data.accounts.session);
            data.machine.check(&node, &user, &upstream).await;
        }
        certificates::check_handshakes(&mut node, &self.certificates).await;
    }
}

/// A node with `proxy.networks` probes all upstreams, and the stored ports may belong to other programs.
/// `SharedSettings::check` compares the stored values.
pub(super) async fn replace_upstreams(
    node: &TestNode,
    parts: &[GoldenPart],
    upstream: &EchoService,
) {
    let mut apps = Vec::new();
    for data in parts.iter().flat_map(|part| &part.format_10) {
        apps.push(data.machine.app.as_str());
    }
    apps.push("secure");
    // in one change, because each converts the access rules of all apps
    let to_value = |app| format!("apps.{app}.upstream={}", upstream.url);
    let values = Vec::from_iter(apps.into_iter().map(to_value));
    let mut command = vec!["settings", "set"];
    command.extend(values.iter().map(String::as_str));
    node.done(&command).await;
}

/// A command of the old program has listed this address, so the audit log names a command when it joins.
async fn check_author_of_members(node: &TestNode) {
    let email = "awaited-journal@example.com";
    node.done(&["user", "add", email]).await;
    eventually("a command lets the account join its group", async || {
        let events = run_json(node, &format!("activity --user {email}")).await;
        let mut events = as_items(&events).iter();
        events.any(|it| it["action"] == "user.changed" && it["way"] == "command")
    })
    .await;
}
