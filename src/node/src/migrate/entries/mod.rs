//! Entries: converts the apps and rules of 0.6.0, which computed a `table` from them, to entries that decide alike.
//!
//! `old_access` asks that table, `plan` finds the entries, and `apps` stores them as values. `gains` then looks for
//! requests that would be more open, and these get entries too. Only the URLs of removed apps close, and the hosts
//! that nothing names. `copies` finds the entries that repeat another one, and `report` tells the operator.
//!
//! Until the leader has stored the result, each node computes it after every change. So it must depend on nothing but
//! the settings.

mod apps;
mod copies;
mod gains;
mod old_access;
mod plan;
mod policies;
mod report;
mod table;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use old_access::OldAccess;
use plan::{Gaps, Planner};
pub(super) use report::Report;
use sojourn_access::AccessEntries;
use sojourn_base::config::{Policy, SettingValues, ValueKey};
use sojourn_base::error::Result;
use sojourn_identity::{Conversion, Identity, OldSettings};
use sojourn_raft::RaftLog;

use super::hold::has_old_data;

/// After this many plans, a host that is still more open closes. The second one rarely leaves anything.
const PLANS_MAX: usize = 4;

/// What `identity` needs to read old settings.
pub fn conversion(log: &Arc<RaftLog>) -> Conversion {
    let log = Arc::downgrade(log);
    Conversion {
        convert: |old| convert(&OldAccess::of(old)),
        list_copies: |old, converted| copies::list_copies(&old.values, converted),
        has_old_data: Box::new(move || log.upgrade().is_some_and(|log| has_old_data(&log))),
    }
}

pub(super) async fn run(identity: &Identity, _log: &RaftLog) -> Result<()> {
    let old = identity.settings.old_settings();
    identity.settings.store_converted().await?;
    // the history of the settings does not show the conversion
    for step in old.iter().flat_map(|old| describe(old).steps) {
        tracing::info!("the upgrade {step}");
    }
    Ok(())
}

pub(super) fn describe(old: &OldSettings) -> Report {
    let old = OldAccess::of(old);
    Report::of(&old, &convert(&old))
}

fn convert(old: &OldAccess) -> SettingValues {
    let mut without_rules = old.written.select(|key| !matches!(key, ValueKey::Rule(_)));
    apps::keep_whole_hosts(old, &mut without_rules);
    let apps = AccessEntries::of(&without_rules);
    let mut gaps = Gaps::default();
    let mut plans = 0;
    loop {
        let planned = Planner::new(old, &apps, &gaps).plan();
        plans += 1;
        let mut values = without_rules.clone();
        apps::store_entries(&planned, &apps, &old.written, &mut values);
        let mut gains = gains::list_gains(old, &planned, &AccessEntries::of(&values));
        // a closed scope admits nobody, so this only guarantees an end
        gains.retain(|request| !gaps.scopes.contains(&request.scope));
        if gains.is_empty() {
            return values;
        }
        for request in gains {
            if plans < PLANS_MAX {
                gaps.pages.insert_rule(request, Policy::closed());
            } else {
                gaps.scopes.insert(request.scope);
            }
        }
    }
}
