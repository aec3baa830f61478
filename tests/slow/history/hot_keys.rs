//! Hot keys: the app `hot` keeps changing a few keys, and reads each on every node as soon as it has changed.
//!
//! Every key has a *version* that only rises. So its history is linearizable only if each reply has at least the
//! newest version that any client had seen when the command was sent. A counter's version is its value. The expiring
//! key has a new name in each generation: its version is twice the generation, plus one once it has expired.
//!
//! A read lease lasts so briefly that a wrong one shows only in the first milliseconds of a fault. Readers therefore
//! keep their connections, and do not wait for a reply before they send the next `GET`.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::cluster::FaultyCluster;
use super::credentials::check_reply;
use super::record::ActionResult;
use crate::fixtures::redis::wire::{RespClient, encode_command};
use crate::fixtures::seeded_rng::SeededRng;

const APP: &str = "hot";
const KINDS: [KeyKind; 4] = [
    KeyKind::Counter(0),
    KeyKind::Counter(1),
    KeyKind::Counter(2),
    KeyKind::Expiring,
];
/// Long enough that reads are leased at first: they are not in the last half second.
const TIME_TO_LIVE_MS: &str = "800";
/// A renewal comes after this pause and up to `RENEWAL_SPREAD_MS` more, so some come too late.
const RENEWAL_PAUSE_MS: u64 = 300;
const RENEWAL_SPREAD_MS: u64 = 700;
/// How often a key is read while it does not change.
const READ_INTERVAL: Duration = Duration::from_millis(100);
/// The most reads on one connection that wait for their reply.
const IN_FLIGHT_MAX: usize = 256;
/// Longer than any pause of a node.
const READ_TIMEOUT: Duration = Duration::from_secs(10);
/// Short, so that a writer soon leaves a node that is cut off.
const WRITE_TIMEOUT: Duration = Duration::from_secs(1);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// How often the counters change.
#[derive(Debug, Clone, Copy)]
pub enum Pace {
    /// Leaves the processor to the other apps.
    Shared,
    Alone,
}

#[derive(Debug, Clone, Copy)]
enum KeyKind {
    Counter(u8),
    Expiring,
}

/// The app, while it runs.
pub struct HotKeyApp {
    state: Arc<AppState>,
    tasks: JoinSet<()>,
}

struct AppState {
    cluster: Arc<FaultyCluster>,
    password: String,
    is_over: AtomicBool,
    checked_replies: AtomicU64,
    violations: Mutex<Vec<String>>,
}

struct HotKey {
    kind: KeyKind,
    /// The newest version that a client has seen.
    newest: watch::Sender<u64>,
}

/// Changes one key, through any node.
struct Writer {
    state: Arc<AppState>,
    key: Arc<HotKey>,
    rng: SeededRng,
    /// By slot.
    clients: BTreeMap<usize, RespClient>,
}

struct NodeReply {
    slot: usize,
    text: String,
}

impl HotKeyApp {
    /// Adds the app. Each key gets a writer, and a reader in each slot.
    pub async fn start(cluster: &Arc<FaultyCluster>, pace: Pace, mut rng: SeededRng) -> Self {
        let state = Arc::new(AppState {
            cluster: cluster.clone(),
            password: cluster.add_app(APP).await,
            is_over: AtomicBool::new(false),
            checked_replies: AtomicU64::new(0),
            violations: Mutex::default(),
        });
        let mut tasks = JoinSet::new();
        for kind in KINDS {
            let key = Arc::new(HotKey::new(kind));
            for slot in 0..cluster.nodes.len() {
                tasks.spawn(state.clone().keep_reading(key.clone(), slot));
            }
            let writer = Writer {
                state: state.clone(),
                key,
                rng: rng.split(),
                clients: BTreeMap::new(),
            };
            match kind {
                KeyKind::Counter(_) => tasks.spawn(writer.keep_counting(pace)),
                KeyKind::Expiring => tasks.spawn(writer.keep_creating()),
            };
        }
        Self { state, tasks }
    }

    /// Stops the clients, and returns the violations.
    pub async fn finish(self) -> Vec<String> {
        let Self { state, tasks } = self;
        state.is_over.store(true, Ordering::SeqCst);
        tasks.join_all().await;
        let checked = state.checked_replies.load(Ordering::SeqCst);
        println!("hot keys: {checked} replies checked");
        assert!(checked > 0, "no node has answered for the hot keys");
        std::mem::take(&mut *state.violations.lock())
    }
}

impl Pace {
    fn pause_max_ms(self) -> u64 {
        match self {
            Self::Shared => 100,
            Self::Alone => 30,
        }
    }
}

impl HotKey {
    fn new(kind: KeyKind) -> Self {
        let first_version = match kind {
            KeyKind::Counter(_) => 0,
            // no client writes generation 0
            KeyKind::Expiring => 1,
        };
        Self {
            kind,
            newest: watch::Sender::new(first_version),
        }
    }

    fn newest(&self) -> u64 {
        *self.newest.borrow()
    }

    /// Notes that a client has seen this version. A new one wakes the readers.
    fn note(&self, version: u64) {
        self.newest.send_if_modified(|newest| {
            let is_new = version > *newest;
            *newest = version.max(*newest);
            is_new
        });
    }

