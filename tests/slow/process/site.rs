//! Site: three nodes behind one address, as people and apps meet them.
//!
//! Each page comes from another node than the one before.

use crate::fixtures::processes::place;
use crate::harness::TestFront;
use crate::harness::program::{NodeProcess, NodeSetup};
use crate::kit::cluster::{leads, together};
use crate::kit::wait::until;

pub struct Site {
    pub front: TestFront,
    pub nodes: Vec<NodeProcess>,
    pub setups: Vec<NodeSetup>,
}

impl Site {
    /// Starts three nodes. `configure` adds settings to each.
    pub async fn start(configure: impl Fn(NodeSetup) -> NodeSetup) -> Self {
        let front = TestFront::start().await;
        let setups = [place(), place(), place()]
            .map(|setup| configure(setup.with("SOJOURN_PUBLIC_URL", &front.url)));
        let nodes = together(&setups);
        front.set_nodes(nodes.iter().map(|node| node.url.as_str()));
        Self {
            front,
            nodes,
            setups: setups.into(),
        }
    }

    /// Kills the leader, and waits until another node leads.
    pub fn kill_leader(&mut self) {
        let mut leader = None;
        until("a node leads", || {
            leader = self.setups.iter().position(leads);
            leader.is_some()
        });
        let leader = leader.expect("find the leader");
        self.nodes.remove(leader).kill();
        self.setups.remove(leader);
        self.front
            .set_nodes(self.nodes.iter().map(|node| node.url.as_str()));
        until("another node leads", || self.setups.iter().any(leads));
    }
}
