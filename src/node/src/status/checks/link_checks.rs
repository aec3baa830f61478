//! Link checks: whether the nodes are near enough to each other, and which failure the cluster
//! would survive.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use sojourn_base::clock::Millis;
use sojourn_control::protocol::{ClusterNodeDetails, Role};
use sojourn_raft::{RaftLog, RaftTimers};

use super::redis_port_checks::describe_closed_port;
use super::resource_checks::find_disk_hang;
use crate::status::ClusterFacts;
use crate::status::finding::{StatusFinding, describe_time_left};
use crate::status::problem::Subject;

/// Shorter round trips are those of a LAN, and are not listed.
const LISTED_FROM_MS: u64 = 10;

/// What a node knows about its links. All times are in milliseconds.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinksNote {
    /// The id of each peer, and the round trip to it.
    round_trips: Vec<(u64, u64)>,
    /// The peers that are too far away for this node's timers.
    too_far: Vec<u64>,
    round_trip_setting: u64,
    /// How long the leader takes to confirm this node's data; `None` if it has not lately.
    confirmation_time: Option<u64>,
    max_staleness: u64,
    is_draining: bool,
    /// Whether it is a voter that no other has reached since its start.
    #[serde(default)]
    is_unreached: bool,
    /// How long this node may serve stale data without another confirmation.
    #[serde(default)]
    pub stale_time_left: Option<Millis>,
    /// Only from the leader: the members whose snapshot does not arrive, each with the reason.
    #[serde(default)]
    snapshot_failures: Vec<(u64, String)>,
    /// For how long this node's clocks have stood still, if it takes no read leases for that reason.
    #[serde(default)]
    clock_pause: Option<u64>,
}

impl LinksNote {
    pub fn of(log: &RaftLog) -> Self {
        let ms = |time: Duration| time.as_millis() as u64;
        let round_trips = log.links().round_trips();
        let too_far = round_trips
            .iter()
            .filter(|(_, it)| log.links().timers().is_too_far(**it));
        let reads = log.read_health();
        Self {
            round_trips: round_trips.iter().map(|(id, it)| (*id, ms(*it))).collect(),
            too_far: too_far.map(|(id, _)| *id).collect(),
            round_trip_setting: ms(log.links().timers().round_trip),
            confirmation_time: reads.confirmation_time.map(ms),
            is_draining: log.is_draining(),
            is_unreached: log.links().is_unreached_voter(),
            max_staleness: ms(reads.max_staleness),
            stale_time_left: reads.stale_time_left.map(|left| left.as_millis() as Millis),
            snapshot_failures: log.links().snapshot_failures(),
            clock_pause: log.links().clock_pause().map(ms),
        }
    }

    pub fn round_trip_to(&self, peer: u64) -> Option<u64> {
        let found = self.round_trips.iter().find(|(id, _)| *id == peer);
        found.map(|(_, ms)| *ms)
    }
}

/// The link between two nodes, as the worse of their two reports describes it.
#[derive(Default)]
struct Link {
    round_trip_ms: u64,
    is_too_far: bool,
}

/// The measured links, by the lower and the higher id of their nodes.
type Links = BTreeMap<[u64; 2], Link>;

fn links(facts: &ClusterFacts) -> Links {
    let mut links = Links::new();
    for (id, note) in &facts.link_notes {
        for (peer, ms) in &note.round_trips {
            let link = links.entry(ends(*id, *peer)).or_default();
            link.round_trip_ms = link.round_trip_ms.max(*ms);
            link.is_too_far |= note.too_far.contains(peer);
        }
    }
    links
}

fn ends(one: u64, other: u64) -> [u64; 2] {
    [one.min(other), one.max(other)]
}

fn voters(facts: &ClusterFacts) -> Vec<u64> {
    let voters = facts.nodes.iter().filter(|it| it.role != Role::Learner);
    voters.map(|it| it.id).collect()
}

fn describe_links(facts: &ClusterFacts, links: &Links) -> String {
    let described = links
        .iter()
        .map(|(ends, link)| format!("{} ms between {}", link.round_trip_ms, facts.call_all(ends)));
    described.collect::<Vec<_>>().join(", ")
}

pub fn check_distant_voters(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let voters = [voters(facts), facts.joining.clone()].concat();
    let mut links = links(facts);
    links.retain(|ends, link| link.is_too_far && ends.iter().all(|id| voters.contains(id)));
    let Some(longest) = links.values().map(|link| link.round_trip_ms).max() else {
        return Vec::new();
    };
    let message = format!(
        "voters are too far apart to form a quorum: {}; they need {}",
        describe_links(facts, &links),
        RaftTimers::setting_for(Duration::from_millis(longest))
    );
    let hint = "set this on every voter and restart them one by one, the distant one first; or remove that node, \
                and let it join with --learner";
    vec![StatusFinding::new(message, hint)]
}

