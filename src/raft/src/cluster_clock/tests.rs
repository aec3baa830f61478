//! Tests of cluster time on one node, with clocks and reports that the test sets.

use sojourn_base::clock::ManualClock;

use super::wall_clocks::REPORT_LIFETIME_US;
use super::warning::ClockFault;
use super::*;

const YEAR_MS: i64 = 365 * 86_400_000;
const HOUR_MS: i64 = 3_600_000;
const START: Millis = 1_800_000_000_000;

/// A node that leads, and the wall clocks of the other voters.
struct Leader {
    clock: Arc<ManualClock>,
    time: ClusterClock,
    /// How far each voter's wall clock is ahead of `START` plus the time that has passed.
    others: Vec<(NodeId, i64)>,
}

impl Leader {
    fn with_voters(others: &[NodeId]) -> Self {
        let (clock, time) = clocks_after(START - HOUR_MS);
        assert!(time.set_by_majority(&[]), "cluster time is known");
        Self {
            clock,
            time,
            others: others.iter().map(|id| (*id, 0)).collect(),
        }
    }

    fn ids(&self) -> Vec<NodeId> {
        self.others.iter().map(|(id, _)| *id).collect()
    }

    /// Lets the time pass, while all voters report their clocks. Returns by how much cluster time
    /// has jumped.
    fn pass(&self, secs: i64) -> i64 {
        let mut jumped_ms = 0;
        for _ in 0..secs {
            self.clock.advance(1_000);
            let passed_ms = self.clock.boot_us() / 1_000 - HOUR_MS;
            self.others.iter().for_each(|(id, off_ms)| {
                self.time.note_wall_clock(*id, START + passed_ms + off_ms)
            });
            if let Some(jump) = self.time.follow_wall_clocks(&self.ids()) {
                self.time.jump(&jump);
                jumped_ms += jump.by_ms;
            }
        }
        jumped_ms
    }

    /// How far cluster time is ahead of the boot clock since the start.
    fn ahead_ms(&self) -> i64 {
        self.time.now() - START - (self.clock.boot_us() / 1_000 - HOUR_MS)
    }
}

fn clocks_after(last: Millis) -> (Arc<ManualClock>, ClusterClock) {
    let clock = Arc::new(ManualClock::at(START));
    (clock.clone(), ClusterClock::new(clock, last))
}

#[test]
fn cluster_time_advances_from_wall_clock_or_last_stamp() {
    for (last, start) in [(0, START), (START + YEAR_MS, START + YEAR_MS)] {
        let (clock, time) = clocks_after(last);
        assert_eq!(time.now(), start);
        clock.advance(1_234);
        assert_eq!(time.now(), start + 1_234);
    }
}

#[test]
fn only_voter_follows_synchronised_clock_forward() {
    let leader = Leader::with_voters(&[]);
    assert_eq!(leader.pass(5), 0);
    leader.clock.jump_wall(HOUR_MS);
    assert_eq!(
        leader.pass(10),
        0,
        "a mistake that is corrected at once does not count"
    );
    assert_eq!(leader.pass(2), HOUR_MS);
    assert_eq!((leader.ahead_ms(), leader.time.unix_epoch()), (HOUR_MS, 0));
    leader.clock.jump_wall(HOUR_MS);
    leader.pass(5);
    leader.clock.jump_wall(-HOUR_MS);
    assert_eq!(leader.pass(60), 0, "it was corrected");
}

#[test]
fn only_voter_ignores_clock_that_is_not_synchronised() {
    for jump_ms in [10 * YEAR_MS, -10 * YEAR_MS, 5_000, -5_000] {
        let leader = Leader::with_voters(&[]);
        leader.clock.set_synchronised(false);
        leader.clock.jump_wall(jump_ms);
        assert_eq!(
            (leader.pass(1_000), leader.ahead_ms()),
            (0, 0),
            "{jump_ms} ms"
        );
        assert_eq!(
            leader.time.unix_epoch(),
            -jump_ms,
            "dates follow the wall clock at once"
        );
    }
}

#[test]
fn clock_that_jumps_back_changes_no_deadline() {
    for others in [&[][..], &[2, 3]] {
        let mut leader = Leader::with_voters(others);
        leader.clock.jump_wall(-YEAR_MS);
        leader
            .others
            .iter_mut()
            .for_each(|(_, off_ms)| *off_ms = -YEAR_MS);
        assert_eq!((leader.pass(1_000), leader.ahead_ms()), (0, 0));
        assert_eq!(leader.time.unix_epoch(), YEAR_MS);
    }
}

#[test]
fn cluster_follows_majority_forward() {
    let mut leader = Leader::with_voters(&[2, 3]);
    leader.pass(5);
    // the leader's machine is the only one whose clock was not set yet
    (leader.others[0].1, leader.others[1].1) = (HOUR_MS, HOUR_MS + 2_000);
    assert_eq!(leader.pass(10), 0);
    assert_eq!(leader.pass(2), HOUR_MS);
}

