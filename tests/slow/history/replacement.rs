//! Replacement: machines are rebuilt or fall silent, and no operator gives a command.
//!
//! A voter that is only cut off returns at about the time of its removal: before it, during it or after it.
//! The clients then show whether it has caused a second leader or a lost write.

use std::time::{Duration, Instant};

use sojourn_base::limits::REMOVAL_SILENCE_MIN;
use sojourn_control::ClusterRequest;
use tokio::time::sleep;

use super::cluster::{FaultyCluster, RECOVERY_TIMEOUT};
use super::membership::{restore_voters, wait_for_quorum};
use super::network::both_directions;
use crate::fixtures::seeded_rng::SeededRng;

/// How long a removal that the leader has decided may still take after the node's return.
const SETTLING_TIME: Duration = Duration::from_secs(3);

/// Destroys a voter, and starts an empty machine at its address. Returns whether that took effect.
///
/// # Errors
/// If the new machine does not start, or is ready without the seat.
pub async fn rebuild(cluster: &FaultyCluster, victim: usize) -> Result<bool, String> {
    let Some((id, token)) = prepare(cluster, victim).await else {
        return Ok(false);
    };
    cluster.kill(victim);
    let started = cluster.start_new_node(victim, token, None, false).await;
    started.map_err(|why| format!("the rebuilt node {victim} does not start: {why}"))?;
    let members = wait_for_quorum(cluster).await.unwrap_or_default();
    let voters = members
        .iter()
        .filter(|member| member.is_voter && member.id != id);
    if members.len() != cluster.plan.voters || voters.count() != cluster.plan.voters {
        return Err(format!("the successor of {id} is ready with {members:?}"));
    }
    Ok(true)
}

/// Cuts a voter off, and starts a machine with its name. Returns whether that took effect.
///
/// # Errors
/// If the new machine does not start, or a removed node keeps running.
pub async fn replace_cut_off(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    victim: usize,
) -> Result<bool, String> {
    let (Some((id, token)), Some(free)) = (prepare(cluster, victim).await, cluster.free_slot())
    else {
        return Ok(false);
    };
    let name = Some(cluster.name(victim));
    let ((), started) = tokio::join!(
        cut_off_for_about_the_limit(cluster, rng, victim),
        cluster.start_new_node(free, token, name, false)
    );
    started.map_err(|why| format!("the successor in slot {free} does not start: {why}"))?;
    retire(cluster, victim, id).await
}

/// Adds a voter, and cuts another off while `cluster.remove_after` is on. Returns whether that took effect.
///
/// # Errors
/// If the setting stays on, or a removed node keeps running.
pub async fn remove_cut_off(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    victim: usize,
) -> Result<bool, String> {
    let (Some((id, _)), Some(free)) = (prepare(cluster, victim).await, cluster.free_slot()) else {
        return Ok(false);
    };
    if cluster.add_node(free).await.is_err() {
        restore_voters(cluster).await;
        return Ok(false);
    }
    set_remove_after(cluster, REMOVAL_SILENCE_MIN).await?;
    cut_off_for_about_the_limit(cluster, rng, victim).await;
    set_remove_after(cluster, Duration::ZERO).await?;
    retire(cluster, victim, id).await
}

/// Brings the cluster to its usual number of voters. Returns the id of the victim, if it is one of them, and a join token.
async fn prepare(cluster: &FaultyCluster, victim: usize) -> Option<(u64, String)> {
    let members = restore_voters(cluster).await?;
    let id = members.iter().find(|member| member.slot == victim)?.id;
    Some((id, cluster.create_token(victim).await.ok()?))
}

async fn cut_off_for_about_the_limit(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) {
    for (from, to) in both_directions(victim) {
        cluster.network.block(from, to);
    }
    // the leader's probes must time out before and after the silence, which takes another ten to twenty seconds
    sleep(REMOVAL_SILENCE_MIN + Duration::from_millis(7_000 + rng.below(18_000))).await;
    cluster.network.unblock_all();
}

/// Lets the victim notice its removal, or else removes it by a command.
async fn retire(cluster: &FaultyCluster, victim: usize, id: u64) -> Result<bool, String> {
    sleep(SETTLING_TIME).await;
    let members = wait_for_quorum(cluster).await.ok_or("no quorum is left")?;
    let has_kept_seat = members.iter().any(|member| member.id == id);
    println!("         node {victim} has kept its seat: {has_kept_seat}");
    let begun = Instant::now();
    while !cluster.has_ended(victim) {
        if begun.elapsed() > RECOVERY_TIMEOUT {
            return Err(format!("node {victim} still runs beside {members:?}"));
        }
        if has_kept_seat && let Some(other) = members.iter().find(|member| member.id != id) {
            // repeated until the node has ended
            let _ = cluster
                .try_change(other.slot, ClusterRequest::Remove { id })
                .await;
        }
        sleep(Duration::from_millis(200)).await;
    }
    Ok(restore_voters(cluster).await.is_some())
}

async fn set_remove_after(cluster: &FaultyCluster, silence: Duration) -> Result<(), String> {
    let setting = format!("cluster.remove_after={}s", silence.as_secs());
    let begun = Instant::now();
    while begun.elapsed() < RECOVERY_TIMEOUT {
        if let Some(leader) = cluster.leader().await
            && cluster
                .run_command(leader, &["settings", "set", &setting])
                .await
                .status
                .success()
        {
            return Ok(());
        }
        sleep(Duration::from_millis(200)).await;
    }
    Err(format!("the cluster refuses {setting}"))
}
