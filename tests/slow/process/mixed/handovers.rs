//! Handovers: the leadership passes between the two programs, by `cluster transfer` and by SIGTERM.
//!
//! After a failed handover, an ordinary election also produces a leader. So these checks read the
//! logs: the next node that leads must have received a request that names it.

use std::path::Path;

use serde_json::Value;

use super::MixedCluster;
use crate::fixtures::processes::make_leader;
use crate::kit::wait::until;

/// Makes openraft log each request to take over.
pub const LOG_FILTER: &str = "info,openraft::core::raft_core=info";
/// How that line begins. It ends with the id of the chosen node.
const REQUEST: &str = "Transfer Leader from";
/// What a new leader logs, with its term.
const LEADS: &str = "this node leads the cluster";

impl MixedCluster {
    /// Transfers the leadership from this node to each other one and back, and then restarts it
    /// while it leads. It must be the only node that runs `binary`.
    pub(super) fn hand_over_both_ways(&mut self, at: usize, binary: &Path) {
        for other in (0..3).filter(|other| *other != at) {
            self.transfer(at, other);
            self.transfer(other, at);
        }
        let successor = self.watch_handover(at, |cluster| cluster.restart(at, binary));
        println!("after SIGTERM, node {successor} took over from node {at}");
    }

    fn transfer(&mut self, from: usize, to: usize) {
        let id = self.node_id(to);
        let successor = self.watch_handover(from, |cluster| {
            cluster.setups[from].done(&["cluster", "transfer", &id]);
        });
        assert_eq!(successor, to, "another node took over from node {from}");
    }

    /// Makes `from` the leader and calls `hand_over`. Returns the next leader, which must be the
    /// node that `from` has chosen.
    fn watch_handover(&mut self, from: usize, hand_over: impl FnOnce(&mut Self)) -> usize {
        make_leader(&self.setups[from]);
        let starts = [0, 1, 2].map(|at| self.programs[at].log().len());
        hand_over(self);
        let new_log = |at: usize| self.programs[at].log().split_off(starts[at]);
        let mut first = None;
        until("another node leads", || {
            let others = (0..3).filter(|at| *at != from);
            first = others
                .filter_map(|at| Some((first_term_as_leader(&new_log(at))?, at)))
                .min();
            first.is_some()
        });
        let (_, successor) = first.expect("find the next leader");
        let log = new_log(successor);
        let own_name = format!(", to {}\"", self.node_id(successor));
        let was_chosen = log
            .lines()
            .take_while(|line| !line.contains(LEADS))
            .any(|line| line.contains(REQUEST) && line.contains(&own_name));
        assert!(
            was_chosen,
            "node {successor} leads, but node {from} did not hand over to it: {log}"
        );
        successor
    }

    fn node_id(&self, at: usize) -> String {
        let health = self.setups[at].json(&["healthcheck"]);
        health["node"]
            .as_str()
            .expect("read the node id")
            .to_owned()
    }
}

fn first_term_as_leader(log: &str) -> Option<u64> {
    let line = log.lines().find(|line| line.contains(LEADS))?;
    let fields: Value = serde_json::from_str(line).ok()?;
    fields["term"].as_u64()
}
