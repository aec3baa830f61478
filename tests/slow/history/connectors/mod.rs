//! Connectors: the app `queue` uses the cluster through `sojourn connect`, and must notice no fault.
//!
//! Each connector is a `process` of the real program. Its clients never repeat a command. They send
//! pipelines of reads, writes, scripts, transactions and `BRPOP` (`step`), some on a new connection
//! each time, as PHP does. Every connection has a counter of its own, which each of its writes raises
//! by one. So `check` knows the only right reply to every read and write. Producers also push jobs
//! to one list, from which workers pop them. `subscribers` get numbered messages.

mod check;
mod process;
mod step;
mod subscribers;

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use sojourn_base::clock::{Clock as _, SystemClock};
use sojourn_control::protocol::AppRegistration;
use sojourn_control::{AppRequest, ControlResponse};
use tokio::net::TcpStream;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use self::check::{ConnectionRecord, PipelineRecord};
use self::process::ConnectorProcess;
use self::step::{APP, Outcome, PREFIX, Step, counter_key};
use self::subscribers::Subscribers;
use super::cluster::FaultyCluster;
use super::credentials::run_as_app;
use super::network::CONNECTORS;
use crate::fixtures::redis::wire::RespClient;
use crate::fixtures::seeded_rng::SeededRng;
use crate::harness::eventually;

/// How long a client waits for a reply: longer than a connector waits for a quorum.
const REPLY_TIMEOUT: Duration = Duration::from_secs(45);
const PIPELINE_STEPS_MAX: u64 = 5;
/// The most pipelines on one connection; enough to outlast several faults.
const PIPELINES_MAX: u64 = 200;
/// The longest pause between two pipelines; leaves the processor to the other clients.
const PAUSE_MAX_MS: u64 = 150;
/// Counters that one command reads at the end.
const PAGE_COUNTERS: usize = 400;

/// What a client sends. Workers pop more than producers push, so `BRPOP` mostly has to wait.
#[derive(Debug, Clone, Copy)]
enum Role {
    Producer,
    /// A producer that connects for each pipeline, so that the connector reuses its lanes.
    BriefProducer,
    Worker,
    /// Sends only `GET` and `SET`. A repeated `SET` does no harm, so it cannot hide a late `GET`.
    SessionStore,
}

/// The clients of each connector.
const ROLES: [Role; 5] = [
    Role::Producer,
    Role::BriefProducer,
    Role::Worker,
    Role::Worker,
    Role::SessionStore,
];

/// The connectors and their clients, while they run.
pub struct ConnectedApp {
    state: Arc<AppState>,
    connectors: Vec<ConnectorProcess>,
    clients: JoinSet<()>,
    subscribers: Subscribers,
}

struct AppState {
    password: String,
    next_connection: AtomicUsize,
    records: Mutex<Vec<ConnectionRecord>>,
    is_over: AtomicBool,
}

impl ConnectedApp {
    /// Adds the app, and starts the connectors and their clients.
    pub async fn start(cluster: &FaultyCluster, mut rng: SeededRng) -> Self {
        let state = Arc::new(AppState {
            password: add_app(cluster).await,
            next_connection: AtomicUsize::new(0),
            records: Mutex::default(),
            is_over: AtomicBool::new(false),
        });
        let token = process::create_token(cluster).await;
        let mut connectors = Vec::new();
        let mut clients = JoinSet::new();
        for party in CONNECTORS {
            let connector = ConnectorProcess::start(cluster, party, &token).await;
            for role in ROLES {
                let state = state.clone();
                clients.spawn(state.run_client(connector.address, role, rng.split()));
            }
            connectors.push(connector);
        }
        let addresses = connectors.iter().map(|connector| connector.address);
        let subscribers = Subscribers::start(addresses, &state.password);
        Self {
            state,
            connectors,
            clients,
            subscribers,
        }
    }

    /// Stops the clients, pops the remaining jobs, reads all counters, and returns the violations.
    pub async fn finish(mut self, cluster: &FaultyCluster) -> Vec<String> {
        self.state.is_over.store(true, Ordering::SeqCst);
        self.clients.join_all().await;
        self.state.drain_queue(self.connectors[0].address).await;
        let mut records = std::mem::take(&mut *self.state.records.lock());
        for page in records.chunks_mut(PAGE_COUNTERS) {
            self.state.read_last_counts(cluster, page).await;
        }
        println!("{}", check::summary(&records));
        let mut violations = check::violations(&records);
        violations.extend(self.subscribers.finish().await);
        for connector in &mut self.connectors {
            println!("  {}", connector.summary());
            violations.extend(connector.early_end());
        }
        violations
    }
}

/// Adds the app, and returns its password.
async fn add_app(cluster: &FaultyCluster) -> String {
    let app = AppRegistration {
        name: APP.to_owned(),
        prefix: PREFIX.to_owned(),
        may_sign_in: false,
        share: 50,
        oauth: None,
    };
    match cluster
        .send_command(
            0,
            AppRequest::register(app, None).expect("describe the app"),
        )
        .await
    {
        Ok(ControlResponse::AppChanged(added)) => added.secret.unwrap_or_default(),
        other => panic!("the app was not added: {other:?}"),
    }
}

