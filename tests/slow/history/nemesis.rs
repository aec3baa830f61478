//! Nemesis: injects one fault after the other, and counts which took effect.
//!
//! Each class of faults comes once before any comes twice. A fault took effect if a process was
//! killed or paused, bytes were held back, a member was replaced, another node became the leader, a
//! clock was set, an fsync took longer, a log had no reader and no room, bytes crossed a slow link,
//! or a membership command was answered while a node was dead.
//!
//! After most faults, a node gets no read lease for ten seconds. So with leases, half of the faults
//! wait until every node holds one.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::future::join_all;
use sojourn_control::ClusterRequest;

use super::cluster::{ClusterPlan, FaultyCluster};
use super::leased_reads::LeasedReads;
use super::membership::{ExtraNode, command_with_dead_nodes};
use super::network::{
    CONNECTORS, Directions, NodeLink, SLOTS, both_directions, incoming, outgoing,
};
use super::node::other_program;
use super::replacement::{rebuild, remove_cut_off, replace_cut_off};
use crate::fixtures::seeded_rng::SeededRng;

const TEN_YEARS_MS: i64 = 3_652 * 86_400_000;
/// How long the cluster may take to recover between two faults, or to follow a command.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(12);
/// How long most pauses last at least: more than `max_staleness`.
const PAUSE_MS: u64 = 1_200;
/// How often a stalling node stands still.
const STALLS: usize = 10;
/// How long most cuts last at least: more than `max_staleness`.
const CUT_MS: u64 = 1_300;
/// How long a connector's link is cut at least: longer than the connector waits for a silent node.
const CONNECTOR_CUT_MS: u64 = 800;
/// How much longer an fsync takes on a slow disk: longer than openraft waits for a vote.
const SLOW_FSYNC_MS: u64 = 300;
/// How long a link is slow at least: long enough to revoke a session and ask for it again.
const SLOW_LINK_MS: u64 = 4_000;

/// The faults. `TEST_FAULTS` and `tests/mutations` select them by these names.
///
/// `Leader` is the current leader, and `Other` any other node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum NemesisFault {
    KillLeader,
    /// Kills the leader and starts it at once, before the others hold an election.
    RestartLeader,
    KillOther,
    KillAll,
    PauseLeader,
    PauseOther,
    /// Long enough that others end sessions and ask again, and the node must not answer from what
    /// it knew.
    PauseLong,
    /// The leader stands still again and again, as under a CPU limit, but too briefly for an
    /// election.
    StallLeader,
    /// Each time for longer than a read lease, but mostly not until the leader's record of it ends.
    StallOther,
    CutOffLeader,
    /// The leader is cut off with as many followers as leave the others a majority.
    CutOffMinority,
    CutOffOther,
    /// Longer than `max_staleness`, so that the node must refuse reads.
    CutOffLong,
    /// The leader receives nothing.
    DeafLeader,
    DeafOther,
    /// The leader's messages do not arrive.
    MuteLeader,
    MuteOther,
    /// The connectors receive nothing from their node, so writes run without a reply.
    DeafConnectors,
    /// Their commands reach the node only after they have moved.
    MuteConnectors,
    CutOffConnectors,
    ReplaceLeader,
    ReplaceOther,
    /// An operator transfers the leadership.
    Transfer,
    /// The leader's wall clock jumps by ten years and more, forwards and back.
    SetLeaderClock,
    SetOtherClock,
    /// The leader's wall clock is wrong by ten years while all nodes restart.
    SetClockAndKillAll,
    /// All disks are slow while the leader is killed and starts again.
    SlowDisksAndKillLeader,
    /// All disks are slow for a while.
    SlowDisks,
    SlowLeader,
    SlowOther,
    /// The leader's virtual machine stands still, and so does its boot clock. Its wall clock is
    /// right afterwards.
    PauseLeaderMachine,
    PauseOtherMachine,
    /// Nothing reads the leader's log.
    BlockLeaderLog,
    BlockOtherLog,
    /// The leader is 50 to 600 ms further away from all others.
    DelayLeader,
    DelayOther,
    /// All connections of the leader share 0.25 to 2 Mbit/s.
    ThinLeader,
    ThinOther,
    /// A node is cut off, and then catches up over a thin link.
    CatchUpOverThinLink,
    /// Random membership commands while one voter is dead. With five voters, this and the next have two more
    /// than their names say.
    CommandThreeVoters,
    CommandFourVoters,
    /// The same with three voters and a learner, which may be dead as well.
    CommandWithLearner,
    /// The leader's machine is destroyed, and an empty one gets its address.
    RebuildLeader,
    RebuildOther,
    /// The leader is cut off, and returns while a new machine with its name replaces it.
    SucceedCutOffLeader,
    SucceedCutOffOther,
    /// A voter is added, and the leader is cut off for about `cluster.remove_after`.
    RemoveCutOffLeader,
    RemoveCutOffOther,
}