/// Why the leader's last snapshot has not arrived at a node that still needs it.
pub fn find_snapshot_failure(facts: &ClusterFacts, node: u64) -> Option<&str> {
    let notes = facts.link_notes.iter();
    let mut failures = notes.flat_map(|(_, note)| &note.snapshot_failures);
    let (_, reason) = failures.find(|(id, _)| *id == node)?;
    Some(reason.as_str())
}

pub fn check_snapshots_arrive(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let hint = "check that its disk has room for a snapshot of all data, and that its link to the leader is stable; \
                the leader keeps trying";
    let answering = facts.nodes.iter().filter(|node| node.answers);
    let findings = answering.filter_map(|node| {
        let reason = find_snapshot_failure(facts, node.id)?;
        let mut message = format!(
            "{} cannot store entries, because the leader's snapshot does not arrive: {reason}",
            facts.call(node.id)
        );
        if node.resources.disk_size > 0 {
            message += &format!("; its disk has {} MiB free", node.resources.disk_free >> 20);
        }
        Some(StatusFinding::new(message, hint).about(Subject::Node(node.id)))
    });
    findings.collect()
}

pub fn check_nodes_serve(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let own = facts.nodes.iter().find(|it| it.is_this).map(|it| it.id);
    let findings = facts.link_notes.iter().filter_map(|(id, note)| {
        let name = facts.call(*id);
        let finding = match note.confirmation_time {
            _ if note.is_draining => Some(StatusFinding::new(
                format!("{name} is stopping or leaving"),
                "wait until all is well before you stop another node",
            )),
            Some(_) if note.is_unreached => Some(StatusFinding::new(
                format!("the other voters have not reached {name} since its start"),
                "stop no other node until they have; if its address has changed, DNS may still serve the old one",
            )),
            Some(ms) if ms >= note.max_staleness && note.stale_time_left.is_none() => {
                Some(staleness_finding(&format!("{name} cannot serve"), ms))
            }
            // other checks report a snapshot that does not arrive, a missing leader, and a new voter
            None if find_snapshot_failure(facts, *id).is_some() => None,
            None if facts.has_leader && own != Some(*id) && !facts.joining.contains(id) => {
                let refusing = StatusFinding::new(
                    format!(
                        "{name} cannot serve: it has not caught up, or does not reach the leader"
                    ),
                    "a node catches up by itself; if this lasts, run `sojourn status` on it",
                );
                describe_stale_node(facts, *id).or(Some(refusing))
            }
            Some(_) | None => None,
        };
        Some(finding?.about(Subject::Node(*id)))
    });
    findings.collect()
}

/// The finding for a node that no leader confirms, if it may serve stale data.
pub fn describe_stale_node(facts: &ClusterFacts, node: u64) -> Option<StatusFinding> {
    let (_, note) = facts.link_notes.iter().find(|(id, _)| *id == node)?;
    let message = format!(
        "{} serves stale data, for another {} at most: it has not caught up, or no leader answers it in time; nobody \
         can sign in there, and revocations arrive late{}",
        facts.call(node),
        describe_time_left(note.stale_time_left?),
        describe_closed_port(facts, node)
    );
    Some(StatusFinding::new(
        message,
        "a node catches up by itself; if this lasts, check its link to the voters",
    ))
}

/// Up to a third of `max_staleness` passes between two requests for a confirmation.
pub fn check_slow_confirmations(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let findings = facts.link_notes.iter().filter_map(|(id, note)| {
        let ms = note
            .confirmation_time
            .filter(|ms| *ms >= note.max_staleness * 2 / 3)?;
        let name = facts.call(*id);
        if note.stale_time_left.is_some() {
            let mut finding = staleness_finding(&format!("{name} relies on stale reads"), ms);
            finding.message += &describe_closed_port(facts, *id);
            return Some(finding);
        }
        (ms < note.max_staleness)
            .then(|| staleness_finding(&format!("some requests to {name} wait"), ms))
    });
    findings.collect()
}

pub fn check_paused_clocks(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let findings = facts.link_notes.iter().filter_map(|(id, note)| {
        let message = format!(
            "{} takes no read leases, because its clock has lost {} ms; its Redis reads ask the leader",
            facts.call(*id),
            note.clock_pause?
        );
        let hint = "if its hypervisor pauses it, set redis.reads=fresh; it takes leases again after a week or a restart";
        Some(StatusFinding::new(message, hint))
    });
    findings.collect()
}

