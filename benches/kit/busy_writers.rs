//! Busy writers: Redis clients that write throughout a failover, and then check what was stored.
//!
//! Each writer appends 0, 1, 2… to its own list, and always has one `RPUSH` under way. It never
//! repeats a write, because that could apply it twice. After a failure it connects again, and sends
//! nothing until it has a connection. So waiting for a new master is a pause, and not a failure.

use std::collections::HashSet;
use std::net::SocketAddr;
use std::sync::OnceLock;
use std::time::{Duration, Instant};

use redis::{Commands as _, Connection};

use super::redis::connect;
use super::sentinel::connect_to_master;

pub const WRITERS: usize = 8;
const TIME_BEFORE_KILL: Duration = Duration::from_millis(500);
/// A writer stops when this many writes were acknowledged after the kill.
const WRITES_AFTER_KILL: usize = 50;
const RECONNECT_INTERVAL: Duration = Duration::from_millis(20);
/// How long writes may be unavailable before the bench fails.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(60);

/// How writers find their server.
pub enum Route {
    Direct(SocketAddr),
    Sentinels(Vec<SocketAddr>),
}

impl Route {
    fn wait_for_connection(&self, deadline: Instant) -> Connection {
        loop {
            assert!(Instant::now() < deadline, "no server accepts writes");
            let connection = match self {
                Self::Direct(address) => connect(*address),
                Self::Sentinels(sentinels) => sentinels.iter().copied().find_map(connect_to_master),
            };
            if let Some(connection) = connection {
                return connection;
            }
            std::thread::sleep(RECONNECT_INTERVAL);
        }
    }
}

/// What became of the writes.
#[derive(Default)]
pub struct WriteCounts {
    pub acknowledged: usize,
    /// Sent, but answered with an error or not at all.
    pub failed: usize,
    /// Acknowledged, but missing afterwards.
    pub lost: usize,
    /// Sent once, but stored again.
    pub duplicated: usize,
    /// The longest time between two acknowledgements to one writer.
    pub longest_pause: Duration,
}

impl WriteCounts {
    fn merge(&mut self, other: &Self) {
        self.acknowledged += other.acknowledged;
        self.failed += other.failed;
        self.lost += other.lost;
        self.duplicated += other.duplicated;
        self.longest_pause = self.longest_pause.max(other.longest_pause);
    }

    /// Calls `kill` while writers are busy, and adds their counts. Returns the result of `kill`.
    pub fn record_kill<T>(&mut self, route: &Route, kill: impl FnOnce() -> T) -> T {
        let killed = &OnceLock::new();
        std::thread::scope(|scope| {
            let writers: Vec<_> = (0..WRITERS)
                .map(|number| scope.spawn(move || write(route, &format!("list:{number}"), killed)))
                .collect();
            std::thread::sleep(TIME_BEFORE_KILL);
            let result = kill();
            killed.set(()).expect("report the kill");
            for writer in writers {
                self.merge(&writer.join().expect("run a writer"));
            }
            result
        })
    }
}

fn write(route: &Route, key: &str, killed: &OnceLock<()>) -> WriteCounts {
    let deadline = Instant::now() + FAILOVER_TIMEOUT;
    let mut connection = route.wait_for_connection(deadline);
    let mut acknowledged = HashSet::new();
    let mut failed = 0;
    let mut longest_pause = Duration::ZERO;
    let mut last_success = Instant::now();
    let mut writes_after_kill = 0;
    while writes_after_kill < WRITES_AFTER_KILL {
        assert!(Instant::now() < deadline, "the failover did not finish");
        let number = acknowledged.len() + failed;
        if connection.rpush::<_, _, usize>(key, number).is_ok() {
            acknowledged.insert(number);
            longest_pause = longest_pause.max(last_success.elapsed());
            last_success = Instant::now();
            writes_after_kill += usize::from(killed.get().is_some());
        } else {
            failed += 1;
            std::thread::sleep(RECONNECT_INTERVAL);
            connection = route.wait_for_connection(deadline);
        }
    }
    let list: Vec<usize> = connection.lrange(key, 0, -1).expect("read the list");
    connection.del::<_, ()>(key).expect("delete the list");
    let stored: HashSet<usize> = list.iter().copied().collect();
    WriteCounts {
        acknowledged: acknowledged.len(),
        failed,
        lost: acknowledged.difference(&stored).count(),
        duplicated: list.len() - stored.len(),
        longest_pause,
    }
}