use NemesisFault::*;

type FaultClass = (&'static str, &'static [NemesisFault]);

/// The faults by class; the hardest of each comes first. A run fails unless a fault of each class
/// takes effect.
const CLASSES: [FaultClass; 10] = [
    ("kill", &[KillLeader, KillAll, RestartLeader, KillOther]),
    ("pause", &[PauseLeader, PauseOther, PauseLong]),
    ("stall", &[StallLeader]),
    ("cut both ways", &[CutOffLeader, CutOffOther, CutOffLong]),
    (
        "cut one way",
        &[MuteLeader, DeafOther, DeafLeader, MuteOther],
    ),
    (
        "cut connectors",
        &[DeafConnectors, MuteConnectors, CutOffConnectors],
    ),
    ("change members", &[ReplaceOther, ReplaceLeader]),
    ("transfer", &[Transfer]),
    (
        "slow fsync",
        &[SlowDisksAndKillLeader, SlowDisks, SlowLeader, SlowOther],
    ),
    ("nothing reads the log", &[BlockLeaderLog, BlockOtherLog]),
];

/// Classes that need the test's clocks, which the program in `TEST_NEW_BINARY` does not have.
const CLOCK_CLASSES: [FaultClass; 2] = [
    (
        "set clocks",
        &[SetLeaderClock, SetOtherClock, SetClockAndKillAll],
    ),
    ("paused machine", &[PauseOtherMachine, PauseLeaderMachine]),
];

/// Classes that take too long for a short run. `tests/chaos` adds them with `TEST_LONG_FAULTS`.
const LONG_CLASSES: [FaultClass; 6] = [
    ("delay", &[DelayLeader, DelayOther]),
    ("thin link", &[CatchUpOverThinLink, ThinLeader, ThinOther]),
    (
        "commands with dead nodes",
        &[CommandWithLearner, CommandThreeVoters, CommandFourVoters],
    ),
    ("rebuild", &[RebuildLeader, RebuildOther]),
    ("successor", &[SucceedCutOffLeader, SucceedCutOffOther]),
    ("remove_after", &[RemoveCutOffLeader, RemoveCutOffOther]),
];

/// Classes that a run with read leases adds.
const LEASE_CLASSES: [FaultClass; 2] = [
    ("stall a holder", &[StallOther]),
    ("cut a minority", &[CutOffMinority]),
];

/// The faults that come between the holder of a read lease and the leader.
const FAULTS_AGAINST_LEASES: [NemesisFault; 10] = [
    CutOffOther,
    CutOffMinority,
    DeafOther,
    PauseOther,
    PauseLeader,
    StallOther,
    StallLeader,
    SlowOther,
    RestartLeader,
    Transfer,
];

/// The classes of this run.
fn enabled_classes(plan: ClusterPlan) -> Vec<FaultClass> {
    let mut classes = CLASSES.to_vec();
    if plan.is_leased {
        classes.extend(LEASE_CLASSES);
    }
    if other_program().is_none() {
        classes.extend(CLOCK_CLASSES);
    }
    if std::env::var_os("TEST_LONG_FAULTS").is_some() {
        classes.extend(LONG_CLASSES);
    }
    classes
}

#[derive(Debug, Clone, Copy, Default)]
struct FaultCount {
    injected: usize,
    effective: usize,
}

