//! Time replies: the last microsecond that `TIME` has answered to each app on this node.
//!
//! All commands of a record are decided at one time, but each must see a later `TIME`. Apps have separate
//! counters, so one that asks more than a million times a second moves only its own time ahead.

use std::collections::HashMap;

use parking_lot::Mutex;

/// A reply that is further ahead than this came from a clock that has been corrected since.
const LEAD_US_MAX: i64 = 10_000_000;

#[derive(Default)]
pub struct TimeReplies(Mutex<HashMap<String, i64>>);

impl TimeReplies {
    /// `now_us`, or the microsecond after the app's last reply if that is later.
    pub fn next(&self, app: &str, now_us: i64) -> i64 {
        let mut last_by_app = self.0.lock();
        let Some(last) = last_by_app.get_mut(app) else {
            last_by_app.insert(app.to_owned(), now_us);
            return now_us;
        };
        let is_ahead = (now_us..now_us + LEAD_US_MAX).contains(last);
        *last = if is_ahead { *last + 1 } else { now_us };
        *last
    }
}
