//! How do the rates change with more sessions and more nodes?
//!
//! Each row compares a cluster with a single node that has 10,000 sessions; in the first row, both
//! are equal. Checks are `GET /profile` with the cookies of up to 20,000 sessions from all parts of
//! the store. They go to the node that joined last: every node answers from its own memory, and
//! nodes that share the cores cannot show the sum. Writes are `PATCH /api/v1/session` through the
//! leader. `SESSIONS=100000 cargo bench --bench growth` limits the number of sessions.

mod kit;

use std::fs;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Instant;

use kit::child;
use kit::cluster::Cluster;
use kit::figures::median;
use kit::fill::{self, COOKIE_SECRET, LARGE_MEMORY};
use kit::load::{self, HttpLoad, LoadUser};
use kit::node::{self, ScratchDir};
use kit::shared::node::NodeSetup;
use kit::table::{Table, print_title, thousands};
use kit::writes::{self, WriteLoad, WriteTarget};

/// Numbers of sessions, each with the most nodes that have them. Five million need about 5 GB on
/// each node.
const SIZES: [(usize, usize); 3] = [(10_000, 5), (1_000_000, 5), (5_000_000, 1)];
const NODES: [usize; 3] = [1, 3, 5];
/// Most sessions that are checked. The node's cache has room for their users.
const CHECKED_SESSIONS_MAX: usize = 20_000;
/// Concurrent checks, and concurrent writes.
const CONCURRENCY: usize = 64;
const ROUNDS: usize = 3;
const ROUND_MILLIS: u64 = 800;

fn main() {
    match child::role().as_deref() {
        Some(fill::ROLE) => fill::run_child(),
        Some(load::ROLE) => load::run_child(),
        Some(writes::ROLE) => writes::run_child(),
        _ => measure(),
    }
}

fn measure() {
    print_title(
        "growth: session checks and writes with more sessions and nodes, compared with 10,000 on one node",
    );
    let sessions_max = std::env::var("SESSIONS")
        .ok()
        .and_then(|text| text.parse().ok())
        .unwrap_or(usize::MAX);
    let mut sizes = SIZES
        .map(|(sessions, nodes_max)| (sessions.min(sessions_max), nodes_max))
        .to_vec();
    sizes.dedup_by_key(|(sessions, _)| *sessions);
    let scratch = ScratchDir::new("growth");
    let smallest = start_node(&scratch.path("smallest"), sizes[0].0);
    let reference = SessionLoads::new(&smallest, sizes[0].0);
    let mut table = Table::new(&[
        "sessions", "nodes", "checks/s", "ratio", "writes/s", "ratio",
    ]);
    for (sessions, nodes_max) in sizes {
        let dir = scratch.path(&sessions.to_string());
        let mut cluster = start_node(&dir, sessions);
        for nodes in NODES.into_iter().filter(|nodes| *nodes <= nodes_max) {
            (cluster.setups.len()..nodes).for_each(|at| cluster.add(node_setup(&dir, at)));
            let cells = SessionLoads::new(&cluster, sessions).compare_with(&reference);
            table.row(
                [thousands(sessions as f64), nodes.to_string()]
                    .into_iter()
                    .chain(cells),
            );
        }
        drop(cluster);
        fs::remove_dir_all(&dir).expect("delete the data directories");
    }
    table.print();
}

/// Starts a cluster of one node with this many sessions.
fn start_node(dir: &Path, sessions: usize) -> Cluster {
    let start = Instant::now();
    let setup = node_setup(dir, 0);
    fill::create_sessions(&setup.data(), sessions);
    let cluster = Cluster::from_setups([setup]);
    fill::create_accounts(&cluster.setups[0], checked_sessions(sessions));
    eprintln!(
        "  a node with {} sessions after {:.1} s",
        thousands(sessions as f64),
        start.elapsed().as_secs_f64()
    );
    cluster
}

fn node_setup(dir: &Path, at: usize) -> NodeSetup {
    let setup = NodeSetup::measured(&dir.join(format!("node-{}", at + 1)));
    setup
        .with(LARGE_MEMORY.0, LARGE_MEMORY.1)
        .with(COOKIE_SECRET.0, COOKIE_SECRET.1)
}

/// The numbers of the sessions that are checked.
fn checked_sessions(sessions: usize) -> impl Iterator<Item = usize> {
    (0..sessions).step_by(sessions.div_ceil(CHECKED_SESSIONS_MAX))
}

/// The users of these sessions, who read their profiles.
fn readers(address: SocketAddr, sessions: impl Iterator<Item = usize>) -> Vec<LoadUser> {
    let cookie = fill::cookie(0);
    let user_id = fill::user_id(0);
    let (first, _) = node::reader(address, &cookie);
    // the profiles differ only in the id, which is also in the e-mail address
    let reader = |session: usize| LoadUser {
        request: first.request.replace(&cookie, &fill::cookie(session)),
        body: first.body.replace(&user_id, &fill::user_id(session)),
        reply_bytes: first.reply_bytes,
    };
    sessions.map(reader).collect()
}

/// The checks and writes of one cluster.
struct SessionLoads {
    checks: HttpLoad,
    writes: WriteLoad,
}

/// Checks and writes per second.
#[derive(Clone, Copy, Default)]
struct SessionRates {
    checks: f64,
    writes: f64,
}

impl SessionLoads {
    fn new(cluster: &Cluster, sessions: usize) -> Self {
        let address = cluster.setups[cluster.setups.len() - 1].web_address();
        let users = readers(address, checked_sessions(sessions));
        let checks = HttpLoad {
            address,
            users,
            connections: CONCURRENCY,
            millis: ROUND_MILLIS,
        };
        // the node reads each user from its database at the first check
        checks.run();
        let cookies = checked_sessions(sessions)
            .take(CONCURRENCY)
            .map(fill::cookie)
            .collect();
        let address = cluster.setups[cluster.leader()].web_address();
        Self {
            checks,
            writes: WriteLoad {
                address,
                target: WriteTarget::Node(cookies),
                millis: ROUND_MILLIS,
            },
        }
    }

    fn run(&self) -> SessionRates {
        SessionRates {
            checks: self.checks.run().per_second,
            writes: self.writes.run().per_second,
        }
    }

    /// Measures both clusters in turn. Returns the rates of this one, each with its ratio to that
    /// of the reference.
    fn compare_with(&self, reference: &Self) -> [String; 4] {
        // otherwise, the disk would still be busy with the new sessions
        rustix::fs::sync();
        let mut rounds = Vec::new();
        for round in 0..kit::rounds(ROUNDS) {
            let mut rates = [SessionRates::default(); 2];
            // alternate the order, because the first run can affect the second
            for side in [round % 2, 1 - round % 2] {
                rates[side] = [self, reference][side].run();
            }
            rounds.push(rates);
        }
        let rate = |value: fn(&SessionRates) -> f64| {
            thousands(median(rounds.iter().map(|[own, _]| value(own))))
        };
        let ratio = |value: fn(&SessionRates) -> f64| {
            format!(
                "{:.2}",
                median(
                    rounds
                        .iter()
                        .map(|[own, reference]| value(own) / value(reference))
                )
            )
        };
        [
            rate(|r| r.checks),
            ratio(|r| r.checks),
            rate(|r| r.writes),
            ratio(|r| r.writes),
        ]
    }
}
