//! Subscribers: behind a connector, they get each message once and in order, while their connection is open.
//!
//! A script raises a counter and publishes its value, so the messages of all publishers have consecutive
//! numbers. A connection may close, because a node that has just installed a snapshot lacks messages.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::REPLY_TIMEOUT;
use super::step::{APP, PREFIX};
use crate::fixtures::redis::wire::RespClient;

const PUBLISH: &str = "local number = redis.call('INCR', KEYS[1]) redis.call('PUBLISH', 'news', number) \
                       redis.call('SPUBLISH', 'news', number) return number";
const PAUSE: Duration = Duration::from_millis(50);

/// The protocol and the subscription of each connector's subscribers.
const SUBSCRIPTIONS: [(&str, &str); 3] = [
    ("2", "SUBSCRIBE news"),
    ("3", "PSUBSCRIBE n*"),
    ("2", "SSUBSCRIBE news"),
];

pub struct Subscribers {
    shared: Arc<Shared>,
    /// Each returns its violation.
    subscribers: JoinSet<Result<(), String>>,
    /// They run until this is dropped.
    _publishers: JoinSet<()>,
}

#[derive(Default)]
struct Shared {
    password: String,
    is_over: AtomicBool,
    /// The highest number that a publisher has got as a reply.
    confirmed: AtomicU64,
    received_count: AtomicU64,
    closed_count: AtomicU64,
}

impl Subscribers {
    pub fn start(connectors: impl Iterator<Item = SocketAddr>, password: &str) -> Self {
        let shared = Arc::new(Shared {
            password: password.to_owned(),
            ..Shared::default()
        });
        let mut subscribers = JoinSet::new();
        let mut publishers = JoinSet::new();
        for address in connectors {
            publishers.spawn(shared.clone().publish(address));
            for (protocol, subscription) in SUBSCRIPTIONS {
                subscribers.spawn(shared.clone().subscribe(address, protocol, subscription));
            }
        }
        Self {
            shared,
            subscribers,
            _publishers: publishers,
        }
    }

    /// Waits until each subscriber has caught up, and returns the violations.
    pub async fn finish(self) -> Vec<String> {
        self.shared.is_over.store(true, Ordering::SeqCst);
        let results = self.subscribers.join_all().await;
        let received = self.shared.received_count.load(Ordering::SeqCst);
        let closed = self.shared.closed_count.load(Ordering::SeqCst);
        println!("  subscribers got {received} messages, and were disconnected {closed} times");
        results.into_iter().filter_map(Result::err).collect()
    }
}

impl Shared {
    async fn connect(&self, address: SocketAddr, protocol: &str) -> Option<RespClient> {
        let mut client = RespClient::new(TcpStream::connect(address).await.ok()?);
        let hello = ["HELLO", protocol, "AUTH", APP, &self.password];
        let reply = client.try_run(&hello).await?;
        (!reply.starts_with('-')).then_some(client)
    }

    /// The other clients of the connector check that no command fails.
    async fn publish(self: Arc<Self>, address: SocketAddr) {
        let counter = format!("{PREFIX}messages");
        loop {
            sleep(PAUSE).await;
            let Some(mut client) = self.connect(address, "2").await else {
                continue;
            };
            while let Some(reply) = client.try_run(&["EVAL", PUBLISH, "1", &counter]).await {
                let number = reply.trim_start_matches(':').parse().unwrap_or(0);
                self.confirmed.fetch_max(number, Ordering::SeqCst);
                sleep(PAUSE).await;
            }
        }
    }

    /// Uses one connection after the other, until one is up to date after the faults.
    async fn subscribe(
        self: Arc<Self>,
        address: SocketAddr,
        protocol: &'static str,
        subscription: &'static str,
    ) -> Result<(), String> {
        loop {
            let is_last = self.is_over.load(Ordering::SeqCst);
            let listened = self.listen(address, protocol, subscription).await;
            match listened
                .map_err(|why| format!("`{subscription}` at connector {address}: {why}"))?
            {
                Ending::UpToDate => return Ok(()),
                Ending::Closed if is_last => {
                    return Err(format!(
                        "`{subscription}` at connector {address} fails without a fault"
                    ));
                }
                Ending::Closed => self.closed_count.fetch_add(1, Ordering::SeqCst),
            };
            sleep(PAUSE).await;
        }
    }

    async fn listen(
        &self,
        address: SocketAddr,
        protocol: &str,
        subscription: &str,
    ) -> Result<Ending, String> {
        let Some(mut client) = self.connect(address, protocol).await else {
            return Ok(Ending::Closed);
        };
        let words = Vec::from_iter(subscription.split(' '));
        if client.try_run(&words).await.is_none() {
            return Ok(Ending::Closed);
        }
        let mut previous: Option<u64> = None;
        let mut last_needed = None;
        loop {
            let read = timeout(REPLY_TIMEOUT, client.try_read_reply()).await;
            let Some(message) = read.map_err(|_| "no message comes any more".to_owned())? else {
                return Ok(Ending::Closed);
            };
            let number =
                parse_number(&message).ok_or_else(|| format!("{message} is no message"))?;
            if let Some(previous) = previous
                && number != previous + 1
            {
                return Err(format!("message {number} came after message {previous}"));
            }
            previous = Some(number);
            self.received_count.fetch_add(1, Ordering::SeqCst);
            if self.is_over.load(Ordering::SeqCst) {
                let confirmed = self.confirmed.load(Ordering::SeqCst);
                if number > *last_needed.get_or_insert(confirmed) {
                    return Ok(Ending::UpToDate);
                }
            }
        }
    }
}

/// Why a subscriber stops reading, without a violation.
enum Ending {
    UpToDate,
    Closed,
}

fn parse_number(message: &str) -> Option<u64> {
    let (_, payload) = message.strip_suffix(']')?.rsplit_once('$')?;
    payload.parse().ok()
}
