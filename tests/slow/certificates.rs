//! Automatic HTTPS by ACME, with Pebble as the certificate authority (CA).
//!
//! `renewals` and `failures` move the clock of one node, `handshakes` and `redirect` are what anonymous
//! clients can do, and `cluster` kills and pauses processes. Nodes reach Pebble through a `relay`, and
//! Pebble reaches them through a `balancer`. `process::one_server` runs the guide. `dns` has DNS-01 and
//! wildcards, and `caddy` a second CA.

mod balancer;
mod caddy;
mod cluster;
mod dns;
mod failures;
mod files;
mod handshakes;
mod http_proxy;
mod redirect;
mod relay;
mod renewals;
mod shared_port;
mod stolen;
pub mod tls_client;

use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;

use serde_json::Value;
use sojourn_base::clock::ManualClock;
use sojourn_control::protocol::CertificateView;
use sojourn_control::{CertificateRequest, ControlClient};
use tokio_rustls::rustls::pki_types::CertificateDer;

use crate::fixtures::http_wire::EchoService;
use crate::harness::{Pebble, TestNode, eventually, free_address};
use crate::kit::process::Process;
use relay::{CHALLENGE, Held, Moment, Relay};

/// The host of `public_url`.
const ID: &str = "id.example.test";
const WIKI: &str = "wiki.example.test";

const MINUTE: i64 = 60;
const HOUR: i64 = 60 * MINUTE;
const DAY: i64 = 24 * HOUR;

/// Starts a program without its output.
fn start_server(command: &mut Command) -> Process {
    let started = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn();
    Process::killed_on_drop(started.expect("start the server; hint: tests/all installs it"))
}

/// One node with `web.acme`, and its CA.
struct Site {
    node: TestNode,
    https: SocketAddr,
    pebble: Pebble,
    relay: Relay,
    upstream: EchoService,
}

impl Site {
    /// Everything runs except the node.
    async fn prepare() -> Self {
        let https = free_address();
        let pebble = Pebble::start(https.port()).await;
        let relay = Relay::start(&pebble).await;
        let mut node = unopened_node(https, &relay.directory);
        node.set("outbound.ca_file", &pebble.ca_file.display().to_string());
        Self {
            node,
            https,
            pebble,
            relay,
            upstream: EchoService::start().await,
        }
    }

    /// Waits for the certificate of `public_url`.
    async fn start() -> Self {
        let mut site = Self::prepare().await;
        site.node.restart().await;
        site.issued(ID).await;
        site
    }

    async fn add_app(&self, name: &str, host: &str) {
        let url = format!("https://{host}");
        let upstream = &self.upstream.url;
        let add = ["app", "add", name, "--url", &url, "--upstream", upstream];
        self.node.done(&add).await;
    }

    /// The state of a host once no attempt is due or under way.
    async fn settled(&self, host: &str) -> CertificateView {
        settled(&self.node.data(), host).await
    }

    /// The certificate that the node presents after a successful attempt.
    async fn issued(&self, host: &str) -> CertificateDer<'static> {
        assert_eq!(self.settled(host).await.last_error, None);
        self.served(host).await
    }

    async fn served(&self, host: &str) -> CertificateDer<'static> {
        served(&self.pebble, self.https, host).await
    }

    /// Advances the clock to a date in milliseconds.
    fn pass_until(&self, date: i64) {
        self.node.clock.advance(date - self.node.wall_ms());
    }

    /// Seconds until the next attempt, once the current one is over.
    async fn next_wait(&self, host: &str) -> i64 {
        let next = self.settled(host).await.next_attempt_at;
        (next.expect("find the next attempt") - self.node.wall_ms()) / 1_000
    }

    /// Waits until `sojourn status` has exactly these kinds of problems and notes about certificates.
    async fn expect_status(&self, problems: &[&str], notes: &[&str]) {
        let what = format!("the status has {problems:?} and {notes:?}");
        eventually(&what, async || {
            let status = self.node.run_with(&["status", "--json"], "").await;
            let report: Value = serde_json::from_str(&status.out).expect("parse the status");
            (problems.is_empty() || status.status == 1)
                && certificate_kinds(&report["problems"]) == problems
                && certificate_kinds(&report["notes"]) == notes
        })
        .await;
    }

    /// Waits until the audit log has exactly these events about certificates, the oldest first.
    async fn expect_events(&self, expected: &[&str]) {
        eventually(&format!("the audit log has {expected:?}"), async || {
            let text = self.node.done(&["activity", "--json", "--after", "0"]);
            let events: Vec<Value> = serde_json::from_str(&text.await).expect("parse the events");
            let actions = events.iter().filter_map(|it| it["action"].as_str());
            let actions = actions.filter_map(|it| it.strip_prefix("certificate."));
            actions.eq(expected.iter().copied())
        })
        .await;
    }
}

fn certificate_kinds(findings: &Value) -> Vec<&str> {
    let findings = findings.as_array().expect("read the findings");
    let kinds = findings.iter().filter_map(|it| it["kind"].as_str());
    kinds.filter(|it| it.starts_with("certificate")).collect()
}

/// A node with `web.acme`. Its clock starts at the real time, with which Pebble dates certificates.
fn unopened_node(https: SocketAddr, directory: &str) -> TestNode {
    let mut node = TestNode::unopened("");
    node.token = None;
    node.clock = Arc::new(ManualClock::at(jiff::Timestamp::now().as_millisecond()));
    node.set("public_url", &format!("https://{ID}"));
    node.set("web.listen", &https.to_string());
    node.set("web.acme", "true");
    node.set("acme.accept_terms", "true");
    node.set("acme.directory", directory);
    node.set("proxy.networks", "127.0.0.1");
    node
}

/// What `sojourn certificate list` shows on the node with this data directory.
fn list(data: &Path) -> Vec<CertificateView> {
    let mut client = ControlClient::connect(data).expect("connect to the node");
    let listed = client.call(CertificateRequest::List);
    listed.expect("list the certificates")
}

fn find(data: &Path, host: &str) -> Option<CertificateView> {
    list(data).into_iter().find(|it| it.host == host)
}

async fn settled(data: &Path, host: &str) -> CertificateView {
    let mut found = None;
    eventually(&format!("the attempt for {host} is over"), async || {
        found = find(data, host).filter(|it| !it.is_ordering);
        found.is_some()
    })
    .await;
    found.expect("find the host")
}

/// Renews a certificate, and holds the request that asks the CA to validate the host.
///
/// An order has no such request if the CA reuses its authorization. Then the renewal is repeated.
async fn renew_until_challenged(relay: &Relay, data: &Path, host: &str) -> Held {
    let held = relay.hold(Moment::Before, CHALLENGE);
    let renewals = async {
        loop {
            let mut client = ControlClient::connect(data).expect("connect to the node");
            let request = CertificateRequest::Renew { host: host.into() };
            let () = client.call(request).expect("request a renewal");
            assert_eq!(settled(data, host).await.last_error, None);
        }
    };
    tokio::select! {
        () = held.arrival() => held,
        never = renewals => never,
    }
}

/// The certificate that a node presents. A browser that trusts only this CA must accept it.
async fn served(pebble: &Pebble, node: SocketAddr, host: &str) -> CertificateDer<'static> {
    let visit = pebble.visit(node, host).await;
    tls_client::certificate_of(&visit.unwrap_or_else(|e| panic!("{host} at {node}: {e}")))
}
