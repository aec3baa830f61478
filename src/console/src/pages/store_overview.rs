//! Store overview: the sessions, the memory and the nodes, with charts of up to 24 hours on this node.

use std::ops::Range;

use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_control::protocol::{ClusterNodeDetails, Role};
use sojourn_identity::activity::Calendar;
use sojourn_identity::{Census, StoreSample};
use sojourn_web::WebContext;
use sojourn_web::layout::time_format::DisplayTime;

use super::chart::Chart;
use crate::layout::format_count;

const DAY_MS: Millis = 86_400_000;
/// A younger count is shown without its age.
const FRESH_SECS: i64 = 2;

#[derive(Debug, Clone, Serialize)]
pub(super) struct StoreOverview {
    count: Option<SessionCount>,
    used_bytes: u64,
    limit_bytes: u64,
    nodes: usize,
    answering: usize,
    /// Whether the cluster has several voters, and needs all that answer for its quorum.
    has_no_spare_voter: bool,
    leader: Option<String>,
    /// The name of this node.
    node: String,
    /// `None` before the first sample.
    charts: Option<StoreCharts>,
}

#[derive(Debug, Clone, Serialize)]
struct StoreCharts {
    since: DisplayTime,
    sessions: Chart,
    commands: Chart,
}

#[derive(Debug, Clone, Serialize)]
pub(super) struct SessionCount {
    pub sessions: u64,
    /// Such as "counted 2 minutes ago"; `None` if it is fresh.
    pub age: Option<String>,
}

impl SessionCount {
    pub fn of(census: &Census, today: Millis) -> Self {
        let secs = (today - census.at) / 1_000;
        let age = match secs.unsigned_abs() {
            secs @ ..120 => format_count(secs, "second", "seconds"),
            secs => format_count(secs / 60, "minute", "minutes"),
        };
        Self {
            sessions: census.sessions,
            age: (secs > FRESH_SECS).then(|| format!("counted {age} ago")),
        }
    }
}

impl StoreOverview {
    pub async fn load(
        context: &WebContext,
        nodes: &[ClusterNodeDetails],
        calendar: &Calendar,
    ) -> Result<Self> {
        let identity = &context.identity;
        let config = identity.config.snapshot();
        let census = identity.census.recent().await?;
        let mut samples = identity.census.samples();
        // so that the last bar agrees with the figure above it
        samples.extend(census.iter().map(|census| StoreSample {
            at: census.at,
            sessions: census.sessions,
            commands: 0,
            duration_ms: 0,
        }));
        samples.retain(|sample| sample.at > calendar.now - DAY_MS);
        let own = nodes.iter().find(|node| node.is_this);
        let leader = nodes.iter().find(|node| node.role == Role::Leader);
        let voters = nodes.iter().filter(|node| node.role != Role::Learner);
        let quorum = voters.clone().count() / 2 + 1;
        let answering_voters = voters.filter(|node| node.answers).count();
        Ok(Self {
            has_no_spare_voter: quorum > 1 && answering_voters == quorum,
            count: census.map(|census| SessionCount::of(&census, calendar.now)),
            used_bytes: own.map_or(0, |node| node.resources.entries_used),
            limit_bytes: config.sessions.memory_max,
            nodes: nodes.len(),
            answering: nodes.iter().filter(|node| node.answers).count(),
            leader: leader.map(|node| node.name.clone()),
            node: config.cluster.name.clone(),
            charts: StoreCharts::of(&samples, calendar),
        })
    }
}

impl StoreCharts {
    fn of(samples: &[StoreSample], calendar: &Calendar) -> Option<Self> {
        let sampled = samples.first()?.at..samples.last()?.at + 1;
        Some(Self {
            since: DisplayTime::date_and_time(sampled.start),
            sessions: Chart::plain(calendar, &sampled, |period| most_sessions(samples, period)),
            commands: Chart::plain(calendar, &sampled, |period| {
                commands_per_minute(samples, period)
            }),
        })
    }
}

fn most_sessions(samples: &[StoreSample], period: &Range<Millis>) -> u64 {
    let within = samples.iter().filter(|sample| period.contains(&sample.at));
    within.map(|sample| sample.sessions).max().unwrap_or(0)
}

fn commands_per_minute(samples: &[StoreSample], period: &Range<Millis>) -> u64 {
    let within = samples.iter().filter(|sample| period.contains(&sample.at));
    let commands: u64 = within.clone().map(|sample| sample.commands).sum();
    let duration_ms: i64 = within.map(|sample| sample.duration_ms).sum();
    // the first seconds after a start say nothing about a whole minute
    (commands * 60_000).div_ceil(duration_ms.unsigned_abs().max(60_000))
}