impl AppState {
    /// Uses one connection after the other until the run is over.
    async fn run_client(self: Arc<Self>, address: SocketAddr, role: Role, mut rng: SeededRng) {
        while !self.is_over.load(Ordering::SeqCst) {
            let Some(mut connection) = self.connect(address).await else {
                return;
            };
            let pipelines = match role {
                Role::BriefProducer => 1,
                Role::Producer | Role::Worker | Role::SessionStore => 1 + rng.below(PIPELINES_MAX),
            };
            for _ in 0..pipelines {
                let is_answered = connection.run(role.pick_pipeline(&mut rng)).await;
                sleep(Duration::from_millis(rng.below(PAUSE_MAX_MS))).await;
                if !is_answered || self.is_over.load(Ordering::SeqCst) {
                    break;
                }
            }
            self.records.lock().push(connection.record);
        }
    }

    /// Pops jobs until the list stays empty.
    async fn drain_queue(&self, address: SocketAddr) {
        let Some(mut connection) = self.connect(address).await else {
            return;
        };
        while connection.run(vec![Step::Pop]).await {
            let last = connection.record.exchanges().last();
            if matches!(last, Some((_, Outcome::TimedOut))) {
                break;
            }
        }
        self.records.lock().push(connection.record);
    }

    /// `None` if the connector has ended, which `finish` reports.
    async fn connect(&self, address: SocketAddr) -> Option<Connection<'_>> {
        let stream = TcpStream::connect(address).await.ok()?;
        stream.set_nodelay(true).expect("disable Nagle's algorithm");
        Some(Connection {
            client: RespClient::new(stream),
            password: &self.password,
            count: 0,
            record: ConnectionRecord {
                number: self.next_connection.fetch_add(1, Ordering::SeqCst),
                connector: address,
                pipelines: Vec::new(),
                last_count: 0,
            },
        })
    }

    /// Reads the counters of these connections directly from a node.
    async fn read_last_counts(&self, cluster: &FaultyCluster, records: &mut [ConnectionRecord]) {
        let keys: Vec<String> = records
            .iter()
            .map(|record| counter_key(record.number))
            .collect();
        let mut words = vec!["MGET"];
        words.extend(keys.iter().map(String::as_str));
        let node = &cluster.nodes[cluster.running()[0]];
        let mut reply = None;
        eventually("a node returns the counters", async || {
            let login = (APP, self.password.as_str());
            reply = run_as_app(node, login, &[&words]).await.ok();
            reply.is_some()
        })
        .await;
        let reply = reply.expect("read the reply");
        for (record, item) in records.iter_mut().zip(step::items(&reply)) {
            record.last_count = step::parse_count(item).expect("parse a counter");
        }
    }
}

impl Role {
    fn pick_pipeline(self, rng: &mut SeededRng) -> Vec<Step> {
        use Step::{Increment, Pop, Push, Read, Script, Set, Transaction};
        let steps: &[Step] = match self {
            Self::Producer | Self::BriefProducer => {
                &[Read, Read, Read, Increment, Set, Push, Script, Transaction]
            }
            Self::Worker => &[Pop, Pop, Pop, Pop, Read, Increment],
            Self::SessionStore => return vec![Read, Set],
        };
        (0..=rng.below(PIPELINE_STEPS_MAX))
            .map(|_| steps[rng.below(steps.len() as u64) as usize])
            .collect()
    }
}

/// A client's connection to a connector, and all that it has sent and received.
struct Connection<'a> {
    client: RespClient,
    password: &'a str,
    /// The counter after all steps that were sent.
    count: u64,
    record: ConnectionRecord,
}

impl Connection<'_> {
    /// Sends the steps at once, after the password if they are the first. Returns whether all
    /// succeeded.
    async fn run(&mut self, mut steps: Vec<Step>) -> bool {
        if self.record.pipelines.is_empty() {
            steps.insert(0, Step::Authenticate);
        }
        let sent_before = self.record.exchanges().count();
        let mut request = Vec::new();
        for (at, step) in steps.iter().enumerate() {
            self.count += u64::from(step.raises_count());
            let id = self.record.step_id(sent_before + at);
            request.extend(step.encode(id, self.count, self.password));
        }
        let sent_at = SystemClock.wall_ms();
        let begun = Instant::now();
        self.client.send_bytes(&request).await;
        let mut exchanges = Vec::new();
        let mut has_failed = false;
        for step in steps {
            let outcome = if has_failed {
                Outcome::Failed("an earlier step failed".to_owned())
            } else {
                self.read_outcome(step).await
            };
            has_failed = matches!(outcome, Outcome::Failed(_));
            exchanges.push((step, outcome));
        }
        self.record.pipelines.push(PipelineRecord {
            sent_at,
            took: begun.elapsed(),
            exchanges,
        });
        !has_failed
    }

    async fn read_outcome(&mut self, step: Step) -> Outcome {
        let mut last_reply = String::new();
        for _ in 0..step.replies() {
            last_reply = match timeout(REPLY_TIMEOUT, self.client.try_read_reply()).await {
                Ok(Some(error)) if error.starts_with('-') => return Outcome::Failed(error),
                Ok(Some(reply)) => reply,
                Ok(None) => return Outcome::Failed("the connection closed".to_owned()),
                Err(_) => return Outcome::Failed("no reply".to_owned()),
            };
        }
        step.parse(&last_reply)
            .unwrap_or(Outcome::Failed(last_reply))
    }
}
