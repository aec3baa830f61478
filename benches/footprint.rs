//! How large is the binary, how soon is a new node ready, and how much memory does it use when idle?
//!
//! A node starts several times, each time on an empty data directory. The time runs from the start
//! of the process until `/readyz` answers 200. The node has the default cluster port, as on a first
//! try, so the time includes its wait for a cluster that expects it. Resident memory includes the
//! pages of the binary, which the kernel can drop and share; private memory does not. `restart`
//! measures what sessions add.

mod kit;

use std::fs;
use std::net::TcpListener;

use kit::figures::median;
use kit::node::{self, Node, SETTLE_TIME, ScratchDir};
use kit::table::{Table, TargetBound, print_target, print_title};

const ROUNDS: usize = 3;
/// The default of `cluster.listen`.
const CLUSTER_ADDRESS: &str = "127.0.0.1:3001";

/// One start of a new node.
struct FirstStart {
    ready_secs: f64,
    resident_mb: f64,
    private_mb: f64,
}

fn main() {
    print_title("footprint: size of the binary, first start, memory of an idle node");
    if let Err(error) = TcpListener::bind(CLUSTER_ADDRESS) {
        println!(
            "  cannot listen on {CLUSTER_ADDRESS}: {error}\n  hint: stop the node that uses it"
        );
        return;
    }
    let scratch = ScratchDir::new("footprint");
    let starts: Vec<FirstStart> = (0..kit::rounds(ROUNDS))
        .map(|round| measure_start(&scratch, round))
        .collect();
    let of = |value: fn(&FirstStart) -> f64| median(starts.iter().map(value));
    let binary = fs::metadata(node::program()).expect("read the size of the binary");
    let binary_mib = binary.len() as f64 / 1_048_576.0;
    let ready_secs = of(|start| start.ready_secs);
    let resident_mb = of(|start| start.resident_mb);
    let mut table = Table::new(&["binary", "first start", "resident", "private"]);
    table.row([
        format!("{binary_mib:.1} MiB"),
        format!("{ready_secs:.2} s"),
        format!("{resident_mb:.1} MB"),
        format!("{:.1} MB", of(|start| start.private_mb)),
    ]);
    table.print();
    print_target("binary, MiB", binary_mib, TargetBound::AtMost(28.0));
    print_target("seconds to ready", ready_secs, TargetBound::AtMost(0.3));
    print_target("idle memory, MB", resident_mb, TargetBound::AtMost(25.0));
}

fn measure_start(scratch: &ScratchDir, round: usize) -> FirstStart {
    let node = Node::with(
        &scratch.path(&format!("node-{round}")),
        &[("SOJOURN_CLUSTER_LISTEN", CLUSTER_ADDRESS)],
    );
    std::thread::sleep(SETTLE_TIME);
    FirstStart {
        ready_secs: node.ready_after.as_secs_f64(),
        resident_mb: node::rss_bytes(node.pid()) as f64 / 1e6,
        private_mb: node::private_bytes(node.pid()) as f64 / 1e6,
    }
}
