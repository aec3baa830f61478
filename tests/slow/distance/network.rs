//! Network: controls `tests/support/links`, which delays, limits and counts the traffic of nodes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::SocketAddr;
use std::process::{Child, ChildStdout, Command, Stdio};

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::harness::free_address;
use crate::harness::program::NodeSetup;

/// What connects a node to all nodes before it. The connections of a direction share the rate.
#[derive(Clone, Copy)]
pub struct Link {
    pub round_trip_ms: u64,
    pub mbit_per_sec: u64,
}

pub const OVERSEAS: Link = Link {
    round_trip_ms: 150,
    mbit_per_sec: 10,
};

/// The URLs of an app beside a distant node.
#[derive(Deserialize)]
pub struct SiteApp {
    pub at_site: String,
    pub over_link: String,
}

/// A site behind NAT, with an app at its `127.0.0.1:8080`.
#[derive(Deserialize)]
pub struct RoutedSite {
    /// The only IP address outside that the site reaches.
    pub core_host: String,
    /// Where users at the site reach its port 443.
    pub https: SocketAddr,
    /// Runs a command at the site.
    pub wrapper: Vec<String>,
}

#[derive(Deserialize)]
struct Placement {
    web: String,
    listen: String,
    advertise: String,
    wrapper: Vec<String>,
}

pub struct Network {
    child: Child,
    replies: BufReader<ChildStdout>,
}

impl Network {
    pub fn start() -> Self {
        let program = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/support/links");
        let mut child = Command::new("python3")
            .args(["-B", program])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("run python3");
        let replies = BufReader::new(child.stdout.take().expect("take the output pipe"));
        Self { child, replies }
    }

    /// Prepares the node with this number. Nodes without a link come first, and share a LAN.
    pub fn place(&mut self, node: usize, link: Option<Link>) -> NodeSetup {
        if let Some(link) = link {
            self.add_link(node, link);
        }
        let placement: Placement = self.call(&format!("place {node} {}", free_address().port()));
        let wrapper: Vec<&str> = placement.wrapper.iter().map(String::as_str).collect();
        new_setup()
            .inside(&wrapper)
            .with("SOJOURN_WEB_LISTEN", &placement.web)
            .with("SOJOURN_CLUSTER_LISTEN", &placement.listen)
            .with("SOJOURN_CLUSTER_ADVERTISE", &placement.advertise)
    }

    /// Needs root, and a test that runs in a new network namespace.
    pub fn place_behind_router(&mut self, node: usize, link: Link) -> RoutedSite {
        self.add_link(node, link);
        self.call(&format!("router {node}"))
    }

    fn add_link(&mut self, node: usize, link: Link) {
        let bits_per_sec = link.mbit_per_sec * 1_000_000;
        self.call::<()>(&format!(
            "link {node} {} {bits_per_sec}",
            link.round_trip_ms
        ));
    }

    pub fn start_app(&mut self, node: usize) -> SiteApp {
        self.call(&format!("app {node}"))
    }

    pub fn change_public_address(&mut self, node: usize) {
        self.call::<()>(&format!("renumber {node}"));
    }

    /// Makes the node's router drop the packets of all open connections.
    pub fn forget_connections(&mut self, node: usize) {
        self.call::<()>(&format!("forget {node}"));
    }

    pub fn set_rate(&mut self, node: usize, kbit_per_sec: u64) {
        self.call::<()>(&format!("rate {node} {}", kbit_per_sec * 1_000));
    }

    /// Silences the link of one node.
    pub fn cut_off(&mut self, node: usize) {
        self.call::<()>(&format!("cut {node}"));
    }

    /// Silences all links: nothing arrives, and nothing is refused.
    pub fn cut(&mut self) {
        self.call::<()>("cut");
    }

    pub fn restore(&mut self) {
        self.call::<()>("restore");
    }

    /// The traffic of all links in both directions; in namespaces, with IP and TCP headers.
    pub fn carried_bytes(&mut self) -> u64 {
        self.call("carried")
    }

    pub fn carried_bytes_of(&mut self, node: usize) -> u64 {
        self.call(&format!("carried {node}"))
    }

    fn call<T: DeserializeOwned>(&mut self, command: &str) -> T {
        let input = self.child.stdin.as_mut().expect("get the input pipe");
        writeln!(input, "{command}").expect("send the command");
        let mut reply = String::new();
        self.replies.read_line(&mut reply).expect("read the reply");
        serde_json::from_str(&reply).unwrap_or_else(|error| panic!("{command}: {error}: {reply}"))
    }
}

/// A setup with the program that `TEST_NEW_BINARY` names, or else with that of this build.
pub fn new_setup() -> NodeSetup {
    let mut setup = NodeSetup::new();
    if let Some(binary) = std::env::var_os("TEST_NEW_BINARY") {
        setup.set_binary(&std::fs::canonicalize(binary).expect("find TEST_NEW_BINARY"));
    }
    setup
}

impl Drop for Network {
    fn drop(&mut self) {
        // closes the program's input, which ends it
        let _ = self.child.wait();
    }
}