#[test]
fn wall_clock_of_one_voter_moves_nothing() {
    for off_ms in [YEAR_MS, -YEAR_MS, 9_000, -9_000] {
        let mut leader = Leader::with_voters(&[2, 3]);
        leader.others[1].1 = off_ms;
        assert_eq!(
            (leader.pass(1_000), leader.ahead_ms()),
            (0, 0),
            "a follower's clock, {off_ms} ms"
        );
        leader.others[1].1 = 0;
        leader.clock.jump_wall(off_ms);
        assert_eq!(
            (leader.pass(1_000), leader.ahead_ms()),
            (0, 0),
            "the leader's clock, {off_ms} ms"
        );
    }
}

#[test]
fn two_voters_that_disagree_move_nothing() {
    for off_ms in [YEAR_MS, -YEAR_MS, 30_000] {
        let mut leader = Leader::with_voters(&[2]);
        leader.others[0].1 = off_ms;
        assert_eq!(
            (leader.pass(1_000), leader.ahead_ms()),
            (0, 0),
            "{off_ms} ms"
        );
    }
    let leader = Leader::with_voters(&[2, 3]);
    leader.clock.jump_wall(HOUR_MS);
    for _ in 0..100 {
        leader.clock.advance(1_000);
        assert_eq!(
            leader.time.follow_wall_clocks(&[2, 3]),
            None,
            "without reports, one of three is no majority"
        );
    }
}

/// NTP clients slew a clock by up to 8 %, and with it the boot clock. Here the leader's time
/// servers do so.
#[test]
fn speed_of_leaders_clock_does_not_move_cluster_time() {
    for percent in [108, 92] {
        let leader = Leader::with_voters(&[2, 3]);
        for right_ms in (1_000..=HOUR_MS).step_by(1_000) {
            leader.clock.advance(10 * percent);
            [2, 3]
                .iter()
                .for_each(|id| leader.time.note_wall_clock(*id, START + right_ms));
            assert_eq!(leader.time.follow_wall_clocks(&[2, 3]), None);
        }
        let off_ms = leader.time.now() - (START + HOUR_MS);
        assert!(
            off_ms.abs() < 2_000,
            "at {percent} %, cluster time is {off_ms} ms ahead after an hour"
        );
    }
}

#[test]
fn sessions_are_in_doubt_until_clock_is_trusted() {
    let (clock, time) = clocks_after(START + HOUR_MS);
    clock.set_synchronised(false);
    assert!(time.set_by_majority(&[]));
    assert_eq!(
        time.now(),
        START + HOUR_MS,
        "the wall clock is behind the last stamp"
    );
    let follow_for = |secs| {
        let mut jumps = (0..secs).filter_map(|_| {
            clock.advance(1_000);
            time.follow_wall_clocks(&[])
        });
        jumps.next()
    };
    assert_eq!(follow_for(30), None);
    clock.jump_wall(9 * HOUR_MS);
    assert_eq!(follow_for(30), None, "not synchronised yet");
    clock.set_synchronised(true);
    let jump = follow_for(30).expect("follow the clock");
    assert_eq!(
        (jump.by_ms, jump.doubtful_since),
        (8 * HOUR_MS, START + HOUR_MS)
    );
    time.jump(&jump);
    assert_eq!(follow_for(30), None);
    clock.jump_wall(HOUR_MS);
    let noticed_at = time.now() + 1_000;
    let pause = follow_for(30).expect("follow the clock after a pause");
    let expected = (HOUR_MS, noticed_at);
    assert_eq!(
        (pause.by_ms, pause.doubtful_since),
        expected,
        "cluster time was right before"
    );
}

#[test]
fn new_leader_starts_its_own_comparison() {
    let (clock, time) = clocks_after(START - HOUR_MS);
    assert!(time.set_by_majority(&[]), "cluster time is known");
    clock.jump_wall(HOUR_MS);
    assert_eq!(time.follow_wall_clocks(&[]), None);
    // another node leads for a day
    time.forget_comparison();
    clock.advance(24 * HOUR_MS);
    assert_eq!(
        time.follow_wall_clocks(&[]),
        None,
        "the clock must be ahead for a while"
    );
    clock.advance(AHEAD_FOR_US / 1_000);
    let noticed_at = START + 24 * HOUR_MS;
    let jump = time.follow_wall_clocks(&[]).expect("follow the clock");
    assert_eq!(jump.doubtful_since, noticed_at);
}

