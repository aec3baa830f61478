//! Connector: what `sojourn connect` costs an app, compared with the Redis port of a node.

use std::fs;
use std::net::SocketAddr;
use std::process::{Command, Stdio};

use crate::app::Framework;
use crate::kit::cluster::wait_until;
use crate::kit::node::{ScratchDir, private_bytes, program};
use crate::kit::shared::node::NodeSetup;
use crate::kit::shared::ports::free_address;
use crate::kit::shared::process::Process;
use crate::kit::table::{TargetBound, print_target};
use crate::store::Store;
use crate::{Workload, bare, compare, new_table};

const CLIENTS: usize = 1_000;

static WORKLOADS: [Workload; 6] = [
    Workload::new("express-read", Framework::Express, "read"),
    Workload::new("express-save", Framework::Express, "save"),
    Workload::new("django-read", Framework::Django, "read"),
    Workload::new("django-save", Framework::Django, "save"),
    Workload::new("php-read", Framework::Php, "read"),
    Workload::new("php-save", Framework::Php, "save"),
];

/// A running connector; killed when dropped.
struct Connector {
    process: Process,
    address: SocketAddr,
}

impl Connector {
    fn start(node: &NodeSetup, scratch: &ScratchDir) -> Self {
        let token = node.done(&["cluster", "token", "--connector"]);
        let address = free_address();
        let command = || {
            let mut command = Command::new(program());
            command.args(["connect", "--listen", &address.to_string()]);
            command
        };
        let log = fs::File::create(scratch.path("connector.log")).expect("create the log file");
        let process = command()
            .env("SOJOURN_CONNECT", token)
            .stdin(Stdio::null())
            .stderr(log)
            .spawn()
            .map(Process::killed_on_drop)
            .expect("start the connector");
        let connector = Self { process, address };
        wait_until("the connector serves", || {
            let checked = command().arg("--check").output();
            checked.is_ok_and(|output| output.status.success())
        });
        connector
    }
}

pub fn select_workloads() -> Vec<Workload> {
    Workload::select("connector", &WORKLOADS)
}

pub async fn compare_with_direct(workloads: &[Workload], scratch: &ScratchDir) {
    // a node each, because both apps use the same keys
    let relayed = Store::sojourn(scratch, "relayed", 1);
    let connector = Connector::start(relayed.first_leader().expect("find the node"), scratch);
    let stores = [
        Store::sojourn(scratch, "direct", 1),
        relayed.at("connector", connector.address),
    ];
    println!("\none node, with and without a connector\n");
    let mut table = new_table("app and its port");
    let ratios = compare(workloads, &stores, scratch, &mut table).await;
    table.print();
    for (workload, ratio) in workloads.iter().zip(ratios) {
        let what = format!("{}: rate with a connector / without", workload.name);
        print_target(&what, ratio, TargetBound::AtLeast(0.85));
    }
    for (command, added_ms) in bare::added_latencies(&stores).await {
        let what = format!("milliseconds that a connector adds to {command}");
        print_target(&what, added_ms, TargetBound::AtMost(0.2));
    }
    let _clients = bare::connect_clients(&stores[1], CLIENTS).await;
    let megabytes = private_bytes(connector.process.id()) as f64 / 1e6;
    let what = format!("MB of private memory of a connector with {CLIENTS} clients");
    print_target(&what, megabytes, TargetBound::AtMost(20.0));
}
