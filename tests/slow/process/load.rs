//! Load: clients that write and read all the time while a test injects faults.
//!
//! `POST /pour` increments a counter in the session, which reveals lost and repeated writes: the
//! counter includes every acknowledged pour, and may include those of unknown outcome. After a 503,
//! the pour was not done.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use reqwest::{Method, StatusCode};
use serde_json::json;
use tokio::task::JoinHandle;

use crate::harness::program::NodeProcess;
use crate::harness::{PASSWORD, TestBrowser};

/// Pause of each client between two requests.
const PAUSE: Duration = Duration::from_millis(10);
/// Time in which a node must answer.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(15);

/// Outcome of a pour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PourOutcome {
    Done,
    NotDone,
    Unknown,
}

/// A signed-in client that pours, and counts the outcomes.
pub struct Pourer {
    pub visitor: TestBrowser,
    done: u64,
    unknown: u64,
    last: Instant,
    /// The longest time without an acknowledgement.
    pub longest: Duration,
}

impl Pourer {
    /// Signs up and in at this node. The session contains `bytes` of ballast, which every pour
    /// writes again.
    pub async fn new(node: &NodeProcess, name: &str, bytes: usize) -> Self {
        let mut visitor = node.visitor();
        let email = format!("{name}@example.com");
        visitor.sign_up(&email).await;
        assert_eq!(
            visitor.sign_in(&email, PASSWORD).await.status(),
            StatusCode::OK
        );
        assert_eq!(
            visitor
                .patch(&json!({"ballast": "x".repeat(bytes)}))
                .await
                .status(),
            StatusCode::OK
        );
        Self {
            visitor,
            done: 0,
            unknown: 0,
            last: Instant::now(),
            longest: Duration::ZERO,
        }
    }

    /// Pours once at the node with this URL.
    pub async fn pour(&mut self, url: &str) -> PourOutcome {
        let request = self
            .visitor
            .at_url(url)
            .request(Method::POST, "/pour")
            .form(&[("", ""); 0]);
        let outcome = match request.timeout(RESPONSE_TIMEOUT).send().await {
            Ok(response) => {
                self.visitor.keep(response.headers());
                match response.status() {
                    StatusCode::SEE_OTHER => PourOutcome::Done,
                    StatusCode::SERVICE_UNAVAILABLE => PourOutcome::NotDone,
                    StatusCode::GATEWAY_TIMEOUT => PourOutcome::Unknown,
                    other => panic!("unexpected status of a pour: {other}"),
                }
            }
            Err(e) if e.is_connect() => PourOutcome::NotDone,
            Err(e) => {
                assert!(!e.is_timeout(), "the node did not answer a pour: {e}");
                PourOutcome::Unknown
            }
        };
        match outcome {
            PourOutcome::Done => {
                self.done += 1;
                self.longest = self.longest.max(self.last.elapsed());
                self.last = Instant::now();
            }
            PourOutcome::NotDone => {}
            PourOutcome::Unknown => self.unknown += 1,
        }
        outcome
    }

    /// Returns the number of pours, as the node with this URL reports it.
    ///
    /// # Panics
    /// If an acknowledged pour is missing, or a pour was counted twice.
    pub async fn look(&self, url: &str) -> u64 {
        let session = self
            .visitor
            .at_url(url)
            .session()
            .await
            .expect("get the session");
        let poured = session["data"]["beers"].as_u64().unwrap_or(0);
        let expected = self.done..=self.done + self.unknown;
        assert!(
            expected.contains(&poured),
            "the session has {poured} pours instead of {expected:?}"
        );
        poured
    }

    async fn run(mut self, url: String, shared: Arc<LoadProgress>) -> Self {
        (self.last, self.longest) = (Instant::now(), Duration::ZERO);
        while !shared.is_over.load(Ordering::Relaxed) {
            if self.pour(&url).await == PourOutcome::Done {
                shared.done.fetch_add(1, Ordering::Relaxed);
            }
            tokio::time::sleep(PAUSE).await;
        }
        self.longest = self.longest.max(self.last.elapsed());
        self
    }
}

#[derive(Default)]
struct LoadProgress {
    is_over: AtomicBool,
    done: AtomicU64,
}

/// Concurrent pourers, and readers that check whether a session is accepted.
pub struct BackgroundLoad {
    shared: Arc<LoadProgress>,
    pourers: Vec<JoinHandle<Pourer>>,
    readers: Vec<JoinHandle<u64>>,
}

impl BackgroundLoad {
    /// Starts each pourer at its URL, and a reader with the session of `visitor` at each of `urls`.
    /// No read may fail.
    pub fn start<'a>(
        pourers: impl IntoIterator<Item = (Pourer, &'a str)>,
        visitor: &TestBrowser,
        urls: &[&str],
    ) -> Self {
        let shared = Arc::new(LoadProgress::default());
        let run = |(pourer, url): (Pourer, &str)| {
            tokio::spawn(pourer.run(url.to_owned(), shared.clone()))
        };
        let pourers = pourers.into_iter().map(run).collect();
        let readers = urls
            .iter()
            .map(|url| tokio::spawn(read(visitor.at_url(url), shared.clone())))
            .collect();
        Self {
            shared,
            pourers,
            readers,
        }
    }

    /// Number of acknowledged pours so far.
    pub fn done(&self) -> u64 {
        self.shared.done.load(Ordering::Relaxed)
    }

    /// Stops all clients. Returns the pourers in their order, and the number of reads.
    pub async fn end(self) -> (Vec<Pourer>, u64) {
        self.shared.is_over.store(true, Ordering::Relaxed);
        let mut pourers = Vec::new();
        for pourer in self.pourers {
            pourers.push(pourer.await.expect("run the pourer"));
        }
        let mut count = 0;
        for reader in self.readers {
            count += reader.await.expect("run the reader");
        }
        (pourers, count)
    }
}

/// Checks the session until the load is over. Returns the number of checks.
async fn read(visitor: TestBrowser, shared: Arc<LoadProgress>) -> u64 {
    let mut count = 0;
    while !shared.is_over.load(Ordering::Relaxed) {
        let started = Instant::now();
        let response = visitor
            .request(Method::GET, "/profile")
            .timeout(RESPONSE_TIMEOUT)
            .send()
            .await;
        let status = response.expect("check the session").status();
        assert_eq!(
            status,
            StatusCode::OK,
            "check {count} failed after {:?}",
            started.elapsed()
        );
        count += 1;
        tokio::time::sleep(PAUSE).await;
    }
    count
}
