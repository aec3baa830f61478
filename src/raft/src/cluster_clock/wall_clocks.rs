//! Wall clocks: what the voters have reported lately, and whether a majority of them agrees.

use std::collections::HashMap;

use parking_lot::Mutex;
use sojourn_base::clock::{Clock, Millis};

use crate::types::NodeId;

/// How long a report is used, microseconds. With the longest `cluster.max_staleness`, one arrives
/// every 15 seconds.
pub const REPORT_LIFETIME_US: i64 = 20_000_000;
/// Clocks that are no further apart than this agree, microseconds.
pub const AGREEMENT_MAX_US: i64 = 10_000_000;

/// A node's wall clock minus this node's boot clock, and the boot time of the report; microseconds.
struct Report {
    offset_us: i64,
    at_us: i64,
}

/// The wall clocks of other nodes.
#[derive(Default)]
pub struct WallClockReports(Mutex<HashMap<NodeId, Report>>);

/// The median of the known wall clocks.
#[derive(Debug, Clone, Copy)]
pub struct MedianWallClock {
    /// It minus boot time, microseconds.
    pub offset_us: i64,
    /// Whether a majority of all voters agrees on it.
    pub is_agreed: bool,
}

impl WallClockReports {
    /// Notes what the wall clock of another node shows.
    pub fn insert(&self, node: NodeId, wall_ms: Millis, clock: &dyn Clock) {
        let at_us = clock.boot_us();
        self.0.lock().insert(
            node,
            Report {
                offset_us: wall_ms.saturating_mul(1_000) - at_us,
                at_us,
            },
        );
    }

    /// The median of this node's wall clock and the recent reports of `others`, the other voters.
    pub fn median(&self, clock: &dyn Clock, others: &[NodeId]) -> MedianWallClock {
        let boot_us = clock.boot_us();
        let mut offsets = vec![clock.wall_ms().saturating_mul(1_000) - boot_us];
        let reports = self.0.lock();
        let recent = others.iter().filter_map(|id| reports.get(id));
        let recent = recent.filter(|report| boot_us - report.at_us < REPORT_LIFETIME_US);
        offsets.extend(recent.map(|report| report.offset_us));
        offsets.sort_unstable();
        let median_us = offsets[(offsets.len() - 1) / 2];
        let agreeing = offsets
            .iter()
            .filter(|offset| (*offset - median_us).abs() <= AGREEMENT_MAX_US)
            .count();
        MedianWallClock {
            offset_us: median_us,
            is_agreed: 2 * agreeing > others.len() + 1,
        }
    }
}
