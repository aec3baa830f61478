//! Conversion: reads the apps and rules that an earlier release has stored, and keeps them until they are replaced.
//!
//! `node::migrate` knows what they meant. Until it has stored its result, a node converts them whenever it decodes the
//! settings, so no request is decided by unconverted entries. Older nodes may still use them, so they cannot change
//! here. A note in the record says when the result was stored, and another one what it has copied.

use std::collections::BTreeSet;

use sojourn_access::CopiedPermit;
use sojourn_base::config::{Member, SettingValues, ValueKey};
use sojourn_base::error::{Error, Result};

use super::old_settings::{OldSettings, REMOVED_APPS};
use super::record::{SettingsRecord, Slot, StoredValue};
use super::{Draft, StoredSettings};

/// Has the revision at which the entries were stored, or 0 if the cluster was founded with them.
const NOTE: &str = "entries_since";
const COPIES_NOTE: &str = "copies";
/// The notes that only earlier releases read.
const OLD_NOTES: [&str; 2] = ["leftovers", "secrets_of_files"];

const ENTRIES_WAIT: &str = "apps and access rules cannot change on this node until the upgrade is complete\n\
                            hint: start the new version on every node, and run `sojourn cluster upgrade`; to close an \
                            app before that, change its groups on a node that runs the old version, or remove users \
                            from its groups with `sojourn group leave`";

/// What a node provides to read the settings of an earlier release.
pub struct Conversion {
    /// Returns all values, with entries that admit nobody new.
    pub convert: fn(&OldSettings) -> SettingValues,
    /// Lists whom these converted values admit by repeating another entry.
    pub list_copies: fn(&OldSettings, &SettingValues) -> BTreeSet<CopiedPermit>,
    /// Whether an earlier release has written the data, and the upgrade is not complete.
    pub has_old_data: Box<dyn Fn() -> bool + Send + Sync>,
}

impl StoredSettings {
    /// Whether its apps and rules are stored as this release means them. That includes a cluster without settings.
    pub fn has_stored_entries(&self) -> bool {
        !self.is_in_cluster() || self.record.slots.contains_key(NOTE)
    }

    /// The revision at which the migration has stored the entries; 0 in a new cluster, and until then.
    pub fn entries_since(&self) -> u64 {
        self.record.read_note(NOTE)
    }
}

/// # Errors
/// `Conflict` if a draft changes an entry before the migration has stored them.
pub(crate) fn check_entries_may_change(before: &StoredSettings, draft: &Draft) -> Result<()> {
    if !before.has_stored_entries() && changes_entries(before, draft) {
        return Err(Error::Conflict(ENTRIES_WAIT.into()));
    }
    Ok(())
}

/// Marks the entries of a cluster's first settings as stored.
///
/// # Errors
/// `Conflict` if there are any before the upgrade, because older nodes would read them differently.
pub(super) fn found(before: &StoredSettings, draft: &mut Draft, is_upgraded: bool) -> Result<()> {
    if is_upgraded {
        draft.record.write_note(NOTE, &0);
    } else if changes_entries(before, draft) {
        return Err(Error::Conflict(ENTRIES_WAIT.into()));
    }
    Ok(())
}

fn changes_entries(before: &StoredSettings, draft: &Draft) -> bool {
    let is_access =
        |key: &ValueKey| key.entry().is_some() || key.member() == Some(Member::AppClosed);
    draft.changed_keys(before).iter().any(is_access)
}

pub(super) fn read_copies(record: &SettingsRecord) -> BTreeSet<CopiedPermit> {
    record.read_note(COPIES_NOTE)
}

pub(super) fn write_copies(copies: &BTreeSet<CopiedPermit>, record: &mut SettingsRecord) {
    if *copies != read_copies(record) {
        record.write_note(COPIES_NOTE, copies);
    }
}

/// Replaces the old entries in a `record` by those in `before.values`.
///
/// Nothing that is in effect changes. So the history stays as it is, and each value keeps its revision.
///
/// # Errors
/// Those of [`StoredValue::new`].
pub(crate) fn store(before: &StoredSettings, record: &mut SettingsRecord) -> Result<()> {
    let differing = before
        .old
        .iter()
        .flat_map(|old| old.values.differences(&before.values));
    for key in differing {
        let value = before.values.get(&key);
        let value = value.map(|value| StoredValue::new(&key, value, None));
        let revision = record.changed_at(&key);
        let value = value.transpose()?;
        record
            .slots
            .insert(key.to_string(), Slot { revision, value });
    }
    let is_old = |key: &str| key.starts_with(REMOVED_APPS) || OLD_NOTES.contains(&key);
    record.slots.retain(|key, _| !is_old(key));
    record.write_note(NOTE, &(before.record.revision + 1));
    Ok(())
}