    fn name(&self, version: u64) -> String {
        match self.kind {
            KeyKind::Counter(number) => format!("{APP}:counter:{number}"),
            KeyKind::Expiring => format!("{APP}:expiring:{}", version / 2),
        }
    }

    /// The version in the reply to a command that has named the key for version `least`.
    fn parse(&self, least: u64, reply: &str) -> Option<u64> {
        let alive = least - least % 2;
        match (self.kind, reply) {
            (KeyKind::Counter(_), "_") => Some(0),
            (KeyKind::Counter(_), _) => reply.strip_prefix([':', '$'])?.parse().ok(),
            (KeyKind::Expiring, "+OK" | "$alive" | ":1") => Some(alive),
            (KeyKind::Expiring, "_" | ":0") => Some(alive + 1),
            (KeyKind::Expiring, _) => None,
        }
    }
}

impl AppState {
    fn is_over(&self) -> bool {
        self.is_over.load(Ordering::SeqCst)
    }

    async fn connect(&self, slot: usize) -> Option<RespClient> {
        let connect = self.cluster.connect_app(slot, APP, &self.password);
        timeout(CONNECT_TIMEOUT, connect).await.ok()?.ok()
    }

    /// Checks that a reply has at least version `least`, unless the node has refused the command for now.
    fn check(&self, key: &HotKey, least: u64, NodeReply { slot, text }: NodeReply) {
        let (Ok(text) | Err(ActionResult::Unexpected(text))) = check_reply(Some(text)) else {
            return;
        };
        self.checked_replies.fetch_add(1, Ordering::SeqCst);
        match key.parse(least, &text) {
            Some(version) if version >= least => key.note(version),
            _ => self.violations.lock().push(format!(
                "node {slot} returned {text} for {}, which must have version {least} or later",
                key.name(least)
            )),
        }
    }

    async fn keep_reading(self: Arc<Self>, key: Arc<HotKey>, slot: usize) {
        while !self.is_over() {
            let is_running = self.cluster.running().contains(&slot);
            if is_running && let Some(client) = self.connect(slot).await {
                self.read_until_closed(client, &key, slot).await;
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    async fn read_until_closed(&self, mut client: RespClient, key: &HotKey, slot: usize) {
        let mut changes = key.newest.subscribe();
        // for each read without a reply: the newest version when it was sent
        let mut in_flight: VecDeque<u64> = VecDeque::new();
        while !self.is_over() {
            tokio::select! {
                reply = timeout(READ_TIMEOUT, client.try_read_reply()), if !in_flight.is_empty() => {
                    let (Ok(Some(text)), Some(least)) = (reply, in_flight.pop_front()) else {
                        return;
                    };
                    self.check(key, least, NodeReply { slot, text });
                }
                _ = timeout(READ_INTERVAL, changes.changed()), if in_flight.len() < IN_FLIGHT_MAX => {
                    let least = *changes.borrow_and_update();
                    in_flight.push_back(least);
                    let get = encode_command(&[b"GET".as_slice(), key.name(least).as_bytes()]);
                    client.send_bytes(&get).await;
                }
            }
        }
    }
}

impl Writer {
    async fn keep_counting(mut self, pace: Pace) {
        while !self.state.is_over() {
            let least = self.key.newest() + 1;
            self.write(least, "INCR", &[]).await;
            sleep(Duration::from_millis(
                1 + self.rng.below(pace.pause_max_ms()),
            ))
            .await;
        }
    }

    /// Creates one generation of the expiring key after the other, and renews each until it has expired.
    async fn keep_creating(mut self) {
        let mut alive = 0;
        while !self.state.is_over() {
            alive += 2;
            self.write(alive, "SET", &["alive", "PX", TIME_TO_LIVE_MS])
                .await;
            while self.key.newest() == alive && !self.state.is_over() {
                let pause_ms = RENEWAL_PAUSE_MS + self.rng.below(RENEWAL_SPREAD_MS);
                sleep(Duration::from_millis(pause_ms)).await;
                // if a reader has missed the key meanwhile, this must miss it too
                let least = self.key.newest();
                self.write(least, "PEXPIRE", &[TIME_TO_LIVE_MS]).await;
            }
            sleep(RETRY_PAUSE).await;
        }
    }

    /// Runs a command on the key, whose reply must have at least version `least`.
    async fn write(&mut self, least: u64, command: &str, arguments: &[&str]) {
        let name = self.key.name(least);
        let mut words = vec![command, name.as_str()];
        words.extend_from_slice(arguments);
        if let Some(reply) = self.send(&words).await {
            self.state.check(&self.key, least, reply);
        }
    }

    async fn send(&mut self, words: &[&str]) -> Option<NodeReply> {
        let slot = self.state.cluster.pick_running(&mut self.rng)?;
        let mut client = match self.clients.remove(&slot) {
            Some(client) => client,
            None => self.state.connect(slot).await?,
        };
        let text = timeout(WRITE_TIMEOUT, client.try_run(words)).await.ok()??;
        self.clients.insert(slot, client);
        Some(NodeReply { slot, text })
    }
}
