//! Bulk: the app `stock` writes or deletes very many keys in one transaction, and reads them on every node.
//!
//! Each transaction counts itself, and sets a marker to what all keys then have: its number, or nothing. So any keys
//! that are read together must equal the marker, and no transaction may be lost or counted twice.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::cluster::FaultyCluster;
use crate::fixtures::redis::wire::encode_command;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;

/// Enough for a long step in a debug build.
const KEYS: usize = 10_500;
/// So many of them are read that the node looks them up in several turns.
const READ_EVERY: usize = 15;
const WRITE_TIMEOUT: Duration = Duration::from_secs(8);
const READ_TIMEOUT: Duration = Duration::from_secs(2);
/// These leave the processor to the other clients.
const WRITE_PAUSE: Duration = Duration::from_secs(4);
const READ_PAUSE: Duration = Duration::from_millis(250);

/// The report counts errors that begin alike as one reason.
const REASON_CHARS_MAX: usize = 120;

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
    /// How many transactions were not acknowledged, by reason.
    failures: Mutex<BTreeMap<String, u64>>,
    violations: Mutex<Vec<String>>,
}

impl BulkApp {
    /// Adds the app, and returns once its first transaction is acknowledged.
    pub async fn start(cluster: &Arc<FaultyCluster>, mut rng: SeededRng) -> Self {
        let password = cluster.add_app("stock").await;
        let stock = Arc::new(Stock {
            cluster: cluster.clone(),
            password,
            is_over: AtomicBool::new(false),
            sent: AtomicU64::new(0),
            acknowledged: AtomicU64::new(0),
            failures: Mutex::default(),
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
        for (reason, count) in stock.failures.lock().iter() {
            println!("  {count} not acknowledged: {reason}");
        }
        std::mem::take(&mut *stock.violations.lock())
    }
}

impl Stock {
    async fn keep_writing(self: Arc<Self>, mut rng: SeededRng) {
        let mut is_filled = true;
        sleep(WRITE_PAUSE).await;
        while !self.is_over.load(Ordering::SeqCst) {
            if let Some(slot) = self.cluster.pick_running(&mut rng)
                && self.write(slot, !is_filled).await
            {
                is_filled = !is_filled;
            }
            sleep(WRITE_PAUSE).await;
        }
    }

    async fn keep_reading(self: Arc<Self>, mut rng: SeededRng) {
        while !self.is_over.load(Ordering::SeqCst) {
            if let Some(slot) = self.cluster.pick_running(&mut rng) {
                self.read(slot).await;
            }
            sleep(READ_PAUSE).await;
        }
    }

    /// The array that the last of these commands returns.
    ///
    /// # Errors
    /// The first error that the node returns, or why there is no reply.
    async fn send(&self, slot: usize, lines: &[String]) -> Result<String, String> {
        const CLOSED: &str = "the connection was closed";
        let mut client = self
            .cluster
            .connect_app(slot, "stock", &self.password)
            .await?;
        let mut request = Vec::new();
        for line in lines {
            request.extend(encode_command(&Vec::from_iter(
                line.split(' ').map(str::as_bytes),
            )));
        }
        client.send_bytes(&request).await;
        for _ in 1..lines.len() {
            let reply = client.try_read_raw_reply().await.ok_or(CLOSED)?;
            if reply.starts_with(b"-") {
                let error = String::from_utf8_lossy(&reply);
                return Err(format!("before EXEC: {}", error.trim_end()));
            }
        }
        let reply = client.try_read_reply().await.ok_or(CLOSED)?;
        if reply.starts_with('[') {
            Ok(reply)
        } else {
            Err(reply)
        }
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
        let reason = match timeout(WRITE_TIMEOUT, self.send(slot, &lines)).await {
            Ok(Ok(_)) => {
                self.acknowledged.fetch_add(1, Ordering::SeqCst);
                return true;
            }
            Ok(Err(reason)) => reason,
            Err(_) => format!("no reply within {WRITE_TIMEOUT:?}"),
        };
        if reason.starts_with("-EXECABORT Transaction discarded because of:") {
            self.violations
                .lock()
                .push(format!("node {slot} refuses bulk work: {reason}"));
        }
        let reason = String::from_iter(reason.chars().take(REASON_CHARS_MAX));
        *self.failures.lock().entry(reason).or_default() += 1;
        false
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
        let Ok(Ok(reply)) = timeout(READ_TIMEOUT, self.send(slot, &mget)).await else {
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
