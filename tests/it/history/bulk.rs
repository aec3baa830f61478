//! Bulk: the app `stock` writes or deletes very many keys in one transaction, and reads them on every node.
//!
//! Each transaction counts itself, and sets a marker to what all keys then have: its number, or nothing. So any keys
//! that are read together must equal the marker, and no transaction may be lost or counted twice.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use sojourn_control::protocol::AppRegistration;
use sojourn_control::{AppRequest, ControlResponse};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::cluster::FaultyCluster;
use crate::harness::eventually;
use crate::process::SeededRng;
use crate::redis::wire::{RespClient, encode_command};

/// Enough for a long step in a debug build.
const KEYS: usize = 10_500;
/// So many of them are read that the node looks them up in several turns.
const READ_EVERY: usize = 15;
const WRITE_TIMEOUT: Duration = Duration::from_secs(8);
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// These leave the processor to the other clients.
const WRITE_PAUSE: Duration = Duration::from_secs(4);
const READ_PAUSE: Duration = Duration::from_millis(250);

const COUNTER: &str = "stock:count";
const MARKER: &str = "stock:marker";

/// The app, while it runs.
pub struct BulkApp {
    stock: Arc<Stock>,
    tasks: JoinSet<()>,
}

struct Stock {
    cluster: Arc<FaultyCluster>,
    password: String,
    is_over: AtomicBool,
    /// Numbers of transactions.
    sent: AtomicU64,
    acknowledged: AtomicU64,
    violations: Mutex<Vec<String>>,
}

impl BulkApp {
    /// Adds the app, and returns once its first transaction is acknowledged.
    pub async fn start(cluster: &Arc<FaultyCluster>, mut rng: SeededRng) -> Self {
        let app = AppRegistration {
            name: "stock".to_owned(),
            prefix: "stock:".to_owned(),
            may_sign_in: false,
            share: 50,
            oauth: None,
        };
        let request = AppRequest::register(app, None).expect("describe the app");
        let password = match cluster.send_command(0, request).await {
            Ok(ControlResponse::AppChanged(added)) => added.secret.unwrap_or_default(),
            other => panic!("the app was not added: {other:?}"),
        };
        let stock = Arc::new(Stock {
            cluster: cluster.clone(),
            password,
            is_over: AtomicBool::new(false),
            sent: AtomicU64::new(0),
            acknowledged: AtomicU64::new(0),
            violations: Mutex::default(),
        });
        eventually("the stock is written", async || stock.write(0, true).await).await;
        let mut tasks = JoinSet::new();
        tasks.spawn(stock.clone().keep_writing(rng.split()));
        tasks.spawn(stock.clone().keep_reading(rng.split()));
        Self { stock, tasks }
    }

    /// Stops writing, reads the keys on every node, and returns the violations.
    pub async fn finish(self) -> Vec<String> {
        let Self { stock, tasks } = self;
        stock.is_over.store(true, Ordering::SeqCst);
        tasks.join_all().await;
        for slot in stock.cluster.running() {
            eventually("the node answers", async || stock.read(slot).await).await;
        }
        let acknowledged = stock.acknowledged.load(Ordering::SeqCst);
        let sent = stock.sent.load(Ordering::SeqCst);
        println!("bulk transactions: {acknowledged} of {sent} acknowledged");
        std::mem::take(&mut *stock.violations.lock())
    }
}

impl Stock {
    fn pick_slot(&self, rng: &mut SeededRng) -> usize {
        rng.below(self.cluster.nodes.len() as u64) as usize
    }

    async fn keep_writing(self: Arc<Self>, mut rng: SeededRng) {
        let mut is_filled = true;
        sleep(WRITE_PAUSE).await;
        while !self.is_over.load(Ordering::SeqCst) {
            if self.write(self.pick_slot(&mut rng), !is_filled).await {
                is_filled = !is_filled;
            }
            sleep(WRITE_PAUSE).await;
        }
    }

    async fn keep_reading(self: Arc<Self>, mut rng: SeededRng) {
        while !self.is_over.load(Ordering::SeqCst) {
            self.read(self.pick_slot(&mut rng)).await;
            sleep(READ_PAUSE).await;
        }
    }

    /// The reply to the last of these commands; `None` if the node has none.
    async fn send(&self, slot: usize, lines: &[String]) -> Option<String> {
        let stream = TcpStream::connect(&self.cluster.nodes[slot].redis).await;
        let mut client = RespClient::new(stream.ok()?);
        let login = client.try_run(&["AUTH", "stock", &self.password]).await;
        login.filter(|reply| reply == "+OK")?;
        let mut request = Vec::new();
        for line in lines {
            request.extend(encode_command(&Vec::from_iter(
                line.split(' ').map(str::as_bytes),
            )));
        }
        client.send_bytes(&request).await;
        for _ in 1..lines.len() {
            client.try_read_raw_reply().await?;
        }
        client.try_read_reply().await
    }

    /// Sets or deletes all keys. Returns whether that was acknowledged.
    async fn write(&self, slot: usize, should_fill: bool) -> bool {
        let number = self.sent.fetch_add(1, Ordering::SeqCst) + 1;
        let change = |key: String| {
            if should_fill {
                format!("SET {key} {number}")
            } else {
                format!("DEL {key}")
            }
        };
        let mut lines = vec![
            "MULTI".to_owned(),
            format!("INCR {COUNTER}"),
            change(MARKER.to_owned()),
        ];
        lines.extend((0..KEYS).map(|n| change(format!("stock:{n}"))));
        lines.push("EXEC".to_owned());
        let Ok(Some(reply)) = timeout(WRITE_TIMEOUT, self.send(slot, &lines)).await else {
            return false;
        };
        if reply.starts_with("-EXECABORT Transaction discarded because of:") {
            self.violations
                .lock()
                .push(format!("node {slot} refuses bulk work: {reply}"));
        }
        let is_acknowledged = reply.starts_with('[');
        self.acknowledged
            .fetch_add(u64::from(is_acknowledged), Ordering::SeqCst);
        is_acknowledged
    }

    /// Checks the keys on a node. Returns whether it has answered.
    async fn read(&self, slot: usize) -> bool {
        let acknowledged = self.acknowledged.load(Ordering::SeqCst);
        let keys = (0..KEYS)
            .rev()
            .step_by(READ_EVERY)
            .map(|n| format!("stock:{n}"));
        let mget = [format!(
            "MGET {COUNTER} {MARKER} {}",
            Vec::from_iter(keys).join(" ")
        )];
        let reply = timeout(READ_TIMEOUT, self.send(slot, &mget)).await;
        let Some(reply) = reply.ok().flatten().filter(|reply| reply.starts_with('[')) else {
            return false;
        };
        let values = Vec::from_iter(reply.trim_matches(['[', ']']).split(", "));
        let count: u64 = values[0].trim_start_matches('$').parse().unwrap_or(0);
        let sent = self.sent.load(Ordering::SeqCst);
        let mut violations = self.violations.lock();
        if !(acknowledged..=sent).contains(&count) {
            violations.push(format!(
                "node {slot} counts {count} bulk transactions; {acknowledged} of {sent} were acknowledged"
            ));
        }
        let marker = values[1];
        if let Some(other) = values[2..].iter().find(|value| **value != marker) {
            violations.push(format!(
                "node {slot} has a part of a bulk transaction: {other} beside {marker}"
            ));
        }
        true
    }
}
