//! Resp: the Redis protocol, through which apps share sessions with Sojourn as if it were their
//! Redis.
//!
//! # The path of a command
//! 1. `accept` takes the connection, within limits for each IP address and for clients without
//!    credentials.
//! 2. `connection` reads bytes. `decode` and `inline` turn them into commands.
//! 3. `client_session` holds the state of one client: who it is, its database, transaction and
//!    subscriptions. It checks the name of each command. Number of arguments and permission of
//!    commands on keys are checked where they run (`Txn::run` in `decide`).
//! 4. Commands on keys go to [`keyspace`](crate::keyspace) in batches. All others run in
//!    `commands`.
//! 5. `encode` writes the replies, and `sending` sends them together.
//!
//! `clients` lists all connections for `CLIENT LIST`, `CLIENT KILL` and `INFO`. `last_commands`
//! closes them when the node stops, or when `port_demand` closes the port. [`sentinel`] is a
//! second port, which tells apps which node to use. `invalidations` wait for clients with a cache,
//! and `observed_replies` counts hits and each app's `refusals`.
//!
//! The clients of [`connectors`] take the same path from step 2 on. Their `lane_stream` lets them move
//! to another node with their `connection_state`, and `arrival` continues the connection there. A
//! `moving_subscriber` also gets the messages that it has missed.
//!
//! # Decisions
//! - **Compatible with Redis 7.0.15, including error texts**, because client libraries compare
//!   them. Changing one of these texts is a change of the protocol.
//! - **Nothing is allocated for announced lengths.** Buffers grow only with received bytes. All
//!   bytes that a client can make the node hold have a limit, for each connection and for each app:
//!   unfinished commands, unread replies, queued messages.
//! - **Apps are separated by namespaces or key prefixes.** An app sees only its own keys, channels and
//!   clients. `redis.password` belongs to the user `default`, who sees all keys outside namespaces.
//! - **Credentials are checked again when apps or settings change.** A removed app is disconnected at
//!   once, and so are clients with a former `redis.password`.
//!
//! # Deliberately absent
//! `MONITOR` (it would show the sessions of all users), replication, Redis Cluster, modules,
//! blocking commands, and all commands for persistence and debugging.

pub mod accept;
mod arrival;
mod client_session;
mod client_tracking;
mod clients;
mod commands;
mod connection;
mod connection_state;
pub mod connectors;
pub mod decode;
mod encode;
mod inline;
mod invalidation_route;
mod invalidations;
mod known_clients;
mod lane_stream;
mod last_commands;
mod metrics;
mod moving_subscriber;
mod observed_replies;
mod password_throttle;
mod password_use;
mod port_demand;
mod refusals;
mod send_state;
mod sending;
pub mod sentinel;
mod server_view;
mod settings;
mod skipped_command;
mod stall_detector;
mod topology_hints;
mod transaction_queue;
mod unfinished_commands;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

pub use accept::{RedisListener, serve_listener};
use arc_swap::{ArcSwap, Guard};
use clients::{Clients, OpsPerSecond};
use commands::config::EncodingOptions;
pub use commands::docs::has_command;
use known_clients::KnownClients;
use metrics::RedisMetrics;
use parking_lot::Mutex;
use password_throttle::PasswordThrottle;
use port_demand::PortDemand;
pub use port_demand::watch_leader_contact;
use refusals::Refusals;
pub use refusals::{Harm, RefusalReason, RepeatedRefusal};
pub use settings::RedisSettings;
use sojourn_base::limits::SECURITY_LOG_LINES_PER_MINUTE;
use sojourn_base::logging::LogLimit;
use sojourn_base::{hex, random};
use sojourn_identity::Identity;
use stall_detector::StallDetector;
use tokio::sync::watch;

use crate::keyspace::{Keyspace, PerApp};

/// The Redis version that clients see. They choose features by it.
const VERSION: &str = "7.0.15";

/// A client that connected without credentials.
#[derive(Debug, Clone)]
pub struct UnauthenticatedClient {
    pub id: u64,
    pub address: SocketAddr,
    /// Set by `CLIENT SETNAME`; may be empty.
    pub name: String,
    pub last_command: &'static str,
}

/// Limits the log lines that clients can cause.
struct LogLimits {
    authenticated: LogLimit,
    known_clients: KnownClients,
    wrong_passwords: LogLimit,
    throttled_passwords: LogLimit,
    http_requests: LogLimit,
    large_values: LogLimit,
}