/// The injected faults and their effect.
#[derive(Default)]
pub struct FaultReport {
    classes: Vec<FaultClass>,
    /// If there are any, only these are injected.
    selected: Vec<NemesisFault>,
    counts: BTreeMap<NemesisFault, FaultCount>,
    /// Nodes that did not start again after a fault.
    pub failed_restarts: Vec<String>,
    /// Promises that membership commands have broken.
    pub violations: Vec<String>,
    pub leased_reads: LeasedReads,
}

impl FaultReport {
    /// A class of which no fault has taken effect. Always `None` if faults are selected.
    pub fn ineffective_class(&self) -> Option<&'static str> {
        if !self.selected.is_empty() {
            return None;
        }
        let is_effective = |fault: &NemesisFault| {
            self.counts
                .get(fault)
                .is_some_and(|count| count.effective > 0)
        };
        self.classes
            .iter()
            .find(|(_, faults)| !faults.iter().any(is_effective))
            .map(|(name, _)| *name)
    }
}

impl fmt::Display for FaultReport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "faults that took effect / were injected")?;
        for (name, faults) in &self.classes {
            let each = faults.iter().map(|fault| {
                let FaultCount {
                    injected,
                    effective,
                } = self.counts.get(fault).copied().unwrap_or_default();
                format!("{fault:?} {effective}/{injected}")
            });
            writeln!(f, "  {name}: {}", each.collect::<Vec<_>>().join(", "))?;
        }
        Ok(())
    }
}

/// Injects faults for `duration`, and longer until each class has taken effect or three rounds are
/// over.
pub async fn run(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    duration: Duration,
) -> FaultReport {
    run_selected(cluster, rng, duration, selected_faults()).await
}

/// Injects the faults that test read leases for `duration`, unless `TEST_FAULTS` selects others.
pub async fn run_against_leases(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    duration: Duration,
) -> FaultReport {
    let mut selected = selected_faults();
    if selected.is_empty() {
        selected.extend(FAULTS_AGAINST_LEASES);
    }
    run_selected(cluster, rng, duration, selected).await
}

async fn run_selected(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    duration: Duration,
    selected: Vec<NemesisFault>,
) -> FaultReport {
    let begun = Instant::now();
    let mut report = FaultReport {
        classes: enabled_classes(cluster.plan),
        selected: selected.clone(),
        ..FaultReport::default()
    };
    for round in 0.. {
        let mut classes: Vec<&[NemesisFault]> =
            report.classes.iter().map(|(_, faults)| *faults).collect();
        if !selected.is_empty() {
            classes = selected.chunks(1).collect();
        }
        while !classes.is_empty() {
            let is_incomplete =
                selected.is_empty() && report.ineffective_class().is_some() && round < 3;
            if begun.elapsed() > duration && !is_incomplete {
                return report;
            }
            let faults = classes.swap_remove(pick(rng, classes.len()));
            // the first round takes the hardest fault of each class
            let fault = faults[if round == 0 {
                0
            } else {
                pick(rng, faults.len())
            }];
            let waits_for_leases = cluster.plan.is_leased && rng.below(2) == 0;
            if waits_for_leases && !report.leased_reads.wait_for_holders(cluster).await {
                println!(
                    "{:>6.1} s not every node holds a lease",
                    begun.elapsed().as_secs_f32()
                );
            }
            let is_effective = match inject(cluster, rng, fault, &mut report.violations).await {
                Ok(is_effective) => is_effective,
                Err(why) => {
                    report
                        .failed_restarts
                        .push(format!("after {fault:?} {why}"));
                    return report;
                }
            };
            let count = report.counts.entry(fault).or_default();
            count.injected += 1;
            count.effective += usize::from(is_effective);
            let effect = if is_effective { "" } else { ": no effect" };
            println!("{:>6.1} s {fault:?}{effect}", begun.elapsed().as_secs_f32());
            if !cluster.recovers_within(RECOVERY_TIMEOUT).await {
                println!("{:>6.1} s not recovered yet", begun.elapsed().as_secs_f32());
            }
            tokio::time::sleep(Duration::from_millis(rng.below(500))).await;
            report.leased_reads.update(cluster).await;
        }
    }
    report
}