fn staleness_finding(effect: &str, ms: u64) -> StatusFinding {
    let message = format!(
        "{effect}: the leader takes {ms} ms to confirm its data, which needs cluster.max_staleness={}s",
        (2 * ms).div_ceil(1_000)
    );
    let hint = "if this lasts, change it with `sojourn settings set`; a revoked session may then be accepted for that long";
    StatusFinding::new(message, hint)
}

pub fn check_round_trips(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut links = links(facts);
    links.retain(|_, link| link.round_trip_ms >= LISTED_FROM_MS);
    if links.is_empty() {
        return Vec::new();
    }
    let hint = "writes are fastest near the leader; `sojourn cluster transfer NODE` moves it";
    vec![StatusFinding::new(
        format!("round trips: {}", describe_links(facts, &links)),
        hint,
    )]
}

/// Only a note, because the values differ during every rolling restart that changes them.
pub fn check_round_trip_settings(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let voters = voters(facts);
    let notes = facts
        .link_notes
        .iter()
        .filter(|(id, _)| voters.contains(id));
    let values: BTreeSet<u64> = notes.clone().map(|(_, it)| it.round_trip_setting).collect();
    if values.len() < 2 {
        return Vec::new();
    }
    let each = notes.map(|(id, it)| format!("{}ms on {}", it.round_trip_setting, facts.call(*id)));
    let message = format!(
        "cluster.round_trip differs: {}",
        each.collect::<Vec<_>>().join(", ")
    );
    vec![StatusFinding::new(
        message,
        "give all voters the same value",
    )]
}

/// Whether a node would help to commit the next entry. One that answers may still lack the earlier ones.
fn can_store(facts: &ClusterFacts, node: &ClusterNodeDetails) -> bool {
    let has_caught_up = if node.is_this {
        facts.has_leader
    } else {
        let note = facts.link_notes.iter().find(|(id, _)| *id == node.id);
        note.is_none_or(|(_, note)| note.confirmation_time.is_some())
    };
    node.answers
        && has_caught_up
        && find_disk_hang(node).is_none()
        && find_snapshot_failure(facts, node.id).is_none()
}

pub fn check_fault_tolerance(facts: &ClusterFacts) -> Vec<StatusFinding> {
    let mut live = voters(facts);
    let count = live.len();
    live.retain(|id| {
        facts
            .nodes
            .iter()
            .any(|node| node.id == *id && can_store(facts, node))
    });
    let links = links(facts);
    let is_near = |one, other| links.get(&ends(one, other)).is_none_or(|it| !it.is_too_far);
    // for each possible leader, the voters that could follow it, and itself
    let groups: Vec<Vec<u64>> = live
        .iter()
        .map(|leader| {
            live.iter()
                .copied()
                .filter(|id| is_near(*leader, *id))
                .collect()
        })
        .collect();
    let quorum = count / 2 + 1;
    if groups.iter().all(|group| group.len() < quorum) {
        return Vec::new();
    }
    let mut needed = live.clone();
    needed.retain(|failed| {
        let mut others = live
            .iter()
            .zip(&groups)
            .filter(|(leader, _)| *leader != failed);
        others.all(|(_, group)| group.iter().filter(|id| *id != failed).count() < quorum)
    });
    if needed.is_empty() {
        let smallest = groups.iter().map(Vec::len).min().unwrap_or_default();
        let spare = smallest.saturating_sub(quorum).max(1);
        let message =
            format!("the cluster survives the failure of any {spare} of its {count} voters");
        return vec![StatusFinding::new(
            message,
            "a voter that restarts is such a failure, too",
        )];
    }
    let which = if needed.len() == 1 { "" } else { "any of " };
    let message = format!(
        "the cluster stops if {which}{} fails",
        facts.call_all(&needed)
    );
    let hint = advise_on_availability(live.len(), count);
    vec![StatusFinding::new(message, hint)]
}

