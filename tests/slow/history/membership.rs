//! Membership: an operator gives random membership commands while nodes are dead.
//!
//! A majority of the voters lives when the first command is given. It is a violation if the cluster
//! accepts no write after a command, or if a refused command has changed the membership. Afterwards
//! the cluster gets its usual voters back.

use std::time::{Duration, Instant};

use futures_util::future::join_all;
use sojourn_control::ClusterRequest;
use sojourn_control::protocol::Role;

use super::cluster::{ChangeError, FaultyCluster, RECOVERY_TIMEOUT};
use crate::fixtures::seeded_rng::SeededRng;

/// How many commands are given while the same nodes are dead.
const COMMANDS: usize = 4;
/// How many steps may be needed to return to the usual voters, including failed ones.
const RESTORE_STEPS: usize = 8;

/// A node that joins before others are killed.
#[derive(Debug, Clone, Copy)]
pub enum ExtraNode {
    Voter,
    Learner,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Member {
    pub slot: usize,
    pub id: u64,
    pub is_voter: bool,
}

/// Kills a voter and perhaps the learner, gives commands, and restores the cluster. Returns whether
/// a command was executed or refused.
///
/// # Errors
/// If a node does not start again.
pub async fn command_with_dead_nodes(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    extra: Option<ExtraNode>,
    violations: &mut Vec<String>,
) -> Result<bool, String> {
    let Some(mut members) = prepare(cluster, extra).await else {
        restore_voters(cluster).await;
        return Ok(false);
    };
    let (voters, learners): (Vec<Member>, Vec<Member>) =
        members.iter().copied().partition(|member| member.is_voter);
    let mut dead = vec![pick(rng, &voters)];
    if rng.below(2) == 0 {
        dead.extend(learners);
    }
    dead.iter().for_each(|member| cluster.kill(member.slot));
    println!("         dead: {dead:?}");
    let is_effective = match give_commands(cluster, rng, &mut members).await {
        Ok(answered) => answered > 0,
        Err(violation) => {
            println!("         violation: {violation}");
            violations.push(format!("{violation}; dead: {dead:?}"));
            true
        }
    };
    dead.retain(|node| members.iter().any(|member| member.id == node.id));
    let results = join_all(dead.iter().map(|node| cluster.start_node(node.slot))).await;
    for (node, result) in dead.iter().zip(results) {
        result.map_err(|why| format!("node {} does not restart: {why}", node.slot))?;
    }
    restore_voters(cluster).await;
    Ok(is_effective)
}

/// Brings the cluster to its usual number of voters and the extra node. Returns these members.
async fn prepare(cluster: &FaultyCluster, extra: Option<ExtraNode>) -> Option<Vec<Member>> {
    let members = restore_voters(cluster).await?;
    let free = cluster.free_slot()?;
    let joined = match extra {
        None => return Some(members),
        Some(ExtraNode::Voter) => cluster.add_node(free).await,
        Some(ExtraNode::Learner) => cluster.add_learner(free).await,
    };
    if let Err(why) = joined {
        println!("node {free} does not join: {why}");
        return None;
    }
    wait_for_quorum(cluster).await
}

/// Gives random commands, and keeps `members` current. Returns how many were executed or refused.
///
/// # Errors
/// The first violation.
async fn give_commands(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    members: &mut Vec<Member>,
) -> Result<usize, String> {
    // otherwise the first command comes before the leader has noticed who is dead
    if rng.below(2) == 0 && wait_for_quorum(cluster).await.is_none() {
        return Err(format!("a live majority of {members:?} accepts no write"));
    }
    for answered in 0..COMMANDS {
        let through = pick(rng, &cluster.running());
        let request = pick_command(rng, members);
        let result = cluster.try_change(through, request.clone()).await;
        let command = format!("{request:?} at node {through} ({result:?})");
        println!("         {command}");
        let Some(after) = wait_for_quorum(cluster).await else {
            return Err(format!("{command} took the quorum from {members:?}"));
        };
        let before = std::mem::replace(members, after);
        kill_removed_nodes(cluster, members);
        match result {
            Err(ChangeError::Refused(_)) if before != *members => {
                return Err(format!("{command} changed {before:?} to {members:?}"));
            }
            Ok(()) | Err(ChangeError::Refused(_)) => {}
            // if it took effect later, the next command would be blamed
            Err(ChangeError::Failed(_)) => return Ok(answered),
        }
    }
    Ok(COMMANDS)
}

fn pick_command(rng: &mut SeededRng, members: &[Member]) -> ClusterRequest {
    let id = pick(rng, members).id;
    let mut commands = vec![
        ClusterRequest::Remove { id },
        ClusterRequest::Transfer { id },
        ClusterRequest::Leave,
    ];
    let learners = members.iter().filter(|member| !member.is_voter);
    commands.extend(learners.map(|learner| ClusterRequest::Promote { id: learner.id }));
    pick(rng, &commands)
}

fn pick<T: Clone>(rng: &mut SeededRng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u64) as usize].clone()
}

/// Waits until a leader commits a write, and returns its members. `None` after a timeout.
pub async fn wait_for_quorum(cluster: &FaultyCluster) -> Option<Vec<Member>> {
    let begun = Instant::now();
    while begun.elapsed() < RECOVERY_TIMEOUT {
        if let Some(members) = members_after_write(cluster).await {
            return Some(members);
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    None
}

async fn members_after_write(cluster: &FaultyCluster) -> Option<Vec<Member>> {
    let leader = cluster.leader().await?;
    cluster.create_token(leader).await.ok()?;
    let nodes = cluster.members(leader).await?;
    let still_leads = nodes
        .iter()
        .any(|node| node.is_this && node.role == Role::Leader);
    let mut members = Vec::new();
    for node in nodes {
        members.push(Member {
            slot: cluster.slot_of(&node.address)?,
            id: node.id,
            is_voter: node.role != Role::Learner,
        });
    }
    members.sort_unstable();
    still_leads.then_some(members)
}

fn kill_removed_nodes(cluster: &FaultyCluster, members: &[Member]) {
    for slot in cluster.running() {
        if members.iter().all(|member| member.slot != slot) {
            cluster.kill(slot);
        }
    }
}

/// Removes and adds nodes until the members are the usual number of running voters, and returns them.
pub async fn restore_voters(cluster: &FaultyCluster) -> Option<Vec<Member>> {
    for _ in 0..RESTORE_STEPS {
        let members = wait_for_quorum(cluster).await?;
        kill_removed_nodes(cluster, &members);
        let running = cluster.running();
        let (voters, others): (Vec<Member>, Vec<Member>) = members
            .into_iter()
            .partition(|member| member.is_voter && running.contains(&member.slot));
        let result = if let Some(surplus) = others.first().or(voters.get(cluster.plan.voters)) {
            let request = ClusterRequest::Remove { id: surplus.id };
            cluster.change(voters.first()?.slot, request).await
        } else if voters.len() < cluster.plan.voters {
            cluster.add_node(cluster.free_slot()?).await
        } else {
            return Some(voters);
        };
        if let Err(why) = result {
            println!("the voters are not restored yet: {why}");
        }
    }
    None
}