/// The faults that `TEST_FAULTS` names. Empty means all.
fn selected_faults() -> Vec<NemesisFault> {
    let names = std::env::var("TEST_FAULTS").unwrap_or_default();
    let all = CLASSES
        .iter()
        .chain(&CLOCK_CLASSES)
        .chain(&LONG_CLASSES)
        .chain(&LEASE_CLASSES)
        .flat_map(|(_, faults)| faults.iter().copied());
    all.filter(|fault| names.split(',').any(|name| name == format!("{fault:?}")))
        .collect()
}

fn pick(rng: &mut SeededRng, count: usize) -> usize {
    usize::try_from(rng.below(count as u64)).expect("convert a small number")
}

/// Injects a fault and undoes it. Returns whether it took effect.
///
/// # Errors
/// If a node does not start again.
async fn inject(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    fault: NemesisFault,
    violations: &mut Vec<String>,
) -> Result<bool, String> {
    let Some(leader) = cluster.leader().await else {
        return Ok(false);
    };
    let others: Vec<usize> = cluster
        .unpaused()
        .into_iter()
        .filter(|at| *at != leader)
        .collect();
    if others.is_empty() {
        return Ok(false);
    }
    let other = others[pick(rng, others.len())];
    Ok(match fault {
        KillLeader => kill(cluster, rng, vec![leader]).await?,
        RestartLeader => {
            cluster.kill(leader);
            cluster.start_node(leader).await?;
            true
        }
        KillOther => kill(cluster, rng, vec![other]).await?,
        KillAll => kill(cluster, rng, cluster.running()).await?,
        PauseLeader => pause(cluster, rng, leader, PAUSE_MS).await,
        PauseOther => pause(cluster, rng, other, PAUSE_MS).await,
        PauseLong => pause(cluster, rng, other, 3_000).await,
        StallLeader => stall(cluster, rng, leader).await,
        StallOther => stall(cluster, rng, other).await,
        CutOffMinority => cut(cluster, rng, around_minority(leader, &others), CUT_MS).await,
        CutOffLeader => cut(cluster, rng, both_directions(leader), CUT_MS).await,
        CutOffOther => cut(cluster, rng, both_directions(other), CUT_MS).await,
        CutOffLong => cut(cluster, rng, both_directions(other), 4_000).await,
        DeafLeader => cut(cluster, rng, incoming(leader), CUT_MS).await,
        DeafOther => cut(cluster, rng, incoming(other), CUT_MS).await,
        MuteLeader => cut(cluster, rng, outgoing(leader), CUT_MS).await,
        MuteOther => cut(cluster, rng, outgoing(other), CUT_MS).await,
        DeafConnectors => cut_connectors(cluster, rng, [other, leader], to_connectors).await,
        MuteConnectors => cut_connectors(cluster, rng, [other, leader], from_connectors).await,
        CutOffConnectors => {
            let both = |node| [to_connectors(node), from_connectors(node)].concat();
            cut_connectors(cluster, rng, [other, leader], both).await
        }
        ReplaceLeader => replace(cluster, leader, other).await,
        ReplaceOther => replace(cluster, other, leader).await,
        Transfer => transfer(cluster, leader, other).await,
        SetLeaderClock => set_clock(cluster, rng, leader).await,
        SetOtherClock => set_clock(cluster, rng, other).await,
        SetClockAndKillAll => {
            let offset_ms = if rng.below(2) == 0 {
                TEN_YEARS_MS
            } else {
                -TEN_YEARS_MS
            };
            cluster.set_clock_offset(leader, offset_ms);
            let is_effective = kill(cluster, rng, cluster.running()).await?;
            wait(rng, 500).await;
            cluster.set_clock_offset(leader, 0);
            is_effective
        }
        SlowDisksAndKillLeader => {
            cluster.slow_disks(&cluster.running(), SLOW_FSYNC_MS);
            kill(cluster, rng, vec![leader]).await?;
            cluster.slow_fsyncs(leader) > 0
        }
        SlowDisks => slow_disks(cluster, rng, &cluster.running()).await,
        SlowLeader => slow_disks(cluster, rng, &[leader]).await,
        SlowOther => slow_disks(cluster, rng, &[other]).await,
        PauseLeaderMachine => pause_machine(cluster, rng, leader).await?,
        PauseOtherMachine => pause_machine(cluster, rng, other).await?,
        BlockLeaderLog => block_log(cluster, rng, leader).await,
        BlockOtherLog => block_log(cluster, rng, other).await,
        DelayLeader => delay(cluster, rng, leader).await,
        DelayOther => delay(cluster, rng, other).await,
        ThinLeader => throttle(cluster, rng, leader).await,
        ThinOther => throttle(cluster, rng, other).await,
        CatchUpOverThinLink => {
            cut(cluster, rng, both_directions(other), 4_000).await;
            throttle(cluster, rng, other).await
        }
        CommandThreeVoters => command_with_dead_nodes(cluster, rng, None, violations).await?,
        CommandFourVoters => {
            command_with_dead_nodes(cluster, rng, Some(ExtraNode::Voter), violations).await?
        }
        CommandWithLearner => {
            command_with_dead_nodes(cluster, rng, Some(ExtraNode::Learner), violations).await?
        }
        RebuildLeader => rebuild(cluster, leader).await?,
        RebuildOther => rebuild(cluster, other).await?,
        SucceedCutOffLeader => replace_cut_off(cluster, rng, leader).await?,
        SucceedCutOffOther => replace_cut_off(cluster, rng, other).await?,
        RemoveCutOffLeader => remove_cut_off(cluster, rng, leader).await?,
        RemoveCutOffOther => remove_cut_off(cluster, rng, other).await?,
    })
}

