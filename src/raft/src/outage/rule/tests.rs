//! Tests of the rule for outages, on a model of a node with its disk and its clocks.

use proptest::prelude::*;

use super::*;

const LIMITS: StalenessLimits = StalenessLimits {
    max_staleness: Duration::from_secs(1),
    stale_reads: Duration::from_secs(299),
    edge_stale_reads: Duration::from_secs(599),
};

#[derive(Debug, Clone, Copy)]
enum Step {
    /// A leader answers, and the node catches up.
    Contact,
    /// A leader answers, but its entries do not arrive.
    Answer,
    Cut,
    Run(Millis),
    JumpWall(Millis),
    /// The node applies a revocation, perhaps before its own log has it on disk.
    Revoke {
        is_in_log: bool,
    },
    Restart {
        is_crash: bool,
        off_ms: Millis,
    },
    /// The node crashes while it writes its record.
    CrashInWrite {
        is_written: bool,
    },
}

#[derive(Default)]
struct Node {
    rule: OutageRule,
    is_learner: bool,
    disk: Option<ContactRecord>,
    log_end: u64,
    applied: u64,
    clocks: Clocks,
    /// The remaining fields are the truth, which no restart changes.
    time: Millis,
    last_revocation: u64,
    contact_at: Millis,
    contact_wall_ms: Millis,
    ran_ms: Millis,
    is_over: bool,
}

fn at(index: u64) -> LogPosition {
    LogPosition { index, term: 1 }
}

impl Node {
    fn after(is_learner: bool, steps: &[Step]) -> Self {
        let mut node = Self {
            is_learner,
            ..Self::default()
        };
        node.start();
        node.take(Step::Contact);
        for step in steps {
            node.take(*step);
        }
        node
    }

    fn start(&mut self) {
        self.rule = self.disk.map(OutageRule::restore).unwrap_or_default();
        // the log itself may know of no commit
        self.applied = self.disk.map_or(0, |it| it.applied_max.index);
        if self.applied > self.log_end {
            self.applied = 0;
            self.rule.forget_contact();
        }
        self.rule.limits = LIMITS;
        self.rule.is_learner = self.is_learner;
        self.clocks.0 = 0;
        self.rule.advance(self.clocks);
    }

    fn write_if(&mut self, is_needed: fn(&OutageRule) -> bool) {
        if is_needed(&self.rule) {
            self.disk = self.rule.begin_write(at(self.applied));
            self.rule.finish_write();
            assert!(self.rule.is_crash_safe());
        }
    }

    fn apply(&mut self) {
        self.rule.note_apply(at(self.last_revocation));
        self.write_if(|rule| !rule.is_crash_safe());
        self.applied = self.last_revocation;
    }

    fn take(&mut self, step: Step) {
        match step {
            Step::Contact => {
                self.rule.note_answer();
                self.apply();
                self.log_end = self.applied;
                self.rule.note_contact(self.clocks, self.time);
                self.contact_at = self.time;
                self.contact_wall_ms = self.clocks.1;
                self.ran_ms = 0;
                self.is_over = false;
            }
            Step::Answer => self.rule.note_answer(),
            Step::Cut => self.rule.note_silence(),
            Step::Run(ms) => {
                self.clocks.0 += ms * 1_000;
                self.clocks.1 += ms;
                self.time += ms;
                self.ran_ms += ms;
            }
            Step::JumpWall(ms) => self.clocks.1 += ms,
            Step::Revoke { is_in_log } => {
                self.last_revocation += 1;
                self.apply();
                if is_in_log {
                    self.log_end = self.applied;
                }
                // a crash may follow before the job runs
                return self.check();
            }
            Step::Restart { is_crash, off_ms } => {
                if !is_crash {
                    self.rule.note_stop();
                    self.write_if(OutageRule::is_write_due);
                }
                self.clocks.1 += off_ms;
                self.time += off_ms;
                self.start();
            }
            Step::CrashInWrite { is_written } => {
                let record = self.rule.begin_write(at(self.applied));
                if is_written {
                    self.disk = record;
                }
                self.start();
            }
        }
        self.rule.advance(self.clocks);
        self.write_if(OutageRule::is_write_due);
        self.check();
    }

