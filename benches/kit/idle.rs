//! Idle: the share of a core that a node uses without requests, including its counts of sessions.
//!
//! A node scans all sessions for the gauge `sojourn_sessions`, and then pauses for at least 200
//! times as long. A fixed window would either miss the scan or give it too much weight. So the
//! window runs from the end of one scan to the end of a later one. To see a scan end, the bench adds
//! a session and watches the gauge. The result includes the cost of answering for the metrics.

use std::net::SocketAddr;
use std::path::Path;
use std::time::{Duration, Instant};

use super::cluster::wait_until;
use super::fill::{self, LARGE_MEMORY};
use super::node::{self, Node};
use super::shared::ports::free_address;
use super::shared::resp::RespConnection;

/// The most that scans can use, given their pause.
pub const SCAN_PERCENT_MAX: f64 = 100.0 / 200.0;
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// The processor time of an idle node.
pub struct IdleUsage {
    pub window: Duration,
    /// Scans in the window. If there are none, `core_percent` lacks their cost.
    pub scans: usize,
    pub core_percent: f64,
}

/// Starts a node on a directory that has sessions, and watches it for this long.
pub fn measure(dir: &Path, duration: Duration) -> IdleUsage {
    let metrics = free_address();
    let redis_port = free_address();
    let node = Node::with(
        dir,
        &[
            LARGE_MEMORY,
            ("SOJOURN_METRICS_LISTEN", &metrics.to_string()),
            ("SOJOURN_REDIS_LISTEN", &redis_port.to_string()),
        ],
    );
    wait_until("the first scan has ended", || counted_sessions(metrics) > 0);
    node::wait_until_idle(node.pid());
    let mut sessions = counted_sessions(metrics);
    add_session(redis_port, sessions);

    let start = Instant::now();
    let cpu_before = node::cpu(node.pid());
    let mut usage = IdleUsage {
        window: Duration::ZERO,
        scans: 0,
        core_percent: 0.0,
    };
    while start.elapsed() < duration {
        std::thread::sleep(POLL_INTERVAL);
        let has_scanned = counted_sessions(metrics) > sessions;
        if has_scanned {
            usage.scans += 1;
            sessions += 1;
            add_session(redis_port, sessions);
        }
        if has_scanned || usage.scans == 0 {
            let cpu = node::cpu(node.pid()) - cpu_before;
            usage.window = start.elapsed();
            usage.core_percent = 100.0 * cpu.div_duration_f64(usage.window);
        }
    }
    usage
}

fn counted_sessions(metrics: SocketAddr) -> usize {
    node::read_metric(metrics, "sojourn_sessions").unwrap_or(0.0) as usize
}

fn add_session(redis_port: SocketAddr, number: usize) {
    let key = format!("sess:{}", fill::sid(number));
    RespConnection::to(redis_port)
        .call(&["SETEX", &key, "86400", r#"{"cookie":{}}"#])
        .expect("add a session");
}