/// Waits for `least_ms` and up to a second more.
async fn wait(rng: &mut SeededRng, least_ms: u64) {
    tokio::time::sleep(Duration::from_millis(least_ms + rng.below(1_000))).await;
}

async fn kill(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    victims: Vec<usize>,
) -> Result<bool, String> {
    victims.iter().for_each(|at| cluster.kill(*at));
    wait(rng, 300).await;
    let results = join_all(victims.iter().map(|at| cluster.start_node(*at))).await;
    for (at, result) in victims.iter().zip(results) {
        // `tests/mutations` searches for this message
        result.map_err(|why| format!("node {at} does not restart: {why}"))?;
    }
    Ok(true)
}

async fn pause(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize, least_ms: u64) -> bool {
    cluster.pause(victim);
    wait(rng, least_ms).await;
    cluster.resume(victim);
    true
}

/// Pauses a node for 0.1 to 0.3 s each time: longer than one atomic step may take.
async fn stall(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) -> bool {
    for _ in 0..STALLS {
        cluster.pause(victim);
        tokio::time::sleep(Duration::from_millis(100 + rng.below(200))).await;
        cluster.resume(victim);
        // the transactions that have waited are decided in this time
        tokio::time::sleep(Duration::from_millis(5 + rng.below(60))).await;
    }
    true
}

async fn pause_machine(
    cluster: &Arc<FaultyCluster>,
    rng: &mut SeededRng,
    victim: usize,
) -> Result<bool, String> {
    cluster.stop_boot_clock(victim, true);
    // the process reads this before it stands still
    tokio::time::sleep(Duration::from_millis(50)).await;
    let is_effective = pause(cluster, rng, victim, PAUSE_MS).await;
    cluster.stop_boot_clock(victim, false);
    if cluster.plan.is_leased {
        // only a restart lets the node take leases again
        wait(rng, 2_000).await;
        kill(cluster, rng, vec![victim]).await?;
    }
    Ok(is_effective)
}

async fn slow_disks(cluster: &FaultyCluster, rng: &mut SeededRng, victims: &[usize]) -> bool {
    let slow_fsyncs = || {
        victims
            .iter()
            .map(|at| cluster.slow_fsyncs(*at))
            .sum::<u64>()
    };
    let before = slow_fsyncs();
    cluster.slow_disks(victims, SLOW_FSYNC_MS);
    wait(rng, 2_000).await;
    cluster.slow_disks(victims, 0);
    slow_fsyncs() > before
}

async fn block_log(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) -> bool {
    let is_full = cluster.stop_reading_log(victim);
    wait(rng, 1_200).await;
    cluster.continue_reading_log(victim);
    is_full
}

/// The directions between the leader with some followers, and a majority of the nodes.
fn around_minority(leader: usize, followers: &[usize]) -> Directions {
    let (loyal, majority) = followers.split_at((followers.len() / 2).saturating_sub(1));
    let mut directions = Directions::new();
    for &inside in loyal.iter().chain([&leader]) {
        for &outside in majority {
            directions.extend([(inside, outside), (outside, inside)]);
        }
    }
    directions
}

