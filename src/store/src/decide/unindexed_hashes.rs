//! Unindexed hashes: finds the sessions in hashes that a revocation would miss during the upgrade.
//!
//! Hashes get their verdicts only once the upgrade is complete, and the rules with the present table of frameworks
//! have them all judged. Until then, the index of sessions has none of them.

use super::Overlay;
use super::redis::scope::DATABASES;
use crate::state::key::split_database;
use crate::state::{AppKeys, Database, Entry, EntryKind, KeyTable};

/// Whether an app has such a session. `None` if there is none among `rows_max` keys, and it may have more keys.
pub fn has_unindexed_hashes(view: &Overlay<'_>, keys: &AppKeys, rows_max: usize) -> Option<bool> {
    let rules = view.session_rules();
    if rules.is_none_or(|rules| rules.has_present_table()) {
        return Some(false);
    }
    let is_unindexed = |entry: &Entry| {
        let is_unjudged_hash = entry.kind() == EntryKind::Hash && !entry.is_marked_as_session();
        is_unjudged_hash
            && entry.is_live(view.now)
            && split_database(entry.key()).is_some_and(|(db, raw)| keys.covers(db, raw))
            && view.sessions().is_session(entry)
    };
    let namespace = keys.namespace();
    let tables = (0..DATABASES).map(|number| KeyTable::Keys(Database { namespace, number }));
    let mut rows = tables.flat_map(|table| view.entries.iter_table(table, 0));
    let mut first_rows = rows.by_ref().take(rows_max);
    if first_rows.any(|(_, entry)| is_unindexed(&entry)) {
        return Some(true);
    }
    rows.next().is_none().then_some(false)
}
