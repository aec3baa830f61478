//! Clients: the list of all connections, for `CLIENT LIST`, `CLIENT KILL` and `INFO`, and to wake
//! or close them.

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Instant;

use parking_lot::Mutex;
use sojourn_base::random;
use tokio::sync::Notify;

use super::invalidations::InvalidationQueue;

#[derive(Default)]
pub struct Clients {
    table: Mutex<ClientTable>,
    last_id: AtomicU64,
    /// Whether the port is closed.
    is_stopping: AtomicBool,
    ending: Mutex<Option<Ending>>,
}

/// Since when, and how, all connections have to end.
#[derive(Debug, Clone, Copy)]
pub struct Ending {
    pub since: Instant,
    pub new_clients: NewClients,
}

/// What happens to a client that connects again after its connection has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NewClients {
    Refused,
    /// The socket outlives this process, and the next one serves them.
    Wait,
}

#[derive(Default)]
struct ClientTable {
    connected: BTreeMap<u64, Arc<ClientInfo>>,
    /// What the closed connections have done, by their last user.
    closed: BTreeMap<String, ClientTotals>,
}

/// The figures of several connections, for `INFO`.
#[derive(Debug, Clone, Copy, Default)]
pub struct ClientTotals {
    /// Connections since the start.
    pub accepted: u64,
    pub connected: u64,
    /// Connections that track keys.
    pub tracking: u64,
    pub counts: CommandCounts,
}

/// The counts of one connection. Each connection has its own, so that counting never waits for a
/// lock.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CommandCounts {
    pub commands: u64,
    pub errors: u64,
    /// Reads that found their key, and reads that did not.
    pub hits: u64,
    pub misses: u64,
}

impl CommandCounts {
    fn add(&mut self, other: Self) {
        self.commands += other.commands;
        self.errors += other.errors;
        self.hits += other.hits;
        self.misses += other.misses;
    }
}

/// Measures the rate of commands between two calls of `INFO`.
pub struct OpsPerSecond(Mutex<OpsSample>);

struct OpsSample {
    taken_at: Instant,
    commands: u64,
    ops_per_second: u64,
}

impl OpsPerSecond {
    pub fn new() -> Self {
        Self(Mutex::new(OpsSample {
            taken_at: Instant::now(),
            commands: 0,
            ops_per_second: 0,
        }))
    }

    /// Commands per second since the last sample. `commands` is the total until now. A sample lasts
    /// at least a second.
    pub fn measure(&self, commands: u64) -> u64 {
        let mut sample = self.0.lock();
        let millis = sample.taken_at.elapsed().as_millis();
        if millis >= 1_000 {
            let rate = u128::from(commands.saturating_sub(sample.commands)) * 1_000 / millis;
            *sample = OpsSample {
                taken_at: Instant::now(),
                commands,
                ops_per_second: u64::try_from(rate).unwrap_or(u64::MAX),
            };
        }
        sample.ops_per_second
    }
}

/// What other connections can see of a connection.
pub struct ClientInfo {
    pub id: u64,
    pub address: SocketAddr,
    pub local_address: SocketAddr,
    pub connected_at: Instant,
    status: Mutex<ClientStatus>,
    pub unread_bytes: AtomicUsize,
    /// Whether it closes after its current command.
    pub is_closing: AtomicBool,
    /// Wakes the connection, to close it, to check its credentials or to send invalidations.
    pub wake: Notify,
    /// The same, while a command of the connection waits for an element.
    pub wake_blocked: Notify,
    pub invalidations: InvalidationQueue,
}

/// The status that a connection last published.
#[derive(Debug, Clone, Default)]
pub struct ClientStatus {
    pub name: String,
    pub library: Library,
    pub user: String,
    pub db: u8,
    pub proto: i64,
    pub channels: usize,
    pub patterns: usize,
    pub shard_channels: usize,
    /// `None` while the client tracks no keys.
    pub tracking: Option<TrackingStatus>,
    /// Number of queued commands; `None` outside `MULTI`.
    pub queued_commands: Option<usize>,
    pub last_command: &'static str,
    pub last_active_at: Option<Instant>,
    pub counts: CommandCounts,
}

/// The client's library, as `CLIENT SETINFO` has named it.
#[derive(Debug, Clone, Default)]
pub struct Library {
    pub name: String,
    pub version: String,
}

#[derive(Debug, Clone, Copy)]
pub struct TrackingStatus {
    /// The id of the connection that gets the invalidations; 0 for the client's own.
    pub redirect: i64,
    pub is_broadcast: bool,
    /// Whether that connection has ended.
    pub is_broken: bool,
}

impl ClientStatus {
    pub fn is_subscribed(&self) -> bool {
        self.channels + self.patterns + self.shard_channels > 0
    }

    /// The letters of Redis for this status.
    fn flags(&self) -> String {
        let all = [
            ('P', self.is_subscribed()),
            ('x', self.queued_commands.is_some()),
            ('t', self.tracking.is_some()),
            (
                'R',
                self.tracking.is_some_and(|tracking| tracking.is_broken),
            ),
            (
                'B',
                self.tracking.is_some_and(|tracking| tracking.is_broadcast),
            ),
        ];
        let set = all
            .into_iter()
            .filter_map(|(letter, is_set)| is_set.then_some(letter));
        let flags: String = set.collect();
        if flags.is_empty() { "N".into() } else { flags }
    }
}

/// Removes a connection from the list when dropped.
pub struct ClientRegistration {
    context: Arc<super::RedisContext>,
    id: u64,
}

impl Clients {
    /// An empty list. In a cluster, its ids begin at a random number: behind a balancer, a client
    /// may name the id of a connection to another node, which must not mean one of this node.
    pub fn new(is_single_node: bool) -> Self {
        // far below 2^53, up to which JavaScript counts exactly
        let first_id = u64::from_le_bytes(random::bytes()) >> 16;
        Self {
            last_id: AtomicU64::new(if is_single_node { 0 } else { first_id }),
            ..Self::default()
        }
    }

