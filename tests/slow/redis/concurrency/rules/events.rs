//! Events: each creation of a key is followed by exactly one `del` or `expired` event.
//!
//! The replies tell how often a key was created, and the `new` events tell where among its other
//! events. A round ends by deleting its keys, so the last creation has its event too.

use super::Finding;
use crate::redis::concurrency::history::{Change, History};

pub fn check(history: &History) -> Finding {
    let mut finding = Finding::default();
    for (key, exchanges) in history.exchanges_by_key() {
        let changes: Vec<Change> = history
            .events
            .iter()
            .filter(|event| event.key == key && event.change != Change::Modified)
            .map(|event| event.change)
            .collect();
        finding.cases += changes
            .windows(2)
            .filter(|pair| *pair == [Change::Expired, Change::Created])
            .count();

        let mut lives = changes.split(|change| *change == Change::Created);
        if let Some(early) = lives.next().filter(|early| !early.is_empty()) {
            finding
                .violations
                .push(format!("{key} had {early:?} before it was created"));
        }
        let lives: Vec<&[Change]> = lives.collect();
        for (number, ends) in (1..).zip(&lives) {
            if ends.len() != 1 {
                let violation = format!("creation {number} of {key} was followed by {ends:?}");
                finding.violations.push(violation);
            }
        }

        let creations = exchanges
            .iter()
            .filter(|exchange| exchange.has_created_key())
            .count();
        if creations != lives.len() {
            finding.violations.push(format!(
                "{key} was created {creations} times, with {} `new` events",
                lives.len()
            ));
        }
    }
    finding
}
