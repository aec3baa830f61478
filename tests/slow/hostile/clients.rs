//! Clients: users and an app that use the nodes while their latencies are measured.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use reqwest::{Method, StatusCode};
use serde_json::json;

use super::attacks::RunningAttacks;
use crate::fixtures::redis::wire::RespClient;
use crate::harness::{PASSWORD, TestBrowser};

/// The pause between two requests of a client.
const PAUSE: Duration = Duration::from_millis(5);
/// If a client waits longer than this, the running attacks are recorded as suspects.
const SUSPICIOUS: Duration = Duration::from_millis(300);

/// The latency of each request and the number of refusals, by the kind of the request.
#[derive(Default)]
pub struct Latencies {
    by_kind: BTreeMap<&'static str, Vec<Duration>>,
    refused: BTreeMap<String, usize>,
    suspects: BTreeMap<&'static str, usize>,
}

impl Latencies {
    fn record(&mut self, kind: &'static str, latency: Duration, attacks: Option<&RunningAttacks>) {
        self.by_kind.entry(kind).or_default().push(latency);
        if latency > SUSPICIOUS {
            let names = attacks
                .map(|attacks| attacks.lock().clone())
                .unwrap_or_default();
            names
                .into_values()
                .for_each(|name| *self.suspects.entry(name).or_default() += 1);
        }
    }

    /// A table with count, p50, p99 and maximum, alone and in the phase with this name.
    pub fn compare(alone: &Self, phase: &str, attacked: &Self) -> String {
        let mut text = format!(
            "{:14} {:>7} {:>9} {:>9} {:>9}  {:>8} {:>9} {:>9} {:>9}\n",
            "ms", "alone", "p50", "p99", "max", phase, "p50", "p99", "max"
        );
        for (kind, latencies) in &alone.by_kind {
            let _ = write!(text, "{kind:14}");
            for latencies in [Some(latencies), attacked.by_kind.get(kind)] {
                let mut sorted = latencies.cloned().unwrap_or_default();
                sorted.sort_unstable();
                let percentile = |share: usize| {
                    sorted.get((sorted.len() * share / 100).min(sorted.len().saturating_sub(1)))
                };
                let ms = |share| {
                    percentile(share).map_or(0.0, |latency| latency.as_secs_f64() * 1_000.0)
                };
                let _ = write!(
                    text,
                    " {:7} {:9.1} {:9.1} {:9.1}  ",
                    sorted.len(),
                    ms(50),
                    ms(99),
                    ms(100)
                );
            }
            text.push('\n');
        }
        for (phase, latencies) in [("alone", alone), (phase, attacked)] {
            let _ = writeln!(text, "refused {phase}: {:?}", latencies.refused);
        }
        let _ = write!(
            text,
            "attacks that ran when a client waited more than {SUSPICIOUS:?}: {:?}",
            attacked.suspects
        );
        text
    }
}

/// A user with a session on one node, and a second account that signs in repeatedly. It is another
/// account because a sign-in may end the oldest session of its own.
struct MeasuredUser {
    signed_in: TestBrowser,
    signed_out: TestBrowser,
    other_email: String,
}

/// All clients. Each has a task of its own while it is measured.
pub struct MeasuredClients {
    users: Vec<MeasuredUser>,
    apps: Vec<(SocketAddr, String)>,
    attacks: Option<RunningAttacks>,
}

type SharedLatencies = Arc<Mutex<Latencies>>;

impl MeasuredClients {
    pub async fn start(urls: &[&str], redis: &[SocketAddr], password: &str) -> Self {
        let mut users = Vec::new();
        for (at, url) in urls.iter().enumerate() {
            let signed_out = TestBrowser::at(url);
            let email = format!("person{at}@example.com");
            let other_email = format!("other{at}@example.com");
            let mut signed_in = signed_out.clone();
            signed_in.sign_up(&email).await;
            signed_in.sign_up(&other_email).await;
            assert_eq!(
                signed_in.sign_in(&email, PASSWORD).await.status(),
                StatusCode::OK
            );
            users.push(MeasuredUser {
                signed_in,
                signed_out,
                other_email,
            });
        }
        let apps = redis
            .iter()
            .map(|address| (*address, password.to_owned()))
            .collect();
        Self {
            users,
            apps,
            attacks: None,
        }
    }