    pub fn register(
        context: &Arc<super::RedisContext>,
        address: SocketAddr,
        local: SocketAddr,
    ) -> (Arc<ClientInfo>, ClientRegistration) {
        let clients = &context.clients;
        let id = clients.last_id.fetch_add(1, Ordering::Relaxed) + 1;
        let client = Arc::new(ClientInfo {
            id,
            address,
            local_address: local,
            connected_at: Instant::now(),
            status: Mutex::default(),
            unread_bytes: AtomicUsize::new(0),
            is_closing: AtomicBool::new(false),
            wake: Notify::new(),
            wake_blocked: Notify::new(),
            invalidations: InvalidationQueue::default(),
        });
        clients.table.lock().connected.insert(id, client.clone());
        (
            client,
            ClientRegistration {
                context: context.clone(),
                id,
            },
        )
    }

    /// All connections, the oldest first.
    pub fn all(&self) -> Vec<Arc<ClientInfo>> {
        self.table.lock().connected.values().cloned().collect()
    }

    pub fn find(&self, id: u64) -> Option<Arc<ClientInfo>> {
        self.table.lock().connected.get(&id).cloned()
    }

    /// The figures of the connections of one user, or of all.
    pub fn totals(&self, user: Option<&str>) -> ClientTotals {
        let is_counted = |name: &str| user.is_none_or(|user| user == name);
        let table = self.table.lock();
        let mut totals = ClientTotals::default();
        for (_, closed) in table.closed.iter().filter(|(name, _)| is_counted(name)) {
            totals.accepted += closed.accepted;
            totals.counts.add(closed.counts);
        }
        for client in table.connected.values() {
            let status = client.status.lock();
            if is_counted(&status.user) {
                totals.accepted += 1;
                totals.connected += 1;
                totals.tracking += u64::from(status.tracking.is_some());
                totals.counts.add(status.counts);
            }
        }
        totals
    }

    /// The users of all connections since the start.
    pub fn users(&self) -> BTreeSet<String> {
        let table = self.table.lock();
        let mut users: BTreeSet<String> = table.closed.keys().cloned().collect();
        for client in table.connected.values() {
            let status = client.status.lock();
            if !users.contains(&status.user) {
                users.insert(status.user.clone());
            }
        }
        users
    }

    /// Makes all connections end after their last commands, also those that are registered later.
    pub fn stop(&self, new_clients: NewClients) {
        let since = Instant::now();
        self.ending
            .lock()
            .get_or_insert(Ending { since, new_clients });
        self.is_stopping.store(true, Ordering::SeqCst);
        self.wake_all();
    }

    /// Undoes [`stop`](Self::stop), when the port opens again.
    pub fn resume(&self) {
        self.is_stopping.store(false, Ordering::SeqCst);
        *self.ending.lock() = None;
    }

    /// That of the first [`stop`](Self::stop), unless the port has opened again.
    pub fn ending(&self) -> Option<Ending> {
        *self.ending.lock()
    }

    /// Whether all connections have to end: the node stops, or is cut off.
    pub fn are_stopping(&self) -> bool {
        self.is_stopping.load(Ordering::SeqCst)
    }

    /// Wakes all connections, so that they check their credentials.
    pub fn wake_all(&self) {
        self.table
            .lock()
            .connected
            .values()
            .for_each(|client| client.wake_up());
    }
}

impl Drop for ClientRegistration {
    fn drop(&mut self) {
        let mut table = self.context.clients.table.lock();
        if let Some(client) = table.connected.remove(&self.id) {
            let status = client.status();
            let closed = table.closed.entry(status.user).or_default();
            closed.accepted += 1;
            closed.counts.add(status.counts);
            client.invalidations.break_routes();
        }
    }
}

impl ClientInfo {
    pub fn status(&self) -> ClientStatus {
        self.status.lock().clone()
    }

    pub fn update_status(&self, change: impl FnOnce(&mut ClientStatus)) {
        change(&mut self.status.lock());
    }

    /// Closes the connection after its current command.
    pub fn close(&self) {
        self.is_closing.store(true, Ordering::Relaxed);
        self.wake_up();
    }

    pub fn wake_up(&self) {
        self.wake.notify_one();
        self.wake_blocked.notify_one();
    }

    /// The line in `CLIENT LIST`, in the format of Redis 7.0, with the library as in Redis 7.2.
    pub fn list_line(&self) -> String {
        let status = self.status();
        let queued = status
            .queued_commands
            .map_or(-1, |queued| i64::try_from(queued).unwrap_or(i64::MAX));
        let flags = status.flags();
        format!(
            "id={} addr={} laddr={} fd=0 name={} age={} idle={} flags={flags} db={} sub={} psub={} ssub={} multi={queued} \
             qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=0 rbs=0 rbp=0 obl=0 oll=0 omem={} tot-mem=0 events=r cmd={} user={} \
             redir={} resp={} lib-name={} lib-ver={}",
            self.id,
            self.address,
            self.local_address,
            status.name,
            self.connected_at.elapsed().as_secs(),
            status
                .last_active_at
                .unwrap_or(self.connected_at)
                .elapsed()
                .as_secs(),
            status.db,
            status.channels,
            status.patterns,
            status.shard_channels,
            self.unread_bytes.load(Ordering::Relaxed),
            if status.last_command.is_empty() {
                "NULL"
            } else {
                status.last_command
            },
            status.user,
            status.tracking.map_or(-1, |tracking| tracking.redirect),
            status.proto,
            status.library.name,
            status.library.version,
        )
    }
}
