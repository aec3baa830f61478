//! Pause: how long an app's expensive Ops wait after a slow one, while others need the leader.
//!
//! Fair queueing alone would make each write of another app wait for one slow Op, because the leader cannot
//! interrupt it. So the app is paused for as long as the Op took, and twice as long after each further slow Op, up
//! to a limit that grows with the Op's duration. An app that loads data in Ops of 12 ms gets half of the leader's
//! time, and one with Ops of 50 ms a seventeenth.

use std::time::Duration;

use tokio::time::Instant;

/// An Op that takes longer than this pauses its app. A pipeline of 128 ordinary commands takes
/// about a millisecond, and ten times as long in a debug build.
pub const SLOW_OP: Duration = Duration::from_millis(if cfg!(debug_assertions) { 80 } else { 10 });
/// For how long after an Op its app, or people, are expected to send another. It is shorter than an Op may wait, so
/// that a single sign-in makes no Op of an app fail.
pub const DEMAND_TIME: Duration = Duration::from_secs(1);
/// The longest pause, as a multiple of the Op's duration.
const FACTOR_MAX: u32 = 16;
/// The longest pause. It is shorter than an Op may wait, so a client that sends one slow Op after the other is slowed
/// down, but never refused.
const PAUSE_MAX: Duration = Duration::from_millis(1_500);
/// After this long without a slow Op, the next pause is short again.
const RESET_AFTER: Duration = Duration::from_secs(30);

#[derive(Clone, Copy)]
pub struct Pause {
    pub until: Instant,
    /// Whether cheap Ops wait, too. A script can reach a step that even a brief attempt cannot interrupt.
    pub holds_all_ops: bool,
    factor: u32,
}

impl Pause {
    /// The pause after a slow Op that has just ended. `last` is the app's previous pause.
    pub fn after(last: Option<Self>, took: Duration, now: Instant) -> Self {
        let last = last.filter(|pause| pause.is_recent(now));
        let last_factor = last.map_or(0, |pause| pause.factor);
        let factor = (last_factor * 2).clamp(1, factor_max(took));
        let until = now + (took * factor).min(PAUSE_MAX);
        // a shorter Op shortens neither a running pause nor those after later long Ops
        Self {
            until: last.map_or(until, |pause| pause.until.max(until)),
            holds_all_ops: false,
            factor: factor.max(last_factor),
        }
    }

    /// Whether it makes the next pause longer.
    pub fn is_recent(self, now: Instant) -> bool {
        now < self.until + RESET_AFTER
    }
}

/// The longest pause after a slow Op, as a multiple of its duration.
///
/// A longer Op delays more Ops of others, and each of them for longer, so this grows steeply.
fn factor_max(took: Duration) -> u32 {
    let cube = took.div_duration_f64(SLOW_OP).powi(3);
    (cube as u32).clamp(1, FACTOR_MAX)
}

#[cfg(test)]
mod tests {
    use sojourn_base::limits::STEP_TIME_MAX;

    use super::super::pending_op::LEADER_TIMEOUT;
    use super::*;

    /// An app that sends its next Op when its pause has ended.
    struct App {
        pause: Option<Pause>,
        now: Instant,
    }

    impl App {
        fn new() -> Self {
            Self {
                pause: None,
                now: Instant::now(),
            }
        }

        /// The length of the pause after an Op of this duration.
        fn pause_after(&mut self, took: Duration) -> Duration {
            let pause = Pause::after(self.pause, took, self.now);
            let length = pause.until - self.now;
            self.pause = Some(pause);
            self.now = pause.until;
            length
        }
    }

    #[test]
    fn each_slow_op_pauses_its_app_for_longer() {
        let mut app = App::new();
        let took = SLOW_OP * 2;
        for factor in [1, 2, 4, 8, 8] {
            assert_eq!(app.pause_after(took), took * factor);
        }
        app.now += RESET_AFTER;
        assert_eq!(app.pause_after(took), took);
    }

    #[test]
    fn barely_slow_ops_keep_half_of_the_time() {
        let mut app = App::new();
        for _ in 0..20 {
            assert_eq!(app.pause_after(SLOW_OP), SLOW_OP);
        }
        let outlier = SLOW_OP * 5;
        assert_eq!(app.pause_after(outlier), outlier * 2);
    }

    #[test]
    fn shorter_ops_do_not_reset_the_pause() {
        let mut app = App::new();
        let took = SLOW_OP * 2;
        for factor in [1, 2, 4, 8] {
            assert_eq!(app.pause_after(took), took * factor);
            assert_eq!(app.pause_after(SLOW_OP), SLOW_OP);
        }
        // both in one record
        app.pause = Some(Pause::after(app.pause, SLOW_OP * 3, app.now));
        assert_eq!(app.pause_after(SLOW_OP), PAUSE_MAX.min(SLOW_OP * 48));
    }

    #[test]
    fn next_op_outlasts_every_pause() {
        let mut app = App::new();
        for _ in 0..20 {
            assert!(app.pause_after(STEP_TIME_MAX * 4) < LEADER_TIMEOUT);
        }
    }
}