/// What a cluster lacks that would not survive the failure of each healthy voter.
fn advise_on_availability(healthy: usize, voters: usize) -> &'static str {
    if healthy < 3 {
        "high availability needs three healthy voters"
    } else if healthy < voters {
        "a quorum is a majority of all voters, including those that are down; bring these back, or remove them"
    } else {
        "the other voters are too far apart to form a quorum"
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::checks::run_all;
    use crate::status::checks::tests::{facts, node};

    fn note(round_trips: &[(u64, u64)]) -> LinksNote {
        let too_far = round_trips.iter().filter(|(_, ms)| *ms > 120);
        LinksNote {
            round_trips: round_trips.to_vec(),
            too_far: too_far.map(|(id, _)| *id).collect(),
            round_trip_setting: 100,
            confirmation_time: Some(1),
            max_staleness: 1_000,
            ..LinksNote::default()
        }
    }

    fn problems(facts: &ClusterFacts) -> Vec<String> {
        run_all(facts).0.into_iter().map(|it| it.message).collect()
    }

    fn tolerance(facts: &ClusterFacts) -> String {
        check_fault_tolerance(facts).remove(0).message
    }

    #[test]
    fn healthy_cluster_of_any_size_is_well_and_says_what_it_survives() {
        let mut facts = facts();
        facts.nodes.extend([node(4, "four"), node(5, "five")]);
        for expected in [
            "the cluster survives the failure of any 2 of its 5 voters",
            "the cluster survives the failure of any 1 of its 4 voters",
            "the cluster survives the failure of any 1 of its 3 voters",
            "the cluster stops if any of one and two fails",
            "the cluster stops if one fails",
        ] {
            assert_eq!(tolerance(&facts), expected);
            assert!(problems(&facts).is_empty());
            facts.nodes.pop();
        }
    }

    #[test]
    fn three_of_four_voters_get_the_quorum_explained() {
        let mut facts = facts();
        facts.nodes.push(node(4, "four"));
        facts.nodes[3].answers = false;
        let hint = check_fault_tolerance(&facts).remove(0).hint;
        assert!(hint.starts_with("a quorum is a majority"), "{hint}");
    }

    #[test]
    fn distant_voter_is_a_problem_but_a_distant_learner_is_none() {
        let mut facts = facts();
        facts.link_notes = vec![(1, note(&[(2, 1), (3, 180)])), (2, note(&[(3, 170)]))];
        let expected = "voters are too far apart to form a quorum: 180 ms between one and three, 170 ms between \
                        three and two; they need cluster.round_trip = \"200ms\"";
        assert_eq!(problems(&facts), [expected]);
        assert_eq!(
            tolerance(&facts),
            "the cluster stops if any of one and two fails"
        );
        facts.nodes[2].role = Role::Learner;
        assert!(problems(&facts).is_empty());
        assert!(check_round_trips(&facts)[0].message.contains("180 ms"));
    }

    #[test]
    fn leader_between_distant_followers_is_needed() {
        let mut facts = facts();
        facts.link_notes = vec![(2, note(&[(1, 90), (3, 180)]))];
        assert_eq!(tolerance(&facts), "the cluster stops if one fails");
    }

    #[test]
    fn node_that_cannot_serve_is_a_problem() {
        let mut facts = facts();
        for (confirmation_time, reason) in [
            (None, "has not caught up"),
            (Some(1_200), "cluster.max_staleness=3s"),
        ] {
            facts.link_notes = vec![(
                3,
                LinksNote {
                    confirmation_time,
                    ..note(&[])
                },
            )];
            let problem = &problems(&facts)[0];
            assert!(
                problem.starts_with("three cannot serve") && problem.contains(reason),
                "{problem}"
            );
        }
    }

    #[test]
    fn voter_that_has_not_caught_up_is_not_counted() {
        let mut facts = facts();
        let behind = LinksNote {
            confirmation_time: None,
            ..note(&[])
        };
        facts.link_notes = vec![(3, behind)];
        let expected = "the cluster stops if any of one and two fails";
        assert_eq!(tolerance(&facts), expected);
        let of_leader = LinksNote {
            snapshot_failures: vec![(3, "refused: No space left on device".into())],
            ..note(&[])
        };
        facts.link_notes.push((1, of_leader));
        facts.nodes[2].lag = Some(1_000_000);
        facts.nodes[2].resources.disk_size = 60 << 20;
        facts.nodes[2].resources.disk_free = 40 << 20;
        let problem = "three cannot store entries, because the leader's snapshot does not arrive: refused: No space \
                       left on device; its disk has 40 MiB free";
        assert_eq!(problems(&facts), [problem]);
        // a node that still starts has no note
        facts.link_notes.remove(0);
        assert_eq!(tolerance(&facts), expected);
    }

    #[test]
    fn cut_off_learner_does_not_advise_a_new_cluster() {
        let mut facts = facts();
        facts.nodes[0].role = Role::Learner;
        facts.nodes[1].answers = false;
        let problem = &run_all(&facts).0[0];
        assert!(
            problem.message.starts_with("this learner is cut off"),
            "{problem:?}"
        );
        assert!(!problem.hint.contains("restore"), "{problem:?}");
    }
}