    fn check(&mut self) {
        let allowed_ms = if self.is_learner { 600_000 } else { 300_000 };
        self.is_over |= self.ran_ms.max(self.clocks.1 - self.contact_wall_ms) >= allowed_ms;
        if let Some(contact) = self.rule.usable_contact() {
            assert!(!self.is_over, "the allowed time is over");
            assert_eq!(self.applied, self.last_revocation, "a revocation is lost");
            assert!(contact >= self.contact_at, "an idle session is back");
        }
    }
}

fn serves(is_learner: bool, steps: &[Step]) -> bool {
    Node::after(is_learner, steps)
        .rule
        .usable_contact()
        .is_some()
}

fn any_step() -> impl Strategy<Value = Step> {
    prop_oneof![
    2 => Just(Step::Contact),
    1 => Just(Step::Answer),
    3 => Just(Step::Cut),
    4 => (0..6_000_i64).prop_map(Step::Run),
    4 => (0..300_000_i64).prop_map(Step::Run),
    1 => (-6_000..0_i64).prop_map(Step::JumpWall),
    1 => (-700_000..700_000_i64).prop_map(Step::JumpWall),
    2 => any::<bool>().prop_map(|is_in_log| Step::Revoke { is_in_log }),
    3 => (any::<bool>(), 0..100_000_i64).prop_map(|(is_crash, off_ms)| Step::Restart { is_crash, off_ms }),
    1 => any::<bool>().prop_map(|is_written| Step::CrashInWrite { is_written }),
    ]
}

proptest! {
    #[test]
    fn nothing_revoked_or_overdue_passes(
        is_learner in any::<bool>(),
        steps in prop::collection::vec(any_step(), 0..400),
    ) {
        Node::after(is_learner, &steps);
    }
}

const CRASH: Step = Step::Restart {
    is_crash: true,
    off_ms: 0,
};

#[test]
fn only_learners_get_the_longer_time() {
    let steps = [Step::Cut, CRASH, Step::Run(580_000)];
    assert!(serves(true, &steps));
    assert!(!serves(false, &steps));
    assert!(serves(false, &[Step::Cut, CRASH, Step::Run(290_000)]));
}

#[test]
fn crash_before_the_cut_needs_the_whole_log() {
    assert!(serves(true, &[Step::Revoke { is_in_log: true }, CRASH]));
    assert!(!serves(true, &[Step::Revoke { is_in_log: false }, CRASH]));
    assert!(!serves(false, &[CRASH]));
}

#[test]
fn short_runs_with_a_reset_clock_add_up() {
    let steps = [Step::Run(1_000), Step::JumpWall(-1_000), CRASH];
    assert!(serves(true, &steps.repeat(10)));
    assert!(!serves(true, &steps.repeat(600)));
}

#[test]
fn restart_with_an_earlier_clock_serves_nothing() {
    let steps = [
        Step::Cut,
        Step::JumpWall(-5_000),
        CRASH,
        Step::JumpWall(5_000),
    ];
    assert!(!serves(true, &steps[..3]));
    assert!(serves(true, &steps));
}

#[test]
fn answer_of_a_leader_ends_the_outage() {
    let steps = [
        Step::Cut,
        Step::Answer,
        Step::Run(3_000),
        Step::Run(2_000),
        Step::Contact,
    ];
    assert!(serves(true, &steps[..3]));
    assert!(!serves(true, &steps[..4]));
    assert!(serves(true, &steps));
    assert!(!serves(true, &[Step::Cut, Step::Answer, CRASH]));
    assert!(serves(true, &[Step::Answer, Step::Cut, Step::Run(9_000)]));
}

#[test]
fn reset_clock_does_not_move_the_contact_back() {
    let steps = [
        Step::Run(3_000),
        Step::Contact,
        Step::JumpWall(-3_000),
        CRASH,
    ];
    assert!(Node::after(true, &steps).rule.usable_contact() >= Some(3_000));
}
