//! Node names: how operators call the nodes.
//!
//! Each node stores its name in the cluster, where it outlives the node, so that log lines and
//! reports can also name a node that is down.

use std::collections::BTreeMap;

use bytes::Bytes;
use sojourn_base::error::Result;
use sojourn_store::decide::{CompareAndSet, Op, Outcome};
use sojourn_store::replicated_log::ReplicatedLog as _;
use sojourn_store::state::{Key, State, codec};

use super::RaftLog;
use super::context::RaftContext;
use super::membership::seats::plan_seat;
use super::types::NodeId;

/// Removed nodes keep their names until there are more, so that an operator can report one as stolen,
/// and a new join token lets it come back.
const REMOVED_NAMES_MAX: usize = 100;

/// The key of the entry with the names of all nodes.
fn names_key() -> Key {
    Key::setting("node_names")
}

/// The encoded entry with the names of all nodes, and the names.
pub fn read_node_names(state: &State) -> (Option<Bytes>, BTreeMap<NodeId, String>) {
    let entry = state.generation().entries.get(&names_key());
    let encoded = entry.map(|entry| Bytes::copy_from_slice(entry.value()));
    let names = encoded
        .as_ref()
        .and_then(|encoded| codec::decode(encoded).ok())
        .unwrap_or_default();
    (encoded, names)
}

/// The name that a node has published, for log lines; empty if there is none.
pub fn node_name(context: &RaftContext, id: NodeId) -> String {
    read_node_names(&context.state)
        .1
        .remove(&id)
        .unwrap_or_default()
}

impl RaftLog {
    /// The names of the nodes that have published one, also of nodes that are down or removed.
    pub fn node_names(&self) -> BTreeMap<NodeId, String> {
        read_node_names(&self.context.state).1
    }

    /// Stores this node's name in the cluster, where it outlives the node. Returns whether this
    /// call stored it: it may be there already, or other nodes may keep storing theirs.
    ///
    /// With its first name, a node that has joined claims the seats of its predecessors.
    ///
    /// # Errors
    /// Those of [`submit`](sojourn_store::replicated_log::ReplicatedLog::submit).
    pub async fn publish_name(&self, name: &str, is_explicit: bool) -> Result<bool> {
        if !self.node_names().contains_key(&self.node_id()) {
            // it claims only once, so it must know the present members
            self.refresh().await?;
        }
        let explicit_name = if is_explicit { name } else { "" };
        // each attempt that fails means that another node has stored its name
        for _ in 0..self.context.members.count() {
            let (expected, mut names) = read_node_names(&self.context.state);
            let known = names.insert(self.node_id(), name.to_owned());
            let is_new = known.is_none() && self.store.identity().is_joiner;
            let seat = plan_seat(&self.context, explicit_name, is_new);
            let is_current = known.as_deref() == Some(name) && seat.is_none();
            // a clone must not rename the original in the moment before it is refused
            let may_be_clone = known.is_some() && self.context.connections.may_be_clone();
            if is_current || may_be_clone {
                return Ok(false);
            }
            if names.len() > self.context.members.count() + REMOVED_NAMES_MAX {
                names.retain(|id, _| self.context.members.contains(*id));
            }
            let swap = CompareAndSet {
                key: names_key(),
                expected,
                value: Some(codec::encode(&names).into()),
            };
            let op = match seat {
                Some(seat) => Op::CompareAndSetAll(vec![swap, seat]),
                None => Op::CompareAndSet(swap),
            };
            if self.submit(op).await? == Outcome::Done {
                return Ok(true);
            }
            self.refresh().await?;
        }
        Ok(false)
    }
}