#[test]
fn only_voter_doubts_start_years_ahead() {
    for (is_synchronised, years_ms) in [(false, 0), (true, 10 * YEAR_MS)] {
        let (clock, time) = clocks_after(START - 1);
        clock.jump_wall(10 * YEAR_MS);
        clock.set_synchronised(is_synchronised);
        assert!(time.set_by_majority(&[]), "cluster time is known");
        assert!(
            (time.now() - START - years_ms).abs() <= 1,
            "synchronised: {is_synchronised}"
        );
    }
    let (clock, time) = clocks_after(START - 30 * 86_400_000);
    clock.set_synchronised(false);
    assert!(time.set_by_majority(&[]));
    assert_eq!(time.now(), START, "a month without the machine is believed");
}

#[test]
fn small_difference_is_removed_smoothly() {
    for jump_ms in [8_000, -8_000, 600, -600] {
        let leader = Leader::with_voters(&[]);
        leader.clock.jump_wall(jump_ms);
        let mut before = leader.time.now();
        let mut stamp = leader.time.stamp();
        for _ in 0..2_100 {
            assert_eq!(leader.pass(1), 0);
            let now = leader.time.now();
            assert!(
                (899..=1_101).contains(&(now - before)),
                "{} ms in a second",
                now - before
            );
            assert!(leader.time.stamp() >= stamp, "stamps never step back");
            (before, stamp) = (now, leader.time.stamp());
        }
        assert!(
            (leader.ahead_ms() - jump_ms).abs() <= 1,
            "{jump_ms} ms: {}",
            leader.ahead_ms()
        );
    }
}

#[test]
fn slew_after_long_suspend_is_bounded() {
    let leader = Leader::with_voters(&[]);
    leader.clock.jump_wall(9_000);
    leader.clock.advance(10 * HOUR_MS);
    leader.pass(1);
    assert_eq!(leader.ahead_ms(), 200);
}

#[test]
fn cluster_time_advances_despite_wall_clocks_behind_it() {
    let (clock, time) = clocks_after(START + YEAR_MS);
    clock.jump_wall(-10 * YEAR_MS);
    assert!(time.set_by_majority(&[]), "the only voter is a majority");
    assert_eq!(time.now(), START + YEAR_MS);
    clock.advance(5);
    assert_eq!(time.now(), START + YEAR_MS + 5);
}

#[test]
fn observed_stamp_does_not_stop_cluster_time() {
    let (clock, time) = clocks_after(0);
    time.observe_stamp(START + HOUR_MS);
    clock.advance(5);
    assert_eq!(time.now(), START + HOUR_MS + 5);
}

#[test]
fn median_wall_clock_needs_majority_that_agrees() {
    let (clock, time) = clocks_after(0);
    clock.jump_wall(HOUR_MS);
    time.note_wall_clock(2, START);
    time.note_wall_clock(3, START + 20);
    time.update_wall_clock(&[2, 3]);
    assert_eq!(time.wall_clock(), START + 20);
    // the reports are too old now, and only one voter sends another
    clock.advance(REPORT_LIFETIME_US / 1_000);
    time.note_wall_clock(2, START - HOUR_MS);
    time.update_wall_clock(&[2, 3]);
    assert_eq!(time.wall_clock(), START + 20 + REPORT_LIFETIME_US / 1_000);
}

#[test]
fn follower_ignores_its_own_wall_clock() {
    // cluster time is a year ahead of the wall clocks
    let (_, leader) = clocks_after(START + YEAR_MS);
    leader.update_wall_clock(&[]);
    assert_eq!(
        (leader.wall_clock(), leader.wall_lead_ms()),
        (START, -YEAR_MS)
    );
    let (clock, follower) = clocks_after(0);
    clock.jump_wall(HOUR_MS);
    follower.follow_leader(leader.now(), clock.boot_us());
    follower.follow_wall_clock(leader.wall_lead_ms());
    assert_eq!(follower.wall_clock(), START);
    assert_eq!(follower.unix_epoch(), YEAR_MS);
}

#[test]
fn operator_learns_which_clock_is_wrong() {
    let leader = Leader::with_voters(&[]);
    leader.pass(1);
    assert_eq!(ClockFault::find(&leader.time), None);
    leader.clock.set_synchronised(false);
    leader.clock.jump_wall(HOUR_MS);
    leader.pass(1);
    assert_eq!(
        ClockFault::find(&leader.time),
        Some(ClockFault::NotSynchronised)
    );
    leader.clock.jump_wall(-2 * HOUR_MS);
    leader.pass(1);
    assert_eq!(
        ClockFault::find(&leader.time),
        Some(ClockFault::ClusterTimeAhead)
    );
    let leader = Leader::with_voters(&[2, 3]);
    leader.clock.jump_wall(2_000);
    leader.pass(1);
    assert_eq!(
        ClockFault::find(&leader.time),
        Some(ClockFault::ThisMachine)
    );
}
