//! Census: counts the sessions and keys of each app, and remembers a day of samples.
//!
//! A count reads every entry, so a job takes it, and pages show its last result. Each node has its own, in memory.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::Serialize;
use sojourn_base::clock::Millis;
use sojourn_base::error::Result;
use sojourn_store::replicated_log::ReplicatedLog;
use sojourn_store::state::State;

use super::holders::Holders;
use super::prefix_usage::{PrefixCounter, PrefixUsage};
use super::{LiveSessions, read_live_sessions};
use crate::local::live_config::LiveConfig;

/// A page may wait for a count of this many entries: a few milliseconds.
const SMALL_STORE_ENTRIES: u64 = 20_000;
/// The hours of every time zone begin at a multiple of this.
const SAMPLE_MS: Millis = 15 * 60_000;
const SAMPLES_KEPT_MS: Millis = 24 * 3_600_000;

pub struct SessionCensus {
    pub(crate) state: Arc<State>,
    pub(crate) log: Arc<dyn ReplicatedLog>,
    pub(crate) config: Arc<LiveConfig>,
    pub(crate) last: Mutex<Option<Arc<Census>>>,
    pub(crate) history: Mutex<History>,
}

#[derive(Debug, Clone, Default)]
pub struct Census {
    /// The date at which it began.
    pub at: Millis,
    /// Of Sojourn and of all apps.
    pub sessions: u64,
    pub apps: BTreeMap<String, AppCounts>,
    /// For each app, those that use the most memory.
    pub prefixes: BTreeMap<String, Vec<PrefixUsage>>,
}

impl Census {
    pub fn counts_of(&self, app: &str) -> AppCounts {
        self.apps.get(app).copied().unwrap_or_default()
    }
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct AppCounts {
    pub sessions: u64,
    pub other_keys: u64,
}

/// What this node has seen in up to a quarter of an hour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StoreSample {
    /// The date of its first count.
    pub at: Millis,
    /// The highest count.
    pub sessions: u64,
    /// Commands at the Redis port, and the time in which they came.
    pub commands: u64,
    pub duration_ms: i64,
}

#[derive(Default)]
pub(crate) struct History {
    samples: VecDeque<StoreSample>,
    /// The date of the last count, and the number of commands until then.
    last_reading: Option<(Millis, u64)>,
}

impl History {
    fn add(&mut self, at: Millis, sessions: u64, commands_total: u64) {
        let (since, earlier_total) = self
            .last_reading
            .replace((at, commands_total))
            .unwrap_or((at, commands_total));
        let mut sample = StoreSample {
            at,
            sessions,
            commands: commands_total.saturating_sub(earlier_total),
            duration_ms: (at - since).max(0),
        };
        if let Some(begun) = self
            .samples
            .pop_back_if(|last| last.at / SAMPLE_MS == at / SAMPLE_MS)
        {
            sample.at = begun.at;
            sample.sessions = sessions.max(begun.sessions);
            sample.commands += begun.commands;
            sample.duration_ms += begun.duration_ms;
        }
        self.samples
            .retain(|old| (at - SAMPLES_KEPT_MS..at).contains(&old.at));
        self.samples.push_back(sample);
    }
}

impl SessionCensus {
    /// Counts now. Reads all entries.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn count(&self) -> Result<Arc<Census>> {
        let now = self.log.now();
        let mut census = read_live_sessions(&self.state, &self.config, now, count_entries).await?;
        census.at = self.log.to_date(now);
        let census = Arc::new(census);
        *self.last.lock() = Some(census.clone());
        Ok(census)
    }

    /// The last count; `None` before the first one.
    pub fn last(&self) -> Option<Arc<Census>> {
        self.last.lock().clone()
    }

    /// A new count of a small store, and the last one of a large store.
    ///
    /// # Errors
    /// `Internal`.
    pub async fn recent(&self) -> Result<Option<Arc<Census>>> {
        if self.state.generation().entries.count() <= SMALL_STORE_ENTRIES {
            return self.count().await.map(Some);
        }
        Ok(self.last())
    }

    /// Adds a count to the samples. `commands_total` is what the Redis port has answered since it began.
    pub fn add_sample(&self, census: &Census, commands_total: u64) {
        self.history
            .lock()
            .add(census.at, census.sessions, commands_total);
    }

    /// The oldest first.
    pub fn samples(&self) -> Vec<StoreSample> {
        self.history.lock().samples.iter().copied().collect()
    }
}

fn count_entries(live: &LiveSessions<'_>) -> Census {
    let holders = Holders::of(live.entries);
    let mut sessions = 0;
    let mut apps: BTreeMap<&str, AppCounts> = BTreeMap::new();
    let records = live.entries.apps().into_iter();
    let mut prefixes: BTreeMap<String, PrefixCounter> = records
        .map(|app| (app.name, PrefixCounter::new(app.keys)))
        .collect();
    for entry in live.entries.iter_entries() {
        let is_session = live.contains(&entry);
        if !is_session && !live.stored.is_live(&entry, live.now) {
            continue;
        }
        sessions += u64::from(is_session);
        for name in holders.find(&entry) {
            let counts = apps.entry(name).or_default();
            counts.sessions += u64::from(is_session);
            counts.other_keys += u64::from(!is_session);
            if let Some(counter) = prefixes.get_mut(name) {
                counter.add(&entry, is_session, live.entries.is_evictable(&entry));
            }
        }
    }
    Census {
        sessions,
        apps: apps
            .into_iter()
            .map(|(name, counts)| (name.to_owned(), counts))
            .collect(),
        prefixes: prefixes
            .into_iter()
            .map(|(name, counter)| (name, counter.into_largest()))
            .collect(),
        ..Census::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn history_merges_a_quarter_hour_and_keeps_a_day() {
        let mut history = History::default();
        history.add(SAMPLE_MS, 7, 100);
        history.add(SAMPLE_MS + 10_000, 5, 130);
        let merged = StoreSample {
            at: SAMPLE_MS,
            sessions: 7,
            commands: 30,
            duration_ms: 10_000,
        };
        assert_eq!(history.samples, [merged]);
        for quarter in 2..500 {
            history.add(quarter * SAMPLE_MS, 1, 130);
        }
        assert_eq!(history.samples.len(), 24 * 4 + 1);
    }
}