impl LogLimits {
    fn new() -> Self {
        let limit = || LogLimit::with_lines(SECURITY_LOG_LINES_PER_MINUTE, Duration::from_secs(60));
        Self {
            authenticated: limit(),
            known_clients: KnownClients::default(),
            wrong_passwords: limit(),
            throttled_passwords: limit(),
            http_requests: limit(),
            large_values: LogLimit::with_lines(10, Duration::from_secs(60)),
        }
    }
}

/// State that all connections share.
pub struct RedisContext {
    identity: Arc<Identity>,
    keyspace: Arc<Keyspace>,
    settings: ArcSwap<RedisSettings>,
    /// How often they were replaced.
    settings_changes: AtomicU64,
    /// The version of the rights for which idle clients were last woken.
    woken_for_rights: Mutex<(u64, u64)>,
    clients: Clients,
    port_demand: watch::Sender<PortDemand>,
    /// One shared pointer per app. Its reference count is the number of the app's connections.
    app_connections: PerApp<()>,
    /// Bytes of incomplete and queued commands, per app.
    unfinished_bytes: PerApp<AtomicUsize>,
    ops_per_second: OpsPerSecond,
    encoding_options: EncodingOptions,
    password_throttle: PasswordThrottle,
    stall_detector: StallDetector,
    refusals: Refusals,
    log_limits: LogLimits,
    metrics: RedisMetrics,
    /// Identifies this run of the program, as in Redis: 40 hexadecimal digits.
    run_id: String,
    started_at: Instant,
}

impl RedisContext {
    pub fn new(identity: Arc<Identity>, keyspace: Arc<Keyspace>, settings: RedisSettings) -> Self {
        let is_needed = settings.is_needed;
        let context = Self {
            identity,
            clients: Clients::new(keyspace.is_single_node()),
            keyspace,
            settings: ArcSwap::from_pointee(settings),
            settings_changes: AtomicU64::new(0),
            woken_for_rights: Mutex::default(),
            port_demand: watch::Sender::default(),
            app_connections: PerApp::default(),
            unfinished_bytes: PerApp::default(),
            ops_per_second: OpsPerSecond::new(),
            encoding_options: EncodingOptions::default(),
            password_throttle: PasswordThrottle::default(),
            stall_detector: StallDetector::new(),
            refusals: Refusals::default(),
            log_limits: LogLimits::new(),
            metrics: RedisMetrics::new(),
            run_id: hex::encode(&random::bytes::<20>()),
            started_at: Instant::now(),
        };
        context.set_port_needed(is_needed);
        context
    }

    /// Uses other settings from now on, also for open connections.
    pub fn set_settings(&self, settings: RedisSettings) {
        self.set_port_needed(settings.is_needed);
        self.settings.store(Arc::new(settings));
        self.settings_changes.fetch_add(1, Ordering::Release);
    }

    fn settings(&self) -> Guard<Arc<RedisSettings>> {
        self.settings.load()
    }

    /// Changes with the apps and the settings. Connections then check their credentials again.
    fn rights_version(&self) -> (u64, u64) {
        let settings_changes = self.settings_changes.load(Ordering::Acquire);
        (self.identity.apps.apps_version(), settings_changes)
    }

    /// Wakes all clients if apps or settings have changed. Call it several times a second.
    fn wake_clients_after_change(&self) {
        let current = self.rights_version();
        if std::mem::replace(&mut *self.woken_for_rights.lock(), current) != current {
            self.clients.wake_all();
        }
    }

    /// Whether clients may connect without credentials: there has been no app yet, and only this machine
    /// can connect.
    fn is_auth_optional(&self) -> bool {
        self.settings().is_auth_optional && !self.identity.apps.has_had_apps()
    }

    /// The number of commands since this node started.
    pub fn count_commands(&self) -> u64 {
        self.clients.totals(None).counts.commands
    }

    /// The names with which clients have authenticated since this node started.
    pub fn list_users(&self) -> BTreeSet<String> {
        self.clients.users()
    }

    /// The apps whose commands keep being refused at this node.
    pub fn report_refusals(&self) -> Vec<RepeatedRefusal> {
        self.refusals.report(self.identity.now())
    }

    /// At most `most` clients that connected without credentials. They are refused as soon as there
    /// is an app.
    pub fn unauthenticated_clients(&self, most: usize) -> Vec<UnauthenticatedClient> {
        let all = if self.is_auth_optional() {
            self.clients.all()
        } else {
            Vec::new()
        };
        let with_status = all.into_iter().map(|client| (client.status(), client));
        let default_user = with_status.filter(|(status, _)| status.user == "default");
        let details = default_user.map(|(status, client)| UnauthenticatedClient {
            id: client.id,
            address: client.address,
            name: status.name,
            last_command: status.last_command,
        });
        details.take(most).collect()
    }
}