fn to_connectors(node: usize) -> Directions {
    CONNECTORS.map(|connector| (node, connector)).to_vec()
}

fn from_connectors(node: usize) -> Directions {
    CONNECTORS.map(|connector| (connector, node)).to_vec()
}

/// Leaves the connectors only one node, and then only another. So they must move, wherever they
/// were, and also use a follower.
async fn cut_connectors(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    spared_nodes: [usize; 2],
    directions_of: fn(usize) -> Directions,
) -> bool {
    let mut is_effective = true;
    for spared in spared_nodes {
        let victims = (0..SLOTS).filter(|at| *at != spared);
        let directions = victims.flat_map(directions_of).collect();
        is_effective &= cut(cluster, rng, directions, CONNECTOR_CUT_MS).await;
    }
    is_effective
}

async fn cut(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    directions: Directions,
    least_ms: u64,
) -> bool {
    let before = cluster.network.delayed_chunks();
    directions
        .iter()
        .for_each(|(from, to)| cluster.network.block(*from, *to));
    wait(rng, least_ms).await;
    cluster.network.unblock_all();
    cluster.network.delayed_chunks() > before
}

async fn delay(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) -> bool {
    let link = NodeLink {
        round_trip: Duration::from_millis(50 + rng.below(551)),
        bits_per_sec: None,
    };
    slow_down(cluster, rng, victim, link).await
}

async fn throttle(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) -> bool {
    let link = NodeLink {
        round_trip: Duration::ZERO,
        bits_per_sec: Some(250_000_u32 << rng.below(4)),
    };
    slow_down(cluster, rng, victim, link).await
}

async fn slow_down(
    cluster: &FaultyCluster,
    rng: &mut SeededRng,
    victim: usize,
    link: NodeLink,
) -> bool {
    let before = cluster.network.delayed_chunks();
    cluster.network.slow_down(victim, link);
    wait(rng, SLOW_LINK_MS).await;
    cluster.network.unblock_all();
    cluster.network.delayed_chunks() > before
}

/// Adds a node if only the usual voters run, and removes the victim by a command to the node of slot
/// `through`.
async fn replace(cluster: &FaultyCluster, victim: usize, through: usize) -> bool {
    if cluster.running().len() <= cluster.plan.voters {
        let Some(free) = cluster.free_slot() else {
            return false;
        };
        if let Err(why) = cluster.add_node(free).await {
            println!("node {free} does not join: {why}");
            cluster.kill(free);
            cluster.remove_stopped_members(victim).await;
            return false;
        }
    }
    let Some(id) = cluster.node_id(victim).await else {
        return false;
    };
    if let Err(why) = cluster.change(through, ClusterRequest::Remove { id }).await {
        println!("node {victim} is not removed: {why}");
        return false;
    }
    let begun = Instant::now();
    while !cluster.has_ended(victim) && begun.elapsed() < RECOVERY_TIMEOUT {
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    let has_ended = cluster.has_ended(victim);
    cluster.kill(victim);
    has_ended
}

async fn transfer(cluster: &FaultyCluster, leader: usize, other: usize) -> bool {
    let Some(id) = cluster.node_id(other).await else {
        return false;
    };
    if let Err(why) = cluster
        .change(leader, ClusterRequest::Transfer { id })
        .await
    {
        println!("leadership is not transferred: {why}");
        return false;
    }
    let begun = Instant::now();
    while begun.elapsed() < RECOVERY_TIMEOUT {
        if cluster.leader().await == Some(other) {
            return true;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    false
}

async fn set_clock(cluster: &FaultyCluster, rng: &mut SeededRng, victim: usize) -> bool {
    // a different offset each time: a node that adopted the first wrong time would not notice the
    // same one again
    let extra_ms = i64::try_from(rng.below(86_400_000)).expect("convert a small number") * 365;
    for ms in [TEN_YEARS_MS + extra_ms, -TEN_YEARS_MS - extra_ms, 0] {
        cluster.set_clock_offset(victim, ms);
        wait(rng, 300).await;
    }
    true
}
