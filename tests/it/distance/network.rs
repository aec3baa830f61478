//! Network: controls `tests/support/links`, which delays, limits and counts the traffic of nodes.

use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::harness::free_address;
use crate::program::NodeSetup;

/// What connects a node to all nodes before it. The connections of a direction share the rate.
#[derive(Clone, Copy)]
pub struct Link {
    pub round_trip_ms: u64,
    pub mbit_per_sec: u64,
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
            let bits_per_sec = link.mbit_per_sec * 1_000_000;
            self.call::<()>(&format!(
                "link {node} {} {bits_per_sec}",
                link.round_trip_ms
            ));
        }
        let placement: Placement = self.call(&format!("place {node} {}", free_address().port()));
        let wrapper: Vec<&str> = placement.wrapper.iter().map(String::as_str).collect();
        NodeSetup::new()
            .inside(&wrapper)
            .with("SOJOURN_WEB_LISTEN", &placement.web)
            .with("SOJOURN_CLUSTER_LISTEN", &placement.listen)
            .with("SOJOURN_CLUSTER_ADVERTISE", &placement.advertise)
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

    fn call<T: DeserializeOwned>(&mut self, command: &str) -> T {
        let input = self.child.stdin.as_mut().expect("get the input pipe");
        writeln!(input, "{command}").expect("send the command");
        let mut reply = String::new();
        self.replies.read_line(&mut reply).expect("read the reply");
        serde_json::from_str(&reply).unwrap_or_else(|error| panic!("{command}: {error}: {reply}"))
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // closes the program's input, which ends it
        let _ = self.child.wait();
    }
}
