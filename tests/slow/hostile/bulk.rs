//! Bulk: an app changes large collections as fast as it may, with the largest permitted commands.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;

use crate::fixtures::redis::wire::RespClient;

/// Members of each collection. A debug build is ten times slower.
const MEMBERS: usize = if cfg!(debug_assertions) {
    20_000
} else {
    300_000
};
/// Members that one command adds or removes.
const BATCH: usize = 10_000;

/// How often each command was accepted.
type Accepted = BTreeMap<String, usize>;

/// The app `bulk`. It has a thread of its own, so that its long replies delay no measured client.
pub struct BulkApp {
    is_over: Arc<AtomicBool>,
    thread: JoinHandle<Accepted>,
}

impl BulkApp {
    /// Fills the collections, and then begins to change them through each node in turn.
    pub async fn start(nodes: [SocketAddr; 3], password: String) -> Self {
        let mut client = connect(nodes[0], &password).await;
        for first in (0..MEMBERS).step_by(BATCH) {
            for line in additions(first) {
                while !is_accepted(&mut client, &line).await {}
            }
        }
        let is_over = Arc::new(AtomicBool::new(false));
        let changes = change_until(nodes, password, is_over.clone());
        let runtime = tokio::runtime::Handle::current();
        let thread = std::thread::spawn(move || runtime.block_on(changes));
        Self { is_over, thread }
    }

    pub fn finish(self) -> Accepted {
        self.is_over.store(true, Ordering::Relaxed);
        tokio::task::block_in_place(|| self.thread.join()).expect("join the app")
    }
}

async fn connect(node: SocketAddr, password: &str) -> RespClient {
    let mut client = RespClient::connect(node).await;
    assert_eq!(client.run(&["AUTH", "bulk", password]).await, "+OK");
    client
}

/// Sends a command, which may only be refused for the moment.
async fn is_accepted(client: &mut RespClient, line: &str) -> bool {
    let reply = client.run_line(line).await;
    let is_deferred = reply.starts_with("-TRYAGAIN");
    assert!(
        is_deferred || !reply.starts_with('-'),
        "{line:.30}: {reply}"
    );
    !is_deferred
}

/// Commands that add the members from this number on to a set and a sorted set.
fn additions(first: usize) -> [String; 2] {
    let mut sadd = "SADD bulk:set".to_owned();
    let mut zadd = "ZADD bulk:ranking".to_owned();
    for number in first..first + BATCH {
        let _ = write!(sadd, " member:{number}");
        let _ = write!(zadd, " {} member:{number}", number * 7_919 % MEMBERS);
    }
    [sadd, zadd]
}

async fn change_until(
    nodes: [SocketAddr; 3],
    password: String,
    is_over: Arc<AtomicBool>,
) -> Accepted {
    let mut accepted = Accepted::new();
    for (round, node) in nodes.into_iter().cycle().enumerate() {
        let mut client = connect(node, &password).await;
        let removals = [
            format!("SPOP bulk:set {BATCH}"),
            format!("ZREMRANGEBYRANK bulk:ranking 1 {BATCH}"),
        ];
        for line in [removals, additions(MEMBERS + round * BATCH)].concat() {
            if is_over.load(Ordering::Relaxed) {
                return accepted;
            }
            if is_accepted(&mut client, &line).await {
                let name = line.split(' ').next().unwrap_or_default();
                *accepted.entry(name.to_owned()).or_default() += 1;
            }
        }
    }
    accepted
}