    /// Records these attacks as suspects when a client waits long.
    pub fn watch(&mut self, attacks: RunningAttacks) {
        self.attacks = Some(attacks);
    }

    /// Runs all clients for `duration` and returns their latencies.
    pub async fn measure(&self, duration: Duration) -> Latencies {
        let latencies = SharedLatencies::default();
        let until = Instant::now() + duration;
        let recorder = || LatencyRecorder {
            latencies: latencies.clone(),
            until,
            attacks: self.attacks.clone(),
        };
        let mut tasks = tokio::task::JoinSet::new();
        for user in &self.users {
            for (kind, method, path) in [
                ("check", Method::GET, "/profile"),
                ("session write", Method::PATCH, "/api/v1/session"),
            ] {
                tasks.spawn(recorder().send_requests(kind, user.signed_in.clone(), method, path));
            }
            tasks.spawn(
                recorder().sign_in_repeatedly(user.signed_out.clone(), user.other_email.clone()),
            );
        }
        for (address, password) in &self.apps {
            tasks.spawn(recorder().run_commands(*address, password.clone()));
        }
        while let Some(ended) = tasks.join_next().await {
            ended.expect("join a client");
        }
        std::mem::take(&mut *latencies.lock())
    }
}

/// Runs one client until a point in time and records its latencies.
struct LatencyRecorder {
    latencies: SharedLatencies,
    until: Instant,
    attacks: Option<RunningAttacks>,
}

impl LatencyRecorder {
    async fn send_requests(
        self,
        kind: &'static str,
        browser: TestBrowser,
        method: Method,
        path: &'static str,
    ) {
        let mut count = 0;
        while Instant::now() < self.until {
            count += 1;
            let request = browser.request(method.clone(), path);
            let request = if method == Method::PATCH {
                request.json(&json!({"count": count}))
            } else {
                request
            };
            self.send(kind, request).await;
        }
    }

    async fn sign_in_repeatedly(self, browser: TestBrowser, email: String) {
        while Instant::now() < self.until {
            let body = json!({"email": email, "password": PASSWORD});
            self.send(
                "sign-in",
                browser.request(Method::POST, "/api/v1/signin").json(&body),
            )
            .await;
            tokio::time::sleep(PAUSE * 20).await;
        }
    }

    async fn send(&self, kind: &'static str, request: reqwest::RequestBuilder) {
        let begun = Instant::now();
        let status = match request.send().await {
            Ok(response) => {
                let status = response.status();
                let body = response.bytes().await;
                body.map_or_else(|e| e.to_string(), |_| status.to_string())
            }
            Err(e) => e.to_string(),
        };
        self.record(
            kind,
            begun.elapsed(),
            (status != StatusCode::OK.to_string()).then_some(status),
        );
        tokio::time::sleep(PAUSE).await;
    }

    fn record(&self, kind: &'static str, latency: Duration, refused: Option<String>) {
        let mut latencies = self.latencies.lock();
        latencies.record(kind, latency, self.attacks.as_ref());
        if let Some(why) = refused {
            *latencies
                .refused
                .entry(format!("{kind}: {why}"))
                .or_default() += 1;
        }
    }

    /// Writes and reads a key of the app `shop`.
    async fn run_commands(self, address: SocketAddr, password: String) {
        let connect = async || {
            let mut wire = RespClient::connect(address).await;
            assert_eq!(wire.run(&["AUTH", "shop", &password]).await, "+OK");
            wire
        };
        let mut wire = connect().await;
        while Instant::now() < self.until {
            for (kind, line) in [
                ("app write", "SET shop:cart 3 EX 600"),
                ("app read", "GET shop:cart"),
            ] {
                let begun = Instant::now();
                wire.send_bytes(format!("{line}\r\n").as_bytes()).await;
                // a node closes the connection if a write's outcome is unknown, as when the leader
                // changes
                let reply = wire
                    .try_read_reply()
                    .await
                    .unwrap_or_else(|| "-closed".to_owned());
                self.record(
                    kind,
                    begun.elapsed(),
                    reply.starts_with('-').then(|| reply.clone()),
                );
                if reply == "-closed" {
                    wire = connect().await;
                }
                tokio::time::sleep(PAUSE).await;
            }
        }
    }
}
