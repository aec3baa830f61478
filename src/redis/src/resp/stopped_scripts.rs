//! Stopped scripts: the apps whose Lua scripts keep hitting a limit at this node, for `status`.
//!
//! Libraries tend to hide that error and try again: a Laravel worker then finds its queue empty.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use sojourn_base::clock::Millis;

/// An app is reported from this many stops on, and forgotten after this long without one.
const REPORTED_FROM: u32 = 5;
const FORGOTTEN_AFTER_MS: Millis = 5 * 60_000;
/// A script can make up its error, and every status of this node carries it.
const ERROR_CHARS_MAX: usize = 300;

#[derive(Default)]
pub(super) struct StoppedScripts {
    by_app: Mutex<BTreeMap<String, Stops>>,
}

#[derive(Default)]
struct Stops {
    count: u32,
    last_at: Millis,
    last_error: String,
}

impl Stops {
    fn is_recent(&self, now: Millis) -> bool {
        now - self.last_at < FORGOTTEN_AFTER_MS
    }
}

impl StoppedScripts {
    pub fn record(&self, app: &str, error: &str, now: Millis) {
        let mut by_app = self.by_app.lock();
        by_app.retain(|_, stops| stops.is_recent(now));
        let stops = by_app.entry(app.to_owned()).or_default();
        stops.count = stops.count.saturating_add(1);
        stops.last_at = now;
        stops.last_error = format!("{error:.ERROR_CHARS_MAX$}").replace(char::is_control, " ");
    }

    /// The last error of each app whose scripts keep being stopped.
    pub fn report(&self, now: Millis) -> BTreeMap<String, String> {
        let by_app = self.by_app.lock();
        by_app
            .iter()
            .filter(|(_, stops)| stops.count >= REPORTED_FROM && stops.is_recent(now))
            .map(|(app, stops)| (app.clone(), stops.last_error.clone()))
            .collect()
    }
}
