//! Quorum: refuses a change after which the cluster would not work.
//!
//! Raft uses a new membership as soon as it is in the log. If its majority does not answer, nothing
//! can be committed any more, not even the change that would undo it. So the voters are asked first.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use serde::{Deserialize, Serialize};
use sojourn_base::error::{Error, Result};
use tokio::time::{Instant, sleep};

use crate::context::RaftContext;
use crate::node_names::node_name;
use crate::rpc::messages::PeerStatus;
use crate::rpc::routes;
use crate::tuning::RaftTimers;
use crate::types::NodeId;

/// For how long, and how often, a node is asked whether it is ready.
const READY_TIMEOUT: Duration = Duration::from_secs(3);
const RETRY_INTERVAL: Duration = Duration::from_millis(50);

/// What keeps a node from being part of a quorum, although it answers.
#[derive(Debug, Serialize, Deserialize)]
pub struct Obstacles {
    is_draining: bool,
    /// The round trips to the members that are too far away from it.
    too_far: BTreeMap<NodeId, Duration>,
}

impl Obstacles {
    pub fn of(context: &RaftContext) -> Self {
        let members = context.members.all().into_iter();
        let round_trips =
            members.filter_map(|(id, ..)| Some((id, context.round_trips.to_peer(id)?)));
        Self {
            is_draining: context.is_draining.load(Ordering::Relaxed),
            too_far: round_trips
                .filter(|(_, it)| context.tuning.timers.is_too_far(*it))
                .collect(),
        }
    }
}

/// Checks that a majority of these voters is ready, and near enough to `leader`. If that is none of
/// them, any may lead. Returns the one that leads.
///
/// # Errors
/// `Conflict`, which names the voters that are not.
pub async fn check_majority(
    context: &RaftContext,
    voters: &[NodeId],
    leader: NodeId,
) -> Result<NodeId> {
    let mut answers: FuturesUnordered<_> = voters
        .iter()
        .map(|&id| async move { (id, wait_until_ready(context, id).await) })
        .collect();
    let mut ready = BTreeMap::new();
    let mut reasons = Vec::new();
    while let Some((id, answer)) = answers.next().await {
        match answer {
            Ok(obstacles) => _ = ready.insert(id, obstacles),
            Err(reason) => reasons.push(reason),
        }
        if let Some(leader) = find_leader(&ready, voters, leader) {
            return Ok(leader);
        }
    }
    reasons.sort_unstable();
    let distances = ready.values().flat_map(|it| &it.too_far);
    let longest = distances
        .filter(|(id, _)| voters.contains(id))
        .map(|(_, it)| *it)
        .max();
    reasons.extend(longest.map(|it| {
        format!(
            "voters are {} ms apart, and need {}",
            it.as_millis(),
            RaftTimers::setting_for(it)
        )
    }));
    Err(refusal(&format!(
        "the cluster would have no quorum after this change: {}",
        reasons.join("; ")
    )))
}

fn find_leader(
    ready: &BTreeMap<NodeId, Obstacles>,
    voters: &[NodeId],
    leader: NodeId,
) -> Option<NodeId> {
    let mut candidates = ready
        .iter()
        .filter(|(id, _)| **id == leader || !voters.contains(&leader));
    let found = candidates.find(|(_, candidate)| {
        let near = ready
            .keys()
            .filter(|id| !candidate.too_far.contains_key(id));
        2 * near.count() > voters.len()
    });
    found.map(|(id, _)| *id)
}

/// Checks that a node answers, has caught up and stays.
///
/// # Errors
/// `Conflict`, with the reason.
pub async fn check_node(context: &RaftContext, id: NodeId) -> Result<()> {
    let ready = wait_until_ready(context, id).await;
    ready.map(|_| ()).map_err(|reason| refusal(&reason))
}

pub async fn is_draining(context: &RaftContext, id: NodeId) -> bool {
    let obstacles = context.ask(id, routes::OBSTACLES, &()).await;
    obstacles.is_some_and(|it: Obstacles| it.is_draining)
}

fn refusal(reason: &str) -> Error {
    let hint = "repair or remove the nodes that `sojourn status` names, and try again";
    Error::Conflict(format!("{reason}\nhint: {hint}").into())
}

async fn wait_until_ready(context: &RaftContext, id: NodeId) -> Result<Obstacles, String> {
    let applied = context.state.applied();
    let started = Instant::now();
    loop {
        let reason = match ask_node(context, id).await {
            None => "does not answer",
            Some((_, obstacles)) if obstacles.is_draining => "is stopping",
            Some((index, _)) if index < applied => "has not caught up with the log",
            Some((_, obstacles)) => return Ok(obstacles),
        };
        if started.elapsed() >= READY_TIMEOUT {
            return Err(match node_name(context, id) {
                name if name.is_empty() => format!("node {id} {reason}"),
                name => format!("{name} {reason}"),
            });
        }
        sleep(RETRY_INTERVAL).await;
    }
}

/// A node's applied index and obstacles.
async fn ask_node(context: &RaftContext, id: NodeId) -> Option<(u64, Obstacles)> {
    if id == context.id {
        return Some((context.state.applied(), Obstacles::of(context)));
    }
    let (status, obstacles) = tokio::join!(
        context.ask::<_, PeerStatus>(id, routes::STATUS, &()),
        context.ask(id, routes::OBSTACLES, &())
    );
    Some((status?.applied, obstacles?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn majority_must_be_near_its_leader() {
        let far_from = |ids: &[NodeId]| Obstacles {
            is_draining: false,
            too_far: ids.iter().map(|id| (*id, Duration::MAX)).collect(),
        };
        let ready = BTreeMap::from([
            (1, far_from(&[2, 3])),
            (2, far_from(&[1])),
            (3, far_from(&[1])),
        ]);
        assert_eq!(find_leader(&ready, &[1, 2, 3], 3), Some(3));
        assert_eq!(find_leader(&ready, &[1, 2, 3], 1), None);
        assert_eq!(
            find_leader(&ready, &[1, 2, 3], 9),
            Some(2),
            "the leader leaves"
        );
        assert_eq!(find_leader(&ready, &[1, 2, 3, 4], 9), None, "two of four");
    }
}
